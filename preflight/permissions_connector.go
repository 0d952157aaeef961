package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/acl"
)

// An ACL allows one principal some operations on one resource.
type ACL struct {
	ToolRight
	// Cluster is "source" or "target".
	Cluster string
	// Principal is a name such as User:mm2. If that is unknown, it is the placeholder <PRINCIPAL>
	// for flinkmm2's own user, or <CONNECT-PRINCIPAL> for the connector and the workers.
	Principal string
	// Command is the kafka-acls.sh command that grants the ACL. [ConnectRights] leaves it empty,
	// because it does not know the brokers: see [ToolRight.Allow].
	Command string
}

// The placeholders for unknown principals.
const (
	UnknownPrincipal        = "<PRINCIPAL>"
	UnknownConnectPrincipal = "<CONNECT-PRINCIPAL>"
)

// ConnectNeeds lists the resources that a MirrorSourceConnector and its workers access.
type ConnectNeeds struct {
	// Config is the connector's config.
	Config connectrest.Config
	// Topics and Prefixes are as in [ToolNeeds].
	Topics, Prefixes map[string]string
	// Principals are by default derived from the config.
	Principals Principals
	// Group is the workers' group.id, and WorkerTopics lists their internal topics, which are taken
	// to be on the target. If the config is for exactly-once workers of another cluster, their ACLs are
	// listed for the source too. The ACLs for them are left out if they are empty.
	Group        string
	WorkerTopics []string
}

// ConnectRights returns the ACLs that a connector and its workers need, without asking a server.
// They include those that the checks source/rights and target/rights require of such a config.
func ConnectRights(n ConnectNeeds) (all []ACL) {
	s := mm2config.Settings{Config: n.Config}
	reader, writer := n.principals()
	onSource := func(r ToolRight) { all = append(all, ACL{ToolRight: r, Cluster: "source", Principal: reader}) }
	onTarget := func(r ToolRight) { all = append(all, ACL{ToolRight: r, Cluster: "target", Principal: writer}) }
	spelledOut, _ := laterNames(s)
	for topic, copied := range collect.InOrder(n.Topics) {
		copied = cmp.Or(copied, topic)
		onSource(right(ofTopic, topic, "the records that the connector reads", opDescribe, opRead))
		onTarget(right(ofTopic, copied, "the connector's copies", opDescribe, opWrite))
		if slices.Contains(spelledOut, topic) { // it may not exist yet
			onSource(right(ofTopic, topic, "a topic of the pattern, whose configs the connector reads to create its copy", opDescribeConfigs))
			onTarget(right(ofTopic, copied, "a topic of the pattern, which the connector creates", opCreate))
		} else if n.Config["transforms"] == "" {
			const only = "an added topic that the target lacks"
			onSource(right(ofTopic, topic, "the configs that the connector reads to create the copy", opDescribeConfigs).only(only))
			onTarget(right(ofTopic, copied, "the topic that the connector creates", opCreate).only(only))
		}
		if n.Config["transforms"] == "" { // a connector that renames topics cannot add partitions
			onTarget(right(ofTopic, copied, "the partitions that the connector adds", opAlter).only("a target with fewer partitions than the source"))
		}
	}
	for prefix, copied := range collect.InOrder(n.Prefixes) {
		onSource(topicsWith(prefix, "the topics of the pattern, which the connector reads", opDescribe, opRead, opDescribeConfigs))
		onTarget(topicsWith(copied, "the topics of the pattern, which the connector creates and writes", opDescribe, opWrite, opCreate, opAlter))
	}
	if group, _, _ := s.Consumer(mm2config.KeyGroup); group != "" {
		onSource(right(ofGroup, group, "the connector's consumer group", opRead))
	}
	// With an unknown version, this is the topic of a config that does not disable the syncs.
	if syncs, err := OffsetSyncsOf(n.Config, connectrest.Version{}); err == nil && syncs.Topic != "" {
		add := onSource
		if syncs.OnTarget {
			add = onTarget
		}
		add(right(ofTopic, syncs.Topic, "the offset syncs, which MirrorMaker 2 always writes before Kafka 3.9", opWrite, opCreate))
	}
	if own, _, _ := s.Get("offsets.storage.topic"); own != "" {
		onTarget(right(ofTopic, own, "the connector's own offsets topic", opRead, opWrite, opCreate))
	}
	for _, r := range n.transactionRights() {
		onTarget(r)
	}
	for _, r := range n.workerRights() {
		onTarget(r) // workers of another cluster store the connector's offsets there too
	}
	if s.HasOwnOffsetClients() {
		for _, r := range append(n.workerRights(), n.leaderRight()) {
			onSource(r.only("workers of the source cluster"))
		}
	}
	return all
}

// workerRights returns what all workers need on their own cluster.
func (n ConnectNeeds) workerRights() (rights []ToolRight) {
	if n.Group != "" {
		rights = append(rights, right(ofGroup, n.Group, "the workers' group", opRead))
	}
	for _, topic := range collect.SortedUnique(n.WorkerTopics) {
		rights = append(rights,
			right(ofTopic, topic, "the workers' state", opRead, opWrite),
			right(ofTopic, topic, "creating and checking the topic", opCreate, opDescribeConfigs).only("the first start of the workers"))
	}
	return rights
}

// leaderRight returns what workers with exactly-once support also need there.
func (n ConnectNeeds) leaderRight() ToolRight {
	return right(ofTransactionalID, leaderIDPrefix+cmp.Or(n.Group, unknownConnectGroup), "the leading worker's transactions", opDescribe, opWrite)
}

// leaderIDPrefix and the workers' group.id make the transactional id of their leader. A task's is GROUP-CONNECTOR-TASK.
const leaderIDPrefix = "connect-cluster-"

// transactionRights returns what workers with exactly-once support need. Unless the config shows
// such workers, these ACLs are optional, and are listed only with the workers' other ACLs.
func (n ConnectNeeds) transactionRights() []ToolRight {
	s := mm2config.Settings{Config: n.Config}
	group := cmp.Or(n.Group, unknownConnectGroup)
	tasks := right(ofTransactionalID, group+"-", "the tasks' transactions", opDescribe, opWrite)
	tasks.Prefixed = true
	leader := n.leaderRight()
	switch {
	case s.HasOwnOffsetClients() && len(n.WorkerTopics) == 0:
		return []ToolRight{tasks, right(ofTopic, "<OFFSET-STORAGE-TOPIC>", "the offsets, in a topic with the name of the workers' offsets topic", opRead, opWrite, opCreate)}
	case s.HasOwnOffsetClients(): // the leader writes to another cluster
		return []ToolRight{tasks}
	case s.IsSet(mm2config.KeyExactlyOnce):
		return []ToolRight{tasks, leader}
	case n.Group != "":
		const only = "workers with exactly-once support"
		return []ToolRight{tasks.only(only), leader.only(only)}
	}
	return nil
}

// principals returns the connector's principals on the source and on the target. If the config does
// not name the producer's, it is taken to be that of the target admin client.
func (n ConnectNeeds) principals() (source, target string) {
	of := func(client acl.Client) string {
		principal, _, _ := client.Identify(mm2config.Settings{Config: n.Config}) // empty if it is unknown
		return principal
	}
	return cmp.Or(n.Principals.Source, of(acl.SourceConsumer), UnknownConnectPrincipal), cmp.Or(n.Principals.Target, of(acl.DataProducer), of(acl.TargetAdmin), UnknownConnectPrincipal)
}

// LackingACLs compares the wanted ACLs of one cluster with those that it lists. Each
// element of the result has only the missing operations. A super user needs no ACL, but no API
// shows who is one. If the client may not list the ACLs, all of them count as lacking.
func LackingACLs(ctx context.Context, admin Admin, wanted []ACL) ([]ACL, error) {
	listed := readACLs(ctx, admin, offsetmap.Known(Cluster{}))
	list, known := listed.Get()
	switch err := listed.Err(); {
	case errors.Is(err, kerr.SecurityDisabled):
		return nil, nil
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		return wanted, nil
	case !known:
		return nil, err
	}
	granted := acl.New(list)
	var lacking []ACL
	for _, want := range wanted {
		want.Operations = collect.Without(want.Operations, func(op kmsg.ACLOperation) bool {
			return !granted.Refuses(want.Principal, acl.Action{Kind: want.Resource, Name: want.example(), Op: op})
		})
		if len(want.Operations) > 0 {
			lacking = append(lacking, want)
		}
	}
	return lacking, nil
}

// Principals holds the configured principals of the connector's and the worker's clients,
// in the form TYPE:NAME, such as User:mm2 (KafkaPrincipal). If a field is empty, the
// principal is derived from the connector's config, if possible.
type Principals struct {
	Source, Target string
}

// Check returns an error for a principal that has no type or no name.
func (p Principals) Check() error {
	var errs []error
	for side, principal := range collect.InOrder(map[string]string{"source": p.Source, "target": p.Target}) {
		kind, name, _ := strings.Cut(principal, ":")
		complete := kind != "" && name != ""
		if principal != "" && !complete {
			errs = append(errs, fmt.Errorf("the principal on the %s is %q, which is not TYPE:NAME, such as User:mm2", side, principal))
		}
	}
	return errors.Join(errs...)
}
