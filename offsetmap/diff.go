package offsetmap

import (
	"fmt"
	"maps"
	"slices"
)

// Standing says how a stored offset relates to the plan.
type Standing string

const (
	// AsPlanned means that Connect stores the offset that the plan writes.
	AsPlanned Standing = "as-planned"
	// AsBackup means that Connect still stores the offset that it had when the plan was made,
	// and the plan writes a different one.
	AsBackup Standing = "as-backup"
	// Moved means that Connect stores neither the planned nor the backup offset. Another client
	// changed it, or the connector ran.
	Moved Standing = "moved"
	// Rewound means that a partition of an earlier wave has no offset, or an offset below the
	// one that the wave wrote or had reached when this plan was made.
	Rewound Standing = "rewound"
	// Raised means that a partition of an earlier wave has an offset above the one that the
	// wave had reached. This is normal after the connector resumes. While the connector is
	// stopped, it means that another client moved the offset and records will be skipped.
	Raised Standing = "raised"
	// Unplanned means that Connect stores an offset for a partition that is in neither this
	// plan nor its earlier waves. For this plan's topics, earlier waves do not count: an old
	// offset for a partition that no longer exists would apply to a partition that is added
	// later.
	Unplanned Standing = "unplanned"
)

// DiffRow is one partition of a Diff.
type DiffRow struct {
	TopicPartition
	Standing Standing     `json:"standing"`
	Stored   SourceOffset `json:"stored"`  // null when absent
	Planned  SourceOffset `json:"planned"` // null when the plan clears it
	Backup   SourceOffset `json:"backup"`  // null when it was absent
}

// String says what is stored and what was expected.
func (d DiffRow) String() string {
	switch d.Standing {
	case Rewound:
		return fmt.Sprintf("%s: stored %s, but an earlier plan had reached %s: the offset was rewound, so records would be copied again", d.TopicPartition, d.Stored, d.Planned)
	case Raised:
		return fmt.Sprintf(
			"%s: stored %s, but an earlier plan had reached %s: either the connector has run since, or another client moved the offset and the records in between are never copied",
			d.TopicPartition, d.Stored, d.Planned)
	case Unplanned:
		return fmt.Sprintf("%s: stored %s, but no plan covers the partition", d.TopicPartition, d.Stored)
	default:
		s := fmt.Sprintf("%s: stored %s, planned %s, at the time of the plan %s", d.TopicPartition, d.Stored, d.Planned, d.Backup)
		if c := d.Stored.Compare(d.Planned); d.Standing != AsPlanned && !d.Stored.IsNone() {
			if c > 0 {
				s += ": writing the plan would rewind the offset and copy records again"
			} else {
				s += ": writing the plan would skip records"
			}
		}
		return s
	}
}

// A Diff is the result of comparing Connect's offsets with a plan.
type Diff struct {
	Rows []DiffRow // every partition of the plan, and every unplanned, rewound or raised one, sorted
}

// Diff compares the offsets that Connect stores for the plan's connector and alias with the
// plan. Topics that only an earlier plan of the connector covers are omitted, unless their
// offsets have changed since this plan was made.
func (p *Plan) Diff(stored map[TopicPartition]SourceOffset) Diff {
	rest := maps.Clone(stored)
	rows := make([]DiffRow, 0, len(p.Body.Rows))
	topics := map[string]bool{}
	for _, r := range p.Body.Rows {
		d := DiffRow{TopicPartition: r.TopicPartition, Stored: stored[r.TopicPartition], Planned: r.Write.Result(), Backup: r.Backup}
		switch d.Stored {
		case d.Planned:
			d.Standing = AsPlanned
		case d.Backup:
			d.Standing = AsBackup
		default:
			d.Standing = Moved
		}
		rows = append(rows, d)
		topics[r.Topic] = true
		delete(rest, r.TopicPartition)
	}
	for tp, m := range EarlierOffsets(p.Body.Earlier) {
		if topics[tp.Topic] {
			continue // this plan covers the topic, whole
		}
		switch c := stored[tp].Compare(m); {
		case c < 0:
			rows = append(rows, DiffRow{TopicPartition: tp, Standing: Rewound, Stored: stored[tp], Planned: m})
		case c > 0:
			rows = append(rows, DiffRow{TopicPartition: tp, Standing: Raised, Stored: stored[tp], Planned: m})
		}
		delete(rest, tp)
	}
	for tp, m := range rest {
		if !m.IsNone() {
			rows = append(rows, DiffRow{TopicPartition: tp, Standing: Unplanned, Stored: m})
		}
	}
	slices.SortFunc(rows, func(a, b DiffRow) int { return a.Compare(b.TopicPartition) })
	return Diff{Rows: rows}
}

// Equal reports whether Connect stores exactly the offsets that the plan writes.
func (d Diff) Equal() bool {
	return len(d.Only(AsBackup, Moved, Rewound, Raised, Unplanned)) == 0
}

// Only returns the rows whose Standing is one of s.
func (d Diff) Only(s ...Standing) []DiffRow {
	var out []DiffRow
	for _, r := range d.Rows {
		if slices.Contains(s, r.Standing) {
			out = append(out, r)
		}
	}
	return out
}
