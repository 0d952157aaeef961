package session

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// openPredecessor returns nil if the positions come from Flink.
func (s *Session) openPredecessor(opts ...connectrest.Option) predecessor.Reader {
	switch p := s.Positions; p.Kind() {
	case offsetmap.PredecessorCSV:
		return predecessor.CSV(p.File, p.Group)
	case offsetmap.PredecessorGroup:
		return predecessor.Group(kadm.NewClient(s.SourceClient), p.Group)
	case offsetmap.PredecessorDriver:
		return driverOf(s.TargetClient, p.File, p.Flow)
	case offsetmap.PredecessorConnector, offsetmap.PredecessorReplicator:
		workers, err := s.OpenOldWorkers(opts...)
		if err != nil { // the old workers' credentials may be gone, and watch and rollback do not need them
			return func(context.Context) (predecessor.Reading, error) { return predecessor.Reading{}, err }
		}
		s.onClose(workers.CloseIdleConnections)
		location := strings.Join(config.PlainURLs(s.OldWorkers()), ",")
		if p.Kind() == offsetmap.PredecessorReplicator {
			return predecessor.Replicator(workers, p.Connector, location)
		}
		return predecessor.Connector(workers, p.Connector, location)
	default:
		return nil
	}
}

// driverOf reads the properties on each call, so that watch and rollback do not need the file.
func driverOf(target *kgo.Client, file, name string) predecessor.Reader {
	return func(ctx context.Context) (predecessor.Reading, error) {
		f, err := config.ReadConnectors(file)
		if err == nil && f.Form != config.Dedicated {
			err = config.ErrNotDedicated
		}
		if err != nil {
			return predecessor.Reading{}, fmt.Errorf("positions.file: %s: %w", file, err)
		}
		flow, err := preflight.DriverPredecessor(f.Configs[0], name)
		if err != nil {
			for _, w := range f.Warnings { // one of them may be the cause
				err = fmt.Errorf("%w; %s", err, w)
			}
			return predecessor.Reading{}, fmt.Errorf("positions.flow: %s: %w", file, err)
		}
		return predecessor.Driver(target, flow)(ctx)
	}
}

// PredecessorPositions is the Positions document of a predecessor.
type PredecessorPositions struct {
	APIVersion  string                `json:"apiVersion"`
	Kind        string                `json:"kind"`
	From        offsetmap.Origin      `json:"from"`
	Predecessor offsetmap.Predecessor `json:"predecessor"`
	State       string                `json:"state"`
	Sources     []PredecessorSource   `json:"sources"`
}

// A PredecessorSource holds the offsets of a predecessor.
type PredecessorSource struct {
	Partitions []offsetmap.Position `json:"partitions"`
}

// GroupPositions is the Positions document of a consumer group. It has no
// metadata version, no checkpoint and no operators.
type GroupPositions struct {
	APIVersion string               `json:"apiVersion"`
	Kind       string               `json:"kind"`
	From       offsetmap.Origin     `json:"from"`
	Location   string               `json:"location"`
	Sources    []GroupSource        `json:"sources"`
	Movement   Movement             `json:"movement"`
	Warnings   []flinkstate.Warning `json:"warnings"`
}

// A GroupSource holds the offsets of a group.
type GroupSource struct {
	flinkstate.GroupDescription
	Kind       string               `json:"kind"`
	Partitions []offsetmap.Position `json:"partitions"`
}

// Movement is the JSON form of a group's offset changes during a window.
type Movement struct {
	Verdict flinkstate.Stillness       `json:"verdict"`
	Reason  string                     `json:"reason,omitempty"`
	Window  string                     `json:"window"`
	Moved   []move                     `json:"moved,omitempty"`
	Gone    []offsetmap.TopicPartition `json:"gone,omitempty"`

	seen flinkstate.Movement
}

type move struct {
	offsetmap.TopicPartition
	From   offsetmap.NextOffset `json:"from,omitzero"`
	To     offsetmap.NextOffset `json:"to"`
	FromAt offsetmap.Time       `json:"fromAt"`
	ToAt   offsetmap.Time       `json:"toAt"`
}

func movementOf(m flinkstate.Movement) Movement {
	out := Movement{Verdict: m.Verdict, Reason: m.Reason, Window: m.Window.String(), Gone: m.Gone, seen: m}
	for _, one := range m.Moved {
		out.Moved = append(out.Moved, move{one.TopicPartition, one.From, one.To, offsetmap.At(one.FromAt), offsetmap.At(one.ToAt)})
	}
	return out
}

// String describes the changes in a sentence.
func (m Movement) String() string { return m.seen.String() }

// Err returns an error if the group's offsets are still changing.
func (m Movement) Err(group string) error {
	if m.Verdict != flinkstate.Moving {
		return nil
	}
	return hint.Blockedf("offsets: the offsets of group %s changed within %s, so the job is running, whatever the group's state; "+
		"stop the job first: %s", group, m.Window, m)
}

// Positions reads the document of the group's offsets in the topics, or in all topics if none is given.
func (q GroupQuery) Positions(ctx context.Context, client *kgo.Client, topics []string) (*GroupPositions, error) {
	g, movement, err := q.read(ctx, client, topics)
	if err != nil {
		return nil, err
	}
	return &GroupPositions{
		APIVersion: offsetmap.APIVersion, Kind: migration.PositionsKind, From: offsetmap.FromGroup, Location: strings.Join(q.Cluster.Bootstrap, ","),
		Sources:  []GroupSource{{g.GroupDescription, "ConsumerGroup", g.Positions}},
		Movement: movementOf(movement), Warnings: g.Warnings,
	}, nil
}

// ReadPredecessor reads the previous replicator's offsets in the migration's topics. If that
// replicator is still running, it returns the offsets with an error.
func (s *Session) ReadPredecessor(ctx context.Context) (*PredecessorPositions, error) {
	now, err := s.Predecessor(ctx)
	if err != nil {
		return nil, fmt.Errorf("offsets: %w", err)
	}
	at := now.In(s.Topics)
	var others english.ListBuilder
	for _, p := range now.Positions {
		if _, kept := slices.BinarySearchFunc(at, p, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) }); !kept {
			others.Add("%s", p.TopicPartition)
		}
	}
	if others.N > 0 {
		s.Warnf("offsets outside the migration's topics are left out: %s", &others)
	}
	if len(at) == 0 {
		return nil, fmt.Errorf("offsets: %s has %w in the migration's topics", now.Of, predecessor.ErrNoPosition)
	}
	p := &PredecessorPositions{
		APIVersion: offsetmap.APIVersion, Kind: migration.PositionsKind, From: offsetmap.FromPredecessor,
		Predecessor: now.Of, State: now.State, Sources: []PredecessorSource{{at}},
	}
	if runs, _ := now.Running.Get(); runs {
		return p, hint.Blockedf("offsets: %s has not stopped, so these offsets are not final: stop it first", now.Of)
	}
	return p, nil
}

// ExportPositions saves the final offsets of a group or a predecessor. A cutover exports those of
// a savepoint itself.
func (s *Session) ExportPositions(ctx context.Context) error {
	if s.Predecessor != nil {
		positions, err := s.ReadPredecessor(ctx)
		if err != nil {
			return err
		}
		return s.KeepPositions(ctx, positions)
	}
	q := GroupQuery{Group: s.Positions.Group, Cluster: s.SourceCluster, Window: s.GroupWindow}
	if q.Window > 0 {
		s.Notef("note: reading group %s twice, %s apart", q.Group, q.Window)
	}
	positions, err := q.Positions(ctx, s.SourceClient, s.Topics)
	if err != nil {
		return fmt.Errorf("offsets: %w", err)
	}
	if err := positions.Movement.Err(q.Group); err != nil {
		return err
	}
	return s.KeepPositions(ctx, positions)
}

// KeepPositions writes one of the Positions documents to positions.json, and records it in the journal.
func (s *Session) KeepPositions(ctx context.Context, positions any) error {
	path := s.PathOf(statedir.Positions)
	document, err := jsonfile.Encode(positions)
	if err != nil {
		return err
	}
	if err := localfs.WriteFile(path, document); err != nil {
		return err
	}
	if err := s.Steps.RecordPositions(ctx, document); err != nil {
		return err
	}
	s.Notef("written: %s", path)
	return nil
}

// TargetsOf maps each source topic of a plan to its name on the target.
func TargetsOf(plan *offsetmap.Plan) map[string]string {
	return engine.TargetsOf(plan.Body.Rows)
}

// TopicsOf returns the topics of the positions, sorted.
func TopicsOf(positions []offsetmap.Position) []string {
	seen := map[string]bool{}
	for _, p := range positions {
		seen[p.Topic] = true
	}
	return collect.SortedKeys(seen)
}
