package workspace

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// adviseCutover gives an error the next step that continues the cutover, and not a single step.
// again is the step that has failed.
func adviseCutover(ctx context.Context, again hint.Step, done *migration.CutoverResult, err error) error {
	own := hint.Of(err)
	kind := own.Kind
	canceled := ctx.Err() != nil
	_, stopped := errors.AsType[*migration.StoppedError](err)
	_, refused := errors.AsType[*migration.RefusedError](err)
	_, restarted := errors.AsType[*outcome.RestartedError](err)
	found, blocked := errors.AsType[*offsetmap.BlockedError](err)
	failedTrial := blocked && slices.ContainsFunc(found.Findings, func(f offsetmap.Finding) bool { return f.Check == checkid.ConnectorTrial })
	copying := done.Plan != nil && !stopped
	hasOwnAdvice := kind == hint.Waiting || copying
	approved := slices.Contains(again, "--approve")
	refusedBeforeStop := done.Savepoint == "" && (refused || blocked)
	needsNewDraft := errors.Is(err, migration.ErrApproval) && own.Fix.IsZero() // an incomplete approval has a fix
	switch {
	case errors.Is(err, ErrUnapproved):
		return hint.Next(err, "%s, after you have reviewed the plan", hint.Step{"cutover", "--approve", done.Plan.Digest})
	case haltedInDrain(done, err):
		return hint.Next(err, "%s, "+hint.WaitOrWaive, again)
	case errors.Is(err, migration.ErrJobFailed):
		return hint.Next(err, "{run:cutover --dry-run}, after you have restarted the job, and set flink.job and flink.rest if they have changed")
	case errors.Is(err, migration.ErrDisrupted):
		return hint.Next(err, "{run:cutover}, after you fix what disrupts the cutover")
	case done.Pace != nil && slices.Contains(own.Next.Step(), "update"): // it needs tuning
		return err
	case done.Stage == migration.StageStarted && kind == hint.NotProven:
		return hint.Next(err, "{run:cutover}, which repeats the proof and updates the report")
	case copying && kind == hint.NoProgress: // the connector keeps running
	case hasNothingToCutOver(done, err):
		return err
	case kind == hint.Misuse, hasOwnAdvice && !canceled:
		return err
	case canceled, errors.Is(err, migration.ErrOutcomeUnknown):
		return hint.Next(err, "%s, which continues where this run ended", again)
	case failedTrial:
		return hint.Next(err, "%s, after you fix the cause; if you change the migration's files, first make a new draft", again)
	case approved && restarted:
		return hint.Next(err, "{run:cutover --dry-run}, because the restarted job needs a new draft")
	case needsNewDraft, approved && refusedBeforeStop: // a fix can change the draft
		return hint.Next(err, "{run:cutover --dry-run}, which prints a new draft")
	case refused && errors.Is(err, migration.ErrDrift):
		return hint.Next(err, "{run:plan --replace}, after you fix the cause; then {run:cutover}")
	}
	return hint.Next(err, "%s, after you fix the cause", again)
}

// hasNothingToCutOver reports whether a cutover has found its connector running already, and refers to the status.
func hasNothingToCutOver(done *migration.CutoverResult, err error) bool {
	return done.Plan == nil && slices.Contains(hint.Of(err).Next.Step(), "status")
}

// haltedInDrain reports whether a cutover has stopped the job, and its drain has not finished in time.
func haltedInDrain(done *migration.CutoverResult, err error) bool {
	found, blocked := errors.AsType[*offsetmap.BlockedError](err)
	return blocked && done.Plan != nil && slices.ContainsFunc(found.Findings, func(f offsetmap.Finding) bool { return f.Check == checkid.BoundaryDrain })
}

// adviseRehearsal gives an error its own next step. The usual steps, such as a rollback, would
// refer to the real migration. r is nil if the rehearsal did not begin.
func adviseRehearsal(ctx context.Context, r *Rehearsal, savepoint string, err error) error {
	again := hint.Step{"rehearse"}
	if savepoint != "" {
		again = append(again, "--savepoint", offsetmap.RedactSetting("location", savepoint))
	}
	own := hint.Of(err).Next.Step()
	switch {
	case slices.Contains(own, "update"): // the real connector does not run yet
	case slices.Contains(own, "rehearse"), slices.Contains(own, "--dry-run"):
		return err
	case ctx.Err() != nil:
		return hint.Next(err, "%s", again)
	case savepoint != "" && r == nil && isNotFound(err):
		return hint.Next(err, "{run:rehearse --savepoint FOLDER}, where [[the savepoint||FOLDER]] holds _metadata and the files that it names")
	case r != nil && r.PauseMillis == 0 && r.Proof != nil && r.Proof.Records == 0:
		return hint.Next(err, "%s, when the source has records after these offsets, or with an older [[savepoint||--savepoint]]", again)
	}
	return hint.Next(err, "%s, after you fix the cause; the real migration was not changed", again)
}

// isNotFound reports whether an error says that a location holds no savepoint.
func isNotFound(err error) bool {
	return errors.Is(err, flinkstate.ErrNoMetadata) || errors.Is(err, fs.ErrNotExist)
}

// step returns the step that runs a cutover with the same approval.
func (o CutoverOptions) step() hint.Step {
	if o.Approval.Digest == "" {
		return hint.Step{"cutover"}
	}
	if by := o.Approval.By; by != "" && by != program.User() {
		return hint.Step{"cutover", "--approve", o.Approval.Digest, "--by", by}
	}
	return hint.Step{"cutover", "--approve", o.Approval.Digest}
}
