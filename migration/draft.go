package migration

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// DraftKind is the kind of a [Draft] file.
const DraftKind = "Draft"

// A Draft is the plan that a cutover would make if the job had stopped at its last savepoint.
// A person can approve it before the stop. It cannot be applied.
type Draft struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	Digest     string         `json:"digest"` // of the canonical body, and of Checks if there are any
	Body       offsetmap.Body `json:"body"`
	// Checks are the sorted ids of the checks that [WithChecks] had added when the draft was made.
	Checks []string `json:"checks,omitempty"`
}

func sealDraft(body offsetmap.Body, checks []string) (*Draft, error) {
	body.Acceptances = collect.NonNil(body.Acceptances)
	body.Findings = collect.NonNil(body.Findings)
	body.Earlier = collect.NonNil(body.Earlier)
	digest, err := body.Digest()
	if len(checks) > 0 {
		digest = jsonfile.Sum([]byte(digest + "\n" + strings.Join(checks, "\n")))
	}
	return &Draft{APIVersion: offsetmap.APIVersion, Kind: DraftKind, Digest: digest, Body: body, Checks: checks}, err
}

// DraftFile returns the name under which [Migration.Cutover] stores the draft with the digest.
func DraftFile(digest string) string {
	hex := strings.TrimPrefix(digest, "sha256:")
	return "draft-" + filepath.Base(hex[:min(len(hex), 12)]) + ".json"
}

// Encode returns the draft as the content of its file.
func (d *Draft) Encode() ([]byte, error) { return jsonfile.Encode(d) }

// ReadDraft reads a draft file. The error wraps [offsetmap.ErrPlan] if the file is not a draft,
// [offsetmap.ErrEdited] if its content does not match its digest, and [ErrMemory] if it does not
// fit in memory.
func ReadDraft(path string) (*Draft, error) { return readDocument(path, DraftKind, DecodeDraft) }

// DecodeDraft is like [ReadDraft], for the content of a draft file.
func DecodeDraft(text []byte) (*Draft, error) {
	var d Draft
	d.Body.Rows = slices.Grow(d.Body.Rows, bytes.Count(text, []byte(`"topicId":`))) // growing would copy the rows
	if err := json.Unmarshal(text, &d); err != nil || d.APIVersion != offsetmap.APIVersion || d.Kind != DraftKind {
		return nil, fmt.Errorf("%w: the file is not the draft of a cutover", offsetmap.ErrPlan)
	}
	if sealed, err := sealDraft(d.Body, d.Checks); err != nil || sealed.Digest != d.Digest {
		return nil, fmt.Errorf("%w: the content of the draft does not match its digest", offsetmap.ErrEdited)
	}
	return &d, nil
}

// Difference says why the approval of the draft does not cover a later plan, or returns "" if it does.
// The plan must have the draft's clusters, connector, job, partitions and attestations, no lower
// offset, and no wider waiver. It may have a finding that the draft lacks, unless that finding shows a
// danger to records (docs/troubleshooting.md lists them) or comes from a check of [WithChecks].
func (d *Draft) Difference(plan offsetmap.Body) string {
	was := d.Body
	before, after := partitionCounts(was), partitionCounts(plan)
	for topic, partitions := range collect.InOrder(after) {
		if before[topic] == 0 {
			return fmt.Sprintf("the job now also reads topic %s, which the draft does not have", topic)
		} else if before[topic] != partitions {
			return fmt.Sprintf("the number of partitions of topic %s has changed from %d to %d since the draft", topic, before[topic], partitions)
		}
	}
	sameOperator := was.Savepoint != nil && plan.Savepoint != nil && was.Savepoint.OperatorID == plan.Savepoint.OperatorID
	changed := cmp.Or(
		unless(was.Source == plan.Source && was.Target == plan.Target, "the source or target cluster"),
		unless(sameConnector(was.Connector, plan.Connector), "the connector or its config"),
		unless(was.Worker == plan.Worker, "the workers' version or cluster"),
		unless(checkedJobs(was) == checkedJobs(plan), "the Flink job"),
		unless(sameOperator, "the job's source operator"),
		unless(groupName(was.Group) == groupName(plan.Group), "the consumer group"),
		unless(reflect.DeepEqual(statedAttestations(was.Attestations), statedAttestations(plan.Attestations)), "an attestation"),
		unless(d.hasWaivers(plan.Acceptances), "a waiver"),
		unless(len(was.Rows) == len(plan.Rows), "the number of partitions"),
	)
	if changed != "" {
		return changed + " has changed since the draft"
	}
	for i, now := range plan.Rows {
		switch r := was.Rows[i]; {
		case r.TopicPartition != now.TopicPartition || r.TopicID != now.TopicID || r.TargetTopic != now.TargetTopic:
			return fmt.Sprintf("topic %s was recreated, or is copied to another topic than in the draft", now.Topic)
		case now.Next.Compare(r.Next) < 0:
			return fmt.Sprintf("the cutover offset of %s is %s, which is below the draft's %s", now.TopicPartition, now.Next, r.Next)
		case now.Lost > r.Lost && !d.hasWaivers([]offsetmap.Acceptance{waiverOfLoss(now)}):
			return fmt.Sprintf("%d offsets of %s have expired, and the draft has %d", now.Lost, now.TopicPartition, r.Lost)
		}
	}
	return d.describeNew(plan, d.halts)
}

// differenceBeforeStop is [Draft.Difference] while the job runs. A refusal costs nothing then, so any
// new warning is a difference, unless it comes and goes by chance.
func (d *Draft) differenceBeforeStop(now offsetmap.Body) string {
	refuses := func(f offsetmap.Finding) bool { return !d.isBadTiming(f) && !slices.Contains(comeAndGo, f.Check) }
	return cmp.Or(d.Difference(now), d.describeNew(now, refuses))
}

// comeAndGo lists the checks whose warnings depend on which records were sampled, or on who continues the cutover.
var comeAndGo = []string{
	checkid.ConsumersTombstones, checkid.FlinkNotACopy, checkid.AttestSinkNone, checkid.ConnectorOtherController,
}

// describeNew describes the first finding of a plan that the draft lacks and that matters, or returns "".
func (d *Draft) describeNew(plan offsetmap.Body, matters func(offsetmap.Finding) bool) string {
	for _, f := range d.newFindings(plan) {
		if matters(*f) {
			return "there is a new finding: " + f.String()
		}
	}
	return ""
}

// newFindings returns the warnings of a plan that the draft lacks.
func (d *Draft) newFindings(plan offsetmap.Body) (found []*offsetmap.Finding) {
	approved := map[[2]string]bool{}
	for _, f := range d.Body.Findings {
		if f.Severity != offsetmap.Info {
			approved[subjectOf(f)] = true
		}
	}
	duplicates := slices.ContainsFunc(d.Body.Findings, preflight.AnnouncesDuplicates)
	for i, f := range plan.Findings {
		announced := duplicates && f.Check == checkid.BoundaryDeliveredBeyond // within maxDuplicates, or it would block
		known := f.Severity == offsetmap.Info || approved[subjectOf(f)] || announced || needsNoApproval(f)
		if !known || isBlocking(f) {
			found = append(found, &plan.Findings[i])
		}
	}
	return found
}

// admit marks the new warnings of a plan that was checked for the draft's approval. If that approval does
// not cover the plan, the plan needs its own, and admit fails for the findings that were only tolerated.
func (d *Draft) admit(plan offsetmap.Body) error {
	if differs := d.Difference(plan); differs != "" {
		return prefixed("the approval does not cover the plan, because "+differs, checkNothingTolerated(plan))
	}
	for _, f := range d.newFindings(plan) {
		f.SinceDraft = cmp.Or(f.SinceDraft, offsetmap.Warn)
	}
	return nil
}

// hasWaivers reports whether the draft's waivers cover everything that the given ones do.
func (d *Draft) hasWaivers(waivers []offsetmap.Acceptance) bool {
	var widest []offsetmap.Finding
	for _, a := range waivers {
		widest = append(widest, waivable(a.Check, a.Scope, ""))
	}
	return offsetmap.Blocked(offsetmap.Accept(widest, d.Body.Acceptances)) == nil
}

func waiverOfLoss(r offsetmap.Row) offsetmap.Acceptance {
	return offsetmap.Acceptance{Check: checkid.SourceOffsetExpired, Scope: fmt.Sprintf("%s:%d", r.TopicPartition, r.Lost)}
}

func partitionCounts(b offsetmap.Body) map[string]int {
	counts := map[string]int{}
	for _, r := range b.Rows {
		counts[r.Topic]++
	}
	return counts
}

// sameConnector treats a connector that did not exist yet like one whose worker does not track topics.
func sameConnector(was, now offsetmap.Connector) bool {
	return was.Name == now.Name && was.SourceAlias == now.SourceAlias && was.Config == now.Config && slices.Equal(was.ActiveTopics, now.ActiveTopics)
}

// needsNoApproval reports whether a warning needs no new approval: the draft already has its waiver,
// it is about such a waiver, or it names a transaction that happened to be open on the source.
func needsNoApproval(f offsetmap.Finding) bool {
	return f.Accepted != nil || f.Check == checkid.PlanAcceptanceUnused || f.Check == checkid.SourceOpenTransaction
}

// subjectOf identifies a finding by its check and topic. Counts and partitions vary with the load.
func subjectOf(f offsetmap.Finding) [2]string {
	scope, _, _ := strings.Cut(f.Scope, ":")
	if tp, err := offsetmap.ParseTopicPartition(scope); err == nil {
		scope = tp.Topic
	}
	return [2]string{f.Check, scope}
}

// statedAttestations returns the attestations without those that were observed.
func statedAttestations(a offsetmap.Attestations) offsetmap.Attestations {
	unlessObserved(&a.FlinkStopped)
	unlessObserved(&a.AutoRestartOff)
	unlessObserved(&a.SinkGuarantee)
	unlessObserved(&a.Confirm.FlinkVersions)
	unlessObserved(&a.Confirm.SinkEvidence)
	return a
}

func unlessObserved[T any](a **offsetmap.Attestation[T]) {
	if *a == nil || (*a).By == offsetmap.ByObservation || (*a).By == "" {
		*a = nil
	}
}
