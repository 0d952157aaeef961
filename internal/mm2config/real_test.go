//go:build e2e

package mm2config_test

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// TestNamesAreThoseOfTheClasses compares the key names with Kafka's classes in the JVM test environment.
func TestNamesAreThoseOfTheClasses(t *testing.T) {
	lab.Require(t, lab.JVM)
	java, err := lab.FindJava()
	if err != nil {
		t.Fatal(err)
	}
	names := mm2config.Names()
	for _, v := range []mm2config.Version{{3, 9, 2}, {4, 3, 1}} {
		cmd := exec.CommandContext(t.Context(), java, "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", filepath.Join(lab.Jars(t, v.String()), "*"), "testdata/Keys.java")
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", v, err, stderr.Bytes())
		}
		var want []string
		for of, keys := range names {
			for name, span := range keys {
				if span.Holds(v) {
					want = append(want, string(of)+"\t"+name)
				}
			}
		}
		slices.Sort(want)
		got := slices.Sorted(strings.SplitSeq(strings.TrimSpace(string(out)), "\n"))
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: keys.tsv against the classes (-table +classes):\n%s", v, diff)
		}
	}
}
