package flinkstate

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Reasons for which an operator is not among the sources.
const (
	skippedNoSource     = "has no source splits"
	skippedFinished     = "has fully finished and stores no state, so it is not known whether it was a source"
	skippedOther        = "holds splits of another type of source"
	skippedHybrid       = "is a HybridSource that has switched to Kafka; its splits are not supported"
	skippedSeaTunnel    = "is SeaTunnel's Kafka source, whose splits are not supported: take the offsets from the job's consumer group instead"
	skippedUnknownEnum  = "holds no split and has an unknown enumerator, so its source type is unknown"
	skippedUnidentified = "holds no split and its enumerator lists no partition, so its source type is unknown"
	skippedDynamic      = "is a DynamicKafkaSource whose readers and enumerator list no partition"
	skippedBeam         = "is an Apache Beam reader (%s), whose positions are not supported"
	skippedNoEnum       = "holds no split and has no enumerator, so its source type is unknown"
)

// seaTunnelSplit is the class of the Java objects in which SeaTunnel's Kafka source stores its splits.
const seaTunnelSplit = "org.apache.seatunnel.connectors.seatunnel.kafka.source.KafkaSourceSplit"

// source classifies the operator after all its elements are read. If the operator is
// not a Kafka source, it returns nil and sets op.Skipped.
func (r *sourceReader) source(m *metadata) (*Source, error) {
	op := r.op
	switch plain := len(op.readers) == 0 && op.coordinator == nil; {
	case op.FullyFinished:
		op.warn(OperatorFinished, "all subtasks have finished and no state is stored; if the operator was a source, its positions are lost")
		return op.skip(skippedFinished)
	case len(op.legacy) > 0:
		return r.legacySource(m)
	case plain && op.beam != "":
		return op.skip(fmt.Sprintf(skippedBeam, op.beam))
	case plain:
		return op.skip(skippedNoSource)
	}
	kafka := r.splits.len() - r.dynamic
	switch {
	case kafka > 0 && r.dynamic+r.other > 0:
		return nil, r.notLikeTheOthers("KafkaSource split", kafka)
	case r.dynamic > 0 && r.other > 0:
		return nil, op.spot().corrupt("%s, but %s not",
			english.Phrase(r.dynamic, "of its splits is a valid DynamicKafkaSource split", "of its splits are valid DynamicKafkaSource splits"),
			english.Phrase(r.other, "is", "are"))
	}
	ix, err := r.index()
	if err != nil {
		return nil, err
	}
	if r.other == 0 { // the operator is a source, unless its enumerator state shows otherwise
		ix.begin()
		defer ix.filling.Wait()
	}
	e := r.enumerator(ix)
	switch {
	case r.other > 0:
		return r.foreignSource(e)
	case r.splits.len() > 0 && e.err != nil:
		return nil, e.err
	case kafka > 0 && e.kind == enumDynamic, r.dynamic > 0 && e.kind == enumKafka:
		return nil, op.spot().corrupt("the readers' splits and the enumerator belong to different types of source")
	case r.dynamic > 0, e.kind == enumDynamic && len(e.splits) > 0:
		return r.enumeratedSource(DynamicKafkaSource, e, ix)
	case kafka > 0, e.kind == enumKafka:
		return r.enumeratedSource(KafkaSource, e, ix)
	case len(op.readers) == 0:
		return op.skip(skippedNoSource)
	case e.kind == enumNone:
		return op.unidentified(skippedNoEnum)
	case e.kind == enumDynamic:
		return op.unidentified(skippedDynamic)
	case e.kind == enumOther:
		return op.unidentified(skippedUnknownEnum)
	case e.discovery == DiscoveryUnfinished:
		return op.unidentified(skippedUnidentified + "; if it is a KafkaSource, its initial discovery had not finished")
	default:
		return op.unidentified(skippedUnidentified)
	}
}

// foreignSource classifies an operator whose readers hold only splits of an unknown format.
func (r *sourceReader) foreignSource(e enumState) (*Source, error) {
	switch {
	case r.newer != nil:
		return nil, r.newer.spot(r.op).unsupported(
			"split serializer version %d, in an element that looks like a Kafka split (version 0 of the KafkaSource and 1 of the DynamicKafkaSource are supported)",
			r.newer.version)
	case e.kind == enumKafka, e.kind == enumDynamic:
		return nil, r.first.spot(r.op).corrupt("unknown split format, version %d, although the enumerator belongs to a Kafka source", r.first.version)
	case r.hybrid:
		return r.op.unidentified(skippedHybrid)
	case r.seaTunnel:
		return r.op.unidentified(skippedSeaTunnel)
	default:
		return r.op.skip(skippedOther)
	}
}

// notLikeTheOthers returns the error for the first element that is invalid among valid ones.
func (r *sourceReader) notLikeTheOthers(what string, valid int) error {
	return r.first.spot(r.op).corrupt("not a valid %s, although %s",
		what, english.Phrase(valid, "other element of the operator is", "other elements of the operator are"))
}

// skip records why the operator is not among the sources, and returns no source.
func (op *operator) skip(why string) (*Source, error) {
	op.Skipped = why
	return nil, nil
}

// unidentified is like skip, with a warning: the operator may read Kafka.
func (op *operator) unidentified(why string) (*Source, error) {
	op.warn(SourceUnidentified, "the operator %s", why)
	return op.skip(why)
}

// enumerator reads the coordinator's state, omitting the partitions that a reader holds.
func (r *sourceReader) enumerator(ix *splitIndex) enumState {
	if r.op.coordinator == nil {
		return enumState{kind: enumNone, discovery: DiscoveryUnknown}
	}
	c := newCursor(r.op.file, r.op.coordinatorAt, r.op.coordinator)
	c.operator = r.op.ID
	return parseEnumerator(c, r.topics, ix.holds, r.dynamic > 0)
}

// enumeratedSource combines the readers' partitions with those that only the enumerator knows.
func (r *sourceReader) enumeratedSource(kind Kind, e enumState, ix *splitIndex) (*Source, error) {
	held := r.splits.len()
	if len(e.splits) > 0 {
		for i := range e.splits {
			r.splits.add(&e.splits[i])
		}
		var err error
		if ix, err = r.index(); err != nil {
			return nil, err
		}
	}
	s := r.op.source(kind, ix)
	s.Discovery = e.discovery
	s.Clusters = e.clusters
	r.warnAbout(e, held)
	return s, nil
}

func (op *operator) source(kind Kind, ix *splitIndex) *Source {
	return &Source{
		OperatorID:       op.ID,
		UID:              op.UID,
		Name:             op.Name,
		Kind:             kind,
		Parallelism:      op.Parallelism,
		FinishedSubtasks: op.FinishedSubtasks,
		Discovery:        DiscoveryUnknown,
		Partitions:       ix.positions(),
	}
}

// warnAbout records the warnings about a source that has an enumerator.
func (r *sourceReader) warnAbout(e enumState, held int) {
	op := r.op
	gone, bounded := 0, 0
	for _, state := range r.splits.states {
		if state == splitAssigned {
			gone++
		}
	}
	for i, stop := range r.splits.stops {
		if stop != noStop && (i >= len(r.splits.states) || r.splits.states[i] == splitHeld) {
			bounded++
		}
	}
	foreign := ""
	if n := held - (e.listed - len(e.splits)); n > 0 && e.kind == enumKafka {
		foreign = fmt.Sprintf("; readers hold partitions that the enumerator does not know: %d (a state file may be damaged or belong to another source)", n)
	}
	switch {
	case gone > 0 && held == 0:
		op.warn(SourceFinished,
			"no reader holds a split; partitions that the enumerator had assigned: %d; they reached their stopping offsets, or their readers finished, and their last offsets are not stored", gone)
	case gone > 0:
		op.warn(SplitsFinished,
			"partitions that the enumerator had assigned and no reader holds: %d; they reached their stopping offsets, or their readers finished, and their last offsets are not stored%s",
			gone, foreign)
	}
	if bounded > 0 {
		op.warn(SplitsBounded, "splits with a stopping offset, at which the job would have ended: %d", bounded)
	}
	if n := len(op.FinishedSubtasks); n > 0 {
		op.warn(SubtasksFinished, "finished subtasks, which hold no split any more: %d of %d", n, op.Parallelism)
	}
	if n := op.Parallelism - len(op.FinishedSubtasks) - len(op.readers); n > 0 {
		op.warn(SubtaskMissing, "subtasks that have neither finished nor stored their splits: %d of %d", n, op.Parallelism)
	}
	switch {
	case e.kind == enumNone:
		op.warn(EnumeratorMissing, "there is no enumerator state, so partitions that no reader holds are not known")
	case e.discovery == DiscoveryUnfinished:
		op.warn(DiscoveryNotFinished, "the initial partition discovery had not finished, so the state may not list all partitions")
	}
}

func (op *operator) warn(code WarningCode, format string, args ...any) {
	op.warnings = append(op.warnings, Warning{code, op.ID, op.UID, op.Name, fmt.Sprintf(format, args...)})
}

func (op *operator) spot() spot {
	return spot{op.file, op.at, "operator " + label(op.ID, op.UID, op.Name)}
}

// amongSources returns the warnings that involve several sources.
func amongSources(sources []Source) []Warning {
	ws := sharedPartitions(sources)
	for i := range sources {
		s := &sources[i]
		if ids := s.clusterIDs(); len(ids) > 1 {
			ws = append(ws, s.warn(SeveralClusters, "the source holds partitions of %d clusters, %q; positions must come from one cluster", len(ids), ids))
		}
	}
	return ws
}

func (s *Source) warn(code WarningCode, format string, args ...any) Warning {
	return Warning{Code: code, OperatorID: s.OperatorID, UID: s.UID, Name: s.Name, Text: fmt.Sprintf(format, args...)}
}

// sharedPartitions warns about partitions that two sources hold. The job copied them
// twice, and neither offset is a safe cutover offset.
func sharedPartitions(sources []Source) []Warning {
	var ws []Warning
	for i := range sources {
		for j := i + 1; j < len(sources); j++ {
			a, b := &sources[i], &sources[j]
			if common := commonPartitions(a.Partitions, b.Partitions); len(common) > 0 {
				ws = append(ws, a.warn(PartitionsShared, "the source shares %s with operator %s (the first is %s); the two sources are not merged",
					english.Count(len(common), "partition"), label(b.OperatorID, b.UID, b.Name), common[0]))
			}
		}
	}
	return ws
}

// commonPartitions returns the partitions that two sorted lists share. Cluster names are compared
// only if both lists have them.
func commonPartitions(a, b []offsetmap.Position) (common []offsetmap.TopicPartition) {
	for _, p := range a {
		for len(b) > 0 && b[0].Compare(p.TopicPartition) < 0 {
			b = b[1:]
		}
		if len(b) == 0 || b[0].TopicPartition != p.TopicPartition {
			continue
		}
		_, sameCluster := slices.BinarySearchFunc(b, p, comparePositions)
		if sameCluster || p.Cluster == "" || b[0].Cluster == "" { // a position without a cluster sorts first
			common = append(common, p.TopicPartition)
		}
	}
	return slices.Compact(common)
}

// hybridWrapsKafka reports whether b is a HybridSource split (flink-connector-base,
// HybridSourceSplitSerializer versions 0 and 1) that wraps a KafkaSource split. Such
// splits are reported but not used, because the HybridSource may have switched sources
// or be about to.
func hybridWrapsKafka(version int32, b []byte) bool {
	if version != 0 && version != 1 {
		return false
	}
	c := newCursor("", 0, b)
	c.i32("index of the source")
	c.raw("split id")
	kafka := c.i32("wrapped version") == 0
	wrapped := c.sized("wrapped split")
	if version == 1 {
		c.i8("finished")
	}
	return kafka && c.err == nil && c.left() == 0 && new(split).parse(wrapped, newTopicTable())
}
