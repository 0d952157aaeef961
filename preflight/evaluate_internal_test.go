package preflight

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestTheNamingIsThatOfTheConnectorElseOfTheGivenConfig(t *testing.T) {
	given := connectrest.Config{"replication.policy.class": mm2config.PolicyPackage + "IdentityReplicationPolicy", "source.cluster.alias": "s", "target.cluster.alias": "t"}
	if got := (Facts{Connector: offsetmap.Absent[connectrest.ConnectorInfo]()}).namingPolicy(); !got.IsAbsent() {
		t.Errorf("no connector, no config: %+v", got)
	}
	got, ok := (Facts{Connector: offsetmap.Absent[connectrest.ConnectorInfo](), given: given}).namingPolicy().Get()
	if !ok || !got.Identity {
		t.Errorf("no connector, a config: %+v %v", got, ok)
	}
	down := errors.New("down")
	if got := (Facts{Connector: offsetmap.NotKnown[connectrest.ConnectorInfo](down), given: given}).namingPolicy(); !errors.Is(got.Err(), down) {
		t.Errorf("a connector that is not known: %+v", got)
	}
}

func TestAnUnknownFactIsReportedWithItsReason(t *testing.T) {
	tp := offsetmap.TopicPartition{Topic: "orders"}
	c := &Case{Facts: Facts{GroupFacts: GroupFacts{unexplained: map[offsetmap.TopicPartition]error{tp: errors.New("gone")}}}}
	if got := c.whyUnexplained(flinkstate.Compared{TopicPartition: tp}); !strings.Contains(got, "could not be read: gone") {
		t.Errorf("not read: %q", got)
	}
	if got := c.whyUnexplained(flinkstate.Compared{TopicPartition: tp, Between: "records"}); got != "" {
		t.Errorf("read: %q", got)
	}
	if got := c.whyUnexplained(flinkstate.Compared{Topic: "other"}); got != "" {
		t.Errorf("nobody looked: %q", got)
	}
}

func TestTransactionalIDsAreForgottenWithinTheTimesOfAFile(t *testing.T) {
	end := time.Date(9999, 12, 30, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		ms    string
		known bool
	}{"on the last day": {"86400000", true}, "in the year after": {"172800000", false}, "as good as never": {"9223372036854775807", false}} {
		asked := &Case{
			Question: Question{Attestations: offsetmap.Attestations{SinkGuarantee: offsetmap.Attest(offsetmap.SinkExactlyOnce, "me", "seen")}},
			Facts: Facts{
				Flink:        offsetmap.Known(flinkrest.Evidence{Job: offsetmap.Known(flinkrest.JobSummary{End: offsetmap.Known(end)})}),
				Surroundings: &Surroundings{TargetBrokers: offsetmap.Known(map[int32]Settings{1: {keyIDExpiration: c.ms}})},
			},
		}
		var d deadlines
		asked.addTransactionalIDs(&d)
		if (d.first != nil) != c.known || d.reasons != nil {
			t.Errorf("%s: %+v %v, want one: %v", name, d.first, d.reasons, c.known)
		}
	}
}

func TestWhatIsNotKnownIsAddedWhereThereIsSomething(t *testing.T) {
	if and("") != "" || !strings.HasSuffix(and("the log"), "the log") {
		t.Errorf("%q, %q", and(""), and("the log"))
	}
}

func TestAGroupIsReadIfOneIsNamedAndTheSourceIsKnown(t *testing.T) {
	for name, c := range map[string]struct {
		group string
		facts Facts
	}{
		"no group":  {"", Facts{Source: offsetmap.Known(Cluster{})}},
		"no source": {"g", Facts{}},
		"neither":   {"", Facts{}},
	} {
		f := c.facts
		Probe{Group: c.group}.observeGroup(t.Context(), &f)
		if errors.Is(f.Group.Err(), errNoTopic) || f.GroupDescribed.IsAbsent() {
			t.Errorf("%s: it was looked at", name)
		}
	}
}

func TestNothingIsGoneOfWhatWasNotReadOrMeasured(t *testing.T) {
	five, err := offsetmap.Next(5)
	if err != nil {
		t.Fatal(err)
	}
	four, err := offsetmap.Next(4)
	if err != nil {
		t.Fatal(err)
	}
	tp := offsetmap.TopicPartition{Topic: "orders"}
	for name, c := range map[string]struct {
		next offsetmap.NextOffset
		rng  offsetmap.Range
		gone bool
	}{
		"before the log":  {four, offsetmap.Range{Start: five}, true},
		"at its start":    {five, offsetmap.Range{Start: five}, false},
		"never read":      {offsetmap.NextOffset{}, offsetmap.Range{Start: five}, false},
		"not measured":    {four, offsetmap.Range{}, false},
		"neither of both": {offsetmap.NextOffset{}, offsetmap.Range{}, false},
	} {
		f := Facts{Ranges: map[offsetmap.TopicPartition]offsetmap.Range{tp: c.rng}}
		if d, gone := f.firstDeleted([]offsetmap.Position{{TopicPartition: tp, Next: c.next}}); gone != c.gone {
			t.Errorf("%s: gone %v, want %v: %+v", name, gone, c.gone, d)
		}
	}
}

func TestALogIsLimitedBySizeWhereItsSettingsSaySo(t *testing.T) {
	for name, c := range map[string]struct {
		policy, ms, bytes string
		want              bool
	}{
		"limited": {"delete", "1000", "5", true}, "not limited": {"delete", "1000", "-1", false},
		"compacted": {"compact", "1000", "5", false}, "not to be read": {"delete", "x", "5", false},
	} {
		if got := (Settings{keyCleanup: c.policy, keyRetention: c.ms, keyRetentionBytes: c.bytes}).bySize(); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestWhyIsAddedToWhatCouldNotBeMade(t *testing.T) {
	tp := offsetmap.TopicPartition{Topic: "orders"}
	f := Facts{unmeasured: &kafkaread.UnmeasuredError{Partitions: map[offsetmap.TopicPartition]error{tp: errors.New("no leader")}}}
	findings := []offsetmap.Finding{
		{Check: "source/range-unknown", Scope: "orders-0", Detail: "x", Unmade: true},
		{Check: "source/range-unknown", Scope: "orders-0", Detail: "x"},
		{Check: "source/range-unknown", Scope: "orders", Detail: "x", Unmade: true},
		{Check: "source/range-unknown", Scope: "orders-1", Detail: "x", Unmade: true},
	}
	f.Explain(findings, func(topic string) string { return topic })
	for i, want := range []string{"x: no leader", "x", "x", "x"} {
		if findings[i].Detail != want {
			t.Errorf("%d: %q, want %q", i, findings[i].Detail, want)
		}
	}
}

// A config adds the existing, non-internal topics that it selects and the connector's current
// config does not.
func TestAConfigBringsWhatTheConnectorDoesNotCopyYet(t *testing.T) {
	config := func(topics string) connectrest.Config {
		return connectrest.Config{
			"topics": topics, "source.cluster.alias": "s", "target.cluster.alias": "t",
			"replication.policy.class": mm2config.PolicyPackage + "IdentityReplicationPolicy",
		}
	}
	facts := func() Facts {
		return Facts{
			Name: "mm2", Connector: offsetmap.Known(connectrest.ConnectorInfo{Name: "mm2", Config: config("a")}),
			Plugins: offsetmap.Known([]connectrest.PluginInfo{{Class: mirrorSource, Version: "4.3.1"}}),
			Source: offsetmap.Known(Cluster{Topics: map[string]Topic{
				"a": {Name: "a"}, "b": {Name: "b"}, "inner": {Name: "inner", Internal: true},
				"gone": {Name: "gone", Err: kerr.UnknownTopicOrPartition}, "other": {Name: "other"},
			}}),
			Status: offsetmap.Known(connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateRunning}}),
		}
	}
	got, err := facts().NewlyCopied(config("a,b,inner,gone"))
	if err != nil || !slices.Equal(got, []string{"b"}) {
		t.Errorf("%q, %v, want b alone", got, err)
	}
	for name, c := range map[string]struct {
		change func(*Case)
		want   int
	}{
		"another config":          {func(*Case) {}, 1},
		"no config":               {func(c *Case) { c.Question.Config = nil }, 0},
		"a state that is unknown": {func(c *Case) { c.Facts.Status = offsetmap.NotKnown[connectrest.Status](errors.New("down")) }, 0},
		"a connector that is idle": {func(c *Case) {
			c.Facts.Status = offsetmap.Known(connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateStopped}})
		}, 0},
	} {
		asked := &Case{Facts: facts(), Question: Question{Config: config("a,b")}}
		c.change(asked)
		r := *reporterOf("connector/topics-widened")
		if builtIn[r.check.ID](asked, &r); len(r.findings) != c.want {
			t.Errorf("%s: %v, want %d", name, r.findings, c.want)
		}
	}
}

// The worker's own permissions are required only on the cluster that is known to be the
// worker's.
func TestTheWorkersACLsAreCheckedOnItsOwnCluster(t *testing.T) {
	down := errors.New("down")
	worker := func(id string) offsetmap.Fact[connectrest.WorkerInfo] {
		return offsetmap.Known(connectrest.WorkerInfo{KafkaClusterID: id})
	}
	cluster := func(id string) offsetmap.Fact[Cluster] { return offsetmap.Known(Cluster{ClusterID: id}) }
	group := offsetmap.Known(ConnectLooks{First: ConnectGroup{ID: "connect"}})
	for name, c := range map[string]struct {
		worker offsetmap.Fact[connectrest.WorkerInfo]
		on     offsetmap.Fact[Cluster]
		group  offsetmap.Fact[ConnectLooks]
		want   int
	}{
		"on its own cluster":           {worker("t"), cluster("t"), group, 1},
		"on another one":               {worker("s"), cluster("t"), group, 0},
		"of a worker that is unknown":  {offsetmap.NotKnown[connectrest.WorkerInfo](down), cluster(""), group, 0},
		"on a cluster that is unknown": {worker(""), offsetmap.NotKnown[Cluster](down), group, 0},
		"of a group that is unknown":   {worker("t"), cluster("t"), offsetmap.NotKnown[ConnectLooks](down), 0},
		"where no id is told":          {worker(""), cluster(""), group, 0},
	} {
		asked := &Case{Facts: Facts{Worker: c.worker}}
		if got := asked.workerPermissions(&Surroundings{ConnectGroup: c.group}, c.on); len(got) != c.want {
			t.Errorf("%s: %+v, want %d", name, got, c.want)
		}
	}
}
