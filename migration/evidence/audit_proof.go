package evidence

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// startPoint checks the start record and its approval.
func (a *audit) startPoint() AuditPoint {
	f := newFinding(AuditStart, "a person approved the start of this plan, and the target end offsets were recorded first")
	s := a.timeline
	if s.start == nil && s.resumed == nil {
		return f.notReached("the connector was not resumed")
	}
	for _, e := range []*journal.Entry{s.start, s.resumed} {
		switch {
		case e == nil:
			f.addUnknown("the start was recorded, but the connector was not resumed")
		case strings.TrimSpace(e.Approved) == "":
			f.addViolation("the %s at %s has no approver", e.Act, offsetmap.At(e.At))
		default:
			f.addEvidence("%s at %s by %s", e.Act, offsetmap.At(e.At), journal.Actor(e))
		}
	}
	if s.start != nil && s.start.Draft != "" {
		a.checkCoveredByDraft(f)
	}
	if s.start != nil {
		ends := history.EndsOf(s.start.Ends)
		for _, row := range a.plan.Body.Rows {
			if end, ok := ends[row.TopicPartition]; !ok || end.IsNone() {
				f.addViolation("%s: the start record has no target end offset", row.TopicPartition)
			}
		}
	}
	return f.done()
}

// proofPoint compares the proof with the plan and the journal.
func (a *audit) proofPoint() AuditPoint {
	f := newFinding(AuditProof, "a proof of this plan covers every partition from the cutover offset onward")
	if a.timeline.resumed == nil {
		if a.file(RoleProof) != nil {
			f.addUnknown("the bundle has a proof, but the journal shows no resume of the connector")
		}
		return f.notReached("the connector was not resumed")
	}
	p := read[migration.Proof](a, f, RoleProof, migration.ProofKind)
	if p == nil {
		return f.done()
	}
	if err := p.Validate(); err != nil {
		f.addViolation("the proof: %v", err)
		return f.done()
	}
	if !a.checkBelongsToPlan(f, RoleProof, p.Plan, p.Connector) {
		return f.done()
	}
	same := p.HasPlanned(a.plan.Body.Rows)
	if !same {
		f.addViolation("the proof does not cover each of the plan's partitions from its cutover offset onward")
	}
	if began := a.timeline.firstResume.At; p.CreatedAt.Before(began.Add(-auditSkew)) {
		f.addViolation("the proof was made at %s, but the connector was resumed at %s", p.CreatedAt, offsetmap.At(began))
	}
	limited := p.WithJournal(a.plan, a.entries)
	if p.ShowsEveryRecord() && !limited.ShowsEveryRecord() {
		f.addViolation("the proof says %s, but it counted %s, and %s attested a limit of %d", p.Outcome, english.Count(p.Repeated, "duplicate"), limited.Bearable.By, limited.Bearable.MaxDuplicates)
	}
	if !p.ShowsEveryRecord() && !limited.ShowsEveryRecord() { // the restart is a criterion of the acceptance list
		f.addUnknown("the proof's outcome is %s", p.Outcome)
	}
	for _, d := range p.Disruptions {
		if a.timeline.rollback == nil {
			f.addUnknown("when the proof was made, %s", d.Detail)
		} else {
			f.addEvidence("before the rollback, %s", d.Detail)
		}
	}
	if e := history.Of(a.entries, p.Connector).Plan(p.Plan).Proofs.Acknowledged; e != nil {
		f.addEvidence("at %s %s acknowledged %s", offsetmap.At(e.At), e.Approved, e.Detail)
	}
	for _, found := range a.plan.Body.Findings {
		if found.Check == checkid.BoundaryDeliveredBeyond {
			f.addEvidence("the proof does not count the duplicates that the old job wrote: %s", found.Detail)
		}
	}
	if lacking := a.addedNotInProof(p); lacking.N > 0 {
		f.addUnknown("the proof has not compared %s after the start: %s", english.Phrase(lacking.N, "partition that was added", "partitions that were added"), lacking)
	}
	if !a.checkMerged(f, p) && a.checkNamedInJournal(f, RoleProof, a.file(RoleProof)) && same {
		f.addEvidence("%s at %s: %d of %d records copied, %s", p.Outcome, p.CreatedAt, p.Copied, p.Records, english.Count(p.Repeated, "duplicate"))
	}
	return f.done()
}

// addedNotInProof lists the added partitions that the journal or the boundary names and that
// the proof does not have.
func (a *audit) addedNotInProof(p *migration.Proof) *english.ListBuilder {
	known := history.Of(a.entries, p.Connector).Plan(p.Plan).Proofs.Added
	if b, err := migration.DecodeFailbackOffsets(a.file(RoleBoundary)); err == nil { // boundaryPoint reports an error
		for _, r := range b.Partitions {
			if r.Added && r.Copied > 0 {
				known[r.TopicPartition] = journal.AddedPartition{}
			}
		}
	}
	lacking := new(english.ListBuilder)
	for _, tp := range slices.SortedFunc(maps.Keys(known), offsetmap.TopicPartition.Compare) {
		if _, compared := p.Partition(tp); !compared {
			lacking.Add("%s", tp)
		}
	}
	return lacking
}

// checkMerged reports whether the proof comes from shard proofs, and compares it with them.
func (a *audit) checkMerged(f *finding, whole *migration.Proof) bool {
	var parts []*migration.Proof
	for _, m := range a.Body.Files {
		if m.Role != RoleShardProof {
			continue
		}
		p := new(migration.Proof)
		if err := offsetmap.DecodeKind(a.contents[m.Name], migration.ProofKind, p); err != nil {
			f.addViolation("cannot parse %s: %v", m.Name, err)
			return true
		}
		if err := p.Validate(); err != nil {
			f.addViolation("%s: %v", m.Name, err)
			return true
		}
		parts = append(parts, p)
	}
	if len(parts) == 0 || a.timeline.fileHashes[jsonfile.SumText(sha256.Sum256(a.file(RoleProof)))] {
		return false
	}
	for _, m := range a.Body.Files {
		if m.Role == RoleShardProof {
			a.checkNamedInJournal(f, RoleShardProof, a.contents[m.Name])
		}
	}
	joined, err := migration.MergeProofs(a.plan, parts...)
	if err != nil {
		f.addViolation("%v", err)
		return true
	}
	// proofPoint has checked the limit on duplicates, and the outcome that follows from it.
	joined.Bearable = whole.Bearable
	if history.FoundEveryRecord(joined.Outcome) && history.FoundEveryRecord(whole.Outcome) {
		joined.Outcome = whole.Outcome
	}
	text, err := joined.Encode()
	if err != nil || !bytes.Equal(text, a.file(RoleProof)) {
		f.addViolation("the proof does not match the merged proofs of its %d shards", len(parts))
		return true
	}
	f.addEvidence("merged from %s: %s, %d of %d records copied, %s", english.Count(len(parts), "shard"), whole.Outcome, whole.Copied, whole.Records, english.Count(whole.Repeated, "duplicate"))
	return true
}

// acceptancePoint checks the plan's acceptance list.
func (a *audit) acceptancePoint() AuditPoint {
	f := newFinding(AuditAcceptance, "every acceptance criterion is verified or attested")
	if a.timeline.resumed == nil {
		return f.notReached("the connector was not resumed")
	}
	if a.timeline.rollback != nil && a.file(RoleAcceptance) == nil {
		return f.notReached("the migration was rolled back")
	}
	if a.file(RoleAcceptance) == nil && !a.reportHasAcceptance() {
		return f.notReached("the bundle has no acceptance list, so it does not show a sign-off; the accept command makes one")
	}
	list := read[migration.AcceptanceList](a, f, RoleAcceptance, migration.AcceptanceListKind)
	if list == nil || !a.checkBelongsToPlan(f, RoleAcceptance, list.Plan, list.Connector) {
		return f.done()
	}
	for _, want := range migration.AcceptanceIDs() {
		i := slices.IndexFunc(list.Points, func(p migration.Criterion) bool { return p.ID == want })
		switch {
		case i < 0 && want == migration.AcceptOneWriter && len(list.Points) == len(migration.AcceptanceIDs())-1: // a list of an earlier release
		case i < 0:
			f.addViolation("the acceptance list has no criterion %s", want)
		case list.Points[i].State == migration.NotProven:
			f.addUnknown("%s: %s", want, strings.Join(list.Points[i].Open, "; "))
		default:
			f.addEvidence("%s: %s", want, list.Points[i].State)
		}
	}
	return f.done()
}

// reportHasAcceptance reports whether a JSON report shows that an acceptance list was made.
// The journal does not record that step.
func (a *audit) reportHasAcceptance() bool {
	return slices.ContainsFunc(a.Body.Files, func(m Member) bool {
		var r struct {
			Acceptance *struct{} `json:"acceptance"`
		}
		return m.Role == RoleReport && json.Unmarshal(a.contents[m.Name], &r) == nil && r.Acceptance != nil
	})
}

// boundaryPoint compares the rollback offsets with the plan and the journal.
func (a *audit) boundaryPoint() AuditPoint {
	f := newFinding(AuditBoundary, "the offsets at which "+history.Predecessor(a.plan.Body)+" resumes after a rollback are recorded")
	switch back := a.timeline.rollback; {
	case back == nil:
		if a.file(RoleBoundary) != nil {
			f.addUnknown("the bundle has rollback offsets, but the journal shows no rollback")
		}
		return f.notReached("the migration was not rolled back")
	case !a.timeline.startedBefore:
		if a.plan.Body.Predecessor != nil {
			return f.notReached("the plan was rolled back before it was started: the previous replicator keeps its positions")
		}
		return f.notReached("the plan was rolled back before it was started: Flink keeps its savepoint")
	}
	raw := a.file(RoleBoundary)
	if raw == nil {
		f.addUnknown("the bundle has no rollback offsets (boundary.json)")
		return f.done()
	}
	b, err := migration.DecodeFailbackOffsets(raw)
	if err != nil {
		f.addViolation("cannot parse the rollback offsets: %v", err)
		return f.done()
	}
	if !a.checkBelongsToPlan(f, RoleBoundary, b.Plan, b.Connector) {
		return f.done()
	}
	if b.SourceID != a.plan.Body.Source.ID {
		f.addViolation("the rollback offsets belong to source cluster %s, but the plan has %s", b.SourceID, a.plan.Body.Source.ID)
	}
	var of []offsetmap.TopicPartition
	for _, p := range b.Partitions {
		if !p.Added {
			of = append(of, p.TopicPartition)
		}
	}
	if !slices.EqualFunc(of, a.plan.Body.Rows, func(tp offsetmap.TopicPartition, r offsetmap.Row) bool { return tp == r.TopicPartition }) {
		f.addViolation("the rollback offsets do not cover exactly the plan's partitions")
	}
	if a.timeline.resumed != nil && b.CreatedAt.Before(a.timeline.resumed.At.Add(-auditSkew)) {
		f.addViolation("the rollback offsets were computed at %s, but the connector was resumed at %s", b.CreatedAt, offsetmap.At(a.timeline.resumed.At))
	}
	if len(f.point.Against) == 0 && a.checkNamedInJournal(f, RoleBoundary, raw) {
		f.addEvidence("C' of %s at %s", english.Count(len(b.Partitions), "partition"), b.CreatedAt)
	}
	return f.done()
}

// reportPoint checks that the JSON report belongs to the plan. HTML and Markdown reports
// are only listed with their digests.
func (a *audit) reportPoint() AuditPoint {
	f := newFinding(AuditReports, "the report belongs to this plan")
	for _, m := range a.Body.Files {
		if m.Role != RoleReport {
			continue
		}
		var r struct {
			Plan struct {
				Digest string `json:"digest"`
			} `json:"plan"`
		}
		switch err := json.Unmarshal(a.contents[m.Name], &r); {
		case !strings.HasSuffix(m.Name, ".json"):
			f.addEvidence("%s has SHA-256 %s", m.Name, m.SHA256)
		case err != nil:
			f.addViolation("cannot parse %s: %v", m.Name, err)
		case r.Plan.Digest != a.plan.Digest:
			f.addViolation("%s belongs to plan %s", m.Name, r.Plan.Digest)
		default:
			f.addEvidence("%s belongs to plan %s", m.Name, r.Plan.Digest)
		}
	}
	if len(f.point.Evidence)+len(f.point.Against) == 0 {
		f.addUnknown("the bundle has no report")
	}
	return f.done()
}
