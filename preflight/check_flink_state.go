package preflight

import (
	"cmp"
	"fmt"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// flinkStateChecks cover the snapshot that the positions come from.
var flinkStateChecks = judges{
	checkid.FlinkRecordsInFlight:      stateWarning,
	checkid.FlinkOperatorFinished:     stateWarning,
	checkid.FlinkSourceFinished:       stateWarning,
	checkid.FlinkSplitsFinished:       stateWarning,
	checkid.FlinkSubtaskMissing:       stateWarning,
	checkid.FlinkDiscoveryNotFinished: stateWarning,
	checkid.FlinkSourceUnidentified:   stateWarning,
	checkid.FlinkPartitionsShared:     stateWarning,
	checkid.FlinkOffsetsEmpty:         stateWarning,
	checkid.FlinkSeveralClusters:      stateWarning,
	checkid.FlinkEnumeratorMissing:    stateWarning,
	checkid.FlinkSubtasksFinished:     stateWarning,
	checkid.FlinkSplitsBounded:        stateWarning,
	checkid.FlinkOffsetsMayBeStale:    offsetsStale,

	checkid.FlinkWarningUnknown: func(c *Case, r *Reporter) {
		for _, w := range c.Question.Warnings {
			if _, known := catalog.Lookup(flinkArea + string(w.Code)); !known {
				r.Block(string(w.Code), "%s: %s", w.Code, w.Text)
			}
		}
	},
	checkid.FlinkUncleanStop:        uncleanStop,
	checkid.FlinkStopContradicted:   stopContradicted,
	checkid.FlinkGroupOnly:          groupOnly,
	checkid.FlinkStateBeyondCopying: stateBeyondCopying,
	checkid.FlinkStateEvidence:      stateEvidence,
}.observing(sawState)

// flinkArea begins the id of every warning of package flinkstate.
const flinkArea = "flink/"

// groupOnly allows planning from a consumer group only if the target shows that everything
// before each C was delivered. The group's offsets cannot show that.
func groupOnly(c *Case, r *Reporter) {
	switch {
	case c.Question.Origin != offsetmap.FromGroup:
	case c.allDelivered():
		r.Warn("", "the positions come only from the consumer group; the last records before each cutover offset were found on the target. Expected duplicates: %s",
			c.forecast())
	default:
		r.Block("", "the positions come only from the consumer group, and for some partitions the target does not show that the records before the cutover offset were delivered")
	}
}

func uncleanStop(c *Case, r *Reporter) {
	end := c.Question.Attestations.FlinkStopped
	if end == nil || c.Question.Origin != offsetmap.FromSavepoint {
		return // attest/flink-stopped
	}
	switch {
	case end.Value == offsetmap.Canceled && c.Question.Stop == StopByCancel:
		c.reportDuplicates(r, "", "a stop with savepoint fails for a FlinkKafkaConsumer on Flink 1.15 to 1.17, so the cutover cancels the job just after a savepoint")
	case end.Value == offsetmap.Canceled, end.Value == offsetmap.Failed:
		r.Block("", "the job is attested to have ended as %s", end.Value)
	default:
		announceReadingOn(c, r)
	}
}

const scopeKindUnknown = "kind-unknown"

// stopContradicted reports nothing if a cancel is attested and a stop wrote the snapshot,
// because a stop can fail after its savepoint.
func stopContradicted(c *Case, r *Reporter) {
	q := c.Question
	end := q.Attestations.FlinkStopped
	if end == nil || end.Value != offsetmap.StoppedWithSavepoint {
		return
	}
	attested := fmt.Sprintf("the job is attested to have been stopped with this savepoint, by %s (%s)", end.By, end.Reason)
	switch {
	case q.Kind.Stopped():
	case q.Kind == flinkstate.KindSavepoint, q.Kind == flinkstate.KindCheckpoint:
		r.Block("", "%s, but Flink wrote the snapshot as a %s, which does not stop the job", attested, q.Kind)
	case q.Origin != offsetmap.FromSavepoint: // there is no state
	case 0 < q.MetadataVersion && q.MetadataVersion < flinkstate.KindVersion:
		if !c.flinkConfirmsStop() {
			r.Warn("", "%s, but the snapshot cannot confirm that: metadata version %d does not store the snapshot type", attested, q.MetadataVersion)
		}
	default:
		r.unmadef(scopeKindUnknown, "%s, but it is unknown whether Flink wrote the snapshot for a stop: %s", attested, q.whyUnknown())
	}
}

// flinkConfirmsStop reports whether Flink names the snapshot as the savepoint of the job's stop.
func (c *Case) flinkConfirmsStop() bool {
	stopped := valueOf(c.flink().StoppedWithSavepoint())
	return flinkrest.MatchLocation(valueOf(stopped.Path), c.Question.Location) != flinkrest.MatchNone
}

func (q Question) whyUnknown() string {
	switch q.Kind {
	case "", flinkstate.KindUnknown:
		return cmp.Or(q.KindReason, "the snapshot type was not given")
	default:
		return fmt.Sprintf("this version does not know the snapshot type %q", q.Kind)
	}
}

const scopeInventoryUnknown = "inventory-unknown"

func stateBeyondCopying(c *Case, r *Reporter) {
	q := c.Question
	switch {
	case q.Origin == offsetmap.FromGroup:
		r.Warn("", "not proven: a consumer group shows no operators, so only an attestation says that the job does nothing but copy")
		return
	case q.Origin != offsetmap.FromSavepoint:
		return // there are no positions
	case len(q.Operators) == 0:
		r.unmadef(scopeInventoryUnknown, "the list of operators in the Flink state was not given to this check")
		return
	}
	attested := "a job that only copies does not need such state"
	if a := q.Attestations.CopyOnly; a != nil && a.Value {
		attested = fmt.Sprintf("the job is attested to only copy, by %s (%s)", a.By, a.Reason)
	}
	for _, op := range q.Operators {
		name := cmp.Or(op.UID, op.Name, op.ID)
		if len(op.BeyondCopying) > 0 {
			r.Block(op.ID, "operator %s has %s; %s", name, english.Join(op.BeyondCopying), attested)
			continue
		}
		var unread []string
		for _, s := range op.States {
			if s.NotRead != "" {
				unread = append(unread, fmt.Sprintf("state %q: %s", s.Name, s.NotRead))
			}
		}
		if unread != nil {
			r.Warn(op.ID, "not proven: the state of operator %s could not be read: %s", name, english.Join(unread))
		}
	}
}

func stateEvidence(c *Case, r *Reporter) {
	q := c.observed().Question
	if q.Origin != offsetmap.FromSavepoint || len(q.Operators) == 0 {
		return
	}
	kind := "snapshot type unknown"
	switch {
	case q.Kind != "" && q.Kind != flinkstate.KindUnknown:
		kind = "written for a " + string(q.Kind)
	case q.MetadataVersion < flinkstate.KindVersion:
		kind = "snapshot type not stored"
	}
	var clusters []string
	for _, p := range q.Positions {
		if p.Cluster != "" {
			clusters = append(clusters, "cluster "+p.Cluster)
		}
	}
	of := ""
	if clusters != nil {
		of = "; the positions belong to " + english.Few(clusters) // migration.DiffPlan compares this text with that of a stored plan
	}
	r.Info("", "checkpoint %d, metadata version %d, %s; %s%s", q.CheckpointID, q.MetadataVersion, kind, operatorsText(q.Operators), of)
}

// operatorsText counts operators, and names those whose names are stored.
func operatorsText(all []flinkstate.Operator) string {
	var names []string
	for _, op := range all {
		if name := cmp.Or(op.UID, op.Name); name != "" {
			names = append(names, name)
		}
	}
	text := english.Count(len(all), "operator")
	if names != nil {
		text += ": " + english.List(names, maxListed)
	}
	return text
}

// stateWarning reports the warnings whose code the check is named after. Codes that make the
// positions unusable block.
func stateWarning(c *Case, r *Reporter) {
	for _, w := range c.Question.Warnings {
		if flinkArea+string(w.Code) == r.check.ID {
			r.blockIf(w.Code.Unfit())(w.OperatorID, "operator %s: %s", cmp.Or(w.UID, w.Name, w.OperatorID), w.Text)
		}
	}
}
