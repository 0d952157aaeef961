// Package readers finds the consumer groups that read a topic, and says how far they have read.
package readers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Admin is the part of [*kadm.Client] that reads groups.
type Admin interface {
	ListGroups(ctx context.Context, states ...string) (kadm.ListedGroups, error)
	DescribeGroups(ctx context.Context, groups ...string) (kadm.DescribedGroups, error)
	DescribeConsumerGroups(ctx context.Context, groups ...string) (kadm.DescribedConsumerGroups, error)
	FetchManyOffsets(ctx context.Context, groups ...string) kadm.FetchOffsetsResponses
}

// ErrHidden means that the user may not describe every group. Brokers leave such groups out of their list.
var ErrHidden = errors.New("the user lacks the Describe ACL on all groups")

const groupsPerRequest = 200

// A Group is a consumer group that reads one of the topics, or has read it.
type Group struct {
	Name string
	// Committed has the group's offsets in the topics.
	Committed map[offsetmap.TopicPartition]int64
	// Subscribed lists those of the topics that its members read. The group of a Flink job has no members.
	Subscribed []string
}

// Reads reports whether the group has an offset in the topic, or a member that reads it.
func (g Group) Reads(topic string) bool {
	for tp := range g.Committed {
		if tp.Topic == topic {
			return true
		}
	}
	return slices.Contains(g.Subscribed, topic)
}

// Names returns the names of the groups that read a topic.
func Names(groups []Group, topic string) (names []string) {
	for _, g := range groups {
		if g.Reads(topic) {
			names = append(names, g.Name)
		}
	}
	return names
}

// Find returns the groups that read any of the topics, sorted by name. With an error, it also returns
// those that it could read. The list is complete only if [CheckVisible] succeeds too.
func Find(ctx context.Context, admin Admin, topics ...string) ([]Group, error) {
	return find(ctx, admin, topics, nil)
}

// find also asks for the known groups by name, because no broker lists a group whose coordinator is offline.
func find(ctx context.Context, admin Admin, topics, known []string) (groups []Group, err error) {
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		err = fmt.Errorf("listing the consumer groups: %w", err)
	}
	candidates := slices.DeleteFunc(listed.Sorted(), func(g kadm.ListedGroup) bool {
		return !slices.Contains([]string{"", "consumer", "streams"}, g.ProtocolType)
	})
	for _, name := range collect.SortedUnique(known) {
		if _, isListed := listed[name]; !isListed {
			candidates = append(candidates, kadm.ListedGroup{Group: name})
		}
	}
	for some := range slices.Chunk(candidates, groupsPerRequest) {
		var names []string
		for _, g := range some {
			names = append(names, g.Group)
		}
		committed, fetchErr := offsets(ctx, admin, names, topics)
		some = collect.Without(some, func(g kadm.ListedGroup) bool { return committed[g.Group] == nil })
		subscribed, describeErr := subscriptions(ctx, admin, some)
		err = cmp.Or(err, fetchErr, describeErr)
		for _, l := range some {
			g := Group{Name: l.Group, Committed: committed[l.Group]}
			streamsRun := l.ProtocolType == "streams" && l.State != "Empty" // kadm cannot describe such a group
			for _, topic := range topics {
				streamsRead := streamsRun && g.Reads(topic)
				if streamsRead || slices.Contains(subscribed[g.Name], topic) {
					g.Subscribed = append(g.Subscribed, topic)
				}
			}
			if len(g.Committed)+len(g.Subscribed) > 0 {
				groups = append(groups, g)
			}
		}
	}
	return groups, err
}

// CheckVisible returns [ErrHidden] if ACLs can hide a group from [Find]. It asks about the listed groups,
// and about a name that only a wildcard covers.
func CheckVisible(ctx context.Context, admin Admin) error {
	listed, err := admin.ListGroups(ctx)
	if err != nil {
		return fmt.Errorf("listing the consumer groups: %w", err)
	}
	names := append(listed.Groups(), "~flinkmm2-any-group")
	visible, err := offsets(ctx, admin, names, nil)
	switch {
	case len(visible) < len(names):
		return ErrHidden
	case errors.Is(err, kerr.CoordinatorNotAvailable): // brokers check the ACL first
		return nil
	}
	return err
}

// offsets returns what each group has committed in the topics, and the first error. It leaves out the groups that ACLs hide.
func offsets(ctx context.Context, admin Admin, groups, topics []string) (committed map[string]map[offsetmap.TopicPartition]int64, first error) {
	committed = map[string]map[offsetmap.TopicPartition]int64{}
	answers := admin.FetchManyOffsets(ctx, groups...)
	for _, name := range groups {
		answer, answered := answers[name]
		err := answer.Err
		committed[name] = map[offsetmap.TopicPartition]int64{}
		for _, topic := range topics {
			for partition, o := range answer.Fetched[topic] {
				err = cmp.Or(err, o.Err)
				if o.Err == nil && o.At >= 0 {
					committed[name][offsetmap.TopicPartition{Topic: topic, Partition: partition}] = o.At
				}
			}
		}
		switch {
		case !answered:
			err = errors.New("the brokers did not answer")
		case errors.Is(err, kerr.GroupAuthorizationFailed):
			delete(committed, name)
			err = nil
		case errors.Is(err, kerr.GroupIDNotFound):
			err = nil
		}
		if err != nil && first == nil {
			first = fmt.Errorf("reading the offsets of group %s: %w", escape.Name(name), err)
		}
	}
	return committed, first
}

// subscriptions returns the topics that the members of each group read.
func subscriptions(ctx context.Context, admin Admin, groups []kadm.ListedGroup) (map[string][]string, error) {
	var classic, modern []string
	for _, g := range groups {
		switch {
		case g.State == "Empty", g.ProtocolType != "consumer": // brokers before 2.6 list no state
		case g.GroupType == "consumer":
			modern = append(modern, g.Group)
		default:
			classic = append(classic, g.Group)
		}
	}
	topics := map[string][]string{}
	var failures []error
	if len(classic) > 0 { // without names, kadm describes every group
		described, err := admin.DescribeGroups(ctx, classic...)
		failures = append(failures, err)
		for name, g := range described {
			topics[name] = g.JoinTopics()
			failures = append(failures, g.Err)
		}
	}
	if len(modern) > 0 {
		described, err := admin.DescribeConsumerGroups(ctx, modern...)
		failures = append(failures, err)
		for name, g := range described {
			topics[name] = append(g.SubscribedTopics(), g.AssignedPartitions().Topics()...)
			failures = append(failures, g.Err)
		}
	}
	for _, err := range failures {
		if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return topics, fmt.Errorf("reading the members of the consumer groups: %w", err)
		}
	}
	return topics, nil
}
