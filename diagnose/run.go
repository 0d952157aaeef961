package diagnose

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Options tell [Run] what to expect of the replication flows.
type Options struct {
	// Window waits between the two samples. It is required.
	Window flow.Window
	// Topics lists topics that some flow must copy. Without it, a topic that a filter excludes
	// by mistake cannot be distinguished from one that is excluded on purpose.
	Topics []string
	// Groups lists groups that must have offsets on the target. By default, all groups with
	// offsets for copied topics are checked, and those that no connector syncs are [Noted].
	Groups []string
	// Acceptances, HowToAccept and Now have the same meaning as in [delay.Options].
	Acceptances []offsetmap.Acceptance
	HowToAccept func(check, scope string) string
	Now         func() time.Time
}

type run struct {
	Options
	set  flow.Set
	rows map[Symptom]*Row
	// groupSeen holds the groups that have offsets on a copied topic.
	groupSeen map[string]bool
	// incomplete means that a flow could not be read, so a group that was not seen may still exist.
	incomplete bool
}

// A measured is one flow of a run, with its delay at the end of the window.
type measured struct {
	*run
	*flow.Flow
	delay delay.Report
}

func (f measured) add(s Symptom, v Verdict, remedy, format string, args ...any) {
	f.rows[s].add(v, f.Name, remedy, format, args...)
}

func (f measured) unknown(s Symptom, why any) { f.rows[s].unknown(f.Name, why) }

// Run diagnoses all replication flows of a [flow.Set]. It observes them for [Options.Window],
// and uses the connector states at the end of that window. Run fails if [Options.Window] is
// nil, if the set is empty, or if the window or ctx ends early.
func Run(ctx context.Context, set flow.Set, o Options) (Report, error) {
	if o.Window == nil {
		return Report{}, errors.New("a diagnosis needs a window")
	}
	if len(set.Flows)+len(set.Unread) == 0 {
		return Report{}, errors.New("there is no MirrorSourceConnector to diagnose")
	}
	symptoms := []Symptom{Failed, NoNewData, Stalled, GrowingDelay, TopicsExploding, GroupsNotSynced, PrefixedNames, SourceRecreated}
	report := Report{Rows: make([]Row, len(symptoms)), Delays: []delay.Report{}}
	r := run{Options: o, set: set, rows: map[Symptom]*Row{}, groupSeen: map[string]bool{}, incomplete: len(set.Unread) > 0}
	for i, s := range symptoms {
		report.Rows[i] = Row{s, Clear, []Evidence{}}
		r.rows[s] = &report.Rows[i]
		for _, u := range set.Unread {
			r.rows[s].unknown(u.Name, u.Reason)
		}
	}
	first, errs := make([]delay.Report, len(set.Flows)), make([]error, len(set.Flows))
	looking := delay.Options{Acceptances: o.Acceptances, HowToAccept: o.HowToAccept, Now: o.Now}
	for i, f := range set.Flows {
		first[i], errs[i] = delay.Look(ctx, f, looking)
	}
	live, err := loops.Watch(ctx, set.Flows, loops.WatchOptions{Window: o.Window})
	if err != nil {
		return Report{}, err
	}
	r.refresh(ctx)
	r.failed()
	for i, f := range r.set.Flows {
		second, err := delay.Look(ctx, f, looking)
		if err := cmp.Or(errs[i], err); err != nil {
			for _, s := range []Symptom{NoNewData, Stalled, GrowingDelay, GroupsNotSynced, PrefixedNames, SourceRecreated} {
				r.rows[s].unknown(f.Name, f.Config.Scrub(err.Error()))
			}
			r.incomplete = true
			continue
		}
		m := measured{&r, f, second.Since(first[i])}
		report.Delays = append(report.Delays, m.delay)
		m.movement(ctx, second.At.Sub(first[i].At), m.copying(ctx))
		m.recreated()
		m.prefixes()
		m.groups(ctx)
	}
	r.expectedTopics(ctx)
	r.expectedGroups()
	running := flow.Set{Flows: collect.Without(r.set.Flows, (*flow.Flow).Held), Copiers: set.Copiers}
	r.loops(append(loops.Check(ctx, running), live...))
	r.repeatedPrefixes(ctx)
	return report, ctx.Err()
}
