package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// initFlags are the flags of init. Those that need no parsing are stored in setup.
type initFlags struct {
	setup            workspace.Setup
	connector        generateFlags // only the security settings
	pathMap, renames []string
	flinks           []string
	everyJob         bool
	all              *pflag.FlagSet
}

func (a *app) initCommand() *cobra.Command {
	var f initFlags
	cmd := a.step("init", "Generate migration.yaml and the connector config from your clusters",
		`init writes a migration file (-f, by default migration.yaml), and connector.json next to it.
The connector config is generated for the workers' version, validated by the workers, and
linted. The job keeps running.

With --flink and --job, init runs assess, and takes the topics, their target names and the
number of tasks from the result. A job with several sources is one migration. Flink does not
show a topic pattern, so give it with --topic-pattern. init then runs the checks of
cutover --dry-run. For that it takes a trial savepoint, which you can delete. The verdict is:

  ready               The dry run passes once you fill in three lines of the attest section.
  needs a decision    init lists each point. The file has a TODO for each missing answer,
                      and a waiver, as a comment, for each finding that can be waived.
  cannot be replaced  init writes no file, and exits with status 3.

With --all, -f is a directory, and --flink can be repeated. init writes NAME/migration.yaml
for each running job whose records it finds on the target, and takes a trial savepoint of it.
NAME is derived from the job's name, and is also the connector's. If the job's name is not
ASCII, its first topic is added. A job that writes a topic to two topics gets a migration
for each. The three attestations are in shared.yaml, so you fill them in once.
Every other job is listed with the reason, which is not a failure.
Run it again after an interruption, or for other clusters: it adds only what is new.
Flags that describe one job, such as --name and --rename, are refused.

With --start, init writes a new copy, which replaces no job and needs no attestation. Give
--name, and --topics or --topic-pattern. By default, the topics keep their names, the tasks
fit the load, and only committed records are copied. MirrorMaker 2 creates the missing target
topics, unless you use --rename.
update --dry-run is then the next step, and update creates and starts the connector.

With only --name or --connector-resource, init writes the files of that running connector,
which update then adopts. Each secret in connector.json becomes a TODO, unless
--source-security or --target-security gives its config provider reference.

If -f is DIR/NAME/migration.yaml and DIR has a shared.yaml, the file of a running job, a new
copy or an adoption names it, and you can leave out the clusters and workers that it lists.

A job in a restart loop cannot be stopped with a savepoint, and the savepoint of a Beam or
SeaTunnel job cannot be read. For such a job, init prints the command that migrates it from
its consumer group, and exits with status 3.

If the Flink Kubernetes Operator owns the job, init writes flink.resource and the current
kubeconfig context. Inside that cluster, --flink-resource replaces --flink and --job.

Without access to Flink, give --isolation and any savepoint of the job. The topic naming
then comes from the topics on the target, and you fill in the whole attest section. Without
a savepoint, give --tasks, and the job's --group or --topics.

If Strimzi runs the workers, name the connector's resource with --connector-resource. It
holds the config, so there is no connector.json. init checks a resource that exists. For a
new KafkaConnector, it writes connector.yaml and prints the command that applies it.

init refuses if source and target look swapped. A password in --connect or --flink is not
written to the file. The file refers to the variable CONNECT_PASSWORD (then
CONNECT_PASSWORD_2, and so on) or FLINK_PASSWORD instead.

--source-properties and --target-properties configure how this program connects to the
brokers. The connector has its own login: set it with --source-security and
--target-security, and give secrets as config provider references. Only the protocol,
the SASL mechanism and the Kerberos service name are copied from the properties.

init changes nothing in Kafka or Connect, and overwrites no file.`,
		"{program} -f migration.yaml cutover --dry-run",
		func(ctx context.Context) error { return a.initialize(ctx, &f) })
	cmd.Example = "  {program} init --flink http://jobmanager:8081 --job copy-orders --connect http://connect-1:8083 \\\n" +
		"    --source-bootstrap kafka-a:9092 --target-bootstrap kafka-b:9092\n" +
		"  {program} -f migrations init --all --flink http://flink-a:8081 --flink http://flink-b:8081 \\\n" +
		"    --connect http://connect-1:8083 --source-bootstrap kafka-a:9092 --target-bootstrap kafka-b:9092\n" +
		"  {program} -f migrations/audit/migration.yaml init --start earliest --name audit --topics logins,grants \\\n" +
		"    --connect http://connect-1:8083 --source-bootstrap kafka-a:9092 --target-bootstrap kafka-b:9092"
	flags, setup := cmd.Flags(), &f.setup
	f.all = flags
	flags.BoolVar(&f.everyJob, "all", false, "write a migration for every job that copies between these clusters, into the directory -f (default migrations)")
	flags.StringVar(&setup.Start, "start", "", "write a new copy that replaces no job, and begins at earliest, latest or a time such as 2026-03-01T08:00:00Z")
	flags.StringArrayVar(&f.flinks, "flink", nil, "the URL of the JobManager's REST API, or of YARN's ResourceManagers, as in http://rm1:8088,rm2:8088 (repeatable with --all)")
	flags.StringVar(&setup.FlinkResource, "flink-resource", "", "the FlinkDeployment or FlinkSessionJob that owns the job, as NAMESPACE/KIND/NAME (default detected)")
	jobFlags(flags, &setup.Job, (*config.Access)(&setup.FlinkLogin), &f.renames)
	flags.StringVar(&setup.SavepointDir, "savepoint-dir", "", "where Flink writes the savepoint of the cutover (default the Flink cluster's savepoint directory)")
	for i, c := range []*workspace.Cluster{&setup.Source, &setup.Target} {
		side := generateSides[i]
		clusterFlags(flags, side, &c.Bootstrap, &c.Properties)
		flags.StringArrayVar(&f.connector.security[i], side+"-security", nil, "how the connector connects to the "+side+": security.protocol, ssl.* or sasl.*, as KEY=VALUE (repeatable)")
	}
	flags.StringSliceVar(&setup.Connect, "connect", nil, "URLs of the workers of one Connect cluster (required)")
	accessFlags(flags, "connect", "the workers", (*config.Access)(&setup.ConnectLogin))
	flags.StringVar(&setup.ConnectPrincipal, "connect-principal", "", "the Kafka principal of the workers and the connector, such as User:mm2")
	flags.StringVar(&setup.Savepoint, "savepoint", "", "a savepoint of the job: a directory, or a URI such as hdfs:// or s3://")
	flags.StringSliceVar(&setup.Topics, "topics", nil, "the topics of a new copy, or those of a job without a savepoint (default the topics of --group)")
	flags.StringVar(&setup.TopicPattern, "topic-pattern", "", "the job's topic pattern, a Java regex: later topics that match it are copied too")
	flags.BoolVar(&setup.WorkersOnSource, "workers-on-source", false, "confirm that the workers' internal topics are on the source, and the clusters are not swapped")
	flags.StringVar(&setup.Operator, "operator", "", "migrate only this source of the job: operator id, uid or name (default all)")
	flags.StringVar(&setup.SourceCluster, "cluster", "", "which cluster of a DynamicKafkaSource")
	flags.StringArrayVar(&f.pathMap, "path-map", nil, "FROM=TO: read the state files under the absolute path FROM from TO instead (repeatable)")
	flags.StringVar(&setup.Group, "group", "", "the job's consumer group: compared with the savepoint, or read instead of one")
	flags.StringVar(&setup.Connector, "name", "", "the connector's name (default derived from the name of --job, or flink-to-mm2; required with --start, and to adopt a connector)")
	flags.StringVar(&setup.ConnectorResource, "connector-resource", "", "if Strimzi runs the workers: NAMESPACE/kafkaconnector/NAME or NAMESPACE/kafkamirrormaker2/NAME")
	flags.StringVar((*string)(&setup.Isolation), "isolation", "", "the job's isolation.level: read_committed or read_uncommitted (required without --flink or --group; with --start, default read_committed)")
	flags.StringVar((*string)(&setup.Naming), "naming", "", "keep or alias: how topics are named on the target (default detected from the target's topics; with --start, keep)")
	flags.StringVar(&setup.SourceAlias, "source-alias", "source", "the source cluster's alias, which is part of the key of every stored offset")
	flags.IntVar(&setup.Tasks, "tasks", 0, "how many tasks share the partitions (by default, it follows from the load and the job's parallelism)")
	return cmd
}

// accessFlags defines the flags for the TLS settings and the credentials of a REST API. Their names
// begin with prefix.
func accessFlags(flags *pflag.FlagSet, prefix, server string, x *config.Access) {
	flags.StringVar(&x.User, prefix+"-user", "", "the user name for basic authentication with "+server)
	flags.StringVar(&x.PasswordFile, prefix+"-password-file", "", "a file with that user's password")
	flags.StringVar(&x.TokenFile, prefix+"-token-file", "", "a file with a bearer token for "+server)
	flags.StringVar(&x.CAFile, prefix+"-ca-file", "", "the CAs to trust for "+server+", in PEM (default the system's)")
	flags.StringVar(&x.CertFile, prefix+"-cert-file", "", "a client certificate for "+server+", in PEM")
	flags.StringVar(&x.KeyFile, prefix+"-key-file", "", "that certificate's key, in PEM")
}

// parsed returns the setup that the flags describe.
func (f *initFlags) parsed() (workspace.Setup, error) {
	s := f.setup
	t, err := f.connector.template()
	if err != nil {
		return s, err
	}
	s.Source.ConnectorSecurity = t.SourceSecurity
	s.Target.ConnectorSecurity = t.TargetSecurity
	if s.PathMap, err = parsePathMap(f.pathMap); err != nil {
		return s, err
	}
	s.Rename, err = parseRename(f.renames)
	return s, err
}

func (a *app) initialize(ctx context.Context, f *initFlags) error {
	setup, err := f.parsed()
	if err != nil {
		return err
	}
	if f.everyJob {
		return a.initializeAll(ctx, setup, f.flinks)
	}
	setup.Flink = addressOfJob(ctx, config.Access(setup.FlinkLogin), f.flinks)
	f.flinks = nil // the commands for a consumer group have no --flink
	path := cmp.Or(a.file, "migration.yaml")
	o := a.workspaceOptions()
	o.Logger = slog.New(router{app: a, changes: true}) // so that the location of the trial savepoint is printed
	d, err := workspace.Init(ctx, path, setup, o)
	if err != nil {
		if d != nil && len(d.FromGroup) > 0 {
			if printErr := printAs(a, f.groupCommands(d.FromGroup), groupCommandsText); printErr != nil {
				err = printErr
			}
		}
		a.file = "" // no file was written, so hints must refer to flags
		return assessFailure(a.initFailure(d, err))
	}
	a.file = path
	if err := a.printValue(d, func(w io.Writer) {
		discoveryTable(w, d)
		a.blockingText(w, d)
		manifestText(w, d)
	}); err != nil {
		return err
	}
	if d.StrimziResource != "" {
		a.note("hint: remove the files, and run init again with --connector-resource %s", d.StrimziResource)
	}
	written := "written: " + path
	switch {
	case d.Manifest != "":
		written += ", " + filepath.Join(filepath.Dir(path), config.ManifestFileName)
	case setup.ConnectorResource == "":
		written += ", " + filepath.Join(filepath.Dir(path), config.ConnectorFileName)
	}
	if setup.Start != "" || d.Adopts {
		a.note("%s", written)
		if len(d.MissingSecrets) > 0 {
			a.note("note: in %s, replace the TODO of %s with a reference to a config provider of the workers",
				config.ConnectorFileName, english.Join(escape.Names(d.MissingSecrets)))
		}
		a.next("update", "--dry-run")
		return nil
	}
	if d.Assessment != nil {
		a.note("%s; fill in the lines marked TODO in %s", written, path)
		if d.Renames {
			a.note("note: %s is not the whole config, because cutover adds transforms for rename in %s; %s prints the config that will run",
				config.ConnectorFileName, path, a.command("cutover", "--dry-run", "-o", "wide"))
		}
		a.next("cutover", "--dry-run")
		return nil
	}
	if setup.Savepoint == "" && setup.Group != "" {
		a.note("%s\n"+groupSteps, written)
		a.next("rehearse")
		return nil
	}
	a.note("%s; review both, and fill in the attest section", written)
	switch {
	case setup.ConnectorResource != "":
		a.next("preflight")
	case setup.Savepoint == "":
		a.note("note: positions.savepoint is empty; flink savepoint JOB takes a savepoint without stopping the job")
		a.next("rehearse", "--savepoint", "FOLDER")
	default:
		a.next("rehearse")
	}
	return nil
}

// addressOfJob joins the values of --flink if they are YARN's. Otherwise the last one counts, as for any flag with one value.
func addressOfJob(ctx context.Context, login config.Access, flinks []string) string {
	if len(flinks) < 2 {
		return cmp.Or(flinks...)
	}
	for i, address := range flinks {
		flinks[i] = login.FlinkURL(address)
	}
	joined, ok := yarn.Join(flinks...)
	quiet := session.Options{Logger: slog.New(slog.DiscardHandler)} // Init gives the warnings
	if ok && slices.ContainsFunc(quiet.JobManagers(ctx, login, joined), yarn.IsTrackingURL) {
		return joined
	}
	return flinks[len(flinks)-1]
}

func (a *app) initializeAll(ctx context.Context, setup workspace.Setup, flinks []string) error {
	a.file = cmp.Or(a.file, "migrations")
	results, err := a.set().Init(ctx, setup, flinks...)
	if results == nil {
		a.file = "" // no migration was written, so hints must refer to flags
		return cmp.Or(err, hint.Blockedf("no job is running on these Flink clusters; on YARN, --flink-user may need the permission VIEW_APP to see one"))
	}
	if printErr := a.printValue(documentsOf(a, results), func(w io.Writer) { a.foundJobsText(w, results) }); printErr != nil {
		err = printErr
	}
	if !slices.ContainsFunc(results, func(r workspace.Result[workspace.FoundJob]) bool { return r.Path != "" }) {
		a.note("note: no migration was written")
		return err
	}
	a.note("next: fill in any lines marked TODO in shared.yaml and in the migrations that need a decision, then run {run:cutover --dry-run}")
	return err
}

// foundJobsPage has a row for each migration, and then a line for each other job. The job's name is
// the last column, because a name in Chinese is wider than its number of characters.
func foundJobsPage(w io.Writer, results []workspace.Result[workspace.FoundJob]) {
	tables.Line(w, "MIGRATION", "RESULT", "TOPICS", "JOB ID", "JOB")
	for _, r := range results {
		if r.Path == "" || r.Err != nil {
			continue
		}
		result, topics := "exists", "-"
		if d := r.Value.Discovery; d != nil {
			result, topics = "written: "+string(d.Assessment.Verdict), firstTopics(d.Assessment.Topics)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%q\n", r.Name, result, topics, r.Value.ID, r.Value.Name)
	}
	for _, r := range results {
		if r.Path == "" && r.Value.Reason != "" {
			fmt.Fprintf(w, "\njob %q (%s): %s\n", r.Value.Name, r.Value.ID, r.Value.Reason)
		}
	}
	for _, r := range results {
		if d := r.Value.Discovery; d != nil && d.StrimziResource != "" {
			fmt.Fprintf(w, "\n%s: Strimzi runs the workers, and --all writes no resources. If Strimzi is to own the connector,\n", r.Name)
			fmt.Fprintf(w, "  remove this migration, and run init --job %s --connector-resource %s\n", r.Value.ID, d.StrimziResource)
		}
	}
}

// firstTopics names the first two topics of a job, with their new names.
func firstTopics(topics []assess.Topic) string {
	var names []string
	for _, t := range topics[:min(len(topics), 2)] {
		name := t.Source
		if t.Target != t.Source {
			name += " -> " + cmp.Or(t.Target, "?")
		}
		names = append(names, name)
	}
	if len(topics) > 2 {
		names = append(names, fmt.Sprintf("... (%d in all)", len(topics)))
	}
	return strings.Join(names, ", ")
}

// foundJobsText prints a line for each job, and then what consumers will see, and what a person must decide or fix.
func (a *app) foundJobsText(w io.Writer, results []workspace.Result[workspace.FoundJob]) {
	foundJobsPage(w, results)
	for _, r := range results {
		d := r.Value.Discovery
		if d == nil {
			continue
		}
		changes := changesOf(d.Assessment)
		if len(changes) > 0 || d.Assessment.Verdict != assess.Ready {
			fmt.Fprintf(w, "\n%s:", escape.Name(r.Path))
			tables.Changes(w, changes)
			verdictText(w, d.Assessment)
			a.about(r.Path).blockingText(w, d)
		}
	}
	explainEach(a, w, results)
}

// initFailure prints the assessment of a job that was refused.
func (a *app) initFailure(d *workspace.Discovery, err error) error {
	if about, ok := errors.AsType[*session.FileError](err); ok {
		a.read = about.Migration // so that an authorization failure lists the missing ACLs, and remedies name the brokers
	} else if d != nil && d.Assessment != nil && d.Assessment.Verdict == assess.CannotBeReplaced && len(d.FromGroup) == 0 {
		if printErr := printAs(a, d.Assessment, assessmentPage); printErr != nil {
			err = printErr
		}
	}
	return err
}

const groupSteps = `The remaining steps:
  1. Fill in the lines marked TODO, except flinkStopped. Check in the job's code that it only copies.
  2. Run {run:rehearse}, which checks everything before the job stops.
  3. Cancel the job, and uncomment flinkStopped. Copying pauses.
  4. Run {run:cutover}, review the plan, and approve its digest.`

// groupCommands returns the command line of each setup. It overwrites f.setup, from which the flags read their values.
func (f *initFlags) groupCommands(setups []workspace.Setup) (commands []string) {
	for _, setup := range setups {
		f.setup = setup
		step := hint.Step{"init"}
		f.all.VisitAll(func(flag *pflag.Flag) { step = append(step, argumentsOf(flag)...) })
		commands = append(commands, hint.Program(program.Name, "").Command(step))
	}
	return commands
}

// argumentsOf returns the arguments that give a flag its value, without secrets.
func argumentsOf(flag *pflag.Flag) (args []string) {
	values := []string{flag.Value.String()}
	if values[0] == flag.DefValue {
		return nil
	}
	if flag.NoOptDefVal != "" {
		return []string{"--" + flag.Name}
	}
	if list, ok := flag.Value.(pflag.SliceValue); ok {
		values = list.GetSlice()
	}
	for _, value := range values {
		if key, setting, _ := strings.Cut(value, "="); strings.HasSuffix(flag.Name, "-security") {
			value = key + "=" + offsetmap.RedactSetting(key, setting)
		}
		args = append(args, "--"+flag.Name, offsetmap.RedactSetting("location", value))
	}
	return args
}

func groupCommandsText(w io.Writer, commands []string) {
	fmt.Fprintln(w, "Each command is for one consumer group that has offsets on the source. Run the one with the job's group.id:")
	shown, more := tables.First(w, commands, 5)
	for _, command := range shown {
		fmt.Fprintln(w, "  "+command)
	}
	if more > 0 {
		fmt.Fprintf(w, "and %d more: add --group to choose one, or -o wide to list all\n", more)
	}
}

// blockingText prints the findings that will block the dry run, with their fixes.
func (a *app) blockingText(w io.Writer, d *workspace.Discovery) {
	if len(d.Blocking) == 0 {
		return
	}
	_ = a.readFile(func(m *config.Migration) { a.read = m }) // a file with a TODO is not valid, but has the names for the fixes
	fmt.Fprintln(w, "\nThese findings will block the dry run. Any waivers for them are at the end of the migration file:")
	a.topics = map[string]string{}
	for _, t := range d.Topics {
		a.topics[t.Name] = t.Target
	}
	tables.FoldedFindings(w, d.Blocking)
	remediesTable(w, a.remedies(d.Blocking))
}

func discoveryTable(w io.Writer, d *workspace.Discovery) {
	if d.Assessment != nil {
		assessmentPage(w, d.Assessment)
		if slices.ContainsFunc(d.Findings, func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Warn }) {
			fmt.Fprintln(w, "\nFindings about the connector config:")
			tables.Findings(w, d.Findings)
		}
		if len(d.Assessment.Topics) > 0 {
			return
		}
		fmt.Fprintln(w)
	}
	clustersPage(w, d)
	if d.Adopts { // the update checks the config
		return
	}
	fmt.Fprintf(w, "\nThe connector config has %s. The workers and the lint command have checked it:\n", english.Count(len(d.Connector.Config), "key"))
	tables.Findings(w, d.Findings)
}

func clustersPage(w io.Writer, d *workspace.Discovery) {
	tables.Line(w, "source", "cluster "+d.SourceID)
	tables.Line(w, "target", "cluster "+d.TargetID)
	tables.Line(w, "workers", "MirrorMaker 2 of Kafka "+d.Kafka)
	fmt.Fprintln(w)
	tables.Line(w, "TOPIC", "PARTITIONS", "ON THE TARGET", "PARTITIONS")
	for _, t := range d.Topics {
		tables.Line(w, t.Name, t.Partitions, t.Target, tables.Dash(t.TargetPartitions))
	}
}

// manifestText prints the command that creates a new KafkaConnector, if there is one. It names no
// file, because the reader of a Job's log has none.
func manifestText(w io.Writer, d *workspace.Discovery) {
	if d.Manifest != "" {
		fmt.Fprintf(w, "\nCreate the connector's resource before the dry run. It starts nothing:\n\nkubectl create -f - <<'EOF'\n%sEOF\n", d.Manifest)
	}
}
