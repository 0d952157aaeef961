package loops_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// want requires exactly one finding for each prefix, in order.
func want(t *testing.T, findings []offsetmap.Finding, starts ...string) {
	t.Helper()
	var got []string
	for _, f := range findings {
		got = append(got, fmt.Sprintf("%s %s %s: %s", f.Severity, f.Check, f.Scope, f.Detail))
		if loops.Remedy(f.Check) == "" {
			t.Errorf("%s has no remedy", f.Check)
		}
	}
	if !slices.EqualFunc(got, starts, strings.HasPrefix) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(starts, "\n"))
	}
}

func TestFlowsAreReadTogetherBeforeTheStart(t *testing.T) {
	t.Parallel()
	a, b, c := flowstage.Embedded(t, "a", "orders", "heartbeats"), flowstage.Embedded(t, "b", "users"), flowstage.Embedded(t, "c")
	keep := flowstage.Connector
	prefix := func(from, to flowstage.Site, settings ...string) flow.Connector {
		return keep(from, to, append(settings, flowstage.Policy, flowstage.Prefix)...)
	}
	type all = []flow.Connector
	const alias, beats = "target.cluster.alias", "heartbeats.replication.enabled"
	for name, tc := range map[string]struct {
		connectors all
		copiers    []flow.Copier
		want       []string
	}{
		"same names both ways": {
			connectors: all{keep(a, b), keep(b, a, "topics", "ord.*")},
			want:       []string{"block loop/cycle a-to-b, b-to-a: records are copied in an endless loop: a/orders -> b/orders -> a/orders (topics: orders)"},
		},
		"a listed topic that does not exist yet": {
			connectors: all{keep(a, b, "topics", "orders, refunds"), keep(b, a, "topics", "users|refunds")},
			want:       []string{"block loop/cycle a-to-b, b-to-a: records are copied in an endless loop: a/refunds"},
		},
		"no topic to follow": {
			connectors: all{keep(a, b, "topics", "pay.*"), keep(b, a, "topics", "pay.*")},
			want:       []string{"warn loop/no-topics a-to-b", "warn loop/no-topics b-to-a"},
		},
		"separate topics":    {connectors: all{keep(a, b, "topics", "orders"), keep(b, a, "topics.exclude", "orders")}},
		"prefixes both ways": {connectors: all{prefix(a, b), prefix(b, a)}},
		"a mesh of prefixes": {connectors: all{prefix(a, b), prefix(b, a), prefix(a, c), prefix(c, a), prefix(b, c), prefix(c, b)}},
		"three clusters":     {connectors: all{keep(a, b), keep(b, c), keep(c, a)}, want: []string{"block loop/cycle a-to-b, b-to-c, c-to-a"}},
		"a producer on the source": {
			connectors: all{keep(a, b, "producer.override.bootstrap.servers", a.Addresses[0], beats, "false", "topics", "orders")},
			want:       []string{"block loop/cycle a-to-b", "warn clash/alias a"},
		},
		"aliases that do not match": {
			connectors: all{prefix(a, b, alias, "x"), prefix(b, a, alias, "y")},
			want:       []string{"block loop/growing-names a-to-b, b-to-a: each pass through the loop creates new topics: b/users -> a/b.users -> b/a.b.users", "warn clash/alias a", "warn clash/alias b"},
		},
		"a job that copies back": {
			connectors: all{prefix(a, b)},
			copiers:    []flow.Copier{{Name: "job", Source: b.Cluster, Target: a.Cluster, Topics: map[string]string{"a.orders": "orders"}}},
			want:       []string{"block loop/cycle a-to-b, job"},
		},
		"one offset-syncs topic": {
			connectors: all{keep(a, b, alias, "dr"), keep(a, c, alias, "dr")},
			want:       []string{"block clash/offset-syncs a-to-b, a-to-c: both flows write a/mm2-offset-syncs.dr.internal", "warn clash/alias dr"},
		},
		"offset syncs apart":    {connectors: all{keep(a, b, alias, "dr"), keep(a, c, alias, "dr", "offset-syncs.topic.location", "target")}, want: []string{"warn clash/alias dr"}},
		"two ways to one topic": {connectors: all{keep(a, b), keep(b, c), keep(a, c)}, want: []string{"block clash/target-topic a-to-c, b-to-c: the same records arrive twice in c/orders"}},
		"equal aliases":         {connectors: all{keep(a, b, alias, "a")}, want: []string{"block clash/alias a-to-b", "warn loop/no-topics a-to-b"}},
		"a custom policy":       {connectors: all{keep(a, b, flowstage.Policy, "com.example.Own")}, want: []string{"block loop/cycle a-to-b: not checked"}},
		"transforms":            {connectors: all{keep(a, b, "transforms", "rename")}, want: []string{"block loop/cycle a-to-b: not checked"}},
		"a Replicator":          {connectors: all{keep(a, b, "connector.class", "ReplicatorSourceConnector")}, want: []string{"block loop/cycle a-to-b: not checked"}},
		"an unknown cluster":    {connectors: all{keep(a, b, "source.cluster.bootstrap.servers", "elsewhere:9092")}, want: []string{"block loop/cycle a-to-b: not checked"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := flow.Set{Clusters: []*flow.Cluster{a.Cluster, b.Cluster, c.Cluster}, Copiers: tc.copiers}
			for _, one := range tc.connectors {
				set.Add(one)
			}
			want(t, loops.Check(t.Context(), set), tc.want...)
		})
	}
}

func TestRecordsAreWatched(t *testing.T) {
	t.Parallel()
	r := flowstage.Records(time.Now().Add(-time.Hour), 300)
	later := flowstage.Records(time.Now().Add(-30*time.Minute), 5)
	large := slices.Repeat([]kgo.Record{{Value: make([]byte, 900_000)}}, 20)
	marked := func(value string) []kgo.Record {
		return []kgo.Record{{Headers: []kgo.RecordHeader{{Key: "__replicator_id", Value: []byte(value)}}}}
	}
	for name, tc := range map[string]struct {
		before, during   []kgo.Record
		stopped, stamped bool
		want             []string
	}{
		"ordinary traffic":            {before: r[:5], during: r[5:]},
		"equal values at new times":   {before: slices.Repeat(r[:5], 3), during: later},
		"a loop that has ended":       {before: slices.Repeat(r[:5], 4), stopped: true},
		"a replay":                    {before: r[:1], during: r[:1], want: []string{"warn loop/returned a/orders-0"}},
		"a loop wider than a sample":  {before: slices.Repeat(r, 2), during: r, want: []string{"block loop/returned a/orders-0: the record at offset 200 was written again at 800"}},
		"stamped times":               {before: r[:5], during: slices.Repeat(later, 3), stamped: true, want: []string{"warn loop/returned"}},
		"stamped times, much traffic": {before: r[:1], during: slices.Concat(large, r[1:], r[:1]), stamped: true, want: []string{"warn loop/returned"}},
		"growth without producers":    {before: r[:5], during: r[5:7], stopped: true, want: []string{"block loop/growth a/orders-0: the partition grew from offset 5 to 7"}},
		"provenance from elsewhere":   {before: marked("id-c,orders,1"), want: []string{"warn loop/provenance a/orders: Replicator copied records from topic orders of cluster id-c"}},
		"provenance of many origins":  {before: append(marked("id-c,x,1"), marked("id-c,y,1")...), want: []string{"warn loop/provenance a/orders"}},
		"provenance from here":        {before: marked("id-a,orders,1"), want: []string{"block loop/provenance a/orders: records have looped"}},
		"provenance of another form":  {before: marked("\x00\x1b"), want: []string{"warn loop/provenance a/orders: records carry"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := flowstage.Embedded(t, "a"), flowstage.Embedded(t, "b")
			a.Create(t, "orders")
			if tc.stamped {
				a.Stamp(t)
			}
			a.Write(t, "orders", tc.before...)
			got, err := loops.Watch(t.Context(), []*flow.Flow{flowstage.Flow(t, a, b)}, loops.WatchOptions{
				ProducersStopped: tc.stopped,
				Window:           func(context.Context) error { a.Write(t, "orders", tc.during...); return nil },
			})
			flowstage.Must(t, err)
			want(t, got, tc.want...)
		})
	}
}

func TestWhatAWatchMustNotMiss(t *testing.T) {
	t.Parallel()
	r := flowstage.Records(time.Now().Add(-time.Hour), 1)
	for name, tc := range map[string]struct {
		during func(*testing.T, flowstage.Site)
		want   []string
	}{
		"a new topic": {func(t *testing.T, a flowstage.Site) {
			a.Create(t, "users")
			a.Write(t, "users", r...)
		}, []string{"block loop/growth a/users-0"}},
		"an application's topic named like heartbeats": {func(t *testing.T, a flowstage.Site) {
			a.Write(t, "device.heartbeats", r...)
			a.Write(t, "heartbeats", kgo.Record{Key: flowstage.Encode(t, "b", "a"), Value: flowstage.Encode(t, int16(0), int64(1))})
		}, []string{"block loop/growth a/device.heartbeats-0"}},
		"an open transaction": {func(t *testing.T, a flowstage.Site) { a.LeaveOpen(t, "orders", time.Now()) }, []string{"block loop/growth a/orders-0"}},
		"a topic created again": {func(t *testing.T, a flowstage.Site) {
			_, err := a.Admin.DeleteTopic(t.Context(), "orders")
			flowstage.Must(t, err)
			a.Create(t, "orders")
		}, []string{"block loop/returned a/orders-0: not checked"}},
		"a loop longer than the search": {func(t *testing.T, a flowstage.Site) {
			large := slices.Repeat([]kgo.Record{{Value: make([]byte, 900_000)}}, 20)
			a.Write(t, "orders", slices.Concat(large, r, flowstage.Records(time.Now().Add(-30*time.Minute), 200), r)...)
		}, []string{"block loop/growth", "block loop/returned a/orders-0: not checked", "warn loop/returned"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := flowstage.Embedded(t, "a", "orders", "heartbeats", "device.heartbeats")
			a.Write(t, "orders", r...)
			f := flowstage.Flow(t, a, flowstage.Embedded(t, "b"), "consumer.isolation.level", "read_committed")
			got, err := loops.Watch(t.Context(), []*flow.Flow{f}, loops.WatchOptions{ProducersStopped: true, Window: func(context.Context) error { tc.during(t, a); return nil }})
			flowstage.Must(t, err)
			want(t, got, tc.want...)
		})
	}
}
