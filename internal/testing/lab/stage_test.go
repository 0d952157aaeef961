package lab

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// verdict is how a function that was given a testing.TB ended.
type verdict struct {
	testing.TB
	outcome string // skipped, failed, or empty if it returned
	message string
	cleanup []func()
	failed  bool
}

func (v *verdict) Helper()                       {}
func (v *verdict) Cleanup(f func())              { v.cleanup = append(v.cleanup, f) }
func (v *verdict) Failed() bool                  { return v.failed }
func (v *verdict) Logf(format string, a ...any)  { v.message += fmt.Sprintf(format, a...) }
func (v *verdict) Skipf(format string, a ...any) { v.end("skipped", fmt.Sprintf(format, a...)) }
func (v *verdict) Fatalf(format string, a ...any) {
	v.end("failed", fmt.Sprintf(format, a...))
}
func (v *verdict) Fatal(a ...any) { v.end("failed", fmt.Sprint(a...)) }

func (v *verdict) end(outcome, message string) {
	v.outcome, v.message = outcome, message
	runtime.Goexit()
}

func judge(t *testing.T, f func(testing.TB)) *verdict {
	t.Helper()
	v := &verdict{TB: t}
	done := make(chan struct{})
	go func() {
		defer close(done)
		f(v)
	}()
	<-done
	return v
}

// program puts an executable shell script into dir.
func program(t *testing.T, dir, name, script string) {
	t.Helper()
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("no sh on this system to write a program in")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), []byte("#!"+sh+"\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
}

func TestRequireSaysWhatIsMissing(t *testing.T) {
	const java25 = `echo 'openjdk version "25.0.3" 2026-04-21' >&2`
	for _, tc := range []struct {
		name    string
		prepare func(t *testing.T, bin string)
		outcome string
		want    []string
	}{
		{
			name:    "no tool at all",
			outcome: "failed",
			want: []string{
				"stage jvm cannot run here: ", "java: not found in PATH (Java 25 or newer is needed)",
				"mvn: not found in PATH (it fetches the jars of Kafka " + DefaultVersion, "bash: not found in PATH",
			},
		},
		{
			name:    "a Java that is too old",
			prepare: func(t *testing.T, bin string) { program(t, bin, "java", `echo 'openjdk version "21.0.2"' >&2`) },
			outcome: "failed",
			want:    []string{"is version 21, and Java 25 or newer is needed"},
		},
		{
			name:    "a Java of the old numbering",
			prepare: func(t *testing.T, bin string) { program(t, bin, "java", `echo 'java version "1.8.0_402"' >&2`) },
			outcome: "failed",
			want:    []string{"is version 8, and Java 25 or newer is needed"},
		},
		{
			name:    "a launcher without a Java",
			prepare: func(t *testing.T, bin string) { program(t, bin, "java", `echo 'No Java runtime present' >&2; exit 1`) },
			outcome: "failed",
			want:    []string{"java -version: exit status 1"},
		},
		{
			name:    "a launcher that says something else",
			prepare: func(t *testing.T, bin string) { program(t, bin, "java", `echo hello`) },
			outcome: "failed",
			want:    []string{`-version names no version: "hello"`},
		},
		{
			name: "JAVA_HOME that is none",
			prepare: func(t *testing.T, bin string) {
				program(t, bin, "java", java25)
				t.Setenv("JAVA_HOME", t.TempDir())
			},
			outcome: "failed",
			want:    []string{"java: JAVA_HOME holds no bin/java"},
		},
		{
			name: "no Maven, and no jars",
			prepare: func(t *testing.T, bin string) {
				program(t, bin, "java", java25)
				program(t, bin, "bash", "")
			},
			outcome: "failed",
			want:    []string{"mvn: not found in PATH"},
		},
		{
			name: "nothing: jars can be fetched",
			prepare: func(t *testing.T, bin string) {
				program(t, bin, "java", java25)
				program(t, bin, "mvn", "")
				program(t, bin, "bash", "")
			},
		},
		{
			name: "nothing: jars are cached",
			prepare: func(t *testing.T, bin string) {
				program(t, bin, "java", java25)
				dir, _, err := jarsOf(DefaultVersion, stageJars)
				if err != nil {
					t.Fatal(err)
				}
				if err := os.MkdirAll(dir, 0o700); err != nil {
					t.Fatal(err)
				}
			},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			bin := t.TempDir()
			t.Setenv("FLINKMM2_CACHE", t.TempDir())
			t.Setenv("JAVA_HOME", "")
			if tc.prepare != nil {
				tc.prepare(t, bin)
			}
			t.Setenv("PATH", bin)
			got := judge(t, func(t testing.TB) { Require(t, JVM) })
			if got.outcome != tc.outcome {
				t.Fatalf("outcome %q with message %q, want outcome %q", got.outcome, got.message, tc.outcome)
			}
			for _, want := range tc.want {
				if !strings.Contains(got.message, want) {
					t.Errorf("message %q lacks %q", got.message, want)
				}
			}
		})
	}
}

func TestFindJava17RefusesAnotherRelease(t *testing.T) {
	home := t.TempDir()
	program(t, filepath.Join(home, "bin"), "java", `echo 'openjdk version "25"' >&2`)
	t.Setenv("JAVA17_HOME", home)
	if java, err := FindJava17(); err == nil || !strings.Contains(err.Error(), "is version 25: set JAVA17_HOME") {
		t.Errorf("got %q, %v", java, err)
	}
}

func TestFindJavaIgnoresTheOptionsOfServers(t *testing.T) {
	home := t.TempDir()
	program(t, filepath.Join(home, "bin"), "java", `[ -z "$_JAVA_OPTIONS" ] && echo 'openjdk version "25"' >&2`)
	t.Setenv("JAVA_HOME", home)
	t.Setenv("_JAVA_OPTIONS", "-XX:GCLockerRetryAllocationCount=100")
	if _, err := FindJava(); err != nil {
		t.Error(err)
	}
}

func TestRequireRefusesAnUnknownStage(t *testing.T) {
	got := judge(t, func(t testing.TB) { Require(t, "jmv") })
	if want := `unknown stage "jmv": want one of jvm, browser, promtool`; got.outcome != "failed" || got.message != want {
		t.Errorf("%s: %q, want failed: %q", got.outcome, got.message, want)
	}
}

func TestSharedStageThatCannotRunFailsEveryTest(t *testing.T) {
	t.Setenv("FLINKMM2_CACHE", t.TempDir())
	t.Setenv("JAVA_HOME", "")
	bin := t.TempDir()
	program(t, bin, "java", `echo 'openjdk version "25"' >&2`)
	program(t, bin, "bash", `echo 'no route to host' >&2; exit 1`)
	program(t, bin, "mvn", "")
	t.Setenv("PATH", bin)
	var s Shared
	code := s.Main(runner(func() int {
		for range 2 {
			got := judge(t, func(t testing.TB) { s.Get(t) })
			if got.outcome != "failed" || !strings.Contains(got.message, "fetching the jars of Kafka "+DefaultVersion) ||
				!strings.Contains(got.message, "no route to host") {
				t.Errorf("%s: %s", got.outcome, got.message)
			}
		}
		return 7
	})).Run()
	if code != 7 {
		t.Errorf("exit code %d, want that of the tests", code)
	}
	if _, err := os.Stat(s.dir); !os.IsNotExist(err) {
		t.Errorf("the folder of the stage is still there: %v", err)
	}
}

func TestSharedStageRefusesAPackageThatWouldNotStopIt(t *testing.T) {
	var s Shared
	if got := judge(t, func(t testing.TB) { s.Get(t) }); got.outcome != "failed" || !strings.Contains(got.message, "does not run Shared.Main") {
		t.Errorf("%s: %s", got.outcome, got.message)
	}
}
