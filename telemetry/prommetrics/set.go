package prommetrics

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/telemetry/internal/series"
)

// Set holds the metrics of a directory of migrations: for each, those of a [Watch] and those of its
// status, with the label "migration". The zero value is ready to use, and has no series.
type Set struct {
	registry atomic.Pointer[prometheus.Registry]
	watches  map[string]*Watch
}

// Rounds replaces all series with those of one round, so a migration that it lacks has none. Calls
// must not overlap each other, but may overlap Gather.
func (s *Set) Rounds(rounds []migration.Round) {
	registry, watches := prometheus.NewRegistry(), map[string]*Watch{}
	set(gauges(registry, "round_timestamp_seconds", "When the last round over the directory ended."), time.Now().Unix())
	for _, r := range rounds {
		m := NewWatch(time.Now)
		if earlier := s.watches[r.Name]; earlier != nil { // the ages and the counters continue
			m.registry.Unregister(m.errors)
			m.registry.MustRegister(earlier.errors)
			m.changed, m.errors = earlier.changed, earlier.errors
		}
		m.setRound(r)
		watches[r.Name] = m
		prometheus.WrapRegistererWith(prometheus.Labels{"migration": escape.Name(r.Name)}, registry).MustRegister(m.registry)
	}
	s.watches = watches
	s.registry.Store(registry)
}

// setRound fills a new Watch. A value that is not known has no series.
func (m *Watch) setRound(r migration.Round) {
	registry, s := m.registry, r.Status
	set(gauges(registry, "unreadable", "Whether a file or a server of the migration could not be read."), series.OneIf(r.Unreadable != nil))
	if s == nil {
		return
	}
	if r.Proof != nil {
		m.Proof(r.Proof)
	}
	if r.OffsetsErr != nil {
		m.Failed(r.OffsetsErr)
	} else if r.Offsets != nil {
		m.setOffsets(r.Offsets)
	}
	set(gauges(registry, "stage", "1 for the stage that the migration is in.", "stage"), 1, string(s.Stage))
	set(gauges(registry, "copying", "1 for what copies the records: flink, mirrormaker2, both, nothing or unknown.", "by"), 1, s.Copying)
	set(gauges(registry, "connector_state", "1 for the state that the connector is in.", "state"), 1, cmp.Or(s.ConnectorState, "UNKNOWN"))
	set(gauges(registry, "drifted_keys", "Keys in which the connector's config differs from the approved one."), len(s.DriftedKeys))
	set(gauges(registry, "update_pending", "Whether the files have a change that is not applied."), series.OneIf(s.UpdatePending))
	set(gauges(registry, "update_failed", "Whether the last unattended update or restart has failed, or was refused."), series.OneIf(r.UpdateErr != nil))
	set(gauges(registry, "restarts", "Unattended restarts of failed tasks since they last ran for ten rounds."), r.Restarts)
	if s.Failure != "" {
		set(gauges(registry, "failure", "1 for the reason why the migration is in the stage failed.", "reason"), 1, string(s.Failure))
	}
	setAge(gauges(registry, "lag_seconds", "Age of the oldest source record that is next to be copied; 0 if there is none."), s.LagSeconds)
	if !s.LastProofAt.IsZero() && s.Topics != nil && s.Failure != migration.FailureProof {
		set(gauges(registry, "verified_timestamp_seconds", "The time up to which all records of the copy have been compared."), s.LastProofAt.Unix())
	}
	tasks := gauges(registry, "tasks", "The connector's tasks, by state.", "state")
	for state, n := range s.Tasks {
		set(tasks, n, state)
	}
	for _, d := range s.Disruptions {
		set(m.disrupted, 1, string(d.Cause))
	}
}

// Gather implements [prometheus.Gatherer]. It returns the metrics of the last round.
func (s *Set) Gather() ([]*dto.MetricFamily, error) {
	return cmp.Or(s.registry.Load(), prometheus.NewRegistry()).Gather()
}
