package connectrest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// Size limits of one decompressed response, in bytes. A few hundred kilobytes of gzip can
// expand to gigabytes. Lists of offsets and of connectors have a larger limit: 256 MiB is
// about 20 times the size of the offsets of 100,000 partitions.
const (
	maxList   = 256 << 20
	maxAnswer = 32 << 20 // of everything else
)

// request is one call of the API, as the methods of Client describe it.
type request struct {
	method string   // GET if empty
	path   []string // segments, escaped here and nowhere else
	query  url.Values
	// invalid, if not nil, is returned instead of sending the request.
	invalid error
	// harmless says that the request changes nothing, although it is not a GET. A write may be
	// repeated only when nothing was done.
	harmless bool
	// once says that a write may be repeated only when nothing was sent.
	once bool
	// body is nil for none: see restapi.NewRequest.
	body any
	// out takes the JSON of the answer, nil to ignore it: see restapi.Decode, checker and cleaner.
	out any
	// valid, if not nil, validates the decoded response.
	valid func() error
	// answered, if not nil, receives the status of a decoded response.
	answered func(status int)
	// alsoOK is a status that counts as success if the response can be decoded.
	alsoOK []int
	// connector is the name whose absence is ErrNotFound.
	connector string
	// part is what else may be absent: a task, a plugin, a logger.
	part  string
	needs feature
	// secrets are texts of the body that a server may echo.
	secrets []string
	// list says that the answer is a list of offsets or of connectors.
	list bool
	// noReadBack means that no read-back can confirm the outcome.
	noReadBack bool
}

// on directs the request to a connector, or to a path under it. A name that cannot be addressed
// makes the request invalid.
func (r request) on(name string, under ...string) request {
	r.connector = name
	r.path = append([]string{"connectors", name}, under...)
	r.invalid = CheckName(name)
	return r
}

// A checker is a response that validates itself. name is the connector that was requested, if any.
type checker interface{ check(name string) error }

// A cleaner is a response with texts from which secrets must be removed.
type cleaner interface {
	clean(scrub func(string) string)
}

// validate checks the decoded response. A list or an object without a check of its own must not be null.
func (r request) validate() error {
	if r.valid != nil {
		return r.valid()
	}
	if out, ok := r.out.(checker); ok {
		return out.check(r.connector)
	}
	return missing(reflect.ValueOf(r.out).Elem().IsZero(), "list or object")
}

// fetch sends r and returns its decoded response.
func fetch[T any](ctx context.Context, c *Client, r request) (T, error) {
	var out T
	r.out = &out
	err := c.do(ctx, r)
	return out, err
}

// feature is what a worker must have for a call.
type feature struct {
	name         string
	major, minor int
}

// unsupported returns the error for a worker that lacks the feature.
func (f feature) unsupported(found Version, err error) *UnsupportedError {
	return &UnsupportedError{Feature: f.name, Needed: KafkaVersion(f.major, f.minor), Found: found, Err: err}
}

func (f feature) in(v Version) bool { return v.AtLeast(f.major, f.minor) }

var (
	featureRestart      = feature{"restarting a connector with its tasks (KIP-745)", 3, 0}
	featurePlugins      = feature{"listing all plugins and their configurations (KIP-769)", 3, 2}
	featureStop         = feature{"stopping a connector (KIP-875)", 3, 5}
	featureOffsets      = feature{"reading offsets (KIP-875)", 3, 5}
	featureAlter        = feature{"altering or resetting offsets (KIP-875)", 3, 6}
	featureInitialState = feature{"creating a connector in an initial state (KIP-980)", 3, 7}
	featureLogScope     = feature{"setting a log level on every worker (KIP-976)", 3, 7}
	featurePatchConfig  = feature{"patching a configuration (KIP-477)", 3, 8}
	featureHealth       = feature{"asking for a worker's health (KIP-1017)", 3, 9}
)

// do sends r and retries it until it succeeds, a retry is unsafe, the context ends or
// the policy is used up.
func (c *Client) do(ctx context.Context, r request) error {
	if r.invalid != nil {
		return r.invalid
	}
	r.method = cmp.Or(r.method, http.MethodGet)
	r.harmless = r.harmless || r.method == http.MethodGet
	if err := ctx.Err(); err != nil {
		// Nothing was sent, so even a write has a known outcome.
		return fmt.Errorf("%s of Kafka Connect at %s: %w", r.method, c, err)
	}
	k := &call{client: c, request: r, tried: map[*worker]bool{}}
	k.sender = restapi.Sender{
		HTTP:   c.http,
		Policy: restapi.Policy{MinPause: c.retry.MinPause, MaxPause: c.retry.MaxPause, Budget: c.retry.Budget},
		Sleep:  c.clock.Sleep, Jitter: c.jitter,
		Check: k.check, Decode: k.decode, Prepare: k.prepare,
	}
	k.selectWorker()
	traced := ctx
	if c.traced {
		traced = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { k.connected.Store(true) }})
	}
	req, err := restapi.NewRequest(traced, r.method, k.target(), c.userAgent, r.body)
	if err != nil {
		return fmt.Errorf("%w: %s %s: %w", ErrBadRequest, r.method, k.url, err)
	}
	k.plain = req.Header
	if err := k.addCredentials(req.Request); err != nil {
		return k.end(ctx, err)
	}
	if r.noReadBack {
		// An idle connection may already be closed. Jetty 12 (Kafka 4.x) closes it after
		// some responses, and a request sent on it is then silently lost.
		c.http.CloseIdleConnections()
	}
	c.log.DebugContext(ctx, "kafka connect request", "method", r.method, "url", k.url)
	err = k.sender.Send(req)
	if k.failed != nil {
		if r.out != nil {
			// Discard the partly decoded response, which was not validated or redacted.
			reflect.ValueOf(r.out).Elem().SetZero()
		}
		return c.explain(ctx, r, k.end(ctx, err))
	}
	return err
}

// explain adds the required and the actual version to the error if the worker does not
// support the call.
func (c *Client) explain(ctx context.Context, r request, err error) error {
	if !errors.Is(err, ErrUnsupported) || r.needs.name == "" {
		return err
	}
	info, infoErr := c.Info(ctx)
	if infoErr != nil || r.needs.in(info.Version) {
		return err
	}
	return r.needs.unsupported(info.Version, err)
}

// decode reads a successful response.
func (k *call) decode(resp *http.Response) error {
	if k.out == nil {
		return k.decodeNothing(resp)
	}
	if _, streamed := k.out.(restapi.Streamed); !streamed {
		// json would keep values from an earlier attempt, or from a read-back between attempts.
		reflect.ValueOf(k.out).Elem().SetZero()
	}
	most := k.client.maxList
	if !k.list {
		most = min(most, maxAnswer)
	}
	if err := restapi.Decode(resp, most, k.out, k.validate); err != nil {
		return err
	}
	if out, ok := k.out.(cleaner); ok {
		out.clean(k.scrub)
	}
	if k.answered != nil {
		k.answered(resp.StatusCode)
	}
	return nil
}

// decodeNothing reads a response that has no useful body. A body that is not JSON does
// not come from a worker. For example, a gateway's login page also has status 200, and
// then the write did not happen.
func (k *call) decodeNothing(resp *http.Response) error {
	b, err := io.ReadAll(io.LimitReader(resp.Body, restapi.MaxErrorBody+1))
	if err != nil || len(bytes.TrimSpace(b)) == 0 {
		return err
	}
	resp.Body = io.NopCloser(bytes.NewReader(b))
	return restapi.Decode(resp, restapi.MaxErrorBody, new(any), nil)
}

var htmlTitle = regexp.MustCompile(`(?is)<title>(.*?)</title>`)

// refusal parses the body of an error response. If it is not from Kafka Connect, the text is the title
// of a web page, or else the whole body.
func refusal(b []byte) (code int, text string, isConnect bool) {
	var read struct {
		Code    *int    `json:"error_code"`
		Message *string `json:"message"`
	}
	if json.Unmarshal(b, &read) == nil && read.Code != nil && read.Message != nil {
		return *read.Code, *read.Message, true
	}
	if m := htmlTitle.FindSubmatch(b); m != nil {
		return 0, html.UnescapeString(string(m[1])), false
	}
	return 0, string(b), false
}

// call holds the state of one request across its attempts.
type call struct {
	client *Client
	sender restapi.Sender
	request

	// The current attempt:
	worker *worker
	at     int64  // of the worker, as workers.leave wants it
	url    string // without query
	scrub  func(string) string
	// connected records that the attempt got a connection. It is reliable only with our
	// own transport (Client.traced).
	connected atomic.Bool

	plain http.Header // of each request, before credentials
	// authorized says that credentials of ours go with the request.
	authorized bool
	tried      map[*worker]bool
	failed     *Error // the last attempt's, nil once one succeeded
}

// selectWorker selects the worker for the next attempt.
func (k *call) selectWorker() {
	k.at, k.worker = k.client.workers.current()
	k.tried[k.worker] = true
	k.connected.Store(false)
	k.scrub = restapi.NewScrubber(k.secrets...)
	// url.PathEscape keeps "+" and others, which some gateways decode as if they were in a query.
	var escaped []string
	for _, s := range k.path {
		escaped = append(escaped, strings.ReplaceAll(url.QueryEscape(s), "+", "%20"))
	}
	k.url = k.worker.base + "/" + strings.Join(escaped, "/")
}

// target is the URL with the query, which no error shows.
func (k *call) target() string {
	if len(k.query) == 0 {
		return k.url
	}
	return k.url + "?" + k.query.Encode()
}

// addCredentials adds the credentials to a request and records the secrets to redact. An error
// means that the credentials could not be obtained and nothing was sent.
func (k *call) addCredentials(req *http.Request) error {
	// A new map: the transport may still read the one of an earlier attempt.
	req.Header = k.plain.Clone()
	authorize := k.worker.authorize
	if authorize == nil {
		authorize = k.client.authorize
	}
	k.authorized = authorize != nil
	secrets := k.secrets
	for _, put := range append([]authorizer{authorize}, k.client.headers...) {
		if put == nil {
			continue
		}
		s, err := put(req)
		secrets = slices.Concat(secrets, s)
		k.scrub = restapi.NewScrubber(secrets...)
		if err != nil {
			k.failed = &Error{
				Method: k.method, URL: k.url, Attempts: k.sender.Attempt() - 1,
				meanings: []error{ErrUnauthorized}, cause: scrubError(err, k.scrub),
				Hint: "the credentials could not be obtained, so this attempt was not sent",
			}
			return k.failed
		}
	}
	return nil
}

// check is the [restapi.Sender.Check] of the call.
func (k *call) check(ctx context.Context, resp *http.Response, err error) bool {
	var a answer
	e := &Error{Method: k.method, URL: k.url, Attempts: k.sender.Attempt()}
	var asked time.Duration
	switch {
	case err != nil:
		a = judgeFailure(ctx, err, resp != nil || k.connected.Load() || !k.client.traced)
		e.cause = scrubError(restapi.WithoutURL(err), k.scrub)
		if resp != nil {
			e.StatusCode = resp.StatusCode
			e.Hint = restapi.ProxyHint(resp, "worker", k.scrub)
			if resp.StatusCode/100 != 2 {
				// The status is in alsoOK, but the body could not be decoded.
				a = judgeAnswer(resp.StatusCode, false, "", k.request)
			}
		}
	case resp.StatusCode/100 == 2 || slices.Contains(k.alsoOK, resp.StatusCode):
		k.failed = nil
		return false
	default:
		code, text, isConnect := refusal(k.sender.ReadError(resp))
		// Classify before redacting, because a secret may equal a word of the message.
		a = judgeAnswer(resp.StatusCode, isConnect, text, k.request)
		// Redact first, because the scrubber cannot match a secret after truncation or changes to white space.
		text = k.scrub(text)
		if !isConnect {
			text = restapi.Bound(strings.Join(strings.Fields(text), " "), maxForeign)
			e.Hint = restapi.ProxyHint(resp, "worker", k.scrub)
		}
		e.StatusCode = resp.StatusCode
		e.Code = code
		if resp.StatusCode/100 != 3 { // the body of a redirect repeats the address with its query
			e.Message = plainText(text)
		}
		asked = restapi.RetryAfter(resp)
	}
	if a.hint == hintCredential && k.authorized {
		a.hint = hintRefused
	}
	e.Hint = cmp.Or(e.Hint, a.hint)
	e.retry = a.retry
	e.meanings = restapi.NonNil(a.meaning, a.detail)
	if !k.harmless && a.effect == unknown {
		e.meanings = slices.Insert(e.meanings, 0, ErrOutcomeUnknown)
	}
	k.failed = e
	if a.tryOtherWorker {
		k.client.workers.failOver(k.at)
	}
	return ctx.Err() == nil && k.mayRepeat(ctx, a, asked)
}

func (k *call) mayRepeat(ctx context.Context, a answer, asked time.Duration) bool {
	switch {
	case a.retry == restapi.Never || k.client.retry.Budget < 0:
		return false
	case !k.harmless && a.effect == unknown, k.once && a.effect != notSent:
		return false
	}
	var pause time.Duration
	// There is no pause before trying another worker.
	if _, next := k.client.workers.current(); !a.tryOtherWorker || k.tried[next] {
		var retry bool
		pause, retry = k.sender.Backoff(ctx, a.retry, asked)
		if !retry {
			return false
		}
	}
	k.client.log.WarnContext(ctx, "kafka connect request will be sent again",
		"attempt", k.sender.Attempt(), "pause", pause, "reason", k.failed)
	return true
}

// prepare directs a retry to the worker whose turn it is.
func (k *call) prepare(req *http.Request) error {
	k.selectWorker()
	u, err := url.Parse(k.target())
	if err != nil {
		return err
	}
	req.URL = u
	req.Host = u.Host
	return k.addCredentials(req)
}

// end completes the last failure when the call ended because its context ended.
func (k *call) end(ctx context.Context, err error) error {
	e := k.failed
	if ctxErr := ctx.Err(); ctxErr != nil && !errors.Is(e, ctxErr) {
		e.cause = restapi.AddCause(e.cause, ctxErr)
	} else if err != nil && e.cause == nil {
		e.cause = scrubError(err, k.scrub)
	}
	level := k.client.log.DebugContext
	if errors.Is(e, ErrOutcomeUnknown) {
		level = k.client.log.WarnContext
	}
	level(ctx, "kafka connect request failed", "reason", e)
	return e
}

const (
	// maxMessage limits the text that is kept from an error response. maxForeign is the
	// limit for a response that is not from a worker.
	maxMessage = 4 << 10
	maxForeign = 512
)

// plainText makes a worker's text fit for an error or a log line.
func plainText(s string) string { return restapi.Text(s, maxMessage) }

// sanitizeValue sanitizes a short value from a response, such as a version, state or address.
func sanitizeValue(s string) string { return restapi.Line(s, 256) }

// scrubError redacts secrets in the text of err and keeps its identity.
func scrubError(err error, scrub func(string) string) error {
	return restapi.WithText(err, plainText(scrub(err.Error())))
}
