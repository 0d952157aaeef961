package acl

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Reporter collects the findings of one check. preflight.Reporter implements and documents it.
type Reporter interface {
	Block(scope, format string, args ...any)
	Warn(scope, format string, args ...any)
	Info(scope, format string, args ...any)
	Saw(scope, format string, args ...any)
	Unmade(scope string, why error)
	NotAsked()
}

// An Audit compares the permissions that a connector needs on one cluster with that cluster's ACLs.
type Audit struct {
	Side       string // source or target
	ACLs       offsetmap.Fact[[]kadm.DescribedACL]
	Authorizer string // the class that the brokers name, if any
	Open       bool   // allow.everyone.if.no.acl.found is set, but the brokers hide its value
	Principal  string // as the user has stated it, if at all
	Servers    string // for the commands
	Needed     []Permission
	Incomplete error // why any further required permissions are unknown
	// Selects reports whether the connector would use a topic of this cluster. If it is set, a denial on
	// such a topic also counts against a permission on every topic with a prefix.
	Selects func(topic string) bool
}

// Permission is a permission that one of the connector's clients needs.
type Permission struct {
	Action
	By Client
	// Prefix is the common prefix if this name is one of several, and empty otherwise.
	Prefix string
}

// Need returns the permission of a client for an operation on a resource.
func Need(by Client, kind kmsg.ACLResourceType, name string, op kmsg.ACLOperation) Permission {
	return Permission{Action: Action{kind, name, op}, By: by}
}

// OnTopic returns a permission on a topic. A name that ends with [Any] stands for every topic with
// that prefix. No topic has such a name, so only an ACL on a prefix or on all topics grants it.
func OnTopic(name string, op kmsg.ACLOperation, by Client) Permission {
	return Need(by, kmsg.ACLResourceTypeTopic, name, op)
}

// Scope names the resource, or the common prefix of several resources.
func (r Permission) Scope() string { return Scope(r.Kind, cmp.Or(r.Prefix, r.Name)) }

// Scope names a resource as the scope of a finding.
func Scope(kind kmsg.ACLResourceType, name string) string {
	return resources[kind] + ":" + escape.Name(name)
}

// authorizers lists the authorizers whose rules the type acls implements.
var authorizers = []string{
	"org.apache.kafka.metadata.authorizer.StandardAuthorizer",
	"kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer",
}

// Judge reports the missing permissions of the clients that the config describes.
func (on Audit) Judge(s mm2config.Settings, r Reporter) {
	if len(on.Needed) == 0 && on.Incomplete == nil {
		r.NotAsked() // source/topic-missing, target/topic-missing
		return
	}
	list, known := on.ACLs.Get()
	class := on.Authorizer
	err := on.ACLs.Err()
	_, refused := errors.AsType[*kerr.Error](err)
	switch {
	case errors.Is(err, kerr.SecurityDisabled):
		r.Info("", "the %s's brokers have no authorizer, so every client that can connect has full access", on.Side)
		return
	case refused && !kerr.IsRetriable(err): // this client is denied, or the authorizer keeps no ACLs
		r.Warn("", "not proven: the %s's brokers do not list their ACLs: %v", on.Side, err)
		return
	case !known:
		r.Unmade("", err)
		return
	case class != "" && !slices.Contains(authorizers, class):
		r.Warn("", "not proven: the %s's brokers have the authorizer %s, whose rules this program does not know", on.Side, class)
		return
	case len(list) == 0:
		r.Warn("", "not proven: the %s's brokers list no ACLs, so either only super users have access or all users do (allow.everyone.if.no.acl.found)", on.Side)
		return
	}
	r.Saw("", "the %s's brokers list %d ACLs; the authorizer is %s", on.Side, len(list), cmp.Or(class, "not reported"))
	on.checkPermissions(New(list), s, r)
}

func (on Audit) checkPermissions(all *ACLs, s mm2config.Settings, r Reporter) {
	var unattributed []string
	counts := map[string]int{}
	lacking, unnamed := map[string][]missingPermissions{}, map[string]bool{} // by scope
	for _, need := range on.Needed {
		principal, from, err := on.principal(need.By, s)
		if err != nil {
			if text := fmt.Sprintf("%s: %v", need.By.what, err); need.By.what != Worker.what && !slices.Contains(unattributed, text) {
				unattributed = append(unattributed, text)
			}
			continue
		}
		counts[escape.Name(principal)+" ("+from+")"]++
		p := on.permits(all, principal, need.Action)
		if p.allowedFromAllHosts() {
			continue
		}
		scope := need.Scope()
		if !all.names(principal) {
			scope = escape.Name(principal)
			unnamed[scope] = true
		}
		lacking[scope] = addMissing(lacking[scope], need, principal, p)
	}
	for who, n := range collect.InOrder(counts) {
		r.Saw("", "%s of %s", english.Count(n, "permission"), who)
	}
	if on.Incomplete != nil {
		unattributed = append(unattributed, on.Incomplete.Error())
	}
	if len(unattributed) > 0 {
		r.Warn("", "not proven: the principal is unknown for %s", strings.Join(unattributed, "; "))
	}
	for scope, missing := range lacking { // package preflight sorts the findings
		on.report(scope, unnamed[scope], missing, r)
	}
}

// permits decides about an action. On every topic with a prefix, the action must also be allowed
// for each longer name that an ACL denies and that the connector selects.
func (on Audit) permits(all *ACLs, principal string, do Action) Permit {
	p := all.permitsPermission(principal, do)
	prefix, several := strings.CutSuffix(do.Name, Any)
	if !several || on.Selects == nil {
		return p
	}
	for _, one := range all.list {
		denies := one.Type == do.Kind && one.Permission == kmsg.ACLPermissionTypeDeny
		if denies && p.allowedFromAllHosts() && strings.HasPrefix(one.Name, prefix) && on.Selects(one.Name) {
			do.Name = one.Name
			p = all.permitsPermission(principal, do)
		}
	}
	return p
}

// principal returns a client's principal and where it came from.
func (on Audit) principal(by Client, s mm2config.Settings) (principal, from string, err error) {
	principal, from, err = by.Identify(s)
	if on.Principal == "" {
		return principal, from, err
	}
	if err == nil && principal != on.Principal {
		return on.Principal, "as configured; " + from + " says " + escape.Name(principal), nil
	}
	return on.Principal, "as configured", nil
}

// missingPermissions lists the permissions that a principal lacks, or may lack, on one resource.
type missingPermissions struct {
	Permission
	principal string
	permit    Permit
	ops       []kmsg.ACLOperation
	clients   []string
}

// addMissing records a permission that a principal lacks.
func addMissing(all []missingPermissions, need Permission, principal string, p Permit) []missingPermissions {
	i := slices.IndexFunc(all, func(l missingPermissions) bool {
		same := reflect.DeepEqual(l.permit.deny, p.deny)
		return same && l.principal == principal && l.Scope() == need.Scope() && l.permit.refusedFromAllHosts() == p.refusedFromAllHosts()
	})
	if i < 0 {
		i = len(all)
		all = append(all, missingPermissions{Permission: need, principal: principal, permit: p})
	}
	l := &all[i]
	if !slices.Contains(l.ops, need.Op) {
		l.ops = append(l.ops, need.Op)
	}
	if !slices.Contains(l.clients, need.By.what) {
		l.clients = append(l.clients, need.By.what)
	}
	return all
}

// report reports the missing permissions in one scope, with the commands that fix them. If
// no ACL names the principal, the scope is the principal.
func (on Audit) report(scope string, unnamed bool, lacking []missingPermissions, r Reporter) {
	const most = 3
	var texts []string
	blocks := false
	for _, l := range lacking {
		mayBeOpen := l.permit.bare && on.Open
		if l.permit.refusedFromAllHosts() && !mayBeOpen {
			blocks = true
		}
		if len(texts) < most {
			texts = append(texts, on.text(l))
		}
	}
	if n := len(lacking) - most; n > 0 {
		texts = append(texts, "and the same for "+english.Count(n, "more resource"))
	}
	text := strings.Join(texts, "; ")
	switch {
	case blocks && unnamed:
		r.Block(scope, "no ACL names this principal, so it is either a super user (which no API shows) or lacks the permissions that the connector needs: %s", text)
	case blocks:
		r.Block(scope, "%s", text)
	default:
		r.Warn(scope, "not proven: %s", text)
	}
}

func (on Audit) text(l missingPermissions) string {
	what := fmt.Sprintf("%s on %s for %s (%s)", Names(l.ops), l.Scope(), escape.Name(l.principal), english.Join(l.clients))
	switch p := l.permit; {
	case p.refusedFromAllHosts() && p.deny != nil:
		return fmt.Sprintf("%s is denied; remove the denial with %s", what, on.remove(*p.deny))
	case p.refusedFromAllHosts() && p.bare && on.Open:
		return fmt.Sprintf("%s depends on allow.everyone.if.no.acl.found, because the resource has no ACL, and the brokers hide the value of that setting; to be sure, grant it with %s",
			what, on.allow(l))
	case p.refusedFromAllHosts():
		return fmt.Sprintf("%s is not granted by any ACL: %s", what, on.allow(l))
	default:
		return fmt.Sprintf("%s depends on the host (allowed from %s, not from %s), and the workers' hosts are unknown; %s allows it from every host, unless an ACL denies it",
			what, hosts(p.Allowed), hosts(p.Refused), on.allow(l))
	}
}

func hosts(names []string) string {
	var out []string
	for _, name := range names {
		if name == Any {
			name = "any other"
		}
		out = append(out, escape.Name(name))
	}
	return english.Join(out)
}
