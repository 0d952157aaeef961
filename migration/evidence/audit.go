package evidence

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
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
	a := &audit{Bundle: e, plan: plan, connector: plan.Body.Connector.Name}
	out := &AuditReport{APIVersion: offsetmap.APIVersion, Kind: AuditKind, Evidence: e.Digest, Plan: plan.Digest, Connector: a.connector}
	for _, p := range []struct {
		id    AuditID
		title string
		check func() // the first two read the journal for the others
	}{
		{AuditJournal, "no line of the journal was altered", a.journalPoint},
		{AuditStory, "the operations ran in a valid order from plan to start, and the cutover did not continue after a rollback began", a.orderPoint},
		{AuditPositions, "every partition's cutover offset matches the old job's positions", a.positionsPoint},
		{AuditBackup, "the Connect offsets were backed up before the first write", a.backupPoint},
		{AuditWrites, "the offsets written to Connect match the plan", a.writesPoint},
		{AuditStart, "a person approved the start of this plan, and the target end offsets were recorded first", a.startPoint},
		{AuditProof, "a proof of this plan covers every partition from the cutover offset onward", a.proofPoint},
		{AuditAcceptance, "every acceptance criterion is verified or attested", a.acceptancePoint},
		{AuditBoundary, "the offsets at which " + history.Predecessor(plan.Body) + " resumes after a rollback are recorded", a.boundaryPoint},
		{AuditReports, "the report belongs to this plan", a.reportPoint},
	} {
		a.point = AuditPoint{ID: p.id, Title: p.title, State: AuditShown, Evidence: []string{}, Open: []string{}, Against: []string{}}
		p.check()
		if !a.consistent() {
			a.point.State = AuditContradicted
		} else if len(a.point.Open) > 0 {
			a.point.State = AuditNotShown
		}
		out.Points = append(out.Points, a.point)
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

// audit holds the input for evaluating the points, and the point that is being evaluated.
type audit struct {
	*Bundle
	timeline
	plan      *offsetmap.Plan
	connector string
	entries   []journal.Entry // nil if the journal cannot be parsed
	point     AuditPoint
}

// sentence is [fmt.Sprintf], with times written as in the files.
func sentence(format string, args ...any) string {
	for i, arg := range args {
		if at, isTime := arg.(time.Time); isTime {
			args[i] = offsetmap.At(at)
		}
	}
	return fmt.Sprintf(format, args...)
}

func (a *audit) addEvidence(format string, args ...any) {
	a.point.Evidence = append(a.point.Evidence, sentence(format, args...))
}

func (a *audit) addUnknown(format string, args ...any) {
	a.point.Open = append(a.point.Open, sentence(format, args...))
}

func (a *audit) addViolation(format string, args ...any) {
	a.point.Against = append(a.point.Against, sentence(format, args...))
}

// consistent reports whether nothing contradicts the point so far.
func (a *audit) consistent() bool { return len(a.point.Against) == 0 }

// failed records an error about something as a contradiction, and reports whether there is one.
func (a *audit) failed(what string, err error) bool {
	if err != nil {
		a.addViolation("%s: %v", what, err)
	}
	return err != nil
}

// notReached records that the point's step was not performed.
func (a *audit) notReached(why string) {
	a.addEvidence("%s", why)
	a.point.State = AuditNotReached
}

// require returns the only file with a role. If there is none, it records missing evidence and returns nil.
func (a *audit) require(role Role, name string) []byte {
	content := a.file(role)
	if content == nil {
		a.addUnknown("the bundle has no %s", name)
	}
	return content
}

// decode strictly decodes a file. It returns nil if content is nil, and also records a contradiction
// if the file cannot be parsed.
func decode[T any](a *audit, name, kind string, content []byte) *T {
	v := new(T)
	if content == nil || a.failed("cannot parse "+name, offsetmap.DecodeKind(content, kind, v)) {
		return nil
	}
	return v
}

// checkBelongsToPlan checks that a file belongs to the plan and its connector.
func (a *audit) checkBelongsToPlan(role Role, plan, connector string) bool {
	belongs := plan == a.plan.Digest && connector == a.connector
	if !belongs {
		a.addViolation("the %s belongs to plan %s and connector %q, but the bundle has plan %s and connector %q", role, plan, connector, a.plan.Digest, a.connector)
	}
	return belongs
}
