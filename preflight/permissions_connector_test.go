package preflight_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func linesOfACLs(acls []preflight.ACL) (lines []string) {
	for _, acl := range acls {
		lines = append(lines, fmt.Sprintf("%s %s: %s", acl.Cluster, acl.Principal, acl))
	}
	return lines
}

func TestConnectRightsFollowFromTheConfig(t *testing.T) {
	t.Parallel()
	got := linesOfACLs(preflight.ConnectRights(preflight.ConnectNeeds{Topics: map[string]string{"orders": "a.orders"}, Group: "workers", Config: connectrest.Config{
		"source.cluster.alias": "a", "target.cluster.alias": "b", "source.consumer.group.id": "copy", "offsets.storage.topic": "own", "exactly.once.support": "required",
		"source.cluster.security.protocol": "SASL_SSL", "source.cluster.sasl.mechanism": "PLAIN", "target.cluster.security.protocol": "SSL",
		"source.cluster.sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="reader" password="${file:/s:p}";`,
	}}))
	const unknown = "target " + preflight.UnknownConnectPrincipal + ": "
	want := []string{
		"source User:reader: Describe and Read on topic:orders", unknown + "Describe and Write on topic:a.orders",
		"source User:reader: DescribeConfigs on topic:orders", unknown + "Create on topic:a.orders", unknown + "Alter on topic:a.orders",
		"source User:reader: Read on group:copy", "source User:reader: Write and Create on topic:mm2-offset-syncs.b.internal", unknown + "Read and Write and Create on topic:own",
		unknown + "Describe and Write on transactional-id:workers-*", unknown + "Describe and Write on transactional-id:connect-cluster-workers", unknown + "Read on group:workers",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestConnectRights_CoversExactlyOnceWorkersOfTheSource(t *testing.T) {
	t.Parallel()
	got := linesOfACLs(preflight.ConnectRights(preflight.ConnectNeeds{
		Group: "workers", WorkerTopics: []string{"offsets"}, Principals: preflight.Principals{Source: "User:a", Target: "User:b"},
		Config: connectrest.Config{"producer.override.bootstrap.servers": "b:9092", "consumer.override.bootstrap.servers": "b:9092"},
	}))
	for _, want := range []string{
		"source User:a: Read on group:workers", "source User:a: Read and Write on topic:offsets",
		"source User:a: Describe and Write on transactional-id:connect-cluster-workers",
		"target User:b: Read and Write on topic:offsets", "target User:b: Describe and Write on transactional-id:workers-*",
	} {
		if !slices.Contains(got, want) {
			t.Errorf("got %q, want %q among them", got, want)
		}
	}
}

// listingACLs answers only DescribeACLs.
type listingACLs struct {
	preflight.Admin
	result kadm.DescribeACLsResult
}

func (l listingACLs) DescribeACLs(context.Context, *kadm.ACLBuilder) (kadm.DescribeACLsResults, error) {
	return kadm.DescribeACLsResults{l.result}, nil
}

func TestLackingACLs(t *testing.T) {
	t.Parallel()
	wanted := []preflight.ACL{{
		Cluster: "target", Principal: "User:mm2",
		Resource: kmsg.ACLResourceTypeTopic, Name: "x.", Prefixed: true, Operations: []kmsg.ACLOperation{kadm.OpDescribe, kadm.OpWrite, kadm.OpCreate},
	}}
	allowing := func(name string, pattern kadm.ACLPattern, op kadm.ACLOperation) kadm.DescribeACLsResult {
		return kadm.DescribeACLsResult{Described: []kadm.DescribedACL{{
			Principal: "User:mm2", Host: "*", Type: kmsg.ACLResourceTypeTopic, Name: name, Pattern: pattern, Operation: op, Permission: kmsg.ACLPermissionTypeAllow,
		}}}
	}
	for name, tc := range map[string]struct {
		listed kadm.DescribeACLsResult
		want   []string
	}{
		"a shorter prefix":     {allowing("x", kadm.ACLPatternPrefixed, kadm.OpAll), nil},
		"some operations":      {allowing("x.", kadm.ACLPatternPrefixed, kadm.OpWrite), []string{"target User:mm2: Create on topic:x.*"}},
		"a literal name":       {allowing("x.", kadm.ACLPatternLiteral, kadm.OpAll), linesOfACLs(wanted)},
		"no authorizer":        {kadm.DescribeACLsResult{Err: kerr.SecurityDisabled}, nil},
		"a listing is refused": {kadm.DescribeACLsResult{Err: kerr.ClusterAuthorizationFailed}, linesOfACLs(wanted)},
	} {
		lacking, err := preflight.LackingACLs(t.Context(), listingACLs{result: tc.listed}, wanted)
		if got := linesOfACLs(lacking); err != nil || !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, tc.want)
		}
	}
}
