package kubernetes

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

// These tests edit one values file without apply, run each Job that is new, and follow the hints in the logs.

// wantSetting checks a setting of a connector.
func (r *release) wantSetting(connector, key, want string) {
	r.t.Helper()
	if got := r.setting(connector, key); got != want {
		r.t.Fatalf("connector %s has %s=%s, want %s", connector, key, got, want)
	}
}

func (r *release) setting(connector, key string) string {
	r.t.Helper()
	config, err := r.workers().Config(r.t.Context(), connector)
	must(r.t, err)
	return config[key]
}

func (r *release) workers() *connectrest.Client {
	r.t.Helper()
	workers, err := connectrest.New(r.Worker.URL)
	must(r.t, err)
	r.t.Cleanup(workers.CloseIdleConnections)
	return workers
}

// wantRunning checks whether a Flink job runs.
func (r *release) wantRunning(flink *flinktest.Cluster, want bool) {
	r.t.Helper()
	if flink.Running() != want {
		r.t.Fatalf("the Flink job runs: %t, want %t", !want, want)
	}
}

// returnToFlink follows the log of a rollback, and restarts the job from the savepoint that this writes.
// It returns the log of that step.
func (r *release) returnToFlink(entry, log string, flink *flinktest.Cluster) string {
	r.t.Helper()
	line := find(r.t, `(?m)^(.*set \{.*--rewrite-savepoint .*)$`, log)[0]
	savepoint := filepath.Join(r.t.TempDir(), "back")
	r.follow(line, find(r.t, `--rewrite-savepoint (\S+)`, line)[0], savepoint, "TEXT", "checked")
	log = r.run(entry+" rollback", 0)
	must(r.t, flink.Restore(r.t.Context(), savepoint))
	must(r.t, flink.CatchUp(r.t.Context()))
	return log
}

func TestEntries_AreAddedApprovedAndWatched(t *testing.T) {
	r := newReleaseWithoutApply(t)
	r.apply(nil)
	orders := r.add("orders")
	draft := r.sync()["orders draft"]
	watcher := r.watch()
	log := draft.wait(0)

	r.set("orders", "step: explain source/retention")
	r.run("orders explain", 0, `under accept in migrations\.orders in the values file`)
	if len(r.jobs) != 2 {
		t.Errorf("there are %d Jobs, want that of the draft beside explain, because its log has the digest", len(r.jobs))
	}
	r.follow(log)
	r.run("orders approve", 0, "done and proven", "!follow: true")
	r.wantRunning(orders, false)
	watcher.await(`orders.*stage proven`)

	r.add("payments")
	log = r.run("payments draft", 0)
	watcher.end()
	watcher = r.watch()
	r.set("", "step: status")
	r.run("status", 0, `^orders .* proven`, `^payments .* flink`, "!approve: .* at the top level")
	r.follow(log)
	r.run("payments approve", 0, "done and proven")
	watcher.await(`payments.*stage proven`)
	r.set("", "step: rollback")
	r.run("rollback", 2, `set it under migrations\.NAME`)

	r.set("", `step: ""`)
	r.recreate()
	logs := r.apply(map[string]int{"orders approve": 0, "orders explain": 0, "payments approve": 0})
	matches(t, logs["orders approve"], "nothing left to do", "no difference", "!warning")
	r.CheckCopy("orders", r.Target, "orders")
	r.CheckCopy("payments", r.Target, "payments")
	const duringPause = "warning: payments: nothing has been copied since" // a round may fall into the pause of that cutover
	matches(t, strings.Replace(watcher.log(), duringPause, "", 1), "!warning")

	r.set("", "follow: true")
	for _, name := range []string{"payments", "orders"} {
		watcher.end()
		delete(r.values["migrations"].(tree), name)
		r.apply(nil)
		watcher = r.watch()
		r.awaitStatus(name, "connector "+name+" is in service, but has no entry")
		matches(t, watcher.metrics(), `^flinkmm2_stage\{migration="`+name+`",stage="failed"\} 1`)
	}
	must(t, r.workers().Delete(t.Context(), "payments"))
	r.awaitStatus("payments", "!.")
	r.awaitStatus("orders", "has no entry")
}

func TestEntries_ChangeASettingThroughUpdate(t *testing.T) {
	r := newReleaseWithoutApply(t)
	r.add("orders")
	r.set("orders", "connector: {config: {refresh.topics.interval.seconds: 77}}")
	r.cutOver("orders")
	change := func(values, key, want string) {
		t.Helper()
		r.set("orders", "%s", values)
		r.follow(r.run("orders approve", 0, "nothing left to do"))
		r.run("orders approve", 0, "orders: updated")
		r.wantSetting("orders", key, want)
	}
	change("generate: {tasks: 2}", "tasks.max", "2")
	for range 2 {
		change("connector: {config: {tasks.max: 1}}", "tasks.max", "1")
		change("connector: {}", "tasks.max", "2")
	}

	r.set("orders", "connector: {config: {source.cluster.alias: other}}")
	r.run("orders approve", 3, "source.cluster.alias", "!approveAttempt")
	r.set("orders", "connector: {config: {refresh.topics.interval.seconds: 78}}")
	r.follow(r.run("orders approve", 0, `refresh.topics.interval.seconds .*"78"`))

	// The approval is for another change than the values have.
	r.set("orders", "connector: {config: {refresh.topics.interval.seconds: 79}}")
	r.run("orders approve", 4)
	r.set("orders", "connector: {config: {refresh.topics.interval.seconds: 80}}")
	r.follow(r.run("orders approve", 3, "only once", `refresh.topics.interval.seconds .*"80"`))
	r.run("orders approve", 0, "orders: updated")
	r.wantSetting("orders", "refresh.topics.interval.seconds", "80")

	r.set("orders", "step: watch")
	r.run("orders watch", 0, "!warning")
	r.CheckCopy("orders", r.Target, "orders")
}

func TestEntries_AddARenamedTopicThroughUpdate(t *testing.T) {
	r := newReleaseWithoutApply(t)
	r.add("orders")
	r.cutOver("orders")
	r.AddTopic("late")
	r.CreateTopic(r.Target, "dr.late")

	r.set("orders", "rename: {orders: dr.orders}")
	r.run("orders approve", 3, "other target names")
	r.set("orders", `{rename: {orders: orders, late: dr.late}, connector: {config: {topics: "orders,late"}}}`)
	r.follow(r.run("orders approve", 0, "new topic late", "dr.late"))
	r.run("orders approve", 0, "orders: updated")
	r.set("orders", "step: watch")
	r.run("orders watch", 0, "!warning")
	r.CheckCopy("late", r.Target, "dr.late")
}

func TestEntries_RollBackTwiceAndUseEachRequestOnce(t *testing.T) {
	r := newReleaseWithoutApply(t)
	flink := r.add("orders")
	r.follow(r.run("orders draft", 0))
	flink.FailNextStop()
	log := r.run("orders approve", 1, "approveAttempt: 2")
	r.recreate()
	r.run("orders approve", 3, "only once", "approveAttempt: 2")
	r.wantRunning(flink, true)
	r.follow(log)
	r.run("orders approve", 0, "done and proven")
	firstApproval := r.snapshot()

	r.set("orders", "step: rollback")
	log = r.run("orders rollback", 0, "is STOPPED")
	firstRollback := r.snapshot()
	r.returnToFlink("orders", log, flink)
	firstApproval()
	log = r.run("orders approve", 3, "the last one was rolled back")
	r.wantRunning(flink, true)
	r.follow(log)
	r.cutOver("orders")
	secondApproval := r.snapshot()

	firstRollback()
	r.run("orders rollback", 3, "only once")
	firstApproval()
	r.run("orders approve", 3, "only once")
	secondApproval()
	r.run("orders approve", 0, "nothing left to do")
	r.set("orders", "step: rollback")
	r.returnToFlink("orders", r.run("orders rollback", 0, "is STOPPED"), flink)
	r.CheckCopy("orders", r.Target, "orders")
}

func TestEntries_OfOneJobAreCutOverAndRolledBackTogether(t *testing.T) {
	r := newReleaseWithoutApply(t)
	flink := r.AddJobWithSinks("orders", r.Sink("orders", "archive"))
	for _, name := range []string{"archive", "orders"} {
		r.set(name, "{flink: {rest: %q, job: orders}, rename: {orders: %s}, generate: {sourceAlias: %[2]s}}", flink.URL, name)
	}
	logs := r.apply(map[string]int{"archive draft": 0, "orders draft": 0})
	r.follow(logs["archive draft"])
	r.run("archive approve", 0, `^archive +The cutover is done`, `^orders +The cutover is done`)

	r.set("orders", "connector: {config: {refresh.topics.interval.seconds: 78}}")
	logs = r.apply(map[string]int{"archive approve": 0, "orders draft": 0})
	matches(t, logs["archive approve"], "archive: no difference")
	r.follow(logs["orders draft"])
	r.run("orders approve", 0, "orders: updated")

	r.set("orders", "step: rollback")
	matches(t, r.returnToFlink("orders", r.run("orders rollback", 0), flink), "connector archive is STOPPED")
	r.set("archive", "within: 31m") // creates the approval's Job again
	r.run("archive approve", 3, "the last one was rolled back")

	// Each draft stays valid after the other one.
	r.set("orders", `{step: "", approve: ""}`)
	r.run("orders draft", 0)
	r.set("archive", `approve: ""`)
	first := r.run("archive draft", 0)
	r.set("orders", "attempt: 2")
	r.run("orders draft", 0)
	r.follow(first)
	r.run("archive approve", 0, `^orders +The cutover is done`)

	// The entry has no approval that would show its second rollback to be new. That must not look like a success.
	r.set("orders", "{step: rollback, attempt: 1}")
	r.follow(r.run("orders rollback", 3, "only once"))
	r.run("orders rollback", 0, "connector orders is STOPPED")
}

func TestEntries_TakeTurnsAndWaitForAPausedOne(t *testing.T) {
	r := newReleaseWithoutApply(t)
	r.add("audit")
	orders, payments := r.add("orders"), r.add("payments")
	logs := r.apply(map[string]int{"audit draft": 0, "orders draft": 0, "payments draft": 0})
	r.set("audit", "step: cutover --no-start")
	halt := r.run("audit cutover", 0)

	r.follow(logs["orders draft"])
	r.follow(logs["payments draft"])
	waiting := r.sync()
	for _, p := range waiting {
		p.await("nothing copies the topics of migration audit")
	}
	r.wantRunning(orders, true)
	r.wantRunning(payments, true)
	r.follow(halt)
	r.run("audit approve", 0, "done and proven")
	for _, name := range []string{"orders", "payments"} {
		matches(t, waiting[name+" approve"].wait(0), "done and proven")
		r.CheckCopy(name, r.Target, name)
	}
}

func TestValues_ForAnotherJobThanTheJournalsAreRefused(t *testing.T) { //nolint:tparallel // a new release makes its test parallel
	t.Parallel()
	for entry, name := range map[string]string{"": "migration", "orders": "orders"} {
		t.Run(name, func(t *testing.T) {
			r := newReleaseWithoutApply(t)
			orders, next := r.AddJob("orders"), r.AddJob("payments")
			r.set(entry, "flink: {rest: %q, job: orders}", orders.URL)
			digest := find(t, `approve[=: "]+(sha256:\w+)`, r.run(name+" draft", 0))[0]
			r.set(entry, "{approve: %s, by: li}", digest)
			r.run(name+" approve", 0)
			r.set(entry, `approve: ""`)
			for _, job := range []string{"job: payments", "job: " + next.JobID(), "resource: flink/flinkdeployment/payments"} {
				r.set(entry, "{flink: {rest: %q, %s}, step: status}", next.URL, job)
				for _, log := range r.apply(map[string]int{name + " draft": 2, name + " status": 2}) {
					matches(t, log, "belongs to job orders", "!(?i)suspend|runs again")
				}
			}
			r.set(entry, "{flink: {rest: %q, job: %q}}", orders.URL, orders.JobID())
			r.apply(map[string]int{name + " draft": 0, name + " status": 0})
			r.wantRunning(next, true)
		})
	}
}

func TestEntries_HaveTheirOwnSourceConfigAndWaivers(t *testing.T) {
	r := newReleaseWithoutApply(t)
	flink := r.add("orders")
	r.set("orders", "source: {bootstrap: %q, security: {security.protocol: PLAINTEXT}}", r.Source.ListenAddrs()[0])
	r.set("", "source: {bootstrap: %q}", r.Kafka("another-source").ListenAddrs()[0])
	r.set("orders", "attest: {autoRestartOff: {value: false}}")
	r.run("orders draft", 3, `in migrations\.orders in the values file`)
	r.set("orders", "attest: {}")

	config := strings.Join(find(t, `(?m)^config +(.*)$`, r.run("orders draft", 0)), "\n") + "\n"
	r.set("orders", "{topics: [orders], connector: {file: %q}}", config+"offset.lag.max=100\n")
	r.cutOver("orders")
	r.wantRunning(flink, false)
	watcher := r.watch()
	watcher.await(`orders.*stage proven`)
	watcher.end()

	r.set("orders", "connector: {file: %q}", config+"offset.lag.max=200\n")
	log := r.run("orders approve", 0, `offset.lag.max +"100" -> "200"`)
	watcher = r.watch()
	watcher.await(`orders.*stage proven`)
	r.follow(log)
	r.run("orders approve", 0, "orders: updated")
	matches(t, watcher.log(), "!warning")
	r.CheckCopy("orders", r.Target, "orders")
}

func TestEntries_ShareATargetTopic(t *testing.T) {
	r := newReleaseWithoutApply(t)
	flink := r.AddJob("orders")
	r.Idle("orders")
	for range 20 {
		r.WriteForeign("orders")
	}
	r.set("orders", "flink: {rest: %q, job: orders}", flink.URL)
	r.run("orders draft", 3, `sharedTargets: \["orders"\]`)
	r.set("orders", "sharedTargets: [orders]")
	r.run("orders draft", 0, "for orders, by sharedTargets")
}
