package evidence

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/memory"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// AuditKind is the kind of an [AuditReport] file.
const AuditKind = "Audit"

// An AuditReport says what the files of a bundle show about each audit point.
type AuditReport struct {
	APIVersion string       `json:"apiVersion"`
	Kind       string       `json:"kind"`
	Evidence   string       `json:"evidence"` // digest of the bundle
	Plan       string       `json:"plan"`     // digest
	Connector  string       `json:"connector"`
	Points     []AuditPoint `json:"points"` // in the order of the migration's steps
}

// AuditPoint is the result of one check of [Bundle.Audit].
type AuditPoint struct {
	ID    AuditID    `json:"id"`
	Title string     `json:"title"` // the requirement
	State AuditState `json:"state"`
	// Evidence lists what supports the point. Open lists the evidence that is missing. Against
	// lists what contradicts the point.
	Evidence []string `json:"evidence"`
	Open     []string `json:"open"`
	Against  []string `json:"against"`
}

// AuditState is the result for one point.
type AuditState string

// The states of a point.
const (
	AuditShown        AuditState = "shown"
	AuditNotShown     AuditState = "not-shown"
	AuditContradicted AuditState = "contradicted"
	// AuditNotReached means that the journal shows that the point's step was not performed.
	AuditNotReached AuditState = "not-reached"
)

// AuditID names a point of an audit.
type AuditID string

// The points.
const (
	AuditJournal    AuditID = "journal"
	AuditStory      AuditID = "story"
	AuditPositions  AuditID = "positions"
	AuditBackup     AuditID = "backup"
	AuditWrites     AuditID = "writes"
	AuditStart      AuditID = "start"
	AuditProof      AuditID = "proof"
	AuditAcceptance AuditID = "acceptance"
	AuditBoundary   AuditID = "boundary"
	AuditReports    AuditID = "report"
)

// Audit checks that the files in the bundle are consistent with each other. It works
// offline, so it cannot detect a journal that was truncated before packing, or a wrong
// clock.
//
// The error wraps [migration.ErrEvidence] if files contradict each other, or else
// [migration.ErrNotProven] if evidence is missing. The report is returned in both cases,
// unless the plan cannot be read. The error wraps [migration.ErrMemory] if the decoded plan and
// proof do not fit in memory.
func (e *Bundle) Audit() (*AuditReport, error) {
	decoded := func(kind string, role Role) int64 {
		return memory.Decoded(kind, bytes.NewReader(e.file(role)), int64(len(e.file(role))))
	}
	if err := memory.Check(decoded(offsetmap.PlanKind, RolePlan) + decoded(migration.ProofKind, RoleProof)); err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	plan, err := offsetmap.DecodePlan(e.contents[evidencePlan])
	if err != nil {
		return nil, fmt.Errorf("audit: %w: %s: %w", migration.ErrEvidence, evidencePlan, err)
	}
	a := &audit{Bundle: e, plan: plan}
	journal := a.journalPoint()
	out := &AuditReport{APIVersion: offsetmap.APIVersion, Kind: AuditKind, Evidence: e.Digest, Plan: plan.Digest, Connector: plan.Body.Connector.Name}
	out.Points = []AuditPoint{
		journal, a.orderPoint(), a.positionsPoint(), a.backupPoint(), a.writesPoint(), a.startPoint(),
		a.proofPoint(), a.acceptancePoint(), a.boundaryPoint(), a.reportPoint(),
	}
	return out, out.err()
}

func (r *AuditReport) err() error {
	var open, against strings.Builder
	for _, p := range r.Points {
		if len(p.Against) > 0 {
			fmt.Fprintf(&against, "\n  %s: %s", p.ID, escape.Line(strings.Join(p.Against, "; ")))
		}
		if p.State == AuditNotShown {
			fmt.Fprintf(&open, "\n  %s: %s", p.ID, escape.Line(strings.Join(p.Open, "; ")))
		}
	}
	switch {
	case against.Len() > 0:
		return fmt.Errorf("audit: %w:%s", migration.ErrEvidence, against.String())
	case open.Len() > 0:
		return fmt.Errorf("audit: %w:%s", migration.ErrNotProven, open.String())
	}
	return nil
}

// Encode returns the report as a file.
func (r *AuditReport) Encode() ([]byte, error) { return jsonfile.Encode(r) }

// audit holds the input for evaluating the points.
type audit struct {
	*Bundle
	plan     *offsetmap.Plan
	entries  []journal.Entry // nil if the journal cannot be parsed
	timeline timeline
}

// finding collects the results for one point.
type finding struct{ point AuditPoint }

func newFinding(id AuditID, title string) *finding {
	return &finding{AuditPoint{ID: id, Title: title, Evidence: []string{}, Open: []string{}, Against: []string{}}}
}

func (f *finding) addEvidence(format string, args ...any) {
	f.point.Evidence = append(f.point.Evidence, fmt.Sprintf(format, args...))
}

func (f *finding) addUnknown(format string, args ...any) {
	f.point.Open = append(f.point.Open, fmt.Sprintf(format, args...))
}

func (f *finding) addViolation(format string, args ...any) {
	f.point.Against = append(f.point.Against, fmt.Sprintf(format, args...))
}

// done closes the point.
func (f *finding) done() AuditPoint {
	switch {
	case len(f.point.Against) > 0:
		f.point.State = AuditContradicted
	case len(f.point.Open) > 0:
		f.point.State = AuditNotShown
	default:
		f.point.State = AuditShown
	}
	return f.point
}

// notReached closes a point whose step was not performed.
func (f *finding) notReached(why string) AuditPoint {
	f.addEvidence("%s", why)
	p := f.done()
	if p.State == AuditShown {
		p.State = AuditNotReached
	}
	return p
}

// read strictly decodes the only file with a role. It returns nil and records missing
// evidence if there is no such file. It returns nil and records a contradiction if the file
// cannot be parsed.
func read[T any](a *audit, f *finding, role Role, kind string) *T {
	content := a.file(role)
	if content == nil {
		f.addUnknown("the bundle has no %s", role)
		return nil
	}
	v := new(T)
	if err := offsetmap.DecodeKind(content, kind, v); err != nil {
		f.addViolation("cannot parse the %s: %v", role, err)
		return nil
	}
	return v
}

// checkBelongsToPlan checks that a file belongs to the plan and its connector.
func (a *audit) checkBelongsToPlan(f *finding, role Role, plan, connector string) bool {
	if plan != a.plan.Digest || connector != a.plan.Body.Connector.Name {
		f.addViolation("the %s belongs to plan %s and connector %q, but the bundle has plan %s and connector %q", role, plan, connector, a.plan.Digest, a.plan.Body.Connector.Name)
		return false
	}
	return true
}
