package migration_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// packed holds the files of a migration that was started, proven and accepted. Each test
// changes some of the files before packing them again.
type packed struct {
	*testing.T
	files map[string][]byte
}

var packer = offsetmap.Tool{Name: "runbook", Version: "v1"}

// planted is the secret of the connector's config, which must be in no file.
const planted = "planted-secret"

// keptInFiles is a migration whose journal and backup are stored in a directory.
func keptInFiles(t *testing.T) (w *fixture, path string, backup func() []byte) {
	t.Helper()
	w = preparedOn(t, newestWorker, map[string]string{"producer.override.sasl.jaas.config": `x required password="` + planted + `";`})
	path = filepath.Join(t.TempDir(), "journal.jsonl")
	w.journal = journal.NewFile(path)
	var file []byte
	w.options = append(w.options, migration.WithActor("li"), migration.WithBackup(func(_ context.Context, b *migration.OffsetsBackup) (err error) {
		file, err = b.Encode()
		return err
	}))
	w.steps = w.migration(w.source.admin)
	return w, path, func() []byte { return file }
}

func accepted(t *testing.T) *packed {
	t.Helper()
	w, journal, backup := keptInFiles(t)
	ctx := t.Context()
	positions := encoded(t, migration.Export(w.requestFrom("20", "32").Snapshot))
	if err := w.steps.RecordPositions(ctx, positions); err != nil {
		t.Fatal(err)
	}
	w, proof := copied(t, w)
	list, err := w.steps.AcceptanceList(ctx, w.plan, migration.AcceptanceRequest{Proof: proof, Attested: criterionAttestations(), Between: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(journal)
	if err != nil {
		t.Fatal(err)
	}
	return &packed{t, map[string][]byte{
		"plan.json": encoded(t, w.plan), "positions.json": positions, "journal.jsonl": raw, "backup.json": backup(),
		"proof.json": encoded(t, proof), "acceptance.json": encoded(t, list), "report.html": []byte("<p>" + w.plan.Digest),
		"report.json": []byte(`{"apiVersion":"flinkmm2/v1","kind":"Report","acceptance":{},"plan":{"digest":"` + w.plan.Digest + `"}}`),
	}}
}

func encoded(t *testing.T, file interface{ Encode() ([]byte, error) }) []byte {
	t.Helper()
	text, err := file.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// with returns the files with one replaced, or removed if its content is nil.
func (p *packed) with(name string, content []byte) *packed {
	files := maps.Clone(p.files)
	if files[name] = content; content == nil {
		delete(files, name)
	}
	return &packed{p.T, files}
}

// replaced returns the files with a text replaced in one of them. The text must be present.
func (p *packed) replaced(name, from, to string) *packed {
	p.Helper()
	if !bytes.Contains(p.files[name], []byte(from)) {
		p.Fatalf("%s has no %s", name, from)
	}
	return p.with(name, bytes.Replace(p.files[name], []byte(from), []byte(to), 1))
}

// rewritten returns the files with a rewritten journal whose hash chain is valid.
func (p *packed) rewritten(change func([]journal.Entry) []journal.Entry) *packed {
	p.Helper()
	path := filepath.Join(p.TempDir(), "journal.jsonl")
	if err := os.WriteFile(path, p.files["journal.jsonl"], 0o600); err != nil {
		p.Fatal(err)
	}
	entries, err := journal.NewFile(path).Read(p.Context())
	if err != nil {
		p.Fatal(err)
	}
	fresh := path + ".new"
	for _, e := range change(entries) {
		if err := journal.NewFile(fresh).Append(p.Context(), e); err != nil {
			p.Fatal(err)
		}
	}
	raw, err := os.ReadFile(fresh)
	if err != nil {
		p.Fatal(err)
	}
	return p.with("journal.jsonl", raw)
}

func (p *packed) evidence() *evidence.Bundle {
	p.Helper()
	var files []evidence.File
	for _, name := range slices.Sorted(maps.Keys(p.files)) {
		files = append(files, evidence.File{Name: name, Content: p.files[name]})
	}
	e, err := evidence.New(packer, files...)
	if err != nil {
		p.Fatal(err)
	}
	return e
}

func (p *packed) archive() []byte {
	p.Helper()
	var out bytes.Buffer
	if err := p.evidence().Encode(&out); err != nil {
		p.Fatal(err)
	}
	return out.Bytes()
}

// entry is a file of an archive.
type tarFile struct {
	head    tar.Header
	content []byte
}

func unpackTar(t *testing.T, archive []byte) (out []tarFile) {
	t.Helper()
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, tarFile{*h, content})
	}
}

func packTar(t *testing.T, files []tarFile) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, f := range files {
		if f.head.Typeflag == tar.TypeReg {
			f.head.Size = int64(len(f.content))
		}
		if err := w.WriteHeader(&f.head); err != nil {
			t.Fatal(err)
		}
		if f.head.Typeflag == tar.TypeReg {
			if _, err := w.Write(f.content); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// headOf returns the manifest of an archive.
func headOf(t *testing.T, archive []byte) []byte {
	t.Helper()
	return unpackTar(t, archive)[0].content
}

func refusedArchive(t *testing.T, name string, archive []byte) {
	t.Helper()
	if _, err := evidence.Read(bytes.NewReader(archive)); !errors.Is(err, migration.ErrEvidence) || migration.ExitStatus(err) != migration.ExitDrift {
		t.Errorf("%s: %v", name, err)
	}
}

// Any change to an archive after packing is detected.
func archivesAltered(t *testing.T, p *packed, archive []byte) {
	if again := p.archive(); !bytes.Equal(again, archive) {
		t.Error("the same files give other bytes")
	}
	files := unpackTar(t, archive)
	if len(files) != 1+len(p.files) || !slices.IsSortedFunc(files[1:], func(a, b tarFile) int { return strings.Compare(a.head.Name, b.head.Name) }) {
		t.Errorf("%d files in the archive", len(files))
	}
	// Alter bytes of each member, with a stride that hits every position in a header and in a line.
	at := 0
	for _, f := range files {
		end := at + 512 + (len(f.content)+511)/512*512
		step := max(1, (end-at)/40)
		for i := at; i < end; i += step {
			altered := slices.Clone(archive)
			altered[i] ^= 0x10
			refusedArchive(t, f.head.Name, altered)
		}
		at = end
	}
	for i := at; i < len(archive); i += 64 {
		altered := slices.Clone(archive)
		altered[i] = 1
		refusedArchive(t, "the end", altered)
		refusedArchive(t, "cut off", archive[:i])
	}
	refusedArchive(t, "more behind it", append(slices.Clone(archive), 0))
	refusedArchive(t, "a second archive behind it", append(slices.Clone(archive), archive...))
	refusedArchive(t, "empty", nil)

	reg := func(name, content string) tarFile {
		return tarFile{tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o600, ModTime: time.Unix(0, 0), Format: tar.FormatUSTAR}, []byte(content)}
	}
	link := func(kind byte, name, to string) tarFile {
		return tarFile{tar.Header{Typeflag: kind, Name: name, Linkname: to, Mode: 0o600, ModTime: time.Unix(0, 0), Format: tar.FormatUSTAR}, nil}
	}
	changed := func(i int, change func(*tarFile)) []tarFile {
		out := slices.Clone(files)
		change(&out[i])
		return out
	}
	hostile := map[string][]tarFile{
		"as it was":          files,
		"the head is behind": append(slices.Clone(files[1:]), files[0]),
		"two heads":          append(slices.Clone(files), files[0]),
		"no head":            files[1:],
		"two in other order": append([]tarFile{files[0], files[2], files[1]}, files[3:]...),
		"one lacks":          slices.Delete(slices.Clone(files), 3, 4),
		"one twice":          append(slices.Clone(files), files[3]),
		"one that is not listed": append(slices.Clone(files),
			reg("proof-0-of-2.json", `{"apiVersion":"flinkmm2/v1","kind":"Proof","shard":{"index":0,"of":2}}`)),
		"a way up":         append(slices.Clone(files), reg("../../etc/passwd", "x")),
		"an absolute path": append(slices.Clone(files), reg("/etc/passwd", "x")),
		"a symlink":        append(slices.Clone(files), link(tar.TypeSymlink, "report.md", "/etc/passwd")),
		"a hard link":      append(slices.Clone(files), link(tar.TypeLink, "report.md", "plan.json")),
		"a directory":      append(slices.Clone(files), link(tar.TypeDir, "a/", "")),
		"a device":         append(slices.Clone(files), link(tar.TypeChar, "report.md", "")),
		"another time":     changed(1, func(f *tarFile) { f.head.ModTime = time.Unix(1, 0) }),
		"another owner":    changed(1, func(f *tarFile) { f.head.Uid = 7 }),
		"another mode":     changed(1, func(f *tarFile) { f.head.Mode = 0o777 }),
		"another format":   changed(1, func(f *tarFile) { f.head.Format = tar.FormatPAX; f.head.PAXRecords = map[string]string{"A.b": "c"} }),
	}
	for _, name := range slices.Sorted(maps.Keys(hostile)) {
		raw := packTar(t, hostile[name])
		if name == "as it was" {
			if !bytes.Equal(raw, archive) {
				t.Error("the archive is not packed again as it was: the cases below may fail for another reason")
			}
			continue
		}
		refusedArchive(t, name, raw)
	}
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	_, _ = z.Write(archive)
	_ = z.Close()
	refusedArchive(t, "compressed", zipped.Bytes())
}

func TestEvidenceIsCollectedOfOnePlan(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	dir := t.TempDir()
	write := func(name string, content []byte) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	other := `"sha256:1111111111111111111111111111111111111111111111111111111111111111"`
	head := `{"apiVersion":"flinkmm2/v1","kind":`
	if _, _, err := evidence.Collect(dir); err == nil {
		t.Error("there is no plan")
	}
	write("plan.json", encoded(t, w.plan))
	write("plan-before.json", []byte(head+`"Plan","digest":`+other+`}`))
	write("boundary.json", encoded(t, w.offsets))
	write("boundary-before.json", []byte(head+`"Boundary","plan":`+other+`}`))
	write("backup-before.json", []byte(head+`"ConnectOffsets","body":{"plan":`+other+`}}`))
	write("report.json", []byte(head+`"Report","plan":{"digest":`+other+`}}`))
	write("journal.jsonl", nil)
	write("positions.json", []byte(head+`"Positions"}`))
	write("proof.checkpoint.json", []byte(head+`"Checkpoint","plan":"`+w.plan.Digest+`"}`))
	write("proof.json", []byte(`{`))
	write("lock", nil)
	write(".plan.json.tmp", nil)
	if err := os.Mkdir(filepath.Join(dir, "a.json"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("/etc/passwd", filepath.Join(dir, "report.md")); err != nil {
		t.Skip(err)
	}
	files, left, err := evidence.Collect(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	if diff := cmp.Diff([]string{"boundary.json", "journal.jsonl", "plan-before.json", "plan.json", "positions.json"}, names); diff != "" {
		t.Errorf("taken (-want +got):\n%s", diff)
	}
	names = nil
	for _, l := range left {
		names = append(names, l.Name)
	}
	if diff := cmp.Diff([]string{"backup-before.json", "boundary-before.json", "lock", "proof.checkpoint.json", "proof.json", "report.json"}, names); diff != "" {
		t.Errorf("left out (-want +got):\n%s", diff)
	}
	if _, err := evidence.New(packer, files...); err != nil {
		t.Error(err)
	}
}
