package preflight

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// sinkChecks cover the transactions and the guarantee of the job's sinks.
var sinkChecks = judges{
	checkid.FlinkSinkTransactions:          needsSurroundings(sinkPrepared),
	checkid.FlinkSinkTransactionsOpen:      needsSurroundings(sinkOpen),
	checkid.FlinkSinkGuaranteeContradicted: sinkGuarantee,
}.observing(sawSinks)

// States of a transaction as brokers write them (TransactionState).
const (
	transactionEmpty     = "Empty"
	transactionCommitted = "CompleteCommit"
	transactionAborted   = "CompleteAbort"
	transactionDead      = "Dead"
)

// SinksCommitted checks that the transactions prepared by [Probe.Sinks] are committed.
// Call it before removing those transactions from a savepoint. It returns the sorted
// findings of flink/sink-transactions. On a target before Kafka 3.0, the check cannot run.
func (p Probe) SinksCommitted(ctx context.Context) []offsetmap.Finding {
	s := Surroundings{targetSupport: kafkaread.SupportOf(ctx, p.Target)}
	p.sinkSurvey(ctx, &s)
	setUnknown(&s.aborted, probe.ErrNoTransactions)
	r := reporterOf(checkid.FlinkSinkTransactions)
	sinkPrepared(&Case{Question: Question{Sinks: p.Sinks}}, &s, r)
	slices.SortFunc(r.findings, offsetmap.Finding.Compare)
	return r.findings
}

func sinkPrepared(c *Case, s *Surroundings, r *Reporter) {
	if s.targetSupport.LacksTransactions && len(preparedBy(c.Question.Sinks)) > 0 {
		preparedByRecords(preparedBy(c.Question.Sinks), s, r)
		return
	}
	now, ok := needsIfAny(r, s.SinkTransactions)
	if !ok {
		return
	}
	if c.Question.Stop == StopByCancel { // the job has since reused the ids for records from the cutover offset onward
		r.Saw("", "the cutover cancels the job only after the savepoint's transactions are committed")
		return
	}
	prepared := preparedBy(c.Question.Sinks)
	var unknown []string
	for _, t := range prepared {
		d, known := now.Prepared[t.TransactionalID]
		if !known || d.State == transactionDead {
			unknown = append(unknown, t.TransactionalID)
			continue
		}
		// With transaction version 2 (Flink 2 on Kafka 4), the commit itself bumps the epoch. A job
		// that has stopped with this savepoint has not reused the id.
		bumpedByCommit := d.State == transactionCommitted && d.ProducerID == t.ProducerID && t.Epoch >= 0 && d.ProducerEpoch == t.Epoch+1
		if c.Question.Kind == flinkstate.KindStopWithSavepoint && bumpedByCommit {
			r.Saw(t.TransactionalID, "producer %d committed epoch %d, which bumped the epoch to %d", t.ProducerID, t.Epoch, d.ProducerEpoch)
			continue
		}
		judgePrepared(t, d, r)
	}
	// With several migrations, the ids are those of another target, whose migration checks them.
	if len(unknown) > 0 && c.Question.Job.Copies == nil {
		r.Warn(strconv.Itoa(len(unknown)), "not proven: the sink prepared %s, and the target's coordinators do not know %d of their ids, such as %s; "+
			"the ids have expired (transactional.id.expiration.ms), or the job wrote to another cluster",
			english.Count(len(prepared), "transaction"), len(unknown), unknown[0])
	}
}

// preparedByRecords is for a target whose coordinators cannot be asked. There, target/open-transaction shows a
// transaction that has not ended, and the target's last records show one that was aborted.
func preparedByRecords(prepared []flinkstate.Transaction, s *Surroundings, r *Reporter) {
	aborted, _ := needs(r, "", s.aborted) // it is absent while the job runs
	r.Saw("", "%v, so the stable offsets and the last records show whether they were committed", probe.ErrNoTransactions)
	for _, t := range prepared {
		if aborted.Has(kafkaread.Producer{ID: t.ProducerID, Epoch: t.Epoch}) {
			r.Block(t.TransactionalID, "the target has aborted records of producer %d, epoch %d: its records before the cutover offset are lost", t.ProducerID, t.Epoch)
		}
	}
}

// preparedBy returns the prepared transactions in the state, one for each id, sorted. Since Flink 2,
// both the writer and the committer store them. The entry with a producer id is kept.
func preparedBy(sinks []flinkstate.Sink) []flinkstate.Transaction {
	var all []flinkstate.Transaction
	for _, s := range sinks {
		all = append(all, s.Transactions...)
	}
	all = slices.DeleteFunc(all, func(t flinkstate.Transaction) bool { return t.Open })
	slices.SortFunc(all, func(a, b flinkstate.Transaction) int {
		return cmp.Or(cmp.Compare(a.TransactionalID, b.TransactionalID), cmp.Compare(b.ProducerID, a.ProducerID), cmp.Compare(b.Epoch, a.Epoch))
	})
	return slices.CompactFunc(all, func(a, b flinkstate.Transaction) bool { return a.TransactionalID == b.TransactionalID })
}

// judgePrepared compares a transaction in the state with what its coordinator reports.
func judgePrepared(t flinkstate.Transaction, d kadm.DescribedTransaction, r *Reporter) {
	id := t.TransactionalID
	r.Saw(id, "producer %d, epoch %d in the state; now %s, producer %d, epoch %d", t.ProducerID, t.Epoch, d.State, d.ProducerID, d.ProducerEpoch)
	same := t.ProducerID < 0 || d.ProducerID == t.ProducerID // the state may hold only the transactional id
	sameEpoch := t.Epoch < 0 || d.ProducerEpoch == t.Epoch
	switch {
	case slices.Contains(probe.UnfinishedStates, d.State):
		r.Block(id, "the transaction of producer %d, epoch %d is %s", d.ProducerID, d.ProducerEpoch, d.State)
	case d.State == transactionAborted && same:
		// The epoch is ignored, because a coordinator bumps it when it aborts on a timeout.
		r.Block(id, "the transaction of producer %d was aborted (%s, epoch %d; prepared with epoch %d): its records before the cutover offset are lost",
			d.ProducerID, d.State, d.ProducerEpoch, t.Epoch)
	case d.State == transactionCommitted && same && sameEpoch:
	case d.State == transactionEmpty && d.ProducerID == t.ProducerID && d.ProducerEpoch == t.Epoch: // it has no records
	case slices.Contains([]string{transactionCommitted, transactionAborted, transactionEmpty}, d.State):
		r.Warn(id, "not proven: the transaction was prepared with producer %d, epoch %d, but the id is now %s with producer %d, epoch %d; "+
			"either the coordinator bumps the epoch after every transaction (transaction version 2), or the id was reused",
			t.ProducerID, t.Epoch, d.State, d.ProducerID, d.ProducerEpoch)
	default:
		r.Unknown(id, fmt.Errorf("the coordinator reports the unrecognized transaction state %q", d.State))
	}
}

func sinkOpen(_ *Case, s *Surroundings, r *Reporter) {
	now, _ := needsIfAny(r, s.SinkTransactions)
	for _, l := range now.Open {
		r.Block(l.TxnID, "producer %d has a transaction that is %s", l.ProducerID, l.State)
	}
}

func sinkGuarantee(c *Case, r *Reporter) {
	q := c.Question
	g := q.Attestations.SinkGuarantee
	if g == nil || !g.Value.Valid() {
		r.NotAsked() // attest/sink-guarantee
		return
	}
	exactly := g.Value == offsetmap.SinkExactlyOnce
	if i := slices.IndexFunc(q.Sinks, func(s flinkstate.Sink) bool { return transactional(s) != "" }); i >= 0 {
		if sink := q.Sinks[i]; !exactly {
			r.Block(sink.OperatorID, "the sink is attested as %s by %s, but the state of operator %s has %s",
				g.Value, g.By, cmp.Or(sink.UID, sink.Name, sink.OperatorID), transactional(sink))
		}
		return
	}
	if !exactly || q.Origin != offsetmap.FromSavepoint {
		r.NotAsked()
		return
	}
	if q.Sampled.ExactlyOnce {
		r.Saw("", "the state has no transaction, but the running job has shown some")
		return
	}
	if why := q.whySinksUnknown(); why != "" {
		r.Warn("", "not proven: the sink is attested as exactly-once by %s, but %s", g.By, why)
		return
	}
	r.Block("", "the sink is attested as exactly-once by %s, but the snapshot has %s, and none has the state of an exactly-once Kafka sink",
		g.By, english.Count(len(q.Operators), "operator"))
}

// isExactlyOnce also recognizes a quiet job, whose state has no transaction.
func (q Question) isExactlyOnce() bool { return q.sinkIsTransactional() || q.Sampled.ExactlyOnce }

func (q Question) sinkIsTransactional() bool {
	return slices.ContainsFunc(q.Sinks, func(s flinkstate.Sink) bool { return transactional(s) != "" })
}

// transactional describes the state that only an exactly-once sink has, or returns "". A
// prefix does not count, because until Flink 1.20 every KafkaSink stores one.
func transactional(s flinkstate.Sink) string {
	switch {
	case len(s.Transactions) > 0:
		return "prepared transactions, such as " + s.Transactions[0].TransactionalID
	case len(s.TransactionalIDs) > 0: // FlinkKafkaProducer.initializeUserContext
		return "a pool of transactional ids, such as " + s.TransactionalIDs[0]
	default:
		return ""
	}
}

// whySinksUnknown says why the state cannot rule out an exactly-once sink. It returns "" if
// the state can.
func (q Question) whySinksUnknown() string {
	if len(q.Sinks) > 0 {
		return "the state has no prepared transaction; this is normal both for an exactly-once sink that wrote nothing and for any other sink"
	}
	if len(q.Operators) == 0 {
		return "the list of operators in the Flink state was not given to this check"
	}
	for _, op := range q.Operators {
		for _, s := range op.States {
			if s.NotRead != "" {
				return fmt.Sprintf("state %q of operator %s is not known: %s", s.Name, cmp.Or(op.UID, op.Name, op.ID), s.NotRead)
			}
		}
	}
	for _, w := range q.Warnings {
		if w.Code == flinkstate.OperatorFinished {
			return "a finished operator left no state: " + cmp.Or(w.UID, w.Name, w.OperatorID)
		}
	}
	return ""
}
