package preflight

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// Settings are the effective settings of a topic or a broker by key, defaults
// included (DescribeConfigs). A sensitive one has no value and is left out.
type Settings map[string]string

// ErrNoSetting means that a topic or a broker does not report a setting, for example because
// its Kafka version does not have it.
var ErrNoSetting = errors.New("the brokers do not report this setting")

// Int returns a setting that is a whole number.
func (s Settings) Int(key string) (int64, error) {
	text, err := s.text(key)
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s is %q, not a whole number", key, text)
	}
	return n, nil
}

// SmallestSetting returns the smallest value of a non-negative integer setting across the
// brokers. The smallest value matters because any broker can become the coordinator of a
// group or a transactional id. It fails if any broker's value is missing or invalid.
func SmallestSetting(brokers map[int32]Settings, key string) (int64, error) {
	least, errs := int64(math.MaxInt64), error(nil)
	for id, settings := range collect.InOrder(brokers) {
		v, err := settings.Int(key)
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

// The settings of topics that more than one check reads (TopicConfig).
const (
	keyCleanup        = "cleanup.policy"
	keyRetention      = "retention.ms"
	keyRetentionBytes = "retention.bytes"
	keyTimestampType  = "message.timestamp.type"

	logAppendTime = "LogAppendTime"
)

// text returns a string setting.
func (s Settings) text(key string) (string, error) {
	v, ok := s[key]
	if !ok {
		return "", fmt.Errorf("%s: %w", key, ErrNoSetting)
	}
	return v, nil
}

// cleanup describes how a topic removes records.
type cleanup struct {
	policy          string
	compact, delete bool
	ms, bytes       int64 // retention of the delete policy; negative means unlimited
}

func (s Settings) cleanup() (cleanup, error) {
	policy, err := s.text(keyCleanup)
	if err != nil {
		return cleanup{}, err
	}
	list := mm2config.SplitList(policy)
	c := cleanup{policy: policy, compact: slices.Contains(list, "compact"), delete: slices.Contains(list, "delete"), ms: -1, bytes: -1}
	if !c.delete {
		return c, nil
	}
	ms, errMS := s.Int(keyRetention)
	bytes, errBytes := s.Int(keyRetentionBytes)
	c.ms = ms
	c.bytes = bytes
	return c, errors.Join(errMS, errBytes)
}

// usesLogAppendTime reports whether the broker replaces the producer's timestamps with its own.
func (s Settings) usesLogAppendTime() (bool, error) {
	v, err := s.text(keyTimestampType)
	return strings.EqualFold(v, logAppendTime), err
}

const (
	keyTimestampBefore     = "message.timestamp.before.max.ms"     // since 3.6 (KIP-937)
	keyTimestampAfter      = "message.timestamp.after.max.ms"      // since 3.6; by default an hour from 4.0 on
	keyTimestampDifference = "message.timestamp.difference.max.ms" // until 3.9
)

// limit returns how many milliseconds a timestamp may differ from the broker's clock in one
// direction, or a negative number if there is no limit. If a release has both the old and
// the new setting, the new one applies unless it has its default value, which is unlimited
// (LogConfig.getMessageTimestampBeforeMaxMs). A broker with neither does not check timestamps.
func (s Settings) limit(key string) (int64, error) {
	for _, key := range []string{key, keyTimestampDifference} {
		v, err := s.Int(key)
		switch {
		case errors.Is(err, ErrNoSetting):
		case err != nil:
			return 0, err
		case v != math.MaxInt64:
			return v, nil
		}
	}
	return -1, nil
}

func (s Settings) limits() (before, after int64, err error) {
	before, errBefore := s.limit(keyTimestampBefore)
	after, errAfter := s.limit(keyTimestampAfter)
	return before, after, errors.Join(errBefore, errAfter)
}

// bySize reports whether the brokers delete by the size of a log.
func (s Settings) bySize() bool {
	rule, err := s.cleanup()
	return err == nil && rule.bytes >= 0
}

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

func formatDuration(d time.Duration) string { return formatMillis(d.Milliseconds()) }
