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
func (m *Migration) assessRunningJob(ctx context.Context, job flinkrest.Job, req PlanRequest, config connectrest.Config, topics []string) (
	[]offsetmap.Finding, map[string]map[string]int,
) {
	var found []offsetmap.Finding
	add := func(check string, severity offsetmap.Severity, scope, format string, args ...any) {
		f := offsetmap.Finding{Check: check, Severity: severity, Acceptable: offsetmap.Never, Scope: scope, Detail: fmt.Sprintf(format, args...)}
		if severity == offsetmap.Block {
			f.Acceptable = offsetmap.Exact
		}
		found = append(found, f)
	}
	const check, notCompared = preflight.CheckNotACopy, "not proven: the job's input and output could not be compared"
	result := req.Assessment
	if server, ok := m.flink.(assess.Flink); result == nil && ok {
		names := map[string]string{}
		for _, topic := range topics {
			if name, err := preflight.TargetTopic(config, topic); err == nil {
				names[topic] = name
			}
		}
		request := assess.Request{Flink: server, Job: job, Source: m.cfg.Source.Options, Target: m.cfg.Target.Options, Topics: names}
		var err error
		if result, err = assess.Job(ctx, request); err != nil {
			add(check, offsetmap.Warn, "", "%s: %v", notCompared, err)
		}
	}
	if result == nil {
		return found, nil
	}
	refusals := map[string][]string{} // by source topic, or "" for the whole job
	for _, r := range result.Reasons {
		if r.Verdict == assess.CannotBeReplaced {
			refusals[r.Topic] = append(refusals[r.Topic], r.Text)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(refusals)) {
		add(check, offsetmap.Block, topic, "%s", strings.Join(refusals[topic], "; "))
	}
	if result.JobID != "" && len(result.Topics) == 0 {
		add(check, offsetmap.Warn, "", "%s, because Flink's metrics show no Kafka partition", notCompared)
	}
	renames := slices.ContainsFunc(result.Topics, func(t assess.Topic) bool { return t.Renames })
	largest := map[string]map[string]int{}
	for _, t := range result.Topics {
		topic := t.Source
		largest[topic] = t.LargestRecord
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
		if len(refusals) > 0 {
			continue
		}
		if t.DropsTombstones {
			add(check, offsetmap.Warn, topic,
				"the job drops the tombstones of %s, but MirrorMaker 2 will copy them, so consumers will receive null values", topic)
		}
		if t.ChangesPartitions && !t.MovesKeys { // boundary/key-order reports keys that move
			unused := ""
			if t.TargetPartitions > t.SourcePartitions {
				unused = fmt.Sprintf(", so partitions %d and above of the target will get no records", t.SourcePartitions)
			}
			add(check, offsetmap.Info, topic,
				"the job moves records of %s to other partitions, but MirrorMaker 2 will keep each record's partition number%s", topic, unused)
		}
		if t.Foreign > 0 {
			add(checkid.TargetOtherWriters, offsetmap.Block, t.Target,
				"%d recent records of %s are not copies of records of %s, so another producer writes to it", t.Foreign, t.Target, topic)
		}
	}
	return found, largest
}
