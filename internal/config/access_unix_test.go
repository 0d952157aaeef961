//go:build unix

package config

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

func TestAFileWithoutAnEndIsRefused(t *testing.T) {
	t.Parallel()
	const zero = "/dev/zero"
	for _, x := range []Access{{TokenFile: zero}, {User: "li", PasswordFile: zero}, {CAFile: zero}, {CertFile: zero, KeyFile: zero}} {
		if _, _, err := x.load("https://w"); err == nil || !strings.Contains(err.Error(), "File: too large: the limit for a credential file is 16 MiB") {
			t.Errorf("%+v: %v", x, err)
		}
	}
}

// A section is read when it is checked, and again when it is used.
func TestASecretInAPipeIsReadOnce(t *testing.T) {
	t.Parallel()
	piped := func() string {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { r.Close() })
		defer w.Close()
		fmt.Fprintln(w, "hunter2")
		return fmt.Sprint("/dev/fd/", r.Fd())
	}
	for want, x := range map[string]Access{"Bearer hunter2": {TokenFile: piped()}, "Basic bGk6aHVudGVyMg==": {User: "li", PasswordFile: piped()}} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if got := r.Header.Get("Authorization"); got != want {
				t.Errorf("%q was sent, want %q", got, want)
			}
			fmt.Fprint(w, `{"name":"c","connector":{"state":"RUNNING"},"tasks":[]}`)
		}))
		t.Cleanup(server.Close)
		for range 2 {
			workers, err := x.ConnectClient([]string{server.URL})
			if err == nil {
				_, err = workers.Status(t.Context(), "c")
			}
			if err != nil {
				t.Errorf("%+v: %v", x, err)
			}
		}
	}
}
