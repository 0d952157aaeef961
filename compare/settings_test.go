package compare_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/compare"
)

func (c *cluster) denySettings() *cluster {
	c.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeConfigs}, Err: kerr.TopicAuthorizationFailed, Count: -1})
	return c
}

func TestBrokersWithoutDescribeConfigsAreCompared(t *testing.T) {
	bubble(t, func(t *testing.T) {
		versions := kversion.Stable()
		versions.SetMaxKeyVersion(int16(kmsg.DescribeConfigs), -1)
		source, target := start(t, 1).write(orders(0, 10)).denySettings(), startBroker(t, new(kfake.VirtualNetwork), kfake.MaxVersions(versions)).create(1).write(orders(0, 10))
		want := []string{
			"the source's settings are unknown: assumed cleanup.policy=delete",
			"the target's settings are unknown: assumed cleanup.policy=delete and CreateTime",
		}
		if got := run(t, options(source, target), compare.Proven).Limits(); !slices.Equal(got, want) {
			t.Errorf("got the limits %q, want %q", got, want)
		}
	})
}

func TestADifferenceThatUnknownSettingsCouldExplainIsNotProven(t *testing.T) {
	t.Parallel()
	compacted := func(t *testing.T) *cluster {
		c := start(t, 1, "cleanup.policy=compact").write(orders(0, 5))
		c.write(changed(orders(5, 6), func(_ int, r *kgo.Record) { r.Key = []byte("key 2") })).write(orders(6, 7))
		return c
	}
	inBubble(t, "compaction", func(t *testing.T) {
		source, target := compacted(t), compacted(t)
		target.broker.Compact()
		r := run(t, options(source.denySettings(), target.denySettings()), compare.NotProven)
		if err := r.Err(); !strings.Contains(err.Error(), "1 missing, but compaction could explain that") || !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("got %v, want it to name compaction and the missing ACL", err)
		}
		o := options(source, target)
		o.LatestValues = true
		run(t, o, compare.Proven)
	})
	inBubble(t, "LogAppendTime", func(t *testing.T) {
		restamped := changed(orders(0, 10), func(i int, r *kgo.Record) { r.Timestamp = at(50_000 + i) })
		o := options(start(t, 1).write(orders(0, 10)), start(t, 1).write(restamped).denySettings())
		if reason := run(t, o, compare.NotProven).Partitions[0].Reason; !strings.Contains(reason, "LogAppendTime") {
			t.Errorf("got the reason %q, want it to name LogAppendTime", reason)
		}
		o.Ignore = compare.IgnoreTimestamp
		run(t, o, compare.Proven)
	})
	inBubble(t, "a loss in logs without gaps fails", func(t *testing.T) {
		run(t, options(start(t, 1).write(orders(0, 10)).denySettings(), start(t, 1).write(orders(0, 4), orders(5, 10)).denySettings()), compare.Failed)
	})
}

func TestOneDeniedTopicDoesNotHideTheSettingsOfOthers(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).withTopics("audit").write(orders(0, 10)), start(t, 1).withTopics("audit").write(orders(0, 10))
		source.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeConfigs}, Resource: "audit", Err: kerr.TopicAuthorizationFailed, Count: -1})
		o := options(source, target)
		o.Topics["audit"] = "audit"
		want := []string{"the source's settings are unknown: assumed cleanup.policy=delete (audit)"}
		if got := run(t, o, compare.Proven).Limits(); !slices.Equal(got, want) {
			t.Errorf("got the limits %q, want %q", got, want)
		}
	})
}

func TestTheSurveyOutlastsPassingErrors(t *testing.T) {
	t.Parallel()
	metadata, listOffsets := []kmsg.Key{kmsg.Metadata}, []kmsg.Key{kmsg.ListOffsets}
	for name, fault := range map[string]kfake.Fault{
		"Metadata has an unknown error":    {Keys: metadata, Topic: "orders", Err: kerr.UnknownServerError},
		"the topic has no leaders yet":     {Keys: metadata, Topic: "orders", Err: kerr.LeaderNotAvailable},
		"a partition has no leader":        {Keys: metadata, Topic: "orders", Partitions: []int32{0}, Err: kerr.LeaderNotAvailable},
		"ListOffsets has an unknown error": {Keys: listOffsets, Err: kerr.UnknownServerError},
		"a disk has failed":                {Keys: listOffsets, Err: kerr.KafkaStorageError},
		"the leader lacks the partition":   {Keys: listOffsets, Err: kerr.UnknownTopicOrPartition},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
				until := time.Now().Add(40 * time.Second)
				fault.Count, fault.When = -1, func(kmsg.Request) bool { return time.Now().Before(until) }
				source.broker.Fault(fault)
				wantLimits(t, run(t, options(source, target), compare.Proven))
				if time.Now().Before(until) {
					t.Error("the comparison did not meet the error")
				}
			})
		})
	}
	synctest.Test(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
		source.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeConfigs}, Err: kerr.UnknownServerError})
		wantLimits(t, run(t, options(source, target), compare.Proven))
	})
}
