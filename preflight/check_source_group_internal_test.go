package preflight

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

type commits = map[offsetmap.TopicPartition]offsetmap.NextOffset

// For a plan made from the group, the rules already report that the group is no longer at C.
func TestAGroupThatMovesIsReportedOnce(t *testing.T) {
	a := offsetmap.TopicPartition{Topic: "a"}
	one, _ := offsetmap.Next(1)
	for origin, want := range map[offsetmap.Origin][]string{offsetmap.FromGroup: nil, offsetmap.FromSavepoint: {"block a-0"}} {
		c := &Case{Question: Question{Origin: origin, Positions: []offsetmap.Position{{TopicPartition: a, Next: offset0}}}}
		c.Facts.Group = offsetmap.Known(commits{a: one})
		c.Facts.GroupMovement.Moved = []flinkstate.Move{{TopicPartition: a, From: offset0, To: one}}
		got, _ := findings(func(r *Reporter) { groupMoved(c, r) })
		agree(t, string(origin), got, want)
	}
}

func TestAReportNamesTheGroupThatWasRead(t *testing.T) {
	for name, c := range map[string]struct {
		facts Facts
		want  bool
	}{
		"read":      {Facts{GroupID: "g", Group: offsetmap.Known(commits{})}, true},
		"not read":  {Facts{GroupID: "g", Group: offsetmap.NotKnown[commits](errUnread)}, false},
		"not named": {Facts{Group: offsetmap.Absent[commits]()}, false},
	} {
		if got := Judge(c.facts, Question{}).Group; (got != nil) != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
