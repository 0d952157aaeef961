package verify

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestRun_FindsASecondCopierInABusySharedTopic(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.Waivers = append(w.Waivers, offsetmap.SharedTarget(orders.Topic))
		write := func(c virtual.Cluster, n int) []kgo.Record {
			w.Written++
			records := virtual.Numbered(fmt.Sprint("batch ", w.Written), n)
			w.Produce(c, records, 0)
			return records
		}
		wantDoubled := func(want int, after string) {
			w.T.Helper()
			w.run(Options{Round: true})
			s, err := w.process().Read(w.T.Context())
			w.Must(err)
			topic := s.Topic(orders.Topic, w.Config)
			if got := topic.Partition(0).Doubled; got != want || (topic.Progress.OtherWriter != "") != (want >= doubledPasses) {
				w.T.Fatalf("after %s, %d comparisons show a second copier (%q), want %d", after, got, topic.Progress.OtherWriter, want)
			}
		}
		for i := range doubledPasses {
			w.Produce(w.Target, write(w.Source, 500), time.Second)
			write(w.Target, 300)
			write(w.Source, 300)
			wantDoubled(i+1, "copies with new timestamps")
		}

		w.Produce(w.Target, write(w.Source, 1000), time.Second)
		write(w.Source, 2100)
		wantDoubled(doubledPasses, "a sample without a foreign record")

		local := virtual.Numbered("local", 500)
		for i, r := range write(w.Source, 500) {
			if i%5 == 0 {
				local[i].Value = r.Value
			}
		}
		w.Produce(w.Target, local, time.Second)
		write(w.Source, 1)
		wantDoubled(0, "a producer that has some equal values")
	})
}
