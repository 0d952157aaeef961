package offsetmap

import "slices"

// EarlierPlan names a plan that was started on the same connector before, and how far
// its partitions had come when the later plan was made. They stand still with the
// connector, and go on from exactly there when the later plan is started: where one was
// cleared or set back, records would be copied a second time, and where one was raised,
// records would be left out, which the later plan says nothing of.
type EarlierPlan struct {
	Digest     string             `json:"digest"`
	Partitions []EarlierPartition `json:"partitions"` // sorted
}

// EarlierPartition is one partition of an EarlierPlan.
type EarlierPartition struct {
	TopicPartition
	// Offset is M as the earlier plan wrote it, or as it was stored when the later plan
	// was made, whichever is higher; null when it was cleared and nothing is stored. Of a
	// topic that was created again it is what was stored.
	Offset SourceOffset `json:"offset"`
	// TopicID is the earlier plan's: that of the log which the offset is of.
	TopicID TopicID `json:"topicId"`
}

// AsEarlier returns the plan as a later plan of the same connector names it, of
// which Connect holds the offsets when that one is made. A partition of its topics
// that it does not have was added since, and is named when it has an offset.
func (p *Plan) AsEarlier(stored map[TopicPartition]SourceOffset) EarlierPlan {
	e := EarlierPlan{Digest: p.Digest, Partitions: make([]EarlierPartition, 0, len(p.Body.Rows))}
	for _, r := range p.Body.Rows {
		e.Partitions = append(e.Partitions, EarlierPartition{TopicPartition: r.TopicPartition, Offset: r.Write.Result(), TopicID: r.TopicID})
	}
	return e.CameTo(stored)
}

// CameTo returns e with what is stored where that is higher.
func (e EarlierPlan) CameTo(stored map[TopicPartition]SourceOffset) EarlierPlan {
	topics, named := map[string]TopicID{}, make(map[TopicPartition]bool, len(e.Partitions))
	e.Partitions = copied(e.Partitions)
	for i, p := range e.Partitions {
		topics[p.Topic], named[p.TopicPartition] = p.TopicID, true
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

// InLogs returns e with what is stored, also where that is lower or absent, for each topic
// that was created again: offsets of two logs say nothing of each other. The topic id stays
// the old one, so that [Standstill.Recheck] tells of the other log.
func (e EarlierPlan) InLogs(stored map[TopicPartition]SourceOffset, now map[TopicPartition]Measured) EarlierPlan {
	e.Partitions = copied(e.Partitions)
	for i, p := range e.Partitions {
		if id := now[p.TopicPartition].TopicID; id != p.TopicID && id != (TopicID{}) && p.TopicID != (TopicID{}) {
			e.Partitions[i].Offset = stored[p.TopicPartition]
		}
	}
	return e
}
