package faults

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// These two sequences end with the same copy as the forward steps, so the oracle counts them in the same way.
// One restores a backup before a new plan. The other aborts a second wave after the connector has got its
// config.
var (
	restoreSteps = []string{"create", "plan", "apply", "restore", "plan again", "apply", "start"}
	waveSteps    = slices.Concat(forwardSteps, []string{"widen", "narrow", "continue"})
)

// secondTopic is the topic of the second wave. No plan includes it, so none of its records may be copied.
func (tr *trial) secondTopic() string { return tr.name + "-second" }

// prepareWave fills the second topic, and writes a migration file that also selects it.
func (tr *trial) prepareWave(ctx context.Context) error {
	second := tr.secondTopic()
	if err := tr.Create(ctx, 1, second); err != nil {
		return err
	}
	return errors.Join(tr.Produce(ctx, offsetmap.TopicPartition{Topic: second}, 0, 10), tr.writeMigrationFile("wide.yaml", map[string]any{
		"connector": map[string]any{"name": tr.name, "config": tr.Config(tr.name, second)},
		"topics":    []string{second},
	}))
}

// secondUntouched checks that the connector never ran with the wider config.
func (tr *trial) secondUntouched(ctx context.Context) error {
	ends, err := tr.Ends(ctx, tr.secondTopic())
	if n := ends[offsetmap.TopicPartition{Topic: tr.secondTopic()}]; n != 0 {
		return fmt.Errorf("%d records of a topic without a plan were copied", n)
	}
	return err
}

// restoreArgs returns the command that restores the backup of the first apply. That backup is empty, so every
// offset of the plan is rewound and needs a waiver.
func (tr *trial) restoreArgs() ([]string, error) {
	files, err := filepath.Glob(filepath.Join(tr.dir, "state", "offsets-*.json"))
	if err != nil || len(files) != 1 {
		return nil, fmt.Errorf("want one backup, got %v: %w", files, err)
	}
	backup, err := migration.ReadOffsetsBackup(files[0])
	if err != nil {
		return nil, err
	}
	var accept []offsetmap.Acceptance
	for tp, c := range tr.cutoverOffsets {
		if c > 0 {
			accept = append(accept, offsetmap.Acceptance{Check: "restore/rewind", Scope: fmt.Sprintf("%s:%d", tp, c), By: "faults", Reason: "nothing was copied"})
		}
	}
	return []string{"restore", "-f", "restore.yaml", "--digest", backup.Digest, "--by", "faults"}, tr.writeMigrationFile("restore.yaml", map[string]any{"accept": accept})
}

// restoredExactly checks that the plan after the restore found no stored offset.
func (tr *trial) restoredExactly() error {
	plan, err := tr.plan()
	if err != nil {
		return err
	}
	for _, row := range plan.Body.Rows {
		if !row.Backup.IsNone() {
			return fmt.Errorf("%s: offset %s is stored after the restore, and the backup has none", row.TopicPartition, row.Backup)
		}
	}
	return nil
}
