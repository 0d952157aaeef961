package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// openAcrossC tests a source transaction that is open from before C to after C. The job has copied
// some of its records. The plan needs an operator's approval. The connector resumes inside the
// transaction, whether it later commits or aborts.
func openAcrossC(ctx context.Context, env *testEnv) error {
	topic, tp := env.topic("t"), topicPartition{Topic: env.topic("t")}
	end, err := env.openFrom10(ctx, tp, 12)
	if err != nil {
		return err
	}
	defer end(kgo.TryAbort) //nolint:errcheck // what became of the scenario is known by then
	m, err := env.created(ctx, []string{topic})
	if err != nil {
		return err
	}
	req := request(snapshot(positionAt(topic, 0, 12)))
	_, err = planWhenStable(ctx, m, req)
	found, err := blockedFor(err, "source/offset-above-stable")
	if err != nil {
		return err
	}
	req.Acceptances = []offsetmap.Acceptance{{Check: found.Check, Scope: found.Scope, Reason: "the job read uncommitted records", By: "suite"}}
	before, m, plan, err := env.startedFrom(ctx, []string{topic}, req)
	if err != nil {
		return err
	}
	want := map[topicPartition]expectedRecords{tp: span(tp, 12, 18)}
	if err := env.expectDelivered(ctx, before, want); err != nil {
		return fmt.Errorf("the oracle, before the transaction ended: %w", err)
	}
	if err := env.watched(ctx, m, plan, want); err != nil {
		return err
	}
	if err := end(kgo.TryAbort); err != nil {
		return err
	}
	if err := env.awaitSourceEnd(ctx, tp, 19); err != nil {
		return err
	}
	if err := produce(ctx, env.source, tp, 19, 22); err != nil {
		return err
	}
	d := want[tp]
	d.records = append(d.records, span(tp, 19, 22).records...)
	want[tp] = d
	if err := env.expectDelivered(ctx, before, want); err != nil {
		return fmt.Errorf("the oracle, after the abort: %w", err)
	}
	return env.watched(ctx, m, plan, want)
}

// openFromC tests an open source transaction that a read_committed job cannot have passed. A later
// C is refused, even with a waiver. With C at the transaction's first record, nothing is copied
// while it is open, and everything is copied once it commits.
func openFromC(ctx context.Context, env *testEnv) error {
	env.isolation = offsetmap.ReadCommitted
	topic, tp := env.topic("t"), topicPartition{Topic: env.topic("t")}
	end, err := env.openFrom10(ctx, tp, 10)
	if err != nil {
		return err
	}
	defer end(kgo.TryAbort) //nolint:errcheck // what became of the scenario is known by then
	m, err := env.created(ctx, []string{topic})
	if err != nil {
		return err
	}
	for _, c := range []int64{11, 15, 18} {
		req := request(snapshot(positionAt(topic, 0, c)))
		req.Attestations.Isolation.Value = env.isolation
		_, err = planWhenStable(ctx, m, req)
		found, err := blockedFor(err, "source/offset-above-stable")
		if err != nil {
			return fmt.Errorf("a plan with C = %d: %w", c, err)
		}
		req.Acceptances = []offsetmap.Acceptance{{Check: found.Check, Scope: tp.String(), Reason: "never mind", By: "suite"}}
		if _, err := planWhenStable(ctx, m, req); err == nil {
			return fmt.Errorf("a plan with C = %d, which the job cannot have reached, was made when that was accepted", c)
		} else if _, err := blockedFor(err, found.Check); err != nil {
			return fmt.Errorf("a plan with C = %d, accepted: %w", c, err)
		}
	}
	before, m, plan, err := env.startedFrom(ctx, []string{topic}, request(snapshot(positionAt(topic, 0, 10))))
	if err != nil {
		return err
	}
	if proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience, Quiet: env.Patience / 20}); !errors.Is(err, migration.ErrNotProven) || proof == nil || proof.Outcome != "not-proven" || proof.Partitions[0].Outcome != "waits-for-open-transaction" {
		return fmt.Errorf("a watch while the transaction is open: %+v, %w", proof, err)
	}
	if err := env.expectUntouched(ctx, before, topic); err != nil {
		return fmt.Errorf("while the transaction is open: %w", err)
	}
	if err := end(kgo.TryCommit); err != nil {
		return err
	}
	if err := env.awaitSourceEnd(ctx, tp, 19); err != nil {
		return err
	}
	want := map[topicPartition]expectedRecords{tp: span(tp, 10, 18)}
	if err := env.expectDelivered(ctx, before, want); err != nil {
		return fmt.Errorf("the oracle: %w", err)
	}
	return env.watched(ctx, m, plan, want)
}

// openFrom10 fills a source partition with ten records, five of a transaction
// that stays open, and three of another producer. The target gets those before c.
func (env *testEnv) openFrom10(ctx context.Context, tp topicPartition, c int) (end func(kgo.TransactionEndTry) error, err error) {
	if err := errors.Join(env.create(ctx, 1, tp.Topic), produce(ctx, env.source, tp, 0, 10), produce(ctx, env.target, tp, 0, c)); err != nil {
		return nil, err
	}
	if end, err = env.openTransaction(ctx, tp, 10, 15); err != nil {
		return nil, err
	}
	if err := produce(ctx, env.source, tp, 15, 18); err != nil {
		return nil, errors.Join(err, end(kgo.TryAbort))
	}
	return end, nil
}

// blockedFor expects a plan to be blocked by the check, and returns the finding.
func blockedFor(err error, id string) (offsetmap.Finding, error) {
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok {
		return offsetmap.Finding{}, fmt.Errorf("want a plan blocked for %s, got %w", id, err)
	}
	i := slices.IndexFunc(blocked.Findings, func(f offsetmap.Finding) bool { return f.Check == id })
	if i < 0 {
		return offsetmap.Finding{}, fmt.Errorf("the plan is not blocked for %s: %w", id, err)
	}
	return blocked.Findings[i], nil
}
