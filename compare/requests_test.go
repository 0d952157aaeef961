package compare_test

import (
	"errors"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/compare"
)

// countRequests returns a function that counts the requests since then, except those for records
// and for offsets by timestamp.
func (c *cluster) countRequests() func() map[string]int {
	var mu sync.Mutex
	counts := map[string]int{}
	c.broker.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.broker.KeepControl()
		mu.Lock()
		defer mu.Unlock()
		list, lists := req.(*kmsg.ListOffsetsRequest)
		if req.Key() != int16(kmsg.Fetch) && (!lists || list.Topics[0].Partitions[0].Timestamp < 0) {
			counts[kmsg.NameForKey(req.Key())]++
		}
		return nil, nil, false
	})
	return func() map[string]int {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(counts)
	}
}

// Over a distant link, each request and each connection costs round trips.
func TestRunAsksEachClusterOnlyOnce(t *testing.T) {
	t.Parallel()
	for _, ignore := range []compare.Ignore{0, compare.IgnorePartition} {
		synctest.Test(t, func(t *testing.T) {
			source, target := start(t, 12).write(spread(orders(0, 120), 12)), start(t, 12).write(spread(orders(0, 120), 12))
			synctest.Wait()
			counters := map[string]func() map[string]int{"source": source.countRequests(), "target": target.countRequests()}
			o, began := options(source, target), time.Now()
			o.Ignore = ignore
			_, err := o.Select(t.Context(), compare.Selection{})
			check(t, err)
			run(t, o, compare.Proven)
			if waited := time.Since(began); waited >= time.Second {
				t.Errorf("ignoring %q: the comparison of a complete copy slept for %s", ignore, waited)
			}
			// Each of the two clients connects to the seed and to the leader.
			want := map[string]int{"ApiVersions": 4, "Metadata": 2, "DescribeConfigs": 1, "ListOffsets": 3}
			for side, count := range counters {
				if got := count(); !maps.Equal(got, want) {
					t.Errorf("ignoring %q: the %s got the requests %v, want %v", ignore, side, got, want)
				}
			}
		})
	}
}

func TestRunNamesTheClusterThatDoesNotAnswer(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1), start(t, 1)
		target.broker.Close()
		r, err := compare.Run(t.Context(), options(source, target))
		if failed, ok := errors.AsType[*compare.ClusterError](err); r != nil || !ok || failed.Side != "target" {
			t.Errorf("got %v and %v, want only a ClusterError of the target", r, err)
		}
	})
}

func TestRunDoesNotFinishAMeasurementThatItNoLongerNeeds(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
		began, measured := time.Now(), false
		answersAt := map[kmsg.Key]time.Time{kmsg.Fetch: began.Add(2 * time.Second), kmsg.ListOffsets: began.Add(9 * time.Second)}
		for key, at := range answersAt {
			target.broker.ControlKey(int16(key), func(kmsg.Request) (kmsg.Response, error, bool) {
				target.broker.KeepControl()
				if measures := key == kmsg.ListOffsets && time.Now().After(began); measures || key == kmsg.Fetch {
					measured = measured || measures
					target.broker.SleepControl(func() { time.Sleep(time.Until(at)) })
				}
				return nil, nil, false
			})
		}
		run(t, options(source, target), compare.Proven)
		ended := time.Now()
		time.Sleep(time.Minute) // lets the broker answer
		if !measured || !ended.Before(answersAt[kmsg.ListOffsets]) {
			t.Errorf("measured %t, and ended after %s; want it to end during the measurement", measured, ended.Sub(began))
		}
	})
}
