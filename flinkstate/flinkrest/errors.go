package flinkrest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// Sentinel errors for [errors.Is].
var (
	// ErrJobNotFound means that the server knows no job with that id or name. It does
	// not prove that the job has ended: see the package comment.
	ErrJobNotFound = errors.New("job not found")
	// ErrAmbiguous means that several jobs have the name. The error is an
	// [*AmbiguousError].
	ErrAmbiguous = errors.New("more than one job has that name")
	// ErrContradiction means that the server's responses contradict each other.
	ErrContradiction = errors.New("the server's responses contradict each other")
	// ErrUnauthorized means that the credentials are missing, wrong or lack the
	// permission.
	ErrUnauthorized = hint.Sentinel(hint.Failure, "not authorized", "check the credentials [[of the client||next to flink.rest: user and passwordFile, or tokenFile; on YARN, only user]]")
	// ErrNotReady means that the JobManager is electing a leader, or that a gateway in
	// front of it is temporarily unavailable.
	ErrNotReady = errors.New("server is not ready")
	// ErrUnreachable means that no connection was made.
	ErrUnreachable = errors.New("server cannot be reached")
	// ErrNoAnswer means that the connection broke or the attempt timed out before the
	// response was complete.
	ErrNoAnswer = errors.New("no complete response")
	// ErrUnexpected means that the response is not a known Flink response.
	ErrUnexpected = errors.New("unexpected response")
	// ErrJobID means that a string is not a valid job id.
	ErrJobID = errors.New("not a job id")
)

// An Error describes a failed request and the server's response.
type Error struct {
	// URL has neither user-info nor query.
	URL string
	// StatusCode is 0 if there was no response.
	StatusCode int
	// Message is the first line of the server's message. This client's credentials are
	// redacted.
	Message string
	// Attempts counts all attempts, including those that failed to connect.
	Attempts int
	// Hint says how to fix the problem. It may be empty.
	Hint string

	method  string
	meaning error
	cause   error
}

// Error returns the sentinel error, the request, the response, the cause and the hint.
func (e *Error) Error() string {
	return fmt.Sprintf("%v: %v", e.meaning, restapi.Failure{
		Method: cmp.Or(e.method, http.MethodGet), URL: e.URL, Status: e.StatusCode, Message: e.Message, Cause: e.cause, Attempts: e.Attempts, Hint: e.Hint,
	})
}

// GoString returns the error's text, so that %#v shows no more than %v does.
func (e *Error) GoString() string { return e.Error() }

// Unwrap returns the sentinel error and the cause.
func (e *Error) Unwrap() []error { return restapi.NonNil(e.meaning, e.cause) }

// An AmbiguousError lists the jobs that share a name. It matches [ErrAmbiguous].
type AmbiguousError struct {
	Name string
	// Jobs is sorted by start time, the newest first.
	Jobs []JobSummary
}

// Error names the jobs with their states.
func (e *AmbiguousError) Error() string {
	var all []string
	for _, j := range e.Jobs {
		all = append(all, fmt.Sprintf("%s (%s)", j.ID, j.State))
	}
	return fmt.Sprintf("%v: %q is the name of %s; choose one by its id", ErrAmbiguous, e.Name, strings.Join(all, ", "))
}

// Is reports whether target is ErrAmbiguous.
func (e *AmbiguousError) Is(target error) bool { return target == ErrAmbiguous }

// answer is what a failed attempt means.
type answer struct {
	meaning error
	retry   restapi.Retry
	hint    string
}

const hintBase = "check that the base URL points to Flink's REST API (rest.port of the JobManager, or historyserver.web.port), and that it includes the path of any reverse proxy, such as /proxy/APPLICATION on YARN"

const hintViewApp = "give your own YARN user as flink.user or --flink-user, and ask YARN's administrator to add that user to the application's view ACL or its queue's administrators"

// judgeAnswer classifies an error response. The texts come from
// org.apache.flink.runtime.rest.handler and HistoryServerStaticFileServerHandler.
func judgeAnswer(status int, isFlink, ofJob bool, text string) answer {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusProxyAuthRequired:
		return answer{meaning: ErrUnauthorized}
	case http.StatusNotFound:
		noJob := strings.Contains(text, "Job ") && strings.Contains(text, "not found")
		noArchive := ofJob && text == historyNotFound
		if isFlink && (noJob || noArchive || strings.Contains(text, "FlinkJobNotFoundException")) {
			return answer{meaning: ErrJobNotFound}
		}
		return answer{meaning: ErrUnexpected, hint: hintBase}
	case http.StatusServiceUnavailable, http.StatusBadGateway, http.StatusGatewayTimeout, http.StatusTooManyRequests:
		return answer{meaning: ErrNotReady, retry: restapi.Patiently}
	}
	if status >= 500 {
		return answer{meaning: ErrUnexpected, retry: restapi.Quickly}
	}
	return answer{meaning: ErrUnexpected}
}

// historyNotFound is a history server's message for both an unknown job and an unknown
// path.
const historyNotFound = "File not found."

// judgeFailure classifies an attempt that got no complete response.
func judgeFailure(ctx context.Context, err error) answer {
	if _, ok := errors.AsType[*restapi.AnswerError](err); ok {
		return answer{meaning: ErrUnexpected, hint: hintBase}
	}
	if errors.Is(err, yarn.ErrEnded) {
		return answer{meaning: ErrUnreachable, hint: "if the job was submitted again, use the tracking URL of its new application"}
	}
	if errors.Is(err, yarn.ErrWithheld) {
		return answer{meaning: ErrUnauthorized, hint: hintViewApp}
	}
	if errors.Is(err, yarn.ErrStarting) {
		return answer{meaning: ErrNotReady, retry: restapi.Patiently}
	}
	if retry, hint, ok := restapi.NotConnected(err, "server"); ok {
		return answer{meaning: ErrUnreachable, retry: retry, hint: hint}
	}
	if ctx.Err() != nil {
		return answer{meaning: ErrNoAnswer}
	}
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		return answer{meaning: ErrNoAnswer, retry: restapi.Quickly, hint: "the attempt timed out"}
	}
	return answer{meaning: ErrNoAnswer, retry: restapi.Patiently}
}
