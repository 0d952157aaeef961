//go:build slow

package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

// A salesHub is a target whose topic sales has several producers.
type salesHub struct {
	*settest.Env
	t *testing.T
}

func newSalesHub(t *testing.T, worker ...connecttest.Option) salesHub {
	t.Helper()
	h := salesHub{settest.Start(t, worker...), t}
	h.CreateTopic(h.Target, "sales")
	return h
}

func (h salesHub) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h salesHub) client(c *kfake.Cluster, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))...)
	h.must(err)
	h.t.Cleanup(client.Close)
	return client
}

// repeat calls do until the test ends, or until stop is called.
func (h salesHub) repeat(do func() error) (stop func()) {
	ctx, cancel := context.WithCancel(h.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ctxtime.Sleep(ctx, 50*time.Millisecond) == nil {
			if err := do(); err != nil && h.t.Context().Err() == nil {
				h.t.Error(err)
			}
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	h.t.Cleanup(stop)
	return stop
}

// A salesProducer numbers its records in each partition of sales.
type salesProducer struct {
	name    string
	cluster *kfake.Cluster
	client  *kgo.Client
	written int
	age     time.Duration // of the records that it writes
	stop    func()
}

func (p *salesProducer) write(ctx context.Context, n int) error {
	var records []*kgo.Record
	for range n {
		for partition := range int32(settest.Partitions) {
			value := fmt.Appendf(nil, "%s %d-%d", p.name, partition, p.written)
			records = append(records, &kgo.Record{Topic: "sales", Partition: partition, Value: value, Timestamp: time.Now().Add(-p.age)})
		}
		p.written++
	}
	return p.client.ProduceSync(ctx, records...).FirstErr()
}

// addRegion starts a source cluster that has n records in each partition, and keeps getting more.
// The first records are a minute old, because init looks for other producers only in the newer half of the sampled period.
func (h salesHub) addRegion(name string, n int) *salesProducer {
	p := &salesProducer{name: name, cluster: h.Kafka(name), age: time.Minute}
	h.CreateTopic(p.cluster, "sales")
	p.client = h.client(p.cluster)
	h.must(p.write(h.t.Context(), n))
	p.age = 0
	p.stop = h.repeat(func() error { return p.write(h.t.Context(), 1) })
	return p
}

// addLocalProducer starts a producer on the target that nearly always has an open transaction.
func (h salesHub) addLocalProducer() {
	ctx := h.t.Context()
	p := &salesProducer{name: "local", client: h.client(h.Target, kgo.TransactionalID("local"))}
	next := func() error {
		return errors.Join(p.client.EndTransaction(ctx, kgo.TryCommit), p.client.BeginTransaction(), p.write(ctx, 2))
	}
	for range 20 {
		h.must(next())
	}
	h.repeat(next)
}

// addJob starts a job that copies a region. All jobs have the same name.
func (h salesHub) addJob(region *salesProducer, changes ...func(*flinktest.Config)) *flinktest.Cluster {
	cfg := flinktest.Config{
		Name: "sales", Source: region.cluster.ListenAddrs(), Target: h.Target.ListenAddrs(), Topics: []string{"sales"}, SavepointDir: "file://" + h.t.TempDir(),
	}
	for _, change := range changes {
		change(&cfg)
	}
	job, err := flinktest.NewCluster(h.t.Context(), cfg)
	h.must(err)
	h.t.Cleanup(job.Close)
	h.must(job.CatchUp(h.t.Context()))
	return job
}

func (h salesHub) file(name string) string { return filepath.Join(h.Set.Dir, name, "migration.yaml") }

// run runs a command on a file or a directory, requires an exit status, and returns all output.
func (h salesHub) run(path string, status int, command string) string {
	h.t.Helper()
	out, errs, got := typeIn(h.t, "-f "+path+" "+command)
	h.t.Logf("$ %s\n%s%s", command, out, errs)
	if got != status {
		h.t.Fatalf("%s has the exit status %d, want %d", command, got, status)
	}
	return out + errs
}

func (h salesHub) initialize(path string, region *salesProducer, flags string) string {
	h.t.Helper()
	return h.run(path, 0, fmt.Sprintf("init %s --source-bootstrap %s --target-bootstrap %s --connect %s",
		flags, region.cluster.ListenAddrs()[0], h.Target.ListenAddrs()[0], h.Worker.URL))
}

func (h salesHub) attest(path string) {
	h.Edit(path, `by: ""`, "by: li")
	h.Edit(path, "{value: false}", "{value: true}")
	h.Edit(path, "# maxDuplicates", "maxDuplicates")
}

// share uncomments the statement, which must be the only decision that init asks for. It also shortens the waits.
func (h salesHub) share(path string) {
	h.t.Helper()
	text, err := os.ReadFile(path)
	h.must(err)
	if regexp.MustCompile(`accept:|rename:|no waiver`).Match(text) {
		h.t.Fatalf("init asks for more than the statement:\n%s", text)
	}
	h.Edit(path, `# sharedTargets: ["sales"]`, "window: 100ms\n"+`sharedTargets: ["sales"]`)
	if strings.Contains(string(text), "flushTimeout") {
		h.Edit(path, "flushTimeout: 30s", "flushTimeout: 200ms")
	}
}

// approve runs the dry run of a command, and approves it.
func (h salesHub) approve(path, command string) (draft, result string) {
	h.t.Helper()
	draft = h.run(path, 0, command+" --dry-run")
	digests := regexp.MustCompile(`sha256:\w{64}`).FindAllString(draft, -1)
	return draft, h.run(path, 0, command+" --by li --approve "+digests[len(digests)-1])
}

// rollBack returns a migration to its job.
func (h salesHub) rollBack(path string, job *flinktest.Cluster) {
	h.t.Helper()
	savepoint := filepath.Join(h.t.TempDir(), "back")
	h.run(path, 0, "rollback --rewrite-savepoint "+savepoint+" --flink-stopped stopped-with-savepoint --reason checked --by li")
	h.run(path, 6, "status") // the other producers do not pass for the job
	h.must(job.Restore(h.t.Context(), savepoint))
}

// wantOnce ends a region's load, and requires that the target gets each of its records once and in order.
func (h salesHub) wantOnce(region *salesProducer) {
	h.t.Helper()
	region.stop()
	h.must(region.write(h.t.Context(), 1))
	ctx, cancel := context.WithTimeout(h.t.Context(), time.Minute)
	defer cancel()
	reader := h.client(h.Target, kgo.ConsumeTopics("sales"))
	read := map[int32]int{}
	for read[0]+read[1] < settest.Partitions*region.written {
		fetches := reader.PollFetches(ctx)
		h.must(fetches.Err())
		for r := range fetches.RecordsAll() {
			if !strings.HasPrefix(string(r.Value), region.name) {
				continue
			}
			if want := fmt.Sprintf("%s %d-%d", region.name, r.Partition, read[r.Partition]); string(r.Value) != want {
				h.t.Fatalf("the target has %q at offset %d, want %q", r.Value, r.Offset, want)
			}
			read[r.Partition]++
		}
	}
}

// awaitCopy writes one more record to each partition of a region, and waits until the target has them.
func (h salesHub) awaitCopy(region *salesProducer) {
	h.t.Helper()
	const name = "awaited"
	h.must((&salesProducer{name: name, client: region.client}).write(h.t.Context(), 1))
	ctx, cancel := context.WithTimeout(h.t.Context(), time.Minute)
	defer cancel()
	reader := h.client(h.Target, kgo.ConsumeTopics("sales"))
	for found := 0; found < settest.Partitions; {
		fetches := reader.PollFetches(ctx)
		h.must(fetches.Err())
		for r := range fetches.RecordsAll() {
			if strings.HasPrefix(string(r.Value), name) {
				found++
			}
		}
	}
}

func (h salesHub) wantHealthy(path string) {
	h.t.Helper()
	if status := h.run(path, 0, "status -o json"); !strings.Contains(status, `"lagSeconds"`) || strings.Contains(status, "lagIsUpperBound") {
		h.t.Error("the status has no exact lag")
	}
	h.run(path, 0, "watch")
}

// addSharedMigration writes the migration of a job whose target has a local producer.
func (h salesHub) addSharedMigration() (region *salesProducer, job *flinktest.Cluster, path string) {
	region = h.addRegion("east", 20)
	job = h.addJob(region)
	h.addLocalProducer()
	path = h.file("sales")
	h.initialize(path, region, "--flink "+job.URL+" --job sales")
	h.attest(path)
	h.share(path)
	return region, job, path
}

func TestSharedTargets_WithALocalProducer(t *testing.T) {
	t.Parallel()
	h := newSalesHub(t)
	east, job, path := h.addSharedMigration()

	draft, result := h.approve(path, "cutover")
	wantInOutput(t, draft, `^waiver`, `for sales, by sharedTargets`)
	wantInOutput(t, result, `done and proven`, `has caught up`)
	h.wantHealthy(path)
	h.rollBack(path, job)
	h.wantOnce(east)

	h.Edit(path, `sharedTargets: ["sales"]`, `sharedTargets: [sale]`)
	wantInOutput(t, h.run(path, 2, "cutover --dry-run"), `sharedTargets\[0\]: the connector writes to no topic sale: .*\(sales\)`)
}

func TestSharedTargets_WithNewCopiesOfTwoRegions(t *testing.T) {
	t.Parallel()
	h := newSalesHub(t)
	east, north := h.addRegion("east", 50), h.addRegion("north", 50)
	const flags = "--start earliest --topics sales --name "
	h.initialize(h.file("east"), east, flags+"east")
	h.Edit(h.file("east"), "\ntopics:", "\nwindow: 100ms\nsharedTargets: [sales]\ntopics:")
	h.approve(h.file("east"), "update")
	h.wantOnce(east)

	h.initialize(h.file("north"), north, flags+"north")
	h.share(h.file("north"))
	draft, result := h.approve(h.file("north"), "update")
	wantInOutput(t, draft, `other producers may write to sales`)
	if strings.Contains(result, "idle") {
		t.Error("the update has seen no copy")
	}
	h.wantOnce(north)
	h.run(h.Set.Dir, 0, "watch")

	h.initialize(h.file("again"), east, flags+"again")
	h.share(h.file("again"))
	wantInOutput(t, h.run(h.file("again"), 3, "update --dry-run"), `connector/double-writer east:`, `connector/unsafe-update sales-0:`)
}

func TestSharedTargets_DoNotCoverASecondCopierBeforeTheCutover(t *testing.T) {
	t.Parallel()
	h := newSalesHub(t)
	east, job, path := h.addSharedMigration()
	second, url := h.addJob(east), job.URL
	h.ShareCluster(job, second)
	h.Edit(path, url, job.URL)
	wantInOutput(t, h.run(path, 3, "cutover --dry-run"), `target/other-writers sales:twice:`, `flink/namesake-running `+second.JobID()+":")
}

func TestSharedTargets_DoNotCoverASecondCopierAfterTheCutover(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*kgo.Record) bool{
		"exact copies": nil,
		"other timestamps and partitions": func(r *kgo.Record) bool {
			r.Timestamp = r.Timestamp.Add(time.Millisecond)
			r.Partition = 1 - r.Partition
			return true
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newSalesHub(t)
			east, _, path := h.addSharedMigration()
			h.approve(path, "cutover")
			second := h.addJob(east, func(c *flinktest.Config) {
				c.StartAtLatest = true
				c.Change = change
			})
			h.watchUntil(path, true)
			if out, errs, status := typeIn(t, "-f "+path+" status"); status == 0 || !strings.Contains(out+errs, "arriving twice") {
				t.Errorf("status %d, want the second copier as a problem:\n%s%s", status, out, errs)
			}
			second.Cancel()
			h.watchUntil(path, false)
			h.run(path, 0, "status")
		})
	}
}

func TestSharedTargets_DoNotCoverTheOldJob(t *testing.T) {
	t.Parallel()
	h := newSalesHub(t)
	_, job, path := h.addSharedMigration()
	_, result := h.approve(path, "cutover")
	h.must(job.Restore(t.Context(), regexp.MustCompile(`the final savepoint (\S+)`).FindStringSubmatch(result)[1]))
	h.must(job.CatchUp(t.Context()))
	if out, errs, status := typeIn(t, "-f "+path+" status"); status == 0 || !strings.Contains(out+errs, "the old job runs again") {
		t.Errorf("status %d, want the old job as a problem:\n%s%s", status, out, errs)
	}
}

func TestSharedTargets_StatusFindsARestoredJobAtAnotherAddress(t *testing.T) {
	t.Parallel()
	h := newSalesHub(t)
	east, _, path := h.addSharedMigration()
	h.approve(path, "cutover")
	h.run(path, 0, "rollback --flink-stopped stopped-with-savepoint --reason checked --by li --rewrite-savepoint "+filepath.Join(t.TempDir(), "back"))
	h.run(path, 6, "status")
	slow := &salesProducer{name: "slow", client: h.client(h.Target, kgo.TransactionalID("slow"))}
	h.must(errors.Join(slow.client.BeginTransaction(), slow.write(t.Context(), 1))) // it must not hide the job's records
	h.addJob(east)
	wantInOutput(t, h.run(path, 0, "status"), `may run elsewhere`)
}

// watchUntil repeats the comparison until it reports a second copier, or until it no longer does. That takes new records.
func (h salesHub) watchUntil(path string, twice bool) {
	h.t.Helper()
	for range 20 {
		out, errs, status := typeIn(h.t, "-f "+path+" watch")
		h.t.Log(out, errs)
		if strings.Contains(out+errs, "arriving twice") == twice && (status != 0) == twice {
			return
		}
	}
	h.t.Fatalf("watch reports a second copier: %t, want %t", !twice, twice)
}

func TestSharedTargets_TheWaiversOfEarlierReleasesStillWork(t *testing.T) {
	t.Parallel()
	h := newSalesHub(t)
	east, path := h.addRegion("east", 20), h.file("sales")
	job := h.addJob(east)
	local := &salesProducer{name: "local", client: h.client(h.Target)}
	h.must(local.write(t.Context(), 40))
	h.repeat(func() error { return local.write(t.Context(), 2) })
	h.initialize(path, east, "--flink "+job.URL+" --job sales")
	h.attest(path)
	h.share(path)
	h.Edit(path, `sharedTargets: ["sales"]`, `accept: [{check: target/other-writers, scope: sales, reason: local}]`)
	wantInOutput(t, h.run(path, 3, "cutover --dry-run"), `target/ends-moved sales-0:`)
	h.Edit(path, `accept: [`, `accept: [{check: target/ends-moved, scope: sales, reason: local}, `)
	if draft, _ := h.approve(path, "cutover"); strings.Contains(draft, "matches no finding") {
		t.Error("a waiver is reported as unused")
	}
	h.wantHealthy(path)
	h.wantOnce(east)
}

func TestSharedTargets_ATransactionThatIsOpenAtTheStopOnlyDelaysTheCutover(t *testing.T) {
	t.Parallel()
	h := newSalesHub(t)
	east, _, path := h.addSharedMigration()
	slow := &salesProducer{name: "slow", client: h.client(h.Target, kgo.TransactionalID("slow"), kgo.TransactionTimeout(10*time.Minute))}
	h.must(errors.Join(slow.client.BeginTransaction(), slow.write(t.Context(), 1)))
	draft := h.run(path, 0, "cutover --dry-run")
	wantInOutput(t, draft, `If another producer of sales has a transaction open at the stop`)
	digest := regexp.MustCompile(`sha256:\w{64}`).FindString(draft)

	commit := sync.OnceValue(func() error { return slow.client.EndTransaction(t.Context(), kgo.TryCommit) })
	errs := &triggeredOutput{text: "the open transactions in sales", do: commit}
	var out bytes.Buffer
	if status := run(t.Context(), []string{"-f", path, "cutover", "--by", "li", "--approve", digest}, &out, errs); status != 0 || !errs.seen.Load() {
		t.Fatalf("status %d, want 0 after a wait (%t):\n%s", status, errs.seen.Load(), &out)
	}
	h.must(commit())
	h.wantOnce(east)
}

// A triggeredOutput calls do when a text is written to it.
type triggeredOutput struct {
	text string
	do   func() error
	seen atomic.Bool
}

func (o *triggeredOutput) Write(p []byte) (int, error) {
	if !bytes.Contains(p, []byte(o.text)) {
		return len(p), nil
	}
	o.seen.Store(true)
	return len(p), o.do()
}

func TestSharedTargets_WithTheJobsOfTwoRegions(t *testing.T) {
	t.Parallel()
	// The offsets of the northern job also fit the eastern cluster. They must stay below those that Connect has stored,
	// because only then do single copies show that this job reads another cluster.
	h := newSalesHub(t, connecttest.WithOffsetFlushInterval(time.Second))
	east, north := h.addRegion("east", 400), h.addRegion("north", 20)
	eastJob, northJob := h.addJob(east), h.addJob(north)
	for _, region := range []*salesProducer{east, north} { // only records from a job's lifetime show another producer
		extra := &salesProducer{name: "more of " + region.name, client: region.client}
		h.must(extra.write(t.Context(), 20))
	}
	h.must(errors.Join(eastJob.CatchUp(t.Context()), northJob.CatchUp(t.Context())))
	h.ShareCluster(eastJob, northJob)
	dir := h.Set.Dir
	h.initialize(dir, east, "--all --flink "+eastJob.URL)
	h.initialize(dir, north, "--all --flink "+eastJob.URL)
	h.attest(filepath.Join(dir, "shared.yaml"))
	h.share(h.file("sales"))
	h.share(h.file("sales-2"))

	_, result := h.approve(dir, "cutover")
	wantInOutput(t, result, `^sales +The cutover is done and proven`, `^sales-2 +The cutover is done and proven`)
	h.wantHealthy(dir)
	h.rollBack(h.file("sales-2"), northJob)
	h.must(errors.Join((&salesProducer{name: "later", client: north.client}).write(t.Context(), 1), northJob.CatchUp(t.Context())))
	h.awaitCopy(east) // the lag is exact only if a copy is among the newest records, and the job has just written many
	h.wantHealthy(h.file("sales"))
	h.rollBack(h.file("sales"), eastJob)
	h.wantOnce(east)
	h.wantOnce(north)
}
