//go:build slow

package workspace_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestUpdate_LosesNothingIfKilledAtAnyPoint(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		secret, copies bool
		points         int // the begin entry, each write, and the end entry
	}{
		"a setting":                    {false, true, 3},
		"a secret":                     {true, true, 3},
		"a setting that does not copy": {false, false, 4},
		"a secret that does not copy":  {true, false, 4},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newService(t, settest.Start(t), "orders")
			s.edit(passwordKey, "hunter-0")
			s.apply()
			var options workspace.Options
			heal := func() {}
			if !c.copies {
				options, heal = impatient(), s.Worker.Inject(connecttest.SilencePartition{Topic: "orders"}).Remove
			}
			for point := 1; point <= c.points; point++ {
				key, value, want := "producer.override.linger.ms", strconv.Itoa(point), s.live()
				if c.secret {
					key, value = passwordKey, "hunter-"+value
				}
				s.edit(key, value)
				draft := s.dryRun(migration.UpdatePending)
				approval := migration.Approval{Digest: draft.Digest, By: "li"}
				s.killUpdate(point, options, approval)

				_, err := s.open(options).Update(t.Context(), approval)
				secretIsGone := c.secret && point == 2 // the kill came after the first write
				if c.copies || secretIsGone {
					want[key] = value
				}
				if secretIsGone && !c.copies && !strings.Contains(fmt.Sprint(err), "except for any secret") {
					t.Errorf("got %v, want it to say that the secret was not restored", err)
				}
				if errors.Is(err, migration.ErrNoProgress) == c.copies || c.copies && err != nil || !maps.Equal(s.live(), want) {
					t.Fatalf("after a kill at point %d: %v, with the config %v, want %v", point, err, s.live(), want)
				}
				if text := fmt.Sprint(s.state(), draft, err); strings.Contains(text, "hunter") {
					t.Fatalf("after a kill at point %d, a secret is stored or shown", point)
				}
			}
			heal()
			s.CheckCopy("orders", s.Target, "orders")
		})
	}
}

func TestUpdate_DoesNotTakeUncommittedCopiesForABacklog(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.Worker.Inject(connecttest.SilencePartition{Topic: "orders", Partition: 1})
	s.edit("producer.override.linger.ms", "1")
	approval := migration.Approval{Digest: s.dryRun(migration.UpdatePending).Digest, By: "li"}
	s.killUpdate(2, impatient(), approval)
	for range 2 { // the task has restarted before the second write, so it commits those records only after a minute
		s.write("orders", 1000)
		s.awaitTargetEnd(s.sourceEnd("orders"))
	}

	if _, err := s.open(impatient()).Update(t.Context(), approval); !errors.Is(err, migration.ErrNoProgress) {
		t.Errorf("got %v, want the stall of the other partition", err)
	}
}

// killUpdate runs an update up to one of the points that a killer counts.
func (s *service) killUpdate(point int, options workspace.Options, approval migration.Approval) {
	k := &killer{s: s, left: point, config: s.live()}
	w := s.open(workspace.Options{Steps: append(slices.Clone(options.Steps), migration.WithClock(k.now, nil), migration.WithObserver(k))})
	killed := make(chan struct{})
	go func() {
		defer close(killed)
		_, err := w.Update(s.t.Context(), approval)
		s.t.Errorf("the update was not killed at point %d: %v", point, err)
	}()
	<-killed
}

// A killer ends its goroutine after a number of journal entries and changes of the connector's config.
type killer struct {
	s      *service
	left   int
	config map[string]string
}

func (k *killer) count() {
	if k.left--; k.left == 0 {
		runtime.Goexit()
	}
}

// now is called between any two actions.
func (k *killer) now() time.Time {
	if config := k.s.live(); !maps.Equal(config, k.config) {
		k.config = config
		k.count()
	}
	return time.Now()
}

func (k *killer) Journaled(context.Context, journal.Entry) { k.count() }
func (*killer) Compared(context.Context, *migration.Proof) {}
func (*killer) BeginStep(ctx context.Context, _ migration.Step) (context.Context, func(migration.StepResult)) {
	return ctx, nil
}
