package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// generatedDocument is what config generate and config convert print as JSON. The config is not redacted,
// because it holds no plaintext secret. A connectrest.Config would hide a login even if its password is only a reference.
type generatedDocument struct {
	header
	Kafka   string            `json:"kafka"`
	Config  map[string]string `json:"config"`
	Reasons map[string]string `json:"reasons"`
	Left    map[string]string `json:"left"`
}

// generateFlags holds the flags that describe a config template.
type generateFlags struct {
	preflight.Template
	kafka    string
	security [3][]string // by generateSides
}

var generateSides = []string{"source", "target", "producer"}

func (a *app) configCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "config",
		Short: "Generate or convert a connector config",
		Args:  cobra.NoArgs,
	}
	root.AddCommand(a.generateCommand(), a.convertCommand())
	return root
}

func (a *app) generateCommand() *cobra.Command {
	var f generateFlags
	cmd := a.step("generate", "Generate the config of a connector that only copies",
		`generate prints a MirrorSourceConnector config for a given Kafka version. It explains
each key, and each key that it leaves out. Put the output under connector.config in the
migration file, or into the file that connector.file names.

With -f, the brokers, topics and attested isolation level come from the migration file,
and the version comes from its workers. The file does not need a connector section yet.
Flags override the file. Secrets are only accepted as config provider references.

generate writes no file. -o json and -o yaml print the config and the explanations as data.`, "",
		func(ctx context.Context) error { return a.generate(ctx, f) })
	cmd.Example = "  {program} config generate --kafka 4.3 --source-bootstrap kafka-a:9092 --target-bootstrap kafka-b:9092 \\\n" +
		"    --topics orders,payments --naming keep --isolation read_committed --tasks 4"
	flags := cmd.Flags()
	flags.StringVar(&f.kafka, "kafka", "", "the version of MirrorMaker 2, such as 4.3")
	flags.StringSliceVar(&f.SourceBootstrap, "source-bootstrap", nil, "brokers of the source, HOST:PORT")
	flags.StringSliceVar(&f.TargetBootstrap, "target-bootstrap", nil, "brokers of the target, HOST:PORT")
	flags.StringSliceVar(&f.ProducerBootstrap, "producer-bootstrap", nil, "the target's brokers, if the workers belong to another cluster")
	flags.StringSliceVar(&f.Topics, "topics", nil, "topic names (not regexes)")
	flags.StringVar((*string)(&f.Naming), "naming", "",
		"how the old job named the target topics: keep (the source's names) or alias (prefixed with the source alias)")
	flags.StringVar((*string)(&f.Isolation), "isolation", "", "the old job's isolation.level: read_committed or read_uncommitted")
	flags.StringVar(&f.SourceAlias, "source-alias", "source", "the source cluster's alias, which is part of the key of every stored offset")
	flags.StringVar(&f.TargetAlias, "target-alias", "target", "the target cluster's alias, which must differ from the source's")
	flags.IntVar(&f.Tasks, "tasks", 1, "how many tasks share the partitions")
	flags.IntVar(&f.TargetBrokers, "target-brokers", 0, "how many brokers the target has")
	flags.IntVar(&f.MaxRequestSize, "max-request-size", 0, "the largest record of the source, in bytes")
	for i, side := range generateSides {
		flags.StringArrayVar(&f.security[i], side+"-security", nil, "security.protocol, ssl.* or sasl.* of the "+side+", as KEY=VALUE")
	}
	return cmd
}

func (a *app) generate(ctx context.Context, f generateFlags) error {
	t, err := f.template()
	if err != nil {
		return err
	}
	a.ignoreUnwrittenFile()
	if a.file != "" {
		if err := a.options().CompleteTemplate(ctx, a.file, &t); errors.Is(err, session.ErrNoVersion) {
			return fmt.Errorf("%w: give --kafka VERSION", err)
		} else if err != nil {
			return err
		}
	}
	if !t.Version.Known() {
		return hint.Usagef("the Kafka version is not known: give --kafka VERSION, or -f with a migration file that names the workers")
	}
	for _, list := range []*[]string{&t.SourceBootstrap, &t.TargetBootstrap, &t.ProducerBootstrap} {
		if *list, err = userfile.Brokers(*list...); err != nil {
			return hint.Usagef("bootstrap: %w", err)
		}
	}
	g, err := preflight.GenerateConfig(t)
	if err != nil {
		return hint.Usage(err)
	}
	return a.printGenerated(g, t.Version)
}

func (a *app) printGenerated(g preflight.GeneratedConfig, v connectrest.Version) error {
	d := generatedDocument{headerOf("ConnectorConfig"), v.String(), g.Config, g.Reasons, g.Left}
	return a.printAligned(func() ([]byte, error) { return jsonfile.Encode(d) }, func(w io.Writer) { generatedYAML(w, d) })
}

// kafkaVersion parses --kafka. The version is unknown if the flag is not given.
func kafkaVersion(text string) (v connectrest.Version, err error) {
	if text == "" {
		return v, nil
	}
	if v, err = connectrest.ParseVersion(text); err != nil {
		return v, hint.Usagef("--kafka: %w", err)
	}
	return v, nil
}

// template builds the config template from the flags.
func (f generateFlags) template() (t preflight.Template, err error) {
	t = f.Template
	for i, to := range []*connectrest.Config{&t.SourceSecurity, &t.TargetSecurity, &t.ProducerSecurity} {
		*to = connectrest.Config{}
		for _, pair := range f.security[i] {
			key, value, ok := strings.Cut(pair, "=")
			if !ok {
				return t, hint.Usagef("--%s-security: want KEY=VALUE", generateSides[i]) // what was typed may be a secret
			}
			(*to)[key] = value
		}
	}
	t.Version, err = kafkaVersion(f.kafka)
	return t, err
}

// generatedYAML prints settings as a YAML mapping, each below its reason. Go's quoted strings are
// also valid YAML.
func generatedYAML(w io.Writer, d generatedDocument) {
	fmt.Fprintf(w, "# %s of MirrorMaker 2 %s\n", escape.Line(strings.TrimPrefix(d.Config["connector.class"], "org.apache.kafka.connect.mirror.")), d.Kafka)
	for key, value := range collect.InOrder(d.Config) {
		fmt.Fprintf(w, "\n# %s\n%s: %s\n", d.Reasons[key], yamlKey(key), strconv.Quote(value))
	}
	if len(d.Left) > 0 {
		fmt.Fprint(w, "\n# Left out:\n")
	}
	for key, why := range collect.InOrder(d.Left) {
		fmt.Fprintf(w, "#   %s: %s\n", escape.Line(key), escape.Line(why))
	}
}

// plainKey matches keys that YAML reads as text without quotes. Words such as "no", "null" and
// "false" are too short to match.
var plainKey = regexp.MustCompile(`^[a-zA-Z][\w.-]{5,}$`)

func yamlKey(key string) string {
	if plainKey.MatchString(key) {
		return key
	}
	return strconv.Quote(key)
}

func (a *app) convertCommand() *cobra.Command {
	var kafka, flow, kind string
	cmd := a.step("convert FILE", "Convert a flow in mm2.properties to a connector config",
		`convert prints a connector config that does on a Connect cluster what one flow of
mm2.properties does in dedicated mode (connect-mirror-maker.sh). Settings that dedicated
mode adds at the worker level, such as converters and producer settings, move into the
config. Each omitted key is listed with the reason and its line. Plain-text secrets are
omitted too: add them again as config provider references. A custom setting whose value
could be a secret is also omitted: add it again yourself. So is a setting with a default in
a shell-style variable. Each omitted setting that the flow needs is also named on stderr.

convert preserves the flow's behavior, including mistakes: check the result with lint. It
contacts no cluster and writes no file.`, "",
		func(context.Context) error { return a.convert(a.args[0], kafka, flow, kind) })
	cmd.Args = cobra.ExactArgs(1)
	cmd.Example = "  {program} config convert mm2.properties --flow 'A->B' --kafka 4.3"
	cmd.Flags().StringVar(&kafka, "kafka", "", "the version of MirrorMaker 2 on the new workers, such as 4.3")
	cmd.Flags().StringVar(&flow, "flow", "", "the replication flow, such as 'A->B', in quotes for the shell")
	cmd.Flags().StringVar(&kind, "kind", "source", "which of the flow's connectors: source, checkpoint or heartbeat")
	return cmd
}

func (a *app) convert(file, kafka, flow, kind string) error {
	if kafka == "" || flow == "" {
		return hint.Usagef("give the flow and the Kafka version: --flow 'A->B' --kafka VERSION")
	}
	v, err := kafkaVersion(kafka)
	if err != nil {
		return err
	}
	f, err := a.readConnectors(file)
	if err == nil && f.Form != config.Dedicated {
		err = config.ErrNotDedicated
	}
	if err != nil {
		return config.NotRead(file, err)
	}
	all, err := preflight.ConvertFlow(f.Configs[0], flow, v)
	if err != nil {
		return config.NotRead(file, err)
	}
	g, known := map[string]preflight.GeneratedConfig{"source": all.Copying, "checkpoint": all.Checkpoints, "heartbeat": all.Heartbeats}[kind]
	if !known {
		return hint.Usagef("--kind %q: want source, checkpoint or heartbeat", kind)
	}
	for key, properties := range g.LeftFrom {
		for _, property := range properties {
			if line, known := f.Lines[property]; known {
				g.Left[key] += fmt.Sprintf(" (line %d)", line)
			}
		}
	}
	for _, key := range g.Needed {
		a.note("warning: %s is left out: %s", escape.Line(key), escape.Line(g.Left[key]))
	}
	if kind == "checkpoint" {
		for _, finding := range preflight.Lint(g.Config, preflight.LintOptions{Version: v, Mirror: true, Checkpoints: g.Config}) {
			a.note("warning: %s", escape.Line(finding.Detail))
		}
	}
	return a.printGenerated(g, v)
}
