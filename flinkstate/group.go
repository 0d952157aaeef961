package flinkstate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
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
const OffsetExpiry = "a broker drops each offset of a group without members offsets.retention.minutes (by default 7 days) after that offset's own last commit; the savepoint, which does not expire, is the better source"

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
		read := &groupRead{reader: r, named: len(topics) > 0, group: Group{GroupDescription: GroupDescription{ID: group}, At: r.now(), Warnings: []Warning{}}}
		if err := read.read(ctx, topics); err != nil {
			return nil, fmt.Errorf("consumer group %s: %w", group, err)
		}
		if len(read.unstable) == 0 {
			return read, nil
		}
		waited := r.now().Sub(started)
		over := waited+unstablePause > r.stableTimeout
		var err error
		if !over {
			err = r.sleep(ctx, unstablePause)
			waited = r.now().Sub(started)
		}
		if over || err != nil {
			return nil, &UnstableOffsetsError{Group: group, Partitions: read.unstable, Waited: waited, Cause: err}
		}
	}
}

// groupRead collects the result of one read of a group's offsets.
type groupRead struct {
	reader *GroupReader
	named  bool // the caller named the topics
	group  Group

	committed map[offsetmap.TopicPartition]offsetmap.NextOffset
	others    int                        // number of entries for other topics
	unstable  []offsetmap.TopicPartition // sorted
	topics    []string                   // topics that were requested or have an offset; sorted
}

func (l *groupRead) read(ctx context.Context, topics []string) error {
	fetched, err := l.reader.admin.FetchOffsets(kadm.RequireStable(ctx), l.group.ID)
	switch {
	case errors.Is(err, kerr.GroupIDNotFound): // Describe says more
	case err != nil:
		return err
	}
	wanted := map[string]bool{}
	for _, t := range topics {
		wanted[t] = true
	}
	if err := l.take(fetched, func(topic string) bool { return !l.named || wanted[topic] }); err != nil {
		return err
	}
	for tp := range l.committed {
		wanted[tp.Topic] = true
	}
	l.topics = slices.Sorted(maps.Keys(wanted))
	if err := l.addMissing(ctx); err != nil {
		return err
	}
	return l.fetchMissing(ctx)
}

// take records the offsets of the wanted topics, and only counts the entries of other
// topics. Its error lists every wanted partition that could not be read.
func (l *groupRead) take(fetched kadm.OffsetResponses, wanted func(topic string) bool) error {
	l.committed = map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	var bad []error
	for _, o := range fetched.Sorted() {
		tp := offsetmap.TopicPartition{Topic: o.Topic, Partition: o.Partition}
		if !wanted(o.Topic) {
			if o.Err != nil || o.At != noOffset {
				l.others++
			}
			continue
		}
		if err := l.put(tp, o.At, o.Err); err != nil {
			bad = append(bad, err)
		}
	}
	return errors.Join(bad...)
}

// noOffset is what brokers answer for a partition without a committed offset.
const noOffset = -1

// put records the response for one partition.
func (l *groupRead) put(tp offsetmap.TopicPartition, at int64, err error) error {
	switch {
	case errors.Is(err, kerr.UnstableOffsetCommit):
		l.unstable = append(l.unstable, tp)
	case err != nil:
		return fmt.Errorf("%s: %w", tp, err)
	case at != noOffset:
		next, err := offsetmap.Next(at)
		if err != nil {
			return fmt.Errorf("%s: %w", tp, err)
		}
		l.committed[tp] = next
	}
	return nil
}

// addMissing finds the partitions of the topics without a committed offset.
func (l *groupRead) addMissing(ctx context.Context) error {
	if len(l.topics) == 0 { // kadm would ask for all
		return nil
	}
	metadata, err := l.reader.admin.Metadata(ctx, l.topics...)
	if err != nil {
		return fmt.Errorf("listing its topics: %w", err)
	}
	unstable := make(map[offsetmap.TopicPartition]bool, len(l.unstable))
	for _, tp := range l.unstable {
		unstable[tp] = true
	}
	for _, topic := range l.topics {
		detail, ok := metadata.Topics[topic]
		switch {
		case ok && detail.Err == nil:
		case !l.named && (!ok || errors.Is(detail.Err, kerr.UnknownTopicOrPartition)):
			l.group.Warnings = append(l.group.Warnings, Warning{Code: CommitWithoutTopic, Text: fmt.Sprintf(
				"the group has committed offsets for topic %s, which does not exist or which the client may not describe", topic)})
			continue
		case !ok:
			return fmt.Errorf("topic %s: missing from the brokers' response", topic)
		default:
			return fmt.Errorf("topic %s: %w", topic, detail.Err)
		}
		for _, p := range slices.Sorted(maps.Keys(detail.Partitions)) {
			tp := offsetmap.TopicPartition{Topic: topic, Partition: p}
			if _, there := l.committed[tp]; !there && !unstable[tp] {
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
			return g, fmt.Errorf("consumer group %s: %w for %s (the group has %d for other topics)", g.ID, ErrNoCommit, strings.Join(topics, ", "), l.others)
		}
		return g, fmt.Errorf("consumer group %s: %w, although the group exists and is %s; brokers omit topics that the client may not describe", g.ID, ErrNoCommit, g.State)
	}
	for tp, next := range l.committed {
		g.Positions = append(g.Positions, offsetmap.Position{TopicPartition: tp, Next: next})
	}
	slices.SortFunc(g.Positions, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) })
	for rest := g.Missing; len(rest) > 0; {
		topic, n := rest[0].Topic, 1
		for n < len(rest) && rest[n].Topic == topic {
			n++
		}
		g.Warnings = append(g.Warnings, Warning{Code: CommitMissing, Text: fmt.Sprintf(
			"the group has no committed offset for %s (never read, never committed, or expired): %s", joined(rest[:n]), OffsetExpiry)})
		rest = rest[n:]
	}
	slices.SortStableFunc(g.Warnings, func(a, b Warning) int { return strings.Compare(string(a.Code), string(b.Code)) })
	if g.joined() {
		g.Warnings = append(g.Warnings, Warning{Code: GroupJoined, Text: fmt.Sprintf(
			"%s; a KafkaSource never joins its group, so another consumer commits to this group or did so earlier", g.GroupDescription)})
	}
	return g, nil
}

func joined(partitions []offsetmap.TopicPartition) string {
	names := make([]string, len(partitions))
	for i, tp := range partitions {
		names[i] = tp.String()
	}
	return strings.Join(names, ", ")
}

// namedOffset is a broker's answer for one partition.
type namedOffset struct {
	at  int64
	err error
}

// fetchNamed fetches the offsets of the named partitions in one request. A fetch of all
// offsets checks for open transactions only on partitions that already have an offset
// (OffsetMetadataManager.fetchAllOffsets, earlier GroupMetadataManager.getOffsets).
// Only a fetch by name reveals a pending first commit.
func (r *GroupReader) fetchNamed(ctx context.Context, group string, partitions []offsetmap.TopicPartition) (map[offsetmap.TopicPartition]namedOffset, error) {
	asked := kmsg.NewOffsetFetchRequestGroup()
	asked.Group = group
	for _, tp := range partitions { // sorted
		if n := len(asked.Topics); n == 0 || asked.Topics[n-1].Topic != tp.Topic {
			topic := kmsg.NewOffsetFetchRequestGroupTopic()
			topic.Topic = tp.Topic
			asked.Topics = append(asked.Topics, topic)
		}
		last := &asked.Topics[len(asked.Topics)-1]
		last.Partitions = append(last.Partitions, tp.Partition)
	}
	req := kmsg.NewPtrOffsetFetchRequest()
	req.RequireStable = true
	req.Groups = append(req.Groups, asked)
	resp, err := req.RequestWith(ctx, r.requestor)
	if err != nil {
		return nil, err
	}
	if len(resp.Groups) != 1 || resp.Groups[0].Group != group {
		return nil, errors.New("the group is missing from the brokers' response")
	}
	out := make(map[offsetmap.TopicPartition]namedOffset, len(partitions))
	switch err := kerr.ErrorForCode(resp.Groups[0].ErrorCode); {
	case errors.Is(err, kerr.GroupIDNotFound): // Describe says more
		for _, tp := range partitions {
			out[tp] = namedOffset{at: noOffset}
		}
		return out, nil
	case err != nil:
		return nil, err
	}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			out[offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = namedOffset{p.Offset, kerr.ErrorForCode(p.ErrorCode)}
		}
	}
	return out, nil
}

// takeNamed classifies the missing partitions by the response of fetchNamed.
func (l *groupRead) takeNamed(answered map[offsetmap.TopicPartition]namedOffset) error {
	var bad []error
	var missing []offsetmap.TopicPartition
	for _, tp := range l.group.Missing {
		o, there := answered[tp]
		switch {
		case !there:
			bad = append(bad, fmt.Errorf("%s: missing from the brokers' response", tp))
		case o.err == nil && o.at == noOffset:
			missing = append(missing, tp)
		default:
			if err := l.put(tp, o.at, o.err); err != nil {
				bad = append(bad, err)
			}
		}
	}
	l.group.Missing = missing
	slices.SortFunc(l.unstable, offsetmap.TopicPartition.Compare)
	return errors.Join(bad...)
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
		e.Group, kerr.UnstableOffsetCommit.Message, e.Waited.Round(time.Millisecond), joined(e.Partitions))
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

// fetchMissing fetches, by name, the partitions for which no offset was found.
func (l *groupRead) fetchMissing(ctx context.Context) error {
	if l.reader.requestor == nil || len(l.group.Missing) == 0 {
		return nil
	}
	answered, err := l.reader.fetchNamed(ctx, l.group.ID, l.group.Missing)
	if err != nil {
		return err
	}
	return l.takeNamed(answered)
}
