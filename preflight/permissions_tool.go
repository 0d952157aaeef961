package preflight

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/acl"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// ToolNeeds lists the resources that flinkmm2's own Kafka clients access. [ConnectNeeds] is
// its counterpart for the connector.
type ToolNeeds struct {
	// Topics maps each source topic to its name on the target.
	Topics map[string]string
	// Prefixes maps the prefix of each topic pattern to the prefix on the target. The prefix ""
	// stands for all topics.
	Prefixes map[string]string
	// Group is the Flink job's consumer group, if there is one.
	Group string
	// ConnectTopics lists the Connect workers' internal topics.
	ConnectTopics []string
	// Lock is the transactional id of the Kafka lock, if one is used.
	Lock string
}

// A ToolRight is a set of operations on one resource that flinkmm2's own clients need.
type ToolRight struct {
	Resource   kmsg.ACLResourceType
	Name       string // * means all; a placeholder such as <CONNECT-GROUP> means that the name is unknown
	Operations []kmsg.ACLOperation
	// Prefixed means that the right applies to every name that begins with Name.
	Prefixed bool `json:",omitempty"`
	// For says what the operations are needed for.
	For string
	// Only names the step or the case that needs the operations, if only one does.
	Only string
}

// ToolRights returns the minimum ACLs that the steps need on each cluster. They are
// read-only, except those for the lock's transactional id and those with [ToolRight.Only] set.
func ToolRights(n ToolNeeds) (source, target []ToolRight) {
	const records, later = "offsets, retention, and records for the delivery check and the proof", "the topics of the pattern"
	source = []ToolRight{
		right(kmsg.ACLResourceTypeCluster, "kafka-cluster", "ACLs, log dirs, groups and broker configs", opDescribe, opDescribeConfigs),
		right(ofTransactionalID, acl.Any, "open transactions", opDescribe),
	}
	target = slices.Clone(source)
	for name, copied := range collect.InOrder(n.Topics) {
		source = append(source, right(ofTopic, name, records, opDescribe, opRead, opDescribeConfigs))
		target = append(target, right(ofTopic, cmp.Or(copied, name), records, opDescribe, opRead, opDescribeConfigs))
	}
	for prefix, copied := range collect.InOrder(n.Prefixes) {
		source = append(source, topicsWith(prefix, later, opDescribe, opRead, opDescribeConfigs))
		target = append(target, topicsWith(copied, later, opDescribe, opRead, opDescribeConfigs))
	}
	if n.Group != "" {
		source = append(source,
			right(ofGroup, n.Group, "the Flink job's committed offsets", opDescribe),
			right(ofGroup, n.Group, "committing the rollback offsets", opRead).only("a rollback to the group"))
	}
	target = append(target, right(ofGroup, acl.Any, "the workers' group, the consumers of a drain, and the check that no group's offsets were synchronized", opDescribe))
	for _, name := range collect.SortedUnique(n.ConnectTopics) {
		target = append(target,
			right(ofTopic, name, "the configs of the workers' internal topics", opDescribe, opDescribeConfigs),
			right(ofTopic, name, "creating the topic if it is missing", opCreate).only("flinkmm2 topics --create"))
	}
	if n.Lock != "" {
		target = append(target, right(ofTransactionalID, n.Lock, "lock.kafka", opDescribe, opWrite))
	}
	return source, target
}

func right(kind kmsg.ACLResourceType, name, purpose string, ops ...kmsg.ACLOperation) ToolRight {
	return ToolRight{Resource: kind, Name: name, For: purpose, Operations: ops}
}

func (r ToolRight) only(when string) ToolRight {
	r.Only = when
	return r
}

// topicsWith returns a right on all topics with the prefix.
func topicsWith(prefix, purpose string, ops ...kmsg.ACLOperation) ToolRight {
	r := right(ofTopic, cmp.Or(prefix, acl.Any), purpose, ops...)
	r.Prefixed = prefix != ""
	return r
}

// example returns a name that the right applies to. For a prefix or all topics, no literal ACL is
// likely to have it.
func (r ToolRight) example() string {
	allTopics := r.Name == acl.Any && r.Resource == ofTopic
	if r.Prefixed || allTopics {
		return strings.TrimPrefix(r.Name, acl.Any) + "any-later-name"
	}
	return r.Name
}

// unknownConnectGroup is the placeholder for the workers' group.id.
const unknownConnectGroup = "<CONNECT-GROUP>"

// String returns the operations and the resource, such as "Describe and Read on topic:orders".
func (r ToolRight) String() string {
	text := acl.Names(r.Operations) + " on " + acl.Scope(r.Resource, r.Name)
	if r.Prefixed {
		text += "*"
	}
	return text
}

// Allow returns the kafka-acls.sh command that grants r to a principal, such as User:me. The
// side is "source" or "target". The cluster address is a placeholder for [Names.Fill].
func (r ToolRight) Allow(side, principal string) string {
	principal = cmp.Or(principal, UnknownPrincipal)
	line := acl.Audit{Side: side}.Command("--add", []string{"--allow-principal", principal}, r.Operations, r.Resource, r.Name, r.Prefixed)
	for _, word := range []string{principal, r.Name} { // a placeholder is not quoted, so that a shell does not run the command
		if rest := remedy.Placeholder.ReplaceAllString(word, "x"); rest != word && escape.Argument(rest) == rest {
			line = strings.ReplaceAll(line, escape.Argument(word), word)
		}
	}
	return line
}

// LackingToolRights asks the brokers which of the permissions the client lacks (KIP-430). Each
// element of the return value named lacking lists only the missing operations. The return
// value named unseen lists the permissions that could not be checked: those on missing topics,
// on placeholder names, and on transactional ids, unless the brokers refuse to describe
// the id.
func LackingToolRights(ctx context.Context, brokers kmsg.Requestor, permissions []ToolRight) (lacking, unseen []ToolRight, err error) {
	var names []string
	for _, r := range permissions {
		if r.Resource == ofTopic {
			names = append(names, r.example())
		}
	}
	topics, err := acl.OnTopics(ctx, brokers, names)
	if err != nil {
		return nil, nil, err
	}
	for _, r := range permissions {
		var has int32
		var known bool
		switch {
		case r.Resource == ofTopic:
			has, known = topics[r.example()]
		case r.Resource == kmsg.ACLResourceTypeCluster:
			has, known, err = acl.OnCluster(ctx, brokers)
		case r.Resource == ofGroup && !remedy.Placeholder.MatchString(r.Name):
			has, known, err = acl.OnGroup(ctx, brokers, r.Name)
		case r.Resource == ofTransactionalID && r.Name != acl.Any:
			known, err = acl.RefusesTransactional(ctx, brokers, r.Name)
		}
		if err != nil {
			return nil, nil, err
		}
		if !known {
			unseen = append(unseen, r)
			continue
		}
		r.Operations = collect.Without(r.Operations, func(op kmsg.ACLOperation) bool { return has&(1<<op) != 0 })
		if len(r.Operations) > 0 {
			lacking = append(lacking, r)
		}
	}
	return lacking, unseen, nil
}

// deniedOperations holds the operations that the proof needs and this client is denied, by topic.
type deniedOperations map[string][]kmsg.ACLOperation

// deniedForProof finds what this client is denied on the named topics. Read is taken from
// the authorized operations in Metadata (KIP-430), because an empty topic has no record to
// fetch. Where the brokers do not report them, Read is not counted as denied.
func deniedForProof(ctx context.Context, admin Admin, f offsetmap.Fact[Cluster], names []string, configs offsetmap.Fact[map[string]Settings]) deniedOperations {
	cluster := valueOf(f)
	denied := deniedOperations{}
	for name, t := range cluster.Topics { // a denied topic is listed only if it was asked for by name
		if errors.Is(t.Err, kerr.TopicAuthorizationFailed) {
			denied[name] = []kmsg.ACLOperation{opDescribe, opRead, opDescribeConfigs}
		}
	}
	if topics := cluster.existing(names); len(topics) > 0 {
		meta, _ := admin.Metadata(kadm.WithAuthorizedOps(ctx), topics...)
		for name, t := range meta.Topics {
			if slices.Contains(t.AuthorizedOperations, opDescribe) && !slices.Contains(t.AuthorizedOperations, opRead) {
				denied[name] = []kmsg.ACLOperation{opRead}
			}
		}
	}
	if e, ok := errors.AsType[*probe.DeniedError](configs.Err()); ok {
		for _, name := range e.Topics {
			denied[name] = append(denied[name], opDescribeConfigs)
		}
	}
	return denied
}

// reportUnprovable blocks each topic with the ACL to grant. The proof reads the topic's offsets,
// records and configs, so a waiver would start a migration that can never be proven.
func reportUnprovable(side string, denied deniedOperations, r *Reporter) {
	for topic, ops := range denied {
		lacking := right(ofTopic, topic, "", ops...)
		r.Block(topic, "this client is denied access (TOPIC_AUTHORIZATION_FAILED), and the copy cannot be proven without %s; grant the ACL with %s",
			lacking, lacking.Allow(side, ""))
	}
}
