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
		if run, copying := CurrentRun(entries, "mm2", "a"); copying && run.Confirmed {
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
	var entries []journal.Entry
	for i, step := range []struct {
		shard            string
		foreign          int64
		grown, isWriting bool
	}{{"", 5, true, true}, {"", 2, false, true}, {"0/2", 1, true, true}, {"0/2", 1, false, true}, {"", 5, false, false}} {
		e := journal.Entry{Connector: "mm2", Plan: "a", Act: journal.OpWatch, Outcome: OutcomeProven, Shard: step.shard, Foreign: step.foreign}
		if step.grown {
			e.Disruptions = []string{OtherWriter}
		}
		entries = append(entries, e)
		if records, writing := ProofsIn(entries, "mm2", "a").OtherWriters(); records != 5 || writing != step.isWriting {
			t.Errorf("after proof %d: %d records, writing %t; want 5 and %t", i, records, writing, step.isWriting)
		}
	}
}
