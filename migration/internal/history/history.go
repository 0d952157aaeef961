// Package history replays a journal into the state of one plan.
package history

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// EarlierHistories replays the journal for each earlier wave, as input for
// [engine.CheckEarlierHistories].
func EarlierHistories(entries []journal.Entry, connector string, earlier []offsetmap.EarlierPlan) map[string]engine.History {
	out := make(map[string]engine.History, len(earlier))
	for _, e := range earlier {
		var others []string
		for _, entry := range entries {
			if entry.Plan != "" && entry.Plan != e.Digest && IsFailback(entry.Act) && !slices.Contains(others, entry.Plan) {
				others = append(others, entry.Plan)
			}
		}
		out[e.Digest] = Replay(entries, connector, e.Digest, false, others...)
	}
	return out
}

// Replay returns one plan's history from the journal's entries.
func Replay(entries []journal.Entry, connector, digest string, stopAccepted bool, aborted ...string) engine.History {
	h := engine.History{StoppedNow: stopAccepted}
	// An aborted wave's failback does not affect this plan, unless it used this plan's
	// savepoint. A restored job reads every partition in its savepoint.
	own := plannedFrom(entries, digest)
	entries = slices.DeleteFunc(slices.Clone(entries), func(e journal.Entry) bool {
		return IsFailback(e.Act) && slices.Contains(aborted, e.Plan) && (!destinationOf(e).restores() || e.Savepoint != "" && e.Savepoint != own)
	})
	var others otherPlans
	names := map[string]bool{} // the plans that name this one as earlier
	var still StopRecord
	came := progressRecord{}
	begun := 0 // resumes without an end entry
	lost := 0  // resumes with an unknown outcome
	created, used := false, false
	handed := "" // the plan whose boundary Flink has, and whose savepoint is not older than this one's
	savepoint := ""
	for _, e := range entries {
		if e.Connector != connector {
			continue
		}
		switch {
		case e.Act == journal.OpCreate && e.Phase == journal.PhaseDone:
			created, used = true, false
		case e.Act == journal.OpDelete && e.Phase == journal.PhaseDone:
			created = false
		}
		if e.Act == journal.OpRestoreBackup && !still.KeepsPlanValid(e, h.StartEnds) { // even a failed restore may have written some offsets
			h.Restored, h.RollbackDone = true, false
		}
		still.Add(e)
		came.add(e)
		switch {
		case e.Act == journal.OpResume && e.Phase == journal.PhaseFailed:
			h.ResumedSinceStop = false
		case e.Act == journal.OpResume:
			h.ResumedSinceStop = e.Plan == digest
			if h.ResumedSinceStop && e.Phase == journal.PhaseBegin {
				h.ResumedFrom = offsetsOf(e.From)
			}
		case e.Act == journal.OpStop, e.Act == journal.OpReconfigureStop:
			h.ResumedSinceStop = false
		}
		if e.Plan == digest && e.Phase != journal.PhaseFailed && (e.Act == journal.OpReconfigureStop || e.Act == journal.OpResume) {
			h.StoppedForWave = e.Act == journal.OpReconfigureStop
		}
		if e.Plan != digest {
			names[e.Plan] = names[e.Plan] || e.Act == journal.OpPlan && slices.Contains(e.Earlier, digest)
			if e.Plan != "" {
				others.add(e)
			}
			h.RollbackDone = h.RollbackDone && (e.Act != journal.OpResume || e.Phase == journal.PhaseFailed)
			used = used || e.Plan != "" && (e.Act == journal.OpStart || e.Act == journal.OpResume || e.Act == journal.OpApply)
			continue
		}
		switch e.Act {
		case journal.OpPlan:
			h.Planned = true
			h.Restored = false
			clear(came)
			others, savepoint = otherPlans{}, e.Savepoint // operations before this plan was made do not affect it
		case journal.OpApply:
			h.Written = true
		case journal.OpRestore:
			h.Written = h.Written && e.Phase != journal.PhaseDone
		case journal.OpStart:
			if h.StartEnds == nil { // once per plan: a second start reuses the first record
				h.StartEnds = EndsOf(e.Ends)
			}
		case journal.OpResume:
			if e.Phase == journal.PhaseBegin {
				begun++
			} else {
				begun--
			}
			if e.Phase == journal.PhaseUnknown {
				lost++
			}
			h.Resumed = h.Resumed || e.Phase == journal.PhaseDone || e.Phase == journal.PhaseUnknown
			h.RollbackDone, h.Proven = false, false
		case journal.OpWatch:
			h.Proven = h.Proven || e.Shard == "" && (e.Phase == journal.PhaseDone || e.ProofOutcome() == OutcomeTooManyRepeated)
		case journal.OpStop:
			h.Stopped = true
		case journal.OpConflict:
			h.StartConflict = true
		case journal.OpDelete:
			h.Deleted = true
		case journal.OpRollback:
			h.RolledBack, h.RollbackDone = true, e.Phase == journal.PhaseDone
		}
	}
	// Failbacks of every connector count, even those made during planning: Flink may be reading
	// this plan's topics from its group.
	if last := LastFailback(entries); h.Planned && last.Plan != digest && last.Forbids(savepoint) {
		handed = last.Plan
	}
	h.ReturnedToFlink = slices.ContainsFunc(SentFailbacks(entries), func(i int) bool { return entries[i].Plan == digest && entries[i].Connector == connector })
	proofs := ProofsIn(entries, connector, digest)
	h.ProofFailed, h.TopicIDs = len(proofs.Failed) > 0, proofs.TopicIDs
	h.Proven = h.Proven && !h.ProofFailed
	h.Created = created && !used
	h.Resumed, h.ResumePending = h.Resumed || begun > 0, begun+lost > 0
	h.OtherStarted, h.OtherWriting, h.OtherReturned = others.resumes.last(), others.writes.last(), cmp.Or(others.failbacks.last(), handed)
	h.OffsetsAtStop, h.EndsAtStop = still.stored, still.ends
	if len(came) > 0 {
		h.Progress = came
	}
	h.OtherIncludesPlan = names[h.OtherStarted]
	return h
}

// otherPlans is what other plans did on the connector.
type otherPlans struct {
	resumes   pendingOps // never closed by an end entry: a resumed connector has run
	writes    pendingOps
	failbacks pendingOps // never closed: Flink may run from then on
}

func (r *otherPlans) add(e journal.Entry) {
	switch e.Act {
	case journal.OpResume:
		r.resumes.add(e)
	case journal.OpApply, journal.OpRestore:
		r.writes.add(e)
		if e.Phase == journal.PhaseDone { // all that the plan writes was read back
			r.writes.close(e.Plan)
		}
	case journal.OpFailback, journal.OpCommitBoundary, journal.OpRewriteSavepoint:
		r.failbacks.add(e)
	case journal.OpRollback:
		if e.Phase == journal.PhaseDone {
			r.resumes.close(e.Plan)
			r.writes.close(e.Plan)
		}
	}
}

// pendingOps lists the plans whose operations were or may still be sent, in the order in
// which they began. Several processes may have begun the same operation.
type pendingOps []string

func (o *pendingOps) add(e journal.Entry) {
	switch e.Phase {
	case journal.PhaseBegin:
		*o = append(*o, e.Plan)
	case journal.PhaseFailed: // one of them was not sent
		if i := slices.Index(*o, e.Plan); i >= 0 {
			*o = slices.Delete(*o, i, i+1)
		}
	}
}

func (o *pendingOps) close(plan string) {
	*o = slices.DeleteFunc(*o, func(p string) bool { return p == plan })
}

// last is empty when there is none.
func (o *pendingOps) last() string {
	if len(*o) == 0 {
		return ""
	}
	return (*o)[len(*o)-1]
}

func offsetsOf(list []journal.PartitionOffset) Offsets {
	if list == nil {
		return nil
	}
	out := make(Offsets, len(list))
	for _, p := range list {
		out[p.TopicPartition] = p.Offset
	}
	return out
}

// EndsOf indexes a list of end offsets by partition.
func EndsOf(list []journal.PartitionEnd) Ends {
	out := make(Ends, len(list))
	for _, e := range list {
		out[e.TopicPartition] = e.End
	}
	return out
}

// Offsets holds the stored MirrorMaker 2 offset of each partition.
type Offsets = map[offsetmap.TopicPartition]offsetmap.SourceOffset

// Ends holds the end offset of each partition.
type Ends = map[offsetmap.TopicPartition]offsetmap.NextOffset

// Predecessor names the previous replicator that a plan takes over from.
func Predecessor(b offsetmap.Body) string {
	if b.Predecessor == nil {
		return "Flink"
	}
	return b.Predecessor.String()
}

// ReadOnlyOps change nothing outside the journal, so they never conflict with another
// operation.
var ReadOnlyOps = map[string]bool{
	journal.OpPositions: true, journal.OpPlan: true, journal.OpVerify: true, journal.OpWatch: true, journal.OpAcknowledge: true,
	journal.OpDraft: true, journal.OpSettle: true, journal.OpFirstCopy: true,
}

// WithBody adds the digest of the request's body.
func WithBody(r *journal.Request, body any, partitions int) (*journal.Request, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	if r.BodyDigest, err = offsetmap.Digest(text); err != nil {
		return nil, err
	}
	r.Partitions = partitions
	return r, nil
}
