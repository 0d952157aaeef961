package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// predecessorOffsets prints the previous replicator's offsets, and saves them unless it is running.
func (a *app) predecessorOffsets(ctx context.Context, s *session.Session) error {
	p, running := s.ReadPredecessor(ctx)
	if p == nil {
		return running
	}
	if err := a.printValue(p, func(w io.Writer) {
		at := p.Sources[0].Partitions
		fmt.Fprintf(w, "%s, %s\n%s\n", escape.Line(p.Predecessor.String()), english.Count(len(at), "partition"), escape.Line(p.State))
		positionRows(w, at)
	}); err != nil || running != nil {
		return cmp.Or(err, running)
	}
	return a.savePositions(ctx, p)
}

// dialGroup connects to the group's cluster, and announces the wait between two reads.
func (a *app) dialGroup(ctx context.Context, r offsetsRequest) (*kgo.Client, error) {
	a.options().LogProperties(r.Cluster)
	client, err := r.Cluster.Dial(ctx)
	if err == nil && r.Window > 0 {
		term.TellWait(a.asides(), r.Window, fmt.Sprintf("reading group %s twice, %s apart", r.Group, r.Window))
	}
	return client, err
}

// groupOffsets prints what a group has committed.
func (a *app) groupOffsets(ctx context.Context, r offsetsRequest) error {
	client, err := a.dialGroup(ctx, r)
	if err != nil {
		return err
	}
	defer client.Close()
	p, err := r.Positions(ctx, client, r.topics)
	if err != nil {
		return unreadGroup(err)
	}
	group := p.Sources[0]
	printErr := a.printValue(p, func(w io.Writer) {
		fmt.Fprintf(w, "group %s on %s, %s\n", r.Group, p.Location, english.Count(len(group.Partitions), "partition"))
		groupLines(w, group.GroupDescription, p.Movement)
		positionRows(w, group.Partitions)
		warningLines(w, p.Warnings)
	})
	if err := cmp.Or(printErr, p.Movement.Err(r.Group)); err != nil {
		return err
	}
	return a.savePositions(ctx, p)
}

// comparedOffsets prints the offsets of one source in a savepoint next to a group's committed offsets.
func (a *app) comparedOffsets(ctx context.Context, r offsetsRequest) error {
	snapshot, err := session.ReadSavepoint(ctx, r.savepoint, r.pathMap, r.cluster)
	if err != nil {
		return fmt.Errorf("offsets: %w", err)
	}
	source, err := session.SourceForGroup(snapshot, r.operator)
	if err != nil {
		return fmt.Errorf("offsets: %w", err)
	}
	client, err := a.dialGroup(ctx, r)
	if err != nil {
		return err
	}
	defer client.Close()
	p := session.ComparedPositions{Positions: migration.Export(snapshot)}
	p.Sources = []flinkstate.Source{source}
	if p.Comparison, err = r.Compare(ctx, client, source); err != nil {
		return unreadGroup(err)
	}
	if err := a.printValue(p, func(w io.Writer) { comparedTable(w, p, snapshot) }); err != nil {
		return err
	}
	a.explainWarnings(p.Warnings)
	if err := p.Comparison.Movement.Err(r.Group); err != nil {
		return err
	}
	return a.savePositions(ctx, p)
}

func comparedTable(w io.Writer, p session.ComparedPositions, snapshot *flinkstate.Snapshot) {
	source := p.Sources[0]
	positionsHead(w, p.Positions, snapshot)
	fmt.Fprintf(w, "group %s on %s: %s\n", p.Comparison.Group, p.Comparison.Location, p.Comparison.Partitions)
	groupLines(w, p.Comparison.Description, p.Comparison.Movement)
	sourceHead(w, source)
	saved := map[offsetmap.TopicPartition]offsetmap.Position{}
	for _, one := range source.Partitions {
		saved[one.TopicPartition] = one
	}
	tables.Line(w, append(slices.Clone(positionHeads), "COMMITTED", "GROUP")...)
	for _, c := range p.Comparison.Partitions {
		cells := []any{c.TopicPartition, "-", "not in the savepoint", "-"}
		if one, ok := saved[c.TopicPartition]; ok {
			cells = positionCells(one)
		}
		tables.Line(w, append(cells, tables.Dash(c.Committed), c)...)
	}
	warningLines(w, p.Warnings)
	warningLines(w, p.Comparison.Warnings)
}

// groupLines prints the group's type, and whether its offsets changed.
func groupLines(w io.Writer, d flinkstate.GroupDescription, m session.Movement) {
	if d.Type != "" {
		fmt.Fprintln(w, d)
	}
	fmt.Fprintln(w, m)
}

// unreadGroup adds the next step to the error of a group that could not be read.
func unreadGroup(err error) error {
	err = fmt.Errorf("offsets: %w", err)
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, flinkstate.ErrNoGroup), errors.Is(err, flinkstate.ErrNoCommit):
		return err
	case errors.Is(err, kerr.UnknownTopicOrPartition):
		return hint.Usually(err, "`kafka-topics.sh --bootstrap-server {the:source} --list`; if the topic is not listed, it was deleted or these brokers belong to another cluster")
	case errors.As(err, new(*net.OpError)):
		return hint.Usually(err, "the same command, after you check the brokers' addresses, and security.protocol in the client properties")
	default:
		return hint.Usually(err, "%s", hint.Explain(checkid.SourceGroupUnknown))
	}
}
