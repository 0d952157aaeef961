package schemaids_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/flow/flowtest"
	"github.com/flinkmm2/flinkmm2/schemaids"
)

// Both registries know id 1, as different schemas: consumers of the copy would decode it wrongly.
func ExampleCheck() {
	ctx := context.Background()
	demo := flowtest.NewDemo(ctx) // two clusters in memory, with topic orders
	defer demo.Close()
	demo.Write(ctx, demo.East, time.Now(), "\x00\x00\x00\x00\x01\x54")
	var registries []*sr.Client
	for _, schema := range []string{`{"type":"long"}`, `{"type":"string"}`} {
		server := srfake.New()
		defer server.Close()
		server.SeedSchema("orders-value", 1, 1, sr.Schema{Schema: schema})
		client, err := sr.NewClient(sr.URLs(server.URL()))
		if err != nil {
			log.Fatal(err)
		}
		registries = append(registries, client)
	}

	f, err := flow.New(demo.Mirror(demo.East, demo.West), demo.East, demo.West)
	if err != nil {
		log.Fatal(err)
	}
	topics, err := schemaids.Check(ctx, f, registries[0], registries[1], schemaids.Options{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(topics[0].Topic, topics[0].Verdict)
	// Output: orders different
}
