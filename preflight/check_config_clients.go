package preflight

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// clusterConfigChecks cover the cluster aliases, the addresses and the target topic names.
func clusterConfigChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigSourceAlias,
		Title:      "The source's alias is set",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      mm2config.KeySourceAlias,
		Why:        "The alias is the \"cluster\" field of every stored offset. With a different alias, MirrorMaker 2 finds no stored offsets and starts according to auto.offset.reset.",
		Remedy:     `Set "source.cluster.alias" before the connector first runs. Do not change it afterwards: the connector would copy every topic again.`,
		Judge:      withConfig(sourceAlias),
	}, {
		ID:         checkid.ConfigEqualAliases,
		Title:      "Source and target have different aliases",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      mm2config.KeySourceAlias + " and " + mm2config.KeyTargetAlias + " (default target)",
		Why:        "With IdentityReplicationPolicy and equal aliases, MirrorMaker 2 treats every topic as a replication cycle. The connector shows RUNNING, but has no tasks and copies nothing.",
		Remedy:     `Set "target.cluster.alias" to a different name. Do not change the source alias, which is part of the stored offsets.`,
		Judge:      withConfig(equalAliases),
	}, {
		ID:         checkid.ConfigSourceBootstrap,
		Title:      "The source's bootstrap servers are set",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      mm2config.KeySourceBootstrap + ", and the keys that override it for one client",
		Why:        "A worker accepts a config without bootstrap servers (HTTP 201), and the connector then fails when it starts.",
		Remedy:     `Set "source.cluster.bootstrap.servers", and remove any empty key that overrides it.`,
		Judge:      withConfig(sourceBootstrap),
	}, sourceClusterCheck(), {
		ID:         checkid.ConfigReplicationPolicy,
		Title:      "The replication policy is one of Kafka's built-in policies",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "replication.policy.class and the settings that the policy needs",
		Why:        "The policy determines the target topic names. The plan, the partition count check and the proof all need those names.",
		Remedy:     `Set "replication.policy.class" to org.apache.kafka.connect.mirror.IdentityReplicationPolicy (same names) or DefaultReplicationPolicy (names prefixed with the source alias).`,
		Judge: withConfig(func(c *Case, _ mm2config.Settings, r *Reporter) {
			if p, ok := c.policy.Get(); !ok {
				r.Unknown("replication.policy.class", c.policy.Err())
			} else if p.Separator == "" && p.SourceAlias != "" { // config/source-alias reports an empty alias
				r.Block("replication.policy.class", "replication.policy.separator is empty")
			}
		}),
	}}
}

func sourceAlias(c *Case, s mm2config.Settings, r *Reporter) {
	report := r.Block
	if c.mirror { // the connector runs, and another alias would discard its offsets
		report = r.Warn
	}
	switch alias, set, err := s.Get(mm2config.KeySourceAlias); {
	case err != nil && c.mirror: // only a plan needs the value
	case err != nil:
		r.Unknown(mm2config.KeySourceAlias, err)
	case !set:
		r.Block(mm2config.KeySourceAlias, "%s is not set", mm2config.KeySourceAlias)
	case alias == "":
		report(mm2config.KeySourceAlias, "%s is empty; to keep the topic names, use an alias and IdentityReplicationPolicy", mm2config.KeySourceAlias)
	case alias != s.Config[mm2config.KeySourceAlias]:
		report(mm2config.KeySourceAlias, "%s is %q, with leading or trailing white space; only some parts of MirrorMaker 2 trim it", mm2config.KeySourceAlias, s.Config[mm2config.KeySourceAlias])
	}
}

func equalAliases(c *Case, _ mm2config.Settings, r *Reporter) {
	if p, ok := c.policy.Get(); ok && p.Identity && p.SourceAlias == p.TargetAlias {
		r.Block(mm2config.KeyTargetAlias, "source and target both have the alias %q, and the policy is IdentityReplicationPolicy", p.SourceAlias)
	}
}

func sourceBootstrap(_ *Case, s mm2config.Settings, r *Reporter) {
	var empty []string
	for _, client := range []mm2config.Client{mm2config.SourceConsumer, mm2config.SourceAdmin, mm2config.SourceSyncsProducer} {
		if addresses, key := s.Bootstrap(client); userfile.Trim(addresses) == "" && !slices.Contains(empty, key) {
			empty = append(empty, key)
			r.Block(key, "%s is not set", key)
		}
	}
}

func sourceClusterCheck() Check {
	return Check{
		ID:         checkid.ConfigSourceCluster,
		Title:      "The connector reads from the source cluster",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks: "the cluster ids at the addresses of the consumer (source.consumer.bootstrap.servers, else consumer.bootstrap.servers) and of the source admin client " +
			"(source.admin.bootstrap.servers, else admin.bootstrap.servers), compared with the source's id. Both default to " + mm2config.KeySourceBootstrap + ". The scope is the key",
		Why:    "The offsets are valid on one cluster only. On another cluster with the same topics, such as a standby, the connector skips or duplicates records and reports no error.",
		Remedy: `Set "source.cluster.bootstrap.servers" to the source's brokers. If the finding names another key, that key overrides it: remove that key.`,
		Judge:  withConfig(sourceCluster),
	}
}

func sourceCluster(c *Case, s mm2config.Settings, r *Reporter) {
	source, ok := c.Facts.Source.Get()
	if !ok {
		return // source/unknown
	}
	compare := func(client mm2config.Client, reached offsetmap.Fact[string]) {
		addresses, key := s.Bootstrap(client)
		if userfile.Trim(addresses) == "" {
			return // config/source-bootstrap
		}
		if id, known := needs(r, key, reached); known && id != source.ClusterID {
			r.Block(key, "%s points to cluster %s, but the source is %s", key, id, source.ClusterID)
		}
	}
	compare(mm2config.SourceConsumer, c.Facts.SourceReached)
	if s.SeparateSourceAdmin() {
		compare(mm2config.SourceAdmin, c.Facts.adminReached)
	}
}

// otherSource reports source clients that are known to reach another cluster. Addresses that
// cannot be resolved now are left out, because the plan has already checked or waived them.
func (f Facts) otherSource() []offsetmap.Finding {
	r := Reporter{check: sourceClusterCheck()}
	r.check.Judge(&Case{Facts: f}, &r)
	return slices.DeleteFunc(r.findings, func(found offsetmap.Finding) bool { return found.Unmade })
}

// consumerConfigChecks are about the consumer that reads the source.
func consumerConfigChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigResetRule,
		Title:      "A partition without a stored offset starts at its first record",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "source.consumer.auto.offset.reset, then consumer.auto.offset.reset (MirrorMaker 2's default is earliest)",
		Why:        "For a cutover offset of 0, the stored offset would be -1, so the plan clears it and auto.offset.reset applies. With \"latest\", all existing records are skipped. With \"none\", the task shows RUNNING, copies nothing and floods the log. The setting also applies to partitions that are added later.",
		Remedy:     `Set "source.consumer.auto.offset.reset": "earliest".`,
		Judge:      withConfig(resetRule),
	}, {
		ID:         checkid.ConfigConsumerGroup,
		Title:      "The connector's consumer has no group",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "source.consumer.group.id and consumer.group.id",
		Why:        "With a group, a partition without a stored offset starts at the group's committed offset and not at its first record. The old job's group may have a stale offset.",
		Remedy:     `Remove "source.consumer.group.id" and "consumer.group.id".`,
		Judge:      withConfig(consumerGroup),
	}, {
		ID:         checkid.ConfigIsolation,
		Title:      "The connector reads with the old job's isolation level",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "source.consumer.isolation.level, then consumer.isolation.level (Kafka's default is read_uncommitted), compared with the attestation",
		Why:        "With a different level, the connector copies different records than the old job did. read_committed skips aborted records and waits for open transactions. read_uncommitted copies aborted records.",
		Remedy:     `Set "source.consumer.isolation.level" to the old job's level. Flink's KafkaSource uses read_uncommitted unless its properties set another level. If the attestation is wrong, correct it.`,
		Judge:      withConfig(isolation),
	}}
}

// clearedPartitions lists the partitions whose stored offset the plan clears, sorted.
// If the rules block and there are no rows, it lists every partition that might be cleared.
func (c *Case) clearedPartitions() []offsetmap.TopicPartition {
	var out []offsetmap.TopicPartition
	if c.Rows != nil {
		for _, row := range c.Rows {
			if row.Write.IsClear() {
				out = append(out, row.TopicPartition)
			}
		}
		return out
	}
	at := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for _, p := range c.Question.Positions {
		at[p.TopicPartition] = p.Next
	}
	for tp, rg := range c.Facts.Ranges {
		if next := at[tp]; next == offset0 || next.IsNone() && rg.Start == offset0 {
			out = append(out, tp)
		}
	}
	slices.SortFunc(out, offsetmap.TopicPartition.Compare)
	return out
}

// reportStartSetting reports a setting that decides where partitions without a stored
// offset start: it blocks when the plan leaves any.
func (c *Case) reportStartSetting(r *Reporter, key, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	if c.offline {
		r.Block(key, "%s; this determines where a partition without a stored offset starts", what)
		return
	}
	if clears := c.clearedPartitions(); len(clears) > 0 {
		r.Block(key, "%s; %s will have no stored offset: %s", what, english.Count(len(clears), "partition"), english.List(clears, maxListed))
		return
	}
	r.Warn(key, "%s; every partition will have a stored offset, but one that is added later will not", what)
}

func resetRule(c *Case, s mm2config.Settings, r *Reporter) {
	switch v, key, err := s.Consumer(mm2config.KeyReset); {
	case err != nil:
		r.Unmade(key, err)
	case key != "" && v != "earliest":
		c.reportStartSetting(r, key, "auto.offset.reset is %q (%s)", v, key)
	}
}

func consumerGroup(c *Case, s mm2config.Settings, r *Reporter) {
	switch v, key, err := s.Consumer(mm2config.KeyGroup); {
	case err != nil:
		r.Unmade(key, err)
	case v != "":
		c.reportStartSetting(r, key, "the consumer uses the committed offsets of group %q (%s)", v, key)
	}
}

func isolation(c *Case, s mm2config.Settings, r *Reporter) {
	attested := c.Question.isolation()
	if attested == "" {
		return // attest/isolation
	}
	v, key, err := s.Consumer(mm2config.KeyIsolation)
	from := key
	if key == "" {
		v, from, key = string(offsetmap.ReadUncommitted), "Kafka's default", "source.consumer."+mm2config.KeyIsolation
	}
	switch {
	case err != nil:
		r.Unmade(key, err)
	case v != string(attested):
		r.Block(key, "the connector uses %s (%s), but the old job's attested level is %s", v, from, attested)
	}
}

// producerConfigChecks cover the producer that writes the copies. A worker creates it with
// acks=all, one request in flight, no idempotence and unlimited retries
// (Worker.baseProducerConfigs, 3.7 to 4.3). No API shows the producer settings in the
// worker's properties file. The producer.override. keys take precedence over both.
func producerConfigChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigProducerAcks,
		Title:      "The producer waits for all in-sync replicas",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "producer.override.acks (a worker's default is all)",
		Why:        "With acks 0 or 1, a record's offset is committed before the record is replicated. If the leader fails, the record is silently lost.",
		Remedy:     `Set "producer.override.acks": "all". This also overrides the worker's properties file.`,
		Judge:      withConfig(producerAcks),
	}, {
		ID:         checkid.ConfigProducerOrder,
		Title:      "Producer retries keep the order of records",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "producer.override.max.in.flight.requests.per.connection (a worker's default is 1) and producer.override.enable.idempotence (its default is false)",
		Why:        "With several requests in flight and no idempotence, a retried batch can be written after a later batch. Records with the same key are then out of order, and a compacted topic keeps the older record.",
		Remedy:     `Remove "producer.override.max.in.flight.requests.per.connection". Or set it to 5 or less, and also set "producer.override.enable.idempotence": "true".`,
		Judge:      withConfig(producerOrder),
	}, {
		ID:         checkid.ConfigProducerSerializers,
		Title:      "The producer writes bytes unchanged",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "producer.override.key.serializer and producer.override.value.serializer",
		Why:        "The worker passes serialized bytes to the producer. Any serializer other than ByteArraySerializer changes the bytes or fails on every record.",
		Remedy:     `Remove "producer.override.key.serializer" and "producer.override.value.serializer".`,
		Judge:      withConfig(producerSerializers),
	}, {
		ID:         checkid.ConfigProducerTransactions,
		Title:      "The config sets no transactional id for the producer",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "producer.override.transactional.id",
		Why:        "Without exactly-once, tasks never begin a transaction. Each task fails at startup or on its first record, and tasks that share the id fence each other. With exactly-once, the worker replaces the id with its own.",
		Remedy:     `Remove "producer.override.transactional.id". To use transactions, set exactly.once.source.support on the workers.`,
		Judge:      withConfig(producerTransactions),
	}, {
		ID:         checkid.ConfigProducerTimeouts,
		Title:      "The producer retries indefinitely",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "producer.override.retries, .delivery.timeout.ms and .max.block.ms (a worker's defaults are unlimited), and the worker's version. In dedicated mode, also the producer settings of the target's alias",
		Why:        "When the limit is reached, the task fails and is not restarted automatically. The failed record's offset is not committed, so a restart copies the record again and duplicates later records. On workers before 3.9.2, 4.0.2 and 4.1.2, a delivery timeout can also corrupt the target: the producer reuses the buffer of a batch that expires in flight, so records can be written to another topic (KAFKA-19012).",
		Remedy:     "Remove the keys, or monitor for FAILED tasks and restart them: `curl -X POST <WORKER>/connectors/<CONNECTOR>/restart?includeTasks=true&onlyFailed=true`.",
		Judge:      withConfig(producerTimeouts),
	}}
}

func producerAcks(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = mm2config.ProducerPrefix + "acks"
	switch v, err := s.GetOr(key, "all"); {
	case err != nil:
		r.Unmade(key, err)
	case v != "all" && v != "-1":
		r.Block(key, "%s is %q", key, v)
	}
}

func producerOrder(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = mm2config.ProducerPrefix + "max.in.flight.requests.per.connection"
	v, err := s.GetOr(key, "1")
	if err != nil {
		r.Unmade(key, err)
		return
	}
	n, err := strconv.Atoi(v)
	if err != nil {
		r.Unmade(key, fmt.Errorf("%s is %q, which is not a number", key, v))
		return
	}
	if n <= 1 {
		return
	}
	switch idempotent, err := s.Idempotent(); {
	case err != nil:
		r.Unmade(key, err)
	case !idempotent:
		r.Block(key, "%s is %d, without %s", key, n, mm2config.KeyIdempotence)
	}
}

func producerSerializers(_ *Case, s mm2config.Settings, r *Reporter) {
	const plain = "org.apache.kafka.common.serialization.ByteArraySerializer"
	for _, key := range []string{mm2config.ProducerPrefix + "key.serializer", mm2config.ProducerPrefix + "value.serializer"} {
		switch v, err := s.GetOr(key, plain); {
		case err != nil:
			r.Unmade(key, err)
		case v != plain:
			r.Block(key, "%s is %s", key, v)
		}
	}
}

func producerTransactions(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = mm2config.ProducerPrefix + "transactional.id"
	if _, set := s.Config[key]; !set {
		return
	}
	switch once, err := s.ExactlyOnce(); {
	case err != nil:
		r.Unmade(key, err)
	case once:
		r.Warn(key, "%s is set, but has no effect: with %s, the worker replaces the id with its own", key, mm2config.KeyExactlyOnce)
	default:
		r.Block(key, "%s is set, but %s is not required: no task begins a transaction", key, mm2config.KeyExactlyOnce)
	}
}

func producerTimeouts(c *Case, s mm2config.Settings, r *Reporter) {
	const delivery, endless, endlessBlock = "delivery.timeout.ms", "2147483647", "9223372036854775807"
	for _, limit := range []struct{ name, endless string }{{"retries", endless}, {delivery, endless}, {"max.block.ms", endlessBlock}} {
		key := mm2config.ProducerPrefix + limit.name
		if _, ofWorker := c.workerConfig["producer."+limit.name]; ofWorker && !s.IsSet(key) {
			key = "target.producer." + limit.name // where dedicated mode repeats it for the connector
		}
		var bug string
		if limit.name == delivery && c.mayReuseExpiredBatches() {
			bug = "; before Kafka 3.9.2, 4.0.2 and 4.1.2, a batch that expires in flight can put records in another topic (KAFKA-19012), so remove the key or upgrade the workers"
		}
		switch v, err := s.GetOr(key, limit.endless); {
		case err != nil:
			r.Warn(key, "cannot tell whether the setting is unlimited: %v%s", err, bug)
		case v != limit.endless:
			if _, err := strconv.ParseInt(v, 10, 64); err != nil {
				r.Warn(key, "%s is not a number", key)
				continue
			}
			r.Warn(key, "%s is %s: the task fails when this limit is reached%s", key, v, bug)
		}
	}
}

// mayReuseExpiredBatches reports whether the producer may have KAFKA-19012. The producer belongs
// to the worker, so the plugin's version counts only if the worker's is unknown.
func (c *Case) mayReuseExpiredBatches() bool {
	worker, _ := c.Facts.Worker.Get()
	v := worker.Version
	if !v.Known() {
		v, _ = c.Facts.MirrorVersion()
	}
	for _, release := range []string{"3.9", "4.0", "4.1"} {
		first, _ := connectrest.ParseVersion(release)
		fixed, _ := connectrest.ParseVersion(release + ".2")
		if v.Compare(first) >= 0 && v.Compare(fixed) < 0 {
			return true
		}
	}
	return !v.AtLeast(3, 9)
}
