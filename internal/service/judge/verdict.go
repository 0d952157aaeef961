package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file turns the facts about a connector into its stage, its problems and its next step. It does no I/O.

// A Kind classifies a [Problem].
type Kind int

// These are the kinds of problem, the most urgent first.
const (
	JobRunning       Kind = iota // the old job runs again
	OtherWriter                  // the last comparison found signs of another producer
	Damaged                      // the target lacks records, or may lack them
	Unrepairable                 // it lacks records of a topic that was deleted or removed
	Deleted                      // a person or an operator has deleted the connector
	Misnamed                     // the files describe a running connector that does not exist
	Halted                       // a person has stopped or paused it, or an update was interrupted
	RecordRefused                // a task is FAILED, because the target does not take a record
	TaskFailed                   // the connector or a task is FAILED
	KeepsFailing                 // tasks were restarted repeatedly, and have not caught up since
	ExpiringStopped              // retention will soon delete records that the stopped connector has not read
	Expiring                     // it will soon delete, or has deleted, records that the running connector has not read
	NoPartition                  // the target lacks a partition that the connector does not create
	WorkerLost                   // Connect reports tasks as RUNNING on a worker that has died
	NoTasks                      // the connector runs, and has found no partition to copy
	TasksMissing                 // not every task is running
	NoProgress                   // records wait, although the tasks run
	FallsBehind                  // the lag keeps growing
	OpenTransaction              // a transaction on the source has held records back for too long
	Duplicates                   // there are more duplicates than the limit
	TopicMissing                 // the config names a topic that the source does not have
	NeverCopied                  // MirrorMaker 2 skips a topic that matches the config
	LeftBehind                   // a rollback has ended the copy of a topic, and no person has decided about it
	Hidden                       // this login cannot see a topic, or its target
	Unverifiable                 // it is not known which topics are copied, or where to
	ComparisonBehind             // the rounds of the comparison do not keep up with the copy
	Unexplained                  // the target has grown by more than the source since the last comparison
	Unreadable                   // a log could not be read
	Unsaved                      // this process cannot save the progress of its comparison
	Uncompacted                  // the state topic has a retention
)

// A Problem is a current fact against a healthy copy.
type Problem struct {
	Kind   Kind
	Detail string
}

// Problems is a list of problems.
type Problems []Problem

// Has reports whether a problem has one of the kinds.
func (all *Problems) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(*all, func(p Problem) bool { return slices.Contains(kinds, p.Kind) })
}

func (all *Problems) add(kind Kind, format string, args ...any) {
	*all = append(*all, Problem{kind, fmt.Sprintf(format, args...)})
}

// An action is the kind of a next step. Where there are several problems, the lowest action comes first: an update
// fixes all that is wrong with the connector at once, and duplicates are acknowledged once a comparison has counted all.
type action int

const (
	repair action = iota
	update
	compare
	acknowledge
	look
)

var commands = map[action]string{repair: "update --dry-run --repair", update: "update --dry-run", compare: "watch", look: "status"}

// A remedy is the stage and the next step for a kind of problem. first is what a person must do before that step.
type remedy struct {
	stage          stage.Stage
	action         action
	first, purpose string
}

var remedies = map[Kind]remedy{
	JobRunning:      {stage.Drifted, compare, "after you have canceled the old job", ""},
	OtherWriter:     {stage.Drifted, compare, "after you have stopped the other producer", ""},
	Damaged:         {stage.Failed, repair, "", "to see what a repair would change"},
	Unrepairable:    {stage.Failed, look, "after you have added the waiver that accepts the lost records", ""},
	Deleted:         {stage.NoConnector, update, "", "to create the connector again; if the copy should end, first set connector.state to absent"},
	Misnamed:        {stage.NoConnector, update, "after you have corrected connector.name, or have set connector.start for a new copy", ""},
	Halted:          {stage.Stopped, update, "", "to start the connector; if it should stay stopped, first set connector.state to stopped"},
	TaskFailed:      {stage.Failed, update, "after you fix the cause", "to restart what has failed"},
	RecordRefused:   {stage.Failed, repair, "", "to find the record; the dry run says how to copy or skip it"},
	KeepsFailing:    {stage.Failed, compare, "after you fix the cause", ""},
	ExpiringStopped: {stage.Failed, update, "after you have set connector.state to running", ""},
	Expiring:        {stage.Failed, compare, "after you have raised the source's retention", "to find out whether records are lost"},
	NoPartition:     {stage.Failed, compare, "after you have added the missing partitions to the target", ""},
	WorkerLost:      {stage.Failed, look, "after you have started the worker, or Connect has moved its tasks", ""},
	NoTasks:         {stage.Failed, update, "after you fix the cause", "to restart the connector"},
	TasksMissing:    {stage.Failed, look, "", "in a moment, and check the workers if it does not change"},
	NoProgress:      {stage.Failed, compare, "after you fix the cause", ""},
	FallsBehind:     {stage.Failed, update, "", "to see the settings that make the connector faster; if there are none, check the workers' logs and processors, and the brokers' quotas"},
	OpenTransaction: {stage.Failed, compare, "after the transaction has ended", ""},
	Duplicates:      {stage.Failed, acknowledge, "", "if the consumers tolerate the duplicates"},
	TopicMissing:    {stage.Failed, update, "after you have removed the topic from the connector's topics, or corrected its name", ""},
	NeverCopied:     {stage.Failed, update, "after you have added the topics that are not copied to the connector's topics.exclude", ""},
	LeftBehind:      {stage.Failed, update, "after you have added the topic that nothing copies to a connector, or have added its waiver", ""},
	Hidden:          {stage.Failed, compare, "after you have given this login the ACLs on the topic that it cannot see", ""},
	Unverifiable:    {stage.Failed, compare, "after the connector has copied a record of each topic", ""},
	ComparisonBehind: {stage.Failed, compare, "", "to catch up once; then raise the watching process's --bytes-per-second, or give it more processor time. " +
		"If the copy needs no proof, set connector.verify to false"},
	Unexplained: {stage.Failed, compare, "", "to compare the new records"},
	Unreadable:  {stage.Unknown, look, "", "in a moment, and check the brokers if it does not change"},
	Unsaved:     {stage.Failed, compare, "after you fix the cause", ""},
	Uncompacted: {stage.Failed, look, "after you have made the state topic compacted", ""},
}

// RepairStep is the next step after a comparison has found a fault.
func RepairStep() stage.Step { return step(commands[repair], remedies[Damaged].purpose) }

// LeftBehindStep is the next step after a rollback has left a topic without a copy.
func LeftBehindStep() stage.Step { return step(commands[look], remedies[LeftBehind].first) }

func step(command, why string) stage.Step {
	return stage.Step{Command: strings.Fields(command), Why: why}
}

// A Verdict is what every command, metric and machine says about a connector.
type Verdict struct {
	// Stage is empty if neither the files nor the record say anything about the connector, as before a cutover.
	Stage    stage.Stage
	Problems Problems // the most urgent first
	// Why has the observations other than the problems.
	Why     []string
	Next    stage.Step
	Copying Copier
	// Lag is the highest lag of the topics. It is nil if that of any is unknown.
	Lag *time.Duration
	// LagIsUpperBound means that the real lag may be lower.
	LagIsUpperBound bool
	// LastProof is the outcome of the last comparison, or "outdated" if a current fact contradicts it.
	LastProof   string
	LastProofAt time.Time
	// Duplicates counts those to which the limit applies.
	Duplicates int64
}

// Judge returns the verdict on a connector.
func Judge(f Facts) Verdict {
	j := &judgement{Facts: f}
	j.Problems = slices.Clone(f.Found)
	j.Copying = f.Copier
	for _, c := range f.Copies {
		j.Duplicates += c.Verified.Duplicates
	}
	if f.Managed {
		j.addVerified()
		j.addBehind()
		j.addLag()
	}
	slices.SortStableFunc(j.Problems, func(a, b Problem) int { return cmp.Compare(a.Kind, b.Kind) })
	j.setLastProof()
	if f.Managed {
		j.judgeInService()
	} else {
		j.judgeOutOfService()
		if j.Problems.Has(LeftBehind) && len(j.Next.Command) == 0 {
			j.Next = LeftBehindStep()
		}
	}
	return j.Verdict
}

type judgement struct {
	Facts
	Verdict
}

func (j *judgement) say(format string, args ...any) {
	j.Why = append(j.Why, fmt.Sprintf(format, args...))
}

func (j *judgement) set(s stage.Stage, format string, args ...any) {
	j.Stage = s
	j.Why = slices.Insert(j.Why, 0, fmt.Sprintf(format, args...))
}

func (j *judgement) exceedsLimit() bool {
	limit := j.Record.MaxDuplicates
	return limit != nil && j.Duplicates > limit.Count
}

// addVerified adds what the comparisons have found, and what they do not cover.
func (j *judgement) addVerified() {
	var foreign, uncompared, beforeFirstCopy, staleKeys int64
	var reread, forgotten, skipped []string
	since := map[string][]string{}
	for _, c := range j.Copies {
		v := c.Verified
		skipped = append(skipped, v.Skipped...)
		for _, detail := range v.Faults {
			j.Problems.add(Damaged, "%s", detail)
		}
		if v.Unknown != "" {
			j.Problems.add(Unverifiable, "topic %s cannot be verified, because %s", c.Topic, v.Unknown)
		}
		staleKeys += v.StaleKeys
		if v.StaleKeys > 0 {
			j.say("a waiver lets the copy of %s keep %s that the source does not have", c.Topic, english.Count(v.StaleKeys, "key"))
		}
		if v.HasSharedTable {
			j.say("other producers may write any key to the target of %s, so a tombstone that was lost before its repair can go unnoticed", c.Topic)
		}
		if j.Unverified {
			continue
		}
		if v.Orphans > 0 {
			j.say("the source of %s was truncated, or another producer has written to its target: the target has up to %s that the source lacks",
				c.Topic, english.Count(v.Orphans, "record"))
		}
		if v.IsForgotten {
			forgotten = append(forgotten, c.Topic)
		} else if v.Partial && v.Reread {
			reread = append(reread, c.Topic)
		} else if v.Partial {
			when := "the adoption"
			if !v.Since.IsZero() {
				when = offsetmap.At(v.Since).String()
			}
			since[when] = append(since[when], c.Topic)
		}
		foreign += v.Foreign
		beforeFirstCopy += v.Omitted
		if v.IsForgotten {
			beforeFirstCopy += v.Uncompared
		} else {
			uncompared += v.Uncompared
		}
	}
	if limit := j.Record.MaxDuplicates; j.exceedsLimit() {
		j.Problems.add(Duplicates, "%s counted, and %s allowed %d", english.Phrase(j.Duplicates, "duplicate was", "duplicates were"), escape.Line(limit.By), limit.Count)
	}
	for when, topics := range collect.InOrder(since) {
		j.say("only the records of %s since %s are verified, because the state topic does not have the start of that copy: "+
			"the watch command compares the earlier ones with --from-start", english.Few(topics), when)
	}
	if len(forgotten) > 0 {
		j.say("the state topic does not have the start of the copy of %s, so a proof covers only the records that were verified again", english.Few(forgotten))
	}
	if len(reread) > 0 {
		j.say("the records of %s from before the adoption were compared only from the first one that both clusters had", english.Few(reread))
	}
	if beforeFirstCopy > 0 {
		j.say("%s", verify.DescribeUncompared(beforeFirstCopy, true))
	}
	if foreign > 0 && !j.Problems.Has(OtherWriter) {
		j.say("the target has %s of another producer", english.Count(foreign, "record"))
	}
	if len(skipped) > 0 {
		j.say("the target lacks %s skipped with a waiver: %s", english.Phrase(len(skipped), "record that was", "records that were"), english.List(skipped, 10))
	}
	if lost := j.Record.Lost - int64(len(skipped)) - staleKeys; lost > 0 {
		j.say("repairs have accepted the loss of up to %s, which no comparison covers", english.Count(lost, "offset"))
	}
	if j.LostInEndedTopics > 0 {
		j.say("waivers have accepted the loss of up to %s in topics that were deleted or removed", english.Count(j.LostInEndedTopics, "record"))
	}
	if len(j.DeletedTopics) > 0 && !j.Unverified {
		j.say("the source has deleted or hidden %s, so any records that arrived there after the last comparison are not verified", english.Few(j.DeletedTopics))
	}
	if len(j.PartlyCompared) > 0 && !j.Unverified {
		j.say("the connector no longer copies %s, and some of the records that it had copied were never compared", english.Few(j.PartlyCompared))
	}
	if uncompared > 0 {
		j.say("%s", verify.DescribeUncompared(uncompared, false))
	}
}

// addBehind says how many copies the rounds have had no time to compare.
func (j *judgement) addBehind() {
	switch behind := "the comparison is " + english.Count(j.Behind.Offsets, "offset") + " behind the copy"; {
	case j.Behind.Expiring:
		j.Problems.add(ComparisonBehind, "%s, which is more than half of the retention: records may have expired already, and those are never verified", behind)
	case j.Behind.Growing:
		j.Problems.add(ComparisonBehind, "%s, and has not been catching up for five minutes", behind)
	case j.Behind.Offsets > 0:
		j.say("%s", behind)
	}
}

// addLag adds the highest lag, and a problem for each way in which records wait for too long.
func (j *judgement) addLag() {
	var highest time.Duration
	var unknown string
	waiting := map[lag.Wait][]offsetmap.TopicPartition{}
	for _, c := range j.Copies {
		if c.Lag.Age > highest {
			highest, j.LagIsUpperBound = c.Lag.Age, c.Lag.IsUpperBound
		}
		if c.Lag.Unknown != "" && unknown == "" {
			unknown = fmt.Sprintf("the lag of topic %s is unknown, because %s", c.Topic, c.Lag.Unknown)
		}
		for wait, partitions := range c.Lag.Waiting {
			waiting[wait] = append(waiting[wait], partitions...)
		}
	}
	if unknown != "" {
		j.say("%s", unknown)
	} else if j.HasLag {
		j.Lag = &highest
	}
	for wait, partitions := range collect.InOrder(waiting) {
		switch where := english.List(partitions, 5); wait {
		case lag.Shrinking:
			j.say("the connector is catching up in %s", where)
		case lag.Delayed:
			j.say("the lag in %s is growing, which is a problem once records have waited for two minutes", where)
		case lag.Growing:
			j.Problems.add(FallsBehind, "the connector falls behind in %s: records are lost once the lag reaches the source's retention", where)
		case lag.Stuck:
			j.Problems.add(NoProgress, "records are waiting in %s, and are not copied: %s", where, SearchTheLog)
		case lag.InTransaction:
			j.say("the records in %s wait for an open transaction on the source", where)
		case lag.InOldTransaction:
			j.Doubt = fmt.Sprintf("the records in %s wait for a transaction on the source that may hang", where)
		case lag.InHangingTransaction:
			j.Problems.add(OpenTransaction, "an open transaction on the source keeps the later records of %s from being copied: "+
				"if its producer does not end it, find it with kafka-transactions.sh find-hanging", where)
		case lag.NearRetention:
			kind := Expiring
			if j.isStopped() {
				kind = ExpiringStopped
			}
			j.Problems.add(kind, "the records that wait in %s have used up half of the source's retention", where)
		case lag.PastRetention:
			j.Problems.add(Expiring, "the source has deleted records of %s that do not seem to be copied", where)
		}
	}
}

// SearchTheLog is the advice for a connector that is RUNNING and copies nothing.
const SearchTheLog = "Connect reports RUNNING even if the worker cannot read the source or write to the target, " +
	"so search the worker's log for authentication, authorization or TLS warnings, and check the quotas of the connector's users"

// whyUnproven describes the topics whose ledgers are not all proven. It returns "" if there are none.
func (j *judgement) whyUnproven() string {
	topics := map[string][]string{}
	for _, c := range j.Copies {
		reason := "a leader election, a repair or an unfinished comparison has left some records of %s unverified"
		switch v := c.Verified; {
		case v.isProven():
			continue
		case slices.Contains(v.Verdicts, ledger.InDoubt):
			reason = "the source of %s was truncated, so the connector may have skipped its new records"
		case v.HasNewPartition, v.Until.IsZero():
			reason = "not every partition of %s has been compared yet"
		case slices.Contains(v.Verdicts, ledger.TableOwed):
			reason = "the latest values of %s have not been compared since a truncation or a repair"
		case slices.Contains(v.Verdicts, ledger.NotChecked), slices.Contains(v.Verdicts, ledger.NotSeen):
			reason = "it is not known whether the logs of %s still have the verified records, for example after an election"
		}
		topics[reason] = append(topics[reason], c.Topic)
	}
	var all []string
	for reason, names := range collect.InOrder(topics) {
		all = append(all, fmt.Sprintf(reason, english.Few(names)))
	}
	return strings.Join(all, "; ")
}

// The values of [Verdict.LastProof].
const (
	proven   = string(proof.Proven)
	outdated = "outdated"
)

func (j *judgement) setLastProof() {
	hasRecords, hasFaults := false, false
	for _, c := range j.Copies {
		v := c.Verified
		if !v.FailedAt.IsZero() {
			j.LastProof, j.LastProofAt = string(proof.Failed), v.FailedAt
			return
		}
		if isEarliest := j.LastProofAt.IsZero() || v.Until.Before(j.LastProofAt); isEarliest && !v.Until.IsZero() {
			j.LastProofAt = v.Until
		}
		hasRecords = hasRecords || v.HasRecords
		hasFaults = hasFaults || len(v.Faults) > 0
	}
	switch {
	case j.LastProofAt.IsZero():
	case hasFaults, j.Unverified, j.whyUnproven() != "", j.Doubt != "",
		j.Problems.Has(Damaged, Unrepairable, ComparisonBehind, Unexplained, OtherWriter, JobRunning, NeverCopied, Hidden, Unverifiable, Unreadable):
		j.LastProof = outdated
	case !hasRecords:
		j.LastProof = string(proof.NothingToCopy)
	case j.exceedsLimit():
		j.LastProof = verify.TooManyRepeated
	default:
		j.LastProof = proven
	}
}

func (j *judgement) isStopped() bool {
	return j.Connector.Connector.State == connectrest.StateStopped || j.Connector.Connector.State == connectrest.StatePaused
}

// judgeInService sets the stage and the next step of a connector that its files govern.
func (j *judgement) judgeInService() {
	state := j.Connector.Connector.State
	is := fmt.Sprintf("the connector is %s, tasks: %d", state, len(j.Connector.Tasks))
	watch := step("watch", "the connector is running, but the copy is not proven yet")
	j.Next = step("", "there is nothing to do")
	switch {
	case len(j.Problems) > 0:
		j.Stage = j.stageOfProblems()
	case !j.Exists && j.Record.Pending != nil && j.Record.Pending.Phase != statetopic.Absent:
		j.set(stage.Running, "an update is creating the connector")
	case !j.Exists:
		j.set(stage.Ended, "the copy has ended: the connector is deleted, and Connect keeps its offsets")
		j.Next.Why = "you can remove the migration's files"
	case j.isStopped():
		j.set(stage.Suspended, "the connector is %s on purpose", state)
	case j.Unverified:
		j.set(stage.Running, "%s, and its records are not compared, because connector.verify is false", is)
	case j.Doubt != "":
		j.set(stage.Running, "%s, and %s", is, j.Doubt)
		j.Next = watch
	case j.whyUnproven() != "":
		j.set(stage.Running, "%s, and %s", is, j.whyUnproven())
		j.Next = watch
	case j.LastProof != proven:
		j.set(stage.Running, "%s, and the last comparison found nothing to copy", is)
	case j.leavesRecordsOut():
		j.set(stage.Proven, "%s, and the comparison at %s found every record on the target, except as noted", is, offsetmap.At(j.LastProofAt))
	default:
		j.set(stage.Proven, "%s, and the comparison at %s found every record on the target", is, offsetmap.At(j.LastProofAt))
	}
	j.Why = slices.Concat(j.Why, j.ToUpdate, j.Notes)
	if len(j.Problems)+len(j.ToUpdate) > 0 {
		j.Next = j.stepForProblems()
	}
}

// leavesRecordsOut reports whether a proof has exceptions, which addVerified has named.
func (j *judgement) leavesRecordsOut() bool {
	hasUncompared := slices.ContainsFunc(j.Copies, func(c Copy) bool { return c.Verified.Uncompared+c.Verified.Omitted > 0 })
	return hasUncompared || j.Record.Lost+j.LostInEndedTopics > 0 || len(j.DeletedTopics)+len(j.PartlyCompared) > 0
}

func (j *judgement) stageOfProblems() stage.Stage {
	for _, s := range []stage.Stage{stage.Failed, stage.NoConnector, stage.Stopped, stage.Drifted} {
		if slices.ContainsFunc(j.Problems, func(p Problem) bool { return remedies[p.Kind].stage == s }) {
			return s
		}
	}
	return stage.Unknown
}

// stepForProblems returns one step for all problems, with what must be done first for each.
func (j *judgement) stepForProblems() stage.Step {
	var all []remedy
	for _, p := range j.Problems {
		filesSayRunning := p.Kind == ExpiringStopped && j.Wanted == statetopic.Running
		filesSayStopped := p.Kind == Halted && j.Wanted == statetopic.Stopped
		if isCommitted := (filesSayRunning || filesSayStopped) && len(j.ToUpdate) > 0; !isCommitted {
			all = append(all, remedies[p.Kind])
		}
	}
	if len(j.ToUpdate) > 0 {
		all = append(all, remedy{action: update, purpose: "to review the difference"})
	}
	if j.Wanted == statetopic.Absent && j.Problems.Has(Damaged) {
		all = append(all, remedies[ExpiringStopped])
	}
	chosen := slices.MinFunc(all, func(a, b remedy) int { return cmp.Compare(a.action, b.action) })
	var why []string
	for _, r := range all {
		if r.first != "" && !slices.Contains(why, r.first) {
			why = append(why, r.first)
		}
	}
	if chosen.purpose != "" {
		why = append(why, chosen.purpose)
	}
	next := step(commands[chosen.action], strings.Join(why, ", "))
	if chosen.action == acknowledge {
		next.Command = stage.Acknowledge(j.Duplicates).Command
	}
	return next
}

// CancelsRollback reports whether the next step takes the connector back into service.
func (v *Verdict) CancelsRollback() bool { return slices.Contains(v.Next.Command, "--cancel-rollback") }

// judgeOutOfService is for a connector that has no record, or that a cutover or a rollback has taken out of service.
func (j *judgement) judgeOutOfService() {
	const cancel = "update --dry-run --cancel-rollback"
	since, state := offsetmap.At(j.Record.ChangedAt), j.Connector.Connector.State
	var uncompared int64
	for _, c := range j.Copies {
		j.Why = append(j.Why, c.Verified.Faults...)
		uncompared += c.Verified.Uncompared
	}
	if uncompared > 0 {
		j.say("%s", verify.DescribeUncompared(uncompared, false))
	}
	j.Why = append(j.Why, j.Notes...)
	switch phase := j.Record.Phase; {
	case j.Problems.Has(Misnamed):
		j.Stage, j.Next = j.stageOfProblems(), j.stepForProblems()
	case j.Problems.Has(Halted) && j.Wanted == statetopic.Stopped:
		j.Stage, j.Next = stage.Stopped, step(commands[update], "to adopt the stopped connector")
	case j.Problems.Has(Halted):
		j.Stage, j.Next = stage.Stopped, step(commands[update], "to adopt and start the connector, if nothing else copies its topics")
	case phase == statetopic.Rollback && runs(j.Connector):
		j.set(stage.Drifted, "a rollback began at %s, but the connector is %s", since, state)
		j.Next = step(cancel, "to keep the connector, if the old job has not been restarted; otherwise finish the rollback")
	case phase == statetopic.Rollback && !j.Exists && j.Record.Origin != "":
		j.set(stage.NoConnector, "a rollback began at %s, and the connector has been deleted since", since)
		j.Next = step(cancel, "to create the connector again, unless the old job has been restarted: neither the copy nor its rollback can continue without it")
	case phase == statetopic.Rollback && j.Record.Origin != "":
		j.set(stage.RolledBack, "the connector was stopped for a rollback at %s, and the old job has not been given its offsets", since)
		j.Next = step("", "finish the rollback where the state directory is; or cancel it with the update command and --cancel-rollback")
	case phase == statetopic.Rollback && j.Copying == Nothing:
		j.set(stage.RolledBack, "the cutover was rolled back at %s, before the connector had started", since)
		j.Next = step("", j.howToStartJob())
	case phase == statetopic.Returned && runs(j.Connector):
		j.set(stage.Drifted, "the topics were returned to Flink at %s, but the connector is %s: the target may have two writers", since, state)
		j.Next = step("update --dry-run", "after you have set connector.state to stopped, unless the old job is not running")
	case phase == statetopic.Returned:
		j.set(stage.HandedBack, "the topics were returned to Flink at %s", since)
		j.Next = step("", "to migrate again, make a new cutover")
		if j.Copying == Nothing {
			j.Next.Why = j.howToStartJob()
		}
	case phase == statetopic.Cutover && !j.Record.PausedAt.IsZero():
		j.set(stage.Created, "a cutover began at %s, and has not started the connector", since)
		j.Next = step("", "the status in the cutover's state directory gives the next step")
	}
}
