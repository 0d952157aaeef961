package simcopy

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// Retention says what deletes the first records of a topic. The zero value leaves the broker's settings.
type Retention string

// The kinds of retention.
const (
	ByTime  Retention = "time" // a day, so it deletes the records before [Epoch]
	BySize  Retention = "size"
	ByPurge Retention = "purge" // the topic's application deletes them
)

var retentionSettings = map[Retention]map[string]string{
	ByTime:  {"retention.ms": "86400000"},
	BySize:  {"retention.ms": "-1", "retention.bytes": "60"}, // less than a batch, which a log always keeps
	ByPurge: {"retention.ms": "-1"},
}

// Two times that are well before and well within a day's retention.
const oldTime, newTime = -50_000_000, 80_000_000

// Stages is how often a [Life] is compared.
const Stages = 3

// A Life is the history of a topic with one partition and of its copy, while both delete their first records. It is
// compared after each stage. Its records all differ, so the oracle knows of each whether it has a copy.
type Life struct {
	Compacted, LogAppendTime bool
	Retention                Retention // of both sides
	// Source and Target hold the logs after each stage. The target has several partitions if it is repartitioned.
	Source [Stages]*Log
	Target [Stages][]*Log

	eventTimes    eventTimes
	transactional bool
	faulty        [Stages]bool // the copier or the target has had a fault up to this stage
	// reported has the source offsets of the records without a copy in a run that has reported some.
	reported []int64
	// compared has those of the records whose copies a run can have seen.
	compared map[int64]bool
}

// eventTimes says how the timestamps of the source relate to the time of writing.
type eventTimes string

const (
	ofWriting eventTimes = "the time of writing"
	reloaded  eventTimes = "all old"
	scrambled eventTimes = "old and new"
)

// DrawLife generates a life whose target has so many partitions. About half of the lives have no fault.
func DrawLife(r *rand.Rand, partitions int) *Life {
	l := &Life{
		Compacted: partitions == 1 && oneIn(r, 3), LogAppendTime: oneIn(r, 4), transactional: oneIn(r, 4), compared: map[int64]bool{},
		Retention:  []Retention{ByTime, BySize, ByPurge}[r.IntN(3)],
		eventTimes: []eventTimes{ofWriting, ofWriting, reloaded, scrambled}[r.IntN(4)],
	}
	source, target := &Log{}, make([]*Log, partitions)
	for i := range target {
		target[i] = &Log{}
	}
	mayFail, faulty := oneIn(r, 2), false
	var next int64 // the source offset that the copier reads next
	for stage := range Stages {
		fails := func() bool {
			fault := mayFail && oneIn(r, 6)
			faulty = faulty || fault
			return fault
		}
		if last := target[0]; last.end() > last.start && fails() { // an unclean leader election
			last.entries = last.entries[:last.start+r.Int64N(last.end()-last.start)]
		}
		for _, now := range []int64{oldTime, newTime} {
			if now == oldTime && stage > 0 {
				continue
			}
			l.write(r, source, now)
			if fails() { // the copier skips records
				next += r.Int64N(source.end() - next + 1)
			}
			stop := source.end()
			if fails() { // or stalls
				stop = next + r.Int64N(stop-next+1)
			}
			for _, e := range filter(source.visible(false), func(e entry) bool { return next <= e.Offset && e.Offset < stop }) {
				if l.LogAppendTime {
					e.Time = now + e.Offset + 5
				}
				target[r.IntN(partitions)].add(plain, e)
			}
			next = stop
		}
		l.trim(r, source, true)
		for _, log := range target {
			if l.Retention != ByPurge || source.start > 0 {
				l.trim(r, log, false)
			}
		}
		l.Source[stage], l.faulty[stage] = source.snapshot(), faulty
		for _, log := range target {
			l.Target[stage] = append(l.Target[stage], log.snapshot())
		}
	}
	return l
}

func (l *Log) snapshot() *Log { return &Log{slices.Clone(l.entries), l.start} }

// write adds a few records to the source at a time.
func (l *Life) write(r *rand.Rand, source *Log, now int64) {
	for range r.IntN(1 + r.IntN(40)) {
		batch := make([]entry, 1+r.IntN(4))
		for i := range batch {
			offset := source.end() + int64(i)
			at := now
			if l.eventTimes == reloaded || l.eventTimes == scrambled && oneIn(r, 2) {
				at = oldTime
			}
			name := strconv.FormatInt(offset, 10)
			batch[i] = entry{Key: "k" + name, Value: name, Time: at + offset, origin: offset}
		}
		switch {
		case !l.transactional:
			source.add(plain, batch...)
		case oneIn(r, 4):
			source.add(aborted, batch...)
		default:
			source.add(committed, batch...)
		}
	}
}

// trim deletes some of the first records that the retention allows. Only the source's application purges a whole log.
func (l *Life) trim(r *rand.Rand, log *Log, isSource bool) {
	most := max(log.start, log.end()-1)
	switch {
	case l.Retention == ByTime:
		most = log.firstAt(0)
	case l.Retention == ByPurge && isSource:
		most = log.end()
	}
	if oneIn(r, 4) {
		log.start = most
	} else if !oneIn(r, 3) {
		log.start += r.Int64N(most - log.start + 1)
	}
}

// The ways in which the result of a stage can be wrong.
var (
	errUncounted = errors.New("proven, but the target lacks a record that the result does not count")
	errExcused   = errors.New("proven, but the target cannot have deleted the copy of a record that it lacks")
	errForgotten = errors.New("proven, but a record that an earlier run has reported has never been copied")
	errRefused   = errors.New("not proven, but the mirror is healthy")
)

// Judge returns an error if the result after a stage is wrong. If the runs are resumed, call it for each stage in order.
func (l *Life) Judge(stage int, isResumed bool, r Result) error {
	onTarget, wasCopied := map[int64]bool{}, map[int64]bool{}
	var deleted int64
	for _, log := range l.Target[stage] {
		deleted += log.start
		for _, e := range log.entries {
			onTarget[e.origin] = e.Offset >= log.start
			wasCopied[e.origin] = true
		}
	}
	source := l.Source[stage].visible(false)
	for _, e := range source {
		l.compared[e.Offset] = l.compared[e.Offset] || onTarget[e.Offset]
	}
	if r.Outcome != "proven" && r.Outcome != "empty" {
		for _, e := range source {
			if isResumed && r.Missing+r.Pending > 0 && e.Offset >= r.From && !wasCopied[e.Offset] {
				l.reported = append(l.reported, e.Offset)
			}
		}
		if !l.faulty[stage] && !l.leavesDoubt(stage) {
			return errRefused
		}
		return nil
	}

	lacking := filter(source, func(e entry) bool {
		isTrusted := isResumed && l.compared[e.Offset] && wasCopied[e.Offset]
		return !onTarget[e.Offset] && !isTrusted
	})
	followsCopy := func(e entry) bool {
		return !slices.ContainsFunc(l.Target[stage], func(log *Log) bool {
			left := log.visible(false)
			return log.start > 0 && (len(left) == 0 || left[0].origin > e.Offset)
		})
	}
	switch {
	case int64(len(lacking)) > r.NotFound, slices.ContainsFunc(lacking, func(e entry) bool { return e.Offset >= r.From }):
		return errUncounted
	case int64(len(lacking)) > deleted, slices.ContainsFunc(lacking, followsCopy):
		return errExcused
	case slices.ContainsFunc(l.reported, func(offset int64) bool { return !wasCopied[offset] }):
		return errForgotten
	}
	return nil
}

// leavesDoubt reports whether the logs of a healthy mirror, now or at an earlier stage, fit a loss as well. The time of
// a copy that is gone is unknown if the target sets its own timestamps, and an empty partition shows no start.
func (l *Life) leavesDoubt(stage int) bool {
	if l.Retention != ByTime {
		return false
	}
	for _, target := range l.Target[:stage+1] {
		isEmptied := slices.ContainsFunc(target, func(log *Log) bool { return log.start > 0 && log.start == log.end() })
		isRepartitioned := len(target) > 1
		switch {
		case l.LogAppendTime && (isEmptied || isRepartitioned || l.eventTimes != ofWriting):
			return true
		case isRepartitioned && (isEmptied || l.eventTimes == scrambled):
			return true
		}
	}
	return false
}

// Describe returns the logs up to a stage, for the message of a failed test.
func (l *Life) Describe(stage int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "retention by %s, compacted %t, LogAppendTime %t, timestamps %s", l.Retention, l.Compacted, l.LogAppendTime, l.eventTimes)
	for i := range stage + 1 {
		fmt.Fprintf(&b, "\nstage %d: source %s", i, l.Source[i].format(false))
		for _, log := range l.Target[i] {
			fmt.Fprintf(&b, "\n         target %s", log.format(true))
		}
	}
	return b.String()
}
