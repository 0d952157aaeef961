package workspace

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
)

// This file moves what was discovered into the declaration, so that the declaration describes its connector whole.

// isWhole reports whether the declaration has the generated config.
func (d *Declaration) isWhole() bool {
	return len(d.file.Generate.Config) > 0 && d.file.Connector.Resource == ""
}

// Values returns the fields to add to the declaration, as JSON, so that it describes its connector without a state
// directory or a state topic. Adding them changes neither the connector nor a draft's digest.
//
// It returns nil if the declaration lacks nothing, if [Declaration.Complete] has not discovered the job, if a setting may be
// a secret, or if an adopted connector lacks a setting that a declaration would add.
func (d *Declaration) Values() ([]byte, error) {
	var known statetopic.Discovered
	if have, err := readRecord(filepath.Join(d.Dir(), statedir.Discovered), &known); !have {
		return nil, err
	}
	return d.valuesFor(known), nil
}

// valuesFor is [Declaration.Values] for what was discovered.
func (d *Declaration) valuesFor(known statetopic.Discovered) []byte {
	if d.isWhole() || d.file.Connector.File != "" || len(known.Connector.Config) == 0 {
		return nil
	}
	now, err := d.inService(known)
	if err != nil {
		return nil
	}
	values := fields{}
	settings := maps.Clone(known.Connector.Config)
	delete(settings, "source.cluster.bootstrap.servers")
	delete(settings, "target.cluster.bootstrap.servers")
	if !known.Adopted {
		maps.DeleteFunc(settings, func(key, _ string) bool { return isLoginKey(key) })
	}
	merged := *d
	if len(d.file.Topics) > 0 {
		delete(settings, "topics")
		if entries, _ := mm2config.TopicEntries(d.file.Generate.TopicPattern, d.file.Topics); strings.Join(entries, ",") != now.Config["topics"] {
			settings["topics"] = known.Connector.Config["topics"] // it keeps their order
		}
	} else if names := plainNames(settings["topics"]); names != nil && d.file.Generate.TopicPattern == "" {
		values["topics"] = encoded(names)
		merged.file.Topics = names
		delete(settings, "topics")
	}
	for key, value := range settings {
		if mm2config.MayBeSecret(key, value) {
			return nil
		}
	}
	values.set("generate", "config", settings)
	if known.Adopted && d.file.Generate.SourceAlias != "" { // that field does not apply to an adopted connector
		values.set("generate", "sourceAlias", settings[mm2config.KeySourceAlias])
		merged.file.Generate.SourceAlias = settings[mm2config.KeySourceAlias]
	}
	if len(now.Rename) > 0 {
		values["rename"] = encoded(now.Rename)
	}
	if now.Name != d.connectorName() {
		values.set("connector", "name", now.Name)
	}
	merged.file.Generate.Config = settings
	if later, err := merged.inService(known); err != nil || !maps.Equal(later.Config, now.Config) {
		return nil
	}
	return encoded(values)
}

// plainNames returns the topics of a config's list, or nil if a list of names would not give the same text.
func plainNames(list string) []string {
	names := mm2config.SplitList(mm2config.UnescapeDots(list))
	found, prefixes := mm2config.NamesAndPrefixes(list)
	entries, _ := mm2config.TopicEntries("", names) // there is no pattern to fail
	if len(names) == 0 || len(prefixes) > 0 || !slices.Equal(found, slices.Sorted(slices.Values(names))) || strings.Join(entries, ",") != list {
		return nil
	}
	return names
}

// forCutover gives a discovered connector the config of generate.config, if there is one. It keeps the job's
// topics, and the settings that other fields of the declaration decide.
func (d *Declaration) forCutover(c statetopic.Copy) statetopic.Copy {
	if !d.isWhole() {
		return c
	}
	g := d.file.Generate
	kept := map[string]bool{"topics": true, mm2config.KeyTasks: g.Tasks > 0, mm2config.KeySourceAlias: g.SourceAlias != ""}
	settings := maps.Clone(g.Config)
	for key, value := range c.Config {
		if kept[key] || isLoginKey(key) || strings.HasSuffix(key, ".bootstrap.servers") {
			settings[key] = value
		}
	}
	c.Config = settings
	return c
}

func isLoginKey(key string) bool {
	prefixes := append(mm2config.OverridePrefixes(), "source.cluster.", "target.cluster.")
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return isSecurityKey(key, prefix) })
}

// hasLogin reports whether a config has security settings of its own, as that of an adopted connector may.
func hasLogin(settings map[string]string) bool {
	return slices.ContainsFunc(collect.SortedKeys(settings), isLoginKey)
}
