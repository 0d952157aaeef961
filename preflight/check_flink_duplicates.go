package preflight

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A job with a FlinkKafkaConsumer, and any job before Flink 1.15, keeps copying for a moment after the
// last offsets that it stores. That loses nothing, but MirrorMaker 2 copies those records again.

// AnnouncesDuplicates reports whether a finding says that the way in which the job ends causes
// duplicates. After the stop, boundary/delivered-beyond counts them.
func AnnouncesDuplicates(f offsetmap.Finding) bool {
	aboutTheEnd := f.Check == checkid.FlinkOffsetsMayBeStale || f.Check == checkid.FlinkUncleanStop
	return aboutTheEnd && f.Severity == offsetmap.Warn && f.Accepted == nil
}

// copiesPastItsOffsets reports whether the way in which the job ends is known to cause duplicates,
// and the target is searched for them.
func (c *Case) copiesPastItsOffsets() bool {
	stale := slices.ContainsFunc(c.Question.Warnings, func(w flinkstate.Warning) bool { return w.Code == flinkstate.OffsetsMayBeStale })
	causesDuplicates := stale || c.Question.Stop == StopByCancel
	return causesDuplicates && c.Facts.searched()
}

func offsetsStale(c *Case, r *Reporter) {
	q := c.Question
	server := valueOf(c.flink().Server)
	if q.Stop == StopByCancel || server.Before(1, 15) { // flink/unclean-stop reports their duplicates
		return
	}
	job := c.observed().Facts.job()
	for _, w := range q.Warnings {
		name := cmp.Or(w.UID, w.Name, w.OperatorID)
		switch {
		case w.Code != flinkstate.OffsetsMayBeStale:
		case q.Running && job.State.Alive() && StopFails(server):
			way := "let the cutover end the job through Flink's REST API"
			if owner, _, _ := c.Facts.owner(); owner != nil {
				way = "the Flink Kubernetes Operator would deploy a canceled job again, so follow docs/operators.md"
			}
			if !server.Before(1, 17) { // nothing shows the connector's version
				way += "; or waive this finding if the job has flink-connector-kafka 3.0.1 or later, which has the fix"
				c.reportDuplicates(r, "duplicates:"+w.OperatorID, fmt.Sprintf("operator %s: %s", name, w.Text))
			}
			r.Block(w.OperatorID, "operator %s is a FlinkKafkaConsumer, which usually makes a stop with savepoint fail on Flink %s: %s",
				name, server.FlinkVersion, way)
		default:
			c.reportDuplicates(r, w.OperatorID, fmt.Sprintf("operator %s: %s", name, w.Text))
		}
	}
}

// announceReadingOn reports the duplicates of a stop before Flink 1.15, whose sources keep reading until
// the savepoint is complete. An exactly-once sink aborts those records. Once the job has stopped,
// boundary/delivered-beyond shows whether there are any.
func announceReadingOn(c *Case, r *Reporter) {
	const cause = "before Flink 1.15, a job keeps copying until the savepoint of its stop is complete"
	q := c.Question
	if !q.Running || q.Location == "" || q.sinkIsTransactional() || c.observed().Facts.job().State.Ended() {
		return
	}
	switch server, known := c.flink().Server.Get(); {
	case server.Before(1, 15):
		c.reportDuplicates(r, "", cause)
	case !known && q.MetadataVersion < flinkstate.KindVersion && q.Attestations.MaxDuplicates != nil && q.Attestations.MaxDuplicates.Value > 0:
		r.Warn("", "%s, which duplicates a few records; this job's Flink version is not known", cause)
	}
}

// reportDuplicates warns about a cause of duplicates if they will be counted and are allowed.
// Otherwise it blocks.
func (c *Case) reportDuplicates(r *Reporter, scope, cause string) {
	allowed := c.Question.Attestations.MaxDuplicates
	expected, known := c.expectedDuplicates()
	amount := "the records copied since those offsets will be duplicated"
	if known {
		amount = "up to about " + english.Count(expected, "record") + " will be duplicated"
	}
	switch {
	case !c.Facts.searched() || allowed == nil:
		r.Block(scope, "%s", cause)
	case allowed.Value < max(expected, 1):
		r.Block(scope, "%s; %s, but maxDuplicates allows %d", cause, amount, allowed.Value)
	default:
		r.Warn(scope, "%s; no record is lost, %s, and maxDuplicates allows %d", cause, amount, allowed.Value)
	}
}

// expectedDuplicates estimates what a running job will copy between its last offsets and its end.
func (c *Case) expectedDuplicates() (records int64, known bool) {
	if c.beforeStop == nil {
		return 0, false
	}
	m := valueOf(c.beforeStop.Facts.around().Movement)
	written := max(offsetsMoved(m.Source), offsetsMoved(m.Target)) // a job with a backlog copies faster than the source grows
	if written == 0 || m.Over < time.Second/2 {
		return 0, false
	}
	return int64(math.Ceil(float64(written) * c.copiesOnFor().Seconds() / m.Over.Seconds())), true
}

func offsetsMoved(partitions byPartition[Moved]) (n int64) {
	for _, g := range growthByTopic(partitions) {
		n += g.offsets
	}
	return n
}

// copiesOnFor returns how long the job may keep copying after its last offsets.
func (c *Case) copiesOnFor() time.Duration {
	// The cutover's own stop follows its savepoint within a fraction of this.
	const atOnce = 2 * time.Second
	q := c.Question
	e := c.flink()
	canceledAtOnce := q.Stop == StopByCancel && !q.sinkIsTransactional()
	if valueOf(e.Server).Before(1, 15) || q.Stop == StopByREST || canceledAtOnce {
		return atOnce
	}
	interval := valueOf(valueOf(e.CheckpointConfig).Interval)
	if a := q.Attestations.Checkpointing; a != nil && interval == 0 {
		interval, _ = usertime.ParseDuration(a.Value) // it may be "off"
	}
	return cmp.Or(interval, time.Minute) + atOnce
}
