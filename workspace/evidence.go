package workspace

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/report"
)

// Report writes report.html, report.md and report.json into dir, or into the state directory if dir
// is empty. It needs a plan. Once the connector has started, its present status decides the verdict.
// If a server does not answer within seconds, the report says that the present state is unknown.
func (w *Workspace) Report(dir string) (*report.Document, error) {
	return w.report(dir, w.presentStatus(context.Background()))
}

// presentStatus returns the status of a connector that should be copying, or nil. After a rollback, it only warns of a problem.
func (w *Workspace) presentStatus(ctx context.Context) *migration.Status {
	s := w.session()
	plan, err := w.Plan()
	if err != nil {
		return nil
	}
	past := w.history()
	_, copying := past.CurrentRun(plan.Digest)
	if !copying && !past.Plan(plan.Digest).ReturnedToFlink {
		return nil
	}
	status, err := w.Status(ctx)
	if !copying {
		if err == nil && status.Err() != nil {
			s.Warnf("%v", status.Err())
		}
		return nil
	}
	if err == nil && status.Failure == migration.FailureUncovered { // a topic that the job never read is no fault of its cutover
		s.Warnf("%s", status.Why[0])
		round := session.Round{OmitsLeftBehind: true}
		defer round.Close()
		status, err = round.Status(ctx, s)
	}
	if err == nil && status.Stage == migration.StageUnknown {
		err = status.Err()
	}
	if err == nil {
		return status
	}
	s.Warnf("the present state of the copy is unknown: %v", err)
	if last, _ := statedir.Read[migration.Status](s.PathOf(statedir.Status), migration.StatusKind); last != nil && last.Plan == plan.Digest {
		return last
	}
	return &migration.Status{Stage: migration.StageUnknown}
}

// needsCutover replaces the advice to make a plan, which is wrong for a connector in service.
func (w *Workspace) needsCutover(err error) error {
	if !errors.Is(err, ErrNoPlan) {
		return err
	}
	return hint.Next(restapi.WithText(err, "there is no plan in "+w.session().Dir), "{run:status}; a report, the evidence and the sign-off need the state directory of a cutover")
}

// keepStatus saves a status with a problem for the evidence, and removes an earlier one otherwise. The status may be nil.
func keepStatus(s *session.Session, status *migration.Status) error {
	switch {
	case status == nil: // the proofs and the journal say why a plan was rolled back
	case status.Stage == migration.StageUnknown:
		return nil
	case status.Err() != nil:
		s.Warnf("the copy has a problem, so an audit of this evidence will not pass: %s", strings.Join(status.Why, "; "))
		kept := *status
		kept.LagSeconds, kept.LagIsUpperBound = nil, false // a stored file has only integers
		return statedir.Write(s.PathOf(statedir.Status), &kept)
	}
	return os.RemoveAll(s.PathOf(statedir.Status))
}

func (w *Workspace) report(dir string, status *migration.Status) (*report.Document, error) {
	s := w.session()
	d, err := documentOf(s, status)
	if err != nil {
		return nil, w.needsCutover(err)
	}
	for _, file := range []struct {
		name  string
		write func(io.Writer) error
	}{{"report.html", d.WriteHTML}, {"report.md", d.WriteMarkdown}, {"report.json", d.WriteJSON}} {
		path := filepath.Join(cmp.Or(dir, s.Dir), file.name)
		if err := localfs.Replace(path, file.write); err != nil {
			return nil, err
		}
		s.Notef("written: %s", path)
	}
	return d, nil
}

// Evidence packs the files of the migration into an archive at path, or into evidence.tar in the
// state directory if path is empty. A different archive at that path is kept under another name.
// It needs a plan. If the started connector has a problem now, the archive includes its status, and does not pass an audit.
//
// Record the bundle's digest elsewhere, such as in a ticket. [evidence.Bundle.Audit] checks the archive.
func (w *Workspace) Evidence(path string) (*evidence.Bundle, error) {
	return w.evidence(path, w.presentStatus(context.Background()))
}

func (w *Workspace) evidence(path string, status *migration.Status) (*evidence.Bundle, error) {
	s := w.session()
	path = cmp.Or(path, s.PathOf(statedir.Evidence))
	if _, err := w.Plan(); err != nil {
		return nil, w.needsCutover(err)
	}
	if err := keepStatus(s, status); err != nil {
		return nil, err
	}
	files, skipped, err := evidence.Collect(s.Dir)
	if err != nil {
		return nil, err
	}
	if there, err := os.Stat(path); err == nil {
		for _, f := range files {
			if packed, err := os.Stat(s.PathOf(f.Name)); err == nil && os.SameFile(there, packed) {
				return nil, hint.Usagef("the archive would overwrite %s, which is one of the files to pack: choose another path", f.Name)
			}
		}
	}
	bundle, err := evidence.New(s.Program(), files...)
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	if err := bundle.Encode(sum); err != nil {
		return nil, err
	}
	if err := keepArchive(s, path, sum.Sum(nil)); err != nil {
		return nil, err
	}
	if err := localfs.Replace(path, bundle.Encode); err != nil {
		return nil, err
	}
	for _, f := range skipped {
		if f.Name != statedir.Lock && f.Name != statedir.Evidence { // nobody expects these in the archive
			s.Notef("left out: %s: %s", f.Name, f.Why)
		}
	}
	s.Notef("written: %s", path)
	return bundle, nil
}

// documentOf reads the files in a migration's state directory. Only the plan is required: the
// other files are missing until their steps have run.
func documentOf(s *session.Session, status *migration.Status) (*report.Document, error) {
	plan, err := session.ReadPlan(s.Dir)
	if err != nil {
		return nil, err
	}
	from := report.Sources{Plan: plan, Status: status, Names: s.Names(nil), At: time.Now(), Tool: s.Program()}
	if from.Journal, err = s.Journal().Read(context.Background()); err != nil {
		return nil, err
	}
	proof, err := statedir.Read[migration.Proof](s.PathOf(statedir.Proof), migration.ProofKind)
	if err != nil {
		return nil, err
	}
	if proof != nil && isOf(s, plan, proof.Plan, statedir.Proof) {
		from.Proof = proof
	}
	boundary, err := migration.ReadFailbackOffsets(s.PathOf(statedir.Boundary))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err == nil && isOf(s, plan, boundary.Plan, statedir.Boundary) {
		from.Boundary = boundary
	}
	list, err := statedir.Read[migration.AcceptanceList](s.PathOf(statedir.Acceptance), migration.AcceptanceListKind)
	if err != nil {
		return nil, err
	}
	if list != nil && isOf(s, plan, list.Plan, statedir.Acceptance) {
		from.Acceptance = list
	}
	kept, err := statedir.Read[preflight.Document](s.PathOf(statedir.Preflight), preflight.DocumentKind)
	if err != nil {
		return nil, err
	}
	if kept != nil {
		from.Preflight = &report.Preflight{At: kept.CreatedAt, Report: preflight.Report{
			Rows: kept.Rows, Findings: kept.Findings, Results: kept.Results, Forecast: kept.Forecast,
			LatestStart: kept.LatestStart.Fact(), LatestRollback: kept.LatestRollback.Fact(),
		}}
	}
	return report.New(from)
}

// isOf reports whether a file belongs to the plan. If not, it notes that the file is skipped.
// A replaced plan leaves such files.
func isOf(s *session.Session, plan *offsetmap.Plan, digest, name string) bool {
	if digest == plan.Digest {
		return true
	}
	s.Notef("left out: %s belongs to another plan, %s", name, digest)
	return false
}

// keepArchive saves the file that a new archive is about to replace. Its digest may be recorded
// in a ticket, and its files cannot be packed again. next is the SHA-256 of the new archive.
func keepArchive(s *session.Session, path string, next []byte) error {
	there, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !there.Mode().IsRegular() {
		return nil
	}
	before, err := os.Open(path)
	if err != nil {
		return err
	}
	defer before.Close() //nolint:errcheck // it was only read
	if err := userfile.EvidenceArchive.Check(userfile.Size(before)); err != nil {
		return &fs.PathError{Op: "read", Path: path, Err: err}
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, before); err != nil || bytes.Equal(sum.Sum(nil), next) {
		return err
	}
	if _, err := before.Seek(0, io.SeekStart); err != nil {
		return err
	}
	what, id := "the previous file", hex.EncodeToString(sum.Sum(nil)[:6])
	if e, err := evidence.Read(before); err == nil {
		what, id = "the previous archive, evidence "+e.Digest+",", strings.TrimPrefix(e.Digest, "sha256:")[:len(id)]
	}
	ext := filepath.Ext(path)
	name := strings.TrimSuffix(path, ext) + "-" + id + ext
	if err := localfs.Copy(name, path); err != nil {
		return err
	}
	s.Notef("note: %s is saved as %s", what, name)
	return nil
}
