package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// TransactionOwners holds what a cluster's transaction coordinators report about the
// producers that have an open transaction.
type TransactionOwners struct {
	// ByProducer holds each producer id for which a coordinator lists a transactional id.
	// Brokers silently omit the ids on which the client lacks Describe.
	ByProducer map[int64]TransactionOwner

	// stillOpen holds the suspected hanging transactions that were still open after the
	// coordinators answered. A transaction that had ended by then is not hanging.
	stillOpen map[openKey]bool
}

// openKey identifies a transaction across two samples.
type openKey struct {
	offsetmap.TopicPartition
	producerID int64
	start      offsetmap.NextOffset
}

func (o OpenTransaction) key() openKey { return openKey{o.TopicPartition, o.ProducerID, o.Start} }

// TransactionOwner is a transactional id as its coordinator describes it
// (DescribeTransactions, KIP-664).
type TransactionOwner struct {
	TransactionalID string
	State           string // as brokers write it (TransactionState)
	// Timeout is the producer's transaction.timeout.ms, after which the coordinator aborts
	// the transaction by itself.
	Timeout time.Duration
	// Start is when the transaction began, by the coordinator's clock. It is zero if no
	// transaction is open.
	Start time.Time
	// Partitions lists the partitions to which the coordinator has not yet written the
	// transaction's end marker.
	Partitions kadm.TopicsSet
}

// overdueAfter is how long after its timeout a transaction counts as hanging. By default the
// coordinator checks for timeouts every 10 s
// (transaction.abort.timed.out.transaction.cleanup.interval.ms), and clocks differ.
const overdueAfter = 5 * time.Minute

// overdueSurvey finds hanging transactions while the job runs, on a target that does not describe them. They have
// been open for longer than the brokers allow, or than Flink's default timeout of an hour if that limit is unknown.
func (p Probe) overdueSurvey(ctx context.Context, f Facts, s *Surroundings) {
	if !p.Running || !s.targetSupport.LacksTransactions {
		return
	}
	var limit time.Duration
	for _, settings := range valueOf(s.TargetBrokers) {
		ms, _ := settings.Int("transaction.max.timeout.ms")
		limit = max(limit, time.Duration(ms)*time.Millisecond)
	}
	held := maps.Clone(f.TargetTails)
	maps.DeleteFunc(held, func(_ offsetmap.TopicPartition, t Tail) bool { return !isHeld(t.Stable, t.End) })
	s.overdueOnTarget = probe.OpenBefore(ctx, p.TargetOptions, held, f.At.Add(-cmp.Or(limit, time.Hour)-overdueAfter))
}

// describeOwners asks the coordinators for the owners of open transactions. If a transaction
// has no owner, it asks the partition leader again.
func describeOwners(ctx context.Context, admin Admin, open offsetmap.Fact[[]OpenTransaction], now time.Time) offsetmap.Fact[TransactionOwners] {
	if err := open.Err(); err != nil {
		return offsetmap.NotKnown[TransactionOwners](err)
	}
	first := valueOf(open)
	if len(first) == 0 {
		return offsetmap.Absent[TransactionOwners]()
	}
	var producers []int64
	for _, o := range first {
		producers = append(producers, o.ProducerID)
	}
	slices.Sort(producers)
	described, err := probe.TransactionsOf(ctx, admin, slices.Compact(producers))
	if err != nil {
		return offsetmap.NotKnown[TransactionOwners](err)
	}
	out := TransactionOwners{ByProducer: map[int64]TransactionOwner{}}
	for id, d := range described {
		owner := TransactionOwner{TransactionalID: id, State: d.State, Timeout: time.Duration(d.TimeoutMillis) * time.Millisecond, Partitions: d.Topics}
		if d.StartTimestamp >= 0 {
			owner.Start = time.UnixMilli(d.StartTimestamp)
		}
		out.ByProducer[d.ProducerID] = owner
	}
	doubtful := kadm.TopicsSet{}
	for _, o := range first {
		if why, _ := out.neverEnds(o, now); why != "" {
			doubtful.Add(o.Topic, o.Partition)
		}
	}
	again := describeHeld(ctx, admin, doubtful)
	if err := again.Err(); err != nil {
		return offsetmap.NotKnown[TransactionOwners](fmt.Errorf("the second sample: %w", err))
	}
	out.stillOpen = map[openKey]bool{}
	for _, o := range valueOf(again) {
		out.stillOpen[o.key()] = true
	}
	return offsetmap.Known(out)
}

// TransactionStarts asks the coordinators for the start times of the transactions that are
// open from the given offsets. It omits a transaction that no coordinator reports: one that
// is hanging, has just ended, or has a transactional id on which the client lacks Describe.
func TransactionStarts(ctx context.Context, admin Admin, from map[offsetmap.TopicPartition]offsetmap.NextOffset) (map[offsetmap.TopicPartition]time.Time, error) {
	described := describeHeld(ctx, admin, setOf(from, nil))
	told := describeOwners(ctx, admin, described, time.Now())
	starts := byPartition[time.Time]{}
	for _, o := range valueOf(described) {
		owner := valueOf(told).ByProducer[o.ProducerID]
		if _, in := owner.Partitions[o.Topic][o.Partition]; in && o.Start == from[o.TopicPartition] && !owner.Start.IsZero() {
			starts[o.TopicPartition] = owner.Start
		}
	}
	return starts, told.Err()
}

// describe says who a producer with an open transaction is.
func (t TransactionOwner) describe(now time.Time) string {
	text := fmt.Sprintf("its transactional id is %s, %s", escape.Name(t.TransactionalID), t.State)
	if t.Start.IsZero() {
		return text
	}
	return fmt.Sprintf("%s since %s (%s), with a timeout of %s", text, offsetmap.At(t.Start), now.Sub(t.Start).Round(time.Second), formatDuration(t.Timeout))
}

// describeOwner describes the owner of a transaction. It returns "" if the coordinators were not
// queried.
func describeOwner(o OpenTransaction, owners offsetmap.Fact[TransactionOwners], now time.Time) string {
	all, known := owners.Get()
	owner, listed := all.ByProducer[o.ProducerID]
	switch {
	case owners.IsAbsent():
		return ""
	case !known:
		return fmt.Sprintf("; its owner is unknown: %v", owners.Err())
	case !listed:
		return "; no coordinator lists a transactional id for that producer"
	case owner.State == transactionCommitted, owner.State == transactionAborted: // the coordinator was asked after the partition's leader
		return "; " + owner.describe(now) + ", so the transaction has just ended or is hanging"
	default:
		return "; " + owner.describe(now)
	}
}

// neverEnds decides like kafka-transactions.sh find-hanging
// (TransactionsCommand.filterHangingTransactions), with two differences. A transaction that
// is long overdue counts as hanging. And the last record need not be older than the maximum
// timeout, because copied records keep their source timestamps; a second sample of the
// partition replaces that condition.
func (all TransactionOwners) neverEnds(o OpenTransaction, now time.Time) (why string, err error) {
	owner, listed := all.ByProducer[o.ProducerID]
	switch {
	case !listed:
		return "no coordinator lists a transactional id for that producer, among the ids that this client may Describe", nil
	case slices.Contains([]string{transactionEmpty, transactionCommitted, transactionAborted, transactionDead}, owner.State):
		return "its coordinator has no open transaction: " + owner.describe(now), nil
	case !slices.Contains(probe.UnfinishedStates, owner.State):
		return "", fmt.Errorf("%s: the coordinator of transactional id %s reports the unrecognized transaction state %q",
			o.TopicPartition, escape.Name(owner.TransactionalID), owner.State)
	}
	if _, in := owner.Partitions[o.Topic][o.Partition]; !in {
		return "its coordinator does not list this partition in the transaction: " + owner.describe(now), nil
	}
	if late := now.Sub(owner.Start) - owner.Timeout; !owner.Start.IsZero() && late > overdueAfter {
		return fmt.Sprintf("its coordinator should have aborted it %s ago: %s", late.Round(time.Second), owner.describe(now)), nil
	}
	return "", nil
}

// hung is a hanging transaction, with the reason.
type hung struct {
	OpenTransaction
	why string
}

// text says what hangs, and how to abort it on the brokers.
func (h hung) text(now time.Time, brokers string) string {
	return fmt.Sprintf("%s; the transaction is hanging: %s. Abort it: `kafka-transactions.sh --bootstrap-server %s abort --topic %s --partition %d --start-offset %s`",
		h.describe(now), h.why, brokers, h.Topic, h.Partition, h.Start)
}

// hung returns the hanging transactions. The error names those that could not be checked.
func (f Facts) hung(open offsetmap.Fact[[]OpenTransaction], owners offsetmap.Fact[TransactionOwners], r *Reporter) ([]hung, error) {
	if open.IsAbsent() {
		r.Saw("", "no partition has a last stable offset below its end offset")
		return nil, nil
	}
	if owners.IsAbsent() {
		r.Saw("", "the leaders of the affected partitions list no producer with an open transaction")
		return nil, nil
	}
	all, ok := owners.Get()
	if !ok {
		return nil, owners.Err()
	}
	var out []hung
	var errs error
	for _, o := range valueOf(open) {
		r.Saw(o.String(), "producer id %d from offset %s%s", o.ProducerID, o.Start, describeOwner(o, owners, f.At))
		why, err := all.neverEnds(o, f.At)
		errs = errors.Join(errs, err)
		if why != "" && all.stillOpen[o.key()] { // the transaction may have ended between the requests
			out = append(out, hung{o, why})
		}
	}
	return out, errs
}
