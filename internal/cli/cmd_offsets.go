package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

type offsetsFlags struct {
	savepoint string
	operator  string
	cluster   string
	pathMap   []string
	group     string
	bootstrap []string
	config    string
	topics    []string
	window    time.Duration

	topicsGiven bool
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
		"flinkmm2 -f migration.yaml create",
		func(ctx context.Context) error { return a.offsets(ctx, o) })
	cmd.Example = `  flinkmm2 offsets --savepoint /savepoints/savepoint-1b4098-816b420504c2
  flinkmm2 offsets --savepoint ./chk-7 --path-map s3://bucket/shared=./shared -o json
  flinkmm2 offsets --savepoint s3://bucket/flink/savepoint-1b4098-816b420504c2
  flinkmm2 offsets --group copy-orders --bootstrap kafka-1:9092
  flinkmm2 offsets --savepoint ./savepoint-1b4098 --group copy-orders --bootstrap kafka-1:9092
  flinkmm2 offsets --group copy-orders --bootstrap kafka-1:9092 --window 90s
  flinkmm2 -f migration.yaml offsets`
	f := cmd.Flags()
	cmd.PreRun = func(cmd *cobra.Command, _ []string) { o.topicsGiven = cmd.Flags().Changed("topic") }
	f.StringVar(&o.savepoint, "savepoint", "", "a savepoint or retained checkpoint: a directory, or a URI such as hdfs:// or s3://")
	f.StringVar(&o.operator, "operator", "", "show one source: its operator id, uid or name")
	f.StringVar(&o.cluster, "cluster", "", "show one cluster of a DynamicKafkaSource, as the job calls it")
	f.StringArrayVar(&o.pathMap, "path-map", nil, "FROM=TO: read the state files under the absolute path FROM from TO instead (repeatable)")
	f.StringVar(&o.group, "group", "", "consumer group of the old job")
	f.StringSliceVar(&o.bootstrap, "bootstrap", nil, "brokers of the group's cluster, HOST:PORT (with --group)")
	f.StringVar(&o.config, "command-config", "", "properties of a Java client for these brokers (with --group)")
	f.StringSliceVar(&o.topics, "topic", nil, "topics to show, by default those with committed offsets (with --group, without --savepoint)")
	f.DurationVar(&o.window, "window", 0, "read the group twice, this long apart, such as 90s (with --group)")
	return cmd
}

func (o offsetsFlags) check(file string) error {
	switch {
	case file != "" && (o.savepoint != "" || o.group != "" || len(o.bootstrap) > 0 || o.config != "" || len(o.pathMap) > 0 || len(o.topics) > 0 || o.operator != "" || o.cluster != "" || o.window != 0):
		return usagef("the migration file already says which offsets to read: give either -f or the flags of the offsets command")
	case file == "" && o.savepoint == "" && o.group == "":
		return usagef("nothing to read: give --savepoint DIR, --group NAME with --bootstrap HOST:PORT, or -f FILE")
	case o.group == "" && (len(o.bootstrap) > 0 || o.config != "" || len(o.topics) > 0 || o.window != 0):
		return usagef("--bootstrap, --command-config, --topic and --window require --group")
	case o.window < 0:
		return usagef("--window %s is negative", o.window)
	case o.group != "" && len(o.bootstrap) == 0 && o.config == "":
		return usagef("--group needs --bootstrap HOST:PORT, or --command-config FILE that has bootstrap.servers")
	case o.topicsGiven && len(o.topics) == 0:
		return usagef("--topic is empty: name a topic, or leave the flag out to show all topics with committed offsets")
	case file == "" && o.savepoint == "" && (o.operator != "" || o.cluster != "" || len(o.pathMap) > 0):
		return usagef("--operator, --cluster and --path-map require --savepoint")
	case o.savepoint != "" && len(o.topics) > 0:
		return usagef("--topic cannot be combined with --savepoint: the topics come from the savepoint")
	}
	return nil
}

// wanted holds the inputs and the output file of the offsets command.
type wanted struct {
	savepoint string // empty: only the group
	operator  string
	cluster   string
	pathMap   map[string]string
	group     string // empty: only the savepoint
	bootstrap []string
	via       config.Cluster // how these are reached
	topics    []string
	window    time.Duration       // between two reads of the group; 0 reads once
	isolation offsetmap.Isolation // of the old job
	into      string              // the file that is written; none when empty
	other     bool                // the positions are a predecessor's
}

func (a *app) offsets(ctx context.Context, o offsetsFlags) error {
	if err := o.check(a.file); err != nil {
		return err
	}
	w, err := a.wanted(ctx, o)
	if err != nil {
		return err
	}
	switch {
	case w.other:
		return a.predecessorOffsets(ctx)
	case w.savepoint == "":
		return a.groupOffsets(ctx, w)
	case w.group == "":
		return a.savepointOffsets(ctx, w)
	default:
		return a.comparedOffsets(ctx, w)
	}
}

func (a *app) wanted(ctx context.Context, o offsetsFlags) (wanted, error) {
	if a.file == "" {
		mapped, err := parsePathMap(o.pathMap)
		if err != nil {
			return wanted{}, err
		}
		via, err := commandConfig(o.config)
		if err != nil {
			return wanted{}, err
		}
		if len(o.bootstrap) == 0 {
			o.bootstrap = via.Props.Bootstrap()
		}
		if o.group != "" {
			var p config.Problems
			o.bootstrap = p.Bootstrap("--bootstrap", o.bootstrap)
			if err := migration.CheckGroup(o.group); err != nil {
				p.Add("--group", "%w", err)
			}
			for _, topic := range o.topics {
				if err := offsetmap.ValidateTopic(topic); err != nil {
					p.Add("--topic", "%w", err)
				}
			}
			if len(p) > 0 {
				return wanted{}, &config.UsageError{Err: errors.Join(p...)}
			}
		}
		return wanted{savepoint: o.savepoint, operator: o.operator, cluster: o.cluster, pathMap: mapped, group: o.group, bootstrap: o.bootstrap, via: via, topics: o.topics, window: o.window, isolation: offsetmap.ReadUncommitted}, nil
	}
	m, err := config.Read(a.file)
	if err != nil {
		return wanted{}, err
	}
	dir, err := m.OpenState()
	if err != nil {
		return wanted{}, err
	}
	if m.Positions.Savepoint, err = a.savepointIn(ctx, m); err != nil {
		return wanted{}, err
	}
	w := wanted{
		savepoint: m.Positions.Savepoint, operator: m.Positions.Operator, cluster: m.Positions.Cluster, pathMap: m.Positions.PathMap,
		group: m.Positions.Group, bootstrap: m.Source.Bootstrap, via: m.SourceCluster, topics: m.Topics, into: filepath.Join(dir, statedir.Positions),
	}
	// Assume read_uncommitted until the level is attested: it sees every record that read_committed
	// sees.
	w.window, w.isolation = m.GroupWindow, offsetmap.ReadUncommitted
	if attested := m.Attest.Isolation; attested != nil && attested.Value != "" {
		w.isolation = attested.Value
	}
	w.other = m.Positions.OfPredecessor()
	if m.Positions.From == "group" {
		w.savepoint = ""
	}
	return w, nil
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
			return nil, usagef("--path-map %q has more than one =; use positions.pathMap in a migration file for such paths", e)
		case !ok || from == "" || to == "":
			return nil, usagef("--path-map %q: want FROM=TO, such as s3://bucket/flink=./flink", e)
		}
		from = offsetmap.RedactSetting("location", from) // any user-info matches, and init writes the map
		if before, twice := out[from]; twice && before != to {
			return nil, usagef("--path-map: %s is mapped to %s and to %s", from, before, to)
		}
		out[from] = to
	}
	return out, nil
}

// savepointOffsets prints the positions of a savepoint, of one source when an
// operator is named.
func (a *app) savepointOffsets(ctx context.Context, want wanted) error {
	// Positions name no hash.
	snapshot, err := session.ReadSavepoint(ctx, want.savepoint, want.pathMap, want.cluster, flinkstate.WithoutHashes())
	if err != nil {
		return fmt.Errorf("offsets: %w", err)
	}
	p := migration.Export(snapshot)
	if want.operator != "" {
		source, err := snapshot.Source(want.operator)
		if err != nil {
			return fmt.Errorf("offsets: %w", err)
		}
		p.Sources = []flinkstate.Source{source}
	}
	var document []byte
	if a.output != "table" || want.into != "" { // with many partitions, encoding takes longer than all the rest
		if document, err = p.Encode(); err != nil {
			return err
		}
	}
	if err := a.printAligned(document, func(w io.Writer) { positionsTable(w, p, snapshot) }); err != nil {
		return err
	}
	a.explainWarnings(p.Warnings)
	if want.into != "" && len(p.Sources) > 1 {
		a.note("the plan command uses only one of these %d sources: set positions.operator in %s", len(p.Sources), escape.Argument(a.file))
	}
	return a.keepPositions(ctx, document, want.into)
}

func (a *app) keepPositions(ctx context.Context, document []byte, into string) error {
	if into == "" {
		return nil
	}
	s, err := a.open(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.KeepPositions(ctx, document); err != nil {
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
	fmt.Fprintf(w, "%s %s, metadata version %d, checkpoint %d", p.From, escape.Name(p.Location), p.MetadataVersion, p.CheckpointID)
	if snapshot.Kind == flinkstate.KindUnknown {
		fmt.Fprintf(w, ", kind unknown: %s\n", escape.Line(snapshot.KindReason))
		return
	}
	fmt.Fprintf(w, ", written for a %s\n", snapshot.Kind)
}

func sourceHead(w io.Writer, s flinkstate.Source) {
	fmt.Fprintf(w, "\n%s %s", s.Kind, s.OperatorID)
	if s.UID != "" {
		fmt.Fprintf(w, ", uid %s", escape.Name(s.UID))
	}
	if s.Name != "" {
		fmt.Fprintf(w, ", name %s", escape.Name(s.Name))
	}
	fmt.Fprintf(w, ", %d partitions\n", len(s.Partitions))
}

// commandConfig reads the file of the flag --command-config.
func commandConfig(file string) (config.Cluster, error) {
	out := config.Cluster{Side: "source", File: file, Flag: "--command-config"}
	if file == "" {
		return out, nil
	}
	props, errs := config.ReadProperties(file)
	if props == nil {
		return out, usagef("--command-config: %w", fmt.Errorf("%s: %w", file, errors.Join(errs...)))
	}
	out.Props = *props
	return out, nil
}
