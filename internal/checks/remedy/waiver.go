package remedy

import (
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// OffersWaiver reports whether a hint offers the waiver of a finding as a line to paste. The waiver of
// consumers/compacted-keys damages a topic for ever, so only the last step of its procedure has it.
func OffersWaiver(f offsetmap.Finding) bool {
	waivable := f.Acceptable == offsetmap.Exact || f.Acceptable == offsetmap.ByScope
	damagesTopic := f.Check == checkid.ConsumersCompactedKeys && !f.Unmade
	return waivable && !damagesTopic
}

// ToWaive returns one finding for each waiver that the blocking findings need, with the scope of that waiver.
// A waiver covers a whole topic if the finding allows that, and if the topic is a key of topics.
func ToWaive(findings []offsetmap.Finding, topics map[string]string) []offsetmap.Finding {
	var out []offsetmap.Finding
	listed := map[[2]string]bool{}
	for _, f := range findings {
		if f.Severity != offsetmap.Block || !OffersWaiver(f) {
			continue
		}
		tp, err := offsetmap.ParseTopicPartition(f.Scope)
		_, isTopic := topics[f.Scope]
		if _, known := topics[tp.Topic]; err == nil && known && !isTopic && f.Acceptable == offsetmap.ByScope {
			f.Scope = offsetmap.TopicScope(tp.Topic)
		}
		if key := [2]string{f.Check, f.Scope}; !listed[key] {
			out = append(out, f)
			listed[key] = true
		}
	}
	return out
}
