package faults

import (
	"fmt"
	"slices"
	"strings"
)

// request is the nth request of a kind that a step makes.
type request struct {
	kind string
	nth  int
}

func (r request) String() string {
	if r.nth == 1 {
		return r.kind
	}
	return fmt.Sprintf("%s (no. %d)", r.kind, r.nth)
}

// readState lists the requests with which a step reads the state of a migration.
var readState = []string{
	"GET /", "GET /connector-plugins", "GET /connectors/{name}", "GET /connectors/{name}/status", "GET /connectors/{name}/topics",
	"GET /connectors/{name}/offsets", "GET /connectors/{name}/offsets",
}

// readStateForFailback lists the requests with which a failback reads the state of a started migration. The
// first two find the topics that were added since the plan.
var readStateForFailback = slices.Concat([]string{"GET /connectors/{name}/offsets", "GET /connectors/{name}"}, readState)

// resuming are the requests that resume the connector and confirm that it runs.
var resuming = []string{"PUT /connectors/{name}/resume", "GET /connectors/{name}/status", "GET /connectors/{name}", "GET /connectors/{name}", "GET /connectors/{name}/offsets"}

// requestsOf lists the requests that each step makes without a fault. The number of polls depends on the
// worker, so the list has the minimum.
var requestsOf = map[string][]string{
	"create": {
		"GET /", "GET /connectors/{name}", "GET /", "GET /connectors/{name}", "POST /connectors", "GET /connectors/{name}/status",
		"GET /connectors/{name}", "GET /connectors/{name}/status", "GET /connectors/{name}",
	},
	"plan": slices.Concat(readState, []string{
		"GET /", "GET /health", "GET /connectors", "GET /connector-plugins/org.apache.kafka.connect.mirror.MirrorSourceConnector/config",
		"GET /connectors/{name}", "GET /connectors/{name}/status", // the second sample
	}),
	"apply":  slices.Concat(readState, []string{"PATCH /connectors/{name}/offsets", "GET /connectors/{name}/offsets"}, readState),
	"verify": readState,
	"start":  slices.Concat(readState, readState, resuming),
	"rollback before the start": slices.Concat(
		readState, readState, []string{"PATCH /connectors/{name}/offsets", "GET /connectors/{name}/offsets"}, readState,
		[]string{"DELETE /connectors/{name}", "GET /connectors/{name}", "GET /", "GET /connector-plugins", "GET /connectors/{name}", "GET /connectors/{name}/offsets"},
	),
	"rollback after the start": slices.Concat(readState, readState, []string{"PUT /connectors/{name}/stop"}, readState, readState),
	"return to a group":        slices.Concat(readStateForFailback, readStateForFailback),
	"rewrite the savepoint":    slices.Concat(readStateForFailback, readStateForFailback),
	"restore":                  slices.Concat(readState, []string{"PATCH /connectors/{name}/offsets", "GET /connectors/{name}/offsets"}, readState),
	"widen": slices.Concat(
		readState, readState, []string{"PUT /connectors/{name}/stop"}, readState, readState,
		[]string{"GET /connectors/{name}", "PUT /connectors/{name}/config", "GET /connectors/{name}", "GET /connectors/{name}/status"}, readState,
	),
	"continue": slices.Concat(readState, resuming),
}

// mayRepeat reports whether a step may make more requests of a kind than are listed.
func mayRepeat(step, kind string) bool {
	if slices.Contains([]string{"rollback before the start", "start", "continue"}, step) && kind == "GET /connectors/{name}" {
		return true // until the connector is deleted, or all its tasks run
	}
	return step == "rollback after the start" || step == "widen" || kind == "GET /connectors/{name}/status" || strings.HasPrefix(kind, "GET /connectors/{other}")
}

// steps are the keys of requestsOf, in order.
var steps = append(slices.Clone(forwardSteps), "rollback before the start", "rollback after the start", "return to a group", "rewrite the savepoint", "restore", "widen", "continue")

// requests numbers the requests of a step by their kinds.
func requests(step string) []request {
	times := map[string]int{}
	var all []request
	for _, kind := range requestsOf[step] {
		times[kind]++
		all = append(all, request{kind, times[kind]})
	}
	return all
}
