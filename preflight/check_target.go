package preflight

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// targetChecks cover the target's topics.
var targetChecks = judges{
	checkid.TargetUnknown: func(c *Case, r *Reporter) {
		if requires(r, c.Facts.Target) {
			reportUnprovable("target", c.Facts.around().targetDenied, r)
		}
	},
	checkid.TargetSameCluster: func(c *Case, r *Reporter) {
		source, target, ok := c.clusters()
		if ok && source.ClusterID == target.ClusterID {
			r.Block("", "source and target are the same cluster %s", source.ClusterID)
		}
	},
	checkid.TargetTopicMissing:    targetMissing,
	checkid.TargetPartitionCount:  partitionCount,
	checkid.TargetNameCollision:   nameCollision,
	checkid.TargetOpenTransaction: targetOpen,
}.observing(sawTarget)

// targetSurveyChecks cover what only a survey reads about the target.
var targetSurveyChecks = judges{
	checkid.TargetPartitionLeaderless: needsFacts(Facts.bothKnown, func(c *Case, _ *Surroundings, r *Reporter) {
		c.eachTarget(func(_, topic Topic, _ string) {
			if topic.isRead() {
				valueOf(c.Facts.Target).reportLeaderless(topic, r)
			}
		})
	}),
	checkid.TargetMinInSyncReplicas:  eachPair(minInSync),
	checkid.TargetOtherWriters:       otherWriters,
	checkid.TargetHangingTransaction: needsSurroundings(targetHanging),
	checkid.TargetRights:             needsFacts(Facts.connectorAndClustersKnown, targetRights),
}

// clusters returns both clusters. It returns false if either is unknown, which another check
// reports.
func (c *Case) clusters() (source, target Cluster, ok bool) {
	return valueOf(c.Facts.Source), valueOf(c.Facts.Target), c.Facts.bothKnown()
}

// eachTarget calls f for every topic of the migration that exists on the
// source, with its target name. It does nothing if the target names are unknown,
// and skips invalid names. The checks config/replication-policy and
// plan/partition-invalid report those cases.
func (c *Case) eachTarget(f func(source, target Topic, name string)) {
	source, target, ok := c.clusters()
	policy, named := c.policy.Get()
	if !ok || !named {
		return
	}
	for _, topic := range c.Facts.Topics {
		name := policy.Target(topic)
		if s := source.Topics[topic]; s.isRead() && offsetmap.ValidateTopic(name) == nil {
			f(s, target.Topics[name], name)
		}
	}
}

func targetMissing(c *Case, r *Reporter) {
	c.eachTarget(func(source, target Topic, name string) {
		switch {
		case absent(target) && c.reportStall(source, target, name, r):
		case absent(target):
			r.Block(name, "the target has no topic %s, which is the destination of source topic %s", name, source.Name)
			r.wants(strconv.Itoa(len(source.Partitions)))
		default:
			r.ran(name, target.Err)
		}
	})
}

func partitionCount(c *Case, r *Reporter) {
	c.eachTarget(func(source, target Topic, name string) {
		if !target.isRead() {
			return // target/topic-missing
		}
		switch s, t := len(source.Partitions), len(target.Partitions); {
		case t < s && c.reportStall(source, target, name, r):
		case t < s:
			r.Block(name, "%s has %s, %s on the source has %d: MirrorMaker 2 would add %d to it",
				name, english.Count(t, "partition"), source.Name, s, s-t)
			r.wants(strconv.Itoa(s))
		case t > s:
			r.Info(name, "%s has %s, %s on the source has %d: nothing would be copied to the last %d",
				name, english.Count(t, "partition"), source.Name, s, t-s)
		}
	})
}

func nameCollision(c *Case, r *Reporter) {
	metric := strings.NewReplacer(".", "_").Replace // Topic.unifyCollisionChars
	byMetric := map[string][]string{}
	add := func(name string) { byMetric[metric(name)] = append(byMetric[metric(name)], name) }
	for name, t := range valueOf(c.Facts.Target).Topics {
		if t.Err == nil {
			add(name)
		}
	}
	c.eachTarget(func(_, _ Topic, name string) { add(name) })
	c.eachTarget(func(_, _ Topic, name string) {
		others := collect.Without(collect.SortedUnique(byMetric[metric(name)]), func(o string) bool { return o == name })
		if len(others) > 0 {
			r.Warn(name, "the target topic %s collides with %q in Kafka's metrics; brokers refuse to create one if the other exists", name, others)
		}
	})
}

const keyMinISR = "min.insync.replicas"

// reportLeaderless blocks each partition without a leader, and names the offline brokers
// that hold its replicas.
func (c Cluster) reportLeaderless(t Topic, r *Reporter) {
	r.Saw(t.Name, "%s, %d without a leader", t.countPartitions(), len(t.Leaderless))
	for _, p := range t.Leaderless {
		tp := partitionOf(t.Name, p)
		replicas, inSync := t.replicas(p)
		away := collect.Without(replicas, func(id int32) bool { return slices.Contains(c.Brokers, id) })
		switch {
		case len(replicas) == 0:
			r.Block(tp.String(), "the partition has no leader, and the brokers %v report no replicas for it", c.Brokers)
		case len(away) == 0:
			r.Block(tp.String(), "the partition has no leader, although its replicas %v are online; the ISR is %v", replicas, inSync)
		default:
			r.Block(tp.String(), "the partition has no leader: its replicas are %v, of which %v are offline; the ISR is %v", replicas, away, inSync)
		}
	}
}

// CapsMinISR reports whether every broker is known to cap min.insync.replicas at a partition's
// replica count (Partition.effectiveMinIsr). Kafka 3.7 added both the cap and Produce v10, and
// ApiVersions needs no ACL.
func CapsMinISR(ctx context.Context, admin Admin) bool {
	return kafkaread.SupportOf(ctx, admin).CapsMinISR
}

func minInSync(_ *Case, s *Surroundings, p pair, r *Reporter) error {
	return p.target.enoughInSync(p.to, s.targetSupport.CapsMinISR, r)
}

// enoughInSync blocks a topic that cannot be written to with acks=all. An error means that
// this could not be determined. The argument capped is the result of CapsMinISR.
func (t Topic) enoughInSync(settings Settings, capped bool, r *Reporter) error {
	least, err := settings.Int(keyMinISR)
	if err != nil {
		return err
	}
	var few, away []offsetmap.TopicPartition // too few replicas, and too few in-sync replicas
	fewest := -1
	for _, id := range t.Partitions {
		tp := partitionOf(t.Name, id)
		replicas, inSync := t.replicas(id)
		if fewest < 0 || len(inSync) < fewest {
			fewest = len(inSync)
		}
		switch {
		case len(replicas) == 0:
			return fmt.Errorf("the brokers report no replicas for %s", tp)
		case !capped && int64(len(replicas)) < least:
			few = append(few, tp)
		case int64(len(inSync)) < min(least, int64(len(replicas))):
			away = append(away, tp)
		}
	}
	r.Saw(t.Name, "min.insync.replicas is %d; the smallest ISR has %s", least, english.Count(max(fewest, 0), "replica"))
	if len(few) > 0 {
		replicas, _ := t.replicas(few[0].Partition)
		r.Block(t.Name, "min.insync.replicas is %d, but of %s, %d %s fewer replicas; brokers before Kafka 3.7 refuse every write to them with acks=all: %s (the first has replicas %v)",
			least, t.countPartitions(), len(few), english.Agree(len(few), "has", "have"), english.List(few, maxListed), replicas)
	} else if len(away) > 0 {
		replicas, inSync := t.replicas(away[0].Partition)
		r.Block(t.Name, "min.insync.replicas is %d, but of %s, %d %s fewer in-sync replicas: %s (the first has ISR %v and replicas %v)",
			least, t.countPartitions(), len(away), english.Agree(len(away), "has", "have"), english.List(away, maxListed), inSync, replicas)
	}
	return nil
}

// otherWriters also gives the warning for all three movement checks if only one sample was taken.
func otherWriters(c *Case, r *Reporter) {
	if c.Facts.bothKnown() && c.Facts.around().Movement.IsAbsent() {
		r.Warn("", "not proven: the end offsets were sampled only once, because no observation window is set; other writers to the target and new source partitions cannot be detected")
		return
	}
	needsMovement(movedOnTarget)(c, r)
}

func targetOpen(c *Case, r *Reporter) {
	reported := byPartition[bool]{} // as target/end-unknown, which cannot be waived
	for _, m := range c.measured {
		reported[partitionOf(m.TargetTopic, m.Partition)] = m.TargetEnd.IsNone()
	}
	c.Facts.reportOpenOnTarget(r, reported)
	hanging, _ := c.Facts.hung(c.Facts.TargetOpen, c.Facts.around().TargetOwners, &Reporter{}) // target/hanging-transaction reports the error
	r.findings = slices.DeleteFunc(r.findings, func(f offsetmap.Finding) bool {
		partition, _, _ := strings.Cut(f.Scope, ":")
		tp, _ := offsetmap.ParseTopicPartition(partition)
		hangs := slices.ContainsFunc(hanging, func(h hung) bool { return h.scope() == f.Scope })
		isShared := sharing.IsStated(c.Question.Acceptances, tp.Topic)
		return isShared && !f.Unmade && !hangs && c.Question.blocks(f) && c.jobTransactionsAreChecked(tp.Topic)
	})
}

// jobTransactionsAreChecked reports whether another check rules out that the job's last records in a target topic are
// in an open transaction. That is flink/sink-transactions, or else the search for those records.
func (c *Case) jobTransactionsAreChecked(target string) bool {
	s := c.Facts.around()
	if len(preparedBy(c.Question.Sinks)) > 0 && !s.targetSupport.LacksTransactions {
		return true
	}
	found, searched := s.Delivery.Get()
	if c.Question.Kind == flinkstate.KindStopWithSavepoint && !c.Question.sinkIsTransactional() {
		return searched // if the sink's state could not be read, boundary/unproven reports the hidden records
	}
	for tp, d := range found {
		if c.measured[tp].TargetTopic == target && d.Outcome != Delivered && d.Outcome != NothingBefore {
			return false
		}
	}
	return searched
}

func targetHanging(c *Case, s *Surroundings, r *Reporter) {
	if !isKnown(c.Facts.Target) {
		r.NotAsked() // target/unknown
		return
	}
	if s.targetSupport.LacksTransactions {
		r.Saw("", "%v, so target/open-transaction treats all of them alike", probe.ErrNoTransactions)
		return
	}
	all, err := c.Facts.hung(c.Facts.TargetOpen, s.TargetOwners, r)
	if err != nil { // target/open-transaction already blocks every open transaction
		r.Warn("", "it is unknown whether the open transactions are hanging: %v", err)
	}
	for _, h := range all {
		r.Warn(h.scope(), "%s", h.text(c.Facts.At, bootstrapOf(c.Facts.settings(), "<TARGET>", mm2config.DataProducer, mm2config.TargetAdmin)))
	}
}
