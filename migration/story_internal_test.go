package migration

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var updateStories = flag.Bool("update", false, "write the results of the stories in testdata/story")

// A story is a text file that reads like the log of a migration. An unindented line is a
// command; see storyCommands. Its result follows, indented. Comments begin with #.
//
// The steps, the journal and the decisions are real. Each step runs as a new program, as if
// the previous one had exited or died. The story's state simulates the clusters and the worker.
type story struct {
	t               *testing.T
	dir             string // of the journals
	state           engine.Observed
	plans           map[string]*offsetmap.Plan
	backups         map[string]*OffsetsBackup
	rollbackOffsets *FailbackOffsets
	stages          map[string]string // as last reported
	journal         string            // the name of the one in use
	unreadable      bool              // the journal
	// copied are the offsets that MirrorMaker 2 has copied since it was resumed. The end of
	// the range is exclusive.
	copied            map[offsetmap.TopicPartition]struct{ from, to int64 }
	unreadableRecords bool
	wanted            string // the digest of the config that is put

	out     strings.Builder
	depth   int
	action  engine.Action // the last one decided
	actions []string
	waits   bool     // the program is waiting on purpose
	events  []string // of the step that runs
	killAt  int      // the event at which it dies; negative: none
	kill    string   // the same by name
	hooks   map[string][]string
}

// storyKilled ends a program at once, without running any more of its code.
type storyKilled struct{ at string }

func TestStories(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/story/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no stories: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			raw, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := runStory(t, string(raw))
			if *updateStories {
				if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
					t.Fatal(err)
				}
				return
			}
			if diff := cmp.Diff(strings.Split(string(raw), "\n"), strings.Split(got, "\n")); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// runStory runs a story and returns its text with the current results.
func runStory(t *testing.T, text string) string {
	s := &story{
		t: t, dir: t.TempDir(), state: newStoryState(), journal: "1", killAt: -1,
		plans: map[string]*offsetmap.Plan{}, backups: map[string]*OffsetsBackup{}, stages: map[string]string{},
		copied: map[offsetmap.TopicPartition]struct{ from, to int64 }{},
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, " "): // a result from an earlier run
		case line == "", strings.HasPrefix(line, "#"):
			s.printf("%s", line)
		default:
			s.printf("%s", line)
			s.run(line)
			s.printStages()
		}
	}
	out := s.out.String()
	for name, p := range s.plans {
		out = strings.ReplaceAll(out, p.Digest, name)
	}
	for name, b := range s.backups {
		out = strings.ReplaceAll(out, b.Digest, name)
	}
	return out
}

// printStages reports the stage of each plan whose stage has changed.
func (s *story) printStages() {
	for _, name := range slices.Sorted(maps.Keys(s.plans)) {
		p := s.plans[name]
		now := s.status(p)
		text := fmt.Sprintf("%s is %s", name, now.Stage)
		if now.Goal != "" {
			text += ", next " + string(now.Goal)
		}
		var blockers []string
		for _, f := range now.Blockers {
			blockers = append(blockers, strings.TrimSpace(f.Check+" "+f.Scope))
		}
		if len(blockers) > 0 {
			text += ", blocked by " + strings.Join(blockers, ", ")
		}
		if s.stages[name] != text {
			s.stages[name] = text
			s.printf("  %s (%s)", text, strings.Join(now.Why, "; "))
		}
	}
}

func (s *story) status(p *offsetmap.Plan) stage.Status {
	ctx, m := s.t.Context(), s.migration()
	past, o := m.readJournal(ctx), &observer{m: m, plan: p}
	o.wave.aborted = past.AbortedAfter(p.Digest, slices.Sorted(maps.Keys(engine.WaveTopics(p))))
	live := &stage.Live{Observed: o.observeAfter(ctx, past)}
	live.FlinkForWave = o.waveFindings
	return stage.Of(stage.Facts{Connector: m.connector, Plan: p, Journal: past, Live: live})
}

func (s *story) printf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if text != "" {
		text = strings.Repeat("  ", s.depth) + text
	}
	s.out.WriteString(text + "\n")
}

// run executes one line. The line is a command. For a step, it may also say where the step
// is killed or what happens during the step.
func (s *story) run(line string) {
	s.t.Helper()
	command, what, _ := strings.Cut(line, ", ")
	words := strings.Fields(command)
	do, known := storyCommands()[words[0]]
	if !known {
		s.t.Fatalf("no such command: %q", line)
	}
	defer func() {
		if r := recover(); r != nil {
			if text, mistake := r.(string); mistake {
				s.t.Fatalf("%s: %s", line, text)
			}
			panic(r)
		}
	}()
	s.state.Now = s.state.Now.Add(time.Second)
	outer := *s
	s.depth, s.events, s.kill, s.killAt, s.hooks, s.actions = s.depth+1, nil, "", -1, nil, nil
	switch at, then, meanwhile := strings.Cut(what, ": "); {
	case what == "killed anywhere":
		s.killedAnywhere(do, words[1:])
	case strings.HasPrefix(what, "killed "):
		s.kill = strings.TrimPrefix(what, "killed ")
		if s.attempt(do, words[1:]) {
			s.t.Errorf("%s: it never came there, but to %q", line, s.events)
		}
	case meanwhile:
		s.hooks = map[string][]string{at: strings.Split(then, "; ")}
		s.attempt(do, words[1:])
		if len(s.hooks) > 0 {
			s.t.Errorf("%s: it never came there, but to %q", line, s.events)
		}
	case what == "":
		do(s, words[1:])
	default:
		s.t.Fatalf("%q: what is %q", line, what)
	}
	s.depth, s.events, s.kill, s.killAt, s.hooks, s.actions, s.action = outer.depth, outer.events, outer.kill, outer.killAt, outer.hooks, outer.actions, outer.action
}

// attempt reports whether the command finished.
func (s *story) attempt(do func(*story, []string), args []string) (ended bool) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case storyKilled:
			s.printf("killed %s", r.at)
		default:
			panic(r)
		}
	}()
	do(s, args)
	return true
}

// event marks a point at which a program may die or the simulated state may change.
func (s *story) event(name string) {
	n := len(s.events)
	s.events = append(s.events, name)
	if then, planned := s.hooks[name]; planned {
		delete(s.hooks, name)
		for _, line := range then {
			s.printf("meanwhile %s", line)
			s.run(line)
		}
	}
	if n == s.killAt || name == s.kill {
		panic(storyKilled{name})
	}
}

// killedAnywhere runs the step to completion, then kills it at each of its events and runs
// it again. A successful second run must leave the same state as an uninterrupted run.
func (s *story) killedAnywhere(do func(*story, []string), args []string) {
	before := s.snapshot()
	do(s, args)
	after, events := s.snapshot(), s.events
	for n, at := range events {
		s.restore(before)
		s.events, s.killAt, s.actions = nil, n, nil
		if s.quietly(do, args) {
			s.t.Errorf("it was not killed %s", at)
		}
		left := ""
		if p := s.plans[args[0]]; p != nil {
			left = ": " + string(s.status(p).Stage)
		}
		s.events, s.killAt, s.actions = nil, -1, nil
		s.state.Now = s.state.Now.Add(time.Second)
		var end string
		s.quietly(func(s *story, args []string) {
			do(s, args)
			for l := range strings.SplitSeq(strings.TrimSpace(s.out.String()), "\n") {
				if l = strings.TrimSpace(l); strings.HasPrefix(l, "ok") || strings.Contains(l, ", exit ") {
					end = l
				}
			}
		}, args)
		s.printf("killed %s%s; again: %s", at, left, strings.Join(append(s.actions, end), ", "))
		if diff := cmp.Diff(comparedState(after.state), comparedState(s.state)); diff != "" && strings.HasPrefix(end, "ok") {
			s.t.Errorf("killed %s and run again, the state differs (-once +twice):\n%s", at, diff)
		}
	}
	s.restore(after)
}

func (s *story) quietly(do func(*story, []string), args []string) bool {
	kept := s.out.String()
	s.out.Reset()
	defer func() {
		s.out.Reset()
		s.out.WriteString(kept)
	}()
	return s.attempt(do, args)
}

// comparedState is the part of the simulated state that a migration changes.
func comparedState(w engine.Observed) map[string]string {
	c, _ := w.Connector.Get()
	stored, _ := w.Stored.Get()
	out := map[string]string{"connector": fmt.Sprint(c, w.Connector.IsAbsent())}
	for tp, m := range stored.Offsets {
		out[tp.String()] = m.String()
	}
	return out
}

type storySnapshot struct {
	state    engine.Observed
	copied   map[offsetmap.TopicPartition]struct{ from, to int64 }
	journals map[string][]byte
}

func (s *story) snapshot() storySnapshot {
	files, err := filepath.Glob(filepath.Join(s.dir, "*"))
	if err != nil {
		s.t.Fatal(err)
	}
	out := storySnapshot{state: s.state, copied: maps.Clone(s.copied), journals: map[string][]byte{}}
	for _, f := range files {
		if out.journals[f], err = os.ReadFile(f); err != nil {
			s.t.Fatal(err)
		}
	}
	return out
}

func (s *story) restore(to storySnapshot) {
	s.state, s.copied = to.state, maps.Clone(to.copied)
	for f := range s.snapshot().journals {
		if err := os.Remove(f); err != nil {
			s.t.Fatal(err)
		}
	}
	for f, raw := range to.journals {
		if err := os.WriteFile(f, raw, 0o600); err != nil {
			s.t.Fatal(err)
		}
	}
}

// migration is a program that has just been started.
func (s *story) migration() *Migration {
	options := []kgo.Opt{kgo.Dialer(func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("a story has no brokers")
	})}
	m, err := New(Config{
		Source: Cluster{Admin: storyAdmin{}, Options: options}, Target: Cluster{Admin: storyAdmin{}, Options: options},
		Connect: storyWorker{s: s}, Connector: storyConnector, Journal: storyJournal{journal.NewFile(s.journalFile()), s},
	}, WithActor("ann"), WithLogger(slog.New(storyLog{s: s})), WithDeliveryReader(storyDelivery{s}), WithClock(func() time.Time { return s.state.Now }, s.sleep))
	if err != nil {
		s.t.Fatal(err)
	}
	m.connectorConfig = storyMirrors()
	m.configDigest = func(map[string]string) (string, error) {
		digest, ok := s.state.Config.Get()
		if !ok {
			return "", s.state.Config.Err()
		}
		return digest, nil
	}
	m.readAccount = func(context.Context, *service.Connector) (verify.Account, error) { return verify.Account{}, nil } // a story has no records
	m.readState = func(_ context.Context, o *observer) engine.Observed {
		seen := s.visibleTo(o)
		o.waveFindings = seen.Flink // a story's Flink job is or may be running, which also blocks a wave
		return seen
	}
	return m
}

func (s *story) journalFile() string { return filepath.Join(s.dir, "journal-"+s.journal) }

func (s *story) sleep(ctx context.Context, d time.Duration) error {
	if s.waits {
		s.waits = false
		s.event("during " + string(s.action))
	}
	s.state.Now = s.state.Now.Add(d)
	return ctx.Err()
}

// storyLog records a program's decisions.
type storyLog struct{ s *story }

func (storyLog) Enabled(context.Context, slog.Level) bool { return true }
func (l storyLog) WithAttrs([]slog.Attr) slog.Handler     { return l }
func (l storyLog) WithGroup(string) slog.Handler          { return l }

func (l storyLog) Handle(_ context.Context, r slog.Record) error {
	switch r.Message {
	case LogWait:
		l.s.waits = true
	case "next act":
		r.Attrs(func(a slog.Attr) bool {
			if a.Key == "act" {
				l.s.action = engine.Action(a.Value.String())
			}
			return true
		})
		l.s.actions = append(l.s.actions, string(l.s.action))
		l.s.printf("next %s", l.s.action)
	}
	return nil
}

// outcome says how a step ended.
func (s *story) outcome(err error, ok string) {
	var refused *RefusedError
	var blocked *offsetmap.BlockedError
	var findings []offsetmap.Finding
	switch {
	case err == nil:
		s.printf("ok%s", ok)
		return
	case errors.As(err, &refused):
		findings = refused.Findings
		before := ""
		if len(refused.Before) > 0 {
			before = " after " + strings.Join(refused.Before, ", ")
		}
		s.printf("refused%s, exit %d: %v", before, ExitStatus(err), refused.kind)
	case errors.As(err, &blocked):
		findings = blocked.Findings
		s.printf("blocked, exit %d", ExitStatus(err))
	default:
		s.printf("error, exit %d: %v", ExitStatus(err), err)
	}
	s.findings(findings)
}

func (s *story) findings(findings []offsetmap.Finding) {
	for _, f := range findings {
		s.printf("  %s", strings.Join(strings.Fields(f.Check+" "+f.Scope+" | "+f.Detail), " "))
	}
}

func sortedOffsets[V fmt.Stringer](all map[offsetmap.TopicPartition]V) string {
	var out []string
	for _, tp := range slices.SortedFunc(maps.Keys(all), offsetmap.TopicPartition.Compare) {
		out = append(out, fmt.Sprintf("%s=%s", tp, all[tp]))
	}
	return strings.Join(out, " ")
}

// The stories cover every decision, refusal and stage of the engine.
func TestEveryDecisionOfTheEngineIsInAStory(t *testing.T) {
	t.Parallel()
	listed := allStories(t)
	find := func(kind, name string, form string) {
		if !regexp.MustCompile(form).MatchString(listed) {
			t.Errorf("%s %s is in no story", kind, name)
		}
	}
	performed, goals, stages, checks := 0, 0, 0, 0
	for _, file := range engineFiles(t) {
		ast.Inspect(file, func(n ast.Node) bool {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 {
				return true
			}
			kind, named := spec.Type.(*ast.Ident)
			value, literal := spec.Values[0].(*ast.BasicLit)
			if !named || !literal {
				return true
			}
			name, err := strconv.Unquote(value.Value)
			if err != nil {
				t.Fatal(err)
			}
			switch kind.Name {
			case "Action":
				performed++
				find("act", name, `(?m)^ +next `+name+`$`)
			case "Goal":
				goals++
				find("goal", name, `(?m)^`+name+` \w+`)
			case "Stage":
				if slices.Contains([]string{"created", "failed", "proven", "suspended", "ended"}, name) { // a story has a plan, and package service gives the others
					return true
				}
				stages++
				find("stage", name, `(?m)^  \w+ is `+name+`[ ,]|: `+name+`; again`)
			}
			return true
		})
		ast.Inspect(file, func(n ast.Node) bool {
			if name, ok := n.(*ast.SelectorExpr); ok && fmt.Sprint(name.X) == "checkid" {
				checks++
				// An id is the letters of its constant, with a slash and hyphens between words.
				id := strings.Join(strings.Split(strings.ToLower(name.Sel.Name), ""), "[/-]?")
				find("check", name.Sel.Name, `(?m)^ +`+id+`( |$)`)
			}
			return true
		})
	}
	if performed < 10 || goals < 7 || stages < 14 || checks < 25 {
		t.Errorf("%d actions, %d goals, %d stages and %d checks were found: the engine is not read", performed, goals, stages, checks)
	}
}

func engineFiles(t *testing.T) []*ast.File {
	t.Helper()
	names, err := filepath.Glob("../internal/steps/engine/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var out []*ast.File
	for _, name := range append(names, "../internal/steps/stage/facts.go") {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, f)
	}
	return out
}

// allStories returns the text of all stories. TestStories checks that their results are current.
func allStories(t *testing.T) string {
	t.Helper()
	names, err := filepath.Glob("testdata/story/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, name := range names {
		raw, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(raw)
	}
	return all.String()
}
