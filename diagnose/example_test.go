package diagnose_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/flinkmm2/flinkmm2/diagnose"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/flow/flowtest"
)

// The connector is RUNNING, but a topic that should be copied is not.
func ExampleRun() {
	ctx := context.Background()
	demo := flowtest.NewDemo(ctx) // two clusters in memory, with topic orders
	defer demo.Close()
	connect := demo.Worker(ctx, demo.West, demo.Mirror(demo.East, demo.West))

	set := flow.Set{Clusters: []*flow.Cluster{demo.East, demo.West}}
	if err := set.AddConnect(ctx, connect); err != nil {
		log.Fatal(err)
	}
	report, err := diagnose.Run(ctx, set, diagnose.Options{Window: flow.For(time.Millisecond), Topics: []string{"orders", "payments"}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(report.With(diagnose.Found))
	// Output: [no-new-data]
}
