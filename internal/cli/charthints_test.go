package cli

import (
	"errors"
	"slices"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/remedy"
)

func TestChartJob_WordsTheStepsOfAdvice(t *testing.T) {
	t.Parallel()
	a := &app{chart: &chartJob{upgrade: "helm upgrade mm2 .", attempt: 3, words: []string{"accept"}, dir: t.TempDir()}}
	const set = "helm upgrade mm2 . --reuse-values --set "
	stored := remedy.WithCommands("Run `flinkmm2 -f <MIGRATION> watch --mark-restart`, then", a.chart.command)
	r := a.reader()
	for got, want := range map[string]string{
		stored: "Run `" + set + "'step=watch --mark-restart'`, then",

		r.Expand("run `{run:accept}` again"):                                      "run `" + set + "step=accept,attempt=4` again",
		r.Expand(`then run "{run:plan --replace}"`):                               `then run "` + set + `'step=plan --replace,approve='"`,
		r.Text(hint.Explain("source/retention")):                                  set + "'step=explain source/retention'",
		a.command("compare", "--topic", "a,b"):                                    set + `'step=compare --topic a\,b'`,
		r.Sprintf("the topic %q is missing", "runbook status"):                    `the topic "runbook status" is missing`,
		r.Message(config.InFile("/work/migration.yaml", errors.New("attest.by"))): "the values file: attest.by",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSplitWords_ReadsWhatJoinWordsWrites(t *testing.T) {
	t.Parallel()
	words := []string{"rollback", "--reason", `it's "off", see C:\log`, "", "李 雷", "$HOME"}
	if got, err := splitWords(joinWords(words)); err != nil || !slices.Equal(got, words) {
		t.Errorf("got %q, %v; want %q", got, err, words)
	}
}

func TestStepCommand_ChangesUnlessItOnlyReads(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"cutover --dry-run": false, "cutover --dry-run=false": true, "cutover": true, "-o json cutover --no-start": true,
		"rollback --choices": false, "rollback": true, "watch --follow": false, "watch --acknowledge-duplicates 3": true,
		"proof merge": false, "start --digest x": true, "restore": true, "rehearse": true,
	} {
		words, _ := splitWords(line)
		if c, err := parseStep(words); err != nil || c.changes() != want {
			t.Errorf("%s: changes = %t, %v; want %t", line, c.changes(), err, want)
		}
	}
}
