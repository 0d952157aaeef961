package offsetmap

import (
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
)

// needs returns the finding that must be waived for the row to be valid. It returns false
// if the row's rule needs no waiver.
func (r Row) needs() (Finding, bool) {
	f := Finding{Severity: Block, Scope: r.String(), Acceptable: ByScope}
	switch {
	case r.Rule == RuleExpiredAccepted:
		// The count is part of the scope, so a waiver for 200 lost offsets does not cover 300.
		f.Check = checkid.SourceOffsetExpired
		f.Scope = fmt.Sprintf("%s:%d", r, r.Lost)
		f.Acceptable = Exact
	case r.Rule == RuleEarliestAccepted:
		f.Check = checkid.SourceUnreadEarliest
	case r.Rule == RuleUnnamedAccepted:
		f.Check = checkid.SourcePositionMissing
	case r.Rule == RuleFirstRecords: // it can only be tolerated
		f.Check = checkid.SourceUnread
		f.Acceptable = Never
	case r.Next.Compare(r.LastStable) > 0: // possible only with RuleStored: the other rules give the log start
		f.Check = checkid.SourceOffsetAboveStable
	default:
		return Finding{}, false
	}
	return f, true
}

// Validate returns an error unless the row follows from its Found under its Rule. The error
// joins every problem.
func (r Row) Validate() error {
	var errs []error
	for _, p := range r.problems() {
		errs = append(errs, fmt.Errorf("%s: %s", r, p))
	}
	return errors.Join(errs...)
}

// problems lists what is wrong with a row by itself.
func (r Row) problems() []string {
	var out []string
	bad := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if err := r.TopicPartition.Validate(); err != nil {
		bad("%v", err)
	}
	if err := ValidateTopic(r.TargetTopic); err != nil {
		bad("targetTopic: %v", err)
	}
	if w, err := r.Next.Write(); err != nil {
		bad("next: %v", err)
	} else if w != r.Write {
		bad("write is %s, but the cutover offset %s requires %s", r.Write, r.Next, w)
	}
	if r.Found != nil {
		p := Position{TopicPartition: r.TopicPartition, Next: r.Found.Next, Unread: r.Found.Unread, Stop: r.Found.Stop, State: r.Found.State, Start: r.Found.Start}
		if err := p.Validate(); err != nil {
			bad("found: %v", err)
		}
	}
	if !slices.Contains(rules, r.Rule) {
		bad("rule %q is not one of %q", r.Rule, rules)
	}
	if r.LogStart.IsNone() || r.LogEnd.IsNone() || r.LastStable.IsNone() || r.TargetEnd.IsNone() {
		bad("a bound is missing: log start %s, log end %s, last stable %s, target end %s", r.LogStart, r.LogEnd, r.LastStable, r.TargetEnd)
		return out
	}
	if r.Next.Compare(r.LogStart) < 0 || r.Next.Compare(r.LogEnd) > 0 {
		bad("the cutover offset C = %s is outside the log, %s to %s", r.Next, r.LogStart, r.LogEnd)
	}
	if r.LastStable.Compare(r.LogStart) < 0 {
		bad("the last stable offset %s is below the log start %s", r.LastStable, r.LogStart)
	}
	switch {
	case r.unread() != (r.Origin == FromNothing), !slices.Contains(origins, r.Origin):
		bad("origin %q does not match the position found", r.Origin)
	case r.Origin == FromGroup && (r.Found.Next != r.Group || r.Group.IsNone()):
		bad("origin %q, but the position found, %s, is not the group's offset, %s", r.Origin, r.Found.Next, r.Group)
	}
	if !r.obeysRule() {
		bad("the cutover offset C = %s does not follow from the position found under rule %s", r.Next, r.Rule)
	}
	if r.Lost != r.gap() {
		bad("lost is %d, but the position found gives %d", r.Lost, r.gap())
	}
	return out
}

// unread reports whether no reader held the partition.
func (r Row) unread() bool { return r.Found == nil || !r.Found.State.IsNone() }

// gap returns the number of offsets between the found C and the decided C.
func (r Row) gap() int64 {
	if r.Found == nil {
		return 0
	}
	n, _ := r.Next.Sub(r.Found.Next)
	return n
}

// obeysRule reports whether C obeys the row's rule.
func (r Row) obeysRule() bool {
	stored := !r.unread() && !r.Found.Next.IsNone()
	marked := !r.unread() && r.Found.Next.IsNone()
	empty := r.Range().Empty()
	switch r.Rule {
	case RuleStored:
		return stored && r.gap() == 0
	case RuleExpiredAccepted:
		return stored && r.gap() > 0 && r.Next == r.LogStart
	case RuleMarkedEmpty:
		return marked && r.Found.Unread != Unknown && empty && r.Next == r.LogEnd
	case RuleEarliestAccepted:
		return marked && r.Found.Unread == Earliest && !empty && r.Next == r.LogStart
	case RuleFirstRecords:
		return marked && r.Found.Unread != Unknown && r.Found.Unread != Earliest && !empty && r.Next == r.LogStart
	case RuleUnnamedEmpty:
		return r.unread() && r.LogEnd == offset0
	case RuleUnnamedAccepted:
		return r.unread() && r.LogEnd != offset0 && r.Next == r.LogStart
	}
	return false
}
