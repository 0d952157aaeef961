package probe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// DeniedError says that this client lacks the DescribeConfigs ACL on topics.
type DeniedError struct {
	Topics []string
	err    error
}

func (e *DeniedError) Error() string { return "DescribeConfigs is denied: " + e.err.Error() }

func (e *DeniedError) Unwrap() error { return e.err }

// deniedTopics finds the denied topics among some that were denied as a group. It asks for
// each topic separately, because kadm's authorization error does not name one.
func deniedTopics(ctx context.Context, admin Admin, topics []string) []string {
	return slices.DeleteFunc(collect.SortedUnique(topics), func(topic string) bool {
		_, err := admin.DescribeTopicConfigs(ctx, topic)
		return err == nil
	})
}

// BrokerSettings reads the settings of each broker from that broker. It also returns the keys that are
// set but whose values are hidden.
func BrokerSettings[S ~map[string]string](ctx context.Context, admin Admin, ids []int32) (all map[int32]S, untold map[string]bool, err error) {
	if len(ids) == 0 { // a request without ids would return the cluster-wide defaults
		return nil, nil, errors.New("the cluster lists no brokers")
	}
	described, err := admin.DescribeBrokerConfigs(ctx, ids...)
	if err != nil {
		return nil, nil, fmt.Errorf("the broker settings could not be read: %w", err)
	}
	all, untold = make(map[int32]S, len(described)), map[string]bool{}
	for _, d := range described {
		id, err := strconv.ParseInt(d.Name, 10, 32)
		switch {
		case d.Err != nil:
			return nil, nil, fmt.Errorf("settings of broker %s: %w", d.Name, d.Err)
		case err != nil:
			return nil, nil, fmt.Errorf("the response has settings for broker %q, which is not a node id", d.Name)
		}
		all[int32(id)] = settingsOf(d)
		for _, c := range d.Configs {
			if c.Sensitive && c.Source != kmsg.ConfigSourceDefaultConfig {
				untold[c.Key] = true
			}
		}
	}
	for _, id := range ids {
		if all[id] == nil {
			return nil, nil, fmt.Errorf("broker %d did not report its settings", id)
		}
	}
	return all, untold, nil
}

func settingsOf(d kadm.ResourceConfig) map[string]string {
	s := map[string]string{}
	for _, c := range d.Configs {
		if c.Value != nil && !c.Sensitive {
			s[c.Key] = *c.Value
		}
	}
	return s
}

// TopicSettings reads the settings of existing topics, in one request. A denial is a [*DeniedError].
func TopicSettings[S ~map[string]string](ctx context.Context, admin Admin, topics []string) (map[string]S, error) {
	all := map[string]S{}
	if len(topics) == 0 {
		return all, nil
	}
	described, err := admin.DescribeTopicConfigs(ctx, topics...)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		err = &DeniedError{Topics: deniedTopics(ctx, admin, topics), err: err}
	}
	if err != nil {
		return nil, err
	}
	for _, d := range described {
		if d.Err != nil {
			return nil, fmt.Errorf("settings of topic %s: %w", d.Name, d.Err)
		}
		all[d.Name] = settingsOf(d)
	}
	return all, nil
}

// LogSizes reads the size in bytes of the largest replica of each partition. The set must not be empty.
func LogSizes(ctx context.Context, admin Admin, asked kadm.TopicsSet) (map[offsetmap.TopicPartition]int64, error) {
	all, err := admin.DescribeAllLogDirs(ctx, asked)
	sizes := map[offsetmap.TopicPartition]int64{}
	all.Each(func(dir kadm.DescribedLogDir) {
		if dir.Err != nil {
			err = errors.Join(err, fmt.Errorf("a log directory of broker %d: %w", dir.Broker, dir.Err))
		}
		dir.Topics.Each(func(p kadm.DescribedLogDirPartition) {
			if tp := (offsetmap.TopicPartition{Topic: p.Topic, Partition: p.Partition}); !p.IsFuture {
				sizes[tp] = max(sizes[tp], p.Size)
			}
		})
	})
	return sizes, err
}
