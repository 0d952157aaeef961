package preflight

import (
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// mirrorSeverities lowers the severity of checks for [LintOptions.Mirror]. A migration must
// copy what the old job copied and nothing else. An ordinary mirror may want these settings,
// and the remedies of the checks would change what it does.
var mirrorSeverities = map[string]offsetmap.Severity{
	"config/acl-sync":                 offsetmap.Info,
	"config/topic-config-sync":        offsetmap.Info,
	"config/offset-syncs":             offsetmap.Info,
	"config/offset-syncs-unavoidable": offsetmap.Info,
	"config/topics-wide":              offsetmap.Info,
	"config/transforms":               offsetmap.Info,
	"config/interceptors":             offsetmap.Info,
	"config/foreign-class":            offsetmap.Info,
	"config/replication-policy":       offsetmap.Info,
	"config/exactly-once-offsets":     offsetmap.Info,
	"config/converters":               offsetmap.Warn,
	"config/reset-rule":               offsetmap.Warn,
	"config/consumer-group":           offsetmap.Warn,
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
		return id == checkMalformed || id == checkCheckpoints // the others are about copying records
	}
	if id == "config/offset-syncs" || id == "config/offset-syncs-unavoidable" {
		return !o.Mirror || !runsCheckpoints(o.Checkpoints)
	}
	return strings.HasPrefix(id, "config/") || id == "connector/class" || id == "worker/version"
}
