package cutover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// expectedRecords holds the records of one source partition that MirrorMaker 2 must copy.
type expectedRecords struct {
	c       int           // where it begins
	records []*kgo.Record // what it has to deliver, in the source's order
	what    string        // describes the log around C, for Figures
}

// span returns the expected records if the source holds the records from..to-1 at their own
// offsets.
func span(tp topicPartition, from, to int) expectedRecords {
	d := expectedRecords{c: from}
	for n := from; n < to; n++ {
		d.records = append(d.records, record(tp, n))
	}
	return d
}

// tally is what a consumer sees in one target partition. It does not use the library: records are
// identified by their id, and compared in full.
type tally struct {
	first             string // the source's offset of the first record copied, or "none"
	missing, repeated int
	unexpected        error // a record that the source does not have
}

func (d expectedRecords) tally(got []*kgo.Record) tally {
	want := make(map[string]string, len(d.records))
	for _, r := range d.records {
		want[idOf(r)] = text(r)
	}
	out, seen := tally{first: "none"}, make(map[string]bool, len(want))
	for i, r := range got {
		id := idOf(r)
		if i == 0 {
			out.first = id[strings.LastIndex(id, "/")+1:]
		}
		switch {
		case want[id] == "":
			out.unexpected = errors.Join(out.unexpected, fmt.Errorf("%s-%d: record %s at offset %d is not due", r.Topic, r.Partition, id, r.Offset))
		case want[id] != text(r):
			out.unexpected = errors.Join(out.unexpected, fmt.Errorf("%s-%d: record %s at offset %d is %s, want %s", r.Topic, r.Partition, id, r.Offset, text(r), want[id]))
		case seen[id]:
			out.repeated++
		}
		seen[id] = true
	}
	for id := range want {
		if !seen[id] {
			out.missing++
		}
	}
	return out
}

// numberOf is the source's offset of a record.
func numberOf(r *kgo.Record) (int, bool) {
	id := idOf(r)
	n, err := strconv.Atoi(id[strings.LastIndex(id, "/")+1:])
	return n, err == nil
}

func idOf(r *kgo.Record) string {
	for _, h := range r.Headers {
		if h.Key == "id" {
			return string(h.Value)
		}
	}
	return "none"
}

// allArrived reports whether every expected record has arrived.
func allArrived(want map[topicPartition]expectedRecords) func(map[topicPartition][]*kgo.Record) bool {
	left := map[topicPartition]map[string]bool{}
	for tp, d := range want {
		left[tp] = map[string]bool{}
		for _, r := range d.records {
			left[tp][idOf(r)] = true
		}
	}
	looked := map[topicPartition]int{}
	return func(got map[topicPartition][]*kgo.Record) bool {
		n := 0
		for tp, ids := range left {
			for _, r := range got[tp][looked[tp]:] {
				delete(ids, idOf(r))
			}
			looked[tp] = len(got[tp])
			n += len(ids)
		}
		return n == 0
	}
}

// read consumes partitions from the given offsets until enough records have arrived. It then reads
// for one more second, to catch extra records.
func (env *testEnv) read(ctx context.Context, bootstrap string, from map[topicPartition]int64, enough func(map[topicPartition][]*kgo.Record) bool, opts ...kgo.Opt) (map[topicPartition][]*kgo.Record, error) {
	at := map[string]map[int32]kgo.Offset{}
	for tp, offset := range from {
		if at[tp.Topic] == nil {
			at[tp.Topic] = map[int32]kgo.Offset{}
		}
		at[tp.Topic][tp.Partition] = kgo.NewOffset().At(offset)
	}
	c, err := kgo.NewClient(append(append(clientOptions(bootstrap), kgo.ConsumePartitions(at)), opts...)...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	got := map[topicPartition][]*kgo.Record{}
	for deadline := time.Now().Add(env.Patience); ; {
		poll, cancel := context.WithTimeout(ctx, time.Second)
		fetches := c.PollFetches(poll)
		cancel()
		if err := fetches.Err0(); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return got, err
		}
		came := 0
		fetches.EachRecord(func(r *kgo.Record) {
			tp := topicPartition{Topic: r.Topic, Partition: r.Partition}
			got[tp] = append(got[tp], r)
			came++
		})
		if came == 0 && (enough(got) || time.Now().After(deadline)) {
			return got, nil
		}
	}
}

// readTarget reads the target from the end offsets in before, and adds each partition's counts
// to Figures.
func (env *testEnv) readTarget(ctx context.Context, before map[topicPartition]int64, want map[topicPartition]expectedRecords) (map[topicPartition][]*kgo.Record, map[topicPartition]tally, error) {
	from := map[topicPartition]int64{}
	for tp := range want {
		from[tp] = before[tp]
	}
	got, err := env.read(ctx, env.Target, from, allArrived(want))
	if err != nil {
		return nil, nil, err
	}
	all := map[topicPartition]tally{}
	for tp, d := range want {
		all[tp] = d.tally(got[tp])
		env.Figures.add(figure{
			scenario: env.scenario, partition: strings.TrimPrefix(tp.String(), env.prefix+"."),
			what: d.what, c: strconv.Itoa(d.c), first: all[tp].first, missing: all[tp].missing, repeated: all[tp].repeated,
		})
	}
	return got, all, nil
}

// expectCopied checks that the target has the source's records from..to-1 of each partition: each
// once, in order, unaltered.
func (env *testEnv) expectCopied(ctx context.Context, before map[topicPartition]int64, want map[topicPartition][2]int) error {
	all := map[topicPartition]expectedRecords{}
	for tp, s := range want {
		all[tp] = span(tp, s[0], s[1])
	}
	return env.expectDelivered(ctx, before, all)
}

// expectDelivered checks that the target has the expected records after each partition's end
// offset before the start: each once, in order, unaltered.
func (env *testEnv) expectDelivered(ctx context.Context, before map[topicPartition]int64, want map[topicPartition]expectedRecords) error {
	all, _, err := env.readTarget(ctx, before, want)
	if err != nil {
		return err
	}
	var errs []error
	for tp, d := range want {
		got := all[tp]
		for i := range max(len(got), len(d.records)) {
			if at(got, i) != at(d.records, i) {
				errs = append(errs, fmt.Errorf("%s, C = %d: copied record %d is %s, want %s (%d copied, %d expected)",
					tp, d.c, i, at(got, i), at(d.records, i), len(got), len(d.records)))
				break
			}
		}
	}
	return sorted(errs)
}

// expectNoLoss checks the target after a worker was killed: no record may be missing, altered or
// unexpected. It returns the number of duplicates.
func (env *testEnv) expectNoLoss(ctx context.Context, before map[topicPartition]int64, want map[topicPartition]expectedRecords) (map[topicPartition]int, error) {
	_, all, err := env.readTarget(ctx, before, want)
	if err != nil {
		return nil, err
	}
	repeated := map[topicPartition]int{}
	var errs []error
	for tp, t := range all {
		repeated[tp] = t.repeated
		errs = append(errs, t.unexpected,
			check(t.missing == 0, "%s: %d of %d records are missing", tp, t.missing, len(want[tp].records)),
			check(t.first == offsetOf(want[tp]), "%s, C = %d: the first record copied is that at %s, want %s", tp, want[tp].c, t.first, offsetOf(want[tp])))
	}
	return repeated, sorted(errs)
}

// offsetOf returns the source offset of the first expected record.
func offsetOf(d expectedRecords) string {
	if len(d.records) == 0 {
		return "none"
	}
	id := idOf(d.records[0])
	return id[strings.LastIndex(id, "/")+1:]
}

func sorted(errs []error) error {
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(errs...)
}

func at(list []*kgo.Record, i int) string {
	if i < len(list) {
		return fmt.Sprintf("source record %s: %s", idOf(list[i]), text(list[i]))
	}
	return "nothing"
}

// partitions returns the keys, sorted.
func partitions[V any](of map[topicPartition]V) []topicPartition {
	return slices.SortedFunc(maps.Keys(of), topicPartition.Compare)
}
