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

// clientConfigChecks cover the cluster aliases, the addresses, the consumer and the producer.
//
// A worker creates the producer with acks=all, one request in flight, no idempotence and unlimited retries
// (Worker.baseProducerConfigs, 3.7 to 4.3). No API shows the producer settings in the
// worker's properties file. The producer.override. keys take precedence over both.
var clientConfigChecks = judges{
	checkid.ConfigSourceAlias:     withConfig(sourceAlias),
	checkid.ConfigEqualAliases:    withConfig(equalAliases),
	checkid.ConfigSourceBootstrap: withConfig(sourceBootstrap),
	checkid.ConfigReplicationPolicy: withConfig(func(c *Case, _ mm2config.Settings, r *Reporter) {
		if p, ok := c.policy.Get(); !ok {
			r.Unknown("replication.policy.class", c.policy.Err())
		} else if p.Separator == "" && p.SourceAlias != "" { // config/source-alias reports an empty alias
			r.Block("replication.policy.class", "replication.policy.separator is empty")
		}
	}),
	checkid.ConfigSourceCluster:        withConfig(sourceCluster),
	checkid.ConfigResetRule:            withConfig(resetRule),
	checkid.ConfigConsumerGroup:        withConfig(consumerGroup),
	checkid.ConfigIsolation:            withConfig(isolation),
	checkid.ConfigProducerAcks:         withConfig(producerAcks),
	checkid.ConfigProducerOrder:        withConfig(producerOrder),
	checkid.ConfigProducerSerializers:  withConfig(producerSerializers),
	checkid.ConfigProducerTransactions: withConfig(producerTransactions),
	checkid.ConfigProducerTimeouts:     withConfig(producerTimeouts),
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
	r := reporterOf(checkid.ConfigSourceCluster)
	withConfig(sourceCluster)(&Case{Facts: f}, r)
	return slices.DeleteFunc(r.findings, func(found offsetmap.Finding) bool { return found.Unmade })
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
