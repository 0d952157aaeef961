package preflight

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// consumerChecks say what the target's consumers will see. Package consumers words the changes.
var consumerChecks = judges{
	checkid.ConsumersCompactedKeys:    needsSurroundings(compactedKeys),
	checkid.ConsumersExactlyOnce:      exactlyOnceKept,
	checkid.ConsumersPartitions:       reportChanges,
	checkid.ConsumersSilentPartitions: reportChanges,
	checkid.ConsumersTombstones:       reportChanges,
}.observing(sawTarget)

// A jobCopy is the old job's copy of one topic.
type jobCopy struct {
	consumers.Copy
	source, target string
	// unused lists the target's partitions for which the source has no records.
	unused []int32
	// exceedsSource means that the job, as the target's only producer, has written to a partition that the source lacks.
	exceedsSource bool
}

// jobCopies describes the copy of each topic. The large sample of the running job decides if there is one, so
// that the result does not depend on which records happen to be last.
func (c *Case) jobCopies() []jobCopy {
	if c.copies != nil {
		return c.copies
	}
	searched := copiesOf(valueOf(c.Facts.around().Delivery))
	c.eachTarget(func(source, target Topic, name string) {
		one := jobCopy{source: source.Name, target: name}
		one.unused = consumers.Unused(len(target.Partitions), func(partition int32) bool {
			return c.Facts.Ranges[partitionOf(source.Name, partition)].End.Compare(offset0) > 0
		})
		one.exceedsSource = !sharing.Allows(c.Question.Acceptances, name) && slices.ContainsFunc(one.unused, func(partition int32) bool {
			return int(partition) >= len(source.Partitions) && c.Facts.TargetTails[partitionOf(name, partition)].End.Compare(offset0) > 0
		})
		var sampled bool
		if one.Copy, sampled = c.Question.Sampled.Copies[source.Name]; !sampled {
			one.Copy = searched[source.Name]
			one.OtherPartitions = one.MovesKeys || one.exceedsSource
		} else if !c.Question.Running { // the source may have begun to use headers since the sample
			one.OtherHeaders = one.OtherHeaders || searched[source.Name].OtherHeaders
		}
		c.copies = append(c.copies, one)
	})
	return c.copies
}

// copiesOf returns what the last records of each source topic show.
func copiesOf(found byPartition[Delivery]) map[string]consumers.Copy {
	copies := map[string]consumers.Copy{}
	for tp, d := range found {
		one := copies[tp.Topic]
		switch {
		case !slices.Contains(d.NotCarried, "key"):
		case d.Keyless:
			one.Keys = consumers.KeysDropped
		default:
			one.Keys = consumers.KeysDiffer
		}
		one.OtherHeaders = one.OtherHeaders || slices.Contains(d.NotCarried, "headers")
		one.OtherTimestamps = one.OtherTimestamps || slices.Contains(d.NotCarried, "timestamp")
		one.Reencodes = one.Reencodes || d.Reencoded
		one.MovedKeys += len(d.Moved)
		one.MovesKeys = one.MovedKeys > 0
		copies[tp.Topic] = one
	}
	return copies
}

// reportChanges reports the changes that belong to the reporter's check.
func reportChanges(c *Case, r *Reporter) {
	for _, one := range c.jobCopies() {
		for _, f := range one.Changes(one.source, one.unused, c.Question.Sampled.Drains) {
			if f.Check == r.check.ID {
				r.findings = append(r.findings, f)
			}
		}
	}
}

func exactlyOnceKept(c *Case, r *Reporter) {
	q := c.Question
	attested := q.Attestations.SinkGuarantee != nil && q.Attestations.SinkGuarantee.Value == offsetmap.SinkExactlyOnce
	seen := q.isExactlyOnce()
	if len(q.Sampled.Copies) == 0 {
		for _, d := range valueOf(c.Facts.around().Delivery) {
			seen = seen || d.Transactional
		}
	}
	if attested || seen {
		r.findings = append(r.findings, consumers.OfExactlyOnce(c.Facts.around().ExactlyOnce))
	}
}

func compactedKeys(c *Case, s *Surroundings, r *Reporter) {
	const harm = "so later updates and tombstones would never replace the values that the job wrote"
	settings := valueOf(s.TargetConfigs)
	for _, one := range c.jobCopies() {
		moves := one.MovesKeys || one.MovedKeys > 0 || one.exceedsSource
		if !moves && !one.LosesKeys() {
			continue
		}
		switch policy, err := settings[one.target].cleanup(); {
		case err != nil:
			r.Unmade(one.source, err)
		case !policy.compact:
		case one.LosesKeys():
			r.Block(one.source, "%s is compacted on the target, and the job writes other keys than MirrorMaker 2 will, %s", one.target, harm)
		default:
			r.Block(one.source, "%s is compacted on the target, and has keys in other partitions than MirrorMaker 2 will use, %s", one.target, harm)
		}
	}
}
