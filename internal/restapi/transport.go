package restapi

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// Transport returns a clone of [http.DefaultTransport] with the TLS configuration c, or
// with the default configuration if c is nil.
//
// If the program has wrapped the default, the result has net/http's own settings. A wrapper cannot
// take a TLS configuration, and may retry a write whose outcome is unknown.
func Transport(c *tls.Config) *http.Transport {
	t, ok := http.DefaultTransport.(*http.Transport)
	if !ok {
		t = &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: 30 * time.Second}).DialContext,
			ForceAttemptHTTP2: true, IdleConnTimeout: 90 * time.Second, TLSHandshakeTimeout: 10 * time.Second,
		}
	}
	t = t.Clone()
	if c != nil {
		t.TLSClientConfig = c
	}
	return t
}

// RetryAfter returns the delay in a Retry-After header given in seconds, or 0.
func RetryAfter(resp *http.Response) time.Duration {
	s, err := strconv.Atoi(resp.Header.Get("Retry-After"))
	if err != nil || s < 0 || s > 3600 {
		return 0
	}
	return time.Duration(s) * time.Second
}

// SystemClock is the time of this machine.
type SystemClock struct{}

// Now returns the time.
func (SystemClock) Now() time.Time { return time.Now() }

// Sleep returns nil after d, or ctx's error as soon as ctx ends.
func (SystemClock) Sleep(ctx context.Context, d time.Duration) error {
	return ctxtime.Sleep(ctx, d)
}
