package acl

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// operationsOmitted is the value of authorized operations that were not requested, or from brokers before 2.3.
const operationsOmitted = -1 << 31

// OnTopics returns the operations that this client may perform on each topic, as a bit set (KIP-430).
// It leaves out a topic for which the brokers do not say.
func OnTopics(ctx context.Context, brokers kmsg.Requestor, topics []string) (map[string]int32, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.IncludeTopicAuthorizedOperations = true
	for _, topic := range topics {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	out := map[string]int32{}
	if len(req.Topics) == 0 { // without topics, brokers would return all of them
		return out, nil
	}
	resp, err := req.RequestWith(ctx, brokers)
	if err != nil {
		return nil, err
	}
	for _, t := range resp.Topics {
		switch {
		case t.Topic == nil:
		case t.ErrorCode == kerr.TopicAuthorizationFailed.Code:
			out[*t.Topic] = 0
		case t.ErrorCode == 0 && t.AuthorizedOperations != operationsOmitted:
			out[*t.Topic] = t.AuthorizedOperations
		}
	}
	return out, nil
}

// OnCluster is like [OnTopics], for the cluster. Kafka 2.8 has moved the answer from Metadata to DescribeCluster.
func OnCluster(ctx context.Context, brokers kmsg.Requestor) (has int32, known bool, err error) {
	const lastWithCluster = 10
	ask := kmsg.NewPtrMetadataRequest()
	ask.Topics = []kmsg.MetadataRequestTopic{} // nil would list all topics
	ask.IncludeClusterAuthorizedOperations = true
	metadata, err := ask.RequestWith(ctx, brokers)
	if err != nil {
		return 0, false, err
	}
	if metadata.Version <= lastWithCluster {
		return metadata.AuthorizedOperations, metadata.AuthorizedOperations != operationsOmitted, nil
	}
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeClusterAuthorizedOperations = true
	resp, err := req.RequestWith(ctx, brokers)
	if err != nil {
		return 0, false, err
	}
	if resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code {
		return 0, true, nil
	}
	return resp.ClusterAuthorizedOperations, resp.ErrorCode == 0 && resp.ClusterAuthorizedOperations != operationsOmitted, nil
}

// RefusesTransactional reports whether brokers refuse to describe a transactional id. The search for its
// coordinator needs that permission on every version.
func RefusesTransactional(ctx context.Context, brokers kmsg.Requestor, id string) (bool, error) {
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.CoordinatorType = 1 // of a transaction
	req.CoordinatorKeys = []string{id}
	resp, err := req.RequestWith(ctx, brokers)
	if err != nil {
		return false, err
	}
	isRefused := func(c kmsg.FindCoordinatorResponseCoordinator) bool {
		return c.ErrorCode == kerr.TransactionalIDAuthorizationFailed.Code
	}
	return slices.ContainsFunc(resp.Coordinators, isRefused), nil
}

// OnGroup is like [OnTopics], for a group.
func OnGroup(ctx context.Context, brokers kmsg.Requestor, group string) (has int32, known bool, err error) {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = []string{group}
	req.IncludeAuthorizedOperations = true
	resp, err := req.RequestWith(ctx, brokers)
	switch {
	case errors.Is(err, kerr.GroupAuthorizationFailed): // from the search for the coordinator
		return 0, true, nil
	case errors.Is(err, kerr.CoordinatorNotAvailable): // a cluster that never had a group
		return 0, false, nil
	case err != nil:
		return 0, false, err
	}
	for _, g := range resp.Groups {
		switch {
		case g.ErrorCode == kerr.GroupAuthorizationFailed.Code:
			return 0, true, nil
		case g.ErrorCode == 0 && g.AuthorizedOperations != operationsOmitted:
			return g.AuthorizedOperations, true, nil
		}
	}
	return 0, false, nil
}
