package flinkrest

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// A Client sends requests to one JobManager or history server. It is safe for
// concurrent use.
//
// When a Client is printed, logged or written as JSON, only its base URL appears.
type Client struct {
	base   string // without user-info, query and trailing slash
	http   *http.Client
	log    *slog.Logger
	retry  RetryPolicy
	clock  Clock
	jitter func() float64

	// In closures, so that nothing that prints a Client prints the credentials.
	authorize func(*http.Request)
	scrub     func(string) string
}

// New returns a client for the server at baseURL, such as "http://jobmanager:8081". A
// path is kept, as in the reverse proxy URL
// "https://gateway.example/flink/copy-orders". User-info in the URL is used for basic
// authentication. New sends no request. It fails if the URL or an option is invalid.
func New(baseURL string, opts ...Option) (*Client, error) {
	s := settings{
		log:            slog.New(slog.DiscardHandler),
		attemptTimeout: DefaultAttemptTimeout,
		clock:          restapi.SystemClock{},
		jitter:         rand.Float64,
	}
	u, err := restapi.ParseBase(baseURL, " (if you copied the URL from Flink's web UI, use the part before /#/)")
	if err != nil {
		return nil, fmt.Errorf("base URL of Flink: %w", err)
	}
	if u.User != nil {
		password, _ := u.User.Password()
		opts = append([]Option{WithBasicAuth(u.User.Username(), password)}, opts...)
		u.User = nil
	}
	for _, o := range opts {
		if err := o(&s); err != nil {
			return nil, fmt.Errorf("cannot create a Flink client for %s: %w", u, err)
		}
	}
	transport, err := s.roundTripper()
	if err != nil {
		return nil, fmt.Errorf("cannot create a Flink client for %s: %w", u, err)
	}
	if s.tls != nil && s.tls.InsecureSkipVerify {
		s.log.Warn("TLS certificate verification is disabled for Flink", "url", u.String())
	}
	return &Client{
		base:      strings.TrimRight(u.String(), "/"),
		http:      &http.Client{Transport: transport, Timeout: s.attemptTimeout, CheckRedirect: restapi.CheckRedirect},
		log:       s.log,
		retry:     s.retry.withDefaults(),
		clock:     s.clock,
		jitter:    s.jitter,
		authorize: s.authorize,
		scrub:     restapi.NewScrubber(s.secrets...),
	}, nil
}

func (s *settings) roundTripper() (http.RoundTripper, error) {
	switch {
	case s.transport != nil && s.tls != nil:
		return nil, errors.New("only one of WithTransport and WithTLSConfig can be used")
	case s.transport != nil:
		return s.transport, nil
	}
	return restapi.Transport(s.tls), nil
}

func (p RetryPolicy) withDefaults() RetryPolicy {
	p.MinPause = cmp.Or(p.MinPause, restapi.DefaultMinPause)
	p.MaxPause = cmp.Or(p.MaxPause, restapi.DefaultMaxPause)
	p.Budget = cmp.Or(p.Budget, 30*time.Second)
	return p
}

// CloseIdleConnections closes the connections that are not in use. A Client needs no
// other cleanup.
func (c *Client) CloseIdleConnections() { c.http.CloseIdleConnections() }

// String returns the base URL, without credentials.
func (c *Client) String() string { return c.base }

// GoString returns String, so that %#v shows no more than %v does.
func (c *Client) GoString() string { return "flinkrest.Client(" + c.base + ")" }

// LogValue returns the base URL.
func (c *Client) LogValue() slog.Value { return slog.StringValue(c.base) }

// MarshalText returns the base URL.
func (c *Client) MarshalText() ([]byte, error) { return []byte(c.base), nil }
