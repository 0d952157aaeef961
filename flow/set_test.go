package flow_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
)

func twoSites() (a, b flowstage.Site, _ flow.Set) {
	a.Cluster = &flow.Cluster{Name: "a", ID: "id-a", Addresses: []string{"a:9092"}}
	b.Cluster = &flow.Cluster{Name: "b", ID: "id-b", Addresses: []string{"b:9092"}}
	return a, b, flow.Set{Clusters: []*flow.Cluster{a.Cluster, b.Cluster}}
}

func TestAConnectorThatIsNotUnderstoodIsUnread(t *testing.T) {
	for _, tc := range [][3]string{
		{"enabled", "yes", "neither true nor false"},
		{"connector.class", "com.example.PatchedMirror", "MirrorMaker 2 settings"},
		{"connector.class", "${env:CLASS}", "MirrorMaker 2 settings"},
		{"source.consumer.bootstrap.servers", "b:9092", "reads records from b"},
		{"source.admin.bootstrap.servers", "b:9092", "lists the topics of b"},
		{"consumer.bootstrap.servers", "c:9092", "matches no reachable cluster"},
		{"source.cluster.bootstrap.servers", "a:9092,b:9092", "both a and b"},
	} {
		a, b, set := twoSites()
		set.Add(flowstage.Connector(a, b, tc[0], tc[1]))
		if len(set.Flows) > 0 || !strings.Contains(fmt.Sprint(set.Unread), tc[2]) {
			t.Errorf("%q: %d flows, unread %v", tc, len(set.Flows), set.Unread)
		}
	}
}

func TestAFlowWithAnEmptyAliasIsRead(t *testing.T) {
	a, b, _ := twoSites()
	worker := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"offsets":[{"partition":{"cluster":"","topic":"orders","partition":0},"offset":{"offset":19}}]}`)
	}))
	defer worker.Close()
	f := flowstage.Connector(a, b, "source.cluster.alias", "", "replication.policy.separator", "")
	delete(f.Config, flowstage.Policy)
	var err error
	f.Connect, err = connectrest.New(worker.URL)
	flowstage.Must(t, err)
	read, err := flow.New(f, a.Cluster, b.Cluster)
	flowstage.Must(t, err)
	name, errName := read.TargetTopic("orders")
	stored, errStored := read.Stored(t.Context())
	flowstage.Must(t, errName, errStored)
	if copied, _ := read.Copies("orders"); !copied || name != "orders" || len(stored) != 1 {
		t.Errorf("copied %t to %q, with the offsets %v", copied, name, stored)
	}
}

func TestAMistypedFlowOfTheDriverIsUnread(t *testing.T) {
	_, _, set := twoSites()
	set.AddDriver(map[string]string{
		"clusters": "a,b", "a.bootstrap.servers": "a:9092", "b.bootstrap.servers": "b:9092", "a->b.enabled": "true", "b-a.enabled": "true",
	}, connectrest.KafkaVersion(4, 3))
	if len(set.Flows) != 1 || !strings.Contains(fmt.Sprint(set.Unread), "did you mean b->a.enabled") {
		t.Errorf("%d flows, unread %v", len(set.Flows), set.Unread)
	}
}

func TestADriverWithAllFlowsDisabledIsRead(t *testing.T) {
	_, _, set := twoSites()
	set.AddDriver(map[string]string{
		"clusters": "a,b", "a.bootstrap.servers": "a:9092", "b.bootstrap.servers": "b:9092", "a->b.enabled": "false",
	}, connectrest.KafkaVersion(4, 3))
	if len(set.Flows)+len(set.Unread) > 0 {
		t.Errorf("%d flows, unread %v", len(set.Flows), set.Unread)
	}
}

func TestWorkersMustNameTheirCluster(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"version":"4.3.1"}`)
	}))
	defer server.Close()
	connect, err := connectrest.New(server.URL)
	flowstage.Must(t, err)
	if err := new(flow.Set).AddConnect(t.Context(), connect); err == nil || !strings.Contains(err.Error(), "kafka_cluster_id") {
		t.Error(err)
	}
}

func TestWhereOffsetSyncsGo(t *testing.T) {
	const emit, location = "emit.offset-syncs.enabled", "offset-syncs.topic.location"
	for _, tc := range []struct {
		minor            int
		key, value, want string
	}{
		{8, emit, "false", "a/mm2-offset-syncs.b.internal"},
		{9, emit, "false", "nowhere"},
		{9, emit, "no", "neither true nor false"},
		{9, location, "target", "b/mm2-offset-syncs.a.internal"},
		{9, location, "Target", "neither source nor target"},
	} {
		a, b, _ := twoSites()
		f := flowstage.Flow(t, a, b, tc.key, tc.value)
		f.Version = connectrest.KafkaVersion(3, tc.minor)
		got := "nowhere"
		if on, topic, err := f.OffsetSyncs(); err != nil {
			got = err.Error()
		} else if on != nil {
			got = on.Name + "/" + topic
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("%v: %s", tc, got)
		}
	}
}

func TestOnlyHeartbeats(t *testing.T) {
	for topics, want := range map[string]bool{"": true, "heartbeats a.heartbeats": true, "heartbeats orders": false, "myheartbeats": false} {
		if got := flow.OnlyHeartbeats(strings.Fields(topics)); got != want {
			t.Errorf("%q: %t, want %t", topics, got, want)
		}
	}
}

func TestTheSourceOfAFlowIsTheClusterThatItsClientsReach(t *testing.T) {
	for want, pairs := range map[string][]string{
		"a": {"consumer.bootstrap.servers", "b:9092", "source.consumer.bootstrap.servers", "a:9092"},
		"c": {"consumer.bootstrap.servers", "c:9092", "source.admin.bootstrap.servers", "c:9092"},
	} {
		a, b, set := twoSites()
		set.Clusters = append(set.Clusters, &flow.Cluster{Name: "c", ID: "id-c", Addresses: []string{"c:9092"}})
		set.Add(flowstage.Connector(a, b, pairs...))
		if len(set.Flows) != 1 || set.Flows[0].Source.Name != want {
			t.Errorf("%q: flows %v, unread %v, want one flow from %s", pairs, set.Flows, set.Unread, want)
		}
	}
}
