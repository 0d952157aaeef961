package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

// securedYARN answers as a ResourceManager with security, whose one application only li may view.
func securedYARN(t *testing.T, jobManager string) http.HandlerFunc {
	const id = "application_1700000000000_0001"
	flink, _ := url.Parse(jobManager)
	proxy := http.StripPrefix("/proxy/"+id, httputil.NewSingleHostReverseProxy(flink))
	return func(w http.ResponseWriter, r *http.Request) {
		app := `"id": "` + id + `", "user": "owner", "state": "RUNNING", "applicationType": "Apache Flink"`
		if user := r.URL.Query().Get("user.name"); user == "li" {
			app += `, "amRPCAddress": "` + flink.Host + `"`
		} else if user != "" {
			t.Errorf("YARN got user %s, which nobody has given", user)
		}
		switch {
		case r.Method != http.MethodGet:
			w.WriteHeader(http.StatusMethodNotAllowed)
		case r.URL.Path == "/ws/v1/cluster/apps":
			fmt.Fprintf(w, `{"apps": {"app": [{%s}]}}`, app)
		case r.URL.Path == "/ws/v1/cluster/apps/"+id:
			fmt.Fprintf(w, `{"app": {%s}}`, app)
		case r.Header.Get("Cookie") != "checked_"+id+"=true":
			fmt.Fprint(w, "<html>WARNING: The following page may not be safe!</html>")
		default:
			proxy.ServeHTTP(w, r)
		}
	}
}

func TestInit_OnYARNWithSecurityAndTwoResourceManagers(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	yarn := securedYARN(t, e.AddJob("orders").URL)
	var isDown [2]atomic.Bool
	var urls []string
	for i := range isDown {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if isDown[i].Load() {
				panic(http.ErrAbortHandler)
			}
			yarn(w, r)
		}))
		defer server.Close()
		urls = append(urls, server.URL)
	}
	expect := func(want, file, command string) {
		t.Helper()
		var out strings.Builder
		status := run(t.Context(), append([]string{"-f", file}, strings.Fields(command)...), &out, &out)
		t.Log(&out)
		if status != 0 || strings.Count(out.String(), want) != 1 {
			t.Fatalf("%s: status %d, want 0 and %q once", command, status, want)
		}
	}
	initialize := fmt.Sprintf("init --flink %s --flink %s --connect %s --source-bootstrap %s --target-bootstrap %s",
		urls[0], urls[1], e.Worker.URL, e.Source.ListenAddrs()[0], e.Target.ListenAddrs()[0])

	isDown[1].Store(true)
	expect("VIEW_APP", filepath.Join(t.TempDir(), "migration.yaml"), initialize+" --job orders")
	expect("written: ready", e.Set.Dir, initialize+" --all --flink-user li")
	isDown[1].Store(false)
	expect("exists", e.Set.Dir, initialize+" --all")
	isDown[0].Store(true)
	expect("exists", e.Set.Dir, initialize+" --all")

	shared := filepath.Join(e.Set.Dir, "shared.yaml")
	e.Edit(shared, `by: ""`, "by: li")
	e.Edit(shared, "{value: false}", "{value: true}")
	e.Edit(shared, "# maxDuplicates", "maxDuplicates")
	e.Edit(shared, "\nattest:", "\nwindow: 100ms\nattest:")
	e.StartAlone(filepath.Join(e.Set.Dir, "orders", "migration.yaml"))
	e.CheckCopy("orders", e.Target, "orders")
}
