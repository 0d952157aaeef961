package cutover

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

type topicPartition = offsetmap.TopicPartition

// forever disables retention for a scenario.
func forever() map[string]*string { return map[string]*string{"retention.ms": new("-1")} }

// create makes topics with equal partition counts on both clusters.
func (env *testEnv) create(ctx context.Context, partitions int32, topics ...string) error {
	return env.createWith(ctx, partitions, forever(), topics...)
}

// createWith waits until the brokers know the new topics. On a busy machine, that is some time
// after the controller has answered.
func (env *testEnv) createWith(ctx context.Context, partitions int32, configs map[string]*string, topics ...string) error {
	for _, adm := range []*kadm.Client{env.admin.source, env.admin.target} {
		r, err := adm.CreateTopics(ctx, partitions, 1, configs, topics...)
		if err := errors.Join(err, r.Error()); err != nil {
			return err
		}
		var last error
		if err := env.until(ctx, func() (bool, error) {
			listed, err := adm.ListEndOffsets(ctx, topics...)
			n := 0
			listed.Each(func(kadm.ListedOffset) { n++ })
			last = errors.Join(err, listed.Error(), check(n == len(topics)*int(partitions), "%d partitions are known", n))
			return last == nil, nil
		}); err != nil {
			return fmt.Errorf("topics %v with %d partitions: %w: %w", topics, partitions, err, last)
		}
	}
	return nil
}

// firstStamp is the timestamp of every partition's first record. It must be recent. A starting
// broker forgets each producer whose last timestamp is older than producer.id.expiration.ms, and
// then appends a retried batch twice.
var firstStamp = time.Now().Add(-6 * time.Hour).Truncate(time.Second)

// record is record n of a source partition. What it carries changes with n:
// null keys, tombstones, null and binary headers, a timestamp of its own.
func record(tp topicPartition, n int) *kgo.Record {
	r := &kgo.Record{
		Topic: tp.Topic, Partition: tp.Partition,
		Key:       fmt.Appendf(nil, "key-%d", n%7),
		Value:     fmt.Appendf(nil, "%s/%d", tp, n),
		Timestamp: firstStamp.Add(time.Duration(n) * time.Millisecond),
		Headers:   []kgo.RecordHeader{{Key: "id", Value: fmt.Appendf(nil, "%s/%d", tp, n)}},
	}
	switch n % 10 {
	case 3:
		r.Key = nil
	case 5:
		r.Value = nil
	case 7:
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: "binary", Value: []byte{0, 255, 1, 128}}, kgo.RecordHeader{Key: "null"})
	case 9:
		r.Key, r.Value = []byte{}, []byte{}
	}
	return r
}

// produce writes the records from..to-1 of a partition to one of the clusters.
func produce(ctx context.Context, c *kgo.Client, tp topicPartition, from, to int) error {
	batch := make([]*kgo.Record, 0, to-from)
	for n := from; n < to; n++ {
		batch = append(batch, record(tp, n))
	}
	return c.ProduceSync(ctx, batch...).FirstErr()
}

// flinkCopied writes to both clusters what the old job saw: the source has all
// records, the target those before c.
func (env *testEnv) flinkCopied(ctx context.Context, tp topicPartition, all, c int) error {
	return errors.Join(produce(ctx, env.source, tp, 0, all), produce(ctx, env.target, tp, 0, c))
}

// expire deletes the source's records before the offset.
func (env *testEnv) expire(ctx context.Context, tp topicPartition, before int64) error {
	offsets := kadm.Offsets{}
	offsets.AddOffset(tp.Topic, tp.Partition, before, -1)
	r, err := env.admin.source.DeleteRecords(ctx, offsets)
	return errors.Join(err, r.Error())
}

// ends returns the target's end offsets.
func (env *testEnv) ends(ctx context.Context, topics ...string) (map[topicPartition]int64, error) {
	listed, err := env.admin.target.ListEndOffsets(ctx, topics...)
	if err := errors.Join(err, listed.Error()); err != nil {
		return nil, err
	}
	out := map[topicPartition]int64{}
	listed.Each(func(o kadm.ListedOffset) { out[topicPartition{Topic: o.Topic, Partition: o.Partition}] = o.Offset })
	return out, nil
}

// text is everything that a copy must keep of a record.
func text(r *kgo.Record) string {
	part := func(b []byte) string {
		if b == nil {
			return "null"
		}
		return fmt.Sprintf("%q", b)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "key=%s value=%s time=%d", part(r.Key), part(r.Value), r.Timestamp.UnixMilli())
	for _, h := range r.Headers {
		fmt.Fprintf(&b, " %s=%s", h.Key, part(h.Value))
	}
	return b.String()
}
