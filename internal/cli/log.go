package cli

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// This file prints what the library logs.

// router is the library's log handler. It prints the waits of the steps, and hands the records of
// other parts to their own handlers.
type router struct{ *app }

func (router) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelInfo }
func (r router) WithGroup(string) slog.Handler              { return r }

func (r router) Handle(_ context.Context, record slog.Record) error {
	if record.Level >= slog.LevelWarn {
		r.note("warning: %s", sentence(record))
	}
	printWait(r.asides(), record)
	return nil
}

func (r router) WithAttrs(attrs []slog.Attr) slog.Handler {
	switch from := attrs[0].Value.String(); {
	case attrs[0].Key != session.From:
		return r
	case from == session.FromWorkspace:
		return notes{r}
	case from == session.FromConnect && r.metrics != nil:
		return requestErrors{newPatience(r.errs, time.Now), r.metrics.Failed}
	default:
		return newPatience(r.errs, time.Now)
	}
}

// notes prints the library's sentences for the operator.
type notes struct{ router }

func (n notes) Handle(ctx context.Context, record slog.Record) error {
	if record.Level >= slog.LevelWarn {
		return n.router.Handle(ctx, record)
	}
	n.note("%s", record.Message)
	return nil
}

// cutoverLog prints each change that the cutover makes, in addition to its waits.
type cutoverLog struct{ router }

var cutoverChanges = map[string]string{
	"savepoint":       "taking a trial savepoint; the job keeps running",
	journal.OpCreate:  "creating the connector, STOPPED",
	journal.OpStopJob: "stopping the Flink job; copying pauses",
	journal.OpApply:   "writing the offsets to Connect",
	journal.OpResume:  "starting MirrorMaker 2",
}

// Handle prints a change, or passes the record on.
func (l cutoverLog) Handle(ctx context.Context, r slog.Record) error {
	r.Attrs(func(a slog.Attr) bool {
		if text := cutoverChanges[a.Value.String()]; r.Message == migration.LogAct && a.Key == "name" && text != "" {
			term.Tell(l.asides(), text)
		}
		if r.Message == migration.LogTrialSavepoint && a.Key == "location" {
			term.Tell(l.asides(), "the trial savepoint is "+escape.Line(a.Value.String())+"; you can delete it after the cutover")
		}
		return true
	})
	return l.router.Handle(ctx, r)
}

// requestErrors extracts request errors from the client's log. Each failed attempt logs one
// record, with the error in the attribute "reason".
type requestErrors struct {
	slog.Handler
	failed func(error)
}

// Handle reports the record's error, and passes the record on if its level is enabled.
func (h requestErrors) Handle(ctx context.Context, r slog.Record) error {
	r.Attrs(func(a slog.Attr) bool {
		err, ok := a.Value.Any().(error)
		if ok && a.Key == "reason" {
			h.failed(err)
		}
		return !ok
	})
	if !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// retryNoticeInterval is the delay before the first retry warning, and between later ones.
const retryNoticeInterval = 5 * time.Second

// patience is a log handler that limits the rate of warnings. A short retry prints nothing,
// and a long one prints a line at intervals.
type patience struct {
	to  io.Writer
	now func() time.Time

	mu   sync.Mutex
	last time.Time
}

func newPatience(to io.Writer, now func() time.Time) *patience { return &patience{to: to, now: now} }

// Enabled accepts warnings and errors.
func (*patience) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }

// Handle drops a record that comes too soon after the last printed line or the first warning.
func (p *patience) Handle(_ context.Context, r slog.Record) error {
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
	r.Attrs(func(a slog.Attr) bool {
		value := a.Value.Resolve()
		said := value.String()
		if value.Kind() == slog.KindDuration {
			said = rounded(value.Duration()).String()
		}
		switch a.Key {
		case "pause":
			text += " in " + said
		case "reason":
			why, _, _ = strings.Cut(": "+said, "\n")
		default:
			details = append(details, a.Key+" "+said)
		}
		return true
	})
	if details != nil {
		text += " (" + strings.Join(details, ", ") + ")"
	}
	return text + why
}

// WithAttrs ignores the attributes, which are never printed.
func (p *patience) WithAttrs([]slog.Attr) slog.Handler { return p }

// WithGroup ignores the group, which is never printed.
func (p *patience) WithGroup(string) slog.Handler { return p }

// printWait prints the reason and length of a wait, or the progress of an operation. Each step
// prints its own result.
func printWait(w io.Writer, r slog.Record) {
	if r.Message != migration.LogWait && r.Message != migration.LogProgress {
		return
	}
	var why, what, connector, upTo string
	var d time.Duration
	var done, total int64
	r.Attrs(func(a slog.Attr) bool {
		switch a.Key {
		case "for":
			why = a.Value.String()
		case "connector":
			connector = a.Value.String()
		case "duration":
			d = a.Value.Duration()
		case "limit":
			upTo = "up to "
		case "what":
			what = a.Value.String()
		case "done":
			done = a.Value.Int64()
		case "total":
			total = a.Value.Int64()
		}
		return true
	})
	if r.Message == migration.LogProgress {
		term.TellPart(w, "connector "+connector+": "+what, done, total)
		return
	}
	if connector == "" {
		term.TellWait(w, d, fmt.Sprintf("waiting %s%s for %s", upTo, rounded(d), why))
		return
	}
	term.TellWait(w, d, fmt.Sprintf("connector %s is STOPPED; waiting %s%s for %s", connector, upTo, rounded(d), why))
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

// Enabled accepts all levels, because Handle also needs records that are not printed.
func (requestErrors) Enabled(context.Context, slog.Level) bool { return true }
