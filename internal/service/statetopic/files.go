package statetopic

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
)

// Files hold the state of one connector where the brokers deny the topic. They are not safe for concurrent use.
type Files struct {
	// Dir is the state directory. If it is empty, only the progress is kept, and only in memory.
	Dir string

	unsaved *progressFile
}

type recordFile struct {
	Key    string `json:"key"`
	Record Record `json:"record"`
}

type progressFile struct {
	Key string `json:"key"`
	// Replaces is the [Store.ProgressTime] when the file was written.
	Replaces time.Time `json:"replaces,omitzero"`
	Progress Progress  `json:"progress"`
}

// storedFile is a progressFile of any release.
type storedFile struct {
	progressFile
	Progress storedProgress `json:"progress"`
}

// readFile returns nil if there is no such file.
func readFile[T recordFile | storedFile](dir, name string) (*T, error) {
	if dir == "" {
		return nil, nil //nolint:nilnil // see above
	}
	content, err := statedir.Load(filepath.Join(dir, name), func(text []byte) (*T, error) {
		content := new(T)
		return content, json.Unmarshal(text, content)
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // see above
	}
	return content, err
}

func writeFile[T recordFile | progressFile](dir, name string, content T) error {
	if dir == "" {
		return ErrDenied
	}
	if err := statedir.Create(dir); err != nil {
		return err
	}
	return statedir.Write(filepath.Join(dir, name), content)
}

// Record returns the record of a connector, or nil.
func (f *Files) Record(connector string) (*Record, error) {
	file, err := readFile[recordFile](f.Dir, statedir.ServiceRecord)
	if err != nil || file == nil || file.Record.Connector != connector {
		return nil, err
	}
	file.Record.Key = file.Key
	return &file.Record, nil
}

// SaveRecord replaces the record. Without a directory, it returns [ErrDenied].
func (f *Files) SaveRecord(r Record) error {
	return writeFile(f.Dir, statedir.ServiceRecord, recordFile{r.Key, r})
}

// ProgressKey returns the key under which the progress was saved, or "".
func (f *Files) ProgressKey() string {
	if f.unsaved != nil {
		return f.unsaved.Key
	}
	stored, err := readFile[storedFile](f.Dir, statedir.ServiceProgress)
	if err != nil || stored == nil { // Progress reports the error
		return ""
	}
	return stored.Key
}

// Progress returns the progress of a record, which may be empty, and whether it replaces the topic's progress of a time.
func (f *Files) Progress(r Record, replaces time.Time) (_ Progress, isCurrent bool, _ error) {
	file := f.unsaved
	if file == nil {
		stored, err := readFile[storedFile](f.Dir, statedir.ServiceProgress)
		if err != nil || stored == nil {
			return Progress{}.Clone(), false, err
		}
		file = &progressFile{stored.Key, stored.Replaces, stored.Progress.upgrade(r)}
	}
	if file.Key != r.Key {
		return Progress{}.Clone(), false, nil
	}
	return file.Progress.Clone(), file.Replaces.Equal(replaces), nil
}

// SaveProgress replaces the progress. It is kept in memory if it cannot be written. Without a directory, the error is [ErrDenied].
func (f *Files) SaveProgress(key string, replaces time.Time, p Progress) error {
	f.unsaved = &progressFile{key, replaces, p.Clone()}
	err := writeFile(f.Dir, statedir.ServiceProgress, *f.unsaved)
	if err == nil {
		f.unsaved = nil
	}
	return err
}

// Remove removes the files, once the topic has the record and the progress.
func (f *Files) Remove() {
	if f.Dir != "" {
		_ = os.RemoveAll(filepath.Join(f.Dir, statedir.Service)) // the topic outranks what is left
	}
}
