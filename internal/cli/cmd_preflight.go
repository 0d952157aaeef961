package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func (a *app) preflightCommand() *cobra.Command {
	show := false
	cmd := a.step("preflight", "Check for anything that would block the cutover",
		`preflight checks both clusters, the workers, the connector and the savepoint. If the
migration file names a Flink server, it checks the old job too. It computes the cutover
offset (C) of every partition, as plan would.

It prints a summary for each area, every finding with its fix, and the expected number
of duplicates. -o json also shows what each check observed. {program} explain ID
describes a check.

While the job runs, preflight reports what would block the plan after the stop, and the
connector need not exist. If the migration file has flink.rest and no positions.savepoint,
preflight makes Flink take a savepoint. The job keeps running, and the savepoint is not
deleted. assess -f runs most of the same checks without a savepoint.

preflight writes nothing to Kafka, Connect or state.dir. It exits with status 3 if a
finding blocks.

With --show-records it also prints the keys and values of the records around each C, and
whether the target has them. These records go only to stdout, never to a file.`,
		"{program} -f migration.yaml cutover --dry-run; or plan, if you run the steps one by one",
		func(ctx context.Context) error {
			if show && a.output != "table" {
				return hint.Usagef("--show-records prints a table, and does not support -o %s", a.output)
			}
			s, err := a.open(ctx)
			if err != nil {
				return err
			}
			defer s.Close()
			request, err := s.EarlyRequest(ctx)
			if err != nil {
				return err
			}
			var records samples
			if show {
				request.Sample = records.take
			}
			report, err := s.Steps.Preflight(ctx, request)
			if err != nil {
				return fmt.Errorf("preflight: %w", err)
			}
			var inService error
			if len(request.Earlier) == 0 && hasReplacedJob(ctx, s, report) {
				inService = hint.Next(hint.Blockedf("preflight: connector %s is already in service, so there is nothing to cut over", s.Connector.Name), "{run:status}")
			}
			if inService != nil && a.output == "table" { // the fixes of the findings would harm the copy
				return inService
			}
			a.topics = report.Topics
			d := report.Document(time.Now(), s.Names(nil))
			if err := a.printValue(d, func(w io.Writer) {
				a.preflightTable(w, d, report.Group != nil)
				if show {
					records.table(w)
				}
			}); err != nil {
				return err
			}
			if inService != nil {
				return inService
			}
			if blocked := report.Err(); blocked != nil {
				return shownError{fmt.Errorf("preflight: %w", blocked)}
			}
			if request.Running {
				a.note("note: the job has not been stopped, so the checks of its stop were left for later")
				a.next("cutover", "--dry-run")
			} else {
				a.next("plan")
			}
			return nil
		})
	cmd.Flags().BoolVar(&show, "show-records", false, "print records around each cutover offset, with their keys and values")
	return cmd
}

// hasReplacedJob reports whether a report is blocked because its connector is in service.
func hasReplacedJob(ctx context.Context, s *session.Session, report preflight.Report) bool {
	if !slices.ContainsFunc(report.Findings, func(f offsetmap.Finding) bool { return f.Check == checkid.ConnectorState }) {
		return false
	}
	var round session.Round
	defer round.Close()
	status, err := round.Status(ctx, s)
	return err == nil && (status.Stage == migration.StageRunning || status.Stage == migration.StageProven)
}

// exceptChecks removes the findings of the given checks.
func exceptChecks(findings []offsetmap.Finding, checks ...string) []offsetmap.Finding {
	return slices.DeleteFunc(findings, func(f offsetmap.Finding) bool { return slices.Contains(checks, f.Check) })
}

func (a *app) preflightTable(w io.Writer, d preflight.Document, group bool) {
	if len(d.Rows) > 0 {
		rowsTable(w, d.Rows, group)
		fmt.Fprintln(w)
	}
	areasTable(w, d.Results, d.Findings)
	fmt.Fprintln(w)
	deadlinesTable(w, &d)
	fmt.Fprintln(w)
	tables.FoldedFindings(w, d.Findings)
	remediesTable(w, a.remedies(d.Findings))
	forecastText(w, d.Forecast)
}

// areaOrder lists the areas in the order in which a migration meets them. The areas of custom
// checks follow.
var areaOrder = []string{"source", "target", "worker", "connector", "config", "offsets", "flink", "boundary", "attest", "plan"}

// areasTable counts how the checks of each area ended. An area is the part of a check's id before the slash.
func areasTable(w io.Writer, results []preflight.Result, findings []offsetmap.Finding) {
	all := map[string]map[string]int{}
	count := func(id, word string) {
		area, _, _ := strings.Cut(id, "/")
		if all[area] == nil {
			all[area] = map[string]int{}
		}
		all[area][word]++
	}
	for _, r := range results {
		count(r.Check, string(r.State))
	}
	for _, f := range findings {
		count(f.Check, string(f.Severity))
	}
	tables.Line(w, "AREA", "BLOCK", "WARN", "INFO", "PASSED", "COULD NOT RUN", "SKIPPED")
	for _, area := range slices.Concat(areaOrder, collect.SortedKeys(all)) {
		if c := all[area]; c != nil {
			tables.Line(w, area, c[string(offsetmap.Block)], c[string(offsetmap.Warn)], c[string(offsetmap.Info)],
				c[string(preflight.Passed)], c[string(preflight.NotMade)], c[string(preflight.NotAsked)])
		}
		delete(all, area)
	}
}

// deadlinesTable prints the deadlines for the start and for a rollback, with their causes.
func deadlinesTable(w io.Writer, d *preflight.Document) {
	tables.Line(w, "ACTION", "POSSIBLE AT LEAST UNTIL")
	tables.Line(w, "start", d.LatestStart)
	tables.Line(w, "rollback", d.LatestRollback)
}

// mostSamplesShown limits the number of records that are printed.
const mostSamplesShown = 200

// samples holds the records that --show-records prints. They are never stored.
type samples struct {
	first []preflight.DeliverySample
	left  int
}

func (s *samples) take(one preflight.DeliverySample) {
	if len(s.first) == mostSamplesShown {
		s.left++
		return
	}
	s.first = append(s.first, one)
}

func (s *samples) table(w io.Writer) {
	samplesTable(w, s.first)
	if s.left > 0 {
		fmt.Fprintf(w, "and %d more: list fewer topics to see them\n", s.left)
	}
}

func samplesTable(w io.Writer, samples []preflight.DeliverySample) {
	fmt.Fprintln(w)
	if len(samples) == 0 {
		fmt.Fprintln(w, "no records were sampled")
		return
	}
	tables.Line(w, "RECORD", "OFFSET", "SIDE OF C", "ON THE TARGET", "KEY", "VALUE")
	for _, s := range samples {
		side := "from C on"
		if s.Before {
			side = "before C"
		}
		tables.Line(w, s.TopicPartition, s.Offset, side, s.Target, content(s.Key, s.KeySize), content(s.Value, s.ValueSize))
	}
}

// content formats a key or value. It always quotes, so that text cannot be mistaken for null,
// and adds the full size if it truncates.
func content(b []byte, size int) string {
	const most = 200
	if b == nil {
		return "null"
	}
	text := strconv.Quote(string(b[:min(len(b), most)]))
	if size > min(len(b), most) {
		text += fmt.Sprintf(" of %d bytes", size)
	}
	return text
}

// forecastText prints the expected duplicates by partition.
func forecastText(w io.Writer, f *preflight.Forecast) {
	fmt.Fprintf(w, "\nduplicates: %s\n", f)
	if f == nil || len(f.Partitions) == 0 {
		return
	}
	shown, more := tables.First(w, f.Partitions, tables.MostOfACheck)
	forecastRows(w, shown)
	if more > 0 {
		fmt.Fprintf(w, "and %s: preflight -o json lists all\n", english.Count(more, "more partition"))
	}
}

func forecastRows(w io.Writer, partitions []preflight.PartitionForecast) {
	tables.Line(w, "DUPLICATES IN", "RECORDS", "BYTES", "AT MOST", "WHY")
	for _, p := range partitions {
		tables.Line(w, p.TopicPartition, atLeast(p.Records, p.AtLeast), p.Bytes, p.AtMost, p.Why)
	}
}

// plannedOutlook prints the deadlines and expected duplicates that were saved with a plan.
func plannedOutlook(w io.Writer, dir string, plan *offsetmap.Plan) error {
	kept, err := statedir.Read[preflight.Document](filepath.Join(dir, statedir.Preflight), preflight.DocumentKind)
	if err != nil {
		return err
	}
	fmt.Fprintln(w)
	if kept == nil || !reflect.DeepEqual(kept.Rows, plan.Body.Rows) {
		why := statedir.Preflight + " belongs to another plan"
		if kept == nil {
			why = statedir.Preflight + " is missing"
		}
		unknown := preflight.Latest{Unknown: why}
		deadlinesTable(w, &preflight.Document{LatestStart: unknown, LatestRollback: unknown})
		fmt.Fprintf(w, "\nduplicates: not known: %s\n", why)
		return nil
	}
	deadlinesTable(w, kept)
	forecastText(w, kept.Forecast)
	return nil
}
