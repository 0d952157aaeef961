package userfile

import (
	"bytes"
	"io/fs"
	"os"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/files/memory"
)

// ReadStored reads a file that the program wrote, up to [StateFile], and returns it
// [AsWritten]. The error wraps [memory.ErrNotEnough] if the file does not fit in memory.
func ReadStored(path string) ([]byte, error) { return ReadKind(path, "") }

// ReadKind is like [ReadStored], for a file of a kind, such as "Plan", that the caller decodes.
// The text and the decoded value must fit in memory together.
func ReadKind(path, kind string) ([]byte, error) {
	if err := checkMemory(path, kind); err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	data, err := Read(path, StateFile)
	return asWritten(data, data[:0]), err
}

// checkMemory leaves every other problem of the file to [Read].
func checkMemory(path, kind string) error {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() <= StateFile.Bytes && !isOwn(path, info) {
		if f, err := os.Open(path); err == nil {
			defer f.Close() //nolint:errcheck // it was only read
			return memory.Check(info.Size() + memory.Decoded(kind, f, info.Size()))
		}
	}
	return nil
}

// own holds an [fs.FileInfo] for each path that was given to [MarkOwn]. Like memory, it belongs to
// the whole process.
var own sync.Map

// MarkOwn records that this process has just written a file. The file is then not refused for lack
// of memory until it changes. A cutover depends on that, because it reads its own files again after
// the job has stopped.
func MarkOwn(path string) {
	if info, err := os.Stat(path); err == nil {
		own.Store(path, info)
	}
}

func isOwn(path string, now fs.FileInfo) bool {
	value, _ := own.Load(path)
	was, ok := value.(fs.FileInfo)
	return ok && os.SameFile(was, now) && was.Size() == now.Size() && was.ModTime().Equal(now.ModTime())
}

// AsWritten undoes what git and editors do to a file that the program wrote: it removes a
// byte order mark and converts CRLF to LF. The program writes neither, so the result has the
// original digest. Every other change is kept.
func AsWritten(data []byte) []byte { return asWritten(data, nil) }

// asWritten appends to out if it has to convert line ends. out may be the start of data.
func asWritten(data, out []byte) []byte {
	data = bytes.TrimPrefix(data, []byte(byteOrderMark))
	if !bytes.Contains(data, []byte("\r\n")) {
		return data
	}
	for {
		line, rest, found := bytes.Cut(data, []byte("\r\n"))
		if out = append(out, line...); !found {
			return out
		}
		out = append(out, '\n')
		data = rest
	}
}

// IsUTF16 reports whether data begins as UTF-16 text.
func IsUTF16(data []byte) bool { return utf16Order(data) != nil }
