package workspacetest_test

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, opts ...workspacetest.Option) *workspacetest.Env {
	t.Helper()
	env, err := workspacetest.Start(t.Context(), opts...)
	must(t, err)
	t.Cleanup(env.Close)
	return env
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

func TestCheckCopy_AcceptsAJobRestoredFromItsSavepoint(t *testing.T) {
	t.Parallel()
	env := start(t)
	savepoint, err := env.JobManager.Stop(t.TempDir())
	must(t, err)
	must(t, env.Produce(t.Context(), 10))
	must(t, env.JobManager.Restore(t.Context(), savepoint))
	must(t, env.CheckCopy(t.Context()))
}

func TestCheckCopy_FindsALostRecord(t *testing.T) {
	t.Parallel()
	env := start(t, workspacetest.WithFlink(func(cfg *flinktest.Config) {
		cfg.Change = func(r *kgo.Record) bool { return string(r.Value) != "order 1-7" }
	}))
	wantError(t, env.CheckCopy(t.Context()), `"order 1-8" at offset 7 of orders-1, want "order 1-7"`)
}

func TestCheckCopy_FindsADuplicate(t *testing.T) {
	t.Parallel()
	env := start(t)
	env.JobManager.Cancel()
	must(t, env.JobManager.Submit(t.Context(), nil))
	must(t, env.JobManager.CatchUp(t.Context()))
	wantError(t, env.CheckCopy(t.Context()), `-0" at offset`)
}

func TestCheckCopy_FailsIfNothingIsCopying(t *testing.T) {
	t.Parallel()
	env := start(t)
	env.JobManager.Cancel()
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	wantError(t, env.CheckCopy(ctx), "deadline exceeded")
}

func TestClose_LeavesNoFiles(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	start(t).Close()
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the temporary directory has %v, want nothing: %v", left, err)
	}
}

func TestStart_ReportsAPartThatCannotStart(t *testing.T) {
	t.Parallel()
	_, err := workspacetest.Start(t.Context(), workspacetest.WithWorker(connecttest.WithVersion("2.8.0")))
	wantError(t, err, "2.8.0")
}
