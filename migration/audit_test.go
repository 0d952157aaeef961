package migration_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func pointStates(r *evidence.AuditReport) map[evidence.AuditID]evidence.AuditState {
	out := map[evidence.AuditID]evidence.AuditState{}
	for _, p := range r.Points {
		out[p.ID] = p.State
	}
	return out
}

func TestAuditOfAMigrationThatWasAccepted(t *testing.T) { //nolint:tparallel // the subtests take turns on one migration
	t.Parallel()
	p := accepted(t)
	archive := p.archive()
	if bytes.Contains(archive, []byte(planted)) {
		t.Error("the bundle holds the secret of the connector's config")
	}
	e, err := evidence.Read(bytes.NewReader(archive))
	if err != nil {
		t.Fatal(err)
	}
	report, err := e.Audit()
	if err != nil {
		t.Error(err)
	}
	for id, state := range pointStates(report) {
		want := evidence.AuditShown
		if id == evidence.AuditBoundary {
			want = evidence.AuditNotReached
		}
		if state != want {
			t.Errorf("%s is %s, want %s", id, state, want)
		}
	}
	all := string(encoded(t, report))
	for _, said := range []string{"resumed at ", " by li on ", "approved by ana", "proven at ", "39 of 39 records copied", "savepoint file _metadata has SHA-256 "} {
		if !strings.Contains(all, said) {
			t.Errorf("the audit does not say %q", said)
		}
	}
	if err := errors.Join(
		schematest.Check(migration.AuditSchema(), []byte(all)),
		schematest.Check(migration.EvidenceSchema(), headOf(t, archive)),
	); err != nil {
		t.Error(err)
	}
	audits, bundles := schematest.New(t, migration.AuditSchema()), schematest.New(t, migration.EvidenceSchema())
	audits.SameMembers(t, "audit", reflect.TypeFor[evidence.AuditReport](), audits.Root)
	bundles.SameMembers(t, "evidence", reflect.TypeFor[evidence.Bundle](), bundles.Root)

	t.Run("Changed", func(t *testing.T) { auditsOfChanged(t, p) })
	t.Run("Lacking", func(t *testing.T) { auditsOfLacking(t, p) })
	t.Run("Interrupted", func(t *testing.T) { auditsOfInterrupted(t, p) })
	t.Run("Archive", func(t *testing.T) { archivesAltered(t, p, archive) })
}

// A file that was changed before packing or repacking contradicts the other files.
func auditsOfChanged(t *testing.T, p *packed) {
	drop := func(match func(journal.Entry) bool) *packed {
		return p.rewritten(func(all []journal.Entry) []journal.Entry { return slices.DeleteFunc(all, match) })
	}
	change := func(op string, to func(*journal.Entry)) *packed {
		return p.rewritten(func(all []journal.Entry) []journal.Entry {
			for i := range all {
				if all[i].Act == op {
					to(&all[i])
				}
			}
			return all
		})
	}
	repeats := func(said string) *packed {
		proof := new(migration.Proof)
		if err := offsetmap.DecodeKind(p.files["proof.json"], migration.ProofKind, proof); err != nil {
			t.Fatal(err)
		}
		proof.Repeated, proof.Partitions[0].Repeated, proof.Outcome = 2_000_000, 2_000_000, said
		return p.with("proof.json", encoded(t, proof))
	}
	lines := bytes.SplitAfter(p.files["journal.jsonl"], []byte("\n"))
	behind := func(op string, phase journal.Phase) func(all []journal.Entry) []journal.Entry {
		return func(all []journal.Entry) []journal.Entry {
			last := all[len(all)-1]
			return append(all, journal.Entry{At: last.At, Act: op, Phase: phase, Plan: last.Plan, Connector: "mm2", By: "li"})
		}
	}
	for _, c := range []struct {
		name  string
		files *packed
		point evidence.AuditID
		says  string
	}{
		{"a line of the journal altered", p.replaced("journal.jsonl", `"by":"li"`, `"by":"mo"`), evidence.AuditJournal, "was altered"},
		{"a line of the journal taken out", p.with("journal.jsonl", bytes.Join(slices.Delete(slices.Clone(lines), 2, 3), nil)), evidence.AuditJournal, "altered, removed or inserted"},
		{"another C", p.replaced("positions.json", `"next": 20`, `"next": 19`), evidence.AuditPositions, "orders-0: the plan's position differs from the positions file"},
		{"a partition more", p.replaced("positions.json", `"partition": 2`, `"partition": 3`), evidence.AuditPositions, "orders-3: the partition is in the positions file"},
		{"another savepoint", p.replaced("positions.json", `"checkpointId": 0`, `"checkpointId": 7`), evidence.AuditPositions, "checkpoint 7"},
		{"a proof that says proven of too many that came twice", repeats("proven"), evidence.AuditProof, "the proof says proven, but it counted 2000000 duplicates"},
		{"another backup", p.replaced("backup.json", `"offsets": []`, `"offsets": [
      {"partition":{"cluster":"source","partition":0,"topic":"orders"},"offset":{"offset":1}}
    ]`), evidence.AuditBackup, "edited"},
		{"a backup that the journal does not name", change("apply", func(e *journal.Entry) { e.Backup = "" }), evidence.AuditBackup, "the first write refers to the backup"},
		{"another write", change("apply", func(e *journal.Entry) {
			if e.Request != nil {
				e.Request.BodyDigest = "sha256:" + strings.Repeat("0", 64)
			}
		}), evidence.AuditWrites, "does not match the plan, which changes"},
		{"applied behind the start", p.rewritten(func(all []journal.Entry) []journal.Entry {
			i := slices.IndexFunc(all, func(e journal.Entry) bool { return e.Act == "apply" })
			return append(append(slices.Delete(slices.Clone(all), i, i+2), all[i]), all[i+1])
		}), evidence.AuditStory, "started before the plan was applied"},
		{"resumed without a record of the target's ends", drop(func(e journal.Entry) bool { return e.Act == "start" }), evidence.AuditStory, "resumed before the target end offsets were recorded"},
		{"an end of the target lacks", change("start", func(e *journal.Entry) { e.Ends = e.Ends[1:] }), evidence.AuditStart, "orders-0: the start record has no target end offset"},
		{"accepted without a name", change("resume", func(e *journal.Entry) { e.Accepted = []offsetmap.Finding{{Check: "continue/other-log"}} }), evidence.AuditStory, "no record of who waived it"},
		{"approved without a name", change("resume", func(e *journal.Entry) { e.Approved = "" }), evidence.AuditStart, "has no approver"},
		{"started after its end", change("resume", func(e *journal.Entry) { e.At = e.At.Add(48 * time.Hour) }), evidence.AuditStory, "but the plan expired at"},
		{"forward after the rollback", p.rewritten(func(all []journal.Entry) []journal.Entry {
			all = behind("rollback", journal.PhaseBegin)(all)
			return behind("resume", journal.PhaseBegin)(all)
		}), evidence.AuditStory, "after the rollback began"},
		{"forward after a backup was restored", p.rewritten(func(all []journal.Entry) []journal.Entry {
			i := slices.IndexFunc(all, func(e journal.Entry) bool { return e.Act == "resume" })
			return slices.Insert(all, i, journal.Entry{At: all[i].At, Act: "restore-backup", Phase: journal.PhaseFailed, Connector: "mm2", By: "mo"})
		}), evidence.AuditStory, "after a backup was restored"},
		{"handed back while it runs", p.rewritten(behind("commit-boundary", journal.PhaseBegin)), evidence.AuditStory, "before the rollback completed"},
		{"from another savepoint by the journal", change("plan", func(e *journal.Entry) { e.Savepoint = "sha256:0" }), evidence.AuditStory, `made from savepoint "sha256:0"`},
		{"a proof with better counts", p.replaced("proof.json", `"repeated": 0`, `"repeated": 5`), evidence.AuditProof, "add up to"},
		{"a proof of another plan", p.with("proof.json", bytes.ReplaceAll(p.files["proof.json"], []byte(`"plan": "sha256:`), []byte(`"plan": "sha256:0`))), evidence.AuditProof, "the proof belongs to plan"},
		{"a proof from another C", p.replaced("proof.json", `"next": 20`, `"next": 21`), evidence.AuditProof, "each of the plan's partitions from its cutover offset onward"},
		{"a list of another plan", p.replaced("acceptance.json", `"plan": "sha256:`, `"plan": "sha256:0`), evidence.AuditAcceptance, "the acceptance belongs to plan"},
		{"a list that lacks a point", p.replaced("acceptance.json", `"id": "running"`, `"id": "walking"`), evidence.AuditAcceptance, "no criterion running"},
		{"a report of another plan", p.replaced("report.json", `sha256:`, `sha256:0`), evidence.AuditReports, "report.json belongs to plan sha256:0"},
	} {
		report, err := c.files.evidence().Audit()
		if !errors.Is(err, migration.ErrEvidence) || migration.ExitStatus(err) != migration.ExitDrift {
			t.Errorf("%s: %v", c.name, err)
		}
		one := pointOf(t, report, c.point)
		if one.State != evidence.AuditContradicted || !strings.Contains(strings.Join(one.Against, "\n"), c.says) {
			t.Errorf("%s: %s is %s, %q", c.name, c.point, one.State, one.Against)
		}
	}
}

// Missing evidence is not a contradiction, but leaves its point unverified.
func auditsOfLacking(t *testing.T, p *packed) {
	phase := func(op string, phase journal.Phase, to journal.Phase) *packed {
		return p.rewritten(func(all []journal.Entry) []journal.Entry {
			for i := range all {
				if all[i].Act == op && all[i].Phase == phase {
					all[i].Phase = to
				}
			}
			return all
		})
	}
	file := map[evidence.AuditID]string{
		evidence.AuditPositions: "positions.json", evidence.AuditBackup: "backup.json", evidence.AuditProof: "proof.json",
		evidence.AuditAcceptance: "acceptance.json", evidence.AuditJournal: "journal.jsonl",
	}
	cases := []struct {
		name  string
		files *packed
		point evidence.AuditID
		says  string
	}{
		{"a resume without an end", phase("resume", journal.PhaseDone, journal.PhaseUnknown), evidence.AuditStory, "says that the outcome is unknown"},
		{"a proof that the journal does not name", p.rewritten(func(all []journal.Entry) []journal.Entry {
			return slices.DeleteFunc(all, func(e journal.Entry) bool { return e.Act == "watch" })
		}), evidence.AuditProof, "no journal entry has the SHA-256 of the proof"},
		{"a proof that shows nothing", p.replaced("proof.json", `"outcome": "proven"`, `"outcome": "not-proven"`), evidence.AuditProof, "the proof's outcome is not-proven"},
		{"a clock that went back", p.rewritten(func(all []journal.Entry) []journal.Entry {
			all[0].At = all[0].At.Add(time.Hour)
			return all
		}), evidence.AuditJournal, "a clock was wrong"},
		{"a crash in the last line", p.with("journal.jsonl", append(slices.Clone(p.files["journal.jsonl"]), `{"at`...)), evidence.AuditJournal, "truncated by a crash"},
		{"a journal without digests", p.with("journal.jsonl", []byte(`{"at":"2026-10-15T08:00:00Z","act":"create","phase":"begin","connector":"mm2","by":"li"}`+"\n")), evidence.AuditJournal, "the first 1 of 1 entries"},
		{"a proof, and no resume", p.rewritten(func(all []journal.Entry) []journal.Entry {
			return slices.DeleteFunc(all, func(e journal.Entry) bool { return e.Act == "start" || e.Act == "resume" })
		}), evidence.AuditProof, "the journal shows no resume of the connector"},
		{"rollback offsets without a rollback", p.with("boundary.json", []byte(`{"apiVersion":"flinkmm2/v1","kind":"Boundary"}`)), evidence.AuditBoundary, "the journal shows no rollback"},
		{"another plan's start", p.rewritten(func(all []journal.Entry) []journal.Entry {
			i := slices.IndexFunc(all, func(e journal.Entry) bool { return e.Act == "start" })
			other := journal.Entry{At: all[i].At, Act: "resume", Phase: journal.PhaseDone, Plan: "sha256:1", Connector: "mm2", By: "mo"}
			return slices.Insert(all, i, other)
		}), evidence.AuditStory, "resumed the connector for plan sha256:1"},
	}
	for id, name := range file {
		cases = append(cases, struct {
			name  string
			files *packed
			point evidence.AuditID
			says  string
		}{"no " + name, p.with(name, nil), id, "the bundle has no"})
	}
	// A wave takes some topics of a savepoint.
	cases = append(cases, struct {
		name  string
		files *packed
		point evidence.AuditID
		says  string
	}{
		"positions of topics of another wave", p.replaced("positions.json", `"partitions": [`, `"partitions": [{"topic": "others", "partition": 0, "next": 5},`),
		evidence.AuditPositions, "no journal entry has the SHA-256 of the positions",
	})
	for _, c := range cases {
		report, err := c.files.evidence().Audit()
		if !errors.Is(err, migration.ErrNotProven) || migration.ExitStatus(err) != migration.ExitNotProven {
			t.Errorf("%s: %v", c.name, err)
		}
		if one := pointOf(t, report, c.point); one.State != evidence.AuditNotShown || !strings.Contains(strings.Join(one.Open, "\n"), c.says) {
			t.Errorf("%s: %s is %s, %q", c.name, c.point, one.State, one.Open)
		}
	}
}

func pointOf(t *testing.T, r *evidence.AuditReport, id evidence.AuditID) evidence.AuditPoint {
	t.Helper()
	i := slices.IndexFunc(r.Points, func(p evidence.AuditPoint) bool { return p.ID == id })
	if i < 0 {
		t.Fatalf("the audit has no point %s", id)
	}
	return r.Points[i]
}

func TestAuditOfARollbackAndOfShards(t *testing.T) {
	t.Parallel()
	w, journal, backup := keptInFiles(t)
	ctx := t.Context()
	w, _ = copied(t, w)
	files := map[string][]byte{"plan.json": encoded(t, w.plan), "backup.json": backup()}
	var parts []*migration.Proof
	for i := range 2 {
		part, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute, Shard: migration.Shard{Index: i, Of: 2}})
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, part)
		files["proof-"+string(rune('0'+i))+"-of-2.json"] = encoded(t, part)
	}
	whole, err := migration.MergeProofs(w.plan, parts...)
	if err != nil {
		t.Fatal(err)
	}
	files["proof.json"] = encoded(t, whole)
	w.rollBackAgain()
	files["boundary.json"] = encoded(t, w.offsets)
	if files["journal.jsonl"], err = os.ReadFile(journal); err != nil {
		t.Fatal(err)
	}
	p := &packed{t, files}
	report, err := p.evidence().Audit()
	if !errors.Is(err, migration.ErrNotProven) { // no report
		t.Error(err)
	}
	want := map[evidence.AuditID]evidence.AuditState{
		evidence.AuditJournal: evidence.AuditShown, evidence.AuditStory: evidence.AuditShown, evidence.AuditPositions: evidence.AuditNotReached,
		evidence.AuditBackup: evidence.AuditShown, evidence.AuditWrites: evidence.AuditShown, evidence.AuditStart: evidence.AuditShown,
		evidence.AuditProof: evidence.AuditShown, evidence.AuditAcceptance: evidence.AuditNotReached, evidence.AuditBoundary: evidence.AuditShown,
		evidence.AuditReports: evidence.AuditNotShown,
	}
	if diff := cmp.Diff(want, pointStates(report)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	for name, c := range map[string]struct {
		files *packed
		point evidence.AuditID
		state evidence.AuditState
	}{
		"no boundary":             {p.with("boundary.json", nil), evidence.AuditBoundary, evidence.AuditNotShown},
		"another plan's boundary": {p.replaced("boundary.json", `"plan": "sha256:`, `"plan": "sha256:0`), evidence.AuditBoundary, evidence.AuditContradicted},
		"another cluster":         {p.replaced("boundary.json", `"the-source"`, `"elsewhere"`), evidence.AuditBoundary, evidence.AuditContradicted},
		"another C'":              {p.with("boundary.json", bytes.ReplaceAll(p.files["boundary.json"], []byte(`"next": `), []byte(`"next": 1`))), evidence.AuditBoundary, evidence.AuditNotShown},
		"a shard lacks":           {p.with("proof-1-of-2.json", nil), evidence.AuditProof, evidence.AuditContradicted},
		"a shard twice":           {p.with("proof-7-of-2.json", p.files["proof-1-of-2.json"]), evidence.AuditProof, evidence.AuditContradicted},
		"all shards lack":         {p.with("proof-1-of-2.json", nil).with("proof-0-of-2.json", nil), evidence.AuditProof, evidence.AuditNotShown},
	} {
		report, _ := c.files.evidence().Audit()
		if one := pointOf(t, report, c.point); one.State != c.state {
			t.Errorf("%s: %s, want %s: %+v", name, one.State, c.state, one)
		}
	}
}

func TestEvidenceTakesNoOtherFiles(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	plan := evidence.File{Name: "plan.json", Content: encoded(t, w.plan)}
	proofLike := []byte(`{"apiVersion":"flinkmm2/v1","kind":"Proof"}`)
	for name, files := range map[string][]evidence.File{
		"no plan":          {},
		"a directory":      {plan, {Name: "a/journal.jsonl"}},
		"a way up":         {plan, {Name: "../journal.jsonl"}},
		"an absolute path": {plan, {Name: "/journal.jsonl"}},
		"a hidden name":    {plan, {Name: ".journal.jsonl"}},
		"no name":          {plan, {}},
		"a long name":      {plan, {Name: strings.Repeat("a", 99) + ".md"}},
		"the list":         {plan, {Name: "evidence.json", Content: proofLike}},
		"twice":            {plan, plan},
		"two journals":     {plan, {Name: "a.jsonl"}, {Name: "b.jsonl"}},
		"two proofs":       {plan, {Name: "a.json", Content: proofLike}, {Name: "b.json", Content: proofLike}},
		"no kind":          {plan, {Name: "a.json", Content: []byte(`{"apiVersion":"flinkmm2/v1"}`)}},
		"another version":  {plan, {Name: "a.json", Content: []byte(`{"apiVersion":"flinkmm2/v9","kind":"Proof"}`)}},
		"a checkpoint":     {plan, {Name: "a.json", Content: []byte(`{"apiVersion":"flinkmm2/v1","kind":"Checkpoint"}`)}},
		"no JSON":          {plan, {Name: "a.json", Content: []byte(`x`)}},
		"an edited plan":   {{Name: "plan.json", Content: bytes.Replace(plan.Content, []byte(`"mm2"`), []byte(`"mm3"`), 1)}},
	} {
		if _, err := evidence.New(offsetmap.Tool{}, files...); err == nil {
			t.Errorf("%s: was packed", name)
		}
	}
}

// A wave can resume long after its plan has expired, with its own waivers. The audit reports
// writes that were made before a resume.
func TestAuditOfAResumedWave(t *testing.T) {
	t.Parallel()
	p := accepted(t)
	plan, err := offsetmap.ReadPlan(bytes.NewReader(p.files["plan.json"]))
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "journal.jsonl")
	if err := os.WriteFile(file, p.files["journal.jsonl"], 0o600); err != nil {
		t.Fatal(err)
	}
	at := plan.Body.ExpiresAt.Add(240 * time.Hour)
	expired := offsetmap.Finding{Check: "continue/offset-expired", Severity: offsetmap.Warn, Scope: "orders-0:7", Acceptable: offsetmap.Exact, Accepted: &offsetmap.Acceptance{Check: "continue/offset-expired", Scope: "orders-0:7", By: "wu", Reason: "the archive has them"}}
	entry := func(op string, change func(*journal.Entry), phases ...journal.Phase) {
		for _, phase := range phases {
			at = at.Add(time.Second)
			e := journal.Entry{At: at, Act: op, Phase: phase, Plan: plan.Digest, Connector: "mm2", By: "li"}
			change(&e)
			if err := journal.NewFile(file).Append(t.Context(), e); err != nil {
				t.Fatal(err)
			}
		}
	}
	story := func() evidence.AuditPoint {
		journal, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		report, _ := p.with("journal.jsonl", journal).evidence().Audit() // the error says what the points do
		i := slices.IndexFunc(report.Points, func(p evidence.AuditPoint) bool { return p.ID == evidence.AuditStory })
		j := slices.IndexFunc(report.Points, func(p evidence.AuditPoint) bool { return p.ID == evidence.AuditProof })
		if report.Points[j].State != evidence.AuditShown {
			t.Errorf("the proof from before it went on: %+v", report.Points[j])
		}
		return report.Points[i]
	}
	plain := func(*journal.Entry) {}
	entry("widen-stop", plain, journal.PhaseBegin, journal.PhaseDone)
	entry("widen", plain, journal.PhaseBegin, journal.PhaseDone)
	entry("resume", func(e *journal.Entry) {
		if e.Approved = "ana"; e.Phase == journal.PhaseBegin {
			e.Accepted = []offsetmap.Finding{expired}
		}
	}, journal.PhaseBegin, journal.PhaseDone)
	if s := story(); s.State != evidence.AuditShown || !strings.Contains(strings.Join(s.Evidence, "\n"), "despite continue/offset-expired orders-0:7, waived by wu: the archive has them") {
		t.Errorf("%+v", s)
	}
	entry("overtaken", func(e *journal.Entry) { e.Detail = "orders-0 Connect holds 30" }, journal.PhaseDone)
	if s := story(); s.State != evidence.AuditContradicted {
		t.Errorf("%+v", s)
	}
	entry("resume", plain, journal.PhaseBegin, journal.PhaseDone) // no stop precedes it, so it is a second start
	if s := story(); s.State != evidence.AuditContradicted || !strings.Contains(strings.Join(s.Against, "\n"), "the plan expired at") {
		t.Errorf("%+v", s)
	}
}

// A repeated apply that finds everything written adds no journal entry. Only the start then
// shows the outcome of the first apply.
func auditsOfInterrupted(t *testing.T, p *packed) {
	applied := func(e journal.Entry) bool { return e.Act == "apply" && e.Phase == journal.PhaseDone }
	killed := p.rewritten(func(all []journal.Entry) []journal.Entry { return slices.DeleteFunc(all, applied) })
	if _, err := killed.evidence().Audit(); err != nil {
		t.Errorf("killed behind its write, and started: %v", err)
	}
	unknown := p.rewritten(func(all []journal.Entry) []journal.Entry {
		i := slices.IndexFunc(all, applied)
		all[i].Phase = journal.PhaseUnknown
		return all[:i+1]
	})
	report, _ := unknown.evidence().Audit()
	if got := pointOf(t, report, evidence.AuditWrites); got.State != evidence.AuditNotShown {
		t.Errorf("an unknown outcome passes for a read-back: %+v", got)
	}
	byHand := p.rewritten(func(all []journal.Entry) []journal.Entry {
		all = all[:slices.IndexFunc(all, applied)+1]
		e := all[len(all)-1]
		for _, e.Act = range []string{"rollback", "stop", "rollback"} {
			all = append(all, e)
		}
		return all
	})
	report, _ = byHand.evidence().Audit()
	if got := pointOf(t, report, evidence.AuditBoundary); got.State != evidence.AuditNotShown {
		t.Errorf("resumed by hand and rolled back, it needs no boundary: %+v", got)
	}
}

func TestAuditOfAPlanThatHadNothingToWrite(t *testing.T) {
	t.Parallel()
	w, file, _ := keptInFiles(t)
	_, err := w.steps.Create(t.Context())
	w.must(err)
	w.alter(0, 19)
	w.alter(1, 31)
	w.makePlan()
	w.applyAndStart("ana")
	journal, err := os.ReadFile(file)
	w.must(err)
	p := &packed{t, map[string][]byte{"plan.json": encoded(t, w.plan), "journal.jsonl": journal}}
	report, _ := p.evidence().Audit() // the error is about the missing files
	if got := pointOf(t, report, evidence.AuditStory); got.State != evidence.AuditShown {
		t.Errorf("%+v", got)
	}
}
