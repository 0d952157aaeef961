package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
)

func (a *app) acceptCommand() *cobra.Command {
	between, proofPath := 10*time.Second, ""
	cmd := a.step("accept", "Check the acceptance criteria, to sign off the migration",
		`accept checks a started migration against the acceptance criteria: all offsets were
imported and read back, copying began at the cutover offsets, no record is missing, the
connector is running and caught up, it is the only writer, the image is the agreed one, a
restart was survived, there are no companion connectors, nothing but records is
synchronized, and topics and records are as before.

cutover does not restart the workers. After it, prove a restart with watch --mark-restart
and watch --after-restart, or attest one.

Each criterion is shown (by an observation), attested (by you, under acceptance in the
migration file), or not proven. This command does not waive findings: the accept section
of the migration file does that.

accept first compares the records that are not verified yet, and signs off no problem that
status shows. It samples the connector twice, --between apart, and reads the proofs from watch
and watch --after-restart (proof.json, restart-proof.json). It compares topic configs, ACLs,
groups and MirrorMaker's own topics with the state that the start command recorded in the
journal.

It writes state.dir/acceptance.json, and its progress to the state topic. It exits with
status 8 if any criterion is not proven, and its last lines say what to do.`,
		"{program} -f migration.yaml report",
		func(ctx context.Context) error { return a.accept(ctx, between, proofPath) })
	cmd.Flags().DurationVar(&between, "between", between, "the time between the two samples of the connector")
	cmd.Flags().StringVar(&proofPath, "proof", "", "use this proof instead of state.dir/proof.json; merge shard proofs first with proof merge")
	return cmd
}

func (a *app) accept(ctx context.Context, between time.Duration, proofPath string) error {
	return a.inSession(func(ctx context.Context, s *session.Session) (err error) {
		request := migration.AcceptanceRequest{Between: between}
		if proofPath != "" {
			if request.Proof, err = migration.ReadProof(proofPath); err != nil {
				return err
			}
		}
		list, verdict := workspaceOf(s).Accept(ctx, request)
		if list == nil {
			return verdict
		}
		if err := printAs(a, list, acceptanceTable); err != nil {
			return err
		}
		if verdict == nil {
			a.next("report")
		}
		if !errors.Is(verdict, migration.ErrNotProven) {
			return verdict
		}
		return notSignedOff(list, verdict)
	})(ctx)
}

// notProven returns the criteria that are not proven.
func notProven(list *migration.AcceptanceList) []migration.Criterion {
	return collect.Without(list.Points, func(p migration.Criterion) bool { return p.State != migration.NotProven })
}

// remainingSteps says what each open criterion needs.
func remainingSteps(list *migration.AcceptanceList, verdict error) string {
	var steps, attestations strings.Builder
	for _, p := range notProven(list) {
		fmt.Fprintf(&steps, "\n  %s: %s\n    -> %s", p.ID, escape.Line(p.Open[0]), escape.Line(p.Next))
		if attestationHelps(p.ID, list, verdict) {
			fmt.Fprintf(&attestations, "\n  %s: {value: \"\", by: \"\", reason: \"\"}", p.ID)
		}
	}
	if attestations.Len() > 0 {
		steps.WriteString("\nto attest a criterion, add its line under acceptance and fill it in:\nacceptance:" + attestations.String())
	}
	return steps.String()
}

// attestationHelps reports whether an attestation is the way to settle an open criterion.
func attestationHelps(id migration.AcceptanceID, list *migration.AcceptanceList, verdict error) bool {
	switch id {
	case migration.AcceptOneWriter: // otherwise a proof is missing, or the old job must be stopped
		return list.OtherWriterRecords > 0 && !errors.Is(verdict, migration.ErrDisrupted)
	case migration.AcceptFirstRecord: // otherwise the verdict names the step that the proof needs
		return hint.Of(verdict).Next.IsZero()
	default:
		return id.Attestable()
	}
}

// notSignedOff words the verdict about a list with open criteria. Its next step is the missing command,
// or the attestations to add.
func notSignedOff(list *migration.AcceptanceList, verdict error) error {
	open := notProven(list)
	isOpen := map[migration.AcceptanceID]bool{}
	var attestable []string
	for _, p := range open {
		isOpen[p.ID] = true
		if p.ID.Attestable() {
			attestable = append(attestable, string(p.ID))
		}
	}
	err := fmt.Errorf("accept: %w: %d of %d criteria", migration.ErrNotProven, len(open), len(list.Points))
	if n := list.OtherWriterRecords; n > 0 && isOpen[migration.AcceptOneWriter] {
		err = fmt.Errorf("%w; %s", err, migration.Limit{Kind: migration.LimitOtherWriter, Count: n})
	}
	disrupted := errors.Is(verdict, migration.ErrDisrupted)
	// Without a proof of every record, most criteria are open for that one reason, which the next step names.
	if disrupted || !isOpen[migration.AcceptNothingMissing] {
		err = fmt.Errorf("%w%s", err, remainingSteps(list, verdict))
	}
	switch next := hint.Of(verdict).Next; {
	case !next.IsZero():
		return hint.Next(err, "%s", next)
	case open[0].ID == migration.AcceptImported && len(open[0].Evidence) == 0:
		return notStarted(err)
	case isOpen[migration.AcceptNothingMissing], isOpen[migration.AcceptRunning], isOpen[migration.AcceptOneWriter]:
		return hint.Next(err, "{run:watch --until caught-up}")
	case len(open) == 1 && isOpen[migration.AcceptRestart]:
		return hint.Next(err, "{run:watch --mark-restart}, then restart the workers and run watch --after-restart; "+
			"or attest the restart under acceptance.restart")
	case len(attestable) == len(open):
		return hint.Next(err, "{run:accept}, after you attest these criteria under acceptance in {file}: %s", strings.Join(attestable, ", "))
	default:
		return hint.Next(err, "{run:accept}, after you do the next steps listed above")
	}
}

func acceptanceTable(w io.Writer, list *migration.AcceptanceList) {
	criteriaTable(w, list.Points)
	fmt.Fprintf(w, "\n%d of %d criteria are shown or attested\nplan %s\n", len(list.Points)-len(notProven(list)), len(list.Points), list.Plan)
}

func criteriaTable(w io.Writer, criteria []migration.Criterion) {
	tables.Line(w, "STATE", "CRITERION", "WHAT")
	for _, c := range criteria {
		tables.Line(w, c.State, c.ID, c.Title)
		tables.Lines(w, "\t\tseen: ", c.Evidence)
		tables.Lines(w, "\t\topen: ", c.Open)
		if a := c.Attested; a != nil {
			tables.Line(w, "", "", fmt.Sprintf("attested by %s: %s (%s)", a.By, a.Value, a.Reason))
		}
		if c.Next != "" {
			tables.Line(w, "", "", "next: "+c.Next)
		}
	}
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
hold 100,000 partitions. After the start, report also reads the status, and says so if
that has a problem or cannot be read. It changes nothing else. It skips, with a note,
any proof, acceptance list or rollback offsets of an earlier plan.

If -f is a directory of migrations, report writes the report of each one that has a plan.
It also writes state/index.html in that directory, with the overview that status prints
and a link to each report. For that page, it reads the servers as status does.`,
		"open report.html; before the start, give it to the person who approves the plan",
		func(ctx context.Context) error {
			if a.isSet && out == "" {
				return a.writeReports(ctx)
			}
			return a.writeReport(out)
		})
	cmd.Flags().StringVar(&out, "out", "", "the directory for the three files (default state.dir); only for one migration")
	return cmd
}

func (a *app) writeReports(ctx context.Context) error {
	results, verdict := a.set().Report(ctx)
	err := a.printValue(documentsOf(a, results), func(w io.Writer) { explainEach(a, w, results) })
	return cmp.Or(err, verdict)
}

func (a *app) writeReport(out string) error {
	s, err := a.openFiles()
	if err != nil {
		return err
	}
	d, err := workspaceOf(s).Report(out)
	if err != nil {
		return err
	}
	encode := func() ([]byte, error) {
		var document bytes.Buffer
		err := d.WriteJSON(&document)
		return document.Bytes(), err
	}
	return a.print(encode, textf("%s\nplan %s\n", escape.Line(d.Summary), d.Plan.Digest))
}

func (a *app) evidenceCommand() *cobra.Command {
	out := ""
	cmd := a.step("evidence", "Pack all files of the migration into one archive",
		`evidence packs the plan's files in state.dir into one archive: the plan, drafts,
positions, journal, offset backup, proof, acceptance list, rollback offsets, report and
earlier plans. It skips other files, and lists them. The savepoint is not packed; the plan
holds the SHA-256 of its files. If the status shows a problem of the copy, the archive
has that status too, and does not pass the audit.

It writes state.dir/evidence.tar, or the file given by --out, and changes nothing else.
The same files always give the same archive. If a different archive exists at that path,
it is kept as evidence-DIGEST.tar.

evidence prints the archive's digest. Record it elsewhere, such as in a ticket, so that
audit can detect a substituted archive.`,
		"{program} audit state/evidence.tar --digest DIGEST",
		func(context.Context) error { return a.packEvidence(out) })
	cmd.Flags().StringVar(&out, "out", "", "the archive (default state.dir/evidence.tar)")
	return cmd
}

func (a *app) packEvidence(out string) error {
	s, err := a.openFiles()
	if err != nil {
		return err
	}
	e, err := workspaceOf(s).Evidence(out)
	if err != nil {
		return err
	}
	if err := printAs(a, e, evidenceTable); err != nil {
		return err
	}
	a.note("next: %s", hint.Step{"audit", cmp.Or(out, s.PathOf(statedir.Evidence)), "--digest", e.Digest})
	return nil
}

func evidenceTable(w io.Writer, b *evidence.Bundle) {
	tables.Line(w, "FILE", "ROLE", "BYTES", "SHA-256")
	for _, f := range b.Body.Files {
		tables.Line(w, f.Name, f.Role, f.Size, f.SHA256)
	}
	fmt.Fprintf(w, "\nplan     %s\nevidence %s\n", b.Body.Plan, b.Digest)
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
		"keep the archive until the rollback window and your own retention have passed",
		func(context.Context) error { return a.audit(a.args[0], digest) })
	cmd.Args = cobra.ExactArgs(1)
	cmd.Flags().StringVar(&digest, "digest", "", "the digest that evidence has printed")
	return cmd
}

func (a *app) audit(path, digest string) error {
	a.ignoreExportedFile()
	if a.file != "" {
		return hint.Usagef("audit reads only the archive: leave -f out")
	}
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
	if err := printAs(a, report, auditTable); err != nil {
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
		tables.Lines(w, "  ", p.Evidence)
		tables.Lines(w, "  not shown: ", p.Open)
		tables.Lines(w, "  contradicted: ", p.Against)
	}
}
