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

// moments returns when the program is killed at a request. A read changes nothing, so a kill during it equals
// a kill before the next request. Outside the forward steps, only a step's last read therefore gets all three
// moments.
func moments(step string, nth int) []string {
	if slices.Contains(forwardSteps, step) || nth == len(requestsOf[step])-1 || !strings.HasPrefix(requestsOf[step][nth], "GET ") {
		return []string{before, during, after}
	}
	return []string{before}
}

// programKilled kills the program before, during and after the requests of each step. A case without a fault
// checks that the step makes no other request.
func programKilled() []Case {
	var all []Case
	for _, step := range steps {
		all = append(all, Case{
			Step: step, Fault: "no fault", When: "only the listed requests are made", family: "kill", memory: true,
			run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.runWithoutFault(ctx, step) },
		})
		for nth, at := range requests(step) {
			for _, when := range moments(step, nth) {
				all = append(all, Case{
					Step: step, Fault: "program killed", When: when, At: at.String(), family: "kill", memory: true,
					run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.killedAt(ctx, step, when, at) },
				})
			}
		}
	}
	return all
}

// runWithoutFault runs a step, and compares its requests with requestsOf.
func (tr *trial) runWithoutFault(ctx context.Context, step string) (*Outcome, error) {
	if err := tr.runUpTo(ctx, step); err != nil {
		return nil, err
	}
	tr.proxy.Intercept(nil)
	if err := tr.must(ctx, step); err != nil {
		return nil, err
	}
	left := map[string]int{}
	for _, kind := range tr.proxy.Seen() {
		left[kind]++
	}
	for _, kind := range requestsOf[step] {
		left[kind]--
	}
	for kind, n := range left {
		if n < 0 || n > 0 && !mayRepeat(step, kind) {
			return nil, fmt.Errorf("%s makes %+d requests %s compared with the list: %v", step, n, kind, tr.proxy.Seen())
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
