// Package judge is the only judge of a running connector's copy. [Read] gathers the [Facts], and
// [Judge] turns them into the stage, the problems and the next step.
package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file reads the facts about a connector. It compares no records, and changes nothing.

// Status is the present state of a connector.
type Status struct {
	Facts
	Verdict
}

// Read returns the present state. If records wait for longer than usual, it takes five seconds to see whether they move,
// or up to two of Connect's commit intervals if only the commits show that.
func Read(ctx context.Context, c *service.Connector) (*Status, error) { return judged(ctx, c, true) }

// Health is [Read] without the lag.
func Health(ctx context.Context, c *service.Connector) (*Status, error) { return judged(ctx, c, false) }

func judged(ctx context.Context, c *service.Connector, withLag bool) (*Status, error) {
	s, err := c.ReadListed(ctx)
	if err != nil {
		return nil, err
	}
	if s, err = awaitRollbackStop(ctx, c, s); err != nil {
		return nil, err
	}
	lost := unassignLostTasks(s)
	f := Facts{Record: s.Record, Managed: s.IsManaged(), Wanted: s.State, Exists: s.Exists, Connector: s.Status, Unverified: s.Unverified}
	if len(lost) > 0 {
		f.Found.add(WorkerLost, "Connect reports tasks of connector %s as RUNNING on %s, but the workers' group has lost that worker: "+
			"Connect moves its tasks after scheduled.rebalance.max.delay.ms", s.Name, english.Join(escape.Names(lost)))
	}
	readCopier(ctx, s, &f)
	if f.Managed {
		readInService(ctx, s, &f, withLag)
	} else if err := readOutOfService(ctx, s, &f); err != nil {
		return nil, err
	}
	judgeLeftBehind(s, &f)
	return &Status{f, Judge(f)}, ctx.Err()
}

// readCopier finds out what copies the records.
func readCopier(ctx context.Context, s *service.Snapshot, f *Facts) {
	var jobs []string
	if f.Managed || s.Record.Phase != "" {
		jobs = RunningJobs(ctx, s, f.Managed) // after a rollback, only a job that runs ends the pause
	}
	mirrors := slices.ContainsFunc(s.Status.Tasks, func(t connectrest.TaskStatus) bool { return t.State == connectrest.StateRunning })
	switch {
	case mirrors && len(jobs) > 0:
		f.Copier = Both
	case mirrors:
		f.Copier = MirrorMaker
	case len(jobs) > 0:
		f.Copier = Flink
	case !f.Managed && s.Record.Phase == "":
		f.Copier = UnknownCopier
	default:
		f.Copier = Nothing
	}
	for _, id := range jobs {
		if f.Managed && s.IsActive() {
			f.Found.add(JobRunning, "the old job runs again, and duplicates what connector %s copies: %s, and turn off whatever has restarted it", s.Name, s.HowToStop(ctx, id))
		}
	}
}

var kindOfOmission = map[service.Cause]Kind{
	service.WorkersUnreachable: Unreadable,
	service.NoTopicShown:       Unverifiable,
	service.SkippedTopic:       NeverCopied,
}

func readInService(ctx context.Context, s *service.Snapshot, f *Facts, withLag bool) {
	s.AddHidden(ctx)
	topics := s.Topics(s.Effective())
	judgeConfig(s, f)
	judgeConnector(s, f, topics)
	judgeStore(ctx, s, f)
	if s.Phase() == statetopic.Absent && !s.Exists {
		return
	}
	if s.Phase() == statetopic.Running && !s.Unverified {
		f.Behind = s.Progress.Behind
	}
	for _, name := range s.Missing() {
		f.Found.add(TopicMissing, "the source does not list topic %s: remove it from topics in the connector's config, or create it, or let this login describe it", name)
	}
	found, notes := s.Uncovered(ctx)
	for _, omission := range found {
		f.Found.add(kindOfOmission[omission.Cause], "%s", omission.Detail)
	}
	f.Notes = append(f.Notes, notes...)
	judgeEnded(s, f, topics)
	topics = slices.DeleteFunc(topics, (*service.Topic).IsDeleted)
	intact := collect.Without(topics, func(t *service.Topic) bool { return t.Replacement() != "" || t.IsHidden })
	for _, t := range topics {
		if t.IsHidden {
			f.Found.add(Hidden, "%s", t.DescribeHidden())
		}
	}
	logs := logsOf(ctx, s, intact, withLag)
	judgeLogs(ctx, s, f, intact, logs)
	var lags map[string]lag.Lag
	if f.HasLag = withLag && len(intact) == len(topics) && !f.Found.Has(Unreadable, Unverifiable); withLag {
		tasksRun := service.TaskProblem(s.Name, s.Status, s.Tasks) == "" && !f.Found.Has(NoPartition)
		lags = lag.Measure(ctx, s, intact, logs, tasksRun)
	}
	for _, t := range topics {
		f.Copies = append(f.Copies, Copy{t.Name, t.Target, lags[t.Name], verified(s, t, logs)})
	}
}

// judgeEnded adds a problem for each gap of a topic whose copy has ended, until a waiver accepts it.
func judgeEnded(s *service.Snapshot, f *Facts, selected []*service.Topic) {
	ended := collect.Without(selected, func(t *service.Topic) bool { return !t.IsDeleted() })
	for name, recorded := range collect.InOrder(s.Record.Topics) {
		if recorded.Removed && !recorded.LeftBehind && !slices.ContainsFunc(selected, func(t *service.Topic) bool { return t.Name == name }) {
			ended = append(ended, s.Topic(name, s.Effective()))
		}
	}
	for _, t := range ended {
		if wasRemovedFirst := t.ExistedAtRemoval && !slices.Contains(selected, t); !t.SourceExists() && !wasRemovedFirst {
			f.DeletedTopics = append(f.DeletedTopics, t.Name)
		}
		if t.Removed && slices.ContainsFunc(collect.SortedKeys(t.Ends), t.IsPartlyCompared) {
			f.PartlyCompared = append(f.PartlyCompared, t.Name)
		}
		for _, gap := range s.Gaps(t) {
			if s.Accepts(gap) {
				f.LostInEndedTopics += max(1, gap.Missing+gap.Altered)
				continue
			}
			f.Found.add(Unrepairable, "%s. %s", DescribeFault(gap.TopicPartition, gap.Fault), gap.Advice(t))
		}
	}
}

// logsOf returns the round's logs, unless they lack a partition or show one as behind. They may be seconds old.
func logsOf(ctx context.Context, s *service.Snapshot, topics []*service.Topic, withLag bool) *service.Logs {
	if s.Listing != nil && s.Listing.Logs != nil && withLag {
		logs := s.Listing.Logs()
		if len(logs.Unread(topics)) == 0 && !slices.ContainsFunc(lag.Estimate(ctx, s, topics, logs), func(q *lag.Queue) bool { return !q.IsFresh }) {
			return logs
		}
	}
	return lag.Read(ctx, s.Connector, topics)
}

// unassignLostTasks corrects the status of the tasks whose worker has died, and returns those workers. A worker
// writes the status of its own tasks, so they stay RUNNING until another worker starts them.
func unassignLostTasks(s *service.Snapshot) (workers []string) {
	if s.Listing == nil || s.Listing.LostWorkers == nil || !s.IsManaged() || !s.IsActive() {
		return nil
	}
	s.Status.Tasks = slices.Clone(s.Status.Tasks)
	for i, t := range s.Status.Tasks {
		if t.State == connectrest.StateRunning && slices.Contains(s.Listing.LostWorkers(), t.WorkerID) {
			s.Status.Tasks[i].State = connectrest.StateUnassigned
			workers = append(workers, t.WorkerID)
		}
	}
	return collect.SortedUnique(workers)
}

// Unaccounted returns the problem of a connector without a record that is not running, and that no running job replaces.
func Unaccounted(ctx context.Context, s *service.Snapshot) (found Problems, _ error) {
	if s.Record.Phase == "" && !s.Exists && s.MustExist && s.State != statetopic.Absent {
		found.add(Misnamed, "the workers have no connector %s, and the files name neither a job to replace nor the start of a new copy", s.Name)
	}
	// The files of a migration may say "stopped" during its cutover or rollback. A new copy has neither.
	needsRecord := s.State == statetopic.Running || s.State == statetopic.Stopped && s.Start != ""
	if s.Record.Phase != "" || !s.IsStopped() || !s.IsMirror() || !needsRecord || len(RunningJobs(ctx, s, true)) > 0 {
		return found, nil
	}
	stored, err := s.ReadOffsets(ctx)
	if len(stored) > 0 {
		advice := "If it is in a cutover or was rolled back, continue where that state directory is"
		if s.Start != "" {
			advice = "If it belongs to another copy, change connector.name"
		}
		found.add(Halted, "connector %s is %s and has offsets, but neither the state topic nor a state directory says why. %s", s.Name, s.Status.Connector.State, advice)
	}
	return found, err
}

// judgeConfig compares the connector and its record with the files.
func judgeConfig(s *service.Snapshot, f *Facts) {
	toUpdate := func(format string, args ...any) { f.ToUpdate = append(f.ToUpdate, fmt.Sprintf(format, args...)) }
	if s.Record.Pending != nil {
		toUpdate("an update is in progress, or was interrupted")
	}
	if s.IsUpdating() {
		return
	}
	f.Drift = s.DriftedKeys()
	switch {
	case len(f.Drift) > 0:
		toUpdate("%s", DescribeDrift(f.Drift))
	case s.Exists && s.State != statetopic.Absent && !maps.Equal(s.Wanted(), s.Live):
		toUpdate("the migration's config has changes that are not applied yet")
	}
	switch {
	case !s.Record.Phase.InService():
		toUpdate("connector %s is running, but it is not in service yet, so a recreated topic or a change by hand is not noticed", s.Name)
	case s.Phase() != s.State, s.Stored != nil && s.Record.Phase != s.State:
		toUpdate("the files say that connector %s should be %s, and that is not applied yet", s.Name, s.State)
	}
}

// DescribeDrift describes the keys of [Facts.Drift].
func DescribeDrift(keys []string) string {
	return "the connector's config differs from the approved one in " + english.Join(escape.Names(keys))
}

// longestRecovery is how long restarted tasks count as failing, unless a comparison finds that they have caught up.
const longestRecovery = 10 * time.Minute

// judgeConnector judges the state of the connector and its tasks.
func judgeConnector(s *service.Snapshot, f *Facts, topics []*service.Topic) {
	problem, restarts := service.TaskProblem(s.Name, s.Status, s.Tasks), s.Progress.Restarts
	isRecent := s.Now().Sub(restarts.At) < longestRecovery
	isStarting := s.Cutover != nil && !s.IsIn(cmp.Or(s.Stored, s.Local)) && s.Now().Sub(s.Record.ChangedAt) < s.StartWait
	hasJustResumed := isStarting && s.Now().Sub(s.Record.ChangedAt) < s.StartWait/6 // Connect reports RUNNING a moment before the tasks
	switch phase := s.Phase(); {
	case s.IsUpdating():
		f.Doubt = cmp.Or(service.FailureOf(s.Status, s.Live), f.Doubt)
	case !s.Exists && phase == statetopic.Stopped:
		f.Found.add(Deleted, "the workers do not have the stopped connector %s: it was deleted, or is on other workers", s.Name)
	case !s.Exists && phase != statetopic.Absent:
		f.Found.add(Deleted, "connector %s has been deleted, so nothing is copied. Connect keeps its offsets. An operator such as Strimzi deletes a connector that has no resource. "+
			"If the connector runs on other workers instead, correct connect.urls, or give this copy another connector.name", s.Name)
	case s.IsStopped() && s.Record.Pending != nil && s.Record.Pending.HasOffsets:
		f.Found.add(Halted, "connector %s was not started, because %s", s.Name, EarlierOffsets)
	case s.IsStopped() && s.Record.Pending != nil && s.Record.Pending.Stops:
		f.Found.add(Halted, "connector %s is %s, because an update was interrupted", s.Name, s.Status.Connector.State)
	case s.IsStopped() && phase == statetopic.Running:
		f.Found.add(Halted, "connector %s is %s, so nothing is copied: find out who changed its state", s.Name, s.Status.Connector.State)
	case !s.IsActive():
	case service.FailureOf(s.Status, s.Live) != "" && s.FailsOnRecord():
		f.Found.add(RecordRefused, "%s", service.FailureOf(s.Status, s.Live))
	case service.FailureOf(s.Status, s.Live) != "":
		f.Found.add(TaskFailed, "%s", service.FailureOf(s.Status, s.Live))
	case f.Found.Has(WorkerLost):
	case s.LacksTasks() && !hasJustResumed:
		f.Found.add(NoTasks, "%s", problem)
	case problem != "" && len(service.SourceNames(topics)) > 0 && isStarting:
		f.Doubt = "not every task has started yet"
	case problem != "" && len(service.SourceNames(topics)) > 0:
		f.Found.add(TasksMissing, "%s", problem)
	case isRecent && restarts.Count > 1:
		f.Found.add(KeepsFailing, "the tasks of connector %s have failed %d times, and have not caught up since: search the worker's log for the cause", s.Name, restarts.Count)
	case isRecent:
		f.Doubt = "a task has failed and was restarted since the last complete comparison"
	}
}

// judgeLogs checks the logs of the topics against the last comparison.
func judgeLogs(ctx context.Context, s *service.Snapshot, f *Facts, topics []*service.Topic, logs *service.Logs) {
	for _, t := range topics {
		if stall := preflight.MissingPartitions(s.Effective(), t.Name, len(t.SourceTopic.Partitions), len(t.TargetTopic.Partitions)); stall != "" {
			f.Found.add(NoPartition, "%s", stall)
		}
		if isUncreated := t.Target != "" && t.TargetTopic.Name == ""; isUncreated && s.IsActive() && !f.Found.Has(NoPartition) {
			f.Notes = append(f.Notes, fmt.Sprintf("the target has no topic %s yet, and a record for it stalls all topics of its task: "+
				"to create it, the connector needs Create on that topic, and DescribeConfigs on source topic %s", t.Target, t.Name))
		}
		switch sign := t.Progress.OtherWriter; {
		case sign == "" || !s.IsActive() || s.Unverified:
		case verify.IsCopiedTwice(t):
			f.Found.add(OtherWriter, "%s: stop that producer, which may be the old job at another address", sign)
		case !s.WaivesWriters(t):
			f.Found.add(OtherWriter, "%s: stop that producer, which may be the old job at another address; "+
				"if it writes there by design, list %s in sharedTargets", sign, t.Target)
		}
	}
	if unread := logs.Unread(topics); len(unread) > 0 {
		f.Found.add(Unreadable, "the end offsets of %s or of the copy could not be read: a partition may have no leader", english.List(unread, 5))
	}
	if err := verify.CheckPositions(ctx, s, topics, logs.Ends); err != nil {
		f.Found.add(Unreadable, "a partition has a new leader, and it is unknown whether the new leader has all verified records: %v", err)
	}
	if s.IsUpdating() {
		return
	}
	if s.Exists && s.IsIdle() {
		ctx, cancel := context.WithTimeout(ctx, lag.Timeout)
		defer cancel()
		if _, err := verify.Backlogs(ctx, s, topics); err != nil {
			f.Found.add(Unreadable, "it is unknown whether the source still has the records that are not copied yet: %v", err)
		}
	}
	if !f.Found.Has(OtherWriter) && !s.Unverified && s.Phase() == statetopic.Running { // the start of a stopped copy checks for another writer
		judgeGrowth(ctx, s, f, topics, logs)
	}
}

// judgeGrowth compares the end offsets with the last comparison. Each new source offset explains at most one new
// target record, so a target that has grown by more has duplicates, or another producer's records.
func judgeGrowth(ctx context.Context, s *service.Snapshot, f *Facts, topics []*service.Topic, logs *service.Logs) {
	var extra int64
	var where english.ListBuilder
	for _, t := range topics {
		for _, partition := range t.Partitions() {
			p := t.Partition(partition)
			sourceEnd, targetEnd := logs.Ends(t, partition)
			offsetsAreCopies := p.Copied > 0 && !p.Ledger.IsDamaged() && !p.TargetGaps && !s.WaivesWriters(t)
			if n := targetEnd - p.Target - p.LaterRepeated - p.LaterForeign - (sourceEnd - p.Source); n > 0 && offsetsAreCopies && sourceEnd >= 0 {
				extra += n
				where.Add("%s", t.TargetOf(partition))
			}
		}
	}
	if extra > 0 && !s.IsTransactional(ctx) { // a comparison may have ended before the first marker
		f.Found.add(Unexplained, "since the last comparison, the target has received %s more than the source, in %s: "+
			"they are duplicates after a crash, or another producer writes there", english.Count(extra, "record"), &where)
	}
}

func jobName(s *service.Snapshot) string {
	if s.Record.Origin == "" {
		return cmp.Or(s.Record.Job, s.Job)
	}
	return s.Record.Job
}

// RunningJobs returns the ids of the running jobs that have the old job's name or id.
func RunningJobs(ctx context.Context, s *service.Snapshot, orStarting bool) []string {
	name := jobName(s)
	if name == "" || s.Jobs == nil {
		return nil
	}
	return s.Jobs(ctx, name, orStarting, func(id string) bool {
		return slices.Contains(s.Record.OtherJobs, id) || s.IsWaived(checkid.FlinkNamesakeRunning, id)
	})
}

// EarlierOffsets says why a new connector with stored offsets is not started.
const EarlierOffsets = "Connect has the offsets of an earlier connector of this name, whose record in the state topic may be lost"

// judgeStore adds the problems of the state topic, and says what cannot be known without it.
func judgeStore(ctx context.Context, s *service.Snapshot, f *Facts) {
	if s.Store == nil {
		return
	}
	if u := s.Unsaved(); u != nil && !errors.Is(u.Err, context.Canceled) {
		if needsSaving := s.Files.Dir != "" || !errors.Is(u.Err, statetopic.ErrDenied); needsSaving {
			f.Found.add(Unsaved, "the progress of the comparison cannot be saved, so no other process sees what it finds: %v", u.Err)
		}
	}
	if s.Store.LosesRecords(ctx) {
		seeds, _ := s.Target.Client.OptValue(kgo.SeedBrokers).([]string)
		f.Found.add(Uncompacted, "retention will delete the records of the state topic, because it does not have cleanup.policy=compact: run "+
			"'kafka-configs.sh --bootstrap-server %s --alter --topic %s --add-config cleanup.policy=compact'", strings.Join(seeds, ","), s.Store.Topic())
	}
	switch {
	case s.Stored != nil && s.HasLocalProgress:
		f.Notes = append(f.Notes, "this directory has results that the state topic lacks, so other directories do not see them: the watch command saves them there")
	case s.Stored != nil:
	case s.Store.Denied() != nil:
		f.Notes = append(f.Notes, "the brokers deny the state topic, so what comparisons in other directories have found is unknown")
	default:
		f.Notes = append(f.Notes, "the state topic does not have the connector yet, or has lost it, so what comparisons in other directories have found is unknown")
	}
}
