package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/acl"
)

// The operations and the kinds of resource that a migration needs ACLs for.
const (
	opRead            = kadm.OpRead
	opWrite           = kadm.OpWrite
	opCreate          = kadm.OpCreate
	opAlter           = kadm.OpAlter
	opDescribe        = kadm.OpDescribe
	opDescribeConfigs = kadm.OpDescribeConfigs

	ofTopic           = kmsg.ACLResourceTypeTopic
	ofGroup           = kmsg.ACLResourceTypeGroup
	ofTransactionalID = kmsg.ACLResourceTypeTransactionalId
)

// readACLs reads all ACLs of a cluster (DescribeAcls, for which the client needs
// Describe on the cluster).
func readACLs(ctx context.Context, admin Admin, f offsetmap.Fact[Cluster]) offsetmap.Fact[[]kadm.DescribedACL] {
	if !isKnown(f) {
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

// connectorAndClustersKnown reports whether the connector's config and both clusters were read.
// Otherwise connector/absent, connector/unknown, source/unknown or target/unknown blocks.
func (f Facts) connectorAndClustersKnown() bool { return isKnown(f.Connector) && f.bothKnown() }

const (
	// keyAuthorizer is the broker setting that names the authorizer class.
	keyAuthorizer = "authorizer.class.name"
	// keyOpen is an authorizer setting. Brokers report that it is set but hide its value,
	// as they do for every setting of unknown type.
	keyOpen = "allow.everyone.if.no.acl.found"
)

// The functions below omit permissions that a valid config does not need: creating topics
// and partitions that already exist; those for the syncs of configs and ACLs, which
// must be disabled; and IdempotentWrite, which Write on a topic implies since Kafka
// 2.8 (KIP-679).

// sourcePermissions returns the permissions needed on the source to list, describe and fetch the
// topics (MirrorSourceConnector.findSourceTopicPartitions, MirrorSourceTask). A consumer
// without group.id needs no group ACL.
func (c *Case) sourcePermissions(s mm2config.Settings, source Cluster) []acl.Permission {
	var out []acl.Permission
	for _, topic := range source.existing(c.Facts.Topics) {
		out = append(out, acl.OnTopic(topic, opDescribe, acl.SourceAdmin), acl.OnTopic(topic, opRead, acl.SourceConsumer))
	}
	if group, _, _ := s.Consumer(mm2config.KeyGroup); group != "" {
		// The consumer fetches the group's committed offsets for partitions without a stored offset.
		out = append(out, acl.Need(acl.SourceConsumer, ofGroup, group, opRead))
	}
	return append(out, c.offsetSyncPermissions(s, "source", source, acl.SourceAdmin, acl.SourceProducer)...)
}

// targetPermissions returns the permissions needed on the target to describe the topics and write
// the copies. MirrorMaker 2 treats a topic that it cannot describe as missing. An exactly-once
// source has a transactional id for each task (KIP-618).
func (c *Case) targetPermissions(s mm2config.Settings, around *Surroundings, target Cluster) (permissions []acl.Permission, unsure error) {
	c.eachTarget(func(_, there Topic, name string) {
		if there.isRead() { // target/topic-missing
			permissions = append(permissions, acl.OnTopic(name, opDescribe, acl.TargetAdmin), acl.OnTopic(name, opWrite, acl.DataProducer))
		}
	})
	permissions = append(permissions, c.offsetSyncPermissions(s, "target", target, acl.TargetAdmin, acl.TargetProducer)...)
	if own, _, _ := s.Get("offsets.storage.topic"); own != "" {
		permissions = append(permissions, acl.OnTopic(own, opRead, acl.DataProducer), acl.OnTopic(own, opWrite, acl.DataProducer))
	}
	if required, _ := s.ExactlyOnce(); !required && !valueOf(around.ExactlyOnce) { // if the key is unknown, config/exactly-once reports it
		return permissions, nil
	}
	permissions = append(permissions, c.offsetsTopicPermissions(s, around, target)...)
	samples, known := around.ConnectGroup.Get()
	if !known {
		return permissions, fmt.Errorf("the transactional ids begin with the workers' group id, which is unknown: %w", around.ConnectGroup.Err())
	}
	prefix := samples.First.ID + "-" + c.Facts.Name + "-"
	for task := range c.tasks(s) {
		need := acl.Need(acl.DataProducer, ofTransactionalID, prefix+strconv.Itoa(task), opWrite)
		need.Prefix = prefix
		permissions = append(permissions, need)
	}
	return permissions, nil
}

// offsetsTopicPermissions returns the permissions with which a transactional task commits its offsets. It writes them to
// a topic on the target with the name of the workers' offsets topic, even if the workers belong to another cluster.
func (c *Case) offsetsTopicPermissions(s mm2config.Settings, around *Surroundings, target Cluster) (out []acl.Permission) {
	for name, topic := range valueOf(around.InternalTopics) {
		if topic.Key != keyOffsetsTopic || s.IsSet("offsets.storage.topic") {
			continue
		}
		out = append(out, acl.OnTopic(name, opWrite, acl.DataProducer))
		if c.Facts.writesToWorkersCluster() { // the workers' own login reads it
			continue
		}
		out = append(out, acl.OnTopic(name, opRead, acl.DataProducer))
		if absent(target.Topics[name]) {
			out = append(out, acl.OnTopic(name, opCreate, acl.DataProducer))
		}
	}
	return out
}

// tasks returns the maximum number of tasks that the connector can have.
func (c *Case) tasks(s mm2config.Settings) int {
	text, _ := s.GetOr("tasks.max", "1")
	n, err := strconv.Atoi(text)
	if err != nil { // config/invalid-value
		return 1
	}
	return max(1, min(n, len(c.measured)))
}

// workerPermissions returns the permissions that the worker needs if its group and internal
// topics are on this cluster. A running worker had them when it started.
func (c *Case) workerPermissions(around *Surroundings, on offsetmap.Fact[Cluster]) []acl.Permission {
	cluster := valueOf(on) // has no id if the cluster is unknown
	samples, known := around.ConnectGroup.Get()
	if !known || cluster.ClusterID == "" || valueOf(c.Facts.Worker).KafkaClusterID != cluster.ClusterID {
		return nil
	}
	out := []acl.Permission{acl.Need(acl.Worker, ofGroup, samples.First.ID, opRead)}
	if valueOf(around.ExactlyOnce) {
		out = append(out, acl.Need(acl.Worker, ofTransactionalID, leaderIDPrefix+samples.First.ID, opWrite))
	}
	for name := range collect.InOrder(valueOf(around.InternalTopics)) {
		out = append(out, acl.OnTopic(name, opRead, acl.Worker), acl.OnTopic(name, opWrite, acl.Worker))
	}
	return out
}

// offsetSyncPermissions returns the permissions for the offset-syncs topic, if it is written on
// this side (MirrorSourceConfig.offsetSyncsTopic). Copying stalls if the topic cannot be
// created.
func (c *Case) offsetSyncPermissions(s mm2config.Settings, side string, cluster Cluster, admin, producer acl.Client) []acl.Permission {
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
	out := []acl.Permission{acl.OnTopic(topic, opWrite, producer)}
	if absent(cluster.Topics[topic]) {
		out = append(out, acl.OnTopic(topic, opCreate, admin))
	}
	return out
}

func sourceRights(c *Case, around *Surroundings, r *Reporter) {
	s := c.Facts.settings()
	audit, _ := c.laterAudits(s)
	creating, _ := c.leftToCreate()
	audit.Needed = slices.Concat(c.sourcePermissions(s, valueOf(c.Facts.Source)), c.workerPermissions(around, c.Facts.Source), creating, audit.Needed)
	audit.Judge(s, r)
}

func targetRights(c *Case, around *Surroundings, r *Reporter) {
	s := c.Facts.settings()
	_, audit := c.laterAudits(s)
	needed, incomplete := c.targetPermissions(s, around, valueOf(c.Facts.Target))
	_, creating := c.leftToCreate()
	audit.Needed = slices.Concat(needed, c.workerPermissions(around, c.Facts.Target), creating, audit.Needed)
	audit.Incomplete = incomplete
	audit.Judge(s, r)
	requireProof(creating, r)
}

// laterAudits returns the audits of both clusters, with the permissions for the topics that the connector's
// patterns can match and that no plan has. MirrorSourceConnector.createNewTopics first reads the configs of all new
// source topics. If one read is denied, the refresh ends before it creates anything or gives the tasks
// new partitions.
func (c *Case) laterAudits(s mm2config.Settings) (source, target acl.Audit) {
	around := c.Facts.around()
	source = acl.Audit{
		Side: "source", ACLs: around.SourceACLs, Authorizer: authorizerOf(around.SourceBrokers),
		Open: around.sourceUnreported[keyOpen], Principal: around.Principals.Source,
	}
	target = acl.Audit{
		Side: "target", ACLs: around.TargetACLs, Authorizer: authorizerOf(around.TargetBrokers),
		Open: around.targetUnreported[keyOpen], Principal: around.Principals.Target,
	}
	source.Servers, _ = s.Bootstrap(mm2config.SourceAdmin)
	target.Servers, _ = s.Bootstrap(mm2config.TargetAdmin)

	policy, selector, err := c.Facts.selectorOf(s.Config)
	if err == nil { // otherwise config/topics-unselected blocks
		source.Selects = selector.Copies
		target.Selects = func(topic string) bool { return selector.Copies(strings.TrimPrefix(topic, policy.Remote(""))) }
	}
	names, prefixes := laterNames(s)
	planned := c.plannedTopics()
	names = collect.Without(names, func(name string) bool { return planned[name] })
	for _, prefix := range prefixes {
		names = append(names, prefix+acl.Any)
	}
	for _, name := range names {
		source.Needed = append(source.Needed,
			acl.OnTopic(name, opDescribe, acl.SourceAdmin), acl.OnTopic(name, opRead, acl.SourceConsumer), acl.OnTopic(name, opDescribeConfigs, acl.SourceAdmin))
		if !policy.HasRoutes() { // a connector that renames topics creates none, which flink/later-topics reports
			target.Needed = append(target.Needed, toCreate(policy.Remote(name))...)
		}
	}
	return source, target
}

// laterNames returns the names that the connector's patterns spell out, and the prefixes of all other
// names that they match.
func laterNames(s mm2config.Settings) (names, prefixes []string) {
	return mm2config.NamesAndPrefixes(strings.Join(s.Patterns(), ","))
}

// mayCopyLater reports whether both clusters are known to let the connector copy later topics.
func (c *Case) mayCopyLater(s mm2config.Settings) bool {
	var r Reporter
	source, target := c.laterAudits(s)
	source.Judge(s, &r)
	target.Judge(s, &r)
	return !slices.ContainsFunc(r.findings, func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Info })
}

// toCreate returns the permissions with which MirrorMaker 2 creates a target topic and writes to it.
func toCreate(topic string) []acl.Permission {
	return []acl.Permission{
		acl.OnTopic(topic, opCreate, acl.TargetAdmin), acl.OnTopic(topic, opDescribe, acl.TargetAdmin), acl.OnTopic(topic, opWrite, acl.DataProducer),
	}
}

// authorizerOf returns the authorizer class that the brokers name, or "" if there is none.
func authorizerOf(brokers offsetmap.Fact[map[int32]Settings]) (class string) {
	for _, settings := range valueOf(brokers) {
		class = cmp.Or(class, settings[keyAuthorizer])
	}
	return class
}

// leftToCreate returns the permissions with which MirrorMaker 2 creates the topics and partitions
// whose absence is waived.
func (c *Case) leftToCreate() (onSource, onTarget []acl.Permission) {
	waived := func(check, name string) bool {
		return !c.Question.blocks(offsetmap.Finding{Check: check, Severity: offsetmap.Block, Scope: name, Acceptable: offsetmap.ByScope})
	}
	c.eachTarget(func(source, target Topic, name string) {
		switch {
		case absent(target) && waived(checkid.TargetTopicMissing, name):
			onSource = append(onSource, acl.OnTopic(source.Name, opDescribeConfigs, acl.SourceAdmin))
			onTarget = append(onTarget, toCreate(name)...)
		case target.isRead() && len(target.Partitions) < len(source.Partitions) && waived(checkid.TargetPartitionCount, name):
			onTarget = append(onTarget, acl.OnTopic(name, opAlter, acl.TargetAdmin))
		}
	})
	return onSource, onTarget
}

// requireProof blocks if the ACLs could not be checked at all, although MirrorMaker 2 has to create
// topics or partitions. Without the ACL, it would stall after the job has stopped.
func requireProof(creating []acl.Permission, r *Reporter) {
	if !slices.ContainsFunc(r.findings, func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Warn && f.Scope == "" }) {
		return
	}
	for _, need := range creating {
		reported := slices.ContainsFunc(r.findings, func(f offsetmap.Finding) bool { return f.Scope == need.Scope() })
		if !reported {
			r.Block(need.Scope(), "MirrorMaker 2 needs %s on topic %s to create its missing partitions, and that ACL could not be checked: "+
				"create the partitions with kafka-topics.sh before the cutover",
				acl.Operations[need.Op], need.Name)
		}
	}
}
