package connectrest

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// FenceTasks makes workers with exactly-once support abort the open transactions of a STOPPED connector's tasks.
// The brokers then refuse the later writes of those tasks. A stop does neither, so a task on a frozen worker could
// commit records long after it. On other workers, FenceTasks has no effect.
//
// Workers fence the tasks before every change of offsets, so FenceTasks deletes an offset that no connector has.
// Writing a real offset again could undo a commit that came after it was read. Workers cannot delete an offset
// of a connector with its own offsets topic. Such a MirrorSourceConnector gets an invalid offset instead,
// which it refuses after the fencing.
//
// The error is [ErrNotStopped] if the connector is not STOPPED, and [ErrOutcomeUnknown] if the workers could not
// run a transaction, as when they lack an ACL.
func (c *Client) FenceTasks(ctx context.Context, name string) error {
	const attempts = 3 // before Kafka 3.8, the attempt that aborts a transaction fails (KAFKA-16570)
	config, err := c.Config(ctx, name)
	if err != nil {
		return err
	}
	entry := Offset{Partition: json.RawMessage(`{"flinkmm2":"fence"}`), Offset: json.RawMessage(`{"offset":0}`)}
	if !restapi.HasOwnOffsetsTopic(config) || !IsMirrorSource(config["connector.class"]) {
		entry = Offset{Partition: json.RawMessage(`{"cluster":"flinkmm2-fence","partition":0,"topic":"flinkmm2-fence"}`)}.Clear()
	}
	for attempt := 1; ; attempt++ {
		// No read shows whether this write has succeeded, so only the response counts.
		r := request{method: http.MethodPatch, body: sendOffsets([]Offset{entry}), needs: featureAlter, out: &changedOffsets{}}
		err := c.do(ctx, r.on(name, "offsets"))
		if errors.Is(err, ErrRejected) { // the connector sees the entry only after the fencing
			return nil
		}
		if !errors.Is(err, ErrOutcomeUnknown) || attempt == attempts || c.retry.Budget < 0 {
			return err
		}
		if sleepErr := c.clock.Sleep(ctx, time.Second/2); sleepErr != nil {
			return ended(sleepErr, err)
		}
	}
}
