package faults

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// clocksJump moves the program's wall clock forward or back by an hour when it sends a request. The monotonic
// clock is not affected, as when a machine's time is set.
func clocksJump() []Case {
	var cases []Case
	for _, w := range append(slices.Clone(mainPath), point{"plan", readOffsets}, point{"return to a group", secondReading}) {
		for _, jump := range []int{-3600, 3600} {
			how := "forward"
			if jump < 0 {
				how = "back"
			}
			cases = append(cases, Case{
				Step: w.step, Fault: "clock of the program set " + how + " by an hour", When: "at " + w.at.String(), family: "clock", memory: true,
				run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.clockJumps(ctx, w.step, w.at, jump) },
			})
		}
	}
	return cases
}

// clockJumps runs a step during which the clock jumps, and then retries it with a correct clock.
func (tr *trial) clockJumps(ctx context.Context, step string, at request, seconds int) (*Outcome, error) {
	if err := tr.runUpTo(ctx, step); err != nil {
		return nil, err
	}
	args, err := tr.args(step)
	if err != nil {
		return nil, err
	}
	jumped := filepath.Join(tr.dir, "jumped")
	tr.proxy.Intercept(func(e *Exchange) bool {
		if e.Kind == at.kind && e.Nth == at.nth {
			if err := os.WriteFile(jumped, nil, 0o600); err != nil {
				tr.logf("%v", err)
			}
			time.Sleep(50 * time.Millisecond) // the program polls every millisecond
			tr.logf("the clock is set by %+d s", seconds)
		}
		return false
	})
	p, err := startProgram(ctx, tr.JumpingProgram, tr.dir, []string{fmt.Sprintf("FAULTS_CLOCK=%s,%d", jumped, seconds)}, args...)
	if err != nil {
		return nil, err
	}
	out := &Outcome{}
	if out.First, err = tr.wait(p, args); err != nil {
		return out, err
	}
	tr.proxy.Intercept(nil)
	if _, err := os.Stat(jumped); err != nil {
		return out, fmt.Errorf("%s sent no %s: %w", step, at, err)
	}
	return out, tr.retryAndFinish(ctx, step, out)
}

// BuildJumping compiles examples/runbook with a wall clock that jumps. The environment variable FAULTS_CLOCK
// holds the path of a file and a number of seconds. The clock jumps by those seconds as soon as the file
// exists.
func BuildJumping(ctx context.Context, tree, dir string) (string, error) {
	root, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return "", err
	}
	// An overlay may not replace a file in the module cache, where a downloaded toolchain is stored.
	link := filepath.Join(dir, "goroot")
	if err := os.Symlink(strings.TrimSpace(string(root)), link); err != nil {
		return "", err
	}
	timeDir := filepath.Join(link, "src", "time")
	source, err := os.ReadFile(filepath.Join(timeDir, "time.go"))
	if err != nil {
		return "", err
	}
	const is = "func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n"
	patched := bytes.Replace(source, []byte(is), []byte(is+"\tsec += jumpedBy()\n"), 1)
	if bytes.Equal(patched, source) {
		return "", errors.New("time.Now of this release of Go is not the one that is known: a clock cannot be made to jump")
	}
	overlay := map[string]string{}
	for name, text := range map[string][]byte{"time.go": patched, "jump.go": []byte(jump)} {
		to := filepath.Join(dir, "overlay-"+name)
		if err := os.WriteFile(to, text, 0o600); err != nil {
			return "", err
		}
		overlay[filepath.Join(timeDir, name)] = to
	}
	text, err := json.Marshal(map[string]any{"Replace": overlay})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return "", err
	}
	program := filepath.Join(dir, "runbook-jumping")
	// Without -trimpath, each link would miss the build cache.
	cmd := exec.CommandContext(ctx, filepath.Join(link, "bin", "go"), "build", "-C", tree, "-trimpath", "-ldflags=-s -w", "-overlay", file, "-o", program, "./examples/runbook")
	cmd.Env = append(os.Environ(), "GOROOT="+link, "GOTOOLCHAIN=local")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build examples/runbook: %w\n%s", err, out)
	}
	return program, nil
}

// jump becomes a file of package time.
const jump = `package time

import (
	"sync/atomic"
	"syscall"
)

var jumpFile, jumpSeconds = jumpOf()

func jumpOf() (file string, seconds int64) {
	text, _ := syscall.Getenv("FAULTS_CLOCK")
	for i := len(text) - 1; i > 0; i-- {
		if text[i] != ',' {
			continue
		}
		n, sign := int64(0), int64(1)
		for _, c := range []byte(text[i+1:]) {
			if c == '-' {
				sign = -1
			} else {
				n = 10*n + int64(c-'0')
			}
		}
		return text[:i], sign * n
	}
	return "", 0
}

var jumped atomic.Int64

func init() {
	if jumpFile != "" {
		go await()
	}
}

// await polls for the file, because the clock is also read where the runtime allows no system call.
func await() {
	var s syscall.Stat_t
	for syscall.Stat(jumpFile, &s) != nil {
		Sleep(Millisecond)
	}
	jumped.Store(jumpSeconds)
}

func jumpedBy() int64 { return jumped.Load() }
`
