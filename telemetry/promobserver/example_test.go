package promobserver_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/telemetry/promobserver"
)

func Example() {
	observer := promobserver.New()

	// A Migration made with migration.WithObserver(observer) makes these calls when a record is lost.
	ctx, end := observer.BeginStep(context.Background(), migration.Step{Name: "watch", Connector: "mm2", Plan: "sha256:4f1c"})
	observer.Compared(ctx, &migration.Proof{Connector: "mm2", Plan: "sha256:4f1c", Outcome: "failed", Records: 48, Copied: 47, Missing: 1})
	observer.Journaled(ctx, journal.Entry{Connector: "mm2", Plan: "sha256:4f1c", Act: "watch", Phase: journal.PhaseFailed, By: "li"})
	end(migration.StepResult{Err: migration.ErrProofFailed, Duration: 3 * time.Second})

	scrape(observer, "_total|_sum|_running|_proven|missing")
	// Output:
	// flinkmm2_journal_entries_total{act="watch",connector="mm2",phase="failed"} 1
	// flinkmm2_last_proof_proven{connector="mm2",plan="sha256:4f1c",shard=""} 0
	// flinkmm2_last_proof_records{connector="mm2",plan="sha256:4f1c",shard="",state="missing"} 1
	// flinkmm2_step_duration_seconds_sum{connector="mm2",outcome="proof-failed",step="watch"} 3
	// flinkmm2_steps_running{connector="mm2",step="watch"} 0
}

func ExampleObserver_Forget() {
	observer := promobserver.New()
	for _, connector := range []string{"orders", "payments"} {
		observer.Compared(context.Background(), &migration.Proof{Connector: connector, Plan: "sha256:4f1c", Outcome: "proven"})
	}
	observer.Forget("orders")
	scrape(observer, "orders|_proven")
	// Output: flinkmm2_last_proof_proven{connector="payments",plan="sha256:4f1c",shard=""} 1
}

// scrape prints the samples of /metrics that match a pattern.
func scrape(observer *promobserver.Observer, pattern string) {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(observer)
	page, wanted := httptest.NewRecorder(), regexp.MustCompile(pattern)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for line := range strings.Lines(page.Body.String()) {
		if !strings.HasPrefix(line, "#") && wanted.MatchString(line) {
			fmt.Print(line)
		}
	}
}
