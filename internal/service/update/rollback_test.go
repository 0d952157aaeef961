package update

import (
	"fmt"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
)

func TestARoundDoesNotTakeTheStopOfARollbackForDrift(t *testing.T) {
	for _, tt := range []struct {
		listedTasks int // the workers remove the tasks' configs before their states
		hasEnds     bool
	}{{0, false}, {1, false}, {1, true}} {
		t.Run(fmt.Sprintf("%+v", tt), func(t *testing.T) {
			inWorld(t, nil, func(w *world) {
				ctx, rollback := w.T.Context(), w.process()
				w.Write(w.Source, 0, 10)
				before, err := rollback.Read(ctx)
				w.Must(err)
				info, err := w.Connect.Connector(ctx, virtual.Connector)
				w.Must(err)
				info.Tasks = info.Tasks[:tt.listedTasks]

				w.Must(rollback.Hold(ctx, statetopic.Rollback, true))
				w.Must(w.Connect.Stop(ctx, virtual.Connector))
				_, err = w.Connect.AwaitStopped(ctx, virtual.Connector)
				w.Must(err)
				if tt.hasEnds {
					w.Must(rollback.Hold(ctx, statetopic.Rollback, true))
				}

				round := w.process()
				w.Must(round.Store.Read(ctx))
				round.Listing = &service.Listing{
					Source: before.SourceCluster, Target: before.TargetCluster, Version: before.Version,
					Connector: &connectrest.ListedConnector{Info: info, Status: before.Status},
				}
				s, err := judge.Health(ctx, round)
				w.Must(err)
				if s.Stage != stage.RolledBack {
					w.T.Errorf("got the stage %s and %q, want %s", s.Stage, s.Why, stage.RolledBack)
				}
			})
		})
	}
}
