package acl

import (
	"cmp"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// allow returns the command that grants the missing permissions.
func (on Audit) allow(l missingPermissions) string {
	name := cmp.Or(l.Prefix, strings.TrimSuffix(l.Name, Any), Any)
	prefixed := l.Prefix != "" || name != l.Name
	return on.Command("--add", []string{"--allow-principal", l.principal}, l.ops, l.Kind, name, prefixed)
}

// remove returns the command that removes a DENY ACL.
func (on Audit) remove(a kadm.DescribedACL) string {
	who := []string{"--deny-principal", a.Principal, "--deny-host", a.Host}
	return on.Command("--remove", who, []kmsg.ACLOperation{a.Operation}, a.Type, a.Name, a.Pattern == kadm.ACLPatternPrefixed)
}

// Command returns a kafka-acls.sh command, between backticks.
func (on Audit) Command(verb string, who []string, ops []kmsg.ACLOperation, kind kmsg.ACLResourceType, name string, prefixed bool) string {
	servers := escape.Argument(on.Servers)
	if on.Servers == "" || mm2config.Reference(on.Servers) != "" {
		servers = "<" + strings.ToUpper(on.Side) + ">" // package remedy fills it
	}
	args := append([]string{verb}, who...)
	for _, op := range ops {
		args = append(args, "--operation", Operations[op])
	}
	args = append(args, "--"+resources[kind])
	if kind != kmsg.ACLResourceTypeCluster {
		args = append(args, name)
	}
	if prefixed {
		args = append(args, "--resource-pattern-type", "prefixed")
	}
	for i, arg := range args {
		args[i] = escape.Argument(arg)
	}
	return "`kafka-acls.sh --bootstrap-server " + servers + " " + strings.Join(args, " ") + "`"
}

// resources and Operations are written as kafka-acls.sh takes them (AclCommand).
var (
	resources = map[kmsg.ACLResourceType]string{
		kmsg.ACLResourceTypeTopic: "topic", kmsg.ACLResourceTypeGroup: "group", kmsg.ACLResourceTypeTransactionalId: "transactional-id",
		kmsg.ACLResourceTypeCluster: "cluster",
	}
	Operations = map[kmsg.ACLOperation]string{
		kmsg.ACLOperationAll: "All", kmsg.ACLOperationRead: "Read", kmsg.ACLOperationWrite: "Write",
		kmsg.ACLOperationCreate: "Create", kmsg.ACLOperationDelete: "Delete", kmsg.ACLOperationDescribe: "Describe",
		kmsg.ACLOperationDescribeConfigs: "DescribeConfigs", kmsg.ACLOperationAlter: "Alter",
	}
)

// Names returns the names of operations, joined with "and".
func Names(ops []kmsg.ACLOperation) string {
	var names []string
	for _, op := range ops {
		names = append(names, Operations[op])
	}
	return strings.Join(names, " and ")
}
