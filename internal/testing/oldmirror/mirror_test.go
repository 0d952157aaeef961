//go:build e2e && oldmirror

package oldmirror

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

var (
	topicCount = flag.Int("oldmirror.topics", 300, "the number of topics, at least 30")
	runs       = flag.Int("oldmirror.runs", 20, "how often the healthy mirror is compared")
	program    = flag.String("oldmirror.program", "", "the path of the program (default a new build)")
)

const (
	mostLines       = 10
	recordsPerTopic = 500

	statusFailed    = 7
	statusNotProven = 8
)

func TestOldMirror(t *testing.T) {
	if least := len(kinds) * len(retentions); *topicCount < least {
		t.Fatalf("-oldmirror.topics is %d, want at least %d", *topicCount, least)
	}
	buildProgram(t)
	m := Start(t, Options{Topics: *topicCount, Records: recordsPerTopic * *topicCount})
	m.commitGroups(t)
	t.Run("healthy", m.testHealthy)
	t.Run("groups", m.testGroups)
	t.Run("damaged", m.testDamaged)
}

// buildProgram builds the program for one test, unless the flag names one.
func buildProgram(t *testing.T) {
	t.Helper()
	if *program != "" {
		return
	}
	*program = harness.Program(t)
	t.Cleanup(func() { *program = "" })
}

// requireHealthy runs a command again and again, and returns how often it has proven the mirror in a few lines.
func requireHealthy(t *testing.T, command string) (passed int) {
	t.Helper()
	for i := range *runs {
		r := shell(t, t.TempDir(), command)
		lines := strings.Count(r.all, "\n")
		switch {
		case r.status != 0 || lines > mostLines:
			t.Errorf("run %d: want status 0 and at most %d lines, got:\n%s", i+1, mostLines, r)
			continue
		case i == 0:
			t.Logf("run 1:\n%s", r)
		default:
			t.Logf("run %d: %d lines, %.1f s: %s", i+1, lines, r.took.Seconds(), r.lastLine())
		}
		passed++
		// The runs must meet the brokers' retention at different moments.
		time.Sleep(time.Second)
	}
	return passed
}

func (m *Mirror) testHealthy(t *testing.T) {
	before := m.startsOf(t, m.source)
	m.requireDifferentBorders(t)
	passed := requireHealthy(t, m.command())
	trimmed := 0
	for p, start := range m.startsOf(t, m.source) {
		if start > before[p] {
			trimmed++
		}
	}
	t.Logf("%d of %d runs passed, while retention trimmed %d partitions of the source", passed, *runs, trimmed)

	report := m.report(t, 0)
	if want := len(partitionsOf(m.topics)); len(report.Partitions) != want {
		t.Errorf("the report has %d partitions, want %d", len(report.Partitions), want)
	}
	// A verdict that leaves out what both sides keep would be worthless.
	for _, p := range report.Partitions {
		of := m.topics[slices.IndexFunc(m.topics, func(t topic) bool { return t.name() == p.Topic })]
		hasRecords := of.kind != empty && of.retention() != time.Minute
		if hasRecords && (p.Outcome != compare.Proven || p.Copied == 0) {
			t.Errorf("%s-%d is %s with %d copied records, want it proven", p.Topic, p.Partition, p.Outcome, p.Copied)
		}
	}
}

// requireDifferentBorders fails t unless each side has lost records that the other still has.
func (m *Mirror) requireDifferentBorders(t *testing.T) {
	t.Helper()
	source, target := m.startsOf(t, m.source), m.startsOf(t, m.target)
	var sourceLater, targetLater int
	// The offsets of a record are equal on both sides, unless its topic is transactional.
	for _, p := range partitionsOf(m.where(func(t topic) bool { return t.kind != transactional })) {
		switch {
		case source[p] > target[p]:
			sourceLater++
		case source[p] < target[p]:
			targetLater++
		}
	}
	t.Logf("of %d partitions, %d start later on the source, and %d on the target", len(source), sourceLater, targetLater)
	if sourceLater == 0 || targetLater == 0 {
		t.Error("want partitions of both kinds")
	}
}

func (m *Mirror) startsOf(t *testing.T, s side) map[partition]int64 {
	t.Helper()
	listed, err := s.admin.ListStartOffsets(t.Context(), s.names(m.topics)...)
	must(t, errors.Join(err, listed.Error()))
	starts := map[partition]int64{}
	for _, p := range partitionsOf(m.topics) {
		starts[p] = listed[s.prefix+p.topic][p.number].Offset
	}
	return starts
}

// A result is what a user sees of one command.
type result struct {
	command string
	status  int
	stdout  []byte
	all     string // stdout, and then stderr
	took    time.Duration
}

func (r result) String() string {
	return fmt.Sprintf("$ %s\n%s(status %d after %.1f s)", r.command, r.all, r.status, r.took.Seconds())
}

func (r result) lastLine() string {
	lines := strings.Split(strings.TrimSpace(string(r.stdout)), "\n")
	return lines[len(lines)-1]
}

// shell runs a command line, in which flinkmm2 is the program.
func shell(t *testing.T, dir, command string) result {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `flinkmm2() { "$0" "$@"; }; `+command, *program)
	cmd.Dir = dir
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	began := time.Now()
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return result{command, cmd.ProcessState.ExitCode(), stdout.Bytes(), stdout.String() + stderr.String(), time.Since(began)}
}

func (m *Mirror) command(flags ...string) string {
	return strings.Join(append([]string{"flinkmm2 compare --connect", m.Worker.RESTURL, "--connector", Connector}, flags...), " ")
}

func (m *Mirror) compare(t *testing.T, flags ...string) result {
	t.Helper()
	return shell(t, t.TempDir(), m.command(flags...))
}

func (m *Mirror) report(t *testing.T, status int, flags ...string) (report compare.Report) {
	t.Helper()
	r := m.compare(t, append(flags, "-o json")...)
	if err := json.Unmarshal(r.stdout, &report); err != nil {
		t.Fatalf("%v:\n%.2000s", err, r)
	}
	if r.status != status {
		t.Errorf("%s: status %d, want %d: %s", r.command, r.status, status, r.all[len(r.stdout):])
	}
	return report
}
