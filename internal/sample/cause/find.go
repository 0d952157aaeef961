package cause

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// timeLimit bounds a search, which only explains a verdict that is already known.
	timeLimit = 30 * time.Second
	// mostTopics is how many topics are sampled. Further ones usually have the same causes.
	mostTopics = 16
	// mostNames is how many other target topics are tried for one source topic.
	mostNames = 3
)

// A Finder describes a comparison whose differences are to be explained.
type Finder struct {
	// Source and Target are the client options of each cluster.
	Source, Target []kgo.Opt
	// Isolation is the level with which the source was compared.
	Isolation offsetmap.Isolation
	// What the comparison has ignored is not a cause.
	Ignore                            proof.Ignore
	IgnoreTimestamps, IgnorePartition bool
	// Planned says that the target topics and the start of the copy are known, so that neither can
	// be a cause. The copy of a record without a timestamp may then have one.
	Planned bool
	// SourceTopics and TargetTopics hold the settings that are known, by topic.
	SourceTopics, TargetTopics map[string]proof.Topic
	// Cleaned holds the source topics whose records the cleaner of a compacted target may have removed.
	Cleaned map[string]bool
	// BytesPerSecond limits the reads from both clusters together. By default, there is no limit.
	BytesPerSecond int64
}

// Find returns the causes for the partitions that are not proven, by topic. The argument lists
// every partition of the comparison. One that was not compared needs only Source, Target, Next
// and End. What cannot be read within 30 seconds has no cause.
func (f Finder) Find(ctx context.Context, partitions []proof.PartitionReport) []Cause {
	ctx, cancel := context.WithTimeout(ctx, timeLimit)
	defer cancel()
	clusters, err := sample.Connect(f.Source, f.Target, sample.Options{AnyEncoding: true, Detailed: true, SpanBytes: rangeBytes, Inspect: f.dropIgnored})
	if err != nil {
		return nil
	}
	s := search{f, clusters, time.Now()}
	defer s.clusters.Close()
	byTopic := map[string][]proof.PartitionReport{}
	for _, p := range partitions {
		byTopic[p.Source.Topic] = append(byTopic[p.Source.Topic], p)
	}
	var causes []Cause
	studies := map[string]*study{}
	for _, topic := range collect.SortedKeys(byTopic) {
		switch all := byTopic[topic]; {
		case !slices.ContainsFunc(all, isSuspect):
		case len(studies) < mostTopics:
			studies[topic] = s.study(ctx, all)
			causes = append(causes, studies[topic].causes...)
		default:
			causes = append(causes, s.renamedAlike(causes, all[0])...)
		}
	}
	s.suggestSince(ctx, causes, studies, partitions)
	return causes
}

// isSuspect reports whether records may explain a partition's outcome. They do not explain a failed read.
func isSuspect(p proof.PartitionReport) bool {
	switch p.Outcome {
	case proof.PartitionProven, proof.PartitionNothingToCopy, proof.PartitionUnread, proof.PartitionWaiting:
		return false
	}
	return true
}

// dropIgnored removes the parts of a record that the comparison has ignored.
func (f Finder) dropIgnored(r *kgo.Record) {
	if f.Ignore.Key {
		r.Key = nil
	}
	r.Headers = slices.DeleteFunc(r.Headers, func(h kgo.RecordHeader) bool {
		return f.Ignore.Headers || slices.Contains(f.Ignore.NamedHeaders, h.Key)
	})
}

// search is one call of Find.
type search struct {
	Finder
	clusters sample.Clusters
	// nextRead is when the reads so far are within the rate limit.
	nextRead time.Time
}

// study explains one topic. If its target has no copy at all, it tries the topics with similar names.
func (s *search) study(ctx context.Context, partitions []proof.PartitionReport) *study {
	t := s.newStudy(ctx, partitions, partitions[0].Target.Topic)
	if t.hasCopies() || s.Planned || slices.ContainsFunc(partitions, func(p proof.PartitionReport) bool { return p.Counts.Copied > 0 }) {
		t.explain()
		return t
	}
	var uncompared []proof.PartitionReport
	for _, p := range partitions {
		uncompared = append(uncompared, proof.PartitionReport{Source: p.Source, Next: p.Next, End: p.End})
	}
	for _, name := range s.similarNames(ctx, t) {
		if other := s.newStudy(ctx, uncompared, name); other.hasCopies() {
			other.causes = []Cause{other.cause(OtherTopic)}
			other.explain()
			return other
		}
	}
	return t
}

// similarNames returns the other target topics whose name is the source topic's, with or without a prefix.
func (s *search) similarNames(ctx context.Context, t *study) (names []string) {
	source, target := s.clusters.Source, s.clusters.Target
	if target.Metadata.Topics == nil { // a failed listing has no topics
		_ = target.Describe(ctx)
		_ = source.Describe(ctx, t.source.Name)
	}
	for _, name := range collect.SortedKeys(target.Metadata.Topics) {
		prefix, similar := strings.CutSuffix(name, t.source.Name)
		if prefix == "" {
			similar = similar && target.Metadata.ClusterID != source.Metadata.ClusterID
		} else {
			similar = similar && strings.ContainsAny(prefix[len(prefix)-1:], "._-")
		}
		if similar && name != t.target.Name {
			names = append(names, name)
		}
	}
	return names[:min(len(names), mostNames)]
}

// renamedAlike gives a topic that is not sampled, and whose target does not exist, the prefix that
// the sampled ones have.
func (s *search) renamedAlike(found []Cause, p proof.PartitionReport) []Cause {
	i := slices.IndexFunc(found, func(c Cause) bool { return c.Kind == OtherTopic })
	if i < 0 {
		return nil
	}
	name := strings.TrimSuffix(found[i].TargetTopic, found[i].Topic) + p.Source.Topic
	if s.clusters.Target.Partitions(p.Target.Topic) > 0 || s.clusters.Target.Partitions(name) == 0 {
		return nil
	}
	return []Cause{{Kind: OtherTopic, Topic: p.Source.Topic, TargetTopic: name}}
}

// offsetOf returns -1 for none.
func offsetOf(o offsetmap.NextOffset) int64 {
	v, _ := o.Value()
	return v
}
