package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// PositionsKind is the kind of a Positions file.
const PositionsKind = "Positions"

// Positions is a file with the offsets of a stopped Flink job. For each source and partition
// it has the next offset to read, or the reason why there is none.
type Positions struct {
	APIVersion      string           `json:"apiVersion"`
	Kind            string           `json:"kind"`
	From            offsetmap.Origin `json:"from"`
	Location        string           `json:"location"`
	MetadataVersion int              `json:"metadataVersion"`
	CheckpointID    int64            `json:"checkpointId"`
	// SnapshotKind says why Flink wrote the state. Planning compares it with the attestation
	// of how the job ended.
	SnapshotKind flinkstate.SnapshotKind `json:"snapshotKind"`
	Sources      []flinkstate.Source     `json:"sources"`
	Warnings     []flinkstate.Warning    `json:"warnings"` // includes the problems that block a plan
}

// Export converts a snapshot to [Positions]. It runs no checks.
func Export(s *flinkstate.Snapshot) *Positions {
	return &Positions{
		APIVersion: offsetmap.APIVersion, Kind: PositionsKind, From: offsetmap.FromSavepoint, Location: s.Location,
		MetadataVersion: s.MetadataVersion, CheckpointID: s.CheckpointID, SnapshotKind: s.Kind, Sources: s.Sources, Warnings: collect.NonNil(s.Warnings),
	}
}

// Encode returns the positions as JSON, in the format of a positions file.
func (p *Positions) Encode() ([]byte, error) { return jsonfile.Encode(p) }

// oldOffsets holds the old job's offsets and their origin.
type oldOffsets struct {
	question  preflight.Question // the preflight input about the job
	stableFor time.Duration      // how long a predecessor's offsets must be stable
}

// readOldOffsets reads the old job's offsets.
func (m *Migration) readOldOffsets(ctx context.Context, req planInput) (oldOffsets, error) {
	if m.predecessor != nil || req.Origin == offsetmap.FromPredecessor {
		return m.offsetsFromPredecessor(ctx, req)
	}
	switch req.Origin {
	case "", offsetmap.FromSavepoint:
		return offsetsFromSavepoint(req.PlanRequest)
	case offsetmap.FromGroup:
		return m.offsetsFromGroup(ctx, req.PlanRequest)
	default:
		return oldOffsets{}, fmt.Errorf("unknown origin of positions %q, want %q or %q", req.Origin, offsetmap.FromSavepoint, offsetmap.FromGroup)
	}
}

func offsetsFromSavepoint(req PlanRequest) (none oldOffsets, _ error) {
	s := req.Snapshot
	if s == nil && req.Running && req.Assessment != nil {
		job := preflight.JobExtent{Sources: len(req.Assessment.SourceTopics), SourceTopics: req.Assessment.SourceTopics}
		return oldOffsets{question: preflight.Question{Origin: offsetmap.FromSavepoint, Positions: req.Assessment.Positions, Job: job}}, nil
	}
	if s == nil {
		return none, errors.New("no snapshot was given")
	}
	question, err := preflight.QuestionOf(s, req.Source)
	if err != nil {
		return none, err
	}
	sources, _ := s.Select(req.Source) // QuestionOf has checked the selector
	for _, source := range sources {
		if req.Running && source.Kind == flinkstate.FlinkKafkaConsumer && s.Kind == flinkstate.KindSavepoint {
			question.Warnings = append(slices.Clone(question.Warnings), flinkstate.Warning{
				Code: flinkstate.OffsetsMayBeStale, OperatorID: source.OperatorID, UID: source.UID, Name: source.Name,
				Text: "the stop will cancel this FlinkKafkaConsumer before its state is written, so the final savepoint may have the offsets of the last checkpoint",
			})
		}
	}
	return oldOffsets{question: question}, nil
}

// offsetsFromGroup uses the group's committed offsets as the positions. The checks compare them with
// later samples of the group.
func (m *Migration) offsetsFromGroup(ctx context.Context, req PlanRequest) (none oldOffsets, _ error) {
	switch {
	case req.Snapshot != nil, req.Source != "":
		return none, errors.New("a plan from a consumer group takes no snapshot or source: if you have a snapshot, plan from it, and the group is compared with it")
	case req.Group == "":
		return none, errors.New("no consumer group was named to plan from")
	}
	group, err := m.groups().Read(ctx, req.Group, m.topics...)
	if err != nil {
		return none, err
	}
	return oldOffsets{question: preflight.Question{Origin: offsetmap.FromGroup, Positions: group.Positions}}, nil
}

// withoutUser drops user and password from a URI that Flink has stored.
func withoutUser(location string) string { return offsetmap.RedactSetting("location", location) }

// WithGroupWindow sets the time between the two samples that Preflight and MakePlan take of
// [PlanRequest.Group]. An offset that changes in between means that the job is running, and
// blocks. The window should be longer than the job's checkpoint interval, because Flink
// commits at checkpoints. It must be shorter than the plan lifetime ([WithLifetime]). If it
// is longer than [WithObservationWindow], it replaces that window.
//
// By default, one sample is taken, and the plan notes that one sample proves nothing. Start
// always compares the group with the plan again.
func WithGroupWindow(d time.Duration) Option { return func(m *Migration) { m.windows.group = d } }

// groups reads consumer groups of the source.
func (m *Migration) groups(opts ...flinkstate.GroupOption) *flinkstate.GroupReader {
	return flinkstate.NewGroupReader(m.source.Admin, append(opts, flinkstate.WithGroupClock(m.now, m.sleep))...)
}

// groupSampling configures how the group is sampled before planning.
func (m *Migration) groupSampling(req planInput, probe preflight.Probe) preflight.GroupLook {
	return preflight.GroupLook{
		Window: req.windows.group, Options: probe.SourceOptions, Positions: probe.Positions, Isolation: probe.Isolation,
		Sleep: func(ctx context.Context, d time.Duration) error {
			if d == req.windows.group {
				// Omit the connector attribute: the connector is not known to be STOPPED here.
				m.log.InfoContext(ctx, LogWait, "for", "a second sample of group "+req.Group, "duration", d)
			}
			return m.sleep(ctx, d)
		},
	}
}

// maxGroupName limits a group name, in bytes. Brokers accept up to 32,767, but such a name
// is certainly a mistake.
const maxGroupName = 1024

// CheckGroup validates a consumer group name. The name must be printable UTF-8 of 1 to 1,024
// bytes, without leading or trailing white space. Brokers accept any non-empty name, so a
// name mangled by a shell or template would create a group that no job ever reads.
func CheckGroup(name string) error {
	if name == "" {
		return errors.New("no consumer group was named")
	}
	var problem string
	switch {
	case len(name) > maxGroupName:
		problem = fmt.Sprintf("is longer than %d bytes", maxGroupName)
	case !utf8.ValidString(name):
		problem = "is not valid UTF-8"
	case strings.TrimSpace(name) == "":
		problem = "is blank"
	case strings.TrimSpace(name) != name:
		problem = "begins or ends with white space"
	case strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
		problem = "contains non-printable characters"
	default:
		return nil
	}
	return fmt.Errorf("the consumer group's name %.64q %s", name, problem)
}

// WithPredecessor makes the migration take over from a previous replicator that is not a
// Flink job: another connector, a consumer group, an export, or offsets from the calling
// program. Preflight and MakePlan read its positions before and after a wait, and Start
// reads them again. The wait is the longest of [WithObservationWindow],
// [WithGroupWindow] and, for a connector, [WithFlushTimeout].
//
// The [PlanRequest] must have no Snapshot and no Group. It attests PredecessorStopped, and
// omits the Flink attestations: FlinkStopped, SinkGuarantee, Checkpointing,
// Confirm.FlinkVersions and Confirm.SinkEvidence.
//
// To roll back, call [Migration.Rollback] and set the previous replicator to
// [FailbackOffsets.Positions]. If it is restarted unchanged, it duplicates the records copied
// since the cutover. CommitBoundary, Failback and RewriteSavepoint are only for Flink,
// and refuse such a plan.
//
// By default, the positions are a Flink job's.
func WithPredecessor(read predecessor.Reader) Option {
	return func(m *Migration) { m.predecessor = read }
}

// offsetsFromPredecessor takes the first sample. The checks compare it with one after the window.
func (m *Migration) offsetsFromPredecessor(ctx context.Context, req planInput) (none oldOffsets, _ error) {
	switch {
	case m.predecessor == nil:
		return none, errors.New("no predecessor was given: see WithPredecessor")
	case req.Snapshot != nil, req.Source != "", req.Group != "", m.flink != nil, req.Origin != "" && req.Origin != offsetmap.FromPredecessor:
		return none, errors.New("with WithPredecessor, the positions come only from the previous replicator: leave out Origin, Snapshot, Source, Group and WithFlink")
	}
	first, err := m.predecessor(ctx)
	if err != nil {
		return none, err
	}
	if err := first.Running.Err(); err != nil {
		return none, fmt.Errorf("whether %s runs %w: %w", first.Of, ErrNotKnown, err)
	}
	ran := valueOf(first.Running)
	at := first.In(m.topics)
	if len(at) == 0 {
		return none, fmt.Errorf("%s has %w in the migration's topics, and %d in others", first.Of, predecessor.ErrNoPosition, len(first.Positions))
	}
	stableFor := req.windows.group
	if kind := first.Of.Kind; kind == offsetmap.PredecessorConnector || kind == offsetmap.PredecessorReplicator {
		stableFor = max(stableFor, m.flushTimeout) // a stopped task may commit until then
	}
	return oldOffsets{
		question:  preflight.Question{Origin: offsetmap.FromPredecessor, Predecessor: first.Of, PredecessorRan: ran, Positions: at},
		stableFor: stableFor,
	}, nil
}

// checkFlinkPlan checks that the plan is valid and took over from a Flink job.
func checkFlinkPlan(plan *offsetmap.Plan) error {
	if err := plan.Check(); err != nil {
		return err
	}
	if p := plan.Body.Predecessor; p != nil {
		return fmt.Errorf("this step is only for Flink jobs, but the plan took over from %s: roll back, then set that previous replicator to the rollback offsets", p)
	}
	return nil
}

// Positions returns the rollback offset of every partition, sorted, for resuming the
// previous replicator. See [predecessor.EncodeCSV] and [predecessor.ConnectOffsets].
func (b *FailbackOffsets) Positions() []offsetmap.Position {
	out := make([]offsetmap.Position, 0, len(b.Partitions))
	for _, r := range b.flinkOffsets() {
		out = append(out, offsetmap.Position{TopicPartition: r.TopicPartition, Next: r.Next})
	}
	return out
}
