package cutover

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// createPair creates a topic with different configs on the two clusters.
func (env *testEnv) createPair(t *testing.T, topic string, partitions int32, source, target map[string]*string) {
	t.Helper()
	_, sourceErr := env.admin.source.CreateTopic(t.Context(), partitions, 1, source, topic)
	_, targetErr := env.admin.target.CreateTopic(t.Context(), partitions, 1, target, topic)
	must(t, sourceErr, targetErr)
	must(t, env.until(t.Context(), func() (bool, error) {
		source, sourceErr := env.admin.source.ListEndOffsets(t.Context(), topic)
		target, targetErr := env.admin.target.ListEndOffsets(t.Context(), topic)
		ready := len(source[topic]) == int(partitions) && len(target[topic]) == int(partitions)
		return ready && errors.Join(sourceErr, targetErr, source.Error(), target.Error()) == nil, nil
	}))
}

// startFromZero migrates topics of which Flink has read nothing. It waives the findings
// about how the two sides are configured.
func (env *testEnv) startFromZero(t *testing.T, topics []string, partitions int32, maxDuplicates int64, waivers ...offsetmap.Acceptance) (*migration.Migration, *offsetmap.Plan) {
	t.Helper()
	ctx := t.Context()
	t.Cleanup(func() { env.stop(context.WithoutCancel(ctx)) })
	var positions []offsetmap.Position
	for _, topic := range topics {
		for p := range partitions {
			positions = append(positions, positionAt(topic, p, 0))
		}
	}
	m, err := env.created(ctx, topics)
	must(t, err)
	req := request(snapshot(positions...), waivers...)
	req.Attestations.MaxDuplicates.Value = maxDuplicates
	plan, err := planWhenStable(ctx, m, req)
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		for _, f := range blocked.Findings {
			if slices.Contains([]string{"target/cleanup-policy", "target/timestamp-type"}, f.Check) {
				req.Acceptances = append(req.Acceptances, offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "suite", Reason: "the test sets it"})
			}
		}
		plan, err = planWhenStable(ctx, m, req)
	}
	must(t, err)
	_, err = m.Apply(ctx, plan)
	must(t, err)
	must(t, start(ctx, m, plan))
	return m, plan
}

// stopCopying stops the connector, so that only the test writes to the target.
func (env *testEnv) stopCopying(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	must(t, env.connect.Stop(ctx, env.connector))
	must(t, env.until(ctx, func() (bool, error) {
		status, err := env.connect.Status(ctx, env.connector)
		return err == nil && len(status.Tasks) == 0, err
	}))
}

func simulated(tp topicPartition, log []simcopy.Record) []*kgo.Record {
	out := make([]*kgo.Record, len(log))
	for i, r := range log {
		out[i] = &kgo.Record{Topic: tp.Topic, Partition: tp.Partition, Key: []byte(r.Key), Timestamp: firstStamp.Add(time.Duration(r.Time) * time.Millisecond)}
		if r.Value != "" {
			out[i].Value = []byte(r.Value)
		}
	}
	return out
}

func TestAnAlteredRecordIsReportedWithThePartThatDiffers(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	env, ctx := newTestEnv(t, stage), t.Context()
	tp := topicPartition{Topic: env.topic("t")}
	must(t, env.create(ctx, 1, tp.Topic))
	m, plan := env.startFromZero(t, []string{tp.Topic}, 1, 0)
	env.stopCopying(t)
	original := record(tp, 0)
	original.Timestamp = time.UnixMilli(1)
	must(t, env.source.ProduceSync(ctx, original).FirstErr(), produce(ctx, env.target, tp, 0, 1))
	_, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	if want := "altered: source offset 0, target offset 0, differs in timestamp"; !errors.Is(err, migration.ErrProofFailed) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want a failed proof with %q", err, want)
	}
}
