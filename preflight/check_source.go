package preflight

import (
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func sourceChecks() []Check {
	return []Check{{
		ID:         checkid.SourceUnknown,
		Title:      "The source's topics can be read",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the source cluster's metadata, bypassing the client's cache, and whether this client may describe the topics and read their records and configs. If access to a topic is denied, the scope is the topic",
		Why:        "The plan records the cluster id, the topic ids and the offset ranges, and no offset can be decided without them. The proof needs each topic's records, cleanup.policy and message.timestamp.type.",
		Remedy:     "Fix the address, credentials or network, or grant this client Describe, Read and DescribeConfigs on the topics. Then run the preflight command again.",
		Judge: func(c *Case, r *Reporter) {
			if _, ok := c.Facts.Source.Get(); !ok {
				r.Unknown("", c.Facts.Source.Err())
			} else if s := c.Facts.Surroundings; s != nil {
				reportUnprovable("source", s.sourceDenied, r)
			}
		},
	}, {
		ID:         checkid.SourceTopicMissing,
		Title:      "Every topic of the migration exists on the source",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the migration's topics in the source cluster's metadata",
		Why:        "A topic that was deleted, or whose name is misspelled, would be skipped without an error.",
		Remedy:     "Correct the list of topics. If access to the topic is denied, grant Describe on it.",
		Judge:      topicMissing,
	}, {
		ID:         checkid.SourceOpenTransaction,
		Title:      "No transaction is open on a source partition",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "the partitions whose last stable offset is below the high watermark, and their producers (DescribeProducers)",
		Why:        "A read_committed connector waits at an open transaction until the transaction ends, and appears to be stuck. A hanging transaction never ends by itself.",
		Remedy:     "Wait for the producer to finish. The transaction ends at its timeout at the latest. If the transaction is hanging, source/hanging-transaction reports it and gives the command to abort it.",
		Judge:      sourceOpen,
	}}
}

func topicMissing(c *Case, r *Reporter) {
	source, ok := c.Facts.Source.Get()
	if !ok {
		return // source/unknown
	}
	for _, name := range c.Facts.Topics {
		switch t := source.Topics[name]; {
		case absent(t):
			r.Block(name, "the source %s has no topic %s", source.ClusterID, name)
		case t.Err != nil:
			r.Unknown(name, t.Err)
		}
	}
}

// absent reports whether a topic does not exist. A topic that was never requested has no
// name.
func absent(t Topic) bool { return t.Name == "" || t.Missing() }

func stillWritten(m Movement, r *Reporter) {
	r.Saw("", "source end offsets %s", m.describe(len(m.Source), "measure a write rate"))
	topics := growthByTopic(m.Source)
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		g := topics[name]
		rate := ""
		if m.Over >= shortInterval {
			rate = fmt.Sprintf(", %.1f per second", float64(g.offsets)/m.Over.Seconds())
		}
		r.Info(name, "the end offsets advanced by %d in %s%s: %s", g.offsets, roundInterval(m.Over), rate, english.List(g.partitions, maxListed))
	}
}

func partitionsMoved(m Movement, r *Reporter) {
	r.Saw("", "source partitions listed twice, %s apart: %d %s added", roundInterval(m.Over), len(m.Added), english.Agree(len(m.Added), "was", "were"))
	byTopic := map[string][]offsetmap.TopicPartition{}
	for _, tp := range m.Added {
		byTopic[tp.Topic] = append(byTopic[tp.Topic], tp)
	}
	for topic, added := range byTopic {
		r.Block(topic, "%s added within %s: %s", english.Phrase(len(added), "partition was", "partitions were"), roundInterval(m.Over), english.List(added, maxListed))
	}
}

func sourceOpen(c *Case, r *Reporter) {
	for tp, rg := range c.Facts.Ranges {
		if isHeld(rg.Stable, rg.End) {
			r.Warn(tp.String(), "%s", heldBy(tp, rg.Stable, rg.End, c.Facts.Open, c.Facts.sourceOwners(), c.Facts.At))
		}
	}
}

func sourceHanging(c *Case, s *Surroundings, r *Reporter) {
	if _, ok := c.Facts.Source.Get(); !ok {
		r.NotAsked() // source/unknown
		return
	}
	all, err := c.hung(c.Facts.Open, s.SourceOwners, r)
	commit, unknown := c.readsCommitted()
	if err != nil && (commit || unknown != nil) {
		r.Unmade("", err)
	} else if err != nil {
		r.Saw("", "the connector uses read_uncommitted and does not wait for transactions; it is unknown whether a transaction is hanging: %v", err)
	}
	for _, h := range all {
		text := h.text(c.Facts.At, c.bootstrap("<SOURCE>", mm2config.SourceConsumer))
		switch {
		case unknown != nil:
			r.Block(h.scope(), "%s. It is unknown whether the connector uses read_committed: %v", text, unknown)
		case commit:
			r.Block(h.scope(), "%s. The connector uses read_committed and would wait at offset %s forever", text, h.Start)
		default:
			r.Warn(h.scope(), "%s. The connector uses read_uncommitted and is not blocked, but read_committed consumers are", text)
		}
	}
}

func sourceReplicaChecks() []Check {
	return []Check{{
		ID:         checkid.SourcePartitionLeaderless,
		Title:      "Every source partition has a leader",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the leaders and replicas of the source topics in the cluster metadata. The scope is the partition",
		Why:        "The offsets and records of a partition without a leader cannot be read. If the partition recovers through an unclean leader election, its log may end before the cutover offset.",
		Remedy:     "Restart the brokers that the finding names, and wait until `kafka-topics.sh --bootstrap-server <SOURCE> --describe --unavailable-partitions` lists nothing. An unclean election (kafka-leader-election.sh) loses records, so plan again after one.",
		Judge: needsSurroundings(func(c *Case, _ *Surroundings, r *Reporter) {
			source, ok := c.Facts.Source.Get()
			if !ok {
				r.NotAsked() // source/unknown
				return
			}
			for _, topic := range source.existing(c.Facts.Topics) {
				source.reportLeaderless(source.Topics[topic], r)
			}
		}),
	}}
}

func sourceMovementChecks() []Check {
	return []Check{{
		ID:         checkid.SourceStillWritten,
		Title:      "The source is sampled for new records",
		Severity:   offsetmap.Info,
		Acceptable: offsetmap.Never,
		Looks:      "the end offsets of the source partitions, at the start and at the end of the observation window",
		Why:        "It is normal for the source to grow while the Flink job is stopped. The rate shows how much lag builds up each minute, and how soon size-based retention deletes the records from the cutover offset onward.",
		Remedy:     "No action is needed. Start soon, or allow time for the target to catch up.",
		Judge:      needsMovement(stillWritten),
	}, {
		ID:         checkid.SourcePartitionsMoved,
		Title:      "No source partition is added during preflight",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the partitions of the source topics, at the start and at the end of the observation window. The scope is the topic",
		Why:        "The topic is being changed right now. The rest of this report does not cover the new partitions, and a plan without them would be refused.",
		Remedy:     "Wait until the topic has all its partitions, and give the target topic the same number. Then run preflight again: `flinkmm2 -f <MIGRATION> preflight`.",
		Judge:      needsMovement(partitionsMoved),
	}}
}

func sourceHangingChecks() []Check {
	return []Check{{
		ID:         checkid.SourceHangingTransaction,
		Title:      "The source has no hanging transaction",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      examinesHanging,
		Why:        "A hanging transaction never ends, so the last stable offset cannot advance. A read_committed connector waits there forever, in state RUNNING and without an error. Compaction also stops at that offset.",
		Remedy:     "Abort the transaction. " + fmt.Sprintf(hangingAbort, "<SOURCE>", "<TOPIC>"),
		Judge:      needsSurroundings(sourceHanging),
	}}
}

func sourceACLChecks() []Check {
	return []Check{{
		ID:         checkid.SourceRights,
		Title:      "The connector has the ACLs to read the source",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the ACLs that the connector's source clients need: Describe and Read on the topics, Read on the group if group.id is set, and the ACLs for the offset-syncs topic if one is written" + examinesACLs,
		Why:        "Without Describe, the connector does not see the topic and does not copy it. Without Read, the task retries its fetches forever and logs a warning, while the connector stays RUNNING.",
		Remedy:     "Grant the missing ACL, or remove the ACL that denies access. For example: `kafka-acls.sh --bootstrap-server <SOURCE> --add --allow-principal <PRINCIPAL> --operation Describe --operation Read --topic <NAME>`" + aclRemedy,
		Judge: needsSurroundingsAndConfig(func(c *Case, s mm2config.Settings, sur *Surroundings, source, _ Cluster, r *Reporter) {
			side := clusterACLCheck{name: "source", acls: sur.SourceACLs, brokers: sur.SourceBrokers, open: sur.sourceUnreported[keyOpen], statedPrincipal: sur.Principals.Source}
			side.servers, _ = s.Bootstrap(mm2config.SourceAdmin)
			side.needed = c.sourcePermissions(s, source)
			side.needed = append(side.needed, c.workerPermissions(sur, c.Facts.Source)...)
			side.judge(s, r)
		}),
	}}
}
