package workspace

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestGroupReady(t *testing.T) {
	two := make([]kadm.DescribedGroupMember, 2)
	for name, c := range map[string]struct {
		group kadm.DescribedGroup
		err   error
		ready bool
	}{
		"all workers have joined":  {group: kadm.DescribedGroup{State: "Stable", Members: two}, ready: true},
		"a worker is missing":      {group: kadm.DescribedGroup{State: "Stable", Members: two[:1]}},
		"a rebalance":              {group: kadm.DescribedGroup{State: "PreparingRebalance", Members: two}},
		"the request timed out":    {err: context.DeadlineExceeded},
		"the coordinator loads":    {group: kadm.DescribedGroup{Err: kerr.CoordinatorLoadInProgress}},
		"the group is not allowed": {err: &kadm.AuthError{Err: kerr.GroupAuthorizationFailed}, ready: true},
		"nor is its coordinator":   {err: &kadm.ShardErrors{Errs: []kadm.ShardError{{Err: kerr.GroupAuthorizationFailed}}}, ready: true},
	} {
		if err := groupReady(c.group, c.err, 2); (err == nil) != c.ready {
			t.Errorf("%s: the error is %v, want ready to be %t", name, err, c.ready)
		}
	}
}
