package loops

import (
	"context"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// rounds is how often a topic must pass through one flow before its names count as growing. Two
	// passes can be intended, with filters that list each name.
	rounds = 3
	// maxTopics bounds the topics, existing and future, that are followed.
	maxTopics = 1_000_000
)

// node is a topic on the cluster with a given id.
type node struct{ cluster, topic string }

// edge is a flow or a copier.
type edge struct {
	name     string
	from, to *flow.Cluster
	route    func(topic string) (string, bool)
	copied   map[string]bool // source topics, existing and future
}

// hop is an edge taken from a node.
type hop struct {
	node
	by *edge
}

// ring is a kind of finding about a set of flows.
type ring struct{ check, flows string }

type graph struct {
	findings
	edges   []*edge // the flows in their order, then the copiers
	seen    map[node]bool
	writers map[node][]hop
	topics  map[ring][]string
	example map[ring]string
}

// Check finds the replication loops and the conflicts between flows that would occur if all
// flows of the set ran, regardless of their current state. Use [flow.Set.Remove] to exclude
// flows that will stay stopped.
func Check(ctx context.Context, s flow.Set) []offsetmap.Finding {
	g := graph{seen: map[node]bool{}, writers: map[node][]hop{}, topics: map[ring][]string{}, example: map[ring]string{}}
	for _, u := range s.Unread {
		g.couldNotRun(Cycle, u.Name, u.Reason)
	}
	for _, f := range s.Flows {
		if transforms := f.Transforms(); transforms != "" {
			g.couldNotRun(Cycle, f.Name,
				"its transforms ("+transforms+") may rename topics or drop records; exclude the connector with --without and list it under copiers")
		}
		g.edges = append(g.edges, &edge{f.Name, f.Source, f.Target, func(topic string) (string, bool) {
			if copied, _ := f.Copies(topic); !copied {
				return "", false
			}
			name, err := f.TargetTopic(topic)
			return name, err == nil // no topic can have that name
		}, map[string]bool{}})
	}
	for _, c := range s.Copiers {
		g.edges = append(g.edges, &edge{c.Name, c.Source, c.Target, func(topic string) (string, bool) {
			name, ok := c.Topics[topic]
			return name, ok
		}, map[string]bool{}})
	}
	roots := named(s)
	listed := map[string]bool{}
	for _, e := range g.edges {
		if listed[e.from.ID] {
			continue
		}
		listed[e.from.ID] = true
		topics, err := e.from.Topics(ctx)
		if err != nil {
			g.couldNotRun(Cycle, e.from.Name, err)
		}
		for _, topic := range topics {
			roots = append(roots, node{e.from.ID, topic})
		}
	}
	// Trace originals before their prefixed copies, whose names may be too long for another pass.
	slices.SortStableFunc(roots, func(a, b node) int { return len(a.topic) - len(b.topic) })
	for _, n := range roots {
		g.follow(n, nil)
	}
	if len(g.seen) >= maxTopics {
		g.couldNotRun(GrowingNames, "", "the flows would create more than a million topics")
	}
	for r, topics := range g.topics {
		what := "records are copied in an endless loop"
		if r.check == GrowingNames {
			what = "each pass through the loop creates new topics"
		}
		g.add(r.check, offsetmap.Block, r.flows, "%s: %s (topics: %s)", what, g.example[r], english.Few(topics))
	}
	for _, e := range g.edges {
		if flow.OnlyHeartbeats(collect.SortedKeys(e.copied)) {
			g.add(NoTopics, offsetmap.Warn, e.name, "the flow selects no visible topic on %s, so future or hidden topics could still form a loop", e.from.Name)
		}
	}
	g.sharedTargets()
	g.sharedSyncs(s.Flows)
	g.aliases(s.Flows)
	return g.sorted()
}

// named returns the topics that flows and copiers list by name. They count even if they do
// not exist yet, or the brokers hide them from this client.
func named(s flow.Set) (nodes []node) {
	for _, f := range s.Flows {
		for entry := range strings.FieldsFuncSeq(f.Config["topics"], func(r rune) bool { return r == ',' || r == '|' }) {
			if topic := mm2config.UnescapeDots(userfile.Trim(entry)); offsetmap.ValidateTopic(topic) == nil {
				nodes = append(nodes, node{f.Source.ID, topic})
			}
		}
	}
	for _, c := range s.Copiers {
		for _, topic := range collect.SortedKeys(c.Topics) {
			nodes = append(nodes, node{c.Source.ID, topic})
		}
	}
	return nodes
}

func (g *graph) follow(n node, path []hop) {
	if i := slices.IndexFunc(path, func(h hop) bool { return h.node == n }); i >= 0 {
		g.found(Cycle, path[i:], n)
		return
	}
	if g.seen[n] || len(g.seen) >= maxTopics {
		return
	}
	g.seen[n] = true
	for _, e := range g.edges {
		if e.from.ID != n.cluster {
			continue
		}
		name, copied := e.route(n.topic)
		if !copied {
			continue
		}
		next := node{e.to.ID, name}
		e.copied[n.topic] = true
		g.writers[next] = append(g.writers[next], hop{n, e})
		var passed []int
		for i, h := range path {
			if h.by == e && strings.HasSuffix(n.topic, h.topic) {
				passed = append(passed, i)
			}
		}
		if len(passed)+1 >= rounds {
			g.found(GrowingNames, path[passed[0]:], n)
			continue
		}
		g.follow(next, append(path, hop{n, e}))
	}
}

// found records a path that ends on the cluster where it began.
func (g *graph) found(check string, path []hop, end node) {
	r := ring{check, flowsOf(path)}
	g.topics[r] = append(g.topics[r], path[0].topic)
	if g.example[r] != "" {
		return
	}
	var stops []string
	for _, h := range path {
		stops = append(stops, h.by.from.Name+"/"+h.topic)
	}
	g.example[r] = strings.Join(append(stops, path[0].by.from.Name+"/"+end.topic), " -> ")
}

func flowsOf(hops []hop) string {
	names := map[string]bool{}
	for _, h := range hops {
		names[h.by.name] = true
	}
	return english.Join(collect.SortedKeys(names))
}
