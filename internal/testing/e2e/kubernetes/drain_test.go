package kubernetes

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

func TestApply_ADrainHaltsAndContinuesByItsHints(t *testing.T) {
	r := newRelease(t)
	r.UseKeys()
	flink := r.add("orders", settest.SwapsPartitions)
	r.Consume("billing", "orders", flink.Running)
	r.run("orders draft", 3, `Add "drain: 5m" to `)
	r.set("orders", "drain: 3s")
	r.follow(r.run("orders draft", 0, "until group billing has committed"))
	r.run("orders approve", fails+3)
	const waiver = `\{check: boundary/drain, scope: "group/billing"`
	r.follow(r.awaitStatus("orders.approve", "group billing is still", waiver, "approveAttempt: 2.*to wait again"))
	const accept = "accept: [{check: boundary/drain, scope: group/billing, by: li, reason: it is down}]"
	r.set("orders", accept)
	r.run("orders approve", 0, "A waiver by li skips group billing", "done and proven")

	r.set("orders", "{accept: [], rollback: {by: li}}")
	r.run("orders rollback", 3, "!start the Flink job")
	r.follow(r.awaitStatus("orders.rollback", "the connector was not stopped", waiver, "attempt: 2.*to wait again"))
	r.set("orders", accept)
	r.rollBack("orders", flink)
}
