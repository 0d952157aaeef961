package predecessor

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Connect reads an old connector from its workers, which must run Kafka 3.5 or later.
// [*connectrest.Client] implements it.
type Connect interface {
	Connector(ctx context.Context, name string) (connectrest.ConnectorInfo, error)
	Status(ctx context.Context, name string) (connectrest.Status, error)
	Offsets(ctx context.Context, name string) ([]connectrest.Offset, error)
	AwaitStableOffsets(ctx context.Context, name string, quiet, within time.Duration) ([]connectrest.Offset, error)
}

// A worker's first response may lack offsets, so they are read until two responses agree.
const (
	stableQuiet  = 250 * time.Millisecond
	stableWithin = time.Minute
)

// Connector reads the offsets of another MirrorSourceConnector, on the same or other workers.
// The next offset is the stored Connect offset plus 1. Only offsets under the old connector's
// source.cluster.alias are used, and that alias may differ from the new connector's. The
// connector counts as running unless it is STOPPED and has no tasks, so a PAUSED connector
// counts as running.
//
// location identifies the workers in the plan, for example by URL, because the old and new
// connectors often have the same name. It must be the same when the plan is started.
func Connector(workers Connect, name, location string) Reader {
	return connector(workers, offsetmap.Predecessor{Kind: offsetmap.PredecessorConnector, Name: name, Location: location}, ofMirror)
}

// decoder fills in what a connector's config and offsets say.
type decoder func(*Reading, connectrest.Config, []connectrest.Offset) error

func connector(workers Connect, of offsetmap.Predecessor, decode decoder) Reader {
	of.Location = offsetmap.RedactSetting("location", of.Location)
	return readerOf(of, func(ctx context.Context, r *Reading) error {
		info, err := workers.Connector(ctx, r.Of.Name)
		if err != nil {
			return err
		}
		var stored []connectrest.Offset
		if len(info.Tasks) > 0 { // its offsets may never become stable
			stored, err = workers.Offsets(ctx, r.Of.Name)
		} else {
			stored, err = workers.AwaitStableOffsets(ctx, r.Of.Name, stableQuiet, stableWithin)
		}
		if err != nil {
			return err
		}
		status, err := workers.Status(ctx, r.Of.Name) // read last, to detect a resume during the other reads
		if err != nil {
			return err
		}
		tasks := max(len(info.Tasks), len(status.Tasks))
		r.Running = offsetmap.Known(status.Connector.State != connectrest.StateStopped || tasks > 0)
		r.State = fmt.Sprintf("it is %s with %s", status.Connector.State, english.Count(tasks, "task"))
		return decode(r, info.Config, stored)
	})
}

// isClass accepts the same class aliases as a worker: the name without the package, and the name
// without the word Connector.
func isClass(config connectrest.Config, want string) error {
	class := userfile.Trim(config["connector.class"])
	if simple := class[strings.LastIndex(class, ".")+1:]; simple != want && simple+"Connector" != want {
		return fmt.Errorf("connector.class is %q, not a %s, so its offsets cannot be interpreted", class, want)
	}
	return nil
}

func ofMirror(r *Reading, config connectrest.Config, stored []connectrest.Offset) (err error) {
	if err := isClass(config, "MirrorSourceConnector"); err != nil {
		return err
	}
	r.Config, r.Of.SourceAlias = config, userfile.Trim(config["source.cluster.alias"])
	r.Positions, err = mirrorPositions(r.Of.SourceAlias, stored)
	return err
}

// mirrorPositions omits entries that the connector itself would not resume from. Their
// partitions then have no position, which blocks a plan.
func mirrorPositions(alias string, stored []connectrest.Offset) ([]offsetmap.Position, error) {
	view, err := connectrest.MirrorSourceOffsets(alias, stored)
	if err != nil {
		return nil, err
	}
	next := make(nextByPartition, len(view.Stored))
	for tp, m := range view.Stored {
		next[tp] = m.Next()
		if next[tp].IsNone() {
			return nil, fmt.Errorf("%s: no offset follows %s", tp, m)
		}
	}
	return positions(next), nil
}

// ConnectOffsets returns the offsets that make an old MirrorSourceConnector resume at the
// positions. Each Connect offset is the next offset minus 1, under the old alias. Pass them to
// [connectrest.Client.AlterOffsets].
func ConnectOffsets(of offsetmap.Predecessor, at []offsetmap.Position) ([]connectrest.Offset, error) {
	writes := make(map[offsetmap.TopicPartition]offsetmap.Write, len(at))
	for _, p := range at {
		w, err := p.Next.Write()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.TopicPartition, err)
		}
		writes[p.TopicPartition] = w
	}
	return connectrest.MirrorSourceWrites(of.SourceAlias, writes)
}
