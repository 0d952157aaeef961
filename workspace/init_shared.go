package workspace

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file holds what Init does about a target topic that has other producers, such as the jobs of other regions.

// findUsedTargets offers to share each target topic that has records before a new copy from the first record begins.
func (n *initializer) findUsedTargets(ctx context.Context) {
	var targets []offsetmap.Position
	for _, t := range n.found.Topics {
		if t.TargetPartitions > 0 && n.Start == service.Earliest {
			targets = append(targets, offsetmap.Position{Topic: t.Target})
		}
	}
	if len(targets) == 0 {
		return
	}
	used := map[string]bool{}
	for tp, end := range endsOf(ctx, n.m.TargetCluster, targets).ends {
		used[tp.Topic] = used[tp.Topic] || service.ValueOf(end) > 0
	}
	resumed := sync.OnceValue(func() []string { return n.resumedTopics(ctx) })
	for _, t := range n.found.Topics {
		if used[inMetrics(t.Target)] && !slices.Contains(resumed(), t.Name) {
			n.found.Blocking = append(n.found.Blocking, sharing.Finding(t.Target, "the target topic "+t.Target+" already has records"))
		}
	}
}

// resumedTopics returns the topics whose earlier copy the update will continue, such as those that a rollback has left.
// It returns none if the update's dry run cannot tell.
func (n *initializer) resumedTopics(ctx context.Context) []string {
	m := *n.m
	m.State.Topic = statetopic.Default
	m.ObservationWindow = new(time.Duration)
	if n.existing == nil {
		m.Connector.Resource = ""
		m.Config, _ = preflight.Renamed(n.found.Connector.Config, m.Rename) // Init has already checked the names
	}
	o := n.Options
	o.Logger = nil // the user's own dry run gives the warnings
	s := session.New(&m, o)
	defer s.Close()
	if err := s.DialWithoutState(ctx); err != nil {
		return nil
	}
	u, _ := s.Steps.UpdateWith(ctx, nil, migration.UpdateOptions{}) // a refused update has its difference too
	return u.Resumed
}

// isSource reports whether a migration is known to have the setup's source cluster.
func (run *setInit) isSource(ctx context.Context, m *config.Migration) bool {
	idOf := func(m *config.Migration) string {
		brokers := fmt.Sprint(m.Source.Bootstrap)
		if _, asked := run.sourceIDs[brokers]; !asked {
			run.sourceIDs[brokers], _ = preflight.ClusterID(ctx, m.SourceCluster.Options()...) // another region may be out of reach
		}
		return run.sourceIDs[brokers]
	}
	return slices.Equal(m.Source.Bootstrap, run.first.m.Source.Bootstrap) || idOf(m) == idOf(run.first.m)
}

// hasOtherProducers reports whether the target of a topic has other records, and has the source's only once.
func (c *jobCopy) hasOtherProducers(topic string) bool {
	return c.assessment != nil && slices.ContainsFunc(c.assessment.Topics, func(t assess.Topic) bool { return t.Source == topic && t.Foreign > 0 })
}

// dropOtherRegions leaves out the jobs that only seem to read the source, because their own cluster has a topic with the
// same name and lower offsets. The job that copies the source has read at least as far as the target has copies.
func (run *setInit) dropOtherRegions(ctx context.Context, jobs []*jobCopy) {
	copiers := make([]*jobCopy, len(jobs))
	parallel.Each(len(jobs), initsAtOnce, func(i int) {
		if at := slices.IndexFunc(jobs, func(other *jobCopy) bool { return run.staysBehind(ctx, jobs[i], other) }); at >= 0 {
			copiers[i] = jobs[at]
		}
	})
	for i, job := range jobs {
		if copier := copiers[i]; copier != nil {
			job.Value.Reason = fmt.Sprintf("no migration: the job seems to copy another cluster into the same target topic as job %s. "+
				"Run init again with that cluster as the source", copier.Value.ID)
			job.assessment = nil
			job.targets = nil
		}
	}
}

// metricsAge is the longest time for which Flink shows the same metrics by default, and a little more.
const metricsAge = 12 * time.Second

// staysBehind reports whether a job has still not read as far as another one had at its assessment, in a topic with a shared target.
func (run *setInit) staysBehind(ctx context.Context, c, other *jobCopy) bool {
	if c.assessment == nil || other.assessment == nil || c.copiesTwice() {
		return false
	}
	shared := map[string]bool{}
	for topic, target := range c.targets {
		shared[inMetrics(topic)] = other.hasOtherProducers(topic) && target == other.targets[topic]
	}
	progress := func(r *assess.Result) (offsets int64) {
		for _, p := range r.Positions {
			if shared[inMetrics(p.Topic)] {
				offsets += max(service.ValueOf(p.Next), 0)
			}
		}
		return offsets
	}
	if progress(c.assessment) >= progress(other.assessment) {
		return false
	}
	client, err := run.o.FlinkClient(config.Access(run.setup.FlinkLogin), c.setup.Flink)
	if err != nil {
		return false
	}
	defer client.CloseIdleConnections()
	// The first change of the metrics may be older than the other job's assessment.
	seen, changes := progress(c.assessment), 0
	for deadline := time.Now().Add(metricsAge); seen < progress(other.assessment); {
		if changes == 2 || time.Now().After(deadline) {
			return true
		}
		now, err := assess.Job(ctx, assess.Request{Flink: client, Job: flinkrest.Job{ID: c.Value.ID}})
		if err != nil || ctxtime.Sleep(ctx, 200*time.Millisecond) != nil {
			return false
		}
		if progress(now) != seen {
			seen = progress(now)
			changes++
		}
	}
	return false
}

// copiesTwice reports whether the records that the job has read last are on the target twice.
func (c *jobCopy) copiesTwice() bool {
	return slices.ContainsFunc(c.assessment.Reasons, func(r assess.Reason) bool { return r.Check == checkid.TargetOtherWriters })
}
