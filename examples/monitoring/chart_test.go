package monitoring

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

var update = flag.Bool("update", false, "write the rules and the dashboard in chart/files")

// A chart can read only its own files, so it has copies. In them, each query selects only the series of one release.
// chart/templates/monitors.yaml replaces __NAMESPACE__, __NAME__ and __UID__.
func TestTheChartHasTheRulesAndTheDashboard(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"workers.rules.yaml": chartRules(t, "workers"),
		"watcher.rules.yaml": chartRules(t, "watcher"),
		"dashboard.json":     chartDashboard(t),
	} {
		file := "../../chart/files/" + name
		if *update {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if read(t, file) != want {
			t.Errorf("chart/files/%s is out of date: run go test ./examples/monitoring -run TestTheChart -update", name)
		}
	}
}

type ruleGroup struct {
	Name     string           `json:"name"`
	Interval string           `json:"interval,omitempty"`
	Rules    []map[string]any `json:"rules"`
}

// chartRules returns the groups of rules on one part of a release: "workers" or "watcher".
func chartRules(t *testing.T, part string) string {
	t.Helper()
	var groups []ruleGroup
	for _, file := range prometheusRules {
		var source struct{ Groups []ruleGroup }
		if err := yaml.UnmarshalStrict([]byte(read(t, file)), &source); err != nil {
			t.Fatal(err)
		}
		for _, all := range source.Groups {
			group := ruleGroup{Name: all.Name + "-" + part, Interval: all.Interval}
			for _, rule := range all.Rules {
				if expr := rule["expr"].(string); partOf(t, expr) == part {
					rule["expr"] = ofOneRelease(expr)
					group.Rules = append(group.Rules, rule)
				}
			}
			if group.Rules != nil {
				groups = append(groups, group)
			}
		}
	}
	text, err := yaml.Marshal(groups)
	if err != nil {
		t.Fatal(err)
	}
	return "# Generated from examples/monitoring by go test ./examples/monitoring -run TestTheChart -update. DO NOT EDIT.\n" + string(text)
}

// partOf returns the part of a release whose metrics an expression reads, or "" if no part serves them.
func partOf(t *testing.T, expr string) string {
	t.Helper()
	switch {
	case strings.Contains(expr, "flinkmm2_delay_"): // a release does not run the delay command
		return ""
	case !strings.Contains(expr, "flinkmm2_"):
		return "workers"
	case regexp.MustCompile(`(kafka|jvm|kube)_`).MatchString(expr):
		t.Errorf("%s needs the workers and the watcher, but a release can have only one of them", expr)
	}
	return "watcher"
}

func chartDashboard(t *testing.T) string {
	t.Helper()
	text := regexp.MustCompile(`"(expr|query)": ".*`).ReplaceAllStringFunc(read(t, "dashboard.json"), func(line string) string {
		return selectorStart.ReplaceAllStringFunc(line, func(start string) string {
			return strings.ReplaceAll(ofOneRelease(start), `"`, `\"`)
		})
	})
	d := dashboard(t)
	return strings.NewReplacer(`"`+d.UID+`"`, `"__UID__"`, `"`+d.Title+`"`, `"`+d.Title+` (__NAMESPACE__/__NAME__)"`).Replace(text)
}

var selectorStart = regexp.MustCompile(metricName.String() + `\{?`)

// ofOneRelease restricts each selector of an expression to the series of a release.
func ofOneRelease(expr string) string {
	// The suffixes that Kubernetes adds to a pod's name have no vowels. That excludes the pods of a release named NAME-connect.
	expr = strings.ReplaceAll(expr, `pod=~"flink-mm2-connect-.+"`, `pod=~"__NAME__-connect-[^aeiou]+"`)
	return selectorStart.ReplaceAllStringFunc(expr, func(start string) string {
		metric, hasMatchers := strings.CutSuffix(start, "{")
		matchers := `namespace="__NAMESPACE__"`
		switch {
		case strings.Contains(metric, "flinkmm2_"):
			matchers += `,job="__NAME__-migration"`
		case !strings.HasPrefix(metric, "kube_"): // those have the job of kube-state-metrics
			matchers += `,job="__NAME__-connect"`
		}
		if hasMatchers {
			return metric + "{" + matchers + ","
		}
		return metric + "{" + matchers + "}"
	})
}
