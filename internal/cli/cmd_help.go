package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/internal/hint"
)

// overview is the program's own help. It fits a terminal of 80 columns and 24 lines.
const overview = `{program} replaces a Flink job that copies Kafka topics with MirrorMaker 2, and
proves that no record was lost. A migration needs only init and cutover.

Usage:
  {program} [-f migration.yaml] COMMAND [flags]

Commands, in the order of a migration:
  demo      Run a complete cutover on embedded clusters
  init      Write migration.yaml and the connector config for a running job
  rehearse  Try the cutover with scratch topics, and measure the pause
  cutover   Stop the job, start MirrorMaker 2, and prove that nothing was lost
  status    Show the stage of the migration and the next command
  explain   Explain a check and how to fix its findings
  watch     Prove the copy again, record by record
  update    Make the running connector match its files
  rollback  Undo the cutover, and show where Flink resumes
  compare   Verify any copy of a topic, also without a migration

More help:
  {program} help COMMAND   the description and the flags of a command
  {program} help all       every command, the global flags and the exit statuses
`

// shortenHelp makes the overview the help of root, and moves the list of all commands to "help all".
func shortenHelp(root *cobra.Command) {
	full := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if cmd == root {
			cmd.Print(helpText(overview))
		} else {
			full(cmd, args)
		}
	})
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	root.RemoveCommand(help) // cobra adds it when the program runs, and the manual leaves it out
	help.RunE = func(_ *cobra.Command, args []string) error {
		topic := strings.Join(args, " ")
		if topic == "all" {
			root.InitDefaultHelpFlag()
			root.InitDefaultVersionFlag()
			full(root, nil)
			return nil
		}
		if _, rest, err := root.Find(args); err != nil || len(rest) > 0 { // cobra would print help and succeed
			return hint.Usagef("help: there is no command %q", topic)
		}
		help.Run(help, args)
		return nil
	}
}

// plainSwitches removes the "[=true|false]" that pflag prints after each switch, which suggests that it needs a value.
func plainSwitches(root *cobra.Command) {
	const values = "[=true|false]"
	usage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		var text strings.Builder
		out := cmd.OutOrStderr()
		cmd.SetOut(&text)
		err := usage(cmd)
		cmd.SetOut(out)
		cmd.Print(strings.ReplaceAll(text.String(), values, strings.Repeat(" ", len(values))))
		return err
	})
}

func (a *app) manualCommand() *cobra.Command {
	var dir string
	cmd := a.step("manual", "Print the reference of all commands, or write man pages",
		`manual prints the help of all commands as one Markdown page. With --man it writes a
man page for each command instead. It reads no file and contacts no cluster.`, "",
		func(context.Context) error {
			if a.output != "table" {
				return hint.Usagef("the manual is Markdown or man pages, and has no -o %s", a.output)
			}
			root := new(app).root() // a tree that no run has added flags to
			if dir == "" {
				_, err := io.WriteString(a.out, reference(root))
				return err
			}
			if err := writeManPages(root, dir); err != nil {
				return fmt.Errorf("write man pages: %w", err)
			}
			a.note("written: %s", dir)
			return nil
		})
	cmd.Example = "  {program} manual --man ~/.local/share/man/man1"
	cmd.Flags().StringVar(&dir, "man", "", "write man pages into this directory")
	return cmd
}

// reference is docs/cli.md.
func reference(root *cobra.Command) string {
	var b strings.Builder
	referencePage(&b, commandsOf(root))
	return b.String()
}

func referencePage(w io.Writer, commands []*cobra.Command) {
	fmt.Fprint(w, "# CLI reference\n\nGenerated from the commands by `make cli-docs`; do not edit. ",
		"`--help` lists the main commands, and `help all` lists all of them. ",
		"[Configuration](configuration.md#output-and-environment-variables) explains the output formats and environment variables.\n\n",
		"| command | purpose |\n|---|---|\n")
	for _, c := range commands {
		fmt.Fprintf(w, "| [%s](#%s) | %s |\n", c.CommandPath(), strings.ReplaceAll(c.CommandPath(), " ", "-"), literally.Replace(c.Short))
	}
	for _, c := range commands {
		fmt.Fprintf(w, "\n## %s\n\n%s\n\n%s\n", c.CommandPath(), fenced("Usage: "+c.UseLine()), description(c))
		if c.Example != "" {
			fmt.Fprintf(w, "\n%s\n", fenced(c.Example))
		}
		if c.HasAvailableLocalFlags() {
			fmt.Fprint(w, "\n| flag | variable | default | meaning |\n|---|---|---|---|\n")
			c.LocalFlags().VisitAll(func(f *pflag.Flag) { fmt.Fprintln(w, flagRow(f)) })
		}
	}
}

func flagRow(f *pflag.Flag) string {
	kind, usage := pflag.UnquoteUsage(f)
	name, preset := strings.TrimSpace("--"+f.Name+" "+kind), ""
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if !slices.Contains([]string{"", "[]", "0", "0s", "false"}, f.DefValue) {
		preset = "`" + f.DefValue + "`"
	}
	return fmt.Sprintf("| `%s` | `%s` | %s | %s |", name, variableOf(f), preset, literally.Replace(strings.TrimSuffix(usage, variableHelp(f))))
}

// literally escapes text, so that Markdown does not read proof-*-of-*.json as emphasis or <OFFSET>
// as a tag.
var literally = strings.NewReplacer(`\`, `\\`, "*", `\*`, "<", `\<`, "|", `\|`, "[", `\[`, "#", `\#`)

func fenced(text string) string { return "```text\n" + text + "\n```" }

// description is a command's help as Markdown. A paragraph with indented lines keeps its layout.
func description(c *cobra.Command) string {
	if c.Long == "" {
		return literally.Replace(c.Short) + "."
	}
	paragraphs := strings.Split(strings.TrimSpace(c.Long), "\n\n")
	for i, p := range paragraphs {
		switch {
		case strings.Contains("\n"+p, "\n ") || strings.Contains(p, "\t"):
			paragraphs[i] = fenced(p)
		case !strings.HasPrefix(p, "#### "): // cobra's own help has headings
			paragraphs[i] = literally.Replace(p)
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// writeManPages turns the texts of root into Markdown, which cobra's generator expects.
func writeManPages(root *cobra.Command, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // man pages are for every user
		return err
	}
	for _, c := range commandsOf(root) {
		c.Long, c.DisableAutoGenTag = description(c), true
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { f.Usage = literally.Replace(f.Usage) })
	}
	b := thisBuild()
	header := &doc.GenManHeader{Source: b.Name + " " + b.Version, Manual: "flinkmm2"}
	if at, err := time.Parse(time.RFC3339, b.Committed); err == nil { // else SOURCE_DATE_EPOCH, or today
		header.Date = &at
	}
	return doc.GenManTree(root, header, dir)
}
