package preflight_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const regexRouter = "org.apache.kafka.connect.transforms.RegexRouter"

type stringMap = map[string]string

func plainConfig(changes stringMap) connectrest.Config {
	config := connectrest.Config{"source.cluster.alias": "old", "target.cluster.alias": "new", "replication.policy.class": identity}
	maps.Copy(config, changes)
	return config
}

func router(regex, replacement string) stringMap {
	return stringMap{"transforms": "r", "transforms.r.type": regexRouter, "transforms.r.regex": regex, "transforms.r.replacement": replacement}
}

func TestRenamedGivesEachTopicItsTarget(t *testing.T) {
	t.Parallel()
	prefixed := stringMap{"replication.policy.class": "org.apache.kafka.connect.mirror.DefaultReplicationPolicy"}
	for name, c := range map[string]struct{ config, rename, want stringMap }{ // an empty target: not copied
		"a mix":               {nil, stringMap{"a.b": "c"}, stringMap{"a.b": "c", "a-b": "a-b", "a.b2": "a.b2", "heartbeats": "", "my-heartbeats": "my-heartbeats"}},
		"a chain":             {nil, stringMap{"a": "b", "b": "c"}, stringMap{"a": "b", "b": "c"}},
		"a swap":              {nil, stringMap{"a": "b", "b": "a"}, stringMap{"a": "b", "b": "a"}},
		"heartbeats":          {nil, stringMap{"heartbeats": "beats"}, stringMap{"heartbeats": "beats"}},
		"a name like a key's": {nil, stringMap{"password": "token"}, stringMap{"password": "token"}},
		"a dot in the alias":  {stringMap{"source.cluster.alias": "eu.1"}, stringMap{"a": "b"}, stringMap{"a": "b", "c": "c"}},
		"prefixed names":      {prefixed, stringMap{"a": "b"}, stringMap{"a": "b", "c": "old.c", "new.c": "", "x.new.c": "", "renew.c": "old.renew.c"}},
	} {
		plain := plainConfig(c.config)
		config, err := preflight.Renamed(plain, c.rename)
		if err != nil || !maps.Equal(plain, plainConfig(c.config)) {
			t.Fatalf("%s: %v; the plain config is now %v", name, err, plain)
		}
		config = config.Redacted() // as plans and reports have it
		copies, err := preflight.TopicFilter(config, connectrest.KafkaVersion(3, 9))
		if err != nil {
			t.Fatal(err)
		}
		for topic, want := range c.want {
			got := ""
			if copied, _ := copies(topic); copied {
				got, err = preflight.TargetTopic(config, topic)
			}
			if got != want || err != nil {
				t.Errorf("%s: %s is written to %q (%v), want %q", name, topic, got, err, want)
			}
		}
		if own, err := preflight.FlowTopicsOf(config); err != nil || own.SyncsOnSource != "mm2-offset-syncs.new.internal" {
			t.Errorf("%s: %+v, %v", name, own, err)
		}
	}
}

func TestRenamedRefusesAWrongMapping(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]struct{ config, rename stringMap }{
		"a and b would both be written to c": {nil, stringMap{"a": "c", "b": "c"}},
		"b and a would both be written to b": {stringMap{"topics": "a,b"}, stringMap{"a": "b"}},
		"does not copy pay_dr (topics=pay)":  {stringMap{"topics": "pay"}, stringMap{"pay_dr": "x"}},
		"the target topic of a":              {nil, stringMap{"a": ""}},
		`"a b"`:                              {nil, stringMap{"a b": "c"}},
		"already has transforms=r":           {router("a", "b"), stringMap{"c": "d"}},
		"com.example.Policy":                 {stringMap{"replication.policy.class": "com.example.Policy"}, stringMap{"a": "b"}},
	} {
		if _, err := preflight.Renamed(plainConfig(c.config), c.rename); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestARegexRouterIsFollowedOnlyIfItIsUnderstood(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ regex, replacement, want string }{ // an empty want: blocked
		{"orders", "orders-copy", "orders-copy"},
		{"order", "x", "orders"},
		{"(.*)", "$1_dr", "orders_dr"},
		{".*", "eu.$0", "eu.orders"},
		{"orders", "$0-2", "orders-2"},
		{"(or)(ders)", "$2$10", "dersor0"},
		{"or|orders", "x", "xders"}, // replaceFirst does not reuse the whole match
		{"orders", "$1", ""},
		{"(.*)", "$01", ""},
		{"(.*)", `\$1`, ""},
		{"(?<n>.*)", "${n}", ""},
		{"[${env:NAME}]", "x", ""},
	} {
		config := plainConfig(router(c.regex, c.replacement))
		got, _ := preflight.TargetTopic(config, "orders")
		for _, f := range preflight.Lint(config, preflight.LintOptions{Version: connectrest.KafkaVersion(4, 3), Topics: []string{"orders"}}) {
			if f.Check == "config/transforms" && f.Severity == offsetmap.Block {
				got = ""
			}
		}
		if got != c.want {
			t.Errorf("%s to %s: got %q, want %q", c.regex, c.replacement, got, c.want)
		}
	}
}

func TestPreflightFollowsRenamedTopics(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	plain := l.config
	use := func(rename stringMap) {
		var err error
		l.config, err = preflight.Renamed(plain, rename)
		l.must(err)
		l.put()
	}
	use(stringMap{"orders": "copy"})
	l.want(l.judge(), "block target/topic-missing copy", "block confirm/target-names replication.policy.class")

	l.question.Attestations.Confirm.TargetNames.Value = offsetmap.RenamedNames
	l.create(l.target, "copy", 1)
	r := l.judge()
	l.want(r, "block target/partition-count copy")
	for _, f := range found(r, "target/partition-count") {
		if f.Acceptable != offsetmap.Never || !strings.Contains(f.Detail, l.target.ListenAddrs()[0]+" --alter --topic copy --partitions 2") {
			t.Errorf("%+v", f)
		}
	}

	l.create(l.target, "whole", 2)
	use(stringMap{"orders": "whole"})
	l.want(l.judge())

	l.config = maps.Clone(plain)
	maps.Copy(l.config, router("orders", "whole"))
	l.put()
	l.want(l.judge(), "warn config/transforms transforms")

	use(stringMap{"orders": "payments"}) // topics is a regex, so only preflight sees the clash
	if len(found(l.judge(), "plan/topic-ambiguous")) == 0 {
		t.Error("two topics may be written to one")
	}
}

func TestOtherConnectorsAreJudgedByTheirRenamedTopics(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	var err error
	l.config, err = preflight.Renamed(l.config, stringMap{"orders": "copy"})
	l.must(err)
	l.create(l.target, "copy", 2)
	l.put()
	facts := l.observe()
	for _, c := range []struct {
		check, reads, writes, topics string
		rename                       stringMap
		want                         bool
	}{
		{"connector/double-writer", "third-1", "target-1", "x", stringMap{"x": "copy"}, true},
		{"connector/double-writer", "third-1", "target-1", "x,payments", stringMap{"x": "y"}, true},
		{"connector/double-writer", "third-1", "target-1", "copy", stringMap{"copy": "y"}, false},
		{"connector/double-writer", "third-1", "target-1", "orders", nil, false},
		{"connector/reverse-flow", "target-1", "source-1", "copy", stringMap{"copy": "orders"}, true},
		{"connector/reverse-flow", "target-1", "source-1", "copy", nil, false},
	} {
		config, err := preflight.Renamed(plainConfig(stringMap{"connector.class": l.config["connector.class"], "topics": c.topics}), c.rename)
		l.must(err)
		f, around := facts, *facts.Surroundings
		f.Surroundings = &around
		around.Connectors = offsetmap.Known([]preflight.OtherConnector{{
			Name: "other", Type: "source", Config: config, Reads: offsetmap.Known(c.reads), Writes: offsetmap.Known(c.writes), Active: offsetmap.Known([]string{}),
			Status: connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateRunning}},
		}})
		if got := found(preflight.Judge(f, l.question), c.check); (len(got) > 0) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
