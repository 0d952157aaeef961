package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Question describes the intended migration: the old job's offsets, the attestations
// and the waivers. [Judge] compares it with the observed [Facts].
type Question struct {
	// Origin says where the positions come from: offsetmap.FromSavepoint,
	// FromGroup or FromPredecessor.
	Origin offsetmap.Origin
	// Predecessor identifies the previous replicator, if Origin is FromPredecessor.
	Predecessor offsetmap.Predecessor
	// PredecessorRan means that the predecessor was running when Positions were read.
	PredecessorRan bool
	// Running means that the job has not been stopped yet, and Positions are from a recent
	// savepoint or from its metrics. Judge then gives every check the facts that the stop will
	// produce, and so reports what a plan will find after the stop.
	Running bool
	// Stop says how a cutover will end the running job, or how it has ended the job.
	Stop StopMethod
	// Assessed holds the findings of a comparison of the running job's input and output.
	Assessed []offsetmap.Finding
	// Sampled is what that comparison has shown. It stays valid after the stop.
	//
	// Deprecated: It only joins the packages of this module. Use Migration.Preflight of package migration.
	Sampled consumers.Job
	// LargestRecords holds the size in bytes of the largest sampled record, by source topic and then
	// by compression.type, including "none". Topics that were not sampled are left out.
	LargestRecords map[string]map[string]int
	// Positions holds the Flink job's offsets.
	Positions []offsetmap.Position
	// Job is compared with the migration's topics. Its zero value says nothing beyond Positions.
	Job JobExtent
	// Warnings are those of the snapshot that the positions come from.
	Warnings []flinkstate.Warning
	// Kind is the snapshot's type. Empty means [flinkstate.KindUnknown], so that a missing
	// value is never treated as safe. An unknown type cannot confirm an attested stop, so
	// flink/stop-contradicted blocks unless the MetadataVersion does not store the type.
	Kind flinkstate.SnapshotKind
	// KindReason says why Kind is unknown.
	KindReason string
	// MetadataVersion is the snapshot's metadata version. Zero means unknown.
	MetadataVersion int
	// Location and CheckpointID identify the snapshot, as Flink reports it.
	Location     string
	CheckpointID int64
	// Savepoint is what a plan records of the snapshot. [QuestionOf] sets it with the other fields about the snapshot.
	Savepoint *offsetmap.Savepoint
	// Operators lists all operators in the snapshot. If the positions come from a snapshot
	// and Operators is empty, flink/state-beyond-copying blocks.
	Operators []flinkstate.Operator
	// Sinks lists the sinks in the snapshot. The checks flink/sink-transactions and
	// flink/sink-guarantee-contradicted use their transactions.
	Sinks []flinkstate.Sink
	// Config is the connector's intended config, including its name. If it is nil, the
	// connector's current config is used.
	Config connectrest.Config
	// Attestations are the operator's statements about the Flink job. They include its
	// isolation level.
	Attestations offsetmap.Attestations
	// Acceptances are the waivers for blocking findings.
	Acceptances []offsetmap.Acceptance
	// Tolerates, if not nil, selects the blocking findings that a cutover with an approved draft only
	// records. Each becomes a warning with [offsetmap.Finding.SinceDraft] set.
	//
	// Deprecated: It only joins the packages of this module. Use Acceptances.
	Tolerates func(offsetmap.Finding) bool
	// OtherActs lists the operations that other users performed on the connector since the
	// caller's last operation.
	OtherActs []OtherAct
	// Earlier lists the earlier plans of the same connector, for whose partitions Connect
	// also stores offsets.
	Earlier []offsetmap.EarlierPlan
	// EarlierFindings are the findings about Earlier from the caller's journal.
	EarlierFindings []offsetmap.Finding
	// OwnRuns is what the caller's journal explains about the connector's past.
	OwnRuns OwnRuns
}

// OwnRuns describes what the migration's earlier attempts have left in the connector. The zero
// value explains nothing.
type OwnRuns struct {
	// Offsets lists the source topics whose stored offsets were left by a rollback, or written
	// for a plan that was not started. Moving them forward needs no waiver of offsets/skip.
	Offsets []string
	// ActiveTopics lists the target topics that the connector wrote in those attempts.
	ActiveTopics []string
}

func (q Question) isolation() offsetmap.Isolation {
	if q.Attestations.Isolation == nil {
		return ""
	}
	return q.Attestations.Isolation.Value
}

// A Report is the result of evaluating a migration.
type Report struct {
	// Rows holds the decision for every partition. It is nil if any finding blocks.
	Rows []offsetmap.Row
	// Findings is sorted, with blocking findings first.
	Findings []offsetmap.Finding
	// Results holds the result of every check, including skipped ones, sorted by id.
	Results []Result
	// LatestStart is the deadline for starting MirrorMaker 2 without losing records to the
	// source's retention. It is unknown if no topic's retention could be read, or if the
	// facts come from [Probe.Observe]. It is absent if nothing expires.
	LatestStart offsetmap.Fact[Deadline]
	// LatestRollback is the deadline for restoring the Flink job at its positions. It is
	// unknown or absent under the same conditions as LatestStart.
	LatestRollback offsetmap.Fact[Deadline]
	// Group is the consumer group that was read, even if it has no committed offsets. It is
	// nil if no group was read.
	Group *offsetmap.Group
	// Topics maps each of the migration's topics to its target name, or to "" if that name
	// is unknown. See [Names].
	Topics map[string]string
	// Forecast is the expected number of duplicates. It is nil if the target was not
	// searched for the records around C.
	Forecast *Forecast

	remedies map[string]string // of the custom checks, by id
	basis    planBasis
}

// Err returns an [*offsetmap.BlockedError] with every blocking finding and its remedy, or
// nil if nothing blocks.
func (r Report) Err() error {
	err := Blocked(r.Findings)
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		blocked.Unused = collect.Without(r.Findings, func(f offsetmap.Finding) bool { return f.Check != checkid.PlanAcceptanceUnused })
		for _, f := range blocked.Findings {
			if own, has := r.remedies[f.Check]; has {
				blocked.Remedies[f.Check] = cmp.Or(blocked.Remedies[f.Check], own)
			}
		}
	}
	return err
}

// Judge evaluates the observed [Facts] and q with the rules of package offsetmap, every
// check of this package, and the custom checks in the parameter own. It does no I/O, and
// the same input always gives the same report.
func Judge(f Facts, q Question, own ...Check) Report {
	basis := planBasisOf(f, q)
	c := &Case{Facts: f, Question: q, own: len(own)}
	if q.Running {
		c = c.afterStop()
		f, q = c.Facts, c.Question
	}
	c.leftOut = c.leaveOutUnplanned()
	c.policy = f.namingPolicy()
	c.stored = c.mirrorOffsets()
	c.measured = c.measure()
	c.storedDiff = c.diff()
	c.writers = map[string][]string{}

	var findings []offsetmap.Finding
	var results []Result
	if isKnown(f.Source) {
		c.Rows, findings = offsetmap.Resolve(offsetmap.Input{
			Origin: q.Origin, Positions: c.Question.Positions, Measured: c.measuredInOrder(), Isolation: q.isolation(),
			Acceptances: q.Acceptances, Tolerates: q.Tolerates,
		})
		f.Explain(findings, valueOf(c.policy).Target)
	}
	findings = slices.Concat(findings, q.Attestations.CheckFor(q.Origin), q.EarlierFindings, c.earlierCanResume())
	asksForIsolation := slices.ContainsFunc(findings, isOf(checkid.AttestIsolation))
	if asksForIsolation && q.Attestations.Isolation == nil { // one missing answer gives one finding
		findings = collect.Without(findings, isOf(checkid.PlanIsolationUnknown))
	}
	c.downgradeSinkNone(findings)
	run := func(judge checkFunc, r *Reporter) {
		judge(c, r)
		findings = append(findings, r.findings...)
		results = append(results, r.result())
	}
	for id, judge := range collect.InOrder(builtIn) {
		if !q.needsMissingFlinkJob(id) {
			run(judge, reporterOf(id))
		}
	}
	remedies := map[string]string{}
	for _, check := range own {
		if check.Judge != nil {
			run(recovering(check.Judge), ownReporter(check))
		}
		remedies[check.ID] = check.Remedy
	}
	findings = append(findings, misnamed(own)...)

	if q.Running {
		findings = append(q.whileRunning(findings), q.assessed()...)
	}
	findings = append(findings, c.endsMovedFindings()...)
	for target, writers := range c.writers { // the observation after the stop may see one of their records
		findings = append(findings, sharedWithConnectors(target, collect.SortedUnique(writers)))
	}
	findings = offsetmap.Accept(findings, c.acceptances(findings))
	findings = slices.DeleteFunc(findings, func(f offsetmap.Finding) bool {
		foreseen := f.Detail != "" && f.Severity == offsetmap.Block
		return f.Check == checkid.TargetEndsMoved && !foreseen
	})
	q.tolerate(findings)
	report := Report{
		Rows: c.Rows, Findings: findings, Results: countAndSort(append(results, c.ruleResults()...), findings),
		LatestStart: c.latestStart(), LatestRollback: c.latestRollback(), Topics: c.topicNames(), remedies: remedies, basis: basis,
	}
	if !q.Running { // the final cutover offsets will be after the records that the job has copied since
		report.Forecast = c.forecast()
	}
	if report.Err() != nil {
		report.Rows = nil
	}
	if f.GroupID != "" && f.Group.Err() == nil {
		report.Group = &offsetmap.Group{ID: f.GroupID}
	}
	return report
}

func (c *Case) topicNames() map[string]string {
	policy, named := c.policy.Get()
	out := map[string]string{}
	for _, topic := range c.Facts.Topics {
		out[topic] = ""
		if named {
			out[topic] = policy.Target(topic)
		}
	}
	return out
}

// measure collects the measurements of each source partition of the migration.
// The check source/topic-missing reports topics that could not be read.
func (c *Case) measure() byPartition[offsetmap.Measured] {
	policy, named := c.policy.Get()
	all, _ := c.Facts.Measured(policy.Target) // the zero policy keeps the names
	for tp, m := range all {
		m.Group = valueOf(c.Facts.Group)[tp]
		m.Backup = valueOf(c.stored).Stored[tp]
		if !named || !isKnown(c.Facts.Target) {
			// The unknown value already blocks as config/replication-policy or
			// target/unknown, which cannot be waived. A substitute end offset lets the
			// rules still check the source, and no row results from it.
			m.TargetEnd = offset0
		}
		all[tp] = m
	}
	return all
}

// measuredInOrder sorts the partitions, so that [offsetmap.Resolve] needs no copy of them.
func (c *Case) measuredInOrder() []offsetmap.Measured {
	all := slices.AppendSeq(make([]offsetmap.Measured, 0, len(c.measured)), maps.Values(c.measured))
	slices.SortFunc(all, func(a, b offsetmap.Measured) int { return a.Compare(b.TopicPartition) })
	return all
}

// Explain appends to each finding about an unknown offset the reason why the offset could
// not be read. It modifies findings in place. The function target maps a source topic to
// its target name.
func (f Facts) Explain(findings []offsetmap.Finding, target func(topic string) string) {
	for i, finding := range findings {
		tp, err := offsetmap.ParseTopicPartition(finding.Scope)
		if err != nil || !finding.Unmade {
			continue
		}
		var reason error
		switch finding.Check {
		case checkid.SourceRangeUnknown:
			reason = f.unmeasured.Reason(tp)
		case checkid.TargetEndUnknown, checkid.TargetEndsMoved:
			reason = f.unfinishedStates.Reason(partitionOf(target(tp.Topic), tp.Partition))
		}
		if reason != nil {
			findings[i].Detail = oneLine(fmt.Sprintf("%s: %v", finding.Detail, reason))
		}
	}
}

// ownReporter returns the reporter for a custom check. A check that does not set Acceptable
// cannot be waived, because the user who requests a plan also writes its waivers.
func ownReporter(check Check) *Reporter {
	waivable := check.Acceptable == offsetmap.Exact || check.Acceptable == offsetmap.ByScope
	if !waivable {
		check.Acceptable = offsetmap.Never
	}
	return &Reporter{check: check, unwaivable: !waivable}
}

// recovering turns the panic of a custom check into a finding that cannot be waived. A cutover may be in its pause,
// and its caller must learn how to continue.
func recovering(judge checkFunc) checkFunc {
	return func(c *Case, r *Reporter) {
		defer func() {
			if cause := recover(); cause != nil {
				r.report(offsetmap.Block, "", "the check panicked: %v; its stack: %s", cause, stackOfPanic()).Unmade = true
			}
		}()
		judge(c, r)
	}
}

// stackOfPanic returns the frames of a custom check in one line, the innermost first. It must be called by the function that recovers.
func stackOfPanic() string {
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers)])
	var stack []string
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if strings.Contains(f.Function, ".recovering.") {
			break
		}
		if !strings.HasPrefix(f.Function, "runtime.") {
			stack = append(stack, fmt.Sprintf("%s (%s:%d)", f.Function, f.File, f.Line))
		}
	}
	return strings.Join(stack, ", called by ")
}

// misnamed reports custom checks that have no id, no Judge function, or a duplicate id. One
// waiver would cover both checks with a duplicate id.
func misnamed(own []Check) []offsetmap.Finding {
	taken := map[string]bool{}
	r := reporterOf(checkid.PlanCheckInvalid)
	for _, c := range own {
		switch _, isBuiltIn := catalog.Lookup(c.ID); {
		case c.ID == "":
			r.Block(c.ID, "the check %q has no id", c.ID)
		case c.Judge == nil:
			r.Block(c.ID, "the check %q has no function Judge", c.ID)
		case isBuiltIn || taken[c.ID]:
			r.Block(c.ID, "the check %q has the id of another check", c.ID)
		}
		taken[c.ID] = true
	}
	return r.findings
}

// namingPolicy works out the connector's policy.
func (f Facts) namingPolicy() offsetmap.Fact[mm2config.Policy] {
	switch {
	case isKnown(f.Connector), f.config() != nil:
		return fact(mm2config.PolicyOfConfig(f.config()))
	case f.Connector.IsAbsent():
		return offsetmap.Absent[mm2config.Policy]()
	}
	return offsetmap.NotKnown[mm2config.Policy](f.Connector.Err())
}

// endsMovedFindings returns a target/ends-moved finding for each partition whose other producer is only waived
// by hand, because the start would refuse it after the stop. If the input has any waiver of that check, the other
// partitions get a finding without a detail, which only tells which of the waivers are unused.
func (c *Case) endsMovedFindings() []offsetmap.Finding {
	q := c.Question
	hasWaiver := q.hasWaiver(checkid.TargetEndsMoved)
	written := slices.Concat(sharing.Needed(q.Assessed), collect.SortedKeys(c.writers))
	halting := collect.Without(written, func(target string) bool {
		return !q.Running || !sharing.Allows(q.Acceptances, target) || sharing.IsStated(q.Acceptances, target)
	})
	r := reporterOf(checkid.TargetEndsMoved)
	for tp, m := range c.measured {
		if slices.Contains(halting, m.TargetTopic) {
			r.Block(tp.String(), "another producer writes to topic %s on the target, so the cutover would halt after the stop", m.TargetTopic)
		} else if hasWaiver {
			r.Block(tp.String(), "")
		}
	}
	return r.findings
}

// newCase returns a case with what the connector's config says about names and stored offsets.
func newCase(f Facts, q Question) *Case {
	c := &Case{Facts: f, Question: q, policy: f.namingPolicy()}
	c.stored = c.mirrorOffsets()
	return c
}

// flink returns what Flink reports. Every fact in it is unknown if Flink was not asked.
func (c *Case) flink() flinkrest.Evidence { return valueOf(c.Facts.Flink) }
