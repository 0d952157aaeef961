package preflight

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/acl"
)

func measuredPartitions(n int) map[offsetmap.TopicPartition]offsetmap.Measured {
	out := map[offsetmap.TopicPartition]offsetmap.Measured{}
	for p := range n {
		out[offsetmap.TopicPartition{Topic: "orders", Partition: int32(p)}] = offsetmap.Measured{}
	}
	return out
}

// Offset syncs need ACLs only on the cluster where they are written. They need none if they
// are disabled, which is possible since 3.9.
func TestOffsetSyncsACLsAreCheckedOnTheClusterOfTheTopic(t *testing.T) {
	admin, producer := acl.SourceAdmin, acl.SourceProducer
	with := func(version string, config connectrest.Config) *Case {
		return &Case{
			policy: offsetmap.Known(mm2config.Policy{SourceAlias: "source", TargetAlias: "target", Separator: ".", InternalSeparator: "."}),
			Facts: Facts{
				Connector: offsetmap.Known(connectrest.ConnectorInfo{Config: config}),
				Plugins:   offsetmap.Known([]connectrest.PluginInfo{{Class: mirrorSource, Version: version}}),
			},
		}
	}
	for name, c := range map[string]struct {
		of   *Case
		set  connectrest.Config
		side string
		want string // topics
	}{
		"by default on the source":                  {with("4.3.1", nil), nil, "source", "mm2-offset-syncs.target.internal"},
		"and not on the target":                     {with("4.3.1", nil), nil, "target", ""},
		"on the target by word":                     {with("4.3.1", nil), connectrest.Config{"offset-syncs.topic.location": "target"}, "target", "mm2-offset-syncs.source.internal"},
		"and not on the source then":                {with("4.3.1", nil), connectrest.Config{"offset-syncs.topic.location": "target"}, "source", ""},
		"switched off":                              {with("3.9.0", nil), connectrest.Config{"emit.offset-syncs.enabled": "false"}, "source", ""},
		"switched off where that is not heeded":     {with("3.8.1", nil), connectrest.Config{"emit.offset-syncs.enabled": "false"}, "source", "mm2-offset-syncs.target.internal"},
		"switched on by word":                       {with("3.9.0", nil), connectrest.Config{"emit.offset-syncs.enabled": "true"}, "source", "mm2-offset-syncs.target.internal"},
		"by a switch that cannot be read":           {with("3.9.0", nil), connectrest.Config{"emit.offset-syncs.enabled": "${env:EMIT}"}, "source", ""},
		"at a place that cannot be read":            {with("4.3.1", nil), connectrest.Config{"offset-syncs.topic.location": "${env:WHERE}"}, "source", ""},
		"of a version that is not known":            {with("", nil), nil, "source", ""},
		"of a naming that is not known":             {&Case{Facts: with("4.3.1", nil).Facts}, nil, "source", ""},
		"of a naming and a version that are not so": {&Case{}, nil, "source", ""},
	} {
		var topics []string
		for _, right := range c.of.offsetSyncPermissions(mm2config.Settings{Config: c.set}, c.side, Cluster{}, admin, producer) {
			topics = append(topics, right.Name)
		}
		if c.want == "" && topics != nil || c.want != "" && (len(topics) == 0 || topics[0] != c.want) {
			t.Errorf("%s: rights on %q, want %q", name, topics, c.want)
		}
	}
}

// Without either cluster, or without the connector, other checks block.
func TestWhatIsAroundTheConfigNeedsTheConnectorAndBothClusters(t *testing.T) {
	for name, change := range map[string]func(f *Facts){
		"no connector":        func(f *Facts) { f.Connector = offsetmap.Absent[connectrest.ConnectorInfo]() },
		"target not reached":  func(f *Facts) { f.Target = offsetmap.NotKnown[Cluster](errors.New("down")) },
		"nothing was reached": func(f *Facts) { *f = Facts{Surroundings: f.Surroundings} },
	} {
		c := pairCase(nil, nil, nil)
		change(&c.Facts)
		r := Reporter{check: Check{ID: "a/b", Acceptable: offsetmap.Exact}}
		needsFacts(Facts.connectorAndClustersKnown, func(*Case, *Surroundings, *Reporter) {
			t.Errorf("%s: it was judged", name)
		})(c, &r)
		if !r.skipped {
			t.Errorf("%s: it was asked", name)
		}
	}
}

// ACLs are not checked for a missing topic. Another check reports the missing topic.
func TestTargetACLsAreCheckedForExistingTopics(t *testing.T) {
	missing := errors.New("missing")
	for name, c := range map[string]struct {
		there  Topic
		config connectrest.Config
		want   string
	}{
		"there":                           {Topic{Name: "a", Partitions: []int32{0}}, nil, "a+a+b+b"},
		"not there":                       {Topic{}, nil, "b+b"},
		"not read":                        {Topic{Name: "a", Partitions: []int32{0}, Err: missing}, nil, "b+b"},
		"with offsets of the connector's": {Topic{Name: "a", Partitions: []int32{0}}, connectrest.Config{"offsets.storage.topic": "own"}, "a+a+b+b+own+own"},
		"with an empty name for them":     {Topic{Name: "a", Partitions: []int32{0}}, connectrest.Config{"offsets.storage.topic": ""}, "a+a+b+b"},
		"with a name that cannot be read": {Topic{Name: "a", Partitions: []int32{0}}, connectrest.Config{"offsets.storage.topic": "${env:OWN}"}, "a+a+b+b"},
	} {
		asked := pairCase(nil, nil, c.config)
		target, _ := asked.Facts.Target.Get()
		target.Topics["a"] = c.there
		if name == "not there" {
			delete(target.Topics, "a")
		}
		permissions, err := asked.targetPermissions(mm2config.Settings{Config: c.config}, asked.Facts.Surroundings, target)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, r := range permissions {
			names = append(names, r.Name)
		}
		if got := strings.Join(names, "+"); got != c.want {
			t.Errorf("%s: rights on %s, want %s", name, got, c.want)
		}
	}
}

func TestConnectorsTasksAreAtLeastOneAndAtMostThePartitions(t *testing.T) {
	c := &Case{measured: measuredPartitions(3)}
	for value, want := range map[string]int{
		"1": 1, "2": 2, "3": 3, "4": 3, "0": 1, "-5": 1, "many": 1, "99999999999999999999": 1, "${env:TASKS}": 1,
	} {
		if got := c.tasks(mm2config.Settings{Config: connectrest.Config{"tasks.max": value}}); got != want {
			t.Errorf("tasks.max %s: %d, want %d", value, got, want)
		}
	}
	if got := c.tasks(mm2config.Settings{}); got != 1 {
		t.Errorf("tasks.max not set: %d, want 1", got)
	}
	if got := (&Case{}).tasks(mm2config.Settings{Config: connectrest.Config{"tasks.max": "5"}}); got != 1 {
		t.Errorf("no partition: %d, want 1", got)
	}
}

func TestAStatedPrincipalHasTypeAndName(t *testing.T) {
	t.Parallel()
	for p, want := range map[Principals]string{
		{}: "", {Source: "User:mm2", Target: "User:CN=mm2,O=x"}: "",
		{Source: "mm2"}:     `the principal on the source is "mm2", which is not TYPE:NAME, such as User:mm2`,
		{Target: ":mm2"}:    `the principal on the target is ":mm2", which is not TYPE:NAME, such as User:mm2`,
		{Target: "User:"}:   `the principal on the target is "User:", which is not TYPE:NAME, such as User:mm2`,
		{Target: "User:\n"}: "",
	} {
		got := ""
		if err := p.Check(); err != nil {
			got = err.Error()
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%+v: %s", p, d)
		}
	}
}
