package assess_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// likeSQL writes only the value, to any partition, 20 ms later.
func likeSQL(i int, r *kgo.Record) bool {
	r.Key, r.Headers, r.Partition, r.Timestamp = nil, nil, int32(i/50%3), r.Timestamp.Add(20*time.Millisecond)
	return true
}

func TestWhatAJobDoes(t *testing.T) {
	t.Parallel()
	const lossy = "drops keys, drops headers, drops timestamps, changes partitions"
	for name, tc := range map[string]struct {
		job     job
		effects string
		verdict assess.Verdict
		reasons []string
	}{
		"exact":      {exact, "copies exactly", assess.Ready, nil},
		"value only": {likeSQL, lossy, assess.Ready, nil},
		"JSON": {func(i int, r *kgo.Record) bool {
			r.Value = []byte(strings.NewReplacer(" ", "", "1.50", "1.5").Replace(string(r.Value)))
			return likeSQL(i, r)
		}, lossy + ", re-encodes JSON values", assess.Ready, nil},
		"timestamps from the value": {func(_ int, r *kgo.Record) bool {
			r.Timestamp = r.Timestamp.Add(-time.Hour)
			return true
		}, "drops timestamps", assess.Ready, nil},
		"partitions by key": {func(_ int, r *kgo.Record) bool {
			r.Partition = (r.Partition + 1) % 3
			return true
		}, "changes partitions", assess.NeedsDecision, []string{"Keys of topic orders will move"}},
		"other keys": {func(_ int, r *kgo.Record) bool {
			r.Key = r.Value
			return true
		}, "replaces keys", assess.Ready, nil},
		"renames": {func(_ int, r *kgo.Record) bool {
			r.Topic = "dr"
			return true
		}, "copies exactly, renames the topic", assess.Ready, nil},
		"filters one in 200": {func(i int, _ *kgo.Record) bool { return i%200 != 100 }, "filters records", assess.CannotBeReplaced, []string{"5 of 1001 records of topic orders have no copy, " +
			"although earlier and later records do. For example, see offset 700 of partition 0,"}},
		"filters in SQL": {
			func(i int, r *kgo.Record) bool { return likeSQL(i, r) && i%10 != 0 },
			"filters records, " + lossy, assess.CannotBeReplaced,
			[]string{"filters records"},
		},
		"transforms": {func(_ int, r *kgo.Record) bool {
			r.Value = bytes.ToUpper(r.Value)
			return true
		}, "transforms values", assess.CannotBeReplaced, []string{"none has the value"}},
		"transforms some": {func(i int, r *kgo.Record) bool {
			if i%20 == 0 {
				r.Value = bytes.ToUpper(r.Value)
			}
			return true
		}, "transforms values", assess.CannotBeReplaced, []string{"has other values instead"}},
		"has not flushed":  {func(i int, _ *kgo.Record) bool { return i < 2900 }, "copies exactly", assess.Ready, nil},
		"is stalled":       {func(i int, _ *kgo.Record) bool { return i < 2100 }, "copies exactly", assess.NeedsDecision, []string{"No copy was found yet"}},
		"writes elsewhere": {func(int, *kgo.Record) bool { return false }, "", assess.NeedsDecision, []string{"writes elsewhere"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStage(t)
			s.topic("orders", 3)
			s.target.create("dr", 3)
			s.run(s.records("orders", 3, 3000), tc.job)
			topic := s.expect(tc.verdict, tc.reasons...).Topics[0]
			if got := strings.Join(topic.Effects(), ", "); got != tc.effects || topic.Foreign != 0 {
				t.Errorf("the job %q with %d foreign records, want %q with none", got, topic.Foreign, tc.effects)
			}
		})
	}
}

func TestJob_AsksAboutAFormatOnlyIfTheSQLHasNoLogic(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	s.run(s.records("orders", 1, 30), func(_ int, r *kgo.Record) bool {
		r.Value = fmt.Appendf(nil, "%q", r.Value)
		return true
	})
	s.expect(assess.CannotBeReplaced, "see offset 0 of partition 0")

	s.flink.chain = "Source: in[1] -> out[2]: Writer -> out[2]: Committer"
	s.flink.metrics = map[string]flinkrest.Metric{"Source__in[1].KafkaSourceReader.topic.orders.partition.0.currentOffset": {Max: 29}}
	if got := s.expect(assess.NeedsDecision, "re-encodes the values").Reasons[0]; got.Check != "boundary/content-changed" || got.Scope != "orders:format" {
		t.Errorf("got %+v, want the finding that a waiver must name", got)
	}
	s.flink.chain = "Source: in[1] -> Calc[2] -> out[3]: Writer -> out[3]: Committer"
	s.expect(assess.CannotBeReplaced, "transforms values")
}

func TestAReencodedJSONNumberIsACopy(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	records := s.records("orders", 1, 30)
	for i, r := range records {
		r.Value = fmt.Appendf(nil, "%d.50", i)
	}
	s.run(records, func(_ int, r *kgo.Record) bool {
		r.Value = bytes.TrimSuffix(r.Value, []byte("0"))
		return true
	})
	if got := s.expect(assess.Ready).Topics[0]; !got.Reencodes {
		t.Errorf("got %+v, want re-encoded values", got)
	}
}

func TestTheJobsFactsAndDottedTopics(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("eu.pay", 3)
	s.run(s.records("eu.pay", 2, 20), exact)
	s.flink.hasRead("eu.pay", 1, -1) // restored, and idle since
	s.flink.metrics[sourceMetrics+"eu_pay.partition.1.committedOffset"] = flinkrest.Metric{Max: 10}
	s.flink.hasRead("eu.pay", 2, -1)
	s.flink.cold = 1
	r := s.expect(assess.Ready)
	var got []string
	for _, p := range r.Positions {
		if err := p.Validate(); err != nil {
			t.Error(err)
		}
		got = append(got, fmt.Sprintf("%s %s/%s", p.TopicPartition, p.Next, p.Unread))
	}
	if want := []string{"eu.pay-0 10/", "eu.pay-1 10/", "eu.pay-2 none/unknown"}; !slices.Equal(got, want) {
		t.Errorf("positions %q, want %q", got, want)
	}
	if r.Parallelism != 2 || r.CheckpointInterval != time.Minute || r.SavepointDirectory != offsetmap.SecretMark || r.ExactlyOnce || r.ExactlyOnceUnknown || r.Isolation != "" || r.Topics[0].Compared != 20 {
		t.Errorf("got %+v", r)
	}
}

func TestLagAndAStartingOffsetAreNotFiltering(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 3)
	s.clock = s.clock.Add(-2 * time.Hour)
	s.source.write(s.records("orders", 3, 300)...) // before the job started from the latest offset
	s.clock = s.clock.Add(2 * time.Hour)
	s.run(s.records("orders", 3, 60), likeSQL)
	s.source.write(s.records("orders", 3, 900)...)
	if got := s.expect(assess.Ready).Topics[0].Compared; got != 60 {
		t.Errorf("compared %d records, want 60", got)
	}
}

func TestCopiesOfLaterRecordsDoNotTurnAFilterIntoATransform(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 3)
	s.run(s.records("orders", 3, 300), func(i int, _ *kgo.Record) bool { return i%10 != 5 })
	s.target.write(s.records("orders", 3, 300)...) // their originals arrive after the source is sampled
	s.expect(assess.CannotBeReplaced, "filters records")
}

func TestIdlePartitionsDoNotStretchTheSample(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 6)
	s.run(s.records("orders", 6, 3000), exact)
	s.run(s.records("orders", 1, 12000), exact)
	if got := s.expect(assess.Ready).Topics[0].Compared; got < 100 || got > 2000 {
		t.Errorf("compared %d records, want a few hundred", got)
	}
}

func TestAnOpenTransactionOfTheSinkIsNotFiltering(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 3)
	s.target = s.target.with(kgo.TransactionalID("sink"))
	if err := s.target.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	s.run(s.records("orders", 3, 90), exact)
	if r := s.expect(assess.Ready); !r.ExactlyOnce || r.Topics[0].Compared != 90 || len(r.Topics[0].Changes) != 1 {
		t.Errorf("got %+v", r)
	}
}

func TestAbortedRecordsShowTheIsolationLevel(t *testing.T) {
	t.Parallel()
	for _, level := range []offsetmap.Isolation{offsetmap.ReadCommitted, offsetmap.ReadUncommitted} {
		t.Run(string(level), func(t *testing.T) {
			t.Parallel()
			s := newStage(t)
			s.topic("orders", 1)
			s.source = s.source.with(kgo.TransactionalID("app"))
			for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit} {
				if err := s.source.BeginTransaction(); err != nil {
					t.Fatal(err)
				}
				s.run(s.records("orders", 1, 10), func(int, *kgo.Record) bool { return end == kgo.TryCommit || level == offsetmap.ReadUncommitted })
				if err := s.source.EndTransaction(t.Context(), end); err != nil {
					t.Fatal(err)
				}
			}
			if got := s.expect(assess.Ready).Isolation; got != level {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestJob_ReportsATransactionalSourceWithoutAbortedRecords(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	s.run(s.records("orders", 1, 10), exact)
	if s.expect(assess.Ready).Topics[0].Transactional {
		t.Error("a source without transactions is reported as transactional")
	}
	s.source = s.source.with(kgo.TransactionalID("app"))
	if err := s.source.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	s.run(s.records("orders", 1, 10), exact)
	if err := s.source.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	if r := s.expect(assess.Ready); !r.Topics[0].Transactional || r.Isolation != "" {
		t.Errorf("got %+v, want a transactional source and no isolation level", r)
	}
}

func TestDroppedTombstonesNeedADecision(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	records := s.records("orders", 1, 10)
	records[5].Value = nil
	s.run(records, func(_ int, r *kgo.Record) bool { return r.Value != nil })
	s.expect(assess.NeedsDecision, "drops the tombstones")
}

func TestAnotherProducerIsReportedOnlyIfTheJobCannotHaveWrittenTheRecords(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		then    func(s *stage)
		foreign int64
		reasons []string
	}{
		"another producer": {func(s *stage) { s.target.write(s.records("orders", 3, 4)...) }, 4, []string{"Another producer writes"}},
		"one that stopped long ago": {func(s *stage) {
			s.clock = s.clock.Add(-30 * time.Minute)
			s.target.write(s.records("orders", 3, 4)...)
		}, 0, nil},
		"another producer, while the job's last record is in flight": {func(s *stage) {
			s.target.write(s.records("orders", 3, 4)...)
			s.run(s.records("orders", 1, 1), drop)
		}, 3, []string{"Another producer writes"}},
		"old metrics": {func(s *stage) {
			s.run(s.records("orders", 3, 30), likeSQL)
			s.flink.hasRead("orders", 0, 50)
		}, 0, nil},
		"a partition that was behind": {func(s *stage) {
			s.clock = s.clock.Add(-time.Hour)
			s.run(s.records("orders", 1, 5), func(_ int, r *kgo.Record) bool { r.Timestamp = time.Now(); return true })
		}, 0, nil},
		"the job changes its last record": {func(s *stage) {
			s.run(s.records("orders", 1, 1), func(_ int, r *kgo.Record) bool { r.Value = []byte("masked"); return true })
		}, 0, nil},
		"the job merges two topics": {func(s *stage) {
			s.source.create("more", 3)
			s.run(s.records("more", 3, 300), func(_ int, r *kgo.Record) bool { r.Topic = "orders"; return true })
		}, 0, []string{"merges topics more, orders"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStage(t)
			s.topic("orders", 3)
			s.run(s.records("orders", 3, 300), likeSQL)
			s.clock = s.clock.Add(time.Second)
			tc.then(s)
			r, err := assess.Job(t.Context(), s.request())
			if err != nil {
				t.Fatal(err)
			}
			var foreign int64
			for _, topic := range r.Topics {
				foreign += topic.Foreign
			}
			if foreign != tc.foreign || !slices.EqualFunc(r.Reasons, tc.reasons, func(got assess.Reason, want string) bool { return strings.Contains(got.Text, want) }) {
				t.Errorf("got %d foreign records and %+v, want %d and %q", foreign, r.Reasons, tc.foreign, tc.reasons)
			}
		})
	}
}

func TestAnAmbiguousTargetIsSettledByNamingIt(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.source.create("pay", 3)
	records := s.records("pay", 3, 30)
	s.source.write(records...)
	for topic, partitions := range map[string]int32{"pay_dr": 3, "small": 1} {
		s.target.create(topic, partitions)
		s.copy(records, func(_ int, r *kgo.Record) bool {
			r.Topic, r.Key, r.Partition = topic, nil, r.Partition%partitions
			return true
		})
	}
	s.expect(assess.NeedsDecision, "any of these topics: pay_dr, small")
	s.known = map[string]string{"pay": "pay_dr"}
	s.expect(assess.Ready)
	s.known = map[string]string{"pay": "small"}
	s.expect(assess.NeedsDecision, "has 1 partition on the target, but MirrorMaker 2 needs the source's 3")
	s.known = map[string]string{"pay": "typo", "other": "x"}
	s.expect(assess.NeedsDecision, "do not show that the job reads topic other", "does not have topic typo")
}

func TestWhatWasNotComparedIsNeverReady(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 2)
	s.flink.hasRead("orders", 0, -1)
	s.expect(assess.NeedsDecision, "nothing was compared", "do not show 1 of the 2 partitions")
	s.flink.hasRead("orders", 1, 7)
	s.flink.hasRead("absent", 0, 7)
	s.expect(assess.NeedsDecision, "the source does not have the topic", "source and target are swapped")
	s.source.opts, s.target.opts = nil, nil
	s.expect(assess.NeedsDecision, "no brokers were given")
}

func TestOperatorsAreJudgedWithoutBrokers(t *testing.T) {
	t.Parallel()
	const unseen = "no brokers were given"
	for _, tc := range []struct {
		chain   string
		out     float64
		verdict assess.Verdict
		reasons []string
	}{
		{"Source: Kafka -> my step -> Sink: Writer", 9000, assess.CannotBeReplaced, []string{unseen, "received 10000 and emitted 9000"}},
		{"Source: Kafka -> my step -> Sink: Writer", 20000, assess.CannotBeReplaced, []string{unseen, "adds records"}},
		{"Source: Kafka -> my step -> Sink: Writer", 9990, assess.NeedsDecision, []string{unseen, `Operator "my step"`}},
		{"Source: Kafka -> my step", 0, assess.NeedsDecision, []string{unseen, `Operator "my step"`}}, // as Beam's writer
		{"Source: Kafka -> Calc[2] -> Sink: Writer", 0, assess.NeedsDecision, []string{unseen, "Flink SQL adds a Calc for casts, metadata columns"}},
		{"Source: Kafka -> ConstraintEnforcer[2] -> t[2]: Writer -> t[2]: Committer", 0, assess.NeedsDecision, []string{unseen}},
		{"Source: Kafka -> Calc(select=[id, name]) -> NotNullEnforcer(fields=[id]) -> Sink: Sink(table=[t], fields=[id, name])", 0, assess.NeedsDecision, []string{unseen}},
		{"Source: Kafka -> my step -> my step -> Sink: Writer", 9000, assess.NeedsDecision, []string{unseen, `Operator "my step"`}},
		{"Source: Kafka -> Source: Kafka -> Sink: Writer", 0, assess.NeedsDecision, []string{unseen}},
		{"Source: Kafka -> Source: Files -> Sink: Writer", 0, assess.NeedsDecision, []string{unseen, "without Kafka metrics: Source: Files"}},
		{"Source: Kafka -> (Sink: Writer, Sink: Print)", 0, assess.NeedsDecision, []string{unseen, `reach 2 sinks ("Sink: Writer", "Sink: Print")`}},
	} {
		s := newStage(t)
		s.source.opts, s.target.opts, s.flink.chain = nil, nil, tc.chain
		s.flink.hasRead("orders", 0, 7)
		s.flink.metrics["my_step.numRecordsIn"], s.flink.metrics["my_step.numRecordsOut"] = flinkrest.Metric{Sum: 10000}, flinkrest.Metric{Sum: tc.out}
		s.expect(tc.verdict, tc.reasons...)
	}
}

func TestAJobWithoutKafkaMetricsNeedsADecision(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.flink.metrics["Source__Kafka.numRecordsOut"] = flinkrest.Metric{}
	if fix := s.expect(assess.NeedsDecision, "do not show which Kafka partitions").Reasons[0].Fix; !strings.Contains(fix, "init --savepoint") || !strings.Contains(fix, "init --group") {
		t.Errorf("the fix %q does not name both ways", fix)
	}
	s.flink.where = []string{"id > 1"}
	s.expect(assess.CannotBeReplaced, "filters records", "do not show which Kafka partitions")
}

func TestSeveralSources(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	for _, topic := range []string{"orders", "eu.pay"} {
		s.topic(topic, 1)
		s.run(s.records(topic, 1, 10), exact)
	}
	pay := sourceMetrics + "eu_pay.partition.0.currentOffset"
	delete(s.flink.metrics, pay)
	s.flink.second = map[string]flinkrest.Metric{pay: {Max: 9}}
	if r := s.expect(assess.Ready); r.Sources != 2 || len(r.Topics) != 2 {
		t.Errorf("got %d sources with the topics %+v, want 2 of each", r.Sources, r.Topics)
	}
	s.flink.second[pay] = flinkrest.Metric{Max: 99}
	s.expect(assess.NeedsDecision, "different clusters. Its offsets of orders fit the given source, but not those of topic eu.pay")
	s.flink.second = map[string]flinkrest.Metric{sourceMetrics + "absent.partition.0.currentOffset": {Max: 9}}
	if fix := s.expect(assess.NeedsDecision, "different clusters").Reasons[0].Fix; !strings.Contains(fix, "swapped") {
		t.Errorf("the fix is %q, want it to suggest that the clusters are swapped", fix)
	}
	s.flink.second = map[string]flinkrest.Metric{sourceMetrics + "orders.partition.0.currentOffset": {Max: 99}}
	s.expect(assess.NeedsDecision, "Two sources of the job read a topic named orders")
}

func TestTheClustersOfADynamicSourceAreNamed(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	s.run(s.records("orders", 1, 30), exact)
	s.flink.metrics = map[string]flinkrest.Metric{
		"Source__Kafka.kafkaCluster.dc_one.KafkaSourceReader.topic.orders.partition.0.currentOffset": {Max: 29},
		"Source__Kafka.kafkaCluster.dc-two.KafkaSourceReader.topic.orders.partition.0.currentOffset": {Max: 11},
	}
	s.expect(assess.NeedsDecision, "2 Kafka clusters: dc-two, dc_one")
	s.cluster = "dc.one"
	if got := s.expect(assess.NeedsDecision, "2 Kafka clusters").Positions[0].Next.String(); got != "30" {
		t.Errorf("the position is %s, want 30, which is that of the chosen cluster", got)
	}
}

func TestABacklogThatHasNotReachedAPartition(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 3)
	s.run(s.records("orders", 2, 20), exact)
	s.source.write(s.records("orders", 3, 30)...)
	s.flink.hasRead("orders", 2, -1)
	r := s.expect(assess.NeedsDecision, "has not read partition 2 of topic orders yet")
	if r.Backlog != 30 || !slices.Equal(r.Topics[0].Unread, []int32{2}) || !strings.HasPrefix(r.Reasons[0].Fix, "Keep the job running") {
		t.Errorf("got %+v, want a backlog of 30, and the advice to wait for partition 2", r)
	}
}

func TestTheSinkGuaranteeIsUnknownWithoutItsMetric(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.source.opts, s.target.opts = nil, nil
	s.flink.hasRead("orders", 0, 7)
	if !s.expect(assess.NeedsDecision, "no brokers").ExactlyOnceUnknown {
		t.Error("the guarantee is known without a metric or a record")
	}
	s.flink.metrics["Sink__Writer.KafkaProducer.txn-init-time-ns-total"] = flinkrest.Metric{}
	if r := s.expect(assess.NeedsDecision, "no brokers"); r.ExactlyOnce || r.ExactlyOnceUnknown {
		t.Errorf("got %+v, want a sink that is known not to be exactly-once", r)
	}
}

func TestATopicThatACLsHideIsNotCalledMissing(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	s.run(s.records("orders", 1, 10), exact)
	denying := func() side { return newSide(t, "c", kfake.EnableACLs(), kfake.User("PLAIN", "other", "x")) }
	source := s.source
	s.source = denying()
	s.expect(assess.NeedsDecision, "the source's ACLs do not let this user describe topic orders")
	s.source, s.target = source, denying()
	s.expect(assess.NeedsDecision, "among the target's topics that this user may describe")
	s.known = map[string]string{"orders": "dr"}
	s.expect(assess.NeedsDecision, "the target's ACLs do not let this user describe topic dr")
}

func TestAWrongJobNameListsTheRunningJobs(t *testing.T) {
	t.Parallel()
	req := newStage(t).request()
	req.Job.Name = "cpy"
	if _, err := assess.Job(t.Context(), req); !errors.Is(err, flinkrest.ErrJobNotFound) || !strings.Contains(err.Error(), `the running jobs are "copy" (1b40`) {
		t.Errorf("got %v, want the name and the id of the running job", err)
	}
}

func TestErrors(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.flink.hasRead("orders", 0, 7)
	running, ended := s.flink.jobs[0], s.flink.jobs[0]
	ended.State = flinkrest.Finished
	req := s.request()
	req.Target = req.Source
	for want, jobs := range map[error][]flinkrest.JobSummary{
		flinkrest.ErrJobNotFound: nil,
		flinkrest.ErrAmbiguous:   {running, running},
		assess.ErrNotRunning:     {ended},
		assess.ErrSameCluster:    {ended, running}, // an ended job with the same name is ignored
	} {
		s.flink.jobs = jobs
		if _, err := assess.Job(t.Context(), req); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

// Kafka answers without data and without an error when a read from tiered storage is late.
func TestASilentTargetIsNotTakenForAJobThatFilters(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.topic("orders", 1)
	s.run(s.records("orders", 1, 100), exact)
	s.target.broker.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		s.target.broker.KeepControl()
		asked, part := r.(*kmsg.FetchRequest).Topics[0], kmsg.NewFetchResponseTopicPartition()
		part.HighWatermark, part.LastStableOffset = 100, 100
		resp := r.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: asked.Topic, TopicID: asked.TopicID, Partitions: []kmsg.FetchResponseTopicPartition{part}}}
		return resp, nil, true
	})
	request := s.request()
	request.Target = append(slices.Clone(request.Target), kgo.RetryTimeout(500*time.Millisecond))
	r, err := assess.Job(t.Context(), request)
	if got := fmt.Sprintf("%+v %v", r, err); !strings.Contains(got, "no batch") || strings.Contains(got, "filters") {
		t.Errorf("got %s, want it to say that the target could not be read", got)
	}
}
