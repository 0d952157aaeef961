package diagnose

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func (f measured) prefixes() {
	if f.Transforms() != "" {
		f.unknown(PrefixedNames, "its transforms ("+f.Transforms()+") may rename topics")
		return
	}
	var renamed []string
	for _, t := range f.delay.Topics {
		names, _ := preflight.TargetNamesOf(f.Config, []string{t.Topic}) // t.Target is empty after an error
		if t.Target != "" && t.Target != t.Topic && names != offsetmap.RenamedNames && !flow.IsHeartbeats(t.Topic) {
			renamed = append(renamed, t.Topic+" as "+t.Target)
		}
	}
	if len(renamed) == 0 {
		f.add(PrefixedNames, Clear, "", "no copy has a prefix")
		return
	}
	f.add(PrefixedNames, Noted,
		"Subscribe to the prefixed names, or use IdentityReplicationPolicy after checking for loops. Stored offsets survive that change, "+
			"so the new topics get only new records unless the offsets are reset.",
		"it writes %s (%s)", english.Few(renamed), setting(f.Flow, "replication.policy.class", "DefaultReplicationPolicy"))
}

func (r *run) loops(findings []offsetmap.Finding) {
	for _, f := range findings {
		row := r.rows[TopicsExploding]
		if f.Check == loops.SharedSyncs {
			row = r.rows[GroupsNotSynced]
		}
		verdict := Noted
		if f.Severity == offsetmap.Block && f.Check != loops.Alias {
			verdict = Found
		}
		if f.Unmade {
			row.unknown(f.Scope, f.Detail)
		} else {
			row.add(verdict, f.Scope, loops.Remedy(f.Check), "%s: %s", f.Check, f.Detail)
		}
	}
}

// repeatedPrefixes finds topics that a loop has created: the name has the flow's prefix twice,
// and the topic of the previous round also exists. Such topics remain after the loop is fixed.
func (r *run) repeatedPrefixes(ctx context.Context) {
	row := r.rows[TopicsExploding]
	for _, f := range r.set.Flows {
		topics, err := f.Target.Topics(ctx)
		if err != nil {
			row.unknown(f.Name, err)
			continue
		}
		separator := cmp.Or(f.Config["replication.policy.separator"], ".")
		prefix := f.SourceAlias + separator
		var made []string
		for _, topic := range topics {
			if _, rest, again := strings.Cut(topic, separator+prefix); again && strings.HasPrefix(topic, prefix) {
				if _, there := slices.BinarySearch(topics, prefix+rest); there {
					made = append(made, topic)
				}
			}
		}
		if len(made) > 0 {
			row.add(Found, f.Name, loops.Remedy(loops.GrowingNames), "%d of the %s of %s %s copied by this flow more than once: %s",
				len(made), english.Count(len(topics), "topic"), f.Target.Name, english.Agree(len(made), "was", "were"), english.Few(made))
		} else {
			row.add(Clear, f.Name, "", "no topic of %s has this flow's topic prefix twice", f.Target.Name)
		}
	}
}
