package userfile

import "bytes"

// ReadStored reads a file that the program wrote, up to [StateFile], and returns it
// [AsWritten].
func ReadStored(path string) ([]byte, error) {
	data, err := Read(path, StateFile)
	return AsWritten(data), err
}

// AsWritten undoes what git and editors do to a file that the program wrote: it removes a
// byte order mark and converts CRLF to LF. The program writes neither, so the result has the
// original digest. Every other change is kept.
func AsWritten(data []byte) []byte {
	data = bytes.TrimPrefix(data, []byte(byteOrderMark))
	if !bytes.Contains(data, []byte("\r\n")) {
		return data
	}
	return bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
}

// IsUTF16 reports whether data begins as UTF-16 text.
func IsUTF16(data []byte) bool { return utf16Order(data) != nil }
