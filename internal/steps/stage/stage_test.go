package stage

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The story tests cover how each stage is reached. This test covers other observations in each stage.
func TestOf_Stage(t *testing.T) {
	is := func(state string, tasks int) func(*engine.Observed) {
		return func(w *engine.Observed) { w.Connector = offsetmap.Known(engine.Connector{State: state, Tasks: tasks}) }
	}
	did := func(f func(*engine.History)) func(*engine.Observed) {
		return func(w *engine.Observed) { inJournal(w, f) }
	}
	resumed := did(func(h *engine.History) { h.StartEnds, h.Resumed = ends(t, plan(t, source(t, 10))), true })
	back := did(func(h *engine.History) { h.RolledBack, h.RollbackDone, h.Stopped = true, true, true })
	grown := func(w *engine.Observed) { edit(w, 1, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 71) }) }
	for _, c := range []struct {
		name string
		seen []func(*engine.Observed)
		want Stage
		next engine.Goal
		why  string
	}{
		{"journal unknown", []func(*engine.Observed){func(w *engine.Observed) { w.History = offsetmap.NotKnown[engine.History](errLost) }}, Unknown, "", "journal could not be read: connection reset"},
		{"connector unknown", []func(*engine.Observed){func(w *engine.Observed) { w.Connector = offsetmap.NotKnown[engine.Connector](errLost) }}, Unknown, "", "connection reset"},
		{"offsets unknown", []func(*engine.Observed){func(w *engine.Observed) { w.Stored = offsetmap.NotKnown[engine.Stored](errLost) }}, Unknown, "", "could not read the connector's offsets: connection reset"},
		{"no offsets", []func(*engine.Observed){func(w *engine.Observed) { w.Stored = offsetmap.Absent[engine.Stored]() }}, Unknown, "", "there are none"},
		{"target unknown", []func(*engine.Observed){func(w *engine.Observed) {
			w.Measured = offsetmap.NotKnown[map[offsetmap.TopicPartition]offsetmap.Measured](errLost)
		}}, Unknown, "", "connection reset"},
		{"an end unknown", []func(*engine.Observed){func(w *engine.Observed) {
			edit(w, 1, func(m *offsetmap.Measured) { m.TargetEnd = offsetmap.NextOffset{} })
		}}, Unknown, "", "could not read the end offset of target partition orders-1"},
		{"active topics unknown", []func(*engine.Observed){func(w *engine.Observed) { w.Active = offsetmap.NotKnown[[]string](errLost) }}, Unknown, "", "active topics: connection reset"},

		{"as applied", nil, Applied, engine.Start, "2 of 2"},
		{"in part", []func(*engine.Observed){func(w *engine.Observed) { store(w, 0, source(t, 10)) }}, Applying, engine.Apply, "1 of 2"},
		{"nothing", []func(*engine.Observed){func(w *engine.Observed) {
			w.Stored = offsetmap.Known(engine.Stored{Offsets: map[offsetmap.TopicPartition]offsetmap.SourceOffset{tp("orders", 0): source(t, 10)}})
		}}, Planned, engine.Apply, "0 of 2"},
		{"nothing, and an apply is in the journal", []func(*engine.Observed){func(w *engine.Observed) {
			w.Stored = offsetmap.Known(engine.Stored{Offsets: map[offsetmap.TopicPartition]offsetmap.SourceOffset{tp("orders", 0): source(t, 10)}})
		}, did(func(h *engine.History) { h.Written = true })}, Applying, engine.Apply, "0 of 2"},
		{"changed", []func(*engine.Observed){func(w *engine.Observed) { store(w, 0, source(t, 11)) }}, Drifted, "", "stored 11"},
		{"another alias", []func(*engine.Observed){func(w *engine.Observed) { w.Stored = offsetmap.Known(engine.Stored{Foreign: []string{"{}"}}) }}, Drifted, "", "source alias"},
		{"grown", []func(*engine.Observed){grown}, Drifted, engine.Rollback, "orders-1 is 71, but was 70"},
		{"active", []func(*engine.Observed){func(w *engine.Observed) { w.Active = offsetmap.Known([]string{"orders"}) }}, Drifted, engine.Rollback, "[orders]"},
		{"active, not tracked", []func(*engine.Observed){func(w *engine.Observed) { w.Active = offsetmap.Absent[[]string]() }}, Applied, engine.Start, ""},
		{"recorded", []func(*engine.Observed){did(func(h *engine.History) { h.StartEnds = ends(t, plan(t, source(t, 10))) })}, Started, engine.Start, "no resume began"},
		{"recorded, and grown before", []func(*engine.Observed){grown, did(func(h *engine.History) {
			h.StartEnds = ends(t, plan(t, source(t, 10)))
			h.StartEnds[tp("orders", 1)] = next(t, 71)
		})}, Started, engine.Start, ""},
		{"runs by itself", []func(*engine.Observed){is("RUNNING", 1)}, Drifted, engine.Rollback, "no resume"},

		{"running", []func(*engine.Observed){resumed, is("RUNNING", 2)}, Running, "", "tasks: 2"},
		{"paused", []func(*engine.Observed){resumed, is("PAUSED", 2)}, Running, "", "PAUSED"},
		{"overtaken", []func(*engine.Observed){resumed, is("RUNNING", 2), did(func(h *engine.History) { h.StartConflict = true })}, Conflict, engine.Rollback, ""},
		{"resumed, nothing ran", []func(*engine.Observed){resumed}, Started, engine.Start, "no sign that it ran"},
		{"resumed, ran", []func(*engine.Observed){resumed, grown}, Stopped, engine.Rollback, "orders-1 is 71"},
		{"resumed, committed", []func(*engine.Observed){resumed, func(w *engine.Observed) { store(w, 0, source(t, 400)) }}, Stopped, engine.Rollback, "stored 400"},
		{"resumed, offsets unknown", []func(*engine.Observed){resumed, func(w *engine.Observed) { w.Stored = offsetmap.NotKnown[engine.Stored](errLost) }}, Unknown, "", "could not determine whether it ran"},
		{"resumed, stopped for another wave", []func(*engine.Observed){resumed, grown, did(func(h *engine.History) { h.StoppedForWave = true })}, Halted, engine.Continue, "to add another wave"},
		{"resumed, restored over", []func(*engine.Observed){resumed, did(func(h *engine.History) { h.Restored = true })}, Superseded, "", "a backup"},
		{"resumed, a stop was sent", []func(*engine.Observed){resumed, did(func(h *engine.History) { h.Stopped = true })}, Stopped, engine.Rollback, "a stop was sent"},
		{"resumed, deleted by another client", []func(*engine.Observed){resumed, func(w *engine.Observed) { w.Connector = offsetmap.Absent[engine.Connector]() }}, NoConnector, "", "no connector mm2"},

		{"rolled back", []func(*engine.Observed){resumed, back}, RolledBack, "", "the connector ran"},
		{"rolled back before the start", []func(*engine.Observed){back, did(func(h *engine.History) { h.Stopped = false })}, RolledBack, "", "before its start"},
		{"rolled back, connector deleted", []func(*engine.Observed){back, did(func(h *engine.History) { h.Deleted = true }), func(w *engine.Observed) { w.Connector = offsetmap.Absent[engine.Connector]() }}, RolledBack, "", "deleted the connector"},
		{"rollback begun", []func(*engine.Observed){back, did(func(h *engine.History) { h.RollbackDone = false })}, RollingBack, engine.Rollback, ""},
		{"rolled back, and running", []func(*engine.Observed){back, is("RUNNING", 1)}, Drifted, engine.Rollback, "RUNNING"},
		{"handed back", []func(*engine.Observed){back, did(func(h *engine.History) { h.ReturnedToFlink = true })}, HandedBack, "", ""},
		{"handed back, and running", []func(*engine.Observed){back, is("RUNNING", 1), did(func(h *engine.History) { h.ReturnedToFlink = true })}, Drifted, engine.Rollback, "may have two writers"},

		{"another started", []func(*engine.Observed){resumed, did(func(h *engine.History) { h.OtherStarted = "sha256:other" })}, Superseded, "", "sha256:other"},
		{"another writes", []func(*engine.Observed){did(func(h *engine.History) { h.OtherWriting = "sha256:other" })}, Superseded, "", "sha256:other"},
		{"another writes, this one runs", []func(*engine.Observed){resumed, is("RUNNING", 1), did(func(h *engine.History) { h.OtherWriting = "sha256:other" })}, Running, "", ""},
		{"a backup was restored", []func(*engine.Observed){did(func(h *engine.History) { h.Restored = true })}, Superseded, "", "backup"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := plan(t, source(t, 10))
			w := applied(t, p)
			for _, change := range c.seen {
				change(&w)
			}
			got := observed(p, w)
			if got.Stage != c.want || got.Goal != c.next {
				t.Errorf("%s, next %q; want %s, next %q: %v", got.Stage, got.Goal, c.want, c.next, got.Why)
			}
			if why := strings.Join(got.Why, "; "); why == "" || !strings.Contains(why, c.why) || strings.Contains(why, "%!") {
				t.Errorf("why %q, want %q in it", why, c.why)
			}
		})
	}
}

// A stage lists the findings that would refuse its next step. They do not change the stage.
func TestAStageListsWhatBlocksItsNextStep(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	w.Config = offsetmap.Known("sha256:other")
	w.Now = made.Add(2 * 60 * 60 * 1e9)
	got := observed(p, w)
	var checks []string
	for _, f := range got.Blockers {
		checks = append(checks, f.Check)
	}
	if got.Stage != Applied || strings.Join(checks, " ") != "connector/config plan/expired" {
		t.Errorf("%s, blocked by %v", got.Stage, checks)
	}
}

func TestOf_StageWavesAndOfADeletedConnector(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	still, gone := offsetmap.Known(engine.Connector{State: "STOPPED"}), offsetmap.Absent[engine.Connector]()
	for _, c := range []struct {
		connector offsetmap.Fact[engine.Connector]
		h         engine.History
		want      Stage
	}{
		{still, engine.History{Resumed: true, OtherStarted: "later", OtherIncludesPlan: true}, Adopted},
		{still, engine.History{Resumed: true, ResumedSinceStop: true, ResumedFrom: plannedOffsets(p)}, Halted},
		{still, engine.History{Resumed: true, ResumedSinceStop: true, StartEnds: ends(t, p)}, Started},
		{gone, engine.History{RolledBack: true, ReturnedToFlink: true}, NoConnector}, // another client has deleted it
	} {
		w := applied(t, p)
		w.Connector, w.History = c.connector, offsetmap.Known(c.h)
		if got := observed(p, w); got.Stage != c.want {
			t.Errorf("%+v: %+v, want %s", c.h, got, c.want)
		}
	}
}

func TestOf_StageAfterAnEarlierWaveWasResumed(t *testing.T) {
	const first = "sha256:first"
	p := plan(t, offsetmap.SourceOffset{})
	p.Body.Earlier = []offsetmap.EarlierPlan{{Digest: first, Partitions: []offsetmap.EarlierPartition{{TopicPartition: tp("audit", 0)}}}}
	for _, c := range []struct {
		state string
		h     engine.History
		want  Stage
		goal  engine.Goal
	}{
		{"RUNNING", engine.History{Resumed: true, Stopped: true, RolledBack: true}, RolledBack, engine.Rollback},
		{"STOPPED", engine.History{Resumed: true, Stopped: true, RolledBack: true, RollbackDone: true}, RolledBack, ""},
		{"STOPPED", engine.History{Stopped: true}, Superseded, ""},
	} {
		w := applied(t, p)
		c.h.OtherStarted = first
		w.Connector, w.History = offsetmap.Known(engine.Connector{State: c.state}), offsetmap.Known(c.h)
		if got := observed(p, w); got.Stage != c.want || got.Goal != c.goal {
			t.Errorf("%+v: %+v, want %s and the goal %q", c.h, got, c.want, c.goal)
		}
	}
}

// Each case is a moment of a cutover, whose stop was requested at the time made.
func TestOf_InACutover(t *testing.T) {
	const (
		same    = "cutover --approve d --by ana"
		stopped = "draft done, stop-job begin, stop-job done"
		planned = stopped + ", plan done"
		resumed = planned + ", start done, resume begin"
	)
	unplanned := func(f *Facts) { f.Plan = nil }
	grown := func(f *Facts) { edit(&f.Live.Observed, 1, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 71) }) }
	is := func(state string) func(*Facts) {
		return func(f *Facts) { f.Live.Connector = offsetmap.Known(engine.Connector{State: state}) }
	}
	for name, c := range map[string]struct {
		entries string
		change  func(*Facts)
		want    Stage
		next    string
		idle    bool
	}{
		"drafted":                   {"draft done", unplanned, Created, "cutover", false},
		"the stop has no result":    {"draft done, stop-job begin", unplanned, Created, same, true},
		"the job is still stopping": {"draft done, stop-job begin", func(f *Facts) { f.Plan, f.Live.JobRuns = nil, true }, Created, same, false},
		"the stop has failed":       {"draft done, stop-job begin, stop-job failed", unplanned, Created, "cutover", false},
		"stopped":                   {stopped, unplanned, Created, same, true},
		"the plan is not saved yet": {planned, unplanned, Created, same, true},
		"returned to Flink":         {planned + ", rollback begin, " + journal.OpFailback + " begin", unplanned, Created, "plan", true},
		"the job was restarted":     {stopped, func(f *Facts) { f.Plan, f.Live.JobRuns = nil, true }, Created, "cutover --dry-run", false},
		"restarted after a halt":    {planned, func(f *Facts) { f.Live.JobRuns = true }, Applied, "cutover --dry-run", false},
		"applied":                   {planned, func(*Facts) {}, Applied, same, true},
		"the approval is not valid": {planned, func(f *Facts) { f.Files = &Files{} }, Applied, "show", true},
		"stopped without approval":  {planned, func(f *Facts) { f.Journal.StopRequest.Approved = "" }, Applied, "start --digest PLAN", true},
		"the worker is silent": {planned, func(f *Facts) {
			f.Live.Connector = offsetmap.NotKnown[engine.Connector](errLost)
		}, Unknown, "status", true},
		"no worker has the connector":  {planned, is("UNASSIGNED"), Unknown, "status", true},
		"the resume has not arrived":   {resumed, func(*Facts) {}, Started, same, true},
		"the worker's state is late":   {resumed, func(f *Facts) { grown(f); f.Live.JustResumed = true }, Unknown, "status", false},
		"resumed":                      {resumed, is("RUNNING"), Running, "watch", false},
		"a new draft after a halt":     {planned + ", draft done", grown, Superseded, "cutover", false},
		"another producer has written": {planned, grown, Drifted, "plan --replace", true},
	} {
		t.Run(name, func(t *testing.T) {
			p := plan(t, offsetmap.SourceOffset{})
			var entries []journal.Entry
			for text := range strings.SplitSeq(c.entries, ", ") {
				op, phase, _ := strings.Cut(text, " ")
				e := journal.Entry{At: made, Act: op, Phase: journal.Phase(phase), Connector: "mm2", Draft: "d", Approved: "ana"}
				switch op {
				case journal.OpDraft:
				case journal.OpStopJob:
					e.Stop = &journal.JobStop{REST: true, Savepoint: "sp"}
				default:
					e.Plan = p.Digest
				}
				entries = append(entries, e)
			}
			f := Facts{Connector: "mm2", Plan: p, Journal: history.Of(entries, "mm2"), Live: &Live{Observed: applied(t, p)}}
			h := f.Journal.Plan(p.Digest).History
			if h.StartEnds != nil {
				h.StartEnds = ends(t, p)
			}
			f.Live.History = offsetmap.Known(h)
			c.change(&f)
			got := Of(f)
			command := strings.ReplaceAll(strings.Join(got.Next.Command, " "), p.Digest, "PLAN")
			if got.Stage != c.want || command != c.next || got.IdleSince.Equal(made) != c.idle || got.IdleSince.IsZero() == c.idle {
				t.Errorf("%s, next %q, idle since %v; want %s, next %q, idle %t: %v", got.Stage, command, got.IdleSince, c.want, c.next, c.idle, got.Why)
			}
		})
	}
}
