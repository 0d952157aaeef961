package proof

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// partitionWithoutReaders is a partition without readers.
func partitionWithoutReaders(t *testing.T, next, end int64) *partition {
	t.Helper()
	tp := offsetmap.TopicPartition{Topic: "orders"}
	o := &Options{Partitions: []Partition{{Source: tp, Target: tp, Next: at(t, next), End: at(t, end), TargetEnd: at(t, targetFrom)}}}
	o.setDefaults()
	p := newPartition(o.Partitions[0], o, Topic{}, Topic{})
	p.hold, p.release = func(sideID) {}, func(sideID) {}
	p.source.position, p.target.position = next, targetFrom
	return p
}

func fetch(w string, from, logStart int64) fetched {
	return fetched{prints: word(w, from), next: from + int64(len(w)), logStart: logStart}
}

func TestWhatALogMustHoldToBeRead(t *testing.T) {
	const c, end, recorded = 100, 110, targetFrom
	for _, tt := range []struct {
		name           string
		source, target bounds
		fatal          sideID
		fails          bool
		from, to       int64 // where the two sides are read from
		expired        int64
	}{
		{"as planned", logRange(0, 120), logRange(0, recorded), 0, false, 90, recorded, 0},
		{"with ends just there", logRange(0, end), logRange(0, recorded), 0, false, 90, recorded, 0},
		{"the source ends below the fixed end", logRange(0, end-1), logRange(0, recorded), sourceSide, true, 90, recorded, 0},
		{"the target ends below the recorded end", logRange(0, 120), logRange(0, recorded-1), targetSide, true, 90, recorded, 0},
		{"the source starts in what was only to be looked back at", logRange(95, 120), logRange(0, recorded), 0, false, 95, recorded, 0},
		{"the source starts at C", logRange(c, 120), logRange(0, recorded), 0, false, c, recorded, 0},
		{"the source starts above C", logRange(103, 120), logRange(0, recorded), 0, false, 103, recorded, 3},
		{"the source starts above the fixed end", logRange(115, 120), logRange(0, recorded), 0, false, 115, recorded, 10},
		{"the target starts above the recorded end", logRange(0, 120), logRange(recorded+3, recorded+9), 0, false, 90, recorded + 3, 0},
		{"nothing was measured", unmeasured, unmeasured, 0, false, 90, recorded, 0},
		{"the source was not measured", unmeasured, logRange(0, recorded), 0, false, 90, recorded, 0},
		{"the target was not measured", logRange(0, 120), unmeasured, 0, false, 90, recorded, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := partitionWithoutReaders(t, c, end)
			p.source.position, p.target.position = -1, -1
			p.begin(tt.source, tt.target, 10)
			for _, w := range []sideID{sourceSide, targetSide} {
				if got := p.side(w).fatal != nil; got != (tt.fails && w == tt.fatal) {
					t.Errorf("%s: %v", w, p.side(w).fatal)
				}
			}
			if p.source.position != tt.from || p.target.position != tt.to || p.expired != tt.expired {
				t.Errorf("read from %d and %d, %d expired; want %d and %d, %d", p.source.position, p.target.position, p.expired, tt.from, tt.to, tt.expired)
			}
		})
	}
	t.Run("nothing to copy, and nothing was measured", func(t *testing.T) {
		p := partitionWithoutReaders(t, c, c)
		if p.begin(unmeasured, unmeasured, 0); !p.ended {
			t.Error("no record will come that says so")
		}
	})
	t.Run("C above the log end", func(t *testing.T) {
		p := partitionWithoutReaders(t, c, 50)
		if p.begin(logRange(0, c-1), logRange(0, recorded), 0); p.source.fatal == nil {
			t.Error("C is not of this log")
		}
	})
	t.Run("a target that starts above the recorded end lost records", func(t *testing.T) {
		p := partitionWithoutReaders(t, c, end)
		p.begin(logRange(0, 120), logRange(recorded+3, recorded+9), 0)
		p.take(sourceSide, fetch("ABCD......", c, 0))
		p.take(targetSide, fetch("D", recorded+3, 0))
		if got := p.cmp.Result().Counts; got.Unprovable != 3 || got.Missing != 0 {
			t.Errorf("%+v", got)
		}
	})
}

func TestTheTargetIsHeldBackUntilTheSourceIsRead(t *testing.T) {
	p := partitionWithoutReaders(t, sourceFrom, sourceFrom+4)
	var calls []string
	p.limit = 2
	p.hold = func(w sideID) { calls = append(calls, "hold "+w.String()) }
	p.release = func(w sideID) { calls = append(calls, "release "+w.String()) }
	p.take(targetSide, fetch("AB", targetFrom, 0))
	if len(calls) != 0 {
		t.Fatalf("%v: as many as the limit may wait", calls)
	}
	p.take(targetSide, fetch("C", targetFrom+2, 0))
	p.take(targetSide, fetch("D", targetFrom+3, 0))
	if d := cmp.Diff([]string{"hold target"}, calls); d != "" {
		t.Fatalf("(-want +got):\n%s", d)
	}
	p.take(sourceSide, fetch("A", sourceFrom, 0))
	p.take(sourceSide, fetch("B", sourceFrom+1, 0))
	if len(calls) != 1 {
		t.Fatalf("%v: two still wait", calls)
	}
	p.take(sourceSide, fetch("CD", sourceFrom+2, 0))
	if d := cmp.Diff([]string{"hold target", "release target"}, calls); d != "" {
		t.Fatalf("(-want +got):\n%s", d)
	}
}

func TestWhatWaitsForNoSourceRecordIsReleasedWhenItIsSettled(t *testing.T) {
	p := partitionWithoutReaders(t, sourceFrom, sourceFrom+1)
	released := false
	p.limit = 2
	p.release = func(sideID) { released = true }
	p.take(targetSide, fetch("0123", targetFrom, 0))
	p.take(sourceSide, fetch("A", sourceFrom, 0))
	if released {
		t.Fatal("released before it was settled")
	}
	p.evaluate(logRange(0, targetFrom+4), logRange(0, sourceFrom+1))
	if !released {
		t.Error("held for ever")
	}
}

func logRange(start, end int64) bounds {
	return bounds{start: start, stable: end, end: end, readable: end}
}

func TestALogThatRestartsAtALowerOffsetMakesAPartitionUnread(t *testing.T) {
	for _, w := range []sideID{sourceSide, targetSide} {
		p := partitionWithoutReaders(t, sourceFrom, sourceFrom+9)
		from := p.side(w).position
		p.take(w, fetch("ABC", from, 0))
		p.take(w, fetch("C", from+2, 0))
		if !p.evaluate(unmeasured, unmeasured) || p.report.Outcome != PartitionUnread || !strings.Contains(p.report.Reason, "was fetched again") {
			t.Errorf("%s: %s (%s)", w, p.report.Outcome, p.report.Reason)
		}
	}
}

func TestOnlyWhatALogStartPassedIsLost(t *testing.T) {
	p := partitionWithoutReaders(t, sourceFrom, sourceFrom+9)
	p.take(sourceSide, fetch("A", sourceFrom+2, 0)) // a gap of control records
	if p.expired != 0 {
		t.Errorf("%d expired without a log start", p.expired)
	}
	p.take(sourceSide, fetch("B", sourceFrom+6, sourceFrom+5))
	if p.expired != 2 {
		t.Errorf("%d expired, want the two from %d to the log start", p.expired, sourceFrom+3)
	}
}

func TestAnEarlierControlRecordDoesNotRewind(t *testing.T) {
	p := partitionWithoutReaders(t, sourceFrom, sourceFrom+9)
	p.take(sourceSide, fetch("ABC", sourceFrom, 0))
	p.take(sourceSide, fetched{next: sourceFrom + 1})
	if p.source.position != sourceFrom+3 || p.source.fatal != nil {
		t.Errorf("position %d, %v", p.source.position, p.source.fatal)
	}
}

func TestAPositionThatIsGoneIsResolvedOnce(t *testing.T) {
	for _, tt := range []struct {
		name    string
		bounds  bounds
		from    int64
		ok      bool
		fatal   bool
		expired int64
	}{
		{"the log start passed it", logRange(sourceFrom+4, sourceFrom+20), sourceFrom + 4, true, false, 4},
		{"it is there after all", logRange(0, sourceFrom+20), sourceFrom, true, false, 0},
		{"it is the log's end", logRange(0, sourceFrom), sourceFrom, true, false, 0},
		{"the log ends below it", logRange(0, sourceFrom-1), 0, false, true, 0},
		{"the bounds are not known", unmeasured, 0, false, false, 0},
		{"the end is not known", boundsOf(offsetmap.Range{Start: at(t, 0)}, offsetmap.ReadUncommitted), 0, false, false, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := partitionWithoutReaders(t, sourceFrom, sourceFrom+9)
			if _, ok := p.resolve(sourceSide, tt.bounds); ok {
				t.Fatal("nothing was gone")
			}
			p.failedToRead(sourceSide, kerr.OffsetOutOfRange, true)
			from, ok := p.resolve(sourceSide, tt.bounds)
			if from != tt.from || ok != tt.ok || (p.source.fatal != nil) != tt.fatal || p.expired != tt.expired {
				t.Errorf("from %d, %t, fatal %v, expired %d", from, ok, p.source.fatal, p.expired)
			}
			if ok && p.source.position != from {
				t.Errorf("position %d", p.source.position)
			}
			if _, again := p.resolve(sourceSide, tt.bounds); again {
				t.Error("resolved twice, which would read the log again and again")
			}
		})
	}
}

func TestExpiryCountsFromTheCutoverOffsetToTheEnd(t *testing.T) {
	p := partitionWithoutReaders(t, sourceFrom, sourceFrom+9)
	p.noteRemoved(sourceSide, sourceFrom-5, sourceFrom+2)
	p.noteRemoved(sourceSide, sourceFrom+7, sourceFrom+20)
	p.noteRemoved(sourceSide, 0, 5)
	if p.expired != 4 {
		t.Errorf("%d expired, want 4", p.expired)
	}
}
