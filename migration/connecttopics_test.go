package migration_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestCreateConnectTopics(t *testing.T) {
	t.Parallel()
	cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(2, "not-compacted"))
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	sizes := migration.ConnectTopicSizes{ReplicationFactor: 1, OffsetPartitions: 3, StatusPartitions: 2}
	for _, c := range []struct {
		name, config string
		created      []string
		partitions   []int
	}{
		{"an existing topic is wrong", "not-compacted", nil, []int{2, 0, 0}},
		{"all are missing", "configs", []string{"configs", "offsets", "status"}, []int{1, 3, 2}},
		{"all exist", "configs", nil, []int{1, 3, 2}},
	} {
		state, created, err := migration.CreateConnectTopics(t.Context(), admin, preflight.ConnectTopics{Config: c.config, Offset: "offsets", Status: "status"}, sizes)
		var partitions []int
		for _, topic := range state.Topics {
			partitions = append(partitions, len(topic.Partitions))
		}
		if err != nil || !slices.Equal(created, c.created) || !slices.Equal(partitions, c.partitions) {
			t.Errorf("%s: created %v, partitions %v, error %v; want %v and %v", c.name, created, partitions, err, c.created, c.partitions)
		}
	}
}
