package term

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
)

// screenOf returns a terminal, and what a person sees on it.
func screenOf(columns int) (w onTerminal, seen func() string) {
	var b bytes.Buffer
	w = onTerminal{&Terminal{to: &b, columns: func() int { return columns }}, &b}
	return w, func() string {
		w.mu.Lock()
		defer w.mu.Unlock()
		rows := strings.Split(b.String(), "\n")
		for i, row := range rows {
			cells := ""
			for over := range strings.SplitSeq(row, "\r") {
				cells = over + cells[min(len(over), len(cells)):]
			}
			rows[i] = strings.TrimSpace(cells)
		}
		return strings.Join(rows, "\n")
	}
}

func TestABarGivesWayToMessages(t *testing.T) {
	t.Parallel()
	w, seen := screenOf(40)
	w.Show("all that is known so far", 10, 10)
	TellPart(w, strings.Repeat("long ", 20), 10, 20)
	if got := seen(); !strings.HasPrefix(got, "50% [") || len(got) >= 40 {
		t.Errorf("after the total has grown: %q", got)
	}
	Tell(w, "careful")
	TellPart(w, "parts", 20, 20)
	if got := seen(); got != "careful\nparts: 20 of 20\n" {
		t.Errorf("in the end: %q", got)
	}
}

func TestAWaitIsCountedDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, seen := screenOf(80)
		TellWait(w, 10*time.Second, "waiting")
		time.Sleep(4100 * time.Millisecond)
		if got := seen(); !strings.HasPrefix(got, "waiting\n40% [") || !strings.HasSuffix(got, "6s left") {
			t.Errorf("on the way: %q", got)
		}
		time.Sleep(time.Minute)
		if got := seen(); got != "waiting\n" {
			t.Errorf("afterwards: %q", got)
		}
		TellWait(w, time.Hour, "again")
		Tell(w, "interrupted")
		time.Sleep(time.Minute)
		if got := seen(); got != "waiting\nagain\ninterrupted\n" {
			t.Errorf("cut short: %q", got)
		}
	})
}

func TestNoColor(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{"": "\x1b[1;36mhint:\x1b[0m this\n", "1": "hint: this\n"} {
		w, seen := screenOf(80)
		w.color = wantsColor(func(name string) string { return map[string]string{"TERM": "xterm", "NO_COLOR": value}[name] })
		if Tell(w, "hint: this"); seen() != want {
			t.Errorf("NO_COLOR=%s: %q", value, seen())
		}
	}
}

// A log gets a line now and then, a terminal one line that is written over.
func TestProgressOfAWatch(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	watch := func(to io.Writer) *Progress {
		now := at
		p := &Progress{to: to, now: func() time.Time { return now }}
		for n := range 31 { // once a second
			now = at.Add(time.Duration(n) * time.Second)
			p.Show(migration.WatchProgress{Partitions: 5, Decided: n % 5, Unread: 200, Records: 100, Copied: int64(n)})
		}
		return p
	}
	t.Run("log", func(t *testing.T) {
		t.Parallel()
		var out bytes.Buffer
		watch(&out).End()
		if got := out.String(); strings.Count(got, "\n") != 3 || strings.Contains(got, "\r") || !strings.HasSuffix(got, "of 5 partitions decided, 30 of 100 records copied, missing 0\n") {
			t.Errorf("want three plain lines, got %q", got)
		}
	})
	t.Run("terminal", func(t *testing.T) {
		t.Parallel()
		w, seen := screenOf(80)
		p := watch(w)
		if got := seen(); !strings.HasPrefix(got, "10% [") || !strings.HasSuffix(got, "30 copied, 0 missing, 0 of 5 partitions decided") {
			t.Errorf("want one bar, got %q", got)
		}
		if p.End(); seen() != "" {
			t.Errorf("the bar stays: %q", seen())
		}
	})
}

func TestAnEstimateLeavesOutResumedWork(t *testing.T) {
	t.Parallel()
	w, seen := screenOf(80)
	now := time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	p := &Progress{to: w, now: func() time.Time { return now }}
	if p.Estimate("resumed", 500, 1000); strings.Contains(seen(), "left") {
		t.Errorf("an estimate without a rate: %q", seen())
	}
	now = now.Add(20 * time.Second)
	if p.Estimate("running", 600, 1000); !strings.HasPrefix(seen(), "60% [") || !strings.HasSuffix(seen(), "about 1m20s left, running") {
		t.Errorf("100 of the remaining 500 took 20s, and the bar is %q", seen())
	}
}

func TestAnEstimateLogsLessOftenInALongRun(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	now := time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
	p := &Progress{to: &log, now: func() time.Time { return now }}
	for second := range int64(600) {
		p.Estimate("running", second, 600)
		now = now.Add(time.Second)
	}
	if lines := strings.Count(log.String(), "\n"); lines != 4 {
		t.Errorf("ten minutes have %d lines, want 4:\n%s", lines, &log)
	}
}

func TestAFileIsNoTerminal(t *testing.T) {
	t.Parallel()
	f, err := os.Create(t.TempDir() + "/log")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if IsTerminal(f) || IsTerminal(&bytes.Buffer{}) {
		t.Error("a file or a buffer is taken for a terminal")
	}
}
