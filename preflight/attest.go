package preflight

import (
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Attest completes q.Attestations. It adds what the facts show, with [offsetmap.ByObservation]
// as the author, and the checklist that the approval confirms, with [offsetmap.ByApprover].
// It never replaces an attestation that has an author.
//
// A person must still attest Isolation and MaxDuplicates, and AutoRestartOff unless the Flink Kubernetes
// Operator alone owns the job. Without a Flink server, a person must also attest how the job ended.
func (f Facts) Attest(q Question) offsetmap.Attestations {
	a := q.Attestations.WithChecklist()
	clusters := fmt.Sprintf("from cluster %s to cluster %s: %s", valueOf(f.Source).ClusterID, valueOf(f.Target).ClusterID, strings.Join(f.Topics, ", "))
	observe(&a.Confirm.ClustersAndTopics, clusters, "the brokers' metadata")
	observe(&a.Confirm.TargetNames, targetNames(valueOf(f.namingPolicy()), f.Topics), "the connector's config")
	if q.Origin == offsetmap.FromPredecessor {
		return a
	}

	versions := fmt.Sprintf("savepoint metadata version %d", q.MetadataVersion)
	if server, ok := valueOf(f.Flink).Server.Get(); ok {
		versions = "Flink " + server.FlinkVersion + ", " + versions
	}
	observe(&a.Confirm.FlinkVersions, versions, "Flink's REST API and the savepoint")
	if q.isExactlyOnce() {
		observe(&a.SinkGuarantee, offsetmap.SinkExactlyOnce, "the job's savepoint, metrics or records show transactions")
	} else {
		observe(&a.SinkGuarantee, offsetmap.SinkNone, "Flink does not show whether the sink is at-least-once, so no guarantee is assumed")
	}
	f.observeNoRestart(&a)
	if !q.Running {
		f.observeEnd(&a)
		f.observeSinkEvidence(&a)
	}
	return a
}

// observeEnd attests how the job ended, and reports whether Flink shows that.
func (f Facts) observeEnd(a *offsetmap.Attestations) bool {
	job := f.job()
	for end, state := range endState {
		// The check flink/end-contradicted blocks if a FINISHED job has no savepoint.
		if job.State == state {
			observe(&a.FlinkStopped, end, fmt.Sprintf("Flink at %s reports job %s as %s", valueOf(f.Flink).From, job.ID, state))
		}
	}
	return job.State.Ended()
}

func (f Facts) observeSinkEvidence(a *offsetmap.Attestations) {
	if f.searched() {
		observe(&a.Confirm.SinkEvidence, "the target was searched for the last records before each cutover offset, and for open transactions",
			"the boundary/ checks and target/open-transaction")
	}
}

// observe sets an attestation unless a person has made it.
func observe[T any](a **offsetmap.Attestation[T], value T, evidence string) {
	if *a == nil || (*a).By == "" {
		*a = offsetmap.Attest(value, offsetmap.ByObservation, evidence)
	}
}
