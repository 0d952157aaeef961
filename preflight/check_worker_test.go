package preflight_test

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const mirrorSource = "org.apache.kafka.connect.mirror.MirrorSourceConnector"

func version(s string) connectrest.Version {
	v, _ := connectrest.ParseVersion(s)
	return v
}

// plugin lets the worker list MirrorSourceConnector in another version.
func (l *lab) plugin(version string) (fix func()) {
	return l.answer("/connector-plugins", []connectrest.PluginInfo{{Class: mirrorSource, Type: "source", Version: version}})
}

// onWorker sets up the same migration on a worker of another release.
func onWorker(version string) breakage {
	return func(l *lab) func() {
		right := l.probe
		l.probe = newLab(l.t, setup{version: version}).probe
		return func() { l.probe = right }
	}
}

// run lets the connector copy until the target has n records of each partition
// of orders, and returns how to stop it.
func (l *lab) run(n int64) (stop func()) {
	l.t.Helper()
	ctx := l.t.Context()
	l.must(l.client.Resume(ctx, connector))
	harness.Await(l.t, "the copies", func() bool {
		ends, err := kadm.NewClient(l.to).ListEndOffsets(ctx, "orders")
		l.must(err)
		first, _ := ends.Lookup("orders", 0)
		second, _ := ends.Lookup("orders", 1)
		return min(first.Offset, second.Offset) >= n
	})
	return func() {
		l.must(l.client.Stop(ctx, connector))
		_, err := l.client.AwaitStopped(ctx, connector)
		l.must(err)
	}
}

func workerBreakages() map[string]breakage {
	return map[string]breakage{
		"worker/unknown": func(l *lab) func() { return l.refuse("/") },
		"worker/version": onWorker("3.5.2"),
		"worker/plugin":  func(l *lab) func() { return l.answer("/connector-plugins", []connectrest.PluginInfo{}) },
		"worker/producer-cluster": func(l *lab) func() {
			l.set("producer.override.bootstrap.servers", strings.Join(l.source.ListenAddrs(), ","))
			return func() { l.set("producer.override.bootstrap.servers", strings.Join(l.target.ListenAddrs(), ",")) }
		},
		"worker/producer-override": func(l *lab) func() {
			l.set("producer.override.bootstrap.servers", strings.Join(l.target.ListenAddrs(), ","))
			return func() { l.set("producer.override.bootstrap.servers", "") }
		},
		"connector/unknown": func(l *lab) func() { return l.refuse("/connectors/" + connector) },
		"connector/absent": func(l *lab) func() {
			l.must(l.client.Delete(l.t.Context(), connector))
			return l.put
		},
		"connector/other-config": func(l *lab) func() {
			given := maps.Clone(l.config)
			given["name"], given["tasks.max"] = connector, "7"
			l.question.Config = given
			return func() { l.set("tasks.max", "7") }
		},
		"connector/topics-widened": func(l *lab) func() {
			given := maps.Clone(l.config)
			given["name"], given["topics"] = connector, "orders,payments,refunds"
			_, err := kadm.NewClient(l.from).CreateTopic(l.t.Context(), 1, 1, nil, "refunds")
			l.must(err)
			l.question.Config = given
			return l.run(10)
		},
		"connector/class": func(l *lab) func() {
			return l.show(with(l.config, "connector.class", "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector"))
		},
		"connector/state": func(l *lab) func() { return l.run(10) },
		"connector/active-topics": func(l *lab) func() {
			l.run(10)()
			return func() { l.must(l.client.ResetActiveTopics(l.t.Context(), connector)) }
		},
	}
}

func offsetBreakages() map[string]breakage {
	clearing := func(l *lab, partition string) func() { return func() { l.store(partition, "null") } }
	const orders0 = `{"cluster":"source","topic":"orders","partition":0}`
	return map[string]breakage{
		"offsets/unknown": func(l *lab) func() { return l.refuse("/connectors/" + connector + "/offsets") },
		"offsets/foreign": func(l *lab) func() {
			const other = `{"cluster":"old","topic":"orders","partition":0}`
			l.store(other, `{"offset":3}`)
			return clearing(l, other)
		},
		"offsets/unplanned": func(l *lab) func() {
			l.store(`{"cluster":"source","topic":"refunds","partition":2}`, `{"offset":3}`)
			return func() { l.question.Earlier = earlier(wrote("refunds", 2, "3")) }
		},
		"offsets/earlier-rewound": func(l *lab) func() {
			const refunds = `{"cluster":"source","topic":"refunds","partition":2}`
			l.store(refunds, `{"offset":3}`)
			l.question.Earlier = earlier(wrote("refunds", 2, "4"))
			return func() { l.store(refunds, `{"offset":4}`) }
		},
		"offsets/rewind": func(l *lab) func() {
			l.store(orders0, `{"offset":8}`)
			return clearing(l, orders0)
		},
		"offsets/skip": func(l *lab) func() {
			l.store(orders0, `{"offset":1}`)
			return func() { l.store(orders0, `{"offset":4}`) }
		},
	}
}

// If the connector's config is unknown, the clusters that it points to are unknown for the
// same reason.
func TestWhatAConnectorReachesIsUnknownWithIt(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.refuse("/connectors/" + connector)()
	f := l.observe()
	why := f.Connector.Err()
	if why == nil || !errors.Is(f.SourceReached.Err(), why) || !errors.Is(f.ProducerReached.Err(), why) {
		t.Errorf("connector %v, source %v, producer %v", why, f.SourceReached.Err(), f.ProducerReached.Err())
	}
}

// member simulates a worker in a Connect group on an embedded broker. A connecttest worker
// does not join such a group.
type member struct {
	l        *lab
	cl       *kgo.Client
	group    string
	id       string
	url      string
	assigned kmsg.ConnectMemberAssignment
	held     []byte // what the worker runs when it joins
}

func (l *lab) member(c *kfake.Cluster, group, url string) *member {
	l.t.Helper()
	m := &member{l: l, cl: l.connect(c), group: group, url: url}
	m.assigned.Version, m.assigned.LeaderURL = 1, url
	a := kmsg.NewConnectMemberAssignmentAssignment()
	a.Connector, a.Tasks = connector, []int16{-1}
	m.assigned.Assignment = append(m.assigned.Assignment, a)
	return m
}

// joinRound holds members that join in the same generation.
type joinRound struct {
	sync.Mutex
	size int
	at   map[*member]int32 // each member's current generation
}

// allJoined reports whether all members are in the generation.
func (g *joinRound) allJoined(m *member, generation int32) bool {
	g.Lock()
	defer g.Unlock()
	g.at[m] = generation
	for _, at := range g.at {
		if at != generation {
			return false
		}
	}
	return len(g.at) == g.size
}

func (g *joinRound) leaves(m *member) {
	g.Lock()
	defer g.Unlock()
	delete(g.at, m)
}

// join joins the group, and rejoins for each member that joins later. A member that rejoins
// with unchanged metadata stays in the old generation, so it must not return before the others
// have joined.
func (m *member) join(ctx context.Context, others *joinRound) error {
	for {
		joined, err := m.enter(ctx)
		if err == nil {
			err = m.take(ctx, joined)
		}
		for err == nil && !others.allJoined(m, joined.Generation) {
			time.Sleep(time.Millisecond) // bounded by ctx
			err = m.heartbeat(ctx, joined.Generation)
		}
		if !errors.Is(err, kerr.RebalanceInProgress) {
			return err
		}
		others.leaves(m)
	}
}

// take receives the member's assignment. The leader also makes the assignments.
func (m *member) take(ctx context.Context, joined *kmsg.JoinGroupResponse) error {
	req := kmsg.NewPtrSyncGroupRequest()
	protocol := "connect"
	req.Group, req.MemberID, req.Generation, req.ProtocolType, req.Protocol = m.group, m.id, joined.Generation, &protocol, joined.Protocol
	if joined.LeaderID == m.id {
		for _, one := range joined.Members {
			a := kmsg.NewSyncGroupRequestGroupAssignment()
			a.MemberID = one.MemberID
			assigned := m.assigned
			assigned.Leader = m.id
			if one.MemberID != m.id {
				assigned.Assignment = nil
			}
			a.MemberAssignment = encodeAssignment(assigned)
			req.GroupAssignment = append(req.GroupAssignment, a)
		}
	}
	synced, err := req.RequestWith(ctx, m.cl)
	if err == nil {
		err = kerr.ErrorForCode(synced.ErrorCode)
	}
	return err
}

// encodeAssignment writes task numbers with 32 bits, as Connect does and kmsg does not.
func encodeAssignment(a kmsg.ConnectMemberAssignment) []byte {
	b := kbin.AppendInt16(kbin.AppendInt16(nil, a.Version), a.Error)
	b = kbin.AppendInt64(kbin.AppendString(kbin.AppendString(b, a.Leader), a.LeaderURL), a.ConfigOffset)
	b = kbin.AppendArrayLen(b, len(a.Assignment))
	for _, one := range a.Assignment {
		b = kbin.AppendArrayLen(kbin.AppendString(b, one.Connector), len(one.Tasks))
		for _, task := range one.Tasks {
			b = kbin.AppendInt32(b, int32(task))
		}
	}
	return kbin.AppendInt32(kbin.AppendArrayLen(b, 0), a.ScheduledDelay)
}

func (m *member) heartbeat(ctx context.Context, generation int32) error {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Group, req.MemberID, req.Generation = m.group, m.id, generation
	resp, err := req.RequestWith(ctx, m.cl)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	return err
}

func (m *member) enter(ctx context.Context) (*kmsg.JoinGroupResponse, error) {
	for {
		req := kmsg.NewPtrJoinGroupRequest()
		req.Group, req.MemberID, req.ProtocolType, req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = m.group, m.id, "connect", 60_000, 60_000
		p := kmsg.NewJoinGroupRequestProtocol()
		p.Name = "sessioned"
		p.Metadata = (&kmsg.ConnectMemberMetadata{Version: 2, URL: m.url, ConfigOffset: 1, CurrentAssignment: m.held}).AppendTo(nil)
		req.Protocols = append(req.Protocols, p)
		joined, err := req.RequestWith(ctx, m.cl)
		if err == nil {
			m.id = joined.MemberID
			err = kerr.ErrorForCode(joined.ErrorCode)
		}
		if !errors.Is(err, kerr.MemberIDRequired) {
			return joined, err
		}
	}
}

// together lets members join in one rebalance.
func (l *lab) together(members ...*member) {
	l.t.Helper()
	ctx, stop := context.WithTimeout(l.t.Context(), time.Minute)
	defer stop()
	errs, others := make([]error, len(members)), &joinRound{size: len(members), at: map[*member]int32{}}
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() {
			if errs[i] = m.join(ctx, others); errs[i] != nil {
				stop() // the others would wait for it
			}
		})
	}
	all.Wait()
	l.must(errors.Join(errs...))
}

// keepStable keeps the worker's group and the end offsets stable for a window that takes no real
// time.
func (l *lab) keepStable(home *kfake.Cluster) {
	l.t.Helper()
	l.workerMember = l.member(home, "connect-cluster", l.worker.URL+"/")
	l.together(l.workerMember)
	clock := &fastClock{}
	l.probe.Calm, l.probe.Window, l.probe.Now, l.probe.Sleep = 30*time.Second, 5*time.Second, clock.Now, clock.Sleep
}

func (l *lab) groupState() string {
	l.t.Helper()
	all, err := kadm.NewClient(l.to).DescribeGroups(l.t.Context(), "connect-cluster")
	l.must(err)
	return all["connect-cluster"].State
}

// during runs an action between the two samples of the group.
func (l *lab) during(do func()) (fix func()) {
	before := l.probe.Sleep
	l.probe.Sleep = func(ctx context.Context, d time.Duration) error {
		do()
		return before(ctx, d)
	}
	return func() { l.probe.Sleep = before }
}

// lists adds a connector to the worker's list. A real worker would list connectors of classes
// that a connecttest worker does not run.
func (l *lab) lists(name, class, kind string, state connectrest.State, tasks ...connectrest.TaskStatus) (fix func()) {
	l.t.Helper()
	list, err := l.client.ListConnectors(l.t.Context())
	l.must(err)
	status := connectrest.Status{Name: name, Connector: connectrest.ConnectorStatus{State: state, WorkerID: "10.0.0.7:8083"}, Tasks: tasks, Type: kind}
	if tasks == nil {
		status.Tasks = []connectrest.TaskStatus{}
	}
	list[name] = connectrest.ListedConnector{
		Status: status, Info: connectrest.ConnectorInfo{Name: name, Config: connectrest.Config{"name": name, "connector.class": class}, Tasks: []connectrest.TaskID{}, Type: kind},
	}
	return l.answer("/connectors", list)
}

// mirror creates another MirrorSourceConnector with the lab's config and the changes.
func (l *lab) mirror(name string, state connectrest.State, pairs ...string) (fix func()) {
	l.t.Helper()
	config := maps.Clone(l.config)
	for i := 0; i < len(pairs); i += 2 {
		config[pairs[i]] = pairs[i+1]
	}
	ctx := l.t.Context()
	_, err := l.client.Create(ctx, connectrest.CreateRequest{Name: name, Config: config, InitialState: state})
	l.must(err)
	l.eventually(func() bool {
		s, err := l.client.Status(ctx, name)
		return err == nil && s.Connector.State == state
	}, name+" is "+string(state))
	return func() { l.must(l.client.Delete(ctx, name)) }
}

// addFollower adds a follower through which the worker is also queried, and returns it.
func (l *lab) addFollower() (f *connecttest.Follower, fix func()) {
	l.t.Helper()
	f, err := l.worker.StartFollower()
	l.must(err)
	l.t.Cleanup(f.Close)
	both, err := connectrest.NewCluster([]string{l.worker.URL, f.URL}, connectrest.WithClock(&fastClock{}), connectrest.WithTransport(l.root), connectrest.WithRetry(connectrest.RetryPolicy{Budget: -1}))
	l.must(err)
	one := l.probe.Connect
	l.probe.Connect = both
	return f, func() { l.probe.Connect = one }
}

func workersBreakages() map[string]breakage {
	follower := func(fault connecttest.Fault) breakage {
		return func(l *lab) func() {
			f, _ := l.addFollower()
			return f.Inject(fault).Remove
		}
	}
	const mm2 = "org.apache.kafka.connect.mirror."
	return map[string]breakage{
		"worker/rebalancing": func(l *lab) func() {
			return l.during(func() { // runs at each sample, so it must not add members
				tasks := &l.workerMember.assigned.Assignment[0].Tasks
				*tasks = append(*tasks, int16(len(*tasks)))
				l.together(l.workerMember)
			})
		},
		"worker/internal-topics": altered(targetOf, "connect-offsets", "cleanup.policy", "compact,delete", "compact"),
		"connector/gitops": func(l *lab) func() {
			r := stoppedResource()
			r.GitOps = "Flux"
			l.resource = new(offsetmap.Known(r))
			return func() { l.resource = new(offsetmap.Known(stoppedResource())) }
		},
		"connector/resource": func(l *lab) func() {
			l.resource = new(offsetmap.Known(stoppedResource())) // the lab's worker is not Strimzi's
			return func() { l.resource = nil }
		},
		"connector/other-controller": func(l *lab) func() {
			return l.during(func() { // runs at each sample
				l.config["tasks.max"] += "0"
				_, err := l.client.ReplaceConfig(l.t.Context(), connector, l.config)
				l.must(err)
			})
		},
		"worker/not-answering": func(l *lab) func() {
			f, one := l.addFollower()
			f.Close()
			return one
		},
		"worker/unhealthy": func(l *lab) func() {
			return l.respond("/health", http.StatusServiceUnavailable, `{"status":"starting","message":"Worker is still starting up."}`)
		},
		"worker/views-differ": follower(connecttest.Answer{
			Method: http.MethodGet, Path: "/connectors", Status: http.StatusOK, Body: "{}",
		}),
		"worker/forwarding": follower(connecttest.ForwardingFailure{Method: http.MethodDelete}),
		"worker/advertised": func(l *lab) func() {
			second := l.member(l.target, "connect-cluster", "http://connect.example.com/")
			third := l.member(l.target, "connect-cluster", "http://connect.example.com/")
			l.together(l.workerMember, second, third)
			return func() {
				second.url, third.url = "http://127.0.0.1:18083/", "http://127.0.0.1:18084/"
				l.together(l.workerMember, second, third)
			}
		},
		"connector/double-writer": func(l *lab) func() {
			return l.mirror("other", connectrest.StateRunning, "source.cluster.alias", "elsewhere", "topics", "orders")
		},
		"connector/reverse-flow": func(l *lab) func() {
			return l.mirror("back", connectrest.StateRunning, "source.cluster.alias", "target", "target.cluster.alias", "source",
				"source.cluster.bootstrap.servers", l.config["target.cluster.bootstrap.servers"], "topics", "payments",
				"producer.override.bootstrap.servers", l.config["source.cluster.bootstrap.servers"])
		},
		"connector/checkpoint": func(l *lab) func() {
			return l.lists("checkpoints", mm2+"MirrorCheckpointConnector", "source", connectrest.StateRunning)
		},
		"connector/heartbeat": func(l *lab) func() {
			return l.lists("heartbeats", mm2+"MirrorHeartbeatConnector", "source", connectrest.StateRunning, connectrest.TaskStatus{State: connectrest.StateRunning, WorkerID: "10.0.0.7:8083"})
		},
	}
}

// Changes between the two samples, and problems that a single sample shows.
func TestRebalancingWorkersAreReported(t *testing.T) {
	t.Parallel()
	const blocks, warns = offsetmap.Block, offsetmap.Warn
	for name, c := range map[string]struct {
		broken   func(l *lab)
		severity offsetmap.Severity
		say      string
	}{
		"looked at once": {func(l *lab) { l.probe.Calm, l.probe.Window, l.probe.GroupLook.Window = 0, 0, 0 }, warns, "not proven: group connect-cluster was read only once, and was Stable"},
		"a worker came during the observation window": {func(l *lab) {
			l.probe.Calm, l.probe.Window = 0, time.Hour
			l.during(sync.OnceFunc(func() { l.grow("http://10.0.0.8:8083/") }))
		}, blocks, "its members were"},
		"a worker with an old config offset is watched beyond the observation window": {func(l *lab) {
			l.probe.Calm, l.probe.Window = 0, 10*time.Second
			l.workerMember.assigned.ConfigOffset = 7
			l.grow()
			var waited time.Duration
			start := time.Now()
			come := sync.OnceFunc(func() { l.grow("http://10.0.0.8:8083/") })
			l.probe.Now = func() time.Time { return start.Add(waited) }
			l.probe.Sleep = func(_ context.Context, d time.Duration) error {
				if waited += d; waited > 15*time.Second {
					come()
				}
				return nil
			}
		}, blocks, "its members were"},
		"the leader keeps moving during the observation window": {func(l *lab) {
			l.probe.Calm, l.probe.Window = 0, time.Hour
			l.during(func() { l.workerMember.assigned.LeaderURL += "x"; l.grow() })
		}, blocks, "its leader was"},
		"a rebalance began and ended between the samples": {func(l *lab) {
			l.during(func() {
				taken := make(chan struct{})
				l.target.ControlKey(kmsg.DescribeGroups.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
					resp := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
					resp.Groups = []kmsg.DescribeGroupsResponseGroup{{Group: "connect-cluster", State: "CompletingRebalance"}}
					close(taken)
					return resp, nil, true
				})
				<-taken
			})
		}, blocks, "it was Stable and is CompletingRebalance"},
		"a worker came": {func(l *lab) { l.during(func() { l.grow("http://10.0.0.8:8083/") }) }, blocks, "changed within 30s: its members were"},
		"tasks moved": {func(l *lab) {
			l.during(func() { l.workerMember.assigned.Assignment[0].Tasks = []int16{-1, 0}; l.grow() })
		}, blocks, `had the assignment ["mm2"] and now has ["mm2" "mm2-0"]`},
		"the leader moved": {func(l *lab) {
			l.during(func() { l.workerMember.assigned.LeaderURL = "http://10.0.0.8:8083/"; l.grow() })
		}, blocks, "its leader was"},
		"a rebalance is under way":  {func(l *lab) { l.during(func() { l.leftInRebalance("http://10.0.0.8:8083/") }) }, blocks, "changed within 30s: it was Stable and is PreparingRebalance"},
		"a rebalance was under way": {func(l *lab) { l.leftInRebalance("http://10.0.0.8:8083/") }, blocks, "group connect-cluster is PreparingRebalance"},
		"a brief rebalance is awaited": {func(l *lab) {
			l.probe.Calm, l.probe.Window, l.probe.GroupLook.Window = 0, 0, 0
			l.target.ControlKey(kmsg.DescribeGroups.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) { // answers once
				resp := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
				resp.Groups = []kmsg.DescribeGroupsResponseGroup{{Group: "connect-cluster", State: "CompletingRebalance"}}
				return resp, nil, true
			})
		}, warns, "was read only once, and was Stable"},
		"a brief rebalance is awaited beside a denied group": {func(l *lab) {
			l.probe.Calm, l.probe.Window, l.probe.GroupLook.Window = 0, 0, 0
			l.together(l.member(l.target, "another-team", "http://10.9.9.9:8083/"))
			l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeGroups}, Group: "another-team", Err: kerr.GroupAuthorizationFailed, Count: -1})
			left := 2 // the first request may be a part of the one for all groups
			l.target.ControlKey(kmsg.DescribeGroups.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
				if !slices.Equal(req.(*kmsg.DescribeGroupsRequest).Groups, []string{"connect-cluster"}) {
					return nil, nil, false
				}
				if left--; left > 0 {
					l.target.KeepControl()
				} else {
					l.target.DropControl()
				}
				resp := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
				resp.Groups = []kmsg.DescribeGroupsResponseGroup{{Group: "connect-cluster", State: "CompletingRebalance"}}
				return resp, nil, true
			})
		}, warns, "was read only once, and was Stable"},
		"a rebalance is scheduled": {func(l *lab) {
			l.workerMember.assigned.ScheduledDelay = 290_000
			l.grow()
		}, blocks, "a rebalance reassigns its tasks after 4m50s"},
		"groups of other workers alone": {func(l *lab) {
			l.workerMember.url = "http://10.9.9.9:8083/"
			l.grow()
		}, warns, "not proven: the workers' group cannot be seen"},
		"nobody may look": {func(l *lab) {
			l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.DescribeGroups}, Err: kerr.GroupAuthorizationFailed, Count: -1})
		}, blocks, "could not be checked: GROUP_AUTHORIZATION_FAILED"},
		"the wait is cut short": {func(l *lab) {
			l.probe.Sleep = func(context.Context, time.Duration) error { return context.DeadlineExceeded }
		}, blocks, "could not be checked: context deadline exceeded"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			c.broken(l)
			f := l.one("worker/rebalancing")
			if f.Severity != c.severity || !strings.Contains(f.Detail, c.say) {
				t.Errorf("got %s, want %s: ...%s", f, c.severity, c.say)
			}
		})
	}
}

func TestEmptyWorkersAreFoundBesideAGroupWhoseLastRebalanceAssignedNothing(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.answer("/connectors", map[string]connectrest.ListedConnector{})
	l.workerMember.url = "http://10.9.9.9:8083/"
	l.workerMember.assigned.Assignment = nil
	l.grow()
	other := l.member(l.target, "other-cluster", "http://10.8.8.8:8083/")
	other.held = encodeAssignment(other.assigned)
	other.assigned.Assignment = nil
	l.together(other)
	l.finds("worker/rebalancing")
}

func TestOneRebalanceInTheObservationWindowDoesNotBlock(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Calm, l.probe.Window = 0, time.Hour
	l.during(sync.OnceFunc(func() { l.workerMember.assigned.Assignment[0].Tasks = []int16{-1, 0}; l.grow() }))
	l.finds("worker/rebalancing")
}

func TestWorkersThatKeepGettingNewTasksDoNotBlock(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Calm, l.probe.Window = 0, time.Hour
	l.during(func() {
		tasks := &l.workerMember.assigned.Assignment[0].Tasks
		*tasks = append(*tasks, int16(len(*tasks)))
		l.grow()
	})
	l.finds("worker/rebalancing")
}

func TestAWorkerThatJoinedWithAnOldConfigOffsetAndStaysDoesNotBlock(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.Calm, l.probe.Window = 0, 10*time.Second
	l.workerMember.assigned.ConfigOffset = 7
	l.grow()
	l.finds("worker/rebalancing")
}

func TestAWorkerWithOneConnectorAndTwoTasksIsStable(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.workerMember.assigned.Assignment[0].Tasks = []int16{-1, 0, 1}
	l.grow()
	l.finds("worker/rebalancing")
}

// grow adds other members to the worker's group, or only rejoins.
func (l *lab) grow(urls ...string) {
	members := []*member{l.workerMember}
	for _, u := range urls {
		members = append(members, l.member(l.target, "connect-cluster", u))
	}
	l.together(members...)
}

// leftInRebalance lets a worker join while the others do not rejoin.
func (l *lab) leftInRebalance(url string) {
	m := l.member(l.target, "connect-cluster", url)
	ctx, stop := context.WithCancel(l.t.Context())
	done := make(chan struct{})
	go func() { defer close(done); _, _ = m.enter(ctx) }()
	l.t.Cleanup(func() { stop(); <-done })
	l.eventually(func() bool { return l.groupState() == "PreparingRebalance" }, "a rebalance")
}

// Brokers then return no member details, which is not a problem with an address.
func TestAddressesAreJudgedOnlyBetweenRebalances(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.leftInRebalance("")
	if got := found(l.judge(), "worker/advertised"); len(got) > 0 {
		t.Errorf("got %v", got)
	}
	if f := l.one("worker/rebalancing"); f.Severity != offsetmap.Block {
		t.Errorf("got %s", f)
	}
}

func TestAnUnassignedConnectorCountsAsARebalance(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	defer l.lists("lost", "org.example.Source", "source", connectrest.StateRunning, connectrest.TaskStatus{State: connectrest.StateUnassigned})()
	if f := l.one("worker/rebalancing"); f.Scope != "lost" || f.Severity != offsetmap.Block {
		t.Errorf("got %s", f)
	}
}

// A connector that is just being assigned to a worker is checked again.
func TestABrieflyUnassignedConnectorIsNotARebalance(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.during(l.lists("new", "org.example.Source", "source", connectrest.StateUnassigned))
	if got := found(l.judge(), "worker/rebalancing"); len(got) > 0 && got[0].Severity == offsetmap.Block {
		t.Errorf("got %v", got)
	}
}

// A step checks again before it writes.
func TestAStepCanCheckForARebalance(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	if got := l.probe.Rebalancing(t.Context()); len(got) > 0 {
		t.Errorf("calm workers: %v", got)
	}
	l.during(func() { l.grow("http://10.0.0.8:8083/") })
	if got := l.probe.Rebalancing(t.Context()); len(got) != 1 || got[0].Severity != offsetmap.Block || got[0].Acceptable != offsetmap.Exact {
		t.Errorf("a worker came: %v", got)
	}
	l.probe.Calm = 0
	if got := l.probe.Rebalancing(t.Context()); got != nil {
		t.Errorf("nobody asked: %v", got)
	}
	l.probe.Calm = time.Second
	l.closeWorker()
	if got := l.probe.Rebalancing(t.Context()); len(got) != 1 || !got[0].Unmade {
		t.Errorf("no worker: %v", got)
	}
}
