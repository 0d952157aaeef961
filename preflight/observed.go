package preflight

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// observation describes the values that the checks of one area examine. It returns "" if there is
// nothing to examine.
type observation func(*Case) string

// observing gives each check a default observation, which is used if the check records none. A
// check with nothing to examine is marked as skipped.
func (js judges) observing(saw observation) judges {
	for id, judge := range js {
		js[id] = func(c *Case, r *Reporter) {
			judge(c, r)
			r.defaultObservation(saw(c))
		}
	}
	return js
}

func (r *Reporter) defaultObservation(text string) {
	switch {
	case len(r.observations) > 0 || r.skipped:
	case text == "":
		r.NotAsked()
	default:
		r.Saw("", "%s", text)
	}
}

// sawSettings records the keys that a check read, or the number of keys if it scanned all of
// them. The values of secret settings are redacted.
func (r *Reporter) sawSettings(s mm2config.Settings) {
	if len(r.observations) > 0 || r.skipped {
		return
	}
	for _, key := range *s.Read {
		if v, set := s.Config[key]; set {
			r.Saw("", "%s is %q", key, brief(offsetmap.RedactSetting(key, v)))
		} else {
			r.Saw("", "%s is not set", key)
		}
	}
	if strings.HasPrefix(r.check.ID, "config/") { // else it is about the connector
		r.defaultObservation(fmt.Sprintf("%s of the connector's config", english.Count(len(s.Config), "key")))
	}
}

// brief keeps the beginning of a long value.
func brief(v string) string {
	const most = 80
	if utf8.RuneCountInString(v) <= most {
		return v
	}
	return string([]rune(v)[:most]) + "..."
}

func sawSource(c *Case) string {
	source, known := c.Facts.Source.Get()
	if !known {
		return ""
	}
	return fmt.Sprintf("cluster %s: %s with %s", source.ClusterID, topicsCounted(len(source.existing(c.Facts.Topics))), english.Count(len(c.Facts.Ranges), "partition"))
}

func sawTarget(c *Case) string {
	target, known := c.Facts.Target.Get()
	if !known {
		return ""
	}
	return fmt.Sprintf("cluster %s: %s with %s", target.ClusterID, topicsCounted(len(topicsOf(c.Facts.TargetTails))), english.Count(len(c.Facts.TargetTails), "partition"))
}

func topicsCounted(n int) string {
	return english.Count(n, "topic") + " of the migration"
}

func sawGroup(c *Case) string {
	committed, read := c.Facts.Group.Get()
	switch {
	case c.Facts.GroupID == "":
		return ""
	case read:
		return fmt.Sprintf("group %s: offsets of %s", c.Facts.GroupID, english.Count(len(committed), "partition"))
	case c.Facts.Group.IsAbsent():
		return c.Facts.noCommit()
	default:
		return ""
	}
}

func sawWorker(c *Case) string {
	w, known := c.Facts.Worker.Get()
	if !known {
		return ""
	}
	text := fmt.Sprintf("worker %s of cluster %s", w.Version, w.KafkaClusterID)
	if plugin, err := c.Facts.PluginVersion(); err == nil {
		text += ", plugin " + plugin
	}
	if id, reached := c.Facts.ProducerReached.Get(); reached {
		text += ", its producer writes to " + id
	}
	return text
}

func sawWorkers(c *Case) string {
	all, known := c.Facts.around().Workers.Get()
	if !known {
		return ""
	}
	return english.Count(len(all.Workers), "worker") + ", each sent the same requests"
}

func sawOthers(c *Case) string {
	others, known := c.Facts.around().Connectors.Get()
	if !known {
		return ""
	}
	return english.Count(len(others), "other connector") + " of the same workers"
}

func sawConnector(c *Case) string {
	f := c.Facts
	switch {
	case f.Connector.IsAbsent():
		return "no connector " + f.Name
	case !isKnown(f.Connector):
		return ""
	}
	text := fmt.Sprintf("connector %s: %s", f.Name, english.Count(len(f.config()), "setting"))
	if status, known := f.Status.Get(); known {
		text += fmt.Sprintf(", %s with %s", status.Connector.State, english.Count(len(status.Tasks), "task"))
	}
	return text
}

// sawBothConfigs needs the connector's intended config.
func sawBothConfigs(c *Case) string {
	text := sawConnector(c)
	if text == "" || c.Question.Config == nil {
		return ""
	}
	return fmt.Sprintf("%s; %s of the migration", text, english.Count(len(c.Question.Config), "setting"))
}

func sawStored(c *Case) string {
	stored, known := c.stored.Get()
	if !known {
		return ""
	}
	return fmt.Sprintf("%s of connector %s, %s",
		english.Count(len(stored.Stored)+len(stored.Foreign), "stored offset"), c.Facts.Name, english.Count(len(c.Question.Positions), "position"))
}

// sawState describes the snapshot that the positions come from. A group has no snapshot.
func sawState(c *Case) string {
	q := c.Question
	if q.Origin != offsetmap.FromSavepoint {
		return ""
	}
	text := fmt.Sprintf("checkpoint %d, %s: %s, %s",
		q.CheckpointID, offsetmap.RedactSetting("location", q.Location), english.Count(len(q.Operators), "operator"), english.Count(len(q.Warnings), "warning"))
	if end := q.Attestations.FlinkStopped; end != nil {
		text += fmt.Sprintf("; attested to have ended as %s", end.Value)
	}
	return text
}

func sawFlink(c *Case) string {
	e, asked := c.Facts.Flink.Get()
	if !asked {
		return ""
	}
	if job, known := e.Job.Get(); known {
		return fmt.Sprintf("Flink at %s: job %s is %s", e.From, describeJob(job), job.State)
	}
	return fmt.Sprintf("Flink at %s, asked for job %s", e.From, c.Facts.FlinkJob)
}

// sawBoundary describes the search around each cutover offset.
func sawBoundary(c *Case) string {
	found, looked := c.Facts.around().Delivery.Get()
	if !looked {
		return ""
	}
	var before, after int64
	for _, d := range found {
		before, after = before+d.Looked, after+d.Ahead
	}
	return fmt.Sprintf("%s before the cutover offset and %d from that offset onward, in %s, searched for on the target",
		english.Count(before, "record"), after, english.Count(len(found), "partition"))
}

// sawSinks describes the sinks in the snapshot.
func sawSinks(c *Case) string {
	q := c.Question
	text := fmt.Sprintf("%s in the state, with %s", english.Count(len(q.Sinks), "sink"), english.Count(len(preparedBy(q.Sinks)), "prepared transaction"))
	if g := q.Attestations.SinkGuarantee; g != nil {
		text += fmt.Sprintf("; attested as %s by %s", g.Value, brief(g.By))
	}
	return text
}
