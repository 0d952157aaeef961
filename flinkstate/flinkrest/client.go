package flinkrest

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// A Client sends requests to one JobManager or history server. It is safe for
// concurrent use.
//
// When a Client is printed, logged or written as JSON, only its base URL appears.
type Client struct {
	// settings is a pointer, so that printing a copy of the Client shows nothing of it.
	*settings
	base  string // without user-info, query and trailing slash
	http  *http.Client
	retry RetryPolicy
}

// New returns a client for the server at baseURL, such as "http://jobmanager:8081". A
// path is kept, as in the reverse proxy URL
// "https://gateway.example/flink/copy-orders". User-info in the URL is used for basic
// authentication. The URL can also be YARN's tracking URL of an application, "http://resourcemanager:8088/proxy/APPLICATION".
// With high availability, list all ResourceManagers: "http://rm1:8088,rm2:8088/proxy/APPLICATION".
// Savepoints and stops then go to the JobManager that the ResourceManager names at that moment, in plain HTTP
// and without the Authorization header, unless [WithTransport] adds one. New sends no request. It fails if the URL or an option is invalid.
func New(baseURL string, opts ...Option) (*Client, error) {
	s := &settings{
		log:            slog.New(slog.DiscardHandler),
		attemptTimeout: DefaultAttemptTimeout,
		clock:          restapi.SystemClock{},
		jitter:         rand.Float64,
		scrub:          restapi.NewScrubber(),
	}
	u, hosts, err := parseBase(baseURL)
	if err != nil {
		return nil, fmt.Errorf("base URL of Flink: %w", err)
	}
	if u.User != nil {
		password, _ := u.User.Password()
		opts = append([]Option{WithBasicAuth(u.User.Username(), password)}, opts...)
		u.User = nil
	}
	for _, o := range opts {
		if err := o(s); err != nil {
			return nil, fmt.Errorf("cannot create a Flink client for %s: %w", u, err)
		}
	}
	if s.transport == nil {
		s.transport = restapi.Transport(s.tls)
	} else if s.tls != nil {
		return nil, fmt.Errorf("cannot create a Flink client for %s: only one of WithTransport and WithTLSConfig can be used", u)
	}
	if s.tls != nil && s.tls.InsecureSkipVerify {
		s.log.Warn("TLS certificate verification is disabled for Flink", "url", u.String())
	}
	s.policy.Budget = cmp.Or(s.policy.Budget, 30*time.Second)
	transport := &yarn.Transport{Next: s.transport, Hosts: hosts, User: s.yarnUser}
	return &Client{
		settings: s,
		base:     strings.TrimRight(u.String(), "/"),
		http:     &http.Client{Transport: transport, Timeout: s.attemptTimeout, CheckRedirect: restapi.CheckRedirect},
		retry:    s.policy,
	}, nil
}

// parseBase returns a base URL with its first host, and all its hosts.
func parseBase(baseURL string) (first *url.URL, hosts []string, _ error) {
	for _, one := range yarn.Each(baseURL) {
		u, err := restapi.ParseBase(one, " (if you copied the URL from Flink's web UI, use the part before /#/)")
		if err != nil {
			return nil, nil, err
		}
		if strings.Contains(u.Host, ",") {
			return nil, nil, errors.New("the ResourceManagers must have the same scheme and path, as in http://rm1:8088,rm2:8088")
		}
		first = cmp.Or(first, u)
		hosts = append(hosts, u.Host)
	}
	if len(hosts) > 1 && !yarn.IsTrackingURL(first.Path) {
		return nil, nil, errors.New("only the tracking URL of a YARN application can have several hosts, as in http://rm1:8088,rm2:8088/proxy/APPLICATION")
	}
	return first, hosts, nil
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
