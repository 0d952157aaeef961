package jobgraph

import (
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
)

// These are the names of the operators of which Flink builds one sink.
var (
	// afterWriter matches what follows the writer of a FLIP-143 sink.
	afterWriter = regexp.MustCompile(`^Sink (?:Global )?Committer: |: (?:(?:Global )?Committer|Compactor(?:Coordinator|Operator)(?:PlaceHolder)?)$`)
	// A SQL sink for files is a fileWriter, any fileCommitters, and a fileEnd that discards its input.
	fileWriter    = regexp.MustCompile(`^(?:StreamingFileWriter|streaming-writer|IcebergStreamWriter)$`)
	fileCommitter = regexp.MustCompile(`^(?:PartitionCommitter|compact-coordinator|compact-operator|IcebergFilesCommitter)$`)
	fileEnd       = regexp.MustCompile(`^(?:Sink: end|end: Writer|Sink: IcebergSink .*|IcebergSink .*: Writer)$`)
)

// findSinks returns the names of the sinks in a vertex that has the given number of edges to other vertices.
func (g *Graph) findSinks(v flinkrest.Vertex, edges int, jobWritesFiles bool) (sinks []string) {
	names, sources, intermediate := v.Operators(), v.Sources(), v.Intermediate()
	parents := parentsOf(v.Name, names)
	inSink := map[int]bool{}
	var ends []string // the last operators of the chain's other branches
	for i, name := range names {
		followsWriter := inSink[parents[i]]
		commits := afterWriter.MatchString(name) && (followsWriter || len(sources) == 0) // the writer can be in an earlier vertex
		discards := fileEnd.MatchString(name) && (followsWriter || jobWritesFiles)
		namedLikeSink := !slices.Contains(sources, name) && !slices.Contains(intermediate, name)
		switch {
		case commits, discards:
		case namedLikeSink, fileWriter.MatchString(name):
			sinks = append(sinks, name)
		case followsWriter:
		default:
			if !slices.Contains(parents, i) {
				ends = append(ends, name)
			}
			continue
		}
		inSink[i] = true
		g.sinkOperators[[2]string{v.ID, name}] = true
	}
	// An edge can leave any branch. If there are too few edges, each branch may be the one with nothing downstream.
	if g.incomplete || len(ends) <= edges {
		return sinks
	}
	for _, name := range ends {
		g.sinkOperators[[2]string{v.ID, name}] = true
	}
	return append(sinks, ends...)
}

// parentsOf returns the index of the operator that feeds each operator of a chain, or -1 for its head.
// It reads the separators between the names, as in "a -> (b -> c, d)".
func parentsOf(chain string, names []string) []int {
	parents := make([]int, len(names))
	forks := []int{-1} // the operators whose list of branches is open
	for i, name := range names {
		var separator string
		separator, chain, _ = strings.Cut(chain, name)
		forks = forks[:max(1, len(forks)-strings.Count(separator, ")"))]
		parents[i] = i - 1
		if strings.Contains(separator, "(") {
			forks = append(forks, i-1)
		} else if strings.Contains(separator, ",") {
			parents[i] = forks[len(forks)-1]
		}
	}
	return parents
}
