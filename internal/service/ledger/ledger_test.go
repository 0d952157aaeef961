package ledger

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

func logsEndingAt(source, target int64) Logs {
	return Logs{AreSeen: true, SourceEnd: source, TargetEnd: target}
}

// matched returns the ledger of an exact copy of so many records.
func matched(n int64) Ledger {
	return Open(0, Position{}).Demanded(n).Compared(Comparison{To: n, Reached: &Position{Source: n, Target: n}})
}

func TestCompared_KeepsOneSpanForAHealthyCopy(t *testing.T) {
	l := matched(10)
	for end := int64(20); end <= 1000; end += 10 {
		l = l.Demanded(end).Compared(Comparison{Start: l.Position(), To: end, Reached: &Position{Source: end, Target: end}})
	}
	if v := l.Verdict(logsEndingAt(1000, 1000)); v != Proven || len(l.spans) != 1 {
		t.Errorf("got the verdict %d and %+v, want one matched span", v, l.spans)
	}
}

func TestCompared_StaysBoundedUnderManyGaps(t *testing.T) {
	const gaps = 100_000
	var missing []Range
	for i := range int64(gaps) {
		missing = append(missing, Between(10*i+5, 10*i+6))
	}
	atOnce := Open(0, Position{}).Compared(Comparison{To: 10 * gaps, Missing: missing})
	inRounds := Open(0, Position{})
	for some := range slices.Chunk(missing, 100) {
		inRounds = inRounds.Compared(Comparison{Start: Position{Source: some[0].From - 5}, To: some[99].From + 5, Missing: some})
	}
	for name, l := range map[string]Ledger{"at once": atOnce, "in rounds": inRounds} {
		text, err := json.Marshal(l)
		if err != nil || len(l.spans) > mostSpans || len(text) > 8<<10 {
			t.Errorf("%s: got %d spans in %d bytes, and %v", name, len(l.spans), len(text), err)
		}
		if n, first := l.Count(Missing, 0, 10*gaps), l.Plan(0, 10*gaps).To; n != gaps || first != 5 {
			t.Errorf("%s: got %d missing offsets from %d, want all gaps from 5", name, n, first)
		}
		if i := slices.IndexFunc(missing, func(gap Range) bool { return kindAt(l, gap.From) != Missing }); i >= 0 {
			t.Errorf("%s: the gap at %d is forgotten", name, missing[i].From)
		}
	}
}

func TestCompared_KeepsTheCountOfALongHistory(t *testing.T) {
	l := matched(10)
	for range 1000 {
		from := l.Position()
		end := from.Source + 10
		l = l.Demanded(end).Compared(Comparison{Start: from, Expired: from.Source + 3, To: end, Reached: &Position{Source: end, Target: end}})
	}
	if n := l.Count(Uncompared, 0, l.Seen()); n != 3000 || len(l.spans) > mostSettled || l.Verdict(logsEndingAt(l.Seen(), l.Seen())) != Proven {
		t.Errorf("got %d uncompared offsets in %d spans, want 3000 in a proven copy", n, len(l.spans))
	}
}

func TestPlan_AcceptsOnlyTheGapAsRetentionPassesIt(t *testing.T) {
	l := matched(100)
	l = l.Compared(Comparison{Start: l.Position(), To: 300, Missing: []Range{Between(100, 250)}})
	for _, logStart := range []int64{260, 1480, 5000} {
		l = l.Compared(Comparison{Start: l.Position(), Expired: logStart, To: logStart + 10})
		if p := l.Plan(logStart, logStart+10); !slices.Equal(p.Lost, []Range{Between(100, 250)}) || p.To != logStart+10 {
			t.Errorf("from the log start %d: got %+v, want the gap, and no duplicate", logStart, p)
		}
	}
}

func TestTable_IsOwedAfterDamageUntilItAgrees(t *testing.T) {
	now := logsEndingAt(10, 12)
	l := matched(10).TargetTruncated(8, 8, 0).Repaired(Repair{Number: 1, To: Position{Source: 8, Target: 10}})
	l = l.Compared(Comparison{Start: l.Position(), To: 10, Reached: &Position{Source: 10, Target: 12}})
	for _, tt := range []struct {
		name string
		l    Ledger
		want Verdict
	}{
		{"the records agree", l, TableOwed},
		{"a key is only on the target", l.TableCompared(Table{Stale: 1}), Damaged},
		{"a key has an old value", l.TableCompared(Table{Outdated: 1, First: 2}), Damaged},
		{"the tables agree", l.TableCompared(Table{Stale: 1}).TableCompared(Table{}), Proven},
		{"the source has lost a record", l.TableCompared(Table{}).Orphaned(), TableOwed},
	} {
		if got := tt.l.Verdict(now); got != tt.want {
			t.Errorf("%s: got the verdict %d, want %d", tt.name, got, tt.want)
		}
	}
	if p := l.TableCompared(Table{Outdated: 1, First: 2, Stale: 3}).Plan(0, 10); p.To != 2 || p.Stale != 3 {
		t.Errorf("got %+v, want a rewind to the outdated key, and a waiver of the stale ones", p)
	}
}

func TestTargetTruncated_NeedsAWaiverForEarlierCopies(t *testing.T) {
	l := matched(10).TargetTruncated(0, 0, 4)
	l = l.Compared(Comparison{To: 10}).TableCompared(Table{})
	if !l.IsDamaged() || l.Plan(0, 10).Earlier != 4 {
		t.Errorf("got %+v, want the loss to stay after a comparison", l)
	}
	if l.Repaired(Repair{Number: 1, To: Position{Source: 10}}).IsDamaged() {
		t.Error("the repair has not ended the fault")
	}
}

func TestMerge_KeepsASkipThatAnotherProcessHasFoundMissing(t *testing.T) {
	before, skipped := matched(10), []Range{Between(10, 11)}
	repaired := before.Repaired(Repair{Number: 1, To: Position{Source: 11, Target: 10}, Accepted: skipped})
	watched := before.Compared(Comparison{Start: before.Position(), To: 12, Missing: skipped})
	if l := Merge(watched, repaired); l.IsDamaged() || !slices.Equal(l.Ranges(Accepted), skipped) {
		t.Errorf("got %+v, want the skipped offset accepted", l)
	}
}

func TestJSON_KeepsEveryField(t *testing.T) {
	l := matched(10).Repaired(Repair{Number: 2, To: Position{Source: 9, Target: 10, Epochs: Epochs{0, 0}}})
	l = l.TargetTruncated(4, 3, 1).Checked(Logs{Epochs: Epochs{1, 2}}).TableCompared(Table{Outdated: 1, First: 2, Stale: 3})
	for _, want := range []Ledger{l, {}} {
		text, err := json.Marshal(want)
		var got Ledger
		if err != nil || json.Unmarshal(text, &got) != nil || !got.Equal(want) {
			t.Errorf("%s gives %+v and %v, want %+v", text, got, err, want)
		}
	}
}

func TestJSON_RefusesWhatItCannotJudge(t *testing.T) {
	for text, want := range map[string]string{
		`{"owed":0,"spans":[{"from":5,"to":9,"kind":"matched"}]}`: "does not continue at offset 0",
		`{"owed":0,"spans":[{"from":0,"to":9,"kind":"lucky"}]}`:   `unknown kind "lucky"`,
	} {
		if err := json.Unmarshal([]byte(text), new(Ledger)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives %v, want %q", text, err, want)
		}
	}
}
