//go:build e2e

package alljobs

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var twenty = flag.Bool("alljobs.twenty", false, "run 20 jobs on three Flink clusters, instead of five on one")

// directory is the user's directory of migrations.
const directory = "migrations"

// A fleet is a team's running jobs, and the user who replaces them.
type fleet struct {
	*stage
	jobs   []*job
	routes []route
	flinks []string // the URLs that the user gives

	mu      sync.Mutex
	stopped []string // the job id of each stop request
	kill    func()   // ends the running cutover, and returns when it is gone
}

func TestAllJobsAndLifeAfterTheCutover(t *testing.T) {
	lab.Require(t, lab.Promtool)
	// The short run also shortens the waits of the worker and of the program.
	jobs, options, every := fewJobs(), lab.Options{OffsetFlushInterval: 2 * time.Second}, time.Second
	if *twenty {
		jobs, options, every = twentyJobs(), lab.Options{}, 5*time.Second
	}
	f := &fleet{stage: newStage(t, options), jobs: jobs}
	f.start()
	defer f.holdServers()

	f.cutOver()
	f.checkStatus()
	f.checkCount("after the cutover")

	watcher, metrics := f.watch(directory, every)
	p := startPrometheus(t, metrics, monitoring)
	p.await("a proof of each migration", fmt.Sprintf("count(flinkmm2_proof_timestamp_seconds) == %d", len(f.migrations(directory))))
	f.update()
	f.awaitQuiet(p, "after the update")
	f.rollBack(f.job("orders"))
	f.checkCount("after the update and the rollback")
	f.awaitQuiet(p, "after the rollback")
	if fired := p.query(`max_over_time(ALERTS{alertname!="MirrorNoWorkers", alertstate="firing"}[1h])`); fired != nil {
		t.Errorf("these false alerts have fired: %q", fired)
	}
	t.Logf("alerts whose condition held for a moment: %q", p.query("max_over_time("+alerts+"[1h])"))

	// The silence means something only if a real fault raises an alert.
	_, err := call(t.Context(), http.MethodPut, f.Worker.RESTURL+"/connectors/copy-payments/stop")
	must(t, err)
	p.await("an alert about the stopped connector", `ALERTS{alertname="MirrorConnectorStopped", migration="copy-payments"}`)
	if !watcher.running() {
		t.Error("the watching process has ended")
	}
	t.Logf("$ flinkmm2 -f %s watch --follow\n%s", directory, watcher.output())
}

// start returns when every job has copied its backlog. The savepoints of Flink 1.20 go to an S3 server.
func (f *fleet) start() {
	s3 := lab.StartS3(f.T)
	f.Env = s3.Env()
	f.prepare(time.Second, f.jobs...)
	clusters := map[string]*flink{}
	for _, j := range f.jobs {
		if clusters[j.version] == nil {
			var options []flinklab.ClusterOption
			if j.version == flinklab.Flink1Tables {
				options = append(options, flinklab.WithS3(s3))
			}
			clusters[j.version] = f.startFlink(j.version, f.onStop, options...)
			f.flinks = append(f.flinks, clusters[j.version].proxy)
		}
		f.submit(clusters[j.version], j)
	}
	f.routes = routesOf(f.jobs...)
	f.checkCount("before the cutover")
}

// job returns the job that reads a topic.
func (f *fleet) job(topic string) *job {
	return f.jobs[slices.IndexFunc(f.jobs, func(j *job) bool { return j.From == topic })]
}

// connectorsOf returns how many connectors replace a job.
func connectorsOf(j *job) int {
	switch {
	case j.Kind == flinklab.Filter:
		return 0
	case j.AlsoTo != "":
		return 2
	}
	return 1
}

// onStop checks that no other job is in its pause. It kills the program in the pause of the job with two sinks.
func (f *fleet) onStop(jobID string, send func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	want := 0
	for _, j := range f.jobs {
		if j.id != jobID && slices.Contains(f.stopped, j.id) {
			want += connectorsOf(j)
		}
	}
	if running, err := f.runningConnectors(); err != nil || running != want {
		f.T.Errorf("%d connectors run at the stop of job %s (%v), want the %d of all jobs that were stopped before", running, jobID, err, want)
	}
	f.stopped = append(f.stopped, jobID)
	send()
	if jobID == f.job("payments").id {
		f.kill()
	}
}

// cutOver replaces the jobs with three commands. The last one is killed, and repeated.
func (f *fleet) cutOver() {
	t := f.T
	if listed := f.initAll(directory, f.flinks...).Stdout; !strings.Contains(listed, "copy-logins") {
		t.Error("init does not list the filter")
	}
	want := 0
	for _, j := range f.jobs {
		want += connectorsOf(j)
	}
	if written := f.migrations(directory); len(written) != want {
		t.Fatalf("init has written %d migrations, want %d: %q", len(written), want, written)
	}
	shared := filepath.Join(directory, "shared.yaml")
	edited := f.Attest(shared)
	t.Logf("%d jobs, %d migrations, %d edited lines, %d prepared waivers", len(f.jobs), want, edited, f.waive(directory))
	if edited != 3 {
		t.Errorf("%d lines were edited, want 3", edited)
	}
	if !*twenty {
		f.Write(shared, f.Read(shared)+"window: 1s\n")
	}

	approve := []string{"-f", directory, "cutover", "--by", "li", "--approve", f.Digest(f.Run(0, "-f", directory, "cutover", "--dry-run"))}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	gone := make(chan struct{})
	f.mu.Lock()
	f.kill = func() {
		cancel()
		<-gone
	}
	f.mu.Unlock()
	func() {
		defer close(gone)
		f.RunUntil(ctx, lab.Killed, approve...)
	}()
	f.Run(0, approve...)

	f.mu.Lock()
	defer f.mu.Unlock()
	for _, j := range f.jobs {
		wantState, wantStops := "FINISHED", 1
		if j.Kind == flinklab.Filter {
			wantState, wantStops = "RUNNING", 0
		}
		stops := strings.Count(strings.Join(f.stopped, " "), j.id)
		if state := f.state(j); state != wantState || stops != wantStops {
			t.Fatalf("the job of %s is %s after %d stop requests, want %s after %d", j.sources(), state, stops, wantState, wantStops)
		}
	}
}

func (f *fleet) checkStatus() {
	table := f.Run(0, "-f", directory, "status").Stdout
	for _, file := range f.migrations(directory) {
		if name := filepath.Base(filepath.Dir(file)); !strings.Contains(table, "\n"+name+" ") {
			f.T.Errorf("status has no line for %s", name)
		}
	}
}

// checkCount requires every record exactly once. It first writes to every source, also the idle one.
func (f *fleet) checkCount(when string) {
	f.T.Helper()
	for _, r := range f.routes {
		f.load.write(partitions, r.from)
	}
	got := f.count(f.routes)
	f.T.Logf("independent count %s: %d target topics, %+v", when, len(f.routes), got)
	if got.duplicated+got.foreign > 0 {
		f.T.Errorf("%s, the target has %d duplicated and %d foreign records, want none", when, got.duplicated, got.foreign)
	}
}

// configure changes a migration's connector.json.
func (s *stage) configure(name string, changed map[string]string) {
	file := filepath.Join(directory, name, "connector.json")
	config := decode[map[string]string](s.T, []byte(s.Read(file)))
	maps.Copy(config, changed)
	text, err := json.MarshalIndent(config, "", "  ")
	must(s.T, err)
	s.Write(file, string(text))
}

// update changes the settings of two connectors, and adds a topic to a third. One of them is rolled back later.
func (f *fleet) update() {
	added := &job{From: "clicks-asia"}
	f.prepare(time.Second, added)
	f.routes = append(f.routes, routesOf(added)...)
	topics := decode[map[string]string](f.T, []byte(f.Read(filepath.Join(directory, "copy-clicks", "connector.json"))))["topics"]
	changes := map[string]map[string]string{
		"copy-orders":   {"tasks.max": "2", "producer.override.compression.type": "zstd"},
		"copy-payments": {"emit.offset-syncs.enabled": "true", "offset-syncs.topic.replication.factor": "1"},
		"copy-clicks":   {"topics": topics + "," + added.From},
	}
	for name, changed := range changes {
		f.configure(name, changed)
	}
	f.Run(0, "-f", directory, "update", "--by", "li", "--approve", f.Digest(f.Run(0, "-f", directory, "update", "--dry-run")))
	for name, changed := range changes {
		live := get[map[string]string](f.T, f.Worker.RESTURL+"/connectors/"+name+"/config")
		for key, value := range changed {
			if live[key] != value {
				f.T.Errorf("%s has %s=%s after the update, want %s", name, key, live[key], value)
			}
		}
	}
}

// rollBack writes a savepoint beside the job's final one on the S3 server, and restores the job from it.
func (f *fleet) rollBack(j *job) {
	dir := filepath.Join(directory, "copy-"+j.From)
	f.Edit(filepath.Join(dir, "migration.yaml"), "flushTimeout: 30s", "flushTimeout: 5s") // the worker's; the rollback waits this long
	type checkpoints struct {
		Latest struct {
			Savepoint struct {
				Path string `json:"external_path"`
			}
		}
	}
	final := get[checkpoints](f.T, j.flink.URL+"/jobs/"+j.id+"/checkpoints").Latest.Savepoint.Path
	if !strings.HasPrefix(final, "s3://") {
		f.T.Fatalf("the final savepoint is %q, want one on the S3 server", final)
	}
	j.Restore = final + "-rollback"
	f.Run(0, "-f", dir, "rollback", "--rewrite-savepoint", j.Restore, "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted")
	f.submit(j.flink, j)
}

// awaitQuiet waits for a whole new round of the watching process. No alert's condition may hold afterwards.
func (f *fleet) awaitQuiet(p prometheus, when string) {
	f.T.Helper()
	for range 2 { // the first round may have begun earlier
		p.await("a round", fmt.Sprintf("flinkmm2_round_timestamp_seconds > %d", time.Now().Unix()))
	}
	time.Sleep(time.Second) // one evaluation of the rules
	if pending := p.query(alerts); pending != nil {
		f.T.Errorf("%s, the conditions of these false alerts hold: %q", when, pending)
	}
}
