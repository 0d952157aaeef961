// Embed is a platform's own migration tool: it plans, gates the plan on a check of its own, applies it, and
// starts on the word of a second person. It reads change.json in the working directory; see docs/embedding.md.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

type change struct {
	Requester, Connect, Connector, Savepoint string
	Source, Target, OwnedTopics              []string
	Config                                   connectrest.Config
	Attest                                   offsetmap.Attestations
}

func main() {
	ctx, c := context.Background(), change{}
	check(json.Unmarshal(must(os.ReadFile("change.json")), &c))
	// Never: no acceptance passes this check, even where it reports that it could not be made.
	owned := preflight.Check{ID: "platform/owner", Title: "The requester owns every topic", Severity: offsetmap.Block, Acceptable: offsetmap.Never}
	owned.Judge = func(seen *preflight.Case, r *preflight.Reporter) {
		for _, topic := range seen.Facts.Topics {
			if !slices.Contains(c.OwnedTopics, topic) {
				r.Block(topic, "%s does not own this topic", c.Requester)
			}
		}
	}
	m := must(flinkmm2.New(flinkmm2.Config{
		Source: cluster(c.Source), Target: cluster(c.Target), Connect: must(connectrest.New(c.Connect)),
		Connector: c.Connector, ConnectorConfig: c.Config, Journal: flinkmm2.NewFileJournal("journal.jsonl"),
	}, flinkmm2.WithActor(c.Requester), flinkmm2.WithChecks(owned)))

	request := flinkmm2.PlanRequest{Snapshot: must(flinkstate.ReadDir(c.Savepoint)), Attestations: c.Attest}
	must(m.Create(ctx))
	plan := must(m.MakePlan(ctx, request))
	check(flinkmm2.WritePlan("plan.json", plan)) // a rollback needs it
	must(m.Apply(ctx, plan))

	fmt.Printf("applied %s\nread plan.json, then type your name to start it: ", plan.Digest)
	approval := flinkmm2.Approval{Digest: plan.Digest}
	if _, err := fmt.Scanln(&approval.By); err != nil || approval.By == c.Requester {
		check(fmt.Errorf("%w: it takes the name of somebody other than %s", flinkmm2.ErrApproval, c.Requester))
	}
	must(m.Start(ctx, plan, approval))
	proof := must(m.Watch(ctx, plan, flinkmm2.WatchOptions{}))
	fmt.Printf("%s: %d records, %d missing\n", proof.Outcome, proof.Records, proof.Missing)
}

func cluster(brokers []string) flinkmm2.Cluster {
	options := []kgo.Opt{kgo.SeedBrokers(brokers...)} // for TLS and SASL, see package clientprops
	return flinkmm2.Cluster{Admin: must(kadm.NewOptClient(options...)), Options: options}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "embed:", err)
		os.Exit(flinkmm2.ExitStatus(err))
	}
}
