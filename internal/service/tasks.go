package service

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file describes the tasks that do not run.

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
	if _, last, found := strings.CutLast(rest, causedBy); found {
		cause, _, _ := strings.Cut(last, "\n")
		line += ": " + cause
	}
	failure := what + " FAILED: " + config.Scrub(line) + producerFix(line, config)
	if advice := IsolateRecord(trace, config); advice != "" {
		failure = strings.TrimSuffix(failure, ".") + "; " + advice
	}
	return failure
}

// producerFix names the settings behind a failure of the producer, or returns "".
func producerFix(failure string, config connectrest.Config) string {
	switch {
	case strings.Contains(failure, TooLarge):
		return fmt.Sprintf(" Set %s and %s in the connector's config to twice the record's size. "+
			"If the broker has refused the record, raise the target topic's max.message.bytes", mm2config.KeyRequestSize, mm2config.KeyBufferMemory)
	case strings.Contains(failure, "TransactionalIdAuthorizationException"):
		return " The workers have exactly-once support. Give their login Write and Describe on the transactional ids that begin with their group.id and a hyphen"
	case strings.Contains(failure, "ClusterAuthorizationException") && config[mm2config.KeyIdempotence] == "true":
		return fmt.Sprintf(" Give the workers' login the Write ACL on the target topics. If it has that, set %s to false", mm2config.KeyIdempotence)
	}
	return ""
}

// A TaskLister is a [Connect] that can list the configs of the tasks.
type TaskLister interface {
	Tasks(ctx context.Context, name string) ([]connectrest.TaskInfo, error)
}

// readTasksAtFailure reads which task has each partition. If it cannot, every partition counts
// as idle. That hides no loss, but a copied record that has just expired may then count as lost.
func (s *Snapshot) readTasksAtFailure(ctx context.Context) {
	lister, can := s.Connect.(TaskLister)
	if !can || FailureOf(s.Status, s.Live) == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, OffsetsTimeout)
	defer cancel()
	if tasks, err := lister.Tasks(ctx, s.Name); err == nil {
		s.tasksAtFailure = TaskOfPartitions(tasks)
	}
}

// CopiesDespiteFailure reports whether the task of a partition runs, although another task or the connector has failed.
// The partition's stored offset may then be a flush interval old, so it does not show which records are yet to be copied.
func (s *Snapshot) CopiesDespiteFailure(tp offsetmap.TopicPartition) bool {
	id, isAssigned := s.tasksAtFailure[tp.String()]
	return isAssigned && s.IsActive() && slices.ContainsFunc(s.Status.Tasks, func(t connectrest.TaskStatus) bool {
		return t.ID == id && t.State == connectrest.StateRunning
	})
}

// TaskProblem says which of the configured tasks are not RUNNING, or returns "". A task that has never started has no status.
func TaskProblem(name string, status connectrest.Status, configured int) string {
	states := map[int]string{}
	for id := range configured {
		states[id] = "has not started"
	}
	for _, t := range status.Tasks {
		states[t.ID] = "is " + string(t.State)
	}
	var late []string
	for id, state := range collect.InOrder(states) {
		if state != "is "+string(connectrest.StateRunning) {
			late = append(late, fmt.Sprintf("task %d %s", id, state))
		}
	}
	switch running := len(states) - len(late); {
	case len(states) == 0:
		return fmt.Sprintf("connector %s is %s, but it has no tasks: check its login to the source and its ACLs there, because it cannot list the topics without them",
			name, status.Connector.State)
	case len(late) > 0:
		return fmt.Sprintf("only %d of %s of connector %s %s: %s. Connect moves the tasks of a lost worker after scheduled.rebalance.max.delay.ms. "+
			"Search the workers' logs for rebalances, which another cluster's worker with the same group.id can cause too",
			running, english.Count(len(states), "task"), name, english.Agree(running, "runs", "run"), english.List(late, 5))
	default:
		return ""
	}
}

// LacksTasks reports whether the connector runs without a task, although the source has topics that it selects.
// MirrorMaker 2 stays like that after a failed login, because it reads its secrets only when it starts.
func (s *Snapshot) LacksTasks() bool {
	return s.Status.Connector.State == connectrest.StateRunning && s.Tasks+len(s.Status.Tasks) == 0 && len(SourceNames(s.Topics(s.Live))) > 0
}

// NeedsRestart reports whether the connector or a task has failed, or the connector lacks tasks.
func (s *Snapshot) NeedsRestart() bool { return FailureOf(s.Status, s.Live) != "" || s.LacksTasks() }

// TooLarge is the producer's exception for a record above any limit.
const TooLarge = "RecordTooLargeException"

// refusedBatch matches the failures of the records in a batch that the broker has refused because of one of them.
var refusedBatch = regexp.MustCompile(`InvalidRecordException|InvalidTimestampException|part of a batch which had`)

// IsolateRecord says how the valid records are copied that have failed together with a refused one. It returns ""
// if the traces show no such records, or if the config already separates them.
func IsolateRecord(traces string, config connectrest.Config) string {
	const steps = ", and approve a repair, which copies the records before it. The next repair names it. Restore the settings afterwards"
	if strings.Contains(traces, "ExactlyOnceWorkerSourceTask") {
		changes := oneRecordPerTransaction(mm2config.Settings{Config: config})
		if len(changes) == 0 || !failsOnRecord(traces) {
			return ""
		}
		return "one refused record aborts its whole transaction. To skip that record, set " + strings.Join(changes, " and ") + steps
	}
	if !refusedBatch.MatchString(traces) || config[mm2config.KeyBatchSize] == "0" {
		return ""
	}
	return "the broker refuses a whole batch because of one record, such as one without a key in a compacted topic. " +
		"To skip that record, set " + mm2config.KeyBatchSize + " to 0 without compression" + steps
}

// oneRecordPerTransaction returns the changes that give each record a transaction of its own. That is slow, so they also
// make a task take turns between its partitions, instead of first copying a large fetch of each.
func oneRecordPerTransaction(s mm2config.Settings) (changes []string) {
	if records, _, _ := s.Consumer("max.poll.records"); records != "1" {
		changes = append(changes, "source.consumer.max.poll.records to 1", "source.consumer.max.partition.fetch.bytes to 1")
		if s.IsSet("source.consumer.fetch.min.bytes") {
			changes = append(changes, "source.consumer.fetch.min.bytes to 1")
		}
	}
	if !s.CommitsEachPoll() {
		changes = append(changes, "transaction.boundary to poll")
	}
	return changes
}

// Traces returns the stack traces of the failed tasks.
func (s *Snapshot) Traces() string {
	var all strings.Builder
	for _, t := range s.Status.Tasks {
		all.WriteString(t.Trace)
	}
	return all.String()
}

// FailsOnRecord reports whether a task has failed because of one record.
func (s *Snapshot) FailsOnRecord() bool { return failsOnRecord(s.Traces()) }

func failsOnRecord(traces string) bool {
	return strings.Contains(traces, TooLarge) || refusedBatch.MatchString(traces)
}

// TaskOfPartitions returns the task of each source partition, by the partition's name.
func TaskOfPartitions(tasks []connectrest.TaskInfo) map[string]int {
	taskOf := map[string]int{}
	for _, t := range tasks {
		for _, partition := range mm2config.SplitList(t.Config["task.assigned.partitions"]) {
			taskOf[partition] = t.ID.Task
		}
	}
	return taskOf
}
