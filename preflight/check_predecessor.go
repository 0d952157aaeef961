package preflight

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// standstillChecks run before planning, and again before the start.
var standstillChecks = judges{
	checkid.PredecessorUnknown: func(c *Case, r *Reporter) {
		if _, err := c.predecessor(); c.Question.Origin == offsetmap.FromPredecessor && err != nil {
			r.Unmade(c.Question.Predecessor.Name, err)
		}
	},
	checkid.PredecessorRunning: predecessorRunning,
	checkid.PredecessorMoved:   ofPredecessor(predecessorMoved),
}.observing(sawPredecessor)

// predecessorChecks run only before planning.
var predecessorChecks = judges{
	checkid.PredecessorContradicted: ofPredecessor(predecessorContradicted),
	checkid.PredecessorTopicsLeft:   ofPredecessor(topicsNotMigrated),
	checkid.PredecessorUnconfirmed:  needsSurroundings(unconfirmed),
}.observing(sawPredecessor)

func (p Probe) readPredecessor(ctx context.Context) offsetmap.Fact[predecessor.Reading] {
	if p.Predecessor == nil {
		return offsetmap.Absent[predecessor.Reading]()
	}
	return fact(p.Predecessor(ctx))
}

// predecessor returns the latest reading of the predecessor that the input names.
func (c *Case) predecessor() (predecessor.Reading, error) {
	now, read := c.Facts.Predecessor.Get()
	switch was := c.Question.Predecessor; {
	case c.Facts.Predecessor.IsAbsent():
		return now, fmt.Errorf("the offsets come from %s, but no connection to that replicator is configured", was)
	case !read:
		return now, c.Facts.Predecessor.Err()
	case now.Of != was:
		return now, fmt.Errorf("the offsets come from %s (alias %q), but the migration is configured with %s (alias %q)",
			was, was.SourceAlias, now.Of, now.Of.SourceAlias)
	}
	return now, now.Running.Err()
}

// ofPredecessor wraps a check that needs a reading of the predecessor. If there is no reading,
// predecessor/unknown blocks.
func ofPredecessor(judge func(*Case, predecessor.Reading, *Reporter)) checkFunc {
	return func(c *Case, r *Reporter) {
		if now, err := c.predecessor(); err == nil {
			judge(c, now, r)
		}
	}
}

func sawPredecessor(c *Case) string {
	now, err := c.predecessor()
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%s, %s: %s", now.Of, english.Count(len(now.Positions), "position"), now.State)
}

// needsMissingFlinkJob reports whether the check is about a Flink job, and the migration has none.
func (q Question) needsMissingFlinkJob(id string) bool {
	ofFlink := strings.HasPrefix(id, flinkArea) || slices.Contains([]string{checkid.ConfirmFlinkVersions, checkid.ConfirmSinkEvidence}, id)
	return q.Origin == offsetmap.FromPredecessor && ofFlink
}

func predecessorRunning(c *Case, r *Reporter) {
	of := c.Question.Predecessor
	now, err := c.predecessor()
	switch runs, shown := now.Running.Get(); {
	case err == nil && runs:
		r.Block(of.Name, "%s has not stopped: %s", of, now.State)
	case c.Question.PredecessorRan: // applies even without a second reading, because a missing reading can be waived
		r.Block(of.Name, "%s was still running when its offsets were read: it has only just stopped, or something keeps restarting it", of)
	case err == nil && !shown:
		r.Warn(of.Name, "attested, not proven: %s", now.State)
	}
}

// move is a change in a predecessor's offset. Either value may be none.
type move struct {
	of       offsetmap.Predecessor
	from, to offsetmap.NextOffset
}

func (m move) String() string {
	return fmt.Sprintf("%s was at the cutover offset %s and is now at %s", m.of, m.from, m.to)
}

func (c *Case) predecessorMoves(now predecessor.Reading) byPartition[move] {
	moves := byPartition[move]{}
	for _, p := range c.Question.Positions {
		moves[p.TopicPartition] = move{of: now.Of, from: p.Next}
	}
	for _, p := range now.In(c.Facts.Topics) {
		moves[p.TopicPartition] = move{now.Of, moves[p.TopicPartition].from, p.Next}
	}
	maps.DeleteFunc(moves, func(_ offsetmap.TopicPartition, m move) bool { return m.from == m.to })
	return moves
}

func predecessorMoved(c *Case, now predecessor.Reading, r *Reporter) {
	for tp, m := range c.predecessorMoves(now) {
		r.Block(tp.String(), "%s", m)
	}
}

func predecessorContradicted(c *Case, now predecessor.Reading, r *Reporter) {
	if now.Config == nil {
		r.NotAsked()
		return
	}
	level, err := mm2config.Settings{Config: now.Config}.Isolation()
	switch attested := c.Question.isolation(); {
	case attested == "": // attest/isolation
	case !r.ran(mm2config.KeyIsolation, err):
	case level != attested:
		r.Block(mm2config.KeyIsolation, "%s uses %s, but the attested level is %s", now.Of, level, attested)
	}
	if names := userfile.Trim(now.Config["transforms"]); names != "" {
		r.Block("transforms", "%s has the transforms %s, so it does more than copy", now.Of, names)
	}
}

func topicsNotMigrated(c *Case, now predecessor.Reading, r *Reporter) {
	planned := c.plannedTopics()
	var left []string
	for _, p := range now.Positions {
		if !planned[p.Topic] {
			left = append(left, p.Topic)
		}
	}
	if left != nil {
		r.Warn("", "%s also has offsets for %s, which this migration does not copy", now.Of, english.Few(left))
	}
}

func unconfirmed(c *Case, s *Surroundings, r *Reporter) {
	of := c.Question.Predecessor
	if c.Question.Origin != offsetmap.FromPredecessor || of.Kind == offsetmap.PredecessorGiven {
		r.NotAsked()
		return
	}
	if s.Delivery.IsAbsent() {
		r.Block("", "the target was not read to verify that %s delivered the records before the cutover offset", of)
	}
	if of.Kind != offsetmap.PredecessorReplicator {
		return
	}
	for _, p := range c.Question.Positions {
		// If the source has no record before C, an offset that is one too high skips nothing.
		skips := p.Next.Compare(c.Facts.Ranges[p.TopicPartition].Start) > 0
		if skips && valueOf(s.Delivery)[p.TopicPartition].Outcome != Delivered {
			r.Block(p.String(), "the target does not confirm that Replicator has copied the record at its stored offset, the last before the cutover offset %s", p.Next)
		}
	}
}

// predecessorQuestion rebuilds the part of a plan's input that is checked again at the start.
func predecessorQuestion(plan *offsetmap.Plan) Question {
	q := Question{Origin: offsetmap.FromPredecessor, Predecessor: *plan.Body.Predecessor}
	for _, row := range plan.Body.Rows {
		if row.Found != nil {
			q.Positions = append(q.Positions, offsetmap.Position{TopicPartition: row.TopicPartition, Next: row.Found.Next})
		}
	}
	return q
}
