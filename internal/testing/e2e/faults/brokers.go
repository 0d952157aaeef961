package faults

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// brokersFail kills the source or target broker, either at a request of a step or while the connector copies.
func brokersFail() []Case {
	var cases []Case
	for _, side := range []string{"source", "target"} {
		fault := "broker of the " + side + " killed (SIGKILL) and started again"
		cases = append(cases, Case{Step: "copying", Fault: fault, When: "under load", run: brokerKilledWhileCopying(side)})
		for _, w := range append(slices.Clone(mainPath), point{"return to a group", secondReading}) {
			if side == "source" && !needsSource(w.step) {
				continue
			}
			cases = append(cases, Case{Step: w.step, Fault: fault, When: before + " " + w.at.String(), run: brokerKilledAt(side, w.step, w.at)})
		}
	}
	for i := range cases {
		cases[i].family, cases[i].exclusive = "brokers", true
	}
	return cases
}

// needsSource reports whether a step reads the source after the request at which the broker is killed.
func needsSource(step string) bool {
	return step == oneCommand || step == "return to a group"
}

func (s *Setup) broker(side string) *lab.Broker {
	if side == "source" {
		return s.Lab.Source
	}
	return s.Lab.Target
}

// brokerKilledAt kills the broker when the program sends the request, and restarts it. The worker still gets the request.
func brokerKilledAt(side, step string, at request) func(context.Context, *trial) (*Outcome, error) {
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
			tr.broker(side).Kill(tr.t)
			tr.logf("broker of the %s killed", side)
			close(reached)
			return false
		})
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
		time.Sleep(time.Duration(tr.Seed%4) * time.Second)
		tr.broker(side).Start(tr.t)
		tr.logf("broker of the %s started", side)
		out := &Outcome{}
		if out.First, err = tr.wait(p, args); err != nil {
			return out, err
		}
		tr.proxy.Intercept(nil)
		if err := tr.waitForRecovery(ctx); err != nil {
			return out, err
		}
		return out, tr.retryAndFinish(ctx, step, out)
	}
}

// waitForRecovery waits until both brokers and the worker respond again.
func (tr *trial) waitForRecovery(ctx context.Context) error {
	return until(ctx, "the brokers and the worker respond again", func() (bool, error) {
		if _, err := tr.Ends(ctx, tr.name); err != nil {
			return false, err
		}
		listed, err := tr.Env.Source().ListEndOffsets(ctx, tr.name)
		if err == nil {
			err = listed.Error()
		}
		if err != nil {
			return false, err
		}
		_, err = tr.Env.Connect().Connectors(ctx)
		return err == nil, err
	})
}

func brokerKilledWhileCopying(side string) func(context.Context, *trial) (*Outcome, error) {
	return func(ctx context.Context, tr *trial) (*Outcome, error) {
		c, err := tr.copying(ctx)
		if err != nil {
			return nil, err
		}
		defer c.cancel()
		if err := c.committed(ctx); err != nil {
			return nil, err
		}
		time.Sleep(time.Duration(c.rng.Int64N(int64(2 * time.Second))))
		stored := c.watch.stored()
		ends, err := c.Ends(ctx, c.name)
		if err != nil {
			return nil, err
		}
		tr.broker(side).Kill(tr.t)
		if side == "target" { // it may have received more since its end offsets were read
			if ends, err = c.endsOfFullCopy(ctx); err != nil {
				return nil, err
			}
		}
		// A batch whose response is lost is sent again, and a failed task resumes at the Connect offset.
		out := &Outcome{Allowed: c.countUncommitted(stored, ends)}
		c.logf("broker of the %s killed; %d records copied that are not committed", side, out.Allowed)
		tr.broker(side).Start(tr.t)
		c.logf("broker of the %s started", side)
		if err := tr.waitForRecovery(ctx); err != nil {
			return out, err
		}
		if ends, err = c.Ends(ctx, c.name); err != nil {
			return out, err
		}
		if err := c.waitForRecords(ctx, 1, ends); err != nil {
			return out, fmt.Errorf("after the broker came back: %w", err)
		}
		return out, c.finish(ctx, out)
	}
}
