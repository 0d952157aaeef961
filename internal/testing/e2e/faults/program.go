package faults

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// Exit says how a run of the program ended.
type Exit struct {
	// Status is the exit status, or -1 if a signal ended the program.
	Status int
	// Message is the last line that the program printed, hints aside.
	Message string

	stdout, stderr string
}

// process is a run of the program.
type process struct {
	cmd         *exec.Cmd
	out, errs   bytes.Buffer
	ended       chan struct{}
	once        sync.Once
	interrupted bool // valid once ended is closed
}

// runTimeout limits one run of the program, whose own timeout for a request to Connect is 100 s.
const runTimeout = 5 * time.Minute

// startProgram starts the program in a directory, with additional environment variables.
func startProgram(ctx context.Context, program, dir string, env []string, args ...string) (*process, error) {
	return launch(ctx, dir, env, program, append([]string{"-f", "migration.yaml"}, args...)...)
}

// startWithFileLimit starts the program with a limit on the size of its files.
func startWithFileLimit(ctx context.Context, program, dir string, bytes int, args ...string) (*process, error) {
	return launch(ctx, dir, nil, "prlimit", append([]string{fmt.Sprintf("--fsize=%d", bytes), program, "-f", "migration.yaml"}, args...)...)
}

// limit sets that limit for a running process.
func limit(ctx context.Context, pid, bytes int) error {
	out, err := exec.CommandContext(ctx, "prlimit", fmt.Sprintf("--pid=%d", pid), fmt.Sprintf("--fsize=%d", bytes)).CombinedOutput()
	if err != nil {
		return fmt.Errorf("prlimit: %w: %s", err, out)
	}
	return nil
}

func launch(ctx context.Context, dir string, env []string, program string, args ...string) (*process, error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	p := &process{ended: make(chan struct{})}
	p.cmd = exec.CommandContext(ctx, program, args...)
	p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr = dir, &p.out, &p.errs
	p.cmd.Env = append(append(os.Environ(), "TZ=UTC"), env...)
	if err := p.cmd.Start(); err != nil {
		cancel()
		return nil, err
	}
	go func() {
		defer cancel()
		_ = p.cmd.Wait() // ProcessState has the result
		p.interrupted = ctx.Err() != nil
		close(p.ended)
	}()
	return p, nil
}

// kill sends SIGKILL, and waits for the process to end.
func (p *process) kill() {
	p.once.Do(func() { _ = p.cmd.Process.Kill() }) // fails only if the process has ended
	<-p.ended
}

func (p *process) await() (Exit, error) {
	<-p.ended
	e := Exit{Status: p.cmd.ProcessState.ExitCode(), stdout: p.out.String(), stderr: p.errs.String()}
	// The directory is removed first, so that a path is not truncated.
	e.Message = lastMessage(strings.ReplaceAll(e.stderr, p.cmd.Dir+"/", ""))
	if p.interrupted {
		return e, errors.New("the program timed out; its output: " + e.stderr)
	}
	return e, nil
}

// lastMessage returns the program's error, or else its last line that is not a hint.
func lastMessage(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	last := ""
	for i, line := range lines {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "runbook: ") {
			last = line
			if i+1 < len(lines) && strings.HasPrefix(lines[i+1], "  ") { // the first of its findings
				last += ": " + strings.TrimSpace(lines[i+1])
			}
			break
		}
		if line != "" && !strings.HasPrefix(line, "hint:") && !strings.HasPrefix(line, "next:") {
			last = line
		}
	}
	const most = 240
	if r := []rune(last); len(r) > most {
		last = string(r[:most]) + "…"
	}
	return last
}
