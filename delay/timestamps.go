package delay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/mm2record"
)

// newestTimestamps fills in the age of the target's newest timestamp, for comparison.
func newestTimestamps(ctx context.Context, f *flow.Flow, topics []Topic, targets map[string]peek.Topic, now func() time.Time) {
	var readable []string
	for name, t := range targets {
		if t.Err == nil && !slices.ContainsFunc(t.Logs, func(l peek.Log) bool { return l.Err != nil }) {
			readable = append(readable, name)
		}
	}
	admin := kadm.NewClient(f.Target.Client)
	if kafkaread.SupportOf(ctx, admin).LacksLargestTimestamp {
		for i := range topics {
			topics[i].NewestTimestamp.Note = "brokers before Kafka 3.0 do not report their newest timestamp"
		}
		return
	}
	listed, err := kafkaread.List(ctx, admin, "newest timestamp", admin.ListMaxTimestampOffsets, readable...)
	at := now()
	for i := range topics {
		t := &topics[i]
		newest, whole := int64(-1), targets[t.Target].Err == nil
		for _, l := range targets[t.Target].Logs {
			one, ok := listed[l.TopicPartition]
			newest, whole = max(newest, one.Timestamp), whole && ok
		}
		switch {
		case !whole && err != nil:
			t.NewestTimestamp.Note = err.Error()
		case !whole:
			t.NewestTimestamp.Note = "the target topic is missing or cannot be read"
		case newest < 0:
			t.NewestTimestamp.Note = "the target has no record"
		default:
			seconds := age(at, time.UnixMilli(newest))
			t.NewestTimestamp = Age{seconds, misleading(t, *seconds)}
		}
	}
}

// misleading says why the newest timestamp's age differs from the delay.
func misleading(t *Topic, seconds float64) string {
	const tolerance = 1 // second
	switch {
	case seconds < 0:
		return "a record has a timestamp in the future, which hides any delay"
	case slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.stamped }):
		return "the target has LogAppendTime, so even a late copy looks new"
	case t.Seconds == nil:
		return ""
	case seconds > *t.Seconds+tolerance:
		return "this age includes time in which the source had nothing to copy"
	case seconds < *t.Seconds-tolerance:
		return "newer records on the target hide the record that is not yet copied"
	}
	return ""
}

var errNoHeartbeats = errors.New("no heartbeats")

// heartbeat measures the delay from heartbeats that the flow has copied. Heartbeats from the
// flow's own MirrorHeartbeatConnector are written directly to the target, so they measure
// nothing.
func heartbeat(ctx context.Context, f *flow.Flow, now func() time.Time) Age {
	const topic = "heartbeats"
	if copied, why := f.Copies(topic); !copied {
		return Age{Note: "the flow does not copy heartbeats: " + why}
	}
	name, err := f.TargetTopic(topic)
	if err != nil {
		return Age{Note: err.Error()}
	}
	arrived, targetErr := lastHeartbeat(ctx, f.Target, name)
	sent, err := lastHeartbeat(ctx, f.Source, topic)
	switch {
	case errors.Is(err, errNoHeartbeats):
		return Age{Note: "the source has no heartbeats; a MirrorHeartbeatConnector in the reverse direction would write them"}
	case err != nil:
		return Age{Note: err.Error()}
	case targetErr != nil:
		return Age{Note: targetErr.Error()}
	case arrived.After(now()):
		return Age{Note: fmt.Sprintf("the last copied heartbeat has a timestamp %.3f s in the future: the clocks differ", *age(arrived, now()))}
	case sent.Equal(arrived):
		return Age{age(now(), arrived), "the source has no newer heartbeat, so this age is not a delay"}
	}
	return Age{Seconds: age(now(), arrived)}
}

func lastHeartbeat(ctx context.Context, c *flow.Cluster, topic string) (time.Time, error) {
	// MirrorHeartbeatTask writes to partition 0.
	records, err := peek.Open(ctx, c.Client, kgo.ReadCommitted(), topic)[topic].Log(0).Newest(ctx, 1)
	if err == nil && len(records) == 0 {
		err = errNoHeartbeats
	}
	var beat mm2record.Heartbeat
	if err == nil {
		beat, err = mm2record.DecodeHeartbeat(records[0].Key, records[0].Value)
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("%s/%s: %w", c.Name, topic, err)
	}
	return beat.Time, nil
}
