package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/session/shadow"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A twin is the migration of a rehearsal, which copies into scratch topics. It shares no name,
// journal or lock with the real migration, and has no access to Flink.
type twin struct {
	*session.Session
	real      *session.Session
	request   migration.PlanRequest
	positions []offsetmap.Position
	search    *delivery.Session // of the real topics
	stopped   time.Time         // when the job would have been asked to stop
}

// positionsOf returns the offsets that the request starts from. Without a savepoint, those are the current ones.
func positionsOf(ctx context.Context, s *session.Session, request migration.PlanRequest) ([]offsetmap.Position, error) {
	if request.Snapshot != nil {
		sources, err := request.Snapshot.Select(request.Source)
		return sources.Positions(), err
	}
	if s.Predecessor != nil {
		reading, err := s.Predecessor(ctx)
		return reading.In(s.Topics), err
	}
	group, err := flinkstate.NewGroupReader(kadm.NewClient(s.SourceClient)).Read(ctx, s.Positions.Group, s.Topics...)
	if err != nil {
		return nil, err
	}
	return group.Positions, nil
}

// openTwin creates the scratch topics, and returns a migration into them. Its offsets are those of
// the real request, without the evidence that the old job has stopped: the job may keep running and
// committing to its group.
func openTwin(ctx context.Context, s *session.Session, name shadow.Name, from migration.PlanRequest, positions []offsetmap.Position) (*twin, error) {
	m := *s.Migration
	m.Connector = config.ConnectorSection{Name: string(name)}
	m.State.Dir = s.PathOf(filepath.Join(statedir.Rehearsal, string(name)))
	m.Positions = config.PositionsSection{}
	m.Flink = config.FlinkSection{}
	m.Lock = config.LockSection{}
	m.GroupWindow = 0
	m.Warnings = nil
	if len(m.Topics) == 0 {
		m.Topics = session.TopicsOf(positions)
	}
	if len(m.Topics) == 0 {
		return nil, flinkstate.ErrNoPosition
	}
	kafka, err := lintOriginal(ctx, s, m.Topics)
	if err != nil {
		return nil, err
	}
	if m.Config, err = name.Config(s.Config, m.Topics, kafka); err != nil {
		return nil, hint.Blocked(err)
	}
	t := &twin{real: s, positions: positions, request: migration.PlanRequest{Source: from.Source, Acceptances: from.Acceptances}}
	var given predecessor.Reader
	if from.Snapshot != nil {
		final := *from.Snapshot
		final.Kind = flinkstate.KindStopWithSavepoint
		final.Sinks = nil // the sinks' transactions are on the real topics
		// The checks of the real migration have judged the duplicates, and the scratch topics have none.
		final.Warnings = collect.Without(final.Warnings, func(w flinkstate.Warning) bool { return w.Code == flinkstate.OffsetsMayBeStale })
		t.request.Snapshot = &final
	} else {
		next := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
		for _, p := range positions {
			next[p.TopicPartition] = p.Next
		}
		given = predecessor.Given("the positions at the rehearsal", next)
	}
	scratch, err := t.survey(ctx, name, kafka, m.Topics)
	if err != nil {
		return nil, err
	}
	if err := m.OpenState(); err != nil {
		return nil, err
	}
	s.Notef("rehearsing with connector %s and the scratch topics %s on the target", name, name.Topic("*"))
	if err := rehearsalSite(s).Create(ctx, name, scratch); err != nil {
		return nil, err
	}
	// The caller's own options are for the real migration: they may name its Flink job, locks or observers.
	o := session.Options{Tool: s.Tool, Scratch: true, StepsWith: []migration.Option{migration.WithDeliveryReader(nil), migration.WithPredecessor(given), migration.WithPartOfJob()}}
	if s.Logger != nil { // the twin logs a stop of the job too
		o.Logger = s.Logger.With("rehearsal", true)
	}
	t.Session, err = session.Open(ctx, &m, o)
	return t, err
}

// lintOriginal checks the real connector's config, and returns the workers' version. The twin's config
// replaces some keys, which would hide their errors.
func lintOriginal(ctx context.Context, s *session.Session, topics []string) (connectrest.Version, error) {
	original, o := session.WithName(s.Config, s.Connector.Name), preflight.LintOptions{Topics: topics}
	if err := s.AskWorker(ctx, s.Connect, original, &o); err != nil {
		return o.Version, err
	}
	return o.Version, preflight.Blocked(offsetmap.Accept(preflight.Lint(original, o), s.Accept))
}

// survey reads both clusters, completes the request, and returns the scratch topics to create.
func (t *twin) survey(ctx context.Context, name shadow.Name, kafka connectrest.Version, topics []string) ([]shadow.Topic, error) {
	s := t.real
	source, err := kafkaread.Topics(ctx, kadm.NewClient(s.SourceClient))
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	target, err := kafkaread.Topics(ctx, kadm.NewClient(s.TargetClient))
	if err != nil {
		return nil, fmt.Errorf("target: %w", err)
	}
	if source.ClusterID == target.ClusterID {
		return nil, hint.Blockedf("source and target are the same cluster, %s", source.ClusterID)
	}
	if t.request.Attestations, err = standIns(s.Migration, source.ClusterID, target.ClusterID); err != nil {
		return nil, err
	}
	scratch := implicitTopics(name, kafka, source, topics)
	for _, topic := range topics {
		model, err := preflight.TargetTopic(s.Config, topic)
		if err != nil {
			return nil, err
		}
		// The twin's connector would add the missing partitions, but the real one would stall.
		if text := preflight.MissingPartitions(s.Config, topic, len(source.Topics[topic].Partitions), len(target.Topics[model].Partitions)); text != "" {
			return nil, hint.Blocked(errors.New(text))
		}
		like, err := topicLike(ctx, kadm.NewClient(s.TargetClient), model)
		if err != nil {
			return nil, fmt.Errorf("read target topic %s, whose settings the scratch topic copies: %w", model, err)
		}
		like.Name = name.Topic(topic)
		scratch = append(scratch, like)
		t.request.Acceptances = append(t.request.Acceptances, waiversFor(s.Accept, model, like.Name)...)
	}
	return scratch, nil
}

// cutover runs the steps of a real cutover up to the start, and approves them itself.
func (t *twin) cutover(ctx context.Context) (*migration.CutoverResult, error) {
	s := t.real
	search, err := delivery.New(s.SourceCluster.Options(), s.TargetCluster.Options(), s.Bounds).Open()
	if err != nil {
		return nil, err
	}
	defer search.Close()
	t.search = search
	if t.request.Snapshot == nil { // a cutover stops only a Flink job, and only with a savepoint
		t.stopped = time.Now()
		t.search.ReadAhead(ctx, t.realSearch(t.positions))
	}
	approve := func(digest string) (migration.Approval, error) {
		return migration.Approval{Digest: digest, By: session.StandInName}, nil
	}
	req := migration.CutoverRequest{
		PlanRequest: t.request, Dir: t.Dir, Stopper: t, Until: migration.StageStarted,
		Read:    func(context.Context, string) (*flinkstate.Snapshot, error) { return t.request.Snapshot, nil },
		Confirm: func(_ context.Context, d *migration.Draft) (migration.Approval, error) { return approve(d.Digest) },
	}
	done, err := t.Steps.Cutover(ctx, req)
	if err == nil {
		done, err = confirmHalted(ctx, t.Session, req, done, func(_ context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
			return approve(halted.Plan.Digest)
		})
	}
	noteDoubts(t.Session, done)
	// The real job was not stopped, so the error must not say that nothing is being copied.
	if stopped, ok := errors.AsType[*migration.StoppedError](err); ok {
		err = stopped.Err
	}
	err = cmp.Or(ctx.Err(), err)
	if err == nil && done.Stage != migration.StageStarted {
		err = fmt.Errorf("%w: the plan changed before the start", migration.ErrDrift)
	}
	return done, err
}

// Stop stands in for the stop of the job. It takes about as long as the parts of the pause that the
// twin lacks: writing and reading the final savepoint, and searching the real target for the job's
// last records. The twin still starts from the earlier savepoint, so that it has records to copy.
func (t *twin) Stop(ctx context.Context, _ migration.StopRequest) (string, error) {
	s, latest := t.real, t.real.Positions.Savepoint
	var job migration.JobState
	if latest == "" {
		job, _ = s.Steps.JobState(ctx) // the checks of the real migration report a failure
	}
	ends := make([]offsetmap.Position, len(t.positions))
	for i, p := range t.positions {
		ends[i].TopicPartition = p.TopicPartition
	}
	t.search.CatchUp(ctx, t.realSearch(ends))
	t.stopped = time.Now()
	if job.Running {
		var err error
		if latest, err = s.Steps.TakeTrialSavepoint(ctx, job.Job, s.Flink.SavepointDir); err != nil {
			return "", fmt.Errorf("%w: %w", migration.ErrNotStopped, err)
		}
	}
	positions := t.positions
	if snapshot, err := s.ReadSavepoint(ctx, cmp.Or(latest, job.Savepoint)); err == nil {
		sources, _ := snapshot.Select(t.request.Source)
		positions = sources.Positions()
	}
	t.search.ReadAhead(ctx, t.realSearch(positions))
	return t.request.Snapshot.Location, nil
}

// realSearch returns the search of the real target at the positions. Only the time to read for it
// matters: the checks of the real migration have judged that search.
func (t *twin) realSearch(positions []offsetmap.Position) preflight.DeliveryRequest {
	targets := map[string]string{}
	for _, topic := range t.Topics {
		targets[topic], _ = preflight.TargetTopic(t.real.Config, topic) // survey has checked it
	}
	never := func(string) bool { return false }
	return preflight.DeliveryRequest{
		Positions:   collect.Without(positions, func(p offsetmap.Position) bool { return targets[p.Topic] == "" }),
		TargetTopic: func(topic string) string { return targets[topic] }, Isolation: t.request.Attestations.Isolation.Value,
		MayBeCompacted: never, SourceMayBeCompacted: never,
	}
}

// standIns returns the attestations of a rehearsal. The twin's journal shows how the job "ended".
func standIns(m *config.Migration, sourceID, targetID string) (offsetmap.Attestations, error) {
	all, err := session.ProofStandIns(m)
	notRehearsed := session.StandIn("not rehearsed")
	all.CopyOnly = session.StandIn(true)
	all.AutoRestartOff = session.StandIn(true)
	all.RollbackWindow = session.StandIn("1s")
	all.Confirm = offsetmap.Confirmations{
		ClustersAndTopics: session.StandIn(sourceID + " to " + targetID), TargetNames: session.StandIn(offsetmap.PrefixedNames),
		Image: notRehearsed, Kubernetes: notRehearsed, Limits: notRehearsed,
	}
	if m.Positions.From == "savepoint" {
		all.SinkGuarantee = session.StandIn(offsetmap.SinkAtLeastOnce)
		all.Confirm.FlinkVersions = notRehearsed
		all.Confirm.SinkEvidence = notRehearsed
	} else {
		all.PredecessorStopped = session.StandIn(true)
	}
	return all, err
}

// topicLike returns the partitions, replicas and config of a topic, so that a rehearsal has
// the same limits as the migration.
func topicLike(ctx context.Context, admin *kadm.Client, name string) (shadow.Topic, error) {
	c, err := kafkaread.Topics(ctx, admin, name)
	model := c.Topics[name]
	if err := errors.Join(err, model.Err); err != nil {
		return shadow.Topic{}, err
	}
	if len(model.Replicas) == 0 {
		return shadow.Topic{}, errors.New("the brokers report no partitions")
	}
	out := shadow.Topic{Partitions: int32(len(model.Partitions)), Replicas: int16(len(model.Replicas[0])), Configs: map[string]*string{}}
	described, err := admin.DescribeTopicConfigs(ctx, name)
	for _, one := range described {
		err = errors.Join(err, one.Err)
		for _, c := range one.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig && c.Value != nil && !strings.HasSuffix(c.Key, ".throttled.replicas") {
				out.Configs[c.Key] = c.Value
			}
		}
	}
	return out, err
}

// implicitTopics returns the topics that older versions write regardless of their config. The
// rehearsal creates them first, so that it may delete them.
func implicitTopics(name shadow.Name, v connectrest.Version, source kafkaread.Cluster, asked []string) (out []shadow.Topic) {
	if !v.AtLeast(3, 9) {
		out = append(out, shadow.Topic{Name: name.Syncs(), Partitions: 1, Replicas: -1, Configs: map[string]*string{"cleanup.policy": new("compact")}})
	}
	for topic, t := range collect.InOrder(source.Topics) {
		if !v.AtLeast(4, 0) && flow.IsHeartbeats(topic) && !slices.Contains(asked, topic) {
			out = append(out, shadow.Topic{Name: name.Topic(topic), Partitions: int32(len(t.Partitions)), Replicas: -1})
		}
	}
	return out
}

// waiversFor copies the waivers of a target topic to its scratch topic.
func waiversFor(all []offsetmap.Acceptance, topic, scratch string) (out []offsetmap.Acceptance) {
	for _, one := range all {
		if rest, ok := strings.CutPrefix(one.Scope, topic); ok && strings.HasPrefix(one.Check, "target/") {
			one.Scope = scratch + rest
			out = append(out, one)
		}
	}
	return out
}
