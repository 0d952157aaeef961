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
