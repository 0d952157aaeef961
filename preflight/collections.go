package preflight

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

type byPartition[T any] = map[offsetmap.TopicPartition]T

func partitionOf(topic string, partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: topic, Partition: partition}
}

// isOf returns a predicate for the findings of a check.
func isOf(check string) func(offsetmap.Finding) bool {
	return func(f offsetmap.Finding) bool { return f.Check == check }
}

// setOf returns the partitions that include selects, as kadm takes them. Nil selects all.
func setOf[V any](partitions byPartition[V], include func(V) bool) kadm.TopicsSet {
	set := kadm.TopicsSet{}
	for tp, v := range partitions {
		if include == nil || include(v) {
			set.Add(tp.Topic, tp.Partition)
		}
	}
	return set
}

// firstClauses joins the first few clauses of a finding, and counts the rest.
func firstClauses(clauses []string) string {
	if more := len(clauses) - maxListed; more > 0 {
		clauses = append(clauses[:maxListed:maxListed], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(clauses, "; ")
}

// maxListed is the number of names that a finding lists before it counts the rest.
const maxListed = 5
