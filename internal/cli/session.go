package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// options returns the library's options for this run of the program.
func (a *app) options(more ...migration.Option) session.Options {
	return session.Options{Logger: slog.New(router{a}), Tool: offsetmap.Tool{Name: program.Earlier, Version: version()}, StepsWith: more}
}

// router is the library's log handler. It prints the waits of the steps, and hands the records of
// other parts to their own handlers.
type router struct{ *app }

func (router) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelInfo }
func (r router) WithGroup(string) slog.Handler              { return r }

func (r router) Handle(ctx context.Context, record slog.Record) error {
	if record.Level >= slog.LevelWarn {
		r.note("warning: %s", sentence(record))
	}
	return waits{r.asides()}.Handle(ctx, record)
}

func (r router) WithAttrs(attrs []slog.Attr) slog.Handler {
	switch from := attrs[0].Value.String(); {
	case from == session.FromWorkspace:
		return notes{r}
	case from == session.FromConnect && r.metrics != nil:
		return requestErrors{newPatience(r.errs, time.Now), r.metrics.Failed}
	default:
		return newPatience(r.errs, time.Now)
	}
}

// notes prints the library's sentences for the operator.
type notes struct{ router }

func (n notes) Handle(ctx context.Context, record slog.Record) error {
	if record.Level >= slog.LevelWarn {
		return n.router.Handle(ctx, record)
	}
	n.note("%s", record.Message)
	return nil
}

// open reads migration.yaml and creates the clients. It tests the connection to each cluster
// that has a properties file.
func (a *app) open(ctx context.Context, more ...migration.Option) (*session.Session, error) {
	s, err := a.openFiles(more...)
	if err != nil {
		return nil, err
	}
	if session.RehearsalLeft(s.Migration) {
		a.note("warning: a rehearsal is running, or was killed and may still be copying: %s removes what it left", a.command("rehearse", "--cleanup"))
	}
	return s, s.Dial(ctx)
}

// openFiles reads migration.yaml, and contacts no server.
func (a *app) openFiles(more ...migration.Option) (*session.Session, error) {
	m, err := config.Read(a.file, func(m *config.Migration) { m.RollingBack = a.rollingBack })
	if err != nil {
		return nil, err
	}
	a.read = m
	return session.New(m, a.options(more...)), nil
}

// workspaceOf returns the library's view of a session.
func workspaceOf(s *session.Session) *workspace.Workspace {
	return (*workspace.Workspace)(session.HandleOf(s))
}

// savepointIn returns the savepoint that a migration file names, or else the one that stopped
// its job.
func (a *app) savepointIn(ctx context.Context, m *config.Migration) (string, error) {
	if m.Positions.Savepoint != "" || m.Positions.From != "savepoint" {
		return m.Positions.Savepoint, nil
	}
	s, err := session.Open(ctx, m, a.options())
	if err != nil {
		return "", err
	}
	defer s.Close()
	return s.FinalSavepoint(ctx)
}

// warningLines writes warnings, each with its operator where it is about one: a
// job may have several sources.
func warningLines(w io.Writer, all []flinkstate.Warning) {
	for _, warning := range all {
		about := ""
		if warning.OperatorID != "" {
			about = ", operator " + called(warning.OperatorID, cmp.Or(warning.UID, warning.Name))
		}
		fmt.Fprintf(w, "\nwarning %s%s: %s\n", warning.Code, about, escape.Line(warning.Text))
	}
}

// explainWarnings prints, for each kind of warning, the explain command that describes its
// consequences and its fix.
func (a *app) explainWarnings(all []flinkstate.Warning) {
	var ids []string
	for _, warning := range all {
		if c, known := warningCheck(warning.Code); known {
			ids = append(ids, c.ID)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		a.note("hint: %s explain %s", program.Name, id)
	}
}

// warningCheck returns the check that evaluates warnings with this code during planning.
func warningCheck(code flinkstate.WarningCode) (preflight.Check, bool) {
	return preflight.Explain("flink/" + string(code))
}
