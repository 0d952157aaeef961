package flinklab

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// tools puts shell scripts on PATH ahead of the directories in path, and gives the test an empty
// cache.
func tools(t *testing.T, path string, scripts map[string]string) {
	t.Helper()
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("no sh on this system to write a program in")
	}
	bin := filepath.Join(t.TempDir(), "bin")
	if err := os.Mkdir(bin, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, script := range scripts {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!"+sh+"\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("FLINKMM2_CACHE", t.TempDir())
	t.Setenv("JAVA_HOME", "")
	t.Setenv("JAVA17_HOME", filepath.Dir(bin))
	if path != "" {
		bin += string(filepath.ListSeparator) + path
	}
	t.Setenv("PATH", bin)
}

const java17 = `echo 'openjdk version "17.0.15" 2025-04-15' >&2`

func TestMissingNamesEachTool(t *testing.T) {
	for _, tc := range []struct {
		name    string
		scripts map[string]string
		cached  []string
		want    []string
	}{
		{"everything", nil, nil, []string{
			"set JAVA17_HOME", "mvn: not found in PATH (it fetches the jars of Flink " + Flink1 + " and " + Flink2 + ", which are not cached yet)", "bash: not found in PATH",
		}},
		{"Maven for one release", map[string]string{"java": java17, "bash": ""}, []string{Flink1}, []string{"the jars of Flink " + Flink2 + ","}},
		{"nothing: jars can be fetched", map[string]string{"java": java17, "bash": "", "mvn": ""}, nil, nil},
		{"nothing: all is cached", map[string]string{"java": java17}, Versions(), nil},
		{"Java alone", nil, Versions(), []string{"set JAVA17_HOME"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			tools(t, "", tc.scripts)
			for _, version := range tc.cached {
				dir, _, err := releaseDir(version, noTables)
				if err != nil {
					t.Fatal(err)
				}
				if err := os.MkdirAll(dir, 0o700); err != nil {
					t.Fatal(err)
				}
			}
			got := missing()
			if len(got) != len(tc.want) {
				t.Fatalf("%q, want %d reasons", got, len(tc.want))
			}
			for i, want := range tc.want {
				if !strings.Contains(got[i], want) {
					t.Errorf("%q lacks %q", got[i], want)
				}
			}
		})
	}
}

func TestVersionHasToBeOneWithAConnector(t *testing.T) {
	if _, _, err := releaseDir("1.19.3", noTables); err == nil || !strings.Contains(err.Error(), `flink version "1.19.3": want one of ["1.13.6" "1.15.4" "1.20.3" "1.20.5" "2.2.1" "2.3.0"]`) {
		t.Error(err)
	}
}

// The table jars have their own cache directory, and Maven is asked for them there.
func TestTableJarsAreFetchedOnRequest(t *testing.T) {
	runs := filepath.Join(t.TempDir(), "runs")
	t.Setenv("RUNS", runs)
	tools(t, os.Getenv("PATH"), map[string]string{"mvn": putsJars + `echo "$*" >>"$RUNS"`, "java": compiles})
	for _, version := range TableVersions() {
		bare, _, err := releaseDir(version, noTables)
		if err != nil {
			t.Fatal(err)
		}
		dir, err := fetch(t.Context(), version, tables, t.TempDir())
		if err != nil || dir == bare {
			t.Fatalf("%s: %q, %v", version, dir, err)
		}
	}
	asked, err := os.ReadFile(runs)
	if n := strings.Count(string(asked), "-P table "); n != len(TableVersions()) || err != nil {
		t.Errorf("asked %d times: %s, %v", n, asked, err)
	}
}

// putsJars plays Maven: it leaves a jar and a compiler.
const putsJars = `for a; do case $a in -Dto.dir=*) to=${a#*=}; esac; done; mkdir -p "$to/jars" "$to/compiler"; echo x >"$to/jars/a.jar"; echo x >"$to/compiler/ecj-1.jar"; `

// compiles plays the compiler.
const compiles = `while [ $# -gt 0 ]; do [ "$1" != -d ] || mkdir -p "$2"; shift; done`

func TestFetchFillsTheCacheOnceAndWhole(t *testing.T) {
	runs := filepath.Join(t.TempDir(), "runs")
	t.Setenv("RUNS", runs)
	tools(t, os.Getenv("PATH"), map[string]string{"mvn": putsJars + `echo "$*" >>"$RUNS"`, "java": compiles})
	for _, version := range []string{Flink1, Flink1, Flink2} {
		dir, err := fetch(t.Context(), version, noTables, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"jars/a.jar", "classes"} {
			if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
				t.Error(err)
			}
		}
	}
	out, err := os.ReadFile(runs)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if len(lines) != 2 || !strings.Contains(lines[0], "-Dflink.version=1.20.5 -Dconnector.version=3.4.0-1.20 ") ||
		!strings.Contains(lines[1], "-Dflink.version=2.2.1 -Dconnector.version=5.0.0-2.2 ") {
		t.Errorf("Maven was run as\n%s", out)
	}
}

func TestFailedFetchLeavesNothingAndNamesNoRegistry(t *testing.T) {
	for name, tc := range map[string]struct {
		scripts map[string]string
		want    []string
	}{
		"Maven": {
			map[string]string{"mvn": putsJars + `echo 'Could not transfer a:b from/to central (https://user:pw@registry.example/maven2): no route'; exit 1`, "java": compiles},
			[]string{"making the job for Flink 2.2.1", "central (<registry>): no route", "could not resolve the jars of Flink 2.2.1 with the connector 5.0.0-2.2"},
		},
		"the compiler": {
			map[string]string{"mvn": putsJars, "java": `echo 'no such class' >&2; exit 1`},
			[]string{"no such class", "the job does not compile against Flink 2.2.1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			tools(t, os.Getenv("PATH"), tc.scripts)
			dir, err := fetch(t.Context(), Flink2, noTables, t.TempDir())
			if err == nil {
				t.Fatalf("no error, and the folder %q", dir)
			}
			for _, want := range tc.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("%v lacks %q", err, want)
				}
			}
			if strings.Contains(err.Error(), "registry.example") {
				t.Errorf("error: %v", err)
			}
			if _, cached, err := releaseDir(Flink2, noTables); cached || err != nil {
				t.Errorf("cached: %t, %v", cached, err)
			}
			cache, err := lab.CacheDir()
			if err != nil {
				t.Fatal(err)
			}
			if left, err := filepath.Glob(filepath.Join(cache, "flink", ".fetch.*")); err != nil || len(left) > 0 {
				t.Errorf("left behind: %q, %v", left, err)
			}
		})
	}
}
