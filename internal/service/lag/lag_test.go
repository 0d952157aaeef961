package lag

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var orders = offsetmap.TopicPartition{Topic: "orders"}

// The rates count the records of one second.
type rates struct{ written, copied, foreign int }

// A world is a topic and its copy, on a virtual clock. Only the first of its two partitions is copied.
type world struct {
	service.Connect
	t              *testing.T
	source, target service.Cluster
	now            time.Time
	eventAge       time.Duration // of the source's timestamps
	foreignAge     time.Duration // of the other producer's timestamps
	key            []byte        // of every source record
	rates          rates
	commitEvery    time.Duration
	foreignUntil   time.Time // if it is set, the other producer stops then
	usesBoth       bool      // whether the producers also write to the second partition

	records           []kgo.Record
	copied, committed int
	secondDrainedAt   time.Time // if it is set, a commit covers the second partition from then on
	// Only the commits show the copies of the second partition, of which there are secondRate a second.
	secondRate, secondCopied, secondCommitted int
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) startCluster(retention time.Duration) service.Cluster {
	cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1))
	w.must(err)
	w.t.Cleanup(cluster.Close)
	w.must(cluster.CreateTopic(orders.Topic, 2, map[string]string{"retention.ms": strconv.FormatInt(retention.Milliseconds(), 10)}))
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	w.must(err)
	w.t.Cleanup(client.Close)
	return service.Cluster{Admin: kadm.NewClient(client), Client: client}
}

// sleep advances the clock, and writes and copies the records of that time.
func (w *world) sleep(ctx context.Context, d time.Duration) error {
	var source, target []*kgo.Record
	for range d / time.Second {
		w.now = w.now.Add(time.Second)
		for i := range w.rates.written {
			at := w.now.Add(time.Duration(i-w.rates.written)*time.Millisecond - w.eventAge)
			r := kgo.Record{Topic: orders.Topic, Key: w.key, Value: fmt.Append(nil, len(w.records)), Timestamp: at}
			w.records = append(w.records, r)
			source = append(source, w.spread(r)...)
		}
		for range min(w.rates.copied, len(w.records)-w.copied) {
			target = append(target, new(w.records[w.copied]))
			w.copied++
		}
		if w.now.Equal(w.foreignUntil) {
			w.rates.foreign = 0
		}
		for range w.rates.foreign {
			target = append(target, w.spread(kgo.Record{Topic: orders.Topic, Value: []byte("foreign"), Timestamp: w.now.Add(-w.foreignAge)})...)
		}
		w.secondCopied = min(w.secondCopied+w.secondRate, len(w.records))
		if w.now.Sub(noon)%w.commitEvery == 0 {
			w.committed = w.copied
			w.secondCommitted = w.secondCopied
		}
	}
	w.must(w.source.Client.ProduceSync(ctx, source...).FirstErr())
	w.must(w.target.Client.ProduceSync(ctx, target...).FirstErr())
	return nil
}

// spread returns a record for each partition that the producers use.
func (w *world) spread(first kgo.Record) []*kgo.Record {
	if !w.usesBoth {
		return []*kgo.Record{&first}
	}
	second := first
	second.Partition = 1
	return []*kgo.Record{&first, &second}
}

func (w *world) AwaitOffsets(context.Context, string, func([]connectrest.Offset) error, time.Duration) ([]connectrest.Offset, error) {
	write, err := service.Next(int64(w.committed)).Write()
	if err != nil {
		return nil, err
	}
	writes := map[offsetmap.TopicPartition]offsetmap.Write{orders: write}
	second := offsetmap.TopicPartition{Topic: orders.Topic, Partition: 1}
	if !w.secondDrainedAt.IsZero() && w.now.After(w.secondDrainedAt) {
		writes[second] = write
	}
	if w.secondCommitted > 0 {
		if writes[second], err = service.Next(int64(w.secondCommitted)).Write(); err != nil {
			return nil, err
		}
	}
	return connectrest.MirrorSourceWrites("east", writes)
}

// lag returns the lag of a running connector that no comparison has seen.
func (w *world) lag(waivers ...offsetmap.Acceptance) Lag {
	ctx := w.t.Context()
	s := &service.Snapshot{
		Connector: &service.Connector{Source: w.source, Target: w.target, Connect: w, Waivers: waivers, Now: func() time.Time { return w.now }, Sleep: w.sleep},
		Exists:    true,
		Live:      connectrest.Config{mm2config.KeySourceAlias: "east"},
		Record:    statetopic.Record{Topics: map[string]statetopic.Topic{orders.Topic: {Target: orders.Topic}}},
	}
	s.Log = slog.New(slog.DiscardHandler)
	var err error
	s.SourceCluster, err = kafkaread.Topics(ctx, w.source.Admin)
	w.must(err)
	s.TargetCluster, err = kafkaread.Topics(ctx, w.target.Admin)
	w.must(err)
	topics := []*service.Topic{s.Topic(orders.Topic, s.Live)}
	return Measure(ctx, s, topics, Read(ctx, s.Connector, topics), true)[orders.Topic]
}

// measure returns the waits of that connector, whose lag must be known.
func (w *world) measure(waivers ...offsetmap.Acceptance) []Wait {
	lag := w.lag(waivers...)
	if lag.Unknown != "" {
		w.t.Fatal(lag.Unknown)
	}
	return slices.Sorted(maps.Keys(lag.Waiting))
}

func TestMeasure(t *testing.T) {
	const minute, day = time.Minute, 24 * time.Hour
	for _, tt := range []struct {
		name     string
		rates    rates
		length   time.Duration
		eventAge time.Duration
		want     []Wait
	}{
		{"a copy that keeps up", rates{5, 5, 0}, 5 * minute, 0, nil},
		{"a short burst", rates{20, 5, 0}, minute, 0, []Wait{Delayed}},
		{"a long overload", rates{20, 5, 0}, 3 * minute, 0, []Wait{Growing}},
		{"a stall", rates{5, 0, 0}, 2 * minute, 0, []Wait{Stuck}},
		{"a shared target that keeps up", rates{5, 5, 20}, 5 * minute, 0, nil},
		{"a shared target that keeps up with old event times", rates{5, 5, 20}, 5 * minute, day, nil},
		{"a short burst on a shared target", rates{20, 5, 20}, 2 * minute, 0, []Wait{Delayed}},
		{"a long overload on a shared target", rates{20, 5, 20}, 5 * minute, 0, []Wait{Growing}},
		{"a stall on a shared target", rates{5, 0, 5}, 2 * minute, 0, []Wait{Stuck}},
		{"a stall on a shared target whose newest records are all foreign", rates{5, 0, 20}, 2 * minute, 0, []Wait{Stuck}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := startWorld(t, 7*day, tt.eventAge)
			w.rates = tt.rates
			w.must(w.sleep(t.Context(), tt.length))
			var waivers []offsetmap.Acceptance
			if tt.rates.foreign > 0 {
				waivers = append(waivers, offsetmap.Acceptance{Check: checkid.TargetOtherWriters, Scope: orders.Topic})
			}
			if got := w.measure(waivers...); !slices.Equal(got, tt.want) {
				t.Errorf("got the waits %v, want %v", got, tt.want)
			}
		})
	}
}

func TestMeasure_AwaitsCommitsIfForeignRecordsHideTheCopiesOfOldEvents(t *testing.T) {
	for _, tt := range []struct {
		name        string
		commitEvery time.Duration
		copied      int // of 10 records a second, after a stall
		want        []Wait
	}{
		{"a slow copy", time.Minute, 7, []Wait{Growing}},
		{"a slightly slow copy on workers that commit often", 10 * time.Second, 9, []Wait{Growing}},
		{"a copy that catches up", time.Minute, 11, []Wait{Shrinking}},
		{"a copy that has caught up", time.Minute, 1000, nil},
		{"a stall", 10 * time.Second, 0, []Wait{Stuck}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := startWorld(t, 24*time.Hour, time.Hour)
			w.commitEvery = tt.commitEvery
			w.hideCopiesAfterAStall(tt.copied)
			if got := w.measure(offsetmap.SharedTarget(orders.Topic)); !slices.Equal(got, tt.want) {
				t.Errorf("got the waits %v, want %v", got, tt.want)
			}
		})
	}
}

// hideCopiesAfterAStall builds a backlog at 10 records a second. The copy then resumes among many foreign records.
func (w *world) hideCopiesAfterAStall(copied int) {
	w.rates = rates{written: 10}
	w.must(w.sleep(w.t.Context(), 3*time.Minute))
	w.rates = rates{written: 10, copied: copied, foreign: NewestRecords}
	w.foreignUntil = w.now.Add(10 * time.Second) // after the short samples, its records only cost time
	w.must(w.sleep(w.t.Context(), 2*time.Second))
}

func TestMeasure_FindsAStuckPartitionOfASharedTopicWhileAnotherKeepsUp(t *testing.T) {
	w := startWorld(t, 24*time.Hour, time.Hour)
	w.usesBoth = true
	w.hideCopiesAfterAStall(1000)
	lag := w.lag(offsetmap.SharedTarget(orders.Topic))
	if want := []offsetmap.TopicPartition{{Topic: orders.Topic, Partition: 1}}; !slices.Equal(lag.Waiting[Stuck], want) {
		t.Errorf("got %+v, want only %v to be stuck", lag, want)
	}
}

func TestMeasure_LetsATaskDrainOnePartitionOfASharedTopicAfterAnother(t *testing.T) {
	w := startWorld(t, 24*time.Hour, time.Hour)
	w.usesBoth = true
	w.hideCopiesAfterAStall(1000)
	w.secondDrainedAt = w.now.Add(2 * time.Minute)
	if got := w.measure(offsetmap.SharedTarget(orders.Topic)); len(got) > 0 {
		t.Errorf("got the waits %v, want none", got)
	}
}

func TestMeasure_JudgesASlowPartitionOfASharedTopicWithOneThatIsDrained(t *testing.T) {
	for _, tt := range []struct {
		name       string
		secondRate int
		want       []offsetmap.TopicPartition
	}{
		{"the other has caught up", 1000, []offsetmap.TopicPartition{orders}},
		{"the other is still catching up", 40, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := startWorld(t, 24*time.Hour, time.Hour)
			w.usesBoth = true
			w.hideCopiesAfterAStall(7)
			w.secondRate = tt.secondRate
			if lag := w.lag(offsetmap.SharedTarget(orders.Topic)); !slices.Equal(lag.Waiting[Growing], tt.want) || lag.Unknown != "" {
				t.Errorf("got %+v, want the lag of %v to grow", lag, tt.want)
			}
		})
	}
}

func TestMeasure_DoesNotTakeOneLargeCommitForCatchingUp(t *testing.T) {
	w := startWorld(t, 24*time.Hour, time.Hour)
	w.commitEvery = 10 * time.Minute
	w.rates = rates{written: 10, copied: 5}
	w.must(w.sleep(t.Context(), 5*time.Minute))
	w.hideCopiesAfterAStall(5)
	if lag := w.lag(offsetmap.SharedTarget(orders.Topic)); len(lag.Waiting) > 0 || lag.Unknown == "" {
		t.Errorf("got %+v, want an unknown lag without a trend", lag)
	}
}

func TestMeasure_ReportsAShortLagNearRetention(t *testing.T) {
	w := startWorld(t, time.Minute, 0)
	w.rates = rates{written: 20, copied: 5}
	w.must(w.sleep(t.Context(), time.Minute))
	if got, want := w.measure(), []Wait{Delayed, NearRetention}; !slices.Equal(got, want) {
		t.Errorf("got the waits %v, want %v", got, want)
	}
}

// startWorld returns a copy that has kept up for 70 seconds, so that its last commit is ten seconds old.
func startWorld(t *testing.T, retention, eventAge time.Duration) *world {
	t.Helper()
	w := &world{t: t, now: noon, eventAge: eventAge, rates: rates{written: 5, copied: 5}, commitEvery: time.Minute}
	w.source = w.startCluster(retention)
	w.target = w.startCluster(retention)
	w.must(w.sleep(t.Context(), 70*time.Second))
	return w
}
