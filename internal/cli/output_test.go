package cli

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

func TestDocumentsHoldNoRawControlCharacters(t *testing.T) {
	t.Parallel()
	const name = "订单\u009b2J\x7f\\\u0085é"
	for _, output := range []string{"json", "yaml"} {
		var out bytes.Buffer
		if err := (&app{out: &out, output: output}).printValue(name, nil); err != nil {
			t.Fatal(err)
		}
		var back string
		if err := yaml.Unmarshal(out.Bytes(), &back); err != nil || back != name || bytes.ContainsAny(out.Bytes(), "\u009b\x7f\u0085") {
			t.Errorf("%s: %q reads as %q: %v", output, &out, back, err)
		}
	}
}

func TestRetryWarningsAreRateLimited(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	start := time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	now := start
	log := slog.New(&patience{to: &out, now: func() time.Time { return now }}).With("client", "connect")
	for second := range 13 {
		now = start.Add(time.Duration(second) * time.Second)
		log.Warn("it will be sent again", "attempt", second, "pause", 3347354383*time.Nanosecond, "reason", errors.New("refused"))
		log.Info("not for people")
	}
	want := "it will be sent again in 3.3s (attempt 5): refused\nit will be sent again in 3.3s (attempt 10): refused\n"
	if got := out.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if strings.Contains(out.String(), "people") {
		t.Error("what is no warning is shown")
	}
}

func TestWaitsAreRounded(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{29999998798: "30s", 1300000001: "1.3s", 19999000: "20ms"} {
		var out bytes.Buffer
		slog.New(router{app: &app{errs: &out}}).Info(migration.LogWait, "for", "the workers", "duration", d) //nolint:sloglint // it is a constant, of another package
		if got := out.String(); got != "waiting "+want+" for the workers\n" {
			t.Errorf("%d ns: %q, want %s", d, got, want)
		}
	}
}

func TestAWaitThatCanEndEarlySaysSo(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	slog.New(router{app: &app{errs: &out}}).Info(migration.LogWait, "for", "a flush", "duration", 52*time.Second, "limit", true) //nolint:sloglint // it is a constant, of another package
	if got, want := out.String(), "waiting up to 52s for a flush\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnEndlessAnswerIsRefused(t *testing.T) {
	t.Parallel()
	var errs strings.Builder
	in := strings.NewReader("yes" + strings.Repeat(" ", 1<<20) + "\n")
	answer := (&app{errs: &errs}).answer(t.Context(), bufio.NewReader(in), "Type yes")
	if answer != "" || in.Len() == 0 || !strings.Contains(errs.String(), "the limit for an answer is 4096 bytes") {
		t.Errorf("answer %q, %d bytes unread, message %q", answer, in.Len(), &errs)
	}
}

// The text is longer than the buffer, and each write has one byte, so every character is split.
func TestPrintAligned_EscapesEveryControlCharacter(t *testing.T) {
	t.Parallel()
	var text []byte
	for c := range 256 * 40 {
		text = append(append(text, byte(c)), "订单\u009b\n"...)
	}
	var out bytes.Buffer
	err := (&app{out: &out, output: "table"}).printAligned(nil, func(w io.Writer) {
		for i := range text {
			_, _ = w.Write(text[i : i+1])
		}
	})
	if want := escape.Text(string(text)); err != nil || out.String() != want {
		t.Errorf("got %d bytes and %v, want the %d bytes of the escaped text", out.Len(), err, len(want))
	}
}

func TestRouter_NamesTheMigrationAndLeavesOutRoutineLines(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	log := (&app{errs: &out}).set().Options.Logger.With("migration", "orders")
	s := session.Options{Logger: log}
	s.Notef("written: plan.json")
	s.Notef("note: comparing both clusters")
	log.Info(migration.LogWait, "for", "the workers", "duration", time.Second) //nolint:sloglint // it is a constant, of another package
	s.Warnf("a task is late")
	log.Info(migration.LogAct, "name", journal.OpStopJob) //nolint:sloglint // it is a constant, of another package
	s.Notef("stop the job now: flink stop")
	log.Info(migration.LogWait, "for", "a transaction", "duration", 15*time.Minute, "limit", true) //nolint:sloglint // it is a constant, of another package
	const want = "warning: orders: a task is late\norders: stopping the Flink job; copying pauses\norders: stop the job now: flink stop\n" +
		"orders: waiting up to 15m0s for a transaction\n"
	if got := out.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
