package connecttest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// task is one MirrorSourceTask with the WorkerSourceTask around it.
type task struct {
	inst       *instance
	w          *Worker
	mirror     *mirrorConfig
	log        *slog.Logger
	number     int
	partitions []topicPartition
	status     *status // guarded by w.mu

	// polling ends when the task is asked to stop, writing when it is abandoned or
	// the process killed.
	polling context.Context //nolint:containedctx // the task is what lives that long
	stop    context.CancelFunc
	writing context.Context //nolint:containedctx // see above
	abandon context.CancelFunc
	done    chan struct{}

	converters converters
	consumer   consumerSettings
	seekBy     int64
	source     *kgo.Client // consumer, nil while no partition has a position
	data       *kgo.Client // producer
	syncs      *offsetSyncs
	next       map[topicPartition]int64       // position, for a partition that is reset
	held       map[topicPartition]*kgo.Record // kept back by SwapRecords
	silent     map[topicPartition][]*kgo.Record

	mu      sync.Mutex
	acked   map[topicPartition]int64 // handled since the last commit
	failed  error
	resumed chan struct{} // nil unless paused; closed on resume
}

func newTask(inst *instance, p *process, number int, parts []topicPartition) *task {
	t := &task{
		inst: inst, w: inst.c.w, mirror: inst.mirror, log: inst.log.With("task", number),
		number: number, partitions: parts,
		status: &status{state: stateRunning},
		done:   make(chan struct{}),
		next:   make(map[topicPartition]int64),
		held:   make(map[topicPartition]*kgo.Record),
		silent: make(map[topicPartition][]*kgo.Record),
		acked:  make(map[topicPartition]int64),
	}
	t.writing, t.abandon = context.WithCancel(p.hard)
	t.polling, t.stop = context.WithCancel(t.writing)
	if inst.isPaused {
		t.pause()
	}
	return t
}

func (t *task) start(p *process) {
	p.tasks.Go(func() { t.run(p) })
}

// run is AbstractWorkerSourceTask.doRun: copy until stopped or failed, then a
// last commit in either case.
func (t *task) run(p *process) {
	defer t.abandon() // releases the contexts
	flushed := make(chan struct{})
	go func() {
		defer close(flushed)
		t.flushRegularly()
	}()
	err := t.copy()
	t.stop() // ends the flushing, also when the task failed by itself
	<-flushed
	t.closeClients()
	if p.hard.Err() != nil {
		close(t.done)
		return
	}
	if !errors.Is(err, context.Canceled) {
		t.log.Error("task failed", "error", err)
		t.setStatus(stateFailed, traceOf(err))
		t.commit()
		close(t.done)
		return
	}
	if late := t.w.faultsOf(t.mirror.raw).stragglingCommit(t.mirror.name); late > 0 {
		close(t.done)
		if ctxtime.Sleep(p.hard, late) == nil {
			t.commit()
		}
		return
	}
	if slow := t.w.faultsOf(t.mirror.raw).slowStop(t.mirror.name); slow > 0 && ctxtime.Sleep(p.hard, slow) != nil {
		close(t.done)
		return
	}
	t.commit()
	close(t.done)
}

func (t *task) closeClients() {
	for _, cl := range []*kgo.Client{t.source, t.data} {
		if cl != nil {
			cl.Close()
		}
	}
	t.syncs.close()
}

func (t *task) setStatus(state, trace string) {
	t.w.mu.Lock()
	defer t.w.mu.Unlock()
	*t.status = status{state, trace}
	t.w.notify()
}

// flushRegularly is SourceTaskOffsetCommitter.
func (t *task) flushRegularly() {
	for !t.w.opts.exactlyOnce && ctxtime.Sleep(t.polling, t.w.opts.flushInterval) == nil {
		t.commit()
	}
}

// commit stores the offset of the last handled record of each partition.
func (t *task) commit() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.acked) == 0 {
		return
	}
	entries := make([]offsetEntry, 0, len(t.acked))
	for tp, m := range t.acked {
		entries = append(entries, offsetEntry{wrapPartition(t.mirror.sourceAlias, tp), javaMap{"offset": m}})
	}
	clear(t.acked)
	t.w.offsets.write(t.mirror.name, entries)
}

// storedOffsets is what the task finds in the offset store: M of its partitions.
func (t *task) storedOffsets() map[topicPartition]int64 {
	anyAlias := t.w.faultsOf(t.mirror.raw).ignoresAlias()
	found := make(map[topicPartition]int64)
	for _, tp := range t.partitions {
		m, ok := t.w.offsets.mirrorSource(t.mirror.name, t.mirror.sourceAlias, tp)
		if anyAlias {
			m, ok = t.w.offsets.mirrorSourceAnyAlias(t.mirror.name, tp)
		}
		if ok {
			found[tp] = m
		}
	}
	return found
}

// open builds the clients, in the order of the real ones: the framework's
// producer first.
func (t *task) open() error {
	o := t.w.opts
	overrides := t.mirror.raw.overrides()
	bootstrap := t.w.bootstrap
	if b, ok := overrides["bootstrap.servers"]; ok {
		bootstrap = b
	}
	var id string
	if o.exactlyOnce {
		id = transactionalID(t.mirror.name, t.number)
	}
	settings, err := producerOptions(overrides, id)
	if err != nil {
		return err
	}
	t.data, err = o.newClient(bootstrap, fmt.Sprintf("connector-producer-%s-%d", t.mirror.name, t.number), settings...)
	if err == nil {
		err = resolvable(t.polling, t.data, t.mirror.adminTimeout)
	}
	if err != nil {
		return &javaError{
			"org.apache.kafka.common.KafkaException", "Failed to construct kafka producer\nCaused by: org.apache.kafka.common.config.ConfigException: " + err.Error(),
			"org.apache.kafka.clients.producer.KafkaProducer.<init>",
		}
	}
	if o.exactlyOnce { // this fences the previous task
		if _, _, err := t.data.ProducerID(t.polling); err != nil {
			return err
		}
	}
	if t.converters, err = readConverters(t.mirror.raw); err != nil {
		return err
	}
	if t.syncs, err = t.newOffsetSyncs(); err != nil {
		return err
	}
	if t.consumer, err = t.mirror.readConsumer(); err != nil {
		return err
	}
	t.seekBy = t.w.faultsOf(t.mirror.raw).seekBy()
	admin, err := o.newClient(t.consumer.bootstrap, t.mirror.clientID("replication-consumer"))
	if err != nil {
		return &javaError{
			"org.apache.kafka.common.KafkaException", "Failed to construct kafka consumer\nCaused by: org.apache.kafka.common.config.ConfigException: " + err.Error(),
			"org.apache.kafka.clients.consumer.KafkaConsumer.<init>",
		}
	}
	defer admin.Close()
	at, err := positions{t, kadm.NewClient(admin)}.findStart(t.polling)
	if err != nil || len(at) == 0 {
		return err
	}
	t.next = at
	t.source, err = o.newClient(t.consumer.bootstrap, t.mirror.clientID("replication-consumer"), t.consumerOptions(at)...)
	return err
}

func (t *task) consumerOptions(at map[topicPartition]int64) []kgo.Opt {
	opts := []kgo.Opt{
		kgo.ConsumePartitions(startOffsets(at)),
		// This package applies auto.offset.reset itself: the client's own rules
		// for a position outside the log are not those of the Java consumer.
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.KeepRetryableFetchErrors(),
	}
	if t.consumer.committed {
		opts = append(opts, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	return opts
}

func startOffsets(at map[topicPartition]int64) map[string]map[int32]kgo.Offset {
	offsets := make(map[string]map[int32]kgo.Offset)
	for tp, pos := range at {
		if offsets[tp.topic] == nil {
			offsets[tp.topic] = make(map[int32]kgo.Offset)
		}
		offsets[tp.topic][tp.partition] = kgo.NewOffset().At(pos)
	}
	return offsets
}

// pause lets the task stop polling and keep its clients.
func (t *task) pause() {
	t.mu.Lock()
	if t.resumed == nil {
		t.resumed = make(chan struct{})
	}
	t.mu.Unlock()
	t.switchState(stateRunning, statePaused)
}

func (t *task) resume() {
	t.mu.Lock()
	if t.resumed != nil {
		close(t.resumed)
		t.resumed = nil
	}
	t.mu.Unlock()
	t.switchState(statePaused, stateRunning)
}

// switchState changes the reported state, unless the task has failed.
func (t *task) switchState(from, to string) {
	t.w.mu.Lock()
	defer t.w.mu.Unlock()
	if t.status.state == from {
		t.status.state = to
		t.w.notify()
	}
}

// awaitUnpause waits while the task is paused.
func (t *task) awaitUnpause() error {
	t.mu.Lock()
	resumed := t.resumed
	t.mu.Unlock()
	if resumed == nil {
		return nil
	}
	select {
	case <-resumed:
		return nil
	case <-t.polling.Done():
		return t.polling.Err()
	}
}

// resetPolicy is a consumer's auto.offset.reset.
type resetPolicy string

const (
	resetEarliest resetPolicy = "earliest"
	resetLatest   resetPolicy = "latest"
	resetNone     resetPolicy = "none"
)

// consumerSettings are the replication consumer's settings that this package reads.
type consumerSettings struct {
	bootstrap string
	reset     resetPolicy
	committed bool // isolation.level=read_committed
	group     string
}

// readConsumer checks what KafkaConsumer's constructor would: a bad value fails
// the task, not the connector.
func (m *mirrorConfig) readConsumer() (consumerSettings, error) {
	s := consumerSettings{bootstrap: m.consumer["bootstrap.servers"], reset: resetEarliest, group: m.consumer["group.id"]}
	switch level, ok := m.consumer["isolation.level"]; {
	case !ok || level == readUncommitted:
	case level == readCommitted:
		s.committed = true
	default:
		return s, configException("Invalid value %s for configuration isolation.level: String must be one of: read_committed, read_uncommitted", level)
	}
	if reset, ok := m.consumer["auto.offset.reset"]; ok {
		s.reset = resetPolicy(reset)
		if !slices.Contains([]resetPolicy{resetEarliest, resetLatest, resetNone}, s.reset) {
			return s, configException("Invalid value %s for configuration auto.offset.reset: connecttest knows earliest, latest and none", reset)
		}
	}
	return s, nil
}

func configException(format string, args ...any) error {
	return &javaError{"org.apache.kafka.common.config.ConfigException", fmt.Sprintf(format, args...), "org.apache.kafka.common.config.ConfigDef.parseValue"}
}

// positions finds where each partition of a task starts
// (MirrorSourceTask.initializeConsumer). A partition that is missing from the
// result is not copied: auto.offset.reset is none and it has no valid position.
type positions struct {
	task  *task
	admin *kadm.Client
}

func (p positions) start(ctx context.Context) (map[topicPartition]int64, error) {
	t := p.task
	stored := t.storedOffsets()
	for tp, m := range stored {
		if m == math.MaxInt64 {
			return nil, &javaError{
				"java.lang.IllegalArgumentException", "seek offset must not be a negative number",
				"org.apache.kafka.clients.consumer.KafkaConsumer.seek",
			}
		}
		stored[tp] = m + 1 + t.seekBy
	}
	if t.mirror.version.seeksZero() {
		for _, tp := range t.partitions {
			if _, ok := stored[tp]; !ok {
				stored[tp] = 0
			}
		}
	} else if t.consumer.group != "" {
		if err := p.addCommitted(ctx, stored); err != nil {
			return nil, err
		}
	}
	return p.inRange(ctx, t.partitions, stored)
}

// addCommitted adds the offsets that the configured consumer group committed.
func (p positions) addCommitted(ctx context.Context, at map[topicPartition]int64) error {
	committed, err := p.admin.FetchOffsets(ctx, p.task.consumer.group)
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil // a group without commits
	}
	if err != nil {
		return fmt.Errorf("fetch the offsets of group %s: %w", p.task.consumer.group, err)
	}
	for _, tp := range p.task.partitions {
		if _, ok := at[tp]; ok {
			continue
		}
		if o, ok := committed.Lookup(tp.topic, tp.partition); ok && o.Err == nil && o.At >= 0 {
			at[tp] = o.At
		}
	}
	return nil
}

// inRange applies auto.offset.reset to partitions without a position, or with
// one outside the log. A position above the last stable offset is inside.
func (p positions) inRange(ctx context.Context, parts []topicPartition, at map[topicPartition]int64) (map[topicPartition]int64, error) {
	topics := topicsOf(parts)
	starts, err := p.admin.ListStartOffsets(ctx, topics...)
	if err != nil {
		return nil, err
	}
	ends, err := p.admin.ListEndOffsets(ctx, topics...)
	if err != nil {
		return nil, err
	}
	latest := ends
	if p.task.consumer.committed {
		if latest, err = p.admin.ListCommittedOffsets(ctx, topics...); err != nil {
			return nil, err
		}
	}
	result := make(map[topicPartition]int64, len(parts))
	for _, tp := range parts {
		start, _ := starts.Lookup(tp.topic, tp.partition)
		end, _ := ends.Lookup(tp.topic, tp.partition)
		last, ok := latest.Lookup(tp.topic, tp.partition)
		if err := firstError(start.Err, end.Err, last.Err); err != nil || !ok {
			return nil, fmt.Errorf("list the offsets of %s-%d: %w", tp.topic, tp.partition, err)
		}
		pos, known := at[tp]
		if known && pos >= start.Offset && pos <= end.Offset {
			result[tp] = pos
			continue
		}
		p.task.log.WarnContext(ctx, "no valid position, resetting", "topic", tp.topic, "partition", tp.partition,
			"position", pos, "known", known, "start", start.Offset, "end", end.Offset, "reset", string(p.task.consumer.reset))
		switch p.task.consumer.reset {
		case resetEarliest:
			result[tp] = start.Offset
		case resetLatest:
			result[tp] = last.Offset
		case resetNone:
			// The consumer throws in every poll and MirrorSourceTask swallows it.
		}
	}
	return result, nil
}

func topicsOf(parts []topicPartition) []string {
	var topics []string
	for _, tp := range parts {
		if !slices.Contains(topics, tp.topic) {
			topics = append(topics, tp.topic)
		}
	}
	return topics
}

// retryPause is how long a task waits before it asks the brokers again.
const retryPause = 100 * time.Millisecond

// findStart retries until the brokers respond. A real consumer also retries forever,
// while the task stays RUNNING.
func (p positions) findStart(ctx context.Context) (map[topicPartition]int64, error) {
	for {
		at, err := p.start(ctx)
		if err == nil {
			return at, nil
		}
		if _, fatal := errors.AsType[*javaError](err); fatal {
			return nil, err
		}
		p.task.log.WarnContext(ctx, "failure during start, trying again", "error", err)
		if err := ctxtime.Sleep(ctx, retryPause); err != nil {
			return nil, err
		}
	}
}

// offsetSyncs writes pairs of source and target offsets to the offset-syncs
// topic (OffsetSyncWriter). A nil one writes nothing.
type offsetSyncs struct {
	topic  string
	lagMax int64
	client *kgo.Client

	mu      sync.Mutex
	last    map[topicPartition]syncState
	pending []*kgo.Record
	proven  bool // a sync was written
}

type syncState struct{ upstream, downstream, synced int64 }

// syncBlock is max.block.ms of the producer of syncs. While it waits for the
// topic's metadata it blocks the data producer's callbacks, so a topic that
// could not be created stalls the copy while everything is RUNNING.
const syncBlock = 60 * time.Second

func (t *task) newOffsetSyncs() (*offsetSyncs, error) {
	m := t.mirror
	if !m.emitSyncs {
		return nil, nil
	}
	side := "source"
	if m.syncsOnTarget {
		side = "target"
	}
	settings, err := producerOptions(nil, "")
	if err != nil {
		return nil, err
	}
	cl, err := t.w.opts.newClient(clientConfig(m.raw, side, "producer")["bootstrap.servers"], m.clientID("offset-syncs-"+side+"-producer"), settings...)
	if err != nil {
		return nil, configException("%v", err)
	}
	return &offsetSyncs{topic: m.offsetSyncsTopic(), lagMax: m.offsetLagMax, client: cl, last: make(map[topicPartition]syncState)}, nil
}

// observe is PartitionState.update: a sync for the first record, for every
// offset.lag.max records, for a gap in the source, and for a target that was
// truncated.
func (s *offsetSyncs) observe(tp topicPartition, upstream, downstream int64) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st, known := s.last[tp]
	due := !known || downstream-(st.synced+1) >= s.lagMax || upstream-st.upstream != 1 || downstream < st.downstream
	st.upstream, st.downstream = upstream, downstream
	if due {
		st.synced = downstream
		s.pending = append(s.pending, s.record(tp, upstream, downstream))
	}
	s.last[tp] = st
}

// record is OffsetSync.serialize: without versions, unlike MirrorMaker's other
// records.
func (s *offsetSyncs) record(tp topicPartition, upstream, downstream int64) *kgo.Record {
	key := binary.BigEndian.AppendUint16(nil, uint16(len(tp.topic)))
	key = append(key, tp.topic...)
	key = binary.BigEndian.AppendUint32(key, uint32(tp.partition))
	value := binary.BigEndian.AppendUint64(nil, uint64(upstream))
	value = binary.BigEndian.AppendUint64(value, uint64(downstream))
	return &kgo.Record{Topic: s.topic, Partition: 0, Key: key, Value: value}
}

// send writes the syncs that are due. A failed write does not fail the task.
func (s *offsetSyncs) send(ctx context.Context) error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	pending := s.pending
	s.pending = nil
	s.mu.Unlock()
	for _, r := range pending {
		wait, cancel := context.WithTimeout(ctx, syncBlock)
		err := s.client.ProduceSync(wait, r).FirstErr()
		cancel()
		s.mu.Lock()
		s.proven = s.proven || err == nil
		s.mu.Unlock()
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// unproven reports whether offset syncs are enabled but none has been written yet.
func (s *offsetSyncs) unproven() bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.proven
}

func (s *offsetSyncs) close() {
	if s != nil {
		s.client.Close()
	}
}
