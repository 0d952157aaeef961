package sample_test

import (
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// originals returns five records with every part, and with values that are all different or all equal.
func originals(distinct bool) (all []*sample.Record) {
	for i := range uint64(5) {
		r := &sample.Record{Value: 1, Key: 10 + i, Headers: 20 + i, Time: int64(30 + i)}
		if distinct {
			r.Value += i
		}
		all = append(all, r)
	}
	return all
}

func copies(records []*sample.Record, change func(i int, r *sample.Record)) (all []*sample.Record) {
	for i, r := range records {
		c := *r
		change(i, &c)
		all = append(all, &c)
	}
	return all
}

func TestKeptAndCompareAgreeOnWhatACopierChanges(t *testing.T) {
	t.Parallel()
	for want, change := range map[sample.Parts]func(int, *sample.Record){
		0:                           func(int, *sample.Record) {},
		sample.Key:                  func(_ int, r *sample.Record) { r.Key = 0 },
		sample.Timestamp:            func(_ int, r *sample.Record) { r.Time += 100 },
		sample.Key | sample.Headers: func(_ int, r *sample.Record) { r.Key, r.Headers = 0, 0 },
		sample.Partition:            func(_ int, r *sample.Record) { r.Partition = 1 },
		sample.Encoding:             func(_ int, r *sample.Record) { r.Bytes++ },
	} {
		for _, distinct := range []bool{true, false} {
			source := originals(distinct)
			target := copies(source, change)
			kept := sample.Kept(source, target, sample.ValueOnly)
			if got := (^kept).Names(); !slices.Equal(got, want.Names()) {
				t.Errorf("distinct values %t: the copier does not keep %q, want %q", distinct, got, want.Names())
			}
			var pairs []sample.Pair
			for i, m := range sample.Matches(source, target, kept) {
				pair := m.Pair()
				if !m.Unique || pair.Copy != target[i] || pair.Changed() != want {
					t.Errorf("distinct values %t: record %d has the copy %+v, want %+v with the changes %b", distinct, i, pair.Copy, target[i], want)
				}
				pairs = append(pairs, pair)
			}
			d := sample.Compare(pairs)
			for part, tally := range map[sample.Parts]sample.Tally{
				sample.Key: d.Keys, sample.Headers: d.Headers, sample.Timestamp: d.Timestamps, sample.Partition: d.Partitions, sample.Encoding: d.Encodings,
			} {
				if tally.Reaches(100) != want.Has(part) {
					t.Errorf("part %b: got %+v, want only the changes %b", part, tally, want)
				}
			}
		}
	}
}

func TestPairPrefersTheKeyToATimestampThatMatchesByChance(t *testing.T) {
	t.Parallel()
	source := copies(originals(false), func(_ int, r *sample.Record) { r.Headers = 0 })
	target := copies(source, func(_ int, r *sample.Record) { r.Time++ })
	for i, m := range sample.Matches(source, target, sample.ValueOnly) {
		if got := m.Pair().Copy; got != target[i] {
			t.Errorf("record %d has the copy %+v, want %+v", i, got, target[i])
		}
	}
}

func TestKeptJudgesAPartByTheRecordsThatHaveIt(t *testing.T) {
	t.Parallel()
	source := copies(originals(true), func(i int, r *sample.Record) {
		if i > 0 {
			r.Headers = 0
		}
	})
	target := copies(source, func(_ int, r *sample.Record) { r.Headers = 0 })
	if kept := sample.Kept(source, target, sample.ValueOnly); kept != sample.Timestamp|sample.Key {
		t.Errorf("the copier keeps %q, want the timestamp and the key", kept.Names())
	}
}

func TestIndexMatchesARecordWithoutATimestampAtAnyTime(t *testing.T) {
	t.Parallel()
	index := sample.NewIndex(originals(false), sample.Timestamp)
	for at, want := range map[int64]int{-1: 5, 30: 1, 29: 0} {
		if got := len(index.Like(&sample.Record{Value: 1, Time: at})); got != want {
			t.Errorf("at time %d: %d records are alike, want %d", at, got, want)
		}
	}
}

func TestShortenKeepsBothEndsOfALongSpan(t *testing.T) {
	t.Parallel()
	short := sample.Span{Partition: 1, From: 5, To: 8}
	got := sample.Shorten([]sample.Span{{To: 1000}, short}, 20)
	if want := []sample.Span{{To: 5}, {From: 995, To: 1000}, short}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTopicRead(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	broker, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	must(err)
	defer broker.Close()
	opts := []kgo.Opt{kgo.SeedBrokers(broker.ListenAddrs()...), kgo.DefaultProduceTopic("orders")}
	producer, err := kgo.NewClient(append(slices.Clone(opts), kgo.TransactionalID("app"))...)
	must(err)
	defer producer.Close()
	a, b, now := kgo.RecordHeader{Key: "a"}, kgo.RecordHeader{Key: "b"}, time.Now()
	for i, r := range []*kgo.Record{ // at offsets 0 and 2; the second is aborted
		{Value: []byte(`{"n": 1.0}`), Headers: []kgo.RecordHeader{a, b}, Timestamp: now},
		{Value: []byte(`{"n":1}`), Headers: []kgo.RecordHeader{b, a}, Timestamp: now},
	} {
		must(producer.BeginTransaction())
		must(producer.ProduceSync(t.Context(), r).FirstErr())
		must(producer.EndTransaction(t.Context(), i == 0))
	}
	for _, tt := range []struct {
		options sample.Options
		want    string
	}{
		{sample.Options{}, "0"},
		{sample.Options{Uncommitted: true}, "0 2"},
		{sample.Options{Uncommitted: true, MarkAborted: true}, "0 2 aborted"},
		{sample.Options{Uncommitted: true, AnyEncoding: true}, "0 2 equal"},
		{sample.Options{Uncommitted: true, SpanBytes: 1}, "0 partial"},
	} {
		clusters, err := sample.Connect(opts, opts, tt.options)
		must(err)
		defer clusters.Close()
		topic, err := clusters.Source.Open(t.Context(), "orders")
		must(err)
		read, err := topic.Read(t.Context(), sample.Span{To: topic.Log(0).High})
		must(err)
		words := []string{strconv.FormatInt(read.Records[0].Offset, 10)}
		for _, r := range read.Records[1:] {
			words = append(words, strconv.FormatInt(r.Offset, 10))
			if r.Aborted {
				words = append(words, "aborted")
			}
			if r.Content == read.Records[0].Content {
				words = append(words, "equal")
			}
		}
		if read.Partial {
			words = append(words, "partial")
		}
		if got := strings.Join(words, " "); got != tt.want {
			t.Errorf("%+v: read %q, want %q", tt.options, got, tt.want)
		}
	}
}

func TestRead_FetchesManyPartitionsInOneRequest(t *testing.T) {
	t.Parallel()
	const partitions = 200
	cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(partitions, "wide"))
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var records []*kgo.Record
	var spans []sample.Span
	for p := range int32(partitions) {
		records = append(records, &kgo.Record{Topic: "wide", Partition: p})
		spans = append(spans, sample.Span{Partition: p, To: 1})
	}
	if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	topic, err := sample.Using(client, client).Source.Open(t.Context(), "wide")
	if err != nil {
		t.Fatal(err)
	}
	var fetches atomic.Int64
	cluster.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		time.Sleep(40 * time.Millisecond) // a distant broker
		return nil, nil, false
	})
	if got, err := topic.Read(t.Context(), spans...); err != nil || len(got.Records) != partitions || fetches.Load() > 12 {
		t.Errorf("got %d records in %d requests, and %v, want all in a few requests", len(got.Records), fetches.Load(), err)
	}
}
