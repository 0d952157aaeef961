package preflight

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/acl"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// restrictedAdmin simulates brokers that hide some settings and groups.
type restrictedAdmin struct{ Admin }

func (restrictedAdmin) DescribeBrokerConfigs(context.Context, ...int32) (kadm.ResourceConfigs, error) {
	return kadm.ResourceConfigs{{Name: "1", Configs: []kadm.Config{
		{Key: "secret", Sensitive: true, Source: kmsg.ConfigSourceStaticBrokerConfig},
		{Key: "unset", Sensitive: true, Source: kmsg.ConfigSourceDefaultConfig},
		{Key: "told", Value: new("1"), Source: kmsg.ConfigSourceStaticBrokerConfig},
	}}}, nil
}

func (restrictedAdmin) DescribeGroups(_ context.Context, ids ...string) (kadm.DescribedGroups, error) {
	if slices.Contains(ids, "theirs") {
		return nil, kerr.GroupAuthorizationFailed
	}
	return kadm.DescribedGroups{ids[0]: {Group: ids[0]}}, nil
}

func TestASettingIsUntoldWhereItIsSetAndSecret(t *testing.T) {
	_, untold, err := probe.BrokerSettings[Settings](t.Context(), restrictedAdmin{}, []int32{1})
	if err != nil || !maps.Equal(untold, map[string]bool{"secret": true}) {
		t.Errorf("%v, %v", untold, err)
	}
}

func TestAGroupThatIsDeniedHidesNoOther(t *testing.T) {
	all, denied, err := describeAllowed(t.Context(), restrictedAdmin{}, []string{"theirs", "ours"})
	if err != nil || denied == nil || all["ours"].ID != "ours" {
		t.Errorf("%v, denied %v, %v", all, denied, err)
	}
}

// probed simulates a number of workers without a connector, and counts the forwarding probes.
type probed struct {
	Connect
	workers, forwarded int
}

func (p *probed) Probe(context.Context) (r connectrest.ProbeReport, _ error) {
	r.Workers = slices.Grow(r.Workers, p.workers)[:p.workers]
	return r, nil
}

func (p *probed) ProbeForwarding(ctx context.Context) (connectrest.ProbeReport, error) {
	p.forwarded++
	return p.Probe(ctx)
}

func TestForwardingIsProbedOnlyWithSeveralWorkers(t *testing.T) {
	for workers, want := range map[int]int{1: 0, 2: 1} {
		p := &probed{workers: workers}
		if _, err := (Probe{Connect: p}).settledWorkers(t.Context()); err != nil || p.forwarded != want {
			t.Errorf("%d workers: tried %d times, %v", workers, p.forwarded, err)
		}
	}
}

func TestAResolverThatReturnsNoIDHasFailed(t *testing.T) {
	silent := func(context.Context, connectrest.Config) (string, error) { return "", nil }
	if got := resolve(t.Context(), silent, nil); !errors.Is(got.Err(), kafkaread.ErrNoClusterID) {
		t.Errorf("%+v", got)
	}
}

func TestAddressesArePartedByCommasAndBlanks(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := ReachedBy("k")(ctx, connectrest.Config{"k": "127.0.0.1:1, 127.0.0.1:2"})
	if err == nil || !strings.HasPrefix(err.Error(), "k 127.0.0.1:1,127.0.0.1:2: ") {
		t.Error(err)
	}
}

func TestWithoutEarlierTopicsNoneIsMeasured(t *testing.T) {
	if got := (Probe{}).observeEarlier(t.Context(), Facts{}); !got.IsAbsent() {
		t.Errorf("%+v", got)
	}
}

// Each timestamp costs a request to every broker.
func TestOnlyTimestampsThatASettingNeedsAreQueried(t *testing.T) {
	wanted, config := probe.Queries{}, Settings{keyCleanup: "delete", keyRetention: "1000", keyRetentionBytes: "-1", keyDeleteRetention: "1000"}
	sourceTimestamps(time.Now(), "a", config, wanted)
	if len(wanted) != len(margins) {
		t.Errorf("asked about %v, want only the timestamps of retention.ms", wanted)
	}
}

func TestAGroupIsNeededWhereTheConsumerHasOne(t *testing.T) {
	for group, want := range map[string]bool{"": false, "${env:G}": false, "g": true} {
		permissions := (&Case{}).sourcePermissions(mm2config.Settings{Config: connectrest.Config{"consumer.group.id": group}}, Cluster{})
		if got := slices.ContainsFunc(permissions, func(r acl.Permission) bool { return r.By == acl.SourceConsumer }); got != want {
			t.Errorf("%q: %v", group, permissions)
		}
	}
}

func TestOnlyDescribedTopicsExist(t *testing.T) {
	c := Cluster{Topics: map[string]Topic{"a": {Name: "a"}, "b": {Name: "b", Err: kerr.TopicAuthorizationFailed}}}
	if got := c.existing([]string{"a", "b", "c"}); len(got) != 1 || got[0] != "a" {
		t.Errorf("existing are %v", got)
	}
}

// A connector is idle if neither it nor any of its tasks is running.
func TestAConnectorIsIdleWithoutATaskThatRuns(t *testing.T) {
	const stopped, paused, running = connectrest.StateStopped, connectrest.StatePaused, connectrest.StateRunning
	for _, c := range []struct {
		connector connectrest.State
		tasks     []connectrest.State
		want      bool
	}{
		{stopped, nil, true},
		{paused, []connectrest.State{paused, paused}, true},
		{paused, []connectrest.State{paused, running}, false},
		{running, nil, false},
		{running, []connectrest.State{paused}, false},
		{stopped, []connectrest.State{connectrest.StateFailed}, false},
	} {
		o := OtherConnector{Status: connectrest.Status{Connector: connectrest.ConnectorStatus{State: c.connector}}}
		for _, s := range c.tasks {
			o.Status.Tasks = append(o.Status.Tasks, connectrest.TaskStatus{State: s})
		}
		if o.idle() != c.want {
			t.Errorf("%s with tasks %v: idle is %t", c.connector, c.tasks, !c.want)
		}
	}
}

// Two workers must not share an address. A single worker may have any address.
func TestWorkersAdvertiseAddressesOfTheirOwn(t *testing.T) {
	for name, c := range map[string]struct {
		urls []string
		want []string
	}{
		"one on its own host":      {[]string{"http://localhost:8083/"}, nil},
		"two":                      {[]string{"http://w1:8083/", "http://w2:8083/"}, nil},
		"two of one address":       {[]string{"http://w1:8083/", "http://w1:8083/"}, []string{"block w1:8083 2 workers of group connect advertise the same address"}},
		"one of two on loopback":   {[]string{"http://localhost:8083/", "http://w2:8083/"}, []string{"block localhost:8083 a worker of group connect advertises this loopback address, which other hosts cannot reach"}},
		"both on one machine":      {[]string{"http://localhost:8083/", "http://localhost:8084/"}, nil},
		"one of three on loopback": {[]string{"http://localhost:8083/", "http://w2:8083/", "http://w3:8083/"}, []string{"block localhost:8083"}},
	} {
		s := &Surroundings{Workers: offsetmap.Known(connectrest.ProbeReport{})}
		samples := ConnectLooks{First: ConnectGroup{ID: "connect", State: groupStable}}
		for i, u := range c.urls {
			samples.First.Members = append(samples.First.Members, ConnectMember{ID: string(rune('a' + i)), URL: u})
		}
		s.ConnectGroup = offsetmap.Known(samples)
		got, _ := findings(func(r *Reporter) { advertised(nil, s, r) })
		agree(t, name, got, c.want)
	}
}

// A finding says that no job with the name is running only if the server listed all jobs.
func TestThatNoJobRunsIsReportedWhereItIsKnown(t *testing.T) {
	old := flinkrest.JobSummary{ID: "a1", Name: "copy", State: flinkrest.Finished}
	other := flinkrest.JobSummary{ID: "b2", Name: "copy", State: flinkrest.Running}
	for name, c := range map[string]struct {
		namesakes offsetmap.Fact[[]flinkrest.JobSummary]
		want      bool
	}{
		"none":      {offsetmap.Known([]flinkrest.JobSummary{}), true},
		"one runs":  {offsetmap.Known([]flinkrest.JobSummary{other}), false},
		"not known": {offsetmap.NotKnown[[]flinkrest.JobSummary](errUnread), false},
	} {
		kase := &Case{Facts: Facts{Flink: offsetmap.Known(flinkrest.Evidence{From: "flink", Server: offsetmap.Known(flinkrest.Server{Kind: flinkrest.JobManager}), Job: offsetmap.Known(old), Namesakes: c.namesakes})}}
		got, _ := findings(func(r *Reporter) { jobEvidence(kase, r) })
		if len(got) != 1 || strings.Contains(got[0], "no job with the same name is running there") != c.want {
			t.Errorf("%s: %q, want %t", name, got, c.want)
		}
	}
	for _, c := range []struct {
		job  flinkrest.Job
		want string
	}{
		{flinkrest.Job{Name: "copy"}, "copy"}, {flinkrest.Job{Name: "a\nb"}, `"a\nb"`}, {flinkrest.Job{ID: "a1", Name: "a\nb"}, "a1"}, {flinkrest.Job{ID: "a1"}, "a1"},
	} {
		if got := jobScope(c.job); got != c.want {
			t.Errorf("%+v: %q, want %q", c.job, got, c.want)
		}
	}
}

// Transaction owners are not requested if no transaction is known to be open.
func TestOwnersAreRequestedWhereATransactionIsOpen(t *testing.T) {
	none := describeOwners(t.Context(), nil, offsetmap.Known([]OpenTransaction{}), time.Now())
	if !none.IsAbsent() {
		t.Errorf("of no transaction: %v", none)
	}
	unknown := describeOwners(t.Context(), nil, offsetmap.NotKnown[[]OpenTransaction](errUnread), time.Now())
	if _, ok := unknown.Get(); ok || unknown.IsAbsent() || !errors.Is(unknown.Err(), errUnread) {
		t.Errorf("of transactions that are not known: %v", unknown)
	}
}

// The topics to be created are known only if the target and the target topic names are known.
func TestWhatWouldBeCreatedNeedsTheNames(t *testing.T) {
	kase := pairCase(nil, nil, nil)
	delete(must(kase.Facts.Target).Topics, "a")
	if got := kase.describeConnector().Uncreated; len(got) != 1 || got[0] != "a" {
		t.Errorf("created: %q", got)
	}
	kase.policy = offsetmap.NotKnown[mm2config.Policy](errUnread)
	if got := kase.describeConnector().Uncreated; len(got) != 0 {
		t.Errorf("created without names: %q", got)
	}
}

// A target topic that is missing or was not reported has no partitions to check.
func TestLeadersAreCheckedInDescribedTopics(t *testing.T) {
	judge := func(*Case, *Reporter) {}
	for _, c := range Checks() {
		if c.ID == "target/partition-leaderless" {
			judge = c.Judge
		}
	}
	for name, change := range map[string]func(map[string]Topic){
		"missing":  func(m map[string]Topic) { delete(m, "a") },
		"not told": func(m map[string]Topic) { m["a"] = Topic{Name: "a", Err: kerr.TopicAuthorizationFailed} },
	} {
		kase := pairCase(nil, nil, nil)
		change(must(kase.Facts.Target).Topics)
		if _, saw := findings(func(r *Reporter) { judge(kase, r) }); len(saw) != 1 || !strings.HasPrefix(saw[0], "b: ") {
			t.Errorf("%s: saw %q", name, saw)
		}
	}
}

// manyConnectors simulates a worker with a number of connectors, all of them unassigned.
type manyConnectors struct {
	Connect
	connectors int
}

func (c manyConnectors) Probe(context.Context) (connectrest.ProbeReport, error) {
	all := map[string]connectrest.ListedConnector{}
	for i := range c.connectors {
		all[strconv.Itoa(i)] = connectrest.ListedConnector{Status: connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateUnassigned}}}
	}
	return connectrest.ProbeReport{Workers: []connectrest.WorkerView{{Connectors: all}}}, nil
}

func (manyConnectors) ActiveTopics(context.Context, string) ([]string, error) { return nil, nil }

func TestASurveyOfWorkersKeepsItsBounds(t *testing.T) {
	var waited time.Duration
	p := Probe{Connect: manyConnectors{connectors: maxOtherConnectors + 1}, Sleep: func(_ context.Context, d time.Duration) error {
		waited += d
		return nil
	}}
	report, err := p.settledWorkers(t.Context())
	if waited != givenWithin {
		t.Errorf("waited %s", waited)
	}
	others := must(fact(p.otherConnectors(t.Context(), Facts{}, fact(report, err))))
	if last, beyond := others[maxOtherConnectors-1].Active.Err(), others[maxOtherConnectors].Active.Err(); last != nil || !errors.Is(beyond, errTooManyConnectors) {
		t.Errorf("the last that is asked: %v; the next: %v", last, beyond)
	}
}

// busyConnect has offsets that never stop changing.
type busyConnect struct {
	Connect
	waited time.Duration
}

func (c *busyConnect) AwaitStableOffsets(_ context.Context, name string, quiet, within time.Duration) ([]connectrest.Offset, error) {
	c.waited += within
	return []connectrest.Offset{{}}, &connectrest.ReadBackError{Name: name, Reads: int(within / quiet), Err: errors.New("the offsets are still changing")}
}

func TestOnlyARunningConnectorsOffsetsMayKeepChanging(t *testing.T) {
	t.Parallel()
	worker := &busyConnect{}
	var running, stopped connectrest.Status
	running.Connector.State = connectrest.StateRunning
	stopped.Connector.State = connectrest.StateStopped
	if all, err := (Probe{Connect: worker}).storedOffsets(t.Context(), running); err != nil || len(all) != 1 || worker.waited > 5*time.Second {
		t.Errorf("running: got %v, %v after %s", all, err, worker.waited)
	}
	if _, err := (Probe{Connect: worker}).storedOffsets(t.Context(), stopped); !errors.Is(err, connectrest.ErrReadBack) {
		t.Errorf("stopped: got %v, want ErrReadBack", err)
	}
}

var errUnread = errors.New("not read")
