package translate

import "github.com/flinkmm2/flinkmm2/internal/base/collect"

// Earlier recordings give the target's end offset at a time when a record did not exist yet.
// This replaces the time index if the target sets its own timestamps or a timestamp is unusual.

// ends are End and TargetEnd of a partition in the recording with a serial number.
type ends struct {
	pair
	Serial int64 `json:"serial,omitempty"`
}

// noteEnds adds the current end offsets to the earlier ones. It keeps those of the last eight
// recordings, of every second recording among the last sixteen, and so on. All partitions
// therefore keep the same recordings.
func (part *partition) noteEnds(serial int64) {
	truncated := func(e pair) bool { return e.Up > part.End || e.Down > part.TargetEnd }
	part.Ends = collect.Without(part.Ends, func(e ends) bool {
		return truncated(e.pair) || serial-e.Serial > 8*(e.Serial&-e.Serial)
	})
	part.Ends = append(part.Ends, ends{pair{part.End, part.TargetEnd}, serial})
	if part.Uncopied != nil && truncated(*part.Uncopied) {
		part.Uncopied = nil
	}
}

// unwrittenAt returns a target partition's end offset at a time when the given offset of this
// partition did not exist yet, or 0.
func (part *partition) unwrittenAt(offset int64, in *partition) (end int64) {
	var serial int64
	for _, e := range part.Ends {
		if e.Up <= offset {
			serial = e.Serial
		}
	}
	for _, e := range in.Ends {
		if e.Serial <= serial {
			end = e.Down
		}
	}
	return end
}

// noCopyBelow returns an offset in the partition's own target. No record at or after the given
// source offset has a copy below it.
func (part *partition) noCopyBelow(offset int64) int64 {
	end := part.unwrittenAt(offset, part)
	if part.Uncopied != nil && part.Uncopied.Up <= offset {
		return max(end, part.Uncopied.Down)
	}
	return end
}
