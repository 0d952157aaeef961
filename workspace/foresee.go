package workspace

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file runs the checks of the dry run for Init, so that the verdict is "ready" only if the dry run passes.

// foresee sets the blocking findings, and adds to the assessment whatever else keeps the dry run from passing.
// It fails only if ctx has ended, or if the job is in a restart loop.
func (n *initializer) foresee(ctx context.Context) error {
	d := n.found
	n.m.InheritDrain()
	findings, failure := n.runChecks(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err := n.checkRestarts(ctx, failure); err != nil {
		return err
	}
	for _, f := range findings {
		needsManifest := d.Manifest != "" && f.Check == checkid.ConnectorOtherController
		if f.Severity == offsetmap.Block && !needsManifest && !n.concernsUnknownTarget(f) {
			d.Blocking = append(d.Blocking, f)
		}
	}
	r := d.Assessment
	session.CompleteChanges(r, findings)
	settled := map[string]bool{
		checkid.FlinkNotReplaced: slices.ContainsFunc(findings, func(f offsetmap.Finding) bool { return f.Scope == jobgraph.Together }),
		checkid.BoundaryKeyOrder: n.m.DrainLimit > 0,
	}
	r.Reasons = slices.DeleteFunc(r.Reasons, func(reason assess.Reason) bool { return settled[reason.Check] })
	if len(r.Reasons) == 0 {
		r.Verdict = assess.Ready
	}
	decide := func(text, fix string) {
		r.Verdict = assess.NeedsDecision
		r.Reasons = append(r.Reasons, assess.Reason{Verdict: r.Verdict, Text: text, Fix: fix})
	}
	if r.Verdict == assess.Ready && len(d.Blocking) > 0 {
		decide("The dry run will report "+english.Count(len(d.Blocking), "blocking finding")+".", "Fix each cause, or waive its finding.")
	}
	if failure != nil {
		reader := hint.Program(program.Name, n.m.Path)
		decide("Some checks could not run, and the dry run will fail in the same way: "+reader.Message(failure), reader.Advice(failure).Fix)
	}
	if len(n.unknownTargets) > 0 {
		decide("No target topic is known for "+english.Few(n.unknownTargets)+", so the checks are incomplete.",
			"Fill in rename in the migration file.")
	}
	if n.asksIsolation {
		decide("The source may have aborted transactions, and nothing shows whether the job copies their records.",
			"Look up isolation.level in the job's source, and fill in attest.isolation.")
	}
	if d.Manifest != "" {
		decide(n.ConnectorResource+" does not exist yet.", "Create it from the generated manifest.")
	}
	if slices.ContainsFunc(findings, preflight.AnnouncesDuplicates) {
		r.Notes = append(r.Notes, "The stop of this job duplicates the records of its last seconds. attest.maxDuplicates must allow them.")
	}
	return nil
}

// runChecks returns what the dry run will find in the migration once a person has filled in the attestations.
func (n *initializer) runChecks(ctx context.Context) (_ []offsetmap.Finding, err error) {
	m := *n.m
	m.ObservationWindow = new(time.Duration)
	m.Job = flinkrest.Job{ID: flinkrest.JobID(m.Flink.Job), Name: m.Flink.Name}
	if n.TopicPattern != "" {
		m.Topics = nil
	}
	if n.existing == nil {
		m.Connector.Resource = ""
		if m.Config, err = preflight.Renamed(n.found.Connector.Config, m.Rename); err != nil {
			return nil, err
		}
	}
	// The session has no logger, because Init has already logged the warnings about the clients.
	o := n.Options
	o.Logger = nil
	o.StepsWith = []migration.Option{migration.WithLogger(n.Logger)}
	s := session.New(&m, o)
	defer s.Close()
	if err := s.DialWithoutState(ctx); err != nil {
		return nil, err
	}
	duplicates := int64(math.MaxInt64)
	if n.Attest != nil {
		duplicates = n.Attest.MaxDuplicates
	}
	const by, reason = "init", "assumed"
	attested := offsetmap.Attestations{
		AutoRestartOff: offsetmap.Attest(true, by, reason),
		Isolation:      offsetmap.Attest(n.template.Isolation, by, reason),
		MaxDuplicates:  offsetmap.Attest(duplicates, by, reason),
	}
	return s.Steps.Foresee(ctx, migration.CutoverRequest{
		Group: n.Group, Attestations: attested, Assessment: n.found.Assessment, Copies: n.copies,
		SavepointDir: m.Flink.SavepointDir, Read: s.ReadSavepoint,
	})
}

// concernsUnknownTarget reports whether a finding is about a topic that was checked under a name that is only a guess.
func (n *initializer) concernsUnknownTarget(f offsetmap.Finding) bool {
	seenInRecords := func(r assess.Reason) bool { return r.Check == f.Check && r.Scope == f.Scope }
	// The checks of the source do not use the target's name, and moved keys were seen in the copies.
	if strings.HasPrefix(f.Check, "source/") || slices.ContainsFunc(n.found.Assessment.Reasons, seenInRecords) {
		return false
	}
	if f.Check == checkid.FlinkNotReplaced && len(n.unknownTargets) > 0 {
		return n.targetMayExplain(f)
	}
	topic, _, _ := strings.Cut(f.Scope, ":")
	if tp, err := offsetmap.ParseTopicPartition(topic); err == nil && !slices.Contains(n.m.Topics, topic) {
		topic = tp.Topic
	}
	return slices.ContainsFunc(n.unknownTargets, func(unknown string) bool { return topic == unknown || topic == offsetmap.TopicScope(unknown) })
}

// targetMayExplain reports whether a finding of flink/not-replaced may disappear once the target topics are named.
func (n *initializer) targetMayExplain(f offsetmap.Finding) bool {
	r := n.found.Assessment
	switch f.Scope {
	case "sinks": // the assessment reports the sinks that are too many under any name
		return !slices.ContainsFunc(r.Reasons, func(reason assess.Reason) bool { return reason.Check == f.Check })
	case jobgraph.Unproven: // a sink without any copy on the target stays unproven
		return slices.ContainsFunc(r.Topics, func(t assess.Topic) bool { return t.Target == "" && len(t.Candidates)+t.Compared > 0 })
	default:
		return false
	}
}
