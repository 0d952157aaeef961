// Package cli defines the commands of the flinkmm2 program. It parses flags, asks, and prints
// results and the next step. The work is done by package workspace and the packages below it.
//
// To add a command, write it in the cmd_*.go file of its group, and register it in app.go. Then add a script to
// testdata/script, and run "make cli-docs". Rules belong in the library, and not in a command.
package cli

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/files/memory"
)

// collectAt is the default GOGC. Collecting less often saves a sixth of the time of a short
// run. It costs no memory, because the buffers stay in use until the program exits.
const collectAt = 200

// collectStreamAt is the default GOGC of a command that discards what it fetches, and would
// fill any room with garbage.
const collectStreamAt = 80

func collectGarbageAt(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// Main runs the program with the process's arguments, and exits with its status.
func Main(r Release) {
	release, program.Name = r, program.NameOf(os.Args[0])
	collectGarbageAt(collectAt)
	if limit, known := memory.SoftLimit(); known && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit) // otherwise garbage alone could exhaust a container
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// After a signal, a step may still read back a write and release its locks. A second signal
	// ends that too. A signal that follows at once is a copy sent to the whole process group.
	context.AfterFunc(ctx, func() {
		signal.Ignore(syscall.SIGPIPE) // Ctrl-C also ends a tee that reads the output
		time.Sleep(time.Second)
		stop()
		fmt.Fprintln(os.Stderr, "\nstopping; interrupt again to quit at once")
	})
	status := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(status)
}
