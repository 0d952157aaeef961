//go:build slow

package archtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// inherited is what the go.mod of a module that imports every public package but the
// adapters and flowtest requires, in addition to this one.
var inherited = []string{
	"github.com/hashicorp/go-cleanhttp",
	"github.com/hashicorp/go-retryablehttp",
	"github.com/klauspost/compress",
	"github.com/pierrec/lz4/v4",
	"github.com/twmb/franz-go",
	"github.com/twmb/franz-go/pkg/kadm",
	"github.com/twmb/franz-go/pkg/kmsg",
	"github.com/twmb/franz-go/pkg/sr",
}

func TestWhatAnImporterInherits(t *testing.T) {
	checkout, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module example.com/importer\n\ngo 1.27.0\n\nrequire "+module+" v0.0.0\n\nreplace "+module+" => "+checkout+"\n")
	var code strings.Builder
	code.WriteString("package importer\n\nimport (\n")
	for name := range strings.FieldsSeq(strings.Join(layers, " ")) {
		if !strings.Contains(name, "internal/") && !slices.Contains(adapters, name) {
			code.WriteString("\t_ \"" + module + "/" + name + "\"\n")
		}
	}
	code.WriteString(")\n")
	write("importer.go", code.String())

	cmd := exec.CommandContext(t.Context(), "go", "mod", "tidy")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOFLAGS=-mod=mod", "GOWORK=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go mod tidy: %v\n%s", err, out)
	}
	mod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range regexp.MustCompile(`(?m)^\s+(\S+) v\S+( // indirect)?$`).FindAllStringSubmatch(string(mod), -1) {
		if m[1] != module {
			got = append(got, m[1])
		}
	}
	slices.Sort(got)
	if diff := cmp.Diff(inherited, got); diff != "" {
		t.Errorf("an importer's go.mod (-want +got):\n%s\n%s", diff, mod)
	}
}
