package kubernetes

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// validator is the Python package kubernetes-validate, which brings the schemas of each
// version of Kubernetes.
const validator = "kubernetes-validate"

// runValidatorPython runs a script with the validator's Python.
func runValidatorPython(script string) (string, error) {
	program, err := exec.LookPath(validator)
	if err != nil {
		return "", fmt.Errorf("%s: not found; pip install %s", validator, validator)
	}
	program, err = filepath.EvalSymlinks(program)
	if err != nil {
		return "", err
	}
	// Installed by pip the program is a script whose first line names its Python, which is that of its environment.
	python := filepath.Join(filepath.Dir(program), "python3")
	out, err := exec.Command(python, "-c", script).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", python, err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// Every field of every object, by the schemas of the oldest and of the newest version that
// the package has. What Kubernetes does not define itself, it has no schema of.
func TestEveryObjectFollowsTheSchemasOfTheOldestAndTheNewestKubernetes(t *testing.T) {
	t.Parallel()
	versions, err := runValidatorPython("import os, kubernetes_validate as k; d = os.path.join(os.path.dirname(k.__file__), 'kubernetes-json-schema'); v = sorted((tuple(map(int, n[1:].split('-')[0].split('.'))) for n in os.listdir(d) if n.endswith('-local-strict'))); print(*('.'.join(map(str, n)) for n in (v[0], v[-1])))")
	var missing []string
	if err != nil {
		missing = []string{err.Error()}
	}
	lab.RequireParts(t, lab.Kubernetes, missing...)
	oldest, newest, _ := strings.Cut(versions, " ")
	t.Logf("Kubernetes %s and %s", oldest, newest)
	dir, n := t.TempDir(), 0
	for _, overlay := range overlays {
		for _, o := range everything(t, overlay) {
			if strings.Contains(string(o.text), "apiVersion: monitoring.coreos.com/") {
				continue
			}
			n++
			write(t, filepath.Join(dir, fmt.Sprintf("%s-%03d.yaml", overlay, n)), string(o.text))
		}
	}
	for i, o := range documents(t, []byte(read(t, "secrets.example.yaml"))) {
		write(t, filepath.Join(dir, fmt.Sprintf("secret-%d.yaml", i)), string(o.text))
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	misspelt := filepath.Join(t.TempDir(), "misspelt.yaml")
	write(t, misspelt, strings.Replace(read(t, "base/disruption-budget.yaml"), "maxUnavailable", "maxUnavailabel", 1))
	for _, version := range []string{oldest, newest} {
		args := []string{"--strict", "--kubernetes-version", version}
		if out, err := exec.Command(validator, append(args, files...)...).CombinedOutput(); err != nil {
			t.Errorf("Kubernetes %s: %v\n%s", version, err, failures(string(out)))
		}
		if exec.Command(validator, append(args, misspelt)...).Run() == nil {
			t.Errorf("Kubernetes %s: a misspelt field passes", version)
		}
	}
	if n < 40 {
		t.Errorf("%d objects", n)
	}
}

// failures are the lines that do not say that a file passed.
func failures(out string) string {
	var some []string
	for line := range strings.Lines(out) {
		if !strings.HasPrefix(line, "INFO") {
			some = append(some, line)
		}
	}
	return strings.Join(some, "")
}
