// Package yarn reaches the JobManager of a YARN application through its tracking URL.
//
// The ResourceManager's proxy passes only GET requests, and a JobManager gets another address
// whenever it restarts. It may even get the port of another application's former JobManager. So reads
// go through the proxy, and the address for any other request is looked up just before each attempt.
package yarn

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
)

var (
	// ErrEnded means that the application has ended, and so has its JobManager.
	ErrEnded = errors.New("the application has ended")
	// ErrStarting means that the application has no JobManager at the moment, but will get one.
	ErrStarting = errors.New("the application's JobManager is starting")
)

var (
	trackingPath = regexp.MustCompile(`^(.*)/proxy/(application_\d+_\d+)(/.*)?$`)
	// webPage matches a ResourceManager's address, also with a page of its web UI.
	webPage       = regexp.MustCompile(`^(.*?://[^/]*.*?)(?:/cluster(?:/apps(?:/\w+)?|/app/(application_\d+_\d+))?)?/*$`)
	applicationID = regexp.MustCompile(`^application_\d+_\d+$`)
)

// SplitAddress returns the ResourceManager of an address, and the application if the address is that of its page.
func SplitAddress(address string) (resourceManager, application string) {
	parts := webPage.FindStringSubmatch(address)
	if parts == nil {
		return address, ""
	}
	return parts[1], parts[2]
}

// TrackingURL returns the address of an application that stays the same when its JobManager restarts.
func TrackingURL(resourceManager, application string) string {
	return resourceManager + "/proxy/" + application
}

// ApplicationsPath lists the running applications of a ResourceManager, as a [List].
const ApplicationsPath = "/ws/v1/cluster/apps?states=ACCEPTED,RUNNING"

// An Application is what a ResourceManager says about one.
type Application struct {
	ID          string `json:"id"`
	Type        string `json:"applicationType"`
	State       string `json:"state"`
	FinalStatus string `json:"finalStatus"`
	// JobManager is the host and the port of Flink's REST API.
	JobManager string `json:"amRPCAddress"`
}

// A List is the answer to [ApplicationsPath].
type List struct {
	Apps struct {
		App []Application `json:"app"`
	} `json:"apps"`
}

// OfFlink returns the ids of Flink's applications. Platforms set a type of their own, such as "StreamPark Flink".
func (l List) OfFlink() (ids []string) {
	for _, app := range l.Apps.App {
		if strings.Contains(strings.ToLower(app.Type), "flink") && applicationID.MatchString(app.ID) {
			ids = append(ids, app.ID)
		}
	}
	return ids
}

// withoutJobManager returns why the application has no JobManager, or nil.
func (a Application) withoutJobManager() error {
	// A JobManager reports the final status before it exits, and the state follows later.
	hasResult := a.FinalStatus != "" && a.FinalStatus != "UNDEFINED"
	switch {
	case hasResult, a.State == "FINISHED", a.State == "FAILED", a.State == "KILLED":
		return fmt.Errorf("YARN reports %s: %w", a.ID, ErrEnded)
	case a.State != "RUNNING":
		return fmt.Errorf("YARN reports %s: %w", a.ID, ErrStarting)
	}
	return nil
}

// A Transport sends the requests for a tracking URL. It passes every other request on unchanged.
type Transport struct{ Next http.RoundTripper }

// RoundTrip fails with [ErrEnded] or [ErrStarting] if the application has no JobManager. If the ResourceManager
// does not describe the application, the proxy's own answer is returned.
func (t Transport) RoundTrip(req *http.Request) (*http.Response, error) {
	parts := trackingPath.FindStringSubmatch(req.URL.Path)
	switch {
	case parts == nil && strings.Contains(req.URL.Path, "/ws/v1/cluster/"):
		return t.toActive(req)
	case parts == nil:
		return t.Next.RoundTrip(req)
	case req.Method == http.MethodGet:
		return t.read(req, parts[1], parts[2])
	}
	app, found := t.lookUp(req, parts[1], parts[2])
	if !found {
		return t.Next.RoundTrip(req)
	}
	if err := app.withoutJobManager(); err != nil {
		return nil, notSent(req, err)
	}
	if _, _, err := net.SplitHostPort(app.JobManager); err != nil {
		return t.Next.RoundTrip(req)
	}
	direct := elsewhere(req, "http", app.JobManager)
	direct.URL.Path, direct.URL.RawPath = parts[3], ""
	return t.Next.RoundTrip(direct)
}

// read sends a request to the proxy, which answers with a redirect or an error page if there is no JobManager.
func (t Transport) read(req *http.Request, prefix, id string) (*http.Response, error) {
	resp, err := t.toActive(req)
	if err != nil {
		return nil, err
	}
	isFromFlink := strings.Contains(resp.Header.Get("Content-Type"), "json")
	if resp.StatusCode == http.StatusOK || isFromFlink {
		return resp, nil
	}
	app, found := t.lookUp(req, prefix, id)
	if !found {
		return resp, nil
	}
	err = app.withoutJobManager()
	if err == nil && resp.StatusCode == http.StatusInternalServerError { // YARN has not noticed yet that the JobManager has died
		err = fmt.Errorf("YARN's proxy cannot reach %s: %w", id, ErrStarting)
	}
	if err == nil {
		return resp, nil
	}
	_ = resp.Body.Close() // the page says nothing more
	return nil, err
}

// lookUp asks the ResourceManager of a request about an application.
func (t Transport) lookUp(like *http.Request, prefix, id string) (_ Application, found bool) {
	ctx, cancel := context.WithCancel(like.Context())
	defer cancel()
	req := like.Clone(ctx)
	req.Method = http.MethodGet
	req.Body, req.GetBody, req.ContentLength = nil, nil, 0
	req.URL.Path, req.URL.RawPath, req.URL.RawQuery = prefix+"/ws/v1/cluster/apps/"+id, "", ""
	req.Header.Set("Accept", "application/json")
	resp, err := t.toActive(req)
	if err != nil {
		return Application{}, false
	}
	defer resp.Body.Close()
	var answer struct {
		App Application `json:"app"`
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&answer)
	return answer.App, err == nil && answer.App.ID == id
}

// toActive sends a GET request, and follows the redirect with which a standby ResourceManager names the active one.
func (t Transport) toActive(req *http.Request) (*http.Response, error) {
	resp, err := t.Next.RoundTrip(req)
	if err != nil || resp.StatusCode != http.StatusTemporaryRedirect {
		return resp, err
	}
	active, err := resp.Location()
	if err != nil || active.Path != req.URL.Path || active.Scheme != req.URL.Scheme {
		return resp, nil //nolint:nilerr // the caller explains the redirect
	}
	_ = resp.Body.Close() // it only repeats the address
	return t.Next.RoundTrip(elsewhere(req, active.Scheme, active.Host))
}

// elsewhere returns a copy of a request for another server, which must not receive the credentials.
func elsewhere(req *http.Request, scheme, host string) *http.Request {
	moved := req.Clone(req.Context())
	moved.URL.Scheme, moved.URL.Host, moved.Host = scheme, host, ""
	moved.Header.Del("Authorization")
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
func (t Transport) CloseIdleConnections() {
	(&http.Client{Transport: t.Next}).CloseIdleConnections()
}
