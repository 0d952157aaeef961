//go:build e2e

package oldmirror

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

type kind string

const (
	idle          kind = "idle"
	empty         kind = "empty"
	live          kind = "live"
	compacted     kind = "compacted"
	compactDelete kind = "compact-delete"
	transactional kind = "transactional"
)

const (
	day       = 24 * time.Hour
	year      = 365 * day
	unlimited = -time.Millisecond
)

var (
	kinds = []kind{idle, empty, live, compacted, compactDelete, transactional}
	// With the shortest retention, records expire while a comparison runs.
	retentions = []time.Duration{time.Minute, time.Hour, day, 7 * day, unlimited}
)

// A topic is a source topic. Its number among the topics of its kind decides its settings, which its copy shares.
type topic struct {
	kind   kind
	number int
}

func (t topic) name() string             { return fmt.Sprintf("app.%s-%d", t.kind, t.number) }
func (t topic) partitions() int32        { return int32(1 + t.number%3) }
func (t topic) retention() time.Duration { return retentions[t.number%len(retentions)] }

// expires reports whether retention removes records of the topic.
func (t topic) expires() bool {
	return t.retention() != unlimited && t.kind != compacted && t.kind != empty
}

// isLive reports whether producers keep writing to the topic.
func (t topic) isLive() bool {
	if t.kind == idle || t.kind == empty {
		return false
	}
	return t.kind == live || t.number%2 == 0
}

// age is that of the oldest record that was written.
func (t topic) age() time.Duration {
	if t.expires() {
		return t.retention() * 3 / 2
	}
	return year
}

// initialSettings keep every record. A broker rolls segments by the timestamps of the records, so the history
// is divided as it would have been in real time. Which side has the shorter segments alternates.
func (t topic) initialSettings(sideNumber int) map[string]string {
	segments := []int{6, 4}[(t.number+sideNumber)%2]
	span := t.age()
	if t.kind == compacted {
		span = 90 * time.Second // the cleaner leaves the active segment alone
	}
	return map[string]string{"retention.ms": "-1", "segment.ms": milliseconds(span / time.Duration(segments))}
}

func (t topic) retentionSettings() map[string]string {
	if t.kind == compacted { // its policy is still delete
		return nil
	}
	return map[string]string{"retention.ms": milliseconds(t.retention())}
}

func (t topic) cleanerSettings() map[string]string {
	policy, cleaned := map[kind]string{compacted: "compact", compactDelete: "compact,delete"}[t.kind]
	if !cleaned {
		return nil
	}
	settings := map[string]string{"cleanup.policy": policy, "retention.ms": milliseconds(t.retention()), "min.cleanable.dirty.ratio": "0.01"}
	if purgesTombstones := t.number%4 >= 2; purgesTombstones {
		settings["delete.retention.ms"] = milliseconds(time.Minute)
	}
	return settings
}

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// record returns a partition's record number n. Its value is unique, unless it is a tombstone.
func (t topic) record(partition int32, n int64, at time.Time) *kgo.Record {
	id := fmt.Appendf(nil, "%s/%d/%d", t.name(), partition, n)
	key := n
	switch t.kind {
	case compacted:
		key = n % 20
	case compactDelete: // each key is written three times, and then expires
		key = n / 3
	}
	r := &kgo.Record{
		Topic: t.name(), Partition: partition, Timestamp: at,
		Key:     strconv.AppendInt(nil, key, 10),
		Value:   fmt.Appendf(nil, "%-136s%x", id, sha256.Sum256(id)),
		Headers: []kgo.RecordHeader{{Key: "trace", Value: strconv.AppendInt(nil, n, 16)}},
	}
	hasTombstones := t.kind == compacted || t.kind == compactDelete
	if hasTombstones && n%11 == 10 {
		r.Value = nil
	}
	return r
}
