// Package credfile reads the files that a login or a TLS connection needs: passwords,
// tokens, keys, certificates and their settings. Every read has a size limit, and errors
// never quote a file's contents.
package credfile

import (
	"io/fs"
	"os"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// Read is [userfile.Read] with the limit for credentials. It accepts pipes, such as a shell's
// <(vault read …).
func Read(path string) ([]byte, error) { return userfile.Read(path, userfile.CredentialFile) }

// Text returns a password, a token or PEM as [userfile.Decode] reads it, whatever editor saved
// it. It returns binary data unchanged.
func Text(data []byte) []byte {
	text, err := userfile.Decode(data)
	if err != nil {
		return data
	}
	// Joined PEM files keep their byte order marks.
	return []byte(strings.ReplaceAll(text, "\uFEFF-----BEGIN ", "-----BEGIN "))
}

// A Rereader reads files that may be renewed between reads. It caches the content of a pipe,
// which can be read only once. The zero value is ready, and safe for concurrent use.
type Rereader struct {
	mu    sync.Mutex
	pipes []pipe
}

// pipe wraps its content in a function, so that printing a pipe never shows the content.
type pipe struct {
	info fs.FileInfo
	data func() []byte
}

// Read is like the function [Read]. The caller must not modify the result.
func (r *Rereader) Read(path string) ([]byte, error) {
	info, ok := pipeAt(path)
	if !ok {
		return Read(path)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.pipes {
		if os.SameFile(p.info, info) {
			return p.data(), nil
		}
	}
	data, err := Read(path)
	if err == nil {
		r.pipes = append(r.pipes, pipe{info, func() []byte { return data }})
	}
	return data, err
}

// IsPipe reports whether the content of a file is gone once it is read.
func IsPipe(path string) bool {
	_, ok := pipeAt(path)
	return ok
}

func pipeAt(path string) (fs.FileInfo, bool) {
	info, err := os.Stat(path)
	return info, err == nil && info.Mode()&fs.ModeNamedPipe != 0
}
