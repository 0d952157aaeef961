package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/lint"
)

// A Check is one test that runs before a migration, with its documentation. The texts
// are for people. The ID is for programs, plans and waivers, and its meaning never
// changes.
type Check struct {
	ID    string // "area/name"
	Title string // what the check requires, as a statement
	// Severity is the highest severity that the check reports.
	Severity offsetmap.Severity
	// Acceptable says how a blocking finding can be waived. For a custom check,
	// [offsetmap.Never] and the zero value allow no waiver, even if the check could
	// not run. For a built-in check that could not run, this field does not apply:
	// see [Reporter.Unmade].
	Acceptable offsetmap.Acceptable
	Looks      string // what the check examines
	Why        string // what could go wrong
	Remedy     string // the command to run, or the key to set
	// Judge evaluates a case and reports findings. It does no I/O. It is nil for checks
	// that package offsetmap or the steps after planning report.
	Judge func(*Case, *Reporter)
}

// A Case is the input of a [Check]: the observed [Facts] and the [Question].
type Case struct {
	Facts    Facts
	Question Question
	// Rows holds the decision for each partition. It is nil if a rule blocks any partition.
	Rows []offsetmap.Row

	plannedJob plannedJob   // zero while there is no plan
	beforeStop *Case        // the facts as they were read, if Facts are those that the stop will produce
	driver     *lint.Driver // set only by LintDriver
	own        int          // the number of custom checks
	lint       lint.Options // set only by Lint

	// Values that several checks need, computed once.
	policy     offsetmap.Fact[mm2config.Policy]
	stored     offsetmap.Fact[connectrest.MirrorOffsets]
	measured   byPartition[offsetmap.Measured] // each source partition
	leftOut    map[string]bool                 // topics of the positions that no plan has
	storedDiff offsetmap.Diff                  // stored offsets compared with the migration's
	copies     []jobCopy                       // see jobCopies
	connector  *lint.Connector                 // see linted
	byTopic    map[string][]startPosition      // see startPositions
	// writers names, by target topic, the other connectors that keep writing after the stop.
	writers map[string][]string
}

// A Reporter collects the findings of one check.
type Reporter struct {
	check        Check
	findings     []offsetmap.Finding
	observations []string        // the first observations
	observed     map[string]bool // all observations
	skipped      bool
	unwaivable   bool // a custom check that cannot be waived
}

// maxObservations is the maximum number of observations that a result lists.
const maxObservations = 20

// Saw records a value that the check examined, even if the check finds no problem. The
// scope is as in [Reporter.Block]. A repeated observation is recorded once. A [Result]
// lists the first 20 observations and counts the rest.
func (r *Reporter) Saw(scope, format string, args ...any) {
	text := oneLine(fmt.Sprintf(format, args...))
	if scope != "" {
		text = scope + ": " + text
	}
	if r.observed[text] {
		return
	}
	if r.observed == nil {
		r.observed = map[string]bool{}
	}
	r.observed[text] = true
	if len(r.observations) < maxObservations {
		r.observations = append(r.observations, text)
	}
}

// NotAsked marks the check as skipped because it had nothing to examine, for example a
// config check when there is no connector.
func (r *Reporter) NotAsked() { r.skipped = true }

// report adds a finding, and returns it so that the caller can change it.
func (r *Reporter) report(severity offsetmap.Severity, scope, format string, args ...any) *offsetmap.Finding {
	r.findings = append(r.findings, offsetmap.Finding{
		Check: r.check.ID, Severity: severity, Scope: scope, Acceptable: offsetmap.Never, Detail: oneLine(fmt.Sprintf(format, args...)),
	})
	return &r.findings[len(r.findings)-1]
}

// oneLine makes a detail a single line of valid UTF-8. Joined errors contain newlines,
// Flink state may contain any bytes, and a plan allows only UTF-8. A quoted value may have a shell variable's default.
func oneLine(s string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(userfile.HideDefaults(s), "\n", "; "), "\uFFFD")
}

// Block reports a finding that stops the migration. The scope names the subject: a
// partition such as "orders-0", a topic, a config key, or "" for the whole migration.
// Report each scope only once.
func (r *Reporter) Block(scope, format string, args ...any) {
	r.report(offsetmap.Block, scope, format, args...).Acceptable = r.check.Acceptable
}

// Warn reports a finding that does not stop the migration. The plan records it.
func (r *Reporter) Warn(scope, format string, args ...any) {
	r.report(offsetmap.Warn, scope, format, args...)
}

// Info reports a finding that only informs the reader of the plan.
func (r *Reporter) Info(scope, format string, args ...any) {
	r.report(offsetmap.Info, scope, format, args...)
}

// wants sets [offsetmap.Finding.Wanted] of the finding that was just reported.
func (r *Reporter) wants(value string) { r.findings[len(r.findings)-1].Wanted = value }

// blockIf returns [Reporter.Block] if blocks is true, and otherwise [Reporter.Warn].
func (r *Reporter) blockIf(blocks bool) func(scope, format string, args ...any) {
	if blocks {
		return r.Block
	}
	return r.Warn
}

// Unmade reports that the check could not run. The finding blocks unless a waiver names
// both the check and the scope. For a built-in check such a waiver is always allowed,
// because the caller may lack permissions. For a custom check it is allowed only if
// [Check.Acceptable] is Exact or ByScope.
func (r *Reporter) Unmade(scope string, why error) {
	f := r.report(offsetmap.Block, scope, "could not be checked: %v", why)
	f.Unmade = true
	if !r.unwaivable {
		f.Acceptable = offsetmap.Exact
	}
}

// ran reports whether err is nil. Otherwise it reports that the check could not run.
func (r *Reporter) ran(scope string, err error) bool {
	if err != nil {
		r.Unmade(scope, err)
	}
	return err == nil
}

// unmadef is like [Reporter.Unmade], and formats the reason.
func (r *Reporter) unmadef(scope, format string, args ...any) {
	r.Unmade(scope, fmt.Errorf(format, args...))
}

// Unknown reports that a required value, such as one that the plan records, could not be
// read. The finding blocks and cannot be waived, regardless of [Check.Acceptable].
func (r *Reporter) Unknown(scope string, why error) {
	r.report(offsetmap.Block, scope, "could not be determined: %v", why).Unmade = true
}

// withConfig wraps a check that needs the connector's config. Without a config the check
// is skipped, and connector/absent or connector/unknown blocks instead.
func withConfig(judge func(*Case, mm2config.Settings, *Reporter)) checkFunc {
	return func(c *Case, r *Reporter) {
		info, ok := c.Facts.Connector.Get()
		if !ok {
			r.NotAsked()
			return
		}
		s := mm2config.Settings{Config: info.Config, Read: new([]string)}
		judge(c, s, r)
		r.sawSettings(s)
	}
}

// needs returns the value of a required fact. If the fact is unknown, needs reports that
// the check could not run.
func needs[T any](r *Reporter, scope string, f offsetmap.Fact[T]) (T, bool) {
	v, ok := f.Get()
	return v, r.ran(scope, f.Err()) && ok
}

// requires reports whether a fact is known. Otherwise it reports the reason with [Reporter.Unknown].
func requires[T any](r *Reporter, f offsetmap.Fact[T]) bool {
	if !isKnown(f) {
		r.Unknown("", f.Err())
	}
	return isKnown(f)
}

// needsIfAny is like needs, and skips the check if the fact is absent.
func needsIfAny[T any](r *Reporter, f offsetmap.Fact[T]) (T, bool) {
	if f.IsAbsent() {
		r.NotAsked()
	}
	return needs(r, "", f)
}

// ResultState says how a check ended.
type ResultState string

// The result states. A check that has findings but could not run completely is NotMade.
const (
	Passed   ResultState = "passed"
	Found    ResultState = "found"
	NotMade  ResultState = "not-made"
	NotAsked ResultState = "not-asked" // skipped: there was nothing to examine
)

// A Result is the outcome of running one check.
type Result struct {
	Check string      `json:"check"`
	State ResultState `json:"state"`
	// Severity is the highest severity of the findings, after waivers. It is empty if
	// there are no findings.
	Severity offsetmap.Severity `json:"severity,omitempty"`
	// Saw lists the values that the check examined.
	Saw []string `json:"saw"`
	// Findings is the number of findings that the check reported.
	Findings int `json:"findings"`
}

// result returns the check's result before any findings are counted.
func (r *Reporter) result() Result {
	out := Result{Check: r.check.ID, State: Passed, Saw: collect.NonNil(r.observations)}
	if more := len(r.observed) - len(r.observations); more > 0 {
		out.Saw = append(out.Saw, fmt.Sprintf("and %d more", more))
	}
	if r.skipped {
		out.State = NotAsked
	}
	return out
}

// countAndSort counts the findings in the results and sorts the results. The findings must be
// sorted by severity, highest first.
func countAndSort(results []Result, findings []offsetmap.Finding) []Result {
	at := map[string]int{}
	for i, r := range results {
		at[r.Check] = i
	}
	for _, f := range findings {
		i, known := at[f.Check]
		if !known { // a rejected custom check, or a waiver
			i = len(results)
			at[f.Check] = i
			results = append(results, Result{Check: f.Check, Saw: []string{}})
		}
		r := &results[i]
		r.Findings++
		r.Severity = cmp.Or(r.Severity, f.Severity)
		switch {
		case f.Unmade:
			r.State = NotMade
		case r.State != NotMade:
			r.State = Found
		}
	}
	slices.SortFunc(results, func(a, b Result) int { return cmp.Compare(a.Check, b.Check) })
	return results
}
