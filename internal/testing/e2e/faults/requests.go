package faults

import (
	"fmt"
	"slices"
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

// The first request of each kind.
var (
	createConnector = request{"POST /connectors", 1}
	deleteConnector = request{"DELETE /connectors/{name}", 1}
	writeConfig     = request{"PUT /connectors/{name}/config", 1}
	readOffsets     = request{"GET /connectors/{name}/offsets", 1}
	writeOffsets    = request{"PATCH /connectors/{name}/offsets", 1}
	resume          = request{"PUT /connectors/{name}/resume", 1}
	stop            = request{"PUT /connectors/{name}/stop", 1}
)

// secondReading begins the second reading of Connect's state. A failback has then written its offsets.
var secondReading = request{"GET /", 2}

// A point is a request of a step at which a fault is injected.
type point struct {
	step string
	at   request
}

// trialConnectors has the writes with which a cutover tries the connector's logins.
var trialConnectors = []point{
	{oneCommand, createConnector},
	{oneCommand, request{createConnector.kind, 2}},
	{oneCommand, request{"DELETE /connectors/{other}", 1}},
	{oneCommand, request{"DELETE /connectors/{other}", 2}},
}

// mainPath has every other write to Connect of a cutover and of its rollbacks.
var mainPath = []point{
	{oneCommand, request{createConnector.kind, 3}},
	{oneCommand, writeOffsets},
	{oneCommand, resume},
	{"rollback before the start", writeOffsets},
	{"rollback before the start", deleteConnector},
	{"rollback after the start", stop},
}

// singleSteps has the writes of the other steps, and one read of each step that writes nothing to
// Connect. A read changes nothing, so a fault there equals one at the next write.
var singleSteps = []point{
	{"create", createConnector},
	{"plan", readOffsets},
	{"apply", writeOffsets},
	{"verify", readOffsets},
	{"start", resume},
	{"return to a group", secondReading},
	{"rewrite the savepoint", secondReading},
	{"restore", writeOffsets},
	{"widen", stop},
	{"widen", writeConfig},
	{"continue", resume},
}

// stepsOf returns the steps of some points, in order.
func stepsOf(points []point) (steps []string) {
	for _, p := range points {
		if len(steps) == 0 || steps[len(steps)-1] != p.step {
			steps = append(steps, p.step)
		}
	}
	return steps
}

// allPoints returns the points of all steps.
func allPoints() []point { return slices.Concat(trialConnectors, mainPath, singleSteps) }
