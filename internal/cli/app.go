package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/osuser"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/telemetry/prommetrics"
)

// app is one run of the program.
type app struct {
	out, errs io.Writer
	typed     []string          // all arguments
	file      string            // -f, as typed
	output    string            // -o; "table" for -o wide
	wide      bool              // -o wide
	quiet     bool              // --quiet
	read      *config.Migration // the migration file that was read, for hints
	// topics maps each source topic that preflight checked to its name on the target.
	topics  map[string]string
	metrics *prommetrics.Watch // served while watch runs; nil without --metrics-addr
	retry   []string           // the arguments that repeat a failed command, if they differ from those that were typed
	reached bool               // a subcommand has begun; any earlier failure is a usage error
	brief   bool               // the files that were written or left out are not listed
	guided  bool               // the command is run, which says itself what comes next

	rollingBack  bool // the command is rollback or restore
	fileExported bool // file comes from the environment

	chart *chartJob // nil unless the program runs as a Job of the Helm chart
}

const longHelp = `{program} performs the cutover from a Flink job that copies Kafka topics to
MirrorMaker 2. It transfers the job's offsets, proves that no record was lost, and
can roll back.

A migration needs two commands: init writes migration.yaml for a running job, and
cutover replaces that job. Before that, assess shows what a job really does, and
demo shows a cutover on embedded clusters. You can also run the steps of a cutover
one by one, and repeat any of them.

Only cutover, run, start, continue, rehearse and drill make a connector copy records.
All but rehearse require a digest as your approval; rehearse copies into scratch
topics with a connector of its own. On Kafka 3.6, create briefly runs the connector
with a config that copies nothing.

C is a partition's cutover offset: the next offset that the old job would have read.
M = C - 1 is the offset that Connect stores, so that MirrorMaker 2 starts at C.

Exit statuses:

  0  success
  1  failure
  2  usage error
  3  blocked by a finding
  4  the clusters or the plan file changed since planning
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
	return (&app{out: out, errs: errs, typed: args}).execute(ctx)
}

// execute runs the command that was typed.
func (a *app) execute(ctx context.Context) int { return migration.ExitStatus(a.perform(ctx, a.root())) }

// perform runs the command that was typed, and prints its error.
func (a *app) perform(ctx context.Context, root *cobra.Command) error {
	args, out, errs := a.typed, a.out, a.errs
	root.SetArgs(args)
	root.SetOut(out)
	root.SetErr(errs)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil || errors.As(err, new(printedError)) {
		return err
	}
	if !a.reached {
		err = hint.Usage(withoutTypedSecrets(err))
	}
	name := ""
	if cmd != nil && cmd != root && cmd.Name() != "help" {
		name = strings.TrimPrefix(cmd.CommandPath(), root.Name()+" ")
	}
	if ctx.Err() != nil && hint.Of(err).Next.IsZero() {
		err = fmt.Errorf("%w: %w", errInterrupted, err)
		if a.read != nil {
			err = hint.Next(err, "{run:status}, which shows the current stage and the next step")
		}
	}
	a.report(errs, name, err)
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
	shortenHelp(root)
	return a.withManners(root)
}

// noneEmpty refuses a flag with an empty value, such as an unset shell variable gives.
// Treating the flag as absent would change what is read: all sources instead of one, or
// only the group instead of the savepoint.
func noneEmpty(cmd *cobra.Command) error {
	for _, f := range collect(cmd.Flags().Visit) {
		if v := f.Value.String(); v == "" || v == "[]" {
			return hint.Usagef("--%s is empty: give it a value, or leave it out", f.Name)
		}
	}
	return nil
}

// collect returns the values that visit yields.
func collect[F any](visit func(func(F))) (all []F) {
	visit(func(f F) { all = append(all, f) })
	return all
}

// step makes a subcommand that takes no arguments. Its help ends with the next
// command.
func (a *app) step(name, short, long, next string, do func(context.Context) error) *cobra.Command {
	if next != "" {
		long += "\n\nNext: " + next
	}
	return &cobra.Command{
		Use: name, Short: short, Long: long, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			a.reached = true
			return do(cmd.Context())
		},
	}
}

// note prints a message that is not data. Its format may have the references of package hint.
// --quiet suppresses messages with a routine
// label. Any other message may be a warning, and is always printed.
func (a *app) note(format string, args ...any) {
	message := a.findingsReader(a.allFindings).Sprintf(format, args...)
	switch label, _, _ := strings.Cut(message, ": "); {
	case a.brief && (label == "written" || label == "left out"):
	case slices.Contains([]string{"next", "hint", "note", "written"}, label):
		term.Tell(a.asides(), message)
	default:
		term.Tell(a.errs, message)
	}
}

// next prints the next command to run.
func (a *app) next(args ...string) {
	if !a.guided {
		a.note("next: %s", a.command(args...))
	}
}

// withManners adds the invoked name, environment variables and completions to every command of a
// finished tree.
func (a *app) withManners(root *cobra.Command) *cobra.Command {
	for _, cmd := range commandsOf(root) {
		cmd.Long, cmd.Example = helpText(cmd.Long), helpText(cmd.Example)
	}
	root.SetOut(a.out) // the completion command keeps the writer that it finds
	root.InitDefaultCompletionCmd()
	for _, cmd := range commandsOf(root) {
		if cmd.HasParent() && !cmd.Runnable() { // cobra would print help and succeed for an unknown subcommand
			cmd.RunE = func(cmd *cobra.Command, _ []string) error { return hint.Usagef("%s needs a subcommand", cmd.Name()) }
		}
		if cmd.ValidArgsFunction == nil && !strings.Contains(cmd.Use, " ") {
			cmd.ValidArgsFunction = cobra.NoFileCompletions
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Name == "by" && f.DefValue == osuser.Name() { // keep the user's name out of the manual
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
	if cmd.Name() == cobra.ShellCompRequestCmd || cmd.Name() == "help" || cmd.HasParent() && cmd.Parent().Name() == "completion" {
		return nil // shell startup and completion must not print notes
	}
	if err := a.fromEnvironment(cmd); err != nil {
		return err
	}
	if err := noneEmpty(cmd); err != nil {
		return err
	}
	if !slices.Contains(flagWords["output"], a.output) {
		return hint.Usagef("-o %s: want table, wide, json or yaml", a.output)
	}
	if a.output == "wide" {
		a.output, a.wide = "table", true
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

// flagWords holds the shell completions of flags, by flag name.
var flagWords = map[string][]string{
	"output":        {"table", "wide", "json", "yaml"},
	"form":          {"initializer", "legacy", "sql", "old-savepoint"},
	"flink-stopped": {"stopped-with-savepoint", "canceled", "failed"},
	"isolation":     {"read_committed", "read_uncommitted"},
	"naming":        {"keep", "alias"},
	"until":         {"end", "boundary", "caught-up"},
	"approve":       nil,
	"digest":        nil, // an approval is copied from the plan that was read
	"by":            nil,
	"reason":        nil,
}

// completionOf returns nil for a flag that should use the shell's file completion.
func completionOf(f *pflag.Flag) cobra.CompletionFunc {
	words, fixed := flagWords[f.Name]
	switch {
	case fixed, !strings.HasPrefix(f.Value.Type(), "string"):
		return cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)
	case f.Name == "savepoint":
		return cobra.FixedCompletions(nil, cobra.ShellCompDirectiveFilterDirs)
	default:
		return nil
	}
}

func completeCheck(_ *cobra.Command, args []string, typed string) (ids []cobra.Completion, _ cobra.ShellCompDirective) {
	for _, c := range preflight.Checks() {
		if len(args) == 0 && strings.HasPrefix(c.ID, typed) {
			ids = append(ids, cobra.CompletionWithDesc(c.ID, c.Title))
		}
	}
	return ids, cobra.ShellCompDirectiveNoFileComp
}

// variablePrefixes begin the variables that set flags, under either name of the program.
// The first one wins.
var variablePrefixes = []string{"FLINKMM2", "RUNBOOK"}

// variableKey is the annotation that holds a flag's environment variable, without its prefix.
const variableKey = "environment-variable"

// serviceLink matches what Kubernetes sets in every pod for each Service of the
// namespace: a Service named runbook-watch gives RUNBOOK_WATCH_PORT.
var serviceLink = regexp.MustCompile(`_(SERVICE_HOST|SERVICE_PORT_\w+|PORT|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_ADDR)?)$`)

// variableSuffix has the command in it, because a flag's name means different things to
// different commands: a digest that is set for audit must not approve a start.
func variableSuffix(owner *cobra.Command, flag string) string {
	path := strings.TrimPrefix(owner.CommandPath(), owner.Root().Name())
	return strings.ToUpper(strings.NewReplacer(" ", "_", "-", "_").Replace(path + " " + flag))
}

// giveVariable lets the environment set a flag, and says so in its help.
func giveVariable(owner *cobra.Command, f *pflag.Flag) {
	name := variableSuffix(owner, f.Name)
	if serviceLink.MatchString(name) {
		name += "_FLAG"
	}
	if f.Annotations == nil {
		f.Annotations = map[string][]string{}
	}
	f.Annotations[variableKey] = []string{name}
	f.Usage += variableHelp(f)
}

// variablesOf returns the variables that set a flag, the winning one first. There are none
// for --help and --version.
func variablesOf(f *pflag.Flag) (names []string) {
	for _, suffix := range f.Annotations[variableKey] {
		for _, prefix := range variablePrefixes {
			names = append(names, prefix+suffix)
		}
	}
	return names
}

// variableOf returns the variable that the help shows for a flag, or "" if it has none.
func variableOf(f *pflag.Flag) string {
	switch names := variablesOf(f); {
	case len(names) == 0:
		return ""
	case program.Name == program.Earlier:
		return names[1]
	default:
		return names[0]
	}
}

func variableHelp(f *pflag.Flag) string { return " [$" + variableOf(f) + "]" }

// fromEnvironment sets the flags that were not typed. A forgotten export can approve a
// start or choose a file that waives a loss, so each variable that decides more than the
// form of the output is announced, also with --quiet. Its value is not: it may be a secret.
func (a *app) fromEnvironment(cmd *cobra.Command) error {
	var known []string
	for _, f := range collect(cmd.Flags().VisitAll) {
		names := variablesOf(f)
		known = append(known, names...)
		at := slices.IndexFunc(names, func(name string) bool { _, set := os.LookupEnv(name); return set })
		if at < 0 || f.Changed {
			continue
		}
		name, value := names[at], os.Getenv(names[at])
		if strings.TrimSpace(value) == "" { // see noneEmpty
			return hint.Usagef("%s is empty: give it a value, or unset it", name)
		}
		values := []string{value}
		if _, repeatable := f.Value.(pflag.SliceValue); repeatable {
			values = strings.FieldsFunc(value, func(r rune) bool { return r == '\n' || r == '\r' })
		}
		for _, v := range values {
			if cmd.Flags().Set(f.Name, v) != nil {
				return hint.Usagef("%s is not a valid %s for --%s", name, f.Value.Type(), f.Name)
			}
		}
		if f.Name == "file" {
			a.fileExported = true
		}
		if f.Name != "output" && f.Name != "quiet" {
			a.note("environment: --%s is set by %s", f.Name, name)
		}
	}
	if cmd.HasSubCommands() { // the variables of subcommands have the same prefix
		return nil
	}
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		ofCommand := slices.ContainsFunc(variablePrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix+variableSuffix(cmd, "")) })
		if ofCommand && !slices.Contains(known, name) && !serviceLink.MatchString(name) {
			a.note("warning: %s is ignored: %s has no such flag", escape.Name(name), cmd.CommandPath())
		}
	}
	return nil
}

// Release is what the linker sets in a released binary. Empty fields are taken from the
// build information.
type Release struct{ Version, Revision, Committed string }

var release Release

// buildInfo describes the build. Unknown fields are empty.
type buildInfo struct {
	Name      string `json:"name"`
	Version   string `json:"version"`
	Revision  string `json:"revision"`
	Committed string `json:"committed"` // the time of the revision
	Modified  bool   `json:"modified"`  // the checkout had changes that were not committed
	Go        string `json:"go"`
	Platform  string `json:"platform"`
}

func thisBuild() buildInfo {
	module, settings := "", map[string]string{}
	if info, ok := debug.ReadBuildInfo(); ok {
		if info.Main.Version != "(devel)" {
			module = info.Main.Version
		}
		for _, s := range info.Settings {
			settings[s.Key] = s.Value
		}
	}
	revision := cmp.Or(release.Revision, settings["vcs.revision"])
	return buildInfo{
		Name: program.Name, Version: cmp.Or(release.Version, module, revision, "devel"),
		Revision: revision, Committed: cmp.Or(release.Committed, settings["vcs.time"]), Modified: settings["vcs.modified"] == "true",
		Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
}

// version returns the release or module version, or the commit of a build from a checkout.
func version() string { return thisBuild().Version }

func (a *app) versionCommand() *cobra.Command {
	return a.step("version", "Print the version of this program",
		"version prints the version and revision of this program. Each plan records the version.", "",
		func(context.Context) error {
			v := thisBuild()
			return a.printValue(v, func(w io.Writer) {
				tables.Line(w, v.Name, v.Version)
				switch {
				case v.Revision == "":
					tables.Line(w, "revision", "unknown (go run and -buildvcs=false do not record it)")
				case v.Modified:
					tables.Line(w, "revision", v.Revision+", with uncommitted changes")
				default:
					tables.Line(w, "revision", v.Revision)
				}
				if v.Committed != "" {
					tables.Line(w, "committed", v.Committed)
				}
				tables.Line(w, "go", v.Go)
				tables.Line(w, "platform", v.Platform)
			})
		})
}
