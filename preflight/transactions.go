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

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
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
			TopicPartition: partitionOf(p.Topic, p.Partition),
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
func (f Facts) reportOpenOnTarget(r *Reporter, reported byPartition[bool]) {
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
	if f.around().overdueOnTarget[tp] == t.Stable {
		held += ", and the transaction is hanging, because it has outlasted the longest timeout"
	}
	all, described := f.TargetOpen.Get()
	if !described {
		r.Block(tp.String()+scopeUndescribed, "%s: %s", held, undescribed(f.TargetOpen.Err()))
		return
	}
	open := of(tp, all)
	for _, o := range open {
		r.Block(o.scope(), "%s: %s%s", held, o.describe(f.At), describeOwner(o, f.around().TargetOwners, f.At))
	}
	// The last stable offset is the first offset of the oldest open transaction
	// (UnifiedLog.fetchLastStableOffset).
	switch {
	case len(open) == 0:
		r.Block(tp.String()+scopeUnlisted, "%s: %s", held, unlisted)
	case open[0].Start.Compare(t.Stable) > 0:
		r.Block(tp.String()+scopeUnlisted, "%s: the first listed transaction begins at %s, and no producer is listed for the earlier one, which is hanging or has just ended",
			held, open[0].Start)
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
	return collect.Without(all, func(o OpenTransaction) bool { return o.TopicPartition != tp })
}

// heldBy says which transactions hold the last stable offset of a source partition.
func (f Facts) heldBy(tp offsetmap.TopicPartition) string {
	if !isKnown(f.Open) {
		return undescribed(f.Open.Err())
	}
	var producers []string
	for _, o := range of(tp, valueOf(f.Open)) {
		producers = append(producers, o.describe(f.At)+describeOwner(o, f.around().SourceOwners, f.At))
	}
	return cmp.Or(firstClauses(producers), unlisted)
}

// scope returns the scope of a finding about this one transaction.
func (o OpenTransaction) scope() string { return withCount(o.TopicPartition, o.ProducerID) }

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

// readsCommitted reports whether the connector uses read_committed. Without a connector it
// uses the Flink job's level, because config/isolation requires the two to match.
func (c *Case) readsCommitted() (committed bool, err error) {
	level := c.Question.isolation()
	if isKnown(c.Facts.Connector) {
		level, err = c.Facts.settings().Isolation()
	}
	return strings.EqualFold(string(level), string(offsetmap.ReadCommitted)), err
}

// bootstrapOf returns the addresses of the first of the clients whose addresses can be shown in
// a command, or else the placeholder otherwise.
func bootstrapOf(s mm2config.Settings, otherwise string, clients ...mm2config.Client) string {
	for _, client := range clients {
		v, _ := s.Bootstrap(client)
		v = userfile.Trim(v)
		if addresses.MatchString(v) {
			return v
		}
	}
	return otherwise
}

// addresses matches addresses that are one shell word and contain no user name.
var addresses = regexp.MustCompile(`^[A-Za-z0-9_.:,\[\]-]+$`)
