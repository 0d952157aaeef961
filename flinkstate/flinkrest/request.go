package flinkrest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// maxAnswer limits one response, in bytes. A job's details include a plan with a line for each
// operator, which takes megabytes at most.
const maxAnswer = 64 << 20

// get reads path into out. path begins with a slash and needs no escaping. valid,
// if not nil, validates the decoded response.
func (c *Client) get(ctx context.Context, path string, out any, valid func() error) error {
	return c.send(ctx, http.MethodGet, path, nil, out, valid)
}

// send is get with another method, and a JSON body. The request may be repeated.
func (c *Client) send(ctx context.Context, method, path string, body, out any, valid func() error) error {
	k := &call{client: c, method: method, url: c.base + path, ofJob: strings.HasPrefix(path, "/jobs/") && path != overviewPath}
	k.sender = restapi.Sender{
		HTTP: c.http, Policy: restapi.Policy(c.retry), Sleep: c.clock.Sleep, Jitter: c.jitter,
		Check:  k.check,
		Decode: func(resp *http.Response) error { return restapi.Decode(resp, maxAnswer, out, valid) },
	}
	req, err := restapi.NewRequest(ctx, method, k.url, "flinkmm2-flinkrest", body)
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return fmt.Errorf("%s %s: %w", method, k.url, err)
	}
	if c.authorize != nil {
		c.authorize(req.Request)
	}
	c.log.DebugContext(ctx, "flink request", "url", k.url)
	err = k.sender.Send(req)
	if k.failed == nil {
		return err
	}
	if ctxErr := ctx.Err(); ctxErr != nil && !errors.Is(k.failed, ctxErr) {
		k.failed.cause = restapi.AddCause(k.failed.cause, ctxErr)
	}
	return k.failed
}

// call holds the state of one request across its attempts.
type call struct {
	client *Client
	method string
	url    string
	ofJob  bool // the path is under that of one job
	sender restapi.Sender
	failed *Error // the last attempt's, nil once one succeeded
}

// check is the [restapi.Sender.Check] of the call.
func (k *call) check(ctx context.Context, resp *http.Response, err error) bool {
	var a answer
	shown, _, _ := strings.Cut(k.url, "?")
	e := &Error{URL: shown, Attempts: k.sender.Attempt(), method: k.method}
	var asked time.Duration
	switch {
	case err != nil:
		a = judgeFailure(ctx, err)
		err = restapi.WithoutURL(err)
		e.cause = restapi.WithText(err, plainText(k.client.scrub(err.Error())))
		if resp != nil {
			e.StatusCode = resp.StatusCode
			e.Hint = restapi.ProxyHint(resp, "JobManager", k.client.scrub)
		}
	case resp.StatusCode == http.StatusOK, resp.StatusCode == http.StatusAccepted && k.method != http.MethodGet:
		k.failed = nil
		return false
	default:
		text, isFlink := refusal(k.sender.ReadError(resp))
		a = judgeAnswer(resp.StatusCode, isFlink, k.ofJob, text)
		e.StatusCode = resp.StatusCode
		e.Message = plainText(k.client.scrub(text))
		if resp.StatusCode/100 == 3 {
			e.Message = "" // the body repeats the address with its query
		}
		if !isFlink {
			e.Hint = restapi.ProxyHint(resp, "JobManager", k.client.scrub)
		}
		asked = restapi.RetryAfter(resp)
	}
	e.meaning = a.meaning
	e.Hint = cmp.Or(e.Hint, a.hint)
	k.failed = e
	if ctx.Err() != nil {
		return false
	}
	pause, retry := k.sender.Backoff(ctx, a.retry, asked)
	if retry {
		k.client.log.WarnContext(ctx, "flink request will be sent again", "attempt", e.Attempts, "pause", pause, "reason", e)
	}
	return retry
}

// refusal parses the body of an error response. Flink answers {"errors": [text, …]},
// the text often with a stack trace in the lines that follow.
func refusal(b []byte) (text string, isFlink bool) {
	var body struct {
		Errors []string `json:"errors"`
	}
	if err := json.Unmarshal(b, &body); err == nil && len(body.Errors) > 0 {
		// The first may be a summary ("Internal server error."), the rest its cause.
		text, _, _ = strings.Cut(strings.Join(body.Errors, " "), "\n")
		return text, true
	}
	text = strings.Join(strings.Fields(string(b)), " ")
	return text, false
}

// maxMessage bounds the text that is kept of an error response, in bytes.
const maxMessage = 1 << 10

// plainText makes a server's text safe for one line of an error or a log.
func plainText(s string) string { return restapi.Line(s, maxMessage) }

// firstLine removes the stack trace from a message.
func firstLine(s string) string {
	s, _, _ = strings.Cut(s, "\n")
	return plainText(s)
}
