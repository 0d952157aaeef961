package lint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// DriverChecks holds the checks of the properties of dedicated mode, by id.
var DriverChecks = map[string]func(*Driver, Reporter){
	checkid.DriverClusters:   driverClusters,
	checkid.DriverFlow:       driverFlowKeys,
	checkid.DriverLoop:       driverLoop,
	checkid.DriverUnknownKey: driverUnknownKeys,
	checkid.DriverDefaultOn:  driverDefaults,
	checkid.DriverNoREST: func(d *Driver, r Reporter) {
		if d.copies() {
			r.Info("", "dedicated mode has no API for setting offsets; this matters only in a migration")
		}
	},
}

func driverClusters(d *Driver, r Reporter) {
	const key = "clusters"
	switch {
	case d.tooLarge:
		r.Block(key, "%v", errTooLarge)
	case len(d.clusters) == 0:
		r.Block(key, "%s is not set", key)
	case len(collect.SortedUnique(d.clusters)) < 2:
		r.Block(key, "%s is %q, but replication needs two clusters", key, d.properties[key])
	}
	for i, alias := range d.clusters {
		if slices.Contains(d.clusters[:i], alias) {
			r.Block(alias, "%s has the alias %s twice", key, alias)
		} else if userfile.Trim(d.properties[alias+".bootstrap.servers"]) == "" {
			r.Block(alias+".bootstrap.servers", "the cluster %s has no bootstrap servers%s", escape.Name(alias), describeStrayText(d.properties[key]))
		}
	}
}

// flowKey splits a key such as A->B.name into its aliases and its name.
func flowKey(key string) (source, target, name string, ok bool) {
	source, rest, _ := strings.Cut(key, "->")
	target, name, ok = strings.Cut(rest, ".")
	return source, target, name, ok
}

// keyWithArrow returns the corrected key if a key joins two aliases with something other than "->".
func (d *Driver) keyWithArrow(key string) (meant string, ok bool) {
	for _, source := range d.clusters {
		rest, begins := strings.CutPrefix(key, source)
		if !begins {
			continue
		}
		for _, target := range d.clusters {
			between, name, found := strings.Cut(rest, target+".")
			if found && source != target && between != "->" && strings.Trim(between, "-_>= .:/") == "" {
				return source + "->" + target + "." + name, true
			}
		}
	}
	return "", false
}

// spacedArrow reports whether a key is what Java reads from a line such as "A -> B.topics = t".
func (d *Driver) spacedArrow(key string) bool {
	return slices.Contains(d.clusters, key) && strings.HasPrefix(d.properties[key], "->")
}

func driverFlowKeys(d *Driver, r Reporter) {
	for key, value := range d.properties {
		meant, lacksArrow := d.keyWithArrow(key)
		source, target, name, ofFlow := flowKey(key)
		on, errFlag := mm2config.ParseFlag(key, userfile.Trim(value))
		switch {
		case lacksArrow:
			r.Block(key, "nothing reads %s; did you mean %s?", key, meant)
		case d.spacedArrow(key):
			r.Block(key, "a space ends the key after %s: write the flow without spaces around the arrow", key)
		case !ofFlow:
		case !slices.Contains(d.clusters, source):
			r.Block(key, "nothing reads %s: clusters has no %q", key, source)
		case !slices.Contains(d.clusters, target):
			r.Block(key, "nothing reads %s: clusters has no %q", key, target)
		case source == target:
			r.Block(key, "nothing reads %s: a replication flow needs two different clusters", key)
		case name != "enabled":
		case errFlag != nil:
			r.Block(key, "%s is %q, and only \"true\" enables a flow%s", key, value, describeStrayText(value))
		case on && !d.runs(strings.TrimSuffix(key, name)):
			r.Block(key, "%s is %q: remove the white space, which keeps a flow without heartbeats from starting", key, value)
		}
	}
	if len(d.clusters) > 1 && !d.copies() {
		r.Block("", "no flow is enabled: nothing is copied")
	}
}

func driverLoop(d *Driver, r Reporter) {
	for i, there := range d.Flows {
		for _, back := range d.Flows[i+1:] {
			if there.Source != back.Target || there.Target != back.Source || !there.Enabled || !back.Enabled {
				continue
			}
			scope := there.Source + "->" + there.Target
			p, errThere := mm2config.PolicyOfConfig(there.Copying)
			q, errBack := mm2config.PolicyOfConfig(back.Copying)
			if errThere != nil || errBack != nil || !p.KeepsNames() || !q.KeepsNames() {
				continue // names change, or config/replication-policy says that they are not known
			}
			switch topic, err := d.commonTopic(there, back, p, q); {
			case err != nil:
				r.Unmade(scope, err)
			case topic != "":
				r.Block(scope, "both directions copy topics such as %s, under the same name", topic)
			default:
				r.Warn(scope, "both directions are enabled and keep topic names; cannot verify that they have no topic in common")
			}
		}
	}
}

// commonTopic returns a topic that both flows copy: a topic that one of them lists, or an arbitrary
// name. It returns "" if it finds none.
func (d *Driver) commonTopic(there, back DriverFlow, p, q mm2config.Policy) (string, error) {
	one, errThere := mm2config.NewSelector(mm2config.Settings{Config: there.Copying}, p, d.defined.Version)
	two, errBack := mm2config.NewSelector(mm2config.Settings{Config: back.Copying}, q, d.defined.Version)
	if err := cmp.Or(errThere, errBack); err != nil {
		return "", err
	}
	names := []string{"orders"} // an arbitrary name, in case both lists match every topic
	for _, f := range []DriverFlow{there, back} {
		for _, entry := range mm2config.SplitList(f.Copying["topics"]) {
			names = append(names, example(entry))
		}
	}
	for _, name := range names {
		if name != "" && one.Copies(name) && two.Copies(name) {
			return name, nil
		}
	}
	return "", nil
}

// example returns a name that a simple regex matches, such as order for order.*.
func example(entry string) string {
	name := strings.NewReplacer(".*", "", ".+", "", `\`, "").Replace(strings.Trim(entry, "^$"))
	return topicText.FindString(name)
}

func driverDefaults(d *Driver, r Reporter) {
	for _, key := range []string{"emit.heartbeats.enabled", "emit.checkpoints.enabled"} {
		if _, set := d.properties[key]; !set && len(d.Flows) > 0 {
			r.Info(key, "%s is not set, and is true by default", key)
		}
	}
}

// driverUnknownKeys reports the properties that no component reads.
func driverUnknownKeys(d *Driver, r Reporter) {
	unknown := 0
	for key := range collect.InOrder(d.properties) {
		if _, lost := d.keyWithArrow(key); lost || d.spacedArrow(key) || d.reads(key) {
			continue
		}
		unknown++
		_, _, name, isFlow := flowKey(key)
		if !isFlow {
			name = key
			for _, alias := range d.clusters {
				if rest, ok := strings.CutPrefix(key, alias+"."); ok {
					name = rest
				}
			}
		}
		switch instead, known := adviceForNonexistentKey[name]; {
		case known:
			r.Warn(key, "nothing reads %s; %s", key, instead)
		case isAddedBySourceConfig(key):
			r.Warn(key, "dedicated mode reads this key only with a flow prefix: SOURCE->TARGET.%s", key)
		case name == key && isClient(key):
			r.Warn(key, "dedicated mode reads client settings only with an alias prefix: ALIAS.%s", key)
		case unknown > maxSuggested:
			r.Warn(key, "nothing reads %s", key)
		default:
			r.Warn(key, "nothing reads %s%s", key, cmp.Or(d.suggest(strings.TrimSuffix(key, name), name), describeLookalike(key)))
		}
	}
}

// suggest returns a clause with what to write instead of an unread property, or "". It names only keys
// that are read. A key keeps the prefix, which is an alias or a flow, if it is read there.
func (d *Driver) suggest(prefix, name string) string {
	var read []string
	similar, _ := mm2config.Suggest(name, d.known())
	for _, near := range similar {
		if d.reads(prefix + near) {
			read = append(read, prefix+near)
			continue
		}
		if d.reads(near) {
			read = append(read, near)
		}
		if d.ofConnector(near) {
			read = append(read, "SOURCE->TARGET."+near)
		}
	}
	if len(read) > 0 {
		return "; " + didYouMean(read)
	}
	if _, exists := d.defined.Source[name]; exists {
		return "; this version of MirrorMaker 2 does not have the key"
	}
	return ""
}

// reads reports whether dedicated mode, or a component that it starts, reads a property.
func (d *Driver) reads(key string) bool {
	if d.passesOn(key) || d.defined.ClientHas(mm2config.Driver, key) || d.ofEveryClient(key) {
		return true
	}
	// MirrorMakerConfig.workerConfig reads these from the top-level properties.
	if hasPrefix(key, "offset.storage", "config.storage", "status.storage", "key.converter", "value.converter", "header.converter", "replication.policy", "config.providers") {
		return true
	}
	if hasPrefix(key, "task", "worker") && d.defined.ClientHas(mm2config.Worker, key) {
		return true
	}
	if source, target, name, ok := flowKey(key); ok {
		if !slices.Contains(d.clusters, source) || !slices.Contains(d.clusters, target) {
			return true // driver/flow
		}
		p, setting, prefixed := mm2config.ClientSetting(name)
		ofClient := prefixed && d.defined.ClientHas(p.Of, setting)
		return d.ofConnector(name) || mm2config.OwnKey(name) || ofClient || whyIgnored(name) != ""
	}
	for _, alias := range d.clusters {
		name, ok := strings.CutPrefix(key, alias+".")
		if !ok {
			continue
		}
		client, setting, _ := strings.Cut(name, ".")
		ofClient := isClient(client) && d.defined.ClientHas(mm2config.Definition(client), setting)
		if ofClient || name == "alias" || d.defined.ClientHas(mm2config.Worker, name) || d.defined.ClientHas(mm2config.Admin, name) {
			return true
		}
	}
	return false
}

// known returns the names that the user may have meant by an unknown property.
func (d *Driver) known() []string {
	out := collect.SortedKeys(d.defined.Source)
	for _, of := range []mm2config.Definition{mm2config.Checkpoint, mm2config.Heartbeat, mm2config.Driver} {
		for name := range d.defined.Clients[of] {
			if d.defined.ClientHas(of, name) {
				out = append(out, name)
			}
		}
	}
	return out
}

// copies reports whether any flow is enabled.
func (d *Driver) copies() bool {
	return slices.ContainsFunc(d.Flows, func(f DriverFlow) bool { return f.Enabled })
}
