package history

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Proofs is what the journal says about the proofs of one plan.
type Proofs struct {
	// Failed are the proofs that found a fault and that no later proof has superseded.
	Failed []journal.Entry
	// RepairedUntil is the time of the last of those that a repair has followed. A repair ends the faults
	// of the copy, but it may accept a loss, so they still count against the plan's proof.
	RepairedUntil time.Time
	// Unprovable are the other such proofs, in which records were gone before they were compared.
	Unprovable []journal.Entry
	// Added has the last complete proof of each added partition.
	Added map[offsetmap.TopicPartition]AddedProof
	// Complete is the last proof that found every record of every partition, or nil.
	Complete *journal.Entry
	// topicIDs has the first known id of each topic with added partitions. Only a complete
	// proof of a recreated topic's records replaces it.
	topicIDs map[string]offsetmap.TopicID
	// duplicates is the highest count of each shard, of proofs that found every record.
	duplicates map[string]int64
	// Foreign is the highest count of the records that another producer wrote, by source partition.
	Foreign map[string]int64
	// writing maps the partitions in which that producer may still write to the shard that reported them.
	writing map[string]string
	// Acknowledged is the last acknowledgement of duplicates, or nil.
	Acknowledged *journal.Entry
	// Last is the last proof, or nil.
	Last *journal.Entry
}

// An AddedProof is the proof of an added partition, with the entry that records it.
type AddedProof struct {
	journal.AddedPartition
	Entry *journal.Entry
}

func newProofs() Proofs {
	return Proofs{
		Added:      map[offsetmap.TopicPartition]AddedProof{},
		duplicates: map[string]int64{}, Foreign: map[string]int64{}, writing: map[string]string{},
	}
}

// add records an entry of the plan.
func (h *Proofs) add(e *journal.Entry) {
	for _, p := range e.Added {
		h.addPartition(p, e)
	}
	switch e.Act {
	case journal.OpAcknowledge:
		if e.Phase == journal.PhaseDone && (e.Duplicates <= h.Counted() || IsInStore(e)) {
			h.Acknowledged = e
		}
	case journal.OpUpdate:
		for _, failed := range h.Failed {
			if e.Phase == journal.PhaseDone && slices.Contains(e.Supersedes, failed.File) {
				h.RepairedUntil = failed.At
			}
		}
	case journal.OpWatch:
		h.Last = e
		h.addForeign(e)
		if FoundEveryRecord(e.ProofOutcome()) && e.Shard == "" && !e.Limited {
			h.Complete = e
		}
		h.addVerdict(e)
	}
}

func (h *Proofs) addVerdict(e *journal.Entry) {
	switch {
	case provesAFault(e):
		h.Failed = append(h.Failed, *e)
	case len(e.Unprovable) > 0:
		h.Unprovable = append(h.Unprovable, *e)
	default:
		superseded := func(f journal.Entry) bool { return slices.Contains(e.Supersedes, f.File) }
		h.Failed = slices.DeleteFunc(h.Failed, superseded)
		h.Unprovable = slices.DeleteFunc(h.Unprovable, superseded)
		h.duplicates[e.Shard] = max(h.duplicates[e.Shard], countedDuplicates(e))
	}
}

// RepairedBy returns the value of [journal.Entry.Supersedes] for a repair that was made at a time.
func (h *Proofs) RepairedBy(at time.Time) (files []string) {
	for _, e := range h.Failed {
		if e.At.After(h.RepairedUntil) && !e.At.After(at) {
			files = append(files, e.File)
		}
	}
	return files
}

// IsInStore reports whether a proof or an acknowledgement is also in a state topic, which its entry then names.
func IsInStore(e *journal.Entry) bool { return len(e.Topics) > 0 }

func (h *Proofs) addPartition(p journal.AddedPartition, e *journal.Entry) {
	end, proven := p.Proven.Value()
	if proven {
		h.Added[p.TopicPartition] = AddedProof{p, e}
	}
	if h.topicIDs == nil {
		h.topicIDs = map[string]offsetmap.TopicID{}
	}
	if _, known := h.topicIDs[p.Topic]; !known || end > 0 {
		h.topicIDs[p.Topic] = p.TopicID
	}
}

// OtherWriter is the cause of a disruption by another producer's records.
const OtherWriter = "other-writer"

// addForeign clears a partition if a proof has read all its foreign records and found no new ones. A
// complete proof may count fewer than an earlier one, because retention removes them.
func (h *Proofs) addForeign(e *journal.Entry) {
	outcome := e.ProofOutcome()
	foundAll := FoundEveryRecord(outcome) || outcome == OutcomeNothingToCopy
	for partition, shard := range h.writing {
		records, listed := e.Foreign[partition]
		compared := listed || e.Shard == "" || e.Shard == shard
		readToEnd := compared && foundAll && !e.Limited
		if records >= h.Foreign[partition] || readToEnd {
			delete(h.writing, partition)
		}
	}
	for partition, records := range e.Foreign {
		h.Foreign[partition] = max(h.Foreign[partition], records)
		if slices.Contains(e.Disruptions, OtherWriter) {
			h.writing[partition] = e.Shard
		}
	}
}

// OtherWriters returns the most records of other producers that proofs have counted, and whether the
// last proof of a partition found new ones.
func (h *Proofs) OtherWriters() (records int64, writing bool) {
	for _, n := range h.Foreign {
		records += n
	}
	return records, len(h.writing) > 0
}

// ProvenEnd returns the offset up to which an added partition of the topic with the given
// id is proven, and false if no complete proof has compared it.
func (h *Proofs) ProvenEnd(tp offsetmap.TopicPartition, id offsetmap.TopicID) (int64, bool) {
	if p := h.Added[tp]; p.TopicID == id {
		return p.Proven.Value()
	}
	return 0, false
}

// Unproven lists, sorted, the partitions in which proofs found a fault or could not compare
// every record.
func Unproven(proofs []journal.Entry) []offsetmap.TopicPartition {
	var out []offsetmap.TopicPartition
	for _, e := range proofs {
		for _, p := range slices.Concat(e.Faults, e.Unprovable) {
			out = append(out, p.TopicPartition)
		}
	}
	slices.SortFunc(out, offsetmap.TopicPartition.Compare)
	return slices.Compact(out)
}

var repeatedInDetail = regexp.MustCompile(`(\d+) repeated`)

// countedDuplicates is the Duplicates of a watch. Older journals have the number only in
// the detail text.
func countedDuplicates(e *journal.Entry) int64 {
	if e.Duplicates > 0 || !FoundEveryRecord(e.ProofOutcome()) {
		return e.Duplicates
	}
	found := repeatedInDetail.FindStringSubmatch(e.Detail)
	if found == nil {
		return 0
	}
	n, _ := strconv.ParseInt(found[1], 10, 64) // only digits were matched
	return n
}

// Counted is the most duplicates that a proof, or the shards of one, have counted.
func (h *Proofs) Counted() int64 { return highestSum(h.duplicates) }

// DuplicateLimit returns how many duplicates are allowed, and by whom: the plan's maxDuplicates, or a
// higher number that was acknowledged. It returns nil if the plan sets no limit.
func (h *Proofs) DuplicateLimit(plan *offsetmap.Plan) *offsetmap.Attestation[int64] {
	most := plan.Body.Attestations.MaxDuplicates
	if a := h.Acknowledged; most != nil && a != nil && a.Duplicates > most.Value {
		return &offsetmap.Attestation[int64]{Value: a.Duplicates, By: a.Approved}
	}
	return most
}

// highestSum adds up the counts of the shards of each split, and returns the highest sum.
func highestSum(byShard map[string]int64) (most int64) {
	sums := map[string]int64{}
	for shard, n := range byShard {
		_, of, _ := strings.Cut(shard, "/") // empty for the whole plan
		sums[of] += n
		most = max(most, sums[of])
	}
	return most
}

// Failure describes the last failed proof. It is empty if there is none.
func (h *Proofs) Failure() string {
	if len(h.Failed) == 0 {
		return ""
	}
	e := h.Failed[len(h.Failed)-1]
	var where english.ListBuilder
	for _, p := range e.Faults {
		where.Add("%s", p.TopicPartition)
	}
	in := ""
	if where.N > 0 {
		in = " in " + where.String()
	}
	return fmt.Sprintf("the proof made at %s failed%s: %s", offsetmap.At(e.At), in, strings.TrimPrefix(e.Detail, string(proof.Failed)+": "))
}

// Proof outcomes that the acceptance list uses.
const (
	OutcomeProven        = "proven"
	OutcomeNothingToCopy = "nothing-to-copy"
)

// OutcomeComparedOnce replaces OutcomeProven after the cutover, if the copy's new records are not verified.
const OutcomeComparedOnce = "compared-once"

// IsSuccess reports whether a proof or a partition with the outcome has records, and has passed.
func IsSuccess(outcome string) bool {
	return outcome == OutcomeProven || outcome == OutcomeComparedOnce
}

// FoundEveryRecord reports whether a proof with the outcome found every record on the
// target, however many duplicates it counted.
func FoundEveryRecord(outcome string) bool {
	return IsSuccess(outcome) || outcome == OutcomeRestartNotProven || outcome == OutcomeTooManyRepeated
}

// OutcomeTooManyRepeated means that the proof found every record, but more duplicates than
// the attested limit.
const OutcomeTooManyRepeated = "too-many-repeated"

// OutcomeRestartNotProven means that the proof found every record, but could not prove the
// restart.
const OutcomeRestartNotProven = "restart-not-proven"

// provesAFault reports whether a watch entry's proof found a fault on the target. An
// incomplete proof does not count.
func provesAFault(e *journal.Entry) bool {
	outcome := e.ProofOutcome()
	return outcome == string(proof.Failed) || outcome == string(proof.ProgressWithoutRecords)
}
