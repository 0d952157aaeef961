package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestRead_SharedTargets(t *testing.T) {
	t.Parallel()
	const file = `shared: shared.yaml
source: {bootstrap: ["a:1"]}
target: {bootstrap: ["b:1"]}
connect: {urls: ["http://c:1"]}
connector:
  name: sales
  start: earliest
  config: {topics: sales, source.cluster.alias: east, connector.class: org.apache.kafka.connect.mirror.MirrorSourceConnector}
topics: [sales]
`
	waiver := func(scope string) string {
		return `accept: [{check: target/other-writers, by: li, reason: r, scope: "` + scope + `"}]`
	}
	for name, tc := range map[string]struct {
		own, shared, problem string
		isStated, warns      bool
	}{
		"a target topic":              {own: "sharedTargets: [east.sales]", isStated: true},
		"the source's name":           {own: "sharedTargets: [sales]", problem: "writes to no topic sales: remove it, or give the name that the topic has on the target (east.sales)"},
		"a pattern":                   {own: `sharedTargets: ["*"]`, problem: "sharedTargets[0]"},
		"the list of a directory":     {shared: "sharedTargets: [east.sales, other]", isStated: true},
		"a waiver of the topic":       {own: waiver("east.sales")},
		"a waiver with a count":       {own: waiver("east.sales:7")},
		"a waiver of everything":      {own: waiver("*"), warns: true},
		"a waiver of a partition":     {own: waiver("east.sales-0"), warns: true},
		"a waiver of a list":          {own: waiver("east.sales,other"), warns: true},
		"a waiver with a final space": {own: waiver("east.sales "), warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for name, text := range map[string]string{FileName: file + tc.own, SharedFileName: "window: 1s\n" + tc.shared} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			m, err := Read(filepath.Join(dir, FileName))
			if tc.problem != "" {
				if err == nil || !strings.Contains(err.Error(), tc.problem) {
					t.Errorf("got %v, want %q", err, tc.problem)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := slices.Equal(m.Accept, []offsetmap.Acceptance{offsetmap.SharedTarget("east.sales")}); got != tc.isStated {
				t.Errorf("got the waivers %v, want only the statement: %t", m.Accept, tc.isStated)
			}
			if got := len(m.Warnings) > 0; got != tc.warns {
				t.Errorf("got the warnings %q, want one: %t", m.Warnings, tc.warns)
			}
		})
	}
}
