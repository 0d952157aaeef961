package yarn

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// searchTime limits the search for the active ResourceManager, because a host that is down may drop packets.
const searchTime = 5 * time.Second

// A Transport sends the requests for a tracking URL. It passes every other request on to its own host.
type Transport struct {
	Next http.RoundTripper
	// Hosts has the host and port of each ResourceManager. It must not be empty.
	Hosts []string
	// User is sent as user.name, for Hadoop's simple authentication. If it is empty, YARN sees its anonymous user.
	User string

	active atomic.Int32 // the index of the host that was last found active
	isSure atomic.Bool  // that host has answered every request since then

	proxy atomic.Pointer[url.URL] // nil unless the proxy was found apart from the ResourceManager
}

// A route is the start of a tracking URL's path.
type route struct{ prefix, application string }

// RoundTrip fails with [ErrEnded] or [ErrStarting] if the application has no JobManager, and with [ErrUnavailable] or
// [ErrWithheld] if YARN does not say. If the ResourceManager does not know the application, the proxy's own answer is returned.
func (t *Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	parts := trackingPath.FindStringSubmatch(req.URL.Path)
	switch {
	case parts == nil && strings.Contains(req.URL.Path, "/ws/v1/cluster/"):
		return t.follow(req, req.URL.Host)
	case parts == nil:
		return t.send(req, req.URL.Host)
	case req.Method == http.MethodGet:
		return t.read(req, route{parts[1], parts[2]})
	default:
		return t.write(req, route{parts[1], parts[2]}, parts[3])
	}
}

// write sends a request to a path of the application's current JobManager.
func (t *Transport) write(req *http.Request, r route, path string) (*http.Response, error) {
	app, err := t.lookUp(req, r)
	if err != nil {
		return nil, notSent(req, err)
	}
	if app.ID != r.application {
		return t.send(req, t.Hosts[t.active.Load()])
	}
	if err := app.withoutJobManager(); err != nil {
		return nil, notSent(req, err)
	}
	if _, _, err := net.SplitHostPort(app.JobManager); err != nil {
		return nil, notSent(req, t.withheld(r))
	}
	direct := withHost(req, app.JobManager)
	direct.Header.Del("Authorization")
	direct.URL.Scheme = "http"
	direct.URL.Path = path
	direct.URL.RawPath = ""
	return t.Next.RoundTrip(direct)
}

func (t *Transport) withheld(r route) error {
	user := "the anonymous user"
	if t.User != "" {
		user = "user " + t.User
	}
	return fmt.Errorf("%w: %s needs the permission VIEW_APP for %s", ErrWithheld, user, r.application)
}

// read sends a request to the proxy, which answers with a redirect or an error page if there is no JobManager.
func (t *Transport) read(req *http.Request, r route) (*http.Response, error) {
	// With security, the proxy warns all users but the owner that the application's pages may harm their browser.
	// This cookie confirms the warning, as the link on that page does. It grants no permission.
	confirmed := req.Clone(req.Context())
	confirmed.Header.Add("Cookie", "checked_"+r.application+"=true")
	resp, err := t.toProxy(confirmed, r)
	if err != nil {
		return nil, err
	}
	isFromFlink := strings.Contains(resp.Header.Get("Content-Type"), "json")
	if resp.StatusCode == http.StatusOK || isFromFlink {
		return resp, nil
	}
	app, _ := t.lookUp(req, r) // after a failure, the proxy's answer says more
	if app.ID != r.application {
		return resp, nil
	}
	err = app.withoutJobManager()
	if err == nil && resp.StatusCode == http.StatusInternalServerError { // YARN has not noticed yet that the JobManager has died
		err = fmt.Errorf("YARN's proxy cannot reach %s: %w", app.ID, ErrStarting)
	}
	if err == nil {
		return resp, nil
	}
	_ = resp.Body.Close() // the page says nothing more
	return nil, err
}

// toProxy sends a GET request to the proxy. A ResourceManager without one does not know the path.
func (t *Transport) toProxy(req *http.Request, r route) (*http.Response, error) {
	proxy := t.proxy.Load()
	if proxy == nil {
		resp, err := t.toActive(req, r)
		if err != nil || resp.StatusCode != http.StatusNotFound || isFlinksError(resp) {
			return resp, err
		}
		app, _ := t.lookUp(req, r) // after a failure, the first answer says more
		proxy, err = url.Parse(app.TrackingURL)
		if _, application := SplitTrackingURL(app.TrackingURL); err != nil || application != r.application {
			return resp, nil //nolint:nilerr // the application names no proxy
		}
		_ = resp.Body.Close() // the page says nothing more
	}
	moved := req.Clone(req.Context())
	moved.URL.Scheme = proxy.Scheme
	resp, err := t.send(moved, proxy.Host)
	if err != nil {
		t.proxy.Store(nil)
		return nil, fmt.Errorf("YARN's proxy does not answer at %s: %w", proxy.Host, err)
	}
	t.proxy.Store(proxy)
	return resp, nil
}

// isFlinksError reports whether an error page is from Flink. Hadoop's are JSON too. The body can be read again.
func isFlinksError(resp *http.Response) bool {
	body := bufio.NewReader(resp.Body)
	start, _ := body.Peek(64) // a shorter body is returned whole
	resp.Body = struct {
		io.Reader
		io.Closer
	}{body, resp.Body}
	return bytes.Contains(start, []byte(`"errors"`))
}

// question returns the request for the application's description, with the credentials of another request.
func (r route) question(ctx context.Context, like *http.Request) *http.Request {
	req := like.Clone(ctx)
	req.Method = http.MethodGet
	req.Body, req.GetBody, req.ContentLength = nil, nil, 0
	req.URL = &url.URL{Scheme: like.URL.Scheme, Host: like.URL.Host, Path: r.prefix + "/ws/v1/cluster/apps/" + r.application}
	req.Header.Set("Accept", "application/json")
	return req
}

// lookUp asks the ResourceManager about an application. The result is empty if the answer describes none.
func (t *Transport) lookUp(like *http.Request, r route) (Application, error) {
	resp, err := t.toActive(r.question(like.Context(), like), r)
	if err != nil {
		return Application{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusForbidden {
		return Application{}, t.withheld(r)
	}
	return applicationIn(resp), nil
}

func applicationIn(resp *http.Response) Application {
	var answer struct {
		App Application `json:"app"`
	}
	if json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&answer) != nil {
		return Application{}
	}
	return answer.App
}

// toActive sends a GET request to the active ResourceManager, and searches for that one again after a failure.
func (t *Transport) toActive(req *http.Request, r route) (*http.Response, error) {
	if t.isSure.Load() {
		resp, err := t.follow(req, t.Hosts[t.active.Load()])
		if err == nil {
			return resp, nil
		}
		t.isSure.Store(false)
	}
	if len(t.Hosts) > 1 {
		t.search(req, r)
	}
	return t.follow(req, t.Hosts[t.active.Load()])
}

// search asks all hosts at once, and chooses the one that describes the application. Otherwise it chooses one that answers.
func (t *Transport) search(like *http.Request, r route) {
	ctx, cancel := context.WithTimeout(like.Context(), searchTime)
	defer cancel()
	answers := make([]bool, len(t.Hosts))
	describes := make([]bool, len(t.Hosts))
	var asking sync.WaitGroup
	for i, host := range t.Hosts {
		asking.Go(func() {
			resp, err := t.send(r.question(ctx, like), host)
			if err != nil {
				return
			}
			defer resp.Body.Close()
			answers[i] = true
			describes[i] = applicationIn(resp).ID == r.application
			if describes[i] {
				cancel()
			}
		})
	}
	asking.Wait()
	if i := slices.Index(describes, true); i >= 0 {
		t.active.Store(int32(i))
		t.isSure.Store(true)
	} else if i := slices.Index(answers, true); i >= 0 {
		t.active.Store(int32(i))
	}
}

// follow sends a GET request to a host, and follows the redirect with which a standby ResourceManager names the active one.
func (t *Transport) follow(req *http.Request, host string) (*http.Response, error) {
	resp, err := t.send(req, host)
	if err != nil {
		return nil, t.unavailable(err)
	}
	if resp.StatusCode != http.StatusTemporaryRedirect {
		return resp, nil
	}
	t.isSure.Store(false)
	active, err := resp.Location()
	if err != nil {
		_ = resp.Body.Close() // it only says when to try again
		return nil, t.unavailable(fmt.Errorf("%s is on standby", host))
	}
	if active.Path != req.URL.Path || active.Scheme != req.URL.Scheme {
		return resp, nil // the caller explains the redirect
	}
	_ = resp.Body.Close() // it only repeats the address
	resp, err = t.send(req, active.Host)
	if err != nil {
		return nil, t.unavailable(err)
	}
	return resp, nil
}

func (t *Transport) unavailable(cause error) error {
	return fmt.Errorf("%w at %s: %w", ErrUnavailable, strings.Join(t.Hosts, " or "), cause)
}

// send sends a request to a host. Only the hosts that the user has named receive the credentials.
func (t *Transport) send(req *http.Request, host string) (*http.Response, error) {
	moved := withHost(req, host)
	if host != req.URL.Host && !slices.Contains(t.Hosts, host) {
		moved.Header.Del("Authorization")
	}
	if t.User != "" {
		moved.URL.RawQuery = strings.TrimPrefix(moved.URL.RawQuery+"&user.name="+url.QueryEscape(t.User), "&")
	}
	return t.Next.RoundTrip(moved)
}

func withHost(req *http.Request, host string) *http.Request {
	moved := req.Clone(req.Context())
	moved.URL.Host = host
	moved.Host = host
	return moved
}

// notSent closes the body of a request, as a transport must, and returns err.
func notSent(req *http.Request, err error) error {
	if req.Body != nil {
		_ = req.Body.Close() // it is in memory
	}
	return err
}

// CloseIdleConnections closes those of the next transport.
func (t *Transport) CloseIdleConnections() {
	(&http.Client{Transport: t.Next}).CloseIdleConnections()
}
