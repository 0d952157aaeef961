package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/cli/chart"
	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/telemetry/prommetrics"
)

// app is one run of the program.
type app struct {
	out, errs io.Writer
	typed     []string          // all arguments
	args      []string          // the arguments of the subcommand, without flags
	file      string            // -f, as typed
	output    string            // -o; "table" for -o wide
	wide      bool              // -o wide
	quiet     bool              // --quiet
	read      *config.Migration // the migration file that was read, for hints
	// topics maps each source topic that preflight checked to its name on the target.
	topics  map[string]string
	metrics *prommetrics.Watch // served while watch runs; nil without --metrics-addr
	retry   []string           // the arguments that repeat a failed command, if they differ from those that were typed
	running string             // the subcommand, once it has begun; any earlier failure is a usage error
	brief   bool               // the files that were written or left out are not listed

	fileExported bool // file comes from the environment
	inList       bool // the app words the hints for one migration of a directory
	isSet        bool // file is a directory of migrations

	translated copyFlags // replace the migration file for translate and its subcommands

	pod   *chart.Pod // nil unless the program runs in a pod of the Helm chart
	entry string     // the migration that the hints are for, if it is not the pod's own
	only  []string   // the migrations of a directory that such a pod works on
}

const longHelp = `{program} performs the cutover from a Flink job that copies Kafka topics to
MirrorMaker 2. It transfers the job's offsets, proves that no record was lost, and
can roll back.

A migration needs two commands: init writes migration.yaml for a running job, and
cutover replaces that job. Before that, assess shows what a job really does, and
demo shows a cutover on embedded clusters. You can also run the steps of a cutover
one by one, and repeat any of them.

Only cutover, run, start, continue, update, rehearse and drill make a connector copy records.
All but rehearse require a digest as your approval; rehearse copies into scratch
topics with a connector of its own. On Kafka 3.6, create briefly runs the connector
with a config that copies nothing.

C is a partition's cutover offset: the next offset that the old job would have read.
M = C - 1 is the offset that Connect stores, so that MirrorMaker 2 starts at C.

Exit statuses:

  0  success
  1  failure
  2  usage error
  3  blocked by a finding, or waiting for an approval
  4  something has changed since planning, the digest is wrong, a lock is held,
     or the old job or another producer disrupts the copy
  5  the outcome of a write is unknown
  6  the connector makes no progress
  7  the proof failed
  8  not proven within the time limit`

// run runs the program and returns its exit status.
func run(ctx context.Context, args []string, out, errs io.Writer) (status int) {
	out, errs = term.Attach(out, errs)
	defer func() {
		// Go would exit with status 2, which means a usage error here. A panic in another goroutine still does.
		if cause := recover(); cause != nil {
			fmt.Fprintf(errs, "%s: this is a bug, please report it: panic: %s\n\n%s", program.Name, escape.Line(fmt.Sprint(cause)), debug.Stack())
			status = 1
		}
	}()
	defer term.Of(errs).Clear()
	a := &app{out: out, errs: errs, typed: args}
	return migration.ExitStatus(a.perform(ctx, a.root()))
}

// perform runs the command that was typed, and prints its error.
func (a *app) perform(ctx context.Context, root *cobra.Command) error {
	root.SetArgs(a.typed)
	root.SetErr(a.errs)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil || errors.As(err, new(printedError)) {
		return err
	}
	if a.running == "" {
		err = hint.Usage(withoutTypedSecrets(err))
	}
	name := ""
	if cmd != nil && cmd != root && cmd.Name() != "help" {
		name = strings.TrimPrefix(cmd.CommandPath(), root.Name()+" ")
	}
	if ctx.Err() != nil && hint.Of(err).Next.IsZero() {
		err = fmt.Errorf("%w: %w", errInterrupted, err)
	}
	a.report(name, err)
	if unauthorized(err) && ctx.Err() == nil {
		a.printMissingACLs(ctx)
	}
	return err
}

// keepCommandOrder makes help list commands in the order in which they were added. Cobra
// has only a global setting for that.
var keepCommandOrder = sync.OnceFunc(func() { cobra.EnableCommandSorting = false })

func (a *app) root() *cobra.Command {
	keepCommandOrder()
	root := &cobra.Command{
		Use:           program.Name + " -f migration.yaml SUBCOMMAND",
		Short:         "Cut over from a Flink job that copies Kafka topics to MirrorMaker 2",
		Long:          longHelp,
		SilenceErrors: true,
		SilenceUsage:  true,
		Version:       version(),

		PersistentPreRunE: a.settleFlags,
	}
	root.PersistentFlags().StringVarP(&a.file, "file", "f", "", "the migration file, such as migration.yaml")
	root.PersistentFlags().StringVarP(&a.output, "output", "o", "table", "table, wide (more columns, every row), json or yaml")
	root.PersistentFlags().BoolVarP(&a.quiet, "quiet", "q", false, "print results, warnings and errors only")
	group := func(id, title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: id, Title: title})
		for _, cmd := range commands {
			cmd.GroupID = id
			root.AddCommand(cmd)
		}
	}
	group("guided", "Start here:", a.demoCommand(), a.assessCommand(), a.initCommand(), a.cutoverCommand(), a.rehearseCommand(), a.runCommand())
	group("steps", "Cut over step by step, in this order:",
		a.offsetsCommand(), a.createCommand(), a.preflightCommand(), a.planCommand(), a.showCommand(),
		a.applyCommand(), a.verifyCommand(), a.startCommand(), a.watchCommand(), a.acceptCommand())
	group("operate", "After the cutover:", a.updateCommand())
	group("recover", "Troubleshoot and roll back:", a.statusCommand(), a.explainCommand(), a.rollbackCommand(), a.restoreCommand(), a.unlockCommand())
	group("prepare", "Prepare the job, the workers and the connector:", a.inspectCommand(), a.aclsCommand(), a.topicsCommand(), a.configCommand(), a.lintCommand())
	group("compare", "Verify any copy of a topic:", a.compareCommand())
	group("evidence", "Keep evidence:", a.proofCommand(), a.reportCommand(), a.evidenceCommand(), a.auditCommand())
	group("waves", "Migrate topics in waves:", a.widenCommand(), a.continueCommand())
	group("failover", "Fail over to another cluster:", a.translateCommand(), a.drillCommand())
	group("flows", "For any MirrorMaker 2:", a.delayCommand(), a.loopsCommand(), a.schemasCommand(), a.diagnoseCommand())
	group("other", "Other:", a.jobCommand(), a.versionCommand(), a.manualCommand())
	root.SetHelpCommandGroupID("other")
	root.SetCompletionCommandGroupID("other")
	plainSwitches(root)
	shortenHelp(root)
	acceptDays(root)
	return a.withManners(root)
}

// positiveDurations are the flags that need a duration above 0, in every command that has them.
var positiveDurations = []string{"within", "between", "wait"}

// checkValues refuses what is wrong for any command. An unset shell variable gives an empty value.
// Treating that flag as absent would change what is read: all sources instead of one, or
// only the group instead of the savepoint.
func checkValues(cmd *cobra.Command) error {
	for _, f := range visited(cmd.Flags().Visit) {
		switch v := f.Value.String(); {
		case v == "" && f.Name == "approve" && cmd.Name() == "cutover": // without the flag, cutover stops the job
			return hint.Next(hint.Usagef("--approve is empty: give the digest of a draft or of the plan"), "{run:cutover --dry-run}, which prints a draft and its digest")
		case v == "" || v == "[]":
			return hint.Usagef("--%s is empty: give it a value, or leave it out", f.Name)
		}
		if d, _ := cmd.Flags().GetDuration(f.Name); d <= 0 && slices.Contains(positiveDurations, f.Name) {
			return hint.Usagef("--%s %s: want a duration above 0", f.Name, d)
		}
	}
	return nil
}

// checkCombinations reports what cobra's flag groups refuse, in plainer words than cobra's.
func checkCombinations(flags *pflag.FlagSet) error {
	for _, f := range visited(flags.Visit) {
		grouped := func(annotation string) []string { return strings.Fields(strings.Join(f.Annotations[annotation], " ")) }
		for _, other := range grouped("cobra_annotation_mutually_exclusive") {
			if other != f.Name && flags.Changed(other) {
				return hint.Usagef("--%s and --%s cannot be used together: leave out one of them", f.Name, other)
			}
		}
		for _, other := range grouped("cobra_annotation_required_if_others_set") {
			if !flags.Changed(other) {
				return hint.Usagef("--%s needs --%s", f.Name, other)
			}
		}
	}
	return nil
}

// visited returns the values that visit yields.
func visited[F any](visit func(func(F))) (all []F) {
	visit(func(f F) { all = append(all, f) })
	return all
}

// step makes a subcommand, whose help ends with the next command. It takes no arguments, unless
// the caller sets Args: do then finds them in a.args.
func (a *app) step(name, short, long, next string, do func(context.Context) error) *cobra.Command {
	if next != "" {
		long += "\n\nNext: " + next
	}
	return &cobra.Command{
		Use: name, Short: short, Long: long, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			a.running = cmd.Name()
			a.args = args
			return do(cmd.Context())
		},
	}
}

// note prints a message that is not data. Its format may have the references of package hint.
// --quiet suppresses messages with a routine label. Any other message may be a warning, and is always printed.
func (a *app) note(format string, args ...any) {
	message := a.findingsReader(a.allFindings).Sprintf(format, args...)
	switch label, _, _ := strings.Cut(message, ": "); {
	case a.brief && (label == "written" || label == "left out"):
	case (label == "next" || label == "warning") && a.pod != nil:
		a.tell(message)
	case slices.Contains([]string{"next", "hint", "note", "written"}, label):
		term.Tell(a.asides(), message)
	default:
		term.Tell(a.errs, message)
	}
}

// tell prints an error, a warning or a next step. In a Job of the Helm chart, it is also a part of the result.
func (a *app) tell(message string) {
	term.Tell(a.errs, message)
	if a.pod != nil {
		a.pod.Said(message)
	}
}

// next prints the next command to run.
func (a *app) next(args ...string) {
	if a.running != "run" { // run says itself what comes next
		a.note("next: %s", a.command(args...))
	}
}

// withManners adds the invoked name, environment variables and completions to every command of a
// finished tree.
func (a *app) withManners(root *cobra.Command) *cobra.Command {
	root.SetOut(a.out) // the completion command keeps the writer that it finds
	root.InitDefaultCompletionCmd()
	for _, cmd := range commandsOf(root) {
		cmd.Long = helpText(cmd.Long)
		cmd.Example = helpText(cmd.Example)
		if cmd.HasParent() && !cmd.Runnable() { // cobra would print help and succeed for an unknown subcommand
			cmd.RunE = func(*cobra.Command, []string) error {
				return hint.Usagef("%s needs a subcommand: %s", cmd.Name(), subcommandsOf(cmd))
			}
		}
		if cmd.ValidArgsFunction == nil && !strings.Contains(cmd.Use, " ") {
			cmd.ValidArgsFunction = cobra.NoFileCompletions
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Name == "by" && f.DefValue == program.User() { // keep the user's name out of the manual
				f.DefValue, f.Usage = "", f.Usage+" (default your user name)"
			}
			giveVariable(cmd, f)
			if complete := completionOf(f); complete != nil {
				_ = cmd.RegisterFlagCompletionFunc(f.Name, complete) // fails, harmlessly, if the command has its own completion
			}
		})
	}
	return root
}

// helpText replaces the references in a text of the help.
func helpText(text string) string { return hint.Program(program.Name, "migration.yaml").Expand(text) }

func subcommandsOf(cmd *cobra.Command) string {
	var names []string
	for _, sub := range cmd.Commands() {
		names = append(names, sub.Name())
	}
	return strings.Join(names, " or ")
}

// commandsOf returns a command and all below it.
func commandsOf(cmd *cobra.Command) []*cobra.Command {
	all := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		all = append(all, commandsOf(sub)...)
	}
	return all
}

// settleFlags runs before every command.
func (a *app) settleFlags(cmd *cobra.Command, _ []string) error {
	writesCompletion := cmd.HasParent() && cmd.Parent().Name() == "completion"
	if writesCompletion || cmd.Name() == cobra.ShellCompRequestCmd || cmd.Name() == "help" {
		return nil // shell startup and completion must not print notes
	}
	if err := a.fromEnvironment(cmd); err != nil {
		return err
	}
	if err := checkValues(cmd); err != nil {
		return err
	}
	if err := checkCombinations(cmd.Flags()); err != nil {
		return err
	}
	a.settleFile()
	if !slices.Contains(flagWords["output"], a.output) {
		return hint.Usagef("-o %s: want table, wide, json or yaml", a.output)
	}
	if a.output == "wide" {
		a.output = "table"
		a.wide = true
	}
	return nil
}

// withoutTypedSecrets redacts an error of the command-line parser, which quotes the rejected value.
func withoutTypedSecrets(err error) error {
	if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok && bad.GetFlag().Value.Type() == "stringSlice" {
		return fmt.Errorf(`--%s is not a valid comma-separated list: in a URL, write " as %%22`, bad.GetFlag().Name)
	}
	return restapi.WithText(err, offsetmap.RedactSetting("", err.Error()))
}
