package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Started is the result of [Migration.Start] and [Migration.ResumeWave].
type Started struct {
	Digest string `json:"digest"`
	Tasks  int    `json:"tasks"`
	// Doubts are sorted start/overtaken warnings. Each is about an offset that is already
	// above the plan's, where it is unknown whether MirrorMaker 2 really copied that far.
	// [Migration.Watch] resolves them.
	Doubts []offsetmap.Finding `json:"doubts"`
}

// Start resumes the connector, after the wait of [WithDrain]. Immediately before the resume, it checks that:
//
//   - the log ranges, topic IDs, partitions, stored offsets, config and tasks match the plan;
//   - the target has no open transactions, except those that the plan waives;
//   - the offsets of the plan's consumer group have not changed;
//   - with [WithFlink], the job is not running and ended as the plan records.
//
// Start then records the target's end offsets in the journal, once for each plan. It
// returns when the connector and its tasks are RUNNING with the plan's config, and the
// offsets are the plan's or have advanced by copying. A successful start is not a proof:
// call [Migration.Watch] next.
//
// The error wraps [ErrApproval] if approval is not for this plan, and [ErrNoProgress] if
// a task has failed or does not start. A failed check is a [*RefusedError].
// If the offsets or config changed between the final check and the resume, the refusal
// is start/overtaken and wraps [ErrDrift]. The connector is running in that case: roll back.
// The error is an [*offsetmap.BlockedError] if a cutover made the plan despite a blocking finding:
// see [offsetmap.Finding.SinceDraft].
func (m *Migration) Start(ctx context.Context, plan *offsetmap.Plan, approval Approval) (*Started, error) {
	return m.start(ctx, goalInput{plan: plan}, approval)
}

func (m *Migration) start(ctx context.Context, in goalInput, approval Approval) (*Started, error) {
	return lockedStep(ctx, m, "start", in.plan, func(ctx context.Context) (*Started, error) {
		if err := approval.check(in.plan); err != nil {
			return nil, prefixed("start", err)
		}
		if err := m.validate(engine.Start, in); err != nil {
			return nil, err
		}
		tolerated := checkNothingTolerated(in.plan.Body)
		if tolerated != nil && in.approvedDraft == "" && !m.readJournal(ctx).Plan(in.plan.Digest).Resumed {
			return nil, hint.Next(prefixed("start: only the cutover with the approval of its draft can start this plan", tolerated), "{run:status}")
		}
		if err := m.drainBeforeStart(ctx, in.plan); err != nil {
			return nil, err
		}
		in.approvedBy = approval.By
		r, err := m.reachGoal(ctx, engine.Start, in)
		if err != nil {
			return nil, err
		}
		return m.confirmRunning(ctx, resumeCheck{goal: engine.Start, plan: in.plan, sentByThisCall: r.did(engine.Resume)})
	})
}

// confirmRunning waits until the connector is running, and checks the offsets that it resumed from.
func (m *Migration) confirmRunning(ctx context.Context, r resumeCheck) (*Started, error) {
	if err := m.awaitResumed(ctx); err != nil {
		return nil, inOperation(r.goal, err)
	}
	// A connector whose tasks do not start enters service too, so that an update can correct or restart it.
	status, notRunning := m.awaitRunning(ctx)
	if state := status.Connector.State; notRunning != nil {
		isResumed := state == connectrest.StateRunning || state == connectrest.StateFailed
		if !isResumed || !errors.Is(notRunning, ErrNoProgress) {
			return nil, inOperation(r.goal, notRunning)
		}
	}
	doubts, err := m.checkAfterResume(ctx, r)
	if err != nil {
		return nil, err
	}
	if err := m.recordResumeArrived(ctx, r.plan); err != nil {
		return nil, err
	}
	m.enterService(ctx, r.plan)
	if notRunning != nil {
		return nil, inOperation(r.goal, notRunning)
	}
	return &Started{Digest: r.plan.Digest, Tasks: len(status.Tasks), Doubts: collect.NonNil(doubts)}, nil
}

// recordResumeArrived completes the journal's last resume of a running connector, if a kill or a lost response has left it without a result.
func (m *Migration) recordResumeArrived(ctx context.Context, plan *offsetmap.Plan) error {
	last := m.readJournal(ctx).LastResume
	if last == nil || last.Plan != plan.Digest {
		return nil
	}
	e := journal.Entry{Act: journal.OpResume, Plan: plan.Digest, Approved: last.Approved, Accepted: last.Accepted, Detail: "the connector was found running"}
	switch last.Phase {
	case journal.PhaseBegin:
		return m.journalEnd(ctx, outcomeOf(e, nil))
	case journal.PhaseUnknown: // that entry stays, because a retry of its request may still arrive
		return m.perform(ctx, e, func(context.Context) error { return nil })
	default:
		return nil
	}
}

func allRunning(s connectrest.Status) bool {
	for _, t := range s.Tasks {
		if t.State != connectrest.StateRunning {
			return false
		}
	}
	return s.Connector.State == connectrest.StateRunning && len(s.Tasks) > 0
}

// failure describes what has FAILED, or returns "".
func (m *Migration) failure(ctx context.Context, s connectrest.Status) string {
	if service.FailureOf(s, nil) == "" {
		return ""
	}
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return "the connector or a task FAILED; the stack trace is hidden, because the connector config is needed to redact secrets and could not be read"
	}
	return service.FailureOf(s, info.Config)
}

const (
	// staleFor limits how long a worker may still return an offset from before the write
	// (see connectrest.Client.AwaitOffsets).
	staleFor = 10 * time.Second
	// firstCopied is how many offsets from C onward are checked, to confirm that the
	// connector started at C.
	firstCopied = 5
	// copiedReadTimeout limits how long those records are read.
	copiedReadTimeout = time.Minute
)

// resumeCheck describes the expected state of a connector, for the check after the resume.
type resumeCheck struct {
	goal engine.Goal // Start or Continue
	plan *offsetmap.Plan
	from history.Offsets // Connect's offsets at the final check; nil means the plan's offsets
	// sentByThisCall is true if this call sent the resume request, and not an earlier call. Any
	// difference then arose after the final check, and not while the connector was running.
	sentByThisCall bool
}

// evaluate evaluates Connect's offsets after the resume.
func (r resumeCheck) evaluate(stored engine.Stored) (found []offsetmap.Finding, ahead history.Offsets) {
	if r.from == nil {
		return engine.CheckSinceResume(r.plan, stored)
	}
	return engine.CheckSinceWaveResume(r.plan, r.from, stored)
}

// heldOffsets returns the offsets that Connect had at the final check, except those that the plan has written.
func (r resumeCheck) heldOffsets() history.Offsets {
	if r.from != nil {
		return r.from
	}
	held := offsetmap.EarlierOffsets(r.plan.Body.Earlier)
	maps.DeleteFunc(held, func(_ offsetmap.TopicPartition, at offsetmap.SourceOffset) bool { return at.IsNone() })
	return held
}

// startOffsets returns the next offset to read of each partition that had one. Added partitions
// and partitions without an offset start at 0.
func (r resumeCheck) startOffsets() history.Ends {
	out := history.Ends{}
	for tp, at := range r.heldOffsets() {
		out[tp] = at.Next()
	}
	if r.from == nil {
		for _, row := range r.plan.Body.Rows {
			out[row.TopicPartition] = row.Next
		}
	}
	return out
}

// earlierTopicOffsets summarizes the offsets, at the final check, of the earlier waves' topics that
// differed after the resume. A finding without a partition selects all topics. After the
// plan's rollback, those topics can resume only if these offsets are restored.
func (r resumeCheck) earlierTopicOffsets(found []offsetmap.Finding) map[string]string {
	topics := map[string]bool{}
	for earlier := range engine.EarlierResumePoints(r.plan).Topics {
		for _, f := range found {
			if topic, _, partition := strings.CutLast(f.Scope, "-"); !partition || topic == earlier {
				topics[earlier] = true
			}
		}
	}
	return topicOffsets(topics, r.heldOffsets())
}

// checkAfterResume checks offsets and config again after the resume. Connect has no
// lock, so another process with another journal may have written in between. In that case
// the error is a *RefusedError, and the journal records it. Doubts are inconclusive checks.
func (m *Migration) checkAfterResume(ctx context.Context, r resumeCheck) (doubts []offsetmap.Finding, err error) {
	var ahead history.Offsets
	config, found, err := m.configSinceResume(ctx, r)
	if err != nil {
		return nil, r.unconfirmed(ctx, err)
	}
	other := len(found)
	_, err = m.connect.AwaitOffsets(ctx, m.connector, func(all []connectrest.Offset) error {
		stored, err := mirrorOffsets(r.plan.Body.Connector.SourceAlias, all)
		if err != nil {
			return err
		}
		var offsets []offsetmap.Finding
		offsets, ahead = r.evaluate(stored)
		found = append(found[:other:other], offsets...)
		if len(offsets) > 0 {
			return fmt.Errorf("%s changed", english.Phrase(len(offsets), "offset has", "offsets have"))
		}
		return nil
	}, min(m.readBack, staleFor))
	switch {
	case len(found) == 0 && err != nil:
		return nil, r.unconfirmed(ctx, err)
	case len(ahead) > 0:
		var written []offsetmap.Finding
		written, doubts = m.checkForeignWrites(ctx, r, config, ahead)
		found = append(found, written...)
	}
	if len(found) == 0 {
		return doubts, ctx.Err()
	}
	slices.SortStableFunc(found, offsetmap.Finding.Compare)
	var texts []string
	for _, f := range found[:min(len(found), 20)] {
		texts = append(texts, strings.TrimSpace(f.Scope+" "+f.Detail))
	}
	refusal := r.refusal(ErrDrift, found...)
	if !slices.ContainsFunc(found, func(f offsetmap.Finding) bool { return f.Check == checkid.StartOvertaken }) {
		return nil, refusal
	}
	noted := m.journalEnd(ctx, journal.Entry{Act: journal.OpConflict, Phase: journal.PhaseDone, Plan: r.plan.Digest, Stood: r.earlierTopicOffsets(found), Detail: strings.Join(texts, "\n")})
	return nil, errors.Join(refusal, noted)
}

// refusal returns the error for findings after the resume.
func (r resumeCheck) refusal(kind error, found ...offsetmap.Finding) error {
	return &RefusedError{Act: string(r.goal), Findings: found, Before: []string{string(engine.Resume)}, kind: kind}
}

// unconfirmed returns the error for a check after the resume that could not run.
func (r resumeCheck) unconfirmed(ctx context.Context, cause error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return r.refusal(ErrNotKnown, undecidedWrite("",
		"the connector is running, but it could not be confirmed that it resumed with the offsets and config of the final check: %v", cause))
}

// configSinceResume compares the config with the plan's. If an earlier call sent the
// resume request, the config may have been changed while the connector was running. Such
// a difference blocks only for as long as it lasts.
func (m *Migration) configSinceResume(ctx context.Context, r resumeCheck) (connectrest.Config, []offsetmap.Finding, error) {
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return nil, nil, err
	}
	digest, err := m.configDigest(info.Config)
	approved := m.readJournal(ctx).Plan(r.plan.Digest).ConfigOf(r.plan)
	if err != nil || digest == approved {
		return info.Config, nil, err
	}
	detail := fmt.Sprintf("the connector is running with config digest %s, but the plan has %s", digest, approved)
	if r.sentByThisCall {
		return info.Config, []offsetmap.Finding{engine.StartConflict(r.goal, "", detail)}, nil
	}
	return info.Config, []offsetmap.Finding{blocking(checkid.ConnectorConfig, "", "%s", detail)}, nil
}

// checkForeignWrites distinguishes offsets that another process wrote from offsets that MirrorMaker 2
// committed. MirrorMaker 2 commits only acknowledged records, so the target must have the
// records from C up to such an offset.
func (m *Migration) checkForeignWrites(
	ctx context.Context, r resumeCheck, config connectrest.Config, ahead history.Offsets,
) (found, doubts []offsetmap.Finding) {
	ctx, cancel := context.WithTimeout(ctx, copiedReadTimeout)
	defer cancel()
	// A partition leaves ahead as soon as it has a finding or a doubt.
	conflict := func(tp offsetmap.TopicPartition, why string) {
		found = append(found, engine.StartConflict(r.goal, tp.String(), fmt.Sprintf("Connect stores offset %s, but %s", ahead[tp], why)))
		delete(ahead, tp)
	}
	doubt := func(tp offsetmap.TopicPartition, why string) {
		doubts = append(doubts, undecidedWrite(tp.String(),
			"Connect already stores offset %s; it is unknown whether MirrorMaker 2 copied that far or another process wrote the offset: %s", ahead[tp], why))
		delete(ahead, tp)
	}
	request, err := m.copiedRequest(ctx, r, config)
	for _, tp := range collect.KeysInOrder(ahead) {
		if end := request.Ranges[tp].End; !end.IsNone() && ahead[tp].Next().Compare(end) > 0 {
			conflict(tp, "the source end offset is "+end.String())
		} else if err == nil && request.TargetTopic(tp.Topic) == "" {
			doubt(tp, "the name of the target topic is unknown")
		}
	}
	if m.delivery == nil {
		err = cmp.Or(err, errors.New("no delivery reader is configured"))
	}
	// Search for the first records after the resume, and then for the last ones before the stored offset.
	for _, onlyFirst := range []bool{true, false} {
		if err != nil || len(ahead) == 0 {
			break
		}
		request.Positions = nil
		for _, tp := range collect.KeysInOrder(ahead) {
			upTo := ahead[tp].Next()
			from, _ := request.From[tp].Value()
			if early, _ := offsetmap.Next(from + firstCopied); onlyFirst && early.Compare(upTo) < 0 {
				upTo = early
			}
			request.Positions = append(request.Positions, offsetmap.Position{TopicPartition: tp, Next: upTo})
		}
		var deliveries map[offsetmap.TopicPartition]preflight.Delivery
		if deliveries, err = m.delivery.Deliveries(ctx, request); err != nil {
			break
		}
		for _, p := range request.Positions {
			switch d := deliveries[p.TopicPartition]; d.Outcome {
			case preflight.Delivered, preflight.NothingBefore:
			case preflight.NotDelivered:
				conflict(p.TopicPartition, fmt.Sprintf("of the %d records before offset %s, %d are missing on the target", d.Looked, p.Next, d.Missing))
			default:
				doubt(p.TopicPartition, d.Reason)
			}
		}
	}
	if err != nil {
		for _, tp := range collect.KeysInOrder(ahead) {
			doubt(tp, err.Error())
		}
	}
	return found, doubts
}

// copiedRequest builds a request for the records that the connector copied since the
// resume. Earlier records came from another producer and may have another format.
func (m *Migration) copiedRequest(ctx context.Context, r resumeCheck, config connectrest.Config) (preflight.DeliveryRequest, error) {
	targets := engine.TargetsOf(r.plan.Body.Rows)
	for topic := range engine.WaveTopics(r.plan) {
		if name, err := preflight.TargetTopic(config, topic); err == nil && targets[topic] == "" {
			targets[topic] = name
		}
	}
	seen := m.readState(ctx, &observer{m: m, plan: r.plan, goal: r.goal})
	measured, ok := engine.MeasuredWaves(r.plan, seen).Get()
	if !ok {
		return preflight.DeliveryRequest{}, errors.New("the source's offsets could not be read")
	}
	request := m.deliveryRequest(ctx, targets, r.plan.Body.Isolation)
	request.From = r.startOffsets()
	request.Running = true // the connector has copied the later records too, and they may be millions
	request.Ranges = map[offsetmap.TopicPartition]offsetmap.Range{}
	for tp, p := range measured {
		request.Ranges[tp] = p.Range
	}
	return request, nil
}

// deliveryRequest returns a request, without positions, for the topics with the given target names.
func (m *Migration) deliveryRequest(ctx context.Context, targets map[string]string, isolation offsetmap.Isolation) preflight.DeliveryRequest {
	return preflight.DeliveryRequest{
		Isolation:            isolation,
		TargetTopic:          func(topic string) string { return targets[topic] },
		SourceMayBeCompacted: compacted(ctx, m.source.Admin, maps.Keys(targets)),
		MayBeCompacted:       compacted(ctx, m.target.Admin, maps.Values(targets)),
	}
}

// compacted returns a function that reports whether a topic may be compacted.
func compacted(ctx context.Context, admin Admin, topics iter.Seq[string]) func(string) bool {
	keeps := map[string]bool{}
	described, _ := admin.DescribeTopicConfigs(ctx, slices.Compact(slices.Sorted(topics))...) // an undescribed topic may be compacted
	for _, d := range described {
		i := slices.IndexFunc(d.Configs, func(c kadm.Config) bool { return c.Key == "cleanup.policy" })
		keeps[d.Name] = d.Err == nil && i >= 0 && !strings.Contains(d.Configs[i].MaybeValue(), "compact")
	}
	return func(topic string) bool { return !keeps[topic] }
}

// undecidedWrite returns a warning that it is unknown whether another process has written an offset.
func undecidedWrite(scope, format string, args ...any) offsetmap.Finding {
	f := unchecked(checkid.StartOvertaken, scope, format, args...)
	f.Severity = offsetmap.Warn
	return f
}
