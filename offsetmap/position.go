package offsetmap

import "fmt"

// A Position is the old job's position in one partition, as its state records it. It has
// either a next offset or the reason why there is none.
//
// Its JSON omits the fields that have no value.
type Position struct {
	TopicPartition

	// Cluster is the partition's cluster name in a DynamicKafkaSource. It is empty for sources
	// that read from one cluster.
	Cluster string `json:"cluster,omitempty"`

	// Next is C, the next offset to read, whatever the state itself stores.
	// It is none when Unread or State says why.
	Next NextOffset `json:"next,omitzero"`

	// Unread is the marker of a split that has not emitted a record yet.
	// None when Next is known.
	Unread Marker `json:"unread,omitzero"`

	// State is set if only the enumerator knows the partition. It is none if the partition is
	// assigned to a reader.
	State AssignmentState `json:"state,omitzero"`

	// Stop is the exclusive stopping offset of a bounded split, none for the
	// usual unbounded one.
	Stop NextOffset `json:"stop,omitzero"`

	// Start is the starting offset of a split that only the enumerator knows. It must never be
	// used as C. It is none if the state has no such offset.
	Start NextOffset `json:"start,omitzero"`
}

// Validate returns an error unless p is exactly one of these: a reader's next offset, a
// reader's marker, or a partition that only the enumerator knows.
func (p Position) Validate() error {
	if err := p.TopicPartition.Validate(); err != nil {
		return err
	}
	switch {
	case !p.Unread.legal():
		return fmt.Errorf("position of %s: marker %q is not one of %q", p, p.Unread, markerTexts[1:])
	case !p.State.legal():
		return fmt.Errorf("position of %s: state %q is not one of %q", p, p.State, assignmentTexts[1:])
	case !p.State.IsNone() && !p.Next.IsNone():
		return fmt.Errorf("position of %s: it has the next offset %s, although the partition is not assigned to a reader (%s)", p, p.Next, p.State)
	case !p.Unread.IsNone() && !p.Next.IsNone():
		return fmt.Errorf("position of %s: it has the next offset %s and the marker %q", p, p.Next, p.Unread)
	case p.State.IsNone() && !p.Start.IsNone():
		return fmt.Errorf("position of %s: it has a starting offset %s, although the partition is assigned to a reader", p, p.Start)
	case p.State.IsNone() && p.Unread.IsNone() && p.Next.IsNone():
		return fmt.Errorf("position of %s: it has no next offset, marker or assignment state", p)
	}
	return nil
}
