package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// CompleteTemplate fills in the empty values of a template from a migration file and its workers.
// The file may be incomplete, because its connector config is being generated.
func (o Options) CompleteTemplate(ctx context.Context, file string, t *preflight.Template) error {
	m := config.Migration{Path: file}
	if _, err := m.Decode(); err != nil {
		return err
	}
	orElse := func(list *[]string, ofFile []string) {
		if len(*list) == 0 {
			*list = ofFile
		}
	}
	orElse(&t.SourceBootstrap, m.Source.Bootstrap)
	orElse(&t.TargetBootstrap, m.Target.Bootstrap)
	orElse(&t.Topics, m.Topics)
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
