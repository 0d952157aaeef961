package compare

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const checkpointKind = "CompareCheckpoint"

// checkpoint is the progress of the partitions. It lasts from one
// round to the next, and is the format of Options.Checkpoint.
type checkpoint struct {
	APIVersion      string   `json:"apiVersion"`
	Kind            string   `json:"kind"`
	Since           int64    `json:"since"` // in milliseconds; 0 is the log start
	Ignore          Ignore   `json:"ignore"`
	ReadUncommitted bool     `json:"readUncommitted"`
	IgnoredHeaders  []string `json:"ignoredHeaders,omitempty"`
	EqualJSON       bool     `json:"equalJSON,omitempty"`
	// Topics is by source topic.
	Topics map[string]*topicProgress `json:"topics"`

	path string // empty if nothing is saved
}

type topicProgress struct {
	Source string `json:"source"` // see cluster.identity
	Target string `json:"target"`
	// Partitions is by partition number. One that has not been compared is null.
	Partitions []*partitionProgress `json:"partitions"`
}

// openCheckpoint reads o.Checkpoint, or creates it, so that an unusable path fails early.
func openCheckpoint(o *Options) (*checkpoint, error) {
	c := &checkpoint{
		APIVersion: offsetmap.APIVersion, Kind: checkpointKind, Ignore: o.Ignore, ReadUncommitted: o.ReadUncommitted,
		Topics: map[string]*topicProgress{}, path: o.Checkpoint, IgnoredHeaders: o.ignoredHeaders(), EqualJSON: o.EqualJSON,
	}
	if !o.Since.IsZero() {
		c.Since = o.Since.UnixMilli()
	}
	if c.path == "" {
		return c, nil
	}
	text, err := userfile.ReadStored(c.path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, c.save()
	}
	if err != nil {
		return nil, err
	}
	var saved checkpoint
	switch err := offsetmap.DecodeKind(text, checkpointKind, &saved); {
	case err != nil:
		return nil, invalidf("%s is not a checkpoint of a comparison: %w", c.path, err)
	case saved.Ignore != c.Ignore, saved.ReadUncommitted != c.ReadUncommitted, saved.EqualJSON != c.EqualJSON,
		!slices.Equal(saved.IgnoredHeaders, c.IgnoredHeaders):
		return nil, c.outdated("it was written with other ignored parts or another isolation level")
	case saved.Since > c.Since:
		return nil, c.outdated("it covers only the records since " + saved.since().Format(time.RFC3339))
	}
	for name, t := range saved.Topics {
		for _, p := range cmp.Or(t, new(topicProgress)).Partitions {
			if p == nil || p.Mark == nil {
				continue
			}
			if p.Mark.HasFaults() {
				return nil, c.outdated("its counts for the topic " + name + " are damaged")
			}
			p.Mark.Trust()
		}
	}
	if c.Since = saved.Since; saved.Topics != nil {
		c.Topics = saved.Topics
	}
	return c, nil
}

func (c *checkpoint) outdated(why string) error {
	if c.path == "" {
		return invalidf("%s", why)
	}
	return invalidf("the saved progress in %s cannot be used, because %s: delete the file to start again", c.path, why)
}

func (c *checkpoint) recreated(topic string) error {
	return c.outdated(fmt.Sprintf("the topic %s or its copy was recreated, or is not the one that was compared before", topic))
}

func (c *checkpoint) since() time.Time {
	if c.Since == 0 {
		return time.Time{}
	}
	return time.UnixMilli(c.Since).UTC()
}

// attach checks that earlier progress is for the same two topics, and makes room for their partitions.
func (c *checkpoint) attach(topic, source, target string, partitions int) error {
	t := c.Topics[topic]
	if t == nil {
		t = &topicProgress{Source: source, Target: target}
		c.Topics[topic] = t
	}
	if t.Source != source || t.Target != target {
		return c.recreated(topic)
	}
	t.Partitions = append(t.Partitions, make([]*partitionProgress, max(0, partitions-len(t.Partitions)))...)
	return nil
}

// rereadOffsets is how much of the source a resumed partition reads again, to recognize
// duplicates at once. A replay from further back costs a second read of the logs.
const rereadOffsets = 1024

// note keeps the marks without faults. A later run therefore finds each fault again, and can
// list the missing records. It also looks again for a start that may be too early.
func (c *checkpoint) note(marks []proof.PartitionMark) {
	for _, p := range marks {
		m := p.Mark
		mayStartTooEarly := p.Start.Guessed && p.Start.Target < p.Start.Source
		if m.HasFaults() || p.Start.Ambiguous || mayStartTooEarly {
			continue
		}
		m.Window = max(m.Window, m.Source-rereadOffsets)
		m.Repeats = collect.Without(m.Repeats, func(r proof.RepeatRun) bool { return r.From < m.Window })
		at := c.Topics[p.Source.Topic].Partitions[p.Source.Partition]
		at.Start = p.Start
		at.Mark = &m
	}
}

func (c *checkpoint) save() error {
	if c.path == "" {
		return nil
	}
	text, err := jsonfile.Encode(c)
	if err != nil {
		return err
	}
	return localfs.WriteFile(c.path, text)
}
