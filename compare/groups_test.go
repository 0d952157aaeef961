package compare_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/compare"
)

// commit commits an offset for each partition of orders, except where it is negative.
func (c *cluster) commit(group string, offsets ...int64) *cluster {
	c.t.Helper()
	var all kadm.Offsets
	for partition, offset := range offsets {
		if offset >= 0 {
			all.AddOffset("orders", int32(partition), offset, -1)
		}
	}
	if all != nil {
		check(c.t, kadm.NewClient(c.client).CommitAllOffsets(c.t.Context(), group, all))
	}
	return c
}

// transact writes records in one transaction.
func (c *cluster) transact(end kgo.TransactionEndTry, records []kgo.Record) *cluster {
	c.t.Helper()
	producer, err := kgo.NewClient(append([]kgo.Opt{kgo.TransactionalID("writer")}, c.options...)...)
	check(c.t, err)
	defer producer.Close()
	check(c.t, producer.BeginTransaction())
	(&cluster{t: c.t, client: producer}).write(records)
	check(c.t, producer.EndTransaction(c.t.Context(), end))
	return c
}

func withGroups(source, target *cluster) compare.Options {
	o := options(source, target)
	o.Groups = "billing.*"
	return o
}

func TestGroups(t *testing.T) {
	t.Parallel()
	type log = []kgo.Record
	join := slices.Concat[log]
	all := orders(0, 100)
	equal := changed(all, func(_ int, r *kgo.Record) { *r = all[0] })
	restamped := changed(all, func(i int, r *kgo.Record) { r.Timestamp = at(-50_000 + i) })
	const none = -1
	for _, tt := range []struct {
		name              string
		source, target    log
		policy            string
		ignore            compare.Ignore
		expired           int64 // on both clusters
		onSource          int64
		onTarget          int64
		report, group     compare.Outcome // the group's is the report's by default
		skipped, repeated int64
		repair            int64 // the target offset that the group needs, or none
		reason            string
	}{
		{name: "exact", source: all, target: orders(-7, 100), onSource: 40, onTarget: 47, report: compare.Proven, repair: none},
		{
			name: "unread tombstone that the target has purged", policy: "compact", source: join(all, log{{Key: []byte("gone"), Timestamp: at(100)}}), target: all,
			onSource: 40, onTarget: 40, report: compare.NotProven, repair: none, reason: "unread records are not on the target",
		},
		{name: "behind", source: all, target: orders(-7, 100), onSource: 40, onTarget: 17, report: compare.Proven, repeated: 30, repair: none},
		{name: "one skip", source: all, target: orders(-7, 100), onSource: 40, onTarget: 48, report: compare.Failed, skipped: 1, repair: 47},
		{name: "at the end", source: all, target: all, onSource: 100, onTarget: 90, report: compare.Proven, repeated: 10, repair: none},
		{name: "skips everything", source: all, target: all, onTarget: 100, report: compare.Failed, skipped: 100},
		{
			name: "duplicates follow the offset", source: all, target: join(orders(0, 60), orders(30, 100)),
			onSource: 40, onTarget: 55, report: compare.Proven, repeated: 15, repair: none,
		},
		{
			name: "a replay of only some unread records", source: all, target: join(orders(0, 80), orders(40, 50), orders(80, 100)),
			onSource: 40, onTarget: 80, report: compare.Failed, skipped: 30, repair: 50,
		},
		{name: "equal records are counted", source: equal, target: equal, onSource: 40, onTarget: 43, report: compare.Failed, skipped: 3, repair: 40},
		{
			name: "equal records that lag are no evidence", source: equal, target: equal[:90], onSource: 40, onTarget: 40,
			report: compare.NotProven, repeated: 10, repair: 30, reason: "only offsets up to 30 are safe",
		},
		{
			name: "new timestamps", source: all, target: restamped, ignore: compare.IgnoreTimestamp,
			onSource: 40, onTarget: 45, report: compare.Failed, skipped: 5, repair: 40,
		},
		{
			name: "the target is compacted further", source: all, target: orders(90, 100), policy: "compact",
			onSource: 40, onTarget: 0, report: compare.Proven, repair: none,
		},
		{
			name: "a skip on a compacted topic", source: all, target: orders(90, 100), policy: "compact",
			onSource: 40, onTarget: 4, report: compare.Failed, skipped: 4,
		},
		{
			name: "ahead of the copy", source: all, target: orders(0, 60), onSource: 100, onTarget: 55,
			report: compare.NotProven, group: compare.Proven, repeated: 45, repair: none,
		},
		{name: "a skip while the copy lags", source: all, target: orders(0, 60), onSource: 40, onTarget: 50, report: compare.Failed, skipped: 10, repair: 40},
		{
			name: "unread records are not copied", source: all, target: orders(0, 60), onSource: 40, onTarget: 40,
			report: compare.NotProven, repair: none, reason: "unread records are not on the target",
		},
		{name: "no offset", source: all, target: orders(-7, 100), onSource: 40, onTarget: none, report: compare.NotProven, repair: 47, reason: "is missing"},
		{name: "no offset while the copy lags", source: all, target: orders(0, 60), onSource: 40, onTarget: none, report: compare.NotProven, repair: none},
		{name: "beyond the target's end", source: all, target: all, onSource: 40, onTarget: 500, report: compare.NotProven, repair: 40, reason: "outside the log"},
		{name: "before the target's start", source: all, target: all, expired: 20, onSource: 40, onTarget: 5, report: compare.NotProven, repair: 40, reason: "outside the log"},
		{
			name: "another partitioner", source: all, target: all, ignore: compare.IgnorePartition, onSource: 40, onTarget: 40,
			report: compare.NotProven, repair: none, reason: "the partition is ignored",
		},
		{name: "no offset on the source", source: all, target: all, onSource: none, onTarget: 40, report: compare.NotProven, reason: "up to 0 are safe"},
		{name: "beyond the source's end", source: all, target: all, onSource: 500, onTarget: 40, report: compare.NotProven, repair: none, reason: "beyond the source's end"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				filled := func(records log) *cluster {
					c := start(t, 1)
					c.admin = kadm.NewClient(c.client)
					if tt.policy != "" {
						check(t, c.broker.DeleteTopic("orders"))
						check(t, c.broker.CreateTopic("orders", 1, map[string]string{"cleanup.policy": tt.policy}))
					}
					if c.write(records); tt.expired > 0 {
						c.expire(tt.expired)
					}
					return c
				}
				target := filled(tt.target).commit("billing", tt.onTarget)
				source := filled(tt.source).commit("billing", tt.onSource).commit("other", 0)
				if tt.onSource == none {
					check(t, source.broker.CreateTopic("other", 1, nil))
					var elsewhere kadm.Offsets
					elsewhere.AddOffset("other", 0, 0, -1)
					check(t, source.admin.CommitAllOffsets(t.Context(), "billing", elsewhere))
				}
				o := withGroups(source, target)
				o.Ignore = tt.ignore
				r := run(t, o, tt.report)
				if tt.group == "" {
					tt.group = tt.report
				}
				g := r.Groups[0]
				counted := g.Skipped == tt.skipped && g.Repeated == tt.repeated
				if len(r.Groups) != 1 || g.Outcome != tt.group || !counted || g.NeedsTranslation != (tt.repair != none) || !strings.Contains(g.Reason, tt.reason) {
					t.Fatalf("%+v; want %s, %d skipped, %d repeated, the repair %d and %q", r.Groups, tt.group, tt.skipped, tt.repeated, tt.repair, tt.reason)
				}
				if g.NeedsTranslation && r.Pending == 0 {
					target.commit(g.Name, tt.repair)
					run(t, o, compare.Proven)
				}
			})
		})
	}
}

// offsetSync returns the record with which MirrorMaker 2 pairs two offsets of orders-0.
func offsetSync(source, target uint64) *kgo.Record {
	return &kgo.Record{
		Topic: "mm2-offset-syncs.target.internal", Key: []byte("\x00\x06orders\x00\x00\x00\x00"),
		Value: binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, source), target),
	}
}

func TestGroupsCountNeitherMarkersNorAbortedRecords(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).transact(kgo.TryCommit, orders(0, 10)).transact(kgo.TryAbort, orders(50, 60)).transact(kgo.TryCommit, orders(10, 20))
		target := start(t, 1).transact(kgo.TryCommit, orders(0, 12)).transact(kgo.TryAbort, orders(12, 15)).transact(kgo.TryCommit, orders(12, 20))
		source.commit("billing-ahead", 10).commit("billing-behind", 33)
		target.commit("billing-ahead", 18).commit("billing-behind", 10)
		groups := run(t, withGroups(source, target), compare.Failed).Groups
		if groups[0].Skipped != 3 || groups[1].Repeated != 10 || groups[1].Outcome != compare.Proven {
			t.Errorf("%+v; want 3 skipped for the first, and 10 repeated for the second", groups)
		}
	})
}

func TestAGroupNeedsATargetOffsetForEachPartitionWithRecords(t *testing.T) {
	bubble(t, func(t *testing.T) {
		second := changed(orders(0, 10), func(_ int, r *kgo.Record) { r.Partition = 1 })
		source := start(t, 3).write(orders(0, 10), second).commit("billing", 10, 10, 0)
		target := start(t, 3).write(orders(0, 10), second).commit("billing", 10)
		if reason := run(t, withGroups(source, target), compare.NotProven).Groups[0].Reason; !strings.HasPrefix(reason, "orders-1: ") {
			t.Errorf("the reason is %q, want it to name orders-1", reason)
		}
		target.commit("billing", 10, 10)
		run(t, withGroups(source, target), compare.Proven)
	})
}

func TestALiveGroupDoesNotSeemToSkip(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 100)).commit("billing", 10), start(t, 1).write(orders(0, 100)).commit("billing", 10)
		target.broker.ControlKey(int16(kmsg.OffsetFetch), func(kmsg.Request) (kmsg.Response, error, bool) {
			target.broker.DropControl()
			target.broker.SleepControl(func() {
				source.write(orders(100, 120)).commit("billing", 105)
				target.write(orders(100, 110)).commit("billing", 103)
			})
			return nil, nil, false
		})
		if g := run(t, withGroups(source, target), compare.Proven).Groups[0]; g.Repeated != 2 {
			t.Errorf("%+v, want 2 repeated", g)
		}
	})
}

func TestGroupsThatCannotBeCheckedAreNotProven(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
		o := withGroups(source, target)
		want := func(reason string) {
			t.Helper()
			if err := run(t, o, compare.NotProven).Err(); !strings.Contains(fmt.Sprint(err), reason) {
				t.Errorf("the error is %v, want %q", err, reason)
			}
		}
		want("no matching group")
		source.commit("billing", 5)
		target.commit("billing", 5).broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetFetch}, Err: kerr.GroupAuthorizationFailed, Count: 100})
		want("its offsets on the target could not be read")
		source.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetFetch}, Err: kerr.GroupAuthorizationFailed, Count: 100})
		want(kerr.GroupAuthorizationFailed.Message)
		o.Groups = "("
		if _, err := compare.Run(t.Context(), o); !errors.Is(err, compare.ErrInvalid) {
			t.Errorf("the error is %v, want ErrInvalid", err)
		}
	})
}

func TestEveryShardReportsAPatternThatMatchesNoGroup(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := spread(orders(0, 20), 2)
		o := withGroups(start(t, 2).write(log).commit("billing", 5, -1), start(t, 2).write(log).commit("billing", 5, -1))
		checked := 0
		for o.Shards = 2; o.Shard < o.Shards; o.Shard++ {
			checked += len(run(t, o, compare.Proven).Groups)
			mistyped := o
			mistyped.Groups = "biling"
			run(t, mistyped, compare.NotProven)
		}
		if checked != 1 {
			t.Errorf("%d shards have checked the group, want 1", checked)
		}
	})
}

// listGroups makes the broker list groups with the given protocol types.
func (c *cluster) listGroups(types map[string]string) *cluster {
	c.broker.ControlKey(int16(kmsg.ListGroups), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.broker.KeepControl()
		resp := req.ResponseKind().(*kmsg.ListGroupsResponse)
		for name, kind := range types {
			resp.Groups = append(resp.Groups, kmsg.ListGroupsResponseGroup{Group: name, ProtocolType: kind})
		}
		return resp, nil, true
	})
	return c
}

func TestGroupsOfOtherTypesAreNamed(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := orders(0, 20)
		source := start(t, 1).write(log).commit("billing-app", 5).listGroups(map[string]string{"billing-app": "streams", "billing-queue": "share"})
		groups := run(t, withGroups(source, start(t, 1).write(log)), compare.NotProven).Groups
		if len(groups) != 2 || groups[0].NeedsTranslation || !strings.Contains(groups[0].Reason, "kafka-streams-groups.sh") || !strings.Contains(groups[1].Reason, "share group") {
			t.Errorf("got %+v, want a streams group that translate does not repair, and a share group", groups)
		}
	})
}
