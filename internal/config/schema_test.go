package config

import (
	"encoding/json"
	"flag"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
)

var update = flag.Bool("update", false, "write docs/migration.schema.json")

const schemaFile = "../../docs/migration.schema.json"

type schemaNode struct {
	Schema      string                 `json:"$schema,omitempty"`
	Description string                 `json:"description,omitempty"`
	Type        string                 `json:"type,omitempty"`
	AnyOf       []*schemaNode          `json:"anyOf,omitempty"`
	Items       *schemaNode            `json:"items,omitempty"`
	Properties  map[string]*schemaNode `json:"properties,omitempty"`
	Additional  json.RawMessage        `json:"additionalProperties,omitempty"`
}

func (n *schemaNode) allow(one, other string) {
	n.Type = ""
	n.AnyOf = []*schemaNode{{Type: one}, {Type: other}}
}

// fieldTable returns the meaning of each field that the manual lists.
func fieldTable(t *testing.T) map[string]string {
	t.Helper()
	page, err := os.ReadFile("../../docs/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "## Fields of migration.yaml")
	table, _, _ = strings.Cut(table, "\n#")
	name, link := regexp.MustCompile("`([^`]+)`"), regexp.MustCompile(`\[([^]]+)]\([^)]+\)`)
	meanings := map[string]string{}
	for row := range strings.Lines(table) {
		if cells := strings.Split(row, "|"); len(cells) == 5 {
			for _, field := range name.FindAllStringSubmatch(cells[1], -1) {
				meanings[field[1]] = link.ReplaceAllString(strings.TrimSpace(cells[3]), "$1") + " Default: " + strings.TrimSpace(cells[2]) + "."
			}
		}
	}
	return meanings
}

// schemaBuilder derives the schema from the Go types and the manual's table.
type schemaBuilder struct {
	t        *testing.T
	meanings map[string]string
	used     []string
}

// node describes one field. If described is set, the table has a row for an enclosing field.
func (b *schemaBuilder) node(path string, typ reflect.Type, described bool) *schemaNode {
	n := &schemaNode{}
	for _, key := range []string{path, "*." + path[strings.LastIndex(path, ".")+1:]} {
		if meaning, ok := b.meanings[key]; ok && !described {
			n.Description, described, b.used = meaning, true, append(b.used, key)
		}
	}
	if typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	switch typ.Kind() {
	case reflect.Struct:
		n.Type, n.Properties, n.Additional = "object", map[string]*schemaNode{}, json.RawMessage("false")
		for _, f := range reflect.VisibleFields(typ) {
			if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
				n.Properties[name] = b.node(strings.TrimPrefix(path+"."+name, "."), f.Type, described)
				if field := n.Properties[name]; f.Tag.Get("commas") != "" {
					field.allow("array", "string")
				}
			}
		}
		if value := n.Properties["value"]; value != nil {
			n.allow("object", value.Type)
		}
		return n
	case reflect.Map:
		n.Type = "object"
		n.Additional, _ = json.Marshal(b.node(path, typ.Elem(), true)) //nolint:errchkjson // a node always encodes
	case reflect.Slice:
		n.Type, n.Items = "array", b.node(path, typ.Elem(), true)
	default:
		n.Type = map[reflect.Kind]string{reflect.String: "string", reflect.Bool: "boolean", reflect.Int64: "integer"}[typ.Kind()]
	}
	if !described {
		b.t.Errorf("docs/configuration.md does not list the field %s", path)
	}
	return n
}

func TestTheManualAndTheSchemaHaveEveryField(t *testing.T) {
	b := schemaBuilder{t: t, meanings: fieldTable(t)}
	root := b.node("", reflect.TypeFor[File](), false)
	root.Schema, root.Description = "https://json-schema.org/draft/2020-12/schema", "migration.yaml of flinkmm2"
	root.Properties["connector"].Properties["start"].allow("string", "integer")
	for field := range b.meanings {
		if !slices.Contains(b.used, field) {
			t.Errorf("docs/configuration.md lists %s, which is not a field", field)
		}
	}
	want, err := json.MarshalIndent(root, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	want = append(want, '\n')
	if *update {
		if err := os.WriteFile(schemaFile, want, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(schemaFile)
	if diff := cmp.Diff(string(want), string(got)); err != nil || diff != "" {
		t.Errorf("run this test with -update: %v (-want +got):\n%s", err, diff)
	}
}

func TestTheSchemaAcceptsTheSampleAndRefusesAnUnknownField(t *testing.T) {
	schema, schemaErr := os.ReadFile(schemaFile)
	sample, sampleErr := os.ReadFile("migration.sample.yaml")
	if schemaErr != nil || sampleErr != nil {
		t.Fatal(schemaErr, sampleErr)
	}
	for extra, valid := range map[string]bool{"": true, "topic: [orders]\n": false} {
		document, err := yaml.YAMLToJSON(append(slices.Clone(sample), extra...))
		if err != nil {
			t.Fatal(err)
		}
		if err := schematest.Check(schema, document); (err == nil) != valid {
			t.Errorf("the sample with %q added: %v", extra, err)
		}
	}
}
