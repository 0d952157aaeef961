//go:build slow

package proof

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	heapOfEnv   = "PROOF_HEAP_OF"   // how many records a child compares
	heapOverEnv = "PROOF_HEAP_OVER" // how many records the test compares instead, such as 1000000,50000000
)

// Records are compared as a stream. Each record count runs in a separate process, where
// only the proof and the brokers that serve the records use the heap.
func TestTheHeapDoesNotGrowWithWhatIsCompared(t *testing.T) {
	if of := os.Getenv(heapOfEnv); of != "" {
		n, err := strconv.ParseInt(of, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		live := heapOfSynthetic(t, n)
		fmt.Printf("live=%d seconds=%.1f\n", live, time.Since(began).Seconds())
		return
	}
	over := "1000000,5000000"
	if set := os.Getenv(heapOverEnv); set != "" {
		over = set
	}
	exe := harness.BinaryWithoutRace(t)
	var first uint64
	for n := range strings.SplitSeq(over, ",") {
		cmd := exec.CommandContext(t.Context(), exe, "-test.run=^TestTheHeapDoesNotGrowWithWhatIsCompared$", "-test.count=1", "-test.timeout=0")
		cmd.Env = append(os.Environ(), heapOfEnv+"="+n)
		out, err := cmd.CombinedOutput()
		var live uint64
		var seconds float64
		_, figures, _ := strings.Cut(string(out), "live=")
		if _, scanErr := fmt.Sscanf("live="+figures, "live=%d seconds=%f", &live, &seconds); err != nil || scanErr != nil {
			t.Fatalf("%v, %v\n%s", err, scanErr, out)
		}
		t.Logf("%s records on either side: %.1f MB live on the heap, %.1f s", n, float64(live)/1e6, seconds)
		if first == 0 {
			first = live
		}
		if float64(live) > 1.6*float64(first) {
			t.Errorf("%s records took %d bytes, the first number %d: it grows", n, live, first)
		}
	}
}

// fixedEndsAdmin is an admin client that reports the log end offsets that it is given.
type fixedEndsAdmin struct {
	Admin
	end int64
}

func (e fixedEndsAdmin) ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return e.cut(e.Admin.ListEndOffsets(ctx, topics...))
}

func (e fixedEndsAdmin) ListCommittedOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return e.cut(e.Admin.ListCommittedOffsets(ctx, topics...))
}

func (e fixedEndsAdmin) cut(l kadm.ListedOffsets, err error) (kadm.ListedOffsets, error) {
	for topic, ps := range l {
		for p, o := range ps {
			o.Offset = min(o.Offset, e.end)
			l[topic][p] = o
		}
	}
	return l, err
}

// heapOfSynthetic compares n records of two partitions and returns the bytes that are usually live
// on the heap. That is the median of many collections, because a single one depends on how many
// fetches happen to be in flight.
func heapOfSynthetic(t *testing.T, n int64) uint64 {
	const partitions = 2
	synthetic := func() *brokers {
		c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(partitions, "orders"), kfake.SyntheticFetch(kfake.SyntheticBatch{Records: 5_000, RecordBytes: 100}))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return connect(t, c.ListenAddrs()[0])
	}
	c := &clusters{t: t, source: synthetic(), target: synthetic()}
	each := n / partitions
	var parts []Partition
	for p := range int32(partitions) {
		parts = append(parts, c.from("orders", p, 0, each, 0))
	}
	o := c.proof(parts...)
	o.Source.Admin, o.Target.Admin = fixedEndsAdmin{o.Source.Admin, each}, fixedEndsAdmin{o.Target.Admin, each}
	fetches := []kgo.Opt{kgo.FetchMaxBytes(4 << 20), kgo.FetchMaxPartitionBytes(1 << 20)}
	o.Source.Options, o.Target.Options = append(o.Source.Options, fetches...), append(o.Target.Options, fetches...)
	o.Source.Isolation, o.Target.Isolation = offsetmap.ReadUncommitted, offsetmap.ReadUncommitted
	o.Window = 1 << 16
	o.Bound = time.Hour
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	var live []uint64
	o.Interval = 10 * time.Millisecond
	o.Progress = func(p Progress) {
		if p.Counts.Copied == 0 {
			return // the heap is almost empty until the first fetch returns
		}
		runtime.GC()
		metrics.Read(sample)
		live = append(live, sample[0].Value.Uint64())
	}
	r := mustRun(t, o)
	if r.Outcome != Proven || r.Total.Source != each*partitions || r.Total.Copied != each*partitions || r.Total.Older+r.Total.Repeated+r.Total.Foreign != 0 {
		t.Fatalf("outcome %s, %+v", r.Outcome, r.Total)
	}
	slices.Sort(live)
	return live[len(live)/2]
}
