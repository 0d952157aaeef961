//go:build slow

package generated

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

var (
	firstSeed  = flag.Uint64("jobs.seed", 1, "the seed of the first job")
	jobs       = flag.Uint64("jobs.count", 24, "the number of jobs")
	program    = flag.String("jobs.program", "", "the program to test (default built from this checkout)")
	copyWithin = flag.Duration("jobs.within", patience, "how long to wait for the records of a topic")
)

// sideBySide is how many jobs run at once. They spend most of their time waiting.
const sideBySide = 6

// If the dry run passes, the approved cutover does not halt. If the cutover exits with 0, every
// topic of the job is still copied exactly once.
func TestACutoverReplacesTheWholeJobWithoutAHalt(t *testing.T) {
	path := *program
	if path == "" {
		path = filepath.Join(t.TempDir(), "flinkmm2")
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", path, "../../../cmd/flinkmm2").CombinedOutput(); err != nil {
			t.Fatalf("go build: %v\n%s", err, out)
		}
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	turns := make(chan struct{}, sideBySide)
	for i := range *jobs {
		seed := *firstSeed + i
		turns <- struct{}{}
		wg.Go(func() { // t.Parallel would allow only one job for each core
			defer func() { <-turns }()
			t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
				j := draw(seed)
				t.Logf("%+v", j)
				(&owner{world: j.start(t), program: path, dir: t.TempDir()}).migrate()
			})
		})
	}
}

// An owner migrates a job with the program.
type owner struct {
	*world
	program, dir string
	savepoint    string // with which the owner has stopped the job
}

var digest = regexp.MustCompile(`cutover --approve (sha256:[0-9a-f]{64})`)

func (o *owner) migrate() {
	o.initialize()
	status, draft := o.run("cutover", "--dry-run")
	if status != 0 {
		o.checkRefusal(draft)
		return
	}
	if strings.Contains(draft, "\nwarn") && !o.legacy && o.version >= "1.15" { // older jobs cause duplicates
		o.t.Errorf("a healthy setup gets a warning:\n%s", draft)
	}
	approve := []string{"cutover", "--by", "li", "--approve", digest.FindStringSubmatch(draft)[1]}
	status, out := o.run(approve...)
	// Only a terminal is asked for the savepoint that a person has taken of an application cluster.
	if o.stop == "manual" && o.application && strings.Contains(draft, "needs the path that flink stop prints") {
		status, out = o.run(append(approve, "--savepoint", o.savepoint)...)
	}
	if status != 0 {
		o.t.Fatalf("the approved cutover has ended with status %d:\n%s", status, out)
	}
	o.t.Log(out)
	if o.flink.Running() {
		o.t.Fatal("the job is still running")
	}
	if o.told {
		o.add(topic{"s0.later", "s0.later", 2})
	} else if !strings.Contains(draft, "topics created later will not be copied") {
		o.t.Errorf("the approval does not say that topics created later will not be copied:\n%s", draft)
	}
	duplicates := o.checkCopying()
	if duplicates > 0 && !strings.Contains(draft, "duplicate") {
		o.t.Errorf("the target has %d duplicates, and the draft has not announced any:\n%s", duplicates, draft)
	}
	if proof := o.succeed("watch", "-o", "wide"); o.told && !regexp.MustCompile(`s0.later-1 .* proven`).MatchString(proof) {
		o.t.Errorf("the proof does not cover the later topic:\n%s", proof)
	}
	o.succeed("audit", "state/evidence.tar")
	if o.rollsBack {
		o.succeed("rollback", "--rewrite-savepoint", "back", "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted", "--by", "li")
		o.must(o.flink.Restore(o.t.Context(), filepath.Join(o.dir, "back")))
		if more := o.checkCopying() - duplicates; more > 0 {
			o.t.Errorf("the rollback has caused %d duplicates", more)
		}
	}
}

// checkRefusal allows a refusal only for a reason that the job has, and only while the job runs.
func (o *owner) checkRefusal(out string) {
	all := o.topics()
	stopFails := o.legacy && o.stop != "rest" && o.version >= "1.15" && o.version < "1.18" // FLINK-28758
	switch {
	case o.omits && strings.Contains(out, "flink/not-replaced "+all[len(all)-1].from):
	case stopFails && strings.Contains(out, "let the cutover end the job through Flink's REST API"):
	default:
		o.t.Errorf("the dry run refuses the job:\n%s", out)
	}
	if !o.flink.Running() || o.checkCopying() > 0 {
		o.t.Error("after the refusal, the job has stopped or the target has duplicates")
	}
}

// initialize runs init, and edits the three lines that it asks for. Other edits only shorten
// waits, choose the way to stop, or make the job's mistake.
func (o *owner) initialize() {
	args := []string{
		"init", "--flink", o.flink.URL, "--job", flinktest.JobName, "--connect", o.worker.URL,
		"--source-bootstrap", strings.Join(o.brokers[0], ","), "--target-bootstrap", strings.Join(o.brokers[1], ","),
	}
	if o.told {
		args = append(args, "--topic-pattern", pattern)
	}
	o.succeed(args...)
	stop := map[string]string{
		"manual":  "  stop: manual\n",
		"command": `  stopCommand: [sh, -c, "echo stop the job now; until [ -s stopped ]; do sleep 0.05; done; cat stopped"]` + "\n",
	}[o.stop]
	o.edit("migration.yaml", `by: ""`, "by: li", "autoRestartOff: {value: false}", "autoRestartOff: {value: true}", "# maxDuplicates:", "maxDuplicates:",
		"flushTimeout: 30s", "flushTimeout: 200ms", "\nflink:\n", "\nwindow: 300ms\nflink:\n"+stop)
	if all := o.topics(); o.omits {
		last := all[len(all)-1]
		o.edit("migration.yaml", `,"`+last.from+`"]`, "]", fmt.Sprintf("  %q: %q\n", last.from, last.to), "")
		o.edit("connector.json", ","+strings.ReplaceAll(last.from, ".", `\\.`), "")
	}
}

func (o *owner) edit(name string, oldAndNew ...string) {
	path := filepath.Join(o.dir, name)
	text, err := os.ReadFile(path)
	o.must(err)
	o.must(os.WriteFile(path, []byte(strings.NewReplacer(oldAndNew...).Replace(string(text))), 0o600))
}

func (o *owner) succeed(args ...string) string {
	o.t.Helper()
	status, out := o.run(args...)
	if status != 0 {
		o.t.Fatalf("%s has ended with status %d:\n%s", args[0], status, out)
	}
	return out
}

// run runs the program, and returns its exit status and all that it has printed.
func (o *owner) run(args ...string) (status int, out string) {
	o.t.Helper()
	ctx, cancel := context.WithTimeout(o.t.Context(), patience)
	defer cancel()
	if args[0] != "audit" {
		args = append([]string{"-f", "migration.yaml"}, args...)
	}
	cmd := exec.CommandContext(ctx, o.program, args...)
	screen := &screen{owner: o}
	cmd.Dir, cmd.Stdout, cmd.Stderr = o.dir, screen, screen
	if err := cmd.Run(); !errors.As(err, new(*exec.ExitError)) {
		o.must(err)
	}
	return cmd.ProcessState.ExitCode(), screen.text.String()
}

// A screen keeps the program's output, and stops the job when that output asks for it.
type screen struct {
	owner *owner
	text  bytes.Buffer
	asked bool
}

func (s *screen) Write(p []byte) (int, error) {
	s.text.Write(p)
	if o := s.owner; !s.asked && strings.Contains(s.text.String(), "stop the job now") {
		s.asked = true
		dir := filepath.Join(o.dir, "savepoints")
		if named := regexp.MustCompile(`--savepointPath (file:\S+)`).FindStringSubmatch(s.text.String()); named != nil {
			dir = named[1]
		}
		var err error
		if o.savepoint, err = o.flink.Stop(dir); err != nil {
			o.t.Errorf("the stop that the program has asked for: %v", err)
		}
		if err := os.WriteFile(filepath.Join(o.dir, "stopped"), []byte(o.savepoint+"\n"), 0o600); err != nil {
			o.t.Error(err)
		}
	}
	return len(p), nil
}
