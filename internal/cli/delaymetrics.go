package cli

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/telemetry/prommetrics"
)

// delayMetrics returns the metrics of one sample. A value that could not be measured has no
// series, because a stale value or a zero would look healthy.
func delayMetrics(d delay.Sample, at time.Time) *prometheus.Registry {
	registry := prometheus.NewRegistry()
	gauges := func(name, help string, labels ...string) func(*float64, ...string) {
		v := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "flinkmm2_delay_" + name, Help: help}, labels)
		registry.MustRegister(v)
		return func(value *float64, labels ...string) {
			if value != nil {
				v.WithLabelValues(labels...).Set(*value)
			}
		}
	}
	seconds := gauges("seconds", "Age of the oldest source record that is next to be copied; 0 if there is none.", "flow", "source", "target", "topic")
	backlog := gauges("backlog_offsets", "Source offsets that are not yet copied.", "flow", "source", "target", "topic")
	newest := gauges("newest_timestamp_age_seconds", "Age of the target's newest timestamp, for comparison only.", "flow", "source", "target", "topic")
	state := gauges("state", "1 for the state that the topic is in.", "flow", "source", "target", "topic", "state")
	heartbeat := gauges("heartbeat_age_seconds", "Age of the last heartbeat that the replication flow has copied.", "flow", "source", "target")
	gauges("unread", "Clusters, workers and flows that could not be read for the last sample.")(new(float64(len(d.Unread))))
	gauges("timestamp_seconds", "Unix time at which the last sample was completed.")(new(float64(at.Unix())))
	for _, f := range d.Flows {
		heartbeat(f.Delay.Heartbeat.Seconds, f.Name, f.Source, f.Target)
		for _, t := range f.Delay.Topics {
			of := []string{f.Name, f.Source, f.Target, t.Topic}
			seconds(t.Seconds, of...)
			newest(t.NewestTimestamp.Seconds, of...)
			state(new(1.0), append(of, string(t.State))...)
			if t.State != delay.Unknown {
				backlog(new(float64(t.Backlog)), of...)
			}
		}
	}
	return registry
}

// serveDelay takes one sample per window until ctx ends. Only an error in the first sample stops it.
func (a *app) serveDelay(ctx context.Context, flows *config.Flows, f delayFlags) error {
	d, err := f.sample(ctx, flows, delay.Sample{})
	if err != nil {
		return err
	}
	var last atomic.Pointer[prometheus.Registry]
	last.Store(delayMetrics(d, time.Now()))
	at, stop, err := prommetrics.Serve(ctx, f.address, func() ([]*dto.MetricFamily, error) { return last.Load().Gather() })
	if err != nil {
		return err
	}
	defer stop()
	a.note("metrics: http://%s/metrics", at)
	var reported []flow.Unread
	for {
		for _, u := range d.Unread {
			if !slices.Contains(reported, u) {
				a.note("warning: not read: %s: %s", u.Name, u.Reason)
			}
		}
		reported = d.Unread
		if ctxtime.Sleep(ctx, f.window) != nil {
			return nil // A signal is the normal end.
		}
		if d, err = f.sample(ctx, flows, d); err != nil {
			d.Unread = []flow.Unread{{Name: a.file, Reason: err.Error()}}
		}
		last.Store(delayMetrics(d, time.Now()))
	}
}
