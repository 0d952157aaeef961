package flinkrest

import (
	"regexp"
	"slices"
	"strings"
)

var indexPrefix = regexp.MustCompile(`^\[vertex-\d+\]`)

// Operators returns the names of the operators chained in the vertex, parsed from the
// vertex name. Flink joins them with " -> ", and writes "a -> (b, c -> d)" if one
// operator feeds several (StreamingJobGraphGenerator.createChainedName). An operator
// name that contains these separators outside brackets is split too. The prefix
// "[vertex-0]" of pipeline.vertex-name-include-index-prefix is removed.
func (v Vertex) Operators() []string {
	chain := indexPrefix.ReplaceAllString(v.Name, "")
	names, closed := splitChain(chain, "([{")
	if !closed { // a bracket that stays open must not hide the operators after it
		names, _ = splitChain(chain, "")
	}
	return names
}

// splitChain splits at the separators outside the given brackets, and reports whether every
// bracket was closed.
func splitChain(chain, brackets string) (names []string, closed bool) {
	const arrow = " -> "
	groups, depth, from := 0, 0, 0 // depth is that of brackets that belong to a name
	take := func(to, next int) {
		if name := strings.TrimSpace(chain[from:to]); name != "" {
			names = append(names, name)
		}
		from = next
	}
	for i := 0; i < len(chain); i++ {
		switch c := chain[i]; {
		case c == '(' && strings.TrimSpace(chain[from:i]) == "":
			groups++
			from = i + 1
		case strings.IndexByte(brackets, c) >= 0:
			depth++
		case depth > 0:
			if c == ')' || c == ']' || c == '}' {
				depth--
			}
		case c == ')' && groups > 0:
			take(i, i+1)
			groups--
		case c == ',' && groups > 0:
			take(i, i+1)
		case strings.HasPrefix(chain[i:], arrow):
			take(i, i+len(arrow))
			i = from - 1
		}
	}
	take(len(chain), len(chain))
	return names, groups+depth == 0
}

// Intermediate returns the [Vertex.Operators] that are not named like a source or a
// sink. Flink names a source "Source: …". It names a sink "Sink: …", "…: Writer" or "…:
// Committer" (FLIP-143), "Sink Writer: …" in Flink 1.13 and "Sink …" in 1.14.
func (v Vertex) Intermediate() []string {
	var out []string
	for _, name := range v.Operators() {
		if !sourceOrSink.MatchString(name) && !v.isSinkOf114(name) {
			out = append(out, name)
		}
	}
	return out
}

var sourceOrSink = regexp.MustCompile(`^(?:Source|Sink|Sink (?:Writer|Committer|Global Committer)): |: (?:Writer|Committer|Global Committer)$`)

// The operators that Flink adds to a job that only copies. SQL operators are named "Calc[2]", or
// "Calc(select=[a])" before Flink 1.15, or "[2]:Calc(select=[a])" if
// table.exec.simplify-operator-name-enabled is off.
var (
	addedByFlink  = regexp.MustCompile(`^(?:Timestamps/Watermarks|(?:\[\d+\]:)?(?:ConstraintEnforcer|NotNullEnforcer|StreamRecordTimestampInserter|WatermarkAssigner)(?:\[.*\]|\([\w ]+[=:].*\))?)$`)
	numberedCalc  = regexp.MustCompile(`^Calc\[\d+\]$`)
	anyCalc       = regexp.MustCompile(`^(?:\[\d+\]:)?Calc(?:\[\d+\]$|\(select=)`)
	selectingCalc = regexp.MustCompile(`^(?:\[\d+\]:)?Calc\(select=\[` + column + `(?:, ` + column + `)*\]\)$`)
)

// column matches a column, which may be renamed. It matches no literal and no expression.
const column = `[\pL_$][\pL\d_$]*(?: AS [\pL\d_$]+)?`

// BeyondCopying returns the [Vertex.Intermediate] operators that may run the job's own logic. It
// leaves out those that assign timestamps or enforce a table's constraints, and a SQL Calc that
// only selects columns.
//
// The name does not show what a returned operator does. A map or filter may still pass
// every record unchanged.
func (v Vertex) BeyondCopying() []string {
	var out []string
	for _, name := range v.Intermediate() {
		passive := addedByFlink.MatchString(name) || selectingCalc.MatchString(name) || v.OnlySelects && numberedCalc.MatchString(name)
		if !passive {
			out = append(out, name)
		}
	}
	return out
}

// ExplainCalc says why Flink SQL has added a Calc, and whether the plan shows a WHERE clause in the
// vertex. It quotes nothing from the SQL. It returns "" if none of the operators is a Calc.
func (v Vertex) ExplainCalc(operators ...string) string {
	if !slices.ContainsFunc(operators, anyCalc.MatchString) {
		return ""
	}
	const why = "Flink SQL adds a Calc for casts, metadata columns, expressions and WHERE clauses"
	switch v.Where {
	case WhereAbsent:
		return why + ", and the job's plan shows no WHERE clause here"
	case WherePresent:
		return why + ", and the job's plan shows a WHERE clause here"
	default:
		return why
	}
}

// Sources returns the [Vertex.Operators] that are named like a source.
func (v Vertex) Sources() []string {
	return slices.DeleteFunc(v.Operators(), func(name string) bool { return !strings.HasPrefix(name, "Source: ") })
}

// Sinks returns the [Vertex.Operators] that are named like a sink. A committer belongs to a writer,
// and is left out.
func (v Vertex) Sinks() []string {
	others := append(v.Intermediate(), v.Sources()...)
	return slices.DeleteFunc(v.Operators(), func(name string) bool { return slices.Contains(others, name) || strings.Contains(name, "Committer") })
}

// isSinkOf114 recognizes "Sink " followed by the sink's name. Users can give any operator such
// a name, so the operator must not be chained to anything but its own committer.
func (v Vertex) isSinkOf114(operator string) bool {
	sink, ok := strings.CutPrefix(operator, "Sink ")
	if !ok {
		return false
	}
	_, next, chained := strings.Cut(v.Name, operator+" -> ")
	return !chained || strings.HasPrefix(next, "Sink Committer: "+sink) || strings.HasPrefix(next, "Sink Global Committer: "+sink)
}
