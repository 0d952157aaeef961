package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file has the two ends of the checks: a savepoint becomes a question, and a report becomes a plan.

// QuestionOf returns the question about the job of a savepoint or checkpoint. The selector is that of
// [flinkstate.Snapshot.Select], and is empty for all sources. Add the attestations and any waivers yourself.
// If you stop the job for good, also set [JobExtent.Whole], so that whatever the connector does not replace blocks.
func QuestionOf(s *flinkstate.Snapshot, selector string) (Question, error) {
	for _, file := range s.Files {
		if file.SHA256 == "" { // plans and journals identify a savepoint by these hashes
			return Question{}, fmt.Errorf("snapshot %q: the plan needs the SHA-256 of %q: read the snapshot without flinkstate.WithoutHashes",
				withoutUser(s.Location), withoutUser(file.Name))
		}
	}
	sources, err := s.Select(selector)
	if err != nil {
		return Question{}, err
	}
	return Question{
		Origin:          offsetmap.FromSavepoint,
		Positions:       sources.Positions(),
		Job:             extentOf(s),
		Warnings:        s.Warnings,
		Kind:            s.Kind,
		KindReason:      s.KindReason,
		MetadataVersion: s.MetadataVersion,
		Location:        withoutUser(s.Location),
		CheckpointID:    s.CheckpointID,
		Operators:       s.Operators,
		Sinks:           s.Sinks,
		Savepoint:       savepointOf(s, sources),
	}, nil
}

// withoutUser drops the user and the password from a URI that Flink has stored.
func withoutUser(location string) string { return offsetmap.RedactSetting("location", location) }

// extentOf returns everything that the job of a snapshot reads.
func extentOf(s *flinkstate.Snapshot) JobExtent {
	bySource := map[string][]string{}
	for _, source := range s.Sources {
		bySource[source.OperatorID] = flinkstate.Selection{source}.Topics()
	}
	return JobExtent{
		Topics: flinkstate.Selection(s.Sources).Topics(), Sources: len(s.Sources), SourceTopics: bySource, OtherClusters: s.OtherClusters,
	}
}

// savepointOf returns what a plan records of a snapshot.
func savepointOf(s *flinkstate.Snapshot, sources flinkstate.Selection) *offsetmap.Savepoint {
	out := &offsetmap.Savepoint{
		Location: withoutUser(s.Location), MetadataVersion: s.MetadataVersion, CheckpointID: s.CheckpointID,
		OperatorID: sources[0].OperatorID, UID: sources[0].UID,
	}
	for _, source := range sources[1:] {
		out.OperatorID += "," + source.OperatorID
		out.UID = ""
	}
	for _, file := range s.Files {
		out.Files = append(out.Files, offsetmap.File{Name: withoutUser(file.Name), SHA256: file.SHA256})
	}
	return out
}

// PlanOptions configure [Report.Plan].
type PlanOptions struct {
	// Tool names your program. It is required.
	Tool offsetmap.Tool
	// Lifetime is how long the plan may be applied and started. By default, it is [offsetmap.DefaultLifetime].
	// The plan expires sooner if retention may delete records that the connector must copy.
	Lifetime time.Duration
}

// Plan returns the sealed plan of a report that [Judge] has made after the job has stopped. If a finding
// blocks, the error is [Report.Err].
func (r Report) Plan(o PlanOptions) (*offsetmap.Plan, error) {
	if r.basis.isRunning {
		return nil, errors.New("a plan needs the final offsets, but this report is about a job that is still running")
	}
	body, err := r.PlanBody(o)
	if err != nil {
		return nil, err
	}
	return offsetmap.Seal(body)
}

// PlanBody is like [Report.Plan], but does not seal the plan. It also shows what the plan of a running job would be.
func (r Report) PlanBody(o PlanOptions) (offsetmap.Body, error) {
	if err := r.Err(); err != nil {
		return offsetmap.Body{}, err
	}
	if r.basis.err != nil {
		return offsetmap.Body{}, r.basis.err
	}
	if r.basis.at.IsZero() {
		return offsetmap.Body{}, errors.New("the report was not made by Judge from observed facts")
	}
	body := r.basis.body
	body.Tool = o.Tool
	body.ExpiresAt = offsetmap.At(r.planExpiry(o.Lifetime))
	body.Group = r.Group
	body.Findings = r.Findings
	body.Rows = r.Rows
	return body, nil
}

// planExpiry returns when a plan with a lifetime expires. If less than [StartMargin] is left, source/retention
// blocks, and a plan that waives that finding gets that much time.
func (r Report) planExpiry(lifetime time.Duration) time.Time {
	lifetime = cmp.Or(lifetime, offsetmap.DefaultLifetime)
	if deadline, ends := r.LatestStart.Get(); ends {
		lifetime = min(lifetime, max(deadline.At.Sub(r.basis.at), StartMargin))
	}
	return r.basis.at.Add(lifetime)
}

// A planBasis is what a plan records of the facts and the question. A report keeps it instead of the facts, which can be large.
type planBasis struct {
	at        time.Time
	isRunning bool
	body      offsetmap.Body
	err       error // why there is no body; a finding should block for the same reason
}

func planBasisOf(f Facts, q Question) planBasis {
	body, err := bodyOf(f, q)
	return planBasis{at: f.At, isRunning: q.Running, body: body, err: err}
}

func bodyOf(f Facts, q Question) (none offsetmap.Body, _ error) {
	source, sourceKnown := f.Source.Get()
	target, targetKnown := f.Target.Get()
	worker, workerKnown := f.Worker.Get()
	connector, connectorKnown := f.Connector.Get()
	reached, producerKnown := f.ProducerReached.Get()
	if !sourceKnown || !targetKnown || !workerKnown || !connectorKnown || !producerKnown {
		return none, errors.New("some facts that the plan needs could not be determined")
	}
	digest, err := offsetmap.ConfigDigest(connector.Config)
	if err != nil {
		return none, err
	}
	plugin, err := f.PluginVersion()
	if err != nil {
		return none, err
	}
	if err := f.Active.Err(); err != nil {
		return none, fmt.Errorf("the topics that the connector has written could not be determined: %w", err)
	}
	var activeTopics []string // null in the plan if the worker does not track them
	if active, tracked := f.Active.Get(); tracked {
		activeTopics = collect.NonNil(slices.Sorted(slices.Values(active)))
	}
	body := offsetmap.Body{
		CreatedAt: offsetmap.At(f.At),
		Source:    offsetmap.Cluster{ID: source.ClusterID},
		Target:    offsetmap.Cluster{ID: target.ClusterID},
		Connector: offsetmap.Connector{Name: f.Name, SourceAlias: connector.Config[mm2config.KeySourceAlias], Config: digest, ActiveTopics: activeTopics},
		Worker: offsetmap.Worker{
			Version: worker.Version.String(), Commit: worker.Commit, ClusterID: worker.KafkaClusterID,
			PluginVersion: plugin, ProducerClusterID: reached,
		},
		Savepoint:    q.Savepoint,
		Isolation:    q.isolation(),
		Attestations: q.Attestations,
		Acceptances:  q.Acceptances,
		Earlier:      q.Earlier,
	}
	if q.Origin == offsetmap.FromPredecessor {
		body.Predecessor = new(q.Predecessor)
	}
	return body, nil
}
