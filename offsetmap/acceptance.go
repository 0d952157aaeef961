package offsetmap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// An Acceptance waives the blocking findings of one check. It has no effect unless it names
// a person and a reason.
type Acceptance struct {
	Check  string `json:"check"`
	Scope  string `json:"scope"`
	Reason string `json:"reason"`
	By     string `json:"by"`
}

// SharedTarget returns the statement that a target topic has other producers by design, such as a local
// application or the copy of another cluster. The field sharedTargets of a migration file stands for it.
// It never covers a record that arrives twice.
func SharedTarget(topic string) Acceptance {
	return Acceptance{Check: checkid.TargetOtherWriters, Scope: topic, By: "sharedTargets", Reason: "other producers write to this topic by design"}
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

// scopes lists the scopes under which f can be waived.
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

// countedChecks lists the checks whose scopes end with a number of records or offsets. In the scopes of
// other checks, a number identifies something, such as a producer.
var countedChecks = []string{
	checkid.BoundaryDeliveredBeyond, checkid.BoundaryNotDelivered, checkid.OffsetsRewind, checkid.OffsetsSkip,
	checkid.SourceGroupAhead, checkid.SourceOffsetExpired, checkid.EarlierOffsetExpired, checkid.ContinueOffsetExpired,
	checkid.RestoreRewind, checkid.RestoreSkip,
	checkid.RollbackGroupAhead, checkid.RollbackOffsetExpired, checkid.RollbackSavepointExpired,
}

// splitCount returns the key of a scope in a waiverIndex, and the scope's count, which is 0 if it has none.
func splitCount(check, scope string) (key [2]string, count uint64) {
	place, number, _ := strings.Cut(scope, ":")
	if count, err := strconv.ParseUint(number, 10, 64); err == nil && slices.Contains(countedChecks, check) {
		return [2]string{check, place + ":0"}, count
	}
	return [2]string{check, scope}, 0
}

// waiverIndex finds waivers by check and scope, since there may be as
// many as partitions.
type waiverIndex map[[2]string][]indexedWaiver

type indexedWaiver struct {
	index int
	count uint64
}

func indexWaivers(list []Acceptance) waiverIndex {
	index := make(waiverIndex, len(list))
	for i, a := range list {
		if len(a.problems()) == 0 {
			key, count := splitCount(a.Check, a.Scope)
			index[key] = append(index[key], indexedWaiver{i, count})
		}
	}
	return index
}

// covering returns the indexes of the waivers that cover f, in order.
func (x waiverIndex) covering(f Finding) []int {
	var out []int
	for _, scope := range f.scopes() {
		key, count := splitCount(f.Check, scope)
		for _, w := range x[key] {
			if count <= w.count {
				out = append(out, w.index)
			}
		}
	}
	slices.Sort(out)
	return out
}

// Accept applies waivers to findings. It returns a sorted list and does not change its
// input.
//
//   - A blocking finding that a waiver covers becomes a warning that names the
//     waiver. A waiver of a count of records covers any smaller count.
//   - A waiver that covers nothing adds a warning: it may have a typing error, or
//     too small a count.
//   - A waiver without a name or a reason adds a blocking finding.
//
// The result may be passed to Accept again, together with other findings. Each call
// evaluates every finding with only that call's waivers.
func Accept(findings []Finding, acceptances []Acceptance) []Finding {
	out := make(blocks, 0, len(findings))
	index, used := indexWaivers(acceptances), make([]bool, len(acceptances))
	for _, f := range findings {
		if f.Check == checkid.PlanAcceptanceUnused || f.Check == checkid.PlanAcceptanceIncomplete {
			continue
		}
		if f.Accepted != nil {
			f.Severity = Block
			f.Accepted = nil
		}
		if f.Severity == Block {
			for _, i := range index.covering(f) {
				used[i] = true
				if f.Accepted == nil {
					f.Severity = Warn
					f.Accepted = new(acceptances[i])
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
			out.block(checkid.PlanAcceptanceIncomplete, a.Scope, "the waiver of %q for %q is not valid: %s", a.Check, a.Scope, english.Join(bad))
		case !used[i]:
			out.warn(checkid.PlanAcceptanceUnused, a.Scope, "the waiver of %s for %q by %s matches no finding%s", a.Check, a.Scope, a.By, nearest(a))
		}
	}
	slices.SortStableFunc(out, Finding.Compare)
	return out
}

// nearestFinding returns a function that names the blocking finding that an unused waiver
// was probably meant for, or returns "".
func nearestFinding(findings []Finding) func(Acceptance) string {
	scopes, checks := map[string][]string{}, map[string]string{} // by check, and by scope
	for _, f := range findings {
		if f.Severity == Block && len(f.scopes()) > 0 {
			scopes[f.Check] = append(scopes[f.Check], f.Scope)
			checks[f.Scope] = max(checks[f.Scope], f.Check)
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
			check = a.Check
			scope = list[i]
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
