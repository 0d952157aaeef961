package preflight

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/preflight/internal/acl"
)

// Permits lets broker tests compare the decisions of package acl with those of the brokers.
func Permits(list []kadm.DescribedACL, principal, host string, kind kmsg.ACLResourceType, name string, op kmsg.ACLOperation) bool {
	p := acl.New(list).Permits(principal, acl.Action{Kind: kind, Name: name, Op: op})
	if slices.Contains(p.Refused, host) {
		return false
	}
	return slices.Contains(p.Allowed, host) || slices.Contains(p.Allowed, acl.Any)
}
