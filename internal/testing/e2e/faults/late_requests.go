package faults

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

// lateRequests delays a request until the migration has moved to another step. The program that sent the
// request is dead, and only the journal records it.
func lateRequests() []Case {
	return []Case{
		{
			Step: "start", Fault: "program killed, its PUT /connectors/{name}/resume delayed", When: "arrives after a rollback", family: "late", memory: true,
			run: resumeAfterRollback,
		},
		{
			Step: "apply", Fault: "program killed, its PATCH /connectors/{name}/offsets delayed", When: "arrives after a rollback", family: "late", memory: true,
			run: patchAfterRollback,
		},
		{
			Step: "apply", Fault: "program killed, its PATCH /connectors/{name}/offsets delayed", When: "arrives after the start", family: "late", memory: true,
			run: patchAfterStart,
		},
	}
}

// holdRequest runs a step, holds its first request of a kind, and kills the program. The returned exchange can
// deliver the request later.
func (tr *trial) holdRequest(ctx context.Context, step, kind string) (Exit, *Exchange, error) {
	args, err := tr.args(step)
	if err != nil {
		return Exit{}, nil, err
	}
	started, on := make(chan *process, 1), make(chan *Exchange, 1)
	tr.proxy.Intercept(func(e *Exchange) bool {
		if e.Kind != kind || e.Nth != 1 {
			return false
		}
		on <- e
		(<-started).kill()
		e.Cut()
		return true
	})
	p, err := tr.launch(ctx, args...)
	if err != nil {
		return Exit{}, nil, err
	}
	started <- p
	ended, err := tr.wait(p, args)
	tr.proxy.Intercept(nil)
	select {
	case e := <-on:
		return ended, e, err
	default:
		return ended, nil, errors.Join(err, fmt.Errorf("%s sent no %s", step, kind))
	}
}

// deliverRequest sends a held request to the worker.
func (tr *trial) deliverRequest(e *Exchange) error {
	a, err := e.Forward()
	if err != nil {
		return err
	}
	tr.logf("%s arrives: the worker responds with %d", e.Kind, a.Status)
	time.Sleep(3 * time.Second) // let the request take effect
	return nil
}

func resumeAfterRollback(ctx context.Context, tr *trial) (*Outcome, error) {
	if err := tr.runUpTo(ctx, "start"); err != nil {
		return nil, err
	}
	tr.watch.stop() // the rollback restores the earlier offsets
	out := &Outcome{}
	var resume *Exchange
	var err error
	if out.First, resume, err = tr.holdRequest(ctx, "start", "PUT /connectors/{name}/resume"); err != nil {
		return out, err
	}
	return out, tr.afterRollback(ctx, resume, out)
}

func patchAfterRollback(ctx context.Context, tr *trial) (*Outcome, error) {
	if err := tr.runUpTo(ctx, "apply"); err != nil {
		return nil, err
	}
	tr.watch.stop()
	out := &Outcome{}
	var patch *Exchange
	var err error
	if out.First, patch, err = tr.holdRequest(ctx, "apply", "PATCH /connectors/{name}/offsets"); err != nil {
		return out, err
	}
	return out, tr.afterRollback(ctx, patch, out)
}

// afterRollback rolls back, follows the rollback's advice about the connector, and delivers the late request.
// The request must have no effect: Flink resumes now, so every record that the connector copied would be a
// duplicate.
func (tr *trial) afterRollback(ctx context.Context, late *Exchange, out *Outcome) error {
	again, err := tr.run(ctx, "rollback")
	if err != nil {
		return err
	}
	if again.Status != 0 {
		return fmt.Errorf("rollback: exit %d:\n%s", again.Status, again.stderr)
	}
	out.Result = "rolled back; the request has no effect"
	if strings.Contains(again.stdout, "    DELETE http") {
		if err := tr.Env.Connect().Delete(ctx, tr.name); err != nil {
			return err
		}
		out.Result = "rolled back; the request has no effect, once the connector is deleted as the rollback says"
	}
	if err := tr.deliverRequest(late); err != nil {
		return err
	}
	ends, err := tr.Ends(ctx, tr.name)
	if err != nil {
		return err
	}
	for tp, end := range ends {
		out.Duplicates += int(end - tr.targetEnds[tp])
	}
	c, err := tr.Env.Connect().Connector(ctx, tr.name)
	if errors.Is(err, connectrest.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	status, err := tr.Env.Connect().Status(ctx, c.Name)
	if err == nil && status.Connector.State != connectrest.StateStopped {
		err = fmt.Errorf("the connector is %s after the rollback, and %d records were copied", status.Connector.State, out.Duplicates)
	}
	return err
}

func patchAfterStart(ctx context.Context, tr *trial) (*Outcome, error) {
	if err := tr.runUpTo(ctx, "apply"); err != nil {
		return nil, err
	}
	out := &Outcome{}
	var patch *Exchange
	var err error
	if out.First, patch, err = tr.holdRequest(ctx, "apply", "PATCH /connectors/{name}/offsets"); err != nil {
		return out, err
	}
	if err := tr.must(ctx, "apply", "verify", "start"); err != nil {
		return out, err
	}
	if out.Lost, out.Duplicates, err = tr.count(ctx); err != nil {
		return out, err
	}
	if err := tr.deliverRequest(patch); err != nil {
		return out, err
	}
	out.Result = "finished; the request has no effect"
	if out.Lost, out.Duplicates, err = tr.count(ctx); err != nil {
		return out, err
	}
	return out, tr.countRewinds(out)
}
