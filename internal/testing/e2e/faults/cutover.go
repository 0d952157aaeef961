package faults

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

// oneCommand is the step that replaces a running job.
const oneCommand = "cutover"

// draftDigest finds the digest in the command that a dry run suggests.
var draftDigest = regexp.MustCompile(`--approve (sha256:[0-9a-f]{64})`)

// prepareCutover starts a job at the savepoint's offsets, and makes a draft. The job runs in memory,
// and copies between the same brokers as the connector.
func (tr *trial) prepareCutover(ctx context.Context) (err error) {
	var copies atomic.Bool // a new cluster's job begins at the earliest offsets, so it must write nothing
	tr.flink, err = flinktest.NewCluster(ctx, flinktest.Config{
		Source: strings.Split(tr.Setup.Source, ","), Target: strings.Split(tr.Setup.Target, ","), Topics: []string{tr.name},
		SavepointDir: filepath.Join(tr.dir, "savepoints"), Change: func(*kgo.Record) bool { return copies.Load() },
	})
	if err != nil {
		return err
	}
	tr.t.Cleanup(tr.flink.Close)
	tr.flink.Cancel()
	copies.Store(true)
	if err := errors.Join(tr.flink.Submit(ctx, tr.cutoverOffsets), tr.flink.CatchUp(ctx)); err != nil {
		return err
	}
	// These records arrive in the pause, so that the proof has something to compare.
	tr.proxy.OnResume(sync.OnceFunc(func() {
		if err := tr.produceMore(ctx); err != nil {
			tr.logf("producing in the pause: %v", err)
		}
	}))
	err = tr.writeMigrationFile("migration.yaml", map[string]any{
		"flink":     map[string]string{"rest": tr.flink.URL, "job": tr.flink.JobID()},
		"positions": map[string]string{"from": "savepoint"},
		"attest": map[string]any{
			"by": "faults", "isolation": map[string]string{"value": "read_uncommitted"},
			"autoRestartOff": map[string]bool{"value": true}, "maxDuplicates": map[string]int{"value": 1000},
		},
	})
	if err != nil {
		return err
	}
	e, err := tr.run(ctx, oneCommand, "--dry-run")
	if err != nil {
		return err
	}
	found := draftDigest.FindStringSubmatch(e.stdout + e.stderr)
	if e.Status != 0 || found == nil {
		return fmt.Errorf("the dry run: exit %d:\n%s%s", e.Status, e.stdout, e.stderr)
	}
	tr.draft = found[1]
	return nil
}

// checkStoppedOnce checks that the job has ended, and that the retry sent no second stop.
func (tr *trial) checkStoppedOnce() error {
	if stops := tr.flink.Stops(); len(stops) != 1 || tr.flink.Running() {
		return fmt.Errorf("the job got %d stops, and running is %t; want one stop that ends it", len(stops), tr.flink.Running())
	}
	return tr.flink.Err()
}

func (tr *trial) checkNoTrialConnector(ctx context.Context) error {
	names, err := tr.Env.Connect().ListConnectors(ctx)
	for name := range names {
		if strings.HasPrefix(name, tr.name+"-flinkmm2-trial") {
			return fmt.Errorf("the cutover has left connector %s", name)
		}
	}
	return err
}
