package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// runInMemory plays the operator of the runbook, on in-memory servers and in a temporary directory.
// Your own tool does not need this file, but its test can do the same.
func runInMemory(ctx context.Context) error {
	env, err := workspacetest.Start(ctx)
	if err != nil {
		return err
	}
	defer env.Close()
	options := use(env)

	dir, err := os.MkdirTemp("", "embed-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.Chdir(dir); err != nil {
		return err
	}

	fmt.Println("$ embed draft")
	if err := run(ctx, options, "draft", "", ""); err != nil {
		return err
	}
	digest, err := review()
	if err != nil {
		return err
	}
	fmt.Println("\n$ embed cutover ana", digest)
	if err := run(ctx, options, "cutover", "ana", digest); err != nil {
		return err
	}
	fmt.Println("\n$ embed rollback ana")
	if err := run(ctx, options, "rollback", "ana", ""); err != nil {
		return err
	}
	fmt.Println("\n$ flink run --fromSavepoint rollback-savepoint JOB.jar")
	if err := env.JobManager.Restore(ctx, "rollback-savepoint"); err != nil {
		return err
	}
	if err := env.CheckCopy(ctx); err != nil {
		return err
	}
	fmt.Println("Flink is copying again, and the target has every record exactly once")
	return nil
}

// use points the runbook at env. It returns options with short waits, because the defaults are for
// real clusters.
func use(env *workspacetest.Env) workspace.Options {
	setup.Flink, setup.Job, setup.Connect = env.Flink, env.Job, []string{env.Connect}
	setup.Source, setup.Target = workspace.Cluster{Bootstrap: env.Source}, workspace.Cluster{Bootstrap: env.Target}
	return workspace.Options{Steps: []migration.Option{migration.WithObservationWindow(200 * time.Millisecond), migration.WithFlushTimeout(time.Second)}}
}

// review reads the draft, and returns the digest to approve.
func review() (digest string, err error) {
	files, _ := filepath.Glob("state/draft-*.json") // the pattern is valid
	if len(files) != 1 {
		return "", fmt.Errorf("want one draft, found %q", files)
	}
	draft, err := migration.ReadDraft(files[0])
	if err != nil {
		return "", err
	}
	return draft.Digest, nil
}
