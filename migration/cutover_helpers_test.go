package migration_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// runningJob is a Flink job that copies orders-0 and orders-1, and a worker without a connector.
type runningJob struct {
	*fixture
	flink      *flinktest.Cluster
	savepoints string
	request    migration.CutoverRequest
	noREST     bool // the migration is not told about Flink's REST API
	wrap       func(migration.Connect) migration.Connect
	toFlink    func(http.RoundTripper) http.RoundTripper // may be nil

	// endLoad stops the producer that load has started.
	endLoad func()
}

func newRunningJob(t *testing.T, changes ...func(*flinktest.Config)) *runningJob {
	t.Helper()
	return newRunningJobOn(t, newestWorker, changes...)
}

func newRunningJobOn(t *testing.T, workerVersion string, changes ...func(*flinktest.Config)) *runningJob {
	t.Helper()
	w := &fixture{T: t, clock: &clock{}, source: newSide(t, "the-source"), target: newSide(t, "the-target")}
	w.source.produce(t, 0, 20)
	w.source.produce(t, 1, 12)
	var err error
	if w.worker, err = connecttest.NewWorker(t.Context(), w.target.ListenAddrs(), connecttest.WithVersion(workerVersion), connecttest.WithOffsetFlushInterval(500*time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.worker.Close)
	j := &runningJob{fixture: w, savepoints: t.TempDir(), endLoad: func() {}}
	w.connect, err = connectrest.New(w.worker.URL)
	j.must(err)
	j.request.Dir, j.request.Watch.Within = t.TempDir(), time.Minute
	j.request.Attestations = offsetmap.Attestations{
		Isolation:      offsetmap.Attest(offsetmap.ReadUncommitted, "li", "the default"),
		AutoRestartOff: offsetmap.Attest(true, "li", "nothing restarts it"),
		MaxDuplicates:  offsetmap.Attest(int64(0), "li", "agreed"),
	}
	w.journal = journal.NewFile(filepath.Join(j.request.Dir, "journal.jsonl"))
	cfg := flinktest.Config{Source: w.source.ListenAddrs(), Target: w.target.ListenAddrs(), Topics: []string{"orders"}, SavepointDir: "file://" + j.savepoints}
	for _, change := range changes {
		change(&cfg)
	}
	j.flink, err = flinktest.NewCluster(t.Context(), cfg)
	j.must(err)
	t.Cleanup(func() { j.flink.Close(); j.must(j.flink.Err()) })
	j.catchUp()
	return j
}

func (j *runningJob) catchUp() {
	j.Helper()
	ctx, cancel := context.WithTimeout(j.Context(), time.Minute)
	defer cancel()
	j.must(j.flink.CatchUp(ctx))
}

func applicationMode(cfg *flinktest.Config) { cfg.Application = true }

func (j *runningJob) must(err error) {
	j.Helper()
	if err != nil {
		j.Fatal(err)
	}
}

// load produces to the source until the test ends or checks the target.
func (j *runningJob) load() {
	stop := make(chan struct{})
	var producer sync.WaitGroup
	j.endLoad = sync.OnceFunc(func() { close(stop); producer.Wait() })
	j.Cleanup(j.endLoad)
	producer.Go(func() {
		for p := int32(0); ; p = 1 - p {
			select {
			case <-stop:
				return
			case <-time.After(15 * time.Millisecond):
			}
			r := &kgo.Record{Topic: "orders", Partition: p, Value: fmt.Appendf(nil, "order %d-%d", p, j.source.wrote[p])}
			j.source.wrote[p]++
			if err := j.source.client.ProduceSync(context.Background(), r).FirstErr(); err != nil {
				j.Error(err)
			}
		}
	})
}

// A process is one run of a program. It passes a point before and after each journal append, each
// request to Flink and each write to Connect. Once it is killed, none of these has any effect.
type process struct {
	*migration.Migration
	job *runningJob
	ctx context.Context //nolint:containedctx // it ends when the process is killed
	// at is called at each point, such as "after journal stop-job begin #1".
	at func(point string)

	mu     sync.Mutex
	passed map[string]int
	killed bool
	cancel context.CancelFunc
}

var errKilled = errors.New("killed")

func (j *runningJob) process(options ...migration.Option) *process {
	j.Helper()
	p := &process{job: j, passed: map[string]int{}, at: func(string) {}}
	p.ctx, p.cancel = context.WithTimeout(j.Context(), 3*time.Minute)
	j.Cleanup(p.cancel)
	transport := &http.Transport{}
	j.Cleanup(transport.CloseIdleConnections)
	connect, err := connectrest.New(j.worker.URL, connectrest.WithTransport(wire{p, "Connect", transport}))
	j.must(err)
	var toFlink http.RoundTripper = transport
	if j.toFlink != nil {
		toFlink = j.toFlink(transport)
	}
	flink, err := flinkrest.New(j.flink.URL, flinkrest.WithTransport(wire{p, "Flink", toFlink}), flinkrest.WithRetry(flinkrest.RetryPolicy{Budget: -1}))
	j.must(err)
	w := *j.fixture
	w.otherConnect, w.options = fastConnect{connect}, slices.Concat(w.options, options)
	if j.wrap != nil {
		w.otherConnect = j.wrap(w.otherConnect)
	}
	if !j.noREST {
		w.options = append(w.options, migration.WithFlink(flink, flinkrest.Job{Name: flinktest.JobName}))
	}
	p.Migration = w.migrationWith(j.source.admin, killableJournal{j.journal, p})
	return p
}

func (p *process) kill() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.killed = true
	p.cancel()
}

func (p *process) dead() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.killed
}

// on calls do when the process passes the point.
func (p *process) on(point string, do func()) *process {
	earlier := p.at
	p.at = func(now string) {
		if earlier(now); now == point {
			do()
		}
	}
	return p
}

func (p *process) killedAt(point string) *process { return p.on(point, p.kill) }

// step does something between its two points.
func (p *process) step(what string, do func() error) error {
	p.mu.Lock()
	p.passed[what]++
	what = fmt.Sprintf("%s #%d", what, p.passed[what])
	p.mu.Unlock()
	if p.dead() {
		return errKilled
	}
	if p.at("before " + what); p.dead() {
		return errKilled
	}
	err := do()
	if p.at("after " + what); p.dead() {
		return errKilled
	}
	return err
}

type killableJournal struct {
	journal.Journal
	p *process
}

func (m killableJournal) Append(ctx context.Context, e journal.Entry) error {
	return m.p.step(fmt.Sprintf("journal %s %s", e.Act, e.Phase), func() error { return m.Journal.Append(ctx, e) })
}

type wire struct {
	p    *process
	to   string
	next http.RoundTripper
}

var hexID = regexp.MustCompile(`[0-9a-f]{32}`)

func (w wire) RoundTrip(req *http.Request) (resp *http.Response, err error) {
	if w.to == "Connect" && req.Method == http.MethodGet {
		return w.next.RoundTrip(req)
	}
	what := fmt.Sprintf("%s %s %s", w.to, req.Method, hexID.ReplaceAllString(req.URL.Path, "ID"))
	err = w.p.step(what, func() error {
		w.p.job.checkRequest(what)
		resp, err = w.next.RoundTrip(req) //nolint:bodyclose // the caller closes it
		return err
	})
	if err != nil && resp != nil {
		return nil, errors.Join(err, resp.Body.Close())
	}
	return resp, err
}

// checkRequest fails the test if a request would add a second writer, or rewind the connector.
func (j *runningJob) checkRequest(what string) {
	switch what {
	case "Connect PUT /connectors/mm2/resume":
		if j.flink.Running() {
			j.Error("the connector is resumed while the Flink job runs")
		}
	case "Connect PATCH /connectors/mm2/offsets":
		if j.connectorState() != connectrest.StateStopped || j.flink.Running() {
			j.Error("offsets are written while the connector or the Flink job runs")
		}
	}
}

// connectorState is empty if there is no connector.
func (j *runningJob) connectorState() connectrest.State {
	status, _ := j.connect.Status(j.Context(), "mm2")
	return status.Connector.State
}

// cutover runs a cutover with the approval of a digest, which may be empty.
func (p *process) cutover(digest string, changes ...func(*migration.CutoverRequest)) (*migration.CutoverResult, error) {
	req := p.job.request
	if digest != "" {
		req.Approval = migration.Approval{Digest: digest, By: "ana"}
	}
	for _, change := range changes {
		change(&req)
	}
	return p.Cutover(p.ctx, req)
}

// reach runs a cutover, and fails the test unless it ends at the stage.
func (p *process) reach(stage migration.Stage, digest string, changes ...func(*migration.CutoverRequest)) *migration.CutoverResult {
	p.job.Helper()
	done, err := p.cutover(digest, changes...)
	if err != nil || done.Stage != stage {
		p.job.Fatalf("the cutover ended at stage %q, want %q; unapproved: %q; error: %v", done.Stage, stage, done.Unapproved, err)
	}
	return done
}

func until(stage migration.Stage) func(*migration.CutoverRequest) {
	return func(r *migration.CutoverRequest) { r.Until = stage }
}

// draft makes a draft and returns its digest.
func (j *runningJob) draft() string {
	j.Helper()
	return j.process().reach(migration.StageDrafted, "", until(migration.StageDrafted)).Draft.Digest
}

// flinkStop is a Stopper that stops the job as `flink stop` does, unless it has already stopped.
func (j *runningJob) flinkStop() migration.Stopper {
	var location string
	return migration.StopFunc(func(context.Context, migration.StopRequest) (_ string, err error) {
		if location == "" {
			location, err = j.flink.Stop(j.savepoints)
		}
		return location, err
	})
}

// entries returns the journal's entries of an operation and phase.
func (j *runningJob) entries(op string, phase journal.Phase) []journal.Entry {
	j.Helper()
	all, err := j.journal.Read(j.Context())
	j.must(err)
	return slices.DeleteFunc(all, func(e journal.Entry) bool { return e.Act != op || e.Phase != phase })
}

// wantError checks an error's identity, if one is given, and parts of its text.
func (j *runningJob) wantError(err, is error, parts ...string) {
	j.Helper()
	if err == nil || is != nil && !errors.Is(err, is) || slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(err.Error(), p) }) {
		j.Fatalf("got the error: %v\nwant %v with %q", err, is, parts)
	}
}

// wantNoRestartAdvice checks that an error does not tell the operator to start a second writer.
func (j *runningJob) wantNoRestartAdvice(err error) {
	j.Helper()
	if _, stopped := errors.AsType[*migration.StoppedError](err); stopped || err == nil {
		j.Fatalf("got the error: %v\nwant one that does not advise restarting Flink", err)
	}
}

// wantUntouched checks that Flink copies, and has received the given number of different stops.
func (j *runningJob) wantUntouched(stops int) {
	j.Helper()
	if !j.flink.Running() || len(j.flink.Stops()) != stops || j.connectorState() == connectrest.StateRunning {
		j.Fatalf("Flink runs: %t, after the stops %q; the connector is %q", j.flink.Running(), j.flink.Stops(), j.connectorState())
	}
}

// wantExactCopy is the oracle, and shares no code with the proof. After some more records, the
// target must hold every record exactly once and in order. A rewind or a second writer would
// add duplicates.
func (j *runningJob) wantExactCopy(stops int) {
	j.Helper()
	j.endLoad()
	j.source.produce(j.T, 0, 2)
	j.source.produce(j.T, 1, 2)
	if got := j.flink.Stops(); len(got) != stops {
		j.Errorf("Flink has received the stops %q, want %d", got, stops)
	}
	reader, err := kgo.NewClient(kgo.SeedBrokers(j.target.ListenAddrs()...), kgo.ConsumeTopics("orders"))
	j.must(err)
	defer reader.Close()
	ctx, cancel := context.WithTimeout(j.Context(), time.Minute)
	defer cancel()
	for read := map[int32]int{}; read[0] < j.source.wrote[0] || read[1] < j.source.wrote[1]; {
		fetched := reader.PollFetches(ctx)
		if err := fetched.Err(); err != nil {
			j.Fatalf("the target has %v records of %v: %v", read, j.source.wrote, err)
		}
		for r := range fetched.RecordsAll() {
			if want := fmt.Sprintf("order %d-%d", r.Partition, read[r.Partition]); string(r.Value) != want {
				j.Fatalf("the target has %q at offset %d, want %q", r.Value, r.Offset, want)
			}
			read[r.Partition]++
		}
	}
}

// copied returns the next offsets of a job that has copied the whole source.
func (j *runningJob) copied() map[offsetmap.TopicPartition]int64 {
	next := map[offsetmap.TopicPartition]int64{}
	for p, n := range j.source.wrote {
		next[offsetmap.TopicPartition{Topic: "orders", Partition: p}] = int64(n)
	}
	return next
}
