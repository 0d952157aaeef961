package workspace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/sharedlock"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// jobsAtOnce is how many jobs are checked at the same time. It limits the memory, and the age that
// a job's checks have when its turn comes.
const jobsAtOnce = 24

// Cutover replaces the jobs whose drafts a digest of [Set.DryRun] covers, in the order of their migrations'
// names. It checks many jobs at once, and creates their connectors. It then stops one job at a time, and
// stops the next one only after the proof. The migrations of one job share one stop.
//
// o.Approval is required, and o.Until must be empty. o.Savepoint is only for the one job that is in its pause.
// The functions of o may be called concurrently.
//
// Cutover ends at the first migration that fails, whose result has the error of [Workspace.Cutover]. An idle
// source is no failure: its result has no error, and the stage [migration.StageStarted]. A migration that was
// cut over earlier, and that this call has not checked again, has that stage too, but no plan. A result
// without a value and an error means that the job was not stopped. If none has failed, Cutover ends with [Set.Report].
//
// After a failure or a kill, call Cutover again with the same approval. It first continues the job that is in
// its pause, and does not repeat the proof of a finished cutover. The digest that the status of a paused migration gives continues only its job.
//
// While Cutover runs, [Set.Await] waits, and Init, DryRun, Update and another Cutover of the directory fail with [lock.ErrLocked].
func (s Set) Cutover(ctx context.Context, o CutoverOptions) ([]Result[*CutoverResult], error) {
	if o.Approval.Digest == "" || o.Until != "" {
		return nil, hint.Usagef("the cutover of a directory needs the digest of " + setDryRun + " in {set:CutoverOptions.Approval}, and does not take [[Until||--no-start]]")
	}
	members, unlock, err := s.openLocked(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	drafts, err := s.approvedDrafts(o.Approval.Digest, members)
	if err != nil {
		return nil, err
	}
	c := &setCutover{options: o, drafts: drafts, results: make([]Result[*CutoverResult], len(members)), byName: map[string]*Result[*CutoverResult]{}}
	var approved []member
	for i, m := range members {
		r := &c.results[i]
		r.Name, r.Path = m.Name, m.Path
		c.byName[m.Name] = r
		if drafts[m.Name] != "" {
			r.Err = m.Err
			approved = append(approved, m)
		} else if isPaused(m) {
			r.Err = errPaused(m.Value)
		}
		if m.Err == nil && m.Value.history().Progress.Started {
			r.Value = &CutoverResult{Stage: migration.StageStarted}
		}
	}
	var paused, others [][]member
	for _, job := range jobsOf(approved) {
		if slices.ContainsFunc(job, isPaused) {
			paused = append(paused, job)
		} else {
			others = append(others, job)
		}
	}
	isUsed := func(m member) bool {
		return m.Err == nil && !isPaused(m) && m.Value.history().StopOf(o.Savepoint) != nil
	}
	if o.Savepoint != "" && slices.ContainsFunc(approved, isUsed) { // the same command is being repeated
		c.options.Savepoint = ""
	}
	if c.options.Savepoint != "" && len(paused) != 1 {
		return nil, hint.Usagef("{set:CutoverOptions.Savepoint} is for the one job whose stop was interrupted, but %s in a pause",
			english.Phrase(len(paused), "approved job is", "approved jobs are"))
	}

	ctx = sharedlock.WithSharing(ctx)
	for _, job := range paused {
		c.replace(ctx, 1, job) // in order, so that each sibling finds the savepoint that an earlier one was told
	}
	c.options.Savepoint = ""
	for batch := range slices.Chunk(others, jobsAtOnce) {
		if !c.hasFailed() {
			c.replace(ctx, jobsAtOnce, batch...)
		}
	}
	fallsBehind := func(r Result[*CutoverResult]) bool {
		return r.Value != nil && r.Value.Pace != nil && r.Value.Pace.FallsBehind
	}
	if slices.ContainsFunc(c.results, fallsBehind) {
		return c.results, hint.Next(failure(c.results), "[[Set.DryRunUpdate||{run:update --dry-run}]], after you change the config; when the update is applied, continue with {again}")
	}
	isUndrained := func(r Result[*CutoverResult]) bool {
		return r.Value != nil && haltedInDrain(&r.Value.CutoverResult, r.Err)
	}
	if slices.ContainsFunc(c.results, isUndrained) {
		return c.results, hint.Next(failure(c.results), "{again}, "+hint.WaitOrWaive)
	}
	if c.hasFailed() { // the report of a failure must not wait for the servers
		return c.results, hint.Next(failure(c.results), "{again}, which continues after you fix the cause; if the fix changes a draft, or you roll back, "+setDryRun)
	}
	_, _ = s.Report(ctx) // it also fails for a broken file that was not approved
	return c.results, nil
}

const setDryRun = "[[Set.DryRun||{run:cutover --dry-run}]]"

// approvedDrafts returns the digests of the drafts that an approval covers, by the names of their migrations.
func (s Set) approvedDrafts(digest string, members []member) (drafts map[string]string, _ error) {
	text, _ := userfile.ReadStored(s.draftPath(digest)) // a missing file has another digest
	if jsonfile.Sum(text) == digest && json.Unmarshal(text, &drafts) == nil {
		return drafts, nil
	}
	// The status of a paused migration gives the digest of its own draft, which was approved for that stop.
	for _, job := range jobsOf(members) {
		drafts = map[string]string{}
		for _, m := range job {
			if request := m.Value.history().StopRequest; request != nil && request.Approved != "" {
				drafts[m.Name] = request.Draft
			}
		}
		if len(drafts) == len(job) && slices.Contains(slices.Collect(maps.Values(drafts)), digest) {
			return drafts, nil
		}
	}
	return nil, hint.Next(fmt.Errorf("%w: %s has no intact draft with the digest %s", migration.ErrApproval, s.stateDir(), digest),
		setDryRun+", which gives the digest to approve")
}

// openLocked is open for a cutover, which needs migrations, and the lock of the set.
func (s Set) openLocked(ctx context.Context) (members []member, unlock func(), err error) {
	if members, err = s.open(); len(members) == 0 {
		return nil, nil, cmp.Or(err, hint.Usagef("%s has no migrations: {run:init --all} writes them", s.Dir))
	}
	members = slices.DeleteFunc(members, hasNoCutover)
	unlock, err = s.lock(ctx)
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

// errPaused describes a migration in its pause, with the step that ends that pause.
func errPaused(w *Workspace) error {
	err := hint.Blockedf("nothing is being copied, and no other job is stopped until this migration copies again")
	if step := continuation(w.history()); step != nil {
		return hint.Next(err, "%s, to continue the interrupted cutover", step)
	}
	return hint.Next(err, "{run:status}, which gives the next step")
}

// setCutover is one call of [Set.Cutover].
type setCutover struct {
	options CutoverOptions
	drafts  map[string]string        // the approved digests, by name
	results []Result[*CutoverResult] // an error among them keeps any further job from being stopped
	byName  map[string]*Result[*CutoverResult]
}

func (c *setCutover) hasFailed() bool { return failure(c.results) != nil }

// A memberCutover is the cutover of one migration of a set.
type memberCutover struct {
	member
	job     []member
	result  *Result[*CutoverResult]
	cutover *cutover                 // nil if it could not begin
	phases  *migration.PhasedCutover // likewise
	jobRuns bool
}

// replace prepares all the jobs, and then replaces them one after another, until a migration has failed.
// Nothing slow runs during a pause.
func (c *setCutover) replace(ctx context.Context, checksAtOnce int, jobs ...[]member) {
	var byJob [][]*memberCutover
	for _, job := range jobs {
		join(ctx, job)
		var siblings []*memberCutover
		for _, m := range job {
			siblings = append(siblings, &memberCutover{member: m, job: job, result: c.byName[m.Name]})
		}
		byJob = append(byJob, siblings)
	}
	all := slices.Concat(byJob...)
	parallel.Each(len(all), checksAtOnce, func(i int) { c.check(ctx, all[i]) })

	// A pause is never abandoned, so a job that has already stopped continues whatever else has failed.
	var running, stopped [][]*memberCutover
	for _, job := range byJob {
		if slices.ContainsFunc(job, func(m *memberCutover) bool { return m.jobRuns }) {
			running = append(running, job)
		} else {
			stopped = append(stopped, job)
		}
	}
	parallel.Each(len(stopped), len(stopped), func(i int) {
		replaceJob(ctx, stopped[i])
		finishJob(ctx, stopped[i])
	})

	// A new connector causes a rebalance, so none is created while the checks observe the workers.
	if waiting := slices.Concat(running...); !c.hasFailed() {
		parallel.Each(len(waiting), len(waiting), func(i int) { waiting[i].result.Err = waiting[i].phases.CreateConnector(ctx) })
	}
	for _, job := range running {
		if !c.hasFailed() {
			replaceJob(ctx, job)
		}
		finishJob(ctx, job)
	}
}

// check begins the cutover of a member, and runs its checks.
func (c *setCutover) check(ctx context.Context, m *memberCutover) {
	o := c.options
	o.Approval.Digest = c.drafts[m.Name]
	if o.Savepoint == "" {
		o.Savepoint = m.savepointOfSibling()
	}
	if m.cutover, m.result.Err = m.Value.newCutover(ctx, o, m.Value.proveInSet); m.result.Err != nil {
		return
	}
	if approved := c.options.Approval.Digest; !slices.Contains(slices.Collect(maps.Values(c.drafts)), approved) {
		m.cutover.req.SetDigest = approved
	}
	m.phases = m.Value.session().Steps.PhasedCutover(m.cutover.req)
	m.jobRuns, m.result.Err = m.phases.Check(ctx)
}

// savepointOfSibling returns the final savepoint if a kill has left it only in a sibling's journal. An application
// cluster and a stop command report it only once.
func (m *memberCutover) savepointOfSibling() string {
	own := m.Value.history()
	if own.StopState != history.StopPending {
		return ""
	}
	for _, sibling := range m.job {
		other := sibling.Value.history()
		if other.StopState != history.StopDone || other.Stop.Stop.ID != own.Stop.Stop.ID {
			continue
		}
		if stop := other.Stop.Stop; stop.Application || !stop.IsOwn() {
			return stop.Savepoint
		}
	}
	return ""
}

func replaceJob(ctx context.Context, job []*memberCutover) {
	var phases []*migration.PhasedCutover
	for _, m := range job {
		if m.phases != nil {
			phases = append(phases, m.phases)
		}
	}
	migration.ReplaceJob(ctx, phases...)
}

// finishJob proves the copies of a job that was replaced, and sets the results of its migrations.
func finishJob(ctx context.Context, job []*memberCutover) {
	parallel.Each(len(job), len(job), func(i int) {
		m := job[i]
		defer m.Value.Close()
		if m.phases == nil {
			return
		}
		done, err := m.phases.Finish(ctx)
		if keepsRunning := err == nil && done.Stage == ""; keepsRunning {
			return
		}
		m.result.Value, m.result.Err = m.cutover.finish(ctx, done, err)
		if done.Stage == migration.StageProven {
			_ = statedir.Write(m.Value.session().PathOf(statedir.Done), done.Plan.Digest) // without it, the proof is repeated
		}
		// The step of one migration would continue only that one.
		if slices.Equal(hint.Of(m.result.Err).Next.Step(), m.cutover.options.step()) {
			m.result.Err = hint.Next(m.result.Err, "[[Set.Cutover with the same approval, after you fix the cause||]]")
		}
	})
}

// proveInSet is the proof of a cutover in a set. The proof of a finished cutover is kept, because a repeated cutover would
// otherwise read all that the earlier jobs' connectors have copied since. An idle source is no error.
func (w *Workspace) proveInSet(ctx context.Context, plan *offsetmap.Plan, o WatchOptions) (*migration.Proof, error) {
	var finished string
	_, _ = readRecord(w.session().PathOf(statedir.Done), &finished)
	proof, err := migration.ReadProof(w.session().PathOf(statedir.Proof))
	if err == nil && finished == plan.Digest && proof.Plan == plan.Digest && proof.ReachesEnd() && proof.Err() == nil {
		return proof, nil
	}
	proof, err = w.Watch(ctx, o)
	if errors.Is(err, migration.ErrNotProven) && proof != nil && proof.Outcome == history.OutcomeNothingToCopy {
		err = proof.Disruptions.Err()
	}
	return proof, err
}
