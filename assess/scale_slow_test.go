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
