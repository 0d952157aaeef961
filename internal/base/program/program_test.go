package program

import "testing"

func TestTheNameIsTheBaseNameOfTheFirstArgument(t *testing.T) {
	t.Parallel()
	for argv0, want := range map[string]string{
		"/usr/bin/runbook": "runbook", "./flinkmm2.exe": "flinkmm2", "runbook.EXE": "runbook", "flinkmm2-1.2": "flinkmm2-1.2",
		"": Default, "flinkmm2 (1)": Default, "-runbook": Default,
	} {
		if got := NameOf(argv0); got != want {
			t.Errorf("NameOf(%q) = %q, want %q", argv0, got, want)
		}
	}
}
