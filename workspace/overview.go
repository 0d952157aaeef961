package workspace

import (
	"context"
	_ "embed"
	"errors"
	"html/template"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/report"
)

//go:embed index.html
var indexText string

// indexPage is what index.html shows.
type indexPage struct {
	Approved map[string][]string // the names of the migrations, by the digest of the directory that has approved them
	CSS      template.CSS
	At       offsetmap.Time
	Rows     []Result[*migration.Status]
	Reports  map[string]string // by name, relative to the page
	Problem  error
}

// Report writes the report of each migration into its state directory, as [Workspace.Report] does. A
// migration without a plan has no report, and its result has neither a Value nor an Err.
//
// It then writes state/index.html in the set's directory, with what [Set.Status] finds and a link to each report.
// The error says what could not be written. An unhealthy migration or a server that is down is only shown on the page.
func (s Set) Report(ctx context.Context) ([]Result[*report.Document], error) {
	members, err := s.open()
	if err != nil {
		return nil, err
	}
	rows, problem := s.Status(ctx)
	statuses := map[string]*migration.Status{}
	for _, row := range rows {
		statuses[row.Path] = row.Value
	}
	results := each(members, runtime.GOMAXPROCS(0), func(w *Workspace) (*report.Document, error) {
		d, err := w.report("", statuses[w.session().Path])
		if errors.Is(err, ErrNoPlan) {
			return nil, nil //nolint:nilnil // see above
		}
		return d, err
	})
	page := indexPage{CSS: template.CSS(tables.CSS), At: offsetmap.At(time.Now()), Reports: map[string]string{}} //nolint:gosec // the style sheet is embedded
	page.Approved = map[string][]string{}
	for i, r := range results {
		if r.Value != nil && r.Value.Approval != nil && r.Value.Approval.SetDigest != "" {
			digest := r.Value.Approval.SetDigest
			page.Approved[digest] = append(page.Approved[digest], r.Name)
		}
		if r.Value != nil {
			page.Reports[r.Name] = linkTo(members[i].Value.session().PathOf("report.html"), s.stateDir())
		}
	}
	page.Rows, page.Problem = rows, problem
	path := filepath.Join(s.stateDir(), "index.html")
	write := func(w io.Writer) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return indexTemplate().Execute(w, page)
	}
	if err := os.MkdirAll(s.stateDir(), 0o700); err != nil {
		return results, err
	}
	if err := localfs.Replace(path, write); err != nil {
		return results, err
	}
	s.Options.internal().Notef("written: %s", path)
	return results, failure(results)
}

var indexTemplate = sync.OnceValue(func() *template.Template {
	cells := func(name string, s *migration.Status) []any { return tables.Overview(tables.Wide{}, name, s) }
	return template.Must(template.New("index").Funcs(template.FuncMap{"cells": cells, "line": escape.Line}).Parse(indexText))
})

// linkTo returns the address of a file for a page in a directory.
func linkTo(file, dir string) string {
	file, _ = filepath.Abs(file)
	dir, _ = filepath.Abs(dir)
	relative, _ := filepath.Rel(dir, file) // there is no link to another drive
	return (&url.URL{Path: filepath.ToSlash(relative)}).String()
}
