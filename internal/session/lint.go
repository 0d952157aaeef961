package session

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A LintRequest says what [Options.Lint] checks.
type LintRequest struct {
	File config.ConnectorFile
	// Migration may be nil if Version is known.
	Migration *config.Migration
	// Version is that of MirrorMaker 2. If it is unknown, the migration's workers validate the configs.
	Version connectrest.Version
	// Mirror checks the configs as those of an ordinary mirror, even if the file does not show that they are.
	Mirror bool
}

// A LintResult holds the findings about all configs of a file.
type LintResult struct {
	Version  connectrest.Version
	ByWorker bool                   // the workers have validated the configs
	Flows    []preflight.DriverFlow // of mm2.properties only
	Findings []offsetmap.Finding    // sorted
	// BlocksLessAsMirror means that the config was checked as a migration's without a migration
	// file, and that it has fewer blocking findings as an ordinary mirror.
	BlocksLessAsMirror bool
}

// Lint checks the configs of a file. It fails only if it needs the workers and cannot ask them.
func (o Options) Lint(ctx context.Context, req LintRequest) (LintResult, error) {
	f, m, ask := req.File, req.Migration, !req.Version.Known()
	lint := preflight.LintOptions{Version: req.Version, Mirror: o.isMirror(req)}
	if m != nil && !lint.Mirror {
		lint.Topics = m.Topics
	}
	r := LintResult{Findings: []offsetmap.Finding{}}
	for _, c := range f.Configs {
		if ask {
			lint.Keys = nil
			if err := o.AskWorker(ctx, m.Connect, WithName(c, "lint"), &lint); err != nil {
				return r, fmt.Errorf("lint: %w", err)
			}
		}
		if f.Form == config.Dedicated { // a worker validates only one connector
			flows, findings := preflight.LintDriver(c, lint.Version)
			r.Flows = flows
			r.Findings = append(r.Findings, findings...)
			break
		}
		r.ByWorker = ask
		if lint.Mirror {
			lint.Checkpoints = checkpointsOf(c, f.Configs)
		}
		findings := preflight.Lint(WithName(c, "lint"), lint)
		if !lint.Mirror {
			findings = append(findings, capacity.Lint(c)...)
		}
		for _, finding := range findings {
			if len(f.Configs) > 1 {
				finding.Scope = strings.TrimSuffix(c["name"]+"."+finding.Scope, ".")
			}
			r.Findings = append(r.Findings, finding)
		}
	}
	slices.SortStableFunc(r.Findings, offsetmap.Finding.Compare)
	r.Version = lint.Version
	r.BlocksLessAsMirror = m == nil && !lint.Mirror && blocksLessAsMirror(f.Configs[0], lint)
	return r, nil
}

// isMirror decides whether the configs are those of an ordinary mirror.
func (o Options) isMirror(req LintRequest) bool {
	first := req.File.Configs[0]
	_, companion := preflight.Companion(first)
	switch {
	case req.Mirror, req.File.Form == config.Dedicated, req.File.Form == config.Strimzi:
		return true
	case req.Migration != nil:
		return false
	case companion:
		return true
	case preflight.MentionsGroups(first):
		o.Notef("note: checked as an ordinary mirror, because the config mentions consumer groups; for the connector of a migration, remove those settings or add -f")
		return true
	}
	return false
}

// checkpointsOf returns the config of the MirrorCheckpointConnector that belongs to a
// connector's flow, or nil if the file does not show that there is one.
func checkpointsOf(c connectrest.Config, all []connectrest.Config) connectrest.Config {
	for _, checkpoints := range all {
		if class, _ := preflight.Companion(checkpoints); class != "MirrorCheckpointConnector" {
			continue
		}
		own := likeness(c, checkpoints)
		closer := func(other connectrest.Config) bool {
			_, companion := preflight.Companion(other)
			return !companion && likeness(other, checkpoints) > own
		}
		if own > 0 && !slices.ContainsFunc(all, closer) {
			return checkpoints
		}
	}
	if preflight.MentionsGroups(c) {
		return c
	}
	return nil
}

// likeness is 0 for connectors with different aliases. Several mirrors of a file can have the
// same aliases, so it grows with each further setting of a flow that both connectors share.
// The settings that name and place the topics only break a tie, because they may differ by mistake.
func likeness(a, b connectrest.Config) int {
	if a[mm2config.KeySourceAlias] != b[mm2config.KeySourceAlias] || a[mm2config.KeyTargetAlias] != b[mm2config.KeyTargetAlias] {
		return 0
	}
	defaults := map[string]string{
		"replication.policy.class":     mm2config.PolicyDefault,
		"replication.policy.separator": ".",
		"offset-syncs.topic.location":  "source",

		"replication.policy.internal.topic.separator.enabled": "true",
	}
	n := 1
	for _, key := range []string{mm2config.KeySourceBootstrap, mm2config.KeyTargetBootstrap, "topics"} {
		if a[key] == b[key] {
			n += len(defaults) + 1
		}
	}
	for key, def := range defaults {
		if cmp.Or(a[key], def) == cmp.Or(b[key], def) {
			n++
		}
	}
	return n
}

func blocksLessAsMirror(c connectrest.Config, o preflight.LintOptions) bool {
	blocking := func(mirror bool) int {
		o.Mirror = mirror
		return len(slices.DeleteFunc(preflight.Lint(c, o), func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block }))
	}
	return blocking(true) < blocking(false)
}
