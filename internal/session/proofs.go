package session

import (
	"errors"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
)

// KeepProof writes a proof to a file of the state directory, and returns the path that it used.
// After a rollback nothing more is copied, so an incomplete proof does not contradict an earlier
// result. The earlier result then stays in place, and the incomplete proof is stored elsewhere.
func (s *Session) KeepProof(name string, proof *migration.Proof) (string, error) {
	path := s.PathOf(name)
	before, err := migration.ReadProof(path)
	if err == nil && before.Plan == proof.Plan && outweighs(before, proof) && History(s.Dir).Plan(proof.Plan).LastRollbackDone {
		s.Notef("the plan was rolled back, so %s keeps its earlier result: %s at %s", path, before.Outcome, before.CreatedAt)
		other := filepath.Join(s.Dir, statedir.OtherProofs, "after-rollback-"+name)
		return other, statedir.Write(other, proof)
	}
	kept, err := migration.ReplaceProof(path, proof)
	if kept != "" {
		s.Notef("note: the previous proof is saved as %s", kept)
	}
	return path, err
}

// KeepVerdict saves the last proof of a watch, and returns its verdict with the next step.
func (s *Session) KeepVerdict(name string, proof *migration.Proof, verdict error) error {
	path, err := s.KeepProof(name, proof)
	if err != nil {
		return errors.Join(verdict, err)
	}
	s.Notef("written: %s", path)
	return WithNextStep(proof, verdict)
}

// WithNextStep adds the proof's own next step to a verdict that more time would not change.
func WithNextStep(proof *migration.Proof, verdict error) error {
	if next, final := proof.Next(); final && errors.Is(verdict, migration.ErrNotProven) {
		return hint.Next(verdict, "%s: %s", hint.Step(next.Command), next.Why)
	}
	return verdict
}

// MergeProofs combines the proofs of all shards into proof.json: those in the given files, or else
// those in the state directory. It returns the verdict as the error.
func (s *Session) MergeProofs(files []string) (*migration.Proof, error) {
	plan, err := ReadPlan(s.Dir)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		const pattern = "proof-*-of-*.json"
		if files = s.filesLike(pattern); len(files) == 0 {
			return nil, hint.Errorf("there is no %s: watch each shard first, for example with {run:watch --shard 0/4}", s.PathOf(pattern))
		}
	}
	parts := make([]*migration.Proof, len(files))
	for i, file := range files {
		if parts[i], err = migration.ReadProof(file); err != nil {
			return nil, err
		}
	}
	whole, err := migration.MergeProofs(plan, parts...)
	if err != nil {
		return nil, err
	}
	whole = whole.WithJournal(plan, History(s.Dir).Entries)
	return whole, s.KeepVerdict(statedir.Proof, whole, whole.Err())
}

// outweighs reports whether a proof is better evidence for an ended migration than a later proof.
func outweighs(before, later *migration.Proof) bool {
	switch {
	case foundFault(later):
		return false
	case foundFault(before):
		return true
	default:
		return before.ShowsEveryRecord() && (later.Err() != nil || !later.ReachesEnd())
	}
}

func foundFault(p *migration.Proof) bool { return migration.ExitStatus(p.Err()) == migration.ExitProof }
