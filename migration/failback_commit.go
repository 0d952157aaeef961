package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const readBackPause = 200 * time.Millisecond

// commit sends all offsets in one request and reads them back, with a journal entry before
// and after. It sends nothing if another process wrote to the journal after validation,
// because that process may have started the connector.
func (m *Migration) commit(ctx context.Context, plan *offsetmap.Plan, r GroupFailback, entries int, note string, before, want history.Ends) error {
	intent := journal.Entry{
		Act: journal.OpFailback, Form: journal.FormGroup, Plan: plan.Digest, Group: r.Group, Savepoint: history.SavepointID(plan.Body.Savepoint), Approved: r.FlinkStopped.By,
		Request: &journal.Request{Method: "OffsetCommit", Path: r.Group, Partitions: len(want)},
		Detail:  fmt.Sprintf("%s; Flink attested %s: %s", english.Count(len(want), "partition"), r.FlinkStopped.Value, r.FlinkStopped.Reason),
	}
	sent := false
	err := m.performAfter(ctx, entries, intent, func(ctx context.Context) error {
		sent = true
		offsets := kadm.Offsets{}
		for tp, next := range want {
			at, _ := next.Value()
			offsets.Add(kadm.Offset{Topic: tp.Topic, Partition: tp.Partition, At: at, LeaderEpoch: -1, Metadata: note})
		}
		answer, lost := m.cfg.Source.Admin.CommitOffsets(ctx, r.Group, offsets)
		return m.readBackGroup(ctx, sentCommit{group: r.Group, before: before, want: want, lost: lost, refused: groupRefusals(answer)})
	})
	switch {
	case errors.Is(err, ErrConflict):
		return fmt.Errorf("%w, nothing was committed: %w", ErrDrift, err)
	case err != nil && !sent:
		return fmt.Errorf("nothing was committed: %w", err)
	default:
		return err
	}
}

// sentCommit is a commit request and its response.
type sentCommit struct {
	group        string
	before, want history.Ends
	lost         error // why there was no response
	refused      refusals
}

// readBackGroup determines the outcome of a commit by reading the group. It does not trust
// the response, even a successful one.
func (m *Migration) readBackGroup(ctx context.Context, c sentCommit) error {
	open := errors.Join(c.lost, c.refused.uncertain) // why it may still arrive
	topics := map[string]bool{}
	for tp := range c.want {
		topics[tp.Topic] = true
	}
	for deadline := m.now().Add(m.readBack); ; {
		committed, err := m.committedOffsets(ctx, c.group, slices.Sorted(maps.Keys(topics)))
		if err == nil && hasCommitted(committed, c.want) {
			return nil
		}
		final := !m.now().Before(deadline) || ctx.Err() != nil || isPermanentRefusal(err)
		matching, taken := 0, 0
		for tp, next := range c.want {
			if committed[tp] == next {
				matching++
				if c.before[tp] != next {
					taken++
				}
			}
		}
		stage := fmt.Sprintf("group %s has the rollback offsets of %d of %d partitions", c.group, matching, len(c.want))
		switch {
		case !final && (err != nil || open != nil || c.refused.n == 0):
		case err != nil:
			return fmt.Errorf("%w: the offsets of group %s could not be read back: %w", ErrOutcomeUnknown, c.group, errors.Join(open, err))
		case c.lost != nil:
			return fmt.Errorf("%w: the response to the commit was lost, and %s; the rest may still be committed: %w", ErrOutcomeUnknown, stage, open)
		case open != nil:
			return fmt.Errorf("%w: the brokers neither confirmed nor rejected the commit, and %s; the rest may still be committed: %w", ErrOutcomeUnknown, stage, open)
		case c.refused.n == len(c.want) && taken == 0:
			return fmt.Errorf("the brokers refused the commit, and nothing was changed: %w", c.refused.permanent)
		case c.refused.n > 0:
			return &sentError{fmt.Errorf("%w: the brokers refused some offsets; %s, so do not start Flink from this group: %w", ErrPartlyCommitted, stage, c.refused.permanent)}
		default:
			return &sentError{&RefusedError{Act: string(engine.CommitToGroup), Before: []string{"commit"}, kind: ErrDrift, Findings: []offsetmap.Finding{{
				Check: checkid.RollbackGroupActive, Severity: offsetmap.Block, Acceptable: offsetmap.Never,
				Detail: fmt.Sprintf("the brokers accepted the commit, but %s later %s: another client is committing to the group", m.readBack, stage),
			}}}}
		}
		if err := m.sleep(ctx, readBackPause); err != nil {
			return fmt.Errorf("%w: the offsets of group %s were not read back: %w", ErrOutcomeUnknown, c.group, errors.Join(open, err))
		}
	}
}

// sentError is the error of an operation that was at least partly performed. The journal
// must not record such an operation as failed.
type sentError struct{ error }

func (e *sentError) Unwrap() error { return e.error }

// isPermanentRefusal reports whether err is a permanent refusal: a retry cannot succeed, and the
// request cannot take effect later.
func isPermanentRefusal(err error) bool {
	refusal, ok := errors.AsType[*kerr.Error](err)
	return ok && !refusal.Retriable && !errors.Is(err, kerr.UnknownServerError)
}

// refusals describes the n partitions that a response refuses.
type refusals struct {
	n         int
	permanent error // permanent refusals, by reason
	// uncertain has the refusals whose outcome is uncertain. A coordinator returns these if it
	// could not replicate its write in time, and the write may still have taken effect
	// (GroupCoordinator turns NOT_ENOUGH_REPLICAS_AFTER_APPEND into
	// COORDINATOR_NOT_AVAILABLE, and a storage error into NOT_COORDINATOR).
	uncertain error
}

// groupRefusals groups the refused partitions by reason. Usually all have the same reason.
func groupRefusals(answer kadm.OffsetResponses) (r refusals) {
	var reasons []error
	of := map[string][]string{}
	for _, o := range answer.Sorted() {
		if o.Err == nil {
			continue
		}
		r.n++
		if of[o.Err.Error()] == nil {
			reasons = append(reasons, o.Err)
		}
		of[o.Err.Error()] = append(of[o.Err.Error()], fmt.Sprintf("%s-%d", o.Topic, o.Partition))
	}
	for _, reason := range reasons {
		named := fmt.Errorf("%s: %w", strings.Join(of[reason.Error()], ", "), reason)
		if isPermanentRefusal(reason) {
			r.permanent = errors.Join(r.permanent, named)
		} else {
			r.uncertain = errors.Join(r.uncertain, named)
		}
	}
	return r
}

// failbackWording describes one failback mode in messages.
type failbackWording struct{ operation, result string }

var (
	groupFailbackWording     = failbackWording{string(engine.CommitToGroup), "the rollback offsets are committed to the group"}
	savepointFailbackWording = failbackWording{string(engine.RewriteSavepoint), "the savepoint with the rollback offsets is written"}
)

// checkStillStopped checks the connector again after a failback, because Connect has no lock.
// A connector that was resumed in between would be a second producer. If it was also
// stopped again, the rollback offsets are out of date. The error says what Flink has now.
func (m *Migration) checkStillStopped(ctx context.Context, plan *offsetmap.Plan, before engine.Observed, form failbackWording, done []string) error {
	now := (&observer{m: m, plan: plan, goal: engine.Rollback}).observe(ctx) // so that added topics are measured too
	var moved, unknown []offsetmap.Finding
	find := func(check, format string, args ...any) {
		moved = append(moved, offsetmap.Finding{
			Check: check, Severity: offsetmap.Block, Acceptable: offsetmap.Never,
			Detail: form.result + ", but " + fmt.Sprintf(format, args...) + ": do not start Flink, stop the connector and roll back again",
		})
	}
	miss := func(check, what string, err error) {
		unknown = append(unknown, offsetmap.Finding{
			Check: check, Severity: offsetmap.Block, Acceptable: offsetmap.Never, Unmade: true,
			Detail: fmt.Sprintf(form.result+", but %s could not be determined; do not start Flink until this is known: %v", what, err),
		})
	}
	if c, ok := now.Connector.Get(); !ok {
		miss(checkid.ConnectorState, "whether connector "+m.cfg.Connector+" is still STOPPED", now.Connector.Err())
	} else if c.State != string(connectrest.StateStopped) || c.Tasks > 0 {
		find(checkid.ConnectorState, "connector %s is %s now, with %s", m.cfg.Connector, c.State, english.Count(c.Tasks, "task"))
	}
	previous, _ := before.Stored.Get()
	if stored, ok := now.Stored.Get(); !ok {
		miss(checkid.OffsetsUnknown, "whether the connector's offsets are unchanged", now.Stored.Err())
	} else if d := differences("Connect's offset", previous.Offsets, stored.Offsets); len(d) > 0 {
		find(checkid.RollbackBoundaryChanged, "the connector has run, or another process wrote its offsets: %s", strings.Join(d, ", "))
	}
	ended, _ := before.Measured.Get()
	measured, ok := now.Measured.Get()
	was, is := fixedEnds(plan, ended), fixedEnds(plan, measured)
	switch {
	case !ok:
		miss(checkid.SourceRangeUnknown, "whether the target end offsets are unchanged", now.Measured.Err())
	default:
		for tp, end := range is {
			if end.IsNone() && !was[tp].IsNone() {
				miss(checkid.SourceRangeUnknown, fmt.Sprintf("the target end offset of %s", tp), errors.New("the offset was not read"))
				is[tp] = was[tp]
			}
		}
		if d := differences("the target end offset", was, is); len(d) > 0 {
			find(checkid.RollbackBoundaryChanged, "the connector has run, or another producer is writing to the target: %s", strings.Join(d, ", "))
		}
	}
	if len(moved)+len(unknown) == 0 {
		return nil
	}
	refusal := &RefusedError{Act: form.operation, Findings: append(moved, unknown...), Before: done, kind: ErrDrift}
	if len(moved) == 0 {
		refusal.kind = ErrNotKnown
	}
	slices.SortStableFunc(refusal.Findings, offsetmap.Finding.Compare)
	return refusal
}

// groupSample is one sample of a consumer group.
type groupSample struct {
	id        string
	committed history.Ends
	state     string // empty: the brokers know no such group
	// joined says that the group has, or once had, members of the classic
	// protocol. A group that is only committed to has none.
	joined  bool
	members []string // clients and their hosts, sorted
	err     error    // why the rest is not known
}

func (m *Migration) sampleGroup(ctx context.Context, group string, topics []string) groupSample {
	sample := groupSample{id: group}
	read, err := m.groups().Read(ctx, group, topics...)
	switch {
	case errors.Is(err, flinkstate.ErrNoGroup):
		return sample
	case err != nil && !errors.Is(err, flinkstate.ErrNoCommit):
		sample.err = err
		return sample
	}
	sample.committed = read.Committed()
	sample.state, sample.joined = read.State, read.Type == flinkstate.ClassicGroup && read.ProtocolType != ""
	for _, member := range read.Members {
		sample.members = append(sample.members, member.String())
	}
	return sample
}

// committedOffsets reads the group's offsets for the topics. It does not wait for open
// transactions, because the caller has its own timeout.
func (m *Migration) committedOffsets(ctx context.Context, group string, topics []string) (history.Ends, error) {
	read, err := m.groups(flinkstate.WithStableTimeout(0)).Read(ctx, group, topics...)
	switch {
	case errors.Is(err, flinkstate.ErrNoGroup), errors.Is(err, flinkstate.ErrNoCommit):
		return history.Ends{}, nil
	case err != nil:
		return nil, err
	default:
		return read.Committed(), nil
	}
}

// findings checks that the group looks like that of a stopped job: no members, and the
// offsets that the plan recorded. An offset at C' is valid only if an earlier commit of this
// plan may have written it, because an idle running job commits the same offset.
func (g groupSample) findings(plan *offsetmap.Plan, offsets []offsetmap.Reverse, earlier history.Failbacks) []offsetmap.Finding {
	var out []offsetmap.Finding
	find := func(check, scope string, a offsetmap.Acceptable, format string, args ...any) {
		out = append(out, offsetmap.Finding{Check: check, Severity: offsetmap.Block, Scope: scope, Detail: fmt.Sprintf(format, args...), Acceptable: a})
	}
	if g.err != nil {
		find(checkid.RollbackGroupUnknown, "", offsetmap.Never, "%v", g.err)
		out[0].Unmade = true
		return out
	}
	switch {
	case g.state != "" && g.state != "Empty", len(g.members) > 0:
		find(checkid.RollbackGroupActive, "", offsetmap.Never, "group %s is %s: %s", g.id, g.state, g.describeMembers())
	case g.joined:
		find(checkid.RollbackGroupExpiring, "", offsetmap.Never,
			"group %s has had members, so its offsets expire counting from when the last member left, not from the commit. No API reports that time, so the offsets could expire within minutes", g.id)
	}
	recorded, wasRecorded := recordedOffsets(plan, g.id)
	for _, p := range offsets {
		now, planned := g.committed[p.TopicPartition], recorded[p.TopicPartition]
		n, _ := now.Sub(p.Next)
		held := fmt.Sprintf("the plan recorded %s", planned)
		if !wasRecorded {
			held = "the plan recorded no offsets of this group"
		}
		switch {
		case now.IsNone() || wasRecorded && now == planned && n <= 0:
		case n == 0 && earlier.Sent:
		case n == 0:
			find(checkid.RollbackGroupMoved, p.String()+":0", offsetmap.Exact,
				"group %s is already at the rollback offset %s (%s), but the journal has no such commit: another client has committed, possibly a running Flink job", g.id, now, held)
		case n > 0:
			find(checkid.RollbackGroupAhead, fmt.Sprintf("%s:%d", p, n), offsetmap.Exact,
				"group %s is at %s, which is %d after the rollback offset %s: a consumer has read further, and the commit makes the group read those records again", g.id, now, n, p.Next)
		case !wasRecorded:
			find(checkid.RollbackGroupMoved, fmt.Sprintf("%s:%d", p, -n), offsetmap.Exact,
				"group %s is at %s, and %s; committing the rollback offset %s advances the group by %d", g.id, now, held, p.Next, -n)
		default:
			find(checkid.RollbackGroupMoved, fmt.Sprintf("%s:%d", p, -n), offsetmap.Exact,
				"group %s is at %s, but %s: another client has committed since; committing the rollback offset %s advances the group by %d", g.id, now, held, p.Next, -n)
		}
	}
	return out
}

func (g groupSample) describeMembers() string {
	if len(g.members) == 0 {
		return "it has members, or members are joining"
	}
	return "its members are " + strings.Join(g.members, ", ")
}

// groupSamples has the samples of the groups before the rollback offsets are committed.
type groupSamples struct {
	destination groupSample
	// job is the Flink job's own group, if C' is committed to a different group.
	job *groupSample
}

func (m *Migration) sampleGroups(ctx context.Context, group string, plan *offsetmap.Plan, b *FailbackOffsets) groupSamples {
	out := groupSamples{destination: m.sampleGroup(ctx, group, b.Topics())}
	if own := plan.Body.Group; own != nil && own.ID != group {
		sample := m.sampleGroup(ctx, own.ID, topicsOf(plan))
		out.job = &sample
	}
	return out
}

func (g groupSamples) findings(plan *offsetmap.Plan, offsets []offsetmap.Reverse, earlier history.Failbacks) []offsetmap.Finding {
	out := g.destination.findings(plan, offsets, earlier)
	if g.job != nil {
		out = append(out, g.job.checkNoNewCommits(plan, offsets, earlier)...)
	}
	return out
}

func (g groupSamples) changesUntil(later groupSamples) []offsetmap.Finding {
	out := g.destination.changesUntil(later.destination)
	if g.job != nil && later.job != nil {
		out = append(out, g.job.changesUntil(*later.job)...)
	}
	return out
}

// checkNoNewCommits compares the Flink job's own group with the plan. A new commit means that the
// job is running or ran alongside MirrorMaker 2, unless a failback wrote that commit. An
// expired commit is ignored.
func (g groupSample) checkNoNewCommits(plan *offsetmap.Plan, offsets []offsetmap.Reverse, earlier history.Failbacks) []offsetmap.Finding {
	var out []offsetmap.Finding
	find := func(check, scope string, a offsetmap.Acceptable, format string, args ...any) {
		out = append(out, offsetmap.Finding{Check: check, Severity: offsetmap.Block, Scope: scope, Detail: fmt.Sprintf(format, args...), Acceptable: a})
	}
	if g.err != nil {
		find(checkid.RollbackGroupUnknown, g.id, offsetmap.Never, "the Flink job's own group: %v", g.err)
		out[0].Unmade = true
		return out
	}
	if g.state != "" && g.state != "Empty" || len(g.members) > 0 {
		find(checkid.RollbackGroupActive, g.id, offsetmap.Never, "the Flink job's own group %s is %s: %s", g.id, g.state, g.describeMembers())
	}
	recorded, _ := recordedOffsets(plan, g.id)
	ours := history.Ends{}
	if earlier.ToGroup(g.id) {
		for _, p := range offsets {
			ours[p.TopicPartition] = p.Next
		}
	}
	for _, row := range plan.Body.Rows {
		now, planned := g.committed[row.TopicPartition], recorded[row.TopicPartition]
		if !now.IsNone() && now != planned && now != ours[row.TopicPartition] {
			find(checkid.RollbackGroupMoved, fmt.Sprintf("%s:%s:%s", g.id, row.TopicPartition, now), offsetmap.Exact,
				"the Flink job's own group %s is at %s, but the plan recorded %s: a client has committed since, possibly the job", g.id, now, planned)
		}
	}
	return out
}

// changesUntil compares two samples of the group.
func (g groupSample) changesUntil(later groupSample) []offsetmap.Finding {
	if g.err != nil || later.err != nil {
		return nil // another finding reports the error
	}
	var out []offsetmap.Finding
	for _, d := range differences("the offset", g.committed, later.committed) {
		out = append(out, offsetmap.Finding{
			Check: checkid.RollbackGroupActive, Severity: offsetmap.Block, Acceptable: offsetmap.Never,
			Detail: fmt.Sprintf("another client is committing to group %s: %s between two samples", g.id, d),
		})
	}
	return out
}

// recordedOffsets returns the group's offsets at planning, or false if the plan did not
// record that group.
func recordedOffsets(plan *offsetmap.Plan, group string) (history.Ends, bool) {
	if plan.Body.Group == nil || plan.Body.Group.ID != group {
		return nil, false
	}
	out := make(history.Ends, len(plan.Body.Rows))
	for _, r := range plan.Body.Rows {
		out[r.TopicPartition] = r.Group
	}
	return out, true
}
