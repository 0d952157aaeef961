package faults

import (
	"context"
	"fmt"
	"time"
)

// responsesFail truncates, drops or delays the worker's responses, sends a request twice, and cuts or slows
// the connections to the worker.
func responsesFail() []Case {
	var cases []Case
	add := func(c Case) {
		c.family = "responses"
		cases = append(cases, c)
	}
	for _, w := range mainPath {
		add(Case{Step: w.step, Fault: "response truncated", When: w.at.String(), memory: true, run: withResponse(w.step, w.at, func(e *Exchange) error {
			a, err := e.Forward()
			if err == nil {
				e.ReplyHalf(a)
				e.Cut()
			}
			return err
		})})
		add(Case{Step: w.step, Fault: "request executed, connection cut without a response", When: w.at.String(), memory: true, run: withResponse(w.step, w.at, func(e *Exchange) error {
			_, err := e.Forward()
			if err == nil {
				e.Cut()
			}
			return err
		})})
		add(Case{Step: w.step, Fault: "request sent twice by a proxy, second response returned", When: w.at.String(), memory: true, run: withResponse(w.step, w.at, func(e *Exchange) error {
			_, err := e.Forward()
			if err != nil {
				return err
			}
			a, err := e.Forward()
			if err == nil {
				e.Reply(a)
			}
			return err
		})})
		add(Case{Step: w.step, Fault: "response delayed beyond the timeout", When: w.at.String(), run: withResponse(w.step, w.at, func(e *Exchange) error {
			_, err := e.Forward()
			if err != nil {
				return err
			}
			select {
			case <-e.Abandoned():
			case <-time.After(3 * time.Minute):
			}
			e.Cut()
			return nil
		})})
	}
	for _, step := range append(stepsOf(mainPath), "return to a group", "widen") {
		add(Case{Step: step, Fault: "connections to the worker cut after some bytes", When: "throughout", memory: true, run: withRESTToxic(step, func(tr *trial) Toxic {
			return Toxic{Type: "limit_data", Stream: "downstream", Attributes: map[string]int64{"bytes": 100 + int64(tr.Seed*37%400)}}
		})})
		add(Case{Step: step, Fault: "connections to the worker slow", When: "throughout", memory: true, run: withRESTToxic(step, func(*trial) Toxic {
			return Toxic{Type: "latency", Stream: "downstream", Attributes: map[string]int64{"latency": 300, "jitter": 200}}
		})})
		add(Case{Step: step, Fault: "connections to the worker reset", When: "throughout", memory: true, run: withRESTToxic(step, func(tr *trial) Toxic {
			return Toxic{Type: "reset_peer", Stream: "upstream", Attributes: map[string]int64{"timeout": 5 + int64(tr.Seed*3%20)}}
		})})
	}
	return cases
}

// withResponse lets respond handle one request.
func withResponse(step string, at request, respond func(*Exchange) error) func(context.Context, *trial) (*Outcome, error) {
	return func(ctx context.Context, tr *trial) (*Outcome, error) {
		if err := tr.runUpTo(ctx, step); err != nil {
			return nil, err
		}
		args, err := tr.args(step)
		if err != nil {
			return nil, err
		}
		reached := make(chan struct{})
		tr.proxy.Intercept(func(e *Exchange) bool {
			if e.Kind != at.kind || e.Nth != at.nth {
				return false
			}
			close(reached)
			if err := respond(e); err != nil {
				tr.logf("the worker: %v", err)
				e.Cut()
			}
			return true
		})
		out := &Outcome{}
		if out.First, err = tr.run(ctx, args...); err != nil {
			return out, err
		}
		select {
		case <-reached:
		default:
			return out, fmt.Errorf("%s sent no %s: exit %d: %s", step, at, out.First.Status, out.First.stderr)
		}
		tr.proxy.Intercept(nil)
		return out, tr.retryAndFinish(ctx, step, out)
	}
}

// withRESTToxic runs a step with a fault on its connections to the worker.
func withRESTToxic(step string, toxic func(*trial) Toxic) func(context.Context, *trial) (*Outcome, error) {
	return func(ctx context.Context, tr *trial) (*Outcome, error) {
		if err := tr.runUpTo(ctx, step); err != nil {
			return nil, err
		}
		return tr.runWithToxic(ctx, step, tr.rest, toxic(tr))
	}
}

// runWithToxic runs a step with a fault on the link for up to 30 seconds, and retries it without the fault.
func (tr *trial) runWithToxic(ctx context.Context, step string, over *Link, toxic Toxic) (*Outcome, error) {
	args, err := tr.args(step)
	if err != nil {
		return nil, err
	}
	if err := over.AddToxic(toxic); err != nil {
		return nil, err
	}
	p, err := tr.launch(ctx, args...)
	if err != nil {
		return nil, err
	}
	select {
	case <-p.ended:
	case <-time.After(30 * time.Second):
		tr.logf("the fault is removed")
	}
	over.RemoveToxics(ctx)
	out := &Outcome{}
	if out.First, err = tr.wait(p, args); err != nil {
		return out, err
	}
	return out, tr.retryAndFinish(ctx, step, out)
}
