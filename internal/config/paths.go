package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
)

var (
	homePrefix = regexp.MustCompile(`^(?:~|\$HOME|\$\{HOME\}|\$\{env:HOME\})(?:/|$)`)
	variable   = regexp.MustCompile(`^~|\$[{(A-Za-z_]|%[A-Za-z_]{3,}%`)
)

// expand returns the path that a file: URI or a leading ~ or $HOME stands for. It returns
// other paths unchanged.
func expand(path string) (string, error) {
	if prefix := homePrefix.FindString(path); prefix != "" {
		home, err := os.UserHomeDir()
		return filepath.Join(home, path[len(prefix):]), err
	}
	if !localfs.IsURI(path) {
		return path, nil
	}
	if local, ok := localfs.FromURI(path); ok {
		return local, nil
	}
	return "", errors.New("a file: URI needs an absolute local path, such as file:///var/lib/mm2")
}

func joinRelative(dir, path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// resolveIn expands the paths of files that are only read, and puts dir before each relative
// one. A file that exists under the literal name wins.
func resolveIn(dir string, files ...*string) {
	for _, file := range files {
		written := *file
		expanded, err := expand(written)
		*file = joinRelative(dir, written)
		if err == nil && expanded != written && !exists(*file) {
			*file = joinRelative(dir, expanded)
		}
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// resolve makes the file's paths absolute. They are relative to its directory.
func (m *Migration) resolve(dir string) error {
	m.Connect.Resolve(dir)
	m.Flink.Resolve(dir)
	m.Positions.Resolve(dir)
	resolveIn(dir, &m.Source.Properties, &m.Target.Properties, &m.Connector.File, &m.Positions.File)
	for i := range m.Earlier {
		resolveIn(dir, &m.Earlier[i])
	}
	if argv := m.Flink.StopCommand; len(argv) > 0 && homePrefix.MatchString(argv[0]) {
		resolveIn(dir, &argv[0])
	}
	location := func(at string) string {
		if !localfs.HasScheme(at) && !localfs.IsURI(at) {
			resolveIn(dir, &at)
		}
		return at
	}
	m.Positions.Savepoint = location(m.Positions.Savepoint)
	for prefix, to := range m.Positions.PathMap {
		m.Positions.PathMap[prefix] = location(to)
	}
	if err := m.resolveState(dir); err != nil {
		return fmt.Errorf("state.dir: %w", err)
	}
	return nil
}

// resolveState refuses a name that would create an unintended directory. Earlier releases took
// every name literally, and a rollback needs the files that they wrote, so such a directory
// stays in use.
func (m *Migration) resolveState(dir string) error {
	written := m.State.Dir
	expanded, err := expand(written)
	switch {
	case err != nil:
	case expanded == written && localfs.HasScheme(written):
		err = errors.New("it must be a local directory, not a URL")
	case !localfs.IsURI(written) && variable.MatchString(homePrefix.ReplaceAllString(written, "/")):
		err = errors.New("only a leading ~/ or $HOME/ is expanded: write the full path")
	case strings.TrimSpace(written) != written, strings.HasPrefix(written, "～"):
		err = fmt.Errorf("%+q begins or ends with a space, or begins with a full-width ~", written)
	case expanded == written:
		m.State.Dir = joinRelative(dir, written)
		return nil
	}
	literals := []string{joinRelative(dir, written)}
	if abs, absErr := filepath.Abs(written); absErr == nil && localfs.IsURI(written) {
		literals = []string{abs, literals[0]} // a URI was relative to the working directory
	}
	for _, literal := range literals {
		if entries, _ := os.ReadDir(literal); len(entries) == 0 {
			continue
		}
		if err == nil && exists(filepath.Join(expanded, statedir.Plan)) {
			return fmt.Errorf("%s has a plan, but there are also files in %s, where an earlier release kept them: set state.dir to the absolute path of the one to use",
				expanded, literal)
		}
		m.State.Dir = literal
		m.Warnings = append(m.Warnings,
			fmt.Sprintf("state.dir: %s stays in use, because an earlier release took the name literally and wrote files there; "+
				"move them to another directory, and set state.dir to its absolute path", literal))
		return nil
	}
	m.State.Dir = expanded
	return err
}
