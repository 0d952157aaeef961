//go:build slow

package generated

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var directories = flag.Uint64("jobs.directories", 8, "the number of directories")

// The test holds three properties:
//
//  1. After init for every pair of clusters, in any order, each job has one migration, and that is for its own clusters.
//     If init writes another one, it has asked who writes the target.
//  2. After the cutover, every target gets every record exactly once.
//  3. After a kill at any request and the same command again, status and the next dry run say what they say without a kill.
func TestADirectoryIsTheSameAfterAKill(t *testing.T) {
	path := builtProgram(t)
	forEachSeed(t, *directories, func(t *testing.T, seed uint64) {
		e := drawEstate(seed)
		t.Logf("%+v", e)
		var want string
		var all, writes int
		if !t.Run("without a kill", func(t *testing.T) {
			team := newTeam(t, e, path)
			approve := team.prepare()
			team.requests.arm(killPoint{}, nil)
			team.succeed(approve...)
			all, writes, _ = team.requests.counts()
			want = team.outcome()
		}) {
			return
		}

		d := dice{rand.New(rand.NewPCG(seed, 3))}
		at := killPoint{nth: 1 + d.IntN(writes), ofWrites: true, after: !d.oneIn(3)}
		if d.oneIn(3) { // the number of reads varies with the timing
			at = killPoint{nth: 1 + d.IntN(all*9/10), after: d.oneIn(2)}
		}
		t.Run("with a kill", func(t *testing.T) {
			team := newTeam(t, e, path)
			approve := team.prepare()
			team.runUntil(at, approve...)
			team.succeed(approve...)
			if got := team.outcome(); got != want {
				t.Errorf("property 3: after the kill:\n%s\nwithout a kill:\n%s", got, want)
			}
		})
	})
}

// A team migrates all of its jobs with the program.
type team struct {
	*runningEstate
	program, dir string
}

func newTeam(t *testing.T, e estate, program string) *team {
	return &team{e.run(t), program, t.TempDir()}
}

func (m *team) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// prepare writes the directory, holds property 1, and returns the command that approves the dry run.
func (m *team) prepare() []string {
	for _, p := range m.inits {
		m.initialize(p)
	}
	for _, l := range m.links {
		if _, err := os.Stat(filepath.Join(m.dir, l.name, "migration.yaml")); err != nil {
			m.t.Fatalf("property 1: job %s has no migration: %v", l.name, err)
		}
	}
	shared := "window: 100ms\nattest:\n  by: li\n  autoRestartOff: {value: true}\n  maxDuplicates: {value: 10000}\n"
	m.must(os.WriteFile(filepath.Join(m.dir, "shared.yaml"), []byte(shared), 0o600))
	draft := m.succeed("cutover", "--dry-run")
	if !strings.Contains(draft, "topics created later will not be copied") || strings.Contains(draft, "blocked") {
		m.t.Errorf("want every job ready, and the warning about topic patterns:\n%s", draft)
	}
	return []string{"cutover", "--by", "li", "--approve", digest.FindStringSubmatch(draft)[1]}
}

// initialize runs init for a pair of clusters, and answers its questions from the jobs' code.
func (m *team) initialize(p pair) {
	args := []string{
		"init", "--all", "-o", "json", "--connect", m.workers[p.target],
		"--source-bootstrap", m.clusters[p.source].brokers[0], "--target-bootstrap", m.clusters[p.target].brokers[0],
	}
	for _, url := range m.urls {
		args = append(args, "--flink", url)
	}
	var rows []struct {
		File   string
		Result struct {
			JobName   string
			Discovery json.RawMessage
		}
	}
	m.must(json.NewDecoder(strings.NewReader(m.succeed(args...))).Decode(&rows))
	for _, row := range rows {
		if row.Result.Discovery == nil {
			continue
		}
		l, _ := m.linkNamed(row.Result.JobName)
		asks := bytes.Contains(row.Result.Discovery, []byte("may have come through a third cluster"))
		switch {
		case l.pair == p:
			text, err := os.ReadFile(row.File)
			m.must(err)
			answer := fmt.Sprintf("  %q: %q", l.from, l.to)
			if l.to == l.from { // the file says to remove the line
				answer = ""
			}
			m.must(os.WriteFile(row.File, bytes.Replace(text, fmt.Appendf(nil, `  %q: ""`, l.from), []byte(answer), 1), 0o600))
		case asks:
			m.must(os.RemoveAll(filepath.Dir(row.File)))
		default:
			m.t.Fatalf("property 1: job %s copies %v, and init has written %s for %v without a question", l.name, l.pair, row.File, p)
		}
	}
}

// outcome holds property 2, and returns what status and the dry run say, without times and digests.
func (m *team) outcome() string {
	for name, flink := range m.flinks {
		if flink.Running() || len(flink.Stops()) != 1 {
			m.t.Errorf("job %s runs: %t, and has had the stops %q; want one stop", name, flink.Running(), flink.Stops())
		}
	}
	m.checkTargets()
	var rows []struct {
		Name, Error string
		Status      int
		Result      struct {
			Stage, Copying, LastProof, NotCopyingSince string
			Next                                       struct{ Command []string }
		}
	}
	m.must(json.NewDecoder(strings.NewReader(m.succeed("status", "-o", "json"))).Decode(&rows))
	return fmt.Sprintf("%+v\n%s", rows, strings.ReplaceAll(m.succeed("cutover", "--dry-run"), m.dir, "DIR"))
}

// succeed runs the program, and returns its standard output and then its standard error.
func (m *team) succeed(args ...string) string {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, m.program, append([]string{"-f", m.dir}, args...)...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		m.t.Fatalf("%q: %v\n%s%s", args, err, &stdout, &stderr)
	}
	return stdout.String() + stderr.String()
}

// runUntil runs the program, and kills it at a point.
func (m *team) runUntil(at killPoint, args ...string) {
	ctx, cancel := context.WithTimeout(m.t.Context(), patience)
	defer cancel()
	gone := make(chan struct{})
	m.requests.arm(at, func() {
		cancel()
		<-gone
	})
	out, err := exec.CommandContext(ctx, m.program, append([]string{"-f", m.dir}, args...)...).CombinedOutput()
	close(gone)
	m.requests.arm(killPoint{}, nil)
	_, _, request := m.requests.counts()
	m.t.Logf("killed at %+v: %s\n%s", at, request, out)
	if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		m.t.Fatalf("the cutover has failed before the kill: %v", err)
	}
}
