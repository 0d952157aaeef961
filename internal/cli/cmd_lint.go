package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// lintDocument is what lint prints as JSON.
type lintDocument struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Of         string `json:"of"`       // the file, as it was typed
	Kafka      string `json:"kafka"`    // the version of MirrorMaker 2 that the config is checked for
	JudgedBy   string `json:"judgedBy"` // "worker" or "table"
	// Flows lists the flows of a connect-mirror-maker.sh file. It is null for a connector.
	Flows    []flowText          `json:"flows"`
	Blocked  bool                `json:"blocked"`
	Findings []offsetmap.Finding `json:"findings"`
	Remedies []preflight.Remedy  `json:"remedies"`
}

// flowText is a flow that dedicated mode would run.
type flowText struct {
	Source  string `json:"source"`
	Target  string `json:"target"`
	Enabled bool   `json:"enabled"`
	Topics  string `json:"topics"` // the list of regexes; empty is every topic
}

func (a *app) lintCommand() *cobra.Command {
	var kafka string
	var mirror bool
	cmd := &cobra.Command{
		Use:   "lint [FILE]",
		Short: "Check a connector config for mistakes",
		Long: `lint checks a MirrorSourceConnector config. It reports unknown keys (and suggests the
intended one), values that a worker rejects, and settings that would lose, duplicate,
misroute or stall records.

FILE is a connector config (JSON, YAML or properties), the body of POST /connectors, the
response of GET /connectors/NAME, Strimzi's KafkaConnector or KafkaMirrorMaker2, or the
mm2.properties of connect-mirror-maker.sh. Without FILE, lint checks the config in the
migration file.

The connector of a migration must only copy records. An ordinary mirror may also sync ACLs,
topic configs and consumer groups, and transform records. lint checks mm2.properties and
Strimzi's resources as ordinary mirrors. Without -f, it does the same for a checkpoint or
heartbeat connector, and for a config that mentions consumer groups. Otherwise use --mirror.

With --kafka it works offline, from a built-in table of that version's keys. Otherwise it
asks the workers in the migration file to validate the config, using
PUT /connector-plugins/CLASS/config/validate, which changes nothing.

lint exits with status 3 if a finding blocks. flinkmm2 explain ID describes a check.
preflight checks what depends on the clusters, such as which topics exist.`,
		Example: "  flinkmm2 lint connector.json --kafka 4.3\n  flinkmm2 -f migration.yaml lint",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			a.reached = true
			return a.lint(cmd.Context(), strings.Join(args, ""), kafka, mirror)
		},
	}
	cmd.Flags().StringVar(&kafka, "kafka", "", "the version of MirrorMaker 2, such as 4.3")
	cmd.Flags().BoolVar(&mirror, "mirror", false, "check FILE as an ordinary mirror, not as the connector of a migration")
	return cmd
}

func (a *app) lint(ctx context.Context, file, kafka string, mirror bool) error {
	var o preflight.LintOptions
	var m *config.Migration
	switch {
	case file == "" && a.file == "":
		return usagef("nothing to check: give a FILE, or a migration file with -f")
	case file == "" && mirror:
		return usagef("--mirror needs a FILE: the migration file describes a migration")
	case kafka == "" && a.file == "":
		return usagef("the Kafka version is not known: give --kafka VERSION, or -f with a migration file that names the workers")
	}
	if kafka != "" {
		var err error
		if o.Version, err = connectrest.ParseVersion(kafka); err != nil {
			return usagef("--kafka: %w", err)
		}
	}
	if a.file != "" {
		var err error
		if m, err = config.Read(a.file); err != nil {
			return err
		}
		a.read = m
		a.options().LogProperties(m.SourceCluster, m.TargetCluster)
		o.Topics = m.Topics
	}
	d := lintDocument{APIVersion: offsetmap.APIVersion, Kind: "Lint", Of: file, JudgedBy: "table"}
	var f config.ConnectorFile
	if file == "" {
		d.Of, f.Configs = a.file, []connectrest.Config{session.WithName(m.Config, m.Connector.Name)}
	} else {
		var err error
		if f, err = a.readConnectors(file); err != nil {
			return config.NotRead(file, err)
		}
	}
	_, companion := preflight.Companion(f.Configs[0])
	o.Mirror = mirror || f.Form == config.Dedicated || f.Form == config.Strimzi || m == nil && companion
	if !o.Mirror && m == nil && preflight.MentionsGroups(f.Configs[0]) {
		o.Mirror = true
		a.note("note: checked as an ordinary mirror, because the config mentions consumer groups; for the connector of a migration, remove those settings or add -f")
	}
	if o.Mirror {
		o.Topics = nil
	}
	d.Findings = []offsetmap.Finding{}
	for _, c := range f.Configs {
		if kafka == "" {
			o.Keys = nil
			if err := a.options().AskWorker(ctx, m.Connect, session.WithName(c, "lint"), &o); err != nil {
				return fmt.Errorf("lint: %w", err)
			}
		}
		if f.Form == config.Dedicated { // a worker validates only one connector
			flows, findings := preflight.LintDriver(c, o.Version)
			d.Flows, d.Findings = flowTexts(flows), append(d.Findings, findings...)
			break
		}
		if kafka == "" {
			d.JudgedBy = "worker"
		}
		if o.Mirror {
			o.Checkpoints = checkpointsOf(c, f.Configs)
		}
		for _, finding := range preflight.Lint(session.WithName(c, "lint"), o) {
			if len(f.Configs) > 1 {
				finding.Scope = strings.TrimSuffix(c["name"]+"."+finding.Scope, ".")
			}
			d.Findings = append(d.Findings, finding)
		}
	}
	slices.SortStableFunc(d.Findings, offsetmap.Finding.Compare)
	d.Kafka = o.Version.String()
	var names preflight.Names
	if m != nil {
		names = m.Names(nil)
	}
	d.Remedies = remedies(d.Findings, names)
	blocked := preflight.Blocked(d.Findings)
	d.Blocked = blocked != nil
	if err := a.printValue(d, func(w io.Writer) { lintTable(w, d) }); err != nil {
		return err
	}
	if blocked != nil {
		if m == nil && !o.Mirror && blocksLessAsMirror(f.Configs[0], o) {
			a.note("note: checked as the connector of a migration, which must only copy; for an ordinary mirror, add --mirror")
		}
		return shownError{fmt.Errorf("lint: %w", blocked)}
	}
	return nil
}

// checkpointsOf returns the config of the MirrorCheckpointConnector that belongs to a
// connector's flow, or nil if the file does not show that there is one.
func checkpointsOf(c connectrest.Config, all []connectrest.Config) connectrest.Config {
	const source, target = "source.cluster.alias", "target.cluster.alias"
	for _, other := range all {
		if class, _ := preflight.Companion(other); class == "MirrorCheckpointConnector" && other[source] == c[source] && other[target] == c[target] {
			return other
		}
	}
	if preflight.MentionsGroups(c) {
		return c
	}
	return nil
}

func blocksLessAsMirror(c connectrest.Config, o preflight.LintOptions) bool {
	blocking := func(mirror bool) int {
		o.Mirror = mirror
		return len(slices.DeleteFunc(preflight.Lint(c, o), func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block }))
	}
	return blocking(true) < blocking(false)
}

func lintTable(w io.Writer, d lintDocument) {
	by := "checked against the built-in table of that version"
	if d.JudgedBy == "worker" {
		by = "checked against the worker's key definitions"
	}
	fmt.Fprintf(w, "%s, for MirrorMaker 2 %s, %s\n\n", d.Of, d.Kafka, by)
	if d.Flows != nil {
		line(w, "FLOW", "COPIES", "TOPICS")
		for _, f := range d.Flows {
			copies := "nothing: it only emits heartbeats"
			if f.Enabled {
				copies = "records"
			}
			line(w, f.Source+"->"+f.Target, copies, dash(f.Topics))
		}
		fmt.Fprintln(w)
	}
	findingsTable(w, d.Findings)
	remediesTable(w, d.Remedies)
}

func flowTexts(flows []preflight.DriverFlow) []flowText {
	out := make([]flowText, len(flows))
	for i, f := range flows {
		out[i] = flowText{Source: f.Source, Target: f.Target, Enabled: f.Enabled, Topics: f.Copying["topics"]}
	}
	return out
}

// readConnectors reads a connector config or mm2.properties, and shows the warnings about it.
func (a *app) readConnectors(path string) (config.ConnectorFile, error) {
	f, err := config.ReadConnectors(path)
	for _, w := range f.Warnings {
		a.note("warning: %s: %s", escape.Line(path), w)
	}
	return f, err
}
