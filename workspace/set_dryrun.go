package workspace

import (
	"context"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// DryRun calls [Workspace.DryRun] for every migration that is not cut over yet, and returns one digest
// for the drafts that are ready. All jobs keep running. The result of a migration that was cut over
// earlier has neither a draft nor an error. A file that replaces no job has no result.
//
// A migration is ready only if all migrations of its job are, and if no other one writes to its target topics, unless both share them.
// One that is blocked or cannot be read has
// an error in its result, and does not keep the others from being approved.
//
// DryRun fails, and returns no digest, if migrations are left but none is ready, or if the job of a migration
// has stopped and nothing copies its topics. If all migrations are cut over, there is no digest and no error.
func (s Set) DryRun(ctx context.Context) (results []Result[*migration.Draft], digest string, err error) {
	members, unlock, err := s.openLocked(ctx)
	if err != nil {
		return nil, "", err
	}
	defer unlock()
	for _, job := range jobsOf(members) {
		join(ctx, job)
	}
	var round session.Round
	defer round.Close()
	results = each(members, jobsAtOnce, func(w *Workspace) (*migration.Draft, error) {
		if w.history().Progress.Started {
			return nil, nil //nolint:nilnil // it needs no draft
		}
		// The checks would retry for minutes, and take a savepoint in vain.
		err := round.AskWorkers(ctx, w.session().Connect)
		if errors.Is(err, connectrest.ErrUnreachable) || errors.Is(err, connectrest.ErrNoAnswer) {
			return nil, err
		}
		draft, err := w.draft(ctx)
		if migration.ExitStatus(err) == migration.ExitBlocked && w.isInService(ctx, &round) {
			return nil, nil //nolint:nilnil // it was cut over from another state directory
		}
		return draft, err
	})
	checkTargets(members, results)
	drafts := map[string]string{}
	var ready []*session.Session
	var paused error
	for i, m := range members {
		r := &results[i]
		if isPaused(m) {
			paused = errPaused(m.Value)
			r.Err = paused
		}
		if r.Value == nil {
			continue
		}
		if r.Err == nil {
			r.Err = checkSiblings(m.Value, members, results)
		}
		if r.Err == nil {
			drafts[r.Name] = r.Value.Digest
			ready = append(ready, m.Value.session())
		} else {
			r.Value = nil
		}
	}
	if paused != nil {
		return results, "", hint.Next(failure(results), "%s", hint.Of(paused).Next)
	}
	if len(drafts) == 0 || ctx.Err() != nil {
		return results, "", hint.Next(failure(results), "{again}, after you fix the cause")
	}
	s.Options.internal().AdviseHeap(ctx, ready...)
	text, _ := jsonfile.Encode(drafts) // it has only strings
	digest = jsonfile.Sum(text)
	return results, digest, statedir.Write(s.draftPath(digest), drafts)
}

// isInService reports whether the connector is in service as the files describe it. One that differs,
// or that these workers do not have, may be another job's.
func (w *Workspace) isInService(ctx context.Context, round *session.Round) bool {
	status, err := round.Status(ctx, w.session())
	return err == nil && status.InService && !status.UpdatePending && !status.Disruptions.Has(migration.CauseConnectorDeleted)
}

// checkTargets refuses each draft with a target topic that another draft, or a migration that is cut over, has too.
// Only copies of different topics may share one. The checks of one migration may see the other writer only after its job has stopped.
func checkTargets(members []member, drafts []Result[*migration.Draft]) {
	type writer struct {
		index  int
		source [2]string // its cluster and topic
	}
	writers := map[[2]string][]writer{} // by cluster and topic
	for i, m := range members {
		var plan *offsetmap.Plan
		if draft := drafts[i].Value; draft != nil {
			plan = &offsetmap.Plan{Body: draft.Body}
		} else if drafts[i].Err == nil {
			plan, _ = m.Value.Plan() // its status reports a plan that cannot be read
		}
		if plan == nil {
			continue
		}
		for from, topic := range collect.InOrder(session.TargetsOf(plan)) {
			own := writer{i, [2]string{plan.Body.Source.ID, from}}
			target := [2]string{plan.Body.Target.ID, topic}
			for _, other := range writers[target] {
				err := checkSharing(members[other.index], m, topic, other.source == own.source)
				for _, blocked := range []int{other.index, i} {
					if err != nil && drafts[blocked].Value != nil {
						drafts[blocked].Err = err
					}
				}
			}
			writers[target] = append(writers[target], own)
		}
	}
}

// checkSharing returns an error unless two migrations may both write to a target topic.
func checkSharing(a, b member, topic string, hasSameSource bool) error {
	const both = "the migrations %s and %s both write to topic %s of the same cluster: "
	switch {
	case hasSameSource, a.Value.job() == b.Value.job():
		return hint.Blockedf(both+"remove one, or correct its target", a.Name, b.Name, topic)
	case !sharing.IsStated(a.Value.session().Accept, topic), !sharing.IsStated(b.Value.session().Accept, topic):
		return hint.Blockedf(both+"if that is intended, add sharedTargets: [%q] to both. Otherwise remove one, or correct its target", a.Name, b.Name, topic, topic)
	default:
		return nil
	}
}

// checkSiblings refuses a migration unless all others of its job have drafts, and stop the job in the same way.
func checkSiblings(w *Workspace, members []member, drafts []Result[*migration.Draft]) error {
	for i, m := range members {
		switch {
		case m.Err != nil, m.Value.job() != w.job():
		case drafts[i].Value == nil, drafts[i].Err != nil:
			return hint.Blockedf("the job keeps running, because migration %s replaces another part of it, and is not ready", m.Name)
		case m.Value.stopMethod() != w.stopMethod():
			return hint.Blockedf("the job keeps running, because migration %s shares its stop: "+
				"give both the same flink.stop, flink.stopCommand and flink.savepointDir", m.Name)
		}
	}
	return nil
}

func (w *Workspace) stopMethod() string {
	flink := w.session().Flink
	return fmt.Sprint(flink.Stop == config.StopManually, flink.StopCommand, flink.SavepointDir)
}
