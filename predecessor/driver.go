package predecessor

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Flow is one replication direction of MirrorMaker 2's dedicated mode
// (connect-mirror-maker.sh). preflight.DriverPredecessor builds it from the properties file.
type Flow struct {
	Source, Target string // aliases
	// OffsetsTopic and Group are offset.storage.topic and group.id of the flow's workers, on
	// the target. Both are required.
	OffsetsTopic, Group string
	// Config is the config of the flow's MirrorSourceConnector, or nil if unknown.
	Config connectrest.Config
}

// driverConnector is the name of every flow's connector in dedicated mode.
const driverConnector = "MirrorSourceConnector"

// Driver reads a flow's offsets from its offsets topic on the target, because dedicated mode
// has no REST API for them. The next offset is the stored Connect offset plus 1. The flow
// counts as running while its worker group has a member. Brokers soon delete an empty group,
// and [Reading.Running] is then absent.
func Driver(target *kgo.Client, flow Flow) Reader {
	of := offsetmap.Predecessor{
		Kind: offsetmap.PredecessorDriver, Name: flow.Source + "->" + flow.Target, Location: flow.OffsetsTopic, SourceAlias: flow.Source,
	}
	return readerOf(of, func(ctx context.Context, r *Reading) error {
		log := offsetLog{}
		if err := log.read(ctx, target, flow.OffsetsTopic); err != nil {
			return err
		}
		group, err := flinkstate.NewGroupReader(kadm.NewClient(target)).Describe(ctx, flow.Group)
		switch {
		case errors.Is(err, flinkstate.ErrNoGroup):
			r.Running = offsetmap.Absent[bool]()
			r.State = fmt.Sprintf("the target has no group %s: the workers stopped some time ago, or use another group.id", flow.Group)
		case err != nil:
			return err
		default:
			r.Running = offsetmap.Known(group.Active())
			r.State = group.String()
		}
		r.Config = flow.Config
		r.Positions, err = log.positions(flow.Source)
		return err
	})
}

// offsetLog holds the last record of each key of an offsets topic, as
// KafkaOffsetBackingStore does. A key that occurs in two partitions has two entries, because
// the order in which a worker reads partitions is undefined.
type offsetLog map[logKey][]byte

type logKey struct {
	partition int32
	key       string
}

func (l offsetLog) read(ctx context.Context, client *kgo.Client, topic string) error {
	offsets := peek.Open(ctx, client, kgo.ReadCommitted(), topic)[topic]
	if offsets.Err != nil {
		return fmt.Errorf("topic %s: %w", topic, offsets.Err)
	}
	for _, log := range offsets.Logs {
		if log.Err != nil {
			return fmt.Errorf("%s: %w", log.TopicPartition, log.Err)
		}
		if log.End != log.High {
			return fmt.Errorf("%s is being written to, or has an open transaction: stop connect-mirror-maker.sh, and wait for the transaction to end",
				log.TopicPartition)
		}
		if err := log.ReadAll(ctx, func(r *kgo.Record) bool {
			l[logKey{log.Partition, string(r.Key)}] = bytes.Clone(r.Value) // clone, or the whole fetch stays in memory
			return true
		}); err != nil {
			return err
		}
	}
	return nil
}

// positions skips keys other than ["MirrorSourceConnector",{...}], because the connector's tasks
// never read them.
func (l offsetLog) positions(alias string) ([]offsetmap.Position, error) {
	var stored []connectrest.Offset
	for k, value := range l {
		var key []json.RawMessage
		if json.Unmarshal([]byte(k.key), &key) == nil && len(key) == 2 && string(key[0]) == `"`+driverConnector+`"` && value != nil {
			stored = append(stored, connectrest.Offset{Partition: key[1], Offset: value})
		}
	}
	return mirrorPositions(alias, stored)
}
