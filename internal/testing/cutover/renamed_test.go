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
	env, ctx := newTestEnv(t, stage), t.Context()
	orders, _, one, err := env.started(ctx)
	must(t, err)
	pay, payDR := topicPartition{Topic: env.topic("pay")}, env.topic("pay_dr")
	must(t, env.setPartitions(ctx, env.admin.source, pay.Topic, 1), env.setPartitions(ctx, env.admin.target, payDR, 1),
		produce(ctx, env.source, pay, 0, 30), produceTo(ctx, env.target, payDR, pay, 10))
	env.selects = []string{orders, pay.Topic}

	env.rename = map[string]string{pay.Topic: payDR, orders: env.topic("elsewhere")}
	m, err := env.migration([]string{pay.Topic})
	must(t, err)
	if _, err := m.Reconfigure(ctx, one, migration.ReconfigureOptions{}); err == nil || !strings.Contains(err.Error(), "widen/other-setting") {
		t.Fatalf("a topic of the first wave was renamed: %v", err)
	}

	delete(env.rename, orders)
	m, err = env.migration([]string{pay.Topic})
	must(t, err)
	_, err = m.Reconfigure(ctx, one, migration.ReconfigureOptions{})
	must(t, err)
	req := request(snapshot(positionAt(pay.Topic, 0, 10)))
	req.Earlier, req.Attestations.Confirm.TargetNames.Value = []*offsetmap.Plan{one}, offsetmap.RenamedNames
	two, err := env.planAndStart(ctx, m, req)
	must(t, err)
	for plan, want := range map[*offsetmap.Plan]int64{one: 50, two: 20} {
		if p, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience}); err != nil || p.Copied != want {
			t.Errorf("want %d records copied: %+v, %v", want, p, err)
		}
	}
}
