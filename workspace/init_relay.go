package workspace

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds the jobs that may stand between a job and the target. If one job copies A to B, and
// another copies B to C, the first job's records are on C too. No record shows which job has written it.

// An otherJob is a running job that is not known to copy between two particular clusters.
type otherJob struct {
	flink string
	*assess.Result
}

func (j otherJob) String() string { return fmt.Sprintf("%q (%s)", j.JobName, j.JobID) }

// otherJobsOf assesses the running jobs of Flink clusters without their brokers, except the job of the migration.
// It leaves out whatever cannot be read.
func (n *initializer) otherJobsOf(ctx context.Context, flinks []string) []otherJob {
	byCluster := make([][]otherJob, len(flinks))
	parallel.Each(len(flinks), initsAtOnce, func(i int) {
		client, err := n.FlinkClient(n.m.Flink.Access, flinks[i])
		if err != nil {
			return
		}
		defer client.CloseIdleConnections()
		jobs, _ := session.ListJobs(ctx, client)
		found := make([]otherJob, len(jobs))
		parallel.Each(len(jobs), initsAtOnce, func(j int) {
			if flinks[i] != n.Flink || jobs[j].ID != n.found.Assessment.JobID {
				found[j].flink = flinks[i]
				found[j].Result, _ = assess.Job(ctx, assess.Request{Flink: client, Job: flinkrest.Job{ID: jobs[j].ID}})
			}
		})
		byCluster[i] = slices.DeleteFunc(found, func(job otherJob) bool { return job.Result == nil })
	})
	return slices.Concat(byCluster...)
}

// relays are the jobs that may pass records on to the target.
type relays struct {
	// ofThirdCluster read a topic that neither cluster has.
	ofThirdCluster []otherJob
	// ofTarget seem to read the target, but a third cluster may have a topic with the same name.
	ofTarget []otherJob
}

func (n *initializer) findRelays(ctx context.Context, jobs []otherJob) (found relays) {
	var positions []offsetmap.Position
	for _, job := range jobs {
		positions = append(positions, job.Positions...)
	}
	if len(positions) == 0 {
		return found
	}
	source, target := endsOf(ctx, n.m.SourceCluster, positions), endsOf(ctx, n.m.TargetCluster, positions)
	notOnSource := func(p offsetmap.Position) bool { return !source.has(p) }
	onNeither := func(p offsetmap.Position) bool { return !source.has(p) && !target.has(p) }
	dropsMost := func(op assess.Operator) bool { return !op.Passive && op.RecordsOut < op.RecordsIn/2 }
	for _, job := range jobs {
		switch {
		case !slices.ContainsFunc(job.Positions, notOnSource), slices.ContainsFunc(job.Operators, dropsMost), !n.writesToKafka(ctx, job):
		case slices.ContainsFunc(job.Positions, onNeither):
			found.ofThirdCluster = append(found.ofThirdCluster, job)
		default:
			found.ofTarget = append(found.ofTarget, job)
		}
	}
	return found
}

// logEnds holds end offsets by the names that topics have in Flink's metrics.
type logEnds map[offsetmap.TopicPartition]offsetmap.NextOffset

func inMetrics(topic string) string { return strings.ReplaceAll(topic, ".", "_") }

// has reports whether a job can have read the cluster up to a position.
func (ends logEnds) has(p offsetmap.Position) bool {
	end, exists := ends[offsetmap.TopicPartition{Topic: inMetrics(p.Topic), Partition: p.Partition}]
	return exists && p.Next.Compare(end) <= 0
}

// endsOf measures the topics of the positions on a cluster. A topic that cannot be read counts as another cluster's.
func endsOf(ctx context.Context, cluster config.Cluster, positions []offsetmap.Position) logEnds {
	read := map[string]bool{}
	for _, p := range positions {
		read[inMetrics(p.Topic)] = true
	}
	ends := logEnds{}
	_ = cluster.Ask(ctx, func(admin *kadm.Client) error { // the survey reports a cluster that does not answer
		all, err := kafkaread.Topics(ctx, admin)
		topics := slices.DeleteFunc(collect.SortedKeys(all.Topics), func(topic string) bool { return !read[inMetrics(topic)] })
		ranges, _ := kafkaread.Ranges(ctx, admin, topics...)
		for tp, r := range ranges {
			ends[offsetmap.TopicPartition{Topic: inMetrics(tp.Topic), Partition: tp.Partition}] = r.End
		}
		return err
	})
	return ends
}

// writesToKafka reports whether a job has the metrics of a Kafka producer, or whether its metrics cannot be read.
func (n *initializer) writesToKafka(ctx context.Context, job otherJob) bool {
	client, err := n.FlinkClient(n.m.Flink.Access, job.flink)
	if err != nil {
		return true
	}
	defer client.CloseIdleConnections()
	details, err := client.Job(ctx, job.JobID)
	if err != nil {
		return true
	}
	return slices.ContainsFunc(details.Vertices, func(v flinkrest.Vertex) bool {
		names, err := client.MetricNames(ctx, job.JobID, v.ID)
		return err != nil || slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, ".KafkaProducer.") })
	})
}

// askWhoWrites leaves it to a person to name each target topic that only its records have shown, if a job
// reads a third cluster. A job that seems to read that topic is much more common, so it only gets a warning.
func (n *initializer) askWhoWrites(r *assess.Result) {
	var doubtful []string
	for i := range r.Topics {
		t := &r.Topics[i]
		if t.Compared == 0 || n.Rename[t.Source] != "" {
			continue
		}
		if len(n.relays.ofThirdCluster) > 0 {
			doubtful = append(doubtful, t.Target)
			t.Target, t.TargetPartitions = "", 0
			continue
		}
		readsIt := func(p offsetmap.Position) bool { return inMetrics(p.Topic) == inMetrics(t.Target) }
		for _, job := range n.relays.ofTarget {
			if onlyCopies := !slices.ContainsFunc(job.Operators, func(op assess.Operator) bool { return !op.Passive }); onlyCopies && slices.ContainsFunc(job.Positions, readsIt) {
				n.Warnf("job %s copies a topic named %s: check that it reads that topic on the target, and is not the job that writes it there", job, t.Target)
			}
		}
	}
	if len(doubtful) == 0 {
		return
	}
	if r.Verdict == assess.Ready {
		r.Verdict = assess.NeedsDecision
	}
	r.Reasons = append(r.Reasons, assess.Reason{
		Verdict: assess.NeedsDecision,
		Text: fmt.Sprintf("The job's records are in %s on the target, but another job may have written them there. "+
			"These running jobs read a third cluster, and write to Kafka: %s.", english.Few(doubtful), english.List(n.relays.ofThirdCluster, 3)),
		Fix: "Look up the brokers of this job's sink. If they are the target's, name the target topic in the migration file. " +
			"Otherwise delete this migration, and migrate each job of the chain by itself.",
	})
}
