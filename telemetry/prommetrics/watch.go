package prommetrics

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/telemetry/internal/series"
)

const (
	// pollInterval is the interval at which the stored offsets are polled.
	pollInterval = 15 * time.Second
	// maxPartitions is the largest number of partitions that get their own series.
	// Above it they are added up by topic, with an empty partition label.
	maxPartitions = 1000
)

// Watch holds the metrics of [migration.Migration.Watch]: those of a comparison, of the plan and of
// Connect. It is safe for concurrent use. Make one with [NewWatch].
type Watch struct {
	*Comparison

	boundary, first, stored       *prometheus.GaugeVec // by topic and partition
	lag, unread, storedAge        *prometheus.GaugeVec
	lastPoll, plan, maxDuplicates *prometheus.GaugeVec   // without labels: not served until they are known
	otherWriter                   *prometheus.GaugeVec   // likewise
	disrupted                     *prometheus.GaugeVec   // by cause
	errors                        *prometheus.CounterVec // by meaning

	changed map[offsetmap.TopicPartition]storedSince
}

// storedSince records when a stored offset was last seen to change.
type storedSince struct {
	offset offsetmap.SourceOffset
	at     time.Time
}

// NewWatch returns the metrics for a watch that has not begun. The argument is the clock, such as
// [time.Now].
func NewWatch(now func() time.Time) *Watch {
	c := NewComparison(now)
	registry := c.registry
	m := &Watch{
		Comparison: c, changed: map[offsetmap.TopicPartition]storedSince{},
		boundary:      gauges(registry, "boundary_offset", "The cutover offset: the first source offset that the connector has to copy.", "topic", "partition"),
		first:         gauges(registry, "first_copied_offset", "Source offset of the first record that the target has from the cutover offset on.", "topic", "partition"),
		stored:        gauges(registry, "stored_offset", "Source offset that Connect stores as the last one copied.", "topic", "partition"),
		storedAge:     gauges(registry, "stored_offset_age_seconds", "Time since the stored offset was last seen to change, or since it was first seen.", "topic", "partition"),
		lag:           gauges(registry, "lag_records", "Readable source records that had not reached the target in the last proof.", "topic", "partition"),
		unread:        gauges(registry, "unread_offsets", "Number of source offsets that the last comparison did not read. They are not included in the lag.", "topic", "partition"),
		lastPoll:      gauges(registry, "stored_offset_timestamp_seconds", "When Connect last answered with its stored offsets."),
		plan:          gauges(registry, "plan_partitions", "Partitions of the plan that are watched."),
		maxDuplicates: gauges(registry, "max_duplicates", "Number of duplicates that the plan's attestation allows."),
		disrupted:     gauges(registry, "disrupted", "Whether the last proof found the cutover disrupted, by cause.", "cause"),
		otherWriter:   gauges(registry, "other_writer_records", "Target records that an unknown producer wrote since the start, as of the last proof."),
		errors: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "flinkmm2_connect_request_errors_total", Help: "Failed request attempts to Kafka Connect, by cause.",
		}, []string{"meaning"}),
	}
	for _, one := range causes {
		m.errors.WithLabelValues(one.name) // start at 0, so that the first increase is visible
	}
	registry.MustRegister(m.errors)
	return m
}

// Progress records the totals of a running comparison. Only a proof changes the counts of faults.
func (m *Watch) Progress(p migration.WatchProgress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	set(m.plan, p.Partitions)
	set(m.decided, p.Decided)
	m.setRunning(watchedRecords(p.ProofCounts))
}

func watchedRecords(c migration.ProofCounts) map[string]int64 {
	byState := series.Records(c)
	byState["readable"] = c.Records
	return byState
}

// certainCounts returns the counts of a proof without the faults of its pending partitions. Their missing and altered records count as pending.
func certainCounts(p *migration.Proof) migration.ProofCounts {
	c := p.ProofCounts
	for _, one := range p.Partitions {
		if one.Outcome == string(proof.PartitionPending) {
			c.Pending += one.Missing + one.Altered
			c.Missing -= one.Missing
			c.Altered -= one.Altered
			c.OutOfOrder -= one.OutOfOrder
		}
	}
	return c
}

// Proof records a final proof, or the proof of one round.
func (m *Watch) Proof(p *migration.Proof) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.scraped = false
	m.setRecords(watchedRecords(certainCounts(p)))
	if p.Bearable != nil {
		set(m.maxDuplicates, p.Bearable.MaxDuplicates)
	}
	for _, cause := range migration.DisruptionCauses() {
		set(m.disrupted, series.OneIf(p.Disruptions.Has(cause)), string(cause))
	}
	set(m.lastProof, p.CreatedAt.Unix())
	set(m.plan, len(p.Partitions))
	for _, v := range []*prometheus.GaugeVec{m.partitions, m.boundary, m.first, m.lag, m.unread} {
		v.Reset()
	}
	set(m.otherWriter, p.OtherWriterRecords())
	each := len(p.Partitions) <= maxPartitions
	for _, one := range p.Partitions {
		m.partitions.WithLabelValues(one.Outcome).Inc()
		of := labels(one.TopicPartition, each)
		m.lag.WithLabelValues(of...).Add(float64(one.Lag))
		m.unread.WithLabelValues(of...).Add(float64(one.Unread))
		// Offsets are served only for single partitions, because their sum means nothing.
		if next, known := one.Next.Value(); known && each {
			set(m.boundary, next, of...)
		}
		if first, known := one.First.Value(); known && each {
			set(m.first, first, of...)
		}
	}
}

func labels(tp offsetmap.TopicPartition, each bool) []string {
	if !each {
		return []string{tp.Topic, ""}
	}
	return []string{tp.Topic, strconv.Itoa(int(tp.Partition))}
}

// readOffsets records Connect's stored offsets for the source of a plan.
func (m *Watch) readOffsets(ctx context.Context, connect *connectrest.Client, plan *offsetmap.Plan, connector string) error {
	all, err := connect.Offsets(ctx, connector)
	if err != nil {
		return err
	}
	view, err := connectrest.MirrorSourceOffsets(plan.Body.Connector.SourceAlias, all)
	if err != nil {
		return err
	}
	m.setOffsets(view.Stored)
	return nil
}

func (m *Watch) setOffsets(stored map[offsetmap.TopicPartition]offsetmap.SourceOffset) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now, each := m.now(), len(stored) <= maxPartitions
	set(m.lastPoll, now.Unix())
	m.stored.Reset()
	m.storedAge.Reset()
	oldest := map[string]time.Duration{}
	for tp, at := range stored {
		n, _ := at.Value()
		before := m.changed[tp]
		if before.offset != at {
			before = storedSince{at, now}
			m.changed[tp] = before
		}
		of, age := labels(tp, each), now.Sub(before.at)
		if each {
			set(m.stored, n, of...)
		} else {
			age = max(age, oldest[tp.Topic])
			oldest[tp.Topic] = age
		}
		set(m.storedAge, age.Seconds(), of...)
	}
}

// PollOffsets records the connector's stored offsets for the plan's source every 15 seconds,
// until ctx is done. After a failed request, the metrics keep their values and their timestamp.
func (m *Watch) PollOffsets(ctx context.Context, connect *connectrest.Client, plan *offsetmap.Plan, connector string) {
	for {
		_ = m.readOffsets(ctx, connect, plan, connector) // Failed counts the errors
		if ctxtime.Sleep(ctx, pollInterval) != nil {
			return
		}
	}
}

// causes lists the errors of connectrest, the most specific first. An error may match
// several.
var causes = []struct {
	name string
	of   error
}{
	{"rebalance", connectrest.ErrRebalance},
	{"stale-config", connectrest.ErrStaleConfig},
	{"forwarding", connectrest.ErrForwarding},
	{"unauthorized", connectrest.ErrUnauthorized},
	{"forbidden", connectrest.ErrForbidden},
	{"not-ready", connectrest.ErrNotReady},
	{"unreachable", connectrest.ErrUnreachable},
	{"timed-out", connectrest.ErrTimedOut},
	{"no-answer", connectrest.ErrNoAnswer},
	{"not-found", connectrest.ErrNotFound},
	{"no-status", connectrest.ErrNoStatus},
	{"not-stopped", connectrest.ErrNotStopped},
	{"unsupported", connectrest.ErrUnsupported},
	{"bad-request", connectrest.ErrBadRequest},
	{"unexpected", connectrest.ErrUnexpected},
	{"other", nil},
}

// Failed counts a failed request attempt to Connect. A canceled attempt is not counted.
func (m *Watch) Failed(err error) {
	if errors.Is(err, context.Canceled) {
		return
	}
	for _, one := range causes {
		if one.of == nil || errors.Is(err, one.of) {
			m.errors.WithLabelValues(one.name).Inc()
			return
		}
	}
}
