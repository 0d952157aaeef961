package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Setup describes a job and its clusters for [Init]. For a running job, set Flink, Job, Source,
// Target, Connect and Attest. Everything else is discovered, or has a default. For a new copy that replaces
// no job, set Start, Connector, Topics, Source, Target and Connect. To adopt a running connector, set only Connector
// or ConnectorResource, and Source, Target and Connect.
type Setup struct {
	// Flink is the URL of the JobManager's REST API, and Job is the name or id of the running job. On YARN, Flink
	// is the URL of the ResourceManager, or the application's tracking URL. The file then gets the tracking URL.
	// With high availability, list all ResourceManagers: http://rm1:8088,rm2:8088.
	Flink, Job string
	// FlinkResource is the FlinkDeployment or FlinkSessionJob that owns the job, as NAMESPACE/KIND/NAME. With
	// it, Job is optional, and so is Flink inside the Kubernetes cluster. By default, it is detected. It
	// needs [Options.Kubernetes].
	FlinkResource string
	// Source and Target are the Kafka clusters that the job reads and writes.
	Source, Target Cluster
	// Connect holds the URLs of the workers of one Connect cluster.
	Connect []string
	// Attest is what a person states about the job. If it is nil, the migration file has lines marked
	// TODO, which a person must fill in before the cutover.
	Attest *Attestation

	// FlinkLogin and ConnectLogin are for REST APIs with TLS or authentication. A password in a URL
	// is not written to the file: see [Discovery.PasswordVariables].
	FlinkLogin, ConnectLogin Login
	// ConnectPrincipal is the Kafka principal of the workers and the connector, such as User:mm2.
	ConnectPrincipal string
	// WorkersOnSource confirms that the workers' internal topics are on the source. Otherwise Init
	// takes that as a sign that Source and Target are swapped.
	WorkersOnSource bool
	// FlushTimeout must be at least the workers' offset.flush.timeout.ms, which no API shows. A rollback
	// waits this long for the connector's last commit. By default, 30 seconds.
	FlushTimeout time.Duration
	// SavepointDir is where Flink writes the savepoints. By default, it is the cluster's savepoint directory.
	SavepointDir string
	// Rename maps source topics to the topics that the job copies them to. By default, those are
	// found by their records.
	Rename map[string]string
	// TopicPattern is the job's topic pattern, a Java regex, which Flink does not show. The connector
	// then also copies later topics that match it, from their first record. By default, it does not.
	TopicPattern string
	// Isolation is the job's isolation.level. By default, it is observed if the source has aborted records.
	// If it is not observed, a transactional source or a plan from Group leaves it as a TODO, which a person
	// must fill in before the cutover. For other sources it is Flink's default, read_uncommitted. With only
	// Savepoint or Topics, it is required.
	Isolation offsetmap.Isolation
	// Connector is the connector's name. By default, it is derived from the job's name.
	Connector string
	// ConnectorResource is NAMESPACE/kafkaconnector/NAME or NAMESPACE/kafkamirrormaker2/NAME, if Strimzi
	// runs the workers. Init checks the config of a resource that exists. For a KafkaConnector that does
	// not exist, it writes [Discovery.Manifest]. It needs [Options.Kubernetes].
	ConnectorResource string
	// SourceAlias is part of the key of every stored offset. By default, it is "source".
	SourceAlias string
	// Tasks is the number of the connector's tasks. By default, it is the parallelism of the job's source, or more for a busy job.
	Tasks int
	// Group is the job's consumer group, which is compared with the savepoint.
	Group string
	// SourceCluster chooses one cluster of a DynamicKafkaSource.
	SourceCluster string

	// Without access to Flink, the job is described by the remaining fields. With Flink, Savepoint and
	// Naming are for a job whose source has no Kafka metrics.

	// Savepoint is any savepoint of the job. Without one, set Tasks, and Group or Topics.
	Savepoint string
	// Operator chooses one of the savepoint's sources, by operator id, uid or name. By default, all are migrated.
	Operator string
	// PathMap maps the prefixes of state files to the directories that now hold them.
	PathMap map[string]string
	// Topics are the topics that the job copies.
	Topics []string
	// Naming says how topics are named on the target. By default, it is detected.
	Naming preflight.Naming

	// Start describes a new copy that replaces no job, and says where it begins: "earliest", "latest" or a time in
	// RFC 3339. It needs Connector, and Topics or TopicPattern. The fields about a job, including Attest, must be
	// empty. By default, such a copy keeps the topics' names and compression, and reads only committed records.
	Start string
}

// A Cluster says how to reach a Kafka cluster.
type Cluster struct {
	// Bootstrap holds brokers as HOST:PORT. By default, they come from Properties.
	Bootstrap []string
	// Properties is a Java client's properties file, with the TLS and SASL settings of this process.
	Properties string
	// ConnectorSecurity holds the connector's own security.protocol, ssl.* and sasl.* settings. Give
	// secrets as config provider references. Only the protocol, the SASL mechanism and the Kerberos
	// service name are copied from Properties.
	ConnectorSecurity map[string]string
}

func (c Cluster) section() config.ClusterSection {
	return config.ClusterSection{Bootstrap: c.Bootstrap, Properties: c.Properties}
}

// A Login holds the credentials and TLS settings of a REST API. Secrets are read from files, and
// certificates are in PEM. The zero value has no credentials, and trusts the system's CAs.
// For Flink, a User without a PasswordFile is sent to YARN as user.name.
type Login struct {
	User, PasswordFile string
	TokenFile          string
	CAFile             string
	CertFile, KeyFile  string
}

// An Attestation holds the facts about a job that no API shows.
type Attestation struct {
	// By is the person who states them. That person also attests [Setup.Isolation].
	By string
	// AutoRestartOff states that no operator, YARN attempt or scheduler will restart the job. The
	// cutover is refused unless it is true, or unless [Setup.FlinkResource] shows it.
	AutoRestartOff bool
	// MaxDuplicates is how many duplicates consumers tolerate after a worker crash. Zero means none.
	MaxDuplicates int64
}

// A Discovery is what [Init] has found out, and the connector config that it has generated.
type Discovery struct {
	SourceID string `json:"sourceClusterId"`
	TargetID string `json:"targetClusterId"`
	// Kafka is the version of the workers' MirrorMaker 2.
	Kafka string `json:"kafka"`
	// Topics has the Name, Partitions, Target and TargetPartitions of each topic.
	Topics []discoveredTopic `json:"topics"`
	// Connector has the Config, with the Reasons for its keys and those for the keys that were Left out.
	Connector generatedConfig `json:"connector"`
	// Adopts means that the config is that of a running connector, which [Workspace.Update] checks and adopts.
	Adopts bool `json:"adopts,omitempty"`
	// MissingSecrets are the keys of that config whose secrets were left out. [Open] fails until connector.json has
	// a config provider reference for each. [Cluster.ConnectorSecurity] can supply the references for the brokers.
	MissingSecrets []string `json:"missingSecrets,omitempty"`
	// Renames means that the migration file has rename, whose transforms the cutover adds to that config.
	Renames bool `json:"renames,omitempty"`
	// Findings are about the connector config.
	Findings []offsetmap.Finding `json:"findings"`
	// Assessment says what the running job does. It is nil without [Setup.Flink]. Its verdict is
	// [assess.Ready] only if [Workspace.DryRun] passes once the attestations are filled in.
	Assessment *assess.Result `json:"assessment,omitempty"`
	// Blocking holds the findings that will block the dry run. The migration file has a waiver, as a
	// comment, for each that can be waived, except consumers/compacted-keys. To agree with one from Go,
	// call [Workspace.Waive].
	Blocking []offsetmap.Finding `json:"blocking,omitempty"`
	// FromGroup is set with an error, if the job cannot be stopped with a savepoint that has its offsets. It has
	// a setup for each consumer group that could be the job's, the likeliest first. Call Init with the right one.
	FromGroup []Setup `json:"-"`
	// ObservesRestart means that the cutover suspends the job through its resource, which no GitOps
	// tool is known to own. Nobody then has to attest that nothing restarts the job.
	ObservesRestart bool `json:"observesRestart,omitempty"`
	// Manifest is a new KafkaConnector as YAML, which you must apply before the cutover. Init also writes
	// it to connector.yaml. It is empty unless [Setup.ConnectorResource] names one that does not exist.
	Manifest string `json:"manifest,omitempty"`
	// StrimziResource is the value that [Setup.ConnectorResource] needs, if that is empty and the workers'
	// addresses are Strimzi's.
	StrimziResource string `json:"strimziResource,omitempty"`
	// PasswordVariables are the environment variables that replace the passwords of URLs in the
	// migration file: first Flink's, then the workers'. Set them before you call [Open].
	PasswordVariables []string `json:"-"`
}

type discoveredTopic = struct {
	Name             string `json:"name"`
	Partitions       int    `json:"partitions"`
	Target           string `json:"target"`
	TargetPartitions int    `json:"targetPartitions"` // 0 if the topic is missing
}

// generatedConfig is not redacted. It holds no plaintext secret, because the generator refuses one.
type generatedConfig = struct {
	Config  map[string]string `json:"config"`
	Reasons map[string]string `json:"reasons"`
	Left    map[string]string `json:"left"`
}

// Init finds out what a job does, and writes a migration file at path, with connector.json next to it.
// With [Setup.ConnectorResource], the resource holds the config instead. The workers validate that config.
// Init changes nothing in Kafka or Connect, and the job keeps running.
//
// The config's tasks, batches and buffers fit the source's rate, partitions and records.
//
// With [Setup.Flink], Init runs the checks of [Workspace.DryRun], without those of [Options.Steps]. For that it
// takes a trial savepoint, which nothing deletes. What would make the dry run fail is not an error: see
// [Discovery.Assessment] and [Discovery.Blocking].
//
// With [Setup.Start], Init writes the files of a new copy, which [Workspace.Update] creates and starts. With only a
// connector's name, it writes the files of that running connector, without its secrets: see [Discovery.MissingSecrets].
//
// If the parent of the file's directory has a shared.yaml, the file of a running job, a new copy or an adoption
// names it, and the setup may leave out its clusters and workers.
//
// Init never overwrites a file. If the migration file exists, it contacts no server, and its error
// wraps [fs.ErrExist]: a tool that continues after a crash can ignore that error, and call [Open].
//
// Init refuses a job that MirrorMaker 2 cannot replace, and clusters that look swapped. It also refuses a
// job in a restart loop, and one whose offsets neither metrics nor a savepoint show: see [Discovery.FromGroup].
// If the job was assessed, the result has that assessment even with an error.
func Init(ctx context.Context, path string, setup Setup, o Options) (*Discovery, error) {
	return newInitializer(path, setup, o.internal()).run(ctx)
}

func (n *initializer) run(ctx context.Context) (*Discovery, error) {
	if err := checkUnused(n.m.Path); err != nil {
		return nil, err
	}
	n.found.Adopts = n.namesOnlyConnector()
	if err := n.inheritShared(); err != nil {
		return nil, err
	}
	found, err := n.discover(ctx)
	if err != nil {
		return found, err
	}
	if found.Assessment != nil {
		err = n.foresee(ctx)
	} else if n.Start != "" {
		n.findUsedTargets(ctx)
	}
	if err == nil {
		err = n.write()
	}
	if err != nil {
		err = fmt.Errorf("init: %w", err)
	}
	return found, err
}

// replacesJob reports whether the files are for a cutover.
func (n *initializer) replacesJob() bool { return n.Start == "" && !n.found.Adopts }

// inheritShared completes the setup from the directory's shared file, if there is one.
func (n *initializer) inheritShared() error {
	lacksFlink := n.replacesJob() && n.Job+n.FlinkResource == ""
	if lacksFlink || n.m.Shared != "" { // a set has named the file already
		return nil
	}
	shared, err := n.m.InheritShared()
	if err != nil || n.m.Shared == "" {
		return err
	}
	n.shared = &shared
	n.hasOwnAttest = n.Attest != nil || shared.Attest.By == nil
	if n.replacesJob() {
		n.m.InheritFlink(shared.Flink)
		n.Flink = n.m.Flink.REST
		n.SavepointDir = n.m.Flink.SavepointDir
	}
	return nil
}

// discover completes the migration and the Discovery, and writes nothing.
func (n *initializer) discover(ctx context.Context) (*Discovery, error) {
	if err := n.check(); err != nil {
		return nil, err
	}
	if err := n.readConnectorResource(ctx); err != nil {
		return nil, fmt.Errorf("init: %w", err)
	}
	if n.m.Flink.Configured() {
		if err := n.findApplication(ctx); err != nil {
			return nil, fmt.Errorf("init: %w", err)
		}
		if err := n.fromRunningJob(ctx); err != nil {
			return n.found, fmt.Errorf("init: %w", err)
		}
	}
	survey := n.survey
	if n.found.Adopts {
		survey = n.fromConnector
	}
	if err := survey(ctx); err != nil {
		return n.found, &session.FileError{Migration: n.m, Err: fmt.Errorf("init: %w", err)}
	}
	n.found.Renames = len(n.m.Rename) > 0 && n.ConnectorResource == "" // otherwise the resource's config has it
	return n.found, nil
}

// checkUnused refuses a path at which Init would overwrite a migration file.
func checkUnused(path string) error {
	if path == "" || filepath.Base(path) == config.ConnectorFileName {
		return hint.Usagef("the migration file needs a name other than %s, which init uses for the connector config", config.ConnectorFileName)
	}
	found, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case found.IsDir():
		return hint.Usage(restapi.WithText(fs.ErrExist, path+" is a directory: name a new file, such as "+filepath.Join(path, "NAME", config.FileName)))
	}
	return hint.Usage(restapi.WithText(fs.ErrExist, path+config.NeverOverwritten))
}

// initializer is one call of [Init].
type initializer struct {
	Setup
	session.Options
	m        *config.Migration
	template preflight.Template
	found    *Discovery
	load     capacity.Load
	tuned    map[string]capacity.Setting // the settings for the load
	// declared means that the setup comes from a [Declaration], so no person edits the result.
	declared bool
	// copies names the job's migrations in a set, by source topic: see [migration.PlanRequest].
	copies map[string][]string
	// shared is the file that has completed the setup, or nil.
	shared *config.File
	// hasOwnAttest means that the file needs the attestations, although it names a shared file.
	hasOwnAttest bool
	// flinks are the Flink clusters that the setup's address stands for, and relays are the jobs on them
	// that may write what seems to be this job's copy. A set finds the relays itself.
	flinks []string
	relays []relay
	// otherWriters names the relays that may write a target topic.
	otherWriters string
	// unknownTargets are the source topics whose target a person must name. asksIsolation means that a
	// person must state the isolation level.
	unknownTargets []string
	asksIsolation  bool
	// created is the name of a connector that the migration has created, and that may therefore exist.
	created string
	// overrides replace generated settings in a new resource.
	overrides connectrest.Config
	// declaredTopics may have topics that an update has added, and that the job does not read.
	declaredTopics []string
	workers        *connectrest.Client // open while the config is generated
	kube           kube.API            // set if the connector has a resource
	existing       *strimzi.Resource   // the connector's resource, if it exists
}

func newInitializer(path string, s Setup, o session.Options) *initializer {
	file := config.File{
		Source:  s.Source.section(),
		Target:  s.Target.section(),
		Connect: config.ConnectSection{URLs: slices.Clone(s.Connect), Access: config.Access(s.ConnectLogin), Principal: s.ConnectPrincipal},
		// validation inserts the passwords
		Flink:     config.FlinkSection{Resource: s.FlinkResource, REST: s.Flink, Job: s.Job, Access: config.Access(s.FlinkLogin), SavepointDir: s.SavepointDir},
		Connector: config.ConnectorSection{Name: s.Connector, Resource: s.ConnectorResource},
		Positions: config.PositionsSection{
			From: "savepoint", Savepoint: s.Savepoint, Operator: s.Operator, Cluster: s.SourceCluster, Group: s.Group, PathMap: map[string]string{},
		},
		Topics: slices.Clone(s.Topics),
		Rename: s.Rename,
	}
	for from, to := range s.PathMap {
		file.Positions.PathMap[offsetmap.RedactSetting("location", from)] = to // any user-info matches
	}
	return &initializer{
		Setup: s, Options: o, m: &config.Migration{File: file, Path: path}, found: &Discovery{},
		template: preflight.Template{SourceAlias: cmp.Or(s.SourceAlias, defaultAlias), Naming: s.Naming, Isolation: s.Isolation, Tasks: s.Tasks},
	}
}

// check validates the setup before any cluster is contacted.
func (n *initializer) check() error {
	m, t := n.m, &n.template
	var p config.Problems
	m.CheckClusters(&p)
	n.ExtendClusters(m)
	m.CheckConnect(&p)
	m.CheckConnectorResource(&p)
	switch {
	case n.Start != "":
		n.checkNewCopy(&p)
	case n.found.Adopts:
		n.checkAdoption(&p)
	case m.Flink.Configured():
		n.checkRunningJob(&p)
	default:
		m.Connector.Name = cmp.Or(m.Connector.Name, defaultConnector)
		n.checkJob(&p)
		if m.Positions.From == "group" {
			n.asksIsolation = n.Isolation == ""
		} else {
			p.Require("Setup.Isolation", string(n.Isolation), "isolation.level of the job's source; read_uncommitted if the job does not set it")
		}
	}
	p.Check("Setup.Connector", connectrest.CheckName(cmp.Or(m.Connector.Name, defaultConnector)))
	if n.FlushTimeout < 0 {
		p.Add("Setup.FlushTimeout", "%s is negative", n.FlushTimeout)
	}
	if a := n.Attest; a != nil && n.replacesJob() {
		p.Require("Setup.Attest.By", strings.TrimSpace(a.By), "the name of the person who attests")
		if !a.AutoRestartOff && n.FlinkResource == "" {
			p.Add("Setup.Attest.AutoRestartOff", "false: first turn off everything that restarts the job, and then attest that")
		}
		if a.MaxDuplicates < 0 {
			p.Add("Setup.Attest.MaxDuplicates", "%d is negative", a.MaxDuplicates)
		}
	}
	if len(p) == 0 && !m.NoPositions {
		m.CheckPositions(&p)
	}
	if !n.found.Adopts { // a running connector has its login
		t.SourceSecurity = forConnector("Setup.Source", m.SourceCluster, n.Source.ConnectorSecurity, &p)
		t.TargetSecurity = forConnector("Setup.Target", m.TargetCluster, n.Target.ConnectorSecurity, &p)
	}
	t.SourceBootstrap, t.TargetBootstrap = m.Source.Bootstrap, m.Target.Bootstrap
	return p.Usage(map[string]string{
		"connector.resource": "Setup.ConnectorResource", "connector.name": "Setup.Connector", "connect.urls": "Setup.Connect",
		"source.bootstrap": "Setup.Source.Bootstrap", "target.bootstrap": "Setup.Target.Bootstrap",
		"flink.resource": "Setup.FlinkResource", "flink.savepointDir": "Setup.SavepointDir",
	})
}

// forConnector adds the security settings that the cluster's listener requires to the
// connector's config. Credentials and key stores belong to this program, and are never copied.
func forConnector(field string, c config.Cluster, given connectrest.Config, p *config.Problems) connectrest.Config {
	if c.Props.Protocol() == "PLAINTEXT" || given["security.protocol"] != "" {
		return given
	}
	out := connectrest.Config{"security.protocol": c.Props.Protocol()}
	if mechanism := c.Props.Mechanism(); mechanism != "" {
		out["sasl.mechanism"] = mechanism
		if service := c.Props.ServiceName(); service != "" && cmp.Or(given["sasl.mechanism"], mechanism) == mechanism {
			out["sasl.kerberos.service.name"] = service
		}
		p.Require(field+".ConnectorSecurity", given["sasl.jaas.config"],
			`the connector's login, such as 'sasl.jaas.config=${file:/etc/kafka/secrets:`+c.Side+`.jaas}', which the workers resolve`)
	}
	maps.Copy(out, given)
	return out
}

// checkJob decides how init identifies the job: by savepoint, else by group, else by topics.
func (n *initializer) checkJob(p *config.Problems) {
	m := n.m
	s := &m.Positions
	if n.Job+n.SavepointDir != "" || n.FlinkLogin != (Login{}) {
		p.Add("Setup.Flink", "missing: {set:Setup.Job}, {set:Setup.SavepointDir} and {set:Setup.FlinkLogin} need the URL of the JobManager")
		return
	}
	locations := []string{s.Savepoint}
	for from, to := range s.PathMap {
		locations = append(locations, strings.Replace(from, offsetmap.SecretMark+"@", "", 1), to)
	}
	if slices.ContainsFunc(locations, restapi.HoldsCredentials) {
		p.Add("Setup.Savepoint", "here or in {set:Setup.PathMap}, a location contains credentials, which init does not write to a file: "+
			"put them in the environment, as for the store's own clients")
	}
	switch {
	case s.Savepoint != "":
		if len(m.Topics) > 0 {
			p.Add("Setup.Topics", "the topics come from the savepoint: leave this out")
		}
		return
	case s.Group != "":
		s.From = "group"
	case len(m.Topics) > 0:
		m.NoPositions = true
	default:
		p.Add("Setup.Savepoint", "missing: give {set:Setup.Flink} and {set:Setup.Job}, "+
			"or any savepoint of the job (flink savepoint JOB takes one without stopping it), or {set:Setup.Group}, or {set:Setup.Topics}")
		return
	}
	m.Topics = collect.SortedUnique(m.Topics)
	if n.Tasks == 0 {
		p.Add("Setup.Tasks", "missing: without a savepoint, give the parallelism of the job's source")
	}
}

// checkRunningJob validates the settings of a running job.
func (n *initializer) checkRunningJob(p *config.Problems) {
	m := n.m
	m.NoPositions = true
	m.Job = session.JobNamed(n.Job)
	if n.FlinkResource == "" {
		p.Require("Setup.Job", n.Job, "the name or id of the running job")
	} else {
		m.Flink.CheckResource(p)
	}
	n.Flink = m.Flink.FlinkURL(n.Flink)
	m.Flink.REST = n.Flink
	if strings.Contains(n.Flink, "://") {
		for _, url := range yarn.Each(n.Flink) {
			if _, err := m.Flink.FlinkClient(url); !p.Check("Setup.Flink", err) {
				break
			}
		}
	} else if n.Flink != "" {
		p.Add("Setup.Flink", "want a URL that begins with http:// or https://, such as http://jobmanager:8081")
	}
	if n.Operator != "" || len(n.Topics) > 0 || len(n.PathMap) > 0 {
		p.Add("Setup.Flink", "the running job shows its topics, and cutover takes the savepoint: leave out {set:Setup.Operator}, {set:Setup.PathMap} and {set:Setup.Topics}")
	}
	p.SavepointDir("Setup.SavepointDir", n.SavepointDir)
}

// write writes both files, with variables in place of the passwords in URLs.
func (n *initializer) write() error {
	file := n.m.File
	flushTimeout := cmp.Or(n.FlushTimeout, 30*time.Second)
	if !n.replacesJob() || n.shared != nil { // the file has only what the setup states, so that the shared file stays in effect
		file.Source = n.Source.section()
		file.Target = n.Target.section()
		file.Connect = config.ConnectSection{Access: config.Access(n.ConnectLogin), Principal: n.ConnectPrincipal}
		file.Flink.Access = config.Access(n.FlinkLogin)
	}
	sharesTimeout := n.shared != nil && n.shared.Connect.FlushTimeout != ""
	if !n.replacesJob() || sharesTimeout {
		flushTimeout = n.FlushTimeout
	}
	flink, ofFlink := config.WithoutPasswords(config.FlinkPasswordVariable, n.Flink)
	urls, ofWorkers := config.WithoutPasswords(config.PasswordVariable, n.Connect...)
	file.Flink.REST = flink[0]
	file.Connect.URLs = urls
	d := n.found
	if !d.Renames {
		file.Rename = nil
	}
	if n.asksIsolation && n.ConnectorResource == "" { // the answer in attest.isolation sets it
		delete(d.Connector.Config, config.IsolationKey)
	}
	targets := map[string]string{}
	for _, topic := range d.Topics {
		targets[topic.Name] = topic.Target
	}
	g := config.Generated[*Discovery]{
		File: file, Found: d, Template: n.template, FlushTimeout: flushTimeout,
		Assessment: d.Assessment, ObservesRestart: d.ObservesRestart, Attest: (*config.ShortAttest)(n.Attest), Manifest: d.Manifest,
		HasOwnAttest: n.hasOwnAttest, UnknownTargets: n.unknownTargets, OtherWriters: n.otherWriters,
		Duplicates: n.load.Duplicates(), AsksIsolation: n.asksIsolation, Blocking: d.Blocking, Names: n.m.Names(targets),
	}
	if err := g.Write(n.m.Path, d.Connector.Config); err != nil {
		return err
	}
	d.PasswordVariables = slices.Concat(ofFlink, ofWorkers)
	for _, variable := range d.PasswordVariables {
		n.Warnf("a password in a URL was not written: export it as %s for the commands that follow; the migration file shows which URL has it", variable)
	}
	return nil
}
