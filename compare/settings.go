package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A topic whose settings are unknown is compared as one that is not compacted and keeps its
// timestamps, so the target must have every record unchanged. With Options.LatestValues, the target
// is assumed to be compacted.

// limitsOfSettings names the sides whose settings are unknown.
func (r *round) limitsOfSettings(p *Partition) (limits []Limit) {
	if r.source.undescribed[p.Topic] != nil {
		limits = append(limits, Limit{Kind: LimitUnknownSettings, Detail: "the source's settings are unknown: assumed cleanup.policy=delete"})
	}
	if r.target.undescribed[p.TargetTopic] != nil {
		policy := "delete"
		if r.LatestValues {
			policy = "compact"
		}
		assumed := "the target's settings are unknown: assumed cleanup.policy=" + policy
		if p.Ignored&IgnoreTimestamp == 0 {
			assumed += " and CreateTime"
		}
		limits = append(limits, Limit{Kind: LimitUnknownSettings, Detail: assumed})
	}
	return limits
}

// doubtSettings withdraws a failure that an unknown setting could explain.
func (r *round) doubtSettings(p *Partition) {
	if p.Outcome != Failed {
		return
	}
	source, target := r.source.undescribed[p.Topic], r.target.undescribed[p.TargetTopic]
	restamped := slices.ContainsFunc(p.Faults, func(f Fault) bool { return slices.Contains(f.Differs, "timestamp") })
	// Compaction leaves gaps in the offsets. The reports of other methods do not show them.
	inOrder := p.Method == InOrder
	sourceIsWhole := inOrder && p.Records == p.To-r.source.logs[p.source()].start
	targetIsWhole := inOrder && p.found.Counts.Target == offsetOf(p.found.TargetRead)-r.target.logs[p.found.Target].start
	sourceMayBeCompacted := source != nil && !sourceIsWhole
	targetMayBeCompacted := target != nil && !targetIsWhole && p.Method != LatestValue
	timestampsMayDiffer := restamped || p.Copied == 0
	var causes []string
	if target != nil && p.Ignored&IgnoreTimestamp == 0 && timestampsMayDiffer {
		causes = append(causes, "LogAppendTime")
	}
	if sourceMayBeCompacted || targetMayBeCompacted {
		causes = append(causes, "compaction")
	}
	if len(causes) == 0 {
		return
	}
	p.skipped = fmt.Errorf("%s, but %s could explain that, and the topic's settings are unknown: %w",
		p.Reason, strings.Join(causes, " or "), cmp.Or(target, source))
	p.Outcome = NotProven
	p.Reason = p.skipped.Error()
}
