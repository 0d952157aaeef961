package lint

import (
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// RunsCheckpoints reports whether a config makes a MirrorCheckpointConnector translate offsets.
// A flag that cannot be read counts as true.
func RunsCheckpoints(config connectrest.Config) bool {
	s := mm2config.Settings{Config: config}
	translates := s.MayBeOn("emit.checkpoints.enabled", "true") || s.MayBeOn("sync.group.offsets.enabled", "false")
	return config != nil && translates
}

func checkpointsNeedSyncs(c *Connector) {
	const text = "emit.offset-syncs.enabled is false, so the offsets of consumer groups cannot be translated"
	switch {
	case !c.Version.AtLeast(3, 9), !RunsCheckpoints(c.Checkpoints), c.MayBeOn(keyEmitSyncs, "true"):
	case c.CheckpointsByDefault:
		c.Warn(keyEmitSyncs, text+"; emit.checkpoints.enabled is true by default")
	default:
		c.Block(keyEmitSyncs, text+", and a MirrorCheckpointConnector cannot run")
	}
}

// The keys that name and place the topics of a flow.
const (
	keyPolicy            = "replication.policy.class"
	keySeparator         = "replication.policy.separator"
	keyInternalSeparator = "replication.policy.internal.topic.separator.enabled"
	keyEmitSyncs         = "emit.offset-syncs.enabled"
	keySyncsLocation     = "offset-syncs.topic.location"
)

func sharedSettings(c *Connector) {
	if !RunsCheckpoints(c.Checkpoints) {
		return
	}
	p, errP := mm2config.PolicyOf(c.Settings)
	q, errQ := mm2config.PolicyOfConfig(c.Checkpoints)
	bothKnown := errP == nil && errQ == nil
	sameSyncsTopic := bothKnown && p.InternalSeparator == q.InternalSeparator
	// A custom policy or a transform may arrive at the same names in another way.
	namesKnown := bothKnown && userfile.Trim(c.Config["transforms"]) == ""
	otherSyncsTopic := bothKnown && !sameSyncsTopic
	for _, setting := range []struct {
		key, def          string
		harmless, certain bool // what a difference is
	}{
		{keyPolicy, mm2config.PolicyDefault, bothKnown && p.KeepsNames() && q.KeepsNames(), namesKnown},
		{keySeparator, ".", sameSyncsTopic && p.Identity && q.Identity, namesKnown || otherSyncsTopic},
		{keyInternalSeparator, "true", sameSyncsTopic, bothKnown},
		{keySyncsLocation, "source", false, true},
	} {
		own, other := sharedValue(c.Config, setting.key, setting.def), sharedValue(c.Checkpoints, setting.key, setting.def)
		if own == other || setting.harmless {
			continue
		}
		report, effect := c.Block, "no consumer group is synced"
		if !setting.certain || mm2config.Reference(own+other) != "" {
			report, effect = c.Warn, "consumer groups may not be synced"
		}
		report(setting.key, "%s differs, so %s: MirrorSourceConnector has %s, and MirrorCheckpointConnector has %s",
			setting.key, effect, describeShared(own, setting.def), describeShared(other, setting.def))
	}
}

// sharedValue returns a setting in a form in which values with the same meaning are equal.
func sharedValue(config connectrest.Config, key, def string) string {
	v, set := config[key]
	switch {
	case !set:
		return def
	case key == keySeparator: // the policy does not trim it
		return v
	case key == keyInternalSeparator:
		return strings.ToLower(v)
	}
	return userfile.Trim(v)
}

// printableShared matches the values that cannot be a misplaced secret.
var printableShared = regexp.MustCompile(`^(?:[._-]{0,3}|true|false|source|target|` + regexp.QuoteMeta(mm2config.PolicyPackage) + `(?:Default|Identity)ReplicationPolicy)$`)

func describeShared(value, def string) string {
	if !printableShared.MatchString(value) {
		return "a custom value"
	}
	text := `"` + strings.TrimPrefix(value, mm2config.PolicyPackage) + `"`
	if value == def {
		text += " (the default)"
	}
	return text
}

// MentionsGroups reports whether a config asks for the offsets of consumer groups to be
// translated. The connectors of a flow often share their settings, so the config may be that
// of a MirrorSourceConnector.
func MentionsGroups(config connectrest.Config) bool {
	s := mm2config.Settings{Config: config}
	return RunsCheckpoints(config) && slices.ContainsFunc([]string{"groups", "emit.checkpoints.enabled", "sync.group.offsets.enabled"}, func(key string) bool {
		v, _, err := s.Get(key)
		asksFor := v != "" && !strings.EqualFold(v, "false")
		return err != nil || asksFor
	})
}
