package migration

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// fillDeadlines fills in the deadlines for the start and for each rollback path.
func (r *statusReading) fillDeadlines(ctx context.Context, s *Status) {
	body, probe := r.plan.Body, r.m.probe(r.facts.Topics)
	question := preflight.Question{Origin: body.Origin(), Positions: resumePositions(r.plan, nil), Attestations: body.Attestations}
	start, rollback := probe.Deadlines(ctx, r.facts, question)
	started := len(s.Disruptions) > 0
	switch s.Stage {
	case StagePlanned, StageApplying, StageApplied, StageStarted:
		latest := preflight.LatestOf(start)
		if latest.At == nil || !latest.At.Before(body.ExpiresAt.Time) {
			latest = preflight.Latest{At: &body.ExpiresAt, Why: "the plan expires", Unknown: latest.Unknown}
		}
		s.LatestStart = &latest
	case StageUnknown:
		s.LatestStart = &preflight.Latest{Unknown: "it is unknown whether the plan was started"}
	case StageNoConnector, StageSuperseded, StageDrifted:
	default:
		started = true
	}
	if slices.ContainsFunc(body.Rows, r.isRecreated) { // no rollback is possible
		return
	}
	origin := "savepoint"
	if body.Savepoint == nil {
		origin = "committed offsets"
	}
	paths := []RollbackPath{{origin, preflight.LatestOf(rollback)}}
	if started {
		paths = slices.Concat(paths, r.boundaryExpiry(ctx, probe), r.rollbackWindow(), r.groupOffsetsExpiry(ctx))
	}
	slices.SortStableFunc(paths, compareDeadlines)
	s.LatestRollback = paths
}

func (r *statusReading) isRecreated(row offsetmap.Row) bool {
	var none offsetmap.TopicID
	now := valueOf(r.Measured)[row.TopicPartition].TopicID
	return now != none && row.TopicID != none && now != row.TopicID
}

// compareDeadlines orders rollback paths: by deadline, then unknown deadlines, then no deadline.
func compareDeadlines(a, b RollbackPath) int {
	rank := func(w RollbackPath) int {
		switch {
		case w.At != nil:
			return 0
		case w.Unknown != "":
			return 1
		default:
			return 2
		}
	}
	if a.At != nil && b.At != nil {
		return a.At.Compare(b.At.Time)
	}
	return cmp.Compare(rank(a), rank(b))
}

// resumePositions returns the offsets that follow the stored ones, and C for every other partition of the plan.
func resumePositions(plan *offsetmap.Plan, stored history.Offsets) (at []offsetmap.Position) {
	for _, row := range plan.Body.Rows {
		next := row.Next
		if m, found := stored[row.TopicPartition]; found {
			next = m.Next()
		}
		at = append(at, offsetmap.Position{TopicPartition: row.TopicPartition, Next: next})
	}
	return at
}

// boundaryExpiry returns until when the source has the records from Connect's current offsets on, if the
// connector has run.
func (r *statusReading) boundaryExpiry(ctx context.Context, probe preflight.Probe) []RollbackPath {
	h := valueOf(r.History)
	stored, read := r.Stored.Get()
	if ran := h.Resumed || h.Stopped; !read || !ran {
		return nil
	}
	records, _ := probe.Deadlines(ctx, r.facts, preflight.Question{Origin: offsetmap.FromSavepoint, Positions: resumePositions(r.plan, stored.Offsets)})
	return []RollbackPath{{"boundary", preflight.LatestOf(records)}}
}

// rollbackWindow returns the end of the plan's rollback window, counted from the first resume.
func (r *statusReading) rollbackWindow() []RollbackPath {
	resume, attested := r.past.Plan(r.plan.Digest).FirstResume, r.plan.Body.Attestations
	window, err := rollbackWindow(attested)
	if resume == nil || err != nil { // attest/rollback-window has reported the error
		return nil
	}
	why := "the end of the window of " + attested.RollbackWindow.Value + ", counted from the resume"
	return []RollbackPath{{"rollbackWindow", preflight.Latest{At: new(offsetmap.At(resume.At.Add(window))), Why: why}}}
}

// groupOffsetsExpiry returns when the offsets C' may expire in each group that they were committed to.
func (r *statusReading) groupOffsetsExpiry(ctx context.Context) (out []RollbackPath) {
	since := map[string]time.Time{}
	for _, e := range r.past.SentFailbacks(r.plan.Digest) {
		if e.Group != "" {
			since[e.Group] = e.At
		}
	}
	for group, committed := range collect.InOrder(since) {
		kept := r.m.offsetSettings(ctx).expiry(committed)
		latest := preflight.Latest{At: kept.Earliest, Unknown: kept.Unknown}
		if kept.Earliest != nil {
			latest.Why = fmt.Sprintf("the group's offsets may expire: %s is %d", preflight.KeyOffsetsRetention, *kept.RetentionMinutes)
		}
		out = append(out, RollbackPath{"group " + group, latest})
	}
	return out
}
