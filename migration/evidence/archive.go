package evidence

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Encode writes the bundle as an uncompressed USTAR archive. The manifest, evidence.json,
// comes first, and the other files follow in name order. The same files always give the
// same bytes.
func (e *Bundle) Encode(w io.Writer) error {
	head, err := jsonfile.Encode(e)
	if err != nil {
		return fmt.Errorf("evidence: %w", err)
	}
	files := []File{{evidenceHead, head}}
	for _, f := range e.Body.Files {
		files = append(files, File{f.Name, e.contents[f.Name]})
	}
	t := tar.NewWriter(w)
	for _, f := range files {
		// The header has no time or owner, so the archive does not depend on the machine.
		err := t.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: f.Name, Mode: 0o600, Size: int64(len(f.Content)), ModTime: time.Unix(0, 0), Format: tar.FormatUSTAR})
		if err == nil {
			_, err = t.Write(f.Content)
		}
		if err != nil {
			return fmt.Errorf("evidence: %s: %w", f.Name, err)
		}
	}
	if err := t.Close(); err != nil {
		return fmt.Errorf("evidence: %w", err)
	}
	return nil
}

// Read reads an archive that [Bundle.Encode] wrote, and writes nothing to disk. The archive
// must be byte for byte what Encode would write for the same files.
//
// The error wraps [migration.ErrEvidence] if a file has a different content, size, order or
// attribute, if a file is extra or missing, or if the archive has a link, a path or
// non-empty padding. An archive may have up to 2 GiB. Any other kind of file is refused
// by its first block.
//
// The error wraps [migration.ErrMemory] if the files that the manifest lists do not fit in memory.
func Read(r io.Reader) (*Bundle, error) {
	in := &recorder{r: io.LimitReader(r, userfile.EvidenceArchive.Bytes+1), sum: sha256.New()}
	var e *Bundle
	err := userfile.EvidenceArchive.Check(userfile.Size(r))
	if err == nil {
		e, err = decodeEvidence(in, r)
	}
	switch {
	case in.err != nil, errors.Is(err, migration.ErrMemory):
		return nil, fmt.Errorf("read evidence: %w", cmp.Or(in.err, err))
	case err != nil:
		return nil, fmt.Errorf("read evidence: %w: %w", migration.ErrEvidence, err)
	}
	return e, nil
}

// recorder keeps the hash of the bytes that were read, and the reader's own failure.
type recorder struct {
	r   io.Reader
	sum hash.Hash
	err error
}

func (r *recorder) Read(p []byte) (int, error) {
	n, err := r.r.Read(p)
	r.sum.Write(p[:n])
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// decodeEvidence reads an archive through in, which wraps source.
func decodeEvidence(in *recorder, source io.Reader) (*Bundle, error) {
	said := &Bundle{}
	var files []File
	var total, reserved int64
	for t := tar.NewReader(in); ; {
		h, err := t.Next()
		isManifest := err == nil && h.Name == evidenceHead
		if said.Kind == "" && !isManifest {
			return nil, fmt.Errorf("the file is not a tar archive that begins with %s: give the archive as it was packed, and decompress it if it was compressed", evidenceHead)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if h.Typeflag != tar.TypeReg || h.Format != tar.FormatUSTAR {
			return nil, fmt.Errorf("%q in the archive is not a regular file", h.Name) // a sparse file could be larger than the archive
		}
		total += h.Size
		if err := userfile.EvidenceArchive.Check(total); err != nil {
			return nil, err
		}
		if len(files) > maxEvidence {
			return nil, fmt.Errorf("more than %d files", maxEvidence)
		}
		var buffer bytes.Buffer
		room := min(h.Size, reserved) // a header alone cannot make this allocate
		buffer.Grow(int(room) + bytes.MinRead)
		reserved -= room
		if _, err := buffer.ReadFrom(t); err != nil {
			return nil, fmt.Errorf("%q: %w", h.Name, err)
		}
		content := buffer.Bytes()
		if !isManifest {
			files = append(files, File{h.Name, content})
			continue
		}
		if said.Kind != "" {
			return nil, fmt.Errorf("%s is in the archive twice", evidenceHead)
		}
		if err := offsetmap.DecodeKind(content, Kind, said); err != nil {
			return nil, fmt.Errorf("%s: %w", evidenceHead, err)
		}
		if reserved, err = reserve(source, h.Size, said.Body.Files); err != nil {
			return nil, err
		}
	}
	listed := map[string]Member{}
	for _, f := range said.Body.Files {
		listed[f.Name] = f
	}
	is, err := New(said.Body.Tool, files...)
	if err != nil {
		return nil, err
	}
	for _, f := range is.Body.Files {
		was, ok := listed[f.Name]
		switch {
		case !ok:
			return nil, fmt.Errorf("%s is not listed in the manifest", f.Name)
		case was != f:
			return nil, fmt.Errorf("%s is a %s of %d bytes with SHA-256 %s, but the manifest lists a %s of %d bytes with %s",
				f.Name, f.Role, f.Size, f.SHA256, was.Role, was.Size, was.SHA256)
		}
		delete(listed, f.Name)
	}
	if len(listed) > 0 {
		return nil, fmt.Errorf("files listed in the manifest are missing: %s", strings.Join(collect.SortedKeys(listed), ", "))
	}
	if is.Digest != said.Digest {
		return nil, fmt.Errorf("the content has the digest %s, but the manifest says %s", is.Digest, said.Digest)
	}
	read, again := in.sum.Sum(nil), sha256.New()
	if err := is.Encode(again); err != nil {
		return nil, err
	}
	if !bytes.Equal(read, again.Sum(nil)) {
		return nil, errors.New("the archive was changed after packing, in a header or in the padding")
	}
	if n, _ := io.CopyN(io.Discard, in, 1); n > 0 { // in keeps its error
		return nil, errors.New("extra bytes follow the archive")
	}
	return is, nil
}

// reserve returns the total size of the files that a manifest lists, or an error if they and the
// decoded plan do not fit in memory. It returns 0 if the archive cannot hold them: the comparison
// with the manifest then names the file.
func reserve(archive io.Reader, manifestSize int64, files []Member) (total int64, _ error) {
	const block = 512
	withHeader := func(size int64) int64 { return block + (size+block-1)/block*block }
	most := cmp.Or(userfile.Size(archive), userfile.EvidenceArchive.Bytes)
	at, plan := withHeader(manifestSize), int64(0)
	for _, f := range files {
		if f.Size < 0 || f.Size > most-total {
			return 0, nil
		}
		if file, ok := archive.(io.ReaderAt); ok && f.Name == evidencePlan {
			plan = memory.Decoded(offsetmap.PlanKind, io.NewSectionReader(file, at+block, f.Size), f.Size)
		}
		total, at = total+f.Size, at+withHeader(f.Size)
	}
	return total, memory.Check(total + plan)
}
