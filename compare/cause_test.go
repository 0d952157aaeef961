package compare_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
)

// A copier turns the source's records into the target's.
type copier func([]kgo.Record) []kgo.Record

func each(change func(i int, r *kgo.Record)) copier {
	return func(log []kgo.Record) []kgo.Record { return changed(log, change) }
}

func without(from, to int) copier {
	return func(log []kgo.Record) []kgo.Record { return slices.Delete(slices.Clone(log), from, to) }
}

func byKey(partitions uint32) copier {
	return each(func(_ int, r *kgo.Record) { r.Partition = int32(crc32.ChecksumIEEE(r.Key) % partitions) })
}

// sticky fills one partition after the other, as a producer does with records without keys.
func sticky(partitions int) copier {
	return each(func(i int, r *kgo.Record) { r.Partition = int32(i / 20 % partitions) })
}

// backlog puts the records in the order in which a consumer reads old records: one partition after the other.
func backlog(log []kgo.Record) []kgo.Record {
	return slices.SortedStableFunc(slices.Values(log), func(a, b kgo.Record) int { return int(a.Partition - b.Partition) })
}

// inBatches writes each 60 records to a partition that is drawn from a seed.
func inBatches(seed uint64) copier {
	return each(func(i int, r *kgo.Record) { r.Partition = rand.New(rand.NewPCG(seed, uint64(i/60))).Int32N(3) })
}

func dropKeys(log []kgo.Record) []kgo.Record {
	return changed(log, func(_ int, r *kgo.Record) { r.Key = nil })
}

func dropHeaders(log []kgo.Record) []kgo.Record {
	return changed(log, func(_ int, r *kgo.Record) { r.Headers = nil })
}

func restamp(log []kgo.Record) []kgo.Record {
	return changed(log, func(_ int, r *kgo.Record) { r.Timestamp = r.Timestamp.Add(15 * time.Millisecond) })
}

func addVia(log []kgo.Record) []kgo.Record { return withHeader(log, "via") }

func compactJSON(log []kgo.Record) []kgo.Record {
	return changed(log, func(_ int, r *kgo.Record) { r.Value = []byte(strings.ReplaceAll(string(r.Value), " ", "")) })
}

func encodeHeaders(log []kgo.Record) []kgo.Record {
	return changed(log, func(_ int, r *kgo.Record) {
		r.Headers = []kgo.RecordHeader{{Key: "id", Value: base64.StdEncoding.AppendEncode(nil, r.Headers[0].Value)}}
	})
}

// only applies a copier to one record.
func only(n int, c copier) copier {
	return func(log []kgo.Record) []kgo.Record { return slices.Concat(log[:n], c(log[n:n+1]), log[n+1:]) }
}

// upTo applies a copier to the first n records.
func upTo(n int, c copier) copier {
	return func(log []kgo.Record) []kgo.Record { return slices.Concat(c(log[:n]), log[n:]) }
}

// expectCauses compares, checks the causes, and returns the options that accept them.
func expectCauses(t *testing.T, o compare.Options, want string) (r *compare.Report, next compare.Options, acceptable bool) {
	t.Helper()
	r, err := compare.Run(t.Context(), o)
	if r == nil || err == nil {
		t.Fatalf("the report is %+v and the error is %v, want a copy that is not proven", r, err)
	}
	var kinds []string
	for _, c := range r.Causes {
		kinds = append(kinds, strings.TrimSuffix(string(c.Kind)+":"+c.Header, ":"))
	}
	if got := strings.Join(kinds, " "); got != want {
		t.Fatalf("the causes are %q, want %q: %+v", got, want, r)
	}
	document, err := json.Marshal(r)
	check(t, err)
	if text := fmt.Sprint(string(document), r.Explanation()); strings.Contains(text, "secret") {
		t.Errorf("the report has record contents: %s", text)
	}
	next, acceptable = r.Accepting(o)
	return r, next, acceptable
}

// withSince checks that a late start among other causes gets no time, and takes it from a second run.
func withSince(t *testing.T, r *compare.Report, next compare.Options) compare.Options {
	t.Helper()
	last := r.Causes[len(r.Causes)-1]
	if len(r.Causes) == 1 || last.Kind != compare.CauseLateStart && last.Kind != compare.CauseShorterRetention {
		return next
	}
	if !next.Since.IsZero() || last.NoSince == "" {
		t.Fatalf("Since is %s, want a reason instead: %+v", next.Since, r.Causes)
	}
	_, next, _ = expectCauses(t, next, string(last.Kind))
	return next
}

// lacking leaves out the offsets from..to-1 of a partition, in a log that is spread over two.
func lacking(partition int32, from, to int) copier {
	return func(log []kgo.Record) []kgo.Record {
		return slices.DeleteFunc(slices.Clone(log), func(r kgo.Record) bool {
			return r.Partition == partition && !r.Timestamp.Before(at(2*from)) && r.Timestamp.Before(at(2*to))
		})
	}
}

func TestSinceHidesNoFault(t *testing.T) {
	t.Parallel()
	log := spread(asJSON(orders(0, 4000), `{"n": %d}`), 2)
	late := lacking(1, 0, 1500)
	damage := only(2000, each(func(_ int, r *kgo.Record) { r.Value = []byte(`{"n":7}`) }))
	for name, tt := range map[string]struct {
		target []kgo.Record
		first  string // the causes of a first run
		hides  int
	}{
		"damage outside the sample": {late(damage(compactJSON(log))), "reencoded-json late-start", 1000},
		"a copy that stopped":       {late(lacking(0, 700, 2000)(log)), "", 700},
		"a copy that never began":   {late(lacking(0, 0, 2000)(log)), "", 0},
	} {
		inBubble(t, name, func(t *testing.T) {
			o := options(start(t, 2).write(log), start(t, 2).write(tt.target))
			if tt.first != "" {
				_, o, _ = expectCauses(t, o, tt.first)
			}
			r, _, acceptable := expectCauses(t, o, "late-start")
			if want := fmt.Sprint("it would hide orders-0 offset ", tt.hides); acceptable || r.Causes[0].NoSince != want {
				t.Errorf("the causes are %+v, want no time, because %s", r.Causes, want)
			}
		})
	}
}

func TestALateStartNamesThePartitionThatSetsTheTime(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := spread(orders(0, 200), 2)
		r, _, _ := expectCauses(t, options(start(t, 2).write(log), start(t, 2).write(lacking(0, 0, 10)(lacking(1, 0, 80)(log)))), "late-start")
		if c := r.Causes[0]; c.Partition != 1 || c.Offset != 80 || c.LeftOut != 160 {
			t.Errorf("the cause is %+v, want offset 80 of partition 1, and 160 offsets left out", c)
		}
	})
}

func TestALateStartGetsNoTimeAfterTheYear9999(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := changed(orders(0, 200), func(_ int, r *kgo.Record) { r.Timestamp = time.UnixMilli(r.Timestamp.UnixMicro()) })
		r, next, _ := expectCauses(t, options(start(t, 1).write(log), start(t, 1).write(log[80:])), "late-start")
		if !next.Since.IsZero() || r.Causes[0].NoSince != "orders-0 has a timestamp far in the future" {
			t.Errorf("Since is %s, want a reason instead: %+v", next.Since, r.Causes)
		}
	})
}

func TestARewoundCopierIsNoLateStart(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).write(orders(0, 300))
		expectCauses(t, options(source, start(t, 1).write(orders(200, 250), orders(0, 100))), "")
		expectCauses(t, options(source, start(t, 1).write(orders(200, 250), orders(0, 100), orders(101, 300))), "")
	})
}

// sensorLog returns records with few values, five for each second.
func sensorLog(n int) []kgo.Record {
	return changed(orders(0, n), func(i int, r *kgo.Record) {
		*r = kgo.Record{Value: fmt.Append(nil, crc32.ChecksumIEEE(r.Value)%3), Timestamp: at(i / 5 * 1000)}
	})
}

func TestAForgottenPrefixIsFoundAmongFewValues(t *testing.T) {
	bubble(t, func(t *testing.T) {
		target := start(t, 1)
		target.writeTo("a.orders", sensorLog(50))
		_, next, _ := expectCauses(t, options(start(t, 1).write(sensorLog(50)), target), "other-topic")
		run(t, next, compare.Proven)
	})
}

func TestALateStartAmongFewValuesGetsATime(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).write(sensorLog(600))
		source.expire(203)
		r, next, _ := expectCauses(t, options(source, start(t, 1).write(sensorLog(600)[252:])), "late-start")
		if next.Since.IsZero() {
			t.Fatalf("the causes are %+v, want a time", r.Causes)
		}
		run(t, next, compare.Proven)
	})
}

func TestAProvenPartitionHasNoOtherWriterIfThePartitionerDiffers(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := spread(orders(0, 200), 2)
		r, _, _ := expectCauses(t, options(start(t, 2).write(log), start(t, 2).write(sticky(1)(log))), "other-partitioner")
		if limits := r.Limits(); len(limits) > 0 {
			t.Errorf("the limits are %q, want none", limits)
		}
	})
}

func TestCauses(t *testing.T) {
	t.Parallel()
	const refused compare.Outcome = ""
	for _, tt := range []struct {
		name             string
		records          int // 120 by default, in three partitions
		source           copier
		targetPartitions int32 // 3 by default
		copiers          []copier
		causes           string
		then             compare.Outcome // with the accepting options
	}{
		{name: "MirrorMaker 1", records: 3000, copiers: []copier{byKey(3)}, causes: "other-partitioner", then: compare.Proven},
		{name: "MirrorMaker 1 without keys", source: dropKeys, copiers: []copier{sticky(3)}, causes: "other-partitioner", then: compare.Proven},
		{name: "MirrorMaker 1 with a backlog", records: 3000, source: dropKeys, copiers: []copier{backlog, inBatches(1)}, causes: "other-partitioner", then: compare.Proven},
		{name: "fewer partitions", targetPartitions: 2, copiers: []copier{byKey(2)}, causes: "other-partitioner", then: compare.Proven},
		{name: "more partitions", targetPartitions: 5, copiers: []copier{byKey(5)}, causes: "other-partitioner", then: compare.Proven},
		{
			name: "a kcat pipe", records: 3000, copiers: []copier{dropKeys, dropHeaders, restamp, sticky(3)},
			causes: "other-partitioner dropped-keys dropped-headers new-timestamps", then: compare.Proven,
		},
		{name: "a kcat pipe with keys", copiers: []copier{dropHeaders, restamp, byKey(3)}, causes: "other-partitioner dropped-headers new-timestamps", then: compare.Proven},
		{name: "dropped keys", copiers: []copier{dropKeys}, causes: "dropped-keys", then: compare.Proven},
		{name: "an added header", copiers: []copier{addVia}, causes: "added-header:via", then: compare.Proven},
		{name: "new timestamps", copiers: []copier{restamp}, causes: "new-timestamps", then: compare.Proven},
		{name: "JSON", copiers: []copier{compactJSON}, causes: "reencoded-json", then: compare.Proven},
		{name: "a late start", records: 3000, copiers: []copier{without(0, 1501)}, causes: "late-start", then: compare.Proven},
		{name: "a late start with another partitioner", records: 3000, copiers: []copier{without(0, 1501), byKey(3)}, causes: "other-partitioner late-start", then: compare.Proven},
		{name: "a late start with other changes", copiers: []copier{without(0, 31), addVia, compactJSON, restamp}, causes: "added-header:via new-timestamps reencoded-json late-start", then: compare.Proven},
		{
			name: "a late start with timestamps out of order", records: 3000, source: only(900, each(func(_ int, r *kgo.Record) { r.Timestamp = at(2000) })),
			copiers: []copier{without(0, 1800)}, causes: "late-start", then: compare.Proven,
		},
		{
			name: "few values", source: each(func(i int, r *kgo.Record) { r.Value = fmt.Append(nil, i%4) }),
			copiers: []copier{dropKeys, sticky(3)}, causes: "other-partitioner dropped-keys", then: compare.Proven,
		},

		{name: "another partitioner and a loss", copiers: []copier{without(50, 51), byKey(3)}, causes: "other-partitioner", then: compare.Failed},
		{name: "a late start and a later loss", copiers: []copier{without(70, 71), without(0, 30)}, causes: "late-start", then: compare.Failed},
		{name: "a late start and an earlier loss", copiers: []copier{without(4, 5), func(log []kgo.Record) []kgo.Record {
			return slices.DeleteFunc(log, func(r kgo.Record) bool { return r.Partition == 0 && r.Timestamp.Before(at(60)) })
		}}, causes: "late-start", then: refused},
		{name: "an added and a lost header", copiers: []copier{dropHeaders, addVia}, causes: "lost-header:id added-header:via", then: compare.Failed},
		{name: "base64 headers", copiers: []copier{encodeHeaders}, causes: "base64-headers", then: refused},
		{name: "a rewritten header", copiers: []copier{each(func(_ int, r *kgo.Record) { r.Headers = []kgo.RecordHeader{{Key: "id"}} })}, causes: "changed-header:id", then: refused},
		{name: "null members", copiers: []copier{each(func(_ int, r *kgo.Record) { r.Value = append([]byte(`{"a":null,`), r.Value[1:]...) })}, causes: "changed-json", then: refused},
		{name: "a loss", copiers: []copier{without(30, 60)}, then: refused},
		{name: "single damaged records", copiers: []copier{only(9, dropKeys), only(20, dropHeaders), only(31, restamp), only(42, addVia), only(53, sticky(1))}, then: refused},
		{name: "the first records without keys", records: 3000, copiers: []copier{upTo(300, dropKeys)}, causes: "older-copies", then: refused},
		{name: "a job that fills one partition, and then MirrorMaker 2", records: 3000, source: dropKeys, copiers: []copier{upTo(2400, restamp), upTo(2400, sticky(1))}, causes: "older-copies", then: refused},
		{name: "one partition without keys, and a loss in the others", copiers: []copier{without(61, 63), each(func(_ int, r *kgo.Record) {
			if r.Partition == 0 {
				r.Key = nil
			}
		})}, then: refused},
		{name: "new timestamps in the middle", copiers: []copier{only(30, restamp), only(33, restamp), only(36, restamp), only(39, restamp)}, then: refused},
		{name: "a damaged first record", copiers: []copier{only(0, each(func(_ int, r *kgo.Record) { r.Value = []byte("other") }))}, then: refused},
		{name: "a loss among equal values", source: each(func(_ int, r *kgo.Record) { r.Value = []byte("ping") }), copiers: []copier{without(30, 60)}, then: refused},
		{name: "lag", copiers: []copier{without(60, 120)}, then: refused},
	} {
		inBubble(t, tt.name, func(t *testing.T) {
			log := spread(asJSON(orders(0, max(tt.records, 120)), `{"secret": %d}`), 3)
			if tt.source != nil {
				log = tt.source(log)
			}
			source := start(t, 3).write(log)
			for _, c := range tt.copiers {
				log = c(log)
			}
			if tt.targetPartitions == 0 {
				tt.targetPartitions = 3
			}
			r, next, acceptable := expectCauses(t, options(source, start(t, tt.targetPartitions).write(log)), tt.causes)
			if acceptable != (tt.then != refused) || r.Lags() != (tt.name == "lag") {
				t.Fatalf("acceptable is %t and Lags is %t: %+v", acceptable, r.Lags(), r)
			}
			if limits := fmt.Sprint(r.Limits()); strings.Contains(tt.causes, "other-partitioner") && strings.Contains(limits, "another producer") {
				t.Errorf("the copies are called another producer's records: %s", limits)
			}
			if acceptable {
				run(t, withSince(t, r, next), tt.then)
			}
		})
	}
}

func TestAnotherPartitionerIsACauseAmongIgnoredTimestamps(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := spread(orders(0, 120), 3)
		o := options(start(t, 3).write(log), start(t, 3).write(upTo(60, sticky(1))(upTo(60, restamp)(log))))
		o.Ignore = compare.IgnoreTimestamp
		_, next, _ := expectCauses(t, o, "other-partitioner")
		run(t, next, compare.Proven)
	})
}

func TestAShorterRetentionIsACause(t *testing.T) {
	t.Parallel()
	log := spread(orders(0, 1800), 2)
	for want, copied := range map[string][]kgo.Record{"shorter-retention": log, "other-partitioner shorter-retention": sticky(2)(log)} {
		inBubble(t, want, func(t *testing.T) {
			target := start(t, 2).write(copied)
			target.expire(500)
			r, next, _ := expectCauses(t, options(start(t, 2).write(log), target), want)
			next = withSince(t, r, next)
			if r := run(t, next, compare.Proven); r.Copied < 750 {
				t.Errorf("%d records since %s, want about 800", r.Copied, next.Since)
			}
		})
	}
}

func TestAnotherPartitionerDoesNotHideTheLostStartOfOnePartition(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := spread(orders(0, 3000), 3)
		copied := byKey(3)(slices.DeleteFunc(slices.Clone(log), func(r kgo.Record) bool { return r.Partition == 0 && r.Timestamp.Before(at(300)) }))
		_, next, _ := expectCauses(t, options(start(t, 3).write(log), start(t, 3).write(copied)), "other-partitioner")
		if r := run(t, next, compare.Failed); r.Missing != 100 {
			t.Errorf("%d records are missing, want 100", r.Missing)
		}
	})
}

func TestAGapAtSinceIsNoLateStart(t *testing.T) {
	bubble(t, func(t *testing.T) {
		o := options(start(t, 1).write(orders(0, 200)), start(t, 1).write(orders(0, 50), orders(150, 200)))
		o.Since = at(50)
		expectCauses(t, o, "")
	})
}

func TestRecordsThatOnlyTheTargetHasCompactedAreNoLateStart(t *testing.T) {
	bubble(t, func(t *testing.T) {
		expectCauses(t, options(start(t, 1).write(orders(0, 200)), start(t, 1, "cleanup.policy=compact").write(orders(193, 200))), "")
	})
}

// writeTo creates another topic with one partition.
func (c *cluster) writeTo(topic string, log []kgo.Record) {
	c.t.Helper()
	_, err := c.admin.CreateTopic(c.t.Context(), 1, 1, nil, topic)
	check(c.t, err)
	for _, r := range log {
		r.Topic = topic
		check(c.t, c.client.ProduceSync(c.t.Context(), &r).FirstErr())
	}
}

func TestAForgottenPrefixIsACause(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 20)), start(t, 1).write(orders(-20, 0))
		target.writeTo("east.orders", orders(100, 110))
		o := options(source, target)
		expectCauses(t, o, "")
		target.writeTo("source.orders", addVia(orders(0, 20)))
		for _, o.Topics["orders"] = range []string{"orders", "absent"} {
			_, next, _ := expectCauses(t, o, "other-topic added-header:via")
			run(t, next, compare.Proven)
		}
	})
}

// abort writes records in a transaction that is aborted.
func (c *cluster) abort(log []kgo.Record) *cluster {
	c.t.Helper()
	client, err := kgo.NewClient(append(slices.Clone(c.options), kgo.TransactionalID("aborter"), kgo.DefaultProduceTopic("orders"))...)
	check(c.t, err)
	defer client.Close()
	check(c.t, client.BeginTransaction())
	for _, r := range log {
		check(c.t, client.ProduceSync(c.t.Context(), &r).FirstErr())
	}
	check(c.t, client.EndTransaction(c.t.Context(), kgo.TryAbort))
	return c
}

func TestAbortedRecordsAreACauseOnlyIfTheyMakeTheDifference(t *testing.T) {
	t.Parallel()
	const compact = "cleanup.policy=compact"
	for name, after := range map[string]int{"at the end": 0, "before other keys": 2} {
		inBubble(t, "copied to a compacted topic "+name, func(t *testing.T) {
			source := start(t, 1, compact).write(orders(0, 20)).abort(orders(20, 23)).write(orders(23, 23+after))
			_, next, _ := expectCauses(t, options(source, start(t, 1, compact).write(orders(0, 23+after))), "aborted-copied")
			run(t, next, compare.Proven)
		})
	}
	inBubble(t, "left out", func(t *testing.T) {
		o := options(start(t, 1).write(orders(0, 20)).abort(orders(20, 23)).write(orders(23, 30)), start(t, 1).write(orders(0, 20), orders(23, 30)))
		o.ReadUncommitted = true
		_, next, _ := expectCauses(t, o, "aborted-skipped")
		run(t, next, compare.Proven)
	})
	inBubble(t, "copied before a loss", func(t *testing.T) {
		source := start(t, 1).write(orders(0, 20)).abort(orders(20, 23)).write(orders(23, 40))
		expectCauses(t, options(source, start(t, 1).write(orders(0, 30), orders(31, 40))), "")
	})
}

func TestACopyThatPlainlyDiffersIsNotAwaited(t *testing.T) {
	t.Parallel()
	for name, ignore := range map[string]compare.Ignore{"in order": 0, "in any order": compare.IgnorePartition} {
		inBubble(t, name, func(t *testing.T) {
			log := spread(orders(0, 120), 3)
			o := options(start(t, 3).write(log), start(t, 3).write(sticky(3)(restamp(dropHeaders(dropKeys(log))))))
			o.Ignore, o.Wait = ignore, time.Hour
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			if r, err := compare.Run(ctx, o); r == nil || len(r.Causes) == 0 {
				t.Errorf("the report is %+v and the error is %v, want causes", r, err)
			}
		})
	}
}

func TestAnOptionForOneTopicDoesNotHideTheDamageOfAnother(t *testing.T) {
	t.Parallel()
	for _, c := range []compare.Cause{{Kind: compare.CauseDroppedHeaders, Topic: "a"}, {Kind: compare.CauseAddedHeader, Topic: "a", Header: "id"}} {
		r := compare.Report{Causes: []compare.Cause{c, {Kind: compare.CauseBase64Headers, Topic: "b"}}}
		if next, ok := r.Accepting(compare.Options{}); ok || next.Ignore != 0 || len(next.IgnoredHeaders) > 0 {
			t.Errorf("%s: the options %+v accept damaged headers", c.Kind, next)
		}
	}
	r := compare.Report{Causes: []compare.Cause{{Kind: compare.CauseDroppedKeys, Topic: "a"}, {Kind: compare.CauseOlderCopies, Topic: "b"}}}
	if next, ok := r.Accepting(compare.Options{}); ok {
		t.Errorf("the options %+v accept the older copies of b", next)
	}
}
