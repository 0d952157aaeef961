// Package flinkoperator stops a job through the resource of the Flink Kubernetes Operator that owns it.
// Pass a [Job] to migration.WithFlinkOperator.
//
// The operator would undo a stop through Flink's REST API at the next change of the resource. A suspend
// alone is not enough either: the JobManager stays for a day, and without high availability its next
// pod runs the job again from its first start. A Job therefore also has the JobManager removed.
//
// It needs operator 1.4 or later. The account needs get and patch on the one resource.
package flinkoperator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/kube"
)

// A Job is a FlinkDeployment in application mode, or a FlinkSessionJob.
type Job struct {
	API kube.API
	Ref kube.Ref
}

// ParseRef parses NAMESPACE/flinkdeployment/NAME or NAMESPACE/flinksessionjob/NAME.
func ParseRef(text string) (kube.Ref, error) {
	return kube.ParseRef(text, kube.FlinkDeployment, kube.FlinkSessionJob)
}

// State is what the resource says about its job.
type State struct {
	flinkrest.OwnerState
	// Job has the id of the latest run. A suspended session job has only its name.
	Job flinkrest.Job
	// Stopped means that the operator has carried out the suspend.
	Stopped bool
	// Savepoint is the final savepoint. It is empty unless the operator has suspended the job with one.
	Savepoint string
	// SavepointDir is where the operator writes savepoints. If it is empty, that is the cluster's default.
	SavepointDir string
	// JobManagerGone means that the operator has removed the JobManager of the suspended job.
	JobManagerGone bool
}

// State reads the resource. The error wraps [kube.ErrNotFound] if it does not exist.
func (j *Job) State(ctx context.Context) (State, error) {
	r, err := j.read(ctx)
	if err != nil {
		return State{}, err
	}
	s := State{
		Stopped: r.isSuspended(), JobManagerGone: r.jobManagerGone(),
		Savepoint: r.finalSavepoint(), SavepointDir: r.setting(flinkrest.SavepointDirKeys()...),
		Suspended: r.Spec.Job.State == suspended,
		GitOps:    r.Metadata.GitOpsOwner(),
	}
	s.JobManagerStays = j.hasJobManager() && !s.JobManagerGone && r.setting(shutdownTTL) != atOnce
	s.SuspendCommand = j.kubectl(j.suspension())
	if s.Job.ID = flinkrest.JobID(r.Status.Job.ID); s.Job.ID == "" {
		s.Job.Name = r.Status.Job.Name
	}
	return s, nil
}

// URL returns the address of the JobManager's Service inside the Kubernetes cluster. If the resource
// cannot be read, it returns the address that a FlinkDeployment has by default, and the error.
func (j *Job) URL(ctx context.Context) (string, error) {
	r, err := j.read(ctx)
	return fmt.Sprintf("http://%s-rest.%s:%s", cmp.Or(r.Spec.DeploymentName, j.Ref.Name), j.Ref.Namespace, cmp.Or(r.setting("rest.port"), "8081")), err
}

// hasJobManager reports whether the JobManager belongs to this job alone.
func (j *Job) hasJobManager() bool { return j.Ref.Kind == kube.FlinkDeployment }

const (
	running       = "running"
	suspended     = "suspended"
	withSavepoint = "savepoint"
	lastState     = "last-state"
	stateless     = "stateless"
)

// resource is the part of both kinds that is used.
type resource struct {
	Metadata kube.Meta `json:"metadata"`
	Spec     spec      `json:"spec"`
	Status   struct {
		ObservedGeneration int64  `json:"observedGeneration"`
		Lifecycle          string `json:"lifecycleState"`
		JobManager         string `json:"jobManagerDeploymentStatus"`
		Error              string `json:"error"`
		Job                struct {
			ID            string `json:"jobId"`
			Name          string `json:"jobName"`
			State         string `json:"state"`
			Savepoint     string `json:"upgradeSavepointPath"`
			SavepointInfo struct {
				Last struct {
					Location string `json:"location"`
				} `json:"lastSavepoint"`
			} `json:"savepointInfo"` // before operator 1.10
		} `json:"jobStatus"`
		Reconciliation struct {
			LastSpec string `json:"lastReconciledSpec"`
		} `json:"reconciliationStatus"`
	} `json:"status"`
}

type spec struct {
	DeploymentName string                     `json:"deploymentName"`
	Config         map[string]json.RawMessage `json:"flinkConfiguration"`
	Job            *jobSpec                   `json:"job"`
}

type jobSpec struct {
	State         string `json:"state,omitempty"`
	UpgradeMode   string `json:"upgradeMode,omitempty"`
	Savepoint     string `json:"initialSavepointPath,omitempty"`
	RedeployNonce int64  `json:"savepointRedeployNonce,omitempty"`
	TriggerNonce  int64  `json:"savepointTriggerNonce,omitempty"`
}

func (j *Job) read(ctx context.Context) (resource, error) {
	r, err := kube.Read[resource](ctx, j.API, j.Ref)
	if err == nil && r.Spec.Job == nil {
		err = errors.New(j.Ref.String() + " is a session cluster, which has no job of its own: name the job's FlinkSessionJob instead")
	}
	return r, err
}

// reconciled returns the job's spec as the operator has applied it, and the generation that it has seen.
func (r resource) reconciled() (jobSpec, int64) {
	var last struct {
		Spec struct {
			Job jobSpec `json:"job"`
		} `json:"spec"`
		Resource struct {
			Metadata kube.Meta `json:"metadata"`
		} `json:"resource_metadata"` // older operators have the generation only here
	}
	_ = json.Unmarshal([]byte(r.Status.Reconciliation.LastSpec), &last) // it is empty before the first deployment
	return last.Spec.Job, max(r.Status.ObservedGeneration, last.Resource.Metadata.Generation)
}

// isSuspended reports whether the job is meant to be suspended, and whether the operator has done that.
func (r resource) isSuspended() bool {
	return r.Spec.Job.State == suspended && r.Status.Lifecycle == "SUSPENDED"
}

// finalSavepoint returns "" unless the suspend wrote a savepoint. At other times, the status holds an old one.
func (r resource) finalSavepoint() string {
	if last, _ := r.reconciled(); !r.isSuspended() || r.Status.Job.State != string(flinkrest.Finished) || last.UpgradeMode != withSavepoint {
		return ""
	}
	return r.lastSnapshot()
}

// lastSnapshot returns the savepoint or checkpoint from which the operator would resume the job.
func (r resource) lastSnapshot() string {
	return cmp.Or(r.Status.Job.Savepoint, r.Status.Job.SavepointInfo.Last.Location)
}

func (r resource) jobManagerGone() bool { return r.isSuspended() && r.Status.JobManager == "MISSING" }

// setting returns the first of the keys that flinkConfiguration has, or "".
func (r resource) setting(keys ...string) string {
	for _, key := range keys {
		if value := lookUp(r.Spec.Config, key); value != "" {
			return value
		}
	}
	return ""
}

// lookUp finds a dotted key, any prefix of which may be written as a nested map.
func lookUp(config map[string]json.RawMessage, key string) string {
	var nested map[string]json.RawMessage
	if raw, found := config[key]; found && json.Unmarshal(raw, &nested) != nil {
		if text, err := strconv.Unquote(string(raw)); err == nil {
			return text
		}
		return string(raw) // a number or a boolean
	}
	for prefix, raw := range config {
		var nested map[string]json.RawMessage
		if rest, below := strings.CutPrefix(key, prefix+"."); below && json.Unmarshal(raw, &nested) == nil {
			if value := lookUp(nested, rest); value != "" {
				return value
			}
		}
	}
	return ""
}
