package workspace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/osuser"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Declaration is a migration file that leaves out what [Init] can discover. It suits a file that a
// deployment tool owns, such as the Helm chart's: nothing writes to it, and it may change at any time.
//
// It has the fields of a migration file, with absolute paths. It needs attest.isolation, which the job rarely shows.
// Unless it has connector.file, the
// connector's config is generated, and connector.config overrides single keys. It has two more sections:
//
//	generate: {topicPattern, tasks, sourceAlias, savepoint, naming, sourceSecurity, targetSecurity} # as in [Setup]
//	workers: {group, count} # the group.id and the number of workers that are deployed with the migration
type Declaration struct {
	o    session.Options
	path string
	file declaredFile
	tree fields // the same file, with only the fields that it has
}

type declaredFile struct {
	config.File
	Generate struct {
		TopicPattern   string            `json:"topicPattern"`
		Tasks          int               `json:"tasks"`
		SourceAlias    string            `json:"sourceAlias"`
		Savepoint      string            `json:"savepoint"`
		Naming         preflight.Naming  `json:"naming"`
		SourceSecurity map[string]string `json:"sourceSecurity"`
		TargetSecurity map[string]string `json:"targetSecurity"`
	} `json:"generate"`
	Workers struct {
		Group string `json:"group"`
		Count int    `json:"count"`
	} `json:"workers"`
}

// ReadDeclaration reads a declaration. It fails if a field is unknown, if state.dir is not absolute, or if
// a setting of the connector has a plaintext secret, which would be copied to files and logs.
func ReadDeclaration(path string, o Options) (*Declaration, error) {
	d := &Declaration{o: o.internal(), path: path}
	if err := config.Decode(path, &d.file, &d.tree); err != nil {
		return nil, hint.Usage(err)
	}
	if !filepath.IsAbs(d.Dir()) {
		return nil, config.InFile(path, errors.New("state.dir: want an absolute path"))
	}
	if err := d.file.checkSecrets(); err != nil {
		return nil, config.InFile(path, err)
	}
	delete(d.tree, "generate")
	delete(d.tree, "workers")
	return d, nil
}

func (f declaredFile) checkSecrets() error {
	sections := map[string]map[string]string{
		"connector.config": f.Connector.Config, "generate.sourceSecurity": f.Generate.SourceSecurity, "generate.targetSecurity": f.Generate.TargetSecurity,
	}
	if file, err := config.ReadConnectors(f.Connector.File); err == nil { // otherwise there is none, or Open reports it
		sections["connector.file"], _ = file.Exact() // Open reports a malformed line
	}
	var p config.Problems
	for name, section := range collect.InOrder(sections) {
		for _, key := range preflight.PlaintextSecrets(section) {
			p.Add(name, "%s contains a secret: replace it with a reference that the workers resolve, such as ${env:MM2_PASSWORD}", key)
		}
	}
	return errors.Join(p...)
}

// Dir returns the state directory.
func (d *Declaration) Dir() string { return d.file.State.Dir }

// CompleteOptions say what the migration file is needed for.
type CompleteOptions struct {
	// Refresh is for a dry run. It creates the internal topics of the declared workers, waits for the
	// workers, and discovers the job again if it runs. If the migration has left a
	// STOPPED connector and no plan, that connector gets the new config.
	Refresh bool
	// Pin is for an operation that may make a plan. Until that plan is rolled back, every migration
	// file has the same connector and topics, whatever the declaration says, except with Update.
	Pin bool
	// Update is for [Workspace.Update] and its dry run. The file then has the declared config, although there is a plan.
	// After an update has succeeded, call Complete with Update and Pin, so that all later files have that config.
	Update bool
	// Copy is a path that gets the file too, such as NAME/migration.yaml in the directory of a [Set]. By default, there is none.
	Copy string
}

// Complete writes a migration file to the state directory, and returns its path, for [Open]. The
// file has the declared fields, and the discovered ones where none is declared. The job is discovered
// by the first call, and later only for Refresh. The Discovery is nil otherwise.
//
// The errors and the Discovery are those of [Init], but Complete does not run the checks of the dry run.
// If connector.resource names a KafkaConnector that does not exist, Complete fails, and the Discovery has its manifest.
// It also fails if the declaration names another job than the journal does.
func (d *Declaration) Complete(ctx context.Context, o CompleteOptions) (path string, found *Discovery, err error) {
	var known discovered
	have, err := readRecord(filepath.Join(d.Dir(), statedir.Discovered), &known)
	if err != nil {
		return "", nil, err
	}
	if err := d.checkJob(known); err != nil {
		return "", nil, config.InFile(d.path, err)
	}
	progress := d.progress()
	generated := d.file.Connector.File == ""
	undiscovered := generated && !have
	if undiscovered && progress.Planned {
		return "", nil, config.InFile(d.path, fmt.Errorf("connector.file: missing: %s has a plan, and its connector's config was not generated here", d.Dir()))
	}
	refresh := o.Refresh && !progress.Started
	fresh := refresh || undiscovered
	if fresh {
		if err := d.prepareWorkers(ctx); err != nil {
			return "", nil, err
		}
	}
	stopped := progress.Stop > 0
	if fresh && generated {
		var now discovered
		now, found, err = d.discover(ctx, progress.Created)
		switch running := found != nil && found.Assessment != nil; {
		case err == nil:
			known, stopped = now, false
		case running || !have || !stopped:
			return "", found, err
		default: // the dry run says how to continue with a job that is still stopped
			found = nil
		}
	}
	file := d.tree
	if generated {
		connector, err := d.connector(known, progress.Planned, o)
		if err != nil {
			return "", found, err
		}
		file = d.merged(known, connector)
	}
	// Runs with different declarations may overlap, so each file has a name of its own.
	path = filepath.Join(d.Dir(), statedir.Jobs, "migration-"+statedir.Hash(encoded(file))+".yaml")
	if err = statedir.Write(path, file); err == nil && o.Copy != "" {
		err = statedir.Write(o.Copy, file)
	}
	if err != nil {
		return "", found, err
	}
	if fresh && progress.Created != "" && !stopped && !progress.Planned {
		return path, found, d.reconfigure(ctx, path, progress)
	}
	return path, found, nil
}

// checkJob refuses a declaration for another job than the one that this migration has stopped.
// Every step would take that job for the old one, and advise to stop it.
func (d *Declaration) checkJob(known discovered) error {
	past, flink := session.History(d.Dir()), d.file.Flink
	old := &journal.JobStop{Job: known.Job, Name: known.JobName}
	if past.Stop != nil {
		old = past.Stop.Stop
	} else if !past.Progress.Planned {
		return nil
	}
	named := cmp.Or(flink.Resource, flink.Job, flink.Name)
	recorded := cmp.Or(old.Name, old.Job)
	if flink.Resource != "" && !old.REST {
		recorded = old.Resource
	}
	isConfirmed := flink.Name != "" && flink.Name == old.Name
	if recorded == "" || isConfirmed || slices.Contains([]string{"", old.Resource, old.Name, old.Job}, named) {
		return nil
	}
	return fmt.Errorf("flink: the journal in %s belongs to job %s, and not to %s. Keep that job here, and give the other one a migration of its own. "+
		"If it is the same job, which a rollback has given a new id, name or resource, also set flink.name to %q",
		d.Dir(), escape.Name(recorded), escape.Name(named), old.Name)
}

// progress returns how far the migration in the state directory has come.
func (d *Declaration) progress() history.Progress {
	past := session.History(d.Dir())
	if past.Err != nil {
		// The steps report a journal that cannot be read, and a rollback must still get its file.
		return history.Progress{Started: true, Planned: true}
	}
	return past.Progress
}

// discovered holds the fields of the migration file that [Init] has filled in.
type discovered struct {
	Job       string `json:"job,omitempty"`
	JobName   string `json:"jobName,omitempty"`
	Connector copier `json:"connector"`
}

// A copier is a connector with its topics.
type copier struct {
	Name   string            `json:"name"`
	Config map[string]string `json:"config"`
	Topics []string          `json:"topics,omitempty"`
	Rename map[string]string `json:"rename,omitempty"`
}

// rename gives topics other target names. A migration file must list each topic that it renames.
func (c *copier) rename(targets map[string]string) {
	renamed := map[string]string{}
	maps.Copy(renamed, c.Rename)
	for topic, target := range collect.InOrder(targets) {
		if target == cmp.Or(c.Rename[topic], topic) {
			continue
		}
		renamed[topic] = target
		c.Rename = renamed
		if len(c.Topics) > 0 && !slices.Contains(c.Topics, topic) {
			c.Topics = append(c.Topics, topic)
		}
	}
}

// setup returns the declaration as the input of [Init].
func (d *Declaration) setup() Setup {
	f, g := d.file, d.file.Generate
	s := Setup{
		Flink: f.Flink.REST, FlinkResource: f.Flink.Resource, Job: cmp.Or(f.Flink.Job, f.Flink.Name),
		FlinkLogin: Login(f.Flink.Access), SavepointDir: f.Flink.SavepointDir,
		Source:  Cluster{Bootstrap: f.Source.Bootstrap, Properties: f.Source.Properties, ConnectorSecurity: g.SourceSecurity},
		Target:  Cluster{Bootstrap: f.Target.Bootstrap, Properties: f.Target.Properties, ConnectorSecurity: g.TargetSecurity},
		Connect: f.Connect.URLs, ConnectLogin: Login(f.Connect.Access), ConnectPrincipal: f.Connect.Principal,
		Connector: f.Connector.Name, ConnectorResource: f.Connector.Resource, Rename: f.Rename, Group: f.Positions.Group, SourceCluster: f.Positions.Cluster,
		TopicPattern: g.TopicPattern, Tasks: g.Tasks, SourceAlias: g.SourceAlias, Savepoint: g.Savepoint, Naming: g.Naming,
	}
	if f.Connector.Start != "" {
		s.Start = f.Connector.Start
		s.Topics = f.Topics
	}
	if f.Attest.Isolation != nil {
		s.Isolation = f.Attest.Isolation.Value
	}
	return s
}

// discover finds out what [Init] would, and stores that.
func (d *Declaration) discover(ctx context.Context, created string) (discovered, *Discovery, error) {
	setup := d.setup()
	setup.Connector = cmp.Or(setup.Connector, created) // the job may have another name by now
	n := newInitializer(d.path, setup, d.o)
	n.declared = true
	n.created = created
	n.overrides = d.file.Connector.Config
	n.m.Kube = d.file.Kube
	found, err := n.discover(ctx)
	if err != nil {
		return discovered{}, found, err
	}
	if found.Manifest != "" {
		return discovered{}, found, hint.Blockedf("%s does not exist yet: create it from the generated manifest", setup.ConnectorResource)
	}
	f := n.m.File
	if setup.TopicPattern != "" {
		f.Topics = nil // the plan has those that the job reads when it stops
	}
	if !found.Renames {
		f.Rename = nil // as a later run reads it, so that both write the same file
	}
	now := discovered{
		Job: f.Flink.Job, JobName: f.Flink.Name,
		Connector: copier{Name: f.Connector.Name, Config: found.Connector.Config, Topics: f.Topics, Rename: f.Rename},
	}
	if setup.ConnectorResource != "" {
		now.Connector.Config = map[string]string{} // the resource holds it
	}
	return now, found, statedir.Write(filepath.Join(d.Dir(), statedir.Discovered), now)
}

// connector returns the discovered connector with the declared changes, or the pinned one if there is a plan.
func (d *Declaration) connector(known discovered, planned bool, o CompleteOptions) (copier, error) {
	c, path := known.Connector, filepath.Join(d.Dir(), statedir.Pinned)
	c.Name, c.Config = cmp.Or(d.file.Connector.Name, c.Name), maps.Clone(c.Config)
	if planned && len(c.Config) > 0 { // the stopped job cannot be discovered again, and a resource holds its own config
		d.regenerate(c.Config)
	}
	maps.Copy(c.Config, d.file.Connector.Config)
	if len(d.file.Topics) > 0 {
		c.Topics = d.file.Topics
	}
	pinned := c
	if planned {
		pinned = copier{}
		if have, err := readRecord(path, &pinned); !have {
			return c, err
		}
	}
	if o.Update {
		pinned.Config = c.Config
		pinned.rename(d.file.Rename)
	}
	if planned {
		c.rename(pinned.Rename) // an update may have added a renamed topic
	}
	switch {
	case c.Name != pinned.Name || !slices.Equal(c.Topics, pinned.Topics):
		d.o.Warnf("changes to connector.name and topics are ignored until a rollback, because the plan was made for connector %s as it is. "+
			"To add a topic, set the key topics in connector.config, and rename if needed", pinned.Name)
	case !maps.Equal(c.Config, pinned.Config):
		d.o.Warnf("changes to the config of connector %s take effect only when an update is approved", pinned.Name)
	}
	if o.Pin && (o.Update || !planned) {
		return pinned, statedir.Write(path, pinned)
	}
	return pinned, nil
}

// regenerate sets the keys of a generated config that come from the declaration, and not from the job.
func (d *Declaration) regenerate(config map[string]string) {
	g := d.file.Generate
	if g.Tasks > 0 {
		config["tasks.max"] = strconv.Itoa(g.Tasks)
	}
	connect := func(prefix string, brokers []string, security map[string]string) {
		config[prefix+"bootstrap.servers"] = strings.Join(brokers, ",")
		for key, value := range security {
			config[prefix+key] = value
		}
	}
	connect("source.cluster.", d.file.Source.Bootstrap, g.SourceSecurity)
	connect("target.cluster.", d.file.Target.Bootstrap, g.TargetSecurity)
}

// merged returns the fields of the migration file.
func (d *Declaration) merged(known discovered, c copier) fields {
	f := maps.Clone(d.tree)
	f.set("connector", "name", c.Name)
	f.set("connector", "config", c.Config)
	f["topics"], f["rename"] = encoded(c.Topics), encoded(c.Rename)
	// A name stands for the job that was running when it was discovered.
	if job := cmp.Or(d.file.Flink.Job, d.file.Flink.Name); known.Job != "" && (job == known.Job || job == known.JobName) {
		f.set("flink", "job", known.Job)
		f.set("flink", "name", known.JobName)
	}
	return f
}

// fields is a YAML mapping, with its values as JSON.
type fields map[string]json.RawMessage

// set sets a field of a section.
func (f fields) set(section, field string, value any) {
	var members fields
	_ = json.Unmarshal(f[section], &members) // the section was validated, or is absent
	if members == nil {
		members = fields{}
	}
	members[field] = encoded(value)
	f[section] = encoded(members)
}

func encoded(value any) json.RawMessage {
	text, _ := json.Marshal(value) //nolint:errchkjson // only strings, valid JSON, and maps and lists of them
	return text
}

// reconfigure gives the config of a migration file to the STOPPED connector that a failed stop or a
// rollback has left. The checks would refuse its earlier config.
func (d *Declaration) reconfigure(ctx context.Context, path string, seen history.Progress) error {
	created := seen.Created
	m, err := config.Read(path)
	if err != nil || m.Connector.Name != created || m.Connector.Resource != "" {
		return err
	}
	release, err := statedir.TakeLock(ctx, d.Dir(), created, osuser.Name())
	if err != nil {
		return err
	}
	defer release()
	if d.progress() != seen { // another run has begun a cutover
		return nil
	}
	workers, err := d.o.ImpatientWorkers(m.Connect)
	if err != nil {
		return err
	}
	defer workers.CloseIdleConnections()
	status, err := workers.Status(ctx, created)
	if errors.Is(err, connectrest.ErrNotFound) {
		return nil
	} else if err != nil || status.Connector.State != connectrest.StateStopped {
		return err
	}
	wanted := session.WithName(m.Config, created)
	if has, err := workers.Config(ctx, created); err != nil || maps.Equal(has, wanted) {
		return err
	}
	d.o.Notef("note: connector %s gets the new config, and stays STOPPED", created)
	_, err = workers.ReplaceConfig(ctx, created, wanted)
	return err
}
