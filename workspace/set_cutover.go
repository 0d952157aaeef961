package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/osuser"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/internal/turn"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// jobsAtOnce is how many jobs are checked at the same time. It limits the memory, and the age that
// a job's checks have when its turn comes.
const jobsAtOnce = 24

// DryRun calls [Workspace.DryRun] for every migration that is not cut over yet, and returns one digest
// for the drafts that are ready. All jobs keep running. The result of a migration that was cut over
// earlier has neither a draft nor an error.
//
// A migration is ready only if all migrations of its job are. One that is blocked or cannot be read has
// an error in its result, and does not keep the others from being approved.
//
// DryRun fails, and returns no digest, if migrations are left but none is ready, or if the job of a migration
// has stopped and nothing copies its topics. If all migrations are cut over, there is no digest and no error.
func (s Set) DryRun(ctx context.Context) (results []Result[*migration.Draft], digest string, _ error) {
	members, _, unlock, err := s.openJobs(ctx)
	if err != nil {
		return nil, "", err
	}
	defer unlock()
	results = each(members, jobsAtOnce, func(w *Workspace) (*migration.Draft, error) {
		if w.history().Progress.Started {
			return nil, nil //nolint:nilnil // it is cut over
		}
		return w.DryRun(ctx)
	})
	drafts := map[string]string{}
	for _, r := range results {
		if r.Value != nil {
			drafts[r.Name] = r.Value.Digest
		}
	}
	ready, paused := maps.Clone(drafts), false
	for i, m := range members {
		r := &results[i]
		if err := checkNotPaused(m); err != nil {
			paused = true
			r.Err = errors.Join(err, r.Err)
		} else if r.Value != nil {
			r.Err = checkSiblings(m, members, drafts)
		}
		if r.Err != nil {
			r.Value = nil
			delete(ready, m.Name)
		}
	}
	if paused || len(ready) == 0 || ctx.Err() != nil {
		return results, "", cmp.Or(ctx.Err(), failure(results))
	}
	digest, err = s.seal("draft", ready)
	return results, digest, err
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
// without a value and an error means that the job was not stopped.
//
// After a failure or a kill, call Cutover again with the same approval. It first continues the job that is in
// its pause, and does not repeat a proof that has passed. While it runs, other calls for the directory fail.
func (s Set) Cutover(ctx context.Context, o CutoverOptions) ([]Result[*CutoverResult], error) {
	if o.Approval.Digest == "" || o.Until != "" || o.Savepoint != "" {
		return nil, hint.Usagef("the cutover of a directory needs the digest of {run:cutover --dry-run} in {set:CutoverOptions.Approval}, " +
			"and takes [[neither Until nor Savepoint||neither --no-start nor --savepoint]]")
	}
	drafts, err := s.sealed("draft", o.Approval.Digest)
	if err != nil {
		return nil, err
	}
	members, jobs, unlock, err := s.openJobs(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	c := &setCutover{options: o, drafts: drafts, members: members}
	c.begin()
	var running [][]int
	for _, job := range jobs {
		job = slices.DeleteFunc(job, func(i int) bool { return drafts[members[i].Name] == "" }) // begin has refused half a job
		if slices.ContainsFunc(job, func(i int) bool { return checkNotPaused(members[i]) != nil }) {
			c.replace(ctx, [][]int{job}, 1) // in order, so that each sibling finds the savepoint that an earlier one was told
		} else if len(job) > 0 {
			running = append(running, job)
		}
	}
	for batch := range slices.Chunk(running, jobsAtOnce) {
		if failure(c.results) == nil {
			c.replace(ctx, batch, jobsAtOnce)
		}
	}
	return c.results, failure(c.results)
}

// openJobs locks and opens the set. Each job has the indexes of its members, which know of each other.
func (s Set) openJobs(ctx context.Context) (members []member, jobs [][]int, unlock func(), err error) {
	if members, err = s.open(); len(members) == 0 {
		return nil, nil, nil, cmp.Or(err, hint.Usagef("%s has no migrations: {run:init --all} writes them", s.Dir))
	}
	grouped := map[string]bool{}
	for _, first := range members {
		if first.Err != nil || grouped[first.Name] {
			continue
		}
		siblings := append([]member{first}, first.Value.siblingsIn(members)...)
		conflict := join(ctx, siblings)
		var job []int
		for _, sibling := range siblings {
			i := slices.IndexFunc(members, func(m member) bool { return m.Name == sibling.Name })
			members[i].Err = conflict
			grouped[sibling.Name] = true
			job = append(job, i)
		}
		jobs = append(jobs, job)
	}
	unlock, err = statedir.TakeLock(ctx, s.stateDir(), "", osuser.Name())
	return members, jobs, unlock, err
}

func (w *Workspace) history() *history.View { return session.History(w.Dir()) }

// checkNotPaused fails if the journal says that neither the job nor the connector copies.
func checkNotPaused(m member) error {
	if m.Value == nil {
		return nil
	}
	if since := m.Value.history().IdleSince; !since.IsZero() {
		return hint.Next(hint.Blockedf("nothing has been copying since %s, and no other job is stopped until this migration copies again. "+
			"If a cutover of the directory was interrupted, repeat it with the same approval", offsetmap.At(since)), "{run:status}, which gives the next step")
	}
	return nil
}

// checkSiblings refuses a migration unless all others of its job have drafts, and stop the job in the same way.
func checkSiblings(m member, members []member, drafts map[string]string) error {
	stopOf := func(m member) string {
		flink := m.Value.session().Flink
		return fmt.Sprintf("%t %q %q", flink.Stop == config.StopManually, flink.StopCommand, flink.SavepointDir)
	}
	for _, sibling := range m.Value.siblingsIn(members) {
		switch {
		case drafts[sibling.Name] == "":
			return hint.Blockedf("the job keeps running, because migration %s replaces another part of it, and is not ready", sibling.Name)
		case stopOf(sibling) != stopOf(m):
			return hint.Blockedf("the job keeps running, because migration %s shares its stop: "+
				"give both the same flink.stop, flink.stopCommand and flink.savepointDir", sibling.Name)
		}
	}
	return nil
}

// setCutover is one call of [Set.Cutover].
type setCutover struct {
	options CutoverOptions
	drafts  map[string]string // the approved digests, by name
	members []member
	results []Result[*CutoverResult] // they begin with those of the members, in their order
}

// begin sets the results to what the files say. An error among them keeps any further job from being stopped.
func (c *setCutover) begin() {
	missing := maps.Clone(c.drafts)
	for _, m := range c.members {
		delete(missing, m.Name)
		r := Result[*CutoverResult]{Name: m.Name, Path: m.Path}
		switch {
		case c.drafts[m.Name] == "":
			r.Err = checkNotPaused(m)
		case m.Err != nil:
			r.Err = m.Err
		default:
			r.Err = checkSiblings(m, c.members, c.drafts)
		}
		if m.Value != nil && m.Value.history().Progress.Started {
			r.Value = &CutoverResult{}
			r.Value.Stage = migration.StageStarted
		}
		c.results = append(c.results, r)
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		c.results = append(c.results, Result[*CutoverResult]{Name: name, Err: hint.Blockedf("this approved migration is no longer in the directory")})
	}
}

// replace prepares all the jobs, and then replaces them one after another, until a migration has failed. Each
// cutover runs only from one wait at its gate to the next, so nothing slow runs during a pause: see package turn.
func (c *setCutover) replace(ctx context.Context, jobs [][]int, checksAtOnce int) {
	steps := map[int]func() (struct{}, bool){}
	for _, job := range jobs {
		stop := &turn.Stop{}
		for _, i := range job {
			next, end := iter.Pull(func(yield func(struct{}) bool) {
				c.run(turn.With(ctx, &turn.Gate{Yield: yield, Stop: stop}), i)
			})
			defer end()
			steps[i] = next
		}
	}
	advance := func(members []int, atOnce int) (ok bool) {
		parallel.Each(len(members), atOnce, func(i int) { steps[members[i]]() })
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

// run is the whole cutover of one member.
func (c *setCutover) run(ctx context.Context, i int) {
	m, o := c.members[i], c.options
	defer m.Value.Close()
	o.Approval.Digest = c.drafts[m.Name]
	// An application cluster reports its savepoint only once, so after a kill only a sibling's journal may have it.
	if own := m.Value.history(); own.StopState == history.StopPending {
		for _, sibling := range m.Value.siblingsIn(c.members) {
			if other := sibling.Value.history(); other.StopState == history.StopDone && other.Stop.Stop.ID == own.Stop.Stop.ID {
				o.Savepoint = other.Stop.Stop.Savepoint
			}
		}
	}
	done, err := m.Value.Cutover(ctx, o)
	if slices.Equal(hint.Of(err).Next.Step(), o.step()) {
		err = hint.NoNext(err) // it is the set's cutover that must be repeated
	}
	if !errors.Is(err, turn.ErrEnded) {
		c.results[i].Value = done
		c.results[i].Err = err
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
