package diagnose_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/diagnose"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// answering is a worker that gives the same response to every request.
func answering(t *testing.T, status int, body string) *connectrest.Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)
	connect, err := connectrest.New(server.URL)
	flowstage.Must(t, err)
	return connect
}

// healthyFlow is a flow without a worker, with five records copied and the group billing synced.
type healthyFlow struct {
	*testing.T
	flow.Set
	a, b  flowstage.Site
	ahead time.Duration // of the clock
}

func newHealthyFlow(t *testing.T) *healthyFlow {
	s := &healthyFlow{T: t, a: flowstage.Embedded(t, "a", "orders"), b: flowstage.Embedded(t, "b", "orders", "a.checkpoints.internal")}
	s.Clusters = []*flow.Cluster{s.a.Cluster, s.b.Cluster}
	s.Add(flowstage.Connector(s.a, s.b, "consumer.isolation.level", "read_committed"))
	s.Add(flowstage.Connector(s.a, s.b, "name", "checkpoints", "connector.class", "MirrorCheckpointConnector", "sync.group.offsets.enabled", "true"))
	s.Flows[0].Stored = func(context.Context) (flow.Offsets, error) {
		at, err := offsetmap.Source(4)
		return flow.Offsets{{Topic: "orders"}: at}, err
	}
	records := flowstage.Records(time.Now().Add(-2*time.Hour), 5)
	for _, site := range []flowstage.Site{s.a, s.b} {
		site.Write(t, "orders", records...)
		s.commit(site, 2)
	}
	s.b.Write(t, "a.checkpoints.internal", kgo.Record{Key: flowstage.Encode(t, "billing", "orders", int32(0)), Value: flowstage.Encode(t, int16(0), int64(2), int64(2), "")})
	return s
}

func orders(at int64) kadm.Offsets {
	return kadm.OffsetsList{{Topic: "orders", At: at, LeaderEpoch: -1}}.Offsets()
}

func (s *healthyFlow) commit(on flowstage.Site, at int64) {
	flowstage.Must(s, on.Admin.CommitAllOffsets(s.Context(), "billing", orders(at)))
}

// later leaves one connector, which was RUNNING when the set was read.
func (s *healthyFlow) later(status int, state string) {
	s.Connectors = s.Connectors[1:]
	c := &s.Connectors[0]
	c.Status.Connector.State = connectrest.StateRunning
	c.Connect = answering(s.T, status, `{"name":"checkpoints","type":"source","connector":{"state":"`+state+`","worker_id":"w"},"tasks":[]}`)
	s.Checkpoints[0].Connector = *c
}

func TestWhatIsWrongOrUnknownIsNotClear(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		spoil     func(*healthyFlow)
		row, text string
	}{
		"nothing wrong":                 {func(*healthyFlow) {}, "{groups-not-synced clear", "billing"},
		"a failure during the window":   {func(s *healthyFlow) { s.later(200, "FAILED") }, "{failed found", "FAILED on w"},
		"a connector without a worker":  {func(s *healthyFlow) { s.later(200, "UNASSIGNED") }, "{failed unknown", "UNASSIGNED"},
		"workers that stop answering":   {func(s *healthyFlow) { s.later(403, "") }, "{failed unknown", "403"},
		"a transaction open for long":   {func(s *healthyFlow) { s.a.LeaveOpen(s, "orders", time.Now()); s.ahead = time.Hour }, "{stalled found", "open transaction"},
		"a transaction of old events":   {func(s *healthyFlow) { s.a.LeaveOpen(s, "orders", time.Now().Add(-time.Hour)) }, "{stalled noted", "open transaction"},
		"a young transaction":           {func(s *healthyFlow) { s.a.LeaveOpen(s, "orders", time.Now()) }, "{stalled noted", "open transaction"},
		"a standstill without REST":     {func(s *healthyFlow) { s.a.Write(s, "orders", kgo.Record{}) }, "{no-new-data unknown", "orders"},
		"tolerated errors":              {func(s *healthyFlow) { s.Flows[0].Config["errors.tolerance"] = "all" }, "{no-new-data noted", "errors.tolerance=all"},
		"transforms":                    {func(s *healthyFlow) { s.Flows[0].Config["transforms"] = "rename" }, "{prefixed-names unknown", "transforms"},
		"a group ahead on the target":   {func(s *healthyFlow) { s.commit(s.b, 5) }, "{groups-not-synced unknown", "may skip"},
		"a group rewound on the source": {func(s *healthyFlow) { s.commit(s.a, 0) }, "{groups-not-synced unknown", "may skip"},
		"checkpoints disabled":          {func(s *healthyFlow) { s.Checkpoints[0].Config["enabled"] = "false" }, "{groups-not-synced found", "enabled=false"},
		"checkpoints without a task":    {func(s *healthyFlow) { s.later(200, "RUNNING") }, "{groups-not-synced found", "no task"},
		"records that expired uncopied": {func(s *healthyFlow) {
			s.a.Write(s, "orders", kgo.Record{}, kgo.Record{})
			_, err := s.a.Admin.DeleteRecords(s.Context(), orders(6))
			flowstage.Must(s, err)
		}, "{growing-delay unknown", "deleted 1 offset that is"},
		"a source that ends before the stored offset": {func(s *healthyFlow) { s.a.Recreate(s, "orders") }, "{source-recreated unknown", "beyond the end"},
		"two flows of one name": {func(s *healthyFlow) {
			s.a.Create(s, "users")
			s.Flows = slices.Repeat([]*flow.Flow{flowstage.Flow(s, s.a, s.b, "topics", "users")}, 2)
		}, "{no-new-data found", "no flow copies it"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newHealthyFlow(t)
			tc.spoil(s)
			now := func() time.Time { return time.Now().Add(s.ahead) }
			r, err := diagnose.Run(t.Context(), s.Set, diagnose.Options{Window: flow.For(0), Topics: []string{"orders"}, Groups: []string{"billing"}, Now: now})
			flowstage.Must(t, err)
			if !slices.ContainsFunc(r.Rows, func(row diagnose.Row) bool {
				text := fmt.Sprint(row)
				return strings.HasPrefix(text, tc.row) && strings.Contains(text, tc.text)
			}) {
				t.Errorf("want %s with %q: %v", tc.row, tc.text, r.Rows)
			}
		})
	}
}

func TestAnUnreadFlowClearsNothingAndShowsNoSecret(t *testing.T) {
	var set flow.Set
	set.Add(flow.Connector{
		Name: "lost", Connect: answering(t, http.StatusForbidden, "{}"),
		Config: connectrest.Config{"connector.class": "MirrorSourceConnector", "source.cluster.ssl.key.password": "hunter2"},
		Status: connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateFailed, Trace: "Outer\n\tat x\nCaused by: Inner: hunter2 is wrong\n\tat y"}},
	})
	r, err := diagnose.Run(t.Context(), set, diagnose.Options{Window: flow.For(0)})
	flowstage.Must(t, err)
	text := fmt.Sprint(r)
	if !slices.Equal(r.With(diagnose.Found), []diagnose.Symptom{diagnose.Failed}) || len(r.With(diagnose.Unknown)) != len(r.Rows)-1 || !strings.Contains(text, ": Inner: ") || strings.Contains(text, "hunter2") {
		t.Error(text)
	}
}
