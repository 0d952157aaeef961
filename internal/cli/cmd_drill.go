package cli

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/drill"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
)

const drillHelp = `drill fails topics and consumer groups over from the source (the primary) to the target
(the standby). With --back it fails them back. Each run passes as many gates as it can,
then prints what you must do and exits with status 3. Run it again to continue.

  ready               one connector runs and the reverse connector does not; both pass
                      preflight, and neither loops or clashes with other flows
  writes-stopped      the end offsets do not change, and no transaction is open
  copied              the other cluster has the records, compared one by one
  groups-translated   the translation plan is approved, applied and read back
  copy-stopped        the connector is STOPPED; applications may start on the other cluster
  consumers-switched  the groups are active only on the other cluster
  copy-reversed       its plan is approved, and the reverse connector copies new records

No connector or production group changes before the first --digest. --reverse names the
migration file of the reverse connector, with source and target swapped. Both files must
list the same topics; positions is optional. The report, plans and journals are stored in
state.dir/drill.`

const drillDir = "drill"

type drillFlags struct {
	reverse, flows string
	by             *string
	consent        drill.Consent
	back, dryRun   bool
	config         drill.Config
}

func (a *app) drillCommand() *cobra.Command {
	var o drillFlags
	cmd := a.step("drill", "Fail over to the standby cluster and back, checking each step", drillHelp, "{program} -f migration.yaml drill report",
		func(ctx context.Context) error { return a.drill(ctx, &o) })
	f := cmd.Flags()
	f.StringVar(&o.reverse, "reverse", "", "the migration `FILE` of the reverse connector (required)")
	f.StringVar(&o.flows, "flows", "", "a flows `FILE` that lists other clusters, workers and jobs that could form a replication loop")
	f.BoolVar(&o.back, "back", false, "fail back to the primary")
	f.BoolVar(&o.dryRun, "dry-run", false, "rehearse with temporary consumer groups while the applications run")
	f.StringVar(&o.consent.Digest, "digest", "", "approve the plan that the previous run printed")
	f.StringArrayVar(&o.config.Groups, "group", nil, "a group to fail over; repeatable (default all groups with offsets for the topics)")
	f.DurationVar(&o.config.Window, "window", drill.DefaultWindow, "how long the end offsets must stay unchanged")
	f.DurationVar(&o.config.Within, "within", drill.DefaultWithin, "how long to wait for replication to catch up")
	o.by = waiverFlags(cmd, &o.consent.Acceptances)
	cmd.MarkFlagsMutuallyExclusive("dry-run", "back")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "digest")
	cmd.AddCommand(a.step("report", "Show the result of each gate", "report prints state.dir/drill/drill.json. It does not contact any cluster.",
		"{program} -f migration.yaml drill --reverse reverse.yaml", func(context.Context) error {
			m, err := config.Read(a.file, withoutPositions)
			if err != nil {
				return err
			}
			report, err := drill.ReadReport(filepath.Join(m.State.Dir, drillDir))
			if errors.Is(err, fs.ErrNotExist) {
				return hint.Next(hint.Blockedf("no drill has been started in %s", m.State.Dir), "{run:drill --help}")
			} else if err != nil {
				return err
			}
			return printAs(a, report, drillTable)
		}))
	return cmd
}

func (a *app) drill(ctx context.Context, o *drillFlags) error {
	if o.reverse == "" {
		return hint.Usagef("--reverse is required: give the migration file of the reverse connector")
	}
	if o.config.Window <= 0 {
		return hint.Usagef("--window must be greater than zero")
	}
	consent := o.consent
	consent.By = *o.by
	if consent.Digest != "" {
		if err := checkApproval("plan", migration.Approval{Digest: consent.Digest, By: consent.By}, "drill prints it"); err != nil {
			return err
		}
	}
	if o.flows != "" {
		flows, err := a.openFlows(o.flows)
		if err != nil {
			return err
		}
		defer flows.Close()
		o.config.Flows = flows.Find
	}
	d, err := a.openDrill(ctx, o)
	if err != nil {
		return err
	}
	defer d.Close()
	var report *drill.Report
	switch {
	case o.dryRun:
		report, err = d.Rehearse(ctx, consent)
	case o.back:
		report, err = d.Switch(ctx, drill.Back, consent)
	default:
		report, err = d.Switch(ctx, drill.There, consent)
	}
	return a.printDrill(o, report, err)
}

func (a *app) openDrill(ctx context.Context, o *drillFlags) (*drill.Drill, error) {
	c := &o.config
	forward, err := a.drillSite(ctx, a.file, &c.Primary)
	if err != nil {
		return nil, err
	}
	reverse, err := a.drillSite(ctx, o.reverse, &c.Standby)
	if err != nil {
		return nil, err
	}
	if !slices.Equal(slices.Sorted(slices.Values(forward.Topics)), slices.Sorted(slices.Values(reverse.Topics))) {
		return nil, hint.Usagef("%s and %s must list the same topics", a.file, o.reverse)
	}
	c.Topics, c.Dir = forward.Topics, filepath.Join(forward.State.Dir, drillDir)
	c.Progress = func(g drill.Gate) { a.note("note: checking gate %s", g) }
	if c.Recording, err = translationStore(forward).Recording(); err != nil {
		return nil, err
	}
	d, err := drill.New(*c)
	if err != nil {
		return nil, hint.Usage(err)
	}
	return d, nil
}

// drillSite reads one of the two migration files. It leaves a.read unset, because a remedy
// filled in from one file would name the wrong connector half of the time.
func (a *app) drillSite(ctx context.Context, file string, site *drill.Site) (*config.Migration, error) {
	m, err := config.Read(file, withoutPositions, func(m *config.Migration) { m.Positions, m.Flink = config.PositionsSection{}, config.FlinkSection{} })
	if err != nil {
		return nil, err
	}
	if m.Connector.Resource != "" {
		return nil, config.InFile(file,
			errors.New("connector.resource: a drill stops and resumes both connectors through Connect's REST API, which Strimzi would undo: "+
				"pause the reconciliation for the drill, and give the connector's config in place of this field"))
	}
	if _, err := translatedFlow(m); err != nil {
		return nil, err
	}
	s, err := session.Open(ctx, m, a.options())
	if err != nil {
		return nil, err
	}
	s.Close() // the drill has Kafka clients of its own
	*site = drill.Site{
		Client: m.SourceCluster.Options(), Connect: s.Workers, Connector: m.Connector.Name, Config: m.Config,
		Attestations: m.Attest.Attestations, Options: s.StepOptions,
		Acceptances: m.Waivers(config.OfCutover),
	}
	return m, nil
}

// again returns the command that continues the drill, without this run's approval and waivers.
func (o *drillFlags) again() []string {
	args := []string{"drill", "--reverse", o.reverse}
	if o.flows != "" {
		args = append(args, "--flows", o.flows)
	}
	for _, group := range o.config.Groups {
		args = append(args, "--group", group)
	}
	if o.config.Window != drill.DefaultWindow {
		args = append(args, "--window", o.config.Window.String())
	}
	if o.config.Within != drill.DefaultWithin {
		args = append(args, "--within", o.config.Within.String())
	}
	if o.back {
		args = append(args, "--back")
	} else if o.dryRun {
		args = append(args, "--dry-run")
	}
	return args
}

func (a *app) printDrill(o *drillFlags, report *drill.Report, outcome error) error {
	approval, waits := errors.AsType[*drill.ApprovalError](outcome)
	if report != nil {
		if err := a.printValue(report, func(w io.Writer) {
			drillTable(w, report)
			if waits && approval.Groups != nil {
				tables.Line(w)
				translationTable(w, approval.Groups)
			} else if waits {
				tables.Line(w)
				a.showTable(w, approval.Offsets)
			}
		}); err != nil {
			return errors.Join(outcome, err)
		}
	}
	switch {
	case waits:
		return hint.Next(hint.Blocked(outcome), "%s", hint.Step(append(o.again(), "--digest", approval.Digest)))
	case errors.Is(outcome, drill.ErrFlowsLeftOut):
		return hint.Next(hint.Blocked(outcome), "%s", hint.Step(append(o.again(), "--flows", "FILE")))
	case errors.Is(outcome, migration.ErrProofFailed):
		return hint.Next(outcome, "{run:drill report}; do not fail over, and restart the applications on their original cluster")
	case outcome != nil:
		return hint.Next(outcome, "%s, after you resolve this", hint.Step(o.again()))
	case o.back:
		a.note("note: the drill is complete; archive the directory %s before the next drill", o.config.Dir)
	case !o.dryRun:
		a.next(append(o.again(), "--back")...)
	}
	return nil
}

func drillTable(w io.Writer, r *drill.Report) {
	tables.Line(w, "WAY", "GATE", "PASSED", "SEEN")
	for _, leg := range r.Legs {
		for _, p := range leg.Passed {
			tables.Line(w, leg.Way, p.Gate, p.At, p.Seen)
			for _, finding := range p.Accepted {
				tables.Line(w, "", "", "", finding)
			}
		}
	}
}
