package stores

import (
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// secrets tracks the values to remove from errors, in case a server echoes them: the
// caller's credentials, and recently sent tokens and request signatures.
type secrets struct {
	in http.RoundTripper

	mu    sync.Mutex
	given []string
	sent  []string // the newest last
}

// maxSent is the number of sent values to keep. It exceeds the number of concurrent
// requests, because each S3 request has its own signature.
const maxSent = 64

// RoundTrip is that of [http.RoundTripper].
func (s *secrets) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	for _, name := range []string{"Authorization", "X-Amz-Security-Token"} {
		if v := r.Header.Get(name); v != "" {
			s.sent = append(slices.DeleteFunc(s.sent, func(earlier string) bool { return earlier == v }), v)
		}
	}
	s.sent = s.sent[max(0, len(s.sent)-maxSent):]
	s.mu.Unlock()
	return s.in.RoundTrip(r)
}

// scrub removes the secrets from a server's text.
func (s *secrets) scrub(text string) string {
	s.mu.Lock()
	all := slices.Clone(s.given)
	for _, v := range s.sent {
		_, value, _ := strings.Cut(v, " ") // behind the scheme
		_, signature, _ := strings.Cut(v, "Signature=")
		all = append(all, v, value, signature)
	}
	s.mu.Unlock()
	return restapi.NewScrubber(all...)(text)
}

// String keeps fmt from printing what it holds.
func (s *secrets) String() string { return "secrets" }

// GoString is String.
func (s *secrets) GoString() string { return s.String() }
