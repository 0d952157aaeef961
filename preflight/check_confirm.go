package preflight

import (
	"regexp"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// confirmChecks are the points that a person must confirm before a migration.
// [offsetmap.Attestations.Check] reports a missing answer. These checks compare each answer
// with the observed state where possible, and record both.
var confirmChecks = judges{
	checkid.ConfirmFlinkVersions:     confirmFlinkVersions,
	checkid.ConfirmSinkEvidence:      confirmSinkEvidence,
	checkid.ConfirmClustersAndTopics: confirmClusters,
	checkid.ConfirmTargetNames:       confirmTargetNames,
	checkid.ConfirmImage:             confirmImage,
	checkid.ConfirmKubernetes:        confirmKubernetes,
	checkid.ConfirmLimits:            confirmLimits,
}

// recordAnswer records the answer, if there is one.
func recordAnswer[T any](r *Reporter, a *offsetmap.Attestation[T]) bool {
	if a != nil {
		r.Saw("", "answered by %s: %v", a.By, a.Value)
	}
	return a != nil
}

func confirmFlinkVersions(c *Case, r *Reporter) {
	if !recordAnswer(r, c.Question.Attestations.Confirm.FlinkVersions) {
		return
	}
	if v := c.Question.MetadataVersion; v != 0 {
		r.Saw("", "the snapshot has metadata version %d", v)
	}
	if s, ok := c.flink().Server.Get(); ok {
		r.Saw("", "Flink's server has version %s", s.FlinkVersion)
	}
}

func confirmSinkEvidence(c *Case, r *Reporter) {
	if g := c.Question.Attestations.SinkGuarantee; recordAnswer(r, c.Question.Attestations.Confirm.SinkEvidence) && g != nil {
		r.Saw("", "the sink's guarantee is attested as %s", g.Value)
	}
}

func confirmClusters(c *Case, r *Reporter) {
	a := c.Question.Attestations.Confirm.ClustersAndTopics
	if !recordAnswer(r, a) {
		return
	}
	for side, read := range collect.InOrder(map[string]offsetmap.Fact[Cluster]{"source": c.Facts.Source, "target": c.Facts.Target}) {
		switch cluster, ok := read.Get(); {
		case !ok: // source/unknown or target/unknown blocks
		case hasWord(a.Value, cluster.ClusterID):
			r.Saw(side, "the answer names the id %s", cluster.ClusterID)
		case a.Value != "":
			r.Block(side, "the %s brokers belong to cluster %s, but the confirmation by %s does not contain that id: %q",
				side, cluster.ClusterID, a.By, a.Value)
		}
	}
}

// hasWord reports whether the text contains the id as a whole word.
func hasWord(text, id string) bool {
	found, _ := regexp.MatchString(`(^|[^\w-])`+regexp.QuoteMeta(id)+`($|[^\w-])`, text) // fails only if the id is not UTF-8
	return found && id != ""
}

func confirmTargetNames(c *Case, r *Reporter) {
	policy, named := c.policy.Get()
	a := c.Question.Attestations.Confirm.TargetNames
	if !recordAnswer(r, a) || !named { // config/replication-policy or connector/absent blocks
		return
	}
	is, class := targetNames(policy, c.Facts.Topics), "DefaultReplicationPolicy"
	if policy.HasRoutes() {
		class = "RegexRouter"
	} else if policy.Identity {
		class = "IdentityReplicationPolicy"
	}
	r.Saw("", "the connector names the target topics with %s", class)
	v := a.Value
	valid := v == offsetmap.SameNames || v == offsetmap.PrefixedNames || v == offsetmap.RenamedNames
	if valid && v != is {
		r.Block("replication.policy.class", "targetNames is %s (confirmed by %s), but the connector's %s produces %s names", v, a.By, class, is)
	}
}

func confirmImage(c *Case, r *Reporter) {
	if !recordAnswer(r, c.Question.Attestations.Confirm.Image) {
		return
	}
	if w, ok := c.Facts.Worker.Get(); ok {
		r.Saw("", "the worker has version %s, commit %s", w.Version, w.Commit)
	}
	if v, err := c.Facts.PluginVersion(); err == nil {
		r.Saw("", "the worker's MirrorSourceConnector has version %s", v)
	}
}

func confirmLimits(c *Case, r *Reporter) {
	a := c.Question.Attestations
	if recordAnswer(r, a.Confirm.Limits) && a.RollbackWindow != nil && a.MaxDuplicates != nil {
		r.Saw("", "attested: rollbackWindow %s, maxDuplicates %d", a.RollbackWindow.Value, a.MaxDuplicates.Value)
	}
}

func confirmKubernetes(c *Case, r *Reporter) {
	recordAnswer(r, c.Question.Attestations.Confirm.Kubernetes)
}
