package preflight

import (
	"cmp"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Forecast is the number of duplicates that a start at each partition's cutover offset
// will cause: the records from that offset onward that the Flink job has already
// delivered. It excludes the duplicates that MirrorMaker 2 itself writes after a worker
// fails.
type Forecast struct {
	// Records and Bytes (of keys and values) count the records that were found. AtLeast
	// means that there may be more.
	Records int64 `json:"records"`
	Bytes   int64 `json:"bytes"`
	AtLeast bool  `json:"atLeast"`
	// AtMost is the upper bound. It equals Records if the search was complete. Otherwise it
	// counts the offsets from C to the end of the readable source log.
	AtMost int64 `json:"atMost"`
	// Partitions lists the partitions that have such records, or whose count is unknown,
	// sorted.
	Partitions []PartitionForecast `json:"partitions"`
}

// A PartitionForecast is the [Forecast] for one source partition.
type PartitionForecast struct {
	offsetmap.TopicPartition
	Records int64 `json:"records"`
	Bytes   int64 `json:"bytes"`
	AtLeast bool  `json:"atLeast"`
	AtMost  int64 `json:"atMost"`
	// Why says what the forecast is based on.
	Why string `json:"why"`
}

// forecast returns nil if the target was not searched.
func (c *Case) forecast() *Forecast {
	s := c.Facts.around()
	if s.Delivery.IsAbsent() {
		return nil
	}
	found, known := s.Delivery.Get()
	out := &Forecast{Partitions: []PartitionForecast{}}
	for _, p := range c.Facts.searchPositions(c.Question.Positions, c.Question.isolation()) {
		d, looked := found[p.TopicPartition]
		one := PartitionForecast{TopicPartition: p.TopicPartition, Records: d.Beyond, Bytes: d.BeyondBytes, AtMost: d.Beyond, AtLeast: true}
		switch {
		case !known:
			one.Why = "nothing is known: " + s.Delivery.Err().Error()
		case !looked:
			one.Why = "the search for copies on the target returned no result for this partition"
		case d.Outcome != Delivered && d.Outcome != NothingBefore:
			one.Why = cmp.Or(d.Reason, string(d.Outcome))
		case d.BeyondAtLeast:
			one.Why = fmt.Sprintf("at least the first %s from the cutover offset onward %s on the target",
				english.Count(d.Ahead, "record"), english.Agree(d.Ahead, "is", "are"))
		case d.Beyond > 0:
			one.AtLeast = false
			one.Why = fmt.Sprintf("of the first %s from the cutover offset onward", english.Count(d.Ahead, "record"))
		default:
			continue
		}
		if one.AtLeast {
			one.AtMost = max(one.Records, c.Facts.ahead(p, c.Question.isolation()))
			one.AtLeast = one.AtMost > one.Records
		}
		if one.AtMost == 0 { // no records from C onward, so no duplicates
			continue
		}
		out.Records += one.Records
		out.Bytes += one.Bytes
		out.AtMost += one.AtMost
		out.AtLeast = out.AtLeast || one.AtLeast
		out.Partitions = append(out.Partitions, one)
	}
	return out
}

// ahead counts the offsets from C, or from the log start offset if that is later, to the end
// of the readable source log.
func (f Facts) ahead(p offsetmap.Position, level offsetmap.Isolation) int64 {
	r := f.Ranges[p.TopicPartition]
	end := r.End
	if level == offsetmap.ReadCommitted {
		end = r.Stable
	}
	from := p.Next
	if from.Compare(r.Start) < 0 { // or none: C can only be the log start then
		from = r.Start
	}
	n, _ := end.Sub(from)
	return max(0, n)
}

// String summarizes the forecast in one sentence.
func (f *Forecast) String() string {
	if f == nil {
		return "not known: the target was not searched for records from the cutover offset onward"
	}
	records := fmt.Sprintf("%s (%s)", english.Count(f.Records, "record"), english.Count(f.Bytes, "byte"))
	partitions := english.Count(len(f.Partitions), "partition")
	switch {
	case f.AtMost == 0:
		return "none; no record from the cutover offset onward is on the target"
	case f.AtLeast && f.Records == 0:
		return fmt.Sprintf("not known: at most %s in %s %s already on the target and will be duplicated",
			english.Count(f.AtMost, "record"), partitions, english.Agree(f.AtMost, "is", "are"))
	case f.AtLeast:
		return fmt.Sprintf("at least %s and at most %d, in %s, are already on the target and will be duplicated", records, f.AtMost, partitions)
	default:
		return fmt.Sprintf("%s in %s %s already on the target and will be duplicated", records, partitions, english.Agree(f.Records, "is", "are"))
	}
}
