package life

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds what can happen to a connector.

// An event reports whether it could happen.
type event struct {
	weight int
	happen func(*life) bool
}

var events = []event{
	{3, (*life).commitSetting},
	{4, (*life).commitTopic},
	{4, (*life).commitState},
	{3, (*life).revert},
	{3, (*life).failTask},
	{3, (*life).killWorker},
	{5, (*life).killUpdate},
	{4, (*life).loseRecord},
	{3, (*life).expireRecords},
	{1, (*life).deleteSourceTopic},
	{2, withTopicIDs((*life).recreateSourceTopic)},
	{2, withTopicIDs((*life).replaceTargetTopic)},
	{3, (*life).changeConfigByHand},
	{5, (*life).changeStateByHand},
	{2, (*life).restartOldJob},
	{3, (*life).beginRollback},
	{20, (*life).cancelRollback},
	{12, (*life).finishRollback},
	{2, (*life).loseStateDirectory},
	{4, (*life).updateUnattended},
	{2, (*life).compareRecords},
	{1, (*life).wait},
	{7, (*life).electUncleanly},
	{3, (*life).hangTransaction},
	{3, (*life).duplicateRecords},
	{1, unlessShared((*life).stallPartition)},
	{1, unlessShared((*life).slowDown)},
	{2, (*life).denyStateTopic},
	{2, (*life).loseWatchedState},
	{2, (*life).loseState},
	{2, (*life).loseStateAfterLoss},
	{2, (*life).addPartition},
	{2, (*life).hideSourceTopic},
	{2, (*life).expireUncompared},
	{2, (*life).expireWhileStopped},
	{1, (*life).writeToTarget},
	{1, (*life).stallSharedTopic},
	{1, (*life).loseTombstones},
	{1, (*life).truncateTable},
}

// withTopicIDs keeps an event from old brokers. Nothing there tells a recreated topic from one that has grown.
func withTopicIDs(happen func(*life) bool) func(*life) bool {
	return func(l *life) bool { return !l.oldBrokers && happen(l) }
}

// drawEvent makes one event happen.
func (l *life) drawEvent() {
	var lots []event
	for _, e := range events {
		lots = append(lots, slices.Repeat([]event{e}, e.weight)...)
	}
	for happened := false; !happened; {
		happened = pick(l, lots...).happen(l)
	}
	l.pass()
	l.ask()
}

func (l *life) commitSetting() bool {
	c := l.files()
	c.tasks = pick(l, "1", "2", "3")
	c.codec = pick(l, "none", "snappy")
	l.commit(c)
	return true
}

// toggled returns the topics with one more, or without it if they have it.
func toggled(topics []string, topic string) []string {
	return slices.DeleteFunc(slices.Clone(allTopics), func(t string) bool { return slices.Contains(topics, t) == (t == topic) })
}

func (l *life) commitTopic() bool {
	if l.isOpaque {
		return false
	}
	c := l.files()
	c.topics = toggled(c.topics, pick(l, allTopics[1:]...))
	l.commit(c)
	return true
}

func (l *life) commitState() bool {
	state := pick(l, running, running, running, stopped, stopped, absent)
	if state == l.files().state {
		return false
	}
	l.setState(state)
	return true
}

func (l *life) setState(state string) {
	c := l.files()
	c.state = state
	l.commit(c)
}

func (l *life) revert() bool {
	if len(l.commits) < 2 {
		return false
	}
	l.commit(l.commits[len(l.commits)-2])
	return true
}

// nextRecord draws one of the next records of a partition that is being copied.
func (l *life) nextRecord() (connecttest.Record, bool) {
	live := l.live()
	if !live.allTasksRun {
		return connecttest.Record{}, false
	}
	r := l.endOf(pick(l, l.allPartitions(l.sourceTopics(live.topics)...)...))
	r.Offset += l.random.Int64N(3)
	return r, true
}

// endOf names the record that a source partition receives next.
func (l *life) endOf(p partition) connecttest.Record {
	return connecttest.Record{Topic: p.topic, Partition: p.index, Offset: l.source.PartitionInfo(p.topic, p.index).HighWatermark}
}

func (l *life) failTask() bool {
	r, found := l.nextRecord()
	if !found {
		return false
	}
	l.poison = append(l.poison, l.worker.Inject(connecttest.FailTask{Record: r}))
	l.write(r.Topic, 3)
	time.Sleep(time.Second)
	if l.oneIn(2) {
		l.note("a task fails once at %v", r)
		l.removePoison()
	} else {
		l.note("a task fails at %v until the cause is fixed", r)
	}
	return true
}

func (l *life) removePoison() {
	for _, fault := range l.poison {
		fault.Remove()
	}
	l.poison = nil
}

func (l *life) loseRecord() bool {
	r, found := l.nextRecord()
	if !found {
		return false
	}
	l.drop(r)
	return true
}

// drop writes three records to each partition of a topic, of which the connector skips one.
func (l *life) drop(r connecttest.Record) {
	l.note("the connector drops %v", r)
	drop := l.worker.Inject(connecttest.DropRecord{Record: r})
	l.write(r.Topic, 3)
	time.Sleep(time.Second)
	drop.Remove()
}

func (l *life) killWorker() bool {
	l.note("the worker is killed")
	l.worker.Kill()
	l.workerIsDown = true
	l.pass()
	if l.oneIn(3) && l.status().Err() == nil {
		l.t.Fatal("the status is 0 while the worker is down")
	}
	l.must(l.worker.Restart(l.ctx))
	l.workerIsDown = false
	return true
}

// killUpdate begins the update or the repair that the status advises, and kills it at a request.
func (l *life) killUpdate() bool {
	if l.oneIn(2) {
		pick(l, (*life).commitSetting, (*life).commitTopic, (*life).commitState, (*life).loseRecord)(l)
		l.compareRecords()
	}
	next := l.status().Next.Command
	if len(next) == 0 || next[0] != "update" || optionsOf(next).CancelRollback {
		return false
	}
	// A killed process writes no more files, so those of that moment are restored.
	saved := filepath.Join(l.t.TempDir(), "state")
	p := &process{killAfterWrites: 1 + l.random.IntN(7), killAfterRequests: pick(l, 0, 0, 1, 5, 20)}
	p.onKill = func() { _ = os.CopyFS(saved, os.DirFS(l.stateDir())) } // there may be no state directory
	_ = l.guarded(p, func() error { return l.update(optionsOf(next), p) })
	if !p.isKilled() {
		return true
	}
	l.note("that update was killed after %q", p.changes)
	if _, err := os.Stat(l.stateDir()); err == nil {
		l.must(os.RemoveAll(l.stateDir()))
		l.must(os.Rename(saved, l.stateDir()))
	}
	if l.oneIn(2) {
		time.Sleep(31 * time.Second) // its lease expires
	}
	return true
}

func (l *life) expireRecords() bool {
	p := pick(l, l.allPartitions(l.sourceTopics(allTopics)...)...)
	info := l.source.PartitionInfo(p.topic, p.index)
	below := info.HighWatermark - pick[int64](l, 0, 1, 3, 8)
	if below <= info.LogStartOffset {
		return false
	}
	l.expire(p, below)
	if !l.everCopied[p.topic] { // a new topic is copied from its first record
		l.oracle.giveUp(p, func(r *record) bool { return r.expired })
	}
	return true
}

func (l *life) expire(p partition, below int64) {
	l.note("the records of %s below %d expire", p, below)
	l.must(l.source.DeleteRecords(p.topic, p.index, below))
	l.observe(p.topic)
}

func (l *life) deleteSourceTopic() bool {
	topic := pick(l, allTopics[1:]...)
	if l.source.TopicInfo(topic) == nil {
		return false
	}
	l.note("source topic %s is deleted", topic)
	l.must(l.source.DeleteTopic(topic))
	l.observe(topic)
	return true
}

func (l *life) recreateSourceTopic() bool {
	topic := pick(l, allTopics...)
	n := pick(l, 1, 10, 60)
	l.note("source topic %s is recreated, with %d records in each partition", topic, n)
	l.noteRecreated(topic)
	if l.source.TopicInfo(topic) != nil {
		l.must(l.source.DeleteTopic(topic))
	}
	l.must(l.source.CreateTopic(topic, l.width(topic), nil))
	l.write(topic, n)
	return true
}

func (l *life) replaceTargetTopic() bool {
	topic := pick(l, allTopics...)
	if l.target.TopicInfo(topic) == nil {
		return false
	}
	l.noteRecreated(topic)
	l.must(l.target.DeleteTopic(topic))
	if l.oneIn(3) {
		l.note("target topic %s is deleted", topic)
		return true
	}
	l.note("target topic %s is recreated", topic)
	l.must(l.target.CreateTopic(topic, l.width(topic), nil))
	return true
}

// noteRecreated notes that a topic is about to be replaced on either cluster. That must be reported if it is approved.
func (l *life) noteRecreated(topic string) {
	l.unrepaired[topic] = true
	l.unreported[topic] = l.unreported[topic] || l.approved[topic]
	delete(l.approved, topic)
}

func (l *life) noteApproved() {
	if live := l.live(); live.allTasksRun {
		for _, topic := range l.sourceTopics(live.topics) {
			l.approved[topic] = true
		}
	}
}

func (l *life) changeConfigByHand() bool {
	live := l.live()
	if live.config == nil {
		return false
	}
	key, value := "tasks.max", "4"
	if l.oneIn(2) && !l.isOpaque {
		key = "topics"
		value = strings.Join(toggled(live.topics, pick(l, allTopics[1:]...)), ",")
	}
	l.setByHand(live.config, key, value)
	return true
}

func (l *life) setByHand(config connectrest.Config, key, value string) {
	l.note("by hand: %s=%s", key, value)
	config[key] = value
	_, err := l.connect.ReplaceConfig(l.ctx, connector, config)
	l.must(err)
}

func (l *life) changeStateByHand() bool {
	live := l.live()
	if live.config == nil {
		return false
	}
	action := pick(l, "stop", "pause", "delete")
	if !live.isRunning && !l.oneIn(4) {
		action = "resume"
	}
	l.note("by hand: %s", action)
	requests := map[string]func(context.Context, string) error{"stop": l.connect.Stop, "pause": l.connect.Pause, "delete": l.connect.Delete, "resume": l.connect.Resume}
	l.must(requests[action](l.ctx, connector))
	return true
}

// restartOldJob starts the job without state, a few records before the end of each partition.
func (l *life) restartOldJob() bool {
	if l.flink == nil || l.flink.Running() || !l.jobHasItsTopics() {
		return false
	}
	from := map[offsetmap.TopicPartition]int64{}
	for _, p := range l.allPartitions(l.commits[0].topics...) {
		info := l.source.PartitionInfo(p.topic, p.index)
		from[offsetmap.TopicPartition{Topic: p.topic, Partition: p.index}] = max(info.LogStartOffset, info.HighWatermark-3)
	}
	l.note("the old job is restarted")
	l.must(l.flink.Submit(l.ctx, from))
	return true
}

func (l *life) jobHasItsTopics() bool {
	return !slices.ContainsFunc(l.commits[0].topics, func(topic string) bool {
		return l.source.TopicInfo(topic) == nil || l.target.TopicInfo(topic) == nil
	})
}

func (l *life) hasPlan() bool {
	_, err := os.Stat(filepath.Join(l.stateDir(), "plan.json"))
	return err == nil
}

func (l *life) beginRollback() bool {
	if !l.hasPlan() || l.rollingBack || l.returned {
		return false
	}
	_ = l.rollBack(workspace.RollbackOptions{}, &process{}) // the status says how to continue
	return true
}

func (l *life) cancelRollback() bool {
	if !l.rollingBack {
		return false
	}
	l.follow(advice{command: []string{"update", "--dry-run", "--cancel-rollback"}})
	return true
}

// finishRollback gives the offsets to the old job, and starts it as the rollback says.
func (l *life) finishRollback() bool {
	if !l.rollingBack || !l.hasPlan() || l.flink.Running() || !l.jobHasItsTopics() {
		return false
	}
	savepoint := filepath.Join(l.t.TempDir(), "rollback")
	o := workspace.RollbackOptions{NewSavepoint: savepoint, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "li", "it has finished")}
	if err := l.rollBack(o, &process{}); err != nil {
		return true
	}
	l.rollingBack = false
	l.returned = true
	l.wantProblem("the old job has not been started")
	l.note("the old job is restored")
	l.must(l.flink.Restore(l.ctx, savepoint))
	if l.live().isRunning {
		l.t.Fatal("the rollback has made two writers")
	}
	return true
}

func (l *life) loseStateDirectory() bool {
	if _, err := os.Stat(l.stateDir()); err != nil {
		return false
	}
	l.note("the state directory is lost")
	l.must(os.RemoveAll(l.stateDir()))
	return true
}

// updateUnattended runs watch --follow --apply for a few rounds.
func (l *life) updateUnattended() bool {
	l.note("watch --follow --apply")
	var rounds []migration.Round
	o := workspace.WatchOptions{
		Apply: true, Follow: &migration.FollowOptions{Every: 8 * time.Second, For: 12 * time.Second},
		Rounds: func(all []migration.Round) { rounds = append(rounds, all...) },
	}
	p := &process{}
	l.must(l.guarded(p, func() error {
		return l.run(p, func(ctx context.Context, w *workspace.Workspace) error {
			_, err := w.Watch(ctx, o)
			return err
		})
	}))
	l.note("  it has sent %q", p.changes)
	for _, r := range rounds {
		if r.UpdateErr != nil {
			l.noteError("  its update", r.UpdateErr)
		}
		if r.Status != nil {
			l.checkVerdict(r.Status)
		}
	}
	return true
}

func (l *life) compareRecords() bool {
	_ = l.watch(migration.Until{}) // the status must show what it has found
	return true
}

func (l *life) wait() bool {
	l.note("half a minute passes")
	time.Sleep(30 * time.Second)
	return true
}
