package cli

import (
	"bytes"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
)

// typeIn runs a command line in this process.
func typeIn(t *testing.T, commandLine string) (stdout, stderr string, status int) {
	t.Helper()
	var out, errs bytes.Buffer
	status = run(t.Context(), strings.Split(commandLine, " "), &out, &errs)
	return out.String(), errs.String(), status
}

func TestEveryFlagHasAVariableOfItsOwn(t *testing.T) {
	t.Parallel()
	taken := map[string]bool{}
	for _, c := range commandsOf(new(app).root()) {
		if c.HasParent() && (c.PersistentPreRun != nil || c.PersistentPreRunE != nil) {
			t.Errorf("%s replaces the hook that reads the environment", c.CommandPath())
		}
		for _, f := range visited(c.LocalFlags().VisitAll) {
			name := variableOf(f)
			if name == "" || taken[name] || strings.Count(f.Usage, "[$RUNBOOK_") != 1 {
				t.Errorf("%s --%s: variable %q, help %q", c.CommandPath(), f.Name, name, f.Usage)
			}
			taken[name] = true
		}
	}
	if !taken["RUNBOOK_CONFIG_GENERATE_SOURCE_ALIAS"] {
		t.Error("commands of the second level are left out")
	}
}

func TestFlagsFromTheEnvironment(t *testing.T) {
	digest := "sha256:" + strings.Repeat("a", 64)
	for _, c := range []struct {
		name, variable, value, typed string
		status                       int
		want, not                    string
	}{
		{"sets a flag", "RUNBOOK_OUTPUT", "yaml", "version", 0, "platform: ", "environment"},
		{"either prefix sets a flag", "FLINKMM2_START_DIGEST", digest, "start -q", 2, "environment: --digest is set by FLINKMM2_START_DIGEST\n", "required"},
		{"misspelled with either prefix", "FLINKMM2_WATCH_WITHINN", "hunter2", "watch -q", 2, "warning: FLINKMM2_WATCH_WITHINN is ignored", "hunter2"},
		{"the command line wins", "RUNBOOK_OUTPUT", "xml", "version -o json", 0, `"platform"`, "xml"},
		{"an approval is announced", "RUNBOOK_START_DIGEST", digest, "start -q", 2, "environment: --digest is set by RUNBOOK_START_DIGEST\n", "required"},
		{"the file is announced", "RUNBOOK_FILE", "none.yaml", "plan -q", 2, "environment: --file is set by RUNBOOK_FILE\n", "give it with -f"},
		{"another command approves nothing", "RUNBOOK_AUDIT_DIGEST", digest, "start", 2, "required", "RUNBOOK_"},
		{"empty", "RUNBOOK_OFFSETS_OPERATOR", "", "offsets", 2, "RUNBOOK_OFFSETS_OPERATOR is empty", "nothing to read"},
		{"invalid", "RUNBOOK_WATCH_WITHIN", "hunter2", "watch", 2, "RUNBOOK_WATCH_WITHIN is not a valid duration", "hunter2"},
		{"misspelled", "RUNBOOK_WATCH_WITHINN", "hunter2", "watch -q", 2, "warning: RUNBOOK_WATCH_WITHINN is ignored", "hunter2"},
		{"judged like a flag", "RUNBOOK_WATCH_EVERY", "1s", "watch", 2, "--every requires --follow", "warning"},
		{"help is not in the way", "RUNBOOK_OUTPUT", "", "help start", 0, "[$RUNBOOK_START_DIGEST]", "is empty"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv(c.variable, c.value)
			out, errs, status := typeIn(t, c.typed)
			if status != c.status || !strings.Contains(out+errs, c.want) || strings.Contains(out+errs, c.not) {
				t.Errorf("want status %d, %q and no %q; got %d:\n%s%s", c.status, c.want, c.not, status, out, errs)
			}
		})
	}
}

func TestAServiceOfKubernetesSetsNoFlag(t *testing.T) {
	for _, link := range []string{"PORT", "SERVICE_HOST", "SERVICE_PORT", "SERVICE_PORT_METRICS", "PORT_80_TCP", "PORT_80_TCP_ADDR", "PORT_80_TCP_PORT", "PORT_80_TCP_PROTO"} {
		t.Setenv("RUNBOOK_SERVE_"+link, "tcp://10.0.0.1:80")
	}
	t.Setenv("RUNBOOK_SERVE_MAP", "a=b,c\nd=e\n")
	var errs bytes.Buffer
	a, root, serve := &app{errs: &errs}, &cobra.Command{Use: "runbook"}, &cobra.Command{Use: "serve"}
	port, pairs := serve.Flags().String("port", "", ""), serve.Flags().StringArray("map", nil, "")
	root.AddCommand(serve)
	a.withManners(root)
	if err := a.fromEnvironment(serve); err != nil || *port != "" || errs.String() != "environment: --map is set by RUNBOOK_SERVE_MAP\n" {
		t.Errorf("port %q, %v: %s", *port, err, &errs)
	}
	if !slices.Equal(*pairs, []string{"a=b,c", "d=e"}) {
		t.Errorf("a value a line gives %q", *pairs)
	}
}

func TestCompletion(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"completion bash":                      "__start_runbook",
		"completion zsh":                       "#compdef runbook",
		"completion fish":                      "complete -c runbook",
		"__complete -f m.yaml rollb":           "rollback\t",
		"__complete plan -o ":                  "table\nwide\njson\nyaml\n:4\n",
		"__complete plan ":                     ":4\n",
		"__complete rollback --form ":          "old-savepoint\n",
		"__complete explain source/offset-exp": "source/offset-expired\t",
		"__complete audit ":                    ":0\n",
	} {
		if out, errs, status := typeIn(t, typed); status != 0 || !strings.Contains(out, want) {
			t.Errorf("%s: status %d, no %q in %.200q; %s", typed, status, want, out, errs)
		}
	}
	if _, _, status := typeIn(t, "completion tcsh"); status != exitUsage {
		t.Errorf("an unknown shell ends with %d", status)
	}
}

func TestTheReferenceIsCurrent(t *testing.T) {
	t.Parallel()
	kept, err := os.ReadFile("../../docs/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	printed, err := exec.CommandContext(t.Context(), program.Default, "manual").Output() // TestMain has put it on the PATH
	if err != nil {
		t.Fatal(err)
	}
	now := string(printed)
	if diff := cmp.Diff(string(kept), now); diff != "" {
		t.Errorf("docs/cli.md is stale: run make cli-docs (-kept +now)\n%s", diff)
	}
	for l := range strings.Lines(now) {
		if strings.HasPrefix(l, "| `--by ") && strings.Contains(l, "`"+program.User()+"`") {
			t.Errorf("the reference depends on who generates it: %s", l)
		}
	}
}

func TestEveryCommandHasAManPage(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "man1")
	if err := writeManPages(new(app).root(), dir); err != nil {
		t.Fatal(err)
	}
	says := map[string]string{"runbook-proof-merge": "proof-*-of-*", "runbook-start": "$RUNBOOK_START_DIGEST", "runbook": "  8  not proven within"}
	for _, c := range commandsOf(new(app).root()) {
		name := strings.ReplaceAll(c.CommandPath(), " ", "-")
		if page, err := os.ReadFile(filepath.Join(dir, name+".1")); err != nil || !strings.Contains(string(page), says[name]) {
			t.Errorf("%s: %v, want %q in\n%s", name, err, says[name], page)
		}
	}
}

type panickingWriter struct{}

func (panickingWriter) Write([]byte) (int, error) { panic("planted") }

func TestAPanicIsNotAUsageError(t *testing.T) {
	t.Parallel()
	var errs bytes.Buffer
	if status := run(t.Context(), []string{"version"}, panickingWriter{}, &errs); status != 1 || !strings.Contains(errs.String(), "panic: planted") {
		t.Errorf("status %d: %s", status, &errs)
	}
}

const someInit = "init --source-bootstrap a:1 --target-bootstrap b:1 --isolation read_committed --tasks 1 --group g "

// refusedInSilence fails t unless a command fails with that text, and without SEK and RET.
func refusedInSilence(t *testing.T, commandLine, want string) {
	t.Helper()
	out, errs, status := typeIn(t, commandLine)
	if all := out + errs; status == 0 || !strings.Contains(errs, want) || strings.Contains(all, "SEK") || strings.Contains(all, "RET") {
		t.Errorf("%s: status %d, want %q and no secret:\n%s", commandLine, status, want, all)
	}
}

func TestCredentialsInALocationAreNotRepeated(t *testing.T) {
	t.Parallel()
	for _, at := range []string{"s3://AKIA:SEK/RET@bucket/x", "gs://a:SEK/RET@bucket/x", "webhdfs://li:12/SEKRET@127.0.0.1:1/x", "webhdfs://127.0.0.1:1/x?delegation=SEKRET"} {
		refusedInSilence(t, "offsets --savepoint "+at, "must not contain credentials")
		refusedInSilence(t, "offsets --savepoint x --path-map "+at+"=a=b", "more than one =")
	}
	refusedInSilence(t, someInit+"--path-map a=s3://AKIA:SEK/RET@bucket", "init does not write")
}

func TestTheFlagParserRepeatsNoPassword(t *testing.T) {
	t.Parallel()
	refusedInSilence(t, `init --connect http://li:SEK"RET2@host`, "--connect is not a valid comma-separated list")
	refusedInSilence(t, `init --connect http://li:SEK"/RET2@host`, "--connect is not a valid comma-separated list")
	refusedInSilence(t, `init --connect http://one http://li:SEKRET@two`, "unknown command")
}

func TestErrorsOfTLSAndLoginNameNoGoFunction(t *testing.T) {
	t.Parallel()
	refuse := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	plain, private := httptest.NewServer(refuse), httptest.NewUnstartedServer(refuse)
	private.Config.ErrorLog = log.New(io.Discard, "", 0)
	private.StartTLS()
	defer plain.Close()
	defer private.Close()
	ofGo := regexp.MustCompile(`With[A-Z]|RootCAs|SSL_CERT_FILE`)
	for _, url := range []string{plain.URL, private.URL, "http://li:a/b@w"} {
		workers, connectErr := config.Access{}.ConnectClient([]string{url})
		if connectErr == nil {
			_, connectErr = workers.Status(t.Context(), "c")
		}
		flink, flinkErr := config.Access{}.FlinkClient(url)
		if flinkErr == nil {
			_, flinkErr = flink.Jobs(t.Context())
		}
		for _, err := range []error{connectErr, flinkErr} {
			if err == nil || ofGo.MatchString(err.Error()) {
				t.Errorf("%s: %v", url, err)
			}
		}
	}
}

func TestHelpLeadsWithAFirstMigrationAndListsTheStepsInOrder(t *testing.T) {
	groups := map[string][]string{}
	root := new(app).root()
	for _, cmd := range root.Commands() {
		groups[cmd.GroupID] = append(groups[cmd.GroupID], cmd.Name())
	}
	for i, want := range []string{"demo assess init cutover rehearse run", "offsets create preflight plan show apply verify start watch accept"} {
		if got := strings.Join(groups[root.Groups()[i].ID], " "); got != want {
			t.Errorf("group %d lists %q, want %q", i, got, want)
		}
	}
	if ungrouped := groups[""]; len(ungrouped) > 0 {
		t.Errorf("commands without a group: %v", ungrouped)
	}
}

func TestHelpShowsASwitchWithoutAValue(t *testing.T) {
	t.Parallel()
	if out, _, _ := typeIn(t, "cutover --help"); !regexp.MustCompile(`--dry-run +only run`).MatchString(out) {
		t.Error(out)
	}
}

func TestHelpFitsOnAScreenAndHelpAllHasEveryCommand(t *testing.T) {
	t.Parallel()
	listed := func(help string) (names []string) {
		for _, m := range regexp.MustCompile(`(?m)^  ([a-z]+) +[A-Z]`).FindAllStringSubmatch(help, -1) {
			names = append(names, m[1])
		}
		return names
	}
	all, _, _ := typeIn(t, "help all")
	for _, cmd := range new(app).root().Commands() {
		if !slices.Contains(listed(all), cmd.Name()) {
			t.Errorf("help all lacks %s", cmd.Name())
		}
	}
	for _, typed := range []string{"--help", "help", "-q"} {
		out, _, status := typeIn(t, typed)
		lines := strings.Split(out, "\n")
		if status != 0 || len(lines) > 24 || slices.ContainsFunc(lines, func(line string) bool { return len(line) > 80 }) {
			t.Errorf("%s: status %d, want 0 and at most 24 lines of 80 columns:\n%s", typed, status, out)
		}
		main := listed(out)
		if len(main) != 10 || slices.ContainsFunc(main, func(name string) bool { return !slices.Contains(listed(all), name) }) {
			t.Errorf("%s lists %q, want ten commands that exist", typed, main)
		}
	}
}

func TestAnExportedFileDoesNotFailACommandThatNeedsNone(t *testing.T) {
	dir := t.TempDir()
	connector := filepath.Join(dir, "connector.json")
	if err := os.WriteFile(connector, []byte(`{"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, typed := range []string{
		"audit " + filepath.Join(dir, "evidence.tar"), "inspect --savepoint " + dir, "offsets --savepoint " + dir, "assess --flink no-url",
		"acls --source-bootstrap a:1 --target-bootstrap b:1 --topics orders --connect-principal User:mm2",
		"explain source/offset-expired", "lint " + connector + " --kafka 4.3",
		"config generate --kafka 4.3 --source-bootstrap a:1 --target-bootstrap b:1 --topics orders --naming keep --isolation read_committed",
	} {
		t.Run(strings.Fields(typed)[0], func(t *testing.T) {
			wantOut, wantErrs, want := typeIn(t, typed)
			t.Setenv("FLINKMM2_FILE", filepath.Join(dir, "migration.yaml"))
			if out, errs, status := typeIn(t, typed); status != want || out != wantOut || !strings.HasSuffix(errs, wantErrs) {
				t.Errorf("status %d:\n%s%s\nwant %d, as without the variable:\n%s%s", status, out, errs, want, wantOut, wantErrs)
			}
		})
	}
	if _, errs, status := typeIn(t, "-f migration.yaml audit evidence.tar"); status != 2 || !strings.Contains(errs, "leave -f out") {
		t.Errorf("a typed -f: status %d, %s; want a usage error", status, errs)
	}
}
