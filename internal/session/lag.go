package session

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

type clusters struct{ source, target *kgo.Client }

// A runningCopy is a migration whose connector should be copying.
type runningCopy struct {
	clusters
	workers *connectrest.Client
	plan    *offsetmap.Plan
	status  *migration.Status
}

// MeasureLag sets the lag in each status that the round has returned, as far as it can within seconds.
func (r *Round) MeasureLag(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, FirstAnswer)
	defer cancel()
	now := time.Now()
	parallel.Each(len(r.copies), RoundWidth, func(i int) {
		c := r.copies[i]
		// The source is opened last, so that it has every record that was seen on the target.
		logs, _ := once(r, func() (both openLogs, _ error) {
			var sources, targets []string
			for _, other := range r.copies {
				for source, target := range other.status.Topics {
					if other.clusters == c.clusters {
						sources = append(sources, source)
						targets = append(targets, target)
					}
				}
			}
			both.target = peek.Open(ctx, c.target, kgo.ReadCommitted(), targets...)
			both.source = peek.Open(ctx, c.source, kgo.ReadCommitted(), sources...)
			return both, nil
		}, c.clusters)
		c.status.LagSeconds = c.lag(ctx, logs, now)
	})
}

// openLogs holds the topics of two clusters by name.
type openLogs struct{ source, target map[string]peek.Topic }

// lag returns the highest lag of the copy's partitions, or nil if any is unknown.
func (c runningCopy) lag(ctx context.Context, logs openLogs, now time.Time) *float64 {
	defer c.workers.CloseIdleConnections()
	body := c.plan.Body
	cutover := map[offsetmap.TopicPartition]int64{}
	for _, row := range body.Rows {
		cutover[row.TopicPartition], _ = row.Next.Value()
	}
	stored := sync.OnceValues(func() (connectrest.MirrorOffsets, error) {
		all, err := c.workers.Offsets(ctx, body.Connector.Name)
		if err != nil {
			return connectrest.MirrorOffsets{}, err
		}
		return connectrest.MirrorSourceOffsets(body.Connector.SourceAlias, all)
	})
	var partitions []peek.Log
	for topic := range c.status.Topics {
		if logs.source[topic].Err != nil {
			return nil
		}
		partitions = append(partitions, logs.source[topic].Logs...)
	}
	lags := make([]float64, len(partitions)+1)
	peek.Each(len(partitions), func(i int) {
		source := partitions[i]
		if kafkaread.Level(body.Isolation) != kgo.ReadCommitted() {
			source = source.Uncommitted()
		}
		target := logs.target[c.status.Topics[source.Topic]].Log(source.Partition)
		next, exact := position(ctx, source, target, cutover[source.TopicPartition])
		var err error
		if !exact {
			var offsets connectrest.MirrorOffsets
			offsets, err = stored()
			next, _ = offsets.Stored[source.TopicPartition].Next().Value()
		}
		if lags[i] = math.NaN(); err == nil {
			lags[i] = waited(ctx, source, next, now)
		}
	})
	if highest := slices.Max(lags); !math.IsNaN(highest) { // any NaN is the maximum
		return &highest
	}
	return nil
}

// position returns the source offset after the original of the target's last record, and whether it has found it.
// The caller then does without Connect's stored offsets, which are up to one offset.flush.interval.ms old.
func position(ctx context.Context, source, target peek.Log, cutover int64) (next int64, found bool) {
	newest, _ := target.Newest(ctx, 1)
	if len(newest) == 0 || peek.Stamped(newest[0]) { // without the original's timestamp, the search would read the whole log
		return cutover, cutover >= source.End
	}
	next, doubt := source.After(ctx, newest[0], cutover)
	return next, doubt == nil
}

// waited returns the age in seconds of the first record from an offset on. It is 0 if there is none, and NaN if it is unknown.
func waited(ctx context.Context, source peek.Log, next int64, now time.Time) float64 {
	const clockSkew = time.Minute
	switch first, err := source.First(ctx, next); {
	case err != nil, next > source.High: // the topic was truncated or recreated
		return math.NaN()
	case first == nil:
		return 0
	case first.Timestamp.UnixMilli() <= 0, first.Timestamp.Sub(now) > clockSkew:
		return math.NaN()
	default:
		return max(0, now.Sub(first.Timestamp).Seconds())
	}
}
