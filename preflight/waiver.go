package preflight

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Waivers returns the YAML that waives the blocking findings, as items for "accept" in the
// migration file. The user fills in "by" and "reason". An item covers a whole topic if the finding
// allows that and n lists the topic. A finding that cannot be waived has no item.
func Waivers(findings []offsetmap.Finding, n Names) []string {
	var out []string
	listed := map[string]bool{}
	for _, f := range findings {
		if f.Severity != offsetmap.Block || f.Acceptable != offsetmap.Exact && f.Acceptable != offsetmap.ByScope {
			continue
		}
		scope := f.Scope
		tp, err := offsetmap.ParseTopicPartition(scope)
		_, isTopic := n.Topics[scope]
		if _, known := n.Topics[tp.Topic]; err == nil && known && !isTopic && f.Acceptable == offsetmap.ByScope {
			scope = offsetmap.TopicScope(tp.Topic)
		}
		if item := fmt.Sprintf(`- {check: %s, scope: %q, by: "", reason: ""}`, f.Check, scope); !listed[item] {
			out, listed[item] = append(out, item), true
		}
	}
	return out
}

// byTopic wraps a check whose scopes are PARTITION or PARTITION:COUNT, so that one cause gives one
// finding. It merges the findings of a topic, except those that have a waiver of their own. It drops
// them while target/topic-missing blocks for the topic. The findings stay [offsetmap.Exact]: they
// may stand for lost records, so "*" must not waive them.
func byTopic(judge func(*Case, []partitionDelivery, *Reporter)) func(*Case, []partitionDelivery, *Reporter) {
	return func(c *Case, all []partitionDelivery, r *Reporter) {
		if judge(c, all, r); len(r.findings) == 0 {
			return
		}
		named := map[string]bool{}
		for _, a := range c.Question.Acceptances {
			if a.Check == r.check.ID {
				named[a.Scope] = true
			}
		}
		type group struct {
			topic    string
			severity offsetmap.Severity
		}
		groups, order := map[group][]offsetmap.Finding{}, []group{}
		policy, _ := c.policy.Get()
		missing := c.blockedAsMissing()
		var out []offsetmap.Finding
		for _, f := range r.findings {
			place, _, _ := strings.Cut(f.Scope, ":")
			tp, err := offsetmap.ParseTopicPartition(place)
			switch g := (group{tp.Topic, f.Severity}); {
			case err != nil, named[f.Scope]:
				out = append(out, f)
			case missing[policy.Target(tp.Topic)]:
			case groups[g] == nil:
				order = append(order, g)
				fallthrough
			default:
				groups[g] = append(groups[g], f)
			}
		}
		for _, g := range order {
			out = append(out, merged(g.topic, groups[g]))
		}
		r.findings = out
	}
}

// blockedAsMissing returns the target topics for which target/topic-missing blocks despite the waivers.
func (c *Case) blockedAsMissing() map[string]bool {
	r := reporterOf(checkid.TargetTopicMissing)
	targetMissing(c, r)
	names := map[string]bool{}
	for _, f := range offsetmap.Accept(r.findings, c.Question.Acceptances) {
		if f.Check == r.check.ID && f.Severity == offsetmap.Block {
			names[f.Scope] = true
		}
	}
	return names
}

// merged returns one finding for those of a topic's partitions. Its scope has the sum of their
// counts, if they have any, and its detail has one example of each wording. A single finding
// with a count stays as it is.
func merged(topic string, findings []offsetmap.Finding) offsetmap.Finding {
	out := findings[0]
	if len(findings) == 1 && strings.Contains(out.Scope, ":") {
		return out
	}
	var scopes, wordings, examples []string
	var sum int64
	for _, f := range findings {
		scopes = append(scopes, f.Scope)
		place, count, _ := strings.Cut(f.Scope, ":")
		n, _ := strconv.ParseInt(count, 10, 64)
		sum += n
		if wording := strings.Join(strings.FieldsFunc(f.Detail, unicode.IsDigit), ""); !slices.Contains(wordings, wording) {
			wordings, examples = append(wordings, wording), append(examples, place+": "+f.Detail)
		}
	}
	out.Scope = offsetmap.TopicScope(topic)
	if sum > 0 {
		out.Scope = fmt.Sprintf("%s:%d", out.Scope, sum)
	}
	out.Detail = strings.Join(examples, "; ")
	const most = 5
	if len(scopes) > most {
		scopes = append(scopes[:most], "...")
	}
	if len(findings) > 1 {
		out.Detail = fmt.Sprintf("%d partitions are affected (%s); for example, %s", len(findings), strings.Join(scopes, ", "), out.Detail)
	}
	return out
}
