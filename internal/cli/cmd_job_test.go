package cli

import (
	"errors"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/cli/chart"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
)

func TestReader_NamesTheValuesOfTheChart(t *testing.T) {
	t.Parallel()
	a := &app{pod: &chart.Pod{Program: podProgram{}}}
	const where = " at the top level of the values"
	stored := remedy.WithCommands("`flinkmm2 -f <MIGRATION> watch --mark-restart`: then", a.hints().Command)
	r := a.reader()
	for got, want := range map[string]string{
		stored: "`set {step: \"watch --mark-restart\"}" + where + "`: then",

		r.Expand("Run `{run:accept}` again"):                                      `Set {step: "accept"}` + where + " again",
		r.Expand(`then run "{run:plan --replace}"`):                               `then set {step: "plan --replace", approve: ""}` + where,
		r.Text(hint.Explain("source/retention")):                                  `set {step: "explain source/retention"}` + where,
		a.command("update", "--dry-run", "--repair"):                              `set {step: "update --dry-run --repair"}` + where,
		r.Sprintf("the topic %q is missing", "runbook status"):                    `the topic "runbook status" is missing`,
		r.Message(config.InFile("/work/migration.yaml", errors.New("attest.by"))): "the values file: attest.by",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
