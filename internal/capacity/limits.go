package capacity

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// Limits are what the brokers allow. A setting that could not be read is zero, and counts as Kafka's default.
type Limits struct {
	TargetBrokers int
	// SourceBatch and TargetBatch hold max.message.bytes on each cluster, by source topic.
	SourceBatch, TargetBatch map[string]int
	// TargetSocket is socket.receive.buffer.bytes of the target's brokers.
	TargetSocket int
	// TargetRequest is the largest request that the target takes, if that is less than Kafka's.
	TargetRequest int
	// StarvesPartitions means that the other partitions wait for as long as one fills every fetch (KAFKA-12330).
	StarvesPartitions bool
	// RefusesOverrides means that only the workers' own config can tune the producer. The caller sets it.
	RefusesOverrides bool
	// IsTransactional means that the workers have exactly-once support, which applies to all their connectors. The caller sets it.
	IsTransactional bool
	// AllowsIdempotence means that whoever may write to the target may also do so with idempotence.
	AllowsIdempotence bool
	// Distance is that of this process, which need not be that of the workers.
	Distance Distance
}

// eventHubsRequest leaves room for the headers. Azure Event Hubs closes a connection on a request above 1,046,528 bytes.
const eventHubsRequest = 1_000_000

// A Distance holds the round trip to each cluster.
type Distance struct{ Source, Target time.Duration }

// readLimits leaves out what it may not read. The checks of a cutover and of an update report that.
func (c Clusters) readLimits(ctx context.Context, config map[string]string, topics []string) Limits {
	source, target := kadm.NewClient(c.Source), kadm.NewClient(c.Target)
	l := Limits{SourceBatch: batchLimits(ctx, source, topics), TargetBatch: map[string]int{}}
	l.StarvesPartitions = kafkaread.SupportOf(ctx, source).IsBeforeKafka3()
	brokers, err := target.ListBrokers(ctx)
	if err != nil || len(brokers) == 0 {
		return l
	}
	l.TargetBrokers = len(brokers)
	if strings.HasSuffix(brokers[0].Host, ".servicebus.windows.net") {
		l.TargetRequest = eventHubsRequest
	}
	settings := map[string]string{}
	if described, _ := target.DescribeBrokerConfigs(ctx, brokers[0].NodeID); len(described) > 0 {
		settings = settingsOf(described[0])
	}
	l.TargetSocket, _ = strconv.Atoi(settings["socket.receive.buffer.bytes"])
	l.AllowsIdempotence = allowsIdempotence(kafkaread.SupportOf(ctx, target), settings)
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
func allowsIdempotence(target kafkaread.Support, broker map[string]string) bool {
	authorizer, shown := broker["authorizer.class.name"]
	return shown && slices.Contains(kafkaAuthorizers, authorizer) && target.IsKnown && !target.IsBeforeKafka3()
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
