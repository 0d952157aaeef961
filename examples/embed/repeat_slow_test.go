//go:build slow

package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// A crash may come after a command's last change, so each command must succeed when it is repeated.
func TestRun_CanBeRepeated(t *testing.T) {
	ctx, sample := t.Context(), setup
	defer func() { setup = sample }()
	t.Chdir(t.TempDir())
	env, err := workspacetest.Start(ctx)
	must(t, err)
	defer env.Close()
	options := use(env)

	must(t, run(ctx, options, "draft", "", ""))
	digest, err := review()
	must(t, err)
	must(t, run(ctx, options, "draft", "", ""))
	err = run(ctx, options, "cutover", "ana", "sha256:"+strings.Repeat("0", 64))
	if !errors.Is(err, migration.ErrApproval) || len(env.JobManager.Stops()) > 0 {
		t.Fatalf("a wrong digest gave %v and the stops %q, want ErrApproval and no stop", err, env.JobManager.Stops())
	}
	for range 2 {
		must(t, run(ctx, options, "cutover", "ana", digest))
	}
	for range 2 {
		must(t, run(ctx, options, "rollback", "ana", ""))
	}
	must(t, env.JobManager.Restore(ctx, "rollback-savepoint"))
	must(t, env.CheckCopy(ctx))
}
