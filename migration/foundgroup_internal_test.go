package migration

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// oneGroup lists one group with an offset, and answers with ofOthers for any other name.
type oneGroup struct {
	*kadm.Client
	ofOthers error
}

func (oneGroup) ListGroups(context.Context, ...string) (kadm.ListedGroups, error) {
	return kadm.ListedGroups{"reader": {Group: "reader", State: "Empty"}}, nil
}

func (g oneGroup) FetchManyOffsets(_ context.Context, groups ...string) kadm.FetchOffsetsResponses {
	answers := kadm.FetchOffsetsResponses{}
	for _, name := range groups {
		answers[name] = kadm.FetchOffsetsResponse{Err: g.ofOthers}
	}
	answers["reader"] = kadm.FetchOffsetsResponse{Fetched: kadm.OffsetResponses{"orders": {0: {}}}}
	return answers
}

func TestSearchGroups_FindsNoneIfACLsMayHideTheJobs(t *testing.T) {
	t.Parallel()
	for ofOthers, want := range map[error]int{nil: 1, kerr.GroupAuthorizationFailed: 0} {
		var m Migration
		m.source.Admin = oneGroup{ofOthers: ofOthers}
		if got := m.searchGroups(t.Context(), []offsetmap.Position{{TopicPartition: partitionOf("orders", 0)}}); len(got) != want {
			t.Errorf("if other groups give %v: got %v, want %d", ofOthers, got, want)
		}
	}
}
