package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// assessFlags describe the jobs to assess if there is no migration file.
type assessFlags struct {
	urls   []string
	file   config.File
	rename []string
}

// An assessedJob is one row of the list of jobs. It has either a result or an error.
type assessedJob struct {
	Flink string `json:"flink"`
	*assess.Result
	Error string `json:"error,omitempty"`

	client *flinkrest.Client
	Listed flinkrest.JobSummary `json:"-"`
	err    error                // for Error
}

func (a *app) assessCommand() *cobra.Command {
	var f assessFlags
	cmd := a.step("assess", "Show what a running Flink job does, and whether MirrorMaker 2 can replace it",
		`assess reads Flink's REST API and about 1,000 recent records of each topic on both
clusters. It changes nothing, and the job keeps running.

It shows what the job does to records, the changes that consumers will see under
MirrorMaker 2, and a verdict: ready, needs a decision, or cannot be replaced. The exit
status is 3 if a job cannot be replaced, and 0 for the other two verdicts.

Without --job, assess lists the running jobs of every --flink address, one row each.
Without brokers, it reports only what Flink shows. With -f, it takes the job and the
clusters from the migration file. It then also runs the checks of preflight, except those
that need a savepoint or a missing attestation, and exits with status 3 if a finding blocks.

Flink does not show which topic a job writes, so assess finds it by its records. If it
finds none or several, name the topic with --rename.`,
		"{program} init --flink URL --job NAME ...",
		func(ctx context.Context) error { return a.assess(ctx, f) })
	cmd.Example = "  {program} assess --flink http://flink-a:8081 --flink http://flink-b:8081\n" +
		"  {program} assess --flink http://flink-a:8081 --job copy-orders \\\n" +
		"    --source-bootstrap kafka-a:9092 --target-bootstrap kafka-b:9092"
	flags := cmd.Flags()
	flags.StringArrayVar(&f.urls, "flink", nil, "the URL of a JobManager's REST API, or of a YARN ResourceManager (repeatable)")
	jobFlags(flags, &f.file.Flink.Job, &f.file.Flink.Access, &f.rename)
	clusterFlags(flags, "source", &f.file.Source.Bootstrap, &f.file.Source.Properties)
	clusterFlags(flags, "target", &f.file.Target.Bootstrap, &f.file.Target.Properties)
	return cmd
}

// jobFlags adds the flags that assess and init take with --flink.
func jobFlags(flags *pflag.FlagSet, job *string, login *config.Access, rename *[]string) {
	flags.StringVar(job, "job", "", "the name or id of a running job")
	flags.StringSliceVar(rename, "rename", nil, "SOURCE=TARGET: the topic that the job copies a topic to (default found by its records)")
	accessFlags(flags, "flink", "Flink", login)
	flags.Lookup("flink-user").Usage += "; without a password, your user.name on YARN"
}

func clusterFlags(flags *pflag.FlagSet, side string, bootstrap *[]string, properties *string) {
	flags.StringSliceVar(bootstrap, side+"-bootstrap", nil, "brokers of the "+side+", HOST:PORT (default bootstrap.servers of its properties)")
	flags.StringVar(properties, side+"-properties", "", "a Java client's properties file for the "+side+", as for --command-config")
}

// parseRename parses the values of --rename.
func parseRename(pairs []string) (map[string]string, error) {
	rename := map[string]string{}
	for _, pair := range pairs {
		source, target, _ := strings.Cut(pair, "=")
		if offsetmap.ValidateTopic(source) != nil || offsetmap.ValidateTopic(target) != nil {
			return nil, hint.Usagef("--rename %q: want two topic names, as in pay=pay_dr", pair)
		}
		if _, twice := rename[source]; twice {
			return nil, hint.Usagef("--rename names source topic %s twice", source)
		}
		rename[source] = target
	}
	return rename, nil
}

func (a *app) assess(ctx context.Context, f assessFlags) error {
	if len(f.urls) > 0 {
		a.ignoreExportedFile()
	}
	flink, source, target := f.file.Flink, f.file.Source, f.file.Target
	typedBrokers := len(source.Bootstrap)+len(target.Bootstrap) > 0 || source.Properties+target.Properties != ""
	canRename := flink.Job != "" && typedBrokers
	switch {
	case a.file != "" && !reflect.ValueOf(f).IsZero():
		return hint.Usagef("-f names the job and the clusters: leave out either -f or the other flags")
	case a.file != "":
		return a.assessFile(ctx)
	case len(f.urls) == 0:
		return hint.Usagef("--flink: missing: the URL of a JobManager, such as http://jobmanager:8081; or give a migration file with -f")
	case len(f.rename) > 0 && !canRename:
		return hint.Usagef("--rename needs --job and the brokers of both clusters")
	}
	var req assess.Request
	var err error
	if req.Topics, err = parseRename(f.rename); err != nil {
		return err
	}
	if typedBrokers {
		m := &config.Migration{File: f.file}
		var p config.Problems
		m.CheckClusters(&p)
		if len(p) > 0 {
			return p.Usage(config.FlagsOfFields)
		}
		if err := session.AddBrokers(ctx, m, &req); err != nil {
			return err
		}
	}
	urls := a.options().JobManagers(ctx, flink.Access, f.urls...)
	if len(urls) == 0 {
		return hint.Blockedf("YARN lists no Flink application: if its ACLs hide them, give your YARN user with --flink-user, which needs the permission VIEW_APP")
	}
	var clusters []*flinkrest.Client
	for _, url := range urls {
		client, err := a.options().FlinkClient(flink.Access, url)
		if err != nil {
			return hint.Usagef("--flink: %w", err)
		}
		defer client.CloseIdleConnections()
		if !slices.ContainsFunc(clusters, func(c *flinkrest.Client) bool { return c.String() == client.String() }) {
			clusters = append(clusters, client)
		}
	}
	if flink.Job == "" {
		return a.assessAll(ctx, listJobs(ctx, clusters), req)
	}
	req.Job = session.JobNamed(flink.Job)
	if req.Flink, err = clusterOfJob(ctx, clusters, req.Job); err != nil {
		return err
	}
	result, err := assess.Job(ctx, req)
	if err != nil {
		return assessFailure(err)
	}
	if err := a.printAssessment(result); err != nil {
		return err
	}
	if typedBrokers {
		a.note("next: %s init with the same flags, and --connect URL", program.Name)
	}
	return nil
}

// assessFile assesses the job of the migration file.
func (a *app) assessFile(ctx context.Context) error {
	err := a.readFile(withoutPositions)
	if err != nil {
		return err
	}
	m := a.read
	if !m.Flink.Configured() {
		return config.InFile(m.Path, errors.New("flink.rest: missing: assess needs the URL of the JobManager, and flink.job"))
	}
	if err := a.options().ReadConnectorConfig(ctx, m); err != nil {
		return err
	}
	known := map[string]string{}
	for _, topic := range m.Topics {
		if known[topic], err = preflight.TargetTopic(m.Config, topic); err != nil {
			return err
		}
	}
	if len(known) == 0 {
		known = m.Rename
	}
	result, err := a.options().Assess(ctx, m, known)
	if err != nil {
		return assessFailure(err)
	}
	if result.Verdict == assess.CannotBeReplaced {
		return a.printAssessment(result)
	}
	return a.printWithFindings(ctx, m, result)
}

// printWithFindings prints the page of a job, and the findings that would remain after its stop.
// It takes no savepoint.
func (a *app) printWithFindings(ctx context.Context, m *config.Migration, result *assess.Result) error {
	s, err := session.Open(ctx, m, a.options())
	if err != nil {
		return err
	}
	defer s.Close()
	request, err := s.StatedRequest()
	if err != nil {
		return err
	}
	request.Running = true
	request.Assessment = result
	found, err := s.ForeseeUnattested(ctx, request)
	if err != nil {
		return err
	}
	session.CompleteChanges(result, found)
	document := struct {
		*assess.Result
		Findings []offsetmap.Finding `json:"findings"`
	}{result, collect.NonNil(found)}
	if err := a.printValue(document, func(w io.Writer) {
		assessmentPage(w, result)
		fmt.Fprintln(w, "\nChecks of the clusters, the workers and the connector config:")
		tables.FoldedFindings(w, collect.Without(found, consumers.IsChange))
	}); err != nil {
		return err
	}
	if err := preflight.Blocked(found); err != nil {
		return fmt.Errorf("assess: the cutover would be %w", err)
	}
	a.next(cutoverOf(m)...)
	return nil
}

// assessFailure returns a usage error if the job could not be assessed because of the flags.
func assessFailure(err error) error {
	if errors.Is(err, flinkrest.ErrAmbiguous) || errors.Is(err, assess.ErrSameCluster) {
		return hint.Usage(err)
	}
	return err
}

// listJobs returns a row for each job that has not ended, and for each cluster that fails.
func listJobs(ctx context.Context, clusters []*flinkrest.Client) []*assessedJob {
	rows := []*assessedJob{}
	for _, c := range clusters {
		jobs, err := session.ListJobs(ctx, c)
		if err != nil {
			rows = append(rows, &assessedJob{Flink: c.String(), err: err})
		}
		for _, job := range jobs {
			rows = append(rows, &assessedJob{Flink: c.String(), client: c, Listed: job})
		}
	}
	return rows
}

// clusterOfJob returns the one Flink cluster that runs the job, which has an id or a name. If none does,
// it returns the first.
func clusterOfJob(ctx context.Context, clusters []*flinkrest.Client, job flinkrest.Job) (found *flinkrest.Client, _ error) {
	if len(clusters) == 1 {
		return clusters[0], nil
	}
	for _, row := range listJobs(ctx, clusters) {
		isJob := job == flinkrest.Job{ID: row.Listed.ID} || job == flinkrest.Job{Name: row.Listed.Name}
		switch {
		case row.err != nil:
			return nil, row.err
		case isJob && found != nil && found != row.client:
			return nil, hint.Usagef("job %s runs at both %s and %s: give only one --flink", job, found, row.Flink)
		case isJob:
			found = row.client
		}
	}
	return cmp.Or(found, clusters[0]), nil
}

// assessAll assesses the jobs, and prints their rows.
func (a *app) assessAll(ctx context.Context, rows []*assessedJob, req assess.Request) error {
	parallel.Each(len(rows), 4, func(i int) {
		row, one := rows[i], req
		if row.err == nil {
			one.Flink = row.client
			one.Job = flinkrest.Job{ID: row.Listed.ID, Name: row.Listed.Name}
			row.Result, row.err = assess.Job(ctx, one)
		}
		if row.err != nil {
			row.Error = row.err.Error()
		}
	})
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := printAs(a, rows, jobsTable); err != nil {
		return err
	}
	if len(req.Source) == 0 {
		a.note("note: no records were compared, and the target topics are unknown: add --source-bootstrap and --target-bootstrap")
	}
	a.note("hint: add --job NAME for the reasons and the details of one job")
	var failed []error
	refused := 0
	for _, row := range rows {
		if row.Result == nil {
			failed = append(failed, errors.New(row.Error))
		} else if row.Verdict == assess.CannotBeReplaced {
			refused++
		}
	}
	if len(failed) == 0 && refused > 0 {
		return hint.Blockedf("MirrorMaker 2 cannot replace %d of the %s", refused, english.Count(len(rows), "job"))
	}
	return errors.Join(failed...)
}

func jobsTable(w io.Writer, jobs []*assessedJob) {
	tables.Line(w, "FLINK", "JOB", "TOPICS", "THE JOB", "VERDICT", tables.IfWide("ID", "FIRST REASON"))
	for _, j := range jobs {
		if j.Result == nil {
			tables.Line(w, j.Flink, named(j.Listed.Name), "-", "-", "not assessed", tables.IfWide(tables.Dash(j.Listed.ID), j.Error))
			continue
		}
		effects := strings.Join(j.Effects(), ", ")
		tables.Line(w, j.Flink, named(j.JobName), tables.Dash(j.Copies()), tables.Dash(effects), j.Verdict, tables.IfWide(j.JobID, j.FirstReason()))
	}
}

// Copies names the first source topics, with their targets if those have other names.
func (j *assessedJob) Copies() string {
	var topics []string
	for _, t := range j.Topics {
		name := t.Source
		if t.Renames {
			name += " -> " + t.Target
		}
		topics = append(topics, name)
	}
	return english.Few(topics)
}

// Effects lists what the job does to the records of any topic.
func (j *assessedJob) Effects() (effects []string) {
	for _, t := range j.Topics {
		for _, effect := range t.Effects() {
			if !slices.Contains(effects, effect) {
				effects = append(effects, effect)
			}
		}
	}
	return effects
}

// FirstReason returns the first reason for the verdict, or a dash.
func (j *assessedJob) FirstReason() string {
	if reasons := reasonsOf(j.Result); len(reasons) > 0 {
		return reasons[0].Text
	}
	return "-"
}

// printAssessment prints the page of one job. It fails if the job cannot be replaced.
func (a *app) printAssessment(r *assess.Result) error {
	if err := printAs(a, r, assessmentPage); err != nil {
		return err
	}
	if r.Verdict == assess.CannotBeReplaced {
		return hint.Blockedf("MirrorMaker 2 cannot replace job %q", r.JobName)
	}
	return nil
}

// backlogOf says how far the job is behind, and in which of its topics.
func backlogOf(r *assess.Result) string {
	if r.Backlog == 0 {
		return "none"
	}
	var behind []string
	for _, t := range slices.SortedStableFunc(slices.Values(r.Topics), func(x, y assess.Topic) int { return cmp.Compare(y.Backlog, x.Backlog) }) {
		if t.Backlog > 0 {
			behind = append(behind, fmt.Sprintf("%d in %s", t.Backlog, t.Source))
		}
	}
	return "about " + english.Count(r.Backlog, "record") + ": " + english.List(behind, 3)
}

func assessmentPage(w io.Writer, r *assess.Result) {
	assessmentFacts(w, r)
	verdictText(w, r)
}

// changesOf returns the list of what consumers will see.
func changesOf(r *assess.Result) []string {
	if r.Verdict == assess.CannotBeReplaced {
		return nil
	}
	changes, targets := map[string][]offsetmap.Finding{}, map[string]string{}
	for _, t := range r.Topics {
		changes[t.Source] = t.Findings
		targets[t.Source] = t.Target
	}
	return consumers.Fold(changes, targets)
}

func assessmentFacts(w io.Writer, a *assess.Result) {
	tables.Fieldf(w, "job", "%s (%s)", escape.Name(a.JobName), a.JobID)
	checkpoints := "no checkpoints seen"
	if a.CheckpointInterval > 0 {
		checkpoints = "checkpoints every " + a.CheckpointInterval.String()
	}
	tables.Fieldf(w, "Flink", "%s, parallelism %d, %s", a.FlinkVersion, a.Parallelism, checkpoints)
	if a.Resource != "" {
		tables.Fieldf(w, "owner", "the Flink Kubernetes Operator (%s)", a.Resource)
	}
	tables.Line(w, "savepoints", cmp.Or(a.SavepointDirectory, "no default directory: the cutover needs flink.savepointDir"))
	switch {
	case a.ExactlyOnce:
		tables.Line(w, "sink", "exactly-once")
	case a.ExactlyOnceUnknown:
		tables.Line(w, "sink", "not observed; the job's metrics do not show whether it is exactly-once")
	default:
		tables.Line(w, "sink", "not exactly-once")
	}
	tables.Line(w, "isolation", cmp.Or(a.Isolation, "not observed; Flink's default is read_uncommitted"))
	compared := slices.ContainsFunc(a.Topics, func(t assess.Topic) bool { return t.Compared > 0 })
	if compared || slices.ContainsFunc(a.Topics, func(t assess.Topic) bool { return t.Backlog > 0 }) { // otherwise the backlog is not known
		tables.Field(w, "backlog", backlogOf(a))
	}
	if len(a.Topics) > 0 {
		fmt.Fprintln(w)
		tables.Line(w, "SOURCE TOPIC", "PARTITIONS", "TARGET TOPIC", "PARTITIONS", "COMPARED", "THE JOB")
	}
	for _, t := range a.Topics {
		effects := strings.Join(t.Effects(), ", ")
		tables.Line(w, t.Source, tables.Dash(t.SourcePartitions), tables.Dash(t.Target), tables.Dash(t.TargetPartitions), t.Compared, tables.Dash(effects))
	}
	changes := changesOf(a)
	tables.Changes(w, changes)
	if compared && len(changes) == 0 && a.Verdict != assess.CannotBeReplaced {
		fmt.Fprintf(w, "\n%s:\n  Nothing, for the records that were compared.\n", consumers.Heading)
	}
	if len(a.Notes) > 0 {
		fmt.Fprintln(w, "\nNotes:")
		tables.Lines(w, "  - ", a.Notes)
	}
}

// verdictText prints the verdict, with its reasons and their fixes.
func verdictText(w io.Writer, r *assess.Result) {
	verdict := string(r.Verdict)
	if r.Verdict == assess.NeedsDecision {
		verdict += " on " + english.Agree(len(r.Reasons), "this point:", "each of these points:")
	}
	fmt.Fprintf(w, "\nVerdict: %s\n", verdict)
	reasonLines(w, reasonsOf(r))
}

// reasonsOf returns the reasons for the verdict. Decisions are moot for a job that cannot be replaced.
func reasonsOf(r *assess.Result) []assess.Reason {
	return collect.Without(r.Reasons, func(reason assess.Reason) bool { return reason.Verdict != r.Verdict })
}

func reasonLines(w io.Writer, reasons []assess.Reason) {
	for _, r := range reasons {
		tables.Line(w, "  - "+r.Text)
		if r.Fix != "" {
			tables.Line(w, "    -> "+r.Fix)
		}
	}
}
