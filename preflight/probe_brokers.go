package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// surveyBrokers reads the facts about the settings of brokers and topics, the ACLs and the age of records.
func (p Probe) surveyBrokers(ctx context.Context, f Facts, s *Surroundings) {
	sources, targets := slices.Concat(f.Topics, p.Earlier), f.targetTopics()
	s.SourceConfigs = topicSettings(ctx, p.Source, f.Source, sources)
	s.TargetConfigs = topicSettings(ctx, p.Target, f.Target, targets)
	s.sourceDenied = deniedForProof(ctx, p.Source, f.Source, sources, s.SourceConfigs)
	s.targetDenied = deniedForProof(ctx, p.Target, f.Target, targets, s.TargetConfigs)
	s.SourceBrokers, s.sourceUnreported = brokerSettings(ctx, p.Source, f.Source)
	s.TargetBrokers, s.targetUnreported = brokerSettings(ctx, p.Target, f.Target)
	s.SourceACLs, s.TargetACLs = readACLs(ctx, p.Source, f.Source), readACLs(ctx, p.Target, f.Target)
	s.Principals = p.Principals
	if _, ok := f.Target.Get(); ok {
		s.targetCapsMinISR = CapsMinISR(ctx, p.Target)
	}

	from, _ := s.SourceConfigs.Get()
	to, _ := s.TargetConfigs.Get()
	config := f.config()
	wanted := timestampQueries{}
	var remote []string
	for topic, settings := range from {
		retentionTimestamps(f.At, topic, settings, wanted)
		compactionTimestamps(f.At, topic, settings, wanted)
		growthTimestamps(f.At, topic, settings, wanted)
		if name, err := TargetTopic(config, topic); err == nil {
			limitTimestamps(f.At, topic, to[name], wanted)
		}
		if settings.tiered() {
			remote = append(remote, topic)
		}
	}
	reader := p.openAges(ctx, f)
	defer reader.close()
	s.ages = reader.read(ctx, wanted)
	s.sizes = logSizes(ctx, p.Source, from, f)
	s.growthSince, _ = before(f.At, growthOver.Milliseconds())
	p.countDown(ctx, reader, f, s, from)
	s.localStarts, s.noLocalStart = measured(kafkaread.List(ctx, p.Source, "local log start", p.Source.ListLocalLogStartOffsets, remote...))
	s.SourceOwners = describeOwners(ctx, p.Source, f.Open, f.At)
	s.TargetOwners = describeOwners(ctx, p.Target, f.TargetOpen, f.At)
}

// Settings are the effective settings of a topic or a broker by key, defaults
// included (DescribeConfigs). A sensitive one has no value and is left out.
type Settings map[string]string

// ErrNoSetting means that a topic or a broker does not report a setting, for example because
// its Kafka version does not have it.
var ErrNoSetting = errors.New("the brokers do not report this setting")

// Int returns a setting that is a whole number.
func (s Settings) Int(key string) (int64, error) {
	text, ok := s[key]
	if !ok {
		return 0, noSetting(key)
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s is %q, not a whole number", key, text)
	}
	return n, nil
}

func noSetting(key string) error { return fmt.Errorf("%s: %w", key, ErrNoSetting) }

// topicSettings reads the settings of the given topics that exist, in one request.
func topicSettings(ctx context.Context, admin Admin, f offsetmap.Fact[Cluster], names []string) offsetmap.Fact[map[string]Settings] {
	cluster, ok := f.Get()
	if !ok {
		return offsetmap.NotKnown[map[string]Settings](f.Err())
	}
	topics := cluster.existing(names)
	all := make(map[string]Settings, len(topics))
	if len(topics) == 0 {
		return offsetmap.Known(all)
	}
	described, err := admin.DescribeTopicConfigs(ctx, topics...)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		err = &deniedError{topics: deniedTopics(ctx, admin, topics), err: err}
	}
	if err != nil {
		return offsetmap.NotKnown[map[string]Settings](err)
	}
	for _, d := range described {
		if d.Err != nil {
			return offsetmap.NotKnown[map[string]Settings](fmt.Errorf("settings of topic %s: %w", d.Name, d.Err))
		}
		all[d.Name] = settingsOf(d)
	}
	return offsetmap.Known(all)
}

// deniedError says that this client lacks the DescribeConfigs ACL on topics.
type deniedError struct {
	topics []string
	err    error
}

func (e *deniedError) Error() string { return "DescribeConfigs is denied: " + e.err.Error() }
func (e *deniedError) Unwrap() error { return e.err }

// deniedTopics finds the denied topics among some that were denied as a group. It asks for
// each topic separately, because kadm's authorization error does not name one.
func deniedTopics(ctx context.Context, admin Admin, topics []string) []string {
	return slices.DeleteFunc(sortedUnique(topics), func(topic string) bool {
		_, err := admin.DescribeTopicConfigs(ctx, topic)
		return err == nil
	})
}

// isDenied reports whether topic configs are unknown for lack of an ACL. The checks that need
// them are then skipped, because reportUnprovable blocks once for all of them.
func isDenied(configs offsetmap.Fact[map[string]Settings]) bool {
	denied, ok := errors.AsType[*deniedError](configs.Err())
	return ok && len(denied.topics) > 0
}

// brokerSettings reads each broker's settings from that broker. It also returns the keys
// that are set but whose values are hidden.
func brokerSettings(ctx context.Context, admin Admin, f offsetmap.Fact[Cluster]) (told offsetmap.Fact[map[int32]Settings], untold map[string]bool) {
	cluster, ok := f.Get()
	if !ok {
		return offsetmap.NotKnown[map[int32]Settings](f.Err()), nil
	}
	all, untold, err := describeBrokers(ctx, admin, cluster.Brokers)
	return fact(all, err), untold
}

// ReadBrokerSettings reads the settings of every broker in a cluster, each from that broker.
func ReadBrokerSettings(ctx context.Context, admin Admin) (map[int32]Settings, error) {
	cluster, err := kafkaread.Topics(ctx, admin)
	if err != nil {
		return nil, fmt.Errorf("the brokers could not be listed: %w", err)
	}
	all, _, err := describeBrokers(ctx, admin, cluster.Brokers)
	return all, err
}

func describeBrokers(ctx context.Context, admin Admin, ids []int32) (all map[int32]Settings, untold map[string]bool, err error) {
	if len(ids) == 0 { // a request without ids would return the cluster-wide defaults
		return nil, nil, errors.New("the cluster lists no brokers")
	}
	described, err := admin.DescribeBrokerConfigs(ctx, ids...)
	if err != nil {
		return nil, nil, fmt.Errorf("the broker settings could not be read: %w", err)
	}
	all, untold = make(map[int32]Settings, len(described)), map[string]bool{}
	for _, d := range described {
		id, err := strconv.ParseInt(d.Name, 10, 32)
		switch {
		case d.Err != nil:
			return nil, nil, fmt.Errorf("settings of broker %s: %w", d.Name, d.Err)
		case err != nil:
			return nil, nil, fmt.Errorf("the response has settings for broker %q, which is not a node id", d.Name)
		}
		all[int32(id)] = settingsOf(d)
		for _, c := range d.Configs {
			if c.Sensitive && c.Source != kmsg.ConfigSourceDefaultConfig {
				untold[c.Key] = true
			}
		}
	}
	for _, id := range ids {
		if all[id] == nil {
			return nil, nil, fmt.Errorf("broker %d did not report its settings", id)
		}
	}
	return all, untold, nil
}

// SmallestSetting returns the smallest value of a non-negative integer setting across the
// brokers. The smallest value matters because any broker can become the coordinator of a
// group or a transactional id. It fails if any broker's value is missing or invalid.
func SmallestSetting(brokers map[int32]Settings, key string) (int64, error) {
	least, errs := int64(math.MaxInt64), error(nil)
	for _, id := range slices.Sorted(maps.Keys(brokers)) {
		v, err := brokers[id].Int(key)
		switch {
		case err != nil:
			errs = errors.Join(errs, fmt.Errorf("broker %d: %w", id, err))
		case v < 0:
			errs = errors.Join(errs, fmt.Errorf("broker %d has %s = %d, which is negative", id, key, v))
		}
		least = min(least, v)
	}
	if len(brokers) == 0 {
		errs = fmt.Errorf("%s: no broker was asked", key)
	}
	return least, errs
}

// KeyOffsetsRetention is the broker setting for how many minutes the offsets of an inactive
// group are kept.
const KeyOffsetsRetention = "offsets.retention.minutes"

// OffsetsKeptUntil returns the earliest time at which a committed offset can expire in a group
// that never had members, such as a Flink job's. That is the given number of minutes after
// the commit (KIP-211, GroupMetadata.removeExpiredOffsets).
func OffsetsKeptUntil(committed time.Time, minutes int64) time.Time {
	return time.Unix(committed.Unix()+minutes*60, 0) // a Duration holds 292 years only
}

func settingsOf(d kadm.ResourceConfig) Settings {
	s := make(Settings, len(d.Configs))
	for _, c := range d.Configs {
		if c.Value != nil && !c.Sensitive {
			s[c.Key] = *c.Value
		}
	}
	return s
}

// recordAges maps a timestamp in milliseconds to the first record at or after it in each
// source partition. Brokers answer from their time index (ListOffsets), so no records are
// fetched.
type recordAges map[int64]firstRecords

// firstRecords holds each partition's first record at or after one timestamp.
type firstRecords struct {
	byTopic map[string][]kafkaread.Listed // by partition; there may be many, and several moments
	err     *kafkaread.UnmeasuredError
}

// of returns a partition's first record, or its end offset if no record is recent enough.
func (f firstRecords) of(tp offsetmap.TopicPartition) (kafkaread.Listed, error) {
	if all := f.byTopic[tp.Topic]; int(tp.Partition) < len(all) && !all[tp.Partition].Offset.IsNone() {
		return all[tp.Partition], nil
	}
	if err := f.err.Reason(tp); err != nil {
		return kafkaread.Listed{}, err
	}
	return kafkaread.Listed{}, errNoAge
}

// timestampQueries groups the topics by the timestamp to look up, so that each timestamp needs only one
// listing.
type timestampQueries map[int64]map[string]bool

func (m timestampQueries) add(at int64, topic string) {
	if m[at] == nil {
		m[at] = map[string]bool{}
	}
	m[at][topic] = true
}

// before returns the timestamp ms milliseconds before at, or false if ms means no limit.
// Brokers express no limit as a negative number, or as one that reaches back before 1970. A
// negative timestamp has a special meaning in ListOffsets.
func before(at time.Time, ms int64) (int64, bool) {
	moment := at.UnixMilli() - ms
	return moment, ms >= 0 && moment > 0
}

// after is like before, for a timestamp after at.
func after(at time.Time, ms int64) (int64, bool) {
	now := at.UnixMilli()
	if ms < 0 || ms > math.MaxInt64-now {
		return 0, false
	}
	return now + ms, true
}

// ageReader looks up timestamps on the source. If it cannot, err says why.
type ageReader struct {
	client *kgo.Client
	ranges map[offsetmap.TopicPartition]offsetmap.Range
	err    error
}

var errNoSourceOptions = errors.New("no client options for the source were given")

func (p Probe) openAges(ctx context.Context, f Facts) *ageReader {
	r := &ageReader{ranges: f.resumedRanges()}
	switch _, known := f.Source.Get(); {
	case !known:
		r.err = f.Source.Err()
	case len(p.SourceOptions) == 0:
		r.err = errNoSourceOptions
	default:
		r.client, r.err = sameSource(ctx, f, p.SourceOptions)
	}
	return r
}

// resumedRanges returns the offset ranges of the topics of the migration and of earlier plans.
func (f Facts) resumedRanges() map[offsetmap.TopicPartition]offsetmap.Range {
	earlier, _ := f.Earlier.Get()
	out := make(map[offsetmap.TopicPartition]offsetmap.Range, len(f.Ranges))
	maps.Copy(out, f.Ranges)
	for tp, m := range earlier {
		out[tp] = m.Range
	}
	return out
}

func (r *ageReader) close() {
	if r.client != nil {
		r.client.Close()
	}
}

func (r *ageReader) read(ctx context.Context, wanted timestampQueries) recordAges {
	ages := recordAges{}
	for _, moment := range slices.Sorted(maps.Keys(wanted)) {
		var partitions []offsetmap.TopicPartition
		for tp := range r.ranges {
			if wanted[moment][tp.Topic] {
				partitions = append(partitions, tp)
			}
		}
		listed, err := r.since(ctx, moment, partitions)
		ages[moment] = firstRecords{byPartition(listed), err}
	}
	return ages
}

// since lists the first record at or after the timestamp. If there is none, it uses the
// measured end offset.
func (r *ageReader) since(ctx context.Context, moment int64, partitions []offsetmap.TopicPartition) (map[offsetmap.TopicPartition]kafkaread.Listed, *kafkaread.UnmeasuredError) {
	what := "first record since " + time.UnixMilli(moment).UTC().Format(time.RFC3339)
	failed := &kafkaread.UnmeasuredError{Partitions: map[offsetmap.TopicPartition]error{}}
	if r.err != nil {
		for _, tp := range partitions {
			failed.Partitions[tp] = fmt.Errorf("%s: %w", what, r.err)
		}
		return nil, failed
	}
	listed, err := measured(kafkaread.Since(ctx, r.client, moment, partitions...))
	for tp, one := range listed {
		if one.Offset.IsNone() {
			one.Offset = r.ranges[tp].End
			listed[tp] = one
		}
	}
	for _, tp := range partitions {
		if reason := err.Reason(tp); reason != nil {
			failed.Partitions[tp] = fmt.Errorf("%s: %w", what, reason)
		}
	}
	return listed, failed
}

var errNoAge = errors.New("the age of the partition's records was not measured")

// older returns the first offset whose timestamp is at or after moment, and whether any offset
// from c onward precedes it. Timestamps need not increase with offsets, so later records may
// be older too. Transaction markers also have timestamps.
func (a recordAges) older(tp offsetmap.TopicPartition, c offsetmap.NextOffset, moment int64) (until offsetmap.NextOffset, found bool, err error) {
	listed, err := a[moment].of(tp)
	return listed.Offset, err == nil && listed.Offset.Compare(c) > 0, err
}

func byPartition(listed map[offsetmap.TopicPartition]kafkaread.Listed) map[string][]kafkaread.Listed {
	out := map[string][]kafkaread.Listed{}
	for tp, one := range listed {
		all := out[tp.Topic]
		if missing := int(tp.Partition) + 1 - len(all); missing > 0 {
			all = append(all, make([]kafkaread.Listed, missing)...)
		}
		all[tp.Partition] = one
		out[tp.Topic] = all
	}
	return out
}

// startPositions returns the known start position of each partition of the topic, sorted: the Flink
// job's offset, or the connector's for a topic of an earlier plan. It uses the rows, or the
// positions if a rule blocks. Expired offsets are reported as source/offset-expired.
func (c *Case) startPositions(topic string) []startPosition {
	if c.byTopic == nil {
		c.byTopic = c.allStartPositions()
	}
	return c.byTopic[topic]
}

// resumedTopics returns the sorted topics that a start resumes: those of the migration and of
// earlier plans.
func (c *Case) resumedTopics() []string {
	all := slices.Clone(c.Facts.Topics)
	earlier, _ := c.Facts.Earlier.Get()
	for tp := range earlier {
		all = append(all, tp.Topic)
	}
	return sortedUnique(all)
}

func (c *Case) allStartPositions() map[string][]startPosition {
	out := map[string][]startPosition{}
	ranges := c.Facts.resumedRanges()
	add := func(tp offsetmap.TopicPartition, next offsetmap.NextOffset) {
		rg, there := ranges[tp]
		if there && !next.IsNone() && !rg.End.IsNone() && next.Compare(rg.Start) >= 0 {
			out[tp.Topic] = append(out[tp.Topic], startPosition{tp, next, rg})
		}
	}
	for _, row := range c.Rows {
		add(row.TopicPartition, row.Next)
	}
	if c.Rows == nil {
		for _, p := range c.Question.Positions {
			add(p.TopicPartition, p.Next)
		}
	}
	stored, _ := c.stored.Get()
	earlier, _ := c.Facts.Earlier.Get()
	for tp := range earlier {
		next := offset0 // without a stored offset, MirrorMaker 2 starts at the first record
		if m, held := stored.Stored[tp]; held {
			next = m.Next()
		}
		add(tp, next)
	}
	for _, places := range out {
		slices.SortFunc(places, func(a, b startPosition) int { return a.Compare(b.TopicPartition) })
	}
	return out
}

// startPosition is the Flink job's position in a partition.
type startPosition struct {
	offsetmap.TopicPartition
	next offsetmap.NextOffset // C
	rng  offsetmap.Range
}

// unread reports whether the partition has any offsets from C onward.
func (p startPosition) unread() bool { return p.next.Compare(p.rng.End) < 0 }

// formatMillis formats a number of milliseconds as a readable duration.
func formatMillis(ms int64) string {
	const day = 24 * time.Hour
	switch d := time.Duration(ms) * time.Millisecond; {
	case ms < 0 || ms > math.MaxInt64/int64(time.Millisecond):
		return fmt.Sprintf("%d ms", ms)
	case d >= day && d%day == 0:
		return fmt.Sprintf("%d d", d/day)
	default:
		return d.String()
	}
}

// growthOver is the period over which a log's growth is measured with the time index.
const growthOver = time.Hour

// logSizes reads the log sizes, in bytes, of the topics that have a size limit. It uses the
// largest replica. If there is no such topic, it sends no request.
func logSizes(ctx context.Context, admin Admin, configs map[string]Settings, f Facts) offsetmap.Fact[map[offsetmap.TopicPartition]int64] {
	asked := kadm.TopicsSet{}
	for tp := range f.resumedRanges() {
		if configs[tp.Topic].bySize() {
			asked.Add(tp.Topic, tp.Partition)
		}
	}
	if len(asked) == 0 { // kadm would ask for all
		return offsetmap.Absent[map[offsetmap.TopicPartition]int64]()
	}
	all, err := admin.DescribeAllLogDirs(ctx, asked)
	sizes := map[offsetmap.TopicPartition]int64{}
	all.Each(func(dir kadm.DescribedLogDir) {
		if dir.Err != nil {
			err = errors.Join(err, fmt.Errorf("a log directory of broker %d: %w", dir.Broker, dir.Err))
		}
		dir.Topics.Each(func(p kadm.DescribedLogDirPartition) {
			if tp := (offsetmap.TopicPartition{Topic: p.Topic, Partition: p.Partition}); !p.IsFuture {
				sizes[tp] = max(sizes[tp], p.Size)
			}
		})
	})
	return fact(sizes, err)
}

// bySize reports whether the brokers delete by the size of a log.
func (s Settings) bySize() bool {
	rule, err := s.cleanup()
	return err == nil && rule.bytes >= 0
}

// growthTimestamps adds the timestamps that sizeOf looks up.
func growthTimestamps(now time.Time, topic string, config Settings, wanted timestampQueries) {
	if moment, ok := before(now, growthOver.Milliseconds()); ok && config.bySize() {
		wanted.add(moment, topic)
	}
}

// sizeLeft is the time until retention.bytes deletes the records from C onward.
type sizeLeft struct {
	ends bool // the records will be deleted at the current growth rate
	left time.Duration
	text string
}

// sizeOf estimates when retention.bytes deletes the records from C onward. It uses the mean
// size of an offset on disk, and the higher of the write rates over growthOver and over the
// window. Brokers delete a segment once the remaining log reaches retention.bytes
// (UnifiedLog.deleteRetentionSizeBreachedSegments), including remote storage
// (RemoteLogManager.buildRetentionSizeData).
func (s *Surroundings) sizeOf(at startPosition, limit int64) (sizeLeft, error) {
	sizes, ok := s.sizes.Get()
	if !ok {
		return sizeLeft{}, fmt.Errorf("the log size is unknown: %w", cmp.Or(s.sizes.Err(), errNoSize))
	}
	size, ok := sizes[at.TopicPartition]
	if !ok {
		return sizeLeft{}, errNoSize
	}
	start, err := s.localLogStart(at)
	if err != nil {
		return sizeLeft{}, err
	}
	held, known := at.rng.End.Sub(start)
	unread, _ := at.rng.End.Sub(at.next)
	switch {
	case !known:
		return sizeLeft{}, errNotMeasured
	case held <= 0:
		return sizeLeft{}, errAllRemote
	}
	mean := float64(size) / float64(held)
	left := float64(limit) - mean*float64(unread)
	rate, err := s.growth(at)
	if err != nil {
		return sizeLeft{}, err
	}
	text := fmt.Sprintf("%s is %d, and the %s from the cutover offset %s onward %s about %s",
		keyRetentionBytes, limit, english.Count(unread, "offset"), at.next, english.Agree(unread, "takes", "take"), english.Count(int64(mean*float64(unread)), "byte"))
	switch bytes := rate * mean; {
	case left <= 0:
		return sizeLeft{ends: true, text: text + ": they may be deleted at any moment"}, nil
	case bytes <= 0:
		return sizeLeft{text: text + "; nothing was written in the last " + formatMillis(growthOver.Milliseconds())}, nil
	default:
		text = fmt.Sprintf("%s; at an estimated %.0f offsets per hour, the first of them will be deleted", text, rate*time.Hour.Seconds())
		seconds := max(1, left/bytes)
		if seconds > (100 * 365 * 24 * time.Hour).Seconds() { // longer than a Duration may hold
			return sizeLeft{text: text + " in more than a hundred years"}, nil
		}
		return sizeLeft{ends: true, left: time.Duration(seconds) * time.Second, text: text}, nil
	}
}

// growth returns the partition's growth rate in offsets per second.
func (s *Surroundings) growth(at startPosition) (float64, error) {
	first, err := s.ages[s.growthSince].of(at.TopicPartition)
	if err != nil {
		return 0, err
	}
	written, _ := at.rng.End.Sub(first.Offset)
	rate := max(0, float64(written)/growthOver.Seconds())
	if m, ok := s.Movement.Get(); ok && m.Over > 0 {
		if moved, there := m.Source[at.TopicPartition]; there {
			n, _ := moved.To.Sub(moved.From)
			rate = max(rate, float64(n)/m.Over.Seconds())
		}
	}
	return rate, nil
}

var (
	errNoSize    = errors.New("no broker reported it")
	errAllRemote = errors.New("all records of the partition are in remote storage, and brokers do not report their size")
)

// describeDeletion describes how retention.bytes affects the records from C onward within the span. It
// returns "" if the records are kept for longer.
func (l sizeLeft) describeDeletion(span time.Duration) string {
	if !l.ends || l.left > span {
		return ""
	}
	return l.text + l.within()
}

// within returns the suffix for text that says when the records are deleted.
func (l sizeLeft) within() string {
	if !l.ends || l.left == 0 {
		return ""
	}
	return " within " + formatMillis(l.left.Milliseconds())
}
