package flinktest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	running  = "RUNNING"
	finished = "FINISHED"
	canceled = "CANCELED"
	failed   = "FAILED"

	// These are the markers of a partition from which nothing has been read.
	earliest, latest = -2, -1

	discoveryInterval = 50 * time.Millisecond
)

type offsets = map[offsetmap.TopicPartition]int64

// A job copies records. Cluster.mu guards the fields from state to stopping.
type job struct {
	id, name  string
	start     time.Time
	cancel    context.CancelFunc
	discovers bool       // new topics and partitions
	more      [][]string // the topics of each source but the first
	release   release
	legacy    bool // the sources are FlinkKafkaConsumers

	state    string
	end      time.Time
	last     object  // the latest savepoint, as the REST API shows it
	restored object  // the savepoint from which the job has started or restarted
	listed   offsets // what a FlinkKafkaConsumer last put into its state
	taken    int64
	stopping *operation

	copying mutex   // held while records are written, and while a savepoint is taken
	next    offsets // as in the job's state: after the last record, or the start offset, or a marker
	fetched offsets // the consumer's position, which also passes transaction markers
	emitted offsets // the number of records since the job's start
}

func randomHex(bytes int) string {
	id := make([]byte, bytes)
	_, _ = rand.Read(id) // never returns an error
	return hex.EncodeToString(id)
}

// startJob starts a job that copies from the given offsets until it is finished. ends has the offsets
// that the marker latest stands for.
func (c *Cluster) startJob(ctx context.Context, next, ends offsets) (*job, error) {
	isolation := kgo.ReadUncommitted()
	if c.cfg.ReadCommitted {
		isolation = kgo.ReadCommitted()
	}
	source, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.cfg.Source...), kgo.FetchMaxWait(100 * time.Millisecond), kgo.FetchIsolationLevel(isolation), kgo.KeepControlRecords(),
	}, c.cfg.KafkaOptions...)...)
	if err != nil {
		return nil, err
	}
	target, err := kgo.NewClient(slices.Concat([]kgo.Opt{
		kgo.SeedBrokers(c.cfg.Target...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()),
	}, c.cfg.KafkaOptions, c.cfg.SinkOptions)...)
	if err != nil {
		source.Close()
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	j := &job{
		id: randomHex(16), name: cmp.Or(c.cfg.Name, JobName), start: time.Now(), cancel: cancel, more: c.cfg.MoreSources, discovers: c.cfg.Pattern != nil,
		release: c.release, legacy: c.cfg.LegacySource, state: running, next: offsets{}, fetched: offsets{}, emitted: offsets{},
	}
	for tp, offset := range next {
		if offset != latest {
			j.read(source, tp, offset)
			continue
		}
		j.read(source, tp, ends[tp])
		if !j.legacy && j.release < 18 { // an older KafkaSource keeps the marker until its first record
			j.next[tp] = latest
		}
	}
	if j.discovers {
		c.tasks.Go(func() {
			for ctxtime.Sleep(ctx, discoveryInterval) == nil {
				ends, _ := c.endOffsets(ctx) // the next round tries again
				for tp := range ends {
					j.read(source, tp, earliest)
				}
			}
		})
	}
	c.tasks.Go(func() {
		<-ctx.Done()
		source.Close()
		target.Close() // this also ends a write that waits for a broker
	})
	c.tasks.Go(func() {
		for ctx.Err() == nil {
			if err := j.write(ctx, source.PollFetches(ctx).Records(), target, c.cfg.Change); err != nil && ctx.Err() == nil {
				c.fail(j, err)
			}
		}
	})
	return j, nil
}

// read adds a partition to the job, unless the job has it.
func (j *job) read(source *kgo.Client, tp offsetmap.TopicPartition, from int64) {
	j.copying.Lock()
	defer j.copying.Unlock()
	if _, known := j.next[tp]; !known {
		j.next[tp] = from
		j.fetched[tp] = max(from, 0)
		source.AddConsumePartitions(map[string]map[int32]kgo.Offset{tp.Topic: {tp.Partition: kgo.NewOffset().At(from)}})
	}
}

// bySource divides offsets among the job's sources.
func (j *job) bySource(next offsets) []offsets {
	out := make([]offsets, 1+len(j.more))
	for i := range out {
		out[i] = offsets{}
	}
	for tp, offset := range next {
		out[1+slices.IndexFunc(j.more, func(topics []string) bool { return slices.Contains(topics, tp.Topic) })][tp] = offset
	}
	return out
}

func (c *Cluster) fail(j *job, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	j.finish(failed)
	if c.failure == nil {
		c.failure = fmt.Errorf("flinktest: the job cannot write to the target: %w", err)
	}
}

func (j *job) write(ctx context.Context, read []*kgo.Record, target *kgo.Client, change func(*kgo.Record) bool) error {
	j.copying.Lock()
	defer j.copying.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	var copies []*kgo.Record
	for _, r := range read {
		if r.Attrs.IsControl() {
			continue
		}
		copied := &kgo.Record{Topic: r.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp}
		if change == nil || change(copied) {
			copies = append(copies, copied)
		}
	}
	if err := target.ProduceSync(ctx, copies...).FirstErr(); err != nil {
		return err
	}
	for _, r := range read {
		tp := offsetmap.TopicPartition{Topic: r.Topic, Partition: r.Partition}
		j.fetched[tp] = r.Offset + 1
		if !r.Attrs.IsControl() {
			j.next[tp] = r.Offset + 1
			j.emitted[tp]++
		}
	}
	return nil
}

// reached reports whether the job has copied its partitions up to the end offsets.
func (j *job) reached(ends offsets) bool {
	j.copying.Lock()
	defer j.copying.Unlock()
	for tp, end := range ends {
		if fetched, read := j.fetched[tp]; read && fetched < end || !read && j.discovers {
			return false
		}
	}
	return true
}

// finish ends the job, unless it has already ended.
func (j *job) finish(state string) {
	if j.state == running {
		j.cancel()
		j.state, j.end = state, time.Now()
	}
}

// savepoint writes a savepoint below dir, which is a local path or a file: URI. The job is then
// in the given state.
func (j *job) savepoint(dir string, stop bool, state string) (string, error) {
	if j.state != running {
		return "", fmt.Errorf("org.apache.flink.runtime.messages.FlinkJobNotFoundException: Could not find Flink job (%s)", j.id)
	}
	j.copying.Lock()
	defer j.copying.Unlock()
	path := filepath.Join(strings.TrimPrefix(dir, "file:"), "savepoint-"+j.id[:6]+"-"+randomHex(6))
	if !j.legacy || !stop || j.release < 15 { // later, a stop closes a FlinkKafkaConsumer before its state is written
		j.listed = maps.Clone(j.next)
	}
	err := errors.New("no file system for this location")
	if filepath.IsAbs(path) {
		err = errors.Join(os.MkdirAll(path, 0o755), os.WriteFile(filepath.Join(path, "_metadata"), metadata(j.release, j.legacy, j.taken+1, j.bySource(j.listed), stop), 0o644)) //nolint:gosec // as Flink makes them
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
	}
	if state != running {
		j.finish(state)
	}
	return "file:" + path, nil
}
