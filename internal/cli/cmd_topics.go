package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// topicsDocument is what topics prints as JSON.
type topicsDocument struct {
	Topics   []topicText         `json:"topics"`
	Findings []offsetmap.Finding `json:"findings"`
	Remedies []remedy.Remedy     `json:"remedies"`
}

// topicText is a topic of the workers.
type topicText struct {
	Name       string `json:"name"`
	Setting    string `json:"setting"` // the worker setting that names the topic
	State      string `json:"state"`   // there, missing or created
	Partitions int    `json:"partitions"`
}

func (a *app) topicsCommand() *cobra.Command {
	var create bool
	var sizes migration.ConnectTopicSizes
	cmd := a.step("topics", "Check or create the Connect workers' internal topics",
		`topics checks the workers' three internal topics on the target, which connect.topics in
the migration file names. Each must exist, have cleanup.policy=compact and have enough
replicas. The config topic must have one partition. If a topic is missing or wrong,
topics exits with status 3.

With --create it creates the missing topics and checks again. It never changes an
existing topic, and creates nothing while an existing topic is wrong. Run it before you
start the workers. Otherwise the workers create the topics, from their own config or
the broker's defaults.

It can be run again. It writes nothing to state.dir and contacts no worker.`,
		"start the workers; then {program} -f migration.yaml offsets",
		func(ctx context.Context) error { return a.connectTopics(ctx, create, sizes) })
	flags := cmd.Flags()
	flags.BoolVar(&create, "create", false, "create the missing topics")
	flags.Int16Var(&sizes.ReplicationFactor, "replication-factor", 0, "replication factor of new topics (default 3, or the number of brokers if there are fewer)")
	flags.Int32Var(&sizes.OffsetPartitions, "offset-partitions", 25, "partitions of a new offset topic")
	flags.Int32Var(&sizes.StatusPartitions, "status-partitions", 5, "partitions of a new status topic")
	return cmd
}

func (a *app) connectTopics(ctx context.Context, create bool, sizes migration.ConnectTopicSizes) error {
	if sizes.ReplicationFactor < 0 || sizes.OffsetPartitions < 1 || sizes.StatusPartitions < 1 {
		return hint.Usagef("--replication-factor, --offset-partitions and --status-partitions: want a number above 0")
	}
	if err := a.readFile(); err != nil {
		return err
	}
	m := a.read
	names := preflight.ConnectTopics(m.Connect.Topics)
	if names == (preflight.ConnectTopics{}) {
		return hint.Usagef("%s: connect.topics is not set: set it to the names of the workers' config, offset and status topics", hint.File(a.file))
	}
	a.options().LogProperties(m.TargetCluster)
	client, err := m.TargetCluster.Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	if !create {
		state, err := names.Look(ctx, kadm.NewClient(client))
		if err != nil {
			return fmt.Errorf("read the workers' internal topics: %w", err)
		}
		return a.printTopics(state, nil)
	}
	state, created, err := migration.CreateConnectTopics(ctx, kadm.NewClient(client), names, sizes)
	if errors.Is(err, kerr.InvalidReplicationFactor) {
		return fmt.Errorf("%w; change --replication-factor, and the same setting in the workers' config", err)
	} else if err != nil {
		return err
	}
	return a.printTopics(state, created)
}

func workerTopicsTable(w io.Writer, topics []topicText) {
	tables.Line(w, "TOPIC", "STATE", "PARTITIONS", "NAMED BY")
	for _, t := range topics {
		tables.Line(w, t.Name, t.State, t.Partitions, t.Setting)
	}
	fmt.Fprintln(w)
}

// printTopics prints the state of the topics, and fails if one is missing or wrong.
func (a *app) printTopics(state preflight.ConnectTopicsLook, created []string) error {
	d := topicsDocument{Findings: collect.NonNil(state.Findings), Remedies: a.remedies(state.Findings)}
	var missing []string
	for _, t := range state.Topics {
		text := topicText{Name: t.Name, Setting: t.Key, State: "there", Partitions: len(t.Partitions)}
		switch {
		case t.Missing():
			text.State, missing = "missing", append(missing, t.Name)
		case slices.Contains(created, t.Name):
			text.State = "created"
		}
		d.Topics = append(d.Topics, text)
	}
	if err := a.printValue(d, func(w io.Writer) {
		workerTopicsTable(w, d.Topics)
		tables.Findings(w, d.Findings)
		remediesTable(w, d.Remedies)
	}); err != nil {
		return err
	}
	if blocked := preflight.Blocked(state.Findings); blocked != nil {
		return shownError{fmt.Errorf("topics: %w", blocked)}
	}
	if len(missing) > 0 {
		return hint.Next(hint.Blockedf("topics: missing: %s", strings.Join(missing, ", ")), "{run:topics --create}")
	}
	a.next(cutoverOf(a.read)...)
	return nil
}
