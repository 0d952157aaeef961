package preflight_test

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// breakage triggers one check in a healthy lab, by changing the brokers' state, the worker's
// state or responses, or the operator's input. It returns a function that fixes the problem.
type breakage func(l *lab) (fix func())

// breakages holds a breakage for every check in the catalog.
func breakages() map[string]breakage {
	all := map[string]breakage{}
	for _, area := range []map[string]breakage{
		brokerBreakages(), workerBreakages(), configBreakages(), lintBreakages(), offsetBreakages(), flinkBreakages(), flinkJobBreakages(), ruleBreakages(), attestBreakages(), confirmBreakages(), sinkBreakages(), workersBreakages(),
		brokerSurveyBreakages(), hangingBreakages(), deadlineBreakages(), compactionBreakages(), aclBreakages(),
		boundaryBreakages(), consumerBreakages(), predecessorBreakages(), wholeJobBreakages(),
	} {
		maps.Copy(all, area)
	}
	return all
}

// notReportedByJudge are the ids of the rules that Judge cannot report, with the reason.
// What only later steps report has no test here either.
var notReportedByJudge = map[string]string{
	"flink/not-a-copy":              "package migration reports it, from an assessment of the running job",
	"connector/capacity":            "package migration reports it, from a sample of the source",
	"boundary/drain":                "package migration reports it, from the target's groups",
	"connector/trial":               "package migration reports it, from temporary connectors",
	"driver/clusters":               "Lint alone reports it, of a file of the driver: see TestLintDriver",
	"driver/flow":                   "Lint alone reports it, of a file of the driver: see TestLintDriver",
	"driver/loop":                   "Lint alone reports it, of a file of the driver: see TestLintDriver",
	"driver/unknown-key":            "Lint alone reports it, of a file of the driver: see TestLintDriver",
	"driver/default-on":             "Lint alone reports it, of a file of the driver: see TestLintDriver",
	"driver/no-rest":                "Lint alone reports it, of a file of the driver: see TestLintDriver",
	"config/identity-loop":          "Lint alone reports it, see TestLintSaysThatALoopCannotBeSeen",
	"config/checkpoints":            "Lint alone reports it, see TestLintKeepsTheOffsetSyncsOfAFlowThatSyncsGroups",
	"config/checkpoints-differ":     "Lint alone reports it, see TestLintComparesTheSourceAndCheckpointConnectors",
	"config/refused":                "Lint alone reports it, see TestLintReportsWhatTheWorkerRefuses",
	"config/heartbeats-replication": "Lint alone reports it, see TestLintOneByOne",
	"source/topic-recreated":        "Row.Recheck reports it, see TestARecreatedTopicIsDetected",
	"source/log-truncated":          "Row.Recheck reports it, and an embedded broker never loses records",
	"plan/duplicate-partition":      "Facts hold each partition once",
	"plan/topic-ambiguous":          "Kafka's policies give each topic a name of its own, and one Metadata answer one id",
}

// scripted lists the ids for which the test scripts the in-memory worker's response, because
// that worker cannot reach the state. realBreakages covers them with a real worker.
var scripted = []string{
	"config/exactly-once", "config/exactly-once-worker", "config/invalid-value", "config/offset-syncs-keys", "config/topics-list",
	"config/transforms", "connector/checkpoint", "connector/class", "connector/heartbeat", "worker/plugin",
}

// alwaysReported lists the checks that report a finding whenever they run, so they never end as
// passed.
var alwaysReported = []string{"connector/resource", "flink/job-evidence", "source/group-compared"}

func TestEveryCheckFiresAndPasses(t *testing.T) {
	t.Parallel()
	all, others := breakages(), later(t)
	for _, check := range preflight.Checks() {
		if notReportedByJudge[check.ID] != "" || others[check.ID] {
			continue
		}
		t.Run(check.ID, func(t *testing.T) {
			t.Parallel()
			broken, ok := all[check.ID]
			if !ok {
				t.Fatal("no test makes the check fire: add a case to the breakages of its area, in check_AREA*_test.go")
			}
			l := newLab(t, setup{})
			fix := broken(l)
			fired := l.whole()
			if len(found(fired, check.ID)) == 0 {
				t.Fatalf("the check does not fire: %v", fired.Findings)
			}
			if l.scripted != slices.Contains(scripted, check.ID) {
				t.Errorf("the test has written the worker's answer: %t, and the list of such says otherwise", l.scripted)
			}
			for _, f := range fired.Findings {
				if of, known := preflight.Explain(f.Check); known {
					agrees(t, of, f)
				} else {
					t.Errorf("%s is not in the catalogue", f)
				}
			}
			fix()
			fixed := l.whole()
			for _, f := range found(fixed, check.ID) {
				if f.Accepted == nil {
					t.Errorf("mended, and still %s", f)
				}
			}
			if state := result(t, fixed, check.ID).State; state != preflight.Passed && !slices.Contains(alwaysReported, check.ID) &&
				result(t, newLab(t, setup{}).whole(), check.ID).State != preflight.Passed {
				t.Errorf("it passes neither on the sound lab nor when it is mended: then it is %q", state)
			}
			for _, one := range fixed.Results {
				if one.State != preflight.Passed || len(one.Saw) > 0 {
					continue
				}
				// A custom check does not have to record what it examined.
				if _, ours := preflight.Explain(one.Check); ours {
					t.Errorf("%s has passed, and does not say what it looked at", one.Check)
				}
			}
		})
	}
	for id := range all {
		if _, known := preflight.Explain(id); !known {
			t.Errorf("%s is not in the catalogue", id)
		}
	}
}

// agrees compares a finding with its check's catalog entry.
func agrees(t *testing.T, check preflight.Check, f offsetmap.Finding) {
	t.Helper()
	grave := []offsetmap.Severity{offsetmap.Block, offsetmap.Warn, offsetmap.Info}
	switch {
	case slices.Index(grave, f.Severity) < slices.Index(grave, check.Severity):
		t.Errorf("%s is graver than the catalogue says: %s", f, check.Severity)
	case f.Severity != offsetmap.Block:
	case f.Unmade && f.Acceptable != offsetmap.Exact && f.Acceptable != offsetmap.Never:
		t.Errorf("%s was not made and can be accepted by %q", f, f.Acceptable)
	case !f.Unmade && f.Acceptable != check.Acceptable && check.Acceptable != offsetmap.ByScope:
		t.Errorf("%s can be accepted by %q, the catalogue says %q", f, f.Acceptable, check.Acceptable)
	}
	if strings.Contains(f.Detail+f.Scope, password) {
		t.Errorf("%s shows a secret: %s", f.Check, f.Detail)
	}
	if f.Detail == "" || strings.Contains(f.Detail, "%!") || strings.Contains(f.Detail, "\n") {
		t.Errorf("%s: the detail %q does not read well", f.Check, f.Detail)
	}
}

func TestTheCatalogueIsComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range preflight.Checks() {
		if seen[c.ID] {
			t.Errorf("%s stands twice", c.ID)
		}
		seen[c.ID] = true
		for what, text := range map[string]string{"title": c.Title, "looks": c.Looks, "why": c.Why, "remedy": c.Remedy} {
			if len(text) < 10 {
				t.Errorf("%s: %s is %q", c.ID, what, text)
			}
		}
		if area, rest, ok := strings.Cut(c.ID, "/"); !ok || area == "" || !regexp.MustCompile(`^[a-z][a-z-]+$`).MatchString(rest) {
			t.Errorf("%q is not an id", c.ID)
		}
		if !slices.Contains([]offsetmap.Severity{offsetmap.Block, offsetmap.Warn, offsetmap.Info}, c.Severity) ||
			!slices.Contains([]offsetmap.Acceptable{offsetmap.Never, offsetmap.Exact, offsetmap.ByScope}, c.Acceptable) {
			t.Errorf("%s: severity %q, acceptable %q", c.ID, c.Severity, c.Acceptable)
		}
		if c.Severity != offsetmap.Block && c.Acceptable != offsetmap.Never {
			t.Errorf("%s never blocks, and is acceptable by %q", c.ID, c.Acceptable)
		}
		explained, ok := preflight.Explain(c.ID)
		if !ok || explained.Title != c.Title {
			t.Errorf("Explain(%s) is %+v, %t", c.ID, explained, ok)
		}
	}
	if _, ok := preflight.Explain("source/none"); ok {
		t.Error("source/none is explained")
	}
	for id := range notReportedByJudge {
		if !seen[id] {
			t.Errorf("%s is not in the catalogue", id)
		}
	}
}

func TestEveryWarningOfFlinkstateIsExplained(t *testing.T) {
	var raw string // snapshot warnings are declared next to their type
	for _, source := range sourceTexts(t, "../flinkstate") {
		if strings.Contains(source, "type WarningCode ") {
			raw = source
		}
	}
	codes := regexp.MustCompile(`WarningCode = "([a-z-]+)"`).FindAllStringSubmatch(raw, -1)
	if len(codes) < 11 {
		t.Fatalf("only %d codes were found", len(codes))
	}
	for _, m := range codes {
		code := flinkstate.WarningCode(m[1])
		check, ok := preflight.Explain("flink/" + string(code))
		if !ok {
			t.Errorf("%s is not in the catalogue", code)
		}
		if blocks := check.Severity == offsetmap.Block; blocks != code.Unfit() {
			t.Errorf("%s: blocks %t, unfit %t", code, blocks, code.Unfit())
		}
	}
}

// byScope lists the checks that can be waived for a topic, or with "*" for all topics, each
// with the reason why such a waiver cannot lose or alter records. A new check must be listed
// here, or be waived one finding at a time.
var byScope = map[string]string{
	"source/offset-above-stable": "the job read uncommitted, and what it read it has copied",
	"source/unread-earliest":     "the log start becomes C, below which the job has read nothing",
	"source/position-missing":    "the log start becomes C, below which the job has read nothing",
	"target/ends-moved":          "other writers' records are told from copied ones by the proof",
	"earlier/target-moved":       "whoever writes there writes beside the copy: records come twice perhaps, and none is lost",
	"continue/predecessor-moved": "only for positions that are gone; the connector goes on from its own: records come twice perhaps, and none is lost",
	"rollback/unplanned":         "the topic stays as it is, and is brought back by its own plan",
	"config/acl-sync":            "rights change who may read, not what is there",
	"config/topics-unplanned":    "a topic more is copied, from its first record on: repeated perhaps, never lost",
	"target/partition-count":     "a record goes to the partition of its number, and where there is none the copying stops",
	"target/topic-missing":       "the topic is created before the first record",
	"connector/trial":            "a connector that cannot log in copies nothing, and continues at its offsets once it can",
	"boundary/drain":             "it only skips a wait, and every record is still copied",
	"boundary/key-order":         "every record is copied as it is, into a partition of the same topic",
}

func TestWhatCanLoseRecordsIsNotAcceptedByAWildcard(t *testing.T) {
	for _, check := range preflight.Checks() {
		switch _, listed := byScope[check.ID]; {
		case check.Acceptable == offsetmap.ByScope && !listed:
			t.Errorf("%s is accepted by a wildcard: why can it lose no record, and alter none?", check.ID)
		case check.Acceptable != offsetmap.ByScope && listed:
			t.Errorf("%s is not accepted by a wildcard (any more)", check.ID)
		}
	}
}

// Otherwise a requester could bypass a platform's check whenever that check's database is
// down.
func TestACustomCheckThatCouldNotRunIsWaivedOnlyIfItAllowsThat(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		acceptable offsetmap.Acceptable
		scope      string
		want       offsetmap.Severity
	}{
		{"", "orders", offsetmap.Block},
		{offsetmap.Never, "orders", offsetmap.Block},
		{"Exact", "orders", offsetmap.Block},
		{offsetmap.Exact, "orders", offsetmap.Warn},
		{offsetmap.ByScope, "orders", offsetmap.Warn},
		{offsetmap.ByScope, "*", offsetmap.Block},
	} {
		gate := preflight.Check{ID: "platform/owner", Severity: offsetmap.Block, Acceptable: c.acceptable, Judge: func(_ *preflight.Case, r *preflight.Reporter) {
			r.Unmade("orders", errors.New("db down"))
		}}
		q := preflight.Question{Acceptances: []offsetmap.Acceptance{{Check: gate.ID, Scope: c.scope, By: "li", Reason: "mine"}}}
		var got offsetmap.Severity
		for _, f := range preflight.Judge(preflight.Facts{}, q, gate).Findings {
			if f.Check == gate.ID {
				got = f.Severity
			}
		}
		if got != c.want {
			t.Errorf("acceptable %q, accepted for %q: %q, want %q", c.acceptable, c.scope, got, c.want)
		}
	}
}

func TestTheRemedyOfAnOwnCheckIsInTheError(t *testing.T) {
	t.Parallel()
	gate := preflight.Check{ID: "platform/owner", Severity: offsetmap.Block, Remedy: "Ask the owner.", Judge: func(_ *preflight.Case, r *preflight.Reporter) {
		r.Block("orders", "not yours")
	}}
	err := preflight.Judge(preflight.Facts{}, preflight.Question{}, gate).Err()
	if err == nil || !strings.Contains(err.Error(), "platform/owner orders: not yours\n    -> Ask the owner.") {
		t.Error(err)
	}
}

// results returns the results by check id.
func results(r preflight.Report) map[string]preflight.Result {
	all := map[string]preflight.Result{}
	for _, result := range r.Results {
		all[result.Check] = result
	}
	return all
}

func TestASoundMigrationHasAResultForEachCheck(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	r := l.whole()
	all, steps := results(r), later(t)
	for _, check := range preflight.Checks() {
		got, made := all[check.ID]
		switch {
		case steps[check.ID] && made:
			t.Errorf("%s has a result, which only a later step can have", check.ID)
		case steps[check.ID], strings.HasPrefix(notReportedByJudge[check.ID], "Lint alone"):
		case check.ID == preflight.CheckNotACopy: // only a running job is assessed
		case check.ID == "connector/capacity", check.ID == "connector/trial", check.ID == "boundary/drain": // package migration reports them
		case !made:
			t.Errorf("%s has no result", check.ID)
		case got.State == preflight.NotMade:
			t.Errorf("%s was not made", check.ID)
		case got.State == preflight.Found && got.Severity == offsetmap.Block:
			t.Errorf("%s blocks", check.ID)
		}
	}
	if !slices.IsSortedFunc(r.Results, func(a, b preflight.Result) int { return strings.Compare(a.Check, b.Check) }) {
		t.Error("the results are not sorted")
	}
	if len(all) != len(r.Results) {
		t.Errorf("%d results of %d checks", len(r.Results), len(all))
	}
}

func TestAResultSaysHowItsCheckEnded(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.checks = []preflight.Check{
		{ID: "own/passed", Judge: func(_ *preflight.Case, r *preflight.Reporter) {
			r.Saw("", "3 of %d", 7)
			r.Saw("orders-0", "there")
			r.Saw("", "3 of 7")
		}},
		{ID: "own/found", Judge: func(_ *preflight.Case, r *preflight.Reporter) {
			r.Info("", "a")
			r.Warn("", "b")
		}},
		{ID: "own/unmade", Judge: func(_ *preflight.Case, r *preflight.Reporter) {
			r.Unmade("", errors.New("denied"))
			r.Warn("", "b")
		}},
		{ID: "own/idle", Judge: func(_ *preflight.Case, r *preflight.Reporter) { r.NotAsked() }},
		{ID: "own/many", Judge: func(_ *preflight.Case, r *preflight.Reporter) {
			for i := range 200 { // each twice
				r.Saw("", "%d", i%100)
			}
		}},
	}
	all := results(l.whole())
	for id, want := range map[string]preflight.Result{
		"own/passed": {State: preflight.Passed, Saw: []string{"3 of 7", "orders-0: there"}},
		"own/found":  {State: preflight.Found, Severity: offsetmap.Warn, Findings: 2, Saw: []string{}},
		"own/unmade": {State: preflight.NotMade, Severity: offsetmap.Block, Findings: 2, Saw: []string{}},
		"own/idle":   {State: preflight.NotAsked, Saw: []string{}},
	} {
		got := all[id]
		if got.State != want.State || got.Severity != want.Severity || got.Findings != want.Findings || !slices.Equal(got.Saw, want.Saw) || got.Saw == nil {
			t.Errorf("%s: got %+v, want %+v", id, got, want)
		}
	}
	if saw := all["own/many"].Saw; len(saw) != 21 || saw[20] != "and 80 more" {
		t.Errorf("saw %q", saw)
	}
}

func TestConfigChecksAreSkippedWithoutAConnector(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Connector = "nobody"
	if got := results(l.whole())["config/isolation"]; got.State != preflight.NotAsked {
		t.Errorf("got %+v", got)
	}
}

func TestSourceRulesAreSkippedWithoutTheSource(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	harness.CloseBrokers(t, l.source)
	all := results(l.whole())
	if got := all["source/offset-expired"]; got.State != preflight.NotAsked {
		t.Errorf("got %+v", got)
	}
	if got := all["attest/copy-only"]; got.State != preflight.Passed {
		t.Errorf("got %+v", got)
	}
}
