package hint_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

var readers = [3]hint.Reader{
	hint.Go,
	hint.Program("runbook", "my 100%.yaml"),
	{Audience: hint.ForChart, Command: func(s hint.Step) string { return "helm step=" + strings.Join(s, " ") }},
}

func TestReader_Text(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text hint.Text
		want [3]string
	}{
		{hint.Textf("run `{run:plan --replace}`"), [3]string{"run Migration.MakePlan", "run `runbook -f 'my 100%.yaml' plan --replace`", "helm step=plan --replace"}},
		{hint.Textf("{run:explain <CHECK>}"), [3]string{"preflight.Explain", "runbook explain <CHECK>", "helm step=explain <CHECK>"}},
		{hint.Textf("%s", hint.Step{"compare", "--topic", "a b"}), [3]string{"the command compare --topic a b", "runbook compare --topic 'a b'", "helm step=compare --topic a b"}},
		{hint.Textf("{set:Setup.Flink} {set:flink.job} {set:attest.by}"), [3]string{"Setup.Flink Job.ID attest.by", "--flink flink.job attest.by", "flink.rest flink.job attest.by"}},
		{hint.Textf("[[a||b {file}]] [[c||d||e]] {again}"), [3]string{"a c the same call", "b the migration file d the same command", "b the values file e the same command"}},
		{hint.Textf("topic %q", "{file} [[a||b]]"), [3]string{`topic "{file} [[a||b]]"`, `topic "{file} [[a||b]]"`, `topic "{file} [[a||b]]"`}},
	} {
		for i, r := range readers {
			if got := r.Text(c.text); got != c.want[i] {
				t.Errorf("audience %d reads %q, want %q", i, got, c.want[i])
			}
		}
	}
}

func TestReader_MessageWordsWrappedErrorsButNotTheirArguments(t *testing.T) {
	t.Parallel()
	job := hint.Usagef("{set:Setup.Job}: no job %q", "Setup.Job")
	err := fmt.Errorf("init: %w", errors.Join(job, hint.Errorf("{set:Setup.Group}: %w", job)))
	want := "init: --job: no job \"Setup.Job\"\n--group: --job: no job \"Setup.Job\""
	if got := readers[hint.ForProgram].Message(err); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := hint.Go.Message(err); got != err.Error() {
		t.Errorf("Go reads %q, want the error's text %q", got, err)
	}
}

func TestReader_MessageKeepsASecretHidden(t *testing.T) {
	t.Parallel()
	err := restapi.WithText(hint.Usagef("{set:Setup.Connect}: %s", "hunter2"), "<secret>")
	if got := readers[hint.ForProgram].Message(err); got != "<secret>" || hint.Of(err).Kind != hint.Misuse {
		t.Errorf("got %q of kind %d, want the scrubbed text and a usage error", got, hint.Of(err).Kind)
	}
}

func TestOf_TakesTheGreatestKindAndTheOutermostStep(t *testing.T) {
	t.Parallel()
	drift, failed := hint.Sentinel(hint.Drift, "drift", "{run:plan}"), hint.Sentinel(hint.ProofFailed, "failed", "{run:rollback}")
	both := errors.Join(drift, failed)
	for _, c := range []struct {
		err    error
		status int
		want   []string
	}{
		{both, 7, []string{"rollback"}},
		{hint.Blocked(both), 3, nil},
		{hint.Next(hint.Next(both, "{run:show}"), "%d: %s or {run:apply}", 1, hint.Step{"watch", "--follow"}), 7, []string{"watch", "--follow"}},
		{hint.Next(drift, "{again}, or {run:apply}"), 4, nil},
		{errors.New("other"), 1, nil},
	} {
		if status, got := hint.Of(c.err).Kind.Status(), hint.Go.Advice(c.err).Command; status != c.status || !slices.Equal(got, c.want) {
			t.Errorf("%q has status %d and step %q, want %d and %q", c.err, status, got, c.status, c.want)
		}
	}
}
