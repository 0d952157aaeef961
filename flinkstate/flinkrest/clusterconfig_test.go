package flinkrest_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
)

func TestConfigDeploymentReadsTheOwnerReference(t *testing.T) {
	t.Parallel()
	const owner = "name:mirror,apiVersion:flink.apache.org/v1beta1,kind:FlinkDeployment"
	for _, c := range []struct{ reference, namespace, target, want string }{
		{owner, "jobs", "embedded", "jobs/flinkdeployment/mirror"},
		{owner, "jobs", "kubernetes-session", "jobs/flinksessionjob/NAME"},
		{owner, "", "", "default/flinkdeployment/mirror"},
		{"kind:Deployment,name:other;" + owner, "jobs", "embedded", "jobs/flinkdeployment/mirror"},
		{"[{name: other, kind: Job}, {kind: FlinkDeployment, name: mirror}]", "jobs", "embedded", "jobs/flinkdeployment/mirror"},
		{"kind:Deployment,name:other", "jobs", "embedded", ""},
	} {
		config := flinkrest.Config{"kubernetes.jobmanager.owner.reference": c.reference, "kubernetes.namespace": c.namespace, "execution.target": c.target}
		if got := config.Deployment().Resource; got != c.want {
			t.Errorf("%v: the resource is %q, want %q", config, got, c.want)
		}
	}
}
