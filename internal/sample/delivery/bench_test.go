package delivery_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func BenchmarkSearch(b *testing.B) {
	for _, partitions := range []int32{6, 1000, 5000} {
		b.Run(strconv.Itoa(int(partitions)), func(b *testing.B) {
			source, target := newSide(b), newSide(b)
			benchmarkJobs(b, source.options(), target.options(), partitions)
		})
	}
}

// benchmarkJobs measures the search after three kinds of job have copied 100 records of each
// partition, in batches of 10. Five more records follow C.
func benchmarkJobs(b *testing.B, sourceOpts, targetOpts []kgo.Opt, partitions int32) {
	b.Helper()
	const c, batch = 100, 10
	must := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	valueOnly := func(r *kgo.Record) {
		r.Key, r.Headers, r.Timestamp = nil, nil, r.Timestamp.Add(20*time.Millisecond)
		r.Partition = (r.Partition + int32(r.Timestamp.UnixMilli()%5)) % partitions
	}
	fill := func(opts []kgo.Opt, topic string, end int, change func(*kgo.Record)) *kadm.Client {
		client, err := kgo.NewClient(append(opts, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MaxBufferedRecords(1<<20), kgo.ManualFlushing(), kgo.RequestRetries(100), kgo.UnknownTopicRetries(-1))...)
		must(err)
		b.Cleanup(client.Close)
		admin := kadm.NewClient(client)
		admin.SetTimeoutMillis(120_000)
		_, err = admin.CreateTopic(b.Context(), partitions, 1, nil, topic)
		must(err)
		first := kgo.AbortingFirstErrPromise(client)
		for from := 0; from < end; from += batch {
			for p := range partitions {
				for n := from; n < min(from+batch, end); n++ {
					r := record(p, n)
					r.Topic, r.Timestamp = topic, began.Add(time.Duration(n)*101*time.Millisecond)
					r.Value = fmt.Appendf(nil, `{"customer": "customer-%d", "order": %d, "status": "shipped", "price": 12.50}`, p, n)
					change(r)
					client.Produce(b.Context(), r, first.Promise())
				}
			}
			must(client.Flush(b.Context()))
		}
		must(first.Err())
		return admin
	}
	name := fmt.Sprint(orders, partitions)
	ranges, err := kafkaread.Ranges(b.Context(), fill(sourceOpts, name, c+5, func(*kgo.Record) {}), name)
	must(err)
	request := preflight.DeliveryRequest{Ranges: ranges, MayBeCompacted: func(string) bool { return false }, SourceMayBeCompacted: func(string) bool { return false }}
	for tp := range ranges {
		request.Positions = append(request.Positions, offsetmap.Position{TopicPartition: tp, Next: at(b, 0, c).Next})
	}
	for _, job := range []struct {
		name string
		copy func(*kgo.Record)
	}{
		{"exact", func(*kgo.Record) {}},
		{"value-only", valueOnly},
		{"re-encoded", func(r *kgo.Record) { valueOnly(r); r.Value = append(r.Value, ' ') }},
	} {
		b.Run(job.name, func(b *testing.B) {
			fill(targetOpts, name+job.name, c, job.copy)
			request.TargetTopic = func(string) string { return name + job.name }
			reader := delivery.New(sourceOpts, targetOpts, preflight.DeliveryBounds{})
			session, err := reader.Open()
			must(err)
			defer session.Close()
			session.ReadAhead(b.Context(), request)
			search := func(with preflight.DeliveryReader) time.Duration {
				begin := time.Now()
				found, err := with.Deliveries(b.Context(), request)
				took := time.Since(begin)
				must(err)
				for tp := range ranges {
					if d := found[tp]; d.Outcome != preflight.Delivered || d.Beyond != 0 {
						b.Fatalf("%s: %+v", tp, d)
					}
				}
				return took
			}
			fastest, readAhead := time.Hour, time.Hour // on a busy machine, these say more than the mean
			for b.Loop() {
				fastest, readAhead = min(fastest, search(reader)), min(readAhead, search(session))
			}
			b.ReportMetric(fastest.Seconds()*1000, "fastest-ms")
			b.ReportMetric(readAhead.Seconds()*1000, "read-ahead-ms")
		})
	}
}
