package preflight

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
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
	admin, producer := clientOf{what: "admin"}, clientOf{what: "producer"}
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
			topics = append(topics, right.name)
		}
		if c.want == "" && topics != nil || c.want != "" && (len(topics) == 0 || topics[0] != c.want) {
			t.Errorf("%s: rights on %q, want %q", name, topics, c.want)
		}
	}
}

func TestAClusterACLOnlyAllowsCreatingTopics(t *testing.T) {
	allow := func(op kmsg.ACLOperation) *acls {
		return newACLs([]kadm.DescribedACL{{
			Principal: "User:me", Host: "*", Type: kmsg.ACLResourceTypeCluster, Name: "kafka-cluster", Pattern: kadm.ACLPatternLiteral,
			Operation: op, Permission: kmsg.ACLPermissionTypeAllow,
		}})
	}
	topic := func(op kmsg.ACLOperation) action { return action{kmsg.ACLResourceTypeTopic, "orders", op} }
	if p := allow(kmsg.ACLOperationCreate).permitsPermission("User:me", topic(kmsg.ACLOperationCreate)); !p.allowedFromAllHosts() {
		t.Errorf("create: %+v", p)
	}
	if p := allow(kmsg.ACLOperationDescribe).permitsPermission("User:me", topic(kmsg.ACLOperationDescribe)); !p.refusedFromAllHosts() {
		t.Errorf("describe: %+v", p)
	}
	group := action{kmsg.ACLResourceTypeGroup, "g", kmsg.ACLOperationCreate}
	if p := allow(kmsg.ACLOperationCreate).permitsPermission("User:me", group); !p.refusedFromAllHosts() {
		t.Errorf("create of a group: %+v", p)
	}
}

func TestThreeMissingACLsAreListed(t *testing.T) {
	on := clusterACLCheck{name: "source"}
	lacking := func(n int, p permit) (all []missingPermissions) {
		for range n {
			all = append(all, missingPermissions{permission: onTopic("orders", kmsg.ACLOperationRead, clientOf{}), principal: "User:me", permit: p, ops: []kmsg.ACLOperation{kmsg.ACLOperationRead}, clients: []string{"consumer"}})
		}
		return all
	}
	text := func(n int, p permit, open bool) string {
		r := Reporter{check: Check{ID: "a/b", Acceptable: offsetmap.Exact}}
		on.open = open
		on.report("User:me", false, lacking(n, p), &r)
		return r.findings[0].Detail
	}
	refusedAll := permit{refused: []string{aclAny}}
	for n, more := range map[int]string{1: "", 3: "", 4: "and the same for 1 more resource", 5: "and the same for 2 more resources"} {
		got := text(n, refusedAll, false)
		if strings.Count(got, "is not granted by any ACL") != min(n, 3) || strings.Contains(got, "more resource") != (more != "") || !strings.HasSuffix(got, more) {
			t.Errorf("%d: %s", n, got)
		}
	}
	// allow.everyone.if.no.acl.found applies only to resources without any ACL.
	if got := text(1, refusedAll, true); strings.Contains(got, "the resource has no ACL") {
		t.Errorf("an ACL of somebody else is on it: %s", got)
	}
	if got := text(1, permit{refused: []string{aclAny}, bare: true}, true); !strings.Contains(got, "the resource has no ACL") {
		t.Errorf("the resource has no ACL: %s", got)
	}
}

func TestACommandNamesTheServersWhereTheyAreKnown(t *testing.T) {
	for servers, want := range map[string]string{"": "<SOURCE>", "${env:SERVERS}": "<SOURCE>", "kafka:9092": "kafka:9092"} {
		on := clusterACLCheck{name: "source", servers: servers}
		if got := on.line("--add", nil, nil, kmsg.ACLResourceTypeTopic, "t", kadm.ACLPatternLiteral); !strings.Contains(got, "--bootstrap-server "+want+" ") {
			t.Errorf("%q: %s", servers, got)
		}
	}
}

func TestACLsAreReadIfAPermissionMayBeNeeded(t *testing.T) {
	known := offsetmap.Known([]kadm.DescribedACL{})
	for name, c := range map[string]struct {
		on    clusterACLCheck
		asked bool
	}{
		"nothing":                     {clusterACLCheck{name: "source", acls: known}, false},
		"nothing that would be known": {clusterACLCheck{name: "source", acls: known, incomplete: errors.New("not read")}, true},
		"something":                   {clusterACLCheck{name: "source", acls: known, needed: []permission{onTopic("orders", kmsg.ACLOperationRead, clientOf{})}}, true},
	} {
		r := Reporter{check: Check{ID: "a/b", Acceptable: offsetmap.Exact}}
		c.on.judge(mm2config.Settings{}, &r)
		if r.skipped == c.asked {
			t.Errorf("%s: asked %v, want %v", name, !r.skipped, c.asked)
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
		needsSurroundingsAndConfig(func(*Case, mm2config.Settings, *Surroundings, Cluster, Cluster, *Reporter) {
			t.Errorf("%s: it was judged", name)
		})(c, &r)
		if !r.skipped {
			t.Errorf("%s: it was asked", name)
		}
	}
}

func TestAStatedPrincipalWinsOverWhatTheConfigSays(t *testing.T) {
	plain := connectrest.Config{}
	tls := connectrest.Config{"source.cluster.security.protocol": "SSL"}
	for name, c := range map[string]struct {
		stated     string
		config     connectrest.Config
		user, from string
		failed     bool
	}{
		"nothing stated":         {"", plain, aclAnonymous, "security.protocol PLAINTEXT", false},
		"nothing stated or read": {"", tls, "", "", true},
		"stated as it is read":   {aclAnonymous, plain, aclAnonymous, "as configured", false},
		"stated otherwise":       {"User:you", plain, "User:you", "as configured; security.protocol PLAINTEXT says " + aclAnonymous, false},
		"stated, and not read":   {"User:you", tls, "User:you", "as configured", false},
	} {
		user, from, err := clusterACLCheck{statedPrincipal: c.stated}.principal(sourceConsumer, mm2config.Settings{Config: c.config})
		if user != c.user || from != c.from || (err != nil) != c.failed {
			t.Errorf("%s: %q, %q, %v; want %q, %q", name, user, from, err, c.user, c.from)
		}
	}
}

// Problems that one kafka-acls.sh command fixes are reported once.
func TestACLsThatOneCommandGrantsAreReportedTogether(t *testing.T) {
	read, write := onTopic("orders", kmsg.ACLOperationRead, clientOf{what: "consumer"}), onTopic("orders", kmsg.ACLOperationWrite, clientOf{what: "producer"})
	deny := func(host string) permit {
		return permit{refused: []string{aclAny}, deny: &kadm.DescribedACL{Principal: "User:me", Host: host}}
	}
	refusedAll := permit{refused: []string{aclAny}}
	type one struct {
		need              permission
		describeProducers string
		p                 permit
	}
	for name, c := range map[string]struct {
		all  []one
		want int
	}{
		"two operations":              {[]one{{read, "User:me", refusedAll}, {write, "User:me", refusedAll}}, 1},
		"by the same denial":          {[]one{{read, "User:me", deny("*")}, {write, "User:me", deny("*")}}, 1},
		"by two denials":              {[]one{{read, "User:me", deny("*")}, {write, "User:me", deny("h")}}, 2},
		"one is denied":               {[]one{{read, "User:me", deny("*")}, {write, "User:me", refusedAll}}, 2},
		"the other one is denied":     {[]one{{read, "User:me", refusedAll}, {write, "User:me", deny("*")}}, 2},
		"of two principals":           {[]one{{read, "User:me", refusedAll}, {write, "User:you", refusedAll}}, 2},
		"on two topics":               {[]one{{read, "User:me", refusedAll}, {onTopic("payments", kmsg.ACLOperationRead, clientOf{}), "User:me", refusedAll}}, 2},
		"one depends on the host":     {[]one{{read, "User:me", refusedAll}, {write, "User:me", permit{allowed: []string{"h"}, refused: []string{aclAny}}}}, 2},
		"the same operation, by both": {[]one{{read, "User:me", refusedAll}, {read, "User:me", refusedAll}}, 1},
	} {
		var all []missingPermissions
		for _, one := range c.all {
			all = clusterACLCheck{}.add(all, one.need, one.describeProducers, one.p)
		}
		if len(all) != c.want {
			t.Errorf("%s: %d lines, want %d: %+v", name, len(all), c.want, all)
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
			names = append(names, r.name)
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
