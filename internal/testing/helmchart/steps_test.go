//go:build kubernetes && linux

package helmchart

import (
	"maps"
	"regexp"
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
		Tasks     []struct {
			State  string
			Worker string `json:"worker_id"`
		}
	}
}

// connectors returns the connectors of workers without TLS.
func (r *release) connectors() map[string]connector {
	r.t.Helper()
	path := "/api/v1/namespaces/" + r.namespace + "/services/" + r.name + "-connect:rest/proxy/connectors?expand=status&expand=info"
	return get[map[string]connector](r, "--raw '"+path+"'")
}

// requireConnector requires a state of a connector, and returns the connector.
func (r *release) requireConnector(name, state string) connector {
	r.t.Helper()
	c := r.connectors()[name]
	if c.Status.Connector.State != state {
		r.t.Fatalf("connector %s is %+v, want it %s", name, c.Status, state)
	}
	return c
}

func (r *release) requireConfig(name string, want map[string]string) {
	r.t.Helper()
	if got := r.connectors()[name].Info.Config; !maps.Equal(got, want) {
		r.t.Errorf("connector %s has the config %v, want %v", name, got, want)
	}
}

// watcherPods returns the pods of the watching process, as [release.objects] does.
func (r *release) watcherPods() []string {
	r.t.Helper()
	return r.objects("pods -l flink-mm2/step=follow")
}

// requireLiveWatcher sends the request of the liveness probe. The kubelet would act only after two minutes.
func (r *release) requireLiveWatcher() {
	r.t.Helper()
	pod := strings.Split(r.watcherPods()[0], "/")[1]
	path := r.shell("kubectl get pod " + pod + " -o jsonpath={.spec.containers[0].livenessProbe.httpGet.path}")
	r.shell("kubectl get --raw '/api/v1/namespaces/" + r.namespace + "/pods/" + pod + ":9464/proxy" + path + "'")
}

// awaitSetting waits until the watching process has given a connector a setting, and has nothing left to apply.
func (r *release) awaitSetting(name, key, value string) {
	r.t.Helper()
	await(r.t, key+"="+value+" in connector "+name, func() bool { return r.connectors()[name].Info.Config[key] == value })
	r.awaitSettled(name)
}

// awaitSettled waits for a later round in which the connector is proven, and is as the values say.
func (r *release) awaitSettled(name string) {
	r.t.Helper()
	earlier := r.status(name)
	await(r.t, name+" to be proven and settled", func() bool {
		status := r.status(name)
		return status != earlier && strings.Contains(status, "stage: proven") && !unsettled.MatchString(status)
	})
}

var unsettled = regexp.MustCompile(`(?m)^(problem|pending|not applied|refused|next):`)

// rollBack makes the one commit of a rollback, and returns its result and the savepoint for Flink.
func (r *release) rollBack(name string) (result, savepoint string) {
	r.t.Helper()
	r.commit("migrations: {%s: {rollback: {by: li}}}", name).want(name + "/rollback")
	result = r.awaitStatus(name+".rollback", "has succeeded")
	return result, r.find(result, `start the Flink job from savepoint (\S+)`)
}

// rewriteTarget returns the directory that the log of a rollback proposes for the new savepoint.
func (r *release) rewriteTarget(log string) (proposed, path string) {
	r.t.Helper()
	proposed = r.find(log, `--rewrite-savepoint (file:\S+)`)
	return proposed, strings.TrimPrefix(proposed, "file:")
}
