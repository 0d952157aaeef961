package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/osuser"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// handBack holds the flags that return the topics to Flink, and the operator's attestation that
// Flink has stopped. The attestation is a flag, not a field of migration.yaml, so that an old
// one cannot be reused by accident.
type handBack struct {
	group, flinkStopped, by, reason string
	savepoint, from                 string // directories
	withoutCommittables             bool
	form                            string
	choices                         bool
	cmd                             *cobra.Command
}

func (h *handBack) flags(cmd *cobra.Command) {
	h.cmd = cmd
	f := cmd.Flags()
	f.StringVar(&h.group, "commit-group", "", "commit the rollback offsets to this consumer group, the group.id that Flink will have")
	f.StringVar(&h.savepoint, "rewrite-savepoint", "", "write a copy of the savepoint with the rollback offsets into this directory, which must not exist")
	f.StringVar(&h.from, "from", "", "the directory of the plan's savepoint, if it differs from the one in migration.yaml")
	f.BoolVar(&h.withoutCommittables, "without-committables", false, "omit the sink's prepared transactions from the new savepoint, if their transactional ids have expired")
	f.StringVar(&h.form, "form", "", "print the rollback offsets as starting offsets: initializer (Java, KafkaSource), legacy (Java, FlinkKafkaConsumer) or sql; or old-savepoint, to restore the plan's savepoint")
	f.BoolVar(&h.choices, "choices", false, "only count the records that each rollback method would duplicate and lose; safe at any time")
	f.StringVar(&h.flinkStopped, "flink-stopped", "", "attest how Flink ended: stopped-with-savepoint, canceled or failed")
	f.StringVar(&h.reason, "reason", "", "how you know that the job ended that way and is not running now")
	f.StringVar(&h.by, "by", osuser.Name(), "who attests it")
}

// check refuses several rollback methods at once, and flags that need a method when none is given.
func (h *handBack) check() error {
	group, savepoint := h.cmd.Flags().Changed("commit-group"), h.cmd.Flags().Changed("rewrite-savepoint")
	form := h.cmd.Flags().Changed("form")
	if h.cmd.Flags().Changed("from") && !savepoint && h.form != string(journal.FormOldSavepoint) {
		return usagef("--from only applies when a savepoint is rewritten or restored: add --rewrite-savepoint FOLDER or --form %s, or leave --from out", journal.FormOldSavepoint)
	}
	if h.cmd.Flags().Changed("without-committables") && !savepoint {
		return usagef("--without-committables only applies when a savepoint is rewritten: add --rewrite-savepoint FOLDER, or leave the flag out")
	}
	switch {
	case h.choices && (group || savepoint || form):
		return usagef("--choices changes nothing, so it cannot be combined with --commit-group, --rewrite-savepoint or --form")
	case group && savepoint, group && form, savepoint && form:
		return usagef("--commit-group, --rewrite-savepoint and --form are alternative rollback methods: give only one")
	case form:
		if !slices.Contains(theForms, h.form) {
			return usagef("--form %s: want one of %s", escape.Argument(h.form), strings.Join(theForms, ", "))
		}
		return nil
	case group:
		if err := migration.CheckGroup(h.group); err != nil {
			return usagef("--commit-group: %w", err)
		}
		return nil
	case savepoint:
		return h.checkFolders()
	}
	for _, name := range []string{"flink-stopped", "reason", "by"} {
		if h.cmd.Flags().Changed(name) {
			return usagef("--%s only applies when the topics return to Flink: add --commit-group GROUP, --rewrite-savepoint FOLDER or --form FORM, or leave the flag out", name)
		}
	}
	return nil
}

func (h *handBack) request(s *session.Session) migration.GroupFailback {
	return migration.GroupFailback{Group: h.group, FlinkStopped: h.attested(), Acceptances: s.Accepted(config.OfRollback)}
}

// attested returns the attestation, or nil if none was given.
func (h *handBack) attested() *offsetmap.Attestation[offsetmap.FlinkEnd] {
	if h.flinkStopped == "" {
		return nil
	}
	return offsetmap.Attest(offsetmap.FlinkEnd(h.flinkStopped), h.by, h.reason)
}

// args are the arguments of the same command.
func (h *handBack) args() []string {
	return []string{"rollback", "--commit-group", h.group, "--flink-stopped", h.flinkStopped, "--reason", h.reason, "--by", h.by}
}

// handBack commits the rollback offsets to a group. Checks that need no cluster run first,
// before the rollback changes anything.
func (a *app) handBack(ctx context.Context, s *session.Session, plan *offsetmap.Plan, to handBack) error {
	request := to.request(s)
	if err := request.Check(); err != nil {
		return &hintedError{Err: fmt.Errorf("rollback refused, nothing was changed: %w", err), Next: to.asked()}
	}
	boundary, err := a.boundaryOf(ctx, s, plan)
	if err != nil {
		return err
	}
	if boundary == nil {
		return &blockedError{Err: fmt.Errorf("the rollback is done, and nothing was committed to group %s: the connector never ran, so there are no rollback offsets; start Flink from its savepoint, and not from its group", to.group)}
	}
	committed, err := s.Steps.CommitBoundary(ctx, plan, boundary, request)
	if err != nil {
		return handBackAgain(s, err, to.args())
	}
	return a.printValue(committed, func(w io.Writer) { handBackTable(w, committed, a.twoWouldWrite(plan, committed.ResumePending)) })
}

// handBackAgain adds a hint to a failback error: when to repeat the command with these arguments.
func handBackAgain(s *session.Session, err error, args []string) error {
	switch {
	case errors.Is(err, migration.ErrOutcomeUnknown), errors.Is(err, migration.ErrNotJournaled): // a retry reads back first, and sends only what is missing
		return &hintedError{Err: err, Next: args}
	case errors.Is(err, migration.ErrPartlyCommitted):
		return &hintedError{Err: err, Next: args, When: ", when the brokers accept the remaining partitions; do not start Flink before that"}
	case errors.Is(err, migration.ErrConflict):
		return &hintedError{Err: err, Next: args, When: ", after you check " + filepath.Join(s.Dir, statedir.Journal) + " to see who else is working on this migration"}
	case errors.Is(err, migration.ErrNotKnown):
		return &hintedError{Err: err, Next: args, When: ", after you fix the cause of the failed read"}
	default:
		return err
	}
}

// boundaryOf returns the rollback offsets that an earlier rollback of the plan wrote, which the
// operator may have reviewed. If there are none, it rolls back now. It returns nil if the
// connector was never started.
func (a *app) boundaryOf(ctx context.Context, s *session.Session, plan *offsetmap.Plan) (*migration.FailbackOffsets, error) {
	path := filepath.Join(s.Dir, statedir.Boundary)
	if _, err := boundaryBefore(path, plan); err != nil {
		return nil, err
	}
	written, err := migration.ReadFailbackOffsets(path)
	switch {
	case err == nil && written.Plan == plan.Digest:
		a.note("using the rollback offsets in %s", path)
		return written, nil
	case err == nil:
		a.note("ignoring %s, which belongs to plan %s", path, written.Plan)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, &hintedError{Err: fmt.Errorf("nothing was changed: %w", err), Next: []string{"rollback"}, When: ", which writes the rollback offsets again; then repeat this command"}
	}
	quiet := *a // stdout gets only the commit's document
	quiet.out = io.Discard
	back, err := quiet.rollback(ctx, s, plan)
	if err != nil {
		return nil, err
	}
	if back.Boundary == nil { // a later rollback will have no offsets either
		return nil, a.printValue(back, func(w io.Writer) { a.rollbackTable(w, s, plan, back) })
	}
	a.note("rolled back: connector %s is STOPPED and was not deleted", plan.Body.Connector.Name)
	return back.Boundary, nil
}

func handBackTable(w io.Writer, c *migration.CommittedBoundary, last string) {
	how := "committed and read back"
	if !c.Written {
		how = "already committed by an earlier run"
	}
	fmt.Fprintf(w, "group %s holds the rollback offsets (C') for %d partitions, %s\n\n", c.Group, len(c.Partitions), how)
	line(w, "PARTITION", "C'", "BEFORE")
	for _, p := range c.Partitions {
		line(w, p.TopicPartition, p.Next, dash(p.Before))
	}
	fmt.Fprintln(w)
	for _, f := range c.Findings {
		fmt.Fprintln(w, f)
	}
	fmt.Fprintf(w, "Flink %s, attested by %s: %s\n%s\n", c.FlinkStopped.Value, escape.Line(c.FlinkStopped.By), escape.Line(c.FlinkStopped.Reason), expiryText(c.Expiry))
	fmt.Fprintf(w, `
in Flink, start the job without a savepoint, with group.id %s, and
  - DataStream: OffsetsInitializer.committedOffsets(), without a reset strategy,
    so that a partition without an offset fails the job and none is skipped
  - SQL: 'scan.startup.mode' = 'group-offsets'
  - FlinkKafkaConsumer: setStartFromGroupOffsets(), and the property
    auto.offset.reset=none; the default would skip to the latest record
restored state overrides a group's offsets: a job that restores a savepoint resumes
at the cutover offsets, and duplicates everything copied since
%s
`, c.Group, last)
}

// twoWouldWrite says what to do with the connector before Flink runs.
func (a *app) twoWouldWrite(plan *offsetmap.Plan, pending bool) string {
	switch name := plan.Body.Connector.Name; {
	case pending:
		return a.pendingText()
	case len(plan.Body.Earlier) > 0:
		return fmt.Sprintf("do not resume connector %s by hand, or it and Flink would both write to the target; resume earlier waves with the widen and continue commands", name)
	default:
		return fmt.Sprintf("leave connector %s STOPPED, or it and Flink would both write to the target", name)
	}
}

// pendingText warns that a resume request may still reach the connector.
func (a *app) pendingText() string {
	return `a resume request was sent, and its outcome is unknown. If it still reaches the worker,
the connector will run at the same time as Flink. After you give the rollback offsets to Flink,
and before you start the job, delete the connector (its offsets are kept):
    curl -X DELETE ` + escape.Argument(a.read.ConnectorURL())
}

func expiryText(e migration.OffsetExpiry) string {
	if e.Earliest == nil {
		return "the expiry time of these offsets is not known: " + e.Unknown
	}
	return fmt.Sprintf("these offsets may expire at %s (offsets.retention.minutes = %d): start Flink before then", e.Earliest, *e.RetentionMinutes)
}

// theEnds lists the values of --flink-stopped.
const theEnds = string(offsetmap.StoppedWithSavepoint + "|" + offsetmap.Canceled + "|" + offsetmap.Failed)

// asked returns the arguments of the same command, with placeholders for missing values.
func (h *handBack) asked() []string {
	return append([]string{"rollback", "--commit-group", h.group}, h.word()...)
}

// word returns the attestation flags, with placeholders for missing values.
func (h *handBack) word() []string {
	end := h.flinkStopped
	if !slices.Contains(strings.Split(theEnds, "|"), end) {
		end = theEnds
	}
	args := []string{"--flink-stopped", end, "--reason", cmp.Or(strings.TrimSpace(h.reason), "TEXT")}
	if h.cmd != nil && h.cmd.Flags().Changed("by") {
		args = append(args, "--by", cmp.Or(strings.TrimSpace(h.by), "NAME"))
	}
	return args
}

// handBackArgs returns the arguments of the command that commits C', with placeholders for the
// operator to fill in.
func (a *app) handBackArgs(s *session.Session) []string {
	to := handBack{group: cmp.Or(s.Positions.Group, "GROUP")}
	return to.asked()
}

func (a *app) handBackCommand(s *session.Session) string { return a.command(a.handBackArgs(s)...) }

// theForms lists the values of --form.
var theForms = []string{string(journal.FormInitializer), string(journal.FormLegacy), string(journal.FormSQL), string(journal.FormOldSavepoint)}

// askedForForm returns the arguments of the same command, with placeholders for missing values.
func (h *handBack) askedForForm() []string {
	args := []string{"rollback", "--form", h.form}
	if h.from != "" {
		args = append(args, "--from", h.from)
	}
	return append(args, h.word()...)
}

// formArgs returns the arguments of the command that prints C' in the given form.
func formArgs() []string {
	h := handBack{form: strings.Join(theForms, "|")}
	return h.askedForForm()
}

// handedForm is the result of a failback, with the text to give to Flink.
type handedForm struct {
	*migration.FailbackResult
	// Text is Java or SQL; empty for the old savepoint.
	Text string `json:"text"`
}

// handForm prints the offsets at which Flink resumes. Checks that need no cluster run first,
// before the rollback changes anything.
func (a *app) handForm(ctx context.Context, s *session.Session, plan *offsetmap.Plan, to handBack) error {
	request := migration.Failback{Form: journal.FailbackMode(to.form), FlinkStopped: to.attested(), Acceptances: s.Accepted(config.OfRollback)}
	if err := request.Check(); err != nil {
		return &hintedError{Err: fmt.Errorf("rollback refused, nothing was changed: %w", err), Next: to.askedForForm()}
	}
	if request.Form == journal.FormOldSavepoint {
		if plan.Body.Savepoint == nil {
			return to.groupInstead(plan)
		}
		// Read it before the rollback. If that fails, the library reports a finding.
		snapshot, err := session.ReadSavepoint(ctx, cmp.Or(to.from, s.Positions.Savepoint, plannedSavepoint(plan)), s.Positions.PathMap, "", flinkstate.WithSinkFiles())
		if err != nil {
			a.note("the savepoint of the plan could not be read: %v", err)
		}
		request.Savepoint, request.Cluster = snapshot, s.Positions.Cluster
	}
	boundary, err := a.boundaryFor(ctx, s, plan, to)
	if err != nil {
		return err
	}
	if boundary == nil && request.Form != journal.FormOldSavepoint {
		return &blockedError{Err: errors.New("the rollback is done, and there are no starting offsets: the connector never ran, so there are no rollback offsets; start Flink from its savepoint")}
	}
	out, err := s.Steps.Failback(ctx, plan, boundary, request)
	if err != nil {
		return handBackAgain(s, err, to.askedForForm())
	}
	handed := handedForm{FailbackResult: out}
	if handed.Text, err = startText(boundary, request.Form); err != nil {
		return err
	}
	for _, f := range out.Findings {
		a.note("%s", f)
	}
	if err := a.printValue(handed, func(w io.Writer) { handedFormTable(w, handed) }); err != nil {
		return err
	}
	a.note("%s", howToGoOn(handed, plan, boundary, a.twoWouldWrite(plan, out.ResumePending)))
	return nil
}

// boundaryFor is like boundaryOf, except for the old savepoint. That form needs no rollback
// offsets, and needs a rollback only if none was begun.
func (a *app) boundaryFor(ctx context.Context, s *session.Session, plan *offsetmap.Plan, to handBack) (*migration.FailbackOffsets, error) {
	if journal.FailbackMode(to.form) != journal.FormOldSavepoint {
		return a.boundaryOf(ctx, s, plan)
	}
	entries, err := journal.NewFile(filepath.Join(s.Dir, statedir.Journal)).Read(ctx)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(entries, func(e journal.Entry) bool { return e.Plan == plan.Digest && e.Act == "rollback" }) {
		return nil, nil
	}
	quiet := *a
	quiet.out = io.Discard
	_, err = quiet.rollback(ctx, s, plan)
	return nil, err
}

func startText(b *migration.FailbackOffsets, form journal.FailbackMode) (string, error) {
	var out strings.Builder
	switch form {
	case journal.FormInitializer:
		return textFrom(&out, b.OffsetsInitializer(&out))
	case journal.FormLegacy:
		return textFrom(&out, b.LegacyOffsets(&out))
	case journal.FormSQL:
		for _, topic := range b.Topics() {
			options, err := b.TableOptions(topic)
			if err != nil {
				return "", err
			}
			out.WriteString(options)
		}
	}
	return out.String(), nil
}

func textFrom(out *strings.Builder, err error) (string, error) { return out.String(), err }

func handedFormTable(w io.Writer, h handedForm) {
	if h.Form != journal.FormOldSavepoint {
		fmt.Fprint(w, h.Text)
		return
	}
	line(w, "PARTITION", "C")
	for _, p := range h.Partitions {
		line(w, p.TopicPartition, p.Next)
	}
}

// howToGoOn says how to use the printed offsets in Flink.
func howToGoOn(h handedForm, plan *offsetmap.Plan, b *migration.FailbackOffsets, last string) string {
	out := fmt.Sprintf("recorded in the journal at %s; Flink %s, attested by %s: %s\n", h.Since, h.FlinkStopped.Value, escape.Line(h.FlinkStopped.By), escape.Line(h.FlinkStopped.Reason))
	switch h.Form {
	case journal.FormInitializer:
		out += `save the printed code as FlinkMM2Boundary.java, and give the job's KafkaSource
setStartingOffsets(FlinkMM2Boundary.offsets()); start the job without a savepoint,
because restored state overrides starting offsets`
	case journal.FormLegacy:
		out += `save the printed code as FlinkMM2Boundary.java, and give the job's FlinkKafkaConsumer
setStartFromSpecificOffsets(FlinkMM2Boundary.next()) and the property
auto.offset.reset=none (by default, a partition whose offset has expired skips to the
latest record); start the job without a savepoint, because restored state overrides
starting offsets`
	case journal.FormSQL:
		out += `in Flink, define one table for each topic, WITH the options printed for that topic;
start the job without a savepoint, because restored state overrides these options`
		if topics := b.Topics(); len(topics) > 1 {
			out += fmt.Sprintf("\na single table that reads %s cannot use these options: split it, or use --form initializer", strings.Join(topics, ", "))
		}
	case journal.FormOldSavepoint:
		out += fmt.Sprintf("in Flink, restore the job from %s: everything copied since C will be duplicated\n", escape.Argument(savepointOf(plan))) +
			"no new plan can be made from that savepoint or an older one"
	}
	return out + "\n" + last
}
