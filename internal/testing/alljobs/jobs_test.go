//go:build e2e

package alljobs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A job is a Flink job, and where it runs.
type job struct {
	flinklab.Copy
	// version selects the Flink cluster.
	version string
	// idle gives the source no records beyond its backlog.
	idle bool

	flink *flink
	id    string
}

// fewJobs has the kinds of job that a set treats specially, on one Flink cluster.
func fewJobs() []*job {
	const version = flinklab.Flink1Tables
	return []*job{
		{version: version, From: "orders"},
		{version: version, From: "payments", AlsoTo: "payments_archive"},
		{version: version, From: "clicks-eu", Name: "copy-clicks"},
		{version: version, From: "clicks-us", Name: "copy-clicks", idle: true},
		{version: version, From: "logins", Kind: flinklab.Filter},
	}
}

// twentyJobs adds the other usual kinds, and two more Flink clusters.
func twentyJobs() []*job {
	const old, usual, newest = flinklab.Flink115, flinklab.Flink1Tables, flinklab.Flink2
	return append(fewJobs(), []*job{
		{version: usual, From: "invoices", Guarantee: offsetmap.SinkExactlyOnce},
		{version: usual, From: "refunds", Kind: flinklab.SQLJSON},

		{version: old, From: "accounts"},
		{version: old, From: "carts", Kind: flinklab.ValueOnly},
		{version: old, From: "coupons", To: "coupons_dr"},
		{version: old, From: "prices", Kind: flinklab.SQLRaw},
		{version: old, From: "reviews"},
		{version: old, Topics: []string{"stock-north", "stock-south"}, Name: "copy-stock"},

		{
			version: newest,
			Kind:    flinklab.SQLRaw, Name: "copy-shipping", Topics: []string{"parcels", "routes", "vans"}, Renames: map[string]string{"routes": "routes_dr"},
		},
		{version: newest, From: "ledger", Guarantee: offsetmap.SinkExactlyOnce},
		{version: newest, From: "mails", Kind: flinklab.ValueOnly},
		{version: newest, From: "returns"},
		{version: newest, From: "searches", Parallelism: 2},
		{version: newest, From: "sessions"},
		{version: newest, From: "tickets"},
	}...)
}

// plainJobs returns n exact copies of one topic each.
func plainJobs(prefix string, n int) (jobs []*job) {
	for i := range n {
		jobs = append(jobs, &job{version: flinklab.Flink1Tables, From: fmt.Sprintf("%s-%02d", prefix, i)})
	}
	return jobs
}

func (j *job) sources() []string {
	if j.From != "" {
		return []string{j.From}
	}
	return j.Topics
}

func routesOf(jobs ...*job) (routes []route) {
	for _, j := range jobs {
		for _, from := range j.sources() {
			routes = append(routes, route{from, cmp.Or(j.To, j.Renames[from], from), j.Kind == flinklab.Filter})
		}
		if j.AlsoTo != "" {
			routes = append(routes, route{from: j.From, to: j.AlsoTo})
		}
	}
	return routes
}

// prepare creates the topics of jobs, and writes to them at an interval.
func (s *stage) prepare(interval time.Duration, jobs ...*job) {
	s.T.Helper()
	var sources, busy, targets []string
	for _, j := range jobs {
		sources = append(sources, j.sources()...)
		if !j.idle {
			busy = append(busy, j.sources()...)
		}
	}
	for _, r := range routesOf(jobs...) {
		targets = append(targets, r.to)
	}
	createTopics(s.T, s.Source, sources...)
	createTopics(s.T, s.Target, targets...)
	s.load.write(backlog, sources...)
	s.load.keepWriting(interval, busy...)
}

// A flink is a session cluster. The program reaches it through a proxy, which shows the test each stop request.
type flink struct {
	*flinklab.Session
	proxy string
}

// startFlink starts a cluster. The proxy passes each stop request to onStop, which must call send to
// forward it. The program gets Flink's response when onStop returns.
func (s *stage) startFlink(version string, onStop func(jobID string, send func()), options ...flinklab.ClusterOption) *flink {
	s.T.Helper()
	session := flinklab.StartSession(s.T, version, options...)
	address, err := url.Parse(session.URL)
	must(s.T, err)
	proxy := httputil.NewSingleHostReverseProxy(address)
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path, isStop := strings.CutSuffix(r.URL.Path, "/stop")
		if !isStop {
			proxy.ServeHTTP(w, r)
			return
		}
		response := httptest.NewRecorder()
		onStop(path[strings.LastIndex(path, "/")+1:], func() { proxy.ServeHTTP(response, r) })
		w.Header().Set("Content-Type", response.Header().Get("Content-Type"))
		w.WriteHeader(response.Code)
		w.Write(response.Body.Bytes())
	}))
	s.T.Cleanup(server.Close)
	return &flink{session, server.URL}
}

// submit starts a job, and returns when it runs.
func (s *stage) submit(f *flink, j *job) {
	s.T.Helper()
	j.Source = s.Source.Bootstrap
	j.Target = s.Target.Bootstrap
	j.Group = "copy-" + j.sources()[0]
	j.Parallelism = cmp.Or(j.Parallelism, 1)
	j.CheckpointInterval = time.Minute
	if j.Guarantee == offsetmap.SinkExactlyOnce { // only a checkpoint commits its records
		j.CheckpointInterval = 5 * time.Second
	}
	j.flink = f
	j.id = f.Submit(s.T, j.Copy)
}

// state asks Flink for the state of a job.
func (s *stage) state(j *job) string {
	s.T.Helper()
	type listed struct{ JID, State string }
	jobs := get[struct{ Jobs []listed }](s.T, j.flink.URL+"/jobs/overview").Jobs
	return jobs[slices.IndexFunc(jobs, func(l listed) bool { return l.JID == j.id })].State
}

// runningConnectors asks the worker how many connectors are RUNNING.
func (s *stage) runningConnectors() (running int, _ error) {
	body, err := call(s.T.Context(), http.MethodGet, s.Worker.RESTURL+"/connectors?expand=status")
	if err != nil {
		return 0, err
	}
	var connectors map[string]struct {
		Status struct{ Connector struct{ State string } }
	}
	err = json.Unmarshal(body, &connectors)
	for _, c := range connectors {
		if c.Status.Connector.State == "RUNNING" {
			running++
		}
	}
	return running, err
}
