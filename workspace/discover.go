package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// defaultConnector is the connector's name if neither the setup nor the job's name gives one.
const defaultConnector = "flink-to-mm2"

// defaultAlias is the alias of the source if the setup gives none.
const defaultAlias = "source"

// findApplication replaces the address of a YARN ResourceManager with the tracking URL of the job's application.
func (n *initializer) findApplication(ctx context.Context) error {
	if n.copies != nil || n.Flink == "" { // a set has found its applications already
		return nil
	}
	if yarn.IsTrackingURL(n.Flink) {
		n.flinks = []string{n.Flink}
		return nil
	}
	n.flinks = n.JobManagers(ctx, n.m.Flink.Access, n.Flink)
	if slices.Equal(n.flinks, []string{n.Flink}) {
		return nil
	}
	hasJob := make([]bool, len(n.flinks))
	failures := make([]error, len(n.flinks))
	parallel.Each(len(n.flinks), initsAtOnce, func(i int) {
		client, err := n.m.Flink.FlinkClient(n.flinks[i], flinkrest.WithRetry(flinkrest.RetryPolicy{Budget: session.FirstAnswer}))
		if err != nil {
			return
		}
		jobs, err := session.ListJobs(ctx, client)
		failures[i] = err
		hasJob[i] = slices.ContainsFunc(jobs, func(job flinkrest.JobSummary) bool { return job.ID == n.m.Job.ID || job.Name == n.Job })
	})
	var found []string
	for i, url := range n.flinks {
		if hasJob[i] {
			found = append(found, url)
		}
	}
	shown, _ := config.WithoutPasswords(config.FlinkPasswordVariable, found...)
	switch failure := cmp.Or(failures...); {
	case len(found) == 0 && failure != nil: // otherwise it does not matter that another team's application does not answer
		return fmt.Errorf("job %q was not found, and may be on a cluster that cannot be read: %w", n.Job, failure)
	case len(found) == 0:
		return hint.Usagef("{set:Setup.Job}: none of YARN's %s runs job %q: {run:assess} lists the jobs. "+
			"YARN may hide an application from a user without the permission VIEW_APP", english.Count(len(n.flinks), "Flink application"), n.Job)
	case len(found) > 1:
		return hint.Usagef("{set:Setup.Flink}: several YARN applications run job %q, so give the tracking URL of one: %s", n.Job, english.List(shown, 5))
	}
	n.Flink = found[0]
	n.m.Flink.REST = found[0]
	return nil
}

// fromRunningJob assesses the job, and completes the migration and the template from the result.
func (n *initializer) fromRunningJob(ctx context.Context) error {
	m, t := n.m, &n.template
	var err error
	r := n.found.Assessment // a set has assessed most jobs already
	if r == nil {
		r, err = n.Assess(ctx, m, n.Rename)
	}
	if errors.Is(err, assess.ErrNotRunning) {
		if restarting := n.checkRestarts(ctx, err); restarting != nil {
			return restarting
		}
	}
	if err != nil {
		return err
	}
	describedTwice := n.Savepoint != "" || n.Naming != ""
	n.found.Assessment = r
	r.Topics = slices.DeleteFunc(r.Topics, func(topic assess.Topic) bool { // a sibling has it
		return n.copies != nil && !slices.Contains(n.copies[topic.Source], n.Connector)
	})
	if r.Verdict != assess.CannotBeReplaced && n.flinks != nil {
		n.relays = n.findRelays(ctx, n.otherJobsOf(ctx, n.flinks))
	}
	n.askWhoWrites(r)
	for _, topic := range r.Topics {
		m.Topics = append(m.Topics, topic.Source)
		if topic.Target == "" {
			n.unknownTargets = append(n.unknownTargets, topic.Source)
		}
	}
	if err := n.checkRestarts(ctx, nil); err != nil {
		return err
	}
	notOnSource := slices.IndexFunc(r.Topics, func(topic assess.Topic) bool { return topic.SourcePartitions == 0 })
	configIsElsewhere := n.declared || n.ConnectorResource != ""
	switch {
	case r.Verdict == assess.CannotBeReplaced:
		return refusal(r, "", hint.Textf("MirrorMaker 2 cannot replace job %q", r.JobName))
	case notOnSource >= 0:
		return refusal(r, r.Topics[notOnSource].Source, hint.Textf("a topic of the job was not found on the source cluster, so no file was written"))
	case len(r.Topics) > 0 && describedTwice:
		return hint.Usagef("{set:Setup.Flink}: the running job shows its topics, and cutover takes the savepoint: " +
			"leave out {set:Setup.Savepoint} and {set:Setup.Naming}")
	case len(n.unknownTargets) > 0 && configIsElsewhere:
		return refusal(r, n.unknownTargets[0], hint.Textf("the connector's config needs {set:Setup.Rename} for %s", english.Few(n.unknownTargets)))
	case len(r.Topics) == 0:
		if err := n.fromSavepoint(ctx); err != nil {
			return err
		}
	}
	if t.Isolation != "" && r.Isolation != "" && t.Isolation != r.Isolation {
		return hint.Usagef("{set:Setup.Isolation} is %s, but aborted records show that the job uses %s: leave it out", t.Isolation, r.Isolation)
	}
	m.Flink.Job = string(r.JobID)
	m.Flink.Name = r.JobName
	if err := n.findResource(ctx, r); err != nil {
		return err
	}
	if n.Attest != nil && n.SavepointDir == "" && r.SavepointDirectory == "" && m.Flink.Resource == "" { // otherwise a person fills it in
		return hint.Usagef("{set:Setup.SavepointDir}: missing: the Flink cluster has no default savepoint directory, " +
			"so give one that Flink can write and this process can read")
	}
	transactional := slices.ContainsFunc(r.Topics, func(topic assess.Topic) bool { return topic.Transactional })
	unsampled := len(r.Topics) == 0 && n.Attest == nil
	t.Isolation = cmp.Or(t.Isolation, r.Isolation)
	n.asksIsolation = t.Isolation == "" && (transactional || unsampled)
	if n.asksIsolation && n.existing != nil { // the dry run compares the resource's level with the answer
		level, _ := preflight.ConsumerValue(n.existing.Config, mm2config.KeyIsolation)
		t.Isolation = offsetmap.Isolation(level)
	}
	t.Tasks = cmp.Or(t.Tasks, min(r.Parallelism, len(r.Positions)))
	m.Connector.Name = cmp.Or(m.Connector.Name, connectorName(r.JobName))

	if len(r.Topics) == 0 {
		return nil
	}
	t.Naming = preflight.AliasInFront
	if slices.ContainsFunc(r.Topics, func(topic assess.Topic) bool { return topic.Target != t.SourceAlias+"."+topic.Source }) {
		t.Naming = preflight.KeepNames
	}
	m.Rename = map[string]string{}
	for _, topic := range r.Topics {
		renames := topic.Target != "" && topic.Target != topic.Source
		if renames && t.Naming == preflight.KeepNames {
			m.Rename[topic.Source] = topic.Target
		}
	}
	for topic := range n.Rename {
		if !slices.Contains(m.Topics, topic) && !slices.Contains(n.declaredTopics, topic) {
			return hint.Usagef("{set:Setup.Rename}: the job does not read topic %s; it reads %s", topic, english.List(m.Topics, 3))
		}
	}
	return nil
}

// checkPattern compares the topic pattern, if there is one, with the job's topics and the source's.
func (n *initializer) checkPattern(ctx context.Context) error {
	m := n.m
	if n.TopicPattern == "" || n.Start != "" {
		return nil
	}
	pattern, _, err := mm2config.CompileJobPattern(n.TopicPattern)
	switch {
	case err != nil:
		return hint.Usagef("{set:Setup.TopicPattern}: %v", err)
	case !slices.ContainsFunc(m.Topics, pattern.Matches):
		return hint.Usagef("{set:Setup.TopicPattern}: %s matches none of the job's topics, %s: it must match a whole name",
			n.TopicPattern, english.List(m.Topics, 3))
	case len(m.Rename) > 0:
		return hint.Usagef("{set:Setup.TopicPattern}: the job renames %s, and a connector that renames topics cannot name or create later ones. "+
			"Only a common prefix that ends with a dot works: for dc1.TOPIC, give dc1 as {set:Setup.SourceAlias}. Otherwise leave out the pattern",
			english.List(collect.SortedKeys(m.Rename), 3))
	}
	return m.SourceCluster.Ask(ctx, func(admin *kadm.Client) error {
		source, err := kafkaread.Topics(ctx, admin)
		unread := slices.DeleteFunc(collect.SortedKeys(source.Topics), func(topic string) bool {
			return source.Topics[topic].Internal || !pattern.Matches(topic) || slices.Contains(m.Topics, topic)
		})
		if err == nil && len(unread) > 0 {
			err = hint.Usagef("{set:Setup.TopicPattern}: %s also matches %s, which the job does not read: "+
				"give the job's own pattern, or wait until the job has discovered every topic", n.TopicPattern, english.List(unread, 3))
		}
		return err
	})
}

var nameWord = regexp.MustCompile(`[a-z0-9]+`)

// connectorName derives a name that needs no escaping in a URL, a shell or a metric.
func connectorName(job string) string {
	const longest = 64
	name := strings.Join(nameWord.FindAllString(strings.ToLower(job), -1), "-")
	return cmp.Or(strings.TrimRight(name[:min(len(name), longest)], "-"), defaultConnector)
}

// refusal returns an error with the first reason for the verdict, and its fix. Unless topic is empty,
// the reason is about that topic.
func refusal(r *assess.Result, topic string, what hint.Text) error {
	for _, reason := range r.Reasons {
		if reason.Verdict == r.Verdict && reason.Topic == cmp.Or(topic, reason.Topic) {
			return hint.Fix(hint.Blockedf("%s: %s", what, reason.Text), "%s", reason.Fix)
		}
	}
	return hint.Blockedf("%s", what)
}

// savedJob takes topics and tasks from the savepoint, if there is one, and returns its positions.
func savedJob(ctx context.Context, m *config.Migration, t *preflight.Template) ([]offsetmap.Position, error) {
	p := m.Positions
	if p.Savepoint == "" {
		return nil, nil
	}
	snapshot, err := session.ReadSavepoint(ctx, p.Savepoint, p.PathMap, p.Cluster, flinkstate.WithoutHashes())
	if err != nil {
		return nil, hint.Errorf("{set:Setup.Savepoint}: %w", err)
	}
	sources, err := snapshot.Select(p.Operator)
	if err != nil {
		return nil, err
	}
	m.Topics = sources.Topics()
	if len(m.Topics) == 0 {
		return nil, flinkstate.ErrNoPosition
	}
	positions := sources.Positions()
	widest := slices.MaxFunc(sources, func(a, b flinkstate.Source) int { return cmp.Compare(a.Parallelism, b.Parallelism) })
	t.Tasks = cmp.Or(t.Tasks, min(widest.Parallelism, len(positions)))
	return positions, nil
}

// committedJob returns what the job's group, if one is named, has committed on the source.
func committedJob(ctx context.Context, m *config.Migration) ([]offsetmap.Position, error) {
	if m.Positions.Group == "" {
		return nil, nil
	}
	var group *flinkstate.Group
	read := func(admin *kadm.Client) (err error) {
		group, err = flinkstate.NewGroupReader(admin).Read(ctx, m.Positions.Group, m.Topics...)
		return err
	}
	switch err := m.SourceCluster.Ask(ctx, read); {
	case err == nil:
		return group.Positions, nil
	case !errors.Is(err, flinkstate.ErrNoGroup) && !errors.Is(err, flinkstate.ErrNoCommit):
		return nil, err
	case m.TargetCluster.Ask(ctx, read) == nil:
		return nil, swapped("group "+m.Positions.Group+" has committed offsets on the target, but not on the source",
			"; or, if that is not the job's group, without {set:Setup.Group}")
	case m.Positions.From == "group":
		return nil, err
	default: // a job need not commit offsets; plan explains the consequences
		return nil, nil
	}
}

// checkDirection refuses a savepoint whose offsets fit the target but not the source. If they
// fit neither, plan reports that for each partition.
func checkDirection(ctx context.Context, m *config.Migration, positions []offsetmap.Position) error {
	if len(positions) == 0 {
		return nil
	}
	beyond := -1
	measure := func(admin *kadm.Client) error {
		ranges, err := kafkaread.Ranges(ctx, admin, m.Topics...)
		beyond = slices.IndexFunc(positions, func(p offsetmap.Position) bool {
			return p.Next.Compare(ranges[p.TopicPartition].End) > 0 // no offset is before every offset
		})
		return err
	}
	if err := m.SourceCluster.Ask(ctx, measure); err != nil || beyond < 0 {
		return err
	}
	p := positions[beyond]
	if fits := m.TargetCluster.Ask(ctx, measure) == nil && beyond < 0; fits {
		return swapped(fmt.Sprintf("the job has read %s up to offset %s, which exists on the target but not on the source", p.TopicPartition, p.Next),
			"; or, if the job copies from this target to a third cluster, with those two clusters")
	}
	return nil
}

// swapped reports that source and target are swapped.
func swapped(evidence, otherwise string) error {
	return hint.Blockedf("source and target look swapped: %s\n  -> run it again with {set:Setup.Source} and {set:Setup.Target} exchanged"+otherwise, evidence)
}

// survey completes the template from the savepoint, the clusters and the workers, and
// validates the resulting config.
func (n *initializer) survey(ctx context.Context) error {
	m, t, d := n.m, &n.template, n.found
	positions, err := savedJob(ctx, m, t)
	if err != nil {
		return err
	}
	n.LogProperties(m.SourceCluster, m.TargetCluster)

	committed, err := committedJob(ctx, m)
	if err != nil {
		return err
	}
	if len(m.Topics) == 0 {
		m.Topics = session.TopicsOf(committed)
	}
	if n.Start != "" && n.TopicPattern != "" {
		if err := n.addPatternTopics(ctx); err != nil {
			return err
		}
	}
	t.Topics = m.Topics
	t.Isolation = cmp.Or(t.Isolation, offsetmap.ReadUncommitted)
	if len(m.Rename) > 0 {
		t.Naming = cmp.Or(t.Naming, preflight.KeepNames)
	}
	t.TopicPattern = n.TopicPattern
	if err := n.checkPattern(ctx); err != nil {
		return err
	}

	var source, target kafkaread.Cluster
	if d.Assessment != nil {
		positions = append(positions, d.Assessment.Positions...)
	}
	if err := m.SourceCluster.Ask(ctx, func(admin *kadm.Client) (err error) {
		source, err = n.surveySource(ctx, admin)
		return err
	}); err != nil {
		return err
	}
	if err := m.TargetCluster.Ask(ctx, func(admin *kadm.Client) (err error) {
		target, err = surveyTarget(ctx, admin, t)
		return err
	}); err != nil {
		return err
	}
	if source.ClusterID == target.ClusterID {
		return hint.Usagef("source and target are the same cluster, %s", source.ClusterID)
	}
	if err := checkDirection(ctx, m, positions); err != nil {
		return err
	}
	d.SourceID = source.ClusterID
	d.TargetID = target.ClusterID
	if err := n.generateConfig(ctx); err != nil {
		return err
	}
	for _, topic := range m.Topics {
		name, err := preflight.TargetTopic(d.Connector.Config, topic)
		if err != nil {
			return err
		}
		name = cmp.Or(m.Rename[topic], name)
		one := discoveredTopic{topic, len(source.Topics[topic].Partitions), name, len(target.Topics[name].Partitions)}
		if one.Partitions > one.TargetPartitions && d.Assessment == nil && n.Start == "" { // otherwise the checks report it
			n.Warnf("%s needs %s on the target, but has %d: no plan can be made until you fix that",
				name, english.Count(one.Partitions, "partition"), one.TargetPartitions)
		}
		d.Topics = append(d.Topics, one)
	}
	if n.Start != "" {
		return n.warnOfMissingTargets()
	}
	return nil
}

// surveySource finds the topics.
func (n *initializer) surveySource(ctx context.Context, admin *kadm.Client) (kafkaread.Cluster, error) {
	t := &n.template
	reader := "the job reads"
	if n.Start != "" {
		reader = "is to be copied"
	}
	c, err := kafkaread.Topics(ctx, admin, t.Topics...)
	for _, topic := range t.Topics {
		if why := c.Topics[topic].Err; why != nil {
			err = errors.Join(err, fmt.Errorf("topic %s, which %s: %w", topic, reader, why))
		}
	}
	return c, err
}

// surveyTarget counts the brokers, and detects the topic naming if exactly one naming matches
// all topics.
func surveyTarget(ctx context.Context, admin *kadm.Client, t *preflight.Template) (kafkaread.Cluster, error) {
	c, err := kafkaread.Topics(ctx, admin)
	t.TargetBrokers = len(c.Brokers)
	if err != nil || t.Naming != "" {
		return c, err
	}
	has := func(prefix string) bool {
		return !slices.ContainsFunc(t.Topics, func(topic string) bool { return len(c.Topics[prefix+topic].Partitions) == 0 })
	}
	const say = "use {set:Setup.Naming} keep or {set:Setup.Naming} alias to say which names the job writes to"
	switch same, prefixed := has(""), has(t.SourceAlias+"."); {
	case same && prefixed:
		return c, hint.Usagef("the topics exist both with their source names and with the prefix %q: "+say, t.SourceAlias+".")
	case same:
		t.Naming = preflight.KeepNames
	case prefixed:
		t.Naming = preflight.AliasInFront
	default:
		if _, err := kafkaread.Topics(ctx, admin, t.Topics[0]); err != nil { // a listing omits unauthorized topics
			return c, err
		}
		return c, hint.Usagef("not all of %s were found, either with these names or with the prefix %q: "+say+", or use {set:Setup.Rename}",
			english.List(t.Topics, 3), t.SourceAlias+".")
	}
	return c, nil
}

// generateConfig generates the config for the workers, and validates it with the workers and lint.
func (n *initializer) generateConfig(ctx context.Context) error {
	m, t, d := n.m, &n.template, n.found
	workers, err := n.ImpatientWorkers(m.Connect)
	if err != nil {
		return err
	}
	defer workers.CloseIdleConnections()
	n.workers = workers
	first, cancel := context.WithTimeout(ctx, session.FirstAnswer)
	defer cancel()
	info, err := workers.Info(first)
	if err != nil {
		return err
	}
	if info.KafkaClusterID == d.SourceID && !n.WorkersOnSource {
		return swapped("the workers' internal topics are on the source, but they are usually on the target",
			"; or, if they are right, with {set:Setup.WorkersOnSource}")
	}
	if info.KafkaClusterID != d.TargetID {
		n.Warnf("the workers belong to cluster %s, not to the target, so the connector config overrides the producer's brokers", info.KafkaClusterID)
		t.ProducerBootstrap = t.TargetBootstrap
		t.ProducerSecurity = t.TargetSecurity
	}
	declaredCopy := n.declared && n.Start != "" // no journal records its creation
	mayExist := m.Connector.Name == n.created || n.existing != nil || declaredCopy
	switch _, err := workers.Connector(ctx, m.Connector.Name); {
	case err == nil && mayExist:
	case err == nil:
		return hint.Usagef("connector %s already exists on the workers: choose another {set:Setup.Connector}. "+
			"If it already makes this copy, adopt it instead: give only its name, the clusters and the workers", m.Connector.Name)
	case !errors.Is(err, connectrest.ErrNotFound):
		return err
	}
	plugins, err := workers.Plugins(ctx)
	if err != nil {
		return err
	}
	if t.Version, err = (preflight.Facts{Plugins: offsetmap.Known(plugins)}).MirrorVersion(); err != nil {
		return fmt.Errorf("the workers' MirrorMaker 2 plugin: %w; check that they have the connect-mirror jars of their own Kafka version", err)
	}
	if t.ExactlyOnceWorkers, err = preflight.ExactlyOnceWorkers(ctx, workers); err != nil {
		return err
	}
	t.ExactlyOnceJob = d.Assessment != nil && d.Assessment.ExactlyOnce
	if err := n.fitConfig(ctx); err != nil {
		return err
	}
	return n.fitStrimzi(ctx, info.KafkaClusterID)
}

// lint validates a config with the workers and the linter, and stores the findings.
func (n *initializer) lint(ctx context.Context, config connectrest.Config) error {
	t, d := n.template, n.found
	validation, err := n.workers.Validate(ctx, config["connector.class"], config)
	if err != nil {
		return err
	}
	d.Kafka = t.Version.String()
	d.Findings = collect.NonNil(preflight.Lint(config, preflight.LintOptions{Version: t.Version, Keys: validation.Keys, Topics: t.Topics}))
	return preflight.Blocked(d.Findings)
}
