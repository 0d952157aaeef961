package offsetmap

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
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

// unconfirmed returns a finding for each item of the checklist that is not confirmed.
func (a Attestations) unconfirmed() []Finding {
	var out blocks
	c := a.Confirm
	require(&out, checkid.ConfirmFlinkVersions, c.FlinkVersions,
		"not confirmed: the versions of Flink and its Kafka connector, and how those versions commit group offsets after a checkpoint", said)
	require(&out, checkid.ConfirmSinkEvidence, c.SinkEvidence,
		"not confirmed: the evidence that the sink flushed or committed all its records", said)
	require(&out, checkid.ConfirmClustersAndTopics, c.ClustersAndTopics,
		"not confirmed: the ids of both clusters, and the topics", said)
	require(&out, checkid.ConfirmTargetNames, c.TargetNames,
		"not confirmed: how topics are named on the target", oneOf(SameNames, PrefixedNames, RenamedNames))
	require(&out, checkid.ConfirmImage, c.Image,
		"not confirmed: the worker's build, the number of workers, and how the internal topics are replicated", said)
	require(&out, checkid.ConfirmKubernetes, c.Kubernetes,
		"not confirmed: how the workers are deployed, get their secrets and are monitored", said)
	if c.Limits != nil && c.Limits.By == ByApprover && a.RollbackWindow != nil && a.MaxDuplicates == nil {
		out.block(checkid.AttestMaxDuplicates, "", "not attested; a person must state how many duplicates the consumers tolerate")
		return out
	}
	require(&out, checkid.ConfirmLimits, c.Limits,
		"not confirmed: the pause and the retention that the cutover assumes", func(v string) string {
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

func said(v string) string {
	switch {
	case !utf8.ValidString(v):
		return fmt.Sprintf("%q is not UTF-8", v)
	case strings.TrimSpace(v) == "":
		return "the value is empty"
	}
	return ""
}

// These are the authors of attestations that no named person has made.
const (
	// ByObservation marks a fact that an API or the data showed. Reason gives the evidence.
	ByObservation = "observation"
	// ByApprover marks a point of the checklist. Whoever approves the plan confirms it, and the
	// journal records that person's name.
	ByApprover = "the approver"
)

// These are the defaults of attestations, as drafts and plans store them.
const (
	// DefaultReason is the reason of an attestation for which the migration file gives none.
	DefaultReason = "stated in the migration file"
	// DefaultRollbackWindow is the rollback window that [Attestations.WithChecklist] fills in.
	DefaultRollbackWindow = "72h"
)

// WithChecklist returns a with each open point that has no author put on the checklist that
// the approval confirms. The rollback window is 72 hours unless a has one.
func (a Attestations) WithChecklist() Attestations {
	const reason = "on the checklist that the approval confirms"
	for _, point := range []struct {
		answer **Attestation[string]
		value  string
	}{
		{&a.RollbackWindow, DefaultRollbackWindow},
		{&a.Confirm.Image, "The workers run a pinned image with enough resources, and their internal topics are replicated."},
		{&a.Confirm.Kubernetes, "The workers' secrets, network policies, logs and alerts are in place."},
		{&a.Confirm.Limits, "Consumers tolerate the pause, and nobody changes the topics or the workers during the cutover."},
	} {
		if given := *point.answer; given == nil || given.Value == "" {
			*point.answer = Attest(point.value, ByApprover, reason)
		} else if given.By == "" {
			*point.answer = Attest(given.Value, ByApprover, reason)
		}
	}
	if a.CopyOnly == nil || a.CopyOnly.By == "" && a.CopyOnly.Value {
		a.CopyOnly = Attest(true, ByApprover, reason)
	}
	return a
}
