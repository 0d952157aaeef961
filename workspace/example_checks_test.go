package workspace_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// A platform adds its own rule to the checks. The rule blocks the migration while the job still runs.
func ExampleOptions_customCheck() {
	owned := []string{"payments"}
	owner := preflight.Check{
		ID: "platform/owner", Title: "The requester owns every topic", Severity: offsetmap.Block,
		Acceptable: offsetmap.Never, // no waiver applies, even if the check could not run
		Judge: func(c *preflight.Case, r *preflight.Reporter) {
			for _, topic := range c.Facts.Topics {
				if !slices.Contains(owned, topic) {
					r.Block(topic, "the requester does not own this topic")
				}
			}
		},
	}
	options := workspace.Options{Steps: []migration.Option{
		migration.WithChecks(owner),
		migration.WithObservationWindow(100 * time.Millisecond), // only for in-memory clusters
	}}

	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	env, err := workspacetest.Start(ctx)
	check(err)
	defer env.Close()
	dir, err := os.MkdirTemp("", "example-")
	check(err)
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "migration.yaml")
	_, err = workspace.Init(ctx, path, workspace.Setup{
		Flink: env.Flink, Job: env.Job, Connect: []string{env.Connect},
		Source: workspace.Cluster{Bootstrap: env.Source}, Target: workspace.Cluster{Bootstrap: env.Target},
		Attest: &workspace.Attestation{By: "li", AutoRestartOff: true},
	}, options)
	check(err)
	w, err := workspace.Open(path, options)
	check(err)
	defer w.Close()

	_, err = w.DryRun(ctx)
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		fmt.Println(blocked.Findings)
	}
	// Output: [block platform/owner orders: the requester does not own this topic]
}
