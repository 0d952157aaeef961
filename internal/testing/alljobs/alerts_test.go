//go:build e2e

package alljobs

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// A prometheus scrapes the watching process every second, and evaluates the rules as often.
type prometheus struct {
	t   testing.TB
	url string
}

// monitoring is the directory of the released rule files.
const monitoring = "../../../examples/monitoring"

// startPrometheus loads the rule files from a directory.
func startPrometheus(t testing.TB, target, rules string) prometheus {
	t.Helper()
	rules, err := filepath.Abs(rules)
	must(t, err)
	dir := t.TempDir()
	config := filepath.Join(dir, "prometheus.yaml")
	must(t, os.WriteFile(config, fmt.Appendf(nil, `
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%q, %q]
scrape_configs:
  - {job_name: watch, static_configs: [{targets: [%q]}]}
`, filepath.Join(rules, "recording.rules.yaml"), filepath.Join(rules, "alerts.rules.yaml"), target), 0o600))
	address := harness.ClosedAddress(t)
	startDaemon(t, func(ctx context.Context) *exec.Cmd {
		return exec.CommandContext(ctx, "prometheus", "--log.level=warn", "--config.file="+config, "--storage.tsdb.path="+dir, "--web.listen-address="+address)
	})
	p := prometheus{t, "http://" + address}
	await(t, "Prometheus", func() bool {
		_, err := call(t.Context(), http.MethodGet, p.url+"/-/ready")
		return err == nil
	})
	return p
}

// labels returns the labels of each series that an expression selects now.
func (p prometheus) labels(expression string) (series []map[string]string) {
	p.t.Helper()
	type answer struct {
		Data struct {
			Result []struct{ Metric map[string]string }
		}
	}
	for _, r := range get[answer](p.t, p.url+"/api/v1/query?query="+url.QueryEscape(expression)).Data.Result {
		series = append(series, r.Metric)
	}
	return series
}

// query is like labels, and returns sorted text.
func (p prometheus) query(expression string) (series []string) {
	p.t.Helper()
	for _, labels := range p.labels(expression) {
		series = append(series, fmt.Sprint(labels))
	}
	slices.Sort(series)
	return series
}

func (p prometheus) await(what, expression string) {
	p.t.Helper()
	await(p.t, what+": "+expression, func() bool { return len(p.query(expression)) > 0 })
}

// alerts selects the alerts whose condition holds, even if it has not held long enough for them to fire.
// The workers' own metrics are not scraped here, so the alert about their absence is left out.
const alerts = `ALERTS{alertname!="MirrorNoWorkers"}`
