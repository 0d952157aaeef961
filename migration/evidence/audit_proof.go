package evidence

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// startPoint checks the start record and its approval.
func (a *audit) startPoint() {
	if a.start == nil && a.resumed == nil {
		a.notReached("the connector was not resumed")
		return
	}
	for _, e := range []*journal.Entry{a.start, a.resumed} {
		switch {
		case e == nil:
			a.addUnknown("the start was recorded, but the connector was not resumed")
		case strings.TrimSpace(e.Approved) == "":
			a.addViolation("the %s at %s has no approver", e.Act, e.At)
		default:
			a.addEvidence("%s at %s by %s", e.Act, e.At, journal.Actor(e))
		}
	}
	if a.start == nil {
		return
	}
	if a.start.Draft != "" {
		a.checkCoveredByDraft()
	}
	for _, row := range a.plan.Body.Rows {
		if a.startEnds[row.TopicPartition].IsNone() {
			a.addViolation("%s: the start record has no target end offset", row.TopicPartition)
		}
	}
}

// proofPoint compares the proof with the plan and the journal.
func (a *audit) proofPoint() {
	if a.resumed == nil {
		if a.file(RoleProof) != nil {
			a.addUnknown("the bundle has a proof, but the journal shows no resume of the connector")
		}
		a.notReached("the connector was not resumed")
		return
	}
	for _, file := range a.files(RoleStatus) {
		switch s := decode[migration.Status](a, "the status", migration.StatusKind, file.Content); {
		case s == nil || s.Err() == nil:
		case s.Failure == migration.FailureProof:
			a.addViolation("at %s, %s", s.At, strings.Join(s.Why, "; "))
		default:
			a.addUnknown("at %s, %s", s.At, strings.Join(s.Why, "; "))
		}
	}
	p := decode[migration.Proof](a, "the proof", migration.ProofKind, a.require(RoleProof, "proof"))
	if p == nil || a.failed("the proof", p.Validate()) || !a.checkBelongsToPlan(RoleProof, p.Plan, p.Connector) {
		return
	}
	same := p.HasPlanned(a.plan.Body.Rows)
	if !same {
		a.addViolation("the proof does not cover each of the plan's partitions from its cutover offset onward")
	}
	if began := a.firstResume.At; p.CreatedAt.Before(began.Add(-auditSkew)) {
		a.addViolation("the proof was made at %s, but the connector was resumed at %s", p.CreatedAt, began)
	}
	limited := p.WithJournal(a.plan, a.entries)
	if p.ShowsEveryRecord() && !limited.ShowsEveryRecord() {
		a.addViolation("the proof says %s, but it counted %s, and %s attested a limit of %d",
			p.Outcome, english.Count(p.Repeated, "duplicate"), limited.Bearable.By, limited.Bearable.MaxDuplicates)
	}
	if !p.ShowsEveryRecord() && !limited.ShowsEveryRecord() { // the restart is a criterion of the acceptance list
		a.addUnknown("the proof's outcome is %s", p.Outcome)
	}
	for _, d := range p.Disruptions {
		if a.rollback == nil {
			a.addUnknown("when the proof was made, %s", d.Detail)
		} else {
			a.addEvidence("before the rollback, %s", d.Detail)
		}
	}
	past := history.Of(a.entries, p.Connector).Plan(p.Plan)
	if len(past.NewStarts) > 0 && a.rollback == nil {
		a.addUnknown("the target of %s was recreated and repaired, and no proof of the plan covers the new copy", english.Few(collect.SortedKeys(past.NewStarts)))
	}
	recorded := past.Proofs
	if e := recorded.Acknowledged; e != nil {
		a.addEvidence("at %s %s acknowledged %s", e.At, e.Approved, e.Detail)
	}
	for _, found := range a.plan.Body.Findings {
		if found.Check == checkid.BoundaryDeliveredBeyond {
			a.addEvidence("the proof does not count the duplicates that the old job wrote: %s", found.Detail)
		}
	}
	if lacking := a.addedNotInProof(p, recorded); lacking.N > 0 {
		a.addUnknown("the proof has not compared %s after the start: %s", english.Phrase(lacking.N, "partition that was added", "partitions that were added"), lacking)
	}
	if !a.checkMerged(p) && a.checkNamedInJournal(RoleProof, a.file(RoleProof)) && same {
		a.addEvidence("%s at %s: %d of %d records copied, %s", p.Outcome, p.CreatedAt, p.Copied, p.Records, english.Count(p.Repeated, "duplicate"))
	}
}

// addedNotInProof lists the added partitions that the journal or the boundary names and that
// the proof does not have.
func (a *audit) addedNotInProof(p *migration.Proof, recorded history.Proofs) *english.ListBuilder {
	known := recorded.Added
	if b, err := migration.DecodeFailbackOffsets(a.file(RoleBoundary)); err == nil { // boundaryPoint reports an error
		for _, r := range b.Partitions {
			if r.Added && r.Copied > 0 {
				known[r.TopicPartition] = history.AddedProof{}
			}
		}
	}
	lacking := new(english.ListBuilder)
	for _, tp := range collect.KeysInOrder(known) {
		if _, compared := p.Partition(tp); !compared {
			lacking.Add("%s", tp)
		}
	}
	return lacking
}

// checkMerged reports whether the proof comes from shard proofs, and compares it with them.
func (a *audit) checkMerged(whole *migration.Proof) bool {
	var parts []*migration.Proof
	shards := a.files(RoleShardProof)
	for _, m := range shards {
		p := decode[migration.Proof](a, m.Name, migration.ProofKind, m.Content)
		if p == nil || a.failed(m.Name, p.Validate()) {
			return true
		}
		parts = append(parts, p)
	}
	if len(parts) == 0 || a.fileHashes[jsonfile.Sum(a.file(RoleProof))] {
		return false
	}
	for _, m := range shards {
		a.checkNamedInJournal(RoleShardProof, m.Content)
	}
	joined, err := migration.MergeProofs(a.plan, parts...)
	if err != nil {
		a.addViolation("%v", err)
		return true
	}
	// proofPoint has checked the limit on duplicates, and the outcome that follows from it.
	joined.Bearable = whole.Bearable
	if history.FoundEveryRecord(joined.Outcome) && history.FoundEveryRecord(whole.Outcome) {
		joined.Outcome = whole.Outcome
	}
	text, err := joined.Encode()
	if err != nil || !bytes.Equal(text, a.file(RoleProof)) {
		a.addViolation("the proof does not match the merged proofs of its %d shards", len(parts))
		return true
	}
	a.addEvidence("merged from %s: %s, %d of %d records copied, %s", english.Count(len(parts), "shard"), whole.Outcome, whole.Copied, whole.Records,
		english.Count(whole.Repeated, "duplicate"))
	return true
}

// acceptancePoint checks the plan's acceptance list.
func (a *audit) acceptancePoint() {
	switch signedOff := a.file(RoleAcceptance) != nil; {
	case a.resumed == nil:
		a.notReached("the connector was not resumed")
	case !signedOff && a.rollback != nil:
		a.notReached("the migration was rolled back")
	case !signedOff && !a.reportHasAcceptance():
		a.notReached("the bundle has no acceptance list, so it does not show a sign-off; the accept command makes one")
	default:
		a.checkCriteria()
	}
}

func (a *audit) checkCriteria() {
	list := decode[migration.AcceptanceList](a, "the acceptance", migration.AcceptanceListKind, a.require(RoleAcceptance, "acceptance"))
	if list == nil || !a.checkBelongsToPlan(RoleAcceptance, list.Plan, list.Connector) {
		return
	}
	for _, want := range migration.AcceptanceIDs() {
		i := slices.IndexFunc(list.Points, func(p migration.Criterion) bool { return p.ID == want })
		switch {
		case i < 0 && want == migration.AcceptOneWriter && len(list.Points) == len(migration.AcceptanceIDs())-1: // a list of an earlier release
		case i < 0:
			a.addViolation("the acceptance list has no criterion %s", want)
		case list.Points[i].State == migration.NotProven:
			a.addUnknown("%s: %s", want, strings.Join(list.Points[i].Open, "; "))
		default:
			a.addEvidence("%s: %s", want, list.Points[i].State)
		}
	}
}

// reportHasAcceptance reports whether a JSON report shows that an acceptance list was made.
// The journal does not record that step.
func (a *audit) reportHasAcceptance() bool {
	return slices.ContainsFunc(a.files(RoleReport), func(m File) bool {
		var r struct {
			Acceptance *struct{} `json:"acceptance"`
		}
		return json.Unmarshal(m.Content, &r) == nil && r.Acceptance != nil
	})
}

// boundaryPoint compares the rollback offsets with the plan and the journal.
func (a *audit) boundaryPoint() {
	switch {
	case a.rollback == nil:
		if a.file(RoleBoundary) != nil {
			a.addUnknown("the bundle has rollback offsets, but the journal shows no rollback")
		}
		a.notReached("the migration was not rolled back")
	case a.startedBefore:
		a.checkRollbackOffsets()
	case a.plan.Body.Predecessor != nil:
		a.notReached("the plan was rolled back before it was started: the previous replicator keeps its positions")
	default:
		a.notReached("the plan was rolled back before it was started: Flink keeps its savepoint")
	}
}

func (a *audit) checkRollbackOffsets() {
	raw := a.require(RoleBoundary, "rollback offsets (boundary.json)")
	b, err := migration.DecodeFailbackOffsets(raw)
	if raw == nil || a.failed("cannot parse the rollback offsets", err) || !a.checkBelongsToPlan(RoleBoundary, b.Plan, b.Connector) {
		return
	}
	if b.SourceID != a.plan.Body.Source.ID {
		a.addViolation("the rollback offsets belong to source cluster %s, but the plan has %s", b.SourceID, a.plan.Body.Source.ID)
	}
	var of []offsetmap.TopicPartition
	for _, p := range b.Partitions {
		if !p.Added {
			of = append(of, p.TopicPartition)
		}
	}
	deleted := map[string]bool{}
	for _, e := range a.entries {
		for _, waived := range e.Accepted {
			if e.Plan == a.plan.Digest && waived.Check == checkid.RollbackTopicDeleted {
				deleted[waived.Scope] = true
			}
		}
	}
	rows := collect.Without(a.plan.Body.Rows, func(r offsetmap.Row) bool { return deleted[r.Topic] })
	if !slices.EqualFunc(of, rows, func(tp offsetmap.TopicPartition, r offsetmap.Row) bool { return tp == r.TopicPartition }) {
		a.addViolation("the rollback offsets do not cover exactly the plan's partitions")
	}
	if a.resumed != nil && b.CreatedAt.Before(a.resumed.At.Add(-auditSkew)) {
		a.addViolation("the rollback offsets were computed at %s, but the connector was resumed at %s", b.CreatedAt, a.resumed.At)
	}
	if a.consistent() && a.checkNamedInJournal(RoleBoundary, raw) {
		a.addEvidence("C' of %s at %s", english.Count(len(b.Partitions), "partition"), b.CreatedAt)
	}
}

// reportPoint checks that the JSON report belongs to the plan. HTML and Markdown reports
// are only listed with their digests.
func (a *audit) reportPoint() {
	for _, m := range a.files(RoleReport) {
		var r struct {
			Plan struct {
				Digest string `json:"digest"`
			} `json:"plan"`
		}
		switch {
		case !strings.HasSuffix(m.Name, ".json"):
			a.addEvidence("%s has SHA-256 %x", m.Name, sha256.Sum256(m.Content))
		case a.failed("cannot parse "+m.Name, json.Unmarshal(m.Content, &r)):
		case r.Plan.Digest != a.plan.Digest:
			a.addViolation("%s belongs to plan %s", m.Name, r.Plan.Digest)
		default:
			a.addEvidence("%s belongs to plan %s", m.Name, r.Plan.Digest)
		}
	}
	a.require(RoleReport, "report")
}
