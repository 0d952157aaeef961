package kubernetes

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// monitored returns the arguments for a release named "dr" with metrics, workers and a watcher, with some changes.
func monitored(changes ...string) []string {
	return example(append([]string{"name=dr,metrics.enabled=true,follow=true"}, changes...)...)
}

// ruleTests returns the tests of examples/monitoring, with the series and the alerts of the release of that namespace and name.
func ruleTests(t *testing.T, namespace, name string) (tests []string) {
	t.Helper()
	for _, test := range strings.Split(read(t, root+"examples/monitoring/alerts.test.yaml"), "\n  - name: ")[1:] {
		job := name + "-connect"
		if strings.Contains(test, "flinkmm2_") || strings.Contains(test, "MirrorNoWatcher") {
			job = name + "-migration"
		}
		if strings.Contains(test, "flinkmm2_delay_") { // a release does not run the delay command
			continue
		}
		tests = append(tests, "\n  - name: "+strings.NewReplacer(
			`namespace="mm2"`, `namespace="`+namespace+`"`,
			`job="mm2"`, `job="`+job+`"`,
			"job: 'mm2'", "job: "+job,
			" of mm2 ", " of "+job+" ",
			workersName, name+"-connect",
			"exp_labels: {severity:", fmt.Sprintf("exp_labels: {namespace: %s, job: %s, severity:", namespace, job), // alerts on absent series
		).Replace(test))
	}
	return tests
}

// promtool checks the rules of the release "dr", and runs tests on them.
func promtool(t *testing.T, tests []string) {
	t.Helper()
	rules, err := yaml.Marshal(named[*monitoring.PrometheusRule](t, render(t, monitored()...), "dr-rules").Spec)
	must(t, err)
	dir := t.TempDir()
	file := "rule_files: [rules.yaml]\nevaluation_interval: 1m\ntests:" + strings.Join(tests, "")
	must(t, os.WriteFile(filepath.Join(dir, "rules.yaml"), rules, 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "test.yaml"), []byte(file), 0o600))
	for _, args := range [][]string{{"check", "rules", "--lint-fatal", "rules.yaml"}, {"test", "rules", "test.yaml"}} {
		cmd := exec.CommandContext(t.Context(), "promtool", args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}

func TestRules_FireOnTheSeriesOfTheirRelease(t *testing.T) {
	t.Parallel()
	promtool(t, ruleTests(t, namespace, "dr"))
}

// Whatever other releases report, nothing is recorded, and the only alerts are that this release reports nothing.
func TestRules_IgnoreTheSeriesOfOtherReleases(t *testing.T) {
	t.Parallel()
	const want = `
    promql_expr_test:
      - eval_time: %s
        expr: 'count by (alertname, namespace, job) (count_over_time(ALERTS[1d])) > bool 0 or {__name__=~".+:.+"}'
        exp_samples:
          - {labels: '{alertname="MirrorNoWorkers",namespace="mm2",job="dr-connect"}', value: 1}
          - {labels: '{alertname="MirrorNoWatcher",namespace="mm2",job="dr-migration"}', value: 1}`
	series := regexp.MustCompile(`(?m)^ +- \{series: .+$`)
	neighbors, sameName := ruleTests(t, namespace, "dr-connect"), ruleTests(t, "other", "dr")
	var tests []string
	for i, test := range neighbors {
		inputs := slices.Compact(slices.Sorted(slices.Values(series.FindAllString(test+"\n"+sameName[i], -1))))
		if len(inputs) == 0 || !strings.Contains(test, "exp_labels") {
			continue
		}
		head, _, _ := strings.Cut(test, "input_series:")
		times := find(t, `eval_time: (\w+)`, test)
		tests = append(tests, head+"input_series:\n"+strings.Join(inputs, "\n")+fmt.Sprintf(want, times[len(times)-1]))
	}
	promtool(t, tests)
}

func TestRules_ExistOnlyForWhatTheReleaseRuns(t *testing.T) {
	t.Parallel()
	const external = "workers.enabled=false,connect.urls={http://connect:8083}"
	for _, args := range [][]string{monitored(), monitored(external), monitored("follow=false"), monitored("follow=false", external)} {
		all := render(t, args...)
		var rules string
		for _, o := range all {
			if o.kind == "PrometheusRule" {
				rules = o.text
			}
		}
		runs := map[string]bool{}
		for name, pod := range pods(all) {
			runs["dr-connect"] = runs["dr-connect"] || name == "dr-connect"
			runs["dr-migration"] = runs["dr-migration"] || pod.Labels["flink-mm2/step"] == "follow"
		}
		for _, job := range []string{"dr-connect", "dr-migration"} {
			if got := strings.Contains(rules, `"`+job); got != runs[job] {
				t.Errorf("%v: %s runs: %t, but has rules: %t", args, job, runs[job], got)
			}
		}
	}
}

func TestMonitoring_ValuesChooseTheObjects(t *testing.T) {
	t.Parallel()
	const monitors = "--api-versions=monitoring.coreos.com/v1/PodMonitor"
	for name, c := range map[string]struct {
		args             []string
		rules, dashboard bool
	}{
		"no metrics":        {monitored("metrics.enabled=false"), false, false},
		"released values":   {monitored("metrics.rules=null,metrics.dashboard=null,metrics.dashboardLabels=null"), true, true},
		"no rules":          {monitored("metrics.rules=false"), false, true},
		"no dashboard":      {monitored("metrics.dashboard=false"), true, false},
		"all resources":     {append(monitored(), monitors, "--api-versions=monitoring.coreos.com/v1/PrometheusRule"), true, true},
		"only the monitors": {append(monitored(), monitors), false, true},
	} {
		all := render(t, c.args...)
		rules := len(of[*monitoring.PrometheusRule](all)) > 0
		dashboard := slices.ContainsFunc(of[*core.ConfigMap](all), func(m *core.ConfigMap) bool { return m.Labels["grafana_dashboard"] == "1" })
		if rules != c.rules || dashboard != c.dashboard {
			t.Errorf("%s: got rules %t and dashboard %t, want %t and %t", name, rules, dashboard, c.rules, c.dashboard)
		}
	}
	all := render(t, monitored("metrics.labels.release=prometheus,metrics.dashboardLabels.team=kafka")...)
	if got := named[*monitoring.PrometheusRule](t, all, "dr-rules").Labels; got["release"] != "prometheus" {
		t.Errorf("the rules have the labels %v, want those of metrics.labels", got)
	}
	if got := named[*core.ConfigMap](t, all, "dr-dashboard").Labels; got["team"] != "kafka" {
		t.Errorf("the dashboard has the labels %v, want those of metrics.dashboardLabels", got)
	}
}

func TestDashboard_BelongsToOneRelease(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, release := range [][2]string{{"a", "b-c"}, {"a-b", "c"}, {"a", "c"}} {
		namespace, name := release[0], release[1]
		files := named[*core.ConfigMap](t, render(t, append(monitored("name="+name), "-n", namespace)...), name+"-dashboard").Data
		file := slices.Collect(maps.Keys(files))[0]
		var dashboard struct {
			UID, Title string
			Panels     []struct{ Targets []struct{ Expr string } }
		}
		must(t, json.Unmarshal([]byte(files[file]), &dashboard))
		for _, id := range []string{file, dashboard.UID, dashboard.Title} {
			if seen[id] {
				t.Errorf("two releases have %q", id)
			}
			seen[id] = true
		}
		if len(dashboard.UID) > 40 || len(dashboard.Panels) == 0 {
			t.Errorf("got the uid %q and %d panels, want at most 40 characters and some panels", dashboard.UID, len(dashboard.Panels))
		}
		own := regexp.MustCompile(fmt.Sprintf(`[\w:]+\{namespace="%s",job="%s-(connect|migration)"`, namespace, name))
		for _, panel := range dashboard.Panels {
			for _, target := range panel.Targets {
				if regexp.MustCompile(`(kafka|jvm|flinkmm2)_`).MatchString(own.ReplaceAllString(target.Expr, "")) {
					t.Errorf("%s reads the series of other releases", target.Expr)
				}
			}
		}
	}
}
