package cli

import (
	"flag"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
)

// acceptDays lets every duration flag of a command and its subcommands take days.
func acceptDays(cmd *cobra.Command) {
	for _, f := range visited(cmd.Flags().VisitAll) {
		if f.Value.Type() != "duration" {
			continue
		}
		f.Value = durationValue{f.Value}
		if f.DefValue == "0s" {
			f.DefValue = "0" // so that the help shows no default
		}
	}
	for _, sub := range cmd.Commands() {
		acceptDays(sub)
	}
}

type durationValue struct{ flag.Value }

func (durationValue) Type() string { return "duration" }

func (v durationValue) Set(text string) error {
	d, err := usertime.ParseDuration(text)
	if err != nil {
		return err
	}
	return v.Value.Set(d.String())
}
