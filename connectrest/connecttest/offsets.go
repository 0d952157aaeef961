package connecttest

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/big"
	"net/http"
	"slices"
	"sync"
)

type offsetBody struct {
	Partition javaMap `json:"partition"`
	Offset    javaMap `json:"offset"`
}

type offsetsBody struct {
	Offsets []offsetBody `json:"offsets"`
}

type messageBody struct {
	Message string `json:"message"`
}

func (w *Worker) getOffsets(r *request) (answer, *restError) {
	w.mu.Lock()
	_, err := w.lookup(r.name())
	w.mu.Unlock()
	if err != nil {
		return answer{}, err
	}
	var entries []offsetEntry
	switch f := r.readFault.(type) {
	case StaleOffsets:
		entries = w.offsets.readStale(r.name())
	case ShortOffsets:
		entries = w.offsets.readShort(r.name(), f.Keep)
	default:
		entries = w.offsets.read(r.name())
	}
	body := offsetsBody{Offsets: make([]offsetBody, len(entries))}
	for i, e := range entries {
		body.Offsets[i] = offsetBody{e.partition, e.offset}
	}
	return jsonAnswer(http.StatusOK, body), nil
}

// readOffsets parses the body of PATCH offsets. It returns nil and no error if the
// list is missing or empty.
func (v version) readOffsets(body []byte) ([]offsetEntry, *restError) {
	read, err := v.readJSON(body)
	if err != nil {
		return nil, err
	}
	if read == nil {
		return nil, internalError(`Cannot invoke "%sConnectorOffsets.offsets()" because "offsets" is null`, entities)
	}
	m, err := object(read, "ConnectorOffsets", "offsets")
	if err != nil || m["offsets"] == nil {
		return nil, err
	}
	list, ok := m["offsets"].([]any)
	if !ok {
		return nil, wrongKind("java.util.ArrayList<"+entities+"ConnectorOffset>", m["offsets"])
	}
	var entries []offsetEntry
	for _, item := range list {
		if item == nil {
			return nil, internalError(`Cannot invoke "%sConnectorOffset.partition()" because "offset" is null`, entities)
		}
		m, err := object(item, "ConnectorOffset", "partition", "offset")
		if err != nil {
			return nil, err
		}
		var e offsetEntry
		if e.partition, err = mapOrNull(m["partition"]); err != nil {
			return nil, err
		}
		if e.offset, err = mapOrNull(m["offset"]); err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func (w *Worker) alterOffsets(r *request) (answer, *restError) {
	entries, err := w.opts.version.readOffsets(r.body)
	if err != nil {
		return answer{}, err
	}
	if len(entries) == 0 {
		return answer{}, badRequest("Partitions / offsets need to be provided for an alter offsets request")
	}
	return w.modifyOffsets(r, "altered", func() *restError {
		for _, e := range entries {
			if err := validateFormat(e.partition); err != nil {
				return err
			}
			if err := validateFormat(e.offset); err != nil {
				return err
			}
		}
		for _, e := range entries {
			if err := e.checkMirrorSource(); err != nil {
				return err
			}
		}
		if c, _ := w.lookup(r.name()); c.failsToDelete(entries) { // modifyOffsets has found the connector
			return internalError("Timed out while attempting to modify offsets for source connector %s", r.name())
		}
		fitting := slices.DeleteFunc(slices.Clone(entries), func(e offsetEntry) bool { return e.isTooLarge(r.name()) })
		if f := r.partial; f != nil {
			fitting = fitting[:min(max(0, f.Entries), len(fitting))]
		}
		w.offsets.write(r.name(), fitting)
		if r.partial != nil || len(fitting) < len(entries) {
			return internalError("Failed to modify offsets for source connector %s", r.name())
		}
		return nil
	})
}

func (w *Worker) resetOffsets(r *request) (answer, *restError) {
	return w.modifyOffsets(r, "reset", func() *restError {
		w.offsets.reset(r.name())
		return nil
	})
}

// modifyOffsets imitates DistributedHerder.modifyConnectorOffsets. It rejects a
// connector whose target state is not STOPPED, and waits for the rebalance that
// stops the connector's tasks.
func (w *Worker) modifyOffsets(r *request, done string, modify func() *restError) (answer, *restError) {
	if r.follower != nil {
		return r.follower.forward(r)
	}
	ctx, cancel := context.WithTimeout(r.ctx, w.opts.requestTimeout)
	defer cancel()
	w.mu.Lock()
	defer w.mu.Unlock()
	c, err := w.lookup(r.name())
	if err != nil {
		return answer{}, err
	}
	if c.target != stopped {
		return answer{}, mustBeStopped(r.name())
	}
	if !w.await(ctx, c) {
		return answer{}, w.waitFailed(ctx, r)
	}
	// Another request may have resumed or deleted the connector during the wait.
	if c.deleted {
		return answer{}, notFound("Connector %s not found", r.name())
	}
	if c.target != stopped {
		return answer{}, mustBeStopped(r.name())
	}
	if w.opts.exactlyOnce && c.fenceTasks(ctx) != nil {
		return answer{}, internalError("Failed to perform zombie fencing for source connector prior to modifying offsets")
	}
	if err := modify(); err != nil {
		return answer{}, err
	}
	return jsonAnswer(http.StatusOK, messageBody{"The offsets for this connector have been " + done + " successfully"}), nil
}

// offsetEntry is one entry of PATCH offsets. A nil partition is the null one; a
// nil offset deletes.
type offsetEntry struct {
	partition, offset javaMap
}

// validateFormat is OffsetUtils.validateFormat: Connect stores flat maps only.
func validateFormat(m javaMap) *restError {
	for _, k := range slices.Sorted(maps.Keys(m)) {
		var holds string
		switch m[k].(type) {
		case *big.Int:
			holds = "class java.math.BigInteger"
		case javaMap:
			holds = "MAP"
		case []any:
			holds = "ARRAY"
		default:
			continue
		}
		return internalError("Offsets may only contain primitive types as values, but field %s contains %s", k, holds)
	}
	return nil
}

// checkMirrorSource is MirrorSourceConnector.alterOffsets (KAFKA-15177). It does
// not ask whether an offset makes sense: any alias, topic and number passes.
func (e offsetEntry) checkMirrorSource() *restError {
	if e.offset == nil {
		return nil // anything may be deleted, so that garbage can be cleaned up
	}
	if e.partition == nil {
		return internalError("Source partitions may not be null")
	}
	for _, key := range []string{"cluster", "topic"} {
		v, ok := e.partition[key]
		if !ok {
			return e.partitionError("is missing the '%s' key, which is required", key)
		}
		if _, ok := v.(string); !ok {
			return e.partitionError("has an invalid value %s for the '%s' key, which must be a string", javaString(v), key)
		}
	}
	v, ok := e.partition["partition"]
	if !ok {
		return e.partitionError("is missing the 'partition' key, which is required")
	}
	n, ok := v.(int64)
	if !ok || n > math.MaxInt32 {
		return e.partitionError("has an invalid value %s for the 'partition' key, which must be an integer", javaString(v))
	}
	if int32(n) < 0 { // Number.intValue wraps around, so -2^32 passes
		return e.partitionError("has an invalid value %d for the 'partition' key, which cannot be negative", n)
	}
	v, ok = e.offset["offset"]
	if !ok {
		return e.offsetError("is missing the 'offset' key, which is required")
	}
	n, ok = v.(int64)
	if !ok {
		return e.offsetError("has an invalid value %s for the 'offset' key, which must be an integer", javaString(v))
	}
	if n < 0 {
		return e.offsetError("has an invalid value %d for the 'offset' key, which cannot be negative", n)
	}
	return nil
}

// maxRecord is max.request.size of the worker's producer, and recordOverhead what
// it adds to key and value (AbstractRecords.estimateSizeInBytesUpperBound).
const (
	maxRecord      = 1 << 20
	recordOverhead = 82
)

// isTooLarge reports whether the producer rejects the entry's record. A real worker
// finds this out only after it has sent the earlier entries.
func (e offsetEntry) isTooLarge(connector string) bool {
	size := len(encodeJSON([]any{connector, e.partition})) + recordOverhead
	if e.offset != nil {
		size += len(encodeJSON(e.offset))
	}
	return size > maxRecord
}

func (e offsetEntry) partitionError(format string, args ...any) *restError {
	return internalError("Source partition %s %s", e.partition, fmt.Sprintf(format, args...))
}

func (e offsetEntry) offsetError(format string, args ...any) *restError {
	return internalError("Source offset %s for source partition %s %s", e.offset, e.partition, fmt.Sprintf(format, args...))
}

// offsetStore is what the worker's offset topic holds. It outlives connectors.
type offsetStore struct {
	mu     sync.Mutex
	byName map[string]map[string]offsetEntry // connector, canonical partition
	before map[string]map[string]offsetEntry // what the connector's last write replaced; a nil offset where nothing was
}

func newOffsetStore() *offsetStore {
	return &offsetStore{
		byName: make(map[string]map[string]offsetEntry),
		before: make(map[string]map[string]offsetEntry),
	}
}

// write stores entries in order, so that the last one for a partition wins.
func (s *offsetStore) write(name string, entries []offsetEntry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stored := s.byName[name]
	if stored == nil {
		stored = make(map[string]offsetEntry)
		s.byName[name] = stored
	}
	before := make(map[string]offsetEntry, len(entries))
	for _, e := range entries {
		key := e.partition.canonical()
		if _, seen := before[key]; !seen {
			before[key] = offsetEntry{e.partition, stored[key].offset}
		}
		if e.offset == nil || e.partition == nil {
			delete(stored, key)
		} else {
			stored[key] = e
		}
	}
	s.before[name] = before
}

// reset deletes everything that is stored for the connector.
func (s *offsetStore) reset(name string) {
	entries := s.read(name)
	for i := range entries {
		entries[i].offset = nil
	}
	s.write(name, entries)
}

// read returns the entries in no particular order, as a worker does.
func (s *offsetStore) read(name string) []offsetEntry {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.byName[name]))
}

// readStale returns the entries as they were before the last write.
func (s *offsetStore) readStale(name string) []offsetEntry {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := maps.Clone(s.byName[name])
	for key, e := range s.before[name] {
		if e.offset == nil {
			delete(old, key)
			continue
		}
		if old == nil {
			old = make(map[string]offsetEntry)
		}
		old[key] = e
	}
	return slices.Collect(maps.Values(old))
}

// readShort returns the entries, but only keep of those that the last write added.
func (s *offsetStore) readShort(name string, keep int) []offsetEntry {
	s.mu.Lock()
	defer s.mu.Unlock()
	var entries []offsetEntry
	for key, e := range s.byName[name] {
		if b, written := s.before[name][key]; written && b.offset == nil {
			if keep <= 0 {
				continue
			}
			keep--
		}
		entries = append(entries, e)
	}
	return entries
}

// mirrorSource returns M of one source partition, and false for none. The key
// must be exactly what MirrorUtils.wrapPartition writes: an entry with a further
// key in its partition is never found.
func (s *offsetStore) mirrorSource(name, alias string, tp topicPartition) (int64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return offsetOf(s.byName[name][wrapPartition(alias, tp).canonical()])
}

// mirrorSourceAnyAlias implements the deliberate bug of [IgnoreAlias].
func (s *offsetStore) mirrorSourceAnyAlias(name string, tp topicPartition) (int64, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found int64
	var ok bool
	for _, e := range s.byName[name] {
		alias, isString := e.partition["cluster"].(string)
		if !isString || e.partition.canonical() != wrapPartition(alias, tp).canonical() {
			continue
		}
		if m, has := offsetOf(e); has && (!ok || m > found) {
			found, ok = m, true
		}
	}
	return found, ok
}

func offsetOf(e offsetEntry) (int64, bool) {
	m, ok := e.offset["offset"].(int64)
	return m, ok && m >= 0
}

func wrapPartition(alias string, tp topicPartition) javaMap {
	return javaMap{"cluster": alias, "topic": tp.topic, "partition": int64(tp.partition)}
}

// topicPartition names one partition of one topic.
type topicPartition struct {
	topic     string
	partition int32
}
