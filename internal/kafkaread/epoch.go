package kafkaread

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var errTruncated = errors.New("the log was truncated")

// confirm asks a new leader whether it has all that was read from the previous one (KIP-320). It
// returns why a position is not confirmed. As in Java's consumer, a broker that cannot be asked
// confirms every position.
func (f *Fetcher) confirm(ctx context.Context, broker int32, calls []call, moved map[*Cursor]position) map[*Cursor]error {
	if len(moved) == 0 {
		return nil
	}
	req, at := kmsg.NewPtrOffsetForLeaderEpochRequest(), map[string]int{}
	req.ReplicaID = -1
	for _, c := range calls {
		read, asked := moved[c.Cursor]
		if !asked {
			continue
		}
		t := topicIn(&req.Topics, at, c.tp.Topic, kmsg.OffsetForLeaderEpochRequestTopic{Topic: c.tp.Topic})
		t.Partitions = append(t.Partitions, kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: c.tp.Partition, CurrentLeaderEpoch: c.route.epoch, LeaderEpoch: read.epoch})
	}
	offered, err := f.offersEpochs(ctx, broker)
	if err == nil && !offered {
		return nil
	}
	ends := map[offsetmap.TopicPartition]kmsg.OffsetForLeaderEpochResponseTopicPartition{}
	if err == nil {
		var resp *kmsg.OffsetForLeaderEpochResponse
		if resp, err = req.RequestWith(ctx, f.Client.Broker(int(broker))); err == nil {
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					ends[offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p
				}
			}
		}
	}
	failed := map[*Cursor]error{}
	for c, read := range moved {
		switch end, answered := ends[c.tp]; {
		case err != nil:
			failed[c] = fmt.Errorf("broker %d: check the leader epoch: %w", broker, err)
		case !answered:
			failed[c] = fmt.Errorf("broker %d did not answer for the partition's leader epoch", broker)
		case end.ErrorCode == kerr.UnsupportedVersion.Code:
		case end.ErrorCode != 0:
			failed[c] = kerr.ErrorForCode(end.ErrorCode)
		case end.EndOffset >= 0 && end.EndOffset < read.epochEnd:
			failed[c] = fmt.Errorf("%w from %d to %d while it was read", errTruncated, read.epochEnd, end.EndOffset)
		}
	}
	return failed
}

// LeaderEpoch returns the leader epoch in which a partition is read. It returns nil if the leader
// was not looked up, or if the brokers report no epoch.
func (f *Fetcher) LeaderEpoch(tp offsetmap.TopicPartition) *int32 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if r, known := f.routes[tp]; known && r.epoch >= 0 {
		return &r.epoch
	}
	return nil
}

// EpochEnd returns the offset at which an earlier leader epoch ends in the present leader's log. What was read in that
// epoch from this offset on has been truncated. It returns -1 if the brokers cannot tell. The leader must have been looked up.
func (f *Fetcher) EpochEnd(ctx context.Context, tp offsetmap.TopicPartition, epoch int32) (int64, error) {
	f.mu.Lock()
	broker := f.routes[tp].broker
	f.mu.Unlock()
	if offered, err := f.offersEpochs(ctx, broker); err != nil || !offered {
		return -1, err
	}
	var req kadm.OffsetForLeaderEpochRequest
	req.Add(tp.Topic, tp.Partition, epoch)
	ends, err := kadm.NewClient(f.Client).OffsetForLeaderEpoch(ctx, req)
	end, answered := ends[tp.Topic][tp.Partition]
	if err != nil || !answered || errors.Is(end.Err, kerr.UnsupportedVersion) {
		return -1, err
	}
	return end.EndOffset, end.Err
}

// offersEpochs reports whether a broker answers a consumer's OffsetForLeaderEpoch request. Versions
// before 3 require the permissions of a broker.
func (f *Fetcher) offersEpochs(ctx context.Context, broker int32) (bool, error) {
	const key, forConsumers = int16(kmsg.OffsetForLeaderEpoch), 3
	if limits, _ := f.Client.OptValue(kgo.MaxVersions).(*kversion.Versions); limits != nil {
		if most, _ := limits.LookupMaxKeyVersion(key); most < forConsumers {
			return false, nil
		}
	}
	req, software := kmsg.NewPtrApiVersionsRequest(), f.Client.OptValues(kgo.SoftwareNameAndVersion)
	req.ClientSoftwareName, _ = software[0].(string)
	req.ClientSoftwareVersion, _ = software[1].(string)
	resp, err := req.RequestWith(ctx, f.Client.Broker(int(broker)))
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(resp.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == key && k.MaxVersion >= forConsumers }), nil
}
