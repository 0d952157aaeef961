package delay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Sample is the delay of all flows of a [flow.Set].
type Sample struct {
	Unread []flow.Unread `json:"unread"` // those of the set, and the flows that could not be measured
	Flows  []FlowReport  `json:"flows"`
}

// FlowReport is the delay of one flow in a [Sample].
type FlowReport struct {
	flow.ID
	Delay Report `json:"delay"`
}

// LookAll calls [Look] for each flow that copies one of [Options.Topics], and compares each
// report with the flow's report in earlier, which may be the zero Sample. It fails as
// [flow.Set.Copying] does, or if ctx ends.
func LookAll(ctx context.Context, set flow.Set, o Options, earlier Sample) (Sample, error) {
	copying, err := set.Copying(ctx, o.Topics...)
	if err != nil {
		return Sample{}, err
	}
	s := Sample{Unread: collect.NonNil(set.Unread), Flows: []FlowReport{}}
	for _, f := range set.Flows {
		var chosen bool
		if o.Topics, chosen = copying[f]; !chosen {
			continue
		}
		r, err := Look(ctx, f, o)
		if err == nil && len(o.Topics) == 0 && flow.OnlyHeartbeats(r.TopicNames()) {
			err = flow.ErrOnlyHeartbeats
		}
		if err != nil {
			s.Unread = append(s.Unread, flow.Unread{Name: f.Name, Reason: f.Config.Scrub(err.Error())})
			continue
		}
		if i := slices.IndexFunc(earlier.Flows, func(e FlowReport) bool { return e.ID == f.ID() }); i >= 0 {
			r = r.Since(earlier.Flows[i].Delay)
		} else if len(earlier.Unread) > 0 {
			r = r.Since(Report{}) // a stall is not ruled out
		}
		s.Flows = append(s.Flows, FlowReport{f.ID(), r})
	}
	return s, ctx.Err()
}

// Check returns an error if anything could not be read, or if a topic may have lost records, is
// [Stalled] or [Unknown], or has a delay of limit or more. A limit of zero requires every record
// to be copied, and a negative limit allows any delay.
func (s Sample) Check(limit time.Duration) error {
	var faults []string
	for _, u := range s.Unread {
		faults = append(faults, u.Name+" could not be read")
	}
	for _, f := range s.Flows {
		for _, t := range f.Delay.Topics {
			if slices.ContainsFunc(t.Partitions, func(p Partition) bool { return p.Expired+p.Skipped > 0 }) {
				faults = append(faults, t.Topic+" may have lost records")
			}
			inTime := t.Seconds != nil && *t.Seconds < limit.Seconds()
			if t.State == Stalled || t.State == Unknown {
				faults = append(faults, fmt.Sprintf("%s is %s", t.Topic, t.State))
			} else if limit >= 0 && t.Waits() && !inTime {
				faults = append(faults, fmt.Sprintf("the replication delay of %s is not within %s", t.Topic, limit))
			}
		}
	}
	if len(faults) > 0 {
		return errors.New(english.Few(faults))
	}
	return nil
}
