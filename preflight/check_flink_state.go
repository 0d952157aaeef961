package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// flinkArea begins the id of every warning of package flinkstate.
const flinkArea = "flink/"

func flinkChecks() []Check {
	exact := offsetmap.Exact
	out := []Check{
		warning(flinkstate.RecordsInFlight, offsetmap.Never, "No records were in flight",
			"Records that the sources have read but the sink has not written exist only in the unaligned checkpoint. MirrorMaker 2 would never copy them.",
			"Restore the job and stop it with a savepoint, which never contains in-flight records: `flink stop --savepointPath <DIR> <JOB>`."),
		warning(flinkstate.OperatorFinished, exact, "No operator had completely finished",
			"Flink stores nothing for a finished operator, not even its type. If the operator was a source, its partitions are missing from the positions.",
			"Check that the operator read none of the migration's topics. Then accept the finding by the operator id."),
		warning(flinkstate.SourceFinished, exact, "The source had not finished",
			"A bounded source that has finished stores no positions. It was also not meant to continue copying.",
			"Use an earlier checkpoint of the job. Or accept the operator id, if its partitions get their positions in another way."),
		warning(flinkstate.SplitsFinished, exact, "No split had finished",
			"Flink removes a split from the reader when the split reaches its stopping offset, so its position is lost.",
			"Use an earlier checkpoint of the job. Or accept this finding for the operator id. Each partition that has no offset then gets its own finding."),
		warning(flinkstate.SubtaskMissing, exact, "Every subtask of the source has stored its splits",
			"The splits of a subtask without state are missing from the positions.",
			"Take another savepoint. To continue with this one, accept this finding for the operator id. Each partition that has no offset then gets its own finding."),
		warning(flinkstate.DiscoveryNotFinished, exact, "The source had discovered all partitions",
			"Partitions that the job was configured to read from the latest offset may have been partly copied, and the state does not show it.",
			"Take a savepoint after partition discovery has finished. Or accept the operator id, and then each partition that a finding names."),
		warning(flinkstate.SourceUnidentified, exact, "Every source could be identified",
			"An operator is a source, but its state names no partition. If it is a KafkaSource, its partitions are missing from the positions.",
			"Check that the operator read none of the migration's topics. Then accept the finding by the operator id."),
		warning(flinkstate.PartitionsShared, exact, "No two sources read the same partition",
			"Each source has its own position in the partition. The records between the two positions were copied either twice or by only one source.",
			"Plan with the source whose sink wrote to the target, and accept the operator id."),
		warning(flinkstate.OffsetsEmpty, exact, "No FlinkKafkaConsumer has stored an empty offset list",
			"Since Flink 1.15, stop-with-savepoint cancels this source before its state is written. If there was no earlier checkpoint, the offset list is empty even though records were copied.",
			"If the operator read none of the migration's topics, accept the finding by the operator id. Otherwise use the last completed checkpoint, or restore the job and take a savepoint without stopping it (`flink savepoint <JOB> <DIR>`)."),
		staleOffsetsCheck(),
		warning(flinkstate.SeveralClusters, offsetmap.Never, "The positions belong to one source cluster",
			"A DynamicKafkaSource reads several clusters, but a connector reads only one. An offset from one cluster has no meaning in another.",
			"Set positions.cluster in the migration file to the cluster that you are migrating, and use one connector for each cluster. `flinkmm2 inspect --savepoint <DIR>` lists the clusters."),
		warning(flinkstate.EnumeratorMissing, offsetmap.Never, "The source's enumerator has stored its partitions",
			"The state does not name partitions that no reader holds. They are treated as never read.",
			"No action is needed. The positions are compared with the partitions on the brokers."),
		warning(flinkstate.SubtasksFinished, offsetmap.Never, "No subtask of the source had finished",
			"A finished subtask stores no splits. Each partition that it read is reported as having no position.",
			"No action is needed. Each missing position has its own finding."),
		warning(flinkstate.SplitsBounded, offsetmap.Never, "The source was unbounded",
			"The job would have ended at its stopping offsets, but MirrorMaker 2 continues past them.",
			"No action is needed if you want copying to continue."),
	}
	return append(out, Check{
		ID:         flinkArea + "warning-unknown",
		Title:      "Every warning about the state is recognized",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "snapshot warnings whose code this version does not know",
		Why:        "An unrecognized warning may mean that the positions are wrong.",
		Remedy:     "Use the same version of the program to read the state and to plan.",
		Judge: func(c *Case, r *Reporter) {
			all := byID()
			for _, w := range c.Question.Warnings {
				if _, known := all[flinkArea+string(w.Code)]; !known {
					r.Block(string(w.Code), "%s: %s", w.Code, w.Text)
				}
			}
		},
	}, Check{
		ID:         checkUncleanStop,
		Title:      "The job ended with stop-with-savepoint",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the attestation flinkStopped, if the positions come from a snapshot. The check only warns if the cutover itself cancels the job, after the sink has committed the savepoint's transactions, and maxDuplicates allows the duplicates. It announces the duplicates of a stop before Flink 1.15 in the same way",
		Why:        "If the job was canceled after a savepoint, the records written since the last checkpoint may be in a transaction that stays open and is later aborted. The positions are then ahead of the visible records. If the job failed, the target may be ahead of the checkpoint, which causes duplicates.",
		Remedy:     "If the finding names maxDuplicates, attest a value that covers the duplicates. If the job has already ended, restore it and stop it with a savepoint. Otherwise check that the target has the record before each cutover offset (or plan from the last completed checkpoint), and accept the check.",
		Judge:      uncleanStop,
	}, Check{
		ID:         flinkArea + "stop-contradicted",
		Title:      "The savepoint is the one that the attested stop wrote",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the attestation flinkStopped, compared with the snapshot type that Flink stored (CheckpointProperties, since metadata version 4). The scope is empty, or " + scopeKindUnknown + " if the stored type cannot be read. Only a finding with the second scope can be waived",
		Why:        "A stop writes its own savepoint. After any other savepoint or checkpoint, the job continues and copies records from the cutover offset onward, which would be duplicated. Since Flink 1.15, other savepoints also do not commit the sink's transactions (FLIP-203). The snapshot type shows that a stop was requested, but not that the job finished.",
		Remedy:     "Use the savepoint that \"flink stop\" printed (Savepoint completed. Path: ...). If the job ended in another way, attest flinkStopped as canceled or failed. If the snapshot type cannot be read, the file is damaged or comes from an unsupported Flink version: compare the file with the original, or take another savepoint.",
		Judge:      stopContradicted,
	}, Check{
		ID:         flinkArea + "group-only",
		Title:      "The positions come from Flink state, not only from the consumer group",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the origin of the positions. If they come from the consumer group and the last records before each cutover offset were found on the target, the check only warns and reports the number of duplicates",
		Why:        "After stop-with-savepoint, the group keeps the offsets of the last periodic checkpoint, so later records are duplicated. With auto-commit, the group can be ahead of the target, so records are lost unless the target is shown to have them.",
		Remedy:     "Plan from the savepoint (positions.from: savepoint). If there is no savepoint, the search around each cutover offset must show what the job delivered: fix the findings of the boundary/... checks, and run the preflight command again.",
		Judge:      groupOnly,
	})
}

// groupOnly allows planning from a consumer group only if the target shows that everything
// before each C was delivered. The group's offsets cannot show that.
func groupOnly(c *Case, r *Reporter) {
	switch {
	case c.Question.Origin != offsetmap.FromGroup:
	case c.allDelivered():
		r.Warn("", "the positions come only from the consumer group; the last records before each cutover offset were found on the target. Expected duplicates: %s", c.forecast())
	default:
		r.Block("", "the positions come only from the consumer group, and for some partitions the target does not show that the records before the cutover offset were delivered")
	}
}

// warning builds the check for one warning code. Codes that make the positions unusable block.
func warning(code flinkstate.WarningCode, accept offsetmap.Acceptable, title, why, remedy string) Check {
	severity := offsetmap.Warn
	if code.Unfit() {
		severity = offsetmap.Block
	}
	return Check{
		ID: flinkArea + string(code), Title: title, Severity: severity, Acceptable: accept,
		Looks: "the state that the positions come from", Why: why, Remedy: remedy,
		Judge: func(c *Case, r *Reporter) {
			for _, w := range c.Question.Warnings {
				switch {
				case w.Code != code:
				case code.Unfit():
					r.Block(w.OperatorID, "operator %s: %s", cmp.Or(w.UID, w.Name, w.OperatorID), w.Text)
				default:
					r.Warn(w.OperatorID, "operator %s: %s", cmp.Or(w.UID, w.Name, w.OperatorID), w.Text)
				}
			}
		},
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
		r.Unmade(scopeKindUnknown, fmt.Errorf("%s, but it is unknown whether Flink wrote the snapshot for a stop: %s", attested, q.whyUnknown()))
	}
}

// flinkConfirmsStop reports whether Flink names the snapshot as the savepoint of the job's stop.
func (c *Case) flinkConfirmsStop() bool {
	e, _ := c.Facts.Flink.Get()
	stopped, _ := e.StoppedWithSavepoint().Get()
	path, _ := stopped.Path.Get()
	return flinkrest.MatchLocation(path, c.Question.Location) != flinkrest.MatchNone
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

// flinkInventoryChecks returns the checks that compare the operators in the state with the
// attestations, and that record those operators in the plan.
func flinkInventoryChecks() []Check {
	return []Check{{
		ID:         flinkArea + "state-beyond-copying",
		Title:      "No operator has state that a copy-only job would not need",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks: "every operator in the savepoint (as the inspect command lists them), compared with the attestation copyOnly. The scope is the operator id. The check warns about state that was not read, and about positions from a consumer group, " +
			"which shows no operators. If the positions come from a snapshot whose operators were not given, the scope is " + scopeInventoryUnknown,
		Why:    "Keyed state, timers, and list or broadcast state outside a Kafka source or sink may hold records or results that are not on the target. MirrorMaker 2 will never deliver them. Such state also means that the job counts, joins, filters or delays records.",
		Remedy: "Review the code of the operator that the finding names. If the job does more than copy, MirrorMaker 2 cannot replace it. If the state can be discarded (it belongs to another pipeline in the same job, or to a removed operator), accept the finding by the operator id.",
		Judge:  stateBeyondCopying,
	}, {
		ID:         flinkArea + "state-evidence",
		Title:      "The plan records which snapshot the positions come from",
		Severity:   offsetmap.Info,
		Acceptable: offsetmap.Never,
		Looks:      "the savepoint's checkpoint number, snapshot type and operators",
		Why:        "A later reader of the plan can see the evidence.",
		Remedy:     "No action is needed.",
		Judge:      stateEvidence,
	}}
}

func stateBeyondCopying(c *Case, r *Reporter) {
	q := c.Question
	switch {
	case q.Origin == offsetmap.FromGroup:
		r.Warn("", "not proven: a consumer group shows no operators, so only an attestation says that the job does nothing but copy")
		return
	case q.Origin != offsetmap.FromSavepoint:
		return // there are no positions
	case len(q.Operators) == 0:
		r.Unmade(scopeInventoryUnknown, errors.New("the list of operators in the Flink state was not given to this check"))
		return
	}
	attested := "a job that only copies does not need such state"
	if a := q.Attestations.CopyOnly; a != nil && a.Value {
		attested = fmt.Sprintf("the job is attested to only copy, by %s (%s)", a.By, a.Reason)
	}
	for _, op := range q.Operators {
		name := cmp.Or(op.UID, op.Name, op.ID)
		if len(op.BeyondCopying) > 0 {
			r.Block(op.ID, "operator %s has %s; %s", name, strings.Join(op.BeyondCopying, ", "), attested)
			continue
		}
		var unread []string
		for _, s := range op.States {
			if s.NotRead != "" {
				unread = append(unread, fmt.Sprintf("state %q: %s", s.Name, s.NotRead))
			}
		}
		if unread != nil {
			r.Warn(op.ID, "not proven: the state of operator %s could not be read: %s", name, strings.Join(unread, ", "))
		}
	}
}

func stateEvidence(c *Case, r *Reporter) {
	q := c.observed().Question
	if q.Origin != offsetmap.FromSavepoint || len(q.Operators) == 0 {
		return
	}
	kind := string(q.Kind)
	if kind == "" || q.Kind == flinkstate.KindUnknown {
		kind = "snapshot type unknown"
		if q.MetadataVersion < flinkstate.KindVersion {
			kind = "snapshot type not stored"
		}
	} else {
		kind = "written for a " + kind
	}
	of := ""
	if clusters := clustersOf(q.Positions); len(clusters) > 0 {
		of = "; the positions belong to " + english.List(clusters, 5) // migration.DiffPlan compares this text with that of a stored plan
	}
	r.Info("", "checkpoint %d, metadata version %d, %s; %s%s", q.CheckpointID, q.MetadataVersion, kind, operatorsText(q.Operators), of)
}

// operatorsText counts operators, and names those whose names are stored.
func operatorsText(all []flinkstate.Operator) string {
	var names []label
	for _, op := range all {
		if name := cmp.Or(op.UID, op.Name); name != "" {
			names = append(names, label(name))
		}
	}
	text := english.Count(len(all), "operator")
	if names != nil {
		text += ": " + english.List(names, maxListed)
	}
	return text
}

// clustersOf returns the DynamicKafkaSource clusters that the positions belong to, by the
// names that the job uses.
func clustersOf(positions []offsetmap.Position) []label {
	var out []label
	for _, p := range positions {
		if p.Cluster != "" {
			out = append(out, label("cluster "+p.Cluster))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

type label string

func (l label) String() string { return string(l) }
