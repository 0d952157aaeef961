package delivery

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/flinkmm2/flinkmm2/internal/sample"
)

// letter returns a record that may repeat. Each letter has its own timestamp.
func letter(i int, partition int32) *sample.Record {
	content := sample.Content{Value: uint64(1 + i), Key: uint64(100 + i), Time: int64(1000 + i)}
	return &sample.Record{Content: content, Partition: partition, Size: 1}
}

// A log made of few letters has equal records everywhere. Small logs are fully known, so
// simple counting gives the expected result.
func TestAnyFewLettersAreJudgedAsCountingDoes(t *testing.T) {
	t.Parallel()
	const letters, samples = 4, 3
	rapid.Check(t, func(t *rapid.T) {
		logOf := rapid.SliceOfN(rapid.IntRange(0, letters-1), 0, 8)
		s := &search{
			topicCheck:  &topicCheck{pass: &pass{Session: &Session{}, samples: samples}},
			targetTopic: &topic{}, ranges: []*searchRange{{since: 0}},
		}
		before, after, have := map[int]int{}, map[int]int{}, map[int]int{}
		last := map[int32][]int{}
		for n := range int32(rapid.IntRange(1, 3).Draw(t, "partitions")) {
			log := logOf.Draw(t, fmt.Sprintf("source %d", n))
			c := rapid.IntRange(0, len(log)).Draw(t, fmt.Sprintf("C of %d", n))
			p := &partition{Topic: "t", Partition: n, c: int64(c), complete: true}
			for i, l := range log {
				switch one := letter(l, n); {
				case i >= c:
					after[l]++
					p.after = append(p.after, one)
				case i >= c-samples:
					last[n] = append(last[n], l)
					p.before = append(p.before, one)
					fallthrough
				default:
					before[l]++
					p.history = append(p.history, one)
				}
			}
			if c == 0 {
				p.withoutSamples.Outcome = NothingBefore
			}
			s.parts, s.sought = append(s.parts, p), append(s.sought, p)
		}
		for _, l := range logOf.Draw(t, "target") {
			have[l]++
			s.hits = append(s.hits, letter(l, -1))
		}
		s.match()

		var beyond, wantBeyond int64
		for _, p := range s.parts {
			d := s.judge(p)
			beyond += d.Beyond
			want := Delivered
			if len(p.before) == 0 {
				want = NothingBefore
			}
			for _, l := range last[p.Partition] {
				if have[l] < before[l] {
					want = NotDelivered
				}
			}
			if d.Outcome != want {
				t.Errorf("%s: %s (%s), want %s", p.TopicPartition, d.Outcome, d.Reason, want)
			}
		}
		for l, n := range after {
			wantBeyond += int64(min(max(have[l]-before[l], 0), n))
		}
		if beyond != wantBeyond {
			t.Errorf("%d are beyond, want %d", beyond, wantBeyond)
		}
	})
}

// Every timestamp is at or after the start of the place where its copy is searched for. It
// is also at least the allowed clock skew after the first place that must be read.
func TestEveryTimeHasItsPlace(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		times := rapid.SliceOfN(rapid.Int64Range(0, 90*24*3600*1000), 1, 300).Draw(t, "times")
		s := &search{ranges: rangesFor(slices.Clone(times))}
		var all []int64
		for i, r := range s.ranges {
			since := r.since
			all = append(all, since)
			if i > 0 && since <= all[i-1] || since < 0 {
				t.Fatalf("the places begin at %v", all)
			}
		}
		if len(all) > 2*maxRanges+2 {
			t.Errorf("%d places", len(all))
		}
		for _, at := range times {
			if home := s.ranges[s.homeOf(at)].since; home > at {
				t.Errorf("%d is looked for from %d on", at, home)
			}
			if from := s.ranges[s.earliestFor(at)].since; from > max(at-clockSkew, 0) {
				t.Errorf("%d is missing when all from %d on was read", at, from)
			}
		}
	})
}
