package life

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds the operator, who does what the hints say and knows nothing else. The program has no
// flag for a dialer, so each command is mapped to the call of package workspace that the program makes.

const (
	// mostSteps is how many steps may pass before the status is 0.
	mostSteps = 3
	// mostStepsOfAVisit also counts the steps that a status of 0 advises.
	mostStepsOfAVisit = 10

	recordsLost = "connector/records-lost"
)

// advice is a hint: a command, and the words around it.
type advice struct {
	command []string
	text    string
}

// program words the hints as the program does.
var program = hint.Program("flinkmm2", "")

// visit follows the hints until there is nothing left to do, and a comparison has found nothing new.
func (l *life) visit() {
	var next advice
	compared := false
	steps := 0
	for range mostStepsOfAVisit {
		status := l.status()
		if status.Err() == nil {
			steps = 0
		}
		if len(next.command) == 0 {
			next = advice{status.Next.Command, status.Next.Why}
		}
		switch {
		case status.Err() == nil && l.isOptional(next) && compared:
			l.checkSettled()
			return
		case status.Err() == nil && l.isOptional(next):
			compared = true
			next = advice{}
			if l.isInService() {
				next = l.adviceOf(l.watch(migration.Until{}), []string{"watch"})
			}
			continue
		case !l.isInService() && migration.ExitStatus(status.Err()) == migration.ExitNoProgress: // a later event finishes the rollback
			l.checkSettled()
			return
		case steps == mostSteps:
			l.t.Fatalf("the status is not 0 after %d steps", steps)
		}
		steps++
		wasWatch := slices.Contains(next.command, "watch")
		next = l.follow(next)
		if wasWatch && len(next.command) == 0 && l.oneIn(2) {
			compared = true
		} else {
			l.pass()
		}
	}
	l.t.Fatalf("the hints do not end within %d steps", mostStepsOfAVisit)
}

// isOptional reports whether a hint that comes with status 0 leaves the decision to the operator.
func (l *life) isOptional(a advice) bool {
	optional := []string{"accept", "report", "rollback"}
	if l.returned { // these begin another migration
		optional = append(optional, "create", "cutover", "rehearse")
	}
	return len(a.command) == 0 || slices.Contains(optional, a.command[0])
}

// preconditions says what the operator does on reading some words in a hint.
var preconditions = []struct {
	words string
	do    func(*life)
}{
	{"after you have canceled the old job", (*life).cancelJob},
	{"after you have stopped the other producer", (*life).cancelJob},
	{"after you fix what disrupts the cutover", (*life).cancelJob},
	{"after you fix the cause", (*life).removePoison},
	{"after you check the worker's log", (*life).removePoison},
	{"after you correct the config", (*life).removePoison},
	{"after you have set connector.state to running", func(l *life) { l.setState(running) }},
	{"after you have set connector.state to stopped", func(l *life) { l.setState(stopped) }},
	{giveACLs, (*life).showSourceTopic},
	{"after you have removed the topic", (*life).removeDeletedTopics},
	{"after you fix or waive the findings", func(*life) {}}, // see resolve
	{"or have added its waiver", (*life).waiveAsPrinted},
	{"after you have added the waiver", (*life).waiveAsPrinted},
	{"in a moment", func(*life) { time.Sleep(10 * time.Second) }},
}

func (l *life) cancelJob() {
	if l.jobRuns() {
		l.note("the operator cancels the old job")
		l.flink.Cancel()
	}
}

var printedWaiver = regexp.MustCompile(`\{check: (\S+), scope: (\S+), by: NAME`)

// waiveAsPrinted adds the waivers that the status prints.
func (l *life) waiveAsPrinted() {
	for _, match := range printedWaiver.FindAllStringSubmatch(strings.Join(l.status().Why, "\n"), -1) {
		l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
			return w.Waive(offsetmap.Acceptance{Check: match[1], Scope: match[2], By: "li", Reason: "it needs no copy"})
		}))
	}
}

func (l *life) removeDeletedTopics() {
	c := l.files()
	c.topics = l.sourceTopics(c.topics)
	l.commit(c)
}

// follow takes one step. If its command fails, follow returns the hint of that error.
func (l *life) follow(a advice) advice {
	understood := !strings.Contains(a.text, "after you")
	for _, p := range preconditions {
		if strings.Contains(a.text, p.words) {
			understood = true
			p.do(l)
		}
	}
	if !understood || len(a.command) == 0 {
		l.t.Fatalf("the operator cannot follow the hint %q: %s", a.command, a.text)
	}
	p := &process{}
	return l.adviceOf(l.guarded(p, func() error { return l.execute(a.command, p) }), a.command)
}

// adviceOf returns the next step of a command's error. Without one, the operator asks for the status.
func (l *life) adviceOf(err error, failed []string) advice {
	if err == nil {
		return advice{}
	}
	given := program.Advice(err)
	if hint.Of(err).Next.Repeats() && len(given.Command) == 0 {
		return advice{failed, given.Next}
	}
	if slices.Equal(given.Command, []string{"status"}) && !strings.Contains(given.Next, "after you") {
		return advice{}
	}
	return advice{given.Command, given.Next}
}

func (l *life) execute(command []string, p *process) error {
	switch line := strings.Join(command, " "); {
	case line == "status", line == "report": // neither changes anything, and the status follows each step
		return nil
	case line == "watch":
		return l.watch(migration.Until{})
	case line == "watch --until caught-up":
		return l.watch(migration.UntilCaughtUp())
	case strings.HasPrefix(line, "watch --acknowledge-duplicates "):
		return l.acknowledge(command[2])
	case line == "rollback":
		return l.rollBack(workspace.RollbackOptions{}, p)
	case strings.HasPrefix(line, "update --dry-run"):
		return l.update(optionsOf(command), p)
	default:
		l.t.Fatalf("the operator cannot run %q", line)
		return nil
	}
}

func optionsOf(command []string) migration.UpdateOptions {
	return migration.UpdateOptions{Repair: slices.Contains(command, "--repair"), CancelRollback: slices.Contains(command, "--cancel-rollback")}
}

// noteError notes the result of a command, and checks its hint.
func (l *life) noteError(command string, err error) {
	if err == nil {
		l.note("%s: 0", command)
		return
	}
	given := program.Advice(err)
	l.note("%s: %d, %s\nhint: %s", command, migration.ExitStatus(err), program.Message(err), given.Next)
	l.checkHint(program.Message(err)+"\n"+given.Fix, advice{given.Command, given.Next})
}

func (l *life) status() *migration.Status {
	var status *migration.Status
	l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) (err error) {
		status, err = w.Status(ctx)
		return err
	}))
	l.note("status: %d, %s, last proof %q, %q\nnext: %s, %s",
		migration.ExitStatus(status.Err()), status.Stage, status.LastProof, status.Why, strings.Join(status.Next.Command, " "), status.Next.Why)
	l.checkHint(strings.Join(status.Why, "\n"), advice{status.Next.Command, status.Next.Why})
	l.checkVerdict(status)
	l.checkRecreatedIsReported(status)
	return status
}

func (l *life) watch(until migration.Until) error {
	return l.watchWith(workspace.WatchOptions{Until: until})
}

func (l *life) watchWith(o workspace.WatchOptions) error {
	o.Within = 15 * time.Second
	began := time.Now().Add(time.Nanosecond)
	var proof *migration.Proof
	err := l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) (err error) {
		proof, err = w.Watch(ctx, o)
		return err
	})
	l.noteError("watch", err)
	if proof != nil {
		l.noteReportedLosses(proof, err, began)
		l.checkProof(proof, began)
	}
	return err
}

func (l *life) acknowledge(count string) error {
	n, err := strconv.ParseInt(count, 10, 64)
	l.must(err)
	err = l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
		plan, err := w.Plan()
		if err != nil && !errors.Is(err, workspace.ErrNoPlan) {
			return err
		}
		steps, err := w.Steps(ctx)
		if err != nil {
			return err
		}
		return steps.AcknowledgeDuplicates(ctx, plan, *offsetmap.Attest(n, "li", "the consumers tolerate them"))
	})
	l.maxDuplicates = n
	l.noteError("acknowledge "+count+" duplicates", err)
	if err != nil {
		return err
	}
	return l.watch(migration.Until{})
}

func (l *life) rollBack(o workspace.RollbackOptions, p *process) error {
	var offsets *migration.FailbackOffsets
	err := l.run(p, func(ctx context.Context, w *workspace.Workspace) error {
		done, err := w.Rollback(ctx, o)
		offsets = done.Offsets
		return err
	})
	if wasRefused := err != nil && strings.Contains(err.Error(), "nothing was changed"); wasRefused {
		l.note("rollback: %s", program.Message(err))
		return err
	}
	if hasNoConnector := err != nil && strings.Contains(err.Error(), "there is no connector"); !hasNoConnector { // such a rollback does not begin
		l.rollingBack = !l.returned
	}
	l.noteError("rollback", err)
	if err != nil || offsets == nil || l.returned {
		return err
	}
	for _, at := range offsets.Positions() {
		next, _ := at.Next.Value()
		if skipped := l.skipped(partition{at.Topic, at.Partition}, next); len(skipped) > 0 {
			l.t.Fatalf("the rollback has succeeded, but Flink would never copy %v", skipped)
		}
	}
	return err
}

// tryRepair makes the dry run of a repair, and resolves none of its findings.
func (l *life) tryRepair() (u *migration.Update, err error) {
	err = l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) (err error) {
		u, err = w.UpdateWith(ctx, migration.UpdateOptions{Repair: true})
		return err
	})
	l.noteError("update --repair --dry-run", err)
	return u, err
}

// wantWaiver holds that a repair needs the waiver of lost records with a scope.
func (l *life) wantWaiver(scope string) {
	_, err := l.tryRepair()
	isWanted := func(f offsetmap.Finding) bool {
		isOfKeys := strings.Contains(scope, ":keys:") && strings.HasPrefix(f.Scope, scope)
		return f.Check == recordsLost && (f.Scope == scope || isOfKeys) && f.Acceptable != offsetmap.Never
	}
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); !ok || !slices.ContainsFunc(blocked.Findings, isWanted) {
		l.t.Fatalf("the repair gives %v, want the waivable finding %s %s", err, recordsLost, scope)
	}
}

// update makes a dry run, resolves its findings, and approves its digest in the process p.
func (l *life) update(o migration.UpdateOptions, p *process) error {
	var u *migration.Update
	call := func(ctx context.Context, w *workspace.Workspace) (err error) {
		u, err = w.UpdateWith(ctx, o)
		return err
	}
	command := "update"
	if o.Repair {
		command += " --repair"
	}
	if o.CancelRollback {
		command += " --cancel-rollback"
	}
	err := l.run(&process{}, call)
	for range 3 {
		blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
		if !ok {
			break
		}
		l.noteError(command+" --dry-run", err)
		l.resolve(blocked.Findings)
		err = l.run(&process{}, call)
	}
	l.noteError(command+" --dry-run", err)
	if err != nil || u.State != migration.UpdatePending {
		return err
	}

	l.note("  %q, changes %v, added %q, resumed %q, removed %q, rewinds %+v", u.Actions, u.Changes, u.Added, u.Resumed, u.Removed, u.Rewinds)
	for _, r := range u.Rewinds {
		delete(l.unreported, r.Topic)
		next, _ := r.Next.Value()
		l.acceptLosses(partition{r.Topic, r.Partition}, next)
	}
	began, rewinds := time.Now().Add(time.Nanosecond), u.Rewinds
	o.Approval = migration.Approval{Digest: u.Digest, By: "li"}
	err = l.run(p, call)
	if p.isKilled() {
		for _, r := range rewinds { // the oracle has given up the waived records, but the program may not have recorded that
			l.unrepaired[r.Topic] = l.unrepaired[r.Topic] || r.Lost > 0
		}
		return nil
	}
	l.noteError(command+" --approve", err)
	if o.CancelRollback && (u.State == migration.UpdateApplied || len(p.changes) > 0) {
		l.rollingBack = false
	}
	if err == nil {
		l.noteApproved()
	}
	if u.Proof != nil && l.files().state == running {
		l.checkProof(u.Proof, began)
	}
	return err
}

// A waivedLoss is the scope of a waiver of lost records: those from an offset on that the
// source no longer has, or a number of the old job's last copies.
type waivedLoss struct {
	partition       string
	from, oldCopies int64
}

// acceptLosses tells the oracle which records the waivers give up, when a repair of the partition from the offset next is approved.
func (l *life) acceptLosses(p partition, next int64) {
	for _, waived := range l.waivedLosses {
		if waived.partition == p.String() {
			l.oracle.giveUp(p, func(r *record) bool {
				if waived.oldCopies > 0 {
					return r.offset < min(next, l.endsAtStart["source"+p.String()]) && r.offset >= next-waived.oldCopies
				}
				return r.expired && r.offset >= waived.from
			})
		}
	}
}

// resolve does what each finding says, or else adds the waiver that the dry run prints.
func (l *life) resolve(findings []offsetmap.Finding) {
	for _, f := range findings {
		switch {
		case strings.Contains(f.Detail, "cancel it first"), strings.Contains(f.Detail, "stop the other producer"):
			l.cancelJob()
		case f.Acceptable == offsetmap.Never && strings.Contains(f.Detail, "already has records"):
			topic, _, _ := strings.Cut(f.Scope, "-")
			if c := l.files(); slices.Contains(c.topics, topic) {
				c.topics = toggled(c.topics, topic)
				l.commit(c)
			}
		case f.Acceptable == offsetmap.Never:
			l.t.Fatalf("the operator can neither fix nor waive %s", f)
		default:
			if strings.Contains(f.Detail, "make sure that the producer") {
				l.cancelJob()
			}
			l.waive(f)
		}
	}
}

func (l *life) waive(f offsetmap.Finding) {
	l.note("the operator waives %s %s", f.Check, f.Scope)
	l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
		return w.Waive(offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "li", Reason: "the dry run has printed it"})
	}))
	if strings.Contains(f.Scope, ":keys:") {
		l.giveUpKeys(f.Scope)
		return
	}
	if name, offset, found := strings.Cut(f.Scope, "@"); found {
		from, err := strconv.ParseInt(offset, 10, 64)
		l.must(err)
		l.waivedLosses = append(l.waivedLosses, waivedLoss{partition: name, from: from})
	}
	if name, count, found := strings.Cut(f.Scope, ":"); found && f.Check == recordsLost {
		n, err := strconv.ParseInt(count, 10, 64)
		l.must(err)
		l.waivedLosses = append(l.waivedLosses, waivedLoss{partition: name, oldCopies: n})
	}
}
