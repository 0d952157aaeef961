package compare_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
)

// wantFinding requires that a report has exactly one finding of a kind, with some words.
func wantFinding(t *testing.T, r *compare.Report, kind compare.FindingKind, blocks bool, words string) {
	t.Helper()
	found := slices.DeleteFunc(slices.Clone(r.Findings), func(f compare.Finding) bool { return f.Kind != kind })
	if len(found) != 1 || found[0].Blocks != blocks || !strings.Contains(found[0].Text, words) {
		t.Errorf("got the findings %+v, want one of the kind %s with %q and Blocks %t", r.Findings, kind, words, blocks)
	}
}

func TestRunNamesTheSelectedTopicsThatTheConnectorSkips(t *testing.T) {
	t.Parallel()
	source := onLoopback(t).withTopics("app.billing.internal", "app.audit-internal", "app.old.replica", "unselected",
		"mm2-offset-syncs.dr.internal", "dr.checkpoints.internal", "connect-offsets", "dr.heartbeats", "dr.stock", "dr.native").write(orders(0, 5))
	target := onLoopback(t).withTopics("stock").write(orders(0, 5))
	worker, err := connecttest.NewWorker(t.Context(), target.broker.ListenAddrs(), connecttest.WithVersion("3.9.2"))
	check(t, err)
	defer worker.Close()
	connect, err := connectrest.New(worker.URL)
	check(t, err)
	defer connect.CloseIdleConnections()
	app := []string{"app.audit-internal", "app.billing.internal", "app.old.replica"}
	for i, tt := range []struct {
		config    connectrest.Config
		selection compare.Selection
		want      []string
	}{
		{config: connectrest.Config{"topics": `orders,app\..*,mm2.*`}, want: app},
		{config: connectrest.Config{"topics": `orders,app\..*`}, selection: compare.Selection{Exclude: `app\..*`}},
		{config: connectrest.Config{"topics": `orders,app\..*`, "topics.exclude": `app\..*`}, selection: compare.Selection{Pattern: "orders|app.*"}},
		{config: connectrest.Config{"topics": `orders,dr\..*`}, want: []string{"dr.native"}},
		{config: connectrest.Config{"topics": "orders"}, selection: compare.Selection{Pattern: ".*"}, want: append(app, "dr.native", "unselected")},
	} {
		maps.Copy(tt.config, connectrest.Config{
			"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "source.cluster.alias": "eu", "target.cluster.alias": "dr",
			"source.cluster.bootstrap.servers": source.broker.ListenAddrs()[0], "target.cluster.bootstrap.servers": target.broker.ListenAddrs()[0],
		})
		name := fmt.Sprint("mirror-", i)
		_, err = connect.Create(t.Context(), connectrest.CreateRequest{Name: name, InitialState: connectrest.StateStopped, Config: tt.config})
		check(t, err)
		tt.selection.Connector, err = compare.ReadConnector(t.Context(), connect, name)
		check(t, err)
		o := compare.Options{Source: source.options, Target: target.options}
		_, err = o.Select(t.Context(), tt.selection)
		check(t, err)
		_, err = o.Select(t.Context(), compare.Selection{Pattern: "orders"}) // a further selection hides nothing
		check(t, err)
		o.Topics["orders"] = "orders"
		o.Shards = 2
		var named []string
		for o.Shard = range o.Shards {
			r, err := compare.Run(t.Context(), o)
			if r == nil || errors.Is(err, compare.ErrNotProven) != (len(r.Findings) > 0) {
				t.Fatalf("%s: got %+v and %v, want ErrNotProven exactly if there is a finding", name, r, err)
			}
			for _, f := range r.Findings {
				named = append(named, f.Topic)
			}
		}
		if slices.Sort(named); !slices.Equal(named, tt.want) {
			t.Errorf("%s: the shards name %q, want %q", name, named, tt.want)
		}
	}
}

func TestSelectLeavesOutTheHeartbeatsOfACopyWithoutAPrefix(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).withTopics("heartbeats", "device.heartbeats")
		for prefix, want := range map[string]int{"": 2, "eu.": 3} {
			o := compare.Options{Source: source.options, Target: source.options}
			warnings, err := o.Select(t.Context(), compare.Selection{Pattern: ".*", Prefix: prefix})
			if err != nil || len(o.Topics) != want || len(warnings) != 3-want {
				t.Errorf("prefix %q: got %v, %q and %v, want %d topics, and a warning if one is left out", prefix, o.Topics, warnings, err, want)
			}
		}
	})
}

func TestRunWarnsOfDifferencesThatHurtAfterAFailover(t *testing.T) {
	bubble(t, func(t *testing.T) {
		foreign := changed(orders(50, 52), func(_ int, r *kgo.Record) { r.Partition = 2 })
		for _, tt := range []struct {
			source, target *cluster
			kind           compare.FindingKind
			words          string
		}{
			{start(t, 6), start(t, 2), compare.FindingPartitions, "6 on the source and 2 on the target"},
			{start(t, 2), start(t, 3).write(foreign), compare.FindingPartitions, "further partitions were not compared"},
			{start(t, 1, "cleanup.policy=compact"), start(t, 1, "retention.ms=7200000"), compare.FindingCleanupPolicy, "retention.ms=7200000"},
			{start(t, 1, "cleanup.policy=compact,delete"), start(t, 1), compare.FindingCleanupPolicy, "compact,delete on the source and delete on"},
			{start(t, 1, "max.message.bytes=5000000"), start(t, 1, "max.message.bytes=100000"), compare.FindingMessageSize, "5000000 on the source and 100000"},
		} {
			r := run(t, options(tt.source.write(orders(0, 5)), tt.target.write(orders(0, 5))), compare.Proven)
			wantFinding(t, r, tt.kind, false, tt.words)
		}
		roomier := start(t, 1, "max.message.bytes=5000000").write(orders(0, 5))
		unknown := start(t, 1, "cleanup.policy=compact").write(orders(0, 5)).denySettings()
		for _, target := range []*cluster{roomier, unknown} {
			if r := run(t, options(start(t, 1).write(orders(0, 5)), target), compare.Proven); r.Findings != nil {
				t.Errorf("got %+v, want no finding for a harmless or unknown setting", r.Findings)
			}
		}
	})
}

func TestRunNamesATopicThatTheTargetLacks(t *testing.T) {
	bubble(t, func(t *testing.T) {
		o := options(start(t, 1).withTopics("unused").write(orders(0, 5)), start(t, 1).write(orders(0, 5)))
		o.Topics["unused"] = "unused"
		wantFinding(t, run(t, o, compare.Proven), compare.FindingNotCopied, false, "no topic")
		o.Topics = topics{"orders": "absent"}
		wantFinding(t, run(t, o, compare.NotProven), compare.FindingNotCopied, true, "no topic")
	})
}

func TestRunNamesAbortedRecordsThatHaveBecomeOrdinary(t *testing.T) {
	bubble(t, func(t *testing.T) {
		for _, policy := range []string{"cleanup.policy=delete", "cleanup.policy=compact"} {
			source, target := start(t, 1, policy), start(t, 1, policy)
			producer, err := kgo.NewClient(append([]kgo.Opt{kgo.TransactionalID("writer")}, source.options...)...)
			check(t, err)
			defer producer.Close()
			source.client = producer
			o := options(source, target)
			o.ReadUncommitted = true
			for i, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
				check(t, producer.BeginTransaction())
				source.write(orders(5*i, 5*i+5))
				target.write(orders(5*i, 5*i+5))
				check(t, producer.EndTransaction(t.Context(), end))
				if r := run(t, o, compare.Proven); end == kgo.TryAbort {
					wantFinding(t, r, compare.FindingAbortedCopied, false, "ordinary records")
				} else if r.Findings != nil {
					t.Errorf("%s: got %+v, want no finding for a committed transaction", policy, r.Findings)
				}
			}
		}
	})
}

func TestAnAlteredKeyMayBeAnAbortedValueThatTheSourceHasCleaned(t *testing.T) {
	bubble(t, func(t *testing.T) {
		aborted := changed(orders(0, 1), func(_ int, r *kgo.Record) { r.Value, r.Timestamp = []byte("aborted"), at(1) })
		source := start(t, 1, "cleanup.policy=compact").write(orders(0, 5))
		target := start(t, 1, "cleanup.policy=compact").write(orders(0, 1), aborted, orders(1, 5))
		o := options(source, target)
		o.ReadUncommitted = true
		wantFinding(t, run(t, o, compare.Failed), compare.FindingAbortedCopied, false, "may have an aborted value")
	})
}
