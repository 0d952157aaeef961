package workspace

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
)

// This file handles a job that cannot give a savepoint with its offsets. Such a job is migrated from its consumer group.

// checkRestarts refuses a job in a restart loop, which may be RUNNING at any one moment. Such a job
// completes no checkpoint between its restarts. failure is the error of a request that needs a running job, or nil.
func (n *initializer) checkRestarts(ctx context.Context, failure error) error {
	job := n.JobHealth(ctx, n.m)
	sinceRestart := time.Since(job.Restarted)
	noCheckpointSince := job.Checkpoint.Before(job.Restarted)
	restarting := job.State == flinkrest.Restarting || job.State == flinkrest.Failing
	justRestarted := sinceRestart < time.Minute && (noCheckpointSince || failure != nil)
	stuck := sinceRestart < 15*time.Minute && noCheckpointSince && failure != nil // a sink can block for minutes before it fails
	if !restarting && !justRestarted && !stuck {
		return nil
	}
	// One restart is not a loop. But Flink's count lags, so a failure just after a restart outweighs it.
	mayHaveRecovered := failure == nil || sinceRestart >= time.Minute
	if mayHaveRecovered && job.State == flinkrest.Running && job.Restarts == 1 {
		return nil
	}
	return n.offerGroups(ctx, hint.Textf("job %q keeps restarting, so it cannot be stopped with a savepoint unless it recovers", job.Name))
}

// fromSavepoint finds a savepoint that shows the topics of a job without Kafka metrics.
func (n *initializer) fromSavepoint(ctx context.Context) (err error) {
	m := n.m
	if n.Savepoint != "" {
		if _, err = savedJob(ctx, m, &n.template); err == nil || isNotFound(err) {
			return err
		}
	} else if m.Positions.Savepoint, err = n.TrialSavepoint(ctx, m, n.found.Assessment.JobID); err == nil {
		_, err = savedJob(ctx, m, &n.template)
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	return n.offerGroups(ctx, hint.Textf("neither Flink's metrics nor a savepoint show which topics job %q reads: %v\n"+
		"If the job has a KafkaSource or a FlinkKafkaConsumer, set {set:Setup.SavepointDir} to a directory that Flink can write and this process can read. "+
		"The savepoints of Beam and SeaTunnel cannot be read",
		n.found.Assessment.JobName, err))
}

// offerGroups sets [Discovery.FromGroup], and returns the error that ends Init.
func (n *initializer) offerGroups(ctx context.Context, why hint.Text) error {
	job := n.JobHealth(ctx, n.m)
	base := n.Setup
	base.Flink = ""
	base.Job = ""
	base.FlinkResource = ""
	base.FlinkLogin = Login{}
	base.SavepointDir = ""
	base.Savepoint = ""
	base.SourceCluster = ""
	for _, v := range job.Vertices {
		base.Tasks = cmp.Or(base.Tasks, v.Parallelism) // the first vertex is a source
	}
	if n.ConnectorResource == "" {
		base.Connector = cmp.Or(base.Connector, connectorName(job.Name))
	}
	var offers []Setup
	err := n.m.SourceCluster.Ask(ctx, func(admin *kadm.Client) (err error) {
		offers, err = n.groupSetups(ctx, admin, base)
		return err
	})
	// A group is often named after its job.
	unrelated := func(s Setup) int {
		group, name := connectorName(s.Group), connectorName(job.Name)
		if strings.Contains(group, name) || strings.Contains(name, group) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(offers, func(a, b Setup) int { return unrelated(a) - unrelated(b) })
	n.found.FromGroup = offers
	refused := hint.Blockedf("%s.\nNo file was written. The job can be migrated from its consumer group instead", why)
	const section = "docs/special-jobs.md#migrate-from-the-consumer-group"
	switch {
	case err != nil:
		return hint.Fix(refused, "the groups could not be listed (%v): see %s", err, section)
	case len(offers) == 0:
		return hint.Fix(refused, "no consumer group on the source could be the job's: make the job commit its offsets, and see %s", section)
	}
	return hint.Next(refused, "[[{run:init} with the setup in Discovery.FromGroup||the command above||a migration file]] that names the job's group")
}

// groupSetups returns a setup for each group that could be the job's. A Flink job commits offsets, but never joins its group.
func (n *initializer) groupSetups(ctx context.Context, admin *kadm.Client, base Setup) (setups []Setup, _ error) {
	listed, err := admin.ListGroups(ctx)
	for _, g := range listed.Sorted() {
		hasMembers := g.State != "" && g.State != "Empty"
		otherName := n.Group != "" && g.Group != n.Group
		if hasMembers || otherName {
			continue
		}
		group, err := flinkstate.ReadGroup(ctx, admin, g.Group, n.m.Topics...)
		if err == nil { // otherwise it has no offsets for the topics, or could not be used
			base.Group = g.Group
			base.Topics = session.TopicsOf(group.Positions)
			setups = append(setups, base)
		}
	}
	return setups, err
}
