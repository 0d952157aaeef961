package preflight

import (
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight/internal/lint"
)

// DriverFlow is one replication direction of MirrorMaker 2 in dedicated mode
// (connect-mirror-maker.sh), with the configs of its connectors.
type DriverFlow struct {
	Source, Target string // aliases
	// Enabled is true if the flow copies records. A disabled flow runs only to emit
	// heartbeats (MirrorMakerConfig.clusterPairs).
	Enabled bool
	// Copying, Checkpoints and Heartbeats are the configs of MirrorSourceConnector,
	// MirrorCheckpointConnector and MirrorHeartbeatConnector.
	Copying, Checkpoints, Heartbeats connectrest.Config
}

// LintDriver checks the properties of MirrorMaker 2 in dedicated mode (mm2.properties). It
// returns the flows that would run, sorted, and the findings. The driver/ findings are about
// the file itself. The others come from running [Lint] on each enabled flow as an ordinary
// mirror, and their scope is the key prefixed with the flow, as in "A->B.topics".
//
// Dedicated mode has no REST API for setting offsets, so it cannot be the destination of a
// migration. The findings are useful when converting the file with [ConvertFlow].
func LintDriver(properties map[string]string, v connectrest.Version) (flows []DriverFlow, findings []offsetmap.Finding) {
	d := lint.NewDriver(properties, v)
	findings = driverJudges().run(&Case{driver: d})
	for _, f := range d.Flows {
		flows = append(flows, DriverFlow(f))
		if !f.Enabled {
			continue
		}
		o := LintOptions{
			Version: v, Mirror: true, Checkpoints: f.Checkpoints,
			checkpointsByDefault: !MentionsGroups(f.Checkpoints), workerConfig: d.Cluster(f.Target),
		}
		for _, finding := range Lint(lint.WithWorkerConverters(f.Copying), o) {
			if !d.OfConnect(f, finding) {
				finding.Scope = strings.TrimSuffix(f.Prefix()+finding.Scope, ".")
				findings = append(findings, finding)
			}
		}
	}
	slices.SortStableFunc(findings, offsetmap.Finding.Compare)
	return flows, findings
}

// ConvertedFlow holds the connector configs that reproduce a [DriverFlow] on a Connect cluster.
type ConvertedFlow struct {
	Copying, Checkpoints, Heartbeats GeneratedConfig
}

// ConvertFlow converts one flow of a dedicated-mode properties file, such as "A->B", into
// connector configs for workers of version v. The converters and producer settings that
// dedicated mode sets on its workers become part of the configs. [GeneratedConfig.Left] lists
// plaintext secrets and every other property that is omitted. The flow's behavior is kept, including any mistakes:
// use [Lint] to check the result. ConvertFlow fails if the properties define no such flow.
func ConvertFlow(properties map[string]string, flow string, v connectrest.Version) (ConvertedFlow, error) {
	copying, checkpoints, heartbeats, err := lint.NewDriver(properties, v).Convert(flow)
	return ConvertedFlow{GeneratedConfig(copying), GeneratedConfig(checkpoints), GeneratedConfig(heartbeats)}, err
}

// DriverPredecessor returns where dedicated mode stores the offsets of a flow, such as "A->B",
// given the properties that it ran with (MirrorMakerConfig.workerConfig). It fails if:
//   - the properties define no such flow;
//   - the offsets topic or the group comes from a config provider;
//   - the offsets topic has an invalid name;
//   - the flow has its own offsets topic, or overrides its source alias.
func DriverPredecessor(properties map[string]string, flow string) (predecessor.Flow, error) {
	return lint.NewDriver(properties, connectrest.KafkaVersion(4, 0)).Predecessor(flow) // these properties are the same in all versions
}

// driverJudges adapts the checks that only [LintDriver] runs.
func driverJudges() judges {
	js := judges{}
	for id, check := range lint.DriverChecks {
		js[id] = func(c *Case, r *Reporter) {
			if c.driver == nil {
				r.NotAsked()
				return
			}
			check(c.driver, r)
		}
	}
	return js
}
