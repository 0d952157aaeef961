package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func (a *app) demoCommand() *cobra.Command {
	report := ""
	cmd := a.step("demo", "Run a complete cutover on embedded clusters",
		`demo replaces a running Flink job with MirrorMaker 2, from init to the proof. The job,
two Kafka clusters and a Connect worker are simulated inside this process. It needs no
migration file, connects to none of your clusters, and leaves no files.

--report keeps the report of the cutover, as one HTML page.`,
		"{program} init --help, to describe your own migration",
		func(ctx context.Context) error {
			if a.output != "table" {
				return hint.Usagef("demo prints text, and has no -o %s", a.output)
			}
			env, err := workspacetest.Start(ctx)
			if err != nil {
				return err
			}
			defer env.Close()
			if err := (demo{a.out, env, report}).run(ctx); err != nil {
				return err
			}
			a.note("next: {run:init --help}, to describe your own migration")
			return nil
		})
	cmd.Flags().StringVar(&report, "report", "", "write the cutover's HTML report to this file")
	return cmd
}

// A demo migrates the job of env, and describes each step on out.
type demo struct {
	out    io.Writer
	env    *workspacetest.Env
	report string // the file that keeps the report, or ""
}

// run returns nil only if the cutover is proven.
func (d demo) run(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "flinkmm2-demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	fmt.Fprintf(d.out, "The Flink job %s copies the topic %s between two Kafka clusters, while a producer keeps writing.\n"+
		"The demo replaces the job with MirrorMaker 2. All servers are simulated in this process.\n", d.env.Job, workspacetest.Topic)

	w, err := d.init(ctx, filepath.Join(dir, "migration.yaml"))
	if err != nil {
		return err
	}
	defer w.Close()

	d.step("2. cutover --dry-run: run every check while the job keeps running")
	draft, err := w.DryRun(ctx)
	if err != nil {
		return err
	}
	d.say("Nothing blocks the cutover. The result is a draft of the plan, with the digest %.19s...", draft.Digest)

	d.step("3. approval: a person reviews the draft, and approves its digest")
	d.say("The demo approves it for you.")
	if err := d.cutover(ctx, w, migration.Approval{Digest: draft.Digest, By: "demo"}); err != nil || d.report == "" {
		return err
	}
	d.step("report: " + d.report)
	return localfs.Copy(d.report, filepath.Join(w.Dir(), "report.html"))
}

func (d demo) init(ctx context.Context, path string) (*workspace.Workspace, error) {
	d.step("1. init: find out what the job does, and write migration.yaml")
	// Five seconds between two samples would show nothing more on simulated clusters.
	options := workspace.Options{Steps: []migration.Option{migration.WithObservationWindow(500 * time.Millisecond)}}
	found, err := workspace.Init(ctx, path, workspace.Setup{
		Flink: d.env.Flink, Job: d.env.Job, Connect: []string{d.env.Connect},
		Source: workspace.Cluster{Bootstrap: d.env.Source}, Target: workspace.Cluster{Bootstrap: d.env.Target},
		Attest: &workspace.Attestation{By: "demo", AutoRestartOff: true},
	}, options)
	if err != nil {
		return nil, err
	}
	for _, t := range found.Topics {
		d.say("The job copies %s (%s) to %s. Verdict: %s.", t.Name, english.Count(t.Partitions, "partition"), t.Target, found.Assessment.Verdict)
	}
	return workspace.Open(path, options)
}

func (d demo) cutover(ctx context.Context, w *workspace.Workspace, approval migration.Approval) error {
	d.step("4. cutover --approve: stop the job with a savepoint, write its offsets to Connect, start MirrorMaker 2")
	done, err := w.Cutover(ctx, workspace.CutoverOptions{Approval: approval, Within: 20 * time.Second})
	if done.Proof == nil {
		return err
	}
	demoResult(d.out, done)
	if err == nil {
		d.say("PROVEN: from C on, every record of the source is on the target, unaltered and in order.")
	}
	return err
}

func demoResult(w io.Writer, done *workspace.CutoverResult) {
	fmt.Fprintln(w, "   Flink stores C, the next offset to read. Connect stores M, the last offset handled, so M = C - 1.")
	for _, row := range done.Plan.Body.Rows {
		fmt.Fprintf(w, "   %s: C = %v, Connect offset: %v\n", row.TopicPartition, row.Next, row.Write)
	}
	if pause := done.Pause; pause != nil {
		fmt.Fprintf(w, "   Copying paused for %.1f s.\n", pause.To.Sub(pause.From).Seconds())
	}
	fmt.Fprintln(w, "\n5. proof: the cutover compares both clusters record by record, from C on")
	if p := done.Proof; p != nil {
		fmt.Fprintf(w, "   %s: missing %d, altered %d, out of order %d, duplicates %d\n",
			english.Count(p.Records, "record"), p.Missing, p.Altered, p.OutOfOrder, p.Repeated)
	}
}

func (d demo) step(title string) { fmt.Fprintf(d.out, "\n%s\n", title) }

func (d demo) say(format string, args ...any) { fmt.Fprintf(d.out, "   "+format+"\n", args...) }
