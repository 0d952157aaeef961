package statetopic

import (
	"cmp"
	"maps"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Progress is how far the topics of a connector are verified.
type Progress struct {
	Topics map[string]TopicProgress `json:"topics"`
	// Imported is the origin of the cutover whose journal has been taken into account.
	Imported string `json:"imported,omitempty"`
	// Restarts counts the restarts of failed tasks since a comparison last found every record.
	Restarts Restarts `json:"restarts,omitzero"`
	// Backlogs has the last two samples of the partitions that are behind, the older one first.
	Backlogs []Sample `json:"backlogs,omitempty"`
	Behind   Behind   `json:"behind,omitzero"`
}

// Behind describes the copies that the last round had no time to compare.
type Behind struct {
	// Offsets counts them. Sample is an earlier count, which is renewed every few minutes.
	Offsets   int64     `json:"offsets"`
	Sample    int64     `json:"sample"`
	SampledAt time.Time `json:"sampledAt"`
	// Growing says that Sample is no lower than the one before it, and Expiring that retention threatens them.
	Growing  bool `json:"growing,omitempty"`
	Expiring bool `json:"expiring,omitempty"`
	// Doublings says how often the time of the next round is doubled.
	Doublings int `json:"doublings,omitempty"`
}

// Clone returns a copy whose topics and partitions can be replaced. Its Topics is not nil.
func (p Progress) Clone() Progress {
	topics := make(map[string]TopicProgress, len(p.Topics))
	for name, t := range p.Topics {
		t.Partitions = maps.Clone(t.Partitions)
		topics[name] = t
	}
	p.Topics = topics
	return p
}

// Restarts describes the last of some restarts.
type Restarts struct {
	Count int       `json:"count"`
	At    time.Time `json:"at"`
}

// A Sample has the backlogs of some source partitions at one time, by the partition's name.
type Sample struct {
	At         time.Time          `json:"at"`
	Partitions map[string]Backlog `json:"partitions"`
}

// A Backlog is the source offsets from Next to End that are not copied yet, with the target's end offset.
type Backlog struct {
	Next   int64 `json:"next"`
	End    int64 `json:"end"`
	Target int64 `json:"target"`
}

// TopicProgress is how far one topic is verified.
type TopicProgress struct {
	Epoch    string            `json:"epoch"`
	ID       offsetmap.TopicID `json:"id,omitzero"`
	TargetID offsetmap.TopicID `json:"targetId,omitzero"`
	// The ledgers cover the records that were written from Since to ComparedAt. Since is zero for the copy's start.
	// These times only date a verdict, which follows from the ledgers.
	Since      time.Time `json:"since,omitzero"`
	ComparedAt time.Time `json:"provenAt,omitzero"`
	// Reread says that the ledgers of an adopted topic also have its earlier records, as far as the source still had them.
	Reread bool `json:"reread,omitempty"`
	// Omitted counts the source offsets before the first copy that such a reading has left out, unless the ledgers count them.
	Omitted int64 `json:"omitted,omitempty"`
	// Adopted is the number of partitions at the adoption. Later ones are copied from their first record.
	Adopted int `json:"adopted,omitempty"`
	// Journaled says that ComparedAt is that of a journal's proof, whose records are not counted here.
	Journaled bool `json:"journaled,omitempty"`
	// OtherWriter describes the signs of another producer that the last comparison found.
	OtherWriter string                      `json:"otherWriter,omitempty"`
	Partitions  map[int32]PartitionProgress `json:"partitions,omitempty"`
}

// PartitionProgress is how far one partition is verified. Only its ledger decides whether the copy is proven.
type PartitionProgress struct {
	Ledger ledger.Ledger `json:"ledger"`
	// Start is the partition's entry in [Topic.Start]. If anything but a repair changes that entry, the progress is void.
	Start  Position `json:"start"`
	Cursor `json:"cursor"`
	// Finding describes the ledger's faults.
	Finding Fault  `json:"finding,omitzero"`
	Hidden  Hidden `json:"hidden,omitzero"`
	// ComparedAt is like that of the topic. It is set if a shard has compared the partition without the others.
	ComparedAt time.Time `json:"comparedAt,omitzero"`
}

// A Cursor lets a comparison continue at the ledger's position, and counts the target's records.
type Cursor struct {
	Position
	// From is where the counts begin.
	From Position `json:"from"`
	// Window is the source offset from which records are read again, to recognize their duplicates.
	Window int64 `json:"window"`
	// Base limits how far back a comparison searches. NextBase replaces it some time after NextBaseAt.
	Base       Position  `json:"base"`
	NextBase   Position  `json:"nextBase"`
	NextBaseAt time.Time `json:"nextBaseAt,omitzero"`

	// These count the target records before Position.
	Copied   int64 `json:"copied,omitempty"`
	Repeated int64 `json:"repeated,omitempty"`
	Foreign  int64 `json:"foreign,omitempty"`
	// These count the records that the last comparison found after Position.
	LaterRepeated int64 `json:"laterRepeated,omitempty"`
	LaterForeign  int64 `json:"laterForeign,omitempty"`
	// Excused and LaterExcused count those of the repeated records that may be first copies, such as of expired records.
	Excused      int64 `json:"excused,omitempty"`
	LaterExcused int64 `json:"laterExcused,omitempty"`
	// Explained counts those of the foreign records that do not show another producer.
	Explained int64 `json:"explained,omitempty"`
	// EarlierDuplicates counts the duplicates before From.
	EarlierDuplicates int64 `json:"earlierDuplicates,omitempty"`
	// IsRecounting says that the next records were counted before, or precede the copy. None of them is a new duplicate.
	IsRecounting bool `json:"recounting,omitempty"`
	// Orphans counts the target records that a new leader of the source lacks. ExpectsOrphans says that there may be more.
	Orphans        int64 `json:"orphans,omitempty"`
	ExpectsOrphans bool  `json:"expectsOrphans,omitempty"`
	// FirstCopy is the source offset of the first record that was found on the target.
	FirstCopy *int64 `json:"firstCopy,omitempty"`
	// Doubled counts the consecutive comparisons that found both new copies and new duplicates.
	Doubled int `json:"doubled,omitempty"`

	// SourceGaps and TargetGaps say that a log has offsets without a record, such as transaction markers.
	SourceGaps bool `json:"sourceGaps,omitempty"`
	TargetGaps bool `json:"targetGaps,omitempty"`
	// Timestamp and Untimed are those of the comparison's mark.
	Timestamp int64 `json:"timestamp,omitempty"`
	Untimed   bool  `json:"untimed,omitempty"`
	// Settled is set if the last comparison has left nothing open.
	Settled *Settled `json:"settled,omitempty"`
}

// Duplicates counts those of the partition, without those that a repair has made.
func (c Cursor) Duplicates() int64 {
	return c.EarlierDuplicates + max(0, c.Repeated+c.LaterRepeated-c.Excused-c.LaterExcused)
}

// Opened returns the progress of a partition that has not been compared yet.
func Opened(l ledger.Ledger) PartitionProgress {
	return PartitionProgress{Ledger: l, Cursor: cursorAt(l.Position())}
}

func cursorAt(at ledger.Position) Cursor {
	p := Position{at.Source, at.Target}
	return Cursor{Position: p, From: p, Window: p.Source, Base: p, NextBase: p}
}

func (c Cursor) isAt(p ledger.Position) bool { return c.Position == Position{p.Source, p.Target} }

// With returns the progress with a later state of its ledger. If that has another position, the counts begin again there.
func (p PartitionProgress) With(l ledger.Ledger) PartitionProgress {
	isRepaired := l.Repairs() > p.Ledger.Repairs()
	if earlier := p.Cursor; !earlier.isAt(l.Position()) {
		p.Cursor = cursorAt(l.Position())
		p.EarlierDuplicates = earlier.Duplicates()
		p.Orphans = earlier.Orphans
		p.FirstCopy = earlier.FirstCopy
		p.SourceGaps = earlier.SourceGaps
		p.IsRecounting = !isRepaired
	}
	if isRepaired && !l.IsDamaged() {
		p.Finding = Fault{}
	}
	p.Ledger = l
	return p
}

// Merge joins the progress of two processes.
func (p PartitionProgress) Merge(other PartitionProgress) PartitionProgress {
	merged := ledger.Merge(p.Ledger, other.Ledger)
	// A cursor from before a repair counts that repair's duplicates.
	order := cmp.Or(cmp.Compare(other.Ledger.Repairs(), p.Ledger.Repairs()), cmp.Compare(other.Copied, p.Copied))
	hasBetterCounts := !p.isAt(merged.Position()) || order > 0
	hasBetterCursor := other.isAt(merged.Position()) && hasBetterCounts
	if hasBetterCursor || !p.Ledger.IsOpen() {
		p, other = other, p
	}
	p.FirstCopy = cmp.Or(p.FirstCopy, other.FirstCopy)
	if other.FirstCopy != nil && *other.FirstCopy < *p.FirstCopy {
		p.FirstCopy = other.FirstCopy
	}
	if !p.Ledger.IsDamaged() && merged.IsDamaged() {
		p.Finding = other.Finding
	}
	return p.With(merged)
}

// Fault describes what the target lacks. It returns nil unless the ledger is damaged.
func (p PartitionProgress) Fault() *Fault {
	if !p.Ledger.IsDamaged() {
		return nil
	}
	f := p.Finding
	f.First = p.Ledger.Settled()
	if missing := p.Ledger.Ranges(ledger.Missing); len(missing) > 0 {
		f.First = missing[0].From
	} else if table := p.Ledger.Table(); table.Outdated > 0 {
		f.First = table.First
	} else if p.Ledger.Early() > 0 {
		f.First = p.Ledger.Owed()
	}
	f.Detail = cmp.Or(f.Detail, "the target lacks records")
	return &f
}

// IsTruncated reports whether the partition is damaged because a log has lost records.
func (p PartitionProgress) IsTruncated() bool { return p.Ledger.IsDamaged() && p.Finding.Truncated }

// Settled has what is needed to repeat the result of a comparison, while neither log grows.
type Settled struct {
	// Target is the offset up to which the target was read.
	Target int64 `json:"target"`
	// LatestValues says that only the latest value of each key was compared, and Untimed that the timestamps were not.
	LatestValues bool `json:"latestValues,omitempty"`
	Untimed      bool `json:"untimed,omitempty"`
}

// Hidden says that an open transaction has kept the source offsets below End from being read since a time.
type Hidden struct {
	End   int64     `json:"end"`
	Since time.Time `json:"since"`
	// VisibleAt is a time before which no hidden record was written.
	VisibleAt time.Time `json:"visibleAt,omitzero"`
}

// A Fault describes what is wrong with the copy of a partition.
type Fault struct {
	// At is when a comparison last found it.
	At     time.Time `json:"at,omitzero"`
	Detail string    `json:"detail"`
	// First is the source offset of the first record that the target lacks.
	First      int64 `json:"first,omitempty"`
	Missing    int64 `json:"missing,omitempty"`
	Altered    int64 `json:"altered,omitempty"`
	OutOfOrder int64 `json:"outOfOrder,omitempty"`
	// Truncated says that a log has lost records.
	Truncated bool `json:"truncated,omitempty"`
	// RetryAt is when a round compares the partition again.
	RetryAt time.Time `json:"retryAt,omitzero"`
}
