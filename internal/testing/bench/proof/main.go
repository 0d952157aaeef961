//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

func main() {
	if err := run(context.Background(), os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "proof:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	if len(args) >= 3 && args[0] == "measure" {
		return measure(ctx, args[1], args[2:], out)
	}
	if len(args) < 3 || readers[args[0]] == nil {
		return errors.New("this program is a part of a benchmark; run make bench-proof")
	}
	clusters := args[2:]
	counts, errs := make([]int64, len(clusters)), make([]error, len(clusters))
	var wg sync.WaitGroup
	for i, cluster := range clusters {
		wg.Go(func() {
			address, records, _ := strings.Cut(cluster, "=")
			var want int64
			if want, errs[i] = strconv.ParseInt(cmp.Or(records, "0"), 10, 64); errs[i] == nil {
				counts[i], errs[i] = readers[args[0]](ctx, address, args[1], want)
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(counts)
}

// usage is what a process took.
type usage struct {
	Wall, CPU float64 // seconds
	Peak      float64 // resident MiB
}

// measure exists because Linux counts a parent's peak memory toward its child's. The benchmark's
// process is large after it has written the records, and this one is smaller than any reader.
func measure(ctx context.Context, file string, argv []string, out io.Writer) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = out, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	began := time.Now()
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", argv[0], err)
	}
	u := usage{Wall: time.Since(began).Seconds(), CPU: (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()}
	rusage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	if !ok {
		return errors.New("the system does not report peak memory")
	}
	u.Peak = float64(rusage.Maxrss) / 1024
	text, err := json.Marshal(u)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}
