package preflight_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A group may be replaced by another between two samples.
func TestAStableGroupOfAnotherProtocolIsNotTheWorkers(t *testing.T) {
	t.Parallel()
	for state, says := range map[string]string{
		"Stable":             "group connect-cluster: member m-1: the member's metadata is not in Kafka Connect's format",
		"PreparingRebalance": "",
	} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			resp := kmsg.NewPtrDescribeGroupsResponse()
			group := kmsg.NewDescribeGroupsResponseGroup()
			group.Group, group.State, group.ProtocolType, group.Protocol = "connect-cluster", state, "another", "a"
			member := kmsg.NewDescribeGroupsResponseGroupMember()
			member.MemberID = "m-1"
			group.Members = append(group.Members, member)
			resp.Groups = append(resp.Groups, group)
			answers(l.target, resp)
			got, err := preflight.FindConnectGroup(t.Context(), l.probe.Target, "127.0.0.1:8083")
			switch {
			case says == "" && (err != nil || len(got.Members) != 1):
				t.Errorf("%+v, %v", got, err)
			case says != "" && (err == nil || !strings.Contains(err.Error(), says)):
				t.Errorf("%v, want %q", err, says)
			}
		})
	}
}

func TestTheWorkersAreReadAgainAfterTheRebalanceWindow(t *testing.T) {
	t.Parallel()
	for name, window := range map[string]time.Duration{"calm is the longer": 20 * time.Second, "the window is": time.Minute} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			clock := &fastClock{}
			var waits []time.Duration
			l.probe.Now, l.probe.Calm, l.probe.Window = clock.Now, 30*time.Second, window
			l.probe.Sleep = func(ctx context.Context, d time.Duration) error {
				waits = append(waits, d.Round(5*time.Second))
				return clock.Sleep(ctx, d)
			}
			l.observe()
			if whole := max(30*time.Second, window); len(waits) != 1 || waits[0] != whole {
				t.Errorf("waited for %v, want %s once", waits, whole)
			}
		})
	}
}

// The time that the samples themselves take counts.
func TestNoSampleWaitsLongerThanTheTimeLeft(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]func(*preflight.Probe){
		"the brokers": func(p *preflight.Probe) { p.Calm, p.Window = 0, 10*time.Minute },
		"the workers": func(p *preflight.Probe) { p.Calm, p.Window = 10*time.Minute, 0 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			set(&l.probe)
			var ahead, first time.Duration
			l.probe.Now = func() time.Time {
				ahead += time.Second
				return time.Now().Add(ahead)
			}
			l.probe.Sleep = func(_ context.Context, d time.Duration) error {
				if first == 0 {
					first = d
				}
				ahead += d
				return nil
			}
			l.observe()
			if first < 9*time.Minute || first > 10*time.Minute-time.Second {
				t.Errorf("waited for %s of 10m", first)
			}
		})
	}
}

func TestTheWorkersTopicsKeepTheirState(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		breaks func(l *lab)
		want   []string
	}{
		"sound": {func(*lab) {}, nil},
		"not named": {
			func(l *lab) { l.probe.ConnectTopics = preflight.ConnectTopics{} },
			[]string{"info : not proven: connect.topics does not name the workers' internal topics, and no API shows them"},
		},
		"named as what is not there": {
			func(l *lab) { l.probe.ConnectTopics.Offset = "offsets" },
			[]string{"block offsets: the topic does not exist on the worker's cluster, but it was given as the offset.storage.topic"},
		},
		"deleted by time": {
			func(l *lab) { l.alter(l.probe.Target, "connect-status", "cleanup.policy", "delete") },
			[]string{`block connect-status: cleanup.policy is "delete", but must be exactly compact for the status.storage.topic: otherwise retention deletes old records`},
		},
		"a config topic of two partitions": {
			func(l *lab) {
				l.must(l.target.CreateTopic("configs", 2, map[string]string{"cleanup.policy": "compact"}))
				l.probe.ConnectTopics.Config = "configs"
			},
			[]string{"block configs: config.storage.topic has 2 partitions, and must have one"},
		},
		"min.insync.replicas above the replica count": {
			func(l *lab) { l.alter(l.probe.Target, "connect-configs", "min.insync.replicas", "2") }, nil,
		},
		"min.insync.replicas above the replica count on Kafka 3.6": {
			func(l *lab) {
				advertise(l.target, kversion.V3_6_0())
				l.alter(l.probe.Target, "connect-configs", "min.insync.replicas", "2")
			},
			[]string{"block connect-configs: min.insync.replicas is 2, but of 1 partition, 1 has fewer replicas; brokers before Kafka 3.7 refuse every write to them with acks=all: connect-configs-0 (the first has replicas [0])"},
		},
		"two named alike": {
			func(l *lab) { l.probe.ConnectTopics.Offset = "connect-configs" },
			[]string{"block : could not be checked: the worker's config.storage.topic and offset.storage.topic cannot both be connect-configs"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			c.breaks(l)
			l.finds("worker/internal-topics", c.want...)
		})
	}
	t.Run("on one broker of three", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{brokers: 3})
		l.must(l.target.CreateTopic("one", 1, map[string]string{"cleanup.policy": "compact"}))
		l.finds("worker/internal-topics")
	})
	for replicas, want := range map[int16][]string{
		1: {"block few: config.storage.topic has one replica on a cluster of 3 brokers: losing that broker loses the data"},
		2: {"warn few: config.storage.topic has 2 replicas on a cluster of 3 brokers"},
		3: nil,
	} {
		t.Run(fmt.Sprintf("of %d replicas on three brokers", replicas), func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{brokers: 3})
			_, err := l.probe.Target.(*kadm.Client).CreateTopic(t.Context(), 1, replicas, map[string]*string{"cleanup.policy": new("compact")}, "few")
			l.must(err)
			l.probe.ConnectTopics.Config = "few"
			l.finds("worker/internal-topics", want...)
		})
	}
	t.Run("of a worker elsewhere", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{home: "third"})
		l.finds("worker/internal-topics", `info : not proven: the workers' group cannot be seen: the worker belongs to cluster "third-1", which is neither the source nor the target`)
	})
	t.Run("of a worker of the source", func(t *testing.T) {
		t.Parallel()
		l := newLab(t, setup{home: "source"})
		l.alter(l.probe.Source, "connect-offsets", "cleanup.policy", "delete")
		if f := found(l.whole(), "worker/internal-topics"); len(f) != 1 {
			t.Errorf("findings %v", f)
		}
	})
}

func TestAllOfTheWorkersTopicsAreNamedOrNone(t *testing.T) {
	t.Parallel()
	all := map[preflight.ConnectTopics]string{
		{}:                                      "",
		{Config: "c", Offset: "o", Status: "s"}: "",
		{Config: "c", Status: "s"}:              "the worker's offset.storage.topic is missing: name all three internal topics, or none",
		{Config: "c", Offset: "o", Status: "c"}: "the worker's config.storage.topic and status.storage.topic cannot both be c",

		{Config: "c", Offset: "o", Status: "a b"}: `the worker's status.storage.topic: not a legal topic name: "a b" has ' ' at byte 1`,
	}
	for _, topics := range slices.Collect(maps.Keys(all)) {
		got := ""
		if err := topics.Check(); err != nil {
			got = err.Error()
		}
		if d := cmp.Diff(all[topics], got); d != "" {
			t.Errorf("%+v: %s", topics, d)
		}
	}
}

// Before any worker runs, the workers' cluster is unknown. A missing topic is not a finding,
// because it can be created.
func TestTheInternalTopicsCanBeCheckedWithoutWorkers(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.alter(l.probe.Target, "connect-status", "cleanup.policy", "delete")
	names := l.probe.ConnectTopics
	names.Offset = "offsets"
	sample, err := names.Look(t.Context(), l.probe.Target)
	if err != nil {
		t.Fatal(err)
	}
	if len(sample.Findings) != 1 || sample.Findings[0].Scope != "connect-status" || sample.Findings[0].Severity != offsetmap.Block {
		t.Errorf("findings %v", sample.Findings)
	}
	if m := sample.Missing(); len(m) != 1 || m[0].Name != "offsets" || m[0].Key != "offset.storage.topic" || len(sample.Topics) != 3 {
		t.Errorf("missing %v of %v", m, sample.Topics)
	}
	names.Offset = names.Config
	if _, err := names.Look(t.Context(), l.probe.Target); err == nil {
		t.Error("two topics of one name were looked at")
	}
	if _, err := (preflight.ConnectTopics{}).Look(t.Context(), l.probe.Target); err == nil {
		t.Error("no topics were looked at")
	}
}

// If two members share an address, it is unknown which one runs the tasks.
func TestAMemberWhoseSessionHasNotTimedOutIsNotTakenForItsSuccessor(t *testing.T) {
	t.Parallel()
	g := preflight.ConnectGroup{Members: []preflight.ConnectMember{
		{ID: "a", URL: "http://one:8083/"}, {ID: "b", URL: "http://two:8083/"}, {ID: "c", URL: "http://one:8083/"}, {ID: "d", URL: "http://one:8083/"}, {ID: "e", URL: "::"},
	}}
	if got, want := g.MemberIDs(), map[string]string{"two:8083": "b"}; !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

// Behind a Service, the workers' URL is not an address that they advertise.
func TestFreshWorkersAreInTheOnlyGroupWithoutWork(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.must(l.client.Delete(t.Context(), connector))
	l.workerMember.url, l.workerMember.assigned.Assignment = "http://10.0.0.7:8083/", nil
	l.grow()
	l.together(l.member(l.target, "another-team", "http://10.9.9.9:8083/"))
	if looks, _ := l.probe.Survey(t.Context()).Surroundings.ConnectGroup.Get(); looks.Later.ID != "connect-cluster" {
		t.Errorf("the second reading is %+v, want one of group connect-cluster", looks.Later)
	}
	l.finds("worker/rebalancing")
}
