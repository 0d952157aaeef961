package preflight_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// The packages flinkstate, offsetmap, connectrest and preflight check a migration without package
// migration. Here the job has read 32 records of orders-1, but its sink has lost the last two.
func ExampleProbe_SurveyFor() {
	ctx := context.Background()
	source, target := clusterInMemory("source-id", 50, 50), clusterInMemory("target-id", 20, 30)
	defer source.Close()
	defer target.Close()
	worker := orPanic(connecttest.NewWorker(ctx, target.ListenAddrs()))
	defer worker.Close()

	// Create the connector, STOPPED.
	config := orPanic(preflight.GenerateConfig(preflight.Template{
		Version: connectrest.KafkaVersion(4, 3), SourceAlias: "source", Topics: []string{"orders"}, Tasks: 2,
		SourceBootstrap: source.ListenAddrs(), TargetBootstrap: target.ListenAddrs(), TargetBrokers: 1,
		Naming: preflight.KeepNames, Isolation: offsetmap.ReadUncommitted,
	})).Config
	connect := orPanic(connectrest.New(worker.URL))
	orPanic(connect.Create(ctx, connectrest.CreateRequest{Name: "mm2", Config: config, InitialState: connectrest.StateStopped}))

	// Describe the job by its last savepoint, and attest what no API shows.
	savepoint := orPanic(flinkstate.ReadDir("../examples/verify/testdata/savepoint"))
	const by, reason = "li", "read the job's code and its deployment"
	question := orPanic(preflight.QuestionOf(savepoint, ""))
	question.Attestations = offsetmap.Attestations{
		FlinkStopped:   offsetmap.Attest(offsetmap.StoppedWithSavepoint, by, reason),
		AutoRestartOff: offsetmap.Attest(true, by, reason),
		Isolation:      offsetmap.Attest(offsetmap.ReadUncommitted, by, reason),
		MaxDuplicates:  offsetmap.Attest(int64(0), by, reason),
	}

	// Read the facts, and judge them.
	from, to := []kgo.Opt{kgo.SeedBrokers(source.ListenAddrs()...)}, []kgo.Opt{kgo.SeedBrokers(target.ListenAddrs()...)}
	sourceAdmin, targetAdmin := orPanic(kadm.NewOptClient(from...)), orPanic(kadm.NewOptClient(to...))
	defer sourceAdmin.Close()
	defer targetAdmin.Close()
	probe := preflight.Probe{
		Source: sourceAdmin, SourceOptions: from, Target: targetAdmin, TargetOptions: to,
		Connect: connect, Connector: "mm2", Topics: []string{"orders"},
		ResolveSource: preflight.ReachedBy("source.cluster.bootstrap.servers"),
	}
	facts := probe.SurveyFor(ctx, question)
	question.Attestations = facts.Attest(question) // adds what the facts show
	report := preflight.Judge(facts, question)

	// Without a blocking finding, report.Plan returns the sealed plan.
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](report.Err()); ok {
		for _, f := range blocked.Findings {
			fmt.Println(f.Check, f.Scope)
		}
	}
	// Output: boundary/not-delivered orders-1:2
}

// clusterInMemory starts a cluster with the given number of records in the first partitions of orders.
func clusterInMemory(id string, records ...int) *kfake.Cluster {
	c := orPanic(kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id), kfake.SeedTopics(5, "orders")))
	client := orPanic(kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner())))
	defer client.Close()
	var all []*kgo.Record
	for p, count := range records {
		for n := range count {
			all = append(all, &kgo.Record{Topic: "orders", Partition: int32(p), Value: fmt.Appendf(nil, "order %d-%d", p, n), Timestamp: written})
		}
	}
	orPanic(client.ProduceSync(context.Background(), all...).First())
	return c
}

// written is the timestamp of each record and of its copy.
var written = time.Now()

func orPanic[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
