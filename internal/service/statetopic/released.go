package statetopic

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
)

// This file reads the progress of the releases that had no ledgers.

// storedProgress is a [Progress] in any format.
type storedProgress struct {
	Progress
	Topics map[string]storedTopic `json:"topics"`
	// Doubt is set if the last comparison of an earlier release has ended without a result.
	Doubt string `json:"doubt"`
}

type storedTopic struct {
	TopicProgress
	Partitions map[int32]storedPartition `json:"partitions"`
}

// A storedPartition has one of the two formats.
type storedPartition struct {
	current  PartitionProgress
	released *releasedPartition
}

func (s *storedPartition) UnmarshalJSON(text []byte) error {
	if err := json.Unmarshal(text, &s.current); err != nil || s.current.Ledger.IsOpen() {
		return err
	}
	s.released = new(releasedPartition)
	return json.Unmarshal(text, s.released)
}

// A releasedPartition has a cursor whose From is the partition's entry in [Topic.Start].
type releasedPartition struct {
	Cursor
	Repairs int `json:"repairs"`
	// Verified is the source offset below which the target had every record, except for the Uncompared ones.
	Verified    int64          `json:"verified"`
	Uncompared  int64          `json:"uncompared"`
	SourceEpoch *int32         `json:"sourceEpoch"`
	TargetEpoch *int32         `json:"targetEpoch"`
	Fault       *releasedFault `json:"fault"`
}

type releasedFault struct {
	Fault
	BeforeStart int64 `json:"beforeStart"`
}

// upgrade returns the progress with a ledger for each partition.
func (s storedProgress) upgrade(r Record) Progress {
	p := s.Progress.Clone()
	for name, stored := range s.Topics {
		t := stored.TopicProgress
		t.Partitions = map[int32]PartitionProgress{}
		for partition, one := range stored.Partitions {
			if at := one.upgrade(r.Topics[name], partition); at.Ledger.IsOpen() {
				t.Partitions[partition] = at
			}
		}
		if r.Topics[name].Adopted && t.Adopted == 0 {
			t.Adopted = len(stored.Partitions)
		}
		if s.Doubt != "" {
			t.ComparedAt = time.Time{}
		}
		p.Topics[name] = t
	}
	return p
}

// upgrade returns the zero value if the progress is void.
func (s *storedPartition) upgrade(t Topic, partition int32) PartitionProgress {
	old := s.released
	if old == nil {
		return s.current
	}
	start, hasStart := t.Start[partition]
	repaired := t.Repaired[partition]
	isCurrent := old.From == start && old.Repairs == repaired.Count
	if !isCurrent && old.Repairs >= repaired.Count {
		return PartitionProgress{}
	}
	from := old.From
	if beganAtFrom := hasStart && isCurrent || old.Repairs > 0; !beganAtFrom {
		from.Source = min(old.Source, *cmp.Or(old.FirstCopy, &old.Source))
	}
	began := *cmp.Or(repaired.Began, &from)
	began.Source = min(began.Source, from.Source)
	epochs := LeaderEpochs{old.SourceEpoch, old.TargetEpoch}

	l := ledger.Open(from.Source, from.In(epochs))
	if old.Repairs > 0 {
		repaired.Count, repaired.Accepted = old.Repairs, nil
		l = ledger.Open(began.Source, began.In(epochs)).Repaired(repaired.Event(from.In(epochs)))
	}
	l = l.Compared(ledger.Comparison{Start: from.In(epochs), To: max(old.Source, old.Verified), Unprovable: old.Uncompared, Reached: new(old.In(epochs))})
	l = l.Demanded(old.Verified).TableCompared(ledger.Table{})

	p := PartitionProgress{Ledger: l, Start: old.From, Cursor: old.Cursor, Hidden: s.current.Hidden}
	if old.Repairs > 0 {
		p.EarlierDuplicates = repaired.Duplicates
	}
	if f := old.Fault; f != nil {
		p.Finding = f.Fault
		gap := ledger.Between(f.First, f.First+max(1, f.Missing+f.Altered+f.OutOfOrder))
		if f.Truncated {
			l = l.TargetTruncated(f.First, began.Target, f.BeforeStart)
		}
		before := Position{min(f.First, old.Source), began.Target}
		l = l.Compared(ledger.Comparison{Start: before.In(epochs), To: f.First, Missing: []ledger.Range{gap}})
	}
	return p.With(l)
}
