package preflight

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ExactlyOnceWorkers reports whether the workers have exactly.once.source.support=enabled. Every source connector
// on such workers writes in transactions, whatever its config says.
//
// No API shows that setting, so one worker is asked to validate a config that requires it. That creates nothing.
// It fails if the login may not validate configs, or if workers lacks the method [connectrest.Client.Validate].
// A wrapper of a client may instead have a method Unwrap that returns the wrapped [Connect].
func ExactlyOnceWorkers(ctx context.Context, workers Connect) (bool, error) {
	if wrapper, wraps := workers.(interface{ Unwrap() Connect }); wraps {
		return ExactlyOnceWorkers(ctx, wrapper.Unwrap())
	}
	validator, can := workers.(interface {
		Validate(ctx context.Context, class string, config connectrest.Config) (connectrest.Validation, error)
	})
	if !can {
		return false, errors.New("the Connect client has no method Validate, which shows whether the workers have exactly-once support")
	}
	validation, err := validator.Validate(ctx, mirrorSource, connectrest.Config{
		"name":                            "flinkmm2-validation",
		"connector.class":                 mirrorSource,
		"source.consumer.isolation.level": string(offsetmap.ReadCommitted),
		mm2config.KeySourceAlias:          "source",
		mm2config.KeyTargetAlias:          "target",
		mm2config.KeyExactlyOnce:          "required",
	})
	if err != nil {
		return false, fmt.Errorf("ask the workers whether they have exactly-once support: %w", err)
	}
	isDefined := false
	for _, key := range validation.Keys {
		if key.Name != mm2config.KeyExactlyOnce {
			continue
		}
		if len(key.Errors) > 0 {
			return false, nil
		}
		isDefined = true
	}
	return isDefined, nil
}

// writesToWorkersCluster reports whether the data producer is known to reach the cluster of the workers' internal topics.
func (f Facts) writesToWorkersCluster() bool {
	id, known := f.ProducerReached.Get()
	return known && id == valueOf(f.Worker).KafkaClusterID
}

// judgeSegments warns about an offsets topic that is compacted too seldom for workers with exactly-once support.
func (t InternalTopic) judgeSegments(r *Reporter) {
	const smallSegment = 64 << 20
	age, errAge := strconv.ParseInt(t.Settings["segment.ms"], 10, 64)
	size, errSize := strconv.ParseInt(t.Settings["segment.bytes"], 10, 64)
	if errAge == nil && errSize == nil && age > time.Hour.Milliseconds() && size > smallSegment {
		r.Warn(t.Name, "workers with exactly-once support write to %s in every transaction, and read all of it to start a task or to show offsets. "+
			"Kafka never compacts the newest segment, so both become slower for days. Set the topic's segment.ms to %s", t.Name, mm2config.OffsetsSegmentMs)
	}
}
