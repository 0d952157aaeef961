package cli

import (
	"slices"
	"testing"
)

func TestChartJob_RewordsTheCommandsOfRemedies(t *testing.T) {
	t.Parallel()
	j := &chartJob{upgrade: "helm upgrade mm2 .", attempt: 3, words: []string{"accept"}, dir: t.TempDir()}
	const set = "helm upgrade mm2 . --reuse-values --set "
	for text, want := range map[string]string{
		"Run `flinkmm2 -f /state/m/jobs/migration-0123456789ab.yaml watch --mark-restart`, then": "Run `" + set + "'step=watch --mark-restart'`, then",

		"run `runbook accept` again":             "run `" + set + "step=accept,attempt=4` again",
		`then run "flinkmm2 plan --replace"`:     `then run "` + set + `'step=plan --replace,approve='"`,
		"hint: runbook explain source/retention": "hint: " + set + "'step=explain source/retention'",
		"`runbook compare --topic a,b`":          "`" + set + `'step=compare --topic a\,b'` + "`",
		`the topic "runbook notes" is missing`:   `the topic "runbook notes" is missing`,
		"/work/migration.yaml: attest.by":        "the values file: attest.by",
	} {
		if got := j.reword(text); got != want {
			t.Errorf("reword(%q) = %q, want %q", text, got, want)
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
