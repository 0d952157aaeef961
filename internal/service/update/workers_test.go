package update

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
)

func TestRun_WaitsForAPartitionWhoseTaskCopiesAQuietOne(t *testing.T) {
	const startWait = 10 * time.Second
	for name, c := range map[string]struct {
		backlog  int // the target takes ten records a second
		isCopied bool
		waitsFor time.Duration // how long the task leaves the other partition alone
		want     error
	}{
		"a stall behind duplicates":           {85, true, time.Hour, outcome.ErrNoProgress},
		"its turn after the duplicates":       {85, true, 9 * time.Second, nil},
		"duplicates that outlast the wait":    {200, true, time.Hour, nil},
		"a backlog that the target never had": {200, false, time.Hour, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{virtual.Start(t, 2, nil)}
				w.Config["tasks.max"] = "1"
				w.StartConnector()
				backlog := virtual.Numbered("order", c.backlog)
				for i := range backlog {
					backlog[i].Key = make([]byte, 9000) // each has a batch of its own
				}
				if c.isCopied {
					w.Produce(w.Target, backlog, 0)
				}
				silence := w.Worker.Inject(connecttest.SilencePartition{Topic: orders.Topic, Partition: 1})
				w.Write(w.Source, 1, 1)
				w.Target.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
					w.Target.SleepControl(func() { _ = ctxtime.Sleep(t.Context(), 100*time.Millisecond) })
					return nil, nil, false
				})

				w.Config["producer.override.linger.ms"] = "1"
				process := w.process()
				process.StartWait = startWait
				process.Delivery = delivery.New(w.Source.Options, w.Target.Options, delivery.Bounds{})
				plan, err := Run(t.Context(), process, Request{})
				w.Must(err)
				for _, r := range backlog {
					w.Source.Client.Produce(t.Context(), &r, func(_ *kgo.Record, err error) { w.Must(err) })
				}
				w.Must(w.Source.Client.Flush(t.Context()))
				defer time.AfterFunc(c.waitsFor, silence.Remove).Stop()
				if _, err = Run(t.Context(), process, approved(plan.Digest, false)); !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
			})
		})
	}
}
