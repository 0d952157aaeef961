package docker

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// prometheus is a real one, which scrapes a worker every five seconds and keeps the rules of examples/monitoring.
// The interval is also the timeout of a scrape, so a shorter one leaves a busy machine without data.
type prometheus struct{ url string }

func startPrometheus(ctx context.Context, t *testing.T, metrics string) prometheus {
	t.Helper()
	at, err := url.Parse(metrics)
	if err != nil {
		t.Fatal(err)
	}
	rules, err := filepath.Abs(monitoring)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	config := filepath.Join(dir, "prometheus.yaml")
	text := fmt.Sprintf(`global: {scrape_interval: 5s, evaluation_interval: 1s}
rule_files: [%q, %q]
scrape_configs:
  - job_name: flink-mm2-connect
    static_configs: [{targets: [%q], labels: {namespace: mm2}}]
`, recordedEverySecond(t, dir), filepath.Join(rules, "alerts.rules.yaml"), at.Host)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	address := harness.ClosedAddress(t)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, "prometheus", "--config.file="+config, "--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // its data goes with the directory
		_ = cmd.Wait()
		_ = log.Close()
		if t.Failed() {
			got, _ := os.ReadFile(log.Name())
			t.Logf("prometheus: %s", got)
		}
	})
	return prometheus{url: "http://" + address}
}

// recordedEverySecond copies the recording rules without their own interval. A scrape that times out just before their
// turn would leave them without data for another half minute.
func recordedEverySecond(t *testing.T, dir string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(monitoring, "recording.rules.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "recording.rules.yaml")
	if err := os.WriteFile(file, regexp.MustCompile(`(?m)^ *interval: .*\n`).ReplaceAll(text, nil), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// query returns the labels of the samples that an expression has now.
func (p prometheus) query(ctx context.Context, expr string) ([]map[string]string, error) {
	out, err := exec.CommandContext(ctx, "promtool", "query", "instant", "--format=json", p.url, expr).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	var samples []struct{ Metric map[string]string }
	if err := json.Unmarshal(out, &samples); err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	var labels []map[string]string
	for _, sample := range samples {
		labels = append(labels, sample.Metric)
	}
	return labels, nil
}

// hasSamples waits until an expression has a sample, and reports whether it got one.
func (p prometheus) hasSamples(ctx context.Context, t *testing.T, expr string) bool {
	t.Helper()
	for until := time.Now().Add(2 * time.Minute); ; {
		samples, err := p.query(ctx, expr)
		if len(samples) > 0 {
			return true
		}
		if time.Now().After(until) || ctx.Err() != nil {
			t.Errorf("no data: %s: %v", expr, err)
			return false
		}
		time.Sleep(time.Second)
	}
}

// wantNoAlerts checks that no alert has fired for a healthy connector, and waits for ten seconds without a
// pending alert. A scrape that times out on a busy machine rightly leaves MirrorNoWorkers pending for a while.
func (p prometheus) wantNoAlerts(ctx context.Context, t *testing.T) {
	t.Helper()
	if !p.hasSamples(ctx, t, `min_over_time(up[10s]) == 1 unless on () count_over_time(ALERTS[10s])`) {
		pending, err := p.query(ctx, `count_over_time(ALERTS[10s])`)
		t.Errorf("alerts that are pending over a connector that copies: %v, %v", pending, err)
	}
	if fired, err := p.query(ctx, `count_over_time(ALERTS{alertstate="firing"}[10m])`); err != nil || len(fired) > 0 {
		t.Errorf("alerts that fired over a connector that copies: %v, %v", fired, err)
	}
}

// queriesOfTheDashboard are those of all panels, for all connectors.
func queriesOfTheDashboard(t *testing.T) (all []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(monitoring, "dashboard.json"))
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			if strings.Contains(target.Expr, "flinkmm2_") {
				continue // the tool's own
			}
			all = append(all, strings.NewReplacer("$connector", ".+", "$__rate_interval", "20s").Replace(target.Expr))
		}
	}
	if len(all) == 0 {
		t.Fatal("the dashboard asks for nothing")
	}
	return all
}
