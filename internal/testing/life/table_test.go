package life

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds the events of a compacted topic. Each adds such a topic to the connector, and deletes it afterwards.

// A table is the only partition of a topic that both clusters compact.
type table struct {
	partition
	// isDamaged says that it was truncated. A proof is then wrong until the latest values agree.
	isDamaged bool
	// givenUp has the keys that a waiver has left on the target.
	givenUp []string
}

// withTable calls do while the connector also copies a compacted topic.
func (l *life) withTable(do func()) {
	l.written++
	l.table = &table{partition: partition{fmt.Sprint("table", l.written), 0}}
	l.note("the compacted topic %s is added", l.table.topic)
	for _, c := range []*kfake.Cluster{l.source, l.target} {
		l.must(c.CreateTopic(l.table.topic, 1, map[string]string{"cleanup.policy": "compact"}))
	}
	l.put("first=1") // it stays, because the cleaner of kfake would otherwise move the log's start
	l.writeFiles()
	l.must(l.update(migration.UpdateOptions{}, &process{}))

	do()

	l.note("the compacted topic %s is deleted", l.table.topic)
	l.must(l.source.DeleteTopic(l.table.topic))
	l.table = nil
	l.writeFiles()
	l.must(l.update(migration.UpdateOptions{}, &process{}))
}

// put writes records such as "a=1 b=" to the source's table, where b= is a tombstone. Each has its own batch on both clusters.
func (l *life) put(records string) {
	l.note("%s receives %s", l.table, records)
	for pair := range strings.FieldsSeq(records) {
		key, value, _ := strings.Cut(pair, "=")
		r := &kgo.Record{Topic: l.table.topic, Key: []byte(key)}
		if value != "" {
			r.Value = []byte(value)
		}
		l.must(l.producer.ProduceSync(l.ctx, r).FirstErr())
		time.Sleep(200 * time.Millisecond)
	}
}

// numbered returns n records for put, which have different keys and one value.
func numbered(n int, value string) string {
	var records []string
	for i := range n {
		records = append(records, fmt.Sprintf("k%d=%s", i, value))
	}
	return strings.Join(records, " ")
}

// putAndTruncate writes records and compares them. One cluster then loses them in an unclean leader election.
func (l *life) putAndTruncate(c *kfake.Cluster, records string) {
	kept := c.PartitionInfo(l.table.topic, 0).HighWatermark
	l.put(records)
	l.compareRecords()
	l.wantProven("the table is copied")
	if c == l.source {
		l.truncateAndRewind(l.table.partition, kept)
	} else {
		l.truncate(c, l.table.partition, kept)
	}
	l.table.isDamaged = true
}

// cleanSource runs the source's cleaner, which also removes all tombstones but those in the last batch.
func (l *life) cleanSource() {
	l.note("the source's cleaner runs")
	l.configure(l.source, l.table.topic, "delete.retention.ms", "0")
	l.source.Compact()
	l.configure(l.source, l.table.topic, "delete.retention.ms", "86400000")
}

func (l *life) compareTables() tableComparison {
	c, err := l.oracle.compareTables(l.ctx, l.table.partition)
	l.must(err)
	return c
}

// checkTablesAgree holds that a damaged table is proven only if its latest values agree, except for the keys of a waiver.
func (l *life) checkTablesAgree() {
	if l.table == nil || !l.table.isDamaged {
		return
	}
	c := l.compareTables()
	onlyOnTarget := slices.DeleteFunc(c.onlyOnTarget, func(key string) bool { return slices.Contains(l.table.givenUp, key) })
	if len(c.outdated)+len(onlyOnTarget) > 0 {
		l.t.Fatalf("the copy is called proven, but in %s the keys %q are outdated, and %q are only on the target", l.table, c.outdated, onlyOnTarget)
	}
}

// giveUpKeys holds that a waiver counts the keys that only the target has, and notes that those may stay.
func (l *life) giveUpKeys(scope string) {
	if l.table == nil {
		l.t.Fatalf("a waiver has the scope %s, but no topic is compacted", scope)
	}
	l.table.givenUp = l.compareTables().onlyOnTarget
	if want := l.scopeOfKeys(len(l.table.givenUp)); !strings.HasPrefix(scope, want) {
		l.t.Fatalf("a waiver has the scope %s, want %s", scope, want)
	}
}

// scopeOfKeys returns the scope of a waiver for n keys, without the offset of the first one.
func (l *life) scopeOfKeys(n int) string { return fmt.Sprintf("%s:keys:%d@", l.table, n) }

// loseTombstones lets the target lose tombstones that the source then removes. The fault ends with a waiver, or with new tombstones.
func (l *life) loseTombstones() bool {
	if l.isOpaque || !l.isVerified() {
		return false
	}
	l.withTable(func() {
		n := pick(l, 1, 3)
		l.leaveDeletedKeys(n)
		l.ask()
		if l.oneIn(2) {
			l.deleteKeysAgain(n)
		}
		l.visit()
	})
	return true
}

// leaveDeletedKeys holds that n deleted keys are a fault if they still have values on the target.
func (l *life) leaveDeletedKeys(n int) {
	l.put(numbered(n, "1"))
	l.putAndTruncate(l.target, numbered(n, ""))
	l.put("last=1")
	l.cleanSource()
	if c := l.compareTables(); len(c.onlyOnTarget) != n || len(c.outdated) > 0 {
		l.t.Fatalf("the tables differ in %+v, want %d keys that only the target has", c, n)
	}
	l.compareRecords()
	l.wantFault("deleted keys have values on the target")
	l.wantWaiver(l.scopeOfKeys(n))
}

// deleteKeysAgain holds that new tombstones end that fault without a repair.
func (l *life) deleteKeysAgain(n int) {
	l.put(numbered(n, ""))
	l.compareRecords()
	l.wantProven("the tables agree again")
}

func TestRepair_NeedsAWaiverForKeysThatOnlyTheTargetHas(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.withTable(func() {
			l.leaveDeletedKeys(7)
			if exit := migration.ExitStatus(l.watchWith(workspace.WatchOptions{FromStart: true})); exit != migration.ExitProof {
				t.Errorf("watch --from-start exits with %d, want %d", exit, migration.ExitProof)
			}
			l.must(l.update(migration.UpdateOptions{Repair: true}, &process{}))
			l.put("later=1")
			l.compareRecords()
			l.wantProven("a waiver has accepted the keys")
			l.put("k3=2")
			l.must(l.watchWith(workspace.WatchOptions{FromStart: true}))
			l.wantProven("the waiver still covers the other keys")
		})
	})
}

func TestWatch_EndsTheFaultOfKeysThatAreDeletedAgain(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.withTable(func() {
			l.leaveDeletedKeys(7)
			l.deleteKeysAgain(7)
		})
	})
}

// truncateTable lets the source lose changes that the target has.
func (l *life) truncateTable() bool {
	if l.isOpaque || !l.isVerified() {
		return false
	}
	l.withTable(func() {
		l.loseChanges(pick(l, "a=2", "a=2 b=", "b= c=1", "a=2 d=1"), pick(l, "", "c=1", "c=1 e=1 f=1 g=1"))
		l.ask()
		l.visit()
	})
	return true
}

// loseChanges makes the source lose changes of the keys a and b or of new ones. It then receives later records.
func (l *life) loseChanges(lost, later string) {
	l.put("a=1 b=1")
	l.putAndTruncate(l.source, lost)
	l.put(later)
}

func TestRepair_MakesTheTablesAgreeAfterATruncationOfTheSource(t *testing.T) {
	for name, c := range variants(map[string]struct {
		lost, later  string
		onlyOnTarget []string
	}{
		"a change and a deletion": {lost: "a=2 b=", later: "c=1"},
		"an idle source":          {lost: "a=2 b="},
		"a new key":               {lost: "a=2 d=1", later: "c=1 e=1 f=1", onlyOnTarget: []string{"d"}},
	}) {
		t.Run(name, func(t *testing.T) {
			withEvents(t, newCopySeed, func(l *life) {
				l.withTable(func() {
					l.loseChanges(c.lost, c.later)
					l.askStatus()
					l.compareRecords()
					l.wantFault("the target has values that the source has lost")
					l.must(l.update(migration.UpdateOptions{Repair: true}, &process{}))
					if got := l.compareTables(); len(got.outdated) > 0 || !slices.Equal(got.onlyOnTarget, c.onlyOnTarget) {
						t.Fatalf("after the repair, the tables differ in %+v, want no difference but the keys %q", got, c.onlyOnTarget)
					}
					l.wantProven("the table is repaired")
				})
			})
		})
	}
}

func TestRepair_KeepsItsDigestWhenTheCleanerRuns(t *testing.T) {
	for name, lose := range map[string]func(*life){
		"a truncated target": func(l *life) { l.putAndTruncate(l.target, "a=1 b=1 a=2 c=1") },
		"dropped records": func(l *life) {
			r := l.endOf(l.table.partition)
			for range 4 {
				defer l.worker.Inject(connecttest.DropRecord{Record: r}).Remove()
				r.Offset++
			}
			l.put("a=1 b=1 a=2 c=1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEvents(t, newCopySeed, func(l *life) {
				l.withTable(func() {
					lose(l)
					l.put(numbered(12, "1"))
					time.Sleep(2 * time.Minute) // the worker commits its offsets
					l.compareRecords()
					l.repairAroundCleaner()
				})
			})
		})
	}
}

// repairAroundCleaner lets the cleaner remove the first records of a gap between the dry run of a repair and its approval.
func (l *life) repairAroundCleaner() {
	draft, err := l.tryRepair()
	if err != nil || len(draft.Rewinds) != 1 {
		l.t.Fatalf("got %+v and %v, want one rewind", draft, err)
	}
	l.put("b=2 last=1")
	l.cleanSource()
	err = l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
		_, err := w.UpdateWith(ctx, migration.UpdateOptions{Repair: true, Approval: migration.Approval{Digest: draft.Digest, By: "li"}})
		return err
	})
	if err != nil {
		l.t.Fatalf("got %v, want the approved repair", err)
	}
	if c := l.compareTables(); len(c.outdated)+len(c.onlyOnTarget) > 0 {
		l.t.Fatalf("after the repair, the tables differ in %+v, want no difference", c)
	}
	l.wantProven("the table is repaired")
}

func TestWatch_AcceptsOnlyTheKeysOfAWaiver(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.withTable(func() {
			l.leaveDeletedKeys(2)
			l.must(l.update(migration.UpdateOptions{Repair: true}, &process{}))
			l.deleteKeysAgain(2)
			l.put("x=1 y=1")
			l.putAndTruncate(l.target, "x= y=")
			l.put("last=2")
			l.cleanSource()
			l.compareRecords()
			l.wantFault("two other keys are only on the target")
			l.visit()
		})
	})
}
