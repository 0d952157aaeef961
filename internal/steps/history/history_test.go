package history_test

import (
	"maps"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestAFailedProofIsKnownInOldAndNewJournals(t *testing.T) {
	const counts = `: 29 of 30 records copied; 1 missing, 0 altered, 0 out of order, 0 early, 0 pending, 0 repeated, 0 foreign, 0 unprovable"`
	for members, failed := range map[string]bool{
		`"outcome":"failed","detail":"a record is missing"`: true,
		`"outcome":"progress-without-records"`:              true,
		`"outcome":"not-proven","detail":"failed: to end"`:  false,
		`"detail":"failed` + counts:                         true,
		`"detail":"progress-without-records` + counts:       true,
		`"detail":"no-progress` + counts:                    false,
		`"detail":"not-proven` + counts:                     false,
	} {
		entries, err := journal.Parse([]byte(`{"at":"2026-10-15T08:00:00Z","act":"watch","phase":"failed","plan":"a","connector":"mm2","by":"li",` + members + "}\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got := history.Of(entries, "mm2").Plan("a").ProofFailed; got != failed {
			t.Errorf("%s: the proof has failed: %t, want %t", members, got, failed)
		}
	}
}

func TestAnOldUpdateWithoutTopicIDsIsAboutItsOwnTopics(t *testing.T) {
	for topics, want := range map[string]map[string]int{
		`"orders"`:           {"orders": 3},
		`"orders","refunds"`: {"orders": 1, "refunds": 3},
	} {
		entries, err := journal.Parse([]byte(`{"at":"2026-10-15T08:00:00Z","act":"update","phase":"done","plan":"a","connector":"mm2","by":"li",` +
			`"topics":[` + topics + `],"otherTopics":{"AAAAAAAAAAAAAAAAAAAAAA":3}}` + "\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got := history.Of(entries, "mm2").Plan("a").OtherTopics; !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", topics, got, want)
		}
	}
}

// Follow journals its last proven round only when the next round is not proven.
func TestAProofThatIsJournaledLateClearsNoFault(t *testing.T) {
	proven := journal.Entry{Act: journal.OpWatch, Phase: journal.PhaseDone, Plan: "a", Connector: "mm2", Outcome: history.OutcomeProven}
	fault := journal.Entry{Act: journal.OpWatch, Phase: journal.PhaseFailed, Plan: "a", Connector: "mm2", Outcome: "failed"}
	if !history.Of([]journal.Entry{proven}, "mm2").Plan("a").Proven || history.Of([]journal.Entry{fault, proven}, "mm2").Plan("a").Proven {
		t.Error("want proven without the fault before it, and only then")
	}
}

func TestWhichFailbackOfAnotherPlanCounts(t *testing.T) {
	plan := func(digest, savepoint string, topics ...string) journal.Entry {
		return journal.Entry{Act: journal.OpPlan, Phase: journal.PhaseDone, Plan: digest, Savepoint: savepoint, Topics: topics}
	}
	returned := func(form journal.FailbackMode, savepoint string, phase journal.Phase) journal.Entry {
		return journal.Entry{Act: journal.OpFailback, Phase: phase, Plan: "b", Form: form, Savepoint: savepoint}
	}
	own, sql := plan("a", "1", "orders"), returned(journal.FormSQL, "2", journal.PhaseBegin)
	for name, c := range map[string]struct {
		entries []journal.Entry
		to      journal.FailbackMode
		counts  bool
	}{
		"a topic in common":            {[]journal.Entry{own, plan("b", "2", "audit", "orders"), sql}, journal.FormSQL, true},
		"topics that are not told":     {[]journal.Entry{own, sql}, journal.FormSQL, true},
		"other topics":                 {[]journal.Entry{own, plan("b", "2", "pay"), sql}, journal.FormOldSavepoint, false},
		"before the plan was made":     {[]journal.Entry{plan("b", "2", "orders"), sql, own}, journal.FormSQL, false},
		"not sent":                     {[]journal.Entry{own, sql, returned(journal.FormSQL, "2", journal.PhaseFailed)}, journal.FormSQL, false},
		"one savepoint, not restored":  {[]journal.Entry{own, plan("b", "1", "pay"), returned(journal.FormSQL, "1", journal.PhaseBegin)}, journal.FormSQL, false},
		"one savepoint, restored now":  {[]journal.Entry{own, plan("b", "1", "pay"), returned(journal.FormSQL, "1", journal.PhaseBegin)}, journal.FormSavepoint, true},
		"one savepoint, restored then": {[]journal.Entry{own, plan("b", "1", "pay"), returned(journal.FormOldSavepoint, "1", journal.PhaseBegin)}, journal.FormSQL, true},
	} {
		if got := history.Of(c.entries, "mm2").Failbacks("a", history.Destination{Form: c.to}).Plans; (len(got) > 0) != c.counts {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// A savepoint's id depends neither on its location nor on which of its files were opened.
func TestASavepointIsKnownByItsMetadata(t *testing.T) {
	of := func(location string, files ...offsetmap.File) string {
		return history.SavepointID(&offsetmap.Savepoint{Location: location, Files: files})
	}
	meta, other, part := offsetmap.File{Name: "_metadata", SHA256: "aa"}, offsetmap.File{Name: "_metadata", SHA256: "ab"}, offsetmap.File{Name: "part-1", SHA256: "bb"}
	if one := of("x", meta); one != "sha256:aa" || one != of("y", part, meta) || one == of("x", other) {
		t.Errorf("%s: elsewhere %s, another %s", one, of("y", part, meta), of("x", other))
	}
	more := offsetmap.File{Name: "part-2", SHA256: "cc"}
	if one := of("x", part, more); one != of("x", more, part) || one == of("x", part) || one == history.SavepointID(nil) {
		t.Errorf("without a _metadata: %s, the other way round %s, less %s", one, of("x", more, part), of("x", part))
	}
}
