package preflight_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestASurveyReadsSettings(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	s := l.observe().Surroundings
	topics, ok := s.SourceConfigs.Get()
	if !ok || len(topics) != 2 {
		t.Fatalf("got %v: %v", topics, s.SourceConfigs.Err())
	}
	if n, err := topics["orders"].Int("retention.ms"); err != nil || n != 604800000 {
		t.Errorf("retention.ms: got %d, %v", n, err)
	}
	if _, err := topics["orders"].Int("no.such.key"); !errors.Is(err, preflight.ErrNoSetting) {
		t.Errorf("got %v", err)
	}
	if _, err := topics["orders"].Int("cleanup.policy"); err == nil || errors.Is(err, preflight.ErrNoSetting) {
		t.Errorf("cleanup.policy as a number: %v", err)
	}
	brokers, ok := s.TargetBrokers.Get()
	if !ok || len(brokers) != 1 {
		t.Fatalf("got %v: %v", brokers, s.TargetBrokers.Err())
	}
	for id, settings := range brokers {
		if n, err := settings.Int("message.max.bytes"); err != nil || n <= 0 {
			t.Errorf("broker %d: message.max.bytes %d, %v", id, n, err)
		}
	}
}

// Otherwise every check in a later step would be as expensive.
func TestOnlyASurveyReadsSettings(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	asked := false
	l.target.ControlKey(int16(kmsg.DescribeConfigs), func(kmsg.Request) (kmsg.Response, error, bool) {
		l.target.KeepControl()
		asked = true
		return nil, nil, false
	})
	if f := l.probe.Observe(t.Context()); f.Surroundings != nil || asked {
		t.Errorf("got %v, asked %t", f.Surroundings, asked)
	}
	if l.observe(); !asked {
		t.Error("a survey did not ask either")
	}
}

func TestDeniedSettingsAreNotKnown(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	failSettings(l.source, kerr.TopicAuthorizationFailed, "")
	s := l.observe().Surroundings
	for what, err := range map[string]error{"topics": s.SourceConfigs.Err(), "brokers": s.SourceBrokers.Err()} {
		if !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("%s: got %v", what, err)
		}
	}
	if _, ok := s.TargetConfigs.Get(); !ok {
		t.Errorf("the target's: %v", s.TargetConfigs.Err())
	}
}

// failSettings fails each DescribeConfigs request that includes the topic, or every request if
// the topic is empty.
func failSettings(c *kfake.Cluster, err *kerr.Error, topic string) {
	c.ControlKey(int16(kmsg.DescribeConfigs), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		asked := req.(*kmsg.DescribeConfigsRequest)
		if topic != "" && !slices.ContainsFunc(asked.Resources, func(r kmsg.DescribeConfigsRequestResource) bool { return r.ResourceName == topic }) {
			return nil, nil, false
		}
		resp := asked.ResponseKind().(*kmsg.DescribeConfigsResponse)
		for _, r := range asked.Resources {
			one := kmsg.NewDescribeConfigsResponseResource()
			one.ErrorCode, one.ResourceType, one.ResourceName = err.Code, r.ResourceType, r.ResourceName
			resp.Resources = append(resp.Resources, one)
		}
		return resp, nil, true
	})
}

func TestACoordinatorThatIsBeingCreatedIsAskedAgain(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		refusals int
		blocks   bool
	}{"it comes": {2, false}, "it stays away": {-1, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.setSinks(l.state("flink-1.20-stop-p2/savepoint").Sinks...)
			l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.FindCoordinator}, Err: kerr.CoordinatorNotAvailable, Count: c.refusals})
			got := l.probe.SinksCommitted(t.Context())
			if blocks := preflight.Blocked(got) != nil; blocks != c.blocks {
				t.Errorf("found %v", got)
			}
		})
	}
}

func TestACheckThatCouldNotRunAdvisesNoAbort(t *testing.T) {
	t.Parallel()
	for _, c := range preflight.Checks() {
		if !strings.Contains(c.Remedy, "kafka-transactions.sh") || c.ID == "target/other-writers" { // its command only reads
			continue
		}
		couldNotRun := offsetmap.Finding{Check: c.ID, Severity: offsetmap.Block, Unmade: true}
		alone := []offsetmap.Finding{couldNotRun}
		for _, text := range []string{preflight.Blocked(alone).Error(), preflight.RemedyFor(couldNotRun, preflight.Names{}), preflight.RemediesFor(alone, preflight.Names{})[0].Text} {
			if text = strings.ToLower(text); strings.Contains(text, "abort") || strings.Contains(text, "restore the job") || !strings.Contains(text, "run the step again") {
				t.Errorf("%s: %s", c.ID, text)
			}
		}
		entry, _ := catalog.Lookup(c.ID)
		if got := preflight.Remedies([]offsetmap.Finding{{Check: c.ID}, couldNotRun}); got[c.ID] != hint.Go.Expand(entry.Remedy) {
			t.Errorf("%s: a finding that was seen too has the remedy %q, want the catalog's", c.ID, got)
		}
	}
}
