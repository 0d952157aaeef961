package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A LagPoint is the replication lag at one time.
type LagPoint struct {
	At offsetmap.Time `json:"at"`
	// MeasuredAt is At with fractions of a second. It is zero in reports of the first release,
	// whose points show the progress of the comparison. Such points are not charted.
	MeasuredAt time.Time `json:"measuredAt,omitzero"`
	// Lag counts the source records of all partitions that were not on the target.
	Lag int64 `json:"lag"`
	// Unread is added to Lag. It is 0 unless it was given in [Sources.Lag].
	Unread int64 `json:"unread"`
}

func (p LagPoint) most() int64 { return p.Lag + p.Unread }

func (s Sources) checkLag() error {
	for i, p := range s.Lag {
		switch {
		case p.Lag < 0 || p.Unread < 0:
			return fmt.Errorf("%w: lag[%d]: %s, %s", ErrSources, i, english.Count(p.Lag, "record"), english.Count(p.Unread, "offset"))
		case i > 0 && p.At.Before(s.Lag[i-1].At.Time):
			return fmt.Errorf("%w: lag[%d]: %s is earlier than the previous point, %s", ErrSources, i, p.At, s.Lag[i-1].At)
		}
	}
	return nil
}

// lag returns s.Lag if it was given. Otherwise it returns what was measured for the plan, before
// the resume, at the first copy and during the watch.
func (s Sources) lag(c cutover) []LagPoint {
	out := []LagPoint{}
	if s.Lag != nil {
		for _, p := range s.Lag {
			p.MeasuredAt = cmp.Or(p.MeasuredAt, p.At.Time)
			out = append(out, p)
		}
		return out
	}
	add := func(at time.Time, lag int64) {
		inOrder := len(out) == 0 || !at.Before(out[len(out)-1].MeasuredAt) // clocks may differ
		if !at.IsZero() && lag >= 0 && inOrder {
			out = append(out, LagPoint{At: offsetmap.At(at), MeasuredAt: at.UTC(), Lag: lag})
		}
	}
	b := s.Plan.Body
	planned, waiting := b.CreatedAt.Time, int64(0)
	for _, r := range b.Rows {
		if b.Isolation == offsetmap.ReadCommitted {
			waiting += max(0, distance(r.Next, r.LastStable))
		} else {
			waiting += distance(r.Next, r.LogEnd)
		}
	}
	// The plan has whole seconds. Its journal entry is more exact, unless the checks took longer.
	if i := slices.IndexFunc(c.entries, func(e journal.Entry) bool { return e.Act == journal.OpPlan }); i >= 0 {
		planned = slices.MinFunc([]time.Time{c.entries[i].At, planned.Add(time.Second)}, time.Time.Compare)
	}
	add(planned, waiting)
	resumed := false
	for _, e := range c.entries {
		switch {
		case e.Act == journal.OpResume && e.Phase != journal.PhaseFailed:
			resumed = true
		case e.Lag == nil:
		case e.Pause != nil:
			add(e.Pause.To, *e.Lag)
		case !resumed:
			add(e.At, *e.Lag)
		}
	}
	if s.Proof != nil {
		for _, p := range s.Proof.Lag {
			add(p.MeasuredAt, p.Lag)
		}
	}
	return out
}

// chart is the replication lag over time, drawn into the box of the template.
type chart struct {
	Most          int64
	Points, Label string
	// Origin, Half and Span label the beginning, the middle and the end of the time axis.
	Origin, Half, Span string
	// PauseAt and PauseWidth place the pause. They are empty if it was not measured.
	PauseAt, PauseWidth string
}

// chartOf returns nil if there are too few measurements for a line. The time axis begins at the
// stop of the job, or else at the first measurement.
func chartOf(d *Document) *chart {
	lag := collect.Without(d.Lag, func(p LagPoint) bool { return p.MeasuredAt.IsZero() })
	if len(lag) < 2 {
		return nil
	}
	c, from, last := &chart{Origin: lag[0].At.String()}, lag[0].MeasuredAt, lag[len(lag)-1]
	if stop := stopTime(d.Timeline); !stop.IsZero() && !stop.After(from) {
		from = stop
		c.Origin = "stop"
	}
	for _, p := range lag {
		c.Most = max(c.Most, p.most())
	}
	const left, width, bottom, height = 70, 420, 190, 170
	span := max(time.Millisecond, last.MeasuredAt.Sub(from))
	x := func(at time.Time) float64 { return left + width*min(1, max(0, at.Sub(from).Seconds()/span.Seconds())) }
	points := make([]string, len(lag))
	for i, p := range lag {
		points[i] = fmt.Sprintf("%.1f,%.1f", x(p.MeasuredAt), bottom-height*float64(p.most())/float64(max(1, c.Most)))
	}
	c.Points = strings.Join(points, " ")
	c.Half = "+" + seconds(span/2)
	c.Span = "+" + seconds(span)
	if p := d.Pause; p != nil {
		c.PauseAt, c.PauseWidth = fmt.Sprintf("%.1f", x(p.From)), fmt.Sprintf("%.1f", max(1, x(p.To)-x(p.From)))
	}
	c.Label = fmt.Sprintf("Replication lag, the source records that were not on the target yet: the highest of %s was %s, and the last was %s at %s.",
		count(len(lag), "measurement"), group(c.Most), group(last.most()), last.At)
	return c
}
