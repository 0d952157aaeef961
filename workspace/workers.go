package workspace

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file prepares workers that are deployed at the same time as the migration.

// workersStart limits the wait for workers, whose image may still have to be pulled.
const workersStart = 10 * time.Minute

// PrepareWorkers creates the internal topics of the declared workers, and waits until all of them
// have joined their group. The checks would take a worker that joins later for a fault.
// It fails after ten minutes. [Declaration.Complete] calls it before it discovers a job.
func (d *Declaration) PrepareWorkers(ctx context.Context) error {
	if d.file.Workers.Count == 0 {
		return nil
	}
	var p config.Problems
	cluster := config.CheckCluster(new(d.file.Target), "target", &p)
	cluster.Extra = d.o.TargetKafka
	workers := d.file.Connect.CheckWorkers("connect", slices.Clone(d.file.Connect.URLs), &p, connectrest.WithRetry(connectrest.RetryPolicy{Budget: time.Second}))
	if len(p) > 0 {
		return config.InFile(d.path, errors.Join(p...))
	}
	defer workers.CloseIdleConnections()
	if err := cluster.Ask(ctx, func(admin *kadm.Client) error {
		sizes := migration.ConnectTopicSizes{OffsetPartitions: 25, StatusPartitions: 5}
		state, created, err := migration.CreateConnectTopics(ctx, admin, preflight.ConnectTopics(d.file.Connect.Topics), sizes)
		if len(created) > 0 {
			d.o.Notef("created the workers' internal topics: %s", english.Few(created))
		}
		return errors.Join(err, preflight.Blocked(state.Findings))
	}); err != nil {
		return err
	}
	return d.awaitWorkers(ctx, func(ctx context.Context) error {
		if _, err := workers.Connectors(ctx); err != nil {
			return err
		}
		return d.checkGroup(ctx)
	})
}

// checkGroup returns an error unless all declared workers have joined their group.
func (d *Declaration) checkGroup(ctx context.Context) error {
	want := d.file.Workers
	if want.Count == 0 {
		return nil
	}
	cluster := config.CheckCluster(new(d.file.Target), "target", new(config.Problems)) // the caller has used the target
	cluster.Extra = d.o.TargetKafka
	return cluster.Ask(ctx, func(admin *kadm.Client) error {
		groups, err := admin.DescribeGroups(ctx, want.Group)
		return groupReady(groups[want.Group], err, want.Count)
	})
}

// groupReady judges the description of the workers' group. A request that has timed out shows nothing, so the wait
// continues. The checks report a group that may not be read.
func groupReady(g kadm.DescribedGroup, err error, workers int) error {
	switch {
	case errors.As(err, new(*kadm.AuthError)), errors.Is(err, kerr.GroupAuthorizationFailed): // the latter is from FindCoordinator
		return nil
	case err != nil:
		return err
	case kerr.IsRetriable(g.Err):
		return g.Err
	case g.Err == nil && (g.State != "Stable" || len(g.Members) < workers):
		return fmt.Errorf("group %s is %s, with %d of %s", g.Group, g.State, len(g.Members), english.Count(workers, "worker"))
	}
	return nil
}

// awaitWorkers calls ready until it succeeds, and reports the reason for the wait twice a minute.
func (d *Declaration) awaitWorkers(ctx context.Context, ready func(context.Context) error) error {
	var reported time.Time
	for end := time.Now().Add(workersStart); ; {
		attempt, cancel := context.WithTimeout(ctx, session.FirstAnswer)
		err := ready(attempt)
		cancel()
		switch {
		case err == nil:
			return nil
		case time.Now().After(end):
			return fmt.Errorf("the workers are not ready after %s; read their logs: %w", workersStart, err)
		case time.Since(reported) > 30*time.Second:
			reported = time.Now()
			d.o.Notef("waiting for the workers: %v", err)
		}
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}
