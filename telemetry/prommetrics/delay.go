package prommetrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/flinkmm2/flinkmm2/delay"
)

// Delay returns the metrics of a sample that was completed at the given time.
// A value that could not be measured has no series, because a stale value or a zero would look
// healthy.
func Delay(d delay.Sample, at time.Time) prometheus.Gatherer {
	registry := prometheus.NewRegistry()
	gauge := func(name, help string, labels ...string) func(*float64, ...string) {
		v := gauges(registry, "delay_"+name, help, labels...)
		return func(value *float64, labels ...string) {
			if value != nil {
				v.WithLabelValues(labels...).Set(*value)
			}
		}
	}
	seconds := gauge("seconds", "Age of the oldest source record that is next to be copied; 0 if there is none.", "flow", "source", "target", "topic")
	backlog := gauge("backlog_offsets", "Source offsets that are not yet copied.", "flow", "source", "target", "topic")
	newest := gauge("newest_timestamp_age_seconds", "Age of the target's newest timestamp, for comparison only.", "flow", "source", "target", "topic")
	state := gauge("state", "1 for the state that the topic is in.", "flow", "source", "target", "topic", "state")
	heartbeat := gauge("heartbeat_age_seconds", "Age of the last heartbeat that the replication flow has copied.", "flow", "source", "target")
	gauge("unread", "Clusters, workers and flows that could not be read for the last sample.")(new(float64(len(d.Unread))))
	gauge("timestamp_seconds", "Unix time at which the last sample was completed.")(new(float64(at.Unix())))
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
