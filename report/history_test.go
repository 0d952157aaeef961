package report_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/report"
)

// journalFrom builds a journal from a short notation. An operation followed by + has begun, by ! has
// failed, and by ? has an unknown outcome. Without a suffix, it is done.
func journalFrom(s report.Sources, actions string) []journal.Entry {
	var out []journal.Entry
	for i, action := range strings.Fields(actions) {
		phase := journal.PhaseDone
		for end, p := range map[string]journal.Phase{"+": journal.PhaseBegin, "!": journal.PhaseFailed, "?": journal.PhaseUnknown} {
			if name, is := strings.CutSuffix(action, end); is {
				action, phase = name, p
			}
		}
		out = append(out, entry(s, i, action, phase))
	}
	return out
}

func TestTheStageFollowsFromTheJournal(t *testing.T) {
	t.Parallel()
	const toStart = "create+ create plan apply+ apply start resume+ resume "
	for actions, want := range map[string]report.Stage{
		"":                                              report.Planned,
		"create+ create plan":                           report.Planned,
		"plan apply+":                                   report.Unknown,
		"plan apply+ apply?":                            report.Unknown,
		"plan apply+ apply!":                            report.Planned,
		"plan apply+ plan apply+ apply":                 report.Applied, // the first program was killed
		"plan apply+ apply start":                       report.Applied,
		"plan apply+ apply start resume+":               report.Unknown,
		toStart:                                         report.Started,
		"plan apply+ start resume+ resume":              report.Started, // a start requires that all offsets are applied
		toStart + "rollback+":                           report.GoingBack,
		toStart + "rollback+ stop+":                     report.Unknown,
		toStart + "rollback+ stop+ stop":                report.GoingBack,
		toStart + "rollback+ rollback!":                 report.GoingBack,
		toStart + "rollback+ stop+ rollback":            report.WentBack,
		"plan apply+ rollback+ rollback":                report.WentBack,
		toStart + "rollback+ rollback commit-boundary+": report.Unknown,
		toStart + "rollback+ rollback commit-boundary+ commit-boundary!": report.WentBack,
		toStart + "rollback+ rollback commit-boundary+ commit-boundary":  report.HandedBack,
	} {
		s := small(t)
		s.Journal = journalFrom(s, actions)
		if got := newDocument(t, s).Stage; got != want {
			t.Errorf("%q: %s, want %s", actions, got, want)
		}
	}
}

func TestOnlyThePlansOperationsAndThoseBeforeItAreShown(t *testing.T) {
	t.Parallel()
	s := small(t)
	other := entry(s, 0, "apply", journal.PhaseDone)
	other.Plan = "sha256:" + strings.Repeat("1", 64)
	elsewhere := entry(s, 1, "resume", journal.PhaseDone)
	elsewhere.Connector = "mm2"
	later := entry(s, 9, "create", journal.PhaseDone)
	s.Journal = append([]journal.Entry{other, elsewhere}, journalFrom(s, "create+ create plan apply+ apply")...)
	s.Journal = append(s.Journal, later)
	d := newDocument(t, s)
	var got []string
	for _, a := range d.Acts {
		got = append(got, a.Act+" "+string(a.Phase))
	}
	if want := "create begin, create done, plan done, apply begin, apply done"; strings.Join(got, ", ") != want || d.Stage != report.Applied {
		t.Errorf("%s: %q, want %q", d.Stage, got, want)
	}
}

func TestTheApprovalComesFromTheFirstStart(t *testing.T) {
	t.Parallel()
	s := small(t)
	if d := newDocument(t, s); d.Approval != nil {
		t.Errorf("%+v approved a plan that nobody has started", d.Approval)
	}
	s.Journal = journalFrom(s, "plan apply+ apply start resume+ resume! start resume+ resume")
	s.Journal[6].Approved = "somebody else"
	if a := newDocument(t, s).Approval; a == nil || a.By != "li" || a.At != offsetmap.At(s.Journal[3].At) {
		t.Errorf("%+v", a)
	}
}

func TestTheSummaryGivesTheStatus(t *testing.T) {
	t.Parallel()
	const lost = " 200 offsets before the cutover offset had expired, and their loss was waived."
	proof := func(outcome string) func(*report.Sources) {
		return func(s *report.Sources) {
			s.Journal, s.Proof = journalOf(*s), proofOf(s.Plan)
			s.Proof.Outcome = outcome
		}
	}
	const counts = "2,260 of 2,260 records copied; missing 0, altered 0, out of order 0, duplicates 0."
	for want, change := range map[string]func(*report.Sources){
		"Planned. Nothing has been written to Connect yet.":                                                         func(*report.Sources) {},
		"Applied, not started. Connect had the planned offset for every partition when the offsets were read back.": func(s *report.Sources) { s.Journal = journalFrom(*s, "apply") },
		"Started. Nothing is proven yet: there is no proof of this plan.":                                           func(s *report.Sources) { s.Journal = journalOf(*s) },
		"Proven: " + counts:                                                                         proof("proven"),
		"The proof failed: " + counts:                                                               proof("failed"),
		"Not proven within the time limit: " + counts:                                               proof("not-proven"),
		"There was nothing to copy, so nothing is proven yet.":                                      proof("nothing-to-copy"),
		"The proof says no-progress: " + counts:                                                     proof("no-progress"),
		"A rollback has begun, but the journal does not show that it completed.":                    func(s *report.Sources) { s.Journal = journalFrom(*s, "rollback+") },
		"Rolled back. Flink resumes at the rollback offsets; copied since the cutover: 27 offsets.": func(s *report.Sources) { s.Journal, s.Boundary = journalFrom(*s, "rollback"), boundaryOf(s.Plan) },
		"Rolled back.":                       func(s *report.Sources) { s.Journal = journalFrom(*s, "rollback") },
		"Rolled back and returned to Flink.": func(s *report.Sources) { s.Journal = journalFrom(*s, "rollback commit-boundary") },
		"Outcome unknown: an operation began, but the journal does not record how it ended.": func(s *report.Sources) { s.Journal = journalFrom(*s, "apply+") },
	} {
		s := small(t)
		change(&s)
		if got := newDocument(t, s).Summary; got != want+lost {
			t.Errorf("%q, want %q", got, want+lost)
		}
	}
}
