package cutover

import (
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	seed  = flag.Uint64("cutover.seed", 1, "decides when a worker is killed")
	kills = flag.Int("cutover.kills", 1, "how often each worker is killed, each time with the next seed")
)

func labOptions(version string) lab.Options {
	return lab.Options{
		Version:             version,
		OffsetFlushInterval: 5 * time.Second,
		// On a machine that stalls, the only broker would lose its leaderships for a moment.
		Source: lab.Properties{"broker.session.timeout.ms": "60000", "log.cleaner.backoff.ms": "200"},
		Target: lab.Properties{"broker.session.timeout.ms": "60000"},
		Worker: lab.Properties{
			"offset.flush.timeout.ms": "3000", "task.shutdown.graceful.timeout.ms": "5000",
			// A killed worker stays in its group this long, and its replacement has to wait.
			"session.timeout.ms": "6000", "heartbeat.interval.ms": "2000",
		},
	}
}

// jvm is the stage of the default release, which TestFlink uses too.
var jvm = lab.Shared{Options: labOptions(lab.DefaultVersion)}

func TestMain(m *testing.M) {
	if exhaustive {
		harness.Setup(4) // a whole sweep keeps the processors busy
	} else {
		harness.Setup(8)
	}
	flag.Parse()
	os.Exit(jvm.Main(m).Run())
}

// sampled reports whether case i of a sweep of n cases runs: the first, the last and every tenth always do.
func sampled(i, n int) bool { return exhaustive || i%10 == 0 || i == n-1 }

// Connect accepts any offset. Writing C instead of C - 1 silently loses one record of each
// partition, and MirrorMaker 2 ignores an offset under a wrong alias or partition key.
func TestEmbedded(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t, connecttest.WithOffsetFlushInterval(3*time.Second))
	scenarios := Scenarios()
	if !exhaustive {
		scenarios = nil
		for _, name := range []string{
			"all steps", "rollback to the group", "shapes at the boundary, read committed", "transaction open across C, read uncommitted",
			"rollback before the start", "plan edited in memory", "lock by a transactional id", "records deleted before start",
			"duplicates of a killed worker are acknowledged", "renamed topic",
		} {
			scenarios = append(scenarios, scenario(t, name))
		}
	}
	RunAll(t, stage, scenarios, *seed, *kills)
}

// embedded is a stage inside the test: two clusters of kfake and a worker in
// memory.
func embedded(t testing.TB, opts ...connecttest.Option) (Stage, *connecttest.Worker) {
	t.Helper()
	stage, worker, _ := embeddedClusters(t, opts...)
	return stage, worker
}

// embeddedClusters is embedded, and also returns the source and target clusters.
func embeddedClusters(t testing.TB, opts ...connecttest.Option) (Stage, *connecttest.Worker, [2]*kfake.Cluster) {
	t.Helper()
	brokers := func(id string) *kfake.Cluster {
		c, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	source, target := brokers("embedded-source"), brokers("embedded-target")
	w, err := connecttest.NewWorker(t.Context(), target.ListenAddrs(),
		append([]connecttest.Option{connecttest.WithOffsetFlushInterval(time.Second), connecttest.WithTopicRefreshInterval(time.Second)}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return Stage{
		Version: connectrest.KafkaVersion(4, 3),
		Source:  strings.Join(source.ListenAddrs(), ","), Target: strings.Join(target.ListenAddrs(), ","), Connect: w.URL,
		FlushTimeout: 300 * time.Millisecond, StartTimeout: 10 * time.Second, Patience: 20 * time.Second,
		Compact: source.Compact,
		Kill: func(t testing.TB) {
			w.Kill()
			harness.KeepClosed(t, w.URL)
		},
		Restart: func(t testing.TB) {
			if err := w.Restart(t.Context()); err != nil {
				t.Fatal(err)
			}
		},
	}, w, [2]*kfake.Cluster{source, target}
}

func scenario(t *testing.T, name string) Scenario {
	t.Helper()
	for _, s := range Scenarios() {
		if s.Name == name {
			return s
		}
	}
	t.Fatalf("no scenario %q", name)
	return Scenario{}
}
