package flinklab

import (
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	pollEvery = 20 * time.Millisecond
	// mark is the prefix that distinguishes a program's answers from the log lines of its libraries.
	mark = "@flinklab "
)

// lineProtocol is a program that takes commands, one a line, and answers each with a line whose first word says what it is.
type lineProtocol struct {
	process *lab.Process
	read    int // how much of the log has been looked at for answers
}

// start returns when the program has said ready.
func start(t testing.TB, name, ready string, args ...string) *lineProtocol {
	t.Helper()
	return startProgram(t, lab.Program{Name: name, Args: args}, ready)
}

func startProgram(t testing.TB, p lab.Program, ready string) *lineProtocol {
	t.Helper()
	p.Ready = func(log string) bool { return strings.Contains(log, mark+ready+"\n") }
	c := &lineProtocol{process: lab.StartProgram(t, p)}
	c.await(t, answerWithin, ready)
	return c
}

// ask sends a command. The reply must begin with the word answer; ask returns the rest.
func (c *lineProtocol) ask(t testing.TB, command, answer string) string {
	t.Helper()
	c.process.Tell(t, command)
	return c.await(t, answerWithin, answer)
}

// await reads the next marked line, which must begin with the word, and returns the rest.
func (c *lineProtocol) await(t testing.TB, within time.Duration, word string) string {
	t.Helper()
	deadline := time.Now().Add(within)
	for {
		// Check this before reading the log: an answer may be the last line of a process.
		running := c.process.Running()
		if line, ok := c.next(); ok {
			got, rest, _ := strings.Cut(line, " ")
			if got != word {
				t.Fatalf("%s: waiting for %s: %s", c.process.Name(), word, line)
			}
			return rest
		}
		if !running {
			t.Fatalf("%s: waiting for %s: the program has ended", c.process.Name(), word)
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s: waiting for %s: no answer within %s", c.process.Name(), word, within)
		}
		time.Sleep(pollEvery)
	}
}

// next returns the next complete marked line.
func (c *lineProtocol) next() (string, bool) {
	for log := c.process.Log(); ; {
		line, _, whole := strings.Cut(log[c.read:], "\n")
		if !whole {
			return "", false
		}
		c.read += len(line) + 1
		if text, ours := strings.CutPrefix(line, mark); ours {
			return text, true
		}
	}
}
