package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// An assessment is what a large sample of the running job's input and output adds to the checks.
type assessment struct {
	// findings are those that only this sample can give.
	findings []offsetmap.Finding
	largest  map[string]map[string]int // see [preflight.Question.LargestRecords]
	// sample is the part that is still needed after the stop. It then comes from the journal.
	sample journal.JobSample
}

// assessRunningJob compares the input and the output of the running job. It needs a Flink server that reports metrics.
func (m *Migration) assessRunningJob(ctx context.Context, req planInput, probe preflight.Probe) assessment {
	config, topics := probe.Config, probe.Topics
	var found []offsetmap.Finding
	add := func(check string, severity offsetmap.Severity, scope, format string, args ...any) *offsetmap.Finding {
		f := blocking(check, scope, format, args...)
		f.Severity = severity
		if severity == offsetmap.Block {
			f.Acceptable = offsetmap.Exact
		}
		found = append(found, f)
		return &found[len(found)-1]
	}
	const check, notCompared = preflight.CheckNotACopy, "not proven: the job's input and output could not be compared"
	result := req.Assessment
	if server, ok := m.flink.(assess.Flink); result == nil && ok {
		names := map[string]string{}
		for _, topic := range topics {
			if name, err := preflight.TargetTopic(config, topic); err == nil && !slices.Contains(req.prior.unknownTargets, topic) {
				names[topic] = name
			}
		}
		job := req.prior.job
		if job == (flinkrest.Job{}) {
			job = m.selectedJob(ctx)
		}
		request := assess.Request{Flink: server, Job: job, Source: m.source.Options, Target: m.target.Options, Topics: names}
		var err error
		if result, err = assess.Job(ctx, request); err != nil {
			add(check, offsetmap.Warn, "", "%s: %v", notCompared, err)
		}
	}
	if result == nil {
		return assessment{findings: found}
	}
	refusals := map[string][]string{} // by source topic, or "" for the whole job
	for _, r := range result.Reasons {
		if r.Verdict == assess.CannotBeReplaced {
			refusals[r.Topic] = append(refusals[r.Topic], r.Text)
		}
		isReportedByChecks := r.Check == "" || r.Check == checkid.BoundaryKeyOrder
		if !isReportedByChecks && slices.Contains(topics, r.Topic) {
			f := add(r.Check, offsetmap.Block, r.Scope, "%s", r.Text)
			if r.Unwaivable {
				f.Acceptable = offsetmap.Never
			}
		}
	}
	for topic, reasons := range collect.InOrder(refusals) {
		add(check, offsetmap.Block, topic, "%s", strings.Join(reasons, "; "))
	}
	if result.JobID != "" && len(result.Topics) == 0 {
		add(check, offsetmap.Warn, "", "%s, because Flink's metrics show no Kafka partition", notCompared)
	}
	renames := slices.ContainsFunc(result.Topics, func(t assess.Topic) bool { return t.Renames })
	a := assessment{largest: map[string]map[string]int{}}
	a.sample.Consumers = consumers.Job{ExactlyOnce: result.ExactlyOnce, Copies: map[string]consumers.Copy{}}
	for _, t := range result.Topics {
		topic := t.Source
		a.largest[topic] = t.LargestRecord
		if !slices.Contains(topics, topic) {
			if req.Origin == offsetmap.FromGroup { // with a savepoint, flink/not-replaced reports it
				add(check, offsetmap.Warn, topic,
					"the job also reads %s, which is not in this migration; nothing will copy that topic after the job has stopped", topic)
			}
			continue
		}
		if t.Compared == 0 && t.Target == topic && renames {
			add(check, offsetmap.Warn, topic,
				"not proven: the job renames other topics, and no record of %s could be compared; check that the job writes it under the same name", topic)
		}
		if t.Compared > 0 {
			a.sample.Consumers.Copies[topic] = t.Copy()
		}
		if len(refusals) > 0 {
			continue
		}
		if t.DropsTombstones {
			a.sample.DropsTombstones = append(a.sample.DropsTombstones, topic)
		}
		if t.Foreign > 0 && t.Target != "" {
			add(checkid.TargetOtherWriters, offsetmap.Block, t.Target,
				"%d recent records of %s are not copies of records of %s, so another producer writes to it", t.Foreign, t.Target, topic)
		}
	}
	a.findings = found
	// If the caller's assessment is older than the snapshot, the job may have read the old records since.
	// The start offsets are stored with a draft and its stop, which a plan from a group does not have.
	mayBeOlder := req.Assessment != nil && req.Snapshot != nil
	if !mayBeOlder && req.Origin != offsetmap.FromGroup {
		a.sample.Starts = startOffsets(result, probe.Positions)
	}
	return a
}

// startOffsets returns the offsets below which the job has read no record and will read none. It leaves
// out those far below the positions, because the search for delivered records does not go back that far.
func startOffsets(result *assess.Result, positions []offsetmap.Position) (starts []offsetmap.Position) {
	const reach = 100
	unread := map[string]map[int32]int64{}
	for _, t := range result.Topics {
		unread[t.Source] = t.UnreadBelow
	}
	for _, p := range positions {
		next, _ := p.Next.Value() // -1 for a marker, after which the job may still read the older records
		if below := min(unread[p.Topic][p.Partition], next); below > 0 && next-below < reach {
			start, _ := offsetmap.Next(below)
			starts = append(starts, offsetmap.Position{TopicPartition: p.TopicPartition, Next: start})
		}
	}
	return starts
}

// startFindings names the records that the job has not read because they are older than the job.
func (a assessment) startFindings() []offsetmap.Finding {
	if len(a.sample.Starts) == 0 {
		return nil
	}
	var list []string
	for _, p := range a.sample.Starts {
		list = append(list, fmt.Sprintf("%s below offset %s", p.TopicPartition, p.Next))
	}
	return []offsetmap.Finding{{
		Check: checkid.BoundaryDeliveredEvidence, Severity: offsetmap.Info, Scope: a.sample.Starts[0].Topic, Acceptable: offsetmap.Never,
		Detail: "these records are older than the job, which did not read them; they were not searched for on the target, and MirrorMaker 2 will not copy them: " +
			english.List(list, 10),
	}}
}

// An assessedReader searches for the last few records of each partition, with what an assessment knows.
type assessedReader struct {
	preflight.DeliveryReader
	assessment
}

// Deliveries leaves out the records from before the job's start, and the tombstones that the job drops.
func (r assessedReader) Deliveries(ctx context.Context, req preflight.DeliveryRequest) (map[offsetmap.TopicPartition]preflight.Delivery, error) {
	req.From = map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for _, p := range r.sample.Starts {
		req.From[p.TopicPartition] = p.Next
	}
	req.DropsTombstones = r.sample.DropsTombstones
	found, err := r.DeliveryReader.Deliveries(ctx, req)
	found = maps.Clone(found)
	keysStay := map[string]bool{}
	for _, topic := range r.sample.KeysStay {
		keysStay[topic] = true
	}
	for tp, d := range found {
		if keysStay[tp.Topic] {
			d.Moved = nil
			found[tp] = d
		}
	}
	return found, err
}
