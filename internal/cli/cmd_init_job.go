package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// defaultConnector is the connector's name if neither --name nor the job's name gives one.
const defaultConnector = "flink-to-mm2"

// checkRunningJob validates the flags that go with --flink.
func (f initFlags) checkRunningJob(m *config.Migration, p *config.Problems) {
	m.Positions.From, m.NoPositions, m.Job = "savepoint", true, session.JobNamed(m.Flink.Job)
	p.Require("--job", m.Flink.Job, "the name or id of the running job")
	if _, err := m.Flink.FlinkClient(m.Flink.REST); err != nil {
		p.Add("--flink", "%w", err)
	}
	if m.Positions.Savepoint+m.Positions.Operator != "" || len(m.Topics) > 0 || f.connector.naming != "" || len(f.pathMap) > 0 {
		p.Add("--flink", "the running job shows its topics, and cutover takes the savepoint: leave out --savepoint, --operator, --path-map, --topics and --naming")
	}
	if restapi.HoldsCredentials(m.Flink.SavepointDir) {
		p.Add("--savepoint-dir", "the location contains credentials, which init does not write to a file: configure them in Flink")
	} else if dir := m.Flink.SavepointDir; dir != "" && !strings.HasPrefix(dir, "/") && !strings.Contains(dir, ":/") {
		p.Add("--savepoint-dir", "%q is relative: give a URI as Flink sees it, such as s3://bucket/savepoints or file:///savepoints", dir)
	}
}

// fromRunningJob assesses the job, and completes the migration and the template from the result.
func (a *app) fromRunningJob(ctx context.Context, m *config.Migration, t *preflight.Template, f initFlags) (*assess.Result, error) {
	known, err := parseRename(f.rename)
	if err != nil {
		return nil, err
	}
	r, err := a.options().Assess(ctx, m, known)
	if err != nil {
		return nil, assessFailure(err)
	}
	lost := func(t assess.Topic) bool { return t.Target == "" || t.TargetPartitions == 0 }
	if r.Verdict == assess.CannotBeReplaced || len(r.Topics) == 0 || slices.ContainsFunc(r.Topics, lost) {
		err := a.printAssessment(r)
		return nil, cmp.Or[error](err, &blockedError{Err: errors.New("the job's topics are not all known, so no file was written: see the verdict above")})
	}
	if r.Sources > 1 {
		return nil, &blockedError{Err: fmt.Errorf("job %q has %d sources, and one migration transfers the offsets of one\n"+
			"  -> run init for each Kafka source, with --savepoint, --operator and --isolation instead of --flink", r.JobName, r.Sources)}
	}
	if t.Isolation != "" && r.Isolation != "" && t.Isolation != r.Isolation {
		return nil, usagef("--isolation is %s, but aborted records show that the job uses %s: leave the flag out", t.Isolation, r.Isolation)
	}
	t.Isolation = cmp.Or(t.Isolation, r.Isolation, offsetmap.ReadUncommitted)
	t.Tasks = cmp.Or(t.Tasks, min(r.Parallelism, len(r.Positions)))
	m.Flink.Job, m.Flink.Name = string(r.JobID), r.JobName
	m.Connector.Name = cmp.Or(m.Connector.Name, connectorName(r.JobName))

	t.Naming = preflight.AliasInFront
	if slices.ContainsFunc(r.Topics, func(topic assess.Topic) bool { return topic.Target != t.SourceAlias+"."+topic.Source }) {
		t.Naming = preflight.KeepNames
	}
	m.Rename = map[string]string{}
	for _, topic := range r.Topics {
		if m.Topics = append(m.Topics, topic.Source); topic.Renames && t.Naming == preflight.KeepNames {
			m.Rename[topic.Source] = topic.Target
		}
	}
	for topic := range known {
		if !slices.Contains(m.Topics, topic) {
			return nil, usagef("--rename: the job does not read topic %s; it reads %s", topic, about(m.Topics))
		}
	}
	return r, nil
}

// connectorName derives a name that needs no escaping in a URL, a shell or a metric.
func connectorName(job string) string {
	const longest = 64
	name := strings.Join(strings.FieldsFunc(strings.ToLower(job), func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9')
	}), "-")
	return cmp.Or(strings.TrimRight(name[:min(len(name), longest)], "-"), defaultConnector)
}

// A proposedWaiver is a finding that the cutover will meet, and what waiving it states.
type proposedWaiver struct{ Check, Scope, Reason string }

func proposedWaivers(r *assess.Result) []proposedWaiver {
	var waivers []proposedWaiver
	for _, t := range r.Topics {
		if t.MovesKeys {
			waivers = append(waivers, proposedWaiver{"boundary/key-order", t.Source, "consumers tolerate that keys move to other partitions"})
		}
	}
	for _, op := range r.Operators {
		waivers = append(waivers, proposedWaiver{"flink/vertices-beyond-copying", op.Vertex, "the job's operators pass every record on unchanged"})
	}
	return slices.Compact(waivers)
}

// tellEdits says what is left to do in a file that was written for a running job.
func (a *app) tellEdits(m *config.Migration, d *draft, beside string) {
	edits := "attest.by, attest.autoRestartOff and attest.maxDuplicates"
	if m.Flink.SavepointDir == "" && d.Assessment.SavepointDirectory == "" {
		edits = "flink.savepointDir, " + edits
	}
	if len(proposedWaivers(d.Assessment)) > 0 {
		edits += fmt.Sprintf(", and decide on the waiver at the end of %s", m.Path)
	}
	a.note("written: %s, %s; fill in %s", m.Path, beside, edits)
}
