package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/flinkmm2/flinkmm2/preflight"
)

// flagWords holds the shell completions of flags, by flag name.
var flagWords = map[string][]string{
	"output":        {"table", "wide", "json", "yaml"},
	"form":          forms,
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
