package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/translate"
)

// Near the end of a log, each record that a group has not read is paired with its copy, so the counts are exact
// even with duplicates or ignored parts. Further back, the search of package translate finds the offset from
// which the group gets every unread record.

// maxGroupLag is how many offsets at the end of a log are paired, at most. It limits the memory.
const maxGroupLag = 250_000

// A Group says what a consumer group would read if it resumed on the target at its present offsets.
type Group struct {
	// Name is "*" if the groups could not be checked, or if none has an offset for the topics.
	Name string `json:"name"`
	// Outcome is [Failed] if the group would skip records, and [NotProven] if a skip cannot be ruled out.
	Outcome Outcome `json:"outcome"`
	Reason  string  `json:"reason,omitempty"` // about one partition with that outcome
	// Skipped counts the unread source records whose copies are all before the group's offsets on the target.
	Skipped int64 `json:"skipped"`
	// Repeated counts what the group gets on the target in addition to its unread source records: records that
	// it has read, duplicates, and records that the source does not have.
	//
	// If an offset is more than 250,000 behind, both counts are only the distance from it to the copy of the
	// group's next record.
	Repeated int64 `json:"repeated"`
	// NeedsTranslation reports that an offset on the target is missing, outside the log, or after an unread
	// record, and that package translate can plan and commit new offsets. It cannot for a streams group.
	NeedsTranslation bool `json:"needsTranslation,omitempty"`
}

// position is a group's committed offsets in one partition. Each is -1 if there is none.
type position struct {
	*Group
	partition      *Partition
	copy           peek.Log
	source, target int64
}

// conclude adds why the position is not proven safe, if it is not, to the group's outcome.
func (at position) conclude(reason string) {
	if reason != "" && at.Outcome != Failed {
		at.Outcome = NotProven
		at.Reason = fmt.Sprintf("%s: %s", at.partition.source(), reason)
	}
	if at.Outcome = cmp.Or(at.Outcome, Proven); at.Skipped > 0 {
		at.Outcome = Failed
	}
}

// isInLog reports whether a consumer would use the target offset, and not auto.offset.reset.
func (at position) isInLog() bool { return at.copy.Start <= at.target && at.target <= at.copy.End }

// misplaced says why the target offset must be replaced, given the offset from which the group gets
// every unread record. It returns "" for an offset that is safe.
func (at position) misplaced(resume int64) string {
	switch {
	case at.target < 0:
		return "the target offset is missing"
	case !at.isInLog():
		return fmt.Sprintf("the target offset %d is outside the log, so auto.offset.reset would apply", at.target)
	case resume < at.target:
		return fmt.Sprintf("the target offset is %d, but only offsets up to %d are safe", at.target, resume)
	}
	return ""
}

// logEnds holds the last records of a partition and of its copy.
type logEnds struct {
	Partition
	source, target    peek.Log
	originals, copies []hashedRecord
}

type hashedRecord struct {
	offset int64
	hash   uint64
	key    uint64
}

// checkGroups adds the groups to the report, after the partitions have their outcomes.
func (r *round) checkGroups(ctx context.Context) (err error) {
	if r.Groups == "" {
		return nil
	}
	for range 3 { // retention can delete records between the measurement and the read
		if r.report.Groups, err = r.judgeGroups(ctx); err == nil {
			return nil
		}
	}
	r.report.Groups = []Group{{Name: "*", Outcome: NotProven, Reason: err.Error()}}
	return ctx.Err()
}

func (r *round) judgeGroups(ctx context.Context) (groups []Group, _ error) {
	admin := kadm.NewClient(r.source.client)
	listed, err := admin.ListGroups(ctx)
	matches, _ := compilePattern(r.Groups) // it was validated
	var names []string
	var unchecked []Group
	for _, name := range listed.Groups() {
		switch {
		case !matches(name):
		case listed[name].ProtocolType == "share":
			unchecked = append(unchecked, Group{Name: name, Outcome: NotProven, Reason: "not checked, because a share group has no committed offsets"})
		default:
			names = append(names, name)
		}
	}
	// The target follows the source, so it is read first. Then a live group cannot seem to be ahead there,
	// and every target record has its original below the source's end.
	onTarget := kadm.NewClient(r.target.client).FetchManyOffsets(ctx, names...)
	onSource := admin.FetchManyOffsets(ctx, names...)
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		sourceErr, targetErr := whyUnread("source", onSource[name]), whyUnread("target", onTarget[name])
		err := cmp.Or(sourceErr, targetErr)
		if sourceErr != nil || targetErr != nil && r.hasOffsets(onSource[name]) {
			unchecked = append(unchecked, Group{Name: name, Outcome: NotProven, Reason: "not checked, because " + err.Error()})
		}
		return err != nil
	})
	for _, name := range names {
		groups = append(groups, Group{Name: name})
	}
	targets := peek.Open(ctx, r.target.client, kgo.ReadCommitted(), collect.SortedKeys(r.target.Topics)...)
	sources := peek.Open(ctx, r.source.client, kafkaread.Level(r.source.engine.Isolation), collect.SortedKeys(r.Topics)...)

	var judging sync.Mutex
	distant := map[string][]position{} // by group
	err = parallel.Try(ctx, len(r.report.Partitions), 8, func(ctx context.Context, i int) error {
		p := r.report.Partitions[i]
		ends := logEnds{Partition: p, source: sources[p.Topic].Log(p.Partition), target: targets[p.TargetTopic].Log(p.Partition)}
		var near []position
		judging.Lock()
		for i, name := range names {
			at := position{
				&groups[i], &p, ends.target,
				committed(onSource[name], p.Topic, p.Partition), committed(onTarget[name], p.TargetTopic, p.Partition),
			}
			switch {
			case max(at.source, at.target) < 0:
			case p.Ignored&IgnorePartition != 0:
				at.conclude("not checked, because the partition is ignored")
			case at.source > ends.source.High:
				at.conclude("the group is beyond the source's end offset")
			case ends.source.End-max(at.source, ends.source.Start) > maxGroupLag, at.isInLog() && ends.target.End-at.target > maxGroupLag:
				distant[name] = append(distant[name], at)
			default:
				near = append(near, at)
			}
		}
		judging.Unlock()
		err := ends.read(ctx, near, r.ignored())
		judging.Lock()
		defer judging.Unlock()
		for _, at := range near {
			at.conclude(ends.judge(at))
		}
		return err
	})
	if err == nil && len(distant) > 0 {
		err = r.judgeDistant(ctx, distant)
	}
	groups = slices.DeleteFunc(groups, func(g Group) bool { return g.Outcome == "" })
	for i := range groups {
		if g := &groups[i]; g.NeedsTranslation && listed[g.Name].ProtocolType == "streams" {
			g.NeedsTranslation = false
			g.Reason += "; translate cannot move a streams group, so set its offsets with kafka-streams-groups.sh"
		}
	}
	groups = append(groups, unchecked...)
	slices.SortFunc(groups, func(a, b Group) int { return cmp.Compare(a.Name, b.Name) })
	otherShardHasOne := slices.ContainsFunc(names, func(name string) bool { return r.hasOffsets(onSource[name]) })
	if len(groups) == 0 && !otherShardHasOne {
		err = cmp.Or(err, errors.New("no matching group has an offset for the topics; a group without the Describe ACL is not listed"))
	}
	return groups, err
}

// whyUnread returns why a cluster has not told the offsets of a group. One that does not know the group has none.
func whyUnread(side string, group kadm.FetchOffsetsResponse) error {
	err := cmp.Or(group.Err, group.Fetched.Error())
	if err == nil || errors.Is(err, kerr.GroupIDNotFound) {
		return nil
	}
	return fmt.Errorf("its offsets on the %s could not be read: %w", side, err)
}

// hasOffsets reports whether a group of the source has an offset for any of the topics, in whichever shard.
func (r *round) hasOffsets(group kadm.FetchOffsetsResponse) bool {
	for topic := range r.Topics {
		for _, offset := range group.Fetched[topic] {
			if offset.At >= 0 {
				return true
			}
		}
	}
	return false
}

func committed(group kadm.FetchOffsetsResponse, topic string, partition int32) int64 {
	if o, found := group.Fetched.Lookup(topic, partition); found {
		return o.At
	}
	return -1
}

// read reads each log once, from where the slowest group needs it.
func (l *logEnds) read(ctx context.Context, positions []position, ignore proof.Ignore) error {
	sourceFrom, targetFrom := l.source.End, l.target.End
	for _, at := range positions {
		sourceFrom = min(sourceFrom, at.source)
		if at.target >= 0 {
			targetFrom = min(targetFrom, at.target)
		}
	}
	digester, seed := proof.NewDigester(ignore), maphash.MakeSeed()
	oldest := &kgo.Record{Timestamp: time.Now()}
	scan := func(log peek.Log, from int64, into *[]hashedRecord) error {
		return log.Scan(ctx, max(from, log.End-maxGroupLag), log.End, func(r *kgo.Record) bool {
			offset := r.Offset
			r.Offset = 0
			if l.Ignored&IgnoreTimestamp != 0 {
				r.Timestamp = time.Time{} // the search by time then begins at the log start
			}
			if r.Timestamp.Before(oldest.Timestamp) {
				oldest = r
			}
			*into = append(*into, hashedRecord{offset, maphash.Comparable(seed, digester.Print(r, proof.Kept)), maphash.Bytes(seed, r.Key)})
			return true
		})
	}
	if err := scan(l.source, sourceFrom, &l.originals); err != nil {
		return err
	}
	if l.originals != nil && l.target.Start < targetFrom {
		first, err := l.target.Since(ctx, oldest)
		if err != nil {
			return err
		}
		targetFrom = min(first, targetFrom)
	}
	return scan(l.target, targetFrom, &l.copies)
}

// judge adds a position's counts to its group. It returns why the position is not proven safe, if it is not.
//
// Each unread record is paired with its last copy, so a duplicate at or after the target offset is no skip.
// Equal records are counted: the group must get as many as it has not read.
func (l *logEnds) judge(at position) (reason string) {
	inRange := at.isInLog()
	wanted, last := map[uint64]int64{}, map[uint64]int64{}
	latest := map[uint64]uint64{} // the hash of each key's latest record
	for _, r := range l.originals {
		if r.offset >= at.source {
			wanted[r.hash]++
			last[r.hash] = r.offset
			latest[r.key] = r.hash
		}
	}
	// A record from this offset on may not be copied yet. An equal record on the target is no evidence of a skip.
	settled, lags := l.found.Waits.Value()
	if !lags {
		settled = l.To - l.Unread
	}
	resume := l.target.End
	for _, r := range slices.Backward(l.copies) {
		if wanted[r.hash] > 0 {
			wanted[r.hash]--
			resume = r.offset
			if inRange && r.offset < at.target && at.source >= 0 && last[r.hash] < settled {
				at.Skipped++
			}
		} else if inRange && r.offset >= at.target {
			at.Repeated++
		}
	}
	// A compacted copy needs only the latest record of each key, which may be a tombstone that the target has purged.
	needed := maps.Keys(wanted)
	if l.Method == LatestValue {
		needed = maps.Values(latest)
	}
	var absent int64
	for hash := range needed {
		if last[hash] < l.To { // a later record is on its way
			absent += wanted[hash]
		}
	}
	at.Repeated += max(0, l.Pending-absent) // the group is ahead of the copy
	switch reason = at.misplaced(resume); {
	case len(wanted) == 0 && l.target.Start == resume && at.target <= resume: // MirrorMaker 2 syncs no offset for an empty partition
		return ""
	case reason == "" && absent > 0:
		return "unread records are not on the target"
	case reason == "":
	case inRange, absent == 0: // a new offset may not be found while unread records are absent, but one that skips must be replaced
		at.NeedsTranslation = true
	}
	return reason
}

// judgeDistant judges each group's positions by the plan that would repair them.
func (r *round) judgeDistant(ctx context.Context, distant map[string][]position) error {
	var copying translate.Flow
	if r.flow != nil {
		copying, _ = translate.FlowOf(r.flow.Config) // it has no offset syncs if the connector may change records
	}
	copying.CheckpointsTopic = ""
	copying.Isolation = r.source.engine.Isolation
	copying.Topics = map[string]string{}
	for _, positions := range distant {
		for _, at := range positions {
			copying.Topics[at.partition.Topic] = at.partition.TargetTopic
		}
	}
	options := translate.RecordOptions{Groups: collect.SortedKeys(distant)}
	recording, failed := translate.Record(ctx, r.source.client, r.target.client, copying, options)
	if failed != nil {
		// The search can often do without offset syncs that cannot be read.
		copying.SyncsTopic = ""
		recording, failed = translate.Record(ctx, r.source.client, r.target.client, copying, options)
	}
	rewinds := []offsetmap.Acceptance{{Check: translate.CheckRewind, Scope: "*", By: "compare", Reason: "the plan is not applied"}}
	for name, positions := range distant {
		plan, err := translate.MakePlan(ctx, r.target.client, recording, translate.PlanOptions{Groups: []string{name}, Acceptances: rewinds})
		if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
			err = errors.New(blocked.Findings[0].Detail)
		}
		for _, at := range positions {
			at.conclude(at.judgeByPlan(ctx, plan, cmp.Or(failed, err)))
		}
	}
	return ctx.Err()
}

// judgeByPlan is like [logEnds.judge]. It counts the records between the target offset and the planned one.
// The error is that of making the plan.
func (at position) judgeByPlan(ctx context.Context, plan *translate.Plan, err error) (reason string) {
	if err != nil {
		return "the group is more than 250,000 offsets behind, and its offset cannot be translated: " + err.Error()
	}
	i := slices.IndexFunc(plan.Body.Rows, func(row translate.Row) bool { return row.Source == at.partition.source() })
	if i < 0 {
		return "the group has no offset on the source"
	}
	row := plan.Body.Rows[i]
	resume := offsetOf(row.Translated)
	from, to := min(at.target, resume), max(at.target, resume)
	between := to - from
	if at.isInLog() && between <= maxGroupLag {
		between = 0
		err = at.copy.Scan(ctx, from, to, func(*kgo.Record) bool {
			between++
			return true
		})
	}
	// The search takes a complete copy for granted. Without an offset sync, it finds the first copy of a record and not the last.
	p := at.partition
	unreadAreCopied := p.isComplete() && p.From <= at.source
	hasNoLaterCopy := p.Duplicates+p.Extra == 0 || (row.Method == translate.BySyncs && at.source < p.To)
	switch reason = at.misplaced(resume); {
	case err != nil:
		return err.Error()
	case reason != "":
		at.NeedsTranslation = true
		if at.isInLog() && unreadAreCopied && hasNoLaterCopy {
			at.Skipped += max(0, between-row.RepeatsAtMost)
		}
	case !unreadAreCopied:
		return "the copy of the unread records is not proven"
	default:
		at.Repeated += between + row.RepeatsAtMost
	}
	return reason
}
