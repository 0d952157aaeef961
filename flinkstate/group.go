package flinkstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	// ErrNoGroup means that the brokers know no group with that name.
	ErrNoGroup = hint.Sentinel(hint.Finding, "no such consumer group", listGroups)
	// ErrNoCommit means that the group exists but has no committed offset for the
	// requested topics.
	ErrNoCommit = hint.Sentinel(hint.Finding, "no committed offset", listGroups)
	// ErrNotConsumerGroup means that the group exists but cannot hold a Flink job's
	// offsets. It is a share group (KIP-932), a streams group (KIP-1071), or a group of
	// another protocol, such as Connect workers.
	ErrNotConsumerGroup = hint.Sentinel(hint.Finding, "not a consumer group", "")
)

// The codes of warnings about a consumer group.
const (
	// CommitMissing means that some partitions have no committed offset. Flink commits
	// none for a partition that it has not read from, and offsets expire.
	CommitMissing WarningCode = "commit-missing"
	// CommitWithoutTopic means that the group has committed offsets for a topic that
	// does not exist, or that the client may not describe.
	CommitWithoutTopic WarningCode = "commit-without-topic"
	// GroupAbsent means that the group to compare with does not exist, or has no
	// committed offset for the topics.
	GroupAbsent WarningCode = "group-absent"
	// DifferenceUnexplained means that the records between the Flink state's next offset and the
	// committed offset could not be read.
	DifferenceUnexplained WarningCode = "difference-unexplained"
	// GroupJoined means that the group has or had members. A KafkaSource never joins
	// its group, so another consumer uses the group.
	GroupJoined WarningCode = "group-joined"
)

// OffsetExpiry is a message that explains why a committed offset may be missing, and
// what to use instead. In a group without members, each offset expires relative to its
// own last commit (KIP-211, ClassicGroup.offsetExpirationCondition).
const OffsetExpiry = "a broker drops each offset of a group without members offsets.retention.minutes (by default " +
	"7 days) after that offset's own last commit; the savepoint, which does not expire, is the better source"

const listGroups = "`kafka-consumer-groups.sh --bootstrap-server {the:source} --list` shows the groups; the offsets may also have expired: " + OffsetExpiry

// GroupAdmin is the part of an admin client that a [GroupReader] needs. [*kadm.Client]
// implements it.
type GroupAdmin interface {
	FetchOffsets(ctx context.Context, group string) (kadm.OffsetResponses, error)
	DescribeGroups(ctx context.Context, groups ...string) (kadm.DescribedGroups, error)
	DescribeConsumerGroups(ctx context.Context, groups ...string) (kadm.DescribedConsumerGroups, error)
	ListGroups(ctx context.Context, filterStates ...string) (kadm.ListedGroups, error)
	Metadata(ctx context.Context, topics ...string) (kadm.Metadata, error)
}

// A Group holds the committed offsets of a consumer group.
type Group struct {
	GroupDescription
	// At is when the offsets were requested.
	At time.Time
	// Positions holds each partition with a committed offset, sorted by topic and
	// partition. The committed offset is C, the next offset to read.
	Positions []offsetmap.Position
	// Missing lists the topics' partitions that have no committed offset, sorted. It is
	// based on the client's metadata, which may be a few seconds old.
	Missing []offsetmap.TopicPartition
	// Warnings lists problems that affect the positions, sorted by code and topic.
	Warnings []Warning
}

// Committed returns the committed offsets by partition.
func (g *Group) Committed() map[offsetmap.TopicPartition]offsetmap.NextOffset {
	out := make(map[offsetmap.TopicPartition]offsetmap.NextOffset, len(g.Positions))
	for _, p := range g.Positions {
		out[p.TopicPartition] = p.Next
	}
	return out
}

func (g *Group) warn(code WarningCode, format string, args ...any) {
	g.Warnings = append(g.Warnings, Warning{Code: code, Text: fmt.Sprintf(format, args...)})
}

// ReadGroup calls [GroupReader.Read] with the default options.
func ReadGroup(ctx context.Context, admin GroupAdmin, group string, topics ...string) (*Group, error) {
	return NewGroupReader(admin).Read(ctx, group, topics...)
}

// Read returns a consumer group's committed offsets for the given topics, or for all
// topics if none is given. Offsets of other topics are ignored, even if they cannot be
// read. The number of requests does not depend on the number of topics or partitions.
//
// If an open transaction has pending offsets (KIP-447), Read waits for it to end: see
// [WithStableTimeout]. Read also waits up to five seconds for a group coordinator that
// is being created or moved.
//
// A group cannot prove that its job has stopped, or that the committed records were
// delivered. After a stop with savepoint, the group usually lags behind the savepoint.
// With auto-commit, the group may be ahead of the target.
//
// The error is:
//
//   - [ErrNoGroup] if the group does not exist.
//   - [ErrNotConsumerGroup] if it is another type of group.
//   - [ErrNoCommit] if it has no committed offset. Only in this case is the Group
//     returned too, without positions.
//   - an [*UnstableOffsetsError] if a transaction stays open for too long.
//   - another error if a given topic does not exist, or the group's type cannot be
//     determined.
func (r *GroupReader) Read(ctx context.Context, group string, topics ...string) (*Group, error) {
	if group == "" {
		return nil, errNoGroupName
	}
	return kafkaread.Coordinated(ctx, func() (*Group, error) { return r.read(ctx, group, topics) })
}

func (r *GroupReader) read(ctx context.Context, group string, topics []string) (*Group, error) {
	read, err := r.pollUntilStable(ctx, group, topics)
	if err != nil {
		return nil, err
	}
	read.group.GroupDescription, err = r.Describe(ctx, group)
	switch {
	case errors.Is(err, ErrNoGroup) && len(read.committed)+read.others > 0:
		return nil, fmt.Errorf("consumer group %s: the brokers returned offsets for the group and then reported that it does not exist: the group is changing, try again", group)
	case err != nil:
		return nil, err
	}
	if err := read.group.holdsOffsets(); err != nil {
		return nil, err
	}
	return read.finish(topics)
}

// pollUntilStable polls until no offset is pending in an open transaction.
func (r *GroupReader) pollUntilStable(ctx context.Context, group string, topics []string) (*groupRead, error) {
	for started := r.now(); ; {
		read := &groupRead{
			reader: r, named: len(topics) > 0,
			group:     Group{GroupDescription: GroupDescription{ID: group}, At: r.now(), Warnings: []Warning{}},
			committed: map[offsetmap.TopicPartition]offsetmap.NextOffset{},
			unstable:  map[offsetmap.TopicPartition]bool{},
		}
		if err := read.read(ctx, topics); err != nil {
			return nil, fmt.Errorf("consumer group %s: %w", group, err)
		}
		if len(read.unstable) == 0 {
			return read, nil
		}
		over := r.now().Sub(started)+unstablePause > r.stableTimeout
		var err error
		if !over {
			err = r.sleep(ctx, unstablePause)
		}
		if over || err != nil {
			pending := collect.KeysInOrder(read.unstable)
			return nil, &UnstableOffsetsError{Group: group, Partitions: pending, Waited: r.now().Sub(started), Cause: err}
		}
	}
}

// groupRead collects the result of one read of a group's offsets.
type groupRead struct {
	reader *GroupReader
	named  bool // the caller named the topics
	group  Group

	committed map[offsetmap.TopicPartition]offsetmap.NextOffset
	others    int // number of entries for other topics
	unstable  map[offsetmap.TopicPartition]bool
}

func (l *groupRead) read(ctx context.Context, topics []string) error {
	fetched, err := l.reader.admin.FetchOffsets(kadm.RequireStable(ctx), l.group.ID)
	if unlessNoGroup(err) != nil {
		return err
	}
	wanted := map[string]bool{}
	for _, t := range topics {
		wanted[t] = true
	}
	var bad []error // every wanted partition that could not be read
	for _, o := range fetched.Sorted() {
		if !l.named || wanted[o.Topic] {
			bad = append(bad, l.put(offsetmap.TopicPartition{Topic: o.Topic, Partition: o.Partition}, o.At, o.Err))
		} else if o.Err != nil || o.At != noOffset {
			l.others++
		}
	}
	if err := errors.Join(bad...); err != nil {
		return err
	}
	for tp := range l.committed {
		wanted[tp.Topic] = true
	}
	if err := l.addMissing(ctx, collect.SortedKeys(wanted)); err != nil {
		return err
	}
	return l.fetchMissing(ctx)
}

// noOffset is what brokers answer for a partition without a committed offset.
const noOffset = -1

// put records the response for one partition.
func (l *groupRead) put(tp offsetmap.TopicPartition, at int64, err error) error {
	switch {
	case errors.Is(err, kerr.UnstableOffsetCommit):
		l.unstable[tp] = true
		return nil
	case err == nil && at != noOffset:
		l.committed[tp], err = offsetmap.Next(at)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", tp, err)
	}
	return nil
}

// addMissing finds the partitions of the topics without a committed offset.
func (l *groupRead) addMissing(ctx context.Context, topics []string) error {
	if len(topics) == 0 { // kadm would ask for all
		return nil
	}
	metadata, err := l.reader.admin.Metadata(ctx, topics...)
	if err != nil {
		return fmt.Errorf("listing its topics: %w", err)
	}
	for _, topic := range topics {
		detail, ok := metadata.Topics[topic]
		switch {
		case ok && detail.Err == nil:
		case !l.named && (!ok || errors.Is(detail.Err, kerr.UnknownTopicOrPartition)):
			l.group.warn(CommitWithoutTopic, "the group has committed offsets for topic %s, which does not exist or which the client may not describe", topic)
			continue
		case !ok:
			return fmt.Errorf("topic %s: missing from the brokers' response", topic)
		default:
			return fmt.Errorf("topic %s: %w", topic, detail.Err)
		}
		for _, p := range collect.SortedKeys(detail.Partitions) {
			tp := offsetmap.TopicPartition{Topic: topic, Partition: p}
			if _, there := l.committed[tp]; !there && !l.unstable[tp] {
				l.group.Missing = append(l.group.Missing, tp)
			}
		}
	}
	return nil
}

// finish builds the Group from the collected data.
func (l *groupRead) finish(topics []string) (*Group, error) {
	g := &l.group
	if len(l.committed) == 0 {
		if l.others > 0 {
			return g, fmt.Errorf("consumer group %s: %w for %s (the group has %d for other topics)", g.ID, ErrNoCommit, english.Join(topics), l.others)
		}
		return g, fmt.Errorf("consumer group %s: %w, although the group exists and is %s; brokers omit topics that the client may not describe", g.ID, ErrNoCommit, g.State)
	}
	for tp, next := range l.committed {
		g.Positions = append(g.Positions, offsetmap.Position{TopicPartition: tp, Next: next})
	}
	slices.SortFunc(g.Positions, comparePositions)
	for _, partitions := range byTopic(g.Missing) {
		g.warn(CommitMissing, "the group has no committed offset for %s (never read, never committed, or expired): %s",
			english.Join(partitions), OffsetExpiry)
	}
	slices.SortStableFunc(g.Warnings, func(a, b Warning) int { return cmp.Compare(a.Code, b.Code) })
	if g.joined() {
		g.warn(GroupJoined, "%s; a KafkaSource never joins its group, so another consumer commits to this group or did so earlier", g.GroupDescription)
	}
	return g, nil
}

// fetchMissing fetches, by name, the partitions for which no offset was found. A fetch of all
// offsets checks for open transactions only on partitions that already have an offset
// (OffsetMetadataManager.fetchAllOffsets, earlier GroupMetadataManager.getOffsets).
// Only a fetch by name reveals a pending first commit.
func (l *groupRead) fetchMissing(ctx context.Context) error {
	missing := l.group.Missing
	if l.reader.requestor == nil || len(missing) == 0 {
		return nil
	}
	asked := kmsg.NewOffsetFetchRequestGroup()
	asked.Group = l.group.ID
	for _, partitions := range byTopic(missing) {
		topic := kmsg.OffsetFetchRequestGroupTopic{Topic: partitions[0].Topic}
		for _, tp := range partitions {
			topic.Partitions = append(topic.Partitions, tp.Partition)
		}
		asked.Topics = append(asked.Topics, topic)
	}
	req := kmsg.OffsetFetchRequest{RequireStable: true, Groups: []kmsg.OffsetFetchRequestGroup{asked}}
	resp, err := req.RequestWith(ctx, l.reader.requestor)
	if err != nil {
		return err
	}
	if len(resp.Groups) != 1 || resp.Groups[0].Group != asked.Group {
		return errors.New("the group is missing from the brokers' response")
	}
	if err := kerr.ErrorForCode(resp.Groups[0].ErrorCode); err != nil {
		return unlessNoGroup(err)
	}
	answered := map[offsetmap.TopicPartition]kmsg.OffsetFetchResponseGroupTopicPartition{}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			answered[offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p
		}
	}
	var bad []error
	l.group.Missing = nil
	for _, tp := range missing {
		switch p, there := answered[tp]; {
		case !there:
			bad = append(bad, fmt.Errorf("%s: missing from the brokers' response", tp))
		case p.ErrorCode == 0 && p.Offset == noOffset:
			l.group.Missing = append(l.group.Missing, tp)
		default:
			bad = append(bad, l.put(tp, p.Offset, kerr.ErrorForCode(p.ErrorCode)))
		}
	}
	return errors.Join(bad...)
}

// unlessNoGroup drops the error for a group that does not exist, because Describe says more about it.
func unlessNoGroup(err error) error {
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil
	}
	return err
}

// byTopic splits a sorted list into the partitions of each topic.
func byTopic(sorted []offsetmap.TopicPartition) (topics [][]offsetmap.TopicPartition) {
	from := 0
	for i, tp := range sorted {
		if i+1 == len(sorted) || sorted[i+1].Topic != tp.Topic {
			topics = append(topics, sorted[from:i+1])
			from = i + 1
		}
	}
	return topics
}

// A GroupReader reads the consumer groups of one cluster. It caches nothing.
type GroupReader struct {
	admin         GroupAdmin
	requestor     kmsg.Requestor // nil when none was given
	stableTimeout time.Duration
	now           func() time.Time
	sleep         func(context.Context, time.Duration) error
}

// GroupOption changes how a GroupReader works.
type GroupOption func(*GroupReader)

// NewGroupReader returns a reader of the groups of admin's cluster.
func NewGroupReader(admin GroupAdmin, opts ...GroupOption) *GroupReader {
	r := &GroupReader{admin: admin, stableTimeout: 30 * time.Second, now: time.Now, sleep: ctxtime.Sleep}
	for _, o := range opts {
		o(r)
	}
	return r
}

// WithStableTimeout sets how long to wait for open transactions with pending offsets of
// the group. Zero means no wait. The default is 30 seconds.
//
// A transaction lasts for at most the producer's transaction.timeout.ms. That is one
// minute by default, and brokers allow up to 15 minutes by default. Use
// kafka-transactions.sh to abort a hanging transaction.
func WithStableTimeout(d time.Duration) GroupOption {
	return func(r *GroupReader) { r.stableTimeout = d }
}

// WithRequestor sets a client for the same cluster, such as a *kgo.Client. The reader
// uses it to fetch, by name, the partitions that seem to have no committed offset. This
// is needed because a fetch of all offsets omits a partition whose first commit is in
// an open transaction. Without this option, such a partition is reported as having no
// offset.
func WithRequestor(client kmsg.Requestor) GroupOption {
	return func(r *GroupReader) { r.requestor = client }
}

// WithGroupClock replaces the clock and the sleep function, for tests. A nil argument
// keeps the default from package time.
func WithGroupClock(now func() time.Time, sleep func(context.Context, time.Duration) error) GroupOption {
	return func(r *GroupReader) {
		if now != nil {
			r.now = now
		}
		if sleep != nil {
			r.sleep = sleep
		}
	}
}

// unstablePause is the interval for polling offsets in open transactions.
const unstablePause = 250 * time.Millisecond

// An UnstableOffsetsError reports that a group still had offsets in open transactions
// when the wait ended. It wraps kerr.UnstableOffsetCommit.
type UnstableOffsetsError struct {
	Group string
	// Partitions lists the partitions with pending offsets, sorted.
	Partitions []offsetmap.TopicPartition
	Waited     time.Duration
	// Cause is the reason why the wait ended early, such as the context's error. It is
	// nil if the wait timed out.
	Cause error
}

// Error names the partitions and the time waited.
func (e *UnstableOffsetsError) Error() string {
	text := fmt.Sprintf("consumer group %s: %s after a wait of %s: an open transaction has pending offsets for %s",
		e.Group, kerr.UnstableOffsetCommit.Message, e.Waited.Round(time.Millisecond), english.Join(e.Partitions))
	if e.Cause != nil {
		text += fmt.Sprintf(" (the wait was interrupted: %v)", e.Cause)
	}
	return text
}

// Unwrap returns kerr.UnstableOffsetCommit, and [UnstableOffsetsError.Cause] if it is set.
func (e *UnstableOffsetsError) Unwrap() []error {
	if e.Cause != nil {
		return []error{kerr.UnstableOffsetCommit, e.Cause}
	}
	return []error{kerr.UnstableOffsetCommit}
}
