package migration

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"regexp"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// DiffPlan describes the first difference between plan and a plan made now from req. It
// returns "" if there is none. It ignores what is expected to change: end offsets, the
// time, and the backup after Apply. It writes nothing.
//
// The error is an [*offsetmap.BlockedError] if no plan can be made now. It wraps
// [ErrDrift] if plan is for another connector.
func (m *Migration) DiffPlan(ctx context.Context, plan *offsetmap.Plan, req PlanRequest) (string, error) {
	if err := m.checkPlan(plan); err != nil {
		return "", err
	}
	now, err := m.checkAndPlan(ctx, m.planInput(req))
	if err != nil {
		return "", fmt.Errorf("plan: %w", err)
	}
	return difference(plan.Body, now.body), nil
}

// difference describes the first difference between two plans.
func difference(was, now offsetmap.Body) string {
	return cmp.Or(
		contrast("the plan was made with source cluster %s, which is now %s", was.Source.ID, now.Source.ID),
		contrast("the plan was made with target cluster %s, which is now %s", was.Target.ID, now.Target.ID),
		contrast("the plan was made with connector %s, which is now %s", was.Connector.Name, now.Connector.Name),
		contrast("the plan was made with source.cluster.alias %s, which is now %s", was.Connector.SourceAlias, now.Connector.SourceAlias),
		contrast("the plan was made with connector config digest %s, which is now %s", was.Connector.Config, now.Connector.Config),
		contrast("the plan was made with worker version %s, which is now %s", was.Worker.Version, now.Worker.Version),
		contrast("the plan was made with MirrorSourceConnector version %s, which is now %s", was.Worker.PluginVersion, now.Worker.PluginVersion),
		contrast("the plan was made with the connector's producer writing to cluster %s, which is now %s",
			was.Worker.ProducerClusterID, now.Worker.ProducerClusterID),
		stateDifference(was, now),
		unless(reflect.DeepEqual(was.Attestations, now.Attestations), "the attestations have changed"),
		unless(slices.Equal(was.Acceptances, now.Acceptances), "the waivers have changed"),
		contrast("the plan was compared with %s, and would now be compared with %s", groupName(was.Group), groupName(now.Group)),
		contrast("the plan checked %s in Flink, and would now check %s", checkedJobs(was), checkedJobs(now)),
		unless(slices.Equal(earlierDigests(was.Earlier), earlierDigests(now.Earlier)), "the earlier plans have changed"),
		rowDifference(was, now),
	)
}

// contrast formats two values, or returns "" if they are equal.
func contrast(format, was, now string) string {
	return unless(was == now, fmt.Sprintf(format, was, now))
}

// unless returns the description of a difference, or "" if there is none.
func unless(same bool, description string) string {
	if same {
		return ""
	}
	return description
}

// stateDifference compares what the positions come from.
func stateDifference(was, now offsetmap.Body) string {
	a, b := was.Savepoint, now.Savepoint
	switch {
	case !reflect.DeepEqual(was.Predecessor, now.Predecessor):
		return fmt.Sprintf("the plan takes over from %s, and would now take over from %s", history.Predecessor(was), history.Predecessor(now))
	case (a == nil) != (b == nil):
		return "the origin of the offsets has changed between a savepoint and a consumer group"
	case a == nil:
	case a.Location != b.Location || !slices.EqualFunc(a.Files, b.Files, func(x, y offsetmap.File) bool { return x.SHA256 == y.SHA256 }):
		return fmt.Sprintf("the plan was made from %s, checkpoint %d; the savepoint given now has different content or a different location", a.Location, a.CheckpointID)
	case a.OperatorID != b.OperatorID:
		return fmt.Sprintf("the plan was made from the offsets of operator %s, and would now use operator %s", a.OperatorID, b.OperatorID)
	}
	// Two clusters of a DynamicKafkaSource can have the same C, so compare the evidence too.
	// Older plans do not record it.
	x, y := findingsOf(was, checkid.FlinkStateEvidence), findingsOf(now, checkid.FlinkStateEvidence)
	if x != nil && y != nil && dynamicClusters(x[0]) != dynamicClusters(y[0]) {
		return fmt.Sprintf("the plan was based on %s; it would now be based on %s", x[0].Detail, y[0].Detail)
	}
	return ""
}

// clustersInEvidence matches both wordings that stored plans have.
var clustersInEvidence = regexp.MustCompile(`; the positions (?:are of|belong to) (.*)$`)

// dynamicClusters returns the DynamicKafkaSource clusters that a state evidence names. A plan stores
// them only in this sentence: neither its savepoint nor its rows have a field for them. The rest of
// the text follows from the savepoint's files, and its wording may change.
func dynamicClusters(f offsetmap.Finding) string {
	if m := clustersInEvidence.FindStringSubmatch(f.Detail); m != nil {
		return m[1]
	}
	return ""
}

// findingsOf returns the findings of a check in a plan.
func findingsOf(b offsetmap.Body, check string) (out []offsetmap.Finding) {
	for _, f := range b.Findings {
		if f.Check == check {
			out = append(out, f)
		}
	}
	return out
}

// checkedJobs names the Flink jobs that the plan checked.
func checkedJobs(b offsetmap.Body) string {
	var jobs []string
	for _, f := range findingsOf(b, checkid.FlinkJobEvidence) {
		jobs = append(jobs, "job "+f.Scope)
	}
	return cmp.Or(english.Join(jobs), "no job")
}

func rowDifference(was, now offsetmap.Body) string {
	if len(was.Rows) != len(now.Rows) {
		return fmt.Sprintf("the plan has %s, and now there are %d", english.Count(len(was.Rows), "partition"), len(now.Rows))
	}
	for i, b := range now.Rows {
		a := was.Rows[i]
		if a.TopicPartition != b.TopicPartition || a.TopicID != b.TopicID || a.TargetTopic != b.TargetTopic ||
			a.Next != b.Next || a.Rule != b.Rule || a.Lost != b.Lost {
			return fmt.Sprintf("the plan has %s at cutover offset %s (%s), and would now have %s at cutover offset %s (%s)", a.TopicPartition, a.Next, a.Rule, b.TopicPartition, b.Next, b.Rule)
		}
		// A missing commit has only expired. A new commit means that a consumer is active, unless the group was only found.
		if hasNewCommit := b.Group != a.Group && !b.Group.IsNone(); hasNewCommit && now.Group != nil {
			return fmt.Sprintf("%s has committed offset %s for %s, and the plan has %s: a consumer is still reading, possibly the Flink job", groupName(now.Group), b.Group, b.TopicPartition, a.Group)
		}
	}
	return ""
}

func groupName(g *offsetmap.Group) string {
	if g == nil {
		return "no group"
	}
	return "group " + g.ID
}
