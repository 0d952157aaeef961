package flinkrest

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Config is the configuration of a cluster. It can hold secrets.
type Config map[string]string

// Config reads the cluster's configuration.
func (c *Client) Config(ctx context.Context) (Config, error) {
	var out []struct {
		Key   string `json:"key"`
		Value string `json:"value"`
	}
	if err := c.get(ctx, "/jobmanager/config", &out, nil); err != nil {
		return nil, err
	}
	config := make(Config, len(out))
	for _, setting := range out {
		config[setting.Key] = setting.Value
	}
	return config, nil
}

// SavepointDirKeys returns the names of the default savepoint directory, from the newest to the oldest.
func SavepointDirKeys() []string {
	return []string{"execution.checkpointing.savepoint-dir", "state.savepoints.dir", "savepoints.state.backend.fs.dir"}
}

// SavepointDirectory returns the default directory for savepoints, or "" if there is none.
func (c Config) SavepointDirectory() string {
	for _, key := range SavepointDirKeys() {
		if c[key] != "" {
			return c[key]
		}
	}
	return ""
}

// SavepointDirectory returns the cluster's default directory for savepoints, or "" if it has
// none. A stop without a directory uses this one, and ignores a job's own setting.
func (c *Client) SavepointDirectory(ctx context.Context) (string, error) {
	config, err := c.Config(ctx)
	return config.SavepointDirectory(), err
}

// A Deployment says how a cluster depends on its job. The zero value is a session cluster.
type Deployment struct {
	// Application is true in application mode, and in the per-job mode of YARN.
	Application bool
	// ExitsWithJob is true unless such a cluster is told to stay, as the Kubernetes operator does.
	ExitsWithJob bool
	// Resource is empty unless the Flink Kubernetes Operator runs the cluster. It names the FlinkDeployment
	// of an application, as NAMESPACE/flinkdeployment/NAME. A session cluster does not know its jobs'
	// resources, so it has NAMESPACE/flinksessionjob/ and then [UnknownName].
	Resource string
}

// UnknownName stands for the name of a FlinkSessionJob in [Deployment.Resource].
const UnknownName = "NAME"

// Deployment returns the deployment mode.
func (c Config) Deployment() Deployment {
	target, stays := c["execution.target"], strings.EqualFold(c["execution.shutdown-on-application-finish"], "false")
	cluster, namespace := c["kubernetes.cluster-id"], c["kubernetes.namespace"]
	// Only the operator sets this key. It tells every application to stay, also in standalone mode.
	operator := cluster != "" && namespace != "" && (c["$internal.flink.version"] != "" || stays)
	owner := c.ownerName()
	if owner != "" {
		operator = true
		cluster = owner
		namespace = cmp.Or(namespace, "default")
	}
	d := Deployment{Application: target == "embedded" || target == "yarn-per-job" || strings.HasSuffix(target, "-application") || operator && stays}
	d.ExitsWithJob = d.Application && !stays
	switch {
	case operator && d.Application, owner != "" && target == "": // without a target, nothing shows a session cluster
		d.Resource = namespace + "/flinkdeployment/" + cluster
	case operator:
		d.Resource = namespace + "/flinksessionjob/" + UnknownName
	}
	d.Resource = plainText(d.Resource)
	return d
}

// Flink writes an owner reference as "kind:a,name:b" or as YAML, with the fields in any order.
var (
	ownerKindField = regexp.MustCompile(`\bkind['"]?:\s*['"]?FlinkDeployment\b`)
	ownerNameField = regexp.MustCompile(`\bname['"]?:\s*['"]?([a-z0-9.-]+)`)
)

// ownerName returns the name of the FlinkDeployment that owns the JobManager, or "" if none is set.
func (c Config) ownerName() string {
	references := strings.FieldsFunc(c["kubernetes.jobmanager.owner.reference"], func(r rune) bool { return r == ';' || r == '}' })
	for _, reference := range references {
		if name := ownerNameField.FindStringSubmatch(reference); name != nil && ownerKindField.MatchString(reference) {
			return name[1]
		}
	}
	return ""
}

// Deployment reads the deployment mode from the cluster's configuration.
func (c *Client) Deployment(ctx context.Context) (Deployment, error) {
	config, err := c.Config(ctx)
	return config.Deployment(), err
}

// An Owner is the resource of the Flink Kubernetes Operator that a job belongs to.
type Owner struct {
	// Resource has the form of [Deployment.Resource].
	Resource string
	// State is absent if only the cluster's configuration shows the owner.
	State offsetmap.Fact[OwnerState]
}

// OwnerState is what a resource asks the operator to do with its job.
type OwnerState struct {
	Suspended bool
	// JobManagerStays means that the job has its own JobManager, which a suspend leaves in place.
	JobManagerStays bool
	// GitOps names the tool that would undo a change of the resource. It is empty if there is none.
	GitOps string
	// SuspendCommand suspends the job with a savepoint, and has its JobManager removed.
	SuspendCommand string
}
