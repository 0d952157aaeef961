// Package term writes messages and progress bars to a terminal or a log.
package term

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/schollz/progressbar/v3"
	"golang.org/x/term"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
)

// Terminal is an interactive stderr. Its last line may hold a progress bar, which is erased before
// anything else is written.
type Terminal struct {
	to      io.Writer
	columns func() int
	color   bool

	mu    sync.Mutex
	bar   *progressbar.ProgressBar // nil while none is shown
	drawn int                      // the columns that it covers
	tick  *time.Timer              // moves the bar of a wait
}

// onTerminal is a stream that shares its screen with the bar.
type onTerminal struct {
	*Terminal
	stream io.Writer
}

func (o onTerminal) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.erase()
	return o.stream.Write(p)
}

// Attach returns the streams that the program writes to: those given, unless stderr is a
// terminal that can rewrite a line.
func Attach(out, errs io.Writer) (_, _ io.Writer) {
	f, ok := errs.(*os.File)
	if !ok || !IsTerminal(f) || os.Getenv("TERM") == "dumb" {
		return out, errs
	}
	t := &Terminal{to: f, color: wantsColor(os.Getenv), columns: func() int {
		if n, _, err := term.GetSize(int(f.Fd())); err == nil && n > 0 {
			return n
		}
		return 80
	}}
	return onTerminal{t, out}, onTerminal{t, errs}
}

// wantsColor follows no-color.org. Without TERM, as in a Windows console, escape
// sequences may be printed as they are.
func wantsColor(getenv func(string) string) bool {
	return getenv("NO_COLOR") == "" && getenv("TERM") != ""
}

// Of returns the terminal of w, or nil if w is not one.
func Of(w io.Writer) *Terminal {
	o, _ := w.(onTerminal)
	return o.Terminal
}

// IsTerminal reports whether w writes to a terminal.
func IsTerminal(w io.Writer) bool {
	if o, ok := w.(onTerminal); ok {
		w = o.stream
	}
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// labelColors are SGR parameters, by the word that a message begins with.
var labelColors = map[string]string{"warning": "1;33", "environment": "1;33", "hint": "1;36", "next": "1;36"}

// Tell writes a message. The color of its label is the only escape sequence that reaches the
// terminal.
func Tell(w io.Writer, message string) {
	message = escape.Text(message)
	label, rest, found := strings.Cut(message, ":")
	color := labelColors[label]
	if label == program.Name { // an error
		color = "1;31"
	}
	if t := Of(w); t != nil && t.color && found && color != "" {
		message = "\x1b[" + color + "m" + label + ":\x1b[0m" + rest
	}
	fmt.Fprintln(w, message)
}

// Show draws the progress bar.
func (t *Terminal) Show(text string, done, total int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tick != nil {
		t.erase()
	}
	t.draw(text, done, total)
}

// countDown draws a bar that fills by itself.
func (t *Terminal) countDown(d time.Duration) {
	const frame = 200 * time.Millisecond
	t.mu.Lock()
	defer t.mu.Unlock()
	t.erase()
	end := time.Now().Add(d)
	var tick *time.Timer
	tick = time.AfterFunc(frame, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		switch left := time.Until(end); {
		case t.tick != tick: // erased while this waited for the lock
		case left <= 0:
			t.erase()
		default:
			t.draw(left.Round(time.Second).String()+" left", int64(d-left), int64(d))
			tick.Reset(frame)
		}
	})
	t.tick = tick
}

// Clear erases the bar. It does nothing on a nil Terminal.
func (t *Terminal) Clear() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.erase()
}

func (t *Terminal) draw(text string, done, total int64) {
	const steps = 1000
	if t.bar == nil {
		t.bar = progressbar.NewOptions(steps, progressbar.OptionSetWriter(io.Discard), progressbar.OptionSetWidth(10),
			progressbar.OptionSetTheme(progressbar.ThemeASCII), progressbar.OptionSetPredictTime(false))
	}
	// A total can grow, and a bar that was full once never moves again. Neither call can
	// fail within these bounds.
	_ = t.bar.Set(min(max(int(steps*float64(done)/float64(max(total, 1))), 0), steps-1))
	_ = t.bar.RenderBlank()
	// A line that wraps cannot be written over.
	room := t.columns() - 1
	cells := []rune(strings.TrimRight(strings.TrimLeft(t.bar.String(), "\r"), " ") + " " + escape.Line(text))
	t.drawn = min(max(t.drawn, len(cells)), room)
	fmt.Fprintf(t.to, "\r%-*s", t.drawn, string(cells[:min(len(cells), room)]))
}

func (t *Terminal) erase() {
	if t.tick != nil {
		t.tick.Stop()
	}
	if t.drawn > 0 {
		fmt.Fprintf(t.to, "\r%*s\r", t.drawn, "")
	}
	t.bar, t.drawn, t.tick = nil, 0, nil
}

// TellWait says why nothing will happen for a while, and counts that down on a terminal.
func TellWait(w io.Writer, d time.Duration, why string) {
	Tell(w, why)
	if t := Of(w); t != nil {
		t.countDown(d)
	}
}

// TellPart reports the progress of work that is done in a few large parts.
func TellPart(w io.Writer, what string, done, total int64) {
	text := fmt.Sprintf("%s: %d of %d", what, done, total)
	if t := Of(w); t != nil && done < total {
		t.Show(text, done, total)
		return
	}
	Tell(w, text)
}

// Progress reports the progress of long work: with a bar on a terminal, and otherwise with
// a log line at intervals.
type Progress struct {
	to   io.Writer
	now  func() time.Time
	last time.Time // of the last log line

	began time.Time // the start of the estimate
	from  int64     // the work that was done by then
}

const (
	// logEvery is the interval between log lines.
	logEvery = 10 * time.Second
	// longestSilence is how far [Progress.Estimate] lengthens that interval, so that its lines do not bury the result.
	longestSilence = 10 * time.Minute
)

// NewProgress returns a Progress that writes to w.
func NewProgress(w io.Writer) *Progress { return &Progress{to: w, now: time.Now} }

// Show reports the progress of a comparison of source and target.
func (p *Progress) Show(w migration.WatchProgress) {
	waits := ""
	if w.WaitsFor.Topic != "" {
		waits = "; waiting for " + w.WaitsFor.String()
	}
	if t := Of(p.to); t != nil {
		t.Show(fmt.Sprintf("%d copied, %d missing, %d of %d partitions decided%s", w.Copied, w.Missing, w.Decided, w.Partitions, waits), w.Copied, w.Records+w.Unread)
		return
	}
	if p.due(logEvery) {
		fmt.Fprintf(p.to, "watching: %d of %d partitions decided, %d of %d records copied, missing %d%s\n", w.Decided, w.Partitions, w.Copied, w.Records, w.Missing, waits)
	}
}

// due reports whether it is time for the next log line.
func (p *Progress) due(interval time.Duration) bool {
	now := p.now()
	if p.last.IsZero() {
		p.last = now
	}
	if now.Sub(p.last) < interval {
		return false
	}
	p.last = now
	return true
}

// Estimate reports progress with the time that is left at the average rate so far. Work that
// was done before the first call, as in a resumed run, does not count towards the rate.
func (p *Progress) Estimate(text string, done, total int64) {
	now := p.now()
	if p.began.IsZero() || done < p.from {
		p.began, p.from = now, done
	}
	if spent := now.Sub(p.began); spent >= time.Second && p.from < done && done < total {
		const most = 1000 * time.Hour // far below the overflow of a Duration
		left := time.Duration(min(float64(spent)*float64(total-done)/float64(done-p.from), float64(most)))
		text = fmt.Sprintf("about %s left, %s", max(left.Round(time.Second), time.Second), text)
	}
	if t := Of(p.to); t != nil {
		t.Show(text, done, total)
	} else if p.due(min(max(logEvery, 2*p.last.Sub(p.began)), longestSilence)) {
		fmt.Fprintf(p.to, "%d%%: %s\n", 100*done/max(total, 1), text)
	}
}

// End removes the bar, and resets the estimate.
func (p *Progress) End() {
	p.began, p.last = time.Time{}, time.Time{}
	Of(p.to).Clear()
}
