package diagnose_test

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/diagnose"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// faults share a stage, so those that leave traces come last.
var faults = []struct {
	name    string
	produce func(*stage)
}{
	{"no new data", noNewData},
	{"pattern without a match", patternWithoutMatch},
	{"empty alias", emptyAlias},
	{"wrong cluster", wrongCluster},
	{"prefix", prefix},
	{"renamed topic without a target partition", targetPartitionMissing},
	{"failed", failed},
	{"source recreated", sourceRecreated},
	{"records expired", recordsExpired},
	{"groups", groups},
	{"growing delay", growingDelay},
	{"records loop", recordsLoop},
	{"stalled", stalled},
	{"topics exploding", topicsExploding},
}

func noNewData(s *stage) {
	s.mirror("orders", "topics", "orders.*")
	s.expect(diagnose.Options{Topics: []string{"orders"}}, diagnose.NoNewData, diagnose.Clear, "the source has nothing new in orders")
	s.a.Create(s, "order")
	s.expect(diagnose.Options{Topics: []string{"order"}}, diagnose.NoNewData, diagnose.Found, "topics does not select it")
	s.a.Create(s, "orders-eu")
	s.a.Write(s, "orders-eu", s.records...)
	s.expect(diagnose.Options{}, diagnose.NoNewData, diagnose.Found, "not assigned to any task: orders-eu-0")
	flowstage.Must(s, s.connect.Pause(s.Context(), "orders"))
	s.expect(diagnose.Options{}, diagnose.NoNewData, diagnose.Found, "PAUSED")
}

func patternWithoutMatch(s *stage) {
	s.mirror("users", "topics", "user*")
	s.expect(diagnose.Options{}, diagnose.NoNewData, diagnose.Found, "the flow copies no topic of a (topics=user*)", diagnose.TopicsExploding)
}

// An empty alias and an empty separator keep the topic names, which is not a fault.
func emptyAlias(s *stage) {
	s.mirror("legacy", flowstage.Policy, "org.apache.kafka.connect.mirror.DefaultReplicationPolicy", "source.cluster.alias", "", "replication.policy.separator", "", "target.cluster.alias", "target")
	s.b.Await(s, "legacy", 5)
	s.expect(diagnose.Options{}, diagnose.NoNewData, diagnose.Clear, "the source has nothing new in legacy")
}

func targetPartitionMissing(s *stage) {
	s.a.Create(s, "pay")
	s.b.Create(s, "pay_dr")
	s.a.Write(s, "pay", s.records...)
	c := flowstage.Connector(s.a, s.b, "name", "pay", "topics", "pay")
	var err error
	c.Config, err = preflight.Renamed(c.Config, map[string]string{"pay": "pay_dr"})
	flowstage.Must(s, err)
	s.create(c, connectrest.StateRunning)
	s.expect(diagnose.Options{}, diagnose.PrefixedNames, diagnose.Clear, "no copy has a prefix")
	_, err = s.a.Admin.UpdatePartitions(s.Context(), 2, "pay")
	flowstage.Must(s, err)
	s.expect(diagnose.Options{}, diagnose.Stalled, diagnose.Found, "--alter --topic pay_dr --partitions 2", diagnose.NoNewData, diagnose.GrowingDelay)
}

func wrongCluster(s *stage) {
	s.a.Create(s, "a.mails")
	s.mirror("mails", flowstage.Policy, flowstage.Prefix, "producer.override.bootstrap.servers", s.a.Addresses[0])
	s.a.Await(s, "a.mails", 5)
	s.expect(diagnose.Options{}, diagnose.NoNewData, diagnose.Found, "the connector's target is b, but its producer writes to a", diagnose.PrefixedNames, diagnose.TopicsExploding)
}

func prefix(s *stage) {
	s.mirror("carts", flowstage.Policy, flowstage.Prefix)
	s.b.Await(s, "a.carts", 5)
	s.expect(diagnose.Options{}, diagnose.PrefixedNames, diagnose.Noted, "carts as a.carts")
}

func failed(s *stage) {
	s.mirror("images", "producer.override.max.request.size", "2000")
	s.b.Await(s, "images", 5)
	cause := "RecordTooLargeException"
	if s.jvm == nil {
		cause = "task 0 is FAILED"
		s.worker.Inject(connecttest.FailTask{Topic: "images", Offset: 5})
	}
	s.a.Write(s, "images", kgo.Record{Value: make([]byte, 5000)})
	s.expect(diagnose.Options{}, diagnose.Failed, diagnose.Found, cause, diagnose.NoNewData)
}

// stopAt stops a connector and waits until it has stored an offset for the topic with the same
// name.
func (s *stage) stopAt(name string, offset int64) {
	s.Helper()
	s.b.Await(s, name, offset+1)
	flowstage.Must(s, s.connect.Stop(s.Context(), name))
	harness.Eventually(s, func() error {
		f := s.flows().Flows[0]
		stored, err := f.Stored(s.Context())
		if next, _ := stored[offsetmap.TopicPartition{Topic: name}].Next().Value(); err == nil && (next != offset+1 || len(f.Status.Tasks) > 0) {
			return fmt.Errorf("%s has %d tasks and resumes at %d", name, len(f.Status.Tasks), next)
		}
		return err
	})
}

func sourceRecreated(s *stage) {
	s.mirror("tickets")
	s.stopAt("tickets", 4)
	s.a.Recreate(s, "tickets")
	s.a.Write(s, "tickets", flowstage.Records(time.Now().Add(-time.Minute), 8)...)
	s.expect(diagnose.Options{}, diagnose.SourceRecreated, diagnose.Found, "the record at the stored offset is not the one that was copied", diagnose.NoNewData)
	flowstage.Must(s, s.connect.Resume(s.Context(), "tickets"))
	s.expect(diagnose.Options{}, diagnose.SourceRecreated, diagnose.Found, "the target lacks source offsets 0-4", diagnose.Stalled, diagnose.GrowingDelay)

	// The remedy clears the finding.
	s.stopAt("tickets", 7)
	cleared := connectrest.Offset{Partition: []byte(`{"cluster":"a","topic":"tickets","partition":0}`)}.Clear()
	flowstage.Must(s, s.connect.AlterOffsetsOnceStopped(s.Context(), "tickets", []connectrest.Offset{cleared}, time.Minute))
	flowstage.Must(s, s.connect.Resume(s.Context(), "tickets"))
	s.b.Await(s, "tickets", 16)
	s.expect(diagnose.Options{}, diagnose.NoNewData, diagnose.Clear, "nothing new in tickets")
}

func recordsExpired(s *stage) {
	s.mirror("visits")
	s.stopAt("visits", 4)
	s.a.Write(s, "visits", s.records[5:]...)
	_, err := s.a.Admin.DeleteRecords(s.Context(), kadm.OffsetsList{{Topic: "visits", At: 8}}.Offsets())
	flowstage.Must(s, err)
	s.expect(diagnose.Options{}, diagnose.GrowingDelay, diagnose.Unknown, "the source has deleted 3 offsets", diagnose.NoNewData)
	flowstage.Must(s, s.connect.Resume(s.Context(), "visits"))
	r := s.expect(diagnose.Options{}, diagnose.NoNewData, diagnose.Clear, "nothing new in visits")
	if got := r.Delays[0].NotChecked; got != delay.NotChecked {
		s.Errorf("the report does not say that past losses were not looked for: %q", got)
	}
}

func groups(s *stage) {
	s.mirror("bills")
	s.b.Await(s, "bills", 5)
	commit := func(on flowstage.Site, group string) {
		harness.Eventually(s, func() error {
			return on.Admin.CommitAllOffsets(s.Context(), group, kadm.OffsetsList{{Topic: "bills", At: 1, LeaderEpoch: -1}}.Offsets())
		})
	}
	expect := func(group string, verdict diagnose.Verdict, text string) {
		s.Helper()
		s.expect(diagnose.Options{Groups: []string{group}}, diagnose.GroupsNotSynced, verdict, text)
	}
	commit(s.a, "billing")
	commit(s.a, "audit")
	s.expect(diagnose.Options{}, diagnose.GroupsNotSynced, diagnose.Noted, "audit, billing: there is no MirrorCheckpointConnector")
	expect("nobody", diagnose.Found, "no offset on any copied source topic")

	c := flowstage.Connector(s.a, s.b, "name", "checkpoints", "connector.class", "org.apache.kafka.connect.mirror.MirrorCheckpointConnector", "groups", "billing.*",
		"checkpoints.topic.replication.factor", "1", "emit.checkpoints.interval.seconds", "1", "sync.group.offsets.interval.seconds", "1")
	configure := func(key, value string) {
		if c.Config[key] = value; s.jvm != nil {
			_, err := s.connect.ReplaceConfig(s.Context(), c.Name, c.Config)
			flowstage.Must(s, err)
		}
	}
	if s.jvm != nil {
		s.create(c, connectrest.StateRunning)
	} else {
		s.planned = append(s.planned, c)
		s.b.Create(s, "a.checkpoints.internal")
		s.b.Write(s, "a.checkpoints.internal", kgo.Record{Key: flowstage.Encode(s, "billing", "bills", int32(0)), Value: flowstage.Encode(s, int16(0), int64(1), int64(1), "")})
	}
	expect("audit", diagnose.Found, "groups=billing.* does not select it")
	expect("billing", diagnose.Found, "sync.group.offsets.enabled is false")
	configure("sync.group.offsets.enabled", "true")
	if s.jvm == nil {
		expect("billing", diagnose.Found, "no offset on b for bills-0")
		commit(s.b, "billing")
	}
	expect("billing", diagnose.Clear, "at its checkpoints")
	commit(s.a, "billing-late")
	expect("billing-late", diagnose.Found, "no checkpoint for bills-0")
	if s.jvm == nil {
		configure("offset-syncs.topic.location", "target")
		expect("billing", diagnose.Found, "but checkpoints reads b/mm2-offset-syncs.a.internal")
	}
}

// growingDelay gives the flow's producer a quota on the target.
func growingDelay(s *stage) {
	s.mirror("clicks", "producer.override.client.id", "throttled")
	s.b.Await(s, "clicks", 5)
	var waiting []kgo.Record
	write := func(n int) {
		for range n {
			waiting = append(waiting, kgo.Record{Value: fmt.Appendf(nil, "%1000d", len(waiting)), Timestamp: time.Now()})
		}
		s.a.Write(s, "clicks", waiting[len(waiting)-n:]...)
	}
	batch, copied := 5, 0
	if s.jvm != nil {
		batch = 500
		quota := func(op kadm.AlterClientQuotaOp) {
			op.Key = "producer_byte_rate"
			done, err := s.b.Admin.AlterClientQuotas(context.WithoutCancel(s.Context()), []kadm.AlterClientQuotaEntry{{
				Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new("throttled")}}, Ops: []kadm.AlterClientQuotaOp{op},
			}})
			flowstage.Must(s, err)
			flowstage.Must(s, done[0].Err)
		}
		quota(kadm.AlterClientQuotaOp{Value: 20_000})
		defer quota(kadm.AlterClientQuotaOp{Remove: true})
	} else {
		s.worker.Inject(connecttest.SilencePartition{Topic: "clicks"})
	}
	write(2 * batch)
	s.expect(diagnose.Options{Window: func(ctx context.Context) error {
		if write(batch); s.jvm != nil {
			return flow.For(4 * time.Second)(ctx)
		}
		s.b.Write(s, "clicks", waiting[copied])
		copied++
		return nil
	}}, diagnose.GrowingDelay, diagnose.Found, fmt.Sprintf("%d offsets written", batch))
}

func recordsLoop(s *stage) {
	s.mirror("ring")
	s.b.Await(s, "ring", 5)
	s.create(flowstage.Connector(s.b, s.a, "name", "ring-back", "topics", "ring"), connectrest.StateStopped)
	want := func(findings []offsetmap.Finding, checks ...string) {
		s.Helper()
		s.Log(findings)
		if !slices.EqualFunc(findings, checks, func(f offsetmap.Finding, check string) bool {
			return f.Check == check && f.Severity == offsetmap.Block && !f.Unmade
		}) {
			s.Fatalf("want %v", checks)
		}
	}
	want(loops.Check(s.Context(), s.flows()), loops.Cycle)

	flowstage.Must(s, s.connect.Resume(s.Context(), "ring-back"))
	rounds := func(ctx context.Context) error {
		s.a.Await(s, "ring", s.a.End(ctx, "ring")+15)
		return nil
	}
	// Only one direction is given: the records alone must show the loop.
	live, err := loops.Watch(s.Context(), s.flows().Flows[:1], loops.WatchOptions{Window: rounds, ProducersStopped: true})
	flowstage.Must(s, err)
	want(live, loops.Growth, loops.Returned)
	s.expect(diagnose.Options{Window: rounds}, diagnose.TopicsExploding, diagnose.Found, loops.Returned, diagnose.Stalled, diagnose.GrowingDelay)
}

// stalled stops a target broker, so that the flow's producer retries forever while heartbeats
// keep arriving through another task.
func stalled(s *stage) {
	if s.jvm == nil {
		s.mirror("stock")
		s.b.Await(s, "stock", 5)
		silence := s.worker.Inject(connecttest.SilencePartition{Topic: "stock"})
		s.a.Write(s, "stock", s.records[5:]...)
		s.expect(diagnose.Options{}, diagnose.Stalled, diagnose.Found, "stock-0 is stuck at offset 5")
		silence.Remove()
		s.expect(diagnose.Options{}, diagnose.Stalled, diagnose.Clear, "idle or keeping up")
		return
	}
	s.create(flowstage.Connector(s.b, s.a, "connector.class", "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector", "heartbeats.topic.replication.factor", "1"), connectrest.StateRunning)
	s.b.Create(s, "a.heartbeats") // on the broker that stays
	node := s.jvm.StartNode(s, s.jvm.Target, nil)
	harness.Eventually(s, func() error {
		_, err := s.b.Admin.CreateTopic(s.Context(), 1, 2, map[string]*string{"min.insync.replicas": new("2")}, "stock")
		return err
	})
	s.a.Await(s, "heartbeats", 1)
	s.mirror("stock", "tasks.max", "2")
	s.b.Await(s, "stock", 5)
	node.Stop(s)
	s.a.Write(s, "stock", s.records[5:]...)
	// If the broker was the leader, the new leader may not report offsets. The copied records then
	// cannot be searched for signs of a loop.
	r := s.expect(diagnose.Options{}, diagnose.Stalled, diagnose.Found, "stock-0 has an ISR of 1, below min.insync.replicas=2", diagnose.TopicsExploding, diagnose.SourceRecreated)
	if found := r.With(diagnose.Found); len(found) != 1 {
		s.Errorf("found %v", found)
	}
	if r.Delays[0].Heartbeat.Seconds == nil {
		s.Errorf("no heartbeat was read: %s", r.Delays[0].Heartbeat.Note)
	}
}

// topicsExploding has each flow call its target by a name that the other does not use.
func topicsExploding(s *stage) {
	settings := []string{"topics", ".*logs", flowstage.Policy, flowstage.Prefix, "target.cluster.alias", "target", "refresh.topics.interval.seconds", "1", "heartbeats.replication.enabled", "false"}
	s.mirror("logs", settings...)
	s.b.Await(s, "a.logs", 0)
	s.create(flowstage.Connector(s.b, s.a, settings...), connectrest.StateRunning)
	s.b.Await(s, "a.b.a.logs", 0)
	for _, text := range []string{loops.GrowingNames, "were copied by this flow more than once"} {
		s.expect(diagnose.Options{}, diagnose.TopicsExploding, diagnose.Found, text, diagnose.PrefixedNames, diagnose.NoNewData, diagnose.Stalled, diagnose.GrowingDelay, diagnose.GroupsNotSynced, diagnose.SourceRecreated)
	}
}
