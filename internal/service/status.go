package service

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file reads the facts about a connector. It compares no records, and changes nothing.

// Status is the present state of a connector.
type Status struct {
	Facts
	Verdict
}

// Status returns the present state. If records wait for longer than usual, it may take five seconds to see whether they move.
func (c *Connector) Status(ctx context.Context) (*Status, error) { return c.judged(ctx, true) }

// Health is [Connector.Status] without the lag.
func (c *Connector) Health(ctx context.Context) (*Status, error) { return c.judged(ctx, false) }

func (c *Connector) judged(ctx context.Context, withLag bool) (*Status, error) {
	s, err := c.readListed(ctx)
	if err != nil {
		return nil, err
	}
	if c.Listing != nil && s.isAboutToStop() { // otherwise the round would report that the connector runs in spite of the rollback
		err = c.poll(ctx, rollbackStopWait, func() (_ bool, err error) {
			if err = c.Sleep(ctx, time.Second); err == nil { // each read lists both clusters
				s, err = c.read(ctx)
			}
			return err != nil || !s.isAboutToStop(), err
		})
		if err != nil {
			return nil, err
		}
	}
	lost := s.unassignLostTasks()
	f := Facts{Record: s.record, Managed: s.isManaged(), Wanted: s.State, Exists: s.exists, Connector: s.status, Unverified: s.Unverified}
	if len(lost) > 0 {
		f.Found.add(WorkerLost, "Connect reports tasks of connector %s as RUNNING on %s, but the workers' group has lost that worker: "+
			"Connect moves its tasks after scheduled.rebalance.max.delay.ms", s.Name, english.Join(escape.Names(lost)))
	}
	s.readCopier(ctx, &f)
	if f.Managed {
		s.readInService(ctx, &f, withLag)
	} else if err := s.readOutOfService(ctx, &f); err != nil {
		return nil, err
	}
	s.judgeLeftBehind(&f)
	return &Status{f, Judge(f)}, ctx.Err()
}

// rollbackStopWait is how long a rollback may take from its entry in the record to the stop of the connector.
const rollbackStopWait = 20 * time.Second

// isAboutToStop reports whether a rollback has just begun, and has not stopped the connector yet.
func (s *state) isAboutToStop() bool {
	for _, t := range s.record.Topics {
		if t.Ends != nil && !t.Removed {
			return false
		}
	}
	return s.record.Phase == statetopic.Rollback && s.hasStarted() && s.Now().Sub(s.record.PausedAt) < rollbackStopWait
}

// readCopier finds out what copies the records.
func (s *state) readCopier(ctx context.Context, f *Facts) {
	var jobs []string
	if f.Managed || s.record.Phase != "" {
		jobs = s.runningJobs(ctx, f.Managed) // after a rollback, only a job that runs ends the pause
	}
	mirrors := slices.ContainsFunc(s.status.Tasks, func(t connectrest.TaskStatus) bool { return t.State == connectrest.StateRunning })
	switch {
	case mirrors && len(jobs) > 0:
		f.Copier = Both
	case mirrors:
		f.Copier = MirrorMaker
	case len(jobs) > 0:
		f.Copier = Flink
	case !f.Managed && s.record.Phase == "":
		f.Copier = UnknownCopier
	default:
		f.Copier = Nothing
	}
	for _, id := range jobs {
		if f.Managed && s.isActive() {
			f.Found.add(JobRunning, "the old job runs again, and duplicates what connector %s copies: %s, and turn off whatever has restarted it", s.Name, s.HowToStop(ctx, id))
		}
	}
}

func (s *state) readInService(ctx context.Context, f *Facts, withLag bool) {
	topics := s.topics(s.effective())
	s.judgeConfig(f)
	s.judgeConnector(f, topics)
	s.judgeStore(ctx, f)
	if s.phase() == statetopic.Absent && !s.exists {
		return
	}
	if s.phase() == statetopic.Running && !s.Unverified {
		f.Behind = s.progress.Behind
	}
	for _, name := range s.missing() {
		f.Found.add(TopicMissing, "the source does not list topic %s, which the connector's topics name: remove it there, or create it, or let this login describe it", name)
	}
	found, notes := s.uncovered(ctx)
	f.Found, f.Notes = append(f.Found, found...), append(f.Notes, notes...)
	topics = slices.DeleteFunc(topics, (*topic).isDeleted)
	intact := collect.Without(topics, func(t *topic) bool { return t.replacement() != "" })
	logs := s.logsOf(ctx, intact, withLag)
	s.judgeLogs(ctx, f, intact, logs)
	var lags map[string]Lag
	if f.HasLag = withLag && len(intact) == len(topics) && !f.Found.Has(Unreadable, Unverifiable); withLag {
		tasksRun := TaskProblem(s.Name, s.status, s.tasks) == "" && !f.Found.Has(NoPartition)
		lags = s.measureLag(ctx, intact, logs, tasksRun)
	}
	for _, t := range topics {
		f.Copies = append(f.Copies, Copy{t.name, t.Target, lags[t.name], s.verified(t)})
	}
}

// logsOf returns the round's logs, unless they lack a partition or show one as behind. They may be seconds old.
func (s *state) logsOf(ctx context.Context, topics []*topic, withLag bool) *Logs {
	if s.Listing != nil && s.Listing.Logs != nil && withLag {
		logs := s.Listing.Logs()
		if len(logs.unread(topics)) == 0 && !slices.ContainsFunc(s.estimate(topics, logs), func(q *queue) bool { return !q.isFresh }) {
			return logs
		}
	}
	return s.readLogs(ctx, topics)
}

// readOutOfService is for a connector that has no record, or that a cutover or a rollback has taken out of service.
func (s *state) readOutOfService(ctx context.Context, f *Facts) (err error) {
	if f.Found, err = s.unaccounted(ctx); err != nil || s.record.Phase != statetopic.Rollback && s.record.Phase != statetopic.Returned {
		return err
	}
	topics := slices.DeleteFunc(s.allTopics(), (*topic).isDeleted)
	for _, t := range topics {
		if s.record.Origin != "" && !t.Removed {
			f.Copies = append(f.Copies, Copy{Topic: t.name, Target: t.Target, Verified: s.verified(t)})
		}
	}
	if f.Copier != Nothing {
		return nil
	}
	// The old job may run on another cluster, or under another name. Only its records show it then.
	topics = slices.DeleteFunc(topics, func(t *topic) bool { return t.LeftBehind || t.Removed })
	logs := s.readLogs(ctx, topics)
	isMeasured, hasGrown, waits := false, false, false
	for _, t := range topics {
		for partition, stopped := range t.Ends {
			source, target := logs.ends(t, partition)
			isMeasured = true
			hasGrown = hasGrown || target > stopped.Target
			waits = waits || source > stopped.Source
		}
	}
	switch isUnfinished := s.record.Phase == statetopic.Rollback && s.record.Origin != ""; {
	case hasGrown:
		f.Copier = UnknownCopier
		f.Notes = append(f.Notes, "Flink does not list the old job as running, but the target has received records since the rollback, so the job may run elsewhere")
	case !isUnfinished && (!isMeasured || !waits && s.jobName() == ""):
		f.Copier = UnknownCopier
		f.Notes = append(f.Notes, "neither Flink nor the target's records show whether the old job is running")
	}
	return nil
}

// unassignLostTasks corrects the status of the tasks whose worker has died, and returns those workers. A worker
// writes the status of its own tasks, so they stay RUNNING until another worker starts them.
func (s *state) unassignLostTasks() (workers []string) {
	if s.Listing == nil || s.Listing.LostWorkers == nil || !s.isManaged() || !s.isActive() {
		return nil
	}
	s.status.Tasks = slices.Clone(s.status.Tasks)
	for i, t := range s.status.Tasks {
		if t.State == connectrest.StateRunning && slices.Contains(s.Listing.LostWorkers(), t.WorkerID) {
			s.status.Tasks[i].State = connectrest.StateUnassigned
			workers = append(workers, t.WorkerID)
		}
	}
	return collect.SortedUnique(workers)
}

// isManaged reports whether the files govern the connector. A connector that has tasks is past its cutover, even if
// the cutover was killed before it could record that.
func (s *state) isManaged() bool {
	switch s.record.Phase {
	case "":
		return s.hasStarted()
	case statetopic.Cutover:
		return s.hasStarted() && s.Cutover == nil
	default:
		return s.record.Phase.InService()
	}
}

// unaccounted returns the problem of a connector without a record that is not running, and that no running job replaces.
func (s *state) unaccounted(ctx context.Context) (found Problems, _ error) {
	if s.record.Phase == "" && !s.exists && s.MustExist && s.State != statetopic.Absent {
		found.add(Misnamed, "the workers have no connector %s, and the files name neither a job to replace nor the start of a new copy", s.Name)
	}
	if s.record.Phase != "" || !s.isStopped() || !s.isMirror() || s.State != statetopic.Running || len(s.runningJobs(ctx, true)) > 0 {
		return found, nil
	}
	stored, err := s.readOffsets(ctx)
	if len(stored) > 0 {
		found.add(Halted, "connector %s is %s and has offsets, but neither the state topic nor a state directory says why. "+
			"If it is in a cutover or was rolled back, continue where that state directory is", s.Name, s.status.Connector.State)
	}
	return found, err
}

// isIdle reports whether some partitions are not being copied, because the connector is stopped or a task has failed.
func (s *state) isIdle() bool { return !s.isActive() || FailureOf(s.status, s.live) != "" }

// longestUpdate is the time after which an update without a lease counts as interrupted.
const longestUpdate = 10 * time.Minute

// isUpdating reports whether an update is in progress.
func (s *state) isUpdating() bool {
	switch pending := s.record.Pending; {
	case pending == nil:
		return false
	case s.stored != nil:
		return s.Store.Claimed(s.Name)
	default:
		return s.Now().Sub(pending.At) < longestUpdate
	}
}

// drift returns the sorted keys in which the connector's config differs from the approved one. Secrets are not compared.
func (s *state) drift() []string {
	switch {
	case !s.exists || !s.record.Phase.InService():
		return nil
	case s.record.Config == nil:
		return []string{"unknown-keys"}
	}
	live := s.live.Redacted()
	if pending := s.record.Pending; pending != nil && maps.Equal(live, pending.Config) {
		return nil
	}
	return mm2config.ChangedKeys(s.record.Config, live)
}

// judgeConfig compares the connector and its record with the files.
func (s *state) judgeConfig(f *Facts) {
	toUpdate := func(format string, args ...any) { f.ToUpdate = append(f.ToUpdate, fmt.Sprintf(format, args...)) }
	if s.record.Pending != nil {
		toUpdate("an update is in progress, or was interrupted")
	}
	if s.isUpdating() {
		return
	}
	f.Drift = s.drift()
	switch {
	case len(f.Drift) > 0:
		toUpdate("%s", DescribeDrift(f.Drift))
	case s.exists && s.State != statetopic.Absent && !maps.Equal(s.wanted(), s.live):
		toUpdate("the migration's config has changes that are not applied yet")
	}
	switch {
	case !s.record.Phase.InService():
		toUpdate("connector %s is running, but it is not in service yet, so a recreated topic or a change by hand is not noticed", s.Name)
	case s.phase() != s.State, s.stored != nil && s.record.Phase != s.State:
		toUpdate("the files say that connector %s should be %s, and that is not applied yet", s.Name, s.State)
	}
}

// phase returns what the connector was last told to be. Without a record in the store, a connector that is
// as the files say counts as told so.
func (s *state) phase() statetopic.Phase {
	actual := statetopic.Running
	if !s.exists {
		actual = statetopic.Absent
	} else if s.isStopped() {
		actual = statetopic.Stopped
	}
	if actual == statetopic.Running || s.stored == nil && actual == s.State {
		return actual
	}
	return s.record.Phase
}

// DescribeDrift describes the keys of [Facts.Drift].
func DescribeDrift(keys []string) string {
	return "the connector's config differs from the approved one in " + english.Join(escape.Names(keys))
}

// longestRecovery is how long restarted tasks count as failing, unless a comparison finds that they have caught up.
const longestRecovery = 10 * time.Minute

// judgeConnector judges the state of the connector and its tasks.
func (s *state) judgeConnector(f *Facts, topics []*topic) {
	if s.progress.Doubt != "" {
		f.Doubt = "the last comparison ended with " + s.progress.Doubt
	}
	problem, restarts := TaskProblem(s.Name, s.status, s.tasks), s.progress.Restarts
	isRecent := s.Now().Sub(restarts.At) < longestRecovery
	isStarting := s.Cutover != nil && !s.isIn(cmp.Or(s.stored, s.local)) && s.Now().Sub(s.record.ChangedAt) < s.StartWait
	switch phase := s.phase(); {
	case s.isUpdating():
		f.Doubt = cmp.Or(FailureOf(s.status, s.live), f.Doubt)
	case !s.exists && phase == statetopic.Stopped:
		f.Found.add(Deleted, "the workers do not have the stopped connector %s: it was deleted, or is on other workers", s.Name)
	case !s.exists && phase != statetopic.Absent:
		f.Found.add(Deleted, "connector %s has been deleted, so nothing is copied. Connect keeps its offsets. An operator such as Strimzi deletes a connector that has no resource", s.Name)
	case s.isStopped() && s.record.Pending != nil && s.record.Pending.HasOffsets:
		f.Found.add(Halted, "connector %s was not started, because %s", s.Name, earlierOffsets)
	case s.isStopped() && s.record.Pending != nil && s.record.Pending.Stops:
		f.Found.add(Halted, "connector %s is %s, because an update was interrupted", s.Name, s.status.Connector.State)
	case s.isStopped() && phase == statetopic.Running:
		f.Found.add(Halted, "connector %s is %s, so nothing is copied: find out who changed its state", s.Name, s.status.Connector.State)
	case !s.isActive():
	case FailureOf(s.status, s.live) != "" && s.failsOnRecord():
		f.Found.add(RecordRefused, "%s", FailureOf(s.status, s.live))
	case FailureOf(s.status, s.live) != "":
		f.Found.add(TaskFailed, "%s", FailureOf(s.status, s.live))
	case f.Found.Has(WorkerLost):
	case problem != "" && len(sourceNames(topics)) > 0 && isStarting:
		f.Doubt = "not every task has started yet"
	case problem != "" && len(sourceNames(topics)) > 0:
		f.Found.add(TasksMissing, "%s", problem)
	case isRecent && restarts.Count > 1:
		f.Found.add(KeepsFailing, "the tasks of connector %s have failed %d times, and have not caught up since: search the worker's log for the cause", s.Name, restarts.Count)
	case isRecent:
		f.Doubt = "a task has failed and was restarted since the last complete comparison"
	}
}

// verified returns what the comparisons of a topic have found.
func (s *state) verified(t *topic) Verified {
	v := Verified{Partial: t.Adopted, Reread: t.progress.Reread, Since: t.progress.Since, Until: t.progress.ProvenAt, HasRecords: t.progress.Journaled}
	if covered := cmp.Or(t.progress.Covered, len(t.progress.Partitions)); covered < len(t.source.Partitions) {
		v.Until = time.Time{}
	}
	v.Skipped = t.skippedRecords()
	if t.Target == "" {
		v.Unknown = unknownTarget
	}
	if detail := t.replacement(); detail != "" {
		v.Faults = []string{detail}
		return v
	}
	for _, partition := range t.source.Partitions {
		p := t.progress.Partitions[partition]
		v.HasRecords = v.HasRecords || p.Copied > 0 || p.Verified > p.Source // the position may not have moved yet
		v.Duplicates += t.duplicates(partition)
		v.Foreign += s.foreignIn(t, partition)
		v.Uncompared += p.Uncompared
		if f := p.Fault; f != nil {
			v.Faults = append(v.Faults, DescribeFault(t.sourceOf(partition), *f))
			if isSaved := s.progress.Topics[t.name].Partitions[partition].Fault != nil; isSaved {
				v.FailedAt = f.At
			}
		}
	}
	return v
}

// DescribeFault says where a fault is, and what it is.
func DescribeFault(tp offsetmap.TopicPartition, f statetopic.Fault) string {
	where := tp.String()
	if !isUnlocated(&f) {
		where += fmt.Sprintf(", from source offset %d", f.First)
	}
	if f.Truncated || f.At.IsZero() {
		return fmt.Sprintf("the copy is damaged in %s: %s", where, f.Detail)
	}
	return fmt.Sprintf("the comparison at %s failed in %s: %s", offsetmap.At(f.At), where, f.Detail)
}

// waivesWriters reports whether other producers may write to a topic's target.
func (s *state) waivesWriters(t *topic) bool {
	return t.Shared || s.isWaived(checkid.TargetOtherWriters, t.Target)
}

func (s *state) isWaived(check, scope string) bool {
	return slices.ContainsFunc(s.Waivers, func(a offsetmap.Acceptance) bool { return a.Check == check && a.Scope == scope })
}

// judgeLogs checks the logs of the topics against the last comparison.
func (s *state) judgeLogs(ctx context.Context, f *Facts, topics []*topic, logs *Logs) {
	for _, t := range topics {
		if stall := preflight.MissingPartitions(s.effective(), t.name, len(t.source.Partitions), len(t.target.Partitions)); stall != "" {
			f.Found.add(NoPartition, "%s", stall)
		}
		for partition, at := range collect.InOrder(t.progress.Partitions) {
			if at.Verified > at.Source && t.hasNewLeader(partition, at) { // only a position can be checked without a comparison
				f.Doubt = cmp.Or(f.Doubt, fmt.Sprintf("%s or its copy has had a new leader since the last comparison", t.sourceOf(partition)))
			}
		}
		if sign := t.progress.OtherWriter; sign != "" && s.isActive() && !s.Unverified && !s.waivesWriters(t) {
			f.Found.add(OtherWriter, "%s: stop that producer, which may be the old job at another address", sign)
		}
	}
	if unread := logs.unread(topics); len(unread) > 0 {
		f.Found.add(Unreadable, "the end offsets of %s or of the copy could not be read: a partition may have no leader", english.List(unread, 5))
	}
	if err := s.checkPositions(ctx, topics, logs.ends); err != nil {
		f.Found.add(Unreadable, "a partition has a new leader, and it is unknown whether the new leader has all verified records: %v", err)
	}
	if s.isUpdating() {
		return
	}
	if s.exists && s.isIdle() {
		ctx, cancel := context.WithTimeout(ctx, lagTimeout)
		defer cancel()
		backlogs, err := s.backlogs(ctx, topics)
		if err != nil {
			f.Found.add(Unreadable, "it is unknown whether the source still has the records that are not copied yet: %v", err)
		}
		for _, l := range expired(backlogs) {
			f.Found.add(Damaged, "%s", l)
		}
	}
	if !f.Found.Has(OtherWriter) && !s.Unverified && s.phase() == statetopic.Running { // the start of a stopped copy checks for another writer
		s.judgeGrowth(f, topics, logs)
	}
}

// judgeGrowth compares the end offsets with the last comparison. Each new source offset explains at most one new
// target record, so a target that has grown by more has duplicates, or another producer's records.
func (s *state) judgeGrowth(f *Facts, topics []*topic, logs *Logs) {
	var extra int64
	var where english.ListBuilder
	for _, t := range topics {
		for partition, p := range collect.InOrder(t.progress.Partitions) {
			sourceEnd, targetEnd := logs.ends(t, partition)
			offsetsAreCopies := p.Copied > 0 && p.Fault == nil && !p.TargetGaps && !s.waivesWriters(t)
			if n := targetEnd - p.Target - p.LaterRepeated - p.LaterForeign - (sourceEnd - p.Source); n > 0 && offsetsAreCopies && sourceEnd >= 0 {
				extra += n
				where.Add("%s", t.targetOf(partition))
			}
		}
	}
	if extra > 0 {
		f.Found.add(Unexplained, "since the last comparison, the target has received %s more than the source, in %s: "+
			"they are duplicates after a crash, or another producer writes there", english.Count(extra, "record"), &where)
	}
}

func (s *state) jobName() string {
	if s.record.Origin == "" {
		return cmp.Or(s.record.Job, s.Job)
	}
	return s.record.Job
}

// runningJobs returns the ids of the running jobs that have the old job's name or id.
func (s *state) runningJobs(ctx context.Context, orStarting bool) []string {
	name := s.jobName()
	if name == "" || s.Jobs == nil {
		return nil
	}
	return slices.DeleteFunc(s.Jobs(ctx, name, orStarting), func(id string) bool {
		return slices.Contains(s.record.OtherJobs, id) || s.isWaived(checkid.FlinkNamesakeRunning, id)
	})
}
