package service

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Kind classifies a [Problem].
type Kind int

// These are the kinds of problem, the most urgent first.
const (
	JobRunning    Kind = iota // the old job runs again
	OtherWriter               // the last comparison found signs of another producer
	Damaged                   // the target lacks records, or may lack them
	Deleted                   // a person or an operator has deleted the connector
	Halted                    // a person has stopped or paused it, or an update was interrupted
	TaskFailed                // the connector or a task is FAILED
	Expiring                  // retention will soon delete records that the stopped connector has not read
	Stalled                   // the target lacks a partition that the connector does not create
	WorkerLost                // Connect reports tasks as RUNNING on a worker that has died
	TasksMissing              // not every task is running
	TopicDeleted              // the config names a topic that the source no longer has
	Unexplained               // the target has grown by more than the source since the last comparison
	FailedEarlier             // the caller knows of a failed comparison that the store lacks
)

// A Problem is a current fact against a healthy copy.
type Problem struct {
	Kind   Kind
	Detail string
}

// Status is the present state of a connector.
type Status struct {
	// Record has no phase if nothing is known about the connector.
	Record statetopic.Record
	// Managed is true if the files govern the connector. That includes a running one that [Connector.Update] can adopt.
	Managed bool
	// Remembered is true if the store has the record.
	Remembered bool
	// Denied is true if the brokers do not allow the use of the store.
	Denied bool
	// Compared is true if the store has the result of a comparison.
	Compared bool
	// Ending is true if the files say that the connector should be absent.
	Ending bool
	// Unaccounted is not empty if the connector has offsets and should run, but nothing says why it is stopped.
	Unaccounted string
	// Diverged is true if the copy is no longer just what its cutover began: it was repaired, stopped or
	// ended, or a topic was removed, deleted or recreated.
	Diverged bool

	// JobRuns is true if the old job is running. For a connector in service, it is checked only if that should be copying.
	JobRuns bool

	Exists    bool
	Connector connectrest.Status
	// Config is the connector's config, or the approved one if there is no connector.
	Config connectrest.Config
	// Topics maps the source topics that exist to their targets.
	Topics map[string]string

	Problems []Problem // the most urgent first
	// Drift has the sorted keys that were changed on the connector without an approval.
	Drift []string
	// ToUpdate says how the servers differ from the files.
	ToUpdate []string
	// ProvenAt is when a comparison last found every record. It is zero if Unproven names a topic that none has covered.
	ProvenAt time.Time
	Unproven []string
	// FailedAt is when a comparison last found a fault that is not repaired.
	FailedAt time.Time
	// Doubt is that of [statetopic.Progress].
	Doubt string
	Notes []string
}

// Has reports whether a problem has the kind.
func (s *Status) Has(kind Kind) bool {
	return slices.ContainsFunc(s.Problems, func(p Problem) bool { return p.Kind == kind })
}

func (s *Status) add(kind Kind, format string, args ...any) {
	s.Problems = append(s.Problems, Problem{kind, fmt.Sprintf(format, args...)})
}

// Status returns the present state. It compares no records, and changes nothing.
func (c *Connector) Status(ctx context.Context) (*Status, error) {
	s, err := c.readListed(ctx)
	if err != nil {
		return nil, err
	}
	lost := s.unassignLostTasks()
	out := &Status{Record: s.record, Managed: s.isManaged(), Remembered: s.isSaved(), Exists: s.exists, Connector: s.status, Config: s.effective(), Doubt: s.progress.Doubt}
	out.Ending = s.State == statetopic.Absent
	out.Denied = s.Store != nil && s.Store.Denied() != nil
	if !out.Managed {
		out.JobRuns = s.record.Phase != "" && len(s.runningJobs(ctx)) > 0
		out.Unaccounted, err = s.unaccounted(ctx)
		return out, err
	}
	topics := s.topics(s.effective())
	out.Compared = slices.ContainsFunc(topics, func(t *topic) bool { return len(t.progress.Partitions) > 0 })
	s.judgeConfig(out)
	if len(lost) > 0 {
		out.add(WorkerLost, "Connect reports tasks of connector %s as RUNNING on %s, but the workers' group has lost that worker: "+
			"Connect moves its tasks after scheduled.rebalance.max.delay.ms", s.Name, english.Join(escape.Names(lost)))
	}
	s.judgeConnector(out, topics)
	if s.record.Phase != statetopic.Absent || s.exists {
		s.judgeTopics(out, topics)
		s.judgeEnds(ctx, out, topics)
	}
	if s.isActive() {
		for _, job := range s.runningJobs(ctx) {
			out.JobRuns = true
			out.add(JobRunning, "the old job runs again, and duplicates what connector %s copies: cancel job %s, and turn off whatever has restarted it", s.Name, job)
		}
	}
	if s.exists && s.isIdle() && !s.isUpdating() {
		s.judgeRetention(ctx, out, topics)
	}
	out.Diverged = out.Diverged || s.hasDiverged()
	slices.SortStableFunc(out.Problems, func(a, b Problem) int { return cmp.Compare(a.Kind, b.Kind) })
	return out, ctx.Err()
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
		return s.hasStarted() && s.Known == nil
	default:
		return s.record.Phase.InService()
	}
}

// unaccounted describes a stopped connector that has offsets, no record, and no running job in its place. Otherwise it returns "".
func (s *state) unaccounted(ctx context.Context) (string, error) {
	if s.record.Phase != "" || !s.isStopped() || s.State != statetopic.Running || len(s.runningJobs(ctx)) > 0 {
		return "", nil
	}
	stored, err := s.readOffsets(ctx)
	if err != nil || len(stored) == 0 {
		return "", err
	}
	return fmt.Sprintf("connector %s is %s and has offsets, but neither the state topic nor a state directory says why. "+
		"If it is in a cutover or was rolled back, continue where that state directory is. "+
		"If nothing else copies its topics, resume it through Connect's REST API or its operator, and the next update adopts it", s.Name, s.status.Connector.State), nil
}

// isIdle reports whether some partitions are not being copied, because the connector is stopped or a task has failed.
func (s *state) isIdle() bool { return !s.isActive() || FailureOf(s.status, s.live) != "" }

func (s *state) hasDiverged() bool {
	for _, t := range s.record.Topics {
		ofCutover := t.Epoch == s.record.Origin && t.Start != nil
		if wasCopied := ofCutover || t.Ends != nil; t.Removed && wasCopied {
			return true
		}
	}
	isRunning := s.record.Phase == statetopic.Running && s.State == statetopic.Running
	isOverruled := s.progress.Overruled != "" && s.progress.Overruled == s.record.Origin
	return !isRunning || isOverruled || !s.record.RepairedAt.IsZero()
}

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
func (s *state) judgeConfig(out *Status) {
	toUpdate := func(format string, args ...any) { out.ToUpdate = append(out.ToUpdate, fmt.Sprintf(format, args...)) }
	if s.record.Pending != nil {
		toUpdate("an update is in progress, or was interrupted")
	}
	if s.isUpdating() {
		return
	}
	out.Drift = s.drift()
	switch {
	case len(out.Drift) > 0:
		toUpdate("%s", DescribeDrift(out.Drift))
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

// DescribeDrift describes the keys of [Status.Drift].
func DescribeDrift(keys []string) string {
	return "the connector's config differs from the approved one in " + english.Join(escape.Names(keys))
}

// judgeConnector judges the state of the connector and its tasks.
func (s *state) judgeConnector(out *Status, topics []*topic) {
	switch phase := s.phase(); {
	case s.isUpdating():
	case !s.exists && phase != statetopic.Absent:
		out.add(Deleted, "connector %s has been deleted, so nothing is copied. Connect keeps its offsets", s.Name)
	case s.isStopped() && s.record.Pending != nil && s.record.Pending.Stops:
		out.add(Halted, "connector %s is %s, because an update was interrupted", s.Name, s.status.Connector.State)
	case s.isStopped() && phase == statetopic.Running:
		out.add(Halted, "connector %s is %s, so nothing is copied: find out who changed its state", s.Name, s.status.Connector.State)
	case !s.isActive():
	case FailureOf(s.status, s.live) != "":
		out.add(TaskFailed, "%s", FailureOf(s.status, s.live))
	case out.Has(WorkerLost):
	case len(sourceNames(topics)) > 0:
		if problem := missingTasks(s.Name, s.status, s.tasks); problem != "" {
			out.add(TasksMissing, "%s", problem)
		}
	}
}

// judgeTopics judges each topic by its ids and by the last comparison.
func (s *state) judgeTopics(out *Status, topics []*topic) {
	out.Topics = map[string]string{}
	named := s.selectionOf(s.effective()).names
	var copied, uncompared, foreign int64
	for _, t := range topics {
		if t.isDeleted() || t.replacement() != "" {
			out.Diverged = true
		}
		if t.isDeleted() {
			if slices.Contains(named, t.name) {
				out.add(TopicDeleted, "the source no longer lists topic %s: remove it from the connector's topics, or create it again", t.name)
			}
			continue
		}
		out.Topics[t.name] = t.Target
		if detail := t.replacement(); detail != "" {
			out.add(Damaged, "%s", detail)
			continue
		}
		if stall := preflight.MissingPartitions(s.effective(), t.name, len(t.source.Partitions), len(t.target.Partitions)); stall != "" {
			out.add(Stalled, "%s", stall)
		}
		if sign := t.progress.OtherWriter; sign != "" && s.isActive() && !s.waivesWriters(t) {
			out.add(OtherWriter, "%s: stop that producer, which may be the old job at another address", sign)
		}
		for partition, p := range collect.InOrder(t.progress.Partitions) {
			copied += p.Copied + p.Verified - p.Source // the position may not have moved yet
			uncompared += p.Uncompared
			if _, hasStart := t.Start[partition]; hasStart && !s.waivesWriters(t) && !p.TargetGaps && p.Uncompared == 0 {
				foreign += p.Foreign + p.LaterForeign
			}
			if f := p.Fault; f != nil {
				out.add(Damaged, "the comparison at %s failed in %s, from source offset %d: %s", offsetmap.At(f.At), t.sourceOf(partition), f.First, f.Detail)
				out.FailedAt = f.At
			}
		}
		switch at := t.progress.ProvenAt; {
		case at.IsZero() || len(t.progress.Partitions) < len(t.source.Partitions) && t.target.Name != "":
			out.Unproven = append(out.Unproven, t.name)
		case out.ProvenAt.IsZero() || at.Before(out.ProvenAt):
			out.ProvenAt = at
		}
		if t.Adopted {
			out.Notes = append(out.Notes, "topic "+t.name+" was adopted, so only the records since then are verified")
		}
	}
	if copied == 0 || len(out.Unproven) > 0 {
		out.ProvenAt = time.Time{}
	}
	if foreign > 0 {
		out.Notes = append(out.Notes, "the target has "+english.Phrase(foreign, "record that is no copy", "records that are no copies")+" of a source record")
	}
	if lost := s.record.Lost; lost > 0 {
		out.Notes = append(out.Notes, "repairs have accepted the loss of "+english.Count(lost, "offset")+", which no comparison covers")
	}
	if uncompared > 0 {
		out.Notes = append(out.Notes, "retention removed "+english.Phrase(uncompared, "offset before it was", "offsets before they were")+" compared")
	}
}

// waivesWriters reports whether other producers may write to a topic's target.
func (s *state) waivesWriters(t *topic) bool {
	return t.Shared || s.isWaived(checkid.TargetOtherWriters, t.Target)
}

func (s *state) isWaived(check, scope string) bool {
	return slices.ContainsFunc(s.Waivers, func(a offsetmap.Acceptance) bool { return a.Check == check && a.Scope == scope })
}

// ReadEnds reads the end offsets of the target topics, and then those of the source topics. It leaves out what it cannot read.
func ReadEnds(ctx context.Context, source, target preflight.Admin, sourceTopics, targetTopics []string) (ends Ends) {
	ends.Target, _ = kafkaread.List(ctx, target, "end offset", target.ListEndOffsets, targetTopics...)
	ends.Source, _ = kafkaread.List(ctx, source, "end offset", source.ListEndOffsets, sourceTopics...)
	return ends
}

// judgeEnds compares the end offsets with the last comparison. Each new source offset explains at most one new
// target record, so a target that has grown by more has duplicates, or another producer's records.
func (s *state) judgeEnds(ctx context.Context, out *Status, topics []*topic) {
	topics = collect.Without(topics, func(t *topic) bool { return t.isDeleted() || t.replacement() != "" || len(t.progress.Partitions) == 0 })
	if len(topics) == 0 || s.isUpdating() {
		return
	}
	var ends Ends
	if s.Listing != nil && s.Listing.Ends != nil {
		ends = s.Listing.Ends()
	} else {
		ends = ReadEnds(ctx, s.Source.Admin, s.Target.Admin, sourceNames(topics), targetNames(topics))
	}
	var extra int64
	var where english.ListBuilder
	for _, t := range topics {
		for partition, p := range collect.InOrder(t.progress.Partitions) {
			sourceEnd := valueOf(ends.Source[t.sourceOf(partition)].Offset)
			targetEnd := valueOf(ends.Target[t.targetOf(partition)].Offset)
			if p.Fault != nil || sourceEnd < 0 || targetEnd < 0 {
				continue
			}
			if detail := truncation(p, sourceEnd, targetEnd); detail != "" {
				out.add(Damaged, "%s: %s", t.sourceOf(partition), detail)
				continue
			}
			offsetsAreCopies := p.Copied > 0 && !p.TargetGaps && !s.waivesWriters(t)
			if n := targetEnd - p.Target - p.LaterRepeated - p.LaterForeign - (sourceEnd - p.Source); n > 0 && offsetsAreCopies {
				extra += n
				where.Add("%s", t.targetOf(partition))
			}
		}
	}
	if extra > 0 && !out.Has(OtherWriter) && s.phase() == statetopic.Running { // nothing compares a stopped copy, and its start checks for another writer
		out.add(Unexplained, "since the last comparison, the target has received %s more than the source, in %s: "+
			"they are duplicates after a crash, or another producer writes there", english.Count(extra, "record"), &where)
	}
}

// runningJobs returns the ids of the running jobs that have the old job's name or id.
func (s *state) runningJobs(ctx context.Context) (ids []string) {
	name := s.record.Job
	if s.record.Origin == "" {
		name = cmp.Or(name, s.Job)
	}
	if name == "" || s.Jobs == nil {
		return nil
	}
	for _, job := range s.Jobs(ctx, name) {
		id := string(job.ID)
		isOther := slices.Contains(s.record.OtherJobs, id) || s.isWaived(checkid.FlinkNamesakeRunning, id)
		if isOld := job.Name == name || id == name; isOld && job.State.Alive() && !isOther {
			ids = append(ids, id)
		}
	}
	return ids
}

// FailureOf describes what has FAILED, or returns "". It gives the first line of the stack
// trace and the root cause, without the values of the config's secrets.
func FailureOf(status connectrest.Status, config connectrest.Config) string {
	var what, trace string
	if status.Connector.State == connectrest.StateFailed {
		what, trace = "the connector", status.Connector.Trace
	}
	for _, t := range status.Tasks {
		if what == "" && t.State == connectrest.StateFailed {
			what, trace = fmt.Sprintf("task %d", t.ID), t.Trace
		}
	}
	if what == "" {
		return ""
	}
	line, rest, _ := strings.Cut(trace, "\n")
	const causedBy = "Caused by: "
	if i := strings.LastIndex(rest, causedBy); i >= 0 {
		cause, _, _ := strings.Cut(rest[i+len(causedBy):], "\n")
		line += ": " + cause
	}
	return what + " FAILED: " + config.Scrub(line) + producerFix(line, config)
}

// producerFix names the settings behind a failure of the producer, or returns "".
func producerFix(failure string, config connectrest.Config) string {
	switch {
	case strings.Contains(failure, "RecordTooLargeException"):
		return fmt.Sprintf(" Set %s and %s in the connector's config to twice the record's size. "+
			"If the broker has refused the record, raise the target topic's max.message.bytes", mm2config.KeyRequestSize, mm2config.KeyBufferMemory)
	case strings.Contains(failure, "ClusterAuthorizationException") && config[mm2config.KeyIdempotence] == "true":
		return fmt.Sprintf(" Give the workers' login the Write ACL on the target topics. If it has that, set %s to false", mm2config.KeyIdempotence)
	}
	return ""
}

// missingTasks says which of the configured tasks are not RUNNING, or returns "". A task that has never started has no status.
func missingTasks(name string, status connectrest.Status, configured int) string {
	running := 0
	for _, t := range status.Tasks {
		if t.State == connectrest.StateRunning {
			running++
		}
	}
	switch all := max(configured, len(status.Tasks)); {
	case all == 0:
		return fmt.Sprintf("connector %s is %s, but it has no tasks: check its login to the source and its ACLs there, because it cannot list the topics without them",
			name, status.Connector.State)
	case running < all:
		return fmt.Sprintf("only %d of %s of connector %s %s: a worker may have been lost, and Connect moves its tasks after scheduled.rebalance.max.delay.ms",
			running, english.Count(all, "task"), name, english.Agree(running, "runs", "run"))
	default:
		return ""
	}
}
