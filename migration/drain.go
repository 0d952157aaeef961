package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/consumers/readers"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file keeps each key in order where the job and MirrorMaker 2 choose different partitions for it. Between
// the two writers, it waits until the target's consumers have read all that the first one wrote.

// WithDrain lets a cutover move keys to other partitions, which boundary/key-order blocks by default. Before the
// start, and after a rollback has stopped the connector, the migration waits until the active consumer groups of
// those target topics have committed the last records. A draft tries that wait, and names the groups.
//
// At the time limit, the step fails with an [*offsetmap.BlockedError] for boundary/drain. Call it again to wait
// longer. To skip a group, pass the waiver of its finding here, and not in a request: an approval then stays valid.
func WithDrain(limit time.Duration, waivers ...offsetmap.Acceptance) Option {
	return func(m *Migration) {
		m.drainLimit = limit
		m.drainWaivers = slices.Clone(waivers)
	}
}

// usualDrainLimit applies if a plan has promised a drain, and the migration no longer has a limit.
const usualDrainLimit = 5 * time.Minute

func (m *Migration) checkDrainOption() error {
	if m.drainLimit < 0 || m.drainLimit >= m.lifetime {
		return fmt.Errorf("WithDrain: the limit is %s, but it must be positive, and shorter than the plan lifetime (%s)", m.drainLimit, m.lifetime)
	}
	for _, w := range m.drainWaivers {
		if w.Check != checkid.BoundaryDrain {
			return fmt.Errorf("WithDrain: a waiver is for %q, want %s", w.Check, checkid.BoundaryDrain)
		}
	}
	return prefixed("WithDrain", offsetmap.Blocked(offsetmap.Accept(nil, m.drainWaivers)))
}

func movesKeys(f offsetmap.Finding) bool { return f.Check == checkid.BoundaryKeyOrder && !f.Unmade }

// toleratingMovedKeys extends [preflight.Question.Tolerates], which may be nil, to what a drain covers.
func (m *Migration) toleratingMovedKeys(others func(offsetmap.Finding) bool) func(offsetmap.Finding) bool {
	return func(f offsetmap.Finding) bool {
		if m.drainLimit > 0 && movesKeys(f) {
			return true
		}
		return others != nil && others(f)
	}
}

// drainedTopics returns the target topics to drain. They include those of the last draft, because the last
// records before the stop need not show that keys move. targets maps the source topics to their targets.
func (m *Migration) drainedTopics(findings []offsetmap.Finding, targets map[string]string, drafted readers.Census) (topics []string) {
	var retired []string // these block the cutover until their consumers have moved to a new topic
	for _, f := range findings {
		if f.Check == checkid.ConsumersCompactedKeys && !f.Unmade {
			retired = append(retired, targets[f.Scope])
		}
		onlyWaived := f.Accepted != nil && m.drainLimit == 0
		if movesKeys(f) && !onlyWaived && targets[f.Scope] != "" {
			topics = append(topics, targets[f.Scope])
		}
	}
	for _, target := range targets {
		if _, promised := drafted[target]; promised {
			topics = append(topics, target)
		}
	}
	return collect.Without(collect.SortedUnique(topics), func(topic string) bool { return slices.Contains(retired, topic) })
}

func (m *Migration) topicsToDrain(plan *offsetmap.Plan, past *history.View) []string {
	return m.drainedTopics(plan.Body.Findings, engine.TargetsOf(plan.Body.Rows), past.Sample.Readers)
}

// planDrain turns the moved keys of a report into ordinary warnings. At the first check of a running job, it also
// tries the drain, adds the result to the report, and returns the groups.
func (m *Migration) planDrain(ctx context.Context, req planInput, report *preflight.Report, earlier readers.Census) readers.Census {
	if m.drainLimit == 0 {
		return nil
	}
	for i, f := range report.Findings {
		if movesKeys(f) {
			report.Findings[i].SinceDraft = ""
		}
	}
	topics := m.drainedTopics(report.Findings, report.Topics, earlier)
	if len(topics) == 0 || !req.Running || req.prior.beforeStop != nil {
		return nil
	}
	isNewDraft := !req.skipsLoad
	if isNewDraft { // an approval must not skip a group that its draft has promised to wait for
		earlier = earlier.OnlyInactive()
	}
	d := m.newDrain(topics, earlier)
	if blockers := d.checkRetention(report.LatestStart); len(blockers) > 0 {
		report.Findings = append(report.Findings, blockers...)
		return nil
	}
	report.Findings = append(report.Findings, d.waived...)
	blockers, took := d.try(ctx, "as a trial of the drain")
	if len(blockers) == 0 && isNewDraft { // the second trial begins just after a commit, so it spans a whole commit interval
		first := took
		blockers, took = d.try(ctx, "to measure the wait")
		if first < d.limit { // otherwise it has waited for a group that is now inactive
			took = max(took, first)
		}
	}
	report.Findings = append(report.Findings, blockers...)
	if len(blockers) > 0 {
		return nil
	}
	for _, topic := range topics {
		report.Findings = append(report.Findings, d.announce(topic, took))
	}
	return d.Census
}

// drainBeforeStart waits for the job's last records, unless the connector may already have run.
func (m *Migration) drainBeforeStart(ctx context.Context, plan *offsetmap.Plan) error {
	past := m.readJournal(ctx)
	if h := past.Plan(plan.Digest); h.Resumed || h.RolledBack {
		return nil
	}
	d := m.newDrain(m.topicsToDrain(plan, past), past.Sample.Readers)
	err := m.drainPlan(ctx, plan, past, d, func(offsetmap.TopicPartition) bool { return true })
	return prefixed("the connector was not started, because consumers could see keys out of order", err)
}

// tryRollbackDrain tries the drain while the connector still copies, so that neither a lagging nor an abandoned group
// prolongs the pause. It returns the groups, or nil if there is nothing to try.
func (m *Migration) tryRollbackDrain(ctx context.Context, plan *offsetmap.Plan) (none readers.Census, blockers []offsetmap.Finding) {
	past := m.readJournal(ctx)
	if isOwnPlan := m.checkPlan(plan) == nil; !isOwnPlan || !isCopying(past, plan) || len(m.topicsToDrain(plan, past)) == 0 {
		return none, nil
	}
	if past.Plan(plan.Digest).StartConflict { // the connector may be skipping records, so it must stop at once
		return none, nil
	}
	if status, err := m.Status(ctx, plan); err == nil && status.Err() != nil { // so must a faulty copy, or one beside the old job
		return none, nil
	}
	seen := (&observer{m: m, plan: plan, goal: engine.Rollback}).observeAfter(ctx, past)
	d := m.newRollbackDrain(plan, past, seen)
	blockers, _ = d.try(ctx, "as a trial of the drain")
	return d.Census, blockers
}

func (m *Migration) newRollbackDrain(plan *offsetmap.Plan, past *history.View, seen engine.Observed) *drain {
	topics := m.topicsToDrain(plan, past)
	targets := engine.TargetsOf(plan.Body.Rows)
	for tp, measured := range valueOf(seen.Measured) {
		if isLater := targets[tp.Topic] == ""; isLater { // a job with a pattern moves the keys of this topic too
			topics = append(topics, measured.TargetTopic)
		}
	}
	census := readers.Census(past.Sample.Readers).OnlyInactive() // a group may have ended since the cutover
	return m.newDrain(collect.SortedUnique(topics), census)
}

// drainAfterRollback waits for the last records of the stopped connector, unless Flink may already run. tried may be nil.
func (m *Migration) drainAfterRollback(ctx context.Context, plan *offsetmap.Plan, seen engine.Observed, tried readers.Census) error {
	past := m.readJournal(ctx)
	if past.Plan(plan.Digest).ReturnedToFlink || len(m.topicsToDrain(plan, past)) == 0 {
		return nil
	}
	written := map[offsetmap.TopicPartition]bool{}
	for _, row := range plan.Body.Rows {
		written[partitionOf(row.TargetTopic, row.Partition)] = true
	}
	for tp, measured := range valueOf(seen.Measured) { // it includes added partitions
		written[partitionOf(measured.TargetTopic, tp.Partition)] = true
	}
	d := m.newRollbackDrain(plan, past, seen)
	if tried != nil {
		d.Census = tried
	}
	err := m.drainPlan(ctx, plan, past, d, func(tp offsetmap.TopicPartition) bool { return written[tp] })
	return prefixed("the connector is STOPPED, but do not start Flink yet, because consumers could see keys out of order", err)
}

// drainPlan waits for the records of the selected target partitions, and journals that. A repeated
// call waits for the same records, although another producer may have added more.
func (m *Migration) drainPlan(ctx context.Context, plan *offsetmap.Plan, past *history.View, d *drain, selects func(offsetmap.TopicPartition) bool) error {
	topics := d.Topics
	if len(topics) == 0 {
		return nil
	}
	e := journal.Entry{Act: history.OpDrain, Phase: journal.PhaseBegin, Plan: plan.Digest}
	if past.Drain != nil && past.Drain.Plan == plan.Digest {
		if past.Drain.Phase == journal.PhaseDone {
			return nil
		}
		e.Ends = past.Drain.Ends
	}
	if e.Ends == nil && !d.skipsAll() {
		ranges, err := kafkaread.Ranges(kafkaread.WithPatience(ctx, d.limit), m.target.Admin, topics...)
		if err != nil {
			return cmp.Or(ctx.Err(), drainHalt([]offsetmap.Finding{drainUnknown(err)}))
		}
		for _, tp := range collect.KeysInOrder(ranges) {
			if selects(tp) {
				e.Ends = append(e.Ends, journal.PartitionEnd{TopicPartition: tp, End: ranges[tp].End})
			}
		}
	}
	if err := m.journal(ctx, e); err != nil {
		return err
	}
	ends := map[offsetmap.TopicPartition]int64{}
	for _, p := range e.Ends {
		ends[p.TopicPartition], _ = p.End.Value()
	}
	blockers := d.await(ctx, ends, "the last records")
	if err := ctx.Err(); err != nil {
		return m.record(ctx, e, err)
	}
	if len(blockers) > 0 {
		e.Detail = english.Few(distinct(blockers, func(f offsetmap.Finding) string { return f.Detail }))
		return m.record(ctx, e, drainHalt(blockers))
	}
	e.Accepted = d.waived
	for _, topic := range topics {
		if _, skipped := d.groups(topic); len(skipped) > 0 {
			m.log.WarnContext(ctx, "some consumers can see keys out of order", "topic", topic, "reason", strings.Join(skipped, " "))
		}
	}
	return m.record(ctx, e, nil)
}

func drainHalt(blockers []offsetmap.Finding) error {
	return hint.Next(preflight.Blocked(blockers), "{again}, "+hint.WaitOrWaive)
}

// A drain is the wait for the consumer groups of some target topics.
type drain struct {
	readers.Drain
	m      *Migration
	limit  time.Duration
	waived []offsetmap.Finding // of the last wait
}

func (m *Migration) newDrain(topics []string, earlier readers.Census) *drain {
	return &drain{
		Admin: m.target.Admin, Topics: topics, Census: earlier,
		m: m, limit: cmp.Or(m.drainLimit, usualDrainLimit),
	}
}

// The scopes of the findings that block a drain.
const (
	everyGroup   = "*"
	hiddenGroups = "hidden-groups"
	longLimit    = "limit"
	groupPrefix  = "group/"
)

func drainFinding(scope, format string, args ...any) offsetmap.Finding {
	f := blocking(checkid.BoundaryDrain, scope, format, args...)
	f.Acceptable = offsetmap.ByScope
	return f
}

func drainUnknown(cause error) offsetmap.Finding {
	return drainFinding(everyGroup, "it is unknown how far the target's consumers have read: %v", cause)
}

// waiverOf returns the waiver that covers a scope, or nil.
func (d *drain) waiverOf(scope string) *offsetmap.Acceptance {
	for _, w := range d.m.drainWaivers {
		if w.Scope == scope || w.Scope == everyGroup {
			return &w
		}
	}
	return nil
}

func (d *drain) skipsAll() bool { return d.waiverOf(everyGroup) != nil }

// checkRetention blocks a limit within which the source could delete records that are not copied yet.
func (d *drain) checkRetention(latestStart offsetmap.Fact[preflight.Deadline]) []offsetmap.Finding {
	deadline, ends := latestStart.Get()
	left := deadline.At.Sub(d.m.now())
	if !ends || left > d.limit {
		return nil
	}
	return d.applyWaivers(drainFinding(longLimit, "the drain can pause copying for %s, but the source may delete uncopied records of %s in %s",
		d.limit, cmp.Or(deadline.Scope, "a topic"), max(left, 0).Round(time.Second)))
}

// try waits for the records that the running job or connector has written so far.
func (d *drain) try(ctx context.Context, purpose string) (blockers []offsetmap.Finding, took time.Duration) {
	began := d.m.now()
	blockers = d.await(ctx, nil, "the present records, "+purpose)
	return blockers, d.m.now().Sub(began)
}

// await returns no finding as soon as the groups have committed the records below ends: see [readers.Drain.SetEnds].
// Otherwise it returns what blocks at the time limit. what names those records in the log.
func (d *drain) await(ctx context.Context, ends map[offsetmap.TopicPartition]int64, what string) []offsetmap.Finding {
	if d.skipsAll() {
		return d.applyWaivers(drainFinding(everyGroup, "no consumer group was awaited"))
	}
	if d.waiverOf(hiddenGroups) == nil {
		err := d.retry(ctx, d.m.now().Add(d.limit), func() error { return readers.CheckVisible(ctx, d.Admin) })
		if errors.Is(err, readers.ErrHidden) {
			return d.applyWaivers(drainFinding(hiddenGroups, "the target may have consumer groups that cannot be seen, because %v", err))
		} else if err != nil {
			return d.applyWaivers(drainUnknown(err))
		}
	}
	lags, err := d.awaitCommits(ctx, ends, what)
	if err != nil {
		return d.applyWaivers(drainUnknown(err))
	}
	var found []offsetmap.Finding
	for _, lag := range lags {
		found = append(found, drainFinding(groupPrefix+lag.Group, "group %s is still %s behind in topic %s after the limit of %s",
			escape.Name(lag.Group), english.Count(lag.Offsets, "offset"), lag.Topic, d.limit))
	}
	return d.applyWaivers(found...)
}

// drainPoll is the time between two reads of the groups.
const drainPoll = 250 * time.Millisecond

// retry repeats a failed read until the deadline, unless an ACL is missing.
func (d *drain) retry(ctx context.Context, deadline time.Time, read func() error) error {
	return d.m.poll(ctx, drainPoll, deadline.Sub(d.m.now()), func() (bool, error) {
		err := read()
		return err == nil || errors.Is(err, readers.ErrHidden), err
	})
}

// awaitCommits returns the lags when only waived groups have one, or at the time limit.
func (d *drain) awaitCommits(ctx context.Context, ends map[offsetmap.TopicPartition]int64, what string) (lags []readers.Lag, err error) {
	m := d.m
	if d.Client, err = kafkaread.NewClient(m.target.Options...); err != nil {
		return nil, err
	}
	defer d.Client.Close()
	deadline := m.now().Add(d.limit)
	if err := d.retry(ctx, deadline, func() error { return d.SetEnds(ctx, ends) }); err != nil {
		return nil, err
	}
	announced := false
	err = m.poll(ctx, drainPoll, deadline.Sub(m.now()), func() (_ bool, err error) {
		lags, err = d.Pending(ctx)
		awaited := collect.Without(lags, func(l readers.Lag) bool { return d.waiverOf(groupPrefix+l.Group) != nil })
		if len(awaited) > 0 && !announced {
			announced = true
			names := distinct(awaited, func(l readers.Lag) string { return l.Group })
			m.log.InfoContext(ctx, LogWait, "for", groupList(names)+" to commit "+what, "duration", d.limit, "limit", true, "name", history.OpDrain)
		}
		return err == nil && len(awaited) == 0, err
	})
	if err == nil && !m.now().Before(deadline) {
		lags = d.SkipIdle(lags)
	}
	return lags, err
}

// applyWaivers returns the findings that no waiver covers, and keeps the others for the journal.
func (d *drain) applyWaivers(found ...offsetmap.Finding) (blockers []offsetmap.Finding) {
	d.waived = nil
	for _, f := range found {
		if f.Accepted = d.waiverOf(f.Scope); f.Accepted == nil {
			blockers = append(blockers, f)
			continue
		}
		f.Severity = offsetmap.Warn
		d.waived = append(d.waived, f)
	}
	return blockers
}

// groups returns the groups of a topic that are awaited, and sentences about those that are not.
func (d *drain) groups(topic string) (awaited, skipped []string) {
	waives := func(scope, who string) bool {
		w := d.waiverOf(scope)
		if w != nil {
			skipped = append(skipped, fmt.Sprintf("A waiver by %s skips %s.", escape.Name(w.By), who))
		}
		return w != nil
	}
	if waives(everyGroup, "every group") {
		return nil, skipped
	}
	waives(hiddenGroups, "the groups that ACLs hide")
	active, inactive := d.Census.Groups(topic)
	for _, name := range active {
		if !waives(groupPrefix+name, "group "+escape.Name(name)) {
			awaited = append(awaited, name)
		}
	}
	if len(inactive) > 0 {
		skipped = append(skipped, fmt.Sprintf("The drain skips %s, which %s no members, no commit within the limit, and over an hour of unread records.",
			groupList(inactive), english.Agree(len(inactive), "has", "have")))
	}
	return awaited, skipped
}

// announce tells the approver about the drain of a topic. The scope has no figure, so another wait needs no new approval.
func (d *drain) announce(topic string, took time.Duration) offsetmap.Finding {
	awaited, skipped := d.groups(topic)
	wait := "Topic " + topic + " has no consumer group to wait for. A consumer that commits no offsets cannot be seen."
	if len(awaited) > 0 {
		wait = fmt.Sprintf("After the stop, copying pauses until %s %s committed the last records of %s. The expected wait is %s, and the limit is %s.",
			groupList(awaited), english.Agree(len(awaited), "has", "have"), topic, max(took.Round(time.Second), time.Second), d.limit)
	}
	f := blocking(checkid.BoundaryDrain, topic, "%s", strings.Join(append([]string{wait}, skipped...), " "))
	f.Severity = offsetmap.Warn
	return f
}

func groupList(names []string) string {
	return english.Agree(len(names), "group ", "groups ") + english.Join(escape.Names(names))
}
