package preflight

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/lint"
)

// LintOptions configure [Lint].
type LintOptions struct {
	// Version is the version of MirrorMaker 2. Use the plugin's version if it differs from the
	// worker's. If Version is unknown, the checks that depend on it are reported as not run.
	Version connectrest.Version
	// Keys are the keys that the worker's plugin defines, from [connectrest.Client.Validate]
	// or [connectrest.Client.PluginConfig]. Validation errors are reported as config/refused.
	// If Keys is nil, a built-in table for versions 3.4 to 4.3 is used.
	Keys []connectrest.ConfigKey
	// Topics are the topics that the connector must copy. If Topics is nil, Lint checks only
	// that the topic selection can be evaluated.
	Topics []string
	// Mirror judges the config as that of an ordinary mirror, which may sync ACLs, topic configs
	// and consumer groups, select topics by pattern, and transform records. The config may then
	// be that of any of the three connectors. If Mirror is false, the connector must only copy,
	// as in a migration.
	Mirror bool
	// Checkpoints is the config of the flow's MirrorCheckpointConnector, or nil if none is known.
	Checkpoints connectrest.Config

	checkpointsByDefault bool               // dedicated mode runs that connector without being asked
	workerConfig         connectrest.Config // known only in dedicated mode
}

// Lint checks a connector's config without a cluster. It runs all config/ checks,
// connector/class and worker/version. The findings are sorted with blocking findings first,
// and contain no secrets.
//
// Only [Judge] checks what depends on a cluster: selected topics outside the migration, the
// replication factor compared with the number of brokers, and the clusters at the addresses.
func Lint(config connectrest.Config, o LintOptions) []offsetmap.Finding {
	f := Facts{
		Topics:    collect.SortedUnique(o.Topics),
		Connector: offsetmap.Known(connectrest.ConnectorInfo{Name: config["name"], Config: config}),
		Plugins:   offsetmap.Known([]connectrest.PluginInfo{{Class: mirrorSource, Type: "source", Version: o.Version.String()}}),
	}
	if o.Keys != nil {
		f.Surroundings = &Surroundings{KnownKeys: offsetmap.Known(o.Keys)}
	}
	c := &Case{Facts: f, policy: f.namingPolicy(), lint: lint.Options{
		Offline: true, Mirror: o.Mirror, Checkpoints: o.Checkpoints, CheckpointsByDefault: o.checkpointsByDefault, WorkerConfig: o.workerConfig,
	}}
	checks := maps.Clone(allJudges)
	maps.DeleteFunc(checks, func(id string, _ checkFunc) bool { return !o.applies(id, config) })
	findings := checks.run(c)
	for i, f := range findings {
		if o.Mirror {
			findings[i] = lint.ForMirror(f)
		}
	}
	slices.SortStableFunc(findings, offsetmap.Finding.Compare)
	return findings
}

// lintSurvey asks the worker which keys its plugin defines. It does not ask for validation,
// because that needs a PUT, which a read-only user cannot send. The worker already validated
// the config when the connector was created.
func (p Probe) lintSurvey(ctx context.Context, f Facts, s *Surroundings) {
	setAbsent(&s.KnownKeys)
	if connectrest.IsMirrorSource(userfile.Trim(f.settings().Config["connector.class"])) {
		s.KnownKeys = fact(p.Connect.PluginConfig(ctx, mirrorSource))
	}
}

// applies reports whether [Lint] runs a check.
func (o LintOptions) applies(id string, config connectrest.Config) bool {
	if _, companion := Companion(config); companion && o.Mirror {
		return id == checkid.ConfigMalformedValue || id == checkid.ConfigCheckpoints // the others are about copying records
	}
	if id == checkid.ConfigOffsetSyncs || id == checkid.ConfigOffsetSyncsUnavoidable {
		return !o.Mirror || !lint.RunsCheckpoints(o.Checkpoints)
	}
	return strings.HasPrefix(id, "config/") || id == checkid.ConnectorClass || id == checkid.WorkerVersion
}
