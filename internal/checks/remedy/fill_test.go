package remedy

import (
	"slices"
	"testing"
)

// A command is between two backticks, and only there a value is quoted for a shell.
func TestPlaceholdersAreQuotedForTheirContext(t *testing.T) {
	values := map[string]string{"<TOPIC>": "a b", "<N>": "7"}
	for text, want := range map[string]string{
		"of <TOPIC>: `cmd --topic <TOPIC>`, then <TOPIC>": "of a b: `cmd --topic 'a b'`, then a b",
		"of <TOPIC>, `cmd --topic <TOPIC>":                "of a b, `cmd --topic a b", // no command, since it does not end
		`{"topic":"<TOPIC>","n":<N>}`:                     `{"topic":"a b","n":7}`,
		`{"topic":<TOPIC>}`:                               `{"topic":<TOPIC>}`, // no JSON
	} {
		if got := fill(text, values); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestWhatDoesNotEndIsNoCommand(t *testing.T) {
	for text, want := range map[string][]string{
		"do `a` or `b`, not `a`": {"a", "b"},
		"do `a` or `b":           {"a"},
		"do `a":                  {},
		"do":                     {},
	} {
		if got := commands(text); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
