package workspace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// RollbackOptions configure [Workspace.Rollback]. NewSavepoint, Group and Form are the three ways to
// give the rollback offsets to Flink. Set at most one. Without any, the rollback only stops the
// connector and computes the offsets.
type RollbackOptions struct {
	// NewSavepoint is a new directory: a local one, or a URI that [stores.WriteSavepoint] accepts. It
	// receives a copy of the final savepoint with the rollback offsets. Restore the job from it. The
	// program suggests the final savepoint's location with the suffix "-rollback".
	NewSavepoint string
	// Group is the consumer group on the source that the rollback offsets are committed to.
	Group string
	// Form is one of the forms of [migration.Failback]: starting offsets as Java or SQL, or the old savepoint.
	Form journal.FailbackMode
	// FlinkStopped attests how the job ended, and that it is not running now. Each of the three ways requires it.
	FlinkStopped *offsetmap.Attestation[offsetmap.FlinkEnd]

	// From is the directory or URI of the final savepoint, if it was moved.
	From string
	// WithoutCommittables leaves the sink's prepared transactions out of the new savepoint. Set it if
	// their transactional ids have expired.
	WithoutCommittables bool
}

// A RollbackResult says what a rollback has done. It is also returned with an error.
type RollbackResult struct {
	// RolledBack is nil if an earlier call has stopped the connector, and its offsets were reused.
	RolledBack *migration.RolledBack
	// Offsets are those at which Flink resumes. They are nil if the connector never ran: restore the
	// job from its final savepoint then.
	Offsets *migration.FailbackOffsets

	// The next three fields are the results of NewSavepoint, Group and Form.
	Savepoint *migration.RewrittenSavepoint
	Committed *migration.CommittedBoundary
	Failback  *migration.FailbackResult
	// Code is the Java or SQL of a Form with starting offsets.
	Code string
	// Resume is the kubectl command that resumes a job of flink.resource at the result. It is empty for
	// other jobs, and until one of the three ways is chosen. With Group or Code, it starts the job without
	// state, so first change the job to start from that group or that code.
	Resume string
	// OffsetsFile holds the offsets for a previous replicator other than Flink, in the format of its
	// own tools. It is empty if there is no such format.
	OffsetsFile string
}

// Rollback undoes the cutover. Before the start, it restores Connect's offsets. After the start, it
// stops the connector, waits for its last commit, and computes the offsets at which Flink resumes.
// It can be interrupted and called again. The result is never nil.
//
// If a [Set] has cut the migration over together with others of its job, Rollback undoes all of them,
// because the restarted job writes to all their targets. The job then resumes at the lowest of their offsets.
//
// Rollback never starts Flink: you do that. If the result of the chosen way has ResumePending set, a
// request to start the connector may still arrive, so delete the connector first.
//
// Invalid options, a final savepoint that cannot be read or rewritten, and a NewSavepoint that cannot be
// written are refused before the connector is stopped.
//
// If the connector never ran, there are no offsets to give to Flink, so NewSavepoint, Group and a Form
// with offsets return an error after the rollback is done. The error wraps [ErrNoPlan] if there is no plan.
//
// If Rollback finds that the source was truncated before the start, it ends with an error that says where the job must start.
func (w *Workspace) Rollback(ctx context.Context, o RollbackOptions) (*RollbackResult, error) {
	s, plan, err := w.planned(ctx)
	r := &rollback{RollbackOptions: o, s: s, plan: plan}
	switch ways := len(slices.DeleteFunc([]string{o.NewSavepoint, o.Group, string(o.Form)}, func(way string) bool { return way == "" })); {
	case errors.Is(err, ErrNoPlan):
		if failed := r.undoSiblings(ctx); failed != nil {
			err = failed
		} else {
			err = w.session().WithoutPlan(ctx, err)
		}
	case err != nil:
	case ways > 1:
		err = hint.Usagef("RollbackOptions: set only one of NewSavepoint, Group and Form")
	case ways == 1 && plan.Body.Predecessor != nil:
		err = hint.Usagef("a savepoint, a group or a form only applies to a rollback to Flink, but this plan replaced %s", plan.Body.Predecessor)
	case restapi.HoldsCredentials(o.NewSavepoint): // a hint would repeat them
		err = hint.Usagef("the location of a savepoint must not contain credentials (its text is withheld); in a path, write @ as %%40 and ? as %%3F")
	case o.NewSavepoint != "":
		err = r.toSavepoint(ctx)
	case o.Group != "":
		err = r.toGroup(ctx)
	case o.Form != "":
		err = r.toForm(ctx)
	default:
		err = r.stopOnly(ctx)
	}
	if err == nil {
		err = r.shareFailback(ctx)
	}
	r.deleteTrials(ctx)
	canResume := err == nil || r.keepsFinalSavepoint()
	if canResume && s.Operator != nil {
		r.result.Resume = r.resumeCommand(ctx)
	}
	return &r.result, err
}

// deleteTrials deletes the temporary connectors of a cutover that was killed between its draft and its stop.
func (r *rollback) deleteTrials(ctx context.Context) {
	if r.s == nil || session.History(r.s.Dir).Draft == nil {
		return
	}
	if err := service.DeleteTrials(ctx, r.s.Workers, r.s.Connector.Name); err != nil {
		r.s.Warnf("a temporary connector of a killed cutover may be left: %v", err)
	}
}

// stopOnly rolls back without giving the offsets to Flink.
func (r *rollback) stopOnly(ctx context.Context) error {
	if err := r.undoSiblings(ctx); err != nil {
		return err
	}
	if err := r.undo(ctx); err != nil {
		return err
	}
	if slices.Contains(r.siblings, nil) {
		r.s.Warnf("one of the job's connectors never ran, so restore the job from its final savepoint")
	}
	return r.saveJobOffsets(ctx, r.s, r.result.Offsets)
}

// keepsFinalSavepoint reports whether this call has rolled back a connector that was never started, on an intact source.
func (r *rollback) keepsFinalSavepoint() bool {
	back := r.result.RolledBack
	return back != nil && !back.Started && len(back.Truncated) == 0
}

// resumeCommand returns the command that resumes the job through its resource, or "" if no way is chosen.
func (r *rollback) resumeCommand(ctx context.Context) string {
	done, steps := r.result, r.s.Steps
	fromFinal := r.keepsFinalSavepoint() || r.Form == journal.FormOldSavepoint
	switch {
	case done.Savepoint != nil:
		at := done.Savepoint.Location
		if !localfs.IsRemote(at) {
			at = (&url.URL{Scheme: "file", Path: filepath.ToSlash(at)}).String()
		}
		return steps.ResumeCommand(ctx, at)
	case fromFinal && r.plan.Body.Savepoint != nil:
		return steps.ResumeCommand(ctx, cmp.Or(r.s.ReportedSavepoint(r.plan), session.PlannedSavepoint(r.plan)))
	case done.Committed != nil, done.Failback != nil:
		return steps.ResumeCommand(ctx, "")
	default:
		return ""
	}
}

// rollback is one call of [Workspace.Rollback].
type rollback struct {
	RollbackOptions
	s      *session.Session
	plan   *offsetmap.Plan
	result RollbackResult
	// undoSiblings sets the migrations of the job, and their offsets. A migration has none if its connector never ran,
	// or if a failed proof has forbidden saving them.
	group    []member
	siblings []*migration.FailbackOffsets
	// truncated has [migration.RolledBack.Truncated] of all those migrations.
	truncated []journal.PartitionEnd
}

func (r *rollback) waivers() []offsetmap.Acceptance { return r.s.Waivers(config.OfRollback) }

// waiversOfStop returns the waivers for the stop of the connector. A job that is restored from its old savepoint copies
// everything again, so a failed proof is no danger to it.
func (r *rollback) waiversOfStop() []offsetmap.Acceptance {
	if r.Form != journal.FormOldSavepoint {
		return r.waivers()
	}
	waivers := r.waivers()
	for _, check := range []string{checkid.RollbackProofFailed, checkid.RollbackUnverified} {
		waivers = append(waivers, offsetmap.Acceptance{Check: check, Scope: r.s.Connector.Name, By: r.FlinkStopped.By, Reason: "the job is restored from its old savepoint"})
	}
	return waivers
}

// undo is undoPlan, but also fails if no method of the rollback is safe for the job.
func (r *rollback) undo(ctx context.Context) error {
	if err := r.undoPlan(ctx); err != nil {
		return err
	}
	return truncatedError(r.result.RolledBack.Truncated)
}

// truncatedError says where the job must start after the source was truncated below its offsets. It returns nil if there is no truncation.
// It is an error so that neither a script nor any later advice starts the job from its savepoint.
func truncatedError(truncated []journal.PartitionEnd) error {
	if len(truncated) == 0 {
		return nil
	}
	var places []string
	for _, p := range truncated {
		places = append(places, fmt.Sprintf("%s at offset %s", p.TopicPartition, p.End))
	}
	slices.Sort(places)
	return hint.Blockedf("the rollback is done, but the source was truncated, so the old job would skip records if it resumed where it stopped. "+
		"Restore an earlier checkpoint, or reset its group and start it without state. It must start these partitions at these offsets or at lower ones: %s",
		strings.Join(slices.Compact(places), ", "))
}

// undoPlan rolls the plan back, and saves the rollback offsets if there are any.
func (r *rollback) undoPlan(ctx context.Context) error {
	s := r.s
	other, err := r.otherOffsets()
	if err != nil {
		return err
	}
	back, err := s.Steps.Rollback(ctx, r.plan, migration.RollbackOptions{Acceptances: r.waiversOfStop()})
	if err != nil {
		return err
	}
	if warning := history.RestoreWarning(r.plan.Body.Rows); warning != "" {
		s.Warnf("%s", warning)
	}
	if back.Unverified != "" && (r.Form != journal.FormOldSavepoint || !back.Started) {
		s.Warnf("it is unknown whether records are lost, because %s", back.Unverified)
	}
	// A later call would use saved offsets without a waiver, and skip the records that the proof has missed.
	if unwaived := r.Form == journal.FormOldSavepoint && back.ProofFailure != ""; back.Boundary != nil && !unwaived {
		if err := r.save(back.Boundary, other); err != nil {
			return err
		}
		r.result.Offsets = back.Boundary
	}
	r.result.RolledBack = back
	return nil
}

// save writes the rollback offsets. It first keeps a copy of the other offsets that the file holds.
func (r *rollback) save(offsets *migration.FailbackOffsets, other []byte) error {
	s := r.s
	if other != nil {
		path := s.PathOf("boundary-" + statedir.Hash(other) + ".json")
		if err := migration.WriteFile(path, other); err != nil {
			return err
		}
		s.Notef("the previous rollback offsets do not belong to this plan, and are saved as %s", path)
	}
	if err := s.Save(statedir.Boundary, offsets); err != nil {
		return err
	}
	s.Notef("written: %s", s.PathOf(statedir.Boundary))
	if old := r.plan.Body.Predecessor; old != nil {
		return r.saveForPredecessor(*old, offsets.Positions())
	}
	return nil
}

// saveForPredecessor writes the offsets in the format of the predecessor's own tools, if it has one.
func (r *rollback) saveForPredecessor(old offsetmap.Predecessor, at []offsetmap.Position) (err error) {
	var text []byte
	switch old.Kind {
	case offsetmap.PredecessorCSV, offsetmap.PredecessorGroup:
		r.result.OffsetsFile = r.s.PathOf("way-back.csv")
		text, err = predecessor.EncodeCSV(at)
	case offsetmap.PredecessorConnector:
		r.result.OffsetsFile = r.s.PathOf("way-back.json")
		var body connectrest.OffsetsBody
		if body.Offsets, err = predecessor.ConnectOffsets(old, at); err == nil {
			text, err = json.Marshal(body)
		}
		text = append(text, '\n')
	default:
		return nil
	}
	if err != nil {
		return err
	}
	return migration.WriteFile(r.result.OffsetsFile, text)
}

// otherOffsets returns the content of the file for the rollback offsets. It returns nil if the file
// is empty or belongs to this plan, and may be overwritten.
func (r *rollback) otherOffsets() ([]byte, error) {
	path := r.s.PathOf(statedir.Boundary)
	if is, err := os.Stat(path); err == nil && is.IsDir() {
		return nil, hint.Next(fmt.Errorf("nothing was changed: %s is a directory, but the rollback offsets must be written to a file of that name",
			path), "{run:rollback}, after you move the directory away")
	}
	text, err := userfile.Read(path, userfile.StateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil || len(text) == 0 {
		return nil, err
	}
	if written, err := migration.ReadFailbackOffsets(path); err == nil && written.Plan == r.plan.Digest {
		return nil, nil
	}
	return text, nil
}

// findOffsets sets the offsets that an earlier rollback of the plan wrote, which the operator may
// have reviewed. If there are none, it rolls back now. It fails if the connector never ran; missing
// says what is then left undone.
func (r *rollback) findOffsets(ctx context.Context, missing string) error {
	s, path := r.s, r.s.PathOf(statedir.Boundary)
	if _, err := r.otherOffsets(); err != nil {
		return err
	}
	written, err := migration.ReadFailbackOffsets(path)
	switch {
	case err == nil && written.Plan == r.plan.Digest && !session.History(s.Dir).Plan(r.plan.Digest).RolledBack: // that rollback was canceled
	case err == nil && written.Plan == r.plan.Digest:
		s.Notef("using the rollback offsets in %s", path)
		r.result.Offsets = written
		return nil
	case err == nil:
		s.Notef("ignoring %s, which belongs to plan %s", path, written.Plan)
	case !errors.Is(err, fs.ErrNotExist):
		return hint.Next(fmt.Errorf("nothing was changed: %w", err), "{run:rollback}, which writes the rollback offsets again; then repeat this command")
	}
	if err := r.undo(ctx); err != nil {
		return err
	}
	if r.result.Offsets == nil {
		return hint.Blockedf("the rollback is done, and %s: %w; start Flink from its savepoint, and not from its group: %s",
			missing, session.ErrNeverRan, session.PlannedSavepoint(r.plan))
	}
	s.Notef("rolled back: connector %s is STOPPED and was not deleted", r.plan.Body.Connector.Name)
	return nil
}

// refused wraps the reason why the options cannot work. The same call can be repeated once that is fixed.
func refused(why error) error {
	return hint.Next(fmt.Errorf("rollback refused, nothing was changed: %w", why), "{again}")
}

// repeatable says when the same call can be repeated after an error.
func (r *rollback) repeatable(err error) error {
	switch {
	case errors.Is(err, migration.ErrOutcomeUnknown), errors.Is(err, migration.ErrNotJournaled): // a retry reads back first, and sends only what is missing
		return hint.Next(err, "{again}")
	case errors.Is(err, migration.ErrPartlyCommitted):
		return hint.Next(err, "{again}, when the brokers accept the remaining partitions; do not start Flink before that")
	case errors.Is(err, migration.ErrConflict):
		return hint.Next(err, "{again}, after you check %s to see who else is working on this migration", r.s.PathOf(statedir.Journal))
	case errors.Is(err, migration.ErrNotKnown):
		return hint.Next(err, "{again}, after you fix the cause of the failed read")
	default:
		return err
	}
}

// finalSavepoint returns the directory from which the plan's savepoint is read.
func (r *rollback) finalSavepoint() (string, error) {
	if r.plan.Body.Savepoint == nil {
		return "", refused(hint.Blocked(session.ErrNoSavepoint))
	}
	if r.s.ReportedSavepoint(r.plan) != "" {
		return cmp.Or(r.From, session.PlannedSavepoint(r.plan)), nil
	}
	return cmp.Or(r.From, r.s.Positions.Savepoint, session.PlannedSavepoint(r.plan)), nil
}

func (r *rollback) toGroup(ctx context.Context) (err error) {
	request := migration.GroupFailback{Group: r.Group, FlinkStopped: r.FlinkStopped, Acceptances: r.waivers()}
	if err := request.Check(); err != nil {
		return refused(err)
	}
	if err := r.findLowestOffsets(ctx, "nothing was committed to group "+r.Group); err != nil {
		return err
	}
	r.result.Committed, err = r.s.Steps.CommitBoundary(ctx, r.plan, r.result.Offsets, request)
	return r.repeatable(err)
}

func (r *rollback) toForm(ctx context.Context) (err error) {
	request := migration.Failback{Form: r.Form, FlinkStopped: r.FlinkStopped, Acceptances: r.waivers()}
	if err := request.Check(); err != nil {
		return refused(err)
	}
	if r.Form == journal.FormOldSavepoint {
		request.Cluster = r.s.Positions.Cluster
		request.Savepoint, err = r.prepareOldSavepoint(ctx)
	} else {
		err = r.findLowestOffsets(ctx, "there are no starting offsets")
	}
	if err != nil {
		return err
	}
	r.result.Failback, err = r.s.Steps.Failback(ctx, r.plan, r.result.Offsets, request)
	if err != nil {
		return r.repeatable(err)
	}
	r.result.Code, err = startingOffsets(r.result.Offsets, r.Form)
	return err
}

// prepareOldSavepoint reads the plan's savepoint, and rolls back unless a rollback was begun. This
// form needs no rollback offsets.
func (r *rollback) prepareOldSavepoint(ctx context.Context) (*flinkstate.Snapshot, error) {
	from, err := r.finalSavepoint()
	if err != nil {
		return nil, err
	}
	snapshot, err := session.ReadSavepoint(ctx, from, r.s.Positions.PathMap, "", flinkstate.WithSinkFiles())
	if err != nil {
		r.s.Notef("the savepoint of the plan could not be read: %v", err)
		if err := r.checkUnreadIsWaived(); err != nil {
			return nil, err
		}
	}
	err = r.undoSiblings(ctx)
	past := session.History(r.s.Dir)
	err = cmp.Or(err, past.Err)
	if h := past.Plan(r.plan.Digest); err == nil && (!h.RolledBack || h.TruncatedBeforeStart) {
		err = r.stopForOldSavepoint(ctx)
	}
	r.result.Offsets = nil
	return snapshot, err
}

// stopForOldSavepoint rolls back, and tolerates that the stopped connector has no rollback offsets. The failback checks what it needs itself.
func (r *rollback) stopForOldSavepoint(ctx context.Context) error {
	err := r.undo(ctx)
	_, isBlocked := errors.AsType[*offsetmap.BlockedError](err)
	past := session.History(r.s.Dir)
	if hasSettled := past.Plan(r.plan.Digest).Stopped && len(past.Settled()) > 0; isBlocked && hasSettled && past.Drain == nil {
		return nil
	}
	return err
}

// checkUnreadIsWaived refuses a savepoint that was not read while the connector still copies. Failback would refuse it after the stop.
func (r *rollback) checkUnreadIsWaived() error {
	if !session.History(r.s.Dir).IdleSince.IsZero() {
		return nil
	}
	unread := offsetmap.Finding{
		Check: checkid.RollbackPartitionKept, Severity: offsetmap.Block, Scope: history.SavepointID(r.plan.Body.Savepoint), Acceptable: offsetmap.Exact, Unmade: true,
		Detail: "the savepoint was not read, so it is unknown whether the job can be restored from it, and which partitions it would read",
	}
	if err := preflight.Blocked(offsetmap.Accept([]offsetmap.Finding{unread}, r.waivers())); err != nil {
		return refused(err)
	}
	return nil
}

// startingOffsets returns the offsets as Java or SQL, or "" for the old savepoint.
func startingOffsets(b *migration.FailbackOffsets, form journal.FailbackMode) (_ string, err error) {
	var out strings.Builder
	switch form {
	case journal.FormInitializer:
		err = b.OffsetsInitializer(&out)
	case journal.FormLegacy:
		err = b.LegacyOffsets(&out)
	case journal.FormSQL:
		for _, topic := range b.Topics() {
			options, err := b.TableOptions(topic)
			if err != nil {
				return "", err
			}
			out.WriteString(options)
		}
	}
	return out.String(), err
}
