package jobgraph_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
)

// job returns vertices with the ids 0, 1 and so on. Each is written as "NAME" or "INPUTS => NAME".
func job(vertices ...string) (all []flinkrest.Vertex) {
	for i, name := range vertices {
		v := flinkrest.Vertex{ID: strconv.Itoa(i), Name: name}
		if inputs, rest, found := strings.Cut(name, " => "); found {
			v.Inputs = inputs
			v.Name = rest
		}
		all = append(all, v)
	}
	return all
}

func TestOf_FindsEachSinkAndItsSources(t *testing.T) {
	const x, y = "x: Writer -> x: Committer", "y: Writer -> y: Committer"
	for name, c := range map[string]struct {
		job     []flinkrest.Vertex
		sinks   string // each sink with the sources that reach it
		surplus bool
	}{
		"a chain":                   {job("Source: a -> " + x), "x: Writer<a", false},
		"a prefix":                  {job("[vertex-0]Source: a -> Map", "0 => [vertex-1]"+x), "x: Writer<a", false},
		"no chaining":               {job("Source: a", "0 => Map", "1 => x: Writer", "2 => x: Committer", "3 => x: Global Committer"), "x: Writer<a", false},
		"Flink 1.13":                {job("Source: a -> Sink Writer: x", "0 => Sink Committer: x"), "Sink Writer: x<a", false},
		"Flink 1.14":                {job("Source: a -> Sink x -> Sink Committer: x"), "Sink x<a", false},
		"a statement set":           {job("Source: a -> "+x, "Source: b -> "+y), "x: Writer<a; y: Writer<b", false},
		"a union":                   {job("Source: a", "Source: b", "0 1 => "+x), "x: Writer<ab", false},
		"a union to two sinks":      {job("Source: a", "Source: b", "0 1 => "+x, "0 1 => "+y), "x: Writer<ab; y: Writer<ab", true},
		"a union that forks":        {job("Source: a", "Source: b", "0 1 => Map -> ("+x+", "+y+")"), "x: Writer<ab; y: Writer<ab", true},
		"a part of a union":         {job("Source: a -> "+x, "Source: b", "0 1 => "+y), "x: Writer<a; y: Writer<ab", true},
		"a reused SQL source":       {job("Source: a -> (Calc[2] -> " + x + ", Calc[4] -> " + y + ")"), "x: Writer<a; y: Writer<a", true},
		"two paths to one sink":     {job("Source: a -> (Filter, Filter)", "0 0 => "+x), "x: Writer<a", false},
		"a cycle":                   {job("Source: a", "0 2 => Map", "1 => Map -> "+x), "x: Writer<a", false},
		"Beam":                      {job("Source: a -> Flat Map -> Write/ParMultiDo(KafkaWriter)"), "Write/ParMultiDo(KafkaWriter)<a", false},
		"a function that writes":    {job("Source: a -> (Map -> (" + x + ", ToRedis), " + y + ")"), "x: Writer<a; y: Writer<a; ToRedis<a", true},
		"a function in a vertex":    {job("Source: a -> "+x, "0 => ToRedis"), "x: Writer<a; ToRedis<a", true},
		"more branches than edges":  {job("Source: a -> (Map, ToRedis)", "0 => "+x), "Map<a; ToRedis<a; x: Writer<a", true},
		"a compacting file sink":    {job("Source: a -> Sink: Writer", "0 => Sink: CompactorCoordinator", "1 => Sink: CompactorOperator -> Sink: Committer"), "Sink: Writer<a", false},
		"a SQL file sink":           {job("Source: a -> StreamingFileWriter", "0 => PartitionCommitter -> end: Writer"), "StreamingFileWriter<a", false},
		"Kafka and files":           {job("Source: a -> ("+x+", StreamingFileWriter)", "0 => Sink: end"), "x: Writer<a; StreamingFileWriter<a", true},
		"a sink named end":          {job("Source: a -> "+x, "0 => Sink: end"), "x: Writer<a; Sink: end<a", true},
		"a sink named Committer":    {job("Source: a -> (" + x + ", Sink: Committer)"), "x: Writer<a; Sink: Committer<a", true},
		"a name with Committer":     {job("Source: a -> "+x, "0 => Committers: Writer -> Committers: Committer"), "x: Writer<a; Committers: Writer<a", true},
		"a name with an arrow":      {job("Source: a -> Sink: east -> west"), "Sink: east<a", false},
		"no edges":                  {job("Source: a -> Map", "Map", "x: Writer", "x: Committer"), "x: Writer<", false},
		"no edges, and a sink more": {job("Source: a", x, y), "x: Writer<; y: Writer<", true},
		"no edges, and a fork":      {job("Source: a -> ("+x+", "+y+")", "Source: b", "Source: c", "Sink: z"), "x: Writer<a; y: Writer<a; Sink: z<", true},
		"an edge from nowhere":      {job("Source: a", "7 => "+x, "7 => "+y), "x: Writer<; y: Writer<", true},
	} {
		g := jobgraph.Of(c.job, nil)
		var sinks []string
		for _, sink := range g.Sinks {
			var sources []string
			for _, source := range sink.Sources {
				sources = append(sources, strings.TrimPrefix(source.Name, "Source: "))
			}
			sinks = append(sinks, sink.Name+"<"+strings.Join(sources, ""))
		}
		if got := strings.Join(sinks, "; "); got != c.sinks || (g.Surplus() != nil) != c.surplus {
			t.Errorf("%s: sinks %q with the surplus %q, want %q and a surplus: %t", name, got, g.Surplus(), c.sinks, c.surplus)
		}
	}
}

func TestOf_ReadsARecordedJobWhoseVerticesShareTheirNames(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeFile(w, r, "testdata/1.20.3-union-to-two-sinks.json")
	}))
	defer server.Close()
	client, err := flinkrest.New(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	details, err := client.Job(t.Context(), "36be55d05996ddb1c326e87f25e45fd7")
	if err != nil {
		t.Fatal(err)
	}
	topics := map[string][]string{"6cdc5bb954874d922eaee11a8e7b5dd5": {"a"}, "cbc357ccb763df2852fee8c4fc7d55f2": {"b"}}
	const want = `"Source: Kafka Source" (a), "Source: Kafka Source" (b) reach 2 sinks ("Sink: Writer", "Sink: Writer")`
	if got := jobgraph.Of(details.Vertices, topics).Surplus(); len(got) != 1 || !strings.Contains(got[0], want) {
		t.Errorf("got %q, want one clause with %q", got, want)
	}
}

func TestGraph_SurplusUsesTheTopicsOfTheSources(t *testing.T) {
	separate := job("Source: a -> Sink: x", "Source: b -> Sink: y")
	broadcast := job("Source: a", "Source: b", "Source: rules", "0 2 => Sink: x", "1 2 => Sink: y")
	for name, c := range map[string]struct {
		job    []flinkrest.Vertex
		topics map[string][]string
		want   string
	}{
		"two topics":             {separate, map[string][]string{"0": {"t"}, "1": {"u"}}, ""},
		"one topic, read twice":  {separate, map[string][]string{"0": {"t"}, "1": {"t", "u"}}, `the records of "Source: a" (t), "Source: b" (t, u) reach 2 sinks ("Sink: x", "Sink: y")`},
		"a source without Kafka": {broadcast, map[string][]string{"0": {"t"}, "1": {"u"}}, ""},
		"an id of no vertex":     {broadcast, map[string][]string{"0": {"t"}, "1": {"u"}, "9": {"v"}}, `the records of "Source: rules" reach 2 sinks ("Sink: x", "Sink: y")`},
	} {
		got, _, _ := strings.Cut(strings.Join(jobgraph.Of(c.job, c.topics).Surplus(), "; "), ", and the connector")
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestGraph_InSinkCoversWhatNeedNotEmitRecords(t *testing.T) {
	vertices := job("Source: a -> (Filter, streaming-writer)", "0 => compact-coordinator", "1 => compact-operator -> Sink: end", "0 => Map -> ParDo(Write)")
	g := jobgraph.Of(vertices, nil)
	var got []string
	for _, v := range vertices {
		got = append(got, slices.DeleteFunc(v.Intermediate(), func(name string) bool { return g.InSink(v.ID, name) })...)
	}
	if want := []string{"Filter", "Map"}; !slices.Equal(got, want) {
		t.Errorf("the operators outside the sinks are %q, want %q", got, want)
	}
}

func TestSource_StringLeavesOutTheOptionsOfATable(t *testing.T) {
	s := &jobgraph.Source{Name: "Source: TableSourceScan(table=[[c, d, t]], fields=[id], hints=[[[OPTIONS options:{password=secret}]]])"}
	if got, want := s.String(), `"Source: TableSourceScan(table=[[c, d, t]])"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzOf(f *testing.F) {
	for _, name := range []string{"Source: a -> (Filter -> (Sink: b, c), Map)", "((()", "a)), b -> (", "(a, b)"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		v := flinkrest.Vertex{Name: name}
		if g := jobgraph.Of([]flinkrest.Vertex{v}, nil); len(g.Sinks) > len(v.Operators()) {
			t.Errorf("%q has %d sinks, want at most one for each operator", name, len(g.Sinks))
		}
	})
}
