package cli

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"math"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
	"unicode/utf8"

	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// header begins each JSON document that has a schema.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
}

func headerOf(kind string) header { return header{offsetmap.APIVersion, kind} }

// print writes a document to stdout as JSON, as YAML, or as a table whose cells end with tabs.
func (a *app) print(document []byte, table func(w io.Writer)) error {
	return a.printAligned(document, func(out io.Writer) {
		w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		table(a.tableTo(w))
		_ = w.Flush() // out keeps its own errors
	})
}

// printAligned is like print, for a table that is already aligned. The document is ignored if the
// output format is table.
func (a *app) printAligned(document []byte, table func(w io.Writer)) error {
	switch a.output {
	case "json":
		_, err := a.out.Write(escape.JSON(document))
		return err
	case "yaml":
		text, err := yaml.JSONToYAML(escape.JSON(document))
		if err != nil {
			return err
		}
		_, err = a.out.Write(text)
		return err
	default:
		// The table has a write for each cell, of which there may be a million.
		out := bufio.NewWriterSize(&legible{to: a.out}, 1<<16)
		table(a.tableTo(out))
		return out.Flush()
	}
}

// legible escapes terminal control characters. The output contains text from clusters,
// savepoints and files, which cannot be trusted.
type legible struct {
	to   io.Writer
	rest []byte // the beginning of a character
}

func (l *legible) Write(p []byte) (int, error) {
	if len(l.rest) == 0 && plain(p) {
		return l.to.Write(p)
	}
	text := append(l.rest, p...)
	whole := len(text)
	for i := len(text) - 1; i >= 0 && i >= len(text)-utf8.UTFMax; i-- {
		if utf8.RuneStart(text[i]) {
			if !utf8.FullRune(text[i:]) {
				whole = i
			}
			break
		}
	}
	_, err := io.WriteString(l.to, escape.Text(string(text[:whole])))
	l.rest = append([]byte(nil), text[whole:]...)
	return len(p), err
}

// plain reports whether a text has only printable ASCII and newlines, as most texts do. It checks
// eight bytes at a time, so it is fast enough for megabytes.
func plain(p []byte) bool {
	const each, high = 0x0101010101010101, 0x8080808080808080
	for ; len(p) >= 8; p = p[8:] {
		v := binary.NativeEndian.Uint64(p)
		// The high bit of a byte is set where it is 0x80 or more, where it is less
		// than a space, or where it is more than a tilde.
		if (v|(v-each*' ')|(v+each))&high != 0 && !plainBytes(p[:8]) {
			return false
		}
	}
	return plainBytes(p)
}

func plainBytes(p []byte) bool {
	for _, c := range p {
		if (c < ' ' || c > '~') && c != '\n' {
			return false
		}
	}
	return true
}

// printValue is like print, for a value without its own encoding.
func (a *app) printValue(v any, table func(w io.Writer)) error {
	document, err := jsonfile.Encode(v)
	if err != nil {
		return err
	}
	return a.print(document, table)
}

// line writes one table row. A cell's content cannot end the row or split the cell.
func line(w io.Writer, cells ...any) {
	for i, c := range cells {
		if i > 0 {
			fmt.Fprint(w, "\t")
		}
		fmt.Fprint(w, escape.Line(fmt.Sprint(c)))
	}
	fmt.Fprintln(w)
}

// named returns a cell for a user-defined name, or a dash if the name is empty.
func named(name string) any {
	if name == "" {
		return "-"
	}
	return escape.Name(name)
}

// dash returns "-" for the zero value, and v otherwise.
func dash[T comparable](v T) any {
	var zero T
	if v == zero {
		return "-"
	}
	return v
}

// wideTable is the writer of a table under -o wide.
type wideTable struct{ io.Writer }

// tableTo marks w, so that each part of a table can detect -o wide.
func (a *app) tableTo(w io.Writer) io.Writer {
	if a.wide {
		return wideTable{w}
	}
	return w
}

// bound is how many items of a kind a table lists: most, or all under -o wide.
func bound(w io.Writer, most int) int {
	if _, wide := w.(wideTable); wide {
		return math.MaxInt
	}
	return most
}

// wideLine is line with more cells, which only -o wide shows.
func wideLine(w io.Writer, cells []any, more ...any) {
	if _, wide := w.(wideTable); wide {
		cells = append(cells, more...)
	}
	line(w, cells...)
}

// asides returns the writer for messages that --quiet suppresses.
func (a *app) asides() io.Writer {
	if a.quiet {
		return io.Discard
	}
	return a.errs
}

func (a *app) progress() *term.Progress { return term.NewProgress(a.asides()) }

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

// waits is a log handler that prints only why a step is waiting, and the progress of long
// operations. Each step prints its own result.
type waits struct{ to io.Writer }

// Enabled rejects the levels that are of no interest to an operator.
func (waits) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelInfo }

// Handle prints the reason and length of a wait, or the progress of an operation.
func (w waits) Handle(_ context.Context, r slog.Record) error {
	if r.Message != migration.LogWait && r.Message != migration.LogProgress {
		return nil
	}
	var why, what, connector string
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
		term.TellPart(w.to, "connector "+connector+": "+what, done, total)
		return nil
	}
	if connector == "" {
		term.TellWait(w.to, d, fmt.Sprintf("waiting %s for %s", rounded(d), why))
		return nil
	}
	term.TellWait(w.to, d, fmt.Sprintf("connector %s is STOPPED; waiting %s for %s", connector, rounded(d), why))
	return nil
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

// WithAttrs ignores the attributes, which are never printed.
func (w waits) WithAttrs([]slog.Attr) slog.Handler { return w }

// WithGroup ignores the group, which is never printed.
func (w waits) WithGroup(string) slog.Handler { return w }
