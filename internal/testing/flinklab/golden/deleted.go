package golden

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WithOnly rewrites a fixture twice in dir. It first adds partition 0 of a topic at offset 7, and then removes all other topics.
// It returns the last savepoint, or "" unless the fixture has a single source to which a partition can be added.
func (f Fixture) WithOnly(ctx context.Context, dir, topic string) (string, error) {
	old, _ := f.Open() // some fixtures are meant to be refused
	if old == nil || len(old.Sources) != 1 {
		return "", nil
	}
	fresh := offsetmap.TopicPartition{Topic: topic}
	seven, _ := offsetmap.Next(7)
	r := flinkstate.Rewrite{Next: map[offsetmap.TopicPartition]offsetmap.NextOffset{fresh: seven}, Added: []offsetmap.TopicPartition{fresh}}
	for _, p := range old.Sources[0].Partitions {
		r.Kept = append(r.Kept, p.TopicPartition)
	}
	p, err := flinkstate.PrepareRewrite(os.DirFS(f.Dir), f.Pointer, r, flinkstate.WithPathMap(f.PathMap))
	if errors.Is(err, flinkstate.ErrRewrite) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	first, last := filepath.Join(dir, "added"), filepath.Join(dir, "savepoint")
	if _, err := p.WriteDir(ctx, first); err != nil {
		return "", err
	}
	r.Deleted = flinkstate.Selection(old.Sources).Topics()
	if p, err = flinkstate.PrepareRewriteDir(first, r); err != nil {
		return "", err
	}
	if _, err := p.WriteDir(ctx, last); err != nil {
		return "", err
	}
	return last, nil
}
