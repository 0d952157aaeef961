package connectrest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/textproto"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/auth/credfile"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Option changes how a [Client] works.
type Option func(*settings) error

type settings struct {
	httpClient *http.Client
	transport  http.RoundTripper
	tls        *tls.Config
	caFiles    []string
	certFile   string
	keyFile    string
	// Credentials and headers hold their secrets in closures: see restapi.NewScrubber.
	authorize      authorizer
	headers        []authorizer
	log            *slog.Logger
	attemptTimeout time.Duration
	policy         RetryPolicy
	clock          Clock
	jitter         func() float64
	userAgent      string
	assumed        Version
	maxList        int64
	askCapability  bool
}

// A RetryPolicy limits retries, and the read-back of a write whose response was lost.
// It does not decide which requests are safe to retry: see the package comment. A zero
// field takes its default.
type RetryPolicy struct {
	// MinPause is the pause before the second attempt. Each later pause doubles. Jitter
	// shortens a pause by up to half. The default is 200 ms.
	MinPause time.Duration
	// MaxPause limits one pause, including a pause requested by a Retry-After header.
	// The default is 5 s.
	MaxPause time.Duration
	// Budget limits the sum of the pauses in one call. The default is 2 min. A negative
	// Budget disables all retries, also on other workers. A write with an unknown
	// outcome is then read back but not repeated.
	//
	// If the worker reports a temporary conflict (a rebalance or a stale configuration)
	// and the context has a deadline, retries continue until that deadline. Failures
	// that waiting rarely fixes are retried at most twice: an unknown host, an
	// unreachable leader, an attempt timeout, or an unrecognized server error.
	Budget time.Duration
	// ReadBack limits the read-back after a write with an unknown outcome. It also
	// limits how long [Client.Create] waits for the new connector's status. A write
	// that is not visible is repeated only after this time, or after half of the time
	// left in the context if that is shorter. The default is 30 s.
	ReadBack time.Duration
}

// A Clock provides the time for a [Client]'s pauses and waits.
type Clock interface {
	Now() time.Time
	// Sleep returns nil after d, or ctx's error as soon as ctx ends.
	Sleep(ctx context.Context, d time.Duration) error
}

// WithHTTPClient sends requests with the Transport and Jar of c. It does not modify c.
// The Timeout of c is ignored: see [WithAttemptTimeout]. Its CheckRedirect is ignored
// too: only reads follow redirects, and only within the same scheme and host.
//
// The default uses a clone of [http.DefaultTransport], which takes HTTP proxies from
// the environment.
func WithHTTPClient(c *http.Client) Option {
	return func(s *settings) error {
		if c == nil {
			return errors.New("the HTTP client is nil")
		}
		s.httpClient = c
		return nil
	}
}

// WithTransport sends requests through t, which may add headers, tokens or tracing. t
// must not retry writes, because that breaks this package's guarantees. The default is
// a clone of [http.DefaultTransport].
// If the program has wrapped that transport, the wrapper is not used.
func WithTransport(t http.RoundTripper) Option {
	return func(s *settings) error {
		if t == nil {
			return errors.New("the transport is nil")
		}
		s.transport = t
		return nil
	}
}

// WithLogger logs to l. Failed attempts and unknown outcomes are warnings, and each
// request is a debug message. Secrets are never logged. By default, nothing is logged.
func WithLogger(l *slog.Logger) Option {
	return func(s *settings) error {
		if l == nil {
			return errors.New("the logger is nil")
		}
		s.log = l
		return nil
	}
}

// DefaultAttemptTimeout is longer than the worker's own 90 s timeout
// (RestServer.DEFAULT_REST_REQUEST_TIMEOUT_MS), so that the client receives the
// worker's error.
const DefaultAttemptTimeout = 100 * time.Second

// WithAttemptTimeout limits one attempt, from connecting to the last byte of the
// response. Below 90 s, a slow write can end with an unknown outcome. The default is
// [DefaultAttemptTimeout].
func WithAttemptTimeout(d time.Duration) Option {
	return func(s *settings) error {
		if d <= 0 {
			return fmt.Errorf("the attempt timeout is %v, it must be positive", d)
		}
		s.attemptTimeout = d
		return nil
	}
}

// WithRetry sets the retry policy. See [RetryPolicy] for the defaults.
func WithRetry(p RetryPolicy) Option {
	return func(s *settings) error {
		if p.MinPause < 0 || p.MaxPause < 0 || p.ReadBack < 0 {
			return errors.New("the retry policy has a negative pause between attempts")
		}
		s.policy = p
		return nil
	}
}

// WithClock sets the clock for pauses and waits. The default is the system clock.
func WithClock(c Clock) Option {
	return func(s *settings) error {
		if c == nil {
			return errors.New("the clock is nil")
		}
		s.clock = c
		return nil
	}
}

// WithJitter sets the source of randomness for pauses. f must return numbers in [0, 1)
// and be safe for concurrent use. The default is [math/rand/v2.Float64].
func WithJitter(f func() float64) Option {
	return func(s *settings) error {
		if f == nil {
			return errors.New("the source of jitter is nil")
		}
		s.jitter = f
		return nil
	}
}

// WithUserAgent sends name as User-Agent. By default, "flinkmm2-connectrest".
func WithUserAgent(name string) Option {
	return func(s *settings) error {
		if hasControl(name) {
			return errors.New("the user agent contains a control character")
		}
		s.userAgent = name
		return nil
	}
}

// WithAssumedVersion sets the Kafka version to assume for a worker whose version is not
// recognized, such as a vendor build with its own numbering. A recognized version takes
// precedence. By default, calls that depend on the version fail for such a worker.
func WithAssumedVersion(v Version) Option {
	return func(s *settings) error {
		if !v.Known() {
			return fmt.Errorf("%w: assumed version %q", ErrVersion, v.String())
		}
		s.assumed = v
		return nil
	}
}

var errTwoCredentials = errors.New("credentials are given twice: by an option and by the URL, or by two options")

// authorizeBy sets a as the authorizer that adds credentials to requests.
func (s *settings) authorizeBy(a authorizer) error {
	if s.authorize != nil {
		return errTwoCredentials
	}
	s.authorize = a
	return nil
}

// WithBasicAuth sends user and password with every request. By default, the user-info
// of the base URL is sent, if there is any.
func WithBasicAuth(user, password string) Option {
	return func(s *settings) error {
		a, err := basicAuth(url.UserPassword(user, password))
		if err != nil {
			return err
		}
		return s.authorizeBy(a)
	}
}

// WithBearerToken sends token with every request (RFC 6750). By default, none.
func WithBearerToken(token string) Option {
	return func(s *settings) error {
		if err := restapi.CheckToken(token); err != nil {
			return fmt.Errorf("bearer token: %w", err)
		}
		return s.authorizeBy(func(r *http.Request) ([]string, error) { return bearer(r, token), nil })
	}
}

// WithBearerTokenFile sends the token from the file at path, with surrounding white
// space removed. The file is read again for each attempt, so a rotated token, such as a
// Kubernetes projected token, is used immediately. A pipe is read only once. If the
// file cannot be read, the request fails before it is sent.
func WithBearerTokenFile(path string) Option {
	var files credfile.Rereader
	read := func() (string, error) {
		b, err := files.Read(path)
		if err != nil {
			return "", fmt.Errorf("token file: %w", err)
		}
		token := string(bytes.TrimSpace(credfile.Text(b)))
		if err := restapi.CheckToken(token); err != nil {
			return "", fmt.Errorf("token file %s: %w", path, err)
		}
		return token, nil
	}
	return func(s *settings) error {
		if _, err := read(); err != nil {
			return err
		}
		return s.authorizeBy(func(r *http.Request) ([]string, error) {
			token, err := read()
			if err != nil {
				return nil, err
			}
			return bearer(r, token), nil
		})
	}
}

// An AuthHeaderSetter is a token that can add itself to a request, such as
// [golang.org/x/oauth2.Token].
//
// [golang.org/x/oauth2.Token]: https://pkg.go.dev/golang.org/x/oauth2#Token
type AuthHeaderSetter interface{ SetAuthHeader(*http.Request) }

// WithTokenSource gets a token from src before each attempt. src can be an
// oauth2.TokenSource, such as the one from golang.org/x/oauth2/clientcredentials, which
// caches a token until it expires:
//
//	connectrest.New(url, connectrest.WithTokenSource(credentials.TokenSource(ctx)))
//
// If src fails, the request fails before it is sent. src takes no context, so it needs
// its own timeout. For oauth2, put an [http.Client] with a Timeout into the context
// that creates the source.
func WithTokenSource[T AuthHeaderSetter](src interface{ Token() (T, error) }) Option {
	return func(s *settings) error {
		if src == nil {
			return errors.New("the token source is nil")
		}
		return s.authorizeBy(func(r *http.Request) ([]string, error) {
			token, err := src.Token()
			if err != nil {
				return nil, fmt.Errorf("token source: %w", restapi.WithText(err, grantText.ReplaceAllString(err.Error(), "${1}"+offsetmap.SecretMark)))
			}
			token.SetAuthHeader(r)
			value := r.Header.Get("Authorization")
			_, credentials, _ := strings.Cut(value, " ")
			switch {
			case credentials == "":
				return nil, errors.New("token source: its token sets no Authorization header")
			case hasControl(value):
				return nil, errors.New("token source: the token's Authorization header contains a control character")
			}
			return []string{value, credentials}, nil
		})
	}
}

// grantText matches the secrets of a token request (RFC 6749) that a token server may
// echo. oauth2 includes the server's response in its errors.
var grantText = regexp.MustCompile(`(?i)\b((?:client_secret|client_assertion|password|access_token|refresh_token|id_token)["\\']*\s*[=:]\s*["\\']*)[^\s"'\\&,;<>}]+`)

// hasControl reports whether s contains a character that is not allowed in a header value
// (golang.org/x/net/http/httpguts). net/http would fail every attempt with such a value.
func hasControl(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f })
}

func bearer(r *http.Request, token string) []string {
	r.Header.Set("Authorization", "Bearer "+token)
	return []string{token}
}

const (
	belongsToTransport   = "the transport controls it"
	reasonMethodOverride = "the header could turn a read request into a write request"
)

// reserved headers are set by this package, or by net/http.
var reserved = map[string]string{
	"Authorization":     "use WithBasicAuth, WithBearerToken or WithTokenSource",
	"User-Agent":        "use WithUserAgent",
	"Accept":            "responses are always JSON",
	"Accept-Encoding":   "the transport handles compression",
	"Content-Type":      "the requests are JSON",
	"Content-Length":    "it follows from the body",
	"Transfer-Encoding": "it follows from the body",
	"Content-Encoding":  "the requests are plain JSON",
	"Connection":        belongsToTransport,
	"Expect":            belongsToTransport,
	"Keep-Alive":        belongsToTransport,
	"Proxy-Connection":  belongsToTransport,
	"Te":                belongsToTransport,
	"Trailer":           belongsToTransport,
	"Upgrade":           belongsToTransport,
	"Host":              "it follows from the base URL",
	"Range":             "a partial response cannot be used",
	// Gateways and filters of JAX-RS take the method from these.
	"X-Http-Method":          reasonMethodOverride,
	"X-Http-Method-Override": reasonMethodOverride,
	"X-Method-Override":      reasonMethodOverride,
	// With one of these headers, net/http resends a write by itself when a reused
	// connection breaks (http.Request.isReplayable). Workers do not read these headers.
	"Idempotency-Key":   "a write would be sent twice without a read-back",
	"X-Idempotency-Key": "a write would be sent twice without a read-back",
}

// WithHeader adds a header to every request, for a gateway that requires one. The value
// is treated as a secret. Headers that this package or the transport controls are
// rejected. When a worker forwards a request, it drops all headers except
// Authorization.
func WithHeader(name, value string) Option {
	return func(s *settings) error {
		canonical := textproto.CanonicalMIMEHeaderKey(name)
		if !headerName.MatchString(name) {
			return fmt.Errorf("header %q: not a valid header name", name)
		}
		if why, ok := reserved[canonical]; ok {
			return fmt.Errorf("header %s: it cannot be set, %s", canonical, why)
		}
		if value == "" || hasControl(value) {
			return fmt.Errorf("header %s: its value is empty or contains a control character", canonical)
		}
		s.headers = append(s.headers, func(r *http.Request) ([]string, error) {
			r.Header.Add(canonical, value)
			return []string{value}, nil
		})

		return nil
	}
}

// headerName matches a token (RFC 9110, section 5.6.2).
var headerName = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")

// WithTLSConfig sets the TLS configuration: use RootCAs for a private CA and
// Certificates for client certificates. It cannot be combined with [WithHTTPClient] or
// [WithTransport], which have their own TLS configuration. By default, the system CAs
// are trusted and no client certificate is sent.
func WithTLSConfig(c *tls.Config) Option {
	return func(s *settings) error {
		if c == nil {
			return errors.New("the TLS configuration is nil")
		}
		s.tls = c.Clone()
		return nil
	}
}

// WithCAFile trusts only the certificate authorities in the given PEM files. [New]
// reads the files once. By default, the system CAs are trusted.
func WithCAFile(paths ...string) Option {
	return func(s *settings) error {
		if len(paths) == 0 {
			return errors.New("no CA file was given")
		}
		s.caFiles = append(s.caFiles, paths...)
		return nil
	}
}

// WithClientCertificate presents the client certificate from the PEM files certFile and
// keyFile. The files are read by [New] and again for each connection, so a renewed
// certificate is used without a restart.
func WithClientCertificate(certFile, keyFile string) Option {
	return func(s *settings) error {
		if certFile == "" || keyFile == "" {
			return errors.New("the client certificate needs a certificate file and a key file")
		}
		s.certFile = certFile
		s.keyFile = keyFile
		return nil
	}
}

// readTLS merges the TLS options. Their order does not matter.
func (s *settings) readTLS() error {
	if len(s.caFiles) == 0 && s.certFile == "" {
		return nil
	}
	if s.tls == nil {
		s.tls = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	if len(s.caFiles) > 0 {
		if s.tls.RootCAs != nil {
			return errors.New("CAs are given twice: by WithCAFile and by WithTLSConfig, as RootCAs")
		}
		s.tls.RootCAs = x509.NewCertPool()
		for _, path := range s.caFiles {
			pem, err := credfile.Read(path)
			if err != nil {
				return fmt.Errorf("CA file: %w", err)
			}
			all, err := credfile.Authorities(pem)
			if err != nil {
				return fmt.Errorf("CA file %s: %w", path, err)
			}
			for _, c := range all {
				s.tls.RootCAs.AddCert(c)
			}
		}
	}
	if s.certFile == "" {
		return nil
	}
	if len(s.tls.Certificates) > 0 || s.tls.GetClientCertificate != nil {
		return errors.New("the client certificate is given twice: by WithClientCertificate and by WithTLSConfig")
	}
	certFile, keyFile := s.certFile, s.keyFile
	var files credfile.Rereader
	load := func() (*tls.Certificate, error) {
		cert, certErr := files.Read(certFile)
		key, keyErr := files.Read(keyFile)
		c, err := tls.X509KeyPair(cert, key)
		if err := cmp.Or(certErr, keyErr, err); err != nil {
			return nil, fmt.Errorf("client certificate %s with key %s: %w", certFile, keyFile, err)
		}
		return &c, nil
	}
	if _, err := load(); err != nil {
		return err
	}
	s.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return load() }
	return nil
}
