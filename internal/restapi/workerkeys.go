package restapi

import (
	"maps"
	"strings"
)

// DropWorkerKeys deletes the keys that belong to the Connect worker from a connector's config.
// Confluent Platform 8 adds such keys to every config, and changes their values itself.
func DropWorkerKeys(config map[string]string) {
	maps.DeleteFunc(config, func(key, _ string) bool { return strings.HasPrefix(key, "__internal.") })
}

// HasOwnOffsetsTopic reports whether workers with exactly-once support may store a connector's offsets outside
// their own offsets topic. A request that deletes such an offset times out, because the worker commits
// its transaction before it writes the deletion (ConnectorOffsetBackingStore.set).
func HasOwnOffsetsTopic(config map[string]string) bool {
	return config["offsets.storage.topic"] != "" || config["producer.override.bootstrap.servers"] != ""
}
