package strictyaml

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// Text after the first document would be ignored silently.
func TestTextAfterTheFirstDocumentIsRefused(t *testing.T) {
	t.Parallel()
	for text, line := range map[string]int{ // 0: it is one document
		"":                              0,
		"a: b\n":                        0,
		"# why\n---\na: b\n":            0,
		"\ufeff---\na: b\n":             0,
		"%YAML 1.1\n---\na: b\n":        0,
		"--- {a: b}\n":                  0,
		"a: b\n...\n":                   0,
		"a: b\n...\n\n  # the end\n":    0,
		"a: |\n  ---\n  ...\n":          0,
		"a: b # ---\n#---\n":            0,
		"{\n\"a\": \"--- b\"\n}\n\n":    0,
		"a: b\n---\nc: d\n":             2,
		"a: b\n---":                     0,
		"a: b\n---\n# the end\n---\n":   0,
		"a: b\n---\nc: ]\n":             3,
		"---\na: b\n# why\n---\nc: d\n": 4,
		"---\n---\na: b\n":              0,
		"a: b\r\n---\r\nc: d\r\n":       2,
		"a: b\n...\ngarbage: [":         3,
		"a: b\n...\n\n---\nc: d\n":      4,
		"{a: b}\nc: d\n":                2,
		"{a: b}\n\n{c: d}\n":            3,
		"  a: b\n# why\nc: d\n":         3,
	} {
		err := Unmarshal([]byte(text), new(json.RawMessage))
		if line == 0 && err != nil || line > 0 && (err == nil || !strings.HasPrefix(err.Error(), fmt.Sprintf("line %d: ", line))) {
			t.Errorf("%q: %v, want line %d", text, err, line)
		}
	}
}

type sample struct {
	Name    string            `json:"name"`
	On      bool              `json:"on"`
	Count   int64             `json:"count"`
	Topics  []string          `json:"topics"`
	Brokers []string          `commas:"true" json:"brokers"`
	Config  map[string]string `json:"config"`
	Tasks   json.RawMessage   `json:"tasks"`
}

func TestValuesAreReadAsTheyAreWritten(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]sample{
		`{"name": "a\/b \ud83d\ude00"}`:                        {Name: "a/b 😀"},
		"\ufeff{\r\n\t\"name\":\t\"\\/\"\r\n}":                 {Name: "/"},
		`{"config": {"a": 2, "b": false, "c": 1.50, "<<": 1}}`: {Config: map[string]string{"a": "2", "b": "false", "c": "1.50", "<<": "1"}},
		`{"name": "a", "name": "a",}`:                          {Name: "a"},
		`{"tasks": [{"task": 0, "of": "a->b"}, null, []]}`:     {Tasks: json.RawMessage(`[{"of":"a->b","task":0},null,[]]`)},
		"tasks: {a: 010, b: true, c: '1'}":                     {Tasks: json.RawMessage(`{"a":"010","b":true,"c":"1"}`)},
		"name: off\non: yes\ncount: 1_000":                     {Name: "off", On: true, Count: 1000},
		"name: 4.10\ncount: 1e3":                               {Name: "4.10", Count: 1000},
		"topics: [no, 010, 2024-01-02]":                        {Topics: []string{"no", "010", "2024-01-02"}},
		"brokers: a:1,b:2":                                     {Brokers: []string{"a:1", "b:2"}},
		"# \xd6\xd0\xc2\x85\xce\xc4\nname: a # caf\xe9\n":      {Name: "a"},
		"\xff\xfen\x00a\x00m\x00e\x00:\x00 \x00\x2d\x4e":       {Name: "中"},
		"name: &n a\nconfig: {b: *n, <<: [{b: x, c: d}]}":      {Name: "a", Config: map[string]string{"b": "a", "c": "d"}},
	} {
		var got sample
		err := Unmarshal([]byte(text), &got)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%q: %v (-want +got):\n%s", text, err, diff)
		}
	}
}

func TestAnErrorNamesThePlaceAndTheCause(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"config:\n  a：hunter2\n  b: c\n":       "line 2: found the full-width character U+FF1A in place of ':'",
		"config:\n  b: c\n  a：hunter2\n":       "line 3: found the full-width character U+FF1A",
		"config:\n  a：hunter2\n":               "config: want a mapping, found a text: line 2 has the full-width character U+FF1A",
		"config:\n  a:hunter2\n  b: c\n":       "line 2: a space is missing after the colon",
		"config:\n  a:hunter2\n":               "line 2 needs a space after the colon",
		"config:\n\ta: hunter2\n":              "line 2: a tab indents this line",
		"config:\n\u00a0\u00a0a: hunter2\n":    "line 2 has the non-ASCII space U+00A0",
		"on: true\ntopics: [\"a\"，\"b\"]\n":    "line 2: found the full-width character U+FF0C",
		"name: |\n  a：b\ntopics: [a\n":         "line 3: invalid YAML",
		"on: true\nname: hunter2\xe9\n":        "line 2: the text is not UTF-8",
		"on: true\nname: hunter2\x1b\n":        "line 2: remove the control character U+001B",
		"on: true\nname: *hunter2\n":           "line 2: a value begins with *",
		"on: true\nname: !hunter2\n":           "line 2: a value begins with !",
		"on: true\nname: {{hunter2}}\n":        "line 2: a key is a mapping",
		"name: hunter2\n\nname: b\n":           `line 3: "name" is repeated with another value`,
		"{\n\"name\": \"hunter2\"\n\"on\": 1}": "line 3: invalid JSON",
		"{\n\"name\"：\"hunter2\" \"a\"}":       "line 2: invalid JSON: found the full-width character U+FF1A",
		"config：\n  # why\n  a: b\n":           "line 1: found the full-width character U+FF1A",
		"```yaml\nname: a\n```\n":              "line 1: this is a code fence",
		"count: '1'":                           "found a text: write it without quotes",
		"name: no":                             "name: want a text, found true or false: put it in quotes",
		"name:":                                "name: want a text, found nothing",
		"on:":                                  "on: want true or false, found nothing",
		"on: 1":                                "on: want true or false, found a number",
		"count: 1.5":                           "count: want a whole number",
		"count: 9223372036854775808":           "count: want a whole number",
		"count: 010":                           "count: want a whole number without a leading zero",
		"topics: hunter2":                      "topics: want a list, found a text: put the entries in brackets",
		"config.a: hunter2":                    `write a on an indented line below "config:"`,
		"tasks: &a [*a]":                       "nested more than 100 levels",
	} {
		err := Unmarshal([]byte(text), new(sample))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestTheLastOfARepeatedKeyCountsWithAWarning(t *testing.T) {
	t.Parallel()
	var got map[string]string
	document, err := Parse([]byte("{\n\"a\": 1,\n\"b\": {},\n\"b\": 2, \"a\": 1}"))
	if err != nil {
		t.Fatal(err)
	}
	warnings, err := document.DecodeLast(&got)
	if err != nil || got["b"] != "2" || len(warnings) != 1 || warnings[0].Key != "b" || !strings.HasPrefix(warnings[0].String(), "line 4: the key has another value in line 3") {
		t.Errorf("%v, %v, %v", got, warnings, err)
	}
}

func TestOversizedDocumentsAreRefused(t *testing.T) {
	t.Parallel()
	laughs := []string{"a0: &a0 x"}
	for i := range 30 {
		laughs = append(laughs, fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]", i+1, i))
	}
	for name, text := range map[string]string{
		"aliases of a long text": "name: &a " + strings.Repeat("x", 200_000) + "\ntopics: [" + strings.Repeat("*a,", 10_000) + "]",
		"aliases of aliases":     strings.Join(laughs, "\n"),
		"values":                 "topics: [" + strings.Repeat("a,", userfile.ConfigValues) + "]",
		"bytes":                  strings.Repeat("#", int(userfile.ConfigFile.Bytes)+1),
	} {
		if err := Unmarshal([]byte(text), new(sample)); !errors.Is(err, userfile.ErrTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
