package translate

import (
	"math"
	"slices"
)

const (
	// searchLimit is how many records one search reads at most.
	searchLimit = 250_000
	// neighbors is the minimum distance between identical records for one to be found without a
	// sync.
	neighbors = 1000
)

// position holds what is known from the source about one committed offset of a partition.
type position struct {
	Committed int64    `json:"committed"` // -1 for groups without a commit
	Groups    []string `json:"groups"`
	// Anchor and Following are the syncs that enclose the position.
	Anchor    *pair `json:"anchor,omitempty"`
	Following *pair `json:"following,omitempty"`
	// AnchorRecord is the source record that Anchor names, if it is still there.
	AnchorRecord *fingerprint `json:"anchorRecord,omitempty"`
	// Surplus is the sync log's surplus, starting at Anchor.
	Surplus int64 `json:"surplus"`
	// Next is the first record that the groups have not read, Previous the last that they have.
	Next     *probe `json:"next,omitempty"`
	Previous *probe `json:"previous,omitempty"`
	// NotAfter is set for a position before the first sync or after the last. It is a target offset
	// at or after which the unread records of that range were found. Unchecked says why some records
	// could not be accounted for.
	NotAfter  *int64  `json:"notAfter,omitempty"`
	Unchecked string  `json:"unchecked,omitempty"`
	Replay    *replay `json:"replay,omitempty"`
}

// probe is a source record with the data that narrows the search for its copy. Counts may be too
// low after compaction or at the search limit, which only widens the search.
type probe struct {
	fingerprint
	// Before counts the records from the anchor up to this one, Twins those of them with
	// the same content.
	Before int64 `json:"before"`
	Twins  int64 `json:"twins"`
	// After counts the records from this one up to the following sync, or the log's end.
	After int64 `json:"after"`
	// NoTwinBelow is a target offset below which there is no later record with the same content.
	NoTwinBelow int64 `json:"noTwinBelow"`
	// Distinct says that no nearby record has the same content and timestamp.
	Distinct bool `json:"distinct"`
}

// offset is the offset of the groups' next record, skipping markers and removed records.
func (p *position) offset() int64 {
	if p.Next != nil {
		return p.Next.Offset
	}
	return p.Committed
}

// survey fills in a position from the source. The syncs and the target's end must have been
// read before the log was measured.
func (p *position) survey(source log, syncs syncLog, targetEnd int64) error {
	if p.Committed < 0 || p.Committed > source.watermark {
		return nil
	}
	// The target may still have records that expired on the source, so the log start cannot be used
	// instead.
	expired := p.Committed < source.start
	at := p.Committed
	if !expired {
		if err := source.read(at, source.end, func(f fingerprint) bool { at = f.Offset; return false }); err != nil {
			return err
		}
	}
	from, ahead := at-neighbors, int64(neighbors)
	if i := syncs.anchor(at); i >= 0 {
		p.Anchor, p.Surplus = new(syncs[i]), syncs[i:].surplus()
		from, ahead = max(p.Anchor.Up, at-searchLimit), searchLimit
		if i+1 < len(syncs) {
			p.Following = new(syncs[i+1])
			ahead = min(ahead, p.Following.Down-p.Anchor.Down)
		}
	}
	if expired {
		return nil
	}
	var window []fingerprint
	read := 0 // by the groups
	if err := source.read(from, source.end, func(f fingerprint) bool {
		window = append(window, f)
		if f.Offset < at {
			read++
		}
		return int64(len(window)-read) <= ahead
	}); err != nil {
		return err
	}
	// If the window reaches the log's end, whatever follows is copied after the target's.
	var unseen int64
	if int64(len(window)-read) <= ahead {
		unseen = targetEnd
	}
	if p.Anchor != nil && len(window) > 0 && window[0].Offset == p.Anchor.Up {
		p.AnchorRecord = new(window[0])
	}
	if read > 0 {
		p.Previous = p.probe(window, read-1, unseen)
	}
	if read < len(window) {
		p.Next = p.probe(window, read, unseen)
	}
	return nil
}

// probe describes window[i]. No record after the window has a copy below unseen.
func (p *position) probe(window []fingerprint, i int, unseen int64) *probe {
	r := &probe{fingerprint: window[i], Before: int64(i), Distinct: true}
	twin := func(f fingerprint) bool { return f.Content == r.Content }
	until := int64(math.MaxInt64)
	if p.Following != nil {
		until = p.Following.Up
	}
	for j, f := range window {
		if j < i && twin(f) {
			r.Twins++
		}
		if j >= i && f.Offset < until {
			r.After++
		}
		if j != i && twin(f) && f.Timestamp == r.Timestamp {
			r.Distinct = false
		}
	}
	if p.Anchor != nil {
		r.NoTwinBelow = max(p.Anchor.Down+int64(len(window)), unseen)
		if j := slices.IndexFunc(window[i+1:], twin); j >= 0 {
			r.NoTwinBelow = p.Anchor.Down + int64(i+1+j)
		}
	}
	return r
}
