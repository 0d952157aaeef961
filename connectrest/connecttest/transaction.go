package connecttest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
)

// This file imitates a worker with exactly-once support.

func transactionalID(connector string, task int) string {
	return fmt.Sprintf("connect-%s-%d", connector, task)
}

// maxPollRecords returns the limit of one poll, or 0 for none. It matters only as the size of a transaction.
func (t *task) maxPollRecords() int {
	if !t.w.opts.exactlyOnce {
		return 0
	}
	n, _ := strconv.Atoi(t.mirror.consumer["max.poll.records"])
	return cmp.Or(n, 500)
}

// writeInTransaction commits the records of one poll together with their offsets, or aborts all of them.
func (t *task) writeInTransaction(records []*kgo.Record) error {
	if len(records) == 0 {
		return nil
	}
	err := t.data.BeginTransaction()
	if err == nil {
		err = t.write(records)
	}
	if err == nil {
		// A kill must not come between the commit of the records and that of their offsets.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.writing), t.w.opts.gracefulTimeout)
		defer cancel()
		err = t.data.EndTransaction(ctx, kgo.TryCommit)
	}
	if err == nil {
		t.commit()
		return nil
	}
	t.mu.Lock()
	clear(t.acked)
	t.mu.Unlock()
	if err := t.writing.Err(); err != nil { // a killed task leaves its transaction open
		return err
	}
	_ = t.data.EndTransaction(t.writing, kgo.TryAbort) // otherwise the next task with this id aborts it
	return &javaError{
		"org.apache.kafka.connect.errors.ConnectException",
		fmt.Sprintf("Failed to flush offsets and/or records for task %s-%d\nCaused by: %s", t.mirror.name, t.number, traceOf(err)),
		"org.apache.kafka.connect.runtime.ExactlyOnceWorkerSourceTask.commitTransaction",
	}
}

// fenceTasks is Worker.fenceZombies, for as many tasks as the config allows. The caller holds w.mu.
func (c *connector) fenceTasks(ctx context.Context) error {
	text, _ := c.config.get("tasks.max")
	tasks, _ := strconv.Atoi(text)
	bootstrap := cmp.Or(c.config.overrides()["bootstrap.servers"], c.w.bootstrap)
	for task := range max(1, tasks) {
		client, err := c.w.opts.newClient(bootstrap, "connector-worker-adminclient-"+c.name, kgo.TransactionalID(transactionalID(c.name, task)))
		if err != nil {
			return err
		}
		_, _, err = client.ProducerID(ctx)
		client.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// failsToDelete reports whether the entries delete an offset that is stored on another cluster than the worker's.
// A real worker commits its transaction before it writes such a deletion. The caller holds w.mu.
func (c *connector) failsToDelete(entries []offsetEntry) bool {
	isElsewhere := cmp.Or(c.config.overrides()["bootstrap.servers"], c.w.bootstrap) != c.w.bootstrap
	return c.w.opts.exactlyOnce && isElsewhere && slices.ContainsFunc(entries, func(e offsetEntry) bool { return e.offset == nil })
}
