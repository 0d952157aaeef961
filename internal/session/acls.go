package session

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/session/shadow"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// ClusterACLs lists the ACLs that a migration needs on one cluster.
type ClusterACLs struct {
	config.Cluster
	// Own are those of this program, and Connect those of the connector and the workers.
	Own, Connect []preflight.ACL

	brokers   preflight.Names
	principal string // of this program
}

// ForRehearsal is the [preflight.ToolRight.Only] of the ACLs for scratch topics.
const ForRehearsal = program.Default + " rehearse"

// ForState is the [preflight.ToolRight.Only] of the ACL for the state topic. A cutover works without that ACL.
const ForState = "the state of running connectors"

// RequiredACLs returns the ACLs that a migration needs on the source and on the target. principal is
// this program's, and by default the user in each cluster's properties. connectGroup is the workers' group.id.
func RequiredACLs(m *config.Migration, principal, connectGroup string) []ClusterACLs {
	topics, prefixes := topicsOfACLs(m)
	workers := slices.DeleteFunc([]string{m.Connect.Topics.Config, m.Connect.Topics.Offset, m.Connect.Topics.Status}, func(topic string) bool { return topic == "" })
	needs := preflight.ToolNeeds{Topics: topics, Prefixes: prefixes, Group: m.Positions.Group, ConnectTopics: workers}
	if m.Lock.Kafka {
		needs.Lock = lock.KafkaID(m.Connector.Name)
	}
	onSource, onTarget := preflight.ToolRights(needs)
	onTarget = append(onTarget, stateRight(m))
	if connectGroup != "" && (mm2config.Settings{Config: m.Config}).HasOwnOffsetClients() {
		onSource = append(onSource, preflight.ToolRight{
			Resource: kmsg.ACLResourceTypeGroup, Name: connectGroup, Operations: []kmsg.ACLOperation{kmsg.ACLOperationDescribe},
			For: "the workers' group", Only: "workers of the source cluster",
		})
	}
	connect := preflight.ConnectRights(preflight.ConnectNeeds{
		Config: m.Config, Topics: topics, Prefixes: prefixes, Group: connectGroup, WorkerTopics: workers,
		Principals: m.Connect.Principals(),
	})
	writer := preflight.UnknownConnectPrincipal
	if i := slices.IndexFunc(connect, func(acl preflight.ACL) bool { return acl.Cluster == "target" }); i >= 0 {
		writer = connect[i].Principal
	}
	scratch := []string{shadow.Prefix} // what the names of a rehearsal's topics begin with
	if (mm2config.Settings{Config: m.Config}).MayBeOn("emit.offset-syncs.enabled", "true") {
		scratch = append(scratch, shadow.SyncsPrefix)
	}
	for _, prefix := range scratch {
		r := preflight.ToolRight{Resource: kmsg.ACLResourceTypeTopic, Name: prefix, Prefixed: true, For: "scratch topics", Only: ForRehearsal}
		r.Operations = []kmsg.ACLOperation{kmsg.ACLOperationCreate, kmsg.ACLOperationDelete, kmsg.ACLOperationRead, kmsg.ACLOperationDescribeConfigs}
		onTarget = append(onTarget, r)
		r.Operations, r.For = []kmsg.ACLOperation{kmsg.ACLOperationWrite}, "the connector's copies in scratch topics"
		connect = append(connect, preflight.ACL{ToolRight: r, Cluster: "target", Principal: writer})
	}

	of := func(cluster config.Cluster, own []preflight.ToolRight) ClusterACLs {
		c := ClusterACLs{Cluster: cluster, brokers: preflight.Names{Source: m.Source.Brokers(), Target: m.Target.Brokers()}}
		c.principal = cmp.Or(principal, c.Props.Principal(), preflight.UnknownPrincipal)
		c.Own = c.ownACLs(own)
		for _, acl := range connect {
			if acl.Cluster == c.Side {
				c.Connect = append(c.Connect, c.acl(acl.ToolRight, acl.Principal))
			}
		}
		return c
	}
	return []ClusterACLs{of(m.SourceCluster, onSource), of(m.TargetCluster, onTarget)}
}

// stateRight returns this program's permissions on the state topic. Read and Write imply Describe.
func stateRight(m *config.Migration) preflight.ToolRight {
	return preflight.ToolRight{
		Resource:   kmsg.ACLResourceTypeTopic,
		Name:       cmp.Or(m.State.Topic, statetopic.Default), // it is empty before the migration has a file
		Operations: []kmsg.ACLOperation{kmsg.ACLOperationCreate, kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationDescribeConfigs},
		For:        "the state topic, which is optional",
		Only:       ForState,
	}
}

func (c ClusterACLs) acl(r preflight.ToolRight, principal string) preflight.ACL {
	return preflight.ACL{ToolRight: r, Cluster: c.Side, Principal: principal, Command: strings.Trim(c.brokers.Fill(r.Allow(c.Side, principal)), "`")}
}

func (c ClusterACLs) ownACLs(rights []preflight.ToolRight) (acls []preflight.ACL) {
	for _, r := range rights {
		acls = append(acls, c.acl(r, c.principal))
	}
	return acls
}

// topicsOfACLs maps the source topics to their targets, and the prefixes of the connector's patterns
// to those on the target.
func topicsOfACLs(m *config.Migration) (topics, prefixes map[string]string) {
	selected, set := m.Config["topics"]
	if !set && len(m.Config) > 0 {
		selected = ".*" // MirrorMaker 2's default
	}
	names, patterns := mm2config.NamesAndPrefixes(selected)
	topics, prefixes = map[string]string{}, map[string]string{}
	for _, topic := range slices.Concat(m.Topics, names) {
		topics[topic] = m.Rename[topic]
	}
	if plan, err := ReadPlan(m.State.Dir); m.State.Dir != "" && err == nil {
		for topic, target := range TargetsOf(plan) {
			if !slices.ContainsFunc(patterns, func(prefix string) bool { return strings.HasPrefix(topic, prefix) }) { // else the prefix's ACLs cover it
				topics[topic] = target
			}
		}
	}
	for topic := range topics {
		if target, err := preflight.TargetTopic(m.Config, topic); err == nil {
			topics[topic] = target
		}
	}
	for _, prefix := range patterns {
		const rest = "x"                                          // makes a topic name of any prefix
		target, _ := preflight.TargetTopic(m.Config, prefix+rest) // lint reports an unknown policy
		prefixes[prefix] = strings.TrimSuffix(cmp.Or(target, prefix+rest), rest)
	}
	return topics, prefixes
}

// Missing returns the ACLs that the cluster lacks. Its list of ACLs decides about the permissions
// that the brokers do not report, unless this program is a super user.
func (c ClusterACLs) Missing(ctx context.Context) ([]preflight.ACL, error) {
	denied, unreported, err := c.MissingOwn(ctx)
	if err != nil {
		return nil, err
	}
	onCluster := collect.Without(c.Own, func(acl preflight.ACL) bool { return acl.Resource != kmsg.ACLResourceTypeCluster })
	unlisted, err := c.unlisted(ctx, onCluster)
	if err != nil {
		return nil, err
	}
	if len(denied) == 0 && len(unlisted) > 0 { // it is allowed what no ACL grants
		unreported = nil
	}
	unlisted, err = c.unlisted(ctx, slices.Concat(unreported, c.Connect))
	return append(denied, unlisted...), err
}

// MissingOwn returns the ACLs that the cluster's user lacks, and those that the brokers do not report.
func (c ClusterACLs) MissingOwn(ctx context.Context) (missing, unreported []preflight.ACL, err error) {
	rights := make([]preflight.ToolRight, len(c.Own))
	for i, acl := range c.Own {
		rights[i] = acl.ToolRight
	}
	err = c.ask(ctx, func(ctx context.Context, client *kgo.Client) error {
		lacking, unseen, err := preflight.LackingToolRights(ctx, client, rights)
		missing = c.ownACLs(lacking)
		unreported = c.ownACLs(unseen)
		return err
	})
	return missing, unreported, err
}

// unlisted returns those of the ACLs that the cluster does not list.
func (c ClusterACLs) unlisted(ctx context.Context, wanted []preflight.ACL) (missing []preflight.ACL, err error) {
	err = c.ask(ctx, func(ctx context.Context, client *kgo.Client) error {
		lacking, err := preflight.LackingACLs(ctx, kadm.NewClient(client), wanted)
		for _, acl := range lacking {
			missing = append(missing, c.acl(acl.ToolRight, acl.Principal))
		}
		return err
	})
	return missing, err
}

func (c ClusterACLs) ask(ctx context.Context, do func(context.Context, *kgo.Client) error) error {
	client, err := c.NewClient()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	if err := do(ctx, client); err != nil {
		return cmp.Or(c.Refusal(err), fmt.Errorf("%s: read the permissions: %w", c.Side, err))
	}
	return nil
}
