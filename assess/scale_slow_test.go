//go:build slow

package assess_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/assess"
)

func TestAFilterIsFoundAmong5000Partitions(t *testing.T) {
	t.Parallel()
	const partitions = 5000
	s := newStage(t)
	s.topic("orders", partitions)
	s.run(s.records("orders", partitions, 10*partitions), func(i int, r *kgo.Record) bool {
		r.Key, r.Partition = nil, int32(i/7%partitions)
		return true
	})
	began := time.Now()
	r := s.expect(assess.Ready)
	t.Logf("compared %d records in %s", r.Topics[0].Compared, time.Since(began))
	s.run(s.records("orders", partitions, 5*partitions), func(i int, _ *kgo.Record) bool { return i%97 != 0 })
	s.expect(assess.CannotBeReplaced, "filters records")
}

// Flink's metrics are seconds old, so a busy job has copied far more than a sample holds.
func TestABusyTopicIsSuspectedOnlyOfARealOtherProducer(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 3)
	s.run(s.records("orders", 3, 150_000), exact)
	s.source.write(s.records("orders", 3, 30_000)...)
	for partition := range int32(3) {
		s.flink.hasRead("orders", partition, 2000)
	}
	if notes := s.expect(assess.Ready).Notes; len(notes) > 0 {
		t.Errorf("got %q, want no note", notes)
	}
	s.target.write(s.records("orders", 3, 4)...)
	s.expect(assess.NeedsDecision, "4 recent records are not on the source")
}
