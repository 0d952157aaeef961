package workspace

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
)

// findResource names the resource of a job of the Flink Kubernetes Operator in the migration, in place
// of the job's id, which changes with every restart. It also names the kubeconfig context, so that a
// later change of the current context cannot suspend a job in another cluster.
func (n *initializer) findResource(ctx context.Context, r *assess.Result) error {
	m, given := n.m, n.FlinkResource != ""
	resource := cmp.Or(n.FlinkResource, r.Resource)
	if resource == "" {
		return nil
	}
	prefix, guessed := strings.CutSuffix(resource, "/"+flinkrest.UnknownName)
	if guessed { // by default, a job has the name of its resource
		resource = prefix + "/" + connectorName(r.JobName)
	}
	m.Flink.Resource = resource
	job := n.OperatorOf(ctx, m)
	state, err := job.State(ctx)
	if err == nil && state.Job.ID != r.JobID {
		err = fmt.Errorf("%s has job %q, but Flink runs job %s", resource, state.Job.ID, r.JobID)
	}
	switch {
	case err == nil:
		m.Kube.Context, n.found.ObservesRestart = job.API.Context(), state.GitOps == ""
	case given:
		return hint.Usagef("{set:Setup.FlinkResource}: %w", err)
	case guessed:
		m.Flink.Resource = ""
		n.Warnf("the Flink Kubernetes Operator runs this session cluster: if a FlinkSessionJob describes the job, set flink.resource to %s", r.Resource)
		return nil
	default:
		n.Warnf("the cutover suspends the job through %s, so it needs get and patch on that resource, in the cluster of kubernetes.context: %v", resource, err)
	}
	if state.GitOps != "" && n.Attest != nil && !n.Attest.AutoRestartOff {
		return hint.Usagef("{set:Setup.Attest.AutoRestartOff}: false: %s owns %s, so first turn off its sync, and then attest that", state.GitOps, resource)
	}
	if m.Flink.SavepointDir != "" {
		n.Warnf("the savepoint directory was not written, because the operator uses that of its resource")
	}
	r.Resource = resource
	m.Flink.Job, m.Flink.Name, m.Flink.SavepointDir = "", "", ""
	return nil
}
