package migration

import (
	"cmp"
	"context"
	"errors"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A sharedMeter measures the partitions whose target has other producers. It recognizes the copies by their
// content, and counts source offsets.
type sharedMeter struct {
	source, target *kgo.Client
	isolation      kgo.IsolationLevel
	partitions     []*sharedPartition
}

type sharedPartition struct {
	offsetmap.Row
	task int
	// The source is copied from the offset first up to the offset next.
	first, next int64
	// searched is the target offset below which there is no copy of a later record.
	searched int64
}

// add adds a partition. Its proof is the zero value if there is none.
func (meter *sharedMeter) add(row offsetmap.Row, proven PartitionProof, targetStart offsetmap.NextOffset, task int) {
	p := &sharedPartition{Row: row, task: task}
	p.first, _ = row.Next.Value()
	p.next = p.first + proven.Copied
	p.searched, _ = targetStart.Value()
	meter.partitions = append(meter.partitions, p)
}

// open connects to the target, if there is anything to measure.
func (meter *sharedMeter) open(source *kgo.Client, target Cluster, isolation offsetmap.Isolation) (done func(), err error) {
	if len(meter.partitions) == 0 {
		return func() {}, nil
	}
	meter.source = source
	meter.isolation = kafkaread.Level(isolation)
	if meter.target, err = kafkaread.NewClient(target.Options...); err != nil {
		return nil, err
	}
	return meter.target.Close, nil
}

// sample reads the source's end offsets, gives the target a moment to reach them, and returns the counts of each task.
func (meter *sharedMeter) sample(ctx context.Context) (map[int]paceCounts, error) {
	tasks := map[int]paceCounts{}
	if len(meter.partitions) == 0 {
		return tasks, nil
	}
	topics := distinct(meter.partitions, func(p *sharedPartition) string { return p.Topic })
	due := peek.Open(ctx, meter.source, meter.isolation, topics...)
	if err := ctxtime.Sleep(ctx, inFlight); err != nil {
		return nil, err
	}
	// Another producer's open transaction would hide the copies.
	target := peek.Open(ctx, meter.target, kgo.ReadUncommitted(), distinct(meter.partitions, func(p *sharedPartition) string { return p.TargetTopic })...)
	source := peek.Open(ctx, meter.source, meter.isolation, topics...) // it has the originals of the newest copies
	err := parallel.Try(ctx, len(meter.partitions), 8, func(ctx context.Context, i int) error {
		p := meter.partitions[i]
		if err := cmp.Or(due[p.Topic].Err, source[p.Topic].Err, target[p.TargetTopic].Err); err != nil {
			return err
		}
		return p.advance(ctx, source[p.Topic].Log(p.Partition), target[p.TargetTopic].Log(p.Partition))
	})
	for _, p := range meter.partitions {
		counts := paceCounts{written: due[p.Topic].Log(p.Partition).End - p.first, copied: p.next - p.first}
		counts.lag = max(counts.written-counts.copied, 0)
		tasks[p.task] = tasks[p.task].plus(counts)
	}
	return tasks, err
}

// advance moves to the first source record without a copy. The target's newest records usually show it.
func (p *sharedPartition) advance(ctx context.Context, source, target peek.Log) error {
	search := lag.Search{Source: source, Target: target, From: p.next, Records: lag.NewestRecords}
	next, found, err := search.AfterLastCopy(ctx)
	if err != nil && !errors.Is(err, peek.ErrBound) {
		return err
	}
	p.next = max(p.next, next)
	if found && err == nil {
		p.searched = target.End
	}
	for p.next < source.End && p.searched < target.End {
		if err := p.matchNext(ctx, source, target); err != nil {
			return err
		}
	}
	p.searched = target.End
	waiting, err := source.First(ctx, p.next)
	if err == nil && waiting == nil { // at most transaction markers and aborted records are left
		p.next = max(p.next, source.End)
	}
	return err
}

// matchNext reads the source's next records, and searches the rest of the target until it has found their copies.
func (p *sharedPartition) matchNext(ctx context.Context, source, target peek.Log) error {
	type original struct {
		offset  int64
		content proof.Print
	}
	content := peek.Content(proof.Stamped) // the target may set its own timestamps
	var waiting []original
	end := min(p.next+lag.NewestRecords, source.End)
	err := source.Scan(ctx, p.next, end, func(r *kgo.Record) bool {
		waiting = append(waiting, original{r.Offset, content(r)})
		return true
	})
	if err == nil && len(waiting) > 0 {
		err = target.Scan(ctx, p.searched, target.End, func(r *kgo.Record) bool {
			p.searched = r.Offset + 1
			if content(r) == waiting[0].content {
				waiting = waiting[1:]
			}
			return len(waiting) > 0
		})
	}
	if err != nil {
		return err
	}
	p.next = end
	if len(waiting) > 0 {
		p.next = waiting[0].offset
		p.searched = target.End
	}
	return nil
}
