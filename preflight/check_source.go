package preflight

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// sourceChecks cover the source's topics.
var sourceChecks = judges{
	checkid.SourceUnknown: func(c *Case, r *Reporter) {
		if requires(r, c.Facts.Source) {
			reportUnprovable("source", c.Facts.around().sourceDenied, r)
		}
	},
	checkid.SourceTopicMissing:    topicMissing,
	checkid.SourceOpenTransaction: sourceOpen,
}.observing(sawSource)

// sourceSurveyChecks cover what only a survey reads about the source.
var sourceSurveyChecks = judges{
	checkid.SourcePartitionLeaderless: needsFacts(Facts.sourceKnown, func(c *Case, _ *Surroundings, r *Reporter) {
		source := valueOf(c.Facts.Source)
		for _, topic := range source.existing(c.Facts.Topics) {
			source.reportLeaderless(source.Topics[topic], r)
		}
	}),
	checkid.SourceStillWritten:       needsMovement(stillWritten),
	checkid.SourcePartitionsMoved:    needsMovement(partitionsMoved),
	checkid.SourceHangingTransaction: needsFacts(Facts.sourceKnown, sourceHanging),
	checkid.SourceRights:             needsFacts(Facts.connectorAndClustersKnown, sourceRights),
}

func topicMissing(c *Case, r *Reporter) {
	source, ok := c.Facts.Source.Get()
	if !ok {
		return // source/unknown
	}
	for _, name := range c.Facts.Topics {
		switch t := source.Topics[name]; {
		case absent(t):
			r.Block(name, "the source %s has no topic %s", source.ClusterID, name)
		case t.Err != nil:
			r.Unknown(name, t.Err)
		}
	}
}

// absent reports whether a topic does not exist. A topic that was never requested has no
// name.
func absent(t Topic) bool { return t.Name == "" || t.Missing() }

func stillWritten(m Movement, r *Reporter) {
	r.Saw("", "source end offsets %s", m.describe(len(m.Source), "measure a write rate"))
	for name, g := range growthByTopic(m.Source) {
		rate := ""
		if m.Over >= shortInterval {
			rate = fmt.Sprintf(", %.1f per second", float64(g.offsets)/m.Over.Seconds())
		}
		r.Info(name, "the end offsets advanced by %d in %s%s: %s", g.offsets, roundInterval(m.Over), rate, english.List(g.partitions, maxListed))
	}
}

func partitionsMoved(m Movement, r *Reporter) {
	r.Saw("", "source partitions listed twice, %s apart: %d %s added",
		roundInterval(m.Over), len(m.Added), english.Agree(len(m.Added), "was", "were"))
	byTopic := map[string][]offsetmap.TopicPartition{}
	for _, tp := range m.Added {
		byTopic[tp.Topic] = append(byTopic[tp.Topic], tp)
	}
	for topic, added := range byTopic {
		r.Block(topic, "%s added within %s: %s", english.Phrase(len(added), "partition was", "partitions were"), roundInterval(m.Over), english.List(added, maxListed))
	}
}

func sourceOpen(c *Case, r *Reporter) {
	for tp, rg := range c.Facts.Ranges {
		if isHeld(rg.Stable, rg.End) {
			r.Warn(tp.String(), "%s: %s", below(rg.Stable, rg.End), c.Facts.heldBy(tp))
		}
	}
}

func sourceHanging(c *Case, s *Surroundings, r *Reporter) {
	if s.sourceSupport.LacksTransactions { // a hanging one holds the job back too, and loses nothing
		r.Saw("", "%v, so only source/open-transaction reports an open one", probe.ErrNoTransactions)
		return
	}
	all, err := c.Facts.hung(c.Facts.Open, s.SourceOwners, r)
	commit, unknown := c.readsCommitted()
	mayWait := commit || unknown != nil
	if err != nil && mayWait {
		r.Unmade("", err)
	} else if err != nil {
		r.Saw("", "the connector uses read_uncommitted and does not wait for transactions; it is unknown whether a transaction is hanging: %v", err)
	}
	for _, h := range all {
		text := h.text(c.Facts.At, bootstrapOf(c.Facts.settings(), "<SOURCE>", mm2config.SourceConsumer))
		switch {
		case unknown != nil:
			r.Block(h.scope(), "%s. It is unknown whether the connector uses read_committed: %v", text, unknown)
		case commit:
			r.Block(h.scope(), "%s. The connector uses read_committed and would wait at offset %s forever", text, h.Start)
		default:
			r.Warn(h.scope(), "%s. The connector uses read_uncommitted and is not blocked, but read_committed consumers are", text)
		}
	}
}
