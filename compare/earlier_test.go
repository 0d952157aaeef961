package compare_test

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
)

// recent returns the records from..to-1 of an endless log, with the current time.
func recent(from, to int) []kgo.Record {
	return changed(orders(from, to), func(i int, r *kgo.Record) { r.Timestamp = time.Now().Add(time.Duration(i) * time.Millisecond) })
}

func resumable(t *testing.T, source, target *cluster) compare.Options {
	t.Helper()
	o := options(source, target)
	o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
	return o
}

func TestRecordsThatLackedACopyAreNotExcusedByTheirDeletion(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]copier{"pending": without(50, 100), "missing": without(40, 90)} {
		for method, m := range everyMethod {
			inBubble(t, name+", "+string(method), func(t *testing.T) {
				settings := []string{oneDay}
				if method == compare.LatestValue {
					settings = append(settings, compacted)
				}
				log := changed(recent(0, 110), func(_ int, r *kgo.Record) { r.Key = r.Value })
				source, target := start(t, 1, settings...).write(log[:100]), start(t, 1, settings...).write(damage(log[:100]))
				o := resumable(t, source, target)
				o.Ignore = m.ignore
				if r, _ := compare.Run(t.Context(), o); r.Pending+r.Missing != 50 {
					t.Fatalf("%+v, want 50 records without a copy", r.Counts)
				}
				source.write(log[100:]).expire(100)
				target.write(log[100:]).expire(50)
				for range 2 {
					r := run(t, o, compare.NotProven)
					if r.Unprovable != 50 || !strings.Contains(r.Partitions[0].Reason, "did not find about 50 records") {
						t.Errorf("%+v, want the 50 records to be remembered", r.Partitions[0])
					}
				}
			})
		}
	}
}

func TestRecordsThatArePurgedBetweenRunsAreCounted(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := recent(0, 40)
		source, target := start(t, 1, forEver).write(log[:10]), start(t, 1, forEver).write(log[:10])
		o := resumable(t, source, target)
		run(t, o, compare.Proven)
		source.write(log[10:]).expire(25)
		target.write(log[10:])
		for _, expired := range []int64{15, 0} {
			r := run(t, o, compare.Proven)
			if r.Expired != expired || !slices.Contains(r.Partitions[0].Limits, compare.Limit{Kind: compare.LimitDeletedStart, Count: 25}) {
				t.Errorf("%+v, want %d expired offsets, and a limit that names all 25", r.Partitions[0], expired)
			}
		}
	})
}

func TestAStoppedCopierIsNamedInEachRound(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := recent(0, 60)
		source, target := start(t, 1, oneDay).write(log), start(t, 1, oneDay).write(log[:10])
		var reasons []string
		enough := errors.New("enough")
		_, err := compare.Follow(t.Context(), options(source, target), time.Minute, func(r *compare.Report) error {
			if r.Outcome != compare.NotProven || r.Pending+r.Unprovable != 50 {
				t.Errorf("round %d is %s with %+v, want 50 records that are not proven", len(reasons), r.Outcome, r.Counts)
				return enough
			}
			source.expire(60)
			if reasons = append(reasons, r.Err().Error()); len(reasons) == 3 {
				return enough
			}
			return nil
		})
		if !errors.Is(err, enough) || !strings.Contains(reasons[0], "nothing is being copied") || !strings.Contains(reasons[len(reasons)-1], "did not find about 50 records") {
			t.Errorf("the reasons are %q, and the error is %v", reasons, err)
		}
	})
}

func TestSinceFindsRecordsWithOldTimestampsThatWereNotCopied(t *testing.T) {
	t.Parallel()
	log := orders(0, 100)
	for name, tt := range map[string]struct {
		copied []kgo.Record
		want   compare.Outcome
	}{
		"a stopped copier":            {log[:60], compare.NotProven},
		"a complete copy":             {log, compare.Empty},
		"a copier that began later":   {nil, compare.Empty},
		"the copies of an older copy": {restamp(log), compare.Empty},
	} {
		inBubble(t, name, func(t *testing.T) {
			o := options(start(t, 1).write(log), start(t, 1).write(tt.copied))
			o.Since = at(1000)
			if r := run(t, o, tt.want); tt.want == compare.NotProven && r.Pending != 40 {
				t.Errorf("%+v, want 40 pending records", r.Counts)
			}
		})
	}
}

func TestSinceFindsACopierThatStoppedBeforeTheSourcesFirstRecord(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := aged()
		source := start(t, 1).write(log)
		source.expire(60)
		o := options(source, start(t, 1).write(log[:50]))
		o.Since = time.Now()
		check(t, o.SetStoredOffsets(map[string]int64{"orders": 49}))
		if r := run(t, o, compare.NotProven); r.Pending != 40 {
			t.Errorf("%+v, want 40 pending records", r.Counts)
		}
	})
}

func TestFirstRecordsThatWereNotExcusedAreRemembered(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := recent(0, 100)
		source, target := start(t, 1, oneDay).write(log), start(t, 1, oneDay).write(log)
		target.expire(30)
		o := resumable(t, source, target)
		if p := run(t, o, compare.NotProven).Partitions[0]; !strings.Contains(p.Reason, "its retention.ms does not explain that") {
			t.Errorf("the reason %q does not name the setting", p.Reason)
		}
		source.expire(30)
		for range 2 {
			if r := run(t, o, compare.NotProven); r.Unprovable != 30 {
				t.Errorf("%+v, want 30 unprovable records", r.Counts)
			}
		}
	})
}

func TestKeysThatLackedACopyAreComparedAgainAlthoughTheyAreOlderThanSince(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := changed(aged(), func(i int, r *kgo.Record) { r.Timestamp = time.Now().Add(time.Duration(i/99-1) * 2 * time.Hour) })
		source, target := start(t, 1, "cleanup.policy=compact").write(log[:99]), start(t, 1, "cleanup.policy=compact").write(log[:60])
		o := resumable(t, source, target)
		o.Since = time.Now().Add(-time.Hour)
		run(t, o, compare.NotProven)
		source.write(log[99:])
		target.write(log[99:])
		if r, err := compare.Run(t.Context(), o); err == nil || r.Missing+r.Pending != 39 {
			t.Errorf("%+v and the error %v, want 39 keys without a copy", r.Counts, err)
		}
	})
}

func TestOffsetsBeforeTheMarkExcuseNoLaterRecord(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const bySize = "retention.bytes=300"
		log := recent(0, 200)
		source, target := start(t, 1, bySize).transact(kgo.TryCommit, log[:100]), start(t, 1, bySize).write(log[:100])
		o := resumable(t, source, target)
		run(t, o, compare.Proven)
		source.write(log[100:])
		target.write(log[160:]).expire(101)
		run(t, o, compare.Failed)
	})
}
