package flinkrest

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
)

const application = "application_1700000000000_0007"

// resourceManager answers as YARN does for one application, whose JobManager is the server at amAddress.
type resourceManager struct {
	mu                            sync.Mutex
	state, finalStatus, amAddress string
}

func (rm *resourceManager) set(state, finalStatus, jobManagerURL string) {
	rm.mu.Lock()
	defer rm.mu.Unlock()
	rm.state, rm.finalStatus, rm.amAddress = state, finalStatus, strings.TrimPrefix(jobManagerURL, "http://")
}

func (rm *resourceManager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	rm.mu.Lock()
	defer rm.mu.Unlock()
	switch {
	case r.URL.Path == "/ws/v1/cluster/apps":
		fmt.Fprintf(w, `{"apps": {"app": [{"id": "application_1_9", "applicationType": "SPARK"}, {"id": %q, "applicationType": "StreamPark Flink"}]}}`, application)
	case r.URL.Path == "/ws/v1/cluster/apps/"+application:
		fmt.Fprintf(w, `{"app": {"id": %q, "state": %q, "finalStatus": %q, "amRPCAddress": %q}}`, application, rm.state, rm.finalStatus, rm.amAddress)
	case r.Method != http.MethodGet:
		w.WriteHeader(http.StatusMethodNotAllowed)
	case rm.state != "RUNNING":
		http.Redirect(w, r, "/cluster/app/"+application, http.StatusFound)
	case rm.finalStatus != "UNDEFINED":
		http.Error(w, "<html>Connection refused</html>", http.StatusInternalServerError)
	default:
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"status": {"id": "COMPLETED"}, "operation": {"location": "hdfs:///savepoint"}, "jobs": []}`)
	}
}

func serveUntilEnd(t *testing.T, h http.Handler) string {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

func clientOf(t *testing.T, url string, opts ...Option) *Client {
	t.Helper()
	c, err := New(url, append(opts, WithRetry(RetryPolicy{Budget: -1}))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.CloseIdleConnections)
	return c
}

func TestClient_OnYARN_SendsEachSavepointToTheCurrentJobManager(t *testing.T) {
	rm := &resourceManager{}
	active := serveUntilEnd(t, rm)
	standby := serveUntilEnd(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, active+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	}))
	for _, url := range []string{active, standby} {
		if ids, err := clientOf(t, url).YARNApplications(t.Context()); err != nil || !slices.Equal(ids, []string{application}) {
			t.Errorf("the applications are %q (%v), want only Flink's", ids, err)
		}
		c := clientOf(t, url+"/proxy/"+application+"/", WithBearerToken("secret"))
		for range 2 { // the JobManager has another address after a restart
			asked := make(chan string, 1)
			rm.set("RUNNING", "UNDEFINED", serveUntilEnd(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				asked <- r.Method + " " + r.URL.Path + r.Header.Get("Authorization")
				fmt.Fprintf(w, `{"request-id": %q}`, otherID)
			})))
			if _, err := c.Savepoint(t.Context(), SavepointRequest{Job: otherID}); err != nil {
				t.Fatal(err)
			}
			if got, want := <-asked, "POST /jobs/"+otherID+"/savepoints"; got != want {
				t.Errorf("the JobManager got %q, want %q without credentials", got, want)
			}
		}
	}
}

func TestClient_OnYARN_ReadsThroughASeparateProxy(t *testing.T) {
	rm := &resourceManager{}
	rm.set("RUNNING", "UNDEFINED", "")
	proxy := serveUntilEnd(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("the proxy, which the user has not named, got the credentials")
		}
		rm.ServeHTTP(w, r)
	}))
	withoutProxy := serveUntilEnd(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/proxy/") {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"servlet": "org.apache.hadoop.http.WebServlet", "message": "Not Found", "status": "404"}`)
			return
		}
		fmt.Fprintf(w, `{"app": {"id": %q, "state": "RUNNING", "trackingUrl": "%s/proxy/%[1]s/"}}`, application, proxy)
	}))
	if _, err := clientOf(t, withoutProxy+"/proxy/"+application, WithBearerToken("secret")).Jobs(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestClient_OnYARN_TellsAnEndFromARestart(t *testing.T) {
	rm := &resourceManager{}
	c := clientOf(t, serveUntilEnd(t, rm)+"/proxy/"+application)
	c.retry.Budget = time.Millisecond
	for _, one := range []struct {
		state, finalStatus string
		want               error
	}{{"FINISHED", "SUCCEEDED", ErrUnreachable}, {"RUNNING", "SUCCEEDED", ErrUnreachable}, {"ACCEPTED", "UNDEFINED", ErrNotReady}} {
		rm.set(one.state, one.finalStatus, "127.0.0.1:1")
		_, err := c.Jobs(t.Context())
		if !errors.Is(err, one.want) || hasExited(err) != errors.Is(one.want, ErrUnreachable) {
			t.Errorf("%s and %s: got %v, want %v", one.state, one.finalStatus, err, one.want)
		}
		if _, err := c.Savepoint(t.Context(), SavepointRequest{Job: otherID}); !errors.Is(err, one.want) || !strings.Contains(err.Error(), application) {
			t.Errorf("%s and %s: the savepoint has ended with %v, want %v", one.state, one.finalStatus, err, one.want)
		}
	}
}

func TestClient_Jobs_TakesAJobThatIsListedTwiceAsRunning(t *testing.T) {
	for _, states := range [][2]State{{Running, Finished}, {Finished, Running}} {
		c := clientOf(t, serveUntilEnd(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"jobs": [{"jid": %q, "state": %q}, {"jid": %[1]q, "state": %[3]q}]}`, otherID, states[0], states[1])
		})))
		if jobs, err := c.Jobs(t.Context()); err != nil || len(jobs) != 1 || jobs[0].State != Running {
			t.Errorf("%v: got %+v (%v), want one running job", states, jobs, err)
		}
	}
}

func TestClient_OnYARN_FollowsAFailover(t *testing.T) {
	rm := &resourceManager{}
	rm.set("RUNNING", "UNDEFINED", "")
	first := httptest.NewServer(rm)
	defer first.Close()
	elected := make(chan struct{})
	second := serveUntilEnd(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-elected:
			rm.ServeHTTP(w, r)
		default:
			w.WriteHeader(http.StatusTemporaryRedirect)
		}
	}))
	c := clientOf(t, second+","+first.URL+"/proxy/"+application)
	if _, err := c.Jobs(t.Context()); err != nil {
		t.Errorf("before the failover: %v", err)
	}
	first.Close()
	if _, err := c.Jobs(t.Context()); !errors.Is(err, yarn.ErrUnavailable) {
		t.Errorf("during the election: got %v, want %v", err, yarn.ErrUnavailable)
	}
	close(elected)
	if _, err := c.Jobs(t.Context()); err != nil {
		t.Errorf("after the failover: %v", err)
	}
	hangs := serveUntilEnd(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	if _, err := clientOf(t, hangs+","+second+"/proxy/"+application, WithAttemptTimeout(4*time.Second)).Jobs(t.Context()); err != nil {
		t.Errorf("with a host that hangs: %v", err)
	}
}

func TestClient_OnYARN_NamesTheMissingPermission(t *testing.T) {
	rm := &resourceManager{}
	rm.set("RUNNING", "UNDEFINED", "")
	c := clientOf(t, serveUntilEnd(t, rm)+"/proxy/"+application, WithYARNUser("li"))
	_, err := c.Savepoint(t.Context(), SavepointRequest{Job: otherID})
	if !errors.Is(err, ErrSavepointFailed) || !strings.Contains(err.Error(), "user li needs the permission VIEW_APP") {
		t.Errorf("got %v, want a certain failure that names the user and the permission", err)
	}
}
