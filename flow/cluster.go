package flow

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// Cluster is a Kafka cluster that flows read or write.
type Cluster struct {
	Name string // the name used in reports
	ID   string // the cluster id that the brokers report
	// Addresses identify the cluster in a connector's config. Add any addresses that only the
	// workers use, or the config provider reference that resolves to them.
	Addresses []string
	Client    *kgo.Client // owned by the caller
}

// NewCluster reads the cluster id from the brokers, and fails if they report none.
// [Cluster.Addresses] is set to the client's seed brokers and the advertised broker addresses.
func NewCluster(ctx context.Context, name string, client *kgo.Client) (*Cluster, error) {
	meta, err := kadm.NewClient(client).BrokerMetadata(ctx)
	if err == nil && meta.Cluster == "" {
		err = kafkaread.ErrNoClusterID
	}
	if err != nil {
		return nil, fmt.Errorf("cluster %s: %w", name, err)
	}
	seeds, _ := client.OptValue(kgo.SeedBrokers).([]string)
	c := &Cluster{Name: name, ID: meta.Cluster, Addresses: slices.Clone(seeds), Client: client}
	for _, b := range meta.Brokers {
		c.Addresses = append(c.Addresses, net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
	}
	return c, nil
}

// Topics returns the sorted topics that the client may describe. It bypasses the metadata cache.
func (c *Cluster) Topics(ctx context.Context) ([]string, error) {
	all, err := kafkaread.Topics(ctx, kadm.NewClient(c.Client))
	if err != nil {
		return nil, fmt.Errorf("topics of %s: %w", c.Name, err)
	}
	return collect.SortedKeys(all.Topics), nil
}
