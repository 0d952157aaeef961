package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// readACLs reads all ACLs of a cluster (DescribeAcls, for which the client needs
// Describe on the cluster).
func readACLs(ctx context.Context, admin Admin, f offsetmap.Fact[Cluster]) offsetmap.Fact[[]kadm.DescribedACL] {
	if _, ok := f.Get(); !ok {
		return offsetmap.NotKnown[[]kadm.DescribedACL](f.Err())
	}
	every := kadm.NewACLs().AnyResource().Allow().AllowHosts().Deny().DenyHosts().Operations().ResourcePatternType(kadm.ACLPatternAny)
	results, err := admin.DescribeACLs(ctx, every)
	var out []kadm.DescribedACL
	for _, r := range results {
		out = append(out, r.Described...)
		err = errors.Join(err, r.Err)
	}
	return fact(out, err)
}

// needsSurroundingsAndConfig wraps a check that needs the environment, both clusters and the connector's
// config.
func needsSurroundingsAndConfig(judge func(c *Case, s mm2config.Settings, around *Surroundings, source, target Cluster, r *Reporter)) func(*Case, *Reporter) {
	return needsSurroundings(func(c *Case, sur *Surroundings, r *Reporter) {
		info, ok := c.Facts.Connector.Get()
		source, target, known := c.clusters()
		if !ok || !known {
			r.NotAsked() // connector/absent, source/unknown, target/unknown
			return
		}
		judge(c, mm2config.Settings{Config: info.Config}, sur, source, target, r)
	})
}

// clusterACLCheck checks the ACLs on one cluster.
type clusterACLCheck struct {
	name            string // source or target
	acls            offsetmap.Fact[[]kadm.DescribedACL]
	brokers         offsetmap.Fact[map[int32]Settings]
	open            bool   // allow.everyone.if.no.acl.found is set, but the brokers hide its value
	statedPrincipal string // principal
	servers         string
	needed          []permission
	incomplete      error // why any further required permissions are unknown
}

const (
	// keyAuthorizer is the broker setting that names the authorizer class.
	keyAuthorizer = "authorizer.class.name"
	// keyOpen is an authorizer setting. Brokers report that it is set but hide its value,
	// as they do for every setting of unknown type.
	keyOpen = "allow.everyone.if.no.acl.found"
)

// authorizers lists the authorizers whose rules the type acls implements.
var authorizers = []string{
	"org.apache.kafka.metadata.authorizer.StandardAuthorizer",
	"kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer",
}

func (on clusterACLCheck) judge(s mm2config.Settings, r *Reporter) {
	if len(on.needed) == 0 && on.incomplete == nil {
		r.NotAsked() // source/topic-missing, target/topic-missing
		return
	}
	list, known := on.acls.Get()
	class := on.authorizer()
	_, refused := errors.AsType[*kerr.Error](on.acls.Err())
	switch {
	case errors.Is(on.acls.Err(), kerr.SecurityDisabled):
		r.Info("", "the %s's brokers have no authorizer, so every client that can connect has full access", on.name)
		return
	case refused && !kerr.IsRetriable(on.acls.Err()): // this client is denied, or the authorizer keeps no ACLs
		r.Warn("", "not proven: the %s's brokers do not list their ACLs: %v", on.name, on.acls.Err())
		return
	case !known:
		r.Unmade("", on.acls.Err())
		return
	case class != "" && !slices.Contains(authorizers, class):
		r.Warn("", "not proven: the %s's brokers have the authorizer %s, whose rules this program does not know", on.name, class)
		return
	case len(list) == 0:
		r.Warn("", "not proven: the %s's brokers list no ACLs, so either only super users have access or all users do (allow.everyone.if.no.acl.found)", on.name)
		return
	}
	r.Saw("", "the %s's brokers list %d ACLs; the authorizer is %s", on.name, len(list), cmp.Or(class, "not reported"))
	on.checkPermissions(newACLs(list), s, r)
}

// authorizer returns the authorizer class that the brokers name, or "" if there is none.
func (on clusterACLCheck) authorizer() string {
	all, _ := on.brokers.Get()
	for _, settings := range all {
		if class := settings[keyAuthorizer]; class != "" {
			return class
		}
	}
	return ""
}

func (on clusterACLCheck) checkPermissions(all *acls, s mm2config.Settings, r *Reporter) {
	var unattributed []string
	counts := map[string]int{}
	lacking, unnamed := map[string][]missingPermissions{}, map[string]bool{} // by scope
	for _, need := range on.needed {
		principal, from, err := on.principal(need.by, s)
		if err != nil {
			if text := fmt.Sprintf("%s: %v", need.by.what, err); need.by.what != workerClient.what && !slices.Contains(unattributed, text) {
				unattributed = append(unattributed, text)
			}
			continue
		}
		counts[escape.Name(principal)+" ("+from+")"]++
		p := all.permitsPermission(principal, need.action)
		if p.allowedFromAllHosts() {
			continue
		}
		scope := need.scope()
		if !all.names(principal) {
			scope = escape.Name(principal)
			unnamed[scope] = true
		}
		lacking[scope] = on.add(lacking[scope], need, principal, p)
	}
	for _, who := range slices.Sorted(maps.Keys(counts)) {
		r.Saw("", "%s of %s", english.Count(counts[who], "permission"), who)
	}
	if on.incomplete != nil {
		unattributed = append(unattributed, on.incomplete.Error())
	}
	if len(unattributed) > 0 {
		r.Warn("", "not proven: the principal is unknown for %s", strings.Join(unattributed, "; "))
	}
	for _, scope := range slices.Sorted(maps.Keys(lacking)) {
		on.report(scope, unnamed[scope], lacking[scope], r)
	}
}

// principal returns a client's principal and where it came from.
func (on clusterACLCheck) principal(by clientOf, s mm2config.Settings) (principal, from string, err error) {
	principal, from, err = by.identify(s)
	if on.statedPrincipal == "" {
		return principal, from, err
	}
	if err == nil && principal != on.statedPrincipal {
		return on.statedPrincipal, "as configured; " + from + " says " + escape.Name(principal), nil
	}
	return on.statedPrincipal, "as configured", nil
}

// names reports whether any ACL names the principal explicitly.
func (a *acls) names(principal string) bool {
	return slices.ContainsFunc(a.list, func(one kadm.DescribedACL) bool { return one.Principal == principal })
}

// permission is a permission that one of the connector's clients needs.
type permission struct {
	action
	by clientOf
	// prefix is the common prefix if this name is one of several, and empty otherwise.
	prefix string
}

// The functions below omit permissions that a valid config does not need: creating topics
// and partitions that already exist; reading and writing configs and ACLs, because those
// syncs must be disabled; and IdempotentWrite, which Write on a topic implies since Kafka
// 2.8 (KIP-679).

// sourcePermissions returns the permissions needed on the source to list, describe and fetch the
// topics (MirrorSourceConnector.findSourceTopicPartitions, MirrorSourceTask). A consumer
// without group.id needs no group ACL.
func (c *Case) sourcePermissions(s mm2config.Settings, source Cluster) []permission {
	var out []permission
	for _, topic := range source.existing(c.Facts.Topics) {
		out = append(out, onTopic(topic, kmsg.ACLOperationDescribe, sourceAdmin), onTopic(topic, kmsg.ACLOperationRead, sourceConsumer))
	}
	if group, _, err := s.Consumer(mm2config.KeyGroup); err == nil && group != "" {
		// The consumer fetches the group's committed offsets for partitions without a stored offset.
		out = append(out, permission{action: action{kmsg.ACLResourceTypeGroup, group, kmsg.ACLOperationRead}, by: sourceConsumer})
	}
	return append(out, c.offsetSyncPermissions(s, "source", source, sourceAdmin, sourceProducer)...)
}

// targetPermissions returns the permissions needed on the target to describe the topics and write
// the copies. MirrorMaker 2 treats a topic that it cannot describe as missing. An exactly-once
// source has a transactional id for each task (KIP-618).
func (c *Case) targetPermissions(s mm2config.Settings, around *Surroundings, target Cluster) (permissions []permission, unsure error) {
	c.eachTarget(func(_, there Topic, name string) {
		if there.Err == nil && !absent(there) { // target/topic-missing
			permissions = append(permissions, onTopic(name, kmsg.ACLOperationDescribe, targetAdmin), onTopic(name, kmsg.ACLOperationWrite, dataProducer))
		}
	})
	permissions = append(permissions, c.offsetSyncPermissions(s, "target", target, targetAdmin, targetProducer)...)
	if own, _, err := s.Get("offsets.storage.topic"); err == nil && own != "" {
		permissions = append(permissions, onTopic(own, kmsg.ACLOperationRead, dataProducer), onTopic(own, kmsg.ACLOperationWrite, dataProducer))
	}
	if required, _ := s.ExactlyOnce(); !required { // if this is unknown, config/exactly-once reports it
		return permissions, nil
	}
	samples, known := around.ConnectGroup.Get()
	if !known {
		return permissions, fmt.Errorf("the transactional ids begin with the workers' group id, which is unknown: %w", around.ConnectGroup.Err())
	}
	prefix := samples.First.ID + "-" + c.Facts.Name + "-"
	for task := range c.tasks(s) {
		permissions = append(permissions, permission{action: action{kmsg.ACLResourceTypeTransactionalId, prefix + strconv.Itoa(task), kmsg.ACLOperationWrite}, by: dataProducer, prefix: prefix})
	}
	return permissions, nil
}

// tasks returns the maximum number of tasks that the connector can have.
func (c *Case) tasks(s mm2config.Settings) int {
	text, err := s.GetOr("tasks.max", "1")
	n, errInt := strconv.Atoi(text)
	if err != nil || errInt != nil { // config/invalid-value
		n = 1
	}
	return max(1, min(n, len(c.measured)))
}

// workerPermissions returns the permissions that the worker needs if its group and internal
// topics are on this cluster. A running worker had them when it started.
func (c *Case) workerPermissions(around *Surroundings, on offsetmap.Fact[Cluster]) []permission {
	w, _ := c.Facts.Worker.Get()
	cluster, _ := on.Get() // has no id if the cluster is unknown
	samples, known := around.ConnectGroup.Get()
	if !known || cluster.ClusterID == "" || w.KafkaClusterID != cluster.ClusterID {
		return nil
	}
	out := []permission{{action: action{kmsg.ACLResourceTypeGroup, samples.First.ID, kmsg.ACLOperationRead}, by: workerClient}}
	topics, _ := around.InternalTopics.Get()
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		out = append(out, onTopic(name, kmsg.ACLOperationRead, workerClient), onTopic(name, kmsg.ACLOperationWrite, workerClient))
	}
	return out
}

// offsetSyncPermissions returns the permissions for the offset-syncs topic, if it is written on
// this side (MirrorSourceConfig.offsetSyncsTopic). Copying stalls if the topic cannot be
// created.
func (c *Case) offsetSyncPermissions(s mm2config.Settings, side string, cluster Cluster, admin, producer clientOf) []permission {
	policy, named := c.policy.Get()
	version, errVersion := c.Facts.MirrorVersion()
	syncs, err := placeOffsetSyncs(policy, s, version)
	if err != nil || errVersion != nil || !named {
		return nil // config/offset-syncs, config/replication-policy
	}
	topic := syncs.Topic
	if topic == "" || syncs.OnTarget != (side == "target") {
		return nil
	}
	out := []permission{onTopic(topic, kmsg.ACLOperationWrite, producer)}
	if absent(cluster.Topics[topic]) {
		out = append(out, onTopic(topic, kmsg.ACLOperationCreate, admin))
	}
	return out
}

func onTopic(name string, op kmsg.ACLOperation, by clientOf) permission {
	return permission{action: action{kmsg.ACLResourceTypeTopic, name, op}, by: by}
}

// permitsPermission is like permits, but also accepts Create on the cluster for creating a topic.
func (a *acls) permitsPermission(principal string, do action) permit {
	p := a.permits(principal, do)
	if do.kind == kmsg.ACLResourceTypeTopic && do.op == kmsg.ACLOperationCreate && !p.allowedFromAllHosts() {
		if onCluster := a.permits(principal, action{kmsg.ACLResourceTypeCluster, "kafka-cluster", do.op}); onCluster.allowedFromAllHosts() {
			return onCluster
		}
	}
	return p
}

// missingPermissions lists the permissions that a principal lacks, or may lack, on one resource.
type missingPermissions struct {
	permission
	principal string
	permit    permit
	ops       []kmsg.ACLOperation
	clients   []string
}

// add records a permission that a principal lacks.
func (on clusterACLCheck) add(all []missingPermissions, need permission, principal string, p permit) []missingPermissions {
	i := slices.IndexFunc(all, func(l missingPermissions) bool {
		same := l.permit.deny == p.deny || l.permit.deny != nil && p.deny != nil && *l.permit.deny == *p.deny
		return same && l.principal == principal && l.scope() == need.scope() && l.permit.refusedFromAllHosts() == p.refusedFromAllHosts()
	})
	if i < 0 {
		i = len(all)
		all = append(all, missingPermissions{permission: need, principal: principal, permit: p})
	}
	l := &all[i]
	if !slices.Contains(l.ops, need.op) {
		l.ops = append(l.ops, need.op)
	}
	if !slices.Contains(l.clients, need.by.what) {
		l.clients = append(l.clients, need.by.what)
	}
	return all
}

// report reports the missing permissions in one scope, with the commands that fix them. If
// no ACL names the principal, the scope is the principal.
func (on clusterACLCheck) report(scope string, unnamed bool, lacking []missingPermissions, r *Reporter) {
	const most = 3
	var texts []string
	blocks := false
	for _, l := range lacking {
		if l.permit.refusedFromAllHosts() && (!l.permit.bare || !on.open) {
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

func (on clusterACLCheck) text(l missingPermissions) string {
	ops := make([]string, 0, len(l.ops))
	for _, op := range l.ops {
		ops = append(ops, operations[op])
	}
	what := fmt.Sprintf("%s on %s for %s (%s)", strings.Join(ops, " and "), l.scope(), escape.Name(l.principal), strings.Join(l.clients, ", "))
	switch p := l.permit; {
	case p.refusedFromAllHosts() && p.deny != nil:
		return fmt.Sprintf("%s is denied; remove the denial with %s", what, on.remove(*p.deny))
	case p.refusedFromAllHosts() && p.bare && on.open:
		return fmt.Sprintf("%s depends on allow.everyone.if.no.acl.found, because the resource has no ACL, and the brokers hide the value of that setting; to be sure, grant it with %s", what, on.allow(l))
	case p.refusedFromAllHosts():
		return fmt.Sprintf("%s is not granted by any ACL: %s", what, on.allow(l))
	default:
		return fmt.Sprintf("%s depends on the host (allowed from %s, not from %s), and the workers' hosts are unknown; %s allows it from every host, unless an ACL denies it", what, hosts(p.allowed), hosts(p.refused), on.allow(l))
	}
}

func hosts(names []string) string {
	out := make([]string, 0, len(names))
	for _, name := range names {
		if name == aclAny {
			name = "any other"
		}
		out = append(out, escape.Name(name))
	}
	return strings.Join(out, ", ")
}

// allow returns the command that grants the missing permissions.
func (on clusterACLCheck) allow(l missingPermissions) string {
	pattern, name := kadm.ACLPatternLiteral, l.name
	if l.prefix != "" {
		pattern, name = kadm.ACLPatternPrefixed, l.prefix
	}
	return on.line("--add", []string{"--allow-principal", l.principal}, l.ops, l.kind, name, pattern)
}

// remove returns the command that removes a DENY ACL.
func (on clusterACLCheck) remove(a kadm.DescribedACL) string {
	return on.line("--remove", []string{"--deny-principal", a.Principal, "--deny-host", a.Host}, []kmsg.ACLOperation{a.Operation}, a.Type, a.Name, a.Pattern)
}

func (on clusterACLCheck) line(verb string, who []string, ops []kmsg.ACLOperation, kind kmsg.ACLResourceType, name string, pattern kadm.ACLPattern) string {
	servers := escape.Argument(on.servers)
	if on.servers == "" || mm2config.Reference(on.servers) != "" {
		servers = "<" + strings.ToUpper(on.name) + ">" // see Names
	}
	args := append([]string{verb}, who...)
	for _, op := range ops {
		args = append(args, "--operation", operations[op])
	}
	switch kind {
	case kmsg.ACLResourceTypeCluster:
		args = append(args, "--cluster")
	default:
		args = append(args, "--"+resources[kind], name)
	}
	if pattern == kadm.ACLPatternPrefixed {
		args = append(args, "--resource-pattern-type", "prefixed")
	}
	for i, arg := range args {
		args[i] = escape.Argument(arg)
	}
	return "`kafka-acls.sh --bootstrap-server " + servers + " " + strings.Join(args, " ") + "`"
}

// scope names the resource, or the common prefix of several resources.
func (r permission) scope() string {
	if r.prefix != "" {
		return resources[r.kind] + ":" + escape.Name(r.prefix)
	}
	return resources[r.kind] + ":" + escape.Name(r.name)
}

// resources and operations are written as kafka-acls.sh takes them (AclCommand).
var (
	resources = map[kmsg.ACLResourceType]string{
		kmsg.ACLResourceTypeTopic: "topic", kmsg.ACLResourceTypeGroup: "group", kmsg.ACLResourceTypeTransactionalId: "transactional-id",
		kmsg.ACLResourceTypeCluster: "cluster",
	}
	operations = map[kmsg.ACLOperation]string{
		kmsg.ACLOperationAll: "All", kmsg.ACLOperationRead: "Read", kmsg.ACLOperationWrite: "Write",
		kmsg.ACLOperationCreate: "Create", kmsg.ACLOperationDelete: "Delete", kmsg.ACLOperationDescribe: "Describe",
		kmsg.ACLOperationDescribeConfigs: "DescribeConfigs", kmsg.ACLOperationAlter: "Alter",
	}
)
