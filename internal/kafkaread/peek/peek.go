// Package peek reads bounded offset ranges of partitions, without a consumer.
package peek

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	fetchBytes = 256 << 10
	readBytes  = 16 << 20
	readers    = 8
)

// ErrBound is returned when a read stops at the size limit.
var ErrBound = errors.New("stopped after reading 16 MiB")

// Log is one partition as it was when it was opened.
type Log struct {
	offsetmap.TopicPartition
	// Start and End bound what the isolation level can read; High is the high watermark.
	Start, End, High int64
	// Err says why the partition cannot be read. Every read returns it.
	Err error
	// Compacted is as in [kafkaread.Reading]. Open leaves it false, because it does not read the topic's config.
	Compacted bool

	cluster   Cluster
	isolation kgo.IsolationLevel
}

// A Cluster reads logs. The concurrent reads of its logs share requests.
type Cluster struct {
	Client  *kgo.Client
	Admin   *kadm.Client
	Fetcher *kafkaread.Fetcher
}

// NewCluster returns a Cluster that knows no leaders and no topic ids yet.
func NewCluster(client *kgo.Client) Cluster {
	return Cluster{client, kadm.NewClient(client), kafkaread.NewFetcher(client)}
}

// Logs returns the partitions of a measured topic, at read_committed. A bound that is not known is -1,
// and sets [Log.Err].
func (c Cluster) Logs(topic string, partitions int, ranges map[offsetmap.TopicPartition]offsetmap.Range) (logs []Log) {
	for p := range int32(partitions) {
		tp := offsetmap.TopicPartition{Topic: topic, Partition: p}
		l, r := Log{TopicPartition: tp, cluster: c, isolation: kgo.ReadCommitted()}, ranges[tp]
		l.Start, _ = r.Start.Value()
		l.End, _ = r.Stable.Value()
		l.High, _ = r.End.Value()
		if min(l.Start, l.End, l.High) < 0 {
			l.Err = fmt.Errorf("%s: its offsets were not measured", tp)
		}
		logs = append(logs, l)
	}
	return logs
}

// Topic holds the partitions of a topic in order, or the error from reading them.
type Topic struct {
	Logs []Log
	Err  error
}

// Log returns a partition. A partition that does not exist is empty.
func (t Topic) Log(partition int32) Log {
	switch {
	case partition >= 0 && int(partition) < len(t.Logs):
		return t.Logs[partition]
	case t.Missing():
		return Log{}
	}
	return Log{Err: t.Err}
}

// Missing reports whether the brokers said that the topic does not exist.
func (t Topic) Missing() bool { return errors.Is(t.Err, kerr.UnknownTopicOrPartition) }

// Open reads the log offsets of the topics. Every topic is in the result, with its error if any.
func Open(ctx context.Context, client *kgo.Client, isolation kgo.IsolationLevel, topics ...string) map[string]Topic {
	if len(topics) == 0 {
		return map[string]Topic{}
	}
	_, out, _ := OpenCluster(ctx, client, isolation, topics...) // each topic has the error too
	return out
}

// OpenCluster is like [Open], but also returns the metadata that it used, with the cluster
// and topic ids. The error comes from [kafkaread.Topics].
func OpenCluster(ctx context.Context, client *kgo.Client, isolation kgo.IsolationLevel, topics ...string) (kafkaread.Cluster, map[string]Topic, error) {
	c, out := NewCluster(client), map[string]Topic{}
	topics = collect.SortedUnique(topics)
	cluster, err := kafkaread.Topics(ctx, c.Admin, topics...)
	there := slices.DeleteFunc(topics, func(name string) bool {
		out[name] = Topic{Err: errors.Join(err, cluster.Topics[name].Err)}
		return out[name].Err != nil
	})
	c.Fetcher.Prepare(ctx, there...)
	ranges, failed := kafkaread.Ranges(ctx, c.Admin, there...)
	for _, name := range there {
		logs := c.Logs(name, len(cluster.Topics[name].Partitions), ranges)
		for i, l := range logs {
			if isolation != kgo.ReadCommitted() {
				logs[i] = l.Uncommitted()
			}
			logs[i].Err = cmp.Or(kafkaread.WhyUnmeasured(failed, l.TopicPartition), l.Err)
		}
		out[name] = Topic{Logs: logs}
	}
	return cluster, out, err
}

// Read calls each with the readable records of from..to-1 until it returns false.
func (l Log) Read(ctx context.Context, from, to int64, each func(*kgo.Record) bool) error {
	return l.read(ctx, from, to, new(readBytes), each)
}

// First returns the first readable record from an offset on, or nil.
func (l Log) First(ctx context.Context, from int64) (first *kgo.Record, err error) {
	err = l.Read(ctx, from, l.End, func(r *kgo.Record) bool { first = r; return false })
	return first, err
}

// Uncommitted returns the partition including the records of open and aborted transactions.
func (l Log) Uncommitted() Log {
	l.End = l.High
	l.isolation = kgo.ReadUncommitted()
	return l
}

// ReadAll reads the whole partition, limited only by ctx.
func (l Log) ReadAll(ctx context.Context, each func(*kgo.Record) bool) error {
	return l.Scan(ctx, l.Start, l.End, each)
}

// Scan is like [Log.Read], but leaves the size limit to the caller.
func (l Log) Scan(ctx context.Context, from, to int64, each func(*kgo.Record) bool) error {
	return l.read(ctx, from, to, new(math.MaxInt), each)
}

func (l Log) read(ctx context.Context, from, to int64, left *int, each func(*kgo.Record) bool) error {
	if l.Err != nil {
		return l.Err
	}
	_, err := l.Fetch(ctx, max(from, l.Start), min(to, l.End), kafkaread.Reading{
		Compacted: l.Compacted, Bytes: fetchBytes,
		Fetched: func(n int) { *left -= n },
		Ahead: func() error {
			if *left <= 0 {
				return fmt.Errorf("%s: %w", l.TopicPartition, ErrBound)
			}
			return ctx.Err()
		},
	}, each)
	return err
}

// Fetch is [kafkaread.Fetcher.Read] at the log's isolation level. It leaves all bounds and limits to the caller.
func (l Log) Fetch(ctx context.Context, from, to int64, how kafkaread.Reading, each func(*kgo.Record) bool) (int64, error) {
	how.Isolation = l.isolation
	return l.cluster.Fetcher.Read(ctx, l.TopicPartition, from, to, how, each)
}

// Newest returns the last n readable records in order, or fewer when they are large.
func (l Log) Newest(ctx context.Context, n int) ([]*kgo.Record, error) {
	var out []*kgo.Record
	left := readBytes
	for to, step := l.End, int64(2); to > l.Start && len(out) < n; to, step = to-step, step*4 {
		var part []*kgo.Record
		err := l.read(ctx, to-step, to, &left, func(r *kgo.Record) bool {
			part = append(part, r)
			return true
		})
		if errors.Is(err, ErrBound) && len(out) > 0 {
			break
		} else if err != nil {
			return nil, err
		}
		out = append(part, out...)
	}
	return out[max(0, len(out)-n):], l.Err
}

// Since returns an offset before which no record has r's timestamp, by the time index.
func (l Log) Since(ctx context.Context, r *kgo.Record) (int64, error) {
	moment := r.Timestamp.UnixMilli()
	if moment < 0 { // negative timestamps are the protocol's sentinels
		return l.Start, nil
	}
	return kafkaread.FirstSince(ctx, l.cluster.Client, l.TopicPartition, moment, l.End)
}

// Stamped reports whether the broker set the record's timestamp (LogAppendTime).
func Stamped(r *kgo.Record) bool { return r.Attrs.TimestampType() == 1 }

// Each calls do with 0..n-1, a few at a time, and waits for all of them.
func Each(n int, do func(i int)) { parallel.Each(n, readers, do) }
