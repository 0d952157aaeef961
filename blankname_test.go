package flinkmm2_test

import (
	"errors"
	"testing"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/connectrest"
)

func TestABlankNameApprovesNothing(t *testing.T) {
	t.Parallel()
	w := planned(t)
	w.must(w.apply())
	for _, by := range []string{"", " ", "\t\n", "\u3000"} {
		if _, err := w.steps.Start(t.Context(), w.plan, flinkmm2.Approval{Digest: w.plan.Digest, By: by}); !errors.Is(err, flinkmm2.ErrApproval) {
			t.Errorf("%q: %v", by, err)
		}
		if _, err := flinkmm2.New(w.parts(), flinkmm2.WithActor(by)); err == nil {
			t.Errorf("%q acts", by)
		}
	}
	w.await(connectrest.StateStopped)
}

// parts is a Config of this world.
func (w *wayBack) parts() flinkmm2.Config {
	return flinkmm2.Config{
		Source:  flinkmm2.Cluster{Admin: w.source.admin, Options: w.source.client.Opts()},
		Target:  flinkmm2.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
		Connect: w.client(), Connector: "mm2", Journal: w.journal, ConnectorConfig: w.config(),
	}
}
