package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/report"
	"github.com/flinkmm2/flinkmm2/translate"
)

// stateFiles returns the contents of the files in dir/state. Package offsetmap tests the schema of
// offset plans.
func stateFiles(dir string) map[string]string {
	files := map[string]string{}
	names, _ := filepath.Glob(filepath.Join(dir, "state", "*.json")) // the pattern is sound
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(filepath.Base(name), "plan") })
	translations, _ := filepath.Glob(filepath.Join(dir, "state", "translate", "*.json"))
	for _, name := range append(names, translations...) {
		if raw, err := os.ReadFile(name); err == nil {
			files[name] = string(raw)
		}
	}
	return files
}

// followSchemas validates each file in dir/state against the schema of its kind. It skips files
// that have not changed, because a script may corrupt one on purpose. It runs after every command
// of every script.
func followSchemas(dir string, before map[string]string) error {
	for file, text := range stateFiles(dir) {
		if was, there := before[file]; there && was == text || filepath.Base(file) == "way-back.json" { // way-back.json is a Connect request
			continue
		}
		raw := []byte(text)
		var head struct{ Kind string }
		if err := json.Unmarshal(raw, &head); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if head.Kind == migration.DraftKind { // its body is a plan's, but lacks what only the stop can show
			if _, err := migration.ReadDraft(file); err != nil {
				return err
			}
			continue
		}
		schema, known := map[string]func() []byte{
			migration.PositionsKind:      migration.PositionsSchema,
			migration.BoundaryKind:       migration.BoundarySchema,
			migration.OffsetsBackupKind:  migration.OffsetsBackupSchema,
			migration.ProofKind:          migration.ProofSchema,
			migration.RestartMarkKind:    migration.RestartMarkSchema,
			migration.CheckpointKind:     migration.CheckpointSchema,
			migration.AcceptanceListKind: migration.AcceptanceListSchema,
			migration.StatusKind:         migration.StatusSchema,
			preflight.DocumentKind:       migration.PreflightSchema,
			translate.PlanKind:           migration.TranslationPlanSchema,
			translate.RecordingKind:      migration.TranslationRecordingSchema,
			report.Kind:                  report.Schema,
		}[head.Kind]
		if !known {
			return fmt.Errorf("%s: kind %q has no schema", file, head.Kind)
		}
		if err := schematest.Check(schema(), raw); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	return nil
}

func TestPositionsThatThisProgramWritesHaveTheMembersOfTheirSchema(t *testing.T) {
	s := schematest.New(t, migration.PositionsSchema())
	s.SameMembers(t, "group", reflect.TypeFor[session.GroupPositions](), s.Def("ofGroup"))
	s.SameMembers(t, "compared", reflect.TypeFor[session.ComparedPositions](), s.Def("compared"))
}

func TestAPreflightHasTheMembersOfItsSchema(t *testing.T) {
	s := schematest.New(t, migration.PreflightSchema())
	s.SameMembers(t, "preflight", reflect.TypeFor[preflight.Document](), s.Root)
	s.SameMembers(t, "latest", reflect.TypeFor[preflight.Latest](), s.Def("latest"))
	s.SameMembers(t, "remedy", reflect.TypeFor[preflight.Remedy](), s.Def("remedy"))
}

func TestTheSchemaOfAPreflightKnowsItsRemedies(t *testing.T) {
	const none = `{"at":null,"scope":"","why":"","estimated":false,"unknown":""}`
	s := schematest.New(t, migration.PreflightSchema())
	for remedy, follows := range map[string]bool{
		`{"check":"source/unknown","scopes":[""],"text":"Start it.","commands":[]}`: true,
		`{"check":"source/unknown","scopes":[],"text":"Start it.","commands":[]}`:   false,
		`{"check":"source/unknown","scopes":[""],"text":"","commands":[]}`:          false,
		`{"check":"source/unknown","scopes":[""],"text":"Start it."}`:               false,
		`"Start it."`: false, `null`: false,
	} {
		text := `{"apiVersion":"flinkmm2/v1","kind":"Preflight","createdAt":"2026-03-01T12:00:00Z","blocked":true,"findings":[],"rows":[],"results":[],"forecast":null,"remedies":[` + remedy + `],"latestStart":` + none + `,"latestRollback":` + none + `}`
		if p := s.Problem("preflight", schematest.Decode(t, []byte(text))); (p == "") != follows {
			t.Errorf("%s: %q", remedy, p)
		}
	}
}
