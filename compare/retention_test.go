package compare_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/compare"
)

const (
	oneDay    = "retention.ms=86400000"
	oneWeek   = "retention.ms=604800000"
	forEver   = "retention.ms=-1"
	compacted = "cleanup.policy=compact,delete"
)

var retentionSeeds = flag.Int("retention.seeds", 4, "how many healthy mirrors to generate for each method")

// aged returns 100 records with different keys. The first 50 are two days old, and the others an hour.
func aged() []kgo.Record {
	return changed(orders(0, 100), func(i int, r *kgo.Record) {
		age := time.Hour
		if i < 50 {
			age = 48 * time.Hour
		}
		r.Key, r.Timestamp = fmt.Append(nil, i), time.Now().Add(time.Duration(i)*time.Millisecond-age)
	})
}

func TestFirstRecordsNeedNoCopyIfTheTargetCanHaveDeletedThem(t *testing.T) {
	t.Parallel()
	const bySize = "retention.bytes=300"
	reloaded := each(func(i int, r *kgo.Record) {
		r.Timestamp = time.Now().Add(time.Duration(i)*time.Millisecond - 72*time.Hour)
	})
	afterOthers := func(n int, c copier) copier {
		return func(log []kgo.Record) []kgo.Record {
			return slices.Concat(changed(orders(-n, 0), func(_ int, r *kgo.Record) { r.Key, r.Timestamp = nil, time.Now() }), c(log))
		}
	}
	for name, tt := range map[string]struct {
		source, target           []string // one day by default
		change, damage           copier   // of both logs, and of the copy
		sourceStart, targetStart int64
		since                    time.Duration
		outcome                  compare.Outcome
		failsInOrder             bool
		notFound                 int64
		finding                  string
	}{
		"the target has deleted more":       {sourceStart: 10, targetStart: 30, outcome: compare.Proven, notFound: 20},
		"the target has no old record":      {targetStart: 50, outcome: compare.Proven, notFound: 50},
		"the source has deleted more":       {sourceStart: 30, targetStart: 10, outcome: compare.Proven},
		"the target has deleted a new one":  {targetStart: 51, outcome: compare.NotProven},
		"a gap in old records":              {damage: without(40, 41), targetStart: 30, outcome: compare.Failed, notFound: 30},
		"a gap in new records":              {damage: without(70, 71), targetStart: 50, outcome: compare.Failed, notFound: 50},
		"old records were never copied":     {damage: without(0, 30), outcome: compare.Failed},
		"an idle topic, expired on one":     {change: without(50, 100), targetStart: 50, outcome: compare.Empty, notFound: 50},
		"an idle topic, expired on both":    {change: without(50, 100), sourceStart: 50, targetStart: 50, outcome: compare.Empty},
		"since an earlier time":             {targetStart: 30, since: 72 * time.Hour, outcome: compare.Proven, notFound: 30},
		"since a later time":                {targetStart: 30, since: 2 * time.Hour, outcome: compare.Proven},
		"the target keeps records longer":   {target: []string{oneWeek}, targetStart: 30, outcome: compare.NotProven},
		"the target keeps records for ever": {target: []string{forEver}, targetStart: 30, outcome: compare.NotProven},
		"a shorter retention": {
			source: []string{oneWeek}, targetStart: 30, outcome: compare.Proven, notFound: 30,
			finding: "retention.ms is 604800000 on the source and 86400000 on the target",
		},
		"a source that keeps records for ever": {
			source: []string{forEver}, outcome: compare.Proven, finding: "retention.ms is -1 on the source and 86400000 on the target",
		},
		"retention by size": {
			source: []string{oneDay, bySize}, target: []string{oneDay, bySize}, sourceStart: 5, targetStart: 60, outcome: compare.Proven, notFound: 55,
		},
		"a purge on both sides": {
			source: []string{forEver}, target: []string{forEver}, sourceStart: 5, targetStart: 60, outcome: compare.Proven, notFound: 55,
		},
		"a purge only on the source": {
			source: []string{forEver}, sourceStart: 5, targetStart: 60, outcome: compare.NotProven,
			finding: "retention.ms is -1 on the source and 86400000 on the target",
		},
		"timestamps out of order": {
			change:      only(30, each(func(_ int, r *kgo.Record) { r.Timestamp = r.Timestamp.Add(-time.Hour) })),
			targetStart: 30, outcome: compare.Proven, notFound: 30,
		},
		"a new record among deleted old ones": {
			change:      only(10, each(func(_ int, r *kgo.Record) { r.Timestamp = time.Now() })),
			targetStart: 30, outcome: compare.NotProven,
		},
		"reloaded records that the target can have deleted": {
			change: reloaded, damage: afterOthers(30, without(0, 30)), targetStart: 30, outcome: compare.Proven, notFound: 30,
		},
		"reloaded records after others on the target": {
			change: reloaded, damage: afterOthers(40, without(0, 30)), targetStart: 30, outcome: compare.NotProven,
		},
		"more reloaded records than the target has deleted": {
			change: reloaded, damage: afterOthers(10, without(0, 30)), targetStart: 10, outcome: compare.NotProven, failsInOrder: true,
		},
	} {
		for method, m := range everyMethod {
			inBubble(t, name+", "+string(method), func(t *testing.T) {
				side := func(settings []string, log []kgo.Record, first int64) *cluster {
					if settings == nil {
						settings = []string{oneDay}
					}
					if method == compare.LatestValue {
						settings = append(slices.Clone(settings), compacted)
					}
					c := start(t, 1, settings...).write(log)
					c.expire(first)
					return c
				}
				log := aged()
				if tt.change != nil {
					log = tt.change(log)
				}
				source := side(tt.source, log, tt.sourceStart)
				if tt.damage != nil {
					log = tt.damage(log)
				}
				o := options(source, side(tt.target, log, tt.targetStart))
				if o.Ignore = m.ignore; tt.since > 0 {
					o.Since = time.Now().Add(-tt.since)
				}
				want := tt.outcome
				if tt.failsInOrder && method == compare.InOrder {
					want = compare.Failed
				}
				r := run(t, o, want)
				if r.Expired != 0 || r.NotFound != tt.notFound {
					t.Errorf("%d records were not found, want %d and no expired offset: %+v", r.NotFound, tt.notFound, r.Partitions)
				}
				i := slices.IndexFunc(r.Findings, func(f compare.Finding) bool { return f.Kind == compare.FindingShorterRetention })
				if (i >= 0) != (tt.finding != "") || i >= 0 && !strings.Contains(r.Findings[i].Text, tt.finding) {
					t.Errorf("the findings are %+v, want %q", r.Findings, tt.finding)
				}
			})
		}
	}
}

func TestRetentionBytesExcusesNothingOnASmallTarget(t *testing.T) {
	t.Parallel()
	for limit, want := range map[string]compare.Outcome{"50000": compare.Proven, "1000000": compare.NotProven} {
		inBubble(t, limit, func(t *testing.T) {
			log, target := recent(0, 4000), start(t, 1, "retention.bytes="+limit)
			for batch := range slices.Chunk(log, 200) {
				target.write(batch)
			}
			target.expire(30)
			p := run(t, options(start(t, 1).write(log), target), want).Partitions[0]
			if want == compare.NotProven && !strings.Contains(p.Reason, "far below its retention.bytes") {
				t.Errorf("the reason %q does not name the setting", p.Reason)
			}
		})
	}
}

func TestUnknownSettingsExcuseNoRecord(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := aged()
		target := start(t, 1, oneDay).write(log).denySettings()
		target.expire(30)
		run(t, options(start(t, 1, oneDay).write(log), target), compare.NotProven)
	})
}

// expireAtFetch deletes records just before the broker answers the next fetch.
func (c *cluster) expireAtFetch(below int64) {
	var once sync.Once
	c.broker.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		once.Do(func() { c.broker.SleepControl(func() { c.expire(below) }) })
		return nil, nil, false
	})
}

func TestRecordsThatExpireDuringARunDoNotSpoilIt(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		source, target int64 // the log starts after the survey
		targetKeeps    string
		damage         copier
		outcome        compare.Outcome
	}{
		"on the source":                 {source: 30, outcome: compare.Proven},
		"on the target":                 {target: 30, outcome: compare.Proven},
		"on both":                       {source: 50, target: 50, outcome: compare.Proven},
		"with a target that keeps them": {source: 30, targetKeeps: forEver, outcome: compare.Proven},
		"before a loss":                 {source: 30, target: 20, damage: without(70, 71), outcome: compare.Failed},
		"new records, on the target":    {target: 60, outcome: compare.NotProven},
		"new records, on the source":    {source: 60, outcome: compare.Proven},
	} {
		for method, m := range everyMethod {
			inBubble(t, name+", "+string(method), func(t *testing.T) {
				settings := []string{oneDay}
				if method == compare.LatestValue {
					settings = append(settings, compacted)
				}
				log := aged()
				source := start(t, 1, settings...).write(log)
				if tt.damage != nil {
					log = tt.damage(log)
				}
				if tt.targetKeeps != "" {
					settings[0] = tt.targetKeeps
				}
				target := start(t, 1, settings...).write(log)
				source.expireAtFetch(tt.source)
				target.expireAtFetch(tt.target)
				o := options(source, target)
				o.Ignore, o.Checkpoint = m.ignore, filepath.Join(t.TempDir(), "progress.json")
				if r := run(t, o, tt.outcome); tt.outcome == compare.Proven {
					if r.Expired != tt.source || r.Expired+r.NotFound+r.Copied != 100 {
						t.Errorf("%+v, want each record to be copied or counted", r.Counts)
					}
					run(t, o, compare.Proven)
				}
			})
		}
	}
}

func TestARecordThatAgesDuringARunNeedsNoCopy(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := aged()[50:]
		const justOverAnHour = "retention.ms=3600500"
		source, target := start(t, 1, justOverAnHour).write(log), start(t, 1, justOverAnHour).write(log)
		late := changed(orders(100, 110), func(_ int, r *kgo.Record) { r.Timestamp = time.Now() })
		source.write(late).expireAtFetch(20)
		target.write(late).expireAtFetch(40)
		run(t, options(source, target), compare.Proven)
	})
}

func TestOnlyAnOldKeyMayHaveExpiredOnTheSource(t *testing.T) {
	t.Parallel()
	for _, targetStart := range []int64{0, 30} {
		inBubble(t, fmt.Sprint("the target begins at ", targetStart), func(t *testing.T) {
			log := aged()
			source := start(t, 1, oneDay, compacted).write(without(70, 71)(log)) // its tombstone is purged
			target := start(t, 1, oneDay, compacted).write(log)
			source.expire(10)
			target.expire(targetStart)
			if p := run(t, options(source, target), compare.NotProven).Partitions[0]; !strings.Contains(p.Reason, "tombstone may be lost") {
				t.Errorf("got %+v, want a lost tombstone", p)
			}
		})
	}
}

func TestFollowOutlastsTheRetention(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const threeRounds = "retention.ms=25000"
		source, target := start(t, 1, threeRounds), start(t, 1, threeRounds)
		rounds, enough := 0, errors.New("enough")
		next := func() {
			log := changed(orders(10*rounds, 10*rounds+10), func(_ int, r *kgo.Record) { r.Timestamp = time.Now() })
			source.write(log).expire(int64(max(0, rounds-2) / 3 * 30))
			target.write(log).expire(int64(max(0, rounds-2) / 2 * 20))
			rounds++
		}
		for range 4 {
			next()
			time.Sleep(10 * time.Second)
		}
		next()
		_, err := compare.Follow(t.Context(), options(source, target), 10*time.Second, func(r *compare.Report) error {
			if r.Outcome != compare.Proven {
				return r.Err()
			}
			if next(); rounds > 14 {
				return enough
			}
			return nil
		})
		if !errors.Is(err, enough) {
			t.Errorf("round %d: %v", rounds, err)
		}
	})
}

func TestRecordsWithinARetentionThatAreDeletedBetweenRunsAreNotExcused(t *testing.T) {
	t.Parallel()
	const oneHour = "retention.ms=3600000"
	for name, tt := range map[string]struct {
		source, target []string
		copierIsDead   bool          // at the first run
		age            time.Duration // of the lost records at the second
	}{
		"the target keeps them for longer": {source: []string{oneHour}, target: []string{oneDay}, age: 2 * time.Hour},
		"the copier had not begun":         {source: []string{oneHour}, target: []string{forEver}, copierIsDead: true, age: 2 * time.Hour},
		"the source deletes them for size": {source: []string{oneDay, "retention.bytes=1000000"}, target: []string{oneDay}},
	} {
		inBubble(t, name, func(t *testing.T) {
			now := func(from, to int) []kgo.Record {
				return changed(orders(from, to), func(_ int, r *kgo.Record) { r.Timestamp = time.Now() })
			}
			log := now(0, 10)
			source, target := start(t, 1, tt.source...).write(log), start(t, 1, tt.target...)
			o := options(source, target)
			o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
			if tt.copierIsDead {
				run(t, o, compare.NotProven)
			} else {
				target.write(log)
				run(t, o, compare.Proven)
			}
			time.Sleep(25*time.Hour - tt.age)
			source.write(now(10, 20))
			log = now(20, 30)
			source.write(log).expire(20)
			target.write(log)
			time.Sleep(tt.age)
			log = now(30, 40)
			source.write(log)
			target.write(log)
			run(t, o, compare.NotProven)
		})
	}
}

func TestAnExpiredTransactionMarkerDoesNotSpoilAResumedRun(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1), start(t, 1).write(orders(0, 10))
		source.begin(orders(0, 10))()
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Proven)
		source.write(orders(10, 20)).expire(11)
		target.write(orders(10, 20))
		run(t, o, compare.Proven)
	})
}

// asReleased removes the fields that released versions did not save from a checkpoint.
func asReleased(t *testing.T, path string) []byte {
	t.Helper()
	saved, err := os.ReadFile(path)
	check(t, err)
	saved = regexp.MustCompile(`,\s*"(notFound|hasRecords|lacking)":\s*(\w+|\{[^}]*\})`).ReplaceAll(saved, nil)
	check(t, os.WriteFile(path, saved, 0o600))
	return saved
}

func TestRecordsThatAReleasedVersionHasLeftOutAreCounted(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := aged()
		source, target := start(t, 1, oneDay).write(log), start(t, 1, oneDay).write(log)
		target.expire(30)
		o := resumable(t, source, target)
		run(t, o, compare.Proven)
		asReleased(t, o.Checkpoint)
		if r := run(t, o, compare.Proven); r.NotFound != 30 {
			t.Errorf("%+v, want 30 records that were not found", r.Counts)
		}
	})
}

// Released versions saved such a checkpoint for a healthy mirror.
func TestACheckpointWithUnprovableOldRecordsRecovers(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := aged()
		source, target := start(t, 1, oneDay).write(log), start(t, 1, forEver).write(log)
		target.expire(30)
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.NotProven)
		saved := asReleased(t, o.Checkpoint)
		if !regexp.MustCompile(`"unprovable": *30`).Match(saved) || strings.Contains(string(saved), "complete") {
			t.Fatalf("the checkpoint is not like a released one: %s", saved)
		}
		_, err := target.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("86400000")}}, "orders")
		check(t, err)
		run(t, o, compare.Proven)
	})
}

// A marker has the broker's time, so it keeps old records on the source that the target deletes.
func TestOldRecordsAfterANewTransactionMarkerNeedNoCopy(t *testing.T) {
	t.Parallel()
	for _, sourceStart := range []int64{0, 10} {
		inBubble(t, fmt.Sprint("the source begins at ", sourceStart), func(t *testing.T) {
			log := aged()
			source, target := start(t, 1, oneDay), start(t, 1, oneDay).write(log)
			producer, err := kgo.NewClient(append([]kgo.Opt{kgo.TransactionalID("writer"), kgo.DisableClientMetrics()}, source.options...)...)
			check(t, err)
			defer producer.Close()
			for records := range slices.Chunk(log, 10) {
				check(t, producer.BeginTransaction())
				(&cluster{t: t, client: producer}).write(records)
				check(t, producer.EndTransaction(t.Context(), kgo.TryCommit))
			}
			source.expire(sourceStart)
			target.expire(35)
			if r := run(t, options(source, target), compare.Proven); r.Copied != 65 {
				t.Errorf("%+v, want the target's 65 records", r.Counts)
			}
		})
	}
}

func TestATargetWithItsOwnTimestampsDeletesByTheTimeOfCopying(t *testing.T) {
	t.Parallel()
	copiedNow := each(func(_ int, r *kgo.Record) { r.Timestamp = time.Now() })
	for name, tt := range map[string]struct {
		copier copier
		start  int64
		want   compare.Outcome
	}{
		"old copies":                {restamp, 30, compare.Proven},
		"all old copies":            {restamp, 50, compare.Proven},
		"new copies":                {restamp, 60, compare.NotProven},
		"new copies of old records": {copiedNow, 30, compare.NotProven},
	} {
		inBubble(t, name, func(t *testing.T) {
			log := aged()
			target := start(t, 1, oneDay, "message.timestamp.type=LogAppendTime").write(tt.copier(log))
			target.expire(tt.start)
			run(t, options(start(t, 1, oneDay).write(log), target), tt.want)
		})
	}
}

// deleteSegments makes the broker slow. Before it answers a fetch or a listing, it sometimes deletes the
// segments of so many records whose newest record is older than the retention.
func (c *cluster) deleteSegments(random *rand.Rand, log []kgo.Record, segment int, retention time.Duration) {
	start, busy := 0, false
	c.broker.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		if key := kmsg.Key(req.Key()); busy || key != kmsg.Fetch && key != kmsg.ListOffsets {
			return nil, nil, false
		}
		busy = true
		delay, deletes := time.Duration(random.IntN(200))*time.Millisecond, random.IntN(6) == 0
		c.broker.SleepControl(func() {
			time.Sleep(delay)
			for deletes && start+segment <= len(log) && time.Since(log[start+segment-1].Timestamp) > retention {
				start += segment
			}
			c.expire(int64(start))
		})
		busy = false
		return nil, nil, false
	})
}

func TestAHealthyMirrorIsProvenWhileRetentionDeletesSegments(t *testing.T) {
	t.Parallel()
	for method, m := range everyMethod {
		for seed := range uint64(*retentionSeeds) {
			inBubble(t, fmt.Sprint(method, " ", seed), func(t *testing.T) {
				const retention = 5 * time.Minute
				log := changed(orders(0, 400), func(i int, r *kgo.Record) {
					r.Key, r.Timestamp = fmt.Append(nil, i/3), time.Now().Add(time.Duration(i-400)*time.Second)
				})
				side := func(n uint64) *cluster {
					settings := []string{fmt.Sprint("retention.ms=", retention.Milliseconds())}
					if method == compare.LatestValue {
						settings = append(settings, compacted)
					}
					c, random := start(t, 1, settings...), rand.New(rand.NewPCG(seed, n))
					for batch := range slices.Chunk(log, 40) {
						c.write(batch)
					}
					c.deleteSegments(random, log, 10+random.IntN(30), retention)
					return c
				}
				o := options(side(0), side(1))
				o.Ignore, o.Checkpoint = m.ignore, filepath.Join(t.TempDir(), "progress.json")
				for range 3 {
					run(t, o, compare.Proven)
					time.Sleep(20 * time.Second)
				}
			})
		}
	}
}
