package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// The continue command reads its waivers from the file, so no new plan is needed.
func TestAWaveWithAnUnknownJobResumesWithAWaiver(t *testing.T) {
	t.Parallel()
	typed := []string{"-f", "migration.yaml", "continue", "--digest", "sha256:1"}
	err := &migration.RefusedError{Act: "continue", Findings: []offsetmap.Finding{{Check: "flink/job-unknown", Severity: offsetmap.Block, Unmade: true}}}
	want := "runbook -f migration.yaml continue --digest sha256:1, when Flink reports the job again; if it never will, waive flink/job-unknown in the migration file"
	if got := (&app{file: "migration.yaml", typed: typed}).nextAfter("continue", err); got != want {
		t.Errorf("hint %q, want %q", got, want)
	}
}

// If a resume request may still reach the connector, the hint must not leave it in place.
func TestAConnectorThatAResumeMayReachIsDeletedBeforeFlinkRuns(t *testing.T) {
	t.Parallel()
	m := &config.Migration{}
	m.Connect.URLs, m.Connector.Name = []string{"http://worker:8083"}, "mm2"
	a, plan := &app{read: m}, &offsetmap.Plan{Body: offsetmap.Body{Connector: offsetmap.Connector{Name: "mm2"}}}
	if got := a.oneWriterText(plan, false); got != "leave connector mm2 STOPPED, or it and Flink would both write to the target" {
		t.Error(got)
	}
	if got := a.oneWriterText(plan, true); strings.Contains(got, "STOPPED") || !strings.HasSuffix(got, "    DELETE http://worker:8083/connectors/mm2") {
		t.Error(got)
	}
}

func TestRefusedCredentialsNameTheKeyOfTheFile(t *testing.T) {
	t.Parallel()
	for key, err := range map[string]error{"connect.urls": connectrest.ErrUnauthorized, "flink.rest": flinkrest.ErrUnauthorized} {
		if got := (&app{file: "migration.yaml"}).nextAfter("create", fmt.Errorf("step: %w", err)); !strings.Contains(got, key) {
			t.Errorf("hint %q, want %s", got, key)
		}
	}
}

func TestAnEndThatIsNotJournaledRunsTheSameCommand(t *testing.T) {
	t.Parallel()
	a := &app{file: "migration.yaml", typed: []string{"-f", "migration.yaml", "start", "--digest", "sha256:1"}}
	got := a.nextAfter("start", fmt.Errorf("%w: %w", migration.ErrNotJournaled, fs.ErrPermission))
	if !strings.HasPrefix(got, "runbook -f migration.yaml start --digest sha256:1, after you make the journal") || !strings.Contains(got, "leave it stopped") {
		t.Error(got)
	}
}

func shopMigration() *config.Migration {
	m := &config.Migration{Path: "shop migration.yaml"}
	m.Source.Bootstrap = []string{"source-1:9092", "source-2:9092"}
	m.Target.Bootstrap = []string{"target-1:9092"}
	m.Connect.URLs = []string{"http://li:hunter2@connect-1:8083", "http://connect-2:8083"}
	m.Connector.Name, m.Config, m.Topics = "shop", map[string]string{"source.cluster.alias": "old"}, []string{"orders"}
	return m
}

// The commands in an error can be pasted, like those in a table, and hold no password.
func TestAnErrorsCommandsHaveTheMigrationsNames(t *testing.T) {
	a := &app{read: shopMigration()}
	err := fmt.Errorf("plan: %w", preflight.Blocked([]offsetmap.Finding{
		{Check: "connector/state", Severity: offsetmap.Block, Detail: "it is RUNNING"},
		{Check: "source/retention", Severity: offsetmap.Block, Scope: "orders-0", Detail: "they go"},
		{Check: "source/hanging-transaction", Severity: offsetmap.Block, Scope: "orders-0:7", Detail: "Abort it: `kafka-transactions.sh --bootstrap-server <SOURCE> abort`"},
		{Check: "source/offset-expired", Severity: offsetmap.Block, Scope: "orders-0:1", Detail: "gone"},
		{Check: "source/offset-expired", Severity: offsetmap.Block, Scope: "orders-1:2", Detail: "gone"},
	}))
	got := a.message(err, a.allFindings)
	for _, want := range []string{
		"Otherwise send PUT http://connect-1:8083/connectors/shop/stop, and",
		"`kafka-configs.sh --bootstrap-server source-1:9092,source-2:9092 --alter --entity-type topics --entity-name orders --add-config retention.ms=<MS>`",
		"Abort it: `kafka-transactions.sh --bootstrap-server source-1:9092,source-2:9092 abort`",
		"waives <PARTITION>:<COUNT>.", // each has its own, and its scope beside it
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %s in\n%s", want, got)
		}
	}
	for _, not := range []string{"hunter2", "<SOURCE>", "<WORKER>"} {
		if strings.Contains(got, not) {
			t.Errorf("%s in\n%s", not, got)
		}
	}
	if got := new(app).fitted(err); !strings.Contains(got, "Otherwise send PUT <WORKER>/connectors/<CONNECTOR>/stop, and") {
		t.Errorf("without a migration: %s", got)
	}
}

func TestFittedGivesTheProgramsRemedyForEveryCheck(t *testing.T) {
	a := &app{}
	for _, c := range preflight.Checks() {
		f := offsetmap.Finding{Check: c.ID, Severity: offsetmap.Block, Detail: "found"}
		got := a.fitted(fmt.Errorf("plan: %w", preflight.Blocked([]offsetmap.Finding{f})))
		if want := "\n    -> " + preflight.RemedyFor(f, a.names()); !strings.HasSuffix(strings.ReplaceAll(got, "\n       ", " "), want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}

// A check may have a command for each of many topics.
func TestTheTableOfRemediesIsBounded(t *testing.T) {
	topics := map[string]string{}
	var findings []offsetmap.Finding
	for i := range 500 {
		topic := fmt.Sprintf("t%03d", i)
		topics[topic] = topic
		for p := range 5 {
			findings = append(findings, offsetmap.Finding{Check: "source/retention", Severity: offsetmap.Block, Scope: fmt.Sprintf("%s-%d", topic, p)})
		}
	}
	all := (&app{read: shopMigration(), topics: topics}).remedies(findings)
	if len(all) != 500 {
		t.Fatalf("%d remedies", len(all))
	}
	var b bytes.Buffer
	remediesTable(&b, all)
	lines := strings.Split(strings.TrimSpace(b.String()), "\n")
	var heads []string
	for _, l := range lines {
		heads = append(heads, strings.Join(strings.Split(l, "\t")[:min(2, strings.Count(l, "\t")+1)], " | "))
	}
	want := []string{
		"CHECK | ABOUT", "source/retention | t000-0, t000-1, t000-2 and 2 more", "source/retention | t001-0, t001-1, t001-2 and 2 more",
		"source/retention | t002-0, t002-1, t002-2 and 2 more", "and 497 more similar fixes for source/retention: -o json lists all",
	}
	if d := cmp.Diff(want, heads); d != "" {
		t.Error(d)
	}
}

// Findings that the table has shown are not repeated, but still decide the exit status and the
// hint.
func TestFindingsThatWereShownAreOnlyCounted(t *testing.T) {
	var findings []offsetmap.Finding
	for p := range 10_000 {
		findings = append(findings, offsetmap.Finding{Check: "source/offset-expired", Severity: offsetmap.Block, Scope: fmt.Sprintf("orders-%d:1", p), Detail: "gone"})
	}
	a := &app{file: "migration.yaml", read: shopMigration()}
	err := shownError{fmt.Errorf("preflight: %w", preflight.Blocked(findings))}
	var b bytes.Buffer
	a.read.State.Dir = t.TempDir()
	a.errs = &b
	a.report("preflight", err)
	kept, _ := filepath.Glob(filepath.Join(a.read.State.Dir, "error-*.txt"))
	if want := "runbook: preflight: blocked by 10000 findings\nfull list: " + strings.Join(kept, "") + "\nhint: runbook explain source/offset-expired\n"; b.String() != want {
		t.Errorf("%q", b.String()[:min(200, b.Len())])
	}
	if got := migration.ExitStatus(err); got != 3 {
		t.Errorf("status %d", got)
	}
}

// Operators read them; docs/library.md translates for programs.
func TestRemediesNameNoGoAPI(t *testing.T) {
	t.Parallel()
	goName := regexp.MustCompile(`\bWith[A-Z]\w+|\b[A-Z]\w+\.[A-Z][a-z]\w+`)
	for _, c := range preflight.Checks() {
		if name := goName.FindString(c.Remedy); name != "" {
			t.Errorf("%s: %s", c.ID, name)
		}
	}
}

func TestTenThousandBadPartitionsFitOnAScreen(t *testing.T) {
	t.Parallel()
	findings := []offsetmap.Finding{{Check: "target/other-writers", Severity: offsetmap.Block, Detail: "the odd one"}}
	proof := migration.Proof{Outcome: "failed", Causes: []string{"a transform drops records"}}
	var names []string
	for p := range int32(10_000) {
		tp := offsetmap.TopicPartition{Topic: "orders", Partition: p}
		names = append(names, tp.String())
		findings = append(findings, offsetmap.Finding{Check: "source/offset-expired", Severity: offsetmap.Block, Scope: tp.String() + ":1", Detail: "expired"})
		proof.Partitions = append(proof.Partitions, migration.PartitionProof{
			TopicPartition: tp, Outcome: "failed", Reason: fmt.Sprintf("%d missing", p), Examples: []migration.ProofExample{{Fault: "missing"}},
		})
	}
	for name, c := range map[string]struct {
		err  error
		want []string
	}{
		"findings":       {preflight.Blocked(findings), []string{"blocked by 10001 findings", "and 9999 more of source/offset-expired\n    -> Recover", "the odd one"}},
		"behind a table": {shownError{preflight.Blocked(findings[9900:])}, []string{"blocked by 101 findings"}},
		"proof":          {proof.Err(), []string{"orders-0: failed: 0 missing\n    missing: ", "[19987 lines left out]", "cause: a transform drops records"}},
		"one line":       {fmt.Errorf("%s: the cause", strings.Join(names, ", ")), []string{"orders-0, orders-1, ", "characters left out", "orders-9999: the cause"}},
		"no known form":  {fmt.Errorf("%s: the cause", strings.Join(names, "; ")), []string{"characters left out", ": the cause"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := &app{read: shopMigration()}
			a.read.State.Dir = t.TempDir()
			var b strings.Builder
			a.errs = &b
			a.report("plan", c.err)
			rows := 0
			for l := range strings.Lines(b.String()) {
				rows += 1 + len(l)/80
			}
			files, _ := filepath.Glob(filepath.Join(a.read.State.Dir, "*"))
			if rows > 24 || len(files) != 1 {
				t.Fatalf("%d rows of 80 columns, files %v:\n%.3000s", rows, files, &b)
			}
			for _, want := range append(c.want, files[0]) {
				if !strings.Contains(b.String(), want) {
					t.Errorf("no %q in\n%s", want, &b)
				}
			}
			if whole, err := os.ReadFile(files[0]); err != nil || !strings.Contains(string(whole), "orders-9900") {
				t.Errorf("the file does not have the full list: %v", err)
			}
		})
	}
}

func TestALongErrorIsNeverLost(t *testing.T) {
	lines := []string{"many kinds"}
	for i := range 100 {
		lines = append(lines, strings.Repeat("x", i+1))
	}
	text := strings.Join(lines, "\n  ")
	err, dir := errors.New(text), t.TempDir()
	t.Setenv("TMPDIR", dir)
	if got := new(app).fitted(err); !strings.Contains(got, "[86 lines left out]") || !strings.Contains(got, lines[100]+"\nfull list: "+dir) {
		t.Errorf("without state.dir: %s", got)
	}
	if got := (&app{wide: true}).fitted(err); got != text {
		t.Errorf("with -o wide: %s", got)
	}
	t.Setenv("TMPDIR", filepath.Join(dir, "gone"))
	if got := new(app).fitted(err); !strings.HasPrefix(got, text) {
		t.Errorf("where no file can be written: %s", got)
	}
}

func TestAWideTableListsEveryFinding(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	tables.FoldedFindings(tables.Wide{Writer: &b}, make([]offsetmap.Finding, 3*tables.MostOfACheck))
	if got := strings.Count(b.String(), "\n"); got != 1+3*tables.MostOfACheck {
		t.Errorf("%d lines", got)
	}
}

func TestTheJobOfTheFlinkSection(t *testing.T) {
	t.Parallel()
	const id = "1b4098816b420504c2d0a5b6a5f4c3d2"
	for text, c := range map[string]struct {
		job  flinkrest.Job
		want string // what is wrong
	}{
		"":                                       {flinkrest.Job{}, ""},
		"{rest: http://f:8081, job: " + id + "}": {flinkrest.Job{ID: id}, ""},
		"{rest: http://f:8081, job: " + strings.ToUpper(id) + ", name: copy}": {flinkrest.Job{ID: id, Name: "copy"}, ""},
		"{rest: https://li:hunter2@gate/flink/copy/, job: copy orders}":       {flinkrest.Job{Name: "copy orders"}, ""},
		"{rest: http://f:8081, name: copy orders}":                            {flinkrest.Job{Name: "copy orders"}, ""},
		"{rest: http://f:8081}":                                               {flinkrest.Job{}, "flink.job: missing"},
		"{job: copy}":                                                         {flinkrest.Job{}, "flink.rest: missing"},
		"{rest: http://f:8081, job: 1b40, name: copy}":                        {flinkrest.Job{}, `flink.job: not a job id: "1b40"`},
		"{rest: 'li:hunter2@f:8081', job: copy}":                              {flinkrest.Job{}, "flink.rest: base URL of Flink: "},
		"{rest: 'http://li:hunter2@f:8081/#/job', job: copy}":                 {flinkrest.Job{}, "the URL must not have a query or fragment"},
		"{rest: 'http://li:hunter2/@f:8081', job: copy}":                      {flinkrest.Job{}, "flink.rest: base URL of Flink: the URL cannot be parsed"},
		"{rest: http://f:8081, job: copy, login: li}":                         {flinkrest.Job{}, "flink.login: unknown field; flink has: resource, rest, job, name"},
		"{rest: http://f:8081, job: " + id + ", name: copy}\nflink: {job: a}": {flinkrest.Job{}, "is repeated with another value"},
	} {
		if text != "" {
			text = "flink: " + text + "\n"
		}
		m, err := config.Read(edited(t, "topics: [orders, payments.eu]", text+"topics: [orders]"))
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: %v", text, err)
		case c.want == "" && m.Job != c.job:
			t.Errorf("%s: job %+v, want %+v", text, m.Job, c.job)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2")):
			t.Errorf("%s: %v, want %s", text, err, c.want)
		}
	}
}

// Another rollback of the same plan refuses for the same reason.
func TestNoHintSuggestsARollbackThatWouldRefuse(t *testing.T) {
	t.Parallel()
	a := &app{file: "migration.yaml", read: shopMigration()}
	a.read.State.Dir = "/var/lib/runbook"
	for _, act := range []string{"rollback", "commit-boundary"} {
		got := a.nextAfter("rollback", &migration.RefusedError{Act: act, Findings: []offsetmap.Finding{
			{Check: "journal/other-plan", Severity: offsetmap.Block, Detail: "plan sha256:1 was started since"},
		}})
		if want := "runbook -f migration.yaml rollback, after you swap /var/lib/runbook/plan.json with the plan that the finding names; "; !strings.HasPrefix(got, want) {
			t.Errorf("%s: hint %q, want %q", act, got, want)
		}
	}
}

// Sorted by check, the finding that says so is not the first.
func TestAJobThatRunsIsExplainedBesideOtherFindings(t *testing.T) {
	t.Parallel()
	a := &app{file: "migration.yaml"}
	got := a.nextAfter("start", &migration.RefusedError{Act: "start", Findings: []offsetmap.Finding{
		{Check: "connector/state", Severity: offsetmap.Block}, {Check: "flink/namesake-running", Severity: offsetmap.Block},
	}})
	if want := "runbook explain flink/namesake-running"; got != want {
		t.Errorf("hint %q, want %q", got, want)
	}
}

func TestOfferedCommandsCanBeTyped(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"migration.yaml":          "runbook -f migration.yaml plan",
		"my plans/migration.yaml": "runbook -f 'my plans/migration.yaml' plan",
		"it's.yaml":               `runbook -f 'it'\''s.yaml' plan`,
		"":                        "runbook plan",
	} {
		if got := (&app{file: file}).command("plan"); got != want {
			t.Errorf("%q: %s, want %s", file, got, want)
		}
	}
}

func TestRemediesNameTheTargetTopicAlthoughTheFileIsNotComplete(t *testing.T) {
	a := &app{topics: map[string]string{"orders": "east.orders"}}
	found := offsetmap.Finding{Check: "target/retention", Severity: offsetmap.Block, Scope: "east.orders"}
	if got := a.remedies([]offsetmap.Finding{found})[0].Text; !strings.Contains(got, "--entity-name east.orders ") {
		t.Errorf("got %q, want the topic's name", got)
	}
}

func TestACommandWithSecuritySettingsIsNotRepeated(t *testing.T) {
	t.Parallel()
	a := &app{file: "migrations", typed: []string{"-f", "migrations", "init", "--all", "--source-security=ssl.key.password=hunter2"}}
	if got := a.again("init"); strings.Contains(got, "hunter2") {
		t.Errorf("the hint has the secret: %s", got)
	}
}

func TestAServerThatIsDownGetsAFixInTheStatus(t *testing.T) {
	t.Parallel()
	var printed strings.Builder
	a := &app{file: "migration.yaml", errs: &printed}
	a.report("status", (&migration.Status{Down: []string{"the source cluster at a:9092 cannot be read"}}).Err())
	if want := "list the others too in the migration file"; !strings.Contains(printed.String(), want) {
		t.Errorf("got %q, want %q", &printed, want)
	}
}
