//go:build e2e && yarn

package alljobs

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// An application is what the ResourceManager says about one.
type application struct {
	ID, State    string
	AMRPCAddress string
}

func TestThreeApplicationsOnYARN(t *testing.T) {
	s := newStage(t, lab.Options{})
	yarn := lab.StartYARN(t, lab.InstallFlink(t))
	s.Env = []string{"HADOOP_CONF_DIR=" + yarn.ConfDir}
	jobs := plainJobs("yarn", 3)
	s.prepare(tick, jobs...)
	for i, j := range jobs {
		yarn.Submit(t, i == 2, j.From, s.Source, s.Target)
	}
	defer s.holdServers()
	s.count(routesOf(jobs...))
	applicationOf := func(id string) application {
		return get[struct{ App application }](t, yarn.URL+"/ws/v1/cluster/apps/"+id).App
	}

	// A second ResourceManager is down: it closes each connection.
	down := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer down.Close()
	s.initAll(directory, down.URL, yarn.URL, "--flink-user", "li")
	s.Attest(filepath.Join(directory, "shared.yaml"))
	files := s.migrations(directory)
	if len(files) != len(jobs) {
		t.Fatalf("init has written %q, want a migration for each application", files)
	}
	var trackingURLs []string
	for _, file := range files {
		trackingURLs = append(trackingURLs, regexp.MustCompile(`rest: "(.*/proxy/.*)"`).FindStringSubmatch(s.Read(file))[1])
	}

	restarted := applicationOf(filepath.Base(trackingURLs[1]))
	yarn.KillJobManager(t, restarted.ID)
	await(t, "a checkpoint under the new JobManager", func() bool {
		now := applicationOf(restarted.ID)
		if now.State != "RUNNING" || now.AMRPCAddress == restarted.AMRPCAddress {
			return false
		}
		id := regexp.MustCompile(`job: "(\w+)"`).FindStringSubmatch(s.Read(files[1]))[1]
		body, err := call(t.Context(), http.MethodGet, "http://"+now.AMRPCAddress+"/jobs/"+id+"/checkpoints")
		return err == nil && decode[struct{ Counts struct{ Completed int } }](t, body).Counts.Completed > 1
	})
	before := s.count(routesOf(jobs...)) // the restart has made duplicates

	approve := []string{"-f", directory, "cutover", "--by", "li", "--approve", s.Digest(s.Run(0, "-f", directory, "cutover", "--dry-run"))}
	first := applicationOf(filepath.Base(trackingURLs[0]))
	stop := s.killInTheStop(approve, files[0], "http://"+first.AMRPCAddress)
	await(t, "the application to end", func() bool { return applicationOf(first.ID).State == "FINISHED" })
	if status := s.Run(3, "-f", directory, "status"); !strings.Contains(status.Stdout, "cutover --approve") {
		t.Error("the status does not say how to continue")
	}
	atLeast := time.Since(stop.At).Seconds()
	done := s.Run(0, approve...)
	if paused := pausesIn(t, done); len(paused) != len(jobs) || paused[0] < atLeast {
		t.Errorf("the pauses are %v, want one for each job, and the first of at least %.1f s", paused, atLeast)
	}
	s.Run(0, "-f", directory, "status")
	after := s.count(routesOf(jobs...))
	t.Logf("the independent count: %+v", after)
	if after.duplicated != before.duplicated || after.foreign > 0 {
		t.Errorf("the count was %+v before the cutover, and is %+v; want no further duplicates", before, after)
	}
	for i, file := range files {
		plan := decode[struct {
			Body struct{ FoundGroup struct{ ID string } }
		}](t, []byte(s.Read(filepath.Join(filepath.Dir(file), "state", "plan.json"))))
		if got, want := plan.Body.FoundGroup.ID, "copy-"+jobs[i].From; got != want {
			t.Errorf("the plan records group %q, want %q", got, want)
		}
	}
}

// killInTheStop kills a cutover as soon as Flink knows its stop. It then reads the stop's result, so that the
// JobManager exits, and only HDFS has the savepoint. It returns the journal's intent.
func (s *stage) killInTheStop(args []string, file, jobManager string) journal.Entry {
	path := filepath.Join(s.Dir, filepath.Dir(file), "state", "journal.jsonl")
	last := func() journal.Entry {
		text, _ := os.ReadFile(path)
		lines := strings.Split(string(text), "\n")
		return decode[journal.Entry](s.T, []byte(lines[len(lines)-2]))
	}
	result := func(e journal.Entry) string {
		body, _ := call(s.T.Context(), http.MethodGet, jobManager+"/jobs/"+e.Stop.Job+"/savepoints/"+e.Stop.ID)
		return string(body)
	}
	running, kill := context.WithCancel(s.T.Context())
	defer kill()
	go func() {
		defer kill()
		for ; running.Err() == nil; time.Sleep(2 * time.Millisecond) {
			if e := last(); e.Stop != nil && (e.Phase != journal.PhaseBegin || strings.Contains(result(e), `"status"`)) {
				return
			}
		}
	}()
	s.RunUntil(running, lab.Killed, args...)
	intent := last()
	if intent.Stop == nil || intent.Phase != journal.PhaseBegin {
		s.T.Fatalf("the kill has come after the stop: %+v", intent)
	}
	await(s.T, "the result of the stop", func() bool { return !strings.Contains(result(intent), "IN_PROGRESS") })
	return intent
}

func TestAJobInItsOwnProcessPausesLikeOneOnASessionCluster(t *testing.T) {
	s := newStage(t, lab.Options{})
	jobs := []*job{{From: "a-session", Kind: flinklab.ValueOnly}, {From: "b-process"}}
	s.prepare(tick, jobs...)
	session := s.startFlink(flinklab.Flink1Tables, func(_ string, send func()) { send() })
	s.submit(session, jobs[0])
	own := lab.InstallFlink(t).RunInProcess(t, jobs[1].From, s.Source, s.Target)
	s.count(routesOf(jobs...))

	s.initAll(directory, session.URL, own, "--savepoint-dir", "file://"+t.TempDir())
	s.Attest(filepath.Join(directory, "shared.yaml"))
	done := s.Run(0, "-f", directory, "cutover", "--by", "li", "--approve", s.Digest(s.Run(0, "-f", directory, "cutover", "--dry-run")))
	if paused := pausesIn(t, done); len(paused) != 2 || paused[1] > paused[0]+2 {
		t.Errorf("the pauses are %v s, want the second within two seconds of the first", paused)
	}
	if _, err := call(t.Context(), http.MethodGet, own+"/config"); err == nil {
		t.Error("the job's own cluster still answers")
	}
	s.Run(0, "-f", directory, "status")
	if count := s.count(routesOf(jobs...)); count.duplicated+count.foreign > 0 {
		t.Errorf("the independent count is %+v, want every record once", count)
	}
}
