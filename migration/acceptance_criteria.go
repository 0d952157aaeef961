package migration

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// criterion is one entry of the acceptance list, and how it is evaluated.
type criterion struct {
	id          AcceptanceID
	title, next string
	check       func(acceptanceFacts, *evaluation)
}

// evaluation collects the observations for and against a criterion.
type evaluation struct {
	evidence, unverified []string
	violated             bool // an observation contradicts the criterion, so it cannot be attested
	hasProblem           bool // the criterion is open because of a current problem
	attested             *offsetmap.Attestation[string]
	next                 string              // replaces the criterion's usual advice
	idle                 english.ListBuilder // idle partitions that an attestation covers
}

func (j *evaluation) addEvidence(format string, args ...any) {
	j.evidence = append(j.evidence, redactedf(format, args...))
}

// addUnknown notes what could not be seen.
func (j *evaluation) addUnknown(format string, args ...any) {
	j.unverified = append(j.unverified, redactedf(format, args...))
}

// addViolation notes an observation that contradicts the criterion.
func (j *evaluation) addViolation(format string, args ...any) {
	j.addUnknown(format, args...)
	j.violated = true
}

// addPartitions calls add for a list that is not empty. The format gets the number of partitions, and then their names.
func addPartitions(add func(string, ...any), list *english.ListBuilder, format string) {
	if list.N > 0 {
		add(format, english.Count(list.N, "partition"), list)
	}
}

// require returns the value of a fact. If it is not known, require notes why.
func require[T any](j *evaluation, fact offsetmap.Fact[T], unknown string) (T, bool) {
	value, ok := fact.Get()
	if !ok {
		j.addUnknown("%s: %v", unknown, fact.Err())
	}
	return value, ok
}

// redactedf formats a message and redacts the credentials in any URLs.
func redactedf(format string, args ...any) string {
	return offsetmap.RedactSetting("text", fmt.Sprintf(format, args...))
}

func (p criterion) evaluate(f acceptanceFacts, r AcceptanceRequest) Criterion {
	var j evaluation
	p.check(f, &j)
	if a, given := r.Attested[p.id]; given {
		j.attested = &a
	}
	out := Criterion{ID: p.id, Title: p.title, State: NotProven, Evidence: collect.NonNil(j.evidence)}
	switch a := j.attested; {
	case len(j.unverified) == 0:
		out.State = Verified
	case a == nil:
	case j.violated:
		j.addUnknown("the attestation by %s cannot override what was observed", a.By)
	default:
		out.State, out.Attested = Attested, a
		if j.idle.N > 1 { // the attestation is free text, and may mention fewer partitions
			j.addUnknown("the attestation by %s applies to all of these %d partitions, even if it names others: %s", a.By, j.idle.N, &j.idle)
		} else if j.idle.N == 1 {
			j.addUnknown("the attestation by %s applies to %s, even if it names another partition", a.By, &j.idle)
		}
	}
	out.Open = collect.NonNil(j.unverified)
	if out.State != NotProven {
		return out
	}
	out.Next = cmp.Or(j.next, p.next)
	next, final := f.proof.Next()
	if step, found := f.stepAfterRepair(); found {
		out.Next = strings.TrimSuffix(out.Next, orRollBack)
		next = step
	}
	if final && !j.hasProblem && slices.Contains([]AcceptanceID{AcceptFirstRecord, AcceptNothingMissing, AcceptRunning}, p.id) {
		out.Next = adviceOf(next)
	}
	return out
}

// adviceOf returns a step as the advice of a criterion.
func adviceOf(next NextStep) string {
	return fmt.Sprintf("`flinkmm2 -f <MIGRATION> %s`: %s", strings.Join(next.Command, " "), next.Why)
}

const orRollBack = "; otherwise roll back: `flinkmm2 -f <MIGRATION> rollback`"

func criteria() []criterion {
	const watch = "Compare again until everything is proven: `flinkmm2 -f <MIGRATION> watch --until caught-up`"
	return []criterion{
		{
			AcceptImported, "The offset of every planned partition was written to Connect and read back",
			"Start the plan, or find out who has changed the connector's offsets, which GET <WORKER>/connectors/<CONNECTOR>/offsets shows" + orRollBack, checkOffsetsImported,
		},
		{
			AcceptFirstRecord, "MirrorMaker 2 reads each partition from the cutover offset, or from the first visible record after it",
			watch + ". If a partition receives no records, attest this criterion", checkFirstRecord,
		},
		{AcceptNothingMissing, "No record after the cutover offset is missing", watch + orRollBack, checkNothingMissing},
		{
			AcceptRunning, "The connector and its tasks are RUNNING, the source offsets advance, and the lag reaches zero",
			"Read the worker's log, and run `flinkmm2 -f <MIGRATION> status`. Compare again: `flinkmm2 -f <MIGRATION> watch --until caught-up`" + orRollBack, checkRunning,
		},
		{AcceptOneWriter, "The connector is the only producer on the target: the old job does not run again", watch, checkOneWriter},
		{
			AcceptImage, "The workers' image and deployment are confirmed",
			"No API reports this. Attest it with attest.confirm.image and attest.confirm.kubernetes before planning, or attest the criterion image now", checkImage,
		},
		{
			AcceptRestart, "After a restart of the workers, copying resumes from Connect's offsets",
			"Run `flinkmm2 -f <MIGRATION> watch --mark-restart`, restart the workers one by one, then run `flinkmm2 -f <MIGRATION> watch --after-restart`. " +
				"If the workers were already restarted without a mark, attest what you observed", checkRestart,
		},
		{
			AcceptNoCompanions, "There is no MirrorCheckpointConnector and no MirrorHeartbeatConnector",
			"Delete the other connector in the files or the tool that manage it", checkNoCompanions,
		},
		{
			AcceptNoSynchronisation, "No offset-sync, group offset, topic config or ACL was synchronised since the start",
			"Find out who made the change: `kafka-configs.sh --bootstrap-server <TARGET> --describe --topic <NAME>`, " +
				"`kafka-acls.sh --bootstrap-server <TARGET> --list --topic <NAME>`, " +
				"`kafka-consumer-groups.sh --bootstrap-server <TARGET> --describe --group <CONSUMER-GROUP>`. Then attest what you found", checkNoSync,
		},
		{
			AcceptAsBefore, "The target's topics, partitions and record format are the same as with the old job",
			"Compare a record from before the cutover offset with one from after it, inform the consumers' owners, and attest what you found", checkTopicLayout,
		},
	}
}

// checkOffsetsImported relies on the start record: Start reads back every planned offset just before it
// writes that record.
func checkOffsetsImported(f acceptanceFacts, j *evaluation) {
	start := f.past.Start
	if start == nil {
		j.addUnknown("the journal has no start record of the plan")
		return
	}
	if a := f.past.Applied; a != nil {
		j.addEvidence("the apply command wrote the offsets to Connect and read them back at %s: %s", offsetmap.At(a.At), a.Detail)
	}
	j.addEvidence("the offsets of %s matched the plan just before the start at %s, which %s approved",
		english.Count(len(f.plan.Body.Rows), "partition"), offsetmap.At(start.At), start.Approved)
	stored, ok := require(j, f.later.stored, "Connect's current offsets are not known")
	if !ok {
		return
	}
	var wrong english.ListBuilder
	for _, r := range f.plan.Body.Rows {
		if is := stored[r.TopicPartition]; isBelowPlanned(is, r.Write.Result()) {
			wrong.Add("%s (%s, planned %s)", r.TopicPartition, is, r.Write.Result())
		}
	}
	if wrong.N > 0 {
		j.addViolation("Connect's offset is below the planned offset in %s: %s", english.Count(wrong.N, "partition"), &wrong)
		return
	}
	j.addEvidence("Connect's offset is at or after the planned offset in every partition")
}

// proofOf returns the proof if it has every partition that the migration covers now.
func (f acceptanceFacts) proofOf(j *evaluation) *Proof {
	if f.rejectsProofs(j) {
		return nil
	}
	if f.proof == nil {
		j.addUnknown("there is no proof of the plan")
		return nil
	}
	if !f.coversPlan(f.proof, j) {
		return nil
	}
	v, known := f.verified.Get()
	if !known {
		j.addViolation("the records since the proof could not be compared: %v", f.verified.Err())
		return nil
	}
	var added english.ListBuilder
	isOwn := ownsTopic(f.plan, f.past)
	for _, p := range v.Partitions {
		if _, compared := f.proof.Partition(p.Source); isOwn(p.Source.Topic) && !compared {
			added.Add("%s", p.Source)
		}
	}
	if added.N > 0 {
		j.addViolation("the proof of %s has not compared %s after the start: %s", f.proof.CreatedAt,
			english.Phrase(added.N, "partition that was added", "partitions that were added"), &added)
		return nil
	}
	return f.proof
}

// rejectsProofs reports whether a repair has left the plan without a proof that counts, and notes why.
func (f acceptanceFacts) rejectsProofs(j *evaluation) bool {
	if f.noSignOff == "" {
		return false
	}
	j.addViolation("no proof of the plan counts, because %s", f.noSignOff)
	next, _ := f.stepAfterRepair()
	j.next = cmp.Or(j.next, adviceOf(next))
	return true
}

// coversPlan reports whether a proof covers all partitions of the plan.
func (f acceptanceFacts) coversPlan(p *Proof, j *evaluation) bool {
	var lack english.ListBuilder
	for _, r := range f.plan.Body.Rows {
		if one, _ := p.Partition(r.TopicPartition); one.Next != r.Next {
			lack.Add("%s", r.TopicPartition)
		}
	}
	if lack.N > 0 {
		j.addUnknown("the proof of %s omits %s of the plan, or has a different cutover offset for them: %s", p.CreatedAt, english.Count(lack.N, "partition"), &lack)
	}
	return lack.N == 0
}

// reachesSourceEnd reports whether a proof reaches the source's end offsets. A proof that is limited
// to a number of records does not.
func reachesSourceEnd(p *Proof, j *evaluation) bool {
	if !p.ReachesEnd() {
		j.addUnknown("the proof of %s was limited to %q, and does not cover later records", p.CreatedAt, p.Until)
	}
	return p.ReachesEnd()
}

func checkFirstRecord(f acceptanceFacts, j *evaluation) {
	p := f.proofOf(j)
	if p == nil {
		return
	}
	var right, quiet, wrong, open english.ListBuilder
	for _, one := range p.Partitions {
		switch {
		case one.Early > 0:
			wrong.Add("%s (%s from before the cutover offset %s)", one.TopicPartition, english.Count(one.Early, "record"), one.Next)
		case history.IsSuccess(one.Outcome) && !one.First.IsNone():
			right.Add("%s from %s (C = %s)", one.TopicPartition, one.First, one.Next)
		case one.Outcome == history.OutcomeNothingToCopy && one.Added: // no offset was imported that could be wrong
		case one.Outcome == history.OutcomeNothingToCopy:
			quiet.Add("%s", one.TopicPartition)
		default:
			open.Add("%s (%s)", one.TopicPartition, one.Outcome)
		}
	}
	if right.N > 0 {
		j.addEvidence("the proof of %s shows that the first copied record is the first visible record from the cutover offset onward, in %s: %s",
			p.CreatedAt, english.Count(right.N, "partition"), &right)
	}
	addPartitions(j.addViolation, &wrong, "records from before the cutover offset were copied to the target, in %s: %s")
	if open.N > 0 {
		j.addViolation("%s proven: %s", english.Phrase(open.N, "partition is not", "partitions are not"), &open)
	}
	if quiet.N > 0 {
		j.idle = quiet
		j.addUnknown("%s starting offset cannot be verified: %s",
			english.Phrase(quiet.N, "partition has had no records since the cutover offset, so its", "partitions have had no records since the cutover offset, so their"), &quiet)
	}
}

func checkNothingMissing(f acceptanceFacts, j *evaluation) {
	hasProblem := j.addProblems(f, AcceptNothingMissing)
	p := f.proofOf(j)
	if p == nil {
		return
	}
	if p.Outcome == history.OutcomeTooManyRepeated {
		j.addViolation("the proof of %s ended with %s: %v", p.CreatedAt, p.Outcome,
			&DuplicatesError{Counted: p.Repeated, Limit: *cmp.Or(p.Bearable, &DuplicateLimit{By: "the plan"})})
		return
	}
	if !p.ShowsEveryRecord() {
		j.addViolation("the proof of %s ended with %s: %d missing, %d altered, %d out of order, %s, %d pending, %d unprovable",
			p.CreatedAt, p.Outcome, p.Missing, p.Altered, p.OutOfOrder, english.Count(p.Repeated, "duplicate"), p.Pending, p.Unprovable)
		return
	}
	if !reachesSourceEnd(p, j) || hasProblem {
		return
	}
	v := valueOf(f.verified)
	if err := v.Err(); err != nil || v.Idle {
		j.addUnknown("the records since the proof are not all verified: %s", strings.Join(strings.Fields(cmp.Or(err, errors.New("the connector is stopped")).Error()), " "))
		return
	}
	j.addEvidence("the proof of %s compared %s from the cutover offsets to the source's end offsets and found %d on the target: "+
		"none missing, altered or out of order; %s", p.CreatedAt, english.Count(p.Records, "record"), p.Copied, english.Count(p.Repeated, "duplicate"))
	j.addEvidence("the later records were compared too: %s", strings.Join(f.verdict.Why, "; "))
	if limits := p.Limits(); len(limits) > 0 {
		j.addEvidence("that proof has limits: %s", strings.Join(limits, "; "))
	}
	if a := f.past.Proofs.Acknowledged; a != nil {
		j.addEvidence("at %s %s acknowledged %s", offsetmap.At(a.At), a.Approved, a.Detail)
	}
	if p.Lost > 0 {
		j.addEvidence("the loss of %s before the cutover offset was waived in the plan", english.Count(p.Lost, "offset"))
	}
}

// AcceptanceIDs returns the id of every criterion of an [AcceptanceList], in order.
func AcceptanceIDs() (ids []AcceptanceID) {
	for _, p := range criteria() {
		ids = append(ids, p.id)
	}
	return ids
}

// criterionOf returns the criterion that a kind of problem contradicts.
func criterionOf(kind judge.Kind) AcceptanceID {
	switch kind {
	case judge.Damaged, judge.Duplicates, judge.OpenTransaction, judge.NeverCopied, judge.Unverifiable, judge.Hidden, judge.Unreadable:
		return AcceptNothingMissing
	case judge.JobRunning, judge.OtherWriter, judge.Unexplained:
		return AcceptOneWriter
	default:
		return AcceptRunning
	}
}

// addProblems notes the current problems that contradict a criterion, and reports whether there is one.
func (j *evaluation) addProblems(f acceptanceFacts, id AcceptanceID) bool {
	for _, p := range f.problems() {
		if criterionOf(p.Kind) == id {
			j.addViolation("%s", p.Detail)
			j.hasProblem = true
			j.next = adviceOf(f.next)
		}
	}
	return j.hasProblem
}

func checkOneWriter(f acceptanceFacts, j *evaluation) {
	disrupted := j.addProblems(f, AcceptOneWriter)
	records, found := f.otherWriters()
	if records > 0 {
		j.addUnknown("%s", found)
		j.next = cmp.Or(j.next, "Stop that producer, which may be the old job at another address. "+
			"If an earlier version made the proof, compare again first: `flinkmm2 -f <MIGRATION> watch --until caught-up`. "+
			"If the consumers tolerate its records, attest this criterion under acceptance.one-writer; otherwise roll back: `flinkmm2 -f <MIGRATION> rollback`")
	}
	if disrupted {
		return
	}
	p := f.proofOf(j)
	if p == nil || !reachesSourceEnd(p, j) {
		return
	}
	switch {
	case records > 0:
	case p.Early+p.Older > 0:
		j.addUnknown("the proof of %s found %s from before the cutover offset or of unknown origin", p.CreatedAt, english.Count(p.Early+p.Older, "record"))
	case p.Foreign > 0:
		j.addEvidence("the proof of %s found %s that a waiver, an added partition, retention or compaction explains", p.CreatedAt, english.Count(p.Foreign, "foreign record"))
	default:
		j.addEvidence("the proof of %s found no record of another producer", p.CreatedAt)
	}
}

// otherWriters counts and describes the records that an unknown producer wrote. The last proof may
// not show them all, because it may be incomplete or limited.
func (f acceptanceFacts) otherWriters() (records int64, found string) {
	journaled, _ := f.past.Proofs.OtherWriters()
	if f.verdict != nil {
		for _, c := range f.verdict.Copies {
			records += c.Verified.Foreign
		}
		journaled = max(journaled, records)
	}
	if p := f.proof; p != nil {
		if records, where := withWaivers(p, f.plan).otherWriters(); records > 0 && records >= journaled {
			return records, fmt.Sprintf("the proof of %s found %s that another producer wrote, in %s", p.CreatedAt, english.Count(records, "record"), where)
		}
	}
	return journaled, fmt.Sprintf("the comparisons have found %s that another producer wrote", english.Count(journaled, "record"))
}

// withWaivers marks the foreign records that the plan explains, because a proof of an earlier version does not.
func withWaivers(p *Proof, plan *offsetmap.Plan) *Proof {
	out := *p
	out.Partitions = slices.Clone(p.Partitions)
	for i, one := range out.Partitions {
		out.Partitions[i].ForeignExpected = one.ForeignExpected || one.Added || waivesWriters(plan, one.TopicPartition, one.TargetTopic)
	}
	return &out
}

// notFlushed lists the partitions that have a copy in the proof, and still the planned offset in Connect.
func notFlushed(plan *offsetmap.Plan, p *Proof, stored history.Offsets) *english.ListBuilder {
	still := new(english.ListBuilder)
	for _, r := range plan.Body.Rows {
		is := stored[r.TopicPartition]
		asPlanned := is == r.Write.Result() || is.IsNone()
		if one, _ := p.Partition(r.TopicPartition); one.Copied > 0 && asPlanned {
			still.Add("%s (%s)", r.TopicPartition, is)
		}
	}
	return still
}

func checkRunning(f acceptanceFacts, j *evaluation) {
	if j.addProblems(f, AcceptRunning) {
		return
	}
	for _, sample := range []connectorSample{f.first, f.later} {
		s, ok := require(j, sample.status, "the connector's status is not known")
		if !ok {
			return
		}
		if !allRunning(s) {
			j.addViolation("the connector is %s with the tasks %s", s.Connector.State, taskStates(s))
			return
		}
	}
	now := valueOf(f.later.status)
	j.addEvidence("the connector and %s were RUNNING in two samples, %s apart", english.Count(len(now.Tasks), "task"), f.sampleInterval)
	before, ok := f.first.stored.Get()
	after, ok2 := f.later.stored.Get()
	if !ok || !ok2 {
		j.addUnknown("Connect's offsets could not be read in one or both samples")
		return
	}
	p := f.proofOf(j)
	if p == nil {
		return
	}
	var backwards english.ListBuilder
	advanced := 0
	for _, r := range f.plan.Body.Rows {
		was, is, planned := before[r.TopicPartition], after[r.TopicPartition], r.Write.Result()
		switch {
		case isBelowPlanned(is, was):
			backwards.Add("%s (%s after %s)", r.TopicPartition, is, was)
		case is != planned && !is.IsNone():
			advanced++
		}
	}
	addPartitions(j.addViolation, &backwards, "the offsets of %s were rewound between the two samples: %s")
	if still := notFlushed(f.plan, p, after); still.N > 0 {
		j.next = "Wait for the workers' offset.flush.interval.ms, and run `flinkmm2 -f <MIGRATION> accept` again. If the offsets stay the same, search the worker's log for failed offset commits"
		j.addUnknown("records of %s were copied, but Connect still has the planned offsets (it stores offsets every offset.flush.interval.ms): %s",
			english.Count(still.N, "partition"), still)
	}
	if advanced > 0 {
		j.addEvidence("Connect's offsets of %d of %d partitions have advanced beyond the plan", advanced, len(f.plan.Body.Rows))
	} else {
		j.addUnknown("no offset has advanced beyond the plan")
	}
	if lag := f.verdict.Lag; lag != nil && *lag > caughtUpWithin {
		j.addUnknown("the lag is now %s: watch until the connector has caught up", lag.Round(time.Second))
	} else if continues := len(p.Lag) == 0 && p.ShowsEveryRecord() && p.ReachesEnd(); continues && lag != nil { // such a proof has not measured the lag
		j.addEvidence("the lag is now %.1f s", lag.Seconds())
	} else {
		checkCaughtUp(p, j)
	}
}

// caughtUpWithin is the limit of [UntilCaughtUp].
const caughtUpWithin = 10 * time.Second

// checkCaughtUp checks that the lag reached zero: the target had every record up to a source end
// offset that was still current, or nearly so.
func checkCaughtUp(p *Proof, j *evaluation) {
	var lag int64
	for _, one := range p.Partitions {
		lag += one.Lag + one.Unread
	}
	switch {
	case !p.ShowsEveryRecord():
		j.addUnknown("the proof of %s ended with %s, so it does not show that the lag reached zero", p.CreatedAt, p.Outcome)
	case p.Until == UntilCaughtUp():
		j.addEvidence("the proof of %s shows no lag: the target caught up with the source", p.CreatedAt)
	case !reachesSourceEnd(p, j):
	case lag > 0 && len(p.Lag) > 0 && p.CreatedAt.Sub(p.Lag[0].MeasuredAt) <= caughtUpWithin:
		j.addEvidence("the proof of %s reached the source's end offsets within %s after they were read, so the target had caught up", p.CreatedAt, caughtUpWithin)
	case lag > 0:
		j.addUnknown("the proof of %s reached its end offsets, but the lag was then %s: watch until the connector has caught up", p.CreatedAt, english.Count(lag, "record"))
	default:
		j.addEvidence("the proof of %s shows no lag: no records were pending when it ended", p.CreatedAt)
	}
}

func taskStates(s connectrest.Status) string {
	var all english.ListBuilder
	for _, t := range s.Tasks {
		all.Add("%d %s", t.ID, t.State)
	}
	return cmp.Or(all.String(), "none")
}

func checkImage(f acceptanceFacts, j *evaluation) {
	if s, ok := f.later.status.Get(); ok {
		for _, a := range workerAddresses(s) {
			host, _, err := net.SplitHostPort(a)
			is := "a name"
			if ip := net.ParseIP(host); err == nil && ip != nil {
				is = "an address"
				if ip.IsLoopback() {
					is = "a loopback address, which other pods cannot reach"
				}
			}
			j.addEvidence("a worker that runs the connector or its tasks advertises %s: %s", a, is)
		}
	}
	c := f.plan.Body.Attestations.Confirm
	confirmed := func(name string, a *offsetmap.Attestation[string]) {
		if a != nil {
			j.addEvidence("%s of the plan, by %s: %s", name, a.By, a.Value)
		}
	}
	confirmed("confirm.image", c.Image)
	confirmed("confirm.kubernetes", c.Kubernetes)
	if c.Image != nil && c.Kubernetes != nil {
		j.attested = c.Image
	}
	j.addUnknown("no API reports whether a worker runs as a non-root user and logs to stdout; an attestation covers that only if it says so")
}

// workerAddresses are the workers of a connector and its tasks, sorted.
func workerAddresses(s connectrest.Status) []string {
	all := []string{s.Connector.WorkerID}
	for _, t := range s.Tasks {
		all = append(all, t.WorkerID)
	}
	return slices.DeleteFunc(collect.SortedUnique(all), func(a string) bool { return a == "" })
}

// checkRestart evaluates the proof from AfterRestart.
func checkRestart(f acceptanceFacts, j *evaluation) {
	p := f.restart
	switch {
	case f.rejectsProofs(j):
		return
	case p == nil:
		j.addUnknown("nothing was recorded before and after a restart")
		return
	case !f.coversPlan(p, j):
		return
	case !p.ShowsEveryRecord():
		j.addViolation("the proof of %s, after the restart, ended with %s", p.CreatedAt, p.Outcome)
		return
	}
	r := p.Restart
	for _, open := range r.Open {
		j.addUnknown("%s", open)
	}
	var tasks, still english.ListBuilder
	for _, t := range r.Tasks {
		if t.Restarted {
			tasks.Add("%d on %s", t.ID, t.After)
		} else {
			still.Add("%d on %s", t.ID, t.After)
		}
	}
	switch {
	case still.N > 0 && len(r.Open) == 0:
		j.addUnknown("tasks are not shown to have been restarted: %s", &still)
	case tasks.N > 0:
		j.addEvidence("these tasks were restarted after %s: %s", r.MarkedAt, &tasks)
	case len(r.Open) == 0:
		j.addUnknown("no task runs after the restart")
	}
	j.addEvidence("%s copied since the last check before the restart, none missing; %s (up to %d expected from the restart)",
		english.Phrase(r.Copied, "record was", "records were"), english.Count(r.Repeated, "duplicate"), r.Allowed)
}

func checkNoCompanions(f acceptanceFacts, j *evaluation) {
	others, ok := require(j, f.others, "the connectors of the workers are not known")
	if !ok {
		return
	}
	if _, found := others[f.plan.Body.Connector.Name]; !found {
		j.addUnknown("the workers list %s, but not the plan's connector", english.Count(len(others), "connector"))
		return
	}
	var all english.ListBuilder
	waivers := f.plan.Body.Acceptances
	for name, c := range others.Sorted() {
		all.Add("%s", name)
		class, is := preflight.Companion(c.Info.Config)
		a := slices.IndexFunc(waivers, func(a offsetmap.Acceptance) bool {
			ofCompanion := a.Check == checkid.ConnectorCheckpoint || a.Check == checkid.ConnectorHeartbeat
			return a.Scope == name && ofCompanion
		})
		switch {
		case !is:
		case a < 0:
			j.addViolation("connector %s is a %s", name, class)
		default: // the plan's waiver says that it belongs to another flow
			j.addEvidence("connector %s is a %s, which %s waived in the plan: %s", name, class, waivers[a].By, waivers[a].Reason)
		}
	}
	j.addEvidence("these workers have %s: %s. Other Connect clusters were not checked", english.Count(all.N, "connector"), &all)
}

func checkTopicLayout(f acceptanceFacts, j *evaluation) {
	if source, ok := require(j, f.source, "the source's topics are not known"); ok {
		if target, ok := require(j, f.target, "the target's topics are not known"); ok {
			samePartitions(f.plan, source, target, j)
		}
	}
	checked := false
	for _, found := range f.plan.Body.Findings {
		switch {
		case found.Check == checkid.BoundaryDeliveredEvidence:
			checked = checked || found.Scope == "" // one with a scope names records that were not searched for
			j.addEvidence("before the start %s", found.Detail)
		case found.Check == checkid.BoundaryNotCarried, found.Check == checkid.BoundaryReEncoded:
			j.addUnknown("the record format changes at the cutover offset: topic %s: %s", found.Scope, found.Detail)
		case found.Accepted != nil && slices.Contains([]string{checkid.BoundaryKeyOrder, checkid.BoundaryContentChanged}, found.Check):
			j.addEvidence("%s waived %s %s: %s", found.Accepted.By, found.Check, found.Scope, found.Detail)
		}
	}
	if !checked {
		j.addUnknown("no record from the old job was checked before the start")
	}
	if p := f.proofOf(j); p != nil {
		if p.Altered > 0 || !p.ShowsEveryRecord() {
			j.addViolation("the proof of %s ended with %s, %s altered", p.CreatedAt, p.Outcome, english.Count(p.Altered, "record"))
		} else if reachesSourceEnd(p, j) {
			j.addEvidence("the proof of %s shows that the %d records from the cutover offset onward have the same keys, values, headers and order as on the source",
				p.CreatedAt, p.Copied)
		}
	}
}

// samePartitions compares the target's partitions with the plan's and with the source's
// current ones. MirrorMaker 2 creates the partitions that were added to the source.
func samePartitions(plan *offsetmap.Plan, source, target map[string][]int32, j *evaluation) {
	var lack, differ english.ListBuilder
	topics := map[string]bool{}
	for _, r := range plan.Body.Rows {
		if !slices.Contains(target[r.TargetTopic], r.Partition) {
			lack.Add("%s of %s", r.TopicPartition, r.TargetTopic)
		}
		if !topics[r.Topic] && !slices.Equal(source[r.Topic], target[r.TargetTopic]) {
			differ.Add("%s has %d, but source topic %s has %d", r.TargetTopic, len(target[r.TargetTopic]), r.Topic, len(source[r.Topic]))
		}
		topics[r.Topic] = true
	}
	addPartitions(j.addViolation, &lack, "the target lacks %s of the plan: %s")
	if differ.N > 0 {
		j.addUnknown("the number of partitions differs in %s: %s", english.Count(differ.N, "topic"), &differ)
	}
	if lack.N == 0 && differ.N == 0 {
		j.addEvidence("the %s plan's %s, and as many as the source", english.Phrase(len(topics), "target topic has the", "target topics have the"),
			english.Count(len(plan.Body.Rows), "partition"))
	}
}

// syncSettings lists the settings that make MirrorSourceConnector sync more than records.
func syncSettings(config connectrest.Config) string {
	var all []string
	for _, key := range []string{"emit.offset-syncs.enabled", "sync.topic.configs.enabled", "sync.topic.acls.enabled"} {
		value, set := config[key]
		if !set {
			value = "not set"
		}
		all = append(all, key+": "+value)
	}
	return english.Join(all)
}
