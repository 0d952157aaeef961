//go:build slow

package compat_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

func TestReleasedCommandsAndFlagsAreStillKnown(t *testing.T) {
	t.Parallel()
	var commands []byte
	for _, release := range releases {
		commands = append(commands, read(t, "testdata/"+release+"/commands.txt")...)
	}
	for _, dir := range []string{"cmd/flinkmm2", "examples/runbook"} {
		program := harness.Build(t, harness.Root(t), dir)
		for line := range strings.Lines(string(commands)) {
			command, flags, _ := strings.Cut(line, "|")
			words := strings.Fields(command)
			out, err := exec.CommandContext(t.Context(), program, append(words, "--help")...).CombinedOutput()
			_, usage, _ := strings.Cut(string(out), "Usage:")
			name := strings.Join(append([]string{filepath.Base(dir)}, words...), " ")
			if err != nil || !strings.Contains(usage, name) {
				t.Errorf("%s is no longer a command: %v\n%s", name, err, out)
				continue
			}
			for flag := range strings.FieldsSeq(flags) {
				if regexp.MustCompile(`(?m)^  (-., |    )` + flag + ` `).MatchString(usage) {
					continue
				}
				// A flag that help hides is still known, so the program itself is asked.
				out, _ := exec.CommandContext(t.Context(), program, append(words, flag+"=1", "--help")...).CombinedOutput()
				if strings.Contains(string(out), "unknown flag") {
					t.Errorf("%s no longer has %s", name, flag)
				}
			}
		}
	}
}
