package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
)

func touch(t *testing.T, elements ...string) {
	t.Helper()
	path := filepath.Join(elements...)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

func withState(dir, state string) (*Migration, error) {
	m := &Migration{State: StateSection{Dir: state}}
	return m, m.resolve(dir)
}

func TestPathsAreExpanded(t *testing.T) {
	home, dir := t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	for written, want := range map[string]string{
		"~/a": home + "/a", "$HOME/a": home + "/a", "${HOME}/a": home + "/a", "file:///a/b": "/a/b", "file:/a%20b": "/a b",
		"/a": "/a", "a~": dir + "/a~", "./~/a": dir + "/~/a",
	} {
		m := &Migration{State: StateSection{Dir: written}, Earlier: []string{written}}
		m.Source.Properties, m.Connect.TokenFile = written, written
		err := m.resolve(dir)
		if got := []string{m.State.Dir, m.Earlier[0], m.Source.Properties, m.Connect.TokenFile}; err != nil || !slices.Equal(got, slices.Repeat([]string{want}, 4)) {
			t.Errorf("%s: %q, %v; want %s", written, got, err, want)
		}
	}
	for written, want := range map[string]string{"~/sp": home + "/sp", "sp": dir + "/sp", "hdfs:/sp": "hdfs:/sp", "s3://b/sp": "s3://b/sp", "file:/sp": "file:/sp"} {
		m := &Migration{Positions: PositionsSection{Savepoint: written}}
		if err := m.resolve(dir); err != nil || m.Positions.Savepoint != want {
			t.Errorf("the savepoint %s: %s, %v; want %s", written, m.Positions.Savepoint, err, want)
		}
	}
	for _, written := range []string{"~li/a", "$STATE/a", "/a/${env:USER}", "~/$USER", "%APPDATA%/a", "s3://b/a", "file://host/a", "file:a", "state\u3000", "～/a"} {
		if m, err := withState(dir, written); err == nil || !strings.HasPrefix(err.Error(), "state.dir: ") {
			t.Errorf("%q is read as %s, %v", written, m.State.Dir, err)
		}
	}
}

func TestAStateDirectoryUnderItsLiteralNameStaysInUse(t *testing.T) {
	home, dir, working := t.TempDir(), t.TempDir(), t.TempDir()
	t.Setenv("HOME", home)
	t.Chdir(working)
	for written, parent := range map[string]string{"~/a": dir, "$STATE/a": dir, "s3://b/a": dir, "file://" + home + "/b": working} {
		touch(t, parent, written, statedir.Plan)
		if m, err := withState(dir, written); err != nil || m.State.Dir != filepath.Join(parent, written) || len(m.Warnings) != 1 {
			t.Errorf("%s: %s, %q, %v", written, m.State.Dir, m.Warnings, err)
		}
	}
	touch(t, home, "a", statedir.Plan)
	if _, err := withState(dir, "~/a"); err == nil || !strings.Contains(err.Error(), home+"/a has a plan, but there are also files in "+dir+"/~/a") {
		t.Errorf("with a plan in both: %v", err)
	}
}
