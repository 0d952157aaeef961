package schemaids

import (
	"context"
	"fmt"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Report is the result for all flows of a [flow.Set].
type Report struct {
	Unread []flow.Unread `json:"unread"` // those of the set, and the flows that copy only heartbeats
	Flows  []FlowReport  `json:"flows"`
}

// FlowReport is the result for one flow.
type FlowReport struct {
	flow.ID
	Topics []Topic `json:"topics"`
}

// CheckAll calls [Check] for each flow that copies one of [Options.Topics]. The function
// registryOf returns the registry of the cluster with a given name. CheckAll fails if
// registryOf, Check or [flow.Set.Copying] fails.
func CheckAll(ctx context.Context, set flow.Set, registryOf func(cluster string) (Registry, error), o Options) (Report, error) {
	copying, err := set.Copying(ctx, o.Topics...)
	if err != nil {
		return Report{}, err
	}
	r := Report{Unread: collect.NonNil(set.Unread), Flows: []FlowReport{}}
	for _, f := range set.Flows {
		var chosen bool
		if o.Topics, chosen = copying[f]; !chosen {
			continue
		}
		source, err := registryOf(f.Source.Name)
		if err != nil {
			return Report{}, err
		}
		target, err := registryOf(f.Target.Name)
		if err != nil {
			return Report{}, err
		}
		topics, err := Check(ctx, f, source, target, o)
		if err != nil {
			return Report{}, err
		}
		r.Flows = append(r.Flows, FlowReport{f.ID(), topics})
		var names []string
		for _, t := range topics {
			names = append(names, t.Topic)
		}
		if len(o.Topics) == 0 && flow.OnlyHeartbeats(names) {
			r.Unread = append(r.Unread, flow.Unread{Name: f.Name, Reason: flow.ErrOnlyHeartbeats.Error()})
		}
	}
	return r, nil
}

// Err returns nil only if everything was read, and the verdict of every topic is [Verdict.OK].
func (r Report) Err() error {
	var faults []string
	for _, f := range r.Flows {
		for _, t := range f.Topics {
			if !t.Verdict.OK() {
				faults = append(faults, fmt.Sprintf("%s (%s)", t.Topic, t.Verdict))
			}
		}
	}
	for _, u := range r.Unread {
		faults = append(faults, u.Name+" (not read)")
	}
	if len(faults) == 0 {
		return nil
	}
	return fmt.Errorf("consumers on the target may fail to decode %s; the target registry needs the source's schemas under the same ids", english.Few(faults))
}
