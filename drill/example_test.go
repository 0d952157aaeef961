package drill_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/flinkmm2/flinkmm2/drill"
	"github.com/flinkmm2/flinkmm2/flow/flowtest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A rehearsal shows that a switch would work, without moving a group or stopping a connector.
func ExampleDrill_Rehearse() {
	ctx := context.Background()
	demo := flowtest.NewDemo(ctx) // two clusters in memory, with topic orders
	defer demo.Close()
	demo.Write(ctx, demo.East, time.Now(), "a", "b", "c")
	demo.Commit(ctx, demo.East, "billing", 1)
	there, back := demo.Mirror(demo.East, demo.West), demo.Mirror(demo.West, demo.East)
	dir, err := os.MkdirTemp("", "drill-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	const by, reason = "li", "ticket 4711"
	settled := offsetmap.Attest("as in the ticket", by, reason)
	attested := offsetmap.Attestations{
		CopyOnly:       offsetmap.Attest(true, by, reason),
		AutoRestartOff: offsetmap.Attest(true, by, reason),
		Isolation:      offsetmap.Attest(offsetmap.ReadUncommitted, by, reason),
		RollbackWindow: offsetmap.Attest("1h", by, reason),
		MaxDuplicates:  offsetmap.Attest(int64(0), by, reason),
		Confirm: offsetmap.Confirmations{
			ClustersAndTopics: offsetmap.Attest("id-east and id-west: orders", by, reason),
			TargetNames:       offsetmap.Attest(offsetmap.SameNames, by, reason),
			Image:             settled,
			Kubernetes:        settled,
			Limits:            settled,
		},
	}
	d, err := drill.New(drill.Config{
		Primary: drill.Site{Client: demo.East.Client.Opts(), Connect: demo.Worker(ctx, demo.West, there), Connector: there.Name, Config: there.Config, Attestations: attested},
		Standby: drill.Site{Client: demo.West.Client.Opts(), Connect: demo.Worker(ctx, demo.East), Connector: back.Name, Config: back.Config, Attestations: attested},
		Topics:  []string{"orders"},
		Dir:     dir,
	})
	if err != nil {
		log.Fatal(err)
	}
	defer d.Close()
	report, err := d.Rehearse(ctx, drill.Consent{By: by})
	if err != nil {
		log.Fatal(err)
	}
	for _, passed := range report.Legs[0].Passed {
		fmt.Println(passed.Gate)
	}
	// Output:
	// ready
	// copied
	// groups-translated
}
