package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// An OpenTransaction is a transaction that holds back the last stable offset of a
// partition (DescribeProducers, KIP-664).
type OpenTransaction struct {
	offsetmap.TopicPartition
	ProducerID int64
	Epoch      int16
	// CoordinatorEpoch is the transaction coordinator's epoch when it last wrote a marker
	// for the producer, or -1 if it has written none.
	CoordinatorEpoch int32
	Start            offsetmap.NextOffset // its first offset
	// LastTimestamp is the timestamp of the producer's last record. A replicator may keep
	// the source record's timestamp, which is older than the write.
	LastTimestamp time.Time
}

// isHeld reports whether a transaction keeps the last stable offset below the
// end, as far as both were measured.
func isHeld(stable, end offsetmap.NextOffset) bool {
	n, both := end.Sub(stable)
	return both && n > 0
}

// describeHeld reads the open transactions of the partitions. For an empty set it sends no
// request, because kadm would ask for all partitions.
func describeHeld(ctx context.Context, admin Admin, held kadm.TopicsSet) offsetmap.Fact[[]OpenTransaction] {
	if len(held) == 0 {
		return offsetmap.Absent[[]OpenTransaction]()
	}
	producers, err := probe.Producers(ctx, admin, held)
	var open []OpenTransaction
	for _, p := range producers {
		start, none := offsetmap.Next(p.CurrentTxnStartOffset)
		if none != nil { // -1: no transaction is open
			continue
		}
		open = append(open, OpenTransaction{
			TopicPartition: offsetmap.TopicPartition{Topic: p.Topic, Partition: p.Partition},
			ProducerID:     p.ProducerID, Epoch: p.ProducerEpoch, CoordinatorEpoch: p.CoordinatorEpoch,
			Start: start, LastTimestamp: time.UnixMilli(p.LastTimestamp),
		})
	}
	slices.SortFunc(open, func(a, b OpenTransaction) int {
		return cmp.Or(a.Compare(b.TopicPartition), a.Start.Compare(b.Start), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	return fact(open, err)
}

// OpenOnTarget returns the unsorted findings of target/open-transaction. It reads nothing
// from the clusters.
func (f Facts) OpenOnTarget() []offsetmap.Finding {
	r := reporterOf(checkid.TargetOpenTransaction)
	f.reportOpenOnTarget(r, nil)
	return r.findings
}

// reportOpenOnTarget checks every partition of the target topics, including those that the
// source does not have, because the old job may have written records there.
func (f Facts) reportOpenOnTarget(r *Reporter, reported map[offsetmap.TopicPartition]bool) {
	for tp, t := range f.TargetTails {
		switch {
		case reported[tp]:
		case t.End.IsNone() || t.Stable.IsNone():
			r.Unmade(tp.String()+scopeUnmeasured, cmp.Or(f.unfinishedStates.Reason(tp), errNotMeasured))
		case isHeld(t.Stable, t.End):
			f.reportHeld(r, tp, t)
		}
	}
}

// Scope suffixes of target/open-transaction for when no producer id is known. A topic name
// cannot contain a colon.
const (
	scopeUnlisted    = ":unlisted"
	scopeUndescribed = ":undescribed"
	scopeUnmeasured  = ":unmeasured"
)

// reportHeld reports each transaction under its producer id, so that a waiver for one
// producer does not cover another, which may be the Flink job.
func (f Facts) reportHeld(r *Reporter, tp offsetmap.TopicPartition, t Tail) {
	held := below(t.Stable, t.End)
	all, described := f.TargetOpen.Get()
	if !described {
		r.Block(tp.String()+scopeUndescribed, "%s: %s", held, undescribed(f.TargetOpen.Err()))
		return
	}
	open := of(tp, all)
	for _, o := range open {
		r.Block(o.scope(), "%s: %s%s", held, o.describe(f.At), describeOwner(o, f.targetOwners(), f.At))
	}
	// The last stable offset is the first offset of the oldest open transaction
	// (UnifiedLog.fetchLastStableOffset).
	switch {
	case len(open) == 0:
		r.Block(tp.String()+scopeUnlisted, "%s: %s", held, unlisted)
	case open[0].Start.Compare(t.Stable) > 0:
		r.Block(tp.String()+scopeUnlisted, "%s: the first listed transaction begins at %s, and no producer is listed for the earlier one, which is hanging or has just ended", held, open[0].Start)
	}
}

var errNotMeasured = errors.New("the last stable offset was not measured")

const unlisted = "no producer with an open transaction is listed; the transaction is hanging or has just ended"

func undescribed(why error) string {
	return fmt.Sprintf("the producer could not be determined: %v", why)
}

func below(stable, end offsetmap.NextOffset) string {
	n, _ := end.Sub(stable)
	return fmt.Sprintf("the last stable offset %s is %d below the end offset %s", stable, n, end)
}

// of returns the transactions on the partition, by their first offset.
func of(tp offsetmap.TopicPartition, all []OpenTransaction) []OpenTransaction {
	return slices.DeleteFunc(slices.Clone(all), func(o OpenTransaction) bool { return o.TopicPartition != tp })
}

// heldBy says which transactions hold the last stable offset of a partition.
func heldBy(tp offsetmap.TopicPartition, stable, end offsetmap.NextOffset, all offsetmap.Fact[[]OpenTransaction], owners offsetmap.Fact[TransactionOwners], now time.Time) string {
	who := undescribed(all.Err())
	if open, described := all.Get(); described {
		who = unlisted
		open = of(tp, open)
		if len(open) > 0 {
			who = describe(open, owners, now)
		}
	}
	return below(stable, end) + ": " + who
}

// scope returns the scope of a finding about this one transaction.
func (o OpenTransaction) scope() string { return fmt.Sprintf("%s:%d", o.TopicPartition, o.ProducerID) }

// describe names each transaction: several subtasks of a sink can write to one
// partition.
func describe(open []OpenTransaction, owners offsetmap.Fact[TransactionOwners], now time.Time) string {
	const most = 5
	var parts []string
	for _, o := range open[:min(most, len(open))] {
		parts = append(parts, o.describe(now)+describeOwner(o, owners, now))
	}
	if n := len(open) - most; n > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", n))
	}
	return strings.Join(parts, "; ")
}

func (o OpenTransaction) describe(now time.Time) string {
	text := fmt.Sprintf("producer id %d, epoch %d, has a transaction open from offset %s, and its last record has %s",
		o.ProducerID, o.Epoch, o.Start, timestamp(o.LastTimestamp, now))
	if o.CoordinatorEpoch >= 0 {
		text += fmt.Sprintf(" (coordinator epoch %d)", o.CoordinatorEpoch)
	}
	return text
}

// timestamp describes a record's timestamp. A producer may set any value, or none
// (RecordBatch.NO_TIMESTAMP, -1).
func timestamp(at, now time.Time) string {
	switch age := now.Sub(at).Round(time.Second); {
	case at.UnixMilli() < 0:
		return "no timestamp"
	case age < 0:
		return fmt.Sprintf("a timestamp of %s from now", -age)
	default:
		return fmt.Sprintf("a timestamp of %s ago", age)
	}
}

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

// describeOwners asks the coordinators for the owners of open transactions. If a transaction
// has no owner, it asks the partition leader again.
func describeOwners(ctx context.Context, admin Admin, open offsetmap.Fact[[]OpenTransaction], now time.Time) offsetmap.Fact[TransactionOwners] {
	first, ok := open.Get()
	if !ok || len(first) == 0 {
		if err := open.Err(); err != nil {
			return offsetmap.NotKnown[TransactionOwners](err)
		}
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
	held, _ := again.Get()
	out.stillOpen = make(map[openKey]bool, len(held))
	for _, o := range held {
		out.stillOpen[o.key()] = true
	}
	return offsetmap.Known(out)
}

// TransactionStarts asks the coordinators for the start times of the transactions that are
// open from the given offsets. It omits a transaction that no coordinator reports: one that
// is hanging, has just ended, or has a transactional id on which the client lacks Describe.
func TransactionStarts(ctx context.Context, admin Admin, from map[offsetmap.TopicPartition]offsetmap.NextOffset) (map[offsetmap.TopicPartition]time.Time, error) {
	held := kadm.TopicsSet{}
	for tp := range from {
		held.Add(tp.Topic, tp.Partition)
	}
	described := describeHeld(ctx, admin, held)
	told := describeOwners(ctx, admin, described, time.Now())
	open, _ := described.Get()
	owners, _ := told.Get()
	starts := map[offsetmap.TopicPartition]time.Time{}
	for _, o := range open {
		owner := owners.ByProducer[o.ProducerID]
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
	return fmt.Sprintf("%s since %s (%s), with a timeout of %s", text, t.Start.UTC().Format(time.RFC3339), now.Sub(t.Start).Round(time.Second), formatMillis(t.Timeout.Milliseconds()))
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
	default:
		return "; " + owner.describe(now)
	}
}

// whyHanging says why an open transaction on a partition will never end. It returns "" if the
// coordinator will still end the transaction.
func (all TransactionOwners) whyHanging(o OpenTransaction, now time.Time) (why string, err error) {
	why, err = all.neverEnds(o, now)
	if !all.stillOpen[o.key()] {
		why = ""
	}
	return why, err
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
		return "", fmt.Errorf("%s-%d: the coordinator of transactional id %s reports the unrecognized transaction state %q", o.Topic, o.Partition, escape.Name(owner.TransactionalID), owner.State)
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
func (c *Case) hung(open offsetmap.Fact[[]OpenTransaction], owners offsetmap.Fact[TransactionOwners], r *Reporter) ([]hung, error) {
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
	seen, _ := open.Get()
	var out []hung
	var errs error
	for _, o := range seen {
		r.Saw(o.String(), "producer id %d from offset %s%s", o.ProducerID, o.Start, describeOwner(o, owners, c.Facts.At))
		why, err := all.whyHanging(o, c.Facts.At)
		errs = errors.Join(errs, err)
		if why != "" {
			out = append(out, hung{o, why})
		}
	}
	return out, errs
}

// readsCommitted reports whether the connector uses read_committed. Without a connector it
// uses the Flink job's level, because config/isolation requires the two to match.
func (c *Case) readsCommitted() (bool, error) {
	level := string(c.Question.isolation())
	if info, ok := c.Facts.Connector.Get(); ok {
		v, key, err := mm2config.Settings{Config: info.Config}.Consumer(mm2config.KeyIsolation)
		if err != nil {
			return false, err
		}
		level = v
		if key == "" {
			level = string(offsetmap.ReadUncommitted) // the consumer's default
		}
	}
	return strings.EqualFold(level, string(offsetmap.ReadCommitted)), nil
}

// bootstrap returns the addresses of the first of the clients whose addresses can be shown in
// a command, or else the placeholder otherwise.
func (c *Case) bootstrap(otherwise string, clients ...mm2config.Client) string {
	info, ok := c.Facts.Connector.Get()
	if !ok {
		return otherwise
	}
	return bootstrapOf(info.Config, otherwise, clients...)
}

func bootstrapOf(config map[string]string, otherwise string, clients ...mm2config.Client) string {
	for _, client := range clients {
		v, _ := mm2config.Settings{Config: config}.Bootstrap(client)
		v = userfile.Trim(v)
		if addresses.MatchString(v) {
			return v
		}
	}
	return otherwise
}

// addresses matches addresses that are one shell word and contain no user name.
var addresses = regexp.MustCompile(`^[A-Za-z0-9_.:,\[\]-]+$`)
