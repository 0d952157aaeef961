package prommetrics

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func proofOfMany(partitions int) *migration.Proof {
	p := &migration.Proof{CreatedAt: offsetmap.At(time.Unix(1700000000, 0))}
	p.Records, p.Copied, p.Missing = 40, 37, 1
	for n := range partitions {
		one := migration.PartitionProof{Outcome: "proven", Lag: 2, Unread: 3}
		one.Topic, one.Partition = "orders", int32(n)
		one.Next, _ = offsetmap.Next(50)
		p.Partitions = append(p.Partitions, one)
	}
	return p
}

func TestPartitionsAboveTheBoundAreAddedUpByTopic(t *testing.T) {
	t.Parallel()
	for partitions, want := range map[int]map[string]int{
		maxPartitions:     {"flinkmm2_lag_records": maxPartitions, "flinkmm2_boundary_offset": maxPartitions},
		maxPartitions + 1: {"flinkmm2_lag_records": 1, "flinkmm2_boundary_offset": 0},
	} {
		m := NewWatch(time.Now)
		m.Proof(proofOfMany(partitions))
		for name, n := range want {
			got, err := testutil.GatherAndCount(m.registry, name)
			if err != nil || got != n {
				t.Errorf("%d partitions: %d series of %s, want %d: %v", partitions, got, name, n, err)
			}
		}
		if got := testutil.ToFloat64(m.partitions.WithLabelValues("proven")); got != float64(partitions) {
			t.Errorf("%v partitions are proven, want %d", got, partitions)
		}
	}
	m := NewWatch(time.Now)
	m.Proof(proofOfMany(maxPartitions + 1))
	if got := testutil.ToFloat64(m.lag.WithLabelValues("orders", "")); got != 2*(maxPartitions+1) {
		t.Errorf("the lag of the topic is %v", got)
	}
	// A partition that is gone leaves no series.
	m.Proof(proofOfMany(1))
	if got := testutil.CollectAndCount(m.lag); got != 1 {
		t.Errorf("%d series of the lag are left, want 1", got)
	}
}

func TestOnlyADecidedPartitionChangesTheCountsOfFaults(t *testing.T) {
	t.Parallel()
	m := NewWatch(time.Now)
	m.Proof(&migration.Proof{
		Missing: 51, Altered: 2, OutOfOrder: 3,
		Partitions: []migration.PartitionProof{
			{Outcome: "failed", Missing: 1},
			{Outcome: "pending", Missing: 50, Altered: 2, OutOfOrder: 3},
		},
	})
	want := func(byState map[string]float64) {
		t.Helper()
		for state, n := range byState {
			if got := testutil.ToFloat64(m.records.WithLabelValues(state)); got != n {
				t.Errorf("%v records are %s, want %v", got, state, n)
			}
		}
	}
	want(map[string]float64{"missing": 1, "altered": 0, "out-of-order": 0, "pending": 52})
	m.Progress(migration.WatchProgress{Copied: 9, Altered: 4})
	want(map[string]float64{"missing": 1, "altered": 0, "copied": 9})
}

func TestDisruptedIsOneOnlyWhileTheLastProofHasTheCause(t *testing.T) {
	t.Parallel()
	m := NewWatch(time.Now)
	for _, cause := range migration.DisruptionCauses() {
		m.Proof(&migration.Proof{Disruptions: migration.Disruptions{{Cause: cause}}})
		for _, other := range migration.DisruptionCauses() {
			if got := testutil.ToFloat64(m.disrupted.WithLabelValues(string(other))); (got == 1) != (other == cause) {
				t.Errorf("after a proof with %s, the gauge of %s is %v", cause, other, got)
			}
		}
	}
}

// A watch that ends at a fault waits for a scrape, or its last metrics would be lost.
func TestTheLastProofWaitsUntilItIsRead(t *testing.T) {
	t.Parallel()
	m := NewWatch(time.Now)
	_, _ = m.Gather()
	m.Proof(proofOfMany(1))
	ended := make(chan struct{})
	go func() { defer close(ended); m.AwaitScrape(t.Context(), time.Hour) }()
	select {
	case <-ended:
		t.Fatal("a scrape from before the proof is taken for one of the proof")
	case <-time.After(200 * time.Millisecond):
	}
	if _, err := m.Gather(); err != nil {
		t.Fatal(err)
	}
	<-ended
	m.Proof(proofOfMany(1))
	m.AwaitScrape(t.Context(), time.Millisecond) // no scrape arrives
	if m.scraped {
		t.Error("a proof that nobody has read counts as read")
	}
}

func TestTheAgeOfAStoredOffsetBeginsWhenItChanges(t *testing.T) {
	t.Parallel()
	now, stored := time.Unix(1700000000, 0), 19
	worker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"offsets":[{"partition":{"cluster":"source","partition":0,"topic":"orders"},"offset":{"offset":%d}}]}`, stored)
	}))
	defer worker.Close()
	connect, err := connectrest.New(worker.URL)
	if err != nil {
		t.Fatal(err)
	}
	plan := &offsetmap.Plan{}
	plan.Body.Connector.SourceAlias = "source"
	for partition := range int32(2) { // Connect has no offset for the second partition
		plan.Body.Rows = append(plan.Body.Rows, offsetmap.Row{Topic: "orders", Partition: partition})
	}
	m := NewWatch(func() time.Time { return now })
	for _, step := range []struct {
		after  time.Duration
		stored int
		age    float64
	}{{0, 19, 0}, {time.Minute, 19, 60}, {time.Minute, 20, 0}, {time.Second, 20, 1}} {
		now, stored = now.Add(step.after), step.stored
		if err := m.readOffsets(t.Context(), connect, plan, "orders-mirror"); err != nil {
			t.Fatal(err)
		}
		at, age := testutil.ToFloat64(m.stored), testutil.ToFloat64(m.storedAge) // each has one series, or these panic
		if at != float64(step.stored) || age != step.age {
			t.Errorf("stored %v for %v s, want %d for %v s", at, age, step.stored, step.age)
		}
	}
}

func TestFailedRequestsAreCountedByTheirMeaning(t *testing.T) {
	t.Parallel()
	m := NewWatch(time.Now)
	for _, err := range []error{
		fmt.Errorf("get: %w", connectrest.ErrRebalance), connectrest.ErrForwarding,
		errors.Join(connectrest.ErrOutcomeUnknown, connectrest.ErrTimedOut), errors.New("never seen"), context.Canceled,
	} {
		m.Failed(err)
	}
	got := map[string]float64{}
	for _, one := range causes {
		if n := testutil.ToFloat64(m.errors.WithLabelValues(one.name)); n > 0 {
			got[one.name] = n
		}
	}
	if diff := cmp.Diff(map[string]float64{"rebalance": 1, "forwarding": 1, "timed-out": 1, "other": 1}, got); diff != "" {
		t.Error("(-want +got):\n", diff)
	}
}

// The program must serve every metric that the rules use.
func TestServedMetricsAreThoseOfTheList(t *testing.T) {
	t.Parallel()
	list, err := os.ReadFile("../../examples/monitoring/runbook-metrics.txt")
	if err != nil {
		t.Fatal(err)
	}
	m := NewWatch(time.Now)
	m.Proof(proofOfMany(1))
	m.Progress(migration.WatchProgress{})
	m.lastPoll.WithLabelValues()
	m.maxDuplicates.WithLabelValues()
	m.first.WithLabelValues("orders", "0")
	m.stored.WithLabelValues("orders", "0")
	m.storedAge.WithLabelValues("orders", "0")
	all, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, family := range all {
		fmt.Fprintf(&got, "%s %s", family.GetName(), strings.ToLower(family.GetType().String()))
		for i, label := range family.GetMetric()[0].GetLabel() {
			got.WriteString([]string{" ", ","}[min(i, 1)] + label.GetName())
		}
		got.WriteByte('\n')
	}
	_, rows, _ := strings.Cut(string(list), "\n")
	if diff := cmp.Diff(rows, got.String()); diff != "" {
		t.Error("runbook-metrics.txt (-listed +served):\n", diff)
	}
}
