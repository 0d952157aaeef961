package workspacetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// patience is how long the load and CheckCopy wait for a record.
const patience = 30 * time.Second

// value differs between the topics, so that no job's output looks like another's.
func value(topic string, partition int32, n int) string {
	return fmt.Sprintf("order%s %d-%d", strings.TrimPrefix(topic, Topic), partition, n)
}

// Produce writes n records to each partition of the source. The record at offset 7 of partition 2
// has the value "order 2-7". After one failure, every call of Produce and [Env.CheckCopy] fails.
func (e *Env) Produce(ctx context.Context, n int) error {
	e.producing.Lock()
	defer e.producing.Unlock()
	if e.produceErr != nil {
		return e.produceErr
	}
	var records []*kgo.Record
	for range n {
		for _, topic := range e.topics {
			for p := range int32(Partitions) {
				records = append(records, &kgo.Record{Topic: topic, Partition: p, Key: fmt.Appendf(nil, "customer-%d", p), Value: []byte(value(topic, p, e.produced))})
			}
		}
		e.produced++
	}
	if err := e.producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		e.produceErr = fmt.Errorf("produce to the source: %w", err)
	}
	return e.produceErr
}

// StartLoad writes a record to each partition of the source every 20 ms, until [Env.StopLoad].
// It does nothing if the load is running.
func (e *Env) StartLoad() {
	e.loading.Lock()
	defer e.loading.Unlock()
	if e.stopLoad != nil {
		return
	}
	stopped, stop := context.WithCancel(context.Background())
	var load sync.WaitGroup
	e.stopLoad = func() { stop(); load.Wait() }
	load.Go(func() {
		for ctxtime.Sleep(stopped, 20*time.Millisecond) == nil {
			// StopLoad does not interrupt a write, whose outcome would then be unknown.
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			_ = e.Produce(ctx, 1) // CheckCopy reports a failure
			cancel()
		}
	})
}

// StopLoad stops the load, and waits for its last write. It does nothing if the load is stopped.
func (e *Env) StopLoad() {
	e.loading.Lock()
	defer e.loading.Unlock()
	if e.stopLoad != nil {
		e.stopLoad()
		e.stopLoad = nil
	}
}

// CheckCopy checks that the target has every record of the source exactly once and in order. It
// reads the target with a plain consumer, and shares no code with the proof of a migration.
//
// CheckCopy stops the load and writes one more record to each partition, so the job or a connector
// must be copying. It fails at the first wrong record, when ctx ends, or after 30 seconds without
// a record. It expects only records from [Env.Produce] and the load.
func (e *Env) CheckCopy(ctx context.Context) error {
	e.StopLoad()
	failures := []error{e.Produce(ctx, 1)}
	for _, cluster := range e.jobManagers {
		failures = append(failures, cluster.Err())
	}
	if err := errors.Join(failures...); err != nil {
		return err
	}
	e.producing.Lock()
	defer e.producing.Unlock()
	for _, topic := range e.topics {
		if err := e.checkTopic(ctx, topic); err != nil {
			return err
		}
	}
	return nil
}

func (e *Env) checkTopic(ctx context.Context, topic string) error {
	reader, err := kgo.NewClient(kgo.SeedBrokers(e.Target...), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	if err != nil {
		return err
	}
	defer reader.Close()

	read := map[int32]int{}
	next := map[int32]int64{} // the offset after the last record or transaction marker
	total := 0
	poll := func() error {
		wait, cancel := context.WithTimeout(ctx, patience)
		fetches := reader.PollFetches(wait)
		cancel()
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("the target has %d of %d records: %w", total, Partitions*e.produced, err)
		}
		for r := range fetches.RecordsAll() {
			next[r.Partition] = r.Offset + 1
			if r.Attrs.IsControl() {
				continue
			}
			if want := value(topic, r.Partition, read[r.Partition]); string(r.Value) != want {
				return fmt.Errorf("the target has %q at offset %d of %s-%d, want %q", r.Value, r.Offset, topic, r.Partition, want)
			}
			read[r.Partition]++
			total++
		}
		return nil
	}
	for total < Partitions*e.produced {
		if err := poll(); err != nil {
			return err
		}
	}

	// A duplicate of a last record may have arrived after the last fetch.
	ends, err := kadm.NewClient(reader).ListEndOffsets(ctx, topic)
	if err := errors.Join(err, ends.Error()); err != nil {
		return fmt.Errorf("list the end offsets of the target: %w", err)
	}
	for p, end := range ends[topic] {
		for next[p] < end.Offset {
			if err := poll(); err != nil {
				return err
			}
		}
		if read[p] != e.produced {
			return fmt.Errorf("the target has %d records in %s-%d, want %d", read[p], topic, p, e.produced)
		}
	}
	return nil
}
