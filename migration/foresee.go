package migration

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Foresee runs the checks with which [Migration.Cutover] begins, on a trial savepoint of the running
// job, and returns their findings. It makes no draft, and writes to no file, journal or connector.
// The request needs no Dir.
//
// Some findings appear only after another one is waived. Foresee returns those too, so that one set
// of waivers is enough.
//
// The error says why a cutover would fail apart from its findings, for example because the trial savepoint
// cannot be taken or read. If the request has an Assessment, the findings that need no savepoint are
// returned with such an error.
//
// Deprecated: It only joins the packages of this module. Use Discovery.Blocking of package workspace.
func (m *Migration) Foresee(ctx context.Context, req CutoverRequest) ([]offsetmap.Finding, error) {
	state, err := m.JobState(ctx)
	if err != nil {
		return nil, err
	}
	req.Acceptances = slices.Clone(req.Acceptances)
	c := m.newCutover(req)
	c.trial = &trial{}
	c.prior.job = state.Job
	hasOlderRecords := func(t assess.Topic) bool { return len(t.UnreadBelow) > 0 }
	if req.Assessment != nil && slices.ContainsFunc(req.Assessment.Topics, hasOlderRecords) {
		for _, t := range req.Assessment.Topics {
			if t.Target == "" {
				c.prior.unknownTargets = append(c.prior.unknownTargets, t.Source)
			}
		}
		c.req.Assessment = nil // only an assessment from after the savepoint shows that the job has still not read them
	}
	failure := c.checkSuspend(ctx)
	err = c.runTrial(ctx)
	if c.trial.snapshot == nil {
		failure = errors.Join(failure, err)
		if req.Assessment == nil || len(req.Assessment.Positions) == 0 {
			return nil, failure
		}
		c.req.Assessment = req.Assessment
		c.trial.checkResult, err = c.checkRunningJob(ctx)
	}
	const mostRounds = 3 // a scope that counts records can differ in every round
	for round := 0; round < mostRounds && c.assumeWaivers(); round++ {
		c.trial.checkResult, err = c.checkRunningJob(ctx)
	}
	if _, blocked := errors.AsType[*offsetmap.BlockedError](err); !blocked {
		failure = errors.Join(failure, err)
	}
	// This undoes the assumed waivers.
	return offsetmap.Accept(c.trial.report.Findings, req.Acceptances), cmp.Or(ctx.Err(), failure)
}

// assumeWaivers adds a waiver for each blocking finding of the trial that allows one, and reports whether there was any.
func (c *cutover) assumeWaivers() (added bool) {
	for _, f := range c.trial.report.Findings {
		if f.Severity == offsetmap.Block && f.Acceptable != offsetmap.Never {
			waiver := offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: c.m.actor, Reason: "assumed"}
			if sharing.Settles(f) {
				waiver = offsetmap.SharedTarget(f.Scope)
			}
			c.req.Acceptances = append(c.req.Acceptances, waiver)
			added = true
		}
	}
	return added
}
