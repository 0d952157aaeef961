package preflight

import (
	"strings"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const confirmArea = "confirm/"

// confirmChecks are the points that a person must confirm before a migration.
// [offsetmap.Attestations.Check] reports a missing answer. These checks compare each answer
// with the observed state where possible, and record both.
func confirmChecks() []Check {
	const state = " under attest.confirm, with by and reason"
	point := func(name, title, examines, why, remedy string, judge func(*Case, offsetmap.Confirmations, *Reporter)) Check {
		return Check{
			ID: confirmArea + name, Title: title, Severity: offsetmap.Block, Acceptable: offsetmap.Never, Looks: examines, Why: why, Remedy: remedy,
			Judge: func(c *Case, r *Reporter) { judge(c, c.Question.Attestations.Confirm, r) },
		}
	}
	return []Check{
		point("flink-versions", "The Flink and Kafka connector versions are confirmed", "the confirmation in the migration file, the snapshot's metadata version, and the version that Flink's REST API reports",
			"How savepoints, checkpoints and committed group offsets relate to each other depends on the versions and on how the source was built.",
			"Set flinkVersions"+state+". Give the versions of Flink and flink-connector-kafka, and say whether offsets are committed on checkpoints (commit.offsets.on.checkpoint).", confirmFlinkVersions),
		point("sink-evidence", "The evidence that the sink delivered its records is confirmed", "the confirmation in the migration file, and the attested guarantee",
			"A record that the source has read, but the sink has not flushed or committed, would never be copied.",
			"Set sinkEvidence"+state+". Describe the evidence of the final flush or commit, such as the log of the stop with savepoint.", confirmSinkEvidence),
		point("clusters-and-topics", "The clusters and topics are confirmed", "the confirmation in the migration file, and the cluster ids that the source and target brokers report",
			"An address can point to a different cluster than the approver expects. A cluster id identifies exactly one cluster.",
			"Set clustersAndTopics"+state+". Give the topics and both cluster ids. Look up the ids from where the job ran: `kafka-cluster.sh cluster-id --bootstrap-server <SERVERS>`. If the finding shows a different id, one of the bootstrap addresses is wrong.", confirmClusters),
		point("target-names", "The target topic names are confirmed", "the confirmation in the migration file, and the connector's replication policy",
			"If the policy produces different names than the job wrote to, the connector creates new topics. Consumers of the old topics then receive no more records.",
			"Set targetNames"+state+". The value is \"same\" if the job kept the source topic names, \"prefixed\" if it added the source alias, and otherwise \"renamed\". If the finding says that the connector uses different names, change replication.policy.class.", confirmTargetNames),
		point("image", "The worker's build is confirmed", "the confirmation in the migration file, and the version, commit and plugin that the worker reports",
			"A different worker build may behave differently with the same config. Without enough resources and replicated internal topics, the stored offsets can be lost.",
			"Set image"+state+". Give the Kafka artifact, the image digest, the resources, the number of workers, and the replication factor of the three internal topics.", confirmImage),
		point("kubernetes", "The workers' deployment is confirmed", "only the confirmation in the migration file, because no Kafka API shows the deployment",
			"A missing secret, network policy or alert causes problems only after the start, when they may go unnoticed.",
			"Set kubernetes"+state+". Give the namespace, the secrets or config provider, the network policies, and the logs and metrics. If the workers do not run on Kubernetes, say where they run.", func(_ *Case, o offsetmap.Confirmations, r *Reporter) { recordAnswer(r, o.Kubernetes) }),
		point("limits", "The limits for downtime, duplicates and rollback are confirmed", "the confirmation in the migration file, and the attested rollbackWindow and maxDuplicates",
			"Without agreed limits, there is no way to tell whether a cutover or a rollback is too late.",
			"Set limits"+state+". Give the longest acceptable pause and the source's retention. Also attest rollbackWindow and maxDuplicates, which the evidence is compared with.", confirmLimits),
	}
}

// recordAnswer records the answer, if there is one.
func recordAnswer[T any](r *Reporter, a *offsetmap.Attestation[T]) bool {
	if a != nil {
		r.Saw("", "answered by %s: %v", a.By, a.Value)
	}
	return a != nil
}

func confirmFlinkVersions(c *Case, o offsetmap.Confirmations, r *Reporter) {
	if !recordAnswer(r, o.FlinkVersions) {
		return
	}
	if v := c.Question.MetadataVersion; v != 0 {
		r.Saw("", "the snapshot has metadata version %d", v)
	}
	if e, ok := c.Facts.Flink.Get(); ok {
		if s, ok := e.Server.Get(); ok {
			r.Saw("", "Flink's server has version %s", s.FlinkVersion)
		}
	}
}

func confirmSinkEvidence(c *Case, o offsetmap.Confirmations, r *Reporter) {
	if g := c.Question.Attestations.SinkGuarantee; recordAnswer(r, o.SinkEvidence) && g != nil {
		r.Saw("", "the sink's guarantee is attested as %s", g.Value)
	}
}

func confirmClusters(c *Case, o offsetmap.Confirmations, r *Reporter) {
	a := o.ClustersAndTopics
	if !recordAnswer(r, a) {
		return
	}
	for _, side := range []struct {
		name  string
		reads offsetmap.Fact[Cluster]
	}{{"source", c.Facts.Source}, {"target", c.Facts.Target}} {
		cluster, ok := side.reads.Get()
		switch {
		case !ok: // source/unknown or target/unknown blocks
		case hasWord(a.Value, cluster.ClusterID):
			r.Saw(side.name, "the answer names the id %s", cluster.ClusterID)
		case a.Value != "":
			r.Block(side.name, "the %s brokers belong to cluster %s, but the confirmation by %s does not contain that id: %q", side.name, cluster.ClusterID, a.By, a.Value)
		}
	}
}

// hasWord reports whether the text contains the id as a whole word.
func hasWord(text, id string) bool {
	ofID := func(r rune) bool {
		return r == '_' || r == '-' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
	}
	for from := 0; id != ""; {
		i := strings.Index(text[from:], id)
		if i < 0 {
			return false
		}
		start, end := from+i, from+i+len(id)
		// Ids are ASCII, so one byte on each side is enough.
		before, after := text[:start], text[end:]
		if (before == "" || !ofID(rune(before[len(before)-1]))) && (after == "" || !ofID(rune(after[0]))) {
			return true
		}
		from = start + 1
	}
	return false
}

func confirmTargetNames(c *Case, o offsetmap.Confirmations, r *Reporter) {
	policy, named := c.policy.Get()
	if !recordAnswer(r, o.TargetNames) || !named { // config/replication-policy or connector/absent blocks
		return
	}
	is, class := targetNames(policy, c.Facts.Topics), "DefaultReplicationPolicy"
	if policy.HasRoutes() {
		class = "RegexRouter"
	} else if policy.Identity {
		class = "IdentityReplicationPolicy"
	}
	r.Saw("", "the connector names the target topics with %s", class)
	if v := o.TargetNames.Value; v != is && (v == offsetmap.SameNames || v == offsetmap.PrefixedNames || v == offsetmap.RenamedNames) {
		r.Block("replication.policy.class", "targetNames is %s (confirmed by %s), but the connector's %s produces %s names", v, o.TargetNames.By, class, is)
	}
}

func confirmImage(c *Case, o offsetmap.Confirmations, r *Reporter) {
	if !recordAnswer(r, o.Image) {
		return
	}
	if w, ok := c.Facts.Worker.Get(); ok {
		r.Saw("", "the worker has version %s, commit %s", w.Version, w.Commit)
	}
	if v, err := c.Facts.PluginVersion(); err == nil {
		r.Saw("", "the worker's MirrorSourceConnector has version %s", v)
	}
}

func confirmLimits(c *Case, o offsetmap.Confirmations, r *Reporter) {
	a := c.Question.Attestations
	if recordAnswer(r, o.Limits) && a.RollbackWindow != nil && a.MaxDuplicates != nil {
		r.Saw("", "attested: rollbackWindow %s, maxDuplicates %d", a.RollbackWindow.Value, a.MaxDuplicates.Value)
	}
}
