package cutover

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Env gives other suites a stage with this suite's records and oracle. Those suites run their
// migrations through another program.
type Env struct{ w *testEnv }

// Open returns the environment of a test. Its clients end with t.
func Open(t testing.TB, s Stage) *Env {
	t.Helper()
	return &Env{newTestEnv(t, s)}
}

// Connect returns a client of the stage's worker.
func (o *Env) Connect() *connectrest.Client { return o.w.connect }

// Source returns the admin client of the source.
func (o *Env) Source() *kadm.Client { return o.w.admin.source }

// Target returns the admin client of the target.
func (o *Env) Target() *kadm.Client { return o.w.admin.target }

// Config returns the connector's config for the topics.
func (o *Env) Config(topics ...string) connectrest.Config { return o.w.config(topics) }

// Create makes topics with equal partition counts on both clusters.
func (o *Env) Create(ctx context.Context, partitions int32, topics ...string) error {
	return o.w.create(ctx, partitions, topics...)
}

// Copied writes what the old job saw of a partition: the source has the records
// before all, the target those before c.
func (o *Env) Copied(ctx context.Context, tp offsetmap.TopicPartition, all, c int) error {
	return o.w.flinkCopied(ctx, tp, all, c)
}

// Produce writes the records from..to-1 of a partition to the source.
func (o *Env) Produce(ctx context.Context, tp offsetmap.TopicPartition, from, to int) error {
	return produce(ctx, o.w.source, tp, from, to)
}

// Deliver writes the records from..to-1 of a partition to the target.
func (o *Env) Deliver(ctx context.Context, tp offsetmap.TopicPartition, from, to int) error {
	return produce(ctx, o.w.target, tp, from, to)
}

// Ends returns the target's end offsets.
func (o *Env) Ends(ctx context.Context, topics ...string) (map[offsetmap.TopicPartition]int64, error) {
	return o.w.ends(ctx, topics...)
}

// Span names the records From..To-1 of a partition.
type Span struct{ From, To int }

// Tally holds the oracle's counts for the expected records of one partition.
type Tally struct {
	// First is the source's offset of the first record copied, or none.
	First string
	// Missing counts records that did not arrive within Stage.Patience. Repeated counts duplicates.
	Missing, Repeated int
	// Copied holds the source offset of every record that arrived, in order of arrival.
	Copied []int
	// Unexpected is set if an unexpected or altered record arrived.
	Unexpected error
}

// Tally reads the target from the end offsets in before, until all expected records have arrived,
// and then for one more second.
func (o *Env) Tally(ctx context.Context, before map[offsetmap.TopicPartition]int64, want map[offsetmap.TopicPartition]Span) (map[offsetmap.TopicPartition]Tally, error) {
	all := map[offsetmap.TopicPartition]expectedRecords{}
	for tp, s := range want {
		all[tp] = span(tp, s.From, s.To)
	}
	got, counted, err := o.w.readTarget(ctx, before, all)
	if err != nil {
		return nil, err
	}
	out := map[offsetmap.TopicPartition]Tally{}
	for tp, c := range counted {
		t := Tally{First: c.first, Missing: c.missing, Repeated: c.repeated, Unexpected: c.unexpected}
		for _, r := range got[tp] {
			if n, ok := numberOf(r); ok {
				t.Copied = append(t.Copied, n)
			}
		}
		out[tp] = t
	}
	return out, nil
}
