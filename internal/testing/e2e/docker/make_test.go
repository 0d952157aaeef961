package docker

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// standIns replace the programs that make images runs. The other tests of this package build the real images.
var standIns = map[string]string{
	"git": `echo abc123`,
	"go":  `while [ $# -gt 0 ]; do if [ "$1" = -o ]; then touch "$2"; echo "go build for $GOOS/$GOARCH" >&2; fi; shift; done`,
	"docker": `echo "docker $*"
case "$1 $2" in
"push denied."*) exit 1 ;;
push*/mm2:*) printf 'tag: digest: sha256:%064d size: 1\n' 1 ;;
push*) printf 'tag: digest: sha256:%064d size: 1\n' 2 ;;
esac`,
}

// makeImages runs make images with a mirror that serves published as Kafka's checksum.
func makeImages(t *testing.T, published string, variables ...string) (stdout, stderr string, err error) {
	t.Helper()
	bin := t.TempDir()
	for name, script := range standIns {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	files := http.NewServeMux()
	files.HandleFunc("/kafka.tgz.sha512", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, published) })
	mirror := httptest.NewServer(files)
	defer mirror.Close()

	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), "make", "images", "REGISTRY=images.invalid/team", "KAFKA_URL="+mirror.URL+"/kafka.tgz")
	cmd.Args = append(cmd.Args, variables...)
	cmd.Dir = "../../../.."
	cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH")}
	cmd.Stderr = &log
	out, err := cmd.Output()
	return string(out), log.String(), err
}

func TestMakeImagesPrintsOnlyTheValues(t *testing.T) {
	sum := strings.Repeat("0123abcd", 16)
	zeros := strings.Repeat("0", 63)
	values := "images:\n" +
		"  worker: images.invalid/team/mm2:4.3.1-abc123@sha256:" + zeros + "1\n" +
		"  runbook: images.invalid/team/runbook:abc123@sha256:" + zeros + "2\n"
	for name, tc := range map[string]struct {
		published string
		variables []string
	}{
		"Apache's format":     {published: "kafka_2.13-4.3.1.tgz: " + strings.Repeat("0123ABCD 0123ABCD\n    ", 8)},
		"sha512sum's format":  {published: sum + "  kafka_2.13-4.3.1.tgz\n"},
		"a given checksum":    {variables: []string{"KAFKA_SHA512=" + sum}},
		"a registry as a URL": {published: sum, variables: []string{"REGISTRY=https://images.invalid/team/"}},
	} {
		stdout, stderr, err := makeImages(t, tc.published, tc.variables...)
		if err != nil || stdout != values {
			t.Errorf("%s: got %q and %v, want %q:\n%s", name, stdout, err, values, stderr)
		}
		for _, want := range []string{"KAFKA_SHA512=" + sum + " ", "go build for linux/amd64", "--platform linux/amd64"} {
			if !strings.Contains(stderr, want) {
				t.Errorf("%s: the commands lack %q:\n%s", name, want, stderr)
			}
		}
	}
}

func TestMakeImagesPrintsNoValuesAfterAFailure(t *testing.T) {
	for want, variables := range map[string][]string{
		"make images REGISTRY=":         {"REGISTRY="},
		"cannot read the checksum":      nil,
		"docker login denied.invalid\n": {"REGISTRY=denied.invalid/team", "KAFKA_SHA512=0"},
	} {
		stdout, stderr, err := makeImages(t, "<html>Please log in.</html>", variables...)
		if err == nil || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%q: got %q and %v, want only a failure with %q:\n%s", variables, stdout, err, want, stderr)
		}
	}
}
