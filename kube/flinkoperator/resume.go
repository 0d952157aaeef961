package flinkoperator

import (
	"context"
	"encoding/json"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// ResumeCommand returns the kubectl command that runs the suspended job again from a savepoint, or
// without state if savepoint is empty. It restores the settings that the suspend has replaced.
//
// For the savepoint of the suspend, the command is a patch, and an upgradeMode of stateless is not restored.
// For any other savepoint, it is a patch only for a FlinkDeployment whose CRD has savepointRedeployNonce, which
// ResumeCommand tests with a dry run. Otherwise the command recreates the resource, and needs the permissions delete and create.
func (j *Job) ResumeCommand(ctx context.Context, savepoint string) string {
	r, _ := j.read(ctx) // a resource that cannot be read keeps its settings, and is recreated
	p := r.resumption()
	switch job := &p.Spec.Job; {
	case savepoint == "":
		job.UpgradeMode = stateless
	case r.Spec.Job == nil || savepoint != r.finalSavepoint():
		return j.redeployCommand(ctx, r, savepoint)
	case job.UpgradeMode == "" || job.UpgradeMode == stateless: // the operator would ignore the savepoint
		job.UpgradeMode = withSavepoint
	}
	return j.kubectl(p)
}

// redeployCommand returns the command for another savepoint than that of the suspend. A CRD from before operator 1.8
// drops savepointRedeployNonce without an error, even under a newer operator, and the operator then ignores the path.
func (j *Job) redeployCommand(ctx context.Context, r resource, savepoint string) string {
	if r.Spec.Job == nil || !j.hasJobManager() { // a suspended session job has no job id, so the operator fails to redeploy it
		return j.recreateCommand(r, savepoint)
	}
	p := r.resumption()
	p.Spec.Job.Savepoint = savepoint
	p.Spec.Job.RedeployNonce = r.Spec.Job.RedeployNonce + 1
	trial := p.encode()
	trial.DryRun = true
	var admitted struct {
		Spec struct{ Job jobSpec }
	}
	text, _ := j.API.Patch(ctx, j.Ref, trial) // after a failure, the nonce is not known to work
	if json.Unmarshal(text, &admitted) != nil || admitted.Spec.Job.RedeployNonce != p.Spec.Job.RedeployNonce {
		return j.recreateCommand(r, savepoint)
	}
	return j.kubectl(p)
}

// recreateCommand relies on the first deployment of a resource, which restores initialSavepointPath in every
// upgradeMode. Nothing is deleted unless the API server admits the patch. The patch names the resource's
// uid, so a second run cannot rewind the resumed job.
func (j *Job) recreateCommand(r resource, savepoint string) string {
	p := r.resumption()
	p.Metadata.UID = r.Metadata.UID
	p.Spec.Job.Savepoint = savepoint
	command := j.kubectl(p) + " --dry-run=server -o json | kubectl replace --force -f -"
	if name := j.API.Context(); name != "" {
		command += " --context " + escape.Argument(name)
	}
	return command
}

// resumption returns the patch that runs the job again with the settings from before the suspend.
func (r resource) resumption() patch {
	var p patch
	if text, kept := r.Metadata.Annotations[beforeSuspend]; kept && json.Unmarshal([]byte(text), &p.Spec) == nil {
		p.Metadata.Annotations = map[string]*string{beforeSuspend: nil}
	} else if r.setting(shutdownTTL) == atOnce {
		p.Spec.Config = map[string]*string{shutdownTTL: nil}
	}
	p.Spec.Job.State = running
	return p
}
