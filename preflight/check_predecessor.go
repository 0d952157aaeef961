package preflight

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// standstillChecks run before planning, and again before the start.
func standstillChecks() []Check {
	return []Check{{
		ID:         checkid.PredecessorUnknown,
		Title:      "The previous replicator can be read again",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the replicator that the offsets come from, if it is not Flink. That replicator is read at the end of the observation window and before the start. The scope is its name",
		Why:        "Only a new reading can show that the previous replicator has not been restarted. A connector that is not found may be running on other workers.",
		Remedy:     "Configure the same previous replicator as for the plan (\"positions\" in the migration file). Keep it readable until the migration is accepted: stop it, but do not delete it.",
		Judge: func(c *Case, r *Reporter) {
			if _, err := c.predecessor(); c.Question.Origin == offsetmap.FromPredecessor && err != nil {
				r.Unmade(c.Question.Predecessor.Name, err)
			}
		},
	}, {
		ID:         checkid.PredecessorRunning,
		Title:      "The previous replicator is not running",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the old connector's state and tasks, or the members of the old consumer group or dedicated-mode group. The check only warns if the state cannot be observed, as with offsets from a file",
		Why:        "If both replicators run, every record is duplicated and records arrive out of order.",
		Remedy:     "Stop the old connector on its workers (PAUSED is not enough), or stop every process of the old consumer group or dedicated-mode cluster. If the previous replicator has copied records since the plan was made, make a new plan.",
		Judge:      predecessorRunning,
	}, {
		ID:         checkid.PredecessorMoved,
		Title:      "The previous replicator's offsets do not change",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the previous replicator's offsets before and after the observation window, which for a connector is at least the flush timeout. At the start, the offsets are compared with the plan",
		Why:        "The previous replicator is still copying, a stopped task committed late, or its offsets were changed. The cutover offset is no longer the offset at which it stopped.",
		Remedy:     "Make sure that the previous replicator has stopped, and make a new plan.",
		Judge:      ofPredecessor(predecessorMoved),
	}}
}

func predecessorChecks() []Check {
	return append(standstillChecks(), Check{
		ID:         checkid.PredecessorContradicted,
		Title:      "The old connector's config matches the attestations",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the isolation level and transforms of an old MirrorSourceConnector, compared with the attestations isolation and copyOnly. The scope is the key",
		Why:        "The new connector would copy different records than the old one, or write them in a different form.",
		Remedy:     "Attest the old connector's isolation level, and set the same level on the new connector. If the difference is intended, accept the finding for that key.",
		Judge:      ofPredecessor(predecessorContradicted),
	}, Check{
		ID:         checkid.PredecessorTopicsLeft,
		Title:      "All of the previous replicator's topics are migrated",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "the topics that the previous replicator has offsets for, compared with the topics of the migration and of its earlier plans",
		Why:        "The previous replicator stays stopped, so its remaining topics are no longer copied.",
		Remedy:     "If the remaining topics are still needed, add them to the migration and to the connector's config.",
		Judge:      ofPredecessor(topicsNotMigrated),
	}, Check{
		ID:         checkid.PredecessorUnconfirmed,
		Title:      "The previous replicator's offsets are verified against the target",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "whether the target was searched for the records before each cutover offset, unless a program supplied the offsets. For Confluent Replicator, whose offset format is known only from public sources, the records must also be found",
		Why:        "A consumer may commit before it delivers. An export may have the log end offset where nothing was committed. A connector's offsets may belong to another cluster. Only the records on the target reveal these errors.",
		Remedy:     "Allow the preflight command to read the records, and fix the findings of the boundary/... checks.",
		Judge:      needsSurroundings(unconfirmed),
	})
}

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
		return now, fmt.Errorf("the offsets come from %s (alias %q), but the migration is configured with %s (alias %q)", was, was.SourceAlias, now.Of, now.Of.SourceAlias)
	}
	return now, now.Running.Err()
}

// ofPredecessor wraps a check that needs a reading of the predecessor. If there is no reading,
// predecessor/unknown blocks.
func ofPredecessor(judge func(*Case, predecessor.Reading, *Reporter)) func(*Case, *Reporter) {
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
func (q Question) needsMissingFlinkJob(check Check) bool {
	ofFlink := strings.HasPrefix(check.ID, flinkArea) || slices.Contains([]string{checkid.ConfirmFlinkVersions, checkid.ConfirmSinkEvidence}, check.ID)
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

func (c *Case) predecessorMoves(now predecessor.Reading) map[offsetmap.TopicPartition]move {
	moves := map[offsetmap.TopicPartition]move{}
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
	old := mm2config.Settings{Config: now.Config}
	level, _, err := old.Consumer(mm2config.KeyIsolation)
	level = cmp.Or(level, string(offsetmap.ReadUncommitted))
	switch attested := c.Question.isolation(); {
	case attested == "": // attest/isolation
	case err != nil:
		r.Unmade(mm2config.KeyIsolation, err)
	case level != string(attested):
		r.Block(mm2config.KeyIsolation, "%s uses %s, but the attested level is %s", now.Of, level, attested)
	}
	if names := userfile.Trim(now.Config["transforms"]); names != "" {
		r.Block("transforms", "%s has the transforms %s, so it does more than copy", now.Of, names)
	}
}

func topicsNotMigrated(c *Case, now predecessor.Reading, r *Reporter) {
	earlier := offsetmap.EarlierTopics(c.Question.Earlier)
	var left []string
	for _, p := range now.Positions {
		_, before := earlier[p.Topic]
		if _, taken := slices.BinarySearch(c.Facts.Topics, p.Topic); !taken && !before {
			left = append(left, p.Topic)
		}
	}
	if left != nil {
		r.Warn("", "%s also has offsets for %s, which this migration does not copy", now.Of, english.List(sortedUnique(left), maxListed))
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
	found, _ := s.Delivery.Get()
	for _, p := range c.Question.Positions {
		// If the source has no record before C, an offset that is one too high skips nothing.
		skips := p.Next.Compare(c.Facts.Ranges[p.TopicPartition].Start) > 0
		if skips && found[p.TopicPartition].Outcome != Delivered {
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
