package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
)

func TestRun_ReplacesEveryCopyJobAndLeavesAFilterRunning(t *testing.T) {
	env := settest.Start(t)
	orders, payments := env.AddJob("orders"), env.AddJob("payments")
	filter := env.AddJob("logins", func(c *flinktest.Config) {
		c.Change = func(r *kgo.Record) bool { return !strings.HasSuffix(string(r.Value), "5") }
	})
	flinks, setup = []string{orders.URL, payments.URL, filter.URL}, env.Setup()
	env.Set.Options.Steps = []migration.Option{migration.WithObservationWindow(100 * time.Millisecond)}

	var out strings.Builder
	err := run(t.Context(), &out, env.Set, migration.Approval{})
	drafted := regexp.MustCompile(`(?s)logins - no migration: The job filters.*alljobs NAME (sha256:\w+)\n$`).FindStringSubmatch(out.String())
	if err != nil || drafted == nil {
		t.Fatalf("%v; want the filter and a digest in:\n%s", err, &out)
	}
	out.Reset()
	err = run(t.Context(), &out, env.Set, migration.Approval{By: "ana", Digest: drafted[1]})
	if want := "orders is proven\npayments is proven\n"; err != nil || out.String() != want {
		t.Fatalf("%v; got %q, want %q", err, &out, want)
	}
	if orders.Running() || payments.Running() || !filter.Running() {
		t.Error("want only the filter to run")
	}
	env.CheckCopy("orders", env.Target, "orders")
	env.CheckCopy("payments", env.Target, "payments")
}
