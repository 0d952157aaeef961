package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out what a stop that did not succeed has done to the job.

// ErrJobFailed means that the Flink job failed during its stop, and that Flink will not restart it.
// A [*StoppedError] that wraps it names the snapshot to restart from.
var ErrJobFailed = errors.New("the job failed during its stop")

// jobFailed records in s where the job must be restarted.
func jobFailed(s *journal.JobStop, snapshot string, cause error) error {
	s.RestartFrom = withoutUser(snapshot)
	return &StoppedError{Savepoint: s.RestartFrom, Err: fmt.Errorf("%w (%s). The restart also commits any transactions that the sink has left open", ErrJobFailed, cause.Error())}
}

// afterFailedStop returns the error for a stop that Flink has refused or reported as failed. A failed
// savepoint can restart the job, so it waits until the job runs again or has ended.
func (m *Migration) afterFailedStop(ctx context.Context, s *journal.JobStop, cause error) error {
	job, state := jobOf(s), flinkrest.State("")
	for deadline := m.now().Add(15 * time.Second); m.sleep(ctx, 250*time.Millisecond) == nil; {
		if state = m.listedState(ctx, job); state == flinkrest.Running {
			return fmt.Errorf("%w: job %s is RUNNING and still copies records: %w", ErrNotStopped, job, cause)
		}
		if state.Ended() || !m.now().Before(deadline) {
			break
		}
	}
	if snapshot := m.snapshotOfFailedJob(ctx, job); snapshot != "" {
		return jobFailed(s, snapshot, cause)
	}
	return fmt.Errorf("%w: check job %s now, because its state is %s and it may not be copying: %w", ErrNotStopped, job, cmp.Or(state, "not reported by Flink"), cause)
}

// listedState returns the job's state, or "" if Flink does not report it within two seconds.
func (m *Migration) listedState(ctx context.Context, job flinkrest.Job) flinkrest.State {
	jobs, _ := m.listJobs(ctx)
	if i := slices.IndexFunc(jobs, func(j flinkrest.JobSummary) bool { return j.ID == job.ID }); i >= 0 {
		return jobs[i].State
	}
	return ""
}

// listJobs returns the jobs of the JobManager, if it answers within two seconds.
func (m *Migration) listJobs(ctx context.Context) ([]flinkrest.JobSummary, error) {
	server, ok := m.flink.(jobManager)
	if !ok {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return server.Jobs(ctx)
}

// hasExited reports whether the cluster of a stop may end with its job, and no longer answers. A JobManager
// that YARN starts again has not exited, because it may restore the job. A job also outlives its ResourceManagers.
func (m *Migration) hasExited(ctx context.Context, s *journal.JobStop) bool {
	if !s.Application {
		return false
	}
	_, err := m.listJobs(restapi.WithoutRetries(ctx))
	switch {
	case err == nil, errors.Is(err, yarn.ErrStarting), errors.Is(err, yarn.ErrUnavailable), errors.Is(err, flinkrest.ErrUnauthorized):
		return false
	case errors.Is(err, context.DeadlineExceeded): // a cluster that is not known to exit may only be slow
		return s.ExitsWithJob
	default:
		return true
	}
}

// snapshotOfFailedJob returns the latest snapshot that still exists, or "" unless the job is FAILED.
func (m *Migration) snapshotOfFailedJob(ctx context.Context, job flinkrest.Job) (location string) {
	if m.listedState(ctx, job) != flinkrest.Failed {
		return ""
	}
	e, _ := m.flink.Evidence(ctx, job) // the only error is an invalid job id
	all := valueOf(e.Checkpoints)
	latest := int64(-1)
	for _, f := range []offsetmap.Fact[flinkrest.CompletedCheckpoint]{all.Savepoint, all.Completed} {
		snapshot := valueOf(f)
		if path, ok := snapshot.Path.Get(); ok && !snapshot.Discarded && snapshot.ID > latest {
			location, latest = path, snapshot.ID
		}
	}
	return location
}

// stillFailed repeats the error of a job that failed during the journal's last stop, unless that
// job may have been restarted.
func (m *Migration) stillFailed(ctx context.Context, last *journal.Entry) error {
	if last == nil || last.Stop.RestartFrom == "" {
		return nil
	}
	if !m.hasExited(ctx, last.Stop) {
		if state, err := m.JobState(ctx); m.flink == nil || err != nil || state != (JobState{}) {
			return nil //nolint:nilerr // the caller asks for the job's state too
		}
	}
	return jobFailed(new(*last.Stop), last.Stop.RestartFrom, fmt.Errorf("at %s", offsetmap.At(last.At)))
}
