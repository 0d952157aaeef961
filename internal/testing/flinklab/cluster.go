package flinklab

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// Cluster is a Flink cluster whose JobManager and TaskManager share one JVM. It ends with the test
// that started it.
type Cluster struct {
	// URL is the base URL of the REST API.
	URL string
	// SavepointDir is the cluster's default savepoint directory, as a file: URI. It is empty after
	// [WithoutSavepointDir].
	SavepointDir string

	settings     []string
	s3           bool
	lineProtocol *lineProtocol
}

// ClusterOption changes the cluster that [StartSession] or [StartApplication] starts.
type ClusterOption func(*Cluster)

// WithoutSavepointDir leaves the cluster without a default savepoint directory.
func WithoutSavepointDir() ClusterOption { return func(c *Cluster) { c.SavepointDir = "" } }

// WithSavepointDir sets the cluster's default savepoint directory, as a file: URI.
func WithSavepointDir(uri string) ClusterOption { return func(c *Cluster) { c.SavepointDir = uri } }

// WithS3 gives the cluster Flink's S3 file system, as a plugin, and directs it to a server. The
// default savepoint directory is then s3://savepoints/flink. It works with [Flink1Tables] and [Flink2].
func WithS3(server lab.S3) ClusterOption {
	return func(c *Cluster) {
		c.s3 = true
		c.SavepointDir = "s3://" + lab.S3Bucket + "/flink"
		c.settings = append(c.settings, "s3.endpoint="+server.Endpoint, "s3.path.style.access=true",
			"s3.access-key="+lab.S3AccessKey, "s3.secret-key="+lab.S3SecretKey)
	}
}

// WithSetting sets a key of the cluster's Flink configuration.
func WithSetting(key, value string) ClusterOption {
	return func(c *Cluster) { c.settings = append(c.settings, key+"="+value) }
}

// Session is a session cluster with 32 slots. A job takes one slot for each unit of parallelism.
type Session struct {
	Cluster

	submitting sync.Mutex
}

// StartSession starts a session cluster. version is one of [ClusterVersions]; empty means the newest.
func StartSession(t testing.TB, version string, options ...ClusterOption) *Session {
	t.Helper()
	return &Session{Cluster: startCluster(t, version, "session", nil, options)}
}

// Submit starts a job and returns its id when every subtask runs. The job runs until it is stopped
// by REST or the cluster ends. Parallel tests can share a Session.
func (s *Session) Submit(t testing.TB, c Copy) (jobID string) {
	t.Helper()
	args, err := c.arguments()
	if err != nil {
		t.Fatal(err)
	}
	s.submitting.Lock()
	defer s.submitting.Unlock()
	s.lineProtocol.process.Tell(t, strings.Join(args, "\t"))
	return s.awaitRunning(t, s.lineProtocol.await(t, 3*answerWithin, "JOB")) // the first SQL job loads the planner
}

// Cancel ends a job as flink cancel does, and returns when the job is canceled.
func (s *Session) Cancel(t testing.TB, jobID string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), answerWithin)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPatch, s.URL+"/jobs/"+jobID+"?mode=cancel", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusAccepted {
		t.Fatalf("PATCH %s: %s", req.URL, resp.Status)
	}
	for ; ; time.Sleep(5 * pollEvery) {
		jobs, err := s.overview(ctx)
		if err != nil {
			t.Fatalf("waiting until the job %s is canceled: %v", jobID, err)
		}
		if slices.ContainsFunc(jobs, func(job jobOverview) bool { return job.ID == jobID && job.State == "CANCELED" }) {
			return
		}
	}
}

// Application is a cluster in application mode. After a stop by REST, the JVM exits as soon as the
// stop's result has been read once.
type Application struct {
	Cluster

	// JobID is the id of the cluster's only job.
	JobID string
}

// StartApplication starts a job in application mode, and returns when every subtask runs. version
// is one of [ClusterVersions]; empty means the newest.
func StartApplication(t testing.TB, version string, c Copy, options ...ClusterOption) *Application {
	t.Helper()
	args, err := c.arguments()
	if err != nil {
		t.Fatal(err)
	}
	cluster := startCluster(t, version, "application", append([]string{"--"}, args...), options)
	return &Application{Cluster: cluster, JobID: cluster.awaitRunning(t, "")}
}

// Restarting reports whether a job has failed, and waits for its restart.
func (c *Cluster) Restarting(t testing.TB, jobID string) bool {
	t.Helper()
	jobs, err := c.overview(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(jobs, func(job jobOverview) bool { return job.ID == jobID && job.State == "RESTARTING" })
}

// Running reports whether the cluster's JVM is alive.
func (c *Cluster) Running() bool { return c.lineProtocol.process.Running() }

// PID returns the process id of the cluster's JVM.
func (c *Cluster) PID() int { return c.lineProtocol.process.PID() }

// FetchCluster puts the jars for a [Cluster] of a release into the cache, and returns their directory.
func FetchCluster(t testing.TB, version string) string {
	t.Helper()
	if !slices.Contains(ClusterVersions(), version) {
		t.Fatalf("flink version %q: want one of %q", version, ClusterVersions())
	}
	Require(t)
	dir, err := fetch(t.Context(), version, tables, t.TempDir())
	if err != nil {
		lab.RequireParts(t, lab.Flink, err.Error())
	}
	return dir
}

func startCluster(t testing.TB, version, mode string, job []string, options []ClusterOption) Cluster {
	t.Helper()
	version = cmp.Or(version, Flink2)
	dir := FetchCluster(t, version)
	c := Cluster{SavepointDir: "file://" + t.TempDir()}
	for _, option := range options {
		option(&c)
	}
	// /jobmanager/config shows a key as it was set, so use the keys that are usual in each release.
	rpc, checkpoints, savepoints := "pekko", "execution.checkpointing.dir", "execution.checkpointing.savepoint-dir"
	switch version {
	case Flink113, Flink115:
		rpc, checkpoints, savepoints = "akka", "state.checkpoints.dir", "state.savepoints.dir"
	case Flink1Tables:
		savepoints = "state.savepoints.dir"
	}
	// The default timeouts are too short for a JVM that starts on a busy machine.
	args := slices.Concat(reflection(), []string{"-Dpekko.remote.classic.startup-timeout=120s"}, flags(dir, "Cluster"), []string{
		mode, checkpoints + "=file://" + t.TempDir(), rpc + ".ask.timeout=2min", rpc + ".lookup.timeout=2min", rpc + ".startup-timeout=2min",
	})
	if c.SavepointDir != "" {
		args = append(args, savepoints+"="+c.SavepointDir)
	}
	program := lab.Program{Name: "flink-" + mode + "-" + version, Args: slices.Concat(args, c.settings, job)}
	if c.s3 {
		program.Env = []string{"FLINK_PLUGINS_DIR=" + s3Plugins(t, version), "AWS_EC2_METADATA_DISABLED=true", "AWS_REGION=" + lab.S3Region}
	}
	c.lineProtocol = startProgram(t, program, "READY")
	c.URL = c.lineProtocol.await(t, answerWithin, "REST")
	return c
}

// s3Plugins returns the S3 file system for a release. That of the first release of a line serves the whole line.
func s3Plugins(t testing.TB, version string) string {
	t.Helper()
	if version != Flink1Tables && version != Flink2 {
		t.Fatalf("flink version %q: S3 needs %s or %s", version, Flink1Tables, Flink2)
	}
	return lab.FlinkS3Plugins(t, version[:strings.LastIndex(version, ".")]+".0")
}

// awaitRunning returns a job's id when all its subtasks run, because Flink refuses a savepoint
// before that. An empty id matches any job.
func (c *Cluster) awaitRunning(t testing.TB, id string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), answerWithin)
	defer cancel()
	for {
		jobs, err := c.overview(ctx)
		for _, job := range jobs {
			switch {
			case id != "" && job.ID != id:
			case job.State == "RUNNING" && job.Tasks.Total > 0 && job.Tasks.Running == job.Tasks.Total:
				return job.ID
			case !slices.Contains([]string{"INITIALIZING", "CREATED", "RUNNING"}, job.State):
				t.Fatalf("%s: the job %s is %s", c.lineProtocol.process.Name(), job.ID, job.State)
			}
		}
		if !c.Running() {
			t.Fatalf("%s: the cluster ended before the job ran", c.lineProtocol.process.Name())
		}
		if ctx.Err() != nil {
			t.Fatalf("%s: the job did not run within %s: %v", c.lineProtocol.process.Name(), answerWithin, err)
		}
		time.Sleep(5 * pollEvery)
	}
}

type jobOverview struct {
	ID    string `json:"jid"`
	State string
	Tasks struct{ Total, Running int }
}

// overview lists the jobs. Unlike /jobs/ID, this endpoint is not cached, so polling it leaves no
// stale answer for the test.
func (c *Cluster) overview(ctx context.Context) ([]jobOverview, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL+"/jobs/overview", http.NoBody)
	if err != nil {
		return nil, err
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", req.URL, resp.Status)
	}
	var answer struct{ Jobs []jobOverview }
	err = json.NewDecoder(resp.Body).Decode(&answer)
	return answer.Jobs, err
}
