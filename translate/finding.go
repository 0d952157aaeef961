package translate

import (
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	// ErrMoved is returned when a cluster no longer matches a plan or recording. Nothing was written.
	ErrMoved = hint.Sentinel(hint.Drift, "the clusters have changed", "")
	// ErrIncomplete is returned when offsets were sent but not all could be read back. Keep
	// the consumers stopped and call again: only the missing offsets are written.
	ErrIncomplete = hint.Sentinel(hint.Unknown, "not all offsets are confirmed",
		"{again}, which writes the missing offsets; keep the consumers stopped until it succeeds")
)

// The ids of findings. Their scope is GROUP or GROUP/TOPIC-PARTITION, using source names.
const (
	CheckGroupUnread  = "translate/group-unread"   // a group has no offsets to translate
	CheckUntranslated = "translate/no-translation" // no translation; if waived, the group reads from the log start
	CheckExpired      = "translate/expired"        // unread records may be gone from the target; the scope ends in :COUNT
	CheckMaySkip      = "translate/may-skip"       // not all unread records could be accounted for; the scope is GROUP/TOPIC
	CheckRewind       = "translate/rewind"         // the target's group would be rewound
	CheckTargetActive = "translate/target-active"  // the target's group has members
	CheckNoPartition  = "translate/no-partition"   // the target lacks the partition
	CheckSourceActive = "translate/source-active"  // a warning: the source's group was still reading
	CheckCheckpoints  = "translate/checkpoints"    // a warning: MirrorMaker 2's own translation cannot be shown
)

// blocked returns an *offsetmap.BlockedError with remedies, or nil.
func blocked(findings []offsetmap.Finding) error {
	err := offsetmap.Blocked(findings)
	if b, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		b.Remedies = map[string]string{
			CheckGroupUnread:  "Check the group's name and the topics, or waive the finding to continue without the group.",
			CheckUntranslated: "Let the connector catch up and try again, or waive the finding: the group then reads the partition from the target's log start.",
			CheckExpired:      "Let the group read further on the source, or waive the finding with the number of lost records: the group then reads from the target's log start.",
			CheckMaySkip: "Let the connector and the group catch up, and make a new recording. " +
				"Otherwise exclude the group and reset it to the earliest offsets. Waive the finding only if you can rule out the stated cause: the group then gets the offsets that were found.",
			CheckRewind:       "Find out who committed on the target. If it was a test or an earlier failover, waive the finding.",
			CheckTargetActive: "Stop the group's consumers on the target.",
			CheckNoPartition:  "Add the partition on the target; the connector does so at its next topic refresh.",
		}
	}
	return err
}

func block(check string, how offsetmap.Acceptable, scope, format string, args ...any) offsetmap.Finding {
	return offsetmap.Finding{Check: check, Severity: offsetmap.Block, Acceptable: how, Scope: scope, Detail: fmt.Sprintf(format, args...)}
}

func warn(check, scope, format string, args ...any) offsetmap.Finding {
	f := block(check, offsetmap.Never, scope, format, args...)
	f.Severity = offsetmap.Warn
	return f
}
