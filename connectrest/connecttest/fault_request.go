package connecttest

import (
	"cmp"
	"net/http"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// LoseAnswer executes the request and then closes the connection without a response,
// so the caller does not know the outcome. Note that a net/http client retries a GET
// by itself when a reused connection breaks.
type LoseAnswer struct{ Requests }

// LoseRequest closes the connection without executing the request. The caller cannot
// tell it from [LoseAnswer].
type LoseRequest struct{ Requests }

// CutAnswer executes the request, sends the headers and half of the body, and closes
// the connection. If the response has no body, nothing is sent.
type CutAnswer struct{ Requests }

// Delay is a [Fault] that executes the request at once and sends the response late.
type Delay struct {
	Requests
	For time.Duration
}

// Answer is a [Fault] that sends a fixed response.
type Answer struct {
	Requests

	Status      int    // by default 500
	ContentType string // by default application/json
	Body        string

	// AfterWork executes the request before the fixed response is sent. By default
	// the request is not executed.
	AfterWork bool
}

// Rebalance is a [Fault] that rejects requests like a worker that expects a rebalance or has stale
// configuration. A GET gets 500 "Request cannot be completed because a rebalance is
// expected", because no forwarding turns it into a 409 (ConnectorsResource.getConnector
// and similar). Other requests get 409 with Message. The request is not executed.
//
// A real worker rejects only leader-only requests and a GET of a connector, its config
// or its tasks. It still serves the list, status, offsets, pause and resume. Exclude
// those with [Requests] if the difference matters.
type Rebalance struct {
	Requests

	// Message is the text of the 409. The default is "Cannot complete request
	// momentarily due to stale configuration (typically caused by a concurrent
	// config change)", which matches connectrest.ErrStaleConfig. The worker's other text,
	// "Cannot complete request because of a conflicting operation (e.g. worker
	// rebalance)", matches connectrest.ErrRebalance.
	Message string
}

// ForwardingFailure responds with 500, like a worker that cannot reach the leader
// at its advertised address.
type ForwardingFailure struct {
	Requests

	// Cause is the exception named in the error message. The default is
	// "java.net.UnknownHostException: leader".
	Cause string

	// AfterWork executes the request first, as if the leader had executed it and the
	// response to the forwarding worker had been lost.
	AfterWork bool
}

// RequestTimeout responds at once with 500 "Request timed out", which a real worker
// sends after 90 s.
type RequestTimeout struct {
	Requests

	// AfterWork executes the request first, as if the worker had finished despite the
	// timeout. By default the request is not executed.
	AfterWork bool

	// WorkAfter, if positive, executes the request that long after the response
	// instead. This imitates a worker thread that was blocked on the target cluster when
	// the request timed out. A read in between still shows the old state.
	WorkAfter time.Duration
}

// PartialWrite writes only the first entries of a PATCH of offsets, and responds with 500
// "Failed to modify offsets". A real worker does this when the target cluster rejects one
// of the records: without exactly-once, each entry is a separate record and is not rolled
// back. Other requests are not affected.
type PartialWrite struct {
	Requests
	Entries int // number of leading entries to write; at least 0
}

// NotStopped responds with 400 to a change of offsets, like a worker whose connector
// is not STOPPED or still has tasks.
type NotStopped struct{ Requests }

// ProxyPage responds with the HTML page of a gateway in front of the worker. The request
// is not executed.
type ProxyPage struct {
	Requests
	Status int // by default 502
}

// Starting is a [Fault] that responds with an HTML 404, like a worker's HTTP server before Connect has
// registered its resources. The request is not executed.
type Starting struct{ Requests }

// StaleOffsets makes GET offsets return the state before the connector's last write,
// like a worker that has not read that write yet. Other requests are not affected.
type StaleOffsets struct{ Requests }

// ShortOffsets makes GET offsets respond with 200 but omit partitions that the
// connector's last write added, like a worker that is still learning of them. Other
// requests are not affected.
type ShortOffsets struct {
	Requests
	Keep int // how many of the added partitions the answer shows
}

// UnreadableOffsets responds with 500 "Failed to retrieve offsets", like a worker whose
// set of known partitions changes during the read.
type UnreadableOffsets struct{ Requests }

func (LoseAnswer) fault()        {}
func (LoseRequest) fault()       {}
func (CutAnswer) fault()         {}
func (Delay) fault()             {}
func (Answer) fault()            {}
func (Rebalance) fault()         {}
func (ForwardingFailure) fault() {}
func (RequestTimeout) fault()    {}
func (PartialWrite) fault()      {}
func (NotStopped) fault()        {}
func (ProxyPage) fault()         {}
func (Starting) fault()          {}
func (StaleOffsets) fault()      {}
func (ShortOffsets) fault()      {}
func (UnreadableOffsets) fault() {}

// IgnoreInitialState creates connectors as RUNNING regardless of initial_state. No Apache
// Kafka worker does this: a worker without initial_state rejects the request.
type IgnoreInitialState struct{}

func (IgnoreInitialState) fault() {}

func (s *faultSet) ignoresInitialState() bool {
	_, i := find(s, func(IgnoreInitialState) bool { return true })
	if i == nil {
		return false
	}
	i.hits.Add(1)
	return true
}

func (q Requests) requests() Requests { return q }

// hasNoEffect reports whether a fault has no effect on a request that it selects.
// Such a request counts neither as a hit nor toward Times.
func hasNoEffect(f requestFault, r *request) bool {
	ofOffsets := len(r.segments) == 3 && r.segments[0] == "connectors" && r.segments[2] == "offsets"
	switch f.(type) {
	case StaleOffsets, ShortOffsets:
		return !ofOffsets || r.method != http.MethodGet
	case PartialWrite:
		return !ofOffsets || r.method != http.MethodPatch
	default:
		return false
	}
}

// serveFault answers a request that a fault hits.
func (w *Worker) serveFault(f requestFault, rw http.ResponseWriter, r *request) {
	var fixed answer
	afterWork := false
	switch f := f.(type) {
	case LoseRequest:
		panic(http.ErrAbortHandler)
	case LoseAnswer:
		w.dispatch(r)
		panic(http.ErrAbortHandler)
	case CutAnswer:
		w.dispatch(r).send(rw, true)
		return
	case Delay:
		a := w.dispatch(r)
		if ctxtime.Sleep(r.ctx, f.For) != nil {
			panic(http.ErrAbortHandler)
		}
		a.send(rw, false)
		return
	case StaleOffsets, ShortOffsets:
		r.readFault = f
		w.dispatch(r).send(rw, false)
		return
	case PartialWrite:
		r.partial = &f
		r.follower = nil // a follower would forward the request without its fault
		w.dispatch(r).send(rw, false)
		return
	case Answer:
		fixed = answer{status: cmp.Or(f.Status, http.StatusInternalServerError), contentType: cmp.Or(f.ContentType, contentJSON), body: []byte(f.Body)}
		afterWork = f.AfterWork
	case Rebalance:
		if r.method == http.MethodGet {
			fixed = internalError("Request cannot be completed because a rebalance is expected").answer()
			break
		}
		fixed = conflict("%s", cmp.Or(f.Message,
			"Cannot complete request momentarily due to stale configuration (typically caused by a concurrent config change)")).answer()
	case ForwardingFailure:
		fixed = internalError("IO Error trying to forward REST request: %s", cmp.Or(f.Cause, "java.net.UnknownHostException: leader")).answer()
		afterWork = f.AfterWork
	case RequestTimeout:
		fixed = w.requestTimedOut(r).answer()
		afterWork = f.AfterWork && f.WorkAfter <= 0
		if f.WorkAfter > 0 {
			w.workLater(r, f.WorkAfter)
		}
	case NotStopped:
		fixed = mustBeStopped(r.name()).answer()
	case ProxyPage:
		status := cmp.Or(f.Status, http.StatusBadGateway)
		fixed = answer{status: status, contentType: "text/html", body: []byte(
			"<html>\r\n<head><title>" + http.StatusText(status) + "</title></head>\r\n<body>\r\n<center><h1>" +
				http.StatusText(status) + "</h1></center>\r\n<hr><center>proxy</center>\r\n</body>\r\n</html>\r\n")}
	case Starting:
		fixed = jettyPage(http.StatusNotFound, r.path, "Not Found")
	case UnreadableOffsets:
		fixed = internalError("Failed to retrieve offsets for source connector %s", r.name()).answer()
	}
	if afterWork {
		w.dispatch(r)
	}
	fixed.send(rw, false)
}

// workLater executes a request after its response was sent, unless the process ends first.
func (w *Worker) workLater(r *request, after time.Duration) {
	late := *r
	late.ctx = r.process.live
	r.process.tasks.Go(func() {
		if ctxtime.Sleep(late.ctx, after) == nil {
			w.dispatch(&late)
		}
	})
}
