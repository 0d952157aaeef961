package flinkstate

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// parseDynamic reads a split of DynamicKafkaSourceSplitSerializer version 1: a cluster
// id followed by a KafkaSource split. It returns false unless b is exactly one such
// split.
func (s *split) parseDynamic(b []byte, topics *topicTable) bool {
	c := newCursor("", 0, b)
	cluster := c.raw("cluster id")
	if _, ok := decodeUTF(cluster); !ok || c.i32("split version") != 0 || c.err != nil {
		return false
	}
	topics.in(cluster)
	return s.parse(b[c.off:], topics)
}

// isNextDynamicSplit reports whether b is a split of version 2, which no release of the
// connector writes.
func isNextDynamicSplit(v int32, b []byte) bool {
	c := newCursor("", 0, b)
	c.utf("cluster id")
	if c.i8("flag") == 1 {
		c.i64("value")
	}
	return v == 2 && c.i32("split version") == 0 && c.err == nil && new(split).parse(b[c.off:], newTopicTable())
}

// dynamicEnumerator reads the state of a DynamicKafkaSource's enumerator to its
// last byte (DynamicKafkaSourceEnumStateSerializer versions 1 and 2): the streams
// with their clusters, then one state of a KafkaSource's enumerator for each
// cluster.
func dynamicEnumerator(c cursor, version int32, topics *topicTable, known knownFunc) enumState {
	e := enumState{discovery: DiscoveryUnknown}
	p := dynamicParser{cursor: &c, version: version, ids: map[string]int{}}
	switch version {
	case 1, 2:
		p.streams()
		p.states(&e, topics, known)
	default:
		p.unsupported(0, "version", "state version %d of a DynamicKafkaSource's enumerator (1 and 2 are supported)", version)
	}
	e.clusters = p.sorted()
	return e.finished(&c, enumDynamic, len(e.clusters))
}

type dynamicParser struct {
	*cursor
	version  int32
	clusters []Cluster
	ids      map[string]int // of clusters
}

// cluster returns the cluster of an id, which may be new.
func (p *dynamicParser) cluster(id string) *Cluster {
	i, known := p.ids[id]
	if !known {
		i = len(p.clusters)
		p.ids[id] = i
		p.clusters = append(p.clusters, Cluster{ID: id})
	}
	return &p.clusters[i]
}

// streams reads which topics a stream has in which cluster.
func (p *dynamicParser) streams() {
	for range p.count(6, "streams") {
		p.utf("stream")
		for range p.count(8, "clusters") {
			cluster := p.cluster(p.utf("cluster"))
			for range p.count(2, "topics") {
				cluster.Topics = append(cluster.Topics, p.utf("topic"))
			}
			cluster.BootstrapServers = append(cluster.BootstrapServers, p.utf("bootstrap servers"))
			if p.version == 2 {
				p.initializer()
				p.initializer()
			}
			if p.err != nil {
				return
			}
		}
	}
}

// initializer skips a starting or stopping offsets initializer, which is a Java object.
func (p *dynamicParser) initializer() {
	if p.flag("offsets initializer") {
		p.sized("offsets initializer")
	}
}

// states reads the enumerator's state of each cluster.
func (p *dynamicParser) states(e *enumState, topics *topicTable, known knownFunc) {
	version := p.i32("enumerator version of the clusters")
	seen := map[Discovery]int{}
	for range p.count(6, "states") {
		name := p.raw("cluster")
		at := p.off
		in := p.nested("state")
		id, ok := decodeUTF(name)
		if !ok {
			p.corrupt(at, "cluster", "not modified UTF-8")
		}
		if p.err != nil {
			return
		}
		p.cluster(id)
		topics.in(name)
		in.within += fmt.Sprintf("cluster %q, %s version %d, ", id, enumWhat, version)
		one := kafkaEnumerator(in, version, topics, known)
		p.err = one.err
		if p.err != nil {
			return
		}
		seen[one.discovery]++
		e.splits = append(e.splits, one.splits...)
	}
	switch {
	case seen[DiscoveryUnfinished] > 0:
		e.discovery = DiscoveryUnfinished
	case seen[DiscoveryUnknown] == 0 && seen[DiscoveryFinished] > 0:
		e.discovery = DiscoveryFinished
	}
}

// sorted returns the clusters sorted by id. Each cluster's lists are sorted and have no
// duplicates.
func (p *dynamicParser) sorted() []Cluster {
	slices.SortFunc(p.clusters, func(a, b Cluster) int { return strings.Compare(a.ID, b.ID) })
	for i, c := range p.clusters {
		p.clusters[i] = Cluster{c.ID, sortedSet(c.BootstrapServers), sortedSet(c.Topics)}
	}
	return p.clusters
}

// InCluster returns a copy of the snapshot that is restricted to one cluster. Each
// DynamicKafkaSource keeps only its partitions in cluster id, and is removed if it has
// none. Other sources are kept, because their state does not name a cluster.
//
// id is the cluster's name in the job's KafkaMetadataService: see [Cluster]. The error
// is [ErrSelector] if no source has partitions in that cluster.
func (s *Snapshot) InCluster(id string) (*Snapshot, error) {
	out := *s
	out.Sources = nil
	out.Operators = slices.Clone(s.Operators)
	found := false
	for _, src := range s.Sources {
		if src.Kind == DynamicKafkaSource {
			others := slices.DeleteFunc(src.clusterIDs(), func(other string) bool { return other == id })
			out.OtherClusters = sortedSet(slices.Concat(out.OtherClusters, others))
			src = src.in(id)
			if len(src.Partitions) == 0 {
				out.operator(src.OperatorID).Skipped = fmt.Sprintf("is a DynamicKafkaSource without partitions of cluster %q", id)
				continue
			}
			found = true
		}
		out.Sources = append(out.Sources, src)
	}
	if !found {
		return nil, s.noCluster(id)
	}
	out.Warnings = slices.DeleteFunc(slices.Clone(s.Warnings), func(w Warning) bool {
		return w.Code == SeveralClusters || w.Code == PartitionsShared
	})
	out.Warnings = append(out.Warnings, amongSources(out.Sources)...)
	sortWarnings(out.Warnings)
	return &out, nil
}

// in returns the source restricted to one cluster.
func (s *Source) in(id string) Source {
	out := *s
	out.Partitions = nil
	out.Clusters = nil
	for _, p := range s.Partitions {
		if p.Cluster == id {
			out.Partitions = append(out.Partitions, p)
		}
	}
	for _, c := range s.Clusters {
		if c.ID == id {
			out.Clusters = append(out.Clusters, c)
		}
	}
	return out
}

// operator returns the operator with an id. For an unknown id, it returns an empty one that is not stored.
func (s *Snapshot) operator(id string) *Operator {
	for i := range s.Operators {
		if s.Operators[i].ID == id {
			return &s.Operators[i]
		}
	}
	return &Operator{}
}

func (s *Snapshot) noCluster(id string) error {
	var ids []string
	for i := range s.Sources {
		ids = append(ids, s.Sources[i].clusterIDs()...)
	}
	if ids = sortedSet(ids); len(ids) == 0 {
		return &SelectorError{
			Selector: id,
			Reason:   fmt.Sprintf("cluster %q was requested, but only a DynamicKafkaSource has clusters and the job has none", id),
		}
	}
	e := s.selectorError(id, "no DynamicKafkaSource holds partitions of cluster %q (the clusters are %q)", id, ids)
	e.Clusters = ids
	return e
}

// clusterIDs returns the clusters of which the source has partitions, sorted.
func (s *Source) clusterIDs() []string {
	if s.Kind != DynamicKafkaSource {
		return nil
	}
	seen := map[string]bool{}
	for i := range s.Partitions {
		seen[s.Partitions[i].Cluster] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

// disjoint checks that no byte of a file belongs to two subtasks. Flink never writes
// that, and a crafted small file could otherwise be parsed many times. States of the
// same subtask do share a stream.
func (f *wantedFile) disjoint() error {
	if len(f.wants) < 2 {
		return nil
	}
	byStart := slices.Clone(f.wants)
	slices.SortStableFunc(byStart, func(a, b want) int {
		return cmp.Compare(a.handle.stream.start, b.handle.stream.start)
	})
	last := byStart[0]
	for _, w := range byStart[1:] {
		st, before := &w.handle.stream, &last.handle.stream
		sameStream := st.kind == before.kind && st.start == before.start && st.size == before.size
		switch {
		case sameStream && w.op == last.op && w.handle.subtask == last.handle.subtask:
		case st.start < before.end():
			return w.spot(w.op.file, w.handle.at).corrupt("bytes %d to %d of %q also belong to the state of subtask %d of operator %s",
				st.start, st.end(), st.path, last.handle.subtask, last.op.ID)
		case st.end() > before.end():
			last = w
		}
	}
	return nil
}

// end returns the first byte after the stream in its file. It saturates on overflow.
func (st *stream) end() int64 { return saturate(st.start, st.size) }

// topicTable numbers topic names, so that each is validated and stored once. It is a custom hash
// table because each split needs two lookups, which are most of the cost of a split.
type topicTable struct {
	names []string
	keys  []topicKey // of the names
	seed  [2]uint64
	slots []topicSlot // a power of two, at most a quarter full

	// A topic in two clusters has two numbers. clusters holds the cluster of each number, in
	// modified UTF-8. It is nil while there are no clusters.
	clusters []string
	cluster  string // the cluster for lookups
	salt     uint64 // its hash

	// Splits come in a repeating order, grouped by topic or round-robin over all topics. after[n] is
	// the topic that came after topic n.
	after []uint32
	last  uint32
}

// topicSlot is free when id is 0.
type topicSlot struct {
	hash uint32
	id   uint32 // number + 1
}

func newTopicTable() *topicTable {
	return &topicTable{seed: [2]uint64{rand.Uint64(), rand.Uint64()}} //nolint:gosec // seeded by the runtime as its own maps are
}

// topicKey holds a name of up to keyWhole bytes, or most of a longer name, so that
// comparing needs no further memory access.
type topicKey struct {
	head, middle, tail uint64
	size               int
}

const keyWhole = 24

func keyOf(name []byte) topicKey {
	k := topicKey{size: len(name)}
	if k.size < 8 {
		for _, c := range name {
			k.head = k.head<<8 | uint64(c)
		}
		return k
	}
	k.head = binary.LittleEndian.Uint64(name)
	k.tail = binary.LittleEndian.Uint64(name[k.size-8:])
	if k.size > 16 {
		k.middle = binary.LittleEndian.Uint64(name[8:])
	}
	return k
}

// hash uses a random seed, so that crafted names cannot force collisions.
func (t *topicTable) hash(k topicKey, name []byte) uint32 {
	h := mix(k.head^t.seed[0], k.tail^t.seed[1]) ^ t.salt
	if k.size > 16 {
		h = mix(h^k.middle, t.seed[0])
	}
	for i := 16; i < k.size-8; i += 8 {
		h = mix(h^binary.LittleEndian.Uint64(name[i:]), t.seed[1])
	}
	return uint32(mix(h^uint64(k.size), t.seed[0]))
}

func mix(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}

// in sets the cluster for the following lookups. A KafkaSource uses the empty name.
func (t *topicTable) in(cluster []byte) {
	switch {
	case t.cluster == string(cluster):
		return
	case t.clusters == nil:
		t.clusters = make([]string, len(t.names))
	}
	t.cluster = string(cluster)
	t.salt = 0
	if len(cluster) > 0 {
		t.salt = uint64(t.hash(keyOf(cluster), cluster))
	}
}

// clusterOf returns the cluster of a number, empty when clusters have no names.
func (t *topicTable) clusterOf(id uint32) string {
	if t.clusters == nil {
		return ""
	}
	return t.clusters[id]
}

// is reports whether a number is that of a name.
func (t *topicTable) is(id uint32, k topicKey, name []byte) bool {
	return t.keys[id] == k && (k.size <= keyWhole || t.names[id] == string(name)) && (t.clusters == nil || t.clusters[id] == t.cluster)
}

// id returns the number of a topic, or false if the bytes are not a legal name.
func (t *topicTable) id(name []byte) (uint32, bool) {
	k := keyOf(name)
	if int(t.last) < len(t.after) {
		if n := t.after[t.last]; t.is(n, k, name) {
			t.last = n
			return n, true
		}
	}
	n, ok := t.lookup(k, name)
	if ok {
		t.after[t.last] = n
		t.last = n
	}
	return n, ok
}

// find is like id, for topics in no predictable order.
func (t *topicTable) find(name []byte) (uint32, bool) { return t.lookup(keyOf(name), name) }

func (t *topicTable) lookup(k topicKey, name []byte) (uint32, bool) {
	h := t.hash(k, name)
	mask := uint32(len(t.slots) - 1)
	if len(t.slots) > 0 {
		for i := h & mask; t.slots[i].id != 0; i = (i + 1) & mask {
			if s := t.slots[i]; s.hash == h && t.is(s.id-1, k, name) {
				return s.id - 1, true
			}
		}
	}
	return t.add(k, h, string(name))
}

func (t *topicTable) add(k topicKey, h uint32, name string) (uint32, bool) {
	if offsetmap.ValidateTopic(name) != nil {
		return 0, false
	}
	t.names = append(t.names, name)
	t.keys = append(t.keys, k)
	t.after = append(t.after, uint32(len(t.after)))
	if t.clusters != nil {
		t.clusters = append(t.clusters, t.cluster)
	}
	if 4*len(t.names) > len(t.slots) {
		t.grow()
	}
	t.put(topicSlot{h, uint32(len(t.names))})
	return uint32(len(t.names) - 1), true
}

// join adds the topics of another table and returns their numbers here.
func (t *topicTable) join(other *topicTable) []uint32 {
	ids := make([]uint32, len(other.names))
	for i, name := range other.names {
		t.in([]byte(other.clusterOf(uint32(i))))
		ids[i], _ = t.id([]byte(name)) // legal, as the other table has it
	}
	return ids
}

func (t *topicTable) put(s topicSlot) {
	mask := uint32(len(t.slots) - 1)
	i := s.hash & mask
	for t.slots[i].id != 0 {
		i = (i + 1) & mask
	}
	t.slots[i] = s
}

func (t *topicTable) grow() {
	old := t.slots
	t.slots = make([]topicSlot, max(32, 2*len(old)))
	for _, s := range old {
		if s.id != 0 {
			t.put(s)
		}
	}
}
