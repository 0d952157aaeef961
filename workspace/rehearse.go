package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/session/shadow"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// RehearseOptions configure [Workspace.Rehearse]. The zero value is ready to use.
type RehearseOptions struct {
	// Savepoint is any savepoint of the job. All records after it are copied, so use a recent one.
	// By default, it is the one in the migration file. If there is none, Flink takes one, and a second one
	// that stands in for the stop. They are not deleted.
	Savepoint string
	// Within limits the wait for the first records, and then for all. By default, ten minutes.
	Within time.Duration
	// Progress, if not nil, is called about once a second during the proof.
	Progress func(migration.WatchProgress)
	// CleanupOnly only removes what a killed rehearsal left. The result then names the connector
	// that was removed, if there was one.
	CleanupOnly bool
}

// A Rehearsal is the result of [Workspace.Rehearse].
type Rehearsal struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	CreatedAt  offsetmap.Time `json:"createdAt"`
	// Connector is the name of the temporary connector, and the prefix of the scratch topics.
	Connector string `json:"connector"`
	// Setup is a hash of the clusters, the topics and the connector config.
	Setup string `json:"setup"`
	// Steps has the Name and Millis of each completed step: the creation of the connector, which
	// precedes the pause, then the parts of the pause, and then the proof.
	Steps []timedStep `json:"steps"`
	// PauseMillis estimates the pause of a cutover: the time from the request to stop the job until
	// the slowest busy partition has its first copy. CaughtUpMillis is the time from then to the end of the proof.
	// Both are zero unless the proof passed. The job keeps running, so saturated brokers make the estimate too long.
	PauseMillis    int64            `json:"pauseMillis,omitempty"`
	CaughtUpMillis int64            `json:"caughtUpMillis,omitempty"`
	Proof          *migration.Proof `json:"proof"`
	// Pace has the connector's rate and the source's. A small backlog is copied before the connector reaches its full rate.
	Pace *migration.Pace `json:"pace,omitempty"`
	// Findings are the warnings and blocking findings about the real migration.
	Findings []offsetmap.Finding `json:"findings,omitempty"`
}

type timedStep = struct {
	Name   string `json:"name"`
	Millis int64  `json:"millis"`
}

// Rehearse runs the steps of [Workspace.Cutover] on the real clusters and workers, with a temporary
// connector that copies real records into scratch topics. The job keeps running: a savepoint stands
// in for its stop. Rehearse needs no attestation, and does not write to the source, the real target
// topics, the real connector or the migration's journal.
//
// It deletes its connector, offsets and topics at the end, even if ctx is canceled. It first removes
// what a killed rehearsal left.
//
// It refuses a migration with connector.resource, because Strimzi would delete the temporary connector.
// It fails if the proof fails, if the connector falls behind, or if a finding would block the real cutover. The result then holds
// what was found. It is nil if the rehearsal did not begin.
func (w *Workspace) Rehearse(ctx context.Context, o RehearseOptions) (r *Rehearsal, err error) {
	if o.Within < 0 {
		return nil, hint.Usagef("RehearseOptions.Within is negative: %s", o.Within)
	}
	if err := w.session().RequirePositions(); err != nil && !o.CleanupOnly {
		return nil, err
	}
	defer func() { err = adviseRehearsal(ctx, r, o.Savepoint, err) }()
	if resource := w.session().Connector.Resource; resource != "" && !o.CleanupOnly {
		return nil, hint.Next(hint.Blockedf("rehearse: Strimzi runs the workers of %s, and would delete the rehearsal's connector, which has no resource; "+
			"a dry run of the cutover runs every check without one", resource), "{run:cutover --dry-run}")
	}
	if err := w.session().Dial(ctx); err != nil {
		return nil, err
	}
	s := withSavepoint(w.session(), o.Savepoint)
	release, err := statedir.TakeLock(ctx, s.PathOf(statedir.Rehearsal), s.Connector.Name, program.User())
	if err != nil {
		return nil, hint.Next(fmt.Errorf("rehearse: %w", err), "{run:rehearse}, after the other rehearsal has finished")
	}
	defer release()
	if !localfs.Locks && session.RehearsalLeft(s.Migration) && !o.CleanupOnly {
		return nil, hint.Next(hint.Blockedf("rehearse: another rehearsal is running, or was killed"), "{run:rehearse --cleanup}")
	}
	removed, err := removeRehearsal(ctx, s)
	if err != nil {
		return nil, err
	}
	if o.CleanupOnly {
		return &Rehearsal{Connector: string(removed)}, nil
	}
	r, failure := rehearse(ctx, s, o)
	switch {
	case failure == nil:
	case r != nil && r.Proof != nil && r.Proof.Records == 0 && errors.Is(failure, migration.ErrNotProven):
		failure = fmt.Errorf("rehearse: %w: the source has no records after the job's offsets, so nothing was copied", migration.ErrNotProven)
	default:
		failure = fmt.Errorf("rehearse: %w", failure)
	}
	_, err = removeRehearsal(ctx, s)
	if err := errors.Join(err, failure); err != nil {
		return r, err
	}
	return r, statedir.Write(s.PathOf(statedir.RehearsalResult), r)
}

// withSavepoint returns a view of the session that takes its offsets from a savepoint, unless that is empty.
func withSavepoint(s *session.Session, savepoint string) *session.Session {
	if savepoint == "" {
		return s
	}
	view, m := *s, *s.Migration
	m.Positions.From = "savepoint"
	m.Positions.Savepoint = savepoint
	m.SavepointFlag = cmp.Or(m.SavepointFlag, "RehearseOptions.Savepoint")
	view.Migration = &m
	return &view
}

// removeRehearsal cleans up even if the context is canceled.
func removeRehearsal(ctx context.Context, s *session.Session) (shadow.Name, error) {
	site := rehearsalSite(s)
	if session.RehearsalLeft(s.Migration) {
		s.Notef("cleaning up; this includes a wait of %s for the stopped tasks' last offset commit", site.FlushTimeout)
	}
	name, err := site.Remove(context.WithoutCancel(ctx))
	if err != nil {
		return name, hint.Next(fmt.Errorf("rehearse: the cleanup failed: %w", err), "{run:rehearse --cleanup}, after you fix the cause")
	}
	if name != "" {
		s.Notef("removed: connector, offsets and topics of %s", name)
	}
	return name, nil
}

// rehearse checks the real migration, and then cuts over to scratch topics and proves that copy.
func rehearse(ctx context.Context, s *session.Session, o RehearseOptions) (*Rehearsal, error) {
	request, err := s.EarlyRequest(ctx)
	if err != nil {
		return nil, err
	}
	positions, err := positionsOf(ctx, s, request)
	if err != nil {
		return nil, err
	}
	// Not earlier: a mistyped savepoint must not invalidate the last rehearsal.
	if err := os.RemoveAll(s.PathOf(statedir.RehearsalResult)); err != nil {
		return nil, err
	}
	name := shadow.NewName()
	r := &Rehearsal{
		APIVersion: offsetmap.APIVersion, Kind: "Rehearsal", CreatedAt: offsetmap.At(time.Now()),
		Connector: string(name), Setup: session.SetupOf(s.Migration), Steps: []timedStep{},
	}
	s.Notef("checking the real migration")
	if r.Findings, err = s.ForeseeUnattested(ctx, request); err != nil {
		return r, err
	}
	t, err := openTwin(ctx, s, name, request, positions)
	if err != nil {
		return r, err
	}
	defer t.Close()
	s.Notef("rehearsing: cutover")
	began := time.Now()
	// A request that is abandoned could create the connector after the cleanup.
	if _, err := t.Steps.Create(context.WithoutCancel(ctx)); err != nil {
		return r, err
	}
	r.Steps = append(r.Steps, timedStep{"create", time.Since(began).Milliseconds()})
	done, err := t.cutover(ctx)
	if err != nil {
		return r, err
	}
	if err := r.measureAndProve(ctx, t, done, o); err != nil {
		return r, err
	}
	if err := preflight.Blocked(r.Findings); err != nil {
		return r, fmt.Errorf("the scratch topics were copied, but the real cutover would be %w", err)
	}
	return r, nil
}

// measureAndProve measures the connector's rate during the proof, because only a backlog shows it.
func (r *Rehearsal) measureAndProve(ctx context.Context, t *twin, done *migration.CutoverResult, o RehearseOptions) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var measuring sync.WaitGroup
	measuring.Go(func() {
		var err error
		if r.Pace, err = t.Steps.MeasurePace(ctx, done.Plan, nil); err != nil {
			cancel(err)
		}
	})
	if err := r.prove(ctx, t, done, o); err != nil {
		cancel(err)
	}
	measuring.Wait()
	return context.Cause(ctx)
}

// prove waits for the first records and then for all, and sets the proof and the times.
func (r *Rehearsal) prove(ctx context.Context, t *twin, done *migration.CutoverResult, o RehearseOptions) error {
	watch := func(step string, until migration.Until) (err error) {
		t.Notef("rehearsing: %s", step)
		r.Proof, err = t.Steps.Watch(ctx, done.Plan, migration.WatchOptions{Until: until, Within: o.Within, VisibleOnly: true, Progress: o.Progress})
		if r.Proof == nil {
			return err
		}
		return errors.Join(err, t.Save(statedir.Proof, r.Proof))
	}
	entries, err := t.Journal().Read(ctx)
	if err != nil {
		return err
	}
	err = watch("first records", migration.UntilFirst(1))
	firstRecord := time.Now()
	if done.Pause != nil { // the cutover has seen it arrive
		firstRecord = done.Pause.To
	}
	steps, last := stepsOfPause(entries, t.stopped, firstRecord)
	r.Steps = append(r.Steps, steps...)
	if err != nil {
		return err
	}
	r.Steps = append(r.Steps, timedStep{"first records", firstRecord.Sub(last).Milliseconds()})
	if err := watch("full proof", migration.Until{}); err != nil {
		return err
	}
	r.PauseMillis = max(1, firstRecord.Sub(t.stopped).Milliseconds())
	r.CaughtUpMillis = time.Since(firstRecord).Milliseconds()
	r.Steps = append(r.Steps, timedStep{"full proof", r.CaughtUpMillis})
	return nil
}

// stepsOfPause divides the pause by the times at which the journal records the end of each step.
// It also returns the end of the last one.
func stepsOfPause(entries []journal.Entry, from, to time.Time) (steps []timedStep, end time.Time) {
	for _, step := range []struct{ name, op string }{
		{"offsets", journal.OpStopJob}, {"plan", journal.OpPlan}, {"apply", journal.OpApply}, {"verify", journal.OpVerify}, {"start", journal.OpResume},
	} {
		i := slices.IndexFunc(entries, func(e journal.Entry) bool { return e.Act == step.op && e.Phase == journal.PhaseDone })
		end = from
		if i >= 0 {
			end = slices.MinFunc([]time.Time{entries[i].At, to}, time.Time.Compare) // the first record can precede the response to the resume
		}
		steps = append(steps, timedStep{step.name, end.Sub(from).Milliseconds()})
		from = end
	}
	return steps, end
}

func rehearsalSite(s *session.Session) shadow.Site {
	site := shadow.Site{Ledger: s.PathOf(statedir.RehearsalLedger), Target: s.TargetClient, Connect: s.Workers, FlushTimeout: cmp.Or(s.FlushTimeout, 30*time.Second)}
	for _, url := range s.Connect.URLs {
		site.Workers = append(site.Workers, offsetmap.RedactSetting("location", url))
	}
	return site
}
