package cutover

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration"
)

// The oldest broker version in docs/limits.md rests on this test.
func TestMigrationWithTheRequestVersionsOfOldBrokers(t *testing.T) {
	t.Parallel()
	for name, versions := range map[string]*kversion.Versions{"2.4": kversion.V2_4_0(), "2.7": kversion.V2_7_0()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			brokers := func(id string) []string {
				c, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id), kfake.MaxVersions(versions))
				must(t, err)
				t.Cleanup(c.Close)
				return c.ListenAddrs()
			}
			ctx, source, target := t.Context(), brokers("embedded-source"), brokers("embedded-target")
			worker, err := connecttest.NewWorker(ctx, target, connecttest.WithOffsetFlushInterval(time.Second))
			must(t, err)
			t.Cleanup(worker.Close)
			env := newTestEnv(t, Stage{
				Version: connectrest.KafkaVersion(4, 3), Source: strings.Join(source, ","), Target: strings.Join(target, ","), Connect: worker.URL,
				FlushTimeout: 300 * time.Millisecond, StartTimeout: 10 * time.Second, Patience: 20 * time.Second,
			})
			_, m, plan, err := env.applied(ctx)
			must(t, err)
			must(t, start(ctx, m, plan))
			proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
			must(t, err)
			must(t, check(proof.Records == 50 && proof.Missing == 0, "the proof counts %d records, %d missing", proof.Records, proof.Missing))
			back, err := m.Rollback(ctx, plan, migration.RollbackOptions{})
			must(t, err)
			must(t, expectBoundary(back, "100", "40"))
		})
	}
}
