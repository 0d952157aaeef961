package migration

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Shard is a part of a plan that is watched separately, for example by one pod of an
// Indexed Job. The i-th partition of the sorted plan belongs to the shard whose Index is
// i modulo Of. A partition that was added after the start is assigned by its name. The
// zero value is the whole plan.
type Shard struct {
	Index int `json:"index"` // from 0 to Of-1
	Of    int `json:"of"`
}

// ParseShard reads "INDEX/COUNT", such as "0/4" to "3/4".
func ParseShard(text string) (Shard, error) {
	index, of, _ := strings.Cut(text, "/")
	i, err := strconv.Atoi(index)
	n, errOf := strconv.Atoi(of)
	s := Shard{i, n}
	if err != nil || errOf != nil || !s.exists() {
		return Shard{}, fmt.Errorf("shard %q: want INDEX/COUNT with INDEX from 0 to COUNT-1, such as 0/4", text)
	}
	return s, nil
}

// String returns the format of [ParseShard], or "all" for the zero value.
func (s Shard) String() string {
	if s.Of == 0 {
		return "all"
	}
	return fmt.Sprintf("%d/%d", s.Index, s.Of)
}

// exists reports whether the index is one of the shards. That is not so for the zero value.
func (s Shard) exists() bool { return s.Index >= 0 && s.Index < s.Of }

func (s Shard) validate() error {
	if s != (Shard{}) && !s.exists() {
		return fmt.Errorf("there is no shard %d of %d: shards are numbered from 0", s.Index, s.Of)
	}
	return nil
}

// rows returns the plan's rows that belong to the shard, sorted.
func (s Shard) rows(plan *offsetmap.Plan) []offsetmap.Row {
	if s.Of == 0 {
		return plan.Body.Rows
	}
	var out []offsetmap.Row
	for i := s.Index; i < len(plan.Body.Rows); i += s.Of {
		out = append(out, plan.Body.Rows[i])
	}
	return out
}

// hasAdded reports whether an added partition belongs to the shard. That depends only on
// the partition's name, so shards that run at different times agree.
func (s Shard) hasAdded(tp offsetmap.TopicPartition) bool {
	return s.Of == 0 || (int64(crc32.ChecksumIEEE([]byte(tp.Topic)))+int64(tp.Partition))%int64(s.Of) == int64(s.Index)
}

// ReadProof reads a proof file. It returns an error for unknown or missing fields, and
// if [Proof.Validate] fails. The error wraps [ErrMemory] if the proof does not fit in memory.
func ReadProof(path string) (*Proof, error) {
	return readDocument(path, ProofKind, decoderOf(ProofKind, (*Proof).Validate))
}

// Validate returns an error if the proof contradicts itself.
func (p *Proof) Validate() error {
	var sum ProofCounts
	var lost int64
	for i, one := range p.Partitions {
		if i > 0 && p.Partitions[i-1].Compare(one.TopicPartition) >= 0 {
			return fmt.Errorf("partitions[%d]: %s does not follow %s", i, one.TopicPartition, p.Partitions[i-1].TopicPartition)
		}
		if err := one.TopicPartition.Validate(); err != nil {
			return fmt.Errorf("partitions[%d]: %w", i, err)
		}
		sum = sum.plus(one.ProofCounts)
		lost += one.Lost
	}
	if sum != p.ProofCounts || lost != p.Lost {
		return fmt.Errorf("the partitions add up to %+v and %d lost, but the proof's totals are %+v and %d lost", sum, lost, p.ProofCounts, p.Lost)
	}
	if p.Shard != nil && !p.Shard.exists() {
		return fmt.Errorf("shard: there is no shard %d of %d", p.Shard.Index, p.Shard.Of)
	}
	if len(p.Lag) > maxLagPoints {
		return fmt.Errorf("lag: %d points, want %d at most", len(p.Lag), maxLagPoints)
	}
	return nil
}

// ErrShardMismatch means that proofs cannot be merged. A shard is missing or given twice,
// or the proofs differ in plan, connector, number of shards or [Until].
var ErrShardMismatch = hint.Sentinel(hint.Drift, "the shard proofs do not match", "")

// MergeProofs merges the proofs of all shards of a plan. The result has the outcome that
// a comparison of the whole plan would have, and the time of the oldest part. With
// [UntilRecords], each part counts its own records. The limit on duplicates is the
// plan's; use [Proof.WithJournal] to apply an acknowledgement.
//
// The error wraps [ErrShardMismatch] if parts are not exactly the shards of the plan.
func MergeProofs(plan *offsetmap.Plan, parts ...*Proof) (_ *Proof, err error) {
	defer addPrefix(&err, "merge proofs")
	if err := plan.Check(); err != nil {
		return nil, err
	}
	if len(parts) == 0 {
		return nil, fmt.Errorf("%w: no proofs were given", ErrShardMismatch)
	}
	out := &Proof{
		APIVersion: offsetmap.APIVersion, Kind: ProofKind, CreatedAt: parts[0].CreatedAt,
		Plan: plan.Digest, Connector: plan.Body.Connector.Name, Until: parts[0].Until,
	}
	var lags [][]LagPoint
	for _, p := range parts {
		if p.CreatedAt.Before(out.CreatedAt.Time) {
			out.CreatedAt = p.CreatedAt
		}
		out.ProofCounts = out.plus(p.ProofCounts)
		out.Lost += p.Lost
		out.Partitions = append(out.Partitions, p.Partitions...)
		out.Causes = append(out.Causes, p.Causes...)
		out.RolledBack = out.RolledBack || p.RolledBack
		lags = append(lags, p.Lag)
	}
	if err := errors.Join(checkShardParts(plan, parts)...); err != nil {
		return nil, err
	}
	slices.SortFunc(out.Partitions, func(a, b PartitionProof) int { return a.Compare(b.TopicPartition) })
	out.Lag = mergeLag(lags)
	out.Disruptions = mergedDisruptions(out, parts)
	out.Causes = collect.SortedUnique(out.Causes)
	out.Outcome = mergedOutcome(out.Partitions, parts)
	return out.HeldTo(plan), nil
}

// mergedDisruptions returns each disruption that a part has, whatever the order of the parts.
func mergedDisruptions(whole *Proof, parts []*Proof) (out Disruptions) {
	for _, p := range slices.SortedFunc(slices.Values(parts), func(a, b *Proof) int { return a.Shard.Index - b.Shard.Index }) {
		for _, d := range p.Disruptions {
			if d.Cause == CauseOtherWriter {
				d = otherWriter(whole.otherWriters())
			}
			if !out.Has(d.Cause) {
				out = append(out, d)
			}
		}
	}
	return out
}

// checkShardParts returns every reason why the parts are not the shards of the plan.
func checkShardParts(plan *offsetmap.Plan, parts []*Proof) (errs []error) {
	bad := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("%w: %s", ErrShardMismatch, fmt.Sprintf(format, args...)))
	}
	seen := map[int]bool{}
	of := 0
	for i, p := range parts {
		switch {
		case p.Shard == nil:
			bad("part %d is the proof of the whole plan, not of a shard", i+1)
			continue
		case of == 0:
			of = p.Shard.Of
		case p.Shard.Of != of:
			bad("shard %s is one of %d shards, but another proof is one of %d", p.Shard, p.Shard.Of, of)
			continue
		}
		if seen[p.Shard.Index] {
			bad("shard %s is given twice", p.Shard)
		}
		seen[p.Shard.Index] = true
		if err := checkMadeFor(plan, "shard "+p.Shard.String(), p.Plan, p.Connector); err != nil {
			bad("%v", err)
			continue
		}
		if p.Until != parts[0].Until {
			bad("shard %s was compared until %s, and another until %s", p.Shard, p.Until, parts[0].Until)
		}
		if p.Restart != nil {
			bad("shard %s is a restart proof, which must cover the whole plan", p.Shard)
		}
		if err := p.Validate(); err != nil {
			bad("shard %s: %v", p.Shard, err)
		}
		foreign := slices.ContainsFunc(p.Partitions, func(one PartitionProof) bool { return one.Added && !p.Shard.hasAdded(one.TopicPartition) })
		if foreign || !p.HasPlanned(p.Shard.rows(plan)) {
			bad("shard %s does not have the partitions that the plan assigns to it", p.Shard)
		}
	}
	var lacks []string
	for i := range of {
		if !seen[i] {
			lacks = append(lacks, Shard{i, of}.String())
		}
	}
	if len(lacks) > 0 {
		bad("shard %s is missing", strings.Join(lacks, ", "))
	}
	return errs
}

// mergedOutcome applies the rules of a watch. If a part did not catch up, the result is
// not proven, even if each partition is proven as far as it was compared.
func mergedOutcome(partitions []PartitionProof, parts []*Proof) string {
	reports := make([]proof.PartitionReport, 0, len(partitions))
	for _, p := range partitions {
		if history.IsSuccess(p.Outcome) {
			p.Outcome = history.OutcomeProven
		}
		reports = append(reports, proof.PartitionReport{
			Source: p.TopicPartition, Outcome: proof.PartitionOutcome(p.Outcome), Counts: p.engine(),
			Moved: !p.First.IsNone() || p.Copied+p.Altered+p.Early > 0,
		})
	}
	if outcome := proof.Conclude(reports).Outcome; outcome != proof.Proven {
		return string(outcome)
	}
	for _, p := range parts {
		if !history.FoundEveryRecord(p.Outcome) && p.Outcome != history.OutcomeNothingToCopy {
			return string(proof.NotProven)
		}
	}
	return successOf(partitions)
}

// otherWriter describes the records of another producer in some partitions.
func otherWriter(records int64, where string) Disruption {
	return Disruption{CauseOtherWriter, fmt.Sprintf(
		"another producer has written %s to the target in %s: stop that producer, which may be the old job at another address", english.Count(records, "record"), where)}
}
