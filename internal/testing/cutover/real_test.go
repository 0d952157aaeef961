//go:build e2e

package cutover

import (
	"errors"
	"flag"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
	"github.com/flinkmm2/flinkmm2/migration"
)

// jvmVersions are the Kafka releases of brokers and workers:
//
//	go test -tags e2e ./internal/testing/cutover -run TestJVM -cutover.versions 3.7.2,4.3.1
var jvmVersions = flag.String("cutover.versions", strings.Join(lab.Matrix(lab.DefaultVersion, lab.Newest3), ","), "comma-separated Kafka versions that TestJVM runs on")

var figuresFile = flag.String("cutover.figures", "", "file that TestJVM appends its tables to")

// TestJVM runs the same scenarios on real brokers and a real worker of each
// version.
func TestJVM(t *testing.T) {
	runAllVersions(t, strings.Split(*jvmVersions, ","), func(t *testing.T, version string) {
		stage := stageOf(t, version)
		stage.Figures = &Figures{}
		RunAll(t, stage, Scenarios(), *seed, *kills)
		if *programs {
			t.Run("programs", func(t *testing.T) { kafkasPrograms(t, stage, version) })
		}
		keep(t, "Kafka "+version+"\n"+stage.Figures.String())
	})
}

// runAllVersions runs a test for all versions at once, regardless of the machine's parallelism,
// because they mostly wait for Kafka's timeouts.
func runAllVersions(t *testing.T, versions []string, run func(*testing.T, string)) {
	t.Helper()
	var all sync.WaitGroup
	for _, version := range versions {
		all.Go(func() { t.Run(version, func(t *testing.T) { run(t, version) }) })
	}
	all.Wait()
}

// stageOf starts brokers and a worker of a version.
func stageOf(t *testing.T, version string) Stage {
	t.Helper()
	l := jvm.Get
	if version != lab.DefaultVersion {
		l = func(t testing.TB) *lab.Lab { return lab.Start(t, labOptions(version)) }
	}
	return jvms(t, l(t))
}

func jvms(t *testing.T, l *lab.Lab) Stage {
	t.Helper()
	version, err := connectrest.ParseVersion(l.Version)
	if err != nil {
		t.Fatal(err)
	}
	return Stage{
		Version: version,
		Source:  l.Source.Bootstrap, Target: l.Target.Bootstrap, Connect: l.Worker.RESTURL,
		FlushTimeout: 4 * time.Second, StartTimeout: time.Minute, Patience: time.Minute,
		Kill: l.Worker.Kill, Restart: l.Worker.Start,
	}
}

// keep shows the table, and appends it to the output file if one was requested.
func keep(t *testing.T, table string) {
	t.Helper()
	t.Log(table)
	if *figuresFile == "" {
		return
	}
	f, err := os.OpenFile(*figuresFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteString(table + "\n")
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestVerdictsOnARealWorker(t *testing.T) {
	options := labOptions(lab.DefaultVersion)
	options.OffsetFlushInterval = time.Hour // a killed worker repeats everything
	options.Target["log.cleaner.backoff.ms"] = "200"
	stage := jvms(t, lab.Start(t, options))

	t.Run("copies", func(t *testing.T) { realCopies(t, stage) })

	t.Run("equal records on a compacted topic", func(t *testing.T) {
		env, ctx := newTestEnv(t, stage), t.Context()
		// The target's segments stay open, so only the source is compacted.
		kept := map[string]*string{"cleanup.policy": new("compact")}
		stamped := map[string]*string{"cleanup.policy": new("compact"), "message.timestamp.type": new("LogAppendTime")}
		doors, tombstones := topicPartition{Topic: env.topic("doors")}, topicPartition{Topic: env.topic("tombstones")}
		env.createPair(t, doors.Topic, 1, compactedTopics(), stamped)
		env.createPair(t, tombstones.Topic, 1, compactedTopics(), kept)
		m, plan := env.startFromZero(t, []string{doors.Topic, tombstones.Topic}, 1, 0)

		const hours = int64(2 * time.Hour / time.Millisecond) // a record this much later closes the segment
		send := func(tp topicPartition, log ...simcopy.Record) {
			for _, r := range simulated(tp, log) {
				must(t, env.source.ProduceSync(ctx, r).FirstErr())
			}
		}
		copied := func(tp topicPartition, n int64) {
			must(t, env.until(ctx, func() (bool, error) {
				ends, err := env.ends(ctx, tp.Topic)
				return ends[tp] == n, err
			}))
		}
		compacted := func(tp topicPartition, want ...int64) {
			must(t, env.until(ctx, func() (bool, error) {
				got, err := env.read(ctx, env.Source, map[topicPartition]int64{tp: 0}, func(got map[topicPartition][]*kgo.Record) bool {
					return len(got[tp]) > 0 && got[tp][len(got[tp])-1].Offset == want[len(want)-1]
				})
				return slices.EqualFunc(got[tp], want, func(r *kgo.Record, offset int64) bool { return r.Offset == offset }), err
			}))
		}
		send(doors, simcopy.Record{Key: "door1", Value: "open"}, simcopy.Record{Key: "door2", Value: "open"}, simcopy.Record{Key: "door1", Value: "closed"}, simcopy.Record{Key: "door1", Value: "open"})
		send(tombstones, simcopy.Record{Key: "a"}, simcopy.Record{Key: "b", Value: "1"}, simcopy.Record{Key: "a"})
		copied(doors, 4)
		copied(tombstones, 3)
		send(doors, simcopy.Record{Key: "end", Value: "1", Time: hours})
		compacted(doors, 1, 3, 4)
		send(tombstones, simcopy.Record{Key: "end", Value: "1", Time: hours})
		compacted(tombstones, 1, 2, 3)
		_, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
		if err != nil {
			t.Fatalf("a faultless copy: %v", err)
		}

		// The connector skips the last of three updates, which equals the first.
		send(doors, simcopy.Record{Key: "door3", Value: "open", Time: hours}, simcopy.Record{Key: "door3", Value: "closed", Time: hours})
		copied(doors, 7)
		must(t, env.connect.Stop(ctx, env.connector))
		must(t, env.until(ctx, func() (bool, error) { return env.alter(ctx, doors, 7) == nil, nil }))
		send(doors, simcopy.Record{Key: "door3", Value: "open", Time: hours}, simcopy.Record{Key: "end2", Value: "1", Time: 2 * hours})
		must(t, env.connect.Resume(ctx, env.connector))
		copied(doors, 8)
		compacted(doors, 1, 3, 4, 7, 8)
		_, err = m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience, Quiet: 5 * time.Second})
		if !errors.Is(err, migration.ErrProgressWithoutRecords) {
			t.Errorf("the last update of door3 is lost, and Watch returned: %v", err)
		}
	})

	t.Run("duplicates beyond the window", func(t *testing.T) {
		const partitions, records, limit = 200, 40_000, 15_000
		env, ctx := newTestEnv(t, stage), t.Context()
		tp := topicPartition{Topic: env.topic("t")}
		must(t, env.create(ctx, partitions, tp.Topic), produce(ctx, env.source, tp, 0, records))
		m, plan := env.startFromZero(t, []string{tp.Topic}, partitions, limit)
		copied := func(n int64) error {
			return env.until(ctx, func() (bool, error) {
				ends, err := env.ends(ctx, tp.Topic)
				return ends[tp] == n, err
			})
		}
		must(t, copied(records))
		env.kill()
		env.restart()
		must(t, copied(2*records))
		proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
		if !errors.Is(err, migration.ErrTooManyDuplicates) {
			t.Fatalf("%d duplicates with a limit of %d, and Watch returned: %v", records, limit, err)
		}
		if proof.Repeated != records {
			t.Errorf("%d duplicates are counted, want %d", proof.Repeated, records)
		}
	})
}
