package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/strictyaml"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// CompleteTemplate fills in the empty values of a template from a migration file and its workers.
// The file may be incomplete, because its connector config is being generated.
func (o Options) CompleteTemplate(ctx context.Context, file string, t *preflight.Template) error {
	text, err := userfile.Read(file, userfile.ConfigFile)
	if errors.Is(err, fs.ErrNotExist) {
		return hint.Usagef("%s: there is no such file", file)
	} else if err != nil {
		return err
	}
	var m config.File
	if err := strictyaml.Unmarshal(text, &m); err != nil {
		return config.InFile(file, err)
	}
	for _, list := range []struct{ to, from *[]string }{{&t.SourceBootstrap, &m.Source.Bootstrap}, {&t.TargetBootstrap, &m.Target.Bootstrap}, {&t.Topics, &m.Topics}} {
		if len(*list.to) == 0 {
			*list.to = *list.from
		}
	}
	if m.Attest.Isolation != nil {
		t.Isolation = cmp.Or(t.Isolation, m.Attest.Isolation.Value)
	}
	if t.Version.Known() || len(m.Connect.URLs) == 0 {
		return nil
	}
	var p config.Problems
	m.Connect.Resolve(filepath.Dir(file))
	if m.Connect.CheckWorkers("connect", m.Connect.URLs, &p); len(p) > 0 {
		return config.InFile(file, errors.Join(p...))
	}
	var worker preflight.LintOptions
	if err := o.AskWorker(ctx, m.Connect, nil, &worker); err != nil {
		return fmt.Errorf("config generate: %w", err)
	}
	t.Version = worker.Version
	return nil
}
