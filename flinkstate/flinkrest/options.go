package flinkrest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// Option changes how a [Client] works.
type Option func(*settings) error

type settings struct {
	yarnUser  string
	transport http.RoundTripper
	tls       *tls.Config
	// The credentials are held only in closures.
	authorize      func(*http.Request)
	scrub          func(string) string
	log            *slog.Logger
	attemptTimeout time.Duration
	policy         RetryPolicy
	clock          Clock
	jitter         func() float64
}

// A RetryPolicy limits retries. A zero field takes its default.
type RetryPolicy struct {
	// MinPause is the pause before the second attempt. Each later pause doubles. Jitter
	// shortens a pause by up to half. The default is 200 ms.
	MinPause time.Duration
	// MaxPause limits one pause, including a pause requested by a Retry-After header.
	// The default is 5 s.
	MaxPause time.Duration
	// Budget limits the sum of the pauses in one call. A negative Budget disables
	// retries. The default is 30 s.
	//
	// Failures that waiting rarely fixes are retried at most twice: an unknown host, an
	// attempt timeout, or an unrecognized server error.
	Budget time.Duration
}

// A Clock provides the time for a [Client]'s pauses and waits.
type Clock interface {
	Now() time.Time
	// Sleep returns nil after d, or ctx's error as soon as ctx ends.
	Sleep(ctx context.Context, d time.Duration) error
}

// WithTransport sends requests through t, which may add headers, tokens or
// tracing. By default, a clone of [http.DefaultTransport], which takes HTTP
// proxies from the environment.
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

// WithTLSConfig sets the TLS configuration: use RootCAs for a private CA and
// Certificates for client certificates. It cannot be combined with [WithTransport],
// which has its own TLS configuration. By default, the system CAs are trusted and no
// client certificate is sent.
func WithTLSConfig(c *tls.Config) Option {
	return func(s *settings) error {
		if c == nil {
			return errors.New("the TLS configuration is nil")
		}
		s.tls = c.Clone()
		return nil
	}
}

var errTwoCredentials = errors.New("credentials are given twice: by an option and by the URL, or by two options")

// WithBasicAuth sends user and password with every request. By default, the user-info
// of the base URL is sent, if there is any.
func WithBasicAuth(user, password string) Option {
	return func(s *settings) error {
		if s.authorize != nil {
			return errTwoCredentials
		}
		s.authorize = func(r *http.Request) { r.SetBasicAuth(user, password) }
		s.scrub = restapi.NewScrubber(restapi.BasicAuthSecrets(user, password)...)
		return nil
	}
}

// WithBearerToken sends token with every request (RFC 6750). Use it for a gateway in
// front of Flink, which has no login of its own.
func WithBearerToken(token string) Option {
	return func(s *settings) error {
		if s.authorize != nil {
			return errTwoCredentials
		}
		if err := restapi.CheckToken(token); err != nil {
			return fmt.Errorf("bearer token: %w", err)
		}
		s.authorize = func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }
		s.scrub = restapi.NewScrubber(token)
		return nil
	}
}

// WithLogger logs to l. Failed attempts are warnings, and each request is a debug
// message. Secrets are never logged. By default, nothing is logged.
func WithLogger(l *slog.Logger) Option {
	return func(s *settings) error {
		if l == nil {
			return errors.New("the logger is nil")
		}
		s.log = l
		return nil
	}
}

// DefaultAttemptTimeout is longer than the JobManager's internal 10 s timeout
// (web.timeout, ask.timeout).
const DefaultAttemptTimeout = 20 * time.Second

// WithAttemptTimeout limits one attempt, from connecting to the last byte of the
// response. The default is [DefaultAttemptTimeout].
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
		if p.MinPause < 0 || p.MaxPause < 0 {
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
