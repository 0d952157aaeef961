package migration

import (
	"context"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// runningConnect has a connector whose only task is RUNNING.
type runningConnect struct{ Connect }

func (runningConnect) Status(context.Context, string) (connectrest.Status, error) {
	return connectrest.Status{Connector: connectrest.ConnectorStatus{State: connectrest.StateRunning}, Tasks: []connectrest.TaskStatus{{State: connectrest.StateRunning}}}, nil
}

func (runningConnect) Connector(context.Context, string) (connectrest.ConnectorInfo, error) {
	return connectrest.ConnectorInfo{Tasks: []connectrest.TaskID{{}}}, nil
}

func TestExplainStallNamesMissingTargetPartitions(t *testing.T) {
	t.Parallel()
	target, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(target.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	m, plan := &Migration{connect: runningConnect{}, target: Cluster{Admin: kadm.NewClient(client)}}, &offsetmap.Plan{}
	for p := range int32(6) {
		plan.Body.Rows = append(plan.Body.Rows, offsetmap.Row{Topic: "orders", Partition: p, TargetTopic: "orders"})
	}
	text := m.explainStall(t.Context(), plan, true)
	for _, want := range []string{"has 3 of 6 partitions", "Alter ACL", "--alter --topic orders --partitions 6"} {
		if !strings.Contains(text, want) {
			t.Errorf("got %q, want %q", text, want)
		}
	}
}
