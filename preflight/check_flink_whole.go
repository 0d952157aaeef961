package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// wholeJobChecks say how much of the job the connector replaces.
var wholeJobChecks = judges{
	checkid.FlinkNotReplaced: notReplaced,
	checkid.FlinkSinks:       describeSinks,
	checkid.FlinkLaterTopics: withConfig(laterTopics),
}.observing(sawState)

// These findings say how much of the job the connector replaces.
const (
	// CheckNotReplaced is the id of the finding that a part of the job is not in the migration.
	CheckNotReplaced = checkid.FlinkNotReplaced
	// CheckLaterTopics is the id of the finding that says whether later topics will be copied.
	CheckLaterTopics = checkid.FlinkLaterTopics
)

// A JobExtent is everything that a job reads, whether or not it is in the migration.
type JobExtent struct {
	// Topics lists the topics of all Kafka sources, and Sources counts those sources.
	Topics  []string
	Sources int
	// SourceTopics holds the sorted topics of each Kafka source, by operator id. Without it, a job with
	// several sinks is judged by its graph alone.
	SourceTopics map[string][]string
	// OtherClusters lists the clusters of a DynamicKafkaSource that the positions leave out.
	OtherClusters []string
	// Whole means that the migration must replace all of it, as a cutover must. Otherwise the
	// sources that were not selected may be left for another migration.
	Whole bool
	// Copies is as in the PlanRequest of package migration.
	//
	// Deprecated: It only joins the packages of this module. Use workspace.Set.
	Copies map[string][]string
}

// leaveOutUnplanned removes the positions of the topics that no plan has, and returns those topics.
// flink/not-replaced reports them.
func (c *Case) leaveOutUnplanned() (topics map[string]bool) {
	if c.Question.Origin != offsetmap.FromSavepoint || len(c.Facts.Topics) == 0 { // source/no-partition
		return nil
	}
	planned, topics := c.plannedTopics(), map[string]bool{}
	for _, p := range c.Question.Positions {
		if !planned[p.Topic] {
			topics[p.Topic] = true
		}
	}
	if len(topics) > 0 { // a copy of many positions is large
		c.Question.Positions = collect.Without(c.Question.Positions, func(p offsetmap.Position) bool { return topics[p.Topic] })
	}
	return topics
}

// plannedTopics returns the topics of the migration and of earlier plans.
func (c *Case) plannedTopics() map[string]bool {
	planned := map[string]bool{}
	for _, topic := range slices.Concat(c.Facts.Topics, c.earlierTopics()) {
		planned[topic] = true
	}
	return planned
}

// earlierTopics returns the topics of earlier plans, sorted.
func (c *Case) earlierTopics() []string {
	return collect.SortedKeys(offsetmap.EarlierTopics(c.Question.Earlier))
}

func notReplaced(c *Case, r *Reporter) {
	job, report := c.Question.Job, r.Info
	switch {
	case job.Whole:
		report = r.Block
	case c.Question.Running:
		report = r.Warn
	}
	planned, graph := c.plannedTopics(), c.jobGraph()
	for topic := range job.Copies {
		planned[topic] = true
	}
	// unreplaced names the sinks that a source of the given kind reaches, and that get no planned topic.
	unreplaced := func(kind func(*jobgraph.Source) bool) string {
		sinks := collect.Without(graph.Sinks, func(s jobgraph.Sink) bool {
			return !slices.ContainsFunc(s.Sources, kind) || slices.ContainsFunc(s.Topics(), func(topic string) bool { return planned[topic] })
		})
		if len(sinks) == 0 {
			return ""
		}
		return ", so nothing replaces " + english.List(sinks, maxListed)
	}
	unread := func(topic string) string {
		readsIt := func(s *jobgraph.Source) bool { return slices.Contains(s.Topics, topic) }
		return fmt.Sprintf("the job reads topic %s, which this migration does not copy%s", topic, unreplaced(readsIt))
	}
	for topic := range c.leftOut {
		if !planned[topic] {
			r.Block(topic, "%s", unread(topic))
		}
	}
	for _, topic := range job.Topics {
		if !planned[topic] && !c.leftOut[topic] {
			report(topic, "%s", unread(topic))
		}
	}
	for _, cluster := range job.OtherClusters {
		report("cluster:"+cluster, "the job also reads cluster %q, which this migration does not copy", cluster)
	}
	if job.Sources > 0 && len(graph.Sources) > job.Sources {
		report("sources", "the job has %d sources (%s), and this migration knows the Kafka offsets of only %d%s", len(graph.Sources),
			english.List(graph.Sources, maxListed), job.Sources, unreplaced(func(s *jobgraph.Source) bool { return s.Other }))
	}
	unexplained := graph.Surplus()
	for _, topic := range c.Facts.Topics {
		if copies, sinks := job.Copies[topic], graph.SinksOf(topic); sinks > 0 && len(copies) > sinks {
			unexplained = append(unexplained, fmt.Sprintf("the job has %s for topic %s, but the migrations %s each copy it, so another job writes "+
				"one of their targets: delete the migration of that target", english.Count(sinks, "sink"), topic, english.Join(copies)))
		}
	}
	var unproven []jobgraph.Sink
	for i, copies := range c.copiesOf(graph.Sinks) {
		switch copies {
		case copiesUnseen:
			unproven = append(unproven, graph.Sinks[i])
		case copiesMissing:
			unexplained = append(unexplained, fmt.Sprintf(
				"the topics that the connector would write have none of the last records that sink %s got, "+
					"so the sink writes to another cluster or to other topics", graph.Sinks[i]))
		}
	}
	if len(unexplained) > 0 {
		report("sinks", "%s", strings.Join(unexplained, "; "))
	}
	// After the stop, it is too late to ask. The finding is then repeated only so that the plan records its waiver.
	isWaived := c.Question.hasWaiver(CheckNotReplaced, jobgraph.Unproven)
	asks := c.Question.Running || isWaived
	if job.Whole && asks && len(unproven) > 0 {
		r.Block(jobgraph.Unproven, "no record on the target shows where %s %s, so check that in the job's code or SQL",
			english.List(unproven, maxListed), english.Agree(len(unproven), "writes", "write"))
	}
}

func (c *Case) jobGraph() *jobgraph.Graph {
	graph := jobgraph.Of(valueOf(c.flink().Vertices), c.Question.Job.SourceTopics)
	graph.Copies = c.Question.Job.Copies
	return graph
}

// copyEvidence is what the search of the target shows about some records. A higher value overrides a lower one.
type copyEvidence int

const (
	copiesUnknown copyEvidence = iota // there has never been a record, or the search cannot apply
	copiesUnseen                      // there have been records, but none shows where the sink writes
	copiesMissing                     // none of the last records is on the target
	copiesFound                       // at least one record is on the target
)

// copiesOf returns the evidence about the records that each sink got.
func (c *Case) copiesOf(sinks []jobgraph.Sink) []copyEvidence {
	evidence, written := map[string]copyEvidence{}, false
	policy, noTopic := valueOf(c.policy), c.blockedAsMissing()
	for tp, d := range valueOf(c.Facts.around().Delivery) {
		written = written || c.measured[tp].TargetEnd != offset0
		reformats := c.Question.reformats(tp.Topic)
		inDoubt := d.Outcome == NotDelivered || d.Outcome == CannotTell
		someFound := inDoubt && !reformats && d.Missing < d.Looked
		switch {
		case d.Outcome == Delivered, d.Outcome == ContentChanged, someFound:
			evidence[tp.Topic] = copiesFound
		case reformats: // boundary/content-changed
		case noTopic[policy.Target(tp.Topic)] && d.Outcome != NothingBefore: // target/topic-missing
		case d.Outcome == NotDelivered:
			evidence[tp.Topic] = max(evidence[tp.Topic], copiesMissing)
		case c.measured[tp].Range.End.Compare(offset0) > 0:
			evidence[tp.Topic] = max(evidence[tp.Topic], copiesUnseen)
		}
	}
	all := make([]copyEvidence, len(sinks))
	for i, sink := range sinks {
		topics := sink.Topics()
		if len(sinks) == 1 { // this needs neither the job's edges nor the topics of its sources
			topics = c.Facts.Topics
		}
		for _, topic := range topics {
			all[i] = max(all[i], evidence[topic])
		}
		if len(sinks) > 1 && len(sink.Sources) == 0 && len(evidence) > 0 { // any topic may reach it
			all[i] = copiesUnseen
		}
		// The only sink may have written the target's older records. boundary/not-delivered reports the last ones.
		if all[i] == copiesMissing && len(sinks) == 1 && written {
			all[i] = copiesUnseen
		}
	}
	return all
}

// describeSinks says for each sink which sources reach it, and what the target shows.
func describeSinks(c *Case, r *Reporter) {
	if !c.Question.Job.Whole {
		return
	}
	graph := c.jobGraph()
	sinks := graph.Sinks
	if len(sinks) == 0 {
		r.Info(jobgraph.Unproven, "the job's graph is not known, so check yourself that the job writes only to the target")
	}
	var unreplaced Reporter
	notReplaced(c, &unreplaced)
	siblings := graph.Copies[jobgraph.Siblings]
	together := siblings != nil && unreplaced.findings == nil
	if together {
		r.Info(jobgraph.Together, "The job is replaced whole by the migrations %s together, so all of them must be cut over.",
			english.Join(siblings))
	}
	for i, copies := range c.copiesOf(sinks) {
		sources := cmp.Or(english.List(sinks[i].Sources, maxListed), "a source that Flink does not show")
		scope, found := "", "the target has records that this sink received"
		switch copies {
		case copiesFound:
			if graph.SharesInput(i) {
				found = "the target has records of this input, but the input reaches several sinks, and this migration replaces at most one of them"
			}
		case copiesMissing:
			found = "the target has none of the last records that this sink received"
		case copiesUnknown, copiesUnseen:
			isOwn := func(topic string) bool { return slices.Contains(c.Facts.Topics, topic) }
			if topics := sinks[i].Topics(); together && topics != nil && !slices.ContainsFunc(topics, isOwn) {
				continue // the migration that copies the sink's topics describes it
			}
			scope = jobgraph.Unproven
			found = "no record shows that this sink writes to the target, so check that yourself"
		}
		r.Info(scope, "%s -> %s: %s", sources, sinks[i], found)
	}
}

// fixedTopics is stored in drafts and plans, and [LaterTopics] recognizes it.
const fixedTopics = "the connector has a fixed list of topics, so topics created later will not be copied, even if they match a topic pattern of the job"

func laterTopics(c *Case, s mm2config.Settings, r *Reporter) {
	if _, _, err := s.Get("topics"); err != nil || !c.Question.Job.Whole {
		return // config/topics-unselected reports the error
	}
	patterns := strings.Join(s.Patterns(), " or ")
	switch policy := valueOf(c.policy); {
	case patterns == "":
		r.Info("", fixedTopics)
	case policy.HasRoutes():
		r.Warn("", "later topics that match %s are copied only if you create their target topics and grant their ACLs, "+
			"because a connector that renames topics cannot create them", patterns)
	case !c.mayCopyLater(s): // source/rights or target/rights has the finding
		r.Info("", "later topics that match %s may never be copied, because the connector's ACLs for them are missing or could not be checked: "+
			"it needs Describe, Read and DescribeConfigs on the source, and Create, Describe and Write on the target", patterns)
	default:
		r.Info("", "later topics that match %s will be copied from their first record", patterns)
	}
}

// NotReplaced returns a sentence for each part of the job that a plan with these findings leaves out.
func NotReplaced(findings []offsetmap.Finding) []string {
	var parts []string
	for _, f := range findings {
		if f.Check == CheckNotReplaced && f.Scope != jobgraph.Unproven { // its waiver states that the sink is replaced
			parts = append(parts, sentence(f.Detail))
		}
	}
	return parts
}

// LaterTopics returns the sentence about later topics from the findings of a cutover, or "".
func LaterTopics(findings []offsetmap.Finding) string {
	switch i := slices.IndexFunc(findings, isOf(CheckLaterTopics)); {
	case i < 0:
		return ""
	case findings[i].Detail == fixedTopics:
		return "The list of topics is fixed, so topics created later will not be copied. Flink does not show whether the job uses a topic pattern, so check that yourself."
	default:
		return sentence(findings[i].Detail)
	}
}

func sentence(clause string) string {
	first := min(1, len(clause))
	return strings.ToUpper(clause[:first]) + clause[first:] + "."
}
