//go:build e2e

package prommetrics

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

func TestPromtoolAcceptsTheMetrics(t *testing.T) {
	t.Parallel()
	lab.Require(t, lab.Promtool)
	m := NewWatch(time.Now)
	m.Proof(proofOfMany(2))
	out := httptest.NewRecorder()
	promhttp.HandlerFor(m, promhttp.HandlerOpts{}).ServeHTTP(out, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	cmd := exec.CommandContext(t.Context(), "promtool", "check", "metrics")
	cmd.Stdin = out.Body
	if text, err := cmd.CombinedOutput(); err != nil || len(text) > 0 {
		t.Errorf("promtool check metrics: %v\n%s", err, text)
	}
}
