package migration

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service/update"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An Update is the difference between a connector and what it should be.
type Update struct {
	State UpdateState `json:"state"`
	// Digest identifies the update for an [Approval]. It covers both configs without their secrets, the keys that
	// change, the actions and the rewinds. If nothing differs, it is the digest of the last update, or "none".
	Digest string `json:"digest"`
	// Actions lists the changes of the connector's state: "adopt", "cancel-rollback", "create", "stop", "delete", "start" and "restart".
	Actions []string       `json:"actions,omitempty"`
	Changes []ConfigChange `json:"changes,omitempty"` // sorted by key
	// Drift lists the keys that were changed on the connector without an approval. The update restores
	// those that are in Changes, and approves the others.
	Drift []string `json:"drift,omitempty"`
	// Added lists the new source topics, which are copied from their first record, or from [Service.Start] in a new copy.
	Added []string `json:"added,omitempty"`
	// Start is [Service.Start] if the update begins a new copy.
	Start string `json:"start,omitempty"`
	// Removed lists the topics that are no longer copied. Resumed lists those that continue where an update or a rollback has ended their copy.
	Removed []string `json:"removed,omitempty"`
	Resumed []string `json:"resumed,omitempty"`
	// Rewinds lists the partitions that a repair copies again.
	Rewinds []Rewind `json:"rewinds,omitempty"`
	// Notes has the other consequences that the approver must know, such as records that stay uncopied.
	Notes []string `json:"notes,omitempty"`
	// Copied is true if records reached the target after the update. It is false if the source was idle.
	Copied bool `json:"copied"`
	// Idle is true if the tasks run, and no record was waiting to show that they copy.
	Idle bool `json:"idle,omitempty"`
	// Proof is the comparison after a repair, or the last one of a copy that has ended.
	Proof *Proof `json:"proof,omitempty"`
}

// An UpdateState says how far an [Update] has come.
type UpdateState string

// These are the states of an update.
const (
	UpdateNotCopying UpdateState = "not-copying" // the connector is not started, is rolled back, or is stopped for a wave
	UpdateUnchanged  UpdateState = "unchanged"   // the connector is what it should be, and that is approved
	UpdatePending    UpdateState = "pending"     // there is a difference, or an interrupted update
	UpdateApplied    UpdateState = "applied"
)

// A ConfigChange is one changed setting. Secrets are redacted, and a setting that is not set is empty.
type ConfigChange struct {
	Key string `json:"key"`
	Old string `json:"old"`
	New string `json:"new"`
}

// A Rewind makes the connector copy a partition again.
type Rewind struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// Next is the offset from which the partition is copied again.
	Next offsetmap.NextOffset `json:"next"`
	// Duplicates counts the records from there on that the target has already. It grows while the connector runs.
	Duplicates int64 `json:"duplicates"`
	// Lost counts the offsets before Next that the target may lack, and that the source no longer has.
	Lost   int64  `json:"lost"`
	Reason string `json:"reason"`
	// Skipped counts the records before Next that are not copied, because a waiver names each. [Update.Notes] lists them.
	Skipped int64 `json:"skipped,omitempty"`
}

// UpdateOptions configure [Migration.UpdateWith]. The zero value is a dry run.
type UpdateOptions struct {
	// Approval has the digest of a dry run with the same options.
	Approval Approval
	// Unattended applies the difference without a digest, because a review of the files is the approval. It does not
	// start a connector that a person has stopped or deleted, and changes nothing during another connector's pause.
	Unattended bool
	// Repair also rewinds each partition to its first missing record, or to the start of a recreated topic.
	// It skips the next record to copy if a waiver of connector/records-lost names it. It needs [WithService].
	Repair bool
	// CancelRollback starts a connector again whose rollback has not given the offsets to the old job. It needs [WithService].
	CancelRollback bool
	// OnlyRestart restarts the tasks that have failed, or a connector without tasks, and leaves every other difference as it is.
	OnlyRestart bool
}

// Update is [Migration.UpdateWith] for a change of the config or the state. With a nil approval, it only checks the
// difference, and returns its digest. The waivers apply in addition to those of the plan and of [WithService].
func (m *Migration) Update(ctx context.Context, plan *offsetmap.Plan, approval *Approval, waivers ...offsetmap.Acceptance) (*Update, error) {
	var req update.Request
	if approval != nil {
		req = approval.request()
	}
	return m.update(ctx, plan, req, waivers)
}

// UpdateWith makes the connector what [Config.ConnectorConfig] and [WithService] say. If nothing differs, it changes
// nothing, whatever the approval is. The plan may be nil. If it is given, the journal records the update too.
//
// A change of the config does not stop the connector. Its tasks restart, and a task that cannot commit its offsets first
// duplicates records. UpdateWith returns when the tasks run with the new config, and every partition with waiting
// records has received copies, or waits for a task that is catching up. An added topic is copied from its first record, and [Migration.Rollback] does not return it to Flink.
// A topic that still exists is removed only with a waiver. The checks of [WithChecks] also judge the new config.
//
// UpdateWith adopts a running connector that is not in service, creates one that was deleted, and restarts failed tasks. It never
// starts a connector that is in a cutover, that was rolled back, or whose target has another writer.
//
// After an interruption, call it again with the same approval. That call cannot restore a secret that the interrupted
// one has replaced, because no secret is stored. With [WithConnectorResource], it patches the resource.
//
// [Config.Connect] must also have the methods Tasks and Restart of [connectrest.Client]. The result is never nil. The error:
//
//   - is an [*offsetmap.BlockedError] if the change could lose or misplace records, or make two writers;
//   - wraps [ErrApproval] if the approval is for another difference, or if an unattended update needs a person;
//   - wraps [ErrNoProgress] if the connector does not copy within [WithStartTimeout], in which case its old config is restored;
//   - wraps [ErrOutcomeUnknown] if the old config could not be restored;
//   - wraps [ErrProofFailed] or [ErrNotProven] if the comparison after a repair does not find every record;
//   - wraps [ErrProofFailed] if a removed topic has a gap that no waiver accepts. The update is applied in both cases.
func (m *Migration) UpdateWith(ctx context.Context, plan *offsetmap.Plan, o UpdateOptions) (*Update, error) {
	if o.Unattended && (o.Repair || o.CancelRollback || o.Approval.Digest != "") {
		return &Update{State: UpdateNotCopying, Digest: "none"}, hint.Usagef("an unattended update takes no approval, and neither repairs nor cancels a rollback")
	}
	req := update.Request{Unattended: o.Unattended, By: m.actor}
	if o.Approval.Digest != "" {
		req = o.Approval.request()
	}
	req.Repair = o.Repair
	req.CancelRollback = o.CancelRollback
	req.OnlyRestart = o.OnlyRestart
	return m.update(ctx, plan, req, nil)
}

func (a Approval) request() update.Request {
	return update.Request{By: a.By, Approve: func(digest string) error { return a.checkDigest("update", digest) }}
}

func (m *Migration) update(ctx context.Context, plan *offsetmap.Plan, req update.Request, waivers []offsetmap.Acceptance) (*Update, error) {
	result := &Update{State: UpdateNotCopying, Digest: "none"}
	if err := m.checkOptionalPlan(plan); err != nil {
		return result, prefixed("update", hint.Blocked(err))
	}
	run := func(ctx context.Context) error {
		past := m.readJournal(ctx)
		if past.Err != nil {
			return past.Err
		}
		if plan != nil && isCopying(past, plan) {
			req.Around = m.journalUpdate(plan, past, req.By)
		}
		c, done := m.inService(plan, past)
		defer done()
		c.Waivers = append(c.Waivers, waivers...)
		u, err := update.Run(ctx, c, req)
		result = m.updateOf(u)
		return err
	}
	if req.Approve == nil && !req.Unattended {
		err := run(ctx)
		return result, prefixed("update", err)
	}
	_, err := lockedStep(ctx, m, "update", plan, func(ctx context.Context) (*Update, error) {
		if plan != nil {
			m.catchUp(ctx, plan)
		}
		err := run(ctx)
		if plan != nil && (req.CancelRollback || req.Repair) {
			m.catchUp(ctx, plan)
		}
		return result, err
	})
	return result, inOperation("update", err)
}

// journalUpdate returns the function that records an update in the journal. past is the journal as the caller has read it.
func (m *Migration) journalUpdate(plan *offsetmap.Plan, past *history.View, by string) func(context.Context, *update.Update, func(context.Context) error) error {
	return func(ctx context.Context, u *update.Update, apply func(context.Context) error) error {
		intent := journal.Entry{
			Act: journal.OpUpdate, Plan: plan.Digest, Draft: u.Digest, Approved: by, Config: u.After, ConfigDigest: u.ConfigDigest, PreviousConfig: u.Before,
			Request: m.changeRequest("/config"), Detail: english.Join(slices.Concat(m.updateOf(u).Actions, u.Keys)),
			Topics: u.Added, OtherTopics: u.AddedWidths, Accepted: u.Waived,
		}
		if u.Repairs {
			intent.Supersedes = past.Plan(plan.Digest).Proofs.RepairedBy(m.now())
		}
		var verdict error
		err := m.performAfter(ctx, len(past.Entries), intent, func(ctx context.Context) error {
			if verdict = apply(ctx); u.Applied { // the connector has the new config, even if it does not copy
				return nil
			}
			return verdict
		})
		if err != nil {
			return err
		}
		return verdict
	}
}

func (m *Migration) updateOf(u *update.Update) *Update {
	out := &Update{State: UpdateNotCopying, Digest: u.Digest, Drift: u.Drift, Added: u.Added, Start: u.From, Removed: u.Removed, Resumed: u.Resumed, Copied: u.Copied}
	out.Idle = u.Idle
	out.Notes = u.Notes
	switch {
	case u.Applied:
		out.State = UpdateApplied
	case u.Pending:
		out.State = UpdatePending
	case u.Managed:
		out.State = UpdateUnchanged
	}
	for _, a := range u.Actions {
		out.Actions = append(out.Actions, string(a))
	}
	for _, key := range u.Keys {
		out.Changes = append(out.Changes, ConfigChange{key, u.Before[key], u.After[key]})
	}
	for _, r := range u.Rewinds {
		next, _ := offsetmap.Next(r.To) // it is not negative
		out.Rewinds = append(out.Rewinds, Rewind{
			Topic: r.Topic, Partition: r.Partition, Next: next, Duplicates: r.Duplicates, Lost: r.Lost, Reason: r.Reason, Skipped: int64(len(r.Skipped)),
		})
	}
	if u.Verification != nil {
		out.Proof = m.proofOf(u.Verification)
		if m.service.Unverified {
			out.Proof.markComparedOnce()
		}
	}
	return out
}
