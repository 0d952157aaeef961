//go:build e2e

package preflight_test

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/connectrest"
	jvm "github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// realBreakage is a breakage that embedded brokers lack, or only simulate with an injected
// fault. It includes what the finding must say on real brokers.
type realBreakage struct {
	of   breakage
	says []string
	more int // the number of findings of the check after the first
}

func realBreakages(t *testing.T, stage *jvm.Lab, orders string) map[string]realBreakage {
	all := map[string]realBreakage{
		"source/partition-leaderless": {of: func(l *lab) func() {
			node := stage.StartNode(t, stage.Source, nil)
			topic := stage.TopicName(t, "placed")
			l.place(topic, 1, node.ID)
			topics := l.probe.Topics
			l.probe.Topics = append(append([]string{}, topics...), topic)
			node.Stop(t)
			l.eventually(func() bool { return len(found(l.whole(), "source/partition-leaderless")) > 0 }, "the partition has lost its leader")
			return func() {
				node.Start(t)
				l.eventually(func() bool { return len(found(l.whole(), "source/partition-leaderless")) == 0 }, "the partition has its leader again")
				l.probe.Topics = topics
			}
		}, says: []string{"the partition has no leader: its replicas are [2], of which [2] are offline; the ISR is ["}},
		"target/partition-leaderless": {of: func(l *lab) func() {
			node := stage.StartNode(t, stage.Target, nil)
			topic := stage.TopicName(t, "placed-there")
			l.topic(l.probe.Source.(*kadm.Client), topic, 2)
			l.placeOn(l.to, topic, 1, node.ID)
			topics := l.probe.Topics
			l.probe.Topics = append(append([]string{}, topics...), topic)
			node.Stop(t)
			l.eventually(func() bool { return len(found(l.whole(), "target/partition-leaderless")) > 0 }, "the partition has lost its leader")
			return func() {
				node.Start(t)
				l.eventually(func() bool { return len(found(l.whole(), "target/partition-leaderless")) == 0 }, "the partition has its leader again")
				l.probe.Topics = topics
				// On a cluster with two brokers, topics with one replica get their own finding.
				node.Stop(t)
				l.eventually(func() bool { return len(found(l.whole(), "worker/internal-topics")) == 0 }, "one broker is left")
			}
		}, says: []string{"the partition has no leader: its replicas are [2], of which [2] are offline"}},
		"connector/checkpoint": {of: func(l *lab) func() {
			return l.runOtherConnector(stage, "MirrorCheckpointConnector", connectrest.Config{"groups": "nobody", "checkpoints.topic.replication.factor": "1", "offset-syncs.topic.replication.factor": "1"})
		}, says: []string{"it is a MirrorCheckpointConnector", "RUNNING"}},
		"connector/heartbeat": {of: func(l *lab) func() {
			return l.runOtherConnector(stage, "MirrorHeartbeatConnector", connectrest.Config{"heartbeats.topic.replication.factor": "1"})
		}, says: []string{"it is a MirrorHeartbeatConnector", "RUNNING"}},
		"connector/class": {of: func(l *lab) func() {
			return l.replaceConnector(stage, "connector.class", "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector")
		}, says: []string{"MirrorHeartbeatConnector"}},
		"config/transforms": {of: func(l *lab) func() {
			return l.replaceConnector(stage, "transforms", "drop", "transforms.drop.type", "org.apache.kafka.connect.transforms.Filter")
		}, says: []string{"drop"}},
		// The source accepts what the target would reject: 4.x brokers allow one hour by default.
		"target/timestamp-limits": {of: func(l *lab) func() {
			l.alter(l.probe.Source, orders, "message.timestamp.after.max.ms", "9223372036854775807")
			l.eventually(func() bool { // the leader learns of it from the controller
				r := &kgo.Record{Topic: orders, Value: []byte("of tomorrow"), Timestamp: time.Now().Add(25 * time.Hour)}
				return l.from.ProduceSync(t.Context(), r).FirstErr() == nil
			}, "the source takes a timestamp of tomorrow")
			return func() {
				l.alter(l.probe.Target, orders, "message.timestamp.after.max.ms", strconv.Itoa(26*3600*1000))
				l.eventually(func() bool { return len(found(l.whole(), "target/timestamp-limits")) == 0 }, "the target's limit is wide enough")
			}
		}, says: []string{"the source's record 10 has the timestamp ", "message.timestamp.after.max.ms = 1h0m0s allows"}},
		"source/hanging-transaction": {of: hanging(stage.Source, sourceOf, orders, 1), says: []string{
			"the transaction is hanging: its coordinator has no open transaction: its transactional id is " + orders + "-late, Empty", "The connector uses read_uncommitted",
			"kafka-transactions.sh --bootstrap-server " + stage.Source.Bootstrap + " abort --topic " + orders + " --partition 1 --start-offset ",
		}},
		"target/hanging-transaction": {of: hanging(stage.Target, targetOf, orders, 1), says: []string{
			"kafka-transactions.sh --bootstrap-server " + stage.Target.Bootstrap + " abort --topic " + orders + " --partition 1 --start-offset ",
		}},
		"worker/internal-topics": {of: func(l *lab) func() {
			l.alter(l.probe.Target, "connect-lab-status", "cleanup.policy", "compact,delete")
			l.eventually(func() bool { return len(found(l.whole(), "worker/internal-topics")) > 0 }, "the brokers tell the setting")
			return func() {
				l.alter(l.probe.Target, "connect-lab-status", "cleanup.policy", "compact")
				l.eventually(func() bool { return len(found(l.whole(), "worker/internal-topics")) == 0 }, "the brokers tell the setting")
			}
		}, says: []string{`cleanup.policy is "compact,delete"`}},
		// Real brokers list a producer also while it is idle.
		"target/other-writers": {of: func(l *lab) func() {
			l.watch(time.Minute, func() { l.write(l.to, orders, 1, 2, time.Now()) })
			return func() { l.watch(time.Minute) }
		}, says: []string{"advanced by 2 in 1m0s", orders + "-1; the partition leaders list the producer ids ", "(epoch 0)"}},
	}
	maps.Copy(all, realWorkerBreakages(t, stage))
	return all
}

// whatRealBrokersShow tests the survey's checks against real brokers, which embedded brokers
// only approximate.
func (l *lab) whatRealBrokersShow(t *testing.T, stage *jvm.Lab) {
	t.Run("what real brokers show", func(t *testing.T) {
		probe, question := l.probe, l.question
		defer func() { l.probe, l.question = probe, question }()
		l.probe.Calm = time.Millisecond
		orders := stage.TopicName(t, "orders")
		for _, admin := range []preflight.Admin{probe.Source, probe.Target} {
			l.topic(admin.(*kadm.Client), orders, 2)
		}
		l.produce(orders, 0, 10)
		l.probe.Topics, l.question.Positions = []string{orders}, []offsetmap.Position{at(orders, 0, 5), at(orders, 1, 0)}
		all := realBreakages(t, stage, orders)
		// Workers come first: their topics must not be on a broker that a later case removes.
		for _, id := range slices.Backward(slices.Sorted(maps.Keys(all))) {
			broken := all[id]
			t.Run(strings.ReplaceAll(id, "/", "-"), func(t *testing.T) {
				fix := broken.of(l)
				fired := found(l.whole(), id)
				if len(fired) != 1+broken.more {
					t.Fatalf("%d findings: %v", len(fired), l.whole().Findings)
				}
				for _, part := range broken.says {
					if !strings.Contains(fired[0].Detail, part) {
						t.Errorf("%s does not say %q", fired[0], part)
					}
				}
				fix()
				if still := found(l.whole(), id); len(still) > 0 {
					t.Errorf("mended, and still %v", still)
				}
			})
		}
		t.Run("timestamp limits are the brokers'", func(t *testing.T) { l.whatRealBrokersRefuse(t, stage) })
	})
}

// runOtherConnector runs a connector of MirrorMaker 2 on the same worker until the function that it
// returns is called.
func (l *lab) runOtherConnector(stage *jvm.Lab, class string, more connectrest.Config) func() {
	l.t.Helper()
	client, name, ctx := l.probe.Connect.(*connectrest.Client), stage.ConnectorName(l.t, "beside"), l.t.Context()
	config := connectrest.Config{
		"connector.class": "org.apache.kafka.connect.mirror." + class, "tasks.max": "1",
		"source.cluster.alias": "source", "target.cluster.alias": "target",
		"source.cluster.bootstrap.servers": stage.Source.Bootstrap, "target.cluster.bootstrap.servers": stage.Target.Bootstrap,
	}
	maps.Copy(config, more)
	_, err := client.Create(ctx, connectrest.CreateRequest{Name: name, Config: config})
	l.must(err)
	l.eventually(func() bool {
		s, err := client.Status(ctx, name)
		return err == nil && s.Connector.State == connectrest.StateRunning
	}, "it runs")
	return func() { l.drop(client, name) }
}

// replaceConnector replaces the lab's connector with a STOPPED connector that has changed keys, until
// the returned function is called.
func (l *lab) replaceConnector(stage *jvm.Lab, pairs ...string) func() {
	l.t.Helper()
	client, name, ctx := l.probe.Connect.(*connectrest.Client), stage.ConnectorName(l.t, "instead"), l.t.Context()
	right, err := client.Connector(ctx, l.probe.Connector)
	l.must(err)
	_, err = client.Create(ctx, connectrest.CreateRequest{Name: name, Config: with(right.Config, append(pairs, "name", name)...), InitialState: connectrest.StateStopped})
	l.must(err)
	_, err = client.AwaitStopped(ctx, name)
	l.must(err)
	l.probe.Connector = name
	return func() {
		l.probe.Connector = right.Name
		l.drop(client, name)
	}
}

func (l *lab) drop(client *connectrest.Client, name string) {
	l.t.Helper()
	l.must(client.Delete(l.t.Context(), name))
	l.eventually(func() bool {
		_, err := client.Connector(l.t.Context(), name)
		return errors.Is(err, connectrest.ErrNotFound)
	}, "it is gone")
}

// place creates a topic of the source with one partition on each of the brokers.
func (l *lab) place(topic string, brokers ...int32) { l.placeOn(l.from, topic, brokers...) }

func (l *lab) placeOn(client *kgo.Client, topic string, brokers ...int32) {
	l.t.Helper()
	placed := kmsg.NewCreateTopicsRequestTopic()
	placed.Topic, placed.NumPartitions, placed.ReplicationFactor = topic, -1, -1
	for p, on := range brokers {
		at := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		at.Partition, at.Replicas = int32(p), []int32{on}
		placed.ReplicaAssignment = append(placed.ReplicaAssignment, at)
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, placed)
	resp, err := req.RequestWith(l.t.Context(), client)
	l.must(err)
	l.must(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
}

// realWorkerBreakages cover the states that the in-memory worker cannot reach.
func realWorkerBreakages(t *testing.T, stage *jvm.Lab) map[string]realBreakage {
	var bare *jvm.Worker
	// withBare asks a worker that has no MirrorMaker 2 and is a Connect cluster of its own.
	withBare := func(l *lab, others ...string) func() {
		if bare == nil {
			bare = stage.StartWorker(t, jvm.WorkerOptions{Bootstrap: stage.Source.Bootstrap, Group: "bare", WithoutMirrorMaker: true})
		}
		// ReadBack limits how long workers that disagree are queried again.
		client, err := connectrest.NewCluster(append(others, bare.RESTURL), connectrest.WithRetry(connectrest.RetryPolicy{ReadBack: 3 * time.Second}))
		l.must(err)
		before := l.probe.Connect
		l.probe.Connect = client
		return func() { l.probe.Connect = before }
	}
	inherited := func(says string, pairs ...string) realBreakage {
		return realBreakage{of: func(l *lab) func() { return l.inherit(stage, pairs...) }, says: []string{says}}
	}
	return map[string]realBreakage{
		"worker/plugin": {of: func(l *lab) func() { return withBare(l) }, says: []string{"has no plugin " + mirrorSource}},
		"worker/views-differ": {
			of:   func(l *lab) func() { return withBare(l, stage.Worker.RESTURL) },
			says: []string{jvm.SourceClusterID, jvm.TargetClusterID}, more: 1, // the second finding is about their connectors
		},
		"config/invalid-value":       inherited(`"many"`, "offset.lag.max", "many"),
		"config/offset-syncs-keys":   inherited("offset-syncs.topic.location", "offset-syncs.topic.location", "target"),
		"config/topics-list":         inherited("orders", "topics", "orders,payments,orders"),
		"config/exactly-once":        inherited("isolation level is not read_committed", "exactly.once.support", "required"),
		"config/exactly-once-worker": inherited("exactly.once.source.support is not enabled", "exactly.once.support", "required"),
	}
}

// inherit is like instead, for a config that this worker would reject. The worker finds the
// config in its config topic, as it would after an upgrade or a change of its own settings,
// and reads it without validation (KafkaConfigBackingStore).
func (l *lab) inherit(stage *jvm.Lab, pairs ...string) func() {
	l.t.Helper()
	fix := l.replaceConnector(stage)
	client, ctx := l.probe.Connect.(*connectrest.Client), l.t.Context()
	held, err := client.Connector(ctx, l.probe.Connector)
	l.must(err)
	config := with(held.Config, pairs...)
	value, err := json.Marshal(map[string]map[string]string{"properties": config})
	l.must(err)
	l.must(l.to.ProduceSync(ctx, &kgo.Record{Topic: l.probe.ConnectTopics.Config, Key: []byte("connector-" + held.Name), Value: value}).FirstErr())
	l.eventually(func() bool {
		now, err := client.Connector(ctx, held.Name)
		return err == nil && maps.Equal(now.Config, config)
	}, "the worker has read its config topic")
	return fix
}

// whatAWorkerWithoutBrokersSays kills the target cluster of the integration environment.
func (l *lab) whatAWorkerWithoutBrokersSays(t *testing.T, stage *jvm.Lab) {
	const id = "worker/unhealthy"
	t.Run("a worker without its brokers is unhealthy", func(t *testing.T) {
		facts := l.observe()
		if state := result(t, preflight.Judge(facts, l.question), id).State; state != preflight.Passed {
			t.Fatalf("with its brokers: %s", state)
		}
		stage.Target.Kill(t)
		var fired []offsetmap.Finding
		l.eventually(func() bool { // query only the worker: a request to the target would have to time out
			report, err := l.probe.Connect.(*connectrest.Client).Probe(t.Context())
			l.must(err)
			facts.Surroundings.Workers = offsetmap.Known(report)
			fired = found(preflight.Judge(facts, l.question), id)
			return len(fired) > 0
		}, "the worker misses its brokers")
		l.wantDetail(fired[0], "the worker reports that it is unhealthy")
	})
}

// hanging returns a breakage with a transaction that its coordinator does not know. A producer
// sends a late request after its transaction has ended, as was possible before KIP-890.
// Brokers accept the request if they do not verify it with the coordinator.
func hanging(on *jvm.Broker, of func(*lab) preflight.Admin, topic string, partition int32) breakage {
	return func(l *lab) func() {
		admin := of(l).(*kadm.Client)
		off := "false"
		_, err := admin.AlterBrokerConfigs(l.t.Context(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "transaction.partition.verification.enable", Value: &off}})
		l.must(err)
		old := kversion.Stable()
		old.SetMaxKeyVersion(int16(kmsg.Produce), 11) // from 12 on brokers add the partition to the transaction
		client := l.dial(on.Bootstrap, kgo.MaxVersions(old))
		begin := kmsg.NewPtrInitProducerIDRequest()
		id := topic + "-late"
		begin.TransactionalID, begin.TransactionTimeoutMillis = &id, 60_000
		producer, err := begin.RequestWith(l.t.Context(), client)
		l.must(err)
		l.must(kerr.ErrorForCode(producer.ErrorCode))
		l.eventually(func() bool { return late(l, client, producer, topic, partition) == nil }, "the broker asks no coordinator")
		return func() {
			for _, open := range l.openNow(admin, topic, partition) {
				of := kadm.TopicsSet{}
				of.Add(topic, partition)
				_, err := admin.WriteTxnMarkers(l.t.Context(), kadm.TxnMarkers{ProducerID: open.ProducerID, ProducerEpoch: open.ProducerEpoch, CoordinatorEpoch: max(0, open.CoordinatorEpoch), Topics: of})
				l.must(err)
				// Real brokers list the producer also now that it is idle.
				described, err := admin.DescribeProducers(l.t.Context(), of)
				l.must(err)
				idle := false
				described.EachProducer(func(p kadm.DescribedProducer) {
					idle = idle || p.ProducerID == open.ProducerID && p.CurrentTxnStartOffset < 0
				})
				if !idle {
					l.t.Errorf("the producer is not listed as idle: %v", described)
				}
			}
		}
	}
}

// late writes one transactional record without notifying the coordinator.
func late(l *lab, client *kgo.Client, producer *kmsg.InitProducerIDResponse, topic string, partition int32) error {
	part := kmsg.NewProduceRequestTopicPartition()
	part.Partition, part.Records = partition, transactional(producer.ProducerID, producer.ProducerEpoch, []byte("late"))
	of := kmsg.NewProduceRequestTopic()
	of.Topic, of.Partitions = topic, []kmsg.ProduceRequestTopicPartition{part}
	req := kmsg.NewPtrProduceRequest()
	id := topic + "-late"
	req.TransactionID, req.Acks, req.TimeoutMillis, req.Topics = &id, -1, 10_000, []kmsg.ProduceRequestTopic{of}
	resp, err := req.RequestWith(l.t.Context(), client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

// transactional is the first batch of a producer, with one record.
func transactional(producerID int64, epoch int16, value []byte) []byte {
	const headOfBatch, beforeCRC = 12, 21
	record := (&kmsg.Record{Value: value}).AppendTo(nil)
	record = (&kmsg.Record{Value: value, Length: int32(len(record) - 1)}).AppendTo(nil) // its length has one byte
	now := time.Now().UnixMilli()
	batch := (&kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, Attributes: 0x10, FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: producerID, ProducerEpoch: epoch, NumRecords: 1, Records: record,
	}).AppendTo(nil)
	binary.BigEndian.PutUint32(batch[headOfBatch-4:], uint32(len(batch)-headOfBatch))
	binary.BigEndian.PutUint32(batch[beforeCRC-4:], crc32.Checksum(batch[beforeCRC:], crc32.MakeTable(crc32.Castagnoli)))
	return batch
}
