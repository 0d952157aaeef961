package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// Root returns the directory of the checkout. It must contain the working directory.
func Root(t testing.TB) string {
	t.Helper()
	start, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for dir := start; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "cmd", "flinkmm2", "main.go")); err == nil {
			return dir
		}
	}
	t.Fatalf("%s is not in a checkout of flinkmm2", start)
	return ""
}

// Export returns a temporary directory with the files of a commit.
func Export(t testing.TB, commit string) string {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "source.tar")
	if out, err := exec.CommandContext(t.Context(), "git", "-C", Root(t), "archive", "-o", archive, commit).CombinedOutput(); err != nil {
		t.Fatalf("export commit %s (a shallow clone needs git fetch --unshallow): %v\n%s", commit, err, out)
	}
	tree := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "tar", "-xf", archive, "-C", tree).CombinedOutput(); err != nil {
		t.Fatalf("unpack commit %s: %v\n%s", commit, err, out)
	}
	return tree
}

// Program builds flinkmm2 from the checkout. See [Build].
func Program(t testing.TB) string {
	t.Helper()
	return Build(t, Root(t), "cmd/flinkmm2")
}

// ProgramAt builds flinkmm2 from a commit. See [Build].
func ProgramAt(t testing.TB, commit string) string {
	t.Helper()
	return Build(t, Export(t, commit), "cmd/flinkmm2")
}

// building keeps parallel tests from linking the same program before it is cached.
var building sync.Mutex

// Build returns the path of a program, which is alone in a temporary directory and named after its package.
// The package is a directory of a source tree. Env adds to the environment of the go command.
//
// The program is linked only once for all tests and test binaries: unlike go build, go run keeps it in the build cache.
func Build(t testing.TB, tree, pkg string, env ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), filepath.Base(pkg))
	// With -exec, go run does not start the program, but runs "cp CACHED PROGRAM".
	cmd := exec.CommandContext(t.Context(), "go", "run", "-C", tree, "-ldflags=-s -w", "-exec=cp", "./"+pkg, program)
	cmd.Env = append(os.Environ(), env...)
	building.Lock()
	defer building.Unlock()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", pkg, err, out)
	}
	return program
}
