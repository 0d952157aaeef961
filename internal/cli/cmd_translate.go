package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/translate"
)

const translateHelp = `translate maps each offset that a consumer group has committed on the source to the offset
of the same record on the target. It saves the result as state.dir/translate/plan.json
and changes nothing on the clusters. Each row shows the method used and the maximum number
of records that the group will read again. An offset that cannot be translated blocks the plan.

While the source is available, run translate --record regularly, with state.dir at the
target's site. If the source is lost, translate --recorded makes the plan from the last
recording and the target only.

A migration file must list topics; positions and attest are optional. The command then does
not contact Connect, so connector.config must match the running connector's config.

In place of a file, give translate and its subcommands the flags that name a copy for compare.
With --connect and --connector, the config and the offset syncs are that connector's. Without
them, records are found by content and timestamp. compare --groups prints such a command.
The state directory is then flinkmm2-state, in the current directory.`

// stateWithoutFile is the state directory of a translation that has no migration file.
const stateWithoutFile = "flinkmm2-state"

// waiverFlags adds the flags that waive findings for one run, and parses them before the command runs.
// It returns the value of --by. The accept list in the migration file is for the offset plan; an entry
// there would outlast the situation that the operator reviewed.
func waiverFlags(cmd *cobra.Command, into *[]offsetmap.Acceptance) *string {
	findings := cmd.Flags().StringArray("accept", nil, "waive a finding, given as `CHECK=SCOPE`; repeatable")
	reason := cmd.Flags().String("reason", "", "why the findings can be waived")
	by := cmd.Flags().String("by", program.User(), "name of the responsible person")
	cmd.MarkFlagsRequiredTogether("accept", "reason")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		for _, text := range *findings {
			check, scope, ok := strings.Cut(text, "=")
			if !ok {
				return hint.Usagef("--accept %q: want CHECK=SCOPE, such as %s=billing/orders-0", text, translate.CheckRewind)
			}
			*into = append(*into, offsetmap.Acceptance{Check: check, Scope: scope, By: *by, Reason: *reason})
		}
		return nil
	}
	return by
}

func (a *app) translateCommand() *cobra.Command {
	var (
		record, recorded bool
		every            time.Duration
		groups           string
		o                translate.PlanOptions
	)
	cmd := a.step("translate", "Translate consumer group offsets from the source to the target", translateHelp,
		"{program} -f migration.yaml translate apply --digest DIGEST",
		a.translating(func(ctx context.Context, t *translation) error {
			if every != 0 && (!record || every < time.Second) {
				return hint.Usagef("--every %s: want 1s or more, together with --record", every)
			}
			pattern, err := regexp.Compile("(?s)^(?:" + groups + ")$")
			if err != nil {
				return hint.Usagef("--groups: %v", err)
			}
			t.groups = translate.RecordOptions{Groups: o.Groups, Filter: pattern.MatchString}
			if record {
				return a.keepRecording(ctx, t, every)
			}
			recording, err := t.store.Recording()
			if err == nil && !recorded {
				recording, err = t.record(ctx, recording)
			}
			switch {
			case err != nil:
				return err
			case recording == nil:
				return hint.Next(hint.Blockedf("there is no recording in %s; a recording can only be made while the source is available", t.store.Dir),
					"{run:translate --record}")
			}
			plan, err := translate.MakePlan(ctx, t.TargetClient, recording, o)
			if err != nil {
				return err
			}
			if err := t.store.SavePlan(ctx, plan); err != nil {
				return err
			}
			return a.showTranslation(plan)
		}))
	f := cmd.Flags()
	f.StringArrayVar(&o.Groups, "group", nil, "a group on the source; repeatable (default all groups with offsets for the topics)")
	f.StringVar(&groups, "groups", ".*", "a regular expression for whole names of groups on the source")
	f.BoolVar(&record, "record", false, "make no plan; save the data that a plan will need if the source is lost")
	f.DurationVar(&every, "every", 0, "with --record: record at this interval until interrupted")
	f.BoolVar(&recorded, "recorded", false, "plan from the last recording, without contacting the source")
	f.StringVar(&o.Prefix, "shadow", "", "rehearse: add this `PREFIX` to each group's name on the target")
	f.BoolVar(&o.TimestampOnly, "timestamp-only", false, "translate by timestamp only; groups read more duplicates")
	waiverFlags(cmd, &o.Acceptances)
	for _, other := range []string{"recorded", "shadow", "timestamp-only", "accept"} {
		cmd.MarkFlagsMutuallyExclusive("record", other)
	}
	cmd.MarkFlagsMutuallyExclusive("groups", "group")
	cmd.MarkFlagsMutuallyExclusive("groups", "recorded")
	a.translated.define(cmd.PersistentFlags())
	cmd.AddCommand(a.translationSteps()...)
	return cmd
}

// keepRecording stops at the first failure and keeps the last good recording. A recorder
// that failed silently would be noticed only after the source is lost.
func (a *app) keepRecording(ctx context.Context, t *translation, every time.Duration) error {
	last, err := t.store.Recording()
	if err != nil {
		return err
	}
	for {
		if last, err = t.record(ctx, last); err != nil {
			return err
		}
		if err := t.store.SaveRecording(last); err != nil {
			return err
		}
		s := last.Summary()
		for _, f := range s.Findings {
			if f.Severity == offsetmap.Block {
				a.note("warning: %s", f.Detail)
			}
		}
		err := a.printValue(s, textf("recorded at %s: groups %d, offsets %d, offset syncs %d\n", s.At, s.Groups, s.Offsets, s.Syncs))
		if err != nil || every == 0 {
			return err
		}
		if ctxtime.Sleep(ctx, every) != nil {
			return nil //nolint:nilerr // a signal is the normal end
		}
	}
}

func (a *app) showTranslation(plan *translate.Plan) error {
	if err := a.print(plan.Encode, func(w io.Writer) { translationTable(w, plan) }); err != nil {
		return err
	}
	a.next("translate", "apply", "--digest", plan.Digest)
	return nil
}

func translationTable(w io.Writer, plan *translate.Plan) {
	b := plan.Body
	tables.Line(w, "GROUP", "PARTITION", "SOURCE", "TARGET", "METHOD", "MAX REPEATS", "BACKUP", "BY MM2", "BY TIME")
	var repeats int64
	for _, r := range b.Rows {
		repeats += r.RepeatsAtMost
		tables.Line(w, named(r.TargetGroup), r.Target, tables.Dash(r.Committed), r.Translated, r.Method,
			r.RepeatsAtMost, tables.Dash(r.Backup), tables.Dash(r.Checkpoint), tables.Dash(r.Timestamp))
	}
	tables.Line(w)
	for _, r := range b.Rows {
		if len(r.Notes) > 0 {
			tables.Line(w, fmt.Sprintf("%s %s: %s", named(r.TargetGroup), r.Target, strings.Join(r.Notes, "; ")))
		}
	}
	printEach(w, b.Findings)
	tables.Line(w, "clusters", b.Source+" to "+b.Target)
	tables.Fieldf(w, "repeats", "at most %d, plus what the groups read after the commits recorded at %s", repeats, b.RecordedAt)
	tables.Line(w, "expires", b.ExpiresAt)
	tables.Line(w, "plan", plan.Digest)
}

func (a *app) translationSteps() []*cobra.Command {
	return []*cobra.Command{
		a.step("show", "Print the last translation plan", "show prints state.dir/translate/plan.json for review. It does not contact any broker.",
			"{program} -f migration.yaml translate apply --digest DIGEST",
			a.translating(func(_ context.Context, t *translation) error {
				plan, err := t.store.Plan()
				if err != nil {
					return err
				}
				return a.showTranslation(plan)
			})),
		a.groupsStep("apply", "Commit a translation plan to the target's groups",
			`apply commits the plan's offsets to the target's groups and reads them back. It writes
nothing if a group has members, if a current offset matches neither the backup nor the plan,
or if the topics no longer match the plan. It is safe to rerun, and does not contact the source.

Brokers cannot see consumers that assign partitions themselves, such as Flink's. Stop those
consumers on the target first. Also stop any MirrorCheckpointConnector that syncs group offsets.`,
			"start the consumers on the target", "the plan's offsets", translate.Store.Apply),
		a.step("verify", "Check that the target's groups have the plan's offsets",
			"verify checks that the target's groups have exactly the offsets of the last plan. It writes nothing.",
			"start the consumers on the target",
			a.translating(func(ctx context.Context, t *translation) error {
				plan, err := t.store.Plan()
				if err == nil {
					err = translate.Verify(ctx, t.TargetClient, plan)
				}
				if err != nil {
					return err
				}
				return a.printCommitted(plan, "the plan's offsets", 0)
			})),
		a.groupsStep("restore", "Restore the group offsets that the target had before a plan",
			`restore resets the target's groups to the backup in the plan, and deletes offsets that did not
exist before. It writes nothing if a group has members or has committed since apply.`,
			"{program} -f migration.yaml translate", "the backup", translate.Store.Restore),
	}
}

// groupsStep returns a command that writes group offsets after approval.
func (a *app) groupsStep(name, short, long, next, which string, write func(translate.Store, context.Context, *kgo.Client, string, string) (*translate.Plan, int, error)) *cobra.Command {
	var approval migration.Approval
	cmd := a.step(name, short, long, next, a.translating(func(ctx context.Context, t *translation) error {
		plan, written, err := write(t.store, ctx, t.TargetClient, approval.Digest, approval.By)
		if err != nil {
			return err
		}
		return a.printCommitted(plan, which, written)
	}))
	return withApproval(cmd, &approval, "digest of the plan that was reviewed", "plan", "translate show prints it")
}

func (a *app) printCommitted(plan *translate.Plan, which string, written int) error {
	return a.printValue(struct {
		Plan    string `json:"plan"`
		Offsets int    `json:"offsets"`
		Written int    `json:"written"`
	}{plan.Digest, len(plan.Body.Rows), written}, textf("the target's groups hold %s: %d read back, %d written\n", which, len(plan.Body.Rows), written))
}

// translation is a migration whose groups are moved. Its clients connect only when they
// are used, since the source may be gone.
type translation struct {
	*session.Session
	store  translate.Store
	groups translate.RecordOptions // selects the groups to record
	flow   func(*config.Migration) (translate.Flow, error)
}

func translationStore(m *config.Migration) translate.Store {
	return translate.Store{
		Dir: filepath.Join(m.State.Dir, "translate"), Connector: m.Connector.Name,
		Tool: &offsetmap.Tool{Name: program.Earlier, Version: version()},
	}
}

// withoutPositions makes positions optional, for commands that work on a running connector.
func withoutPositions(m *config.Migration) { m.NoPositions = true }

func (a *app) translating(do func(context.Context, *translation) error) func(context.Context) error {
	return func(ctx context.Context) error {
		t := &translation{flow: translatedFlow}
		m, err := a.migrationToTranslate(ctx, t)
		if err != nil {
			return err
		}
		t.Session = session.New(m, a.options())
		t.store = translationStore(m)
		defer t.Close()
		if err := t.OpenKafka(); err != nil {
			return err
		}
		return hintTranslation(do(ctx, t))
	}
}

// migrationToTranslate reads the migration file, or describes the copy that the flags name. It then
// replaces t.flow, which lists the topics only for a recording, since the source may be gone.
func (a *app) migrationToTranslate(ctx context.Context, t *translation) (*config.Migration, error) {
	f := &a.translated
	if f.arguments() == "" {
		err := a.readFile(withoutPositions)
		return a.read, err
	}
	if a.ignoreExportedFile(); a.file != "" {
		return nil, hint.Usagef("give either -f or the flags that name the clusters and the topics, not both")
	}
	var o compare.Options
	selection, err := a.findCopy(ctx, f, &o)
	if err != nil {
		return nil, invalidAsUsage(err)
	}
	t.flow = func(m *config.Migration) (translate.Flow, error) {
		flow := translate.Flow{Isolation: offsetmap.ReadCommitted}
		_, err := o.Select(ctx, selection)
		if err == nil && f.connector != "" {
			if m.Config, err = f.workers.Config(ctx, f.connector); err == nil {
				flow, err = translate.FlowOf(m.Config, collect.SortedKeys(o.Topics)...)
			}
		}
		flow.Topics = o.Topics
		return flow, invalidAsUsage(f.explainLogin(err))
	}
	m := &config.Migration{SourceCluster: f.clusters["source"], TargetCluster: f.clusters["target"]}
	m.State.Dir = stateWithoutFile
	m.Connector.Name = f.connector
	a.note("note: the state directory is %s; it holds the plans and their backups", stateWithoutFile)
	return m, nil
}

// hintTranslation adds hints for a translation plan, in place of those for an offset plan.
func hintTranslation(err error) error {
	_, blocked := errors.AsType[*offsetmap.BlockedError](err)
	switch {
	case !hint.Of(err).Next.IsZero():
	case errors.Is(err, lock.ErrLocked):
		return hint.Next(err, "{again}, after the other process has finished")
	case blocked:
		return hint.Next(err, "{again}, after you fix the findings; to waive one when planning, add --accept CHECK=SCOPE --reason TEXT")
	case migration.ExitStatus(err) == migration.ExitDrift:
		return hint.Next(err, "{run:translate}, for a new plan (with --recorded if the source is lost)")
	}
	return err
}

func translatedFlow(m *config.Migration) (translate.Flow, error) {
	if len(m.Topics) == 0 {
		return translate.Flow{}, config.InFile(m.Path, errors.New("topics: missing: list the source topics whose group offsets you want to translate"))
	}
	flow, err := translate.FlowOf(m.Config, m.Topics...)
	if err != nil {
		return flow, config.InFile(m.Path, fmt.Errorf("connector.config: %w", err))
	}
	return flow, nil
}

func (t *translation) record(ctx context.Context, previous *translate.Recording) (*translate.Recording, error) {
	if err := t.ReadConnectorConfig(ctx, t.Migration); err != nil {
		return nil, err
	}
	flow, err := t.flow(t.Migration)
	if err != nil {
		return nil, err
	}
	if err := t.ReachKafka(ctx); err != nil {
		return nil, err
	}
	t.groups.Previous = previous
	r, err := translate.Record(ctx, t.SourceClient, t.TargetClient, flow, t.groups)
	if err != nil {
		return nil, hint.Next(fmt.Errorf("cannot record the groups: %w", err), "{run:translate --recorded}, if the source is lost")
	}
	return r, nil
}
