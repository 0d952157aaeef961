package migration

import (
	"context"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file tells a second copier from a restart of the connector's task. Both make duplicates, which a limit may allow.

// doubling holds, by source partition, what the last proof has counted.
type doubling map[offsetmap.TopicPartition]doubledCounts

type doubledCounts struct {
	copied, repeated int64
	// passes counts the proofs with new copies and new duplicates, since the last one that had only new copies.
	passes int
}

// add notes a proof, and returns the partitions in which new records keep arriving twice.
func (d *doubling) add(p *Proof) (doubled []offsetmap.TopicPartition) {
	next := doubling{}
	for _, one := range p.Partitions {
		if one.Repeated == 0 || one.ForeignExpected {
			continue
		}
		before, now := (*d)[one.TopicPartition], doubledCounts{copied: one.Copied, repeated: one.Repeated}
		switch {
		case now.copied == before.copied: // a quiet partition shows nothing
			now.passes = before.passes
		case now.repeated > before.repeated:
			now.passes = before.passes + 1
		}
		if now.passes >= service.DoubledPasses {
			doubled = append(doubled, one.TopicPartition)
		}
		next[one.TopicPartition] = now
	}
	*d = next
	return doubled
}

// isUnsure reports whether a second copier may explain the last proof: in some partition, the duplicates have
// grown with the copies, and are at least a quarter of them.
func (d *doubling) isUnsure() bool {
	for _, counts := range *d {
		if counts.passes > 0 && 4*counts.repeated >= counts.copied {
			return true
		}
	}
	return false
}

// watchUntilSure repeats a proof that has found many duplicates, until it is known whether they keep arriving.
// Only new records can show that, so it gives up if none arrives for a while. The proof then counts the duplicates.
func (w *watcher) watchUntilSure(ctx context.Context) (*Proof, error) {
	const mostPasses, mostIdlePasses = 20, 5
	var copied int64
	for pass, idle := 1, 0; ; pass++ {
		p, err := w.watch(ctx)
		if p == nil || !history.FoundEveryRecord(p.Outcome) || len(p.Disruptions) > 0 || !w.doubling.isUnsure() {
			return p, err
		}
		idle++
		if p.Copied > copied {
			idle = 0
		}
		copied = p.Copied
		if pass == mostPasses || idle == mostIdlePasses {
			return p, err
		}
		if ctxtime.Sleep(ctx, time.Second) != nil { // in real time, as the comparison waits
			return p, err
		}
	}
}

func secondCopier(partitions []offsetmap.TopicPartition) Disruption {
	return Disruption{CauseOtherWriter, fmt.Sprintf(
		"new records of %s keep arriving twice on the target, so something else makes the same copy: stop that job or replicator, or roll back", english.List(partitions, 5))}
}
