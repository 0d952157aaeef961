package preflight_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Other MirrorSourceConnectors that the worker really has.
func TestOtherMirrorsOfTheWorker(t *testing.T) {
	t.Parallel()
	const (
		double, reverse = "connector/double-writer other", "connector/reverse-flow other"
		prefixing       = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy"
		running         = connectrest.StateRunning
	)
	// These clusters outlive the workers. A task that is stopping still sends its records, and would
	// otherwise send them to the cluster of another test that gets the same port.
	otherTarget := strings.Join(brokers(t, "third-1", kfake.SeedTopics(2, "orders")).ListenAddrs(), ",")
	otherSource := strings.Join(brokers(t, "third-2").ListenAddrs(), ",")
	for name, c := range map[string]struct {
		state connectrest.State
		pairs func(l *lab) []string
		want  string // severity, id, scope
	}{
		"the same topics": {running, func(*lab) []string { return []string{"topics", "orders"} }, "block " + double},
		"stopped":         {connectrest.StateStopped, func(*lab) []string { return []string{"topics", "orders"} }, "warn " + double},
		"paused":          {connectrest.StatePaused, func(*lab) []string { return []string{"topics", "orders"} }, "warn " + double},
		"other topics":    {running, func(*lab) []string { return []string{"topics", "refunds"} }, ""},
		"excluded topics": {running, func(*lab) []string { return []string{"topics.exclude", "orders,payments"} }, ""},
		"other names": {running, func(*lab) []string {
			return []string{"replication.policy.class", prefixing, "source.cluster.alias", "east"}
		}, ""},
		"an empty alias, other topics": {running, func(*lab) []string {
			return []string{"replication.policy.class", prefixing, "source.cluster.alias", "", "replication.policy.separator", "", "topics", "refunds"}
		}, ""},
		"an empty alias, the same topics": {running, func(*lab) []string {
			return []string{"replication.policy.class", prefixing, "source.cluster.alias", "", "replication.policy.separator", ""}
		}, "block " + double},
		"to another cluster": {running, func(*lab) []string {
			return []string{"producer.override.bootstrap.servers", otherTarget}
		}, ""},
		"to a cluster that is not known": {connectrest.StateStopped, func(l *lab) []string {
			return []string{"topics", "orders", "producer.override.bootstrap.servers", harness.ClosedAddress(l.t)}
		}, "warn " + double},
		"back": {running, func(l *lab) []string {
			return []string{
				"source.cluster.bootstrap.servers", l.config["target.cluster.bootstrap.servers"],
				"producer.override.bootstrap.servers", l.config["source.cluster.bootstrap.servers"],
			}
		}, "block " + reverse},
		"back, with names of its own": {running, func(l *lab) []string {
			return []string{
				"source.cluster.bootstrap.servers", l.config["target.cluster.bootstrap.servers"],
				"producer.override.bootstrap.servers", l.config["source.cluster.bootstrap.servers"],
				"replication.policy.class", prefixing, "source.cluster.alias", "west",
			}
		}, ""},
		"to the source, from elsewhere": {running, func(l *lab) []string {
			return []string{
				"source.cluster.bootstrap.servers", otherSource,
				"producer.override.bootstrap.servers", l.config["source.cluster.bootstrap.servers"],
			}
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			defer l.mirror("other", c.state, c.pairs(l)...)()
			var got []string
			for _, f := range l.judge().Findings {
				if strings.HasPrefix(f.Check, "connector/") {
					got = append(got, string(f.Severity)+" "+f.Check+" "+f.Scope)
				}
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// The active topics show what a connector of another class writes.
func TestWhatOtherClassesHaveWritten(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kind, topics string // the body of GET /connectors/jdbc/topics
		want         string
	}{
		"one of ours":    {"source", `{"jdbc":{"topics":["orders","invoices"]}}`, "block connector/double-writer: the other connector has written to orders, and is RUNNING with 1 task"},
		"others":         {"source", `{"jdbc":{"topics":["invoices"]}}`, ""},
		"a sink's":       {"sink", `{"jdbc":{"topics":["orders"]}}`, ""},
		"not told":       {"source", "", "block connector/double-writer: could not be checked: cannot tell which topics the other connector has written to"},
		"nothing so far": {"source", `{"jdbc":{"topics":[]}}`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			defer l.lists("jdbc", "io.example.JdbcSourceConnector", c.kind, connectrest.StateRunning, connectrest.TaskStatus{State: connectrest.StateRunning})()
			if c.topics == "" {
				defer l.refuse("/connectors/jdbc/topics")()
			} else {
				defer l.respond("/connectors/jdbc/topics", 200, c.topics)()
			}
			r := l.judge()
			got := found(r, "connector/double-writer")
			switch {
			case c.want == "" && len(r.Findings) > 0:
				t.Errorf("got %v", r.Findings)
			case c.want != "" && (len(got) != 1 || got[0].Scope != "jdbc" || !strings.HasPrefix(string(got[0].Severity)+" "+got[0].Check+": "+got[0].Detail, c.want)):
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

func TestCompanionsAreKnownByAlias(t *testing.T) {
	t.Parallel()
	for class, want := range map[string]string{
		"MirrorCheckpoint":          "connector/checkpoint",
		"MirrorCheckpointConnector": "connector/checkpoint",
		"MirrorHeartbeat":           "connector/heartbeat",
		"org.apache.kafka.connect.mirror.MirrorHeartbeatConnector": "connector/heartbeat",
		"org.example.HeartbeatConnector":                           "",
	} {
		l := newLab(t, setup{})
		defer l.respond("/connectors/beside/topics", 200, `{"beside":{"topics":[]}}`)()
		fix := l.lists("beside", class, "source", connectrest.StateStopped)
		got := l.judge().Findings
		fix()
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || got[0].Check != want || got[0].Scope != "beside" || got[0].Severity != "warn") {
			t.Errorf("%s: got %v, want %q", class, got, want)
		}
	}
}

// A connector list that omits a connector known to exist proves nothing about the others.
func TestAListWithoutTheConnectorIsNone(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.respond("/connectors", 200, "{}")()
	r := l.judge()
	for _, id := range []string{"connector/double-writer", "connector/reverse-flow", "connector/checkpoint", "connector/heartbeat"} {
		if got := found(r, id); len(got) != 1 || !got[0].Unmade {
			t.Errorf("%s: got %v", id, got)
		}
	}
}

// A worker that does not report its health does not count as healthy.
func TestUnreportedHealthDoesNotCountAsHealthy(t *testing.T) {
	t.Parallel()
	for body, couldNotRun := range map[string]bool{
		`{"status":"unhealthy","message":"Worker was unable to handle this request."}`: false,
		`{"status":"fine"}`: true,
		`{}`:                true,
		"<html>":            true,
	} {
		l := newLab(t, setup{})
		defer l.respond("/health", 200, body)()
		if got := l.one("worker/unhealthy"); got.Severity != "block" || got.Unmade != couldNotRun {
			t.Errorf("%s: got %s, unmade %t", body, got, got.Unmade)
		}
	}
}

// If a follower denies the request that it must forward to the leader, the check could not
// run.
func TestForwardingThatMayNotBeTried(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	f, _ := l.addFollower()
	deletes := connecttest.Requests{Method: "DELETE"}
	f.Inject(connecttest.Answer{Requests: deletes, Status: 403, Body: `{"error_code":403,"message":"read only"}`})
	if got := l.one("worker/forwarding"); !got.Unmade || got.Scope != f.URL {
		t.Errorf("got %s, unmade %t", got, got.Unmade)
	}
}

// A single worker gets only read requests.
func TestOneWorkerIsOnlyRead(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.worker.Inject(connecttest.Answer{Method: "DELETE", Status: 403, Body: `{"error_code":403,"message":"read only"}`})
	l.want(l.judge())
}

// Another mirror's source matters only if that mirror does not write to the migration's
// target.
func TestTheSourceOfAMirrorThatWritesElsewhereIsResolved(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.mirror("other", connectrest.StateRunning, "source.cluster.alias", "elsewhere", "topics", "orders")()
	all, ok := l.observe().Surroundings.Connectors.Get()
	if !ok || len(all) != 1 || !all[0].Reads.IsAbsent() {
		t.Errorf("%+v", all)
	}
}

// Another connector's direction is reported only if both of its clusters are known.
func TestAReverseFlowIsCalledOneWhereItsClustersAreKnown(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	facts := l.observe()
	lost := errors.New("the brokers do not answer")
	unknown := offsetmap.NotKnown[string](lost)
	known := offsetmap.Known[string]
	for _, c := range []struct {
		writes, reads offsetmap.Fact[string]
		want          string // empty: it is none
	}{
		{known("source-1"), known("target-1"), "from the target to the source"},
		{known("source-1"), unknown, "between unknown clusters (the brokers do not answer)"},
		{unknown, known("target-1"), "between unknown clusters (the brokers do not answer)"},
		{unknown, unknown, "between unknown clusters (the brokers do not answer)"},
		{known("third-1"), known("target-1"), ""},
		{known("source-1"), known("third-1"), ""},
		{known("third-1"), unknown, ""},
		{unknown, known("third-1"), ""},
	} {
		around := *facts.Surroundings
		around.Connectors = offsetmap.Known([]preflight.OtherConnector{{
			Name: "back", Type: "source",
			Config: validConfig("source.cluster.alias", "target", "target.cluster.alias", "source"),
			Status: connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateRunning}},
			Writes: c.writes, Reads: c.reads,
		}})
		f := facts
		f.Surroundings = &around
		got := ""
		if all := found(preflight.Judge(f, l.question), "connector/reverse-flow"); len(all) > 0 {
			got = all[0].Detail
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("writes to %v, reads from %v: %q, want %q", c.writes, c.reads, got, c.want)
		}
	}
}

// Without the clusters or the target topic names, conflicts with another connector are
// unknown. Another check blocks in each case.
func TestOtherConnectorsAreNotJudgedWithoutWhatTheyWouldMeet(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	facts := l.observe()
	gone := errors.New("gone")
	for name, change := range map[string]func(*preflight.Facts) []string{
		"no target": func(f *preflight.Facts) []string {
			f.Target = offsetmap.NotKnown[preflight.Cluster](gone)
			return []string{"connector/double-writer", "connector/reverse-flow"}
		},
		"no source": func(f *preflight.Facts) []string {
			f.Source = offsetmap.NotKnown[preflight.Cluster](gone)
			return []string{"connector/reverse-flow"}
		},
		"no names": func(f *preflight.Facts) []string {
			info, _ := f.Connector.Get()
			info.Config = with(info.Config, "replication.policy.class", "com.acme.Policy")
			f.Connector = offsetmap.Known(info)
			return []string{"connector/double-writer", "connector/reverse-flow"}
		},
	} {
		f := facts
		ids := change(&f)
		r := preflight.Judge(f, l.question)
		for _, id := range ids {
			if got := result(t, r, id); got.State != preflight.NotAsked {
				t.Errorf("%s: %s is %+v", name, id, got)
			}
		}
	}
}

// If there are many topics, a few are named and the rest are counted.
func TestOfManyTopicsThatAreCopiedTwiceSomeAreNamed(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	for n, want := range map[int]string{
		5: "t1, t2, t3, t4, t5",
		6: "t1, t2, t3, t4, t5 and 1 more",
		8: "t1, t2, t3, t4, t5 and 3 more",
	} {
		f := l.observe()
		around := *f.Surroundings
		f.Topics = nil
		for i := range n {
			f.Topics = append(f.Topics, fmt.Sprintf("t%d", i+1))
		}
		around.Connectors = offsetmap.Known([]preflight.OtherConnector{{
			Name: "other", Type: "source", Config: validConfig("topics", strings.Join(f.Topics, ",")),
			Status: connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateRunning}},
			Writes: offsetmap.Known("target-1"), Reads: offsetmap.Known("source-1"),
		}})
		f.Surroundings = &around
		got := found(preflight.Judge(f, l.question), "connector/double-writer")
		if len(got) != 1 || !strings.Contains(got[0].Detail, want) || strings.Contains(want, "more") != strings.Contains(got[0].Detail, " more") {
			t.Errorf("%d topics: %v, want %q", n, got, want)
		}
	}
}

func TestAnOutsideChangeRevealsAnotherController(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		action func(l *lab)
		want   string
	}{
		"nothing": {func(*lab) {}, ""},
		"its config": {func(l *lab) {
			l.config["tasks.max"], l.config["our.note"] = "7", "x"
			_, err := l.client.ReplaceConfig(l.t.Context(), connector, l.config)
			l.must(err)
		}, "block mm2: within 30s, something else changed the connector: its config keys our.note, tasks.max"},
		"its state": {func(l *lab) {
			l.must(l.client.Pause(l.t.Context(), connector))
			l.eventually(func() bool {
				s, err := l.client.Status(l.t.Context(), connector)
				return err == nil && s.Connector.State == connectrest.StatePaused
			}, "it is PAUSED")
		}, "block mm2: within 30s, something else changed the connector: its state from STOPPED to PAUSED"},
		"it is deleted":           {func(l *lab) { l.must(l.client.Delete(l.t.Context(), connector)) }, "block mm2: within 30s, something else deleted the connector"},
		"it cannot be seen again": {func(l *lab) { l.refuse("/connectors/" + connector) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			clock := &fastClock{}
			acted, start := false, time.Now()
			// Only Sleep advances the clock, so the duration in the finding is the same on a slow machine.
			l.probe.Now = func() time.Time { return start.Add(clock.ahead) }
			l.probe.Sleep = func(ctx context.Context, d time.Duration) error {
				if !acted {
					acted = true
					c.action(l)
				}
				return clock.Sleep(ctx, d)
			}
			if name == "it cannot be seen again" {
				if f := found(l.whole(), "connector/other-controller"); len(f) != 1 || !f[0].Unmade || f[0].Scope != connector {
					t.Errorf("findings %v", f)
				}
				return
			}
			if c.want == "" {
				l.finds("connector/other-controller")
				return
			}
			l.finds("connector/other-controller", c.want)
		})
	}
	t.Run("it is created", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		l.must(l.client.Delete(t.Context(), connector))
		l.probe.Sleep = func(context.Context, time.Duration) error { l.put(); return nil }
		if f := l.one("connector/other-controller"); f.Scope != connector {
			t.Error(f)
		}
	})
	t.Run("looked at once", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		l.probe.Calm = 0
		l.finds("connector/other-controller")
	})
}

func TestOtherOperatorsOperationsAreReported(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	at := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	l.question.OtherActs = []preflight.OtherAct{{Act: "stop", By: "an\x1ba", At: at}}
	l.finds("connector/other-controller", `warn journal: another user ran the latest operations: stop by "an\x1ba" at 2026-03-04T05:06:07Z; agree on who continues`)
	l.question.OtherActs = append(l.question.OtherActs, preflight.OtherAct{Act: "apply", By: "ben", At: at, Meanwhile: true})
	l.finds("connector/other-controller", "block journal: another user wrote to the journal during this check: apply by ben at 2026-03-04T05:06:07Z")
}

func TestTheConnectorIsReadTwiceIfTheSurveyWaits(t *testing.T) {
	t.Parallel()
	const once = "the connector was read only once"
	for name, c := range map[string]struct {
		keepStable, window time.Duration
		once               bool
	}{
		"nothing is waited for": {0, 0, true},
		"for the workers":       {time.Second, 0, false},
		"for the brokers":       {0, time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			clock := &fastClock{}
			l.probe.Now, l.probe.Sleep, l.probe.Calm, l.probe.Window = clock.Now, clock.Sleep, c.keepStable, c.window
			r := l.whole()
			i := slices.IndexFunc(r.Results, func(r preflight.Result) bool { return r.Check == "connector/other-controller" })
			if saw := r.Results[i].Saw; slices.Contains(saw, once) != c.once || !slices.Contains(saw, "no name or address follows Strimzi's patterns") {
				t.Errorf("saw %q", saw)
			}
		})
	}
}

func TestAConnectorThatWasNotSeenFirstWasNotCreatedSince(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	seen := l.refuse("/connectors/" + connector)
	l.probe.Sleep = func(context.Context, time.Duration) error { seen(); return nil }
	r := l.whole()
	if len(found(r, "connector/unknown")) != 1 || len(found(r, "connector/other-controller")) > 0 {
		t.Errorf("findings %v", r.Findings)
	}
}

func TestEachSettingOfAnotherConfigIsNamed(t *testing.T) {
	t.Parallel()
	facts := preflight.Facts{Connector: offsetmap.Known(connectrest.ConnectorInfo{Config: connectrest.Config{
		"topics": "orders", "tasks.max": "1", "name": "mm2", "producer.override.sasl.jaas.config": `password="uno11"`,
	}})}
	var got []string
	for _, f := range facts.OtherConfig(connectrest.Config{
		"topics": "payments", "header.converter": "X", "name": "mm2", "producer.override.sasl.jaas.config": `password="dos22"`,
		"source.cluster.sasl.jaas.config": `password="tres33"`,
	}) {
		if f.Severity != offsetmap.Block || f.Acceptable != offsetmap.Never {
			t.Errorf("%s is acceptable %q", f, f.Acceptable)
		}
		got = append(got, f.Scope+": "+f.Detail)
	}
	want := []string{
		`header.converter: not set on the connector, but "X" in the migration's config`,
		`source.cluster.sasl.jaas.config: not set on the connector, but "<secret>" in the migration's config`,
		`tasks.max: "1" on the connector, but not set in the migration's config`,
		`topics: "orders" on the connector, but "payments" in the migration's config`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	for _, secret := range []string{"uno11", "dos22", "tres33"} {
		if strings.Contains(strings.Join(got, "\n"), secret) {
			t.Errorf("%s is shown", secret)
		}
	}
}

func TestTheConnectorIsNotComparedIfNoConfigIsGiven(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.set("tasks.max", "7")
	l.want(l.judge())
}

func TestAnotherConnectorsWritesBlockWhileTheJobRuns(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.mirror("other", connectrest.StateRunning, "topics", "orders")()
	l.question.Running = true
	blocks := func(check string) bool {
		return slices.ContainsFunc(found(l.judge(), check), func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Block })
	}
	for _, waiver := range []offsetmap.Acceptance{
		{Check: "connector/double-writer", Scope: "other", By: "ann", Reason: "by design"},
		{Check: "target/other-writers", Scope: "orders", By: "ann", Reason: "by design"},
		{Check: "target/ends-moved", Scope: "orders", By: "ann", Reason: "by design"},
	} {
		if !blocks(waiver.Check) {
			t.Errorf("%s does not block, want it to block until it is waived", waiver.Check)
		}
		l.question.Acceptances = append(l.question.Acceptances, waiver)
		if blocks(waiver.Check) {
			t.Errorf("%s blocks, want its waiver to cover it", waiver.Check)
		}
	}
}

func TestJudge_NamesEveryConnectorThatSharesATarget(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.mirror("north", connectrest.StateRunning, "topics", "orders")()
	defer l.mirror("east", connectrest.StateRunning, "topics", "orders")()
	l.question.Running = true
	const want = "connectors east, north also write to topic orders"
	if got := fmt.Sprint(found(l.judge(), "target/other-writers")); !strings.Contains(got, want) {
		t.Errorf("got %s, want %q", got, want)
	}
}

func TestOtherConfig_TakesAMaskAsAnUnknownSecret(t *testing.T) {
	t.Parallel()
	facts := preflight.Facts{Connector: offsetmap.Known(connectrest.ConnectorInfo{Config: connectrest.Config{
		"ssl.key.password": "••••••••", "topics": "*",
	}})}
	found := facts.OtherConfig(connectrest.Config{"ssl.key.password": "${file:secrets.properties:key}", "topics": "orders"})
	if len(found) != 1 || found[0].Scope != "topics" {
		t.Errorf("got %v, want only a finding about topics", found)
	}
}
