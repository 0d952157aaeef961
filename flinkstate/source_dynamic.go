package flinkstate

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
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
	p := dynamicParser{cursor: &c, version: version, clusters: map[string]*Cluster{}}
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
	clusters map[string]*Cluster // by id
}

// cluster returns the cluster of an id, which may be new.
func (p *dynamicParser) cluster(id string) *Cluster {
	if p.clusters[id] == nil {
		p.clusters[id] = &Cluster{ID: id}
	}
	return p.clusters[id]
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
func (p *dynamicParser) sorted() (all []Cluster) {
	all = slices.Grow(all, len(p.clusters)) // growing step by step would use several times as much memory
	for id, c := range collect.InOrder(p.clusters) {
		all = append(all, Cluster{id, sortedSet(c.BootstrapServers), sortedSet(c.Topics)})
	}
	return all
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
	out.Warnings = collect.Without(s.Warnings, func(w Warning) bool {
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
	return collect.SortedKeys(seen)
}
