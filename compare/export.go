package compare

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// exported is one line of an export.
type exported struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Offset    int64    `json:"offset"`
	Timestamp string   `json:"timestamp"` // a time.Time cannot be encoded after the year 9999
	Key       []byte   `json:"key"`
	Value     []byte   `json:"value"`
	Headers   []header `json:"headers"`
}

type header struct {
	Key   string `json:"key"`
	Value []byte `json:"value"`
}

// WriteMissing reads the missing records from the source again, and writes each as a line of
// JSON with its topic, partition, offset, timestamp, key, value and headers. Bytes are in
// base64. For [LatestValue], it also writes the latest record of each altered key.
// If the target has deleted records next to a gap, it writes all that may be the missing ones.
//
// It returns the number of records written. That is less than Missing if a partition has more
// than 65,536 gaps, or if compaction has removed a record since. The report must come from
// [Run] or [Follow], not from JSON.
func (r *Report) WriteMissing(ctx context.Context, w io.Writer, source []kgo.Opt) (written int64, err error) {
	client, err := kgo.NewClient(source...)
	if err != nil {
		return 0, fmt.Errorf("source: %w", err)
	}
	defer client.Close()
	buffered := bufio.NewWriter(w)
	e := exporter{kafkaread.NewFetcher(client), json.NewEncoder(buffered), 0}
	checked := ""
	for _, p := range r.Partitions {
		if len(p.missing) > 0 && p.Topic != checked {
			now, err := kafkaread.Topics(ctx, kadm.NewClient(client), p.Topic)
			if err != nil {
				return e.written, fmt.Errorf("source: %w", err)
			}
			if checked = p.Topic; now.Topics[p.Topic].ID != p.topicID {
				return e.written, fmt.Errorf("the source topic %s is not the one that was compared", p.Topic)
			}
		}
		if err := e.write(ctx, p.source(), p.missing); err != nil {
			return e.written, fmt.Errorf("export the missing records: %w", err)
		}
	}
	return e.written, buffered.Flush()
}

type exporter struct {
	fetcher *kafkaread.Fetcher
	out     *json.Encoder
	written int64
}

// nearOffsets is the widest distance between two gaps that one read covers.
const nearOffsets = 10_000

func (e *exporter) write(ctx context.Context, tp offsetmap.TopicPartition, runs []proof.OffsetRun) error {
	// The runs hold only records that were compared, so the isolation level makes no difference.
	reading := kafkaread.Reading{Isolation: kgo.ReadUncommitted(), Bytes: 1 << 20}
	for len(runs) > 0 {
		n := 1
		for n < len(runs) && runs[n].From-runs[n-1].To < nearOffsets {
			n++
		}
		near := runs[:n]
		var failed error
		_, err := e.fetcher.Read(ctx, tp, near[0].From, near[n-1].To, reading, func(r *kgo.Record) bool {
			for r.Offset >= near[0].To {
				near = near[1:]
			}
			if r.Offset < near[0].From {
				return true
			}
			line := exported{r.Topic, r.Partition, r.Offset, isoTime(r.Timestamp.UTC()), r.Key, r.Value, make([]header, len(r.Headers))}
			for i, h := range r.Headers {
				line.Headers[i] = header(h)
			}
			if failed = e.out.Encode(line); failed == nil {
				e.written++
			}
			return failed == nil
		})
		if err := cmp.Or(failed, err); err != nil {
			return err
		}
		runs = runs[n:]
	}
	return nil
}

// isoTime formats a time as RFC 3339 does. A year of more than four digits gets the sign that ISO 8601 requires.
func isoTime(t time.Time) string {
	if t.Year() > 9999 {
		return "+" + t.Format(time.RFC3339Nano)
	}
	return t.Format(time.RFC3339Nano)
}
