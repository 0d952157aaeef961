package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// sameHead checks that a file belongs to the plan and its connector.
func (s Sources) sameHead(what, digest, connector string) error {
	if want := s.Plan.Digest; digest != want {
		return fmt.Errorf("%w: the %s belongs to plan %q, not to %s", ErrSources, what, digest, want)
	}
	if want := s.Plan.Body.Connector.Name; connector != want {
		return fmt.Errorf("%w: the %s belongs to connector %q, but the plan has %q", ErrSources, what, connector, want)
	}
	return nil
}

// samePartitions checks that a file has the plan's partitions, each with the same C. It changes got.
func (s Sources) samePartitions(what string, got history.Ends) error {
	listed, rows := len(got), s.Plan.Body.Rows
	for _, r := range rows {
		switch next, there := got[r.TopicPartition]; {
		case !there:
			return fmt.Errorf("%w: the %s has %d of the plan's %s and lacks %s", ErrSources, what, listed, english.Count(len(rows), "partition"), r.TopicPartition)
		case next != r.Next:
			return fmt.Errorf("%w: the %s has cutover offset %s for %s, but the plan has %s", ErrSources, what, next, r.TopicPartition, r.Next)
		}
		delete(got, r.TopicPartition)
	}
	if len(got) > 0 {
		first := collect.KeysInOrder(got)[0]
		return fmt.Errorf("%w: the %s has %s, which the plan does not have", ErrSources, what, first)
	}
	return nil
}

func (s Sources) checkProof() error {
	if s.Proof == nil {
		return nil
	}
	got := history.Ends{}
	for _, p := range s.Proof.Partitions {
		if !p.Added {
			got[p.TopicPartition] = p.Next
		}
	}
	return cmp.Or(s.sameHead("proof", s.Proof.Plan, s.Proof.Connector), s.samePartitions("proof", got))
}

func (s Sources) checkPreflight() error {
	if s.Preflight == nil {
		return nil
	}
	if err := s.Preflight.Report.Err(); err != nil {
		return fmt.Errorf("%w: the preflight at %s was blocked, so the plan cannot have been made from it", ErrSources, s.Preflight.At)
	}
	got := history.Ends{}
	for _, r := range s.Preflight.Report.Rows {
		got[r.TopicPartition] = r.Next
	}
	return s.samePartitions(fmt.Sprintf("preflight of %s", s.Preflight.At), got)
}

func (s Sources) checkBoundary() error {
	if s.Boundary == nil {
		return nil
	}
	if err := s.sameHead("boundary", s.Boundary.Plan, s.Boundary.Connector); err != nil {
		return err
	}
	for _, r := range s.Plan.Body.Rows {
		if s.Boundary.Next(r.TopicPartition).IsNone() {
			return fmt.Errorf("%w: the rollback offsets lack %s, which is in the plan", ErrSources, r.TopicPartition)
		}
	}
	return nil
}

func partitionProofOf(one migration.PartitionProof) *PartitionProof {
	return &PartitionProof{
		Outcome: one.Outcome, Reason: clean(one.Reason), First: one.First, End: one.End, Lag: one.Lag, Unread: one.Unread, ProofCounts: one.ProofCounts,
		Examples: collect.NonNil(one.Examples),
	}
}

// compared returns the plan's partitions, followed by the added ones of the proof.
func (d *Document) compared() []Partition {
	all := slices.Clip(d.Partitions)
	if d.Proof != nil {
		for _, p := range d.Proof.Added {
			all = append(all, Partition{TopicPartition: p.TopicPartition, TargetTopic: p.TargetTopic, Proof: p.Proof})
		}
	}
	return all
}

// outcomeOf keeps a proof of only the first records from reading as a proof of the copy.
func outcomeOf(outcome string, limited bool) string {
	if limited && history.IsSuccess(outcome) {
		return "limited"
	}
	return outcome
}

// A partitionIndex finds the elements of [Document.Partitions].
type partitionIndex map[offsetmap.TopicPartition]*Partition

// proofOf summarizes a proof, and sets the proofs of the plan's partitions.
func proofOf(p *migration.Proof, planned partitionIndex) *Proof {
	if p == nil {
		return nil
	}
	out := &Proof{CreatedAt: p.CreatedAt, Outcome: outcomeOf(p.Outcome, !p.ReachesEnd()), ProofCounts: p.ProofCounts, Outcomes: []OutcomeCount{}}
	for _, d := range p.Disruptions {
		out.Disruptions = append(out.Disruptions, clean(d.Detail))
	}
	for _, limit := range p.Limits() {
		out.Limits = append(out.Limits, clean(limit))
	}
	count := map[string]int{}
	for _, one := range p.Partitions {
		count[one.Outcome]++
		out.Lag += one.Lag
		out.Unread += one.Unread
		if partition := planned[one.TopicPartition]; partition != nil {
			partition.Proof = partitionProofOf(one)
		}
		if one.Added {
			out.Added = append(out.Added, AddedPartition{one.TopicPartition, one.TargetTopic, partitionProofOf(one)})
		}
	}
	for outcome, n := range collect.InOrder(count) {
		out.Outcomes = append(out.Outcomes, OutcomeCount{outcome, n})
	}
	return out
}

// rollbackOffsetsOf summarizes the rollback offsets, and sets C' in the plan's partitions.
func rollbackOffsetsOf(b *migration.FailbackOffsets, planned partitionIndex) *Return {
	if b == nil {
		return nil
	}
	out := &Return{CreatedAt: b.CreatedAt, Added: []ReturnedPartition{}}
	ofJob := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for _, p := range b.ResumeAt {
		ofJob[p.TopicPartition] = p.Next
	}
	for _, r := range b.Partitions {
		out.Copied += r.Copied
		out.Lost += r.Lost
		next := cmp.Or(ofJob[r.TopicPartition], b.Next(r.TopicPartition))
		if p := planned[r.TopicPartition]; p != nil {
			p.Returned = next
		} else {
			out.Added = append(out.Added, ReturnedPartition{r.TopicPartition, next})
		}
	}
	return out
}
