package judge

import (
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var noon = time.Date(2025, 1, 1, 12, 0, 0, 0, time.UTC)

func healthy() Facts {
	return Facts{
		Record:  statetopic.Record{Phase: statetopic.Running, MaxDuplicates: &statetopic.Limit{Count: 5, By: "li"}},
		Managed: true, Exists: true, Copier: MirrorMaker, HasLag: true,
		Copies: []Copy{{Topic: "orders", Target: "orders", Verified: Verified{Verdicts: []ledger.Verdict{ledger.Proven}, Until: noon, HasRecords: true}}},
	}
}

func TestJudge(t *testing.T) {
	waiting := func(w lag.Wait) func(*Copy) {
		return func(c *Copy) { c.Lag.Waiting = map[lag.Wait][]offsetmap.TopicPartition{w: {{Topic: "orders"}}} }
	}
	for _, tt := range []struct {
		name       string
		change     func(*Copy)
		stage      stage.Stage
		next, says string
	}{
		{"old event times", func(c *Copy) { c.Lag.Age = 24 * time.Hour }, stage.Proven, "", "found every record"},
		{"a shrinking backlog", waiting(lag.Shrinking), stage.Proven, "", "catching up in orders-0"},
		{"a short burst", waiting(lag.Delayed), stage.Proven, "", "the lag in orders-0 is growing"},
		{"a short transaction", waiting(lag.InTransaction), stage.Proven, "", "wait for an open transaction"},
		{"a transaction with an old timestamp", waiting(lag.InOldTransaction), stage.Running, "watch", "may hang"},
		{"a growing backlog", waiting(lag.Growing), stage.Failed, "update --dry-run", "falls behind in orders-0"},
		{"no progress", waiting(lag.Stuck), stage.Failed, "watch", "are not copied"},
		{"a hanging transaction", waiting(lag.InHangingTransaction), stage.Failed, "watch", "find-hanging"},
		{"half of the retention", waiting(lag.NearRetention), stage.Failed, "watch", "half of the source's retention"},
		{"an unknown lag", func(c *Copy) { c.Lag.Unknown = "of a reason" }, stage.Proven, "", "is unknown, because of a reason"},
		{"no comparison", func(c *Copy) { c.Verified = Verified{} }, stage.Running, "watch", "has been compared yet"},
		{"a new leader", func(c *Copy) { c.Verified.Verdicts[0] = ledger.NotChecked }, stage.Running, "watch", "after an election"},
		{"an unknown target", func(c *Copy) { c.Verified.Unknown = "of a reason" }, stage.Failed, "watch", "cannot be verified"},
		{"a later start", func(c *Copy) { c.Verified.Partial, c.Verified.Since = true, noon }, stage.Proven, "", "since 2025-01-01T12:00:00"},
		{"duplicates at the limit", func(c *Copy) { c.Verified.Duplicates = 5 }, stage.Proven, "", "found every record"},
		{"more duplicates", func(c *Copy) { c.Verified.Duplicates = 6 }, stage.Failed, "watch --acknowledge-duplicates 6 --reason WHY", "li allowed 5"},
		{"duplicates and a gap", func(c *Copy) { c.Verified.Duplicates, c.Verified.Faults = 6, []string{"a gap"} }, stage.Failed, "update --dry-run --repair", "a gap"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := healthy()
			tt.change(&f.Copies[0])
			v := Judge(f)
			said := v.Why
			for _, p := range v.Problems {
				said = append(said, p.Detail)
			}
			if next := strings.Join(v.Next.Command, " "); v.Stage != tt.stage || next != tt.next || !strings.Contains(strings.Join(said, "\n"), tt.says) {
				t.Errorf("got %s, %q and %q; want %s, %q and %q", v.Stage, next, said, tt.stage, tt.next, tt.says)
			}
		})
	}
}

func TestEveryProblemEndsProvenAndHasANextStep(t *testing.T) {
	for kind := JobRunning; kind <= Unreadable; kind++ {
		f := healthy()
		f.Found.add(kind, "a problem")
		if v := Judge(f); remedies[kind].stage == "" || v.Stage == stage.Proven || len(v.Next.Command) == 0 {
			t.Errorf("kind %d gives the stage %s and the step %+v", kind, v.Stage, v.Next)
		}
	}
}
