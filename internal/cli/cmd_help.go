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
	cmd.Example = "  flinkmm2 manual --man ~/.local/share/man/man1"
	cmd.Flags().StringVar(&dir, "man", "", "write man pages into this directory")
	return cmd
}

// reference is docs/cli.md.
func reference(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("# CLI reference\n\nGenerated from the commands by `make cli-docs`; do not edit. " +
		"[Configuration](configuration.md#output-and-environment-variables) explains the output formats and environment variables.\n\n| command | purpose |\n|---|---|\n")
	all := slices.DeleteFunc(commandsOf(root), func(c *cobra.Command) bool { return c.Hidden })
	for _, c := range all {
		fmt.Fprintf(&b, "| [%s](#%s) | %s |\n", c.CommandPath(), strings.ReplaceAll(c.CommandPath(), " ", "-"), literally.Replace(c.Short))
	}
	for _, c := range all {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n%s\n", c.CommandPath(), fenced("Usage: "+c.UseLine()), description(c))
		if c.Example != "" {
			fmt.Fprintf(&b, "\n%s\n", fenced(c.Example))
		}
		if c.HasAvailableLocalFlags() {
			b.WriteString("\n| flag | variable | default | meaning |\n|---|---|---|---|\n")
			c.LocalFlags().VisitAll(func(f *pflag.Flag) { flagRow(&b, f) })
		}
	}
	return b.String()
}

func flagRow(w io.Writer, f *pflag.Flag) {
	if f.Hidden {
		return
	}
	kind, usage := pflag.UnquoteUsage(f)
	name, preset := strings.TrimSpace("--"+f.Name+" "+kind), ""
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if !slices.Contains([]string{"", "[]", "0", "0s", "false"}, f.DefValue) {
		preset = "`" + f.DefValue + "`"
	}
	fmt.Fprintf(w, "| `%s` | `%s` | %s | %s |\n", name, variableOf(f), preset, literally.Replace(strings.TrimSuffix(usage, variableHelp(f))))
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
