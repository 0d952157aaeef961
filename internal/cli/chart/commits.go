package chart

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
)

// This file brings each commit to the watching process. The kubelet needs a minute to update a mounted ConfigMap.

const (
	// mountDir is where the declarations expect the files of their ConfigMap.
	mountDir = "/work"
	// commitsEvery is how often the ConfigMap is read, unless the rounds are more frequent.
	commitsEvery = 5 * time.Second
)

// commits keeps a copy of the ConfigMap with the declarations in a directory.
type commits struct {
	*Pod
	dir     string
	changed chan struct{}
	written map[string]string // by the name of the file
	usesAPI bool              // the API server has answered once
}

// run keeps the copy current until ctx is done.
func (c *commits) run(ctx context.Context, every time.Duration) {
	failed := false
	for ctxtime.Sleep(ctx, every) == nil {
		hasChanged, err := c.refresh(ctx)
		if err != nil && !failed && ctx.Err() == nil {
			c.Program.Notef("warning: changes of the values are not applied until they can be read again: %v", err)
		}
		failed = err != nil
		if hasChanged && len(c.changed) == 0 {
			c.changed <- struct{}{}
		}
	}
}

// read returns the data of the ConfigMap. The mounted files count only until the API server answers, because they may be older.
func (c *commits) read(ctx context.Context) (map[string]*string, error) {
	data, err := c.objects.read(ctx, c.objects.values)
	if err == nil || c.usesAPI {
		c.usesAPI = true
		return data, err
	}
	paths, _ := filepath.Glob(filepath.Join(filepath.Dir(c.File), "[^.]*")) // the pattern is valid
	data = map[string]*string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		data[filepath.Base(path)] = new(string(text))
	}
	return data, nil
}

// refresh updates the copy, and reports whether it has changed.
func (c *commits) refresh(ctx context.Context) (hasChanged bool, _ error) {
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return false, err
	}
	data, err := c.read(ctx)
	if err != nil {
		return false, err
	}
	v, _ := parseValues(data)
	if v.Apply != nil && !*v.Apply { // this commit needs an approval, and is about to replace the pod
		return false, nil
	}
	c.setValues(v)
	for file := range c.written {
		if data[file] != nil {
			continue
		}
		if err := os.Remove(filepath.Join(c.dir, file)); err != nil {
			return hasChanged, err
		}
		delete(c.written, file)
		hasChanged = true
	}
	files := collect.SortedKeys(data)
	for _, file := range slices.Concat(collect.Without(files, isDeclaration), files) { // a declaration follows the files that it names
		if c.written[file] == *data[file] {
			continue
		}
		if err := c.write(file, *data[file]); err != nil {
			return hasChanged, err
		}
		hasChanged = true
	}
	return hasChanged, nil
}

func isDeclaration(file string) bool { return strings.HasSuffix(file, ".yaml") }

func (c *commits) write(file, text string) error {
	moved := text
	for _, field := range []string{`"properties": "`, `"file": "`} {
		moved = strings.ReplaceAll(moved, field+mountDir+"/", field+c.dir+"/")
	}
	name, _, _ := strings.Cut(file, ".")
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := localfs.WriteFile(filepath.Join(c.dir, file), []byte(moved)); err != nil {
		return err
	}
	c.written[file] = text
	c.revision++
	delete(c.updates, name)
	return nil
}
