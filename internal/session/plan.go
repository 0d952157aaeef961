package session

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// MakePlan makes a plan, and saves it with the results of its checks. Unless replace is set, it
// keeps a stored plan that equals the new one, and refuses any other.
func (s *Session) MakePlan(ctx context.Context, replace bool) (*offsetmap.Plan, error) {
	request, err := s.Request(ctx)
	if err != nil {
		return nil, err
	}
	path := s.PathOf(statedir.Plan)
	before, err := userfile.ReadStored(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if before != nil && !replace {
		return s.unchangedPlan(ctx, path, request)
	}
	var results preflight.Document
	request.Judged = func(r preflight.Report) { results = r.Document(time.Now(), s.Names(nil)) }
	plan, err := s.Steps.MakePlan(ctx, request)
	if err != nil {
		return nil, err
	}
	if err := s.Save(statedir.Preflight, results); err != nil {
		return nil, err
	}
	if err := migration.ReplacePlan(path, plan); err != nil {
		return nil, err
	}
	if before != nil {
		s.Notef("the previous plan is saved as %s", s.PathOf("plan-"+statedir.Hash(before)+".json"))
	}
	s.Notef("written: %s", path)
	return plan, nil
}

// unchangedPlan returns the plan in the file if a new plan would be the same. Any other plan
// blocks.
func (s *Session) unchangedPlan(ctx context.Context, path string, request migration.PlanRequest) (*offsetmap.Plan, error) {
	blocked := func(format string, args ...any) error {
		return hint.Next(hint.Blockedf("%s: %w", path, fmt.Errorf(format, args...)), "{run:plan --replace}")
	}
	old, err := migration.ReadPlan(path)
	if errors.Is(err, migration.ErrMemory) { // the plan may be good
		return nil, err
	}
	if err == nil {
		err = old.CheckExpiry(time.Now())
	}
	if err != nil {
		return nil, blocked("a plan already exists, but it is no longer usable: %w", err)
	}
	switch err := s.Steps.CheckApplicable(ctx, old); {
	case errors.Is(err, migration.ErrDrift):
		return nil, blocked("a plan already exists, but it can no longer be applied or started: %w", ReasonsOf(err))
	case err != nil:
		return nil, fmt.Errorf("plan: %w", err)
	}
	switch differs, err := s.Steps.DiffPlan(ctx, old, request); {
	case err != nil:
		return nil, err
	case differs != "":
		return nil, blocked("a different plan already exists, %s, made at %s: %s", old.Digest, old.Body.CreatedAt, differs)
	}
	s.Notef("kept: %s", path)
	return old, nil
}

// ReasonsOf drops "apply refused" from an error of CheckApplicable, for commands that did not
// try to apply the plan.
func ReasonsOf(err error) error {
	if refused, ok := errors.AsType[*migration.RefusedError](err); ok {
		reasons := *refused
		reasons.Act = ""
		return &reasons
	}
	return err
}

// FindBackup reads the backup with the digest. Its error lists the backups that exist.
func (s *Session) FindBackup(digest string) (*migration.OffsetsBackup, error) {
	b, err := migration.ReadOffsetsBackup(s.PathOf(statedir.Backup(digest)))
	switch {
	case err == nil && b.Digest == digest:
		return b, nil
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}
	var have []string
	for _, f := range s.filesLike("offsets-*.json") {
		b, err := migration.ReadOffsetsBackup(f)
		if err != nil {
			have = append(have, err.Error())
			continue
		}
		have = append(have, fmt.Sprintf("%s, taken at %s before plan %s", b.Digest, b.Body.CreatedAt, b.Body.Plan))
	}
	if len(have) == 0 {
		return nil, hint.Blockedf("there is no backup in %s: {run:apply} makes one before it writes offsets", s.Dir)
	}
	return nil, hint.Blockedf("there is no backup %s in %s; these backups exist:\n  %s", digest, s.Dir, strings.Join(have, "\n  "))
}
