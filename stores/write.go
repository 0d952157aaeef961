package stores

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
)

const (
	// metadataName is the file that makes a directory a savepoint.
	metadataName = "_metadata"
	// reservationSuffix ends the name of the file that reserves a directory. The file is next to the
	// directory, so that the savepoint holds only what Flink expects.
	reservationSuffix = ".flinkmm2"
	// partialSuffix ends the name of a file in HDFS until the file is complete.
	partialSuffix = ".partial"
)

// WriteSavepoint copies the savepoint in files to a new directory of a bucket or of HDFS. It writes
// _metadata last, so Flink never sees a partial savepoint. It holds one file in memory at a time,
// and reads each file back.
//
// It first reserves the directory with a file of the same name and the suffix .flinkmm2, which holds
// the text owner. A later call with the same owner writes only what is missing. If files is nil, it
// only reserves the directory, which shows that the location can be written.
//
// It replaces and deletes no file. The error wraps [fs.ErrExist] if the directory exists without
// that reservation, is inside a savepoint, or has a file with other content. It wraps
// [flinkstate.ErrUnsupported] for a local directory.
func WriteSavepoint(ctx context.Context, at, owner string, files fs.FS, opts ...Option) error {
	s, err := Open(ctx, at, opts...)
	if err != nil {
		return err
	}
	defer s.Close()
	if s.home.isLocal() {
		return fmt.Errorf("%w: %s is a local directory", flinkstate.ErrUnsupported, at)
	}
	reservation := s.dir + reservationSuffix
	_, noDirectory := s.Stat(s.dir)
	_, noReservation := s.Stat(reservation)
	_, noSavepointAbove := s.Stat(path.Join(s.dir, "..", metadataName))
	if isForeign := noDirectory == nil && noReservation != nil; isForeign || noSavepointAbove == nil {
		return fmt.Errorf("%s: %w, or the directory is inside a savepoint: choose a new directory", s.home, fs.ErrExist)
	}
	if err := s.writeOnce(reservation, []byte(owner)); err != nil || files == nil {
		return err
	}
	upload := func(name string) error {
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return s.writeOnce(path.Join(s.dir, name), content)
	}
	err = fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == metadataName {
			return err
		}
		return upload(name)
	})
	if err != nil {
		return err
	}
	return upload(metadataName)
}

// writeOnce makes sure that a file of the Store's own bucket or HDFS has a content. It writes only a missing file.
func (s *Store) writeOnce(name string, content []byte) error {
	stored, err := fs.ReadFile(s, name)
	if errors.Is(err, fs.ErrNotExist) {
		mount := s.home.mount()
		if err = s.mounts[mount].(objectFS).in.put(s.ctx, strings.TrimPrefix(name, mount+"/"), content); err == nil {
			stored, err = fs.ReadFile(s, name)
		}
	}
	if err == nil && !bytes.Equal(stored, content) {
		err = fmt.Errorf("%w with other content: choose a new directory", fs.ErrExist)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", uri(name), err)
	}
	return nil
}
