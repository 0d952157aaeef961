package session

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

func TestCheckpointsOfPairsMirrorsBetweenTheSameClusters(t *testing.T) {
	t.Parallel()
	connector := func(class, name string, settings ...string) connectrest.Config {
		c := connectrest.Config{
			"name": name, "connector.class": "org.apache.kafka.connect.mirror." + class,
			"source.cluster.alias": "a", "target.cluster.alias": "b",
		}
		for i := 0; i < len(settings); i += 2 {
			c[settings[i]] = settings[i+1]
		}
		return c
	}
	const policy, identity = "replication.policy.class", "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"
	var (
		orders     = connector("MirrorSourceConnector", "orders", "topics", "orders", "offset-syncs.topic.location", "source")
		logs       = connector("MirrorSourceConnector", "logs", "topics", "logs", policy, identity)
		ofOrders   = connector("MirrorCheckpointConnector", "of-orders")
		ofLogs     = connector("MirrorCheckpointConnector", "of-logs", policy, identity)
		logsByName = connector("MirrorCheckpointConnector", "logs-by-name", "topics", "logs")
	)
	for name, c := range map[string]struct {
		all  []connectrest.Config
		want string // the checkpoint connector of logs
	}{
		"each has its own":           {[]connectrest.Config{orders, ofOrders, logs, ofLogs}, "of-logs"},
		"only the other has one":     {[]connectrest.Config{orders, ofOrders, logs}, ""},
		"the only pair differs":      {[]connectrest.Config{logs, ofOrders}, "of-orders"},
		"the topics decide the pair": {[]connectrest.Config{orders, logs, logsByName}, "logs-by-name"},
	} {
		if got := checkpointsOf(logs, c.all)["name"]; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
