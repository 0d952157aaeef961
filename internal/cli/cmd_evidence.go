package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/report"
)

func (a *app) acceptCommand() *cobra.Command {
	between, proofPath := 10*time.Second, ""
	cmd := a.step("accept", "Check the acceptance criteria, to sign off the migration",
		`accept checks a started migration against the acceptance criteria: all offsets were
imported and read back, copying began at the cutover offsets, no record is missing, the
connector is running and caught up, the image is the agreed one, a restart was survived,
there are no companion connectors, nothing but records is synchronized, and topics and
records are as before.

Each criterion is shown (by an observation), attested (by you, under acceptance in the
migration file), or not proven. This command does not waive findings: the accept section
of the migration file does that.

accept samples the connector twice, --between apart, and reads the proofs from watch and
watch --after-restart (proof.json, restart-proof.json). It compares topic configs, ACLs,
groups and MirrorMaker's own topics with the state that the start command recorded in the
journal.

It writes state.dir/acceptance.json and changes nothing on the clusters. It exits with
status 8 if any criterion is not proven.`,
		"flinkmm2 -f migration.yaml report",
		func(ctx context.Context) error {
			if between <= 0 {
				return usagef("--between %s: want a duration above 0", between)
			}
			return a.withPlan(ctx, func(s *session.Session, plan *offsetmap.Plan) error {
				path := proofPath
				if path == "" {
					path = filepath.Join(s.Dir, statedir.Proof)
				}
				proof, err := migration.ReadProof(path)
				switch {
				case errors.Is(err, fs.ErrNotExist) && proofPath == "": // nothing was watched
				case err != nil:
					return err
				case proofPath == "" && !a.isOf(plan, proof.Plan, statedir.Proof):
					proof = nil
				case proof.Plan != plan.Digest:
					return &hintedError{
						Err:  fmt.Errorf("accept: --proof %s belongs to plan %s, not to %s", path, proof.Plan, plan.Digest),
						Next: watchAgain, When: ", then accept without --proof",
					}
				}
				after, err := migration.ReadProof(filepath.Join(s.Dir, statedir.RestartProof))
				switch {
				case errors.Is(err, fs.ErrNotExist): // no restart was proven
				case err != nil:
					return err
				case !a.isOf(plan, after.Plan, statedir.RestartProof):
					after = nil
				}
				list, verdict := s.Steps.AcceptanceList(ctx, plan, migration.AcceptanceRequest{Proof: proof, AfterRestart: after, Attested: s.Acceptance, Between: between})
				if list == nil {
					return verdict
				}
				err = a.accepted(filepath.Join(s.Dir, statedir.Acceptance), list, verdict)
				if next, final := session.WithJournal(s.Dir, plan, proof).Next(); final && errors.Is(err, migration.ErrNotProven) {
					return hintedAt(next, err)
				}
				if errors.Is(err, migration.ErrNotProven) && slices.Contains(notProven(list), migration.AcceptFirstRecord) && wokeSince(ctx, s, proof) {
					return &hintedError{Err: err, Next: watchAgain, When: ": partitions that were idle during the proof have received records since"}
				}
				return err
			})
		})
	cmd.Flags().DurationVar(&between, "between", between, "the time between the two samples of the connector")
	cmd.Flags().StringVar(&proofPath, "proof", "", "use this proof instead of state.dir/proof.json; merge shard proofs first with proof merge")
	return cmd
}

var watchAgain = []string{"watch", "--until", "caught-up"}

// wokeSince reports whether a partition that was idle in the proof has records now. A new proof
// then makes an attestation unnecessary.
func wokeSince(ctx context.Context, s *session.Session, proof *migration.Proof) bool {
	if proof == nil {
		return false
	}
	var idle []offsetmap.Position
	for _, p := range proof.Partitions {
		if p.Records == 0 {
			idle = append(idle, offsetmap.Position{TopicPartition: p.TopicPartition, Next: p.End})
		}
	}
	if len(idle) == 0 {
		return false
	}
	now, err := kafkaread.Ranges(ctx, kadm.NewClient(s.SourceClient), session.TopicsOf(idle)...)
	return err == nil && slices.ContainsFunc(idle, func(p offsetmap.Position) bool { return now[p.TopicPartition].Stable.Compare(p.Next) > 0 })
}

// accepted prints and saves an acceptance list, and returns its verdict.
func (a *app) accepted(path string, list *migration.AcceptanceList, verdict error) error {
	names := a.names()
	for i, p := range list.Points {
		list.Points[i].Next = names.Fill(p.Next)
	}
	document, err := list.Encode()
	if err != nil {
		return err
	}
	if err := migration.WriteFile(path, document); err != nil {
		return err
	}
	if err := a.print(document, func(w io.Writer) { acceptanceTable(w, list) }); err != nil {
		return err
	}
	a.note("written: %s", path)
	if errors.Is(verdict, migration.ErrNotProven) { // the table already shows why
		return acceptanceHint(list, fmt.Errorf("accept: %w: %d of %d criteria", migration.ErrNotProven, len(notProven(list)), len(list.Points)))
	}
	if verdict == nil {
		a.next("report")
	}
	return verdict
}

// notProven returns the ids of the unproven criteria.
func notProven(list *migration.AcceptanceList) (out []migration.AcceptanceID) {
	for _, p := range list.Points {
		if p.State == migration.NotProven {
			out = append(out, p.ID)
		}
	}
	return out
}

// acceptanceHint names the next command: the missing step, or the attestations to add.
func acceptanceHint(list *migration.AcceptanceList, err error) error {
	open := notProven(list)
	var words []string
	for _, id := range open {
		if id.Attestable() {
			words = append(words, string(id))
		}
	}
	first := list.Points[slices.IndexFunc(list.Points, func(p migration.Criterion) bool { return p.State == migration.NotProven })]
	switch {
	case first.ID == migration.AcceptImported && len(first.Evidence) == 0:
		return notStarted(err)
	case slices.Contains(open, migration.AcceptNothingMissing), slices.Contains(open, migration.AcceptRunning):
		return &hintedError{Err: err, Next: watchAgain}
	case len(open) == 1 && open[0] == migration.AcceptRestart:
		return &hintedError{Err: err, Next: []string{"watch", "--mark-restart"}, When: ", then restart the workers and run watch --after-restart; or attest the restart under acceptance.restart"}
	case len(words) == len(open):
		return &hintedError{Err: err, Next: []string{"accept"}, When: ", after you attest these criteria under acceptance in the migration file: " + strings.Join(words, ", ")}
	default:
		return &hintedError{Err: err, Next: []string{"accept"}, When: ", after you do the next steps listed above"}
	}
}

func acceptanceTable(w io.Writer, list *migration.AcceptanceList) {
	line(w, "STATE", "CRITERION", "WHAT")
	for _, p := range list.Points {
		line(w, p.State, p.ID, p.Title)
		for _, e := range p.Evidence {
			line(w, "", "", "seen: "+e)
		}
		for _, o := range p.Open {
			line(w, "", "", "open: "+o)
		}
		if p.Attested != nil {
			line(w, "", "", fmt.Sprintf("attested by %s: %s (%s)", p.Attested.By, p.Attested.Value, p.Attested.Reason))
		}
		if p.Next != "" {
			line(w, "", "", "next: "+p.Next)
		}
	}
	fmt.Fprintf(w, "\n%d of %d criteria are shown or attested\nplan %s\n", len(list.Points)-len(notProven(list)), len(list.Points), list.Plan)
}

func (a *app) reportCommand() *cobra.Command {
	out := ""
	cmd := a.step("report", "Write an HTML, Markdown and JSON report of the migration",
		`report combines the files in state.dir into one document for approvers and auditors. It
begins with the job, the topics, the verdict and the measured pause, a timeline and a chart
of the replication lag. It then has the proof, the approval, the attestations and waivers
with their authors, the plan, the check results and the journal.

It writes report.html, report.md and report.json into state.dir, or into the directory
given by --out. The HTML page is a single printable file that needs no network and can
hold 100,000 partitions. report contacts no cluster and changes nothing else. It skips,
with a note, any proof, acceptance list or rollback offsets of an earlier plan.`,
		"open report.html; before the start, give it to the person who approves the plan",
		func(context.Context) error {
			m, err := config.Read(a.file)
			if err != nil {
				return err
			}
			a.read = m
			if out == "" {
				out = m.State.Dir
			}
			return a.writeReport(m, out)
		})
	cmd.Flags().StringVar(&out, "out", "", "the directory for the three files (default state.dir)")
	return cmd
}

func (a *app) writeReport(m *config.Migration, out string) error {
	d, err := a.documentOf(m)
	if err != nil {
		return err
	}
	var paths []string
	var document []byte // the last one is the JSON document
	for _, file := range []struct {
		name  string
		write func(io.Writer) error
	}{{"report.html", d.WriteHTML}, {"report.md", d.WriteMarkdown}, {"report.json", d.WriteJSON}} {
		var text bytes.Buffer
		if err := file.write(&text); err != nil {
			return err
		}
		path := filepath.Join(out, file.name)
		if err := migration.WriteFile(path, text.Bytes()); err != nil {
			return err
		}
		paths, document = append(paths, path), text.Bytes()
	}
	if err := a.print(document, func(w io.Writer) {
		fmt.Fprintln(w, escape.Line(d.Summary))
		fmt.Fprintf(w, "plan %s\n", d.Plan.Digest)
	}); err != nil {
		return err
	}
	for _, path := range paths {
		a.note("written: %s", path)
	}
	return nil
}

// documentOf reads the files in a migration's state directory. Only the plan is required: the
// other files are missing until their steps have run.
func (a *app) documentOf(m *config.Migration) (*report.Document, error) {
	dir := m.State.Dir
	plan, err := session.ReadPlan(dir)
	if err != nil {
		return nil, err
	}
	s := report.Sources{Plan: plan, Names: m.Names(nil), At: time.Now(), Tool: offsetmap.Tool{Name: program.Earlier, Version: version()}}
	if s.Journal, err = journal.NewFile(filepath.Join(dir, statedir.Journal)).Read(context.Background()); err != nil {
		return nil, err
	}
	proof, err := statedir.Read[migration.Proof](filepath.Join(dir, statedir.Proof), migration.ProofKind)
	if err != nil {
		return nil, err
	}
	if proof != nil && a.isOf(plan, proof.Plan, statedir.Proof) {
		s.Proof = proof
	}
	boundary, err := migration.ReadFailbackOffsets(filepath.Join(dir, statedir.Boundary))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err == nil && a.isOf(plan, boundary.Plan, statedir.Boundary) {
		s.Boundary = boundary
	}
	list, err := statedir.Read[migration.AcceptanceList](filepath.Join(dir, statedir.Acceptance), migration.AcceptanceListKind)
	if err != nil {
		return nil, err
	}
	if list != nil && a.isOf(plan, list.Plan, statedir.Acceptance) {
		s.Acceptance = list
	}
	kept, err := statedir.Read[preflight.Document](filepath.Join(dir, statedir.Preflight), preflight.DocumentKind)
	if err != nil {
		return nil, err
	}
	if kept != nil {
		s.Preflight = &report.Preflight{At: kept.CreatedAt, Report: preflight.Report{Rows: kept.Rows, Findings: kept.Findings, Results: kept.Results, Forecast: kept.Forecast, LatestStart: kept.LatestStart.Fact(), LatestRollback: kept.LatestRollback.Fact()}}
	}
	return report.New(s)
}

// isOf reports whether a file belongs to the plan. If not, it notes that the file is skipped.
// A replaced plan leaves such files.
func (a *app) isOf(plan *offsetmap.Plan, digest, name string) bool {
	if digest == plan.Digest {
		return true
	}
	a.note("left out: %s belongs to another plan, %s", name, digest)
	return false
}

// keepPreflight saves the check results next to the plan.
func keepPreflight(dir string, d preflight.Document) error {
	text, err := json.MarshalIndent(d, "", "  ")
	if err != nil {
		return err
	}
	return migration.WriteFile(filepath.Join(dir, statedir.Preflight), append(text, '\n'))
}

func (a *app) evidenceCommand() *cobra.Command {
	out := ""
	cmd := a.step("evidence", "Pack all files of the migration into one archive",
		`evidence packs the plan's files in state.dir into one archive: the plan, drafts,
positions, journal, offset backup, proof, acceptance list, rollback offsets, report and
earlier plans. It skips other files, and lists them. The savepoint is not packed; the plan
holds the SHA-256 of its files.

It writes state.dir/evidence.tar, or the file given by --out, and changes nothing else.
The same files always give the same archive. If a different archive exists at that path,
it is kept as evidence-DIGEST.tar.

evidence prints the archive's digest. Record it elsewhere, such as in a ticket, so that
audit can detect a substituted archive.`,
		"flinkmm2 audit state/evidence.tar --digest DIGEST",
		func(context.Context) error {
			m, err := config.Read(a.file)
			if err != nil {
				return err
			}
			a.read = m
			if out == "" {
				out = filepath.Join(m.State.Dir, statedir.Evidence)
			}
			return a.packEvidence(m.State.Dir, out)
		})
	cmd.Flags().StringVar(&out, "out", "", "the archive (default state.dir/evidence.tar)")
	return cmd
}

func (a *app) packEvidence(dir, out string) error {
	if _, err := session.ReadPlan(dir); err != nil { // says what to do when there is none
		return err
	}
	files, left, err := evidence.Collect(dir)
	if err != nil {
		return err
	}
	if there, err := os.Stat(out); err == nil {
		for _, f := range files {
			if packed, err := os.Stat(filepath.Join(dir, f.Name)); err == nil && os.SameFile(there, packed) {
				return usagef("--out: the archive would overwrite %s, which is one of the files to pack: choose another path", f.Name)
			}
		}
	}
	e, err := evidence.New(offsetmap.Tool{Name: program.Earlier, Version: version()}, files...)
	if err != nil {
		return err
	}
	var archive bytes.Buffer
	if err := e.Encode(&archive); err != nil {
		return err
	}
	if err := a.keepArchive(out, archive.Bytes()); err != nil {
		return err
	}
	if err := migration.WriteFile(out, archive.Bytes()); err != nil {
		return err
	}
	if err := a.printValue(e, func(w io.Writer) {
		line(w, "FILE", "ROLE", "BYTES", "SHA-256")
		for _, f := range e.Body.Files {
			line(w, f.Name, f.Role, f.Size, f.SHA256)
		}
		fmt.Fprintf(w, "\nplan     %s\nevidence %s\n", e.Body.Plan, e.Digest)
	}); err != nil {
		return err
	}
	for _, f := range left {
		a.note("left out: %s: %s", f.Name, f.Why)
	}
	a.note("written: %s", out)
	a.note("next: %s audit %s --digest %s", program.Name, escape.Argument(out), e.Digest)
	return nil
}

// keepArchive saves the file that a new archive is about to replace. Its digest may be recorded
// in a ticket, and its files cannot be packed again.
func (a *app) keepArchive(path string, next []byte) error {
	there, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !there.Mode().IsRegular() {
		return nil
	}
	before, err := userfile.Read(path, userfile.EvidenceArchive)
	if err != nil || bytes.Equal(before, next) {
		return err
	}
	what, id := "the previous file", statedir.Hash(before)
	if e, err := evidence.Read(bytes.NewReader(before)); err == nil {
		what, id = "the previous archive, evidence "+e.Digest+",", strings.TrimPrefix(e.Digest, "sha256:")[:len(id)]
	}
	ext := filepath.Ext(path)
	name := strings.TrimSuffix(path, ext) + "-" + id + ext
	if err := migration.WriteFile(name, before); err != nil {
		return err
	}
	a.note("%s is saved as %s", what, name)
	return nil
}

func (a *app) auditCommand() *cobra.Command {
	digest := ""
	cmd := a.step("audit FILE", "Check an evidence archive offline",
		`audit checks an archive that evidence packed. It checks that the journal is unmodified
and its operations are in a valid order. It checks that the positions, backup, requests,
start, proof, acceptance list, rollback offsets and report agree with the plan and with
each other. If a draft was approved, it checks that the approval covers the final plan. It
lists who did what, when, and with whose approval. The offsets and accept commands are
optional: if one was not run, its point is not-reached.

audit refuses an archive in which any byte was changed. With --digest, it also refuses any
archive other than the one whose digest you recorded. It cannot detect a wrong clock, or a
journal that was truncated before packing.

audit needs no migration file, contacts no cluster and writes nothing. It exits with status
0 if every step that the migration reached has evidence, 4 if the archive was changed or
its files contradict each other, and 8 if evidence is missing.`,
		"keep the archive until the rollback window and your own retention have passed", nil)
	cmd.Args = cobra.ExactArgs(1)
	cmd.Flags().StringVar(&digest, "digest", "", "the digest that evidence has printed")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		a.reached = true
		if a.file != "" {
			return usagef("audit reads only the archive: leave -f out")
		}
		return a.audit(args[0], digest)
	}
	return cmd
}

func (a *app) audit(path, digest string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	e, err := evidence.Read(f)
	_ = f.Close() // it was only read
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if digest != "" && digest != e.Digest {
		return fmt.Errorf("%s: %w: its digest is %s, and not %q", path, migration.ErrEvidence, e.Digest, digest)
	}
	report, verdict := e.Audit()
	if report == nil {
		return verdict
	}
	if err := a.printValue(report, func(w io.Writer) { auditTable(w, report) }); err != nil {
		return err
	}
	if digest == "" {
		a.note("to confirm that this is the original archive, add --digest with the digest that the evidence command printed")
	}
	return verdict
}

func auditTable(w io.Writer, r *evidence.AuditReport) {
	fmt.Fprintf(w, "evidence %s\nplan     %s of connector %s\n", r.Evidence, r.Plan, r.Connector)
	for _, p := range r.Points {
		fmt.Fprintf(w, "\n%s: %s: %s\n", p.ID, p.State, p.Title)
		for _, list := range []struct {
			mark  string
			texts []string
		}{{"  ", p.Evidence}, {"  not shown: ", p.Open}, {"  contradicted: ", p.Against}} {
			for _, text := range list.texts {
				line(w, list.mark+text)
			}
		}
	}
}
