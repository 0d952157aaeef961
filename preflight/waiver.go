package preflight

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Waivers returns the YAML that waives the blocking findings, as items for "accept" in the
// migration file. The user fills in "by" and "reason". An item covers a whole topic if the finding
// allows that and n lists the topic. A finding that cannot be waived has no item.
func Waivers(findings []offsetmap.Finding, n Names) []string {
	var out []string
	for _, f := range remedy.ToWaive(findings, n.Topics) {
		out = append(out, fmt.Sprintf(`- {check: %s, scope: %q, by: "", reason: ""}`, f.Check, f.Scope))
	}
	return out
}

// byTopic wraps a check whose scopes are PARTITION or PARTITION:COUNT, so that one cause gives one
// finding. It merges the findings of a topic, except those that have a waiver of their own. A single
// count keeps its partition, unless a waiver of the topic covers it. byTopic drops the findings
// while target/topic-missing blocks for the topic. The findings stay [offsetmap.Exact]: they
// may stand for lost records, so "*" must not waive them.
func byTopic(judge checkFunc) checkFunc {
	return func(c *Case, r *Reporter) {
		if judge(c, r); len(r.findings) == 0 {
			return
		}
		type group struct {
			topic    string
			severity offsetmap.Severity
		}
		groups := map[group][]offsetmap.Finding{}
		policy := valueOf(c.policy)
		missing := c.blockedAsMissing()
		own := c.Question.waivedScopes(r.findings)
		var out []offsetmap.Finding
		for _, f := range r.findings {
			place, _, _ := strings.Cut(f.Scope, ":")
			tp, err := offsetmap.ParseTopicPartition(place)
			switch g := (group{tp.Topic, f.Severity}); {
			case err != nil, own[f.Scope]:
				out = append(out, f)
			case !missing[policy.Target(tp.Topic)]:
				groups[g] = append(groups[g], f)
			}
		}
		for g, findings := range groups {
			whole := merged(g.topic, findings)
			if len(findings) == 1 && strings.Contains(whole.Scope, ":") && !c.Question.waivedScopes([]offsetmap.Finding{whole})[whole.Scope] {
				whole = findings[0]
			}
			out = append(out, whole)
		}
		r.findings = out
	}
}

// blockedAsMissing returns the target topics for which target/topic-missing blocks despite the waivers.
func (c *Case) blockedAsMissing() map[string]bool {
	names := map[string]bool{}
	for _, f := range (judges{checkid.TargetTopicMissing: targetMissing}).run(c) {
		names[f.Scope] = c.Question.blocks(f)
	}
	return names
}

// blocks reports whether a finding blocks despite the waivers.
func (q Question) blocks(f offsetmap.Finding) bool {
	return slices.ContainsFunc(offsetmap.Accept([]offsetmap.Finding{f}, q.Acceptances), func(left offsetmap.Finding) bool {
		return left.Check == f.Check && left.Severity == offsetmap.Block
	})
}

// hasWaiver reports whether a check has a waiver: one with the scope, if that is given.
func (q Question) hasWaiver(check string, scope ...string) bool {
	return slices.ContainsFunc(q.Acceptances, func(a offsetmap.Acceptance) bool {
		inScope := scope == nil || slices.Contains(scope, a.Scope)
		return a.Check == check && inScope
	})
}

// waivedScopes returns the scopes of the findings that a waiver covers.
func (q Question) waivedScopes(findings []offsetmap.Finding) map[string]bool {
	scopes := map[string]bool{}
	for _, f := range offsetmap.Accept(findings, q.Acceptances) {
		if f.Accepted != nil {
			scopes[f.Scope] = true
		}
	}
	return scopes
}

// tolerate turns the findings that q tolerates into warnings, and keeps the findings sorted.
func (q Question) tolerate(findings []offsetmap.Finding) {
	if q.Tolerates == nil {
		return
	}
	for i, f := range findings {
		if f.Severity == offsetmap.Block && q.Tolerates(f) {
			findings[i].Severity = offsetmap.Warn
			findings[i].SinceDraft = offsetmap.Block
		}
	}
	slices.SortStableFunc(findings, offsetmap.Finding.Compare)
}

// merged returns one finding for those of a topic's partitions. Its scope has the sum of their
// counts, if they have any, and its detail has one example of each wording.
func merged(topic string, findings []offsetmap.Finding) offsetmap.Finding {
	out := findings[0]
	var scopes, wordings, examples []string
	var sum int64
	for _, f := range findings {
		scopes = append(scopes, f.Scope)
		place, count, _ := strings.Cut(f.Scope, ":")
		n, _ := strconv.ParseInt(count, 10, 64)
		sum += n
		if wording := strings.Join(strings.FieldsFunc(f.Detail, unicode.IsDigit), ""); !slices.Contains(wordings, wording) {
			wordings = append(wordings, wording)
			examples = append(examples, place+": "+f.Detail)
		}
	}
	out.Scope = offsetmap.TopicScope(topic)
	if sum > 0 {
		out.Scope = fmt.Sprintf("%s:%d", out.Scope, sum)
	}
	out.Detail = strings.Join(examples, "; ")
	if len(scopes) > maxListed {
		scopes = append(scopes[:maxListed], "...")
	}
	if len(findings) > 1 {
		out.Detail = fmt.Sprintf("%d partitions are affected (%s); for example, %s", len(findings), strings.Join(scopes, ", "), out.Detail)
	}
	return out
}
