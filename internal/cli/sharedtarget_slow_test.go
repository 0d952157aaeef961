//go:build slow

package cli

import (
	"bytes"
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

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
	digest := regexp.MustCompile(`sha256:\w{64}`).FindString(h.run(path, 0, "cutover --dry-run"))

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
	h := newSalesHub(t)
	// The offsets of the northern job also fit the eastern cluster.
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
	h.wantHealthy(h.file("sales"))
	h.rollBack(h.file("sales"), eastJob)
	h.wantOnce(east)
	h.wantOnce(north)
}
