package flinktest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	running = "RUNNING"
	// earliest is the marker of a partition from which nothing has been read.
	earliest = -2
)

type offsets = map[offsetmap.TopicPartition]int64

// A job copies records. Cluster.mu guards the fields from state to stopping.
type job struct {
	id     string
	start  time.Time
	topics []string
	source *kgo.Client
	cancel context.CancelFunc

	state    string
	end      time.Time
	last     object // the latest savepoint, as the REST API shows it
	taken    int64
	stopping *operation

	copying sync.Mutex // held while records are written, and while a savepoint is taken
	next    offsets
}

func randomHex(bytes int) string {
	id := make([]byte, bytes)
	_, _ = rand.Read(id) // never returns an error
	return hex.EncodeToString(id)
}

func (c *Cluster) newJob(from offsets) (*job, error) {
	source, err := kgo.NewClient(kgo.SeedBrokers(c.cfg.Source...), kgo.FetchMaxWait(100*time.Millisecond))
	if err != nil {
		return nil, err
	}
	c.tb.Cleanup(source.Close)
	target, err := kgo.NewClient(kgo.SeedBrokers(c.cfg.Target...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return nil, err
	}
	c.tb.Cleanup(target.Close)
	ends, err := kadm.NewClient(source).ListEndOffsets(c.tb.Context(), c.cfg.Topics...)
	if err := errors.Join(err, ends.Error()); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(c.tb.Context())
	j := &job{id: randomHex(16), start: time.Now(), topics: c.cfg.Topics, source: source, cancel: cancel, state: running, next: offsets{}}
	ends.Each(func(o kadm.ListedOffset) {
		tp := offsetmap.TopicPartition{Topic: o.Topic, Partition: o.Partition}
		next, restored := from[tp]
		if !restored {
			next = earliest
		}
		j.next[tp] = next
		source.AddConsumePartitions(map[string]map[int32]kgo.Offset{o.Topic: {o.Partition: kgo.NewOffset().At(next)}})
	})
	c.tasks.Go(func() {
		for ctx.Err() == nil {
			if err := j.write(ctx, source.PollFetches(ctx).Records(), target, c.cfg.Change); err != nil && ctx.Err() == nil {
				c.tb.Errorf("the Flink job cannot write to the target: %v", err)
			}
		}
	})
	return j, nil
}

func (j *job) write(ctx context.Context, read []*kgo.Record, target *kgo.Client, change func(*kgo.Record) bool) error {
	j.copying.Lock()
	defer j.copying.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	var copies []*kgo.Record
	for _, r := range read {
		j.next[offsetmap.TopicPartition{Topic: r.Topic, Partition: r.Partition}] = r.Offset + 1
		copied := &kgo.Record{Topic: r.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp}
		if change == nil || change(copied) {
			copies = append(copies, copied)
		}
	}
	return target.ProduceSync(ctx, copies...).FirstErr()
}

func (j *job) positions() offsets {
	j.copying.Lock()
	defer j.copying.Unlock()
	return maps.Clone(j.next)
}

func (j *job) catchUp(ctx context.Context) error {
	ends, err := kadm.NewClient(j.source).ListEndOffsets(ctx, j.topics...)
	if err := errors.Join(err, ends.Error()); err != nil {
		return err
	}
	for tp := range j.positions() {
		for end, _ := ends.Lookup(tp.Topic, tp.Partition); max(j.positions()[tp], 0) < end.Offset; time.Sleep(2 * time.Millisecond) {
			if err := ctx.Err(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (j *job) finish(state string) {
	j.cancel()
	j.state, j.end = state, time.Now()
}

// savepoint writes a savepoint below dir, which is a local path or a file: URI.
func (j *job) savepoint(dir string, stop bool) (string, error) {
	if j.state != running {
		return "", fmt.Errorf("org.apache.flink.runtime.messages.FlinkJobNotFoundException: Could not find Flink job (%s)", j.id)
	}
	j.copying.Lock()
	defer j.copying.Unlock()
	path := filepath.Join(strings.TrimPrefix(dir, "file:"), "savepoint-"+j.id[:6]+"-"+randomHex(6))
	err := errors.New("no file system for this location")
	if filepath.IsAbs(path) {
		err = errors.Join(os.MkdirAll(path, 0o700), os.WriteFile(filepath.Join(path, "_metadata"), Metadata(j.taken+1, j.next, stop), 0o600))
	}
	if err != nil {
		return "", fmt.Errorf("java.io.IOException: Failed to create savepoint directory at %s: %w", dir, err)
	}
	j.taken++
	now := time.Now().UnixMilli()
	j.last = object{
		"id": j.taken, "status": "COMPLETED", "is_savepoint": true, "checkpoint_type": "SAVEPOINT", "external_path": "file:" + path,
		"trigger_timestamp": now, "latest_ack_timestamp": now,
	}
	if stop {
		j.last["checkpoint_type"] = "SYNC_SAVEPOINT"
		j.finish("FINISHED")
	}
	return "file:" + path, nil
}
