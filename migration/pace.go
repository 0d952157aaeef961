package migration

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Pace says whether a started connector keeps up with the source.
type Pace struct {
	// CaughtUp means that only the records of the last moment are not on the target yet.
	CaughtUp bool `json:"caughtUp"`
	// FallsBehind means that the lag grows.
	FallsBehind bool `json:"fallsBehind"`
	// Lag is about the number of records that the target lacks.
	Lag int64 `json:"lag"`
	// SourceRate and CopyRate are in records a second. Both are zero if the connector had caught up when its proof ended.
	SourceRate float64 `json:"sourceRate"`
	CopyRate   float64 `json:"copyRate"`
}

// String says in whole sentences whether the connector has caught up, when it will, or that it falls behind. p may be nil.
func (p *Pace) String() string {
	if p == nil {
		return "It is not known whether the connector has caught up."
	}
	lag := english.Count(p.Lag, "record")
	rates := fmt.Sprintf("about %s a second, and the source received about %d",
		english.Count(capacity.About(p.CopyRate), "record"), capacity.About(p.SourceRate))
	switch {
	case p.CaughtUp && p.CopyRate == 0:
		return "The connector has caught up."
	case p.CaughtUp:
		return "The connector has caught up. It copied " + rates + "."
	case p.FallsBehind:
		return "The connector falls behind: the target lacks " + lag + ". It copied " + rates + "."
	case p.gains():
		left := time.Duration(float64(p.Lag)/(p.CopyRate-p.SourceRate)+1) * time.Second
		return fmt.Sprintf("The connector is %s behind, and will catch up in about %s. It copied %s.", lag, left, rates)
	}
	return "The connector stays about " + lag + " behind. It copied " + rates + "."
}

const (
	// inFlight is how long the newest records may take if the connector is to count as caught up at once.
	inFlight = 250 * time.Millisecond
	// usualLag is the most lag, in the source's time, that counts as caught up if it does not grow.
	usualLag = 2 * time.Second
	// paceWindow is the time over which the rates are compared. A new task needs a while to reach its
	// speed, so a growing lag counts only in the last of paceWindows.
	paceWindow, paceWindows = 10 * time.Second, 3
	// paceNoise is the share by which equal rates can seem to differ.
	paceNoise = 0.02
)

func (p *Pace) gains() bool { return p.CopyRate > p.SourceRate*(1+paceNoise) }
func (p *Pace) loses() bool { return p.CopyRate < p.SourceRate*(1-paceNoise) }

// MeasurePace finds out whether the connector of a started plan keeps up with the source. A proof cannot show that,
// because it ends at fixed offsets. [Migration.Cutover] calls it itself.
//
// Give it the plan's latest proof, or nil just after the start. It returns as soon as the connector has caught up.
// Otherwise it compares both rates for 10 to 30 seconds. It leaves out the target topics that have other writers, and
// returns no Pace if none is left. If the lag grows, the error wraps [ErrNoProgress], and its advice has the settings to change.
func (m *Migration) MeasurePace(ctx context.Context, plan *offsetmap.Plan, proof *Proof) (*Pace, error) {
	if plan == nil {
		return nil, plan.Check()
	}
	meter, err := m.newPaceMeter(ctx, plan, proof)
	if err != nil || len(meter.partitions) == 0 {
		return nil, err
	}
	client, err := kafkaread.NewClient(m.source.Options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	meter.fetcher = kafkaread.NewFetcher(client)
	pace, err := meter.measure(ctx)
	if err != nil || !pace.FallsBehind {
		return pace, prefixed("measure the lag", err)
	}
	if pace.CopyRate == 0 {
		return pace, fmt.Errorf("%w: %s", ErrNoProgress, m.explainStall(ctx, plan, false))
	}
	err = restapi.WithText(ErrNoProgress, "the connector is slower than the source, so retention will delete records before they are copied")
	return pace, hint.Fix(hint.Next(err, "{run:update --dry-run}, after you change the config; the connector keeps copying"), "%s", m.speedUp(ctx, plan))
}

// A paceMeter counts the records of both clusters since the start.
type paceMeter struct {
	m          *Migration
	plan       *offsetmap.Plan
	fetcher    *kafkaread.Fetcher
	partitions []*pacedPartition
	resumed    time.Time // zero if the counts continue those of a proof
}

type pacedPartition struct {
	source, target offsetmap.TopicPartition
	// written is the number of source records from C up to the offset counted.
	written, counted int64
	// end is the source's latest readable end offset.
	end int64
	// copied is the number of target offsets after base, which leaves out what a proof has found to be no first copy.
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
	proven := map[offsetmap.TopicPartition]PartitionProof{}
	if proof == nil {
		meter.resumed = recorded.FirstResume.At
	} else {
		for _, p := range proof.Partitions {
			proven[p.TopicPartition] = p
		}
	}
	shared := sharedTargets(plan)
	for _, row := range plan.Body.Rows {
		part, isCompared := proven[row.TopicPartition]
		isLeftOut := proof != nil && !isCompared
		if isLeftOut || shared[row.TargetTopic] || engine.MayMove(plan, row.TopicPartition.String()) {
			continue
		}
		p := &pacedPartition{source: row.TopicPartition, target: partitionOf(row.TargetTopic, row.Partition)}
		p.counted, _ = row.Next.Value()
		p.base, _ = recorded.StartEnds[row.TopicPartition].Value()
		if isCompared && !part.byLatestValues() {
			p.written = part.Records + part.Unread
			p.counted, _ = part.End.Value()
			p.base += part.Repeated + part.Foreign + part.Early + part.Older
		}
		meter.partitions = append(meter.partitions, p)
	}
	return meter, nil
}

// A paceSample has the totals of all partitions, and when each cluster was read.
type paceSample struct {
	written, copied, lag int64
	sourceAt, targetAt   time.Time
}

func paceBetween(from, to paceSample) *Pace {
	return &Pace{
		Lag:        to.lag,
		CaughtUp:   to.lag == 0,
		SourceRate: float64(max(to.written-from.written, 0)) / to.sourceAt.Sub(from.sourceAt).Seconds(),
		CopyRate:   float64(to.copied-from.copied) / to.targetAt.Sub(from.targetAt).Seconds(),
	}
}

// measure waits in real time, as the comparison does.
func (meter *paceMeter) measure(ctx context.Context) (*Pace, error) {
	const limit = 2 * time.Minute // counting transactional records can be slower than writing them
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	from, err := meter.sample(ctx)
	if err != nil {
		return nil, err
	}
	if from.lag == 0 {
		return meter.caughtUpAtOnce(ctx, from)
	}
	window := min(paceWindow, meter.m.startWait/6)
	meter.m.log.InfoContext(ctx, LogWait, "for", "the connector to catch up", "duration", paceWindows*window, "limit", true)
	for windows := 1; ; windows++ {
		to := from
		for to.lag > 0 && to.sourceAt.Sub(from.sourceAt) <= window {
			if to, err = meter.sample(ctx); err != nil {
				return nil, err
			}
		}
		pace := paceBetween(from, to)
		switch isNear := float64(pace.Lag) <= pace.SourceRate*usualLag.Seconds(); {
		case pace.CaughtUp, pace.gains():
			return pace, nil
		case isNear && !pace.loses():
			pace.CaughtUp = true
			return pace, nil
		case windows == paceWindows:
			pace.FallsBehind = pace.loses()
			return pace, nil
		}
		from = to
	}
}

// caughtUpAtOnce returns the pace after one sample. Just after the start, that sample also shows how fast the backlog was copied.
func (meter *paceMeter) caughtUpAtOnce(ctx context.Context, first paceSample) (*Pace, error) {
	if meter.resumed.IsZero() {
		return &Pace{CaughtUp: true}, nil
	}
	copyRate := float64(first.copied) / max(meter.m.now().Sub(meter.resumed), time.Millisecond).Seconds()
	if err := ctxtime.Sleep(ctx, 2*inFlight); err != nil {
		return nil, err
	}
	second, err := meter.sample(ctx)
	if err != nil {
		return nil, err
	}
	return &Pace{CaughtUp: true, CopyRate: copyRate, SourceRate: paceBetween(first, second).SourceRate}, nil
}

// sample reads the source's end offsets, and gives the target a moment to reach them.
func (meter *paceMeter) sample(ctx context.Context) (s paceSample, _ error) {
	if err := meter.readSource(ctx); err != nil {
		return s, err
	}
	s.sourceAt = time.Now()
	var behind []*pacedPartition
	for isLast := false; !isLast; {
		isLast = time.Since(s.sourceAt) >= inFlight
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
	err := parallel.Try(ctx, len(behind), 64, func(ctx context.Context, i int) error { return meter.count(ctx, behind[i]) })
	for _, p := range meter.partitions {
		s.written += p.written + p.end - p.counted
		s.copied += p.copied
		s.lag += p.lag()
	}
	return s, err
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

// readTarget returns the partitions that seem to lack records.
func (meter *paceMeter) readTarget(ctx context.Context) (behind []*pacedPartition, _ error) {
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

// count counts a partition's new records, because transaction markers and aborted records have offsets too.
// If the first records have no gaps and no transaction, it takes the remaining offsets as records.
func (meter *paceMeter) count(ctx context.Context, p *pacedPartition) error {
	const enough = 100
	var records int64
	isPlain := true
	reading := kafkaread.Reading{Isolation: kafkaread.Level(meter.plan.Body.Isolation), Compacted: true, Bytes: 256 << 10}
	_, err := meter.fetcher.Read(ctx, p.source, p.counted, p.end, reading, func(r *kgo.Record) bool {
		isPlain = isPlain && r.Offset == p.counted+records && !r.Attrs.IsTransactional()
		records++
		return !isPlain || records < enough
	})
	if isPlain && records == enough {
		records = p.end - p.counted
	}
	p.written += records
	p.counted = p.end
	return err
}
