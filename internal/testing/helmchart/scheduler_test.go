//go:build kubernetes && linux

package helmchart

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

// crowd is a release whose approvals do not all fit on the node of its volume.
type crowd struct {
	*release
	copies map[string]*records
	flink  map[string]*flinktest.Cluster
	names  []string // of the entries that are approved together
}

const approvedTogether = 20

// runOnSeveralNodes uses in-memory Flink jobs on the real brokers, and further Node objects, which the scheduler takes for real ones.
func runOnSeveralNodes(t *testing.T, n *tenant) {
	c := &crowd{release: n.newRelease(t, "crowd", root+"/chart", loginListener), copies: map[string]*records{}, flink: map[string]*flinktest.Cluster{}}
	c.sync = strings.ReplaceAll(kubectlSync, "RELEASE", c.name)
	stage(t, "the drafts, one cutover and one halt", c.prepare)
	stage(t, "a rollback beside the waiting approvals, on the cordoned node", c.rollBackInTheCrowd)
	stage(t, "the end of the pause, and the approvals", c.finishApprovals)
	stage(t, "the other methods of a rollback", c.tryOtherMethods)
	stage(t, "the watching process on a dead node", c.leaveDeadNode)
	c.requireNoFailedJob()
}

func (c *crowd) add(name string) {
	c.copies[name] = startRecords(c.t, c.servers.Lab, name)
	flink, err := flinktest.NewCluster(c.t.Context(), flinktest.Config{
		Name: name, Topics: []string{name}, SavepointDir: "file://" + savepointDir,
		Source: []string{c.servers.Source.Bootstrap}, Target: []string{c.servers.Target.Bootstrap},
		Listen: func(network, _ string) (net.Listener, error) {
			return new(net.ListenConfig).Listen(c.t.Context(), network, nodeAddress+":0")
		},
	})
	must(c.t, err)
	c.t.Cleanup(flink.Close)
	c.flink[name] = flink
	c.edit("migrations: {%s: {flink: {rest: %q, job: %[1]s}}}", name, flink.URL)
}

func (c *crowd) prepare() {
	// Six Jobs fill the node's two cores, or any number that it has.
	cores := c.find(c.shell("kubectl get node/node -o jsonpath={.status.allocatable.cpu}"), `^(\d+)$`)
	c.edit(`{migrations: {orders: null}, images: {runbook: %s}, followEvery: 30s, window: 500ms, workers: {replicas: 1}}`, runbookImage)
	c.edit("jobs: {resources: {requests: {cpu: %s}}}", c.shell("echo $(("+cores+" * 1000 / 7))m"))
	for i := range approvedTogether {
		c.names = append(c.names, fmt.Sprintf("copy%02d", i))
	}
	for _, name := range append([]string{"first", "halted"}, c.names...) {
		c.add(name)
	}
	c.edit("migrations: {first: {window: 0s}}") // so that its draft has a warning to explain
	draft := c.apply(c.sync).log("first/draft")
	check := c.find(draft, `(?mi)^warn\w*\s+([a-z]+/[a-z-]+)`)
	c.says(c.follow(draft, "explain", "CHECK", check).want("first/explain"), check)
	c.edit("migrations: {first: {step: null}}")
	c.says(c.follow(c.status("first.draft"), "approve").want("first/approve"), cutoverProven)
	c.commit("migrations: {halted: {step: cutover --no-start}}").want("halted/cutover")
}

// pods returns "PHASE NODE" for each pod of a step that has not ended.
func (c *crowd) pods(step string) []string {
	text := c.shell("kubectl get pods -l flink-mm2/step=" + step + " --field-selector status.phase!=Succeeded" +
		` -o jsonpath='{range .items[*]}{.status.phase}:{.spec.nodeName} {end}'`)
	return strings.Fields(text)
}

func (c *crowd) rollBackInTheCrowd() {
	for _, name := range c.names {
		c.take(c.status(name+".draft"), "approve")
	}
	c.shell(c.sync)
	await(c.t, "the approvals to fill the node", func() bool {
		pods := c.pods("approve")
		return len(pods) == approvedTogether && slices.Contains(pods, "Running:node") && !slices.Contains(pods, "Pending:node")
	})
	removeNodes := c.addNodes("spare-1", "spare-2")
	c.shell("kubectl cordon node")
	pods := c.pods("approve")
	c.t.Logf("the approvals' pods: %q", pods)
	if !slices.Contains(pods, "Pending:") || strings.Contains(fmt.Sprint(pods), "spare") {
		c.t.Fatal("want some approvals to wait for room, and none away from the volume")
	}

	c.edit("migrations: {first: {rollback: {by: li}}}")
	c.shell(c.sync)
	result := c.awaitStatus("first.rollback", "has succeeded")
	must(c.t, c.flink["first"].Restore(c.t.Context(), c.find(result, `start the Flink job from savepoint (\S+)`)))
	c.copies["first"].count(c.t)

	c.shell("kubectl uncordon node")
	removeNodes()
}

// leaveDeadNode moves the watching process to a node that becomes unreachable, and never confirms the end of a pod.
func (c *crowd) leaveDeadNode() {
	removeNodes := c.addNodes("dead")
	c.shell("kubectl cordon node")
	c.shell("kubectl delete pod -l flink-mm2/step=follow")
	await(c.t, "the watching process to be scheduled to another node", func() bool { return slices.Contains(c.pods("follow"), "Pending:dead") })
	c.shell("kubectl uncordon node")
	c.shell(`kubectl patch node dead --subresource=status --type=merge -p '{"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}'`)
	await(c.t, "the watching process to leave the dead node", func() bool { return slices.Contains(c.pods("follow"), "Running:node") })

	c.commit("followEvery: 20s") // a change of the pod must not wait for the old one either
	c.shell("kubectl rollout status deployment/crowd-watch --timeout=2m")
	removeNodes()
}

// addNodes adds Node objects that are ready, and on which no pod ever runs.
func (c *crowd) addNodes(names ...string) (remove func()) {
	const room = `{"cpu": "16", "memory": "64Gi", "pods": "110"}`
	for _, name := range names {
		must(c.t, c.Apply(c.t.Context(), fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {kubernetes.io/hostname: %[1]s}}}", name)))
		c.shell(fmt.Sprintf(`kubectl patch node %s --subresource=status --type=merge -p '{"status": {"capacity": %s, "allocatable": %[2]s,
"conditions": [{"type": "Ready", "status": "True"}]}}'`, name, room))
		await(c.t, "node "+name+" to take pods", func() bool { return c.shell("kubectl get node "+name+" -o jsonpath={.spec.taints}") == "" })
	}
	return func() {
		c.shell("kubectl delete node " + strings.Join(names, " "))
		for _, name := range names {
			c.shell("kubectl delete pods --force --field-selector spec.nodeName=" + name)
		}
	}
}

func (c *crowd) finishApprovals() {
	for _, name := range c.names {
		if !c.flink[name].Running() {
			c.t.Errorf("job %s was stopped during the pause of another", name)
		}
	}
	c.take(c.status("halted.step"), "approve")
	c.shell(c.sync)
	c.awaitStatus("halted.approve", "has succeeded")
	await(c.t, "half of the approvals", func() bool { return len(c.pods("approve")) <= approvedTogether/2 })
	ended := c.apply(c.sync)
	for _, name := range append([]string{"halted"}, c.names...) {
		c.says(ended.log(name+"/approve"), cutoverProven)
		c.copies[name].count(c.t)
		if name != c.names[0] && name != c.names[1] {
			c.copies[name].pause()
		}
	}
}

// tryOtherMethods follows the remaining hints of a rollback.
func (c *crowd) tryOtherMethods() {
	stop := func(name string) string {
		return c.commit("migrations: {%s: {step: rollback}}", name).want(name + "/rollback")
	}
	c.says(c.follow(stop(c.names[0]), "rollback --form").want(c.names[0]+"/rollback"), "class FlinkMM2Boundary")

	// The comparison ends at the rollback offsets, although the source has later records.
	name := c.names[1]
	c.says(stop(name), "has found no gap on the target")
	comparison := c.commit("migrations: {%s: {step: watch --within 1m}}", name).log(name + "/watch")
	c.says(comparison, "rolled back (records: proven)", "missing 0, altered 0, out of order 0, duplicates 0")
	status := c.says(c.commit("migrations: {%s: {step: status}}", name).want(name+"/status fails"), "rolled-back", "nothing has been copied")
	c.shell("kubectl delete job -l flink-mm2/step=status") // no other Job may fail
	again := c.follow(status, "rollback").want(name + "/rollback")
	c.says(c.follow(again, "rollback --commit-group", "GROUP", "resume-"+name).want(name+"/rollback"), "committed and read back")
	c.says(c.commit("step: status").want("status"), "first", "halted", name)
}
