package update

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file tells the approver of an update which records it leaves uncopied, or copies twice.

func (u *updater) note(format string, args ...any) {
	u.Notes = append(u.Notes, fmt.Sprintf(format, args...))
}

// noteConsequences sets [Update.Notes].
func (u *updater) noteConsequences(ctx context.Context) error {
	topics := slices.DeleteFunc(u.Topics(u.wanted), func(t *service.Topic) bool { return t.IsDeleted() || slices.Contains(u.Added, t.Name) })
	if len(u.Added) > 0 && u.Record.Origin != "" {
		u.note("a rollback does not return %s to Flink", english.Few(u.Added))
	}
	if u.State == statetopic.Stopped && u.Record.Phase == statetopic.Running && u.Exists && !u.does(Stop) {
		u.note("the connector is stopped already, and stays stopped")
	}
	u.noteLostState(topics)
	for _, t := range u.starting() {
		if sharing.IsStated(u.Waivers, t.Target) {
			u.note("other producers may write to %s on the target, as sharedTargets states", t.Target)
		}
	}
	if u.leavesProducerLogin() {
		u.note("the records are written with the workers' own login, which they read only when they start: " +
			"if the target's secret has changed, restart the workers before you revoke the old one")
	}
	switch {
	case u.isNew:
	case u.does(Delete) && u.IsStopped():
		return u.noteWaiting(ctx, topics)
	case u.does(Create) && slices.ContainsFunc(topics, func(t *service.Topic) bool { return t.Ends == nil }):
		u.note("if these workers have never had the connector, it continues after the last compared record, and duplicates any later copies. " +
			"To move a connector exactly, first set connector.state to stopped on its old workers")
	case u.does(Create):
		u.note("the connector continues exactly where it was stopped")
	case u.does(Start):
		return u.noteEarlierOffsets(ctx, topics)
	case u.needsOffsets && u.IsActive():
		u.note("the connector stops for a moment, so that the offsets of %s can be written", english.Few(u.Resumed))
	}
	return nil
}

// noteLostState is for the adoption of a connector whose files describe a cutover or a new copy, which would have left a record.
func (u *updater) noteLostState(topics []*service.Topic) {
	isRead := u.Store != nil && u.Store.Denied() == nil
	if u.does(Adopt) && isRead && slices.ContainsFunc(topics, func(t *service.Topic) bool { return t.IsForgotten }) {
		u.note("the state topic %s has no record of this copy, so its state was lost, unless the connector was started by hand: "+
			"earlier faults and repairs are forgotten, and a proof covers only the records that are verified again", u.Store.Topic())
	}
}

// noteWaiver names a waived finding that can cause duplicates. Losses and shared topics have their own lines.
func (u *updater) noteWaiver(f offsetmap.Finding) {
	isAboutWriter := f.Check == checkid.TargetOtherWriters || f.Check == checkid.FlinkNamesakeRunning
	if isAboutWriter && !sharing.IsStated(u.Waivers, f.Scope) {
		u.note("%s is waived for %s: %s", f.Check, f.Scope, f.Detail)
	}
}

// leavesProducerLogin reports whether the update may be meant to rotate the target's secret, which the producer would not notice.
func (u *updater) leavesProducerLogin() bool {
	isLogin := func(prefix, key string) bool {
		return strings.HasPrefix(key, prefix+"sasl.") || strings.HasPrefix(key, prefix+"ssl.key")
	}
	hasLogin := func(prefix string) bool {
		return slices.ContainsFunc(collect.SortedKeys(u.wanted), func(key string) bool { return isLogin(prefix, key) })
	}
	const ofTarget = "target.cluster."
	mayRotate := slices.ContainsFunc(u.Keys, func(key string) bool { return key == "flinkmm2.restart" || isLogin(ofTarget, key) })
	return mayRotate && hasLogin(ofTarget) && !hasLogin(mm2config.ProducerPrefix)
}

// noteWaiting names the records that the end of a stopped copy leaves on the source.
func (u *updater) noteWaiting(ctx context.Context, topics []*service.Topic) error {
	backlogs, err := verify.Backlogs(ctx, u.Snapshot, topics)
	var total int64
	var where english.ListBuilder
	for _, b := range backlogs {
		if waiting := service.ValueOf(b.Log.End) - b.Next; waiting > 0 {
			total += waiting
			where.Add("%s from offset %d", b.TopicPartition, b.Next)
		}
	}
	if total > 0 {
		u.note("up to %s never copied, because the connector is stopped: %s", english.Phrase(total, "waiting record is", "waiting records are"), &where)
	}
	return err
}

// noteEarlierOffsets is for a connector that was rewound by hand, or that returns to its earlier workers.
func (u *updater) noteEarlierOffsets(ctx context.Context, topics []*service.Topic) error {
	stored, err := u.ReadOffsets(ctx)
	var duplicates int64
	for _, t := range topics {
		for partition, stopped := range t.Ends {
			if resumes := service.ValueOf(stored[t.SourceOf(partition)].Next()); resumes >= 0 {
				duplicates += max(0, stopped.Source-resumes)
			}
		}
	}
	if duplicates > 0 && u.Record.Recreated {
		u.note("these workers have outdated offsets, which are replaced with those of the connector's stop")
	} else if duplicates > 0 {
		u.note("these workers have earlier offsets than the connector had at its stop, so it writes up to %s", english.Count(duplicates, "duplicate"))
	}
	return err
}

// lastingGaps describes the gaps that no waiver has accepted, in topics whose copy has ended.
func (u *updater) lastingGaps(ended []*service.Topic) (details []string) {
	for _, t := range ended {
		for _, gap := range u.Gaps(t) {
			if !u.Accepts(gap) {
				details = append(details, judge.DescribeFault(gap.TopicPartition, gap.Fault)+". "+gap.Advice(t))
			}
		}
	}
	return details
}
