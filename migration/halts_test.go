package migration_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const (
	stopRecorded = "after journal stop-job done #1"
	planRecorded = "after journal plan done #1"
)

// write produces records with one value to orders-0, and waits until a running job has read them.
func (j *runningJob) write(value string, n int, headers ...kgo.RecordHeader) {
	j.Helper()
	for i := range n {
		r := &kgo.Record{Topic: "orders", Key: fmt.Appendf(nil, "%.1s%d", value, i), Value: fmt.Appendf(nil, "%s %d", value, i), Headers: headers}
		j.must(j.source.client.ProduceSync(j.Context(), r).FirstErr())
	}
	if j.flink.Running() {
		j.catchUp()
	}
}

// openTransaction lets the job read a record of a source transaction that stays open.
func (j *runningJob) openTransaction() {
	j.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(j.source.ListenAddrs()...), kgo.TransactionalID("open"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	j.must(err)
	j.Cleanup(producer.Close)
	j.must(errors.Join(producer.BeginTransaction(), producer.ProduceSync(j.Context(), &kgo.Record{Topic: "orders", Value: []byte("open")}).FirstErr()))
	j.catchUp()
}

// faultyCopies makes the job drop headers, and drop or alter the records that ask for it.
func faultyCopies(cfg *flinktest.Config) {
	cfg.Change = func(r *kgo.Record) bool {
		r.Headers = nil
		r.Value = bytes.ReplaceAll(r.Value, []byte("alter"), []byte("other"))
		return !bytes.HasPrefix(r.Value, []byte("drop"))
	}
}

func (j *runningJob) setTopicConfig(on *side, key, value string) {
	j.Helper()
	_, err := on.admin.AlterTopicConfigs(j.Context(), []kadm.AlterConfig{{Name: key, Value: &value}}, "orders")
	j.must(err)
}

func TestCutover_EachConditionHaltsAnApprovedCutover(t *testing.T) {
	t.Parallel()
	cases := map[string]struct {
		at      string // the point at which the danger arises
		killed  bool   // the process is killed there, and another one continues
		arise   func(*runningJob)
		check   string // that reports it, or
		differs string // the difference from the draft
		drains  bool   // the job moves keys
	}{
		"The approval has expired, or does not cover the attestations and waivers": {
			at: stopRecorded, killed: true, differs: "an attestation has changed",
			arise: func(j *runningJob) { j.request.Attestations.MaxDuplicates = offsetmap.Attest(int64(9), "li", "agreed") },
		},
		"The connector's config or the workers' version has changed": {
			at: stopRecorded, check: "connector/other-config",
			arise: func(j *runningJob) {
				config := j.config()
				config["errors.tolerance"] = "all"
				_, err := j.connect.ReplaceConfig(j.Context(), "mm2", config)
				j.must(err)
			},
		},
		"A cluster id has changed, or a cluster cannot be read": {
			at: stopRecorded, killed: true, check: "target/same-cluster",
			arise: func(j *runningJob) { j.changes = j.config(); j.target = j.source },
		},
		"The source's topics or partitions have changed": {
			at: planRecorded, check: "source/partition-added",
			arise: func(j *runningJob) {
				_, err := j.source.admin.CreatePartitions(j.Context(), 1, "orders")
				j.must(err)
			},
		},
		"The job did more than the connector will": {
			at: beforeStop, check: "boundary/content-changed", arise: func(j *runningJob) { j.write("alter", 5) },
		},
		"A consumer group has not finished the drain in time": {
			at: beforeStop, drains: true, check: "boundary/drain", arise: func(j *runningJob) { j.send(0, 3, withKey) },
		},
		"The savepoint does not show where the job stopped": {
			at: stopRecorded, killed: true, check: "source/position-missing",
			arise: func(j *runningJob) {
				j.request.Read = func(_ context.Context, location string) (*flinkstate.Snapshot, error) {
					s, err := flinkstate.ReadDir(location)
					j.must(err)
					s.Sources[0].Partitions = s.Sources[0].Partitions[1:]
					return s, nil
				}
			},
		},
		"The source cannot be read from a cutover offset": {
			at: stopRecorded, check: "source/offset-expired",
			arise: func(j *runningJob) { j.write("late", 5); j.must(j.source.DeleteRecords("orders", 0, 23)) },
		},
		"The target may lack the job's last records": {
			at: beforeStop, check: "boundary/not-delivered", arise: func(j *runningJob) { j.write("drop", 2) },
		},
		"The target would delete the copies": {
			at: stopRecorded, killed: true, check: "target/cleanup-policy",
			arise: func(j *runningJob) { j.setTopicConfig(j.target, "cleanup.policy", "compact") },
		},
		"The job has copied too far past the cutover offsets": {
			at: stopRecorded, check: "boundary/delivered-beyond",
			arise: func(j *runningJob) {
				j.target.wrote[0] = j.source.wrote[0]
				j.source.produce(j.T, 0, 3)
				j.target.produce(j.T, 0, 3)
			},
		},
		"The job runs, has run, or may run again": {
			at: planRecorded, check: "flink/namesake-running", killed: true,
			arise: func(j *runningJob) {
				j.request.StoppedAt = j.entries(journal.OpStopJob, journal.PhaseDone)[0].Stop.Savepoint
				j.must(j.flink.Restore(j.Context(), j.request.StoppedAt))
			},
		},
		"Another producer writes to the topics": {
			at: planRecorded, check: "target/ends-moved", arise: func(j *runningJob) { j.target.produce(j.T, 1, 1) },
		},
		"Something else controls the connector or its offsets": {
			at: stopRecorded, check: "connector/state",
			arise: func(j *runningJob) {
				j.must(j.connect.Resume(j.Context(), "mm2"))
				for j.connectorState() != connectrest.StateRunning {
					time.Sleep(time.Millisecond)
				}
			},
		},
	}
	conditions := migration.HaltConditions()
	if got, want := slices.Sorted(maps.Keys(cases)), slices.Sorted(maps.Keys(conditions)); !slices.Equal(got, want) {
		t.Errorf("the cases are %q, want one for each of %q", got, want)
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.check != "" && !slices.Contains(conditions[name], c.check) {
				t.Errorf("%s is not a check of the condition", c.check)
			}
			var j *runningJob
			if c.drains {
				j = newHashingJob(t)
			} else {
				j = newRunningJob(t, faultyCopies)
			}
			draft, p := j.draft(), j.process()
			if c.killed {
				_, _ = p.killedAt(c.at).cutover(draft)
				c.arise(j)
				p = j.process()
			} else {
				p.on(c.at, func() { c.arise(j) })
			}
			done, err := p.cutover(draft, until(migration.StageStarted))
			if why := fmt.Sprint(done.Unapproved, err); !strings.Contains(why, c.check+c.differs) {
				t.Errorf("the cutover ended at stage %q because of %q, want %s", done.Stage, why, c.check+c.differs)
			}
			if stops, resumes := j.flink.Stops(), j.entries(journal.OpResume, journal.PhaseBegin); len(stops) != 1 || len(resumes) > 0 {
				t.Errorf("got the stops %q and %d resumes, want a halt after the stop", stops, len(resumes))
			}
		})
	}
}

func TestCutover_AHarmlessFindingIsRecordedAndDoesNotHalt(t *testing.T) {
	t.Parallel()
	for check, c := range map[string]struct {
		severity offsetmap.Severity // that the check reports
		// before runs just before the stop. If it is nil, the process is killed after the stop, and after runs.
		before, after func(*runningJob)
	}{
		"source/offset-above-stable": {severity: offsetmap.Block, before: (*runningJob).openTransaction},
		"source/unread-earliest":     {severity: offsetmap.Block, after: func(j *runningJob) { j.source.produce(j.T, 2, 1) }},
		"connector/other-controller": {severity: offsetmap.Warn, after: func(j *runningJob) { j.options = append(j.options, migration.WithActor("a person")) }},
		"source/rollback-until":      {severity: offsetmap.Block, after: func(j *runningJob) { j.setTopicConfig(j.source, "retention.ms", "60000") }},
	} {
		t.Run(check, func(t *testing.T) {
			t.Parallel()
			j := newRunningJob(t, faultyCopies)
			draft, p := j.draft(), j.process()
			if c.before != nil {
				p.on(beforeStop, func() { c.before(j) })
			} else {
				_, _ = p.killedAt(stopRecorded).cutover(draft)
				c.after(j)
				p = j.process()
			}
			done := p.on(stopRecorded, func() { j.write("late", 1) }).on(planRecorded, func() { j.write("later", 1) }).
				reach(migration.StageStarted, draft, until(migration.StageStarted))
			stored, err := migration.ReadPlan(filepath.Join(j.request.Dir, "plan.json"))
			j.must(err)
			isIt := func(f offsetmap.Finding) bool {
				return f.Check == check && f.Severity == offsetmap.Warn && f.SinceDraft == c.severity
			}
			if !slices.ContainsFunc(done.NewFindings(), isIt) || !slices.ContainsFunc(stored.Body.Findings, isIt) {
				t.Errorf("the new findings are %v, want %s among them and in the stored plan", done.NewFindings(), check)
			}
		})
	}
}

func TestCutover_OnlyTheDraftsApprovalStartsAPlanWithAToleratedFinding(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	draft := j.draft()
	_, _ = j.process().killedAt(stopRecorded).cutover(draft)
	j.setTopicConfig(j.source, "retention.ms", "60000")
	j.source.produce(t, 0, 1)
	killed, _ := j.process().killedAt("after journal verify done #1").cutover(draft)
	plan := killed.Plan

	_, err := j.process().Start(t.Context(), plan, migration.Approval{Digest: plan.Digest, By: "ana"})
	j.wantError(err, nil, "source/rollback-until", "the approval of its draft")
	for _, digest := range []string{"", plan.Digest} {
		_, err = j.process().cutover(digest)
		j.wantError(err, nil, "nothing is being copied", "source/rollback-until")
	}
	_, err = j.process().cutover(draft, func(r *migration.CutoverRequest) {
		r.Acceptances = []offsetmap.Acceptance{accept("target/ends-moved", "*")}
	})
	j.wantError(err, nil, "a waiver has changed", "source/rollback-until")

	if done := j.process().reach(migration.StageProven, draft); done.Plan.Digest != plan.Digest {
		t.Errorf("the cutover started plan %s, want %s", done.Plan.Digest, plan.Digest)
	}
	j.process().reach(migration.StageStarted, plan.Digest, until(migration.StageStarted))
	j.wantExactCopy(1)
}

func TestCutover_AWaivedCountMayFall(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, faultyCopies)
	j.write("drop", 5)
	j.request.Acceptances = []offsetmap.Acceptance{
		accept("boundary/not-delivered", "orders-0:5"), accept("flink/not-a-copy", "orders"), accept("flink/not-a-copy", ""),
	}
	draft := j.draft()
	done := j.process().on(beforeStop, func() { j.write("kept", 1) }).on(planRecorded, func() { j.write("late", 1) }).
		reach(migration.StageStarted, draft, until(migration.StageStarted))
	waived := func(f offsetmap.Finding) bool { return f.Scope == "orders-0:4" && f.Accepted != nil }
	if !slices.ContainsFunc(done.Plan.Body.Findings, waived) || len(done.NewFindings()) > 0 {
		t.Errorf("want a waived count of 4 and nothing new among %v", done.Plan.Body.Findings)
	}
}

func TestCutover_BeforeTheStopOnlyATrulyNewWarningRefuses(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, faultyCopies)
	draft := j.draft()
	j.setTopicConfig(j.target, "message.timestamp.type", "LogAppendTime")
	_, err := j.process().cutover(draft)
	j.wantError(err, migration.ErrApproval, "the job keeps running", "target/timestamp-type")
	j.wantUntouched(0)

	j.setTopicConfig(j.target, "message.timestamp.type", "CreateTime")
	j.write("traced", 5, kgo.RecordHeader{Key: "trace"})
	j.process().on(planRecorded, func() { j.write("late", 1) }).reach(migration.StageStarted, draft, until(migration.StageStarted))
}

func TestCutover_AnOpenSourceTransactionRefusesOnlyAStopWithoutApproval(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.openTransaction()
	draft := j.draft()
	_, err := j.process().cutover("")
	j.wantError(err, nil, "the job keeps running", "source/offset-above-stable")
	j.wantUntouched(0)
	j.process().on(stopRecorded, func() { j.write("late", 1) }).reach(migration.StageStarted, draft, until(migration.StageStarted))
}

func TestCutover_CopiesTheFirstRecordOfAPartitionWithTheMarkerLatest(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, func(cfg *flinktest.Config) { cfg.StartAtLatest, cfg.Version = true, "1.17.2" })
	j.send(0, 6, nil)
	j.send(1, 6, nil)
	done := j.process().on(stopRecorded, func() { j.source.produce(t, 2, 1) }).reach(migration.StageProven, j.draft())
	if row := done.Plan.Body.Rows[2]; row.Rule != offsetmap.RuleFirstRecords || done.Proof.Copied != 1 {
		t.Errorf("orders-2 has the rule %s, and %d records were copied; want its first record", row.Rule, done.Proof.Copied)
	}
}

func TestCutover_NeitherAnUnsavedExportNorACheckThatSkipsThePauseHalts(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.options = append(j.options, migration.WithChecks(preflight.Check{ID: "acme/freeze", Judge: func(c *preflight.Case, r *preflight.Reporter) {
		if frozen := !j.flink.Running(); frozen && c.Question.Running {
			r.Block("", "a freeze has begun")
		}
	}}))
	j.must(os.MkdirAll(filepath.Join(j.request.Dir, "positions.json", "in-the-way"), 0o700))
	j.process().on(planRecorded, func() { j.source.produce(t, 0, 1) }).reach(migration.StageProven, j.draft())
}

// slowTasks reports no task until the clock has passed a time.
type slowTasks struct {
	migration.Connect
	job   *runningJob
	until *atomic.Int64
}

func (s slowTasks) Status(ctx context.Context, name string) (connectrest.Status, error) {
	status, err := s.Connect.Status(ctx, name)
	if s.job.now().Unix() < s.until.Load() {
		status.Tasks = nil
	}
	return status, err
}

func TestCutover_TasksThatStartSlowlyCauseNoWarning(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	var log bytes.Buffer
	var running atomic.Int64
	draft := j.draft()
	j.wrap = func(c migration.Connect) migration.Connect { return slowTasks{c, j, &running} }
	p := j.process(migration.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
	p.on(planRecorded, func() { j.source.produce(t, 0, 1) }).on(afterResume, func() { running.Store(j.now().Unix() + 10) })
	p.reach(migration.StageStarted, draft, until(migration.StageStarted))
	if text := log.String(); strings.Contains(text, "level=WARN") || !strings.Contains(text, "tasks to start") {
		t.Errorf("want a wait for the tasks and no warning in:\n%s", text)
	}
}
