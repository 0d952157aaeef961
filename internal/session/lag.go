package session

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// MirrorMaker 2 keeps timestamps, so a source record is not copied yet if its timestamp is above the
// largest one of its target partition. ListOffsets finds both timestamps without reading a record.

const (
	// inFlight is the lag up to which the timestamps alone are trusted.
	inFlight = 5 * time.Second
	// clockSkew is how far a timestamp may be ahead of the local clock.
	clockSkew = time.Minute
)

type clusters struct{ source, target *kafkaAnswer }

// A runningCopy is a migration whose connector should be copying.
type runningCopy struct {
	clusters
	workers   *connectrest.Client
	connector string
	copySettings
	status *migration.Status
}

// copySettings are the parts of a connector's config that its lag depends on.
type copySettings struct {
	alias       string
	isolation   offsetmap.Isolation
	exactlyOnce bool
}

// settingsOf prefers the listed config, because the files of a connector that Strimzi owns have only a part of it.
func settingsOf(s *Session, listed connectrest.ListedConnector) copySettings {
	config := listed.Info.Config
	if config == nil {
		config = s.Config
	}
	level, _ := preflight.ConsumerValue(config, mm2config.KeyIsolation) // the default applies if it is not known
	exactlyOnce, _ := mm2config.Settings{Config: config}.ExactlyOnce()
	return copySettings{config[mm2config.KeySourceAlias], offsetmap.Isolation(level), exactlyOnce}
}

// MeasureLag sets the lag in each status that the round has returned, as far as it can within seconds.
func (r *Round) MeasureLag(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, FirstAnswer)
	defer cancel()
	now := time.Now()
	parallel.Each(len(r.copies), RoundWidth, func(i int) {
		c := r.copies[i]
		newer, _ := once(r, c.clusters, func() (kafkaread.Offsets, error) { return c.firstNewer(ctx, r.copies, now) })
		c.status.LagSeconds = c.lag(ctx, newer, now)
	})
}

// firstNewer returns the first offset of each source partition that is newer than its target, for the
// copies between these clusters. That offset may be too low, and may hold a transaction marker.
func (pair clusters) firstNewer(ctx context.Context, all []runningCopy, now time.Time) (kafkaread.Offsets, error) {
	copies := collect.Without(all, func(c runningCopy) bool { return c.clusters != pair })
	var targets []string
	for _, c := range copies {
		if !c.exactlyOnce { // transaction markers make a late copy look new
			targets = slices.AppendSeq(targets, maps.Values(c.status.Topics))
		}
	}
	targets = slices.DeleteFunc(targets, func(name string) bool { return pair.target.Topics[name].Name == "" })
	settings, _, _ := proof.DescribeOrAssume(ctx, pair.target.client, targets...) // a topic that is not described counts as the usual one
	targets = slices.DeleteFunc(targets, func(name string) bool { return settings[name].Timestamps == proof.Stamped })
	admin := pair.target.admin
	largest, _ := kafkaread.List(ctx, admin, "largest timestamp", admin.ListMaxTimestampOffsets, targets...) // the others count as empty
	moments := map[offsetmap.TopicPartition]int64{}
	for _, c := range copies {
		for _, tp := range c.partitions() {
			moment := largest[offsetmap.TopicPartition{Topic: c.status.Topics[tp.Topic], Partition: tp.Partition}].Timestamp + 1
			if time.UnixMilli(moment).Sub(now) > clockSkew { // it would hide a stall
				moment = 0
			}
			if other, twoTargets := moments[tp]; !twoTargets || moment < other {
				moments[tp] = moment
			}
		}
	}
	return kafkaread.SinceEach(ctx, pair.source.client, moments)
}

// partitions returns the source partitions. It has partition 0 of a topic that the source does not list, whose lag is then unknown.
func (c runningCopy) partitions() (all []offsetmap.TopicPartition) {
	for topic := range c.status.Topics {
		for p := range int32(max(1, len(c.source.Topics[topic].Partitions))) {
			all = append(all, offsetmap.TopicPartition{Topic: topic, Partition: p})
		}
	}
	return all
}

// lag returns the highest lag of the copy's partitions, or nil if any is unknown. It fetches only from a partition that
// seems to be behind, and only what follows Connect's stored offset, to tell a waiting record from a marker or an aborted one.
func (c runningCopy) lag(ctx context.Context, newer kafkaread.Offsets, now time.Time) *float64 {
	var logs map[string]peek.Topic
	read := sync.OnceValues(func() (history.Offsets, error) {
		offsets, err := storedOffsets(ctx, c.workers, c.connector, c.alias) // first, so that no stored offset is beyond the end
		logs = peek.Open(ctx, c.source.client, kafkaread.Level(c.isolation), collect.SortedKeys(c.status.Topics)...)
		return offsets, err
	})
	partitions := c.partitions()
	lags := make([]float64, len(partitions)+1) // the highest is at least 0
	peek.Each(len(partitions), func(i int) {
		tp := partitions[i]
		first, listed := newer[tp]
		from, found := first.Offset.Value()
		switch age := now.Sub(time.UnixMilli(first.Timestamp)); {
		case listed && !found:
		case age.Abs() < inFlight:
			lags[i] = age.Seconds()
		default:
			offsets, err := read()
			stored, _ := offsets[tp].Next().Value()
			if lags[i] = math.NaN(); err == nil && listed {
				lags[i] = waited(ctx, logs[tp.Topic].Log(tp.Partition), max(from, stored), now)
			}
		}
	})
	if highest := slices.Max(lags); !math.IsNaN(highest) { // any NaN is the maximum
		return &highest
	}
	return nil
}

// waited returns the age in seconds of the first record from an offset on. It is 0 if there is none, and NaN if it is unknown.
func waited(ctx context.Context, source peek.Log, next int64, now time.Time) float64 {
	switch first, err := source.First(ctx, next); {
	case err != nil, next > source.High: // the topic was truncated or recreated
		return math.NaN()
	case first == nil:
		return 0
	case first.Timestamp.UnixMilli() <= 0, first.Timestamp.Sub(now) > clockSkew:
		return math.NaN()
	default:
		return now.Sub(first.Timestamp).Seconds()
	}
}

// StoredOffsets returns the offsets that Connect stores for the connector's source.
func (s *Session) StoredOffsets(ctx context.Context) (history.Offsets, error) {
	alias, err := s.SourceAlias(ctx)
	if err != nil {
		return nil, err
	}
	return storedOffsets(ctx, s.Workers, s.Connector.Name, alias)
}

// SourceAlias returns the alias under which the connector stores its offsets.
func (s *Session) SourceAlias(ctx context.Context) (string, error) {
	if alias := s.Config[mm2config.KeySourceAlias]; alias != "" {
		return alias, nil
	}
	config, err := s.Workers.Config(ctx, s.Connector.Name) // a resource holds the config
	return config[mm2config.KeySourceAlias], err
}

func storedOffsets(ctx context.Context, workers *connectrest.Client, connector, alias string) (history.Offsets, error) {
	all, err := workers.Offsets(ctx, connector)
	if err != nil {
		return nil, err
	}
	view, err := connectrest.MirrorSourceOffsets(alias, all)
	return view.Stored, err
}
