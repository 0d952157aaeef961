package drill

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/loops"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// ErrFlowsLeftOut is returned when [Config.Flows] is nil although it was set when an earlier
// call completed a step.
var ErrFlowsLeftOut = errors.New("an earlier run was given additional replication flows to check; without those flows, a loop could be missed")

func isLoopCheck(check string) bool { return hasPrefix(check, "loop/", "clash/") }

// expectNoLoop uses package loops to check what would happen if the connector of each side ran
// instead of the opposite one. Preflight sees only the connectors on the same workers.
func (r *run) expectNoLoop(ctx context.Context, sides ...*side) error {
	var findings []offsetmap.Finding
	for _, s := range sides {
		set, err := r.flowsWith(ctx, s)
		if err != nil {
			return fmt.Errorf("read the flows that would run alongside %s: %w", s.Connector, err)
		}
		findings = append(findings, loops.Check(ctx, set)...)
	}
	// Waivers from earlier gates still apply, or the finding would block again during the outage.
	waivers := slices.Concat(r.consent.Acceptances, r.from.Acceptances, r.to.Acceptances)
	for _, leg := range r.report.Legs {
		for _, p := range leg.Passed {
			for _, f := range p.Accepted {
				if f.Accepted != nil {
					waivers = append(waivers, *f.Accepted)
				}
			}
		}
	}
	slices.SortFunc(findings, offsetmap.Finding.Compare)
	return r.judgeBy(waivers, slices.Compact(findings))
}

// flowsWith returns the flows that run once a side's connector runs and the reverse one does not.
func (r *run) flowsWith(ctx context.Context, runs *side) (flow.Set, error) {
	all, err := r.allFlows(ctx)
	if err != nil {
		return flow.Set{}, err
	}
	set := flow.Set{Clusters: all.Clusters, Copiers: all.Copiers}
	own := collect.Without(all.Connectors, func(c flow.Connector) bool { return !r.from.owns(c) && !r.to.owns(c) })
	copies := func(c flow.Connector) bool {
		return !c.Held() && !slices.ContainsFunc(own, func(o flow.Connector) bool { return same(c, o) })
	}
	for _, f := range all.Flows {
		if copies(f.Connector) && !slices.ContainsFunc(set.Flows, func(o *flow.Flow) bool { return same(f.Connector, o.Connector) }) {
			set.Flows = append(set.Flows, f)
		}
	}
	for _, u := range all.Unread {
		named := collect.Without(all.Connectors, func(c flow.Connector) bool { return c.Name != u.Name })
		if len(named) == 0 || slices.ContainsFunc(named, copies) {
			set.Unread = append(set.Unread, u)
		}
	}
	plugins, err := runs.Connect.Plugins(ctx)
	if err != nil {
		return flow.Set{}, err
	}
	version, err := preflight.Facts{Plugins: offsetmap.Known(plugins)}.MirrorVersion()
	if err != nil {
		return flow.Set{}, err
	}
	set.Add(flow.Connector{Name: runs.Connector, Config: runs.Config, Version: version})
	return set, nil
}

// allFlows may hold a connector several times: the same workers can be named more than once.
func (r *run) allFlows(ctx context.Context) (all flow.Set, err error) {
	if r.cfg.Flows != nil {
		if all, err = r.cfg.Flows(ctx); err != nil {
			return all, err
		}
	}
	sides := []*side{r.from, r.to}
	for i, s := range sides {
		other := sides[1-i]
		c, err := flow.NewCluster(ctx, s.name, s.client)
		if err != nil {
			return all, err
		}
		// Add the addresses that the workers use for the cluster. Preflight validates them.
		c.Addresses = slices.Concat(c.Addresses, mm2config.SplitList(s.Config[mm2config.KeySourceBootstrap]),
			mm2config.SplitList(other.Config[mm2config.KeyTargetBootstrap]), mm2config.SplitList(other.Config["producer.override.bootstrap.servers"]))
		all.Clusters = append(all.Clusters, c)
	}
	for _, s := range sides {
		if err := all.AddConnect(ctx, s.Connect); err != nil {
			return all, err
		}
	}
	return all, nil
}

func (s *side) owns(c flow.Connector) bool { return c.Connect == s.Connect && c.Name == s.Connector }

// same reports whether a and b are one connector read twice, and not a copy on other workers.
func same(a, b flow.Connector) bool {
	return a.Name == b.Name && a.Status.Connector == b.Status.Connector && maps.Equal(a.Config, b.Config)
}
