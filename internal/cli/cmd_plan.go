package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (a *app) planCommand() *cobra.Command {
	replace := false
	cmd := a.step("plan", "Compute the cutover offset of every partition and write the plan",
		`plan computes each partition's cutover offset (C), runs all preflight checks, and writes a
plan that a digest protects against changes. If any partition has no usable C, there is no
plan. The connector must exist and be STOPPED. Its stored offsets become the plan's
backup.

plan writes state.dir/plan.json, the check results in preflight.json, and one line in
state.dir/journal.jsonl. It writes nothing to Connect or Kafka.

If a plan exists and a new one would be the same, plan keeps it, unless it was rolled
back or superseded. Replacing a plan requires --replace. The replaced plan is kept in
state.dir, because it holds the backup of the offsets that it overwrote in Connect.`,
		"{program} -f migration.yaml show, and have a second person review the plan",
		a.inSession(func(ctx context.Context, s *session.Session) error {
			plan, err := s.MakePlan(ctx, replace)
			if err == nil {
				err = a.printPlan(s, plan, planTable, fmt.Sprintf("\nplan %s\nexpires %s\n", plan.Digest, plan.Body.ExpiresAt))
			}
			if err == nil {
				a.next("show")
			}
			return err
		}))
	cmd.Flags().BoolVar(&replace, "replace", false, "replace the existing plan")
	return cmd
}

// printPlan prints a table of the plan, its deadlines and expected duplicates, and a footer.
func (a *app) printPlan(s *session.Session, plan *offsetmap.Plan, table func(io.Writer, *offsetmap.Plan), footer string) error {
	if a.output != "table" {
		return a.print(plan.Encode, nil)
	}
	var outlook bytes.Buffer
	if err := plannedOutlook(a.tableTo(&outlook), s.Dir, plan); err != nil {
		return err
	}
	return a.print(nil, func(w io.Writer) {
		table(w, plan)
		fmt.Fprint(w, &outlook, footer)
	})
}

func (a *app) showCommand() *cobra.Command {
	return a.step("show", "Show the plan and its digest for review",
		`show prints the plan in state.dir: each partition's offsets, what apply will write, the
attestations and waivers with their authors, and the digest that start requires. It
refuses a plan that was edited.

  RULE      where the cutover offset C comes from: stored (by the job); marked-empty
            or unnamed-empty (there was no record to read); or a rule that ends in
            -accepted (a waiver in the migration file)
  WRITE     what apply does in Connect: set M = C - 1, or clear the offset if C is 0
  LOG       the source's log start offset and high watermark
  LOST      the number of offsets before C that expired before they were copied
  GROUP     how the consumer group's offset compares with C, if a group was read

POSSIBLE AT LEAST UNTIL says how long MirrorMaker 2 can start, or the old job can be
restored, before the source deletes records that are needed. It is estimated at planning.

show writes nothing and contacts no cluster.`,
		"{program} -f migration.yaml apply; once it is applied, start --digest DIGEST",
		a.show)
}

func (a *app) show(ctx context.Context) error {
	s, err := a.openFiles()
	if err != nil {
		return err
	}
	defer s.Close()
	plan, err := session.ReadPlan(s.Dir)
	if err != nil {
		return err
	}
	if err := a.printPlan(s, plan, a.showTable, ""); err != nil {
		return err
	}
	applicable := plan.CheckExpiry(time.Now())
	if applicable == nil {
		if err := s.Dial(ctx); err != nil {
			return err
		}
		applicable = session.ReasonsOf(s.Steps.CheckApplicable(ctx, plan))
	}
	switch {
	case applicable == nil:
		a.next(session.AfterReview(s.Dir, plan)...)
		return nil
	case errors.Is(applicable, migration.ErrNotKnown):
		a.note("could not determine whether this plan can still be applied or started: %v", applicable)
		return nil
	case errors.Is(applicable, offsetmap.ErrExpired):
		a.note("%v: you can still watch or roll back this plan, but not apply or start it", applicable)
	case errors.As(applicable, new(*migration.RefusedError)):
		a.note("you can still watch or roll back this plan, but not apply or start it: %v", applicable)
	default:
		a.note("this plan does not match {file}: %v", applicable)
	}
	a.next("plan", "--replace")
	return nil
}

func planTable(w io.Writer, plan *offsetmap.Plan) {
	rowsTable(w, plan.Body.Rows, plan.Body.Group != nil || plan.Body.FoundGroup != nil)
	fmt.Fprintln(w)
	tables.Findings(w, plan.Body.Findings)
}

// rowsTable prints the rows, compared with the group's offsets if a group was read. Above
// maxRows it prints totals by topic.
func rowsTable(w io.Writer, rows []offsetmap.Row, group bool) {
	if len(rows) > tables.Limit(w, maxRows) {
		topicsTable(w, rows)
		return
	}
	var compared flinkstate.Comparison
	if group {
		compared = againstGroup(rows)
	}
	tables.Line(w, "PARTITION", "C", "RULE", "WRITE", "LOG", "LOST", "GROUP",
		tables.IfWide("LAST STABLE", "BACKUP", "TARGET TOPIC", "TARGET END", "TOPIC ID"))
	for i, r := range rows {
		ofGroup := "-"
		if len(compared) > 0 {
			ofGroup = fmt.Sprint(compared[i])
		}
		tables.Line(w, r.TopicPartition, r.Next, r.Rule, r.Write, fmt.Sprintf("%v..%v", r.LogStart, r.LogEnd), r.Lost, ofGroup,
			tables.IfWide(tables.Dash(r.LastStable), tables.Dash(r.Backup), tables.Dash(r.TargetTopic), tables.Dash(r.TargetEnd), tables.Dash(r.TopicID)))
	}
}

// againstGroup compares the group's offset with the old job's offset in each row, or with C
// if the job had none. The result has the order of the rows.
func againstGroup(rows []offsetmap.Row) flinkstate.Comparison {
	positions := make([]offsetmap.Position, 0, len(rows))
	committed := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for _, r := range rows {
		next := r.Next
		if r.Found != nil && !r.Found.Next.IsNone() {
			next = r.Found.Next
		}
		positions = append(positions, offsetmap.Position{TopicPartition: r.TopicPartition, Next: next})
		committed[r.TopicPartition] = r.Group
	}
	return flinkstate.Compare(positions, committed)
}

func (a *app) showTable(w io.Writer, plan *offsetmap.Plan) {
	shown := *plan
	shown.Body.Connector.Config = a.configDigest(plan.Body.Connector.Config)
	planHead(w, shown)
	tables.Attestations(w, plan.Body.Attestations)
	fmt.Fprintln(w)
	planTable(w, plan)
}

func planHead(w io.Writer, plan offsetmap.Plan) {
	b := plan.Body
	tables.Line(w, "plan", plan.Digest)
	tables.Fieldf(w, "made", "%s by %s %s", b.CreatedAt, program.Shown(b.Tool.Name), b.Tool.Version)
	tables.Line(w, "expires", b.ExpiresAt)
	tables.Line(w, "source", "cluster "+b.Source.ID)
	tables.Line(w, "target", "cluster "+b.Target.ID)
	tables.Fieldf(w, "connector", "%s, source alias %s, config %s", b.Connector.Name, b.Connector.SourceAlias, b.Connector.Config)
	tables.Fieldf(w, "worker", "Kafka %s, MirrorSourceConnector %s", b.Worker.Version, b.Worker.PluginVersion)
	if s := b.Savepoint; s != nil {
		tables.Fieldf(w, "savepoint", "%s, checkpoint %d, operator %s", s.Location, s.CheckpointID, s.OperatorID)
	}
	if b.Predecessor != nil {
		tables.Line(w, "predecessor", b.Predecessor)
	}
	if b.Group != nil {
		tables.Line(w, "group", b.Group.ID)
	}
}

// configDigest shortens the digest of a config in the log of a Job, where it must not look like one to approve.
func (a *app) configDigest(digest string) string {
	if a.pod == nil {
		return digest
	}
	return fmt.Sprintf("%.12s", strings.TrimPrefix(digest, "sha256:"))
}
