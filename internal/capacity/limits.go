package capacity

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// Limits are what the brokers allow. A setting that could not be read is zero, and counts as Kafka's default.
type Limits struct {
	TargetBrokers int
	// SourceBatch and TargetBatch hold max.message.bytes on each cluster, by source topic.
	SourceBatch, TargetBatch map[string]int
	// TargetSocket is socket.receive.buffer.bytes of the target's brokers.
	TargetSocket int
	// AllowsIdempotence means that whoever may write to the target may also do so with idempotence.
	AllowsIdempotence bool
	// Distance is that of this process, which need not be that of the workers.
	Distance Distance
}

// A Distance holds the round trip to each cluster.
type Distance struct{ Source, Target time.Duration }

// readLimits leaves out what it may not read. The checks of a cutover and of an update report that.
func (c Clusters) readLimits(ctx context.Context, config map[string]string, topics []string) Limits {
	target := kadm.NewClient(c.Target)
	l := Limits{SourceBatch: batchLimits(ctx, kadm.NewClient(c.Source), topics), TargetBatch: map[string]int{}}
	brokers, err := target.ListBrokers(ctx)
	if err != nil || len(brokers) == 0 {
		return l
	}
	l.TargetBrokers = len(brokers)
	settings := map[string]string{}
	if described, _ := target.DescribeBrokerConfigs(ctx, brokers[0].NodeID); len(described) > 0 {
		settings = settingsOf(described[0])
	}
	l.TargetSocket, _ = strconv.Atoi(settings["socket.receive.buffer.bytes"])
	l.AllowsIdempotence = allowsIdempotence(ctx, c.Target, settings)
	l.Distance = Distance{roundTrip(ctx, c.Source), roundTrip(ctx, c.Target)}

	names := slices.Clone(topics)
	if policy, err := mm2config.PolicyOfConfig(config); err == nil {
		for i, topic := range topics {
			names[i] = policy.Target(topic)
		}
	}
	limits := batchLimits(ctx, target, names)
	ofNewTopic, _ := strconv.Atoi(settings["message.max.bytes"])
	for i, topic := range topics {
		l.TargetBatch[topic] = cmp.Or(limits[names[i]], ofNewTopic)
	}
	return l
}

func batchLimits(ctx context.Context, admin *kadm.Client, topics []string) map[string]int {
	limits := map[string]int{}
	described, _ := admin.DescribeTopicConfigs(ctx, topics...)
	for _, topic := range described {
		limits[topic.Name], _ = strconv.Atoi(settingsOf(topic)["max.message.bytes"])
	}
	return limits
}

func settingsOf(resource kadm.ResourceConfig) map[string]string {
	settings := map[string]string{}
	for _, setting := range resource.Configs {
		if !setting.Sensitive {
			settings[setting.Key] = setting.MaybeValue()
		}
	}
	return settings
}

// kafkaAuthorizers need only the Write ACL for idempotence (KIP-679). Others, such as Ranger's, may need their own grant.
var kafkaAuthorizers = []string{"", "kafka.security.authorizer.AclAuthorizer", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}

// allowsIdempotence requires Kafka 3.0 and a known authorizer, because a refusal would show only after the job has stopped.
func allowsIdempotence(ctx context.Context, target *kgo.Client, broker map[string]string) bool {
	authorizer, shown := broker["authorizer.class.name"]
	if !shown || !slices.Contains(kafkaAuthorizers, authorizer) {
		return false
	}
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName = "flinkmm2"
	request.ClientSoftwareVersion = "1"
	versions, err := request.RequestWith(ctx, target)
	isOfKafka3 := func(api kmsg.ApiVersionsResponseApiKey) bool { return api.ApiKey == kmsg.DescribeTransactions.Int16() }
	return err == nil && slices.ContainsFunc(versions.ApiKeys, isOfKafka3)
}

// roundTrip returns the shortest time of a few requests.
func roundTrip(ctx context.Context, client *kgo.Client) time.Duration {
	var times []time.Duration
	for range 3 {
		began := time.Now()
		if client.Ping(ctx) != nil {
			return 0
		}
		times = append(times, time.Since(began))
	}
	return slices.Min(times)
}
