//go:build e2e && oldmirror

package oldmirror

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// Both clusters of the dedicated mirror have these topics, each with two partitions. MirrorMaker 2 copies their settings.
var dedicatedTopics = map[string]map[string]string{
	"orders":          {"retention.ms": "20000", "segment.ms": "7000"},
	"clicks":          {"retention.bytes": "3000000", "segment.bytes": "1048576"},
	"payments":        {},
	"app-repartition": {"retention.ms": "-1"},
	"app-changelog":   {"cleanup.policy": "compact", "segment.ms": "5000", "min.cleanable.dirty.ratio": "0.01"},
	"unused":          {},
}

// A site is one cluster of the dedicated mirror, with the applications that write to it.
type site struct {
	side
	alias        string
	transactions *kgo.Client
	other        *site
}

// TestDedicatedMode compares a mirror that connect-mirror-maker.sh makes in both directions, with its default settings.
func TestDedicatedMode(t *testing.T) {
	buildProgram(t)
	l := lab.Start(t, lab.Options{Source: brokerSettings(2 * time.Second), Target: brokerSettings(3 * time.Second), BrokersOnly: true})
	a, b := newSite(t, "A", l.Source.Bootstrap), newSite(t, "B", l.Target.Bootstrap)
	a.other, b.other = b, a
	driver := startDriver(t, l.Version, a, b)
	for _, s := range []*site{a, b} {
		s.keepWriting(t)
	}
	for _, s := range []*site{a, b} {
		harness.Eventually(t, func() error {
			return errors.Join(s.hasDeleted(t.Context(), "orders", "clicks", "app-repartition"), s.other.hasDeleted(t.Context(), s.alias+".orders", s.alias+".clicks"))
		})
	}

	for _, s := range []*site{a, b} {
		t.Run("from "+s.alias, func(t *testing.T) {
			t.Logf("%d of %d runs passed", requireHealthy(t, s.command()), *runs)
			if r := shell(t, t.TempDir(), s.command()); !strings.Contains(r.all, "records of aborted transactions are ordinary records on the target") {
				t.Errorf("want the warning about aborted records, got:\n%s", r)
			}
		})
	}
	t.Run("followed", func(t *testing.T) {
		r := shell(t, t.TempDir(), a.command()+" --follow --every 5s --for 23s")
		t.Logf("\n%s", r)
		if r.status != 0 || strings.Contains(r.all, "not-proven") {
			t.Error("want every round to be proven")
		}
	})
	t.Run("stopped", func(t *testing.T) {
		driver.Stop(t)
		time.Sleep(5 * time.Second)
		r := shell(t, t.TempDir(), a.command())
		t.Logf("\n%s", r)
		if first, _, _ := strings.Cut(string(r.stdout), "\n"); r.status != statusNotProven || !strings.Contains(first, "nothing is being copied") || strings.Count(r.all, "\n") > mostLines {
			t.Errorf("want status %d and at most %d lines, of which the first says that nothing is being copied", statusNotProven, mostLines)
		}
	})
}

func newSite(t *testing.T, alias, address string) *site {
	t.Helper()
	s := &site{side: newSide(t, address, "", 0), alias: alias, transactions: newClient(t, address, kgo.TransactionalID("app"))}
	for name, settings := range dedicatedTopics {
		s.createTopic(t, name, 2, settings)
	}
	return s
}

func (s side) createTopic(t *testing.T, name string, partitions int32, settings map[string]string) {
	t.Helper()
	configs := map[string]*string{}
	for key, value := range settings {
		configs[key] = &value
	}
	_, err := s.admin.CreateTopic(t.Context(), partitions, 1, configs, name)
	must(t, err)
}

func (s *site) command() string {
	return fmt.Sprintf("flinkmm2 compare --source %s --target %s --topic-pattern '.*' --target-prefix %s.", s.address, s.other.address, s.alias)
}

// startDriver returns when each flow has copied a heartbeat.
func startDriver(t *testing.T, version string, a, b *site) *lab.Process {
	t.Helper()
	lines := []string{
		"clusters=A,B", "A.bootstrap.servers=" + a.address, "B.bootstrap.servers=" + b.address,
		"A->B.enabled=true", "B->A.enabled=true", "refresh.topics.interval.seconds=5",
	}
	for _, of := range []string{"", "offset.storage.", "config.storage.", "status.storage.", "heartbeats.topic.", "checkpoints.topic.", "offset-syncs.topic."} {
		lines = append(lines, of+"replication.factor=1")
	}
	file := filepath.Join(t.TempDir(), "mm2.properties")
	must(t, os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600))
	hasHeartbeat := func(s *site) bool {
		ends, _ := s.admin.ListEndOffsets(t.Context(), s.other.alias+".heartbeats") // the topic may not exist yet
		end, _ := ends.Lookup(s.other.alias+".heartbeats", 0)
		return end.Offset > 0
	}
	return lab.StartProgram(t, lab.Program{
		Name: "driver", Args: []string{"-Xmx512m", "-cp", lab.Tools(t, version), "org.apache.kafka.connect.mirror.MirrorMaker", file},
		Ready: func(string) bool { return hasHeartbeat(a) && hasHeartbeat(b) },
	})
}

// keepWriting runs the site's applications until the test ends.
func (s *site) keepWriting(t *testing.T) {
	ctx := t.Context()
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		for step := 0; ctx.Err() == nil; step++ {
			if err := errors.Join(s.write(ctx, step), s.purge(ctx)); err != nil && ctx.Err() == nil {
				t.Errorf("cluster %s: %v", s.alias, err)
				return
			}
		}
	})
}

// write keeps a transaction open for most of the time, as Kafka Streams does. It aborts some, and the next one then writes the same keys.
func (s *site) write(ctx context.Context, step int) error {
	aborts := step%10 == 3
	keys := step
	if aborts {
		keys++
	}
	var plain, transactional []*kgo.Record
	for p := range int32(2) {
		record := func(topic string, key, size int) *kgo.Record {
			value := make([]byte, size)
			rand.Read(value)
			return &kgo.Record{Topic: topic, Partition: p, Key: fmt.Append(nil, key), Value: value}
		}
		for i := range 4 {
			plain = append(plain, record("orders", step, 100), record("clicks", step, 8000))
			transactional = append(transactional, record("payments", step, 100), record("app-repartition", step, 100), record("app-changelog", (4*keys+i)%600, 100))
		}
	}
	return errors.Join(
		s.transactions.BeginTransaction(),
		s.transactions.ProduceSync(ctx, transactional...).FirstErr(),
		s.ProduceSync(ctx, plain...).FirstErr(),
		ctxtime.Sleep(ctx, 200*time.Millisecond),
		s.transactions.EndTransaction(ctx, kgo.TransactionEndTry(!aborts)),
	)
}

// purge deletes the repartition topic as far as MirrorMaker 2 has copied it. Each transaction has four records and a marker.
func (s *site) purge(ctx context.Context) error {
	copied, err := s.other.admin.ListEndOffsets(ctx, s.alias+".app-repartition")
	if err != nil {
		return err
	}
	var below kadm.Offsets
	copied.Each(func(end kadm.ListedOffset) {
		if end.Err == nil {
			below.AddOffset("app-repartition", end.Partition, max(0, end.Offset/4*5-5), -1)
		}
	})
	_, err = s.admin.DeleteRecords(ctx, below)
	return err
}

// hasDeleted returns an error if a partition of the topics still starts at offset 0.
func (s *site) hasDeleted(ctx context.Context, topics ...string) error {
	starts, err := s.admin.ListStartOffsets(ctx, topics...)
	starts.Each(func(o kadm.ListedOffset) {
		if o.Offset <= 0 {
			err = fmt.Errorf("cluster %s has deleted no record of %s-%d", s.alias, o.Topic, o.Partition)
		}
	})
	return err
}
