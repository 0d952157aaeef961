package userfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// What java.util.Properties reads of the same texts.
func TestPropertiesAreReadAsJavaDoes(t *testing.T) {
	for text, want := range map[string]map[string]string{
		"":                              {},
		"# a\n! b\n  # c\n":             {},
		"a=b":                           {"a": "b"},
		"a = b c ":                      {"a": "b c "},
		"a:b\r\nc b\rd\tb":              {"a": "b", "c": "b", "d": "b"},
		"a":                             {"a": ""},
		"a=":                            {"a": ""},
		"a==b":                          {"a": "=b"},
		"a =: b":                        {"a": ": b"},
		"a=b\\\n   c\\\n\td":            {"a": "bcd"},
		"a=b\\\\\nc=d":                  {"a": `b\`, "c": "d"},
		"a=b\\":                         {"a": "b"},
		`a\=b\:c\ d=e`:                  {"a=b:c d": "e"},
		`a=\t\n\u00e4\q`:                {"a": "\t\nä" + "q"},
		"A->B.topics = orders, x\\\\.y": {"A->B.topics": `orders, x\.y`},
		"a=b\\\r\n c\\\r\n\r\nd=e":      {"a": "bc", "d": "e"},
		"# \xd6\xd0\x95\\\na=caf\xe9":   {"a": "café"},
		`a=\ud83d\ude00`:                {"a": "😀"},
		"\ufeff# a\nb=c\nb=c":           {"b": "c"}, //nolint:dupword // a repeated key
		"clusters A, B":                 {"clusters": "A, B"},
	} {
		got, err := Properties([]byte(text))
		if err != nil || len(got.Warnings) > 0 || !maps.Equal(got.Values, want) {
			t.Errorf("%q: %v, %v; want %q", text, got, err, want)
		}
	}
}

func TestPropertiesWarnWhereJavaSurprises(t *testing.T) {
	for text, want := range map[string]struct {
		value string
		kind  WarningKind
		line  int
	}{
		"a=1\\\n2\n\na=3":            {"3", Repeated, 4},
		"\ufeff# C:\\\na=1":          {"1", AfterMark, 2},
		"\ufeffa=1":                  {"1", AfterMark, 1},
		"# 中\na=中":                   {"中", InUTF8, 2},
		"\xff\xfea\x00=\x00\x2d\x4e": {"中", InUTF16, 1},
	} {
		got, err := Properties([]byte(text))
		if err != nil || got.Values["a"] != want.value || got.Lines["a"] != want.line ||
			!slices.EqualFunc(got.Warnings, []WarningKind{want.kind}, func(w Warning, k WarningKind) bool { return w.Kind == k && w.Line == want.line }) {
			t.Errorf("%q: %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestInvalidProperties(t *testing.T) {
	for text, want := range map[string]string{
		"\n" + `a=\u00`:      `line 2: \u needs four hexadecimal digits`,
		`a=C:\users\hunter2`: `write a backslash as \\`,
		"a=b\n\x00":          "line 2: there is a NUL byte",
	} {
		if _, err := Properties([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "sers") {
			t.Errorf("%q: %v; want %s", text, err, want)
		}
	}
	var many []byte
	for i := range PropertyKeys + 1 {
		many = fmt.Appendln(many, i)
	}
	if _, err := Properties(many); !errors.Is(err, ErrTooLarge) {
		t.Errorf("too many keys: %v", err)
	}
}

// Joining by concatenation would allocate once for each line, and take quadratic time.
func TestContinuedLinesAreJoinedInOneBuffer(t *testing.T) {
	const lines = 100_000
	text := []byte("topics=" + strings.Repeat("orders,\\\n", lines))
	allocations := testing.AllocsPerRun(1, func() {
		if got, err := Properties(text); err != nil || len(got.Values["topics"]) != lines*len("orders,") {
			t.Errorf("%d bytes, %v", len(got.Values["topics"]), err)
		}
	})
	if allocations > 100 {
		t.Errorf("%v allocations", allocations)
	}
}
