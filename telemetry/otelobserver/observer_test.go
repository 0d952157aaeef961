package otelobserver_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/telemetry/otelobserver"
)

func TestNilMeansTheDefault(t *testing.T) {
	_, end := otelobserver.New(nil).BeginStep(t.Context(), flinkmm2.Step{Name: "apply"})
	end(flinkmm2.StepResult{})
}
