package flinkmm2_test

import (
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2"
)

// A plan is a file: one process makes it, a person reads it, another process applies it.
// ReadPlan refuses one that was edited on the way.
func ExampleReadPlan() {
	plan, err := flinkmm2.ReadPlan("offsetmap/testdata/kept/v1-every-rule.json")
	check(err)
	fmt.Println(plan.Body.Connector.Name, plan.Digest[:19])
	// Output: orders-mirror sha256:da032d5e06d9
}

// Errors fall into a few kinds: a number for a program's exit, a word for a metric.
func ExampleExitStatus() {
	for _, err := range []error{
		nil, errors.New("connection refused"), fmt.Errorf("start: %w", flinkmm2.ErrApproval),
		flinkmm2.ErrOutcomeUnknown, flinkmm2.ErrNoProgress, flinkmm2.ErrProofFailed, flinkmm2.ErrNotProven,
	} {
		fmt.Println(flinkmm2.ExitStatus(err), flinkmm2.StepResult{Err: err}.Outcome())
	}
	// Output:
	// 0 done
	// 1 failed
	// 4 not-approved
	// 5 unknown
	// 6 no-progress
	// 7 proof-failed
	// 8 not-proven
}
