//go:build volume && linux

package volume

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	busyTopic = "shipments"
	busyRate  = 50_000
	digest    = `--approve (sha256:\w+)`
)

// A busyJob carries a steady load to a target that is 40 ms away.
type busyJob struct {
	*stage
	job      flinklab.Copy
	dir      string
	writer   *writer
	stopLoad func()
}

// startBusyJob also runs init, which must find nothing wrong.
func startBusyJob(t *testing.T, guarantee offsetmap.SinkGuarantee, perSecond int) *busyJob {
	s := newStage(t, guarantee)
	j := &busyJob{stage: s, job: s.tunedJob(busyTopic), dir: t.TempDir(), writer: s.source.writer(t, busyTopic, 12)}
	s.target.recreate(t, busyTopic, 12, 1)
	s.setRoundTrips(0, far)
	id := s.flink.Submit(t, j.job)
	j.stopLoad = j.writer.start(t, perSecond)
	time.Sleep(10 * time.Second) // Flink's metrics are this old
	j.awaitCaughtUp(t)
	wantNoWarning(t, s.initialize(t, j.dir, id))
	return j
}

func wantNoWarning(t *testing.T, output string) {
	t.Helper()
	if warning := regexp.MustCompile(`(?im)^.*(^warn|other producer|too busy|needs a decision|new since the draft).*$`).FindString(output); warning != "" {
		t.Errorf("want no warning, got: %s", warning)
	}
}

func (j *busyJob) awaitCaughtUp(t *testing.T) {
	t.Helper()
	await(t, "a lag under five seconds", func() bool { return j.target.lag(t, busyTopic) < smallLag })
}

// awaitSteadyLoad waits until the writer has made up for the time in which it had too little of the processors.
func (j *busyJob) awaitSteadyLoad(t *testing.T) {
	t.Helper()
	await(t, "twenty seconds of a steady load", func() bool { return j.writer.onTime.Load() > 20*busyRate })
}

func (j *busyJob) verify(t *testing.T) {
	t.Helper()
	j.stopLoad()
	duplicates := j.target.verify(t, busyTopic, j.writer)
	t.Logf("the target has all %d records in order, and %d duplicates", j.source.count(t, busyTopic), duplicates)
}

func (j *busyJob) writeConfig(t *testing.T, config map[string]string) {
	t.Helper()
	text, err := json.Marshal(config)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(j.dir, "connector.json"), text, 0o600))
}

// released returns the config that commit 58bca5b2 writes for the tuned job.
func released(config map[string]string) map[string]string {
	config = maps.Clone(config)
	maps.DeleteFunc(config, func(key, _ string) bool {
		return strings.HasPrefix(key, "producer.override.") || strings.HasSuffix(key, ".bytes") || strings.HasSuffix(key, ".records")
	})
	maps.Copy(config, map[string]string{"tasks.max": "4", "producer.override.compression.type": "lz4", "producer.override.max.request.size": "16777216"})
	return config
}

func TestCutoverCrashAndRollbackOfABusyJob(t *testing.T) {
	j := startBusyJob(t, offsetmap.SinkAtLeastOnce, busyRate)
	j.awaitSteadyLoad(t)
	j.writer.mostOverdue.Store(0)
	draft := j.run(t, 0, j.dir, "cutover", "--dry-run")
	// The dry run counts the records of two seconds. If the writer is late at their start or end, its real rate in them differs.
	overdue := int(j.writer.mostOverdue.Load())
	t.Logf("the writer was up to %d records late", overdue)
	tolerance := busyRate/5 + overdue/2
	if rate := number(t, find(t, `receive about (\d+) records a second`, draft)); rate < busyRate-tolerance || rate > busyRate+tolerance {
		t.Errorf("the dry run measures %d records a second, want %d, give or take %d", rate, busyRate, tolerance)
	}
	began := time.Now()
	done := j.run(t, 0, j.dir, "cutover", "--approve", find(t, digest, draft), "--by", "li")
	wantNoWarning(t, draft+done)
	find(t, `has caught up|will catch up`, done)
	j.awaitCaughtUp(t)
	t.Logf("the copy has caught up %s after the approval", time.Since(began))
	wantNoWarning(t, j.run(t, 0, j.dir, "cutover", "--approve", find(t, digest, draft), "--by", "li"))

	j.worker.Kill(t)
	j.restartWorker(t)
	j.awaitCaughtUp(t)
	j.run(t, 0, j.dir, "watch") // it fails if the crash exceeds the suggested maxDuplicates

	j.job.Restore = j.flink.SavepointDir + "/rollback"
	j.run(t, 0, j.dir, "rollback", "--rewrite-savepoint", j.job.Restore, "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted")
	j.flink.Submit(t, j.job)
	j.verify(t)
}

func TestHintsLeadFromAnUntunedConfigToACopyThatKeepsUp(t *testing.T) {
	j := startBusyJob(t, offsetmap.SinkAtLeastOnce, busyRate)
	config := released(readConfig(t, j.dir))
	j.writeConfig(t, config)

	const settings = `set these keys in the connector's config: (.*")`
	find(t, `(?s)falls behind.*`+settings, j.run(t, 6, j.dir, "rehearse"))
	j.awaitSteadyLoad(t)
	j.awaitCaughtUp(t) // the connector would inherit the backlog that the job has from the rehearsal
	draft := j.run(t, 0, j.dir, "cutover", "--dry-run")
	find(t, `connector/capacity.*`+settings, draft)
	behind := j.run(t, 6, j.dir, "cutover", "--approve", find(t, digest, draft), "--by", "li")
	find(t, `(?s)not done.*falls behind.*update --dry-run`, behind)

	must(t, json.Unmarshal([]byte("{"+find(t, settings, behind)+"}"), &config))
	j.writeConfig(t, config)
	update := j.run(t, 0, j.dir, "update", "--dry-run")
	wantNoWarning(t, update)
	j.run(t, 0, j.dir, "update", "--approve", find(t, digest, update))
	j.awaitCaughtUp(t)
	find(t, `(?s)done and proven.*(has caught up|will catch up)`, j.run(t, 0, j.dir, "cutover"))
	j.verify(t)
}
