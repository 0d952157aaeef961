package migration

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ProofKind is the kind of a Proof file.
const ProofKind = "Proof"

// A Proof is the result of comparing the target with the source from the cutover offset
// onward, for every partition of a migration. It contains no record contents.
type Proof struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	CreatedAt  offsetmap.Time `json:"createdAt"`
	Plan       string         `json:"plan"` // digest; empty if the comparison is not the proof of a plan: see [Migration.Watch]
	Connector  string         `json:"connector"`
	// Outcome is "proven", "failed", "not-proven", "no-progress",
	// "progress-without-records", "nothing-to-copy", "too-many-repeated" (too many
	// duplicates) or, from [Migration.AfterRestart], "restart-not-proven". With [Service.Unverified],
	// a comparison after the cutover has "compared-once" instead of "proven", and so have its partitions.
	Outcome string `json:"outcome"`
	// Until says how far the watch was asked to compare.
	Until Until `json:"until"`
	// Shard is the part of the plan that was watched, null for all of it.
	Shard *Shard `json:"shard"`
	ProofCounts
	// Lost counts the offsets whose loss was waived in the plan, for a repair, or for a topic whose copy has ended.
	// They are not compared.
	Lost       int64            `json:"lost"`
	Partitions []PartitionProof `json:"partitions"` // sorted
	// Lag is the replication lag during the watch, oldest first, in at most 512 points.
	Lag []LagPoint `json:"lag"`
	// Bearable is the limit on duplicates. It is nil in proofs from versions without a limit.
	Bearable *DuplicateLimit `json:"bearable"`
	// Restart is the evidence of a worker restart. Only [Migration.AfterRestart] sets it.
	Restart *RestartProof `json:"restart"`
	// Disruptions lists what undid the cutover when the proof was made. Outcome is only about the
	// source's records, so it may be "proven" nevertheless.
	Disruptions Disruptions `json:"disruptions,omitempty"`
	// Causes describes how the copies differ throughout, as far as a sample of the records shows.
	// It also names the topics that match the connector's pattern and are never copied.
	// Single faults and lag have no cause.
	Causes []string `json:"causes,omitempty"`
	// RolledBack is true if the plan had been rolled back, so the connector was no longer copying.
	RolledBack bool `json:"rolledBack,omitempty"`
}

// A DuplicateLimit is the limit on [ProofCounts.Repeated], and who set it. The limit is the
// plan's maxDuplicates, or the number from [Migration.AcknowledgeDuplicates]. Records that
// the Flink job delivered after the cutover offset are not counted in Repeated: the check
// boundary/delivered-beyond compares them with the limit before the start.
type DuplicateLimit struct {
	MaxDuplicates int64  `json:"maxDuplicates"`
	By            string `json:"by"`
}

// ProofCounts counts the records that a [Proof] compared, by result.
type ProofCounts struct {
	Records    int64 `json:"records"`    // readable source records from C to the end, which the target must have
	Copied     int64 `json:"copied"`     // source records found on the target
	Missing    int64 `json:"missing"`    // skipped: later records are on the target
	Altered    int64 `json:"altered"`    // the target has a different record in that position
	OutOfOrder int64 `json:"outOfOrder"` // found on the target after a later record
	Early      int64 `json:"early"`      // target records from before C
	Pending    int64 `json:"pending"`    // not on the target yet
	Unprovable int64 `json:"unprovable"` // may have been removed by retention or compaction
	Repeated   int64 `json:"repeated"`   // duplicates on the target
	Foreign    int64 `json:"foreign"`    // target records from other producers
	// Older counts target records that could not be classified as duplicates or as
	// another writer's, for example because the source records have expired. A
	// partition with such records is not proven.
	Older int64 `json:"older"`
}

// PartitionProof is the proof of one partition.
type PartitionProof struct {
	offsetmap.TopicPartition
	// Added is true if the plan does not have the partition: it was added to a topic, or
	// the connector began to select its topic, after the start. Next is then 0.
	Added       bool                 `json:"added,omitempty"`
	TargetTopic string               `json:"targetTopic"`
	Next        offsetmap.NextOffset `json:"next"` // C
	End         offsetmap.NextOffset `json:"end"`  // end of the compared range; by default, the source's end offset when the watch began
	// First is the offset of the first source record that the target has, null
	// when it has none yet.
	First   offsetmap.NextOffset `json:"first"`
	Outcome string               `json:"outcome"`
	Reason  string               `json:"reason,omitempty"`
	// Limits lists why the outcome says less than that the copy is exact. A plain copy has none.
	Limits []Limit `json:"limits,omitempty"`
	Lag    int64   `json:"lag"` // readable source records that the target has not reached
	// Unread counts the source offsets before End that were not read, because the target
	// lags far behind. At most this many records are pending in addition to Lag.
	Unread int64 `json:"unread"`
	ProofCounts
	// ForeignExpected is true if the foreign records do not show an unknown writer. The plan waives
	// other writers, the partition was added, or the source no longer has records that were copied.
	ForeignExpected bool `json:"foreignExpected,omitempty"`
	// TargetGaps is true if the target has offsets without a record, such as transaction markers.
	TargetGaps bool `json:"targetGaps,omitempty"`

	Lost     int64          `json:"lost"`
	Examples []ProofExample `json:"examples,omitempty"`
}

// A ProofExample gives the offsets of one faulty record.
type ProofExample struct {
	Fault   string               `json:"fault"`
	Source  offsetmap.NextOffset `json:"source"` // null if the record is not on the source
	Target  offsetmap.NextOffset `json:"target"` // null if the record is not on the target
	Differs []string             `json:"differs,omitempty"`
}

// Encode returns the proof as JSON, in the format of a proof file.
func (p *Proof) Encode() ([]byte, error) { return jsonfile.Encode(p) }

// Err returns nil if the outcome is "proven" or "compared-once", and nothing disrupted the cutover. For another outcome,
// the error wraps [ErrProofFailed], [ErrTooManyDuplicates], [ErrNoProgress],
// [ErrProgressWithoutRecords] or [ErrNotProven]. With disruptions, it also wraps [ErrDisrupted].
// The message has a line for each partition that has records and is not proven.
func (p *Proof) Err() error {
	inService := p.Plan == ""
	err := errors.Join(p.Disruptions.err(inService), p.outcomeErr())
	switch {
	case !inService:
		return err
	case isFault(err) && !p.Disruptions.Has(CauseJobRunning, CauseOtherWriter):
		return hint.Next(err, "{run:update --dry-run --repair}")
	default:
		return p.withStepInService(err)
	}
}

// withStepInService replaces the usual next steps, which include a rollback, for a connector in service.
func (p *Proof) withStepInService(err error) error {
	// Only the first records of an adopted copy can be unprovable here, and status leaves those out.
	if p.hasUnprovable() && len(p.Disruptions) == 0 && !isFault(err) {
		return hint.Next(err, "{run:watch --from-start}, after you have changed the file as the error says. "+
			"If the copy is meant to begin later, those first records need no copy")
	}
	return hint.Next(err, "{run:status}")
}

func (p *Proof) outcomeErr() error {
	var kind error
	switch proof.Outcome(p.Outcome) {
	case history.OutcomeTooManyRepeated:
		return p.tooManyRepeated()
	case history.OutcomeRestartNotProven:
		if p.Restart == nil {
			return ErrNotProven
		}
		return fmt.Errorf("%w:\n  %s", ErrNotProven, strings.Join(p.Restart.Open, "\n  "))
	case proof.Proven, history.OutcomeComparedOnce:
		return nil
	case proof.Failed:
		kind = ErrProofFailed
	case proof.NoProgress:
		kind = ErrNoProgress
	case proof.ProgressWithoutRecords:
		kind = ErrProgressWithoutRecords
	case proof.NothingToCopy:
		if inService := p.Plan == ""; inService { // an idle topic is no fault of a running connector
			return nil
		}
		return fmt.Errorf("%w: there is nothing to copy yet; watch again when the source has new records", ErrNotProven)
	default:
		kind = ErrNotProven
	}
	var b strings.Builder
	for _, one := range p.Partitions {
		if history.IsSuccess(one.Outcome) || one.Outcome == string(proof.PartitionNothingToCopy) {
			continue
		}
		fmt.Fprintf(&b, "\n  %s: %s", one.TopicPartition, one.Outcome)
		if one.Reason != "" {
			b.WriteString(": " + one.Reason)
		}
		for _, e := range one.Examples {
			fmt.Fprintf(&b, "\n    %s: source offset %s, target offset %s", e.Fault, e.Source, e.Target)
			if len(e.Differs) > 0 {
				b.WriteString(", differs in " + strings.Join(e.Differs, " and "))
			}
		}
	}
	for _, text := range p.Causes {
		b.WriteString("\n  cause: " + text)
	}
	if p.Until == UntilCaughtUp() && b.Len() == 0 {
		b.WriteString("\n  the target never caught up: it reached each sampled end offset too late, because the source is written as fast as it is copied")
	}
	return fmt.Errorf("%w:%s", kind, b.String())
}

// ShowsEveryRecord reports whether every record was found, even if a restart was not proven.
func (p *Proof) ShowsEveryRecord() bool {
	return history.IsSuccess(p.Outcome) || p.Outcome == history.OutcomeRestartNotProven
}

// markComparedOnce gives the proof and its partitions the outcomes of a copy whose new records are not verified.
func (p *Proof) markComparedOnce() {
	if p.Outcome == history.OutcomeProven {
		p.Outcome = history.OutcomeComparedOnce
	}
	for i, one := range p.Partitions {
		if one.Outcome == history.OutcomeProven {
			p.Partitions[i].Outcome = history.OutcomeComparedOnce
		}
	}
}

// successOf returns the outcome that a proof with these partitions has if it passes.
func successOf(partitions []PartitionProof) string {
	if slices.ContainsFunc(partitions, func(p PartitionProof) bool { return p.Outcome == history.OutcomeComparedOnce }) {
		return history.OutcomeComparedOnce
	}
	return history.OutcomeProven
}

// OtherWriterRecords counts the target records that an unknown producer wrote. Unlike a [Disruption],
// they remain after that producer has stopped.
func (p *Proof) OtherWriterRecords() int64 {
	records, _ := p.otherWriters()
	return records
}

// otherWriters counts the records that an unknown producer wrote, and lists their target partitions.
func (p *Proof) otherWriters() (records int64, where string) {
	var partitions english.ListBuilder
	for _, one := range p.Partitions {
		if one.Foreign > 0 && !one.ForeignExpected {
			records += one.Foreign
			partitions.Add("%s-%d", one.TargetTopic, one.Partition)
		}
	}
	return records, partitions.String()
}

// unexpectedForeign counts the records that an unknown producer wrote, by source partition.
func (p *Proof) unexpectedForeign() map[string]int64 {
	counts := map[string]int64{}
	for _, one := range p.Partitions {
		if one.Foreign > 0 && !one.ForeignExpected {
			counts[one.TopicPartition.String()] = one.Foreign
		}
	}
	return counts
}

// ReachesEnd reports whether the watch was to compare up to the source's end offsets. Otherwise
// [Proof.Until] limited it, and the outcome says nothing about later records.
func (p *Proof) ReachesEnd() bool { return p.Until.reachesEnd() }

func (u Until) reachesEnd() bool { return u == (Until{}) || u == UntilCaughtUp() }

// Next returns the step to take after a proof that another [Migration.Watch] cannot
// improve: one that failed, counted too many duplicates, or has an unprovable partition.
// For any other proof, and for nil, it returns false.
func (p *Proof) Next() (NextStep, bool) {
	switch {
	case p == nil:
	case p.Plan == "" && isFault(p.outcomeErr()):
		return NextStep(judge.RepairStep()), true
	case p.Plan == "" && p.Outcome != history.OutcomeTooManyRepeated:
	case p.Outcome == string(proof.Failed), p.Outcome == string(proof.ProgressWithoutRecords):
		return NextStep{[]string{"rollback"}, "the target is not a correct copy"}, true
	case p.Outcome == history.OutcomeTooManyRepeated:
		return NextStep(stage.Acknowledge(p.Repeated)), true
	case p.hasUnprovable():
		return NextStep(stage.Unprovable()), true
	}
	return NextStep{}, false
}

func (p *Proof) hasUnprovable() bool {
	return slices.ContainsFunc(p.Partitions, func(one PartitionProof) bool { return one.Outcome == string(proof.PartitionUnprovable) })
}

func countsOf(c proof.Counts) ProofCounts {
	return ProofCounts{
		Records: c.Source, Copied: c.Copied, Missing: c.Missing, Altered: c.Altered, OutOfOrder: c.OutOfOrder,
		Early: c.Early, Pending: c.Pending, Unprovable: c.Unprovable, Repeated: c.Repeated, Foreign: c.Foreign, Older: c.Older,
	}
}

// engine is the inverse of countsOf.
func (c ProofCounts) engine() proof.Counts {
	return proof.Counts{
		Source: c.Records, Copied: c.Copied, Missing: c.Missing, Altered: c.Altered, OutOfOrder: c.OutOfOrder,
		Early: c.Early, Pending: c.Pending, Unprovable: c.Unprovable, Repeated: c.Repeated, Foreign: c.Foreign, Older: c.Older,
	}
}

func (c ProofCounts) plus(o ProofCounts) ProofCounts { return countsOf(c.engine().Plus(o.engine())) }

// waivedScopes returns the scopes in which the plan waives a check.
func waivedScopes(plan *offsetmap.Plan, check string) map[string]bool {
	scopes := map[string]bool{}
	for _, a := range plan.Body.Acceptances {
		if a.Check == check {
			scopes[a.Scope] = true
		}
	}
	return scopes
}

// byLatestValues reports whether only the latest values were compared, so that the counts may be keys.
func (p PartitionProof) byLatestValues() bool {
	return slices.Contains(p.Limits, Limit{Kind: LimitLatestValues})
}

// waivesWriters reports whether the plan allows other producers in a partition.
func waivesWriters(plan *offsetmap.Plan, source offsetmap.TopicPartition, target string) bool {
	return sharing.Allows(plan.Body.Acceptances, target) || engine.MayMove(plan, source.String())
}

// proofOf converts the result of a comparison. The proof has no plan.
func (m *Migration) proofOf(v *verify.Result) *Proof {
	p := &Proof{
		APIVersion: offsetmap.APIVersion, Kind: ProofKind, CreatedAt: offsetmap.At(m.now()), Connector: m.connector,
		Outcome: string(v.Outcome), ProofCounts: countsOf(v.Total), Lost: v.Record.Lost, Partitions: []PartitionProof{}, Lag: []LagPoint{}, Causes: v.Uncovered,
	}
	for _, one := range v.Partitions {
		p.Partitions = append(p.Partitions, partitionProofOf(one, v.Foreign[one.Source]))
	}
	if limit := v.Record.MaxDuplicates; limit != nil {
		p.Bearable = &DuplicateLimit{MaxDuplicates: limit.Count, By: limit.By}
	}
	return p
}

// setPlan makes the proof that of a plan, with some partitions.
func (p *Proof) setPlan(plan *offsetmap.Plan, parts []PartitionProof) {
	rows := map[offsetmap.TopicPartition]offsetmap.Row{}
	for _, row := range plan.Body.Rows {
		rows[row.TopicPartition] = row
	}
	p.Plan, p.Partitions, p.ProofCounts, p.Lost = plan.Digest, []PartitionProof{}, ProofCounts{}, 0
	for _, part := range parts {
		if row, isPlanned := rows[part.TopicPartition]; isPlanned {
			part.Next, part.Lost = row.Next, row.Lost
		} else {
			part.Next, part.Added = firstOffset, true
		}
		p.Partitions = append(p.Partitions, part)
		p.ProofCounts = p.plus(part.ProofCounts)
		p.Lost += part.Lost
	}
	slices.SortFunc(p.Partitions, func(a, b PartitionProof) int { return a.Compare(b.TopicPartition) })
}

// partitionProofOf converts the report of a partition.
func partitionProofOf(one proof.PartitionReport, foreign verify.Explanation) PartitionProof {
	part := PartitionProof{
		TopicPartition: one.Source, TargetTopic: one.Target.Topic, Next: one.Next, End: one.End, First: one.First.Source,
		Outcome: string(one.Outcome), Reason: one.Reason, Lag: one.Lag, Unread: one.Unread, ProofCounts: countsOf(one.Counts), Limits: limitsOf(one, foreign),
		ForeignExpected: one.Counts.Foreign > 0 && foreign != verify.Unexplained,
	}
	read, _ := one.TargetRead.Sub(one.TargetEnd)
	part.TargetGaps = read > one.Counts.Target
	for _, e := range one.Examples {
		part.Examples = append(part.Examples, ProofExample{Fault: string(e.Fault), Source: e.Source, Target: e.Target, Differs: e.Differs})
	}
	return part
}
