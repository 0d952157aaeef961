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
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

var (
	firstSeed  = flag.Uint64("jobs.seed", 1, "the seed of the first job")
	jobs       = flag.Uint64("jobs.count", 24, "the number of jobs")
	program    = flag.String("jobs.program", "", "the program to test (default built from this checkout)")
	copyWithin = flag.Duration("jobs.within", patience, "how long to wait for the records of a topic")
)

// sideBySide is how many jobs run at once. They spend most of their time waiting.
const sideBySide = 6

// The test holds three properties:
//
//  1. If init says ready, the dry run passes. Otherwise the dry run passes with the waivers and the
//     answers that init has asked for, or fails for a cause that init has named.
//  2. An approved cutover ends with status 0, unless the test has injected a danger. Then it does not.
//  3. After status 0, every sink still gets its records and no others, or the last lines name that sink.
func TestACutoverReplacesTheWholeJobWithoutAHalt(t *testing.T) {
	path := builtProgram(t)
	forEachSeed(t, *jobs, func(t *testing.T, seed uint64) {
		j := draw(seed)
		t.Log(j.describe())
		(&owner{world: j.run(t), program: path, dir: t.TempDir()}).migrate()
	})
}

func builtProgram(t *testing.T) string {
	if *program != "" {
		return *program
	}
	return harness.Program(t)
}

// forEachSeed runs a subtest for each of count seeds.
func forEachSeed(t *testing.T, count uint64, test func(*testing.T, uint64)) {
	var wg sync.WaitGroup
	defer wg.Wait()
	turns := make(chan struct{}, sideBySide)
	for i := range count {
		seed := *firstSeed + i
		turns <- struct{}{}
		wg.Go(func() { // t.Parallel would allow only one job for each core
			defer func() { <-turns }()
			t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) { test(t, seed) })
		})
	}
}

// An owner migrates a job with the program.
type owner struct {
	*world
	program, dir string
	ready        bool   // init's verdict
	advice       string // what init has printed, and the file that it has written
	savepoint    string // with which the owner has stopped the job
}

var (
	digest   = regexp.MustCompile(`cutover --approve (sha256:[0-9a-f]{64})`)
	blocking = regexp.MustCompile(`(?m)^\s*([a-z]+/[a-z-]+)[ :]`)
	waiver   = regexp.MustCompile(`(?m)^#   - \{check: ([^,]+),`)
)

func (o *owner) migrate() {
	o.initialize()
	o.reach(beforeDryRun)
	draft, passed := o.dryRun()
	if !passed {
		return
	}
	o.reach(beforeCutover)
	out, done := o.cutover(draft)
	if !done {
		return
	}
	if o.told {
		o.add(topic{"s0.later", "s0.later", []activity{busy, busy}})
	} else if !strings.Contains(draft, "topics created later will not be copied") {
		o.t.Errorf("the approval does not say that topics created later will not be copied:\n%s", draft)
	}
	duplicates := o.checkTarget()
	if duplicates > 0 && !strings.Contains(draft, "duplicate") {
		o.t.Errorf("the target has %d duplicates, and the draft has not announced any:\n%s", duplicates, draft)
	}
	o.checkFurtherSinks(lastLines(out))
	if whole := strings.Contains(out, "done and proven"); whole != (len(o.further) == 0) {
		o.t.Errorf("property 3: the job has %d further sinks, and the last lines are:\n%s", len(o.further), lastLines(out))
	}
	o.finish(duplicates)
}

func lastLines(out string) string {
	lines := strings.SplitAfter(out, "\n")
	return strings.Join(lines[max(len(lines)-15, 0):], "")
}

// initialize runs init, and gives the answers that it asks for.
func (o *owner) initialize() {
	args := []string{
		"init", "--flink", o.flinkURL, "--job", flinktest.JobName, "--connect", o.connectURL,
		"--source-bootstrap", strings.Join(o.source.brokers, ","), "--target-bootstrap", strings.Join(o.target.brokers, ","),
	}
	if o.told {
		args = append(args, "--topic-pattern", pattern)
	}
	var transactional bool
	o.load.change(func() { transactional = o.load.hadTransaction })
	if o.readCommitted && !transactional { // nothing shows that the level matters, so only the manual asks for it
		args = append(args, "--isolation", "read_committed")
	}
	status, out := o.run(args...)
	if status != 0 {
		o.t.Fatalf("property 1: the job only copies, and init has ended with status %d:\n%s", status, out)
	}
	file, err := os.ReadFile(filepath.Join(o.dir, "migration.yaml"))
	o.must(err)
	o.advice = out + string(file)
	o.ready = strings.Contains(out, "Verdict: ready")
	o.checkAdvice(transactional)

	o.edit("migration.yaml", `by: ""`, "by: li", "autoRestartOff: {value: false}", "autoRestartOff: {value: true}", "# maxDuplicates:", "maxDuplicates:")
	if !o.ready {
		o.answer()
	}
	o.editUnasked()
}

// checkAdvice checks that init asks for a decision only if the job gives a reason, and finds a second copy.
func (o *owner) checkAdvice(transactional bool) {
	hasUnread := slices.ContainsFunc(o.topics(), func(t topic) bool { return slices.ContainsFunc(t.partitions, o.neverRead) })
	plain := len(o.further) == 0 && o.second != copies && !transactional && !hasUnread
	if plain && !o.ready {
		o.t.Errorf("property 1: the job needs no decision, and init is not ready:\n%s", o.advice)
	}
	for _, match := range waiver.FindAllStringSubmatch(o.advice, -1) {
		if check := match[1]; check == "boundary/not-delivered" {
			o.t.Errorf("property 1: the job has delivered every record since its start, and init asks to waive %s:\n%s", check, o.advice)
		}
	}
	if o.second != copies {
		return
	}
	if named := o.application || strings.Contains(o.advice, secondJobName); o.ready || !named {
		o.t.Errorf("property 1: init does not report the second job:\n%s", o.advice)
	}
}

// answer fills in the other lines that init has marked, and uncomments its waivers.
func (o *owner) answer() {
	level := "read_uncommitted"
	if o.readCommitted {
		level = "read_committed"
	}
	edits := []string{"# isolation: {value: LEVEL}", "isolation: {value: " + level + "}", "\n# accept:", "\naccept:", "\n#   - {check:", "\n  - {check:"}
	edits = append(edits, "\n# sharedTargets:", "\nsharedTargets:")
	for _, t := range o.topics() {
		line := fmt.Sprintf("  %q: %q", t.from, t.to)
		if t.to == t.from { // the file says to remove the line
			line = ""
		}
		edits = append(edits, fmt.Sprintf(`  %q: ""`, t.from), line)
	}
	o.edit("migration.yaml", edits...)
	if o.second == copies { // nobody wants every record twice
		o.edit("migration.yaml", "  - {check: target/other-writers", "# - {check: target/other-writers")
	}
}

// editUnasked shortens waits, chooses the way to stop, and makes the owner's mistake.
func (o *owner) editUnasked() {
	stop := map[string]string{
		"manual":  "  stop: manual\n",
		"command": `  stopCommand: [sh, -c, "echo stop the job now; until [ -s stopped ]; do sleep 0.05; done; cat stopped"]` + "\n",
	}[o.stop]
	o.edit("migration.yaml", "flushTimeout: 30s", "flushTimeout: 200ms", "\nflink:\n", "\nwindow: 300ms\nflink:\n"+stop)
	if all := o.topics(); o.omits {
		last := all[len(all)-1]
		o.edit("migration.yaml", `,"`+last.from+`"]`, "]", fmt.Sprintf("  %q: %q", last.from, last.to), "")
		o.edit("connector.json", ","+strings.ReplaceAll(last.from, ".", `\\.`), "")
	}
}

// dryRun holds property 1, and returns the draft if there is one.
func (o *owner) dryRun() (draft string, passed bool) {
	status, out := o.run("cutover", "--dry-run")
	if status != 0 && o.lacksOffset() && o.initHasNamed(out) { // the fix is to wait for a record in each partition
		o.must(errors.Join(o.load.endTransaction(o.t.Context()), o.wakePartitions(o.t.Context()), o.catchUp()))
		status, out = o.run("cutover", "--dry-run")
	}
	if status != 0 {
		o.checkRefusal(out)
		return "", false
	}
	if o.omits {
		o.t.Fatalf("the migration leaves out a topic, and the dry run passes:\n%s", out)
	}
	if o.isHealthy() && strings.Contains(out, "\nwarn") {
		o.t.Errorf("a healthy setup gets a warning:\n%s", out)
	}
	return out, true
}

// isHealthy reports whether the draft has no reason to warn.
func (o *owner) isHealthy() bool {
	old := o.legacy || o.version < "1.15" // such jobs cause duplicates
	changed := len(o.events) > 0 && o.events[0].at == beforeDryRun
	return o.ready && !old && !changed && !o.dropsHeaders && !o.dropsKeys
}

// initHasNamed reports whether init has named every finding that blocks a dry run.
func (o *owner) initHasNamed(out string) bool {
	findings := blocking.FindAllStringSubmatch(out, -1)
	unnamed := slices.ContainsFunc(findings, func(match []string) bool { return !strings.Contains(o.advice, match[1]) })
	return !o.ready && len(findings) > 0 && !unnamed
}

// checkRefusal allows a dry run to fail only for a reason that the job has, and only while the job runs.
func (o *owner) checkRefusal(out string) {
	all := o.topics()
	stopFails := o.legacy && o.stop != "rest" && o.version >= "1.15" && o.version < "1.18" // FLINK-28758
	switch {
	case o.second == copies && o.initHasNamed(out):
	case o.second != copies && len(o.injected()) > 0: // since init
	case o.omits && strings.Contains(out, "flink/not-replaced "+all[len(all)-1].from):
	case stopFails && strings.Contains(out, "let the cutover end the job through Flink's REST API"):
	default:
		o.t.Errorf("property 1: after this from init:\n%s\nthe dry run refuses the job:\n%s", o.advice, out)
	}
	if !o.flink.Running() {
		o.t.Fatal("after the refusal, the job has stopped")
	}
	if len(o.injected()) == 0 && o.checkTarget() > 0 {
		o.t.Error("after the refusal, the target has duplicates")
	}
}

// cutover holds property 2. It reports whether the cutover is done.
func (o *owner) cutover(draft string) (out string, done bool) {
	known := o.injected()
	approve := []string{"cutover", "--by", "li", "--approve", digest.FindStringSubmatch(draft)[1]}
	status, out := o.run(approve...)
	// Only a terminal is asked for the savepoint that a person has taken of an application cluster.
	if o.stop == "manual" && o.application && o.savepoint != "" && strings.Contains(draft, "needs the path that flink stop prints") {
		status, out = o.run(append(approve, "--savepoint", o.savepoint)...)
	}
	switch dangers := o.injected(); {
	case len(dangers) == 0 && status != 0:
		o.t.Fatalf("property 2: nothing endangers a record, and the approved cutover has ended with status %d %s:\n%s", status, o.reached(), out)
	case len(dangers) > 0 && status == 0:
		o.t.Fatalf("property 2: the cutover has ended with status 0, although %q:\n%s", dangers, out)
	case slices.Contains(known, secondJobCopies) && !o.flink.Running():
		o.t.Fatalf("property 2: the second job was copying before the cutover, and the job was stopped:\n%s", out)
	case status == 0 && (o.flink.Running() || o.reached() != beforeResume):
		o.t.Fatalf("the job is still running, or the test has seen the cutover only until %s:\n%s", o.reached(), out)
	}
	o.t.Log(out)
	return out, status == 0
}

// finish runs the optional commands after a cutover, which has caused the given number of duplicates.
func (o *owner) finish(duplicates int) {
	if o.told || o.audits {
		if proof := o.succeed("watch", "-o", "wide"); o.told && !regexp.MustCompile(`s0.later-1 .* proven`).MatchString(proof) {
			o.t.Errorf("the proof does not cover the later topic:\n%s", proof)
		}
		o.succeed("audit", "state/evidence.tar")
	}
	if o.rollsBack {
		o.succeed("rollback", "--rewrite-savepoint", "back", "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted", "--by", "li")
		o.must(o.flink.Restore(o.t.Context(), filepath.Join(o.dir, "back")))
		if more := o.checkTarget() - duplicates; more > 0 {
			o.t.Errorf("the rollback has caused %d duplicates", more)
		}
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
	if ctx.Err() != nil {
		o.t.Fatalf("%q has not ended within %s:\n%s", args, patience, &screen.text)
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
		o.reach(beforeStop)
		var err error
		if o.savepoint, err = o.flink.Stop(dir); err != nil {
			o.t.Errorf("the stop that the program has asked for: %v", err)
		}
		o.reach(afterStop)
		if err := os.WriteFile(filepath.Join(o.dir, "stopped"), []byte(o.savepoint+"\n"), 0o600); err != nil {
			o.t.Error(err)
		}
	}
	return len(p), nil
}
