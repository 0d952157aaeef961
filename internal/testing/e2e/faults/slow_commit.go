package faults

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// slowCommits stops a connector whose last offset commit hangs, so that the commit may arrive after the
// connector is STOPPED.
func slowCommits() []Case {
	return []Case{{
		Step: "rollback after the start", Fault: "target's broker hangs (SIGSTOP) for longer than a task may take to stop", When: "directly after PUT /connectors/{name}/stop",
		family: "slow commit", exclusive: true, run: slowCommit,
	}}
}

// slowCommit suspends the target broker as soon as the worker has accepted the stop. The broker hangs for
// longer than task.shutdown.graceful.timeout.ms, after which the worker abandons the tasks.
func slowCommit(ctx context.Context, tr *trial) (*Outcome, error) {
	c, err := tr.copying(ctx)
	if err != nil {
		return nil, err
	}
	defer c.cancel()
	if err := c.committed(ctx); err != nil {
		return nil, err
	}
	args, err := tr.args("rollback after the start")
	if err != nil {
		return nil, err
	}
	stored := c.watch.stored()
	hung := make(chan struct{})
	tr.proxy.Intercept(func(e *Exchange) bool {
		if e.Kind != "PUT /connectors/{name}/stop" || e.Nth != 1 {
			return false
		}
		a, err := e.Forward()
		if err != nil {
			tr.logf("the worker: %v", err)
			e.Cut()
		}
		tr.Lab.Target.Suspend(tr.t)
		tr.logf("the target's broker hangs")
		close(hung)
		e.Reply(a)
		return true
	})
	p, err := tr.launch(ctx, args...)
	if err != nil {
		return nil, err
	}
	select {
	case <-hung:
	case <-p.ended:
		e, err := p.await()
		return nil, fmt.Errorf("rollback stopped nothing, exit %d: %s: %w", e.Status, e.stderr, err)
	}
	time.Sleep(8 * time.Second)
	tr.Lab.Target.Continue(tr.t)
	tr.logf("the target's broker resumes")
	out := &Outcome{}
	if out.First, err = tr.wait(p, args); err != nil {
		return out, err
	}
	tr.proxy.Intercept(nil)
	if err := errors.Join(c.stopLoad(), tr.waitForRecovery(ctx)); err != nil {
		return out, err
	}
	ends, err := c.settledEnds(ctx)
	if err != nil {
		return out, err
	}
	// If the commit never arrives, the records since the previous commit are duplicated.
	out.Allowed = c.countUncommitted(stored, ends)
	return out, tr.retryAndFinish(ctx, "rollback after the start", out)
}
