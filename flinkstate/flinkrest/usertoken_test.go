package flinkrest

import (
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAUserWithoutAPasswordIsASecret(t *testing.T) {
	s := httptest.NewServer(status(401, `{"errors":["who is hunter2?"]}`))
	t.Cleanup(s.Close)
	c, _ := connect(t, strings.Replace(s.URL, "//", "//hunter2@", 1))
	if _, err := c.Jobs(t.Context()); err == nil || !strings.Contains(err.Error(), "who is <secret>?") {
		t.Error(err)
	}
}
