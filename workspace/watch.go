package workspace

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WatchOptions configure [Workspace.Watch]. The zero value compares all partitions
// up to the source's current end offsets.
type WatchOptions struct {
	// Until, Shard, Within, VisibleOnly, FromStart and Progress are those of [migration.WatchOptions].
	Until       migration.Until
	Shard       migration.Shard
	Within      time.Duration
	VisibleOnly bool
	FromStart   bool
	Progress    func(migration.WatchProgress)
	// Resume saves the progress, and continues where the last such watch of the plan ended. The
	// progress of another plan is moved to another file.
	Resume bool
	// Rounds, if not nil, is called by [Set.Watch] after each round of Follow. It gets every
	// migration, in the order of their names. It is called again if a slow comparison then finds a lost record. Calls never overlap.
	Rounds func([]migration.Round)
	// Apply needs Follow. It applies each change of the files without a digest, as [migration.UpdateOptions.Unattended]
	// does, and restarts failed tasks. An attempt that fails is repeated after 1, 2, 4 and at most 32 rounds. Records are
	// compared after the rollback window too. [Workspace.Watch] then works as [Set.Watch] does, and reads its file again in each round.
	Apply bool

	// At most one of the next three fields may be set.

	// Follow keeps verifying in rounds, and saves the proof after each. Shard and Resume above
	// replace its Shard and Checkpoint. It ends with an error once another plan has been started.
	Follow *migration.FollowOptions
	// BeforeRestart saves the state of the tasks before a planned restart of the workers.
	BeforeRestart bool
	// AfterRestart proves that the tasks have survived that restart.
	AfterRestart bool
}

// Watch compares both clusters record by record, and saves the proof in the state directory,
// whatever its outcome. It changes no connector. After the cutover's proof, it continues where the
// last comparison ended. Without a plan, the result is saved only in the state topic.
//
// The error is nil only if all records that Until and Shard select are proven, and there is no
// [migration.Disruption]. Otherwise it is the verdict of [migration.Migration.Watch], and
// the proof says what was found. The proof is nil if nothing was compared, or if the plan was replaced meanwhile.
// Both results are nil for a connector that is stopped or deleted on purpose, or whose connector.verify is false,
// unless its status has a problem. After a rollback, it logs a warning until the old job runs.
func (w *Workspace) Watch(ctx context.Context, o WatchOptions) (*migration.Proof, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	if o.Apply {
		return nil, w.follower(o).run(ctx)
	}
	s, plan, err := w.running(ctx)
	if err != nil {
		return nil, err
	}
	if needsPlan := o.BeforeRestart || o.AfterRestart || o.Shard.Of > 0 || o.Until != (migration.Until{}); plan == nil && needsPlan {
		_, err := w.Plan()
		return nil, hint.Next(err, "{run:watch}, which needs no plan if the connector is in service")
	}
	proof, verdict := o.run(ctx, s, plan)
	if plan == nil && errors.Is(verdict, outcome.ErrNotInService) {
		if err := w.checkSomethingCopies(ctx); err != nil {
			return nil, err
		}
		_, verdict = w.Plan()
		if verdict != nil && s.Connector.Start != "" {
			verdict = restapi.WithText(verdict, "nothing was compared, because the new copy has not been started")
		}
		return nil, hint.Next(verdict, "{run:status}")
	}
	if proof != nil && successor(s, plan) != "" { // the exit status 1 makes a Job watch the new plan
		return nil, fmt.Errorf("plan %s has been replaced, so its proof was not saved: watch again to prove the new plan", plan.Digest)
	}
	if proof == nil || proof.Plan == "" {
		return proof, verdict
	}
	verdict = s.KeepVerdict(shardFile(statedir.Proof, o.Shard), proof, verdict)
	if verdict == nil && proof.RolledBack && o.Follow == nil {
		if err := w.checkSomethingCopies(ctx); err != nil { // not a failure, because a script may start Flink only after this proof
			s.Warnf("%v", err)
		}
	}
	status := migration.ExitStatus(verdict)
	incomplete := status == migration.ExitNotProven || status == migration.ExitNoProgress
	if incomplete && proof.RolledBack {
		// The usual advice to wait longer is wrong, because no more records will arrive.
		verdict = hint.Next(verdict, "{run:status}, which shows whether the connector is still stopped: the plan was rolled back")
	}
	lacks := errors.Is(verdict, migration.ErrProofFailed) || errors.Is(verdict, migration.ErrProgressWithoutRecords)
	if lacks && !w.history().Plan(proof.Plan).RolledBack && !slices.Contains(hint.Of(verdict).Next.Step(), "--repair") {
		verdict = hint.Next(verdict, "{run:update --dry-run --repair}, to copy again what the target lacks")
	}
	return proof, verdict
}

// checkSomethingCopies returns the error of the status, with its next step, if nothing has taken the place of a stopped connector.
func (w *Workspace) checkSomethingCopies(ctx context.Context) error {
	status, err := w.Status(ctx)
	if err != nil {
		return err
	}
	if err := status.Err(); errors.Is(err, migration.ErrNoProgress) || errors.Is(err, migration.ErrDisrupted) {
		return err
	}
	return nil
}

func (o WatchOptions) check() error {
	both, either := o.BeforeRestart && o.AfterRestart, o.BeforeRestart || o.AfterRestart
	if several := both || either && o.Follow != nil; several {
		return hint.Usagef("WatchOptions: set only one of Follow, BeforeRestart and AfterRestart")
	}
	if o.Apply && (o.Follow == nil || o.Shard.Of > 0) {
		return hint.Usagef("WatchOptions: Apply needs Follow, and takes no Shard")
	}
	return nil
}

// follower returns the follower of only this migration.
func (w *Workspace) follower(o WatchOptions) *follower {
	s := w.session()
	name := s.Connector.Name
	set := Set{Options: optionsOf(s), Only: []string{name}}
	return newFollower(set, func() ([]member, error) {
		m := member{Name: name, Path: s.Path}
		m.Value, m.Err = Open(m.Path, set.quiet().Options)
		return []member{m}, nil
	}, o)
}

func (o WatchOptions) run(ctx context.Context, s *session.Session, plan *offsetmap.Plan) (_ *migration.Proof, err error) {
	once := migration.WatchOptions{Until: o.Until, Shard: o.Shard, Within: o.Within, VisibleOnly: o.VisibleOnly, FromStart: o.FromStart, Progress: o.Progress}
	if o.Resume && plan != nil {
		if once.Checkpoint, err = checkpointOf(s, plan, shardFile(statedir.Checkpoint, o.Shard)); err != nil {
			return nil, err
		}
	}
	switch {
	case o.BeforeRestart:
		return markRestart(ctx, s, plan, once)
	case o.AfterRestart:
		return proveRestart(ctx, s, plan, once)
	case o.Follow != nil:
		rounds := *o.Follow
		rounds.Shard, rounds.Checkpoint = once.Shard, once.Checkpoint
		return follow(ctx, s, plan, rounds)
	default:
		return s.Steps.Watch(ctx, plan, once)
	}
}

// successor returns the digest of the plan that has replaced a plan in the state directory, or "".
func successor(s *session.Session, plan *offsetmap.Plan) string {
	if now, err := session.ReadPlan(s.Dir); err == nil && plan != nil && now.Digest != plan.Digest {
		return now.Digest
	}
	return ""
}

// checkpointOf returns the store in a file of the state directory. It renames the checkpoint of another
// plan, so that the watch begins at the cutover offsets.
func checkpointOf(s *session.Session, plan *offsetmap.Plan, name string) (migration.CheckpointStore, error) {
	path := s.PathOf(name)
	store := migration.FileCheckpoint(path)
	var head struct {
		Plan string `json:"plan"`
	}
	text, _ := userfile.ReadStored(path) // the watch reports a file that cannot be read
	_ = json.Unmarshal(text, &head)
	if head.Plan == "" || head.Plan == plan.Digest {
		return store, nil
	}
	aside := path + "." + statedir.Hash(text)
	s.Notef("note: the saved progress is for another plan, and is moved to %s", aside)
	return store, os.Rename(path, aside)
}

func markRestart(ctx context.Context, s *session.Session, plan *offsetmap.Plan, o migration.WatchOptions) (*migration.Proof, error) {
	mark, proof, err := s.Steps.MarkRestart(ctx, plan, o)
	if err != nil {
		return proof, err
	}
	if err := s.Save(statedir.RestartMark, mark); err != nil {
		return proof, err
	}
	s.Notef("written: %s, %s; now restart the workers one by one", s.PathOf(statedir.RestartMark), english.Count(len(mark.Tasks), "task"))
	return proof, nil
}

func proveRestart(ctx context.Context, s *session.Session, plan *offsetmap.Plan, o migration.WatchOptions) (*migration.Proof, error) {
	mark, err := migration.ReadRestartMark(s.PathOf(statedir.RestartMark))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hint.Next(fmt.Errorf("the state before the restart was not saved: %w", err), "{run:watch --mark-restart}")
	}
	if err != nil {
		return nil, err
	}
	proof, verdict := s.Steps.AfterRestart(ctx, plan, mark, o)
	if proof == nil {
		return nil, verdict
	}
	_, err = s.KeepProof(statedir.RestartProof, proof) // for the acceptance list
	return proof, errors.Join(verdict, err)
}

func follow(ctx context.Context, s *session.Session, plan *offsetmap.Plan, o migration.FollowOptions) (*migration.Proof, error) {
	name, round := shardFile(statedir.Proof, o.Shard), o.Round
	last := s.PathOf(name)
	o.Round = func(p *migration.Proof, verdict error) (err error) {
		switch next := successor(s, plan); {
		case next == "" && p.Plan == "":
			last = "the state topic"
		case next == "":
			last, err = s.KeepProof(name, p)
		case session.History(s.Dir).Plan(next).Start != nil: // before that, a new watch would fail
			err = errors.New("another plan has been started")
		}
		if err != nil || round == nil {
			return err
		}
		return round(p, verdict)
	}
	proof, err := s.Steps.Follow(ctx, plan, o)
	if proof != nil && errors.Is(err, context.Canceled) {
		return proof, fmt.Errorf("%w; the result of the last round is in %s", err, last)
	}
	return proof, err
}

// shardFile is the name of a file of one shard: proof-0-of-4.json.
func shardFile(name string, s migration.Shard) string {
	if s.Of == 0 {
		return name
	}
	ext := filepath.Ext(name)
	return fmt.Sprintf("%s-%d-of-%d%s", strings.TrimSuffix(name, ext), s.Index, s.Of, ext)
}
