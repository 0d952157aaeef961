//go:build volume && linux

package volume

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const exactlyOnceRate = 20_000

func TestExactlyOnceThroughCrashesARollbackAndASecondCutover(t *testing.T) {
	j := startBusyJob(t, offsetmap.SinkExactlyOnce, exactlyOnceRate)
	second := j.startWorker(t)
	j.cutOver(t)

	for _, w := range []*lab.Worker{second, j.worker, second} {
		j.awaitTasksOn(t, j.worker, second)
		w.Kill(t)
		w.Start(t)
		j.awaitCommits(t, "a killed worker")
	}

	j.awaitTasksOn(t, j.worker, second)
	second.Suspend(t)
	j.awaitTasksOn(t, j.worker)
	j.awaitCommits(t, "a frozen worker")
	second.Continue(t) // its tasks still have records that the other worker has copied since
	j.awaitTasksOn(t, j.worker, second)
	j.awaitCommits(t, "its return")
	j.run(t, 0, j.dir, "watch")

	j.job.Restore = j.flink.SavepointDir + "/rollback"
	j.run(t, 0, j.dir, "rollback", "--rewrite-savepoint", j.job.Restore, "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted")
	j.flink.Submit(t, j.job)
	j.awaitCommits(t, "the rollback")
	j.awaitCaughtUp(t)

	j.cutOver(t)
	j.verifyExactlyOnce(t)
}

func TestExactlyOnceWorkerSurvivesAStalledTargetWithTheAdvisedHeap(t *testing.T) {
	j := startBusyJob(t, offsetmap.SinkExactlyOnce, exactlyOnceRate)
	heap := advisedHeap(t, j.run(t, 0, j.dir, "cutover", "--dry-run"))
	j.worker.Stop(t)
	setHeap(t, heap)
	j.worker.Start(t)
	j.cutOver(t)

	// The first stall leaves a backlog, so that the second meets full transactions. It outlasts their timeout of a minute.
	j.target.Suspend(t)
	time.Sleep(30 * time.Second)
	j.target.Continue(t)
	copied := j.target.count(t, busyTopic)
	await(t, "copies of the backlog", func() bool { return j.target.count(t, busyTopic) > copied+5*exactlyOnceRate })
	j.target.Suspend(t)
	time.Sleep(75 * time.Second)
	t.Logf("the worker holds %d MiB of the advised %d MiB", liveHeap(t, j.worker.PID()), heap)
	j.target.Continue(t)

	began := time.Now()
	await(t, "the connector to catch up", func() bool {
		if !j.worker.Running() {
			t.Fatal("the worker has died")
		}
		j.restartFailedTasks(t)
		return j.target.lag(t, busyTopic) < smallLag
	})
	t.Logf("the connector has caught up after %.0f s", time.Since(began).Seconds())
	j.awaitTasksOn(t, j.worker)
	j.verifyExactlyOnce(t)
}

// restartFailedTasks follows the advice for a task whose transaction has expired. No task fails if the worker restarts
// them first, because it has lost its group during the stall.
func (j *busyJob) restartFailedTasks(t *testing.T) {
	t.Helper()
	status, err := j.connect.Status(t.Context(), "copy-"+busyTopic)
	if err != nil || !slices.ContainsFunc(status.Tasks, func(task connectrest.TaskStatus) bool { return task.State == connectrest.StateFailed }) {
		return
	}
	if update := j.run(t, 0, j.dir, "update", "--dry-run"); strings.Contains(update, "--approve") {
		j.run(t, 0, j.dir, "update", "--approve", find(t, digest, update))
	}
}

func (j *busyJob) cutOver(t *testing.T) {
	t.Helper()
	draft := j.run(t, 0, j.dir, "cutover", "--dry-run")
	done := j.run(t, 0, j.dir, "cutover", "--approve", find(t, digest, draft), "--by", "li")
	wantNoWarning(t, draft+done)
	find(t, `(?s)done and proven.*(has caught up|will catch up)`, done)
}

// awaitTasksOn waits until all tasks run, and exactly these workers have some.
func (j *busyJob) awaitTasksOn(t *testing.T, workers ...*lab.Worker) {
	t.Helper()
	var want []string
	for _, w := range workers {
		want = append(want, strings.TrimPrefix(w.RESTURL, "http://"))
	}
	slices.Sort(want)
	await(t, "running tasks on "+strings.Join(want, " and "), func() bool {
		status, err := j.connect.Status(t.Context(), "copy-"+busyTopic)
		var got []string
		for _, task := range status.Tasks {
			if task.State != connectrest.StateRunning {
				return false
			}
			got = append(got, task.WorkerID)
		}
		slices.Sort(got)
		return err == nil && slices.Equal(slices.Compact(got), want)
	})
}

// awaitCommits waits until every partition of the target has committed more than what may be in flight now.
func (j *busyJob) awaitCommits(t *testing.T, after string) {
	t.Helper()
	began := time.Now()
	j.target.awaitStable(t, busyTopic, j.target.ends(t, busyTopic), 10_000)
	t.Logf("after %s, all partitions copy within %.0f s", after, time.Since(began).Seconds())
}

// verifyExactlyOnce also counts the records up to the target's end, because a duplicate could follow the last record.
func (j *busyJob) verifyExactlyOnce(t *testing.T) {
	t.Helper()
	j.stopLoad()
	duplicates := j.target.verify(t, busyTopic, j.writer)
	written, ends := j.source.count(t, busyTopic), j.target.ends(t, busyTopic)
	if copied := j.target.countCommitted(t, busyTopic, nil, ends); copied != written || duplicates > 0 {
		t.Fatalf("the target has %d records with %d duplicates, want %d with none", copied, duplicates, written)
	}
	t.Logf("the target has all %d records once and in order, and %d markers and aborted records", written, sum(ends)-written)
}
