package preflight

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func targetChecks() []Check {
	return []Check{{
		ID:         checkid.TargetUnknown,
		Title:      "The target's topics can be read",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the target cluster's metadata, bypassing the client's cache, and whether this client may describe the topics and read their records and configs. If access to a topic is denied, the scope is the topic",
		Why:        "The plan records the cluster id and the end offsets, which show later where the copies begin. The proof needs each topic's records, cleanup.policy and message.timestamp.type.",
		Remedy:     "Fix the address, credentials or network, or grant this client Describe, Read and DescribeConfigs on the topics. Then run the preflight command again.",
		Judge: func(c *Case, r *Reporter) {
			if _, ok := c.Facts.Target.Get(); !ok {
				r.Unknown("", c.Facts.Target.Err())
			} else if s := c.Facts.Surroundings; s != nil {
				reportUnprovable("target", s.targetDenied, r)
			}
		},
	}, {
		ID:         checkid.TargetSameCluster,
		Title:      "The source and the target are different clusters",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the cluster ids that the source and target brokers report",
		Why:        "Copying a topic onto itself is an endless loop, because each copy is copied again.",
		Remedy:     "Correct the bootstrap servers of the source or of the target.",
		Judge: func(c *Case, r *Reporter) {
			source, target, ok := c.clusters()
			if ok && source.ClusterID == target.ClusterID {
				r.Block("", "source and target are the same cluster %s", source.ClusterID)
			}
		},
	}, {
		ID:         checkid.TargetTopicMissing,
		Title:      "Every target topic exists",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.ByScope,
		Looks:      "the target cluster's metadata for each topic name that the replication policy produces",
		Why:        "The Flink job wrote to an existing topic. If the connector uses a different name, consumers will not see the copies. MirrorMaker 2 creates a missing topic with the source's configs and replication.factor 2, and waits forever if it lacks the permission.",
		Remedy:     "Create the topic with the same number of partitions as on the source (`kafka-topics.sh --bootstrap-server <TARGET> --create --topic <TARGET-TOPIC> --partitions <PARTITIONS>`), or correct replication.policy.class and replication.policy.separator. If the job wrote to a topic of another name, set rename in the migration file, as in rename: {pay: pay_dr}.",
		Judge:      targetMissing,
	}, {
		ID:         checkid.TargetPartitionCount,
		Title:      "Target topics have every partition of their source",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.ByScope,
		Looks:      "the partition count of each topic on both clusters",
		Why:        "MirrorMaker 2 writes to the partition with the same number as on the source, and a record for a missing partition stalls its task. MirrorMaker 2 adds missing partitions only if it has the Alter ACL and renames no topic. Adding partitions changes the key placement for every other producer. Additional partitions on the target do no harm: boundary/key-order reports keys that would move.",
		Remedy:     "Add the partitions before the cutover (`kafka-topics.sh --bootstrap-server <TARGET> --alter --topic <TARGET-TOPIC> --partitions <PARTITIONS>`). If the connector renames no topic at all, you can waive the finding instead. MirrorMaker 2 then adds the partitions, and needs the Alter ACL on the topic.",
		Judge:      partitionCount,
	}, {
		ID:         checkid.TargetNameCollision,
		Title:      "No two target topic names differ only in '.' and '_'",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "the migration's target topic names, compared with each other and with the existing topics on the target",
		Why:        "Kafka's metric names use '_' for both characters, so the metrics of such topics collide. Brokers refuse to create the second topic (InvalidTopicException: collides with existing topics).",
		Remedy:     "No action is needed if both topics exist. If one still has to be created, use the replication policy to give it a different name.",
		Judge:      nameCollision,
	}, {
		ID:         checkid.TargetOpenTransaction,
		Title:      "No transaction is open on a target partition",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the high watermark and then the last stable offset of every target partition, and the producers (DescribeProducers) if the last stable offset is lower. Each transaction has the scope PARTITION:PRODUCERID. The scope is PARTITION:unlisted if no listed producer owns the first open transaction, PARTITION:undescribed if the brokers do not list the producers, and PARTITION:unmeasured if an offset is unknown",
		Why:        "An exactly-once job that was canceled or failed after its savepoint leaves the sink's transaction open. That transaction contains records before the cutover offset. They are lost when it aborts, because MirrorMaker 2 starts after them. Until an open transaction ends, it also hides MirrorMaker 2's copies from read_committed consumers.",
		Remedy: "Find the owner of the transaction. `kafka-transactions.sh --bootstrap-server <TARGET> list` shows the transactional id of each producer id, and `kafka-transactions.sh --bootstrap-server <TARGET> describe --transactional-id <NAME>` shows its state and timeout. " +
			"If the Flink job owns it (the id is the sink's prefix, a subtask and a number), restore the job from the savepoint before transaction.timeout.ms expires, so that the job commits it. Then stop the job with a new savepoint (`flink stop --savepointPath <DIR> <JOB>`), and plan from that savepoint. If the transaction has already aborted, plan from the last checkpoint that completed before it. " +
			"If another producer owns it, wait until it ends, at the latest after its transaction.timeout.ms. Abort it if it is hanging: `kafka-transactions.sh --bootstrap-server <TARGET> abort --topic <TARGET-TOPIC> --partition <N> --start-offset <OFFSET>`. If that producer always has a transaction open, accept <SCOPE>, which covers only that producer. Also accept target/ends-moved for the partition, because ending a transaction advances the end offset. A producer keeps its producer id as long as it keeps its transactional id.",
		Judge: targetOpen,
	}}
}

// clusters returns both clusters. It returns false if either is unknown, which another check
// reports.
func (c *Case) clusters() (source, target Cluster, ok bool) {
	source, s := c.Facts.Source.Get()
	target, t := c.Facts.Target.Get()
	return source, target, s && t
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
		if s := source.Topics[topic]; !absent(s) && s.Err == nil && offsetmap.ValidateTopic(name) == nil {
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
		case target.Err != nil:
			r.Unmade(name, target.Err)
		}
	})
}

func partitionCount(c *Case, r *Reporter) {
	c.eachTarget(func(source, target Topic, name string) {
		if absent(target) || target.Err != nil {
			return // target/topic-missing
		}
		switch s, t := len(source.Partitions), len(target.Partitions); {
		case t < s && c.reportStall(source, target, name, r):
		case t < s:
			r.Block(name, "%s has %s, %s on the source has %d: MirrorMaker 2 would add %d to it", name, english.Count(t, "partition"), source.Name, s, s-t)
		case t > s:
			r.Info(name, "%s has %s, %s on the source has %d: nothing would be copied to the last %d", name, english.Count(t, "partition"), source.Name, s, t-s)
		}
	})
}

// leftToCreate returns the permissions with which MirrorMaker 2 creates the topics and partitions
// whose absence is waived.
func (c *Case) leftToCreate() (needed []permission) {
	waived := func(check, name string) bool {
		found := offsetmap.Finding{Check: check, Severity: offsetmap.Block, Scope: name, Acceptable: offsetmap.ByScope}
		return offsetmap.Blocked(offsetmap.Accept([]offsetmap.Finding{found}, slices.DeleteFunc(slices.Clone(c.Question.Acceptances), func(a offsetmap.Acceptance) bool { return a.Check != check }))) == nil
	}
	c.eachTarget(func(source, target Topic, name string) {
		switch {
		case absent(target) && waived(checkid.TargetTopicMissing, name):
			needed = append(needed, onTopic(name, kmsg.ACLOperationCreate, targetAdmin), onTopic(name, kmsg.ACLOperationDescribe, targetAdmin), onTopic(name, kmsg.ACLOperationWrite, dataProducer))
		case !absent(target) && target.Err == nil && len(target.Partitions) < len(source.Partitions) && waived(checkid.TargetPartitionCount, name):
			needed = append(needed, onTopic(name, kmsg.ACLOperationAlter, targetAdmin))
		}
	})
	return needed
}

// requireProof blocks if the ACLs could not be checked at all, although MirrorMaker 2 has to create
// topics or partitions. Without the ACL, it would stall after the job has stopped.
func requireProof(creating []permission, r *Reporter) {
	if !slices.ContainsFunc(r.findings, func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Warn && f.Scope == "" }) {
		return
	}
	for _, need := range creating {
		reported := slices.ContainsFunc(r.findings, func(f offsetmap.Finding) bool { return f.Scope == need.scope() })
		if !reported {
			r.Block(need.scope(), "MirrorMaker 2 needs %s on topic %s to create its missing partitions, and that ACL could not be checked: create the partitions with kafka-topics.sh before the cutover", operations[need.op], need.name)
		}
	}
}

func nameCollision(c *Case, r *Reporter) {
	_, target, ok := c.clusters()
	if !ok {
		return
	}
	byMetric := map[string][]string{} // Topic.unifyCollisionChars
	add := func(name string) {
		key := strings.ReplaceAll(name, ".", "_")
		if !slices.Contains(byMetric[key], name) {
			byMetric[key] = append(byMetric[key], name)
		}
	}
	for name, t := range target.Topics {
		if t.Err == nil {
			add(name)
		}
	}
	var ours []string
	c.eachTarget(func(_, _ Topic, name string) {
		add(name)
		ours = append(ours, name)
	})
	for _, name := range ours {
		others := slices.Sorted(slices.Values(byMetric[strings.ReplaceAll(name, ".", "_")]))
		others = slices.DeleteFunc(others, func(o string) bool { return o == name })
		if len(others) > 0 {
			r.Warn(name, "the target topic %s collides with %q in Kafka's metrics; brokers refuse to create one if the other exists", name, others)
		}
	}
}

const keyMinISR = "min.insync.replicas"

// reportLeaderless blocks each partition without a leader, and names the offline brokers
// that hold its replicas.
func (c Cluster) reportLeaderless(t Topic, r *Reporter) {
	r.Saw(t.Name, "%s, %d without a leader", english.Count(len(t.Partitions), "partition"), len(t.Leaderless))
	for _, p := range t.Leaderless {
		tp := offsetmap.TopicPartition{Topic: t.Name, Partition: p}
		replicas, inSync := t.replicas(p)
		away := slices.DeleteFunc(slices.Clone(replicas), func(id int32) bool { return slices.Contains(c.Brokers, id) })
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
	const produceOf37 = 10
	client, ok := admin.(interface {
		ApiVersions(context.Context) (kadm.BrokersApiVersions, error)
	})
	if !ok {
		return false
	}
	brokers, err := client.ApiVersions(ctx)
	for _, b := range brokers {
		if newest, _ := b.KeyMaxVersion(kmsg.Produce.Int16()); newest < produceOf37 {
			return false
		}
	}
	return err == nil && len(brokers) > 0
}

func minInSync(_ *Case, s *Surroundings, p pair, r *Reporter) error {
	return p.target.enoughInSync(p.to, s.targetCapsMinISR, r)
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
		tp := offsetmap.TopicPartition{Topic: t.Name, Partition: id}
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
	r.Saw(t.Name, "%s is %d; the smallest ISR has %s", keyMinISR, least, english.Count(max(fewest, 0), "replica"))
	if len(few) > 0 {
		replicas, _ := t.replicas(few[0].Partition)
		r.Block(t.Name, "%s is %d, but of %s, %d %s fewer replicas; brokers before Kafka 3.7 refuse every write to them with acks=all: %s (the first has replicas %v)",
			keyMinISR, least, english.Count(len(t.Partitions), "partition"), len(few), english.Agree(len(few), "has", "have"), english.List(few, maxListed), replicas)
	} else if len(away) > 0 {
		replicas, inSync := t.replicas(away[0].Partition)
		r.Block(t.Name, "%s is %d, but of %s, %d %s fewer in-sync replicas: %s (the first has ISR %v and replicas %v)",
			keyMinISR, least, english.Count(len(t.Partitions), "partition"), len(away), english.Agree(len(away), "has", "have"), english.List(away, maxListed), inSync, replicas)
	}
	return nil
}

// otherWriters also gives the warning for all three movement checks if only one sample was taken.
func otherWriters(c *Case, r *Reporter) {
	if c.Facts.sampledOnce() {
		r.Warn("", "not proven: the end offsets were sampled only once, because no observation window is set; other writers to the target and new source partitions cannot be detected")
		return
	}
	needsMovement(movedOnTarget)(c, r)
}

func targetOpen(c *Case, r *Reporter) {
	reported := map[offsetmap.TopicPartition]bool{} // as target/end-unknown, which cannot be waived
	for _, m := range c.measured {
		reported[offsetmap.TopicPartition{Topic: m.TargetTopic, Partition: m.Partition}] = m.TargetEnd.IsNone()
	}
	c.Facts.reportOpenOnTarget(r, reported)
}

func targetHanging(c *Case, s *Surroundings, r *Reporter) {
	if _, ok := c.Facts.Target.Get(); !ok {
		r.NotAsked() // target/unknown
		return
	}
	all, err := c.hung(c.Facts.TargetOpen, s.TargetOwners, r)
	if err != nil { // target/open-transaction already blocks every open transaction
		r.Warn("", "it is unknown whether the open transactions are hanging: %v", err)
	}
	for _, h := range all {
		r.Warn(h.scope(), "%s", h.text(c.Facts.At, c.bootstrap("<TARGET>", mm2config.DataProducer, mm2config.TargetAdmin)))
	}
}

func targetReplicaChecks() []Check {
	return []Check{{
		ID:         checkid.TargetPartitionLeaderless,
		Title:      "Every partition of a target topic has a leader",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the leaders and replicas of the target topics in the cluster metadata. The scope is the partition",
		Why:        "The producer waits for a leader while the connector stays RUNNING. Nothing is copied to the partition, and the other partitions of the same task are delayed. The end offset at which the copies begin also cannot be read.",
		Remedy:     "Restart the brokers that the finding names, and wait until `kafka-topics.sh --bootstrap-server <TARGET> --describe --unavailable-partitions` lists nothing.",
		Judge: needsSurroundings(func(c *Case, _ *Surroundings, r *Reporter) {
			_, target, ok := c.clusters()
			if !ok {
				r.NotAsked()
				return
			}
			c.eachTarget(func(_, topic Topic, _ string) {
				if !absent(topic) && topic.Err == nil {
					target.reportLeaderless(topic, r)
				}
			})
		}),
	}, {
		ID:         checkid.TargetMinInSyncReplicas,
		Title:      "Target partitions have enough in-sync replicas to accept writes",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "min.insync.replicas of each target topic, compared with the replicas and in-sync replicas of its partitions",
		Why:        "A producer with acks=all gets NOT_ENOUGH_REPLICAS and retries forever, so the connector is RUNNING but copies nothing. Since Kafka 3.7, brokers cap min.insync.replicas at the replica count. Older brokers never accept a write to a partition with fewer replicas.",
		Remedy:     "Bring the missing replicas back in sync (`kafka-topics.sh --bootstrap-server <TARGET> --describe --under-min-isr-partitions` lists the partitions). If the topic has too few replicas, add some (kafka-reassign-partitions.sh), or lower the setting: `kafka-configs.sh --bootstrap-server <TARGET> --alter --entity-type topics --entity-name <TARGET-TOPIC> --add-config min.insync.replicas=<REPLICAS>`.",
		Judge:      eachPair(minInSync),
	}}
}

func targetMovementChecks() []Check {
	return []Check{{
		ID:         checkid.TargetOtherWriters,
		Title:      "No producer writes to the target topics before the start",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the end offsets of the target partitions, at the start and at the end of the observation window, and the producers of the partitions that changed (DescribeProducers). The scope is the target topic, or empty if only one sample was taken",
		Why:        "Nothing should write to the target while the connector is STOPPED and the Flink job has ended. The writer may be the restarted Flink job or a second replicator, and then every record is duplicated. The writes also move the end offsets at which the copies are expected to begin.",
		Remedy:     "Identify the writer. `kafka-transactions.sh --bootstrap-server <TARGET> describe-producers --topic <TARGET-TOPIC> --partition <N>` lists producer ids, and the broker's request log or quota metrics show client ids. If the topic has other writers by design, accept the topic for this check and for target/ends-moved. If only one sample was taken, set \"window\" in the migration file.",
		Judge:      otherWriters,
	}}
}

func targetHangingChecks() []Check {
	return []Check{{
		ID:         checkid.TargetHangingTransaction,
		Title:      "The target has no hanging transaction",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      examinesHanging,
		Why:        "Consumers with read_committed never see copies that are written after a hanging transaction. The check target/open-transaction blocks for it like for any open transaction, but waiting does not help.",
		Remedy:     "Check whether the transaction holds records from the Flink job's sink (flink/sink-transactions). Then abort it. " + fmt.Sprintf(hangingAbort, "<TARGET>", "<TARGET-TOPIC>"),
		Judge:      needsSurroundings(targetHanging),
	}}
}

func targetACLChecks() []Check {
	return []Check{{
		ID:         checkid.TargetRights,
		Title:      "The connector has the ACLs to write to the target",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the ACLs that the target clients of the connector and the worker need: Describe and Write on the topics, Create or Alter if a missing topic or partition is waived, Write on the tasks' transactional ids if exactly.once.support is required, Read and Write on the connector's own offsets.storage.topic if it has one, and the ACLs for the offset-syncs topic if one is written" + examinesACLs,
		Why:        "Without Write, the task fails. Without Describe, the connector treats the target topic as missing and keeps trying to create it.",
		Remedy:     "Grant the missing ACL, or remove the ACL that denies access. For example: `kafka-acls.sh --bootstrap-server <TARGET> --add --allow-principal <PRINCIPAL> --operation Describe --operation Write --topic <NAME>`" + aclRemedy,
		Judge: needsSurroundingsAndConfig(func(c *Case, s mm2config.Settings, sur *Surroundings, _, target Cluster, r *Reporter) {
			side := clusterACLCheck{name: "target", acls: sur.TargetACLs, brokers: sur.TargetBrokers, open: sur.targetUnreported[keyOpen], statedPrincipal: sur.Principals.Target}
			side.servers, _ = s.Bootstrap(mm2config.TargetAdmin)
			side.needed, side.incomplete = c.targetPermissions(s, sur, target)
			side.needed = append(side.needed, c.workerPermissions(sur, c.Facts.Target)...)
			creating := c.leftToCreate()
			side.needed = append(side.needed, creating...)
			side.judge(s, r)
			requireProof(creating, r)
		}),
	}}
}
