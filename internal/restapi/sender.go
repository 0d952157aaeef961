package restapi

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"math"
	"net/http"
	"time"

	"github.com/hashicorp/go-retryablehttp"
)

// The defaults for the pauses of a [Policy].
const (
	defaultMinPause = 200 * time.Millisecond
	defaultMaxPause = 5 * time.Second
)

// MaxErrorBody is the number of bytes that are read of an error response.
const MaxErrorBody = 1 << 20

// quickRetries is the number of retries that one request gets for failures of the
// kind [Quickly].
const quickRetries = 2

// Retry says for how long a failed request is worth sending again.
type Retry int

// The kinds of failure, from permanent to certainly temporary.
const (
	Never     Retry = iota // the failure is permanent
	Quickly                // waiting seldom helps, so there are two retries at most
	Patiently              // until the policy's budget is used up
	UntilEnd               // until the context's deadline; without one, as Patiently
)

type withoutRetries struct{}

// WithoutRetries returns a context whose requests are not retried after a pause. It is for a server
// that may be gone for good.
func WithoutRetries(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutRetries{}, true)
}

// A Policy bounds the pauses between the attempts of one request. A pause of zero takes its default.
type Policy struct {
	// MinPause is the first pause. Each later pause doubles, up to MaxPause.
	MinPause, MaxPause time.Duration
	// Budget bounds the sum of the pauses.
	Budget time.Duration
}

// A Sender sends one request, and sends it again for as long as Check asks for that.
// It serves a single call of [Sender.Send].
type Sender struct {
	HTTP   *http.Client
	Policy Policy
	Sleep  func(context.Context, time.Duration) error
	// Jitter returns a number from 0 to below 1.
	Jitter func() float64

	// Check reports whether to retry. It is called after each attempt, and again with
	// the error if Decode fails. It must pass an error response to [Sender.ReadError].
	Check func(ctx context.Context, resp *http.Response, err error) bool
	// Decode reads a response that Check has accepted. The Sender closes the body.
	Decode func(*http.Response) error
	// Prepare, if not nil, may change the request before each retry.
	Prepare func(*http.Request) error

	retries int
	quick   int
	paused  time.Duration
	next    time.Duration  // the pause before the next attempt
	refused *http.Response // the last response given to ReadError
}

// NewRequest returns a request for a JSON response. A body that is not nil is sent as JSON. A
// [retryablehttp.ReaderFunc] is sent as it is, and asked again for each attempt.
func NewRequest(ctx context.Context, method, url, userAgent string, body any) (*retryablehttp.Request, error) {
	header := http.Header{"Accept": {"application/json"}, "User-Agent": {userAgent}}
	if body != nil {
		header.Set("Content-Type", "application/json")
	}
	if _, streamed := body.(retryablehttp.ReaderFunc); body != nil && !streamed {
		var err error
		if body, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	req, err := retryablehttp.NewRequestWithContext(ctx, method, url, body)
	if err == nil {
		req.Header = header
	}
	return req, err
}

// Send sends req. It returns nil after an error response that is not retried, because
// Check has already recorded that failure.
func (s *Sender) Send(req *retryablehttp.Request) error {
	req.SetResponseHandler(func(resp *http.Response) error {
		if resp == s.refused {
			return nil
		}
		defer resp.Body.Close()
		return s.Decode(resp)
	})
	client := &retryablehttp.Client{
		HTTPClient: s.HTTP,
		// The policy decides by time, so the count never does.
		RetryMax: math.MaxInt32,
		CheckRetry: func(ctx context.Context, resp *http.Response, err error) (bool, error) {
			if err == nil && resp == s.refused {
				return false, nil
			}
			return s.Check(ctx, resp, err), nil
		},
		// The pause is made in PrepareRetry, where the caller's clock can be used.
		Backoff:      func(time.Duration, time.Duration, int, *http.Response) time.Duration { return 0 },
		PrepareRetry: s.prepare,
		ErrorHandler: retryablehttp.PassthroughErrorHandler,
	}
	_, err := client.Do(req) //nolint:bodyclose // ReadError or the response handler closes it.
	return err
}

func (s *Sender) prepare(req *http.Request) error {
	if s.next > 0 {
		if err := s.Sleep(req.Context(), s.next); err != nil {
			return err
		}
	}
	s.paused += s.next
	s.next = 0
	s.retries++
	if s.Prepare == nil {
		return nil
	}
	return s.Prepare(req)
}

// Attempt returns the number of the current attempt, starting at 1.
func (s *Sender) Attempt() int { return s.retries + 1 }

// ReadError reads and closes the body of an error response, which is then not passed
// to Decode. If reading fails, it returns the part that was read.
func (s *Sender) ReadError(resp *http.Response) []byte {
	s.refused = resp
	b, _ := io.ReadAll(io.LimitReader(resp.Body, MaxErrorBody))
	_ = resp.Body.Close()
	resp.Body = http.NoBody
	return b
}

// Backoff reports whether the policy allows a retry after a failure of the given kind,
// and if so schedules and returns the pause before it. retryAfter is the pause that the
// server asked for, or 0. If Check asks for a retry without Backoff, there is no pause.
func (s *Sender) Backoff(ctx context.Context, kind Retry, retryAfter time.Duration) (time.Duration, bool) {
	usedUp := kind == Quickly && s.quick == quickRetries
	if kind == Never || usedUp || ctx.Value(withoutRetries{}) != nil {
		return 0, false
	}
	if kind == Quickly {
		s.quick++
	}
	longest := cmp.Or(s.Policy.MaxPause, defaultMaxPause)
	pause := retryablehttp.DefaultBackoff(cmp.Or(s.Policy.MinPause, defaultMinPause), longest, s.retries, nil)
	pause = pause/2 + time.Duration(s.Jitter()*float64(pause/2))
	pause = max(pause, min(retryAfter, longest))
	_, hasDeadline := ctx.Deadline()
	if unbounded := kind == UntilEnd && hasDeadline; !unbounded && s.paused+pause > s.Policy.Budget {
		return 0, false
	}
	s.next = pause
	return pause, true
}
