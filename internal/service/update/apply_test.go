package update

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
)

// approved returns a request that approves only one digest.
func approved(digest string, repair bool) Request {
	return Request{Repair: repair, By: "li", Approve: func(found string) error {
		if found != digest {
			return outcome.ErrApproval
		}
		return nil
	}}
}

func (w *world) dryRunRepair() (*Update, error) {
	return Run(w.T.Context(), w.process(), Request{Repair: true})
}

// repair carries out the repair with a digest, and requires that the copy is proven afterwards.
func (w *world) repair(digest string) {
	w.T.Helper()
	u, err := Run(w.T.Context(), w.process(), approved(digest, true))
	if err != nil || !u.Applied || w.state() != connectrest.StateRunning {
		w.T.Fatalf("got %v, applied %t and a %s connector, want a finished repair", err, u.Applied, w.state())
	}
	after, err := w.dryRunRepair()
	if err != nil || after.Pending {
		w.T.Fatalf("after the repair, got %+v and %v, want nothing to do", after, err)
	}
}

func (w *world) state() connectrest.State {
	status, err := w.Connect.Status(w.T.Context(), virtual.Connector)
	w.Must(err)
	return status.Connector.State
}

// loseLeaderAtStop leaves orders without a leader from the moment at which a process stops the connector.
func (w *world) loseLeaderAtStop(c *service.Connector, side virtual.Cluster) (elect func()) {
	var fault *kfake.FaultHandle
	c.Connect = afterStop{w.Connect, func() {
		fault = side.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: orders.Topic, Err: kerr.LeaderNotAvailable, Count: -1})
	}}
	return func() { fault.Remove() }
}

// afterStop is a client that calls a function when the worker has accepted a stop.
type afterStop struct {
	*connectrest.Client
	do func()
}

func (c afterStop) Stop(ctx context.Context, name string) error {
	defer c.do()
	return c.Client.Stop(ctx, name)
}

func (w *world) refuse(method, path string) (fix func()) {
	return w.Worker.Inject(connecttest.Answer{Method: method, Path: path, Status: http.StatusForbidden}).Remove
}

// wantRepeat requires an error with some phrases, whose next step is the same command.
func (w *world) wantRepeat(err error, phrases ...string) {
	w.T.Helper()
	if err == nil {
		w.T.Fatal("the update has succeeded, want a failure")
	}
	program := hint.Program("flinkmm2", "")
	for _, phrase := range phrases {
		if message := program.Message(err); !strings.Contains(message, phrase) {
			w.T.Errorf("got %q, want %q in it", message, phrase)
		}
	}
	if next := program.Advice(err).Next; !strings.HasPrefix(next, "the same command") {
		w.T.Errorf("got the next step %q, want the same command", next)
	}
}

const stillStopped = "connector copy is still stopped"

func TestRun_SaysThatAFailedRepairLeavesTheConnectorStopped(t *testing.T) {
	for name, c := range map[string]struct {
		fail func(*world, *service.Connector) (fix func())
		want []string
	}{
		"a target partition has no leader": {
			func(w *world, c *service.Connector) func() { return w.loseLeaderAtStop(c, w.Target) },
			[]string{stillStopped, "read the target's end offsets", "LEADER_NOT_AVAILABLE"},
		},
		"the worker dies after the stop": {
			func(w *world, c *service.Connector) func() {
				c.Connect = afterStop{w.Connect, w.Worker.Kill}
				return func() { w.Must(w.Worker.Restart(w.T.Context())) }
			},
			[]string{"was told to stop and will not resume by itself", "/status"},
		},
		"the offsets cannot be written": {
			func(w *world, _ *service.Connector) func() {
				return w.refuse(http.MethodPatch, "/connectors/*/offsets")
			},
			[]string{stillStopped, "/offsets"},
		},
		"the connector cannot be resumed": {
			func(w *world, _ *service.Connector) func() { return w.refuse(http.MethodPut, "/connectors/*/resume") },
			[]string{"may still be stopped", "/resume"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.WriteWithGaps(10, 4)
				plan, err := w.dryRunRepair()
				w.Must(err)

				process := w.process()
				fix := c.fail(w, process)
				_, err = Run(w.T.Context(), process, approved(plan.Digest, true))
				w.wantRepeat(err, c.want...)

				fix()
				time.Sleep(time.Second)
				if state := w.state(); state != connectrest.StateStopped {
					w.T.Fatalf("the connector is %s, want it stopped as the error says", state)
				}
				w.repair(plan.Digest)
				if end := w.Target.PartitionInfo(orders.Topic, 0).HighWatermark; end != 15 {
					w.T.Errorf("the target has %d records, want the first 9 and the 6 from the gap on", end)
				}
			})
		})
	}
}

func TestRun_SaysThatAFailedStopOrDeletionLeavesTheConnectorStopped(t *testing.T) {
	for _, state := range []statetopic.Phase{statetopic.Stopped, statetopic.Absent} {
		t.Run(string(state), func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.Write(w.Source, 0, 3)
				process := w.process()
				process.State = state
				plan, err := Run(w.T.Context(), process, Request{})
				w.Must(err)

				elect := w.loseLeaderAtStop(process, w.Target)
				_, err = Run(w.T.Context(), process, approved(plan.Digest, false))
				if err == nil || !strings.Contains(err.Error(), stillStopped) || hint.Of(err).Next.IsZero() {
					w.T.Errorf("got %v, want %q and a next step", err, stillStopped)
				}

				elect()
				if u, err := Run(w.T.Context(), process, approved(plan.Digest, false)); err != nil || !u.Applied {
					w.T.Errorf("got %v and applied %t, want a finished update", err, u.Applied)
				}
			})
		})
	}
}

func TestRun_DoesNotCallARunningConnectorStopped(t *testing.T) {
	for name, request := range map[string]struct{ method, path string }{
		"the stop is refused":                        {http.MethodPut, "/connectors/*/stop"},
		"the tasks cannot be read after the restart": {http.MethodGet, "/connectors/*/tasks"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.WriteWithGaps(10, 4)
				plan, err := w.dryRunRepair()
				w.Must(err)
				w.refuse(request.method, request.path)
				_, err = Run(w.T.Context(), w.process(), approved(plan.Digest, true))
				if err == nil || strings.Contains(err.Error(), "stopped") || w.state() != connectrest.StateRunning {
					w.T.Errorf("got %v and a %s connector, want a running one and an error that does not call it stopped", err, w.state())
				}
			})
		})
	}
}

func TestRun_NamesAWaiverOfDuplicates(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.stopShared()
		records := virtual.Numbered("order", 20)
		w.Produce(w.Source, records, 0)
		w.Produce(w.Target, records, 0)
		w.Waive("target/other-writers", "orders:twice@5")
		u, err := Run(w.T.Context(), w.process(), Request{})
		if err != nil || !strings.Contains(strings.Join(u.Notes, "\n"), "waived for orders:twice@5") {
			w.T.Errorf("got %q and %v, want the waiver", u.Notes, err)
		}
	})
}

func TestRun_SaysThatAnAdoptionFollowsTheLossOfTheState(t *testing.T) {
	for name, c := range map[string]struct {
		describe func(*service.Connector)
		isLost   bool
	}{
		"a new copy":  {func(c *service.Connector) { c.Start = service.Earliest }, true},
		"a cutover":   {func(*service.Connector) {}, true},
		"an adoption": {func(c *service.Connector) { c.MustExist = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				w.Must(w.Target.DeleteTopic(statetopic.Default))
				process := w.process()
				c.describe(process)
				u, err := Run(w.T.Context(), process, Request{})
				w.Must(err)
				if saysLost := strings.Contains(strings.Join(u.Notes, "\n"), "state was lost"); !u.does(Adopt) || saysLost != c.isLost {
					w.T.Errorf("got %v with the notes %q, want an adoption that mentions a lost state: %t", u.Actions, u.Notes, c.isLost)
				}
			})
		})
	}
}
