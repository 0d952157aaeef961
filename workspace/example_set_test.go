package workspace_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// Two jobs are replaced with one approval.
func ExampleSet() {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	env, err := workspacetest.Start(ctx, workspacetest.WithJobs(2))
	check(err)
	defer env.Close()
	dir, err := os.MkdirTemp("", "example-")
	check(err)
	defer os.RemoveAll(dir)

	set := workspace.Set{Dir: dir, Options: workspace.Options{Steps: []migration.Option{
		migration.WithObservationWindow(100 * time.Millisecond), // only for in-memory clusters
	}}}
	_, err = set.Init(ctx, workspace.Setup{
		Source: workspace.Cluster{Bootstrap: env.Source}, Target: workspace.Cluster{Bootstrap: env.Target},
		Connect: []string{env.Connect},
		Attest:  &workspace.Attestation{By: "li", AutoRestartOff: true},
	}, env.Flinks...)
	check(err)

	_, digest, err := set.DryRun(ctx) // a person reviews the drafts, and approves the digest
	check(err)
	results, err := set.Cutover(ctx, workspace.CutoverOptions{Approval: migration.Approval{Digest: digest, By: "ana"}})
	check(err)
	for _, r := range results {
		fmt.Println(r.Name, "is", r.Value.Stage)
	}
	fmt.Println(env.CheckCopy(ctx))
	// Output:
	// copy-orders is proven
	// copy-orders-2 is proven
	// <nil>
}

// After the cutover, a setting is changed in connector.json, and a person approves the difference.
func ExampleWorkspace_Update() {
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
	options := workspace.Options{Steps: []migration.Option{
		migration.WithObservationWindow(100 * time.Millisecond), // only for in-memory clusters
	}}
	_, err = workspace.Init(ctx, path, workspace.Setup{
		Flink: env.Flink, Job: env.Job, Connect: []string{env.Connect},
		Source: workspace.Cluster{Bootstrap: env.Source}, Target: workspace.Cluster{Bootstrap: env.Target},
		Attest: &workspace.Attestation{By: "li", AutoRestartOff: true},
	}, options)
	check(err)
	w, err := workspace.Open(path, options)
	check(err)
	draft, err := w.DryRun(ctx)
	check(err)
	_, err = w.Cutover(ctx, workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "ana"}})
	check(err)
	w.Close()

	file := filepath.Join(dir, "connector.json")
	text, err := os.ReadFile(file)
	check(err)
	var config map[string]string
	check(json.Unmarshal(text, &config))
	config["producer.override.linger.ms"] = "20"
	text, err = json.MarshalIndent(config, "", "  ")
	check(err)
	check(os.WriteFile(file, text, 0o600))

	w, err = workspace.Open(path, options) // only Open reads the files
	check(err)
	defer w.Close()
	update, err := w.DryRunUpdate(ctx)
	check(err)
	for _, change := range update.Changes {
		fmt.Println(change.Key, "becomes", change.New)
	}
	update, err = w.Update(ctx, migration.Approval{Digest: update.Digest, By: "ana"})
	check(err)
	fmt.Println(update.State)
	// Output:
	// producer.override.linger.ms becomes 20
	// applied
}
