package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// These are the moments at which the program is killed.
const (
	before = "before"
	during = "during"
	after  = "directly after"
)

// programKilled kills the program before, during and after each request. A case without a fault
// checks that the step makes no other write.
func programKilled() []Case {
	var all []Case
	for _, step := range stepsOf(allPoints()) {
		all = append(all, Case{
			Step: step, Fault: "no fault", When: "only the listed writes are made", family: "kill", memory: true,
			run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.runWithoutFault(ctx, step) },
		})
	}
	for _, p := range allPoints() {
		for _, when := range []string{before, during, after} {
			all = append(all, Case{
				Step: p.step, Fault: "program killed", When: when, At: p.at.String(), family: "kill", memory: true,
				run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.killedAt(ctx, p.step, when, p.at) },
			})
		}
	}
	return all
}

// runWithoutFault runs a step, and checks that each of its writes is a point of the matrix.
func (tr *trial) runWithoutFault(ctx context.Context, step string) (*Outcome, error) {
	if err := tr.runUpTo(ctx, step); err != nil {
		return nil, err
	}
	tr.proxy.Intercept(nil)
	if err := tr.must(ctx, step); err != nil {
		return nil, err
	}
	times := map[string]int{}
	for _, kind := range tr.proxy.Seen() {
		times[kind]++
		onlyAsks := strings.HasPrefix(kind, "GET ") || strings.HasSuffix(kind, "validate")
		if at := (request{kind, times[kind]}); !onlyAsks && !slices.Contains(allPoints(), point{step, at}) {
			return nil, fmt.Errorf("%s makes the request %s, at which no fault is injected: %v", step, at, tr.proxy.Seen())
		}
	}
	_, on := stepsAround(step)
	if err := tr.must(ctx, on...); err != nil {
		return nil, err
	}
	out := &Outcome{Result: finished}
	return out, tr.checkResult(ctx, step, out)
}

// killedAt brings a migration to the step, kills the program there, and retries the step.
func (tr *trial) killedAt(ctx context.Context, step, when string, at request) (*Outcome, error) {
	if err := tr.runUpTo(ctx, step); err != nil {
		return nil, err
	}
	out := &Outcome{}
	var err error
	if out.First, err = tr.killOnce(ctx, step, when, at); err != nil {
		return out, err
	}
	return out, tr.retryAndFinish(ctx, step, out)
}

// killOnce runs a step and kills it at the request.
func (tr *trial) killOnce(ctx context.Context, step, when string, at request) (Exit, error) {
	args, err := tr.args(step)
	if err != nil {
		return Exit{}, err
	}
	var reached atomic.Bool
	started := make(chan *process, 1)
	tr.proxy.Intercept(func(e *Exchange) bool {
		if e.Kind != at.kind || e.Nth != at.nth || !reached.CompareAndSwap(false, true) {
			return false
		}
		p := <-started
		if when == before {
			p.kill()
			e.Cut()
		}
		a, err := e.Forward()
		if err != nil {
			tr.logf("the worker: %v", err)
			p.kill()
			e.Cut()
		}
		if when == during {
			e.ReplyHalf(a)
		} else {
			e.Reply(a)
		}
		p.kill()
		return true
	})
	defer tr.proxy.Intercept(nil)
	p, err := tr.launch(ctx, args...)
	if err != nil {
		return Exit{}, err
	}
	started <- p
	ended, err := tr.wait(p, args)
	if err == nil && !reached.Load() {
		err = fmt.Errorf("%s made no request %s: it made %v", step, at, tr.proxy.Seen())
	}
	if err == nil && ended.Status >= 0 && when != after {
		err = errors.New("the program exited before it was killed")
	}
	return ended, err
}
