package service

import (
	"context"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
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
	if i := strings.LastIndex(rest, causedBy); i >= 0 {
		cause, _, _ := strings.Cut(rest[i+len(causedBy):], "\n")
		line += ": " + cause
	}
	return what + " FAILED: " + config.Scrub(line) + producerFix(line, config)
}

// producerFix names the settings behind a failure of the producer, or returns "".
func producerFix(failure string, config connectrest.Config) string {
	switch {
	case strings.Contains(failure, tooLarge):
		return fmt.Sprintf(" Set %s and %s in the connector's config to twice the record's size. "+
			"If the broker has refused the record, raise the target topic's max.message.bytes", mm2config.KeyRequestSize, mm2config.KeyBufferMemory)
	case refusedBatch.MatchString(failure) && config[mm2config.KeyBatchSize] != "0":
		return "; " + isolateRecord
	case strings.Contains(failure, "ClusterAuthorizationException") && config[mm2config.KeyIdempotence] == "true":
		return fmt.Sprintf(" Give the workers' login the Write ACL on the target topics. If it has that, set %s to false", mm2config.KeyIdempotence)
	}
	return ""
}

// A taskLister is a [Connect] that can list the configs of the tasks.
type taskLister interface {
	Tasks(ctx context.Context, name string) ([]connectrest.TaskInfo, error)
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
