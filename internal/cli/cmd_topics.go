package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// topicsFlags say how to create a missing topic.
type topicsFlags struct {
	create         bool
	replicas       int16
	offset, status int32 // partitions; the config topic has one
}

// topicsDocument is what topics prints as JSON.
type topicsDocument struct {
	Topics   []topicText         `json:"topics"`
	Findings []offsetmap.Finding `json:"findings"`
	Remedies []preflight.Remedy  `json:"remedies"`
}

// topicText is a topic of the workers.
type topicText struct {
	Name       string `json:"name"`
	Setting    string `json:"setting"` // the worker setting that names the topic
	State      string `json:"state"`   // there, missing or created
	Partitions int    `json:"partitions"`
}

func (a *app) topicsCommand() *cobra.Command {
	f := topicsFlags{}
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
		"start the workers; then flinkmm2 -f migration.yaml offsets",
		func(ctx context.Context) error { return a.connectTopics(ctx, f) })
	flags := cmd.Flags()
	flags.BoolVar(&f.create, "create", false, "create the missing topics")
	flags.Int16Var(&f.replicas, "replication-factor", 3, "replication factor of new topics")
	flags.Int32Var(&f.offset, "offset-partitions", 25, "partitions of a new offset topic")
	flags.Int32Var(&f.status, "status-partitions", 5, "partitions of a new status topic")
	return cmd
}

func (a *app) connectTopics(ctx context.Context, f topicsFlags) error {
	if f.replicas < 1 || f.offset < 1 || f.status < 1 {
		return usagef("--replication-factor, --offset-partitions and --status-partitions: want a number above 0")
	}
	m, err := config.Read(a.file)
	if err != nil {
		return err
	}
	a.read = m
	names := preflight.ConnectTopics(m.Connect.Topics)
	if names == (preflight.ConnectTopics{}) {
		return usagef("%s: connect.topics is not set: set it to the names of the workers' config, offset and status topics", a.file)
	}
	client, err := kgo.NewClient(m.TargetCluster.Options(m.Target.Bootstrap)...)
	if err != nil {
		return fmt.Errorf("target.bootstrap: %w", err)
	}
	defer client.Close()
	a.options().LogProperties(m.TargetCluster)
	if err := m.TargetCluster.Reach(ctx, client); err != nil {
		return err
	}
	admin := kadm.NewClient(client)
	look, err := names.Look(ctx, admin)
	if err != nil {
		return fmt.Errorf("read the workers' internal topics: %w", err)
	}
	missing := look.Missing()
	created := map[string]bool{}
	if f.create && len(missing) > 0 && offsetmap.Blocked(look.Findings) == nil {
		for _, t := range missing {
			if err := f.make(ctx, admin, t); err != nil {
				return err
			}
			created[t.Name] = true
		}
		if look, err = awaitTopics(ctx, names, admin); err != nil {
			return fmt.Errorf("the topics were created, but could not be read back: %w", err)
		}
		missing = look.Missing()
	}
	return a.tellTopics(look, missing, created)
}

// make creates one topic. If another process has just created it, the topic is checked
// afterwards like any existing one.
func (f topicsFlags) make(ctx context.Context, admin *kadm.Client, t preflight.InternalTopic) error {
	partitions := int32(1)
	switch {
	case strings.HasPrefix(t.Key, "offset."):
		partitions = f.offset
	case strings.HasPrefix(t.Key, "status."):
		partitions = f.status
	}
	compact := "compact"
	_, err := admin.CreateTopic(ctx, partitions, f.replicas, map[string]*string{"cleanup.policy": &compact}, t.Name)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	if errors.Is(err, kerr.InvalidReplicationFactor) {
		return fmt.Errorf("create topic %s (%s) with %d replicas: %w; change --replication-factor, and the same setting in the workers' config", t.Name, t.Key, f.replicas, err)
	}
	if err != nil {
		return fmt.Errorf("create topic %s (%s): %w", t.Name, t.Key, err)
	}
	return nil
}

// settles limits how long brokers may take to report a new topic.
const settles = 20 * time.Second

// awaitTopics polls until the brokers report the new topics with leaders. After the time
// limit it returns the last result.
func awaitTopics(ctx context.Context, names preflight.ConnectTopics, admin *kadm.Client) (look preflight.ConnectTopicsLook, err error) {
	for end := time.Now().Add(settles); ; {
		look, err = names.Look(ctx, admin)
		if err == nil && len(look.Missing()) == 0 && offsetmap.Blocked(look.Findings) == nil || time.Now().After(end) {
			return look, err
		}
		if ctxtime.Sleep(ctx, time.Second/4) != nil {
			return look, ctx.Err()
		}
	}
}

// tellTopics prints the state of the topics, and fails if one is missing or wrong.
func (a *app) tellTopics(look preflight.ConnectTopicsLook, missing []preflight.InternalTopic, created map[string]bool) error {
	d := topicsDocument{Findings: append([]offsetmap.Finding{}, look.Findings...), Remedies: remedies(look.Findings, a.names())}
	for _, t := range look.Topics {
		text := topicText{Name: t.Name, Setting: t.Key, State: "there", Partitions: len(t.Partitions)}
		switch {
		case t.Missing():
			text.State = "missing"
		case created[t.Name]:
			text.State = "created"
		}
		d.Topics = append(d.Topics, text)
	}
	if err := a.printValue(d, func(w io.Writer) {
		line(w, "TOPIC", "STATE", "PARTITIONS", "NAMED BY")
		for _, t := range d.Topics {
			line(w, t.Name, t.State, t.Partitions, t.Setting)
		}
		fmt.Fprintln(w)
		findingsTable(w, d.Findings)
		remediesTable(w, d.Remedies)
	}); err != nil {
		return err
	}
	if blocked := offsetmap.Blocked(look.Findings); blocked != nil {
		return shownError{fmt.Errorf("topics: %w", blocked)}
	}
	if len(missing) > 0 {
		var names []string
		for _, t := range missing {
			names = append(names, t.Name)
		}
		return &blockedError{Err: fmt.Errorf("topics: missing: %s", strings.Join(names, ", ")), Next: []string{"topics", "--create"}}
	}
	a.next(cutoverOf(a.read))
	return nil
}
