package migration_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// hooked is an admin client that runs a hook before or after one call.
type hooked struct {
	migration.Admin
	describe func(group string)
	after    func() error
	commit   func(group string, offsets kadm.Offsets) (kadm.OffsetResponses, error) // instead of the call
}

func (h *hooked) DescribeGroups(ctx context.Context, groups ...string) (kadm.DescribedGroups, error) {
	if h.describe != nil {
		h.describe(groups[0])
	}
	return h.Admin.DescribeGroups(ctx, groups...)
}

func (h *hooked) CommitOffsets(ctx context.Context, group string, offsets kadm.Offsets) (kadm.OffsetResponses, error) {
	if h.commit != nil {
		return h.commit(group, offsets)
	}
	answer, err := h.Admin.CommitOffsets(ctx, group, offsets)
	if h.after != nil {
		if lost := h.after(); lost != nil {
			return nil, lost
		}
	}
	return answer, err
}

// The commit itself can fail in several ways. Each run reports what is known, and a run
// without the fault finishes the commit.
func TestCommitBoundaryReportsEachCommitFailure(t *testing.T) { //nolint:tparallel // its cases share a stage, one after the other
	t.Parallel()
	shared := rolledBack(t)
	fault := func(f kfake.Fault) func(*fixture, *hooked, string) func() {
		return func(w *fixture, _ *hooked, g string) func() {
			f.Group = g
			return w.source.Fault(f).Remove
		}
	}
	for _, c := range []struct {
		name   string
		group  string
		breaks func(w *fixture, h *hooked, group string) (fix func())
		status int
		says   string
		ops    []string
		held   string // empty if it cannot be read
	}{
		{
			name: "a partition is refused", group: "refused", status: migration.ExitFailed, held: "50/-/0", ops: []string{"begin", "unknown"},
			breaks: fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetCommit}, Topic: "orders", Partitions: []int32{1}, Count: -1, Err: kerr.TopicAuthorizationFailed}),
			says:   "only partly committed: the brokers refused some offsets; group refused has the rollback offsets of 2 of 3 partitions, so do not start Flink from this group: orders-1: TOPIC_AUTHORIZATION_FAILED",
		},
		{
			name: "the answer is lost, and read back", group: "lost", status: 0, held: "50/32/0", ops: []string{"begin", "done"},
			breaks: func(_ *fixture, h *hooked, _ string) func() {
				h.after = func() error { return io.ErrUnexpectedEOF }
				return func() { h.after = nil }
			},
		},
		{
			name: "the answer is lost, and cannot be read back", group: "unreadable", status: migration.ExitUnknown, ops: []string{"begin", "unknown"},
			says: "outcome unknown: the offsets of group unreadable could not be read back: unexpected EOF",
			breaks: func(w *fixture, h *hooked, g string) func() {
				var hidden *kfake.FaultHandle
				h.after = func() error {
					hidden = w.source.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetFetch}, Group: g, Count: -1, Err: kerr.GroupAuthorizationFailed})
					return io.ErrUnexpectedEOF
				}
				return func() { h.after = nil; hidden.Remove() }
			},
		},
		{
			name: "the request is lost", group: "gone", status: migration.ExitUnknown, held: "-/-/-", ops: []string{"begin", "unknown"},
			says: "the response to the commit was lost, and group gone has the rollback offsets of 0 of 3 partitions; the rest may still be committed",
			breaks: func(w *fixture, _ *hooked, _ string) func() {
				broken := true
				w.source.ControlKey(int16(kmsg.OffsetCommit), func(kmsg.Request) (kmsg.Response, error, bool) {
					if broken {
						w.source.KeepControl()
						return nil, errors.New("cut"), true
					}
					return nil, nil, false
				})
				return func() { broken = false }
			},
		},
		{
			name: "somebody commits over it", group: "rival", status: migration.ExitDrift, held: "50/31/0", ops: []string{"begin", "unknown"},
			says: "another client is committing to the group",
			breaks: func(w *fixture, h *hooked, g string) func() {
				h.after = func() error { w.commit(g, 50, 31); return nil }
				return func() { h.after = nil; w.deleteGroup(g) }
			},
		},
		{
			name: "the connector is resumed meanwhile", group: "resumed", status: migration.ExitDrift, held: "50/32/0", ops: []string{"begin", "done"},
			says: "the rollback offsets are committed to the group, but connector mm2 is RUNNING now",
			breaks: func(w *fixture, h *hooked, _ string) func() {
				h.after = func() error {
					defer w.await(connectrest.StateRunning)
					return w.connect.Resume(w.Context(), "mm2")
				}
				return func() { h.after = nil; w.rollBackAgain() }
			},
		},
		{
			name: "somebody acts before it", group: "overtaken", status: migration.ExitDrift, held: "-/-/-",
			says: "nothing was committed: another process is changing the connector",
			breaks: func(w *fixture, h *hooked, group string) func() {
				samples := 0
				h.describe = func(described string) {
					if described != group { // the plan's group is sampled more often
						return
					}
					if samples++; samples == 2 {
						w.writeJournal(journal.Entry{Act: "apply", Phase: journal.PhaseBegin, Plan: "sha256:" + strings.Repeat("1", 64)})
					}
				}
				return func() { h.describe = nil }
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := shared.forSubtest(t)
			h := &hooked{Admin: w.source.admin}
			w.steps = w.migration(h)
			before := len(w.failbackPhases())
			fix := c.breaks(w, h, c.group)
			_, err := w.commitToGroup(c.group)
			if got := migration.ExitStatus(err); got != c.status || c.says != "" && !strings.Contains(err.Error(), c.says) {
				t.Errorf("exit status %d, want %d: %v\nwant: %s", got, c.status, err, c.says)
			}
			if ops := w.failbackPhases()[before:]; !slices.Equal(ops, c.ops) {
				t.Errorf("the journal has %v, want %v", ops, c.ops)
			}
			if c.held != "" {
				if held, _ := w.groupOffsets(c.group); held != c.held {
					t.Errorf("the group holds %s, want %s", held, c.held)
				}
			}
			fix()
			shared.offsets = w.offsets
			if _, err := w.commitToGroup(c.group); err != nil {
				t.Fatalf("run again: %v", err)
			}
			if held, _ := w.groupOffsets(c.group); held != "50/32/0" {
				t.Errorf("run again, the group holds %s", held)
			}
		})
	}
}

// Flink may run from offsets that the brokers accepted or may still accept, regardless of
// the response. An older plan must not start then. Only a permanently refused commit
// has no effect.
func TestCommitBoundaryRecordsAFailureOnlyIfTheCommitCannotTakeEffect(t *testing.T) { //nolint:tparallel // its cases share a stage, one after the other
	t.Parallel()
	shared := rolledBack(t)
	shared.commit(oldGroup, 18, 32) // orders-1 is at C' already
	first, boundary := shared.plan, shared.offsets
	shared.makePlanFrom("50", "32")
	older := shared.plan
	shared.plan, shared.offsets = first, boundary
	answer := func(offsets kadm.Offsets, reasons ...error) kadm.OffsetResponses { // one for all partitions, or one for each
		out := kadm.OffsetResponses{}
		offsets.Each(func(o kadm.Offset) {
			out.Add(kadm.OffsetResponse{Offset: o, Err: reasons[int(o.Partition)%len(reasons)]})
		})
		return out
	}
	for _, c := range []struct {
		name    string
		take    int32 // how many of the first partitions are committed
		reasons []error
		status  int
		phase   string
	}{
		{"a partition is refused", 1, []error{nil, kerr.TopicAuthorizationFailed, kerr.TopicAuthorizationFailed}, migration.ExitFailed, "unknown"},
		{"all are refused, and one was taken", 1, []error{kerr.GroupAuthorizationFailed}, migration.ExitFailed, "unknown"},
		{"it may have been written", 0, []error{kerr.CoordinatorNotAvailable}, migration.ExitUnknown, "unknown"},
		{"the coordinator has moved", 0, []error{kerr.NotCoordinator}, migration.ExitUnknown, "unknown"},
		{"a server error", 0, []error{kerr.UnknownServerError}, migration.ExitUnknown, "unknown"},
		{"it took too long", 0, []error{kerr.RequestTimedOut}, migration.ExitUnknown, "unknown"},
		{"one may arrive, the others are refused", 0, []error{kerr.TopicAuthorizationFailed, kerr.TopicAuthorizationFailed, kerr.RequestTimedOut}, migration.ExitUnknown, "unknown"},
		{"taken, and committed over", 0, []error{nil}, migration.ExitDrift, "unknown"},
		{"all were taken, whatever is said", 3, []error{kerr.UnknownServerError}, 0, "done"},
		{"all are refused for good", 0, []error{kerr.GroupAuthorizationFailed}, migration.ExitFailed, "failed"}, // must be last: the older plan is not refused
	} {
		t.Run(c.name, func(t *testing.T) {
			w := shared.forSubtest(t)
			w.steps = w.migration(&hooked{Admin: w.source.admin, commit: func(group string, offsets kadm.Offsets) (kadm.OffsetResponses, error) {
				w.commit(group, []int64{50, 32, 0}[:c.take]...)
				return answer(offsets, c.reasons...), nil
			}})
			_, err := w.commitToGroup(oldGroup)
			if got := migration.ExitStatus(err); got != c.status || !slices.Equal(w.failbackPhases(), []string{"begin", c.phase}) {
				t.Errorf("exit status %d, want %d, journal %v: %v", got, c.status, w.failbackPhases(), err)
			}
			if errors.Is(err, migration.ErrPartlyCommitted) != (c.take == 1) {
				t.Errorf("committed in part: %v", err)
			}
			err = w.forwardRefusal(older)
			if goes := err == nil; goes != (c.phase == "failed") || !goes && !strings.Contains(err.Error(), "journal/handed-back: ") {
				t.Errorf("the older plan: %v", err)
			}
			w.deleteGroup(oldGroup)
			w.commit(oldGroup, 18, 32)
		})
	}
}

// Connect has no lock. Another client resumes the connector after one check and stops it
// before the next. The connector is then STOPPED as before, but has copied beyond C'.
func TestAConnectorThatRanWhileRollbackOffsetsWereCommittedIsSeen(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	h := &hooked{Admin: w.source.admin}
	w.steps = w.migration(h)
	h.after = func() error {
		h.after = nil
		w.source.produce(t, 0, 10)
		if err := w.connect.Resume(t.Context(), "mm2"); err != nil {
			return err
		}
		for end := int64(0); end < 60; {
			ends, err := w.target.admin.ListEndOffsets(t.Context(), "orders")
			if err != nil {
				return err
			}
			one, _ := ends.Lookup("orders", 0)
			end = one.Offset
		}
		if err := w.connect.Stop(t.Context(), "mm2"); err != nil {
			return err
		}
		_, err := w.connect.AwaitStopped(t.Context(), "mm2")
		return err
	}
	_, err := w.commitToGroup(oldGroup)
	w.wantRefused(err, migration.ExitDrift, "rollback/boundary-changed", "rollback/boundary-changed")
	if err == nil || !strings.Contains(err.Error(), "refused after commit") || strings.Count(err.Error(), "do not start Flink") != 2 ||
		!strings.Contains(err.Error(), "Connect's offset of orders-0 went from 49 to 59") || !strings.Contains(err.Error(), "the target end offset of orders-0 went from 50 to 60") {
		t.Errorf("it says %v", err)
	}
	_, err = w.commitToGroup(oldGroup)
	w.wantRefused(err, migration.ExitDrift, "rollback/boundary-changed orders-0")
	w.rollBackAgain()
	if _, err = w.commitToGroup(oldGroup, accept("rollback/group-moved", "orders-0:10")); err != nil {
		t.Fatal(err)
	}

	// State that can no longer be read does not count as unchanged.
	h.after = func() error {
		h.after = nil
		w.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: "orders", Count: -1, Err: kerr.TopicAuthorizationFailed})
		return nil
	}
	_, err = w.commitToGroup("hidden", accept("rollback/another-form", "group:"+oldGroup))
	if !errors.Is(err, migration.ErrNotKnown) || !strings.Contains(err.Error(), "refused after commit") || !strings.Contains(err.Error(), "do not start Flink until this is known") {
		t.Errorf("the target hides its ends: %v", err)
	}
}

// failingJournal is a journal whose appends sometimes fail.
type failingJournal struct {
	journal.Journal
	full func(e journal.Entry) bool
}

func (f failingJournal) Append(ctx context.Context, e journal.Entry) error {
	if f.full(e) {
		return errors.New("no space left on device")
	}
	return f.Journal.Append(ctx, e)
}

// The error says whether anything was committed, even if the journal cannot be written.
func TestTheJournalIsFullWhenRollbackOffsetsAreCommitted(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	on := func(phase journal.Phase) func(journal.Entry) bool {
		return func(e journal.Entry) bool { return e.Act == "hand-back" && e.Phase == phase }
	}
	w.steps = w.migrationWith(w.source.admin, failingJournal{w.journal, on(journal.PhaseBegin)})
	_, err := w.commitToGroup("g")
	held, _ := w.groupOffsets("g")
	if err == nil || !strings.Contains(err.Error(), "nothing was committed: no space left") || held != "-/-/-" || len(w.failbackPhases()) > 0 {
		t.Errorf("before: %v; group holds %s, journal %v", err, held, w.failbackPhases())
	}
	w.steps = w.migrationWith(w.source.admin, failingJournal{w.journal, on(journal.PhaseDone)})
	_, err = w.commitToGroup("g")
	held, _ = w.groupOffsets("g")
	if !errors.Is(err, migration.ErrNotJournaled) || !strings.Contains(err.Error(), "group g has the rollback offsets of all partitions, but the result is not recorded in the journal: run this again") || held != "50/32/0" {
		t.Errorf("behind: %v; group holds %s", err, held)
	}
	w.steps = w.migration(w.source.admin)
	got, err := w.commitToGroup("g")
	if err != nil || !got.Written || !slices.Equal(w.failbackPhases(), []string{"begin", "begin", "done"}) {
		t.Errorf("again: %+v, %v, journal %v", got, err, w.failbackPhases())
	}
}

// A read that failed because the caller canceled is not reported as missing permissions.
func TestACanceledCommitReportsTheCancellation(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	h := &hooked{Admin: w.source.admin}
	for _, sample := range []int{1, 2} {
		samples := 0
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		h.describe = func(string) {
			if samples++; samples == sample {
				cancel()
			}
		}
		_, err := w.migration(h).CommitBoundary(ctx, w.plan, w.offsets, migration.GroupFailback{Group: "g", FlinkStopped: w.plan.Body.Attestations.FlinkStopped})
		if !errors.Is(err, context.Canceled) || strings.Contains(err.Error(), "grant Describe") || samples != sample || len(w.failbackPhases()) > 0 {
			t.Errorf("at sample %d of %d: %v, journal %v", sample, samples, err, w.failbackPhases())
		}
	}
}
