package offsetmap

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Confirmations is the checklist to complete before a migration. Each item has the answer
// and the person who gave it. Every item is required, and a missing one blocks the plan.
type Confirmations struct {
	// FlinkVersions gives the versions of Flink and its Kafka connector, and how those versions
	// commit group offsets after a checkpoint.
	FlinkVersions *Attestation[string] `json:"flinkVersions"`
	// SinkEvidence gives the evidence that the sink flushed, or committed its last transaction.
	SinkEvidence *Attestation[string] `json:"sinkEvidence"`
	// ClustersAndTopics names the clusters and the topics. Package preflight requires it to
	// contain the id that each cluster's brokers report.
	ClustersAndTopics *Attestation[string] `json:"clustersAndTopics"`
	// TargetNames says how topics are named on the target. Package preflight compares it with
	// the connector's replication policy.
	TargetNames *Attestation[TargetNames] `json:"targetNames"`
	// Image gives the worker's build (artifact, image digest), its resources, the number of
	// workers, and the replication of the internal topics.
	Image *Attestation[string] `json:"image"`
	// Kubernetes gives the namespace, secrets, network policy, logs and metrics, or says that
	// the workers run elsewhere.
	Kubernetes *Attestation[string] `json:"kubernetes"`
	// Limits gives the pause and the retention that the cutover assumes. It also requires
	// [Attestations.RollbackWindow] and [Attestations.MaxDuplicates].
	Limits *Attestation[string] `json:"limits"`
}

// TargetNames says how topics are named on the target.
type TargetNames string

// The naming schemes that are built into MirrorMaker 2.
const (
	SameNames     TargetNames = "same"     // as on the source (IdentityReplicationPolicy)
	PrefixedNames TargetNames = "prefixed" // with the source's alias in front (DefaultReplicationPolicy)
	RenamedNames  TargetNames = "renamed"  // chosen for each topic (RegexRouter)
)

// open returns a finding for each item of the checklist that is not confirmed.
func (a Attestations) open() []Finding {
	var out blocks
	c := a.Confirm
	confirm(&out, "flink-versions", c.FlinkVersions, "the versions of Flink and its Kafka connector, and how those versions commit group offsets after a checkpoint", said)
	confirm(&out, "sink-evidence", c.SinkEvidence, "the evidence that the sink flushed or committed all its records", said)
	confirm(&out, "clusters-and-topics", c.ClustersAndTopics, "the ids of both clusters, and the topics", said)
	confirm(&out, "target-names", c.TargetNames, "how topics are named on the target", func(v TargetNames) string {
		return oneOf(v, SameNames, PrefixedNames, RenamedNames)
	})
	confirm(&out, "image", c.Image, "the worker's build, the number of workers, and how the internal topics are replicated", said)
	confirm(&out, "kubernetes", c.Kubernetes, "how the workers are deployed, get their secrets and are monitored", said)
	confirm(&out, "limits", c.Limits, "the pause and the retention that the cutover assumes", func(v string) string {
		var without []string
		if a.RollbackWindow == nil {
			without = append(without, "rollbackWindow")
		}
		if a.MaxDuplicates == nil {
			without = append(without, "maxDuplicates")
		}
		if w := said(v); w != "" || without == nil {
			return w
		}
		return "the limits for checking the evidence are missing: attest " + strings.Join(without, " and ")
	})
	return out
}

// confirm is like require, with the check id and description of a checklist item.
func confirm[T any](out *blocks, name string, a *Attestation[T], what string, wrong func(T) string) {
	var of blocks
	if a == nil {
		of.add(name, "not confirmed: %s", what)
	} else {
		optional(&of, name, a, wrong)
	}
	for _, f := range of {
		f.Check = "confirm/" + name
		*out = append(*out, f)
	}
}

func said(v string) string {
	switch {
	case !utf8.ValidString(v):
		return fmt.Sprintf("%q is not UTF-8", v)
	case strings.TrimSpace(v) == "":
		return "the value is empty"
	}
	return ""
}
