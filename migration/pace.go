package migration

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Pace says whether a started connector keeps up with the source.
type Pace struct {
	// CaughtUp means that only the records of the last moment are not on the target yet.
	CaughtUp bool `json:"caughtUp"`
	// FallsBehind means that the lag grows, or is large and does not shrink.
	FallsBehind bool `json:"fallsBehind"`
	// Lag is about the number of records that the target lacks.
	Lag int64 `json:"lag"`
	// SourceRate and CopyRate are in records a second. Both are zero if the connector had caught up when its proof ended.
	SourceRate float64 `json:"sourceRate"`
	CopyRate   float64 `json:"copyRate"`
	// SecondsLeft is when a connector that is catching up will have caught up.
	SecondsLeft int64 `json:"secondsLeft,omitempty"`
	// Task is set if one task falls behind, although the total does not. The lag and the rates are then that task's.
	Task *int `json:"task,omitempty"`
	// Unmeasured is empty.
	//
	// Deprecated: every topic is measured.
	Unmeasured []string `json:"unmeasured,omitempty"`
}

// String says in whole sentences whether the connector has caught up, when it will, or that it falls behind. p may be nil.
func (p *Pace) String() string {
	if p == nil {
		return "It is not known whether the connector has caught up."
	}
	subject, lag := "The connector", english.Count(p.Lag, "record")
	if p.Task != nil {
		subject = fmt.Sprintf("Task %d of the connector", *p.Task)
	}
	var sentences []string
	switch {
	case p.CaughtUp:
		sentences = append(sentences, subject+" has caught up.")
	case p.FallsBehind:
		sentences = append(sentences, subject+" falls behind: the target lacks "+lag+".")
	case p.SecondsLeft > 0:
		sentences = append(sentences, fmt.Sprintf("%s is %s behind, and will catch up in about %s.", subject, lag, time.Duration(p.SecondsLeft)*time.Second))
	}
	if p.CopyRate > 0 {
		received := "almost none"
		if rate := capacity.About(p.SourceRate); rate > 0 {
			received = fmt.Sprintf("about %d", rate)
		}
		sentences = append(sentences, fmt.Sprintf("It copied about %s a second, and its source received %s.",
			english.Count(capacity.About(p.CopyRate), "record"), received))
	}
	return strings.Join(sentences, " ")
}

const (
	// inFlight is how long the newest records may take if the connector is to count as caught up at once.
	inFlight = 250 * time.Millisecond
	// usualLag is the most lag, in the source's time, that counts as caught up if it does not grow.
	usualLag = 2 * time.Second
	// paceWindow is the time over which the rates are compared. A new task needs a while to reach its
	// speed, so a lag that grows is measured again for twice as long.
	paceWindow = 10 * time.Second
	// paceNoise is the share by which equal rates can seem to differ.
	paceNoise = 0.02
)

// MeasurePace finds out whether the connector of a started plan keeps up with the source. A proof cannot show that,
// because it ends at fixed offsets. [Migration.Cutover] calls it itself.
//
// Give it a proof that has just ended, or nil just after the start. It returns as soon as the connector has caught up.
// Otherwise it compares both rates for 10 to 30 seconds. If the lag grows, the error wraps [ErrNoProgress],
// and its advice has the settings to change.
func (m *Migration) MeasurePace(ctx context.Context, plan *offsetmap.Plan, proof *Proof) (*Pace, error) {
	if plan == nil {
		return nil, plan.Check()
	}
	meter, err := m.newPaceMeter(ctx, plan, proof)
	if err != nil {
		return nil, err
	}
	if len(meter.partitions)+len(meter.shared.partitions) == 0 {
		return &Pace{}, nil
	}
	client, err := kafkaread.NewClient(m.source.Options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	meter.fetcher = kafkaread.NewFetcher(client)
	closeShared, err := meter.shared.open(client, m.target, plan.Body.Isolation)
	if err != nil {
		return nil, err
	}
	defer closeShared()
	if err := m.awaitEndOfBurst(ctx, meter.resumed); err != nil {
		return nil, err
	}
	pace, err := meter.measure(ctx)
	if err != nil {
		return nil, fmt.Errorf("measure the lag: %w", err)
	}
	if pace.CaughtUp && pace.CopyRate > 0 && pace.SourceRate == 0 { // a short measurement can fall between a producer's batches
		pace.SourceRate = meter.sourceRateSincePlan()
	}
	if !pace.FallsBehind {
		return pace, nil
	}
	if pace.CopyRate == 0 {
		return pace, fmt.Errorf("%w: %s", ErrNoProgress, m.explainStall(ctx, plan, false))
	}
	err = restapi.WithText(ErrNoProgress, "the connector is slower than the source; records are lost once the lag reaches the source's retention")
	return pace, hint.Fix(hint.Next(err, "{run:update --dry-run}, after you change the config; the connector keeps copying"), "%s", m.speedUp(ctx, plan))
}

// awaitEndOfBurst waits if a quota may not have slowed a new connector down yet. By default, a broker averages a
// client's rate over 11 seconds, so the first backlog is copied at full speed. resumed is zero after a proof.
func (m *Migration) awaitEndOfBurst(ctx context.Context, resumed time.Time) error {
	left := min(15*time.Second, m.startWait/4) - m.now().Sub(resumed)
	if resumed.IsZero() || left <= 0 || !m.quotas(ctx).MayThrottle() {
		return nil
	}
	m.log.InfoContext(ctx, LogWait, "for", "any quota of the brokers to take effect", "duration", left)
	return ctxtime.Sleep(ctx, left)
}

// paceCounts are the records of some partitions since the start.
type paceCounts struct{ written, copied, lag int64 }

func (c paceCounts) plus(o paceCounts) paceCounts {
	return paceCounts{c.written + o.written, c.copied + o.copied, c.lag + o.lag}
}

// A paceSample has the counts of all partitions and of each task, and when each cluster was read.
type paceSample struct {
	paceCounts
	tasks              map[int]paceCounts
	sourceAt, targetAt time.Time
}

// of returns the sample of one task.
func (s paceSample) of(task int) paceSample {
	s.paceCounts = s.tasks[task]
	return s
}

func paceBetween(from, to paceSample) *Pace {
	return &Pace{
		Lag:        to.lag,
		SourceRate: float64(max(to.written-from.written, 0)) / to.sourceAt.Sub(from.sourceAt).Seconds(),
		CopyRate:   float64(to.copied-from.copied) / to.targetAt.Sub(from.targetAt).Seconds(),
	}
}

// judgePace judges two or more samples. It also judges each task, because the total hides one that falls behind while others catch up.
func judgePace(samples []paceSample) *Pace {
	from, to := samples[0], samples[len(samples)-1]
	pace := paceBetween(from, to)
	if to.lag > from.lag && pace.CopyRate < pace.SourceRate*(1-paceNoise) {
		pace.FallsBehind = true
		return pace
	}
	recent := from
	for _, s := range samples {
		if to.sourceAt.Sub(s.sourceAt) >= usualLag {
			recent = s
		}
	}
	pace.CaughtUp = true
	for task, now := range collect.InOrder(to.tasks) {
		if isNear := now.lag <= max(now.written-recent.tasks[task].written, 0); isNear {
			continue
		}
		own := paceBetween(from.of(task), to.of(task))
		if own.CopyRate <= own.SourceRate {
			own.FallsBehind = true
			own.Task = &task
			return own
		}
		pace.CaughtUp = false
		pace.SecondsLeft = max(pace.SecondsLeft, int64(math.Ceil(float64(own.Lag)/(own.CopyRate-own.SourceRate))))
	}
	return pace
}

// measure waits in real time, as the comparison does.
func (meter *paceMeter) measure(ctx context.Context) (*Pace, error) {
	const limit = 2 * time.Minute // counting transactional records can be slower than writing them
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	last, err := meter.sample(ctx)
	if err != nil {
		return nil, err
	}
	if last.lag == 0 {
		return meter.caughtUpAtOnce(ctx, last)
	}
	window := min(paceWindow, meter.m.startWait/6)
	meter.m.log.InfoContext(ctx, LogWait, "for", "the connector to catch up", "duration", 3*window, "limit", true)
	var pace *Pace
	for _, length := range []time.Duration{window, 2 * window} {
		samples := []paceSample{last}
		for last.lag > 0 && last.sourceAt.Sub(samples[0].sourceAt) <= length {
			if last, err = meter.sample(ctx); err != nil {
				return nil, err
			}
			samples = append(samples, last)
		}
		if pace = judgePace(samples); !pace.FallsBehind {
			break
		}
	}
	return pace, nil
}

// caughtUpAtOnce returns the pace after one sample. Just after the start, it also measures the rates.
func (meter *paceMeter) caughtUpAtOnce(ctx context.Context, first paceSample) (*Pace, error) {
	if meter.resumed.IsZero() {
		return &Pace{CaughtUp: true}, nil
	}
	ofBacklog := float64(first.copied) / max(meter.m.now().Sub(meter.resumed), time.Millisecond).Seconds()
	if err := ctxtime.Sleep(ctx, 2*inFlight); err != nil {
		return nil, err
	}
	second, err := meter.sample(ctx)
	if err != nil {
		return nil, err
	}
	now := paceBetween(first, second)
	return &Pace{CaughtUp: true, CopyRate: max(ofBacklog, now.CopyRate), SourceRate: now.SourceRate}, nil
}
