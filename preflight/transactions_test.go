package preflight_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// heldOnTarget lists the producers with an open transaction on a partition, by
// its first offset.
func (l *lab) heldOnTarget(topic string, partition int32) (ids []int64) {
	l.t.Helper()
	for _, o := range l.openNow(l.probe.Target, topic, partition) {
		ids = append(ids, o.ProducerID)
	}
	return ids
}

func (l *lab) openNow(admin preflight.Admin, topic string, partition int32) []kadm.DescribedProducer {
	l.t.Helper()
	var of kadm.TopicsSet
	of.Add(topic, partition)
	described, err := admin.DescribeProducers(l.t.Context(), of)
	l.must(err)
	var open []kadm.DescribedProducer
	described.EachProducer(func(p kadm.DescribedProducer) {
		if p.CurrentTxnStartOffset >= 0 {
			open = append(open, p)
		}
	})
	slices.SortFunc(open, func(a, b kadm.DescribedProducer) int {
		return cmp.Compare(a.CurrentTxnStartOffset, b.CurrentTxnStartOffset)
	})
	return open
}

func (l *lab) acceptOpen(scopes ...string) {
	l.question.Acceptances = nil
	for _, scope := range scopes {
		l.question.Acceptances = append(l.question.Acceptances, offsetmap.Acceptance{Check: "target/open-transaction", Scope: scope, By: "ann", Reason: "the audit's"})
	}
}

// A job that was canceled after its savepoint leaves the sink's transaction open. The
// transaction's records are before C, and are lost if it aborts.
func TestATransactionThatTheOldJobLeftOnTheTargetBlocks(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	commit := l.openOn(l.target, "fl-0-9", "orders", 0, 4)
	defer l.openOn(l.target, "fl-1-9", "orders", 0, 1)()
	ids := l.heldOnTarget("orders", 0)
	first, second := fmt.Sprintf("orders-0:%d", ids[0]), fmt.Sprintf("orders-0:%d", ids[1])
	r := l.judge()
	l.want(r, "block target/open-transaction "+first, "block target/open-transaction "+second)
	for _, f := range r.Findings {
		l.wantDetail(f, "last stable offset 0 is 5 below the end offset 5", "producer id ", "epoch 0", "timestamp of ", " ago")
	}
	if r.Rows != nil {
		t.Error("there are rows, although records may be lost")
	}
	commit()
	l.wantDetail(l.one("target/open-transaction"), "last stable offset 4 is 2 below the end offset 6", "from offset 4") // 5 is a marker
}

func TestASharedTargetDoesNotCoverATransactionThatMayHoldTheJobsRecords(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.openOn(l.target, "fl-0-9", "orders", 0, 4)()
	l.question.Acceptances = []offsetmap.Acceptance{offsetmap.SharedTarget("orders")}
	l.probe.Delivery = nil // nothing shows that the target has the job's last records
	if f := l.one("target/open-transaction"); f.Severity != offsetmap.Block {
		t.Errorf("got %s, want it to block", f)
	}
}

// A waiver for one known writer does not cover the partition's other writers.
func TestOneWritersAcceptedTransactionLetsNoOtherThrough(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.openOn(l.target, "audit", "orders", 0, 4)()
	audit := fmt.Sprintf("orders-0:%d", l.heldOnTarget("orders", 0)[0])
	for _, scope := range []string{"*", "orders", "", "orders-0", "orders-0:", "orders-0:unlisted", "orders-0:undescribed", "orders-0:unmeasured"} {
		l.acceptOpen(scope)
		if r := l.judge(); r.Err() == nil {
			t.Errorf("it is accepted by the scope %q, which does not name the producer", scope)
		}
	}
	l.acceptOpen(audit)
	r := l.judge()
	l.want(r, "warn target/open-transaction "+audit)
	if len(r.Rows) != 3 {
		t.Errorf("accepted by name, and %d rows", len(r.Rows))
	}

	end := l.openOn(l.target, "fl-0-9", "orders", 0, 1) // the old job's sink
	sink := fmt.Sprintf("orders-0:%d", l.heldOnTarget("orders", 0)[1])
	l.want(l.judge(), "warn target/open-transaction "+audit, "block target/open-transaction "+sink)
	end()
	l.want(l.judge(), "warn target/open-transaction "+audit)
}

// A transaction without a listed producer has its own scope, so a waiver for a known writer
// does not cover it.
func TestATransactionThatNoProducerIsListedForHasAScopeOfItsOwn(t *testing.T) {
	t.Parallel()
	orders := offsetmap.TopicPartition{Topic: "orders"}
	open := func(id int64, start int64) preflight.OpenTransaction {
		return preflight.OpenTransaction{TopicPartition: orders, ProducerID: id, CoordinatorEpoch: -1, Start: next(start)}
	}
	for name, c := range map[string]struct {
		open []preflight.OpenTransaction
		want []string
	}{
		"none is listed":                 {nil, []string{"orders-0:unlisted"}},
		"of another partition":           {[]preflight.OpenTransaction{{TopicPartition: tp("orders", 1), ProducerID: 7, Start: next(4)}}, []string{"orders-0:unlisted"}},
		"the first one is listed":        {[]preflight.OpenTransaction{open(7, 4)}, []string{"orders-0:7"}},
		"both are listed":                {[]preflight.OpenTransaction{open(9, 4), open(7, 5)}, []string{"orders-0:7", "orders-0:9"}},
		"a later one alone is listed":    {[]preflight.OpenTransaction{open(7, 5)}, []string{"orders-0:7", "orders-0:unlisted"}},
		"its log start is cut behind it": {[]preflight.OpenTransaction{open(7, 2)}, []string{"orders-0:7"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			facts := preflight.Facts{
				TargetTails: map[offsetmap.TopicPartition]preflight.Tail{orders: {End: next(6), Stable: next(4)}},
				TargetOpen:  offsetmap.Known(c.open),
			}
			var got []string
			for _, f := range facts.OpenOnTarget() {
				got = append(got, f.Scope)
				if f.Acceptable != offsetmap.Exact || f.Severity != offsetmap.Block {
					t.Errorf("%s is acceptable %s", f, f.Acceptable)
				}
			}
			slices.Sort(got)
			if !slices.Equal(got, c.want) {
				t.Errorf("scopes %q, want %q", got, c.want)
			}
		})
	}
}

// A copied record has the source's timestamp, or none. That timestamp must not be mistaken for
// the age of the transaction.
func TestTheTimestampOfATransactionsRecordIsNotCalledItsAge(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for want, at := range map[string]time.Time{
		"its last record has a timestamp of 48h0m0s ago":   now.Add(-48 * time.Hour),
		"its last record has a timestamp of 0s ago":        now,
		"its last record has a timestamp of 5m0s from now": now.Add(5 * time.Minute),
		"its last record has no timestamp":                 time.UnixMilli(-1),
	} {
		facts := preflight.Facts{
			At:          now,
			TargetTails: map[offsetmap.TopicPartition]preflight.Tail{tp("orders", 0): {End: next(6), Stable: next(4)}},
			TargetOpen:  offsetmap.Known([]preflight.OpenTransaction{{TopicPartition: tp("orders", 0), ProducerID: 7, CoordinatorEpoch: -1, Start: next(4), LastTimestamp: at}}),
		}
		found := facts.OpenOnTarget()
		if len(found) != 1 || !strings.HasSuffix(found[0].Detail, want) {
			t.Errorf("%v, want %q", found, want)
		}
	}
}

func TestATransactionOnAPartitionThatOnlyTheTargetHasBlocks(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.remove(l.target, "orders")
	l.create(l.target, "orders", 3)
	defer l.openOn(l.target, "fl-0-9", "orders", 2, 1)()
	l.want(l.judge(), fmt.Sprintf("block target/open-transaction orders-2:%d", l.heldOnTarget("orders", 2)[0]),
		"info target/partition-count orders", "info consumers/partitions orders", "warn consumers/silent-partitions orders")
}

func TestATransactionUnderTheNameThatThePolicyGivesBlocks(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.create(l.target, "source.orders", 2)
	l.create(l.target, "source.payments", 1)
	l.set("replication.policy.class", "")
	l.question.Attestations.Confirm.TargetNames = attest(offsetmap.PrefixedNames)
	defer l.openOn(l.target, "tx-orders", "orders", 0, 1)() // not a topic of the migration
	defer l.openOn(l.target, "fl-0-9", "source.orders", 1, 1)()
	l.want(l.judge(), fmt.Sprintf("block target/open-transaction source.orders-1:%d", l.heldOnTarget("source.orders", 1)[0]))
}

func TestAnUnknownLastStableOffsetOfTheTargetBlocks(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	stable := func(r kmsg.Request) bool { return r.(*kmsg.ListOffsetsRequest).IsolationLevel == 1 }
	fault := l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: "orders", Partitions: []int32{1}, When: stable, Err: kerr.KafkaStorageError, Count: -1})
	r := l.judge()
	l.want(r, "block target/open-transaction orders-1:unmeasured")
	if f := r.Findings[0]; !f.Unmade || f.Acceptable != offsetmap.Exact || !strings.Contains(f.Detail, "last stable offset") {
		t.Errorf("%s, unmade %t, acceptable %q", f, f.Unmade, f.Acceptable)
	}
	fault.Remove()
	l.want(l.judge())
}

func TestATransactionWithAnUnknownProducerBlocks(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.openOn(l.target, "fl-0-9", "orders", 0, 2)()
	fix := dropConnections(l.target, kmsg.DescribeProducers)
	f := l.one("target/open-transaction")
	l.wantDetail(f, "2 below the end offset 2", "the producer could not be determined")
	if f.Scope != "orders-0:undescribed" {
		t.Errorf("the scope is %s", f.Scope)
	}
	fix()
	l.wantDetail(l.one("target/open-transaction"), "producer id ")
}

func TestTransactionStartsAreOfTheTransactionRequested(t *testing.T) {
	t.Parallel()
	l, orders := newLab(t, setup{}), tp("orders", 0)
	producer, err := kgo.NewClient(kgo.SeedBrokers(l.source.ListenAddrs()...), kgo.TransactionalID("tx"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	l.must(err)
	defer producer.Close()
	l.must(producer.BeginTransaction())
	record := &kgo.Record{Topic: "orders"}
	l.must(producer.ProduceSync(t.Context(), record).FirstErr())
	for name, c := range map[string]struct {
		offset, start int64
		partition     int32
		told          bool
	}{
		"told":                 {record.Offset, 1000, 0, true},
		"from another offset":  {record.Offset - 1, 1000, 0, false},
		"without a start":      {record.Offset, -1, 0, false},
		"of another partition": {record.Offset, 1000, 1, false},
	} {
		fix := described(l.source, record.ProducerID, func(s *kmsg.DescribeTransactionsResponseTransactionState) {
			s.State, s.StartTimestamp = "Ongoing", c.start
			s.Topics = []kmsg.DescribeTransactionsResponseTransactionStateTopic{{Topic: "orders", Partitions: []int32{c.partition}}}
		})
		starts, err := preflight.TransactionStarts(t.Context(), l.probe.Source, map[offsetmap.TopicPartition]offsetmap.NextOffset{orders: next(c.offset)})
		if at, told := starts[orders]; err != nil || told != c.told || told && !at.Equal(time.UnixMilli(c.start)) {
			t.Errorf("%s: %v, %v", name, starts, err)
		}
		fix()
	}
}

// unlisted makes coordinators list no transactional id, as when the id has expired or is
// omitted for lack of an ACL.
func unlisted(c *kfake.Cluster) (fix func()) {
	return answered(c, kmsg.ListTransactions, func(req kmsg.Request) kmsg.Response { return req.ResponseKind() })
}

// described makes coordinators describe each transactional id as the producer's, with the
// changes that the function makes.
func described(c *kfake.Cluster, producer int64, change func(*kmsg.DescribeTransactionsResponseTransactionState)) (fix func()) {
	return answered(c, kmsg.DescribeTransactions, func(req kmsg.Request) kmsg.Response {
		resp := req.ResponseKind().(*kmsg.DescribeTransactionsResponse)
		for _, id := range req.(*kmsg.DescribeTransactionsRequest).TransactionalIDs {
			one := kmsg.NewDescribeTransactionsResponseTransactionState()
			one.TransactionalID, one.ProducerID, one.TimeoutMillis, one.StartTimestamp = id, producer, 60_000, time.Now().UnixMilli()
			change(&one)
			resp.TransactionStates = append(resp.TransactionStates, one)
		}
		return resp
	})
}

func answered(c *kfake.Cluster, key kmsg.Key, answer func(kmsg.Request) kmsg.Response) (fix func()) {
	var right atomic.Bool
	c.ControlKey(int16(key), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		if right.Load() {
			return nil, nil, false
		}
		return answer(req), nil, true
	})
	return func() { right.Store(true) }
}

func hangingBreakages() map[string]breakage {
	return map[string]breakage{
		"source/hanging-transaction": func(l *lab) func() {
			l.open("orders", 0, 2)
			return unlisted(l.source)
		},
		"target/hanging-transaction": func(l *lab) func() {
			l.openOn(l.target, "fl-0-9", "orders", 0, 2)
			return unlisted(l.target)
		},
	}
}

func TestAnOpenTransactionIsNotCalledHanging(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.open("orders", 0, 2)
	defer l.openOn(l.target, "fl-0-9", "orders", 1, 1)()
	r := l.judge()
	producer := l.heldOnTarget("orders", 1)[0]
	l.want(r, "warn source/open-transaction orders-0", fmt.Sprintf("block target/open-transaction orders-1:%d", producer))
	l.wantDetail(found(r, "source/open-transaction")[0], "its transactional id is tx-orders, Ongoing since ", " with a timeout of ")
	l.wantDetail(found(r, "target/open-transaction")[0], "its transactional id is fl-0-9, Ongoing since ")
	for id, want := range map[string]string{
		"source/hanging-transaction": "orders-0: producer id ", "target/hanging-transaction": "its transactional id is fl-0-9",
	} {
		if saw := result(t, r, id).Saw; len(saw) != 1 || !strings.Contains(saw[0], want) {
			t.Errorf("%s saw %q", id, saw)
		}
	}
}

func TestWhatAHangingTransactionOnTheSourceStops(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.open("orders", 0, 2) // from offset 10 on
	defer unlisted(l.source)()
	producer := l.openNow(l.probe.Source, "orders", 0)[0].ProducerID
	scope := fmt.Sprintf("orders-0:%d", producer)
	command := fmt.Sprintf("kafka-transactions.sh --bootstrap-server %s abort --topic orders --partition 0 --start-offset 10", strings.Join(l.source.ListenAddrs(), ","))

	r := l.judge()
	l.want(r, "warn source/open-transaction orders-0", "warn source/hanging-transaction "+scope)
	l.wantDetail(found(r, "source/hanging-transaction")[0], "no coordinator lists a transactional id", "uses read_uncommitted and is not blocked", command)

	l.set("source.consumer.isolation.level", "READ_COMMITTED")
	f := found(l.judge(), "source/hanging-transaction")
	if len(f) != 1 || f[0].Severity != offsetmap.Block || f[0].Acceptable != offsetmap.Exact || f[0].Scope != scope {
		t.Fatalf("of a connector that reads committed: %v", f)
	}
	l.wantDetail(f[0], "would wait at offset 10 forever", command)
	for _, wrong := range []string{"*", "orders", "orders-0", scope + "1"} {
		l.question.Acceptances = []offsetmap.Acceptance{{Check: f[0].Check, Scope: wrong, By: "ann", Reason: "never mind"}}
		if found(l.judge(), f[0].Check)[0].Accepted != nil {
			t.Errorf("it is accepted by the scope %q", wrong)
		}
	}
	l.question.Acceptances = nil
	l.set("source.consumer.isolation.level", "${file:/etc/mm2:isolation}")
	if f := found(l.judge(), "source/hanging-transaction"); len(f) != 1 || f[0].Severity != offsetmap.Block {
		t.Errorf("of a connector whose isolation level is not known: %v", f)
	}
}

func TestWhatCoordinatorsSayOfAnOpenTransaction(t *testing.T) {
	t.Parallel()
	type state = kmsg.DescribeTransactionsResponseTransactionState
	in := func(s *state, partition int32) {
		one := kmsg.NewDescribeTransactionsResponseTransactionStateTopic()
		one.Topic, one.Partitions = "orders", []int32{partition}
		s.Topics = append(s.Topics, one)
	}
	for name, c := range map[string]struct {
		is   func(*state)
		want string // in the finding; empty: it does not hang
	}{
		"ongoing here":                  {func(s *state) { s.State = "Ongoing"; in(s, 0) }, ""},
		"ongoing elsewhere":             {func(s *state) { s.State = "Ongoing"; in(s, 1) }, "does not list this partition in the transaction: its transactional id is tx-orders, Ongoing"},
		"the marker is to be written":   {func(s *state) { s.State = "PrepareAbort"; in(s, 0) }, ""},
		"the marker has been written":   {func(s *state) { s.State = "PrepareCommit" }, "does not list this partition in the transaction"},
		"ended":                         {func(s *state) { s.State, s.StartTimestamp = "CompleteAbort", -1 }, "its coordinator has no open transaction: its transactional id is tx-orders, CompleteAbort"},
		"begun anew, without a record":  {func(s *state) { s.State = "Empty" }, "its coordinator has no open transaction"},
		"just out of time":              {func(s *state) { s.State = "Ongoing"; in(s, 0); s.StartTimestamp -= 5 * 60_000 }, ""},
		"long out of time":              {func(s *state) { s.State = "Ongoing"; in(s, 0); s.StartTimestamp -= 10*60_000 + 30_000 }, "its coordinator should have aborted it 9m"},
		"the id has expired meanwhile":  {func(s *state) { s.ErrorCode = kerr.TransactionalIDNotFound.Code }, "no coordinator lists"},
		"the id belongs to another now": {func(s *state) { s.State, s.ProducerID = "Ongoing", 99; in(s, 0) }, "no coordinator lists"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.open("orders", 0, 2)
			producer := l.openNow(l.probe.Source, "orders", 0)[0].ProducerID
			defer described(l.source, producer, c.is)()
			got := found(l.judge(), "source/hanging-transaction")
			switch {
			case c.want == "" && len(got) > 0:
				t.Errorf("it is called hanging: %v", got)
			case c.want != "" && len(got) != 1:
				t.Errorf("it is not called hanging: %v", l.judge().Findings)
			case c.want != "":
				l.wantDetail(got[0], c.want)
			}
		})
	}
}

func TestDescribeOwner_ExplainsATransactionThatEndedBetweenTwoRequests(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.open("orders", 0, 2)
	producer := l.openNow(l.probe.Source, "orders", 0)[0].ProducerID
	defer described(l.source, producer, func(s *kmsg.DescribeTransactionsResponseTransactionState) { s.State = "CompleteCommit" })()
	l.wantDetail(found(l.judge(), "source/open-transaction")[0], "CompleteCommit", "so the transaction has just ended or is hanging")
}

// interleavingAdmin is an admin client for a cluster that changes, or fails, while transactions are
// being read.
type interleavingAdmin struct {
	*kadm.Client
	describe func()               // before the coordinators describe
	leaders  func(call int) error // before the leaders list producers
	calls    *int
}

func (b interleavingAdmin) DescribeTransactions(ctx context.Context, ids ...string) (kadm.DescribedTransactions, error) {
	if b.describe != nil {
		b.describe()
	}
	return b.Client.DescribeTransactions(ctx, ids...)
}

func (b interleavingAdmin) DescribeProducers(ctx context.Context, of kadm.TopicsSet) (kadm.DescribedProducersTopics, error) {
	*b.calls++
	if b.leaders != nil {
		if err := b.leaders(*b.calls); err != nil {
			return nil, err
		}
	}
	return b.Client.DescribeProducers(ctx, of)
}

// A transaction that ends between the samples is not hanging, although its coordinator no
// longer lists it.
func TestATransactionThatEndsDuringTheCheckDoesNotHang(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.set("source.consumer.isolation.level", "read_committed")
	end := l.open("orders", 0, 2)
	b := interleavingAdmin{Client: l.probe.Source.(*kadm.Client), describe: end, calls: new(int)}
	l.probe.Source = b
	r := l.judge()
	if f := found(r, "source/hanging-transaction"); len(f) > 0 {
		t.Error(f)
	}
	if saw := result(t, r, "source/hanging-transaction").Saw; len(saw) != 1 || !strings.Contains(saw[0], "tx-orders, Empty") {
		t.Errorf("its coordinator had it still, and nothing was shown: %q", saw)
	}
	if *b.calls != 2 {
		t.Errorf("the leaders were asked %d times", *b.calls)
	}
}

func TestCoordinatorsThatDoNotAnswerAreNotTakenForSilent(t *testing.T) {
	t.Parallel()
	for name, broken := range map[string]func(*lab) func(){
		"they do not list":     func(l *lab) func() { return dropConnections(l.source, kmsg.ListTransactions) },
		"they do not describe": func(l *lab) func() { return dropConnections(l.source, kmsg.DescribeTransactions) },
		"an id is denied": func(l *lab) func() {
			return l.source.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeTransactions}, TxnID: "tx-orders", Err: kerr.CoordinatorLoadInProgress, Count: -1}).Remove
		},
		"they say what nobody knows": func(l *lab) func() {
			return described(l.source, l.openNow(l.probe.Source, "orders", 0)[0].ProducerID, func(s *kmsg.DescribeTransactionsResponseTransactionState) { s.State = "Sleeping" })
		},
		"the leader is silent at the second look": func(l *lab) func() {
			right, list := l.probe.Source, unlisted(l.source)
			l.probe.Source = interleavingAdmin{Client: right.(*kadm.Client), calls: new(int), leaders: func(call int) error {
				if call%2 == 0 {
					return kerr.NotLeaderForPartition
				}
				return nil
			}}
			return func() {
				l.probe.Source = right
				list()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.open("orders", 0, 2)
			fix := broken(l)
			r := l.judge()
			l.want(r, "warn source/open-transaction orders-0")
			if saw := result(t, r, "source/hanging-transaction").Saw; len(saw) == 0 || !strings.Contains(saw[len(saw)-1], "it is unknown whether a transaction is hanging") {
				t.Errorf("saw %q", saw)
			}
			l.set("source.consumer.isolation.level", "read_committed")
			if f := found(l.judge(), "source/hanging-transaction"); len(f) != 1 || !f[0].Unmade || f[0].Acceptable != offsetmap.Exact {
				t.Errorf("of a connector that reads committed: %v", f)
			}
			fix()
			if f := found(l.judge(), "source/hanging-transaction"); len(f) > 0 {
				t.Errorf("mended, and still %v", f)
			}
		})
	}
}
