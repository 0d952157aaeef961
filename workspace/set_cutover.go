package workspace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/osuser"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/internal/turn"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// jobsAtOnce is how many jobs are checked at the same time. It limits the memory, and the age that
// a job's checks have when its turn comes.
const jobsAtOnce = 24

// DryRun calls [Workspace.DryRun] for every migration that is not cut over yet, and returns one digest
// for the drafts that are ready. All jobs keep running. The result of a migration that was cut over
// earlier has neither a draft nor an error. A file that replaces no job has no result.
//
// A migration is ready only if all migrations of its job are, and if no other one writes to its target topics.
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
		draft, err := w.DryRun(ctx)
		if migration.ExitStatus(err) == migration.ExitBlocked && w.isInService(ctx, &round) {
			return nil, nil //nolint:nilnil // it was cut over from another state directory
		}
		return draft, err
	})
	checkTargets(members, results)
	drafts, paused := map[string]string{}, false
	for i, m := range members {
		r := &results[i]
		if isPaused(m) {
			paused = true
			r.Err = errors.Join(errPaused, r.Err)
		}
		if r.Value == nil {
			continue
		}
		if r.Err = cmp.Or(r.Err, checkSiblings(m.Value, members, results)); r.Err == nil {
			drafts[r.Name] = r.Value.Digest
		} else {
			r.Value = nil
		}
	}
	if paused || len(drafts) == 0 || ctx.Err() != nil {
		return results, "", failure(results)
	}
	text, _ := jsonfile.Encode(drafts) // it has only strings
	digest = jsonfile.Sum(text)
	return results, digest, statedir.Write(s.draftPath(digest), drafts)
}

// isInService reports whether the connector is in service as the files describe it. One that differs may be another job's.
func (w *Workspace) isInService(ctx context.Context, round *session.Round) bool {
	status, err := round.Status(ctx, w.session())
	return err == nil && status.InService && !status.UpdatePending
}

// checkTargets refuses each draft with a target topic that another draft, or a migration that is cut over, has too.
// The checks of one migration may see the other writer only after its job has stopped.
func checkTargets(members []member, drafts []Result[*migration.Draft]) {
	writers := map[[2]string][]int{} // by cluster and topic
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
		for _, topic := range slices.Compact(slices.Sorted(maps.Values(session.TargetsOf(plan)))) {
			target := [2]string{plan.Body.Target.ID, topic}
			for _, other := range writers[target] {
				err := hint.Blockedf("the migrations %s and %s both write to topic %s of the same cluster: remove one, or correct its target. "+
					"If two writers are intended, cut each migration over alone", members[other].Name, m.Name, topic)
				for _, blocked := range []int{other, i} {
					if drafts[blocked].Value != nil {
						drafts[blocked].Err = err
					}
				}
			}
			writers[target] = append(writers[target], i)
		}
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

// Cutover replaces the jobs whose drafts a digest of [Set.DryRun] covers, in the order of their migrations'
// names. It checks many jobs at once, and creates their connectors. It then stops one job at a time, and
// stops the next one only after the proof. The migrations of one job share one stop.
//
// o.Approval is required, and o.Until and o.Savepoint must be empty. The functions of o may be called concurrently.
//
// Cutover ends at the first migration that fails, whose result has the error of [Workspace.Cutover]. An idle
// source is no failure: its result has no error, and the stage [migration.StageStarted]. A migration that was
// cut over earlier, and that this call has not checked again, has that stage too, but no plan. A result
// without a value and an error means that the job was not stopped. If none has failed, Cutover ends with [Set.Report].
//
// After a failure or a kill, call Cutover again with the same approval. It first continues the job that is in
// its pause, and does not repeat a proof that has passed. While it runs, other calls for the directory fail.
func (s Set) Cutover(ctx context.Context, o CutoverOptions) ([]Result[*CutoverResult], error) {
	if o.Approval.Digest == "" || o.Until != "" || o.Savepoint != "" {
		return nil, hint.Usagef("the cutover of a directory needs the digest of {run:cutover --dry-run} in {set:CutoverOptions.Approval}, " +
			"and takes [[neither Until nor Savepoint||neither --no-start nor --savepoint]]")
	}
	members, unlock, err := s.openLocked(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	c := &setCutover{options: o, results: make([]Result[*CutoverResult], len(members)), byName: map[string]*Result[*CutoverResult]{}}
	text, _ := userfile.ReadStored(s.draftPath(o.Approval.Digest)) // a missing file has another digest
	if jsonfile.Sum(text) != o.Approval.Digest || json.Unmarshal(text, &c.drafts) != nil {
		return nil, hint.NoNext(fmt.Errorf("%w: %s has no intact draft with the digest %s: repeat the dry run, and approve the digest that it gives",
			migration.ErrApproval, s.stateDir(), o.Approval.Digest))
	}
	var approved []member
	for i, m := range members {
		r := &c.results[i]
		r.Name, r.Path = m.Name, m.Path
		c.byName[m.Name] = r
		if c.drafts[m.Name] != "" {
			r.Err = m.Err
			approved = append(approved, m)
		} else if isPaused(m) {
			r.Err = errPaused
		}
		if m.Err == nil && m.Value.history().Progress.Started {
			r.Value = &CutoverResult{CutoverResult: migration.CutoverResult{Stage: migration.StageStarted}}
		}
	}
	var running [][]member
	for _, job := range jobsOf(approved) {
		if slices.ContainsFunc(job, isPaused) {
			c.replace(ctx, 1, job) // in order, so that each sibling finds the savepoint that an earlier one was told
		} else {
			running = append(running, job)
		}
	}
	for batch := range slices.Chunk(running, jobsAtOnce) {
		if failure(c.results) == nil {
			c.replace(ctx, jobsAtOnce, batch...)
		}
	}
	if err = failure(c.results); err == nil { // the report of a failure must not wait for the servers
		_, _ = s.Report(ctx) // it also fails for a broken file that was not approved
	}
	return c.results, err
}

// openLocked is open for a cutover, which needs migrations, and the lock of the set.
func (s Set) openLocked(ctx context.Context) (members []member, unlock func(), err error) {
	if members, err = s.open(); len(members) == 0 {
		return nil, nil, cmp.Or(err, hint.Usagef("%s has no migrations: {run:init --all} writes them", s.Dir))
	}
	members = slices.DeleteFunc(members, hasNoCutover)
	unlock, err = statedir.TakeLock(ctx, s.stateDir(), "", osuser.Name())
	return members, unlock, err
}

// hasNoCutover reports whether a member is a new copy or an adopted connector.
func hasNoCutover(m member) bool {
	return m.Err == nil && !m.Value.session().ReplacesJob() && !isPaused(m)
}

// jobsOf groups the members that could be read by their jobs, and keeps their order.
func jobsOf(members []member) (jobs [][]member) {
	for _, m := range members {
		if m.Err != nil {
			continue
		}
		if i := slices.IndexFunc(jobs, func(job []member) bool { return job[0].Value.job() == m.Value.job() }); i >= 0 {
			jobs[i] = append(jobs[i], m)
		} else {
			jobs = append(jobs, []member{m})
		}
	}
	return jobs
}

func (w *Workspace) history() *history.View { return session.History(w.Dir()) }

// isPaused reports whether the journal says that neither the job nor the connector copies.
func isPaused(m member) bool { return m.Err == nil && !m.Value.history().IdleSince.IsZero() }

var errPaused = hint.Next(hint.Blockedf("nothing is being copied, and no other job is stopped until this migration copies again. "+
	"If a cutover of the directory was interrupted, repeat it with the same approval"), "{run:status}, which gives the next step")

// setCutover is one call of [Set.Cutover].
type setCutover struct {
	options CutoverOptions
	drafts  map[string]string        // the approved digests, by name
	results []Result[*CutoverResult] // an error among them keeps any further job from being stopped
	byName  map[string]*Result[*CutoverResult]
}

// replace prepares all the jobs, and then replaces them one after another, until a migration has failed. Each
// cutover runs only from one wait at its gate to the next, so nothing slow runs during a pause: see package turn.
func (c *setCutover) replace(ctx context.Context, checksAtOnce int, jobs ...[]member) {
	steps := map[string]func() (struct{}, bool){}
	for _, job := range jobs {
		join(ctx, job)
		stop := &turn.Stop{}
		for _, m := range job {
			next, end := iter.Pull(func(yield func(struct{}) bool) {
				c.run(turn.With(ctx, &turn.Gate{Yield: yield, Stop: stop}), m, job)
			})
			defer end()
			steps[m.Name] = next
		}
	}
	advance := func(members []member, atOnce int) (ok bool) {
		parallel.Each(len(members), atOnce, func(i int) { steps[members[i].Name]() })
		return failure(c.results) == nil
	}
	// A new connector causes a rebalance, so none is created while the checks observe the workers.
	all := slices.Concat(jobs...)
	ok := advance(all, checksAtOnce) && advance(all, len(all))
	for _, job := range jobs {
		ok = ok && advance(job, len(job)) // repeat the checks
		ok = ok && advance(job, 1)        // record the intent; the first sibling describes the stop
		ok = ok && advance(job, len(job)) // stop, start and prove
	}
}

// run is the whole cutover of one member of a job.
func (c *setCutover) run(ctx context.Context, m member, job []member) {
	defer m.Value.Close()
	o, own := c.options, m.Value.history()
	o.Approval.Digest = c.drafts[m.Name]
	// An application cluster and a stop command report the savepoint only once, so after a kill only a sibling's journal may have it.
	for _, sibling := range job {
		other := sibling.Value.history()
		finished := own.StopState == history.StopPending && other.StopState == history.StopDone && other.Stop.Stop.ID == own.Stop.Stop.ID
		if !finished {
			continue
		}
		if stop := other.Stop.Stop; stop.Application || !stop.IsOwn() {
			o.Savepoint = stop.Savepoint
		}
	}
	done, err := m.Value.Cutover(ctx, o)
	if slices.Equal(hint.Of(err).Next.Step(), o.step()) {
		err = hint.NoNext(err) // it is the set's cutover that must be repeated
	}
	if r := c.byName[m.Name]; !errors.Is(err, turn.ErrEnded) {
		r.Value, r.Err = done, err
	}
}

// proveInSet is the proof of a cutover in a set. A proof that has passed is kept, because a repeated cutover would
// otherwise read all that the earlier jobs' connectors have copied since. An idle source is no error.
func (w *Workspace) proveInSet(ctx context.Context, plan *offsetmap.Plan, o WatchOptions) (*migration.Proof, error) {
	proof, err := migration.ReadProof(w.session().PathOf(statedir.Proof))
	if err == nil && proof.Plan == plan.Digest && proof.ReachesEnd() && proof.Err() == nil {
		return proof, nil
	}
	proof, err = w.Watch(ctx, o)
	if errors.Is(err, migration.ErrNotProven) && proof != nil && proof.Outcome == history.OutcomeNothingToCopy {
		err = proof.Disruptions.Err()
	}
	return proof, err
}
