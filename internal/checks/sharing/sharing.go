// Package sharing says which target topics may have other producers.
//
// A waiver of target/other-writers that is written by hand covers only that check. The statement [offsetmap.SharedTarget]
// also covers what other producers cause, such as end offsets that move and open transactions.
package sharing

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Twice ends the scope of a finding of target/other-writers about records that arrive twice.
const Twice = ":twice"

// Allows reports whether the waivers allow other producers in a target topic.
func Allows(waivers []offsetmap.Acceptance, target string) bool {
	return slices.ContainsFunc(waivers, func(a offsetmap.Acceptance) bool { return a.Check == checkid.TargetOtherWriters && a.Scope == target })
}

// IsStated reports whether the waivers have the statement that a target topic is shared.
func IsStated(waivers []offsetmap.Acceptance, target string) bool {
	return slices.Contains(waivers, offsetmap.SharedTarget(target))
}

// IsWaivedByHand is like [Allows], but does not count the statement.
func IsWaivedByHand(waivers []offsetmap.Acceptance, target string) bool {
	return Allows(collect.Without(waivers, func(a offsetmap.Acceptance) bool { return a == offsetmap.SharedTarget(target) }), target)
}

// Finding returns the blocking finding that a target topic has another producer.
func Finding(target, detail string) offsetmap.Finding {
	return offsetmap.Finding{Check: checkid.TargetOtherWriters, Severity: offsetmap.Block, Acceptable: offsetmap.Exact, Scope: target, Detail: detail}
}

// Settles reports whether a finding stops blocking once its scope is listed in sharedTargets.
func Settles(f offsetmap.Finding) bool {
	return f == Finding(f.Scope, f.Detail) && offsetmap.ValidateTopic(f.Scope) == nil
}

// Needed returns the sorted topics that sharedTargets must list to settle the findings.
func Needed(findings []offsetmap.Finding) []string {
	var topics []string
	for _, f := range findings {
		if Settles(f) {
			topics = append(topics, f.Scope)
		}
	}
	return collect.SortedUnique(topics)
}
