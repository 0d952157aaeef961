package cli

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/internal/cli/chart"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func (a *app) jobCommand() *cobra.Command {
	pod := &chart.Pod{}
	cmd := a.step("job COMMAND", "Run a command in a pod of the Helm chart",
		`job is what the Jobs and the watching process of the Helm chart run. COMMAND is one argument,
which holds any other command with its flags. The file of -f may leave out what init
discovers: a dry run fills that in, and keeps it in state.dir/jobs. Hints name the values to set.

A command that changes something is carried out only by the first Job that runs it, as
JOB_UID identifies it. If that Job's pod is killed, its next pod continues. Any other Job
changes nothing until a person raises --attempt. It exits with status 3, or with 0 if the
command has succeeded and no other has followed it.

SIGTERM does not end such a command, except a cutover before its stop of the job or during
its proof. A command that SIGTERM has ended exits with status 143.

If JOB_DIRECTORY is set, the completed file is also written to that directory of migrations,
and the Jobs of that directory take turns. The other *.yaml files beside -f describe the other
copies of the same Flink job, or all migrations if JOB_WHOLE_DIRECTORY is set.

If JOB_RELEASE is set, the result is written to the release's status ConfigMap, and a Job ends
when the values no longer ask for it. Whatever its command returns, a Job exits with status 0,
unless nothing is copying or records are missing.

If JOB_APPLY is set, the running connectors are described by the values and the state topic alone.
Otherwise, once the connector has started, a dry run and an approval are those of update, and the
Job of a used approval makes that dry run.`, "",
		func(ctx context.Context) error {
			p := &podProgram{&app{out: a.out, errs: a.errs, output: "table", pod: pod}}
			pod.Program = p
			pod.File = a.file
			pod.Options = p.workspaceOptions()
			if err := pod.Run(ctx, a.args[0]); err != nil {
				return printedError{err}
			}
			return nil
		})
	cmd.Example = "  {program} -f /work/migration.yaml job 'cutover --dry-run'"
	cmd.Args = cobra.ExactArgs(1)
	cmd.Flags().IntVar(&pod.Attempt, "attempt", 1, "raise it to run a command again that changes something")
	cmd.Flags().StringVar(&pod.Claims, "claims", "", "the directory that records which Job has run each command; by default, state.dir")
	cmd.Flags().String("upgrade", "helm upgrade RELEASE CHART", "has no effect, because hints name only the values to set")
	return cmd
}

// hints words the steps for the migration that the app is about. The app must have a pod.
func (a *app) hints() chart.Hints { return a.pod.Hints(cmp.Or(a.entry, a.pod.Name())) }

// podProgram is the [chart.Program].
type podProgram struct{ *app }

// of returns an app for one migration of the release.
func (p podProgram) of(name string) *app {
	one := *p.app
	one.entry = name
	return &one
}

func (podProgram) Parse(words []string) (chart.Command, error) {
	root := (&app{out: io.Discard, errs: io.Discard}).root()
	cmd, rest, err := root.Find(words)
	c := chart.Command{Name: strings.TrimPrefix(cmd.CommandPath(), root.Name()+" "), Flags: map[string]string{}}
	if err != nil {
		return c, withoutTypedSecrets(err)
	}
	if cmd == root || cmd.Name() == "job" {
		return c, errors.New("want a command, such as status")
	}
	err = cmd.ParseFlags(rest)
	cmd.Flags().Visit(func(f *pflag.Flag) { c.Flags[f.Name] = f.Value.String() })
	c.Args = cmd.Flags().Args()
	switch {
	case err != nil:
		return c, withoutTypedSecrets(err)
	case c.Flags["file"] != "":
		return c, errors.New("leave out -f, because the chart's values describe the migration")
	default:
		return c, nil
	}
}

func (p podProgram) Run(ctx context.Context, words []string, file string, only []string) error {
	a := p.of("")
	a.only = only
	a.typed = words
	if file != "" {
		a.typed = append([]string{"-f", file}, words...)
	}
	root := a.root()
	for _, cmd := range commandsOf(root) {
		if by := cmd.Flags().Lookup("by"); by != nil {
			_ = by.Value.Set("") // the image's user is not a person
		}
	}
	return a.perform(ctx, root)
}

func (p podProgram) Report(name string, found *workspace.Discovery, err error) {
	a := p.of(name)
	if found != nil && found.Manifest != "" {
		if printErr := a.printPage(func(w io.Writer) { manifestText(w, found) }); printErr != nil {
			err = printErr
		}
	} else {
		err = a.initFailure(found, err)
	}
	a.report("job", err)
}

func (p podProgram) Describe(name string, err error) string { return p.of(name).describe(err) }

func (p podProgram) Notef(format string, args ...any) { p.note(format, args...) }

// describe returns what report prints, shortened and without the next step.
func (a *app) describe(err error) string {
	lines := []string{abridged(userfile.HideDefaults(a.message(err, a.firstFindings)))}
	if fix := a.reader().Advice(err).Fix; fix != "" {
		lines = append(lines, "  -> "+escape.Line(fix))
	}
	if waivers := a.waiversOf(err); waivers != "" {
		lines = append(lines, waivers)
	}
	return strings.Join(lines, "\n")
}
