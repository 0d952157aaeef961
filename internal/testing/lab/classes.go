package lab

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// command is the command line of a main class of Kafka. Most of a JVM's start goes into reading and verifying classes, so
// the first run on a machine lists those it needs, and later runs map them from an archive in the cache (class data
// sharing, JEP 310). A JVM that cannot use the archive starts without it.
type command struct {
	argv []string

	classPath, archive string
	list               string // where this run lists its classes; empty if the archive is there
}

func (l *Lab) java(rel release, main string, args ...string) command {
	c := command{classPath: rel.classPath}
	var sharing []string
	if launcher, err := os.Stat(rel.launcher); err == nil && rel.classPath == filepath.Join(rel.jars, "*") {
		// An archive works only with one build of Java.
		build := sha256.Sum256(fmt.Append(nil, rel.launcher, launcher.ModTime().Unix()))
		c.archive = fmt.Sprintf("%s-%s-%x.jsa", rel.jars, main, build[:4])
		if _, err := os.Stat(c.archive); err == nil {
			sharing = []string{"-XX:SharedArchiveFile=" + c.archive}
		} else if list := filepath.Join(l.dir, filepath.Base(c.archive)+".classes"); claim(list) {
			c.list, sharing = list, []string{"-XX:DumpLoadedClassList=" + list}
		}
	}
	c.argv = slices.Concat([]string{rel.launcher, tempDirFlag(l.dir)}, jvmFlags(), sharing, []string{rel.logging, "-cp", rel.classPath, main}, args)
	return c
}

// claim creates a file, and reports whether it was the first to do so.
func claim(file string) bool {
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL, 0o600)
	return err == nil && f.Close() == nil
}

// start runs the command as p until it is ready.
func (c command) start(ctx context.Context, p *Process) error {
	p.argv = c.argv
	if err := p.start(ctx); err != nil {
		return err
	}
	c.keepClasses(ctx)
	return nil
}

// keepClasses makes the archive of what the run has listed so far. A failure costs later runs time and nothing else.
func (c command) keepClasses(ctx context.Context) {
	listed, err := os.ReadFile(c.list)
	if err != nil || len(listed) == 0 {
		return
	}
	dir, err := os.MkdirTemp(filepath.Dir(c.archive), ".classes-")
	if err != nil {
		return
	}
	defer func() { _ = os.RemoveAll(dir) }()
	list, archive := filepath.Join(dir, "list"), filepath.Join(dir, "archive")
	// The JVM may be in the middle of a line.
	if os.WriteFile(list, listed[:bytes.LastIndexByte(listed, '\n')+1], 0o600) != nil {
		return
	}
	dump := exec.CommandContext(ctx, c.argv[0], append(jvmFlags(),
		"-Xshare:dump", "-XX:SharedClassListFile="+list, "-XX:SharedArchiveFile="+archive, "-cp", c.classPath)...)
	dump.SysProcAttr = procAttr()
	if dump.Run() == nil {
		_ = os.Rename(archive, c.archive)
	}
}
