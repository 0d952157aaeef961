package verify_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// An environment says where a migration runs and where its files are.
type environment struct{ source, target, connect, connector, plan, journal string }

// The test only reads the clusters and the connector. It appends its result to the journal.
func TestEveryRecordIsOnTheTarget(t *testing.T) {
	// For real clusters, replace the next line with your own values, and delete
	// memory_test.go and testdata. Add TLS and SASL options in the function cluster.
	//
	//	env := environment{
	//		source: "kafka-source:9092", target: "kafka-target:9092",
	//		connect: "http://connect:8083", connector: "flink-to-mm2",
	//		plan: "state/plan.json", journal: "state/journal.jsonl",
	//	}
	env := startInMemory(t)

	plan, err := migration.ReadPlan(env.plan)
	if err != nil {
		t.Fatal(err)
	}
	m := must(migration.New(env.config(t)))
	proof, err := m.Watch(t.Context(), plan, migration.WatchOptions{Within: 5 * time.Minute})
	if err != nil { // A record is missing, altered or out of order, or the time ran out.
		t.Fatal(err)
	}
	t.Logf("%s: %d records in %d partitions, %d duplicates", proof.Outcome, proof.Records, len(proof.Partitions), proof.Repeated)
}

// The package compare needs no plan, journal or connector, and works with any replicator. It
// also covers the records that Flink copied.
func TestTheTargetIsACopyOfTheSource(t *testing.T) {
	env := startInMemory(t)

	report, err := compare.Run(t.Context(), compare.Options{
		Source: []kgo.Opt{kgo.SeedBrokers(env.source)},
		Target: []kgo.Opt{kgo.SeedBrokers(env.target)},
		Topics: map[string]string{"orders": "orders"},
	})
	if err != nil { // A record is missing, altered or reordered, or the copy is still behind.
		t.Fatal(err)
	}
	t.Logf("%s: %d records, %d duplicates", report.Outcome, report.Records, report.Duplicates)
}

func (e environment) config(t *testing.T) migration.Config {
	return migration.Config{
		Source: cluster(t, e.source), Target: cluster(t, e.target),
		Connect: must(connectrest.New(e.connect)), Connector: e.connector, Journal: journal.NewFile(e.journal),
	}
}

func cluster(t *testing.T, broker string) migration.Cluster {
	options := []kgo.Opt{kgo.SeedBrokers(broker)}
	client := must(kgo.NewClient(options...))
	t.Cleanup(client.Close)
	return migration.Cluster{Admin: kadm.NewClient(client), Options: options}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
