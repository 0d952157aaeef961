package flow_test

import (
	"context"
	"fmt"
	"log"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/flow/flowtest"
)

// What does this Connect cluster copy, from where to where?
func ExampleSet_AddConnect() {
	ctx := context.Background()
	demo := flowtest.NewDemo(ctx) // two clusters in memory, with topic orders
	defer demo.Close()
	connect := demo.Worker(ctx, demo.West, demo.Mirror(demo.East, demo.West))

	set := flow.Set{Clusters: []*flow.Cluster{demo.East, demo.West}}
	if err := set.AddConnect(ctx, connect); err != nil {
		log.Fatal(err)
	}
	for _, f := range set.Flows {
		topics, err := f.Topics(ctx)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(f.Name, "copies", topics, "from", f.Source.ID, "to", f.Target.ID)
	}
	// Output: east-to-west copies [orders] from id-east to id-west
}
