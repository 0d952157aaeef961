package translate

import (
	"fmt"
	"slices"
	"strconv"
)

// entry is a record whose origin only the oracle knows.
type entry struct {
	fingerprint
	origin int64 // its source offset; -1 for another writer's
}

func (e entry) String() string {
	return fmt.Sprintf("%d<%d:%s@%d", e.Offset, e.origin, e.Content, e.Timestamp)
}

type memory struct {
	entries            []entry
	replaced           []entry // by compaction in a scenario
	expired            []entry
	start, end         int64
	compacted, stamped bool
}

func (m *memory) add(e entry) {
	if e.Offset = m.end; m.stamped {
		e.Timestamp, e.stamped = copyTime+m.end, true
	}
	m.entries = append(m.entries, e)
	m.end++
}

func (m *memory) remove(gone func(entry) bool) { m.entries = slices.DeleteFunc(m.entries, gone) }

func (m *memory) expire(before int64) {
	m.start = before
	for len(m.entries) > 0 && m.entries[0].Offset < before {
		m.expired, m.entries = append(m.expired, m.entries[0]), m.entries[1:]
	}
}

func (m *memory) log() log {
	return log{
		start: m.start, end: m.end, watermark: m.end, compacted: m.compacted, stamped: m.stamped,
		read: func(from, to int64, each func(fingerprint) bool) error {
			for _, e := range m.entries {
				if e.Offset >= to || e.Offset >= from && !each(e.fingerprint) {
					break
				}
			}
			return nil
		},
		since: func(timestamp int64) (int64, error) {
			if i := slices.IndexFunc(m.entries, func(e entry) bool { return e.Timestamp >= timestamp }); i >= 0 {
				return m.entries[i].Offset, nil
			}
			return -1, nil
		},
	}
}

const copyTime = 1_000_000

// model is a partition on both sides, and the syncs between them.
type model struct {
	source, target memory
	syncs          syncLog
	last           partition // as recorded
	lastStart      int64     // of the target, then
	serial         int64
	untimed        string // the content of a record without a timestamp
}

func (m *model) write(content, timestamp int64) {
	if timestamp < 0 {
		m.untimed = strconv.FormatInt(content, 10)
	}
	m.source.add(entry{fingerprint{Content: strconv.FormatInt(content, 10), Timestamp: timestamp}, m.source.end})
}

func (m *model) distinct(n int) {
	for range n {
		m.write(m.source.end, m.source.end)
	}
}

func (m *model) foreign(n int) {
	for range n {
		m.target.add(entry{fingerprint{Content: "foreign", Timestamp: copyTime}, -1})
	}
}

// mirror copies the records of from..to-1, with a sync for the named ones.
func (m *model) mirror(from, to int64, synced ...int64) {
	for _, e := range m.source.entries {
		if e.Offset < from || e.Offset >= to {
			continue
		}
		if slices.Contains(synced, e.Offset) {
			m.syncs = m.syncs.add(pair{e.Offset, m.target.end})
		}
		if e.Timestamp < 0 {
			e.Timestamp = copyTime
		}
		m.target.add(e)
	}
}

func (m *model) record(committed int64) *partition {
	return recordTopic([]*model{m}, groupsAt{committed: {"g"}})[0]
}

// recordTopic is Record for the partitions of one topic. Logs in memory have no errors.
func recordTopic(topic []*model, groups ...groupsAt) (parts []*partition) {
	topic[0].serial++
	shared := &round{serial: topic[0].serial, partitions: 100} // as if there were other topics
	var left []*unsynced
	var targets []log
	for _, m := range topic {
		targets, m.lastStart = append(targets, m.target.log()), m.target.start
	}
	for i, at := range groups {
		m := topic[i]
		part := &partition{Syncs: slices.Clone(m.syncs), Ends: m.last.Ends, Uncopied: m.last.Uncopied}
		part.Topic, part.Partition = "t", int32(i)
		u, _ := part.survey(m.source.log(), targets[i], at, shared)
		parts, left, m.last = append(parts, part), append(left, u...), *part
	}
	topicCopy{parts, targets}.findMisplaced(left)
	return parts
}

// planTopic is MakePlan, with a row for each group also where a finding blocks.
func planTopic(topic []*model, parts []*partition, o PlanOptions) (b Body) {
	for i, part := range parts {
		for _, p := range part.Positions {
			b.addRows(part, &p, part.TopicPartition, topic[i].target.log(), o)
		}
	}
	return b
}

func (m *model) answer(part *partition) (a answer, byTime int64) {
	a, _ = part.translate(&part.Positions[0], m.target.log())
	byTime, _ = part.Positions[0].byTimestamp(m.target.log())
	return a, byTime
}
