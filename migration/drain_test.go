package migration_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// newHashingJob returns a job that moves keys, and whose target the group billing has read to the end.
func newHashingJob(t *testing.T) *runningJob {
	t.Helper()
	j := newRunningJob(t, func(cfg *flinktest.Config) {
		cfg.Change = func(r *kgo.Record) bool {
			if r.Key != nil {
				r.Partition = 2
			}
			return true
		}
	})
	j.options = append(j.options, migration.WithDrain(time.Second))
	j.send(0, 20, withKey)
	j.consume()
	return j
}

func withKey(r *kgo.Record) { r.Key = []byte("customer") }

// consume commits the target's end offsets to the group billing.
func (j *runningJob) consume() {
	ends, err := j.target.admin.ListEndOffsets(j.Context(), "orders")
	j.must(err)
	j.must(j.target.admin.CommitAllOffsets(j.Context(), "billing", ends.Offsets()))
}

func TestCutover_DrainsWithOneApprovalInAdvance(t *testing.T) {
	t.Parallel()
	j := newHashingJob(t)
	draft := j.process().reach(migration.StageDrafted, "", until(migration.StageDrafted)).Draft
	if got := fmt.Sprint(draft.Body.Findings); !strings.Contains(got, "until group billing has committed the last records of orders. The expected wait is") {
		t.Errorf("the draft has %s, want the group and the wait", got)
	} else if !strings.Contains(got, "The drain keeps each key in order") {
		t.Errorf("the draft has %s, want no doubt that the cutover drains", got)
	}
	j.send(0, 3, withKey)
	_, err := j.process().cutover(draft.Digest)
	j.wantError(err, nil, "the job keeps running", "group billing is still 3 offsets behind")
	j.wantUntouched(0)

	j.consume()
	plan := j.process().
		on("before journal stop-job begin #1", func() { j.send(0, 3, withKey) }).
		on("after journal drain begin #1", func() { j.consume(); j.source.produce(t, 0, 1) }).
		reach(migration.StageProven, draft.Digest).Plan

	_, err = j.process().Rollback(t.Context(), plan, migration.RollbackOptions{})
	j.wantError(err, nil, "the connector was not stopped", "group billing is still 1 offset behind")
	j.consume()
	_, err = j.process().on("before journal stop begin #1", func() { j.target.produce(t, 0, 1) }).Rollback(t.Context(), plan, migration.RollbackOptions{})
	j.wantError(err, nil, "do not start Flink yet", "group billing is still 1 offset behind")
	j.wantHaltInStatus(plan)
	_, err = j.process().Failback(t.Context(), plan, nil, migration.Failback{
		Form: journal.FormOldSavepoint, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "li", "seen"),
		Acceptances: []offsetmap.Acceptance{{Check: "rollback/partition-kept", Scope: j.entries(journal.OpPlan, journal.PhaseDone)[0].Savepoint, By: "li", Reason: "unread"}},
	})
	j.wantError(err, nil, "group billing is still 1 offset behind")
	j.consume()
	_, err = j.process().Rollback(t.Context(), plan, migration.RollbackOptions{})
	j.must(err)
}

func TestCutover_HaltsAtTheLimitOfTheDrain(t *testing.T) {
	t.Parallel()
	j := newHashingJob(t)
	j.request.Acceptances = []offsetmap.Acceptance{{Check: "target/ends-moved", Scope: "orders", By: "li", Reason: "another producer"}}
	draft := j.draft()
	// These last records have no key, so only the draft shows that keys move.
	_, _ = j.process().on("before journal stop-job begin #1", func() { j.send(0, 30, nil) }).killedAt("after journal drain begin #1").cutover(draft)
	j.target.produce(t, 1, 5) // the other producer does not prolong the drain
	halted, err := j.process().cutover(draft)
	const lag = "boundary/drain group/billing: group billing is still 30 offsets behind"
	j.wantError(err, nil, "nothing is being copied", lag)
	_, err = j.process().Start(t.Context(), halted.Plan, migration.Approval{Digest: halted.Plan.Digest, By: "li"})
	j.wantError(err, nil, lag)
	j.wantHaltInStatus(halted.Plan)

	waiver := offsetmap.Acceptance{Check: "boundary/drain", Scope: "group/billing", By: "li", Reason: "it only counts"}
	j.process(migration.WithDrain(time.Second, waiver)).reach(migration.StageStarted, draft, until(migration.StageStarted))
	if done := j.entries("drain", journal.PhaseDone); len(done) != 1 || len(done[0].Accepted) != 1 {
		t.Errorf("the journal has %+v, want one drain with the waiver", done)
	}
}

func TestCutover_RefusesADrainThatOutlastsTheRetention(t *testing.T) {
	t.Parallel()
	j := newHashingJob(t)
	_, err := j.source.admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("7200000")}}, "orders")
	j.must(err)
	j.request.Acceptances = []offsetmap.Acceptance{{Check: "source/rollback-until", Scope: "orders", By: "li", Reason: "two hours are enough"}}
	_, err = j.process(migration.WithDrain(3 * time.Hour)).cutover("")
	j.wantError(err, nil, "the drain can pause copying for 3h0m0s, but the source may delete uncopied records of orders")
	j.wantUntouched(0)

	j.options = append(j.options, migration.WithDrain(3*time.Hour, offsetmap.Acceptance{Check: "boundary/drain", Scope: "limit", By: "li", Reason: "it is watched"}))
	done := j.process().reach(migration.StageStarted, j.draft(), until(migration.StageStarted))
	if got := fmt.Sprint(done.Draft.Body.Findings); !strings.Contains(got, "the drain can pause copying") {
		t.Errorf("the draft has %s, want the waived finding", got)
	}
}

func (j *runningJob) wantHaltInStatus(plan *offsetmap.Plan) {
	j.Helper()
	status, err := j.process().Status(j.Context(), plan)
	j.must(err)
	if j.connectorState() != connectrest.StateStopped || !strings.Contains(status.Next.Why, "group billing is still") {
		j.Errorf("the connector is %s, and the status is %+v; want STOPPED, and the group's name", j.connectorState(), status)
	}
}

func TestCutover_DoesNotDrainAnExactCopy(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.options = append(j.options, migration.WithDrain(time.Second))
	j.consume()
	j.send(0, 20, withKey)
	done := j.process().reach(migration.StageStarted, j.draft(), until(migration.StageStarted))
	if got := fmt.Sprint(done.Draft.Body.Findings); strings.Contains(got, "boundary/drain") || len(j.entries("drain", journal.PhaseBegin)) > 0 {
		t.Errorf("want no drain in the journal or among the findings %s", got)
	}
}

func TestRollback_StopsBesideTheOldJobWithoutTryingTheDrain(t *testing.T) {
	t.Parallel()
	j := newHashingJob(t)
	done := j.process().on("after journal drain begin #1", func() { j.source.produce(t, 0, 1) }).reach(migration.StageProven, j.draft())
	j.must(j.flink.Restore(t.Context(), done.Savepoint))
	_, err := j.process().Rollback(t.Context(), done.Plan, migration.RollbackOptions{})
	if state := j.connectorState(); state != connectrest.StateStopped {
		t.Errorf("the connector is %s, want STOPPED although its consumers lag; the rollback gave %v", state, err)
	}
}
