package diagnose

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
)

func TestMinISRAboveTheReplicaCountIsAFaultOnlyBeforeKafka37(t *testing.T) {
	t.Parallel()
	for release, want := range map[*kversion.Versions]string{
		kversion.V3_6_0(): "on b, stock-0 has an ISR of 1, below min.insync.replicas=2 (brokers out of sync: [])",
		kversion.V3_7_0(): "b/stock has leaders and all replicas in sync",
	} {
		brokers, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.MaxVersions(release))
		flowstage.Must(t, err)
		t.Cleanup(brokers.Close)
		flowstage.Must(t, brokers.CreateTopic("stock", 1, map[string]string{"min.insync.replicas": "2"}))
		client, err := kgo.NewClient(kgo.SeedBrokers(brokers.ListenAddrs()...))
		flowstage.Must(t, err)
		t.Cleanup(client.Close)
		if got := targetHealth(t.Context(), &flow.Cluster{Name: "b", Client: client}, "stock"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
