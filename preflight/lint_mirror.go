package preflight

import (
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// mirrorSeverities lowers the severity of checks for [LintOptions.Mirror]. A migration must
// copy what the old job copied and nothing else. An ordinary mirror may want these settings,
// and the remedies of the checks would change what it does.
var mirrorSeverities = map[string]offsetmap.Severity{
	checkid.ConfigACLSync:                offsetmap.Info,
	checkid.ConfigTopicConfigSync:        offsetmap.Info,
	checkid.ConfigOffsetSyncs:            offsetmap.Info,
	checkid.ConfigOffsetSyncsUnavoidable: offsetmap.Info,
	checkid.ConfigTopicsWide:             offsetmap.Info,
	checkid.ConfigTransforms:             offsetmap.Info,
	checkid.ConfigInterceptors:           offsetmap.Info,
	checkid.ConfigForeignClass:           offsetmap.Info,
	checkid.ConfigReplicationPolicy:      offsetmap.Info,
	checkid.ConfigExactlyOnceOffsets:     offsetmap.Info,
	checkid.ConfigConverters:             offsetmap.Warn,
	checkid.ConfigResetRule:              offsetmap.Warn,
	checkid.ConfigConsumerGroup:          offsetmap.Warn,
}

// forMirror lowers a finding to its severity for an ordinary mirror.
func forMirror(f offsetmap.Finding) offsetmap.Finding {
	severity, lowered := mirrorSeverities[f.Check]
	if !lowered || f.Severity == severity || f.Severity == offsetmap.Info {
		return f
	}
	if severity == offsetmap.Info {
		f.Detail += "; this matters only in a migration"
	}
	f.Severity, f.Acceptable, f.Unmade = severity, offsetmap.Never, false
	return f
}

// applies reports whether [Lint] runs a check.
func (o LintOptions) applies(id string, config connectrest.Config) bool {
	if _, companion := Companion(config); companion && o.Mirror {
		return id == checkid.ConfigMalformedValue || id == checkid.ConfigCheckpoints // the others are about copying records
	}
	if id == checkid.ConfigOffsetSyncs || id == checkid.ConfigOffsetSyncsUnavoidable {
		return !o.Mirror || !runsCheckpoints(o.Checkpoints)
	}
	return strings.HasPrefix(id, "config/") || id == checkid.ConnectorClass || id == checkid.WorkerVersion
}
