//go:build slow

package compat_test

import (
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
)

// The tests of package config ensure that the schema of migration.yaml has the fields that the program reads.
func TestReleasedFieldsAndChartValuesAreStillKnown(t *testing.T) {
	t.Parallel()
	tree := harness.Export(t, releases[len(releases)-1])
	for _, file := range []string{"docs/migration.schema.json", "chart/values.schema.json"} {
		released := schematest.Decode(t, read(t, filepath.Join(tree, file)))
		current := schematest.Decode(t, read(t, filepath.Join("../../..", file)))
		wantNoStricter(t, file, released, current)
	}
}

// wantNoStricter requires that a JSON schema has every field of a released one, with the same types and values.
func wantNoStricter(t *testing.T, place string, released, current any) {
	t.Helper()
	before, isObject := released.(schematest.Object)
	if !isObject {
		return
	}
	now, isObject := current.(schematest.Object)
	if !isObject {
		t.Errorf("%s is gone", place)
		return
	}
	for _, keyword := range []string{"type", "enum", "$ref"} {
		if now[keyword] != nil && !containsAll(now[keyword], before[keyword]) {
			t.Errorf("%s has the %s %v, want at least %v", place, keyword, now[keyword], before[keyword])
		}
	}
	if now["required"] != nil && !containsAll(before["required"], now["required"]) {
		t.Errorf("%s requires %v, want at most %v", place, now["required"], before["required"])
	}
	for _, keyword := range []string{"items", "additionalProperties"} {
		wantNoStricter(t, place+"[]", before[keyword], now[keyword])
	}
	for _, keyword := range []string{"properties", "definitions", "$defs"} {
		fields, _ := before[keyword].(schematest.Object)
		kept, _ := now[keyword].(schematest.Object)
		for name, field := range fields {
			wantNoStricter(t, place+"/"+name, field, kept[name])
		}
	}
}

// containsAll reports whether all has every element of some. Each is a JSON array or a single value.
func containsAll(all, some any) bool {
	for _, want := range elements(some) {
		if !slices.ContainsFunc(elements(all), func(v any) bool { return reflect.DeepEqual(v, want) }) {
			return false
		}
	}
	return true
}

func elements(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}
