package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// AcceptanceListKind is the kind of an AcceptanceList file.
const AcceptanceListKind = "AcceptanceList"

// An AcceptanceList is the sign-off checklist of a migration. Each criterion is verified,
// attested by the operator, or not proven.
type AcceptanceList struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	CreatedAt  offsetmap.Time `json:"createdAt"`
	Plan       string         `json:"plan"` // digest
	Connector  string         `json:"connector"`
	// Complete is true if every criterion is verified or attested.
	Complete bool        `json:"complete"`
	Points   []Criterion `json:"points"` // in the order in which a migration satisfies them
	// OtherWriterRecords counts the target records that an unknown producer wrote since the start.
	OtherWriterRecords int64 `json:"otherWriterRecords,omitempty"`
}

// A Criterion is one item of an [AcceptanceList]. JSON calls the criteria "points".
type Criterion struct {
	ID    AcceptanceID   `json:"id"`
	Title string         `json:"title"` // what the criterion requires
	State CriterionState `json:"state"`
	// Evidence lists the observations that support the criterion.
	Evidence []string `json:"evidence"`
	// Open lists why the criterion is not verified. It is empty if State is Verified.
	Open []string `json:"open"`
	// Attested is the operator's attestation for the open items. It is nil if there is none,
	// or if an observation contradicts it.
	Attested *offsetmap.Attestation[string] `json:"attested"`
	// Next says what to do if State is NotProven. Its commands contain placeholders, which
	// [preflight.Names] fills in.
	Next string `json:"next,omitempty"`
}

// CriterionState is the result of a [Criterion].
type CriterionState string

// These are the states of a criterion. JSON spells Verified as "shown".
const (
	Verified  CriterionState = "shown"      // confirmed by observation
	Attested  CriterionState = "attested"   // the operator attests what could not be observed
	NotProven CriterionState = "not-proven" // neither verified nor attested
)

// An AcceptanceID identifies a [Criterion].
type AcceptanceID string

// These are the IDs of the criteria.
const (
	AcceptImported          AcceptanceID = "imported"
	AcceptFirstRecord       AcceptanceID = "first-record"
	AcceptNothingMissing    AcceptanceID = "nothing-missing"
	AcceptRunning           AcceptanceID = "running"
	AcceptOneWriter         AcceptanceID = "one-writer"
	AcceptImage             AcceptanceID = "image"
	AcceptRestart           AcceptanceID = "restart"
	AcceptNoCompanions      AcceptanceID = "no-companions"
	AcceptNoSynchronisation AcceptanceID = "no-synchronisation"
	AcceptAsBefore          AcceptanceID = "as-before"
)

// Attestable reports whether the operator can attest the criterion, because it cannot always
// be fully observed. Criteria that can always be observed, such as missing records and the
// connector's state, cannot be attested.
func (id AcceptanceID) Attestable() bool {
	return slices.Contains([]AcceptanceID{AcceptFirstRecord, AcceptOneWriter, AcceptImage, AcceptRestart, AcceptNoSynchronisation, AcceptAsBefore}, id)
}

// An AcceptanceRequest holds the inputs of an [AcceptanceList] that do not come from the
// clusters, the worker or the journal.
type AcceptanceRequest struct {
	// Proof is the plan's latest proof. Without it, no criterion about records is verified.
	Proof *Proof
	// AfterRestart is the proof from [Migration.AfterRestart]. By default, Proof is used if
	// it covers a restart.
	AfterRestart *Proof
	// Attested has the operator's attestations. An attestation for a criterion that is not
	// [AcceptanceID.Attestable] is an error.
	Attested map[AcceptanceID]offsetmap.Attestation[string]
	// Between is the time between the two samples of the running connector.
	// By default, ten seconds. Just after a proof, the second sample also waits up to 70 seconds
	// until Connect has stored the offsets of the copied records.
	Between time.Duration
}

const (
	defaultSampleInterval = 10 * time.Second
	// flushWithin is the default of offset.flush.interval.ms, with time for the flush itself.
	flushWithin = 70 * time.Second
)

// AcceptanceList evaluates the sign-off criteria of a started migration. It first compares the records that are
// not verified yet, and saves only that progress. Any problem of [Migration.Status] keeps a criterion open.
// It compares topic configs, ACLs and group offsets with the values that
// [Migration.Start] recorded, and names any changes. There is no sign-off once a recreated topic was repaired.
//
// If a criterion is not proven, AcceptanceList returns the list together with an error that
// wraps [ErrNotProven], and also [ErrDisrupted] if the job runs again or the connector was deleted,
// stopped or paused. The error wraps [ErrDrift] if the plan was rolled back.
func (m *Migration) AcceptanceList(ctx context.Context, plan *offsetmap.Plan, r AcceptanceRequest) (*AcceptanceList, error) {
	return observedStep(ctx, m, "accept", plan, func(ctx context.Context) (_ *AcceptanceList, err error) {
		defer addPrefix(&err, "acceptance list")
		if err := m.checkPlan(plan); err != nil {
			return nil, err
		}
		if err := r.check(plan); err != nil {
			return nil, err
		}
		m.catchUp(ctx, plan)
		past := m.readJournal(ctx)
		if past.Err != nil {
			return nil, prefixed("the journal could not be read", past.Err)
		}
		if u := past.Plan(plan.Digest).Undone; u != nil {
			return nil, fmt.Errorf("%w: plan %s was rolled back (%s, %s): there is nothing to accept", ErrDrift, plan.Digest, u.Act, offsetmap.At(u.At))
		}
		seen := m.readAcceptanceFacts(ctx, plan, r, past)
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		list := &AcceptanceList{
			APIVersion: offsetmap.APIVersion, Kind: AcceptanceListKind, CreatedAt: offsetmap.At(m.now()),
			Plan: plan.Digest, Connector: plan.Body.Connector.Name, Complete: true,
		}
		list.OtherWriterRecords, _ = seen.otherWriters()
		var open []string
		for _, p := range criteria() {
			point := p.evaluate(seen, r)
			list.Points = append(list.Points, point)
			if point.State == NotProven {
				list.Complete = false
				open = append(open, fmt.Sprintf("\n  %s: %s", point.ID, strings.Join(point.Open, "; ")))
			}
		}
		if list.Complete {
			return list, nil
		}
		err = errors.Join(fmt.Errorf("%w:%s", ErrNotProven, strings.Join(open, "")), seen.disruptions().Err())
		if len(seen.problems()) > 0 {
			err = hint.Next(err, "%s, %s", hint.Step(seen.next.Command), seen.next.Why)
		} else if next, found := seen.stepAfterRepair(); found {
			err = hint.Next(err, "%s: %s", hint.Step(next.Command), next.Why)
		}
		return list, err
	})
}

// check validates the request against the plan.
func (r AcceptanceRequest) check(plan *offsetmap.Plan) error {
	for _, p := range []*Proof{r.Proof, r.AfterRestart} {
		if p == nil {
			continue
		}
		if err := checkMadeFor(plan, "the proof", p.Plan, p.Connector); err != nil {
			return err
		}
	}
	if r.AfterRestart != nil && r.AfterRestart.Restart == nil {
		return errors.New("the proof given as the restart proof does not cover a restart")
	}
	for id, a := range r.Attested {
		switch {
		case !slices.Contains(AcceptanceIDs(), id):
			return fmt.Errorf("there is no criterion %q to attest", id)
		case !id.Attestable():
			return fmt.Errorf("criterion %s cannot be attested: it must be verified by observation", id)
		}
		if err := a.Check(); err != nil {
			return fmt.Errorf("criterion %s: %w", id, err)
		}
		if strings.TrimSpace(a.Value) == "" || !utf8.ValidString(a.Value) {
			return fmt.Errorf("criterion %s: the value %q is blank or is not valid UTF-8", id, a.Value)
		}
	}
	return nil
}

// Encode returns the list as JSON, in the format of an acceptance list file.
func (l *AcceptanceList) Encode() ([]byte, error) { return jsonfile.Encode(l) }

// acceptanceFacts holds the observations for an acceptance list.
type acceptanceFacts struct {
	plan    *offsetmap.Plan
	proof   *Proof
	restart *Proof // after a restart
	past    *history.Plan

	// verified is the comparison of what was unverified, and verdict is the status afterwards, with its next step.
	verified offsetmap.Fact[*verify.Result]
	verdict  *judge.Status // nil if it is not known
	next     NextStep
	// noSignOff says why a repaired copy has no proof of the plan, and can get none. It is empty if a sign-off is possible.
	noSignOff string

	// first and later are the two samples of the connector, and between is the time between them.
	first, later   connectorSample
	sampleInterval time.Duration
	connector      offsetmap.Fact[connectrest.ConnectorInfo]
	drift          []string // the keys in which its config differs from the approved one
	others         offsetmap.Fact[connectrest.ConnectorList]
	current        baselineValues
	source         offsetmap.Fact[map[string][]int32] // partitions of the source's topics
	target         offsetmap.Fact[map[string][]int32] // of the target's
}

// connectorSample is one sample of the connector.
type connectorSample struct {
	status offsetmap.Fact[connectrest.Status]
	stored offsetmap.Fact[history.Offsets]
}

// readAcceptanceFacts reads everything that the criteria need. It never fails: a fact that
// cannot be read is unknown.
func (m *Migration) readAcceptanceFacts(ctx context.Context, plan *offsetmap.Plan, r AcceptanceRequest, past *history.View) acceptanceFacts {
	f := acceptanceFacts{
		plan: plan, past: past.Plan(plan.Digest), sampleInterval: cmp.Or(max(r.Between, 0), defaultSampleInterval),
		proof: r.Proof.WithJournal(plan, past.Entries), restart: r.AfterRestart.WithJournal(plan, past.Entries),
	}
	if f.restart == nil && f.proof != nil && f.proof.Restart != nil {
		f.restart = f.proof
	}
	f.first = m.sampleConnector(ctx, plan)
	sampledAt := m.now()
	f.connector = factOf(m.connectorInfo(ctx))
	f.others = factOf(m.connect.ListConnectors(ctx, connectrest.ExpandInfo)) // expanding the status would omit connectors that have none
	f.current = m.readBaselineValues(ctx, plan)
	f.source = partitionsOf(ctx, m.source.Admin, plan.Body.Source.ID, topicsOf(plan))
	f.target = partitionsOf(ctx, m.target.Admin, plan.Body.Target.ID, targetTopics(plan))
	if rest := f.sampleInterval - m.now().Sub(sampledAt); rest > 0 {
		// Omit the connector attribute, which would mean that the connector is STOPPED.
		m.log.InfoContext(ctx, LogWait, "for", "a second sample of the running connector", "duration", rest)
		if err := m.sleep(ctx, rest); err != nil {
			return f // the caller has canceled
		}
	}
	m.awaitFlush(ctx, f)
	f.later = m.sampleConnector(ctx, plan)
	f.verified = factOf(m.verifyForAcceptance(ctx, past, &f))
	if f.verdict != nil {
		f.drift, f.next = f.verdict.Drift, m.statusOf(f.verdict, plan).Next
		f.noSignOff = whyObsolete(plan, f.past, f.verdict.Record)
	}
	if f.isRepaired() && len(m.lostTopics(ctx, plan, nil)) > 0 {
		f.noSignOff = "the source has deleted or recreated one of its topics"
	}
	return f
}

// verifyForAcceptance compares what is unverified, and sets the verdict. It does not wait for a copy that has a problem.
func (m *Migration) verifyForAcceptance(ctx context.Context, past *history.View, f *acceptanceFacts) (_ *verify.Result, err error) {
	c, done := m.inService(f.plan, past)
	defer done()
	if f.verdict, err = m.ask(ctx, past, c, judge.Read); err != nil {
		return nil, err
	}
	var o verify.Options
	if f.verdict.Stage != stage.Failed || f.verdict.Problems[0].Kind == judge.Unexplained {
		o.Patient, o.Within = true, 2*f.sampleInterval
	}
	v, err := verify.Run(ctx, c, o)
	if err != nil {
		return nil, err
	}
	f.verdict, err = judge.Read(ctx, c)
	return v, err
}

func (f acceptanceFacts) problems() judge.Problems {
	if f.verdict == nil {
		return nil
	}
	return f.verdict.Problems
}

// isRepaired reports whether the plan's proof has failed, and the copy is proven now.
func (f acceptanceFacts) isRepaired() bool {
	_, isCompared := f.verified.Get()
	return f.proof != nil && isFault(f.proof.outcomeErr()) && isCompared && f.verdict.Stage == stage.Proven
}

// stepAfterRepair returns the next step if a repair has outdated the proof.
func (f acceptanceFacts) stepAfterRepair() (_ NextStep, found bool) {
	switch {
	case f.noSignOff != "":
		return NextStep{[]string{"status"}, "the cutover cannot be signed off, because " + f.noSignOff + "; only the status has a verdict on the repaired copy"}, true
	case f.isRepaired():
		const why = "the copy has been repaired and needs no rollback, but the acceptance needs a proof from after the repair, so do not give it the old proof again"
		return NextStep{[]string{"watch", "--until", "caught-up"}, why}, true
	default:
		return NextStep{}, false
	}
}

func (f acceptanceFacts) disruptions() Disruptions { return disruptionsOf(f.problems()) }

// awaitFlush waits until a running connector has stored an offset for each partition in which a recent
// proof found a copy.
func (m *Migration) awaitFlush(ctx context.Context, f acceptanceFacts) {
	if f.proof == nil || !f.proof.ShowsEveryRecord() {
		return
	}
	left := min(flushWithin, flushWithin-m.now().Sub(f.proof.CreatedAt.Time))
	for sample, logged := f.first, false; left > 0; left -= time.Second {
		status := valueOf(sample.status)
		stored, known := sample.stored.Get()
		if !allRunning(status) || !known || notFlushed(f.plan, f.proof, stored).N == 0 {
			return
		}
		if !logged {
			m.log.InfoContext(ctx, LogWait, "for", "Connect's next offset flush", "duration", left, "limit", true)
		}
		logged = true
		if m.sleep(ctx, time.Second) != nil {
			return
		}
		sample = m.sampleConnector(ctx, f.plan)
	}
}

func (m *Migration) sampleConnector(ctx context.Context, plan *offsetmap.Plan) connectorSample {
	return connectorSample{
		status: factOf(m.connectorStatus(ctx)),
		stored: factOf(m.awaitPlannedOffsets(ctx, plan)),
	}
}

// awaitPlannedOffsets returns the connector's offsets. A worker's first response may be incomplete,
// so it retries until every offset is at least the planned one. After a timeout it returns
// the last response.
func (m *Migration) awaitPlannedOffsets(ctx context.Context, plan *offsetmap.Plan) (history.Offsets, error) {
	var last history.Offsets
	_, err := m.connect.AwaitOffsets(ctx, m.connector, func(all []connectrest.Offset) error {
		stored, err := mirrorOffsets(plan.Body.Connector.SourceAlias, all)
		if err != nil {
			return err
		}
		last = stored.Offsets
		for _, r := range plan.Body.Rows {
			if isBelowPlanned(last[r.TopicPartition], r.Write.Result()) {
				return fmt.Errorf("%s is not as planned", r.TopicPartition)
			}
		}
		return nil
	}, min(storedOffsetsTimeout, m.readBack))
	if last != nil {
		return last, nil
	}
	return nil, err
}

// isBelowPlanned reports whether the stored offset is lower than the planned one. If the plan cleared
// the offset, any value is valid.
func isBelowPlanned(stored, planned offsetmap.SourceOffset) bool { return stored.Compare(planned) < 0 }

// partitionsOf reads which partitions each topic of a cluster has.
func partitionsOf(ctx context.Context, admin Admin, cluster string, topics []string) offsetmap.Fact[map[string][]int32] {
	all, err := kafkaread.Topics(ctx, admin, topics...)
	if err == nil && all.ClusterID != cluster {
		err = fmt.Errorf("the brokers belong to cluster %s, but the plan is for %s", all.ClusterID, cluster)
	}
	out := make(map[string][]int32, len(topics))
	for _, name := range topics {
		t := all.Topics[name]
		if err == nil && t.Err != nil {
			err = fmt.Errorf("topic %s: %w", name, t.Err)
		}
		out[name] = t.Partitions
	}
	return factOf(out, err)
}
