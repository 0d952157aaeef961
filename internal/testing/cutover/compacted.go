package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// compactedTopics keep the last record of each key and every tombstone. A segment is closed by a
// record that is an hour newer than the segment's first record.
func compactedTopics() map[string]*string {
	return map[string]*string{
		"cleanup.policy": new("compact"), "min.cleanable.dirty.ratio": new("0.001"),
		"segment.ms": new("3600000"), "retention.ms": new("-1"), "delete.retention.ms": new(strconv.FormatInt((10 * 365 * 24 * time.Hour).Milliseconds(), 10)),
	}
}

// compaction gives the key of the record at each offset, and the old job's position. A capital
// letter is a tombstone for the lowercase key. One more record follows, which closes the segment.
type compaction struct {
	keys string
	c    int
	what string
}

var compactions = []compaction{
	{"zabcabcdd", 3, "C is gone, and those before and behind it"},
	{"zabcccccc", 3, "C is gone, and everything up to the last"},
	{"zabcdabCd", 6, "C is there, and a tombstone behind it"},
	{"zaabBcdcd", 3, "C is gone, and what took it is a tombstone"},
	{"zabcdefgh", 4, "nothing is gone"},
	{"zabababab", 0, "C = 0, and what is behind it is gone"},
	{"abababab", 0, "C = 0 is gone"},
	{"abababab", 2, "C is gone, and the log start"},
	{"zababab", 7, "C is the last record, which is never cleaned"},
	{"zababab", 8, "C = end"},
}

// compactedTopic compacts a topic after the old job has read it, so the record at C may be gone.
// The connector resumes with the first record after C.
func compactedTopic(ctx context.Context, env *testEnv) error {
	topic := env.topic("t")
	logs := compactions
	if env.Compact != nil {
		// kfake moves the log start to the first record that is left; brokers do not.
		logs = slices.DeleteFunc(slices.Clone(logs), func(l compaction) bool { return l.keys[0] != 'z' })
	}
	if err := env.createWith(ctx, int32(len(logs)), compactedTopics(), topic); err != nil {
		return err
	}
	positions := make([]offsetmap.Position, 0, len(logs))
	want, left, ends := map[topicPartition]expectedRecords{}, map[topicPartition][]*kgo.Record{}, make([]string, 0, len(logs))
	for i, s := range logs {
		tp := topicPartition{Topic: topic, Partition: int32(i)}
		all := keyed(tp, s.keys)
		left[tp] = survivors(all)
		want[tp] = expectedRecords{c: s.c, what: s.what, records: slices.DeleteFunc(survivors(all), func(r *kgo.Record) bool { return number(r) < s.c })}
		positions = append(positions, positionAt(topic, tp.Partition, int64(s.c)))
		ends = append(ends, strconv.Itoa(len(all)))
		// Send the record that closes the segment separately, because a batch never spans segments.
		if err := errors.Join(
			env.source.ProduceSync(ctx, all[:len(s.keys)]...).FirstErr(),
			env.source.ProduceSync(ctx, all[len(s.keys)]).FirstErr(),
			env.target.ProduceSync(ctx, keyed(tp, s.keys)[:s.c]...).FirstErr(),
		); err != nil {
			return err
		}
	}
	if err := env.awaitCompaction(ctx, left); err != nil {
		return err
	}
	// Where nothing is left before C, the source cannot tell what was delivered.
	var accepted []offsetmap.Acceptance
	for tp, d := range want {
		if d.c > 0 && !slices.ContainsFunc(left[tp], func(r *kgo.Record) bool { return number(r) < d.c }) {
			accepted = append(accepted, offsetmap.Acceptance{Check: "boundary/cannot-tell", Scope: tp.String(), Reason: "compaction took what was before C", By: "suite"})
		}
	}
	slices.SortFunc(accepted, func(a, b offsetmap.Acceptance) int { return strings.Compare(a.Scope, b.Scope) })
	before, m, plan, err := env.startedFrom(ctx, []string{topic}, request(snapshot(positions...), accepted...))
	if err != nil {
		return err
	}
	return env.deliveredAndRolledBack(ctx, before, m, plan, want, ends)
}

// keyed is one record for each letter, and the one that ends the segment.
func keyed(tp topicPartition, keys string) []*kgo.Record {
	all := make([]*kgo.Record, 0, len(keys)+1)
	for n, key := range keys {
		r := record(tp, n)
		r.Key, r.Value = []byte{byte(key) | 0x20}, []byte(strconv.Itoa(n))
		if key < 'a' {
			r.Value = nil
		}
		all = append(all, r)
	}
	last := record(tp, len(keys))
	last.Key, last.Value, last.Timestamp = []byte("last"), []byte("last"), last.Timestamp.Add(2*time.Hour)
	return append(all, last)
}

// survivors are the records that compaction leaves.
func survivors(all []*kgo.Record) []*kgo.Record {
	newest := map[string]int{}
	for n, r := range all {
		newest[string(r.Key)] = n
	}
	var out []*kgo.Record
	for n, r := range all {
		if newest[string(r.Key)] == n {
			out = append(out, r)
		}
	}
	return out
}

// number returns a record's source offset, taken from its id.
func number(r *kgo.Record) int {
	n, err := strconv.Atoi(offsetOf(expectedRecords{records: []*kgo.Record{r}}))
	if err != nil {
		return -1
	}
	return n
}

// awaitCompaction waits until the source holds only the records that survive compaction.
func (env *testEnv) awaitCompaction(ctx context.Context, left map[topicPartition][]*kgo.Record) error {
	from, want := map[topicPartition]int64{}, map[topicPartition][]int{}
	for tp, rs := range left {
		from[tp] = 0
		for _, r := range rs {
			want[tp] = append(want[tp], number(r))
		}
	}
	var differ error
	if err := env.until(ctx, func() (bool, error) {
		if env.Compact != nil {
			env.Compact()
		}
		lasts := func(got map[topicPartition][]*kgo.Record) bool {
			for tp, rs := range left {
				if n := len(got[tp]); n == 0 || idOf(got[tp][n-1]) != idOf(rs[len(rs)-1]) {
					return false
				}
			}
			return true
		}
		got, err := env.read(ctx, env.Source, from, lasts)
		if err != nil {
			return false, err
		}
		differ = nil
		for _, tp := range partitions(left) {
			var have []int
			for _, r := range got[tp] {
				have = append(have, int(r.Offset))
			}
			if !slices.Equal(have, want[tp]) {
				differ = fmt.Errorf("%s holds the offsets %v, want %v", tp, have, want[tp])
			}
		}
		return differ == nil, nil
	}); err != nil {
		return fmt.Errorf("compaction: %w: %w", err, differ)
	}
	return nil
}
