package cli

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/kube/kubeclient"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// options returns the library's options for this run of the program.
func (a *app) options(more ...migration.Option) session.Options {
	o := session.Options{Logger: slog.New(router{app: a}), Tool: offsetmap.Tool{Name: program.Earlier, Version: version()}, StepsWith: more, OpenKubernetes: kubeclient.Open}
	if a.pod != nil {
		o.Command = a.hints().Command
	}
	return o
}

// workspaceOptions returns the same options for package workspace.
func (a *app) workspaceOptions() workspace.Options {
	o := a.options()
	return workspace.Options{Logger: o.Logger, Tool: o.Tool, Kubernetes: o.OpenKubernetes}
}

// open reads migration.yaml and creates the clients. It tests the connection to each cluster
// that has a properties file.
func (a *app) open(ctx context.Context, more ...migration.Option) (*session.Session, error) {
	s, err := a.openUnconnected(more...)
	if err != nil {
		return nil, err
	}
	return s, s.Dial(ctx)
}

// openUnconnected is like open, for a command that connects by itself.
func (a *app) openUnconnected(more ...migration.Option) (*session.Session, error) {
	s, err := a.openFiles(more...)
	if err == nil && session.RehearsalLeft(s.Migration) {
		a.note("warning: a rehearsal is running, or was killed and may still be copying: {run:rehearse --cleanup} removes what it left")
	}
	return s, err
}

// openFiles reads migration.yaml, and contacts no server.
func (a *app) openFiles(more ...migration.Option) (*session.Session, error) {
	rollingBack := a.running == "rollback" || a.running == "restore"
	if err := a.readFile(func(m *config.Migration) { m.RollingBack = rollingBack }); err != nil {
		return nil, err
	}
	return session.New(a.read, a.options(more...)), nil
}

// readFile reads migration.yaml into a.read. The adjustments apply before the file is validated.
func (a *app) readFile(adjustments ...func(*config.Migration)) error {
	if a.isSet {
		return a.errIsSet()
	}
	m, err := config.Read(a.file, adjustments...)
	if err == nil {
		a.read = m
	}
	return err
}

// workspaceOf returns the library's view of a session.
func workspaceOf(s *session.Session) *workspace.Workspace {
	return (*workspace.Workspace)(session.HandleOf(s))
}

// inSession returns a step that runs on the open migration.
func (a *app) inSession(do func(context.Context, *session.Session) error) func(context.Context) error {
	return func(ctx context.Context) error {
		s, err := a.open(ctx)
		if err != nil {
			return err
		}
		defer s.Close()
		return do(ctx, s)
	}
}

// inService is like inSession, but creates no state directory.
func (a *app) inService(do func(context.Context, *session.Session) error) func(context.Context) error {
	return func(ctx context.Context) error {
		s, err := a.openUnconnected()
		if err != nil {
			return err
		}
		defer s.Close()
		if err := s.DialService(ctx); err != nil {
			return err
		}
		return do(ctx, s)
	}
}

// withPlan returns a step that runs on the open migration and its plan.
func (a *app) withPlan(do func(context.Context, *session.Session, *offsetmap.Plan) error) func(context.Context) error {
	return a.inSession(func(ctx context.Context, s *session.Session) error {
		plan, err := session.ReadPlan(s.Dir)
		if err != nil {
			return err
		}
		return do(ctx, s, plan)
	})
}

// ignoreExportedFile is for a command that needs no migration file, or whose flags replace it. A variable
// that is exported for the other commands must not fail it. A typed -f stays.
func (a *app) ignoreExportedFile() {
	if a.fileExported {
		a.file = ""
		a.note("environment: --file is ignored, because this command does not need it")
	}
}

// ignoreUnwrittenFile is ignoreExportedFile for a command that uses the file only if there is one.
func (a *app) ignoreUnwrittenFile() {
	if _, err := os.Stat(a.file); errors.Is(err, fs.ErrNotExist) {
		a.ignoreExportedFile()
	}
}
