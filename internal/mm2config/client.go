package mm2config

import "strings"

// Client is one of the Kafka clients that act for a MirrorSourceConnector. It knows which
// keys of the connector's config reach the client, and which of them wins. The zero value is
// a client that the connector's config does not reach.
type Client struct {
	side, role string
}

// The clients of a MirrorSourceConnector (MirrorConnectorConfig, Worker.producerConfigs). The
// offset-syncs topic is created by the admin client, and written by the producer, of the side
// that offset-syncs.topic.location names.
var (
	// SourceConsumer reads the records.
	SourceConsumer = Client{"source", "consumer"}
	// SourceAdmin lists the topics and partitions to copy.
	SourceAdmin = Client{"source", "admin"}
	// TargetAdmin creates the target's topics and partitions.
	TargetAdmin = Client{"target", "admin"}
	// SourceSyncsProducer writes offset syncs to the source.
	SourceSyncsProducer = Client{"source", "producer"}
	// TargetSyncsProducer writes offset syncs to the target.
	TargetSyncsProducer = Client{"target", "producer"}
	// DataProducer writes the records. It belongs to the worker, whose own config supplies
	// every setting that the connector does not override.
	DataProducer = Client{role: "producer.override"}
)

// BootstrapServers is the setting that decides which cluster a client connects to.
const BootstrapServers = "bootstrap.servers"

// IsConnectionSetting reports whether a setting is an address or a security setting. Only
// these pass from source.cluster. and target.cluster. to a client
// (MirrorClientConfig.CLIENT_CONFIG_DEF).
func IsConnectionSetting(name string) bool {
	return name == BootstrapServers || name == "security.protocol" || strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "sasl.")
}

// Keys returns the connector keys that can give the client a setting, highest precedence first.
func (c Client) Keys(name string) []string {
	switch {
	case c.role == "":
		return nil
	case c.side == "":
		return []string{c.role + "." + name}
	}
	keys := []string{c.side + "." + c.role + "." + name, c.role + "." + name}
	if IsConnectionSetting(name) {
		keys = append(keys, c.side+".cluster."+name)
	}
	return keys
}

// Key returns the key of the config that gives the client a setting, and whether there is
// one. A key with an empty value counts. If none is set, Key returns the key with the lowest
// precedence, which is where the setting is usually written.
func (c Client) Key(config map[string]string, name string) (key string, set bool) {
	for _, key = range c.Keys(name) {
		_, set = config[key]
		if set {
			break
		}
	}
	return key, set
}
