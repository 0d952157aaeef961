package cutover

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestALaterWaveMayRenameOnlyItsOwnTopics(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	w, ctx := newWorld(t, stage), t.Context()
	orders, _, one, err := w.started(ctx)
	must(t, err)
	pay, payDR := topicPartition{Topic: w.topic("pay")}, w.topic("pay_dr")
	must(t, w.setPartitions(ctx, w.admin.source, pay.Topic, 1), w.setPartitions(ctx, w.admin.target, payDR, 1),
		produce(ctx, w.source, pay, 0, 30), produceTo(ctx, w.target, payDR, pay, 10))
	w.selects = []string{orders, pay.Topic}

	w.rename = map[string]string{pay.Topic: payDR, orders: w.topic("elsewhere")}
	m, err := w.migration([]string{pay.Topic})
	must(t, err)
	if _, err := m.Reconfigure(ctx, one, migration.ReconfigureOptions{}); err == nil || !strings.Contains(err.Error(), "widen/other-setting") {
		t.Fatalf("a topic of the first wave was renamed: %v", err)
	}

	delete(w.rename, orders)
	m, err = w.migration([]string{pay.Topic})
	must(t, err)
	_, err = m.Reconfigure(ctx, one, migration.ReconfigureOptions{})
	must(t, err)
	req := request(snapshot(stood(pay.Topic, 0, 10)))
	req.Earlier, req.Attestations.Confirm.TargetNames.Value = []*offsetmap.Plan{one}, offsetmap.RenamedNames
	two, err := w.planAndStart(ctx, m, req)
	must(t, err)
	for plan, want := range map[*offsetmap.Plan]int64{one: 50, two: 20} {
		if p, err := m.Watch(ctx, plan, migration.WatchOptions{Within: w.Patience}); err != nil || p.Copied != want {
			t.Errorf("want %d records copied: %+v, %v", want, p, err)
		}
	}
}
