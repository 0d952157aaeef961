package faults

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

// Run runs a migration with the fault. The error says why the migration failed, or why the fault
// had no effect, and includes a log of the migration.
func (c Case) Run(ctx context.Context, t testing.TB, s *Setup) (Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	tr, err := newTrial(ctx, t, s)
	if err != nil {
		return Outcome{}, err
	}
	defer tr.deleteConnector(context.WithoutCancel(ctx))
	out, err := c.run(ctx, tr)
	if err == nil {
		err = out.check()
	}
	if err != nil {
		return Outcome{}, fmt.Errorf("%w\n%s", err, strings.Join(tr.log, "\n"))
	}
	return *out, nil
}

// check returns an error unless the migration ended without a loss, a rewind or too many duplicates.
func (o Outcome) check() error {
	if o.Result == "" || o.Lost != 0 || o.Rewound != 0 || o.Duplicates > o.Allowed {
		return fmt.Errorf("the outcome is not allowed: %s", o)
	}
	return nil
}

// deleteConnector deletes the trial's connector, if it exists.
func (tr *trial) deleteConnector(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	tr.watch.stop()
	c := tr.Env.Connect()
	if _, err := c.Connector(ctx, tr.name); err != nil {
		return
	}
	if err := c.Delete(ctx, tr.name); err != nil {
		tr.t.Logf("connector %s stays: %v", tr.name, err)
	}
}
