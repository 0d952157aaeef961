//go:build volume && linux

package volume

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	exactlyOnceRate = 20_000
	busyConnector   = "copy-" + busyTopic
)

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

	j.cutOver(t)
	j.stopLoad()
	j.verifyExactlyOnce(t)
}

func TestExactlyOnceWorkerSurvivesAStalledTargetWithTheAdvisedHeap(t *testing.T) {
	const backlog = 1_000_000
	// The target's only broker must stay the leader. Kafka 4.3.1 skips the abort marker of a partition without one (KAFKA-20734).
	s := newBrokers(t, lab.Properties{"broker.session.timeout.ms": "300000"})
	s.guarantee = offsetmap.SinkExactlyOnce
	s.startFirstWorker(t)
	j := &busyJob{stage: s, dir: t.TempDir(), writer: s.source.writer(t, busyTopic, 12)}
	s.target.recreate(t, busyTopic, 12, 1)
	j.writer.write(t, backlog)
	s.run(t, 0, filepath.Join(j.dir, "migration.yaml"), "init", "--start", "earliest", "--name", busyConnector, "--topics", busyTopic, "--tasks", "12",
		"--source-bootstrap", s.source.address, "--target-bootstrap", s.target.address, "--connect", s.worker.RESTURL)
	heap := advisedHeap(t, s.run(t, 0, j.dir, "update", "--dry-run"))
	s.worker.Stop(t)
	s.setWorkerHeap(t, heap)
	s.worker.Start(t)
	s.setRoundTrips(0, far)
	s.create(t, busyConnector, readConfig(t, j.dir))
	await(t, "copies", func() bool { return s.target.count(t, busyTopic) > backlog/4 })

	s.target.Suspend(t)
	time.Sleep(5 * time.Second)
	t.Logf("the worker holds %d MiB of the advised %d MiB", liveHeap(t, s.worker.PID()), heap)
	time.Sleep(70 * time.Second) // a transaction expires after a minute
	s.target.Continue(t)
	// The worker has lost its group during the stall, so it restarts its tasks itself.
	await(t, "the rest of the backlog", func() bool {
		if !s.worker.Running() {
			t.Fatal("the worker has died")
		}
		return s.target.count(t, busyTopic) > backlog
	})
	j.verifyExactlyOnce(t)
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
		status, err := j.connect.Status(t.Context(), busyConnector)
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
	j.target.awaitStable(t, busyTopic, j.target.ends(t, busyTopic), 10_000)
	t.Logf("all partitions commit after %s", after)
}

// verifyExactlyOnce also counts the records up to the target's end, because a duplicate could follow the last record.
func (j *busyJob) verifyExactlyOnce(t *testing.T) {
	t.Helper()
	duplicates := j.target.verify(t, busyTopic, j.writer)
	written, ends := j.source.count(t, busyTopic), j.target.ends(t, busyTopic)
	if copied := j.target.countCommitted(t, busyTopic, nil, ends); copied != written || duplicates > 0 {
		t.Fatalf("the target has %d records with %d duplicates, want %d with none", copied, duplicates, written)
	}
	t.Logf("the target has all %d records once and in order, and %d markers and aborted records", written, sum(ends)-written)
}
