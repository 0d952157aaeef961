package loops_test

import (
	"context"
	"fmt"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/flow/flowtest"
	"github.com/flinkmm2/flinkmm2/loops"
)

// Two connectors that keep topic names would feed each other. Neither has to exist yet.
func ExampleCheck() {
	ctx := context.Background()
	demo := flowtest.NewDemo(ctx) // two clusters in memory, with topic orders
	defer demo.Close()

	set := flow.Set{Clusters: []*flow.Cluster{demo.East, demo.West}}
	set.Add(demo.Mirror(demo.East, demo.West))
	set.Add(demo.Mirror(demo.West, demo.East))
	for _, f := range loops.Check(ctx, set) {
		fmt.Println(f.Severity, f.Check, f.Scope)
	}
	// Output: block loop/cycle east-to-west, west-to-east
}
