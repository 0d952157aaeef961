package cutover

import (
	"testing"
	"time"
)

// Env counts as the scenarios do: missing, duplicated and unexpected records.
func TestEnvCounts(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	stage.Patience = time.Second
	w, ctx := Open(t, stage), t.Context()
	topic := w.w.topic("face")
	tp := topicPartition{Topic: topic}
	if err := w.Create(ctx, 1, topic); err != nil {
		t.Fatal(err)
	}
	if err := w.Copied(ctx, tp, 10, 4); err != nil {
		t.Fatal(err)
	}
	before, err := w.Ends(ctx, topic)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []Span{{4, 6}, {5, 7}, {8, 11}} { // 5 is duplicated, 7 is missing, 10 is unexpected
		if err := w.Deliver(ctx, tp, s.From, s.To); err != nil {
			t.Fatal(err)
		}
	}
	all, err := w.Tally(ctx, before, map[topicPartition]Span{tp: {4, 10}})
	if err != nil {
		t.Fatal(err)
	}
	got := all[tp]
	if got.First != "4" || got.Missing != 1 || got.Repeated != 1 || got.Unexpected == nil || len(got.Copied) != 7 {
		t.Errorf("%+v", got)
	}
}
