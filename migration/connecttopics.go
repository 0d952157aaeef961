package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// ConnectTopicSizes configures [CreateConnectTopics]. The config topic always has one partition.
type ConnectTopicSizes struct {
	// ReplicationFactor is by default 3, or the number of brokers if there are fewer.
	ReplicationFactor int16
	// OffsetPartitions and StatusPartitions must be above zero. Connect's defaults are 25 and 5.
	OffsetPartitions, StatusPartitions int32
}

// usualReplicas is Connect's default replication factor for its internal topics.
const usualReplicas = 3

// CreateConnectTopics creates those of the workers' internal topics that are missing, as compacted
// topics. It never changes an existing topic, and creates nothing while one has a blocking
// finding. It returns the state of all three topics afterwards, and the names of the new ones.
//
// It fails if a size is invalid, or if the brokers refuse a request. It waits up to 20 seconds for
// the brokers to report the new topics, and then returns what they report.
func CreateConnectTopics(
	ctx context.Context, admin *kadm.Client, names preflight.ConnectTopics, sizes ConnectTopicSizes,
) (state preflight.ConnectTopicsLook, created []string, err error) {
	if admin == nil || sizes.ReplicationFactor < 0 || sizes.OffsetPartitions < 1 || sizes.StatusPartitions < 1 {
		return state, nil, errors.New("creating the workers' internal topics needs a client, and sizes above 0")
	}
	state, err = names.Look(ctx, admin)
	if err != nil {
		return state, nil, fmt.Errorf("read the workers' internal topics: %w", err)
	}
	if len(state.Missing()) == 0 || offsetmap.Blocked(state.Findings) != nil {
		return state, nil, nil // the state has the blocking findings
	}
	if sizes.ReplicationFactor == 0 {
		brokers, err := admin.ListBrokers(ctx)
		if err != nil {
			return state, nil, fmt.Errorf("count the brokers: %w", err)
		}
		sizes.ReplicationFactor = int16(min(len(brokers), usualReplicas))
	}
	partitions := map[string]int32{names.Config: 1, names.Offset: sizes.OffsetPartitions, names.Status: sizes.StatusPartitions}
	for _, t := range state.Missing() {
		settings := map[string]*string{"cleanup.policy": new("compact")}
		if t.Name == names.Offset {
			settings["segment.ms"] = new(mm2config.OffsetsSegmentMs)
		}
		_, err := admin.CreateTopic(ctx, partitions[t.Name], sizes.ReplicationFactor, settings, t.Name)
		// If another process has just created the topic, it is checked below like any existing one.
		if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
			return state, created, fmt.Errorf("create topic %s (%s) with %s: %w", t.Name, t.Key, english.Count(sizes.ReplicationFactor, "replica"), err)
		}
		created = append(created, t.Name)
	}
	_ = ctxtime.Retry(ctx, time.Second/4, 20*time.Second, func() error { // until the brokers report the topics with leaders
		state, err = names.Look(ctx, admin)
		if len(state.Missing()) > 0 {
			return kerr.UnknownTopicOrPartition
		}
		return cmp.Or(err, offsetmap.Blocked(state.Findings))
	})
	return state, created, prefixed("the topics were created, but could not be read back", cmp.Or(err, ctx.Err()))
}
