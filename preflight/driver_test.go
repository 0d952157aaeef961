package preflight_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const prefixes = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy"

// validDriver copies in one direction, and runs nothing else.
func validDriver(pairs ...string) map[string]string {
	p := map[string]string{
		"clusters":                          "A, B",
		"A.bootstrap.servers":               "a:9092",
		"B.bootstrap.servers":               "b:9092",
		"A->B.enabled":                      "true",
		"A->B.topics":                       "orders,payments",
		"A->B.emit.offset-syncs.enabled":    "false",
		"heartbeats.replication.enabled":    "false",
		"emit.heartbeats.enabled":           "false",
		"emit.checkpoints.enabled":          "false",
		"sync.topic.configs.enabled":        "false",
		"sync.topic.acls.enabled":           "false",
		"tasks.max":                         "4",
		"replication.policy.class":          identity,
		"B.producer.compression.type":       "lz4",
		"A.consumer.isolation.level":        "read_committed",
		"offset.storage.replication.factor": "3",
	}
	for i := 0; i < len(pairs); i += 2 {
		p[pairs[i]] = pairs[i+1]
		if pairs[i+1] == "" {
			delete(p, pairs[i])
		}
	}
	return p
}

func TestLintDriver(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		set  []string
		want []string // in addition to driver/no-rest; "none" if no flow copies
	}{
		"sound":                              {},
		"no clusters":                        {[]string{"clusters", ""}, []string{"block driver/clusters clusters", "block driver/flow A->B.emit.offset-syncs.enabled", "block driver/flow A->B.enabled", "block driver/flow A->B.topics", "warn driver/unknown-key A.bootstrap.servers", "warn driver/unknown-key A.consumer.isolation.level", "warn driver/unknown-key B.bootstrap.servers", "warn driver/unknown-key B.producer.compression.type", "none"}},
		"one cluster":                        {[]string{"clusters", "A", "A->B.enabled", "", "A->B.topics", "", "A->B.emit.offset-syncs.enabled", ""}, []string{"block driver/clusters clusters", "warn driver/unknown-key B.bootstrap.servers", "warn driver/unknown-key B.producer.compression.type", "none"}},
		"an alias twice":                     {[]string{"clusters", "A,B,A"}, []string{"block driver/clusters A"}},
		"no addresses":                       {[]string{"B.bootstrap.servers", ""}, []string{"block driver/clusters B.bootstrap.servers"}},
		"an arrow that was lost":             {[]string{"A->B.enabled", "", "A-B.enabled", "true"}, []string{"block driver/flow", "block driver/flow A-B.enabled", "none"}},
		"an alias that is not there":         {[]string{"A->C.topics", "x"}, []string{"block driver/flow A->C.topics"}},
		"what a flow that is not there says": {[]string{"A->C.nonsense", "x", "C->B.nonsense", "x"}, []string{"block driver/flow A->C.nonsense", "block driver/flow C->B.nonsense"}},
		"a chain is no loop":                 {[]string{"clusters", "A,B,C", "C.bootstrap.servers", "c:9092", "B->C.enabled", "true", "B->C.topics", "orders", "B->C.emit.offset-syncs.enabled", "false"}, nil},
		"one direction keeps names":          {[]string{"B->A.replication.policy.class", prefixes, "B->A.enabled", "true", "B->A.topics", "orders", "B->A.emit.offset-syncs.enabled", "false"}, nil},
		"the other one does":                 {[]string{"A->B.replication.policy.class", prefixes, "B->A.enabled", "true", "B->A.topics", "orders", "B->A.emit.offset-syncs.enabled", "false"}, nil},
		"no flow, and nothing is said":       {[]string{"clusters", "A", "A->B.enabled", "", "A->B.topics", "", "A->B.emit.offset-syncs.enabled", "", "emit.heartbeats.enabled", "", "emit.checkpoints.enabled", ""}, []string{"block driver/clusters clusters", "warn driver/unknown-key B.bootstrap.servers", "warn driver/unknown-key B.producer.compression.type", "none"}},
		"a setting that no consumer has":     {[]string{"A->B.source.consumer.zzzz.qqqq", "1"}, []string{"warn driver/unknown-key A->B.source.consumer.zzzz.qqqq"}},
		"a flow to itself":                   {[]string{"A->A.enabled", "true"}, []string{"block driver/flow A->A.enabled"}},
		"nothing enabled":                    {[]string{"A->B.enabled", "yes"}, []string{"block driver/flow", "block driver/flow A->B.enabled", "none"}},
		"a space after true":                 {[]string{"B->A.enabled", "true "}, []string{"block driver/flow B->A.enabled"}},
		"a loop":                             {[]string{"B->A.enabled", "true", "B->A.topics", "orders", "B->A.emit.offset-syncs.enabled", "false"}, []string{"block driver/loop A->B"}},
		"a loop by regexes": {[]string{"A->B.topics", "order.*", "B->A.enabled", "true", "B->A.topics", "ord.*", "B->A.emit.offset-syncs.enabled", "false"}, []string{
			"block driver/loop A->B", "info config/topics-wide A->B.topics", "info config/topics-wide B->A.topics",
		}},
		"both directions, no topic in common": {[]string{"B->A.enabled", "true", "B->A.topics", "refunds", "B->A.emit.offset-syncs.enabled", "false"}, []string{"warn driver/loop A->B"}},
		"both directions, other names":        {[]string{"replication.policy.class", "", "B->A.enabled", "true", "B->A.topics", "orders", "B->A.emit.offset-syncs.enabled", "false"}, nil},
		"what is on by default":               {[]string{"emit.heartbeats.enabled", "", "emit.checkpoints.enabled", ""}, []string{"info driver/default-on emit.checkpoints.enabled", "info driver/default-on emit.heartbeats.enabled", "warn config/checkpoints A->B.emit.offset-syncs.enabled"}},
		"keys that do not exist": {[]string{"refresh.topics.interval.ms", "1", "emit.checkpoints.interval.ms", "1", "default.replication.factor", "3", "A->B.tpoics", "x", "A.auto.offset.reset", "latest", "our.note", "x"}, []string{
			"warn driver/unknown-key A->B.tpoics", "warn driver/unknown-key A.auto.offset.reset", "warn driver/unknown-key default.replication.factor", "warn driver/unknown-key emit.checkpoints.interval.ms",
			"warn driver/unknown-key our.note", "warn driver/unknown-key refresh.topics.interval.ms",
		}},
		"a client without an alias": {[]string{"producer.linger.ms", "100"}, []string{"warn driver/unknown-key producer.linger.ms"}},
		"keys of the two others":    {[]string{"A->B.groups", "g", "sync.group.offsets.enabled", "false", "heartbeats.topic.replication.factor", "1", "B.offset.flush.timeout.ms", "1", "A.sasl.mechanism", "PLAIN", "security.protocol", "SASL_SSL"}, nil},
		"keys of the workers":       {[]string{"task.shutdown.graceful.timeout.ms", "1", "worker.sync.timeout.ms", "1"}, nil},
		"a flow that skips":         {[]string{"A->B.consumer.auto.offset.reset", "latest"}, []string{"warn config/reset-rule A->B.consumer.auto.offset.reset"}},
		"the consumer of a cluster": {[]string{"A.consumer.auto.offset.reset", "latest"}, []string{"warn config/reset-rule A->B.source.consumer.auto.offset.reset"}},
		"a prefix that is not read": {[]string{"A->B.producer.acks", "1"}, []string{"warn config/unread-prefix A->B.producer.acks"}},
		"syncs on":                  {[]string{"sync.topic.acls.enabled", ""}, []string{"info config/acl-sync A->B.sync.topic.acls.enabled"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := []string{"info driver/no-rest"}
			for _, w := range c.want {
				if w == "none" { // no flow copies
					want = slices.DeleteFunc(want, func(s string) bool { return s == "info driver/no-rest" })
				} else {
					want = append(want, w)
				}
			}
			_, findings := preflight.LintDriver(validDriver(c.set...), connectrest.KafkaVersion(4, 3))
			got := summarize(t, findings)
			slices.Sort(want)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("findings (-want +got):\n%s\n%v", diff, findings)
			}
		})
	}
}

// The configs match those that dedicated mode gives its connectors.
func TestAFlowHasTheConfigsOfItsThreeConnectors(t *testing.T) {
	t.Parallel()
	flows, _ := preflight.LintDriver(validDriver("emit.heartbeats.enabled", "true", "A.sasl.mechanism", "PLAIN", "A->B.tasks.max", "8", "our.note", "x", "groups", "g", "transaction.boundary", "poll"), connectrest.KafkaVersion(4, 3))
	var names []string
	for _, f := range flows {
		names = append(names, fmt.Sprintf("%s->%s %t", f.Source, f.Target, f.Enabled))
	}
	if want := []string{"A->B true", "B->A false"}; !slices.Equal(names, want) {
		t.Fatalf("flows %q, want %q", names, want)
	}
	f := flows[0]
	for key, want := range map[string]string{
		"connector.class":                   mirrorSource,
		"name":                              "MirrorSourceConnector",
		"enabled":                           "true",
		"source.cluster.alias":              "A",
		"target.cluster.alias":              "B",
		"topics":                            "orders,payments",
		"tasks.max":                         "8",
		"groups":                            "g",
		"source.cluster.bootstrap.servers":  "a:9092",
		"source.cluster.sasl.mechanism":     "PLAIN",
		"source.consumer.sasl.mechanism":    "PLAIN",
		"source.consumer.isolation.level":   "read_committed",
		"target.producer.compression.type":  "lz4",
		"target.producer.bootstrap.servers": "b:9092",
	} {
		if f.Copying[key] != want {
			t.Errorf("%s is %q, want %q", key, f.Copying[key], want)
		}
	}
	for _, key := range []string{"our.note", "transaction.boundary", "clusters", "offset.storage.replication.factor"} {
		if _, there := f.Copying[key]; there {
			t.Errorf("%s is in the connector's config", key)
		}
	}
	if f.Checkpoints["name"] != "MirrorCheckpointConnector" || f.Heartbeats["connector.class"] != "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector" {
		t.Errorf("%v, %v", f.Checkpoints, f.Heartbeats)
	}
	if flows[1].Copying["enabled"] != "false" {
		t.Errorf("a flow that is not enabled has enabled=%q", flows[1].Copying["enabled"])
	}
}

// A widely copied example that has lost its arrows.
func TestTheBackgroundDocumentsProperties(t *testing.T) {
	t.Parallel()
	text := map[string]string{
		"clusters":                              "SITE-A, SITE-B",
		"SITE-A.bootstrap.servers":              "node-a1:9092,node-a2:9092",
		"SITE-B.bootstrap.servers":              "node-b1:9092,node-b2:9092",
		"SITE-A-SITE-B.enabled":                 "true",
		"SITE-B-SITE-A.enabled":                 "true",
		"SITE-A-SITE-B.topics":                  "order.*, user.*",
		"SITE-A-SITE-B.groups":                  "order-service, user-service",
		"SITE-B-SITE-A.topics":                  "order.*, user.*",
		"emit.heartbeats.enabled":               "true",
		"emit.checkpoints.enabled":              "true",
		"emit.heartbeats.interval.ms":           "5000",
		"emit.checkpoints.interval.ms":          "10000",
		"replication.policy.class":              identity,
		"default.replication.factor":            "3",
		"heartbeats.topic.replication.factor":   "3",
		"checkpoints.topic.replication.factor":  "3",
		"offset-syncs.topic.replication.factor": "3",
		"sync.topic.acls.enabled":               "false",
		"refresh.topics.interval.ms":            "600000",
		"refresh.groups.interval.ms":            "600000",
		"producer.compression.type":             "lz4",
		"producer.buffer.memory":                "67108864",
	}
	scopes := func(properties map[string]string, check string) []string {
		var out []string
		_, findings := preflight.LintDriver(properties, connectrest.KafkaVersion(3, 9))
		for _, f := range findings {
			if f.Check == check {
				out = append(out, f.Scope)
			}
		}
		return out
	}
	if got, want := scopes(text, "driver/unknown-key"), []string{
		"default.replication.factor", "emit.checkpoints.interval.ms", "emit.heartbeats.interval.ms", "producer.buffer.memory", "producer.compression.type",
		"refresh.groups.interval.ms", "refresh.topics.interval.ms",
	}; !slices.Equal(got, want) {
		t.Errorf("keys that do not exist: %q, want %q", got, want)
	}
	if got := scopes(text, "driver/flow"); len(got) != 6 { // five arrows, and nothing enabled
		t.Errorf("arrows: %q", got)
	}
	right := map[string]string{}
	for key, value := range maps.All(text) {
		right[strings.NewReplacer("SITE-A-SITE-B.", "SITE-A->SITE-B.", "SITE-B-SITE-A.", "SITE-B->SITE-A.").Replace(key)] = value
	}
	if got := scopes(right, "driver/loop"); !slices.Equal(got, []string{"SITE-A->SITE-B"}) {
		t.Errorf("with the arrows in place both sites copy the same names to each other: %q", got)
	}
	if got := scopes(right, "config/topic-config-sync"); len(got) != 2 {
		t.Errorf("config sync is on by default: %q", got)
	}
}

// No user input makes the linter fail, or return a finding that a plan would reject.
func FuzzLintDriver(f *testing.F) {
	f.Add("clusters", "A,B", "A->B.topics", "(")
	f.Add("A-B.enabled", "true", "->", ".")
	f.Add("clusters", ",,a", "a->a.", "\x00")
	f.Fuzz(func(t *testing.T, k1, v1, k2, v2 string) {
		properties := validDriver("B->A.enabled", "true")
		properties[k1], properties[k2] = v1, v2
		for _, v := range []connectrest.Version{{}, connectrest.KafkaVersion(4, 3)} {
			_, findings := preflight.LintDriver(properties, v)
			for _, f := range findings {
				if f.Detail == "" || strings.Contains(f.Detail, "\n") {
					t.Errorf("%s: %q", f.Check, f.Detail)
				}
			}
		}
	})
}

// The arrow of a flow is part of its keys.
func ExampleLintDriver() {
	flows, findings := preflight.LintDriver(map[string]string{
		"clusters":            "A, B",
		"A.bootstrap.servers": "a:9092",
		"B.bootstrap.servers": "b:9092",
		"A-B.enabled":         "true",
	}, connectrest.KafkaVersion(4, 3))
	for _, f := range flows {
		fmt.Println(f.Source, f.Target, f.Enabled)
	}
	fmt.Println(findings[1])
	// Output:
	// A B false
	// B A false
	// block driver/flow A-B.enabled: nothing reads A-B.enabled; did you mean A->B.enabled?
}

// A similar valid key is suggested, after the alias or flow prefix of the given key.
func TestAPropertyThatNothingReadsIsExplained(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{
		"producer.linger.ms":   "dedicated mode reads client settings only with an alias prefix: ALIAS.producer.linger.ms",
		"A->B.topcis":          "nothing reads A->B.topcis; did you mean A->B.topics?",
		"exactly.once.support": "dedicated mode reads this key only with a flow prefix: SOURCE->TARGET.exactly.once.support",
		"sasl.mechanisms":      "nothing reads sasl.mechanisms; did you mean sasl.mechanism?",
		"task.max":             "nothing reads task.max; did you mean tasks.max?",
		"A.replication.factor": "nothing reads A.replication.factor; did you mean replication.factor, or SOURCE->TARGET.replication.factor?",
		"B.task.max":           "nothing reads B.task.max; did you mean tasks.max, or SOURCE->TARGET.tasks.max?",
		"A.sasl.mechanisms":    "nothing reads A.sasl.mechanisms; did you mean A.sasl.mechanism?",
		"topics.blacklist":     "nothing reads topics.blacklist; this version of MirrorMaker 2 does not have the key",
		"zzzz.qqqq.wwww":       "nothing reads zzzz.qqqq.wwww",
	} {
		_, findings := preflight.LintDriver(validDriver(key, "1"), connectrest.KafkaVersion(4, 3))
		i := slices.IndexFunc(findings, func(f offsetmap.Finding) bool { return f.Scope == key })
		if i < 0 || findings[i].Check != "driver/unknown-key" || findings[i].Detail != want {
			t.Errorf("%s: %v, want %q", key, findings, want)
		}
	}
}

func oneFlow(pairs ...string) map[string]string {
	p := map[string]string{"clusters": "A,B", "A.bootstrap.servers": "a:1", "B.bootstrap.servers": "b:1", "A->B.enabled": "true"}
	for pair := range slices.Chunk(pairs, 2) {
		p[pair[0]] = pair[1]
	}
	return p
}

func TestAFlowIsConverted(t *testing.T) {
	t.Parallel()
	const login = `PlainLoginModule required username="mm2" password="${env:P}";`
	properties := oneFlow("topics", "orders", "groups", "billing", "config.providers", "env",
		"A.sasl.jaas.config", login, "A.ssl.key.password", password, "A.admin.bootstrap.servers", "admin:1",
		"A.client.rack", "x", "A.consumer.client.rack", "x", "A.consumer.ssl.endpoint.identification.algorithm", "",
		"B.producer.linger.ms", "5", "B.producer.acks", "1", "A->B.producer.override.acks", "all", "A->B.target.producer.retries", "1", "B.header.converter", "Ours")
	got, err := preflight.ConvertFlow(properties, "A->B", version("4.3.1"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(connectrest.Config{
		"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": "orders",
		"source.cluster.alias": "A", "source.cluster.bootstrap.servers": "a:1", "source.cluster.sasl.jaas.config": login,
		"source.admin.bootstrap.servers": "admin:1", "source.consumer.client.rack": "x", "source.consumer.ssl.endpoint.identification.algorithm": "",
		"target.cluster.alias": "B", "target.cluster.bootstrap.servers": "b:1",
		"producer.override.bootstrap.servers": "b:1", "producer.override.linger.ms": "5", "producer.override.acks": "all",
		"key.converter": bytesOf, "value.converter": bytesOf, "header.converter": "Ours",
	}, got.Copying.Config); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{
		"config.providers", "groups", "source.cluster.client.rack", "source.cluster.ssl.key.password", "target.cluster.header.converter", "target.producer.acks", "target.producer.retries",
	}, slices.Sorted(maps.Keys(got.Copying.Left))); diff != "" {
		t.Error(diff)
	}
	if got.Checkpoints.Config["groups"] != "billing" || !strings.HasSuffix(got.Heartbeats.Config["connector.class"], "HeartbeatConnector") {
		t.Errorf("checkpoints %v, heartbeats %v", got.Checkpoints.Config, got.Heartbeats.Config)
	}
	if back, err := preflight.ConvertFlow(properties, "B->A", version("4.3.1")); err != nil || back.Copying.Config["enabled"] != "false" {
		t.Errorf("a flow that is run for its heartbeats would copy: %v", err)
	}
	if _, err := preflight.ConvertFlow(properties, "A->C", version("4.3.1")); err == nil {
		t.Error("a flow that is not there was converted")
	}
}

func TestDedicatedModeAsThePreviousReplicator(t *testing.T) {
	t.Parallel()
	for want, properties := range map[string]map[string]string{
		"mm2-offsets.A.internal A-mm2":  oneFlow("group.id", "unread", "A.offset.storage.topic", "unread"),
		"of-b ours":                     oneFlow("B.offset.storage.topic", "of-b", "B.group.id", "ours"),
		"top A-mm2":                     oneFlow("B.offset.storage.topic", "of-b", "offset.storage.topic", "top"),
		"config provider":               oneFlow("B.group.id", "${env:G}"),
		"two topics":                    oneFlow("A->B.offsets.storage.topic", "own"),
		"differs from the source alias": oneFlow("A->B.source.cluster.alias", "C"),
		"no replication flow":           oneFlow("clusters", "A,C"),
	} {
		flow, err := preflight.DriverPredecessor(properties, "A->B")
		got := flow.OffsetsTopic + " " + flow.Group
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestALoginThatIsNotUnderstoodIsLeftOut(t *testing.T) {
	t.Parallel()
	for _, options := range []string{
		`"password"="hunter2";`, `password/**/="hunter2";`, `password="${env:P}"; // was hunter2`,
		`password:"hunter2";`, `username="mm2 password="hunter2";`, `username=mm2,password=hunter2;`,
		`username=mm2 password=${env:P};`, `client-secret='${env:P}' ;`, `${file:/secrets:options};`, `;`,
	} {
		got, err := preflight.ConvertFlow(oneFlow("A.sasl.jaas.config", "a.PlainLoginModule required "+options), "A->B", version("4.3.1"))
		if _, kept := got.Copying.Config["source.cluster.sasl.jaas.config"]; err != nil || kept == strings.Contains(options, "hunter2") {
			t.Errorf("%s: kept is %t, error %v", options, kept, err)
		}
	}
}

func TestConvertListsEveryPropertyThatItDrops(t *testing.T) {
	t.Parallel()
	want := map[string]string{
		"\ufeffA->B.topics":    "dedicated mode does not read it either: it contains the invisible character U+FEFF",
		"producer.linger.ms":   "dedicated mode does not read it either",
		"A->C.topics":          "it belongs to another flow",
		"C.bootstrap.servers":  "it belongs to another cluster",
		"offset.storage.topic": "it configures dedicated mode or its workers, not a connector",
		"bootstrap.servers":    "both clusters override it",
		"tasks.max":            "A->B.tasks.max overrides it",
	}
	properties := oneFlow("clusters", "A,B,C", "A->B.tasks.max", "2", "replication.factor", "3")
	for key := range want {
		properties[key] = "1"
	}
	got, err := preflight.ConvertFlow(properties, "A->B", version("4.3.1"))
	if diff := cmp.Diff(want, got.Copying.Left); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if _, err := preflight.ConvertFlow(oneFlow("clusters", `"A,B"`), "A->B", version("4.3.1")); err == nil || !strings.Contains(err.Error(), "the quotes are part of the value") {
		t.Errorf("clusters in quotes: %v", err)
	}
}

func TestSpacesAroundTheArrowAreNamed(t *testing.T) {
	t.Parallel()
	_, findings := preflight.LintDriver(oneFlow("A", "-> B.topics = orders"), connectrest.KafkaVersion(4, 3))
	findings = slices.DeleteFunc(findings, func(f offsetmap.Finding) bool { return f.Scope != "A" })
	if len(findings) != 1 || findings[0].Severity != offsetmap.Block || !strings.Contains(findings[0].Detail, "without spaces around the arrow") {
		t.Errorf("findings: %v", findings)
	}
}

func TestLintDriverSuggestsOnlyKeysThatAreRead(t *testing.T) {
	t.Parallel()
	unread := func(key string) string {
		_, findings := preflight.LintDriver(validDriver(key, "1"), connectrest.KafkaVersion(3, 8))
		for _, f := range findings {
			if f.Check == "driver/unknown-key" && f.Scope == key {
				return f.Detail
			}
		}
		return ""
	}
	suggested := 0
	for _, prefix := range []string{"", "A.", "A->B."} {
		for _, name := range []string{"topics", "group", "clusters", "emit.offset-syncs.enabled", "sync.group.offsets.enable", "exactly.once.suport", "emit.enabled"} {
			_, keys, ok := strings.Cut(unread(prefix+name), "did you mean ")
			if !ok {
				continue
			}
			for key := range strings.SplitSeq(strings.TrimSuffix(keys, "?"), ", or ") {
				suggested++
				if detail := unread(strings.Replace(key, "SOURCE->TARGET", "A->B", 1)); detail != "" {
					t.Errorf("%s is suggested for %s, but %s", key, prefix+name, detail)
				}
			}
		}
	}
	if suggested < 10 {
		t.Errorf("%d keys were suggested, want at least 10", suggested)
	}
}

func TestConvertFlow_ListsAWithheldSettingOfACustomPolicy(t *testing.T) {
	t.Parallel()
	const key = "replication.policy.mapping"
	got, err := preflight.ConvertFlow(oneFlow(key, "orders=<line 5>"), "A->B", version("4.3.1"))
	if err != nil || !strings.Contains(got.Copying.Left[key], "add the setting yourself") {
		t.Errorf("got %q and %v, want %s to be listed as left out", got.Copying.Left, err, key)
	}
	if _, err := preflight.ConvertFlow(oneFlow("replication.policy.class", "a.B #<line 5>"), "A->B", version("4.3.1")); err == nil {
		t.Error("a broken replication.policy.class was converted; want an error")
	}
}

func TestConvertFlow_NamesThePropertiesAsTheyAreWritten(t *testing.T) {
	t.Parallel()
	got, err := preflight.ConvertFlow(oneFlow(
		"A.ssl.key.password", password, "source.cluster.ssl.key.password", password, "B.producer.pin", "<line 5>", "A->B.groups", "billing", "B.key.converter", "<line 6>",
	), "A->B", version("4.3.1"))
	if diff := cmp.Diff(map[string][]string{
		"source.cluster.ssl.key.password": {"source.cluster.ssl.key.password", "A.ssl.key.password"},
		"producer.override.pin":           {"B.producer.pin"},
		"groups":                          {"A->B.groups"},
		"key.converter":                   {"B.key.converter"},
		"target.cluster.key.converter":    {"B.key.converter"},
	}, got.Copying.LeftFrom); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	for _, key := range []string{"A.security.protocol", "B.producer.acks", "A->B.topics", "tasks.max"} {
		if _, err := preflight.ConvertFlow(oneFlow(key, "1 #<line 5>"), "A->B", version("4.3.1")); err == nil || !strings.HasPrefix(err.Error(), key+" is ") {
			t.Errorf("got %v, want a refusal that names %s", err, key)
		}
	}
}

func TestLintDriver_AFlowThatRunsIsEnabledAsItsConnectorReadsIt(t *testing.T) {
	t.Parallel()
	topLevel := oneFlow("enabled", "true", "B->A.enabled", "FALSE ")
	delete(topLevel, "A->B.enabled")
	for name, c := range map[string]struct {
		properties map[string]string
		want       bool
	}{
		"a space":                    {oneFlow("A->B.enabled", "TRUE "), true},
		"a space without heartbeats": {oneFlow("A->B.enabled", "true ", "emit.heartbeats.enabled", "false"), false},
		"a space in both":            {oneFlow("A->B.enabled", "true ", "emit.heartbeats.enabled", "true "), false},
		"the flow's own heartbeats":  {oneFlow("A->B.enabled", "true\t", "emit.heartbeats.enabled", "false", "A->B.emit.heartbeats.enabled", "true"), true},
		"at the top level":           {topLevel, true},
	} {
		flows, findings := preflight.LintDriver(c.properties, version("4.3.1"))
		flows = slices.DeleteFunc(flows, func(f preflight.DriverFlow) bool { return !f.Enabled })
		if copies := len(flows) == 1; copies != c.want || (preflight.Blocked(findings) == nil) != c.want {
			t.Errorf("%s: %d flows copy, with the findings %v; want a copy: %t", name, len(flows), findings, c.want)
		}
	}
}

func TestLintDriver_RefusesAFileThatIsTooLarge(t *testing.T) {
	t.Parallel()
	for _, size := range []struct{ clusters, keys int }{{3000, 0}, {101, 0}, {50, 5000}} {
		properties := oneFlow()
		for i := range size.clusters - 2 {
			properties["clusters"] += fmt.Sprint(",c", i)
		}
		for i := range size.keys {
			properties[fmt.Sprint("key.", i)] = "1"
		}
		if _, findings := preflight.LintDriver(properties, version("4.3.1")); len(findings) != 1 || !strings.Contains(findings[0].Detail, "too large") {
			t.Errorf("%+v: got %d findings, want only the refusal", size, len(findings))
		}
		if _, err := preflight.ConvertFlow(properties, "A->B", version("4.3.1")); !strings.Contains(fmt.Sprint(err), "too large") {
			t.Errorf("%+v: got %v, want a refusal", size, err)
		}
	}
}

func TestLint_LimitsTheSearchForMisspellings(t *testing.T) {
	t.Parallel()
	properties := oneFlow("topisc", "a")
	for i := range 1000 {
		properties[fmt.Sprint("k", i)] = "1"
	}
	_, findings := preflight.LintDriver(properties, version("4.3.1"))
	if !slices.ContainsFunc(findings, func(f offsetmap.Finding) bool { return f.Detail == "nothing reads topisc" }) {
		t.Error("want the last unknown key to be named without a suggestion")
	}
	findings = preflight.Lint(properties, preflight.LintOptions{Version: version("4.3.1")})
	if !slices.ContainsFunc(findings, func(f offsetmap.Finding) bool { return f.Check == "config/unknown-key" && f.Unmade }) {
		t.Error("want the connector's remaining keys to be reported as not checked")
	}
}

func TestConvertFlow_KeepsTheSettingsOfTheWorkersConverter(t *testing.T) {
	t.Parallel()
	got, err := preflight.ConvertFlow(oneFlow("B.value.converter", "Json", "B.value.converter.schemas.enable", "false"), "A->B", version("4.3.1"))
	if err != nil || got.Copying.Config["value.converter.schemas.enable"] != "false" {
		t.Errorf("got %v and %v, want the converter's setting", got.Copying.Config, err)
	}
}
