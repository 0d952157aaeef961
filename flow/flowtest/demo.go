// Package flowtest starts two Kafka clusters in memory, for examples and for tests of
// programs that use flow, delay, loops, schemaids, diagnose, translate or drill.
//
// It needs franz-go's module kfake, which the library itself does not.
package flowtest

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Demo is two test clusters with an empty topic named "orders". Its methods panic on an error, since
// examples have no testing.TB.
type Demo struct {
	East, West *flow.Cluster
	closers    []func()
}

// NewDemo starts both clusters.
func NewDemo(ctx context.Context) *Demo {
	d := &Demo{}
	start := func(name string) *flow.Cluster {
		fake := must(fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID("id-"+name), kfake.SeedTopics(1, "orders")))
		client := must(kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...)))
		d.closers = append(d.closers, fake.Close, client.Close)
		return must(flow.NewCluster(ctx, name, client))
	}
	d.East, d.West = start("east"), start("west")
	return d
}

// Close stops everything that the demo has started.
func (d *Demo) Close() {
	for _, end := range slices.Backward(d.closers) {
		end()
	}
}

// Write appends records to the topic "orders".
func (*Demo) Write(ctx context.Context, c *flow.Cluster, at time.Time, values ...string) {
	for _, v := range values {
		must(c.Client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(v), Timestamp: at}).First())
	}
}

// Commit sets a group's committed offset for the topic "orders".
func (*Demo) Commit(ctx context.Context, c *flow.Cluster, group string, next int64) {
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, next, -1)
	must(offsets, kadm.NewClient(c.Client).CommitAllOffsets(ctx, group, offsets))
}

// Mirror describes a connector that copies the topic "orders" without renaming it.
func (*Demo) Mirror(from, to *flow.Cluster) flow.Connector {
	version := must(connectrest.ParseVersion("4.3.1"))
	return flow.Connector{Name: from.Name + "-to-" + to.Name, Version: version, Config: must(preflight.GenerateConfig(preflight.Template{
		Version: version, SourceAlias: from.Name, TargetAlias: to.Name, SourceBootstrap: from.Addresses[:1], TargetBootstrap: to.Addresses[:1],
		Topics: []string{"orders"}, Naming: preflight.KeepNames, Isolation: offsetmap.ReadUncommitted, Tasks: 1, TargetBrokers: 1,
	})).Config}
}

// Worker starts a Connect worker on a cluster, and returns once the connectors have a
// running task there.
func (d *Demo) Worker(ctx context.Context, on *flow.Cluster, connectors ...flow.Connector) *connectrest.Client {
	worker := must(connecttest.NewWorker(ctx, on.Addresses[:1]))
	d.closers = append(d.closers, worker.Close)
	connect := must(connectrest.New(worker.URL))
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, c := range connectors {
		must(connect.Create(ctx, connectrest.CreateRequest{Name: c.Name, Config: c.Config}))
		for {
			if s, err := connect.Status(ctx, c.Name); err == nil && len(s.Tasks) > 0 && s.Tasks[0].State == connectrest.StateRunning {
				break
			}
			must(c, flow.For(10*time.Millisecond)(ctx))
		}
	}
	return connect
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
