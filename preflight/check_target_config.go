package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// targetConfigChecks cover the target topic settings that would reject, drop or rewrite copies, which
// keep the timestamps of the source records.
var targetConfigChecks = judges{
	checkid.TargetMaxMessageBytes: needsSurroundings(maxMessageBytes),
	checkid.TargetCleanupPolicy:   eachPair(cleanupPolicies),
	checkid.TargetCompression:     eachPair(compression),
	checkid.TargetRetention:       eachPair(targetRetention),
	checkid.TargetTimestampType:   eachPair(timestampType),
	checkid.TargetTimestampLimits: eachPair(timestampLimits),
}

// pair is a source topic and the topic that it is copied to, with their settings.
type pair struct {
	source, target Topic
	name           string // on the target, which is the scope of a finding
	from, to       Settings
}

var errNoSettings = errors.New("its settings were not read")

// eachPair builds a check that calls judge for every migration topic that exists on both
// clusters. An error from judge means that the check could not run for that topic.
func eachPair(judge func(*Case, *Surroundings, pair, *Reporter) error) checkFunc {
	return needsSurroundings(func(c *Case, s *Surroundings, r *Reporter) {
		if !c.Facts.bothKnown() || isDenied(s.SourceConfigs) || isDenied(s.TargetConfigs) {
			r.NotAsked() // source/unknown, target/unknown
			return
		}
		if !r.ran("", cmp.Or(s.SourceConfigs.Err(), s.TargetConfigs.Err())) {
			return
		}
		from, to := valueOf(s.SourceConfigs), valueOf(s.TargetConfigs)
		none := true
		c.eachTarget(func(source, target Topic, name string) {
			if !target.isRead() {
				return // target/topic-missing
			}
			none = false
			p := pair{source: source, target: target, name: name, from: from[source.Name], to: to[name]}
			err := errNoSettings
			if p.from != nil && p.to != nil {
				err = judge(c, s, p, r)
			}
			r.ran(name, err)
		})
		if none {
			r.NotAsked()
		}
	})
}

// cleanups returns the cleanup settings of the source and target topics.
func (p pair) cleanups() (from, to cleanup, err error) {
	if from, err = p.from.cleanup(); err != nil {
		return from, to, fmt.Errorf("on the source: %w", err)
	}
	to, err = p.to.cleanup()
	return from, to, err
}

const (
	keyMaxMessage      = "max.message.bytes"
	keyMaxRequest      = mm2config.KeyRequestSize
	keyCompression     = "compression.type"
	compressionAsGiven = "producer"

	// defaultMaxRequest is ProducerConfig's default of max.request.size.
	defaultMaxRequest = 1 << 20
	// recordOverhead is about what a producer adds to a record that has a batch of its own.
	recordOverhead = 100
	// logOverhead is the part of a batch that a broker counts and a producer does not. Kafka's
	// default of message.max.bytes is the default of max.request.size plus this value
	// (Records.LOG_OVERHEAD).
	logOverhead = 12
)

func maxMessageBytes(c *Case, s *Surroundings, r *Reporter) {
	var largest, smallest int64
	var largestOf, smallestOf string
	eachPair(func(_ *Case, _ *Surroundings, p pair, r *Reporter) error {
		from, err := p.from.Int(keyMaxMessage)
		if err != nil {
			return fmt.Errorf("on the source: %w", err)
		}
		to, err := p.to.Int(keyMaxMessage)
		if err != nil {
			return err
		}
		r.Saw(p.name, "max.message.bytes is %d, and %d on the source", to, from)
		if from > largest {
			largest, largestOf = from, p.source.Name
		}
		if text := c.oversized(p, to); text != "" {
			r.Block(p.name, "%s", text)
			r.wants(strconv.Itoa(2 * c.Question.LargestRecords[p.source.Name]["none"]))
		} else if to < from {
			r.Block(p.name, "max.message.bytes is %d, but %s on the source accepts batches of up to %d bytes", to, p.source.Name, from)
			r.wants(strconv.FormatInt(from, 10))
		}
		if smallestOf == "" || to < smallest {
			smallest, smallestOf = to, p.name
		}
		return nil
	})(c, r)
	if !isKnown(c.Facts.Connector) || largestOf == "" {
		return
	}
	if batch := c.producerSize(mm2config.KeyBatchSize); batch > smallest {
		r.Block(mm2config.KeyBatchSize, "%s is %d, but %s on the target accepts batches of up to %d bytes, and the producer can retry a refused batch for ever: "+
			"set it to %d, which slows all topics of the connector, or raise the topic's limit",
			mm2config.KeyBatchSize, batch, smallestOf, smallest, smallest/2)
	}
	text, set, err := c.Facts.settings().Get(keyMaxRequest)
	if !r.ran(keyMaxRequest, err) {
		return
	}
	most := int64(defaultMaxRequest)
	if set {
		most, err = strconv.ParseInt(text, 10, 32)
		if err != nil || most < 0 {
			r.unmadef(keyMaxRequest, "producer.override.max.request.size is %q, which is not a valid size", text)
			return
		}
	}
	if buffer := c.producerSize(mm2config.KeyBufferMemory); buffer > 0 && largest > buffer+logOverhead {
		r.Warn(mm2config.KeyBufferMemory, "%s is %d, but %s on the source accepts batches of up to %d bytes; a record that exceeds the buffer fails its task",
			mm2config.KeyBufferMemory, buffer, largestOf, largest)
	}
	switch small := largest > most+logOverhead; {
	case small && set:
		r.Block(keyMaxRequest, "producer.override.max.request.size is %d, but %s on the source accepts batches of up to %d bytes",
			most, largestOf, largest)
	case small:
		r.Warn(keyMaxRequest, "producer.override.max.request.size is not set, and %s on the source accepts batches of up to %d bytes; "+
			"unless the worker's config file raises the limit, the producer rejects records larger than %d bytes", largestOf, largest, most)
	case set:
		r.Saw(keyMaxRequest, "%d", most)
	default:
		r.Saw(keyMaxRequest, "not set, by default %d", most)
	}
}

// producerSize returns a size in the connector's config, or 0 if the config does not show it.
func (c *Case) producerSize(key string) int64 {
	text, _, _ := c.Facts.settings().Get(key)
	size, _ := strconv.ParseInt(text, 10, 64)
	return size
}

// oversized says what keeps the largest sampled record of a topic from reaching the target, whose
// max.message.bytes is limit. It returns "" if nothing does.
func (c *Case) oversized(p pair, limit int64) string {
	sizes := c.Question.LargestRecords[p.source.Name]
	if !isKnown(c.Facts.Connector) || sizes == nil {
		return ""
	}
	s, size := c.Facts.settings(), sizes["none"]
	var fixes []string
	for key, usual := range map[string]int{keyMaxRequest: defaultMaxRequest, mm2config.KeyBufferMemory: mm2config.DefaultBufferMemory} {
		text, _ := s.GetOr(key, strconv.Itoa(usual)) // only the worker knows the value of a reference
		if most, err := strconv.Atoi(text); err == nil && size+recordOverhead > most {
			fixes = append(fixes, fmt.Sprintf("%s is %d: set it to %d or more", key, most, 2*size))
		}
	}
	slices.Sort(fixes)
	tooLarge := func(codec string) bool { return sizes[codec] > 0 && int64(sizes[codec]+recordOverhead) > limit }
	sent, _ := s.GetOr(mm2config.KeyProducerCodec, "none")
	// The brokers check the size again if they recompress the batch.
	stored := strings.Replace(p.to[keyCompression], "uncompressed", "none", 1)
	best := slices.MinFunc([]string{"gzip", "zstd"}, func(a, b string) int { return cmp.Compare(sizes[a], sizes[b]) })
	switch {
	case tooLarge(stored):
		fixes = append(fixes, fmt.Sprintf("it has %d bytes with the topic's compression.type, but max.message.bytes is %d: raise that limit",
			sizes[stored], limit))
	case tooLarge(sent) && tooLarge(best):
		fixes = append(fixes, fmt.Sprintf("it has %d bytes even with %s, but max.message.bytes is %d: raise that limit", sizes[best], best, limit))
	case tooLarge(sent):
		fixes = append(fixes, fmt.Sprintf("max.message.bytes is %d, so it fits only compressed: set producer.override.compression.type to %s",
			limit, best))
	}
	if len(fixes) == 0 {
		return ""
	}
	return fmt.Sprintf("a record of %s on the source has %d bytes, and such a record would fail its task; %s",
		p.source.Name, size, strings.Join(fixes, "; "))
}

func cleanupPolicies(_ *Case, _ *Surroundings, p pair, r *Reporter) error {
	from, to, err := p.cleanups()
	if err != nil {
		return err
	}
	r.Saw(p.name, "cleanup.policy is %q, and %q on the source", to.policy, from.policy)
	targetDeletes := to.ms >= 0 || to.bytes >= 0
	switch {
	case to.compact && !from.compact:
		r.Block(p.name, "cleanup.policy is %q, but %q for %s on the source: records without a key would be rejected, and only the latest record of each key would be kept",
			to.policy, from.policy, p.source.Name)
		r.wants(from.policy)
	case !from.delete && targetDeletes:
		r.Warn(p.name, "cleanup.policy is %q with retention.ms %d and retention.bytes %d, and %q for %s on the source, which keeps the latest record of each key",
			to.policy, to.ms, to.bytes, from.policy, p.source.Name)
		r.wants(from.policy)
	}
	return nil
}

func compression(c *Case, _ *Surroundings, p pair, r *Reporter) error {
	codec, err := p.to.text(keyCompression)
	if err != nil {
		return err
	}
	if !isKnown(c.Facts.Connector) {
		r.NotAsked()
		return nil
	}
	producer, err := c.Facts.settings().GetOr(mm2config.KeyProducerCodec, "none")
	if err != nil {
		producer = "set by a config provider"
	}
	if strings.EqualFold(producer, "none") {
		producer = "uncompressed" // the topic config's name for none
	}
	r.Saw(p.name, "compression.type is %q, the producer's %q", codec, producer)
	if codec != compressionAsGiven && !strings.EqualFold(codec, producer) {
		r.Info(p.name, "compression.type is %q and the producer sends %q: the brokers recompress every batch", codec, producer)
	}
	return nil
}

// onTarget is the partition of the same number on the target.
func (p pair) onTarget(at startPosition) string {
	return partitionOf(p.name, at.Partition).String()
}

func targetRetention(c *Case, s *Surroundings, p pair, r *Reporter) error {
	from, to, err := p.cleanups()
	if err != nil {
		return err
	}
	r.Saw(p.name, "retention.ms is %d and retention.bytes is %d, and %d and %d on the source", to.ms, to.bytes, from.ms, from.bytes)
	shorter := func(target, source int64) bool { return target >= 0 && (source < 0 || target < source) }
	switch ms, bytes := shorter(to.ms, from.ms), shorter(to.bytes, from.bytes); {
	case !from.delete: // target/cleanup-policy
	case ms && bytes:
		r.Warn(p.name, "retention.ms is %d and retention.bytes is %d, but %s on the source keeps records longer (%d and %d)",
			to.ms, to.bytes, p.source.Name, from.ms, from.bytes)
		r.wants(strconv.FormatInt(from.ms, 10))
	case ms:
		r.Warn(p.name, "retention.ms is %d, but %s on the source keeps records longer (%d)", to.ms, p.source.Name, from.ms)
		r.wants(strconv.FormatInt(from.ms, 10))
	case bytes:
		r.Warn(p.name, "retention.bytes is %d, but %s on the source keeps more (%d)", to.bytes, p.source.Name, from.bytes)
	}
	stamped, err := p.to.usesLogAppendTime()
	if err != nil || stamped {
		return err
	}
	limit, ends := c.timestampBefore(to.ms)
	if !ends {
		return nil
	}
	for _, at := range c.unreadPositions(p.source.Name) {
		until, old, err := s.ages.Older(at.TopicPartition, at.next, limit)
		if r.ran(p.onTarget(at), err) && old {
			r.Block(p.onTarget(at), "the source's records from the cutover offset %s to %s are older than the target's retention.ms = %s, so their copies would be deleted immediately",
				at.next, until, formatMillis(to.ms))
		}
	}
	return nil
}

func timestampType(_ *Case, _ *Surroundings, p pair, r *Reporter) error {
	stamped, err := p.to.usesLogAppendTime()
	if err != nil {
		return err
	}
	r.Saw(p.name, "message.timestamp.type is %s", p.to[keyTimestampType])
	if stamped {
		r.Warn(p.name, "message.timestamp.type is %s: the copies get the time at which they are written", p.to[keyTimestampType])
	}
	return nil
}

func timestampLimits(c *Case, s *Surroundings, p pair, r *Reporter) error {
	past, future, err := p.to.limits()
	stamped, errType := p.to.usesLogAppendTime()
	if err = errors.Join(err, errType); err != nil {
		return err
	}
	if stamped {
		r.Saw(p.name, "message.timestamp.type is %s, so no timestamp is rejected", logAppendTime)
		return nil
	}
	r.Saw(p.name, "accepts timestamps from %s before to %s after the broker's clock", orAny(past), orAny(future))
	earliest, early := c.timestampBefore(past)
	latest, late := probe.After(c.Facts.surveyedAt(), future)
	for _, at := range c.unreadPositions(p.source.Name) {
		scope := p.onTarget(at)
		if early {
			until, old, err := s.ages.Older(at.TopicPartition, at.next, earliest)
			switch {
			case !r.ran(scope, err):
				continue
			case old:
				r.Block(scope, "the source's records from the cutover offset %s to %s are older than message.timestamp.before.max.ms = %s allows",
					at.next, until, formatMillis(past))
				continue
			}
		}
		if late {
			reportFuture(s.ages, at, latest, future, scope, r)
		}
	}
	return nil
}

// reportFuture reports a record from C onward whose timestamp is later than the given time.
func reportFuture(ages probe.Ages, at startPosition, moment, limit int64, scope string, r *Reporter) {
	first, err := ages[moment].Of(at.TopicPartition)
	stamp := offsetmap.At(time.UnixMilli(first.Timestamp))
	switch {
	case !r.ran(scope, err):
	case first.Timestamp < 0: // kadm's answer if no record is that late
	case first.Offset.Compare(at.next) >= 0:
		r.Block(scope, "the source's record %s has the timestamp %s, which is further ahead than message.timestamp.after.max.ms = %s allows",
			first.Offset, stamp, formatMillis(limit))
	default:
		r.Block(scope, "the source's record %s, before the cutover offset %s, has the timestamp %s, "+
			"which is further ahead than message.timestamp.after.max.ms = %s allows; it is unknown whether records from the cutover offset onward have such timestamps too",
			first.Offset, at.next, stamp, formatMillis(limit))
	}
}

func orAny(ms int64) string {
	if ms < 0 {
		return "any time"
	}
	return formatMillis(ms)
}
