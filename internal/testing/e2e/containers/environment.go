package containers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/testcontainers/testcontainers-go/network"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	// RESTPort and MetricsPort are the ports of a worker in its container.
	RESTPort    = "8088/tcp"
	MetricsPort = "18088/tcp"

	user  = "connect"
	ready = 3 * time.Minute
)

// Environment is a network with a source broker, a target broker and the topics of one Connect cluster. Its workers log in with
// SASL/PLAIN; their connectors may, see [Environment.LogIn].
type Environment struct {
	Images         Images
	Source, Target Broker
	// Group is the group.id of the workers; their topics are GROUP-configs, GROUP-offsets and GROUP-status.
	Group string
	// Password is the workers' password. It must not appear in any output.
	Password string

	network *testcontainers.DockerNetwork
}

// Broker is a cluster of one broker. Both of its addresses are those of its container, so they mean the same on the host
// and in containers; they are reached from a host that runs its containers itself, not through a virtual machine.
type Broker struct {
	Plain string // bootstrap servers of the listener without a login
	SASL  string // of the one with SASL_PLAINTEXT

	container string // its id
}

// Pause freezes the broker for the given time while do runs, and returns when both have ended.
func (b Broker) Pause(ctx context.Context, pause time.Duration, do func() error) error {
	if err := run(ctx, "pause", b.container); err != nil {
		return err
	}
	over := make(chan error, 1)
	go func() {
		time.Sleep(pause)
		over <- run(context.WithoutCancel(ctx), "unpause", b.container)
	}()
	return errors.Join(do(), <-over)
}

// Start starts an environment without workers. It ends with the test.
func Start(t testing.TB, images Images) *Environment {
	t.Helper()
	Require(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*ready)
	defer cancel()
	s := &Environment{Images: images, Group: "flink-mm2-connect", Password: "pw-" + rand.Text()}
	var err error
	s.network, err = network.New(ctx)
	testcontainers.CleanupNetwork(t, s.network)
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	var errs [2]error
	// modules/kafka waits for a minute at most, which is enough for two brokers at a time.
	wg.Go(func() { s.Source, errs[0] = s.startBroker(ctx, t, "source", lab.SourceClusterID) })
	wg.Go(func() { s.Target, errs[1] = s.startBroker(ctx, t, "target", lab.TargetClusterID) })
	wg.Wait()
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}
	if err := s.createTopics(ctx); err != nil {
		t.Fatal(err)
	}
	return s
}

// WithGroup returns another Connect cluster on the same brokers.
func (s *Environment) WithGroup(t testing.TB, group string) *Environment {
	t.Helper()
	other := *s
	other.Group = group
	if err := other.createTopics(t.Context()); err != nil {
		t.Fatal(err)
	}
	return &other
}

// Network returns the name of the Docker network.
func (s *Environment) Network() string { return s.network.Name }

// JAAS is the value of sasl.jaas.config with which a client of a container logs in.
func (s *Environment) JAAS() string {
	return fmt.Sprintf("org.apache.kafka.common.security.plain.PlainLoginModule required username=%q password=%q;", user, s.Password)
}

func (s *Environment) startBroker(ctx context.Context, t testing.TB, name, id string) (Broker, error) {
	c, err := kafka.Run(ctx, s.Images.Broker, network.WithNetwork([]string{name}, s.network), kafka.WithClusterID(id), testcontainers.WithEnv(map[string]string{
		"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP":               "BROKER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
		"KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL":         "PLAIN",
		"KAFKA_LISTENER_NAME_BROKER_SASL_ENABLED_MECHANISMS": "PLAIN",
		"KAFKA_LISTENER_NAME_BROKER_PLAIN_SASL_JAAS_CONFIG":  strings.TrimSuffix(s.JAAS(), ";") + fmt.Sprintf(" user_%s=%q;", user, s.Password),
		"KAFKA_AUTO_CREATE_TOPICS_ENABLE":                    "false",
		"KAFKA_LOG_CLEANER_BACKOFF_MS":                       "200",
		// On a machine that stalls, the only broker would lose its leaderships for a moment.
		"KAFKA_BROKER_SESSION_TIMEOUT_MS": "60000",
	}))
	testcontainers.CleanupContainer(t, c, testcontainers.StopTimeout(0))
	if err != nil {
		return Broker{}, fmt.Errorf("broker %s: %w", name, err)
	}
	ip, err := c.ContainerIP(ctx)
	return Broker{Plain: ip + ":9093", SASL: ip + ":9092", container: c.GetContainerID()}, err
}

// createTopics creates Connect's internal topics, which the image would create with three replicas.
func (s *Environment) createTopics(ctx context.Context) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Target.Plain))
	if err != nil {
		return err
	}
	defer client.Close()
	admin, compact := kadm.NewClient(client), "compact"
	for topic, partitions := range map[string]int32{"-configs": 1, "-offsets": 5, "-status": 2} {
		if _, err := admin.CreateTopic(ctx, partitions, 1, map[string]*string{"cleanup.policy": &compact}, s.Group+topic); err != nil {
			return fmt.Errorf("topic %s: %w", s.Group+topic, err)
		}
	}
	return nil
}

// Env returns a worker's environment variables, except POD_IP.
func (s *Environment) Env() map[string]string {
	return map[string]string{
		"CONNECT_BOOTSTRAP_SERVERS":    s.Target.SASL,
		"CONNECT_GROUP_ID":             s.Group,
		"CONNECT_CONFIG_STORAGE_TOPIC": s.Group + "-configs",
		"CONNECT_OFFSET_STORAGE_TOPIC": s.Group + "-offsets",
		"CONNECT_STATUS_STORAGE_TOPIC": s.Group + "-status",
		"CONNECT_SASL_JAAS_CONFIG":     s.JAAS(),
		"MM2_SOURCE_SASL_JAAS_CONFIG":  s.JAAS(),
	}
}

// LogIn makes a connector log in to both clusters with credentials from the worker's environment variables.
func (s *Environment) LogIn(config connectrest.Config) {
	for cluster, b := range map[string]Broker{"source": s.Source, "target": s.Target} {
		config[cluster+".cluster.bootstrap.servers"] = b.SASL
		config[cluster+".cluster.security.protocol"] = "SASL_PLAINTEXT"
		config[cluster+".cluster.sasl.mechanism"] = "PLAIN"
	}
	config["source.cluster.sasl.jaas.config"] = "${env:MM2_SOURCE_SASL_JAAS_CONFIG}"
	config["target.cluster.sasl.jaas.config"] = "${env:CONNECT_SASL_JAAS_CONFIG}"
}
