package compat_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/drill"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/report"
	"github.com/flinkmm2/flinkmm2/translate"
)

// releases are the released commits. Each has a directory in testdata.
var releases = []string{"544b173", "55ed8d94", "9153ab63", "6364410e", "58bca5b2", "6185811e"}

func read(t *testing.T, path string) []byte {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// rewriter opens a stored file and returns what today's code writes for it.
type rewriter func(path string, raw []byte) ([]byte, error)

type encoder interface{ Encode() ([]byte, error) }

func fromPath[T encoder](open func(string) (T, error)) rewriter {
	return func(path string, _ []byte) ([]byte, error) {
		v, err := open(path)
		if err != nil {
			return nil, err
		}
		return v.Encode()
	}
}

func fromBytes[T encoder](open func([]byte) (T, error)) rewriter {
	return func(_ string, raw []byte) ([]byte, error) {
		v, err := open(raw)
		if err != nil {
			return nil, err
		}
		return v.Encode()
	}
}

func ofKind[T any](kind string) rewriter {
	return func(_ string, raw []byte) ([]byte, error) {
		var v T
		if err := offsetmap.DecodeKind(raw, kind, &v); err != nil {
			return nil, err
		}
		return jsonfile.Encode(&v)
	}
}

func rewriteJournal(_ string, raw []byte) ([]byte, error) {
	entries, err := journal.Parse(raw)
	var out bytes.Buffer
	for _, e := range entries {
		out.Write(append(must(json.Marshal(e)), '\n'))
	}
	return out.Bytes(), err
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Opening a draft, a plan, a journal or evidence verifies its digests. The checkpoint of a proof,
// the preflight findings and the files of a rehearsal have no exported type, so the packages that
// read them test them.
func TestStoredFilesOpenAndAreWrittenBackUnchanged(t *testing.T) {
	for name, rewrite := range map[string]rewriter{
		"plan.json":                  fromPath(migration.ReadPlan),
		"draft.json":                 fromPath(migration.ReadDraft),
		"draft-*.json":               fromPath(migration.ReadDraft),
		"offsets-*.json":             fromPath(migration.ReadOffsetsBackup),
		"offsets.json":               fromPath(migration.ReadOffsetsBackup),
		"proof.json":                 fromPath(migration.ReadProof),
		"restart-proof.json":         fromPath(migration.ReadProof),
		"restart.json":               fromPath(migration.ReadRestartMark),
		"boundary.json":              fromPath(migration.ReadFailbackOffsets),
		"translation-plan.json":      fromBytes(translate.ReadPlan),
		"translation-recording.json": fromBytes(translate.ReadRecording),
		"positions.json":             ofKind[migration.Positions](migration.PositionsKind),
		"acceptance.json":            ofKind[migration.AcceptanceList](migration.AcceptanceListKind),
		"audit.json":                 ofKind[evidence.AuditReport](evidence.AuditKind),
		"journal.jsonl":              rewriteJournal,
		"waves-journal.jsonl":        rewriteJournal,
		"drill-journal.jsonl":        rewriteJournal,
		"translation-journal.jsonl":  rewriteJournal,
		"report.json": func(_ string, raw []byte) ([]byte, error) {
			var d report.Document
			if err := offsetmap.DecodeKind(raw, report.Kind, &d); err != nil {
				return nil, err
			}
			var out bytes.Buffer
			err := d.WriteJSON(&out)
			return out.Bytes(), err
		},
		"drill.json": func(path string, _ []byte) ([]byte, error) {
			r, err := drill.ReadReport(filepath.Dir(path))
			if err != nil {
				return nil, err
			}
			return jsonfile.Encode(r)
		},
		"evidence.tar": func(_ string, raw []byte) ([]byte, error) {
			b, err := evidence.Read(bytes.NewReader(raw))
			if err != nil {
				return nil, err
			}
			var out bytes.Buffer
			err = b.Encode(&out)
			return out.Bytes(), err
		},
	} {
		paths := must(filepath.Glob(filepath.Join("testdata", "*", name)))
		paths = append(paths, must(filepath.Glob(filepath.Join("testdata", "*", "migrations", "*", "state", name)))...)
		if len(paths) == 0 {
			t.Errorf("no release has a %s in testdata", name)
		}
		for _, path := range paths {
			t.Run(path, func(t *testing.T) {
				raw := read(t, path)
				got, err := rewrite(path, raw)
				if err != nil {
					t.Fatal(err)
				}
				wantUnchanged(t, raw, got)
			})
		}
	}
}

func wantUnchanged(t *testing.T, stored, got []byte) {
	t.Helper()
	if diff := cmp.Diff(strings.Split(string(stored), "\n"), strings.Split(string(got), "\n")); diff != "" {
		t.Errorf("(-stored +written back):\n%s", diff)
	}
}

func TestStoredEvidenceGetsTheSameAudit(t *testing.T) {
	verdicts := func(r *evidence.AuditReport) []string {
		out := []string{r.Evidence, r.Plan}
		for _, p := range r.Points {
			out = append(out, string(p.ID)+": "+string(p.State))
		}
		return out
	}
	for _, release := range releases {
		t.Run(release, func(t *testing.T) {
			bundle := must(evidence.Read(bytes.NewReader(read(t, "testdata/"+release+"/evidence.tar"))))
			var want evidence.AuditReport
			if err := json.Unmarshal(read(t, "testdata/"+release+"/audit.json"), &want); err != nil {
				t.Fatal(err)
			}
			got, err := bundle.Audit()
			if lacksProof := release == "6185811e"; errors.Is(err, migration.ErrNotProven) != lacksProof || err != nil && !lacksProof { // its source was idle
				t.Fatalf("the audit gives %v", err)
			}
			if diff := cmp.Diff(verdicts(&want), verdicts(got)); diff != "" {
				t.Errorf("(-released +now):\n%s", diff)
			}
		})
	}
}
