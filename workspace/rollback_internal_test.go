package workspace

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckDirectory_RefusesASavepointThatCannotBeCreated(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := checkDirectory(filepath.Join(dir, "new")); err != nil {
		t.Error(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the check has left %v: %v", left, err)
	}
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := checkDirectory(filepath.Join(file, "new")); err == nil || !strings.Contains(err.Error(), "nothing was changed") {
		t.Errorf("got %v, want a refusal", err)
	}
}
