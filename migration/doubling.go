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
	// passes counts the consecutive proofs that have found both new copies and new duplicates.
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
		if now.copied > before.copied && now.repeated > before.repeated {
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
// just grown, and are at least a quarter of the copies.
func (d doubling) isUnsure() bool {
	for _, counts := range d {
		if counts.passes > 0 && 4*counts.repeated >= counts.copied {
			return true
		}
	}
	return false
}

// watchUntilSure repeats a proof that has found many duplicates, until it is known whether they keep arriving.
func (w *watcher) watchUntilSure(ctx context.Context) (*Proof, error) {
	for pass := 1; ; pass++ {
		p, err := w.watch(ctx)
		decided := p == nil || !history.FoundEveryRecord(p.Outcome) || len(p.Disruptions) > 0 || !w.doubling.isUnsure()
		if decided || pass == 2*service.DoubledPasses || ctxtime.Sleep(ctx, time.Second) != nil { // in real time, as the comparison waits
			return p, err
		}
	}
}

func secondCopier(partitions []offsetmap.TopicPartition) Disruption {
	return Disruption{CauseOtherWriter, fmt.Sprintf(
		"new records of %s keep arriving twice on the target, so something else makes the same copy: stop that job or replicator, or roll back", english.List(partitions, 5))}
}
