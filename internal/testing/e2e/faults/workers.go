package faults

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// workersFail kills a worker at a request or while it copies, and replaces the workers of a group one by one.
func workersFail() []Case {
	const fault = "worker killed (SIGKILL) and started again"
	cases := []Case{
		{Step: "copying", Fault: fault, When: "in the first seconds", run: workerKilledBeforeCommit},
		{Step: "copying", Fault: fault, When: "after offsets were committed", run: workerKilledAfterCommit},
		{Step: "copying", Fault: "both of two workers stopped and started, one by one", When: "under load", run: replaced((*lab.Process).Stop)},
		{Step: "copying", Fault: "both of two workers killed and started, one by one", When: "under load", run: replaced((*lab.Process).Kill)},
	}
	for _, w := range mainPath {
		for _, when := range []string{before, during, after} {
			cases = append(cases, Case{Step: w.step, Fault: fault, When: when + " " + w.at.String(), run: workerKilledAt(w.step, when, w.at)})
		}
	}
	for i := range cases {
		cases[i].family, cases[i].exclusive = "workers", true
	}
	return cases
}

// workerKilledAt kills the worker before it gets a request, while it handles the request, or just before it responds.
func workerKilledAt(step, when string, at request) func(context.Context, *trial) (*Outcome, error) {
	return func(ctx context.Context, tr *trial) (*Outcome, error) {
		if err := tr.runUpTo(ctx, step); err != nil {
			return nil, err
		}
		reached := make(chan struct{}, 1)
		tr.proxy.Intercept(func(e *Exchange) bool {
			if e.Kind != at.kind || e.Nth != at.nth {
				return false
			}
			defer func() { reached <- struct{}{} }()
			switch when {
			case during:
				go func() { _, _ = e.Forward() }()                      // the response is lost in any case
				time.Sleep(time.Duration(tr.Seed%5) * time.Millisecond) // at some point of the request
			case after:
				if _, err := e.Forward(); err != nil {
					tr.logf("the worker: %v", err)
				}
			}
			tr.Lab.Worker.Kill(tr.t)
			tr.logf("worker killed")
			e.Cut()
			return true
		})
		args, err := tr.args(step)
		if err != nil {
			return nil, err
		}
		p, err := tr.launch(ctx, args...)
		if err != nil {
			return nil, err
		}
		select {
		case <-reached:
		case <-p.ended:
			e, err := p.await()
			return nil, fmt.Errorf("%s sent no %s, exit %d: %s: %w", step, at, e.Status, e.stderr, err)
		}
		out := &Outcome{}
		// No offset has been committed yet, so the records that were copied before the kill may be duplicated.
		c := &copying{trial: tr}
		if at == resume || at == stop {
			if out.Allowed, err = c.uncommitted(ctx); err != nil {
				return out, err
			}
		}
		tr.Lab.Worker.Start(tr.t)
		tr.logf("worker started")
		if out.First, err = tr.wait(p, args); err != nil {
			return out, err
		}
		tr.proxy.Intercept(nil)
		return out, tr.retryAndFinish(ctx, step, out)
	}
}

func workerKilledBeforeCommit(ctx context.Context, tr *trial) (*Outcome, error) {
	c, err := tr.copying(ctx)
	if err != nil {
		return nil, err
	}
	defer c.cancel()
	if err := c.copied(ctx, 1+c.rng.Int64N(100)); err != nil {
		return nil, err
	}
	return c.workerKilled(ctx)
}

func workerKilledAfterCommit(ctx context.Context, tr *trial) (*Outcome, error) {
	c, err := tr.copying(ctx)
	if err != nil {
		return nil, err
	}
	defer c.cancel()
	if err := c.committed(ctx); err != nil {
		return nil, err
	}
	time.Sleep(time.Duration(c.rng.Int64N(int64(3 * time.Second))))
	return c.workerKilled(ctx)
}

func (c *copying) workerKilled(ctx context.Context) (*Outcome, error) {
	c.Lab.Worker.Kill(c.t)
	out := &Outcome{}
	var err error
	if out.Allowed, err = c.uncommitted(ctx); err != nil {
		return out, err
	}
	c.logf("worker killed; %d records copied that are not committed", out.Allowed)
	if out.Allowed == 0 {
		return out, errors.New("every record was committed, so the kill had no effect")
	}
	c.Lab.Worker.Start(c.t)
	c.logf("worker started")
	return out, c.finish(ctx, out)
}

// replaced ends the workers of a group in turn. Each resumes its tasks at the committed offsets, so the
// uncommitted records may be duplicated each time.
func replaced(end func(*lab.Process, testing.TB)) func(context.Context, *trial) (*Outcome, error) {
	return func(ctx context.Context, tr *trial) (*Outcome, error) {
		second := tr.Lab.StartWorker(tr.t, lab.WorkerOptions{Properties: workerProperties(), OffsetFlushInterval: flushEvery})
		if err := tr.waitForStableGroup(ctx, 2); err != nil {
			return nil, err
		}
		c, err := tr.copying(ctx)
		if err != nil {
			return nil, err
		}
		defer c.cancel()
		if err := c.committed(ctx); err != nil {
			return nil, err
		}
		out := &Outcome{}
		for _, w := range []*lab.Worker{second, tr.Lab.Worker} {
			end(w.Process, tr.t)
			stored := c.watch.stored()
			ends, err := c.Ends(ctx, c.name)
			if err != nil {
				return out, err
			}
			n := c.countUncommitted(stored, ends)
			out.Allowed += n
			c.logf("%s is gone; at most %d records copied that are not committed", w.Name(), n)
			w.Start(tr.t)
			if ends, err = c.Ends(ctx, c.name); err != nil {
				return out, err
			}
			if err := c.waitForRecords(ctx, 1, ends); err != nil {
				return out, fmt.Errorf("after %s came back: %w", w.Name(), err)
			}
			c.logf("%s is back, and all partitions are copied again", w.Name())
		}
		return out, c.finish(ctx, out)
	}
}

// waitForStableGroup waits until the workers' group has that many members and no rebalance.
func (tr *trial) waitForStableGroup(ctx context.Context, workers int) error {
	group := tr.Lab.Worker.Group
	return until(ctx, "the workers' group is stable", func() (bool, error) {
		all, err := tr.Target().DescribeGroups(ctx, group)
		if err != nil {
			return false, err
		}
		return all[group].State == "Stable" && len(all[group].Members) == workers, all[group].Err
	})
}
