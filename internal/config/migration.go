// Package config reads and validates migration.yaml and flows.yaml, and opens the clients
// that they describe. It also generates and edits migration.yaml.
package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config/strictyaml"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// File is migration.yaml. docs/configuration.md describes each field.
type File struct {
	// Shared names a file with the same fields, for the values that this file leaves out.
	Shared    string           `json:"shared"`
	Source    ClusterSection   `json:"source"`
	Target    ClusterSection   `json:"target"`
	Connect   ConnectSection   `json:"connect"`
	Flink     FlinkSection     `json:"flink"`
	Connector ConnectorSection `json:"connector"`
	Positions PositionsSection `json:"positions"`
	Boundary  boundarySection  `json:"boundary"`
	// Window is how long both clusters are observed before a plan. The default is 5s.
	Window durationText `json:"window"`
	Topics []string     `json:"topics"`
	// Drain is how long a cutover that moves keys waits for the target's consumers, at most.
	Drain durationText `json:"drain,omitempty"`
	// Rename maps source topics to target topics of another name.
	Rename map[string]string `json:"rename"`
	// SharedTargets lists the target topics that have other producers by design.
	SharedTargets []string `json:"sharedTargets,omitempty"`
	// Earlier are the files of the plans of earlier waves under the connector, in order.
	Earlier []string               `json:"earlier"`
	State   StateSection           `json:"state"`
	Lock    LockSection            `json:"lock"`
	Kube    KubernetesSection      `json:"kubernetes"`
	Attest  AttestSection          `json:"attest"`
	Accept  []offsetmap.Acceptance `json:"accept"`
	// Acceptance holds the attestations for the accept command, by criterion.
	Acceptance acceptanceSection `json:"acceptance"`
}

// ConnectSection says how the Connect workers are reached and how they are set up.
type ConnectSection struct {
	URLs []string `json:"urls"`
	Access
	// FlushTimeout is the worker's offset.flush.timeout.ms, which its REST API
	// does not show.
	FlushTimeout durationText `json:"flushTimeout"`
	// Calm is how long the workers must run without a rebalance.
	Calm durationText `json:"calm"`
	// Principal identifies the connector and the workers to the brokers. SourcePrincipal
	// overrides it on the source.
	Principal       string `json:"principal"`
	SourcePrincipal string `json:"sourcePrincipal"`
	// Topics names the topics in which the workers store their state.
	Topics ConnectTopics `json:"topics"`
}

// Principals returns the principal of the connector and the workers on each cluster.
func (c ConnectSection) Principals() preflight.Principals {
	return preflight.Principals{Source: cmp.Or(c.SourcePrincipal, c.Principal), Target: c.Principal}
}

// ConnectTopics is [preflight.ConnectTopics] as the file has it.
type ConnectTopics struct {
	Config string `json:"config"`
	Offset string `json:"offset"`
	Status string `json:"status"`
}

// durationText is a Go duration. A number without a unit is refused, because it is ambiguous.
type durationText string

// Want describes the expected value in the error about a wrong one.
func (durationText) Want() string { return "a duration such as 30s" }

// ConnectorSection names the connector and gives its config, inline or in a file.
type ConnectorSection struct {
	Name   string            `json:"name"`
	Config map[string]string `json:"config"`
	File   string            `json:"file"`
	// Resource is the KafkaConnector or KafkaMirrorMaker2 that owns the connector and holds its config.
	Resource string `json:"resource"`
	// State is running, stopped or absent. The default is running.
	State string `json:"state"`
	// Start is set for a copy that replaces no job: earliest, latest or a time in RFC 3339.
	Start string `json:"start"`
	// Verify is false if the records are not compared after the cutover.
	Verify *bool `json:"verify,omitempty"`
}

// PositionsSection says where the old job's next offsets are read from.
type PositionsSection struct {
	From      string            `json:"from"`
	Savepoint string            `json:"savepoint"`
	Operator  string            `json:"operator"`
	Cluster   string            `json:"cluster"`
	Group     string            `json:"group"`
	Window    durationText      `json:"groupWindow"`
	PathMap   map[string]string `json:"pathMap"`
	// The remaining fields are for replicators other than Flink.
	Flow      string   `json:"flow"`
	File      string   `json:"file"`
	Connector string   `json:"connector"`
	URLs      []string `json:"urls"`
	Access
}

// StateSection says where the state is kept.
type StateSection struct {
	// Dir is the directory of the cutover's files.
	Dir string `json:"dir"`
	// Topic is the topic on the target that holds the state of the running connector.
	Topic string `json:"topic"`
}

// Migration is a validated migration.yaml, with absolute paths.
type Migration struct {
	File
	Path              string // as the user wrote it, for messages
	SignedIn          string // the file that has attest.by, for messages: Path or the shared file
	Job               flinkrest.Job
	FlushTimeout      time.Duration
	GroupWindow       time.Duration
	ObservationWindow *time.Duration // nil unless the file has one
	Calm              time.Duration
	DrainLimit        time.Duration
	Bounds            preflight.DeliveryBounds
	Config            connectrest.Config // including the settings for Rename
	ConnectorRef      kube.Ref           // connector.resource
	// Settings is Config as the file has it. With a resource, Config lacks the resource's settings until they are read.
	Settings      connectrest.Config
	SourceCluster Cluster
	TargetCluster Cluster
	NoPositions   bool // the command needs none
	RollingBack   bool // the command is rollback or restore, which ignore attest

	Warnings      []string // about the file, for the user
	SavepointFlag string   // the flag that has replaced positions.savepoint, for messages

	abs           string // Path, which stays valid if the working directory changes
	connectorForm Form   // of connector.file
	addsIsolation bool   // Config has the attested isolation level, which connector.file lacks

	inheritsSharedTargets bool // the list is that of the shared file, so it may have the topics of other migrations
}

// ErrNoMigration is returned when no migration file is given, or the file does not exist.
var ErrNoMigration = hint.Sentinel(hint.Misuse, "no migration file", "{run:init --help}, if you have no migration file yet")

// Read reads migration.yaml strictly. The error is a usage error that
// names the file, and lists every field with a problem.
func Read(path string, adjust ...func(*Migration)) (*Migration, error) {
	if path == "" {
		return nil, hint.Usagef("%w: give it with -f FILE before or after the subcommand", ErrNoMigration)
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	m := &Migration{Path: path, abs: abs}
	files, err := m.Decode()
	if err != nil {
		return nil, err
	}
	m.setStateDefaults()
	if err := m.resolve(m.FileDir()); err != nil {
		return nil, InFile(files, err)
	}
	m.Flink.REST = m.Flink.FlinkURL(m.Flink.REST)
	m.sign()
	for _, do := range adjust {
		do(m)
	}
	if err := m.check(); err != nil {
		return nil, InFile(files, err)
	}
	return m, nil
}

// Decode reads the file at Path and its shared file, and validates nothing else. It returns the names of both, for messages.
//
// Sections are merged field by field, and the waivers of both files apply. Any other list, map or attestation of
// the migration replaces the shared one. A relative path counts from the migration file, whichever file has it.
func (m *Migration) Decode() (files string, err error) {
	m.SignedIn = m.Path
	document, err := parseFile(m.Path)
	if err != nil {
		return m.Path, err
	}
	if err := document.Decode(&m.File); err != nil {
		return m.Path, InFile(m.Path, err)
	}
	if m.Shared == "" {
		return m.Path, nil
	}
	own := m.File
	shared := own.Shared
	resolveIn(filepath.Dir(m.Path), &shared)
	m.File = File{}
	if err := Decode(shared, &m.File); err != nil {
		return "", InFile(m.Path, fmt.Errorf("shared: %w", err))
	}
	if m.Shared != "" {
		return "", InFile(shared, errors.New("shared: a shared file cannot name another one"))
	}
	if own.Attest.By == nil {
		m.SignedIn = shared
	}
	waivers := slices.Concat(m.Accept, own.Accept)
	if err := document.Decode(&m.File); err != nil {
		return m.Path, InFile(m.Path, err)
	}
	m.Accept = waivers
	m.inheritsSharedTargets = own.SharedTargets == nil
	namesJob := own.ReplacesJob() || m.Flink.Job+m.Flink.Name+m.Flink.Resource+m.Positions.From != ""
	if m.Connector.Start != "" || !namesJob { // the shared sections are for the migrations that replace a job
		m.Flink = own.Flink
		m.Positions = own.Positions
	}
	return m.Path + " with " + shared, nil
}

// Decode reads a migration file strictly into each of the values, and validates nothing else.
func Decode(path string, values ...any) error {
	document, err := parseFile(path)
	if err != nil {
		return err
	}
	for _, v := range values {
		if err := document.Decode(v); err != nil {
			return InFile(path, err)
		}
	}
	return nil
}

// parseFile reads the syntax of a migration file.
func parseFile(path string) (strictyaml.Document, error) {
	var none strictyaml.Document
	text, err := userfile.Read(path, userfile.ConfigFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return none, hint.Usage(restapi.WithText(errors.Join(ErrNoMigration, err), fmt.Sprintf("%v: %s does not exist", ErrNoMigration, path)))
	case errors.Is(err, userfile.ErrTooLarge):
		return none, NotRead(path, errors.Unwrap(err))
	case err != nil:
		return none, err
	}
	document, err := strictyaml.Parse(text)
	if err != nil {
		return none, InFile(path, err)
	}
	return document, nil
}

// InFile combines one or more errors into one error that names the file on each line.
func InFile(path string, err error) error {
	return hint.Usually(NotRead(hint.File(path), err), "{again}, after you fix the file; docs/configuration.md explains each field")
}

// NotRead is like [InFile] for any file, and gives no next step.
func NotRead[Path ~string](path Path, err error) error {
	var lines []error
	indent := ""
	for line := range strings.SplitSeq(err.Error(), "\n") {
		lines = append(lines, hint.Usagef("%s%s: %s", indent, path, line))
		indent = "  "
	}
	return errors.Join(lines...)
}

// StopAttested reports whether the file attests that the old job has stopped.
func (m *Migration) StopAttested() bool {
	return isComplete(m.Attest.FlinkStopped) || isComplete(m.Attest.PredecessorStopped)
}

func isComplete[T any](a *offsetmap.Attestation[T]) bool { return a != nil && a.Check() == nil }

// Names returns the values for the placeholders of remedies. If topics is nil, the file's
// topics are used.
func (m *Migration) Names(topics map[string]string) preflight.Names {
	n := preflight.Names{
		Source: m.Source.Brokers(), Target: m.Target.Brokers(),
		Worker: m.Connect.URLs[0], Connector: m.Connector.Name, Alias: m.Config["source.cluster.alias"],
		Group: m.Positions.Group, Job: string(m.Job.ID), Migration: m.Path, Program: program.Name, Topics: topics,
	}
	if topics == nil {
		n.Topics = map[string]string{}
		policy, err := mm2config.PolicyOfConfig(m.Config)
		for _, topic := range m.Topics {
			n.Topics[topic] = m.Rename[topic]
			if err == nil {
				n.Topics[topic] = policy.Target(topic)
			}
		}
	}
	return n
}

// Brokers returns the arguments with which Kafka's command-line tools reach the cluster.
func (c ClusterSection) Brokers() preflight.Brokers {
	return preflight.Brokers{Servers: strings.Join(c.Bootstrap, ","), CommandConfig: c.Properties}
}

// HoldCommand returns the command or request that sets the connector's config to that of
// migration.yaml. A STOPPED connector stays STOPPED.
func (m *Migration) HoldCommand() string {
	if ref := m.ConnectorRef; ref.Name != "" {
		return fmt.Sprintf("kubectl -n %s edit %s %s", ref.Namespace, ref.Kind, ref.Name)
	}
	if len(m.Rename) > 0 || m.addsIsolation { // no file has these settings
		return "the request DELETE " + m.ConnectorURL() + " and then " + program.Name + " -f " + escape.Argument(m.Path) + " create"
	}
	body := "connector.config as one JSON object"
	if m.connectorForm == FlatJSON {
		body = "the JSON in " + escape.Argument(m.Connector.File)
	}
	return "the request PUT " + m.ConnectorURL() + "/config with " + body
}

// ConnectorURL returns the connector's REST URL without credentials, for messages.
func (m *Migration) ConnectorURL() string {
	return offsetmap.RedactSetting("location", strings.TrimSuffix(m.Connect.URLs[0], "/")) + "/connectors/" + url.PathEscape(m.Connector.Name)
}

// FileDir returns the absolute directory of the migration file.
func (m *Migration) FileDir() string { return filepath.Dir(m.abs) }

// OpenState creates the state directory if needed.
func (m *Migration) OpenState() error {
	if err := statedir.Create(m.State.Dir); err != nil {
		return fmt.Errorf("%s: state.dir: %w", m.Path, err)
	}
	return nil
}
