package connectrest_test

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

// asking answers requests and keeps the values of one header.
func asking(header string, seen *[]string, replies ...reply) reply {
	return func(w http.ResponseWriter, r *http.Request) {
		*seen = append(*seen, r.Header.Get(header))
		next := replies[0]
		if len(replies) > 1 {
			replies = replies[1:]
		}
		next(w, r)
	}
}

func TestTokenFileIsReadAgainForEachAttempt(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	write := func(s string) {
		if err := os.WriteFile(file, []byte(s), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("first\n")
	var seen []string
	s := newScript(t).on("GET /connectors", asking("Authorization", &seen, refuse(409, stale), status(200, `[]`)))
	c := newClock()
	c.during = func() { write(" second ") }
	client := dial(t, s.URL, c, connectrest.WithBearerTokenFile(file))
	if _, err := client.Connectors(t.Context()); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"Bearer first", "Bearer second"}, seen); diff != "" {
		t.Error(diff)
	}
	for content, says := range map[string]string{"": "is empty", "two words": "byte 3"} {
		write(content)
		_, err := client.Connectors(t.Context())
		checkMeanings(t, err, connectrest.ErrUnauthorized)
		if !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), file) {
			t.Errorf("%q: %v", content, err)
		}
		if _, err := connectrest.New(s.URL, connectrest.WithBearerTokenFile(file)); err == nil || strings.Contains(err.Error(), "two") {
			t.Errorf("%q: got %v", content, err)
		}
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	// A write that has no credentials was not sent: its outcome is known.
	err := client.Stop(t.Context(), "mm2")
	checkMeanings(t, err, connectrest.ErrUnauthorized)
	if !errors.Is(err, os.ErrNotExist) || len(seen) != 2 {
		t.Errorf("%d requests: %v", len(seen), err)
	}
}

func TestTokenThatIsLostBetweenAttemptsSendsNothingMore(t *testing.T) {
	s := newScript(t).on("GET /connectors", refuse(409, stale))
	asked := 0
	client := s.client(connectrest.WithTokenSource(tokens(func() (*oauthToken, error) {
		if asked++; asked > 2 {
			return nil, errors.New("the identity provider says no to secret bearer hidden-token")
		}
		return &oauthToken{"fine"}, nil
	})))
	_, err := client.Connectors(t.Context())
	checkMeanings(t, err, connectrest.ErrUnauthorized)
	noSecret(t, "error", printed(err))
	if n := s.sent("GET /connectors"); n != 2 || !strings.Contains(err.Error(), "identity provider says no") {
		t.Errorf("sent %d: %v", n, err)
	}
}

func TestTokenWithoutAHeaderIsRefused(t *testing.T) {
	s := newScript(t)
	_, err := s.client(connectrest.WithTokenSource(tokens(func() (*oauthToken, error) { return &oauthToken{}, nil }))).Connectors(t.Context())
	checkMeanings(t, err, connectrest.ErrUnauthorized)
}

func TestExtraHeaders(t *testing.T) {
	var seen []string
	s := newScript(t).on("GET /connectors", asking("X-Tenant", &seen, refuse(409, stale), refuse(400, "tenant blue-42 is unknown")))
	_, err := s.client(connectrest.WithHeader("x-tenant", "blue-42")).Connectors(t.Context())
	if diff := cmp.Diff([]string{"blue-42", "blue-42"}, seen); diff != "" || !strings.Contains(err.Error(), "tenant <secret> is unknown") {
		t.Errorf("%v\n%s", err, diff)
	}
	for name, value := range map[string]string{"": "x", "a b": "x", "authorization": "x", "Content-Type": "x", "Accept-Encoding": "x", "X": "", "Y": "a\r\nb", "Idempotency-Key": "x", "x-idempotency-key": "x"} {
		if _, err := connectrest.New("http://host", connectrest.WithHeader(name, value)); err == nil {
			t.Errorf("header %q: %q was taken", name, value)
		}
	}
}

// A URL's user-info is sent only to its host. Credentials from an option are sent to all hosts.
func TestCredentialsOfOneURLGoToNoOtherHost(t *testing.T) {
	var first, second []string
	one := newScript(t).on("GET /connectors", asking("Authorization", &first, status(502, "")))
	two := newScript(t).on("GET /connectors", asking("Authorization", &second, status(200, `[]`)))
	withUser := func(base, user string) string {
		return strings.Replace(base, "http://", "http://"+url.UserPassword(user, "pw").String()+"@", 1)
	}
	for _, tt := range []struct {
		urls          []string
		opts          []connectrest.Option
		first, second string
	}{
		{[]string{withUser(one.URL, "a"), two.URL}, nil, "Basic YTpwdw==", ""},
		{[]string{withUser(one.URL, "a"), withUser(two.URL, "b")}, nil, "Basic YTpwdw==", "Basic Yjpwdw=="},
		{[]string{one.URL, two.URL}, []connectrest.Option{connectrest.WithBearerToken("t")}, "Bearer t", "Bearer t"},
	} {
		first, second = nil, nil
		client, err := connectrest.NewCluster(tt.urls, append(tt.opts, connectrest.WithClock(newClock()))...)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := client.Connectors(t.Context()); err != nil {
			t.Error(err)
		}
		client.CloseIdleConnections()
		if !cmp.Equal(first, []string{tt.first}) || !cmp.Equal(second, []string{tt.second}) {
			t.Errorf("%d URLs: the first got %q, the second %q", len(tt.urls), first, second)
		}
	}
	if _, err := connectrest.NewCluster([]string{one.URL, withUser(two.URL, "b")}, connectrest.WithBearerToken("t")); err == nil {
		t.Error("two kinds of credentials were taken")
	}
}

func TestTLSFilesThatAreNoGood(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "empty.pem")
	if err := os.WriteFile(empty, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, opt := range map[string]connectrest.Option{
		"no CA file named":    connectrest.WithCAFile(),
		"CA file not there":   connectrest.WithCAFile("/nowhere/ca.pem"),
		"CA file empty":       connectrest.WithCAFile(empty),
		"no key file":         connectrest.WithClientCertificate(empty, ""),
		"empty certificate":   connectrest.WithClientCertificate(empty, empty),
		"certificate missing": connectrest.WithClientCertificate("/nowhere/cert.pem", empty),
		"empty token":         connectrest.WithBearerToken(""),
		"token with a line":   connectrest.WithBearerToken("a\nb"),
	} {
		if c, err := connectrest.New("https://host", opt); err == nil {
			t.Errorf("%s: accepted as %v", name, c)
		}
	}
}

// A value that net/http would reject on every attempt, for two minutes, is rejected at once.
func TestOptionThatFailsEveryRequestIsRefusedBeforeAny(t *testing.T) {
	for name, tt := range map[string]struct {
		option connectrest.Option
		says   string
	}{
		"user agent":      {connectrest.WithUserAgent("tool\r\nX-Evil: 1"), "the user agent contains a control character"},
		"nil":             {nil, "option 1 is nil"},
		"part of answers": {connectrest.WithHeader("range", "bytes=0-1"), "header Range: it cannot be set"},
		"other method":    {connectrest.WithHeader("X-HTTP-Method-Override", "DELETE"), "header X-Http-Method-Override: it cannot be set, the header could turn a read request into a write request"},
		"other encoding":  {connectrest.WithHeader("Content-Encoding", "gzip"), "header Content-Encoding: it cannot be set"},
		"other protocol":  {connectrest.WithHeader("Upgrade", "h2c"), "header Upgrade: it cannot be set, the transport controls it"},
	} {
		_, err := connectrest.New("http://host", tt.option)
		if err == nil || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: got %v, want %q in it", name, err, tt.says)
		}
	}
}

// One host under two spellings would be asked twice and count as two workers.
func TestDuplicateOrMalformedBaseURLsAreRefused(t *testing.T) {
	for name, tt := range map[string]struct {
		urls []string
		says string
	}{
		"another spelling": {[]string{"http://host/x", "http://HOST:80/x/"}, "is listed twice"},
		"implied port":     {[]string{"https://host:443", "https://host"}, "is listed twice"},
		"joined":           {[]string{"http://a:8083,http://b:8083"}, "cannot be parsed"},
		"joined, no port":  {[]string{"http://a,http://b"}, "the host contains a comma"},
		"half escaped":     {[]string{"http://host/a%2Fb/c d"}, "the path is only partly escaped"},
	} {
		_, err := connectrest.NewCluster(tt.urls)
		if err == nil || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: got %v, want %q in it", name, err, tt.says)
		}
	}
	for _, urls := range [][]string{{"http://host", "https://host"}, {"http://host", "http://host:8083"}, {"http://host/a", "http://host/A"}, {"http://host/a%2Fb/c%20d"}, {"http://host/ä ö"}} {
		if _, err := connectrest.NewCluster(urls); err != nil {
			t.Errorf("%q: %v", urls, err)
		}
	}
}

func TestUserWithoutPasswordIsASecret(t *testing.T) {
	s := newScript(t).on("GET /connectors", func(w http.ResponseWriter, r *http.Request) {
		user, _, _ := r.BasicAuth()
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, "nobody is called "+user)
	})
	base := strings.Replace(s.URL, "http://", "http://hunter2token@", 1)
	_, err := dial(t, base, newClock()).Connectors(t.Context())
	checkMeanings(t, err, connectrest.ErrUnauthorized)
	if strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "nobody is called <secret>") {
		t.Errorf("got %v", err)
	}
}

// oauth2's error holds the answer of the token server, which may repeat what it was
// asked.
func TestErrorOfATokenSourceShowsNoGrant(t *testing.T) {
	for _, answer := range []string{
		"Response: client_secret=hunter2-a&grant_type=client_credentials",
		`Response: {"error":"invalid_client","client_secret":"hunter2-b","x":1}`,
		`Response: {"body":"{\"client_assertion\": \"hunter2-c\"}"}`,
		"Response: access_token: hunter2-d",
	} {
		failed := errors.New("oauth2: cannot fetch token: 401\n" + answer)
		c := dial(t, "http://host", newClock(), connectrest.WithTokenSource(tokens(func() (*oauthToken, error) { return nil, failed })))
		_, err := c.Connectors(t.Context())
		checkMeanings(t, err, connectrest.ErrUnauthorized)
		if !errors.Is(err, failed) || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "cannot fetch token: 401") {
			t.Errorf("got %v", err)
		}
	}
}

func TestTokenThatNoHeaderCanHoldIsAnErrorOfTheSource(t *testing.T) {
	s := newScript(t) // which expects nothing
	c := dial(t, s.URL, newClock(), connectrest.WithTokenSource(tokens(func() (*oauthToken, error) { return &oauthToken{"hunter\r\n2"}, nil })))
	err := c.Stop(t.Context(), "mm2")
	checkMeanings(t, err, connectrest.ErrUnauthorized)
	if strings.Contains(err.Error(), "hunter") || !strings.Contains(err.Error(), "contains a control character") {
		t.Errorf("got %v", err)
	}
}
