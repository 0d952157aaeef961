// Package history replays a journal into the state of one plan.
package history

import (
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

// Replay returns one plan's history from the journal's entries. stopAccepted becomes
// [engine.History.StoppedNow]. aborted has the digests of later waves that were rolled back.
func Replay(entries []journal.Entry, connector, digest string, stopAccepted bool, aborted ...string) engine.History {
	entries = withoutAbortedFailbacks(entries, digest, aborted)
	r := replay{digest: digest, progress: progressRecord{}, includesPlan: map[string]bool{}}
	for _, e := range entries {
		if e.Connector != connector {
			continue
		}
		r.addConnectorEntry(e)
		if e.Plan == digest {
			r.addOwnEntry(e)
		} else {
			r.addOtherEntry(e)
		}
	}
	h := r.history()
	h.StoppedNow = stopAccepted

	// Failbacks of every connector count, even those made during planning: Flink may be reading
	// this plan's topics from its group.
	last := LastFailback(entries)
	if h.OtherReturned == "" && h.Planned && last.Plan != digest && last.Forbids(r.savepoint) {
		h.OtherReturned = last.Plan
	}
	h.ReturnedToFlink = slices.ContainsFunc(SentFailbacks(entries), func(i int) bool {
		return entries[i].Plan == digest && entries[i].Connector == connector
	})

	proofs := ProofsIn(entries, connector, digest)
	h.TopicIDs = proofs.TopicIDs
	h.ProofFailed = len(proofs.Failed) > 0
	h.Proven = h.Proven && !h.ProofFailed
	return h
}

// withoutAbortedFailbacks drops the failbacks of aborted waves, which do not affect the plan.
// It keeps a failback that may have restored the plan's savepoint, because a restored job reads
// every partition in its savepoint.
func withoutAbortedFailbacks(entries []journal.Entry, digest string, aborted []string) []journal.Entry {
	own := plannedFrom(entries, digest)
	return slices.DeleteFunc(slices.Clone(entries), func(e journal.Entry) bool {
		if !IsFailback(e.Act) || !slices.Contains(aborted, e.Plan) {
			return false
		}
		mayRestoreOwn := destinationOf(e).restores() && (e.Savepoint == "" || e.Savepoint == own)
		return !mayRestoreOwn
	})
}

// replay accumulates one plan's history from the entries of its connector, in order.
type replay struct {
	digest string
	h      engine.History // the fields that entries set directly

	savepoint      string // from which the plan was made
	created        bool   // the journal created the connector, and has not deleted it
	usedByOther    bool   // another plan has used the connector since it was created
	openResumes    int    // the plan's resumes without an end entry
	unknownResumes int    // the plan's resumes with an unknown outcome
	atStop         StopRecord
	progress       progressRecord
	others         otherPlans
	includesPlan   map[string]bool // the plans that list this plan as an earlier wave, by digest
}

// addConnectorEntry records what an entry of any plan, or of no plan, did to the connector.
func (r *replay) addConnectorEntry(e journal.Entry) {
	switch e.Act {
	case journal.OpCreate:
		if e.Phase == journal.PhaseDone {
			r.created, r.usedByOther = true, false
		}
	case journal.OpDelete:
		if e.Phase == journal.PhaseDone {
			r.created = false
		}
	case journal.OpRestoreBackup: // in any phase: even a failed restore may have written some offsets
		if !r.atStop.KeepsPlanValid(e, r.h.StartEnds) {
			r.h.Restored, r.h.RollbackDone = true, false
		}
	case journal.OpResume:
		r.h.ResumedSinceStop = e.Plan == r.digest && e.Phase != journal.PhaseFailed
	case journal.OpStop, journal.OpReconfigureStop:
		r.h.ResumedSinceStop = false
	}
	r.atStop.Add(e) // after KeepsPlanValid, which compares a restore with the earlier record
	r.progress.add(e)
}

// addOwnEntry records an entry of the plan.
func (r *replay) addOwnEntry(e journal.Entry) {
	h := &r.h
	switch e.Act {
	case journal.OpPlan: // operations before the plan was made do not affect it
		h.Planned, h.Restored = true, false
		r.savepoint = e.Savepoint
		r.others = otherPlans{}
		clear(r.progress)
	case journal.OpApply:
		h.Written = true
	case journal.OpRestore:
		if e.Phase == journal.PhaseDone {
			h.Written = false
		}
	case journal.OpStart:
		if h.StartEnds == nil { // a second start reuses the first record
			h.StartEnds = EndsOf(e.Ends)
		}
	case journal.OpResume:
		r.addOwnResume(e)
	case journal.OpReconfigureStop:
		if e.Phase != journal.PhaseFailed {
			h.StoppedForWave = true
		}
	case journal.OpWatch:
		foundAll := e.Phase == journal.PhaseDone || e.ProofOutcome() == OutcomeTooManyRepeated
		if foundAll && e.Shard == "" && !e.Limited {
			h.Proven = true
		}
	case journal.OpStop:
		h.Stopped = true
	case journal.OpConflict:
		h.StartConflict = true
	case journal.OpDelete:
		h.Deleted = true
	case journal.OpRollback:
		h.RolledBack = true
		h.RollbackDone = e.Phase == journal.PhaseDone
	}
}

func (r *replay) addOwnResume(e journal.Entry) {
	h := &r.h
	h.RollbackDone, h.Proven = false, false
	if e.Phase != journal.PhaseFailed {
		h.StoppedForWave = false
	}
	if e.Phase == journal.PhaseBegin {
		r.openResumes++
		h.ResumedFrom = offsetsOf(e.From)
		return
	}
	r.openResumes--
	if e.Phase == journal.PhaseDone || e.Phase == journal.PhaseUnknown {
		h.Resumed = true
	}
	if e.Phase == journal.PhaseUnknown {
		r.unknownResumes++
	}
}

// addOtherEntry records an entry of another plan, or of no plan.
func (r *replay) addOtherEntry(e journal.Entry) {
	if e.Act == journal.OpPlan && slices.Contains(e.Earlier, r.digest) {
		r.includesPlan[e.Plan] = true
	}
	if e.Act == journal.OpResume && e.Phase != journal.PhaseFailed {
		r.h.RollbackDone = false
	}
	if e.Plan == "" {
		return
	}
	r.others.add(e)
	if e.Act == journal.OpApply || e.Act == journal.OpStart || e.Act == journal.OpResume {
		r.usedByOther = true
	}
}

// history returns the history after the entries that were added.
func (r *replay) history() engine.History {
	h := r.h
	h.Created = r.created && !r.usedByOther
	h.Resumed = h.Resumed || r.openResumes > 0
	h.ResumePending = r.openResumes+r.unknownResumes > 0
	h.OffsetsAtStop, h.EndsAtStop = r.atStop.stored, r.atStop.ends
	if len(r.progress) > 0 {
		h.Progress = r.progress
	}
	h.OtherStarted = r.others.resumes.last()
	h.OtherIncludesPlan = r.includesPlan[h.OtherStarted]
	h.OtherWriting = r.others.writes.last()
	h.OtherReturned = r.others.failbacks.last()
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
	r.BodyDigest, err = offsetmap.Digest(text)
	if err != nil {
		return nil, err
	}
	r.Partitions = partitions
	return r, nil
}
