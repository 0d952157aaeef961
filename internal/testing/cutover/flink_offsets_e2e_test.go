//go:build e2e

package cutover

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A job that starts from the generated Java class, without a savepoint, copies each record from C'
// on once. If the source no longer has the record at C', the job fails instead of skipping.
func TestFlinkFromStartingOffsets(t *testing.T) {
	flinklab.Require(t)
	stage := jvms(t, jvm.Get(t))
	runAllVersions(t, lab.Matrix(flinklab.Flink2, flinklab.Flink1), func(t *testing.T, version string) {
		ctx := t.Context()
		env := newTestEnv(t, stage)
		orders := env.topic("orders")
		must(t, env.create(ctx, 2, orders))
		next := map[topicPartition]int{{Topic: orders}: 60, {Topic: orders, Partition: 1}: 0}
		b := &migration.FailbackOffsets{APIVersion: offsetmap.APIVersion, Kind: migration.BoundaryKind, Plan: "sha256:of-the-test", SourceID: "source"}
		for p := range int32(2) {
			tp := topicPartition{Topic: orders, Partition: p}
			must(t, env.flinkCopied(ctx, tp, 100, next[tp])) // by MirrorMaker 2, this time
			c, err := offsetmap.Next(int64(next[tp]))
			must(t, err)
			b.Partitions = append(b.Partitions, offsetmap.Reverse{TopicPartition: tp, Next: c})
		}
		var java bytes.Buffer
		must(t, b.OffsetsInitializer(&java))
		o := env.job(version, offsetmap.SinkAtLeastOnce, orders)
		o.Offsets, o.OffsetsClass = java.Bytes(), "FlinkMM2Boundary"
		job := flinklab.Start(t, o)
		env.awaitEnds(t, kgo.ReadUncommitted(), 100, keys(next)...)
		job.StopWithSavepoint(t, env.dir)
		expectIDs(t, env, "from starting offsets", ends(map[topicPartition]int{{Topic: orders}: 100, {Topic: orders, Partition: 1}: 100}), keys(next)...)

		must(t, env.expire(ctx, topicPartition{Topic: orders}, 61))
		if log := flinklab.Refused(t, o); !strings.Contains(log, "OffsetOutOfRangeException") {
			t.Errorf("it failed for another reason: %.2000s", log)
		}
	})
}

// An SQL job with the generated table options reads each partition from C' on, each record once.
func TestFlinkFromTableOptions(t *testing.T) {
	flinklab.Require(t)
	stage := jvms(t, jvm.Get(t))
	runAllVersions(t, lab.Matrix(flinklab.Flink1Tables, flinklab.Flink2), func(t *testing.T, version string) {
		ctx := t.Context()
		env := newTestEnv(t, stage)
		const all = 100
		orders, places := env.topic("orders"), topicPartition{Topic: env.topic("places")}
		must(t, env.create(ctx, 2, orders))
		must(t, env.create(ctx, 1, places.Topic))
		b := &migration.FailbackOffsets{APIVersion: offsetmap.APIVersion, Kind: migration.BoundaryKind, Plan: "sha256:of-the-test", SourceID: "source"}
		want := map[string]int{}
		for p, from := range []int{60, 97} {
			tp := topicPartition{Topic: orders, Partition: int32(p)}
			must(t, produce(ctx, env.source, tp, 0, all))
			c, err := offsetmap.Next(int64(from))
			must(t, err)
			b.Partitions = append(b.Partitions, offsetmap.Reverse{TopicPartition: tp, Next: c})
			for n := from; n < all; n++ {
				want[fmt.Sprintf("%d:%d", p, n)] = 1
			}
		}
		options, err := b.TableOptions(orders)
		must(t, err)
		o := env.job(version, offsetmap.SinkAtLeastOnce, places.Topic)
		o.Table = options
		job := flinklab.Start(t, o)
		env.awaitEnds(t, kgo.ReadUncommitted(), int64(len(want)), places)
		job.StopWithSavepoint(t, env.dir)
		end, err := env.ends(ctx, places.Topic)
		must(t, err)
		read, err := env.read(ctx, env.Target, map[topicPartition]int64{places: 0}, func(got map[topicPartition][]*kgo.Record) bool { return int64(len(got[places])) >= end[places] })
		must(t, err)
		got := map[string]int{}
		for _, r := range read[places] {
			got[string(r.Value)]++
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("places that the table has read (-want +got):\n%s", diff)
		}
	})
}
