package preflight_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestACoordinatorThatIsBeingCreatedIsAskedAgain(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		refusals int
		blocks   bool
	}{"it comes": {2, false}, "it stays away": {-1, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.asks(l.state("flink-1.20-stop-p2/savepoint").Sinks...)
			l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.FindCoordinator}, Err: kerr.CoordinatorNotAvailable, Count: c.refusals})
			got := l.probe.SinksCommitted(t.Context())
			if blocks := preflight.Blocked(got) != nil; blocks != c.blocks {
				t.Errorf("found %v", got)
			}
		})
	}
}

func TestACheckThatWasNotMadeAdvisesNoAbort(t *testing.T) {
	t.Parallel()
	for _, c := range preflight.Checks() {
		if !strings.Contains(c.Remedy, "kafka-transactions.sh") || c.ID == "target/other-writers" { // which only looks
			continue
		}
		unmade := offsetmap.Finding{Check: c.ID, Severity: offsetmap.Block, Unmade: true}
		alone := []offsetmap.Finding{unmade}
		for _, text := range []string{preflight.Blocked(alone).Error(), preflight.RemedyFor(unmade, preflight.Names{}), preflight.RemediesFor(alone, preflight.Names{})[0].Text} {
			if text = strings.ToLower(text); strings.Contains(text, "abort") || strings.Contains(text, "restore the job") || !strings.Contains(text, "run the step again") {
				t.Errorf("%s: %s", c.ID, text)
			}
		}
		if got := preflight.Remedies([]offsetmap.Finding{{Check: c.ID}, unmade}); got[c.ID] != c.Remedy {
			t.Errorf("%s: what was seen beside it is mended by %q", c.ID, got)
		}
	}
}
