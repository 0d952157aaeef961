package flinkoperator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/kube"
)

// The operator applies a change of these keys without restarting the job.
const (
	shutdownTTL       = "kubernetes.operator.jm-deployment.shutdown-ttl"
	drain             = "kubernetes.operator.job.drain-on-savepoint-deletion" // it also applies to a suspend
	lastStateFallback = "kubernetes.operator.job.upgrade.last-state-fallback.enabled"

	atOnce = "0 s"
)

// beforeSuspend is the annotation that holds the values which a suspend has replaced, as a specPatch.
const beforeSuspend = "flinkmm2/before-suspend"

const (
	pollEvery = 100 * time.Millisecond
	// suspendWithin is above Flink's default checkpoint timeout, for which the operator waits.
	suspendWithin = 11 * time.Minute
	removeWithin  = 5 * time.Minute
)

// ErrNotSuspended means that the resource's state is running, so the operator will not stop the job later.
// Only Flink can say whether a failed attempt has stopped it.
var ErrNotSuspended = errors.New("the resource is not suspended")

// patch is a JSON merge patch, in which nil removes a key.
type patch struct {
	Metadata struct {
		UID             string             `json:"uid,omitempty"`
		ResourceVersion string             `json:"resourceVersion,omitempty"`
		Annotations     map[string]*string `json:"annotations,omitempty"`
	} `json:"metadata,omitzero"`
	Spec specPatch `json:"spec"`
}

type specPatch struct {
	Job    jobSpec            `json:"job,omitzero"`
	Config map[string]*string `json:"flinkConfiguration,omitempty"`
}

func (p patch) encode() kube.Patch {
	body, _ := json.Marshal(p) //nolint:errchkjson // it has only strings and numbers
	return kube.Patch{Body: body}
}

// kubectl returns the command with which a person applies a patch.
func (j *Job) kubectl(p patch) string { return kube.Kubectl(j.API.Context(), j.Ref, p.encode()) }

// suspension returns the change that ends the job for good, with a savepoint that can be restored.
func (j *Job) suspension() patch {
	p := patch{Spec: specPatch{
		Job:    jobSpec{State: suspended, UpgradeMode: withSavepoint},
		Config: map[string]*string{drain: new("false"), lastStateFallback: new("false")},
	}}
	if j.hasJobManager() {
		p.Spec.Config[shutdownTTL] = new(atOnce)
	}
	return p
}

// suspensionOf returns the patch that suspends this version of the resource, and keeps the values that it replaces.
func (j *Job) suspensionOf(r resource) patch {
	p := j.suspension()
	p.Metadata.ResourceVersion = r.Metadata.ResourceVersion
	if _, kept := r.Metadata.Annotations[beforeSuspend]; kept { // an earlier suspend was withdrawn
		return p
	}
	before := specPatch{Job: jobSpec{UpgradeMode: cmp.Or(r.Spec.Job.UpgradeMode, stateless)}, Config: map[string]*string{}}
	for key := range p.Spec.Config {
		before.Config[key] = nil
		if _, flat := r.Spec.Config[key]; flat {
			before.Config[key] = new(r.setting(key))
		}
	}
	text, _ := json.Marshal(before) //nolint:errchkjson // it has only strings
	p.Metadata.Annotations = map[string]*string{beforeSuspend: new(string(text))}
	return p
}

// CheckSuspend tests that the account may suspend a running job, and that the operator can take its
// savepoint. cluster is the JobManager's configuration, which includes the operator's defaults.
// CheckSuspend changes nothing.
func (j *Job) CheckSuspend(ctx context.Context, job flinkrest.JobID, cluster flinkrest.Config) error {
	r, err := j.sendSuspend(ctx, job, true)
	const missing = "the operator suspends a job with a savepoint only if it has %s: add that key to spec.flinkConfiguration of %s, which restarts the job"
	const checkpointDir, olderName = "execution.checkpointing.dir", "state.checkpoints.dir"
	switch {
	case err != nil:
		return err
	case r.setting(flinkrest.SavepointDirKeys()...)+cluster.SavepointDirectory() == "":
		return fmt.Errorf(missing, "state.savepoints.dir", j.Ref)
	case cmp.Or(r.Spec.Job.UpgradeMode, stateless) == stateless && r.setting(checkpointDir, olderName)+cluster[checkpointDir]+cluster[olderName] == "":
		return fmt.Errorf(missing, olderName, j.Ref)
	}
	return nil
}

// checkRuns requires that the resource runs this job, and that the operator has nothing else to do.
func (j *Job) checkRuns(r resource, job flinkrest.JobID) error {
	s := r.Status
	switch _, seen := r.reconciled(); {
	case !strings.EqualFold(s.Job.ID, string(job)):
		return fmt.Errorf("%s has job %q, but Flink runs job %s: check the resource's name, the kubeconfig context and Flink's address", j.Ref, s.Job.ID, job)
	case r.Spec.Job.State == suspended:
		return fmt.Errorf("%s is suspended, but job %s runs: wait if the suspend is in progress. "+
			"Otherwise a new JobManager has started the job again, and the operator cannot take its savepoint", j.Ref, job)
	case s.Lifecycle == "":
		return fmt.Errorf("%s has no status.lifecycleState: upgrade the operator and its CRDs to 1.4 or later", j.Ref)
	case s.Lifecycle == "ROLLED_BACK":
		return fmt.Errorf("%s is ROLLED_BACK, so a resumed job would get the spec that has failed: undo the last change of its spec. "+
			"The job keeps running if the spec equals status.reconciliationStatus.lastStableSpec again", j.Ref)
	case seen < r.Metadata.Generation: // FLINK-36890
		savepoint := patch{Spec: specPatch{Job: jobSpec{TriggerNonce: r.Spec.Job.TriggerNonce + 1}}}
		return fmt.Errorf("the operator has not applied the latest change of %s: check that the operator runs, and that status.error is empty. "+
			"Operator 1.10.0 does not confirm a change that needs no restart. It confirms the change when it takes a savepoint:\n  %s",
			j.Ref, j.kubectl(savepoint))
	case s.Lifecycle != "STABLE" || s.Job.State != string(flinkrest.Running):
		return fmt.Errorf("%s is %s with a job that is %s: wait until it is STABLE and RUNNING", j.Ref, s.Lifecycle, s.Job.State)
	}
	return nil
}

// sendSuspend checks the resource and patches it, and repeats both if the operator has written the
// status in between. It returns the resource from before the patch.
func (j *Job) sendSuspend(ctx context.Context, job flinkrest.JobID, dryRun bool) (r resource, err error) {
	for range 10 {
		if r, err = j.read(ctx); err == nil {
			err = j.checkRuns(r, job)
		}
		if err != nil {
			return r, unsentError{err}
		}
		request := j.suspensionOf(r).encode()
		request.DryRun = dryRun
		if _, err = j.API.Patch(ctx, j.Ref, request); err == nil {
			break
		}
		// The response may be lost. A client that then repeats the request conflicts with its own patch.
		switch after, readErr := j.read(ctx); {
		case !dryRun && readErr == nil && after.Spec.Job.State == suspended:
			return r, nil
		case !errors.Is(err, kube.ErrConflict):
			return r, err
		case readErr != nil: // it must not wrap kube.ErrRefused
			return r, fmt.Errorf("%s could not be read after a conflict: %s", j.Ref, readErr.Error())
		}
	}
	return r, err
}

// unsentError is a failure before a patch was sent.
type unsentError struct{ error }

func (e unsentError) Unwrap() error { return e.error }

// Suspend has the operator stop the job with a savepoint and remove its JobManager. It returns the
// savepoint as soon as the job has stopped.
//
// If the operator reports a failure, or does nothing for 11 minutes, Suspend sets the state to running
// again, because the operator could otherwise stop the job after the cutover has ended. The error
// then wraps [ErrNotSuspended]. After any other error, call [Job.AwaitSuspend].
func (j *Job) Suspend(ctx context.Context, job flinkrest.JobID) (savepoint string, err error) {
	before, err := j.sendSuspend(ctx, job, false)
	if errors.Is(err, kube.ErrRefused) || errors.As(err, new(unsentError)) {
		return "", fmt.Errorf("%w: %w", ErrNotSuspended, err)
	} else if err != nil {
		return "", err
	}
	return j.awaitSuspend(ctx, before)
}

// AwaitSuspend continues a [Job.Suspend] that was interrupted. The error wraps [flinkrest.ErrNoSuchStop] if
// the resource's state is not suspended.
func (j *Job) AwaitSuspend(ctx context.Context) (savepoint string, err error) {
	r, err := j.read(ctx)
	if err != nil {
		return "", err
	}
	if r.Spec.Job.State != suspended {
		return "", fmt.Errorf("%w: %s is not suspended", flinkrest.ErrNoSuchStop, j.Ref)
	}
	return j.awaitSuspend(ctx, r)
}

// awaitSuspend ignores the error that the resource had before, which can be old and harmless.
func (j *Job) awaitSuspend(ctx context.Context, before resource) (string, error) {
	for deadline := time.Now().Add(suspendWithin); ; {
		r, err := j.read(ctx)
		late := time.Now().After(deadline)
		switch {
		case err != nil && late, errors.Is(err, kube.ErrNotFound):
			return "", err
		case err != nil:
		case r.finalSavepoint() != "":
			return r.finalSavepoint(), nil
		case r.isSuspended():
			return "", j.suspendedWithoutSavepoint(r)
		case r.Spec.Job.State != suspended:
			return "", fmt.Errorf("%w: %s has set the state of %s to running again", ErrNotSuspended, cmp.Or(r.Metadata.GitOpsOwner(), "another user"), j.Ref)
		case late, r.Status.Error != "" && r.Status.Error != before.Status.Error:
			p := j.withdrawal(r)
			p.Metadata.ResourceVersion = r.Metadata.ResourceVersion
			if _, err := j.API.Patch(ctx, j.Ref, p.encode()); !errors.Is(err, kube.ErrConflict) {
				return "", j.withdrawn(r, err)
			}
		}
		if err := ctxtime.Sleep(ctx, pollEvery); err != nil {
			return "", err
		}
	}
}

// suspendedWithoutSavepoint returns the error that says how to resume such a job with its state.
func (j *Job) suspendedWithoutSavepoint(r resource) error {
	const format = "the operator has suspended %s without a savepoint, so nothing is being copied: %s\n  %s"
	last, _ := r.reconciled()
	hasSnapshot := last.UpgradeMode == withSavepoint && r.lastSnapshot() != ""
	if hasSnapshot || last.UpgradeMode == lastState {
		return fmt.Errorf(format, j.Ref, "resume the job with", j.kubectl(j.withdrawal(r)))
	}
	return fmt.Errorf(format, j.Ref, "replace SAVEPOINT with the job's latest checkpoint or savepoint, and resume the job with",
		j.recreateCommand(r, "SAVEPOINT"))
}

// withdrawal takes a suspend back. It keeps upgradeMode: if the operator stops the job at this very
// moment, it must restart the job from that savepoint.
func (j *Job) withdrawal(r resource) patch {
	p := r.resumption()
	p.Metadata.Annotations = nil
	p.Spec.Job.UpgradeMode = withSavepoint
	return p
}

func (j *Job) withdrawn(r resource, patchErr error) error {
	why := fmt.Sprintf("the operator has not suspended %s within %s", j.Ref, suspendWithin)
	if r.Status.Error != "" {
		why = fmt.Sprintf("the operator could not suspend %s: %s", j.Ref, escape.Line(r.Status.Error))
	}
	if patchErr != nil {
		return fmt.Errorf("%s. It keeps trying, because the suspend could not be withdrawn: %w", why, patchErr)
	}
	return fmt.Errorf("%w: %s. The resource's state is running again, and its upgradeMode stays savepoint", ErrNotSuspended, why)
}

// RemoveJobManager asks the operator to remove the JobManager of a suspended job, unless that has been
// asked for. It does nothing for a session job, or if the resource has been deleted.
func (j *Job) RemoveJobManager(ctx context.Context) error {
	s, err := j.State(ctx)
	if err == nil && s.Suspended && s.JobManagerStays {
		_, err = j.API.Patch(ctx, j.Ref, patch{Spec: specPatch{Config: map[string]*string{shutdownTTL: new(atOnce)}}}.encode())
	}
	if errors.Is(err, kube.ErrNotFound) {
		return nil
	}
	return err
}

// AwaitRemoval waits for up to five minutes until the operator has removed the JobManager. It returns at
// once if the job is not suspended.
func (j *Job) AwaitRemoval(ctx context.Context) error {
	for deadline := time.Now().Add(removeWithin); j.hasJobManager(); {
		switch s, err := j.State(ctx); {
		case errors.Is(err, kube.ErrNotFound), err == nil && (s.JobManagerGone || !s.Suspended):
			return nil
		case time.Now().After(deadline):
			return errors.Join(fmt.Errorf("the operator has not removed the JobManager of %s within %s, "+
				"and its next pod would run the job again: check that the operator runs", j.Ref, removeWithin), err)
		}
		if err := ctxtime.Sleep(ctx, 2*pollEvery); err != nil {
			return err
		}
	}
	return nil
}
