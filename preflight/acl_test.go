package preflight_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// theUser is an authenticated user who has only the permissions that ACLs grant.
const theUser, theUsersPassword = "mm2", "mm2-secret"

func TestACLsAreReadAsEmbeddedBrokersReadThem(t *testing.T) {
	t.Parallel()
	c := brokers(t, "acls-1", kfake.EnableSASL(), kfake.EnableACLs(), kfake.Superuser("PLAIN", "root", "root"), kfake.User("PLAIN", theUser, theUsersPassword))
	l := &lab{t: t}
	as := func(user, password string) *kgo.Client {
		return l.connect(c, kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
	}
	l.readsACLsAs(as("root", "root"), as(theUser, theUsersPassword), "t")
}

// readsACLsAs compares this package's evaluation of ACLs with the authorized operations that
// brokers report to a user, for many topics with random ACLs.
func (l *lab) readsACLsAs(root, user *kgo.Client, prefix string) {
	l.t.Helper()
	admin := kadm.NewClient(root)
	const topics = 40
	draw := rand.New(rand.NewPCG(1, 2)) // the same ACLs in each run
	among := func(of ...string) string { return of[draw.IntN(len(of))] }
	ops := []kmsg.ACLOperation{kadm.OpRead, kadm.OpWrite, kadm.OpCreate, kadm.OpDelete, kadm.OpAlter, kadm.OpDescribe, kadm.OpDescribeConfigs, kadm.OpAlterConfigs}
	req := kmsg.NewPtrCreateACLsRequest()
	var names []string
	distinct := map[string]bool{}
	for i := range topics {
		name := fmt.Sprintf("%s-%c%c", prefix, 'a'+i%5, 'a'+i/5)
		names = append(names, name)
		for range 1 + draw.IntN(4) {
			a := kmsg.NewCreateACLsRequestCreation()
			a.ResourceType, a.ResourceName, a.ResourcePatternType = kmsg.ACLResourceTypeTopic, name, kadm.ACLPatternLiteral
			a.Principal, a.Host = among("User:"+theUser, "User:"+theUser, "User:*", "User:you"), among("*", "*", "127.0.0.1", "10.0.0.9")
			a.Operation, a.PermissionType = append(ops, kadm.OpAll)[draw.IntN(len(ops)+1)], kmsg.ACLPermissionTypeAllow
			if draw.IntN(4) == 0 {
				a.PermissionType = kmsg.ACLPermissionTypeDeny
			}
			if draw.IntN(5) == 0 {
				a.ResourceName, a.ResourcePatternType = name[:len(name)-draw.IntN(2)], kadm.ACLPatternPrefixed
			}
			req.Creations = append(req.Creations, a)
			distinct[fmt.Sprint(a)] = true
		}
	}
	_, err := admin.CreateTopics(l.t.Context(), 1, 1, nil, names...)
	l.must(err)
	created, err := req.RequestWith(l.t.Context(), root)
	l.must(err)
	for _, r := range created.Results {
		if r.ErrorCode != 0 {
			l.t.Fatalf("ACL: code %d, %v", r.ErrorCode, r.ErrorMessage)
		}
	}
	// Brokers omit topics that the user may not describe, and may apply new ACLs with a short
	// delay.
	var yes, no int
	agrees := func() (wrong string) {
		described, err := admin.DescribeACLs(l.t.Context(), kadm.NewACLs().AnyResource().Allow().AllowHosts().Deny().DenyHosts().Operations().ResourcePatternType(kadm.ACLPatternAny))
		l.must(err)
		list := described[0].Described
		if len(list) != len(distinct) {
			return fmt.Sprintf("%d ACLs of %d are there", len(list), len(distinct))
		}
		says := l.authorized(user, names)
		yes, no = 0, 0
		for _, name := range names {
			describes := preflight.Permits(list, "User:"+theUser, "127.0.0.1", kmsg.ACLResourceTypeTopic, name, kadm.OpDescribe)
			for _, op := range ops {
				want := describes && preflight.Permits(list, "User:"+theUser, "127.0.0.1", kmsg.ACLResourceTypeTopic, name, op)
				if says[name][op] != want {
					wrong = fmt.Sprintf("%s on %s: the brokers say %t", op, name, says[name][op])
				}
				if want {
					yes++
				} else {
					no++
				}
			}
		}
		return wrong
	}
	harness.Eventually(l.t, func() error {
		if wrong := agrees(); wrong != "" {
			return errors.New(wrong)
		}
		return nil
	})
	if yes < 40 || no < 40 {
		l.t.Errorf("%d rights and %d that are none: the ACLs show too little", yes, no)
	}
}

// authorized returns the operations on topics that brokers report as authorized for a client.
func (l *lab) authorized(cl *kgo.Client, topics []string) map[string]map[kmsg.ACLOperation]bool {
	l.t.Helper()
	req := kmsg.NewPtrMetadataRequest()
	req.IncludeTopicAuthorizedOperations = true
	for _, name := range topics {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &name
		req.Topics = append(req.Topics, t)
	}
	resp, err := req.RequestWith(l.t.Context(), cl)
	l.must(err)
	out := map[string]map[kmsg.ACLOperation]bool{}
	for _, t := range resp.Topics {
		if t.Topic == nil || t.ErrorCode != 0 {
			continue
		}
		out[*t.Topic] = map[kmsg.ACLOperation]bool{}
		for _, op := range kadm.DecodeACLOperations(t.AuthorizedOperations) {
			out[*t.Topic][op] = true
		}
	}
	return out
}
