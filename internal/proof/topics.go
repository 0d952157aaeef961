package proof

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Describe returns the settings of the topics of a side, "source" or "target". It fails if a topic
// cannot be described. Without the settings, records removed by compaction would count as missing,
// and LogAppendTime timestamps as alterations.
func Describe(ctx context.Context, side string, admin Admin, names ...string) (map[string]Topic, error) {
	if len(names) == 0 {
		return nil, nil
	}
	described, err := admin.DescribeTopicConfigs(ctx, names...)
	if err != nil {
		// kadm drops the rest of a response at its first authorization failure, so a topic that
		// is absent from described is not known to be missing.
		return nil, describeError(side, names, err)
	}
	topics := map[string]Topic{}
	var errs []error
	for _, name := range names {
		if topics[name], err = topicOf(name, described); err != nil {
			errs = append(errs, fmt.Errorf("%s topic %s: %w", side, name, err))
		}
	}
	return topics, errors.Join(errs...)
}

// describeError explains a DescribeConfigs request that failed as a whole.
func describeError(side string, names []string, err error) error {
	list := english.List(names, 10)
	if !errors.Is(err, kerr.TopicAuthorizationFailed) {
		return fmt.Errorf("describe the configs of the %s topics %s: %w", side, list, err)
	}
	return fmt.Errorf("this client needs the DescribeConfigs ACL on each of the %s topics %s; "+
		"grant it with `kafka-acls.sh --bootstrap-server <BROKERS> --add --allow-principal <PRINCIPAL> --operation DescribeConfigs --topic <TOPIC>`: %w", side, list, err)
}

func topicOf(name string, described kadm.ResourceConfigs) (Topic, error) {
	r, err := described.On(name, nil)
	if err := errors.Join(err, r.Err); err != nil {
		return Topic{}, fmt.Errorf("describe configs: %w", err)
	}
	values := map[string]string{}
	for _, c := range r.Configs {
		if c.Value != nil {
			values[c.Key] = *c.Value
		}
	}
	policy, told := values["cleanup.policy"]
	if !told {
		return Topic{}, errors.New("the brokers did not report cleanup.policy")
	}
	stamp, told := values["message.timestamp.type"]
	if !told {
		return Topic{}, errors.New("the brokers did not report message.timestamp.type")
	}
	// A limit of 0 becomes the smallest one that is not zero, and -1 becomes zero.
	limit := func(key string, unit int64) int64 {
		n, err := strconv.ParseInt(values[key], 10, 64)
		if err != nil || n < 0 {
			return 0
		}
		return max(min(n, math.MaxInt64/unit)*unit, 1)
	}
	const ms = int64(time.Millisecond)
	t := Topic{
		Compacted: strings.Contains(policy, "compact"), Deletes: strings.Contains(policy, "delete"),
		MaxMessageBytes: limit("max.message.bytes", 1),
	}
	if t.Compacted {
		t.KeepsTombstones = time.Duration(limit("delete.retention.ms", ms))
	}
	if t.Deletes {
		t.Retention = time.Duration(limit("retention.ms", ms))
		t.RetentionBytes = limit("retention.bytes", 1)
	}
	switch stamp {
	case "CreateTime":
	case "LogAppendTime":
		t.Timestamps = Stamped
	default:
		return Topic{}, fmt.Errorf("message.timestamp.type is %q, neither CreateTime nor LogAppendTime", stamp)
	}
	return t, nil
}

// settingNames lists what topicOf reads.
var settingNames = []string{"cleanup.policy", "message.timestamp.type", "max.message.bytes", "delete.retention.ms", "retention.ms", "retention.bytes"}

// DescribeOrAssume is like [Describe], but a topic whose settings the brokers do not report gets the zero
// [Topic], and the second result says why. A topic that does not exist is an error.
func DescribeOrAssume(ctx context.Context, client kmsg.Requestor, names ...string) (topics map[string]Topic, unknown map[string]error, _ error) {
	topics = map[string]Topic{}
	unknown = map[string]error{}
	for attempt := 0; attempt < 2 && len(names) > 0; attempt++ {
		described, failed := requestSettings(ctx, client, names)
		var again []string
		for _, name := range names {
			t, err := topicOf(name, described)
			switch {
			case failed != nil:
				err = failed
			case errors.Is(err, kerr.UnknownTopicOrPartition):
				return nil, nil, fmt.Errorf("topic %s: %w", name, err)
			case kafkaread.Transient(err):
				again = append(again, name)
			}
			topics[name] = t
			unknown[name] = err
		}
		names = again
	}
	return topics, unknown, ctx.Err()
}

// requestSettings does not use kadm, which drops the rest of a response at the first authorization failure.
// kadm also asks for every setting and its synonyms, which takes a broker more than twice as long.
func requestSettings(ctx context.Context, client kmsg.Requestor, names []string) (described kadm.ResourceConfigs, _ error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range names {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: settingNames,
		})
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	for _, r := range response.Resources {
		topic := kadm.ResourceConfig{Name: r.ResourceName, Err: kerr.ErrorForCode(r.ErrorCode)}
		for _, c := range r.Configs {
			topic.Configs = append(topic.Configs, kadm.Config{Key: c.Name, Value: c.Value})
		}
		described = append(described, topic)
	}
	return described, nil
}
