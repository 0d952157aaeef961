package offsetmap

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Severity says what a finding means for the migration.
type Severity string

const (
	Block Severity = "block" // stops the migration
	Warn  Severity = "warn"  // is recorded in the plan, and does not stop the migration
	Info  Severity = "info"
)

// Acceptable says whether a blocking finding can be waived, and how specific the
// [Acceptance] must be.
type Acceptable string

const (
	// Never means that the finding cannot be waived. The zero value has the same effect. If a
	// built-in check that is Never could not run, its finding is Exact: see Reporter.Unmade in
	// package preflight.
	Never Acceptable = "never"
	// Exact means that the waiver must repeat the finding's whole scope. If that ends with a count of
	// records, the waiver may have a larger count. A finding that can lose records can be waived only in this way.
	Exact Acceptable = "exact"
	// ByScope means that the waiver may name the scope, its topic (see [TopicScope]), or "*".
	ByScope Acceptable = "scope"
)

// A Finding is one result of a check, or a report that the check could not run.
type Finding struct {
	Check      string     `json:"check"` // id, such as "source/offset-expired"
	Severity   Severity   `json:"severity"`
	Scope      string     `json:"scope"`  // what it is about: "orders-0", "orders-0:200", "" for the whole migration
	Detail     string     `json:"detail"` // what was found, with values
	Acceptable Acceptable `json:"acceptable"`
	// Wanted is the value that the remedy sets, such as a number of partitions. It is empty if the check knows none.
	Wanted string `json:"wanted,omitempty"`
	// Unmade is true if the check could not run. Such a check blocks like a failed one.
	Unmade bool `json:"unmade"`
	// Accepted is the waiver that covers a blocking finding, or nil. A waived finding has
	// the severity Warn.
	Accepted *Acceptance `json:"accepted"`
	// SinceDraft is set on a warning that the approved draft of a cutover lacks, and that did not halt
	// the cutover. It is the severity that the check reported. If that is Block, only the approval of
	// the draft can start the plan.
	SinceDraft Severity `json:"sinceDraft,omitempty"`
}

// Compare orders findings by severity (block first), check, scope and detail.
// Scopes that name partitions come after the others, ordered by number.
func (f Finding) Compare(o Finding) int {
	return cmp.Or(
		cmp.Compare(severityRank(f.Severity), severityRank(o.Severity)),
		strings.Compare(f.Check, o.Check),
		// Partitions are ordered by number. Any other scope parses to the zero value, which sorts first.
		partitionOf(f.Scope).Compare(partitionOf(o.Scope)),
		strings.Compare(f.Scope, o.Scope),
		strings.Compare(f.Detail, o.Detail),
	)
}

func severityRank(s Severity) int { return slices.Index([]Severity{Block, Warn, Info}, s) }

func partitionOf(scope string) TopicPartition {
	withoutCount, _, _ := strings.Cut(scope, ":")
	tp, _ := ParseTopicPartition(withoutCount)
	return tp
}

// String returns one line: "block source/offset-expired orders-0:200: detail".
func (f Finding) String() string {
	s := string(f.Severity) + " " + f.Check
	if f.Scope != "" {
		s += " " + f.Scope
	}
	s += ": " + f.Detail
	if f.Accepted != nil {
		s += fmt.Sprintf(" (waived by %s: %s)", f.Accepted.By, f.Accepted.Reason)
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
}

// blocks collects findings, most of which block.
type blocks []Finding

func (b *blocks) add(f Finding, format string, args ...any) {
	f.Detail = fmt.Sprintf(format, args...)
	*b = append(*b, f)
}

// block records a finding that cannot be waived.
func (b *blocks) block(check, scope, format string, args ...any) {
	b.waivable(check, scope, Never, format, args...)
}

// waivable records a finding that blocks unless a waiver covers it.
func (b *blocks) waivable(check, scope string, how Acceptable, format string, args ...any) {
	b.add(Finding{Check: check, Severity: Block, Scope: scope, Acceptable: how}, format, args...)
}

// couldNotRun records a measurement that is missing or contradicts itself.
func (b *blocks) couldNotRun(check, scope, format string, args ...any) {
	b.add(Finding{Check: check, Severity: Block, Scope: scope, Acceptable: Never, Unmade: true}, format, args...)
}

// rangeUnknown records that a log start or a log end is missing.
func (b *blocks) rangeUnknown(scope string, log Range) {
	b.couldNotRun(checkid.SourceRangeUnknown, scope, "log start %s and log end %s could not both be measured", log.Start, log.End)
}

func (b *blocks) warn(check, scope, format string, args ...any) {
	b.add(Finding{Check: check, Severity: Warn, Scope: scope, Acceptable: Never}, format, args...)
}

// A BlockedError lists every finding that blocks an operation. Use [errors.AsType] to get
// it from an error.
type BlockedError struct {
	Findings []Finding // sorted, all of Severity Block
	// Remedies maps a check id to its fix. It may be nil.
	Remedies map[string]string
	// Unused holds the warnings about waivers that match no finding. It may be nil.
	Unused []Finding
}

// Blocked returns a [*BlockedError] with the blocking findings, or nil if there are none.
func Blocked(findings []Finding) error {
	var blocking []Finding
	for _, f := range findings {
		if f.Severity == Block {
			blocking = append(blocking, f)
		}
	}
	if len(blocking) == 0 {
		return nil
	}
	slices.SortStableFunc(blocking, Finding.Compare)
	return &BlockedError{Findings: blocking}
}

// Error returns the number of findings, followed by [BlockedError.List] and the unused waivers.
func (e *BlockedError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "blocked by %s%s", english.Count(len(e.Findings), "finding"), e.List())
	for _, f := range e.Unused {
		b.WriteString("\n  " + f.String())
	}
	return b.String()
}

// List returns one line for each finding, with a check's remedy after its last finding.
// Each line begins with a newline.
func (e *BlockedError) List() string {
	var b strings.Builder
	for i, f := range e.Findings {
		b.WriteString("\n  ")
		b.WriteString(strings.TrimPrefix(f.String(), string(Block)+" "))
		last := i == len(e.Findings)-1 || e.Findings[i+1].Check != f.Check
		if remedy := e.Remedies[f.Check]; last && remedy != "" {
			b.WriteString("\n    -> " + remedy)
		}
	}
	return b.String()
}
