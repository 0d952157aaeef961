package slogobserver_test

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/telemetry/slogobserver"
)

func Example() {
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	observer := slogobserver.New(slog.New(slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{ReplaceAttr: withoutTime})))

	// A Migration made with migration.WithObserver(observer) makes these calls when a record is lost.
	ctx, end := observer.BeginStep(context.Background(), migration.Step{Name: "watch", Connector: "mm2", Plan: "sha256:4f1c"})
	observer.Compared(ctx, &migration.Proof{Connector: "mm2", Plan: "sha256:4f1c", Outcome: "failed", Records: 48, Copied: 47, Missing: 1})
	observer.Journaled(ctx, journal.Entry{Connector: "mm2", Plan: "sha256:4f1c", Act: "watch", Phase: journal.PhaseFailed, By: "li"})
	end(migration.StepResult{Err: migration.ErrProofFailed, Duration: 3 * time.Second})

	// Output:
	// level=INFO msg="step began" connector=mm2 plan=sha256:4f1c step=watch
	// level=WARN msg=compared connector=mm2 plan=sha256:4f1c outcome=failed records=48 copied=47 missing=1 altered=0 outOfOrder=0 repeated=0
	// level=WARN msg=journaled connector=mm2 plan=sha256:4f1c act=watch phase=failed by=li
	// level=ERROR msg="step ended" connector=mm2 plan=sha256:4f1c step=watch outcome=proof-failed duration=3s error="proof failed"
}
