package migration

import (
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A LagPoint is the total lag of all partitions at one time during [Migration.Watch].
type LagPoint struct {
	At offsetmap.Time `json:"at"`
	// MeasuredAt is the exact time at which the end offsets of both clusters were read. Lag is
	// then the number of source records that were not on the target, and Unread is 0.
	//
	// If MeasuredAt is zero, the point is not the replication lag. In a merged proof, it lacks a
	// shard. In a proof of the first release, it shows the progress of the comparison: the sums
	// of [PartitionProof.Lag] and [PartitionProof.Unread].
	MeasuredAt time.Time `json:"measuredAt,omitzero"`
	Lag        int64     `json:"lag"`
	Unread     int64     `json:"unread"`
	Copied     int64     `json:"copied"` // source records that the comparison had found on the target
}

// maxLagPoints bounds the points of a Proof.
const maxLagPoints = 512

// lagSeries keeps a limited number of evenly spaced points. When it is full, it drops
// every other point and halves its sampling rate. It always keeps the latest point.
type lagSeries struct {
	points []LagPoint
	every  int // one point in this many is kept
	left   int // points to drop before the next one is kept
}

func (s *lagSeries) add(p LagPoint) {
	n := len(s.points)
	if n > 0 && !s.points[n-1].At.Before(p.At.Time) { // one point a second, the precision of the file; clocks may also be set back
		p.At = s.points[n-1].At
		s.points[n-1] = p
		return
	}
	s.every = max(s.every, 1)
	if n > 1 && s.left > 0 { // the last point is provisional
		s.left--
		s.points[n-1] = p
		return
	}
	s.left = s.every - 1
	s.points = append(s.points, p)
	if len(s.points) <= maxLagPoints {
		return
	}
	kept := s.points[:0]
	for i, p := range s.points {
		if i%2 == 0 {
			kept = append(kept, p)
		}
	}
	s.points, s.every = kept, 2*s.every
}

// mergeLag sums the lag series of shards. At the time of each point, it adds the latest
// point of every series. A sum is measured only if every series has a measured point for it.
func mergeLag(parts [][]LagPoint) []LagPoint {
	var out lagSeries
	all := slices.Concat(parts...)
	slices.SortStableFunc(all, func(a, b LagPoint) int { return a.At.Compare(b.At.Time) })
	at := make([]int, len(parts)) // how many points of each series have passed
	for _, next := range all {
		sum, measured := LagPoint{At: next.At}, 0
		for i, points := range parts {
			for at[i] < len(points) && !points[at[i]].At.After(sum.At.Time) {
				at[i]++
			}
			if at[i] > 0 {
				last := points[at[i]-1]
				sum.Lag += last.Lag
				sum.Unread += last.Unread
				sum.Copied += last.Copied
				if !last.MeasuredAt.IsZero() {
					measured++
				}
				if last.MeasuredAt.After(sum.MeasuredAt) {
					sum.MeasuredAt = last.MeasuredAt
				}
			}
		}
		if measured < len(parts) {
			sum.MeasuredAt = time.Time{}
		}
		out.add(sum)
	}
	return collect.NonNil(out.points)
}
