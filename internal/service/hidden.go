package service

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// A list of all topics lacks both the deleted ones and those that this login may not describe. This file tells them apart.

// findHidden asks by name for the topics that were copied and are not listed, and for their targets.
func (s *Snapshot) findHidden(ctx context.Context) {
	isListed := func(c kafkaread.Cluster, name string) bool { return c.Topics[name].Name != "" }
	var sources, targets []string
	for name := range s.Progress.Topics {
		if !isListed(s.SourceCluster, name) {
			sources = append(sources, name)
		}
	}
	for name := range s.Record.Topics {
		if !isListed(s.SourceCluster, name) {
			sources = append(sources, name)
		}
	}
	s.hidden = askFor(ctx, s.Source.Admin, &s.SourceCluster, sources)
	topics := s.AllTopics()
	for _, t := range topics {
		if t.TargetID != NoID && !isListed(s.TargetCluster, t.Target) {
			targets = append(targets, t.Target)
		}
	}
	s.hiddenTargets = askFor(ctx, s.Target.Admin, &s.TargetCluster, targets)
	for _, t := range topics {
		if s.hiddenTargets[t.Target] && !t.IsDeleted() {
			s.hidden[t.Name] = true
		}
	}
}

// askFor returns those of some topics that the brokers neither describe nor call unknown. It adds the described ones to a list.
func askFor(ctx context.Context, admin kafkaread.Admin, listed *kafkaread.Cluster, names []string) map[string]bool {
	hidden := map[string]bool{}
	if len(names) == 0 {
		return hidden
	}
	answer, _ := kafkaread.Topics(ctx, admin, collect.SortedUnique(names)...) // without an answer, no deletion is certain
	for _, name := range names {
		switch t, isAnswered := answer.Topics[name]; {
		case isAnswered && t.Err == nil:
			listed.Topics, listed.LeaderEpochs = maps.Clone(listed.Topics), maps.Clone(listed.LeaderEpochs) // other connectors share them
			listed.Topics[name], listed.LeaderEpochs[name] = t, answer.LeaderEpochs[name]
		case !t.Missing():
			hidden[name] = true
		}
	}
	return hidden
}

// AddHidden adds the hidden topics that only Connect's offsets name to the progress, and returns them.
// If the offsets cannot be read, [Snapshot.Uncovered] says so.
func (s *Snapshot) AddHidden(ctx context.Context) []*Topic {
	if !s.Exists || !s.maySelectUnlisted() {
		return nil
	}
	stored, err := s.ReadOffsets(ctx)
	if !errors.Is(err, connectrest.ErrUnsupported) { // the workers of an adopted connector may be too old to show offsets
		s.offsetsErr = err
	}
	return s.addHidden(ctx, stored)
}

func (s *Snapshot) addHidden(ctx context.Context, stored Offsets) (added []*Topic) {
	config := s.Effective()
	sel := s.SelectionOf(config)
	var names []string
	for tp := range stored {
		_, isListed := s.SourceCluster.Topics[tp.Topic]
		_, isRecorded := s.Record.Topics[tp.Topic]
		_, isCompared := s.Progress.Topics[tp.Topic]
		if !isListed && !isRecorded && !isCompared && sel.mayCopy(tp.Topic) {
			names = append(names, tp.Topic)
		}
	}
	for _, name := range collect.SortedKeys(askFor(ctx, s.Source.Admin, &s.SourceCluster, names)) {
		s.hidden[name] = true
		s.Progress.Topics[name] = statetopic.TopicProgress{Epoch: s.Record.Origin}
		added = append(added, s.Topic(name, config))
	}
	return added
}

// DescribeHidden says why a hidden topic cannot be verified.
func (t *Topic) DescribeHidden() string {
	name := "source topic " + t.Name
	if t.SourceTopic.Name != "" {
		name = "target topic " + t.Target
	}
	return fmt.Sprintf("%s cannot be seen, and the brokers do not confirm that it was deleted: this login needs Describe and Read on it, and no ACL may deny those", name)
}
