package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// offsetsRequest says what the offsets command reads. It comes from the flags or from the migration file.
type offsetsRequest struct {
	savepoint, operator, cluster string // no savepoint: only the group
	pathMap                      map[string]string

	session.GroupQuery // no group: only the savepoint
	topics             []string

	predecessor bool // the offsets are those of a previous replicator
}

type offsetsFlags struct {
	offsetsRequest
	pathMapEntries []string
	source         config.ClusterSection
}

func (a *app) offsetsCommand() *cobra.Command {
	var o offsetsFlags
	cmd := a.step("offsets", "Show the old job's next offset, C, for every partition",
		`offsets shows the next offset that the old job would read in each partition, called C,
or the reason why there is none. It reads a savepoint or retained checkpoint, which needs
no cluster, JVM or migration file. It can also read the committed offsets of a consumer
group, or compare the two.

After a stop with savepoint, the group usually lags behind the savepoint. If the group is
ahead by more than transaction markers, a consumer has continued reading since.

A KafkaSource's group is Empty even while the job runs, so only changing offsets show
that the job is running. --window reads the group twice, that long apart, and exits with
status 3 if an offset changed. Choose a window longer than the job's checkpoint interval.
A single read cannot show that the job has stopped.

With -f, offsets reads what the positions section of the migration file names. It then
writes state.dir/positions.json and one line in state.dir/journal.jsonl, and nothing else.
Its warnings show what would block a plan.

A savepoint may be at an hdfs:, webhdfs:, s3:, gs:, oss:, cosn: or obs: location.
Endpoints and credentials come from the environment, as for each store's own clients:
HADOOP_CONF_DIR, AWS_PROFILE, GOOGLE_APPLICATION_CREDENTIALS, OSS_ENDPOINT and so on.`,
		"{program} -f migration.yaml create",
		func(ctx context.Context) error { return a.offsets(ctx, o) })
	cmd.Example = `  {program} offsets --savepoint /savepoints/savepoint-1b4098-816b420504c2
  {program} offsets --savepoint ./chk-7 --path-map s3://bucket/shared=./shared -o json
  {program} offsets --savepoint s3://bucket/flink/savepoint-1b4098-816b420504c2
  {program} offsets --group copy-orders --bootstrap kafka-1:9092
  {program} offsets --savepoint ./savepoint-1b4098 --group copy-orders --bootstrap kafka-1:9092
  {program} offsets --group copy-orders --bootstrap kafka-1:9092 --window 90s
  {program} -f migration.yaml offsets`
	f := cmd.Flags()
	f.StringVar(&o.savepoint, "savepoint", "", "a savepoint or retained checkpoint: a directory, or a URI such as hdfs:// or s3://")
	f.StringVar(&o.operator, "operator", "", "show one source: its operator id, uid or name")
	f.StringVar(&o.cluster, "cluster", "", "show one cluster of a DynamicKafkaSource, as the job calls it")
	f.StringArrayVar(&o.pathMapEntries, "path-map", nil, "FROM=TO: read the state files under the absolute path FROM from TO instead (repeatable)")
	f.StringVar(&o.Group, "group", "", "consumer group of the old job")
	f.StringSliceVar(&o.source.Bootstrap, "bootstrap", nil, "brokers of the group's cluster, HOST:PORT (with --group)")
	f.StringVar(&o.source.Properties, "command-config", "", "properties of a Java client for these brokers (with --group)")
	f.StringSliceVar(&o.topics, "topic", nil, "topics to show, by default those with committed offsets (with --group, without --savepoint)")
	f.DurationVar(&o.Window, "window", 0, "read the group twice, this long apart, such as 90s (with --group)")
	return cmd
}

func (o offsetsFlags) check(file string) error {
	ofGroup := len(o.source.Bootstrap)+len(o.topics) > 0 || o.source.Properties != "" || o.Window != 0
	ofSavepoint := o.operator+o.cluster != "" || len(o.pathMapEntries) > 0
	switch {
	case file != "" && (o.savepoint+o.Group != "" || ofGroup || ofSavepoint):
		return hint.Usagef("the migration file already says which offsets to read: give either -f or the flags of the offsets command")
	case file == "" && o.savepoint == "" && o.Group == "":
		return hint.Usagef("nothing to read: give --savepoint DIR, --group NAME with --bootstrap HOST:PORT, or -f FILE")
	case o.Group == "" && ofGroup:
		return hint.Usagef("--bootstrap, --command-config, --topic and --window require --group")
	case o.Window < 0:
		return hint.Usagef("--window %s is negative", o.Window)
	case o.Group != "" && len(o.source.Bootstrap) == 0 && o.source.Properties == "":
		return hint.Usagef("--group needs --bootstrap HOST:PORT, or --command-config FILE that has bootstrap.servers")
	case o.savepoint == "" && ofSavepoint:
		return hint.Usagef("--operator, --cluster and --path-map require --savepoint")
	case o.savepoint != "" && len(o.topics) > 0:
		return hint.Usagef("--topic cannot be combined with --savepoint: the topics come from the savepoint")
	}
	return nil
}

func (a *app) offsets(ctx context.Context, o offsetsFlags) error {
	if o.savepoint != "" || o.Group != "" {
		a.ignoreExportedFile()
	}
	if err := o.check(a.file); err != nil {
		return err
	}
	r, err := a.offsetsRequest(ctx, o)
	switch {
	case err != nil:
		return err
	case r.predecessor:
		return a.inSession(a.predecessorOffsets)(ctx)
	case r.savepoint == "":
		return a.groupOffsets(ctx, r)
	case r.Group == "":
		return a.savepointOffsets(ctx, r)
	default:
		return a.comparedOffsets(ctx, r)
	}
}

func (o offsetsFlags) request() (r offsetsRequest, err error) {
	r = o.offsetsRequest
	r.Isolation = offsetmap.ReadUncommitted
	r.pathMap, err = parsePathMap(o.pathMapEntries)
	if err != nil || r.Group == "" {
		return r, err
	}
	if r.Cluster, err = clusterOfFlag("source", "--command-config", o.source.Properties); err != nil {
		return r, err
	}
	if len(o.source.Bootstrap) == 0 {
		o.source.Bootstrap = r.Cluster.Props.Bootstrap()
	}
	var p config.Problems
	r.Cluster.Bootstrap = p.Bootstrap("--bootstrap", o.source.Bootstrap)
	p.Check("--group", migration.CheckGroup(r.Group))
	for _, topic := range r.topics {
		p.Check("--topic", offsetmap.ValidateTopic(topic))
	}
	return r, p.Usage(nil)
}

func (a *app) offsetsRequest(ctx context.Context, o offsetsFlags) (r offsetsRequest, err error) {
	if a.file == "" {
		return o.request()
	}
	m, err := config.Read(a.file)
	if err != nil {
		return r, err
	}
	if err := m.RequirePositions(); err != nil {
		return r, err
	}
	if err := m.OpenState(); err != nil { // an unusable directory fails before anything is read
		return r, err
	}
	p := m.Positions
	r = offsetsRequest{
		operator: p.Operator, cluster: p.Cluster, pathMap: p.PathMap, topics: m.Topics, predecessor: p.OfPredecessor(),
		// Until the level is attested, read_uncommitted is safe: it sees every record that read_committed sees.
		Group: p.Group, Cluster: m.SourceCluster, Window: m.GroupWindow, Isolation: offsetmap.ReadUncommitted,
	}
	if attested := m.Attest.Isolation; attested != nil && attested.Value != "" {
		r.Isolation = attested.Value
	}
	if p.From != "group" {
		r.savepoint, err = a.savepointIn(ctx, m)
	}
	return r, err
}

// parsePathMap reads FROM=TO: a prefix of the paths or URIs that the state names,
// and a local directory. An entry with a second = would be ambiguous.
func parsePathMap(entries []string) (map[string]string, error) {
	out := map[string]string{}
	for _, e := range entries {
		from, to, ok := strings.Cut(e, "=")
		if restapi.HoldsCredentials(from) || restapi.HoldsCredentials(to) || strings.Contains(e, "?") {
			e = offsetmap.SecretMark // for the errors
		}
		switch {
		case strings.Contains(to, "="):
			return nil, hint.Usagef("--path-map %q has more than one =; use positions.pathMap in a migration file for such paths", e)
		case !ok || from == "" || to == "":
			return nil, hint.Usagef("--path-map %q: want FROM=TO, such as s3://bucket/flink=./flink", e)
		}
		from = offsetmap.RedactSetting("location", from) // any user-info matches, and init writes the map
		if before, twice := out[from]; twice && before != to {
			return nil, hint.Usagef("--path-map: %s is mapped to %s and to %s", from, before, to)
		}
		out[from] = to
	}
	return out, nil
}

// savepointOffsets prints the positions of a savepoint, of one source when an
// operator is named.
func (a *app) savepointOffsets(ctx context.Context, r offsetsRequest) error {
	// Positions name no hash.
	snapshot, err := session.ReadSavepoint(ctx, r.savepoint, r.pathMap, r.cluster, flinkstate.WithoutHashes())
	if err != nil {
		return fmt.Errorf("offsets: %w", err)
	}
	p := migration.Export(snapshot)
	if r.operator != "" {
		source, err := snapshot.Source(r.operator)
		if err != nil {
			return fmt.Errorf("offsets: %w", err)
		}
		p.Sources = []flinkstate.Source{source}
	}
	if err := a.printAligned(p.Encode, func(w io.Writer) { positionsTable(w, p, snapshot) }); err != nil {
		return err
	}
	a.explainWarnings(p.Warnings)
	return a.savePositions(ctx, p)
}

// savePositions writes positions.json, if there is a migration file.
func (a *app) savePositions(ctx context.Context, positions any) error {
	if a.file == "" {
		return nil
	}
	keep := a.inSession(func(ctx context.Context, s *session.Session) error { return s.KeepPositions(ctx, positions) })
	if err := keep(ctx); err != nil {
		return err
	}
	a.next("create")
	return nil
}

func positionsTable(w io.Writer, p *migration.Positions, snapshot *flinkstate.Snapshot) {
	positionsHead(w, p, snapshot)
	for _, s := range p.Sources {
		sourceHead(w, s)
		positionRows(w, s.Partitions)
	}
	warningLines(w, p.Warnings)
}

func positionsHead(w io.Writer, p *migration.Positions, snapshot *flinkstate.Snapshot) {
	kind := "written for a " + string(snapshot.Kind)
	if snapshot.Kind == flinkstate.KindUnknown {
		kind = "kind unknown: " + escape.Line(snapshot.KindReason)
	}
	fmt.Fprintf(w, "%s %s, metadata version %d, checkpoint %d, %s\n", p.From, escape.Name(p.Location), p.MetadataVersion, p.CheckpointID, kind)
}

func sourceHead(w io.Writer, s flinkstate.Source) {
	fmt.Fprintf(w, "\n%s %s", s.Kind, s.OperatorID)
	if s.UID != "" {
		fmt.Fprintf(w, ", uid %s", escape.Name(s.UID))
	}
	if s.Name != "" {
		fmt.Fprintf(w, ", name %s", escape.Name(s.Name))
	}
	fmt.Fprintf(w, ", %s\n", english.Count(len(s.Partitions), "partition"))
}

// warningLines writes warnings, each with its operator where it is about one: a
// job may have several sources.
func warningLines(w io.Writer, warnings []flinkstate.Warning) {
	for _, warning := range warnings {
		fmt.Fprintf(w, "\nwarning %s", warning.Code)
		if warning.OperatorID != "" {
			fmt.Fprintf(w, ", operator %s", called(warning.OperatorID, cmp.Or(warning.UID, warning.Name)))
		}
		fmt.Fprintf(w, ": %s\n", escape.Line(warning.Text))
	}
}

// explainWarnings prints, for each kind of warning, the explain command that describes its
// consequences and its fix.
func (a *app) explainWarnings(all []flinkstate.Warning) {
	var ids []string
	for _, warning := range all {
		if c, known := preflight.Explain("flink/" + string(warning.Code)); known { // the check that evaluates it in a plan
			ids = append(ids, c.ID)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		a.note("hint: %s", hint.Explain(id))
	}
}

// savepointIn returns the savepoint that a migration file names, or else the one that stopped
// its job.
func (a *app) savepointIn(ctx context.Context, m *config.Migration) (string, error) {
	if m.Positions.Savepoint != "" || m.Positions.From != "savepoint" {
		return m.Positions.Savepoint, nil
	}
	s, err := session.Open(ctx, m, a.options())
	if err != nil {
		return "", err
	}
	defer s.Close()
	return s.FinalSavepoint(ctx)
}
