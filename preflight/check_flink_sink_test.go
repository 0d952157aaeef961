package preflight_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// sinkWriter has a transaction open on the target under an id that the state of a real
// job names.
type sinkWriter struct {
	l  *lab
	cl *kgo.Client
	id string
}

// setSinks sets the question's sinks.
func (l *lab) setSinks(sinks ...flinkstate.Sink) { l.question.Sinks, l.probe.Sinks = sinks, sinks }

// sink uses the sinks of a real state, and opens their first prepared transaction on the
// target.
func (l *lab) sink() *sinkWriter {
	l.t.Helper()
	sinks := l.state("flink-1.20-stop-p2/savepoint").Sinks
	i := slices.IndexFunc(sinks, func(s flinkstate.Sink) bool { return len(s.Transactions) > 0 })
	prepared := sinks[i].Transactions[:1]
	w := &sinkWriter{l: l, id: prepared[0].TransactionalID}
	w.begin(1)
	var err error
	prepared[0].ProducerID, prepared[0].Epoch, err = w.cl.ProducerID(l.t.Context())
	l.must(err)
	sinks[i].Transactions = prepared
	l.setSinks(sinks...)
	l.question.Attestations.SinkGuarantee = attest(offsetmap.SinkExactlyOnce)
	return w
}

// begin opens a transaction with the given number of records, using a new producer.
func (w *sinkWriter) begin(records int) {
	w.l.t.Helper()
	w.cl = w.l.connect(w.l.target, kgo.TransactionalID(w.id))
	w.l.must(w.cl.BeginTransaction())
	for range records {
		w.l.must(w.cl.ProduceSync(w.l.t.Context(), &kgo.Record{Topic: "orders", Value: []byte("of the job")}).FirstErr())
	}
}

func (w *sinkWriter) end(how kgo.TransactionEndTry) {
	w.l.t.Helper()
	w.l.must(w.cl.EndTransaction(w.l.t.Context(), how))
}

func (w *sinkWriter) now() kadm.DescribedTransaction {
	w.l.t.Helper()
	all, err := kadm.NewClient(w.l.to).DescribeTransactions(w.l.t.Context(), w.id)
	w.l.must(err)
	return all[w.id]
}

// ends commits or aborts, and then makes the coordinator respond like a real one. An embedded
// coordinator reports Empty in both cases. The epoch is the state's epoch, incremented.
func (w *sinkWriter) ends(how kgo.TransactionEndTry, raised int16) (fix func()) {
	w.l.t.Helper()
	epoch := w.now().ProducerEpoch
	w.end(how)
	resp := kmsg.NewPtrDescribeTransactionsResponse()
	one := kmsg.NewDescribeTransactionsResponseTransactionState()
	one.TransactionalID, one.State, one.ProducerID, one.ProducerEpoch = w.id, "CompleteAbort", w.now().ProducerID, epoch+raised
	if how == kgo.TryCommit {
		one.State = "CompleteCommit"
	}
	resp.TransactionStates = append(resp.TransactionStates, one)
	return answers(w.l.target, resp)
}

// answers makes brokers return the response to all requests of its type.
func answers(c *kfake.Cluster, resp kmsg.Response) (fix func()) {
	var off atomic.Bool
	c.ControlKey(resp.Key(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		resp.SetVersion(r.GetVersion())
		return resp, nil, !off.Load()
	})
	return func() { off.Store(true) }
}

// idAlone leaves nothing in the state but the transactional id.
func (w *sinkWriter) idAlone() {
	for _, s := range w.l.question.Sinks {
		for i := range s.Transactions {
			s.Transactions[i].ProducerID, s.Transactions[i].Epoch = -1, -1
		}
	}
}

func sinkBreakages() map[string]breakage {
	return map[string]breakage{
		"flink/sink-transactions": func(l *lab) func() {
			w := l.sink()
			return func() { w.ends(kgo.TryCommit, 0) }
		},
		"flink/sink-transactions-open": func(l *lab) func() {
			first := l.sink()
			first.ends(kgo.TryCommit, 0)
			other := &sinkWriter{l: l, id: strings.TrimSuffix(first.id, "-0-1") + "-1-7"}
			other.begin(1)
			return func() { other.end(kgo.TryAbort) }
		},
		"flink/sink-guarantee-contradicted": func(l *lab) func() {
			l.stores("flink-1.20-stop-p2/savepoint")
			l.question.Attestations.SinkGuarantee = attest(offsetmap.SinkAtLeastOnce)
			return func() { l.question.Attestations.SinkGuarantee = attest(offsetmap.SinkExactlyOnce) }
		},
	}
}

func TestAPreparedTransactionIsComparedWithItsCoordinator(t *testing.T) {
	t.Parallel()
	const blocks, warns = "block flink/sink-transactions", "warn flink/sink-transactions"
	for name, c := range map[string]struct {
		then func(w *sinkWriter)
		want string // severity, id and a part of the detail
		say  string
	}{
		"open":                          {func(*sinkWriter) {}, blocks, "is Ongoing"},
		"committed":                     {func(w *sinkWriter) { w.ends(kgo.TryCommit, 0) }, "", ""},
		"committed, epoch raised":       {func(w *sinkWriter) { w.ends(kgo.TryCommit, 1) }, "", ""},
		"committed, epoch raised twice": {func(w *sinkWriter) { w.ends(kgo.TryCommit, 2) }, warns, "now CompleteCommit"},
		"epoch raised, job ran on":      {func(w *sinkWriter) { w.ends(kgo.TryCommit, 1); w.l.question.Kind = flinkstate.KindCheckpoint }, warns, "now CompleteCommit"},
		"aborted":                       {func(w *sinkWriter) { w.ends(kgo.TryAbort, 0) }, blocks, "was aborted"},
		"aborted, epoch raised":         {func(w *sinkWriter) { w.ends(kgo.TryAbort, 1) }, blocks, "was aborted"},
		"aborted, of an id alone":       {func(w *sinkWriter) { w.ends(kgo.TryAbort, 0); w.idAlone() }, blocks, "was aborted"},
		"committed, of an id alone":     {func(w *sinkWriter) { w.ends(kgo.TryCommit, 0); w.idAlone() }, "", ""},
		"begun anew":                    {func(w *sinkWriter) { w.end(kgo.TryCommit); w.begin(1) }, blocks, "is Ongoing"},
		"ended, how is not told":        {func(w *sinkWriter) { w.end(kgo.TryAbort) }, warns, "now Empty"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			w := l.sink()
			c.then(w)
			got := found(l.whole(), "flink/sink-transactions")
			if c.want == "" {
				if len(got) > 0 {
					t.Errorf("got %v", got)
				}
				return
			}
			if len(got) != 1 || string(got[0].Severity)+" "+got[0].Check != c.want || got[0].Scope != w.id || !strings.Contains(got[0].Detail, c.say) {
				t.Errorf("got %v, want %s %s: ...%s", got, c.want, w.id, c.say)
			}
		})
	}
}

func TestOnOldBrokersTheRecordsShowHowAPreparedTransactionEnded(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		then func(w *sinkWriter)
		want string // the check that blocks
	}{
		"open":      {func(*sinkWriter) {}, "target/open-transaction"},
		"committed": {func(w *sinkWriter) { w.end(kgo.TryCommit) }, ""},
		"aborted":   {func(w *sinkWriter) { w.end(kgo.TryAbort) }, "flink/sink-transactions"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{old: true})
			c.then(l.sink())
			r := l.whole()
			for _, id := range []string{"target/open-transaction", "flink/sink-transactions", "flink/sink-transactions-open"} {
				got := found(r, id)
				if blocks := len(got) == 1 && got[0].Severity == offsetmap.Block && !got[0].Unmade; blocks != (id == c.want) || !blocks && len(got) > 0 {
					t.Errorf("%s: got %v", id, got)
				}
			}
		})
	}
}

func TestResurveyFindsAnAbortBeforeManyOtherRecords(t *testing.T) {
	t.Parallel()
	for name, abortsEarly := range map[string]bool{"before the first survey": true, "after it": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{old: true})
			w := l.sink()
			if abortsEarly {
				w.end(kgo.TryAbort)
			}
			l.probe.Running = true
			before := l.observe()
			if !abortsEarly {
				w.end(kgo.TryAbort)
			}
			others := make([]*kgo.Record, 1500)
			for i := range others {
				others[i] = &kgo.Record{Topic: "orders"}
			}
			l.must(l.to.ProduceSync(t.Context(), others...).FirstErr())
			l.probe.Running = false
			got := found(preflight.Judge(l.probe.Resurvey(t.Context(), before), l.question), "flink/sink-transactions")
			if len(got) != 1 || !strings.Contains(got[0].Detail, "has aborted records") {
				t.Errorf("got %v, want the aborted transaction", got)
			}
		})
	}
}

func TestTransactionsThatNothingIsKnownOfAreNotProven(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.question.Attestations.SinkGuarantee = attest(offsetmap.SinkExactlyOnce)
	only := func(want string) {
		t.Helper()
		got := found(l.whole(), "flink/sink-transactions")
		if len(got) != 1 || !strings.Contains(string(got[0].Severity)+" "+got[0].Scope+": "+got[0].Detail, want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
	l.setSinks(l.state("flink-1.20-stop-p2/savepoint").Sinks...)
	only("warn 2: not proven: the sink prepared 2 transactions, and the target's coordinators do not know 2 of their ids")
	l.question.Job.Copies = map[string][]string{"": {"here", "elsewhere"}}
	if got := found(l.whole(), "flink/sink-transactions"); len(got) != 0 {
		t.Errorf("with a migration for another target: got %v, want nothing that would halt the cutover", got)
	}
	l.question.Job.Copies = nil

	fix := l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeTransactions}, Err: kerr.TransactionalIDAuthorizationFailed, Count: -1}).Remove
	got := found(l.whole(), "flink/sink-transactions")
	if len(got) != 1 || !got[0].Unmade || got[0].Acceptable != offsetmap.Exact || !strings.Contains(got[0].Detail, "AUTHORIZATION") {
		t.Errorf("got %v", got)
	}
	fix()

	fix = dropConnections(l.target, kmsg.ListTransactions)
	defer fix()
	r := l.whole()
	for _, id := range []string{"flink/sink-transactions", "flink/sink-transactions-open"} {
		if got := found(r, id); len(got) != 1 || !got[0].Unmade {
			t.Errorf("%s: got %v", id, got)
		}
	}
}

// Since Flink 2, the writer's state lists the same transactions as the committer's.
func TestATransactionThatWriterAndCommitterNameIsReportedOnce(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	w := l.sink()
	l.setSinks(append(l.question.Sinks, flinkstate.Sink{Transactions: []flinkstate.Transaction{{TransactionalID: w.id, ProducerID: -1, Epoch: -1}}})...)
	if got := found(l.whole(), "flink/sink-transactions"); len(got) != 1 {
		t.Errorf("got %v", got)
	}
}

func TestAnotherProducersOpenTransactionIsNotTheSinks(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	w := l.sink()
	w.end(kgo.TryCommit)
	prefix := strings.TrimSuffix(w.id, "-0-1")
	for _, id := range []string{prefix, prefix + "-0", prefix + "s-0-2", "x" + prefix + "-0-2", prefix + "-0-2-x"} {
		(&sinkWriter{l: l, id: id}).begin(1)
	}
	if got := found(l.whole(), "flink/sink-transactions-open"); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

// The query depends on the sinks' state: it uses the ids of prepared transactions, or the id
// prefixes. Without ids, kadm would describe all transactions.
func TestSinksAreAskedAboutByWhatTheirStateHas(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	w := l.sink()
	ask := func(prepared []flinkstate.Transaction, prefixes ...string) (names []string, open int) {
		l.setSinks(flinkstate.Sink{Transactions: prepared, TransactionalIDPrefixes: prefixes})
		got, ok := l.observe().Surroundings.SinkTransactions.Get()
		if !ok {
			return nil, -1
		}
		for id := range got.Prepared {
			names = append(names, id)
		}
		return names, len(got.Open)
	}
	prepared := []flinkstate.Transaction{{TransactionalID: w.id}}
	prefix := strings.TrimSuffix(w.id, "-0-1")
	if names, open := ask(prepared); !slices.Equal(names, []string{w.id}) || open != 0 {
		t.Errorf("prepared alone: %q, %d open", names, open)
	}
	if names, open := ask(nil, prefix); names != nil || open != 1 {
		t.Errorf("a prefix alone: %q, %d open", names, open)
	}
	if names, open := ask(prepared, prefix); !slices.Equal(names, []string{w.id}) || open != 0 {
		t.Errorf("both: %q, %d open", names, open)
	}
	if names, open := ask(nil); names != nil || open != -1 {
		t.Errorf("neither: %q, %d open", names, open)
	}
}

// stores uses the sinks and operators from the state of a real job.
func (l *lab) stores(dir string) *flinkstate.Snapshot {
	l.t.Helper()
	s := l.state(dir)
	l.question.Sinks, l.question.Operators = s.Sinks, s.Operators
	return s
}

func TestTheStateOfRealSinksIsComparedWithTheAttestedGuarantee(t *testing.T) {
	t.Parallel()
	const exactly, least, none = offsetmap.SinkExactlyOnce, offsetmap.SinkAtLeastOnce, offsetmap.SinkNone
	const (
		prepared = "flink-1.20-stop-p2/savepoint"
		idle     = "flink-1.20-table-upsert/savepoint"             // at least once, with a connector that still stores a prefix
		without  = "flink-2.2-unaligned-inflight/checkpoint/chk-1" // at least once, with a connector that stores no prefix
		pool     = "flink-1.12-stop-p2/savepoint"
		apart    = "flink-2.2-compressed/savepoint" // the sink's state is in files that were not opened
	)
	group := func(q *preflight.Question) { q.Origin = offsetmap.FromGroup }
	for name, c := range map[string]struct {
		attested offsetmap.SinkGuarantee
		dir      string
		change   func(*preflight.Question)
		want     string // the beginning of "severity scope: detail"
		says     string
	}{
		"prepared, as attested":              {attested: exactly, dir: prepared},
		"prepared by at-least-once":          {least, prepared, nil, "block " + sinkOf(t, prepared) + ": ", "the sink is attested as at-least-once by ann, but the state of operator "},
		"prepared without a guarantee":       {none, prepared, nil, "block " + sinkOf(t, prepared) + ": ", "has prepared transactions, such as tx-flink-1.20-stop-p2-target-"},
		"prepared, and planned from a group": {least, prepared, group, "block " + sinkOf(t, prepared) + ": ", "prepared transactions"},
		"a pool, as attested":                {attested: exactly, dir: pool},
		"a pool alone": {least, pool, func(q *preflight.Question) {
			for i := range q.Sinks {
				q.Sinks[i].Transactions = nil
			}
		}, "block " + sinkOf(t, pool) + ": ", "has a pool of transactional ids, such as "},
		"nothing prepared":                 {exactly, idle, nil, "warn : ", "not proven: the sink is attested as exactly-once by ann, but the state has no prepared transaction"},
		"nothing prepared, as attested":    {attested: least, dir: idle},
		"no sink":                          {exactly, without, nil, "block : ", "the sink is attested as exactly-once by ann, but the snapshot has 5 operators, and none has the state of an exactly-once Kafka sink"},
		"no sink, as attested":             {attested: least, dir: without},
		"no sink, and planned from groups": {exactly, without, group, "", ""},
		"no sink among what was read":      {exactly, apart, nil, "warn : ", "but state \"writer_raw_states\" of operator sink is not known: the state is in a separate file, which was not opened"},
		"no sink, and one that finished": {exactly, without, func(q *preflight.Question) {
			q.Warnings = append(q.Warnings, flinkstate.Warning{Code: flinkstate.SplitsBounded}, flinkstate.Warning{Code: flinkstate.OperatorFinished, OperatorID: "a1"})
		}, "warn : ", "a finished operator left no state: a1"},
		"no sink, and a source that finished": {exactly, without, func(q *preflight.Question) {
			q.Warnings = append(q.Warnings, flinkstate.Warning{Code: flinkstate.SourceFinished, OperatorID: "a1"})
		}, "block : ", ""},
		"no operators": {exactly, without, func(q *preflight.Question) { q.Operators = nil }, "warn : ", "the list of operators in the Flink state was not given to this check"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.stores(c.dir)
			l.question.Attestations.SinkGuarantee = attest(c.attested)
			if c.change != nil {
				l.question.Sinks, l.question.Warnings = slices.Clone(l.question.Sinks), slices.Clone(l.question.Warnings)
				c.change(&l.question)
			}
			var got []string
			for _, f := range found(l.whole(), "flink/sink-guarantee-contradicted") {
				got = append(got, fmt.Sprintf("%s %s: %s", f.Severity, f.Scope, f.Detail))
			}
			switch {
			case c.want == "" && len(got) == 0:
			case c.want == "" || len(got) != 1 || !strings.HasPrefix(got[0], c.want) || !strings.Contains(got[0], c.says):
				t.Errorf("found %q, want %q and %q in it", got, c.want, c.says)
			}
		})
	}
}

// sinkOf is the id of the operator whose state names transactions.
func sinkOf(t *testing.T, dir string) string {
	t.Helper()
	s := (&lab{t: t}).state(dir)
	i := slices.IndexFunc(s.Sinks, func(s flinkstate.Sink) bool { return len(s.Transactions)+len(s.TransactionalIDs) > 0 })
	return s.Sinks[i].OperatorID
}

// attest/sink-guarantee reports a missing attestation. The state cannot contradict a missing
// value.
func TestAGuaranteeThatIsNotFilledInContradictsNothing(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.question.Attestations.SinkGuarantee = attest(offsetmap.SinkGuarantee(""))
	l.question.Sinks = []flinkstate.Sink{{OperatorID: "1f", Transactions: []flinkstate.Transaction{{TransactionalID: "tx-0-1"}}}}
	r := l.whole()
	if f := found(r, "flink/sink-guarantee-contradicted"); len(f) != 0 {
		t.Errorf("found %v", f)
	}
	if len(found(r, "attest/sink-guarantee")) != 1 {
		t.Errorf("findings %v", r.Findings)
	}
	if d := r.LatestRollback; d.IsAbsent() {
		t.Error("that nothing ends the way back is said without knowing whether the sink is exactly-once")
	}
}

func TestAGuaranteeThatIsMisspelledContradictsNothing(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.question.Attestations.SinkGuarantee = attest(offsetmap.SinkGuarantee("EXACTLY_ONCE"))
	l.question.Sinks = []flinkstate.Sink{{OperatorID: "1f", Transactions: []flinkstate.Transaction{{TransactionalID: "tx-0-1"}}}}
	r := l.whole()
	if len(found(r, "flink/sink-guarantee-contradicted")) != 0 || len(found(r, "attest/sink-guarantee")) != 1 {
		t.Errorf("findings %v", r.Findings)
	}
}
