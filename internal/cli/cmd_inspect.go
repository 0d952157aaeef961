package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/stores"
)

// inventory describes a job's stored state. The operator uses it to choose a source, and to attest
// that the job only copies.
type inventory struct {
	header
	Location        string                  `json:"location"`
	MetadataVersion int                     `json:"metadataVersion"`
	CheckpointID    int64                   `json:"checkpointId"`
	WrittenFor      flinkstate.SnapshotKind `json:"writtenFor"`
	KindReason      string                  `json:"writtenForReason,omitempty"`
	Operators       []flinkstate.Operator   `json:"operators"`
	Sources         []sourceSummary         `json:"sources"`
	Sinks           []flinkstate.Sink       `json:"sinks"`
	InFlight        []flinkstate.InFlight   `json:"inFlight"`
	Files           []flinkstate.File       `json:"files"`
	Warnings        []flinkstate.Warning    `json:"warnings"`
}

// sourceSummary is a source without its positions, which offsets shows.
type sourceSummary struct {
	OperatorID string               `json:"operatorId"`
	UID        string               `json:"uid,omitempty"`
	Name       string               `json:"name,omitempty"`
	Kind       flinkstate.Kind      `json:"kind"`
	Discovery  flinkstate.Discovery `json:"discovery"`
	Clusters   []flinkstate.Cluster `json:"clusters,omitempty"`
	Topics     []string             `json:"topics"`
	Partitions int                  `json:"partitions"`
	// Unread counts the partitions without a next offset.
	Unread int `json:"unread"`
}

func (a *app) inspectCommand() *cobra.Command {
	var savepoint string
	var pathMap []string
	cmd := a.step("inspect", "List the operators, sources and sinks in a savepoint",
		`inspect lists every operator in a savepoint or retained checkpoint, with its state. It
shows the sources that you can choose from, the sinks with their transactional ids and
prepared transactions, and any state that suggests that the job does more than copy.
Savepoints store an operator's uid and name from Flink 2.0 on. Older ones store only the
operator id, which is the hash of the uid.

Discovery is finished if the source had listed all partitions of its topics. It is unknown
for a FlinkKafkaConsumer, and for a KafkaSource before flink-connector-kafka 3.1, because
they do not store it. "May be open" marks a transaction that the sink had prepared, and
that the job commits only after the savepoint. preflight checks it on the target.

inspect needs no cluster, JVM or migration file, and writes nothing. It also shows a
savepoint without any Kafka offsets, which the offsets and plan commands refuse.`,
		"{program} offsets, with --operator if there are several sources",
		func(ctx context.Context) error { return a.inspect(ctx, savepoint, pathMap) })
	cmd.Example = `  {program} inspect --savepoint /savepoints/savepoint-1b4098-816b420504c2
  {program} inspect --savepoint s3://bucket/flink/savepoint-1b4098-816b420504c2 -o json
  {program} -f migration.yaml inspect`
	f := cmd.Flags()
	f.StringVar(&savepoint, "savepoint", "", "a savepoint or retained checkpoint: a directory, or a URI such as hdfs:// or s3://")
	f.StringArrayVar(&pathMap, "path-map", nil, "FROM=TO: read the state files under the absolute path FROM from TO instead (repeatable)")
	return cmd
}

func (a *app) inspect(ctx context.Context, savepoint string, pathMap []string) error {
	if savepoint != "" {
		a.ignoreExportedFile()
	}
	switch {
	case a.file != "" && (savepoint != "" || len(pathMap) > 0):
		return hint.Usagef("the migration file already says which savepoint to read: give either -f or the flags of the inspect command")
	case a.file == "" && savepoint == "":
		return hint.Usagef("nothing to read: give --savepoint DIR, or -f FILE")
	}
	mapped, err := parsePathMap(pathMap)
	if err != nil {
		return err
	}
	if a.file != "" {
		m, err := config.Read(a.file)
		if err != nil {
			return err
		}
		if savepoint, err = a.savepointIn(ctx, m); err != nil {
			return err
		}
		mapped = m.Positions.PathMap
		if savepoint == "" {
			return hint.Usagef("%s: positions.savepoint is not set, so there is nothing to inspect", hint.File(a.file))
		}
	}
	snapshot, err := stores.ReadSavepoint(ctx, savepoint, mapped, stores.WithReadOptions(flinkstate.WithSinkFiles()))
	var none *flinkstate.NoPositionError
	if errors.As(err, &none) {
		snapshot, err = none.Snapshot, nil
	}
	if err != nil {
		return fmt.Errorf("inspect: %w", err)
	}
	i := inventoryOf(snapshot)
	if err := printAs(a, i, inventoryTable); err != nil {
		return err
	}
	a.explainWarnings(i.Warnings)
	if none != nil {
		a.note("this savepoint stores no offsets of a Kafka source: the offsets and plan commands refuse it")
	}
	return nil
}

func inventoryOf(s *flinkstate.Snapshot) inventory {
	i := inventory{
		header: headerOf("Inventory"), Location: s.Location, MetadataVersion: s.MetadataVersion,
		CheckpointID: s.CheckpointID, WrittenFor: s.Kind, KindReason: s.KindReason, Operators: s.Operators,
		Sources: []sourceSummary{}, Sinks: collect.NonNil(s.Sinks), InFlight: collect.NonNil(s.InFlight),
		Files: s.Files, Warnings: s.Warnings,
	}
	for _, src := range s.Sources {
		sum := sourceSummary{
			OperatorID: src.OperatorID, UID: src.UID, Name: src.Name, Kind: src.Kind, Discovery: src.Discovery,
			Clusters: src.Clusters, Topics: collect.NonNil(session.TopicsOf(src.Partitions)), Partitions: len(src.Partitions),
		}
		for _, p := range src.Partitions {
			if p.Next.IsNone() {
				sum.Unread++
			}
		}
		i.Sources = append(i.Sources, sum)
	}
	return i
}

func inventoryTable(w io.Writer, i inventory) {
	inventoryPage(w, i)
	warningLines(w, i.Warnings)
}

func inventoryPage(w io.Writer, i inventory) {
	writtenFor := string(i.WrittenFor)
	if i.KindReason != "" {
		writtenFor += " (" + escape.Line(i.KindReason) + ")"
	}
	fmt.Fprintf(w, "%s, metadata version %d, checkpoint %d, written for: %s\n\n", escape.Name(i.Location), i.MetadataVersion, i.CheckpointID, writtenFor)
	tables.Line(w, "OPERATOR", "UID", "NAME", "PARALLELISM", "BYTES", "STATE", "ELEMENTS", "HOLDS")
	for _, o := range i.Operators {
		operatorRows(w, o)
	}
	for _, s := range i.Sources {
		fmt.Fprintf(w, "\nsource %s %s: %s of %s, %d without a next offset, discovery %s\n",
			s.Kind, called(s.OperatorID, s.UID), english.Count(s.Partitions, "partition"), listed(w, s.Topics), s.Unread, s.Discovery)
		for _, c := range s.Clusters {
			fmt.Fprintf(w, "  cluster %s at %s: %s\n", escape.Name(c.ID), strings.Join(escape.Names(c.BootstrapServers), " or "), listed(w, c.Topics))
		}
	}
	for _, s := range i.Sinks {
		sinkLines(w, s)
	}
	for _, o := range i.Operators {
		for _, what := range o.BeyondCopying {
			fmt.Fprintf(w, "\nthe job may do more than copy: operator %s has %s\n", called(o.ID, cmp.Or(o.UID, o.Name)), escape.Line(what))
		}
	}
}

// operatorRows prints one row for each state of an operator.
func operatorRows(w io.Writer, o flinkstate.Operator) {
	operator := tables.Row(o.ID, named(o.UID), named(o.Name), o.Parallelism, stateSize(o))
	if len(o.States) == 0 {
		holds := "-"
		if o.FullyFinished {
			holds = "finished, nothing is stored"
		} else if o.Keyed {
			holds = "keyed state"
		}
		fmt.Fprintf(w, "%s\t-\t-\t%s\n", operator, holds)
	}
	for _, s := range o.States {
		holds := "-"
		switch {
		case s.NotRead != "":
			holds = "could not be read: " + s.NotRead
		case s.Holds != "":
			holds = s.Holds
		case s.Elements > 0:
			holds = "not Kafka connector state"
		}
		fmt.Fprintf(w, "%s\t%s\n", operator, tables.Row(escape.Name(s.Name)+" ("+string(s.Kind)+")", s.Elements, holds))
		operator = "\t\t\t\t" // only the first row names the operator
	}
}

func sinkLines(w io.Writer, s flinkstate.Sink) {
	fmt.Fprintf(w, "\nsink %s %s\n", s.Kind, called(s.OperatorID, s.UID))
	tables.Lines(w, "  transactional ids start with ", escape.Names(s.TransactionalIDPrefixes))
	tables.Lines(w, "  uses transactional id ", escape.Names(s.TransactionalIDs))
	for _, t := range s.Transactions {
		fmt.Fprintf(w, "  may be open: %s", escape.Name(t.TransactionalID))
		if t.ProducerID >= 0 { // otherwise the state does not record the producer
			fmt.Fprintf(w, ", producer id %d, epoch %d", t.ProducerID, t.Epoch)
		}
		fmt.Fprintln(w)
	}
}

// stateSize returns the bytes of all states of an operator.
func stateSize(o flinkstate.Operator) int64 {
	return o.Bytes.Operator + o.Bytes.Raw + o.Bytes.Keyed + o.Bytes.Coordinator + o.Bytes.Channels
}

// listed names as many topics as fit on a table line.
func listed(w io.Writer, topics []string) string {
	shown, more := tables.First(w, topics, 10)
	text := english.Join(escape.Names(shown))
	if more > 0 {
		text += fmt.Sprintf(" and %s (-o json names all)", english.Count(more, "more topic"))
	}
	return text
}

func called(id, name string) string {
	if name == "" {
		return id
	}
	return escape.Name(name) + " (" + id + ")"
}
