package userfile

import (
	"maps"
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
		"clusters A, B":                 {"clusters": "A, B"},
	} {
		got, err := Properties([]byte(text))
		if err != nil || !maps.Equal(got.Values, want) {
			t.Errorf("%q: %v, %v; want %q", text, got, err, want)
		}
	}
}
