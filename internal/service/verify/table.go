package verify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// This file compares the whole table of a compacted partition after it was damaged.

// shortestTable is the least time that the comparison of a table may take.
const shortestTable = 10 * time.Minute

// compareTables compares the tables that are owed, of the partitions whose records have been compared as far as they can be.
func (p *pass) compareTables(ctx context.Context, reports []proof.PartitionReport, within time.Duration) {
	for _, r := range reports {
		t, partition := p.byName[r.Source.Topic], r.Source.Partition
		at := t.Partition(partition)
		_, wasRepaired := t.Repaired[partition]
		isOwed := at.Ledger.Table().IsOwed || p.o.FromStart && wasRepaired
		if result, _ := p.obstacle(t, partition); !isOwed || result != "" && result != proof.PartitionNothingToCopy {
			continue
		}
		sources, targets := p.settings(ctx)
		source, isDescribed := sources[t.Name]
		hasTable := source.Compacted || t.LatestValues && targets[t.Target].Compacted
		isDamaged := at.Ledger.IsDamaged()
		switch {
		case !isDescribed:
		case !hasTable, !t.TargetTopic.Has(partition):
			t.SetPartition(partition, at.With(at.Ledger.TableCompared(ledger.Table{})))
		case !isSettled(r) && !isDamaged, p.o.Round && p.Now().Before(at.Finding.RetryAt):
		default:
			p.compareTable(ctx, t, partition, max(within, p.o.Longest, shortestTable))
		}
	}
}

func (p *pass) compareTable(ctx context.Context, t *service.Topic, partition int32, within time.Duration) {
	at := t.Partition(partition)
	o := proofOptions(p.Snapshot, within)
	o.Pace = p.o.Pace
	table := proof.Table{Source: t.SourceOf(partition), Target: t.TargetOf(partition), From: at.Ledger.Settled(), OtherWriters: p.WaivesWriters(t)}
	found, err := proof.CompareTable(ctx, o, table)
	if err != nil {
		p.Log.WarnContext(ctx, "the latest values of a damaged partition could not be compared", "partition", table.Source.String(), "error", err)
		at.Finding.RetryAt = p.Now().Add(retryAfter)
		t.SetPartition(partition, at)
		return
	}
	repaired := t.Repaired[partition]
	p.goal.staleOffsets[table.Source] = found.Examples
	if areWaived(found, repaired) {
		found.Stale = 0
	}
	if found.Outdated <= int64(len(repaired.Skipped)) && slices.Contains(repaired.Skipped, found.First) {
		found.Outdated = 0
	}
	values := ledger.Table{Outdated: found.Outdated, First: found.First}
	if found.Stale > 0 {
		values.Stale, values.StaleFrom, values.StaleSum = found.Stale, found.Examples[0], found.StaleSum
	}
	at = at.With(at.Ledger.TableCompared(values))
	if lacksRecords := len(at.Ledger.Ranges(ledger.Missing)) > 0; at.Ledger.Table().Differs() && !lacksRecords {
		at.Finding = statetopic.Fault{At: p.Now(), Detail: describeTable(found), Altered: found.Outdated + found.Stale}
	}
	if at.Ledger.IsDamaged() {
		at.Finding.RetryAt = p.Now().Add(retryAfter)
	}
	t.SetPartition(partition, at)
}

// areWaived reports whether a waiver covers each key that only the target has. The source may have written some waived keys again.
func areWaived(found proof.TableReport, repaired statetopic.Repaired) bool {
	var listed int64
	for _, offset := range found.Examples {
		if slices.Contains(repaired.StaleOffsets, offset) {
			listed++
		}
	}
	areSame := found.Stale == repaired.StaleKeys && found.StaleSum == repaired.StaleSum
	return areSame || listed == found.Stale
}

func describeTable(found proof.TableReport) string {
	var parts []string
	if found.Outdated > 0 {
		parts = append(parts, english.Phrase(found.Outdated, "key has", "keys have")+" another latest value on the target than on the source")
	}
	if found.Stale > 0 {
		var offsets english.ListBuilder
		for _, offset := range found.Examples[:min(10, len(found.Examples))] {
			offsets.Add("%d", offset)
		}
		parts = append(parts, fmt.Sprintf("%s a value on the target and no record on the source (see the target offsets %s)",
			english.Phrase(found.Stale, "key has", "keys have"), &offsets))
	}
	return strings.Join(parts, ", and ")
}
