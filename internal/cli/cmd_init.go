package cli

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/localfs"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// generatedFile is the name of the connector config that init writes next to the migration file.
const generatedFile = "connector.json"

// initFlags are the parts of the migration file and connector config that come from flags.
type initFlags struct {
	file      config.File
	connector generateFlags
	pathMap   []string
	rename    []string

	workersOnSource bool
}

// draft holds what init discovered, and the config that it generated.
type draft struct {
	SourceID  string              `json:"sourceClusterId"`
	TargetID  string              `json:"targetClusterId"`
	Kafka     string              `json:"kafka"`
	Topics    []draftTopic        `json:"topics"`
	Connector usableConfig        `json:"connector"`
	Findings  []offsetmap.Finding `json:"findings"`
	// Assessment is nil without --flink.
	Assessment *assess.Result `json:"assessment,omitempty"`
}

type draftTopic struct {
	Name             string `json:"name"`
	Partitions       int    `json:"partitions"`
	Target           string `json:"target"`
	TargetPartitions int    `json:"targetPartitions"` // 0 where it is missing
}

func (a *app) initCommand() *cobra.Command {
	var f initFlags
	cmd := a.step("init", "Generate migration.yaml and the connector config from your clusters",
		`init writes a migration file (-f, by default migration.yaml), and connector.json next to it.
The connector config is generated for the workers' version, validated by the workers, and
linted. The job keeps running.

With --flink and --job, init runs assess, and takes the topics, their target names and the
number of tasks from the result. It refuses a job that MirrorMaker 2 cannot replace. You
then fill in three lines of the attest section, and run cutover.

Without access to Flink, give --isolation and any savepoint of the job. The topic naming
then comes from the topics on the target, and you fill in the whole attest section. Without
a savepoint, give --tasks, and the job's --group or --topics.

init refuses if source and target look swapped. A password in --connect or --flink is not
written to the file. The file refers to the variable CONNECT_PASSWORD (then
CONNECT_PASSWORD_2, and so on) or FLINK_PASSWORD instead.

--source-properties and --target-properties configure how this program connects to the
brokers. The connector has its own login: set it with --source-security and
--target-security, and give secrets as config provider references. Only the protocol,
the SASL mechanism and the Kerberos service name are copied from the properties.

init changes nothing on the clusters and overwrites no file.`,
		"flinkmm2 -f migration.yaml cutover",
		func(ctx context.Context) error { return a.initialize(ctx, f) })
	cmd.Example = "  flinkmm2 init --flink http://jobmanager:8081 --job copy-orders --connect http://connect-1:8083 \\\n" +
		"    --source-bootstrap kafka-a:9092 --target-bootstrap kafka-b:9092"
	flags := cmd.Flags()
	flags.StringVar(&f.file.Flink.REST, "flink", "", "the URL of the JobManager's REST API")
	jobFlags(flags, &f.file.Flink, &f.rename)
	flags.StringVar(&f.file.Flink.SavepointDir, "savepoint-dir", "", "where Flink writes the savepoint of the cutover (default the Flink cluster's savepoint directory)")
	for i, section := range []*config.ClusterSection{&f.file.Source, &f.file.Target} {
		side := []string{"source", "target"}[i]
		clusterFlags(flags, side, section)
		flags.StringArrayVar(&f.connector.securityOf[i], side+"-security", nil, "how the connector connects to the "+side+": security.protocol, ssl.* or sasl.*, as KEY=VALUE (repeatable)")
	}
	flags.StringSliceVar(&f.file.Connect.URLs, "connect", nil, "URLs of the workers of one Connect cluster (required)")
	connectLoginFlags(flags, &f.file.Connect.Access)
	flags.StringVar(&f.file.Connect.Principal, "connect-principal", "", "the Kafka principal of the workers and the connector, such as User:mm2")
	flags.StringVar(&f.file.Positions.Savepoint, "savepoint", "", "a savepoint of the job: a directory, or a URI such as hdfs:// or s3://")
	flags.StringSliceVar(&f.file.Topics, "topics", nil, "the topics that the job copies, if there is no savepoint (default the topics of --group)")
	flags.BoolVar(&f.workersOnSource, "workers-on-source", false, "confirm that the workers' internal topics are on the source, and the clusters are not swapped")
	flags.StringVar(&f.file.Positions.Operator, "operator", "", "the Flink source to read, if the job has several: operator id, uid or name")
	flags.StringVar(&f.file.Positions.Cluster, "cluster", "", "which cluster of a DynamicKafkaSource")
	flags.StringArrayVar(&f.pathMap, "path-map", nil, "FROM=TO: read the state files under the absolute path FROM from TO instead (repeatable)")
	flags.StringVar(&f.file.Positions.Group, "group", "", "the job's consumer group: compared with the savepoint, or read instead of one")
	flags.StringVar(&f.file.Connector.Name, "name", "", "the connector's name (default derived from the name of --job, or "+defaultConnector+")")
	flags.StringVar(&f.connector.isolation, "isolation", "", "the job's isolation.level: read_committed or read_uncommitted (required without --flink)")
	flags.StringVar(&f.connector.naming, "naming", "", "keep or alias: how topics are named on the target (default detected from the target's topics)")
	flags.StringVar(&f.connector.sourceAlias, "source-alias", "source", "the source cluster's alias, which is part of the key of every stored offset")
	flags.IntVar(&f.connector.tasks, "tasks", 0, "how many tasks share the partitions (default the parallelism of the job's source)")
	return cmd
}

// connectLoginFlags defines the flags for the workers' TLS settings and credentials.
func connectLoginFlags(flags *pflag.FlagSet, x *config.Access) {
	flags.StringVar(&x.User, "connect-user", "", "the user name for basic authentication with the workers")
	flags.StringVar(&x.PasswordFile, "connect-password-file", "", "a file with that user's password")
	flags.StringVar(&x.TokenFile, "connect-token-file", "", "a file with a bearer token for the workers")
	flags.StringVar(&x.CAFile, "connect-ca-file", "", "the CAs of the workers' certificates, in PEM (default the system's)")
	flags.StringVar(&x.CertFile, "connect-cert-file", "", "a client certificate for the workers, in PEM")
	flags.StringVar(&x.KeyFile, "connect-key-file", "", "that certificate's key, in PEM")
}

func (a *app) initialize(ctx context.Context, f initFlags) error {
	path := cmp.Or(a.file, "migration.yaml")
	if filepath.Base(path) == generatedFile {
		return usagef("-f %s: the init command uses that name for the connector config; choose another name", path)
	}
	beside := filepath.Join(filepath.Dir(path), generatedFile)
	for _, file := range []string{path, beside} {
		if _, err := os.Lstat(file); err == nil {
			return usagef("%s exists, and the init command never overwrites a file: move it away, or use -f with a file in another directory", file)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	m, t, err := f.checked(path)
	if err != nil {
		return err
	}
	a.file = "" // until the file is written, hints must refer to flags
	var assessment *assess.Result
	if m.Flink.REST != "" {
		if assessment, err = a.fromRunningJob(ctx, m, &t, f); err != nil {
			return fmt.Errorf("init: %w", err)
		}
	}
	d, err := a.survey(ctx, m, &t, f)
	if err != nil {
		return fmt.Errorf("init: %w", err)
	}
	d.Assessment = assessment
	m.Flink.REST = config.WithoutFlinkPassword(m.Flink.REST)
	var variables []string
	m.Connect.URLs, variables = config.WithoutPasswords(f.file.Connect.URLs)
	if err := writeDraft(path, beside, m, t, d); err != nil {
		return fmt.Errorf("init: %w", err)
	}
	a.file = path
	if err := a.printValue(d, d.table); err != nil {
		return err
	}
	if assessment != nil {
		a.tellEdits(m, d, beside)
	} else {
		a.note("written: %s, %s; review both, and fill in the attest section", path, beside)
	}
	if m.Flink.REST != f.file.Flink.REST {
		a.note("warning: Flink's password was not written: export it as %s for the commands that follow", config.FlinkPasswordVariable)
	}
	if len(variables) == 1 {
		a.note("warning: the workers' password was not written: export it as %s for the commands that follow", variables[0])
	} else if len(variables) > 1 {
		a.note("warning: the workers' passwords were not written: export them, in the order of --connect, as %s for the commands that follow", strings.Join(variables, ", "))
	}
	switch {
	case assessment != nil:
		a.next("cutover")
	case m.NoPositions:
		a.note("note: positions.savepoint is empty; flink savepoint JOB takes a savepoint without stopping the job")
		a.next("rehearse", "--savepoint", "FOLDER")
	default:
		a.next("rehearse")
	}
	return nil
}

// checked validates the flags before any cluster is contacted.
func (f initFlags) checked(path string) (*config.Migration, preflight.Template, error) {
	m := &config.Migration{File: f.file, Path: path}
	m.Connect.URLs = slices.Clone(m.Connect.URLs) // validation inserts the passwords
	t, err := f.connector.template()
	if err != nil {
		return nil, t, err
	}
	if m.Positions.PathMap, err = parsePathMap(f.pathMap); err != nil {
		return nil, t, err
	}
	var p config.Problems
	for i, section := range []config.ClusterSection{m.Source, m.Target} {
		if side := []string{"source", "target"}[i]; len(section.Bootstrap) == 0 {
			p.Require("--"+side+"-bootstrap", section.Properties, "the brokers, or --"+side+"-properties")
		}
	}
	if len(m.Connect.URLs) == 0 {
		p.Add("--connect", "missing: a worker, such as http://connect-1:8083")
	}
	if m.Flink.REST != "" {
		f.checkRunningJob(m, &p)
	} else {
		m.Connector.Name = cmp.Or(m.Connector.Name, defaultConnector)
		f.checkJob(m, &p)
		p.Require("--isolation", f.connector.isolation, "isolation.level of the job's source; read_uncommitted if the job does not set it")
	}
	if err := connectrest.CheckName(cmp.Or(m.Connector.Name, defaultConnector)); err != nil {
		p.Add("--name", "%w", err)
	}
	if len(p) == 0 {
		m.SourceCluster, m.TargetCluster = config.CheckCluster(&m.Source, "source", &p), config.CheckCluster(&m.Target, "target", &p)
		m.CheckConnect(&p)
		if !m.NoPositions {
			m.CheckPositions(&p)
		}
		t.SourceSecurity, t.TargetSecurity = forConnector(m.SourceCluster, t.SourceSecurity, &p), forConnector(m.TargetCluster, t.TargetSecurity, &p)
	}
	if len(p) > 0 {
		return nil, t, &config.UsageError{Err: errors.Join(p.OfFlags()...)}
	}
	t.SourceBootstrap, t.TargetBootstrap = m.Source.Bootstrap, m.Target.Bootstrap
	return m, t, nil
}

// forConnector adds the security settings that the cluster's listener requires to the
// connector's config. Credentials and key stores belong to this program, and are never copied.
func forConnector(c config.Cluster, typed connectrest.Config, p *config.Problems) connectrest.Config {
	if c.Props.Protocol() == "PLAINTEXT" || typed["security.protocol"] != "" {
		return typed
	}
	out := connectrest.Config{"security.protocol": c.Props.Protocol()}
	if mechanism := c.Props.Mechanism(); mechanism != "" {
		out["sasl.mechanism"] = mechanism
		if service := c.Props.ServiceName(); service != "" && cmp.Or(typed["sasl.mechanism"], mechanism) == mechanism {
			out["sasl.kerberos.service.name"] = service
		}
		p.Require("--"+c.Side+"-security", typed["sasl.jaas.config"],
			`the connector's login, such as 'sasl.jaas.config=${file:/etc/kafka/secrets:`+c.Side+`.jaas}', which the workers resolve`)
	}
	maps.Copy(out, typed)
	return out
}

func (d *draft) table(w io.Writer) {
	if d.Assessment != nil {
		assessmentPage(w, d.Assessment)
		if slices.ContainsFunc(d.Findings, func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Warn }) {
			fmt.Fprintln(w, "\nFindings about the connector config:")
			findingsTable(w, d.Findings)
		}
		return
	}
	line(w, "source", "cluster "+d.SourceID)
	line(w, "target", "cluster "+d.TargetID)
	line(w, "workers", "MirrorMaker 2 of Kafka "+d.Kafka)
	fmt.Fprintln(w)
	line(w, "TOPIC", "PARTITIONS", "ON THE TARGET", "PARTITIONS")
	for _, t := range d.Topics {
		line(w, t.Name, t.Partitions, t.Target, dash(t.TargetPartitions))
	}
	fmt.Fprintf(w, "\nThe connector config has %d keys. The workers and the lint command have checked it:\n", len(d.Connector.Config))
	findingsTable(w, d.Findings)
}

var (
	//go:embed migration.init.tmpl
	draftTemplate string
	//go:embed migration.sample.yaml
	sampleText string
)

// writeDraft writes the migration file and the connector's config, or neither.
func writeDraft(path, beside string, m *config.Migration, t preflight.Template, d *draft) error {
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return err
	}
	form, err := template.New("migration").Funcs(template.FuncMap{
		// JSON is valid YAML, and its quoted strings cannot be misread as another type.
		"json": func(v any) (string, error) {
			text, err := json.Marshal(v)
			return string(text), err
		},
		"path": func(typed string) (string, error) { return seenFrom(dir, typed) },
	}).Parse(draftTemplate)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	name, values := "migration", map[string]any{"File": m.File, "Found": d, "Rest": restOfSample(t)}
	if d.Assessment != nil {
		name, values["Isolation"], values["Waivers"] = "running job", t.Isolation, proposedWaivers(d.Assessment)
	}
	if err := form.ExecuteTemplate(&text, name, values); err != nil {
		return err
	}
	config, err := json.MarshalIndent(d.Connector.Config, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := migration.WriteFile(beside, append(config, '\n')); err != nil {
		return err
	}
	if err := migration.WriteFile(path, text.Bytes()); err != nil {
		return errors.Join(err, os.Remove(beside))
	}
	return nil
}

// seenFrom returns a typed path relative to dir.
func seenFrom(dir, typed string) (string, error) {
	if typed == "" || filepath.IsAbs(typed) || localfs.HasScheme(typed) || localfs.IsURI(typed) {
		return typed, nil
	}
	abs, err := filepath.Abs(typed)
	if err != nil {
		return "", err
	}
	return filepath.Rel(dir, abs)
}

// restOfSample returns the sample file from the state section on, which does not depend on the
// clusters. It fills in two known values; the operator still has to sign them.
func restOfSample(t preflight.Template) string {
	const from = "\nstate:"
	_, rest, _ := strings.Cut(sampleText, from)
	names := offsetmap.SameNames
	if t.Naming == preflight.AliasInFront {
		names = offsetmap.PrefixedNames
	}
	return from + strings.NewReplacer(
		`isolation: {value: ""`, "isolation: {value: "+string(t.Isolation),
		"targetNames: {value: same", "targetNames: {value: "+string(names),
	).Replace(rest)
}

// checkJob decides how init identifies the job: by savepoint, else by group, else by topics.
func (f initFlags) checkJob(m *config.Migration, p *config.Problems) {
	s := &m.Positions
	s.From = "savepoint"
	if m.Flink.Job+m.Flink.SavepointDir != "" || m.Flink.Access != (config.Access{}) || len(f.rename) > 0 {
		p.Add("--flink", "missing: --job, --rename, --savepoint-dir and the --flink-* flags need the URL of the JobManager")
		return
	}
	locations := []string{s.Savepoint}
	for from, to := range s.PathMap {
		locations = append(locations, strings.Replace(from, offsetmap.SecretMark+"@", "", 1), to)
	}
	if slices.ContainsFunc(locations, restapi.HoldsCredentials) {
		p.Add("--savepoint, --path-map", "a location contains credentials, which the init command does not write to a file: %s offsets --help explains how to supply them", program.Name)
	}
	switch {
	case s.Savepoint != "":
		if len(m.Topics) > 0 {
			p.Add("--topics", "the topics come from the savepoint: leave this flag out")
		}
		return
	case s.Group != "":
		s.From = "group"
	case len(m.Topics) > 0:
		m.NoPositions = true
	default:
		p.Add("--savepoint", "missing: give --flink and --job, or any savepoint of the job (flink savepoint JOB takes one without stopping it), or --group, or --topics")
		return
	}
	m.Topics = slices.Compact(slices.Sorted(slices.Values(m.Topics)))
	if f.connector.tasks == 0 {
		p.Add("--tasks", "missing: without a savepoint, give the parallelism of the job's source")
	}
}

// savedJob takes topics and tasks from the savepoint, if there is one, and returns its positions.
func savedJob(ctx context.Context, m *config.Migration, t *preflight.Template) ([]offsetmap.Position, error) {
	p := m.Positions
	if p.Savepoint == "" {
		return nil, nil
	}
	snapshot, err := session.ReadSavepoint(ctx, p.Savepoint, p.PathMap, p.Cluster, flinkstate.WithoutHashes())
	if err != nil {
		return nil, fmt.Errorf("--savepoint: %w", err)
	}
	job, err := snapshot.Source(p.Operator)
	if err != nil {
		return nil, err
	}
	if m.Topics = session.TopicsOf(job.Partitions); len(m.Topics) == 0 {
		return nil, flinkstate.ErrNoPosition
	}
	t.Tasks = cmp.Or(t.Tasks, min(job.Parallelism, len(job.Partitions)))
	return job.Partitions, nil
}

// committedJob returns what the job's group, if one is named, has committed on the source.
func committedJob(ctx context.Context, m *config.Migration) ([]offsetmap.Position, error) {
	if m.Positions.Group == "" {
		return nil, nil
	}
	var group *flinkstate.Group
	read := func(admin *kadm.Client) (err error) {
		group, err = flinkstate.NewGroupReader(admin).Read(ctx, m.Positions.Group, m.Topics...)
		return err
	}
	switch err := session.AskCluster(ctx, m.SourceCluster, m.Source.Bootstrap, read); {
	case err == nil:
		return group.Positions, nil
	case !errors.Is(err, flinkstate.ErrNoGroup) && !errors.Is(err, flinkstate.ErrNoCommit):
		return nil, err
	case session.AskCluster(ctx, m.TargetCluster, m.Target.Bootstrap, read) == nil:
		return nil, swapped("group "+m.Positions.Group+" has committed offsets on the target, but not on the source", "; or, if that is not the job's group, without --group")
	case m.Positions.From == "group":
		return nil, err
	default: // a job need not commit offsets; plan explains the consequences
		return nil, nil
	}
}

// checkDirection refuses a savepoint whose offsets fit the target but not the source. If they
// fit neither, plan reports that for each partition.
func checkDirection(ctx context.Context, m *config.Migration, positions []offsetmap.Position) error {
	if len(positions) == 0 {
		return nil
	}
	beyond := -1
	measure := func(admin *kadm.Client) error {
		ranges, err := kafkaread.Ranges(ctx, admin, m.Topics...)
		beyond = slices.IndexFunc(positions, func(p offsetmap.Position) bool {
			end := ranges[p.TopicPartition].End
			return !p.Next.IsNone() && (end.IsNone() || p.Next.Compare(end) > 0)
		})
		return err
	}
	if err := session.AskCluster(ctx, m.SourceCluster, m.Source.Bootstrap, measure); err != nil || beyond < 0 {
		return err
	}
	p := positions[beyond]
	if fits := session.AskCluster(ctx, m.TargetCluster, m.Target.Bootstrap, measure) == nil && beyond < 0; fits {
		return swapped(fmt.Sprintf("the job has read %s up to offset %s, which exists on the target but not on the source", p.TopicPartition, p.Next), "")
	}
	return nil
}

// swapped reports that source and target are swapped. It does not repeat the command, which may
// hold a password.
func swapped(evidence, otherwise string) error {
	return &blockedError{Err: fmt.Errorf("source and target look swapped: %s\n  -> run it again with the --source-* and --target-* flags exchanged%s", evidence, otherwise)}
}

// survey completes the template from the savepoint, the clusters and the workers, and
// validates the resulting config.
func (a *app) survey(ctx context.Context, m *config.Migration, t *preflight.Template, f initFlags) (*draft, error) {
	positions, err := savedJob(ctx, m, t)
	if err != nil {
		return nil, err
	}
	a.read = m // so that an authorization failure lists the missing ACLs
	a.options().LogProperties(m.SourceCluster, m.TargetCluster)

	committed, err := committedJob(ctx, m)
	if err != nil {
		return nil, err
	}
	if len(m.Topics) == 0 {
		m.Topics = session.TopicsOf(committed)
	}
	t.Topics = m.Topics

	var source, target kafkaread.Cluster
	if err := session.AskCluster(ctx, m.SourceCluster, m.Source.Bootstrap, func(admin *kadm.Client) (err error) {
		source, err = surveySource(ctx, admin, t)
		return err
	}); err != nil {
		return nil, err
	}
	if err := session.AskCluster(ctx, m.TargetCluster, m.Target.Bootstrap, func(admin *kadm.Client) (err error) {
		target, err = surveyTarget(ctx, admin, t)
		return err
	}); err != nil {
		return nil, err
	}
	if source.ClusterID == target.ClusterID {
		return nil, usagef("source and target are the same cluster, %s", source.ClusterID)
	}
	if err := checkDirection(ctx, m, positions); err != nil {
		return nil, err
	}
	d := &draft{SourceID: source.ClusterID, TargetID: target.ClusterID}
	if err := a.reviewed(ctx, m, t, d, f); err != nil {
		return nil, err
	}
	for _, topic := range m.Topics {
		name, err := preflight.TargetTopic(d.Connector.Config, topic)
		if err != nil {
			return nil, err
		}
		name = cmp.Or(m.Rename[topic], name)
		one := draftTopic{topic, len(source.Topics[topic].Partitions), name, len(target.Topics[name].Partitions)}
		if one.Partitions != one.TargetPartitions && m.Flink.REST == "" { // assess reports it
			a.note("warning: %s needs %d partitions on the target, but has %d: the plan command refuses until you fix that", name, one.Partitions, one.TargetPartitions)
		}
		d.Topics = append(d.Topics, one)
	}
	return d, nil
}

// usualBatch is the default max.message.bytes, which matches the producer's default limit.
const usualBatch = 1048588

// surveySource finds the topics, and how large their records may be.
func surveySource(ctx context.Context, admin *kadm.Client, t *preflight.Template) (kafkaread.Cluster, error) {
	c, err := kafkaread.Topics(ctx, admin, t.Topics...)
	for _, topic := range t.Topics {
		if why := c.Topics[topic].Err; why != nil {
			err = errors.Join(err, fmt.Errorf("topic %s, which the job reads: %w", topic, why))
		}
	}
	if err != nil {
		return c, err
	}
	described, err := admin.DescribeTopicConfigs(ctx, t.Topics...)
	for _, topic := range described {
		if topic.Err != nil {
			return c, fmt.Errorf("read the config of topic %s: %w", topic.Name, topic.Err)
		}
		for _, setting := range topic.Configs {
			if size, _ := strconv.Atoi(setting.MaybeValue()); setting.Key == "max.message.bytes" && size > usualBatch {
				t.MaxRequestSize = max(t.MaxRequestSize, size)
			}
		}
	}
	return c, err
}

// surveyTarget counts the brokers, and detects the topic naming if exactly one naming matches
// all topics.
func surveyTarget(ctx context.Context, admin *kadm.Client, t *preflight.Template) (kafkaread.Cluster, error) {
	c, err := kafkaread.Topics(ctx, admin)
	if t.TargetBrokers = len(c.Brokers); err != nil || t.Naming != "" {
		return c, err
	}
	has := func(prefix string) bool {
		return !slices.ContainsFunc(t.Topics, func(topic string) bool { return len(c.Topics[prefix+topic].Partitions) == 0 })
	}
	const say = "use --naming keep or --naming alias to say which names the job writes to"
	switch same, prefixed := has(""), has(t.SourceAlias+"."); {
	case same && prefixed:
		return c, usagef("the topics exist both with their source names and with the prefix %q: %s", t.SourceAlias+".", say)
	case same:
		t.Naming = preflight.KeepNames
	case prefixed:
		t.Naming = preflight.AliasInFront
	default:
		if _, err := kafkaread.Topics(ctx, admin, t.Topics[0]); err != nil { // a listing omits unauthorized topics
			return c, err
		}
		return c, usagef("not all of %s were found, either with these names or with the prefix %q: %s", about(t.Topics), t.SourceAlias+".", say)
	}
	return c, nil
}

// reviewed generates the config for the workers, and validates it with the workers and lint.
func (a *app) reviewed(ctx context.Context, m *config.Migration, t *preflight.Template, d *draft, f initFlags) error {
	workers, err := a.options().ImpatientWorkers(m.Connect)
	if err != nil {
		return err
	}
	first, cancel := context.WithTimeout(ctx, session.FirstAnswer)
	defer cancel()
	info, err := workers.Info(first)
	if err != nil {
		return err
	}
	if info.KafkaClusterID == d.SourceID && !f.workersOnSource {
		return swapped("the workers' internal topics are on the source, but they are usually on the target", "; or, if the flags are right, with --workers-on-source")
	}
	if info.KafkaClusterID != d.TargetID {
		a.note("warning: the workers belong to cluster %s, not to the target, so the connector config overrides the producer's brokers", info.KafkaClusterID)
		t.ProducerBootstrap, t.ProducerSecurity = t.TargetBootstrap, t.TargetSecurity
	}
	switch _, err := workers.Connector(ctx, m.Connector.Name); {
	case err == nil:
		return usagef("connector %s already exists on the workers: choose another --name", m.Connector.Name)
	case !errors.Is(err, connectrest.ErrNotFound):
		return err
	}
	plugins, err := workers.Plugins(ctx)
	if err != nil {
		return err
	}
	if t.Version, err = (preflight.Facts{Plugins: offsetmap.Known(plugins)}).MirrorVersion(); err != nil {
		return err
	}
	generated, err := preflight.GenerateConfig(*t)
	if err != nil {
		return &config.UsageError{Err: err}
	}
	d.Connector = usable(generated)
	renamed, err := preflight.Renamed(d.Connector.Config, m.Rename)
	if err != nil {
		return err
	}
	config := session.WithName(renamed, m.Connector.Name)
	validation, err := workers.Validate(ctx, config["connector.class"], config)
	if err != nil {
		return err
	}
	d.Kafka = t.Version.String()
	d.Findings = append([]offsetmap.Finding{}, preflight.Lint(config, preflight.LintOptions{Version: t.Version, Keys: validation.Keys, Topics: t.Topics})...)
	return preflight.Blocked(d.Findings)
}
