package lint

import (
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// mirrorSeverities lowers the severity of checks for [Options.Mirror]. A migration must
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

// ForMirror lowers a finding to its severity for an ordinary mirror.
func ForMirror(f offsetmap.Finding) offsetmap.Finding {
	severity, lowered := mirrorSeverities[f.Check]
	if !lowered || f.Severity == severity || f.Severity == offsetmap.Info {
		return f
	}
	if severity == offsetmap.Info {
		f.Detail += "; this matters only in a migration"
	}
	f.Severity = severity
	f.Acceptable = offsetmap.Never
	f.Unmade = false
	return f
}
