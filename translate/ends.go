package translate

import "slices"

// Earlier recordings say where the target ended when a record did not exist yet. That does the
// work of the time index where the target stamps its own times, or a timestamp is odd.

// ends are End and TargetEnd of a partition in the recording with a serial number.
type ends struct {
	pair
	Serial int64 `json:"serial,omitempty"`
}

// noteEnds adds the present ends to earlier ones: those of the last eight recordings, of every
// second among the last sixteen, and so on. So all partitions keep the same recordings.
func (part *partition) noteEnds(serial int64) {
	truncated := func(e pair) bool { return e.Up > part.End || e.Down > part.TargetEnd }
	part.Ends = slices.DeleteFunc(slices.Clone(part.Ends), func(e ends) bool {
		return truncated(e.pair) || serial-e.Serial > 8*(e.Serial&-e.Serial)
	})
	part.Ends = append(part.Ends, ends{pair{part.End, part.TargetEnd}, serial})
	if part.Uncopied != nil && truncated(*part.Uncopied) {
		part.Uncopied = nil
	}
}

// unwrittenAt returns where the target of a partition ended when an offset of this one did not
// exist yet, or 0.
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

// noCopyBelow returns an offset of the partition's own target below which no record from a source
// offset on lies.
func (part *partition) noCopyBelow(offset int64) int64 {
	end := part.unwrittenAt(offset, part)
	if part.Uncopied != nil && part.Uncopied.Up <= offset {
		return max(end, part.Uncopied.Down)
	}
	return end
}
