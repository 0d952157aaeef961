package flinkstate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// GroupType is the type of a group, as ListGroups reports it.
type GroupType string

const (
	// ClassicGroup uses JoinGroup and SyncGroup. A group that is only used for commits,
	// such as the group of a KafkaSource, also has this type.
	ClassicGroup GroupType = "classic"
	// ConsumerGroup uses the new consumer protocol (KIP-848, Kafka 4.0).
	ConsumerGroup GroupType = "consumer"
	// ShareGroup is a group whose consumers share partitions (KIP-932).
	ShareGroup GroupType = "share"
	// StreamsGroup is a Kafka Streams group (KIP-1071).
	StreamsGroup GroupType = "streams"
)

// A GroupDescription holds a group's type, state and members.
//
// It cannot show that a Flink job has stopped. A KafkaSource assigns its own partitions
// and uses the group only for commits. Its group is always classic and Empty, with no
// members and no protocol, even while the job runs.
type GroupDescription struct {
	ID   string    `json:"group"`
	Type GroupType `json:"type"`
	// State is the state that the broker reports: Empty, PreparingRebalance,
	// CompletingRebalance, Stable or Dead. A KIP-848 group can also be Assigning or
	// Reconciling.
	State string `json:"state"`
	// ProtocolType is the protocol type of a classic group, such as "consumer". It is
	// empty if the group never had a member. It remains set after the last member
	// leaves.
	ProtocolType string `json:"protocolType"`
	// Protocol is the assignor that the members chose; empty where there is none.
	Protocol string `json:"protocol,omitempty"`
	// Members are sorted by client id and host.
	Members []GroupMember `json:"members,omitempty"`
}

// A GroupMember is a client that has joined a group.
type GroupMember struct {
	ClientID string `json:"clientId"`
	Host     string `json:"host"`
}

// String names the client: `client "billing" at /10.0.0.1`.
func (m GroupMember) String() string { return fmt.Sprintf("client %q at %s", m.ClientID, m.Host) }

// String describes the group's type and state: "classic group copy is Empty, without
// members or protocol".
func (d GroupDescription) String() string {
	text := fmt.Sprintf("%s group %s is %s", d.Type, d.ID, d.State)
	switch {
	case len(d.Members) > 0:
		return text + ", with members " + english.Join(d.Members)
	case d.Type == ClassicGroup && d.ProtocolType == "":
		return text + ", without members or protocol"
	default:
		return text + ", without members now"
	}
}

// joined reports whether the group has members, or has a protocol and so had members
// earlier.
func (d GroupDescription) joined() bool {
	return len(d.Members) > 0 || d.Type != ClassicGroup || d.ProtocolType != ""
}

// Active reports whether the group has members or is in any state other than Empty.
func (d GroupDescription) Active() bool { return d.State != groupEmpty || len(d.Members) > 0 }

var errNoGroupName = errors.New("consumer group: no name was given")

const (
	groupEmpty = "Empty"
	groupDead  = "Dead"
)

// holdsOffsets refuses a group whose offsets, if any, are not a consumer's.
func (d GroupDescription) holdsOffsets() error {
	const consumers = "consumer"
	switch {
	case d.Type == ClassicGroup && (d.ProtocolType == "" || d.ProtocolType == consumers), d.Type == ConsumerGroup:
		return nil
	case d.Type == ClassicGroup:
		return fmt.Errorf("group %s: %w: its members use the protocol type %q", d.ID, ErrNotConsumerGroup, d.ProtocolType)
	default:
		return fmt.Errorf("group %s: %w: it is a %s group", d.ID, ErrNotConsumerGroup, d.Type)
	}
}

// Describe returns the type, state and members of a group of any type. It returns
// [ErrNoGroup] if the group does not exist.
//
// DescribeGroups supports only classic groups and reports all others as missing.
// Describe then uses ListGroups, which reports the type from Kafka 3.8 on. Describe
// fails if the type is not reported, or if the brokers' responses contradict each
// other.
func (r *GroupReader) Describe(ctx context.Context, group string) (GroupDescription, error) {
	if group == "" {
		return GroupDescription{}, errNoGroupName
	}
	d, err := r.describe(ctx, group)
	if err != nil {
		return GroupDescription{}, fmt.Errorf("consumer group %s: %w", group, err)
	}
	slices.SortFunc(d.Members, func(a, b GroupMember) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.Host, b.Host))
	})
	return d, nil
}

func (r *GroupReader) describe(ctx context.Context, group string) (d GroupDescription, err error) {
	described, err := r.admin.DescribeGroups(ctx, group)
	one, there := described[group]
	if err == nil {
		err = one.Err
	}
	switch {
	case errors.Is(err, kerr.GroupIDNotFound), err == nil && there && one.State == groupDead:
		return r.describeOther(ctx, group)
	case err != nil:
		return d, err
	case !there || one.State == "":
		return d, errors.New("the brokers did not report its state")
	}
	d = GroupDescription{ID: group, Type: ClassicGroup, State: one.State, ProtocolType: one.ProtocolType, Protocol: one.Protocol}
	for _, m := range one.Members {
		d.Members = append(d.Members, GroupMember{m.ClientID, m.ClientHost})
	}
	return d, nil
}

func (r *GroupReader) describeOther(ctx context.Context, group string) (GroupDescription, error) {
	listed, err := r.admin.ListGroups(ctx)
	one, there := listed[group]
	d := GroupDescription{ID: group, Type: GroupType(strings.ToLower(one.GroupType)), State: one.State, ProtocolType: one.ProtocolType}
	switch {
	case !there && err != nil: // if it was found, failures of other brokers do not matter
		return d, fmt.Errorf("cannot check whether it is another type of group: %w", err)
	case !there, d.Type == ClassicGroup && d.State == groupDead:
		return d, ErrNoGroup
	case d.Type == "" || d.State == "":
		return d, errors.New("cannot tell whether it is a consumer group: the brokers list it without its type and state (Kafka 3.8 and later report both)")
	case d.Type == ClassicGroup:
		return d, fmt.Errorf("the brokers list it as a %s classic group but cannot describe it: the group is changing, try again", d.State)
	case d.Type != ConsumerGroup:
		return d, nil
	}
	described, err := r.admin.DescribeConsumerGroups(ctx, group)
	next := described[group]
	if err = errors.Join(err, next.Err); err != nil {
		return d, fmt.Errorf("reading its members: %w", err)
	}
	d.State = cmp.Or(next.State, d.State)
	d.Protocol = next.AssignorName
	for _, m := range next.Members {
		d.Members = append(d.Members, GroupMember{m.ClientID, m.ClientHost})
	}

	return d, nil
}

// Stillness says whether a group's offsets changed while they were observed.
type Stillness string

const (
	// Moving means that a consumer committed between two samples, so the job is
	// running.
	Moving Stillness = "moving"
	// StoodStill means that no offset changed during the whole window. A job commits
	// once per checkpoint, so the window must be longer than the checkpoint interval. A
	// running job with nothing to read also gives this result.
	StoodStill Stillness = "stood-still"
	// StillnessNotProven means that there was only one sample, or that the samples did
	// not cover the window.
	StillnessNotProven Stillness = "not-proven"
)

// Movement describes how a group's offsets changed during an observation window.
type Movement struct {
	Verdict Stillness
	// Reason explains a verdict of [StillnessNotProven]. Otherwise it is empty.
	Reason string
	// Window is the requested observation time. Covered is the time between the first
	// and the last sample.
	Window  time.Duration
	Covered time.Duration
	// Moved lists each observed commit, sorted by partition and time. It is non-empty
	// exactly when the verdict is [Moving].
	Moved []Move
	// Gone lists the partitions, sorted, whose offset disappeared between two samples.
	// Such an offset expired or was deleted, so it is no sign of a running consumer.
	Gone []offsetmap.TopicPartition
}

// A Move is a committed offset that changed between two samples.
type Move struct {
	offsetmap.TopicPartition
	From   offsetmap.NextOffset // none where there was no offset before
	To     offsetmap.NextOffset
	FromAt time.Time // time of the sample that had From
	ToAt   time.Time
}

// String names the partition, both offsets and both times.
func (m Move) String() string {
	const clock = "15:04:05.000"
	return fmt.Sprintf("%s went from %s at %s to %s at %s", m.TopicPartition, m.From, m.FromAt.UTC().Format(clock), m.To, m.ToAt.UTC().Format(clock))
}

// MovementOver compares samples of one group. The samples must be in time order and
// cover the same topics, or false moves are reported. If no offset moved and the
// samples do not cover the window, or there are fewer than two, the verdict is
// [StillnessNotProven].
//
// The group's state is ignored, because the group is Empty while a KafkaSource runs.
func MovementOver(window time.Duration, samples ...*Group) Movement {
	m := Movement{Verdict: StillnessNotProven, Window: window}
	for i := 1; i < len(samples); i++ {
		addChanges(&m, samples[i-1], samples[i])
	}
	if n := len(samples); n > 1 {
		m.Covered = samples[n-1].At.Sub(samples[0].At)
	}
	slices.SortStableFunc(m.Moved, func(a, b Move) int { return a.Compare(b.TopicPartition) })
	slices.SortFunc(m.Gone, offsetmap.TopicPartition.Compare)
	m.Gone = slices.Compact(m.Gone)
	switch {
	case len(m.Moved) > 0:
		m.Verdict = Moving
	case len(samples) == 0:
		m.Reason = "the group's offsets were not read"
	case len(samples) == 1:
		m.Reason = "the group's offsets were read only once"
	case window <= 0:
		m.Reason = "no observation window was set"
	case m.Covered < window:
		m.Reason = fmt.Sprintf("the samples cover %s, but the window is %s", m.Covered, window)
	default:
		m.Verdict = StoodStill
	}
	return m
}

// addChanges adds the differences between two samples to m, unsorted.
func addChanges(m *Movement, earlier, later *Group) {
	before, after := earlier.Committed(), later.Committed()
	for tp, to := range after {
		if from := before[tp]; from != to {
			m.Moved = append(m.Moved, Move{TopicPartition: tp, From: from, To: to, FromAt: earlier.At, ToAt: later.At})
		}
	}
	for tp := range before {
		if after[tp].IsNone() {
			m.Gone = append(m.Gone, tp)
		}
	}
}

// String returns the verdict with its reason or the observed moves.
func (m Movement) String() string {
	switch m.Verdict {
	case Moving:
		return "a consumer is committing to the group: " + english.Join(m.Moved)
	case StoodStill:
		return fmt.Sprintf("no offset moved over %s", m.Window)
	default:
		return "not proven to be idle: " + m.Reason
	}
}

// Watch reads the group like [GroupReader.Read], waits for window, and reads it again.
// It returns the latest successful sample and the movement between the samples. If
// there is an error, the verdict is never [StoodStill].
//
// window should be longer than the job's checkpoint interval, because the job commits
// only at checkpoints. A group without offsets is also read twice, because a new job
// may not have committed yet. If the second sample has no offset either, Watch returns
// the error of Read.
func (r *GroupReader) Watch(ctx context.Context, window time.Duration, group string, topics ...string) (*Group, Movement, error) {
	first, err := r.Read(ctx, group, topics...)
	empty := holdsNothing(err)
	switch {
	case empty && window > 0:
		first = &Group{ID: group, At: r.now()}
	case err != nil:
		return nil, MovementOver(window), err
	case window <= 0:
		return first, MovementOver(window, first), nil
	}
	// The wait starts after the first read has ended, so the samples are at least a
	// window apart.
	if err := r.sleep(ctx, window); err != nil {
		return first, MovementOver(window, first), fmt.Errorf("consumer group %s: the window of %s was interrupted: %w", group, window, err)
	}
	second, err := r.Read(ctx, group, topics...)
	switch {
	case empty && holdsNothing(err):
		return nil, Movement{Verdict: StillnessNotProven, Reason: "the group had no committed offset in either sample", Window: window}, err
	case err != nil:
		return first, MovementOver(window, first), fmt.Errorf("second sample, after %s: %w", window, err)
	}
	return second, MovementOver(window, first, second), nil
}

// holdsNothing reports whether err means that the group has no offset.
func holdsNothing(err error) bool { return errors.Is(err, ErrNoGroup) || errors.Is(err, ErrNoCommit) }
