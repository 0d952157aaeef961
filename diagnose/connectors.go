package diagnose

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func path(c flow.Connector) string { return "/connectors/" + url.PathEscape(c.Name) }

// setting formats a setting as KEY=VALUE.
func setting(c *flow.Flow, key, def string) string {
	if value, set := c.Config[key]; set {
		return key + "=" + value
	}
	return key + "=" + def
}

// refresh reads the states again, because a task may have failed during the window. It does not
// modify the caller's set.
func (r *run) refresh(ctx context.Context) {
	s := &r.set
	s.Connectors, s.Flows, s.Checkpoints = slices.Clone(s.Connectors), slices.Clone(s.Flows), slices.Clone(s.Checkpoints)
	for i, c := range s.Connectors {
		if c.Connect == nil {
			continue
		}
		status, err := c.Connect.Status(ctx, c.Name)
		if err != nil {
			r.rows[Failed].unknown(c.Name, c.Config.Scrub(err.Error()))
			continue
		}
		s.Connectors[i].Status = status
		for _, flows := range [][]*flow.Flow{s.Flows, s.Checkpoints} {
			if j := slices.IndexFunc(flows, func(f *flow.Flow) bool { return f.Connect == c.Connect && f.Name == c.Name }); j >= 0 {
				flows[j] = new(*flows[j])
				flows[j].Status = status
			}
		}
	}
}

func (r *run) failed() {
	row := r.rows[Failed]
	for _, c := range r.set.Connectors {
		if c.Connect == nil {
			row.unknown(c.Name, "the connector has no REST API, so its state is unknown: see its log")
			continue
		}
		remedy := "Fix the cause, then POST " + path(c) + "/restart?includeTasks=true&onlyFailed=true."
		before := len(row.Evidence)
		if s := c.Status.Connector; s.State == connectrest.StateFailed {
			row.add(Found, c.Name, remedy, "the connector is FAILED on %s: %s", s.WorkerID, rootCause(c.Config.Scrub(s.Trace)))
		} else if s.State != connectrest.StateRunning && !c.Held() {
			row.add(Unknown, c.Name, "Diagnose again after the rebalance or restart.", "the connector is %s", s.State)
		}
		for _, t := range c.Status.Tasks {
			if t.State == connectrest.StateFailed {
				row.add(Found, c.Name, remedy, "task %d is FAILED on %s: %s", t.ID, t.WorkerID, rootCause(c.Config.Scrub(t.Trace)))
			}
		}
		if len(row.Evidence) == before {
			row.add(Clear, c.Name, "", "%s, tasks: %d", c.Status.Connector.State, len(c.Status.Tasks))
		}
	}
}

// rootCause returns the innermost exception of a Java stack trace.
func rootCause(trace string) string {
	causes := strings.Split(trace, "\nCaused by: ")
	first, _, _ := strings.Cut(causes[len(causes)-1], "\n")
	return restapi.Line(first, 400)
}

// copying finds reasons why a flow copies nothing. It returns the partitions whose lack of
// progress those reasons explain.
func (f measured) copying(ctx context.Context) map[offsetmap.TopicPartition]bool {
	row := f.rows[NoNewData]
	before := len(row.Evidence)
	if flow.OnlyHeartbeats(f.delay.TopicNames()) {
		f.add(NoNewData, Found, "Correct the topics setting: each entry is a regular expression that must match a whole name. Pass --topic NAME to see why a topic is excluded.",
			"the flow copies no topic of %s (%s)", f.Source.Name, setting(f.Flow, "topics", ".*"))
	}
	if meant, err := f.set.ClusterAt(f.Config, "target.cluster.bootstrap.servers"); err != nil {
		f.unknown(NoNewData, err)
	} else if meant.ID != f.Target.ID {
		f.add(NoNewData, Found, "Run the connector on the target cluster's workers, or set producer.override.bootstrap.servers.",
			"the connector's target is %s, but its producer writes to %s", meant.Name, f.Target.Name)
	}
	idle, err := f.withoutTask(ctx)
	if err != nil {
		f.unknown(NoNewData, f.Config.Scrub(err.Error()))
	}
	var doubtful, quiet []string
	for _, t := range f.delay.Topics {
		noProgress := t.State == delay.Stalled || t.State == delay.Unknown
		switch {
		case len(t.Partitions) == 0, f.Connect == nil && noProgress:
			doubtful = append(doubtful, t.Topic)
		case t.State == delay.Idle:
			quiet = append(quiet, t.Topic)
		}
	}
	if len(doubtful) > 0 {
		f.unknown(NoNewData, "it is not known whether a task copies "+english.Few(doubtful))
	}
	if tolerance, err := preflight.ConfigValue(f.Config, "errors.tolerance", "none"); err != nil || !strings.EqualFold(tolerance, "none") {
		f.add(NoNewData, Noted, "Set errors.tolerance=none.",
			"with %s, records that the target rejects may be dropped, and this report cannot detect that", setting(f.Flow, "errors.tolerance", ""))
	}
	if len(row.Evidence) == before {
		detail := fmt.Sprintf("topics selected: %d", len(f.delay.Topics))
		if len(quiet) > 0 {
			detail += "; the source has nothing new in " + english.Few(quiet)
		}
		f.add(NoNewData, Clear, "", "%s", detail)
	}
	return idle
}

// withoutTask reports and returns the partitions that no running task copies.
func (f measured) withoutTask(ctx context.Context) (map[offsetmap.TopicPartition]bool, error) {
	out := map[offsetmap.TopicPartition]bool{}
	if f.Connect == nil {
		return out, nil
	}
	tasks, err := f.Connect.Tasks(ctx, f.Name)
	if err != nil {
		return nil, err
	}
	assigned, err := connectrest.MirrorSourceAssigned(tasks)
	if err != nil {
		return nil, err
	}
	var unassigned, down []string
	for _, t := range f.delay.Topics {
		for _, p := range t.Partitions {
			id, ok := assigned[p.TopicPartition]
			running := slices.ContainsFunc(f.Status.Tasks, func(t connectrest.TaskStatus) bool {
				return t.ID == id && t.State == connectrest.StateRunning
			})
			switch {
			case !ok:
				unassigned = append(unassigned, p.String())
			case f.Held() || !running:
				down = append(down, p.String())
			default:
				continue
			}
			out[p.TopicPartition] = true
		}
	}
	if f.Held() {
		f.add(NoNewData, Found, "If the connector should run, check for loops, then PUT "+path(f.Connector)+"/resume.",
			"the connector is %s", f.Status.Connector.State)
		return out, nil
	}
	if len(down) > 0 {
		f.add(NoNewData, Found, "See GET "+path(f.Connector)+"/status. An UNASSIGNED task waits for scheduled.rebalance.max.delay.ms.",
			"the task of %s is not RUNNING", english.Few(down))
	}
	if len(unassigned) > 0 {
		f.add(NoNewData, Found, "Wait for the next topic refresh, or POST "+path(f.Connector)+"/restart. If that does not help, the worker's log says why it cannot list or create the topics.",
			"selected, but not assigned to any task: %s (%s, %s)", english.Few(unassigned),
			setting(f.Flow, "refresh.topics.enabled", "true"), setting(f.Flow, "refresh.topics.interval.seconds", "600"))
	}
	return out, nil
}

func (r *run) expectedTopics(ctx context.Context) {
	if len(r.Topics) == 0 {
		return
	}
	topics := collect.SortedUnique(r.Topics)
	row, reasons, verdict := r.rows[NoNewData], map[string][]string{}, Found
	if len(r.set.Unread) > 0 {
		verdict = Unknown
	}
	for _, f := range r.set.Flows {
		all, err := f.Source.Topics(ctx)
		if err != nil {
			row.unknown(f.Name, err)
			return
		}
		for _, topic := range topics {
			copied, why := f.Copies(topic)
			if !slices.Contains(all, topic) {
				copied, why = false, f.Source.Name+" has no such topic"
			}
			if !copied {
				reasons[topic] = append(reasons[topic], fmt.Sprintf("%s (%s): %s", f.Name, setting(f, "topics", ".*"), why))
			}
		}
	}
	for _, topic := range topics {
		if all := reasons[topic]; len(all) > 0 && len(all) == len(r.set.Flows) {
			row.add(verdict, topic, "Correct topics or topics.exclude of the flow that should copy it.", "no flow copies it: %s", strings.Join(all, "; "))
		}
	}
}
