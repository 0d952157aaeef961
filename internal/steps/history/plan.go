package history

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Plan is what a journal says about one plan. A field that points to an entry is nil if the journal
// has no such entry.
type Plan struct {
	engine.History
	Proofs Proofs

	Applied     *journal.Entry // the last apply that was read back
	Verified    bool           // an apply or a verify has read the offsets back
	Backup      string         // the digest of the last backup of Connect's offsets that was saved for the plan
	Start       *journal.Entry // the record of the first start
	FirstResume *journal.Entry // the first entry about a resume, which has the approval
	Pause       *journal.Pause // the last measurement of the cutover's pause
	// TruncatedBeforeStart says that a rollback before the start has found the source truncated below the cutover offsets.
	TruncatedBeforeStart bool
	// SourceEpochs has the leader epochs of the source when the plan was first made. Older journals lack them.
	SourceEpochs map[string][]int32
	// ResumeConfirmed is true if the worker has confirmed a resume.
	ResumeConfirmed bool
	// LaterWave is true if the connector was reconfigured for another plan, or resumed by one, since
	// this plan last resumed it. New topics then belong to that plan.
	LaterWave bool

	// Update is the last finished update. Updating is the last entry of one that has begun and has no outcome.
	Update, Updating *journal.Entry
	// Config is the approved config, and FirstConfig is the one with which the connector replaced the job. Their
	// secrets are redacted. Both are nil if an earlier release has started the plan, until its first update.
	Config, FirstConfig map[string]string
	// OtherTopics is [journal.Entry.OtherTopics] of the start and of the updates.
	OtherTopics map[string]int
	// TargetIDs is [journal.Entry.TargetIDs] of the start, with the changes of the updates.
	TargetIDs map[string]offsetmap.TopicID
	// NewStarts has the topics whose copy a repair has begun again in a recreated target, by source topic.
	NewStarts map[string]NewStart

	// DeletedTopics lists the topics that a rollback has left out, because the source had deleted them.
	DeletedTopics []string

	Undone   *journal.Entry // the last operation of a rollback or a failback
	Failback *journal.Entry // the last finished failback
	// LastRollbackDone is true if the last attempt to roll back has finished.
	LastRollbackDone bool
	// Aborted is true if any rollback has finished, and the plan was not resumed since.
	Aborted bool
}

// A NewStart is where the copy of a topic has begun in a recreated target.
type NewStart struct {
	Update     string // the digest of the update that has recorded it
	Partitions []offsetmap.CameTo
}

// EarlierHistories returns the history of each earlier wave, as input for [engine.CheckEarlierHistories].
func (v *View) EarlierHistories(earlier []offsetmap.EarlierPlan) map[string]engine.History {
	out := make(map[string]engine.History, len(earlier))
	for _, wave := range earlier {
		isOther := func(plan string) bool { return plan != "" && plan != wave.Digest }
		out[wave.Digest] = v.WithoutFailbacks(wave.Digest, isOther).Plan(wave.Digest).History
	}
	return out
}

// Plan returns what the journal says about the plan with the digest, which need not be in the journal.
func (v *View) Plan(digest string) *Plan {
	r := replay{
		digest: digest, progress: progressRecord{}, includesPlan: map[string]bool{},
		Proofs: newProofs(),
	}
	r.OtherTopics, r.TargetIDs = map[string]int{}, map[string]offsetmap.TopicID{}
	r.NewStarts = map[string]NewStart{}
	for _, e := range v.own {
		r.addConnectorEntry(e)
		if e.Plan == digest {
			r.addOwnEntry(e)
			r.Proofs.add(e)
		} else {
			r.addOtherEntry(e)
		}
	}
	p := r.result()

	// Failbacks of every connector count, even those made during planning: Flink may be reading
	// this plan's topics from its group.
	last := v.LastFailback()
	if p.OtherReturned == "" && p.Planned && last.Plan != digest && last.Forbids(r.savepoint) {
		p.OtherReturned = last.Plan
	}
	p.ReturnedToFlink = len(v.SentFailbacks(digest)) > 0
	return p
}

// History returns [Plan.History] as a fact for the engine. It is unknown if the journal could not be read.
func (v *View) History(digest string) offsetmap.Fact[engine.History] {
	if v.Err != nil {
		return offsetmap.NotKnown[engine.History](v.Err)
	}
	return offsetmap.Known(v.Plan(digest).History)
}

// WithoutFailbacks returns the view without the failbacks of other waves, which do not affect the plan
// with the digest. It keeps a failback that may have restored the plan's savepoint, because a restored
// job reads every partition in its savepoint.
func (v *View) WithoutFailbacks(digest string, isOtherWave func(digest string) bool) *View {
	if v.Err != nil {
		return v
	}
	own := v.planEntry(digest).Savepoint
	return Of(collect.Without(v.Entries, func(e journal.Entry) bool {
		mayBeOwnSavepoint := e.Savepoint == "" || e.Savepoint == own
		mayRestoreOwn := destinationOf(&e).Restores() && mayBeOwnSavepoint
		return IsFailback(e.Act) && isOtherWave(e.Plan) && !mayRestoreOwn
	}), v.connector)
}

// replay accumulates one plan's history from the entries of its connector, in order.
type replay struct {
	Plan   // the fields that entries set directly
	digest string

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
func (r *replay) addConnectorEntry(e *journal.Entry) {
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
		if !r.atStop.KeepsPlanValid(e, r.StartEnds) {
			r.Restored, r.RollbackDone = true, false
		}
	case journal.OpResume:
		r.ResumedSinceStop = e.Plan == r.digest && e.Phase != journal.PhaseFailed
		if e.Phase != journal.PhaseFailed {
			r.LaterWave = e.Plan != r.digest
		}
	case journal.OpReconfigure:
		r.LaterWave = r.LaterWave || e.Phase != journal.PhaseFailed
	case journal.OpStop, journal.OpReconfigureStop:
		r.ResumedSinceStop = false
	}
	r.atStop.Add(e) // after KeepsPlanValid, which compares a restore with the earlier record
	r.progress.add(e)
}

// addOwnEntry records an entry of the plan.
func (r *replay) addOwnEntry(e *journal.Entry) {
	done := e.Phase == journal.PhaseDone
	r.Backup = cmp.Or(e.Backup, r.Backup)
	if undoes(e.Act) || e.Act == journal.OpRestore {
		r.Undone = e
	}
	switch e.Act {
	case journal.OpPlan: // operations before the plan was made do not affect it
		r.Planned, r.Restored = true, false
		r.savepoint = e.Savepoint
		if r.SourceEpochs == nil {
			r.SourceEpochs = e.SourceEpochs
		}
		r.others = otherPlans{}
		clear(r.progress)
	case journal.OpApply:
		r.Written = true
		if done {
			r.Applied, r.Verified = e, true
		}
	case journal.OpVerify:
		r.Verified = r.Verified || done
	case journal.OpRestore:
		r.Written = r.Written && !done
	case journal.OpStart:
		if r.Start == nil { // a second start reuses the first record
			r.Start, r.StartEnds = e, EndsOf(e.Ends)
			r.Config, r.FirstConfig = e.Config, e.Config
			maps.Copy(r.OtherTopics, e.OtherTopics)
			maps.Copy(r.TargetIDs, e.TargetIDs)
		}
	case journal.OpUpdate:
		r.addUpdate(e)
	case journal.OpResume:
		r.addOwnResume(e)
	case journal.OpReconfigureStop:
		r.StoppedForWave = r.StoppedForWave || e.Phase != journal.PhaseFailed
	case journal.OpWatch:
		foundAll := done || e.ProofOutcome() == OutcomeTooManyRepeated
		if foundAll && e.Shard == "" && !e.Limited {
			r.Proven = true
		}
	case journal.OpStop:
		r.Stopped = true
	case journal.OpFailback:
		if done {
			r.Failback = e
		}
	case journal.OpFirstCopy:
		r.Pause = e.Pause
	case journal.OpConflict:
		r.StartConflict = true
	case journal.OpDelete:
		r.Deleted = true
	case journal.OpRollback:
		r.RolledBack = true
		r.AddedTopics = append(r.AddedTopics, e.Topics...)
		for _, waived := range e.Accepted {
			if waived.Check == checkid.RollbackTopicDeleted {
				r.DeletedTopics = append(r.DeletedTopics, waived.Scope)
			}
			r.TruncatedBeforeStart = r.TruncatedBeforeStart || waived.Check == checkid.RollbackLostBeforeCutover
		}
		r.RollbackDone, r.LastRollbackDone = done, done
		r.Aborted = r.Aborted || done // a failed rerun does not undo a finished rollback
	}
}

// addedWidths returns [journal.Entry.OtherTopics] of an update. Earlier releases wrote the numbers of all
// topics without an id under the zero id, so only the last topic's number remains. Each other topic had at least one partition.
func addedWidths(e *journal.Entry) map[string]int {
	width, lacksIDs := e.OtherTopics[offsetmap.TopicID{}.String()]
	if !lacksIDs {
		return e.OtherTopics
	}
	byName := map[string]int{}
	for _, name := range slices.Backward(e.Topics) {
		byName[name] = width
		width = 1
	}
	return byName
}

func (r *replay) addUpdate(e *journal.Entry) {
	r.AddedTopics = append(r.AddedTopics, e.Topics...)
	maps.Copy(r.OtherTopics, addedWidths(e))
	maps.Copy(r.TargetIDs, e.TargetIDs)
	starts := map[string]NewStart{}
	for _, c := range e.CameTo {
		starts[c.Topic] = NewStart{e.Draft, append(starts[c.Topic].Partitions, c)}
	}
	maps.Copy(r.NewStarts, starts)
	if r.FirstConfig == nil {
		r.FirstConfig = e.PreviousConfig
	}
	r.Updating = nil
	switch e.Phase {
	case journal.PhaseDone:
		r.Update, r.Config = e, e.Config
		digest, _ := offsetmap.ConfigDigest(e.Config) // a journal has only UTF-8
		r.UpdatedConfig = cmp.Or(e.ConfigDigest, digest)
	case journal.PhaseBegin, journal.PhaseUnknown:
		r.Updating = e
	}
}

// undoes reports whether an operation of a plan ends its copying for good.
func undoes(op string) bool {
	return op == journal.OpStop || op == journal.OpDelete || op == journal.OpRollback || IsFailback(op)
}

func (r *replay) addOwnResume(e *journal.Entry) {
	r.FirstResume = cmp.Or(r.FirstResume, e)
	r.RollbackDone, r.Proven = false, false
	if e.Phase != journal.PhaseFailed {
		r.StoppedForWave, r.Aborted = false, false
	}
	if e.CancelsRollback && e.Phase == journal.PhaseDone {
		r.RolledBack, r.Stopped, r.LastRollbackDone = false, false, false
		r.Undone = nil
		r.DeletedTopics = nil
		clear(r.progress)
	}
	if e.Phase == journal.PhaseBegin {
		r.openResumes++
		r.ResumedFrom = offsetsOf(e.From)
		return
	}
	r.openResumes--
	switch e.Phase {
	case journal.PhaseDone:
		r.Resumed, r.ResumeConfirmed = true, true
	case journal.PhaseUnknown:
		r.Resumed = true
		r.unknownResumes++
	}
}

// addOtherEntry records an entry of another plan, or of no plan.
func (r *replay) addOtherEntry(e *journal.Entry) {
	if e.Act == journal.OpPlan && slices.Contains(e.Earlier, r.digest) {
		r.includesPlan[e.Plan] = true
	}
	if e.Act == journal.OpResume && e.Phase != journal.PhaseFailed {
		r.RollbackDone = false
	}
	if e.Plan == "" {
		return
	}
	r.others.add(e)
	if e.Act == journal.OpApply || e.Act == journal.OpStart || e.Act == journal.OpResume {
		r.usedByOther = true
	}
}

// result returns the plan after the entries that were added.
func (r *replay) result() *Plan {
	r.Created = r.created && !r.usedByOther
	r.Resumed = r.Resumed || r.openResumes > 0
	r.ResumePending = r.openResumes+r.unknownResumes > 0
	r.OffsetsAtStop, r.EndsAtStop = r.atStop.stored, r.atStop.ends
	if len(r.progress) > 0 {
		r.Progress = r.progress
	}
	r.OtherStarted = r.others.resumes.last()
	r.OtherIncludesPlan = r.includesPlan[r.OtherStarted]
	r.OtherWriting = r.others.writes.last()
	r.OtherReturned = r.others.failbacks.last()
	r.TopicIDs = r.Proofs.topicIDs
	r.ProofFailed = len(r.Proofs.Failed) > 0
	r.Proven = r.Proven && !r.ProofFailed
	return &r.Plan
}

// otherPlans is what other plans did on the connector.
type otherPlans struct {
	resumes   pendingOps // never closed by an end entry: a resumed connector has run
	writes    pendingOps
	failbacks pendingOps // never closed: Flink may run from then on
}

func (r *otherPlans) add(e *journal.Entry) {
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

func (o *pendingOps) add(e *journal.Entry) {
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
type Offsets = engine.Offsets

// Ends holds the end offset of each partition.
type Ends = engine.Ends

// Predecessor names the previous replicator that a plan takes over from.
func Predecessor(b offsetmap.Body) string {
	if b.Predecessor == nil {
		return "Flink"
	}
	return b.Predecessor.String()
}

// DigestOf returns the [offsetmap.Digest] of a value's JSON, such as the body of a request or of a file.
func DigestOf(body any) (string, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return "", err
	}
	return offsetmap.Digest(text)
}

// WithBody adds the digest of the request's body.
func WithBody(r *journal.Request, body any, partitions int) (_ *journal.Request, err error) {
	r.Partitions = partitions
	r.BodyDigest, err = DigestOf(body)
	return r, err
}
