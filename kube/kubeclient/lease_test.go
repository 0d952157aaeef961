package kubeclient

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"k8s.io/client-go/rest"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// leaseServer is an API server with Leases and its own clock. Each write must name the version
// that it is based on.
type leaseServer struct {
	mu      sync.Mutex
	leases  map[string]map[string]any
	version int
	skew    time.Duration // of its clock
	writes  int
	refuse  int    // the status of every response, if set
	before  func() // runs once, before the next write is looked at
}

func (s *leaseServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.Header().Set("Date", time.Now().Add(s.skew).UTC().Format(http.TimeFormat))
	answer := func(status int, v any) {
		if status >= http.StatusBadRequest {
			v = map[string]any{"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": status, "message": v.(map[string]any)["message"]}
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(v) //nolint:errchkjson // a client that went away
	}
	if r.Header.Get("Authorization") != "Bearer the-token" {
		answer(http.StatusUnauthorized, map[string]any{"message": "Unauthorized"})
		return
	}
	if s.refuse != 0 {
		answer(s.refuse, map[string]any{"message": "leases.coordination.k8s.io is forbidden"})
		return
	}
	const all = "/apis/coordination.k8s.io/v1/namespaces/kafka/leases"
	name := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, all), "/")
	if !strings.HasPrefix(r.URL.Path, all) {
		answer(http.StatusNotFound, map[string]any{"message": "no such path " + r.URL.Path})
		return
	}
	if r.Method != http.MethodGet && s.before != nil {
		before := s.before
		s.before = nil
		before()
	}
	var sent map[string]any
	if r.Method != http.MethodGet {
		if err := json.NewDecoder(r.Body).Decode(&sent); err != nil || sent["kind"] != "Lease" {
			answer(http.StatusBadRequest, map[string]any{"message": fmt.Sprint(err)})
			return
		}
	}
	is := s.leases[name]
	switch {
	case r.Method == http.MethodPost && name == "":
		name = sent["metadata"].(map[string]any)["name"].(string)
		if s.leases[name] != nil {
			answer(http.StatusConflict, map[string]any{"message": "already exists"})
			return
		}
		s.put(name, sent)
		answer(http.StatusCreated, s.leases[name])
	case is == nil:
		answer(http.StatusNotFound, map[string]any{"message": "not found"})
	case r.Method == http.MethodGet:
		answer(http.StatusOK, is)
	case sent["metadata"].(map[string]any)["resourceVersion"] != is["metadata"].(map[string]any)["resourceVersion"]:
		answer(http.StatusConflict, map[string]any{"message": "the object has been modified"})
	default:
		s.put(name, sent)
		answer(http.StatusOK, s.leases[name])
	}
}

func (s *leaseServer) put(name string, l map[string]any) {
	s.version++
	s.writes++
	l["metadata"].(map[string]any)["resourceVersion"] = strconv.Itoa(s.version)
	s.leases[name] = l
}

// held writes the Lease as another holder does.
func (s *leaseServer) held(by string, ago time.Duration) {
	s.put("mm2", map[string]any{
		"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": map[string]any{"name": "mm2", "namespace": "kafka", "labels": map[string]any{"team": "data"}},
		"spec": map[string]any{"holderIdentity": by, "leaseDurationSeconds": 60, "renewTime": time.Now().Add(s.skew - ago).UTC().Format("2006-01-02T15:04:05.000000Z07:00"), "leaseTransitions": 3},
	})
}

func (s *leaseServer) spec() map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.leases["mm2"]["spec"].(map[string]any)
}

func leaseStage(t *testing.T) (*leaseServer, *leaseLock) {
	t.Helper()
	s := &leaseServer{leases: map[string]map[string]any{}}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	api, err := New(&rest.Config{Host: server.URL, BearerToken: "the-token"})
	if err != nil {
		t.Fatal(err)
	}
	return s, api.Lease("kafka", "mm2").(*leaseLock)
}

// leavesNothing checks that no goroutine outlives a test and its server.
func leavesNothing(t *testing.T) {
	t.Helper()
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, before) })
}

func acquired(t *testing.T, l *leaseLock, by string) lock.Handle {
	t.Helper()
	held, err := l.Acquire(t.Context(), lock.Owner{Connector: "mm2", By: by})
	if err != nil {
		t.Fatal(err)
	}
	return held
}

func TestLeaseIsHeldByOneAndGivenBack(t *testing.T) {
	leavesNothing(t)
	s, l := leaseStage(t)
	held := acquired(t, l, "li")
	_, err := l.Acquire(t.Context(), lock.Owner{By: "mo"})
	if !errors.Is(err, lock.ErrLocked) || !strings.Contains(err.Error(), "Lease kafka/mm2 is held by li") {
		t.Errorf("%v", err)
	}
	if err := held.Check(t.Context()); err != nil {
		t.Error(err)
	}
	if err := held.Release(); err != nil {
		t.Error(err)
	}
	if spec := s.spec(); spec["holderIdentity"] != nil {
		t.Errorf("%v", spec)
	}
	again := acquired(t, l, "mo")
	if spec := s.spec(); spec["leaseTransitions"] != 1.0 || spec["leaseDurationSeconds"] != 60.0 {
		t.Errorf("%v", spec)
	}
	if err := again.Release(); err != nil {
		t.Error(err)
	}
}

// Only the server's clock counts, not the local clock or that of the holder's node.
func TestLeaseEndsByTheClockOfTheServer(t *testing.T) {
	for _, skew := range []time.Duration{0, 24 * time.Hour, -24 * time.Hour} {
		for ago, free := range map[time.Duration]bool{0: false, 59 * time.Second: false, 68 * time.Second: false, 75 * time.Second: true} {
			s, l := leaseStage(t)
			s.skew = skew
			s.held("mo, killed", ago)
			held, err := l.Acquire(t.Context(), lock.Owner{By: "li"})
			if free != (err == nil) || !free && !errors.Is(err, lock.ErrLocked) {
				t.Errorf("clock %s ahead, renewed %s ago: %v", skew, ago, err)
			}
			if err != nil {
				continue
			}
			if s.leases["mm2"]["metadata"].(map[string]any)["labels"] == nil || s.spec()["leaseTransitions"] != 4.0 {
				t.Errorf("what others put there is gone: %v", s.leases["mm2"])
			}
			if err := held.Release(); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestLeaseThatAnotherTookIsLost(t *testing.T) {
	for name, take := range map[string]func(s *leaseServer){
		"by another":       func(s *leaseServer) { s.held("mo", 0) },
		"by nobody":        func(s *leaseServer) { s.held("", 0) },
		"deleted":          func(s *leaseServer) { delete(s.leases, "mm2") },
		"and taken anew":   func(s *leaseServer) { s.held("li, for connector mm2, since 0001-01-01T00:00:00Z", 0) },
		"at the same time": func(s *leaseServer) { s.before = func() { s.held("mo", 0) } },
	} {
		s, l := leaseStage(t)
		held := acquired(t, l, "li")
		s.mu.Lock()
		take(s)
		s.mu.Unlock()
		err := held.Check(t.Context())
		if name == "at the same time" && err != nil {
			err = held.Check(t.Context()) // the first write was refused; this check names the holder
		}
		if !errors.Is(err, lock.ErrLost) {
			t.Errorf("%s: %v", name, err)
		}
		s.mu.Lock()
		before := s.writes
		s.mu.Unlock()
		if err := held.Release(); err != nil || s.writes != before {
			t.Errorf("%s: it gave back what is another's: %v", name, err)
		}
	}
}

func TestLeaseOfTwoAtOnceIsGivenToOne(t *testing.T) {
	s, l := leaseStage(t)
	for _, before := range []func(){
		func() { s.held("mo", 0) }, // where there was none
		func() { s.held("mo", 0) }, // where one had ended
	} {
		s.before = before
		if _, err := l.Acquire(t.Context(), lock.Owner{By: "li"}); !errors.Is(err, lock.ErrLocked) || !strings.Contains(err.Error(), "at the same moment") {
			t.Errorf("%v", err)
		}
		s.held("mo", time.Hour)
	}
}

func TestLeaseIsRenewedWhileAStepTakesLong(t *testing.T) {
	leavesNothing(t)
	s, l := leaseStage(t)
	l.lasts = time.Second
	held := acquired(t, l, "li")
	harness.Await(t, "two renewals", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.writes >= 3
	})
	if err := held.Release(); err != nil {
		t.Error(err)
	}
}

func TestLeaseThatCannotBeJudgedIsNotTaken(t *testing.T) {
	s, l := leaseStage(t)
	acquire := func() error {
		_, err := l.Acquire(t.Context(), lock.Owner{By: "li"})
		if errors.Is(err, lock.ErrLocked) {
			return nil
		}
		return err
	}
	s.refuse = http.StatusForbidden
	if err := acquire(); err == nil || !strings.Contains(err.Error(), "leases.coordination.k8s.io is forbidden") {
		t.Errorf("%v", err)
	}
	s.refuse = 0
	for _, spec := range []map[string]any{{"holderIdentity": "mo"}, {"holderIdentity": "mo", "renewTime": "soon", "leaseDurationSeconds": 1}} {
		s.held("mo", 0)
		s.leases["mm2"]["spec"] = spec
		if err := acquire(); err == nil || !strings.Contains(err.Error(), "expiry cannot be computed") {
			t.Errorf("%v: %v", spec, err)
		}
	}
}
