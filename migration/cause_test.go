package migration_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
)

func TestWatchNamesTheCauseOfAFailedProof(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(n int, r *kgo.Record){
		"header.converter": func(_ int, r *kgo.Record) {
			r.Headers[0].Value = base64.StdEncoding.AppendEncode(nil, r.Headers[0].Value)
		},
		"lost their keys":     func(_ int, r *kgo.Record) { r.Key = nil },
		"another partitioner": func(n int, r *kgo.Record) { r.Partition = int32(n % 3) },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			// The test copies the new records of this partition in the connector's place.
			w := startedUnder(t, connecttest.SilencePartition{Topic: "orders", Partition: 1})
			for n := range 30 {
				record := func() *kgo.Record {
					return &kgo.Record{
						Topic: "orders", Partition: 1, Key: []byte("key"), Value: fmt.Append(nil, "new ", n), Timestamp: began.Add(time.Duration(n) * time.Second),
						Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte("abc")}},
					}
				}
				copied := record()
				change(n, copied)
				for _, result := range []kgo.ProduceResults{w.source.client.ProduceSync(t.Context(), record()), w.target.client.ProduceSync(t.Context(), copied)} {
					if err := result.FirstErr(); err != nil {
						t.Fatal(err)
					}
				}
			}
			proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Quiet: time.Second})
			if proof == nil || len(proof.Causes) != 1 || !strings.Contains(proof.Causes[0], want) || !strings.Contains(fmt.Sprint(err), "cause: "+proof.Causes[0]) {
				t.Errorf("the proof is %+v and the error is %v, want one cause with %q", proof, err, want)
			}
		})
	}
}
