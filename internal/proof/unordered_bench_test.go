package proof

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// BenchmarkUnordered stores and matches a million records and their copies, in 12 partitions.
func BenchmarkUnordered(b *testing.B) {
	const partitions, each = 12, 1_000_000 / 12
	d, logs := NewDigester(Ignore{}), make([][]Print, partitions)
	for p := range logs {
		for offset := range int64(each) {
			value := binary.AppendVarint([]byte{byte(p)}, offset)
			logs[p] = append(logs[p], d.printOf(&kafkaread.Record{Offset: offset, Key: value, Value: value}, Kept))
		}
	}
	spans := spansOf("t", slices.Repeat([]int64{each}, partitions)...)
	for b.Loop() {
		u := newUnordered(Options{})
		u.addGroup(Group{Source: spans, Target: spans})
		for _, l := range u.logs {
			u.setRange(l, logRange(0, each))
			u.take(l, fetched{prints: logs[l.Partition], next: each})
		}
		if err := u.judge(b.Context()); err != nil || u.report().Outcome != Proven {
			b.Fatalf("error %v, want proven: %+v", err, u.report().Total)
		}
		u.entries.close()
	}
}
