//go:build e2e

package onecommand

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var everyVersion = flag.Bool("onecommand.all", false, "run each case on all of its Flink versions")

// sideBySide is how many cases run at once. They spend most of their time waiting. Each has a worker to itself,
// because a cutover refuses workers that other cutovers keep rebalancing.
const sideBySide = 3

const flink113, flink115, flink1, flink2 = flinklab.Flink113, flinklab.Flink115, flinklab.Flink1Tables, flinklab.Flink2

// A jobCase is a job, and what its user does.
type jobCase struct {
	name string
	// usual is the version that runs without -onecommand.all. If it is empty, none does.
	usual string
	// versions run with -onecommand.all. By default, Flink 1.20 and Flink 2.
	versions []string
	// job gets its name, its clusters and its topics from the case. A Pattern is appended to the
	// case's topic prefix.
	job flinklab.Copy
	// routes are appended to the case's topic prefix. By default, one topic keeps its name.
	routes []route
	// load is that of each route. It gets its topic and its rate from the case. By default, it has 6 partitions.
	load        load
	application bool
	// secured gives the case its own brokers, which enforce ACLs, and no worker.
	secured bool
	do      func(*migration)
}

// A route is a source topic, and the target topic of its copies.
type route struct{ from, to string }

func jobCases() []jobCase {
	everyFlink := []string{flink113, flink115, flink1, flink2}
	exactlyOnce := flinklab.Copy{Guarantee: offsetmap.SinkExactlyOnce}
	withLegacy := []string{flink113, flink115, flink1}
	return []jobCase{
		{name: "application", usual: flink2, job: flinklab.Copy{Kind: flinklab.ValueOnly}, application: true, do: approveInAdvance},
		{name: "application-killed", usual: flink1, application: true, do: killAfterTheStop},
		{name: "value-only", usual: flink1, job: flinklab.Copy{Kind: flinklab.ValueOnly}, do: approveInAdvance},
		{name: "sql-raw", usual: flink2, job: flinklab.Copy{Kind: flinklab.SQLRaw}, do: approveAtTheHalt},
		{name: "sql-json", usual: flink1, job: flinklab.Copy{Kind: flinklab.SQLJSON}, do: approveInAdvance},
		{name: "renaming", routes: []route{{"", "_dr"}}, do: approveInAdvance},
		{
			name: "statement-set", usual: flink2, versions: everyFlink, job: flinklab.Copy{Kind: flinklab.SQLRaw},
			routes: []route{{".a", ".a"}, {".b", ".b_dr"}, {".c", ".c"}}, do: approveAndRollBack,
		},
		{name: "pattern", versions: everyFlink, job: flinklab.Copy{Pattern: `\..*`}, routes: []route{{".a", ".a"}, {".b", ".b"}}, do: addALaterTopic},
		{name: "large-records", versions: everyFlink, job: flinklab.Copy{Producer: flinklab.LargeRecords(nil)}, do: approveInAdvance},
		{name: "exactly-once", usual: flink1, job: exactlyOnce, do: approveInAdvance},
		{name: "killed", usual: flink2, job: exactlyOnce, do: killAfterTheStop},
		{name: "failed-savepoint", usual: flink1, do: failTheSavepoint},
		{name: "filter", usual: flink2, job: flinklab.Copy{Kind: flinklab.Filter}, do: refuseJob},
		{name: "legacy", usual: flink113, versions: withLegacy, job: flinklab.Copy{Legacy: true}, do: approveWithoutWaiver},
		{name: "legacy-exactly-once", versions: withLegacy, job: flinklab.Copy{Legacy: true, Guarantee: offsetmap.SinkExactlyOnce}, do: approveWithoutWaiver},
		{name: "legacy-application", versions: []string{flink115}, job: flinklab.Copy{Legacy: true}, application: true, do: approveWithoutWaiver},
		{name: "exact-application", versions: flinklab.ClusterVersions(), application: true, do: approveWithoutWaiver},
	}
}

func (c jobCase) selectedVersions() []string {
	switch {
	case *everyVersion && c.versions == nil:
		return flinklab.TableVersions()
	case *everyVersion:
		return c.versions
	case c.usual != "":
		return []string{c.usual}
	}
	return nil
}

func TestInitAndCutover(t *testing.T) {
	// Each site has its own Flink clusters. Otherwise init would find jobs that read a third Kafka cluster, and ask about them.
	type site struct {
		lab.Site
		session func(testing.TB, string) *flinklab.Session
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	free := make(chan site, sideBySide)
	for range sideBySide {
		free <- site{lab.StartSite(t, lab.Options{}), sharedSessions(t)}
	}
	for _, c := range slices.Concat(jobCases(), unattendedCases(), aclCases()) {
		for _, version := range c.selectedVersions() {
			s := <-free
			wg.Go(func() { // t.Parallel would allow only one case for each core
				defer func() { free <- s }()
				t.Run(c.name+"/"+version, func(t *testing.T) {
					on := s
					if c.secured {
						on = site{secured(t, s.Site), sharedSessions(t)}
					}
					c.do(c.start(newUser(t, on.Site), version, on.session))
				})
			})
		}
	}
}

// sharedSessions returns a function that starts the session cluster of a version when a case first
// needs it. The clusters end with t.
func sharedSessions(t *testing.T) func(testing.TB, string) *flinklab.Session {
	sessions := map[string]*flinklab.Session{}
	return func(caller testing.TB, version string) *flinklab.Session {
		if sessions[version] == nil {
			sessions[version] = flinklab.StartSession(outliving{caller, t}, version)
		}
		return sessions[version]
	}
}

// outliving fails a subtest, but what it starts lives as long as the parent test.
type outliving struct {
	testing.TB
	parent testing.TB
}

func (o outliving) Cleanup(f func())         { o.parent.Cleanup(f) }
func (o outliving) Context() context.Context { return o.parent.Context() }
func (o outliving) TempDir() string          { return o.parent.TempDir() }

// start creates the topics, loads them, and returns when the job copies all of them.
func (c jobCase) start(u *user, version string, session func(testing.TB, string) *flinklab.Session) *migration {
	m := &migration{user: u, job: c.job, version: version, prefix: c.name + "-" + strings.ReplaceAll(version, ".", "")}
	m.job.Name, m.job.Source, m.job.Target = "copy-"+m.prefix, u.Source.Bootstrap, u.Target.Bootstrap
	m.job.Renames = map[string]string{}
	m.load = c.load
	m.load.partitions, m.load.large = cmp.Or(c.load.partitions, 6), m.job.Producer["max.request.size"] != ""
	m.load.backlog, m.load.perSecond, m.load.every = 100, 100, 200*time.Millisecond
	if c.job.Kind == flinklab.Union {
		m.third = lab.Start(u.T, lab.Options{BrokersOnly: true}).Target
		m.job.SecondTarget = m.third.Bootstrap
	}
	if c.routes == nil {
		c.routes = []route{{}}
	}
	for _, r := range c.routes {
		r = m.addRoute(r)
		m.job.Topics, m.job.Renames[r.from] = append(m.job.Topics, r.from), r.to
	}
	if c.job.Pattern != "" {
		m.job.Pattern, m.job.Topics = m.prefix+c.job.Pattern, nil
	} else if len(m.routes) == 1 {
		m.job.From, m.job.Topics = m.routes[0].from, nil
	}
	if c.application {
		m.flink = flinklab.StartApplication(u.T, version, m.job).URL
	} else {
		m.session = session(u.T, version)
		m.flink = m.session.URL
		m.jobID = m.session.Submit(u.T, m.job)
	}
	m.awaitCopying()
	if c.job.FromLatest {
		m.optional = orders(u.T, u.Source, m.job.From)
	}
	return m
}

// A migration is one running job, and the user who replaces it.
type migration struct {
	*user
	job       flinklab.Copy
	version   string
	prefix    string // of the topics
	routes    []route
	load      load              // of each route
	third     *lab.Broker       // the cluster of a second sink, or nil
	flink     string            // the URL of the REST API
	session   *flinklab.Session // nil in application mode
	jobID     string            // empty in application mode
	stopLoads []func()
	// optional holds the source records that may be older than the job. The target may lack them.
	optional map[order]int
}

// addRoute puts the prefix before both names, creates the topics, and starts a load.
func (m *migration) addRoute(r route) route {
	m.T.Helper()
	r = route{m.prefix + r.from, m.prefix + r.to}
	createTopic(m.T, m.Target, r.to, m.load.partitions)
	if m.third != nil {
		createTopic(m.T, m.third, r.to, m.load.partitions)
	}
	m.addSource(r)
	return r
}

// addSource creates the source topic of a route, and starts a load.
func (m *migration) addSource(r route) {
	m.T.Helper()
	createTopic(m.T, m.Source, r.from, m.load.partitions)
	m.routes = append(m.routes, r)
	l := m.load
	l.topic = r.from
	m.stopLoads = append(m.stopLoads, l.start(m.T, m.Source))
}

func approveAndRollBack(m *migration) {
	m.approve(m.draft())
	m.awaitCopying()
	m.Edit(migrationFile, "flushTimeout: 30s", "flushTimeout: 5s") // the worker's; the rollback waits this long
	m.Run(0, "-f", "migration.yaml", "rollback", "--rewrite-savepoint", "back", "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted", "--by", "li")
	m.job.Restore = filepath.Join(m.Dir, "back")
	m.session.Submit(m.T, m.job)
	m.count()
}

// addALaterTopic leaves it to the connector to create the target topic.
func addALaterTopic(m *migration) {
	m.initialize(m.flink, m.job.Name, "--topic-pattern", m.job.Pattern)
	m.approve(m.dryRun())
	later := m.prefix + ".later"
	m.addSource(route{later, later})
	m.expect(m.Run(0, "-f", "migration.yaml", "watch", "-o", "wide").Stdout, later+"-5")
	m.count()
}

func approveInAdvance(m *migration) {
	m.finish(m.draft())
}

func approveWithoutWaiver(m *migration) {
	draft := m.draft()
	text, err := os.ReadFile(filepath.Join(m.Dir, "migration.yaml"))
	must(m.T, err)
	if bytes.Contains(text, []byte("\naccept:")) || m.edited > 3 {
		m.T.Errorf("%d lines were edited, want three and no waiver:\n%s", m.edited, text)
	}
	m.finish(draft)
}

func approveAtTheHalt(m *migration) {
	m.initialize(m.flink, m.job.Name)
	halt := m.Run(3, cutover()...)
	m.expect(halt.Stderr, "the plan needs a person's approval", "flink run --fromSavepoint")
	m.finish(m.Digest(halt))
}

func killAfterTheStop(m *migration) {
	ctx, kill := context.WithCancel(m.T.Context())
	defer kill()
	var stops atomic.Int32
	dead := make(chan struct{})
	m.interceptStop(func(_ string, send func()) {
		send()
		if stops.Add(1) == 1 {
			kill()
			<-dead
		}
	})
	draft := m.draft()
	func() {
		defer close(dead)
		m.RunUntil(ctx, lab.Killed, cutover("--approve", draft)...)
	}()
	m.finish(draft)
	if n := stops.Load(); n != 1 {
		m.T.Errorf("Flink received %d stop requests, want 1", n)
	}
}

func failTheSavepoint(m *migration) {
	var once sync.Once
	m.interceptStop(func(directory string, send func()) {
		once.Do(func() { // Flink cannot create the directory if a file has its name
			if err := os.WriteFile(strings.TrimPrefix(directory, "file://"), nil, 0o600); err != nil {
				m.T.Error(err)
			}
		})
		send()
	})
	draft := m.draft()
	m.expect(m.Run(1, cutover("--approve", draft)...).Stderr, "the Flink job was not stopped", "still copies records")
	m.awaitCopying()
	m.finish(draft)
}

func refuseJob(m *migration) {
	flags := m.jobFlags(m.flink, m.job.Name)
	m.expect(m.Run(3, append([]string{"assess"}, flags...)...).Stdout, "cannot be replaced")
	m.Run(3, m.initCommand(m.flink, m.job.Name)...)
	if files, err := os.ReadDir(m.Dir); err != nil || len(files) > 0 {
		m.T.Errorf("init wrote %v (%v), want no file", files, err)
	}
}

// draft runs init and a dry run, and returns the draft's digest.
func (m *migration) draft() string {
	m.T.Helper()
	m.initialize(m.flink, m.job.Name)
	return m.dryRun()
}

func (m *migration) dryRun() (digest string) {
	m.T.Helper()
	return m.Digest(m.Run(0, cutover("--dry-run")...))
}

// finish approves the digest, and checks the result.
func (m *migration) finish(digest string) {
	m.T.Helper()
	m.approve(digest)
	m.count()
}

func (m *migration) approve(digest string) {
	m.T.Helper()
	m.approveAndExpect(digest, "The cutover is done and proven. Copying paused for")
}

func (m *migration) approveAndExpect(digest string, phrases ...string) {
	m.T.Helper()
	m.expect(m.Run(0, cutover("--approve", digest)...).Stdout, phrases...)
	m.Run(0, "audit", "state/evidence.tar")
}

// count checks that the target has every record, and only the announced duplicates.
func (m *migration) count() {
	m.T.Helper()
	if duplicates, want := m.compareAll(), m.announcedDuplicates(); duplicates != want {
		m.T.Errorf("the target has %d duplicated or foreign records, want %d", duplicates, want)
	}
}

// compareAll checks that every topic is being copied, stops the load, and compares both clusters.
// It returns how many duplicated or foreign records the target has.
func (m *migration) compareAll() int {
	m.T.Helper()
	m.awaitCopying()
	for _, stop := range m.stopLoads {
		stop()
	}
	duplicates := 0
	for _, r := range m.routes {
		duplicates += m.compare(r)
	}
	return duplicates
}

// announcedDuplicates returns how many records the cutover has found on the target beyond the
// cutover offsets. Only a FlinkKafkaConsumer and Flink 1.13 may cause any.
func (m *migration) announcedDuplicates() int {
	if !m.job.Legacy && m.version != flink113 {
		return 0
	}
	return m.forecast().Records
}

// A forecast holds the duplicates that a plan has found, and their upper bound.
type forecast struct{ Records, AtMost int }

func (m *migration) forecast() forecast {
	text, err := os.ReadFile(filepath.Join(m.Dir, "state", "preflight.json"))
	must(m.T, err)
	return decode[struct{ Forecast forecast }](m.T, text).Forecast
}

func (m *migration) expect(text string, phrases ...string) {
	m.T.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(text, phrase) {
			m.T.Errorf("the output does not say %q", phrase)
		}
	}
}

// interceptStop puts a proxy in front of Flink. It passes each stop request to handle, which must
// call send to forward it. The program gets Flink's response when handle returns.
func (m *migration) interceptStop(handle func(directory string, send func())) {
	flink, err := url.Parse(m.flink)
	must(m.T, err)
	proxy := httputil.NewSingleHostReverseProxy(flink)
	// Like an application cluster that has exited, the proxy then gives no response.
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/stop") {
			proxy.ServeHTTP(w, r)
			return
		}
		var stop struct{ TargetDirectory string }
		body, err := io.ReadAll(r.Body)
		if err = cmp.Or(err, json.Unmarshal(body, &stop)); err != nil {
			m.T.Errorf("the stop request: %v", err)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		response := httptest.NewRecorder()
		handle(stop.TargetDirectory, func() { proxy.ServeHTTP(response, r) })
		w.Header().Set("Content-Type", response.Header().Get("Content-Type"))
		w.WriteHeader(response.Code)
		w.Write(response.Body.Bytes())
	}))
	m.T.Cleanup(server.Close)
	m.flink = server.URL
}
