//go:build e2e

package cutover

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// throttledClient is the client id of the migration, which the fetch quota applies to.
const throttledClient = "throttled"

// Both clusters have three brokers and replication factor 3. The migration's fetches are
// throttled, all leaders move throughout the plan and the proof, and one source broker is
// stopped during the proof.
func TestThreeBrokersWithQuotaAndLeaderChanges(t *testing.T) {
	const partitions, c, end = 6, 600, 2100
	options := labOptions(lab.DefaultVersion)
	options.ExtraNodes = 2
	brokers := lab.Properties{
		"offsets.topic.replication.factor": "3", "transaction.state.log.replication.factor": "3", "min.insync.replicas": "2",
		"quota.window.num": "3", // with the default of 11, each throttle lasts about ten seconds
	}
	maps.Copy(options.Source, brokers)
	maps.Copy(options.Target, brokers)
	for _, storage := range []string{"config", "offset", "status"} {
		options.Worker[storage+".storage.replication.factor"] = "3"
	}
	l := lab.Start(t, options)
	ctx, env := t.Context(), newTestEnv(t, jvms(t, l))
	topic, admins := env.topic("orders"), []*kadm.Client{env.admin.source, env.admin.target}
	for _, admin := range admins {
		_, err := admin.CreateTopic(ctx, partitions, 3, forever(), topic)
		must(t, err, setFetchQuota(ctx, admin, 150_000), env.until(ctx, func() (bool, error) {
			ranges, err := kafkaread.Ranges(ctx, admin, topic)
			return err == nil && len(ranges) == partitions, nil
		}))
	}
	var positions []offsetmap.Position
	before, want := map[topicPartition]int64{}, map[topicPartition]expectedRecords{}
	for partition := range int32(partitions) {
		tp := topicPartition{Topic: topic, Partition: partition}
		records := incompressibleRecords(tp, end)
		must(t, produceInBatches(ctx, env.source, records), produceInBatches(ctx, env.target, records[:c]))
		positions, before[tp], want[tp] = append(positions, positionAt(topic, partition, c)), c, expectedRecords{c: c, records: records[c:]}
	}

	var throttles throttleCounter
	readers := func(bootstrap string) []kgo.Opt {
		return append(clientOptions(bootstrap), kgo.ClientID(throttledClient), kgo.WithHooks(&throttles))
	}
	m, err := migration.New(migration.Config{
		Source:  migration.Cluster{Admin: env.admin.source, Options: readers(env.Source)},
		Target:  migration.Cluster{Admin: env.admin.target, Options: readers(env.Target)},
		Connect: env.connect, Connector: env.connector, ConnectorConfig: env.config([]string{topic}), Topics: []string{topic},
		Journal: journal.NewFile(filepath.Join(env.dir, "journal.jsonl")),
	}, migration.WithActor("suite"), migration.WithFlushTimeout(env.FlushTimeout), migration.WithObservationWindow(100*time.Millisecond))
	must(t, err)
	_, err = m.Create(ctx)
	must(t, err)

	disturbed := func(phase string, run func() error) {
		t.Helper()
		throttles.Store(0)
		began, stop := time.Now(), moveLeaders(ctx, topic, admins)
		err := run()
		moves := stop()
		t.Logf("%s: %s, %d throttled responses, %v leader changes on source and target", phase, time.Since(began), throttles.Load(), moves)
		must(t, err, check(throttles.Load() > 0 && slices.Min(moves) > 0, "the %s was not disturbed", phase))
	}
	var plan *offsetmap.Plan
	disturbed("plan", func() (err error) {
		req := request(snapshot(positions...))
		// The worker's producer sends a batch again if the leader changes before it is acknowledged.
		req.Attestations.MaxDuplicates = offsetmap.Attest(int64(partitions*end), "suite", "leaders change")
		plan, err = planWhenStable(ctx, m, req)
		return err
	})
	_, err = m.Apply(ctx, plan)
	must(t, err)
	must(t, start(ctx, m, plan))
	disturbed("proof", func() error {
		proven := make(chan error, 1)
		go func() {
			proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: 3 * time.Minute})
			if err == nil {
				err = check(proof.Records == partitions*(end-c) && proof.Missing == 0, "the proof counts %d records, %d missing", proof.Records, proof.Missing)
			}
			proven <- err
		}()
		l.Source.Nodes[0].Stop(t)
		return <-proven
	})
	_, err = env.expectNoLoss(ctx, before, want)
	must(t, err)

	back, err := m.Rollback(ctx, plan, migration.RollbackOptions{})
	must(t, err)
	must(t, expectBoundary(back, slices.Repeat([]string{"2100"}, partitions)...))
}

type throttleCounter struct{ atomic.Int64 }

func (c *throttleCounter) OnBrokerThrottle(kgo.BrokerMetadata, time.Duration, bool) { c.Add(1) }

func setFetchQuota(ctx context.Context, admin *kadm.Client, bytesPerSecond float64) error {
	altered, err := admin.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new(throttledClient)}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: bytesPerSecond}},
	}})
	for _, a := range altered {
		err = errors.Join(err, a.Err)
	}
	return err
}

// incompressibleRecords returns n records that take about 500 bytes each on the wire.
func incompressibleRecords(tp topicPartition, n int) []*kgo.Record {
	records := make([]*kgo.Record, n)
	for i := range records {
		records[i] = record(tp, i)
		records[i].Value = make([]byte, 500)
		_, _ = rand.Read(records[i].Value) // never fails
	}
	return records
}

// produceInBatches writes copies of the records in batches that are smaller than the quota allows.
func produceInBatches(ctx context.Context, c *kgo.Client, records []*kgo.Record) error {
	for chunk := range slices.Chunk(records, 150) {
		batch := make([]*kgo.Record, len(chunk))
		for i, r := range chunk {
			batch[i] = new(*r)
		}
		if err := c.ProduceSync(ctx, batch...).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

// moveLeaders keeps moving all leaders of a topic until stop is called, which returns the
// number of leader changes in each cluster.
func moveLeaders(ctx context.Context, topic string, admins []*kadm.Client) (stop func() []int) {
	ctx, cancel := context.WithCancel(ctx)
	moves := make([]int, len(admins))
	var wg sync.WaitGroup
	for i, admin := range admins {
		wg.Go(func() {
			for ctx.Err() == nil {
				moves[i] += electNextReplicas(ctx, admin, topic)
				select {
				case <-ctx.Done():
				case <-time.After(3 * time.Second):
				}
			}
		})
	}
	return func() []int {
		cancel()
		wg.Wait()
		return moves
	}
}

// electNextReplicas makes each partition's second replica its leader, and counts the elections
// that succeeded. Some fail while a broker is down.
func electNextReplicas(ctx context.Context, admin *kadm.Client, topic string) (elected int) {
	cluster, err := kafkaread.Topics(ctx, admin, topic)
	if err != nil {
		return 0
	}
	var rotated kadm.AlterPartitionAssignmentsReq
	var partitions kadm.TopicsSet
	for i, replicas := range cluster.Topics[topic].Replicas {
		rotated.Assign(topic, int32(i), slices.Concat(replicas[1:], replicas[:1]))
		partitions.Add(topic, int32(i))
	}
	if _, err := admin.AlterPartitionAssignments(ctx, rotated); err != nil {
		return 0
	}
	results, _ := admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, partitions)
	for _, r := range results[topic] {
		if r.Err == nil {
			elected++
		}
	}
	return elected
}
