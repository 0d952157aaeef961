//go:build kubernetes && linux

package helmchart

import (
	"slices"
	"strings"
)

// This file has the steps that several scenarios share.

// What the logs say when a step has done its work.
const (
	cutoverProven = "The cutover is done and proven."
	watchProven   = "proven: 4 partitions"
	alreadyDone   = "there is nothing left to do"
	refusedRepeat = "nothing was changed"
)

// startCopy starts the load on a new topic, and the Flink job copy-TOPIC.
func (r *release) startCopy(topic string) *records {
	copied := startRecords(r.t, r.servers.Lab, topic)
	r.servers.startJob(r.t, topic, "")
	copied.count(r.t)
	return copied
}

func (r *release) resumeFlink(copied *records, savepoint string) {
	r.servers.startJob(r.t, copied.topic, "file://"+savepoint)
	copied.count(r.t)
}

// restartWorkers replaces the pods of a Deployment or a StatefulSet.
func (r *release) restartWorkers(kind string) {
	before, workers := r.workers(), kind+"/"+r.name+"-connect"
	r.shell("kubectl rollout restart " + workers + " && kubectl rollout status " + workers)
	await(r.t, "the old workers to end", func() bool {
		return !slices.ContainsFunc(r.workers(), func(pod string) bool { return slices.Contains(before, pod) })
	})
}

// connector is what Connect's REST API says about a connector.
type connector struct {
	Info   struct{ Config map[string]string }
	Status struct {
		Connector struct{ State string }
		Tasks     []struct{ State string }
	}
}

// requireConnector requires a state of a connector on workers without TLS, and returns the connector.
func (r *release) requireConnector(name, state string) connector {
	r.t.Helper()
	path := "/api/v1/namespaces/" + r.namespace + "/services/" + r.name + "-connect:rest/proxy/connectors?expand=status&expand=info"
	c := get[map[string]connector](r, "--raw '"+path+"'")[name]
	if c.Status.Connector.State != state {
		r.t.Fatalf("connector %s is %+v, want it %s", name, c.Status, state)
	}
	return c
}

// rewriteTarget returns the directory that the log of a rollback proposes for the new savepoint.
func (r *release) rewriteTarget(log string) (proposed, path string) {
	r.t.Helper()
	proposed = r.find(log, `--rewrite-savepoint (file:\S+)`)
	return proposed, strings.TrimPrefix(proposed, "file:")
}
