package compare

import (
	"context"
	"time"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A worker stores the offset of a record once the target has acknowledged it, or once the record was
// dropped. If the offsets are read before the target is measured, no record up to them is still on its way.

// storedTimeout limits the request for the connector's offsets.
const storedTimeout = 10 * time.Second

// readStored returns the connector's stored offsets. It returns none if they cannot be read, as on
// workers before Kafka 3.5. The loss of a partition's last records then looks like lag.
func (r *round) readStored(ctx context.Context) flow.Offsets {
	if r.flow == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, storedTimeout)
	defer cancel()
	stored, err := r.flow.Stored(ctx)
	if err != nil {
		return nil
	}
	return stored
}

// handledBelow converts the stored offsets that concern this comparison, once the source is measured.
// An offset beyond the log belongs to an earlier topic with the same name.
func (r *round) handledBelow(stored flow.Offsets) map[offsetmap.TopicPartition]int64 {
	handled := map[offsetmap.TopicPartition]int64{}
	for tp, offset := range stored {
		if next := offsetOf(offset.Next()); next <= r.source.logs[tp].written && r.copiedByConnector(tp.Topic) {
			handled[tp] = next
		}
	}
	return handled
}
