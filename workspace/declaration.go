package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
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
//
// generate.config takes the place of the generated config: see [Declaration.Values].
type Declaration struct {
	o    session.Options
	path string
	file declaredFile
	tree fields // the same file, with only the fields that it has
}

type declaredFile struct {
	config.File
	Generate struct {
		Config         map[string]string `json:"config"`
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
		"connector.config": f.Connector.Config, "generate.config": f.Generate.Config,
		"generate.sourceSecurity": f.Generate.SourceSecurity, "generate.targetSecurity": f.Generate.TargetSecurity,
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
	// InRelease says that a [Release] runs the connector, so that no error advises one.
	InRelease bool
}

// Complete writes a migration file to the state directory, and returns its path, for [Open]. The
// file has the declared fields, and the discovered ones where none is declared. The job is discovered
// by the first call, and later only for Refresh. The Discovery is nil otherwise.
//
// The errors and the Discovery are those of [Init], but Complete does not run the checks of the dry run.
// If connector.resource names a KafkaConnector that does not exist, Complete fails, and the Discovery has its manifest.
// It also fails if the declaration names another job than the journal does, or a job that a connector has replaced without that journal.
func (d *Declaration) Complete(ctx context.Context, o CompleteOptions) (path string, found *Discovery, err error) {
	var known statetopic.Discovered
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
		if err := d.PrepareWorkers(ctx); err != nil {
			return "", nil, err
		}
	}
	stopped := progress.Stop > 0
	created := progress.Created
	if fresh && generated {
		var now statetopic.Discovered
		returned := d.returnedConnector(ctx, progress)
		created = cmp.Or(created, returned.Connector)
		now, found, err = d.discover(ctx, created)
		if err == nil && returned.Connector != "" && returned.Job != now.JobName {
			err = hint.Usagef("connector %s belongs to job %s: choose another {set:Setup.Connector}", created, escape.Name(returned.Job))
		}
		switch running := found != nil && found.Assessment != nil; {
		case err == nil:
			known = now
			stopped = false
			if err := statedir.Write(filepath.Join(d.Dir(), statedir.Discovered), known); err != nil {
				return "", found, err
			}
		case running:
			return "", found, err
		case !have || !stopped:
			return "", found, d.explainMissingJob(d.lookUp(ctx), o.InRelease, err)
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
	if fresh && created != "" && !stopped && !progress.Planned {
		return path, found, d.reconfigure(ctx, path, created, progress)
	}
	return path, found, nil
}

// checkJob refuses a declaration for another job than the one that this migration has stopped.
// Every step would take that job for the old one, and advise to stop it.
func (d *Declaration) checkJob(known statetopic.Discovered) error {
	past := session.History(d.Dir())
	old := &journal.JobStop{Job: known.Job, Name: known.JobName}
	if past.Stop != nil {
		old = past.Stop.Stop
	} else if !past.Progress.Planned {
		return nil
	}
	return d.checkSameJob(old, "the journal in "+d.Dir())
}

// checkSameJob refuses a declaration that names another job than old. owner names what has recorded the old job.
func (d *Declaration) checkSameJob(old *journal.JobStop, owner string) error {
	flink := d.file.Flink
	named := cmp.Or(flink.Resource, flink.Job, flink.Name)
	recorded := cmp.Or(old.Name, old.Job)
	if flink.Resource != "" && !old.REST {
		recorded = old.Resource
	}
	isConfirmed := flink.Name != "" && flink.Name == old.Name
	if recorded == "" || isConfirmed || slices.Contains([]string{"", old.Resource, old.Name, old.Job}, named) {
		return nil
	}
	return fmt.Errorf("flink: %s belongs to job %s, and not to %s. Keep that job here, and give the other one a migration of its own. "+
		"If it is the same job, which a rollback has given a new id, name or resource, also set flink.name to %q",
		owner, escape.Name(recorded), escape.Name(named), old.Name)
}

// checkSavedJob refuses a declaration for another job than the one that a connector in service has replaced.
// That job would count as replaced too.
func (d *Declaration) checkSavedJob(known statetopic.Discovered) error {
	old := &journal.JobStop{Job: known.Job, Name: known.JobName, Resource: known.JobResource}
	if err := d.checkSameJob(old, "connector "+known.Connector.Name); err != nil {
		return config.InFile(d.path, err)
	}
	return nil
}

// progress returns how far the migration in the state directory has come.
func (d *Declaration) progress() history.Progress {
	past := session.History(d.Dir())
	if past.Err != nil {
		// The steps report a journal that cannot be read, and a rollback must still get its file.
		return history.Progress{Started: true, Planned: true}
	}
	progress := past.Progress
	if past.Stop != nil && d.file.Connector.File == "" { // the cutover may have reused the connector of a lost journal
		progress.Created = cmp.Or(progress.Created, past.Stop.Connector)
	}
	return progress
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

// discover finds out what [Init] would. created is the connector that may exist already, or "".
func (d *Declaration) discover(ctx context.Context, created string) (statetopic.Discovered, *Discovery, error) {
	setup := d.setup()
	setup.Connector = cmp.Or(setup.Connector, created) // the job may have another name by now
	n := newInitializer(d.path, setup, d.o)
	n.declared = true
	n.created = created
	n.declaredTopics = d.file.Topics
	n.overrides = d.file.Connector.Config
	n.m.Kube = d.file.Kube
	n.m.SharedTargets = d.file.SharedTargets
	found, err := n.discover(ctx)
	if err != nil {
		return statetopic.Discovered{}, found, err
	}
	if found.Manifest != "" {
		return statetopic.Discovered{}, found, hint.Blockedf("%s does not exist yet: create it from the generated manifest", setup.ConnectorResource)
	}
	f := n.m.File
	if setup.TopicPattern != "" {
		f.Topics = nil // the plan has those that the job reads when it stops
	}
	if !found.Renames {
		f.Rename = nil // as a later run reads it, so that both write the same file
	}
	now := statetopic.Discovered{
		Job: f.Flink.Job, JobName: f.Flink.Name,
		Connector: statetopic.Copy{Name: f.Connector.Name, Config: found.Connector.Config, Topics: f.Topics, Rename: f.Rename},
	}
	if !yarn.IsTrackingURL(setup.Flink) {
		_, now.Application = yarn.SplitTrackingURL(f.Flink.REST)
	}
	if setup.ConnectorResource != "" {
		now.Connector.Config = map[string]string{} // the resource holds it
	}
	return now, found, nil
}

// reconfigure gives the config of a migration file to the STOPPED connector that a failed stop or a
// rollback has left. The checks would refuse its earlier config.
func (d *Declaration) reconfigure(ctx context.Context, path, created string, seen history.Progress) error {
	m, err := config.Read(path)
	if err != nil || m.Connector.Name != created || m.Connector.Resource != "" {
		return err
	}
	release, err := statedir.TakeLock(ctx, d.Dir(), created, program.User())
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
