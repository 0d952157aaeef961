package preflight_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// setPosition sets the old job's position in orders-0.
func (l *lab) setPosition(c int64) {
	l.question.Positions = slices.Clone(l.question.Positions)
	l.question.Positions[0] = at("orders", 0, c)
}

// enableDeliverySearch makes the old job deliver the records before the positions of a healthy lab, and
// enables the search for them within the bounds.
func (l *lab) enableDeliverySearch(b preflight.DeliveryBounds) {
	if l.probe.Delivery == nil {
		l.deliver("orders", 0, 0, 5)
		l.deliver("orders", 1, 0, 10)
	}
	l.probe.Delivery = delivery.New(l.from.Opts(), l.to.Opts(), b)
}

func keyed(r *kgo.Record) { r.Key = append([]byte("key of "), r.Value...) }

func boundaryBreakages() map[string]breakage {
	all := map[string]breakage{
		"boundary/not-looked-at": func(l *lab) func() {
			return func() { l.enableDeliverySearch(preflight.DeliveryBounds{}) }
		},
		// This finding appears when all is well, and disappears when there is no record before C.
		"boundary/delivered-evidence": func(l *lab) func() {
			return func() {
				for i, p := range l.question.Positions {
					l.question.Positions[i] = at(p.Topic, p.Partition, 0)
				}
			}
		},
		"boundary/not-delivered": func(l *lab) func() {
			l.setPosition(7)
			return func() { l.deliver("orders", 0, 5, 7) }
		},
		"boundary/delivered-beyond": func(l *lab) func() {
			l.deliver("orders", 0, 5, 6)
			return func() { l.setPosition(6) }
		},
		"boundary/unproven": func(l *lab) func() {
			l.enableDeliverySearch(preflight.DeliveryBounds{Bytes: 1})
			return func() { l.enableDeliverySearch(preflight.DeliveryBounds{}) }
		},
		"boundary/cannot-tell": func(l *lab) func() {
			var o kadm.Offsets
			o.AddOffset("orders", 0, 5, -1)
			_, err := kadm.NewClient(l.from).DeleteRecords(l.t.Context(), o)
			l.must(err)
			return func() {
				l.deliver("orders", 0, 5, 6)
				l.setPosition(6)
			}
		},
		"boundary/content-changed": func(l *lab) func() {
			l.produce("orders", 0, 2, keyed)
			l.setPosition(12)
			l.deliver("orders", 0, 5, 10)
			l.deliver("orders", 0, 10, 12, func(r *kgo.Record) { r.Value = append([]byte("enriched "), r.Value...) })
			return func() { l.deliver("orders", 0, 10, 12) }
		},
		"boundary/re-encoded": func(l *lab) func() {
			l.produce("orders", 0, 2, func(r *kgo.Record) { r.Value = fmt.Appendf(nil, `{"id": %q}`, r.Value) })
			l.setPosition(12)
			l.deliver("orders", 0, 5, 10)
			l.deliver("orders", 0, 10, 12, func(r *kgo.Record) { r.Value = append([]byte(" "), r.Value...) })
			return func() {
				l.produce("orders", 0, 5, keyed)
				l.deliver("orders", 0, 12, 17)
				l.setPosition(17)
			}
		},
		"boundary/not-carried": func(l *lab) func() {
			l.produce("orders", 0, 5, keyed)
			l.setPosition(15)
			l.deliver("orders", 0, 5, 10)
			withoutKey := func(r *kgo.Record) { r.Key = nil }
			l.deliver("orders", 0, 10, 15, withoutKey)
			return func() { l.deliver("orders", 0, 10, 15) }
		},
		"boundary/key-order": func(l *lab) func() {
			l.produce("orders", 0, 2, keyed)
			l.setPosition(12)
			l.deliver("orders", 0, 5, 10)
			l.deliver("orders", 0, 10, 12, func(r *kgo.Record) { r.Partition = 1 })
			return func() { l.deliver("orders", 0, 10, 12) }
		},
	}
	for id, broken := range all {
		if id != "boundary/not-looked-at" {
			all[id] = func(l *lab) func() {
				l.enableDeliverySearch(preflight.DeliveryBounds{})
				return broken(l)
			}
		}
	}
	return all
}

// A sink without a delivery guarantee may lag behind the positions, unless the search shows
// that it does not.
func TestASinkWithoutAGuaranteeIsAnsweredByWhatWasFound(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.question.Attestations.SinkGuarantee = attest(offsetmap.SinkNone)
	l.want(l.judge(), "block attest/sink-none")
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	r := l.judge()
	l.want(r, "warn attest/sink-none")
	if len(r.Rows) != 3 || len(found(r, "attest/sink-none")) != 1 || !strings.Contains(found(r, "attest/sink-none")[0].Detail, "were found on the target") {
		t.Errorf("%d rows, %v", len(r.Rows), r.Findings)
	}

	// A waived missing record still counts as not found.
	l.setPosition(7)
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "boundary/not-delivered", Scope: "orders-0:2", By: "ann", Reason: "deleted on purpose"}}
	l.want(l.judge(), "block attest/sink-none", "warn boundary/not-delivered orders-0:2")
}

func TestDuplicatesAreComparedWithMaxDuplicates(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	l.setPosition(3)
	l.produce("payments", 0, 80)
	l.deliver("payments", 0, 0, 1)
	l.want(l.judge(), "block boundary/delivered-beyond orders-0:2", "block boundary/delivered-beyond payments-0:1")
	l.question.Attestations.MaxDuplicates = attest[int64](2)
	l.want(l.judge(), "block boundary/delivered-beyond orders-0:2", "block boundary/delivered-beyond payments-0:1")
	l.question.Attestations.MaxDuplicates = attest[int64](3)
	l.want(l.judge(), "warn boundary/delivered-beyond orders-0:2", "warn boundary/delivered-beyond payments-0:1")

	// The target may have more duplicates than the search limits allow to count.
	l.enableDeliverySearch(preflight.DeliveryBounds{Records: 200})
	l.question.Attestations.MaxDuplicates = attest[int64](81)
	l.deliver("payments", 0, 1, 64)
	l.want(l.judge(), "warn boundary/delivered-beyond orders-0:2", "block boundary/delivered-beyond payments-0:64")
	// The upper bound is what the source has: 80 in payments-0, plus the 2 in orders-0.
	l.question.Attestations.MaxDuplicates = attest[int64](82)
	l.want(l.judge(), "warn boundary/delivered-beyond orders-0:2", "warn boundary/delivered-beyond payments-0:64")
}

// reading is a reader that returns preset results.
type reading struct {
	found map[offsetmap.TopicPartition]preflight.Delivery
	err   error
}

func (r reading) Deliveries(context.Context, preflight.DeliveryRequest) (map[offsetmap.TopicPartition]preflight.Delivery, error) {
	return r.found, r.err
}

// A custom reader may omit what it could not find.
func TestWhatAReaderDoesNotSayIsUnproven(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Delivery = reading{err: errors.New("the bucket is gone")}
	l.want(l.judge(), "block boundary/unproven")
	l.probe.Delivery = reading{found: map[offsetmap.TopicPartition]preflight.Delivery{
		tp("orders", 0): {Outcome: preflight.Delivered, Looked: 5}, tp("orders", 1): {Outcome: "probably"},
	}}
	l.want(l.judge(), "block boundary/unproven orders", "block boundary/unproven payments")
}

// The rules reject a position beyond the log end, so the target is not searched for it.
func TestAPositionBeyondTheLogIsOneFinding(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	l.setPosition(99)
	l.want(l.judge(), "block source/offset-beyond-end orders-0")
}

// The copies are searched for under the topic's target name.
func TestCopiesAreSearchedForUnderTheTargetsName(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	l.probe.Delivery = names{t, l.probe.Delivery}
	l.create(l.target, "source.orders", 2)
	l.create(l.target, "source.payments", 1)
	l.set("replication.policy.class", "org.apache.kafka.connect.mirror.DefaultReplicationPolicy")
	if got := found(l.whole(), "boundary/not-delivered"); len(got) != 1 || got[0].Scope != "orders:10" {
		t.Errorf("got %v", got)
	}
}

type names struct {
	t *testing.T
	preflight.DeliveryReader
}

func (n names) Deliveries(ctx context.Context, req preflight.DeliveryRequest) (map[offsetmap.TopicPartition]preflight.Delivery, error) {
	if got := req.TargetTopic("orders"); got != "source.orders" {
		n.t.Errorf("looked for in %s", got)
	}
	return n.DeliveryReader.Deliveries(ctx, req)
}

// The approver of a plan can see how much evidence it is based on.
func TestRecordsFoundAroundTheCutoverOffsetAreCounted(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	said := func(found map[offsetmap.TopicPartition]preflight.Delivery) (preflight.Report, string) {
		l.probe.Delivery = reading{found: found}
		r := l.whole()
		var text []string
		for _, f := range r.Findings {
			if strings.HasPrefix(f.Check, "boundary/") {
				text = append(text, f.Check+" "+f.Scope+" "+f.Detail)
			}
		}
		return r, strings.Join(text, "\n")
	}
	r, got := said(map[offsetmap.TopicPartition]preflight.Delivery{
		tp("orders", 0):   {Outcome: preflight.Delivered, Looked: 5, Keyed: 3},
		tp("orders", 1):   {Outcome: preflight.Delivered, Looked: 4, Keyed: 4},
		tp("payments", 0): {Outcome: preflight.NothingBefore, Looked: 2},
	})
	if want := "boundary/delivered-evidence  in 2 of 3 partitions, the last records before the cutover offset (9 in total) were found on the target; 1 partition has no record before that offset"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if saw := result(t, r, "boundary/key-order").Saw; !slices.Equal(saw, []string{"orders: 7 records with a key", "payments: 0 records with a key"}) {
		t.Errorf("saw %q", saw)
	}

	missing := func(reason string) map[offsetmap.TopicPartition]preflight.Delivery {
		return map[offsetmap.TopicPartition]preflight.Delivery{
			tp("orders", 0):   {Outcome: preflight.NotDelivered, Looked: 5, Missing: 2, Reason: reason},
			tp("orders", 1):   {Outcome: preflight.NothingBefore},
			tp("payments", 0): {Outcome: preflight.NothingBefore},
		}
	}
	for reason, want := range map[string]string{
		"":            "boundary/not-delivered orders-0:2 of the last 5 records before the cutover offset in orders-0, 2 are not on the target",
		"one aborted": "boundary/not-delivered orders-0:2 of the last 5 records before the cutover offset in orders-0, 2 are not on the target: one aborted",
	} {
		if _, got := said(missing(reason)); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// A search that covered no partition proves nothing.
func TestASinkWithoutAGuaranteeIsNotAnsweredByNothing(t *testing.T) {
	t.Parallel()
	q := question()
	q.Attestations.SinkGuarantee = attest(offsetmap.SinkNone)
	r := preflight.Judge(preflight.Facts{Surroundings: &preflight.Surroundings{
		Delivery: offsetmap.Known(map[offsetmap.TopicPartition]preflight.Delivery{}),
	}}, q)
	if got := found(r, "attest/sink-none"); len(got) != 1 || got[0].Severity != offsetmap.Block {
		t.Errorf("got %v", got)
	}
}

// A read_committed job cannot be beyond the last stable offset. Another check reports that,
// and there is nothing to search for.
func TestAnImpossiblePositionIsNotSearchedFor(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Delivery = reading{found: map[offsetmap.TopicPartition]preflight.Delivery{}}
	facts := l.observe()
	rg := facts.Ranges[tp("orders", 0)]
	for _, c := range []struct {
		isolation offsetmap.Isolation
		stable    int64
		want      []string
	}{
		{offsetmap.ReadUncommitted, 4, []string{"orders-0", "orders-1", "payments-0"}},
		{offsetmap.ReadCommitted, 4, []string{"orders-1", "payments-0"}},
		{offsetmap.ReadCommitted, 5, []string{"orders-0", "orders-1", "payments-0"}},
	} {
		rg.Stable = next(c.stable)
		facts.Ranges[tp("orders", 0)] = rg
		q := l.question
		q.Attestations.Isolation = attest(c.isolation)
		var got []string
		for _, f := range found(preflight.Judge(facts, q), "boundary/unproven") {
			got = append(got, regexp.MustCompile(`\w+-\d`).FindAllString(f.Detail, -1)...)
		}
		if slices.Sort(got); !slices.Equal(slices.Compact(got), c.want) {
			t.Errorf("%s, stable up to %d: %q, want %q", c.isolation, c.stable, got, c.want)
		}
	}
}

// recordingReader records the requests to a reader.
type recordingReader struct {
	reading
	request *preflight.DeliveryRequest
}

func (a recordingReader) Deliveries(ctx context.Context, r preflight.DeliveryRequest) (map[offsetmap.TopicPartition]preflight.Delivery, error) {
	*a.request = r
	return a.reading.Deliveries(ctx, r)
}

// If a topic's cleanup.policy is unknown, compaction may have removed records.
func TestTheReaderIsToldWhereCompactionMayHaveTakenRecords(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	var request preflight.DeliveryRequest
	l.probe.Delivery = recordingReader{reading{err: errors.New("not now")}, &request}
	l.alter(l.probe.Target, "orders", "cleanup.policy", "compact,delete")
	l.alter(l.probe.Source, "payments", "cleanup.policy", "compact")
	l.observe()
	for topic, want := range map[string][2]bool{"orders": {true, false}, "payments": {false, true}, "unknown": {true, true}} {
		if got := [2]bool{request.MayBeCompacted(topic), request.SourceMayBeCompacted(topic)}; got != want {
			t.Errorf("%s: on the target and on the source %v, want %v", topic, got, want)
		}
	}
}

// A check's observations are listed up to a limit, and the rest are counted.
func TestOfMuchThatWasSeenTheRestIsCounted(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		n, listed int
		last      string
	}{{20, 20, "20"}, {21, 21, "and 1 more"}, {33, 21, "and 13 more"}} {
		own := preflight.Check{
			ID: "own/seen", Title: "It is seen", Severity: offsetmap.Info, Acceptable: offsetmap.Never,
			Judge: func(_ *preflight.Case, r *preflight.Reporter) {
				for i := range c.n {
					r.Saw("", "%d", i+1)
					if i < 20 { // a repeat of a listed observation is recognized
						r.Saw("", "%d", i+1)
					}
				}
			},
		}
		saw := result(t, preflight.Judge(preflight.Facts{}, question(), own), "own/seen").Saw
		if len(saw) != c.listed || saw[len(saw)-1] != c.last {
			t.Errorf("of %d it lists %q", c.n, saw)
		}
	}
}
