package lab

import (
	"context"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// Daemon is a server that is not a JVM.
type Daemon struct {
	// Name is that of the process and of its log.
	Name string
	// Ports is how many free ports the server needs.
	Ports int
	// Command returns the program and its arguments. It is called again with other ports if one of them is taken.
	Command func(ports []int) []string
	// Ready reports whether the server can be used. By default, it can be used at once.
	Ready func(context.Context) bool
}

// StartDaemon starts d with its log in dir, and returns when it is ready. It needs no test, so a TestMain can call it.
// The caller ends the server with [Process.Close].
func StartDaemon(ctx context.Context, dir string, d Daemon) (*Process, error) {
	p := &Process{name: d.Name, log: logFile(filepath.Join(dir, d.Name+".log")), ports: ports{reserve: harness.ReservePort}}
	p.probe = func(ctx context.Context) bool { return d.Ready == nil || d.Ready(ctx) }
	p.configure = func() error {
		free, err := p.ports.take(d.Ports)
		if err == nil {
			p.argv = d.Command(free)
		}
		return err
	}
	err := p.configure()
	if err == nil {
		err = p.start(ctx)
	}
	if err != nil {
		p.shut()
		return nil, err
	}
	return p, nil
}

// Close kills a process of [StartDaemon] and releases its ports.
func (p *Process) Close() { p.shut() }

// Tail returns the last lines of the process's log, with a heading.
func (p *Process) Tail() string { return p.log.tail(0) }
