package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// lintDocument is what lint prints as JSON.
type lintDocument struct {
	header
	Of       string `json:"of"`       // the file, as it was typed
	Kafka    string `json:"kafka"`    // the version of MirrorMaker 2 that the config is checked for
	JudgedBy string `json:"judgedBy"` // "worker" or "table"
	// Flows lists the flows of a connect-mirror-maker.sh file. It is null for a connector.
	Flows    []flowText          `json:"flows"`
	Blocked  bool                `json:"blocked"`
	Findings []offsetmap.Finding `json:"findings"`
	Remedies []remedy.Remedy     `json:"remedies"`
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
	cmd := a.step("lint [FILE]", "Check a connector config for mistakes",
		`lint checks a MirrorSourceConnector config. It reports unknown keys (and suggests the
intended one), values that a worker rejects, and settings that would lose, duplicate,
misroute or stall records.

FILE is a connector config (JSON, YAML or properties), the body of POST /connectors, the
response of GET /connectors/NAME, a KafkaConnector or KafkaMirrorMaker2 of Strimzi or IBM
Event Streams, or the mm2.properties of connect-mirror-maker.sh. For a Helm chart, give the
output of helm template. Without FILE, lint checks the config in the migration file.

The connector of a migration must only copy records. An ordinary mirror may also sync ACLs,
topic configs and consumer groups, and transform records. lint checks mm2.properties and
Strimzi's resources as ordinary mirrors. Without -f, it does the same for a checkpoint or
heartbeat connector, and for a config that mentions consumer groups. Otherwise use --mirror.

With --kafka it works offline, from a built-in table of that version's keys. Otherwise it
asks the workers in the migration file to validate the config, using
PUT /connector-plugins/CLASS/config/validate, which changes nothing.

lint exits with status 3 if a finding blocks. {program} explain ID describes a check.
preflight checks what depends on the clusters, such as which topics exist.`, "",
		func(ctx context.Context) error { return a.lint(ctx, strings.Join(a.args, ""), kafka, mirror) })
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.Example = "  {program} lint connector.json --kafka 4.3\n  {program} -f migration.yaml lint"
	cmd.Flags().StringVar(&kafka, "kafka", "", "the version of MirrorMaker 2, such as 4.3")
	cmd.Flags().BoolVar(&mirror, "mirror", false, "check FILE as an ordinary mirror, not as the connector of a migration")
	return cmd
}

func (a *app) lint(ctx context.Context, file, kafka string, mirror bool) error {
	if file != "" {
		a.ignoreUnwrittenFile()
	}
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return hint.Usagef("%s is a directory: give a connector's config, such as its connector.json, or give a migration's directory with -f", file)
	}
	switch {
	case a.isSet:
		return a.errIsSet()
	case file == "" && a.file == "":
		return hint.Usagef("nothing to check: give a FILE, or a migration file with -f")
	case file == "" && mirror:
		return hint.Usagef("--mirror needs a FILE: the migration file describes a migration")
	case kafka == "" && a.file == "":
		return hint.Usagef("the Kafka version is not known: give --kafka VERSION, or -f with a migration file that names the workers")
	}
	v, err := kafkaVersion(kafka)
	if err != nil {
		return err
	}
	req := session.LintRequest{Version: v, Mirror: mirror}
	if a.file != "" {
		m, err := config.Read(a.file)
		if err != nil {
			return err
		}
		if err := a.options().ReadConnectorConfig(ctx, m); err != nil {
			return err
		}
		a.options().LogProperties(m.SourceCluster, m.TargetCluster)
		a.read, req.Migration = m, m
		req.File.Configs = []connectrest.Config{session.WithName(m.Config, m.Connector.Name)}
	}
	if file != "" {
		if req.File, err = a.readConnectors(file); err != nil {
			return notLinted(file, kafka, err)
		}
	}
	r, err := a.options().Lint(ctx, req)
	if err != nil {
		return err
	}
	d := lintDocument{
		header: headerOf("Lint"), Of: cmp.Or(file, a.file), Kafka: r.Version.String(),
		JudgedBy: "table", Findings: r.Findings, Remedies: a.remedies(r.Findings),
	}
	if r.ByWorker {
		d.JudgedBy = "worker"
	}
	if req.File.Form == config.Dedicated {
		d.Flows = []flowText{}
	}
	for _, f := range r.Flows {
		d.Flows = append(d.Flows, flowText{f.Source, f.Target, f.Enabled, offsetmap.RedactSetting("topics", f.Copying["topics"])})
	}
	blocked := preflight.Blocked(d.Findings)
	d.Blocked = blocked != nil
	if err := printAs(a, d, lintTable); err != nil {
		return err
	}
	if blocked != nil {
		if r.BlocksLessAsMirror {
			a.note("note: checked as the connector of a migration, which must only copy; for an ordinary mirror, add --mirror")
		}
		return shownError{fmt.Errorf("lint: %w", blocked)}
	}
	return nil
}

// notLinted reports a file that cannot be read. If the config must be extracted from the file,
// the next command lints the result.
func notLinted(file, kafka string, err error) error {
	deployment, ok := errors.AsType[*config.DeploymentError](err)
	if !ok {
		return config.NotRead(file, err)
	}
	next := []string{"lint", deployment.File}
	if kafka != "" {
		next = append(next, "--kafka", kafka)
	}
	return hint.Next(config.NotRead(file, err), "%s, after you have saved that file", hint.Step(next))
}

func lintTable(w io.Writer, d lintDocument) {
	by := "checked against the built-in table of that version"
	if d.JudgedBy == "worker" {
		by = "checked against the worker's key definitions"
	}
	fmt.Fprintf(w, "%s, for MirrorMaker 2 %s, %s\n\n", d.Of, d.Kafka, by)
	if d.Flows != nil {
		tables.Line(w, "FLOW", "COPIES", "TOPICS")
		for _, f := range d.Flows {
			copies := "records"
			if !f.Enabled {
				copies = "nothing: it only emits heartbeats"
			}
			tables.Line(w, f.Source+"->"+f.Target, copies, tables.Dash(f.Topics))
		}
		fmt.Fprintln(w)
	}
	tables.Findings(w, d.Findings)
	remediesTable(w, d.Remedies)
}

// readConnectors reads a connector config or mm2.properties, and shows the warnings about it.
func (a *app) readConnectors(path string) (config.ConnectorFile, error) {
	f, err := config.ReadConnectors(path)
	for _, w := range f.Warnings {
		a.note("warning: %s: %s", escape.Line(path), w)
	}
	return f, err
}
