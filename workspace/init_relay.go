package workspace

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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

// A relay is a job that may pass records on to the target.
type relay struct {
	otherJob
	readsThirdCluster bool // it reads a topic that neither cluster has
}

// mayWrite reports whether the job may be the writer of a target topic. A plain copy of a topic with
// that name may be, because a third cluster can have the same topic with the same offsets.
func (r relay) mayWrite(target string) bool {
	changesRecords := slices.ContainsFunc(r.Operators, func(op assess.Operator) bool { return !op.Passive })
	readsNamesake := slices.ContainsFunc(r.Positions, func(p offsetmap.Position) bool { return inMetrics(p.Topic) == inMetrics(target) })
	return r.readsThirdCluster || readsNamesake && !changesRecords
}

// findRelays returns the jobs that read Kafka, keep most records, and write to Kafka.
func (n *initializer) findRelays(ctx context.Context, jobs []otherJob) (found []relay) {
	var positions []offsetmap.Position
	for _, job := range jobs {
		positions = append(positions, job.Positions...)
	}
	if len(positions) == 0 {
		return nil
	}
	source, target := endsOf(ctx, n.m.SourceCluster, positions), endsOf(ctx, n.m.TargetCluster, positions)
	onNeither := func(p offsetmap.Position) bool { return source.lacks(p) && target.lacks(p) }
	dropsMost := func(op assess.Operator) bool { return !op.Passive && op.RecordsOut < op.RecordsIn/2 }
	for _, job := range jobs {
		if len(job.Positions) > 0 && !slices.ContainsFunc(job.Operators, dropsMost) && n.writesToKafka(ctx, job) {
			found = append(found, relay{job, slices.ContainsFunc(job.Positions, onNeither)})
		}
	}
	return found
}

// logEnds holds what a cluster shows of some topics, by the names that they have in Flink's metrics.
type logEnds struct {
	ends   map[offsetmap.TopicPartition]offsetmap.NextOffset
	denied map[string]bool
}

func inMetrics(topic string) string { return strings.ReplaceAll(topic, ".", "_") }

// lacks reports whether the cluster shows that a job cannot have read it up to a position.
func (l logEnds) lacks(p offsetmap.Position) bool {
	end, exists := l.ends[offsetmap.TopicPartition{Topic: inMetrics(p.Topic), Partition: p.Partition}]
	hasPosition := exists && p.Next.Compare(end) <= 0
	return !hasPosition && !l.denied[inMetrics(p.Topic)]
}

// endsOf measures the topics of the positions on a cluster.
func endsOf(ctx context.Context, cluster config.Cluster, positions []offsetmap.Position) logEnds {
	read := map[string]bool{}
	for _, p := range positions {
		read[inMetrics(p.Topic)] = true
	}
	l := logEnds{map[offsetmap.TopicPartition]offsetmap.NextOffset{}, map[string]bool{}}
	_ = cluster.Ask(ctx, func(admin *kadm.Client) error { // the survey reports a cluster that does not answer
		all, err := kafkaread.Topics(ctx, admin)
		if err != nil {
			return err
		}
		topics := slices.DeleteFunc(collect.SortedKeys(all.Topics), func(topic string) bool { return !read[inMetrics(topic)] })
		ranges, _ := kafkaread.Ranges(ctx, admin, topics...)
		for tp, r := range ranges {
			l.ends[offsetmap.TopicPartition{Topic: inMetrics(tp.Topic), Partition: tp.Partition}] = r.End
			delete(read, inMetrics(tp.Topic))
		}
		for name, err := range kafkaread.TopicErrors(ctx, admin, collect.SortedKeys(read)...) {
			l.denied[name] = errors.Is(err, kerr.TopicAuthorizationFailed)
		}
		return nil
	})
	return l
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

// askWhoWrites leaves it to a person to name each target topic that only its records have shown, if another job may write it.
// If the topic has other records too, that job more likely copies another region. The statement that the topic is shared then confirms it.
func (n *initializer) askWhoWrites(r *assess.Result) {
	var doubtful, writers []string
	for i := range r.Topics {
		t := &r.Topics[i]
		isShared := t.Foreign > 0 || slices.Contains(n.m.SharedTargets, t.Target)
		if t.Compared == 0 || n.Rename[t.Source] != "" || isShared {
			continue
		}
		others := collect.Without(n.relays, func(job relay) bool { return !job.mayWrite(t.Target) })
		if len(others) == 0 {
			continue
		}
		for _, job := range others {
			writers = append(writers, job.String())
		}
		doubtful = append(doubtful, t.Target)
		t.Target = ""
		t.TargetPartitions = 0
	}
	if len(doubtful) == 0 {
		return
	}
	n.otherWriters = english.List(collect.SortedUnique(writers), 3)
	if r.Verdict == assess.Ready {
		r.Verdict = assess.NeedsDecision
	}
	r.Reasons = append(r.Reasons, assess.Reason{
		Verdict: assess.NeedsDecision,
		Text: fmt.Sprintf("The job's records are in %s on the target, but they may have come through a third cluster. "+
			"These running jobs may pass them on from there, unless they only read the target: %s.", english.Few(doubtful), n.otherWriters),
		Fix: "Look up the brokers of this job's sink. If they are the target's, name the target topic, and list it in sharedTargets if those jobs write it too. " +
			"Otherwise delete this migration, and migrate each job of the chain with its own source and target.",
	})
}
