package connectrest

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// A Client sends requests to one Kafka Connect cluster: to one worker, to several
// workers, or to a gateway in front of them. It is safe for concurrent use.
//
// When a Client is printed, logged or written as JSON, only its base URLs appear.
type Client struct {
	// settings is a pointer, so that printing a copy of the Client shows nothing of it.
	*settings
	workers *workers
	http    *http.Client
	traced  bool // we created http's transport, so it reports connections
	retry   RetryPolicy
}

// New returns a client for the worker at baseURL, such as
// "https://connect.example:8083". A path is kept, as in the gateway URL
// "https://gateway.example/connect/mm2". User-info in the URL is used for basic
// authentication. New sends no request. It fails if the URL or an option is invalid.
func New(baseURL string, opts ...Option) (*Client, error) {
	return NewCluster([]string{baseURL}, opts...)
}

// NewCluster returns a client for several workers of one Connect cluster. Each URL has
// the form that [New] takes. Requests go to the first worker that responds. The client
// switches to the next worker when the current one is unreachable, is not ready, or
// cannot forward to the leader. A write with an unknown outcome is read back first.
//
// User-info in a URL is sent only to that host. Credentials given as options are sent
// to all workers.
//
// NewCluster does not check that the URLs belong to one cluster: see [Client.Probe].
func NewCluster(baseURLs []string, opts ...Option) (*Client, error) {
	w, err := parseWorkers(baseURLs)
	if err != nil {
		return nil, err
	}
	s := &settings{
		log:            slog.New(slog.DiscardHandler),
		attemptTimeout: DefaultAttemptTimeout,
		clock:          restapi.SystemClock{},
		jitter:         rand.Float64,
		userAgent:      "flinkmm2-connectrest",
		maxList:        maxList,
	}
	refuse := func(err error) error { return fmt.Errorf("cannot create a Kafka Connect client for %s: %w", w, err) }
	for i, o := range opts {
		if o == nil {
			return nil, refuse(fmt.Errorf("option %d is nil", i+1))
		}
		if err := o(s); err != nil {
			return nil, refuse(err)
		}
	}
	if s.authorize != nil && slices.ContainsFunc(w.list, func(o worker) bool { return o.authorize != nil }) {
		return nil, refuse(errTwoCredentials)
	}
	hc, err := s.client()
	if err != nil {
		return nil, refuse(err)
	}
	if s.tls != nil && s.tls.InsecureSkipVerify {
		s.log.Warn("TLS certificate verification is disabled for Kafka Connect", "url", w.String())
	}
	retry := s.policy
	retry.Budget = cmp.Or(retry.Budget, 2*time.Minute)
	retry.ReadBack = cmp.Or(retry.ReadBack, 30*time.Second)
	return &Client{settings: s, workers: w, http: hc, traced: s.httpClient == nil && s.transport == nil, retry: retry}, nil
}

func (s *settings) client() (*http.Client, error) {
	if err := s.readTLS(); err != nil {
		return nil, err
	}
	given := 0
	for _, is := range []bool{s.httpClient != nil, s.transport != nil, s.tls != nil} {
		if is {
			given++
		}
	}
	if given > 1 {
		return nil, errors.New("only one of WithHTTPClient, WithTransport and the TLS options (WithTLSConfig, WithCAFile, WithClientCertificate) can be used")
	}
	c := new(http.Client)
	switch {
	case s.httpClient != nil:
		*c = *s.httpClient
	case s.transport != nil:
		c.Transport = s.transport
	default:
		t := restapi.Transport(s.tls)
		if t.OnProxyConnectResponse == nil {
			t.OnProxyConnectResponse = refusedByProxy
		}
		c.Transport = t
	}
	c.Timeout = s.attemptTimeout
	c.CheckRedirect = restapi.CheckRedirect
	return c, nil
}

// withoutRetries returns a client that sends each request once. It is for callers that poll.
func (c *Client) withoutRetries() *Client {
	single := *c
	single.retry.Budget = -1
	return &single
}

// CloseIdleConnections closes the connections that are not in use. A Client needs no
// other cleanup.
func (c *Client) CloseIdleConnections() { c.http.CloseIdleConnections() }

// String returns the base URLs, without credentials.
func (c *Client) String() string { return c.workers.String() }

// GoString returns String, so that %#v shows no more than %v does.
func (c *Client) GoString() string { return "connectrest.Client(" + c.String() + ")" }

// LogValue returns the base URLs.
func (c *Client) LogValue() slog.Value { return slog.StringValue(c.String()) }

// MarshalText returns the base URLs.
func (c *Client) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// CheckName checks that a connector with this name can be created and then used in
// every call. It returns [ErrName] if the name:
//
//   - is empty, "." or "..", or contains a slash. No URL path can address such a name.
//   - contains a control character. The worker refuses to create the connector.
//   - begins or ends with white space. The worker trims the name on creation.
//   - contains ";", or "%" followed by two hexadecimal digits. A follower forwards
//     writes to a different name: "a;b" became "a" on Kafka 4.3.1, and "50%25" became
//     "50%" on 3.7.2.
//   - contains "{" or "}". Forwarding fails. The create request also returns an error,
//     although the connector is created.
//   - is not valid UTF-8.
//
// All other names pass, including names with spaces, %, ->, + and any script. However,
// Kafka 4.x workers (Jetty 12) reject a path with "%" or "\" in a name. Calls report
// that rejection as [ErrName] too.
func CheckName(name string) error {
	var why string
	switch {
	case name == "":
		return fmt.Errorf("%w: it is empty", ErrName)
	case name == "." || name == "..":
		why = "has a special meaning in a URL path"
	case !utf8.ValidString(name):
		why = "is not valid UTF-8"
	case strings.Contains(name, "/"):
		why = "contains a slash"
	case strings.ContainsAny(name, ";{}"):
		why = "contains one of ; { }, which a worker misreads when it forwards a request"
	case percentEscape.MatchString(name):
		why = "contains % followed by two hexadecimal digits, which a worker decodes when it forwards a request"
	case strings.TrimSpace(name) != name:
		why = "begins or ends with white space, which a worker trims"
	default:
		for i, r := range name {
			if unicode.IsControl(r) {
				return fmt.Errorf("%w: %q has control character %U at byte %d", ErrName, name, r, i)
			}
		}
		return nil
	}
	return fmt.Errorf("%w: %q %s", ErrName, name, why)
}

var percentEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)
