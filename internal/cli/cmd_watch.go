package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/telemetry/prommetrics"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func (a *app) watchCommand() *cobra.Command {
	var f watchFlags
	cmd := a.step("watch", "Compare source and target record by record, to prove that nothing is lost",
		`watch compares the source with the target, up to the source's current end offset. After the
cutover's proof, it continues where the last comparison ended. For each partition it reports the first copied record, and any records that
are missing, duplicated, altered or out of order. It waits until all records have arrived,
or until --within has passed. You can run it as often as you like.

A saved position is checked before it is used, so a log that an unclean leader election has
truncated is a fault. --from-start compares again all that the source still has, for as
long as that takes.

The last lines name what limits the verdict, such as another producer's records. Under
read_committed, watch waits up to half of --within for open source transactions to end.

Partitions that were added after the start, and topics that the connector selected
later, are compared from their first record.

Without exactly-once support, a worker crash causes duplicates. If there are
more than attest.maxDuplicates, watch exits with status 7 and prints the command that
acknowledges them: --acknowledge-duplicates N --reason WHY. That records your name,
raises the limit to exactly N, and watches again. Missing, altered or
reordered records cannot be acknowledged.

watch also reports what disrupts the cutover: an old job that runs again, new records of
another producer on the target, and a connector that was deleted, stopped or paused. It
then exits with status 4, even if every record is proven. After a rollback, and during
the stop for a later wave, none of these is reported.

--until sets where the comparison ends: boundary after the first record of each
partition, records=N after N records, and caught-up when the lag is zero. --within
still limits the time. The status command reports the stage "proven" only after a
watch that has compared all partitions to their end, so not after boundary, records=N
or --shard.

watch writes state.dir/proof.json for every outcome, and records the file's SHA-256 in
state.dir/journal.jsonl. It notes its progress in the state topic. It exits with status 0
if everything is proven, 7 if records are missing or altered or Connect has committed
records that the target lacks, 8 if time ran out, and 6 if there is no progress. If the copy
is stopped on purpose, or connector.verify is false, there is a proof only for a fault or with
--from-start, and the status 0 means that the copy is healthy.

If a worse proof replaces a good one, the good one is kept in state.dir/proofs. After a
rollback, watch still checks for loss, and a failed proof replaces proof.json. An
incomplete proof then goes to state.dir/proofs, and the earlier result stays. Once Flink
writes to the target again, the plan is no longer judged: every partition is pending.

--until and --shard cover the records from the cutover offsets on, and excuse none that has
expired. With --resume, they also save their progress in state.dir/proof.checkpoint.json.

--shard splits the work. With --shard 0/4 to 3/4, four runs (such as the pods of an
Indexed Job) each compare a quarter of the partitions. They write
state.dir/proof-0-of-4.json and so on, which proof merge combines.

--follow keeps verifying during the rollback window. Every minute (--every) it reads on
to the source's end offset and replaces proof.json. --bytes-per-second limits the load
on the clusters. It exits with status 7 at the first round that fails. A disruption is
reported in each round, and does not end it. It ends after --for, or when the rollback
window has passed since the start.

--metrics-addr :9464 serves Prometheus metrics on /metrics while watch runs: offsets, lag,
outcomes, disruptions, Connect's stored offsets and their age, and failed requests. Offsets
and lag by partition are updated in each round of --follow. Before it exits, watch waits
up to two minutes for a final scrape. The endpoint has no authentication, and it reveals
topic names.

To prove that the workers survive a restart, run watch --mark-restart before the restart.
It writes state.dir/restart.json. When all tasks are running again, run watch
--after-restart. It checks that each task runs in a new process, that records arrived,
that no stored offset was rewound, and that there are no more duplicates than one restart
can cause.

Without a state directory, watch gives the same verdict, and saves it only in the state
topic. --until and --shard need the plan.

--follow --apply keeps the connectors as their files say. It applies each change without a
digest, because the reviewed commit is the approval, and it restarts failed tasks. An attempt
that fails is repeated after 1, 2, 4 and at most 32 rounds. A repair still needs a digest, and
so does a connector that a person has stopped or deleted. Two such processes never act at
once, and none acts during the pause of a cutover or a rollback. It has no end, and it also
compares records after the rollback window.

If -f is a directory of migrations, watch proves each one that was started and not rolled
back, and prints a line for each. With --follow, it has no end, and a signal ends it with
status 0. Each round reads the directory again, checks what status checks, and continues
each proof from its saved progress. The proofs take turns, and share --bytes-per-second.
A stage or a problem is printed when it changes. No problem ends the process. proof.json and
the journal change only if a round finds something new. The metrics get the label migration,
and add the stage, what is copying, the connector's and tasks' state, lag and config drift.
After a migration's rollback window, its records are no longer compared, and all else
continues. With --for, watch compares them nevertheless, and ends after that time.`,
		"keep proof.json; or {program} -f migration.yaml rollback",
		func(ctx context.Context) error {
			if err := f.check(); err != nil {
				return err
			}
			o, err := f.options()
			if err != nil {
				return err
			}
			if a.isSet || o.Apply {
				return a.watchSet(ctx, o, f)
			}
			return a.watch(ctx, o, f)
		})
	f.add(cmd)
	return cmd
}

// watch compares both clusters. f holds the flags that are not among the library's options.
func (a *app) watch(ctx context.Context, o workspace.WatchOptions, f watchFlags) error {
	if f.metricsAddr != "" {
		a.metrics = prommetrics.NewWatch(time.Now)
	}
	return a.inService(func(ctx context.Context, s *session.Session) error {
		if f.duplicates.Value > 0 {
			plan, err := session.ReadPlan(s.Dir)
			if err != nil && !errors.Is(err, session.ErrNoPlan) {
				return err
			}
			if err := s.Steps.AcknowledgeDuplicates(ctx, plan, f.duplicates); err != nil {
				return err
			}
			a.note("recorded: %s acknowledges %s", escape.Line(f.duplicates.By), english.Count(f.duplicates.Value, "duplicate"))
		}
		p := a.progress()
		o.Progress = p.Show
		if a.metrics != nil {
			stop, err := a.serveMetrics(ctx, f.metricsAddr, a.metrics)
			if err != nil {
				return err
			}
			defer stop()
			alias, _ := s.SourceAlias(ctx)                                                                    // the watch reports a connector that cannot be read
			plan := &offsetmap.Plan{Body: offsetmap.Body{Connector: offsetmap.Connector{SourceAlias: alias}}} // PollOffsets needs no more of it
			polling, cancel := context.WithCancel(ctx)
			var poller sync.WaitGroup
			poller.Go(func() { a.metrics.PollOffsets(polling, s.Workers, plan, s.Connector.Name) })
			defer func() { cancel(); poller.Wait() }()
			o.Progress = func(w migration.WatchProgress) { a.metrics.Progress(w); p.Show(w) }
		}
		if o.Follow != nil {
			o.Follow.Round = a.printRound
		}
		proof, err := workspaceOf(s).Watch(ctx, o)
		p.End()
		if a.metrics != nil && proof != nil {
			a.metrics.Proof(proof)
			a.awaitScrape(ctx, a.metrics.Comparison)
		}
		if proof == nil && err == nil {
			return a.printNoProof(s, o)
		}
		verdict := a.printProof(proof, err)
		if ofPlan := proof == nil || proof.Plan != ""; ofPlan && o.Follow != nil && ctx.Err() == nil {
			a.note("note: to watch without an end, also after the rollback window and after another cutover, " +
				"run watch --follow with -f set to the parent of this migration's directory")
		}
		return a.afterWatch(o, proof, verdict)
	})(ctx)
}

// noProofDocument is the output of a watch that had nothing to compare.
type noProofDocument struct {
	Connector string `json:"connector"`
	Outcome   string `json:"outcome"`
	Reason    string `json:"reason"`
}

// printNoProof says why a healthy copy was not compared.
func (a *app) printNoProof(s *session.Session, o workspace.WatchOptions) error {
	d := noProofDocument{Connector: s.Connector.Name, Outcome: "not-compared", Reason: "the connector is stopped or deleted on purpose"}
	if verifies := s.Connector.Verify; verifies != nil && !*verifies && !o.FromStart {
		d.Reason = "connector.verify is false"
		a.note("nothing was compared, because %s; {run:watch --from-start} compares once", d.Reason)
	} else {
		a.note("nothing was compared, because %s", d.Reason)
	}
	return a.printValue(d, func(io.Writer) {})
}

// watchSet proves or follows the migrations of a directory.
func (a *app) watchSet(ctx context.Context, o workspace.WatchOptions, f watchFlags) error {
	collectGarbageAt(collectStreamAt)
	serves := f.metricsAddr != ""
	if idle := serves && o.Follow == nil; idle || f.shard != "" || f.duplicates.Value > 0 {
		return hint.Usagef("on a directory, --metrics-addr requires --follow; --shard and --acknowledge-duplicates need -f with one migration")
	}
	if serves {
		var metrics prommetrics.Set
		stop, err := a.serveMetrics(ctx, f.metricsAddr, &metrics)
		if err != nil {
			return err
		}
		defer stop()
		o.Rounds = metrics.Rounds
	}
	if plain := a.errs; o.Follow != nil {
		a.errs = timedLog{plain}
		defer func() { a.errs = plain }()
	}
	if !a.isSet {
		return a.inService(func(ctx context.Context, s *session.Session) error {
			_, err := workspaceOf(s).Watch(ctx, o)
			return err
		})(ctx)
	}
	if a.pod != nil && o.Follow != nil {
		return a.pod.Follow(ctx, a.set(), o)
	}
	results, err := a.set().Watch(ctx, o)
	if o.Follow != nil {
		return err
	}
	if len(results) == 0 {
		return a.errNoMigration(err)
	}
	defer explainEach(a, a.errs, results)
	return errors.Join(err, a.printValue(documentsOf(a, results), func(w io.Writer) {
		skipped := a.whySkipped(ctx, results)
		for _, r := range results {
			var text string
			var limits []string
			switch {
			case r.Value != nil:
				text, limits = summaryOf(r.Value)
			case r.Err != nil:
				text = "not compared"
			default:
				text = "skipped: " + cmp.Or(skipped[r.Name], "see its status")
			}
			fmt.Fprintf(w, "%s\t%s\n", escape.Name(r.Name), text)
			tables.Lines(w, "\tlimit: ", limits)
		}
	}))
}

// whySkipped returns, by name, why migrations have neither a proof nor an error. It leaves out those whose status does not say.
func (a *app) whySkipped(ctx context.Context, results []workspace.Result[*migration.Proof]) map[string]string {
	set := a.set()
	set.Only = nil
	for _, r := range results {
		if r.Value == nil && r.Err == nil {
			set.Only = append(set.Only, r.Name)
		}
	}
	if set.Only == nil {
		return nil
	}
	reasons := map[string]string{}
	statuses, _ := set.Status(ctx) // the watch has reported the problems
	for _, r := range statuses {
		switch s := r.Value; {
		case s == nil:
		case s.Stage == migration.StageSuspended:
			reasons[r.Name] = "connector.state is stopped"
		case s.Stage == migration.StageEnded:
			reasons[r.Name] = "connector.state is absent"
		case s.Stage == migration.StageRolledBack, s.Stage == migration.StageHandedBack:
			reasons[r.Name] = "it is rolled back"
		case s.InService && s.Unverified:
			reasons[r.Name] = "connector.verify is false"
		default:
			reasons[r.Name] = fmt.Sprint("its stage is ", tables.PlainStage(s.Stage))
		}
	}
	return reasons
}

// printRound prints the summary of a round of watch --follow.
func (a *app) printRound(p *migration.Proof, verdict error) error {
	if a.metrics != nil {
		a.metrics.Proof(p)
	}
	summary, limits := summaryOf(p)
	a.note("%s %s", p.CreatedAt, summary)
	for _, limit := range limits {
		a.note("  limit: %s", escape.Line(limit))
	}
	for _, d := range p.Disruptions {
		a.note("warning: %s", escape.Line(d.Detail))
	}
	if errors.Is(verdict, migration.ErrNoProgress) {
		problem, _, _ := strings.Cut(verdict.Error(), "\n")
		a.note("warning: %s", escape.Line(problem))
	}
	return nil
}

// summaryOf describes a proof in one line. If the limits do not fit, it returns them for the lines below.
func summaryOf(p *migration.Proof) (line string, limits []string) {
	var open []offsetmap.TopicPartition
	for _, one := range p.Partitions {
		if !history.IsSuccess(one.Outcome) && one.Outcome != "nothing-to-copy" {
			open = append(open, one.TopicPartition)
		}
	}
	clauses := p.Limits()
	if !fitInLine(clauses) {
		limits = clauses
		clauses = []string{"see the limits below"}
	}
	if len(open) > 0 {
		clauses = append(clauses, "no proof of "+english.List(open, 3))
	}
	line = fmt.Sprintf("%s: %s, %d copied, missing %d, pending %d, duplicates %d%s%s%s",
		outcomeLabel(p), english.Count(p.Records, "record"), p.Copied, p.Missing, p.Pending, p.Repeated, otherFaults(p), otherRecords(p), limitClauses(clauses))
	return line, limits
}

// otherFaults continues a list of counts with those that a healthy copy does not have.
func otherFaults(p *migration.Proof) (text string) {
	if p.Altered > 0 {
		text += fmt.Sprintf(", altered %d", p.Altered)
	}
	if p.OutOfOrder > 0 {
		text += fmt.Sprintf(", out of order %d", p.OutOfOrder)
	}
	if p.Lost > 0 {
		text += acceptedLoss(p)
	}
	return text
}

// acceptedLoss continues a list of counts with the waived offsets. The proof of a plan does not count
// those of a repair, but names them in an unprovable partition, which a total of 0 would contradict.
func acceptedLoss(p *migration.Proof) string {
	if p.Lost == 0 && slices.ContainsFunc(p.Partitions, func(one migration.PartitionProof) bool { return one.Outcome == "unprovable" }) {
		return ""
	}
	return fmt.Sprintf(", accepted as lost %d", p.Lost)
}

// outcomeLabel keeps the proof of a disrupted or undone cutover, or of an unverified copy, from reading as a plain success.
func outcomeLabel(p *migration.Proof) string {
	switch {
	case len(p.Disruptions) > 0:
		return fmt.Sprintf("disrupted (records: %s)", p.Outcome)
	case p.RolledBack:
		return fmt.Sprintf("rolled back (records: %s)", p.Outcome)
	case p.Outcome == history.OutcomeComparedOnce:
		return p.Outcome + " (connector.verify is false)"
	}
	return p.Outcome
}

// otherRecords continues a list of counts with the target's records that are not copies, if it has any.
func otherRecords(p *migration.Proof) (text string) {
	if p.Foreign > 0 {
		text += fmt.Sprintf(", foreign %d", p.Foreign)
	}
	if p.Older > 0 {
		text += fmt.Sprintf(", could not be counted %d", p.Older)
	}
	return text
}

// printProof prints a proof, which may be nil, and returns its verdict.
func (a *app) printProof(proof *migration.Proof, verdict error) error {
	if proof == nil {
		return verdict
	}
	return errors.Join(verdict, a.print(proof.Encode, func(w io.Writer) { proofTable(w, proof, maxRows) }))
}

// afterWatch prints the next step, or adds it to the verdict.
func (a *app) afterWatch(o workspace.WatchOptions, proof *migration.Proof, verdict error) error {
	h := hint.Of(verdict)
	unproven := h.Kind == hint.NotProven && h.Next.IsZero()
	switch {
	case unproven && proof == nil && !errors.As(verdict, new(*migration.RefusedError)): // the journal records no start
		return notStarted(verdict)
	case unproven && o.AfterRestart: // a plain watch would pass
		return hint.Next(verdict, "%s; if the restart cannot be proven, attest it under acceptance.restart",
			hint.Step{"watch", "--after-restart", "--within", o.Within.String()})
	case verdict != nil:
	case o.BeforeRestart:
		a.next("watch", "--after-restart")
	case proof.Shard != nil || proof.RolledBack || proof.Plan == "":
	case !proof.ReachesEnd():
		a.next("watch")
	default:
		a.next("accept")
	}
	return verdict
}

// screenRows is how many partitions leave room on a screen for what follows them.
const screenRows = 20

// proofTable lists all partitions if there are no more than most. Otherwise it lists one screen of
// them, the worst first.
func proofTable(w io.Writer, p *migration.Proof, most int) {
	rows := p.Partitions
	if len(rows) > tables.Limit(w, most) {
		rank := map[string]int{"failed": -1, "proven": 1, "compared-once": 1, "nothing-to-copy": 2}
		rows = slices.SortedStableFunc(slices.Values(rows), func(a, b migration.PartitionProof) int {
			return cmp.Or(rank[a.Outcome]-rank[b.Outcome], cmp.Compare(b.Repeated, a.Repeated))
		})[:screenRows]
	}
	proofRows(w, rows)
	if more := len(p.Partitions) - len(rows); more > 0 {
		fmt.Fprintf(w, "and %s (unproven ones are listed first): -o wide lists all\n", english.Count(more, "more partition"))
	}
	proofEnd(w, p)
}

func proofRows(w io.Writer, partitions []migration.PartitionProof) {
	tables.Line(w, "PARTITION", "C", "FIRST", "END", "RECORDS", "COPIED", "MISSING", "ALTERED", "REORDERED", "DUPLICATES", "OUTCOME",
		tables.IfWide("TARGET TOPIC", "LAG", "PENDING", "EARLY", "FOREIGN", "UNPROVABLE", "LOST"))
	for _, p := range partitions {
		outcome := p.Outcome
		if p.Reason != "" {
			outcome += ": " + p.Reason
		}
		tables.Line(w, p.TopicPartition, p.Next, tables.Dash(p.First), p.End, p.Records, p.Copied, p.Missing, p.Altered, p.OutOfOrder, p.Repeated, outcome,
			tables.IfWide(p.TargetTopic, p.Lag, p.Pending, p.Early, p.Foreign, p.Unprovable, p.Lost))
	}
}

// proofEnd prints the causes of a failure, what a restart has shown, and the verdict.
func proofEnd(w io.Writer, p *migration.Proof) {
	fmt.Fprintln(w)
	tables.Lines(w, "cause: ", p.Causes)
	if r := p.Restart; r != nil {
		fmt.Fprintf(w, "since the last check before the restart, at %s: %s copied, %s (up to %d expected from the restart)\n",
			r.MarkedAt, english.Count(r.Copied, "record"), english.Count(r.Repeated, "duplicate"), r.Allowed)
		for _, task := range r.Tasks {
			seen := "restarted"
			if !task.Restarted {
				seen = "no restart was detected"
			}
			fmt.Fprintf(w, "task %d: %s -> %s, %s\n", task.ID, cmp.Or(task.Before, "none"), task.After, seen)
		}
		fmt.Fprintln(w)
	}
	if p.Plan != "" {
		fmt.Fprintf(w, "plan %s\n", p.Plan)
	}
	limits := printLongLimits(w, p.Limits())
	fmt.Fprintf(w, "%s: ", outcomeLabel(p))
	if p.Shard != nil {
		fmt.Fprintf(w, "shard %s, ", p.Shard)
	}
	if !p.ReachesEnd() {
		fmt.Fprintf(w, "limited by --until %s, ", p.Until)
	}
	fmt.Fprintf(w, "%s, %s, %d copied, missing %d, altered %d, out of order %d, duplicates %d%s%s%s\n",
		english.Count(len(p.Partitions), "partition"), english.Count(p.Records, "record"),
		p.Copied, p.Missing, p.Altered, p.OutOfOrder, p.Repeated, otherRecords(p), acceptedLoss(p), limitClauses(limits))
}

// watchFlags are the flags of watch.
type watchFlags struct {
	runFlags
	set        *pflag.FlagSet
	how        workspace.WatchOptions // the flags that need no parsing
	until      string
	duplicates offsetmap.Attestation[int64] // to acknowledge; none if the value is 0
}

// runFlags are the flags that watch and compare share.
type runFlags struct {
	shard, metricsAddr string
	follow             followFlags
}

// followFlags are --follow and the flags that pace it.
type followFlags struct {
	on bool
	migration.FollowOptions
}

// add defines the flags that both commands describe in the same words.
func (f *runFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.shard, "shard", "", "compare one share of the partitions, as INDEX/COUNT with INDEX from 0; auto/COUNT takes the index from JOB_COMPLETION_INDEX, which an Indexed Job sets")
	flags.DurationVar(&f.follow.Every, "every", time.Minute, "with --follow, the time from one round to the next")
	flags.StringVar(&f.metricsAddr, "metrics-addr", "", "serve metrics for Prometheus at this address during the comparison, such as :9464 or 127.0.0.1:9464")
}

// check returns a usage error for an invalid value, or for a flag that needs or excludes --follow.
func (f followFlags) check(changed func(flag string) bool, with, without []string) error {
	if i := slices.IndexFunc(without, changed); f.on && i >= 0 {
		return hint.Usagef("--%s cannot be combined with --follow: use --for to set the duration; each round reads to the source's end offset", without[i])
	}
	if i := slices.IndexFunc(with, changed); !f.on && i >= 0 {
		return hint.Usagef("--%s requires --follow", with[i])
	}
	switch {
	case changed("every") && f.Every <= 0, changed("for") && f.For <= 0, changed("bytes-per-second") && f.BytesPerSecond <= 0:
		return hint.Usagef("--every, --for and --bytes-per-second: want a value above 0")
	}
	return nil
}

func (f *watchFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	f.set = flags
	flags.DurationVar(&f.how.Within, "within", 10*time.Minute, "how long to wait for all records")
	flags.StringVar(&f.until, "until", "end", "where to stop: end (the source's current end offset), "+
		"boundary or boundary=N (the first N records of each partition), records=N (N records in total), caught-up (when the lag is zero)")
	f.runFlags.add(flags)
	flags.BoolVar(&f.follow.on, "follow", false, "keep verifying, in rounds, until the rollback window has passed; on a directory, without an end")
	flags.BoolVar(&f.how.Apply, "apply", false, "with --follow, also apply each change of the files without a digest, and restart failed tasks")
	flags.DurationVar(&f.follow.For, "for", 0, "with --follow, how long (default until the rollback window has passed since the start; on a directory, without an end)")
	flags.Int64Var(&f.follow.BytesPerSecond, "bytes-per-second", 0, "with --follow, the average read rate of all comparisons, from both clusters together (default no limit)")
	flags.BoolVar(&f.how.BeforeRestart, "mark-restart", false,
		"before a planned restart of the workers: watch until the lag is zero, then save the task assignments and Connect's offsets in restart.json")
	flags.BoolVar(&f.how.AfterRestart, "after-restart", false, "after the restart: prove that all tasks are running again and resumed from the saved offsets")
	flags.BoolVar(&f.how.FromStart, "from-start", false, "compare again all records that the source still has, instead of only the new ones")
	flags.BoolVar(&f.how.Resume, "resume", false, "in a proof from the cutover offsets, continue where the last watch --resume of this plan stopped")
	flags.Int64Var(&f.duplicates.Value, "acknowledge-duplicates", 0, "first record that consumers tolerate this many duplicates, the number that the watch command has counted")
	flags.StringVar(&f.duplicates.Reason, "reason", "", "with --acknowledge-duplicates, why consumers tolerate them")
	flags.StringVar(&f.duplicates.By, "by", program.User(), "with --acknowledge-duplicates, who acknowledges them")
}

// check returns a usage error for flags that cannot be combined or have invalid values.
func (f *watchFlags) check() error {
	changed := f.set.Changed
	switch {
	case !changed("acknowledge-duplicates"):
		if changed("reason") || changed("by") {
			return hint.Usagef("--reason and --by go with --acknowledge-duplicates only")
		}
	case f.duplicates.Value <= 0:
		return hint.Usagef("--acknowledge-duplicates %d: give the number of duplicates that the watch command has counted", f.duplicates.Value)
	case strings.TrimSpace(f.duplicates.Reason) == "":
		return hint.Usagef("--acknowledge-duplicates needs --reason: why consumers tolerate the duplicates")
	case strings.TrimSpace(f.duplicates.By) == "":
		return hint.Usagef("--acknowledge-duplicates needs --by: who acknowledges the duplicates")
	case f.duplicates.Check() != nil:
		return hint.Usagef("--acknowledge-duplicates: %v", f.duplicates.Check())
	}
	with, without := []string{"every", "for", "bytes-per-second"}, []string{"within", "until", "from-start"}
	if f.how.Apply && (!f.follow.on || f.shard != "") {
		return hint.Usagef("--apply requires --follow, and cannot be combined with --shard")
	}
	before, after := f.how.BeforeRestart, f.how.AfterRestart
	restart, both := before || after, before && after
	limitsRestart := restart && slices.ContainsFunc(append(with, "until", "shard", "follow"), changed)
	if both || limitsRestart {
		return hint.Usagef("a restart check covers the whole plan until the lag is zero: " +
			"give either --mark-restart or --after-restart, optionally with --within and --resume")
	}
	return f.follow.check(changed, with, without)
}

// options converts the flags to the library's options.
func (f *watchFlags) options() (o workspace.WatchOptions, err error) {
	o = f.how
	if f.follow.on {
		o.Follow = &f.follow.FollowOptions
	}
	if o.Until, err = migration.ParseUntil(f.until); err != nil {
		return o, hint.Usagef("--%v", err)
	}
	o.Shard, err = f.parseShard()
	return o, err
}

// parseShard returns the zero Shard without --shard.
func (f *runFlags) parseShard() (s migration.Shard, err error) {
	if f.shard == "" {
		return s, nil
	}
	text := f.shard
	if of, auto := strings.CutPrefix(text, "auto/"); auto {
		index, set := os.LookupEnv(indexVariable)
		if !set {
			return s, hint.Usagef("--shard %s: %s is not set (only the pods of an Indexed Job have it); give the index, such as 0/%s", text, indexVariable, of)
		}
		text = index + "/" + of
	}
	if s, err = migration.ParseShard(text); err != nil {
		return s, hint.Usagef("--shard %s: %v", f.shard, err)
	}
	return s, nil
}

// indexVariable holds a pod's index in a Kubernetes Indexed Job.
const indexVariable = "JOB_COMPLETION_INDEX"

func (a *app) proofCommand() *cobra.Command {
	cmd := a.step("merge [FILES]", "Merge the proofs of all shards into proof.json",
		`merge combines the proofs that watch --shard wrote: the given files, or else all
state.dir/proof-*-of-*.json. It refuses if a shard is missing or given twice, or if the
proofs differ in plan, number of shards or --until.

It writes state.dir/proof.json with the outcome that a comparison without shards would have had, and
exits with the status of that outcome. It contacts no cluster.`,
		"keep proof.json; or {program} -f migration.yaml rollback",
		func(context.Context) error {
			s, err := a.openFiles()
			if err != nil {
				return err
			}
			return a.printProof(s.MergeProofs(a.args))
		})
	cmd.Args = cobra.ArbitraryArgs
	parent := &cobra.Command{Use: "proof", Short: "Merge the proofs that watch --shard wrote", Args: cobra.NoArgs}
	parent.AddCommand(cmd)
	return parent
}
