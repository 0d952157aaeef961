// Embed is a runbook that replaces a Flink job with MirrorMaker 2. It keeps its files in the working
// directory. After a crash, run the same command again, or continue with the flinkmm2 program.
//
//	embed draft                init and dry run; the job keeps running
//	embed cutover NAME DIGEST  NAME approves the draft: stop the job, start MirrorMaker 2, prove
//	embed rollback NAME        stop MirrorMaker 2, and write a savepoint for Flink
//	embed                      all three, on the in-memory servers of memory.go
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/report"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// Change these lines for your job. For TLS and SASL, see workspace.Cluster and workspace.Login.
var setup = workspace.Setup{
	Flink: "http://jobmanager:8081", Job: "copy-orders",
	Source:  workspace.Cluster{Bootstrap: []string{"kafka-a:9092"}},
	Target:  workspace.Cluster{Bootstrap: []string{"kafka-b:9092"}},
	Connect: []string{"http://connect:8083"},
	Attest:  &workspace.Attestation{By: "li", AutoRestartOff: true, MaxDuplicates: 10_000},
}

func main() {
	flag.Parse()
	var err error
	if flag.NArg() > 0 {
		err = run(context.Background(), workspace.Options{}, flag.Arg(0), flag.Arg(1), flag.Arg(2))
	} else {
		err = runInMemory(context.Background())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "embed:", err)
		os.Exit(migration.ExitStatus(err))
	}
}

func run(ctx context.Context, options workspace.Options, command, name, digest string) error {
	if command == "draft" {
		if _, err := workspace.Init(ctx, "migration.yaml", setup, options); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	w, err := workspace.Open("migration.yaml", options)
	if err != nil {
		return err
	}
	defer w.Close()

	switch {
	case command == "draft":
		draft, err := w.DryRun(ctx)
		if err != nil {
			return err
		}
		return report.WriteDraft(os.Stdout, draft)
	case command == "cutover" && digest != "":
		done, err := w.Cutover(ctx, workspace.CutoverOptions{Approval: migration.Approval{By: name, Digest: digest}})
		if err != nil {
			return err
		}
		fmt.Printf("proven: %d records, %d missing; the evidence is in %s\n", done.Proof.Records, done.Proof.Missing, w.Dir())
	case command == "rollback" && name != "":
		stopped := offsetmap.Attest(offsetmap.StoppedWithSavepoint, name, "the cutover stopped the job")
		back, err := w.Rollback(ctx, workspace.RollbackOptions{NewSavepoint: "rollback-savepoint", FlinkStopped: stopped})
		if err != nil {
			return err
		}
		if back.Savepoint.ResumePending {
			fmt.Println("a request to start the connector may still arrive: delete the connector first")
		}
		fmt.Printf("rolled back; restart the job: flink run --fromSavepoint %s JOB.jar\n", back.Savepoint.Location)
	default:
		return errors.New("usage: embed draft | cutover NAME DIGEST | rollback NAME")
	}
	return nil
}
