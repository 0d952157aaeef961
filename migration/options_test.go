package migration_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestAnInvalidRebalanceWindowIsRefused(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	for want, window := range map[string]time.Duration{
		"the duration passed to WithRebalanceWindow is negative: -1s": -time.Second,
		"24h0m0s) must be shorter than the plan":                      24 * time.Hour,
	} {
		_, err := migration.New(migration.Config{
			Source:  migration.Cluster{Admin: w.source.admin, Options: w.source.client.Opts()},
			Target:  migration.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
			Connect: w.connect, Connector: "mm2", Journal: w.journal,
		}, migration.WithRebalanceWindow(window))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", window, err, want)
		}
	}
}

// The workers may have begun to rebalance since the plan was made.
func TestApplyChecksTheWorkersBeforeItWrites(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	var waited []time.Duration
	w.options = append(w.options, migration.WithRebalanceWindow(17*time.Second), migration.WithClock(w.now, func(ctx context.Context, d time.Duration) error {
		waited = append(waited, d)
		return w.sleep(ctx, d)
	}))
	w.steps = w.migration(w.source.admin)
	ctx := t.Context()
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	unseen := w.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListGroups}, Err: kerr.ClusterAuthorizationFailed, Count: -1})
	_, err := w.steps.Apply(ctx, w.plan)
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok || len(blocked.Findings) != 1 || blocked.Findings[0].Check != "worker/rebalancing" || !strings.HasPrefix(err.Error(), "apply: ") {
		t.Fatalf("got %v", err)
	}
	if stored, err := w.connect.Offsets(ctx, "mm2"); err != nil || len(stored) > 0 {
		t.Errorf("it wrote %v, %v", stored, err)
	}

	accepted := *w.plan
	accepted.Body.Acceptances = []offsetmap.Acceptance{{Check: "worker/rebalancing", By: "ana", Reason: "asked the operators"}}
	sealed, err := offsetmap.Seal(accepted.Body)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.Apply(ctx, sealed); err != nil {
		t.Errorf("accepted in the plan: %v", err)
	}
	unseen.Remove()
	if _, err := w.steps.Apply(ctx, sealed); err != nil {
		t.Errorf("again, with a group that is not there: %v", err)
	}
	for _, d := range waited {
		if d == 17*time.Second {
			t.Error("it waited although there was nothing to check")
		}
	}
}

// If a worker is replaced between the two samples, the other workers take over its tasks.
// One of its tasks may then still commit after the offsets are written.
func TestARebalanceBetweenTwoSamplesStopsAnApply(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	const window = 17 * time.Second
	leave := w.joinWorkers()
	replaced := true // between the samples
	w.options = append(w.options, migration.WithRebalanceWindow(window), migration.WithClock(w.now, func(ctx context.Context, d time.Duration) error {
		if d > window/2 && replaced { // the rest of the rebalance window
			leave()
			leave = w.joinWorkers()
		}
		return w.sleep(ctx, d)
	}))
	ctx := t.Context()
	if _, err := w.steps.Create(ctx); err != nil { // w.steps has the old options, and samples once
		t.Fatal(err)
	}
	w.makePlan()
	w.steps = w.migration(w.source.admin)
	_, err := w.steps.Apply(ctx, w.plan)
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok || len(blocked.Findings) != 1 || blocked.Findings[0].Check != "worker/rebalancing" || !strings.Contains(blocked.Findings[0].Detail, "changed within 17s") {
		t.Fatalf("got %v", err)
	}
	if stored, err := w.connect.Offsets(ctx, "mm2"); err != nil || len(stored) > 0 {
		t.Errorf("it wrote %v, %v", stored, err)
	}
	replaced = false
	if _, err := w.steps.Apply(ctx, w.plan); err != nil {
		t.Errorf("calm: %v", err)
	}
}

func TestAnInvalidObservationWindowIsRefused(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	for want, options := range map[string][]migration.Option{
		"the duration passed to WithObservationWindow is negative: -1s":                 {migration.WithObservationWindow(-time.Second)},
		"observation window (24h0m0s) must be shorter than the plan lifetime (24h0m0s)": {migration.WithObservationWindow(24 * time.Hour)},
		"(5s) must be shorter than the plan lifetime (5s), or the plan expires ":        {migration.WithLifetime(5 * time.Second)},
	} {
		_, err := migration.New(migration.Config{
			Source:  migration.Cluster{Admin: w.source.admin, Options: w.source.client.Opts()},
			Target:  migration.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
			Connect: w.connect, Connector: "mm2", Journal: w.journal,
		}, options...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// during creates a migration whose planning waits, and runs a hook during that wait.
func during(t *testing.T, op func(*fixture), options ...migration.Option) (*fixture, *[]time.Duration) {
	t.Helper()
	w := prepared(t)
	w.joinWorkers()
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	var waited []time.Duration
	// Only waits advance this clock, because the time that a sample takes depends on the machine.
	var slept atomic.Int64
	begun := w.now()
	now := func() time.Time { return begun.Add(time.Duration(slept.Load())) }
	w.options = append(options, migration.WithClock(now, func(ctx context.Context, d time.Duration) error {
		slept.Add(int64(d))
		if d = d.Round(time.Second); d > 0 {
			waited = append(waited, d)
			op(w)
		}
		return w.sleep(ctx, d)
	}))
	w.steps = w.migration(w.source.admin)
	return w, &waited
}

// If the old job was restarted or another process copies, every record would be duplicated.
func TestAnotherWriterBeforeThePlanIsDetected(t *testing.T) {
	t.Parallel()
	w, waited := during(t, func(w *fixture) { w.target.produce(w.T, 0, 3) })
	plan, err := w.planFrom(w.steps, "20", "32")
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if plan != nil || !ok || migration.ExitStatus(err) != migration.ExitBlocked {
		t.Fatalf("got %v", err)
	}
	i := slices.IndexFunc(blocked.Findings, func(f offsetmap.Finding) bool { return f.Check == "target/other-writers" })
	if i < 0 || blocked.Findings[i].Scope != "orders" || !strings.Contains(blocked.Findings[i].Detail, "the end offsets advanced by 3 in 5s, while the connector is STOPPED: orders-0") {
		t.Errorf("findings %v", blocked.Findings)
	}
	if len(*waited) != 1 || (*waited)[0] != 5*time.Second {
		t.Errorf("waited for %v, want 5s", *waited)
	}
}

func TestOneWaitServesWorkersAndClusters(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		options []migration.Option
		want    []time.Duration
	}{
		"the workers' is longer":  {[]migration.Option{migration.WithRebalanceWindow(17 * time.Second)}, []time.Duration{17 * time.Second}},
		"the clusters' is longer": {[]migration.Option{migration.WithRebalanceWindow(7 * time.Second), migration.WithObservationWindow(19 * time.Second)}, []time.Duration{19 * time.Second}},
		"neither":                 {[]migration.Option{migration.WithObservationWindow(0)}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, waited := during(t, func(*fixture) {}, c.options...)
			plan, err := w.planFrom(w.steps, "20", "32")
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(*waited, c.want) {
				t.Errorf("waited for %v, want %v", *waited, c.want)
			}
			// With only one sample, the plan says what that sample can prove.
			warned := slices.ContainsFunc(plan.Body.Findings, func(f offsetmap.Finding) bool {
				return f.Check == "target/other-writers" && f.Severity == offsetmap.Warn && strings.HasPrefix(f.Detail, "not proven: ")
			})
			if warned != (c.want == nil) {
				t.Errorf("findings %v", plan.Body.Findings)
			}
		})
	}
}

// The checks receive the operator's statements about the worker, which no API reports.
func TestConfiguredPrincipalsAndConnectTopicsAreChecked(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	w.options = append(w.options, migration.WithPrincipals(preflight.Principals{Source: "User:reader", Target: "User:writer"}),
		migration.WithConnectTopics(preflight.ConnectTopics{Config: "c", Offset: "o", Status: "s"}))
	w.steps = w.migration(w.source.admin)
	ctx := t.Context()
	acl := kadm.NewACLs().Topics("other").Allow("User:someone").AllowHosts("*").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
	for _, admin := range []*kadm.Client{w.source.admin, w.target.admin} {
		if _, err := admin.CreateACLs(ctx, acl); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	report, err := w.steps.Preflight(ctx, w.requestFrom("20", "32"))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, f := range report.Findings {
		got[f.Check] += f.Scope + " "
	}
	for check, scopes := range map[string]string{"source/rights": "User:reader ", "target/rights": "User:writer ", "worker/internal-topics": "c o s "} {
		if got[check] != scopes {
			t.Errorf("%s found something of %q, want %q", check, got[check], scopes)
		}
	}
}

func TestIncompleteWorkerOptionsAreRefused(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	for want, option := range map[string]migration.Option{
		`the principal on the source is "mm2"`:         migration.WithPrincipals(preflight.Principals{Source: "mm2"}),
		"the worker's offset.storage.topic is missing": migration.WithConnectTopics(preflight.ConnectTopics{Config: "c", Status: "s"}),
	} {
		_, err := migration.New(migration.Config{
			Source:  migration.Cluster{Admin: w.source.admin, Options: w.source.client.Opts()},
			Target:  migration.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
			Connect: w.connect, Connector: "mm2", Journal: w.journal,
		}, option)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
