package otelobserver_test

import (
	"context"
	"fmt"
	"time"

	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/telemetry/otelobserver"
)

func Example() {
	recorder := tracetest.NewSpanRecorder()
	observer := otelobserver.New(trace.NewTracerProvider(trace.WithSpanProcessor(recorder), trace.WithSampler(trace.AlwaysSample())))

	// A Migration made with migration.WithObserver(observer) makes these calls when a record is lost.
	ctx, end := observer.BeginStep(context.Background(), migration.Step{Name: "watch", Connector: "mm2", Plan: "sha256:4f1c"})
	observer.Compared(ctx, &migration.Proof{Connector: "mm2", Plan: "sha256:4f1c", Outcome: "failed", Records: 48, Copied: 47, Missing: 1})
	observer.Journaled(ctx, journal.Entry{Connector: "mm2", Plan: "sha256:4f1c", Act: "watch", Phase: journal.PhaseFailed, By: "li"})
	end(migration.StepResult{Err: migration.ErrProofFailed, Duration: 3 * time.Second})

	for _, span := range recorder.Ended() {
		fmt.Println(span.Name(), span.Status().Code)
		for _, a := range span.Attributes() {
			fmt.Println(a.Key, "=", a.Value.AsString())
		}
		for _, e := range span.Events() {
			fmt.Println("event", e.Name)
		}
	}
	// Output:
	// flinkmm2.watch Error
	// flinkmm2.connector = mm2
	// flinkmm2.plan = sha256:4f1c
	// flinkmm2.outcome = proof-failed
	// event flinkmm2.compared
	// event flinkmm2.journaled
	// event exception
}
