package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Two plans have separate journals, so neither knows of the other. If one plan writes offsets
// after the other's last check before its resume, the write is detected after the resume. That
// holds even if MirrorMaker 2 has copied and committed since. MirrorMaker 2's own commits are not
// mistaken for such a write.
func TestAWriteJustBeforeTheResumeIsDetectedAfterIt(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	const never, often = time.Hour, 20 * time.Millisecond
	for _, c := range []struct {
		name    string
		c       int64 // of the other plan; 0: there is none
		flush   time.Duration
		quick   bool   // the check runs after everything is copied and committed
		refused string // the check
	}{
		{"above C", 70, never, false, "start/overtaken"},
		{"above C and committed since", 70, often, true, "start/overtaken"},
		{"one above C", 51, never, false, "start/overtaken"},
		{"below C", 20, never, false, "start/overtaken"},
		{"none", 0, never, false, ""},
		{"none and committed since", 0, often, true, ""},
	} {
		env, _, _ := cell(t, stage, c.name, connecttest.WithOffsetFlushInterval(c.flush))
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if err := env.modifiedConcurrently(t.Context(), c.c, c.quick, c.refused); err != nil {
				t.Error(err)
			}
		})
	}
}

func (env *testEnv) modifiedConcurrently(ctx context.Context, other int64, quick bool, refused string) error {
	topic, mig, err := env.fillSmallTopic(ctx)
	if err != nil {
		return err
	}
	if _, err := mig.Create(ctx); err != nil {
		return err
	}
	plan, err := mig.MakePlan(ctx, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40))))
	if err != nil {
		return err
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		return err
	}
	journal := &hookedJournal{Journal: env.journal("journal.jsonl"), action: "resume"}
	if other > 0 {
		second, err := env.rival(ctx, topic, other)
		if err != nil {
			return err
		}
		journal.do = func() { err = second() }
	}
	if quick {
		journal.after = func() { err = errors.Join(err, env.awaitCommitted(ctx, topicPartition{Topic: topic}, 99)) }
	}
	first, berr := env.otherProcess(journal, topic)
	if berr != nil {
		return berr
	}
	started := start(ctx, first, plan)
	if err != nil {
		return fmt.Errorf("in between: %w", err)
	}
	if refused == "" {
		return started
	}
	if err := refusedFor(started, refused); err != nil {
		return err
	}
	if err := refusedFor(start(ctx, first, plan), refused); err != nil { // whatever the offsets are by then
		return err
	}
	_, back := first.Rollback(ctx, plan, migration.RollbackOptions{})
	var blocked *offsetmap.BlockedError
	return check(errors.As(back, &blocked) && slices.ContainsFunc(blocked.Findings, func(f offsetmap.Finding) bool { return f.Check == "rollback/overtaken" }), "rollback: %v", back)
}

// rival makes a plan of another program, which has a journal of its own, and returns
// its apply.
func (env *testEnv) rival(ctx context.Context, topic string, c int64) (apply func() error, err error) {
	options := env.options
	env.options = append(slices.Clone(options), migration.WithDeliveryReader(nil))
	mig, err := env.otherProcess(env.journal("another.jsonl"), topic)
	env.options = options
	if err != nil {
		return nil, err
	}
	req := request(snapshot(positionAt(topic, 0, c), positionAt(topic, 1, 40)))
	for check, n := range map[string]int64{"offsets/skip": c - 50, "offsets/rewind": 50 - c} {
		if n > 0 {
			req.Acceptances = append(req.Acceptances, offsetmap.Acceptance{Check: check, Scope: fmt.Sprintf("%s-0:%d", topic, n), By: "suite", Reason: "the scenario made it so"})
		}
	}
	plan, err := mig.MakePlan(ctx, req)
	return func() error { _, err := mig.Apply(ctx, plan); return err }, err
}

func (env *testEnv) awaitCommitted(ctx context.Context, tp topicPartition, m int64) error {
	_, err := env.connect.AwaitOffsets(ctx, env.connector, func(all []connectrest.Offset) error {
		view, err := connectrest.MirrorSourceOffsets("source", all)
		if err != nil {
			return err
		}
		have := view.Stored[tp].String()
		return check(have == strconv.FormatInt(m, 10), "Connect holds %s", have)
	}, env.Patience)
	return err
}
