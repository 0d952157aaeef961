package compare_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

type topics = map[string]string

// onLoopback starts a cluster outside a bubble, for a test with a worker.
func onLoopback(t *testing.T) *cluster {
	t.Helper()
	return startBroker(t, nil).create(1)
}

func (c *cluster) withTopics(names ...string) *cluster {
	c.t.Helper()
	for _, name := range names {
		check(c.t, c.broker.CreateTopic(name, 1, nil))
	}
	return c
}

func TestSelectByPattern(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).withTopics("orders-eu", "payments", "mm2-offsets.eu.internal"), start(t, 1)
		for name, c := range map[string]struct {
			named     topics
			selection compare.Selection
			want      topics
			refusal   string
		}{
			"whole names only":       {selection: compare.Selection{Pattern: "orders|pay"}, want: topics{"orders": "orders"}},
			"no internal topic":      {selection: compare.Selection{Pattern: "mm2.*|payments"}, want: topics{"payments": "payments"}},
			"a given name is kept":   {named: topics{"orders": "dr"}, selection: compare.Selection{Pattern: "orders.*", Prefix: "eu."}, want: topics{"orders": "dr", "orders-eu": "eu.orders-eu"}},
			"an empty name is set":   {named: topics{"orders": ""}, selection: compare.Selection{Prefix: "eu."}, want: topics{"orders": "eu.orders"}},
			"a lookahead":            {selection: compare.Selection{Pattern: "(?!orders-).*"}, want: topics{"orders": "orders", "payments": "payments"}},
			"exclusions":             {selection: compare.Selection{Pattern: ".*", Exclude: `orders-\w{1,2},payments,order`}, want: topics{"orders": "orders"}},
			"a named topic is kept":  {named: topics{"payments": ""}, selection: compare.Selection{Pattern: "orders|payments", Exclude: "pay.*"}, want: topics{"orders": "orders", "payments": "payments"}},
			"all are excluded":       {selection: compare.Selection{Pattern: ".*", Exclude: ".*"}, refusal: "not excluded"},
			"invalid exclusion":      {selection: compare.Selection{Pattern: ".*", Exclude: "a("}, refusal: "excluded topics is invalid"},
			"two lookaheads":         {selection: compare.Selection{Pattern: "(?!a)(?!b).*"}, refusal: "topic pattern is invalid"},
			"no match":               {named: topics{"orders": ""}, selection: compare.Selection{Pattern: "order"}, refusal: "matches no whole topic name"},
			"invalid pattern":        {selection: compare.Selection{Pattern: "a)|(b"}, refusal: "`a)|(b`"},
			"invalid prefix":         {selection: compare.Selection{Prefix: "eu/"}, refusal: `"eu/"`},
			"prefix and a connector": {selection: compare.Selection{Prefix: "eu.", Connector: &compare.Connector{}}, refusal: "cannot be combined"},
			"zero connector":         {selection: compare.Selection{Connector: &compare.Connector{}}, refusal: "ReadConnector"},
		} {
			o := compare.Options{Source: source.options, Target: target.options, Topics: maps.Clone(c.named)}
			_, err := o.Select(t.Context(), c.selection)
			switch {
			case c.refusal == "" && (err != nil || !maps.Equal(o.Topics, c.want)):
				t.Errorf("%s: got %v and %v, want %v", name, o.Topics, err, c.want)
			case c.refusal != "" && (!errors.Is(err, compare.ErrInvalid) || !strings.Contains(err.Error(), c.refusal) || !maps.Equal(o.Topics, c.named)):
				t.Errorf("%s: got %v and %v, want unchanged topics and ErrInvalid with %q", name, o.Topics, err, c.refusal)
			}
		}
	})
}

func TestSelectFromAConnector(t *testing.T) {
	t.Parallel()
	source, target := onLoopback(t).withTopics("payments", "audit"), onLoopback(t)
	worker, err := connecttest.NewWorker(t.Context(), target.broker.ListenAddrs())
	check(t, err)
	defer worker.Close()
	connect, err := connectrest.New(worker.URL)
	check(t, err)
	defer connect.CloseIdleConnections()
	from, to := source.broker.ListenAddrs()[0], target.broker.ListenAddrs()[0]
	_, err = connect.Create(t.Context(), connectrest.CreateRequest{Name: "dr", InitialState: connectrest.StateStopped, Config: connectrest.Config{
		"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": `orders,payments,refunds\.eu`,
		"source.cluster.alias": "eu", "source.cluster.bootstrap.servers": from, "target.cluster.bootstrap.servers": to,
	}})
	check(t, err)

	_, err = connect.AwaitStopped(t.Context(), "dr")
	check(t, err)

	if _, err := compare.ReadConnector(t.Context(), connect, "other"); !errors.Is(err, compare.ErrInvalid) {
		t.Errorf("an unknown connector: got %v, want ErrInvalid", err)
	}
	connector, err := compare.ReadConnector(t.Context(), connect, "dr")
	check(t, err)
	if connector.Source != from || connector.Target != to {
		t.Errorf("got the brokers %s and %s, want %s and %s", connector.Source, connector.Target, from, to)
	}
	for _, c := range []struct {
		named   topics
		pattern string
		want    topics
		further []string // warnings
	}{
		{
			want:    topics{"orders": "eu.orders", "payments": "eu.payments"},
			further: []string{"the connector's config lists topics that the source does not have, so their copies are not compared: refunds.eu"},
		},
		{pattern: "audit|pay.*", want: topics{"payments": "eu.payments"}},
		{named: topics{"orders": ""}, want: topics{"orders": "eu.orders"}},
	} {
		o := compare.Options{Source: source.options, Target: target.options, Topics: c.named}
		warnings, err := o.Select(t.Context(), compare.Selection{Connector: connector, Pattern: c.pattern})
		warnsOfStop := len(warnings) > 0 && strings.Contains(warnings[0], "is not running") && slices.Equal(warnings[1:], c.further)
		if err != nil || !warnsOfStop || !maps.Equal(o.Topics, c.want) || !o.ReadUncommitted {
			t.Errorf("%v, %q: got %v, %q, %v and ReadUncommitted %t, want %v uncommitted, and a warning that the connector is stopped", c.named, c.pattern, o.Topics, warnings, err, o.ReadUncommitted, c.want)
		}
	}
	other, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID("other"))
	check(t, err)
	defer other.Close()
	o := compare.Options{Source: source.options, Target: []kgo.Opt{kgo.SeedBrokers(other.ListenAddrs()...)}}
	if warnings, err := o.Select(t.Context(), compare.Selection{Connector: connector}); err != nil || len(warnings) != 3 || !strings.Contains(warnings[0], "workers' cluster") {
		t.Errorf("another target: got %q and %v, want a warning about the workers' cluster", warnings, err)
	}

	source.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Metadata}, Topic: "refunds.eu", Err: kerr.TopicAuthorizationFailed, Count: -1})
	o = compare.Options{Source: source.options, Target: target.options}
	if _, err := o.Select(t.Context(), compare.Selection{Connector: connector}); err != nil || o.Topics["refunds.eu"] == "" {
		t.Errorf("a hidden topic: got %v and %v, want refunds.eu among the topics", o.Topics, err)
	}
}

func TestSelectNamesTheClusterThatDoesNotAnswer(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1), start(t, 1)
		target.broker.Close()
		o := compare.Options{Source: source.options, Target: append(target.options, kgo.RequestRetries(0))}
		_, err := o.Select(t.Context(), compare.Selection{Pattern: ".*"})
		if failed, ok := errors.AsType[*compare.ClusterError](err); !ok || failed.Side != "target" {
			t.Errorf("got %v, want a ClusterError of the target", err)
		}
	})
}

func TestRunReportsWhatTheTargetLacks(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 2).write(changed(orders(0, 1), func(_ int, r *kgo.Record) { r.Partition = 1 }))
		o := options(source, start(t, 1))
		if err := run(t, o, compare.NotProven).Err(); !errors.Is(err, compare.ErrNoPartition) || errors.Is(err, compare.ErrNoTopic) {
			t.Errorf("got %v, want ErrNoPartition only", err)
		}
		o.Topics["orders"] = "absent"
		if err := run(t, o, compare.NotProven).Err(); !errors.Is(err, compare.ErrNoTopic) {
			t.Errorf("got %v, want ErrNoTopic", err)
		}
	})
}

func TestRunAdvisesAGoCallerInTheTermsOfOptions(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 2).write(changed(orders(0, 1), func(_ int, r *kgo.Record) { r.Partition = 1 }))
		o := options(source, start(t, 1))
		for _, tt := range []struct{ source, target, want string }{
			{"orders", "orders", "add the partition to the target topic, and compare again"},
			{"orders", "absent", "give it in Options.Topics"},
			{"absent", "orders", "check Options.Source"},
		} {
			o.Topics = map[string]string{tt.source: tt.target}
			_, err := compare.Run(t.Context(), o)
			if next := advice.Of(err).Next; !strings.Contains(next, tt.want) {
				t.Errorf("%v: the next step is %q, want %q", err, next, tt.want)
			}
		}
	})
}
