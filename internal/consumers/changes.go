// Package consumers lists what the target's consumers will see when MirrorMaker 2 replaces a job.
//
// The list consists of findings, so drafts and plans store it. A change that can break a consumer is a
// warning, and names its consequence and its remedy. The package does no I/O.
package consumers

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Job is what can be seen only while a job runs. The journal stores it.
type Job struct {
	// ExactlyOnce means that the job's metrics or its records show transactions.
	ExactlyOnce bool `json:"exactlyOnce,omitempty"`
	// Copies has each source topic of which a large sample was compared.
	Copies map[string]Copy `json:"copies,omitempty"`
	// Groups holds the consumer groups of the target, by source topic. It has only topics with a warning.
	Groups map[string][]string `json:"groups,omitempty"`
	// GroupsIncomplete means that some groups could not be read, or that ACLs may hide some.
	GroupsIncomplete bool `json:"groupsIncomplete,omitempty"`
	// Drains means that the cutover drains the topics whose keys move. It is a setting, so it is not stored.
	Drains bool `json:"-"`
}

// A Copy says how a job's copy of a topic differs from the source. The zero value is an exact copy.
type Copy struct {
	Keys            Keys `json:"keys,omitempty"`
	OtherHeaders    bool `json:"otherHeaders,omitempty"`
	OtherTimestamps bool `json:"otherTimestamps,omitempty"`
	OtherPartitions bool `json:"otherPartitions,omitempty"`
	DropsTombstones bool `json:"dropsTombstones,omitempty"`
	Reencodes       bool `json:"reencodes,omitempty"`
	// MovesKeys means that the job's partitioner puts keys into other partitions.
	MovesKeys bool `json:"movesKeys,omitempty"`
	// MovedKeys counts the copies with the source's key in another partition. It can be too low to set MovesKeys.
	MovedKeys int `json:"movedKeys,omitempty"`
}

// Keys says what a job does to the keys. It is empty if the job keeps them.
type Keys string

// What a job can do to the keys.
const (
	KeysDropped Keys = "dropped" // only the source has keys
	KeysCreated Keys = "created" // only the target has keys
	KeysDiffer  Keys = "differ"  // the target has other keys, and the source may have some
)

// LosesKeys reports whether the target may have keys that MirrorMaker 2 will never write.
func (c Copy) LosesKeys() bool { return c.Keys == KeysCreated || c.Keys == KeysDiffer }

// Unused returns the partitions of a target topic that the source lacks, or has never written to.
func Unused(targetPartitions int, sourceHasRecords func(partition int32) bool) (unused []int32) {
	for partition := range int32(targetPartitions) {
		if !sourceHasRecords(partition) {
			unused = append(unused, partition)
		}
	}
	return unused
}

// Changes returns the changes of a source topic's copy. unused is the result of [Unused], and drains is [Job.Drains].
func (c Copy) Changes(topic string, unused []int32, drains bool) (changes []offsetmap.Finding) {
	add := func(severity offsetmap.Severity, check, text string) {
		changes = append(changes, change(severity, check, topic, text))
	}
	switch c.Keys {
	case KeysDropped:
		add(offsetmap.Info, checkid.BoundaryNotCarried, "Records will have the source's keys.")
	case KeysCreated:
		add(offsetmap.Warn, checkid.BoundaryNotCarried, "Records will have no key, because the job creates the keys and the source has none. "+
			"That breaks a consumer that uses the key or its order. First make the source's producers write the keys, or change those consumers.")
	case KeysDiffer:
		add(offsetmap.Warn, checkid.BoundaryNotCarried, "Records will have the source's keys, if it has any, instead of the job's. "+
			"That breaks a consumer that uses the job's keys. First make the source's producers write those keys, or change those consumers.")
	}
	if c.OtherHeaders {
		add(offsetmap.Info, checkid.BoundaryNotCarried, "Records will have the source's headers.")
	}
	if c.OtherTimestamps {
		add(offsetmap.Info, checkid.BoundaryNotCarried, "Records will have the source's timestamps, unless the target topic uses LogAppendTime. "+
			"Retention counts from these timestamps.")
	}
	if c.Reencodes {
		add(offsetmap.Info, checkid.BoundaryReEncoded, "Values will have the source's JSON. Spacing, the order of members and the format of numbers can differ, "+
			"and a member that the job writes as null can be absent.")
	}
	if c.DropsTombstones {
		add(offsetmap.Warn, checkid.ConsumersTombstones, "Tombstones will arrive, which the job drops. "+
			"A consumer that expects a value can fail. First check that the consumers handle a null value.")
	}
	if c.MovesKeys && !c.LosesKeys() {
		order := "Unless the cutover drains the topic, a consumer can see a key's later record first. "
		if drains {
			order = "The drain keeps each key in order for the groups that it waits for. "
		}
		add(offsetmap.Warn, checkid.ConsumersPartitions, "Keys will move to the partitions that they have on the source. "+order+
			"A consumer that keeps state or joins by partition, as Kafka Streams does, must repartition its input.")
	} else if c.OtherPartitions {
		add(offsetmap.Info, checkid.ConsumersPartitions, "Each record will be in the partition with the same number as on the source.")
	}
	if c.OtherPartitions && len(unused) > 0 {
		add(offsetmap.Warn, checkid.ConsumersSilentPartitions, fmt.Sprintf("%s will get no more copies. "+
			"A Flink consumer's watermark then stops, and a group has fewer partitions to share its work. "+
			"First give such Flink consumers an idleness timeout, or make the source use as many partitions as the target.", partitions(unused)))
	}
	return changes
}

// OfExactlyOnce returns the change for a job with an exactly-once sink. It concerns every topic, so it has no scope.
func OfExactlyOnce(workersSupportIt offsetmap.Fact[bool]) offsetmap.Finding {
	const consequence = "After the crash of a worker, even read_committed consumers see duplicates. " +
		"To keep the guarantee, first follow docs/consumers.md#copy-exactly-once."
	switch supported, known := workersSupportIt.Get(); {
	case !known:
		return change(offsetmap.Warn, checkid.ConsumersExactlyOnce, "", "The job's exactly-once guarantee ends, unless the workers have exactly-once support. "+consequence)
	case !supported:
		return change(offsetmap.Warn, checkid.ConsumersExactlyOnce, "", "The job's exactly-once guarantee ends, because the workers have no exactly-once support. "+consequence)
	}
	return change(offsetmap.Info, checkid.ConsumersExactlyOnce, "", "Records will still arrive exactly once, and without waiting for a checkpoint.")
}

func change(severity offsetmap.Severity, check, scope, text string) offsetmap.Finding {
	return offsetmap.Finding{Check: check, Severity: severity, Scope: scope, Detail: text, Acceptable: offsetmap.Never}
}

// partitions names sorted partitions, at the beginning of a sentence.
func partitions(numbers []int32) string {
	first, last := numbers[0], numbers[len(numbers)-1]
	switch {
	case first == last:
		return fmt.Sprint("Partition ", first)
	case int(last-first)+1 == len(numbers):
		return fmt.Sprintf("Partitions %d to %d", first, last)
	}
	return "Partitions " + english.List(numbers, 10)
}
