//go:build e2e

package preflight_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	jvm "github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// TestOnRealBrokersAndARealWorker checks on real brokers and a real worker what the other
// tests check on embedded ones: a healthy migration has no finding, and the same clients see
// changes immediately.
func TestOnRealBrokersAndARealWorker(t *testing.T) { //nolint:tparallel // its parts change one stage, one after the other
	t.Parallel()
	stage := jvm.Start(t, jvm.Options{Tiered: true, Users: map[string]string{theUser: theUsersPassword}})
	l := &lab{t: t, question: question()}
	l.from, l.to = l.dial(stage.Source.Bootstrap), l.dial(stage.Target.Bootstrap)
	orders, payments := stage.TopicName(t, "orders"), stage.TopicName(t, "payments")
	source, target := kadm.NewClient(l.from), kadm.NewClient(l.to)
	for _, admin := range []*kadm.Client{source, target} {
		l.topic(admin, orders, 2)
		l.topic(admin, payments, 1)
	}
	l.produce(orders, 0, 10)
	l.produce(orders, 1, 10)

	client, err := connectrest.New(stage.Worker.RESTURL)
	l.must(err)
	connector := stage.ConnectorName(t, "mm2")
	generated, err := preflight.GenerateConfig(preflight.Template{
		Version: connectrest.KafkaVersion(4, 3), SourceAlias: "source", SourceBootstrap: []string{stage.Source.Bootstrap}, TargetBootstrap: []string{stage.Target.Bootstrap},
		Topics: []string{orders, payments}, Naming: preflight.KeepNames, Isolation: offsetmap.ReadUncommitted, Tasks: 2, TargetBrokers: 1,
	})
	l.must(err)
	config := generated.Config
	v, err := client.Validate(t.Context(), mirrorSource, with(config, "name", connector))
	l.must(err)
	if v.ErrorCount != 0 {
		t.Fatalf("the worker refuses the generated config: %+v", v)
	}
	_, err = client.Create(t.Context(), connectrest.CreateRequest{Name: connector, Config: config, InitialState: connectrest.StateStopped})
	l.must(err)
	_, err = client.AwaitStopped(t.Context(), connector)
	l.must(err)
	l.probe = preflight.Probe{
		Source: source, Target: target, Connect: client, Connector: connector, Topics: []string{orders, payments},
		ResolveProducer: preflight.ReachedBy("producer.override.bootstrap.servers"),
		ResolveSource:   preflight.ReachedBy("source.cluster.bootstrap.servers"),
		TargetOptions:   []kgo.Opt{kgo.SeedBrokers(stage.Target.Bootstrap)},
		SourceOptions:   []kgo.Opt{kgo.SeedBrokers(stage.Source.Bootstrap)},
		Calm:            time.Second, Window: time.Second,
		ConnectTopics: preflight.ConnectTopics{Config: "connect-lab-configs", Offset: "connect-lab-offsets", Status: "connect-lab-status"},
	}
	l.question.Attestations.Confirm.ClustersAndTopics = attest(jvm.SourceClusterID + " to " + jvm.TargetClusterID)
	l.flinkStopped()
	l.question.Positions = []offsetmap.Position{at(orders, 0, 5), at(orders, 1, 10), at(payments, 0, 0)}
	l.whatRealACLsSay(t, stage)
	r := l.judge()
	l.want(r)
	if len(r.Rows) != 3 {
		t.Fatalf("rows %v", r.Rows)
	}
	// This runs before a second broker is added and removed, because a coordinator partition with
	// one replica would be lost with that broker.
	l.eventually(func() bool {
		groups, transactions := source.FindGroupCoordinators(t.Context(), "any"), source.FindTxnCoordinators(t.Context(), "any")
		return groups.Error() == nil && transactions.Error() == nil
	}, "there are coordinators")
	l.whatTieredBrokersShow(t, stage)
	l.whatRealBrokersShow(t, stage)

	// The old job's group, which real brokers call dead before its first commit.
	l.probe.Group = stage.TopicName(t, "copy")
	// A cluster without any group has no coordinator yet: that is unknown, not absent.
	l.eventually(func() bool { return len(found(l.judge(), "source/group-unknown")) == 0 }, "the group's coordinator is there")
	l.wantDetail(l.one("source/group-absent"), "no such consumer group")
	commit := func(partition int32, c int64) {
		var offsets kadm.Offsets
		offsets.AddOffset(orders, partition, c, -1)
		l.must(source.CommitAllOffsets(t.Context(), l.probe.Group, offsets))
	}
	commit(0, 3)
	l.wantDetail(l.one("source/group-compared"), "1 behind by at most 2, 2 missing")
	commit(1, 11)
	if f := l.one("source/group-ahead"); f.Scope != orders+"-1:1" {
		t.Error(f)
	}
	l.probe.Group = ""

	// An open transaction.
	tx := l.dial(stage.Source.Bootstrap, kgo.TransactionalID("tx"))
	l.must(tx.BeginTransaction())
	l.must(tx.ProduceSync(t.Context(), &kgo.Record{Topic: payments, Value: []byte("t")}).FirstErr())
	open := l.one("source/open-transaction")
	l.wantDetail(open, "last stable offset 0 is 1 below the end offset 1", "producer id ", "from offset 0")
	l.must(tx.EndTransaction(t.Context(), kgo.TryAbort))
	l.eventually(func() bool { return len(found(l.judge(), "source/open-transaction")) == 0 }, "the transaction has ended")

	// The same on the target, as the old job's sink leaves it.
	sink := l.dial(stage.Target.Bootstrap, kgo.TransactionalID("fl-0-9"))
	l.must(sink.BeginTransaction())
	l.must(sink.ProduceSync(t.Context(), &kgo.Record{Topic: orders, Partition: 1, Value: []byte("t")}).FirstErr())
	left := l.one("target/open-transaction")
	l.wantDetail(left, "last stable offset 0 is 1 below the end offset 1", "producer id ", "from offset 0")
	listed := l.openNow(l.probe.Target, orders, 1)
	if len(listed) != 1 || left.Scope != fmt.Sprintf("%s-1:%d", orders, listed[0].ProducerID) || left.Acceptable != offsetmap.Exact {
		t.Errorf("%s, acceptable %q", left, left.Acceptable)
	}
	l.must(sink.EndTransaction(t.Context(), kgo.TryCommit))
	l.eventually(func() bool { return len(found(l.judge(), "target/open-transaction")) == 0 }, "the sink's transaction has ended")

	// Records deleted, partitions added, a topic recreated.
	_, err = source.DeleteRecords(t.Context(), kadm.Offsets{orders: {0: {Topic: orders, Partition: 0, At: 7}}})
	l.must(err)
	if f := l.one("source/offset-expired"); f.Scope != orders+"-0:2" {
		t.Errorf("%s, want 2 lost", f)
	}
	_, err = source.CreatePartitions(t.Context(), 1, payments)
	l.must(err)
	l.eventually(func() bool { return len(found(l.judge(), "target/partition-count")) == 1 }, "the partition that was added is seen")
	_, err = source.DeleteTopics(t.Context(), orders)
	l.must(err)
	l.eventually(func() bool { return len(found(l.judge(), "source/topic-missing")) == 1 }, "the topic that was deleted is missing")
	l.topic(source, orders, 2)
	l.eventually(func() bool {
		again := l.recheck(r.Rows[:2])
		return len(again) == 2 && again[0].Check == "source/topic-recreated"
	}, "the topic that was created again has another id")

	// A config that the worker accepted, but that copies none of the planned topics.
	l.must(client.Delete(t.Context(), connector))
	config["topics"] = strings.ToUpper(orders)
	config["offset.consistency.enabled"] = "true"
	_, err = client.Create(t.Context(), connectrest.CreateRequest{Name: connector, Config: config, InitialState: connectrest.StateStopped})
	l.must(err)
	r = l.judge()
	if n := len(found(r, "config/topics-unselected")); n != 2 {
		t.Errorf("%d topics are not selected, want 2: %v", n, r.Findings)
	}
	if len(found(r, "config/key-without-effect")) != 1 {
		t.Errorf("the fork's key is not reported: %v", r.Findings)
	}
	l.whatAWorkerWithoutBrokersSays(t, stage)
}

// dial connects to a real broker.
func (l *lab) dial(address string, opts ...kgo.Opt) *kgo.Client {
	l.t.Helper()
	cl, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(100 * time.Millisecond)}, opts...)...)
	l.must(err)
	l.t.Cleanup(cl.Close)
	return cl
}

func (l *lab) topic(admin *kadm.Client, name string, partitions int32) {
	l.t.Helper()
	_, err := admin.CreateTopic(l.t.Context(), partitions, 1, nil, name)
	l.must(err)
}

func TestChecksAgreeWithWhatRealClientsCanDo(t *testing.T) {
	t.Parallel()
	stage := jvm.Start(t, jvm.Options{Users: map[string]string{theUser: theUsersPassword}})
	l := &lab{t: t, question: question()}
	l.from, l.to = l.dial(stage.Source.Bootstrap), l.dial(stage.Target.Bootstrap)
	source, target := kadm.NewClient(l.from), kadm.NewClient(l.to)
	// The copy is renamed, so that a connector that reads the target does not loop.
	const orders, copied = "orders", "source.orders"
	l.topic(source, orders, 1)
	l.topic(target, copied, 1)
	l.produce(orders, 0, 1)

	var err error
	l.client, err = connectrest.New(stage.Worker.RESTURL)
	l.must(err)
	generated, err := preflight.GenerateConfig(preflight.Template{
		Version: connectrest.KafkaVersion(4, 3), SourceAlias: "source", SourceBootstrap: []string{stage.Source.Bootstrap}, TargetBootstrap: []string{stage.Target.Bootstrap},
		Topics: []string{orders}, Naming: preflight.KeepNames, Isolation: offsetmap.ReadUncommitted, Tasks: 1, TargetBrokers: 1,
	})
	l.must(err)
	l.config = generated.Config
	l.set("replication.policy.class", prefixes)
	l.probe = preflight.Probe{
		Source: source, Target: target, Connect: l.client, Connector: connector, Topics: []string{orders},
		ResolveSource: preflight.ReachedBy("source.cluster.bootstrap.servers"),
		TargetOptions: []kgo.Opt{kgo.SeedBrokers(stage.Target.Bootstrap)},
		SourceOptions: []kgo.Opt{kgo.SeedBrokers(stage.Source.Bootstrap)},
	}
	l.question.Attestations.Confirm.ClustersAndTopics = attest(jvm.SourceClusterID + " to " + jvm.TargetClusterID)
	l.question.Attestations.Confirm.TargetNames = attest(offsetmap.PrefixedNames)
	l.flinkStopped()
	l.question.Positions = []offsetmap.Position{at(orders, 0, 0)}
	l.eventually(func() bool { return l.judge().Err() == nil }, "the migration is sound")
	run := func(name string, f func(*testing.T, *lab)) {
		t.Run(name, func(t *testing.T) {
			own := *l
			own.t = t
			f(t, &own)
		})
	}

	run("DescribeConfigs is required", func(_ *testing.T, l *lab) {
		login := plain.Auth{User: theUser, Pass: theUsersPassword}.AsMechanism()
		l.probe.Source = kadm.NewClient(l.dial(stage.Source.Login, kgo.SASL(login)))
		l.grant(source, allows(anonymous, kadm.OpRead, orders)) // for source/rights, which cannot see super users
		l.grant(source, allows("User:"+theUser, kadm.OpRead, orders))
		l.eventually(func() bool { return len(found(l.judge(), "source/unknown")) == 1 }, "the brokers have the Read ACL")
		l.wantDeniedConfigs("source", orders)
		l.grant(source, allows("User:"+theUser, kadm.OpDescribeConfigs, orders))
		l.eventually(func() bool { return l.judge().Err() == nil }, "the ACL that the finding names is enough")
	})

	run("brokers cap min.insync.replicas", func(t *testing.T, l *lab) {
		l.alter(target, copied, "min.insync.replicas", "2")
		l.eventually(func() bool {
			configs, _ := l.observe().Surroundings.TargetConfigs.Get()
			return configs[copied]["min.insync.replicas"] == "2"
		}, "the brokers have the setting")
		l.must(l.judge().Err())
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		l.must(l.to.ProduceSync(ctx, &kgo.Record{Topic: copied, Value: []byte("acks=all")}).FirstErr())
	})

	run("the consumer follows its own bootstrap.servers", func(t *testing.T, l *lab) {
		const foreign = "not from the source"
		l.topic(target, orders, 1)
		l.must(l.to.ProduceSync(t.Context(), &kgo.Record{Topic: orders, Value: []byte(foreign)}).FirstErr())
		l.set("consumer.bootstrap.servers", stage.Target.Bootstrap)
		f := l.one("config/source-cluster")
		l.wantDetail(f, "consumer.bootstrap.servers points to cluster "+jvm.TargetClusterID)
		if f.Severity != offsetmap.Block || f.Acceptable != offsetmap.Never {
			t.Errorf("%s does not block, or can be waived", f)
		}

		ends, err := target.ListEndOffsets(t.Context(), copied)
		l.must(err)
		copies := l.dial(stage.Target.Bootstrap, kgo.ConsumePartitions(ends.KOffsets()))
		l.must(l.client.Resume(t.Context(), connector))
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		fetched := copies.PollRecords(ctx, 1)
		l.must(fetched.Err())
		if got := string(fetched.Records()[0].Value); got != foreign {
			t.Errorf("MirrorMaker 2 copied %q, want %q", got, foreign)
		}
	})
}

// whatTieredBrokersShow tests the findings about remote storage, which embedded brokers lack.
// The real brokers move records there and delete them from their disks.
func (l *lab) whatTieredBrokersShow(t *testing.T, stage *jvm.Lab) {
	t.Run("what tiered brokers show", func(t *testing.T) {
		probe, question := l.probe, l.question
		defer func() { l.probe, l.question = probe, question }()
		l.probe.Calm = time.Millisecond
		topic := stage.TopicName(t, "tiered")
		l.tier(topic)
		first, second := topic+"-0", topic+"-1"
		l.probe.Topics, l.question.Positions = []string{topic}, []offsetmap.Position{at(topic, 0, 3), at(topic, 1, 2)}

		// Remote storage is slow, and nothing is lost.
		r := l.whole()
		l.wantFinding(r, "source/tiered", "info "+topic, "so 20 offsets in total will be read from remote storage: "+first+", "+second)
		if lost := found(r, "source/offset-expired"); len(lost) > 0 {
			t.Errorf("said to be expired: %v", lost)
		}
		// Retention is one hour on disk and one week in total. The first record has half a day left.
		l.wantFinding(r, "source/retention", "warn "+topic, "within 1 d the first records from the cutover offset onward reach the age of retention.ms = 7 d: "+first)
		if d, left := deadline(t, r.LatestStart); left < 11*time.Hour || left > 12*time.Hour || d.Scope != first || d.Estimated || d.Unknown != "" {
			t.Errorf("%s left by %+v", left, d)
		}

		l.question.Positions = []offsetmap.Position{at(topic, 0, 20), at(topic, 1, 5)}
		l.eventually(func() bool { // a broker may time out over its remote index, which is "could not be checked"
			r = l.whole()
			return len(found(r, "source/tiered"))+len(found(r, "source/retention")) == 0
		}, "all from C on is on the disk, and young")

		// The record size is estimated only from the records on disk.
		l.question.Positions = []offsetmap.Position{at(topic, 0, 3), at(topic, 1, 2)}
		l.alter(l.probe.Source, topic, "retention.bytes", "1000000")
		l.eventually(func() bool { return len(found(l.whole(), "source/retention")) == 2 }, "the brokers tell the setting")
		r = l.whole()
		l.wantFinding(r, "source/retention", "block "+topic+":size", "estimating when retention.bytes = 1000000 deletes the records from the cutover offset onward: all records of the partition are in remote storage, and brokers do not report their size")
		each := l.sizeOf(topic, 0) / 5
		if of := regexp.MustCompile(`the 22 offsets from the cutover offset 3 onward take about (\d+) bytes`).FindStringSubmatch(fmt.Sprint(r.Results)); of == nil {
			t.Errorf("no estimate of what is from C on: %v", r.Results)
		} else if bytes, err := strconv.ParseInt(of[1], 10, 64); err != nil || bytes < 22*each || bytes > 22*(each+1) {
			t.Errorf("22 records of %d bytes take %s", each, of[1])
		}
		l.alter(l.probe.Source, topic, "retention.bytes", "-1")

		l.readsRemoteStorage(stage, topic)

		// Retention deletes from remote storage too.
		l.alter(l.probe.Source, topic, "retention.ms", strconv.FormatInt((144*time.Hour).Milliseconds(), 10))
		l.eventually(func() bool { return len(found(l.whole(), "source/offset-expired")) > 0 }, "the oldest segment is gone")
		l.wantFinding(l.whole(), "source/offset-expired", "block "+first+":2", "C = 3 is below the log start 5")
	})
}

// readsRemoteStorage checks that the old job's deliveries are found, and that MirrorMaker 2
// copies from C onward, when the records are only in remote storage.
func (l *lab) readsRemoteStorage(stage *jvm.Lab, topic string) {
	l.t.Helper()
	ctx := l.t.Context()
	l.probe.Delivery = delivery.New(l.from.Opts(), l.to.Opts(), preflight.DeliveryBounds{})
	defer func() { l.probe.Delivery = nil }()
	l.deliver(topic, 0, 0, 2)
	l.deliver(topic, 1, 0, 2)
	l.wantFinding(l.whole(), "boundary/not-delivered", "block "+topic+"-0:1", "of the last 3 records before the cutover offset in "+topic+"-0, 1 is not on the target")
	l.deliver(topic, 0, 2, 3)
	if r := l.whole(); len(found(r, "boundary/not-delivered")) > 0 || len(found(r, "boundary/delivered-evidence")) != 1 {
		l.t.Errorf("all before C is delivered, and %v", r.Findings)
	}

	generated, err := preflight.GenerateConfig(preflight.Template{
		Version: connectrest.KafkaVersion(4, 3), SourceAlias: "source", SourceBootstrap: []string{stage.Source.Bootstrap}, TargetBootstrap: []string{stage.Target.Bootstrap},
		Topics: []string{topic}, Naming: preflight.KeepNames, Isolation: offsetmap.ReadUncommitted, Tasks: 1, TargetBrokers: 1,
	})
	l.must(err)
	client, name := l.probe.Connect.(*connectrest.Client), stage.ConnectorName(l.t, "tiered")
	_, err = client.Create(ctx, connectrest.CreateRequest{Name: name, Config: generated.Config, InitialState: connectrest.StateStopped})
	l.must(err)
	_, err = client.AwaitStopped(ctx, name)
	l.must(err)
	stored := func(partition int32, m int64) connectrest.Offset {
		return connectrest.Offset{
			Partition: fmt.Appendf(nil, `{"cluster":"source","topic":%q,"partition":%d}`, topic, partition),
			Offset:    fmt.Appendf(nil, `{"offset":%d}`, m),
		}
	}
	l.must(client.AlterOffsets(ctx, name, []connectrest.Offset{stored(0, 2), stored(1, 1)}))
	l.must(client.Resume(ctx, name))
	l.eventually(func() bool {
		ends, err := l.probe.Target.ListEndOffsets(ctx, topic)
		l.must(err)
		return places(ends) == "25 5"
	}, "MirrorMaker 2 has copied")
	l.must(client.Delete(ctx, name))

	reader := l.dial(stage.Target.Bootstrap, kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	got := map[offsetmap.TopicPartition][]*kgo.Record{}
	for n := 0; n < 30; {
		fetched := reader.PollFetches(ctx)
		l.must(fetched.Err())
		fetched.EachRecord(func(r *kgo.Record) {
			got[tp(r.Topic, r.Partition)] = append(got[tp(r.Topic, r.Partition)], r)
			n++
		})
	}
	for _, p := range []offsetmap.TopicPartition{tp(topic, 0), tp(topic, 1)} {
		if d := cmp.Diff(contents(l.records[p]), contents(got[p])); d != "" {
			l.t.Errorf("%s (-source +target):\n%s", p, d)
		}
	}
}

func contents(records []*kgo.Record) []string {
	var all []string
	for _, r := range records {
		all = append(all, fmt.Sprintf("%d %s", r.Timestamp.UnixMilli(), r.Value))
	}
	return all
}

// tier creates a topic with two partitions. One has 25 records, of which the last 5 are on
// disk. The other has 5 records, all only in remote storage.
func (l *lab) tier(topic string) {
	l.t.Helper()
	ms := func(d time.Duration) *string { return new(strconv.FormatInt(d.Milliseconds(), 10)) }
	source := l.probe.Source.(*kadm.Client)
	_, err := source.CreateTopic(l.t.Context(), 2, 1, map[string]*string{
		"remote.storage.enable": new("true"), "local.retention.ms": ms(time.Hour), "retention.ms": ms(7 * 24 * time.Hour),
		"segment.ms": ms(time.Hour), // a segment rolls at the first record that is an hour later than its own first record
	}, topic)
	l.must(err)
	l.topic(l.probe.Target.(*kadm.Client), topic, 2)
	now := time.Now()
	of := func(age time.Duration) func(*kgo.Record) {
		return func(r *kgo.Record) { r.Timestamp = now.Add(-age) }
	}
	for _, age := range []time.Duration{156 * time.Hour, 120 * time.Hour, 96 * time.Hour, 48 * time.Hour, 0} {
		l.produce(topic, 0, 5, of(age))
	}
	l.produce(topic, 1, 5, of(12*time.Hour))
	l.eventually(func() bool {
		starts, err := source.ListStartOffsets(l.t.Context(), topic)
		l.must(err)
		onDisk, err := source.ListLocalLogStartOffsets(l.t.Context(), topic)
		l.must(err)
		remote, err := source.ListLatestRemoteOffsets(l.t.Context(), topic)
		l.must(err)
		return places(starts) == "0 0" && places(onDisk) == "20 5" && places(remote) == "19 4"
	}, "all but the last segment are in remote storage alone")
}

// places are the offsets of partitions 0 and 1.
func places(of kadm.ListedOffsets) string {
	var all []string
	for _, o := range of.Offsets().Sorted() {
		all = append(all, strconv.FormatInt(o.At, 10))
	}
	return strings.Join(all, " ")
}

// wantFinding checks that a report has one finding with the id, severity and scope, and that the
// finding contains the parts.
func (l *lab) wantFinding(r preflight.Report, id, severityAndScope string, parts ...string) {
	l.t.Helper()
	var of []string
	for _, f := range found(r, id) {
		of = append(of, string(f.Severity)+" "+f.Scope)
		if of[len(of)-1] == severityAndScope {
			l.wantDetail(f, parts...)
			return
		}
	}
	l.t.Errorf("%s is found as %q, not as %q: %v", id, of, severityAndScope, r.Findings)
}

// whatRealBrokersRefuse compares target/timestamp-limits with the target's actual response.
// The check must fire if the copy of a record is rejected, and pass if the copy is accepted.
func (l *lab) whatRealBrokersRefuse(t *testing.T, stage *jvm.Lab) {
	const (
		id            = "target/timestamp-limits"
		before, after = "message.timestamp.before.max.ms", "message.timestamp.after.max.ms"
	)
	hour, day := new("3600000"), new("86400000")
	for name, c := range map[string]struct {
		ahead   time.Duration
		target  map[string]*string
		refused string // by which setting
	}{
		"old":           {-5 * time.Hour, map[string]*string{before: hour}, before},
		"old-allowed":   {-5 * time.Hour, map[string]*string{before: day}, ""},
		"old-stamped":   {-5 * time.Hour, map[string]*string{before: hour, "message.timestamp.type": new("LogAppendTime")}, ""},
		"ahead":         {5 * time.Hour, nil, after},
		"ahead-allowed": {5 * time.Hour, map[string]*string{after: day}, ""},
	} {
		topic, stamp := stage.TopicName(t, name), time.Now().Add(c.ahead)
		for client, settings := range map[*kgo.Client]map[string]*string{l.from: {after: day}, l.to: c.target} {
			_, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, settings, topic)
			l.must(err)
			l.eventually(func() bool {
				ends, err := kadm.NewClient(client).ListEndOffsets(t.Context(), topic)
				_, there := ends.Lookup(topic, 0)
				return err == nil && there && ends.Error() == nil
			}, "the topic has a leader")
		}
		l.write(l.from, topic, 0, 1, stamp)
		err := l.to.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Value: []byte("v"), Timestamp: stamp}).FirstErr()
		l.probe.Topics, l.question.Positions = []string{topic}, []offsetmap.Position{at(topic, 0, 0)}
		l.watch(time.Minute)
		var fired []offsetmap.Finding
		l.eventually(func() bool {
			r := l.whole()
			fired = found(r, id)
			return result(t, r, id).State != preflight.NotMade && len(found(r, "source/topic-missing")) == 0
		}, "every broker knows the topic")
		switch {
		case c.refused == "" && err == nil && len(fired) == 0:
		case c.refused != "" && errors.Is(err, kerr.InvalidTimestamp) && len(fired) == 1:
			l.wantDetail(fired[0], c.refused+" = 1h0m0s allows")
		default:
			t.Errorf("%s: the target answers %v, and the check finds %v", name, err, fired)
		}
	}
}

// driverFiles are properties files that exercise each rule of dedicated mode.
func driverFiles(t *testing.T) map[string]map[string]string {
	t.Helper()
	files := map[string]map[string]string{
		"sound":                validDriver(),
		"heartbeats":           validDriver("emit.heartbeats.enabled", "", "clusters", "A,B,C"),
		"heartbeats of a flow": validDriver("B->A.emit.heartbeats.enabled", "TRUE"),
		"none of a flow":       validDriver("emit.heartbeats.enabled", "true", "B->A.emit.heartbeats.enabled", "false"),
		"not true":             validDriver("A->B.enabled", "yes"),
		"enabled at the top":   validDriver("enabled", "true", "emit.heartbeats.enabled", "true"),
		"a flow wins":          validDriver("topics", "x", "A->B.tasks.max", "8", "A->B.our.note", "x", "A->B.source.consumer.isolation.level", "read_uncommitted"),
		"logins": validDriver("security.protocol", "SASL_SSL", "sasl.mechanism", "PLAIN", "A.sasl.mechanism", "SCRAM-SHA-512",
			"B.admin.security.protocol", "SSL", "bootstrap.servers", "c:9092", "ssl.client.auth", "none"),
		"unread": validDriver("our.note", "x", "producer.linger.ms", "1", "A-B.topics", "x", "A.our.note", "x",
			"ssl.trustore.location", "x", "A.sasl.mechanisms", "PLAIN", "replication.policy.ours", "x"),
		"every key": validDriver(),
	}
	source := mm2config.Source()
	names := mm2config.Names()
	add := func(key string) {
		if _, parsed := names[mm2config.Driver][key]; !parsed && key != "plugin.path" { // what the driver parses needs a value of its type
			files["every key"][key] = "1"
		}
	}
	for _, k := range source {
		add(k.Name)
	}
	for _, keys := range names {
		for key := range keys {
			add(key)
		}
	}
	return files
}

// The linter must check the same flows and configs that Kafka's own class derives from the
// properties.
func TestFlowsAreThoseOfMirrorMakerConfig(t *testing.T) {
	t.Parallel()
	jvm.Require(t, jvm.JVM)
	java, err := jvm.FindJava()
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range []string{"3.9.2", "4.3.1"} {
		var in, stderr bytes.Buffer
		var ours []string
		for file, properties := range driverFiles(t) {
			for key, value := range properties {
				fmt.Fprintf(&in, "%s\t%s\t%s\n", file, key, value)
			}
			flows, _ := preflight.LintDriver(properties, version(release))
			for _, f := range flows {
				for kind, config := range map[string]connectrest.Config{"Source": f.Copying, "Checkpoint": f.Checkpoints, "Heartbeat": f.Heartbeats} {
					for key, value := range config {
						ours = append(ours, strings.Join([]string{file, f.Source + "->" + f.Target, kind, key, value}, "\t"))
					}
				}
			}
		}
		cmd := exec.CommandContext(t.Context(), java, "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", filepath.Join(jvm.Jars(t, release), "*"), "testdata/Flows.java")
		cmd.Stdin, cmd.Stderr = &in, &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", release, err, stderr.Bytes())
		}
		theirs := strings.Split(strings.TrimSpace(string(out)), "\n")
		for _, line := range theirs {
			if !slices.Contains(ours, line) {
				t.Errorf("%s: the driver alone has %s", release, line)
			}
		}
		for _, line := range ours {
			if !slices.Contains(theirs, line) {
				t.Errorf("%s: the linter alone has %s", release, line)
			}
		}
	}
}

// whatRealACLsSay tests brokers with an authorizer. It leaves ACLs that allow the anonymous
// user, who is a super user anyway, every operation on topics.
func (l *lab) whatRealACLsSay(t *testing.T, stage *jvm.Lab) {
	t.Helper()
	const none = "list no ACLs"
	l.probe.Principals = preflight.Principals{Target: anonymous}
	l.wantDetail(l.one("source/rights"), none)
	l.wantDetail(l.one("target/rights"), none)

	user := l.dial(stage.Source.Login, kgo.SASL(plain.Auth{User: theUser, Pass: theUsersPassword}.AsMechanism()))
	l.readsACLsAs(l.from, user, stage.TopicName(t, "acls"))
	f := l.one("source/rights")
	if f.Scope != anonymous {
		t.Errorf("scope %s", f.Scope)
	}
	l.wantDetail(f, "no ACL names this principal, so it is either a super user", "kafka-acls.sh --bootstrap-server "+stage.Source.Bootstrap+" --add --allow-principal User:ANONYMOUS --operation Describe --operation Read --topic ")

	everything := kadm.NewACLs().Topics("*").Groups("*").Allow(anonymous).AllowHosts("*").Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral)
	for _, admin := range []preflight.Admin{l.probe.Source, l.probe.Target} {
		l.grant(admin, everything)
	}
	l.eventually(func() bool {
		return len(found(l.whole(), "source/rights")) == 0 && len(found(l.whole(), "target/rights")) == 0
	}, "the ACLs are there")
	for _, result := range l.whole().Results {
		saw := strings.Join(result.Saw, "; ")
		if strings.HasSuffix(result.Check, "/rights") && (result.State != preflight.Passed || !strings.Contains(saw, "the authorizer is org.apache.kafka.metadata.authorizer.StandardAuthorizer") || !strings.Contains(saw, anonymous)) {
			t.Errorf("%s is %s, and saw %s", result.Check, result.State, saw)
		}
	}

	// For an authorizer's own setting, brokers report only that it is set.
	described, err := l.probe.Source.DescribeBrokerConfigs(t.Context(), 1)
	l.must(err)
	i := slices.IndexFunc(described[0].Configs, func(c kadm.Config) bool { return c.Key == "super.users" })
	if i < 0 || !described[0].Configs[i].Sensitive || described[0].Configs[i].Value != nil || described[0].Configs[i].Source == kmsg.ConfigSourceDefaultConfig {
		t.Errorf("super.users is told as %+v", described[0].Configs[max(i, 0)])
	}
}

func TestWhatEmbeddedPartsLackIsBrokenOnRealOnes(t *testing.T) {
	t.Parallel()
	ids := []string{
		"source/hanging-transaction", "target/hanging-transaction", "target/other-writers", "target/timestamp-limits",
		"source/partition-leaderless", "target/partition-leaderless", "worker/views-differ",
	}
	all := realBreakages(t, &jvm.Lab{Source: &jvm.Broker{}, Target: &jvm.Broker{}}, "orders")
	for _, id := range slices.Concat(ids, scripted) {
		if all[id].of == nil {
			t.Errorf("nothing makes %s fire on real brokers and a real worker", id)
		}
	}
}
