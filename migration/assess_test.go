package migration_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func startAtLatest(cfg *flinktest.Config) { cfg.StartAtLatest = true }

// send writes records to a partition of the source, and waits until the job has read them. change may be nil.
func (j *runningJob) send(partition int32, n int, change func(*kgo.Record)) {
	j.Helper()
	var records []*kgo.Record
	for range n {
		// The timestamp is after the job's start, even within the same millisecond.
		r := &kgo.Record{Topic: "orders", Partition: partition, Timestamp: time.Now().Add(time.Millisecond)}
		r.Value = fmt.Appendf(nil, "order %d-%d", partition, j.source.wrote[partition])
		j.source.wrote[partition]++
		if change != nil {
			change(r)
		}
		records = append(records, r)
	}
	j.must(j.source.client.ProduceSync(j.Context(), records...).FirstErr())
	j.catchUp()
}

func TestCutover_ExcusesRecordsFromBeforeTheJobsStart(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, startAtLatest, applicationMode)
	j.send(0, 2, nil)
	draft := j.process().reach(migration.StageDrafted, "", until(migration.StageDrafted)).Draft
	const excused = "orders-0 below offset 20, orders-1 below offset 12"
	if got := fmt.Sprint(draft.Body.Findings); !strings.Contains(got, excused) {
		t.Errorf("the draft has %s, want it to name %s", got, excused)
	}
	first := j.process().on(beforeStop, func() { j.send(1, 1, nil) }).killedAt("after journal stop-job done #1")
	if _, err := first.cutover(draft.Digest); !first.dead() {
		t.Fatalf("the cutover ended before it was killed: %v", err)
	}
	j.process().reach(migration.StageStarted, draft.Digest, until(migration.StageStarted))
}

func TestCutover_DoesNotExcuseRecordsThatTheJobMayHaveRead(t *testing.T) {
	t.Parallel()
	losesAll := func(cfg *flinktest.Config) { cfg.Change = func(r *kgo.Record) bool { return r.Partition == 0 } }
	for name, start := range map[string]func(*testing.T) *runningJob{
		"from the earliest offsets": func(t *testing.T) *runningJob {
			t.Helper()
			return newRunningJob(t, losesAll)
		},
		"after its start": func(t *testing.T) *runningJob {
			t.Helper()
			j := newRunningJob(t, losesAll, startAtLatest)
			j.send(1, 1, nil)
			return j
		},
		"in an earlier run": func(t *testing.T) *runningJob {
			t.Helper()
			j := newRunningJob(t, losesAll)
			savepoint, err := j.flink.Stop(j.savepoints)
			j.must(err)
			j.must(j.flink.Restore(t.Context(), savepoint))
			return j
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := start(t)
			j.send(0, 40, nil)
			_, err := j.process().cutover("", until(migration.StageDrafted))
			j.wantError(err, nil, "boundary/not-delivered", "orders-1")
		})
	}
}

func TestCutover_LetsTheLargeSampleDescribeTheCopies(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, func(cfg *flinktest.Config) {
		cfg.Change = func(r *kgo.Record) bool {
			r.Headers = nil
			if string(r.Key) == "moves" {
				r.Partition = 1
			}
			return true
		}
	})
	key := func(key string) func(*kgo.Record) { return func(r *kgo.Record) { r.Key = []byte(key) } }
	j.send(0, 1, func(r *kgo.Record) { r.Headers = []kgo.RecordHeader{{Key: "trace"}} })
	j.send(0, 40, key("stays"))
	j.send(0, 1, key("moves"))
	draft := j.process().reach(migration.StageDrafted, "", until(migration.StageDrafted)).Draft
	if got := fmt.Sprint(draft.Body.Findings); !strings.Contains(got, "will have the source's headers") {
		t.Errorf("the draft has %s, want it to say that the job drops headers", got)
	}
	j.send(0, 10, key("moves"))
	j.send(0, 5, key("stays"))
	_, err := j.process().cutover("", until(migration.StageDrafted))
	j.wantError(err, nil, "boundary/key-order")
}

func TestCutover_TheLastRecordsDoNotOverruleTheLargeSampleAfterTheStop(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, func(cfg *flinktest.Config) {
		cfg.Change = func(r *kgo.Record) bool {
			if string(r.Key) == "moves" {
				r.Partition = 1
			}
			return true
		}
	})
	j.send(0, 40, func(r *kgo.Record) { r.Key = []byte("stays") })
	j.send(0, 1, func(r *kgo.Record) { r.Key = []byte("moves") })
	draft := j.draft()
	_, _ = j.process().killedAt(stopRecorded).cutover(draft)
	j.process().reach(migration.StageStarted, draft, until(migration.StageStarted))
}

func TestCutover_RecordsHeadersThatOnlyTheLastRecordsHave(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, faultyCopies)
	traced := func() { j.write("traced", 5, kgo.RecordHeader{Key: "trace"}) }
	done := j.process().on(beforeStop, traced).reach(migration.StageStarted, j.draft(), until(migration.StageStarted))
	if got := fmt.Sprint(done.Plan.Body.Findings); !strings.Contains(got, "will have the source's headers") {
		t.Errorf("the plan has %s, want it to say that the job drops headers", got)
	}
}

func TestCutover_BlocksASecondCopierBeforeTheStop(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	for range 3 {
		var second kgo.Record
		j.send(0, 1, func(r *kgo.Record) { second = *r })
		j.must(j.target.client.ProduceSync(t.Context(), &second).FirstErr())
	}
	j.request.Acceptances = []offsetmap.Acceptance{{Check: "target/other-writers", Scope: "orders", By: "li", Reason: "it must not apply"}}
	_, err := j.process().cutover("", until(migration.StageDrafted))
	j.wantError(err, nil, "target/other-writers", "on the target twice")
	j.wantUntouched(0)
}

func TestCutover_NeedsOneWaiverForAFormatThatChangesValues(t *testing.T) {
	t.Parallel()
	var quotes atomic.Bool
	j := newRunningJob(t, func(cfg *flinktest.Config) {
		cfg.Change = func(r *kgo.Record) bool {
			if quotes.Load() {
				r.Value = fmt.Appendf(nil, "%q", r.Value)
			}
			return true
		}
	})
	quotes.Store(true)
	j.send(0, 1, nil)
	const check, scope = "boundary/content-changed", "orders:format"
	j.request.Assessment = &assess.Result{Reasons: []assess.Reason{{Verdict: assess.NeedsDecision, Topic: "orders", Text: "csv", Check: check, Scope: scope}}}
	_, err := j.process().cutover("", until(migration.StageDrafted))
	j.wantError(err, nil, scope)

	j.request.Acceptances = []offsetmap.Acceptance{{Check: check, Scope: scope, By: "li", Reason: "consumers parse the values"}}
	j.process().on(beforeStop, func() { j.send(1, 5, nil) }).reach(migration.StageStarted, j.draft(), until(migration.StageStarted))
}

func tombstone(r *kgo.Record) {
	r.Key = []byte("deleted")
	r.Value = nil
}

func TestCutover_ExcusesTheTombstonesOfAJobThatDropsThem(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, applicationMode, func(cfg *flinktest.Config) { cfg.Change = func(r *kgo.Record) bool { return r.Value != nil } })
	j.send(0, 1, tombstone)
	j.send(0, 10, nil)
	j.send(0, 1, tombstone)
	draft := j.process().reach(migration.StageDrafted, "", until(migration.StageDrafted)).Draft
	first := j.process().on(beforeStop, func() { j.send(1, 6, tombstone) }).killedAt(stopRecorded)
	if _, err := first.cutover(draft.Digest); !first.dead() {
		t.Fatalf("the cutover ended before it was killed: %v", err)
	}
	j.process().reach(migration.StageStarted, draft.Digest, until(migration.StageStarted))
}

func TestCutover_WarnsOfTombstonesWithoutADraft(t *testing.T) {
	t.Parallel()
	for _, drops := range []bool{true, false} {
		j := newRunningJob(t, func(cfg *flinktest.Config) { cfg.Change = func(r *kgo.Record) bool { return r.Value != nil || !drops } })
		j.send(0, 1, tombstone)
		j.send(0, 100, nil)
		_, err := j.flink.Stop(j.savepoints)
		j.must(err)
		found := fmt.Sprint(j.process().reach(migration.StageApplied, "").Plan.Body.Findings)
		if strings.Contains(found, "Tombstones will arrive") != drops {
			t.Errorf("the plan has %s, want a warning of tombstones: %t", found, drops)
		}
	}
}

func TestCutover_ExcusesOnlyTombstonesThatTheJobAlwaysDrops(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dropsTombstones bool
		lostValue       []byte
	}{
		"a value behind dropped tombstones":     {true, []byte("lost")},
		"a tombstone of a job that copies them": {false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := newRunningJob(t, func(cfg *flinktest.Config) {
				cfg.Change = func(r *kgo.Record) bool {
					dropped := c.dropsTombstones && r.Value == nil
					return !dropped && string(r.Key) != "lost"
				}
			})
			j.send(0, 1, tombstone)
			j.send(0, 10, nil)
			j.send(0, 1, func(r *kgo.Record) {
				r.Key = []byte("lost")
				r.Value = c.lostValue
			})
			if c.dropsTombstones {
				j.send(0, 6, tombstone)
			} else {
				j.send(0, 1, nil)
			}
			_, err := j.process().cutover("", until(migration.StageDrafted))
			j.wantError(err, nil, "boundary/not-delivered", "orders-0:1")
		})
	}
}

func TestCutover_NeedsAWaiverForASinkWithoutRecordsOnTheTarget(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, startAtLatest)
	_, err := j.process().cutover("", until(migration.StageDrafted))
	j.wantError(err, nil, "flink/not-replaced unproven")

	waive := func(r *migration.CutoverRequest) {
		r.Acceptances = append(r.Acceptances, offsetmap.Acceptance{Check: "flink/not-replaced", Scope: "unproven", By: "li", Reason: "read the job's code"})
	}
	draft := j.process().reach(migration.StageDrafted, "", waive, until(migration.StageDrafted)).Draft
	done := j.process().reach(migration.StageStarted, draft.Digest, waive, until(migration.StageStarted))
	if parts := done.NotReplaced(); len(parts) > 0 {
		t.Errorf("the result says %q, want the whole job to be replaced", parts)
	}
	if got := fmt.Sprint(done.Plan.Body.Findings); !strings.Contains(got, "no record shows that this sink writes to the target") {
		t.Errorf("the plan has %s, want it to say that no record shows where the sink writes", got)
	}
}

func TestCutover_ExcusesOlderRecordsAfterAStopByHand(t *testing.T) {
	t.Parallel()
	for name, given := range map[string]bool{"Flink shows the savepoint": false, "the user names it": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := newRunningJob(t, startAtLatest)
			j.send(0, 2, nil)
			draft := j.draft()
			final, err := j.flink.Stop(j.savepoints)
			j.must(err)
			if given {
				j.request.StoppedAt = final
			}
			j.process().reach(migration.StageStarted, draft, until(migration.StageStarted))
		})
	}
}
