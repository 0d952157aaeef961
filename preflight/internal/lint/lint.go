// Package lint checks and generates the configs of MirrorMaker 2: those of connectors, and the
// properties file of dedicated mode. It does no I/O. Package preflight is its public face.
package lint

import (
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Reporter collects the findings of one check. preflight.Reporter implements and documents it.
type Reporter interface {
	Block(scope, format string, args ...any)
	Warn(scope, format string, args ...any)
	Info(scope, format string, args ...any)
	Saw(scope, format string, args ...any)
	Unmade(scope string, why error)
	Unknown(scope string, why error)
}

// A Connector is the input and the output of a check: a config, what is known about its
// surroundings, and the check's reporter.
type Connector struct {
	mm2config.Settings
	Reporter
	Options

	// Version is that of the plugin. If it is unknown, VersionErr says why.
	Version    connectrest.Version
	VersionErr error
	Policy     offsetmap.Fact[mm2config.Policy]
	Selection  offsetmap.Fact[*mm2config.Selector]
	Defined    mm2config.DefinedKeys
	// Validated holds the keys as the worker has described them, with their errors.
	Validated []connectrest.ConfigKey
	// Topics must be copied. Earlier lists the topics of the connector's earlier plans.
	Topics, Earlier []string

	// The other fields are unknown or empty if Offline is set.
	WorkerVersion connectrest.Version
	Partitions    int // of Topics
	TargetBrokers offsetmap.Fact[int]
	Generated     []string                          // the keys that an operator has added to the config
	Cleared       func() []offsetmap.TopicPartition // the partitions that will have no stored offset
	Uncreated     []string                          // the missing target topics that the connector would create

	ExactlyOnceWorkers offsetmap.Fact[bool]
	// WritesToWorkersCluster means that the data producer is known to reach the workers' own cluster.
	WritesToWorkersCluster bool
}

// Options say how a config is judged. The zero value judges it as part of a migration.
type Options struct {
	// Offline means that only the config is checked: the clusters and the positions are unknown.
	Offline bool
	// Mirror and Checkpoints are those of preflight.LintOptions.
	Mirror      bool
	Checkpoints connectrest.Config
	// CheckpointsByDefault means that dedicated mode runs that connector without being asked.
	CheckpointsByDefault bool
	// WorkerConfig is known only in dedicated mode.
	WorkerConfig connectrest.Config
}

type checks = map[string]func(*Connector)

// Checks holds the tables of the checks that run with or without clusters, by id. A check may report
// its findings in any order, because package preflight sorts them.
var Checks = []checks{clientConfigChecks, topicConfigChecks, valueConfigChecks, keyConfigChecks}

// maxListed is the number of names that a finding lists before it counts the rest.
const maxListed = 5

// ran reports whether err is nil. Otherwise it reports that the check could not run for the key.
func (c *Connector) ran(key string, err error) bool {
	if err != nil {
		c.Unmade(key, err)
	}
	return err == nil
}

// value returns a setting or its default. If only the worker can resolve the setting, value
// reports that the check could not run, and returns false.
func (c *Connector) value(key, def string) (string, bool) {
	v, err := c.GetOr(key, def)
	return v, c.ran(key, err)
}

// flag is like value, for a setting that is true by default.
func (c *Connector) flag(key string) (on, ok bool) {
	on, err := c.Flag(key, "true")
	return on, c.ran(key, err)
}

// consumer is like value, for a setting of the replication consumer. It also returns false if that is not set.
func (c *Connector) consumer(name string) (value, key string, ok bool) {
	value, key, err := c.Consumer(name)
	return value, key, c.ran(key, err) && key != ""
}

// number returns a setting that is a whole number. It returns false if only the worker can resolve
// the setting, or if config/invalid-value reports it.
func (c *Connector) number(key, def string) (int, bool) {
	v, _ := c.GetOr(key, def)
	n, err := strconv.Atoi(v)
	return n, err == nil
}

// blockIf returns Block if blocks is true, and otherwise Warn.
func (c *Connector) blockIf(blocks bool) func(scope, format string, args ...any) {
	if blocks {
		return c.Block
	}
	return c.Warn
}

// hasPrefix reports whether a key has one of the prefixes.
func hasPrefix(key string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}
