package workspace

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file chooses the request size and the compression of the connector's producer.

const (
	// usualBatch is the default max.message.bytes, which matches the producer's default limit.
	usualBatch = 1048588
	// compressedRequest is the least request size of a producer that compresses. It checks a record's
	// size before compression, so the topics' limits say nothing about the records that it must accept.
	compressedRequest = 16 << 20
	// headroom is how many times larger than the largest sampled record a later one may be.
	headroom = 4
)

// batchLimits returns max.message.bytes of each topic.
func batchLimits(ctx context.Context, admin *kadm.Client, topics []string) (map[string]int, error) {
	limits := map[string]int{}
	described, err := admin.DescribeTopicConfigs(ctx, topics...)
	for _, topic := range described {
		if topic.Err != nil {
			return nil, fmt.Errorf("read the config of topic %s: %w", topic.Name, topic.Err)
		}
		for _, setting := range topic.Configs {
			if setting.Key == "max.message.bytes" {
				limits[topic.Name], _ = strconv.Atoi(setting.MaybeValue()) // zero counts as the default
			}
		}
	}
	return limits, err
}

// fitProducer returns the template with a producer that can write what the job writes. The limits are
// those of the target topics.
func fitProducer(t preflight.Template, topics []assess.Topic, limits map[string]int) preflight.Template {
	// fill returns the share of its topic's limit that the worst sampled record takes.
	fill := func(codec string) (most float64) {
		for _, topic := range topics {
			most = max(most, float64(topic.LargestRecord[codec])/float64(cmp.Or(limits[topic.Target], usualBatch)))
		}
		return most
	}
	codec, request := "none", 0
	for _, topic := range topics {
		codec = cmp.Or(topic.Compression, codec)
		request = max(request, limits[topic.Target], min(headroom*topic.LargestRecord["none"], 1<<30))
	}
	for _, other := range []string{"lz4", "gzip", "zstd"} {
		if now := fill(codec); now*headroom > 1 && fill(other) < 0.9*now {
			codec = other
		}
	}
	if codec != "none" {
		t.Compression, request = codec, max(request, compressedRequest)
	}
	if request > usualBatch {
		t.MaxRequestSize = max(t.MaxRequestSize, request)
	}
	return t
}
