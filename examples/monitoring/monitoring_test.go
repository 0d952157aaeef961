package monitoring

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var prometheusRules = []string{"recording.rules.yaml", "alerts.rules.yaml", "watcher.rules.yaml"}

// An alert that fires in no test, or in every one, may be one that never fires, or always does.
func TestEveryAlertFiresInATestAndKeepsQuietInAnother(t *testing.T) {
	t.Parallel()
	fires, quiet := map[string]bool{}, map[string]bool{}
	for _, m := range regexp.MustCompile(`alertname: (\S+)\n +exp_alerts:(.*)\n`).FindAllStringSubmatch(read(t, "alerts.test.yaml"), -1) {
		if m[2] == " []" {
			quiet[m[1]] = true
		} else {
			fires[m[1]] = true
		}
	}
	const name = `(?m)^ *- alert: (\S+)$`
	alerts := slices.Concat(find(t, "alerts.rules.yaml", name), find(t, "watcher.rules.yaml", name))
	for _, alert := range alerts {
		if !fires[alert] || !quiet[alert] {
			t.Errorf("%s: fires in a test: %t, keeps quiet in one: %t", alert, fires[alert], quiet[alert])
		}
	}
	for alert := range fires {
		if !slices.Contains(alerts, alert) {
			t.Errorf("%s is tested, and is no alert", alert)
		}
	}
}

func TestEveryAlertHasSeverityTextsAndItsSectionOfThePage(t *testing.T) {
	t.Parallel()
	sections := find(t, "alerts.md", `(?m)^## (\w+)$`)
	var all []string
	for _, file := range []string{"alerts.rules.yaml", "watcher.rules.yaml", "loki.rules.yaml"} {
		for _, rule := range strings.Split(read(t, file), "- alert: ")[1:] {
			name, _, _ := strings.Cut(rule, "\n")
			all = append(all, name)
			for _, want := range []string{
				`labels: \{severity: (critical|warning)\}\n`, `summary: '.+'\n`, `description: '.+'\n`,
				`runbook_url: https://\S+/examples/monitoring/alerts\.md#` + strings.ToLower(name) + `\n`,
			} {
				if !regexp.MustCompile(want).MatchString(rule) {
					t.Errorf("%s: %s lacks %s", file, name, want)
				}
			}
			if !slices.Contains(sections, name) {
				t.Errorf("alerts.md has no section %s", name)
			}
		}
	}
	for _, section := range sections {
		if !slices.Contains(all, section) {
			t.Errorf("alerts.md has a section %s, and there is no such alert", section)
		}
	}
}

// kubeStateMetrics are those of kube-state-metrics' documentation that rules use.
var kubeStateMetrics = []string{
	"kube_pod_container_status_restarts_total", "kube_pod_container_status_last_terminated_exitcode", "kube_pod_deletion_timestamp",
}

var metricName = regexp.MustCompile(`(?:\b\w+:)?\b(?:kafka|jvm|kube|flinkmm2)_[a-z0-9_]+(?::\w+)?\b`)

func TestRulesAndDashboardAskForMetricsThatExist(t *testing.T) {
	t.Parallel()
	known := slices.Concat(kubeStateMetrics, find(t, "connect-metrics.txt", `(?m)^(\w+) `), find(t, "runbook-metrics.txt", `(?m)^(\w+) `), find(t, "recording.rules.yaml", `(?m)- record: (\S+)$`))
	known = slices.Concat(known, find(t, "directory-metrics.txt", `(?m)^(\w+) `), find(t, "../../docs/diagnostics.md", "`(flinkmm2_delay_\\w+)`"))
	for _, file := range prometheusRules {
		for _, expr := range find(t, file, `(?m)^ *expr: (.+)$`) {
			asks(t, file, expr, known)
		}
	}
	for _, p := range dashboard(t).Panels {
		for _, target := range p.Targets {
			asks(t, "panel "+p.Title, target.Expr, known)
		}
	}
}

func asks(t *testing.T, where, expr string, known []string) {
	t.Helper()
	found := metricName.FindAllString(expr, -1)
	if len(found) == 0 {
		t.Errorf("%s: no metric in %s", where, expr)
	}
	for _, name := range found {
		if !slices.Contains(known, name) {
			t.Errorf("%s: nobody serves %s", where, name)
		}
	}
}

type panel struct {
	ID          int
	Title       string
	Targets     []struct{ Expr, RefID string }
	FieldConfig struct{ Defaults struct{ Unit string } }
	GridPos     struct{ X, Y, W, H int }
	Datasource  struct{ UID string }
}

func dashboard(t *testing.T) (d struct {
	UID, Title string
	Panels     []panel
	Templating struct{ List []struct{ Name string } }
},
) {
	t.Helper()
	if err := json.Unmarshal([]byte(read(t, "dashboard.json")), &d); err != nil {
		t.Fatal(err)
	}
	if len(d.Panels) == 0 {
		t.Fatal("dashboard.json has no panels")
	}
	return d
}

func TestPanelsOfTheDashboard(t *testing.T) {
	t.Parallel()
	units := []string{"short", "ms", "wps", "cps", "Bps", "percentunit", "s"}
	d := dashboard(t)
	ids, places := map[int]bool{}, map[string]bool{}
	variables := []string{"$__rate_interval"}
	for _, v := range d.Templating.List {
		variables = append(variables, "$"+v.Name)
	}
	for _, p := range d.Panels {
		if p.Title == "" || p.Datasource.UID != "${datasource}" || len(p.Targets) == 0 || ids[p.ID] {
			t.Errorf("panel %d %q: wants a title, the chosen data source, a query and an id of its own", p.ID, p.Title)
		}
		if place := fmt.Sprint(p.GridPos); places[place] || p.GridPos.W == 0 || p.GridPos.X+p.GridPos.W > 24 {
			t.Errorf("panel %q lies over another or beyond the edge: %s", p.Title, place)
		} else {
			places[place] = true
		}
		ids[p.ID] = true
		if !slices.Contains(units, p.FieldConfig.Defaults.Unit) {
			t.Errorf("panel %q: unit %q is none of %v", p.Title, p.FieldConfig.Defaults.Unit, units)
		}
		for _, target := range p.Targets {
			for _, v := range regexp.MustCompile(`\$\w+`).FindAllString(target.Expr, -1) {
				if !slices.Contains(variables, v) {
					t.Errorf("panel %q: no variable %s", p.Title, v)
				}
			}
		}
	}
}

// What Loki looks for has to be what a worker logs: MirrorSourceTask.poll and RestClient.httpRequest of Kafka 3.9 and 4.3.
func TestLokiFindsWhatWorkersLog(t *testing.T) {
	t.Parallel()
	logged := []string{
		"Failure during poll.",
		"IO error forwarding REST request: ",
	}
	for i, text := range find(t, "loki.rules.yaml", `\|= "([^"]+)"`) {
		if i >= len(logged) || !strings.Contains(logged[i], text) {
			t.Errorf("no line of a worker has %q", text)
		}
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// find returns what the only group of a pattern matches, at least once.
func find(t *testing.T, file, pattern string) (all []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(read(t, file), -1) {
		all = append(all, m[1])
	}
	if all == nil {
		t.Fatalf("%s: nothing matches %s", file, pattern)
	}
	return all
}
