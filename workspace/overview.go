package workspace

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"html/template"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/localfs"
	"github.com/flinkmm2/flinkmm2/internal/style"
	"github.com/flinkmm2/flinkmm2/internal/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/report"
)

//go:embed index.html
var indexText string

// indexPage is what index.html shows.
type indexPage struct {
	CSS     template.CSS
	At      offsetmap.Time
	Rows    []indexRow
	Problem error
}

type indexRow struct {
	Cells   []any
	Report  string // relative to the page; empty if there is none
	Problem error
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
	results := each(members, runtime.GOMAXPROCS(0), func(w *Workspace) (*report.Document, error) {
		d, err := w.Report("")
		if errors.Is(err, ErrNoPlan) {
			return nil, nil //nolint:nilnil // see above
		}
		return d, err
	})
	links := map[string]string{}
	for i, r := range results {
		if r.Value != nil {
			links[r.Name] = linkTo(members[i].Value.session().PathOf("report.html"), s.stateDir())
		}
	}
	statuses, problem := s.Status(ctx)
	page := indexPage{CSS: template.CSS(style.CSS), At: offsetmap.At(time.Now()), Problem: problem} //nolint:gosec // the style sheet is embedded
	for _, r := range statuses {
		page.Rows = append(page.Rows, indexRow{tables.Overview(escape.Line(r.Name), r.Value), links[r.Name], r.Err})
	}
	path := filepath.Join(s.stateDir(), "index.html")
	index := template.Must(template.New("index").Parse(indexText))
	write := func(w io.Writer) error { return cmp.Or(ctx.Err(), index.Execute(w, page)) }
	if err := cmp.Or(os.MkdirAll(s.stateDir(), 0o700), localfs.Replace(path, write)); err != nil {
		return results, err
	}
	s.Options.internal().Notef("written: %s", path)
	return results, failure(results)
}

// linkTo returns the address of a file for a page in a directory.
func linkTo(file, dir string) string {
	file, _ = filepath.Abs(file)
	dir, _ = filepath.Abs(dir)
	relative, _ := filepath.Rel(dir, file) // there is no link to another drive
	return (&url.URL{Path: filepath.ToSlash(relative)}).String()
}
