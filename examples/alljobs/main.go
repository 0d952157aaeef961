// Alljobs replaces every copy job of some Flink clusters with MirrorMaker 2. It keeps its files in the
// directory migrations. After a crash, run the same command again, or continue with the flinkmm2 program.
//
//	alljobs                 write the migrations and draft them; the jobs keep running
//	alljobs NAME DIGEST     NAME approves the drafts: replace the jobs, one after another
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/report"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// Change these lines for your clusters.
var (
	flinks = []string{"http://flink-1:8081", "http://flink-2:8081"}
	setup  = workspace.Setup{
		Source:  workspace.Cluster{Bootstrap: []string{"kafka-a:9092"}},
		Target:  workspace.Cluster{Bootstrap: []string{"kafka-b:9092"}},
		Connect: []string{"http://connect:8083"},
		Attest:  &workspace.Attestation{By: "li", AutoRestartOff: true, MaxDuplicates: 10_000},
	}
)

func main() {
	flag.Parse()
	approval := migration.Approval{By: flag.Arg(0), Digest: flag.Arg(1)}
	if err := run(context.Background(), os.Stdout, workspace.Set{Dir: "migrations"}, approval); err != nil {
		fmt.Fprintln(os.Stderr, "alljobs:", err)
		os.Exit(migration.ExitStatus(err))
	}
}

func run(ctx context.Context, out io.Writer, set workspace.Set, approval migration.Approval) error {
	if approval.Digest != "" {
		results, err := set.Cutover(ctx, workspace.CutoverOptions{Approval: approval})
		for _, r := range results {
			if r.Err != nil {
				fmt.Fprintln(out, r.Name, "has failed:", r.Err)
			} else if r.Value != nil {
				fmt.Fprintln(out, r.Name, "is", r.Value.Stage)
			}
		}
		return err
	}
	jobs, err := set.Init(ctx, setup, flinks...)
	for _, job := range jobs {
		if job.Err != nil {
			fmt.Fprintln(out, job.Name, "has failed:", job.Err)
		} else if job.Path == "" {
			fmt.Fprintln(out, job.Name, "-", job.Value.Reason)
		}
	}
	if err != nil {
		return err
	}
	drafts, digest, err := set.DryRun(ctx)
	for _, d := range drafts {
		if d.Err != nil {
			fmt.Fprintln(out, d.Name, "keeps running:", d.Err)
		} else if d.Value != nil {
			_ = report.WriteDraft(out, d.Value) // only the output can fail
		}
	}
	if digest != "" {
		fmt.Fprintln(out, "to approve all drafts, run: alljobs NAME", digest)
	}
	return err
}
