package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// predecessorOffsets prints the previous replicator's offsets, and saves them unless it is running.
func (a *app) predecessorOffsets(ctx context.Context) error {
	s, err := a.open(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	p, running := s.ReadPredecessor(ctx)
	if p == nil {
		return running
	}
	document, err := p.Encode()
	if err != nil {
		return err
	}
	if err := a.print(document, func(w io.Writer) {
		at := p.Sources[0].Partitions
		fmt.Fprintf(w, "%s, %d partitions\n%s\n", escape.Line(p.Predecessor.String()), len(at), escape.Line(p.State))
		positionRows(w, at)
	}); err != nil || running != nil {
		return cmp.Or(err, running)
	}
	return a.keepPositions(ctx, document, s.PathOf(statedir.Positions))
}

// groupOffsets prints what a group has committed.
func (a *app) groupOffsets(ctx context.Context, want wanted) error {
	client, err := a.openGroup(ctx, want)
	if err != nil {
		return err
	}
	defer client.client.Close()
	read, activity, err := client.look(ctx, want.topics)
	if err != nil {
		return &unreadGroupError{err}
	}
	p := session.PositionsOfGroup(read, activity, want.bootstrap)
	document, err := p.Encode()
	if err != nil {
		return err
	}
	if err := a.print(document, func(w io.Writer) {
		fmt.Fprintf(w, "group %s on %s, %d partitions\n", want.group, p.Location, len(read.Positions))
		groupLines(w, read.GroupDescription, activity)
		positionRows(w, read.Positions)
		warningLines(w, p.Warnings)
	}); err != nil {
		return err
	}
	if err := session.StillMoving(want.group, activity); err != nil {
		return err
	}
	return a.keepPositions(ctx, document, want.into)
}

// comparedPositions is the Positions document of a savepoint, with a comparison to a
// group's offsets.
type comparedPositions struct {
	*migration.Positions
	Comparison groupComparison `json:"comparison"`
}

type groupComparison struct {
	Group      string                `json:"group"`
	Location   string                `json:"location"`
	Type       flinkstate.GroupType  `json:"type,omitempty"` // empty if the group does not exist
	State      string                `json:"state,omitempty"`
	Partitions flinkstate.Comparison `json:"partitions"`
	Movement   session.Movement      `json:"movement"`
	Warnings   []flinkstate.Warning  `json:"warnings"`
}

// comparedOffsets prints the offsets of one source in a savepoint next to a group's committed
// offsets. If the group does not exist or has no offsets, every partition is reported as
// missing, with a warning.
func (a *app) comparedOffsets(ctx context.Context, want wanted) error {
	snapshot, err := session.ReadSavepoint(ctx, want.savepoint, want.pathMap, want.cluster)
	if err != nil {
		return fmt.Errorf("offsets: %w", err)
	}
	source, err := snapshot.Source(want.operator)
	if err != nil {
		return fmt.Errorf("offsets: %w", err)
	}
	// A group's offsets belong to one cluster. Two clusters with the same topic could not be
	// told apart.
	if all := clustersOf(source); len(all) > 1 {
		return usagef("offsets: source %s reads %d clusters (%s), but a group belongs to one: choose it with --cluster, or with positions.cluster in the migration file", source.OperatorID, len(all), strings.Join(all, ", "))
	}
	client, err := a.openGroup(ctx, want)
	if err != nil {
		return err
	}
	defer client.client.Close()
	p := comparedPositions{
		Positions:  migration.Export(snapshot),
		Comparison: groupComparison{Group: want.group, Location: strings.Join(want.bootstrap, ","), Warnings: []flinkstate.Warning{}},
	}
	p.Sources = []flinkstate.Source{source}
	warn := func(code flinkstate.WarningCode, format string, args ...any) {
		p.Comparison.Warnings = append(p.Comparison.Warnings, flinkstate.Warning{Code: code, Text: fmt.Sprintf(format, args...)})
	}
	read, activity, err := client.look(ctx, topicsOf(source))
	switch {
	case errors.Is(err, flinkstate.ErrNoGroup), errors.Is(err, flinkstate.ErrNoCommit):
		read = &flinkstate.Group{}
		warn(flinkstate.GroupAbsent, "%v: the group name is wrong, or its offsets have expired: %s", err, flinkstate.OffsetExpiry)
	case err != nil:
		return &unreadGroupError{err}
	}
	p.Comparison.Type, p.Comparison.State, p.Comparison.Movement = read.Type, read.State, session.MovementOf(activity)
	compared, err := flinkstate.Compare(source.Partitions, read.Committed()).Explain(ctx, client.client, want.isolation)
	if err != nil {
		warn(flinkstate.DifferenceUnexplained, "%v", err)
	}
	p.Comparison.Partitions = compared
	if len(read.Positions) > 0 {
		p.Comparison.Warnings = append(p.Comparison.Warnings, lacking(compared)...)
	}
	for _, w := range read.Warnings {
		if w.Code == flinkstate.GroupJoined {
			p.Comparison.Warnings = append(p.Comparison.Warnings, w)
		}
	}
	document, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	document = append(document, '\n')
	if err := a.print(document, func(w io.Writer) { comparedTable(w, p, snapshot, source, read.GroupDescription, activity) }); err != nil {
		return err
	}
	a.explainWarnings(p.Warnings)
	if err := session.StillMoving(want.group, activity); err != nil {
		return err
	}
	return a.keepPositions(ctx, document, want.into)
}

// clustersOf returns the clusters in which a DynamicKafkaSource has partitions.
func clustersOf(source flinkstate.Source) []string {
	var clusters []string
	for _, p := range source.Partitions {
		if p.Cluster != "" {
			clusters = append(clusters, p.Cluster)
		}
	}
	slices.Sort(clusters)
	return slices.Compact(clusters)
}

func topicsOf(source flinkstate.Source) []string {
	var topics []string
	for _, p := range source.Partitions { // sorted
		if n := len(topics); n == 0 || topics[n-1] != p.Topic {
			topics = append(topics, p.Topic)
		}
	}
	return topics
}

func comparedTable(w io.Writer, p comparedPositions, snapshot *flinkstate.Snapshot, source flinkstate.Source, group flinkstate.GroupDescription, activity flinkstate.Movement) {
	positionsHead(w, p.Positions, snapshot)
	fmt.Fprintf(w, "group %s on %s: %s\n", p.Comparison.Group, p.Comparison.Location, p.Comparison.Partitions)
	groupLines(w, group, activity)
	sourceHead(w, source)
	named := map[offsetmap.TopicPartition]offsetmap.Position{}
	for _, one := range source.Partitions {
		named[one.TopicPartition] = one
	}
	line(w, append(slices.Clone(positionHeads), "COMMITTED", "GROUP")...)
	for _, c := range p.Comparison.Partitions {
		cells := []any{c.TopicPartition, "-", "not in the savepoint", "-"}
		if one, there := named[c.TopicPartition]; there {
			cells = positionCells(one)
		}
		line(w, append(cells, orDash(c.Committed), c)...)
	}
	warningLines(w, p.Warnings)
	warningLines(w, p.Comparison.Warnings)
}

// groupClient reads one group.
type groupClient struct {
	client *kgo.Client
	group  string
	window time.Duration
	asides io.Writer
}

func (a *app) openGroup(ctx context.Context, want wanted) (*groupClient, error) {
	client, err := kgo.NewClient(want.via.Options(want.bootstrap)...)
	if err != nil {
		return nil, usagef("--bootstrap: %w", err)
	}
	a.options().LogProperties(want.via)
	if err := want.via.Reach(ctx, client); err != nil {
		client.Close()
		return nil, err
	}
	return &groupClient{client: client, group: want.group, window: want.window, asides: a.asides()}, nil
}

// look reads the group's committed offsets. It reads them twice if a window was given.
func (g *groupClient) look(ctx context.Context, topics []string) (*flinkstate.Group, flinkstate.Movement, error) {
	if g.window > 0 {
		term.TellWait(g.asides, g.window, fmt.Sprintf("reading group %s twice, %s apart", g.group, g.window))
	}
	reader := flinkstate.NewGroupReader(kadm.NewClient(g.client), flinkstate.WithRequestor(g.client))
	return reader.Watch(ctx, g.window, g.group, topics...)
}

// unreadGroupError is a group that could not be read.
type unreadGroupError struct{ err error }

func (e *unreadGroupError) Error() string { return "offsets: " + e.err.Error() }
func (e *unreadGroupError) Unwrap() error { return e.err }

// hint returns the next step, or "" if the operator canceled the read.
func (e *unreadGroupError) hint() string {
	switch {
	case errors.Is(e.err, context.Canceled):
		return ""
	case errors.Is(e.err, kerr.UnknownTopicOrPartition):
		return "`kafka-topics.sh --bootstrap-server <SOURCE> --list`; if the topic is not listed, it was deleted or these brokers belong to another cluster"
	case errors.As(e.err, new(*net.OpError)):
		return "the same command, after you check the brokers' addresses, and security.protocol in the client properties"
	default:
		return program.Name + " explain source/group-unknown"
	}
}

// groupLines prints the group's type, and whether its offsets changed.
func groupLines(w io.Writer, d flinkstate.GroupDescription, m flinkstate.Movement) {
	if d.Type != "" {
		fmt.Fprintln(w, d)
	}
	fmt.Fprintln(w, m)
}

// lacking warns about partitions that have an offset in the savepoint but none in the group.
func lacking(compared flinkstate.Comparison) []flinkstate.Warning {
	var names []string
	for _, p := range compared.Lacking() {
		names = append(names, p.TopicPartition.String())
	}
	if len(names) == 0 {
		return nil
	}
	return []flinkstate.Warning{{Code: flinkstate.CommitMissing, Text: fmt.Sprintf(
		"the group has no committed offset for %s, although the savepoint has one: it was never committed, or has expired: %s", strings.Join(names, ", "), flinkstate.OffsetExpiry)}}
}
