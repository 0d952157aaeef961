package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// backupRestored restores the backup of an apply after one offset was rewound manually. The restore
// must be exact, including absent offsets. Each offset that moves needs its own waiver.
func backupRestored(ctx context.Context, env *testEnv) error {
	var kept *migration.OffsetsBackup
	env.options = append(env.options, migration.WithBackup(func(_ context.Context, b *migration.OffsetsBackup) error {
		kept = b
		return nil
	}))
	topic, mig, err := env.fillSmallTopic(ctx)
	if err != nil {
		return err
	}
	config, p0, p1 := env.config([]string{topic}), topicPartition{Topic: topic}, topicPartition{Topic: topic, Partition: 1}
	if _, err := env.connect.CreateThenStop(ctx, connectrest.CreateRequest{Name: env.connector, Config: config, InitialState: connectrest.StateStopped}, connectrest.MirrorSourceIdle(config)); err != nil {
		return err
	}
	if err := env.alter(ctx, p0, 20); err != nil {
		return err
	}
	plan, err := planWhenStable(ctx, mig, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40)), suiteAccepts("offsets/skip", p0.String()+":29")))
	if err != nil {
		return err
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		return err
	}
	if err := env.alter(ctx, p0, 5); err != nil {
		return err
	}
	restore := func(a ...offsetmap.Acceptance) (*migration.Restored, error) {
		return mig.Restore(ctx, kept, migration.RestoreOptions{Approval: migration.Approval{Digest: kept.Digest, By: "suite"}, Acceptances: a})
	}
	skip, rewind := suiteAccepts("restore/skip", p0.String()+":15"), suiteAccepts("restore/rewind", p1.String()+":40")
	for refused, accepted := range map[string]offsetmap.Acceptance{skip.Check: rewind, rewind.Check: skip} {
		if err := env.expectNothingHappens(ctx, []string{topic}, func() error {
			_, err := restore(accepted)
			blocked, is := errors.AsType[*offsetmap.BlockedError](err)
			return check(is && slices.ContainsFunc(blocked.Findings, func(f offsetmap.Finding) bool { return f.Check == refused && f.Severity == offsetmap.Block }), "restored without %s: %v", refused, err)
		}); err != nil {
			return err
		}
	}
	done, err := restore(skip, rewind)
	if err != nil {
		return err
	}
	if err := errors.Join(
		check(len(done.Changed) == 2, "restored: %+v", done),
		env.expectStored(ctx, map[topicPartition]string{p0: "20"}),
	); err != nil {
		return err
	}
	if again, err := restore(); err != nil || len(again.Changed) > 0 {
		return fmt.Errorf("restored again: %+v, %w", again, err)
	}
	return env.expectStartedPlanRefused(ctx, mig, plan, topic)
}

func suiteAccepts(id, scope string) offsetmap.Acceptance {
	return offsetmap.Acceptance{Check: id, Scope: scope, By: "suite", Reason: "it is known"}
}
