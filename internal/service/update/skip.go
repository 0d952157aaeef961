package update

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file lets a repair skip a record that the target will never take. Only a waiver that names the record allows that.

const findRecord = "{run:update --dry-run --repair}, to find the record that the target refuses"

// scopeOfSkip differs from the scope of a gap that begins at the offset, because its waiver accepts the loss of only one record.
func scopeOfSkip(tp offsetmap.TopicPartition, offset int64) string {
	return service.ScopeOf(tp, offset) + ":skip"
}

// skipRefused examines the next record to copy in each partition that is rewound or is not being copied. It
// skips a record that a waiver names, and asks for that waiver if the record would fail its task.
func (u *updater) skipRefused(ctx context.Context, topics []*service.Topic, reports []proof.PartitionReport, stored service.Offsets) error {
	logs := peek.Open(ctx, u.Source.Client, kafkaread.Level(service.IsolationOf(u.Effective())), service.SourceNames(topics)...)
	targets := u.Target.Describe(ctx, service.TargetNames(topics))
	byName := verify.TopicsByName(topics)
	for _, r := range reports {
		t, log := byName[r.Source.Topic], logs[r.Source.Topic].Log(r.Source.Partition)
		rewind := &Rewind{TopicPartition: r.Source, To: t.Needed(r.Source.Partition), identity: r.Source.String()}
		i := slices.IndexFunc(u.Rewinds, func(other Rewind) bool { return other.TopicPartition == r.Source })
		switch {
		case i >= 0:
			rewind = &u.Rewinds[i]
		case stored == nil: // the connector is copying
			continue
		default: // the comparison may have begun after the record, or has no order
			rewind.To = max(log.Start, service.ValueOf(stored[r.Source].Next()), rewind.To)
		}
		record, err := u.skipWaived(ctx, t, log, rewind)
		if err != nil {
			return fmt.Errorf("read the next record to copy of %s: %w", r.Source, err)
		}
		if i < 0 && len(rewind.Skipped) > 0 {
			u.Rewinds = append(u.Rewinds, *rewind)
		}
		reason := u.whyRefused(record, targets[t.Target])
		if reason == "" && record != nil && u.Live[mm2config.KeyBatchSize] == "0" && !u.IsTransactional(ctx) { // a very small record still joins the batch before it
			later, _ := log.First(ctx, record.Offset+1) // the next repair asks again
			if why := u.whyRefused(later, targets[t.Target]); why != "" && payloadOf(later) <= spareBytes {
				reason = fmt.Sprintf("it shares a batch with the record at offset %d. The target refuses that one, because %s", later.Offset, why)
			}
		}
		if reason != "" {
			u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, scopeOfSkip(r.Source, record.Offset),
				"the record at offset %d of %s cannot be copied, because %s. With a waiver, the repair skips this one record instead", record.Offset, r.Source, reason))
		}
	}
	if advice := service.IsolateRecord(u.Traces(), u.wanted); len(u.losses) == 0 && advice != "" {
		u.note("%s", advice)
	}
	return nil
}

// skipWaived moves a rewind past the records that waivers name. It returns the next record to copy, or nil.
func (u *updater) skipWaived(ctx context.Context, t *service.Topic, log peek.Log, rewind *Rewind) (*kgo.Record, error) {
	for {
		record, err := log.First(ctx, rewind.To)
		if err != nil || record == nil {
			return nil, err
		}
		scope := scopeOfSkip(rewind.TopicPartition, record.Offset)
		if !u.IsWaived(checkid.ConnectorRecordsLost, scope) {
			return record, nil
		}
		u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, scope, "the repair skips the record at offset %d of %s", record.Offset, rewind.TopicPartition))
		u.note("the record at offset %d of %s is skipped, and the target will never have it", record.Offset, rewind.TopicPartition)
		rewind.Skipped = append(rewind.Skipped, record.Offset)
		rewind.identity += " " + scope
		rewind.To = record.Offset + 1
		if l := t.Partition(rewind.Partition).Ledger; rewind.To > l.Owed() {
			rewind.To = l.SettledFrom(rewind.To)
		}
		rewind.Duplicates = max(0, rewind.Duplicates-(rewind.To-record.Offset-1))
	}
}

const (
	defaultRequestSize  = 1 << 20
	defaultBufferMemory = 32 << 20
	// recordOverhead is about what the producer adds to the size of a record in a batch of its own.
	recordOverhead = 88
	// spareBytes is the largest payload that fits after another record if batch.size is 0. The producer
	// reserves 17 bytes more than the first record needs, and a second one has 7 bytes of overhead.
	spareBytes = 10
)

// payloadOf returns the size of a record's key, value and headers.
func payloadOf(r *kgo.Record) int64 {
	size := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value)
	}
	return int64(size)
}

// whyRefused says why the target does not take a record, and what would change that. It returns "" if it knows no reason, or if the record is nil.
func (u *updater) whyRefused(r *kgo.Record, target proof.Topic) string {
	if r == nil {
		return ""
	}
	size := recordOverhead + payloadOf(r)
	traces := u.Traces()
	hasFailed := strings.Contains(traces, service.TooLarge)
	limit := func(key string, kafkaDefault int64) int64 {
		if n, err := strconv.ParseInt(u.wanted[key], 10, 64); err == nil {
			return n
		}
		if hasFailed {
			return kafkaDefault
		}
		return math.MaxInt64 // the workers may have their own
	}
	// The topic's limit applies after compression.
	sizeMatters := hasFailed || cmp.Or(u.wanted[mm2config.ProducerPrefix+"compression.type"], "none") == "none"
	var toRaise []string
	if size > limit(mm2config.KeyRequestSize, defaultRequestSize) {
		toRaise = append(toRaise, "the connector's "+mm2config.KeyRequestSize)
	}
	if size > limit(mm2config.KeyBufferMemory, defaultBufferMemory) {
		toRaise = append(toRaise, "the connector's "+mm2config.KeyBufferMemory)
	}
	if sizeMatters && target.MaxMessageBytes > 0 && size > target.MaxMessageBytes {
		toRaise = append(toRaise, "the target topic's max.message.bytes")
	}
	switch {
	case len(toRaise) > 0:
		return fmt.Sprintf("it has about %d bytes. To copy it, raise %s to %d", size, strings.Join(toRaise, " and "), 2*size)
	case r.Key == nil && target.Compacted:
		return "it has no key. To copy it, remove compact from the target topic's cleanup.policy"
	case strings.Contains(traces, fmt.Sprintf("Timestamp %d of", r.Timestamp.UnixMilli())):
		return fmt.Sprintf("its timestamp is %s. To copy it, raise the target topic's limits on timestamps, and run an update without a repair", offsetmap.At(r.Timestamp))
	default:
		return ""
	}
}
