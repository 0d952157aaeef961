package workspace

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// A Set is a directory of migrations. Each subdirectory that has a migration.yaml is an ordinary
// migration, which [Open] can also open alone. Each method reads the directory again, and closes its
// connections before it returns. A migration that cannot be read fails only its own [Result].
type Set struct {
	// Dir is the directory.
	Dir string
	// Options apply to every migration. Each record of their Logger has the attribute "migration".
	Options Options
	// Only names the migrations that the methods work on. By default, all. It must have every migration of a job, or none.
	// A name that the directory lacks has a result with an error.
	Only []string
}

// A Result is what a method of [Set] has found or done for one migration.
type Result[T any] struct {
	// Name is the name of the migration's subdirectory, and Path is its migration file.
	Name, Path string
	// Value and Err are what the same method of a [Workspace] returns.
	Value T
	Err   error
}

// A member is an open migration of a set. Its Value is nil if the file cannot be read.
type member = Result[*Workspace]

// open reads the set's migration files, in the order of their names. It contacts no server.
func (s Set) open() ([]member, error) {
	entries, err := os.ReadDir(s.Dir)
	if err != nil {
		return nil, hint.Usage(err)
	}
	var members []member
	for _, entry := range entries {
		m := s.locate(entry.Name())
		// A file next to the migrations is no directory, which is not reported as a missing file.
		if _, err := os.Lstat(m.Path); s.Only == nil && (err == nil || errors.Is(err, fs.ErrPermission)) {
			members = append(members, m)
		}
	}
	for _, name := range collect.SortedUnique(s.Only) {
		members = append(members, s.locate(name))
	}
	parallel.Each(len(members), runtime.GOMAXPROCS(0), func(i int) {
		m := &members[i]
		m.Value, m.Err = Open(m.Path, s.optionsOf(m.Name))
	})
	return members, nil
}

// lock takes the one lock of the directory, which every method holds that changes files, jobs or connectors.
func (s Set) lock(ctx context.Context) (unlock func(), _ error) {
	if err := statedir.Create(s.stateDir()); err != nil {
		return nil, err
	}
	return statedir.TakeLock(ctx, s.stateDir(), "", program.User())
}

// locate returns the member with a name, without opening it.
func (s Set) locate(name string) member {
	return member{Name: name, Path: filepath.Join(s.Dir, name, config.FileName)}
}

// optionsOf returns the options of one migration.
func (s Set) optionsOf(name string) Options {
	o := s.Options
	if o.Logger != nil {
		o.Logger = o.Logger.With("migration", name)
	}
	return o
}

// quiet returns the set without a logger, for work in which every migration would repeat the same warnings.
func (s Set) quiet() Set {
	s.Options.Logger = nil
	return s
}

// stateDir holds the files that concern the whole set.
func (s Set) stateDir() string { return filepath.Join(s.Dir, "state") }

// draftPath returns the file that maps the names of migrations to the digests of their drafts. digest is that of the file.
func (s Set) draftPath(digest string) string {
	return filepath.Join(s.stateDir(), statedir.Named("draft", digest))
}

// each calls do for each member that could be read, at most limit calls at a time. It closes the member afterwards.
func each[T any](members []member, limit int, do func(*Workspace) (T, error)) []Result[T] {
	results := make([]Result[T], len(members))
	parallel.Each(len(members), limit, func(i int) {
		m := members[i]
		results[i] = Result[T]{Name: m.Name, Path: m.Path, Err: m.Err}
		if m.Err == nil {
			defer m.Value.Close()
			results[i].Value, results[i].Err = do(m.Value)
		}
	})
	return results
}

// failure returns nil if no result has an error. Otherwise its error wraps them all, and only names the migrations.
func failure[T any](results []Result[T]) error {
	var names []string
	var all []error
	for _, r := range results {
		if r.Err != nil {
			names = append(names, escape.Name(r.Name))
			all = append(all, r.Err)
		}
	}
	if all == nil {
		return nil
	}
	text := fmt.Sprintf("%s attention: %s", english.Phrase(len(names), "migration needs", "migrations need"), english.Few(names))
	return hint.Fix(restapi.WithText(errors.Join(all...), text), "%s", "") // a fix would be that of only one migration
}
