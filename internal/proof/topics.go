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

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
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

// DescribeOrAssume is like [Describe], but a topic whose settings the brokers do
// not report gets the zero [Topic], and the second result says why. A topic that does not exist is
// an error.
func DescribeOrAssume(ctx context.Context, admin Admin, names ...string) (topics map[string]Topic, unknown map[string]error, err error) {
	topics = map[string]Topic{}
	unknown = map[string]error{}
	if len(names) == 0 {
		return topics, unknown, nil
	}
	described, failed := admin.DescribeTopicConfigs(ctx, names...)
	// kadm drops the rest of a response at its first authorization failure.
	_, cut := errors.AsType[*kadm.AuthError](failed)
	found, errs := make([]Topic, len(names)), make([]error, len(names))
	parallel.Each(len(names), describeConcurrency, func(i int) {
		if errs[i] = failed; failed == nil {
			found[i], errs[i] = topicOf(names[i], described)
		}
		mayClear := failed == nil && kafkaread.Transient(errs[i]) && !errors.Is(errs[i], kerr.UnknownTopicOrPartition)
		if !cut && !mayClear {
			return
		}
		var alone kadm.ResourceConfigs
		if alone, errs[i] = admin.DescribeTopicConfigs(ctx, names[i]); errs[i] == nil {
			found[i], errs[i] = topicOf(names[i], alone)
		}
	})
	for i, name := range names {
		if errors.Is(errs[i], kerr.UnknownTopicOrPartition) {
			return nil, nil, fmt.Errorf("topic %s: %w", name, errs[i])
		}
		if topics[name] = found[i]; errs[i] != nil {
			unknown[name] = errs[i]
		}
	}
	return topics, unknown, ctx.Err()
}

// describeConcurrency bounds the requests for the settings of single topics.
const describeConcurrency = 16
