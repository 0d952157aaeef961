package delivery_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestARunningJobHasNotCommittedAndIsPastC(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 1)
	env.running = true
	env.source.write(records(0, 0, 40)...)
	sink := env.target.connect(kgo.TransactionalID("sink"))
	env.target.must(sink.BeginTransaction())
	env.target.must(sink.ProduceSync(t.Context(), records(0, 0, 35)...).FirstErr())
	if got := env.one(30); got.Outcome != preflight.Delivered || got.Ahead != 0 || got.Beyond != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestNewerRecordsOfARunningJobDoNotExhaustTheLimits(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 1)
	env.running, env.bounds.Records = true, 200
	all := changed(records(0, 0, 2000), func(r *kgo.Record) { r.Value = append(r.Value, make([]byte, 1000)...) })
	env.source.write(all...)
	env.target.write(slices.Concat(all[:40], all[41:])...)
	if got := env.one(30); got.Outcome != preflight.Delivered {
		t.Errorf("got %+v", got)
	}
	if got := env.one(42); got.Outcome != preflight.NotDelivered || got.Missing != 1 {
		t.Errorf("one is lost: got %+v", got)
	}
}

// The source's metrics count a record before the sink has written it.
func TestARecordInFlightIsNotLost(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 1)
	env.running = true
	env.source.write(records(0, 0, 30)...)
	env.target.write(records(0, 0, 28)...)
	written := make(chan error, 1)
	env.target.fake.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		env.target.fake.DropControl()
		env.target.fake.SleepControl(func() { written <- env.target.client.ProduceSync(t.Context(), records(0, 28, 30)...).FirstErr() })
		return nil, nil, false
	})
	if got := env.one(30); got.Outcome != preflight.Delivered {
		t.Errorf("got %+v", got)
	}
	env.target.must(<-written)
}
