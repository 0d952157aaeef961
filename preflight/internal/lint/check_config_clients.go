package lint

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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
	const key = mm2config.KeySourceAlias
	report := c.blockIf(!c.Mirror) // a mirror is running, and another alias would discard its offsets
	switch alias, set, err := c.Get(key); {
	case err != nil && c.Mirror: // only a plan needs the value
	case err != nil:
		c.Unknown(key, err)
	case !set:
		c.Block(key, "source.cluster.alias is not set")
	case alias == "":
		report(key, "source.cluster.alias is empty; to keep the topic names, use an alias and IdentityReplicationPolicy")
	case alias != c.Config[key]:
		report(key, "source.cluster.alias is %q, with leading or trailing white space; only some parts of MirrorMaker 2 trim it", c.Config[key])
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
		if addresses, key := c.Bootstrap(client); userfile.Trim(addresses) == "" && !slices.Contains(empty, key) {
			empty = append(empty, key)
			c.Block(key, "%s is not set", key)
		}
	}
}

// reportStartSetting reports a setting that decides where partitions without a stored
// offset start: it blocks when the plan leaves any.
func (c *Connector) reportStartSetting(key, what string) {
	switch cleared := c.Cleared(); {
	case c.Offline:
		c.Block(key, "%s; this determines where a partition without a stored offset starts", what)
	case len(cleared) > 0:
		c.Block(key, "%s; %s will have no stored offset: %s", what, english.Count(len(cleared), "partition"), english.List(cleared, maxListed))
	default:
		c.Warn(key, "%s; every partition will have a stored offset, but one that is added later will not", what)
	}
}

func resetRule(c *Connector) {
	if v, key, ok := c.consumer(mm2config.KeyReset); ok && v != "earliest" {
		c.reportStartSetting(key, fmt.Sprintf("auto.offset.reset is %q (%s)", v, key))
	}
}

func consumerGroup(c *Connector) {
	if v, key, ok := c.consumer(mm2config.KeyGroup); ok && v != "" {
		c.reportStartSetting(key, fmt.Sprintf("the consumer uses the committed offsets of group %q (%s)", v, key))
	}
}

func producerAcks(c *Connector) {
	const key = "producer.override.acks"
	if v, ok := c.value(key, "all"); ok && v != "all" && v != "-1" {
		c.Block(key, "%s is %q", key, v)
	}
}

func producerOrder(c *Connector) {
	const key = "producer.override.max.in.flight.requests.per.connection"
	v, ok := c.value(key, "1")
	switch n, err := strconv.Atoi(v); {
	case !ok:
	case err != nil:
		c.Unmade(key, fmt.Errorf("%s is %q, which is not a number", key, v))
	case n > 1:
		if idempotent, err := c.Idempotent(); c.ran(key, err) && !idempotent && !c.hasExactlyOnceWorkers() {
			c.Block(key, "%s is %d, without producer.override.enable.idempotence", key, n)
		}
	}
}

func producerSerializers(c *Connector) {
	const plain = "org.apache.kafka.common.serialization.ByteArraySerializer"
	for _, key := range []string{"producer.override.key.serializer", "producer.override.value.serializer"} {
		if v, ok := c.value(key, plain); ok && v != plain {
			c.Block(key, "%s is %s", key, v)
		}
	}
}

func producerTransactions(c *Connector) {
	const key = "producer.override.transactional.id"
	if !c.IsSet(key) {
		return
	}
	switch once, err := c.ExactlyOnce(); {
	case !c.ran(key, err):
	case once, c.hasExactlyOnceWorkers():
		c.Warn(key, "%s is set, but has no effect: with exactly.once.support, the worker replaces the id with its own", key)
	default:
		c.Block(key, "%s is set, but exactly.once.support is not required: no task begins a transaction", key)
	}
}

func producerTimeouts(c *Connector) {
	const delivery, endless, endlessBlock = "delivery.timeout.ms", "2147483647", "9223372036854775807"
	for _, limit := range []struct{ name, endless string }{{"retries", endless}, {delivery, endless}, {"max.block.ms", endlessBlock}} {
		key := mm2config.ProducerPrefix + limit.name
		if _, ofWorker := c.WorkerConfig["producer."+limit.name]; ofWorker && !c.IsSet(key) {
			key = "target.producer." + limit.name // where dedicated mode repeats it for the connector
		}
		var bug string
		if limit.name == delivery && c.mayReuseExpiredBatches() {
			bug = "; before Kafka 3.9.2, 4.0.2 and 4.1.2, a batch that expires in flight can put records in another topic (KAFKA-19012), so remove the key or upgrade the workers"
		}
		v, err := c.GetOr(key, limit.endless)
		switch _, errNumber := strconv.ParseInt(v, 10, 64); {
		case err != nil:
			c.Warn(key, "cannot tell whether the setting is unlimited: %v%s", err, bug)
		case errNumber != nil:
			c.Warn(key, "%s is not a number", key)
		case v != limit.endless:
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
