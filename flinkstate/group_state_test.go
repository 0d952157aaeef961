package flinkstate_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// listing imitates brokers that cannot describe a group as classic. They report the group as
// Dead, and give its details in ListGroups.
type listing struct {
	*kadm.Client
	listed kadm.ListedGroup // the zero value is not listed
	err    error            // of ListGroups
	next   kadm.DescribedConsumerGroup
}

func (l listing) DescribeGroups(_ context.Context, groups ...string) (kadm.DescribedGroups, error) {
	return kadm.DescribedGroups{groups[0]: {Group: groups[0], State: "Dead"}}, nil
}

func (l listing) ListGroups(context.Context, ...string) (kadm.ListedGroups, error) {
	if l.listed.Group == "" {
		return nil, l.err
	}
	return kadm.ListedGroups{l.listed.Group: l.listed}, l.err
}

func (l listing) DescribeConsumerGroups(_ context.Context, groups ...string) (kadm.DescribedConsumerGroups, error) {
	return kadm.DescribedConsumerGroups{groups[0]: l.next}, nil
}

func TestKindOfAGroupIsReportedOrAnError(t *testing.T) {
	t.Parallel()
	_, _, admin := groupBroker(t)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(0): 5})
	for name, c := range map[string]struct {
		group  string // copy when empty
		listed kadm.ListedGroup
		err    error
		next   kadm.DescribedConsumerGroup
		want   error  // of Read; nil is none
		text   string // of the error, or of the description
	}{
		"nowhere":       {group: "gone", want: flinkstate.ErrNoGroup, text: "gone"},
		"going":         {want: errAny, text: "try again"},
		"not listed":    {err: kerr.ClusterAuthorizationFailed, want: kerr.ClusterAuthorizationFailed, text: "another type of group"},
		"share":         {listed: kadm.ListedGroup{GroupType: "share", State: "Stable"}, want: flinkstate.ErrNotConsumerGroup, text: "a share group"},
		"streams":       {listed: kadm.ListedGroup{GroupType: "Streams", State: "NotReady"}, want: flinkstate.ErrNotConsumerGroup, text: "a streams group"},
		"of later days": {listed: kadm.ListedGroup{GroupType: "swarm", State: "Stable"}, want: flinkstate.ErrNotConsumerGroup, text: "a swarm group"},
		"old brokers":   {listed: kadm.ListedGroup{State: "Stable"}, text: "cannot tell whether it is a consumer group", want: errAny},
		"contradicted":  {listed: kadm.ListedGroup{GroupType: "classic", State: "Stable"}, text: "try again", want: errAny},
		"dying":         {group: "gone", listed: kadm.ListedGroup{GroupType: "classic", State: "Dead"}, want: flinkstate.ErrNoGroup},
		"KIP-848": {
			listed: kadm.ListedGroup{GroupType: "Consumer", State: "Assigning"},
			next:   kadm.DescribedConsumerGroup{State: "Reconciling", AssignorName: "uniform", Members: []kadm.ConsumerGroupMember{{ClientID: "b", ClientHost: "/10.0.0.2"}, {ClientID: "a", ClientHost: "/10.0.0.1"}}},
			text:   `consumer group copy is Reconciling, with members client "a" at /10.0.0.1, client "b" at /10.0.0.2`,
		},
		"KIP-848, denied": {
			listed: kadm.ListedGroup{GroupType: "consumer", State: "Stable"}, next: kadm.DescribedConsumerGroup{Err: kerr.GroupAuthorizationFailed},
			want: kerr.GroupAuthorizationFailed,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			group := "copy"
			if c.group != "" {
				group = c.group
			}
			if c.listed.GroupType+c.listed.State != "" {
				c.listed.Group = group
			}
			got, err := flinkstate.ReadGroup(t.Context(), listing{admin, c.listed, c.err, c.next}, group, "orders")
			switch {
			case c.want == nil && (err != nil || got.String() != c.text || got.Committed()[orders(0)].String() != "5"):
				t.Errorf("got %v, error %v", got, err)
			case c.want != nil && (err == nil || !errors.Is(c.want, errAny) && !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.text)):
				t.Errorf("got %v, error %v, want %v", got, err, c.want)
			}
		})
	}
}

var errAny = errors.New("some error")

// TestGroupOfWorkersHoldsNoPosition: a Connect cluster's own group is classic too.
func TestGroupOfWorkersHoldsNoPosition(t *testing.T) {
	t.Parallel()
	c, _, admin := groupBroker(t)
	c.ControlKey(int16(kmsg.DescribeGroups), func(r kmsg.Request) (kmsg.Response, error, bool) {
		resp := r.ResponseKind().(*kmsg.DescribeGroupsResponse)
		g := kmsg.NewDescribeGroupsResponseGroup()
		g.Group, g.State, g.ProtocolType = "connect-cluster", "Stable", "connect"
		resp.Groups = append(resp.Groups, g)
		return resp, nil, true
	})
	_, err := flinkstate.ReadGroup(t.Context(), admin, "connect-cluster", "orders")
	if !errors.Is(err, flinkstate.ErrNotConsumerGroup) || !strings.Contains(err.Error(), `"connect"`) {
		t.Error(err)
	}
}

// A client that joins a group is named, and the group still shows afterward that it had a
// member.
func TestMembersOfAGroupAreNamed(t *testing.T) {
	t.Parallel()
	c, _, admin := groupBroker(t)
	simple := commitAndDescribe(t, admin)
	if diff := cmp.Diff("classic group copy is Empty, without members or protocol", simple.String()); diff != "" || simple.Active() {
		t.Errorf("only committed to, active %t (-want +got):\n%s", simple.Active(), diff)
	}
	member, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.ConsumerGroup("joined"), kgo.ConsumeTopics("orders"), kgo.ClientID("billing"), kgo.DisableAutoCommit())
	if err != nil {
		t.Fatal(err)
	}
	defer member.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.WaitGroupStable(ctx, "joined", 1); err != nil {
		t.Fatal(err)
	}
	read := func() flinkstate.GroupDescription {
		t.Helper()
		d, err := flinkstate.NewGroupReader(admin).Describe(t.Context(), "joined")
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	d := read()
	if d.State != "Stable" || !d.Active() || len(d.Members) != 1 || d.Members[0].ClientID != "billing" || d.Members[0].Host == "" || d.Protocol == "" || d.ProtocolType != "consumer" {
		t.Errorf("%+v", d)
	}
	member.Close()
	if _, err := c.WaitGroupInfo(ctx, "joined", func(g *kfake.GroupInfo) bool { return g != nil && len(g.Members) == 0 }); err != nil {
		t.Fatal(err)
	}
	if d := read(); d.Active() || d.String() != "classic group joined is Empty, without members now" {
		t.Errorf("%s, %+v", d, d)
	}
	commit(t, admin, "joined", map[offsetmap.TopicPartition]int64{orders(0): 5, orders(1): 5, orders(2): 5})
	g, err := flinkstate.ReadGroup(t.Context(), admin, "joined", "orders")
	if err != nil || len(g.Warnings) != 1 || g.Warnings[0].Code != flinkstate.GroupJoined {
		t.Errorf("%+v, %v", g, err)
	}
}

func commitAndDescribe(t *testing.T, admin *kadm.Client) flinkstate.GroupDescription {
	t.Helper()
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(0): 5})
	d, err := flinkstate.NewGroupReader(admin).Describe(t.Context(), "copy")
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// A Flink group has no members and looks dead while the job runs. Neither its state nor one
// sample proves anything. Two samples show the partition that advances.
func TestGroupIsEmptyWhileTheJobRuns(t *testing.T) {
	t.Parallel()
	_, _, admin := groupBroker(t)
	const group = "flink-repl"
	commit(t, admin, group, map[offsetmap.TopicPartition]int64{orders(0): 1000})
	clock := newStepClock()
	reader := flinkstate.NewGroupReader(admin, clock.option())

	first, err := reader.Read(t.Context(), group, "orders")
	if err != nil {
		t.Fatal(err)
	}
	if first.State != "Empty" || first.Type != flinkstate.ClassicGroup || first.ProtocolType != "" || len(first.Members) > 0 {
		t.Errorf("%s", first.GroupDescription)
	}
	once := flinkstate.MovementOver(time.Second, first)
	if once.Verdict != flinkstate.StillnessNotProven || !strings.Contains(once.String(), "not proven") || !strings.Contains(once.Reason, "once") {
		t.Errorf("one look: %s", once)
	}

	clock.nap = func() { commit(t, admin, group, map[offsetmap.TopicPartition]int64{orders(0): 1050}) }
	second, movement, err := reader.Watch(t.Context(), time.Second, group, "orders")
	if err != nil {
		t.Fatal(err)
	}
	if second.State != "Empty" || second.Committed()[orders(0)].String() != "1050" {
		t.Errorf("the last look: %s, %v", second.GroupDescription, second.Committed())
	}
	if movement.Verdict != flinkstate.Moving || len(movement.Moved) != 1 || movement.Window != time.Second {
		t.Fatalf("%+v", movement)
	}
	want := flinkstate.Move{TopicPartition: orders(0), From: c(1000), To: c(1050), FromAt: first.At, ToAt: first.At.Add(time.Second)}
	if move := movement.Moved[0]; move != want {
		t.Errorf("got %+v, want %+v", move, want)
	}
	for _, part := range []string{"orders-0", "1000", "1050", want.FromAt.UTC().Format("15:04:05"), want.ToAt.UTC().Format("15:04:05")} {
		if !strings.Contains(movement.String(), part) {
			t.Errorf("%q does not say %q", movement, part)
		}
	}
}

func TestMovementOverNeedsTheWholeWindow(t *testing.T) {
	t.Parallel()
	began := time.Unix(1_790_000_000, 0)
	sample := func(after time.Duration, offsets map[int32]int64) *flinkstate.Group {
		g := &flinkstate.Group{At: began.Add(after)}
		for p, at := range offsets {
			g.Positions = append(g.Positions, offsetmap.Position{TopicPartition: orders(p), Next: c(at)})
		}
		return g
	}
	type offsets = map[int32]int64
	for name, x := range map[string]struct {
		samples []*flinkstate.Group
		verdict flinkstate.Stillness
		moved   string
		gone    int
	}{
		"none":            {verdict: flinkstate.StillnessNotProven},
		"one":             {samples: []*flinkstate.Group{sample(0, offsets{0: 5})}, verdict: flinkstate.StillnessNotProven},
		"too near":        {samples: []*flinkstate.Group{sample(0, offsets{0: 5}), sample(9*time.Second, offsets{0: 5})}, verdict: flinkstate.StillnessNotProven},
		"still":           {samples: []*flinkstate.Group{sample(0, offsets{0: 5}), sample(10*time.Second, offsets{0: 5})}, verdict: flinkstate.StoodStill},
		"moved and near":  {samples: []*flinkstate.Group{sample(0, offsets{0: 5}), sample(time.Second, offsets{0: 6})}, verdict: flinkstate.Moving, moved: "orders-0 5 6;"},
		"went back":       {samples: []*flinkstate.Group{sample(0, offsets{0: 5}), sample(time.Minute, offsets{0: 4})}, verdict: flinkstate.Moving, moved: "orders-0 5 4;"},
		"there and back":  {samples: []*flinkstate.Group{sample(0, offsets{0: 5}), sample(time.Second, offsets{0: 6}), sample(time.Minute, offsets{0: 5})}, verdict: flinkstate.Moving, moved: "orders-0 5 6;orders-0 6 5;"},
		"first commit":    {samples: []*flinkstate.Group{sample(0, offsets{0: 5}), sample(time.Minute, offsets{0: 5, 1: 2})}, verdict: flinkstate.Moving, moved: "orders-1 none 2;"},
		"expired, no one": {samples: []*flinkstate.Group{sample(0, offsets{0: 5, 1: 2}), sample(time.Minute, offsets{0: 5})}, verdict: flinkstate.StoodStill, gone: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := flinkstate.MovementOver(10*time.Second, x.samples...)
			var moved strings.Builder
			for _, one := range m.Moved {
				fmt.Fprintf(&moved, "%s %s %s;", one.TopicPartition, one.From, one.To)
			}
			if diff := cmp.Diff(x.moved, moved.String()); diff != "" || m.Verdict != x.verdict || len(m.Gone) != x.gone || (m.Reason != "") != (m.Verdict == flinkstate.StillnessNotProven) {
				t.Errorf("%+v, want %s; moved (-want +got):\n%s", m, x.verdict, diff)
			}
		})
	}
	if m := flinkstate.MovementOver(0, sample(0, offsets{0: 5}), sample(time.Hour, offsets{0: 5})); m.Verdict != flinkstate.StillnessNotProven {
		t.Errorf("without a window: %s", m)
	}
}

func TestWatchWithoutASecondSampleProvesNothing(t *testing.T) {
	t.Parallel()
	cluster, _, admin := groupBroker(t)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(0): 5})
	clock := newStepClock()
	reader := flinkstate.NewGroupReader(admin, clock.option())
	if got, m, err := reader.Watch(t.Context(), time.Minute, "copy"); err != nil || m.Verdict != flinkstate.StoodStill || got == nil {
		t.Errorf("undisturbed: %s, %v", m, err)
	}
	clock.nap = func() {
		cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetFetch}, Group: "copy", Count: -1, Err: kerr.GroupAuthorizationFailed})
	}
	got, m, err := reader.Watch(t.Context(), time.Minute, "copy")
	if err == nil || !strings.Contains(err.Error(), "after 1m0s") || m.Verdict != flinkstate.StillnessNotProven || got == nil {
		t.Errorf("got %v, %s, %v", got, m, err)
	}
	if _, m, err := reader.Watch(t.Context(), time.Minute, "absent"); !errors.Is(err, flinkstate.ErrNoGroup) || m.Verdict != flinkstate.StillnessNotProven {
		t.Errorf("a group that is not there: %s, %v", m, err)
	}
}

// A job that has just started, or whose offsets have expired, has no commit in the first sample.
// The second sample must still be taken.
func TestTheFirstCommitOfAJobIsAMove(t *testing.T) {
	t.Parallel()
	_, _, admin := groupBroker(t)
	commit(t, admin, "elsewhere", map[offsetmap.TopicPartition]int64{{Topic: "payments", Partition: 0}: 1})
	for group, was := range map[string]error{"fresh": flinkstate.ErrNoGroup, "elsewhere": flinkstate.ErrNoCommit} {
		clock := newStepClock()
		reader := flinkstate.NewGroupReader(admin, clock.option())
		naps := 0
		clock.nap = func() { naps++ }
		got, m, err := reader.Watch(t.Context(), time.Minute, group, "orders")
		if !errors.Is(err, was) || got != nil || m.Verdict != flinkstate.StillnessNotProven || !strings.Contains(m.Reason, "in either sample") || naps != 1 {
			t.Errorf("%s, never committed: %v, %s, %v after %d waits", group, got, m, err, naps)
		}
		if _, _, err := reader.Watch(t.Context(), 0, group, "orders"); !errors.Is(err, was) || naps != 1 {
			t.Errorf("%s, without a window: %v after %d waits", group, err, naps)
		}
		clock.nap = func() { commit(t, admin, group, map[offsetmap.TopicPartition]int64{orders(0): 5}) }
		got, m, err = reader.Watch(t.Context(), time.Minute, group, "orders")
		if err != nil || got == nil || m.Verdict != flinkstate.Moving || len(m.Moved) != 1 || !m.Moved[0].From.IsNone() || m.Moved[0].To != c(5) {
			t.Errorf("%s, committed meanwhile: %v, %s, %v", group, got, m, err)
		}
	}
}
