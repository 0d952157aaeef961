package preflight_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// reportedIDs extracts the ids from a package's source files, so that the tests notice a new
// id.
func reportedIDs(t *testing.T, dir string) map[string]bool {
	t.Helper()
	return idsIn(t, sourceFiles(t, dir))
}

// goFiles returns the Go files in and below a directory.
func goFiles(t *testing.T, dir string) []string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata":
			return fs.SkipDir
		case filepath.Ext(path) == ".go":
			files = append(files, path)
		}
		return nil
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("files %v of %s, error %v", files, dir, err)
	}
	return files
}

func isTestFile(path string) bool { return strings.HasSuffix(path, "_test.go") }

// sourceFiles returns the Go files in and below a directory, without the tests.
func sourceFiles(t *testing.T, dir string) []string {
	t.Helper()
	return slices.DeleteFunc(goFiles(t, dir), isTestFile)
}

// sourceTexts returns the contents of sourceFiles, by path.
func sourceTexts(t *testing.T, dir string) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, file := range sourceFiles(t, dir) {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		texts[file] = string(raw)
	}
	return texts
}

func idsIn(t *testing.T, files []string) map[string]bool {
	t.Helper()
	ids, named := map[string]bool{}, constants(t)
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			if n, ok := n.(*ast.SelectorExpr); ok && fmt.Sprint(n.X) == "checkid" {
				ids[named[n.Sel.Name]] = true
			}
			return true
		})
	}
	return ids
}

func text(e ast.Expr) string {
	lit, ok := e.(*ast.BasicLit)
	if !ok || lit.Kind != token.STRING {
		return ""
	}
	s, _ := strconv.Unquote(lit.Value)
	return s
}

// constants returns the ids of package checkid by the names of their constants.
func constants(t *testing.T) map[string]string {
	t.Helper()
	raw, err := os.ReadFile("../internal/checks/checkid/checkid.go")
	if err != nil {
		t.Fatal(err)
	}
	ids := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^\t(\w+) += "(.*)"`).FindAllStringSubmatch(string(raw), -1) {
		ids[m[1]] = m[2]
	}
	return ids
}

// later returns the ids that only the steps after planning report, and Judge
// never.
func later(t *testing.T) map[string]bool {
	t.Helper()
	rules := reportedIDs(t, "../offsetmap")
	delete(rules, offsetmap.CheckPlanLifetime) // named there for an error, and reported by package migration
	delete(rules, "journal/started")           // named there for the next step
	delete(rules, "widen/other-setting")       // the same
	for _, id := range []string{"continue/offset-expired", "earlier/offset-expired", "restore/rewind", "restore/skip"} {
		delete(rules, id) // named there because its scope has a count
	}
	out := map[string]bool{}
	for _, c := range preflight.Checks() {
		isOfPlanning := slices.Contains([]string{"plan/check-invalid", "boundary/drain", "connector/capacity", "connector/trial", preflight.CheckNotACopy}, c.ID)
		if c.Judge == nil && (!rules[c.ID] || strings.HasPrefix(c.ID, "rollback/")) && !isOfPlanning {
			out[c.ID] = true
		}
	}
	return out
}

// productFiles returns the module's Go files, without tests, their support, and package checkid.
func productFiles(t *testing.T) []string {
	t.Helper()
	other := regexp.MustCompile(`^\.\./(internal/(testing|checks/checkid)|examples)/|test/[^/]*$`)
	return slices.DeleteFunc(sourceFiles(t, ".."), other.MatchString)
}

func TestEveryCheckHasAConstantAnEntryAndAJudge(t *testing.T) {
	t.Parallel()
	nameOf := map[string]string{}
	for name, id := range constants(t) {
		nameOf[id] = name
		if !strings.EqualFold(name, strings.NewReplacer("/", "", "-", "").Replace(id)) {
			t.Errorf("checkid.%s: name the constant after its id %s", name, id)
		}
		if _, ok := preflight.Explain(id); !ok {
			t.Errorf("%s has no entry: add one to internal/checks/catalog/%s.txt", id, path.Dir(id))
		}
	}
	// The steps after planning and the rules of offsetmap report their findings without a judge.
	reporters := slices.DeleteFunc(productFiles(t), func(file string) bool { return strings.HasPrefix(file, "../preflight/") })
	reported := idsIn(t, append(reporters, "recheck.go"))
	reported["plan/check-invalid"] = true
	reported[preflight.CheckNotACopy] = true // it is reported under that released name
	for _, c := range preflight.Checks() {
		switch {
		case nameOf[c.ID] == "":
			t.Errorf("%s has no constant: add one to internal/checks/checkid/checkid.go", c.ID)
		case c.Judge == nil && !reported[c.ID]:
			t.Errorf("nothing reports %s: add checkid.%s and its function to the table in preflight/check_%s*.go, "+
				"and a new table to builtIn in preflight/catalog.go", c.ID, nameOf[c.ID], path.Dir(c.ID))
		}
	}
}

func TestEveryCheckIsInOneTableOfTheFileThatItsIDNames(t *testing.T) {
	t.Parallel()
	ids, fileOf := constants(t), map[string]string{}
	for file, source := range sourceTexts(t, ".") {
		if !strings.HasPrefix(filepath.Base(file), "check_") {
			continue
		}
		for _, m := range regexp.MustCompile(`(?m)^\tcheckid\.(\w+): `).FindAllStringSubmatch(source, -1) {
			id := ids[m[1]]
			if other, twice := fileOf[id]; twice {
				t.Errorf("%s is in a table of %s and in one of %s", id, other, file)
			}
			fileOf[id] = file
		}
	}
	for _, c := range preflight.Checks() {
		want := "check_" + path.Dir(c.ID)
		if c.Judge != nil && !strings.HasPrefix(filepath.Base(fileOf[c.ID]), want) {
			t.Errorf("%s is in a table of %q: move it to %s*.go", c.ID, fileOf[c.ID], want)
		}
	}
}

func TestEveryCheckIsNamedByItsConstant(t *testing.T) {
	t.Parallel()
	var areas []string
	for _, area := range areasOfChecks {
		areas = append(areas, area.name)
	}
	literal := regexp.MustCompile(`(?m)^[^/\n]*("(` + strings.Join(areas, "|") + `)/[a-z]+(-[a-z]+)*")`)
	for _, file := range productFiles(t) {
		if file == "../migration/halts.go" { // it reports no check, and its own test compares its ids with the catalog
			continue
		}
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range literal.FindAllSubmatch(raw, -1) {
			t.Errorf("%s: use a constant of internal/checks/checkid in place of %s", file, m[1])
		}
	}
}

func TestTheRemedyOfALaterStepSaysHowToWaive(t *testing.T) {
	t.Parallel()
	ids := later(t)
	for _, c := range preflight.Checks() {
		if !ids[c.ID] {
			continue
		}
		if c.ID == offsetmap.CheckPlanLifetime {
			continue // it gives the plan's expiry, and blocks nothing
		}
		if c.Severity != offsetmap.Block {
			t.Errorf("%s: severity %q", c.ID, c.Severity)
		}
		scope := "for <PARTITION>:<COUNT>"
		switch c.ID {
		case "rollback/another-form":
			scope = "for <SCOPE>, the form that the finding names"
		case "rollback/not-fenced", "rollback/overtaken", "rollback/proof-failed", "rollback/start-unrecorded", "rollback/unverified":
			scope = "for <CONNECTOR>"
		case "earlier/offsets-changed", "rollback/lost-before-cutover", "rollback/topic-deleted":
			scope = "for <TOPIC>"
		case "earlier/journal-missing", "rollback/operator", "connector/no-files", "connector/records-lost", "connector/topic-removed":
			scope = "for <SCOPE>"
		case "widen/other-setting":
			scope = "for <SCOPE>, the setting that the finding names"
		case "rollback/partition-kept", "continue/other-log", "continue/target-moved", "earlier/other-log":
			scope = "for <PARTITION>"
		}
		for _, part := range map[offsetmap.Acceptable][]string{
			offsetmap.Exact:   {"with a waiver of " + c.ID, scope, "check, scope, by, reason"},
			offsetmap.ByScope: {"with a waiver of " + c.ID, "for <PARTITION>, <TOPIC> or *", "check, scope, by, reason"},
		}[c.Acceptable] {
			if !strings.Contains(c.Remedy, part) {
				t.Errorf("%s can be waived, and its remedy does not say %q: %s", c.ID, part, c.Remedy)
			}
		}
	}
}

func TestAcceptancesOfLaterStepsAreUsed(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	for scope, used := range map[string]bool{"*": true, "orders": true, "payments-0": true, "orders-7": false, "refunds": false, "": false} {
		l.question.Acceptances = []offsetmap.Acceptance{{Check: "target/ends-moved", Scope: scope, By: "ann", Reason: "audit writes there too"}}
		r := l.judge()
		if unused := len(found(r, "plan/acceptance-unused")) > 0; unused == used {
			t.Errorf("scope %q: %v", scope, r.Findings)
		}
		if r.Err() != nil || len(found(r, "target/ends-moved")) > 0 {
			t.Errorf("scope %q: %v", scope, r.Findings)
		}
	}
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "target/ends-moved", Scope: "*", By: "ann"}}
	l.want(l.judge(), "block plan/acceptance-incomplete *")
	// Rollback findings are waived during the rollback, not in the plan.
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "rollback/unplanned", Scope: "*", By: "ann", Reason: "copied elsewhere"}}
	l.want(l.judge(), "warn plan/acceptance-unused *")
}

// testedBy names two tests, each as DIRECTORY.NAME: one in which an id is reported, and one in
// which its check passes.
type testedBy struct{ fires, passes string }

// reportedElsewhere lists the ids that Judge does not report: those of the steps after planning, those
// of the linter only, and those of rules that no facts can trigger.
var reportedElsewhere = map[string]testedBy{
	"config/checkpoints":            {"preflight.TestLintKeepsTheOffsetSyncsOfAFlowThatSyncsGroups", "preflight.TestLintKeepsTheOffsetSyncsOfAFlowThatSyncsGroups"},
	"config/checkpoints-differ":     {"preflight.TestLintComparesTheSourceAndCheckpointConnectors", "preflight.TestLintComparesTheSourceAndCheckpointConnectors"},
	"config/heartbeats-replication": {"preflight.TestLintOneByOne", "preflight.TestLintOneByOne"},
	"config/identity-loop":          {"preflight.TestLintSaysThatALoopCannotBeSeen", "preflight.TestLintSaysThatALoopCannotBeSeen"},
	"config/refused":                {"preflight.TestLintReportsWhatTheWorkerRefuses", "preflight.TestLintReportsWhatTheWorkerRefuses"},
	"driver/clusters":               {"preflight.TestLintDriver", "preflight.TestLintDriver"},
	"driver/default-on":             {"preflight.TestLintDriver", "preflight.TestLintDriver"},
	"driver/flow":                   {"preflight.TestLintDriver", "preflight.TestLintDriver"},
	"driver/loop":                   {"preflight.TestLintDriver", "preflight.TestLintDriver"},
	"driver/no-rest":                {"preflight.TestLintDriver", "preflight.TestLintDriver"},
	"driver/unknown-key":            {"preflight.TestLintDriver", "preflight.TestLintDriver"},

	"connector/config":         {beforeStart, beforeStart},
	"connector/no-files":       {"workspace.TestSet_ReportsAConnectorWithoutExactlyOneMigration", "workspace.TestSet_ReportsAConnectorWithoutExactlyOneMigration"},
	"connector/records-lost":   {"workspace.TestRepair_NeedsAWaiverForRecordsThatHaveExpired", "workspace.TestRepair_CopiesALostRecordAgain"},
	"connector/topic-removed":  {"workspace.TestUpdate_RemovesATopicAndRevertsThat", "workspace.TestStatus_JudgesEachTopicAlone"},
	"connector/unsafe-update":  {"workspace.TestUpdate_RefusesWhatLosesOrMisplacesRecords", "workspace.TestUpdate_ChangesSettingsAndAddsATopic"},
	"journal/handed-back":      {journalTest, journalTest},
	"journal/other-plan":       {journalTest, journalTest},
	"journal/rolled-back":      {journalTest, journalTest},
	"journal/restored":         {journalTest, journalTest},
	"earlier/not-started":      {laterWaveTest, laterWaveTest},
	"earlier/gone-back":        {laterWaveTest, laterWaveTest},
	"earlier/journal-missing":  {laterWaveTest, laterWaveTest},
	"earlier/other-log":        {laterWaveTest, laterWaveTest},
	"earlier/offset-expired":   {laterWaveTest, laterWaveTest},
	"earlier/offsets-changed":  {laterWaveTest, laterWaveTest},
	"earlier/target-moved":     {laterWaveTest, laterWaveTest},
	"offsets/earlier-raised":   {laterWaveTest, laterWaveTest},
	"widen/not-started":        {beforeStart, beforeStart},
	"widen/other-setting":      {"migration.TestAWaveThatWouldChangeOthersStopsNothing", "migration.TestTwoWavesUnderOneConnector"},
	"continue/not-started":     {beforeStart, beforeStart},
	"continue/offset-expired":  {waveTest, waveTest},
	"continue/offsets-changed": {waveTest, waveTest},
	"continue/other-log":       {waveTest, waveTest},
	"continue/target-moved":    {waveTest, waveTest},
	"restore/other-log":        {journalTest, journalTest},
	"restore/skip":             {journalTest, journalTest},
	"restore/rewind":           {journalTest, journalTest},
	"journal/started":          {beforeStart, beforeStart},
	"journal/unreadable":       {beforeStart, beforeStart},
	"offsets/changed":          {beforeStart, beforeStart},
	"offsets/not-applied":      {beforeStart, beforeStart},
	"plan/duplicate-partition": {twoSamplesTest, twoSamplesTest},
	"plan/topic-ambiguous":     {twoSamplesTest, twoSamplesTest},
	"plan/expired":             {beforeStart, beforeStart},
	"plan/lifetime":            {"migration.TestAPlanExpiresBeforeRetentionDeletesItsRecords", "migration.TestAPlanExpiresAfterADayWithLongRetention"},
	"source/cluster":           {beforeStart, beforeStart},
	"start/overtaken":          {rollbackTest, rollbackTest},
	"source/log-truncated":     {beforeStart, beforeStart},
	"source/partition-added":   {beforeStart, beforeStart},
	"source/topic-recreated":   {beforeStart, beforeStart},
	"target/cluster":           {beforeStart, beforeStart},
	"target/ends-moved":        {beforeStart, beforeStart},

	"continue/predecessor-moved": {predecessorMovedTest, predecessorMovedTest},
	"connector/capacity":         {"workspace.TestDryRunsGiveTheRateTheHeapAndTheTuning", "workspace.TestRehearseRunsTheStepsOfTheCutoverThatFollows"},
	"boundary/drain":             {"migration.TestCutover_HaltsAtTheLimitOfTheDrain", "migration.TestCutover_HaltsAtTheLimitOfTheDrain"},
	"connector/trial":            {"migration.TestCutover_TriesTheConnectorBeforeTheStop", "migration.TestCutover_TriesTheConnectorBeforeTheStop"},
	"flink/not-a-copy":           {"migration.TestCutoverRefusesAJobThatFilters", "migration.TestCutoverHaltsUntilThePlanIsApproved"},

	"rollback/another-form":           {"migration.TestRollbackOffsetsAreCommittedToOnlyOneGroup", "migration.TestRollbackOffsetsAreCommittedToOnlyOneGroup"},
	"rollback/savepoint-expired":      {"migration.TestFailbackToTheOldSavepoint", "migration.TestFailbackToTheOldSavepoint"},
	"rollback/partition-kept":         {"migration.TestPartitionsInOnlyTheSavepointOrTheRollbackOffsetsAreReported", "migration.TestPartitionsInOnlyTheSavepointOrTheRollbackOffsetsAreReported"},
	"rollback/savepoint-changed":      {"migration.TestASavepointThatIsUnfitForRollbackIsNotWritten", "migration.TestASavepointThatIsUnfitForRollbackIsNotWritten"},
	"rollback/boundary-changed":       {"migration.TestASavepointThatIsUnfitForRollbackIsNotWritten", "migration.TestASavepointThatIsUnfitForRollbackIsNotWritten"},
	"rollback/flink-end":              {"migration.TestCommitBoundaryRequiresANewAttestationThatFlinkStopped", committed},
	"rollback/group-active":           {contradicted, committed},
	"rollback/group-ahead":            {contradicted, committed},
	"rollback/group-expiring":         {contradicted, committed},
	"rollback/group-moved":            {contradicted, committed},
	"rollback/group-unknown":          {contradicted, committed},
	"rollback/not-done":               {rollbackTest, rollbackTest},
	"rollback/operator":               {"migration.TestRollbackRefusesWhileStrimziMayResumeTheConnector", committed},
	"rollback/lost-before-cutover":    {"internal/testing/life.TestRollback_NeedsAWaiverOfWhatTheOldSavepointDoesNotCopyAgain", rollbackTest},
	"rollback/not-fenced":             {"workspace.TestRollback_NeedsAWaiverIfItCannotFence", "workspace.TestRollback_FencesTheTaskOfAFrozenWorker"},
	"rollback/not-settled":            {"migration.TestACommitBetweenTwoSamplesIsDetected", committed},
	"rollback/nothing-started":        {rollbackTest, rollbackTest},
	"rollback/offset-absent":          {rollbackTest, rollbackTest},
	"rollback/offset-below-plan":      {rollbackTest, rollbackTest},
	"rollback/offset-beyond-end":      {rollbackTest, rollbackTest},
	"rollback/offset-expired":         {rollbackTest, rollbackTest},
	"rollback/offset-without-records": {rollbackTest, rollbackTest},
	"rollback/overtaken":              {rollbackTest, rollbackTest},
	"rollback/topic-deleted":          {"workspace.TestRollback_LeavesOutADeletedTopicWithAWaiver", rollbackTest},
	"rollback/unverified":             {"workspace.TestRollback_NeedsAWaiverIfItCannotCompare", rollbackTest},
	"rollback/proof-failed":           {rollbackTest, rollbackTest},
	"rollback/start-unrecorded":       {rollbackTest, rollbackTest},
	"rollback/target-unknown":         {rollbackTest, rollbackTest},
	"rollback/unplanned":              {rollbackTest, rollbackTest},
}

const (
	beforeStart          = "migration.TestEveryCheckBeforeTheStartFiresAndPasses"
	journalTest          = "migration.TestEveryCheckOfTheJournalFiresAndPasses"
	rollbackTest         = "migration.TestEveryCheckOfTheRollbackFiresAndPasses"
	waveTest             = "migration.TestEveryCheckOfAWaveThatResumesFiresAndPasses"
	laterWaveTest        = "migration.TestEveryCheckOfALaterWaveFiresAndPasses"
	predecessorMovedTest = "migration.TestAWaveDoesNotResumeIfThePreviousReplicatorMoved"
	contradicted         = "migration.TestTheGroupContradictsThatFlinkHasEnded"
	twoSamplesTest       = "preflight.TestTwoSamplesOfTheBrokersAreNotMixed"
	committed            = "migration.TestRollbackOffsetsAreCommittedToTheOldGroup"
)

// untriggerable lists the ids that no caller or broker can trigger, with the tests that cover what
// they guard against.
var untriggerable = map[string]string{
	"engine/goal": "internal/steps/engine.TestUnknownGoal", // the steps pass their own goals
}

func TestEveryIDOfTheStepsHasATestThatFiresAndOneThatPasses(t *testing.T) {
	t.Parallel()
	ids := later(t)
	for id := range notReportedByJudge {
		ids[id] = true
	}
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		by, listed := reportedElsewhere[id]
		guard, guarded := untriggerable[id]
		switch {
		case guarded:
			if says, found := testNames(t, guard, id); !found || !says {
				t.Errorf("%s: %s is there: %t, and names it: %t", id, guard, found, says)
			}
		case !listed:
			t.Errorf("%s: no test is named that makes it fire, and one that makes it pass", id)
		default:
			if says, found := testNames(t, by.fires, id); !found || !says {
				t.Errorf("%s: %s is there: %t, and names it: %t", id, by.fires, found, says)
			}
			if _, found := testNames(t, by.passes, id); !found {
				t.Errorf("%s: there is no %s", id, by.passes)
			}
			// A linter needs no brokers: its input is the given text.
			for _, name := range []string{by.fires, by.passes} {
				if strings.HasPrefix(name, "preflight.TestLint") {
					continue
				}
				if !hasSource(t, name) {
					t.Errorf("%s: %s reaches neither brokers nor a worker: what it judges is made by hand", id, name)
				}
			}
		}
	}
	for id := range reportedElsewhere {
		if !ids[id] {
			t.Errorf("%s is Judge's, or in no catalogue", id)
		}
	}
}

// sources are the test's sources of facts: in-memory or real brokers and workers.
var sources = []string{"settest", "workspacetest", "kfake", "connecttest", "lab", "flinklab"}

// hasSource reports whether a test starts one of sources, either directly or through other
// functions of the neighboring tests.
func hasSource(t *testing.T, of string) bool {
	t.Helper()
	dot := strings.LastIndex(of, ".")
	declared := functionsOf(t, of[:dot])
	seen := map[string]bool{}
	var reaches func(name string) bool
	reaches = func(name string) bool {
		if seen[name] {
			return false
		}
		seen[name] = true
		found := false
		for _, body := range declared[name] {
			ast.Inspect(body, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.SelectorExpr:
					x, isName := n.X.(*ast.Ident)
					found = found || isName && slices.Contains(sources, x.Name) && ast.IsExported(n.Sel.Name) || reaches(n.Sel.Name)
				case *ast.Ident:
					found = found || reaches(n.Name)
				}
				return !found
			})
		}
		return found
	}
	return reaches(of[dot+1:])
}

// functionsOf returns the bodies of the test files' functions and methods in and below a
// directory, by name.
func functionsOf(t *testing.T, dir string) map[string][]*ast.BlockStmt {
	t.Helper()
	declaredIn.Lock()
	defer declaredIn.Unlock()
	if declaredIn.by[dir] == nil {
		bodies := map[string][]*ast.BlockStmt{}
		for _, file := range goFiles(t, filepath.Join("..", dir)) {
			if !isTestFile(file) {
				continue
			}
			parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range parsed.Decls {
				if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
					bodies[f.Name.Name] = append(bodies[f.Name.Name], f.Body)
				}
			}
		}
		declaredIn.by[dir] = bodies
	}
	return declaredIn.by[dir]
}

var declaredIn = struct {
	sync.Mutex
	by map[string]map[string][]*ast.BlockStmt
}{by: map[string]map[string][]*ast.BlockStmt{}}

func TestATestOfStructsMadeByHandHasNoSource(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{
		"offsetmap.TestReverse": false, "internal/steps/engine.TestUnknownGoal": false, "preflight.TestATestOfStructsMadeByHandHasNoSource": false,
		beforeStart: true, "preflight.TestEveryCheckFiresAndPasses": true,
	} {
		if got := hasSource(t, name); got != want {
			t.Errorf("%s has a source: %t, want %t", name, got, want)
		}
	}
}

// testNames reports whether the test exists, and whether it mentions an id: on its own, with a
// scope, or through the constant in package offsetmap.
func testNames(t *testing.T, of, id string) (names, found bool) {
	t.Helper()
	for _, body := range testBodies(t, of) {
		found = true
		ast.Inspect(body, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.BasicLit:
				s := text(n)
				names = names || s == id || strings.Contains(" "+s+" ", " "+id+" ")
			case *ast.SelectorExpr:
				names = names || n.Sel.Name == "CheckPlanLifetime" && id == "plan/lifetime"
			}
			return true
		})
	}
	return names, found
}

// testBodies returns the body of the test DIRECTORY.NAME, or nothing if there is no such test.
func testBodies(t *testing.T, of string) []*ast.BlockStmt {
	t.Helper()
	dot := strings.LastIndex(of, ".")
	return functionsOf(t, of[:dot])[of[dot+1:]]
}

// checksPage is written by go test ./preflight -run TestTheChecksPage -update.
const checksPage = "../docs/checks.md"

// areasOfChecks lists the prefixes of check ids with their subjects, in the order in which
// they apply during a migration.
var areasOfChecks = []struct{ name, about string }{
	{"source", "The source cluster, its topics, and the Flink job's offsets in them"},
	{"target", "The target cluster and its topics"},
	{"worker", "The Connect workers"},
	{"connector", "The connector, and other connectors on the same workers"},
	{"config", "The connector's config"},
	{"driver", "The properties file of connect-mirror-maker.sh (dedicated mode)"},
	{"offsets", "The connector's stored offsets"},
	{"earlier", "The plans of the connector's earlier waves"},
	{"flink", "The Flink job: its state, and what Flink's REST API reports about it"},
	{"predecessor", "The previous replicator, if it was not Flink"},
	{"boundary", "The records just before and after C"},
	{"consumers", "What the consumers of the target will see"},
	{"attest", "Your attestations about the Flink job"},
	{"confirm", "The points that must be confirmed before a migration"},
	{"plan", "The plan and its waivers"},
	{"journal", "The operations that the journal has recorded"},
	{"start", "The checks that run after the connector resumes"},
	{"rollback", "Rolling back to Flink"},
	{"widen", "Adding another wave of topics to the connector"},
	{"continue", "Resuming a stopped wave"},
	{"restore", "Restoring a backup of the connector's offsets"},
	{"engine", "The order of operations"},
}

func TestTheChecksPage(t *testing.T) {
	t.Parallel()
	want := pageOfChecks(t)
	if *update {
		if err := os.WriteFile(checksPage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(checksPage)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("%s is out of date: run go test ./preflight -run TestTheChecksPage -update (-checks +page)\n%s", checksPage, diff)
	}
}

func pageOfChecks(t *testing.T) string {
	t.Helper()
	byArea := map[string][]preflight.Check{}
	var b strings.Builder
	all := preflight.Checks()
	for _, c := range all {
		area, _, _ := strings.Cut(c.ID, "/")
		byArea[area] = append(byArea[area], c)
	}
	fmt.Fprintf(&b, `# Checks

This page lists the %d checks that preflight, planning and the later steps can report. `+"`flinkmm2 explain ID`"+` shows what a check examines and why it matters. C is the offset of the next record that the Flink job would have read from a partition.

The severity is the highest that a check reports. `+"`block`"+` stops the migration. `+"`warn`"+` lets it continue and is recorded in the plan. `+"`info`"+` needs no action. A check that could not run blocks. Most such findings can be waived by their full scope, regardless of the table.

To waive a blocking finding, add a waiver under `+"`accept`"+` in the migration file. The waiver column says how. With `+"`exact`"+`, give the full scope, including any count. A waiver of a count of records covers any smaller count. With `+"`scope`"+`, give the scope, its topic, or `+"`*`"+`. With `+"`never`"+`, the finding cannot be waived.

Preflight, plan and report replace the placeholders between < and > with values from the finding and the migration. Replace any remaining placeholder before you run a command.
`, len(all))
	for _, area := range areasOfChecks {
		checks := byArea[area.name]
		if len(checks) == 0 {
			t.Errorf("area %q has no check: remove it from areasOfChecks", area.name)
		}
		delete(byArea, area.name)
		fmt.Fprintf(&b, "\n## %s\n\n%s.\n\n| check | severity | waiver | requires | fix |\n|---|---|---|---|---|\n", area.name, area.about)
		for _, c := range checks {
			waiver := string(c.Acceptable)
			if c.Severity != offsetmap.Block {
				waiver = "" // there is nothing to waive
			}
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s |\n", c.ID, c.Severity, waiver, cellOf(c.Title), cellOf(c.Remedy))
		}
	}
	for area := range byArea {
		t.Errorf("area %q has no place on the page: add it to areasOfChecks", area)
	}
	return b.String()
}

// cellOf escapes a text for a table cell, so that a placeholder such as <name> is not read as
// a tag. Between backticks nothing else is special.
func cellOf(s string) string {
	parts := strings.Split(s, "`")
	for i, part := range parts {
		if i%2 == 0 {
			part = strings.NewReplacer("<", `\<`, "*", `\*`, "\n", " ").Replace(part)
		}
		parts[i] = strings.ReplaceAll(part, "|", `\|`)
	}
	return strings.Join(parts, "`")
}

func TestEachAreaIsListedOnceOnThePage(t *testing.T) {
	t.Parallel()
	var names []string
	for _, a := range areasOfChecks {
		if slices.Contains(names, a.name) {
			t.Errorf("%s is there twice", a.name)
		}
		names = append(names, a.name)
	}
}
