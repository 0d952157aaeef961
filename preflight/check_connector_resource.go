package preflight

import (
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// resourceChecks cover the resource through which Strimzi owns the connector.
var resourceChecks = judges{
	checkid.ConnectorResource: connectorResource,
	checkid.ConnectorGitOps:   connectorGitOps,
}

// A ConnectorResource is the KafkaConnector or KafkaMirrorMaker2 through which Strimzi owns the
// connector. Package strimzi reads it.
type ConnectorResource struct {
	Name    string // NAMESPACE/KIND/NAME
	UID     string
	Cluster StrimziCluster // the workers on which the operator runs the connector
	State   string         // running, paused or stopped
	// Paused means that the resource's reconciliation is paused. Reconciled means that the operator
	// has acted on its current spec.
	Paused, Reconciled bool
	// Failure is the operator's message about a reconciliation that failed.
	Failure string
	// Unowned says why the operator would ignore the resource.
	Unowned string
	// OtherConfig lists the keys in which the connector's config differs from the resource's.
	OtherConfig []string
	// Generated lists the keys that the operator has added to the connector's config.
	Generated []string
	// OffsetsRequest is what an annotation asks the operator to do with the offsets: alter or reset.
	OffsetsRequest string
	// GitOps names the tool that would undo a patch.
	GitOps string
	// PatchErr is the result of a patch that was sent as a dry run.
	PatchErr error
	// These are the commands with which a person sets the state to stopped, and ends the pause.
	StopCommand, UnpauseCommand string
}

// These are the ids of the findings about [Facts.Resource].
const (
	CheckConnectorResource = checkid.ConnectorResource
	CheckConnectorGitOps   = checkid.ConnectorGitOps
)

// These are the scopes of [CheckConnectorResource] that the steps of a migration tell apart.
const (
	ResourceState    = "state"    // the resource does not say stopped
	ResourceOperator = "operator" // the operator has not acted on the resource
	ResourcePaused   = "paused"   // the reconciliation is paused, and creating the connector ends that
)

// uidScope begins the scope of the finding that records the resource in a plan.
const uidScope = "uid:"

// PlannedResource returns the UID of the resource that a plan was made with, or "".
func PlannedResource(plan *offsetmap.Plan) string {
	for _, f := range plan.Body.Findings {
		if uid, is := strings.CutPrefix(f.Scope, uidScope); is && f.Check == CheckConnectorResource {
			return uid
		}
	}
	return ""
}

// ResourceFindings runs only the checks of [Facts.Resource], and returns their blocking findings.
func (f Facts) ResourceFindings() []offsetmap.Finding {
	return blocking(resourceChecks.run(&Case{Facts: f}))
}

func connectorGitOps(c *Case, r *Reporter) {
	if c.Facts.Resource == nil || !isKnown(*c.Facts.Resource) { // connector/resource blocks on an unknown resource
		r.NotAsked()
		return
	}
	if res := valueOf(*c.Facts.Resource); res.GitOps != "" {
		r.Block(res.Name, "%s manages the resource, and would stop the connector again after the start", res.GitOps)
	} else {
		r.Saw(res.Name, "the metadata shows no such tool")
	}
}

func connectorResource(c *Case, r *Reporter) {
	if c.Facts.Resource == nil {
		r.NotAsked()
		return
	}
	if !requires(r, *c.Facts.Resource) {
		return
	}
	res := valueOf(*c.Facts.Resource)
	r.Info(uidScope+res.UID, "Strimzi owns the connector, which is started and stopped through %s", res.Name)
	r.Saw(res.Name, "the state is %s", res.State)
	switch address := c.Facts.otherWorkers(res.Cluster); {
	case res.Unowned != "":
		r.Block("cluster", "Strimzi would ignore %s, because %s", res.Name, res.Unowned)
		return
	case address != "":
		r.Block("cluster", "%s belongs to the workers of %s %s in namespace %s, but the migration's workers are at %s",
			res.Name, res.Cluster.Kind, res.Cluster.Name, res.Cluster.Namespace, address)
		return
	case len(res.OtherConfig) > 0:
		r.Block("config", "the connector's config differs from that of %s in %s: either the operator will replace it, or the resource is in another Kubernetes cluster than the workers",
			res.Name, english.List(escape.Names(res.OtherConfig), maxListed))
		return
	}
	if res.State != "stopped" {
		r.Block(ResourceState, "%s has the state %s, which the operator restores; set it to stopped: %s", res.Name, res.State, res.StopCommand)
	}
	c.reportReconciliation(res, r)
	if res.OffsetsRequest != "" {
		r.Block("offsets", "the annotation strimzi.io/connector-offsets of %s asks the operator to %s the offsets, which would replace the plan's: remove the annotation",
			res.Name, escape.Name(res.OffsetsRequest))
	}
	if res.PatchErr != nil {
		r.Block("patch", "the start could not change the resource; this account needs the verbs get and patch on it: %v", res.PatchErr)
	}
}

// reportReconciliation reports why the operator would not start the connector.
func (c *Case) reportReconciliation(res ConnectorResource, r *Reporter) {
	failure := ""
	if res.Failure != "" {
		failure = "; its status says: " + escape.Line(res.Failure)
	}
	switch {
	case res.Paused && res.Cluster.Kind == KafkaMirrorMaker2: // ending this pause may restart the workers
		r.Block("workers", "the reconciliation of %s is paused, so the operator would not start the connector; end the pause: %s",
			res.Name, res.UnpauseCommand)
	case res.Paused && c.Question.Running: // the cutover ends the pause before it stops the job
	case res.Paused:
		r.Block(ResourcePaused, "the reconciliation of %s is paused, so the operator would not start the connector; the create step ends the pause, "+
			"and so does this command once the connector exists: %s",
			res.Name, res.UnpauseCommand)
	case !res.Reconciled:
		r.Block(ResourceOperator, "the operator has not acted on the latest change of %s: wait for that, and check that the operator is running%s",
			res.Name, failure)
	case c.Facts.assumed || c.Facts.Connector.IsAbsent():
		r.Block(ResourceOperator, "the operator has acted on %s, but the workers have no connector %s%s", res.Name, c.Facts.Name, failure)
	}
}

// otherWorkers returns an address which shows that the workers are not those of the cluster, or "".
func (f Facts) otherWorkers(want StrimziCluster) string {
	is := func(c StrimziCluster) bool { return c.mayBe(want) }
	reported, likely := f.workerAddresses()
	if len(reported) > 0 {
		if slices.ContainsFunc(StrimziAt(reported...), is) {
			return ""
		}
		return reported[0]
	}
	if found := StrimziAt(likely...); len(found) > 0 && !slices.ContainsFunc(found, is) {
		return found[0].Address
	}
	return ""
}

// strimziMirror is the name of a connector of a KafkaMirrorMaker2.
var strimziMirror = regexp.MustCompile(`^.+->.+\.Mirror(?:Source|Checkpoint|Heartbeat)Connector$`)

// reportStrimzi reports the signs that Strimzi owns a connector whose resource is not named.
func (c *Case) reportStrimzi(r *Reporter) {
	reported, likely := c.Facts.workerAddresses()
	found, name := StrimziAt(slices.Concat(reported, likely)...), c.Facts.Name
	for _, one := range found {
		r.Block(one.Scope(), "the address %s shows that Strimzi runs the workers, and its operator would delete, stop or resume the connector: name the connector's resource, %s",
			one.Address, one.Resource(name))
	}
	switch {
	case len(found) > 0:
	case !strimziMirror.MatchString(name):
		r.Saw("", "no name or address follows Strimzi's patterns")
	case len(reported) > 0:
		r.Saw("", "the connector is named as in a KafkaMirrorMaker2, but the worker at %s is not Strimzi's", reported[0])
	default:
		r.Block(KafkaMirrorMaker2, "the connector %s is named as in Strimzi's KafkaMirrorMaker2, whose operator would delete, stop or resume it: name that resource", name)
	}
}

// Strimzi returns the clusters that the connector's worker and the findings of its plan show.
func (f Facts) Strimzi(plan *offsetmap.Plan) []StrimziCluster {
	reported, _ := f.workerAddresses()
	found := StrimziAt(reported...)
	for _, finding := range plan.Body.Findings {
		if m := strimziScope.FindStringSubmatch(finding.Scope); m != nil && finding.Check == checkid.ConnectorOtherController && len(found) == 0 {
			found = append(found, StrimziCluster{Kind: m[1], Name: m[2]})
		}
	}
	return found
}

var strimziScope = regexp.MustCompile(`^(` + KafkaConnect + `|` + KafkaMirrorMaker2 + `):(.+)$`)
