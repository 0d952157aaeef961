package loops

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (g *graph) sharedTargets() {
	twice, mixed := map[string][]string{}, map[string][]string{}
	for n, hops := range g.writers {
		for i, a := range hops {
			for _, b := range hops[:i] {
				into := mixed
				// Every connector copies heartbeats by default, and duplicate heartbeats are harmless.
				if !flow.IsHeartbeats(a.topic) && g.commonOrigin(a.node, b.node, n) {
					into = twice
				}
				flows := flowsOf([]hop{a, b})
				into[flows] = append(into[flows], a.by.to.Name+"/"+n.topic)
			}
		}
	}
	for flows, topics := range twice {
		g.add(SharedTarget, offsetmap.Block, flows, "the same records arrive twice in %s", english.Few(topics))
	}
	for flows, topics := range mixed {
		g.add(SharedTarget, offsetmap.Warn, flows, "the records of these flows are mixed in %s, so offsets there cannot be translated exactly", english.Few(topics))
	}
}

// commonOrigin reports whether some topic reaches both a and b without passing target.
func (g *graph) commonOrigin(a, b, target node) bool {
	ofA, ofB := map[node]bool{target: true}, map[node]bool{target: true}
	g.origins(a, ofA)
	g.origins(b, ofB)
	for n := range ofA {
		if n != target && ofB[n] {
			return true
		}
	}
	return false
}

func (g *graph) origins(n node, into map[node]bool) {
	if !into[n] {
		into[n] = true
		for _, h := range g.writers[n] {
			g.origins(h.node, into)
		}
	}
}

// Offset syncs are keyed only by source topic and partition. Flows that share an offset-syncs
// topic overwrite each other's syncs for topics with the same name.
func (g *graph) sharedSyncs(flows []*flow.Flow) {
	users := map[node][]*edge{}
	for i, f := range flows {
		cluster, topic, err := f.OffsetSyncs()
		if err != nil {
			g.couldNotRun(SharedSyncs, f.Name, err)
		}
		if cluster == nil {
			continue
		}
		at, e := node{cluster.ID, topic}, g.edges[i]
		for _, other := range users[at] {
			both := slices.DeleteFunc(collect.SortedKeys(e.copied), func(t string) bool { return !other.copied[t] || flow.IsHeartbeats(t) })
			scope := flowsOf([]hop{{by: e}, {by: other}})
			if len(both) > 0 {
				g.add(SharedSyncs, offsetmap.Block, scope,
					"both flows write %s/%s and overwrite each other's syncs of %s: translated offsets can skip records", cluster.Name, topic, english.Few(both))
			} else {
				g.add(SharedSyncs, offsetmap.Warn, scope, "both flows write %s/%s, which is safe only while they copy different topics", cluster.Name, topic)
			}
		}
		users[at] = append(users[at], e)
	}
}

func (g *graph) aliases(flows []*flow.Flow) {
	clusters, aliases, names := map[string][]string{}, map[string][]string{}, map[string]string{}
	use := func(alias string, c *flow.Cluster) {
		if !slices.Contains(aliases[c.ID], alias) {
			aliases[c.ID], clusters[alias], names[c.ID] = append(aliases[c.ID], alias), append(clusters[alias], c.Name), c.Name
		}
	}
	for _, f := range flows {
		if f.SourceAlias == f.TargetAlias {
			g.add(Alias, offsetmap.Block, f.Name, "source and target both have the alias %s", f.SourceAlias)
			continue
		}
		use(f.SourceAlias, f.Source)
		use(f.TargetAlias, f.Target)
	}
	for alias, all := range clusters {
		if len(all) > 1 {
			g.add(Alias, offsetmap.Warn, alias, "the alias is used for different clusters: %s", english.Few(all))
		}
	}
	for id, all := range aliases {
		if len(all) > 1 {
			g.add(Alias, offsetmap.Warn, names[id], "the cluster has several aliases (%s), so MirrorMaker 2 cannot recognize topics that came from it", english.Few(all))
		}
	}
}
