package report

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// ErrSources is returned when a report's files do not belong together, or a required source
// is missing.
var ErrSources = hint.Sentinel(hint.Drift, "the files do not belong to one migration", "")

// Sources are the input of [New]. Only Plan and At are required.
type Sources struct {
	Plan *offsetmap.Plan
	At   time.Time      // when the report is made
	Tool offsetmap.Tool // the program that makes it
	// Journal is the migration's whole journal. Entries of other plans and connectors are
	// ignored.
	Journal []journal.Entry
	// Proof is the plan's latest proof.
	Proof *migration.Proof
	// Status is the connector's present state. It decides the verdict of a started plan, because Proof may be outdated.
	Status *migration.Status
	// Acceptance is the plan's latest acceptance list.
	Acceptance *migration.AcceptanceList
	// Boundary holds the rollback offsets, at which Flink resumes.
	Boundary *migration.FailbackOffsets
	// Preflight is the preflight from which the plan was made.
	Preflight *Preflight
	// Names supplies the names in remedies that the plan does not have, such as broker
	// addresses. Names that the plan has are taken from the plan.
	Names preflight.Names
	// Lag is the replication lag over time, oldest first. By default, it comes from the plan, the
	// journal and Proof.
	Lag []LagPoint
}

// Preflight is a preflight report with the time at which it ran.
type Preflight struct {
	At     offsetmap.Time
	Report preflight.Report
}

// New makes a report. It never silently drops a source. The error wraps:
//
//   - [ErrSources] if a required source is missing or a source does not belong to the plan;
//     the message says which and why
//   - [offsetmap.ErrEdited] or [offsetmap.ErrPlan] if the plan was edited or is not valid
func New(s Sources) (*Document, error) {
	if s.Plan == nil {
		return nil, fmt.Errorf("report: %w: there is no plan", ErrSources)
	}
	if s.At.IsZero() {
		return nil, fmt.Errorf("report: %w: the time of the report is not given", ErrSources)
	}
	if err := s.Plan.Check(); err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	if err := errors.Join(s.checkProof(), s.checkAcceptance(), s.checkBoundary(), s.checkPreflight(), s.checkLag()); err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	s.Proof = s.Proof.WithJournal(s.Plan, s.Journal)
	b := s.Plan.Body
	actions := actsOf(s.Plan, s.Journal)
	c := cutoverOf(s.Plan, s.Journal)
	d := &Document{
		APIVersion: offsetmap.APIVersion, Kind: Kind, CreatedAt: offsetmap.At(s.At), Tool: s.Tool,
		Job: jobOf(s.Plan, c.stop), Topics: topicsOf(b.Rows), Pause: pauseOf(c.entries), Timeline: c.timeline(),
		Stage: stageOf(actions), Acts: actions,
		Plan: headOf(s.Plan), Attestations: attestationsOf(b.Attestations), Findings: findingsOf(b.Findings, s.names()),
		Lag: s.lag(c), Partitions: make([]Partition, len(b.Rows)),
	}
	if start := history.Of(s.Journal, b.Connector.Name).Plan(s.Plan.Digest).Start; start != nil {
		d.Approval = &Approval{By: clean(start.Approved), At: offsetmap.At(start.At), Draft: clean(start.Draft), SetDigest: c.setDigest(start.Draft)}
	}
	d.addPreflight(s.Preflight)
	planned := make(partitionIndex, len(b.Rows))
	for i, r := range b.Rows {
		d.Partitions[i] = Partition{
			TopicPartition: r.TopicPartition, TargetTopic: r.TargetTopic, Rule: r.Rule,
			LogStart: r.LogStart, Next: r.Next, LastStable: r.LastStable, LogEnd: r.LogEnd, TargetEnd: r.TargetEnd,
			Before: r.Backup, After: r.Write.Result(), Group: r.Group, Lost: r.Lost,
		}
		planned[r.TopicPartition] = &d.Partitions[i]
	}
	d.Return = rollbackOffsetsOf(s.Boundary, planned)
	d.Totals = totalsOf(d)
	d.Proof, d.Acceptance = proofOf(s.Proof, planned), acceptanceOf(s.Acceptance)
	d.Verdict, d.Summary = d.verdict(), d.summary()
	d.addStatus(s.Status, len(history.Of(s.Journal, b.Connector.Name).Plan(s.Plan.Digest).NewStarts) > 0)
	if _, _, why := tables.CopiedTwice(d.Forecast); why != "" && d.Stage == Started {
		d.Summary += " " + why
	}
	var sinceDraft []string
	for _, f := range b.Findings {
		if f.SinceDraft != "" && !slices.Contains(sinceDraft, f.Check) {
			sinceDraft = append(sinceDraft, f.Check)
		}
	}
	if len(sinceDraft) > 0 {
		d.Summary += " Findings that are new since the approved draft: " + strings.Join(sinceDraft, ", ") + "."
	}
	for _, whole := range tables.SinkLines(b, jobgraph.Together) {
		d.Summary += " " + clean(whole)
	}
	if parts := preflight.NotReplaced(b.Findings); len(parts) > 0 {
		d.Summary += " Only part of the job is replaced. " + clean(strings.Join(parts, " "))
	}
	return d, nil
}

// clean removes credentials from URLs. Any text from a person, a worker or a broker may
// contain some.
func clean(text string) string { return offsetmap.RedactSetting("text", text) }

func headOf(p *offsetmap.Plan) Plan {
	b := p.Body
	out := Plan{
		Digest: p.Digest, CreatedAt: b.CreatedAt, ExpiresAt: b.ExpiresAt, Tool: b.Tool,
		Source: b.Source.ID, Target: b.Target.ID, Connector: b.Connector.Name, SourceAlias: b.Connector.SourceAlias, ConfigDigest: b.Connector.Config,
		Worker: b.Worker.Version, WorkerCluster: b.Worker.ClusterID, Plugin: b.Worker.PluginVersion, Isolation: b.Isolation, Earlier: []string{},
	}
	if sp := b.Savepoint; sp != nil {
		out.Savepoint = &Savepoint{Location: clean(sp.Location), CheckpointID: sp.CheckpointID, OperatorID: sp.OperatorID}
		for _, f := range sp.Files {
			if f.Name == "_metadata" {
				out.Savepoint.Metadata = f.SHA256
			}
		}
	}
	if b.Predecessor != nil {
		out.Predecessor = b.Predecessor.String()
	}
	if b.Group != nil {
		out.Group = b.Group.ID
	}
	if b.FoundGroup != nil {
		out.FoundGroup = b.FoundGroup.ID
	}
	for _, e := range b.Earlier {
		out.Earlier = append(out.Earlier, e.Digest)
	}
	return out
}

// titleOf returns the requirement of a check. It is empty for a custom check.
func titleOf(id string) string {
	c, _ := catalog.Lookup(id)
	return c.Title
}

// names returns s.Names, completed from the plan.
func (s Sources) names() preflight.Names {
	n, b := s.Names, s.Plan.Body
	n.Connector, n.Alias, n.Topics = b.Connector.Name, b.Connector.SourceAlias, map[string]string{}
	if b.Group != nil {
		n.Group = b.Group.ID
	}
	for _, r := range b.Rows {
		n.Topics[r.Topic] = r.TargetTopic
	}
	return n
}

func findingsOf(findings []offsetmap.Finding, n preflight.Names) []Finding {
	type remedyKey struct{ check, scope string }
	remedies := map[remedyKey]string{}
	for _, r := range preflight.RemediesFor(findings, n) {
		for _, scope := range r.Scopes {
			remedies[remedyKey{r.Check, scope}] = r.Text
		}
	}
	out := make([]Finding, 0, len(findings))
	for _, f := range findings {
		f.Detail = clean(f.Detail)
		if f.Accepted != nil {
			a := *f.Accepted
			a.By, a.Reason = clean(a.By), clean(a.Reason)
			f.Accepted = &a
		}
		one := Finding{Finding: f, Title: titleOf(f.Check)}
		if f.Severity != offsetmap.Info {
			one.Remedy = remedies[remedyKey{f.Check, f.Scope}]
		}
		out = append(out, one)
	}
	slices.SortStableFunc(out, func(a, b Finding) int { return a.Compare(b.Finding) })
	return out
}

// addPreflight adds the results of the checks, the deadlines and the forecast. p may be nil.
func (d *Document) addPreflight(p *Preflight) {
	if p == nil {
		d.LatestStart.Unknown = "the check results were not saved when this plan was made"
		d.LatestRollback = d.LatestStart
		return
	}
	d.Checks = &Checks{At: p.At, Results: []Check{}}
	for _, r := range p.Report.Results {
		r.Saw = cleanAll(r.Saw)
		d.Checks.Results = append(d.Checks.Results, Check{Result: r, Title: titleOf(r.Check)})
	}
	d.LatestStart, d.LatestRollback = latestOf(p.Report.LatestStart), latestOf(p.Report.LatestRollback)
	if p.Report.Forecast != nil {
		d.Forecast = new(*p.Report.Forecast)
		d.Forecast.Partitions = slices.Clone(d.Forecast.Partitions)
		for i, one := range d.Forecast.Partitions {
			d.Forecast.Partitions[i].Why = clean(one.Why)
		}
	}
}

func latestOf(deadline offsetmap.Fact[preflight.Deadline]) preflight.Latest {
	out := preflight.LatestOf(deadline)
	out.Why, out.Unknown = clean(out.Why), clean(out.Unknown)
	return out
}

func totalsOf(d *Document) Totals {
	t := Totals{Topics: len(d.Topics), Partitions: len(d.Partitions)}
	for _, p := range d.Partitions {
		if p.After.IsNone() {
			t.Cleared++
		} else {
			t.Set++
		}
		t.ToCopy += distance(p.Next, p.LogEnd)
		t.Lost += p.Lost
	}
	for _, f := range d.Findings {
		switch {
		case f.Accepted != nil:
			t.Accepted++
		case f.Severity == offsetmap.Warn:
			t.Warnings++
		}
	}
	return t
}

// distance counts the offsets from a to b, which every row of a plan has.
func distance(a, b offsetmap.NextOffset) int64 {
	n, _ := b.Sub(a)
	return n
}
