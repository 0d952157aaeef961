package cli

import (
	"cmp"
	"context"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
)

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
		func(context.Context) error { return printAs(a, thisBuild(), versionTable) })
}

func versionTable(w io.Writer, b buildInfo) {
	tables.Line(w, b.Name, b.Version)
	switch {
	case b.Revision == "":
		tables.Line(w, "revision", "unknown (go run and -buildvcs=false do not record it)")
	case b.Modified:
		tables.Line(w, "revision", b.Revision+", with uncommitted changes")
	default:
		tables.Line(w, "revision", b.Revision)
	}
	tables.Field(w, "committed", b.Committed)
	tables.Line(w, "go", b.Go)
	tables.Line(w, "platform", b.Platform)
}
