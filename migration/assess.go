package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// assessRunningJob compares the input and the output of the running job, and returns the findings that
// only this comparison can give before the stop. It needs a Flink server that reports metrics.
// It also returns [preflight.Question.LargestRecords].
func (m *Migration) assessRunningJob(ctx context.Context, job flinkrest.Job, req PlanRequest, config connectrest.Config, topics []string) ([]offsetmap.Finding, map[string]map[string]int) {
	result := req.Assessment
	if server, ok := m.flink.(assess.Flink); result == nil && ok {
		names := map[string]string{}
		for _, topic := range topics {
			if name, err := preflight.TargetTopic(config, topic); err == nil {
				names[topic] = name
			}
		}
		var err error
		result, err = assess.Job(ctx, assess.Request{Flink: server, Job: job, Source: m.cfg.Source.Options, Target: m.cfg.Target.Options, Topics: names})
		if err != nil {
			return []offsetmap.Finding{{
				Check: preflight.CheckNotACopy, Severity: offsetmap.Warn, Acceptable: offsetmap.Never,
				Detail: fmt.Sprintf("not proven: the job's input and output could not be compared: %v", err),
			}}, nil
		}
	}
	if result == nil {
		return nil, nil
	}
	var found []offsetmap.Finding
	block := func(check, scope, detail string) {
		found = append(found, offsetmap.Finding{Check: check, Severity: offsetmap.Block, Acceptable: offsetmap.Exact, Scope: scope, Detail: detail})
	}
	reasons := map[string][]string{} // by source topic, or "" for the whole job
	for _, r := range result.Reasons {
		if r.Verdict == assess.CannotBeReplaced {
			reasons[r.Topic] = append(reasons[r.Topic], r.Text)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(reasons)) {
		block(preflight.CheckNotACopy, topic, strings.Join(reasons[topic], "; "))
	}
	warn := func(scope, detail string) {
		found = append(found, offsetmap.Finding{Check: preflight.CheckNotACopy, Severity: offsetmap.Warn, Acceptable: offsetmap.Never, Scope: scope, Detail: detail})
	}
	largest := map[string]map[string]int{}
	if result.JobID != "" && len(result.Topics) == 0 {
		warn("", "not proven: the job's input and output could not be compared, because Flink's metrics show no Kafka partition")
	}
	for _, t := range result.Topics {
		largest[t.Source] = t.LargestRecord
		if !slices.Contains(topics, t.Source) {
			if req.Origin == offsetmap.FromGroup { // with a savepoint, flink/not-replaced reports it
				warn(t.Source, fmt.Sprintf("the job also reads %s, which is not in this migration; nothing will copy that topic after the job has stopped", t.Source))
			}
			continue
		}
		if t.Compared == 0 && t.Target == t.Source && slices.ContainsFunc(result.Topics, func(other assess.Topic) bool { return other.Renames }) {
			warn(t.Source, fmt.Sprintf("not proven: the job renames other topics, and no record of %s could be compared; check that the job writes it under the same name", t.Source))
		}
		if t.DropsTombstones && len(reasons) == 0 {
			warn(t.Source, fmt.Sprintf("the job drops the tombstones of %s, but MirrorMaker 2 will copy them, so consumers will receive null values", t.Source))
		}
		if t.ChangesPartitions && !t.MovesKeys && len(reasons) == 0 { // boundary/key-order reports keys that move
			detail := fmt.Sprintf("the job moves records of %s to other partitions, but MirrorMaker 2 will keep each record's partition number", t.Source)
			if t.TargetPartitions > t.SourcePartitions {
				detail += fmt.Sprintf(", so partitions %d and above of the target will get no records", t.SourcePartitions)
			}
			found = append(found, offsetmap.Finding{Check: preflight.CheckNotACopy, Severity: offsetmap.Info, Acceptable: offsetmap.Never, Scope: t.Source, Detail: detail})
		}
		if t.Foreign > 0 && len(reasons) == 0 {
			block(checkid.TargetOtherWriters, t.Target, fmt.Sprintf("%d recent records of %s are not copies of records of %s, so another producer writes to it", t.Foreign, t.Target, t.Source))
		}
	}
	return found, largest
}
