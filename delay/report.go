package delay

import (
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// State is the replication state of a partition. A topic has the worst state of its partitions.
type State string

// One sample yields CaughtUp, Held, Behind or Unknown. The other states require two samples.
const (
	Idle      State = "idle"       // no backlog, and nothing was written between the samples
	CaughtUp  State = "caught-up"  // no backlog
	KeepingUp State = "keeping-up" // the backlog of the first sample was copied by the second
	Held      State = "held"       // all uncopied records are in or after an open transaction
	Behind    State = "behind"     // there is a backlog
	Slow      State = "slow"       // the flow advances, but part of the first sample's backlog remains
	Unknown   State = "unknown"    // a note gives the reason
	Stalled   State = "stalled"    // the same record was next to be copied in both samples
)

// States lists all states, the worst last.
func States() []State {
	return []State{Idle, CaughtUp, KeepingUp, Held, Behind, Slow, Unknown, Stalled}
}

// NotChecked is a note for reports. It says which kinds of data loss a report cannot show.
const NotChecked = "past data loss was not checked, except at the start of a recreated source topic; " +
	"records that the source deleted before they were copied leave no trace once the flow has resumed"

// Report is the delay of one flow. Ages are in seconds, and nil when they are not known.
type Report struct {
	Flow      string    `json:"flow"`
	At        time.Time `json:"at"`
	Topics    []Topic   `json:"topics"`
	Heartbeat Age       `json:"heartbeat"` // of the newest heartbeat that the flow has copied
	// NotChecked is the text [NotChecked], for readers of the JSON form.
	NotChecked string `json:"notChecked,omitempty"`
}

// Age is an alternative measure of delay, shown for comparison. [Age.Note] says why the value
// is missing or misleading.
type Age struct {
	Seconds *float64 `json:"seconds"`
	Note    string   `json:"note,omitempty"`
}

// Topic sums up the partitions of a source topic.
type Topic struct {
	Topic   string   `json:"topic"`
	Target  string   `json:"target"`
	State   State    `json:"state"`
	Seconds *float64 `json:"seconds"` // the largest delay; nil if any partition's delay is unknown
	Backlog int64    `json:"backlog"`
	Note    string   `json:"note,omitempty"` // why it has no partitions
	// NewestTimestamp is the age of the newest timestamp on the target, a common measure
	// that is shown for comparison.
	NewestTimestamp Age         `json:"newestTimestamp"`
	Partitions      []Partition `json:"partitions"`
}

// Partition is the delay of one source partition.
type Partition struct {
	offsetmap.TopicPartition
	State   State    `json:"state"`
	Seconds *float64 `json:"seconds"`
	// Next is the offset of the first record that is not yet copied, or End if there is none.
	Next offsetmap.NextOffset `json:"next"`
	// End is the source's end offset under the flow's isolation level.
	End       offsetmap.NextOffset `json:"end"`
	TargetEnd offsetmap.NextOffset `json:"targetEnd"`
	// Backlog is End - Next. It counts offsets, so it is an upper bound on the number of records.
	Backlog int64 `json:"backlog"`
	// Held counts the offsets from End onward, which an open transaction hides from the flow.
	Held int64 `json:"held"`
	// Expired counts the offsets after the stored offset that the source has deleted.
	// It is zero if [CheckExpired] is waived.
	Expired int64 `json:"expired"`
	// Skipped counts the first offsets of a recreated source topic that the target lacks,
	// unless that is waived. The state is then Unknown.
	Skipped int64 `json:"skipped,omitempty"`
	// SkippedUnknown says that the check for Skipped could not run. Notes say why.
	SkippedUnknown bool `json:"skippedUnknown,omitempty"`
	// Accepted reports that the state depends on a waived finding, which Notes describes.
	Accepted bool `json:"accepted,omitempty"`
	// NextBytes is the size of key and value of the record at Next.
	NextBytes int `json:"nextBytes"`
	// Written and Copied are how far End and Next advanced between two samples.
	Written int64    `json:"written"`
	Copied  int64    `json:"copied"`
	Notes   []string `json:"notes,omitempty"`

	stamped bool // the target sets its own timestamps
}

// Zero reports whether the report has topics and all of them are known to have no backlog.
func (r Report) Zero() bool {
	return len(r.Topics) > 0 && !slices.ContainsFunc(r.Topics, func(t Topic) bool { return t.State == Unknown || t.Waits() })
}

// TopicNames lists the source topics in the report.
func (r Report) TopicNames() []string {
	names := make([]string, len(r.Topics))
	for i, t := range r.Topics {
		names[i] = t.Topic
	}
	return names
}

// Waits reports whether the topic is known to have uncopied records, including records that
// an open transaction holds back.
func (t *Topic) Waits() bool {
	return slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.Backlog+p.Held > 0 })
}

// Since returns r with its states refined by an earlier sample of the same flow. A partition
// that has a backlog and was not measured in the earlier sample becomes [Unknown].
func (r Report) Since(earlier Report) Report {
	before := map[offsetmap.TopicPartition]Partition{}
	for _, t := range earlier.Topics {
		for _, p := range t.Partitions {
			before[p.TopicPartition] = p
		}
	}
	r.Topics = slices.Clone(r.Topics)
	for i := range r.Topics {
		t := &r.Topics[i]
		t.Partitions = slices.Clone(t.Partitions)
		for j, p := range t.Partitions {
			switch was := before[p.TopicPartition]; {
			case p.State == Unknown:
			case !was.Next.IsNone():
				t.Partitions[j].since(was)
			case p.Backlog > 0:
				t.Partitions[j].markUnknown("the partition was not measured in the first sample, so its progress is unknown")
			}
		}
		t.sum()
	}
	return r
}

func (p *Partition) since(was Partition) {
	p.Written, _ = p.End.Sub(was.End)
	p.Copied, _ = p.Next.Sub(was.Next)
	arrived, _ := p.TargetEnd.Sub(was.TargetEnd)
	switch {
	case p.Written < 0:
		p.markUnknown(fmt.Sprintf("the end offset decreased from %s to %s: the topic was truncated or recreated", was.End, p.End))
	case p.State == Held && p.Written == 0:
	case p.Backlog == 0 && was.Backlog == 0 && p.Written == 0:
		p.State = Idle
	case p.Backlog == 0:
		p.State = KeepingUp
	case p.Copied > 0 && p.Expired > was.Expired && arrived == 0:
		p.State, p.Copied = Stalled, 0 // retention moved the position, not the flow
	case p.Copied > 0 && p.Next.Compare(was.End) >= 0:
		p.State = KeepingUp
	case p.Copied > 0:
		p.State = Slow
	case was.Backlog == 0: // the record may have just arrived
	case p.Copied == 0 && arrived == 0:
		p.State = Stalled
	default:
		p.markUnknown("the copy position did not advance although the target changed (duplicates, identical records or another writer): use a window longer than offset.flush.interval.ms")
	}
}

func (p *Partition) markUnknown(note string) {
	p.State, p.Seconds, p.Notes = Unknown, nil, append(slices.Clip(p.Notes), note)
}

func (t *Topic) sum() {
	if len(t.Partitions) == 0 {
		t.State = Unknown
		return
	}
	order := States()
	t.State, t.Seconds, t.Backlog = Idle, new(0.0), 0
	for _, p := range t.Partitions {
		t.Backlog += p.Backlog
		if slices.Index(order, p.State) > slices.Index(order, t.State) {
			t.State = p.State
		}
		larger := p.Seconds != nil && t.Seconds != nil && *p.Seconds > *t.Seconds
		if p.Seconds == nil || larger {
			t.Seconds = p.Seconds
		}
	}
}
