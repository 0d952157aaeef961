package verify

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
)

// update writes words such as "a=1" to the source, and waits for the worker's commit. "a=" is a tombstone.
func (w *world) update(text string) {
	for word := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(word, "=")
		r := &kgo.Record{Topic: orders.Topic, Key: []byte(key)}
		if value != "" {
			r.Value = []byte(value)
		}
		w.Must(w.Source.Client.ProduceSync(w.T.Context(), r).FirstErr())
		time.Sleep(time.Millisecond)
	}
	time.Sleep(2 * time.Second)
}

func TestRun_CountsALostTombstoneAsOneMissingRecord(t *testing.T) {
	for _, tt := range []struct{ cleansBefore, cleansAfter, isShared bool }{
		{},
		{cleansBefore: true},
		{cleansAfter: true},
		{cleansAfter: true, isShared: true},
	} {
		t.Run(fmt.Sprintf("%+v", tt), func(t *testing.T) {
			inWorld(t, map[string]string{"cleanup.policy": "compact"}, func(w *world) {
				if tt.isShared {
					w.Waive(checkid.TargetOtherWriters, orders.Topic)
				}
				w.update("first=1 deleted=1 a=1 a=2 b=1")
				w.wantProven(w.run(Options{}), 5)
				if tt.cleansBefore {
					w.Source.Compact()
				}
				w.Worker.Inject(connecttest.DropRecord{Topic: orders.Topic, Offset: 5})
				w.update("deleted= a=3 a=4 b=2")
				if tt.cleansAfter {
					w.Source.Compact()
					w.Target.Compact()
				}
				v := w.run(Options{})
				w.wantFault(v, 5, 1)
				if n := v.Total; n.Missing != 1 || n.Pending+n.Foreign > 0 {
					w.T.Errorf("got %+v, want only one missing record", n)
				}
			})
		})
	}
}

func TestRun_TakesCopiesOfRemovedRecordsForNeitherDuplicatesNorForeign(t *testing.T) {
	for _, timestamps := range []string{"CreateTime", "LogAppendTime"} {
		t.Run(timestamps, func(t *testing.T) {
			inWorld(t, map[string]string{"cleanup.policy": "compact,delete", "message.timestamp.type": timestamps}, func(w *world) {
				wantExact := func(when string) {
					for _, isRound := range []bool{false, true} {
						if v := w.run(Options{Round: isRound}); v.Outcome != proof.Proven || v.Total.Repeated+v.Total.Foreign > 0 {
							w.T.Fatalf("%s: got %s and %+v, want a proven copy without further records", when, v.Outcome, v.Total)
						}
					}
				}
				const updates = " a=1 b=1 a=2 b=2 a=1 b=1 c=1"
				w.update("first=1" + updates)
				w.Source.Compact()
				wantExact("after a cleaning")

				w.pause()
				w.update(updates)
				w.Source.Compact()
				w.Must(w.Connect.Resume(w.T.Context(), virtual.Connector))
				w.update("d=1")
				wantExact("after a cleaning ahead of the connector")

				w.Must(w.Source.DeleteRecords(orders.Topic, 0, 1))
				wantExact("after a key has expired")
			})
		})
	}
}
