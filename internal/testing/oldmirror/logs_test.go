//go:build e2e && oldmirror

package oldmirror

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// logs is two real brokers, whose topics have one partition and are copied by the test itself.
type logs struct {
	*lab.Lab
	source, target side
	since          time.Time // before the first record
}

// TestUnusualLogs compares logs in which a broker's search by time finds nothing, and a target that was truncated.
func TestUnusualLogs(t *testing.T) {
	buildProgram(t)
	settings := brokerSettings(200 * time.Millisecond)
	l := &logs{Lab: lab.Start(t, lab.Options{Source: settings, Target: settings}), since: time.Now().Add(-time.Hour)}
	l.source, l.target = newSide(t, l.Source.Bootstrap, "", 0), newSide(t, l.Target.Bootstrap, "", 1)
	t.Run("a stalled copy since a time", l.testStalled)
	t.Run("a complete copy with a group that skips", l.testComplete)
	t.Run("a lost tombstone", l.testLostTombstone)
	t.Run("the lag", l.testLag)
	t.Run("a truncated target", l.testTruncated)
}

// updates returns n records of 1 KB on 50 keys, which are a minute old.
func updates(n int) (log []kgo.Record) {
	at := time.Now().Add(-time.Minute)
	for i := range n {
		value := make([]byte, 1000)
		rand.Read(value)
		log = append(log, kgo.Record{Key: fmt.Append(nil, i%50), Value: value, Timestamp: at.Add(time.Duration(i) * time.Microsecond * 100)})
	}
	return log
}

var smallSegments = map[string]string{"segment.bytes": "1048576", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "1"}

// add writes records in batches of ten.
func (s side) add(t *testing.T, topic string, log []kgo.Record) {
	t.Helper()
	for records := range slices.Chunk(log, 10) {
		var batch []*kgo.Record
		for _, r := range records {
			r.Topic = topic
			batch = append(batch, &r)
		}
		must(t, s.ProduceSync(t.Context(), batch...).FirstErr())
	}
}

func (s side) setPolicy(t *testing.T, topic, policy string) {
	t.Helper()
	_, err := s.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: &policy}}, topic)
	must(t, err)
}

// emptySegment starts the cleaner, and returns when the broker's own search finds no record since the time.
func (s side) emptySegment(t *testing.T, topic, policy string, since time.Time) {
	t.Helper()
	s.setPolicy(t, topic, policy)
	harness.Eventually(t, func() error {
		partition := kmsg.NewListOffsetsRequestTopicPartition()
		partition.Timestamp = since.UnixMilli()
		request := kmsg.NewPtrListOffsetsRequest()
		request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}
		response, err := request.RequestWith(t.Context(), s)
		if err != nil {
			return err
		}
		if found := response.Topics[0].Partitions[0]; found.ErrorCode != 0 || found.Offset >= 0 {
			return fmt.Errorf("the search by time in %s finds offset %d, with the error code %d", topic, found.Offset, found.ErrorCode)
		}
		return nil
	})
}

func (l *logs) create(t *testing.T, topic string) {
	t.Helper()
	l.source.createTopic(t, topic, 1, smallSegments)
	l.target.createTopic(t, topic, 1, smallSegments)
}

func (l *logs) compare(t *testing.T, dir string, status int, flags string) (report compare.Report) {
	t.Helper()
	r := shell(t, dir, fmt.Sprintf("flinkmm2 compare --source %s --target %s --wait 2s -o json %s", l.source.address, l.target.address, flags))
	if err := json.Unmarshal(r.stdout, &report); err != nil || r.status != status {
		t.Fatalf("want status %d (%v):\n%s", status, err, r)
	}
	t.Logf("%s: status %d, %+v\n%s", flags, r.status, report.Counts, r.all[len(r.stdout):])
	return report
}

func (l *logs) testStalled(t *testing.T) {
	log := updates(3500)
	for _, topic := range []string{"stalled", "healthy"} {
		l.create(t, topic)
		l.source.add(t, topic, log)
	}
	l.target.add(t, "stalled", log[:500])
	l.target.add(t, "healthy", log)
	l.source.emptySegment(t, "stalled", "compact", l.since)
	if r := l.compare(t, t.TempDir(), statusNotProven, "--topic stalled,healthy --since 1h"); r.Pending != 50 {
		t.Errorf("%d keys are pending, want 50", r.Pending)
	}
}

func (l *logs) testComplete(t *testing.T) {
	const topic, records, skipped = "complete", 3500, 30
	l.create(t, topic)
	log := updates(records)
	for s, next := range map[side]int64{l.source: records - skipped, l.target: records} {
		s.add(t, topic, log)
		s.emptySegment(t, topic, "compact", l.since)
		var offsets kadm.Offsets
		offsets.AddOffset(topic, 0, next, -1)
		harness.Eventually(t, func() error { return s.admin.CommitAllOffsets(t.Context(), "billing", offsets) })
	}
	if r := l.compare(t, t.TempDir(), 0, "--topic complete --since 1h"); r.Copied != 50 {
		t.Errorf("%d keys are copied, want 50", r.Copied)
	}
	if r := l.compare(t, t.TempDir(), statusFailed, "--topic complete --groups billing"); r.Groups[0].Skipped != skipped || !r.Groups[0].NeedsTranslation {
		t.Errorf("%+v, want %d skipped records and a repair", r.Groups, skipped)
	}
}

func (l *logs) testLostTombstone(t *testing.T) {
	const topic, tombstoneAt = "tombstone", 2600
	l.create(t, topic)
	log := updates(3500)
	log[2500].Key = []byte("gone")
	log[tombstoneAt].Key, log[tombstoneAt].Value = []byte("gone"), nil
	l.source.add(t, topic, log)
	l.source.setPolicy(t, topic, "compact,delete")
	harness.Eventually(t, func() error { // only a later pass of the cleaner purges the tombstone
		more := updates(1100)
		l.source.add(t, topic, more)
		log = append(log, more...)
		if l.source.hasKey(t, topic, "gone", int64(len(log))) {
			return errors.New("the source still has the key")
		}
		return nil
	})
	var first kadm.Offsets
	first.AddOffset(topic, 0, 10, -1)
	_, err := l.source.admin.DeleteRecords(t.Context(), first)
	must(t, err)
	l.target.add(t, topic, slices.Delete(log, tombstoneAt, tombstoneAt+1))
	l.target.emptySegment(t, topic, "compact,delete", l.since)
	if r := l.compare(t, t.TempDir(), statusNotProven, "--topic tombstone"); !strings.Contains(r.Partitions[0].Reason, "tombstone may be lost") {
		t.Errorf("the reason is %q, want a lost tombstone", r.Partitions[0].Reason)
	}
}

func (s side) hasKey(t *testing.T, topic, key string, end int64) (found bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	consumer, err := kgo.NewClient(kgo.SeedBrokers(s.address), kgo.ConsumeTopics(topic))
	must(t, err)
	defer consumer.Close()
	for next := int64(0); next < end; {
		fetches := consumer.PollFetches(ctx)
		must(t, fetches.Err())
		for _, r := range fetches.Records() {
			found = found || bytes.Equal(r.Key, []byte(key))
			next = r.Offset + 1
		}
	}
	return found
}

func (l *logs) testLag(t *testing.T) {
	const topic = "lagging"
	l.create(t, topic)
	dir := t.TempDir()
	run := func(command string) result {
		r := shell(t, dir, command)
		if r.status != 0 {
			t.Fatal(r)
		}
		return r
	}
	run(fmt.Sprintf("mkdir -p migrations/lagging; flinkmm2 -f migrations/lagging/migration.yaml init --start earliest --name lagging --topics lagging --source-bootstrap %s --target-bootstrap %s --connect %s",
		l.source.address, l.target.address, l.Worker.RESTURL))
	run("flinkmm2 -f migrations update --by li --approve " + regexp.MustCompile(`sha256:\w+`).FindString(run("flinkmm2 -f migrations update --dry-run").all))
	// The quota stalls the running connector after its first batches.
	altered, err := l.target.admin.AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new("connector-producer-lagging-0")}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1}},
	}})
	must(t, err)
	must(t, altered[0].Err)

	l.source.add(t, topic, updates(3500))
	l.source.emptySegment(t, topic, "compact", l.since)
	r := shell(t, dir, "flinkmm2 -f migrations status -o json")
	var seconds float64
	_, rest, _ := strings.Cut(string(r.stdout), `"lagSeconds": `)
	if _, err := fmt.Sscan(strings.Split(rest, ",")[0], &seconds); err != nil || seconds < 55 {
		t.Errorf("want a lag of a minute or more (%v):\n%s", err, r)
	}
	t.Logf("the lag is %.1f s", seconds)
}

// testTruncated cuts the target's segment, which is what an unclean leader election does to the log.
func (l *logs) testTruncated(t *testing.T) {
	const topic, kept, compared = "truncated", 60, 100
	l.create(t, topic)
	log, dir := updates(300), t.TempDir()
	l.source.add(t, topic, log[:compared])
	l.target.add(t, topic, log[:kept])
	dirs, err := l.target.admin.DescribeAllLogDirs(t.Context(), nil)
	must(t, err)
	var segment string
	dirs.Each(func(d kadm.DescribedLogDir) { segment = filepath.Join(d.Dir, topic+"-0", fmt.Sprintf("%020d.log", 0)) })
	before, err := os.Stat(segment)
	must(t, err)
	l.target.add(t, topic, log[kept:compared])
	const flags = "--topic truncated --resume progress.json"
	l.compare(t, dir, 0, flags)

	l.Target.Kill(t)
	must(t, os.Truncate(segment, before.Size()))
	l.Target.Start(t)
	l.source.add(t, topic, log[compared:])
	newSide(t, l.target.address, "", 1).add(t, topic, log[compared:])
	for range 2 {
		if r := l.compare(t, dir, statusFailed, flags); r.Missing != compared-kept || r.Partitions[0].Faults[0].Source != kept {
			t.Errorf("%+v, want the records from offset %d to %d", r.Partitions[0], kept, compared-1)
		}
	}
}
