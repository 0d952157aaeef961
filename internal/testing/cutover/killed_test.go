package cutover

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

var errKilled = errors.New("killed")

// crashingProcess kills a program after a number of Connect calls and journal writes. The last one may or
// may not be executed. None is executed after it.
type crashingProcess struct {
	migration.Connect
	journal   journal.Journal
	left      int
	carryLast bool
}

// do reports whether a call is carried out, and whether its caller lives to see
// the answer.
func (m *crashingProcess) do() (carried, alive bool) {
	m.left--
	switch {
	case m.left > 0:
		return true, true
	case m.left == 0:
		return m.carryLast, false
	default:
		return false, false
	}
}

func call[T any](m *crashingProcess, f func() (T, error)) (T, error) {
	var none T
	carried, alive := m.do()
	if !carried {
		return none, errKilled
	}
	v, err := f()
	if !alive {
		return none, errKilled
	}
	return v, err
}

func guard(m *crashingProcess, f func() error) error {
	_, err := call(m, func() (struct{}, error) { return struct{}{}, f() })
	return err
}

func (m *crashingProcess) Create(ctx context.Context, r connectrest.CreateRequest) (connectrest.ConnectorInfo, error) {
	return call(m, func() (connectrest.ConnectorInfo, error) { return m.Connect.Create(ctx, r) })
}

func (m *crashingProcess) CreateThenStop(ctx context.Context, r connectrest.CreateRequest, idle connectrest.Config) (connectrest.ConnectorInfo, error) {
	return call(m, func() (connectrest.ConnectorInfo, error) { return m.Connect.CreateThenStop(ctx, r, idle) })
}

func (m *crashingProcess) Connector(ctx context.Context, name string) (connectrest.ConnectorInfo, error) {
	return call(m, func() (connectrest.ConnectorInfo, error) { return m.Connect.Connector(ctx, name) })
}

func (m *crashingProcess) AlterOffsetsInParts(ctx context.Context, name string, o []connectrest.Offset, opts ...connectrest.PartsOption) error {
	return guard(m, func() error { return m.Connect.AlterOffsetsInParts(ctx, name, o, opts...) })
}

func (m *crashingProcess) AwaitOffsets(ctx context.Context, name string, want func([]connectrest.Offset) error, within time.Duration) ([]connectrest.Offset, error) {
	return call(m, func() ([]connectrest.Offset, error) { return m.Connect.AwaitOffsets(ctx, name, want, within) })
}

func (m *crashingProcess) AwaitStopped(ctx context.Context, name string) (connectrest.Status, error) {
	return call(m, func() (connectrest.Status, error) { return m.Connect.AwaitStopped(ctx, name) })
}

func (m *crashingProcess) Status(ctx context.Context, name string) (connectrest.Status, error) {
	return call(m, func() (connectrest.Status, error) { return m.Connect.Status(ctx, name) })
}

func (m *crashingProcess) Stop(ctx context.Context, name string) error {
	return guard(m, func() error { return m.Connect.Stop(ctx, name) })
}

func (m *crashingProcess) Resume(ctx context.Context, name string) error {
	return guard(m, func() error { return m.Connect.Resume(ctx, name) })
}

func (m *crashingProcess) Delete(ctx context.Context, name string) error {
	return guard(m, func() error { return m.Connect.Delete(ctx, name) })
}

func (m *crashingProcess) Append(ctx context.Context, e journal.Entry) error {
	return guard(m, func() error { return m.journal.Append(ctx, e) })
}

func (m *crashingProcess) Read(ctx context.Context) ([]journal.Entry, error) {
	return m.journal.Read(ctx)
}

// The program is killed between any two of its calls, once with the last one
// carried out and once without, and run again. Nothing may be lost, repeated or
// rewound, and the second run finishes.
func TestKilledBetweenAnyTwoCalls(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	for _, step := range []string{"create", "apply", "start", "rollback"} {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			calls, err := newTestEnv(t, stage).killedAt(t.Context(), step, never, true)
			if err != nil {
				t.Fatal(err)
			}
			if calls < 4 {
				t.Fatalf("%s makes %d calls only: the calls are not counted", step, calls)
			}
			all := grid{t: t}
			for n := 1; n <= calls; n++ {
				if !sampled(n-1, calls) {
					continue
				}
				for _, carry := range []bool{false, true} {
					all.Go(func(t testing.TB) {
						stage, _ := embedded(t)
						if _, err := newTestEnv(t, stage).killedAt(t.Context(), step, n, carry); err != nil {
							t.Errorf("killed at call %d, carried out %v: %v", n, carry, err)
						}
					})
				}
			}
			all.Wait()
		})
	}
}

const never = 1 << 30

// killedAt runs a small migration, kills its step at call n, and runs the step again. It returns
// how many calls the step made.
func (env *testEnv) killedAt(ctx context.Context, step string, n int, carry bool) (int, error) {
	defer env.stop(context.WithoutCancel(ctx))
	// The simulated dead program keeps retrying until its timeout.
	env.options = append(env.options, migration.WithStopTimeout(10*time.Second))
	topic, live, err := env.fillSmallTopic(ctx)
	if err != nil {
		return 0, err
	}
	before, err := env.ends(ctx, topic)
	if err != nil {
		return 0, err
	}
	dying := &crashingProcess{Connect: env.connect, journal: journal.NewFile(filepath.Join(env.dir, "journal.jsonl")), left: n, carryLast: carry}
	doomed, err := env.migrationWith(dying, dying, topic)
	if err != nil {
		return 0, err
	}
	try := func(name string, do func(*migration.Migration) error) error {
		if name == step {
			killed := do(doomed)
			if dying.left > 0 {
				return killed
			}
		}
		return do(live)
	}
	if err := try("create", func(m *migration.Migration) error { _, err := m.Create(ctx); return err }); err != nil {
		return 0, err
	}
	plan, err := live.MakePlan(ctx, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40))))
	if err != nil {
		return 0, err
	}
	if err := try("apply", func(m *migration.Migration) error { _, err := m.Apply(ctx, plan); return err }); err != nil {
		return 0, err
	}
	if step == "rollback" {
		err := try("rollback", func(m *migration.Migration) error {
			_, err := m.Rollback(ctx, plan, migration.RollbackOptions{})
			return err
		})
		if err != nil {
			return 0, err
		}
		if _, err := env.connect.Connector(ctx, env.connector); !errors.Is(err, connectrest.ErrNotFound) {
			return 0, fmt.Errorf("the connector that the migration made is still there: %w", err)
		}
		if err := env.expectUntouched(ctx, before, topic); err != nil {
			return 0, err
		}
		if _, err := live.Create(ctx); err != nil { // offsets outlive their connector
			return 0, err
		}
		return n - dying.left, env.expectStored(ctx, map[topicPartition]string{})
	}
	if err := try("start", func(m *migration.Migration) error {
		_, err := m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"})
		return err
	}); err != nil {
		return 0, err
	}
	want := map[topicPartition][2]int{{Topic: topic}: {50, 100}, {Topic: topic, Partition: 1}: {40, 40}}
	if err := env.expectCopied(ctx, before, want); err != nil {
		return 0, err
	}
	return n - dying.left, nil
}

// dyingAtResume is a program that is killed when its resume is on the way.
type dyingAtResume struct{ *crashingProcess }

func (d dyingAtResume) Resume(context.Context, string) error {
	d.left = 0
	return errKilled
}

// A killed program's resume request may arrive after the connector was rolled back. The rollback
// warns of that, and says that the request has no effect once the connector is deleted.
func TestTheRollbackReportsAResumeInFlight(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	env, ctx := newTestEnv(t, stage), t.Context()
	env.options = append(env.options, migration.WithStopTimeout(10*time.Second))
	topic, mig, plan, err := env.applied(ctx)
	if err != nil {
		t.Fatal(err)
	}
	dying := dyingAtResume{&crashingProcess{Connect: env.connect, journal: env.journal("journal.jsonl"), left: never}}
	doomed, err := env.migrationWith(dying, dying, topic)
	if err != nil {
		t.Fatal(err)
	}
	if err := start(ctx, doomed, plan); !errors.Is(err, errKilled) {
		t.Fatalf("the start that was killed: %v", err)
	}
	back, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil || !back.Started || !back.ResumePending {
		t.Fatalf("%+v, %v", back, err)
	}
	if err := env.connect.Delete(ctx, env.connector); err != nil {
		t.Fatal(err)
	}
	if err := env.connect.Resume(ctx, env.connector); !errors.Is(err, connectrest.ErrNotFound) {
		t.Errorf("the resume that arrives then: %v", err)
	}
}
