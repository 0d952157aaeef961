package lint

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
)

// clientConfigChecks cover the cluster aliases, the addresses, the consumer and the producer.
//
// A worker creates the producer with acks=all, one request in flight, no idempotence and unlimited retries
// (Worker.baseProducerConfigs, 3.7 to 4.3). No API shows the producer settings in the
// worker's properties file. The producer.override. keys take precedence over both.
var clientConfigChecks = checks{
	checkid.ConfigSourceAlias:     sourceAlias,
	checkid.ConfigEqualAliases:    equalAliases,
	checkid.ConfigSourceBootstrap: sourceBootstrap,
	checkid.ConfigReplicationPolicy: func(c *Connector) {
		if p, ok := c.Policy.Get(); !ok {
			c.Unknown("replication.policy.class", c.Policy.Err())
		} else if p.Separator == "" && p.SourceAlias != "" { // config/source-alias reports an empty alias
			c.Block("replication.policy.class", "replication.policy.separator is empty")
		}
	},
	checkid.ConfigResetRule:            resetRule,
	checkid.ConfigConsumerGroup:        consumerGroup,
	checkid.ConfigProducerAcks:         producerAcks,
	checkid.ConfigProducerOrder:        producerOrder,
	checkid.ConfigProducerSerializers:  producerSerializers,
	checkid.ConfigProducerTransactions: producerTransactions,
	checkid.ConfigProducerTimeouts:     producerTimeouts,
}

func sourceAlias(c *Connector) {
	report := c.Block
	if c.Mirror { // the connector runs, and another alias would discard its offsets
		report = c.Warn
	}
	switch alias, set, err := c.Settings.Get(mm2config.KeySourceAlias); {
	case err != nil && c.Mirror: // only a plan needs the value
	case err != nil:
		c.Unknown(mm2config.KeySourceAlias, err)
	case !set:
		c.Block(mm2config.KeySourceAlias, "%s is not set", mm2config.KeySourceAlias)
	case alias == "":
		report(mm2config.KeySourceAlias, "%s is empty; to keep the topic names, use an alias and IdentityReplicationPolicy", mm2config.KeySourceAlias)
	case alias != c.Settings.Config[mm2config.KeySourceAlias]:
		report(mm2config.KeySourceAlias, "%s is %q, with leading or trailing white space; only some parts of MirrorMaker 2 trim it", mm2config.KeySourceAlias, c.Settings.Config[mm2config.KeySourceAlias])
	}
}

func equalAliases(c *Connector) {
	if p, ok := c.Policy.Get(); ok && p.Identity && p.SourceAlias == p.TargetAlias {
		c.Block(mm2config.KeyTargetAlias, "source and target both have the alias %q, and the policy is IdentityReplicationPolicy", p.SourceAlias)
	}
}

func sourceBootstrap(c *Connector) {
	var empty []string
	for _, client := range []mm2config.Client{mm2config.SourceConsumer, mm2config.SourceAdmin, mm2config.SourceSyncsProducer} {
		if addresses, key := c.Settings.Bootstrap(client); userfile.Trim(addresses) == "" && !slices.Contains(empty, key) {
			empty = append(empty, key)
			c.Block(key, "%s is not set", key)
		}
	}
}

// reportStartSetting reports a setting that decides where partitions without a stored
// offset start: it blocks when the plan leaves any.
func (c *Connector) reportStartSetting(key, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	if c.Offline {
		c.Block(key, "%s; this determines where a partition without a stored offset starts", what)
		return
	}
	if clears := c.Cleared(); len(clears) > 0 {
		c.Block(key, "%s; %s will have no stored offset: %s", what, english.Count(len(clears), "partition"), english.List(clears, maxListed))
		return
	}
	c.Warn(key, "%s; every partition will have a stored offset, but one that is added later will not", what)
}

func resetRule(c *Connector) {
	switch v, key, err := c.Settings.Consumer(mm2config.KeyReset); {
	case err != nil:
		c.Unmade(key, err)
	case key != "" && v != "earliest":
		c.reportStartSetting(key, "auto.offset.reset is %q (%s)", v, key)
	}
}

func consumerGroup(c *Connector) {
	switch v, key, err := c.Settings.Consumer(mm2config.KeyGroup); {
	case err != nil:
		c.Unmade(key, err)
	case v != "":
		c.reportStartSetting(key, "the consumer uses the committed offsets of group %q (%s)", v, key)
	}
}

func producerAcks(c *Connector) {
	const key = mm2config.ProducerPrefix + "acks"
	switch v, err := c.Settings.GetOr(key, "all"); {
	case err != nil:
		c.Unmade(key, err)
	case v != "all" && v != "-1":
		c.Block(key, "%s is %q", key, v)
	}
}

func producerOrder(c *Connector) {
	const key = mm2config.ProducerPrefix + "max.in.flight.requests.per.connection"
	v, err := c.Settings.GetOr(key, "1")
	if err != nil {
		c.Unmade(key, err)
		return
	}
	n, err := strconv.Atoi(v)
	if err != nil {
		c.Unmade(key, fmt.Errorf("%s is %q, which is not a number", key, v))
		return
	}
	if n <= 1 {
		return
	}
	switch idempotent, err := c.Settings.Idempotent(); {
	case err != nil:
		c.Unmade(key, err)
	case !idempotent:
		c.Block(key, "%s is %d, without %s", key, n, mm2config.KeyIdempotence)
	}
}

func producerSerializers(c *Connector) {
	const plain = "org.apache.kafka.common.serialization.ByteArraySerializer"
	for _, key := range []string{mm2config.ProducerPrefix + "key.serializer", mm2config.ProducerPrefix + "value.serializer"} {
		switch v, err := c.Settings.GetOr(key, plain); {
		case err != nil:
			c.Unmade(key, err)
		case v != plain:
			c.Block(key, "%s is %s", key, v)
		}
	}
}

func producerTransactions(c *Connector) {
	const key = mm2config.ProducerPrefix + "transactional.id"
	if _, set := c.Settings.Config[key]; !set {
		return
	}
	switch once, err := c.Settings.ExactlyOnce(); {
	case err != nil:
		c.Unmade(key, err)
	case once:
		c.Warn(key, "%s is set, but has no effect: with %s, the worker replaces the id with its own", key, mm2config.KeyExactlyOnce)
	default:
		c.Block(key, "%s is set, but %s is not required: no task begins a transaction", key, mm2config.KeyExactlyOnce)
	}
}

func producerTimeouts(c *Connector) {
	const delivery, endless, endlessBlock = "delivery.timeout.ms", "2147483647", "9223372036854775807"
	for _, limit := range []struct{ name, endless string }{{"retries", endless}, {delivery, endless}, {"max.block.ms", endlessBlock}} {
		key := mm2config.ProducerPrefix + limit.name
		if _, ofWorker := c.WorkerConfig["producer."+limit.name]; ofWorker && !c.Settings.IsSet(key) {
			key = "target.producer." + limit.name // where dedicated mode repeats it for the connector
		}
		var bug string
		if limit.name == delivery && c.mayReuseExpiredBatches() {
			bug = "; before Kafka 3.9.2, 4.0.2 and 4.1.2, a batch that expires in flight can put records in another topic (KAFKA-19012), so remove the key or upgrade the workers"
		}
		switch v, err := c.Settings.GetOr(key, limit.endless); {
		case err != nil:
			c.Warn(key, "cannot tell whether the setting is unlimited: %v%s", err, bug)
		case v != limit.endless:
			if _, err := strconv.ParseInt(v, 10, 64); err != nil {
				c.Warn(key, "%s is not a number", key)
				continue
			}
			c.Warn(key, "%s is %s: the task fails when this limit is reached%s", key, v, bug)
		}
	}
}

// mayReuseExpiredBatches reports whether the producer may have KAFKA-19012. The producer belongs
// to the worker, so the plugin's version counts only if the worker's is unknown.
func (c *Connector) mayReuseExpiredBatches() bool {
	v := c.WorkerVersion
	if !v.Known() {
		v = c.Version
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
