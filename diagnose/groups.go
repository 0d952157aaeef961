package diagnose

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/mm2record"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func (r *run) expectedGroups() {
	for _, g := range r.Groups {
		if !r.groupSeen[g] && !r.incomplete {
			r.rows[GroupsNotSynced].add(Found, g, "Check the group's name, that it commits offsets, and that its topics are copied.",
				"the group has no offset on any copied source topic")
		}
	}
}

func (f measured) groups(ctx context.Context) {
	names, err := f.groupNames(ctx)
	var checkpoints mm2record.Checkpoints
	if err == nil && len(names) > 0 {
		checkpoints, err = f.readCheckpoints(ctx)
	}
	if err != nil {
		f.unknown(GroupsNotSynced, err)
		f.incomplete = true
		return
	}
	targets := map[string]string{}
	for _, t := range f.delay.Topics {
		targets[t.Topic] = t.Target
	}
	each := make([]Evidence, len(names))
	peek.Each(len(names), func(i int) {
		var err error
		if each[i], err = f.group(ctx, names[i], targets, checkpoints); err != nil {
			each[i] = Evidence{Verdict: Unknown, Detail: err.Error()}
		}
	})
	var kinds []Evidence
	groups := map[Evidence][]string{}
	for i, e := range each {
		if e.Verdict == "" {
			continue
		}
		if groups[e] == nil {
			kinds = append(kinds, e)
		}
		groups[e], f.groupSeen[names[i]] = append(groups[e], names[i]), true
	}
	for _, e := range kinds {
		f.add(GroupsNotSynced, e.Verdict, e.Remedy, "group %s: %s", english.Few(groups[e]), e.Detail)
	}
	if len(kinds) == 0 {
		f.add(GroupsNotSynced, Clear, "", "no group to sync")
	}
}

func (f measured) groupNames(ctx context.Context) ([]string, error) {
	if len(f.Groups) > 0 {
		return f.Groups, nil
	}
	listed, err := kadm.NewClient(f.Source.Client).ListGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("groups of %s: %w", f.Source.Name, err)
	}
	return listed.Groups(), nil
}

func (f measured) readCheckpoints(ctx context.Context) (mm2record.Checkpoints, error) {
	names, err := preflight.FlowTopicsOf(f.Config)
	if err != nil {
		return nil, err
	}
	all := mm2record.Checkpoints{}
	var malformed error
	// MirrorCheckpointTask writes to partition 0.
	log := peek.Open(ctx, f.Target.Client, kgo.ReadCommitted(), names.Checkpoints)[names.Checkpoints].Log(0)
	err = log.ReadAll(ctx, func(r *kgo.Record) bool {
		malformed = all.Add(r.Key, r.Value)
		return malformed == nil
	})
	if err := errors.Join(err, malformed); err != nil {
		return nil, fmt.Errorf("%s/%s: %w", f.Target.Name, names.Checkpoints, err)
	}
	return all, nil
}

func committed(ctx context.Context, c *flow.Cluster, group string) (kadm.OffsetResponses, error) {
	offsets, err := kadm.NewClient(c.Client).FetchOffsets(ctx, group)
	if err == nil {
		err = offsets.Error()
	}
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("read the group's offsets on %s: %w", c.Name, err)
	}
	return offsets, nil
}

// group follows a group's offsets to the target and says where they get stuck. The
// verdict is empty for a group that reads nothing of the flow.
func (f measured) group(ctx context.Context, name string, targets map[string]string, checkpoints mm2record.Checkpoints) (Evidence, error) {
	source, err := committed(ctx, f.Source, name)
	offsets := slices.DeleteFunc(source.Sorted(), func(o kadm.OffsetResponse) bool { return o.At < 0 || targets[o.Topic] == "" })
	if len(offsets) == 0 {
		return Evidence{}, err
	}
	unasked, doubtful := Noted, Noted
	if len(f.Groups) > 0 {
		unasked, doubtful = Found, Unknown
	}
	c, why, err := f.checkpointer(name)
	if c == nil {
		return evidence(unasked, "Run a MirrorCheckpointConnector with the flow's aliases and replication policy, and add the group to its groups setting.",
			"%s", why), err
	}
	if why, err := f.cannotTranslate(c); why != "" || err != nil {
		return evidence(Found, "The source and checkpoint connectors must both run, emit their records, and have the same aliases, "+
			"replication policy and offset-syncs.topic.location.", "%s", why), err
	}
	target, err := committed(ctx, f.Target, name)
	if err != nil {
		return Evidence{}, err
	}
	var untranslated, absent, ahead, behind []string
	var since int64
	for _, o := range offsets {
		tp := offsetmap.TopicPartition{Topic: targets[o.Topic], Partition: o.Partition}
		checkpoint, translated := checkpoints[name][tp]
		up, _ := checkpoint.Upstream.Value()
		down, _ := checkpoint.Downstream.Value()
		switch there, ok := target.Lookup(tp.Topic, tp.Partition); {
		case !translated:
			untranslated = append(untranslated, tp.String())
		case !ok || there.At < 0:
			absent = append(absent, tp.String())
		case there.At > down || o.At < up:
			ahead = append(ahead, fmt.Sprintf("%s (source %d, target %d, checkpoint %d -> %d)", tp, o.At, there.At, up, down))
		case there.At < down:
			behind = append(behind, fmt.Sprintf("%s at %d instead of %d", tp, there.At, down))
		default:
			since = max(since, o.At-up)
		}
	}
	syncs, err := c.On("sync.group.offsets.enabled", "false")
	const members = "MirrorMaker 2 commits offsets only while the group has no members on the target. Check for members, and check MirrorMaker 2's ACLs for the group on the target."
	interval := setting(c, "sync.group.offsets.interval.seconds", "60")
	switch {
	case len(untranslated) > 0:
		return evidence(Found, "Wait for the group refresh interval and the checkpoint interval. "+
			"A group never gets a checkpoint if its offset is before the oldest offset sync, or the partition is empty: use the command translate for such a group.",
			"no checkpoint for %s (%s: %s, %s, %s)", english.Few(untranslated), c.Name, setting(c, "topics", ".*"),
			setting(c, "refresh.groups.interval.seconds", "600"), setting(c, "emit.checkpoints.interval.seconds", "60")), nil
	case !syncs:
		return evidence(unasked, "Set sync.group.offsets.enabled=true, or commit the translated offsets during failover.",
			"the group has checkpoints, but %s does not commit them: sync.group.offsets.enabled is false", c.Name), err
	case len(absent) > 0:
		return evidence(Found, members, "the group has checkpoints, but no offset on %s for %s (%s)", f.Target.Name, english.Few(absent), interval), nil
	case len(ahead) > 0:
		return evidence(doubtful, "MirrorMaker 2 never rewinds a group, so offsets from a failover test or from before a reset remain on the "+
			"target. Unless the group has already failed over, use the command translate.",
			"the group's offsets on %s are not backed by a checkpoint, so the group may skip records there: %s", f.Target.Name, english.Few(ahead)), nil
	case len(behind) > 0:
		return evidence(Noted, members, "behind its checkpoints on %s: %s (%s)", f.Target.Name, english.Few(behind), interval), nil
	case since > 0:
		return evidence(Noted, "", "synced, but the group has read up to %s of a partition since its checkpoints", english.Count(since, "offset")), nil
	}
	return evidence(Clear, "", "at its checkpoints on %s", f.Target.Name), nil
}

func evidence(v Verdict, remedy, format string, args ...any) Evidence {
	return Evidence{Verdict: v, Remedy: remedy, Detail: fmt.Sprintf(format, args...)}
}

// checkpointer returns the connector that translates a group for a flow, or why none does.
func (f measured) checkpointer(group string) (*flow.Flow, string, error) {
	why := fmt.Sprintf("there is no MirrorCheckpointConnector from %s (alias %s) to %s", f.Source.Name, f.SourceAlias, f.Target.Name)
	var found *flow.Flow
	for _, c := range f.set.Checkpoints {
		if c.Source.ID != f.Source.ID || c.Target.ID != f.Target.ID || c.SourceAlias != f.SourceAlias {
			continue
		}
		selects, err := preflight.GroupFilter(c.Config, c.Version)
		if err != nil {
			return nil, "", fmt.Errorf("%s: %w", c.Name, err)
		}
		if taken, reason := selects(group); !taken {
			why = c.Name + ": " + reason
		} else if found == nil || found.Held() {
			found = c
		}
	}
	return found, why, nil
}

// cannotTranslate says why the checkpoint connector c cannot serve the flow f.
func (f measured) cannotTranslate(c *flow.Flow) (string, error) {
	written, writtenTopic, writtenErr := f.OffsetSyncs()
	read, readTopic, readErr := c.OffsetSyncs()
	emits, err := c.On("emit.checkpoints.enabled", "true")
	enabled, enabledErr := c.On("enabled", "true")
	switch err := errors.Join(writtenErr, readErr, err, enabledErr); {
	case err != nil:
		return "", err
	case c.Connect != nil && c.Status.Connector.State != connectrest.StateRunning:
		return fmt.Sprintf("%s is %s", c.Name, c.Status.Connector.State), nil
	case slices.ContainsFunc(c.Status.Tasks, func(t connectrest.TaskStatus) bool { return t.State != connectrest.StateRunning }):
		return "a task of " + c.Name + " is not RUNNING", nil
	case !enabled:
		return c.Name + " has enabled=false", nil
	case !emits:
		return c.Name + " has emit.checkpoints.enabled=false", nil
	case written == nil || read == nil:
		return "emit.offset-syncs.enabled is false, so offsets cannot be translated", nil
	case written.ID != read.ID || writtenTopic != readTopic:
		return fmt.Sprintf("offset syncs go to %s/%s, but %s reads %s/%s", written.Name, writtenTopic, c.Name, read.Name, readTopic), nil
	case c.Connect != nil && len(c.Status.Tasks) == 0:
		return c.Name + " has no task", nil
	}
	return "", nil
}
