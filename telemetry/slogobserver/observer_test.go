package slogobserver_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/telemetry/slogobserver"
)

func TestNilMeansTheDefault(t *testing.T) {
	_, end := slogobserver.New(nil).BeginStep(t.Context(), flinkmm2.Step{Name: "apply"})
	end(flinkmm2.StepResult{})
}
