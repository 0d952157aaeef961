//go:build e2e

package onecommand

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// patience limits each read of a topic.
const patience = 3 * time.Minute

const migrationFile = "migration.yaml"

func client(t testing.TB, broker *lab.Broker, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(broker.Bootstrap))...)
	must(t, err)
	return c
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// createTopic returns when every partition has a leader.
func createTopic(t testing.TB, broker *lab.Broker, topic string, partitions int) {
	t.Helper()
	c := client(t, broker)
	defer c.Close()
	admin := kadm.NewClient(c)
	_, err := admin.CreateTopic(t.Context(), int32(partitions), 1, nil, topic)
	must(t, err)
	harness.Await(t, "topic "+topic, func() bool {
		ends, err := admin.ListEndOffsets(t.Context(), topic)
		return err == nil && ends.Error() == nil && len(ends[topic]) == partitions
	})
}

// A load describes the records that are written to a source topic.
type load struct {
	topic      string
	partitions int
	backlog    int // records in each partition before the steady load begins
	perSecond  int
	every      time.Duration // between two bursts
	large      bool          // every 500th value has 3 MB, and is small with gzip
	traced     bool          // a random tenth of the records has a header
	quiet      bool          // partition 0 gets only its backlog
	label      string        // in each value; it tells several loads of a topic apart
	// transactional makes a transaction of the backlog and of each burst. It is committed unless aborted is set.
	transactional, aborted bool
}

// start writes the backlog, and then keeps writing until stop is called or the test ends. Each
// value is unique. Every tenth contains "drop", and a JSON job re-encodes them all.
func (l load) start(t testing.TB, source *lab.Broker) (stop func()) {
	t.Helper()
	opts := []kgo.Opt{kgo.DefaultProduceTopic(l.topic), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0)}
	if l.large {
		opts = append(opts, kgo.ProducerBatchMaxBytes(8<<20), kgo.ProducerBatchCompression(kgo.GzipCompression()))
	}
	if l.transactional {
		opts = append(opts, kgo.TransactionalID(l.topic+l.label))
	}
	c := client(t, source, opts...)
	ctx := context.WithoutCancel(t.Context())
	id := 0
	write := func(partition int) {
		name := l.topic + l.label
		if id%10 == 3 {
			name += " drop"
		}
		value := fmt.Appendf(nil, `{"id": %d, "name": %q, "amount": %d.50}`, id, name, id%1000)
		if l.large && id%500 == 0 {
			value = append(value, bytes.Repeat([]byte(" "), 3<<20)...)
		}
		record := &kgo.Record{Partition: int32(partition), Key: fmt.Appendf(nil, "customer-%d", partition), Value: value}
		if l.traced && rand.IntN(10) == 0 {
			record.Headers = []kgo.RecordHeader{{Key: "traceparent", Value: fmt.Appendf(nil, "00-%032x-01", id)}}
		}
		c.Produce(ctx, record, func(_ *kgo.Record, err error) {
			if err != nil {
				t.Errorf("produce: %v", err)
			}
		})
		id++
	}
	burst := func(writeAll func()) {
		if !l.transactional {
			writeAll()
			return
		}
		err := c.BeginTransaction()
		writeAll()
		if err = errors.Join(err, c.Flush(ctx), c.EndTransaction(ctx, kgo.TransactionEndTry(!l.aborted))); err != nil {
			t.Errorf("transaction: %v", err)
		}
	}
	burst(func() {
		for i := range l.partitions * l.backlog {
			write(i / l.backlog)
		}
	})
	must(t, c.Flush(ctx))

	var wg sync.WaitGroup
	running, cancel := context.WithCancel(ctx)
	wg.Go(func() {
		for began, written := time.Now(), 0; running.Err() == nil; time.Sleep(l.every) {
			burst(func() {
				for due := int(time.Since(began).Seconds() * float64(l.perSecond)); written < due; written++ {
					if partition := written % l.partitions; partition > 0 || !l.quiet {
						write(partition)
					}
				}
			})
		}
	})
	stop = sync.OnceFunc(func() {
		cancel()
		wg.Wait()
		defer c.Close()
		must(t, c.Flush(ctx))
	})
	t.Cleanup(stop)
	return stop
}

// A user runs the program in a directory of their own.
type user struct {
	lab.Site
	edited int // how many lines of the file from init were changed
}

func newUser(t testing.TB, s lab.Site) *user { return &user{Site: s.In(t, t.TempDir())} }

// jobFlags identify a job and its clusters for assess and init.
func (u *user) jobFlags(flink, job string) []string {
	return []string{"--flink", flink, "--job", job, "--source-bootstrap", u.Source.Bootstrap, "--target-bootstrap", u.Target.Bootstrap}
}

// initialize runs init, and edits only what the file's TODO comments ask for.
func (u *user) initialize(flink, job string, flags ...string) {
	u.T.Helper()
	u.Run(0, u.initCommand(flink, job, flags...)...)
	u.attest()
	u.waive()
}

func (u *user) initCommand(flink, job string, flags ...string) []string {
	return slices.Concat([]string{"init", "--connect", u.Worker.RESTURL}, u.jobFlags(flink, job), flags)
}

// attest fills in the three lines that every migration file leaves open.
func (u *user) attest() {
	u.T.Helper()
	u.edited = u.Attest(migrationFile)
}

// waive uncomments the waivers that init has prepared.
func (u *user) waive() {
	u.T.Helper()
	if u.Waive(migrationFile) > 0 {
		u.edited++ // the waivers are one block
	}
	if u.edited > 5 {
		u.T.Errorf("%d lines of the migration file had to be edited, want at most 5", u.edited)
	}
}

func cutover(args ...string) []string {
	return append([]string{"-f", migrationFile, "cutover", "--by", "li"}, args...)
}

func decode[T any](t testing.TB, text []byte) (value T) {
	t.Helper()
	if err := json.Unmarshal(text, &value); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return value
}
