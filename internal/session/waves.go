package session

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Widen stops the connector, and gives it the config of the migration file. It also returns the
// plan of the previous wave: the last one under earlier, or else the current plan.
func (s *Session) Widen(ctx context.Context) (*migration.ReconfigureResult, *offsetmap.Plan, error) {
	known, err := s.plans()
	if err != nil {
		return nil, nil, err
	}
	file := s.PathOf(statedir.Plan)
	if n := len(s.Earlier); n > 0 {
		file = s.Earlier[n-1]
	}
	previous := known[file]
	if previous == nil {
		return nil, nil, hint.Next(hint.Blockedf("%w: %s", ErrNoPlan, file), "{run:plan}")
	}
	o, err := s.waveOptions(ctx, previous, known)
	if err != nil {
		return nil, nil, err
	}
	done, err := s.Steps.Reconfigure(ctx, previous, o)
	return done, previous, err
}

// SavePreviousPlan copies the current plan to a file that the next wave's plan does not replace.
func (s *Session) SavePreviousPlan() (path string, _ error) {
	content, err := userfile.ReadStored(s.PathOf(statedir.Plan))
	if err != nil {
		return "", err
	}
	path = s.PathOf("plan-" + statedir.Hash(content) + ".json")
	return path, migration.WriteFile(path, content)
}

// ResumeWave resumes the stopped wave whose plan has the approval's digest.
func (s *Session) ResumeWave(ctx context.Context, approval migration.Approval) (*migration.Started, error) {
	known, err := s.plans()
	if err != nil {
		return nil, err
	}
	for _, plan := range known {
		if plan.Digest != approval.Digest {
			continue
		}
		o, err := s.waveOptions(ctx, plan, known)
		if err != nil {
			return nil, err
		}
		return s.Steps.ResumeWave(ctx, plan, approval, o)
	}
	return nil, hint.Blockedf("no plan in %s or in the earlier section of {file} has the digest %s", s.Dir, approval.Digest)
}

// plans reads every plan in the state directory and under earlier, keyed by file.
func (s *Session) plans() (map[string]*offsetmap.Plan, error) {
	out := map[string]*offsetmap.Plan{}
	for _, file := range slices.Concat(s.filesLike("plan*.json"), s.Earlier) {
		plan, err := migration.ReadPlan(file)
		if err != nil {
			return nil, err
		}
		out[file] = plan
	}
	return out, nil
}

// waveOptions returns the options for a step on the plan's wave: the waivers, and the plans of later
// waves that were rolled back. Package migration validates those plans against the journal.
func (s *Session) waveOptions(ctx context.Context, plan *offsetmap.Plan, known map[string]*offsetmap.Plan) (migration.ReconfigureOptions, error) {
	o := migration.ReconfigureOptions{Acceptances: s.Waivers(config.OfCutover)}
	past := history.Read(ctx, s.Journal(), "")
	if past.Err != nil {
		return o, past.Err
	}
	byDigest := map[string]*offsetmap.Plan{}
	for _, p := range known {
		later := slices.ContainsFunc(p.Body.Earlier, func(e offsetmap.EarlierPlan) bool { return e.Digest == plan.Digest })
		if later && past.Plan(p.Digest).LastRollbackDone {
			byDigest[p.Digest] = p
		}
	}
	for _, digest := range collect.SortedKeys(byDigest) {
		o.GivenUp = append(o.GivenUp, byDigest[digest])
	}
	return o, nil
}
