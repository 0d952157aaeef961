package predecessor

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Replicator reads the offsets of Confluent Replicator from its Connect workers, as
// [Connector] does those of MirrorMaker 2.
//
// The offset format, {"topic","partition"} to {"offset"} of the last copied record, is known
// only from public sources and was not tested against Replicator. Any other format is
// therefore an error. Preflight also blocks the plan unless the target has the records
// before each cutover offset. That check, predecessor/unconfirmed, cannot be waived.
func Replicator(workers Connect, name, location string) Reader {
	return connector(workers, offsetmap.Predecessor{Kind: offsetmap.PredecessorReplicator, Name: name, Location: location}, ofReplicator)
}

func ofReplicator(r *Reading, config connectrest.Config, stored []connectrest.Offset) error {
	if err := isClass(config, "ReplicatorSourceConnector"); err != nil {
		return err
	}
	next := nextByPartition{}
	for i, o := range stored {
		if o.IsNull() {
			continue
		}
		var tp offsetmap.TopicPartition
		var last struct {
			Offset offsetmap.SourceOffset `json:"offset"`
		}
		err := offsetmap.DecodeStrictly(o.Partition, &tp)
		if err == nil {
			err = offsetmap.DecodeStrictly(o.Offset, &last)
		}
		if err != nil {
			return fmt.Errorf("stored offset %d is not in Replicator's known format: %w", i, err)
		}
		if err := tp.Validate(); err != nil {
			return err
		}
		if _, twice := next[tp]; twice {
			return fmt.Errorf("%s is listed twice", tp)
		}
		next[tp] = last.Offset.Next()
		if next[tp].IsNone() {
			return fmt.Errorf("%s: no offset follows %s", tp, last.Offset)
		}
	}
	r.Positions = positions(next)
	return nil
}
