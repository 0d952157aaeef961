package preflight

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// SurveyFor reads all facts that [Judge] needs to answer q, including whether the old job has
// delivered its last records. Like [Probe.Observe], it never fails.
//
// It is [Probe.Survey] with Positions, Isolation, Sinks, Earlier and Running taken from q, and with
// Config taken from q if q has one. If Delivery is nil, SurveyFor searches the target through
// SourceOptions and TargetOptions. If those are missing, or reach other clusters than Source and
// Target, boundary/unproven blocks.
func (p Probe) SurveyFor(ctx context.Context, q Question) Facts {
	p.Positions = q.Positions
	p.Isolation = q.isolation()
	p.GroupLook.Positions = p.Positions
	p.GroupLook.Isolation = p.Isolation
	p.Sinks = q.Sinks
	p.Running = q.Running
	p.Earlier = slices.DeleteFunc(collect.SortedKeys(offsetmap.EarlierTopics(q.Earlier)), func(topic string) bool {
		return slices.Contains(p.Topics, topic)
	})
	if q.Config != nil {
		p.Config = q.Config
	}
	var err error
	if p.Delivery == nil {
		err = sameCluster(ctx, "Source", p.Source, p.SourceOptions)
		if err == nil {
			err = sameCluster(ctx, "Target", p.Target, p.TargetOptions)
		}
		if err == nil {
			p.Delivery = delivery.New(p.SourceOptions, p.TargetOptions, DeliveryBounds{})
		}
	}
	f := p.Survey(ctx)
	if err != nil {
		setUnknown(&f.Surroundings.Delivery, err)
	}
	return f
}

// sameCluster fails unless the options reach the admin's cluster. A search that read the source in
// place of the target would find every record.
func sameCluster(ctx context.Context, side string, admin Admin, options []kgo.Opt) error {
	if len(options) == 0 {
		return fmt.Errorf("the search for lost records needs Probe.%sOptions", side)
	}
	want, errAdmin := kafkaread.Topics(ctx, admin)
	id, err := ClusterID(ctx, options...)
	if err := cmp.Or(errAdmin, err); err != nil || id == want.ClusterID {
		return err
	}
	return fmt.Errorf("the options of Probe.%sOptions reach cluster %s, but Probe.%[1]s is %[3]s", side, id, want.ClusterID)
}

// Surroundings describes the brokers, workers and other connectors around a migration, and
// any unexpected activity on them. It is collected once, before planning; later steps do
// not refresh it.
type Surroundings struct {
	// SourceConfigs holds the effective settings of each source topic of the migration and
	// of [Probe.Earlier]. TargetConfigs holds those of the target topics, by target name.
	SourceConfigs, TargetConfigs offsetmap.Fact[map[string]Settings]
	// SourceBrokers and TargetBrokers hold the effective settings of each broker, by
	// node id.
	SourceBrokers, TargetBrokers offsetmap.Fact[map[int32]Settings]
	// SourceACLs and TargetACLs hold all ACLs that the brokers list. Principals is a copy
	// of [Probe.Principals].
	SourceACLs, TargetACLs offsetmap.Fact[[]kadm.DescribedACL]
	Principals             Principals
	// Workers is what the workers of the Connect cluster answered to the same requests.
	Workers offsetmap.Fact[connectrest.ProbeReport]
	// ExactlyOnce is the result of [ExactlyOnceWorkers].
	ExactlyOnce offsetmap.Fact[bool]
	// ConnectGroup holds the samples of the workers' group.
	ConnectGroup offsetmap.Fact[ConnectLooks]
	// InternalTopics holds the topics in [Probe.ConnectTopics], by name. It is absent if
	// none is named.
	InternalTopics offsetmap.Fact[map[string]InternalTopic]
	// ConnectorLater is a second sample of the connector. It is absent if only one was taken.
	ConnectorLater offsetmap.Fact[ConnectorLook]
	// Connectors lists the other connectors on the same workers, sorted by name.
	Connectors offsetmap.Fact[[]OtherConnector]
	// SinkTransactions holds the Flink job's transactions on the target. It is absent if
	// the job's state has no transactional id, or if the target is older than Kafka 3.0.
	SinkTransactions offsetmap.Fact[SinkTransactions]
	// KnownKeys are what the worker's plugin MirrorSourceConnector defines. Absent
	// without such a connector.
	KnownKeys offsetmap.Fact[[]connectrest.ConfigKey]
	// SourceOwners and TargetOwners hold the owners of [Facts.Open] and [Facts.TargetOpen].
	// Each is absent if no transaction is open.
	SourceOwners, TargetOwners offsetmap.Fact[TransactionOwners]
	// Movement holds the changes during [Probe.Window]. It is absent if only one sample was taken.
	Movement offsetmap.Fact[Movement]
	// Delivery holds the search results for each source partition, except those whose C is
	// past the end of the log. It is absent if the target was not searched.
	Delivery offsetmap.Fact[map[offsetmap.TopicPartition]Delivery]

	at               time.Time // when the survey began
	ages             probe.Ages
	spans            []time.Duration // the future times for which record ages are known, ascending
	growthSince      int64           // the moment from which growth is measured
	sizes            offsetmap.Fact[byPartition[int64]]
	sourceUnreported map[string]bool // see brokerSettings
	targetUnreported map[string]bool
	localStarts      byPartition[kafkaread.Listed]     // of topics with remote storage
	overdueOnTarget  byPartition[offsetmap.NextOffset] // see overdueSurvey
	noLocalStart     *kafkaread.UnmeasuredError

	sourceDenied, targetDenied   deniedOperations
	sourceSupport, targetSupport kafkaread.Support
	aborted                      offsetmap.Fact[peek.Aborted] // see abortedSurvey
	abortedBeforeStop            peek.Aborted
}

// Survey reads everything that [Probe.Observe] does, and also [Facts.Surroundings], which
// takes longer. Like Observe, it never fails. It searches for lost records only if [Probe.Delivery] is
// set, so most callers need [Probe.SurveyFor].
func (p Probe) Survey(ctx context.Context) Facts {
	first := p
	first.Predecessor = nil // it is read once the window is over
	f := first.Observe(ctx)
	s := Surroundings{at: f.At}
	stableAt, resample := p.workersSurvey(ctx, f, &s)
	p.surveyBrokers(ctx, f, &s)
	due := f.measuredAt.Add(p.window())
	if stableAt.After(due) { // one wait serves both checks, and a longer wait detects more
		due = stableAt
	}
	s.Movement = p.move(ctx, f, due)
	resample()
	s.ConnectorLater = p.rereadConnector(ctx, f)
	p.lintSurvey(ctx, f, &s)
	p.overdueSurvey(ctx, f, &s)
	p.sinkSurvey(ctx, &s)
	p.abortedSurvey(ctx, f, &s)
	p.deliverySurvey(ctx, f, &s, nil) // the target's end offsets are from before the window
	f.Predecessor = p.readPredecessor(ctx)
	f.Surroundings = &s
	return f
}

// around returns the surroundings. Without a survey, nothing was searched for or asked about.
func (f Facts) around() *Surroundings {
	if f.Surroundings != nil {
		return f.Surroundings
	}
	var none Surroundings
	setAbsent(&none.SourceOwners)
	setAbsent(&none.TargetOwners)
	setAbsent(&none.Delivery)
	setAbsent(&none.KnownKeys)
	return &none
}

// searched reports whether the target was searched for the records around each C, with any result.
func (f Facts) searched() bool { return !f.around().Delivery.IsAbsent() }

// needsSurroundings wraps a check that needs Facts.Surroundings. Without them the check is skipped.
func needsSurroundings(judge surveyFunc) checkFunc {
	return needsFacts(func(Facts) bool { return true }, judge)
}

// needsFacts is like needsSurroundings, and also skips the check unless known is true of the facts. The
// check that reports those facts then blocks, and cannot be waived.
func needsFacts(known func(Facts) bool, judge surveyFunc) checkFunc {
	return func(c *Case, r *Reporter) {
		if c.Facts.Surroundings == nil || !known(c.Facts) {
			r.NotAsked()
			return
		}
		judge(c, c.Facts.Surroundings, r)
	}
}

func (f Facts) sourceKnown() bool { return isKnown(f.Source) }

// Resurvey is like [Probe.Survey], but does not wait for an observation window. Call it just
// after the job has stopped, with the facts from just before. It keeps what those say about the
// settings, ACLs and workers, and reads everything else again. While [Probe.Running] is set,
// it also keeps the result of the search for delivered records.
func (p Probe) Resurvey(ctx context.Context, before Facts) Facts {
	if before.Surroundings == nil {
		return p.Survey(ctx)
	}
	f, s := p.Observe(ctx), *before.Surroundings
	s.SourceOwners = describeOwners(ctx, p.Source, f.Open, f.At)
	s.TargetOwners = describeOwners(ctx, p.Target, f.TargetOpen, f.At)
	setAbsent(&s.ConnectorLater)
	if !p.Running {
		p.sinkSurvey(ctx, &s)
		p.both(func() { p.abortedSurvey(ctx, f, &s) }, func() { p.deliverySurvey(ctx, f, &s, f.TargetTails) })
		s.Movement = p.move(ctx, f, time.Time{})
	}
	f.Surroundings = &s
	return f
}

// surveyedAt returns the time to which the ages of records refer.
func (f Facts) surveyedAt() time.Time {
	if s := f.Surroundings; s != nil && !s.at.IsZero() {
		return s.at
	}
	return f.At
}
