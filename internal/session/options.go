package session

import (
	"cmp"
	"fmt"
	"log/slog"
	"path"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Options hold what the migration file does not say.
type Options struct {
	Logger         *slog.Logger   // nil logs nothing
	Tool           offsetmap.Tool // see Program
	StepsWith      []migration.Option
	OpenKubernetes kube.Opener // nil if the program has no client for Kubernetes
	// Scratch is for a rehearsal, whose connector is never put in service.
	Scratch bool
	// Command, if not nil, gives the command line of a step where the program cannot be run directly.
	Command func(hint.Step) string

	SourceKafka, TargetKafka []kgo.Opt // see ExtendClusters
}

// ExtendClusters adds the caller's Kafka options to every client that is made for the clusters of m.
func (o Options) ExtendClusters(m *config.Migration) {
	m.SourceCluster.Extra = o.SourceKafka
	m.TargetCluster.Extra = o.TargetKafka
}

// From is the key of the attribute that says which part has logged a record. The steps of package
// migration log without it.
const From = "from"

// These are the values of [From].
const (
	FromWorkspace = "workspace" // the message is a sentence for the operator
	FromConnect   = "connect"
	FromFlink     = "flink"
)

func (o Options) loggerOf(part string) *slog.Logger {
	return cmp.Or(o.Logger, slog.New(slog.DiscardHandler)).With(From, part)
}

// Notef logs a sentence for the operator.
func (o Options) Notef(format string, args ...any) {
	o.loggerOf(FromWorkspace).Info(fmt.Sprintf(format, args...)) //nolint:sloglint // see FromWorkspace
}

// Warnf logs a warning for the operator.
func (o Options) Warnf(format string, args ...any) {
	o.loggerOf(FromWorkspace).Warn(fmt.Sprintf(format, args...)) //nolint:sloglint // see FromWorkspace
}

// WarnOf logs an error as a warning, with its next step as a command for the migration file at path.
func (o Options) WarnOf(err error, path string) {
	reader := hint.Program(program.Name, path)
	reader.Word = func(err error) (string, bool) {
		blocked, ok := err.(*offsetmap.BlockedError) //nolint:errorlint // the reader calls this for each wrapped error
		if !ok {
			return "", false
		}
		worded := *blocked // its own remedies name Go methods
		worded.Remedies = remedy.ByCheck(blocked.Findings, hint.Program(program.Name, path))
		return strings.ReplaceAll(worded.Error(), "<SCOPE>", "that scope"), true
	}
	text := reader.Message(err)
	if next := reader.Advice(err).Next; next != "" && path != "" && !hint.Of(err).Next.Repeats() {
		text += "\nhint: " + next
	}
	o.loggerOf(FromWorkspace).Warn(text, "problem", Problem{err, path}) //nolint:sloglint // see FromWorkspace
}

// A Problem carries the arguments of [Options.WarnOf] to a handler that words errors for another reader. Other handlers see nothing.
type Problem struct {
	Err  error
	Path string
}

// LogValue returns an empty group, which a handler leaves out.
func (Problem) LogValue() slog.Value { return slog.GroupValue() }

// Program returns the name and version that stored files record. By default, they are those of the
// program's main package.
func (o Options) Program() offsetmap.Tool {
	name, version := "flinkmm2", ""
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "" {
		name, version = path.Base(info.Path), strings.Trim(info.Main.Version, "()")
	}
	return offsetmap.Tool{Name: cmp.Or(o.Tool.Name, name), Version: cmp.Or(o.Tool.Version, version, "devel")}
}

// LogProperties logs the warnings about client properties files, and lists the ignored keys.
func (o Options) LogProperties(all ...config.Cluster) {
	for _, c := range all {
		from := cmp.Or(c.Flag, c.Side+".properties")
		var ignored []string
		for _, n := range c.Props.Notes() {
			if n.Warning {
				o.Warnf("%s: %s", from, n)
			} else if !slices.Contains(ignored, n.Key) {
				ignored = append(ignored, n.Key)
			}
		}
		if len(ignored) > 0 {
			o.Notef("note: %s: these keys are ignored: %s", from, strings.Join(ignored, ", "))
		}
	}
}
