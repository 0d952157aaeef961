package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// retentionChecks cover what the source deletes before it is copied, or before a rollback.
var retentionChecks = judges{
	checkid.SourceRetention:     needsSurroundings(sourceRetention),
	checkid.SourceTiered:        needsSurroundings(tiered),
	checkid.SourceCompacted:     needsSurroundings(compacted),
	checkid.SourceRollbackUntil: needsFacts(Facts.sourceKnown, rollbackUntil),
}

// StartMargin is the minimum time that must remain until retention can delete records
// that are still to be copied. With less time, the check source/retention blocks, because
// there is not enough time to approve and start a plan.
const StartMargin = time.Hour

// planMargin is the time left below which source/retention warns: a plan would outlive the records.
const planMargin = offsetmap.DefaultLifetime

// margins are the steps at which the time left until deletion is measured.
var margins = []time.Duration{0, StartMargin, 6 * time.Hour, planMargin, 7 * 24 * time.Hour}

// eachSource calls f for each of the topics whose settings were read.
func (c *Case) eachSource(s *Surroundings, r *Reporter, topics []string, f func(name string, config Settings) error) {
	source, ok := c.Facts.Source.Get()
	if !ok || isDenied(s.SourceConfigs) {
		r.NotAsked() // source/unknown
		return
	}
	configs, ok := needs(r, "", s.SourceConfigs)
	if !ok {
		return
	}
	for _, name := range source.existing(topics) {
		err := errNoSettings
		if config := configs[name]; config != nil {
			err = f(name, config)
		}
		r.ran(name, err)
	}
}

func sourceRetention(c *Case, s *Surroundings, r *Reporter) {
	c.eachSource(s, r, c.resumedTopics(), func(name string, config Settings) error {
		rule, err := config.cleanup()
		if err != nil {
			return err
		}
		r.Saw(name, "cleanup.policy is %q, retention.ms %d, retention.bytes %d", rule.policy, rule.ms, rule.bytes)
		notes := slices.Concat(c.countdown(s, name, rule.ms, r), c.sizeCountdown(s, name, rule.bytes, r))
		if len(notes) > 0 {
			r.Warn(name, "%s", strings.Join(notes, "; "))
		}
		return nil
	})
}

// scopeSize is the scope suffix of findings about retention.bytes, so that they are waived
// separately from findings about age. A topic name cannot contain a colon.
const scopeSize = ":size"

// sizeCountdown blocks the partitions in which retention.bytes is estimated to delete the
// record at C within StartMargin. It returns a warning about those within planMargin.
func (c *Case) sizeCountdown(s *Surroundings, topic string, limit int64, r *Reporter) (warnings []string) {
	if limit < 0 {
		return nil
	}
	var first []offsetmap.TopicPartition
	var nearest sizeLeft
	var errs error
	for _, at := range c.unreadPositions(topic) {
		l, err := s.sizeOf(at, limit)
		switch {
		case err != nil:
			errs = cmp.Or(errs, err) // every partition has the same error
		case l.endsWithin(StartMargin):
			r.Block(at.String()+scopeSize, "%s", l)
		case l.endsWithin(planMargin):
			if len(first) == 0 || l.left < nearest.left {
				nearest = l
			}
			first = append(first, at.TopicPartition)
		default:
			r.Saw(at.String(), "%s", l)
		}
	}
	if errs != nil {
		r.unmadef(topic+scopeSize, "estimating when retention.bytes = %d deletes the records from the cutover offset onward: %w", limit, errs)
	}
	if len(first) == 0 {
		return nil
	}
	return []string{nearest.String() + ": " + english.List(first, maxListed)}
}

// countdown blocks the partitions in which the record at C expires within StartMargin. It
// returns a warning about the partitions in which the record expires within planMargin, or
// else observes the minimum time left.
func (c *Case) countdown(s *Surroundings, topic string, retention int64, r *Reporter) (warnings []string) {
	if _, ends := c.timestampBefore(retention); !ends {
		return nil
	}
	least := len(margins)
	var first []offsetmap.TopicPartition
	for _, at := range c.unreadPositions(topic) {
		step, until, err := c.expiry(s.ages, retention, at, margins...)
		if !r.ran(at.String(), err) {
			continue
		}
		least = min(least, step)
		switch {
		case step == len(margins):
		case step == 0:
			r.Block(at.String(), "the records from the cutover offset %s to %s are older than retention.ms = %s and may be deleted at any moment",
				at.next, until, formatMillis(retention))
		case margins[step] <= StartMargin:
			r.Block(at.String(), "the records from the cutover offset %s to %s reach the age of retention.ms = %s within %s, and may then be deleted",
				at.next, until, formatMillis(retention), formatDuration(margins[step]))
		case margins[step] <= planMargin:
			first = append(first, at.TopicPartition)
		}
	}
	if len(first) > 0 {
		return []string{fmt.Sprintf("within %s the first records from the cutover offset onward reach the age of retention.ms = %s: %s",
			formatDuration(planMargin), formatMillis(retention), english.List(first, maxListed))}
	}
	if least > 0 {
		r.Saw(topic, "the records from the cutover offset onward are retained for at least %s more", formatDuration(margins[least-1]))
	}
	return nil
}

// timestampBefore is [probe.Before] for the time of the survey.
func (c *Case) timestampBefore(ms int64) (int64, bool) { return probe.Before(c.Facts.surveyedAt(), ms) }

// expiry returns the index of the first span within which a record from C onward expires,
// or len(spans) if none does, and the offset at which the expiring records end.
func (c *Case) expiry(ages probe.Ages, retention int64, at startPosition, spans ...time.Duration) (step int, until offsetmap.NextOffset, err error) {
	for step, span := range spans {
		if moment, ok := probe.Before(c.Facts.surveyedAt().Add(span), retention); ok {
			if until, old, err := ages.Older(at.TopicPartition, at.next, moment); old || err != nil {
				return step, until, err
			}
		}
	}
	return len(spans), until, nil
}

// sourceTimestamps adds the timestamps that the checks of the source topic's settings look up.
func sourceTimestamps(now time.Time, topic string, config Settings, wanted probe.Queries) {
	rule, err := config.cleanup()
	if err != nil {
		return
	}
	if wanted.AddBefore(now, rule.ms, topic) { // for expiry
		for _, margin := range margins {
			wanted.AddBefore(now.Add(margin), rule.ms, topic)
		}
	}
	if rule.bytes >= 0 { // for growth
		wanted.AddBefore(now, growthOver.Milliseconds(), topic)
	}
	if keeps, err := config.Int(keyDeleteRetention); err == nil && rule.compact && wanted.AddBefore(now, keeps, topic) { // for tombstones
		wanted.Add(firstRecordTimestamp, topic)
	}
}

// limitTimestamps adds the timestamps that the checks of the target topic's settings look up.
func limitTimestamps(now time.Time, topic string, target Settings, wanted probe.Queries) {
	if rule, err := target.cleanup(); err == nil {
		wanted.AddBefore(now, rule.ms, topic)
	}
	if past, future, err := target.limits(); err == nil {
		wanted.AddBefore(now, past, topic)
		if moment, ends := probe.After(now, future); ends {
			wanted.Add(moment, topic)
		}
	}
}

const keyRemote = "remote.storage.enable"

// tiered reports whether the topic has segments in remote storage.
func (s Settings) tiered() bool { return strings.EqualFold(s[keyRemote], "true") }

var errNoLocalStart = errors.New("it was not measured")

// localLogStart returns the leader's local log start offset.
func (s *Surroundings) localLogStart(at startPosition) (offsetmap.NextOffset, error) {
	if !valueOf(s.SourceConfigs)[at.Topic].tiered() {
		return at.rng.Start, nil
	}
	local, ok := s.localStarts[at.TopicPartition]
	if !ok || local.Offset.IsNone() {
		return local.Offset, fmt.Errorf("remote.storage.enable is true, but the leader's local log start offset is unknown: %w",
			cmp.Or(s.noLocalStart.Reason(at.TopicPartition), errNoLocalStart))
	}
	return local.Offset, nil
}

func tiered(c *Case, s *Surroundings, r *Reporter) {
	c.eachSource(s, r, c.Facts.Topics, func(name string, config Settings) error {
		if !config.tiered() {
			return nil
		}
		var remote []offsetmap.TopicPartition
		var records int64
		for _, at := range c.startPositions(name) {
			local, err := s.localLogStart(at)
			if err != nil {
				r.Info(at.String(), "%v", err)
				continue
			}
			if n, _ := local.Sub(at.next); n > 0 {
				remote = append(remote, at.TopicPartition)
				records += n
			}
		}
		r.Saw(name, "remote.storage.enable is true; partitions whose cutover offset is only in remote storage: %d", len(remote))
		if len(remote) > 0 {
			r.Info(name, "the cutover offset is before the leader's local log start offset, so %s in total will be read from remote storage: %s",
				english.Count(records, "offset"), english.List(remote, maxListed))
		}
		return nil
	})
	if len(r.observations) == 0 {
		r.Saw("", "no topic has remote.storage.enable")
	}
}

const keyDeleteRetention = "delete.retention.ms"

// firstRecordTimestamp is a timestamp that finds the first record of a log. In a compacted topic, that
// record may be after the log start offset.
const firstRecordTimestamp = 0

func compacted(c *Case, s *Surroundings, r *Reporter) {
	none := true
	c.eachSource(s, r, c.Facts.Topics, func(name string, config Settings) error {
		rule, err := config.cleanup()
		if err != nil || !rule.compact {
			return err
		}
		none = false
		keeps, err := config.Int(keyDeleteRetention)
		if err != nil {
			return err
		}
		r.Saw(name, "cleanup.policy is %q, delete.retention.ms %d", rule.policy, keeps)
		r.Warn(name, "cleanup.policy is %q: the proof cannot cover records that are compacted away before they are copied; tombstones are kept for %s (delete.retention.ms)",
			rule.policy, formatMillis(keeps))
		return c.tombstones(s, name, keeps, r)
	})
	if none {
		r.Saw("", "no source topic is compacted")
	}
}

// tombstones reports the partitions in which a tombstone may already have been deleted.
func (c *Case) tombstones(s *Surroundings, topic string, keeps int64, r *Reporter) error {
	moment, ends := c.timestampBefore(keeps)
	if !ends {
		return nil
	}
	var errs error
	for _, at := range c.unreadPositions(topic) {
		first, err := s.ages[firstRecordTimestamp].Of(at.TopicPartition)
		if err != nil {
			errs = errors.Join(errs, err)
			continue
		}
		from := at.next
		if first.Offset.Compare(from) > 0 { // compaction left a gap at C, and a gap has no old records
			from = first.Offset
		}
		until, old, err := s.ages.Older(at.TopicPartition, from, moment)
		errs = errors.Join(errs, err)
		if old {
			r.Block(at.String(), "the records from offset %s to %s are older than delete.retention.ms = %s: a tombstone in that range may already be removed, "+
				"so its deleted key would stay on the target",
				from, until, formatMillis(keeps))
		}
	}
	return errs
}

func rollbackUntil(c *Case, _ *Surroundings, r *Reporter) {
	until := c.latestRollback()
	if until.IsAbsent() {
		r.Saw("", "nothing that a rollback needs expires")
	}
	d, known := until.Get()
	if known {
		r.Saw(d.Scope, "at least until %s: then %s", d.At, d.Why)
	}
	w := c.Question.Attestations.RollbackWindow
	if w == nil {
		return // confirm/limits asks for it
	}
	window, err := usertime.ParseDuration(w.Value)
	if err != nil {
		return // attest/rollback-window
	}
	over := c.Facts.surveyedAt().Add(window)
	unknown := d.Unknown
	if err := until.Err(); err != nil {
		unknown = oneLine(err.Error())
	}
	switch {
	case known && d.At.Before(over):
		r.Block(d.Scope, "rollback may become impossible at %s, before the end of the rollback window of %s: at that time %s%s",
			d.At, w.Value, d.Why, and(unknown))
	case unknown != "":
		r.Warn("", "not proven: rollback may not stay possible for the window of %s: %s", w.Value, unknown)
	}
}

func and(unknown string) string {
	if unknown == "" {
		return ""
	}
	return "; the deadline may be earlier, because the following is unknown: " + unknown
}
