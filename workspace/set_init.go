package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A FoundJob is what [Set.Init] has done about a Flink job.
type FoundJob struct {
	// Flink is the URL of the job's cluster, without a password.
	Flink string          `json:"flink,omitempty"`
	ID    flinkrest.JobID `json:"jobId,omitempty"`
	Name  string          `json:"jobName,omitempty"`
	// Reason says why the job needs no new migration, or cannot have one.
	Reason string `json:"reason,omitempty"`
	// Discovery is what [Init] returns. It is nil unless this call has written the migration.
	Discovery *Discovery `json:"discovery,omitempty"`
}

// Init writes a migration, as [Init] does, for each job of the Flink clusters whose records are found on the target.
// flinks are the URLs of JobManagers, of YARN ResourceManagers or of YARN applications. The ResourceManagers of one cluster count as one.
// The setup needs Source, Target and Connect, and usually has Attest. It must leave out Flink, Job, and the other
// fields that describe one job or one connector.
//
// Init creates the directory if needed, and writes the attestations to shared.yaml. If that file has
// others, it writes them to each new migration. It never overwrites a file, so
// another call adds only what is new. A migration's subdirectory and its connector are named after the job.
// If the job's name is not ASCII, the name of its first topic is added.
//
// There is a result for each job. A job that copies a topic to several topics of the target has a migration and a
// result for each copy, if it has a sink for each and no other job may read that topic. Otherwise a person must name the target.
// A person must also name it if a job without a migration may pass the records on to the target from a third cluster.
// A job never gets more copies of a topic than it has sinks for it.
// The result of a job without a migration has the job's name, and no Path. A [FoundJob.Reason] is not an error.
//
// A Flink cluster or a migration file that cannot be read has a result with an error, which Init's error wraps too.
// There are no results if the setup is wrong, or if the workers or the target cannot be reached.
func (s Set) Init(ctx context.Context, setup Setup, flinks ...string) ([]Result[FoundJob], error) {
	run := setInit{Set: s, o: s.Options.internal(), setup: setup, sourceIDs: map[string]string{}}
	if err := run.checkServers(ctx, flinks); err != nil {
		return nil, err
	}
	unlock, err := s.lock(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if run.hasOwnAttest, err = config.WriteShared(s.Dir, (*config.ShortAttest)(setup.Attest)); err != nil {
		return nil, err
	}
	if err := run.readMigrations(ctx); err != nil {
		return nil, err
	}
	jobs := run.assessJobs(ctx, flinks)
	run.dropOtherRegions(ctx, jobs)
	var copies []*jobCopy
	for _, job := range jobs {
		if job.assessment == nil {
			run.results = append(run.results, job.Result)
		} else {
			copies = append(copies, job.split(slices.Concat(run.onTarget, jobs))...)
		}
	}
	if len(copies) > 0 {
		run.relays = run.first.findRelays(ctx, run.unexplained(jobs))
	}
	for _, c := range copies { // one after another, so that no name depends on timing
		run.place(c, slices.Concat(run.onTarget, copies))
	}
	parallel.Each(len(copies), initsAtOnce, func(i int) { run.write(ctx, copies[i]) })
	for _, c := range copies {
		run.results = append(run.results, c.Result)
	}
	return run.results, failure(run.results)
}

// initsAtOnce limits the Flink clusters, the jobs of one cluster, and the migrations that are handled at a time.
const initsAtOnce = 6

// setInit is one call of [Set.Init].
type setInit struct {
	Set
	o      session.Options
	setup  Setup
	first  *initializer // has the setup's clusters
	target string       // the cluster's id, because its brokers can be written in many ways
	// hasOwnAttest means that the shared file does not have the setup's attestations.
	hasOwnAttest bool
	relays       []relay
	sourceIDs    map[string]string // the ids of the migrations' source clusters, by their brokers
	// migrations holds the old and the new ones, and onTarget holds the old ones for this target.
	migrations, onTarget []*jobCopy
	taken                []string // the names of directories and connectors
	results              []Result[FoundJob]
}

// A jobCopy is what one migration replaces or would replace: a job, or one of the job's copies.
type jobCopy struct {
	Result[FoundJob]
	// targets maps each source topic to its topic on the target, or to "" if that is not known.
	targets map[string]string
	// absent is set for a migration whose job has not been found running.
	absent bool
	// hasOtherSource is set for a migration whose source is not known to be the setup's.
	hasOtherSource bool

	// These describe a running job. Only a job that copies between the clusters has an assessment, and
	// a setup.Connector. That name has no number until the migration is written.
	setup      Setup
	vertices   []flinkrest.Vertex
	assessment *assess.Result
	// unmatched is the assessment of a running job whose records are not on the target.
	unmatched *assess.Result
	// graph is nil unless the job was assessed.
	graph *jobgraph.Graph
}

func (c *jobCopy) isOfSameJob(other *jobCopy) bool {
	return yarn.Identity(c.Value.Flink) == yarn.Identity(other.Value.Flink) && c.Value.ID == other.Value.ID
}

// checkServers fails once for what would fail for every job.
func (run *setInit) checkServers(ctx context.Context, flinks []string) error {
	s := run.setup
	ofOneJob := s.Flink + s.Job + s.FlinkResource + s.Connector + s.ConnectorResource + s.TopicPattern + s.Group + s.SourceCluster + s.Savepoint + s.Start
	if len(flinks) == 0 || ofOneJob+string(s.Naming) != "" || len(s.Rename) > 0 { // check refuses the other fields
		return hint.Usagef("[[Set.Init needs the URL of each JobManager as an argument||--all needs --flink]], and takes nothing that describes one job: " +
			"[[Setup.Flink, ||]]{set:Setup.Job}, {set:Setup.FlinkResource}, {set:Setup.Connector}, {set:Setup.ConnectorResource}, {set:Setup.Rename}, " +
			"{set:Setup.TopicPattern}, {set:Setup.Naming}, {set:Setup.Group}, {set:Setup.SourceCluster}, {set:Setup.Start} or {set:Setup.Savepoint}")
	}
	s.Job = "any"
	var n *initializer
	for _, address := range flinks { // a malformed URL could show its password in a result
		s.Flink = address
		n = newInitializer("", s, run.o)
		if err := n.check(); err != nil {
			return err
		}
	}
	workers, err := n.ImpatientWorkers(n.m.Connect)
	if err != nil {
		return err
	}
	defer workers.CloseIdleConnections()
	connectors, err := workers.Connectors(ctx)
	if err != nil {
		return err
	}
	run.first = n
	run.taken = append(connectors, "state")
	run.target, err = preflight.ClusterID(ctx, n.m.TargetCluster.Options()...)
	return err
}

// readMigrations reads the directory's migrations.
func (run *setInit) readMigrations(ctx context.Context) error {
	members, err := run.open()
	ids := map[string]string{} // by brokers
	for _, file := range members {
		c := &jobCopy{Name: file.Name, Path: file.Path, targets: map[string]string{}, absent: true}
		// A file that still has a TODO may not be valid, but it shows its job and its topics.
		m := &config.Migration{}
		_, invalid := config.Read(c.Path, func(decoded *config.Migration) { m = decoded })
		brokers := fmt.Sprint(m.Target.Bootstrap)
		if m.Path == "" {
			c.Err = invalid
		} else if _, asked := ids[brokers]; !asked {
			ids[brokers], c.Err = preflight.ClusterID(ctx, m.TargetCluster.Options()...)
		}
		c.hasOtherSource = m.Path != "" && !run.isSource(ctx, m)
		if operator := run.o.OperatorOf(ctx, m); operator != nil {
			state, _ := operator.State(ctx) // otherwise the job is recognized by its topics
			m.Job = state.Job
		}
		c.Value = FoundJob{Flink: m.Flink.REST, ID: m.Job.ID, Name: m.Job.Name}
		for _, topic := range m.Topics {
			c.targets[topic], _ = preflight.TargetTopic(m.Config, topic) // it stays unknown if a resource holds the config
		}
		maps.Copy(c.targets, m.Rename)
		run.taken = append(run.taken, c.Name, m.Connector.Name)
		run.migrations = append(run.migrations, c)
		if cmp.Or(ids[brokers], run.target) == run.target {
			run.onTarget = append(run.onTarget, c)
		}
		if c.Err != nil {
			run.results = append(run.results, c.Result)
		}
	}
	return err
}

// assessJobs assesses the jobs of all Flink clusters at the addresses.
func (run *setInit) assessJobs(ctx context.Context, addresses []string) []*jobCopy {
	flinks := collect.SortedUnique(run.o.JobManagers(ctx, config.Access(run.setup.FlinkLogin), addresses...))
	byCluster := make([][]*jobCopy, len(flinks))
	parallel.Each(len(flinks), initsAtOnce, func(i int) { byCluster[i] = run.assessCluster(ctx, flinks[i]) })
	return slices.Concat(byCluster...)
}

// unexplained returns the running jobs that neither copy between the clusters, nor have a migration.
func (run *setInit) unexplained(jobs []*jobCopy) (others []otherJob) {
	for _, job := range jobs {
		if job.unmatched != nil && len(run.migrationsOf(job)) == 0 {
			others = append(others, otherJob{job.setup.Flink, job.unmatched})
		}
	}
	return others
}

// migrationsOf returns the migrations of a job, for any clusters.
func (run *setInit) migrationsOf(job *jobCopy) []*jobCopy {
	return collect.Without(run.migrations, func(m *jobCopy) bool { return !job.isOfSameJob(m) })
}

// assessCluster assesses the jobs of a Flink cluster. A cluster that fails is returned in their place.
func (run *setInit) assessCluster(ctx context.Context, url string) []*jobCopy {
	written, _ := config.WithoutPasswords(config.FlinkPasswordVariable, url)
	var jobs []flinkrest.JobSummary
	client, err := config.Access(run.setup.FlinkLogin).FlinkClient(url, flinkrest.WithRetry(flinkrest.RetryPolicy{Budget: session.FirstAnswer}))
	if err == nil {
		jobs, err = session.ListAllJobs(ctx, client)
	}
	if err != nil {
		return []*jobCopy{{Name: written[0], Err: err}}
	}
	found := make([]*jobCopy, len(jobs))
	parallel.Each(len(jobs), initsAtOnce, func(i int) {
		c := &jobCopy{setup: run.setup, targets: map[string]string{}}
		c.Name = jobs[i].Name
		c.Value = FoundJob{Flink: written[0], ID: jobs[i].ID, Name: c.Name}
		c.setup.Flink = url
		c.setup.Job = string(c.Value.ID)
		found[i] = c
		switch own := run.migrationsOf(c); {
		case !jobs[i].State.Ended():
			c.Err = run.assess(ctx, c)
		case len(own) > 0:
			run.yield(c, own[0])
		default:
			c.Value.Reason = fmt.Sprintf("no migration: the job is %s, and only a running job can be assessed", jobs[i].State)
		}
	})
	return found
}

// assess finds out whether a job copies between the clusters, unless the job has its migration.
func (run *setInit) assess(ctx context.Context, c *jobCopy) error {
	n := newInitializer("", c.setup, run.o)
	if err := n.check(); err != nil {
		return err
	}
	c.vertices = n.JobHealth(ctx, n.m).Vertices
	for _, old := range run.onTarget {
		if c.isOfSameJob(old) {
			old.absent = false
			if jobgraph.Of(c.vertices, nil).Surplus() == nil { // otherwise a kill may have come between two of its migrations
				run.yield(c, old)
				return nil
			}
		}
	}
	r, err := n.Assess(ctx, n.m, nil)
	if errors.Is(err, assess.ErrNotRunning) {
		c.Value.Reason = "no migration: " + err.Error()
		return nil
	}
	if err != nil {
		return err
	}
	copies := false
	for _, t := range r.Topics {
		c.targets[t.Source] = t.Target
		copies = copies || t.Compared > 0 || t.Transforms || len(t.Candidates) > 1 // a SQL format can transform every value
	}
	if own := run.migrationsOf(c); !copies && len(own) > 0 {
		run.yield(c, own[0])
		return nil
	}
	if !copies {
		c.unmatched = r
	}
	if !copies || r.Verdict == assess.CannotBeReplaced {
		c.Value.Reason = refusal(r, "", hint.Textf("no migration")).Error()
		return nil
	}
	c.assessment = r
	c.graph = jobgraph.Of(c.vertices, r.SourceTopics)
	name := r.JobName
	if len(name) > utf8.RuneCountInString(name) { // connectorName keeps only ASCII, so little may be left
		name += " " + r.Topics[0].Source
	}
	c.setup.Connector = connectorName(name)
	return nil
}

// split returns each copy of a job that writes a topic to several topics of the target. It returns the job itself
// unless each of those topics has a sink of this job, and cannot have been written by one of the other jobs.
func (c *jobCopy) split(others []*jobCopy) (copies []*jobCopy) {
	for _, t := range c.assessment.Topics {
		mayRead := func(other *jobCopy) bool {
			_, reads := other.targets[t.Source]
			mayCopy := reads || other.Err != nil
			return mayCopy && !c.isOfSameJob(other)
		}
		if c.graph.SinksOf(t.Source) != len(t.Candidates) || slices.ContainsFunc(others, mayRead) {
			copies = nil
			break
		}
		for i, target := range t.Candidates {
			if i == len(copies) {
				copies = append(copies, &jobCopy{Result: c.Result, setup: c.setup, graph: c.graph, targets: map[string]string{}})
			}
			copies[i].targets[t.Source] = target
		}
	}
	if len(copies) < 2 {
		return []*jobCopy{c}
	}
	return copies
}

// place names the migration of a copy, unless one of the other migrations or jobs may make that copy.
func (run *setInit) place(c *jobCopy, others []*jobCopy) {
	if i := slices.IndexFunc(others, c.overlaps); i >= 0 {
		run.yield(c, others[i])
		return
	}
	for _, topic := range collect.SortedKeys(c.targets) {
		earlier := collect.Without(run.migrationsOf(c), func(m *jobCopy) bool {
			_, copies := m.targets[topic]
			return !copies && len(m.targets) > 0 // a migration with a topic pattern lists no topics
		})
		if sinks := c.graph.SinksOf(topic); sinks > 0 && len(earlier) >= sinks {
			c.Value.Reason = fmt.Sprintf("no migration: the job has %s for topic %s, and %s already replaces it. Its records are also on this target, "+
				"so another job passes them on. If the job writes to this target, delete that migration, and run init again",
				english.Count(sinks, "sink"), topic, earlier[0].Path)
			return
		}
	}
	c.Name = c.setup.Connector
	for i := 2; slices.Contains(run.taken, c.Name); i++ {
		c.Name = fmt.Sprintf("%s-%d", c.setup.Connector, i)
	}
	c.Path = run.locate(c.Name).Path
	run.taken = append(run.taken, c.Name)
	run.migrations = append(run.migrations, c)
}

// overlaps reports whether two different copies may write the same target topic.
func (c *jobCopy) overlaps(other *jobCopy) bool {
	mayBeEarlierRun := other.absent && other.Value.Name == c.Value.Name
	for topic, target := range c.targets {
		theirs, reads := other.targets[topic]
		if copiesOtherTopic := other.hasOtherSource || !reads; copiesOtherTopic && c.hasOtherProducers(topic) {
			continue
		}
		if target != "" && slices.Contains(slices.Collect(maps.Values(other.targets)), target) {
			return other != c
		}
		same := target == theirs
		if target == "" || theirs == "" {
			same = mayBeEarlierRun || c.isOfSameJob(other)
		}
		if reads && same {
			return other != c
		}
	}
	// Only its name says whose migration a file without topics may be.
	return len(other.targets) == 0 && strings.HasPrefix(other.Name, c.setup.Connector) && other.absent
}

// yield leaves a copy to another migration or job.
func (run *setInit) yield(c, other *jobCopy) {
	job := &c.Value
	alone := fmt.Sprintf("run init for only this job, with the file %s and the connector name NAME", run.locate("NAME").Path)
	switch {
	case c.isOfSameJob(other):
		c.Name = other.Name
		c.Path = other.Path
		job.Reason = "the migration exists"
	case other.absent:
		job.Reason = fmt.Sprintf("no migration: %s may have the same topics. If that is this job's migration, as after a rollback, "+
			"set flink.job to %s and flink.rest to %s there. Otherwise %s", other.Path, job.ID, job.Flink, alone)
	default:
		job.Reason = fmt.Sprintf("no migration: job %s (%q) may write the same target topic, or one job may pass the other's records on. "+
			"No record shows which job has written it. If this job's source and sink have these brokers, %s. "+
			"If the jobs copy different clusters, list their target topic in sharedTargets", other.Value.ID, other.Value.Name, alone)
	}
}

// write writes the migration of a copy that has not yielded.
func (run *setInit) write(ctx context.Context, c *jobCopy) {
	if c.Value.Reason != "" {
		return
	}
	c.setup.Connector = c.Name
	n := newInitializer(c.Path, c.setup, run.optionsOf(c.Name).internal())
	n.m.Shared = "../" + config.SharedFileName
	n.hasOwnAttest = run.hasOwnAttest
	n.relays = run.relays
	n.found.Assessment = c.assessment
	if c.assessment == nil { // one of several copies, which is assessed with its own targets
		n.Rename = c.targets
	}
	n.copies = map[string][]string{}
	for _, sibling := range run.migrations {
		if c.isOfSameJob(sibling) {
			for _, topic := range slices.AppendSeq([]string{jobgraph.Siblings}, maps.Keys(sibling.targets)) {
				n.copies[topic] = append(n.copies[topic], sibling.Name)
			}
		}
	}
	found, err := n.run(ctx)
	c.Err = hint.Next(err, "{again}, or init for only this job, with {set:Setup.Job} %s", c.Value.ID)
	if err == nil {
		c.Value.Discovery = found
	} else {
		c.Path = ""
	}
}
