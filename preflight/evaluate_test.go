package preflight_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestASoundMigrationHasNoFinding(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"3.9.2", "4.0.0", "4.3.1"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{version: version})
			if version < "4" {
				l.set("heartbeats.replication.enabled", "")
			}
			r := l.judge()
			l.want(r)
			if err := r.Err(); err != nil {
				t.Error(err)
			}
			if len(r.Rows) != 3 {
				t.Fatalf("%d rows, want 3", len(r.Rows))
			}
			for i, want := range []string{"set 4", "set 9", "clear"} {
				if got := r.Rows[i].Write.String(); got != want {
					t.Errorf("%s: %s, want %s", r.Rows[i], got, want)
				}
			}
			if row := r.Rows[0]; row.TargetTopic != "orders" || row.TargetEnd != next(0) || row.TopicID == (offsetmap.TopicID{}) {
				t.Errorf("row %+v", row)
			}
		})
	}
}

func TestTheRowsHoldBackupAndTargetEnd(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.run(10)() // copies all of orders from 0
	l.question.Positions = []offsetmap.Position{at("orders", 0, 10), at("orders", 1, 10), at("payments", 0, 0)}
	r := l.judge()
	l.want(r, "warn connector/active-topics")
	for i, want := range []string{"9 10", "9 10", "none 0"} {
		if got := fmt.Sprintf("%s %s", r.Rows[i].Backup, r.Rows[i].TargetEnd); got != want {
			t.Errorf("%s: backup and target end %s, want %s", r.Rows[i], got, want)
		}
	}
}

func TestJudgeGivesTheSameForTheSame(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.store(`{"cluster":"source","topic":"orders","partition":0}`, `{"offset":8}`, `{"cluster":"x","topic":"orders","partition":0}`, `{"offset":8}`)
	l.set("topics", ".*", "consumer.auto.offset.reset", "latest", "source.consumer.auto.offset.reset", "")
	for i := range 30 {
		l.create(l.source, fmt.Sprintf("t%d", i), 1)
	}
	f := l.observe()
	first := preflight.Judge(f, l.question)
	for range 20 {
		if d := cmp.Diff(fmt.Sprint(first), fmt.Sprint(preflight.Judge(f, l.question))); d != "" {
			t.Fatal(d)
		}
	}
	if !slices.IsSortedFunc(first.Findings, offsetmap.Finding.Compare) {
		t.Error("the findings are not sorted")
	}
	if first.Rows != nil {
		t.Error("there are rows, although something blocks")
	}
}

func TestACheckThatCouldNotRunIsWaivedOnlyByName(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.config["topics"] = ".*(?<!refunds)" // Java only
	l.config["replication.factor"] = "1"
	l.put()
	want := []string{"block config/topics-unplanned topics", "block config/topics-unselected topics"}
	r := l.judge()
	l.want(r, want...)
	for _, f := range r.Findings {
		if !f.Unmade || f.Acceptable != offsetmap.Exact {
			t.Errorf("%s: unmade %t, acceptable %q", f, f.Unmade, f.Acceptable)
		}
	}
	accept := func(scope string) {
		l.question.Acceptances = nil
		for _, id := range []string{"config/topics-unplanned", "config/topics-unselected"} {
			l.question.Acceptances = append(l.question.Acceptances, offsetmap.Acceptance{Check: id, Scope: scope, By: "ann", Reason: "tried it with jshell"})
		}
	}
	accept("*")
	if r := l.judge(); r.Err() == nil {
		t.Errorf("a wildcard lets through what could not be checked: %v", r.Findings)
	}
	accept("topics")
	r = l.judge()
	l.want(r, strings.ReplaceAll(want[0], "block", "warn"), strings.ReplaceAll(want[1], "block", "warn"))
	if r.Err() != nil || len(r.Rows) != 3 {
		t.Errorf("%d rows, error %v", len(r.Rows), r.Err())
	}
}

func TestWhatThePlanRecordsMustBeKnown(t *testing.T) {
	t.Parallel()
	for id, broken := range map[string]breakage{
		"source/unknown":            brokerBreakages()["source/unknown"],
		"target/unknown":            brokerBreakages()["target/unknown"],
		"worker/unknown":            workerBreakages()["worker/unknown"],
		"connector/unknown":         workerBreakages()["connector/unknown"],
		"offsets/unknown":           offsetBreakages()["offsets/unknown"],
		"config/replication-policy": configBreakages()["config/replication-policy"],
	} {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			broken(l)
			all := l.judge().Findings
			for _, f := range all {
				l.question.Acceptances = append(l.question.Acceptances, offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "ann", Reason: "never mind"})
			}
			r := l.judge()
			if r.Err() == nil || r.Rows != nil {
				t.Errorf("everything was accepted away: %v", r.Findings)
			}
			if f := l.one(id); f.Severity != offsetmap.Block || !f.Unmade {
				t.Errorf("%s, unmade %t", f, f.Unmade)
			}
			if n := len(all); n > 4 {
				t.Errorf("one cause makes %d findings: %v", n, all)
			}
		})
	}
}

func TestObserveNeverFails(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.closeWorker()
	harness.CloseBrokers(t, l.source)
	harness.CloseBrokers(t, l.target)
	r := l.judge()
	if r.Rows != nil || r.Err() == nil {
		t.Errorf("rows %v, error %v", r.Rows, r.Err())
	}
	l.want(r, "block connector/unknown", "block source/unknown", "block target/unknown", "block worker/plugin", "block worker/unknown")
	// Nothing was even looked for.
	r = preflight.Judge(preflight.Facts{}, l.question)
	l.want(r, "block connector/unknown", "block flink/job-unknown", "block source/unknown", "block target/unknown", "block worker/plugin", "block worker/unknown")
}

func TestAMissingConnectorIsOneFinding(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.must(l.client.Delete(t.Context(), connector))
	l.want(l.judge(), "block connector/absent")
}

func TestPositionsFromOnlyAGroupNeedMoreAttestations(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	// A group's offsets expire a week after the job's end, and the recording grows older.
	l.editEvidence(func(e *flinkrest.Evidence) {
		job, _ := e.Job.Get()
		job.End = offsetmap.Known(time.Now())
		e.Job = offsetmap.Known(job)
	})
	l.commit("orders", 0, 5)
	l.commit("orders", 1, 10)
	l.commit("payments", 0, 0)
	l.question.Origin = offsetmap.FromGroup
	l.sampleTwice(2 * time.Minute)
	l.want(l.judge(), "block attest/checkpointing", "block flink/group-only", "warn flink/state-beyond-copying")
	l.question.Attestations.Checkpointing = attest("1m")
	// A waiver cannot replace the evidence from the target.
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "flink/group-only", By: "ann", Reason: "compared the last records"}}
	if err := l.judge().Err(); err == nil || !strings.Contains(err.Error(), "flink/group-only") {
		t.Errorf("nobody looked at the target: %v", err)
	}
	l.question.Acceptances = nil
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	r := l.judge()
	l.want(r, "warn flink/group-only", "warn flink/state-beyond-copying")
	if f := found(r, "flink/group-only")[0]; !strings.Contains(f.Detail, "Expected duplicates: none") {
		t.Error(f.Detail)
	}
	if len(r.Rows) != 3 || r.Rows[0].Origin != offsetmap.FromGroup {
		t.Errorf("rows %v", r.Rows)
	}
}

func TestWhatBlocksSaysWhatToDo(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.show(with(l.config, "errors.tolerance", "all", "source.consumer.check.crcs", "false"))()
	l.question.Attestations.CopyOnly = nil
	text := l.judge().Err().Error()
	for _, id := range []string{"config/errors-tolerance", "config/check-crcs", "attest/copy-only"} {
		remedy := preflight.Remedies([]offsetmap.Finding{{Check: id, Severity: offsetmap.Block}})[id]
		if strings.Count(text, id) != 1 || strings.Count(text, remedy) != 1 {
			t.Errorf("want %s and its remedy exactly once in:\n%s", id, text)
		}
	}
	if strings.Contains(text, password) {
		t.Errorf("a secret stands in:\n%s", text)
	}
	if got := preflight.Remedies([]offsetmap.Finding{{Check: "ours/own"}, {Check: "target/ends-moved"}}); len(got) != 1 || got["target/ends-moved"] == "" {
		t.Errorf("remedies %v", got)
	}
}

func TestCustomChecksRunWithTheBuiltInOnes(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.checks = []preflight.Check{{
		ID: "ours/small-plans", Title: "A plan has at most two partitions", Severity: offsetmap.Block, Acceptable: offsetmap.Exact,
		Judge: func(c *preflight.Case, r *preflight.Reporter) {
			if n := len(c.Rows); n > 2 {
				r.Block("", "the plan has %d partitions on %s", n, c.Facts.Name)
			}
			r.Unmade("phase of the moon", errors.New("it is cloudy"))
		},
	}}
	r := l.judge()
	l.want(r, "block ours/small-plans", "block ours/small-plans phase of the moon")
	if r.Rows != nil {
		t.Error("rows, although an own check blocks")
	}
	l.question.Acceptances = []offsetmap.Acceptance{
		{Check: "ours/small-plans", By: "ann", Reason: "for once"},
		{Check: "ours/small-plans", Scope: "phase of the moon", By: "ann", Reason: "for once"},
	}
	r = l.judge()
	l.want(r, "warn ours/small-plans", "warn ours/small-plans phase of the moon")
	if len(r.Rows) != 3 {
		t.Errorf("rows %v", r.Rows)
	}

	l.checks = []preflight.Check{{}, {ID: "ours/nothing"}, {ID: "ours/x", Judge: l.checks[0].Judge}, {ID: "ours/x", Judge: l.checks[0].Judge}}
	bad := found(l.judge(), "plan/check-invalid")
	var scopes []string
	for _, f := range bad {
		scopes = append(scopes, f.Scope)
	}
	if !slices.Equal(scopes, []string{"", "ours/nothing", "ours/x"}) {
		t.Errorf("findings %v", bad)
	}
}

func TestManyPartitionsCostOneListOffsetsPerKind(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{brokers: 3})
	l.question.Positions, l.probe.Topics = nil, nil
	const topics, partitions = 100, 100
	for i := range topics {
		topic := fmt.Sprintf("t%d", i)
		l.create(l.source, topic, partitions)
		l.create(l.target, topic, partitions)
		l.probe.Topics = append(l.probe.Topics, topic)
		for p := range int32(partitions) {
			l.question.Positions = append(l.question.Positions, at(topic, p, 0))
		}
	}
	l.open("t0", 0, 1)
	l.open("t1", 0, 1)
	l.set("topics", `t\d\d?`)
	source, target := requests(l.source), requests(l.target)
	r := l.judge() // samples the end offsets twice
	l.want(r, "warn source/open-transaction t0-0", "warn source/open-transaction t1-0")
	if len(r.Rows) != topics*partitions {
		t.Errorf("%d rows", len(r.Rows))
	}
	// Each timestamp that is looked up counts as a separate kind of request.
	if n := timestampQueryCount(source()); n != 9 {
		t.Errorf("ages are asked about %d moments, want the 5 of the countdown and 4 halvings", n)
	}
	for what, got := range map[string]map[string][]int32{"source": source(), "target": target()} {
		for kind, perBroker := range got {
			most := 1
			switch kind {
			case "ListOffsets end": // once for each sample
				most = 2
			case newestRecord: // once for each moment
				most = 9
			case "DescribeConfigs": // one for the broker, one for all topics, and one for the workers' topics
				most = 2
				if what == "target" {
					most = 3
				}
			}
			for _, n := range perBroker {
				if int(n) > most {
					t.Errorf("%s: a broker gets %d requests %s, want %d at most", what, n, kind, most)
				}
			}
		}
		for _, kind := range []string{"ListOffsets end", "ListOffsets stable"} {
			if n := len(got[kind]); n != 3 {
				t.Errorf("%s: %d brokers count for %s, and 3 lead", what, n, kind)
			}
		}
	}
	if len(target()["DescribeProducers"]) != 0 || len(source()["DescribeProducers"]) == 0 {
		t.Errorf("DescribeProducers: %v on the source, %v on the target", source()["DescribeProducers"], target()["DescribeProducers"])
	}
}

// requests counts the requests to each broker from now on, by kind.
func requests(c *kfake.Cluster) func() map[string][]int32 {
	var mu sync.Mutex
	counts := map[string]map[int32]int32{}
	for _, key := range []kmsg.Key{kmsg.ListOffsets, kmsg.DescribeProducers, kmsg.DescribeConfigs} {
		c.ControlKey(int16(key), func(req kmsg.Request) (kmsg.Response, error, bool) {
			c.KeepControl()
			kind := key.Name()
			if list, ok := req.(*kmsg.ListOffsetsRequest); ok {
				switch ts := list.Topics[0].Partitions[0].Timestamp; {
				case ts == -1 && list.IsolationLevel == 1:
					kind += " stable"
				case ts == -1:
					kind += " end"
				case ts == -2:
					kind += " start"
				default:
					kind += fmt.Sprintf(" since %d", ts)
				}
			}
			mu.Lock()
			defer mu.Unlock()
			if counts[kind] == nil {
				counts[kind] = map[int32]int32{}
			}
			counts[kind][c.CurrentNode()]++
			return nil, nil, false
		})
	}
	return func() map[string][]int32 {
		mu.Lock()
		defer mu.Unlock()
		out := map[string][]int32{}
		for kind, perBroker := range counts {
			out[kind] = slices.Collect(maps.Values(perBroker))
		}
		return out
	}
}

func TestVersions(t *testing.T) {
	t.Parallel()
	t.Run("of a vendor", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{version: "4.3.1", reported: "eventhub-12"})
		l.want(l.judge(), "block worker/version worker", "block worker/version plugin", "block config/offset-syncs",
			"block config/topics-unplanned topics", "block config/topics-unselected topics")
		for _, f := range found(l.judge(), "worker/version") {
			if !f.Unmade || !strings.Contains(f.Detail, "eventhub-12") {
				t.Errorf("%s, unmade %t", f, f.Unmade)
			}
		}
		// A plan records it as it is.
		if v, err := l.observe().PluginVersion(); v != "eventhub-12" || err != nil {
			t.Errorf("plugin version %q, %v", v, err)
		}
		if _, err := l.observe().MirrorVersion(); !errors.Is(err, connectrest.ErrVersion) {
			t.Errorf("version of Kafka: %v", err)
		}
	})
	t.Run("a plugin older than the worker", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		defer l.plugin("4.0.0")()
		r := l.judge()
		l.want(r, "warn worker/plugin")
		l.wantDetail(r.Findings[0], "4.0.0", "4.3.1")
	})
	t.Run("a plugin too old", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		defer l.plugin("3.5.2")()
		if f := l.one("worker/version"); f.Scope != "plugin" || f.Severity != offsetmap.Block {
			t.Error(f)
		}
	})
	t.Run("a worker with several", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		defer l.answer("/connector-plugins", []connectrest.PluginInfo{
			{Class: mirrorSource, Type: "source", Version: "3.6.0"}, {Class: mirrorSource, Type: "source", Version: "4.3.1"},
		})()
		l.want(l.judge()) // the status says 4.3.1
		defer l.answer("/connectors/"+connector+"/status", connectrest.Status{
			Name: connector, Connector: connectrest.ConnectorStatus{State: connectrest.StateStopped}, Tasks: []connectrest.TaskStatus{},
		})()
		f := l.one("worker/version")
		l.wantDetail(f, "3.6.0", "4.3.1", "which one")
		if v, err := l.observe().PluginVersion(); v != "" || err == nil {
			t.Errorf("plugin version %q, %v", v, err)
		}
		if !f.Unmade {
			t.Errorf("%s: want unmade", f)
		}
	})
	t.Run("the plugins cannot be listed", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		defer l.refuse("/connector-plugins")()
		if f := l.one("worker/plugin"); !f.Unmade {
			t.Error(f)
		}
	})
	t.Run("a worker without initial states", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{version: "3.6.2"})
		r := l.judge()
		l.want(r, "info worker/version worker", "warn config/offset-syncs-unavoidable")
		l.wantDetail(found(r, "worker/version")[0], "3.6.2", "enabled=false", "then stopped, and then given its real config")
		l.wantDetail(found(r, "config/offset-syncs-unavoidable")[0], "3.6.2 always writes offset-syncs")
		if diff := cmp.Diff(found(r, "worker/version"), l.observe().WorkerVersion()); diff != "" {
			t.Errorf("of the worker alone (-the check +alone):\n%s", diff)
		}
	})
	t.Run("a worker that cannot alter offsets", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		defer l.answer("/", connectrest.WorkerInfo{Version: version("3.5.2"), KafkaClusterID: "target-1"})()
		f := l.one("worker/version")
		l.wantDetail(f, "3.5.2", "older than 3.6")
		if f.Scope != "worker" || f.Severity != offsetmap.Block || f.Acceptable != offsetmap.Never {
			t.Error(f)
		}
	})
	for _, v := range []string{"3.7.0", "3.7.2.redhat-1", "7.7.0-ccs", "4.4.0-SNAPSHOT"} {
		t.Run(v, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			defer l.answer("/", connectrest.WorkerInfo{Version: version(v), KafkaClusterID: "target-1"})()
			if bad := found(l.judge(), "worker/version"); bad != nil {
				t.Error(bad)
			}
		})
	}
}

func TestStatesOfTheConnector(t *testing.T) {
	t.Parallel()
	stopped := connectrest.ConnectorStatus{State: connectrest.StateStopped, WorkerID: "w"}
	for name, c := range map[string]struct {
		status connectrest.Status
		says   string
	}{
		"paused":             {connectrest.Status{Name: connector, Connector: connectrest.ConnectorStatus{State: connectrest.StatePaused}, Tasks: []connectrest.TaskStatus{}}, "PAUSED with 0 tasks"},
		"a task is left":     {connectrest.Status{Name: connector, Connector: stopped, Tasks: []connectrest.TaskStatus{{ID: 1, State: connectrest.StateRunning}}}, "STOPPED, but 1 task still exists (the first, 1, is RUNNING)"},
		"of a later version": {connectrest.Status{Name: connector, Connector: connectrest.ConnectorStatus{State: "SLEEPING"}, Tasks: []connectrest.TaskStatus{}}, "SLEEPING"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			defer l.answer("/connectors/"+connector+"/status", c.status)()
			r := l.judge()
			l.want(r, "block connector/state")
			l.wantDetail(r.Findings[0], c.says)
		})
	}
	t.Run("a task is still configured", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		defer l.answer("/connectors/"+connector, connectrest.ConnectorInfo{
			Name: connector, Config: with(l.config), Type: "source", Tasks: []connectrest.TaskID{{Connector: connector}},
		})()
		r := l.judge()
		l.want(r, "block connector/state")
		l.wantDetail(r.Findings[0], "still configured")
	})
	t.Run("no status yet", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		defer l.respond("/connectors/"+connector+"/status", 404, `{"error_code":404,"message":"No status found for connector mm2"}`)()
		r := l.judge()
		l.want(r, "block connector/state")
		if !r.Findings[0].Unmade {
			t.Error(r.Findings)
		}
	})
}

func TestMissingPartitionsBlockUnlessWaived(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.remove(l.target, "orders")
	l.create(l.target, "orders", 1)
	r := l.judge()
	l.want(r, "block target/partition-count orders")
	l.wantDetail(r.Findings[0], "would add 1")
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "target/partition-count", Scope: "orders", By: "ann", Reason: "MirrorMaker 2 adds them"}}
	r = l.judge()
	l.want(r, "warn target/partition-count orders")
	if len(r.Rows) != 3 || r.Rows[1].TargetEnd != next(0) {
		t.Errorf("rows %v", r.Rows)
	}
}

func TestAdditionalTargetPartitionsDoNotBlock(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.remove(l.target, "orders")
	l.create(l.target, "orders", 5)
	r := l.judge()
	l.want(r, "info target/partition-count orders")
	l.wantDetail(found(r, "target/partition-count")[0], "nothing would be copied to the last 3")
}

func TestStoredOffsets(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.store(
		`{"cluster":"source","topic":"orders","partition":0,"extra":1}`, `{"offset":3}`,
		`{"cluster":"source","topic":"orders","partition":0}`, `{"offset":9223372036854775807}`,
		`{"cluster":"source","topic":"orders","partition":1}`, `{"offset":9}`, // as planned
		`{"cluster":"source","topic":"payments","partition":0}`, `{"offset":0}`, // planned is a clear
		`{"cluster":"source","topic":"payments","partition":9}`, `{"offset":0}`,
	)
	r := l.judge()
	l.want(r,
		`block offsets/foreign {"cluster":"source","extra":1,"partition":0,"topic":"orders"}`,
		"block offsets/rewind orders-0:9223372036854775803",
		"block offsets/rewind payments-0:1",
		"block offsets/unplanned payments-9",
	)
	l.wantDetail(found(r, "offsets/foreign")[0], `"extra":1`, `{"offset":3}`)
	for _, f := range r.Findings {
		want := offsetmap.Exact
		if f.Check == "offsets/unplanned" || f.Check == "offsets/foreign" {
			want = offsetmap.Never // apply and start refuse them, whatever a plan accepts
		}
		if f.Acceptable != want {
			t.Errorf("%s: acceptable %q", f, f.Acceptable)
		}
	}
	// The smallest possible distance below the planned offset.
	other := newLab(t, setup{})
	other.store(`{"cluster":"source","topic":"orders","partition":1}`, `{"offset":8}`)
	other.want(other.judge(), "block offsets/skip orders-1:1")

	// A waiver covers a smaller count, but not a larger one.
	for scope, unused := range map[string]int{"payments-0:0": 1, "payments-0:2": 0} {
		l.question.Acceptances = []offsetmap.Acceptance{{Check: "offsets/rewind", Scope: scope, By: "ann", Reason: "copied twice is fine"}}
		if got := len(found(l.judge(), "plan/acceptance-unused")); got != unused {
			t.Errorf("a waiver of %s: %d unused waivers, want %d", scope, got, unused)
		}
	}
}

func TestStoredOffsetsAreNotCalledUnplannedWhileTheSourceIsUnknown(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.store(`{"cluster":"source","topic":"orders","partition":0}`, `{"offset":4}`)
	l.question.Earlier = earlier(wrote("orders", 1, "9"))
	defer dropConnections(l.source, kmsg.Metadata)()
	r := l.judge()
	if len(found(r, "source/unknown")) != 1 || len(found(r, "offsets/unplanned"))+len(found(r, "offsets/earlier-rewound")) > 0 {
		t.Error(r.Findings)
	}
}

func TestRewoundPartitionsOfEarlierPlansAreReported(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.create(l.source, "refunds", 5)
	for p := range int32(4) {
		l.write(l.from, "refunds", p, 10, time.Now())
	}
	l.set("topics", "orders, payments, refunds")
	const refunds = `{"cluster":"source","topic":"refunds","partition":`
	l.store(refunds+"0}", `{"offset":6}`, refunds+"1}", `{"offset":7}`, refunds+"2}", `{"offset":8}`)
	l.question.Earlier = earlier(
		wrote("orders", 0, "9"), // now this migration's, so offsets/rewind and offsets/skip judge it
		wrote("refunds", 0, "7"), wrote("refunds", 1, "7"), wrote("refunds", 2, "7"), wrote("refunds", 3, "0"), wrote("refunds", 4, "null"),
	)
	r := l.judge()
	l.want(r, "block offsets/earlier-rewound refunds-0", "block offsets/earlier-rewound refunds-3")
	l.wantDetail(r.Findings[0], "stored 6", "an earlier plan had reached 7")
	l.wantDetail(r.Findings[1], "stored none", "an earlier plan had reached 0")
	for _, f := range r.Findings {
		if f.Acceptable != offsetmap.Never {
			t.Errorf("%s can be accepted", f)
		}
	}
	// Where several plans wrote it, the highest counts.
	l.question.Earlier = append(earlier(wrote("refunds", 2, "9")), earlier(wrote("refunds", 0, "1"), wrote("refunds", 1, "1"), wrote("refunds", 2, "1"))...)
	l.want(l.judge(), "block offsets/earlier-rewound refunds-2")
	// Nothing is said of offsets that could not be read.
	defer l.refuse("/connectors/" + connector + "/offsets")()
	l.want(l.judge(), "block offsets/unknown")
}

func TestTheTopicsOfEarlierPlansAreStillCopied(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.create(l.source, "refunds", 1)
	l.write(l.from, "refunds", 0, 4, time.Now())
	l.store(`{"cluster":"source","topic":"refunds","partition":0}`, `{"offset":3}`)
	l.question.Earlier = earlier(wrote("orders", 7, "null"), wrote("refunds", 0, "3"))
	r := l.judge()
	l.want(r, "block config/topics-unselected refunds")
	l.wantDetail(r.Findings[0], "earlier plan")
	l.set("topics", "orders, payments, refunds")
	l.want(l.judge())
}

func TestOffsetsThatVanishAreNotTakenForNone(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.respond("/connectors/"+connector+"/offsets", 404, `{"error_code":404,"message":"Connector mm2 not found"}`)()
	if f := l.one("offsets/unknown"); !f.Unmade || f.Acceptable != offsetmap.Never {
		t.Errorf("%s: unmade %t, acceptable %q", f, f.Unmade, f.Acceptable)
	}
}

func TestAnEndThatIsUnknownHasItsReasonUnderAnyName(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.create(l.target, "source.orders", 2)
	l.create(l.target, "source.payments", 1)
	l.set("replication.policy.class", "")
	l.question.Attestations.Confirm.TargetNames = attest(offsetmap.PrefixedNames)
	deny(l.target, kmsg.ListOffsets, "source.orders", 1, kerr.KafkaStorageError)
	r := l.judge()
	l.want(r, "block target/end-unknown orders-1")
	l.wantDetail(r.Findings[0], "source.orders-1", "KAFKA_STORAGE_ERROR")
}

func TestAShortAnswerAboutOffsetsIsNotTheTruth(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.store(`{"cluster":"source","topic":"payments","partition":9}`, `{"offset":0}`)
	short := l.worker.Inject(connecttest.ShortOffsets{Times: 1})
	l.want(l.judge(), "block offsets/unplanned payments-9")
	if short.Hits() == 0 {
		t.Error("no answer was short")
	}
}

func TestAnOldWorkerThatHidesProducersIsNoObstacle(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.open("orders", 0, 2)
	fix := deny(l.source, kmsg.DescribeProducers, "orders", 0, kerr.TopicAuthorizationFailed)
	r := l.judge()
	l.want(r, "warn source/open-transaction orders-0")
	l.wantDetail(r.Findings[0], "the producer could not be determined", "TOPIC_AUTHORIZATION_FAILED")
	fix()
	l.wantDetail(l.one("source/open-transaction"), "producer id")
}

func TestADeniedTopicIsNotTakenForMissing(t *testing.T) {
	t.Parallel()
	denied := func(c *kfake.Cluster) {
		c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Metadata}, Topic: "orders", Err: kerr.TopicAuthorizationFailed, Count: -1})
	}
	t.Run("on the target", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		denied(l.target)
		f := l.one("target/topic-missing")
		l.wantDetail(f, "TOPIC_AUTHORIZATION_FAILED")
		if !f.Unmade {
			t.Errorf("%s: want unmade", f)
		}
		for _, end := range found(l.judge(), "target/end-unknown") {
			if end.Acceptable != offsetmap.Never {
				t.Errorf("%s can be accepted", end)
			}
		}
		if n := len(found(l.judge(), "target/end-unknown")); n != 2 {
			t.Errorf("%d ends are unknown, want 2", n)
		}
	})
	t.Run("on the source", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{})
		denied(l.source)
		f := l.one("source/topic-missing")
		l.wantDetail(f, "TOPIC_AUTHORIZATION_FAILED")
		if !f.Unmade || f.Acceptable != offsetmap.Never {
			t.Errorf("%s: unmade %t, acceptable %q", f, f.Unmade, f.Acceptable)
		}
	})
}

func TestWhetherTheConnectorRanMayNotBeKnown(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	const path = "/connectors/" + connector + "/topics"
	fix := l.respond(path, 403, `{"error_code":403,"message":"Topic tracking is disabled."}`)
	l.want(l.judge(), "info connector/active-topics")
	fix()
	defer l.respond(path, 401, `{"error_code":401,"message":"no"}`)()
	if f := l.one("connector/active-topics"); !f.Unmade || f.Severity != offsetmap.Block {
		t.Errorf("%s: want unmade", f)
	}
}

// The topics of earlier plans are not copied until this plan starts, so their retention counts
// like that of this plan's topics.
func TestTheTopicsOfEarlierPlansResumeAtTheirStoredOffsets(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.create(l.source, "refunds", 3)
	for p := range int32(2) {
		l.write(l.from, "refunds", p, 10, time.Now().Add(-90*time.Minute))
	}
	l.set("topics", "orders, payments, refunds")
	const refunds = `{"cluster":"source","topic":"refunds","partition":`
	l.store(refunds+"0}", `{"offset":4}`, refunds+"1}", `{"offset":9}`)
	l.question.Earlier = earlier(wrote("refunds", 0, "4"), wrote("refunds", 1, "9"), wrote("refunds", 2, "null"))
	l.want(l.judge())
	l.alter(l.probe.Source, "refunds", "retention.ms", "7200000")
	r := l.judge()
	l.want(r, "block source/retention refunds-0") // half an hour is left; refunds-1 is fully copied
	if d, left := deadline(t, r.LatestStart); d.Scope != "refunds-0" || left > 31*time.Minute {
		t.Errorf("%s left by %+v", left, d)
	}
	l.alter(l.probe.Source, "refunds", "retention.ms", "-1")

	l.must(l.source.DeleteRecords("refunds", 0, 7))
	l.want(l.judge(), "block earlier/offset-expired refunds-0:2")
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "earlier/offset-expired", Scope: "refunds-0:2", By: "li", Reason: "fetched from the archive"}}
	l.want(l.judge(), "warn earlier/offset-expired refunds-0:2")
	l.question.Earlier[0].Partitions[2].TopicID = offsetmap.TopicID{7}
	l.want(l.judge(), "block earlier/other-log refunds-0", "block earlier/other-log refunds-1", "block earlier/other-log refunds-2", "warn plan/acceptance-unused refunds-0:2")
	if _, err := l.probe.Source.(*kadm.Client).DeleteTopic(t.Context(), "refunds"); err != nil {
		t.Fatal(err)
	}
	l.question.Acceptances = nil
	l.want(l.judge(), "block earlier/other-log refunds-0", "block earlier/other-log refunds-1")
}
