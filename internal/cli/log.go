package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/service/update"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// This file prints what the library logs.

// router is the library's log handler. It prints the waits of the steps, and hands the records of
// the REST clients to their own handlers.
type router struct {
	*app
	sentences bool // the messages are sentences for the operator
	changes   bool // each change that a cutover makes is printed too

	name string // of the migration, in a directory of migrations
	// shared limits the retry warnings of all migrations of a directory together. Its mutex keeps their lines apart.
	shared *patience
}

func (router) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelInfo }
func (r router) WithGroup(string) slog.Handler              { return r }

func (r router) Handle(_ context.Context, record slog.Record) error {
	if need := attrOf[session.HeapNeed](record); r.pod != nil && need.Connectors > 0 {
		if r.pod.IsDrafting() {
			return nil
		}
		defer r.warnOfHeap(need)
	}
	if r.name != "" {
		r.printNamed(record)
		return nil
	}
	if r.changes {
		printChange(r.asides(), record)
	}
	if record.Level >= slog.LevelWarn {
		r.note("warning: %s", sentence(record))
	} else if r.sentences {
		r.note("%s", record.Message)
	}
	printWait(r.asides(), record)
	return nil
}

// warnOfHeap warns if the workers of the Helm chart have too little heap.
func (r router) warnOfHeap(need session.HeapNeed) {
	warning := r.pod.HeapWarning(need.Need)
	if warning == "" {
		return
	}
	r.note("warning: %s", warning)
	if r.name != "" {
		r.pod.Updating(r.name, "warning: "+warning)
	}
}

// longWait is the limit from which a wait is announced in a directory of migrations.
const longWait = 5 * time.Minute

// printNamed prints only warnings, requests to the operator, drains, long waits, and the beginning and the end of a pause.
// Routine lines of many migrations would hide those.
func (r router) printNamed(record slog.Record) {
	r.shared.mu.Lock()
	defer r.shared.mu.Unlock()
	label, _, _ := strings.Cut(record.Message, ": ")
	if r.pod != nil && (label == "updated" || record.Message == update.LogCheckConfig) {
		r.pod.Updating(r.name, sentence(record))
	}
	attrs := attrsOf(record)
	change := fmt.Sprint(attrs["name"])
	duration, _ := attrs["duration"].(time.Duration)
	isLong := duration >= longWait || change == history.OpDrain
	switch {
	case r.pod != nil && attrOf[session.Problem](record).Err != nil: // the status has the next step
		problem := attrOf[session.Problem](record)
		r.note("warning: %s: %s", r.name, r.about(problem.Path).describe(problem.Err))
	case record.Level >= slog.LevelWarn:
		r.note("warning: %s: %s", r.name, sentence(record))
	case change == journal.OpStopJob, change == journal.OpResume:
		term.Tell(r.asides(), r.name+": "+cutoverChanges[change])
	case record.Message == migration.LogWait && isLong:
		term.Tell(r.asides(), fmt.Sprintf("%s: waiting up to %v for %v", r.name, rounded(duration), attrs["for"]))
	case r.sentences && !slices.Contains([]string{"note", "written", "left out"}, label):
		term.Tell(r.errs, r.name+": "+record.Message)
	}
}

// timedLog begins each message of a process that runs for days with its time.
type timedLog struct{ to io.Writer }

func (l timedLog) Write(message []byte) (int, error) {
	if _, err := fmt.Fprintf(l.to, "%s %s", time.Now().UTC().Format(time.RFC3339), message); err != nil {
		return 0, err
	}
	return len(message), nil
}

// attrOf returns a record's attribute of a type, or the zero value.
func attrOf[T slog.LogValuer](record slog.Record) (value T) {
	for a := range record.Attrs {
		if found, ok := a.Value.Any().(T); ok {
			value = found
		}
	}
	return value
}

func (r router) WithAttrs(attrs []slog.Attr) slog.Handler {
	client := cmp.Or(r.shared, &patience{to: r.errs, now: time.Now})
	r.changes = false // the changes of a rehearsal are not those of the cutover
	switch value := attrs[0].Value.String(); {
	case attrs[0].Key == "migration":
		r.name = escape.Name(value)
		r.shared = client
	case attrs[0].Key != session.From, value == session.FromWorkspace:
		r.sentences = attrs[0].Key == session.From
	case value == session.FromConnect && r.metrics != nil:
		return &patience{to: r.errs, now: time.Now, failed: r.metrics.Failed}
	default:
		return client
	}
	return r
}

func (a *app) withCutoverLog() migration.Option {
	return migration.WithLogger(slog.New(router{app: a, changes: true}))
}

var cutoverChanges = map[string]string{
	"savepoint":              "taking a trial savepoint; the job keeps running",
	history.OpClearLeftovers: "clearing what the rollback has left in the connector",
	journal.OpCreate:         "creating the connector, STOPPED",
	journal.OpStopJob:        "stopping the Flink job; copying pauses",
	journal.OpApply:          "writing the offsets to Connect",
	journal.OpResume:         "starting MirrorMaker 2",
}

// printChange prints a record that reports a change of the cutover.
func printChange(w io.Writer, r slog.Record) {
	attrs := attrsOf(r)
	if text := cutoverChanges[fmt.Sprint(attrs["name"])]; r.Message == migration.LogAct && text != "" {
		term.Tell(w, text)
	}
	if location, known := attrs["location"].(string); r.Message == migration.LogTrialSavepoint && known {
		term.Tell(w, "the trial savepoint is "+escape.Line(location)+"; you can delete it after the cutover")
	}
}

// retryNoticeInterval is the delay before the first retry warning, and between later ones.
const retryNoticeInterval = 5 * time.Second

// patience is a log handler that limits the rate of warnings. A short retry prints nothing,
// and a long one prints a line at intervals.
type patience struct {
	to  io.Writer
	now func() time.Time
	// failed, if not nil, counts request errors. Each failed attempt logs one record, with the error as "reason".
	failed func(error)

	mu   sync.Mutex
	last time.Time
}

// Enabled accepts warnings and errors. A request error may have any level.
func (p *patience) Enabled(_ context.Context, l slog.Level) bool {
	return l >= slog.LevelWarn || p.failed != nil
}

// Handle drops a record that comes too soon after the last printed line or the first warning.
func (p *patience) Handle(_ context.Context, r slog.Record) error {
	if err, ok := attrsOf(r)["reason"].(error); ok && p.failed != nil {
		p.failed(err)
	}
	if r.Level < slog.LevelWarn {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.now()
	if p.last.IsZero() {
		p.last = now
	}
	if now.Sub(p.last) < retryNoticeInterval {
		return nil
	}
	p.last = now
	term.Tell(p.to, escape.Line(sentence(r)))
	return nil
}

// sentence formats a client's warning as one readable line.
func sentence(r slog.Record) string {
	text, why := r.Message, ""
	var details []string
	for a := range r.Attrs {
		value := a.Value.Resolve()
		said := value.String()
		if value.Kind() == slog.KindDuration {
			said = rounded(value.Duration()).String()
		}
		switch a.Key {
		case "pause":
			text += " in " + said
		case "problem":
		case "reason":
			why, _, _ = strings.Cut(": "+said, "\n")
		default:
			details = append(details, a.Key+" "+said)
		}
	}
	if details != nil {
		text += " (" + strings.Join(details, ", ") + ")"
	}
	return text + why
}

// WithAttrs ignores the attributes, which are never printed.
func (p *patience) WithAttrs([]slog.Attr) slog.Handler { return p }

// WithGroup ignores the group, which is never printed.
func (p *patience) WithGroup(string) slog.Handler { return p }

// attrsOf returns a record's attributes by key.
func attrsOf(r slog.Record) map[string]any {
	attrs := map[string]any{}
	for a := range r.Attrs {
		attrs[a.Key] = a.Value.Resolve().Any()
	}
	return attrs
}

// printWait prints the reason and length of a wait, or the progress of an operation. Each step
// prints its own result.
func printWait(w io.Writer, r slog.Record) {
	attrs := attrsOf(r)
	switch connector, _ := attrs["connector"].(string); r.Message {
	case migration.LogProgress:
		done, _ := attrs["done"].(int64)
		total, _ := attrs["total"].(int64)
		term.TellPart(w, fmt.Sprintf("connector %s: %v", connector, attrs["what"]), done, total)
	case migration.LogWait:
		d, _ := attrs["duration"].(time.Duration)
		text := "waiting "
		if connector != "" {
			text = "connector " + connector + " is STOPPED; waiting "
		}
		if attrs["limit"] != nil {
			text += "up to "
		}
		term.TellWait(w, d, fmt.Sprintf("%s%s for %v", text, rounded(d), attrs["for"]))
	}
}

// rounded rounds a wait to a readable precision.
func rounded(d time.Duration) time.Duration {
	switch {
	case d >= 10*time.Second:
		return d.Round(time.Second)
	case d >= time.Second:
		return d.Round(100 * time.Millisecond)
	default:
		return d.Round(time.Millisecond)
	}
}
