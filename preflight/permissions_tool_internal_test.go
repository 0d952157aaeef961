package preflight

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/preflight/internal/acl"
)

// authorizing simulates brokers that answer one kind of request with an error code and the
// authorized operations.
type authorizing struct {
	key     kmsg.Key
	code    int16
	allowed int32
	err     error
}

func (a authorizing) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	if a.key == kmsg.DescribeCluster && req.Key() == kmsg.Metadata.Int16() { // this version leaves the cluster to DescribeCluster
		return &kmsg.MetadataResponse{Version: 11}, nil
	}
	if req.Key() != a.key.Int16() {
		return nil, fmt.Errorf("%s was asked", kmsg.NameForKey(req.Key()))
	}
	resp := req.ResponseKind()
	switch r := resp.(type) {
	case *kmsg.MetadataResponse:
		r.Topics = []kmsg.MetadataResponseTopic{{Topic: new("a"), ErrorCode: a.code, AuthorizedOperations: a.allowed}}
		r.Version, r.AuthorizedOperations = 9, a.allowed
	case *kmsg.DescribeClusterResponse:
		r.ErrorCode, r.ClusterAuthorizedOperations = a.code, a.allowed
	case *kmsg.DescribeGroupsResponse:
		r.Groups = []kmsg.DescribeGroupsResponseGroup{{ErrorCode: a.code, AuthorizedOperations: a.allowed}}
	case *kmsg.FindCoordinatorResponse:
		r.Coordinators = []kmsg.FindCoordinatorResponseCoordinator{{ErrorCode: a.code}}
	}
	return resp, a.err
}

func TestARightIsLackingOnlyWhereBrokersSaySo(t *testing.T) {
	const read, describe = kmsg.ACLOperationRead, kmsg.ACLOperationDescribe
	ask := func(brokers authorizing, kind kmsg.ACLResourceType, name, want string) {
		t.Helper()
		lacking, unseen, err := LackingToolRights(t.Context(), brokers, []ToolRight{{Resource: kind, Name: name, Operations: []kmsg.ACLOperation{read, describe}}})
		got := "granted"
		switch {
		case err != nil:
			got = err.Error()
		case len(unseen) > 0:
			got = "unseen"
		case len(lacking) > 0:
			got = fmt.Sprint(lacking[0].Operations)
		}
		if got != want {
			t.Errorf("%s %s of %+v: %s, want %s", kind, name, brokers, got, want)
		}
	}
	// The client returns these errors from its search for the group's coordinator.
	ask(authorizing{key: kmsg.DescribeGroups, err: kerr.GroupAuthorizationFailed}, kmsg.ACLResourceTypeGroup, "a", "[READ DESCRIBE]")
	ask(authorizing{key: kmsg.DescribeGroups, err: kerr.CoordinatorNotAvailable}, kmsg.ACLResourceTypeGroup, "a", "unseen")
	for kind, c := range map[kmsg.ACLResourceType]struct {
		key     kmsg.Key
		refusal *kerr.Error
	}{
		kmsg.ACLResourceTypeTopic:           {kmsg.Metadata, kerr.TopicAuthorizationFailed},
		kmsg.ACLResourceTypeCluster:         {kmsg.DescribeCluster, kerr.ClusterAuthorizationFailed},
		kmsg.ACLResourceTypeGroup:           {kmsg.DescribeGroups, kerr.GroupAuthorizationFailed},
		kmsg.ACLResourceTypeTransactionalId: {kmsg.FindCoordinator, kerr.TransactionalIDAuthorizationFailed},
	} {
		ask(authorizing{key: c.key, code: c.refusal.Code}, kind, "a", "[READ DESCRIBE]")
		ask(authorizing{key: c.key, code: kerr.UnknownServerError.Code}, kind, "a", "unseen")
		ask(authorizing{key: c.key, allowed: math.MinInt32}, kind, "a", "unseen")
		ask(authorizing{key: c.key, err: errors.New("down")}, kind, "a", "down")
		if kind != kmsg.ACLResourceTypeTransactionalId { // brokers report no authorized operations for transactional ids
			ask(authorizing{key: c.key, allowed: 1 << describe}, kind, "a", "[READ]")
			ask(authorizing{key: c.key, allowed: 1<<describe | 1<<read}, kind, "a", "granted")
		}
	}
	ask(authorizing{key: kmsg.Metadata, allowed: 1 << describe}, kmsg.ACLResourceTypeCluster, "a", "[READ]") // as Kafka 2.4 answers
	ask(authorizing{key: kmsg.FindCoordinator, code: kerr.CoordinatorNotAvailable.Code}, kmsg.ACLResourceTypeTransactionalId, "a", "unseen")
	ask(authorizing{}, kmsg.ACLResourceTypeGroup, "<GROUP>", "unseen")
	ask(authorizing{}, kmsg.ACLResourceTypeTransactionalId, acl.Any, "unseen")
}
