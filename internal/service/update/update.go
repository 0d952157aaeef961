// Package update makes the servers match the files of a connector, and repairs a damaged copy.
package update

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out what an update has to do. check.go says whether that is safe, and apply.go does it.

// A Request says what [Run] may do.
type Request struct {
	// Approve returns nil if a digest is approved, and By is the approver. If Approve is nil, the update is a dry run.
	Approve func(digest string) error
	By      string
	// Unattended takes the files as the approval. It refuses what only a person may decide.
	Unattended bool
	// Repair also rewinds the partitions in which the target lacks records.
	Repair bool
	// CancelRollback takes back a connector whose rollback has not given the offsets to the old job.
	CancelRollback bool
	// OnlyRestart restarts what has failed, and leaves every other difference as it is.
	OnlyRestart bool
	// Around, if not nil, is called in place of apply, so that the caller can record the update.
	Around func(ctx context.Context, u *Update, apply func(context.Context) error) error
}

// An Action is a change of the connector's state.
type Action string

// These are the actions, in the order in which they are carried out.
const (
	Adopt          Action = "adopt"
	CancelRollback Action = "cancel-rollback"
	Create         Action = "create"
	Stop           Action = "stop"
	Delete         Action = "delete"
	Start          Action = "start"
	Restart        Action = "restart"
)

// An Update is the difference between the servers and the files.
type Update struct {
	// Managed is false if the files do not govern the connector now. Pending is true if there is something to do.
	Managed, Pending, Applied bool
	// Digest identifies the difference. If there is none, it is the digest of the last update, or "none".
	Digest  string
	Actions []Action
	// Before and After are the configs with their secrets redacted. Keys has those that differ, including secrets.
	Before, After connectrest.Config
	ConfigDigest  string // of the wanted config
	Keys          []string
	Drift         []string
	// Added are copied from their first record, and Resumed from where an earlier update has removed them.
	Added, Resumed, Removed []string
	// From is [service.Connector.Start] if the update begins a new copy.
	From string
	// Repairs says that the update ends the faults of all topics. It may need no rewind if it continues an interrupted repair.
	Repairs bool
	Rewinds []Rewind
	// Notes has the other consequences that the approver must know.
	Notes []string
	// Waived has the findings that a waiver has lifted.
	Waived []offsetmap.Finding
	// Copied is true if records reached the target afterwards.
	Copied bool
	// Idle is true if the tasks run, and had nothing to copy.
	Idle bool
	// Verification is the comparison after a repair, or before the connector was deleted.
	Verification *verify.Result
	// AddedWidths has the number of partitions of each added topic, by [service.TopicKey].
	AddedWidths map[string]int
}

func (u *Update) does(actions ...Action) bool {
	return slices.ContainsFunc(u.Actions, func(a Action) bool { return slices.Contains(actions, a) })
}

// An updater is one attempt to update.
type updater struct {
	*service.Snapshot
	Update
	req Request

	// old is the config to restore. It differs from the connector's only after an interrupted update.
	old, wanted     connectrest.Config
	isNew           bool   // the connector has never copied
	wasInterrupted  bool   // an earlier update has begun, and has no outcome
	needsOffsets    bool   // the connector must stop, so that the offsets of a resumed topic can be written
	needsPerson     string // why the files alone are no approval
	unexplainedStop string // describes a stopped connector that has offsets, and no record
	losses          []offsetmap.Finding
	taskOf          map[string]int // the task of each source partition, by its name
}

// Run makes the servers match the files. The result is never nil. The error:
//
//   - is an [*offsetmap.BlockedError] if the change could lose or misplace records;
//   - wraps [outcome.ErrApproval] if the approval is for another difference, or if an unattended update needs a person;
//   - wraps [outcome.ErrNoProgress] if the connector does not copy afterwards, in which case its old config is restored;
//   - wraps [outcome.ErrOutcomeUnknown] if the old config could not be restored.
//
// After an interruption, call it again with the same approval.
func Run(ctx context.Context, c *service.Connector, req Request) (*Update, error) {
	isDryRun := req.Approve == nil && !req.Unattended
	first := req
	first.Repair = req.Repair && isDryRun // otherwise the comparison is made under the lease
	u, err := decide(ctx, c, first)
	mayRepair := req.Repair && !isDryRun && u.Managed
	switch {
	case err != nil:
		return &u.Update, u.explainInterrupted(err)
	case isDryRun && u.Pending:
		return &u.Update, u.check(ctx)
	case isDryRun:
		return &u.Update, nil
	case !u.Pending && !mayRepair:
		if u.Managed || u.Stored != nil {
			u.SaveQuietly(ctx, u.SaveKnown(ctx))
		}
		return &u.Update, nil
	case req.Unattended && u.unexplainedStop != "":
		return &u.Update, hint.Next(hint.Blockedf("%s", u.unexplainedStop), "%s, if nothing else copies its topics", u.dryRunStep())
	case req.Unattended && u.needsPerson != "" && !u.IsUpdating():
		return &u.Update, u.approve()
	}

	ctx, release, err := lease(ctx, c, req.Unattended)
	if err != nil {
		return &u.Update, err
	}
	defer release()
	if u, err = decide(ctx, c, req); err != nil || !u.Pending { // another process may have acted meanwhile
		return &u.Update, u.explainInterrupted(err)
	}
	if err := u.check(ctx); err != nil {
		return &u.Update, u.explainInterrupted(err)
	}
	if err := u.approve(); err != nil {
		return &u.Update, err
	}
	if req.Around == nil || u.onlyRestarts() {
		return &u.Update, u.apply(ctx)
	}
	return &u.Update, req.Around(ctx, &u.Update, u.apply)
}

// ErrPaused means that an unattended update has not begun, because its rebalance would prolong another connector's pause.
var ErrPaused = hint.Sentinel(hint.Waiting, "a cutover or a rollback is in its pause", "")

// lease keeps other updates away. A person may update without it if the store is denied.
func lease(ctx context.Context, c *service.Connector, unattended bool) (context.Context, func(), error) {
	held, release, err := ctx, func() {}, service.ErrNoStore
	if c.Store != nil {
		held, release, err = c.Store.Lease(ctx, c.Actor, c.Name, func(holder string) {
			c.LogWait(ctx, "the update by "+holder+" to end", c.StartWait)
		})
	}
	switch {
	case errors.Is(err, statetopic.ErrDenied) && !unattended:
		return ctx, func() {}, nil
	case errors.Is(err, statetopic.ErrDenied):
		return nil, nil, needsStore("an update without a digest", err)
	case err != nil:
		return nil, nil, err
	}
	if paused := service.Paused(c.Store, c.Now()); unattended && paused != "" {
		release()
		return nil, nil, fmt.Errorf("nothing is changed for now, because %w: that of connector %s", ErrPaused, paused)
	}
	return held, release, nil
}

// needsStore refuses something that cannot be done safely without the store.
func needsStore(what string, cause error) error {
	if errors.Is(cause, service.ErrNoStore) { // only a Go caller can have none
		return hint.Blockedf("nothing was changed, because %s needs a state topic: create the migration with the option WithService, and try again", what)
	}
	err := hint.Blockedf("nothing was changed, because %s needs the state topic: %w", what, cause)
	if errors.As(cause, new(*statetopic.RefusedError)) {
		return hint.Next(err, "{again}, after you have created that topic with your provider's tools, with one partition and cleanup.policy=compact")
	}
	return hint.Next(err, "{run:acls}, which lists the ACLs to add")
}

// approve returns nil if the request approves the update.
func (u *updater) approve() error {
	switch {
	case !u.req.Unattended:
		return hint.Next(u.req.Approve(u.Digest), "%s, which shows the difference and its digest", u.dryRunStep())
	case u.needsPerson != "":
		return hint.Next(fmt.Errorf("%w: %s, so a person must approve the update", outcome.ErrApproval, u.needsPerson), "%s", u.dryRunStep())
	default:
		return nil
	}
}

// dryRunStep returns the command that shows this update.
func (u *updater) dryRunStep() hint.Step {
	step := hint.Step{"update", "--dry-run"}
	if u.req.Repair {
		step = append(step, "--repair")
	}
	if u.req.CancelRollback {
		step = append(step, "--cancel-rollback")
	}
	return step
}

func (u *updater) onlyRestarts() bool {
	return slices.Equal(u.Actions, []Action{Restart}) && len(u.Keys)+len(u.Drift)+len(u.Rewinds) == 0 && u.Record.Pending == nil
}

// decide reads the servers, and finds the difference.
func decide(ctx context.Context, c *service.Connector, req Request) (*updater, error) {
	u := &updater{Digest: "none", AddedWidths: map[string]int{}, req: req}
	var err error
	if u.Snapshot, err = c.Read(ctx); err != nil {
		return u, err
	}
	switch found, err := judge.Unaccounted(ctx, u.Snapshot); {
	case err != nil:
		return u, err
	case found.Has(judge.Misnamed):
		return u, hint.Next(hint.Blockedf("%s", found[0].Detail), "{run:update --dry-run}, after you correct {set:connector.name}, or set {set:connector.start} for a new copy")
	case len(found) > 0:
		u.unexplainedStop = found[0].Detail
	}
	if err := u.findOwner(); err != nil || !u.Managed {
		return u, err
	}
	u.Digest = cmp.Or(u.Record.Revision, u.Digest)
	pending := u.Record.Pending
	u.wasInterrupted = pending != nil
	if req.OnlyRestart {
		u.Actions = nil
		u.old, u.wanted = u.Live, u.Live
		needsRestart := u.IsActive() && u.NeedsRestart()
		if u.Record.Phase == statetopic.Running && u.State == statetopic.Running && pending == nil && needsRestart {
			u.Actions = []Action{Restart}
			u.Pending = true
		}
		return u, nil
	}
	if pending != nil && pending.Repairs {
		u.req.Repair = true
		u.needsPerson = "a repair was interrupted"
	}
	if pending != nil && pending.HasOffsets {
		u.needsPerson = judge.EarlierOffsets
	}
	u.forgetUnstarted(ctx)
	u.findConfig()
	u.findActions()
	if u.needsOffsets, err = u.lacksOffsets(ctx); err != nil {
		return u, err
	}
	if u.req.Repair && u.State != statetopic.Absent && !u.isNew {
		if err := u.findRewinds(ctx); err != nil {
			return u, err
		}
	}
	u.Pending = len(u.Actions)+len(u.Keys)+len(u.Drift)+len(u.Rewinds) > 0 || pending != nil || u.changesPhase()
	if u.undoesOtherWatcher() {
		conflict := hint.Blockedf("the files are not applied, because another watching process (%s) has applied other files at %s, and the two would undo each other's changes",
			escape.Line(u.Record.AppliedBy), offsetmap.At(u.Record.AppliedAt))
		return u, hint.Next(conflict, "give both processes the same commit; or stop the other one, and restart this one")
	}
	if u.Pending {
		u.Digest, err = u.digest()
	}
	return u, err
}

// undoesOtherWatcher reports whether the difference has arisen from an unattended update, while the caller's files stayed the same.
func (u *updater) undoesOtherWatcher() bool {
	differs := len(u.Keys) > len(u.Drift) || u.changesPhase()
	return differs && !u.InForceSince.IsZero() && u.Record.AppliedAt.After(u.InForceSince)
}

// changesPhase reports whether the record must change, even if the connector is already as the files say.
func (u *updater) changesPhase() bool {
	return cmp.Or(u.Stored, u.Local) != nil && u.Record.Phase.InService() && u.Record.Phase != u.State
}

// findOwner finds out whether the files govern the connector. If it cannot tell, they do not.
func (u *updater) findOwner() error {
	phase := u.Record.Phase
	switch {
	case u.req.CancelRollback && phase == statetopic.Returned:
		return hint.Next(hint.Blockedf("the rollback of connector %s cannot be canceled, because the old job has been given its offsets", u.Name),
			"{run:cutover --dry-run}, once the job runs again")
	case u.req.CancelRollback && phase == statetopic.Rollback && u.Record.Origin != "":
		u.Actions = append(u.Actions, CancelRollback)
	case u.req.CancelRollback && phase == statetopic.Rollback:
		return hint.Next(hint.Blockedf("the rollback of connector %s cannot be canceled, because its last cutover never started it", u.Name), "{run:status}")
	case phase == statetopic.Rollback && u.HasStarted():
		return hint.Next(hint.Blockedf("connector %s is running, but its rollback was begun and not finished", u.Name),
			"{run:update --dry-run --cancel-rollback}, to keep the connector")
	case phase == statetopic.Returned && u.Exists && u.Status.Connector.State != connectrest.StateStopped && u.State != statetopic.Running:
		u.State = statetopic.Stopped // the old job may be running too
	case u.IsManaged() && !phase.InService(), u.unexplainedStop != "":
		u.Actions = append(u.Actions, Adopt)
	case u.IsManaged():
		u.isNew = u.Record.Pending != nil && u.Record.Pending.Creates
	case phase != "" || u.Start == "" || u.State == statetopic.Absent:
		return nil
	case u.Exists:
		return hint.Next(hint.Blockedf("connector %s exists and is %s, but it is not in service, so it may be in a cutover or rolled back", u.Name, u.Status.Connector.State),
			"{run:update --dry-run}, after you give the new copy another {set:connector.name}")
	default:
		u.isNew = true
	}
	u.Managed = true
	return nil
}

// forgetUnstarted forgets each wanted topic that a failed or interrupted update has recorded but
// never copied. It is new again, so the records that have expired meanwhile are no loss.
func (u *updater) forgetUnstarted(ctx context.Context) {
	for name, recorded := range u.Record.Topics {
		wasOnlyAdded := recorded.Removed && recorded.Ends == nil && !recorded.Adopted && recorded.Epoch != u.Record.Origin && len(recorded.Repaired) == 0
		if !wasOnlyAdded || !u.Exists || u.SelectionOf(u.Live).Copies(name) || !u.SelectionOf(u.Config).Copies(name) {
			continue
		}
		t := u.Topic(name, u.Config)
		ends, err := u.TargetEnds(ctx, []*service.Topic{t})
		maps.DeleteFunc(ends, func(_ offsetmap.TopicPartition, end int64) bool { return end == 0 })
		if isEmpty := err == nil && len(ends) == 0; isEmpty && !t.TargetWasReplaced() && len(t.Progress.Partitions) == 0 {
			delete(u.Record.Topics, name)
		}
	}
}

// findConfig compares the configs, and the topics that they select.
func (u *updater) findConfig() {
	u.old = u.Live
	switch pending := u.Record.Pending; {
	case pending != nil:
		u.old = withSecrets(pending.Before, u.Live, u.Config)
	case !u.Exists:
		u.old = withSecrets(u.Record.Config, u.Config)
	default:
		u.Drift = u.DriftedKeys()
	}
	u.wanted = u.Snapshot.Wanted()
	if u.State == statetopic.Absent || u.Record.Phase == statetopic.Returned {
		u.wanted = u.old
		u.Drift = nil
	}
	u.Before, u.After = u.old.Redacted(), u.wanted.Redacted()
	u.ConfigDigest, _ = offsetmap.ConfigDigest(u.wanted) // if it fails, the redacted config gives the digest
	if u.isNew {
		u.From = u.Start
	} else {
		u.Keys = mm2config.ChangedKeys(u.old, u.wanted)
	}

	var before []string
	if !u.isNew {
		before = u.Selected(u.approved())
	}
	after := u.Selected(u.wanted)
	others := sync.OnceValue(u.OtherRecords)
	for _, name := range after {
		switch {
		case slices.Contains(before, name):
		case u.Record.Topics[name].Removed, u.takeOver(name, others()):
			u.Resumed = append(u.Resumed, name)
		default:
			u.Added = append(u.Added, name)
			u.AddedWidths[service.TopicKey(u.SourceCluster.Topics[name])] = len(u.SourceCluster.Topics[name].Partitions)
		}
	}
	for _, name := range before {
		if !slices.Contains(after, name) && u.State != statetopic.Absent {
			u.Removed = append(u.Removed, name)
		}
	}
}

// approved returns the config that the new one is compared with. The connector's own may have been changed without an approval.
func (u *updater) approved() connectrest.Config {
	if u.Record.Config != nil && !u.does(Adopt) {
		return u.Record.Config
	}
	return u.Live.Redacted()
}

// withSecrets returns a redacted config with the secrets of the first config that has them.
func withSecrets(redacted map[string]string, sources ...connectrest.Config) connectrest.Config {
	config := connectrest.Config{}
	maps.Copy(config, redacted)
	for key, value := range redacted {
		if !service.IsRedacted(value) {
			continue
		}
		delete(config, key)
		for _, source := range slices.Backward(sources) {
			if secret, set := source[key]; set {
				config[key] = secret
			}
		}
	}
	return config
}

// findActions compares the connector's state with the wanted one.
func (u *updater) findActions() {
	do := func(a Action) { u.Actions = append(u.Actions, a) }
	pending := u.Record.Pending
	isOwnWork := pending != nil && pending.Stops
	if u.State == statetopic.Absent {
		if u.Exists {
			do(Delete)
		}
		return
	}
	if !u.Exists {
		do(Create)
		if u.Record.Phase != statetopic.Absent && !u.isNew && !isOwnWork {
			u.needsPerson = "the connector was deleted, or is on other workers"
		}
	}
	switch {
	case u.State == statetopic.Stopped && u.Exists && u.Status.Connector.State != connectrest.StateStopped:
		do(Stop)
	case u.State == statetopic.Stopped:
	case !u.IsActive():
		do(Start)
		if u.Exists && u.Record.Phase != statetopic.Stopped && !isOwnWork {
			u.needsPerson = "the connector was stopped"
		}
	case u.NeedsRestart():
		do(Restart)
	}
}

// digest identifies the update. It covers no secret, and nothing that changes while records are copied. It
// covers the last update, so that one approval cannot change the same secret twice.
func (u *updater) digest() (string, error) {
	pending := u.Record.Pending
	if pending != nil && pending.Phase == u.State && maps.Equal(pending.Config, u.After) && pending.Repairs == u.req.Repair {
		return pending.Digest, nil
	}
	var rewinds []string
	for _, r := range u.Rewinds {
		rewinds = append(rewinds, r.identity)
	}
	var actions []Action
	for _, a := range u.Actions {
		if a != Restart { // a task can fail at any time
			actions = append(actions, a)
		}
	}
	text, err := json.Marshal(struct {
		Connector, Origin, Revision, Start string
		HeldAt                             time.Time
		State                              statetopic.Phase
		Actions                            []Action
		Before, After                      map[string]string
		Keys, Rewinds                      []string
	}{u.Name, u.Record.Origin, u.Record.Revision, u.Start, u.heldAt(), u.State, actions, u.Before, u.After, u.Keys, rewinds})
	if err != nil {
		return "", err
	}
	return offsetmap.Digest(text)
}

// heldAt returns when the rollback that is to be canceled last changed the record.
func (u *updater) heldAt() time.Time {
	if u.does(CancelRollback) && u.Stored != nil {
		return u.Stored.ChangedAt.UTC()
	}
	return time.Time{}
}
