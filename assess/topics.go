package assess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const readTime = time.Minute

// A topicStudy collects what the samples of one source topic show.
type topicStudy struct {
	Topic
	source, target *sample.Cluster
	jobStart       int64
	positions      []offsetmap.Position

	// logs holds the source's partitions, if the job's positions fit them.
	logs []peek.Log
	// next holds the job's position in each partition. It is not positive if the job has none.
	next map[int32]int64
	// sampleStart is the timestamp at which the samples begin.
	sampleStart int64
	window      window
	originals   sample.Sample
	// unsearched counts the target topics that the search skipped or could not read.
	unsearched int
	// targetHidden means that no target was found, and that ACLs hide some of the target's topics.
	targetHidden bool
	comparison
	// unexplained counts the recent target records that were not found on the source, if the
	// job cannot be ruled out as their producer.
	unexplained int
	// isBusy means that the sample has only the first of the records after the job's positions.
	isBusy bool
	// tooBusy means that the source could not be searched for all recent target records.
	tooBusy bool
	// sinceStart holds each partition's first record that is not older than the job. It is nil unless
	// the job was started without state.
	sinceStart map[int32]sample.First
	// quiet means that one of the Unread partitions may have no record that is newer than the job.
	quiet bool
	// readers names the other jobs that read the topic, if its newest records were copied twice.
	// readerProduces means that one of them writes to Kafka.
	readers        []string
	readerProduces bool
	err            error
}

// compareTopics fills in everything that the brokers show.
func (r *Result) compareTopics(ctx context.Context, req Request, job *flinkJob) error {
	reading, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	clusters, err := sample.Connect(req.Source, req.Target, sample.Options{Uncommitted: true, AnyEncoding: true})
	if err != nil {
		return err
	}
	defer clusters.Close()
	source, target := clusters.Source, clusters.Target
	if err := source.Describe(reading); err != nil {
		return err
	}
	if err := target.Describe(reading); err != nil {
		return err
	}
	if id := source.Metadata.ClusterID; id == target.Metadata.ClusterID {
		return fmt.Errorf("%w, %s", ErrSameCluster, id)
	}

	names := map[string]string{}
	for name := range source.Metadata.Topics {
		names[inMetrics(name)] = name
	}
	for i, p := range r.Positions {
		r.Positions[i].Topic = cmp.Or(names[p.Topic], p.Topic)
	}
	positions := r.positionsByTopic()
	var studies []*topicStudy
	for _, topic := range collect.SortedKeys(positions) {
		studies = append(studies, &topicStudy{
			Source: topic, Target: req.Topics[topic], SourcePartitions: source.Partitions(topic),
			source: source, target: target, jobStart: job.Start.UnixMilli(), positions: positions[topic],
		})
	}
	// A failure or the time limit is reported for each topic that it affects.
	parallel.Each(len(studies), 4, func(i int) {
		s := studies[i]
		s.err = s.run(reading)
		if s.newestTwice != nil {
			s.findReaders(reading, job)
		}
		if job.stateless {
			s.locateStart(reading)
		}
	})
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, topic := range collect.SortedKeys(req.Topics) {
		if positions[topic] == nil {
			r.decide(topic, "Check the topic's name.", "Flink's metrics do not show that the job reads topic %s.", escape.Name(topic))
		}
	}
	// Flink refreshes its metrics only on request, so the first ones can be very old.
	latest, err := job.readPositions(ctx)
	if err != nil {
		return err
	}
	var least, most int64
	for _, s := range studies {
		passed, unsampled := s.measure(latest)
		least += passed
		most += passed + unsampled
	}
	// A source that had read an older record would have emitted more records than it has passed newer ones.
	// It emits fewer if it has skipped those from the time that it took to start, which could hide the older records of another source.
	hidesNothing := job.emitted >= least || r.Sources == 1
	onlyNewer := 0 < job.emitted && job.emitted <= most && hidesNothing
	for _, s := range studies {
		s.findUnread(job, onlyNewer)
	}
	findRivals(ctx, studies) // last, so that it does not come between the samples and the metrics
	r.judgeTopics(studies, job)
	return ctx.Err()
}

// positionsByTopic sorts the positions, and groups them.
func (r *Result) positionsByTopic() map[string][]offsetmap.Position {
	slices.SortFunc(r.Positions, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) })
	topics := map[string][]offsetmap.Position{}
	for _, p := range r.Positions {
		topics[p.Topic] = append(topics[p.Topic], p)
	}
	return topics
}

// A misfitError says why the job cannot be reading a topic from the given source.
type misfitError string

func (e misfitError) Error() string { return string(e) }

// whyUnlisted asks for a topic by name, because a listing leaves out the topics that the client may
// not describe. It returns nil if the topic does not exist.
func whyUnlisted(ctx context.Context, c *sample.Cluster, topic string) error {
	_, err := kafkaread.Topics(ctx, c.Admin, topic)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return fmt.Errorf("the %s's ACLs do not let this user describe topic %s (%w)",
			c.Side, escape.Name(topic), restapi.WithText(err, kerr.TopicAuthorizationFailed.Message))
	}
	return err
}

func (s *topicStudy) run(ctx context.Context) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case s.SourcePartitions == 0:
		return cmp.Or[error](whyUnlisted(ctx, s.source, s.Source), misfitError("the source does not have the topic"))
	}
	err := s.readOriginals(ctx) // also without a target, because the job's start shows only in the counts of all its topics
	if s.Target != "" && s.target.Partitions(s.Target) == 0 {
		return cmp.Or(whyUnlisted(ctx, s.target, s.Target), fmt.Errorf("the target does not have topic %s", escape.Name(s.Target)))
	}
	if err == nil && s.Target == "" {
		err = s.findTarget(ctx)
	}
	if err != nil {
		return err
	}
	if s.Target == "" {
		s.findRepeatsInCandidates(ctx)
		return nil
	}
	s.TargetPartitions = s.target.Partitions(s.Target)
	s.Renames = s.Target != s.Source
	if len(s.originals.Records) == 0 {
		return nil
	}
	return s.compareCopies(ctx)
}
