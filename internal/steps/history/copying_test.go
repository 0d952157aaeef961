package history

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration/journal"
)

func TestCurrentRunEndsOnlyWithAStopOfTheMigration(t *testing.T) {
	t.Parallel()
	const started = "resume a begin,resume a done,"
	for story, want := range map[string]string{ // each entry is an operation, a plan and a phase
		"start a done":                                        "none",
		"resume a begin,resume a failed":                      "none",
		"resume a begin":                                      "unconfirmed",
		"resume a begin,resume a unknown":                     "unconfirmed",
		"resume a begin,watch a done":                         "confirmed",
		started + "accept a failed":                           "confirmed",
		started + "stop a begin":                              "none",
		started + "stop a begin,stop a failed":                "confirmed",
		started + "stop a begin,stop a unknown":               "none",
		started + "stop a done,rollback a failed":             "none",
		started + "rollback a done,resume b done":             "none",
		started + "widen a done":                              "none",
		started + "widen-stop a done":                         "none",
		started + "widen-stop a done,resume b done":           "confirmed",
		started + "resume b done,stop b done":                 "none",
		started + "stop b done,rollback b done,resume a done": "confirmed",
	} {
		var entries []journal.Entry
		for text := range strings.SplitSeq(story, ",") {
			f := strings.Fields(text)
			entries = append(entries, journal.Entry{Connector: "mm2", Act: f[0], Plan: f[1], Phase: journal.Phase(f[2]), Outcome: OutcomeProven})
		}
		got := "none"
		if run, copying := Of(entries, "mm2").CurrentRun("a"); copying && run.Confirmed {
			got = "confirmed"
		} else if copying {
			got = "unconfirmed"
		}
		if got != want {
			t.Errorf("%s: the run is %s, want %s", story, got, want)
		}
	}
}

func TestOtherWritersAreClearedOnlyByAProofThatReadAllTheirRecords(t *testing.T) {
	t.Parallel()
	five, two, grown := map[string]int64{"orders-0": 5}, map[string]int64{"orders-0": 2}, []string{OtherWriter}
	for name, c := range map[string]struct {
		later     journal.Entry
		isWriting bool
	}{
		"the same count":              {journal.Entry{Outcome: "not-proven", Foreign: five}, false},
		"the same count in a shard":   {journal.Entry{Outcome: OutcomeProven, Shard: "0/4", Foreign: five}, false},
		"fewer in a complete proof":   {journal.Entry{Outcome: OutcomeProven, Foreign: two}, false},
		"none in a complete proof":    {journal.Entry{Outcome: OutcomeProven}, false},
		"none in the same shard":      {journal.Entry{Outcome: OutcomeProven, Shard: "0/2"}, false},
		"none in another shard":       {journal.Entry{Outcome: OutcomeProven, Shard: "1/2"}, true},
		"fewer in an unfinished one":  {journal.Entry{Outcome: "not-proven", Foreign: two}, true},
		"fewer in the first records":  {journal.Entry{Outcome: OutcomeProven, Limited: true, Foreign: two}, true},
		"a report by another watcher": {journal.Entry{Outcome: OutcomeProven, Foreign: five, Disruptions: grown}, true},
	} {
		entries := []journal.Entry{{Outcome: OutcomeProven, Shard: "0/2", Foreign: five, Disruptions: grown}, c.later}
		for i := range entries {
			entries[i].Connector, entries[i].Plan, entries[i].Act = "mm2", "a", journal.OpWatch
		}
		if records, writing := Of(entries, "mm2").Plan("a").Proofs.OtherWriters(); records != 5 || writing != c.isWriting {
			t.Errorf("%s: %d records, writing %t; want 5 and %t", name, records, writing, c.isWriting)
		}
	}
}
