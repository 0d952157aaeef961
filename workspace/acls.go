package workspace

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// ACLOptions configure [ACLs] and [Workspace.ACLs]. The zero value is ready to use.
type ACLOptions struct {
	// Principal is the Kafka principal of this process, such as User:li. By default, it is the user
	// in each cluster's properties file.
	Principal string
	// ConnectGroup is the workers' group.id. Without it, their own ACL for that group is left out, and
	// the transactional ids of an exactly-once connector have a placeholder.
	ConnectGroup string
	// Missing asks the brokers, and selects the ACLs that they lack. Brokers do not report every
	// permission: see [preflight.LackingToolRights].
	Missing bool
}

// An ACLSetup describes a migration for [ACLs]. Set Source, Target, ConnectPrincipal, and one of
// Topics, Rename and TopicPattern.
type ACLSetup struct {
	// Source and Target are as in [Setup].
	Source, Target Cluster
	// Topics are the topics that the job reads. Those in Rename need not be listed.
	Topics []string
	// Rename maps source topics to the topics that the job copies them to.
	Rename map[string]string
	// TopicPattern is the job's topic pattern, a Java regex. ACLs match only prefixes, so they cover
	// every topic that begins like the pattern. If it has no such beginning, they cover all topics.
	TopicPattern string
	// Naming and SourceAlias say how topics are named on the target. By default, they keep their
	// names, and the alias is "source".
	Naming      preflight.Naming
	SourceAlias string
	// Group is the job's consumer group. By default, its ACLs are left out.
	Group string
	// ConnectPrincipal is the Kafka principal of the workers and the connector, such as User:mm2.
	// ConnectSourcePrincipal replaces it on the source.
	ConnectPrincipal, ConnectSourcePrincipal string
	// ConnectTopics are the workers' internal topics. By default, their ACLs are left out.
	ConnectTopics preflight.ConnectTopics
}

// ACLs returns every ACL that a migration needs, before [Init] and without any permission: those of
// this process, the connector and the workers. It contacts no server unless [ACLOptions.Missing] is set.
//
// The commands are for an administrator. For a cluster with a properties file, they take that
// person's own file from the shell variable SOURCE_ADMIN_PROPERTIES or TARGET_ADMIN_PROPERTIES.
func ACLs(ctx context.Context, setup ACLSetup, o ACLOptions) ([]preflight.ACL, error) {
	var p config.Problems
	m := setup.migration(&p)
	if p.Principal("ACLOptions.Principal", o.Principal); len(p) > 0 {
		return nil, p.Usage(map[string]string{"source.bootstrap": "ACLSetup.Source.Bootstrap", "target.bootstrap": "ACLSetup.Target.Bootstrap"})
	}
	var err error
	if m.Config, err = preflight.Renamed(m.Config, setup.Rename); err != nil {
		return nil, hint.Usage(err)
	}
	return o.of(ctx, m)
}

// ACLs is like the function [ACLs], for the migration file and its connector config.
func (w *Workspace) ACLs(ctx context.Context, o ACLOptions) ([]preflight.ACL, error) {
	var p config.Problems
	if p.Principal("ACLOptions.Principal", o.Principal); len(p) > 0 {
		return nil, p.Usage(nil)
	}
	s := w.session()
	if err := s.ReadConnectorConfig(ctx, s.Migration); err != nil {
		return nil, err
	}
	return o.of(ctx, s.Migration)
}

// ACLs returns those of [Workspace.ACLs] for all migrations, each once. It fails if one of them does.
func (s Set) ACLs(ctx context.Context, o ACLOptions) (all []preflight.ACL, _ error) {
	members, err := s.quiet().open()
	if err != nil {
		return nil, err
	}
	if len(members) == 0 {
		return nil, hint.Usagef("%s has no migration", s.Dir)
	}
	byCommand := map[string]int{}
	for _, r := range each(members, initsAtOnce, func(w *Workspace) ([]preflight.ACL, error) { return w.ACLs(ctx, o) }) {
		if r.Err != nil {
			return nil, fmt.Errorf("%s: %w", r.Name, r.Err)
		}
		for _, acl := range r.Value {
			i, isListed := byCommand[acl.Command]
			if !isListed {
				byCommand[acl.Command] = len(all)
				all = append(all, acl)
			} else if acl.Only == "" {
				all[i] = acl
			}
		}
	}
	return all, nil
}

// of returns the ACLs of a migration, first on the source and then on the target.
func (o ACLOptions) of(ctx context.Context, m *config.Migration) (all []preflight.ACL, _ error) {
	if o.Missing && o.ConnectGroup == "" && m.Config[mm2config.KeyExactlyOnce] != "" { // the transactional ids contain the group
		o.ConnectGroup = cmp.Or(findConnectGroup(ctx, m.TargetCluster, m.Connect.URLs), findConnectGroup(ctx, m.SourceCluster, m.Connect.URLs))
	}
	for _, c := range session.RequiredACLs(m, o.Principal, o.ConnectGroup) {
		acls := slices.Concat(c.Own, c.Connect)
		if o.Missing {
			var err error
			if acls, err = c.Missing(ctx); err != nil {
				return nil, err
			}
		}
		all = append(all, acls...)
	}
	return all, nil
}

// findConnectGroup returns the group on a cluster whose workers advertise the URLs, or "".
func findConnectGroup(ctx context.Context, cluster config.Cluster, urls []string) string {
	var addresses []string
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			addresses = append(addresses, u.Host)
		}
	}
	var group preflight.ConnectGroup
	_ = cluster.Ask(ctx, func(admin *kadm.Client) (err error) { // after an error, the ACLs have a placeholder
		group, err = preflight.FindConnectGroup(ctx, admin, addresses...)
		return err
	})
	if group.State != "Stable" { // a group that rebalances shows no addresses, so it may be another one
		return ""
	}
	return group.ID
}

// migration returns the parts of the migration that [Init] would write and that decide the ACLs,
// without the settings for Rename.
func (s ACLSetup) migration(p *config.Problems) *config.Migration {
	m := &config.Migration{
		Source: s.Source.section(),
		Target: s.Target.section(),
		Connect: config.ConnectSection{
			Principal: s.ConnectPrincipal, SourcePrincipal: s.ConnectSourcePrincipal, Topics: config.ConnectTopics(s.ConnectTopics),
		},
		Positions: config.PositionsSection{Group: s.Group},
		Topics:    slices.AppendSeq(slices.Clone(s.Topics), maps.Keys(s.Rename)),
	}
	m.CheckClusters(p)
	p.Require("ACLSetup.ConnectPrincipal", s.ConnectPrincipal, "the Kafka principal of the workers and the connector, such as User:mm2")
	p.Principal("ACLSetup.ConnectPrincipal", s.ConnectPrincipal)
	p.Principal("ACLSetup.ConnectSourcePrincipal", s.ConnectSourcePrincipal)
	p.Require("ACLSetup.Topics", strings.Join(m.Topics, "")+s.TopicPattern, "the topics that the job reads, or {set:ACLSetup.TopicPattern}")
	p.Check("ACLSetup.ConnectTopics", s.ConnectTopics.Check())
	if !slices.Contains([]preflight.Naming{"", preflight.KeepNames, preflight.AliasInFront}, s.Naming) {
		p.Add("ACLSetup.Naming", "%q, want %s or %s", s.Naming, preflight.KeepNames, preflight.AliasInFront)
	}
	var entries []string
	for _, topic := range m.Topics {
		p.Check("ACLSetup.Topics", offsetmap.ValidateTopic(topic))
		entries = append(entries, strings.ReplaceAll(topic, ".", `\.`))
	}
	if _, entry, err := mm2config.CompileJobPattern(s.TopicPattern); p.Check("ACLSetup.TopicPattern", err) && entry != "" {
		entries = append(entries, entry)
	}
	policy := mm2config.PolicyPackage + "IdentityReplicationPolicy"
	if s.Naming == preflight.AliasInFront {
		policy = mm2config.PolicyDefault
	}
	// The workers' version is unknown, so this is the config for those that write offset syncs.
	m.Config = connectrest.Config{
		"topics": strings.Join(entries, ","), "replication.policy.class": policy, "offset-syncs.topic.location": "target",
		mm2config.KeySourceAlias: cmp.Or(s.SourceAlias, "source"), mm2config.KeyTargetAlias: "target",
	}
	return m
}
