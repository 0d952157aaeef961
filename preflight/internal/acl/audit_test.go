package acl

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// recorder keeps the details of the findings.
type recorder struct {
	details []string
	skipped bool
}

func (r *recorder) Block(_, format string, args ...any) {
	r.details = append(r.details, fmt.Sprintf(format, args...))
}
func (r *recorder) Warn(scope, format string, args ...any) { r.Block(scope, format, args...) }
func (r *recorder) Info(scope, format string, args ...any) { r.Block(scope, format, args...) }
func (r *recorder) Saw(_, _ string, _ ...any)              {}
func (r *recorder) Unmade(scope string, why error)         { r.Block(scope, "%v", why) }
func (r *recorder) NotAsked()                              { r.skipped = true }

func TestAClusterACLOnlyAllowsCreatingTopics(t *testing.T) {
	allow := func(op kmsg.ACLOperation) *ACLs {
		return New([]kadm.DescribedACL{{
			Principal: "User:me", Host: "*", Type: kmsg.ACLResourceTypeCluster, Name: "kafka-cluster", Pattern: kadm.ACLPatternLiteral,
			Operation: op, Permission: kmsg.ACLPermissionTypeAllow,
		}})
	}
	topic := func(op kmsg.ACLOperation) Action { return Action{kmsg.ACLResourceTypeTopic, "orders", op} }
	if p := allow(kmsg.ACLOperationCreate).permitsPermission("User:me", topic(kmsg.ACLOperationCreate)); !p.allowedFromAllHosts() {
		t.Errorf("create: %+v", p)
	}
	if p := allow(kmsg.ACLOperationDescribe).permitsPermission("User:me", topic(kmsg.ACLOperationDescribe)); !p.refusedFromAllHosts() {
		t.Errorf("describe: %+v", p)
	}
	group := Action{kmsg.ACLResourceTypeGroup, "g", kmsg.ACLOperationCreate}
	if p := allow(kmsg.ACLOperationCreate).permitsPermission("User:me", group); !p.refusedFromAllHosts() {
		t.Errorf("create of a group: %+v", p)
	}
}

func TestThreeMissingACLsAreListed(t *testing.T) {
	on := Audit{Side: "source"}
	lacking := func(n int, p Permit) (all []missingPermissions) {
		for range n {
			all = append(all, missingPermissions{Permission: OnTopic("orders", kmsg.ACLOperationRead, Client{}), principal: "User:me", permit: p, ops: []kmsg.ACLOperation{kmsg.ACLOperationRead}, clients: []string{"consumer"}})
		}
		return all
	}
	text := func(n int, p Permit, open bool) string {
		var r recorder
		on.Open = open
		on.report("User:me", false, lacking(n, p), &r)
		return r.details[0]
	}
	refusedAll := Permit{Refused: []string{Any}}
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
	if got := text(1, Permit{Refused: []string{Any}, bare: true}, true); !strings.Contains(got, "the resource has no ACL") {
		t.Errorf("the resource has no ACL: %s", got)
	}
}

func TestACommandNamesTheServersWhereTheyAreKnown(t *testing.T) {
	for servers, want := range map[string]string{"": "<SOURCE>", "${env:SERVERS}": "<SOURCE>", "kafka:9092": "kafka:9092"} {
		on := Audit{Side: "source", Servers: servers}
		if got := on.Command("--add", nil, nil, kmsg.ACLResourceTypeTopic, "t", false); !strings.Contains(got, "--bootstrap-server "+want+" ") {
			t.Errorf("%q: %s", servers, got)
		}
	}
}

func TestACLsAreReadIfAPermissionMayBeNeeded(t *testing.T) {
	known := offsetmap.Known([]kadm.DescribedACL{})
	for name, c := range map[string]struct {
		on    Audit
		asked bool
	}{
		"nothing":                     {Audit{Side: "source", ACLs: known}, false},
		"nothing that would be known": {Audit{Side: "source", ACLs: known, Incomplete: errors.New("not read")}, true},
		"something":                   {Audit{Side: "source", ACLs: known, Needed: []Permission{OnTopic("orders", kmsg.ACLOperationRead, Client{})}}, true},
	} {
		var r recorder
		c.on.Judge(mm2config.Settings{}, &r)
		if r.skipped == c.asked {
			t.Errorf("%s: asked %v, want %v", name, !r.skipped, c.asked)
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
		"nothing stated":         {"", plain, anonymous, "security.protocol PLAINTEXT", false},
		"nothing stated or read": {"", tls, "", "", true},
		"stated as it is read":   {anonymous, plain, anonymous, "as configured", false},
		"stated otherwise":       {"User:you", plain, "User:you", "as configured; security.protocol PLAINTEXT says " + anonymous, false},
		"stated, and not read":   {"User:you", tls, "User:you", "as configured", false},
	} {
		user, from, err := Audit{Principal: c.stated}.principal(SourceConsumer, mm2config.Settings{Config: c.config})
		if user != c.user || from != c.from || (err != nil) != c.failed {
			t.Errorf("%s: %q, %q, %v; want %q, %q", name, user, from, err, c.user, c.from)
		}
	}
}

// Problems that one kafka-acls.sh command fixes are reported once.
func TestACLsThatOneCommandGrantsAreReportedTogether(t *testing.T) {
	read, write := OnTopic("orders", kmsg.ACLOperationRead, Client{what: "consumer"}), OnTopic("orders", kmsg.ACLOperationWrite, Client{what: "producer"})
	deny := func(host string) Permit {
		return Permit{Refused: []string{Any}, deny: &kadm.DescribedACL{Principal: "User:me", Host: host}}
	}
	refusedAll := Permit{Refused: []string{Any}}
	type one struct {
		need              Permission
		describeProducers string
		p                 Permit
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
		"on two topics":               {[]one{{read, "User:me", refusedAll}, {OnTopic("payments", kmsg.ACLOperationRead, Client{}), "User:me", refusedAll}}, 2},
		"one depends on the host":     {[]one{{read, "User:me", refusedAll}, {write, "User:me", Permit{Allowed: []string{"h"}, Refused: []string{Any}}}}, 2},
		"the same operation, by both": {[]one{{read, "User:me", refusedAll}, {read, "User:me", refusedAll}}, 1},
	} {
		var all []missingPermissions
		for _, one := range c.all {
			all = addMissing(all, one.need, one.describeProducers, one.p)
		}
		if len(all) != c.want {
			t.Errorf("%s: %d lines, want %d: %+v", name, len(all), c.want, all)
		}
	}
}
