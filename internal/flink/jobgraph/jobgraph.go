// Package jobgraph finds the sinks of a Flink job, and the sources that reach each sink.
//
// Flink shows the edges between vertices, and the chain of operators in each vertex's name. A chain
// has one head, so a source that reaches a vertex reaches all of its operators. Flink does not show
// which operator of a chain feeds the next vertex, or where a sink writes.
package jobgraph

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Unproven is the scope of a finding of flink/sinks or flink/not-replaced that cannot say where the job writes.
const Unproven = "unproven"

// Together is the scope of the finding of flink/sinks that several migrations replace the whole job.
const Together = "together"

// Siblings is the key of [Graph.Copies] that has all migrations of the job, whatever they copy.
const Siblings = ""

// A Graph holds the sources and the sinks of a job, in the order of their vertices' ids.
type Graph struct {
	Sources []*Source
	Sinks   []Sink
	// Copies names, by source topic, the migrations that are cut over together, and that each copy the topic to
	// a different target. By default, a topic has one copy.
	Copies map[string][]string

	// incomplete means that the inputs of a vertex are not known.
	incomplete bool
	// sinkOperators holds the vertex and the name of each operator that belongs to a sink.
	sinkOperators map[[2]string]bool
}

// A Source is an operator that reads the job's input.
type Source struct {
	Name string
	// Topics is sorted. It is empty if the source's topics are not known.
	Topics []string
	// Other means that the source is known to have no Kafka offsets.
	Other bool
}

// String returns the quoted name, and the topics if they are known.
func (s *Source) String() string {
	if len(s.Topics) == 0 {
		return quote(s.Name)
	}
	return fmt.Sprintf("%s (%s)", quote(s.Name), english.Few(s.Topics))
}

// A Sink is an operator that writes the job's output, with the committers and compactors after it.
type Sink struct {
	Name string
	// Sources lists the sources that are known to reach the sink.
	Sources []*Source
}

// String returns the quoted name.
func (s Sink) String() string { return quote(s.Name) }

// Topics returns the known topics of the sink's sources.
func (s Sink) Topics() (topics []string) {
	for _, source := range s.Sources {
		topics = append(topics, source.Topics...)
	}
	return topics
}

// tableDetails matches what follows the table in the name of a SQL operator before Flink 1.15. It can contain secrets.
var tableDetails = regexp.MustCompile(`(?s)(\(table=\[+[^\]]*\]+).*`)

func quote(operator string) string {
	return fmt.Sprintf("%q", tableDetails.ReplaceAllString(operator, "$1)"))
}

// Of returns the graph of a job. The optional topics are the sorted topics of every Kafka source, by the id of the
// source's operator, which is also the id of its vertex. They are ignored unless the job has all those vertices.
func Of(vertices []flinkrest.Vertex, topics map[string][]string) *Graph {
	vertices = slices.SortedStableFunc(slices.Values(vertices), func(a, b flinkrest.Vertex) int { return strings.Compare(a.ID, b.ID) })
	g := &Graph{sinkOperators: map[[2]string]bool{}}
	index := map[string]int{}
	for i, v := range vertices {
		index[v.ID] = i
	}
	for id := range topics {
		if _, found := index[id]; !found {
			topics = nil
		}
	}
	outputs := make([][]int, len(vertices))
	writesFiles := false
	for i, v := range vertices {
		connected := len(v.Sources()) > 0
		for id := range strings.FieldsSeq(v.Inputs) {
			if from, found := index[id]; found {
				outputs[from] = append(outputs[from], i)
				connected = true
			}
		}
		g.incomplete = g.incomplete || !connected
		writesFiles = writesFiles || slices.ContainsFunc(v.Operators(), fileWriter.MatchString)
	}

	reachedBy := make([][]*Source, len(vertices))
	var reach func(*Source, int)
	reach = func(source *Source, vertex int) {
		if !slices.Contains(reachedBy[vertex], source) {
			reachedBy[vertex] = append(reachedBy[vertex], source)
			for _, next := range outputs[vertex] {
				reach(source, next)
			}
		}
	}
	for i, v := range vertices {
		for _, name := range v.Sources() {
			own, isKafka := topics[v.ID]
			source := &Source{Name: name, Topics: own, Other: len(topics) > 0 && !isKafka}
			g.Sources = append(g.Sources, source)
			reach(source, i)
		}
	}
	for i, v := range vertices {
		for _, name := range g.findSinks(v, len(outputs[i]), writesFiles) {
			g.Sinks = append(g.Sinks, Sink{Name: name, Sources: reachedBy[i]})
		}
	}
	return g
}

// InSink reports whether an operator is a sink or a part of one, so that it need not emit the records that it receives.
func (g *Graph) InSink(vertex, operator string) bool {
	return g.sinkOperators[[2]string{vertex, operator}] || fileCommitter.MatchString(operator)
}

// Surplus returns a clause for each set of sinks that the copies of their topics cannot replace: the sinks
// that one source reaches, or that get the same topic from several sources. Flink does not show which
// of them writes to the target, so the clause names all. If edges are missing, the sinks are also counted.
func (g *Graph) Surplus() (clauses []string) {
	const oneCopy = "and the connector writes only one copy of each topic"
	if g.incomplete && len(g.Sinks) > max(len(g.Sources), 1) {
		return []string{fmt.Sprintf("the job has %d sinks (%s) for %s, %s",
			len(g.Sinks), english.List(g.Sinks, maxNamed), english.Count(len(g.Sources), "source"), oneCopy)}
	}
	sourcesOf := map[string][]*Source{} // by the description of the sinks
	for _, source := range g.Sources {
		sinks := g.sinksOf(source)
		hasTooFewCopies := func(topic string) bool { return len(g.Copies[topic]) < len(sinks) }
		unexplained := len(source.Topics) == 0 || slices.ContainsFunc(source.Topics, hasTooFewCopies)
		if len(sinks) > 1 && unexplained {
			described := fmt.Sprintf("%d sinks (%s)", len(sinks), english.List(sinks, maxNamed))
			sourcesOf[described] = append(sourcesOf[described], source)
		}
	}
	for sinks, sources := range collect.InOrder(sourcesOf) {
		clauses = append(clauses, fmt.Sprintf("the records of %s reach %s, %s, so it replaces at most one of these sinks",
			english.List(sources, maxNamed), sinks, oneCopy))
	}
	return clauses
}

// SinksOf returns how many sinks get the records of a topic. It returns 0 if that is not known.
func (g *Graph) SinksOf(topic string) int {
	if g.incomplete {
		return 0
	}
	return len(collect.Without(g.Sinks, func(s Sink) bool { return !slices.Contains(s.Topics(), topic) }))
}

// SharesInput reports whether another sink gets Kafka records that the sink with the given index gets too.
func (g *Graph) SharesInput(sink int) bool {
	return slices.ContainsFunc(g.Sinks[sink].Sources, func(source *Source) bool { return len(g.sinksOf(source)) > 1 })
}

// sinksOf returns the sinks that get the Kafka records of a source.
func (g *Graph) sinksOf(source *Source) []Sink {
	return collect.Without(g.Sinks, func(s Sink) bool { return source.Other || !slices.ContainsFunc(s.Sources, source.overlaps) })
}

// maxNamed limits the sources or sinks that one clause names.
const maxNamed = 20

// overlaps reports whether two sources are the same, or read a topic of the same name.
func (s *Source) overlaps(other *Source) bool {
	return s == other || slices.ContainsFunc(s.Topics, func(topic string) bool {
		_, found := slices.BinarySearch(other.Topics, topic)
		return found
	})
}
