package prommetrics

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// Comparison holds the metrics of [compare.Run] or [compare.Follow]. It is safe for concurrent use.
// Make one with [NewComparison].
type Comparison struct {
	registry *prometheus.Registry
	now      func() time.Time

	records, partitions *prometheus.GaugeVec // by state, by outcome
	lastProof, decided  *prometheus.GaugeVec // without labels: not served until they are known

	mu      sync.Mutex // makes related updates and reads atomic
	scraped bool       // scraped since the last proof
}

// gauges registers a gauge for each combination of the labels. One without labels is served once it is set.
func gauges(registry *prometheus.Registry, name, help string, labels ...string) *prometheus.GaugeVec {
	v := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "flinkmm2_" + name, Help: help}, labels)
	registry.MustRegister(v)
	return v
}

func set[N int | int64 | float64](v *prometheus.GaugeVec, value N, labels ...string) {
	v.WithLabelValues(labels...).Set(float64(value))
}

// NewComparison returns the metrics for a comparison that has not begun. The argument is
// the clock, such as [time.Now].
func NewComparison(now func() time.Time) *Comparison {
	registry := prometheus.NewRegistry()
	return &Comparison{
		registry: registry, now: now,
		records:    gauges(registry, "proof_records", "Records in the proof, by state.", "state"),
		partitions: gauges(registry, "proof_partitions", "Partitions of the last proof by outcome.", "outcome"),
		lastProof:  gauges(registry, "proof_timestamp_seconds", "When the last proof, or round of --follow, was made."),
		decided:    gauges(registry, "decided_partitions", "Partitions that need no more reading."),
	}
}

// Running records the totals of a running comparison. Only a report changes the counts of faults.
func (m *Comparison) Running(p compare.Progress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	set(m.decided, p.Decided)
	m.setRunning(comparedRecords(p.Counts))
}

// Report records a final report, or the report of one round.
func (m *Comparison) Report(r *compare.Report) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.scraped = false
	m.setRecords(comparedRecords(r.Counts))
	set(m.lastProof, m.now().Unix())
	m.partitions.Reset()
	for _, p := range r.Partitions {
		m.partitions.WithLabelValues(string(p.Outcome)).Inc()
	}
}

// comparedRecords uses the states of the watch command, so that the same alerts work for both commands.
func comparedRecords(c compare.Counts) map[string]int64 {
	return map[string]int64{
		"readable": c.Records, "copied": c.Copied, "missing": c.Missing, "altered": c.Altered, "out-of-order": c.Reordered,
		"pending": c.Pending, "unprovable": c.Unprovable, "repeated": c.Duplicates, "foreign": c.Extra,
	}
}

// faultStates raise an alert. Such a count is certain only once its partition is decided, because the copies of a repair may follow.
var faultStates = []string{"missing", "altered", "out-of-order", "early"}

func (m *Comparison) setRunning(byState map[string]int64) {
	for _, state := range faultStates {
		delete(byState, state)
	}
	m.setRecords(byState)
}

func (m *Comparison) setRecords(byState map[string]int64) {
	for state, n := range byState {
		set(m.records, n, state)
	}
}

// Gather implements [prometheus.Gatherer]. It reads all metrics as of one moment.
func (m *Comparison) Gather() ([]*dto.MetricFamily, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.scraped = true
	return m.registry.Gather()
}

// AwaitScrape waits until the last proof has been scraped, or the time limit has passed.
func (m *Comparison) AwaitScrape(ctx context.Context, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for {
		m.mu.Lock()
		scraped := m.scraped
		m.mu.Unlock()
		if scraped || ctxtime.Sleep(ctx, 50*time.Millisecond) != nil {
			return
		}
	}
}
