package migration

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

const readBackPause = 200 * time.Millisecond

// commit sends all offsets in one request, and reads them back.
func (f *failback) commit(ctx context.Context, want []CommittedOffset, note string) error {
	intent := journal.Entry{
		Request: &journal.Request{Method: "OffsetCommit", Path: f.to.Group, Partitions: len(want)},
		Detail:  english.Count(len(want), "partition") + "; ",
	}
	return f.perform(ctx, intent, "nothing was committed", func(ctx context.Context) error {
		f.reached = true
		offsets := kadm.Offsets{}
		for _, p := range want {
			at, _ := p.Next.Value()
			offsets.Add(kadm.Offset{Topic: p.Topic, Partition: p.Partition, At: at, LeaderEpoch: -1, Metadata: note})
		}
		answer, lost := f.m.source.Admin.CommitOffsets(ctx, f.to.Group, offsets)
		return f.readBackGroup(ctx, want, groupRefusals(answer), lost)
	})
}

// readBackGroup determines the outcome of a commit by reading the group. It does not trust
// the response, even a successful one. lost says why there was no response.
func (f *failback) readBackGroup(ctx context.Context, want []CommittedOffset, rejected refusals, lost error) error {
	m, group := f.m, f.to.Group
	open := errors.Join(lost, rejected.uncertain) // why it may still arrive
	for deadline := m.now().Add(m.readBack); ; {
		// This read does not wait for open transactions, because the loop has its own timeout.
		now := m.sampleGroup(ctx, group, f.offsets.Topics(), flinkstate.WithStableTimeout(0))
		matching, taken := 0, 0
		for _, p := range want {
			if now.committed[p.TopicPartition] == p.Next {
				matching++
				if p.Before != p.Next {
					taken++
				}
			}
		}
		final := !m.now().Before(deadline) || ctx.Err() != nil || isPermanentRefusal(now.err)
		mayChange := now.err != nil || open != nil || rejected.n == 0
		state := fmt.Sprintf("group %s has the rollback offsets of %d of %d partitions", group, matching, len(want))
		switch {
		case matching == len(want):
			return nil
		case !final && mayChange:
		case now.err != nil:
			return fmt.Errorf("%w: the offsets of group %s could not be read back: %w", ErrOutcomeUnknown, group, errors.Join(open, now.err))
		case lost != nil:
			return fmt.Errorf("%w: the response to the commit was lost, and %s; the rest may still be committed: %w", ErrOutcomeUnknown, state, open)
		case open != nil:
			return fmt.Errorf("%w: the brokers neither confirmed nor rejected the commit, and %s; the rest may still be committed: %w", ErrOutcomeUnknown, state, open)
		case rejected.n == len(want) && taken == 0:
			return fmt.Errorf("the brokers refused the commit, and nothing was changed: %w", rejected.permanent)
		case rejected.n > 0:
			return &sentError{fmt.Errorf("%w: the brokers refused some offsets; %s, so do not start Flink from this group: %w", ErrPartlyCommitted, state, rejected.permanent)}
		default:
			refusal := refused(f.goal, ErrDrift,
				blocking(checkid.RollbackGroupActive, "", "the brokers accepted the commit, but %s later %s: another client is committing to the group", m.readBack, state))
			refusal.Before = []string{"commit"}
			return &sentError{refusal}
		}
		if err := m.sleep(ctx, readBackPause); err != nil {
			return fmt.Errorf("%w: the offsets of group %s were not read back: %w", ErrOutcomeUnknown, group, errors.Join(open, err))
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
		text := o.Err.Error()
		if of[text] == nil {
			reasons = append(reasons, o.Err)
		}
		of[text] = append(of[text], fmt.Sprintf("%s-%d", o.Topic, o.Partition))
	}
	for _, reason := range reasons {
		named := fmt.Errorf("%s: %w", english.Join(of[reason.Error()]), reason)
		if isPermanentRefusal(reason) {
			r.permanent = errors.Join(r.permanent, named)
		} else {
			r.uncertain = errors.Join(r.uncertain, named)
		}
	}
	return r
}
