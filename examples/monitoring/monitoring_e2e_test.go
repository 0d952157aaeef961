//go:build e2e

package monitoring

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

func TestPromtoolAcceptsTheRules(t *testing.T) {
	t.Parallel()
	lab.Require(t, lab.Promtool)
	promtool(t, append([]string{"check", "rules"}, prometheusRules...)...)
	promtool(t, "test", "rules", "alerts.test.yaml")
}

func TestPromtoolAcceptsTheQueriesOfTheDashboard(t *testing.T) {
	t.Parallel()
	lab.Require(t, lab.Promtool)
	var b strings.Builder
	b.WriteString("groups:\n  - name: dashboard\n    rules:\n")
	for _, p := range dashboard(t).Panels {
		for _, target := range p.Targets {
			expr := strings.NewReplacer("$connector", ".+", "$migration", ".*", "$__rate_interval", "1m").Replace(target.Expr)
			fmt.Fprintf(&b, "      - record: dashboard:panel_%d_%s:query\n        expr: %q\n", p.ID, strings.ToLower(target.RefID), expr)
		}
	}
	file := filepath.Join(t.TempDir(), "rules.yaml")
	if err := os.WriteFile(file, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	promtool(t, "check", "rules", file)
}

func promtool(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput(); err != nil {
		t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}
