package migration

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A paceMeter counts the records of both clusters since the start.
type paceMeter struct {
	m          *Migration
	plan       *offsetmap.Plan
	fetcher    *kafkaread.Fetcher
	partitions []*pacedPartition
	shared     sharedMeter
	resumed    time.Time // zero if the counts continue those of a proof
	// isTransactional means that the workers have exactly-once support. The target then has markers and aborted records,
	// but Connect commits its offsets with the copies. The meter therefore reads those, and counts source offsets.
	isTransactional bool
}

type pacedPartition struct {
	source, target offsetmap.TopicPartition
	task           int
	// written is the number of source records from C up to the offset counted.
	written, counted int64
	// end is the source's latest readable end offset, and plannedEnd is its end offset in the plan.
	end, plannedEnd int64
	// copied is the number of target offsets after base, which leaves out what a proof has found to be no first copy.
	// For a transactional connector, it is the number of source offsets after counted, which stays at C.
	copied, base int64
}

// lag takes every offset that is not counted yet as a record.
func (p *pacedPartition) lag() int64 { return max(p.written+p.end-p.counted-p.copied, 0) }

func (m *Migration) newPaceMeter(ctx context.Context, plan *offsetmap.Plan, proof *Proof) (*paceMeter, error) {
	past := m.readJournal(ctx)
	recorded := past.Plan(plan.Digest)
	if recorded.FirstResume == nil {
		return nil, errors.Join(fmt.Errorf("%w: the journal has no start of plan %s", ErrNotProven, plan.Digest), past.Err)
	}
	meter := &paceMeter{m: m, plan: plan}
	meter.isTransactional = m.isTransactional(ctx)
	proven := map[offsetmap.TopicPartition]PartitionProof{}
	if proof == nil {
		meter.resumed = recorded.FirstResume.At
	} else {
		for _, p := range proof.Partitions {
			proven[p.TopicPartition] = p
		}
	}
	taskOf := m.taskOfPartitions(ctx)
	for _, row := range plan.Body.Rows {
		part, isCompared := proven[row.TopicPartition]
		if proof != nil && !isCompared {
			continue
		}
		if waivesWriters(plan, row.TopicPartition, row.TargetTopic) && !meter.isTransactional {
			meter.shared.add(row, part, recorded.StartEnds[row.TopicPartition], taskOf[row.TopicPartition.String()])
			continue
		}
		p := &pacedPartition{source: row.TopicPartition, target: partitionOf(row.TargetTopic, row.Partition), task: taskOf[row.TopicPartition.String()]}
		p.counted, _ = row.Next.Value()
		p.plannedEnd, _ = row.LogEnd.Value()
		p.base, _ = recorded.StartEnds[row.TopicPartition].Value()
		if isCompared && !part.byLatestValues() && !meter.isTransactional {
			p.written = part.Records + part.Unread
			p.counted, _ = part.End.Value()
			p.base += part.Repeated + part.Foreign + part.Early + part.Older
		}
		meter.partitions = append(meter.partitions, p)
	}
	return meter, nil
}

// taskOfPartitions returns nil if the tasks cannot be read. All partitions then count as those of one task.
func (m *Migration) taskOfPartitions(ctx context.Context) map[string]int {
	lister, can := m.connect.(interface {
		Tasks(ctx context.Context, name string) ([]connectrest.TaskInfo, error)
	})
	if !can {
		return nil
	}
	tasks, _ := lister.Tasks(ctx, m.connector)
	return service.TaskOfPartitions(tasks)
}

// sample reads the source's end offsets, and gives the target a moment to reach them.
func (meter *paceMeter) sample(ctx context.Context) (s paceSample, _ error) {
	if err := meter.readSource(ctx); err != nil {
		return s, err
	}
	s.sourceAt = time.Now()
	shared, err := meter.shared.sample(ctx)
	if err != nil {
		return s, err
	}
	var behind []*pacedPartition
	for isLast := false; !isLast; {
		isLast = time.Since(s.sourceAt) >= meter.inFlight()
		var err error
		if behind, err = meter.readTarget(ctx); err != nil {
			return s, err
		}
		s.targetAt = time.Now()
		if len(behind) == 0 {
			break
		}
		if err := ctxtime.Sleep(ctx, inFlight/5); err != nil {
			return s, err
		}
	}
	err = parallel.Try(ctx, len(behind), 64, func(ctx context.Context, i int) error { return meter.count(ctx, behind[i]) })
	s.tasks = shared
	for _, counts := range shared {
		s.paceCounts = s.plus(counts)
	}
	for _, p := range meter.partitions {
		counts := paceCounts{written: p.written + p.end - p.counted, copied: p.copied, lag: p.lag()}
		s.tasks[p.task] = s.tasks[p.task].plus(counts)
		s.paceCounts = s.plus(counts)
	}
	return s, err
}

// inFlight returns how long the newest records may take.
func (meter *paceMeter) inFlight() time.Duration {
	if meter.isTransactional {
		return min(usualLag, meter.m.startWait/6)
	}
	return inFlight
}

func (meter *paceMeter) readSource(ctx context.Context) error {
	admin := meter.m.source.Admin
	list := admin.ListEndOffsets
	if meter.plan.Body.Isolation == offsetmap.ReadCommitted {
		list = admin.ListCommittedOffsets
	}
	ends, err := kafkaread.List(ctx, admin, "end offset", list, distinct(meter.partitions, func(p *pacedPartition) string { return p.source.Topic })...)
	for _, p := range meter.partitions {
		p.end, _ = ends[p.source].Offset.Value()
	}
	return err
}

// sourceRateSincePlan returns by how many offsets a second the source has grown since the plan was made.
func (meter *paceMeter) sourceRateSincePlan() float64 {
	var grown int64
	for _, p := range meter.partitions {
		grown += max(p.end-p.plannedEnd, 0)
	}
	return float64(grown) / max(meter.m.now().Sub(meter.plan.Body.CreatedAt.Time), time.Second).Seconds()
}

// readTarget returns the partitions that seem to lack records.
func (meter *paceMeter) readTarget(ctx context.Context) (behind []*pacedPartition, _ error) {
	if meter.isTransactional {
		return meter.readCommitted(ctx)
	}
	admin := meter.m.target.Admin
	ends, err := kafkaread.List(ctx, admin, "end offset", admin.ListEndOffsets, distinct(meter.partitions, func(p *pacedPartition) string { return p.target.Topic })...)
	for _, p := range meter.partitions {
		end, _ := ends[p.target].Offset.Value()
		p.copied = max(end-p.base, 0)
		if p.lag() > 0 {
			behind = append(behind, p)
		}
	}
	return behind, err
}

// readCommitted is readTarget for a transactional connector.
func (meter *paceMeter) readCommitted(ctx context.Context) (behind []*pacedPartition, _ error) {
	stored, err := meter.m.storedOffsets(ctx, meter.plan)
	for _, p := range meter.partitions {
		next, _ := stored[p.source].Next().Value()
		p.copied = max(p.copied, next-p.counted)
		if p.lag() > 0 {
			behind = append(behind, p)
		}
	}
	return behind, err
}

// skipGaps counts the source offsets before the first waiting record as copied. Connect's offset never passes a last marker.
func (meter *paceMeter) skipGaps(ctx context.Context, p *pacedPartition) error {
	waiting := p.end
	_, err := meter.fetcher.Read(ctx, p.source, p.counted+p.copied, p.end, meter.reading(), func(r *kgo.Record) bool {
		waiting = r.Offset
		return false
	})
	p.copied = waiting - p.counted
	return err
}

func (meter *paceMeter) reading() kafkaread.Reading {
	return kafkaread.Reading{Isolation: kafkaread.Level(meter.plan.Body.Isolation), Compacted: true, Bytes: 256 << 10}
}

// count counts a partition's new records, because transaction markers and aborted records have offsets too.
// If the first and the last records have no gaps and no transaction, it takes all offsets as records.
func (meter *paceMeter) count(ctx context.Context, p *pacedPartition) (err error) {
	if meter.isTransactional {
		return meter.skipGaps(ctx, p)
	}
	const enough = 100
	isPlainAt := func(from int64) bool {
		_, plain, _ := meter.countRange(ctx, p, from, from+enough) // the full count reports an error
		return plain == enough
	}
	records := p.end - p.counted
	if records <= 2*enough || !isPlainAt(p.counted) || !isPlainAt(p.end-enough) {
		records, _, err = meter.countRange(ctx, p, p.counted, p.end)
	}
	p.written += records
	p.counted = p.end
	return err
}

// countRange counts the source's records at the offsets from..to-1, and those of them outside a transaction.
func (meter *paceMeter) countRange(ctx context.Context, p *pacedPartition, from, to int64) (records, plain int64, err error) {
	_, err = meter.fetcher.Read(ctx, p.source, from, to, meter.reading(), func(r *kgo.Record) bool {
		records++
		if !r.Attrs.IsTransactional() {
			plain++
		}
		return true
	})
	return records, plain, err
}
