package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/diagnose"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/schemaids"
)

type delayFlags struct {
	delay.Options
	window, limit time.Duration
	address       string
}

type delayDocument struct {
	header
	delay.Sample
}

func (a *app) delayCommand() *cobra.Command {
	f := delayFlags{HowToAccept: waiveByFlag}
	var cmd *cobra.Command
	cmd = a.flowsCommand("delay", "Measure the replication lag of each topic, in seconds",
		`delay shows the age of the first source record that is not yet copied. It takes two
samples to tell whether a topic is idle, keeping-up, slow or stalled. For comparison, it
also shows the age of the last copied heartbeat and of the target's newest timestamp.
Of more than 20 topics, the healthy ones share one line; -o wide lists them all.

It exits with status 3 if a topic is stalled or unknown, if its delay exceeds --max, or if
the source has deleted records that may not have been copied.`,
		func(ctx context.Context, flows *config.Flows) error {
			switch limited := cmd.Flags().Changed("max"); {
			case f.window < 0 || f.limit < 0:
				return hint.Usagef("--window and --max cannot be negative")
			case f.address != "" && (f.window == 0 || limited):
				return hint.Usagef("--metrics-addr requires a --window greater than 0s, and cannot be used with --max")
			case f.address != "":
				return a.serveDelay(ctx, flows, f)
			case !limited:
				f.limit = -1
			}
			return a.showDelay(ctx, flows, f)
		})
	cmd.Flags().StringArrayVar(&f.Topics, "topic", nil, "measure only this source topic (repeatable)")
	cmd.Flags().DurationVar(&f.window, "window", 10*time.Second, "the time between two samples; 0s takes one sample")
	cmd.Flags().DurationVar(&f.limit, "max", 0, "the longest acceptable delay; 0s requires every record to be copied")
	cmd.Flags().StringVar(&f.address, "metrics-addr", "", "take a sample every --window until interrupted, and serve /metrics at this HOST:PORT")
	waiverFlags(cmd, &f.Acceptances)
	return cmd
}

func waiveByFlag(check, scope string) string {
	return fmt.Sprintf("--accept %s=%s --reason TEXT", check, scope)
}

// sample finds the flows again, and measures them.
func (f delayFlags) sample(ctx context.Context, flows *config.Flows, earlier delay.Sample) (delay.Sample, error) {
	set, err := flows.Find(ctx)
	if err != nil {
		return delay.Sample{}, err
	}
	return delay.LookAll(ctx, set, f.Options, earlier)
}

func (a *app) showDelay(ctx context.Context, flows *config.Flows, f delayFlags) error {
	s, err := f.sample(ctx, flows, delay.Sample{})
	if err == nil && f.window > 0 && len(s.Flows) > 0 {
		err = a.flowsWindow(f.window)(ctx)
		if err == nil {
			s, err = f.sample(ctx, flows, s)
		}
	}
	if err != nil {
		return err
	}
	d := delayDocument{headerOf("Delay"), s}
	return cmp.Or(a.printValue(d, d.table), hint.Next(hint.Blocked(s.Check(f.limit)), "{run:diagnose}"))
}

func secondsCell(s *float64) string {
	if s == nil {
		return "-"
	}
	return fmt.Sprintf("%.1fs", *s)
}

func (d delayDocument) table(w io.Writer) {
	for _, f := range d.Flows {
		tables.Line(w, flowTitle(f.ID))
		tables.Line(w, "TOPIC", "STATE", "DELAY", "BACKLOG", "BY NEWEST TIMESTAMP")
		withNote := func(age delay.Age) string {
			return strings.TrimSuffix(secondsCell(age.Seconds)+" ("+age.Note+")", " ()")
		}
		notes := map[string][]string{}
		crowded := len(f.Delay.Topics) > tables.Limit(w, screenRows)
		var healthy []float64 // the delays of the topics that get no row
		for _, t := range f.Delay.Topics {
			if crowded && t.Seconds != nil && slices.Contains([]delay.State{delay.Idle, delay.CaughtUp, delay.KeepingUp}, t.State) {
				healthy = append(healthy, *t.Seconds)
			} else {
				tables.Line(w, t.Topic, t.State, secondsCell(t.Seconds), t.Backlog, withNote(t.NewestTimestamp))
			}
			if t.Note != "" {
				notes[t.Note] = append(notes[t.Note], t.Topic)
			}
			for _, p := range t.Partitions {
				for _, note := range p.Notes {
					notes[note] = append(notes[note], p.String())
				}
			}
		}
		if healthy != nil {
			fmt.Fprintf(w, "idle, caught-up or keeping-up: %d, with a delay of at most %.1fs; -o wide lists them\n", len(healthy), slices.Max(healthy))
		}
		for note, names := range collect.InOrder(notes) {
			tables.Line(w, english.Few(names)+": "+note)
		}
		tables.Line(w, "by heartbeats: "+withNote(f.Delay.Heartbeat))
		tables.Line(w)
	}
	tables.Line(w, "note: "+delay.NotChecked)
	unreadLines(w, d.Unread)
}

const flowsHelp = `

The command is read-only and works with any MirrorMaker 2. -f names a migration file, or
a flows file like this:

  clusters:
    east: {bootstrap: ["east:9092"]}
    west: {properties: west.properties}
  workers:
    - urls: ["http://connect:8083"]

docs/diagnostics.md describes all fields.`

// openFlows reads a flows file, and prints the warnings about it.
func (a *app) openFlows(path string) (*config.Flows, error) {
	flows, err := config.OpenFlows(path, slog.New(&patience{to: a.errs, now: time.Now}))
	if err != nil {
		return nil, err
	}
	a.options().LogProperties(flows.Clusters...)
	for _, w := range flows.Warnings {
		a.note("warning: %s", escape.Line(w))
	}
	return flows, nil
}

// flowsCommand returns a subcommand that inspects all flows.
func (a *app) flowsCommand(name, short, long string, do func(context.Context, *config.Flows) error) *cobra.Command {
	var without []string
	cmd := a.step(name, short, long+flowsHelp, "", func(ctx context.Context) error {
		flows, err := a.openFlows(a.file)
		if err != nil {
			return err
		}
		defer flows.Close()
		flows.Without = without
		err = do(ctx, flows)
		if uncopied, ok := errors.AsType[*flow.NotCopiedError](err); ok {
			return hint.Next(hint.Blocked(err), "%s", hint.Step{"diagnose", "--topic", uncopied.Topics[0]})
		}
		return err
	})
	cmd.Example = "  {program} -f flows.yaml " + name
	cmd.Flags().StringArrayVar(&without, "without", nil, "exclude this connector, for example one that will stay stopped (repeatable)")
	return cmd
}

// flowsWindow returns a window that prints a note before it waits.
func (a *app) flowsWindow(d time.Duration) flow.Window {
	return func(ctx context.Context) error {
		a.note("note: taking the next sample in %s", d)
		return flow.For(d)(ctx)
	}
}

func unreadLines(w io.Writer, all []flow.Unread) {
	for _, u := range all {
		tables.Line(w, "not read: "+u.Name+": "+u.Reason)
	}
	if len(all) > 0 {
		tables.Line(w, "note: --without NAME excludes a connector")
	}
}

func flowTitle(id flow.ID) string {
	return fmt.Sprintf("flow %s, from %s to %s", id.Name, id.Source, id.Target)
}

type loopsDocument struct {
	header
	Unread   []flow.Unread       `json:"unread"`
	Flows    []flow.ID           `json:"flows"`
	Findings []offsetmap.Finding `json:"findings"`
	Remedies map[string]string   `json:"remedies"`
}

func (a *app) loopsCommand() *cobra.Command {
	var live time.Duration
	var o loops.WatchOptions
	cmd := a.flowsCommand("loops", "Find replication loops and conflicts between flows",
		`loops traces every topic through all flows, including stopped and planned flows. It finds
records that would be copied in a loop, topic names that would grow without limit, and
flows that share a target topic, an offset-syncs topic or an alias.

With --live it also reads records. It then finds old records that are written again,
topics that grow while producers are stopped, and Replicator's provenance headers.
It exits with status 3 if a finding blocks.`,
		func(ctx context.Context, flows *config.Flows) error {
			if live < 0 || live == 0 && o.ProducersStopped {
				return hint.Usagef("--live requires a positive duration, such as --live 10s")
			} else if live > 0 {
				o.Window = a.flowsWindow(live)
			}
			return a.findLoops(ctx, flows, o)
		})
	cmd.Flags().DurationVar(&live, "live", 0, "also watch the records for this long")
	cmd.Flags().BoolVar(&o.ProducersStopped, "producers-stopped", false, "with --live: all producers are stopped, so report any growth of a source topic")
	return cmd
}

func (a *app) findLoops(ctx context.Context, flows *config.Flows, o loops.WatchOptions) error {
	set, err := flows.Find(ctx)
	if err != nil {
		return err
	}
	d := loopsDocument{headerOf("Loops"), set.Unread, []flow.ID{}, loops.Check(ctx, set), map[string]string{}}
	if o.Window != nil {
		seen, err := loops.Watch(ctx, set.Flows, o)
		if err != nil {
			return err
		}
		d.Findings = append(d.Findings, seen...)
		slices.SortFunc(d.Findings, offsetmap.Finding.Compare)
	}
	for _, f := range set.Flows {
		d.Flows = append(d.Flows, f.ID())
	}
	var blocking []string
	for _, f := range d.Findings {
		if f.Unmade {
			blocking = append(blocking, "checks that could not run")
			continue
		}
		d.Remedies[f.Check] = loops.Remedy(f.Check)
		if f.Severity == offsetmap.Block {
			blocking = append(blocking, f.Check)
		}
	}
	if err := a.printValue(d, d.table); err != nil || len(blocking) == 0 {
		return err
	}
	return hint.Blockedf("blocked by %s", english.Few(blocking))
}

func (d loopsDocument) table(w io.Writer) {
	for _, f := range d.Flows {
		tables.Line(w, flowTitle(f))
	}
	tables.Line(w)
	tables.Findings(w, d.Findings)
	for check, remedy := range collect.InOrder(d.Remedies) {
		tables.Line(w)
		tables.Line(w, check+": "+remedy)
	}
}

type diagnosisDocument struct {
	header
	Unread []flow.Unread `json:"unread"`
	diagnose.Report
}

func (a *app) diagnoseCommand() *cobra.Command {
	var window time.Duration
	o := diagnose.Options{HowToAccept: waiveByFlag}
	cmd := a.flowsCommand("diagnose", "Find common faults in running flows",
		`diagnose checks for common MirrorMaker 2 faults, and prints evidence and a remedy for each:
a FAILED connector or task, no new data on the target, a RUNNING task that is stalled,
growing delay, replication loops, groups that are not synced, prefixed topic names, and
records skipped after a source topic was recreated. It does not detect other past losses.

It exits with status 3 if it finds a fault or cannot rule one out.`,
		func(ctx context.Context, flows *config.Flows) error {
			if window <= 0 {
				return hint.Usagef("--window must be greater than 0s: measuring progress takes two samples")
			}
			o.Window = a.flowsWindow(window)
			set, err := flows.Find(ctx)
			if err != nil {
				return err
			}
			r, err := diagnose.Run(ctx, set, o)
			if err != nil {
				return err
			}
			d := diagnosisDocument{headerOf("Diagnosis"), set.Unread, r}
			if err := a.printValue(d, d.table); err != nil {
				return err
			}
			for _, v := range []diagnose.Verdict{diagnose.Found, diagnose.Unknown} {
				if symptoms := r.With(v); len(symptoms) > 0 {
					return hint.Blockedf("%s: %s", v, english.Join(symptoms))
				}
			}
			return nil
		})
	cmd.Flags().DurationVar(&window, "window", 10*time.Second, "the time between two samples")
	cmd.Flags().StringArrayVar(&o.Topics, "topic", nil, "a source topic that must be copied (repeatable)")
	cmd.Flags().StringArrayVar(&o.Groups, "group", nil, "a consumer group that must be synced; other groups are then not checked (repeatable)")
	waiverFlags(cmd, &o.Acceptances)
	return cmd
}

func (d diagnosisDocument) table(w io.Writer) {
	for _, row := range d.Rows {
		tables.Line(w, fmt.Sprintf("%-8s %s", row.Verdict, row.Symptom))
		var remedies []string
		for _, e := range row.Evidence {
			outweighed := e.Verdict == diagnose.Clear && row.Verdict != diagnose.Clear
			if outweighed || slices.Contains(d.Unread, flow.Unread{Name: e.About, Reason: e.Detail}) {
				continue
			}
			tables.Line(w, "           "+e.About+": "+e.Detail)
			if e.Remedy != "" && !slices.Contains(remedies, e.Remedy) {
				remedies = append(remedies, e.Remedy)
			}
		}
		for _, remedy := range remedies {
			tables.Line(w, "           remedy: "+remedy)
		}
	}
	tables.Line(w, "note: "+delay.NotChecked)
	unreadLines(w, d.Unread)
}

type schemasDocument struct {
	header
	schemaids.Report
}

func (a *app) schemasCommand() *cobra.Command {
	var o schemaids.Options
	cmd := a.flowsCommand("schemas", "Check that schema ids match in both schema registries",
		`schemas samples the records of each copied topic and looks up their schema ids in the
source and target registries. The schema type, text and references must be equal. Each
cluster needs registry: {url: ...} in a flows file; a migration file has no registries.

It exits with status 3 unless every topic is equal, not-framed or empty.`,
		func(ctx context.Context, flows *config.Flows) error {
			if o.Records < 1 {
				return hint.Usagef("--records must be at least 1")
			} else if o.Only != "" && o.Only != schemaids.Key && o.Only != schemaids.Value {
				return hint.Usagef("--only %s: want key or value", o.Only)
			}
			set, err := flows.Find(ctx)
			if err != nil {
				return err
			}
			r, err := schemaids.CheckAll(ctx, set, flows.Registry, o)
			if err != nil {
				return err
			}
			d := schemasDocument{headerOf("Schemas"), r}
			if err := a.printValue(d, d.table); err != nil {
				return err
			}
			return hint.Blocked(r.Err())
		})
	cmd.Flags().StringArrayVar(&o.Topics, "topic", nil, "check only this source topic (repeatable)")
	cmd.Flags().IntVar(&o.Records, "records", schemaids.DefaultRecords, "how many records of each partition are sampled")
	cmd.Flags().StringVar((*string)(&o.Only), "only", "", "check only the key or only the value, if the other is binary data without a schema")
	return cmd
}

func (d schemasDocument) table(w io.Writer) {
	for _, f := range d.Flows {
		tables.Line(w, flowTitle(f.ID))
		tables.Line(w, "TOPIC", "VERDICT", "SAMPLED", "FRAMED", "IDS")
		for _, t := range f.Topics {
			tables.Line(w, t.Topic, t.Verdict, t.Sampled, t.Framed, len(t.IDs))
		}
		for _, t := range f.Topics {
			if t.Detail != "" {
				tables.Line(w, t.Topic+": "+t.Detail)
			}
			for _, u := range t.IDs {
				if !u.Verdict.OK() {
					tables.Line(w, fmt.Sprintf("%s of %s, id %s: %s", u.Part, u.Example, cmp.Or(u.GUID, fmt.Sprint(tables.Dash(u.ID))), u.Detail))
				}
			}
		}
		tables.Line(w)
	}
	unreadLines(w, d.Unread)
}
