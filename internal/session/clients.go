package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/flink/savepointdir"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// ImpatientWorkers returns a Connect client that fails early instead of retrying for long. It is
// for reads from an address that may be wrong.
func (o Options) ImpatientWorkers(c config.ConnectSection) (*connectrest.Client, error) {
	client, err := c.ConnectClient(c.URLs, connectrest.WithRetry(connectrest.RetryPolicy{Budget: 7 * time.Second, MaxPause: time.Second}),
		connectrest.WithLogger(o.loggerOf(FromConnect)))
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	return client, nil
}

// AskWorker fills in the workers' version and their validation of a config.
func (o Options) AskWorker(ctx context.Context, c config.ConnectSection, config connectrest.Config, into *preflight.LintOptions) error {
	client, err := o.ImpatientWorkers(c)
	if err != nil {
		return err
	}
	defer client.CloseIdleConnections()
	first, cancel := context.WithTimeout(ctx, FirstAnswer)
	defer cancel()
	plugins, err := client.Plugins(first)
	if err != nil {
		return err
	}
	facts := preflight.Facts{Plugins: offsetmap.Known(plugins)}
	if into.Version, err = facts.MirrorVersion(); err != nil {
		return fmt.Errorf("%w: %w", ErrNoVersion, err)
	}
	class := userfile.Trim(config["connector.class"])
	if !connectrest.IsMirrorSource(class) {
		return nil // connector/class blocks, and a worker would validate against another class
	}
	validation, err := client.Validate(ctx, class, config)
	if err != nil {
		return err
	}
	into.Keys = validation.Keys
	return nil
}

// WithName returns the config with the connector's name, which a worker requires.
func WithName(config connectrest.Config, name string) connectrest.Config {
	out := connectrest.Config{"name": name}
	maps.Copy(out, config)
	return out
}

// ErrNoVersion means that the workers' plugins do not show the version of MirrorMaker 2.
var ErrNoVersion = errors.New("the version of MirrorMaker 2 is not known")

// FirstAnswer limits the first request to a worker, also where packets are dropped instead of refused.
const FirstAnswer = 10 * time.Second

// FlinkClient returns a client of a JobManager or a history server.
func (o Options) FlinkClient(access config.Access, url string) (*flinkrest.Client, error) {
	return access.FlinkClient(url, flinkrest.WithLogger(o.loggerOf(FromFlink)))
}

// ListJobs returns the jobs of a Flink cluster that have not ended, sorted by name and id.
func ListJobs(ctx context.Context, client *flinkrest.Client) ([]flinkrest.JobSummary, error) {
	jobs, err := ListAllJobs(ctx, client)
	return slices.DeleteFunc(jobs, func(j flinkrest.JobSummary) bool { return j.State.Ended() }), err
}

// ListAllJobs is [ListJobs] with the jobs that have ended.
func ListAllJobs(ctx context.Context, client *flinkrest.Client) ([]flinkrest.JobSummary, error) {
	defer client.CloseIdleConnections()
	jobs, err := client.Jobs(ctx)
	slices.SortFunc(jobs, func(a, b flinkrest.JobSummary) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return jobs, err
}

// AddBrokers adds both clusters to a request, after it has tested their TLS and SASL settings.
func AddBrokers(ctx context.Context, m *config.Migration, req *assess.Request) error {
	req.Source, req.Target = m.SourceCluster.Options(), m.TargetCluster.Options()
	reached := func(*kadm.Client) error { return nil }
	return errors.Join(m.SourceCluster.Ask(ctx, reached), m.TargetCluster.Ask(ctx, reached))
}

// openJob returns the job of a migration, and a client of its JobManager.
func (o Options) openJob(ctx context.Context, m *config.Migration) (*flinkrest.Client, flinkrest.Job, error) {
	job := m.Job
	if operator := o.OperatorOf(ctx, m); operator != nil && job == (flinkrest.Job{}) {
		state, err := operator.State(ctx)
		if err != nil {
			return nil, job, err
		}
		job = state.Job
	}
	client, err := o.FlinkClient(m.Flink.Access, m.Flink.REST)
	if err != nil {
		return nil, job, hint.Usagef("flink: %w", err)
	}
	return client, job, nil
}

// JobHealth shows whether a job keeps restarting.
type JobHealth struct {
	flinkrest.JobDetails
	// Checkpoint is when the last completed checkpoint began. It is zero if there is none.
	Checkpoint time.Time
	// Restarts is zero if Flink does not report the number.
	Restarts int
}

// JobHealth returns the health of a migration's job. It is zero if the job has ended, or if Flink cannot be asked.
func (o Options) JobHealth(ctx context.Context, m *config.Migration) (h JobHealth) {
	client, which, err := o.openJob(ctx, m)
	if err != nil {
		return h
	}
	defer client.CloseIdleConnections()
	jobs, _ := client.Jobs(ctx)
	for _, j := range jobs {
		selected := j.ID == which.ID || j.Name == cmp.Or(string(which.ID), which.Name)
		if !selected || j.State.Ended() {
			continue
		}
		details, err := client.Job(ctx, j.ID)
		if err != nil {
			break
		}
		h.JobDetails = *details
		h.JobSummary = j                                                   // Flink caches the details, but not the list
		if checkpoints, err := client.Checkpoints(ctx, j.ID); err == nil { // a job without checkpoints may answer 404
			completed, _ := checkpoints.Completed.Get()
			h.Checkpoint = completed.Triggered
		}
		h.Restarts = client.Restarts(ctx, j.ID)
		break
	}
	return h
}

// TrialSavepoint takes a savepoint of a running job, and returns its location.
func (o Options) TrialSavepoint(ctx context.Context, m *config.Migration, id flinkrest.JobID) (string, error) {
	client, _, err := o.openJob(ctx, m)
	if err != nil {
		return "", err
	}
	defer client.CloseIdleConnections()
	dir := m.Flink.SavepointDir
	if dir == "" {
		dir, _ = client.SavepointDirectory(ctx) // Flink refuses a savepoint without a directory
	}
	if dir != "" {
		dir = savepointdir.ForTrials(dir)
	}
	location, err := client.Savepoint(ctx, flinkrest.SavepointRequest{Job: id, Directory: dir})
	if err == nil {
		o.Notef("note: the trial savepoint is %s; you can delete it", offsetmap.RedactSetting("location", location))
	}
	return location, err
}

// Assess assesses the job of a migration. known maps source topics to their targets.
func (o Options) Assess(ctx context.Context, m *config.Migration, known map[string]string) (*assess.Result, error) {
	client, job, err := o.openJob(ctx, m)
	if err != nil {
		return nil, err
	}
	defer client.CloseIdleConnections()
	req := assess.Request{Flink: client, Job: job, Topics: known, Cluster: m.Positions.Cluster}
	if err := AddBrokers(ctx, m, &req); err != nil {
		return nil, err
	}
	return assess.Job(ctx, req)
}

// JobNamed takes text that has the form of a job id as an id, and any other text as a name.
func JobNamed(text string) flinkrest.Job {
	if id, err := flinkrest.ParseJobID(text); err == nil {
		return flinkrest.Job{ID: id}
	}
	return flinkrest.Job{Name: text}
}
