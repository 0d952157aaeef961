package life

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/cli/chart"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/telemetry/prommetrics"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file asks the commands about the copy, and holds that they agree with each other and with the oracle.

// ask follows each event. It always asks for the status in both directories. Each other question is asked after
// one event in four, in any order, because a comparison after every event would leave nothing unverified for the next.
func (l *life) ask() {
	questions := []func(){
		l.askWatch, func() { l.inClone(l.askWatch) }, l.askAccept, l.askReport, l.askChoices,
		func() { pick(l, l.askWatcher, func() { l.inClone(l.askWatcher) })() },
	}
	for _, i := range l.random.Perm(len(questions)) {
		if l.oneIn(4) {
			questions[i]()
		}
	}
	l.askStatus()
}

// inClone runs commands in a directory that has only the files of the last commit.
func (l *life) inClone(commands func()) {
	original, clone := l.dir, l.t.TempDir()
	for _, name := range []string{"migration.yaml", "connector.json"} {
		text, err := os.ReadFile(filepath.Join(original, name))
		l.must(err)
		l.must(os.WriteFile(filepath.Join(clone, name), text, 0o600))
	}
	l.note("in a clone {")
	l.dir = clone
	commands()
	l.dir = original
	l.note("}")
}

// An answer is what two directories must agree on.
type answer struct {
	exit               int
	stage              migration.Stage
	failure            migration.Failure
	copying, lastProof string
}

func (l *life) answerOf(s *migration.Status) answer {
	a := answer{migration.ExitStatus(s.Err()), s.Stage, s.Failure, s.Copying, s.LastProof}
	if !l.isInService() { // only the journal knows how far a rollback has come
		return answer{exit: min(a.exit, 1), copying: a.copying, lastProof: a.lastProof}
	}
	return a
}

// askStatus holds that the original directory and a clone agree, unless one says that it lacks the state topic's record, or has more.
func (l *life) askStatus() (original, clone *migration.Status) {
	original = l.status()
	l.inClone(func() { clone = l.status() })
	if l.answerOf(original) != l.answerOf(clone) { // time has passed
		original = l.status()
	}
	cannotKnow := l.mayLackState && strings.Contains(fmt.Sprint(original.Why, clone.Why), "state topic")
	knowsMore := strings.Contains(fmt.Sprint(original.Why), "results that the state topic lacks")
	if a, b := l.answerOf(original), l.answerOf(clone); a != b && !cannotKnow && !knowsMore {
		l.t.Fatalf("the original says %+v, but the clone says %+v", a, b)
	}
	return original, clone
}

// wantProblem holds that neither directory has the status 0.
func (l *life) wantProblem(what string) {
	if original, clone := l.askStatus(); original.Err() == nil || clone.Err() == nil {
		l.t.Fatalf("the status is 0, although %s", what)
	}
}

// wantNoProblem holds that both directories have the status 0.
func (l *life) wantNoProblem(what string) {
	if original, clone := l.askStatus(); original.Err() != nil || clone.Err() != nil {
		l.t.Fatalf("the status has the errors %v and %v, although %s", original.Err(), clone.Err(), what)
	}
}

// wantFault holds that both directories report a fault, and returns the observations of the original.
func (l *life) wantFault(what string) string {
	original, clone := l.askStatus()
	for _, s := range []*migration.Status{original, clone} {
		if exit := migration.ExitStatus(s.Err()); exit != migration.ExitProof {
			l.t.Fatalf("the status is %d, want %d, because %s", exit, migration.ExitProof, what)
		}
	}
	return strings.Join(original.Why, "\n")
}

// wantProven holds that both directories call the copy proven, and returns the status of the original.
func (l *life) wantProven(what string) *migration.Status {
	original, clone := l.askStatus()
	if original.Stage != migration.StageProven || clone.Stage != migration.StageProven {
		l.t.Fatalf("the stage is %s, want proven, because %s", original.Stage, what)
	}
	return original
}

// askWatch holds that a comparison fails exactly if the status afterwards shows a fault, or too many duplicates.
func (l *life) askWatch() {
	if !l.isInService() {
		return
	}
	exit := migration.ExitStatus(l.watch(migration.Until{}))
	s := l.status()
	hasFault := s.Failure == migration.FailureProof || s.Failure == migration.FailureDuplicates
	if exit == migration.ExitProof && s.Failure == "" || exit == 0 && hasFault {
		l.t.Fatalf("watch exits with %d, but the status has the failure %q", exit, s.Failure)
	}
}

// lacking returns the records of the connector's topics that the source has and the target lacks, among those written before a time.
func (l *life) lacking(before time.Time) []*record {
	return slices.DeleteFunc(l.missing(l.live().topics, before), func(r *record) bool { return r.expired })
}

// askAccept holds that the sign-off misses no lost record, and no problem of the status.
func (l *life) askAccept() {
	if !l.hasPlan() || !l.isInService() {
		return
	}
	began := time.Now()
	var list *migration.AcceptanceList
	err := l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) (err error) {
		list, err = w.Accept(ctx, migration.AcceptanceRequest{Between: time.Second})
		return err
	})
	l.note("accept: %v", err)
	if list == nil {
		return
	}
	verified := map[migration.AcceptanceID]bool{}
	for _, c := range list.Points {
		verified[c.ID] = c.State == migration.Verified
	}
	s := l.status()
	if lacking := l.lacking(began); verified[migration.AcceptNothingMissing] && len(lacking) > 0 {
		l.t.Fatalf("accept says that nothing is missing, but the target lacks %v", lacking)
	}
	isHealthy := verified[migration.AcceptNothingMissing] && verified[migration.AcceptRunning] && verified[migration.AcceptOneWriter]
	if isHealthy && s.Stage != migration.StageProven {
		l.t.Fatalf("accept finds the copy healthy, but the stage is %s", s.Stage)
	}
}

// askReport holds that the report says proven exactly if the status does.
func (l *life) askReport() {
	if !l.hasPlan() || !l.isInService() {
		return
	}
	before := l.status().Stage
	var verdict string
	l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
		d, err := w.Report("")
		if err == nil {
			verdict = d.Verdict
		}
		return err
	}))
	l.note("report: %s", verdict)
	agrees := func(stage migration.Stage) bool { return (verdict == "proven") == (stage == migration.StageProven) }
	if !agrees(before) && !agrees(l.status().Stage) {
		l.t.Fatalf("the report says %s, but the stage is %s", verdict, before)
	}
}

// askChoices holds that a rollback without a finding and without a loss would skip no record.
func (l *life) askChoices() {
	if !l.hasPlan() || l.returned {
		return
	}
	var choices *migration.RollbackChoices
	err := l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
		plan, err := w.Plan()
		l.must(err)
		steps, err := w.Steps(ctx)
		l.must(err)
		choices, err = steps.RollbackChoices(ctx, plan, migration.ChoicesOptions{})
		return err
	})
	if err != nil {
		l.note("rollback --choices: %v", err)
		return
	}
	form := choices.Forms[slices.IndexFunc(choices.Forms, func(f migration.FormChoice) bool { return f.Form == journal.FormSavepoint })]
	l.note("rollback --choices: %+v, %v", form, choices.Findings)
	for _, p := range choices.Partitions {
		next, _ := p.Next.Value()
		if skipped := l.skipped(partition{p.Topic, p.Partition}, next); len(skipped) > 0 && (len(choices.Findings) == 0 || form.Lost == 0 && choices.Unverified == "") {
			l.t.Fatalf("the choices show no loss, but Flink would never copy %v", skipped)
		}
	}
}

// skipped returns the records before an offset that the source has and the target lacks.
func (l *life) skipped(p partition, next int64) []*record {
	return slices.DeleteFunc(l.missing([]string{p.topic}, time.Now()), func(r *record) bool { return r.partition != p || r.offset >= next || r.expired })
}

// followFor runs the watcher of a directory, which applies nothing, and calls round after each of its rounds.
func (l *life) followFor(length time.Duration, round func(migration.Round)) {
	p := &process{}
	l.network.program.Store(p)
	defer p.exit()
	set := workspace.Set{Dir: filepath.Dir(l.dir), Only: []string{filepath.Base(l.dir)}, Options: programOptions()}
	_, err := set.Watch(l.ctx, workspace.WatchOptions{
		Follow: &migration.FollowOptions{Every: 10 * time.Second, For: length},
		Rounds: func(all []migration.Round) { round(all[0]) },
	})
	l.must(err)
}

// askWatcher holds that the metrics and the chart's status show what the status command shows just before or just after.
func (l *life) askWatcher() {
	began := time.Now()
	before := l.status()
	var first *migration.Round
	// A round begins with a status, which takes several seconds if it samples the lag.
	l.followFor(time.Since(began)+9*time.Second, func(r migration.Round) { first = &r })
	if first == nil || first.Status == nil {
		l.t.Fatalf("the watcher has no status: %+v", first)
	}
	var metrics prommetrics.Set
	metrics.Rounds([]migration.Round{*first})
	families, err := metrics.Gather()
	l.must(err)
	shown := map[string]string{"flinkmm2_stage": "", "flinkmm2_failure": "", "flinkmm2_copying": ""}
	for _, family := range families {
		if _, wanted := shown[family.GetName()]; !wanted {
			continue
		}
		for _, label := range family.GetMetric()[0].GetLabel() {
			if label.GetName() != "migration" {
				shown[family.GetName()] = label.GetValue()
			}
		}
	}
	lines := strings.Join(chart.StateOf(*first, program.Message), "\n")
	l.note("metrics: %v\nchart: %s", shown, lines)
	agrees := func(s *migration.Status) bool {
		wanted := map[string]string{"flinkmm2_stage": string(s.Stage), "flinkmm2_failure": string(s.Failure), "flinkmm2_copying": s.Copying}
		return maps.Equal(shown, wanted) && strings.Contains(lines, "problem: ") == (s.Err() != nil)
	}
	if !agrees(before) && !agrees(l.status()) {
		l.t.Fatal("the watcher disagrees with the status")
	}
}
