package sample

import (
	"cmp"
	"math/bits"
	"slices"
)

// FormatScope follows the topic in the scope of the finding that a table's format changes the values.
// The copies of that topic cannot be matched with their originals.
const FormatScope = ":format"

// An Index looks up records by their value and some of their parts. If Timestamp is among those, it
// is for one goroutine.
type Index struct {
	by      Parts
	records []*Record
	classes map[Content][]*Record
	// anyTime is the same index without Timestamp. It is built when it is first needed.
	anyTime *Index
}

// NewIndex returns an index of the records.
func NewIndex(records []*Record, by Parts) *Index {
	classes := make(map[Content][]*Record, len(records))
	for _, r := range records {
		class := r.Class(by)
		classes[class] = append(classes[class], r)
	}
	return &Index{by: by, records: records, classes: classes}
}

// Like returns the records that cannot be told apart from r. The copy of a record without a
// timestamp gets a new one, so such a record is like those with any timestamp.
func (x *Index) Like(r *Record) []*Record {
	if r.Time >= 0 || !x.by.Has(Timestamp) {
		return x.classes[r.Class(x.by)]
	}
	if x.anyTime == nil {
		x.anyTime = NewIndex(x.records, x.by&^Timestamp)
	}
	return x.anyTime.Like(r)
}

// Has reports whether any record is like r.
func (x *Index) Has(r *Record) bool { return len(x.Like(r)) > 0 }

// hasClass is like Has, but a missing timestamp equals only a missing one.
func (x *Index) hasClass(r *Record) bool { return x.classes[r.Class(x.by)] != nil }

// Kept returns which of Timestamp, Key and Headers the copier keeps, in addition to the parts that it is
// known to keep.
//
// The parts are decided in that order, each among the records that match in the parts that are kept so
// far. A part is kept if it matches for most originals. A majority is needed because a copy may have its
// original's timestamp by chance, and a record that only resembles a lost one does not.
func Kept(originals, targets []*Record, known Parts) Parts {
	const all = Timestamp | Key | Headers
	identical := NewIndex(targets, all)
	if !slices.ContainsFunc(originals, func(r *Record) bool { return !identical.hasClass(r) }) {
		return all
	}
	kept, alike := known, NewIndex(targets, known)
	for _, part := range []Parts{Timestamp, Key, Headers} {
		agreeing := NewIndex(targets, kept|part)
		var votes, withoutPart Tally
		for _, r := range originals {
			switch {
			case !alike.hasClass(r):
			case r.Has(part):
				votes.Add(r, agreeing.hasClass(r))
			default:
				withoutPart.Add(r, agreeing.hasClass(r))
			}
		}
		if votes.Of == 0 { // records without the part count only if no record has it
			votes = withoutPart
		}
		if votes.Of == 0 || votes.Exceeds(50) {
			kept |= part
			alike = agreeing
		}
	}
	return kept
}

// A Match is an original, and the target records that may be its copy.
type Match struct {
	Original   *Record
	Candidates []*Record
	// Unique means that no other original has these candidates.
	Unique bool
}

// mostCandidates limits the time that a sample of equal records takes.
const mostCandidates = 2000

// Matches returns the match of each original, by its value and the given parts.
func Matches(originals, targets []*Record, by Parts) []Match {
	sources, copies := NewIndex(originals, by), NewIndex(targets, by)
	matches := make([]Match, len(originals))
	for i, r := range originals {
		like := copies.Like(r)
		matches[i] = Match{r, like[:min(len(like), mostCandidates)], len(sources.Like(r)) == 1}
	}
	return matches
}

// Pair pairs the original with the first candidate that differs in the fewest parts. There must be a candidate.
// A new timestamp counts least, because another record's copy may have the original's timestamp by chance.
func (m Match) Pair() Pair {
	distance := func(r *Record) int {
		changed := Pair{m.Original, r}.Changed()
		return bits.OnesCount(uint(changed)) + bits.OnesCount(uint(changed&^Timestamp))
	}
	return Pair{m.Original, slices.MinFunc(m.Candidates, func(a, b *Record) int { return distance(a) - distance(b) })}
}

// A Pair is an original and its copy.
type Pair struct{ Original, Copy *Record }

// Changed returns the parts in which the copy differs.
func (p Pair) Changed() (parts Parts) {
	note := func(part Parts, differs bool) {
		if differs {
			parts |= part
		}
	}
	note(Timestamp, p.Original.Time != p.Copy.Time)
	note(Key, p.Original.Key != p.Copy.Key)
	note(Headers, p.Original.Headers != p.Copy.Headers)
	note(Partition, p.Original.Partition != p.Copy.Partition)
	note(Encoding, p.Original.Bytes != p.Copy.Bytes)
	return parts
}

// Drops reports whether the original has a part that the copy lacks.
func (p Pair) Drops(part Parts) bool { return p.Original.Has(part) && !p.Copy.Has(part) }

// Differences counts, for each part, the pairs that differ in it.
type Differences struct {
	// Keys and Headers count among the pairs in which either record has the part.
	Keys, Headers Tally
	// DroppedKeys and DroppedHeaders count the copies without the part, among the originals with it.
	DroppedKeys, DroppedHeaders       Tally
	Timestamps, Partitions, Encodings Tally
	// These count among the copies that have a key. KeyedPartitions counts those in another partition, NewKeys
	// those whose key is not the original's, and MovedKeys those with the original's key in another partition.
	KeyedPartitions, NewKeys, MovedKeys Tally
}

// Compare counts how the copies differ from their originals.
func Compare(pairs []Pair) (d Differences) {
	for _, p := range pairs {
		r, changed := p.Original, p.Changed()
		d.Timestamps.Add(r, changed.Has(Timestamp))
		d.Partitions.Add(r, changed.Has(Partition))
		d.Encodings.Add(r, changed.Has(Encoding))
		if r.Has(Key) || p.Copy.Has(Key) {
			d.Keys.Add(r, changed.Has(Key))
		}
		if r.Has(Key) {
			d.DroppedKeys.Add(r, p.Drops(Key))
		}
		if p.Copy.Has(Key) {
			d.KeyedPartitions.Add(r, changed.Has(Partition))
			d.NewKeys.Add(r, changed.Has(Key))
			d.MovedKeys.Add(r, changed.Has(Partition) && !changed.Has(Key))
		}
		if r.Has(Headers) || p.Copy.Has(Headers) {
			d.Headers.Add(r, changed.Has(Headers))
		}
		if r.Has(Headers) {
			d.DroppedHeaders.Add(r, p.Drops(Headers))
		}
	}
	return d
}

// A Tally counts the records that show something, among those that could show it.
type Tally struct {
	Count, Of int
	// Example is the first record that shows it.
	Example *Record
}

// Add counts a record.
func (t *Tally) Add(r *Record, shows bool) {
	t.Of++
	if shows {
		t.Count++
		t.Example = cmp.Or(t.Example, r)
	}
}

// Exceeds reports whether more than a percentage of the records show it.
func (t *Tally) Exceeds(percent int) bool { return t.Count*100 > t.Of*percent }

// Reaches reports whether some records show it, and at least a percentage of them.
func (t *Tally) Reaches(percent int) bool { return t.Count > 0 && t.Count*100 >= t.Of*percent }
