package migration

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// record journals a read-only operation and its outcome err. It returns err, joined with
// any error from the journal.
func (m *Migration) record(ctx context.Context, e journal.Entry, err error) error {
	e.Phase = journal.PhaseDone
	if err != nil {
		e.Phase, e.Detail = journal.PhaseFailed, cmp.Or(e.Detail, err.Error())
	}
	// Record the outcome even if the caller has canceled.
	if lost := m.journal(context.WithoutCancel(ctx), e); lost != nil {
		return errors.Join(err, fmt.Errorf("%s has ended, but %w: %w", e.Act, ErrNotJournaled, lost))
	}
	return err
}

// RecordPositions records in the journal that the Flink job's offsets were read, with the
// SHA-256 of file. It returns an error if file is not a [Positions] file.
func (m *Migration) RecordPositions(ctx context.Context, file []byte) error {
	var head struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
	}
	if err := json.Unmarshal(file, &head); err != nil {
		return fmt.Errorf("record positions: %w", err)
	}
	if head.APIVersion != offsetmap.APIVersion || head.Kind != PositionsKind {
		return fmt.Errorf("record positions: the file is a %q of %q, want a %s of %s", head.Kind, head.APIVersion, PositionsKind, offsetmap.APIVersion)
	}
	return m.record(ctx, journal.Entry{Act: journal.OpPositions, File: jsonfile.Sum(file)}, nil)
}

// request describes a Connect request about the connector, for the journal.
func (m *Migration) request(method, below string) *journal.Request {
	return &journal.Request{Method: method, Path: "/connectors/" + url.PathEscape(m.connector) + below}
}

// readJournal returns the view of the journal for the connector. See [history.View.Err] for a failure.
func (m *Migration) readJournal(ctx context.Context) *history.View {
	return history.Read(ctx, m.journalStore, m.connector)
}

// proofEntry is the journal entry of a proof. The proof may supersede the given earlier
// proofs. The ids are those of the topics with added partitions when they were compared.
func proofEntry(p *Proof, earlier []journal.Entry, ids map[string]offsetmap.TopicID) (journal.Entry, error) {
	text, err := p.Encode()
	if err != nil {
		return journal.Entry{}, err
	}
	e := journal.Entry{Act: journal.OpWatch, Plan: p.Plan, Outcome: p.Outcome, File: jsonfile.Sum(text)}
	e.Detail = fmt.Sprintf("%s: %d of %d records copied; %d missing, %d altered, %d out of order, %d early, %d pending, %d repeated, %d foreign, %d unprovable",
		p.Outcome, p.Copied, p.Records, p.Missing, p.Altered, p.OutOfOrder, p.Early, p.Pending, p.Repeated, p.Foreign, p.Unprovable)
	e.Foreign, e.Limited = p.unexpectedForeign(), !p.ReachesEnd()
	e.Disruptions = p.Disruptions.causes()
	for _, d := range p.Disruptions {
		e.Detail += "; " + d.Detail
	}
	if p.Shard != nil {
		e.Shard = p.Shard.String()
	}
	for _, one := range p.Partitions {
		end := journal.PartitionEnd{TopicPartition: one.TopicPartition, End: one.End}
		switch one.Outcome {
		case string(proof.PartitionFailed), string(proof.PartitionWithoutRecords):
			e.Faults = append(e.Faults, end)
		case string(proof.PartitionUnprovable):
			e.Unprovable = append(e.Unprovable, end)
		}
		if one.Added {
			added := journal.AddedPartition{TopicPartition: one.TopicPartition, TopicID: ids[one.Topic]}
			if p.lacksNothing() {
				added.Proven = one.End
			}
			e.Added = append(e.Added, added)
		}
	}
	if !history.FoundEveryRecord(p.Outcome) {
		return e, nil
	}
	e.Duplicates = p.Repeated
	for _, f := range earlier {
		if p.supersedes(f) {
			e.Supersedes = append(e.Supersedes, f.File)
		}
	}
	return e, nil
}

// lacksNothing reports whether a proof has compared its partitions to their ends, and has found all their records, if they have any.
func (p *Proof) lacksNothing() bool {
	return p.ReachesEnd() && (history.FoundEveryRecord(p.Outcome) || p.Outcome == history.OutcomeNothingToCopy)
}

// isComplete reports whether a proof has found every record of every partition.
func (p *Proof) isComplete() bool {
	return history.FoundEveryRecord(p.Outcome) && p.Shard == nil && p.ReachesEnd()
}

// supersedes reports whether a proof that found every record has compared everything in
// which an earlier proof found a fault or unprovable records.
func (p *Proof) supersedes(failed journal.Entry) bool {
	if !p.ReachesEnd() {
		return false
	}
	faults := slices.Concat(failed.Faults, failed.Unprovable)
	if len(faults) == 0 { // older journals do not name the partitions
		return p.Shard == nil
	}
	return !slices.ContainsFunc(faults, func(fault journal.PartitionEnd) bool {
		one, compared := p.Partition(fault.TopicPartition)
		return !compared || one.End.Compare(fault.End) < 0
	})
}

// stamp sets the fields common to all entries. The time has microsecond precision, which
// databases can store.
func (m *Migration) stamp(e journal.Entry) journal.Entry {
	e.At, e.Connector, e.By, e.Host, e.Job = m.now().UTC().Truncate(time.Microsecond), m.connector, m.actor, m.host, m.job
	e.Tool = new(m.tool)
	return e
}

// perform journals the intent e, performs the operation, and journals its outcome, which may
// be unknown.
func (m *Migration) perform(ctx context.Context, e journal.Entry, do func(context.Context) error) error {
	return m.performAfter(ctx, -1, e, do)
}

// performAfter is perform for an operation that was validated when the journal had the given number
// of entries. Among concurrent processes, only the first to write its intent proceeds.
func (m *Migration) performAfter(ctx context.Context, entries int, e journal.Entry, do func(context.Context) error) error {
	ctx, release, err := m.lock(ctx)
	if err != nil {
		return err
	}
	defer release()
	if err := m.recordIntent(ctx, entries, e); err != nil {
		return err
	}
	err = do(ctx)
	return errors.Join(err, m.journalEnd(ctx, outcomeOf(e, err)))
}

// recordIntent is the first half of performAfter. Unless it fails, the caller, who holds the locks, must
// perform the operation and journal its outcome.
func (m *Migration) recordIntent(ctx context.Context, entries int, e journal.Entry) error {
	e.Phase = journal.PhaseBegin
	begin := m.stamp(e)
	before, err := m.journalStore.Read(ctx)
	if err != nil {
		return err
	}
	had := len(before)
	// Check before appending too, so that a late process does not write an entry that would
	// make others conflict.
	if err := checkNoConflict(before, entries, begin); err != nil {
		return err
	}
	if err := m.appendEntry(ctx, begin); err != nil {
		return err
	}
	err = m.checkIntentIsFirst(ctx, had, entries, begin)
	if err == nil {
		err = m.checkLocksHeld(ctx)
	}
	if err == nil && e.Act == journal.OpResume {
		err = ctx.Err()
	}
	if err == nil {
		m.log.InfoContext(ctx, LogAct, "name", e.Act, "connector", m.connector, "plan", e.Plan, "detail", e.Detail)
		return nil
	}
	end := outcomeOf(e, err)
	if e.Act == journal.OpResume { // it was never sent, even if it was canceled, so the old job may be restarted
		end.Phase = journal.PhaseFailed
	}
	return errors.Join(err, m.journalEnd(ctx, end))
}

// outcomeOf returns the entry that ends an intent whose operation has returned err.
func outcomeOf(intent journal.Entry, err error) journal.Entry {
	e := intent
	e.Phase, e.Request, e.From, e.Settled = journal.PhaseDone, nil, nil, nil
	if err != nil {
		e.Phase, e.Detail = journal.PhaseFailed, err.Error()
		if isOutcomeUnknown(err) {
			e.Phase = journal.PhaseUnknown
		}
	}
	return e
}

// checkIntentIsFirst checks that the intent was appended after the first had entries, and that no
// conflicting entry precedes it.
func (m *Migration) checkIntentIsFirst(ctx context.Context, had, entries int, intent journal.Entry) error {
	all, err := m.journalStore.Read(ctx)
	if err != nil {
		return err
	}
	place, err := indexOfAppended(intent, entriesAfter(all, had))
	if err != nil {
		return err
	}
	return checkNoConflict(all[:had+place], entries, intent)
}

// checkNoConflict returns ErrConflict if another operation began after the given number of entries.
func checkNoConflict(all []journal.Entry, entries int, intent journal.Entry) error {
	if entries >= 0 && history.Of(entriesAfter(all, entries), intent.Connector).Conflicts() {
		return ErrConflict
	}
	return nil
}

func isOutcomeUnknown(err error) bool {
	if _, sent := errors.AsType[*sentError](err); sent {
		return true
	}
	return errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, connectrest.ErrOutcomeUnknown) || errors.Is(err, connectrest.ErrReadBack) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// journal stamps and appends an entry, and reads it back because later steps depend on it.
// A read error is ignored: the entry is durable, and later steps refuse an unreadable journal.
func (m *Migration) journal(ctx context.Context, e journal.Entry) error {
	e = m.stamp(e)
	before, unread := m.journalStore.Read(ctx)
	entries := len(before)
	if err := m.appendEntry(ctx, e); err != nil {
		return err
	}
	if all, err := m.journalStore.Read(ctx); err == nil && unread == nil {
		_, err := indexOfAppended(e, entriesAfter(all, entries))
		return err
	}
	return nil
}

// entriesAfter returns the entries after the given number of entries.
func entriesAfter(all []journal.Entry, entries int) []journal.Entry {
	return all[min(entries, len(all)):]
}

// indexOfAppended finds a just appended entry among the new entries. Two runs by one operator can
// write identical entries. It takes the last match, so that no run wrongly concludes that
// it was first.
func indexOfAppended(e journal.Entry, gained []journal.Entry) (int, error) {
	why := "is not listed after the earlier entries: Read must return all entries, oldest first"
	for i, got := range slices.Backward(gained) {
		if got.Act != e.Act || got.Phase != e.Phase {
			continue
		}
		if got.Prev, got.AfterTorn = e.Prev, e.AfterTorn; reflect.DeepEqual(got, e) { // much faster for a large entry
			return i, nil
		}
		want, unwritable := fieldsOf(e)
		has, unreadable := fieldsOf(got)
		if err := cmp.Or(unwritable, unreadable); err != nil {
			return 0, err
		}
		differ := otherFields(want, has)
		if len(differ) == 0 {
			return i, nil
		}
		why = "differs in " + strings.Join(differ, ", ") + ": Read must return all entries, oldest first, with every field, and the time to the microsecond"
	}
	return 0, fmt.Errorf("%w: the entry %q %s", journal.ErrInconsistent, e.Act+" "+string(e.Phase), why)
}

// fieldsOf returns by their JSON names the fields of an entry that a journal must keep.
func fieldsOf(e journal.Entry) (fields map[string]json.RawMessage, err error) {
	e.At, e.Prev, e.AfterTorn = e.At.UTC(), "", false
	// Round-trip through JSON first, because JSON changes strings that are not UTF-8.
	var kept journal.Entry
	if err := recode(e, &kept); err != nil {
		return nil, err
	}
	err = recode(kept, &fields)
	return fields, err
}

func recode(e journal.Entry, into any) error {
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

func otherFields(a, b map[string]json.RawMessage) []string {
	both := maps.Clone(a)
	maps.Copy(both, b)
	return slices.DeleteFunc(collect.SortedKeys(both), func(name string) bool { return bytes.Equal(a[name], b[name]) })
}

// journalEnd records an operation's outcome, even if the caller has canceled. Its error says
// what was done. A bare journal error would suggest that nothing happened, and the caller
// might then start Flink.
func (m *Migration) journalEnd(ctx context.Context, end journal.Entry) error {
	cause := m.journal(context.WithoutCancel(ctx), end)
	if cause == nil {
		return nil
	}
	did, next := m.describeEffect(end)
	switch end.Phase {
	case journal.PhaseDone:
	case journal.PhaseUnknown:
		did = "possibly " + did
	default: // the operation's own error describes the outcome
		if errors.Is(cause, journal.ErrInconsistent) {
			return nil // the entry was accepted, and the next operation reports the inconsistency
		}
		return fmt.Errorf("the failure of %s is not recorded in the journal: %w", end.Act, cause)
	}
	return fmt.Errorf("%s, but %w: %s: %w", did, ErrNotJournaled, next, cause)
}

// describeEffect describes what an operation changed, and what to do if its outcome was not journaled.
func (m *Migration) describeEffect(e journal.Entry) (effect, next string) {
	const again, beforeFlink = "run this again once the journal can be written", "run this again before Flink starts"
	connector := "connector " + m.connector
	switch e.Act {
	case journal.OpCreate:
		return connector + " was created", again
	case journal.OpApply:
		return "the plan's offsets were written to " + connector, again
	case journal.OpResume:
		return connector + " was resumed and may be copying, so Flink must stay stopped", again
	case journal.OpConflict:
		return connector + " may be copying from offsets other than the plan's", "roll back once the journal can be written"
	case journal.OpReconfigureStop:
		return connector + " was told to stop and may still be copying", again
	case journal.OpReconfigure, journal.OpUpdate:
		return connector + " was given the new config", again
	case journal.OpRestoreBackup:
		return "the backup's offsets were written to " + connector, again
	case journal.OpStop:
		return connector + " was told to stop and may still be copying", beforeFlink
	case journal.OpRestore:
		return "the backup's offsets were written to " + connector, beforeFlink
	case journal.OpDelete:
		return connector + " was deleted", beforeFlink
	case journal.OpRollback:
		return connector + " was rolled back", beforeFlink
	case journal.OpFailback:
		if e.Form == journal.FormGroup {
			return "group " + e.Group + " has the rollback offsets of all partitions", beforeFlink
		}
		if e.Form == journal.FormSavepoint {
			return "the savepoint is written", beforeFlink
		}
		return "the job was cleared to return to Flink", beforeFlink
	default:
		return e.Act + " was done", again
	}
}

// otherOperators lists other operators' changes to the connector. These are all changes between two readings of the
// journal, and the earlier changes since this operator's last one.
func (m *Migration) otherOperators(before, after *history.View) (acts []preflight.OtherAct) {
	if before.Err != nil { // checkNoLaterFailback blocks if the journal stays unreadable
		return nil
	}
	for i, e := range after.Entries {
		meanwhile := i >= len(before.Entries)
		onlyBegins := e.Act == journal.OpStart || e.Phase == journal.PhaseBegin
		switch {
		case e.Connector != m.connector, history.IsReadOnly(e.Act), e.Phase == journal.PhaseFailed:
		case !meanwhile && onlyBegins:
		case !meanwhile && e.By == m.actor:
			acts = nil
		default:
			acts = append(acts, preflight.OtherAct{Act: e.Act, By: e.By, At: e.At, Meanwhile: meanwhile})
		}
	}
	return acts
}
