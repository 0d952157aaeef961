package preflight_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func wholeJobBreakages() map[string]breakage {
	return map[string]breakage{
		preflight.CheckNotReplaced: func(l *lab) func() {
			positions := l.question.Positions
			l.question.Positions = append(slices.Clone(positions), at("refunds", 0, 3))
			return func() { l.question.Positions = positions }
		},
		"flink/sinks": func(l *lab) func() {
			l.question.Job.Whole = true
			return func() { l.question.Job.Whole = false }
		},
		preflight.CheckLaterTopics: func(l *lab) func() {
			l.question.Job.Whole = true
			return func() { l.question.Job.Whole = false }
		},
	}
}

func TestNotReplacedNamesEachPartOfTheJobThatIsLeftOut(t *testing.T) {
	t.Parallel()
	const chain = "Source: Kafka -> Sink: Writer -> Sink: Committer"
	planned := []string{"orders", "payments"}
	for name, c := range map[string]struct {
		job      preflight.JobExtent
		vertices []string
		want     []string
	}{
		"a statement set":              {preflight.JobExtent{Topics: planned, Sources: 2, Whole: true}, []string{chain, chain}, nil},
		"another source":               {preflight.JobExtent{Topics: append(slices.Clone(planned), "refunds"), Sources: 2, Whole: true}, []string{chain, chain}, []string{"block refunds"}},
		"operators that Flink adds":    {preflight.JobExtent{Topics: planned, Sources: 1, Whole: true}, []string{"Source: src[1] -> Timestamps/Watermarks -> Calc[2] -> ConstraintEnforcer[3] -> dst[3]: Writer -> dst[3]: Committer"}, nil},
		"a second sink for all topics": {preflight.JobExtent{Topics: planned, Sources: 1, Whole: true}, []string{"Source: Kafka -> (Sink: Writer, Sink: JDBC)"}, []string{"block sinks"}},
		"a wave":                       {preflight.JobExtent{Topics: append(slices.Clone(planned), "refunds"), Sources: 2}, []string{chain, chain}, []string{"info refunds"}},
		"another cluster":              {preflight.JobExtent{Topics: planned, Sources: 1, OtherClusters: []string{"b"}, Whole: true}, []string{chain}, []string{"block cluster:b"}},
		"a stateless source":           {preflight.JobExtent{Topics: planned, Sources: 1, Whole: true}, []string{chain, "Source: Custom -> Sink: Print"}, []string{"block sources"}},
		"a topic copied twice":         {preflight.JobExtent{Topics: planned, Sources: 2, Whole: true}, []string{chain, "Source: Kafka -> (a: Writer -> a: Committer, b: Writer -> b: Committer)"}, []string{"block sinks"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var vertices []flinkrest.Vertex
			for _, name := range c.vertices {
				vertices = append(vertices, flinkrest.Vertex{Name: name})
			}
			facts := preflight.Facts{Topics: planned, Flink: offsetmap.Known(flinkrest.Evidence{Vertices: offsetmap.Known(vertices)})}
			var got []string
			for _, f := range found(preflight.Judge(facts, preflight.Question{Origin: offsetmap.FromSavepoint, Job: c.job}), preflight.CheckNotReplaced) {
				got = append(got, string(f.Severity)+" "+f.Scope)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("findings %q, want %q", got, c.want)
			}
		})
	}
}

func TestNotReplacedNeedsRecordsOfEachSinkOnTheTarget(t *testing.T) {
	t.Parallel()
	var (
		delivered = preflight.Delivery{Outcome: preflight.Delivered, Looked: 5}
		some      = preflight.Delivery{Outcome: preflight.NotDelivered, Looked: 5, Missing: 4}
		none      = preflight.Delivery{Outcome: preflight.NotDelivered, Looked: 5, Missing: 5}
		empty     = preflight.Delivery{Outcome: preflight.NothingBefore}

		separate = []flinkrest.Vertex{{ID: "a", Name: "Source: a -> Sink: x"}, {ID: "b", Name: "Source: b -> Sink: y"}}
		union    = []flinkrest.Vertex{{ID: "a", Name: "Source: a"}, {ID: "b", Name: "Source: b"}, {ID: "x", Name: "Sink: x", Inputs: "a b"}}
		noEdges  = []flinkrest.Vertex{{ID: "a", Name: "Source: a"}, {ID: "b", Name: "Source: b"}, {ID: "x", Name: "Sink: x"}, {ID: "y", Name: "Sink: y"}}
	)
	for name, c := range map[string]struct {
		vertices         []flinkrest.Vertex
		orders, payments preflight.Delivery
		blocks           string // the sink that blocks
		unproven         int
	}{
		"both on the target":              {separate, delivered, delivered, "", 0},
		"a sink that writes elsewhere":    {separate, delivered, none, `"Sink: y"`, 0},
		"a sink that lost records":        {separate, delivered, some, "", 0},
		"an empty topic":                  {separate, delivered, empty, "", 1},
		"a union with an empty topic":     {union, delivered, empty, "", 0},
		"one sink, and older records":     {union, none, none, "", 1},
		"a server that shows no edges":    {noEdges, delivered, delivered, "", 2},
		"a server that shows no vertices": {nil, delivered, delivered, "", 1},
	} {
		facts := preflight.Facts{
			Topics: []string{"orders", "payments"}, Flink: offsetmap.Known(flinkrest.Evidence{Vertices: offsetmap.Known(c.vertices)}),
			Surroundings: &preflight.Surroundings{Delivery: offsetmap.Known(map[offsetmap.TopicPartition]preflight.Delivery{
				{Topic: "orders"}: c.orders, {Topic: "payments"}: c.payments,
			})},
		}
		job := preflight.JobExtent{Sources: 2, SourceTopics: map[string][]string{"a": {"orders"}, "b": {"payments"}}, Whole: true}
		report := preflight.Judge(facts, preflight.Question{Origin: offsetmap.FromSavepoint, Job: job})
		switch got := found(report, preflight.CheckNotReplaced); {
		case c.blocks == "" && len(got) == 0:
		case c.blocks == "" || len(got) != 1 || got[0].Severity != offsetmap.Block || got[0].Scope != "sinks" || !strings.Contains(got[0].Detail, c.blocks):
			t.Errorf("%s: findings %v, want only the sink %q to block", name, got, c.blocks)
		}
		unproven := slices.DeleteFunc(found(report, "flink/sinks"), func(f offsetmap.Finding) bool { return f.Scope != "unproven" })
		if len(unproven) != c.unproven {
			t.Errorf("%s: %v, want %d sinks of which it is not known where they write", name, unproven, c.unproven)
		}
	}
}

func TestSinksSaysThatAtMostOneSinkOfAnInputIsReplaced(t *testing.T) {
	t.Parallel()
	vertices := []flinkrest.Vertex{
		{ID: "a", Name: "Source: a"},
		{ID: "b", Name: "Source: b -> Sink: alone"},
		{ID: "x", Name: "Sink: x", Inputs: "a"},
		{ID: "y", Name: "Sink: y", Inputs: "a"},
	}
	delivered := preflight.Delivery{Outcome: preflight.Delivered, Looked: 5}
	facts := preflight.Facts{
		Topics: []string{"orders", "payments"}, Flink: offsetmap.Known(flinkrest.Evidence{Vertices: offsetmap.Known(vertices)}),
		Surroundings: &preflight.Surroundings{Delivery: offsetmap.Known(map[offsetmap.TopicPartition]preflight.Delivery{
			{Topic: "orders"}: delivered, {Topic: "payments"}: delivered,
		})},
	}
	job := preflight.JobExtent{Sources: 2, SourceTopics: map[string][]string{"a": {"orders"}, "b": {"payments"}}, Whole: true}
	got := found(preflight.Judge(facts, preflight.Question{Origin: offsetmap.FromSavepoint, Job: job}), "flink/sinks")
	if len(got) != 3 {
		t.Fatalf("findings %v, want one for each of 3 sinks", got)
	}
	for _, f := range got {
		if want := !strings.Contains(f.Detail, "Sink: alone"); strings.Contains(f.Detail, "replaces at most one of them") != want {
			t.Errorf("%q: want it to say that at most one sink is replaced: %t", f.Detail, want)
		}
	}
}

func TestNotReplacedNamesTheSinkOfASourceWithoutKafkaOffsets(t *testing.T) {
	t.Parallel()
	vertices := []flinkrest.Vertex{{ID: "a", Name: "Source: Kafka -> Sink: x"}, {ID: "b", Name: "Source: Custom -> Sink: y"}}
	facts := preflight.Facts{Topics: []string{"orders"}, Flink: offsetmap.Known(flinkrest.Evidence{Vertices: offsetmap.Known(vertices)})}
	job := preflight.JobExtent{Sources: 1, SourceTopics: map[string][]string{"a": {"orders"}}, Whole: true}
	got := found(preflight.Judge(facts, preflight.Question{Origin: offsetmap.FromSavepoint, Job: job}), preflight.CheckNotReplaced)
	if len(got) != 1 || got[0].Scope != "sources" || !strings.HasSuffix(got[0].Detail, `so nothing replaces "Sink: y"`) {
		t.Errorf("findings %v, want one about the sources that names the second sink", got)
	}
}

func TestTheFindingAboutACalcExplainsIt(t *testing.T) {
	t.Parallel()
	facts := preflight.Facts{Flink: offsetmap.Known(flinkrest.Evidence{
		Job:      offsetmap.Known(flinkrest.JobSummary{State: flinkrest.Finished}),
		Vertices: offsetmap.Known([]flinkrest.Vertex{{ID: "v", Name: "Source: a[1] -> Calc[2] -> b[3]: Writer", Where: flinkrest.WhereAbsent}}),
	})}
	got := found(preflight.Judge(facts, preflight.Question{Origin: offsetmap.FromSavepoint}), "flink/vertices-beyond-copying")
	if len(got) != 1 || got[0].Severity != offsetmap.Block || !strings.HasPrefix(got[0].Detail, `operator "Calc[2]" may filter or change records`) || !strings.HasSuffix(got[0].Detail, "no WHERE clause here") {
		t.Errorf("findings %v, want one that blocks, names the Calc, and says that it has no WHERE clause", got)
	}
}
