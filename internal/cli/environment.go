package cli

import (
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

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
	_ = owner.Flags().SetAnnotation(f.Name, variableKey, []string{name}) // it fails only for an unknown flag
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

// variableOf returns the variable that the help shows for a flag.
func variableOf(f *pflag.Flag) string {
	names := variablesOf(f)
	if program.Name == program.Earlier {
		return names[1]
	}
	return names[0]
}

func variableHelp(f *pflag.Flag) string { return " [$" + variableOf(f) + "]" }

// fromEnvironment sets the flags that were not typed. A forgotten export can approve a
// start or choose a file that waives a loss, so each variable that decides more than the
// form of the output is announced, also with --quiet. Its value is not: it may be a secret.
func (a *app) fromEnvironment(cmd *cobra.Command) error {
	var known []string
	for _, f := range visited(cmd.Flags().VisitAll) {
		names := variablesOf(f)
		known = append(known, names...)
		at := slices.IndexFunc(names, func(name string) bool { _, set := os.LookupEnv(name); return set })
		if at < 0 || f.Changed {
			continue
		}
		name, value := names[at], os.Getenv(names[at])
		if strings.TrimSpace(value) == "" { // see checkValues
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
