//go:build kubernetes && linux

package helmchart

import (
	"errors"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	flinkVersion = flinklab.Flink1Tables
	// savepointDir has the same path for Flink and in the Jobs. The node's /var/lib is private.
	savepointDir = "/var/lib/savepoints"
	mechanism    = "SCRAM-SHA-512"
	password     = "mm2-secret"
	// The brokers' listeners that pods can reach. Both require a login.
	loginListener = "SCRAM"
	tlsListener   = "TLS"
)

// servers are two Kafka clusters of one broker each, and a Flink cluster. They run on the node, outside Kubernetes.
type servers struct {
	*lab.Lab
	authority *lab.Authority
	flink     *flinklab.Session
}

func startServers(t *testing.T) *servers {
	s := &servers{authority: lab.NewAuthority(t, "brokers and workers")}
	login := lab.Properties{
		"sasl.enabled.mechanisms":        mechanism,
		"scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
	}
	tls := s.authority.TLS(s.authority.Issue(t, "broker", nodeAddress))
	maps.Copy(tls, login)
	s.Lab = lab.Start(t, lab.Options{BrokersOnly: true, Listeners: []lab.Listener{
		{Name: loginListener, Host: nodeAddress, Protocol: "SASL_PLAINTEXT", Properties: login},
		{Name: tlsListener, Host: nodeAddress, Protocol: "SASL_SSL", Properties: tls},
	}})
	s.setPassword(t, "mm2", password)
	// A rollback writes there. The kubelet applies no fsGroup to a local volume that another pod has mounted.
	must(t, errors.Join(os.MkdirAll(savepointDir, 0o755), os.Chmod(savepointDir, 0o777)))
	s.flink = flinklab.StartSession(t, flinkVersion, flinklab.WithSavepointDir("file://"+savepointDir), flinklab.WithSetting("rest.bind-address", "0.0.0.0"))
	return s
}

// setPassword creates or changes a user on both clusters.
func (s *servers) setPassword(t *testing.T, user, secret string) {
	for _, broker := range []*lab.Broker{s.Source, s.Target} {
		c, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap))
		must(t, err)
		users, err := kadm.NewClient(c).AlterUserSCRAMs(t.Context(), nil, []kadm.UpsertSCRAM{
			{User: user, Mechanism: kadm.ScramSha512, Iterations: 4096, Password: secret},
		})
		c.Close()
		must(t, errors.Join(err, users.Error()))
	}
}

// flinkURL is the address of Flink's REST API for pods.
func (s *servers) flinkURL() string { return strings.Replace(s.flink.URL, "127.0.0.1", nodeAddress, 1) }

// startJob submits a job that copies a topic, from a savepoint unless that is empty.
func (s *servers) startJob(t *testing.T, topic, savepoint string) {
	login := flinklab.SCRAM(mechanism, "mm2", password)
	s.flink.Submit(t, flinklab.Copy{
		From: topic, Restore: savepoint, Guarantee: offsetmap.SinkExactlyOnce, Parallelism: 1, CheckpointInterval: 3 * time.Second,
		Source: s.Source.Listeners[loginListener], Target: s.Target.Listeners[loginListener], Consumer: login, Producer: login,
	})
}
