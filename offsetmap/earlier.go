package offsetmap

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
)

// An EarlierPlan identifies a plan that was started before on the same connector, and gives
// the offsets that its partitions had reached when the later plan was made.
//
// These partitions stop with the connector, and must resume at exactly these offsets when
// the later plan starts. A cleared or rewound offset would duplicate records. An offset
// that was moved forward would skip records, which the later plan does not cover.
type EarlierPlan struct {
	Digest     string             `json:"digest"`
	Partitions []EarlierPartition `json:"partitions"` // sorted
}

// EarlierPartition is one partition of an EarlierPlan.
type EarlierPartition struct {
	TopicPartition
	// Offset is the higher of the M that the earlier plan wrote and the M that was stored when
	// the later plan was made. It is null if the offset was cleared and nothing is stored. For
	// a recreated topic it is the stored offset.
	Offset SourceOffset `json:"offset"`
	// TopicID is the topic's id in the earlier plan. It identifies the log that Offset refers
	// to.
	TopicID TopicID `json:"topicId"`
}

// AsEarlier returns p as an earlier wave for a later plan of the same connector. The stored
// argument holds Connect's offsets when the later plan is made. A partition that was added
// to one of p's topics is included if it has an offset.
func (p *Plan) AsEarlier(stored map[TopicPartition]SourceOffset) EarlierPlan {
	e := EarlierPlan{Digest: p.Digest, Partitions: make([]EarlierPartition, 0, len(p.Body.Rows))}
	for _, r := range p.Body.Rows {
		e.Partitions = append(e.Partitions, EarlierPartition{TopicPartition: r.TopicPartition, Offset: r.Write.Result(), TopicID: r.TopicID})
	}
	return e.CameTo(stored)
}

// CameTo returns a copy of e with each offset raised to Connect's stored offset, where
// the stored one is higher. It adds the stored partitions of e's topics that e does not have.
func (e EarlierPlan) CameTo(stored map[TopicPartition]SourceOffset) EarlierPlan {
	topics, named := map[string]TopicID{}, make(map[TopicPartition]bool, len(e.Partitions))
	e.Partitions = collect.NonNil(e.Partitions)
	for i, p := range e.Partitions {
		topics[p.Topic] = p.TopicID
		named[p.TopicPartition] = true
		if m := stored[p.TopicPartition]; m.Compare(p.Offset) > 0 {
			e.Partitions[i].Offset = m
		}
	}
	for tp, m := range stored {
		if id, ours := topics[tp.Topic]; ours && !named[tp] && !m.IsNone() {
			e.Partitions = append(e.Partitions, EarlierPartition{TopicPartition: tp, Offset: m, TopicID: id})
		}
	}
	slices.SortFunc(e.Partitions, func(a, b EarlierPartition) int { return a.Compare(b.TopicPartition) })
	return e
}

// InLogs returns a copy of e that uses the stored offsets of each recreated topic, even if
// they are lower or absent, because offsets of different logs cannot be compared. The old
// topic id is kept, so that [Standstill.Recheck] reports the recreation.
func (e EarlierPlan) InLogs(stored map[TopicPartition]SourceOffset, now map[TopicPartition]Measured) EarlierPlan {
	e.Partitions = collect.NonNil(e.Partitions)
	for i, p := range e.Partitions {
		if id := now[p.TopicPartition].TopicID; id != p.TopicID && id != (TopicID{}) && p.TopicID != (TopicID{}) {
			e.Partitions[i].Offset = stored[p.TopicPartition]
		}
	}
	return e
}
