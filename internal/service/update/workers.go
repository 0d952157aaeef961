package update

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file sends an update's requests to the connector's owner, which is Connect or Strimzi, and waits for their effect.

func readResource(ctx context.Context, s *service.Snapshot) (*strimzi.Resource, error) {
	return strimzi.Read(ctx, s.Resource.API, s.Resource.Ref, s.Name)
}

// setResourceState gives the resource a state, unless it has it.
func (u *updater) setResourceState(ctx context.Context, state string) error {
	r, err := readResource(ctx, u.Snapshot)
	if err != nil || r.State == state {
		return err
	}
	return r.Apply(ctx, r.SetState(state))
}

// create creates the connector STOPPED.
func (u *updater) create(ctx context.Context) error {
	request := connectrest.CreateRequest{Name: u.Name, Config: u.wanted, InitialState: connectrest.StateStopped}
	if _, err := u.Connect.CreateThenStop(ctx, request, connectrest.MirrorSourceIdle(u.wanted)); err != nil {
		return err
	}
	u.Exists = true
	u.Live = u.wanted
	return u.awaitStopped(ctx)
}

// stop stops the connector, and waits until its tasks have ended. It fences those that only seem to have ended.
func (u *updater) stop(ctx context.Context) (err error) {
	switch {
	case u.Resource != nil:
		err = u.setResourceState(ctx, strimzi.Stopped)
	case u.Status.Connector.State != connectrest.StateStopped:
		err = u.Connect.Stop(ctx, u.Name)
	}
	if err != nil {
		return err
	}
	if err := u.awaitStopped(ctx); err != nil {
		return err
	}
	service.FenceOrWarn(ctx, u.Connect, u.Name, u.Log)
	return nil
}

func (u *updater) awaitStopped(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, max(u.StopWait, u.StartWait))
	defer cancel()
	status, err := u.Connect.AwaitStopped(ctx, u.Name)
	if err != nil {
		u.Status = connectrest.Status{}
		return hint.Next(fmt.Errorf("connector %s was told to stop and will not resume by itself, but its stop is not confirmed: %w", u.Name, err), "{again}")
	}
	u.Status = status
	u.Tasks = 0
	return nil
}

// resume starts the stopped connector. Its status is then unknown, because even a request that fails may take effect.
func (u *updater) resume(ctx context.Context) (err error) {
	u.Status = connectrest.Status{}
	if u.Resource != nil {
		err = u.setResourceState(ctx, strimzi.Running)
	} else {
		err = u.Connect.Resume(ctx, u.Name)
	}
	if err != nil {
		return hint.Next(fmt.Errorf("the request to resume connector %s failed, so it may still be stopped: %w", u.Name, err), continueUpdate)
	}
	return nil
}

// put gives the config to the connector, which keeps its state.
func (u *updater) put(ctx context.Context, config connectrest.Config) error {
	from := u.Live
	u.Live = config // even a request that fails may take effect
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if u.Resource != nil {
		r, err := readResource(ctx, u.Snapshot)
		if err != nil {
			return err
		}
		if u.wasInterrupted { // the operator may not have acted on the last patch
			from = maps.Clone(from)
			maps.Copy(from, r.Config)
		}
		return r.Apply(ctx, r.ChangeConfig(from, config))
	}
	if maps.Equal(from, config) {
		return nil
	}
	_, err := u.Connect.ReplaceConfig(ctx, u.Name, config)
	return err
}

// knownDifferences returns the keys in which a config that a worker shows differs from another. A mask equals any value.
func knownDifferences(shown, config connectrest.Config) []string {
	return slices.DeleteFunc(mm2config.ChangedKeys(shown, config), func(key string) bool { return mm2config.IsMask(shown[key]) })
}

// awaitConfig waits until the workers report a config, and until a stopped connector has been restarted with it.
func (u *updater) awaitConfig(ctx context.Context, config connectrest.Config) error {
	err := u.Poll(ctx, u.StartWait, func() (bool, error) {
		info, err := u.Connect.Connector(ctx, u.Name)
		if err == nil && len(knownDifferences(info.Config, config)) == 0 {
			return true, nil
		}
		return false, errors.Join(fmt.Errorf("%w: the workers do not report the new config of connector %s", outcome.ErrOutcomeUnknown, u.Name), err)
	})
	if err == nil && u.IsStopped() {
		return u.awaitStopped(ctx)
	}
	return err
}

// requestRestart restarts the connector and the tasks that have failed, or a connector without tasks.
func (u *updater) requestRestart(ctx context.Context) error {
	restarter, can := u.Connect.(interface {
		Restart(ctx context.Context, name string, r connectrest.RestartRequest) (connectrest.Status, error)
	})
	if !can {
		return errors.New("the Connect client has no method Restart")
	}
	u.Progress.Restarts = statetopic.Restarts{Count: u.Progress.Restarts.Count + 1, At: u.Now()}
	u.SaveProgress(ctx, nil)
	_, err := restarter.Restart(ctx, u.Name, connectrest.RestartRequest{IncludeTasks: true, OnlyFailed: len(u.Status.Tasks) > 0})
	return err
}

const (
	// patience is how long the tasks must run. The old ones can still copy for a moment, and new ones can fail at their first request.
	patience = 2 * time.Second
	// restartWait limits the wait for a restarted task. Its status does not show whether it is still FAILED, or FAILED again.
	restartWait = 10 * time.Second
)

// restart restarts what has failed, and waits until it has run for a moment.
func (u *updater) restart(ctx context.Context) error {
	mayFailLater := u.FailsOnRecord()
	if err := u.requestRestart(ctx); err != nil {
		return err
	}
	var since time.Time
	err := u.Poll(ctx, min(restartWait, u.StartWait), func() (bool, error) {
		_, err := u.checkTasks(ctx)
		if err != nil {
			return !since.IsZero(), err
		}
		if since.IsZero() {
			since = u.Now()
		}
		return u.Now().Sub(since) >= patience, nil
	})
	if err == nil && mayFailLater && !u.req.Unattended { // the watching process sees that in its next round
		err = u.awaitCopying(ctx, true)
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	err = restapi.WithText(outcome.ErrNoProgress, "the restart has not helped: "+err.Error())
	if u.FailsOnRecord() {
		return hint.Next(err, findRecord)
	}
	return hint.Next(err, "{run:update --dry-run}, after you fix the cause")
}

// errNoTasks means that the connector has found no partition to copy.
var errNoTasks = errors.New("the connector has no tasks, so it could not list the source's topics: check its login to the source, and its ACLs there")

// checkTasks returns an error unless all tasks have the config that was set, and are RUNNING. The old tasks keep
// copying until the connector has listed the source's topics, so the status alone shows nothing.
func (u *updater) checkTasks(ctx context.Context) (failed bool, _ error) {
	lister, can := u.Connect.(service.TaskLister)
	if !can {
		return true, errors.New("the Connect client has no method Tasks")
	}
	tasks, err := lister.Tasks(ctx, u.Name)
	if err != nil {
		return false, err
	}
	if u.Status, err = u.Connect.Status(ctx, u.Name); err != nil {
		return false, err
	}
	if failure := service.FailureOf(u.Status, u.Live); failure != "" {
		return true, errors.New(failure)
	}
	if state := u.Status.Connector.State; state != connectrest.StateRunning {
		return false, fmt.Errorf("connector %s is %s", u.Name, state)
	}
	if len(service.SourceNames(u.Topics(u.Live))) == 0 { // it has nothing to copy yet
		return false, nil
	}
	if len(tasks) == 0 {
		return false, errNoTasks
	}
	if problem := service.TaskProblem(u.Name, u.Status, len(tasks)); problem != "" {
		return false, errors.New(problem)
	}
	isOld := func(t connectrest.TaskInfo) bool {
		return slices.ContainsFunc(knownDifferences(t.Config, u.Live), func(key string) bool {
			mayHaveChanged := slices.Contains(u.Keys, key) || offsetmap.IsSecretSetting(key) // an interrupted update may have replaced a secret
			return mayHaveChanged && !u.resolvesAlike(key, t.Config[key])
		})
	}
	if slices.ContainsFunc(tasks, isOld) {
		return false, errors.New("the tasks have not received the new config: check that the connector can list the source's topics, and that its operator is running")
	}
	u.taskOf = service.TaskOfPartitions(tasks)
	return false, nil
}

// resolvesAlike reports whether the tasks keep an old secret because the new one is the same, once a config provider has resolved it.
// Workers before 3.7.1 write no task configs then. With a wrong login, the connector would have given up its tasks within seconds.
func (u *updater) resolvesAlike(key, old string) bool {
	fixedIn, _ := connectrest.ParseVersion("3.7.1")
	hasWaited := u.Record.Pending == nil || u.Now().Sub(u.Record.Pending.At) >= u.StartWait/2
	hasProvider := mm2config.Reference(old) != "" || mm2config.Reference(u.Live[key]) != ""
	return u.Version.Compare(fixedIn) < 0 && offsetmap.IsSecretSetting(key) && hasProvider && hasWaited
}

// awaitCopying waits until the tasks run with the config that was set, and no partition has stalled. The target must
// grow twice, because a producer can stall after its first batch. failFast is false if a task had failed before.
func (u *updater) awaitCopying(ctx context.Context, failFast bool) error {
	u.LogWait(ctx, "the tasks to copy", u.StartWait)
	wasCopying := u.IsActive() && u.Tasks > 0
	g := &growth{topics: u.Topics(u.Live), partitions: map[offsetmap.TopicPartition]*partitionGrowth{}}
	var runningSince, emptySince time.Time
	// Old tasks with full buffers can take most of the wait to stop, so the new ones get a wait of their own.
	began := u.Now()
	return u.Poll(ctx, 2*u.StartWait, func() (bool, error) {
		failed, err := u.checkTasks(ctx)
		if !errors.Is(err, errNoTasks) || !wasCopying {
			emptySince = time.Time{}
		} else if emptySince.IsZero() {
			emptySince = u.Now()
		}
		if err != nil {
			// A running connector gives up its tasks only when it has tried to list the topics, and has found none.
			hasGivenUp := !emptySince.IsZero() && u.Now().Sub(emptySince) >= patience
			isFinal := failed && failFast
			isLate := u.Now().Sub(cmp.Or(runningSince, began)) >= u.StartWait
			return isFinal || hasGivenUp || isLate, err
		}
		if runningSince.IsZero() {
			runningSince = u.Now()
			g.halfTime = runningSince.Add(u.StartWait / 2)
		}
		waited := u.Now().Sub(runningSince) >= patience
		request, err := u.measureGrowth(ctx, g)
		if err != nil {
			return false, err
		}
		if !waited {
			return false, errors.New("the tasks have only just started")
		}
		err = u.checkCopied(ctx, request)
		u.Idle = err == nil && !u.Copied
		return err == nil || u.Now().Sub(runningSince) >= u.StartWait, err
	})
}

// growth says how the target of each source partition has grown.
type growth struct {
	topics     []*service.Topic
	last       ranges
	partitions map[offsetmap.TopicPartition]*partitionGrowth
	halfTime   time.Time // the middle of the wait
}

type partitionGrowth struct {
	times int
	at    time.Time // of the last growth
	from  int64     // the next offset by Connect's last commit
	// backlog is what is left of the records that were waiting at the first measurement. They end at backlogEnd.
	backlog, backlogEnd int64
}

// measureGrowth measures both clusters, and returns the request for the partitions that have waiting records and have not grown twice.
// A task drains one partition at a time, so the request leaves out the partitions of a task that is copying a backlog.
func (u *updater) measureGrowth(ctx context.Context, g *growth) (request preflight.DeliveryRequest, _ error) {
	stored, err := u.ReadOffsets(ctx)
	if err != nil {
		return request, err
	}
	source, err := kafkaread.Ranges(ctx, u.Source.Admin, service.SourceNames(g.topics)...)
	if err != nil {
		return request, err
	}
	targets := map[string]string{}
	for _, t := range g.topics {
		targets[t.Name] = t.Target
	}
	targetTopics := collect.SortedUnique(slices.Collect(maps.Values(targets)))
	target, _ := kafkaread.Ranges(ctx, u.Target.Admin, targetTopics...) // the connector may have yet to create a topic
	request = preflight.DeliveryRequest{
		Isolation: service.IsolationOf(u.Live), TargetTopic: func(topic string) string { return targets[topic] },
		SourceMayBeCompacted: compacted(ctx, u.Source, service.SourceNames(g.topics)), MayBeCompacted: compacted(ctx, u.Target, targetTopics),
		From: map[offsetmap.TopicPartition]offsetmap.NextOffset{}, Ranges: source,
	}
	var draining []offsetmap.TopicPartition // those whose backlog seems to be shrinking
	for _, t := range g.topics {
		for _, partition := range t.SourceTopic.Partitions {
			tp := t.SourceOf(partition)
			from, end := max(service.ValueOf(stored[tp].Next()), service.ValueOf(source[tp].Start)), verify.ReadableEnd(u.Snapshot, source[tp])
			p := cmp.Or(g.partitions[tp], &partitionGrowth{from: from, backlog: end - from, backlogEnd: end})
			g.partitions[tp] = p
			grown, _ := target[t.TargetOf(partition)].End.Sub(g.last[t.TargetOf(partition)].End)
			if u.WaivesWriters(t) || u.IsTransactional(ctx) { // only Connect's offsets show which records are the connector's, and are committed
				grown = service.ValueOf(stored[tp].Next()) - p.from
				request.Running = true // another producer's open transaction would hide the copies
				if start, hasStart := t.Start[partition]; hasStart && from > start.Source && slices.Contains(u.Added, t.Name) {
					u.Copied = true
				}
			}
			p.from = from
			if grown > 0 {
				p.times++
				p.at = u.Now()
				p.backlog -= grown
				u.Copied = true
			}
			request.From[tp] = service.Next(from)
			if _, assigned := u.taskOf[tp.String()]; assigned && p.times >= 2 && p.backlog > 0 && from < p.backlogEnd {
				draining = append(draining, tp)
			}
			if p.times < 2 && from < end && t.Replacement() == "" {
				request.Positions = append(request.Positions, offsetmap.Position{TopicPartition: tp, Next: service.Next(end)})
			}
		}
	}
	g.last = target
	if len(request.Positions) == 0 {
		return request, nil
	}
	catchingUp := u.tasksWithBacklog(ctx, request, g, draining)
	request.Positions = slices.DeleteFunc(request.Positions, func(p offsetmap.Position) bool {
		task, assigned := u.taskOf[p.TopicPartition.String()]
		return assigned && catchingUp[task]
	})
	return request, nil
}

// tasksWithBacklog returns the tasks that have not copied one of the backlogs yet. Connect's last commit may be
// a minute old, so a backlog does not count if the target has the record after it.
//
// A quiet partition has no such record, and its task may be copying it again. If the target has its last record, the backlog
// counts only if it lasts into the second half of the wait. Otherwise the task has time to copy its other partitions.
func (u *updater) tasksWithBacklog(ctx context.Context, request preflight.DeliveryRequest, g *growth, draining []offsetmap.TopicPartition) map[int]bool {
	request.Positions = nil
	request.Running = true
	for _, tp := range draining {
		p, end := g.partitions[tp], verify.ReadableEnd(u.Snapshot, request.Ranges[tp])
		if p.backlogEnd < end || p.at.Before(g.halfTime) {
			request.Positions = append(request.Positions, offsetmap.Position{TopicPartition: tp, Next: service.Next(min(p.backlogEnd+1, end))})
		}
	}
	found := u.deliveries(ctx, request)
	tasks := map[int]bool{}
	for _, tp := range draining {
		if found[tp].Outcome != preflight.Delivered {
			tasks[u.taskOf[tp.String()]] = true
		}
	}
	return tasks
}

// deliveries searches the target for the last records before the request's positions. It leaves out what it cannot read.
func (u *updater) deliveries(ctx context.Context, request preflight.DeliveryRequest) map[offsetmap.TopicPartition]preflight.Delivery {
	if u.Delivery == nil || len(request.Positions) == 0 {
		return nil
	}
	found, _ := u.Delivery.Deliveries(ctx, request)
	return found
}

// checkCopied returns an error unless the target has the last records of the partitions in the request. Connect's offsets
// cannot show that: they are stored late, and never include a transaction marker at the end of a log.
func (u *updater) checkCopied(ctx context.Context, request preflight.DeliveryRequest) error {
	found := u.deliveries(ctx, request)
	var waiting english.ListBuilder
	for _, p := range request.Positions {
		if result := found[p.TopicPartition].Outcome; result != preflight.Delivered && result != preflight.NothingBefore {
			waiting.Add("%s", p.TopicPartition)
		} else if result == preflight.Delivered && slices.Contains(u.Added, p.Topic) {
			u.Copied = true
		}
	}
	if waiting.N == 0 {
		return nil
	}
	return fmt.Errorf("records are waiting in %s, and are not copied: %s", &waiting, judge.SearchTheLog)
}

// compacted returns a function that reports whether one of the topics may be compacted. It asks at its first call.
func compacted(ctx context.Context, c service.Cluster, topics []string) func(topic string) bool {
	settings := sync.OnceValue(func() map[string]proof.Topic { return c.Describe(ctx, topics) })
	return func(topic string) bool {
		described, known := settings()[topic]
		return !known || described.Compacted
	}
}
