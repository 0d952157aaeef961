package delivery_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/preflight"
)

func asJSON(rs []*kgo.Record) []*kgo.Record {
	return changed(rs, func(r *kgo.Record) { r.Value = fmt.Appendf(nil, `{"id": %q, "price": 1.50}`, r.Value) })
}

func reencode(r *kgo.Record) {
	r.Value = fmt.Appendf(nil, `{"price":1.5,"note":null,"id":%q}`, r.Value)
}

// bySQL returns what Flink SQL's json format writes for the records of asJSON.
func bySQL(rs []*kgo.Record) []*kgo.Record {
	return changed(rs, func(r *kgo.Record) {
		reencode(r)
		r.Key, r.Headers, r.Timestamp = nil, nil, r.Timestamp.Add(time.Second)
	})
}

func TestReencodedValuesAreComparedAsJSON(t *testing.T) {
	t.Parallel()
	all := records(0, 0, 200)
	for name, tt := range map[string]struct {
		target          []*kgo.Record
		c               int64
		outcome         preflight.DeliveryOutcome
		missing, beyond int64
		reencoded       bool
	}{
		"all":                           {bySQL(all[:30]), 30, preflight.Delivered, 0, 0, true},
		"one is lost":                   {bySQL(slices.Concat(all[:27], all[28:30])), 30, preflight.NotDelivered, 1, 0, true},
		"duplicates":                    {bySQL(all[:130]), 30, preflight.Delivered, 0, 100, true},
		"duplicates of the first":       {changed(all[:3], reencode), 0, preflight.NothingBefore, 0, 3, true},
		"duplicates after a rollback":   {slices.Concat(asJSON(all[:30]), changed(all[30:33], reencode)), 30, preflight.Delivered, 0, 3, true},
		"exact copies":                  {asJSON(all[:30]), 30, preflight.Delivered, 0, 0, false},
		"exact copies, and one is lost": {asJSON(all[:29]), 30, preflight.NotDelivered, 1, 0, false},
		"a member is dropped": {
			changed(all[:30], func(r *kgo.Record) { r.Value = fmt.Appendf(nil, `{"id":%q}`, r.Value) }), 30, preflight.ContentChanged, 5, 0, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := newTestEnv(t, 1)
			env.source.write(asJSON(all)...)
			env.target.write(tt.target...)
			if got := env.one(tt.c); got.Outcome != tt.outcome || got.Missing != tt.missing || got.Beyond != tt.beyond || got.Reencoded != tt.reencoded {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestTheLastRecordsOfAReencodingJobAreLost(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 2)
	env.source.write(asJSON(append(records(0, 0, 30), records(1, 0, 30)...))...)
	env.target.write(bySQL(append(records(0, 0, 30), records(1, 0, 20)...))...)
	got := env.check(at(t, 0, 30), at(t, 1, 30))
	if got[tp(0)].Outcome != preflight.Delivered || got[tp(1)].Outcome != preflight.NotDelivered || got[tp(1)].Missing != 5 {
		t.Errorf("got %+v", got)
	}
}

func TestAJobThatKeepsHeadersInAMapIsReportedAndLosesNoRecord(t *testing.T) {
	t.Parallel()
	a, b := kgo.RecordHeader{Key: "a"}, kgo.RecordHeader{Key: "b"}
	all := records(0, 0, 30)
	source := changed(asJSON(all), func(r *kgo.Record) { r.Headers = []kgo.RecordHeader{b, a} })
	source[28].Headers = []kgo.RecordHeader{b, a, a} // a map has each name once
	env := newTestEnv(t, 1)
	env.source.write(source...)
	env.target.write(changed(all, func(r *kgo.Record) {
		reencode(r)
		r.Headers = []kgo.RecordHeader{a, b}
	})...)
	if got := env.one(30); got.Outcome != preflight.Delivered || !slices.Equal(got.NotCarried, []string{"headers"}) {
		t.Errorf("got %+v, want delivered without the headers", got)
	}
}
