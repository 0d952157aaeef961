package life

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	stephistory "github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds elections under a Go caller that has no state topic, and so remembers only the plan and the journal.

func TestJournalOnly_FindsATruncationBelowTheCutoverOffsets(t *testing.T) {
	for name, lose := range map[string]func(*life){
		"source": (*life).refillSource,
		"target": func(l *life) { l.truncate(l.target, firstOrders, 0); l.writeCommitted(40) },
		"source after a clean election": func(l *life) {
			l.electCleanly(l.source)
			l.withJournalOnly().watch()
			l.refillSource()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withoutOracle(t, func(l *life) {
				c := l.withJournalOnly()
				c.watch()
				c.wantStage(migration.StageProven)
				lose(l)
				c.wantTruncation()
				c.wantLossBeforeCutover()
			})
		})
	}
}

func TestJournalOnly_FindsATruncationAfterTheRollbackHasStoppedTheConnector(t *testing.T) {
	for name, lose := range map[string]func(*life){
		"source": func(l *life) { l.truncate(l.source, firstOrders, l.cutoverOffset()-2); l.write("orders", 60) },
		"target": func(l *life) { l.truncate(l.target, firstOrders, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			withoutOracle(t, func(l *life) {
				c := l.withJournalOnly()
				c.watch()
				l.must(l.rollBack(workspace.RollbackOptions{}, &process{}))
				lose(l)
				c.wantLossBeforeCutover()
			})
		})
	}
}

func TestJournalOnly_RemembersATruncationIfTheComparisonFails(t *testing.T) {
	withoutOracle(t, func(l *life) {
		c := l.withJournalOnly()
		c.watch()
		l.must(l.rollBack(workspace.RollbackOptions{}, &process{}))
		l.truncate(l.target, firstOrders, 0)
		l.worker.Inject(connecttest.Answer{Method: "GET", Path: "/connectors/*/offsets"})
		unread := offsetmap.Acceptance{Check: "rollback/partition-kept", Scope: stephistory.SavepointID(c.plan.Body.Savepoint), By: "li", Reason: "the job has no other partitions"}
		_, err := c.Failback(l.ctx, c.plan, nil, migration.Failback{Form: journal.FormOldSavepoint, FlinkStopped: toOldSavepoint.FlinkStopped, Acceptances: []offsetmap.Acceptance{unread}})
		if err == nil || !strings.Contains(err.Error(), "rollback/lost-before-cutover") || !strings.Contains(err.Error(), "the comparison failed") {
			t.Errorf("got %v, want rollback/lost-before-cutover and the cause", err)
		}
	})
}

// Each comparison must find the truncation again, because nothing else remembers that the copy begins earlier now.
func TestJournalOnly_ProvesAndRollsBackACopyThatHasRewoundBelowTheCutoverOffsets(t *testing.T) {
	for _, hasCheckpoint := range []bool{false, true} {
		withoutOracle(t, func(l *life) {
			c := l.withJournalOnly()
			if hasCheckpoint {
				c.checkpoint = migration.FileCheckpoint(filepath.Join(l.dir, "checkpoint.json"))
			}
			c.watch()
			l.truncateAndRewind(firstOrders, l.cutoverOffset()-2)
			for range 2 {
				l.writeCommitted(15)
				c.watch()
			}
			back, err := c.Rollback(l.ctx, c.plan, migration.RollbackOptions{})
			l.must(err)
			_, err = c.CommitBoundary(l.ctx, c.plan, back.Boundary, migration.GroupFailback{Group: "job", FlinkStopped: toOldSavepoint.FlinkStopped})
			l.must(err)
		})
	}
}

func TestJournalOnly_NeedsOneNewProofAfterACleanElection(t *testing.T) {
	withoutOracle(t, func(l *life) {
		c := l.withJournalOnly()
		c.watch()
		for _, cluster := range []*kfake.Cluster{l.source, l.target} {
			l.electCleanly(cluster)
			c.wantStage(migration.StageRunning)
			c.watch()
			c.wantStage(migration.StageProven)
		}
	})
}

func TestJournalOnly_FollowRecordsItsProofAfterACleanElection(t *testing.T) {
	withoutOracle(t, func(l *life) {
		c, rounds := l.withJournalOnly(), 0
		_, err := c.Follow(l.ctx, c.plan, migration.FollowOptions{Every: time.Minute, For: 5 * time.Minute, Round: func(*migration.Proof, error) error {
			if rounds++; rounds == 1 {
				l.electCleanly(l.source)
			} else {
				c.wantStage(migration.StageProven)
			}
			return nil
		}})
		if err != nil || rounds < 2 {
			t.Errorf("got %v after %d rounds, want several that are proven", err, rounds)
		}
	})
}

func TestJournalOnly_FindsATruncationOfAnAddedPartition(t *testing.T) {
	for name, lastProof := range map[string]migration.Shard{"after a complete proof": {}, "after the proof of a shard": {Of: 1}} {
		t.Run(name, func(t *testing.T) {
			withoutOracle(t, func(l *life) {
				added, c := l.widen("orders"), l.withJournalOnly()
				for _, c.shard = range []migration.Shard{{}, lastProof} {
					for range 4 {
						l.writeCommitted(1)
					}
					c.watch()
					c.wantStage(migration.StageProven)
				}
				l.stopByHand()
				l.truncate(l.source, added, 2)
				l.write("orders", 10)
				l.resumeByHand()
				c.wantTruncation()
			})
		})
	}
}

func TestJournalOnly_NamesTheOptionThatARepairNeeds(t *testing.T) {
	withoutOracle(t, func(l *life) {
		c := l.withJournalOnly()
		l.refillSource()
		_, err := c.UpdateWith(l.ctx, c.plan, migration.UpdateOptions{Repair: true})
		if err == nil || !strings.Contains(err.Error(), "WithService") || len(hint.Go.Advice(err).Command) > 0 {
			t.Errorf("got %v with the step %q, want a refusal that names WithService", err, hint.Go.Advice(err).Command)
		}
	})
}

// electCleanly gives orders-0 a new leader that has every record, and writes some more.
func (l *life) electCleanly(c *kfake.Cluster) {
	l.truncate(c, firstOrders, math.MaxInt64)
	l.writeCommitted(2)
}

// A journalOnly is the cutover's migration without [migration.WithService].
type journalOnly struct {
	*migration.Migration
	l          *life
	plan       *offsetmap.Plan
	checkpoint migration.CheckpointStore
	shard      migration.Shard
}

func (l *life) withJournalOnly() journalOnly {
	text, err := os.ReadFile(filepath.Join(l.dir, "connector.json"))
	l.must(err)
	var config connectrest.Config
	l.must(json.Unmarshal(text, &config))
	plan, err := session.ReadPlan(l.stateDir())
	l.must(err)
	m, err := migration.New(migration.Config{
		Source:  migration.Cluster{Admin: kadm.NewClient(l.oracle.source), Options: l.oracle.source.Opts()},
		Target:  migration.Cluster{Admin: kadm.NewClient(l.oracle.target), Options: l.oracle.target.Opts()},
		Connect: l.connect, Connector: connector, ConnectorConfig: config,
		Journal: journal.NewFile(filepath.Join(l.stateDir(), "journal.jsonl")),
	})
	l.must(err)
	return journalOnly{Migration: m, l: l, plan: plan}
}

func (c journalOnly) watch() {
	c.l.t.Helper()
	_, err := c.Watch(c.l.ctx, c.plan, migration.WatchOptions{Until: migration.UntilCaughtUp(), Checkpoint: c.checkpoint, Shard: c.shard})
	c.l.must(err)
}

func (c journalOnly) wantStage(want migration.Stage) {
	c.l.t.Helper()
	s, err := c.Status(c.l.ctx, c.plan)
	c.l.must(err)
	if s.Stage != want {
		c.l.t.Errorf("got the stage %s because of %q, want %s", s.Stage, s.Why, want)
	}
}

func (c journalOnly) wantTruncation() {
	c.l.t.Helper()
	s, err := c.Status(c.l.ctx, c.plan)
	c.l.must(err)
	if s.Stage == migration.StageProven || !strings.Contains(strings.Join(s.Why, "; "), "was truncated") {
		c.l.t.Errorf("got the stage %s because of %q, want a truncation", s.Stage, s.Why)
	}
}

func (c journalOnly) wantLossBeforeCutover() {
	c.l.t.Helper()
	choices, err := c.RollbackChoices(c.l.ctx, c.plan, migration.ChoicesOptions{})
	c.l.must(err)
	if !slices.ContainsFunc(choices.Findings, func(f offsetmap.Finding) bool { return f.Check == "rollback/lost-before-cutover" }) {
		c.l.t.Errorf("got %v, want rollback/lost-before-cutover", choices.Findings)
	}
}
