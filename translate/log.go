package translate

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// maxConcurrent is how many groups or partitions are handled at once.
const maxConcurrent = 8

// fingerprint identifies one record.
type fingerprint struct {
	Offset  int64  `json:"offset"`
	Content string `json:"content"` // of key, value and headers
	// Timestamp is in milliseconds, and negative for a record without one, whose copy
	// gets the time of copying.
	Timestamp int64 `json:"timestamp"`
	stamped   bool  // by the broker that it was read from
	repeated  bool  // an earlier record in the same [log.records] result has the same content
}

func fingerprintOf(r *kgo.Record) fingerprint {
	sum := proof.Content(r)
	return fingerprint{Offset: r.Offset, Content: hex.EncodeToString(sum[:16]), Timestamp: r.Timestamp.UnixMilli(), stamped: peek.Stamped(r)}
}

// copies reports whether a record of the target can be the copy of one of the source.
func (f fingerprint) copies(original fingerprint) bool {
	timeFits := f.stamped || original.Timestamp < 0 || f.Timestamp == original.Timestamp || proof.OldTimestamp(f.Timestamp) == original.Timestamp
	return f.Content == original.Content && timeFits
}

// log is one partition as the search sees it.
type log struct {
	start, watermark   int64
	end                int64 // of what can be read: the last stable offset under read_committed
	compacted, stamped bool
	// read calls each for the readable records in from..to-1, until each returns false.
	read func(from, to int64, each func(fingerprint) bool) error
	// since returns the first offset with the timestamp or a later one, or -1.
	since func(timestamp int64) (int64, error)
}

// site holds the current log ranges of some topics of a cluster.
type site struct {
	kafkaread.Cluster
	client   *kgo.Client
	logs     map[string]peek.Topic
	settings map[string]proof.Topic // nil until describe is called
}

// measure fails unless all topics exist and all their partitions respond.
func measure(ctx context.Context, client *kgo.Client, isolation offsetmap.Isolation, topics ...string) (*site, error) {
	cluster, logs, err := peek.OpenCluster(ctx, client, kafkaread.Level(isolation), topics...)
	if err != nil {
		return nil, err
	}
	for name, topic := range collect.InOrder(logs) {
		if topic.Err != nil {
			return nil, fmt.Errorf("topic %s: %w", name, topic.Err)
		}
		for _, l := range topic.Logs {
			if l.Err != nil {
				return nil, fmt.Errorf("%s: %w", l.TopicPartition, l.Err)
			}
		}
	}
	return &site{cluster, client, logs, nil}, nil
}

// describe reads the settings of the topics, which [site.log] needs.
func (s *site) describe(ctx context.Context, side string) (err error) {
	s.settings, err = proof.Describe(ctx, side, kadm.NewClient(s.client), collect.SortedKeys(s.logs)...)
	return err
}

// partition returns an empty log if the topic has no such partition.
func (s *site) partition(tp offsetmap.TopicPartition) peek.Log {
	return s.logs[tp.Topic].Log(tp.Partition)
}

func (s *site) log(ctx context.Context, tp offsetmap.TopicPartition) log {
	topic := s.settings[tp.Topic]
	l := s.partition(tp)
	l.Compacted = topic.Compacted
	return log{
		start: l.Start, watermark: l.High, end: l.End, compacted: topic.Compacted, stamped: topic.Timestamps == proof.Stamped,
		read: func(from, to int64, each func(fingerprint) bool) error {
			return s.named(l.Scan(ctx, from, to, func(r *kgo.Record) bool { return each(fingerprintOf(r)) }))
		},
		since: func(timestamp int64) (int64, error) {
			if l.Start == l.High {
				return -1, nil
			}
			at, err := kafkaread.FirstSince(ctx, s.client, tp, timestamp, -1)
			return at, s.named(err)
		},
	}
}

// named adds the location to a read error, because a topic can have the same name on both
// clusters.
func (s *site) named(err error) error {
	if err != nil {
		return fmt.Errorf("cluster %s: %w", s.ClusterID, err)
	}
	return nil
}

// readToEnd reads a partition of one of MirrorMaker 2's own topics.
func (s *site) readToEnd(ctx context.Context, tp offsetmap.TopicPartition, from int64, each func(key, value []byte) error) error {
	var refused error
	l := s.partition(tp)
	l.Compacted = true
	err := l.Scan(ctx, from, l.End, func(r *kgo.Record) bool {
		if err := each(r.Key, r.Value); err != nil {
			refused = fmt.Errorf("%s, offset %d: %w", tp, r.Offset, err)
		}
		return refused == nil
	})
	return errors.Join(err, refused)
}

// number and place convert offsets for arithmetic; none is -1.
func number(o offsetmap.NextOffset) int64 {
	n, _ := o.Value()
	return n
}

func place(n int64) offsetmap.NextOffset {
	o, _ := offsetmap.Next(n)
	return o
}
