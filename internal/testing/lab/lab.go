package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// Lab is a running stage. Its fields are set when [Start] or [Shared.Get] returns and are not to be changed.
type Lab struct {
	// Version is the Kafka release of the brokers and of the first worker.
	Version        string
	Source, Target *Broker
	// Worker keeps its topics on the target and produces to it.
	Worker *Worker

	dir       string
	java17    bool
	first     release
	old       map[string]release // of the brokers with ZooKeeper, by name
	zooKeeper string             // its address
	tiered    string             // directory of the remote storage jars, with Options.Tiered
	shared    bool
	reserve   func() (port int, release func(), err error)

	mu         sync.Mutex
	processes  []*Process
	numWorkers int
	numNames   int
}

// release is what a JVM of one Kafka version needs on its command line.
type release struct {
	launcher, jars, classPath, logging string
}

// Start starts a stage for t and stops it at the end of t. It calls [Require] for [JVM] itself; jars that cannot be
// fetched count as a stage that cannot run here.
func Start(t testing.TB, o Options) *Lab {
	t.Helper()
	return start(t, o, harness.ReservePort)
}

func start(t testing.TB, o Options, reserve func() (int, func(), error)) *Lab {
	t.Helper()
	o.Version = cmp.Or(o.Version, DefaultVersion)
	require(t, JVM, o.Version)
	l, err := prepare(t.Context(), t.TempDir(), o, reserve)
	if err != nil {
		RequireParts(t, JVM, err.Error())
	}
	t.Cleanup(l.close)
	if err := l.open(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	l.showLogsIfFailed(t)
	return l
}

// prepare has everything ready that the processes need. Its errors mean that the stage cannot run on this machine.
func prepare(ctx context.Context, dir string, o Options, reserve func() (int, func(), error)) (*Lab, error) {
	l := &Lab{Version: o.Version, dir: dir, java17: o.Java17, reserve: reserve}
	var err error
	l.first, err = l.release(ctx, o.Version)
	if err == nil && o.Tiered {
		l.tiered, err = fetchJars(ctx, o.Version, tieredJars, dir)
	}
	l.old = map[string]release{}
	for name, version := range map[string]string{"source": o.SourceVersion, "target": o.TargetVersion} {
		if err == nil && version != "" {
			l.old[name], err = l.releaseOf(ctx, version, zooKeeperJars)
		}
	}
	return l, err
}

func (l *Lab) release(ctx context.Context, version string) (release, error) {
	return l.releaseOf(ctx, version, stageJars)
}

func (l *Lab) releaseOf(ctx context.Context, version, part string) (release, error) {
	major, err := majorOf(version)
	if err != nil {
		return release{}, err
	}
	find := FindJava
	if major < 4 || l.java17 {
		find = FindJava17
	}
	launcher, err := find()
	if err != nil {
		return release{}, err
	}
	jars, err := fetchJars(ctx, version, part, l.dir)
	if err != nil {
		return release{}, err
	}
	file := filepath.Join(l.dir, fmt.Sprintf("logging-%d.properties", major))
	text, flag := logging(major, file)
	return release{launcher: launcher, jars: jars, classPath: filepath.Join(jars, "*"), logging: flag}, os.WriteFile(file, []byte(text), 0o600)
}

// open starts the brokers side by side, and then the worker, which needs the target.
func (l *Lab) open(ctx context.Context, o Options) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if len(l.old) > 0 {
		if err := l.startZooKeeper(ctx, cmp.Or(l.old["target"], l.old["source"])); err != nil {
			return err
		}
	}
	var wg sync.WaitGroup
	var sourceErr, targetErr error
	wg.Go(func() { l.Source, sourceErr = l.startCluster(ctx, "source", SourceClusterID, o, o.Source) })
	wg.Go(func() {
		l.Target, targetErr = l.startCluster(ctx, "target", cmp.Or(o.TargetID, TargetClusterID), o, o.Target)
	})
	wg.Wait()
	if err := errors.Join(sourceErr, targetErr); err != nil || o.BrokersOnly {
		return err
	}
	var err error
	l.Worker, err = l.startWorker(ctx, l.first, WorkerOptions{Properties: o.Worker, OffsetFlushInterval: o.OffsetFlushInterval})
	return err
}

func (l *Lab) newProcess(name string) *Process {
	p := &Process{name: name, log: logFile(filepath.Join(l.dir, name+".log")), ports: ports{reserve: l.reserve}}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.processes = append(l.processes, p)
	return p
}

func (l *Lab) forget(gone *Process) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.processes = slices.DeleteFunc(l.processes, func(p *Process) bool { return p == gone })
}

func (l *Lab) all() []*Process {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.processes)
}

// close kills all processes, because their data is no longer needed.
func (l *Lab) close() {
	var wg sync.WaitGroup
	for _, p := range l.all() {
		wg.Go(p.shut)
	}
	wg.Wait()
}

// showLogsIfFailed adds to the output of t, if it fails, the last lines that each process logs from now on.
func (l *Lab) showLogsIfFailed(t testing.TB) {
	from := map[*Process]int64{}
	for _, p := range l.all() {
		if l.shared {
			from[p] = p.log.size()
		}
	}
	t.Cleanup(func() {
		for _, p := range l.all() {
			showLogIfFailed(t, p, from[p])
		}
	})
}

func showLogIfFailed(t testing.TB, p *Process, from int64) {
	t.Helper()
	if t.Failed() {
		t.Logf("%s: %s", p.name, p.log.tail(from))
	}
}
