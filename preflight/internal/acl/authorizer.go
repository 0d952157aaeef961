// Package acl knows Kafka's ACLs: how the built-in authorizers decide, which principal a connector's
// client has, what the brokers allow this client, and which kafka-acls.sh command grants a permission.
// Package preflight says which permissions a migration needs.
package acl

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The ACL wildcards for any name, host or user (StandardAuthorizerData).
const (
	Any       = "*"
	anyone    = "User:*"
	anonymous = "User:ANONYMOUS" // the principal of an unauthenticated connection (KafkaPrincipal)
)

// Action is an operation on one resource, which is identified by its full name.
type Action struct {
	Kind kmsg.ACLResourceType
	Name string
	Op   kmsg.ACLOperation
}

// Permit is the decision of a cluster's ACLs for one action.
type Permit struct {
	// The sorted hosts from which the action is allowed and refused. Any represents
	// all hosts that no ACL names.
	Allowed, Refused []string
	// deny is an ACL that denies the action, if there is one.
	deny *kadm.DescribedACL
	// bare means that the resource has no ACL. Then allow.everyone.if.no.acl.found
	// decides, and its default is to deny.
	bare bool
}

func (p Permit) allowedFromAllHosts() bool { return len(p.Refused) == 0 }
func (p Permit) refusedFromAllHosts() bool { return len(p.Allowed) == 0 }

// ACLs indexes a cluster's ACLs the way its brokers look them up.
type ACLs struct {
	all  table            // the ACLs of all principals
	user map[string]table // by principal: its own ACLs and the wildcard ACLs
	list []kadm.DescribedACL
}

// table finds the ACLs on a resource: those on its name, those on every name, and
// those on a prefix.
type table struct {
	literal  map[resource][]kadm.DescribedACL
	prefixed map[kmsg.ACLResourceType][]kadm.DescribedACL
}

type resource struct {
	kind kmsg.ACLResourceType
	name string
}

// New indexes the ACLs that a cluster lists.
func New(list []kadm.DescribedACL) *ACLs {
	everybody := func(kadm.DescribedACL) bool { return true }
	return &ACLs{all: newTable(list, everybody), user: map[string]table{}, list: list}
}

func newTable(list []kadm.DescribedACL, of func(kadm.DescribedACL) bool) table {
	t := table{literal: map[resource][]kadm.DescribedACL{}, prefixed: map[kmsg.ACLResourceType][]kadm.DescribedACL{}}
	for _, a := range list {
		switch {
		case !of(a):
		case a.Pattern == kadm.ACLPatternLiteral:
			at := resource{a.Type, a.Name}
			t.literal[at] = append(t.literal[at], a)
		case a.Pattern == kadm.ACLPatternPrefixed:
			t.prefixed[a.Type] = append(t.prefixed[a.Type], a)
		}
	}
	return t
}

// on returns the ACLs on a resource.
func (t table) on(kind kmsg.ACLResourceType, name string) []kadm.DescribedACL {
	out := slices.Clone(t.literal[resource{kind, name}])
	if name != Any {
		out = append(out, t.literal[resource{kind, Any}]...)
	}
	for _, a := range t.prefixed[kind] {
		if strings.HasPrefix(name, a.Name) {
			out = append(out, a)
		}
	}
	return out
}

// Permits returns the hosts from which a principal, such as "User:mm2", may perform an action.
// It follows StandardAuthorizer and the older AclAuthorizer: one DENY overrides every ALLOW,
// and an action with neither is denied. Super users do not appear in ACLs.
func (a *ACLs) Permits(principal string, do Action) Permit {
	own, known := a.user[principal]
	if !known {
		own = newTable(a.list, func(one kadm.DescribedACL) bool { return one.Principal == principal || one.Principal == anyone })
		a.user[principal] = own
	}
	p := Permit{bare: len(a.all.on(do.Kind, do.Name)) == 0}
	matching := slices.DeleteFunc(own.on(do.Kind, do.Name), func(one kadm.DescribedACL) bool { return !covers(one, do.Op) })
	hosts := []string{Any}
	for _, one := range matching {
		hosts = append(hosts, one.Host)
	}
	for _, host := range slices.Compact(slices.Sorted(slices.Values(hosts))) {
		allow := false
		var deny *kadm.DescribedACL
		for i, one := range matching {
			switch {
			case one.Host != Any && one.Host != host:
			case one.Permission == kmsg.ACLPermissionTypeAllow:
				allow = true
			default: // any other permission type counts as a denial
				deny = &matching[i]
			}
		}
		if allow && deny == nil {
			p.Allowed = append(p.Allowed, host)
			continue
		}
		p.Refused = append(p.Refused, host)
		if deny != nil {
			p.deny = deny
		}
	}
	return p
}

// covers reports whether an ACL applies to an operation. Allowing Read, Write, Delete or
// Alter implies Describe, and allowing AlterConfigs implies DescribeConfigs. A denial
// applies only to its own operation.
func covers(a kadm.DescribedACL, op kmsg.ACLOperation) bool {
	if a.Operation == kmsg.ACLOperationAll || a.Operation == op {
		return true
	}
	return a.Permission == kmsg.ACLPermissionTypeAllow && slices.Contains(impliedBy[op], a.Operation)
}

// impliedBy lists, for an operation, the other operations whose permission includes it.
var impliedBy = map[kmsg.ACLOperation][]kmsg.ACLOperation{
	kadm.OpDescribe:        {kadm.OpRead, kadm.OpWrite, kadm.OpDelete, kadm.OpAlter},
	kadm.OpDescribeConfigs: {kadm.OpAlterConfigs},
}

// permitsPermission is like Permits, but also accepts Create on the cluster for creating a topic.
func (a *ACLs) permitsPermission(principal string, do Action) Permit {
	p := a.Permits(principal, do)
	if do.Kind == kmsg.ACLResourceTypeTopic && do.Op == kmsg.ACLOperationCreate && !p.allowedFromAllHosts() {
		if onCluster := a.Permits(principal, Action{kmsg.ACLResourceTypeCluster, "kafka-cluster", do.Op}); onCluster.allowedFromAllHosts() {
			return onCluster
		}
	}
	return p
}

// names reports whether any ACL names the principal explicitly.
func (a *ACLs) names(principal string) bool {
	return slices.ContainsFunc(a.list, func(one kadm.DescribedACL) bool { return one.Principal == principal })
}

// Refuses reports whether a principal may not perform an action from any host.
func (a *ACLs) Refuses(principal string, do Action) bool {
	return a.permitsPermission(principal, do).refusedFromAllHosts()
}
