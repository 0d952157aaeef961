// Package fakeaws keeps tests away from real AWS credentials and services, and imitates STS
// and a container's credentials endpoint on the loopback interface.
package fakeaws

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Isolate removes the process's AWS settings and disables the EC2 instance metadata service.
// The TestMain of every package that can reach the credential chain calls it.
func Isolate() {
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			_ = os.Unsetenv(name)
		}
	}
	for _, entry := range Env() {
		name, value, _ := strings.Cut(entry, "=")
		_ = os.Setenv(name, value)
	}
}

// Env returns the NAME=VALUE entries that isolate a child process that inherits no AWS settings.
func Env() []string {
	return []string{"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull}
}

// A Server answers POST as STS and GET as a container's endpoint. Its nth response has the
// access key KEYn, the secret key secret-n and the session token token-n.
type Server struct {
	URL string

	mu       sync.Mutex
	requests []url.Values
}

// Start starts a server, and points AWS_ENDPOINT_URL_STS at it. Its credentials expire after
// lifetime. It denies access to a role whose ARN ends in "denied", and to the path /denied.
func Start(t *testing.T, lifetime time.Duration) *Server {
	t.Helper()
	s := &Server{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = r.ParseForm()
		r.Form.Set("Authorization", r.Header.Get("Authorization"))
		s.mu.Lock()
		defer s.mu.Unlock()
		s.requests = append(s.requests, r.Form)
		n, expires := len(s.requests), time.Now().Add(lifetime).UTC().Format(time.RFC3339)
		switch {
		case strings.HasSuffix(r.Form.Get("RoleArn"), "denied"), r.URL.Path == "/denied":
			http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not authorized</Message></Error></ErrorResponse>", http.StatusForbidden)
		case r.Method == http.MethodGet:
			_, _ = fmt.Fprintf(w, `{"AccessKeyId":"KEY%d","SecretAccessKey":"secret-%[1]d","Token":"token-%[1]d","Expiration":%q}`, n, expires)
		default:
			action := "AssumeRole"
			if r.Form.Has("WebIdentityToken") {
				action = "AssumeRoleWithWebIdentity"
			}
			_, _ = fmt.Fprintf(w, "<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>KEY%[2]d</AccessKeyId><SecretAccessKey>secret-%[2]d</SecretAccessKey>"+
				"<SessionToken>token-%[2]d</SessionToken><Expiration>%[3]s</Expiration></Credentials></%[1]sResult></%[1]sResponse>", action, n, expires)
		}
	}))
	t.Cleanup(server.Close)
	s.URL = server.URL
	t.Setenv("AWS_ENDPOINT_URL_STS", s.URL)
	return s
}

// Requests returns the form of each request so far, with its Authorization header as a field.
func (s *Server) Requests() []url.Values {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}
