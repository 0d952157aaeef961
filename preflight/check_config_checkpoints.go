package preflight

import (
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// runsCheckpoints reports whether a config makes a MirrorCheckpointConnector translate offsets.
// A flag that cannot be read counts as true.
func runsCheckpoints(config connectrest.Config) bool {
	s := mm2config.Settings{Config: config}
	emits, errEmits := s.Flag("emit.checkpoints.enabled", "true")
	syncs, errSyncs := s.Flag("sync.group.offsets.enabled", "false")
	return config != nil && (emits || syncs || errEmits != nil || errSyncs != nil)
}

const checkCheckpoints = "config/checkpoints"

func checkpointsCheck() Check {
	return Check{
		ID:         checkCheckpoints,
		Title:      "A flow that translates consumer group offsets writes offset syncs",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "in 3.9 and later, emit.offset-syncs.enabled of a flow with a MirrorCheckpointConnector",
		Why:        "MirrorCheckpointConnector translates offsets with the offset syncs. Without them, consumers cannot fail over to the target. A worker rejects a MirrorCheckpointConnector that has emit.offset-syncs.enabled=false.",
		Remedy:     `Remove "emit.offset-syncs.enabled". If no consumer will fail over, remove the MirrorCheckpointConnector instead. In dedicated mode, set emit.checkpoints.enabled and sync.group.offsets.enabled to false.`,
		Judge:      withConfig(checkpointsNeedSyncs),
	}
}

func checkpointsNeedSyncs(c *Case, s mm2config.Settings, r *Reporter) {
	const key = "emit.offset-syncs.enabled"
	if v, err := c.Facts.MirrorVersion(); err != nil || !v.AtLeast(3, 9) || !runsCheckpoints(c.checkpoints) {
		return
	}
	if emits, err := s.Flag(key, "true"); err != nil || emits {
		return
	}
	const text = "%s is false, so the offsets of consumer groups cannot be translated"
	if c.checkpointsByDefault {
		r.Warn(key, text+"; emit.checkpoints.enabled is true by default", key)
		return
	}
	r.Block(key, text+", and a MirrorCheckpointConnector cannot run", key)
}

// MentionsGroups reports whether a config asks for the offsets of consumer groups to be
// translated. The connectors of a flow often share their settings, so the config may be that
// of a MirrorSourceConnector.
func MentionsGroups(config connectrest.Config) bool {
	s := mm2config.Settings{Config: config}
	return runsCheckpoints(config) && slices.ContainsFunc([]string{"groups", "emit.checkpoints.enabled", "sync.group.offsets.enabled"}, func(key string) bool {
		v, _, err := s.Get(key)
		return err != nil || v != "" && !strings.EqualFold(v, "false")
	})
}
