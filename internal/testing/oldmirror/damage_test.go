//go:build e2e && oldmirror

package oldmirror

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
)

// A damage is a loss in partition 0 of a topic. The connector copies the records before and after it.
// Each record is written as KEY=VALUE, or as KEY for a tombstone.
type damage struct {
	what                string
	topic               topic
	before, lost, after []string
}

// These topics have a retention of one hour, and keep their tombstones for a day.
var damages = []damage{
	{what: "a gap in a live topic", topic: topic{live, 1}, lost: []string{"a=1", "b=1", "c=1"}},
	{what: "the last record of an idle topic", topic: topic{idle, 1}, lost: []string{"a=1"}},
	{
		what: "a tombstone among few keys", topic: topic{compacted, 1},
		before: []string{"a=1"}, lost: []string{"a"}, after: []string{"1=1", "2=1", "3=1", "4=1", "5=1"},
	},
	{
		what: "the latest value of a key", topic: topic{compactDelete, 1},
		before: []string{"a=1"}, lost: []string{"a=2"}, after: []string{"b=1"},
	},
	{what: "a committed transaction", topic: topic{transactional, 1}, lost: []string{"a=1", "b=1"}, after: []string{"c=1"}},
}

func (m *Mirror) testDamaged(t *testing.T) {
	m.damage(t)
	// The last record of the idle topic makes each run wait, so they run at the same time.
	var r result
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { r = m.compare(t) })
	report := m.report(t, statusFailed)
	wg.Wait()
	t.Logf("\n%s", r)
	if r.status != statusFailed {
		t.Errorf("status %d, want %d", r.status, statusFailed)
	}
	// These lines say what was compared and how, as they do for a healthy mirror.
	findings := regexp.MustCompile(`(?m)^(note: comparing|limit:) .*$`).ReplaceAllString(r.all, "")
	for _, of := range m.topics {
		damaged := slices.ContainsFunc(damages, func(d damage) bool { return d.topic == of })
		if named := regexp.MustCompile(regexp.QuoteMeta(of.name()) + `\b`).MatchString(findings); named != damaged {
			t.Errorf("%s: named is %t, want %t", of.name(), named, damaged)
		}
	}
	for _, p := range report.Partitions {
		i := slices.IndexFunc(damages, func(d damage) bool { return d.topic.name() == p.Topic && p.Partition == 0 })
		if i < 0 {
			if p.Outcome != compare.Proven && p.Outcome != compare.Empty {
				t.Errorf("the healthy partition %s-%d is %s: %s", p.Topic, p.Partition, p.Outcome, p.Reason)
			}
			continue
		}
		if d := damages[i]; p.Outcome != compare.Failed || p.Missing != int64(len(d.lost)) {
			t.Errorf("%s: %s-0 is %s (%s) with %+v, want failed with %d missing", d.what, p.Topic, p.Outcome, p.Reason, p.Counts, len(d.lost))
		}
	}
}

// damage moves the connector's offsets past records that it has not copied.
func (m *Mirror) damage(t *testing.T) {
	t.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range damages {
		m.produce(t, d.topic, d.before)
		m.copies[partition{d.topic.name(), 0}] += int64(len(d.before))
	}
	m.awaitCopies(t)
	must(t, m.connect.Stop(t.Context(), Connector))
	_, err := m.connect.AwaitStopped(t.Context(), Connector)
	must(t, err)
	var offsets []connectrest.Offset
	for _, d := range damages {
		lost := m.produce(t, d.topic, d.lost)
		offsets = append(offsets, connectrest.Offset{
			Partition: fmt.Appendf(nil, `{"cluster":%q,"partition":0,"topic":%q}`, alias, d.topic.name()),
			Offset:    fmt.Appendf(nil, `{"offset":%d}`, lost[len(lost)-1].Offset),
		})
		m.produce(t, d.topic, d.after)
		m.copies[partition{d.topic.name(), 0}] += int64(len(d.after))
	}
	must(t, m.connect.AlterOffsetsOnceStopped(t.Context(), Connector, offsets, time.Minute))
	must(t, m.connect.Resume(t.Context(), Connector))
	m.awaitCopies(t)
}

func (m *Mirror) produce(t *testing.T, to topic, texts []string) (records []*kgo.Record) {
	t.Helper()
	for _, text := range texts {
		key, value, hasValue := strings.Cut(text, "=")
		r := &kgo.Record{Topic: to.name(), Key: []byte(key)}
		if hasValue {
			r.Value = []byte(value)
		}
		records = append(records, r)
	}
	if to.kind == transactional {
		must(t, m.transact(t.Context(), records, kgo.TryCommit))
	} else {
		must(t, m.source.ProduceSync(t.Context(), records...).FirstErr())
	}
	return records
}
