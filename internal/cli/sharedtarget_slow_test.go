//go:build slow

package cli

import (
	"regexp"
	"strings"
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
	east, _, path := h.addSharedMigration()
	h.Edit(path, `sharedTargets: ["sales"]`,
		`accept: [{check: target/other-writers, scope: sales, reason: local}, {check: target/ends-moved, scope: sales, reason: local}]`)
	if draft, _ := h.approve(path, "cutover"); strings.Contains(draft, "matches no finding") {
		t.Error("a waiver is reported as unused")
	}
	h.wantHealthy(path)
	h.wantOnce(east)
}
