package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// growthOver is the period over which a log's growth is measured with the time index.
const growthOver = time.Hour

// sizeLeft is the time until retention.bytes deletes the records from C onward.
type sizeLeft struct {
	ends bool // the records will be deleted at the current growth rate
	left time.Duration
	text string
}

// sizeOf estimates when retention.bytes deletes the records from C onward. It uses the mean
// size of an offset on disk, and the higher of the write rates over growthOver and over the
// window. Brokers delete a segment once the remaining log reaches retention.bytes
// (UnifiedLog.deleteRetentionSizeBreachedSegments), including remote storage
// (RemoteLogManager.buildRetentionSizeData).
func (s *Surroundings) sizeOf(at startPosition, limit int64) (sizeLeft, error) {
	sizes, ok := s.sizes.Get()
	if !ok {
		return sizeLeft{}, fmt.Errorf("the log size is unknown: %w", cmp.Or(s.sizes.Err(), errNoSize))
	}
	size, ok := sizes[at.TopicPartition]
	if !ok {
		return sizeLeft{}, errNoSize
	}
	start, err := s.localLogStart(at)
	if err != nil {
		return sizeLeft{}, err
	}
	held, known := at.rng.End.Sub(start)
	unread, _ := at.rng.End.Sub(at.next)
	switch {
	case !known:
		return sizeLeft{}, errNotMeasured
	case held <= 0:
		return sizeLeft{}, errAllRemote
	}
	mean := float64(size) / float64(held)
	left := float64(limit) - mean*float64(unread)
	rate, err := s.growth(at)
	if err != nil {
		return sizeLeft{}, err
	}
	text := fmt.Sprintf("retention.bytes is %d, and the %s from the cutover offset %s onward %s about %s",
		limit, english.Count(unread, "offset"), at.next, english.Agree(unread, "takes", "take"), english.Count(int64(mean*float64(unread)), "byte"))
	switch bytes := rate * mean; {
	case left <= 0:
		return sizeLeft{ends: true, text: text + ": they may be deleted at any moment"}, nil
	case bytes <= 0:
		return sizeLeft{text: text + "; nothing was written in the last " + formatDuration(growthOver)}, nil
	default:
		text = fmt.Sprintf("%s; at an estimated %.0f offsets per hour, the first of them will be deleted", text, rate*time.Hour.Seconds())
		seconds := max(1, left/bytes)
		if seconds > (100 * 365 * 24 * time.Hour).Seconds() { // longer than a Duration may hold
			return sizeLeft{text: text + " in more than a hundred years"}, nil
		}
		return sizeLeft{ends: true, left: time.Duration(seconds) * time.Second, text: text}, nil
	}
}

// growth returns the partition's growth rate in offsets per second.
func (s *Surroundings) growth(at startPosition) (float64, error) {
	first, err := s.ages[s.growthSince].Of(at.TopicPartition)
	if err != nil {
		return 0, err
	}
	written, _ := at.rng.End.Sub(first.Offset)
	rate := max(0, float64(written)/growthOver.Seconds())
	if m, ok := s.Movement.Get(); ok && m.Over > 0 {
		if moved, there := m.Source[at.TopicPartition]; there {
			n, _ := moved.To.Sub(moved.From)
			rate = max(rate, float64(n)/m.Over.Seconds())
		}
	}
	return rate, nil
}

var (
	errNoSize    = errors.New("no broker reported it")
	errAllRemote = errors.New("all records of the partition are in remote storage, and brokers do not report their size")
)

// endsWithin reports whether retention.bytes deletes the records from C onward within the span.
func (l sizeLeft) endsWithin(span time.Duration) bool { return l.ends && l.left <= span }

// String returns the text, and when the records are deleted.
func (l sizeLeft) String() string {
	if !l.ends || l.left == 0 {
		return l.text
	}
	return l.text + " within " + formatDuration(l.left)
}
