package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	// ErrFailed means that records are missing, altered or reordered on the target, or that a
	// consumer group would skip records there.
	ErrFailed = hint.Sentinel(hint.ProofFailed, "the copy differs from the source", "")
	// ErrNotProven means that no fault was found, but not every record could be compared.
	ErrNotProven = hint.Sentinel(hint.NotProven, "not proven", "")
	// ErrInvalid means that the options are wrong, or do not fit the clusters or the checkpoint.
	ErrInvalid = errors.New("invalid comparison")
	// ErrNoTopic accompanies [ErrNotProven] if the target lacks the topic of a copy, and [ErrInvalid]
	// if the source lacks a topic.
	ErrNoTopic = errors.New("no topic")
	// ErrNoPartition accompanies [ErrNotProven] if the target lacks a partition of a copy.
	ErrNoPartition = hint.Sentinel(hint.NotProven, "no partition",
		"add the partition to the target topic, and [[compare again||run the same command]] when its records are copied")
)

// invalidError matches [ErrInvalid], and keeps its own message.
type invalidError struct{ error }

func (e invalidError) Unwrap() []error { return []error{e.error, ErrInvalid} }

func invalidf(format string, args ...any) error { return invalidError{fmt.Errorf(format, args...)} }

// Outcome is the result of comparing a partition, or all of them.
type Outcome string

// The outcomes.
const (
	Proven    Outcome = "proven"
	Failed    Outcome = "failed"
	NotProven Outcome = "not-proven"
	// Empty means that the source has no record to compare.
	Empty Outcome = "empty"
)

// Method says how a partition was compared.
type Method string

// The methods.
const (
	// InOrder compares the sequences of records.
	InOrder Method = "in-order"
	// LatestValue compares the latest value of each key. Its counts are keys.
	LatestValue Method = "latest-value"
	// AnyPartition looks for each record in all partitions of the target topic.
	AnyPartition Method = "any-partition"
)

// Report is the result of a comparison. It has offsets and counts, but no record contents.
type Report struct {
	Outcome Outcome   `json:"outcome"`
	Since   time.Time `json:"since,omitzero"` // after a resume, that of the first run
	Shard   int       `json:"shard"`
	Shards  int       `json:"shards"` // 1 if everything was compared
	// IgnoredHeaders and EqualJSON repeat the options, which apply to every partition.
	IgnoredHeaders []string `json:"ignoredHeaders,omitempty"`
	EqualJSON      bool     `json:"equalJSON,omitempty"`
	Counts
	Partitions []Partition `json:"partitions"` // sorted
	// Causes explains an outcome that is not proven, as far as a sample of 16 topics shows. Single
	// faults and lag have no cause. See also [Report.Accepting].
	Causes []Cause `json:"causes,omitempty"`
	// Findings lists what matters about whole topics, such as a topic that is not copied.
	Findings []Finding `json:"findings,omitempty"`
	// Groups has the consumer groups of [Options.Groups] that have an offset for the topics, sorted.
	Groups []Group `json:"groups,omitempty"`

	// noOtherShardCompares says that no other shard has anything to prove either.
	noOtherShardCompares bool
}

// Counts classifies records. Records = Copied + Missing + Altered + Pending + Unprovable.
type Counts struct {
	Records    int64 `json:"records"`    // source records that were read
	Copied     int64 `json:"copied"`     // on the target
	Missing    int64 `json:"missing"`    // not on the target, although a later record is, or the connector has passed it
	Altered    int64 `json:"altered"`    // replaced on the target by a different record
	Pending    int64 `json:"pending"`    // not on the target yet
	Unprovable int64 `json:"unprovable"` // not on the target, where retention may have removed them
	Reordered  int64 `json:"reordered"`  // copied, but after a later record
	Duplicates int64 `json:"duplicates"` // further copies of copied records
	Extra      int64 `json:"extra"`      // target records that equal no compared source record
	Unread     int64 `json:"unread"`     // source offsets that were not read
	// Expired counts the offsets that the source has deleted during this run or since the last one, before they were read.
	Expired int64 `json:"expired,omitempty"`
	// NotFound counts the source records before the compared ones. They were not found on the target, which can have
	// deleted their copies. Nothing shows that it has ever had them.
	NotFound int64 `json:"notFound,omitempty"`
}

// Partition is the result for one source partition.
type Partition struct {
	Topic       string  `json:"topic"`
	Partition   int32   `json:"partition"`
	TargetTopic string  `json:"targetTopic"`
	Outcome     Outcome `json:"outcome"`
	Reason      string  `json:"reason,omitempty"` // why it failed or is not proven
	Method      Method  `json:"method"`
	Ignored     Ignore  `json:"ignored,omitzero"`
	// Limits lists why the outcome says less than that the copy is exact. A plain copy has none.
	Limits []Limit `json:"limits,omitempty"`
	// From..To-1 are the source offsets that the outcome covers.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// TargetFrom is the first target offset that was compared in order, or -1.
	TargetFrom int64 `json:"targetFrom"`
	Counts
	// Faults names the first ten records of each kind.
	Faults []Fault `json:"faults,omitempty"`

	missing []proof.OffsetRun     // what WriteMissing exports
	found   proof.PartitionReport // zero if the engine has not compared the partition
	topicID offsetmap.TopicID
	skipped error // why the partition could not be compared, if a caller can branch on that

	progress  *partitionProgress // nil if the partition cannot be compared
	resumedAt *offsetPair        // where the last round ended, if that is known
	next      int64              // the first source offset that the next pass has to compare
	retries   int                // the passes that a deletion has overtaken
	deleted   int64              // see [Counts.Expired]
	unexcused string             // why the target cannot have deleted the first records, if it lacks any
	// deletedOnTarget is the sum of the target's log start offsets before the latest pass.
	deletedOnTarget int64
}

// A Fault names one record by its offsets. An offset is -1 if there is none, or it is not known.
type Fault struct {
	// Kind is "missing", "altered", "reordered", "unprovable", "duplicate" or "extra". Only the
	// first three fail a comparison.
	Kind   string `json:"kind"`
	Source int64  `json:"sourceOffset"`
	Target int64  `json:"targetOffset"`
	// Differs lists the parts of an altered record that differ.
	Differs []string `json:"differs,omitempty"`
}

var faultKinds = map[proof.Fault]string{
	proof.Missing: "missing", proof.Altered: "altered", proof.OutOfOrder: "reordered",
	proof.Unprovable: "unprovable", proof.Repeated: "duplicate", proof.Foreign: "extra", proof.Older: "extra",
}

func offsetOf(o offsetmap.NextOffset) int64 {
	v, _ := o.Value() // -1 for none
	return v
}

func countsOf(c proof.Counts, unread int64) Counts {
	return Counts{
		Records: c.Source, Copied: c.Copied, Missing: c.Missing, Altered: c.Altered, Pending: c.Pending, Unprovable: c.Unprovable,
		Reordered: c.OutOfOrder, Duplicates: c.Repeated, Extra: c.Foreign + c.Older, Unread: unread,
	}
}

func (c Counts) plus(o Counts) Counts {
	return Counts{
		c.Records + o.Records, c.Copied + o.Copied, c.Missing + o.Missing, c.Altered + o.Altered, c.Pending + o.Pending,
		c.Unprovable + o.Unprovable, c.Reordered + o.Reordered, c.Duplicates + o.Duplicates, c.Extra + o.Extra, c.Unread + o.Unread,
		c.Expired + o.Expired, c.NotFound + o.NotFound,
	}
}

// faults lists the counts that fail a comparison.
func (c Counts) faults() string {
	var parts []string
	for i, n := range []int64{c.Missing, c.Altered, c.Reordered} {
		if n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", [...]string{"missing", "altered", "reordered"}[i]))
		}
	}
	return strings.Join(parts, ", ")
}

// take records the engine's result.
func (p *Partition) take(r proof.PartitionReport) {
	p.found = r
	if p.missing = r.Missing; len(r.Missing) > 0 {
		p.missing = slices.Concat(r.Missing, r.MayBeMissing)
		slices.SortFunc(p.missing, func(a, b proof.OffsetRun) int { return cmp.Compare(a.From, b.From) })
	}
	p.Counts = countsOf(r.Counts, r.Unread)
	p.Reason = r.Reason
	p.Limits = slices.Clone(r.Limits)
	p.Faults = nil
	switch r.Outcome {
	case proof.PartitionProven:
		p.Outcome = Proven
	case proof.PartitionNothingToCopy, proof.PartitionWaiting: // explainHidden knows whether the transaction matters
		p.Outcome = Empty
		p.Reason = ""
	case proof.PartitionFailed:
		p.Outcome = Failed
		p.Reason = p.faults() + r.Remarks
	default:
		p.Outcome = NotProven
	}
	for _, e := range r.Examples {
		if kind := faultKinds[e.Fault]; kind != "" {
			p.Faults = append(p.Faults, Fault{kind, offsetOf(e.Source), offsetOf(e.Target), e.Differs})
		}
	}
}

// conclude completes the limits, and sets the totals and the outcome.
func (r *Report) conclude() {
	has := map[Outcome]bool{}
	for i := range r.Partitions {
		p := &r.Partitions[i]
		p.Limits = append(p.limitsOfMethod(r), p.Limits...)
		r.Counts = r.plus(p.Counts)
		has[p.Outcome] = true
	}
	for _, f := range r.Findings {
		has[NotProven] = has[NotProven] || f.Blocks
	}
	for _, g := range r.Groups {
		if g.Reason != "" {
			has[g.Outcome] = true
		}
	}
	switch {
	case has[Failed]:
		r.Outcome = Failed
	case has[NotProven]:
		r.Outcome = NotProven
	case has[Proven]:
		r.Outcome = Proven
	default:
		r.Outcome = Empty
	}
}

// interrupted returns the report of a later round that an error has ended.
func (r *Report) interrupted(err error) *Report {
	out := *r
	out.Outcome = NotProven
	out.Partitions = slices.Clone(r.Partitions)
	for i := range out.Partitions {
		p := &out.Partitions[i]
		p.Outcome = NotProven
		p.Reason = err.Error()
		p.skipped = nil
		p.found.Outcome = proof.PartitionUnread
	}
	return &out
}

// Err returns nil if the report is proven, or if it is an empty shard and another shard has records to compare.
// Otherwise it returns an error that wraps [ErrFailed] or [ErrNotProven]. It says that nothing is being copied, or
// names the first partition with that outcome, or else the first such group, or the first finding that blocks.
func (r *Report) Err() error {
	otherShardsDecide := r.Outcome == Empty && r.Shards > 1 && !r.noOtherShardCompares
	if otherShardsDecide || r.Outcome == Proven {
		return nil
	}
	for _, f := range r.Findings {
		if f.Kind == FindingNothingCopied && r.Outcome == NotProven {
			return hint.Next(fmt.Errorf("%w: %s", ErrNotProven, f.Text),
				"check that the copier runs, and read its log; if it is only slow, raise [[Options.Wait, and the interval of Follow||--wait, and with --follow also --every]]")
		}
	}
	first := slices.IndexFunc(r.Partitions, func(p Partition) bool { return p.Outcome == r.Outcome })
	for _, g := range r.Groups {
		if first < 0 && g.Outcome == r.Outcome {
			if g.Outcome == Failed { // the copy itself does not differ, so the message leaves out that of ErrFailed
				return fmt.Errorf("%.0wgroup %s would skip records: %s", ErrFailed, g.Name, g.Reason)
			}
			err := fmt.Errorf("%w: group %s: %s", ErrNotProven, g.Name, g.Reason)
			if g.Name == "*" || g.NeedsTranslation {
				return err
			}
			return hint.Next(err, "if the group will move to the target, let it read up to the source's end first; "+
				"otherwise leave it out of [[Options.Groups||--groups]]")
		}
	}
	for _, f := range r.Findings {
		if first < 0 && f.Blocks {
			return hint.Next(fmt.Errorf("%w: %s: %s", ErrNotProven, f.Topic, f.Text),
				"fix each problem, or leave its topics out with [[Selection.Exclude||--exclude REGEX]]")
		}
	}
	if r.Outcome == Empty && r.NotFound > 0 {
		return fmt.Errorf("%w: the target is empty, and its retention can have deleted every copy", ErrNotProven)
	}
	if first < 0 || r.Outcome == Empty {
		return fmt.Errorf("%w: the source has no record to compare", ErrNotProven)
	}
	p := r.Partitions[first]
	if r.Outcome == NotProven {
		return fmt.Errorf("%w: %s-%d: %w", ErrNotProven, p.Topic, p.Partition, cmp.Or(p.skipped, errors.New(p.Reason)))
	}
	where := ""
	if len(p.Faults) > 0 {
		where = fmt.Sprintf(" at source offset %d", p.Faults[0].Source)
	}
	return fmt.Errorf("%w: %s; see %s-%d%s", ErrFailed, r.faults(), p.Topic, p.Partition, where)
}
