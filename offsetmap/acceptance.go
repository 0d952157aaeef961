package offsetmap

import (
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
)

// An Acceptance waives the blocking findings of one check. It has no effect unless it names
// a person and a reason.
type Acceptance struct {
	Check  string `json:"check"`
	Scope  string `json:"scope"`
	Reason string `json:"reason"`
	By     string `json:"by"`
}

// problems lists the reasons why a is not valid.
func (a Acceptance) problems() []string {
	var out []string
	for _, m := range []struct{ name, value string }{{"check", a.Check}, {"by", a.By}, {"reason", a.Reason}} {
		if strings.TrimSpace(m.value) == "" {
			out = append(out, m.name+" is empty")
		}
		if hasUser(m.value) {
			out = append(out, m.name+" contains a URL with a user name or password, which the plan would store")
		}
	}
	return out
}

// TopicScope returns the scope that stands for all partitions of a topic. That is the topic's name,
// with "-*" added if the name looks like a partition.
func TopicScope(topic string) string {
	if _, err := ParseTopicPartition(topic); err == nil {
		return topic + "-*"
	}
	return topic
}

// scopes lists the scopes under which f can be accepted.
func (f Finding) scopes() []string {
	switch f.Acceptable {
	case Exact:
		return []string{f.Scope}
	case ByScope:
		out := []string{f.Scope, "*"}
		if tp, err := ParseTopicPartition(f.Scope); err == nil {
			out = append(out, TopicScope(tp.Topic))
		}
		return out
	default:
		return nil
	}
}

// acceptanceIndex finds acceptances by check and scope, since there may be as
// many as partitions.
type acceptanceIndex map[[2]string][]int

func indexAcceptances(list []Acceptance) acceptanceIndex {
	index := make(acceptanceIndex, len(list))
	for i, a := range list {
		if len(a.problems()) == 0 {
			key := [2]string{a.Check, a.Scope}
			index[key] = append(index[key], i)
		}
	}
	return index
}

// covering returns the indexes of the acceptances that waive f, in order.
func (x acceptanceIndex) covering(f Finding) []int {
	var out []int
	for _, scope := range f.scopes() {
		out = append(out, x[[2]string{f.Check, scope}]...)
	}
	slices.Sort(out)
	return out
}

// Accept applies acceptances to findings. It returns a sorted list and does not change its
// input.
//
//   - A blocking finding that an acceptance covers becomes a warning that names the
//     acceptance.
//   - An acceptance that covers nothing adds a warning: it may have a typing error or an
//     outdated count.
//   - An acceptance without a name or a reason adds a blocking finding.
//
// The result may be passed to Accept again, together with other findings. Each call
// evaluates every finding with only that call's acceptances.
func Accept(findings []Finding, acceptances []Acceptance) []Finding {
	out := make([]Finding, 0, len(findings))
	index, used := indexAcceptances(acceptances), make([]bool, len(acceptances))
	for _, f := range findings {
		if f.Check == checkid.PlanAcceptanceUnused || f.Check == checkid.PlanAcceptanceIncomplete {
			continue
		}
		if f.Accepted != nil {
			f.Severity, f.Accepted = Block, nil
		}
		if f.Severity == Block {
			for _, i := range index.covering(f) {
				used[i] = true
				if f.Accepted == nil {
					a := acceptances[i]
					f.Severity, f.Accepted = Warn, &a
				}
			}
		}
		out = append(out, f)
	}
	nearest := nearestFinding(out)
	for i, a := range acceptances {
		bad := a.problems()
		switch {
		case len(bad) > 0:
			out = append(out, Finding{
				Check: checkid.PlanAcceptanceIncomplete, Severity: Block, Scope: a.Scope, Acceptable: Never,
				Detail: fmt.Sprintf("the acceptance of %q for %q is not valid: %s", a.Check, a.Scope, strings.Join(bad, ", ")),
			})
		case !used[i]:
			out = append(out, Finding{
				Check: checkid.PlanAcceptanceUnused, Severity: Warn, Scope: a.Scope, Acceptable: Never,
				Detail: fmt.Sprintf("the acceptance of %s for %q by %s matches no finding", a.Check, a.Scope, a.By) + nearest(a),
			})
		}
	}
	slices.SortStableFunc(out, Finding.Compare)
	return out
}

// nearestFinding returns a function that names the blocking finding that an unused acceptance
// was probably meant for, or returns "".
func nearestFinding(findings []Finding) func(Acceptance) string {
	scopes, checks := map[string][]string{}, map[string]string{} // by check, and by scope
	for _, f := range findings {
		if f.Severity == Block && len(f.scopes()) > 0 {
			scopes[f.Check], checks[f.Scope] = append(scopes[f.Check], f.Scope), max(checks[f.Scope], f.Check)
		}
	}
	for _, list := range scopes {
		slices.Sort(list)
	}
	return func(a Acceptance) string {
		check, scope := checks[a.Scope], a.Scope
		if list := scopes[a.Check]; len(list) > 0 {
			i, _ := slices.BinarySearch(list, a.Scope)
			if i == len(list) || i > 0 && commonPrefix(list[i-1], a.Scope) >= commonPrefix(list[i], a.Scope) {
				i--
			}
			check, scope = a.Check, list[i]
		}
		if check == "" {
			return ""
		}
		return fmt.Sprintf("; the nearest finding is %s with scope %q", check, scope)
	}
}

func commonPrefix(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
