package drill

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/translate"
)

// groupsOf lists the target's groups of sorted rows.
func groupsOf(rows []translate.Row) (names []string) {
	for _, row := range rows {
		names = append(names, row.TargetGroup)
	}
	return slices.Compact(names)
}

func (r *run) record(ctx context.Context) (*translate.Recording, error) {
	return translate.Record(ctx, r.from.client, r.to.client, r.from.flow,
		translate.RecordOptions{Groups: r.cfg.Groups, Previous: r.cfg.Recording, Began: r.reverseStartOffsets()})
}

func (r *run) translation(ctx context.Context, prefix string) (*translate.Plan, error) {
	recording, err := r.record(ctx)
	if err != nil {
		return nil, err
	}
	waivers := collect.Without(r.consent.Acceptances, func(a offsetmap.Acceptance) bool { return !hasPrefix(a.Check, "translate/") })
	return translate.MakePlan(ctx, r.to.client, recording, translate.PlanOptions{Prefix: prefix, Acceptances: waivers})
}

func (r *run) groupsTranslated(ctx context.Context) (string, error) {
	if !r.approved() {
		plan, err := r.translation(ctx, "")
		if err == nil {
			err = r.expectGroupsInactive(ctx, plan.Body.Rows)
		}
		if err != nil {
			return "", err
		}
		return "", r.requestApproval(&ApprovalError{Digest: plan.Digest, Groups: plan}, plan)
	}
	plan, err := statedir.Load(r.pendingFile(), translate.ReadPlan)
	if err != nil {
		return "", err
	}
	if plan.Digest != r.leg.Pending {
		return "", fmt.Errorf("%s: %w", r.pendingFile(), offsetmap.ErrEdited)
	}
	if err := r.expectGroupsInactive(ctx, plan.Body.Rows); err != nil {
		return "", err
	}
	return r.apply(ctx, plan)
}

func (r *run) apply(ctx context.Context, plan *translate.Plan) (string, error) {
	if _, err := translate.Apply(ctx, r.to.client, plan, time.Now()); err != nil {
		return "", err
	}
	r.keepWaived(plan.Body.Findings)
	r.leg.Groups, r.leg.Pending = plan.Body.Rows, ""
	offsets, repeats := map[translate.Method]int{}, map[translate.Method]int64{}
	for _, row := range plan.Body.Rows {
		offsets[row.Method]++
		repeats[row.Method] += row.RepeatsAtMost
	}
	var methods []string
	for m, n := range collect.InOrder(offsets) {
		methods = append(methods, fmt.Sprintf("%d by %s (at most %s)", n, m, english.Count(repeats[m], "repeat")))
	}
	return fmt.Sprintf("offsets committed and read back: %s; plan %s", english.Join(methods), plan.Digest), nil
}

func (r *run) shadowsTranslated(ctx context.Context) (string, error) {
	// The random prefix makes the groups safe to delete.
	plan, err := r.translation(ctx, "flinkmm2-drill-"+strings.ToLower(rand.Text()[:8])+".")
	if err != nil {
		return "", err
	}
	seen, err := r.apply(ctx, plan)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	for _, group := range groupsOf(plan.Body.Rows) {
		if _, left := r.to.admin.DeleteGroup(ctx, group); left != nil && !errors.Is(left, kerr.GroupIDNotFound) {
			err = errors.Join(err, fmt.Errorf("delete shadow group %s: %w", group, left))
		}
	}
	return seen, err
}

// use holds the signs that a group is active. A group without members shows only its commits.
type use struct{ members, committed bool }

func (r *run) uses(ctx context.Context, s *side, rows []translate.Row, offsetOf func(translate.Row) offsetmap.NextOffset) (map[string]use, error) {
	all := map[string]use{}
	var holds map[offsetmap.TopicPartition]offsetmap.NextOffset
	for _, row := range rows {
		u, known := all[row.Group]
		if !known {
			g, err := flinkstate.ReadGroup(ctx, s.admin, row.Group, r.cfg.Topics...)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", s.name, err)
			}
			u.members, holds = len(g.Members) > 0, g.Committed()
		}
		u.committed = u.committed || holds[row.Source] != offsetOf(row)
		all[row.Group] = u
	}
	return all, nil
}

// expectGroupsInactive requires that the groups are no longer in use on the source.
func (r *run) expectGroupsInactive(ctx context.Context, rows []translate.Row) error {
	uses, err := r.uses(ctx, r.from, rows, func(row translate.Row) offsetmap.NextOffset { return row.Committed })
	if err != nil {
		return err
	}
	var findings []offsetmap.Finding
	for group, u := range uses {
		switch {
		case u.members:
			findings = append(findings, block(checkReading, offsetmap.Never, group, "the group has members on the %s", r.from.name))
		case u.committed && r.leg.Has(GroupsTranslated):
			findings = append(findings, block(checkReading, offsetmap.ByScope, group,
				"the group has committed on the %s since the applications switched; if you waive this finding, the group reads those records again", r.from.name))
		case u.committed:
			findings = append(findings, block(checkReading, offsetmap.Never, group,
				"the group has committed on the %s since its offsets were translated; run again without a digest to make a new plan", r.from.name))
		}
	}
	return r.judge(findings...)
}

func (r *run) consumersSwitched(ctx context.Context) (string, error) {
	if err := r.expectGroupsInactive(ctx, r.leg.Groups); err != nil {
		return "", err
	}
	uses, err := r.uses(ctx, r.to, r.leg.Groups, func(row translate.Row) offsetmap.NextOffset { return row.Translated })
	if err != nil {
		return "", err
	}
	var findings []offsetmap.Finding
	var joined, committing int
	for group, u := range uses {
		switch {
		case u.members:
			joined++
		case u.committed:
			committing++
		default:
			findings = append(findings, block(checkNotSwitched, offsetmap.ByScope, group, "on the %s, the group has no member and has committed nothing new", r.to.name))
		}
	}
	return fmt.Sprintf("groups on the %s: %d with members, %d with new commits only", r.to.name, joined, committing), r.judge(findings...)
}
