package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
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

// missingFilesHint says how to continue when state files of a savepoint are missing. It offers
// path map entries that lead to files with the same names.
func (a *app) missingFilesHint(command string, e *flinkstate.MissingFilesError) string {
	const sure = ", after you have checked that those are the right files"
	offers, mapped := map[string]string{}, true
	for _, f := range e.Files {
		if f.From != "" {
			offers[f.From] = f.To
		}
		mapped = mapped && f.Path != ""
	}
	again := a.command(command)
	if a.file == "" {
		again = "the same command"
	}
	switch inFile := a.file != "" || strings.Contains(strings.Join(slices.Concat(slices.Collect(maps.Keys(offers)), slices.Collect(maps.Values(offers))), ""), "="); {
	case mapped:
		return again + ", after you put the files at the listed paths"
	case len(offers) == 0 && a.file == "" && strings.Contains(sharedFolder(e.Files), "="):
		return program.Name + " -f migration.yaml " + command + ", after you map " + escape.Argument(sharedFolder(e.Files)) + " to its current location in positions.pathMap"
	case len(offers) == 0 && a.file == "":
		return again + " with --path-map " + escape.Argument(sharedFolder(e.Files)+"=FOLDER") + ", where FOLDER is the current location of those files" + sure
	case len(offers) == 0:
		return again + ", after you map " + escape.Argument(sharedFolder(e.Files)) + " to its current location in positions.pathMap"
	case inFile:
		var lines []string
		for _, from := range slices.Sorted(maps.Keys(offers)) {
			lines = append(lines, strconv.Quote(from)+": "+strconv.Quote(offers[from]))
		}
		where := "a migration file"
		if a.file != "" {
			where = escape.Argument(a.file)
		}
		return "add to positions.pathMap of " + where + " " + strings.Join(lines, " and ") + sure + "; then " + again
	default:
		var flags strings.Builder
		for _, from := range slices.Sorted(maps.Keys(offers)) {
			flags.WriteString(" --path-map " + escape.Argument(from+"="+offers[from]))
		}
		return again + " with" + flags.String() + sure
	}
}

// sharedFolder returns the deepest directory that contains all unmapped files, as the state
// names them. Such files have usually moved together. It returns "FROM" if there is none.
func sharedFolder(files []flinkstate.MissingFile) string {
	shared, first := "", true
	for _, f := range files {
		if f.Path != "" {
			continue
		}
		folder := f.Name[:strings.LastIndex(f.Name, "/")+1]
		if first {
			shared, first = folder, false
		}
		for !strings.HasPrefix(folder, shared) {
			shared = shared[:strings.LastIndex(strings.TrimSuffix(shared, "/"), "/")+1]
		}
	}
	shared = strings.TrimSuffix(shared, "/")
	if shared == "" || strings.HasSuffix(shared, "/") || strings.HasSuffix(shared, ":") { // no more than a scheme
		return "FROM"
	}
	return shared
}

// selectorHint says how to name one source, or its cluster.
func (a *app) selectorHint(command string, e *flinkstate.SelectorError) string {
	switch {
	case len(e.Choices) == 0 && a.file == "":
		return "the same command without --cluster"
	case len(e.Choices) == 0:
		return a.command(command) + ", after you remove positions.cluster"
	case len(e.Clusters) > 0 && a.file == "":
		return "the same command with --cluster and one of these"
	case len(e.Clusters) > 0:
		return a.command(command) + ", after you set positions.cluster to one of these"
	case a.file == "":
		return "the same command with --operator and one of these"
	case command == "offsets":
		return a.command(command) + ", after you set positions.operator to one of these"
	default:
		return a.command("offsets") + ", which shows what each source has read; then set positions.operator"
	}
}

func (a *app) noMetadataHint(command string) string {
	if a.file == "" {
		return "the same command with the directory that contains _metadata"
	}
	return a.command(command) + ", after you set positions.savepoint to the directory that contains _metadata"
}

func (a *app) noPositionHint() string {
	if a.file == "" {
		return program.Name + " inspect with the same flags, which shows what is stored"
	}
	return a.command("inspect") + ", which shows what is stored"
}

var positionHeads = []any{"PARTITION", "NEXT (C)", "COMMENT", "STOPS AT"}

// positionRows writes positions in columns. It avoids tabwriter, which holds every cell in memory.
// With hundreds of thousands of partitions, tabwriter takes longer than reading the savepoint.
func positionRows(w io.Writer, rows []offsetmap.Position) {
	var t positionTable
	for i, head := range positionHeads[:len(t.widths)] {
		t.widths[i] = len(head.(string))
	}
	for i := range rows {
		t.fit(&rows[i])
	}
	for i, head := range positionHeads {
		t.line = append(t.line, head.(string)...)
		t.end(i, len(head.(string)))
	}
	for i := range rows {
		if t.row(&rows[i]); len(t.line) > 1<<15 {
			_, _ = w.Write(t.line) // w keeps the error
			t.line = t.line[:0]
		}
	}
	_, _ = w.Write(t.line)
}

// positionTable formats lines of positions. All columns but the last are padded with spaces.
type positionTable struct {
	widths [3]int // in characters
	line   []byte // what is to be written
}

// fit makes the columns wide enough for a row.
func (t *positionTable) fit(r *offsetmap.Position) {
	partition := len(r.Topic) + len("-") + digits(int64(r.Partition))
	if r.Cluster != "" {
		partition = utf8.RuneCount(appendPartition(nil, r))
	}
	t.widths[0] = max(t.widths[0], partition)
	if v, ok := r.Next.Value(); ok {
		t.widths[1] = max(t.widths[1], digits(v))
	}
	if !r.Unread.IsNone() || !r.State.IsNone() {
		t.widths[2] = max(t.widths[2], len(whyNot(r)))
	}
}

// digits returns the number of decimal digits in a non-negative number.
func digits(v int64) int {
	n := 1
	for ; v >= 1000; v /= 1000 {
		n += 3
	}
	switch {
	case v >= 100:
		return n + 2
	case v >= 10:
		return n + 1
	default:
		return n
	}
}

func (t *positionTable) row(r *offsetmap.Position) {
	from := len(t.line)
	t.line = appendPartition(t.line, r)
	wide := len(t.line) - from
	if r.Cluster != "" {
		wide = utf8.RuneCount(t.line[from:])
	}
	t.end(0, wide)
	from = len(t.line)
	t.line = appendOffset(t.line, r.Next)
	t.end(1, len(t.line)-from)
	from = len(t.line)
	if r.Unread.IsNone() && r.State.IsNone() {
		t.line = append(t.line, '-')
	} else {
		t.line = append(t.line, whyNot(r)...)
	}
	t.end(2, len(t.line)-from)
	t.line = appendOffset(t.line, r.Stop)
	t.end(3, 0)
}

// end pads a cell of the given length to the width of its column.
func (t *positionTable) end(column, wide int) {
	const spaces = "                                                                "
	if column == len(t.widths) {
		t.line = append(t.line, '\n')
		return
	}
	for fill := t.widths[column] + 2 - wide; fill > 0; fill -= len(spaces) {
		t.line = append(t.line, spaces[:min(fill, len(spaces))]...)
	}
}

// appendPartition does not escape the topic: every source of positions gives legal topic names.
func appendPartition(b []byte, r *offsetmap.Position) []byte {
	b = append(b, r.Topic...)
	b = append(b, '-')
	b = strconv.AppendInt(b, int64(r.Partition), 10)
	if r.Cluster != "" {
		b = append(b, " of "...)
		b = append(b, escape.Name(r.Cluster)...)
	}
	return b
}

func appendOffset(b []byte, c offsetmap.NextOffset) []byte {
	if v, ok := c.Value(); ok {
		return strconv.AppendInt(b, v, 10)
	}
	return append(b, '-')
}

// whyNot explains why a position has no C. It returns "" if the position has one.
func whyNot(r *offsetmap.Position) string {
	switch {
	case r.Unread == offsetmap.Committed:
		return "not read yet, starts at the group's committed offset"
	case r.Unread == offsetmap.Unset:
		return "not read yet, and its starting offset is not stored"
	case r.Unread == offsetmap.Unknown:
		return "unknown: a negative number that Flink never writes"
	case !r.Unread.IsNone():
		return "not read yet, starts at " + r.Unread.String()
	case !r.State.IsNone() && !r.Start.IsNone():
		return heldByNone(r.State) + ", would have started at " + r.Start.String()
	default:
		return heldByNone(r.State)
	}
}

// heldByNone describes the enumerator's state of a partition that no reader holds. It returns
// "" for a partition that a reader holds.
func heldByNone(s offsetmap.AssignmentState) string {
	switch s {
	case offsetmap.Unassigned:
		return "not read yet, not assigned to a reader"
	case offsetmap.FinishedOrUnassigned:
		return "no reader has it: finished, or not assigned yet"
	default:
		return s.String()
	}
}

// positionCells returns the cells of one position, for a table that has further columns.
func positionCells(r offsetmap.Position) []any {
	return []any{string(appendPartition(nil, &r)), orDash(r.Next), dash(whyNot(&r)), orDash(r.Stop)}
}

func orDash(c offsetmap.NextOffset) any {
	if c.IsNone() {
		return "-"
	}
	return c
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
