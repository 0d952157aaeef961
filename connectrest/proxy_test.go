package connectrest_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

func TestAProxyIsNamedAsTheCause(t *testing.T) {
	page := func(code int) reply {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			w.WriteHeader(code)
			fmt.Fprint(w, "<html>Sign in</html>")
		}
	}
	to := func(url string) reply {
		return func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, url, http.StatusFound) }
	}
	for want, answer := range map[string]reply{
		"does not pass GET requests: use the worker's own address": page(http.StatusMethodNotAllowed),
		"the response is a web page, such as the login page":       page(http.StatusOK),
		"/login, which is probably the login page of a gateway":    to("/login?ticket=hidden"),
		"if that is the login page of a gateway":                   to(newScript(t).URL + "/login?ticket=hidden"),
	} {
		_, err := newScript(t).on("GET /connectors", answer).on("GET /login", page(http.StatusOK)).client().Connectors(t.Context())
		if !errors.Is(err, connectrest.ErrUnexpected) || errors.Is(err, connectrest.ErrUnsupported) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
