package simcopy

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// state says whether an entry belongs to a transaction, and how that ended.
type state uint8

const (
	plain state = iota
	committed
	aborted
	open
)

// foreign is the origin of a target record that copies no source record.
const foreign = -1

// entry is what was written at one offset: a record, or the marker that ends a transaction.
type entry struct {
	Record
	state   state
	marker  bool
	begin   int64 // the first offset of the transaction
	origin  int64 // the source offset of a record, on both sides
	cleaned bool  // removed by the log cleaner
}

// Log is one partition, with everything that was ever written to it.
type Log struct {
	entries []entry // by offset
	start   int64
}

func (l *Log) end() int64 { return int64(len(l.entries)) }

// stable returns the last stable offset.
func (l *Log) stable() int64 {
	if i := slices.IndexFunc(l.entries, func(e entry) bool { return e.state == open }); i >= 0 {
		return int64(i)
	}
	return l.end()
}

func (l *Log) hasTransactions() bool {
	return slices.ContainsFunc(l.entries, func(e entry) bool { return e.state != plain })
}

// firstAt returns the first offset with the timestamp or a later one, or else the end offset.
func (l *Log) firstAt(timestamp int64) int64 {
	for _, e := range l.entries[l.start:] {
		if !e.cleaned && e.Time >= timestamp {
			return e.Offset
		}
	}
	return l.end()
}

// written returns the records that a consumer received if it was never behind.
func (l *Log) written(uncommitted bool) []entry {
	all := l.entries
	if !uncommitted {
		all = all[:l.stable()]
	}
	return filter(all, func(e entry) bool { return !e.marker && (uncommitted || e.state != aborted) })
}

// visible returns the records that a consumer receives now.
func (l *Log) visible(uncommitted bool) []entry {
	return filter(l.written(uncommitted), func(e entry) bool { return !e.cleaned && e.Offset >= l.start })
}

func filter(all []entry, keep func(entry) bool) []entry {
	return slices.DeleteFunc(slices.Clone(all), func(e entry) bool { return !keep(e) })
}

func (l *Log) add(s state, records ...entry) {
	begin := l.end()
	for _, e := range records {
		e.Offset, e.state, e.begin, e.cleaned = l.end(), s, begin, false
		l.entries = append(l.entries, e)
	}
	if s == committed || s == aborted {
		marker := Record{Offset: l.end(), Time: records[len(records)-1].Time}
		l.entries = append(l.entries, entry{Record: marker, state: s, marker: true, begin: begin, origin: foreign})
	}
}

// producer says how records are written.
type producer struct {
	transactional bool
	aborts        bool
	givesUp       bool // an aborted transaction is not always repeated
	hangs         bool // one transaction stays open
}

func (p producer) write(r *rand.Rand, records []entry) *Log {
	l, hangAt := &Log{}, -1
	if p.hangs {
		hangAt = 1 + r.IntN(len(records)+1)
	}
	for len(records) > 0 {
		n := min(len(records), 1+r.IntN(5))
		switch {
		case len(records) <= hangAt:
			l.add(open, records[:n]...)
			p, hangAt = producer{}, -1
		case !p.transactional:
			l.add(plain, records[:n]...)
		case p.aborts && oneIn(r, 4):
			l.add(aborted, records[:n]...)
			if !p.givesUp || oneIn(r, 2) {
				continue
			}
		default:
			l.add(committed, records[:n]...)
		}
		records = records[n:]
	}
	return l
}

// clean compacts a prefix of the log. Like Kafka, it keeps the log start offset and the last record.
func (l *Log) clean(r *rand.Rand) {
	prefix, purge := l.entries[:r.Int64N(max(l.stable(), 1))], oneIn(r, 3)
	last := map[string]int64{}
	for _, e := range prefix {
		if !e.marker && e.state != aborted {
			last[e.Key] = e.Offset
		}
	}
	for i, e := range prefix {
		prefix[i].cleaned = !e.marker && (e.state == aborted || e.Offset < last[e.Key] || purge && e.Value == "")
	}
}

// trim expires a prefix of the log.
func (l *Log) trim(r *rand.Rand) { l.start = r.Int64N(l.stable() + 1) }

// format writes each record as key=value@time, and a bar at the log start offset. A copy ends
// with <origin. Entries that are cleaned are in parentheses, aborted ones have an exclamation
// mark, and open ones a question mark. Of a long log, only the ends of each run are written.
func (l *Log) format(copies bool) string {
	var words []string
	for i, e := range l.entries {
		if e.Offset == l.start && i > 0 {
			words = append(words, "|")
		}
		if len(l.entries) > 200 && !l.nearBreak(i) {
			if words[len(words)-1] != "..." {
				words = append(words, "...")
			}
			continue
		}
		word := fmt.Sprintf("%s=%s@%d", e.Key, e.Value, e.Time)
		switch {
		case e.marker:
			word = "marker"
		case !copies:
			word = fmt.Sprint(e.Offset, ":", word)
		case e.origin != foreign:
			word = fmt.Sprint(word, "<", e.origin)
		}
		word += map[state]string{aborted: "!", open: "?"}[e.state]
		if e.cleaned {
			word = "(" + word + ")"
		}
		words = append(words, word)
	}
	if len(words) > 250 {
		words = append(words[:250], "and more")
	}
	return fmt.Sprintf("[%d,%d) %s", l.start, l.end(), strings.Join(words, " "))
}

// nearBreak reports whether an entry is close to an end of the log, to its start offset, or to a jump of the copier.
func (l *Log) nearBreak(i int) bool {
	for j := i - 2; j <= i+3; j++ {
		if j <= 0 || j >= len(l.entries) || int64(j) == l.start {
			return true
		}
		if a, b := l.entries[j-1], l.entries[j]; !a.marker && !b.marker && b.origin != a.origin+1 {
			return true
		}
	}
	return false
}

func oneIn(r *rand.Rand, n int) bool { return r.IntN(n) == 0 }
